//! Search, suggestions and recommendations, served from the node's own index of its catalog copy.
//!
//! The index ([`marquee_search`]) is stored in the data directory and follows the in-memory catalog copy.
//! Changes to the copy are marked dirty, and the [`indexer`] indexes them shortly afterwards, many per
//! commit. Fast-changing data is not indexed: seat availability comes from the ledger's summaries when
//! results are displayed.
//!
//! **Repair.** At startup and after every failure, each document's fingerprint is compared with the expected
//! one, and only the differences are indexed. A missing or corrupt index counts as empty and is filled
//! completely. `marquee search rebuild` builds a new index while the old one keeps serving.
//!
//! | module | responsibility |
//! |---|---|
//! | [`use_cases`], [`feed`] | serve searches, suggestions and the recommendation feed |
//! | [`documents`] | builds the documents for events, venues and performers |
//! | [`indexer`] | keeps the index in sync with the catalog |
//! | `account_cache` | caches each account's location, follows and bookings |
//! | [`nearby`] | caches feed candidates by location and preferences |
//! | [`themed_lists`] | builds themed lists of nearby events |
//! | [`recommendations`] | builds personalized recommendations |
//! | [`help`] | lists the help articles |
//!
//! **Architecture invariant**: the index can always be rebuilt, so losing it loses no data. It contains only
//! public data.

mod account_cache;
pub mod availability;
pub mod documents;
pub mod feed;
pub mod help;
pub mod indexer;
pub mod nearby;
pub mod recommendations;
pub mod themed_lists;
pub mod use_cases;
mod venue_places;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use jiff::tz::TimeZone;
use marquee_cluster::public_cache::PublicCache;
use marquee_compile_once::compile_once;
use marquee_ledger::AccountId;
use marquee_search::TantivyError;
use marquee_search::feed::{Candidate, Interests};
use marquee_search::index::{Index, IndexError, Options};
use marquee_search::places::Point;
use marquee_state::catalog::CatalogCache;
use marquee_state::catalog::entity::Performance;
use moka::sync::Cache;
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore, watch};

use self::account_cache::AccountCache;
use self::feed::PicksCache;
use self::nearby::{GridCell, NearbyCache, Preferences};
use self::themed_lists::ThemedLists;
use self::venue_places::VenuePlaces;

/// The memory that the index writer fills before flushing.
const WRITER_HEAP_BYTES: usize = 24 << 20;
/// How long a location's time zone is cached. It can change as venues are added and removed.
const TIME_ZONE_CACHE_TTL: Duration = Duration::from_secs(600);
/// How long the themed event lists are cached. They become stale as seats sell and shows start.
const SHELF_CACHE_TTL: Duration = Duration::from_secs(10);
/// Up to this many events, every catalog change invalidates the cached themed event lists. A larger catalog
/// changes too often for that.
const SMALL_CATALOG_MAX_EVENTS: usize = 200;

/// The node's search index, with its caches and indexing progress.
pub struct SearchService {
    index: Index,
    copy: Arc<CatalogCache>,
    spread: Arc<PublicCache>,
    commits: watch::Sender<u64>,
    progress: Mutex<Option<IndexingProgress>>,
    /// The value of [`PublicCache::changes`] when the indexer began its last completed job.
    indexed_changes: Mutex<Option<u64>>,
    /// Signals the indexer to rebuild the index.
    rebuild: Notify,
    /// Limits concurrent searches, each of which occupies a CPU core.
    searches: Semaphore,
    /// Time zones, cached per half degree of latitude and longitude.
    zones: Cache<(i32, i32), TimeZone>,
    /// Where the venues are, and the catalog generation at which that was read.
    venue_places: Mutex<Option<(u64, Arc<VenuePlaces>)>>,
    nearby: NearbyCache,
    accounts: AccountCache,
    picks: PicksCache,
    /// Themed event lists, cached per catalog generation and per tenth of a degree of latitude and longitude.
    shelves: Cache<(u64, Option<[i32; 2]>), Arc<ThemedLists>>,
}

/// The reason a query for feed candidates failed.
#[derive(Debug, thiserror::Error)]
pub enum SearchError {
    /// The node is shutting down. Another node can serve the request.
    #[error("the node is shutting down")]
    Stopping,
    /// The index query failed.
    #[error(transparent)]
    Index(TantivyError),
}

/// The progress of a full comparison or a rebuild.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IndexingProgress {
    /// Whether this is a rebuild, as opposed to a comparison of the serving index.
    pub is_rebuild: bool,
    /// The number of events and venues processed.
    pub done: u64,
    /// The total number of events and venues.
    pub total: u64,
}

/// The status of the search index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IndexStatus {
    /// The number of documents.
    pub documents: u64,
    /// The size of the index files in bytes; `None` if they cannot be read.
    pub bytes: Option<u64>,
    /// The number of commits since the node started.
    pub commits: u64,
    /// The running comparison or rebuild, if any.
    pub progress: Option<IndexingProgress>,
}

impl SearchService {
    /// Opens the index in `folder`, or creates an empty one.
    ///
    /// # Errors
    /// If the directory is unusable.
    pub fn open(
        folder: &Path,
        copy: Arc<CatalogCache>,
        spread: Arc<PublicCache>,
    ) -> Result<Arc<Self>, IndexError> {
        let options = Options { writer_heap_bytes: WRITER_HEAP_BYTES };
        let (index, opened) = Index::open(folder, options)?;
        if let marquee_search::index::OpenOutcome::Empty { why } = opened {
            tracing::info!(%why, "the search index is empty; building it from the catalog");
        }
        let searches = std::thread::available_parallelism().map_or(2, std::num::NonZero::get) * 2;
        Ok(Arc::new(Self {
            index,
            copy,
            spread,
            commits: watch::Sender::new(0),
            progress: Mutex::default(),
            indexed_changes: Mutex::default(),
            rebuild: Notify::new(),
            searches: Semaphore::new(searches),
            zones: Cache::builder().max_capacity(10_000).time_to_live(TIME_ZONE_CACHE_TTL).build(),
            venue_places: Mutex::default(),
            nearby: NearbyCache::default(),
            accounts: AccountCache::new(),
            picks: PicksCache::new(),
            shelves: Cache::builder().max_capacity(1_000).time_to_live(SHELF_CACHE_TTL).build(),
        }))
    }

