//! The buttons that add a ticket to Apple Wallet or Google Wallet.
//!
//! They are links (which are safe to follow twice) rather than forms, because the content security policy
//! forbids forms that redirect to Google. Their paths are below the booking's or ticket's path, so that a
//! guest's cookie is sent.

use std::borrow::Cow;

use axum::extract::Path;
use axum::response::Response;
use marquee_config::WalletKind;
use marquee_http::App;
use marquee_ledger::{OrderId, TicketId};
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::{Problem, kinds};
use marquee_services::tickets::wallets::fetch_orders;
use marquee_services::tickets::wallets::use_cases::{PassRequest, save_google_pass};
use marquee_views::tickets::apple_pass;

use crate::site::page_context::{PageContext, redirect_to};

pub(crate) struct WalletButton {
    /// The wallet's name in URLs.
    pub(crate) key: &'static str,
    pub(crate) words: Cow<'static, str>,
}

/// Returns a button for each available wallet.
pub(crate) fn wallet_buttons(page_context: &PageContext) -> Vec<WalletButton> {
    let texts = page_context.texts();
    let elsewhere = &page_context.app.settings().cluster.wallets.elsewhere;
    let providers = page_context.app.outbox.providers();
    let has_apple = apple_pass::usable_apple_provider(&page_context.app, &providers.wallets).is_some()
        || elsewhere.contains(&WalletKind::Apple);
    let has_google = providers.wallets.google.is_some() || elsewhere.contains(&WalletKind::Google);
    let apple = has_apple.then(|| WalletButton { key: "apple", words: texts.t("wallet-apple") });
    let google = has_google.then(|| WalletButton { key: "google", words: texts.t("wallet-google") });
    apple.into_iter().chain(google).collect()
}

pub(crate) async fn add_from_ticket_page(
    page_context: PageContext,
    Path((ticket, wallet)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let ticket = ticket.parse().map_err(|_no_id| Problem::not_found("ticket"))?;
    let credentials = page_context.credentials();
    add_pass(
        &page_context.app,
        &wallet,
        PassRequest::new(ticket, &credentials, page_context.texts().locale()),
    )
    .await
}

/// Adds the code that the booking page shows for a ticket, which may be a series barcode.
pub(crate) async fn add_from_booking_page(
    page_context: PageContext,
    Path((order, wallet, ticket)): Path<(String, String, String)>,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let ticket = ticket.parse().ok().filter(|ticket: &TicketId| order.parse().ok() == Some(ticket.order()));
    let ticket = ticket.ok_or_else(|| Problem::not_found("ticket"))?;
    let credentials = order_credentials(&page_context, ticket.order()).await?;
    let request = PassRequest::new(ticket, &credentials, page_context.texts().locale());
    add_pass(app, &wallet, request.for_booking_page()).await
}

async fn add_pass(app: &App, wallet: &str, request: PassRequest<'_>) -> Result<Response, Problem> {
    match wallet {
        "apple" => apple_pass::apple_pass_download(app, request).await,
        "google" => Ok(redirect_to(&save_google_pass(app, request).await?)),
        _others => Err(Problem::new(kinds::WALLET_NOT_OFFERED)),
    }
}

/// Finds a guest's token for an order, which the page context cannot do on a node without a replica of the venue.
async fn order_credentials(page_context: &PageContext, id: OrderId) -> Result<CallerCredentials, Problem> {
    let app = &page_context.app;
    let mut credentials = page_context.credentials();
    if credentials.token.is_none()
        && page_context.remembered.has_venue_of(id)
        && let Some(order) = fetch_orders(&app.replica, vec![id]).await?.pop()
    {
        let records = RemoteRecords::fetch(&app.replica, &[id]).await?;
        let purchase = app.selling.purchase_orders(&order, &records)?;
        credentials.token = page_context.remembered.token_for(&app.selling, None, &purchase, &order);
    }
    Ok(credentials)
}
