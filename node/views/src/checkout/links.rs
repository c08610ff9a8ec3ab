//! The links to the pages on which a purchase begins.

use marquee_ledger::VenueId;
use marquee_services::sales::PerformanceDetails;

/// Returns the URL path at which buyers choose a performance's tickets, or a card.
pub fn selection_path(details: &PerformanceDetails) -> String {
    if details.is_undated() {
        card_shop_path(details.performance.venue)
    } else {
        format!("/performances/{}", details.performance.id)
    }
}

/// Returns the path of the page on which a venue sells gift cards.
pub fn card_shop_path(venue: VenueId) -> String {
    format!("/venues/{venue}/gift-cards")
}
