//! The order lists of an organization (the Orders tab), an event and a performance.

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{BookingNumber, EventId, Order, OrderId, PerformanceId};
use marquee_services::orders::queries::lookup::{LookupQuery, look_up};
use marquee_services::orders::queries::order_list::{OrderFilter, OrderListCursor};
use marquee_services::orders::search::keywords::Keywords;
use marquee_services::orders::search::order_search::OrderCursor;
use marquee_services::orders::seller_list::{OrderListParams, SellerOrders};
use marquee_services::orders::view::{OrderView, order_status_name};
use marquee_services::problem::{Problem, kinds};
use marquee_services::support::parse_order_reference;
use marquee_state::catalog::entity::Event;
use marquee_state::organizations::{Permission, Resource};
use marquee_views::customers::bodies::truncate_search;
use marquee_views::orders::purchase_details::{PurchaseDetails, PurchaseItem};
use serde::Deserialize;

use super::order_filters::{OrderFilterForm, encode_param, encode_params, select_orders};
use super::purchase_rows::PurchaseRow;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::overview::lookup_hits::{LookupHits, ROOT};
use crate::back_office::overview::search::SearchHit;
use crate::back_office::view_models::{Badge, Breadcrumb};
use crate::site::page_context::{NavItem, PageLayout, redirect_to};
use crate::support::reservations::ReservationHit;

/// Rows per page.
const PAGE_SIZE: usize = 50;

#[derive(Template)]
#[template(path = "orders/staff/orders.html")]
struct OrdersPage {
    frame: PageLayout,
    reservations: Vec<ReservationHit>,
    lookup: LookupHits,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    here: String,
    words: String,
    /// The search text and filters, each followed by `&`.
    query: String,
    form: OrderFilterForm,
    rows: Vec<PurchaseRow>,
    /// The cursor of the next page.
    next: Option<String>,
    /// Whether each row shows its performance.
    with_dates: bool,
    /// Whether the search box mentions seats.
    has_seats: bool,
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

/// The search query.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct OrderSearchBoxQuery {
    #[serde(default)]
    q: String,
}

/// The text in the tab's event field.
#[derive(Debug, Deserialize)]
pub(crate) struct EventTitleQuery {
    title: Option<String>,
}

/// Lists the organization's purchases. A search for an order's number opens that order.
pub(crate) async fn list_orders(
    organizer: OrganizerContext,
    Query(mut params): Query<OrderListParams>,
    Query(EventTitleQuery { title }): Query<EventTitleQuery>,
    pagination: Pagination,
) -> Result<Response, Problem> {
    let words = params.q.clone().unwrap_or_default();
    // A name can resemble a booking number, so a failed lookup still searches. The list reports unreachable venues.
    if let Ok(Some(order)) = resolve_order_number(&organizer, &words).await {
        return Ok(redirect_to(&organizer.order_path(order)));
    }
    let localizer = &organizer.localizer;
    let cursor = pagination.decode_cursor()?;
    let form = OrderFilterForm::new(&organizer, &mut params, title.as_deref());
    let trail = vec![Breadcrumb::dashboard(localizer)];
    let here = "/organizer/orders".to_owned();
    let mut page = OrdersPage {
        query: encode_params(&params),
        form,
        is_tab: true,
        is_first_page: cursor.is_none(),
        ..build_page(&organizer, trail, String::new(), here, words, true)
    };
    match select_orders(&organizer, &params).map(SellerOrders::per_purchase) {
        Ok(_) if page.form.event_choices.is_some() => {}
        Ok(orders) => {
            let (found, reserved) = tokio::join!(orders.page(cursor, PAGE_SIZE), orders.reservations());
            page.reservations = ReservationHit::list(&organizer.page_context, &reserved);
            if page.is_first_page {
                page.lookup =
                    LookupHits::load(&organizer.page_context, orders.look_up(&found).await, ROOT).await?;
            }
            page.next = found.next.and_then(encode_cursor);
            page.gaps = found.gaps;
            page.rows = PurchaseRow::list(&organizer.page_context, &found.orders, &mut page.gaps).await?;
        }
        Err(problem) if problem.code() == kinds::INVALID_QUERY.code => page.has_invalid_filter = true,
        Err(problem) => return Err(problem),
    }
    let mut response = organizer.render(&page)?;
    if page.has_invalid_filter {
        *response.status_mut() = StatusCode::BAD_REQUEST;
    }
    Ok(response)
}

/// Resolves a booking number, order id or ticket id to an order id. Booking numbers can be guessed, so they resolve
/// only to orders that the caller may view.
pub(crate) async fn resolve_order_number(
    organizer: &OrganizerContext,
    text: &str,
) -> Result<Option<OrderId>, Problem> {
    let Ok(number) = text.parse::<BookingNumber>() else { return Ok(parse_order_reference(text)) };
    let app = &organizer.app;
    let Some(id) = app.selling.find_by_booking_number(number).await? else { return Ok(None) };
    let orders = app.replica.context().orders(app.replica.id(), &[id]).await?;
    let is_visible = orders
        .iter()
        .any(|(order, _receipt)| organizer.is_allowed(Permission::ViewOrders, Resource::sale(order)));
    Ok(is_visible.then_some(id))
}

