//! The download of one customer's data. Staff hand it to the customer, so it has no ticket codes.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::{BookingNumber, Order};
use marquee_services::RequestContext;
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::customers::actions;
use marquee_services::customers::actions::CustomerExport;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

use crate::accounting::documents::{BillingDocumentBody, render_document};
use crate::customers::bodies::ContactBody;
use crate::orders::body::{OrderBody, OrderRenderer};
use crate::packages::renewal_body::RenewalBody;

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
    bookings: Vec<ExportedBooking>,
    /// The numbers of the customer's bookings that another person has paid.
    paid_by_others: Vec<String>,
    /// The receipts, invoices and credit notes of the customer's own bookings.
    documents: Vec<BillingDocumentBody>,
    /// The season ticket renewals that were not completed.
    renewals: Vec<RenewalBody>,
    /// The open reservations.
    reservations: Vec<ExportedReservation>,
    /// Whether the caller is limited to some venues, so that the others' records are missing.
    limited_to_venues: bool,
}

/// A booking with its buyer.
#[derive(Serialize, ToSchema)]
#[schema(as = CustomerExportBooking)]
struct ExportedBooking {
    /// The name on the booking; may be empty.
    name: String,
    /// The e-mail address on the booking; may be empty.
    email: String,
    booking: OrderBody,
}

/// An open reservation.
#[derive(Serialize, ToSchema)]
#[schema(as = CustomerExportReservation)]
struct ExportedReservation {
    /// The reservation.
    id: String,
    /// The performance.
    performance_id: String,
    /// Title of the event, if it is still in the catalog.
    event_title: Option<String>,
}

/// Returns the data of a record's customer as a JSON file.
///
/// # Errors
/// See [`actions::export_customer`](marquee_services::customers::actions::export_customer).
#[compile_once]
pub async fn export_response(
    app: &App,
    context: &RequestContext,
    record: CustomerRecord,
) -> Result<Response, Problem> {
    let data = actions::export_customer(context, record).await?;
    let json = serde_json::to_string_pretty(&render_export(app, &data)?)
        .map_err(|error| Problem::internal(&error))?;
    let headers = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"customer.json\""),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    Ok((headers, json).into_response())
}

fn render_export(app: &App, data: &CustomerExport) -> Result<ExportBody, Problem> {
    let customer = &data.customer;
    let orders = &customer.records.history.orders;
    let others = orders.iter().filter(|order| customer.is_paid_by_other(order.id));
    let mut paid_by_others: Vec<String> =
        others.map(|order| BookingNumber::from(order.purchase_id()).to_string()).collect();
    paid_by_others.dedup();
    let renewals = data.renewals.iter().map(|(package, renewal)| {
        let date =
            package.definition.performances.iter().find_map(|id| app.selling.performance_or_draft(*id));
        RenewalBody::new(
            renewal.clone(),
            date.map(|date| SeatIdPrefix::new(date.hall, date.seat_map_version)),
        )
    });
    let reservations = customer.reservations().map(|(performance, id)| ExportedReservation {
        id: id.to_string(),
        performance_id: performance.to_string(),
        event_title: app
            .selling
            .performance_details_or_draft(performance)
            .map(|date| date.event.facts.title.clone()),
    });
    Ok(ExportBody {
        exported_at: format_timestamp(app.now_ms()),
        name: customer.name.clone(),
        email: customer.email.clone(),
        other_emails: customer.other_emails(),
        pending_email: customer.pending_email(app.now_ms()).map(|pending| pending.request.email.clone()),
        contact: customer.records.contact().into(),
        bookings: customer
            .own_orders()
            .map(|order| render_booking(app, data, order))
            .collect::<Result<_, _>>()?,
        paid_by_others,
        documents: data
            .documents
            .iter()
            .map(|(document, details)| render_document(document, details))
            .collect(),
        renewals: renewals.collect(),
        reservations: reservations.collect(),
        limited_to_venues: customer.is_limited_to_venues(),
    })
}

fn render_booking(app: &App, data: &CustomerExport, order: &Order) -> Result<ExportedBooking, Problem> {
    let nobody = CallerCredentials { account: None, token: None, ticket_token: None };
    let renderer = OrderRenderer::for_performance(app, order.performance)?.with_records(&data.remote);
    let mut booking =
        renderer.render_order(&OrderWithReceipt { order: order.clone(), receipt: None }, &nobody, false)?;
    if order.is_card_sale() {
        booking.card_message = Some(data.remote.supplement(&app.selling, order)?.card_message);
    }
    Ok(ExportedBooking { name: order.buyer.name.clone(), email: order.buyer.email.clone(), booking })
}
