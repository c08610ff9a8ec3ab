//! Irreversible decisions: the [erasures](super::erasures) and revocations that a restore must not undo.
//!
//! The archiver lists each one that its group accepted (`search`). A restore repeats those that the restored state
//! lacks (`plan`, `signing_keys`), and reports them (`report`).
//!
//! A revocation is repeated only on a state that is older than it. It therefore never affects access that was granted
//! later, and a restore of the resulting history neither repeats it again nor overrules an exclusion.

mod plan;
mod report;
mod revocation;
mod search;
mod signing_keys;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use marquee_ledger::store::command_log;
use marquee_ledger::store::read::Reader;
use marquee_replication::{GroupId, Restoration};
use marquee_state::backup::BackupPreamble;
use marquee_state::directory::{DIRECTORY_GROUP, KeyKind};
use marquee_state::key_ring::KeyRing;
use marquee_state::keys::KeyFolder;
use marquee_state::machine::parts_journal_name;
use tokio::runtime::Runtime;

use self::plan::Plan;
pub use self::report::DecisionReport;
use self::report::{Status, check_exclusions};
use self::revocation::Revocation;
pub(super) use self::revocation::Revocations;
use super::erasures::{Erasure, apply_erasures, apply_everywhere, reconciliation_records};
use super::restore::{
    FinalGroups, LoadedGroups, RestoreBackupError, RestoreSource, RestoreTarget, new_machine,
};
use super::{ArchiveError, ArchiveSource, ArchiveStore};

/// The decisions that an archive lists.
#[derive(Default)]
pub struct DecisionList {
    /// The key of the erasures' hashes.
    pub(super) hash_key: [u8; 32],
    /// Each with the group that applied it.
    pub(super) erasures: Vec<(GroupId, Erasure)>,
    pub(super) revocations: Revocations,
}

/// Backup files, with functions that read an archive's decisions and open its log.
pub struct WithDecisions<'s> {
    /// The backup from which the groups are loaded.
    pub source: &'s dyn RestoreSource,
    /// Reads the decisions that followed the restored positions.
    pub read: &'s dyn Fn(&RestoredPositions) -> Result<DecisionList, ArchiveError>,
    /// Opens the archive, whose log has the changes that the restore discards.
    pub open_archive: &'s dyn Fn() -> Result<ArchiveStore, ArchiveError>,
    /// Runs the archive's asynchronous requests.
    pub runtime: &'s Arc<Runtime>,
}

impl RestoreSource for WithDecisions<'_> {
    fn load(&self, target: &RestoreTarget<'_>) -> Result<LoadedGroups, RestoreBackupError> {
        self.source.load(target)
    }

    fn decisions(&self, restored: &RestoredPositions) -> Result<DecisionList, RestoreBackupError> {
        Ok((self.read)(restored)?)
    }

    fn load_final(
        &self,
        restored: &BackupPreamble,
        target: &RestoreTarget<'_>,
    ) -> Result<Option<FinalGroups>, RestoreBackupError> {
        ArchiveSource::after_backup(Arc::clone(self.runtime), (self.open_archive)()?, restored)?
            .load_final(restored, target)
    }
}

/// The point in its log at which each restored group ends.
pub struct RestoredPositions(BTreeMap<GroupId, Position>);

#[derive(Clone, Copy, Default)]
struct Position {
    /// The log time of the last entry, in Unix milliseconds.
    at_ms: u64,
    /// The last entry that changed the state.
    index: u64,
    /// How far the log time is ahead of the real time.
    ahead_ms: u64,
}

impl RestoredPositions {
    /// Must be called before the restore applies its own commands.
    pub(super) fn read(restoration: &Restoration, groups: &[GroupId]) -> Result<Self, RestoreBackupError> {
        let mut positions = BTreeMap::new();
        for &group in groups {
            let machine = new_machine(group);
            let offset = machine.clock_offset_ms();
            let at_ms = restoration.open_group(group, machine)?.now_ms();
            let state = restoration.snapshot()?;
            let namespace = group.table_prefix();
            let ledger = Reader::open(&state, &namespace)?.chain_link_up_to(u64::MAX)?;
            let parts = command_log::head(&state, &parts_journal_name(&namespace))?;
            let index = ledger.into_iter().chain(parts).map(|link| link.index).max().unwrap_or(0);
            positions.insert(group, Position { at_ms, index, ahead_ms: offset.load(Ordering::Acquire) });
        }
        Ok(Self(positions))
    }

    pub(super) fn time_ms(&self, group: GroupId) -> u64 {
        self.get(group).at_ms
    }

    /// A group that was founded later has only entries that follow the directory's last.
    fn get(&self, group: GroupId) -> Position {
        self.0.get(&group).or_else(|| self.0.get(&DIRECTORY_GROUP)).copied().unwrap_or_default()
    }

    fn lacks(&self, revocation: &Revocation) -> bool {
        let end = self.get(revocation.group);
        (revocation.at_ms, revocation.index) > (end.at_ms, end.index)
    }
}

/// Repeats the decisions on the restored groups, except those whose ids are `excluded`. No venue or shard may be in
/// the middle of a move. `keys` is the restored node's key directory.
pub(super) fn repeat_decisions(
    restoration: &Restoration,
    restored: &RestoredPositions,
    list: &DecisionList,
    excluded: &[String],
    keys: &KeyFolder,
) -> Result<DecisionReport, RestoreBackupError> {
    let groups: Vec<GroupId> = restored.0.keys().copied().collect();
    let mut erasures = list.erasures.clone();
    erasures.retain(|(group, erasure)| erasure.at_ms() > restored.time_ms(*group));
    let mut revocations = list.revocations.items.clone();
    revocations.retain(|revocation| restored.lacks(revocation));
    revocations.sort_by_key(Revocation::position);
    revocations.dedup_by_key(|revocation| revocation.position());
    check_exclusions(excluded, &erasures, &revocations)?;

    let state = restoration.snapshot()?;
    let mut plan = Plan::new(&state, &groups, &erasures)?;
    let mut results = Vec::new();
    for revocation in &revocations {
        let is_excluded = excluded.contains(&revocation.id());
        let status = if is_excluded { Some(Status::Excluded) } else { plan.add(&revocation.subject)? };
        results.extend(status.map(|status| (revocation, status)));
    }
    let requests = &list.revocations.requests;
    let report = DecisionReport::new(restored, &erasures, &results, requests, plan.ownerless_organizations());
    let mut directory = reconciliation_records(&state, &groups, &erasures)?;
    for kind in KeyKind::ALL {
        // Access tokens are verified without their session, which the restored state may not even have.
        let retires_all = kind == KeyKind::Token && plan.ends_sessions;
        if retires_all || !plan.retired_keys.is_empty() {
            let is_retired = |key: &[u8; 32]| retires_all || plan.retired_keys.contains(key);
            directory.extend(signing_keys::retire(
                &KeyRing::open(keys, kind)?,
                &plan.directory,
                &is_retired,
            )?);
        }
    }
    directory.append(&mut plan.directory_commands);

    if !plan.commands.is_empty() {
        apply_everywhere(restoration, &groups, &|_now_ms| plan.commands.clone())?;
    }
    apply_everywhere(restoration, &[DIRECTORY_GROUP], &|_now_ms| directory.clone())?;
    apply_erasures(restoration, &groups, list)?;
    Ok(report)
}
