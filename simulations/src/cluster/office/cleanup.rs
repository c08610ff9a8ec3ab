//! The operator's cleanup after the fault phase: recalling every allotment and resolving each conflict.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::allotment::{AllotmentCommand, AllotmentStatus};
use marquee_ledger::operations::migration::{
    Conflict, ConflictCause, ConflictVerdict, MigrationAction, MigrationPhase, MigrationStep,
};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Request};
use marquee_services::box_office::read_ledger;
use marquee_state::catalog::{Action, migration};
use marquee_state::machine::Command;

use super::{BOX_OFFICE_GROUP, VenueWithBranch};
use crate::cluster::admin::organizer_identity;
use crate::cluster::convergence::are_clients_idle;
use crate::cluster::frontend::ClientRequest;
use crate::cluster::world::World;

/// Starts the pending cleanup tasks and describes what remains, if anything. The next call retries tasks that
/// got no response.
pub(super) fn start_pending_tasks(world: &mut World, houses: [VenueWithBranch; 2]) -> Option<String> {
    if !are_clients_idle(world) {
        return Some(format!("clients are waiting for a response: {:?}", world.public.stage.busy_clients()));
    }
    if let Some(why) = world.why_unsettled() {
        return Some(why);
    }
    let mut chores = Vec::new();
    let mut left = Vec::new();
    for house in houses {
        match collect_venue_tasks(world, house, &mut chores) {
            Some(open) => left.extend(open),
            None => left.push(format!("venue {} cannot be read", house.venue())),
        }
    }
    for chore in chores {
        let mut visitor = world.new_admin_client().visitor;
        world.public.stage.mark_busy(&visitor.name, "cleanup".to_owned());
        world.outside.spawn(async move {
            let _attempt = visitor.send_once(chore).await;
            visitor.public.stage.mark_idle(&visitor.name);
        });
    }
    (!left.is_empty()).then(|| left.join("; "))
}

/// Adds a venue's cleanup tasks to `chores` and returns its unresolved items.
fn collect_venue_tasks(
    world: &mut World,
    house: VenueWithBranch,
    chores: &mut Vec<ClientRequest>,
) -> Option<Vec<String>> {
    let homes = world.leaders();
    let venue = house.venue();
    let placement = *world.directory_view()?.placements().get(&venue)?;
    let owner = &homes.get(&placement.group)?.replica;
    let mut open = Vec::new();
    for allotment in read_ledger(owner, |ledger| ledger.allotments(house.performance)).ok()? {
        if allotment.status == AllotmentStatus::Allotted {
            let recall = Box::new(OfficeCommand::Venue(AllotmentCommand::Recall(allotment.id)));
            chores.push(ClientRequest::Office(world.dice.next_u128(), house.performance.office(), recall));
        }
        open.extend(allotment.is_open().then(|| format!("{allotment:?} has not been returned")));
    }
    let held = read_ledger(&homes.get(&house.branch_group())?.replica, |ledger| {
        ledger.open_allotments(house.branch)
    })
    .ok()?;
    open.extend(held.iter().map(|(id, _performance)| format!("{id} is not settled")));
    if placement.seizure.is_some() {
        open.push(format!("{placement:?} has unresolved conflicts"));
        let verdicts =
            read_ledger(&homes.get(&BOX_OFFICE_GROUP)?.replica, |ledger| verdict_commands(ledger, venue))
                .ok()?;
        chores.extend(
            verdicts.iter().map(|command| ClientRequest::Command(BOX_OFFICE_GROUP, command.encode())),
        );
    }
    Some(open)
}

/// Returns a command that resolves each conflict that the merge has left to the operator. Once no conflict is open,
/// returns the command that makes the box office delete the venue.
fn verdict_commands(ledger: &Reader<'_>, venue: u32) -> Result<Vec<Command>, FatalError> {
    let standing = ledger.migration_state(venue)?;
    if !matches!(standing.stage, MigrationPhase::Yielded(_)) {
        return Ok(Vec::new());
    }
    let step = |act| MigrationStep { venue, epoch: standing.epoch, act };
    let mut open = ledger.conflicts(venue, None, usize::MAX)?;
    open.retain(Conflict::is_open);
    if open.is_empty() {
        let ledger = step(MigrationAction::Forget { limit: 0 });
        let step = migration::CatalogMigrationStep {
            ledger,
            items: Vec::new(),
            manifest: None,
            answers: Vec::new(),
        };
        let command = marquee_state::catalog::ActionRequest {
            by: organizer_identity(),
            action: Action::Transfer(Box::new(step)),
        };
        return Ok(vec![Command::Catalog {
            key: None,
            command: marquee_state::catalog::Command::Act(command),
        }]);
    }
    let judge = |conflict: &Conflict| {
        let verdict = match conflict.origin {
            ConflictCause::Changed => ConflictVerdict::Leave,
            ConflictCause::Late => ConflictVerdict::Refund,
        };
        let command = marquee_ledger::Command::Transfer(Box::new(step(MigrationAction::Judge {
            order: conflict.order,
            verdict,
        })));
        Command::Ledger(Request { key: None, command })
    };
    Ok(open
        .iter()
        .filter(|conflict| conflict.verdict.is_none() && conflict.objection.is_some())
        .map(judge)
        .collect())
}
