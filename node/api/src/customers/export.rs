//! The download of one customer's data. Staff hand it to the customer, so it has no ticket codes, no internal order
//! history and no data of other payers.

use axum::extract::State;
use axum::response::Response;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_views::customers::bodies::CustomerReference;
use marquee_views::customers::export::{ExportBody, export_response};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::CUSTOMER_EXPORT, api_handler!(export_customer))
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
