//! Booking downloads: the tickets as PDF, and a calendar entry.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use icalendar::{Component, EventStatus};
use marquee_formats::calendar;
use marquee_http::extract::{Id, Query, Storefront};
use marquee_http::printing::{PaperQuery, pdf};
use marquee_http::wording::place_words;
use marquee_http::{App, Problem};
use marquee_ledger::order::Ticket;
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_texts::{Language, Texts};

use super::booking::order_of;
use super::visit::Visit;

/// Calendar entries are not translated.
const ENGLISH: Texts = Texts::of(Language::English);

/// Serves a booking's tickets as PDF.
pub(super) async fn tickets(
    visit: Visit,
    Id(id): Id<OrderId>,
    Query(query): Query<PaperQuery>,
) -> Result<Response, Problem> {
    let (proved, _standing) = order_of(&visit, id)?;
    pdf(&visit.app, &proved.order, None, &visit.asker(), &query, visit.texts()).await
}

/// Serves the calendar entry of a booking.
pub(super) async fn entry(visit: Visit, front: Storefront, Id(id): Id<OrderId>) -> Result<Response, Problem> {
    let (proved, _standing) = order_of(&visit, id)?;
    let named = (id.to_string(), format!("{}/bookings/{id}", front.0));
    let valid = proved.order.valid_tickets();
    calendar_of(&visit.app, &proved.order, valid, named, &front)
}

/// Serves a calendar entry for an order's performance that lists the seats of the `valid` tickets. `id` and
/// `page` identify the booking or ticket.
pub(super) fn calendar_of<'t>(
    app: &App,
    order: &Order,
    valid: impl IntoIterator<Item = (usize, &'t Ticket)>,
    (id, page): (String, String),
    front: &Storefront,
) -> Result<Response, Problem> {
    let document = calendar_text(app, order, valid, (id, page), &front.0)?;
    let headers = [
        (header::CONTENT_TYPE, "text/calendar; charset=utf-8"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"marquee-booking.ics\""),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    Ok((headers, document).into_response())
}

/// Builds the iCalendar text for an order's performance, listing the seats of the `valid` tickets.
pub(super) fn calendar_text<'t>(
    app: &App,
    order: &Order,
    valid: impl IntoIterator<Item = (usize, &'t Ticket)>,
    (id, page): (String, String),
    front: &str,
) -> Result<String, Problem> {
    let showing =
        app.selling.showing_or_draft(order.performance).ok_or_else(|| Problem::not_found("order"))?;
    let hall = app.selling.map_of(&showing.performance)?;
    let places: Vec<_> =
        valid.into_iter().map(|(_index, ticket)| place_words(ENGLISH, &hall, ticket.place.place)).collect();
    let catalog = app.replica.catalog_copy().read();
    let mut entry = calendar::entry(&catalog, &showing.event, &showing.performance, front);
    entry.uid(&id).url(&page);
    if places.is_empty() {
        entry.status(EventStatus::Cancelled);
    }
    let named = if id == order.id.to_string() {
        format!("Booking {}", BookingNumber::from(order.id))
    } else {
        format!("Ticket {id}")
    };
    entry.description(&format!("{}\n{named}", places.join("\n")));
    let mut document = calendar::begin(&showing.event.facts.title);
    document.push(entry.done());
    Ok(document.to_string())
}
