//! Queries the performances' groups for seat counts, orders and revenue.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::store::read;
use marquee_ledger::store::tables::AreaCount;
use marquee_ledger::{Currency, EventId, PerformanceId};
use marquee_replication::GroupId;
use marquee_state::partition::Partition;

use super::queries::revenue::RevenueTotals;
use super::scope::RevenueScope;
use crate::orders::queries::orders::{PerformanceRefundsQuery, RevenueQuery};
use crate::orders::remote_records::by_remote_venue;
use crate::orders::search::keywords::Keywords;
use crate::orders::search::order_search::{OrderCursor, OrderSearchPage, OrderSearchQuery, START_CURSOR};
use crate::reports::queries::sales::InventoryQuery;
use crate::sales::SalesService;

/// The maximum number of performances per query to a group.
pub(crate) const MAX_PERFORMANCES_PER_QUERY: usize = 500;
/// How long a page waits for the seat counts of a venue without a local replica.
const SEAT_COUNTS_TIMEOUT: Duration = Duration::from_millis(1_500);

/// A performance's seat counts by status, including general admission areas.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SeatStatusCounts {
    /// The total capacity.
    pub capacity: u32,
    /// Seats available for sale.
    pub free: u32,
    /// Seats in holds.
    pub held: u32,
    /// Seats sold. If only the available count is known, all other seats count as sold.
    pub booked: u32,
    /// Seats taken off sale, and withheld tickets.
    pub killed: u32,
}

impl SeatStatusCounts {
    /// Computes the counts from the ledger's performance summary.
    #[must_use]
    pub fn from_performance(sold: &read::Performance) -> Self {
        Self::sum(sold.seats, &sold.areas)
    }

    /// Adds the withheld tickets, which a performance summary lacks.
    #[must_use]
    pub fn with_withheld(mut self, areas: &[AreaCount]) -> Self {
        for area in areas {
            self.killed = self.killed.saturating_add(area.withheld);
            self.capacity = self.capacity.saturating_add(area.withheld);
        }
        self
    }

    fn sum(seats: read::SeatCounts, areas: &[read::AreaCounts]) -> Self {
        let mut counts = Self {
            capacity: seats.capacity(),
            free: seats.free,
            held: seats.held,
            booked: seats.booked,
            killed: seats.killed,
        };
        for area in areas {
            counts.free = counts.free.saturating_add(area.free);
            counts.held = counts.held.saturating_add(area.held);
            counts.booked = counts.booked.saturating_add(area.booked);
            counts.capacity = counts.capacity.saturating_add(area.free + area.held + area.booked);
        }
        counts
    }
}

impl SalesService {
    /// Returns the seat counts of performances, in the given order. An entry is `None` if this node has no
    /// data for it yet.
    ///
    /// # Errors
    /// If storage fails.
    pub fn seat_counts(&self, ids: &[PerformanceId]) -> Result<Vec<Option<SeatStatusCounts>>, Failure> {
        let replica = &self.0.replica;
        let context = replica.context();
        let mut snapshots = BTreeMap::new();
        let mut all = Vec::with_capacity(ids.len());
        for id in ids {
            let owner = Partition::Venue(id.partition());
            let group = context.owning_group(owner, replica.id());
            if let std::collections::btree_map::Entry::Vacant(unknown) = snapshots.entry(group) {
                let replica = replica.replica_for(owner);
                unknown.insert(replica.map(|replica| replica.snapshot()).transpose()?);
            }
            all.push(match snapshots.get(&group).and_then(Option::as_ref) {
                Some(snapshot) => {
                    let ledger = snapshot.ledger()?;
                    let areas = ledger.area_counts(*id)?;
                    ledger
                        .performance(*id)?
                        .map(|sold| SeatStatusCounts::from_performance(&sold).with_withheld(&areas))
                }
                None => context.spread.availability(*id).map(|free| SeatStatusCounts {
                    capacity: free.capacity,
                    free: free.free,
                    booked: if free.is_scheduled { free.capacity.saturating_sub(free.free) } else { 0 },
                    ..SeatStatusCounts::default()
                }),
            });
        }
        Ok(all)
    }

