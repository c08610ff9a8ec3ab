//! Adding a ticket to Apple Wallet or Google Wallet.

use marquee_compile_once::compile_once;
use marquee_ledger::packages::SeriesTicket;
use marquee_ledger::{Order, PerformanceId, TicketId, levels};
use marquee_state::wallets::{Command, Device, Outcome, PassId, RegistrationKey, Wallets};
use marquee_texts::Language;
use marquee_wallets::{Pass, WalletError};

use crate::selling::permissions::CallerCredentials;
use crate::selling::remote_records::RemoteRecords;
use crate::selling::wallets::{fetch_orders, timestamp_from_ms};
use crate::{NodeServices, Problem, kinds};

/// Uploads a ticket to Google Wallet and returns the URL that saves it to a wallet.
///
/// # Errors
/// The errors of [`build_pass`], `wallet-not-offered` and `wallet-failed`.
#[compile_once]
pub async fn create_google_link(
    node: &dyn NodeServices,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<String, Problem> {
    if node.outbox().providers().wallets.google.is_none() {
        return Err(Problem::new(kinds::WALLET_NOT_OFFERED));
    }
    let (performance, id, pass) = build_pass(node, ticket, credentials, language).await?;
    upload_google_pass(node, performance, id, &pass).await
}

/// Uploads a result of [`build_pass`] or [`build_booking_pass`] to Google Wallet, and returns the URL that saves it.
///
/// # Errors
/// `wallet-not-offered` and `wallet-failed`.
#[compile_once]
pub async fn upload_google_pass(
    node: &dyn NodeServices,
    performance: PerformanceId,
    id: PassId,
    pass: &Pass,
) -> Result<String, Problem> {
    let providers = node.outbox().providers();
    let google = providers.wallets.google.as_ref().ok_or_else(|| Problem::new(kinds::WALLET_NOT_OFFERED))?;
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

/// Builds the wallet pass for the ticket's current code, if the caller may see that code. The pass is built
/// here because the venue's leader may be a box office without wallet keys; only the order is fetched from
/// the leader.
///
/// # Errors
/// `unknown-ticket` unless the caller may see the ticket's code.
pub async fn build_pass(
    node: &dyn NodeServices,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    let (order, id) = authorize_pass(node, ticket, credentials, language).await?;
    compose_pass(node, &order, id).await
}

/// Like [`build_pass`], for the code that the booking page shows: the series barcode, if it admits for the ticket.
///
/// # Errors
/// `unknown-ticket` unless the caller may see the ticket's code.
#[compile_once]
pub async fn build_booking_pass(
    node: &dyn NodeServices,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    let (order, id) = authorize_pass(node, ticket, credentials, language).await?;
    let records = RemoteRecords::fetch(node.replica(), &[order.id]).await?;
    let sale = records.package_sale(node.selling(), &order)?;
    let barcode = sale.zip(ticket.index()).and_then(|(sale, index)| sale.barcode(&order, index));
    // An older node would void a series pass when it updates it.
    if let Some(barcode) = barcode
        && node.replica().feature_level() >= levels::WHOLE_PURCHASES
        && let Some(first) = SeriesTicket::first_ticket(&barcode)
        && let Some(first_order) = fetch_orders(node.replica(), vec![first.order()]).await?.pop()
    {
        return compose_pass(node, &first_order, PassId::for_series(first, &barcode, language.tag())).await;
    }
    compose_pass(node, &order, id).await
}

/// Returns the ticket's order, and the id of the pass with the ticket's own code.
async fn authorize_pass(
    node: &dyn NodeServices,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<(Order, PassId), Problem> {
    let unknown = || Problem::not_found("ticket");
    let found = node.replica().context().orders(node.replica().id(), &[ticket.order()]).await?.pop();
    let ((order, _receipt), index) = found.zip(ticket.index()).ok_or_else(unknown)?;
    let performance = node.selling().performance(order.performance).ok_or_else(unknown)?;
    node.selling().ticket_code(&order, index, &performance, credentials).ok_or_else(unknown)?;
    let serial = order.tickets[usize::from(index)].serial;
    Ok((order, PassId { ticket, serial, language: language.tag().to_owned() }))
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
    let decision = node.replica().submit::<Wallets>(None, command).await?;
    decision.map_err(|refusal| Problem::new(kinds::INVALID).detail(refusal.to_string()))
}
