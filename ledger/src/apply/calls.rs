//! Writing and pruning the gateway call log.

use redb::ReadableTable;

use super::{Decided, LedgerEntry};
use crate::broken::Broken;
use crate::calls::{CALLS_MAX, Call, SAID_BYTES_MAX};
use crate::command::Outcome;
use crate::ids::OrderId;
use crate::migration::venue_in;
use crate::record;
use crate::tables::{self, IdKey, id_key};

/// Retention period for call logs, measured from the order's creation: two years, in milliseconds.
const KEPT_MS: u64 = 2 * 365 * 24 * 60 * 60 * 1_000;
/// Maximum number of expired call logs deleted per write. A write adds at most one, so no backlog builds up.
const LOOKED: usize = 8;

impl LedgerEntry<'_> {
    pub(super) fn note_call(&mut self, id: OrderId, call: &Call) -> Decided {
        self.order(id)?;
        // All checks passed; no rejection past this point.
        self.forget_old_calls()?;
        let mut calls: Vec<Call> = tables::record_of(&*self.tables.calls, id.0)?.unwrap_or_default();
        let cut = |text: &str| text[..text.floor_char_boundary(SAID_BYTES_MAX)].to_owned();
        let call = Call { event: cut(&call.event), said: cut(&call.said), ..call.clone() };
        match calls.iter_mut().find(|known| known.is_same(&call)) {
            // Updates can arrive out of order, so keep the one with the most attempts.
            Some(known) if known.tries <= call.tries => *known = call,
            Some(_later) => return Ok(Outcome::Done),
            None => calls.push(call),
        }
        calls.drain(..calls.len().saturating_sub(CALLS_MAX));
        self.tables.calls.insert(&id_key(id.0), record::encode(&calls).as_slice())?;
        Ok(Outcome::Done)
    }

    /// Deletes a few expired call logs. They are at the start of the table, because order ids sort by time.
    fn forget_old_calls(&mut self) -> Result<(), Broken> {
        let before_ms = self.at.now_ms.saturating_sub(KEPT_MS);
        let end = id_key(OrderId::from_parts(before_ms, 0, 0).0);
        let mut old: Vec<IdKey> = Vec::new();
        for row in self.tables.calls.range::<&IdKey>(..&end)?.take(LOOKED) {
            old.push(*row?.0.value());
        }
        // Skip venues that this group does not sell: they may be frozen for migration, and their rows must
        // not change.
        old.retain(|key| self.memory.sells(venue_in(key)));
        old.iter().try_for_each(|key| self.tables.calls.remove(key))
    }
}
