//! JSON-LD structured data for the event page.

use std::collections::BTreeSet;

use marquee_formats::jsonld::{DetailLevel, build_graph};
use marquee_ledger::PerformanceId;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance};

/// Returns the content of an `application/ld+json` script element, with one item per performance. Those in
/// `full` are marked as sold out.
pub(crate) fn event_json_ld(
    catalog: &CatalogIndex,
    event: &Event,
    performances: &[std::sync::Arc<Performance>],
    full: &BTreeSet<PerformanceId>,
    now_ms: u64,
    front: &str,
) -> String {
    let performances = performances.iter().map(|performance| (event, performance));
    let document = build_graph(catalog, performances, full, now_ms, front, DetailLevel::Briefly);
    // Escape `<` so that the content cannot close the script element.
    document.to_string().replace('<', "\\u003c")
}
