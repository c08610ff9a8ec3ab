//! Cache of encoded seat maps.
//!
//! A map is encoded and compressed once per seat state, for any number of clients. Encoding a large hall
//! takes tens of milliseconds, while during an on-sale its seats change every few milliseconds. A large map
//! is therefore re-encoded at most once per [`LARGE_PACE`]. Its sequence number shows how current it is, and
//! the event stream continues from there.

use std::sync::Arc;
use std::time::{Duration, Instant};

use marquee_ledger::{HallId, PerformanceId};
use marquee_services::selling::Selling;
use marquee_services::selling::hall::HallMap;
use moka::sync::Cache;

use super::json::Template;
use crate::extract::ETag;
use crate::problem::Problem;
use crate::written::Written;

/// Minimum number of seats of a large hall.
const LARGE_SEATS_MIN: usize = 5_000;
/// Maximum age of a large hall's cached map.
const LARGE_PACE: Duration = Duration::from_millis(500);
const TEMPLATE_BYTES_MAX: u64 = 64 << 20;
/// Maximum total size of the encoded maps, including compressed copies.
const ENCODED_BYTES_MAX: u64 = 128 << 20;

/// Cache of encoded seat maps.
pub struct SeatMaps {
    templates: Cache<(HallId, u32), Arc<Template>>,
    latest: Cache<PerformanceId, Arc<Encoded>>,
    // One lock per performance: one request encodes the map, and the others wait and reuse it.
    turns: Cache<PerformanceId, Arc<tokio::sync::Mutex<()>>>,
}

/// An encoded snapshot of a seat map.
pub(super) struct Encoded {
    pub(super) written: Written,
    seq: u64,
    version: u64,
    made: Instant,
    is_large: bool,
}

impl Default for SeatMaps {
    fn default() -> Self {
        let bytes = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
        let of_template = move |_key: &(HallId, u32), template: &Arc<Template>| bytes(template.len());
        let of_map = |_key: &PerformanceId, map: &Arc<Encoded>| map.written.weight();
        Self {
            templates: Cache::builder().weigher(of_template).max_capacity(TEMPLATE_BYTES_MAX).build(),
            latest: Cache::builder().weigher(of_map).max_capacity(ENCODED_BYTES_MAX).build(),
            turns: Cache::new(10_000),
        }
    }
}

impl SeatMaps {
    /// Returns a performance's encoded map, or `None` if the ledger does not have the performance.
    pub(super) async fn get(
        &self,
        selling: &Selling,
        id: PerformanceId,
    ) -> Result<Option<Arc<Encoded>>, Problem> {
        if let Some(known) = self.current(selling, id)? {
            return Ok(Some(known));
        }
        let turn = self.turns.get_with(id, Arc::default);
        let _turn = turn.lock().await;
        if let Some(known) = self.current(selling, id)? {
            return Ok(Some(known));
        }
        // Read the performance's version before its seats, so that the `ETag` never claims a newer version
        // than the seats reflect.
        let Some(version) = version(selling, id) else { return Ok(None) };
        let reading = selling.clone();
        let templates = self.templates.clone();
        let encode = move || {
            let Some(now) = reading.seats_now(id)? else { return Ok(None) };
            let template = template(&templates, &now.map);
            let json = template.fill(id, &now.performance.terms, &now.availability);
            let seq = now.availability.seq;
            let tag = ETag::of(&[&id.0.to_be_bytes(), &version.to_be_bytes(), &seq.to_be_bytes()]);
            Ok::<_, Problem>(Some(Encoded {
                written: Written::new(tag, json),
                seq,
                version,
                made: Instant::now(),
                is_large: now.availability.statuses.len() >= LARGE_SEATS_MIN,
            }))
        };
        let encoded = tokio::task::spawn_blocking(encode).await;
        let Some(encoded) = encoded.map_err(|error| Problem::internal(&error))?? else { return Ok(None) };
        let encoded = Arc::new(encoded);
        self.latest.insert(id, Arc::clone(&encoded));
        Ok(Some(encoded))
    }

    /// Returns the cached map if it is recent enough.
    fn current(&self, selling: &Selling, id: PerformanceId) -> Result<Option<Arc<Encoded>>, Problem> {
        let Some(known) = self.latest.get(&id) else { return Ok(None) };
        if version(selling, id) != Some(known.version) {
            return Ok(None);
        }
        if known.is_large && known.made.elapsed() < LARGE_PACE {
            return Ok(Some(known));
        }
        let seq = selling.sold(id)?.map(|sold| sold.seq);
        Ok(Some(known).filter(|known| seq == Some(known.seq)))
    }
}

fn version(selling: &Selling, id: PerformanceId) -> Option<u64> {
    selling.performance_or_draft(id).map(|performance| performance.stamp.version)
}

fn template(templates: &Cache<(HallId, u32), Arc<Template>>, map: &HallMap) -> Arc<Template> {
    templates.get_with((map.hall, map.version), || Arc::new(Template::new(map)))
}
