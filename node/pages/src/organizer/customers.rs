//! `/organizer/customers`: the customer list, its export, and each customer's history.
//!
//! A customer's page is addressed by one of their orders, which keeps e-mail addresses out of URLs and logs.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use jiff::tz::TimeZone;
use marquee_cluster::queries::customers::CustomerOrdersQuery;
use marquee_cluster::queries::indexed::Gaps;
use marquee_cluster::reports::customer_list::CustomerScan;
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_http::selling::customers::truncate_search;
use marquee_http::{Problem, kinds};
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::selling::reports::customers::Customer;
use marquee_services::selling::use_cases::{self, ActingAs};
use marquee_state::levels;
use marquee_state::organizations::{Permission, Resource};
use marquee_texts::FormattedTime;
use serde::Deserialize;

use super::super::web::visit::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};
use super::access::OrganizerContext;
use super::localizer::Localizer;
use super::purchase_rows::PurchaseRow;
use super::search::SearchHit;
use super::spreadsheet::{Cell, Format, Row, Spreadsheet};
use super::view_models::{Badge, Breadcrumb};

const PAGE_SIZE: usize = 50;
const COLUMNS: &[&str] = &[
    "email",
    "name",
    "orders",
    "tickets",
    "net_spend",
    "currency",
    "other_net_spend",
    "last_purchase_at",
    "marketing_consent",
    "marketing_consent_at",
];

#[derive(Template)]
#[template(path = "organizer/customers.html")]
struct CustomersPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    words: String,
    consent: Option<bool>,
    /// The search and the filter as a query string.
    query: String,
    /// The number of customers if all are on this page, or else a description of the page.
    lead: String,
    rows: Vec<CustomerRow>,
    next: Option<String>,
    gaps: Gaps,
}

#[derive(Template)]
#[template(path = "organizer/customer.html")]
struct CustomerPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    customer: CustomerRow,
    /// Time at which the consent was last given or withdrawn.
    consent_at: Option<FormattedTime>,
    withdraw_href: Option<String>,
    purchases: Vec<HistoryRow>,
    next_href: Option<String>,
    gaps: Gaps,
}

struct CustomerRow {
    href: String,
    /// The name, or else the e-mail address.
    name: String,
    email: String,
    orders: String,
    tickets: String,
    spend: String,
    last_purchase: Option<FormattedTime>,
    consent: Badge,
}

struct HistoryRow {
    purchase: PurchaseRow,
    tickets: usize,
    attended: usize,
    /// The total before refunds.
    total: String,
    refunded: String,
}

/// The search and the filter of the list.
#[derive(Deserialize)]
pub(super) struct CustomerQuery {
    #[serde(default)]
    q: String,
    /// `yes` or `no`. Any other value lists all customers.
    #[serde(default)]
    consent: String,
}

impl CustomerQuery {
    fn consent_filter(&self) -> Option<bool> {
        matches!(self.consent.as_str(), "yes" | "no").then_some(self.consent == "yes")
    }

    fn scan(&self, organizer: &OrganizerContext) -> CustomerScan {
        let selling = &organizer.page_context.app.selling;
        selling.scan_customers(&organizer.grant, &truncate_search(&self.q), self.consent_filter())
    }
}

/// Lists the organization's customers.
pub(super) async fn list_customers(
    page_context: PageContext,
    Query(query): Query<CustomerQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let after = page.decode_cursor()?;
    let list = query.scan(&organizer).page(after, PAGE_SIZE).await;
    let lead = match (after, list.next) {
        (None, None) => organizer.localizer.count("customers-count", list.customers.len() as u64),
        (_, Some(_)) if list.customers.len() < PAGE_SIZE => organizer.localizer.t("customers-unfinished"),
        (Some(_), None) if list.customers.is_empty() => organizer.localizer.t("customers-no-more"),
        _ => organizer.localizer.t("customers-sorted"),
    };
    let mut encoded = form_urlencoded::Serializer::new(String::new());
    let page = CustomersPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(&organizer.localizer)],
        heading: organizer.localizer.t("customers-title"),
        consent: query.consent_filter(),
        query: encoded.append_pair("q", &query.q).append_pair("consent", &query.consent).finish(),
        words: query.q,
        lead,
        rows: list.customers.iter().map(|customer| CustomerRow::new(&organizer, customer)).collect(),
        next: list.next.and_then(encode_cursor),
        gaps: list.gaps,
    };
    organizer.page_context.render(&page)
}

/// Exports the list. It fails if sales are missing, because they may include a withdrawal of consent.
pub(super) async fn export_customers(
    page_context: PageContext,
    uri: Uri,
    Query(query): Query<CustomerQuery>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let localizer = organizer.localizer;
    let batches =
        stream::try_unfold(query.scan(&organizer), move |scan| export_batch(localizer, scan)).boxed();
    Spreadsheet { name: "customers", columns: COLUMNS }.start(Format::from_uri(&uri), batches).await
}

