//! `/organizer/performances/{id}/orders` and `/organizer/events/{id}/orders`: order lists and order search.

use askama::Template;
use axum::response::Response;
use marquee_cluster::reports::order_search::{Keywords, OrderCursor, OrderSearchPage};
use marquee_http::Problem;
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{EventId, Order, OrderId, PerformanceId};
use marquee_services::selling::order_view::OrderView;
use marquee_services::support::parse_order_reference;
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
    page_context: PageContext,
    Query(OrderSearchBoxQuery { q }): Query<OrderSearchBoxQuery>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    match resolve_order_number(&organizer, &q).await? {
        Some(order) => Ok(redirect_to(&format!("/organizer/orders/{order}"))),
        None => {
            let owner = organizer.grant.organization.owner();
            let mut found = organizer
                .page_context
                .app
                .selling
                .search_orders(&q, (!organizer.is_operator()).then_some(owner))
                .await;
            found.orders.retain(|order| organizer.grant.covers(owner, Some(order.performance.partition())));
            let page = OrdersPage {
                frame: organizer.page_context.layout(NavItem::Organize),
                trail: vec![Breadcrumb::dashboard(&organizer.localizer)],
                heading: organizer.localizer.t("org-order-search"),
                lead: organizer.localizer.t("org-order-search-words"),
                here: "/organizer/orders".to_owned(),
                words: q,
                rows: found.orders.iter().map(|order| OrderListRow::new(&organizer, order, true)).collect(),
                next: None,
                with_dates: true,
                has_table: false,
                is_partial: found.is_partial,
            };
            organizer.page_context.render(&page)
        }
    }
}

/// Resolves a booking number, order id or ticket id to an order id.
async fn resolve_order_number(organizer: &OrganizerContext, text: &str) -> Result<Option<OrderId>, Problem> {
    if let Ok(number) = text.parse() {
        return Ok(organizer.page_context.app.selling.find_by_booking_number(number).await?);
    }
    Ok(parse_order_reference(text))
}

/// Lists the orders of a performance.
pub(super) async fn list_performance_orders(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    Query(OrderSearchBoxQuery { q }): Query<OrderSearchBoxQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let details = organizer.load_performance(id)?;
    if let Some(order) = resolve_order_number(&organizer, &q).await? {
        return Ok(redirect_to(&format!("/organizer/orders/{order}")));
    }
    let cursor = page.decode_cursor::<OrderCursor>()?;
    let selling = &organizer.page_context.app.selling;
    let found = selling.orders_of_performance(id, cursor, Keywords::new(&q), PAGE_SIZE).await?;
    let localizer = &organizer.localizer;
    let event = &details.event;
    let here = format!("/organizer/performances/{id}");
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let trail = Breadcrumb::performance_trail(localizer, &details, &when);
    let lead = format!("{}, {}", event.facts.title, when.text);
    let page = build_page(&organizer, &found, trail, lead, format!("{here}/orders"), q, false);
    organizer.page_context.render(&page)
}

/// Lists the orders of an event, grouped by performance.
pub(super) async fn list_event_orders(
    page_context: PageContext,
    Id(id): Id<EventId>,
    Query(OrderSearchBoxQuery { q }): Query<OrderSearchBoxQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let event = organizer.load_event(id)?;
    if let Some(order) = resolve_order_number(&organizer, &q).await? {
        return Ok(redirect_to(&format!("/organizer/orders/{order}")));
    }
    let cursor = page.decode_cursor::<OrderCursor>()?;
    let found =
        organizer.page_context.app.selling.orders_of_event(id, cursor, Keywords::new(&q), PAGE_SIZE).await?;
    let here = format!("/organizer/events/{id}");
    let title = event.facts.title.clone();
    let trail =
        vec![Breadcrumb::dashboard(&organizer.localizer), Breadcrumb::new(here.clone(), title.clone())];
    let page = build_page(&organizer, &found, trail, title, format!("{here}/orders"), q, true);
    organizer.page_context.render(&page)
}

fn build_page(
    organizer: &OrganizerContext,
    found: &OrderSearchPage,
    trail: Vec<Breadcrumb>,
    lead: String,
    here: String,
    words: String,
    with_dates: bool,
) -> OrdersPage {
    let next = found.next.and_then(encode_cursor);
    OrdersPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        trail,
        heading: organizer.localizer.t("org-orders"),
        lead,
        next: next.map(|cursor| {
            let mut query = form_urlencoded::Serializer::new(String::new());
            format!("{here}?{}", query.append_pair("q", &words).append_pair("cursor", &cursor).finish())
        }),
        here,
        words,
        rows: found.orders.iter().map(|order| OrderListRow::new(organizer, order, with_dates)).collect(),
        with_dates,
        has_table: true,
        is_partial: false,
    }
}

impl OrderListRow {
    fn new(organizer: &OrganizerContext, order: &Order, with_date: bool) -> Self {
        let localizer = &organizer.localizer;
        let (zone, starts_at_ms) = {
            let catalog = organizer.page_context.app.replica.catalog_cache().read();
            let performance = catalog.performance(order.performance);
            let zone = performance.map_or(jiff::tz::TimeZone::UTC, |known| catalog.time_zone(known.venue));
            (zone, performance.map(|known| known.schedule.starts_at_ms))
        };
        Self {
            href: format!("/organizer/orders/{}", order.id),
            number: order.id.to_string(),
            placed: localizer.format_time(order.placed_at_ms, &zone),
            buyer: if order.is_paid_at_counter() && order.buyer.name.is_empty() {
                localizer.t("counter-customer")
            } else {
                order.buyer.name.clone()
            },
            email: order.buyer.email.clone(),
            tickets: localizer.format_number(OrderView::new(order).ticket_count as u64),
            total: localizer.format_money(OrderView::new(order).current_total, order.currency),
            status: order_badge(localizer, order),
            date: starts_at_ms.filter(|_at| with_date).map(|at_ms| localizer.format_time(at_ms, &zone)),
        }
    }
}

/// Returns the status badge of an order for its seller.
pub(super) fn order_badge(localizer: &Localizer, order: &Order) -> Badge {
    let (key, name, kind) = match order.status {
        OrderStatus::AwaitingPayment => ("awaiting_payment", localizer.t("org-order-awaiting"), "warn"),
        OrderStatus::Lapsed => ("lapsed", localizer.t("org-order-lapsed"), "warn"),
        OrderStatus::Booked if order.receivable() > 0 => {
            ("unpaid_invoice", localizer.t("balances-invoice"), "warn")
        }
        OrderStatus::Booked if order.is_comp() => ("comp", localizer.t("comps-badge"), "good"),
        OrderStatus::Declined if order.has_missed_transfer() => {
            ("declined", localizer.t("bank-transfer-ended"), "bad")
        }
        OrderStatus::Booked => ("booked", localizer.t("org-order-booked"), "good"),
        OrderStatus::Declined => ("declined", localizer.t("org-order-declined"), "bad"),
        OrderStatus::Unfulfilled => ("unfulfilled", localizer.t("org-order-unfulfilled"), "bad"),
        OrderStatus::Cancelled if OrderView::new(order).is_exchanged => {
            ("exchanged", localizer.t("exchange-status"), "")
        }
        OrderStatus::Cancelled => ("cancelled", localizer.t("org-order-cancelled"), "bad"),
    };
    Badge { key, name, kind }
}
