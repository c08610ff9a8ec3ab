//! A group's part in removing erased data from the files. The store overwrites the pages that this frees.

use std::time::Duration;

use redb::TableDefinition;

use super::Group;
use crate::machine::Machine;
use crate::store::{ErasureMarks, Pause, StoreError, unless_interrupted};

/// The approximate number of bytes that are read from the log at once.
const READ_BYTES: usize = 1 << 20;

impl<M: Machine> Group<M> {
    /// Returns the index of the last applied entry with commands that is at least `age` old, if the log has one.
    /// Blocks.
    ///
    /// # Errors
    /// Fails if the log cannot be read, or if entries are purged during the call.
    pub fn last_entry_older_than(&self, age: Duration) -> Result<Option<u64>, StoreError> {
        let cutoff_ms = self.now_ms().saturating_sub(u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
        let first = self.metrics().first_index.max(1);
        let mut last = None::<u64>;
        loop {
            let next = last.map_or(first, |index| index + 1);
            let entries = self.read_committed(next, READ_BYTES)?.unwrap_or_default();
            if entries.is_empty() {
                return Ok(last);
            }
            for entry in entries {
                if entry.decode().is_some_and(|(at_ms, _commands)| at_ms > cutoff_ms) {
                    return Ok(last);
                }
                last = Some(entry.index);
            }
        }
    }

    /// Starts purging this replica's log up to and including `index`, whatever
    /// [`log_entries_kept`](super::GroupOptions::log_entries_kept) says. Entries that are not yet durable in the
    /// state remain. A replica that lacks purged entries receives a snapshot.
    pub async fn purge_log(&self, index: u64) {
        let engine = self.inner.engine.load_full();
        // An error means that Raft has stopped, which its other users report.
        let _ = engine.raft.trigger().purge_log(index).await;
    }

    /// Returns the name prefixes of the tables that still have erased bytes. The empty prefix means that erasures may
    /// have gone unrecorded, as before an upgrade.
    ///
    /// # Errors
    /// Fails if the store is closed, or if the state cannot be read.
    pub fn erased_tables(&self) -> Result<Vec<String>, StoreError> {
        Ok(self.erasure_marks()?.tables.into_keys().collect())
    }

    /// Writes all rows of the [erased tables](Self::erased_tables) again, so that their old pages can be overwritten.
    ///
    /// # Errors
    /// Fails if the store is closed, or if the state cannot be read or written.
    pub fn rewrite_erased_tables(&self, pause: Pause<'_>) -> Result<(), StoreError> {
        let lasting = &self.inner.lasting;
        let before = self.erasure_marks()?;
        let is_marked = |name: &str| before.tables.keys().any(|prefix| name.starts_with(prefix.as_str()));
        if before.tables.is_empty()
            || unless_interrupted(pause, |pause| self.rewrite_tables(&is_marked, pause))?.is_none()
        {
            return Ok(());
        }
        lasting.store.update_erasure_marks(lasting.receiver.group.0, &|marks| {
            marks.tables.retain(|_prefix, number| *number > before.latest);
            // The erased bytes are in free pages now.
            marks.mark(&[]);
        })
    }

    fn erasure_marks(&self) -> Result<ErasureMarks, StoreError> {
        let lasting = &self.inner.lasting;
        Ok(lasting.store.erasure_marks()?.remove(&lasting.receiver.group.0).unwrap_or_default())
    }

    fn rewrite_tables(&self, is_selected: &dyn Fn(&str) -> bool, pause: Pause<'_>) -> Result<(), StoreError> {
        let lasting = &self.inner.lasting;
        for table in lasting.receiver.tables.iter() {
            if is_selected(table.name()) && pause(Duration::ZERO) {
                table.rewrite(&lasting.store, pause)?;
            }
        }
        let local = lasting.receiver.running.lock().machine.local_tables();
        for name in &local {
            if is_selected(name) && pause(Duration::ZERO) {
                lasting.store.rewrite_state_table(TableDefinition::<&[u8], &[u8]>::new(name), pause)?;
            }
        }
        Ok(())
    }
}
