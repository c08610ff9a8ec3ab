//! Gift cards, credit and passes: the routes of staff, and the balance lookup for holders.

use axum::http::StatusCode;
use marquee_formats::datetime;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Access, Id, IdempotencyKey, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::VenueId;
use marquee_ledger::gift_cards::products::VISITS_MAX;
use marquee_ledger::gift_cards::{CardEntry, CardState, CardTerms};
use marquee_ledger::ids::CardId;
use marquee_services::accounting::statements::parse_currency;
use marquee_services::gift_cards::{CardChange, CardChangeValues, VenueCards};
use marquee_services::problem::Problem;
use marquee_services::sales::input::REASON_CHARS_MAX;
use marquee_services::{RequestContext, gift_cards};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::GIFT_CARDS_POST, api_handler!(issue_card))
        .api_route(&routes::GIFT_CARD, api_handler!(get_card))
        .api_route(&routes::GIFT_CARD_CHANGES, api_handler!(change_card))
        .api_route(&routes::GIFT_CARD_WRITE_OFFS, api_handler!(write_off_expired))
        .api_route(&routes::GIFT_CARD_SEARCHES, api_handler!(search_cards))
        .api_route(&routes::GIFT_CARD_LOOKUPS, api_handler!(look_up_card))
}

/// A gift card, credit or pass. Amounts are in minor units of `currency`.
#[derive(Serialize, ToSchema)]
struct GiftCard {
    /// Unique id of the card. It stays when the code is replaced.
    id: String,
    /// The secret code. Only the response that issues or replaces it has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
    /// The last characters of the code.
    suffix: String,
    /// Currently `active`, `empty`, `pending`, `expired`, `blocked`, `frozen` or `canceled`.
    status: &'static str,
    /// Currently `sold`, `credit`, `issued` or `imported`.
    origin: &'static str,
    /// ISO 4217 code.
    currency: String,
    /// The amount that the seller owes to the holder.
    balance: i64,
    /// The balance without the amounts that unfinished payments have reserved.
    available: i64,
    /// The available visits; null unless the card is a pass.
    visits_left: Option<i64>,
    /// The time from which the card no longer pays; null if it does not expire.
    expires_at: Option<String>,
    /// The latest changes, newest first. Only `GET /v1/gift-cards/{id}` has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    history: Option<Vec<GiftCardEntry>>,
}

/// A change to a card.
#[derive(Serialize, ToSchema)]
struct GiftCardEntry {
    /// Time of the change.
    at: String,
    /// Currently `issued`, `spent`, `refunded`, `withdrawn`, `blocked`, `unblocked`, `replaced`, `expired`,
    /// `corrected`, `reimported`, `paid_out` or `extended`.
    kind: &'static str,
    /// The change in the balance.
    amount: i64,
    /// The booking that caused the change.
    booking_id: Option<String>,
    /// The reason that staff gave.
    reason: String,
}

/// A gift card or pass to issue.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GiftCardForm {
    /// The only venue at which the card works.
    #[schema(value_type = String)]
    venue_id: VenueId,
    /// ISO 4217 code.
    currency: String,
    /// The balance in minor units. For a pass, the value of one visit.
    amount: i64,
    /// Makes the card a pass with this many visits, which cover any ticket price.
    visits: Option<u16>,
    /// The most visits of a pass for one performance. Defaults to all.
    visits_per_performance: Option<u16>,
    /// The reason, for the card's history.
    reason: String,
    /// The last valid day at the venue, or a time. By default, the card does not expire.
    expires_at: Option<String>,
}

constraints!(GiftCardForm {
    currency: currency_code(),
    venue_id: prefixed_id(VenueId::PREFIX),
    amount: at_least(1),
    reason: non_blank_line(REASON_CHARS_MAX),
    visits: number_range(1..=VISITS_MAX),
    visits_per_performance: number_range(1..=VISITS_MAX)
});

