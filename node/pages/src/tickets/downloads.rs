//! Booking downloads: the tickets and gift cards as PDF, and a calendar entry.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_http::App;
use marquee_http::extract::{CanonicalUrl, Id, Query};
use marquee_ledger::orders::order::Ticket;
use marquee_ledger::{Order, OrderId};
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_views::gift_cards::sold_cards::cards_pdf_response;
use marquee_views::tickets::calendar::{render_calendar_entry, render_orders_calendar};
use marquee_views::tickets::pdf::{PaperSizeQuery, orders_pdf_response};

use crate::orders::booking::access::OpenedPurchase;
use crate::orders::booking::load_visible_order;
use crate::site::page_context::PageContext;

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
    let number = RemoteRecords::none().booking_number(&app.selling, first)?;
    let document = render_orders_calendar(app, &orders, number, &front.0, |order| {
        format!("{}/bookings/{}", front.0, order.id)
    })?;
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
