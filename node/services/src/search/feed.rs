//! The recommendation feed: upcoming nearby events that the caller may like.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use jiff::Timestamp;
use marquee_cluster::geo::IpPrefix;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, EventId};
use marquee_search::places::Point;
use moka::sync::Cache;

use super::SearchError;
use super::account_cache::{Activity, MAX_AGE};
use super::availability::PerformanceFilter;
use super::recommendations::{Recommendation, SearchArea, TasteProfile};
use crate::organizations::storefronts::Shop;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Default radius, in kilometers. Only events within it are called near.
pub const DEFAULT_RADIUS_KM: f64 = 100.0;
/// The radii that are tried in turn while a feed is empty, before the radius is dropped.
const WIDER_RADII_KM: [f64; 4] = [250.0, 500.0, 1_000.0, 2_500.0];
const PICKS_BYTES_MAX: u64 = 32 << 20;

/// Location and size of a feed.
#[derive(Debug, Clone, Copy)]
pub struct FeedOptions {
    near: Option<(Point, &'static str)>,
    radius_km: f64,
    limit: usize,
}

impl FeedOptions {
    /// `near` is the location that the caller entered, and its source: `point`, `zip` or `city`.
    #[must_use]
    pub const fn new(near: Option<(Point, &'static str)>, radius_km: f64, limit: usize) -> Self {
        Self { near, radius_km, limit }
    }
}

/// A computed feed.
pub struct Recommendations {
    /// The recommendations, best first.
    pub picked: Vec<Recommendation>,
    /// The location that the feed is centered on, and its source.
    pub near: Option<(Point, &'static str)>,
    /// Whether the feed is based on follows or bookings.
    pub personal: bool,
    /// Two feeds of one node with the same revision have the same recommendations and center.
    pub revision: u64,
}

/// Computes the caller's feed. If the account's leader is unavailable, the feed is based on location only.
///
/// # Errors
/// If the search index fails, or the node is shutting down.
pub async fn recommend(context: &RequestContext, options: FeedOptions) -> Result<Recommendations, Problem> {
    recommend_for(context.node(), context.account_id(), IpPrefix::from_ip(context.ip), options).await
}

#[compile_once]
async fn recommend_for(
    node: &dyn NodeServices,
    account: Option<AccountId>,
    ip_prefix: IpPrefix,
    options: FeedOptions,
) -> Result<Recommendations, Problem> {
    let FeedOptions { near, radius_km, limit } = options;
    let accounts = &node.finder().accounts;
    let (own_place, activity) = tokio::join!(
        async { accounts.location(node, account.filter(|_account| near.is_none())?).await },
        async { Some(accounts.activity(node, account?).await) },
    );
    let activity = activity.unwrap_or_default();
    let near = near.or_else(|| Some((own_place?, "account"))).or_else(|| {
        let origin = node.geo().geography().locate_ip(ip_prefix);
        Some((origin.point?, origin.kind.as_str()))
    });
    let area = SearchArea { point: near.map(|(point, _by)| point), radius_km };
    let picks = node.finder().picks.get_or_pick(node, &activity, area, limit).await?;
    Ok(Recommendations {
        picked: picks.picked.clone(),
        near,
        personal: activity.id != 0,
        revision: picks.revision,
    })
}

/// Recent recommendations. They are reused until the catalog changes, or one of them starts or is no longer available.
pub(super) struct PicksCache {
    picks: Cache<PicksKey, Arc<Picks>>,
    next_revision: AtomicU64,
}

#[derive(PartialEq, Eq, Hash)]
struct PicksKey {
    activity: u64,
    point_bits: Option<[u64; 2]>,
    radius_bits: u64,
    limit: usize,
}

struct Picks {
    picked: Vec<Recommendation>,
    revision: u64,
    /// The generations of the catalog and of the search index.
    generations: (u64, u64),
}

impl PicksCache {
    pub(super) fn new() -> Self {
        // A recommendation can own the name in its reason.
        let weigh = |_key: &PicksKey, picks: &Arc<Picks>| (512 + 128 * picks.picked.len()) as u32;
        let picks = Cache::builder().weigher(weigh).max_capacity(PICKS_BYTES_MAX).time_to_live(MAX_AGE);
        Self { picks: picks.build(), next_revision: AtomicU64::new(0) }
    }

    async fn get_or_pick(
        &self,
        node: &dyn NodeServices,
        activity: &Activity,
        area: SearchArea,
        limit: usize,
    ) -> Result<Arc<Picks>, Problem> {
        let point_bits = area.point.map(|point| [point.lat_deg(), point.lon_deg()].map(f64::to_bits));
        let key =
            PicksKey { activity: activity.id, point_bits, radius_bits: area.radius_km.to_bits(), limit };
        let generations = (node.replica().catalog_cache().read().generation(), node.finder().generation());
        if let Some(picks) = self.picks.get(&key)
            && picks.generations == generations
            && are_all_available(node, &picks.picked)
        {
            return Ok(picks);
        }
        let picked = pick_recommendations(node, activity, area, limit).await?;
        let revision = self.next_revision.fetch_add(1, Ordering::Relaxed);
        let picks = Arc::new(Picks { picked, revision, generations });
        self.picks.insert(key, Arc::clone(&picks));
        Ok(picks)
    }
}

/// Checks only the clock and the seats. A suspension or a payment block changes the catalog's generation.
/// A passed bank transfer deadline or a changed setting shows after `MAX_AGE`.
fn are_all_available(node: &dyn NodeServices, picked: &[Recommendation]) -> bool {
    let spread = &node.replica().context().spread;
    let now_ms = node.replica().clock_ms();
    picked.iter().all(|Recommendation { performance, .. }| {
        now_ms < performance.schedule.starts_at_ms
            && !spread.public_availability(performance, now_ms).has_none_left()
    })
}

async fn pick_recommendations(
    node: &dyn NodeServices,
    activity: &Activity,
    area: SearchArea,
    limit: usize,
) -> Result<Vec<Recommendation>, Problem> {
    let SearchArea { point: near, radius_km } = area;
    let taste =
        TasteProfile::new(&node.replica().catalog_cache().read(), &activity.follows, &activity.booked);
    let shop = Shop::at_root(node.replica(), None);
    let mut radii_km = vec![radius_km];
    radii_km.extend(WIDER_RADII_KM.into_iter().filter(|wider| near.is_some() && *wider > radius_km));
    // Without a radius, distance affects only the ranking.
    radii_km.push(0.0);
    for radius_km in radii_km {
        let from = SearchArea { point: near, radius_km };
        let interests = taste.interests(from, Timestamp::now(), limit);
        let candidates =
            node.finder().feed_candidates(interests).await.map_err(|unfound| match &*unfound {
                SearchError::Stopping => Problem::new(kinds::STOPPING),
                SearchError::Index(failed) => Problem::internal(failed),
            })?;
        let availability = PerformanceFilter::new(node);
        let catalog = node.replica().catalog_cache().read();
        let mut candidates = taste.with_followed(
            &catalog,
            &candidates,
            near,
            |id| availability.can_recommend(id),
            node.replica().clock_ms(),
        );
        candidates.retain(|candidate| {
            catalog.event(EventId(candidate.key.id)).is_some_and(|event| shop.includes(event))
        });
        let picked = taste.recommend(&catalog, &candidates, from, |id| availability.can_recommend(id), limit);
        let is_near = |one: &Recommendation| one.distance_km.is_none_or(|km| km <= radius_km);
        if picked.iter().any(is_near) || radius_km == 0.0 {
            return Ok(picked);
        }
    }
    Ok(Vec::new())
}
