//! `/organizer/performances/{id}/orders` and `/organizer/events/{id}/orders`: order lists and order search.

use askama::Template;
use axum::response::Response;
use marquee_cluster::books::finding::{OrderCursor, OrdersFound, Words};
use marquee_http::Problem;
use marquee_http::extract::{Id, Page, Query, cursor_of};
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{EventId, Order, OrderId, PerformanceId, TicketId};
use marquee_texts::When;
use serde::Deserialize;

use super::super::booking::live_tickets;
use super::super::visit::{Frame, Here, Visit, go_to};
use super::rights::Desk;
use super::say::Say;
use super::shown::{Crumb, Mark};

/// Orders per page.
const ORDERS: usize = 50;

#[derive(Template)]
#[template(path = "organizer/orders.html")]
struct OrdersPage {
    frame: Frame,
    trail: Vec<Crumb>,
    heading: String,
    lead: String,
    here: String,
    words: String,
    rows: Vec<Row>,
    next: Option<String>,
    /// Whether each row shows its performance.
    with_dates: bool,
    /// Whether a CSV export is available.
    has_table: bool,
    /// Whether results may be incomplete, because only performances close to today were searched.
    is_partial: bool,
}

struct Row {
    href: String,
    number: String,
    placed: When,
    buyer: String,
    email: String,
    tickets: String,
    total: String,
    status: Mark,
    date: Option<When>,
}

/// The search query.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Sought {
    #[serde(default)]
    q: String,
}

/// Finds any order by its number, or searches the organizer's events by name, e-mail address or seat.
pub(super) async fn search(visit: Visit, Query(Sought { q }): Query<Sought>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    match by_number(&desk, &q).await? {
        Some(order) => Ok(go_to(&format!("/organizer/orders/{order}"))),
        None => {
            let by = desk.writer.by();
            let found = desk.visit.app.selling.seek(&q, (!by.operator).then_some(by.account)).await;
            let page = OrdersPage {
                frame: desk.visit.frame(Here::Organize),
                trail: vec![Crumb::desk(&desk.say)],
                heading: desk.say.t("org-order-search"),
                lead: desk.say.t("org-order-search-words"),
                here: "/organizer/orders".to_owned(),
                words: q,
                rows: found.orders.iter().map(|order| Row::new(&desk, order, true)).collect(),
                next: None,
                with_dates: true,
                has_table: false,
                is_partial: found.is_partial,
            };
            desk.visit.show(&page)
        }
    }
}

/// Resolves a booking number, order id or ticket id to an order id.
async fn by_number(desk: &Desk, text: &str) -> Result<Option<OrderId>, Problem> {
    if let Ok(number) = text.parse() {
        return Ok(desk.visit.app.selling.numbered(number).await?);
    }
    let text = text.trim().to_ascii_lowercase();
    let ticket = || text.parse::<TicketId>().ok().map(TicketId::order);
    Ok(text.parse().ok().or_else(ticket))
}

/// Lists the orders of a performance.
pub(super) async fn of_performance(
    visit: Visit,
    Id(id): Id<PerformanceId>,
    Query(Sought { q }): Query<Sought>,
    page: Page,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let showing = desk.showing(id)?;
    if let Some(order) = by_number(&desk, &q).await? {
        return Ok(go_to(&format!("/organizer/orders/{order}")));
    }
    let cursor = page.position::<OrderCursor>()?;
    let selling = &desk.visit.app.selling;
    let found = selling.orders_of_performance(id, cursor, Words::new(&q), ORDERS).await?;
    let say = &desk.say;
    let event = &showing.event;
    let here = format!("/organizer/performances/{id}");
    let when = say.when(showing.performance.schedule.starts_at_ms, &showing.zone);
    let trail = Crumb::to_performance(say, &showing, &when);
    let lead = format!("{}, {}", event.facts.title, when.text);
    let page = list(&desk, &found, trail, lead, format!("{here}/orders"), q, false);
    desk.visit.show(&page)
}

/// Lists the orders of an event, grouped by performance.
pub(super) async fn of_event(
    visit: Visit,
    Id(id): Id<EventId>,
    Query(Sought { q }): Query<Sought>,
    page: Page,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let event = desk.event(id)?;
    if let Some(order) = by_number(&desk, &q).await? {
        return Ok(go_to(&format!("/organizer/orders/{order}")));
    }
    let cursor = page.position::<OrderCursor>()?;
    let found = desk.visit.app.selling.orders_of_event(id, cursor, Words::new(&q), ORDERS).await?;
    let here = format!("/organizer/events/{id}");
    let title = event.facts.title.clone();
    let trail = vec![Crumb::desk(&desk.say), Crumb::new(here.clone(), title.clone())];
    let page = list(&desk, &found, trail, title, format!("{here}/orders"), q, true);
    desk.visit.show(&page)
}

fn list(
    desk: &Desk,
    found: &OrdersFound,
    trail: Vec<Crumb>,
    lead: String,
    here: String,
    words: String,
    with_dates: bool,
) -> OrdersPage {
    let next = found.next.and_then(cursor_of);
    OrdersPage {
        frame: desk.visit.frame(Here::Organize),
        trail,
        heading: desk.say.t("org-orders"),
        lead,
        next: next.map(|cursor| {
            let mut query = form_urlencoded::Serializer::new(String::new());
            format!("{here}?{}", query.append_pair("q", &words).append_pair("cursor", &cursor).finish())
        }),
        here,
        words,
        rows: found.orders.iter().map(|order| Row::new(desk, order, with_dates)).collect(),
        with_dates,
        has_table: true,
        is_partial: false,
    }
}

impl Row {
    fn new(desk: &Desk, order: &Order, with_date: bool) -> Self {
        let say = &desk.say;
        let (zone, starts_at_ms) = {
            let catalog = desk.visit.app.replica.catalog_copy().read();
            let performance = catalog.performance(order.performance);
            let zone = performance.map_or(jiff::tz::TimeZone::UTC, |known| catalog.zone(known.venue));
            (zone, performance.map(|known| known.schedule.starts_at_ms))
        };
        Self {
            href: format!("/organizer/orders/{}", order.id),
            number: order.id.to_string(),
            placed: say.when(order.placed_at_ms, &zone),
            buyer: if order.is_paid_at_counter() && order.buyer.name.is_empty() {
                say.t("counter-customer")
            } else {
                order.buyer.name.clone()
            },
            email: order.buyer.email.clone(),
            tickets: say.number(live_tickets(order) as u64),
            total: say.money(order.total, order.currency),
            status: order_mark(say, order.status),
            date: starts_at_ms.filter(|_at| with_date).map(|at_ms| say.when(at_ms, &zone)),
        }
    }
}

/// Returns the status badge of an order for its seller.
pub(super) fn order_mark(say: &Say, status: OrderStatus) -> Mark {
    let (key, name, kind) = match status {
        OrderStatus::AwaitingPayment => ("awaiting_payment", say.t("org-order-awaiting"), "warn"),
        OrderStatus::Lapsed => ("lapsed", say.t("org-order-lapsed"), "warn"),
        OrderStatus::Booked => ("booked", say.t("org-order-booked"), "good"),
        OrderStatus::Declined => ("declined", say.t("org-order-declined"), "bad"),
        OrderStatus::Unfulfilled => ("unfulfilled", say.t("org-order-unfulfilled"), "bad"),
        OrderStatus::Cancelled => ("cancelled", say.t("org-order-cancelled"), "bad"),
    };
    Mark { key, name, kind }
}
