//! Adding a ticket to Apple Wallet or Google Wallet.

use marquee_compile_once::compile_once;
use marquee_ledger::packages::SubscriptionTicket;
use marquee_ledger::{Order, PerformanceId, TicketId};
use marquee_state::wallets::{Command, Device, Outcome, PassId, RegistrationKey};
use marquee_texts::Locale;
use marquee_wallets::{Pass, WalletError};

use crate::orders::permissions::CallerCredentials;
use crate::orders::remote_records::RemoteRecords;
use crate::tickets::wallets::{fetch_orders, timestamp_from_ms};
use crate::{NodeServices, Problem, kinds};

/// A caller's request for the pass of a ticket.
#[derive(Clone, Copy)]
pub struct PassRequest<'c> {
    ticket: TicketId,
    credentials: &'c CallerCredentials,
    locale: Locale,
    is_for_booking_page: bool,
}

impl<'c> PassRequest<'c> {
    /// Requests the pass with the ticket's own current code.
    #[must_use]
    pub const fn new(ticket: TicketId, credentials: &'c CallerCredentials, locale: Locale) -> Self {
        Self { ticket, credentials, locale, is_for_booking_page: false }
    }

    /// Requests the code that the booking page shows instead: the series barcode, if it admits for the ticket.
    #[must_use]
    pub const fn for_booking_page(self) -> Self {
        Self { is_for_booking_page: true, ..self }
    }
}

/// Uploads a ticket to Google Wallet and returns the URL that saves it to a wallet.
///
/// # Errors
/// The errors of [`build_wallet_pass`], `wallet-not-offered` and `wallet-failed`.
#[compile_once]
pub async fn save_google_pass(node: &dyn NodeServices, request: PassRequest<'_>) -> Result<String, Problem> {
    if node.outbox().providers().wallets.google.is_none() {
        return Err(Problem::new(kinds::WALLET_NOT_OFFERED));
    }
    let (performance, id, pass) = build_wallet_pass(node, request).await?;
    upload_google_pass(node, performance, id, &pass).await
}

/// Uploads a result of [`build_wallet_pass`] to Google Wallet, and returns the URL that saves it.
///
/// # Errors
/// `wallet-not-offered` and `wallet-failed`.
#[compile_once]
pub(crate) async fn upload_google_pass(
    node: &dyn NodeServices,
    performance: PerformanceId,
    id: PassId,
    pass: &Pass,
) -> Result<String, Problem> {
    let providers = node.outbox().providers();
    let google = providers.wallets.google.as_ref().ok_or_else(|| Problem::new(kinds::WALLET_NOT_OFFERED))?;
    if node.replica().context().is_restore_unconfirmed() {
        return Err(Problem::new(kinds::WALLET_FAILED));
    }
    let ticket = id.ticket;
    let now = timestamp_from_ms(node.replica().clock_ms());
    let failed = |error: WalletError| {
        tracing::warn!(%ticket, %error, "failed to upload a pass to Google Wallet");
        Problem::new(kinds::WALLET_FAILED)
    };
    let logo_url = node.pass_composer().logo_url(performance);
    google.write_class_with_logo(&pass.occasion, logo_url.as_deref(), now).await.map_err(failed)?;
    let written = google.write_new_object(pass, now).await;
    // Register the pass after the uploads, even if the last one appears to have failed. An upload may have
    // overwritten a newer update at Google, and registering schedules that update again.
    let key = RegistrationKey { performance, pass: id, device: Device::Google };
    submit_wallet_command(node, Command::Register { key, push_token: String::new() }).await?;
    written.and_then(|()| google.save_link(pass, now)).map_err(failed)
}

/// Builds the wallet pass, if the caller may see the ticket's code. The pass is built
/// here because the venue's leader may be a box office without wallet keys; only the order is fetched from
/// the leader.
///
/// # Errors
/// `unknown-ticket` unless the caller may see the ticket's code.
#[compile_once]
pub async fn build_wallet_pass(
    node: &dyn NodeServices,
    request: PassRequest<'_>,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    let PassRequest { ticket, credentials, locale, is_for_booking_page } = request;
    let (order, id) = authorize_pass(node, ticket, credentials, locale).await?;
    if !is_for_booking_page {
        return compose_pass(node, &order, id).await;
    }
    let records = RemoteRecords::fetch(node.replica(), &[order.id]).await?;
    let sale = records.package_sale(node.selling(), &order)?;
    let barcode = sale.zip(ticket.index()).and_then(|(sale, index)| sale.barcode(&order, index));
    if let Some(barcode) = barcode
        && let Some(first) = SubscriptionTicket::first_ticket(&barcode)
        && let Some(first_order) = fetch_orders(node.replica(), vec![first.order()]).await?.pop()
    {
        return compose_pass(node, &first_order, PassId::for_subscription(first, &barcode, locale.tag()))
            .await;
    }
    compose_pass(node, &order, id).await
}

/// Returns the ticket's order, and the id of the pass with the ticket's own code.
async fn authorize_pass(
    node: &dyn NodeServices,
    ticket: TicketId,
    credentials: &CallerCredentials,
    locale: Locale,
) -> Result<(Order, PassId), Problem> {
    let unknown = || Problem::not_found("ticket");
    let found = node.replica().context().orders(node.replica().id(), &[ticket.order()]).await?.pop();
    let ((order, _receipt), index) = found.zip(ticket.index()).ok_or_else(unknown)?;
    let performance = node.selling().performance(order.performance).ok_or_else(unknown)?;
    node.selling().ticket_code(&order, index, &performance, credentials).ok_or_else(unknown)?;
    let serial = order.tickets[usize::from(index)].serial;
    Ok((order, PassId { ticket, serial, language: locale.tag().to_owned() }))
}

async fn compose_pass(
    node: &dyn NodeServices,
    order: &Order,
    id: PassId,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    let records = RemoteRecords::fetch(node.replica(), &[order.id]).await?;
    let pass = node.pass_composer().pass_with_records(order, &records, &id)?;
    Ok((order.performance, id, pass.ok_or_else(|| Problem::not_found("ticket"))?))
}

/// Registers or unregisters a device for the updates of a pass.
///
/// # Errors
/// If the command is rejected.
pub async fn submit_wallet_command(node: &dyn NodeServices, command: Command) -> Result<Outcome, Problem> {
    let decision = node.replica().submit(None, command).await?;
    decision.map_err(|refusal| Problem::new(kinds::INVALID).detail(refusal.to_string()))
}
