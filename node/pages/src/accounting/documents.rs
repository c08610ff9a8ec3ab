//! `/organizer/venues/{id}/documents`: an organization's receipts, invoices and credit notes at a venue, and their export.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use jiff::tz::{Offset, TimeZone};
use marquee_http::extract::{Id, Query};
use marquee_ledger::accounting::documents::{Document, DocumentDetails, DocumentNumber, TaxDescription};
use marquee_ledger::{BookingNumber, VenueId};
use marquee_services::accounting::document_use_cases;
use marquee_services::problem::{Problem, kinds};
use marquee_state::organizations::{Permission, Resource};
use serde::Deserialize;

use crate::accounting::order_documents::{DocumentLink, describe_missing};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormValues;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet, build_batch};
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

const PAGE_SIZE: usize = 50;
const EXPORT_BATCH_SIZE: usize = 200;

/// One row for each document and tax rate.
pub(crate) const TABLE: Spreadsheet = Spreadsheet {
    name: "documents",
    columns: &[
        "number",
        "kind",
        "issued_at",
        "refers_to",
        "booking_number",
        "seller",
        "recipient",
        "event",
        "supplied_at",
        "payment_method",
        "currency",
        "tax_rate_percent",
        "net",
        "tax",
        "gross",
        "tax_name",
        "tenders",
    ],
};

#[derive(Template)]
#[template(path = "accounting/documents.html")]
struct DocumentsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    venue: String,
    here: String,
    /// The year filter; empty for all years.
    year: String,
    rows: Vec<DocumentRow>,
    next: Option<String>,
    /// The oldest waiting invoices.
    waiting: Vec<WaitingRow>,
    waiting_count: usize,
    /// Action URL of the form that issues waiting invoices, if the member may.
    issue_action: Option<String>,
}

struct WaitingRow {
    order_href: String,
    booking_number: String,
    missing: String,
}

struct DocumentRow {
    link: DocumentLink,
    order_href: String,
    booking_number: String,
    /// The first line of the recipient.
    recipient: String,
}

/// The year filter and the cursor. Both may be empty.
#[derive(Debug, Deserialize)]
pub(crate) struct DocumentsQuery {
    #[serde(default)]
    year: String,
    #[serde(default)]
    after: String,
}

impl DocumentsQuery {
    fn parse_year(&self) -> Result<Option<u16>, Problem> {
        let parsed = (!self.year.is_empty()).then(|| self.year.parse::<u16>()).transpose();
        parsed.map_err(|_no_year| {
            Problem::new(kinds::INVALID_QUERY).detail("year: expected a year such as 2027")
        })
    }
}

/// Lists the documents by number.
pub(crate) async fn list_documents(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    Query(query): Query<DocumentsQuery>,
) -> Result<Response, Problem> {
    let app = &organizer.app;
    let organization = organizer.grant.organization;
    let year = query.parse_year()?;
    let after = query.after.parse::<DocumentNumber>().ok();
    let context = organizer.context();
    let (documents, last) =
        document_use_cases::venue_documents(&context, id, organization, year, after, PAGE_SIZE).await?;
    let waiting = document_use_cases::waiting_invoices(&context, id, organization).await?;
    let waiting_rows = waiting.iter().take(PAGE_SIZE).map(|invoice| WaitingRow {
        order_href: organizer.order_path(invoice.order),
        booking_number: BookingNumber::from(invoice.order).to_string(),
        missing: describe_missing(organizer.texts(), invoice),
    });
    let may_issue = context.is_allowed(Permission::Refund, Resource::AnyVenueOf(organization));
    let here = format!("/organizer/venues/{id}/documents");
    let year = year.map_or_else(String::new, |year| year.to_string());
    let next = last.map(|last| format!("{here}?year={year}&after={last}"));
    let rows = documents.iter().map(|document| DocumentRow {
        link: DocumentLink::new(organizer.texts(), document),
        order_href: organizer.order_path(document.order),
        booking_number: BookingNumber::from(document.order).to_string(),
        recipient: document.recipient.lines().next().unwrap_or_default().to_owned(),
    });
    let venue = app.replica.catalog_cache().read().venue(id).map(|venue| venue.facts.name.clone());
    let page = DocumentsPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(&organizer.localizer)],
        venue: venue.unwrap_or_default(),
        here,
        year,
        rows: rows.collect(),
        next,
        waiting: waiting_rows.collect(),
        waiting_count: waiting.len(),
        issue_action: may_issue.then(|| format!("/organizer/venues/{id}/waiting-invoices")),
    };
    organizer.render(&page)
}

