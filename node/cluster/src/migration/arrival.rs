//! The destination's part of a move: its leader checks what a confined box office hands over, before it enters the log.
//!
//! A malformed or contradictory row would be a fatal error on every replica, and a row could name another venue's orders
//! or tasks. Each batch is therefore checked row by row, and the complete venue is audited before the cutover. A rejected
//! step gets [`Refusal::Invalid`], on which the source cancels the move.
//!
//! A takeover's rows come from a replica of the box office's log, so its batches are checked too. It is not audited,
//! because it is the only way to get a lost box office's venue back.

use bytes::Bytes;
use marquee_ledger::audit::audit_arriving_venue;
use marquee_ledger::operations::migration::{
    Cutover, MigrationAction, MigrationPhase, MigrationState, MigrationStep, RowBatch,
};
use marquee_replication::GroupId;
use marquee_state::catalog::migration::{CatalogMigrationStep, Manifest};
use marquee_state::catalog::{self, Action, Refusal};
use marquee_state::directory::DirectoryView;
use marquee_state::machine::{Answer, Command, check_untrusted_step};

use super::batch::Batch;
use super::coordinator::{encode_migration_step, extract_venue_state};
use crate::blocking::is_single_threaded;
use crate::box_office::venue_secrets;
use crate::public_cache::offline_copy;
use crate::replica::{Failure, Replica, Snapshot};

/// An id counter has 40 bits. Rollbacks raise it to half of that range at most, and each takeover adds 2^28.
const COUNTER_LIMIT: CounterLimit = CounterLimit { ceiling: (1 << 39) + (1 << 36), lead: 1 << 24 };
/// Taking a venue back adds 2^40 to the stamps of change events.
const STAMP_LIMIT: CounterLimit = CounterLimit { ceiling: 1 << 56, lead: 1 << 44 };

/// The highest counter that the destination continues from. All of its venues share the counter, so it must not wrap.
struct CounterLimit {
    ceiling: u64,
    /// How far a counter above the ceiling may be ahead of the destination's own.
    lead: u64,
}

/// Proposes a command from another group or node. A step of a move to this group is prepared for and checked first.
pub(crate) async fn check_and_propose(replica: &Replica, command: Bytes) -> Result<Answer, Failure> {
    let has_box_office =
        offline_copy::is_enabled(replica) || !replica.context().views.current().offices().is_empty();
    match has_box_office.then(|| decode_step(&command)).flatten() {
        Some(step) => Box::pin(propose_step(replica, command, step)).await,
        None => replica.check_and_propose(command).await,
    }
}

async fn propose_step(
    replica: &Replica,
    command: Bytes,
    step: CatalogMigrationStep,
) -> Result<Answer, Failure> {
    let MigrationStep { venue, epoch, .. } = step.ledger;
    offline_copy::prepare_for_step(replica, &step.ledger).await;
    if matches!(step.ledger.act, MigrationAction::Await { .. }) {
        venue_secrets::fetch_if_missing(replica, venue).await?;
    }
    if is_source_trusted(&replica.context().views.current(), venue, replica.id()) {
        return replica.check_and_propose(command).await;
    }
    if !replica.is_leader() {
        return Err(Failure::NotHome { group: replica.id(), home: None });
    }
    if let Err(fault) = check_untrusted_step(&step) {
        return Ok(reject(venue, &fault));
    }
    let CatalogMigrationStep { ledger, items, manifest, answers } = step;
    let MigrationAction::Settle(cutover) = ledger.act else {
        return replica.check_and_propose(command).await;
    };
    if !are_counters_plausible(&replica.snapshot()?, &cutover, manifest.as_ref())? {
        return Ok(reject(venue, "its counters are too high"));
    }
    // Admission lets no box office send a takeover's cutover.
    if cutover.lost_after.is_some() {
        return replica.check_and_propose(command).await;
    }
    let records = Batch::of_catalog(items, answers);
    audit_and_cut_over(replica, venue, epoch, cutover, records, manifest).await
}

