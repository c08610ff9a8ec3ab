//! The status document: at most two bits per seat. Any node serves it without contacting a quorum.

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use marquee_http::extract::{DraftAccess, Id, IfNoneMatch};
use marquee_http::holds::status_cache::StatusBody;
use marquee_http::{App, routes};
use marquee_ledger::PerformanceId;
use marquee_services::problem::Problem;
use marquee_views::holds::geometry_version::geometry_version_for;

use super::geometry::visible_performance;

/// A CDN may keep the document for a second. Browsers revalidate it, so that a reload shows the buyer's own hold.
const CACHE_CONTROL: HeaderValue = HeaderValue::from_static("public, max-age=0, s-maxage=1");

/// Get a performance's seat status
///
/// Returns the status of every seat and area in compact form, for use with the geometry. Any node answers from
/// its own data, which is usually less than a second old. Pass `seq` to the event stream to catch up.
#[utoipa::path(
    get, operation_id = "read_seat_status", path = routes::PERFORMANCE_SEATS_STATUS.path, tag = "selling",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The status", body = StatusBody)),
)]
pub(crate) async fn read_seat_status(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    own: DraftAccess,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let performance = visible_performance(&app, id, own)?;
    let version = geometry_version_for(&performance, &performance.price_table(app.now_ms(), &[]));
    let status = app.seat_maps.statuses.get(&app, id, version).await?;
    Ok(own.prevent_caching(status.json.respond(&has, &headers, CACHE_CONTROL).await?))
}

#[cfg(test)]
mod tests {
    use marquee_http::holds::status_cache::{EncodedStatus, encode_runs};
    use marquee_ledger::change::SeatStatus;
    use marquee_ledger::store::read::Availability;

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
