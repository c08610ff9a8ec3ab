//! The card that represents an event in a list.

use std::sync::Arc;

use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance, VenueFacts};
use marquee_state::catalog::query::ListedEvent;
use marquee_texts::{Texts, When};

use super::figure::Figure;

/// Maximum number of upcoming performances counted for a card. Beyond it, the card shows "more than" this
/// number.
const DATES: usize = 60;

/// View model of the `event_card` macro.
pub(super) struct Card {
    pub(super) href: String,
    pub(super) poster: Figure,
    pub(super) kind: String,
    pub(super) title: String,
    pub(super) when: Option<When>,
    pub(super) place: String,
    pub(super) from: Option<String>,
    /// The number of performances, or the reason the event is listed.
    pub(super) note: String,
    /// Mean rating in tenths of a star: 10 to 50.
    pub(super) stars: Option<u64>,
    pub(super) is_promoted: bool,
}

impl Card {
    pub(super) fn new(catalog: &CatalogIndex, texts: Texts, listed: &ListedEvent, now_ms: u64) -> Self {
        let facts = &listed.event.facts;
        let next = listed.next.as_deref();
        let venue = next.and_then(|next| catalog.venue(next.venue));
        let dates = catalog.ahead_of(listed.event.id, now_ms).take(DATES + 1).count();
        // Link to the performance that the card shows.
        let later =
            next.filter(|next| catalog.next_of(next.event, now_ms).is_some_and(|first| first.id != next.id));
        let query = later.map(|next| format!("?at={}&date={}", next.venue, next.id)).unwrap_or_default();
        let note = match dates {
            0 => texts.t("no-dates-yet").into_owned(),
            1 => String::new(),
            dates if dates > DATES => texts.count("over-dates", DATES),
            dates => texts.count("dates", dates),
        };
        Self {
            href: format!("/events/{}{query}", listed.event.id),
            kind: texts.word("kind", facts.kind.word()),
            title: facts.title.clone(),
            when: next.map(|next| texts.when(next.schedule.starts_at_ms, &catalog.zone(next.venue), now_ms)),
            place: venue.map_or_else(String::new, |venue| place_of(&venue.facts)),
            from: next.and_then(|next| from_price(texts, next)),
            note,
            poster: Figure::poster(&listed.event),
            stars: catalog.rating(listed.event.id).mean().map(|mean| (mean * 10.0).round() as u64),
            is_promoted: listed.event.showcase.is_promoted,
        }
    }

    /// Builds a card for the event's next performance at any venue.
    pub(super) fn of(catalog: &CatalogIndex, texts: Texts, event: &Arc<Event>, now_ms: u64) -> Self {
        let listed =
            ListedEvent { event: Arc::clone(event), next: catalog.next_of(event.id, now_ms).cloned() };
        Self::new(catalog, texts, &listed, now_ms)
    }
}

/// Formats a venue with its city, unless the name already ends with the city.
pub(super) fn place_of(VenueFacts { name, city, .. }: &VenueFacts) -> String {
    if name.ends_with(city.as_str()) { name.clone() } else { format!("{name}, {city}") }
}

/// Formats the lowest price of a performance.
pub(super) fn from_price(texts: Texts, performance: &Performance) -> Option<String> {
    let least = performance.sale.prices.iter().map(|price| price.amount).min()?;
    Some(texts.money(least, performance.sale.currency))
}
