//! The results that a staff search shows beside its exact orders and reservations: similar names, and subscribers who
//! have not renewed. The till, the back office and support all use this query.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::till::Reservation;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::packages::{Package, Renewal, RenewalStatus};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Hold, HoldId, Order, OrderId, PackageId, PerformanceId, RenewalId};
use marquee_search::fold::fold;
use marquee_state::sales_index::views::names::NameList;
use marquee_state::sales_index::views::orders::OrderList;
use marquee_state::sales_index::views::terms::Person;
use marquee_state::sales_index::{SalesIndex, View};
use serde::{Deserialize, Serialize};

use super::order_list::{OrderFilter, OrderListPage};
use crate::box_office::queries::reservations::ReservationQuery;
use crate::orders::search::keywords::Keywords;
use crate::orders::search::name_cost::{NameScorer, UNMATCHED};
use crate::orders::search::similar_names::{Candidate, Subject, rank_names};

/// The most purchases with a similar name, and the most reservations.
const SIMILAR_MAX: usize = 10;
/// Keeps one regular from hiding the other names.
const PURCHASES_PER_PERSON_MAX: usize = 3;
const SUBSCRIBERS_MAX: usize = 20;
/// The most orders that one query reads. Those of listed purchases, and those that a filter rejects, count too.
const ORDERS_READ_MAX: usize = 1_000;

/// Finds similar names, and subscribers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LookupQuery {
    selection: Selection,
    filter: OrderFilter,
    listed: Option<Vec<OrderId>>,
}

/// The position of a result. The best one sorts first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Rank {
    cost: u32,
    /// The number of the same person's purchases that precede this one.
    repetition: usize,
    remoteness: u64,
}

/// The result of a [`LookupQuery`]. Each list is in ascending order of rank.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Lookup {
    /// One order of each purchase with a similar name.
    pub orders: Vec<(Rank, Order)>,
    /// Open reservations under a similar name.
    pub reservations: Vec<(Rank, (HoldId, Reservation, Hold))>,
    /// Subscribers with a matching name, e-mail address or phone number, or with a similar name.
    pub subscribers: Vec<(Rank, SubscriberMatch)>,
    /// Whether further subscribers match.
    pub has_more_subscribers: bool,
    /// Whether the search has an exact match that is not in this result.
    has_exact: bool,
}

/// A subscriber who has not renewed.
#[derive(Debug, Serialize, Deserialize)]
pub struct SubscriberMatch {
    /// The new season's series.
    pub package: Package,
    /// The open or released renewal.
    pub renewal: Renewal,
    /// Whether the name only resembles the search.
    pub is_similar: bool,
}

impl LookupQuery {
    /// Creates the query. `listed` are the purchases that the exact search found. With `None`, which suits an exact
    /// search of several pages, the result has only subscribers.
    #[must_use]
    pub const fn new(selection: Selection, filter: OrderFilter, listed: Option<Vec<OrderId>>) -> Self {
        Self { selection, filter, listed }
    }

    /// Creates the query that complements the first page of an order list. It does not wait again for unreachable venues.
    #[must_use]
    pub fn beside(page: &OrderListPage, mut selection: Selection, filter: OrderFilter) -> Self {
        selection.venues.retain(|venue| !page.gaps.unreachable.contains(venue));
        let listed = page.next.is_none().then(|| page.orders.iter().map(Order::purchase_id).collect());
        Self { selection, filter, listed }
    }

    /// Returns `None` for a performance that the query does not select.
    fn performance_subject(&self, replica: &Replica, id: PerformanceId, now_ms: u64) -> Option<Subject> {
        let catalog = replica.catalog_cache().read();
        let performance = catalog.performance_or_draft(id)?;
        let event = catalog.event_or_draft(performance.event)?;
        let is_selected = self.selection.seller.is_none_or(|seller| seller.owner() == event.stamp.owner)
            && self.filter.event.is_none_or(|wanted| wanted == event.id)
            && self.filter.performance.is_none_or(|wanted| wanted == id);
        let starts_at_ms = performance.schedule.starts_at_ms;
        // The next performance comes first, and the past ones follow all others.
        let remoteness = if starts_at_ms >= now_ms { starts_at_ms } else { u64::MAX - starts_at_ms };
        is_selected.then(|| Subject { title: fold(&event.facts.title), remoteness })
    }

