//! Verifies that the rows of migrating and migrated venues match their migration state.

use std::collections::{BTreeMap, BTreeSet};

use redb::{ReadOnlyTable, ReadTransaction, ReadableTable};

use super::Findings;
use crate::ids::OrderId;
use crate::operations::migration::{Conflict, MigrationPhase, MigrationState, RowKey};
use crate::store::error::FatalError;
use crate::store::tables::TableNames;

/// Reads all migration states and reports corrupt records.
pub(super) fn read_migration_states(
    state: &ReadTransaction,
    names: &TableNames,
    findings: &mut Findings<'_>,
) -> Result<BTreeMap<u32, MigrationState>, FatalError> {
    let mut standings = BTreeMap::new();
    for row in state.open_table(names.migration_states())?.iter()? {
        let (venue, bytes) = row?;
        let venue = venue.value();
        let name = || format!("the standing of venue {venue}");
        if let Some(standing) = findings.decode_or_report::<MigrationState>(bytes.value(), name) {
            standings.insert(venue, standing);
            if let Some(epoch) = standing.ownership_epoch().filter(|_epoch| standing.is_selling()) {
                findings.report.sold_here.insert(venue, epoch);
            }
        }
    }
    Ok(standings)
}

pub(super) fn check_tracked_changes(
    table: &ReadOnlyTable<(u32, u64), &'static [u8]>,
    standings: &BTreeMap<u32, MigrationState>,
    findings: &mut Findings<'_>,
) -> Result<(), FatalError> {
    for row in table.range::<(u32, u64)>(..)? {
        let (key, bytes) = row?;
        let (venue, index) = key.value();
        let name = || format!("notes of venue {venue} by entry {index}");
        let Some(_names) = findings.decode_or_report::<BTreeSet<RowKey>>(bytes.value(), name) else {
            continue;
        };
        let is_wanted = standings.get(&venue).is_some_and(|standing| match standing.stage {
            MigrationPhase::Copied(_) | MigrationPhase::Departed(_) | MigrationPhase::Leaving => true,
            MigrationPhase::Owned
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => false,
        });
        findings.check(is_wanted, || format!("{}: the venue does not move", name()));
    }
    Ok(())
}

pub(super) fn check_conflicts(
    table: &ReadOnlyTable<(u32, u128), &'static [u8]>,
    standings: &BTreeMap<u32, MigrationState>,
    findings: &mut Findings<'_>,
) -> Result<(), FatalError> {
    for row in table.range::<(u32, u128)>(..)? {
        let (key, bytes) = row?;
        let venue = key.value().0;
        let order = OrderId(key.value().1);
        let name = || format!("the conflict of {order}");
        let Some(conflict) = findings.decode_or_report::<Conflict>(bytes.value(), name) else { continue };
        let is_wanted = standings.get(&venue).is_some_and(|standing| match standing.stage {
            MigrationPhase::Yielded(_) | MigrationPhase::Leaving => true,
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Gone => false,
        });
        findings.check(is_wanted && conflict.order == order && order.partition() == venue, || {
            format!("{}: the venue was not yielded", name())
        });
    }
    Ok(())
}

/// Returns whether the venue's data is complete here and must be consistent.
pub(super) fn is_venue_complete(standings: &BTreeMap<u32, MigrationState>, venue: u32) -> bool {
    standings.get(&venue).is_none_or(|standing| {
        // After a forced takeover, the previous group no longer owns the venue but keeps all of its rows
        // until the conflicts are resolved.
        standing.ownership_epoch().is_some() || matches!(standing.stage, MigrationPhase::Yielded(_))
    })
}

/// Reports a violation if a row belongs to a venue that was completely deleted from this group.
pub(super) fn check_venue_not_deleted(
    standings: &BTreeMap<u32, MigrationState>,
    venue: u32,
    findings: &mut Findings<'_>,
    name: impl FnOnce() -> String,
) {
    let is_gone = standings.get(&venue).is_some_and(|standing| standing.stage == MigrationPhase::Gone);
    findings.check(!is_gone, || format!("{} is here, but its venue {venue} has gone", name()));
}
