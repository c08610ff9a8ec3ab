//! Receipts, invoices and credit notes as JSON and as downloads.

use axum::response::Response;
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_ledger::accounting::documents::{Document, DocumentDetails, DocumentNumber, TaxDescription};
use marquee_ledger::{BookingNumber, OrderId};
use marquee_services::accounting::document_use_cases;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::problem::{Problem, kinds};
use serde::Serialize;
use utoipa::ToSchema;

use crate::accounting::document_pdf::{document_response, render_joined};
use crate::references::MoneyBody;
use crate::tickets::pdf::named_pdf_response;

/// A receipt, invoice or credit note.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BillingDocument)]
pub struct BillingDocumentBody {
    /// The number, which no other document has.
    #[schema(example = "7-1-2027-00012")]
    pub number: String,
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
pub struct BillingDocumentTaxBody {
    /// The rate in percent, such as `8.875`; null for untaxed amounts.
    rate_percent: Option<String>,
    /// The amount without tax.
    net: MoneyBody,
    /// The tax amount.
    tax: MoneyBody,
    /// The tax's name, such as `VAT`. May be empty.
    pub name: String,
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
    let documents = document_use_cases::order_documents(app, order, credentials).await?;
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
    for document in document_use_cases::purchase_documents(app, order, credentials).await? {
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

/// Converts a document to its JSON form, with each tax total split into its components.
pub fn render_document(document: &Document, details: &DocumentDetails) -> BillingDocumentBody {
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