/// A change to a card, with its reason.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GiftCardChangeForm {
    /// The change.
    action: CardChange,
    /// The reason, for the card's history.
    reason: String,
    /// For `correct` and `pay_out`: the `balance` that you read. The change fails if the card has another one.
    expected_balance: Option<i64>,
    /// For `correct`: the new balance in minor units.
    balance: Option<i64>,
    /// For `pay_out`: the amount that the holder received, in minor units.
    amount: Option<i64>,
    /// For `pay_out`: whether it was cash from outside the tills' drawers, instead of a bank transfer.
    #[serde(default)]
    in_cash: bool,
    /// For `extend`: the last valid day at the venue, or a time.
    expires_at: Option<String>,
}

constraints!(GiftCardChangeForm { reason: non_blank_line(REASON_CHARS_MAX) });

/// The write-off of a venue's expired cards.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GiftCardWriteOffForm {
    /// The reason, for each card's history.
    reason: String,
}

constraints!(GiftCardWriteOffForm { reason: non_blank_line(REASON_CHARS_MAX) });

/// The result of writing off expired cards.
#[derive(Serialize, ToSchema)]
struct GiftCardWriteOff {
    /// The number of cards that this request wrote off.
    count: usize,
    /// The number of cards that need another request.
    remaining: usize,
}

/// The card to find.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GiftCardLookup {
    /// The code. A lookup also takes `CODE:PIN`, and a search a `suffix`.
    code: String,
}

/// Issue a gift card or pass
///
/// Nobody pays for the card, so it is booked as the seller's expense. Its code cannot be read again.
#[utoipa::path(
    post, operation_id = "issue_gift_card", path = routes::GIFT_CARDS_POST.path, tag = "organizing",
    request_body = GiftCardForm,
    responses((status = 201, description = "The card with its code", body = GiftCard)),
)]
async fn issue_card(
    context: RequestContext,
    Access(grant): Access,
    key: IdempotencyKey,
    Json(form): Json<GiftCardForm>,
) -> Result<(StatusCode, axum::Json<GiftCard>), Problem> {
    let cards = VenueCards::new(&context, grant.organization, form.venue_id)?;
    let zone = context.replica().catalog_cache().read().time_zone(form.venue_id);
    let expiry = form.expires_at.map(|text| datetime::parse_end_ms(&text, &zone)).transpose();
    let mut terms = CardTerms::new(parse_currency(&form.currency)?, form.amount);
    terms.expires_at_ms = expiry.map_err(|detail| Problem::invalid("/expires_at", &detail))?;
    if let Some(visits) = form.visits {
        terms = gift_cards::with_visits(terms, visits, form.visits_per_performance)?;
    }
    let state = cards.issue(&context, key.key(), terms, &form.reason).await?;
    Ok((StatusCode::CREATED, axum::Json(GiftCard::with_code(&state))))
}

/// Get a gift card or pass
#[utoipa::path(
    get, operation_id = "get_gift_card", path = routes::GIFT_CARD.path, tag = "organizing",
    params(("id" = String, Path, description = "The card")),
    responses((status = 200, description = "The card with its history", body = GiftCard)),
)]
async fn get_card(context: RequestContext, Id(id): Id<CardId>) -> Result<axum::Json<GiftCard>, Problem> {
    let (state, history) = gift_cards::load_card(&context, id).await?;
    let entry = |entry: CardEntry| GiftCardEntry {
        at: format_timestamp(entry.at_ms),
        kind: entry.event.name(),
        amount: entry.amount,
        booking_id: entry.order.map(|order| order.to_string()),
        reason: entry.reason,
    };
    Ok(axum::Json(GiftCard {
        history: Some(history.into_iter().map(entry).collect()),
        ..GiftCard::new(&state)
    }))
}

