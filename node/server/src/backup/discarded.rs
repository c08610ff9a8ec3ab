//! Records the [changes that a restore discards](marquee_ledger::recovery::discarded), by comparing the restored groups
//! with a temporary copy of the archive's final state.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use marquee_cluster::placement::check::GroupHoldings;
use marquee_ledger::accounting::documents::DocumentNumber;
use marquee_ledger::recovery::discarded::{DiscardedChange, DiscardedCommand};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{AccountId, Command, FatalError, PerformanceId};
use marquee_replication::{GroupId, OfflineEntry, Restoration, StorageKey, StoreOptions};
use marquee_state::accounts;
use marquee_state::backup::BackupPreamble;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::keys::random_bytes;
use marquee_state::machine::{self, RegisteredCommand as _};
use redb::ReadTransaction;

use super::decisions::{DecisionList, RestoredPositions};
use super::erasures::apply_erasures;
use super::restore::{FinalGroups, RestoreBackupError, RestoreSource, RestoreTarget, resolve_restored_moves};

/// The subdirectory of the staging directory that holds the final state, and is deleted with it.
const FINAL_STATE_DIR: &str = "final";
/// Maximum number of changes in one log entry, which must fit in a replication message.
const ENTRY_CHANGES_MAX: usize = 64;

/// Venue numbers, each with its restored group.
type GroupVenues = BTreeSet<(GroupId, u32)>;

/// The groups that a restore has loaded.
pub(super) struct RestoredState<'r> {
    pub(super) restoration: &'r Restoration,
    pub(super) preamble: &'r BackupPreamble,
    pub(super) groups: &'r [GroupId],
    pub(super) positions: &'r RestoredPositions,
    pub(super) decisions: &'r DecisionList,
}

/// The parts of the archive's final state that the restored groups lack.
#[derive(Default)]
pub(super) struct DiscardedChanges {
    /// The commands that record the changes, for each restored group.
    commands: BTreeMap<GroupId, Vec<machine::Command>>,
    /// The number of changed purchases and performances.
    adoptable: usize,
    /// Documents cannot be adopted, because a rollback starts a new series.
    documents: BTreeSet<DocumentNumber>,
}

impl DiscardedChanges {
    /// Finds the changes, and passes the result to `report`. An unreadable archive does not stop the restore, because a damaged
    /// log is a reason to restore an earlier time.
    pub(super) fn find(
        source: &dyn RestoreSource,
        restored: &RestoredState<'_>,
        staging_dir: &Path,
        report: fn(&str),
    ) -> Result<Self, RestoreBackupError> {
        let (mut changes, unknown) = match Self::compare(source, restored, staging_dir) {
            Ok(compared) => compared,
            Err(error) => {
                report(&format!(
                    "Failed to read the archive after the restore point: {error}\nRepair the archive and restore \
                     again, or dismiss the loss in the steps below."
                ));
                (Self::default(), restored_venues(restored)?)
            }
        };
        let count = changes.adoptable;
        if count > 0 {
            report(&format!(
                "Bookings and performances that changed after the restore point: {count}. \
                 The archive can return them, so do not enter them again."
            ));
        }
        if !changes.documents.is_empty() {
            report(&format!(
                "Receipts, invoices and credit notes issued after the restore point: {}. They cannot be restored, \
                 and their orders can get new ones. Ask the sellers to void these numbers in their books:\n{}",
                changes.documents.len(),
                number_ranges(&changes.documents)
            ));
        }
        if !unknown.is_empty() {
            report(&format!(
                "Venues whose archive is unreadable or ends early, so that their last changes are unknown: {}. \
                 The reconciliation lists them until you dismiss the loss.",
                unknown.len()
            ));
        }
        for (group, venue) in unknown {
            changes.push(group, DiscardedChange::unreadable_log(venue));
        }
        Ok(changes)
    }

    fn push(&mut self, group: GroupId, change: DiscardedChange) {
        let command = Command::Discarded(DiscardedCommand::Record(Box::new(change)));
        self.commands.entry(group).or_default().push(command.with_key(None));
    }

    /// Appends a group's commands to its log, which must end with `rollback`.
    pub(super) fn append(
        &self,
        restoration: &Restoration,
        group: GroupId,
        rollback: &OfflineEntry,
    ) -> Result<(), RestoreBackupError> {
        let Some(commands) = self.commands.get(&group) else { return Ok(()) };
        for chunk in commands.chunks(ENTRY_CHANGES_MAX) {
            let commands = chunk.iter().map(machine::Command::encode).collect();
            restoration.append_entry(
                group,
                &OfflineEntry { now_ms: rollback.now_ms, level: rollback.level, commands },
            )?;
        }
        Ok(())
    }

