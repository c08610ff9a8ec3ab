//! `/organizer/customers`: the customer list and its export.

use askama::Template;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use jiff::tz::TimeZone;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_services::customers::actions::find_unlisted_customers;
use marquee_services::customers::audiences::AudienceParams;
use marquee_services::customers::queries::customer_list::CustomerScan;
use marquee_services::customers::queries::customers::Customer;
use marquee_services::customers::queries::listed_details::ListedDetails;
use marquee_services::problem::{Problem, kinds};
use marquee_texts::FormattedTime;

use super::customer::customer_path;
use super::filters::CustomerQuery;
use super::merge::MatchRow;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::overview::search::SearchHit;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::back_office::view_models::{Badge, Breadcrumb};
use crate::orders::staff::order_filters::OrderFilterForm;
use crate::site::page_context::{NavItem, PageLayout};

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
    "consent_name",
    "consent_booking_id",
];

#[derive(Template)]
#[template(path = "customers/staff/customers.html")]
struct CustomersPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    words: String,
    here: &'static str,
    form: OrderFilterForm,
    has_invalid_filter: bool,
    /// The search and the filters as the start of a query string.
    query: String,
    /// The number of customers if all are on this page, or else a description of the page.
    lead: String,
    rows: Vec<CustomerRow>,
    /// The matching people who have no row, each with the path of their page if they have one.
    unlisted: Vec<(MatchRow, Option<String>)>,
    next: Option<String>,
    gaps: Gaps,
}

pub(super) struct CustomerRow {
    href: String,
    /// The name, or else the e-mail address.
    name: String,
    email: String,
    pub(crate) orders: String,
    pub(crate) tickets: String,
    pub(super) spend: String,
    last_purchase: Option<FormattedTime>,
    pub(crate) consent: Badge,
}

