//! `/organizer/customers`: the customer list and its export.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use jiff::tz::TimeZone;
use marquee_cluster::queries::indexed::Gaps;
use marquee_cluster::reports::customer_list::CustomerScan;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_http::selling::customers::truncate_search;
use marquee_http::{Problem, kinds};
use marquee_ledger::contact::ContactDetails;
use marquee_services::selling::reports::customers::Customer;
use marquee_texts::FormattedTime;
use serde::Deserialize;

use crate::organizer::access::OrganizerContext;
use crate::organizer::localizer::Localizer;
use crate::organizer::overview::search::SearchHit;
use crate::organizer::reports::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::organizer::view_models::{Badge, Breadcrumb};
use crate::web::visit::{NavItem, PageLayout};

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
    "phone",
    "address",
    "note",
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

pub(in crate::organizer) struct CustomerRow {
    href: String,
    /// The name, or else the e-mail address.
    name: String,
    email: String,
    pub(in crate::organizer) orders: String,
    pub(in crate::organizer) tickets: String,
    pub(in crate::organizer) spend: String,
    last_purchase: Option<FormattedTime>,
    pub(in crate::organizer) consent: Badge,
}

/// The search and the filter of the list.
#[derive(Deserialize)]
pub(in crate::organizer) struct CustomerQuery {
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
        let selling = &organizer.app.selling;
        selling.scan_customers(&organizer.grant, &truncate_search(&self.q), self.consent_filter())
    }
}

/// Lists the organization's customers.
pub(in crate::organizer) async fn list_customers(
    organizer: OrganizerContext,
    Query(query): Query<CustomerQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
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
        frame: organizer.layout(NavItem::Organize),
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
    organizer.render(&page)
}

/// Exports the list. It fails if sales are missing, because they may include a withdrawal of consent.
pub(in crate::organizer) async fn export_customers(
    organizer: OrganizerContext,
    uri: Uri,
    Query(query): Query<CustomerQuery>,
) -> Result<Response, Problem> {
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
    let contacts = scan.contacts(&customers).await;
    if !scan.gaps().is_empty() {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    let rows = customers
        .into_iter()
        .zip(contacts)
        .map(|(customer, contact)| export_row(&localizer, customer, contact));
    Ok(Some((rows.collect(), scan)))
}

/// Returns a customer's single row, so that a mailing list has no duplicates. Currencies after the first are text.
fn export_row(localizer: &Localizer, customer: Customer, contact: ContactDetails) -> Row {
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
        Cell::Text(contact.phone.text),
        Cell::Text(contact.address.text),
        Cell::Text(contact.note.text),
    ]
}

pub(in crate::organizer) fn search_hit(organizer: &OrganizerContext, customer: &Customer) -> SearchHit {
    let row = CustomerRow::new(organizer, customer);
    SearchHit { href: row.href, title: row.name, detail: row.email }
}

/// Returns the time zone of the venue at which a customer bought last.
pub(in crate::organizer) fn last_zone(organizer: &OrganizerContext, customer: &Customer) -> TimeZone {
    let selling = &organizer.app.selling;
    let details = customer.last_performance.and_then(|id| selling.performance_details_or_draft(id));
    details.map_or(TimeZone::UTC, |details| details.zone)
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
    pub(in crate::organizer) fn new(organizer: &OrganizerContext, customer: &Customer) -> Self {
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
            last_purchase: last
                .map(|(at_ms, _order)| localizer.format_time(at_ms, &last_zone(organizer, customer))),
            consent: Badge { key, name, kind },
        }
    }
}
