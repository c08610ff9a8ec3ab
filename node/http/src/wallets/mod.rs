//! Tickets for the wallets of phones. `composing` puts a pass into words; `devices` answers Apple's phones.

mod composing;
mod devices;

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use marquee_ledger::{PerformanceId, TicketId};
use marquee_services::selling::rights::Asker;
use marquee_services::wallets::{Composer, timestamp, token};
use marquee_state::wallets::{Command, Device, Outcome, PassId, RegistrationKey, Wallets};
use marquee_texts::Language;
use marquee_wallets::{Apple, Pass, WalletError};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Id};
use super::routing::Routes;
use super::{App, Problem, kinds, routes, tokens};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::TICKET_APPLE, routes!(apple_pass))
        .api(&routes::TICKET_GOOGLE, routes!(google_pass))
        .merge(devices::router(app))
}

/// Apple Wallet, if it is set up and its certificate has not ended.
#[must_use]
pub fn apple(app: &App) -> Option<&Apple> {
    app.wallets.apple.as_ref().filter(|apple| timestamp(app.now_ms()) < apple.expires_at())
}

/// A ticket as `.pkpass`.
///
/// # Errors
/// `wallet-not-offered`; `unknown-ticket` unless who asks may come with it.
pub async fn pkpass(
    app: &App,
    ticket: TicketId,
    asker: &Asker,
    language: Language,
) -> Result<Response, Problem> {
    let apple = apple(app).ok_or_else(not_offered)?;
    let (_performance, id, pass) = issued(app, ticket, asker, language).await?;
    packed(app, apple, &id, &pass)
}

/// Brings a ticket to Google, and gives the address at which it is saved to a wallet.
///
/// # Errors
/// As [`pkpass`], and `wallet-failed`.
pub async fn google_link(
    app: &App,
    ticket: TicketId,
    asker: &Asker,
    language: Language,
) -> Result<String, Problem> {
    let google = app.wallets.google.as_ref().ok_or_else(not_offered)?;
    let (performance, id, pass) = issued(app, ticket, asker, language).await?;
    let now = timestamp(app.now_ms());
    let failed = |error: WalletError| {
        tracing::warn!(%ticket, %error, "Google Wallet did not take a pass");
        Problem::new(kinds::WALLET_FAILED)
    };
    google.write_class(&pass.occasion, now).await.map_err(failed)?;
    let written = google.write_object(&pass, now).await;
    // After the writes, and also if the answer was lost: should they have overtaken an update, that is owed again.
    let key = RegistrationKey { performance, pass: id, device: Device::Google };
    ask(app, Command::Register { key, push_token: String::new() }).await?;
    written.and_then(|()| google.link(&pass, now)).map_err(failed)
}

/// A ticket for Apple Wallet
///
/// A signed pass in the language of `Accept-Language`, for who may come with the ticket. It follows its date, and is void once
/// the ticket is cancelled or offered to somebody else.
#[utoipa::path(
    get, path = routes::TICKET_APPLE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's token of the order"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's token of the ticket"),
    ),
    responses((status = 200, description = "The pass", content_type = "application/vnd.apple.pkpass")),
)]
async fn apple_pass(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    pkpass(&app, id, &tokens::asker(&caller, &headers), Language::of_visit(&headers, None)).await
}

/// Where a pass is saved to a wallet.
#[derive(Serialize, ToSchema)]
struct WalletLink {
    /// An address at Google. Whoever opens it first has the pass.
    url: String,
}

/// A ticket for Google Wallet
///
/// Brings the ticket to Google in the language of `Accept-Language`, for who may come with it. Asking again gives a link to the
/// same pass.
#[utoipa::path(
    post, path = routes::TICKET_GOOGLE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's token of the order"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's token of the ticket"),
    ),
    responses((status = 200, description = "The link", body = WalletLink)),
)]
async fn google_pass(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<axum::Json<WalletLink>, Problem> {
    let url =
        google_link(&app, id, &tokens::asker(&caller, &headers), Language::of_visit(&headers, None)).await?;
    Ok(axum::Json(WalletLink { url }))
}

/// The pass of a ticket's present serial, for who may see its code. Its venue's home may be a box office, which has no keys of
/// wallets: it is only asked for the order.
async fn issued(
    app: &App,
    ticket: TicketId,
    asker: &Asker,
    language: Language,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    let found = app.replica.context().orders(app.replica.id(), &[ticket.order()]).await?.pop();
    let ((order, _receipt), index) = found.zip(ticket.index()).ok_or_else(unknown)?;
    let performance = app.selling.performance(order.performance).ok_or_else(unknown)?;
    app.selling.code(&order, index, &performance, asker).ok_or_else(unknown)?;
    let id = PassId {
        ticket,
        serial: order.tickets[usize::from(index)].serial,
        language: language.tag().to_owned(),
    };
    let pass = app.pass(&order, &id)?.ok_or_else(unknown)?;
    Ok((order.performance, id, pass))
}

fn packed(app: &App, apple: &Apple, id: &PassId, pass: &Pass) -> Result<Response, Problem> {
    let now = timestamp(app.now_ms());
    let bytes = apple.pkpass(pass, devices::ROOT, &token(&app.request_secret, id), now);
    // Wallet wants this header. `If-Modified-Since` is not heeded: a pass can change twice within a second.
    let modified = now.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string();
    let headers = [
        (header::CONTENT_TYPE, "application/vnd.apple.pkpass"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"marquee-ticket.pkpass\""),
        (header::CACHE_CONTROL, "private, no-store"),
        (header::LAST_MODIFIED, &modified),
    ];
    Ok((headers, bytes.map_err(|error| Problem::internal(&error))?).into_response())
}

async fn ask(app: &App, command: Command) -> Result<Outcome, Problem> {
    let decision = app.replica.ask::<Wallets>(None, command).await?;
    decision.map_err(|refusal| Problem::new(kinds::INVALID).detail(refusal.to_string()))
}

fn not_offered() -> Problem {
    Problem::new(kinds::WALLET_NOT_OFFERED)
}

fn unknown() -> Problem {
    Problem::not_found("ticket")
}
