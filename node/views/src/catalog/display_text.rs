//! Localized display text for seats, halls and refund policies, used on pages and in print.

use marquee_ledger::catalog::layout::SeatKind;
use marquee_ledger::command::{PricedSeat, SeatOrArea};
use marquee_ledger::{Order, OrderKind};
use marquee_services::catalog::hall::{HallMap, SeatLabel};
use marquee_services::organizations::seller_branding::Brand;
use marquee_services::sales::{LegalSeller, PerformanceDetails};
use marquee_state::catalog::entity::{Performance, TermsOfSale, VenueDetails};
use marquee_texts::{FormattedTime, Language, Texts};

use crate::packages::pass_wording::pass_key;

/// A line item: one seat or general-admission ticket with its price.
pub struct LineItem {
    /// The seat or area.
    pub place: String,
    /// Concession, price category, and any wheelchair space, companion seat or restricted view. A category that has
    /// the name of the area is left out.
    pub kind: String,
    /// The formatted price.
    pub price: String,
}

/// Formats a priced seat as a line item.
pub fn format_line_item(texts: Texts, hall: &HallMap, sale: &TermsOfSale, priced: &PricedSeat) -> LineItem {
    let concession = sale.concessions.get(usize::from(priced.concession));
    let concession = concession.map_or_else(String::new, |key| texts.word("concession", key));
    let place = format_seat(texts, hall, priced.place);
    let none = String::new();
    let category = hall.map.categories.get(usize::from(priced.category)).map(|category| &category.name);
    let category = category.filter(|name| **name != place).unwrap_or(&none);
    let seat_kind = format_seat_kind(texts, hall, priced.place).unwrap_or_default();
    LineItem {
        place,
        kind: [&concession, category, &seat_kind, &restricted_view_notice(texts, hall, priced.place)]
            .into_iter()
            .filter(|words| !words.is_empty())
            .map(String::as_str)
            .collect::<Vec<_>>()
            .join(", "),
        price: texts.money(priced.price, sale.currency),
    }
}

/// Adds a ticket's attendee to its `label`. Nothing else tells two standing tickets of one type apart.
#[must_use]
pub fn with_attendee(label: &str, attendee: Option<&str>) -> String {
    attendee.map_or_else(|| label.to_owned(), |attendee| format!("{label} · {attendee}"))
}

/// Returns the warning for the tickets and e-mails of an order that going live will delete. Imported orders stay.
#[must_use]
pub(crate) fn test_sale_notice(app: &marquee_http::App, texts: Texts, order: &Order) -> Option<String> {
    let is_test = app.is_test_mode() && !order.is_imported();
    is_test.then(|| texts.t("test-mode-sale").into_owned())
}

/// Formats an organization's legal name, street address, tax number and contact on one line.
#[must_use]
pub(crate) fn format_legal_details(texts: Texts, brand: &Brand) -> String {
    let profile = brand.profile();
    let parts = [
        texts.with("brand-organizer", "name", brand.legal_name()),
        profile.street_address.clone(),
        if profile.tax_number.is_empty() {
            String::new()
        } else {
            texts.with("brand-tax-number", "number", &profile.tax_number)
        },
        profile.contact_email.clone(),
        profile.contact_phone.clone(),
    ];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" · ")
}

/// Formats the legal seller's name and details on one line.
#[must_use]
pub(crate) fn format_legal_seller(texts: Texts, seller: &LegalSeller) -> String {
    let mut parts = vec![texts.with2("labeled-value", "label", texts.t("seller"), "value", &seller.name)];
    parts.extend(seller.street_address.lines().map(str::to_owned));
    if !seller.tax_number.is_empty() {
        parts.push(texts.with("brand-tax-number", "number", &seller.tax_number));
    }
    parts.extend([seller.email.clone(), seller.phone.clone()]);
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}

/// Returns the restricted-view notice, or an empty string if the view is not restricted.
fn restricted_view_notice(texts: Texts, hall: &HallMap, place: SeatOrArea) -> String {
    let is_restricted = match place {
        SeatOrArea::Seat(seat) => hall.seat(seat).is_some_and(|seat| seat.flags.is_restricted()),
        SeatOrArea::Area(_area) => false,
    };
    if is_restricted { texts.t("seat-is-restricted").into_owned() } else { String::new() }
}

fn format_seat_kind(texts: Texts, hall: &HallMap, place: SeatOrArea) -> Option<String> {
    hall.seat_kind(place).map(|kind| texts.word("seat-is", kind))
}

/// Formats a ticket's seat where its [`LineItem::kind`] is not shown: `Stalls, row C, seat 12 (wheelchair space)`.
pub fn format_seat_with_kind(texts: Texts, hall: &HallMap, place: SeatOrArea) -> String {
    let seat = format_seat(texts, hall, place);
    match format_seat_kind(texts, hall, place) {
        Some(kind) => format!("{seat} ({kind})"),
        None => seat,
    }
}

/// Formats a seat as `Stalls, row C, seat 12` or `Room, Table 1, seat 2`, or returns the area's name. To name a ticket,
/// use [`format_seat_with_kind`] or [`format_line_item`].
pub fn format_seat(texts: Texts, hall: &HallMap, place: SeatOrArea) -> String {
    match place {
        SeatOrArea::Seat(seat) => hall.seat(seat).map_or_else(String::new, |seat| {
            let (key, row) = seat.table.map_or(("seat-words", seat.row), |table| ("table-seat-place", table));
            texts.with3(key, ("section", seat.section), ("row", row), ("seat", seat.number))
        }),
        SeatOrArea::Area(area) => {
            hall.area(area).map_or_else(String::new, |(area, _section)| area.name.clone())
        }
    }
}

