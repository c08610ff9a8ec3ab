//! A cache of feed candidates by location and preferences.
//!
//! Scoring everything within an hour's drive of a big city takes milliseconds, and many visitors from that
//! city make the same query. Locations are therefore grouped into grid cells that are small compared with the
//! radius. A cell's result is cached until an event within its range is indexed. Ranking uses the cell's
//! center, but displayed distances and the radius filter use the visitor's exact location.

use std::collections::{BTreeSet, HashMap};
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use marquee_search::document::Kind;
use marquee_search::feed::{Candidate, Interests};
use marquee_search::places::Point;
use moka::future::Cache;
use parking_lot::RwLock;

/// The ratio of the search radius to a cell's side.
const CELLS_PER_RADIUS: f64 = 10.0;
/// The radius that determines the cell size when the search is unlimited, in kilometers.
const DEFAULT_RADIUS_KM: f64 = 100.0;
/// Kilometers per degree of latitude.
const KM_PER_DEGREE: f64 = 111.2;
/// For a larger search radius, or beyond `POLAR_LATITUDE_DEG` of latitude, any index change invalidates a cached
/// result.
const MAX_LOCAL_RADIUS_KM: f64 = 500.0;
const POLAR_LATITUDE_DEG: f64 = 80.0;
/// The total number of cached candidates, about ten megabytes.
const MAX_CACHED_CANDIDATES: u64 = 200_000;
/// The cache lifetime. Results go stale as performances pass, even without catalog changes.
const CACHE_TTL: Duration = Duration::from_secs(60);

/// The cache of feed candidates by grid cell.
pub(crate) struct NearbyCache {
    known: Cache<CacheKey, Arc<Vec<Candidate>>>,
    /// For each one-degree square, the last commit that indexed an event there.
    put: RwLock<HashMap<GridSquare, u64>>,
}

/// A one-degree square, identified by the latitude and longitude of its southwest corner.
pub(crate) type GridSquare = (i16, i16);

/// Returns the one-degree square that contains `point`.
#[must_use]
pub(crate) fn grid_square_of(point: Point) -> GridSquare {
    // Both values are within ±180, so the casts cannot truncate.
    (point.lat_deg().floor() as i16, point.lon_deg().floor() as i16)
}

/// A grid cell's center, with a radius enlarged to cover the requested radius from anywhere in the cell.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct GridCell {
    /// The cell's center.
    pub middle: Point,
    /// The enlarged radius in kilometers; 0 means unlimited.
    pub radius_km: f64,
    cell: (i32, i32, u32),
}

impl GridCell {
    /// Returns the cell for a location and radius. A radius of 0 means unlimited.
    #[must_use]
    pub(crate) fn containing(point: Point, radius_km: f64) -> Option<Self> {
        let whole_km = if radius_km > 0.0 { radius_km } else { DEFAULT_RADIUS_KM };
        let side_km = whole_km / CELLS_PER_RADIUS;
        let lat_step = (side_km / KM_PER_DEGREE).min(90.0);
        let row = (point.lat_deg() / lat_step).floor();
        let lat = ((row + 0.5) * lat_step).clamp(-89.9, 89.9);
        let lon_step = (lat_step / lat.to_radians().cos()).min(180.0);
        let column = (point.lon_deg() / lon_step).floor();
        let lon = ((column + 0.5) * lon_step).clamp(-180.0, 180.0);
        Some(Self {
            middle: Point::new(lat, lon)?,
            radius_km: if radius_km > 0.0 { radius_km + side_km } else { 0.0 },
            cell: (row as i32, column as i32, (radius_km * 10.0) as u32),
        })
    }
}

/// The parts of [`Interests`] that come from follows and bookings.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Preferences {
    kinds: BTreeSet<Kind>,
    genres: Vec<String>,
    people: Vec<String>,
    venues: Vec<u128>,
}

impl From<Interests> for Preferences {
    fn from(interests: Interests) -> Self {
        let Interests { kinds, genres, people, venues, near: _, radius_km: _, from: _, limit: _ } = interests;
        Self { kinds, genres, people, venues }
    }
}

/// The cache key: the cell, the preferences, the result limit and the last relevant commit.
#[derive(Debug, PartialEq, Eq, Hash)]
struct CacheKey {
    cell: Option<(i32, i32, u32)>,
    preferences: Preferences,
    limit: usize,
    as_of: u64,
}

impl Default for NearbyCache {
    fn default() -> Self {
        let known = Cache::builder()
            .weigher(|key: &CacheKey, found: &Arc<Vec<Candidate>>| {
                let Preferences { genres, people, venues, .. } = &key.preferences;
                u32::try_from(found.len() + 8 + 4 * (genres.len() + people.len()) + venues.len())
                    .unwrap_or(u32::MAX)
            })
            .max_capacity(MAX_CACHED_CANDIDATES)
            .time_to_live(CACHE_TTL)
            .build();
        Self { known, put: RwLock::default() }
    }
}

