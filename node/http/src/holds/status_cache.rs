//! The encoded status documents of performances, and their cache.

use std::sync::Arc;
use std::time::Duration;

use marquee_ledger::PerformanceId;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::store::read::Availability;
use marquee_services::problem::Problem;
use moka::sync::Cache;
use serde::Serialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use crate::App;
use crate::extract::ETag;
use crate::holds::seat_map_cache::LARGE_HALL_SEATS_MIN;
use crate::holds::seat_map_json::pack_statuses;
use crate::holds::seat_source::SeatSource;
use crate::responses::precompressed::CachedBody;

/// How long a large hall's document is served although its seats have changed.
const LARGE_HALL_TTL: Duration = Duration::from_millis(250);

/// How long any document is served. The catalog copy and the ledger learn of another seat map at different times,
/// so a document built in between must not last.
const TTL: Duration = Duration::from_secs(1);

const CACHE_BYTES_MAX: u64 = 32 << 20;

/// Cache weight of an entry apart from its JSON.
const ENTRY_BYTES: u32 = 512;

/// The status of every seat and area of a performance.
#[derive(Serialize, ToSchema)]
#[schema(as = SeatsStatus)]
pub struct StatusBody {
    /// Sequence number that increases with every change. Stream events continue from it.
    seq: u64,
    /// The version of the geometry that the status belongs to.
    geometry_version: String,
    /// The number of seats.
    seat_count: usize,
    /// Base64 of two bits per seat, from the lowest bits of the first byte: 0 free, 1 held, 2 booked, 3 killed.
    /// Absent if there is `seat_runs`.
    #[serde(skip_serializing_if = "Option::is_none")]
    packed_seats: Option<String>,
    /// Replaces `packed_seats` for 5,000 seats or more if it is shorter. Base64 of one unsigned LEB128 number per
    /// run of seats with the same status: four times the length of the run, plus the status.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_runs: Option<String>,
    /// The available capacity of each area.
    areas: Vec<u32>,
}

/// Cache of encoded status documents.
pub struct StatusCache {
    latest: Cache<PerformanceId, Arc<EncodedStatus>>,
    // One lock per performance: one request encodes the document, and the others wait and reuse it.
    turns: Cache<PerformanceId, Arc<tokio::sync::Mutex<()>>>,
}

/// An encoded snapshot of a performance's seat statuses.
pub struct EncodedStatus {
    /// The JSON document, with its entity tag and compressed copies.
    pub json: CachedBody,
    seq: u64,
    geometry_version: String,
    is_large: bool,
    made: Instant,
}

impl Default for StatusCache {
    fn default() -> Self {
        let weight =
            |_id: &PerformanceId, status: &Arc<EncodedStatus>| status.json.cache_weight() * 2 + ENTRY_BYTES;
        Self {
            latest: Cache::builder().weigher(weight).max_capacity(CACHE_BYTES_MAX).build(),
            turns: Cache::new(10_000),
        }
    }
}

impl StatusCache {
    /// Returns the status document for the geometry `version`, and encodes it unless the cached one is fresh.
    ///
    /// # Errors
    /// If the performance is unknown, or its seats cannot be read.
    pub async fn get(
        &self,
        app: &App,
        id: PerformanceId,
        version: String,
    ) -> Result<Arc<EncodedStatus>, Problem> {
        if let Some(known) = self.get_if_fresh(id, &version, None) {
            return Ok(known);
        }
        let source = SeatSource::of(app, id)?;
        // A watch starts the mirror's subscription, which then lasts for a minute.
        let _watch = if source == SeatSource::Mirror { source.watch(app, id, usize::MAX) } else { None };
        let seq = source.current_seq(app, id).await?;
        let turn = self.turns.get_with(id, Arc::default);
        let _turn = turn.lock().await;
        if let Some(known) = self.get_if_fresh(id, &version, Some(seq)) {
            return Ok(known);
        }
        let status = Arc::new(EncodedStatus::new(source.availability(app, id).await?, version)?);
        self.latest.insert(id, Arc::clone(&status));
        Ok(status)
    }

