//! Routes for Apple Wallet and Google Wallet passes, whose content comes from `marquee_views::tickets::wallet_pass`.
//! `apple_web_service` serves Apple devices.

pub mod apple_web_service;

use axum::extract::State;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::TicketId;
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_services::tickets::wallets::use_cases::{PassRequest, save_google_pass};
use marquee_views::tickets::apple_pass::apple_pass_download;
use serde::Serialize;
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TICKET_APPLE, api_handler!(download_apple_pass))
        .api_route(&routes::TICKET_GOOGLE, api_handler!(add_google_pass))
        .merge(apple_web_service::router(app))
}

/// Download a ticket for Apple Wallet
///
/// For the ticket's holder. Returns a signed pass in the language of `Accept-Language`. The pass updates when
/// the performance changes, and becomes void when the ticket is cancelled or a transfer starts.
#[utoipa::path(
    get, operation_id = "apple_pass", path = routes::TICKET_APPLE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    responses((status = 200, description = "The pass", content_type = "application/vnd.apple.pkpass")),
)]
async fn download_apple_pass(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    context: RequestContext,
) -> Result<Response, Problem> {
    apple_pass_download(&app, PassRequest::new(id, &context.credentials(), context.locale())).await
}

/// A link that saves a pass to Google Wallet.
#[derive(Serialize, ToSchema)]
struct WalletLink {
    /// A Google URL. The first person to open it gets the pass.
    url: String,
}

/// Add a ticket to Google Wallet
///
/// For the ticket's holder. Uploads the ticket to Google in the language of `Accept-Language`. Repeating the
/// request returns a link to the same pass.
#[utoipa::path(
    post, operation_id = "google_pass", path = routes::TICKET_GOOGLE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    responses((status = 200, description = "The link", body = WalletLink)),
)]
async fn add_google_pass(
    Id(id): Id<TicketId>,
    context: RequestContext,
) -> Result<axum::Json<WalletLink>, Problem> {
    let credentials = context.credentials();
    let request = PassRequest::new(id, &credentials, context.locale());
    let url = save_google_pass(context.node(), request).await?;
    Ok(axum::Json(WalletLink { url }))
}

fn ticket_not_found() -> Problem {
    Problem::not_found("ticket")
}
