//! The card that represents an event in a list.

use std::sync::Arc;

use marquee_http::App;
use marquee_ledger::EventId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_services::organizations::storefronts::Shop;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance, VenueDetails};
use marquee_state::catalog::query::ListedEvent;
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::start_text::format_start;
use marquee_views::pricing::price_text::order_fee_notice;

use crate::catalog::images::ImageView;
use crate::catalog::sale_state::event_sale_notice;
use crate::site::formatting::type_label;

/// Maximum number of upcoming performances counted for a card. Beyond it, the card shows "more than" this
/// number.
const PERFORMANCE_COUNT_MAX: usize = 60;

/// View model of the `event_card` macro.
pub(crate) struct EventCard {
    pub(crate) href: String,
    pub(crate) poster: ImageView,
    pub(crate) kind: String,
    pub(crate) title: String,
    pub(crate) when: Option<FormattedTime>,
    pub(crate) place: String,
    pub(crate) from: Option<String>,
    /// The fees per order, which `from` does not include.
    pub(crate) order_fees: Option<String>,
    /// The number of performances, or the reason the event is listed.
    pub(crate) note: String,
    /// The reason why nothing is on sale.
    pub(crate) sale_notice: Option<String>,
    /// Mean rating in tenths of a star: 10 to 50.
    pub(crate) stars: Option<u64>,
    pub(crate) is_promoted: bool,
}

impl EventCard {
    pub(crate) fn new(
        app: &App,
        catalog: &CatalogIndex,
        texts: Texts,
        listed: &ListedEvent,
        now_ms: u64,
    ) -> Self {
        Self::in_shop(app, catalog, &Shop::default(), texts, listed, now_ms)
    }

    pub(crate) fn in_shop(
        app: &App,
        catalog: &CatalogIndex,
        shop: &Shop,
        texts: Texts,
        listed: &ListedEvent,
        now_ms: u64,
    ) -> Self {
        let facts = &listed.event.facts;
        let next = listed.next.as_deref().map(|next| first_with_tickets(app, catalog, next, now_ms));
        let venue = next.and_then(|next| catalog.venue(next.venue));
        let showtimes = || catalog.listed_showtimes(listed.event.id, now_ms);
        let scheduled = showtimes().filter(|shown| shown.status == PerformanceStatus::Scheduled);
        let dates = scheduled.take(PERFORMANCE_COUNT_MAX + 1).count();
        let query = performance_query(catalog, next, now_ms);
        let note = match dates {
            0 if showtimes().next().is_none() => no_dates_note(catalog, texts, listed.event.id),
            // If all are canceled, the sale notice says so.
            0 | 1 => String::new(),
            dates if dates > PERFORMANCE_COUNT_MAX => texts.count("over-dates", PERFORMANCE_COUNT_MAX),
            dates => texts.count("dates", dates),
        };
        let spread = &app.replica.context().spread;
        let priced =
            next.and_then(|next| Some((next, spread.public_availability(next, now_ms).starting_price()?)));
        Self {
            href: format!("{}{query}", shop.event_path(catalog, &listed.event)),
            kind: type_label(texts, "kind", facts.kind.word()),
            title: facts.title.clone(),
            when: next.map(|next| {
                format_start(texts, next.schedule.starts_at_ms, &catalog.time_zone(next.venue), now_ms)
            }),
            place: venue.map_or_else(String::new, |venue| format_venue_and_city(&venue.facts)),
            from: priced.map(|(shown, amount)| texts.money(amount, shown.sale.currency)),
            order_fees: priced.and_then(|(shown, _amount)| order_fee_notice(texts, shown)),
            note,
            sale_notice: event_sale_notice(app, texts, listed.event.id, now_ms),
            poster: ImageView::poster(&listed.event),
            stars: catalog.rating(listed.event.id).mean().map(|mean| (mean * 10.0).round() as u64),
            is_promoted: listed.event.showcase.is_promoted,
        }
    }

    /// Builds a card for the event's next performance at any venue.
    pub(crate) fn from_event(
        app: &App,
        catalog: &CatalogIndex,
        texts: Texts,
        event: &Arc<Event>,
        now_ms: u64,
    ) -> Self {
        let listed = ListedEvent {
            event: Arc::clone(event),
            next: catalog.next_performance(event.id, now_ms).cloned(),
        };
        Self::new(app, catalog, texts, &listed, now_ms)
    }
}

/// Formats a venue with its city, unless the name already ends with the city.
pub(crate) fn format_venue_and_city(VenueDetails { name, city, .. }: &VenueDetails) -> String {
    if name.ends_with(city.as_str()) { name.clone() } else { format!("{name}, {city}") }
}

/// Returns `next` or, if it has no tickets left, the venue's first later performance that has. A sold-out opening night
/// must not make a whole run look sold out.
pub(crate) fn first_with_tickets<'c>(
    app: &App,
    catalog: &'c CatalogIndex,
    next: &'c Performance,
    now_ms: u64,
) -> &'c Performance {
    let spread = &app.replica.context().spread;
    let has_tickets = |shown: &Performance| !spread.public_availability(shown, now_ms).has_none_left();
    if has_tickets(next) {
        return next;
    }
    let later = catalog.showtimes_at(next.event, next.venue, next.schedule.starts_at_ms.max(now_ms));
    let mut later = later.take(PERFORMANCE_COUNT_MAX).map(Arc::as_ref);
    later.find(|shown| shown.status == PerformanceStatus::Scheduled && has_tickets(shown)).unwrap_or(next)
}

/// Returns the query string and fragment that open an event's page at the performance that a card shows. It is empty for the next
/// performance, where the page opens anyway.
pub(crate) fn performance_query(catalog: &CatalogIndex, shown: Option<&Performance>, now_ms: u64) -> String {
    let later = shown.filter(|shown| {
        catalog.next_performance(shown.event, now_ms).is_some_and(|first| first.id != shown.id)
    });
    later.map(|shown| format!("?at={}&date={}#linked-day", shown.venue, shown.id)).unwrap_or_default()
}

/// Returns the label of an event without upcoming performances.
pub(crate) fn no_dates_note(catalog: &CatalogIndex, texts: Texts, event: EventId) -> String {
    let has_ended = catalog.showtimes(event, 0).next().is_some();
    texts.t(if has_ended { "no-upcoming-dates" } else { "no-dates-yet" }).into_owned()
}