    /// Returns the cached document if it has the geometry `version`, includes the change `seq` and has not expired.
    /// A large hall's document is also reused briefly if it is behind, or if `seq` is `None`.
    pub fn get_if_fresh(
        &self,
        id: PerformanceId,
        version: &str,
        seq: Option<u64>,
    ) -> Option<Arc<EncodedStatus>> {
        self.latest.get(&id).filter(|known| {
            let age = known.made.elapsed();
            let is_current = seq.is_some_and(|seq| seq <= known.seq) && age < TTL;
            known.geometry_version == version && (is_current || (known.is_large && age < LARGE_HALL_TTL))
        })
    }
}

impl EncodedStatus {
    /// Encodes the statuses as packed bits, or for a large hall as runs if those are shorter.
    pub fn new(now: Availability, geometry_version: String) -> Result<Self, Problem> {
        let packed = pack_statuses(&now.statuses);
        let is_large = now.statuses.len() >= LARGE_HALL_SEATS_MIN;
        let seat_runs = is_large.then(|| encode_runs(&now.statuses)).filter(|runs| runs.len() < packed.len());
        let body = StatusBody {
            seq: now.seq,
            geometry_version,
            seat_count: now.statuses.len(),
            packed_seats: seat_runs.is_none().then_some(packed),
            seat_runs,
            areas: now.areas,
        };
        let json = serde_json::to_vec(&body).map_err(|error| Problem::internal(&error))?;
        let tag = ETag::from_parts(&[json.as_slice()]);
        Ok(Self {
            json: CachedBody::new(tag, json.into()),
            seq: body.seq,
            is_large,
            geometry_version: body.geometry_version,
            made: Instant::now(),
        })
    }
}

/// Encodes [`StatusBody::seat_runs`].
pub(crate) fn encode_runs(statuses: &[SeatStatus]) -> String {
    let mut bytes = Vec::new();
    for run in statuses.chunk_by(|one, next| one == next) {
        let mut number = (run.len() << 2) | usize::from(run[0] as u8);
        while number >= 0x80 {
            bytes.push(number.to_le_bytes()[0] | 0x80);
            number >>= 7;
        }
        bytes.push(number.to_le_bytes()[0]);
    }
    data_encoding::BASE64.encode(&bytes)
}

#[cfg(test)]
mod tests {
    use marquee_ledger::change::SeatStatus;

    use super::*;

    #[test]
    fn runs_are_leb128_numbers() {
        let statuses: Vec<_> = [vec![0; 40], vec![2; 3]].concat();
        let statuses: Vec<_> =
            statuses.into_iter().map(|byte| SeatStatus::from_byte(byte).unwrap()).collect();
        assert_eq!(encode_runs(&statuses), data_encoding::BASE64.encode(&[0xa0, 0x01, 0x0e]));
    }

    #[test]
    fn stadium_sold_in_blocks_is_under_15_kb_without_compression() {
        let statuses = (0..50_000).map(|seat| SeatStatus::from_byte([0, 2, 1, 2][seat / 5 % 4]).unwrap());
        let now = Availability { seq: u64::MAX, statuses: statuses.collect(), areas: vec![10_000; 50] };
        let status = EncodedStatus::new(now, "0123456789abcdef".to_owned()).unwrap();
        // The cache weight is a quarter more than the length.
        assert!(status.json.cache_weight() < 15_000 * 5 / 4);
    }

    #[tokio::test]
    async fn stadium_with_random_statuses_compresses_to_under_15_kb() {
        let mut random = vec![0; 50_000];
        blake3::Hasher::new().finalize_xof().fill(&mut random);
        let statuses = random.iter().map(|byte| SeatStatus::from_byte(byte & 3).unwrap()).collect();
        let now = Availability { seq: u64::MAX, statuses, areas: vec![10_000; 50] };
        let status = EncodedStatus::new(now, "0123456789abcdef".to_owned()).unwrap();
        let bytes = status.json.gzipped().await.unwrap().len();
        assert!((12_500..15_000).contains(&bytes), "{bytes} bytes");
    }
}
