//! The order lists of an organization (the Orders tab), an event and a performance.

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_cluster::queries::order_list::{OrderFilter, OrderListCursor};
use marquee_cluster::reports::order_search::{Keywords, OrderCursor};
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_http::selling::customers::truncate_search;
use marquee_http::{Problem, kinds};
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{BookingNumber, EventId, Order, OrderId, PerformanceId};
use marquee_services::selling::order_view::{OrderView, order_status_name};
use marquee_services::selling::reports::order_list::OrderListParams;
use marquee_services::support::parse_order_reference;
use marquee_state::catalog::entity::Event;
use marquee_state::organizations::{Permission, Resource};
use marquee_texts::FormattedTime;
use serde::Deserialize;

use super::super::support::reservations::ReservationHit;
use super::super::web::visit::{NavItem, PageContext, PageLayout, redirect_to};
use super::access::OrganizerContext;
use super::localizer::Localizer;
use super::order_filters::{OrderFilterForm, encode_param, encode_params, select_orders};
use super::search::SearchHit;
use super::view_models::{Badge, Breadcrumb};

/// Orders per page.
const PAGE_SIZE: usize = 50;

#[derive(Template)]
#[template(path = "organizer/orders.html")]
struct OrdersPage {
    frame: PageLayout,
    reservations: Vec<ReservationHit>,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    here: String,
    words: String,
    /// The search text and filters, each followed by `&`.
    query: String,
    form: OrderFilterForm,
    rows: Vec<OrderListRow>,
    /// The cursor of the next page.
    next: Option<String>,
    /// Whether each row shows its performance.
    with_dates: bool,
    /// Whether the page is the Orders tab, whose exports have its filters.
    is_tab: bool,
    is_first_page: bool,
    has_invalid_filter: bool,
    /// The event whose list this is.
    event: Option<EventId>,
    /// The performance whose list this is.
    performance: Option<PerformanceId>,
    gaps: Gaps,
}

struct OrderListRow {
    id: OrderId,
    number: BookingNumber,
    title: String,
    venue: String,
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

/// The text in the tab's event field.
#[derive(Debug, Deserialize)]
pub(super) struct EventTitleQuery {
    title: Option<String>,
}

/// Lists the organization's orders. A search for an order's number opens that order.
pub(super) async fn list_orders(
    page_context: PageContext,
    Query(mut params): Query<OrderListParams>,
    Query(EventTitleQuery { title }): Query<EventTitleQuery>,
    pagination: Pagination,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let words = params.q.clone().unwrap_or_default();
    // A name can resemble a booking number, so a failed lookup still searches. The list reports unreachable venues.
    if let Ok(Some(order)) = resolve_order_number(&organizer, &words).await {
        return Ok(redirect_to(&organizer.order_path(order)));
    }
    let (localizer, cursor) = (&organizer.localizer, pagination.decode_cursor()?);
    let form = OrderFilterForm::new(&organizer, &mut params, title.as_deref());
    let (trail, here) = (vec![Breadcrumb::dashboard(localizer)], "/organizer/orders".to_owned());
    let mut page = OrdersPage {
        query: encode_params(&params),
        form,
        is_tab: true,
        is_first_page: cursor.is_none(),
        ..build_page(&organizer, trail, String::new(), here, words, true)
    };
    match select_orders(&organizer, &params) {
        Ok(_) if page.form.event_choices.is_some() => {}
        Ok(orders) => {
            let (found, reserved) = tokio::join!(orders.page(cursor, PAGE_SIZE), orders.reservations());
            page.reservations = ReservationHit::list(&organizer.page_context, &reserved);
            page.rows = found.orders.iter().map(|order| OrderListRow::new(&organizer, order)).collect();
            (page.next, page.gaps) = (found.next.and_then(encode_cursor), found.gaps);
        }
        Err(problem) if problem.code() == kinds::INVALID_QUERY.code => page.has_invalid_filter = true,
        Err(problem) => return Err(problem),
    }
    let mut response = organizer.page_context.render(&page)?;
    if page.has_invalid_filter {
        *response.status_mut() = StatusCode::BAD_REQUEST;
    }
    Ok(response)
}

/// Resolves a booking number, order id or ticket id to an order id. Booking numbers can be guessed, so they resolve
/// only to orders that the caller may view.
pub(super) async fn resolve_order_number(
    organizer: &OrganizerContext,
    text: &str,
) -> Result<Option<OrderId>, Problem> {
    let Ok(number) = text.parse::<BookingNumber>() else { return Ok(parse_order_reference(text)) };
    let app = &organizer.page_context.app;
    let Some(id) = app.selling.find_by_booking_number(number).await? else { return Ok(None) };
    let orders = app.replica.context().orders(app.replica.id(), &[id]).await?;
    let is_visible = orders
        .iter()
        .any(|(order, _receipt)| organizer.is_allowed(Permission::ViewOrders, Resource::sale(order)));
    Ok(is_visible.then_some(id))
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
    let localizer = &organizer.localizer;
    let event = &details.event;
    let here = format!("/organizer/performances/{id}");
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let trail = Breadcrumb::performance_trail(localizer, &details, &when);
    let lead = format!("{}, {}", event.facts.title, when.text);
    let list = build_page(&organizer, trail, lead, format!("{here}/orders"), q, false);
    render_list(&organizer, event, OrdersPage { performance: Some(id), ..list }, &page).await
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
    let here = format!("/organizer/events/{id}");
    let title = event.facts.title.clone();
    let trail =
        vec![Breadcrumb::dashboard(&organizer.localizer), Breadcrumb::new(here.clone(), title.clone())];
    let list = build_page(&organizer, trail, title, format!("{here}/orders"), q, true);
    render_list(&organizer, &event, OrdersPage { event: Some(id), ..list }, &page).await
}

/// Fills the list of an event or of one of its performances. A search uses the same query as the Orders tab.
async fn render_list(
    organizer: &OrganizerContext,
    event: &Event,
    mut page: OrdersPage,
    pagination: &Pagination,
) -> Result<Response, Problem> {
    let selling = &organizer.page_context.app.selling;
    let words = Keywords::new(&page.words);
    let orders = if words.is_empty() {
        let cursor = pagination.decode_cursor::<OrderCursor>()?;
        let found = match page.performance {
            Some(id) => selling.orders_of_performance(id, cursor, words, PAGE_SIZE).await?,
            None => selling.orders_of_event(event.id, cursor, words, PAGE_SIZE).await?,
        };
        page.next = found.next.and_then(encode_cursor);
        found.orders
    } else {
        let mut filter = OrderFilter::matching(&truncate_search(&page.words));
        filter.event = Some(event.id);
        filter.performance = page.performance;
        let selection = selling.seller_selection(Some(event.stamp.owner));
        let cursor = pagination.decode_cursor::<OrderListCursor>()?;
        if cursor.is_none() {
            let reserved = selling.find_reservations(&selection, &filter).await;
            page.reservations = ReservationHit::list(&organizer.page_context, &reserved);
        }
        let found = selling.list_orders(&selection, &filter, cursor, PAGE_SIZE).await;
        page.next = found.next.and_then(encode_cursor);
        page.gaps = found.gaps;
        found.orders
    };
    page.rows = orders.iter().map(|order| OrderListRow::new(organizer, order)).collect();
    organizer.page_context.render(&page)
}

fn build_page(
    organizer: &OrganizerContext,
    trail: Vec<Breadcrumb>,
    lead: String,
    here: String,
    words: String,
    with_dates: bool,
) -> OrdersPage {
    OrdersPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        reservations: Vec::new(),
        trail,
        heading: organizer.localizer.t("org-orders"),
        lead,
        here,
        query: if words.is_empty() { String::new() } else { encode_param("q", &words) },
        words,
        form: OrderFilterForm::default(),
        rows: Vec::new(),
        next: None,
        with_dates,
        is_tab: false,
        is_first_page: true,
        has_invalid_filter: false,
        event: None,
        performance: None,
        gaps: Gaps::default(),
    }
}

