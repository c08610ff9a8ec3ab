//! Routes for receipts, invoices and credit notes.

use axum::extract::{Path, State};
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_compile_once::compile_once;
use marquee_ledger::checkout::MAX_ANSWER_CHARS;
use marquee_ledger::documents::{Document, DocumentNumber};
use marquee_ledger::{BookingNumber, Order, OrderId, OrganizationId, VenueId};
use marquee_services::selling::permissions::CallerCredentials;
use marquee_state::organizations::{Permission, Resource};
use marquee_state::sanitize::strip_invisible;
use marquee_texts::Language;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::bookings::load_authorized_order;
use super::document_pdf::document_response;
use super::guest_tokens;
use crate::api::references::MoneyBody;
use crate::api::timestamps::format_timestamp;
use crate::extract::{Access, Caller, Id, IdempotencyKey, Json, PagedList, Pagination};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, kinds, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKING_DOCUMENTS, routes!(list_booking_documents))
        .api_route(&routes::BOOKING_DOCUMENTS_POST, routes!(issue_document))
        .api_route(&routes::BOOKING_DOCUMENT_PDF, routes!(download_document))
        .api_route(&routes::VENUE_DOCUMENTS, routes!(list_venue_documents))
}

/// A request for a receipt or invoice.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = BillingDocumentRequest)]
struct DocumentForm {
    /// The invoice's recipient, as lines of text. Defaults to the billing address from the checkout.
    billing_address: Option<String>,
}

/// A receipt, invoice or credit note.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BillingDocument)]
struct BillingDocumentBody {
    /// The number, which no other document has.
    #[schema(example = "7-1-2027-00012")]
    number: String,
    /// `receipt`, `invoice` or `credit_note`.
    #[schema(example = "invoice")]
    kind: &'static str,
    /// The order.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The order's booking number, which is also the payment reference.
    booking_number: String,
    /// Time of issue.
    issued_at: String,
    /// Number of the document that this one amends or replaces; null for an order's first.
    refers_to: Option<String>,
    /// The seller's name.
    seller: String,
    /// The recipient; empty for a receipt and after an erasure.
    recipient: String,
    /// The amount including tax; negative for a credit note.
    total: MoneyBody,
    /// The amounts by tax rate; null if the order's tax was not recorded.
    taxes: Option<Vec<BillingDocumentTaxBody>>,
    /// `free`, `online`, `bank_transfer`, `cash`, `card`, `box_office` or `exchange_credit`.
    #[schema(example = "online")]
    payment_method: &'static str,
    /// The order's unpaid amount at the time of issue.
    amount_due: MoneyBody,
    /// The deadline for `amount_due`, or null.
    due_at: Option<String>,
    /// URL path of the PDF.
    pdf_path: String,
}

/// The part of a document that has one tax rate.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BillingDocumentTax)]
struct BillingDocumentTaxBody {
    /// The rate in percent, such as `8.875`; null for untaxed amounts.
    rate_percent: Option<String>,
    /// The amount without tax.
    net: MoneyBody,
    /// The tax amount.
    tax: MoneyBody,
}

/// List an order's documents
///
/// Returns its receipts, invoices and credit notes, oldest first, on one page. The list is empty until a document is
/// requested. Buyers do not see the invoices that were issued before staff changed the order's e-mail address.
#[utoipa::path(
    get, operation_id = "list_booking_documents", path = routes::BOOKING_DOCUMENTS.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The order's documents", body = PagedList<BillingDocumentBody>)),
)]
async fn list_booking_documents(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<axum::Json<PagedList<BillingDocumentBody>>, Problem> {
    let asker = guest_tokens::caller_credentials(&caller, &headers);
    let (found, _role) = load_authorized_order(&app, id, &asker)?;
    Ok(render_list(&load_documents(&app, &found.order, &asker).await?, None))
}

/// Issue a receipt or invoice
///
/// Issues the order's first document: an invoice if there is a billing address or the order is paid later, otherwise
/// a receipt. If the order has a document, a different `billing_address` replaces it with a credit note and a new
/// invoice; any other request changes nothing. For the buyer, the organizer and support.
#[utoipa::path(
    post, operation_id = "issue_document", path = routes::BOOKING_DOCUMENTS_POST.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    request_body = DocumentForm,
    responses((status = 200, description = "The order's documents", body = PagedList<BillingDocumentBody>)),
)]
async fn issue_document(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    caller: Caller,
    headers: HeaderMap,
    idempotency: IdempotencyKey,
    Json(form): Json<DocumentForm>,
) -> Result<axum::Json<PagedList<BillingDocumentBody>>, Problem> {
    let asker = guest_tokens::caller_credentials(&caller, &headers);
    let (found, role) = load_authorized_order(&app, id, &asker)?;
    app.authorize_seller(&caller, Permission::Refund, &found.order, role)?;
    let address = validate_recipient(&form.billing_address.unwrap_or_default())?;
    let language = Language::negotiate(&headers, None).tag();
    app.selling.request_document(idempotency.key(), &found.order, address, language).await?;
    Ok(render_list(&load_documents(&app, &found.order, &asker).await?, None))
}

/// Download a document
///
/// Returns a receipt, invoice or credit note as a PDF in the buyer's language.
#[utoipa::path(
    get, operation_id = "document_pdf", path = routes::BOOKING_DOCUMENT_PDF.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("document" = String, Path, description = "The document's number"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The document", content_type = "application/pdf")),
)]
async fn download_document(
    State(app): State<App>,
    Path((id, number)): Path<(String, String)>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    document_pdf_response(&app, &id, &number, &guest_tokens::caller_credentials(&caller, &headers)).await
}

