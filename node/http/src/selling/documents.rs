//! Routes for receipts, invoices and credit notes.

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::Response;
use marquee_compile_once::compile_once;
use marquee_ledger::documents::{Document, DocumentDetails, DocumentNumber, MissingContent, TaxDescription};
use marquee_ledger::{BookingNumber, OrderId, VenueId};
use marquee_services::RequestContext;
use marquee_services::selling::permissions::CallerCredentials;
use marquee_services::selling::use_cases;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::document_pdf::{document_response, render_joined};
use super::ticket_pdf::named_pdf_response;
use crate::api::references::MoneyBody;
use crate::api::timestamps::format_timestamp;
use crate::extract::{Access, Id, IdempotencyKey, Json, PagedList, Pagination};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, kinds, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKING_DOCUMENTS, routes!(list_booking_documents))
        .api_route(&routes::BOOKING_DOCUMENTS_POST, routes!(issue_document))
        .api_route(&routes::BOOKING_DOCUMENT_PDF, routes!(download_document))
        .api_route(&routes::BOOKING_DOCUMENTS_PDF, routes!(download_purchase_documents))
        .api_route(&routes::VENUE_DOCUMENTS, routes!(list_venue_documents))
        .api_route(&routes::VENUE_WAITING_INVOICES, routes!(list_waiting_invoices))
        .api_route(&routes::VENUE_WAITING_INVOICES_POST, routes!(issue_waiting_invoices))
}

/// A request for a receipt or invoice.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = BillingDocumentRequest)]
struct DocumentForm {
    /// The invoice's recipient, as lines of text. Defaults to the billing address from the checkout.
    billing_address: Option<String>,
    /// For staff: also replaces the document if the seller's details, the performance or the payment have changed.
    #[serde(default)]
    reissue: bool,
    /// Issues the first document of every order of the purchase that has none. Excludes the other fields.
    #[serde(default)]
    whole_purchase: bool,
}

/// A receipt, invoice or credit note.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BillingDocument)]
pub(super) struct BillingDocumentBody {
    /// The number, which no other document has.
    #[schema(example = "7-1-2027-00012")]
    number: String,
    /// `receipt`, `invoice` or `credit_note`.
    #[schema(example = "invoice")]
    kind: &'static str,
    /// The order.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The order's booking number.
    booking_number: String,
    /// The reference for paying `amount_due`: the booking number, or that of the first order if a basket has one debt.
    payment_reference: String,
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
    /// The tenders that had paid for the order, including exchanged tickets: `gateway`, `cash`, `terminal`, `bank`,
    /// `reseller`, `invoice` or `gift_card`. Empty for a document from release `a98196b` or earlier.
    tenders: Vec<&'static str>,
    /// Time of the order's latest payment before the document was issued, or null.
    paid_at: Option<String>,
    /// The account to which `amount_due` is paid, as lines of text. May be empty.
    bank_details: String,
    /// The seller's note. May be empty.
    note: String,
    /// The seller's text beside the order's donation. May be empty.
    donation_note: String,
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
    /// The tax's name, such as `VAT`. May be empty.
    name: String,
    /// The taxes that the rate combines, if any.
    components: Vec<BillingDocumentComponentBody>,
    /// The reason why no tax is charged. May be empty.
    exemption: String,
}

/// One of the taxes that a document's rate combines.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BillingDocumentTaxComponent)]
struct BillingDocumentComponentBody {
    /// The component's name, such as `GST`.
    name: String,
    /// The component's rate in percent.
    rate_percent: String,
    /// The component's share of the tax amount.
    tax: MoneyBody,
}

/// An invoice that has no number yet, because it lacks required content.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WaitingInvoice)]
struct WaitingInvoiceBody {
    /// The order to bill.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The order's booking number.
    booking_number: String,
    /// The result of the latest check: `seller_name`, `seller_address`, `seller_tax_number`, `billing_address` or
    /// `tax_exemption`.
    missing: Vec<&'static str>,
}

/// List an order's documents
///
/// Returns its receipts, invoices and credit notes, oldest first, on one page. The list is empty until a document is
/// issued. Buyers do not see the invoices that were issued before staff changed the order's e-mail address.
#[utoipa::path(
    get, operation_id = "list_booking_documents", path = routes::BOOKING_DOCUMENTS.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The order's documents", body = PagedList<BillingDocumentBody>)),
)]
async fn list_booking_documents(
    Id(id): Id<OrderId>,
    context: RequestContext,
) -> Result<axum::Json<PagedList<BillingDocumentBody>>, Problem> {
    render_list(
        &context,
        &use_cases::order_documents(context.node(), id, &context.credentials()).await?,
        None,
    )
}