    /// Makes an account's next feed and search read its data again. Call it after each write request of the account.
    pub fn record_write(&self, account: AccountId) {
        self.accounts.record_write(account);
    }

    /// Returns the themed event lists for a location.
    pub async fn themed_lists(self: &Arc<Self>, near: Option<Point>, now_ms: u64) -> Arc<ThemedLists> {
        let cell = near.map(|near| [near.lat_deg(), near.lon_deg()].map(|degrees| (degrees * 10.0) as i32));
        let key = {
            let catalog = self.copy.read();
            (if catalog.event_count() <= SMALL_CATALOG_MAX_EVENTS { catalog.generation() } else { 0 }, cell)
        };
        if let Some(kept) = self.shelves.get(&key) {
            return kept;
        }
        let finder = Arc::clone(self);
        let filled = self.run_search(move |_index| {
            let availability = |shown: &Performance| finder.spread.public_availability(shown, now_ms);
            finder.shelves.get_with(key, || {
                Arc::new(ThemedLists::build(&finder.copy.read(), near, now_ms, &availability))
            })
        });
        filled.await.unwrap_or_default()
    }

    /// Returns the underlying index.
    #[must_use]
    pub const fn index(&self) -> &Index {
        &self.index
    }

    /// Returns a counter that increases with every commit. Query results do not change while it stays the
    /// same.
    #[must_use]
    pub fn generation(&self) -> u64 {
        *self.commits.borrow()
    }

    /// Returns whether the indexer has processed the catalog up to this value of [`PublicCache::changes`].
    #[must_use]
    pub fn has_indexed(&self, changes: u64) -> bool {
        *self.indexed_changes.lock() >= Some(changes)
    }

    /// Subscribes to index commits.
    #[must_use]
    pub fn watch_commits(&self) -> watch::Receiver<u64> {
        self.commits.subscribe()
    }

    /// Returns the index's status.
    #[must_use]
    pub fn status(&self) -> IndexStatus {
        IndexStatus {
            documents: self.index.document_count(),
            bytes: self.index.size_bytes().ok(),
            commits: self.generation(),
            progress: *self.progress.lock(),
        }
    }

    /// Starts building a new index while the current one keeps serving.
    pub fn rebuild(&self) {
        let mut progress = self.progress.lock();
        if !progress.is_some_and(|progress| progress.is_rebuild) {
            *progress = Some(IndexingProgress { is_rebuild: true, done: 0, total: 0 });
            self.rebuild.notify_one();
        }
    }

    fn venue_places(&self) -> Arc<VenuePlaces> {
        let catalog = self.copy.read();
        let mut cached = self.venue_places.lock();
        cached.take_if(|(generation, _places)| *generation != catalog.generation());
        Arc::clone(
            &cached.get_or_insert_with(|| (catalog.generation(), Arc::new(VenuePlaces::read(&catalog)))).1,
        )
    }

    /// Returns the time zone of the venue nearest to `point`, or of the first venue if there is no point. Without
    /// venues, it is UTC.
    #[must_use]
    pub fn time_zone_near(&self, point: Option<Point>) -> TimeZone {
        let Some(point) = point else {
            let catalog = self.copy.read();
            return catalog.venues_all().next().map_or(TimeZone::UTC, |venue| catalog.time_zone(venue.id));
        };
        let cell = ((point.lat_deg() * 2.0) as i32, (point.lon_deg() * 2.0) as i32);
        let nearest = || {
            let nearest = self.venue_places().nearest(point);
            nearest.map_or(TimeZone::UTC, |venue| self.copy.read().time_zone(venue))
        };
        self.zones.get_with(cell, nearest)
    }

    /// Returns the candidates for a recommendation feed. The result is cached per grid cell and
    /// preferences, and distances are measured from the cell's center.
    ///
    /// # Errors
    /// [`SearchError`].
    #[compile_once]
    pub async fn feed_candidates(
        self: &Arc<Self>,
        mut interests: Interests,
    ) -> Result<Arc<Vec<Candidate>>, Arc<SearchError>> {
        let preferences = Preferences::from(interests.clone());
        let spot = interests.near.and_then(|near| GridCell::containing(near, interests.radius_km));
        if let Some(spot) = spot {
            interests.near = Some(spot.middle);
            interests.radius_km = spot.radius_km;
        }
        let limit = interests.limit;
        let commits = self.generation();
        let find = async {
            let found = self.run_search(move |index| index.feed_candidates(&interests, None)).await;
            found.ok_or(SearchError::Stopping)?.map_err(SearchError::Index)
        };
        self.nearby.get_or_find(preferences, spot, limit, commits, find).await
    }

    /// Runs a search on a blocking thread. Returns `None` if the node is shutting down.
    pub async fn run_search<T: Send + 'static>(
        self: &Arc<Self>,
        search: impl FnOnce(&Index) -> T + Send + 'static,
    ) -> Option<T> {
        let finder = Arc::clone(self);
        let _permit = self.searches.acquire().await.ok()?;
        tokio::task::spawn_blocking(move || search(&finder.index)).await.ok()
    }
}