    /// Reads the best purchases among the candidates that are not `listed` and that pass the filter.
    fn read_orders(
        &self,
        ledger: &Reader<'_>,
        candidates: &[Candidate],
        listed: &[OrderId],
        subject_of: &dyn Fn(PerformanceId) -> Option<Subject>,
    ) -> Result<Vec<(Rank, Order)>, FatalError> {
        let mut purchases = BTreeSet::from_iter(listed.iter().copied());
        let mut counts = BTreeMap::<_, usize>::new();
        let mut orders = Vec::new();
        let mut reads = 0;
        for Candidate { cost, remoteness, entry } in candidates {
            let count = counts.entry((&entry.person.name, &entry.person.email)).or_default();
            if *count == PURCHASES_PER_PERSON_MAX {
                continue;
            }
            reads += 1;
            if let Some(order) = ledger.order(OrderId(entry.id))?
                && self.passes_filter(&order)
                && purchases.insert(order.purchase_id())
            {
                let order = self.leading_order(ledger, order, subject_of)?;
                orders.push((Rank { cost: *cost, repetition: *count, remoteness: *remoteness }, order));
                *count += 1;
            }
            if orders.len() == SIMILAR_MAX || reads == ORDERS_READ_MAX {
                break;
            }
        }
        Ok(orders)
    }

    fn passes_filter(&self, order: &Order) -> bool {
        self.filter.sold_ms().contains(&order.placed_at_ms)
            && self.filter.lists().iter().all(|list| OrderList::of(order).contains(list))
    }

    /// Replaces an order without valid tickets by the buyer's next valid date of the same purchase, if there is one.
    fn leading_order(
        &self,
        ledger: &Reader<'_>,
        order: Order,
        subject_of: &dyn Fn(PerformanceId) -> Option<Subject>,
    ) -> Result<Order, FatalError> {
        let is_valid = |order: &Order| order.valid_tickets().next().is_some();
        if is_valid(&order) || order.purchase.is_none() {
            return Ok(order);
        }
        let others = ledger.purchase(order.id)?.map(|purchase| purchase.orders).unwrap_or_default();
        let next = others
            .into_iter()
            .filter(|other| is_valid(other) && other.buyer == order.buyer && self.passes_filter(other))
            .filter_map(|other| Some((subject_of(other.performance)?.remoteness, other)))
            .min_by_key(|(remoteness, _other)| *remoteness);
        Ok(next.map_or(order, |(_remoteness, other)| other))
    }

    fn read_subscribers(
        &self,
        index: &SalesIndex,
        ledger: &Reader<'_>,
        scorer: &mut NameScorer,
        now_ms: u64,
    ) -> Result<Vec<(Rank, SubscriberMatch)>, FatalError> {
        let Selection { seller, venues } = &self.selection;
        let read_package = |id: PackageId| -> Result<Option<Package>, FatalError> {
            Ok(ledger.package(id)?.filter(|package| seller.is_none_or(|seller| seller == package.seller)))
        };
        let read_subject = |id: u128| -> Result<Option<Subject>, FatalError> {
            Ok(read_package(PackageId(id))?.map(|package| Subject {
                title: fold(&package.definition.name),
                remoteness: u64::from(!package.accepts_renewals(now_ms)),
            }))
        };
        let lists: Vec<NameList> = venues.iter().copied().map(NameList::Subscribers).collect();
        let mut by_phone = index.subscribers_by_phone(venues, &self.filter.words)?;
        for (_seller, customer) in index.customers_by_phone(venues, &self.filter.words)? {
            for person in ledger.customer_records(customer)? {
                if let CustomerRecord::Renewal(package, id) = person.record {
                    by_phone.push((package, id));
                }
            }
        }
        let by_name = rank_names(index, &lists, scorer, &read_subject)?.into_iter().map(|found| {
            let rank = Rank { cost: found.cost, repetition: 0, remoteness: found.remoteness };
            (rank, (PackageId(found.entry.parent), RenewalId(found.entry.id)))
        });
        let mut seen = BTreeSet::new();
        let mut subscribers = Vec::new();
        for (rank, (package, id)) in by_phone.into_iter().map(|ids| (Rank::default(), ids)).chain(by_name) {
            // One more than the limit shows that there are more.
            if subscribers.len() <= SUBSCRIBERS_MAX
                && seen.insert((package, id))
                && let Some(package) = read_package(package)?
                && let Some(renewal) = ledger.renewal(package.id, id)?
                && !matches!(renewal.status, RenewalStatus::Renewed(_))
            {
                subscribers.push((rank, SubscriberMatch { package, renewal, is_similar: rank.cost > 0 }));
            }
        }
        Ok(subscribers)
    }
}

remote_query!(Lookup(LookupQuery));