/// Issue a receipt or invoice
///
/// Issues the order's first document: an invoice if there is a billing address or the order is paid later, otherwise
/// a receipt. If the order has a document, a different `billing_address` replaces it with a credit note and a new
/// invoice; without `reissue`, any other request changes nothing. For the buyer, the organizer and support.
///
/// If the seller checks invoices and content is missing, a request with `billing_address` or a replacement fails with
/// `invoice-incomplete`. Otherwise the list stays empty, and the invoice joins the venue's waiting invoices.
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
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<DocumentForm>,
) -> Result<axum::Json<PagedList<BillingDocumentBody>>, Problem> {
    let billing_address = form.billing_address.unwrap_or_default();
    if form.whole_purchase {
        if form.reissue || !billing_address.is_empty() {
            return Err(Problem::invalid("/whole_purchase", "excludes `billing_address` and `reissue`"));
        }
        use_cases::issue_purchase_documents(&context, id).await?;
    } else if form.reissue {
        use_cases::reissue_document(&context, idempotency.key(), id, &billing_address).await?;
    } else {
        use_cases::issue_document(&context, idempotency.key(), id, &billing_address).await?;
    }
    render_list(
        &context,
        &use_cases::order_documents(context.node(), id, &context.credentials()).await?,
        None,
    )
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
    context: RequestContext,
) -> Result<Response, Problem> {
    document_pdf_response(&app, &id, &number, &context.credentials()).await
}

/// Download a purchase's documents
///
/// Returns the issued receipts, invoices and credit notes of all orders of the purchase that the caller may read, as one
/// PDF. Fails with `not-found` if there are none.
#[utoipa::path(
    get, operation_id = "purchase_documents_pdf", path = routes::BOOKING_DOCUMENTS_PDF.path, tag = "selling",
    params(
        ("id" = String, Path, description = "Any order of the purchase"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The documents", content_type = "application/pdf")),
)]
async fn download_purchase_documents(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
) -> Result<Response, Problem> {
    purchase_documents_response(&app, id, &context.credentials()).await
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
    Id(venue): Id<VenueId>,
    context: RequestContext,
    Access(grant): Access,
    page: Pagination,
) -> Result<axum::Json<PagedList<BillingDocumentBody>>, Problem> {
    let after = page.decode_cursor()?;
    let (documents, next) =
        use_cases::venue_documents(&context, venue, grant.organization, None, after, page.limit).await?;
    render_list(&context, &documents, next)
}

/// List waiting invoices
///
/// Returns the invoices of the caller's organization that lack required content, oldest order first.
#[utoipa::path(
    get, operation_id = "list_waiting_invoices", path = routes::VENUE_WAITING_INVOICES.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue"), Pagination),
    responses((status = 200, description = "A page of waiting invoices", body = PagedList<WaitingInvoiceBody>)),
)]
async fn list_waiting_invoices(
    Id(venue): Id<VenueId>,
    context: RequestContext,
    Access(grant): Access,
    page: Pagination,
) -> Result<axum::Json<PagedList<WaitingInvoiceBody>>, Problem> {
    let after: Option<OrderId> = page.decode_cursor()?;
    let mut waiting = use_cases::waiting_invoices(&context, venue, grant.organization).await?;
    waiting.retain(|invoice| Some(invoice.order) > after);
    let has_more = waiting.len() > page.limit;
    waiting.truncate(page.limit);
    let next = waiting.last().filter(|_last| has_more).map(|last| last.order);
    let items = waiting.into_iter().map(|invoice| WaitingInvoiceBody {
        booking_id: invoice.order,
        booking_number: BookingNumber::from(invoice.order).to_string(),
        missing: invoice.missing.into_iter().map(MissingContent::name).collect(),
    });
    Ok(axum::Json(PagedList::new(items.collect(), next)))
}

