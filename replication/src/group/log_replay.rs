//! Reads a running group's committed entries, for a log archive.
//!
//! [`RestoredGroup::replay`](super::RestoredGroup::replay) applies them on top of a restored backup.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::Group;
use super::batch::CommandBatch;
use super::consensus::COMMANDS_ENTRY_KIND;
use crate::machine::Machine;
use crate::store::StoreError;

/// A committed entry that carries commands. Its time is part of the body, so two histories of a group do not
/// have equal entries after they diverge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommittedEntry {
    /// The log index. Raft's internal entries leave gaps.
    pub index: u64,
    term: u64,
    pub(super) body: Bytes,
}

impl CommittedEntry {
    /// Returns the entry's timestamp in Unix milliseconds and its commands, or `None` if it is malformed.
    #[must_use]
    pub fn decode(&self) -> Option<(u64, Vec<Bytes>)> {
        let (stamp, commands) = CommandBatch::from_bytes(self.body.clone()).decode().ok()?;
        Some((stamp.now_ms, commands))
    }
}

impl<M: Machine> Group<M> {
    /// Reads the applied entries from index `first` on, up to about `bytes_max` bytes. Returns `None` if entry
    /// `first` has been purged; see [`GroupOptions::log_entries_kept`](super::GroupOptions). Blocks.
    ///
    /// # Errors
    /// Fails if the log cannot be read, or if the entries are purged during the call.
    pub fn read_committed(
        &self,
        first: u64,
        bytes_max: usize,
    ) -> Result<Option<Vec<CommittedEntry>>, StoreError> {
        let lasting = &self.inner.lasting;
        let engine = self.inner.engine.load_full();
        let applied = *lasting.marks.applied.borrow();
        // Until they are purged, the entries that a snapshot replaced may include uncommitted ones.
        let replaced = lasting.durable.borrow().arrived;
        if first < engine.log.first_index() || replaced.is_some_and(|replaced| first <= replaced.index) {
            return Ok(None);
        }
        if first > applied {
            return Ok(Some(Vec::new()));
        }
        let records = lasting.store.read_log(engine.options.id.0, first, applied + 1, bytes_max)?;
        let entries = records
            .into_iter()
            .filter(|record| record.kind == COMMANDS_ENTRY_KIND)
            .map(|record| CommittedEntry { index: record.at.index, term: record.at.term, body: record.body });
        Ok(Some(entries.collect()))
    }
}