async fn export_batch(
    localizer: Localizer,
    mut scan: CustomerScan,
) -> Result<Option<(Vec<Row>, CustomerScan)>, Problem> {
    let Some(customers) = scan.next_batch().await else { return Ok(None) };
    if !scan.gaps().is_empty() {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    Ok(Some((customers.into_iter().map(|customer| export_row(&localizer, customer)).collect(), scan)))
}

/// Returns a customer's single row, so that a mailing list has no duplicates. Currencies after the first are text.
fn export_row(localizer: &Localizer, customer: Customer) -> Row {
    let time = |at_ms: Option<u64>| at_ms.map_or(Cell::Empty, |at_ms| Cell::Timestamp(at_ms, TimeZone::UTC));
    let first = customer.net_spend.first().copied();
    let others = format_spend(localizer, &customer, 1);
    let consent = if customer.has_consent() { "yes" } else { "no" };
    vec![
        Cell::Text(customer.email),
        Cell::Text(customer.name),
        Cell::Integer(customer.orders.into()),
        Cell::Integer(customer.tickets.into()),
        first.map_or(Cell::Empty, |(currency, amount)| Cell::Money(amount, currency)),
        first.map_or(Cell::Empty, |(currency, _amount)| Cell::text(currency.code())),
        Cell::Text(others),
        time(customer.last_purchase.map(|(at_ms, _order)| at_ms)),
        Cell::text(consent),
        time(customer.marketing.and_then(|choice| choice.known_at_ms())),
    ]
}

/// Shows the history of an order's buyer.
pub(super) async fn show_customer(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    page: Pagination,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let (loaded, details) = organizer.load_order(id)?;
    let (app, order) = (&organizer.page_context.app, &loaded.order);
    if order.buyer.email.is_empty() {
        return Err(Problem::not_found("order"));
    }
    // The order's organization may not be the one that the caller has selected.
    let grant =
        app.authorize(organizer.page_context.caller.caller(), Permission::ViewOrders, Resource::sale(order))?;
    let after = page.decode_cursor()?;
    let query = CustomerOrdersQuery::purchases(&order.buyer.email, after, PAGE_SIZE).per_purchase();
    let (customer, purchases, mut gaps) = app.selling.customer_page(&grant, &order.buyer.email, query).await;
    let rows = PurchaseRow::list(&organizer.page_context, &purchases.orders, &mut gaps).await?;
    // An incomplete result may lack the order that has the consent.
    let can_withdraw = (customer.has_consent() || !gaps.is_empty())
        && grant.has(Permission::EditOrders)
        && app.replica.feature_level() >= levels::ORGANIZATIONS;
    let list = Breadcrumb::new("/organizer/customers", organizer.localizer.t("customers-title"));
    let page = CustomerPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(&organizer.localizer), list],
        customer: CustomerRow::new(&organizer, &customer),
        consent_at: customer
            .marketing
            .and_then(|choice| choice.known_at_ms())
            .map(|at_ms| organizer.localizer.format_time(at_ms, &details.zone)),
        withdraw_href: can_withdraw.then(|| format!("/organizer/orders/{id}/consent-withdrawal")),
        purchases: rows
            .into_iter()
            .map(|row| HistoryRow::new(&organizer.localizer, &purchases.used_tickets, row))
            .collect(),
        next_href: purchases
            .next
            .and_then(encode_cursor)
            .map(|cursor| format!("/organizer/orders/{id}/customer?cursor={cursor}")),
        gaps,
    };
    organizer.page_context.render(&page)
}

/// Withdraws the marketing consent of an order's buyer, at their request.
pub(super) async fn withdraw_consent(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    use_cases::withdraw_consent(&page_context.context(), id, ActingAs::Seller).await?;
    Ok(redirect_to(&format!("/organizer/orders/{id}/customer")))
}

pub(super) fn search_hit(organizer: &OrganizerContext, customer: &Customer) -> SearchHit {
    let row = CustomerRow::new(organizer, customer);
    SearchHit { href: row.href, title: row.name, detail: row.email }
}

/// Formats the net spend in each currency but the first `skip`.
fn format_spend(localizer: &Localizer, customer: &Customer, skip: usize) -> String {
    let amounts = customer
        .net_spend
        .iter()
        .skip(skip)
        .map(|(currency, amount)| localizer.format_money(*amount, *currency));
    amounts.collect::<Vec<_>>().join(" + ")
}

impl CustomerRow {
    fn new(organizer: &OrganizerContext, customer: &Customer) -> Self {
        let localizer = &organizer.localizer;
        let (key, name, kind) = match customer.marketing.map(|choice| choice.is_granted) {
            Some(true) => ("granted", localizer.t("consent-granted"), "good"),
            Some(false) => ("withdrawn", localizer.t("consent-withdrawn"), "warn"),
            None => ("none", localizer.t("consent-none"), ""),
        };
        let last = customer.last_purchase;
        Self {
            href: last
                .map(|(_at_ms, order)| format!("/organizer/orders/{order}/customer"))
                .unwrap_or_default(),
            name: if customer.name.is_empty() { customer.email.clone() } else { customer.name.clone() },
            email: customer.email.clone(),
            orders: localizer.format_number(customer.orders.into()),
            tickets: localizer.format_number(customer.tickets.into()),
            spend: format_spend(localizer, customer, 0),
            last_purchase: last.map(|(at_ms, _order)| {
                let selling = &organizer.page_context.app.selling;
                let details =
                    customer.last_performance.and_then(|id| selling.performance_details_or_draft(id));
                localizer.format_time(at_ms, &details.map_or(TimeZone::UTC, |details| details.zone))
            }),
            consent: Badge { key, name, kind },
        }
    }
}

impl HistoryRow {
    fn new(localizer: &Localizer, used_tickets: &[TicketId], purchase: PurchaseRow) -> Self {
        let orders = &purchase.orders;
        let money = |amount: fn(&Order) -> i64| {
            localizer.format_money(orders.iter().map(amount).sum(), orders[0].currency)
        };
        let is_own = |ticket: &&TicketId| orders.iter().any(|order| order.id == ticket.order());
        Self {
            tickets: orders.iter().flat_map(Order::valid_tickets).count(),
            attended: used_tickets.iter().filter(is_own).count(),
            total: money(|order| order.total - order.exchanged_amount()),
            refunded: money(Order::refunded_total),
            purchase,
        }
    }
}
