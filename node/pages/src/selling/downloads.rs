//! Booking downloads: the tickets and gift cards as PDF, and a calendar entry.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use icalendar::{Calendar, Component, EventStatus};
use marquee_formats::calendar;
use marquee_http::api::display_text::format_seat_with_kind;
use marquee_http::extract::{CanonicalUrl, Id, Query};
use marquee_http::selling::sold_cards::cards_pdf_response;
use marquee_http::selling::ticket_pdf::{PaperSizeQuery, orders_pdf_response};
use marquee_http::{App, Problem};
use marquee_ledger::order::{Ticket, TicketStatus};
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::branding::Branding;
use marquee_services::selling::permissions::CallerCredentials;
use marquee_texts::{Language, Texts};

use crate::selling::booking::access::OpenedPurchase;
use crate::selling::booking::load_visible_order;
use crate::web::visit::PageContext;

/// Calendar entries are not translated.
const ENGLISH_TEXTS: Texts = Texts::for_language(Language::English);

/// Serves the tickets of a booking's page as PDF.
pub(crate) async fn download_tickets_pdf(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    Query(query): Query<PaperSizeQuery>,
) -> Result<Response, Problem> {
    let (orders, credentials) = dated_orders(&page_context, id)?;
    let query = query.with_local_paper();
    orders_pdf_response(&page_context.app, &orders, None, &credentials, &query, page_context.texts()).await
}

pub(crate) async fn download_cards_pdf(
    page_context: PageContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    cards_pdf_response(&page_context.app, &page_context.context(), id).await
}

/// Serves a calendar entry for each performance on a booking's page.
pub(crate) async fn download_calendar_entry(
    page_context: PageContext,
    front: CanonicalUrl,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let (orders, _credentials) = dated_orders(&page_context, id)?;
    let first = orders.first().ok_or_else(|| Problem::not_found("order"))?;
    let document =
        render_orders_calendar(app, &orders, &front.0, |order| format!("{}/bookings/{}", front.0, order.id))?;
    Ok(calendar_download(app, first, document))
}

/// Returns the orders for performances on a booking's page, by start time. The credentials are those for the oldest
/// order, which extend to the later ones.
fn dated_orders(page_context: &PageContext, id: OrderId) -> Result<(Vec<Order>, CallerCredentials), Problem> {
    let (stored, _role) = load_visible_order(page_context, id)?;
    let purchase = OpenedPurchase::load(page_context, &stored.order)?;
    let credentials = purchase.credentials(purchase.details.id);
    let dated = purchase.details.items.into_iter().filter(|item| item.date.is_some());
    let mut orders: Vec<Order> = dated.map(|item| item.order).collect();
    page_context.app.selling.sort_by_start(&mut orders);
    Ok((orders, credentials))
}

/// Serves a calendar entry for an order's performance that lists the seats of the `valid` tickets. `id` and
/// `page` identify the booking or ticket.
pub(crate) fn calendar_response<'t>(
    app: &App,
    order: &Order,
    valid: impl IntoIterator<Item = (usize, &'t Ticket)>,
    (id, page): (String, String),
    front: &CanonicalUrl,
) -> Result<Response, Problem> {
    let document = render_calendar_entry(app, order, valid, (id, page), &front.0)?;
    Ok(calendar_download(app, order, document))
}

fn calendar_download(app: &App, order: &Order, document: String) -> Response {
    let brand = Branding::for_performance(&app.selling, order.performance);
    let disposition = format!("attachment; filename=\"{}\"", brand.file_name("booking.ics"));
    let headers = [
        (header::CONTENT_TYPE, "text/calendar; charset=utf-8"),
        (header::CONTENT_DISPOSITION, disposition.as_str()),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    (headers, document).into_response()
}

/// Builds the iCalendar text for an order's performance, listing the seats of the `valid` tickets.
pub(crate) fn render_calendar_entry<'t>(
    app: &App,
    order: &Order,
    valid: impl IntoIterator<Item = (usize, &'t Ticket)>,
    (id, page): (String, String),
    front: &str,
) -> Result<String, Problem> {
    Ok(build_calendar(app, order, valid, (id, page), front)?.to_string())
}

/// Builds the iCalendar text with an entry for each order. `page` returns the URL of a booking.
pub(crate) fn render_orders_calendar(
    app: &App,
    orders: &[Order],
    front: &str,
    page: impl Fn(&Order) -> String,
) -> Result<String, Problem> {
    let mut calendars = orders.iter().map(|order| {
        build_calendar(app, order, order.valid_tickets(), (order.id.to_string(), page(order)), front)
    });
    let mut document = calendars.next().ok_or_else(|| Problem::not_found("ticket"))??;
    for other in calendars {
        document.append(&mut other?);
    }
    Ok(document.to_string())
}

fn build_calendar<'t>(
    app: &App,
    order: &Order,
    valid: impl IntoIterator<Item = (usize, &'t Ticket)>,
    (id, page): (String, String),
    front: &str,
) -> Result<Calendar, Problem> {
    let showing = app
        .selling
        .performance_details_or_draft(order.performance)
        .filter(|details| !details.is_undated())
        .ok_or_else(|| Problem::not_found("order"))?;
    let hall = app.selling.seat_map(&showing.performance)?;
    let places: Vec<_> = valid
        .into_iter()
        .map(|(_index, ticket)| format_seat_with_kind(ENGLISH_TEXTS, &hall, ticket.place.place))
        .collect();
    let brand = Branding::for_event(&app.selling, &showing.event);
    let organizer = brand.seller.map(|_id| format!("\nOrganizer: {}", brand.name)).unwrap_or_default();
    let catalog = app.replica.catalog_cache().read();
    let mut entry = calendar::to_calendar_entry(&catalog, &showing.event, &showing.performance, front);
    entry.uid(&id).url(&page);
    // The entry lists seats, so each transfer and cancellation of a ticket raises its `SEQUENCE` too.
    let changes = order.tickets.iter().map(|ticket| {
        ticket.code_changes().saturating_add(u32::from(ticket.status == TicketStatus::Cancelled))
    });
    let sequence = changes.fold(entry.get_sequence().unwrap_or(0), u32::saturating_add);
    entry.sequence(sequence);
    if places.is_empty() {
        entry.status(EventStatus::Cancelled);
    }
    let named = if id == order.id.to_string() {
        format!("Booking {}", BookingNumber::from(order.id))
    } else {
        format!("Ticket {id}")
    };
    entry.description(&format!("{}\n{named}{organizer}", places.join("\n")));
    let mut document = calendar::new_calendar(&showing.event.facts.title);
    document.push(entry.done());
    Ok(document)
}
