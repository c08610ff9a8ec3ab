//! Deleting a replica whose group has ended or has removed this node.
//!
//! The node may be added to the group again, while a replica that missed the removal still counts it as a voter.
//! With an empty log, the node would elect that outdated replica as a second leader. It therefore keeps its vote
//! and the position of its last entry, and ignores candidates whose log ends before that position. A candidate that
//! knows of the node's return always has a later entry.
//!
//! The same rule applies to the node as a candidate. While it receives the log again, it passes through old
//! memberships in which it was a voter, so it starts no election until it is back at that position.

use std::collections::BTreeMap;
use std::io;

use redb::{TableHandle, WriteTransaction};
use tokio::sync::oneshot;

use super::diverged_states::ARCHIVED_TABLE_INFIX;
use crate::identity::GroupId;
use crate::machine::MachineError;
use crate::store::log::{LogChange, LogJob};
use crate::store::progress::ApplyProgress;
use crate::store::state::{GroupProgress, StateJob};
use crate::store::{ErasureMarks, Store};

/// Returns the groups of which the store has tables or log entries, each with its last applied index.
///
/// # Errors
/// Fails if the store cannot be read.
pub fn stored_groups(store: &Store) -> Result<BTreeMap<GroupId, u64>, MachineError> {
    let state = store.snapshot()?;
    let mut groups = BTreeMap::new();
    for table in state.list_tables()? {
        groups.extend(group_of_table(table.name()).map(|group| (group, 0)));
    }
    for (group, progress) in ApplyProgress::read_all(&state)? {
        groups.insert(GroupId(group), progress.applied.map_or(0, |at| at.index));
    }
    let mut log_only = Vec::new();
    for group in store.log_group_ids()?.into_iter().map(GroupId) {
        if !groups.contains_key(&group) && store.log_metadata(group.0)?.last.is_some() {
            log_only.push((group, 0));
        }
    }
    groups.extend(log_only);
    Ok(groups)
}

/// Returns the group whose table prefix begins `name`, or `None` for a table of a diverged state.
fn group_of_table(name: &str) -> Option<GroupId> {
    let unprefixed = name.strip_prefix("local/").unwrap_or(name);
    let (number, _rest) = unprefixed.strip_prefix('g')?.split_once(['/', '.'])?;
    number.parse().ok().map(GroupId).filter(|_group| !name.contains(ARCHIVED_TABLE_INFIX))
}

/// Deletes a group's log entries and its tables named `PREFIX/…` or `PREFIX.…`, and its caches under `local/`.
/// [Diverged states](crate::DivergedState) are kept, because no other replica ever had their data.
///
/// The group must be closed. It must have ended on all nodes, or have committed this node's removal since this node
/// last acknowledged an entry. Call the function again after a crash.
///
/// # Errors
/// Fails if the store cannot be read or written.
pub async fn delete_group(store: &Store, group: GroupId) -> Result<(), MachineError> {
    let applied = ApplyProgress::read_from_snapshot(&store.snapshot()?, group.0)?.applied;
    let log = store.log_metadata(group.0)?;
    let last = log.last.max(log.deleted).max(applied);
    // After a crash, the mark distinguishes a deleted state from a lost one.
    if let Some(last) = last {
        change_log(store, group, LogChange::MarkDeleted { last }).await?;
    }
    // The state goes before the log. Its membership would make the node open the group after a restart.
    store.submit_state_job(Box::new(DeleteJob(group)))?;
    store.sync_state().await?;
    if last.is_some() {
        change_log(store, group, LogChange::Delete).await?;
    }
    Ok(())
}

async fn change_log(store: &Store, group: GroupId, change: LogChange) -> Result<(), MachineError> {
    let (sender, changed) = oneshot::channel::<io::Result<()>>();
    // The caller may have stopped waiting.
    let done = Box::new(move |result: io::Result<()>| _ = sender.send(result));
    store.submit_log_job(LogJob { group: group.0, change, done })?;
    changed.await.map_err(|_dropped| store.stopped_error())??;
    Ok(())
}

struct DeleteJob(GroupId);

impl StateJob for DeleteJob {
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
        let group = self.0.0;
        let is_own = |name: &str| group_of_table(name) == Some(self.0);
        let tables: Vec<_> = state.list_tables()?.filter(|table| is_own(table.name())).collect();
        for table in tables {
            state.delete_table(table)?;
        }
        ApplyProgress::delete(state, group)?;
        Ok(GroupProgress { group, progress: ApplyProgress::default() })
    }

    fn mark_erasures(&self, state: &WriteTransaction) -> Result<(), redb::Error> {
        ErasureMarks::update(state, self.0.0, &|marks| {
            marks.tables.clear();
            marks.mark(&[]);
        })
    }

    fn committed(self: Box<Self>) {}
}

#[cfg(test)]
mod tests {
    use redb::backends::InMemoryBackend;
    use redb::{Database, TableDefinition};

    use super::*;

    #[test]
    fn only_the_tables_and_local_caches_of_the_group_are_deleted() {
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let state = database.begin_write().unwrap();
        let kept = ["g3/journal.parted-7", "g30/journal", "local/g30/journal.keys"];
        for name in kept.into_iter().chain(["g3/journal", "local/g3/journal.keys"]) {
            drop(state.open_table(TableDefinition::<u64, u64>::new(name)).unwrap());
        }
        DeleteJob(GroupId(3)).apply(&state).unwrap();
        let mut names: Vec<_> = state.list_tables().unwrap().map(|table| table.name().to_owned()).collect();
        names.retain(|name| name.contains("journal"));
        assert_eq!(names, kept);
    }
}
