//! Appending to the [accounting journal](crate::accounting).

use crate::accounting::{self, DayBoundary, JournalHead};
use crate::apply::LedgerEntry;
use crate::ids::OfficeId;
use crate::money::Transaction;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRecord;

impl LedgerEntry<'_> {
    /// Appends a transaction to the venue's journal, unless it changes no amount.
    pub(crate) fn append_transaction(
        &mut self,
        venue: u32,
        transaction: &Transaction,
    ) -> Result<(), FatalError> {
        if !transaction.has_amounts() {
            return Ok(());
        }
        self.append_journal_row(venue, transaction.at_ms, transaction)
    }

    pub(crate) fn append_journal_row(
        &mut self,
        venue: u32,
        at_ms: u64,
        entry: &impl OfficeRecord,
    ) -> Result<(), FatalError> {
        let scope = OfficeId::for_venue(venue).0;
        let previous = match self.memory.journal_heads.get(&venue) {
            Some(head) => Some(*head),
            None => accounting::read_head(&*self.tables.offices, scope)?,
        };
        let next = previous.map_or(1, |previous| previous.number.saturating_add(1));
        let head = JournalHead::new(next.max(accounting::sequence_start(self.rollback_epoch(venue))), at_ms);
        if previous.is_none_or(|previous| previous.day != head.day) {
            for boundary in previous.into_iter().chain([head]) {
                self.tables.offices.put_record(scope, boundary.boundary_key(), &DayBoundary)?;
            }
        }
        self.memory.journal_heads.insert(venue, head);
        self.tables.offices.put_record(scope, head.number.into(), entry)
    }
}
