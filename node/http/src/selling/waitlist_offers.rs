//! The waitlist on which parties are offered freed seats, and the links in its e-mails.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::hold::CustomerKey;
use marquee_ledger::order::Buyer;
use marquee_ledger::waitlist::{EntryStatus, EntryToken, PARTY_SIZE_MAX, Party, WaitlistRefusal};
use marquee_ledger::{PerformanceId, Refusal};
use marquee_services::selling::waitlist_offers::{self, ConfirmationToken};
use marquee_state::accounts::EmailAddress;
use marquee_state::directory::SHARD_COUNT;
use marquee_state::messages::MessageId;
use marquee_texts::Language;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, ClientIp, Id, IdempotencyKey, Json};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::guest_tokens;
use crate::{App, kinds, routes};

const X_WAITLIST_TOKEN: &str = "x-waitlist-token";

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::WAITLIST_POST, routes!(join_as_party))
        .api_route(&routes::WAITLIST_ENTRY, routes!(show_entry))
        .api_route(&routes::WAITLIST_ENTRY_DELETE, routes!(delete_entry))
}

/// A party's request to be offered seats.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WaitlistPartyForm {
    /// Number of seats, from 1 to 10.
    #[schema(example = 4)]
    pub quantity: u32,
    /// Key of the price category. Omit it to accept any.
    pub price_category: Option<String>,
    /// Whether the party accepts seats that are not adjacent.
    #[serde(default)]
    pub may_sit_apart: bool,
    /// E-mail address for the offer. Omit it when signed in.
    pub email: Option<String>,
}

/// A party's entry on a waitlist.
#[derive(Debug, Serialize, ToSchema)]
struct WaitlistEntryBody {
    /// Gives access to the entry. Send it in the `x-waitlist-token` header.
    token: String,
    /// Number of seats.
    quantity: u32,
    /// Key of the price category, if the party chose one.
    #[serde(skip_serializing_if = "Option::is_none")]
    price_category: Option<String>,
    /// Whether the party accepts seats that are not adjacent.
    may_sit_apart: bool,
    /// The seats that are held for the party. Absent while it waits.
    #[serde(skip_serializing_if = "Option::is_none")]
    offer: Option<WaitlistOfferBody>,
}

/// An offer. Read and book it like any other hold.
#[derive(Debug, Serialize, ToSchema)]
struct WaitlistOfferBody {
    /// Id of the hold.
    hold_id: String,
    /// The hold's token, for the `x-hold-token` header.
    hold_token: String,
    /// Expiry time of the hold. It is shortened to the offer's deadline when the offer's e-mail is sent.
    expires_at: String,
}

impl From<EntryStatus> for WaitlistEntryBody {
    fn from(EntryStatus { entry, hold }: EntryStatus) -> Self {
        Self {
            token: encode_token(entry.token()),
            quantity: entry.party.size.into(),
            may_sit_apart: entry.party.may_sit_apart,
            offer: entry.offer.zip(hold).map(|(id, hold)| WaitlistOfferBody {
                hold_id: id.to_string(),
                hold_token: guest_tokens::encode(hold.secret),
                expires_at: format_timestamp(hold.expires_at_ms),
            }),
            price_category: entry.party.category,
        }
    }
}

