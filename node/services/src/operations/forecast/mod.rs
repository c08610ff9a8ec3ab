//! Demand forecasts for coming on-sales.
//!
//! An *on-sale* is the set of performances of one event at one venue whose sales open at the same time. Its demand is
//! the number of visitors in the first [`RUSH_MS`]. Tickets sold would understate it, because capacity limits them.
//!
//! [`collect_forecast`] asks the groups for signals and past outcomes, and fits the [`model`]. Each leader's
//! [`recorder`] stores the signals and outcomes of its venues, and reports the coming peak. [`scaling`] shares these
//! peaks between nodes, and [`capacity`] converts visitors into nodes and waiting times.
//!
//! **Architecture invariant**: no sale depends on a forecast, and no customer's request computes one.

pub mod capacity;
pub mod model;
pub mod recorder;
pub mod scaling;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::waiting_room::on_sales::OnSaleRecord;
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_replication::GroupId;
use marquee_state::accounts::FollowTarget;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::directory::SHARD_COUNT;
use marquee_state::messages::waitlist::waitlist_shard;
use marquee_state::partition::Partition;
use model::{DemandModel, Signals};

use crate::operations::queries::demand::{
    DemandInputs, DemandQuery, ON_SALES_MAX, OnSaleSources, SOURCES_MAX,
};

/// The period after a sale opens in which visitors count as its demand.
pub const RUSH_MS: u64 = 15 * MINUTE_MS;
const MINUTE_MS: u64 = 60_000;
/// The time after which a group's signals count as missing.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);

/// The performances of one event at one venue whose sales open at the same time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OnSale {
    /// The start of the sale, in Unix milliseconds.
    pub opens_at_ms: u64,
    /// The event of the performances.
    pub event: EventId,
    /// The venue of the performances.
    pub venue: VenueId,
    /// The performances that are not canceled. Never empty.
    pub performances: Vec<PerformanceId>,
    /// Total capacity of the performances.
    pub seats: u64,
}

type OnSaleKey = (u64, EventId, VenueId);

impl OnSale {
    /// Replaces the seat maps' capacity with the performances' own, once their leader has reported them all.
    pub fn use_reported_capacity(&mut self, replica: &Replica) {
        let reported =
            |id: &PerformanceId| Some(u64::from(replica.context().spread.availability(*id)?.capacity));
        self.seats = self.performances.iter().map(reported).sum::<Option<u64>>().unwrap_or(self.seats);
    }

    const fn key(&self) -> OnSaleKey {
        (self.opens_at_ms, self.event, self.venue)
    }
}

/// Returns the on-sales that open in `from_ms..until_ms` at the venues that pass `is_wanted`, largest first. Returns
/// at most [`ON_SALES_MAX`], and reads only the performances that open in that period.
pub fn list_on_sales(
    catalog: &CatalogIndex,
    from_ms: u64,
    until_ms: u64,
    is_wanted: &dyn Fn(VenueId) -> bool,
) -> Vec<OnSale> {
    let mut sales = list_all_on_sales(catalog, from_ms, until_ms, is_wanted);
    sales.truncate(ON_SALES_MAX);
    sales
}

fn list_all_on_sales(
    catalog: &CatalogIndex,
    from_ms: u64,
    until_ms: u64,
    is_wanted: &dyn Fn(VenueId) -> bool,
) -> Vec<OnSale> {
    let mut found = BTreeMap::<OnSaleKey, OnSale>::new();
    for performance in catalog.going_on_sale(from_ms, until_ms) {
        let opens_at_ms = performance.schedule.on_sale_from_ms;
        let event = performance.event;
        let venue = performance.venue;
        if performance.status != PerformanceStatus::Scheduled || !is_wanted(venue) {
            continue;
        }
        let version = performance.seat_map_version.saturating_sub(1) as usize;
        let map = catalog.hall(performance.hall).and_then(|hall| hall.maps.get(version));
        let empty = OnSale { opens_at_ms, event, venue, performances: Vec::new(), seats: 0 };
        let sale = found.entry(empty.key()).or_insert(empty);
        sale.performances.push(performance.id);
        sale.seats += map.map_or(0, |map| u64::from(map.seats) + u64::from(map.standing));
    }
    let mut sales: Vec<OnSale> = found.into_values().collect();
    sales.sort_by_key(|sale| Reverse(sale.seats));
    sales
}

/// The current signals of some on-sales, and a model that has learned from past ones.
pub struct Forecast {
    /// The signals of each on-sale, in the order of the request.
    pub signals: Vec<Signals>,
    /// The admissions per minute that the organizer has set for each on-sale's waiting room, in the same order.
    pub admission_rates: Vec<Option<u32>>,
    /// The fitted model.
    pub model: DemandModel,
    /// The number of past on-sales from which the model has learned.
    pub outcomes: usize,
}