impl OrderListRow {
    fn new(organizer: &OrganizerContext, order: &Order) -> Self {
        let localizer = &organizer.localizer;
        let details = organizer.page_context.app.selling.performance_details_or_draft(order.performance);
        let details = details.as_ref();
        let zone = details.map_or(jiff::tz::TimeZone::UTC, |details| details.zone.clone());
        Self {
            id: order.id,
            number: BookingNumber::from(order.id),
            title: details.map(|details| details.event.facts.title.clone()).unwrap_or_default(),
            venue: details.map(|details| details.venue.facts.name.clone()).unwrap_or_default(),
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
            date: details
                .map(|details| localizer.format_time(details.performance.schedule.starts_at_ms, &zone)),
        }
    }
}

pub(super) fn search_hit(organizer: &OrganizerContext, order: &Order) -> SearchHit {
    let row = OrderListRow::new(organizer, order);
    SearchHit {
        href: organizer.order_path(order.id),
        title: format!("{} · {}", row.number, if row.buyer.is_empty() { &row.email } else { &row.buyer }),
        detail: [row.title, row.date.unwrap_or(row.placed).text, row.total, row.status.name].join(" · "),
    }
}

/// Returns the status badge of an order for its seller.
pub(super) fn order_badge(localizer: &Localizer, order: &Order) -> Badge {
    let is_booked = order.status == OrderStatus::Booked;
    let (key, name, kind) = if is_booked && order.receivable() > 0 {
        ("unpaid_invoice", localizer.t("balances-invoice"), "warn")
    } else if is_booked && order.is_comp() {
        ("comp", localizer.t("comps-badge"), "good")
    } else if order.status == OrderStatus::Declined && order.has_missed_transfer() {
        ("declined", localizer.t("bank-transfer-ended"), "bad")
    } else if OrderView::new(order).is_exchanged {
        ("exchanged", localizer.t("exchange-status"), "")
    } else {
        return status_badge(localizer, order.status);
    };
    Badge { key, name, kind }
}

pub(super) fn status_badge(localizer: &Localizer, status: OrderStatus) -> Badge {
    let (name, kind) = match status {
        OrderStatus::AwaitingPayment => (localizer.t("org-order-awaiting"), "warn"),
        OrderStatus::Lapsed => (localizer.t("org-order-lapsed"), "warn"),
        OrderStatus::Booked => (localizer.t("org-order-booked"), "good"),
        OrderStatus::Declined => (localizer.t("org-order-declined"), "bad"),
        OrderStatus::Unfulfilled => (localizer.t("org-order-unfulfilled"), "bad"),
        OrderStatus::Cancelled => (localizer.t("org-order-cancelled"), "bad"),
    };
    Badge { key: order_status_name(status), name, kind }
}
