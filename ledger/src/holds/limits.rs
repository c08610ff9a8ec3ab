//! Per-group limits on holds and on remembered idempotency keys.
//!
//! Limits affect responses, so they are replicated state and are set by a command. Until that command is
//! applied, a group uses the [`Options`] that its ledger was opened with. Those options must be identical on
//! all replicas and across restarts.

use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable, TableDefinition, TableError, TableHandle, WriteTransaction};
use serde::Deserialize;

use crate::apply::Options;
use crate::ids::TICKETS_PER_ORDER_MAX;
use crate::store::error::FatalError;
use crate::store::record;

/// Replicated limits of a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 1, fields = 3)]
pub struct Limits {
    /// Maximum number of seats per hold, from 1 to 1,000. The effective limit is capped at
    /// [`TICKETS_PER_ORDER_MAX`].
    pub places_per_hold_max: u32,
    /// Maximum number of open holds per holder across all performances, or 0 for no limit.
    pub holds_per_holder_max: u32,
    /// Maximum number of idempotency keys remembered; at least 2. At least half this many are always
    /// retained.
    pub keys_max: u64,
    /// Clock correction: how far log time is ahead of real time, in milliseconds. Log time never decreases,
    /// so a jump caused by a wrong clock is undone by subtracting this value before the rules are applied.
    #[stored(since = 3)]
    #[serde(default)]
    pub ahead_ms: u64,
}

const SEATS_PER_HOLD_RANGE: std::ops::RangeInclusive<u32> = 1..=1_000;

impl Limits {
    /// Returns the validation error, if the limits are invalid.
    pub(crate) fn validation_error(self) -> Option<String> {
        if !SEATS_PER_HOLD_RANGE.contains(&self.places_per_hold_max) {
            return Some("a hold can have from 1 to 1000 places".to_owned());
        }
        (self.keys_max < 2).then(|| "at least 2 keys are to be remembered".to_owned())
    }

    pub(crate) fn max_seats_per_hold(self) -> u32 {
        self.places_per_hold_max.min(TICKETS_PER_ORDER_MAX as u32)
    }
}

impl From<Options> for Limits {
    fn from(options: Options) -> Self {
        Self {
            places_per_hold_max: options.places_per_hold_max,
            holds_per_holder_max: options.holds_per_holder_max,
            keys_max: options.keys_max as u64,
            ahead_ms: 0,
        }
    }
}

/// Returns the definition of the single-row table that stores the limits.
const fn table_definition(table: &str) -> TableDefinition<'_, (), &'static [u8]> {
    TableDefinition::new(table)
}

/// Reads the stored limits in a write transaction. The table does not exist until limits are first set, and
/// this does not create it.
pub(crate) fn read_in_transaction(
    state: &WriteTransaction,
    table: &str,
) -> Result<Option<Limits>, FatalError> {
    if !state.list_tables()?.any(|known| known.name() == table) {
        return Ok(None);
    }
    decode_single_row(&state.open_table(table_definition(table))?)
}

/// Reads the stored limits from a snapshot.
pub(crate) fn read_from_snapshot(state: &ReadTransaction, table: &str) -> Result<Option<Limits>, FatalError> {
    match state.open_table(table_definition(table)) {
        Err(TableError::TableDoesNotExist(_)) => Ok(None),
        table => decode_single_row(&table?),
    }
}

pub(crate) fn write(state: &WriteTransaction, table: &str, limits: Limits) -> Result<(), FatalError> {
    state.open_table(table_definition(table))?.insert((), record::encode(&limits).as_slice())?;
    Ok(())
}

fn decode_single_row(table: &impl ReadableTable<(), &'static [u8]>) -> Result<Option<Limits>, FatalError> {
    table.get(())?.map(|bytes| record::decode(bytes.value())).transpose()
}
