//! Downloads of Apple Wallet passes.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_http::App;
use marquee_ledger::PerformanceId;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::{Problem, kinds};
use marquee_services::tickets::wallets::use_cases::{PassRequest, build_wallet_pass};
use marquee_services::tickets::wallets::{pass_auth_token, timestamp_from_ms};
use marquee_state::wallets::PassId;
use marquee_wallets::{AppleWalletClient, Pass, Providers};

/// The web service path written into passes. Devices append `/v1/…`.
const WEB_SERVICE_PATH: &str = "/v1/apple-wallet";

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
    let (performance, id, pass) = build_wallet_pass(app, request).await?;
    pkpass_response(app, apple, performance, &id, &pass).await
}

/// Returns the images of a brand's Apple passes, or `None` if no logo is available.
async fn pass_images(app: &App, brand: &Branding) -> Option<Vec<(&'static str, Vec<u8>)>> {
    let logo = brand.logo.as_ref()?;
    let mut images = Vec::new();
    for (name, size) in AppleWalletClient::image_sizes(logo.width, logo.height) {
        let png = app.images.renditions.logo_png(logo, size).await?;
        images.push((name, png.to_vec()));
    }
    Some(images)
}

/// Signs a wallet pass with the seller's logo, and returns it as a `.pkpass` download that is not cached.
pub async fn pkpass_response(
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
        WEB_SERVICE_PATH,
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

/// Returns the problem for a wallet provider that the operator has not configured.
pub fn wallet_not_offered() -> Problem {
    Problem::new(kinds::WALLET_NOT_OFFERED)
}
