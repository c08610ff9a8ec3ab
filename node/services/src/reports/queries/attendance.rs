//! The attendance of performances, from the counts that the ledger keeps.

use std::collections::BTreeMap;

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, OrderId, PerformanceId};
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

const ORDER_BATCH_SIZE: usize = 200;

/// Counts the tickets of performances by their use.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AttendanceQuery(Vec<PerformanceId>);

impl AttendanceQuery {
    /// Creates the query. Each group answers for its own performances.
    #[must_use]
    pub const fn new(performances: Vec<PerformanceId>) -> Self {
        Self(performances)
    }
}

/// The tickets of one performance.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct TicketUse {
    /// Number of valid tickets.
    pub valid: u32,
    /// Number of tickets that were checked in, even if they are no longer valid.
    pub admitted: u32,
    /// Number of valid tickets that were not checked in.
    pub unused: u32,
}

remote_query!(Attendance(Indexed<AttendanceQuery>));

impl IndexQuery for AttendanceQuery {
    type Answer = Vec<(PerformanceId, TicketUse)>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut counts = Vec::new();
        for &venue in &selection.venues {
            let own = self.0.iter().copied().filter(|id| id.partition() == venue);
            let Some(oldest) = own.clone().min() else { continue };
            let returned = used_and_returned(&ledger, oldest)?;
            for id in own {
                let Some(known) = ledger.performance(id)? else { continue };
                let valid = known.seats.booked + known.areas.iter().map(|area| area.booked).sum::<u32>();
                let visitors = ledger.visitors(id)?;
                let invalid = if visitors.objections > 0 {
                    used_and_invalid(&ledger, id)?
                } else {
                    returned.get(&id).copied().unwrap_or(0)
                };
                let unused = valid.saturating_sub(visitors.admitted.saturating_sub(invalid));
                counts.push((id, TicketUse { valid, admitted: visitors.admitted, unused }));
            }
        }
        Ok(counts)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|(id, _tickets)| venues.contains(&id.partition()))
    }
}

/// Counts the tickets that were returned after their entry, for `oldest` and the venue's newer performances.
fn used_and_returned(
    ledger: &Reader<'_>,
    oldest: PerformanceId,
) -> Result<BTreeMap<PerformanceId, u32>, FatalError> {
    let mut counts = BTreeMap::new();
    // Ids begin with their time, and an order is newer than its performance.
    let mut after = OrderId::from_parts(oldest.millis(), oldest.partition(), 0);
    loop {
        let orders = ledger.used_returns(oldest.partition(), Some(after), ORDER_BATCH_SIZE)?;
        let Some(last) = orders.last() else { return Ok(counts) };
        after = last.id;
        for order in &orders {
            let used = ledger.used_tickets(order)?.into_iter();
            let returned = used.filter(|index| order.tickets[*index].status == TicketStatus::Cancelled);
            *counts.entry(order.performance).or_default() += returned.count() as u32;
        }
    }
}

/// Counts the same from all scans, including the invalid tickets that an offline scanner admitted.
fn used_and_invalid(ledger: &Reader<'_>, performance: PerformanceId) -> Result<u32, FatalError> {
    let mut count = 0;
    // The scans are sorted by ticket id, so those of one order are adjacent.
    let scans = ledger.attendances(performance)?;
    for of_order in scans.chunk_by(|one, other| one.0.order() == other.0.order()) {
        let order = ledger.order(of_order[0].0.order())?;
        for (ticket, _scans) in of_order {
            let known = order.as_ref().and_then(|order| order.tickets.get(usize::from(ticket.index()?)));
            count += u32::from(known.is_none_or(|known| known.status != TicketStatus::Valid));
        }
    }
    Ok(count)
}
