//! Queries about a venue that its past, present or future group can answer. A move queries both source and
//! destination, regardless of the directory.

use marquee_ledger::change::SeatStatus;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::operations::migration::{
    Conflict, MigrationPhase, MigrationState, SEAT_CLAIMS_MAX, SeatClaim,
};
use marquee_ledger::recovery::rollback::SalesPause;
use marquee_ledger::recovery::unmerged::{RecordDifference, UnmergedRecord};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Order, OrderId, PerformanceId};
use marquee_state::catalog::migration::{ChangedRecord, RecordId};
use serde::{Deserialize, Serialize};

use super::ReadQuery;
use crate::migration::conflicts::changes_to_review;
use crate::migration::progress::{MovePhase, MoveProgress};
use crate::queries::ConfinedAccess;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};

/// Lists the group's venues whose online sales are paused.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SalesPausesQuery;

remote_query!(SalesPauses(SalesPausesQuery));

impl ReadQuery for SalesPausesQuery {
    type Answer = Vec<SalesPause>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.sales_pauses()?)
    }
}

/// Lists a venue's catalog entities, each with the hash of its record.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct VenueManifestQuery(pub u32);

remote_query!(VenueItems(VenueManifestQuery) -> VenueItems);

impl ReadQuery for VenueManifestQuery {
    type Answer = Vec<(RecordId, u128)>;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| sender.covers_partition(query.0));

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.catalog().manifest(self.0)?)
    }
}

/// Fetches a venue's epoch and migration stage in the group's ledger.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct VenueStateQuery(pub u32);

remote_query!(VenueStanding(VenueStateQuery) -> VenueStanding);

impl ReadQuery for VenueStateQuery {
    type Answer = MigrationState;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| sender.covers_partition(query.0));

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.migration_state(self.0)?)
    }
}

/// Fetches the progress of a venue's move out of this group.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MoveProgressQuery(pub u32);

remote_query!(VenueMove(MoveProgressQuery) -> VenueMove);

impl ReadQuery for MoveProgressQuery {
    type Answer = Option<MoveProgress>;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let Some(mut progress) = replica.context().moves.progress(self.0) else { return Ok(None) };
        // Another leader may have finished the deletion that this node began.
        let stage = state.ledger()?.migration_state(self.0)?.stage;
        let is_deleting = matches!(stage, MigrationPhase::Departed(_) | MigrationPhase::Leaving);
        if progress.phase == MovePhase::Clearing && !is_deleting {
            progress.phase = MovePhase::Done;
        }
        Ok(Some(progress))
    }
}

/// Lists a venue's orders that conflict with its new owner. The result is `None` if the venue was not taken
/// over from this group, or the group has not learned of it yet.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ConflictsQuery {
    /// The venue's number.
    pub venue: u32,
    /// Pagination cursor: return only orders after this one.
    pub after: Option<OrderId>,
    /// Maximum number of results.
    pub limit: usize,
}

/// The sales and changes that a group made after its venue was taken over.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConflictList {
    /// The conflicts, each with this group's version of the order.
    pub conflicts: Vec<(Conflict, Order)>,
    /// Whether this is the last page.
    pub is_end: bool,
    /// Total number of unresolved conflicts.
    pub open: u64,
    /// Changed catalog entities.
    pub changed: Vec<ChangedRecord>,
}

remote_query!(Conflicts(ConflictsQuery) -> Conflicts);

impl ReadQuery for ConflictsQuery {
    type Answer = Option<ConflictList>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let Self { venue, after, limit } = self;
        let ledger = state.ledger()?;
        let MigrationPhase::Yielded(base) = ledger.migration_state(venue)?.stage else { return Ok(None) };
        let found = ledger.conflicts(venue, after, limit)?;
        let mut list = ConflictList {
            is_end: found.len() < limit,
            open: ledger.open_conflict_count(venue)?,
            changed: changes_to_review(state, venue, base.link.now_ms)?,
            ..ConflictList::default()
        };
        for conflict in found {
            if let Some(order) = ledger.order(conflict.order)? {
                list.conflicts.push((conflict, order));
            }
        }
        Ok(Some(list))
    }
}

/// Lists the cards and renewals that a group changed after the venue was taken over from it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UnmergedRecordsQuery(pub(crate) u32);

remote_query!(UnmergedRecords(UnmergedRecordsQuery));

impl ReadQuery for UnmergedRecordsQuery {
    type Answer = Vec<UnmergedRecord>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let MigrationPhase::Yielded(base) = ledger.migration_state(self.0)?.stage else {
            return Ok(Vec::new());
        };
        Ok(ledger.unmerged_records(self.0, base.link.now_ms)?)
    }
}

/// Compares the result of an [`UnmergedRecordsQuery`] with the records of the venue's owner.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RecordDifferencesQuery {
    pub(crate) venue: u32,
    pub(crate) records: Vec<UnmergedRecord>,
}

remote_query!(RecordDifferences(RecordDifferencesQuery));

impl ReadQuery for RecordDifferencesQuery {
    type Answer = Vec<RecordDifference>;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| sender.has_conflicts_at(query.venue));

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut differences = Vec::new();
        // A box office may read only the venue that it lost.
        for record in self.records.iter().filter(|record| record.venue() == self.venue) {
            differences.extend(ledger.compare_record(record)?);
        }
        Ok(differences)
    }
}

/// Fetches the status byte and the holder's id of each listed seat, by performance. An unknown performance
/// yields `None`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SeatOwnersQuery(pub Vec<(PerformanceId, Vec<u32>)>);

remote_query!(SeatOwners(SeatOwnersQuery) -> SeatOwners);

impl ReadQuery for SeatOwnersQuery {
    type Answer = Vec<Option<Vec<(u8, u128)>>>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        self.0.iter().map(|(performance, seats)| seat_owners(&ledger, *performance, seats)).collect()
    }
}

/// Selects the claims that are new or have gained a seat, among the first [`SEAT_CLAIMS_MAX`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UnclaimedSeatsQuery {
    pub(crate) venue: u32,
    pub(crate) claims: Vec<SeatClaim>,
}

remote_query!(UnclaimedSeats(UnclaimedSeatsQuery));

impl ReadQuery for UnclaimedSeatsQuery {
    type Answer = Vec<SeatClaim>;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| sender.has_conflicts_at(query.venue));

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut due = Vec::new();
        for claim in self.claims.into_iter().take(SEAT_CLAIMS_MAX) {
            if ledger.is_claim_due(self.venue, &claim)? {
                due.push(claim);
            }
        }
        Ok(due)
    }
}

/// Returns the seats of an order's valid tickets, in ticket order.
#[must_use]
pub fn order_seats(order: &Order) -> Vec<u32> {
    let places = order.valid_tickets().map(|(_index, ticket)| ticket.place.place);
    let seats = places.filter_map(|place| match place {
        SeatOrArea::Seat(seat) => Some(seat),
        SeatOrArea::Area(_) => None,
    });
    seats.collect()
}

fn seat_owners(
    ledger: &Reader<'_>,
    performance: PerformanceId,
    seats: &[u32],
) -> Result<Option<Vec<(u8, u128)>>, Failure> {
    if ledger.performance(performance)?.is_none() {
        return Ok(None);
    }
    let mut owners = Vec::with_capacity(seats.len());
    for seat in seats {
        let owned = ledger.seat_owner(performance, *seat)?;
        let (status, owner) = owned.unwrap_or((SeatStatus::Free, 0));
        owners.push((status as u8, owner));
    }
    Ok(Some(owners))
}
