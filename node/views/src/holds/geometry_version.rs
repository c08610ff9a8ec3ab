//! The version in the URL of a seat map's geometry.

use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::prices::PriceTable;

/// Change this whenever the same inputs give a different document, because clients never revalidate it.
const VERSION_CONTEXT: &str = "marquee 2026 seat geometry 1";

/// Returns the version of a performance's geometry document with the prices in `table`.
#[must_use]
pub fn geometry_version_for(performance: &Performance, table: &PriceTable) -> String {
    let prices: Vec<_> =
        table.prices.iter().map(|price| (price.category, price.concession, price.amount)).collect();
    let inputs =
        (performance.hall.0, performance.seat_map_version, prices, &table.concessions, table.currency);
    // Cannot fail: every value here is representable in JSON.
    let inputs = serde_json::to_vec(&inputs).unwrap_or_default();
    data_encoding::HEXLOWER.encode(&blake3::derive_key(VERSION_CONTEXT, &inputs)[..8])
}