/// Issue waiting invoices
///
/// Checks up to 200 waiting invoices again, and issues those that are now complete.
#[utoipa::path(
    post, operation_id = "issue_waiting_invoices", path = routes::VENUE_WAITING_INVOICES_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue")),
    responses((status = 204, description = "The invoices were checked")),
)]
async fn issue_waiting_invoices(
    Id(venue): Id<VenueId>,
    context: RequestContext,
    Access(grant): Access,
    _key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    use_cases::issue_waiting_invoices(&context, venue, grant.organization).await?;
    Ok(StatusCode::NO_CONTENT)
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
    credentials: &CallerCredentials,
) -> Result<Response, Problem> {
    let order: OrderId = order.parse().map_err(|_no_id| Problem::not_found("order"))?;
    let documents = use_cases::order_documents(app, order, credentials).await?;
    let number: DocumentNumber = number.parse().map_err(|_no_number| Problem::new(kinds::NOT_FOUND))?;
    let document = documents.iter().find(|document| document.number == number);
    let document = document.ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let details = app.selling.document_details(number)?;
    document_response(document, details.as_ref(), app.is_test_mode()).await
}

/// Returns one PDF with the documents of an order's purchase that the caller may read.
///
/// # Errors
/// 404 if there are none, or the caller may not read the order.
#[compile_once]
pub async fn purchase_documents_response(
    app: &App,
    order: OrderId,
    credentials: &CallerCredentials,
) -> Result<Response, Problem> {
    let mut documents = Vec::new();
    for document in use_cases::purchase_documents(app, order, credentials).await? {
        let details = app.selling.document_details(document.number)?;
        documents.push((document, details));
    }
    let pdf = render_joined(&documents, app.is_test_mode()).await?;
    Ok(named_pdf_response(&format!("documents-{}.pdf", BookingNumber::from(order)), pdf))
}

/// Returns the path of a document's PDF on the storefront. The API's path has the prefix `/v1`.
#[must_use]
pub fn document_path(document: &Document) -> String {
    format!("/bookings/{}/documents/{}/document.pdf", document.order, document.number)
}

fn render_list(
    context: &RequestContext,
    documents: &[Document],
    next: Option<DocumentNumber>,
) -> Result<axum::Json<PagedList<BillingDocumentBody>>, Problem> {
    let mut items = Vec::with_capacity(documents.len());
    for document in documents {
        items.push(render_document(
            document,
            &context.selling().document_details(document.number)?.unwrap_or_default(),
        ));
    }
    Ok(axum::Json(PagedList::new(items, next)))
}

pub(super) fn render_document(document: &Document, details: &DocumentDetails) -> BillingDocumentBody {
    let money = |amount| MoneyBody::new(amount, document.currency);
    let taxes = document.tax_totals().into_iter().map(|total| {
        let description = TaxDescription::find(&details.taxes, total.rate).cloned().unwrap_or_default();
        let components = description
            .split(total.tax)
            .into_iter()
            .map(|(name, rate, tax)| BillingDocumentComponentBody {
                name: name.to_owned(),
                rate_percent: rate.to_string(),
                tax: money(tax),
            })
            .collect();
        BillingDocumentTaxBody {
            rate_percent: total.rate.map(|rate| rate.to_string()),
            net: money(total.net),
            tax: money(total.tax),
            name: description.name,
            components,
            exemption: description.exemption,
        }
    });
    BillingDocumentBody {
        number: document.number.to_string(),
        kind: document.kind.as_str(),
        booking_id: document.order,
        booking_number: BookingNumber::from(document.order).to_string(),
        payment_reference: BookingNumber::from(details.payer.unwrap_or(document.order)).to_string(),
        issued_at: format_timestamp(document.issued_at_ms),
        refers_to: document.refers_to.map(|number| number.to_string()),
        seller: document.heading.seller.clone(),
        recipient: document.recipient.clone(),
        total: money(document.total()),
        taxes: document.is_tax_recorded.then(|| taxes.collect()),
        payment_method: document.payment.method.as_str(),
        tenders: details.tenders.iter().map(|tender| tender.name()).collect(),
        paid_at: details.paid_at.map(|(at_ms, _offset_s)| format_timestamp(at_ms)),
        bank_details: document.payment.bank_details.trim().to_owned(),
        note: details.note.clone(),
        donation_note: details.donation_note.clone(),
        amount_due: money(document.payment.amount_due),
        due_at: document.payment.due_at_ms.map(format_timestamp),
        pdf_path: format!("/v1{}", document_path(document)),
    }
}
