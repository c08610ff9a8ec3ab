//! The query for seats that are off sale.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::{AllotmentId, PerformanceId};
use serde::{Deserialize, Serialize};

/// Finds out which of a performance's seats are killed, and which can be.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SeatKillsQuery {
    /// The performance whose seats are read.
    pub performance: PerformanceId,
    /// The seats to read, or `None` for the whole hall.
    pub seats: Option<Vec<SeatIndex>>,
}

/// The result of a [`SeatKillsQuery`]. Held, sold and allotted seats are in neither list.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct SeatKills {
    /// Seats that the organizer took off sale.
    pub killed: Vec<SeatIndex>,
    /// Seats that are for sale.
    pub free: Vec<SeatIndex>,
}

remote_query!(SeatKills(SeatKillsQuery) -> SeatKills);

impl ReadQuery for SeatKillsQuery {
    type Answer = SeatKills;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.performance.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<SeatKills, Failure> {
        let ledger = state.ledger()?;
        let mut found = SeatKills::default();
        let Some(availability) = ledger.availability(self.performance)? else { return Ok(found) };
        let statuses = availability.statuses;
        for seat in self.seats.unwrap_or_else(|| (0..statuses.len() as SeatIndex).collect()) {
            match statuses.get(seat as usize) {
                Some(SeatStatus::Free) => found.free.push(seat),
                // The ledger stores an allotment as a kill with the allotment's id.
                Some(SeatStatus::Killed) => {
                    if let Some((_status, kill)) = ledger.seat_owner(self.performance, seat)?
                        && ledger.allotment(AllotmentId(kill))?.is_none()
                    {
                        found.killed.push(seat);
                    }
                }
                Some(SeatStatus::Held | SeatStatus::Booked) | None => {}
            }
        }
        Ok(found)
    }
}