/// List a venue's documents
///
/// Returns the receipts, invoices and credit notes of the caller's organization, ordered by number.
#[utoipa::path(
    get, operation_id = "list_venue_documents", path = routes::VENUE_DOCUMENTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue"), Pagination),
    responses((status = 200, description = "A page of documents", body = PagedList<BillingDocumentBody>)),
)]
async fn list_venue_documents(
    State(app): State<App>,
    Id(venue): Id<VenueId>,
    caller: Caller,
    Access(grant): Access,
    page: Pagination,
) -> Result<axum::Json<PagedList<BillingDocumentBody>>, Problem> {
    authorize_document_list(&app, &caller, venue, grant.organization).await?;
    let after: Option<DocumentNumber> = page.decode_cursor()?;
    let mut documents =
        app.selling.venue_documents(venue, grant.organization, None, after, page.limit + 1).await?;
    let has_more = documents.len() > page.limit;
    documents.truncate(page.limit);
    Ok(render_list(&documents, documents.last().filter(|_last| has_more).map(|last| last.number)))
}

/// Returns the PDF of the document that a path's order id and document number name.
///
/// # Errors
/// 404 if the order has no such document, or the caller may not read the order.
#[compile_once]
pub async fn document_pdf_response(
    app: &App,
    order: &str,
    number: &str,
    asker: &CallerCredentials,
) -> Result<Response, Problem> {
    let order: OrderId = order.parse().map_err(|_no_id| Problem::not_found("order"))?;
    let (found, _role) = load_authorized_order(app, order, asker)?;
    let number: DocumentNumber = number.parse().map_err(|_no_number| Problem::new(kinds::NOT_FOUND))?;
    let documents = load_documents(app, &found.order, asker).await?;
    let document = documents.iter().find(|document| document.number == number);
    document_response(document.ok_or_else(|| Problem::new(kinds::NOT_FOUND))?).await
}

/// Removes the documents that name a former buyer, unless the caller acts for the seller.
pub fn retain_readable(app: &App, order: &Order, asker: &CallerCredentials, documents: &mut Vec<Document>) {
    documents.retain(|document| !document.names_former_buyer || app.selling.may_manage_order(order, asker));
}

async fn load_documents(
    app: &App,
    order: &Order,
    asker: &CallerCredentials,
) -> Result<Vec<Document>, Problem> {
    let mut documents = app.selling.order_documents(order.id).await?;
    retain_readable(app, order, asker, &mut documents);
    Ok(documents)
}

/// Checks that the caller may list an organization's documents at a venue: the organization has some there, as a guest
/// may, or the caller may see the venue's orders.
///
/// # Errors
/// See [`App::authorize`].
#[compile_once]
pub async fn authorize_document_list(
    app: &App,
    caller: &Caller,
    venue: VenueId,
    organization: OrganizationId,
) -> Result<(), Problem> {
    let Err(denied) = app.authorize(caller, Permission::ViewOrders, Resource::Venue(venue)) else {
        return Ok(());
    };
    let is_known = app.replica.catalog_cache().read().venue(venue).is_some();
    let has_documents =
        is_known && !app.selling.venue_documents(venue, organization, None, None, 1).await?.is_empty();
    if has_documents { Ok(()) } else { Err(denied) }
}

/// Validates a billing address, and removes invisible characters.
///
/// # Errors
/// `invalid` if it is too long.
pub fn validate_recipient(text: &str) -> Result<String, Problem> {
    let text = strip_invisible(text);
    if text.chars().count() > MAX_ANSWER_CHARS {
        return Err(Problem::invalid("/billing_address", &format!("at most {MAX_ANSWER_CHARS} characters")));
    }
    Ok(text)
}

/// Returns the path of a document's PDF on the storefront. The API's path has the prefix `/v1`.
#[must_use]
pub fn document_path(document: &Document) -> String {
    format!("/bookings/{}/documents/{}/document.pdf", document.order, document.number)
}

fn render_list(
    documents: &[Document],
    next: Option<DocumentNumber>,
) -> axum::Json<PagedList<BillingDocumentBody>> {
    axum::Json(PagedList::new(documents.iter().map(render_document).collect(), next))
}

fn render_document(document: &Document) -> BillingDocumentBody {
    let money = |amount| MoneyBody::new(amount, document.currency);
    let taxes = document.tax_totals().into_iter().map(|total| BillingDocumentTaxBody {
        rate_percent: total.rate.map(|rate| rate.to_string()),
        net: money(total.net),
        tax: money(total.tax),
    });
    BillingDocumentBody {
        number: document.number.to_string(),
        kind: document.kind.as_str(),
        booking_id: document.order,
        booking_number: BookingNumber::from(document.order).to_string(),
        issued_at: format_timestamp(document.issued_at_ms),
        refers_to: document.refers_to.map(|number| number.to_string()),
        seller: document.heading.seller.clone(),
        recipient: document.recipient.clone(),
        total: money(document.total()),
        taxes: document.is_tax_recorded.then(|| taxes.collect()),
        payment_method: document.payment.method.as_str(),
        amount_due: money(document.payment.amount_due),
        due_at: document.payment.due_at_ms.map(format_timestamp),
        pdf_path: format!("/v1{}", document_path(document)),
    }
}