/// Change a gift card or pass
///
/// A payout only records money that the holder received outside Marquee. After a payout or correction, the card's sale
/// cannot be refunded.
#[utoipa::path(
    post, operation_id = "change_gift_card", path = routes::GIFT_CARD_CHANGES.path, tag = "organizing",
    params(("id" = String, Path, description = "The card")),
    request_body = GiftCardChangeForm,
    responses((status = 200, description = "The card, with its new code after a replacement", body = GiftCard)),
)]
async fn change_card(
    context: RequestContext,
    Id(id): Id<CardId>,
    key: IdempotencyKey,
    Json(form): Json<GiftCardChangeForm>,
) -> Result<axum::Json<GiftCard>, Problem> {
    let values = CardChangeValues {
        expected_balance: form.expected_balance,
        balance: form.balance,
        amount: form.amount,
        is_cash: form.in_cash,
        expires_at: form.expires_at,
    };
    let state =
        gift_cards::change_card_with(&context, key.key(), id, form.action, values, &form.reason).await?;
    Ok(axum::Json(if form.action == CardChange::Replace {
        GiftCard::with_code(&state)
    } else {
        GiftCard::new(&state)
    }))
}

/// Write off expired cards
///
/// Books the balances of up to 5,000 expired cards as income. Repeat the request while any remain. Blocked cards, and
/// cards that an unfinished payment needs, are skipped.
#[utoipa::path(
    post, operation_id = "write_off_expired_gift_cards", path = routes::GIFT_CARD_WRITE_OFFS.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue")),
    request_body = GiftCardWriteOffForm,
    responses((status = 200, description = "The numbers of cards", body = GiftCardWriteOff)),
)]
async fn write_off_expired(
    context: RequestContext,
    Access(grant): Access,
    Id(venue): Id<VenueId>,
    _key: IdempotencyKey,
    Json(form): Json<GiftCardWriteOffForm>,
) -> Result<axum::Json<GiftCardWriteOff>, Problem> {
    let cards = VenueCards::new(&context, grant.organization, venue)?;
    let (count, remaining) = cards.write_off_expired(&context, &form.reason).await?;
    Ok(axum::Json(GiftCardWriteOff { count, remaining }))
}

/// Find a gift card or pass
///
/// For staff, who need no PIN. An empty `code` lists all cards, newest first. Changes nothing.
#[utoipa::path(
    post, operation_id = "search_gift_cards", path = routes::GIFT_CARD_SEARCHES.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue"), Pagination),
    request_body = GiftCardLookup,
    responses((status = 200, description = "The cards with this code or suffix", body = PagedList<GiftCard>)),
)]
async fn search_cards(
    context: RequestContext,
    Access(grant): Access,
    Id(venue): Id<VenueId>,
    page: Pagination,
    _key: IdempotencyKey,
    Json(form): Json<GiftCardLookup>,
) -> Result<axum::Json<PagedList<GiftCard>>, Problem> {
    let cards = VenueCards::new(&context, grant.organization, venue)?;
    let (found, next) = cards.find(&context, &form.code, page.decode_cursor::<CardId>()?, page.limit).await?;
    Ok(axum::Json(PagedList::new(found.iter().map(GiftCard::new).collect(), next)))
}

/// Check the balance of a gift card or pass
///
/// Changes nothing. The code is in the body, so that it appears in no URL. Wrong codes are rate-limited.
#[utoipa::path(
    post, operation_id = "look_up_gift_card", path = routes::GIFT_CARD_LOOKUPS.path, tag = "selling",
    params(("id" = String, Path, description = "The venue that issued the card")),
    request_body = GiftCardLookup,
    responses((status = 200, description = "The card", body = GiftCard)),
)]
async fn look_up_card(
    context: RequestContext,
    Id(venue): Id<VenueId>,
    _key: IdempotencyKey,
    Json(form): Json<GiftCardLookup>,
) -> Result<axum::Json<GiftCard>, Problem> {
    Ok(axum::Json(GiftCard::new(&gift_cards::card_balance(&context, venue, &form.code)?)))
}

impl GiftCard {
    fn new(state: &CardState) -> Self {
        Self {
            id: state.card.id.to_string(),
            code: None,
            suffix: state.card.suffix().to_owned(),
            status: state.status.name(),
            origin: state.card.origin.name(),
            currency: state.card.currency.to_string(),
            balance: state.card.balance,
            available: state.available,
            visits_left: state.visits_left(),
            expires_at: state.card.expires_at_ms.map(format_timestamp),
            history: None,
        }
    }

    fn with_code(state: &CardState) -> Self {
        Self { code: state.card.code().map(|code| code.reveal()), ..Self::new(state) }
    }
}