    /// Returns the changes, and the venues that may have more because their archive ends early.
    fn compare(
        source: &dyn RestoreSource,
        restored: &RestoredState<'_>,
        staging_dir: &Path,
    ) -> Result<(Self, GroupVenues), RestoreBackupError> {
        let path = staging_dir.join(FINAL_STATE_DIR);
        std::fs::create_dir(&path).map_err(|source| RestoreBackupError::Io { path: path.clone(), source })?;
        // Encrypt the personal data with a key that is never stored.
        let options = StoreOptions { key: StorageKey::new(random_bytes()).ok(), ..StoreOptions::new(&path) };
        let copy = Restoration::begin(&options)?;
        let archived =
            source.load_final(restored.preamble, &RestoreTarget { restoration: &copy, options: &options })?;
        let mut changes = Self::default();
        let Some(FinalGroups { loaded: groups, complete }) = archived else {
            return Ok((changes, GroupVenues::new()));
        };
        let mut unknown = restored_venues(restored)?;
        if groups.is_empty() {
            unknown.retain(|(group, _venue)| !complete.contains(group));
            return Ok((changes, unknown));
        }
        let positions = RestoredPositions::read(&copy, &groups)?;
        resolve_restored_moves(&copy, &groups.iter().map(|group| (*group, ())).collect::<BTreeMap<_, _>>())?;
        // Another history may have erased more, and an account's deletion may be unfinished.
        apply_erasures(&copy, &groups, restored.decisions)?;
        let final_state = copy.snapshot()?;
        let state = restored.restoration.snapshot()?;
        let final_owners = venue_owners(&final_state)?;
        let owners = venue_owners(&state)?;
        unknown.retain(|(group, venue)| !complete.contains(final_owners.get(venue).unwrap_or(group)));
        for group in groups {
            let final_ledger = Reader::open(&final_state, &group.table_prefix())?;
            let mut venues = BTreeSet::new();
            for performance in final_ledger.performances(None, usize::MAX)? {
                // Requests about a venue that the directory lacks go to the directory's group.
                let [final_owner, owner] = [&final_owners, &owners]
                    .map(|owners| owners.get(&performance.partition()).copied().unwrap_or(DIRECTORY_GROUP));
                // A backup can be newer than a group's archive.
                let is_older = group == owner && positions.time_ms(group) < restored.positions.time_ms(owner);
                if final_owner != group || is_older || !restored.groups.contains(&owner) {
                    continue;
                }
                let ledger = Reader::open(&state, &owner.table_prefix())?;
                for mut change in final_ledger.changes_missing_from(&ledger, performance)? {
                    change.unlink_accounts(|account| lacks_account(&state, restored.groups, account))?;
                    changes.push(owner, change);
                    changes.adoptable += 1;
                }
                if venues.insert(performance.partition()) {
                    let since_ms = restored.positions.time_ms(owner);
                    for record in final_ledger.unmerged_records(performance.partition(), since_ms)? {
                        if ledger.compare_record(&record)?.is_some() {
                            changes.push(owner, record.into());
                        }
                    }
                }
                changes.documents.extend(missing_documents(&final_ledger, &ledger, performance)?);
            }
        }
        Ok((changes, unknown))
    }
}

fn missing_documents(
    archived: &Reader<'_>,
    restored: &Reader<'_>,
    performance: PerformanceId,
) -> Result<Vec<DocumentNumber>, FatalError> {
    let mut missing = Vec::new();
    for order in archived.performance_orders(performance, None, usize::MAX)? {
        for document in archived.order_documents(order.id)? {
            if restored.order_of_document(document.number)?.is_none() {
                missing.push(document.number);
            }
        }
    }
    Ok(missing)
}

/// Returns one line for each run of consecutive numbers.
fn number_ranges(numbers: &BTreeSet<DocumentNumber>) -> String {
    let numbers = Vec::from_iter(numbers.iter().copied());
    let runs = numbers.chunk_by(|one, next| DocumentNumber { sequence: one.sequence + 1, ..*one } == *next);
    let lines = runs.map(|run| match run {
        [first, .., last] => format!("  {first} to {last}"),
        _single => format!("  {}", run[0]),
    });
    Vec::from_iter(lines).join("\n")
}

/// Returns the restored venues that have performances.
fn restored_venues(restored: &RestoredState<'_>) -> Result<GroupVenues, RestoreBackupError> {
    let state = restored.restoration.snapshot()?;
    let mut venues = GroupVenues::new();
    for group in restored.groups {
        let performances = Reader::open(&state, &group.table_prefix())?.performances(None, usize::MAX)?;
        venues.extend(performances.iter().map(|id| (*group, id.partition())));
    }
    Ok(venues)
}

fn venue_owners(state: &ReadTransaction) -> Result<BTreeMap<u32, GroupId>, RestoreBackupError> {
    let directory = GroupHoldings::read(state, DIRECTORY_GROUP, 0)?.directory.unwrap_or_default();
    Ok(directory.placements.values().map(|placement| (placement.venue, placement.group)).collect())
}

fn lacks_account(
    state: &ReadTransaction,
    groups: &[GroupId],
    account: AccountId,
) -> Result<bool, FatalError> {
    for group in groups {
        if accounts::Snapshot::new(state, &group.table_prefix()).account(account)?.is_some() {
            return Ok(false);
        }
    }
    Ok(true)
}
