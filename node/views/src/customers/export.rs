//! The download of one customer's data.

use axum::response::Response;
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_ledger::BookingNumber;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_services::RequestContext;
use marquee_services::customers::actions;
use marquee_services::customers::actions::CustomerExport;
use marquee_services::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

use crate::customers::bodies::ContactBody;
use crate::orders::body::OrderBody;
use crate::privacy::download::{ExportedBuyer, RecordsBody, file_response, render_download};

/// The data that a seller stores about one customer.
#[derive(Serialize, ToSchema)]
#[schema(as = CustomerExport)]
pub struct ExportBody {
    /// Time of the export.
    exported_at: String,
    /// The customer's name; may be empty.
    name: String,
    /// The current e-mail address; may be empty.
    email: String,
    /// Earlier e-mail addresses, and those of merged customers.
    other_emails: Vec<String>,
    /// The e-mail address that waits for its confirmation, or null.
    pending_email: Option<String>,
    contact: ContactBody,
    /// The customer's own bookings, newest first. Each has its marketing consent.
    bookings: Vec<CustomerBooking>,
    /// The numbers of the customer's bookings that another person has paid.
    paid_by_others: Vec<String>,
    #[serde(flatten)]
    #[schema(inline)]
    records: RecordsBody,
    /// Whether the caller is limited to some venues, so that the others' records are missing.
    limited_to_venues: bool,
}

/// A booking with its buyer.
#[derive(Serialize, ToSchema)]
#[schema(as = CustomerExportBooking)]
struct CustomerBooking {
    #[serde(flatten)]
    #[schema(inline)]
    buyer: ExportedBuyer,
    booking: OrderBody,
}

/// Returns the data of a record's customer as a JSON file.
///
/// # Errors
/// See [`actions::export_customer`].
#[compile_once]
pub async fn export_response(
    app: &App,
    context: &RequestContext,
    record: CustomerRecord,
) -> Result<Response, Problem> {
    let data = actions::export_customer(context, record).await?;
    file_response("customer.json", &render_export(app, &data)?)
}

fn render_export(app: &App, data: &CustomerExport) -> Result<ExportBody, Problem> {
    let customer = &data.customer;
    let orders = &customer.records.history.orders;
    let others = orders.iter().filter(|order| customer.is_paid_by_other(order.id));
    let mut paid_by_others: Vec<String> =
        others.map(|order| BookingNumber::from(order.purchase_id()).to_string()).collect();
    paid_by_others.dedup();
    let (bookings, records) = render_download(app, &data.download)?;
    let bookings = bookings.into_iter().map(|own| CustomerBooking { buyer: own.buyer, booking: own.booking });
    Ok(ExportBody {
        exported_at: format_timestamp(app.now_ms()),
        name: customer.name.clone(),
        email: customer.email.clone(),
        other_emails: customer.other_emails(),
        pending_email: customer.pending_email(app.now_ms()).map(|pending| pending.request.email.clone()),
        contact: customer.records.contact().into(),
        bookings: bookings.collect(),
        paid_by_others,
        records,
        limited_to_venues: customer.is_limited_to_venues(),
    })
}
