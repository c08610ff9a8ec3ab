//! The waitlist on which parties are offered freed seats, and the links in its e-mails.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_ledger::command::Secret;
use marquee_ledger::waitlist::{EntryStatus, EntryToken, PARTY_SIZE_MAX};
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_services::waitlist::use_cases::{PartyRequest, add_party, load_party, remove_party};
use marquee_state::catalog::validation::KEY_CHARS_MAX;
use marquee_views::waitlist::links::{decode_token, encode_token};
use serde::Serialize;
use utoipa::ToSchema;

use crate::constraints::constraints;

const X_WAITLIST_TOKEN: &str = "x-waitlist-token";

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::WAITLIST_POST, api_handler!(join_as_party))
        .api_route(&routes::WAITLIST_ENTRY, api_handler!(show_entry))
        .api_route(&routes::WAITLIST_ENTRY_DELETE, api_handler!(delete_entry))
}

constraints!(PartyRequest {
    quantity: number_range(1..=PARTY_SIZE_MAX),
    price_category: non_blank_line(KEY_CHARS_MAX),
    email: email_constraint()
});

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
    /// Whether one of the seats must be a wheelchair space.
    accessible: bool,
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
            price_category: entry.party.price_category().map(str::to_owned),
            accessible: entry.party.needs_wheelchair_space(),
        }
    }
}

fn header_token(headers: &HeaderMap) -> Option<EntryToken> {
    decode_token(headers.get(X_WAITLIST_TOKEN)?.to_str().ok()?)
}

/// Wait for seats as a party
///
/// For events with `waitlist_offers`, when the party cannot be seated. Freed seats are held for the earliest
/// party that fits them, and the offer is e-mailed. A person has one entry per performance: repeating
/// the request keeps its place, and a different party moves it to the end. Guests and accounts whose e-mail
/// address is not confirmed join through an e-mailed link. The seats count toward the unpaid-seat limit, and visitors
/// in a waiting room come first.
#[utoipa::path(
    post, operation_id = "join_waitlist_as_party", path = routes::WAITLIST_POST.path, tag = "performances",
    params(("id" = String, Path, description = "The performance")),
    request_body = PartyRequest,
    responses(
        (status = 201, description = "The party is on the waitlist", body = WaitlistEntryBody),
        (status = 202, description = "A confirmation link is e-mailed"),
    ),
)]
async fn join_as_party(
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<PartyRequest>,
) -> Result<Response, Problem> {
    let mut secret = [0; 16];
    secret.copy_from_slice(&key.derive_secret("waitlist")[..16]);
    let Some(token) = add_party(&context, performance, form, Secret(u128::from_be_bytes(secret))).await?
    else {
        return Ok(StatusCode::ACCEPTED.into_response());
    };
    let entry = load_party(context.node(), performance, Some(token)).await?;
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
    let entry = load_party(&app, performance, header_token(&headers)).await?;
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
    remove_party(&app, performance, header_token(&headers)).await?;
    Ok(StatusCode::NO_CONTENT)
}
