//! The operator's cleanup after the fault phase: recalling every allotment and resolving each conflict.

use marquee_ledger::migration::{Act, Conflict, Origin, Stage, Step, Verdict};
use marquee_ledger::office::OfficeAct;
use marquee_ledger::office::allotment::{AllotmentStatus, VenueAct};
use marquee_ledger::read::Reader;
use marquee_ledger::{Broken, Request};
use marquee_node::catalog::{self, Action};
use marquee_node::machine::{Command, encode_command};
use marquee_replication::testing::Dice;
use marquee_services::office::read;

use super::{House, SOLO};
use crate::cluster::closing::is_answered;
use crate::cluster::director::organizer;
use crate::cluster::front::Asked;
use crate::cluster::world::World;

/// Starts the pending cleanup tasks and describes what remains, if anything. The next call retries tasks that
/// got no response.
pub(super) fn begin(world: &mut World, houses: [House; 2]) -> Option<String> {
    if !is_answered(world) {
        return Some(format!("clients are waiting for a response: {:?}", world.public.stage.waiting()));
    }
    if let Some(why) = world.why_unsettled() {
        return Some(why);
    }
    let (mut chores, mut left) = (Vec::new(), Vec::new());
    for house in houses {
        match look(world, house, &mut chores) {
            Some(open) => left.extend(open),
            None => left.push(format!("venue {} cannot be read", house.venue())),
        }
    }
    for chore in chores {
        let mut visitor = world.director().visitor;
        world.public.stage.begin(&visitor.name, "cleanup".to_owned());
        world.outside.spawn(async move {
            let _attempt = visitor.ask_once(chore).await;
            visitor.public.stage.finish(&visitor.name);
        });
    }
    (!left.is_empty()).then(|| left.join("; "))
}

/// Adds a venue's cleanup tasks to `chores` and returns its unresolved items.
fn look(world: &mut World, house: House, chores: &mut Vec<Asked>) -> Option<Vec<String>> {
    let (homes, venue) = (world.homesteads(), house.venue());
    let placement = *world.view()?.placements().get(&venue)?;
    let owner = &homes.get(&placement.group)?.replica;
    let mut open = Vec::new();
    for allotment in read(owner, |ledger| ledger.allotments(house.performance)).ok()? {
        if allotment.status == AllotmentStatus::Allotted {
            let recall = Box::new(OfficeAct::Venue(VenueAct::Recall(allotment.id)));
            chores.push(Asked::Office(world.dice.number(), house.performance.office(), recall));
        }
        open.extend(allotment.is_open().then(|| format!("{allotment:?} has not been returned")));
    }
    let held =
        read(&homes.get(&house.branch_group())?.replica, |ledger| ledger.open_allotments(house.branch))
            .ok()?;
    open.extend(held.iter().map(|(id, _performance)| format!("{id} is not settled")));
    if placement.seizure.is_some() {
        open.push(format!("{placement:?} has unresolved conflicts"));
        let verdicts =
            read(&homes.get(&SOLO)?.replica, |ledger| verdicts(ledger, venue, &mut world.dice)).ok()?;
        chores.extend(verdicts.iter().map(|command| Asked::Command(SOLO, encode_command(command))));
    }
    Some(open)
}

/// Returns a command that resolves each undecided conflict of a venue takeover. Once no conflict is open,
/// returns the command that makes the box office delete the venue.
fn verdicts(ledger: &Reader<'_>, venue: u32, dice: &mut Dice) -> Result<Vec<Command>, Broken> {
    let standing = ledger.standing(venue)?;
    if !matches!(standing.stage, Stage::Yielded(_)) {
        return Ok(Vec::new());
    }
    let step = |act| Step { venue, epoch: standing.epoch, act };
    let mut open = ledger.conflicts(venue, None, usize::MAX)?;
    open.retain(Conflict::is_open);
    if open.is_empty() {
        let ledger = step(Act::Forget { limit: 0 });
        let step =
            catalog::migration::Step { ledger, items: Vec::new(), manifest: None, answers: Vec::new() };
        let command = catalog::Command { by: organizer(), action: Action::Transfer(Box::new(step)) };
        return Ok(vec![Command::Catalog { key: None, command }]);
    }
    let judge = |conflict: &Conflict| {
        let verdict = match conflict.origin {
            Origin::Changed => Verdict::Leave,
            Origin::Late if conflict.objection.is_some() || dice.chance(500) => Verdict::Refund,
            Origin::Late => Verdict::Keep,
        };
        let command =
            marquee_ledger::Command::Transfer(Box::new(step(Act::Judge { order: conflict.order, verdict })));
        Command::Ledger(Request { key: None, command })
    };
    Ok(open.iter().filter(|conflict| conflict.verdict.is_none()).map(judge).collect())
}
