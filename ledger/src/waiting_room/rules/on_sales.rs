//! Recording the signals and outcomes of on-sales.

use redb::ReadableTable;

use crate::apply::{CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::refusal::Refusal;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables::id_key;
use crate::waiting_room::on_sales::{OnSaleRecord, RECORDS_PER_VENUE_MAX, record_item};

impl LedgerEntry<'_> {
    pub(crate) fn record_on_sale(&mut self, record: &OnSaleRecord) -> CommandResult {
        if self.tables.offers.get(&id_key(record.performance.0))?.is_none() {
            return Err(Refusal::UnknownPerformance.into());
        }
        // All checks passed; no rejection past this point.
        let scope = group_scope(record.performance.partition());
        let item = record_item(record.event, record.opens_at_ms);
        let known = self.tables.offices.one::<OnSaleRecord>(scope, item)?;
        if known.is_none_or(|known| known.visitors.is_none()) {
            self.tables.offices.put_record(scope, item, record)?;
        }
        let newest_first =
            self.tables.offices.items_down_from::<OnSaleRecord>(scope, u128::MAX, usize::MAX)?;
        for oldest in newest_first.into_iter().skip(RECORDS_PER_VENUE_MAX) {
            self.tables.offices.delete_record::<OnSaleRecord>(scope, oldest)?;
        }
        Ok(Outcome::Done)
    }
}
