//! `/organizer/performances/{id}/orders` and `/organizer/events/{id}/orders`: order lists and order search.

use askama::Template;
use axum::response::Response;
use marquee_cluster::reports::order_search::{Keywords, OrderCursor, OrderSearchPage};
use marquee_http::Problem;
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{EventId, Order, OrderId, PerformanceId, TicketId};
use marquee_services::selling::order_view::OrderView;
use marquee_texts::FormattedTime;
use serde::Deserialize;

use super::super::web::visit::{NavItem, PageContext, PageLayout, redirect_to};
use super::access::OrganizerContext;
use super::localizer::Localizer;
use super::view_models::{Badge, Breadcrumb};

/// Orders per page.
const PAGE_SIZE: usize = 50;

#[derive(Template)]
#[template(path = "organizer/orders.html")]
struct OrdersPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    here: String,
    words: String,
    rows: Vec<OrderListRow>,
    next: Option<String>,
    /// Whether each row shows its performance.
    with_dates: bool,
    /// Whether exports are available.
    has_table: bool,
    /// Whether results may be incomplete, because only performances close to today were searched.
    is_partial: bool,
}

struct OrderListRow {
    href: String,
    number: String,
    placed: FormattedTime,
    buyer: String,
    email: String,
    tickets: String,
    total: String,
    status: Badge,
    date: Option<FormattedTime>,
}

/// The search query.
#[derive(Debug, Default, Deserialize)]
pub(super) struct OrderSearchBoxQuery {
    #[serde(default)]
    q: String,
}

/// Finds any order by its number, or searches the organizer's events by name, e-mail address or seat.
pub(super) async fn search_orders(
    visit: PageContext,
    Query(OrderSearchBoxQuery { q }): Query<OrderSearchBoxQuery>,
) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize(visit)?;
    match resolve_order_number(&desk, &q).await? {
        Some(order) => Ok(redirect_to(&format!("/organizer/orders/{order}"))),
        None => {
            let owner = desk.grant.organization.owner();
            let mut found =
                desk.visit.app.selling.search_orders(&q, (!desk.is_operator()).then_some(owner)).await;
            found.orders.retain(|order| desk.grant.covers(owner, Some(order.performance.partition())));
            let page = OrdersPage {
                frame: desk.visit.layout(NavItem::Organize),
                trail: vec![Breadcrumb::dashboard(&desk.say)],
                heading: desk.say.t("org-order-search"),
                lead: desk.say.t("org-order-search-words"),
                here: "/organizer/orders".to_owned(),
                words: q,
                rows: found.orders.iter().map(|order| OrderListRow::new(&desk, order, true)).collect(),
                next: None,
                with_dates: true,
                has_table: false,
                is_partial: found.is_partial,
            };
            desk.visit.render(&page)
        }
    }
}

/// Resolves a booking number, order id or ticket id to an order id.
async fn resolve_order_number(desk: &OrganizerContext, text: &str) -> Result<Option<OrderId>, Problem> {
    if let Ok(number) = text.parse() {
        return Ok(desk.visit.app.selling.find_by_booking_number(number).await?);
    }
    let text = text.trim().to_ascii_lowercase();
    let ticket = || text.parse::<TicketId>().ok().map(TicketId::order);
    Ok(text.parse().ok().or_else(ticket))
}

/// Lists the orders of a performance.
pub(super) async fn list_performance_orders(
    visit: PageContext,
    Id(id): Id<PerformanceId>,
    Query(OrderSearchBoxQuery { q }): Query<OrderSearchBoxQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize(visit)?;
    let details = desk.load_performance(id)?;
    if let Some(order) = resolve_order_number(&desk, &q).await? {
        return Ok(redirect_to(&format!("/organizer/orders/{order}")));
    }
    let cursor = page.decode_cursor::<OrderCursor>()?;
    let selling = &desk.visit.app.selling;
    let found = selling.orders_of_performance(id, cursor, Keywords::new(&q), PAGE_SIZE).await?;
    let say = &desk.say;
    let event = &details.event;
    let here = format!("/organizer/performances/{id}");
    let when = say.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let trail = Breadcrumb::performance_trail(say, &details, &when);
    let lead = format!("{}, {}", event.facts.title, when.text);
    let page = build_page(&desk, &found, trail, lead, format!("{here}/orders"), q, false);
    desk.visit.render(&page)
}