/// Lists the orders of a performance.
pub(crate) async fn list_performance_orders(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    Query(OrderSearchBoxQuery { q }): Query<OrderSearchBoxQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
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
    render_list(
        &organizer,
        event,
        OrdersPage { performance: Some(id), has_seats: details.has_seats(), ..list },
        &page,
    )
    .await
}

/// Lists the orders of an event, grouped by performance.
pub(crate) async fn list_event_orders(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    Query(OrderSearchBoxQuery { q }): Query<OrderSearchBoxQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    if let Some(order) = resolve_order_number(&organizer, &q).await? {
        return Ok(redirect_to(&format!("/organizer/orders/{order}")));
    }
    let here = format!("/organizer/events/{id}");
    let title = event.facts.title.clone();
    let trail =
        vec![Breadcrumb::dashboard(&organizer.localizer), Breadcrumb::new(here.clone(), title.clone())];
    let list = build_page(&organizer, trail, title, format!("{here}/orders"), q, true);
    render_list(
        &organizer,
        &event,
        OrdersPage { event: Some(id), has_seats: organizer.event_has_seats(id), ..list },
        &page,
    )
    .await
}

/// Fills the list of an event or of one of its performances. A search uses the same query as the Orders tab.
async fn render_list(
    organizer: &OrganizerContext,
    event: &Event,
    mut page: OrdersPage,
    pagination: &Pagination,
) -> Result<Response, Problem> {
    let selling = &organizer.app.selling;
    let words = Keywords::new(&page.words);
    let is_per_purchase = page.performance.is_none() && !words.is_empty();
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
        filter.is_per_purchase = is_per_purchase;
        let selection = selling.seller_selection(Some(event.stamp.owner));
        let cursor = pagination.decode_cursor::<OrderListCursor>()?;
        let is_first_page = cursor.is_none();
        let found = selling.list_orders(&selection, &filter, cursor, PAGE_SIZE).await;
        if is_first_page {
            let reserved = selling.find_reservations(&selection, &filter).await;
            page.reservations = ReservationHit::list(&organizer.page_context, &reserved);
            let queries = vec![LookupQuery::beside(&found, selection, filter)];
            let similar = look_up(&organizer.app.replica, queries).await;
            page.lookup = LookupHits::load(&organizer.page_context, similar, ROOT).await?;
        }
        page.next = found.next.and_then(encode_cursor);
        page.gaps = found.gaps;
        found.orders
    };
    page.rows = if is_per_purchase {
        PurchaseRow::list(&organizer.page_context, &orders, &mut page.gaps).await?
    } else {
        orders.iter().map(|order| PurchaseRow::new(&organizer.page_context, order, Vec::new())).collect()
    };
    organizer.render(&page)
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
        frame: organizer.layout(NavItem::Organize),
        reservations: Vec::new(),
        lookup: LookupHits::default(),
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
        has_seats: false,
        is_tab: false,
        is_first_page: true,
        has_invalid_filter: false,
        event: None,
        performance: None,
        gaps: Gaps::default(),
    }
}

pub(crate) fn search_hit(root: &str, row: PurchaseRow) -> SearchHit {
    let mut details = vec![
        row.title,
        row.outline,
        row.date.unwrap_or(row.placed).without_zone().to_owned(),
        row.total,
        row.status.name,
    ];
    details.retain(|detail| !detail.is_empty());
    SearchHit {
        href: format!("{root}/orders/{}", row.id),
        title: format!("{} · {}", row.number, if row.buyer.is_empty() { &row.email } else { &row.buyer }),
        detail: details.join(" · "),
    }
}

/// Returns the status badge of a purchase: that of an unpaid invoice, or else that of its leading item.
pub(super) fn purchase_badge(localizer: &Localizer, purchase: &PurchaseDetails) -> Badge {
    let unpaid = purchase.items.iter().find_map(|item| unpaid_badge(localizer, purchase, item));
    unpaid.unwrap_or_else(|| order_badge(localizer, &purchase.leading_item().order))
}

/// Returns a badge if a booked item's invoice is unpaid. Another item may have the debt, even a canceled one.
pub(super) fn unpaid_badge(
    localizer: &Localizer,
    purchase: &PurchaseDetails,
    item: &PurchaseItem,
) -> Option<Badge> {
    let debtor = purchase.debtor(&item.order)?;
    (item.order.status == OrderStatus::Booked && debtor.receivable() > 0).then(|| Badge {
        key: "unpaid_invoice",
        name: localizer.t("balances-invoice"),
        kind: "warn",
    })
}

pub(super) fn has_unpaid_invoice(order: &Order) -> bool {
    order.status == OrderStatus::Booked && order.receivable() > 0
}

/// Returns the status badge of an order for its seller.
pub(super) fn order_badge(localizer: &Localizer, order: &Order) -> Badge {
    let is_booked = order.status == OrderStatus::Booked;
    let (key, name, kind) = if has_unpaid_invoice(order) {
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
        OrderStatus::Expired => (localizer.t("org-order-lapsed"), "warn"),
        OrderStatus::Booked => (localizer.t("org-order-booked"), "good"),
        OrderStatus::Declined => (localizer.t("org-order-declined"), "bad"),
        OrderStatus::Unfulfilled => (localizer.t("org-order-unfulfilled"), "bad"),
        OrderStatus::Cancelled => (localizer.t("org-order-cancelled"), "bad"),
    };
    Badge { key: order_status_name(status), name, kind }
}
