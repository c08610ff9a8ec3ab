//! A brief cache of feed candidates for users with follows or bookings.
//!
//! It serves repeated visits, and neighbors with the same interests, such as the buyers of one on-sale. Availability and
//! the user's own bookings are applied to the candidates afterwards.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use marquee_search::document::Kind;
use marquee_search::feed::{Candidate, Interests};
use moka::future::Cache;

/// The total number of cached candidates and interests, a few megabytes.
const ITEMS_MAX: u64 = 50_000;
/// Results go stale as performances start.
const CACHE_TTL: Duration = Duration::from_secs(10);

pub(super) type PersonalCache = Cache<PersonalKey, Arc<Vec<Candidate>>>;

/// Every input of the index query except the time. Floating-point numbers are stored as their bits.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct PersonalKey {
    commits: u64,
    near: Option<[u64; 2]>,
    radius_km: u64,
    kinds: BTreeSet<Kind>,
    genres: Vec<String>,
    people: Vec<String>,
    venues: Vec<u128>,
    limit: usize,
}

impl PersonalKey {
    pub(super) fn new(interests: Interests, commits: u64) -> Self {
        let Interests { near, radius_km, from: _now, kinds, genres, people, venues, limit } = interests;
        let near = near.map(|point| [point.lat_deg().to_bits(), point.lon_deg().to_bits()]);
        Self { commits, near, radius_km: radius_km.to_bits(), kinds, genres, people, venues, limit }
    }
}

pub(super) fn new_cache() -> PersonalCache {
    Cache::builder()
        .weigher(|key: &PersonalKey, found: &Arc<Vec<Candidate>>| {
            let interests = key.genres.len() + key.people.len() + key.venues.len();
            u32::try_from(interests + found.len() + 8).unwrap_or(u32::MAX)
        })
        .max_capacity(ITEMS_MAX)
        .time_to_live(CACHE_TTL)
        .build()
}
