//! JSON-LD structured data for the event page.

use marquee_formats::jsonld::{DetailLevel, build_graph_with_availability};
use marquee_http::App;
use marquee_state::catalog::entity::{Event, Performance};
use marquee_views::catalog::availability::tickets_left;

use crate::catalog::sale_state::SaleState;

/// Returns the content of an `application/ld+json` script element, with one item per performance.
pub(crate) fn event_json_ld(
    app: &App,
    event: &Event,
    performances: &[std::sync::Arc<Performance>],
    now_ms: u64,
    front: &str,
) -> String {
    let catalog = app.replica.catalog_cache().read();
    // The graph omits a performance whose venue this node does not know yet.
    let described = performances.iter().filter(|performance| catalog.venue(performance.venue).is_some());
    let items = described.clone().map(|performance| (event, performance));
    let left =
        |performance: &Performance| tickets_left(&app.replica.public_availability(performance, now_ms));
    let mut document =
        build_graph_with_availability(&catalog, items, &left, now_ms, front, DetailLevel::Briefly);
    for (index, performance) in described.enumerate() {
        let url = match SaleState::of(app, performance, false, now_ms) {
            SaleState::Stopped => "https://schema.org/OutOfStock",
            SaleState::BoxOffice if !left(performance).is_sold_out => "https://schema.org/InStoreOnly",
            SaleState::OnSale
            | SaleState::BoxOffice
            | SaleState::NotYet
            | SaleState::SoldOut
            | SaleState::Ended
            | SaleState::Cancelled => continue,
        };
        if let Some(availability) = document.pointer_mut(&format!("/@graph/{index}/offers/availability")) {
            *availability = url.into();
        }
    }
    // Escape `<` so that the content cannot close the script element.
    document.to_string().replace('<', "\\u003c")
}
