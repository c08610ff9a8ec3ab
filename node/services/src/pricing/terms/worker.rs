//! Finishes changes of inherited terms in the background.
//!
//! The worker runs on the leader of the group that stores the layers, because another node's copy may be outdated. It
//! stores nothing: a new leader checks every venue once. It also corrects a performance that was created from an
//! outdated copy, or whose box office was offline during the change.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_cluster::workers::Worker;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OrganizationId, PerformanceId, VenueId};
use marquee_state::organizations::Organizations;
use tokio::time::{Instant, sleep};

use super::rollout::{Rollout, follows_layers};
use crate::catalog::CatalogWriter;

const ROUND_INTERVAL: Duration = Duration::from_secs(5);
/// The pause after resolving a venue's performances, which leaves most of the CPU time to requests.
const VENUE_PAUSE: Duration = Duration::from_millis(20);
/// A hold that blocks an update can expire without any change to the catalog.
const BLOCKED_RETRY_INTERVAL: Duration = Duration::from_secs(15 * 60);

/// The result of checking one seller's performances at one venue.
#[derive(Clone, Copy)]
struct Check {
    /// A hash of the versions of the performances, their events and their organization.
    versions: u64,
    /// Set if performances are pending or blocked.
    retry_at: Option<Instant>,
}

impl Check {
    fn is_due(&self) -> bool {
        self.retry_at.is_some_and(|at| at <= Instant::now())
    }
}

type Checks = BTreeMap<(VenueId, AccountId), Check>;

/// Updates outdated performances whenever this node leads the organizations' group. Runs until the replica closes.
#[compile_once]
pub async fn run_terms_update_worker(replica: Replica) {
    let worker = replica.register_worker("terms-updates");
    worker.run_on_leader(|| run_rounds(&worker, &replica)).await;
}

async fn run_rounds(worker: &Worker, replica: &Replica) {
    let mut checks = Checks::new();
    let mut checked_generation = None;
    let mut checked_defaults = None;
    loop {
        sleep(ROUND_INTERVAL).await;
        if replica.context().owning_group(Organizations::PARTITION, replica.id()) != replica.id() {
            continue;
        }
        let defaults = Some(replica.context().settings().cluster.selling.clone());
        if defaults != checked_defaults {
            checks = Checks::new();
            checked_generation = None;
            checked_defaults = defaults;
        }
        let generation = Some(replica.catalog_cache().read().generation());
        if generation != checked_generation || checks.values().any(Check::is_due) {
            checks = check_venues(worker, replica, &checks).await;
            checked_generation = generation;
        }
    }
}

/// Resolves only the performances whose `previous` check is outdated or due.
async fn check_venues(worker: &Worker, replica: &Replica, previous: &Checks) -> Checks {
    let venues: Vec<VenueId> = replica.catalog_cache().read().venues_all().map(|venue| venue.id).collect();
    let mut checks = Checks::new();
    for venue in venues {
        for (seller, (hasher, performances)) in performances_by_seller(replica, venue) {
            let key = (venue, seller);
            let versions = hasher.finish();
            if let Some(check) =
                previous.get(&key).filter(|check| check.versions == versions && !check.is_due())
            {
                checks.insert(key, *check);
                continue;
            }
            let retry_at = worker.run_round(update(replica, seller, &performances)).await;
            checks.insert(key, Check { versions, retry_at });
            sleep(VENUE_PAUSE).await;
        }
        tokio::task::yield_now().await;
    }
    checks
}

/// Returns a venue's inheriting performances with the hash for [`Check::versions`].
fn performances_by_seller(
    replica: &Replica,
    venue: VenueId,
) -> BTreeMap<AccountId, (DefaultHasher, Vec<PerformanceId>)> {
    let now_ms = replica.now_ms();
    let catalog = replica.catalog_cache().read();
    let mut sellers = BTreeMap::<AccountId, (DefaultHasher, Vec<PerformanceId>)>::new();
    for performance in catalog.unfinished_at_venue(venue, now_ms) {
        if follows_layers(&catalog, performance, now_ms)
            && let Some(event) = catalog.event_or_draft(performance.event)
        {
            let organization = catalog.organizations().get(OrganizationId::from_owner(event.stamp.owner));
            let (hasher, ids) = sellers.entry(event.stamp.owner).or_default();
            (performance.id.0, performance.stamp.version, event.stamp.version).hash(hasher);
            organization.map(|record| record.version).hash(hasher);
            ids.push(performance.id);
        }
    }
    // The time zone selects price lists.
    let zone = catalog.venue(venue).map(|record| &record.facts.time_zone);
    for (hasher, _ids) in sellers.values_mut() {
        zone.hash(hasher);
    }
    sellers
}

/// Updates the outdated performances for a few seconds, and returns when to try the remaining ones.
async fn update(replica: &Replica, seller: AccountId, performances: &[PerformanceId]) -> Option<Instant> {
    let mut rollout =
        Rollout::new(CatalogWriter::new(replica.clone(), seller, false), None, performances).await;
    rollout.apply().await;
    let counts = rollout.counts();
    if counts.pending > 0 {
        return Some(Instant::now());
    }
    (counts.blocked > 0).then(|| Instant::now() + BLOCKED_RETRY_INTERVAL)
}