    /// Like [`seat_counts`](Self::seat_counts), but asks the leaders of venues without a local replica. Only if a
    /// leader does not respond are its counts estimated from the number of available seats.
    ///
    /// # Errors
    /// If storage fails.
    #[compile_once]
    pub async fn fetch_seat_counts(
        &self,
        ids: &[PerformanceId],
    ) -> Result<Vec<Option<SeatStatusCounts>>, Failure> {
        let replica = &self.0.replica;
        let local = self.seat_counts(ids)?;
        // A confined box office may not read other venues' sales.
        if replica.context().views.current().is_run_by_office(replica.id()) {
            return Ok(local);
        }
        let venues = by_remote_venue(replica, ids, PerformanceId::partition);
        let mut queries = Vec::new();
        for (venue, performances) in &venues {
            let query =
                replica.query_nearest(Partition::Venue(*venue), InventoryQuery::new(performances.clone()));
            queries.push(tokio::time::timeout(SEAT_COUNTS_TIMEOUT, query));
        }
        let answers = join_all(queries).await;
        let mut remote = BTreeMap::new();
        for (performances, answer) in venues.into_values().zip(answers) {
            let Ok(Ok(inventories)) = answer else { continue };
            for (id, inventory) in performances.into_iter().zip(inventories) {
                remote.insert(
                    id,
                    inventory.map(|counts| {
                        SeatStatusCounts::sum(counts.seats(), &counts.areas())
                            .with_withheld(counts.area_counts())
                    }),
                );
            }
        }
        Ok(ids.iter().zip(local).map(|(id, local)| remote.get(id).copied().unwrap_or(local)).collect())
    }

    /// Returns a page of a performance's orders that match `words`.
    ///
    /// # Errors
    /// If the performance's group does not respond.
    pub async fn orders_of_performance(
        &self,
        performance: PerformanceId,
        cursor: Option<OrderCursor>,
        words: Keywords,
        limit: usize,
    ) -> Result<OrderSearchPage, Failure> {
        let after = cursor.filter(|(of, _)| *of == performance).map_or(START_CURSOR, |(_, after)| after);
        let wish = OrderSearchQuery { performances: vec![performance], after, words, limit };
        query_orders(&self.0.replica, wish).await
    }

    /// Returns a page of an event's orders that match `words`, ordered by performance start. Each call scans
    /// a limited number of performances, so a short page does not mean that it is the last.
    ///
    /// # Errors
    /// If a group does not respond.
    pub async fn orders_of_event(
        &self,
        event: EventId,
        cursor: Option<OrderCursor>,
        words: Keywords,
        limit: usize,
    ) -> Result<OrderSearchPage, Failure> {
        let replica = &self.0.replica;
        let shown: Vec<PerformanceId> = {
            let catalog = replica.catalog_cache().read();
            let from = cursor.and_then(|(performance, _)| catalog.performance(performance));
            let from_ms = from.map_or(0, |performance| performance.schedule.starts_at_ms);
            let shown = catalog.upcoming_for_event(event, from_ms).map(|performance| performance.id);
            match cursor {
                Some((first, _)) => {
                    shown.skip_while(|id| *id != first).take(4 * MAX_PERFORMANCES_PER_QUERY + 1).collect()
                }
                None => shown.take(4 * MAX_PERFORMANCES_PER_QUERY + 1).collect(),
            }
        };
        let mut after = cursor.map_or(START_CURSOR, |(_, after)| after);
        let mut found = OrderSearchPage::default();
        let mut rest = shown.as_slice();
        while let Some(first) = rest.first() {
            if found.orders.len() == limit || rest.len() == 1 && shown.len() > 4 * MAX_PERFORMANCES_PER_QUERY
            {
                found.next = Some((*first, after));
                break;
            }
            let group = |id: &PerformanceId| {
                replica.context().owning_group(Partition::Venue(id.partition()), replica.id())
            };
            let first_group = group(first);
            let together = rest
                .iter()
                .take(MAX_PERFORMANCES_PER_QUERY)
                .take_while(|id| group(id) == first_group)
                .count();
            let (performances, others) = rest.split_at(together);
            let wish = OrderSearchQuery {
                performances: performances.to_vec(),
                after,
                words: words.clone(),
                limit: limit - found.orders.len(),
            };
            let more = query_orders(replica, wish).await?;
            found.orders.extend(more.orders);
            if more.next.is_some() {
                found.next = more.next;
                break;
            }
            after = START_CURSOR;
            rest = others;
        }
        Ok(found)
    }

