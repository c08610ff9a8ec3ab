//! The JSON form of a hall, which the node caches.

use marquee_formats::drawing::form::CategoryForm;
use marquee_ledger::HallId;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::entity::Hall;
use serde::Serialize;
use utoipa::ToSchema;

use crate::App;
use crate::limits::large_bodies::current_permit;

/// A hall.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Hall)]
pub struct HallBody {
    /// Unique id of the hall.
    id: String,
    /// Id of the hall's venue.
    venue_id: String,
    /// Name of the hall.
    pub name: String,
    /// Number of numbered seats.
    seats: u32,
    /// Total capacity of the general-admission areas.
    standing: u32,
    /// Total capacity, seated and standing.
    capacity: u64,
    /// Latest seat map version, which new performances use by default.
    pub(crate) seat_map_version: u32,
    /// The price categories of that version.
    price_categories: Vec<CategoryForm>,
    /// The owner's own identifier for the hall.
    pub key: Option<String>,
    /// Version number, incremented by every change.
    pub version: u64,
}

impl HallBody {
    /// Describes a hall with the latest version of its seat map.
    pub fn new(hall: &Hall) -> Self {
        let map = hall.map_summary(hall.latest_map_version());
        let categories = map.into_iter().flat_map(|map| &map.categories).map(|category| CategoryForm {
            key: category.key.clone(),
            name: category.name.clone(),
            color: category.color.clone(),
        });
        Self {
            id: hall.id.to_string(),
            venue_id: hall.venue.to_string(),
            name: hall.name.clone(),
            seats: map.map_or(0, |map| map.seats),
            standing: map.map_or(0, |map| map.standing),
            capacity: map.map_or(0, |map| map.capacity()),
            seat_map_version: hall.latest_map_version(),
            price_categories: categories.collect(),
            key: hall.stamp.key.clone(),
            version: hall.stamp.version,
        }
    }

    /// Describes a hall from this node's catalog copy.
    ///
    /// # Errors
    /// `unknown-hall` if the catalog has no such hall.
    pub fn load(app: &App, id: HallId) -> Result<Self, Problem> {
        let index = app.replica.catalog_cache().read();
        index.hall(id).map(|hall| Self::new(hall)).ok_or_else(|| Problem::new(kinds::UNKNOWN_HALL))
    }
}

/// Runs slow work on the blocking pool, off the async worker threads.
pub async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    let permit = current_permit();
    let work = move || {
        let _permit = permit;
        work()
    };
    tokio::task::spawn_blocking(work).await.map_err(|panicked| Problem::internal(&panicked))?
}
