//! Where a node reads seat statuses without contacting a quorum.

use marquee_ledger::PerformanceId;
use marquee_ledger::store::read::Availability;
use marquee_services::holds::live::SeatWatch;
use marquee_services::problem::Problem;
use marquee_state::partition::Partition;

use crate::App;

/// The source from which this node reads a performance's seat statuses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SeatSource {
    /// The local replica of the venue's group.
    Replica,
    /// One subscription to the group's leader, shared by all clients of this node. Reading needs an open watch.
    Mirror,
}

impl SeatSource {
    /// Chooses the local replica if it is current and has the performance, and otherwise the mirror.
    pub fn of(app: &App, id: PerformanceId) -> Result<Self, Problem> {
        let here = app.replica.id();
        let is_ours = app.replica.context().owning_group(Partition::Venue(id.partition()), here) == here;
        // The catalog may learn of a performance before the local ledger has it. In that case, use the leader.
        Ok(if is_ours && app.replica.is_current() && app.selling.ledger_performance(id)?.is_some() {
            Self::Replica
        } else {
            Self::Mirror
        })
    }

    /// Returns `None` if there are already `max` seat watchers.
    pub fn watch(self, app: &App, id: PerformanceId, max: usize) -> Option<SeatWatch> {
        match self {
            Self::Replica => app.selling.watch_seats(id, max),
            Self::Mirror => app.mirror.watch_seats(id, max),
        }
    }

    /// Returns the sequence number of the performance's latest seat change.
    ///
    /// # Errors
    /// If the performance is unknown, or the source cannot be read.
    pub async fn current_seq(self, app: &App, id: PerformanceId) -> Result<u64, Problem> {
        let seq = match self {
            Self::Replica => app.selling.ledger_performance(id)?.map(|sold| sold.seq),
            Self::Mirror => app.mirror.current_seq(id).await?,
        };
        seq.ok_or_else(|| Problem::not_found("performance"))
    }

    /// Returns the current status of every seat and area.
    ///
    /// # Errors
    /// If the performance is unknown, or the source cannot be read.
    pub async fn availability(self, app: &App, id: PerformanceId) -> Result<Availability, Problem> {
        let now = match self {
            Self::Replica => app.selling.seat_statuses(id).await?,
            Self::Mirror => app.mirror.seat_statuses(id).await?,
        };
        now.ok_or_else(|| Problem::not_found("performance"))
    }
}
