//! The worker that acts on [demand forecasts](marquee_services::operations::forecast).
//!
//! For the groups that this node leads, it records on-sales, arms waiting rooms and reports the peak. On every node,
//! it exchanges the peaks by gossip and warms caches.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_api::holds::seats::warm_seat_map;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_http::App;
use marquee_http::caches::page_cache;
use marquee_http::pipeline::group_servers::{GroupServer, GroupServers};
use marquee_ledger::VenueId;
use marquee_replication::GroupId;
use marquee_services::operations::forecast::model::DemandRange;
use marquee_services::operations::forecast::recorder::{OnSaleRecorder, peak_visitors};
use marquee_services::operations::forecast::scaling::DEMAND_GOSSIP_KEY;
use marquee_services::operations::forecast::{OnSale, RUSH_MS, list_on_sales};
use marquee_state::partition::Partition;

/// Rooms are armed and caches are warmed this long before a sale opens.
const PREPARATION_MS: u64 = 2 * 60_000;
/// The number of visitors, at the top of the forecast range, from which a sale is prepared.
pub(crate) const RUSH_VISITORS_MIN: u64 = 500;
/// The maximum number of performances that a round warms.
const WARMED_MAX: usize = 20;

/// The worker's memory between rounds.
#[derive(Default)]
pub struct ForecastWorker {
    recorders: BTreeMap<GroupId, OnSaleRecorder>,
}

/// Runs the worker. Never returns.
pub(crate) async fn run_forecast_worker(front: GroupServer, servers: Arc<GroupServers>) {
    let worker = front.app.replica.context().workers.register(None, "forecast");
    let start = || async {
        let mut state = ForecastWorker::default();
        loop {
            tokio::time::sleep(front.app.demand.report_interval()).await;
            if let Err(failure) =
                worker.try_round(state.run_round(&front, &servers, front.app.now_ms())).await
            {
                tracing::warn!(%failure, "failed to forecast or record an on-sale; will retry");
            }
        }
    };
    worker.run(start).await;
}

impl ForecastWorker {
    /// Does the work that is due at `now_ms`.
    ///
    /// # Errors
    /// If a group that this node leads failed. The rest of the round is done anyway.
    #[compile_once]
    pub async fn run_round(
        &mut self,
        front: &GroupServer,
        servers: &GroupServers,
        now_ms: u64,
    ) -> Result<(), Failure> {
        let app = &front.app;
        let context = front.app.replica.context();
        let mut led = context.replicas();
        // The catalog and ledger of a confined box office are not trusted to scale the cluster.
        led.retain(|replica| replica.is_leader() && !context.views.current().is_run_by_office(replica.id()));
        let groups: Vec<GroupId> = led.iter().map(Replica::id).collect();
        self.recorders.retain(|group, _recorder| groups.contains(group));
        let mut result = Ok(());
        for replica in &led {
            let mut visitors = count_waiting(replica);
            match self.recorders.entry(replica.id()).or_default().run_round(replica, now_ms).await {
                Ok(forecasts) => {
                    arm_rooms(replica, &forecasts, now_ms);
                    visitors = visitors.max(peak_visitors(&forecasts));
                }
                Err(failure) => result = Err(failure),
            }
            app.demand.report(replica.id(), visitors, now_ms);
        }
        exchange_peaks(app, &groups, now_ms);
        warm_caches(front, servers, now_ms).await;
        result
    }
}

fn group_of(replica: &Replica, venue: u32) -> GroupId {
    replica.context().owning_group(Partition::Venue(venue), replica.id())
}

/// Counts the visitors in a group's waiting rooms.
fn count_waiting(replica: &Replica) -> u64 {
    let rooms = replica.context().rooms.statuses().into_iter();
    let rooms = rooms.filter(|room| {
        room.performances.first().is_some_and(|first| group_of(replica, first.partition()) == replica.id())
    });
    rooms.fold(0, |sum, room| sum.saturating_add(room.waiting))
}

fn arm_rooms(replica: &Replica, forecasts: &[(OnSale, DemandRange)], now_ms: u64) {
    let rooms = &replica.context().rooms;
    for (sale, range) in forecasts {
        if range.high >= RUSH_VISITORS_MIN && sale.opens_at_ms <= now_ms + PREPARATION_MS {
            for performance in sale.performances.iter().filter(|id| !rooms.is_armed(**id, now_ms)) {
                rooms.arm(*performance, sale.opens_at_ms + RUSH_MS, now_ms);
            }
        }
    }
}

/// Merges the other nodes' peaks, and publishes those of the groups that this node leads.
fn exchange_peaks(app: &App, led: &[GroupId], now_ms: u64) {
    let Some(net) = &app.net else { return };
    let view = app.replica.context().views.current();
    let values = Arc::clone(&*net.gossip.watch_values().borrow());
    for node in view.members().filter(|node| !view.offices().contains_key(&node.id)) {
        if let Some(peaks) = values.get(&node.id).and_then(|values| values.get(DEMAND_GOSSIP_KEY)) {
            app.demand.merge_gossip(peaks, now_ms);
        }
    }
    match app.demand.to_gossip(led) {
        peaks if peaks.is_empty() => net.gossip.remove(DEMAND_GOSSIP_KEY),
        peaks => net.gossip.set(DEMAND_GOSSIP_KEY, peaks),
    }
}

/// Warms the largest sales that are about to open in the groups that expect a rush.
async fn warm_caches(front: &GroupServer, servers: &GroupServers, now_ms: u64) {
    let app = &front.app;
    let expects_rush = |venue: VenueId| {
        app.demand.visitors(group_of(&app.replica, venue.partition()), now_ms) >= RUSH_VISITORS_MIN
    };
    let sales =
        list_on_sales(&app.replica.catalog_cache().read(), now_ms, now_ms + PREPARATION_MS, &expects_rush);
    let performances: Vec<_> =
        sales.into_iter().flat_map(|sale| sale.performances).take(WARMED_MAX).collect();
    for id in performances {
        let server = servers.server(group_of(&app.replica, id.partition()));
        warm_seat_map(&server.as_ref().unwrap_or(front).app, id).await;
        Box::pin(page_cache::warm(front, &format!("/performances/{id}"))).await;
    }
}
