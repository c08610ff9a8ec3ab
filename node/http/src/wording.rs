//! Places, halls and refund policies as people read them, on pages and on paper.

use marquee_ledger::Order;
use marquee_ledger::command::{Place, PricedPlace};
use marquee_services::selling::Showing;
use marquee_services::selling::hall::{HallMap, SeatLabel};
use marquee_state::catalog::entity::{Performance, Sale, VenueFacts};
use marquee_texts::{Texts, When};

/// A place and what it costs.
pub struct Line {
    /// Where it is.
    pub place: String,
    /// Concession, price category, and what to know of the view.
    pub kind: String,
    /// What it costs.
    pub price: String,
}

/// A place in words, with what it costs.
pub fn line(texts: Texts, hall: &HallMap, sale: &Sale, priced: &PricedPlace) -> Line {
    let concession = sale.concessions.get(usize::from(priced.concession));
    let concession = concession.map_or_else(String::new, |key| texts.word("concession", key));
    let none = String::new();
    let category =
        hall.map.categories.get(usize::from(priced.category)).map_or(&none, |category| &category.name);
    Line {
        place: place_words(texts, hall, priced.place),
        kind: [&concession, category, &view_words(texts, hall, priced.place)]
            .into_iter()
            .filter(|words| !words.is_empty())
            .map(String::as_str)
            .collect::<Vec<_>>()
            .join(", "),
        price: texts.money(priced.price, sale.currency),
    }
}

/// What one should know of the view before one pays; empty for most places.
fn view_words(texts: Texts, hall: &HallMap, place: Place) -> String {
    let is_restricted = match place {
        Place::Seat(seat) => hall.seat(seat).is_some_and(|seat| seat.flags.is_restricted()),
        Place::Area(_area) => false,
    };
    if is_restricted { texts.t("seat-is-restricted").into_owned() } else { String::new() }
}

/// `Stalls, row C, seat 12`, `Room, Table 1, seat 2`, or an area's name.
pub fn place_words(texts: Texts, hall: &HallMap, place: Place) -> String {
    match place {
        Place::Seat(seat) => hall.seat(seat).map_or_else(String::new, |seat| {
            let (key, row) = seat.table.map_or(("seat-words", seat.row), |table| ("table-seat-place", table));
            texts.with3(key, ("section", seat.section), ("row", row), ("seat", seat.number))
        }),
        Place::Area(area) => hall.area(area).map_or_else(String::new, |(area, _section)| area.name.clone()),
    }
}

/// Section, row or table, and seat as a ticket lists them: each with the key of its heading.
pub const fn seat_parts(seat: SeatLabel<'_>) -> [(&'static str, &str); 3] {
    let section = ("printed-section", seat.section);
    match seat.table {
        Some(table) => [section, ("printed-table", table), ("printed-chair", seat.number)],
        None => [section, ("printed-row", seat.row), ("printed-seat", seat.number)],
    }
}

/// A map with the venue on it, from where one gets directions.
pub fn map_link(facts: &VenueFacts) -> String {
    // Its point may be no more than the middle of its postal code; the address leads to the door.
    let first = if facts.address.is_empty() { &facts.name } else { &facts.address };
    let place = [first.as_str(), facts.city.as_str(), facts.country.as_str()].join(", ");
    let query: String = form_urlencoded::byte_serialize(place.as_bytes()).collect();
    format!("https://www.openstreetmap.org/search?query={query}")
}

/// A refund policy in a sentence.
pub fn refund_words(texts: Texts, share_basis_points: u16, until: &When, is_open: bool) -> String {
    if share_basis_points == 0 || !is_open {
        return texts.t("no-refund").into_owned();
    }
    texts.with2("refund-until", "until", &until.text, "share", texts.share(share_basis_points))
}

/// What the buyer gets back of an order just now, in a sentence.
pub fn refund_words_of(texts: Texts, order: &Order, when: impl Fn(u64) -> When, now_ms: u64) -> String {
    if now_ms < order.whole_until_ms {
        return texts.with("refund-after-move", "until", when(order.whole_until_ms).text);
    }
    if order.is_paid_at_counter() {
        return texts.t("counter-policy").into_owned();
    }
    let is_open = order.cancel_until_ms > now_ms;
    refund_words(texts, order.refund_policy.share_basis_points, &when(order.cancel_until_ms), is_open)
}

/// When the doors open, if that is known: `Doors open at 6:30 PM.`
pub fn doors_words(texts: Texts, showing: &Showing) -> Option<String> {
    let doors_at_ms = showing.performance.schedule.doors_at_ms?;
    Some(texts.with("doors-open-at", "time", texts.when(doors_at_ms, &showing.zone, 0).time))
}

/// `3D, Original version`; empty for most performances.
pub fn format_words(texts: Texts, performance: &Performance) -> String {
    performance
        .formats
        .iter()
        .map(|format| texts.word("format", format.word()))
        .collect::<Vec<_>>()
        .join(", ")
}

/// The title with the version that is shown: `Metropolis (3D)`.
pub fn title_words(texts: Texts, showing: &Showing) -> String {
    let (title, formats) = (&showing.event.facts.title, format_words(texts, &showing.performance));
    if formats.is_empty() { title.clone() } else { format!("{title} ({formats})") }
}

/// `Music Hall, Cleveland`
pub fn venue_words(showing: &Showing) -> String {
    format!("{}, {}", showing.venue.facts.name, showing.venue.facts.city)
}

/// The hall's name, if it says more than the venue's.
pub fn hall_words(showing: &Showing) -> String {
    let name = &showing.hall.name;
    if *name == showing.venue.facts.name { String::new() } else { name.clone() }
}