/// Adds the caller's party to a waitlist and returns its entry's token. If the caller's e-mail address is not
/// verified, e-mails a confirmation link instead and returns `None`.
///
/// # Errors
/// `waitlist-closed` if the performance takes no parties; `not-sold-out` if the party can be seated; `line-full`;
/// `ticket-limit`; `unknown-price`; `invalid`; `rate-limited` after too many requests from one network.
#[compile_once]
pub async fn add_party(
    app: &App,
    (caller, ClientIp(address)): (&Caller, ClientIp),
    id: PerformanceId,
    form: WaitlistPartyForm,
    (language, secret): (Language, Secret),
) -> Result<Option<EntryToken>, Problem> {
    let performance = app.selling.performance(id).ok_or_else(|| Problem::not_found("performance"))?;
    let size = u8::try_from(form.quantity).ok().filter(|size| (1..=PARTY_SIZE_MAX).contains(size));
    let size =
        size.ok_or_else(|| Problem::invalid("/quantity", &format!("must be from 1 to {PARTY_SIZE_MAX}")))?;
    if !app.selling.takes_waiting_parties(id) {
        return Err(Refusal::Waitlist(WaitlistRefusal::Closed).into());
    }
    // The ledger checks these too, but a guest would learn of it only after confirming.
    let limit = performance.sale.ticket_limit;
    if limit > 0 && u16::from(size) > limit {
        return Err(Refusal::TicketLimit { limit }.into());
    }
    let hall = app.selling.seat_map(&performance)?;
    if form.price_category.as_deref().is_some_and(|key| hall.category_index(key).is_none()) {
        return Err(Refusal::UnknownPrice.into());
    }
    let party = Party { size, category: form.price_category, may_sit_apart: form.may_sit_apart };
    let (email, verified_account) = match caller.account_id() {
        Some(account) => {
            let account = app.replica.context().account(app.replica.id(), account).await?;
            let account = account.ok_or(marquee_state::accounts::Refusal::UnknownAccount)?;
            (account.email, account.address.is_proved.then_some(account.id))
        }
        None => {
            let email = form.email.unwrap_or_default().parse::<EmailAddress>();
            (email.map_err(|error| Problem::invalid("/email", &error.to_string()))?, None)
        }
    };
    // Every request causes an e-mail.
    app.limits.count_sign_up(address)?;
    if verified_account.is_none() {
        let recipient = (email, language.tag());
        Box::pin(waitlist_offers::request_confirmation(&app.replica, id, party, recipient, secret)).await?;
        return Ok(None);
    }
    let (email, language) = (email.to_string(), language.tag().to_owned());
    let contact = Buyer { account: verified_account, email, name: String::new(), language };
    Ok(Some(Box::pin(app.selling.join_as_party(id, party, contact, secret)).await?))
}

/// Returns the entry to which `token` gives access.
///
/// # Errors
/// `waitlist-entry-ended` if the token is wrong, the party has left, or its offer has ended.
pub async fn load_entry(app: &App, performance: PerformanceId, token: &str) -> Result<EntryStatus, Problem> {
    let ended = || Problem::new(kinds::WAITLIST_ENTRY_ENDED);
    let token = decode_token(token).ok_or_else(ended)?;
    Ok(*waitlist_offers::fetch_entry(&app.replica, performance, token).await?.ok_or_else(ended)?)
}

/// Deletes the entry to which `token` gives access, if it exists.
///
/// # Errors
/// If the venue's group does not respond.
#[compile_once]
pub async fn remove_entry(app: &App, performance: PerformanceId, token: &str) -> Result<(), Problem> {
    // Reading first keeps wrong tokens out of the log.
    if let Some(token) = decode_token(token)
        && waitlist_offers::fetch_entry(&app.replica, performance, token).await?.is_some()
    {
        waitlist_offers::leave(&app.replica, performance, token).await?;
    }
    Ok(())
}

/// Returns the path of an entry's page.
#[must_use]
pub fn entry_path(performance: PerformanceId, token: EntryToken) -> String {
    format!("/waitlist/{performance}?token={}", encode_token(token))
}

/// Returns the path that opens the checkout for an entry's offer.
#[must_use]
pub fn acceptance_path(performance: PerformanceId, token: EntryToken) -> String {
    format!("/waitlist/{performance}/acceptance?token={}", encode_token(token))
}

/// Returns the path of the page that confirms a request to join.
#[must_use]
pub fn confirmation_path(performance: PerformanceId, token: ConfirmationToken) -> String {
    let pair = encode_pair(token.message.0, token.secret);
    format!("/waitlist/{performance}/confirmation?token={}.{pair}", token.shard)
}

/// Decodes the token in a [`confirmation_path`].
#[must_use]
pub fn decode_confirmation_token(text: &str) -> Option<ConfirmationToken> {
    let (shard, pair) = text.split_once('.')?;
    let (message, secret) = decode_pair(pair)?;
    let shard = shard.parse().ok().filter(|shard| *shard < SHARD_COUNT)?;
    Some(ConfirmationToken { shard, message: MessageId(message), secret })
}

