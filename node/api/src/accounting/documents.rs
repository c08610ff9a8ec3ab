//! Routes for receipts, invoices and credit notes.

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::extract::{Access, Id, IdempotencyKey, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::accounting::documents::{Document, DocumentNumber, MissingContent};
use marquee_ledger::checkout::input::MAX_ANSWER_CHARS;
use marquee_ledger::{BookingNumber, OrderId, VenueId};
use marquee_services::RequestContext;
use marquee_services::accounting::document_use_cases;
use marquee_services::problem::Problem;
use marquee_views::accounting::documents::{
    BillingDocumentBody, document_pdf_response, purchase_documents_response, render_document,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKING_DOCUMENTS, api_handler!(list_booking_documents))
        .api_route(&routes::BOOKING_DOCUMENTS_POST, api_handler!(issue_document))
        .api_route(&routes::BOOKING_DOCUMENT_PDF, api_handler!(download_document))
        .api_route(&routes::BOOKING_DOCUMENTS_PDF, api_handler!(download_purchase_documents))
        .api_route(&routes::VENUE_DOCUMENTS, api_handler!(list_venue_documents))
        .api_route(&routes::VENUE_WAITING_INVOICES, api_handler!(list_waiting_invoices))
        .api_route(&routes::VENUE_WAITING_INVOICES_POST, api_handler!(issue_waiting_invoices))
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

constraints!(DocumentForm { billing_address: optional_text(MAX_ANSWER_CHARS) });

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
        &document_use_cases::order_documents(context.node(), id, &context.credentials()).await?,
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
        document_use_cases::issue_purchase_documents(&context, id).await?;
    } else if form.reissue {
        document_use_cases::reissue_document(&context, idempotency.key(), id, &billing_address).await?;
    } else {
        document_use_cases::issue_document(&context, idempotency.key(), id, &billing_address).await?;
    }
    render_list(
        &context,
        &document_use_cases::order_documents(context.node(), id, &context.credentials()).await?,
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
        document_use_cases::venue_documents(&context, venue, grant.organization, None, after, page.limit)
            .await?;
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
    let mut waiting = document_use_cases::waiting_invoices(&context, venue, grant.organization).await?;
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
    document_use_cases::issue_waiting_invoices(&context, venue, grant.organization).await?;
    Ok(StatusCode::NO_CONTENT)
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