impl NearbyCache {
    /// Records that `commit` indexed events in these squares.
    pub(crate) fn invalidate(&self, degrees: impl IntoIterator<Item = GridSquare>, commit: u64) {
        self.put.write().extend(degrees.into_iter().map(|degree| (degree, commit)));
    }

    /// Returns the cached candidates for a cell, or runs `find` once for all concurrent callers. `commits` is
    /// the index's current commit count.
    ///
    /// # Errors
    /// The error from `find`, shared by all waiting callers.
    pub(super) async fn get_or_find<E: Send + Sync + 'static>(
        &self,
        preferences: Preferences,
        spot: Option<GridCell>,
        limit: usize,
        commits: u64,
        find: impl Future<Output = Result<Vec<Candidate>, E>>,
    ) -> Result<Arc<Vec<Candidate>>, Arc<E>> {
        let as_of = spot.map_or(commits, |spot| self.last_commit_near(spot).unwrap_or(commits));
        let question = CacheKey { cell: spot.map(|spot| spot.cell), preferences, limit, as_of };
        self.known.try_get_with(question, async { find.await.map(Arc::new) }).await
    }

    /// Returns the last commit that indexed an event within range of `spot`, or `None` if the range counts as
    /// global.
    fn last_commit_near(&self, spot: GridCell) -> Option<u64> {
        let lat_reach = spot.radius_km / KM_PER_DEGREE;
        let lat = spot.middle.lat_deg();
        let lon = spot.middle.lon_deg();
        if spot.radius_km == 0.0
            || spot.radius_km > MAX_LOCAL_RADIUS_KM
            || lat.abs() + lat_reach > POLAR_LATITUDE_DEG
        {
            return None;
        }
        let lon_reach = lat_reach / (lat.abs() + lat_reach).to_radians().cos();
        let put = self.put.read();
        let mut last = 0;
        for south in (lat - lat_reach).floor() as i16..=(lat + lat_reach).floor() as i16 {
            for west in (lon - lon_reach).floor() as i16..=(lon + lon_reach).floor() as i16 {
                // Wrap around at the antimeridian.
                let west = (west + 180).rem_euclid(360) - 180;
                last = last.max(put.get(&(south, west)).copied().unwrap_or(0));
            }
        }
        Some(last)
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    fn grid_cell(lat: f64, lon: f64, radius_km: f64) -> GridCell {
        GridCell::containing(Point::new(lat, lon).unwrap(), radius_km).unwrap()
    }

    #[test]
    fn cell_covers_full_radius_of_every_point_in_it() {
        for lat in [-89.9, -61.3, 0.0, 40.7, 89.9] {
            for lon in [-180.0, -74.0, 0.0, 179.9] {
                for radius_km in [1.0, 20.0, 100.0, 20_000.0] {
                    let point = Point::new(lat, lon).unwrap();
                    let spot = GridCell::containing(point, radius_km).unwrap();
                    let off_km = point.distance_km(spot.middle);
                    assert!(off_km <= spot.radius_km - radius_km, "{lat} {lon} {radius_km}: {off_km} km off");
                }
            }
        }
        let middle = grid_cell(40.71, -74.0, 100.0).middle;
        let cell =
            |lat_off: f64, radius_km| grid_cell(middle.lat_deg() + lat_off, middle.lon_deg(), radius_km).cell;
        assert_eq!(cell(0.0, 100.0), cell(0.03, 100.0));
        assert_ne!(cell(0.0, 5.0), cell(0.03, 5.0));
    }

    #[tokio::test]
    async fn cache_is_invalidated_only_by_nearby_changes() {
        let nearby = NearbyCache::default();
        let found = AtomicU32::new(0);
        let ask = async |spot: GridCell, commits: u64| {
            let find = async {
                found.fetch_add(1, Ordering::Relaxed);
                Ok::<_, Infallible>(Vec::new())
            };
            let before = found.load(Ordering::Relaxed);
            assert!(nearby.get_or_find(Preferences::default(), Some(spot), 20, commits, find).await.is_ok());
            found.load(Ordering::Relaxed) > before
        };
        let new_york = grid_cell(40.71, -74.0, 100.0);
        let fiji = grid_cell(-17.7, 179.9, 100.0);
        assert!(ask(new_york, 1).await && ask(fiji, 1).await);
        assert!(!ask(new_york, 1).await);
        // Changes far away, in New Jersey, and across the antimeridian.
        nearby.invalidate([grid_square_of(Point::new(34.05, -118.24).unwrap())], 2);
        assert!(!ask(new_york, 2).await && !ask(fiji, 2).await);
        nearby.invalidate([grid_square_of(Point::new(40.2, -74.8).unwrap())], 3);
        assert!(ask(new_york, 3).await && !ask(fiji, 3).await);
        nearby.invalidate([grid_square_of(Point::new(-17.7, -179.9).unwrap())], 4);
        assert!(!ask(new_york, 4).await && ask(fiji, 4).await);
        // Every commit invalidates an unlimited search.
        let world = grid_cell(40.71, -74.0, 0.0);
        assert!(ask(world, 4).await && !ask(world, 4).await && ask(world, 5).await);
    }
}
