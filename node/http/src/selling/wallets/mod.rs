//! Tickets for Apple Wallet and Google Wallet. `pass_content` builds a pass's text; `apple_web_service`
//! serves Apple devices.

mod apple_web_service;
pub mod pass_content;

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_ledger::{PerformanceId, TicketId};
use marquee_services::RequestContext;
use marquee_services::branding::Branding;
use marquee_services::selling::use_cases::{self, PassRequest};
use marquee_services::selling::wallets::{pass_auth_token, timestamp_from_ms};
use marquee_state::wallets::PassId;
use marquee_wallets::{AppleWalletClient, Pass, Providers};
use serde::Serialize;
use utoipa::ToSchema;

use crate::extract::Id;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TICKET_APPLE, routes!(download_apple_pass))
        .api_route(&routes::TICKET_GOOGLE, routes!(add_google_pass))
        .merge(apple_web_service::router(app))
}

/// Returns the Apple Wallet provider if it is configured and its certificate has not expired.
#[must_use]
pub fn usable_apple_provider<'w>(app: &App, wallets: &'w Providers) -> Option<&'w AppleWalletClient> {
    wallets.apple.as_ref().filter(|apple| timestamp_from_ms(app.now_ms()) < apple.expires_at())
}

/// Returns a ticket as a `.pkpass` download.
///
/// # Errors
/// `wallet-not-offered`; `unknown-ticket` unless the caller holds the ticket.
pub async fn apple_pass_download(app: &App, request: PassRequest<'_>) -> Result<Response, Problem> {
    let providers = app.outbox.providers();
    let apple = usable_apple_provider(app, &providers.wallets).ok_or_else(wallet_not_offered)?;
    let (performance, id, pass) = use_cases::build_wallet_pass(app, request).await?;
    pkpass_response(app, apple, performance, &id, &pass).await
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
    let url = use_cases::save_google_pass(context.node(), request).await?;
    Ok(axum::Json(WalletLink { url }))
}

/// Returns the images of a brand's Apple passes, or `None` if no logo is available.
async fn pass_images(app: &App, brand: &Branding) -> Option<Vec<(&'static str, Vec<u8>)>> {
    let logo = brand.logo.as_ref()?;
    let mut images = Vec::new();
    for (name, size) in AppleWalletClient::image_sizes(logo.width, logo.height) {
        let png = app.pictures.renditions.logo_png(logo, size).await?;
        images.push((name, png.to_vec()));
    }
    Some(images)
}

async fn pkpass_response(
    app: &App,
    apple: &AppleWalletClient,
    performance: PerformanceId,
    id: &PassId,
    pass: &Pass,
) -> Result<Response, Problem> {
    let now = timestamp_from_ms(app.now_ms());
    let brand = Branding::for_performance(&app.selling, performance);
    let images = pass_images(app, &brand).await;
    let bytes = apple.pkpass_with_images(
        pass,
        images,
        apple_web_service::WEB_SERVICE_PATH,
        &pass_auth_token(&app.request_secret, id),
        now,
    );
    // Apple Wallet requires this header. `If-Modified-Since` is ignored, because a pass can change twice in
    // one second.
    let modified = now.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string();
    let disposition = format!("attachment; filename=\"{}\"", brand.file_name("ticket.pkpass"));
    let headers = [
        (header::CONTENT_TYPE, "application/vnd.apple.pkpass"),
        (header::CONTENT_DISPOSITION, disposition.as_str()),
        (header::CACHE_CONTROL, "private, no-store"),
        (header::LAST_MODIFIED, &modified),
    ];
    Ok((headers, bytes.map_err(|error| Problem::internal(&error))?).into_response())
}

fn wallet_not_offered() -> Problem {
    Problem::new(kinds::WALLET_NOT_OFFERED)
}

fn ticket_not_found() -> Problem {
    Problem::not_found("ticket")
}
