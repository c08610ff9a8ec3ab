//! The buttons that add a ticket to Apple Wallet or Google Wallet.
//!
//! They are links (which are safe to follow twice) rather than forms, because the content security policy
//! forbids forms that redirect to Google. Their paths are below the booking's or ticket's path, so that a
//! guest's cookie is sent.

use std::borrow::Cow;

use axum::extract::Path;
use axum::response::Response;
use marquee_config::WalletKind;
use marquee_http::{Problem, kinds, wallets};
use marquee_ledger::TicketId;

use super::visit::{Visit, go_to};

pub(super) struct Button {
    /// The wallet's name in URLs.
    pub(super) key: &'static str,
    pub(super) words: Cow<'static, str>,
}

/// Returns a button for each available wallet.
pub(super) fn buttons(visit: &Visit) -> Vec<Button> {
    let texts = visit.texts();
    let elsewhere = &visit.app.settings.cluster.wallets.elsewhere;
    let has_apple = wallets::apple(&visit.app).is_some() || elsewhere.contains(&WalletKind::Apple);
    let has_google = visit.app.wallets.google.is_some() || elsewhere.contains(&WalletKind::Google);
    let apple = has_apple.then(|| Button { key: "apple", words: texts.t("wallet-apple") });
    let google = has_google.then(|| Button { key: "google", words: texts.t("wallet-google") });
    apple.into_iter().chain(google).collect()
}

pub(super) async fn of_ticket(
    visit: Visit,
    Path((ticket, wallet)): Path<(String, String)>,
) -> Result<Response, Problem> {
    add(&visit, ticket.parse().ok(), &wallet).await
}

pub(super) async fn of_booking(
    visit: Visit,
    Path((order, wallet, ticket)): Path<(String, String, String)>,
) -> Result<Response, Problem> {
    let ticket = ticket.parse().ok().filter(|ticket: &TicketId| order.parse().ok() == Some(ticket.order()));
    add(&visit, ticket, &wallet).await
}

async fn add(visit: &Visit, ticket: Option<TicketId>, wallet: &str) -> Result<Response, Problem> {
    let ticket = ticket.ok_or_else(|| Problem::not_found("ticket"))?;
    let (asker, language) = (visit.asker(), visit.texts().language());
    match wallet {
        "apple" => wallets::pkpass(&visit.app, ticket, &asker, language).await,
        "google" => Ok(go_to(&wallets::google_link(&visit.app, ticket, &asker, language).await?)),
        _others => Err(Problem::new(kinds::WALLET_NOT_OFFERED)),
    }
}
