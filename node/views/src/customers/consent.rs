//! The name under which a seller asks for marketing consent.

use marquee_ledger::PerformanceId;
use marquee_services::sales::SalesService;
use marquee_texts::Texts;

/// Names the organization that a buyer's consent is for. One without a profile is described by the `title` that it sells.
#[must_use]
pub fn sender_name(selling: &SalesService, texts: Texts, performance: PerformanceId, title: &str) -> String {
    let name = selling.marketing_sender(performance);
    if name.is_empty() { texts.with("consent-organizer-of", "event", title) } else { name }
}
