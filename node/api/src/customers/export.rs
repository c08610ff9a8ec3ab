//! The download of one customer's data. Staff hand it to the customer, so it has no ticket codes, no internal order
//! history and no data of other payers.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::routing::Routes;
use marquee_http::routing::erased_handler::routes;
use marquee_http::{App, routes};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::{BookingNumber, Order};
use marquee_services::RequestContext;
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::customers::actions;
use marquee_services::customers::actions::CustomerExport;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::problem::Problem;
use marquee_views::accounting::documents::{BillingDocumentBody, render_document};
use marquee_views::customers::bodies::{ContactBody, CustomerReference};
use marquee_views::customers::export::{ExportBody, export_response};
use marquee_views::orders::body::{OrderBody, OrderRenderer};
use marquee_views::packages::renewal_body::RenewalBody;
use serde::Serialize;
use utoipa::ToSchema;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::CUSTOMER_EXPORT, routes!(export_customer))
}

/// Download a customer's data
///
/// For owners and managers. Includes the details, bookings, consent, documents, renewals and reservations at all venues
/// that the caller covers. Fails with `result-incomplete` if a venue does not respond.
#[utoipa::path(
    get, operation_id = "export_customer", path = routes::CUSTOMER_EXPORT.path, tag = "organizing",
    params(("id" = String, Path, description = "One of the customer's bookings, or a package's id, a dot and a renewal's id")),
    responses((status = 200, description = "The customer's data", body = ExportBody)),
)]
async fn export_customer(
    State(app): State<App>,
    path: CustomerReference,
    context: RequestContext,
) -> Result<Response, Problem> {
    export_response(&app, &context, path.record).await
}