/// Stores the cutover's last batch, audits the venue, and then proposes the cutover with an empty batch.
async fn audit_and_cut_over(
    replica: &Replica,
    venue: u32,
    epoch: u64,
    cutover: Cutover,
    records: Batch,
    manifest: Option<Manifest>,
) -> Result<Answer, Failure> {
    let Cutover { last, digest, departure, lost_after } = cutover;
    let empty = RowBatch::new(last.attempt, last.number.saturating_add(1), Vec::new(), Vec::new(), None);
    let step = |act| MigrationStep { venue, epoch, act };
    let arrive = encode_migration_step(step(MigrationAction::Arrive(last)), records, None);
    let answer = replica.check_and_propose(arrive).await?;
    if !extract_venue_state(answer.clone())
        .is_ok_and(|state| matches!(state.stage, MigrationPhase::Arriving(_)))
    {
        // The batch was rejected, or this is a retry after the cutover.
        return Ok(answer);
    }
    let snapshot = replica.snapshot()?;
    // The ledger accepts the cutover only as the next batch of this attempt, so no row can change after the audit.
    let state = snapshot.ledger()?.migration_state(venue)?;
    if !is_next_batch(state, epoch, &empty) {
        return Ok(refusal_answer(Refusal::Sale(marquee_ledger::Refusal::StaleStep)));
    }
    if let Some(fault) = find_violation(snapshot, venue).await? {
        return Ok(reject(venue, &fault));
    }
    let settle = MigrationAction::Settle(Cutover { last: empty, digest, departure, lost_after });
    replica.check_and_propose(encode_migration_step(step(settle), Batch::default(), manifest)).await
}

fn decode_step(encoded: &Bytes) -> Option<CatalogMigrationStep> {
    let Command::Catalog { command: catalog::Command::Act(command), .. } = Command::decode(encoded)? else {
        return None;
    };
    let Action::Transfer(step) = command.action else { return None };
    Some(*step)
}

/// The directory can have changed since the step was admitted, so a venue that any box office may act for is trusted only
/// while it is known to be moving here from another kind of group.
fn is_source_trusted(view: &DirectoryView, venue: u32, here: GroupId) -> bool {
    let placement = view.placements().get(&venue);
    placement.is_some_and(|at| at.moving_to == Some(here) && view.office_of(at.group).is_none())
        || view.offices().values().all(|office| office.group() == here || !office.covers_partition(venue))
}

fn are_counters_plausible(
    snapshot: &Snapshot,
    cutover: &Cutover,
    manifest: Option<&Manifest>,
) -> Result<bool, Failure> {
    let ledger = snapshot.ledger()?;
    let own_counter = if ledger.last_index()? == 0 { 0 } else { ledger.handover_point()?.counter };
    let is_ledger_plausible = COUNTER_LIMIT.allows(cutover.departure.counter, own_counter);
    let Some(manifest) = manifest else { return Ok(is_ledger_plausible) };
    let catalog = snapshot.catalog();
    Ok(is_ledger_plausible
        && COUNTER_LIMIT.allows(manifest.counter, catalog.last_id_counter()?)
        && STAMP_LIMIT.allows(manifest.stamp, snapshot.index()? + catalog.change_stamp_offset()?))
}

impl CounterLimit {
    fn allows(&self, counter: u64, own: u64) -> bool {
        counter <= self.ceiling.max(own.saturating_add(self.lead))
    }
}

fn is_next_batch(state: MigrationState, epoch: u64, batch: &RowBatch) -> bool {
    let MigrationPhase::Arriving(arrival) = state.stage else { return false };
    (state.epoch, arrival.attempt, arrival.pieces) == (epoch, batch.attempt, batch.number)
}

async fn find_violation(snapshot: Snapshot, venue: u32) -> Result<Option<String>, Failure> {
    let audit = move || Ok(audit_arriving_venue(&snapshot.ledger()?, venue)?.violations.into_iter().next());
    if is_single_threaded() {
        return audit();
    }
    match tokio::task::spawn_blocking(audit).await {
        Ok(result) => result,
        // The rows would also make a command panic.
        Err(error) if error.is_panic() => Ok(Some("its rows cannot be audited".to_owned())),
        Err(_canceled) => Err(Failure::Stopping),
    }
}

fn reject(venue: u32, fault: &str) -> Answer {
    tracing::error!(venue, fault, "rejected the data that a box office handed over; the venue stays there");
    refusal_answer(Refusal::Invalid(format!("the destination does not accept the venue's data: {fault}")))
}

fn refusal_answer(refusal: Refusal) -> Answer {
    Answer::Catalog(Err(refusal))
}
