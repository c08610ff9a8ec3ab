//! Cache of encoded seat maps.
//!
//! A map is encoded and compressed once per seat state, for any number of clients. Encoding a large hall
//! takes tens of milliseconds, while during an on-sale its seats change every few milliseconds. A large map
//! is therefore re-encoded at most once per `LARGE_HALL_TTL`. Its sequence number shows how current it is, and
//! the event stream continues from there.

use std::sync::Arc;
use std::time::{Duration, Instant};

use marquee_ledger::{HallId, PerformanceId};
use marquee_services::catalog::hall::HallMap;
use marquee_services::problem::Problem;
use marquee_services::sales::SalesService;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::prices::PriceTable;
use moka::sync::Cache;

use super::seat_map_json::SeatMapTemplate;
use super::status_cache::StatusCache;
use crate::extract::ETag;
use crate::responses::precompressed::CachedBody;

/// Minimum number of seats of a large hall.
pub(crate) const LARGE_HALL_SEATS_MIN: usize = 5_000;
/// Maximum age of a large hall's cached map.
const LARGE_HALL_TTL: Duration = Duration::from_millis(500);
const TEMPLATE_BYTES_MAX: u64 = 64 << 20;
const GEOMETRY_BYTES_MAX: u64 = 64 << 20;
/// Maximum total size of the encoded maps, including compressed copies.
const ENCODED_BYTES_MAX: u64 = 128 << 20;

/// Cache of encoded seat maps.
pub struct SeatMapCache {
    templates: Cache<(HallId, u32), Arc<SeatMapTemplate>>,
    latest: Cache<PerformanceId, Arc<EncodedSeatMap>>,
    // One lock per performance: one request encodes the map, and the others wait and reuse it.
    turns: Cache<PerformanceId, Arc<tokio::sync::Mutex<()>>>,
    /// Geometry documents by version. Performances with the same seat map and prices share one.
    geometries: Cache<String, Arc<CachedBody>>,
    /// The status documents, which clients combine with a geometry document.
    pub statuses: StatusCache,
}

/// An encoded snapshot of a seat map.
pub struct EncodedSeatMap {
    /// The JSON document, with its entity tag and compressed copies.
    pub written: CachedBody,
    seq: u64,
    version: TermsVersion,
    made: Instant,
    is_large: bool,
}

/// Identifies a performance's seat map and prices.
#[derive(PartialEq, Eq)]
struct TermsVersion {
    catalog: u64,
    /// The end of the current early-bird tier, or 0. A tier ends without a new catalog version.
    tier_end_ms: u64,
    sold_out_tiers: Vec<String>,
}

impl Default for SeatMapCache {
    fn default() -> Self {
        let bytes = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
        let of_template =
            move |_key: &(HallId, u32), template: &Arc<SeatMapTemplate>| bytes(template.size_bytes());
        let of_map = |_key: &PerformanceId, map: &Arc<EncodedSeatMap>| map.written.cache_weight();
        Self {
            templates: Cache::builder().weigher(of_template).max_capacity(TEMPLATE_BYTES_MAX).build(),
            latest: Cache::builder().weigher(of_map).max_capacity(ENCODED_BYTES_MAX).build(),
            turns: Cache::new(10_000),
            geometries: Cache::builder()
                .weigher(|_version: &String, json: &Arc<CachedBody>| json.cache_weight())
                .max_capacity(GEOMETRY_BYTES_MAX)
                .build(),
            statuses: StatusCache::default(),
        }
    }
}