/// Lists the orders of an event, grouped by performance.
pub(super) async fn list_event_orders(
    visit: PageContext,
    Id(id): Id<EventId>,
    Query(OrderSearchBoxQuery { q }): Query<OrderSearchBoxQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize(visit)?;
    let event = desk.load_event(id)?;
    if let Some(order) = resolve_order_number(&desk, &q).await? {
        return Ok(redirect_to(&format!("/organizer/orders/{order}")));
    }
    let cursor = page.decode_cursor::<OrderCursor>()?;
    let found = desk.visit.app.selling.orders_of_event(id, cursor, Keywords::new(&q), PAGE_SIZE).await?;
    let here = format!("/organizer/events/{id}");
    let title = event.facts.title.clone();
    let trail = vec![Breadcrumb::dashboard(&desk.say), Breadcrumb::new(here.clone(), title.clone())];
    let page = build_page(&desk, &found, trail, title, format!("{here}/orders"), q, true);
    desk.visit.render(&page)
}

fn build_page(
    desk: &OrganizerContext,
    found: &OrderSearchPage,
    trail: Vec<Breadcrumb>,
    lead: String,
    here: String,
    words: String,
    with_dates: bool,
) -> OrdersPage {
    let next = found.next.and_then(encode_cursor);
    OrdersPage {
        frame: desk.visit.layout(NavItem::Organize),
        trail,
        heading: desk.say.t("org-orders"),
        lead,
        next: next.map(|cursor| {
            let mut query = form_urlencoded::Serializer::new(String::new());
            format!("{here}?{}", query.append_pair("q", &words).append_pair("cursor", &cursor).finish())
        }),
        here,
        words,
        rows: found.orders.iter().map(|order| OrderListRow::new(desk, order, with_dates)).collect(),
        with_dates,
        has_table: true,
        is_partial: false,
    }
}

impl OrderListRow {
    fn new(desk: &OrganizerContext, order: &Order, with_date: bool) -> Self {
        let say = &desk.say;
        let (zone, starts_at_ms) = {
            let catalog = desk.visit.app.replica.catalog_cache().read();
            let performance = catalog.performance(order.performance);
            let zone = performance.map_or(jiff::tz::TimeZone::UTC, |known| catalog.time_zone(known.venue));
            (zone, performance.map(|known| known.schedule.starts_at_ms))
        };
        Self {
            href: format!("/organizer/orders/{}", order.id),
            number: order.id.to_string(),
            placed: say.format_time(order.placed_at_ms, &zone),
            buyer: if order.is_paid_at_counter() && order.buyer.name.is_empty() {
                say.t("counter-customer")
            } else {
                order.buyer.name.clone()
            },
            email: order.buyer.email.clone(),
            tickets: say.format_number(OrderView::new(order).ticket_count as u64),
            total: say.format_money(OrderView::new(order).current_total, order.currency),
            status: order_badge(say, order),
            date: starts_at_ms.filter(|_at| with_date).map(|at_ms| say.format_time(at_ms, &zone)),
        }
    }
}

/// Returns the status badge of an order for its seller.
pub(super) fn order_badge(say: &Localizer, order: &Order) -> Badge {
    let (key, name, kind) = match order.status {
        OrderStatus::AwaitingPayment => ("awaiting_payment", say.t("org-order-awaiting"), "warn"),
        OrderStatus::Lapsed => ("lapsed", say.t("org-order-lapsed"), "warn"),
        OrderStatus::Booked if order.receivable() > 0 => {
            ("unpaid_invoice", say.t("balances-invoice"), "warn")
        }
        OrderStatus::Booked if order.is_comp() => ("comp", say.t("comps-badge"), "good"),
        OrderStatus::Declined if order.has_missed_transfer() => {
            ("declined", say.t("bank-transfer-ended"), "bad")
        }
        OrderStatus::Booked => ("booked", say.t("org-order-booked"), "good"),
        OrderStatus::Declined => ("declined", say.t("org-order-declined"), "bad"),
        OrderStatus::Unfulfilled => ("unfulfilled", say.t("org-order-unfulfilled"), "bad"),
        OrderStatus::Cancelled if OrderView::new(order).is_exchanged => {
            ("exchanged", say.t("exchange-status"), "")
        }
        OrderStatus::Cancelled => ("cancelled", say.t("org-order-cancelled"), "bad"),
    };
    Badge { key, name, kind }
}