    /// Returns the revenue of a performance or event, if it can be computed within `wait`. It reads each performance of an
    /// event, unlike [`event_revenues`](Self::event_revenues).
    pub async fn revenue(&self, of: RevenueScope, wait: Duration) -> Option<Arc<RevenueTotals>> {
        let replica = self.0.replica.clone();
        let ids = match of {
            RevenueScope::Performance(id) => vec![id],
            RevenueScope::Event(event) => {
                let catalog = replica.catalog_cache().read();
                catalog.performances_of(event).map(|performance| performance.id).collect()
            }
        };
        tokio::time::timeout(wait, fetch_revenue(replica, ids)).await.ok()?.ok().map(Arc::new)
    }

    /// Returns a performance's revenue.
    ///
    /// # Errors
    /// If the performance's group does not respond.
    pub async fn uncached_revenue(&self, performance: PerformanceId) -> Result<RevenueTotals, Failure> {
        fetch_revenue(self.0.replica.clone(), vec![performance]).await
    }

    /// Returns the amounts that each performance refunds if all of `performances` are canceled, in minor units. A
    /// purchase's fee and donation count for its last performance. During an upgrade, the result omits the venues whose
    /// leader cannot calculate it.
    ///
    /// # Errors
    /// If a venue's home node does not respond.
    #[compile_once]
    pub async fn cancellation_refunds(
        &self,
        performances: &[PerformanceId],
    ) -> Result<BTreeMap<PerformanceId, BTreeMap<Currency, i64>>, Failure> {
        let replica = &self.0.replica;
        let mut by_venue = BTreeMap::<u32, Vec<PerformanceId>>::new();
        for id in performances {
            by_venue.entry(id.partition()).or_default().push(*id);
        }
        let mut refunds = BTreeMap::new();
        for (venue, ids) in by_venue {
            let query = PerformanceRefundsQuery::new(ids.clone());
            let answer = replica.context().query_owner(replica.id(), Partition::Venue(venue), query).await;
            refunds.extend(ids.into_iter().zip(answer?));
        }
        Ok(refunds)
    }

    /// Returns whether a performance can be deleted: it is scheduled and has never had an order, or all its orders
    /// belong to undone imports.
    ///
    /// # Errors
    /// If storage fails.
    pub fn is_performance_deletable(&self, performance: PerformanceId) -> Result<bool, Failure> {
        let sold = self.ledger_performance(performance)?;
        Ok(sold.is_some_and(|sold| !sold.has_orders && sold.status == PerformanceStatus::Scheduled)
            || self.0.replica.snapshot()?.ledger()?.has_only_undone_orders(performance)?)
    }
}

pub(crate) async fn query_orders(
    replica: &Replica,
    wish: OrderSearchQuery,
) -> Result<OrderSearchPage, Failure> {
    let Some(first) = wish.performances.first().copied() else { return Ok(OrderSearchPage::default()) };
    replica.context().query_performances(replica.id(), first, &wish).await
}

async fn fetch_revenue(replica: Replica, ids: Vec<PerformanceId>) -> Result<RevenueTotals, Failure> {
    let mut by_group = BTreeMap::<GroupId, Vec<PerformanceId>>::new();
    for id in ids {
        let group = replica.context().owning_group(Partition::Venue(id.partition()), replica.id());
        by_group.entry(group).or_default().push(id);
    }
    let mut all = RevenueTotals::default();
    for ids in by_group.into_values() {
        for some in ids.chunks(MAX_PERFORMANCES_PER_QUERY) {
            let query = RevenueQuery(some.to_vec());
            let takings = replica.context().query_performances(replica.id(), some[0], &query).await?;
            all.merge(&takings);
        }
    }
    Ok(all)
}