/// Returns the section, the row or table, and the seat number, each with the text key of its label on a
/// ticket. The number of a wheelchair space or companion seat is labeled as such.
pub const fn seat_label_parts(seat: SeatLabel<'_>) -> [(&'static str, &str); 3] {
    let row = match seat.table {
        Some(table) => ("printed-table", table),
        None => ("printed-row", seat.row),
    };
    let number_key = match seat.flags.kind() {
        SeatKind::Accessible => "wheelchair-space",
        SeatKind::Companion => "companion-seat",
        SeatKind::Standard if seat.table.is_some() => "printed-chair",
        SeatKind::Standard => "printed-seat",
    };
    [("printed-section", seat.section), row, (number_key, seat.number)]
}

/// Returns a map link for directions to the venue.
pub fn directions_url(facts: &VenueDetails) -> String {
    // Search by street address, because the coordinates may be only the center of the postal code.
    let first = if facts.address.is_empty() { &facts.name } else { &facts.address };
    let place = [first.as_str(), facts.city.as_str(), facts.country.as_str()].join(", ");
    let query: String = form_urlencoded::byte_serialize(place.as_bytes()).collect();
    format!("https://www.openstreetmap.org/search?query={query}")
}

/// Formats a refund policy as a sentence.
pub fn format_refund_policy(
    texts: Texts,
    share_basis_points: u16,
    until: &FormattedTime,
    is_open: bool,
) -> String {
    if share_basis_points == 0 || !is_open {
        return texts.t("no-refund").into_owned();
    }
    texts.with2("refund-until", "until", &until.text, "share", texts.percentage(share_basis_points))
}

/// Formats the cancellation terms of tickets that cost nothing as a sentence.
pub fn format_free_order_terms(texts: Texts, until: &FormattedTime, is_open: bool) -> String {
    if is_open {
        texts.with("free-cancel-until", "until", &until.text)
    } else {
        texts.t("free-cancel-over").into_owned()
    }
}

/// Formats the refund terms that currently apply to an order as a sentence.
pub fn format_order_refund_terms(
    texts: Texts,
    order: &Order,
    when: impl Fn(u64) -> FormattedTime,
    now_ms: u64,
) -> String {
    if order.kind() == OrderKind::GiftCardSale {
        return texts.t("card-sale-refund-terms").into_owned();
    }
    if now_ms < order.whole_until_ms && !order.is_free_of_charge() {
        let key = if order.has_online_terms() { "refund-after-move" } else { "counter-refund-after-move" };
        return texts.with(key, "until", when(order.whole_until_ms).text);
    }
    if !order.has_online_terms() {
        return texts.t("counter-policy").into_owned();
    }
    if order.is_package() {
        let is_standing =
            order.tickets.iter().all(|ticket| matches!(ticket.place.place, SeatOrArea::Area(_)));
        return texts.t(pass_key("season-terms", is_standing)).into_owned();
    }
    let is_open = order.cancel_until_ms > now_ms;
    if order.is_free_of_charge() {
        return format_free_order_terms(texts, &when(order.cancel_until_ms), is_open);
    }
    format_refund_policy(texts, order.refund_policy.share_basis_points, &when(order.cancel_until_ms), is_open)
}

/// Formats the door time, if there is one: `Doors open at 6:30 PM.` If the start is on another date, names the weekday.
pub fn format_door_time(texts: Texts, showing: &PerformanceDetails) -> Option<String> {
    let schedule = &showing.performance.schedule;
    let doors = texts.format_time(schedule.doors_at_ms?, &showing.zone, 0);
    let is_same_date = doors.date == texts.format_time(schedule.starts_at_ms, &showing.zone, 0).date;
    let time = if is_same_date { doors.time } else { format!("{} ({})", doors.time, doors.weekday) };
    Some(texts.with("doors-open-at", "time", time))
}

/// Lists the performance's formats, such as `3D, Original version`. Empty for most performances.
pub(crate) fn presentation_formats_text(texts: Texts, performance: &Performance) -> String {
    performance
        .formats
        .iter()
        .map(|format| texts.word("format", format.word()))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Returns the title with the performance's formats: `Metropolis (3D)`.
pub fn title_with_formats(texts: Texts, showing: &PerformanceDetails) -> String {
    let title = &showing.event.facts.title;
    let formats = presentation_formats_text(texts, &showing.performance);
    if formats.is_empty() { title.clone() } else { format!("{title} ({formats})") }
}

/// Formats the venue as `Music Hall, Cleveland`.
pub fn format_venue(showing: &PerformanceDetails) -> String {
    format!("{}, {}", showing.venue.facts.name, showing.venue.facts.city)
}

/// Returns the hall's name, or an empty string if it adds nothing to the venue's name.
pub fn distinct_hall_name(showing: &PerformanceDetails) -> String {
    let name = &showing.hall.name;
    if is_distinct_hall(&showing.venue.facts.name, name) { name.clone() } else { String::new() }
}

/// Formats the names of a venue and a hall as `Music Hall, Studio`, without a hall name that adds nothing.
#[must_use]
pub fn format_venue_and_hall(venue: &str, hall: &str) -> String {
    if is_distinct_hall(venue, hall) { format!("{venue}, {hall}") } else { venue.to_owned() }
}

/// A hall that was created with an event is named after its only area, which the tickets show already.
fn is_distinct_hall(venue: &str, hall: &str) -> bool {
    /// The German name of such a hall up to version 0.1.1.
    const EARLIER_DEFAULT: &str = "Stehplatz";
    let is_default = |language| Texts::for_language(language).t("form-standing-area") == hall;
    hall != venue && hall != EARLIER_DEFAULT && !Language::ALL.into_iter().any(is_default)
}
