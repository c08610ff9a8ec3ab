//! Writing and pruning the gateway call log.

use redb::ReadableTable;

use crate::apply::{CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::ids::OrderId;
use crate::operations::migration::venue_from_key;
use crate::payments::gateway_calls::{GatewayCall, MAX_CALLS_PER_ORDER, MAX_RESPONSE_BYTES};
use crate::store::error::FatalError;
use crate::store::tables::{IdKey, id_key};
use crate::store::{record, tables};

/// Retention period for call logs, measured from the order's creation: two years, in milliseconds.
const RETENTION_MS: u64 = 2 * 365 * 24 * 60 * 60 * 1_000;
/// Maximum number of expired call logs deleted per write. A write adds at most one, so no backlog builds up.
const PRUNE_BATCH_SIZE: usize = 8;

impl LedgerEntry<'_> {
    pub(crate) fn log_gateway_call(&mut self, id: OrderId, call: &GatewayCall) -> CommandResult {
        self.load_order(id)?;
        // All checks passed; no rejection past this point.
        self.prune_call_logs()?;
        let mut calls: Vec<GatewayCall> = tables::read_record(&*self.tables.calls, id.0)?.unwrap_or_default();
        let cut = |text: &str| text[..text.floor_char_boundary(MAX_RESPONSE_BYTES)].to_owned();
        let call = GatewayCall { event: cut(&call.event), said: cut(&call.said), ..call.clone() };
        match calls.iter_mut().find(|known| known.is_same(&call)) {
            // Updates can arrive out of order, so keep the one with the most attempts.
            Some(known) if known.tries <= call.tries => *known = call,
            Some(_later) => return Ok(Outcome::Done),
            None => calls.push(call),
        }
        calls.drain(..calls.len().saturating_sub(MAX_CALLS_PER_ORDER));
        self.tables.calls.insert(&id_key(id.0), record::encode(&calls).as_slice())?;
        Ok(Outcome::Done)
    }

    /// Deletes a few expired call logs. They are at the start of the table, because order ids sort by time.
    fn prune_call_logs(&mut self) -> Result<(), FatalError> {
        let before_ms = self.at.now_ms.saturating_sub(RETENTION_MS);
        let end = id_key(OrderId::from_parts(before_ms, 0, 0).0);
        let mut old: Vec<IdKey> = Vec::new();
        for row in self.tables.calls.range::<&IdKey>(..&end)?.take(PRUNE_BATCH_SIZE) {
            old.push(*row?.0.value());
        }
        // Skip venues that this group does not sell: they may be frozen for migration, and their rows must
        // not change.
        old.retain(|key| self.memory.sells_venue(venue_from_key(key)));
        old.iter().try_for_each(|key| self.tables.calls.remove(key))
    }
}