/// Sends one query to each group that has account shards or one of the venues. A group that does not respond, is below
/// feature level 10 or belongs to a confined box office is left out, which makes the forecast less precise.
#[compile_once]
pub async fn collect_forecast(replica: &Replica, sales: &[OnSale]) -> Forecast {
    let sources: Vec<OnSaleSources> = {
        let catalog = replica.catalog_cache().read();
        sales.iter().map(|sale| find_sources(&catalog, sale)).collect()
    };
    let group_of = |partition: Partition| replica.context().owning_group(partition, replica.id());
    let shard_groups: Vec<GroupId> =
        (0..SHARD_COUNT).map(|shard| group_of(Partition::Shard(shard))).collect();
    let mut groups = shard_groups.clone();
    groups.extend(sales.iter().map(|sale| group_of(Partition::Venue(sale.venue.partition()))));
    groups.sort_unstable();
    groups.dedup();
    let mut queries = Vec::new();
    for group in groups.into_iter().filter(|_group| !sales.is_empty()) {
        queries.push(query_group(replica, group, DemandQuery(sources.clone())));
    }
    let answers: BTreeMap<GroupId, DemandInputs> = join_all(queries).await.into_iter().flatten().collect();

    let shards_counted = shard_groups.iter().filter(|group| answers.contains_key(*group)).count() as u64;
    let signals = sales.iter().zip(&sources).enumerate().map(|(index, (sale, sources))| {
        let mut followers = 0_u64;
        let mut reminders = 0_u64;
        let mut views = 0_u64;
        for counts in answers.values().filter_map(|answer| answer.interest.get(index)) {
            followers = followers.saturating_add(counts.followers);
            reminders = reminders.saturating_add(counts.reminders);
            views = views.saturating_add(counts.views);
        }
        let has_waitlists = sources.performances.iter().all(|performance| {
            answers.contains_key(&group_of(Partition::Shard(waitlist_shard(*performance))))
        });
        Signals {
            venue: sale.venue.partition(),
            seats: sale.seats,
            // Accounts are spread evenly over the shards, so the missing shards can be extrapolated.
            followers: followers.saturating_mul(u64::from(SHARD_COUNT)).checked_div(shards_counted),
            reminders: has_waitlists.then_some(reminders),
            views: (views > 0).then_some(views),
        }
    });
    let history = answers.values().flat_map(|answer| &answer.history);
    let history: Vec<_> =
        history.filter_map(|record| Some((recorded_signals(record), record.visitors?))).collect();
    let admission_rate =
        |index: usize| answers.values().find_map(|answer| answer.interest.get(index)?.admissions_per_minute);
    let admission_rates = (0..sales.len()).map(admission_rate).collect();
    Forecast {
        signals: signals.collect(),
        admission_rates,
        model: DemandModel::fit(&history),
        outcomes: history.len(),
    }
}

async fn query_group(
    replica: &Replica,
    group: GroupId,
    query: DemandQuery,
) -> Option<(GroupId, DemandInputs)> {
    if replica.context().views.current().is_run_by_office(group) {
        return None;
    }
    let answer = Box::pin(replica.context().query(group, query));
    Some((group, tokio::time::timeout(QUERY_TIMEOUT, answer).await.ok()?.ok()?))
}

fn find_sources(catalog: &CatalogIndex, sale: &OnSale) -> OnSaleSources {
    let performers = catalog.event(sale.event).into_iter().flat_map(|event| &event.facts.performers);
    let performers = performers.filter_map(|name| name.parse().ok().map(FollowTarget::Performer));
    let followed =
        [FollowTarget::Event(sale.event), FollowTarget::Venue(sale.venue)].into_iter().chain(performers);
    let earlier = catalog.upcoming_for_event(sale.event, sale.opens_at_ms).take(SOURCES_MAX);
    let earlier = earlier.filter(|other| other.schedule.on_sale_from_ms < sale.opens_at_ms);
    OnSaleSources {
        followed: followed.take(SOURCES_MAX).collect(),
        performances: sale.performances.iter().copied().take(SOURCES_MAX).collect(),
        earlier: earlier.map(|other| other.id).collect(),
    }
}

const fn recorded_signals(record: &OnSaleRecord) -> Signals {
    Signals {
        venue: record.performance.partition(),
        seats: record.seats,
        followers: record.followers,
        reminders: record.reminders,
        views: record.views,
    }
}
