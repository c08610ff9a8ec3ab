//! Export of an account's personal data.

use axum::extract::State;
use axum::response::Response;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_views::accounts::export::{AccountExport, export_response};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::ACCOUNT_EXPORT, api_handler!(export_account))
}

/// Export your personal data
///
/// Includes your account, sessions, reviews, follows, notifications, messages to ticket holders, support
/// conversations, bookings with tickets, payments and documents, tickets transferred to you, waiting list entries and
/// wallet passes. Once your e-mail address is confirmed, it also has the guest data under it. It has no ticket codes,
/// and no links that give access. Your password is stored only as a hash and is not included.
#[utoipa::path(
    get, operation_id = "export_account", path = routes::ACCOUNT_EXPORT.path, tag = "accounts",
    responses((status = 200, description = "The exported data", body = AccountExport)),
)]
async fn export_account(State(app): State<App>, context: RequestContext) -> Result<Response, Problem> {
    export_response(&app, &context).await
}