/// Issues the waiting invoices that are now complete.
pub(crate) async fn issue_waiting_invoices(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    _posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    document_use_cases::issue_waiting_invoices(&organizer.context(), id, organizer.grant.organization)
        .await?;
    Ok(redirect_to(&format!("/organizer/venues/{id}/documents")))
}

/// Exports the documents as CSV or as a workbook.
pub(crate) async fn export_documents(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    uri: Uri,
    Query(query): Query<DocumentsQuery>,
) -> Result<Response, Problem> {
    let app = &organizer.app;
    let organization = organizer.grant.organization;
    document_use_cases::authorize_document_list(&organizer.context(), id, organization).await?;
    let year = query.parse_year()?;
    let selling = app.selling.clone();
    let batches = stream::try_unfold(None, move |after: Option<DocumentNumber>| {
        let selling = selling.clone();
        async move {
            let documents = selling.venue_documents(id, organization, year, after, EXPORT_BATCH_SIZE).await?;
            let Some(last) = documents.last().map(|last| last.number) else { return Ok(None) };
            let rows = build_batch(Box::new(move || {
                let mut rows = Vec::new();
                for document in &documents {
                    let details = selling.document_details(document.number)?.unwrap_or_default();
                    rows.extend(export_rows(document, &details));
                }
                Ok(rows)
            }));
            Ok::<_, Problem>(Some((rows.await?, Some(last))))
        }
    });
    TABLE.start(Format::from_uri(&uri), batches.boxed()).await
}

pub(crate) fn export_rows(document: &Document, details: &DocumentDetails) -> Vec<Row> {
    let heading = &document.heading;
    let local = |at_ms, offset_s| {
        Cell::LocalTime(at_ms, Offset::from_seconds(offset_s).map_or(TimeZone::UTC, TimeZone::fixed))
    };
    let tenders: Vec<&str> = details.tenders.iter().map(|tender| tender.name()).collect();
    let money = |amount| Cell::Money(amount, document.currency);
    let if_recorded = |amount| if document.is_tax_recorded { money(amount) } else { Cell::Empty };
    let rows = document.tax_totals().into_iter().map(|total| {
        vec![
            Cell::text(document.number.to_string()),
            Cell::text(document.kind.as_str()),
            local(document.issued_at_ms, heading.utc_offset_s),
            document.refers_to.map_or(Cell::Empty, |number| Cell::text(number.to_string())),
            Cell::text(BookingNumber::from(document.order).to_string()),
            Cell::text(heading.seller.as_str()),
            Cell::text(document.recipient.replace('\n', ", ")),
            Cell::text(heading.event.as_str()),
            local(document.supplied_at_ms, heading.supply_utc_offset_s),
            Cell::text(document.payment.method.as_str()),
            Cell::text(document.currency.code()),
            total.rate.map_or(Cell::Empty, |rate| Cell::text(rate.to_string())),
            if_recorded(total.net),
            if_recorded(total.tax),
            money(total.net + total.tax),
            TaxDescription::find(&details.taxes, total.rate)
                .map_or(Cell::Empty, |tax| Cell::text(tax.name.as_str())),
            Cell::text(tenders.join(" ")),
        ]
    });
    rows.collect()
}