/// Lists the organization's customers.
pub(crate) async fn list_customers(
    organizer: OrganizerContext,
    Query(query): Query<CustomerQuery>,
    Query(mut params): Query<AudienceParams>,
    pagination: Pagination,
) -> Result<Response, Problem> {
    let after = pagination.decode_cursor()?;
    let localizer = &organizer.localizer;
    let form = query.form(&organizer, &mut params).await;
    let mut page = CustomersPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("customers-title"),
        words: query.q.clone().unwrap_or_default(),
        here: "/organizer/customers",
        form,
        has_invalid_filter: false,
        query: query.encode(&params),
        lead: String::new(),
        rows: Vec::new(),
        unlisted: Vec::new(),
        next: None,
        gaps: Gaps::default(),
    };
    match query.scan(&organizer, &params) {
        Ok(_) if page.form.event_choices.is_some() => {}
        Ok(mut scan) => {
            let mut list = scan.page(after, PAGE_SIZE).await;
            if let Some(words) = query.unfiltered_search(&params).filter(|_words| after.is_none()) {
                let context = organizer.context();
                let (found, gaps) =
                    find_unlisted_customers(&context, &organizer.grant, words, &list.customers).await;
                for (found, record) in found {
                    page.unlisted.push((MatchRow::new(&found), record.map(customer_path)));
                }
                list.gaps.merge(gaps);
            }
            let count = list.customers.len() + page.unlisted.len();
            page.lead = match (after, list.next) {
                (None, None) => localizer.count("customers-count", count as u64),
                (_, Some(_)) if list.customers.len() < PAGE_SIZE => localizer.t("customers-unfinished"),
                (Some(_), None) if list.customers.is_empty() => localizer.t("customers-no-more"),
                _ => localizer.t("customers-sorted"),
            };
            for customer in list.customers {
                // The row shows one e-mail address, and the consent of that one.
                let consenting = customer.per_email().find(Customer::has_consent);
                page.rows.push(CustomerRow::new(&organizer, &consenting.unwrap_or(customer)));
            }
            page.next = list.next.and_then(encode_cursor);
            page.gaps = list.gaps;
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

/// Exports the list. It fails if sales are missing, because they may include a withdrawal of consent.
pub(crate) async fn export_customers(
    organizer: OrganizerContext,
    uri: Uri,
    Query(query): Query<CustomerQuery>,
    Query(params): Query<AudienceParams>,
) -> Result<Response, Problem> {
    let localizer = organizer.localizer;
    let batches =
        stream::try_unfold(query.scan(&organizer, &params)?, move |scan| export_batch(localizer, scan))
            .boxed();
    Spreadsheet { name: "customers", columns: COLUMNS }.start(Format::from_uri(&uri), batches).await
}

async fn export_batch(
    localizer: Localizer,
    mut scan: CustomerScan,
) -> Result<Option<(Vec<Row>, CustomerScan)>, Problem> {
    let Some(customers) = scan.next_batch().await else { return Ok(None) };
    let details = scan.details(&customers).await;
    if !scan.gaps().is_empty() {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    let rows = customers
        .into_iter()
        .zip(details)
        .map(|(customer, details)| export_row(&localizer, customer, details));
    Ok(Some((rows.collect(), scan)))
}

/// Returns a single row, so that a mailing list has no duplicates. Currencies after the first are text.
fn export_row(localizer: &Localizer, customer: Customer, details: ListedDetails) -> Row {
    let time = |at_ms: Option<u64>| at_ms.map_or(Cell::Empty, |at_ms| Cell::Timestamp(at_ms, TimeZone::UTC));
    let first = customer.net_spend.first().copied();
    let others = format_spend(localizer, &customer, 1);
    let consent = if customer.has_consent() { "yes" } else { "no" };
    let consent_order = details.consent_order(&customer);
    let consent_name = details.consent_name(&customer);
    let contact = details.contact;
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
        consent_name.map_or(Cell::Empty, Cell::Text),
        consent_order.map_or(Cell::Empty, |order| Cell::Text(order.to_string())),
    ]
}

pub(crate) fn search_hit(organizer: &OrganizerContext, customer: &Customer) -> SearchHit {
    let row = CustomerRow::new(organizer, customer);
    SearchHit { href: row.href, title: row.name, detail: row.email }
}

/// Returns the time zone of the venue at which a customer bought last.
pub(super) fn last_zone(organizer: &OrganizerContext, customer: &Customer) -> TimeZone {
    let selling = &organizer.app.selling;
    let details = customer.last_performance.and_then(|id| selling.performance_details_or_draft(id));
    details.map_or(TimeZone::UTC, |details| details.zone)
}

pub(super) fn consent_badge(localizer: &Localizer, choice: Option<MarketingChoice>) -> Badge {
    let (key, name, kind) = match choice.map(|choice| choice.is_granted) {
        Some(true) => ("granted", localizer.t("consent-granted"), "good"),
        Some(false) => ("withdrawn", localizer.t("consent-withdrawn"), "warn"),
        None => ("none", localizer.t("consent-none"), ""),
    };
    Badge { key, name, kind }
}

/// Returns the path of the customer's page, or of the last order of a person who has only paid for others.
fn row_path(customer: &Customer) -> Option<String> {
    let (_at_ms, last) = customer.last_purchase?;
    Some(match customer.person.as_ref().map_or(Some(last), |person| person.page) {
        Some(order) => customer_path(CustomerRecord::Order(order)),
        None => format!("/organizer/orders/{last}"),
    })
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
    pub(crate) fn new(organizer: &OrganizerContext, customer: &Customer) -> Self {
        let localizer = &organizer.localizer;
        let last = customer.last_purchase;
        Self {
            href: row_path(customer).unwrap_or_default(),
            name: if customer.name.is_empty() { customer.email.clone() } else { customer.name.clone() },
            email: customer.email.clone(),
            orders: localizer.format_number(customer.orders.into()),
            tickets: localizer.format_number(customer.tickets.into()),
            spend: format_spend(localizer, customer, 0),
            last_purchase: last
                .map(|(at_ms, _order)| localizer.format_time(at_ms, &last_zone(organizer, customer))),
            consent: consent_badge(localizer, customer.marketing),
        }
    }
}
