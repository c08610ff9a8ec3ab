//! Notes the tables from which commands erase personal data, so that the node can overwrite the old bytes. The notes
//! affect no result. A rule that removes or replaces such data must call [`LedgerEntry::note_erased`].

use std::collections::BTreeSet;

use crate::apply::{Ledger, LedgerEntry};

/// The place from which personal data was erased.
#[derive(Clone, Copy)]
pub(crate) enum Erased {
    /// An order and the rows that have, or once had, copies of its buyer.
    Buyer,
    /// The holder or recipient of a ticket, who is only in the order.
    TicketHolder,
    /// A row of the record table, such as a reservation.
    OfficeRow,
    /// A task of the outbox.
    Task,
}

impl Ledger {
    /// Returns the tables from which personal data was erased since the last call, without the namespace.
    pub fn take_erased_tables(&mut self) -> BTreeSet<&'static str> {
        std::mem::take(&mut self.memory.erased_tables)
    }
}

impl LedgerEntry<'_> {
    pub(crate) fn note_erased(&mut self, erased: Erased) {
        let tables: &[&'static str] = match erased {
            Erased::Buyer => &[
                "ledger_orders",
                "ledger_offices",
                "ledger_outbox",
                "ledger_arriving",
                "ledger_calls",
                "ledger_holds",
                "ledger_customers",
                "ledger_notes",
            ],
            Erased::TicketHolder => &["ledger_orders"],
            Erased::OfficeRow => &["ledger_offices"],
            Erased::Task => &["ledger_outbox", "ledger_arriving"],
        };
        self.memory.erased_tables.extend(tables);
    }
}
