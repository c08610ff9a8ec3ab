//! What a group allows, and how much it remembers.
//!
//! They decide what is answered, so they are part of the state: a command sets them, and every replica has the same. A
//! group to which that never happened goes by the [`Options`] that its ledger was opened with, as groups of the first
//! level do; those had better be the same on all replicas, and at every start.

use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable, TableDefinition, TableError, TableHandle, WriteTransaction};
use serde::Deserialize;

use crate::apply::Options;
use crate::broken::Broken;
use crate::ids::TICKETS_PER_ORDER_MAX;
use crate::record;

/// What a group allows, and how much it remembers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 1, fields = 3)]
pub struct Limits {
    /// How many places one hold can have, from 1 to 1,000; more than [`TICKETS_PER_ORDER_MAX`] are never allowed.
    pub places_per_hold_max: u32,
    /// How many open holds one holder can have, over all performances; 0 for no limit.
    pub holds_per_holder_max: u32,
    /// How many idempotency keys are remembered at the most, at least 2; at least half as many always are.
    pub keys_max: u64,
    /// How far the log's time is ahead of the right one, in milliseconds. It never runs backwards, so what a wrong clock did to
    /// it is undone here: the rules go by the log's time less this.
    #[stored(since = 3)]
    #[serde(default)]
    pub ahead_ms: u64,
}

const PLACES: std::ops::RangeInclusive<u32> = 1..=1_000;

impl Limits {
    /// Why they cannot be set.
    pub(crate) fn mistake(self) -> Option<String> {
        if !PLACES.contains(&self.places_per_hold_max) {
            return Some("a hold can have from 1 to 1000 places".to_owned());
        }
        (self.keys_max < 2).then(|| "at least 2 keys are to be remembered".to_owned())
    }

    pub(crate) fn places_max(self) -> u32 {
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

/// One row: `()` → the limits.
pub(crate) const fn definition(table: &str) -> TableDefinition<'_, (), &'static [u8]> {
    TableDefinition::new(table)
}

/// The limits that were set. The table is not there before.
pub(crate) fn set_in(state: &WriteTransaction, table: &str) -> Result<Option<Limits>, Broken> {
    if !state.list_tables()?.any(|known| known.name() == table) {
        return Ok(None);
    }
    only_row(&state.open_table(definition(table))?)
}

/// The limits that were set, as of a moment.
pub(crate) fn set_at(state: &ReadTransaction, table: &str) -> Result<Option<Limits>, Broken> {
    match state.open_table(definition(table)) {
        Err(TableError::TableDoesNotExist(_)) => Ok(None),
        table => only_row(&table?),
    }
}

pub(crate) fn write(state: &WriteTransaction, table: &str, limits: Limits) -> Result<(), Broken> {
    state.open_table(definition(table))?.insert((), record::encode(&limits).as_slice())?;
    Ok(())
}

fn only_row(table: &impl ReadableTable<(), &'static [u8]>) -> Result<Option<Limits>, Broken> {
    table.get(())?.map(|bytes| record::decode(bytes.value())).transpose()
}