impl SeatMapCache {
    /// Returns a performance's encoded map, or `None` if the ledger does not have the performance.
    pub async fn get(
        &self,
        selling: &SalesService,
        id: PerformanceId,
        now_ms: u64,
    ) -> Result<Option<Arc<EncodedSeatMap>>, Problem> {
        if let Some(known) = self.get_if_fresh(selling, id, now_ms)? {
            return Ok(Some(known));
        }
        let turn = self.turns.get_with(id, Arc::default);
        let _turn = turn.lock().await;
        if let Some(known) = self.get_if_fresh(selling, id, now_ms)? {
            return Ok(Some(known));
        }
        // Read the performance's version before its seats, so that the `ETag` never claims a newer version
        // than the seats reflect.
        let Some(version) = performance_version(selling, id, now_ms) else { return Ok(None) };
        let reading = selling.clone();
        let templates = self.templates.clone();
        let encode = move || {
            let Some(mut now) = reading.current_seats(id)? else { return Ok(None) };
            if let Some(rules) =
                now.performance.terms.rules.as_mut().filter(|_rules| !version.sold_out_tiers.is_empty())
            {
                Arc::make_mut(rules).tiers.retain(|tier| !version.sold_out_tiers.contains(&tier.name));
            }
            let template = cached_template(&templates, &now.map);
            let prices = PriceTable::from_terms(&now.performance.terms, now_ms, &[]);
            let capacities: Vec<u32> = reading.area_counts(id)?.iter().map(|area| area.capacity).collect();
            let json = template.render(id, &prices, &now.availability, &capacities);
            let seq = now.availability.seq;
            let tag = ETag::from_parts(&[
                &id.0.to_be_bytes(),
                &version.catalog.to_be_bytes(),
                &version.tier_end_ms.to_be_bytes(),
                version.sold_out_tiers.join("\n").as_bytes(),
                &seq.to_be_bytes(),
            ]);
            Ok::<_, Problem>(Some(EncodedSeatMap {
                written: CachedBody::new(tag, json),
                seq,
                version,
                made: Instant::now(),
                is_large: now.availability.statuses.len() >= LARGE_HALL_SEATS_MIN,
            }))
        };
        let encoded = tokio::task::spawn_blocking(encode).await;
        let Some(encoded) = encoded.map_err(|error| Problem::internal(&error))?? else { return Ok(None) };
        let encoded = Arc::new(encoded);
        self.latest.insert(id, Arc::clone(&encoded));
        Ok(Some(encoded))
    }

    /// Returns a performance's geometry document. `version` must be its geometry version for `prices`.
    pub async fn geometry(
        &self,
        selling: &SalesService,
        performance: Arc<Performance>,
        prices: PriceTable,
        version: String,
    ) -> Result<Arc<CachedBody>, Problem> {
        if let Some(known) = self.geometries.get(&version) {
            return Ok(known);
        }
        let turn = self.turns.get_with(performance.id, Arc::default);
        let _turn = turn.lock().await;
        if let Some(known) = self.geometries.get(&version) {
            return Ok(known);
        }
        let selling = selling.clone();
        let templates = self.templates.clone();
        let key = version.clone();
        let encode = move || {
            let map = selling.seat_map(&performance)?;
            let json = cached_template(&templates, &map).render_geometry(&version, &prices);
            Ok::<_, Problem>(Arc::new(CachedBody::new(ETag::from_parts(&[version.as_bytes()]), json)))
        };
        let encoded =
            tokio::task::spawn_blocking(encode).await.map_err(|error| Problem::internal(&error))??;
        self.geometries.insert(key, Arc::clone(&encoded));
        Ok(encoded)
    }

    /// Returns the cached map if it is recent enough.
    pub fn get_if_fresh(
        &self,
        selling: &SalesService,
        id: PerformanceId,
        now_ms: u64,
    ) -> Result<Option<Arc<EncodedSeatMap>>, Problem> {
        let Some(known) = self.latest.get(&id) else { return Ok(None) };
        if performance_version(selling, id, now_ms).as_ref() != Some(&known.version) {
            return Ok(None);
        }
        if known.is_large && known.made.elapsed() < LARGE_HALL_TTL {
            return Ok(Some(known));
        }
        let seq = selling.ledger_performance(id)?.map(|sold| sold.seq);
        Ok(Some(known).filter(|known| seq == Some(known.seq)))
    }
}

fn performance_version(selling: &SalesService, id: PerformanceId, now_ms: u64) -> Option<TermsVersion> {
    let performance = selling.with_open_tiers(selling.performance_or_draft(id)?);
    let tier_end_ms = performance.current_tier(now_ms).map_or(0, |(_tier, ends_ms)| ends_ms);
    Some(TermsVersion {
        catalog: performance.stamp.version,
        tier_end_ms,
        sold_out_tiers: selling.sold_out_tiers(id),
    })
}

fn cached_template(
    templates: &Cache<(HallId, u32), Arc<SeatMapTemplate>>,
    map: &HallMap,
) -> Arc<SeatMapTemplate> {
    templates.get_with((map.hall, map.version), || Arc::new(SeatMapTemplate::new(map)))
}