fn encode_token(token: EntryToken) -> String {
    encode_pair(token.key.0, token.secret)
}

fn decode_token(text: &str) -> Option<EntryToken> {
    decode_pair(text).map(|(key, secret)| EntryToken { key: CustomerKey(key), secret })
}

fn encode_pair(id: u128, secret: Secret) -> String {
    format!("{}.{}", guest_tokens::encode(Secret(id)), guest_tokens::encode(secret))
}

fn decode_pair(text: &str) -> Option<(u128, Secret)> {
    let (id, secret) = text.split_once('.')?;
    Some((guest_tokens::decode(id)?.0, guest_tokens::decode(secret)?))
}

fn header_token(headers: &HeaderMap) -> &str {
    headers.get(X_WAITLIST_TOKEN).and_then(|token| token.to_str().ok()).unwrap_or_default()
}

/// Wait for seats as a party
///
/// For events with `waitlist_offers`, when the party cannot be seated. Freed seats are held for the earliest
/// party that fits them, and the offer is e-mailed. An e-mail address has one entry per performance: repeating
/// the request keeps its place, and a different party moves it to the end. Guests and accounts whose e-mail
/// address is not confirmed join through an e-mailed link.
#[utoipa::path(
    post, operation_id = "join_waitlist_as_party", path = routes::WAITLIST_POST.path, tag = "performances",
    params(("id" = String, Path, description = "The performance")),
    request_body = WaitlistPartyForm,
    responses(
        (status = 201, description = "The party is on the waitlist", body = WaitlistEntryBody),
        (status = 202, description = "A confirmation link is e-mailed"),
    ),
)]
async fn join_as_party(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
    address: ClientIp,
    headers: HeaderMap,
    key: IdempotencyKey,
    Json(form): Json<WaitlistPartyForm>,
) -> Result<Response, Problem> {
    let mut secret = [0; 16];
    secret.copy_from_slice(&key.derive_secret("waitlist")[..16]);
    let (language, secret) = (Language::negotiate(&headers, None), Secret(u128::from_be_bytes(secret)));
    let Some(token) = add_party(&app, (&caller, address), performance, form, (language, secret)).await?
    else {
        return Ok(StatusCode::ACCEPTED.into_response());
    };
    let entry = load_entry(&app, performance, &encode_token(token)).await?;
    Ok((StatusCode::CREATED, axum::Json(WaitlistEntryBody::from(entry))).into_response())
}

/// Get a party's waitlist entry
///
/// Fails with `waitlist-entry-ended` after the party has left, and after its offer was booked or has expired.
#[utoipa::path(
    get, operation_id = "get_waitlist_entry", path = routes::WAITLIST_ENTRY.path, tag = "performances",
    params(
        ("id" = String, Path, description = "The performance"),
        ("x-waitlist-token" = Option<String>, Header, description = "The entry's token"),
    ),
    responses((status = 200, description = "The entry, with its offer if it has one", body = WaitlistEntryBody)),
)]
async fn show_entry(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let entry = load_entry(&app, performance, header_token(&headers)).await?;
    Ok(([(header::CACHE_CONTROL, "no-store")], axum::Json(WaitlistEntryBody::from(entry))).into_response())
}

/// Leave a waitlist, or decline its offer
///
/// Offered seats go to the next party that fits them.
#[utoipa::path(
    delete, operation_id = "delete_waitlist_entry", path = routes::WAITLIST_ENTRY_DELETE.path, tag = "performances",
    params(
        ("id" = String, Path, description = "The performance"),
        ("x-waitlist-token" = Option<String>, Header, description = "The entry's token"),
    ),
    responses((status = 204, description = "No entry has this token any longer")),
)]
async fn delete_entry(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    headers: HeaderMap,
) -> Result<StatusCode, Problem> {
    remove_entry(&app, performance, header_token(&headers)).await?;
    Ok(StatusCode::NO_CONTENT)
}
