//! The open reservations among the results of a staff search.

use marquee_services::box_office::queries::reservations::ReservationMatch;
use marquee_views::catalog::display_text::format_venue;

use crate::site::page_context::PageContext;

/// A row of `support/reservations.html`.
pub(crate) struct ReservationHit {
    pub(crate) customer: String,
    pub(crate) detail: String,
}

impl ReservationHit {
    pub(crate) fn list(page_context: &PageContext, matches: &[ReservationMatch]) -> Vec<Self> {
        let texts = page_context.texts();
        let hit = |found: &ReservationMatch| {
            let details = page_context.app.selling.performance_details_or_draft(found.performance)?;
            let when = |at_ms| texts.format_time(at_ms, &details.zone, page_context.app.now_ms()).text;
            let detail = [
                details.event.facts.title.clone(),
                when(details.performance.schedule.starts_at_ms),
                format_venue(&details),
                texts.count("tickets", found.tickets),
                texts.with("till-reserved-until", "when", when(found.expires_at_ms)),
            ];
            Some(Self { customer: format!("{} {}", found.name, found.phone), detail: detail.join(" · ") })
        };
        matches.iter().filter_map(hit).collect()
    }
}