impl ReadQuery for LookupQuery {
    type Answer = Lookup;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        self.selection.venues.clone()
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Lookup, Failure> {
        let index = state.sales_index()?;
        let ledger = state.ledger()?;
        let now_ms = replica.now_ms();
        let Self { selection, filter, listed } = &self;
        let mut scorer = NameScorer::new(&filter.words);
        let has_exact = listed.as_ref().is_none_or(|listed| !listed.is_empty());
        let mut found = Lookup { has_exact, ..Lookup::default() };
        // The other filters describe orders, which a subscriber may not have.
        if filter.lists().is_empty() && filter.from_ms.is_none() && filter.until_ms.is_none() {
            found.subscribers = self.read_subscribers(&index, &ledger, &mut scorer, now_ms)?;
        }
        if let Some(listed) = listed.as_ref().filter(|_listed| !scorer.words.is_empty()) {
            let scopes = index.scopes(View::Orders, &selection.venues, selection.seller)?;
            let lists: Vec<NameList> = scopes.into_iter().map(NameList::Orders).collect();
            let subject_of = |id: PerformanceId| self.performance_subject(replica, id, now_ms);
            let candidates =
                rank_names(&index, &lists, &mut scorer, &|id| Ok(subject_of(PerformanceId(id))))?;
            found.orders = self.read_orders(&ledger, &candidates, listed, &subject_of)?;

            let keywords = Keywords::new(&filter.words);
            for (id, customer, hold) in ReservationQuery::new("").in_venues(selection, &index, &ledger)? {
                let Some(subject) = subject_of(hold.performance).filter(|_subject| filter.status.is_none())
                else {
                    continue;
                };
                if keywords.matches_contact(&customer.name, &customer.phone) {
                    found.has_exact = true;
                } else if let Some(cost) = scorer.cost(&Person::new(&customer.name, ""), &subject.title) {
                    let rank = Rank { cost, repetition: 0, remoteness: subject.remoteness };
                    found.reservations.push((rank, (id, customer, hold)));
                }
            }
        }
        Ok(Lookup::merge(vec![found]))
    }
}

impl Lookup {
    /// Keeps the best of several results. A name that leaves a word unexplained is kept only for lack of a better one.
    fn merge(parts: Vec<Self>) -> Self {
        let mut all = Self::default();
        for part in parts {
            all.orders.extend(part.orders);
            all.reservations.extend(part.reservations);
            all.subscribers.extend(part.subscribers);
            all.has_more_subscribers |= part.has_more_subscribers;
            all.has_exact |= part.has_exact;
        }
        let best = (all.orders.iter().map(|found| found.0.cost))
            .chain(all.reservations.iter().map(|found| found.0.cost))
            .chain(all.subscribers.iter().map(|found| found.0.cost))
            .chain(all.has_exact.then_some(0))
            .min()
            .unwrap_or(0);
        keep_best(&mut all.orders, best, SIMILAR_MAX);
        keep_best(&mut all.reservations, best, SIMILAR_MAX);
        all.has_more_subscribers |= keep_best(&mut all.subscribers, best, SUBSCRIBERS_MAX);
        all
    }

    /// A box office is trusted only for its own venues.
    fn is_within(&self, venues: &[u32]) -> bool {
        (self.orders.iter().flat_map(|(_rank, order)| [order.id.partition(), order.performance.partition()]))
            .chain(
                self.reservations.iter().map(|(_rank, (_id, _customer, hold))| hold.performance.partition()),
            )
            .chain(self.subscribers.iter().map(|(_rank, found)| found.package.id.partition()))
            .all(|venue| venues.contains(&venue))
    }
}

/// Returns whether `limit` has cut off a result.
fn keep_best<T>(results: &mut Vec<(Rank, T)>, best_cost: u32, limit: usize) -> bool {
    results.retain(|(rank, _result)| rank.cost < best_cost.saturating_add(UNMATCHED));
    results.sort_by_key(|(rank, _result)| *rank);
    let has_more = results.len() > limit;
    results.truncate(limit);
    has_more
}

/// Runs the queries on the leaders of their venues, and merges the results. It leaves out unreachable venues, because
/// the exact search reports them. The caller checks the permission.
#[compile_once]
pub async fn look_up(replica: &Replica, queries: Vec<LookupQuery>) -> Lookup {
    let mut requests = Vec::new();
    for query in queries.iter().filter(|query| !query.filter.words.trim().is_empty()) {
        for selection in replica.split_by_group(&query.selection) {
            requests.push(LookupQuery { selection, ..query.clone() });
        }
    }
    let mut parts = Vec::new();
    for (venues, part) in replica.query_leaders(requests).await {
        parts.extend(part.filter(|part| part.is_within(&venues)));
    }
    Lookup::merge(parts)
}
