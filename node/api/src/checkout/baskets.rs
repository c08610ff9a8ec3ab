//! Joining several holds, and booking them with one payment.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{IdempotencyKey, Json, PreferHeader, StorefrontUrl};
use marquee_http::{App, routes};
use marquee_ledger::checkout::basket::MAX_HOLDS;
use marquee_ledger::checkout::input::MAX_ANSWER_CHARS;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::pricing::MAX_RULES;
use marquee_ledger::{HoldId, OrderId};
use marquee_services::RequestContext;
use marquee_services::checkout::basket_use_cases;
use marquee_services::checkout::basket_use_cases::BasketItem;
use marquee_services::problem::Problem;
use marquee_services::sales::input::{Contact, NAME_CHARS_MAX};
use marquee_views::checkout::input::{CampaignForm, validate_answers, validate_campaign, validate_checkout};
use marquee_views::orders::body::OrderBody;
use marquee_views::references::MoneyBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::created::created_response;
use crate::orders::{PaymentMethodForm, input_with_payment, payment_wait, render_new_order};

/// Holds to book together, with payment details.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Basket)]
pub(crate) struct BasketForm {
    /// Up to 20 holds of one venue, seller and currency, with at most 200 tickets in total.
    holds: Vec<BasketHoldForm>,
    /// The payment method.
    payment: Option<PaymentMethodForm>,
    /// Up to five codes of gift cards, credit or passes, as `CODE` or `CODE:PIN`. They pay first, and `payment` pays the
    /// rest. Omit `payment` if they must pay for everything.
    #[serde(default)]
    gift_cards: Vec<String>,
    /// The amount that the buyer agreed to pay besides `gift_cards`, in minor units. Another rest is rejected.
    expected_rest: Option<i64>,
    /// E-mail address for the tickets. Required for guests; defaults to the account's.
    #[schema(example = "ada@example.com")]
    email: Option<String>,
    /// The buyer's name. Tickets without an attendee show it.
    name: Option<String>,
    /// Whether the buyer agreed to marketing e-mail from the seller. False does not withdraw earlier consent.
    #[serde(default)]
    marketing_consent: bool,
    /// The total that the buyer agreed to for all holds, in minor units. The purchase is rejected if its total differs.
    expected_total: Option<i64>,
    /// Answers to checkout questions, by the questions' keys. Each performance gets those that it asks for.
    answers: Option<BTreeMap<String, String>>,
    /// The recipient of the invoices, as lines of text.
    billing_address: Option<String>,
    /// The campaign that the sales report credits with the bookings.
    campaign: Option<CampaignForm>,
}

constraints!(BasketForm {
    expected_total: at_least(0),
    answers: max_properties(MAX_RULES),
    billing_address: optional_text(MAX_ANSWER_CHARS),
    holds: item_count(1..=MAX_HOLDS),
    email: email_constraint(),
    name: optional_line(NAME_CHARS_MAX)
});

/// Holds to keep together until they are booked.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct JoinHoldsForm {
    /// All holds of the basket. Their answers and attendees are not stored.
    holds: Vec<BasketHoldForm>,
}

constraints!(JoinHoldsForm { holds: item_count(1..=MAX_HOLDS) });

/// One hold of a basket.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = BasketHold)]
struct BasketHoldForm {
    /// Unique id of the hold.
    #[schema(value_type = String, example = "hld_01kc0000000000000000000000")]
    hold_id: HoldId,
    /// The hold's token. Omit it if your account placed the hold.
    hold_token: Option<String>,
    /// Answers for this hold only. They override those for the whole basket.
    answers: Option<BTreeMap<String, String>>,
    /// A name for each ticket, in the order of the hold's seats. For a package, the names of one hold cover all.
    #[serde(default)]
    attendees: Vec<String>,
}

constraints!(BasketHoldForm {
    attendees: array_of(0..=TICKETS_PER_ORDER_MAX, optional_line(NAME_CHARS_MAX)),
    hold_id: prefixed_id(HoldId::PREFIX),
    hold_token: token_constraint(),
    answers: max_properties(MAX_RULES)
});

/// The bookings that share one payment.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BookedBasket)]
struct BookedBasketBody {
    /// Id of the booking that carries the payment. It also identifies the purchase.
    #[schema(value_type = String)]
    id: OrderId,
    /// The sum of the bookings' totals.
    total: MoneyBody,
    /// One booking for each hold, in the sequence of the request.
    bookings: Vec<OrderBody>,
}

impl BasketHoldForm {
    fn validate(self) -> Result<BasketItem, Problem> {
        // A malformed token is treated like a token that matches no hold.
        let unknown = || Problem::hold_expired().with_extension("hold_id", self.hold_id.to_string());
        let token = self.hold_token.as_deref().map(|text| guest_tokens::decode(text).ok_or_else(unknown));
        let mut item = BasketItem::new(self.hold_id, token.transpose()?);
        item.answers = validate_answers(self.answers.unwrap_or_default())?;
        item.names = self.attendees;
        Ok(item)
    }
}

/// Join holds into a basket
///
/// The holds then count as one toward the limit on open holds. They get the latest of their expiry times, up to 30
/// minutes after the oldest was placed. `POST /v1/purchases` also accepts holds that were not joined.
#[utoipa::path(
    post, operation_id = "join_holds", path = routes::BASKETS.path, tag = "selling",
    request_body = JoinHoldsForm,
    responses((status = 204, description = "The holds are joined")),
)]
pub(crate) async fn join_holds(
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(body): Json<JoinHoldsForm>,
) -> Result<StatusCode, Problem> {
    let items = body.holds.into_iter().map(BasketHoldForm::validate).collect::<Result<Vec<_>, _>>()?;
    basket_use_cases::join_holds(&context, idempotency.key(), items, false).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Book several holds with one payment
///
/// Places one booking for each hold, and waits for the payment like `POST /v1/bookings`. The payment books all holds
/// or none. Only the highest of the performances' order fees is charged. If one hold is rejected, the error's `hold_id`
/// names it. After a rejection or a declined payment, the holds are unchanged and can be booked again.
#[utoipa::path(
    post, operation_id = "book_basket", path = routes::PURCHASES.path, tag = "selling",
    params(("prefer" = Option<String>, Header, description = "`wait=SECONDS`: how long to wait for the payment")),
    request_body = BasketForm,
    responses((status = 201, description = "The bookings", body = BookedBasketBody)),
)]
pub(crate) async fn book_basket(
    State(app): State<App>,
    context: RequestContext,
    prefer: PreferHeader,
    storefront: StorefrontUrl,
    idempotency: IdempotencyKey,
    Json(body): Json<BasketForm>,
) -> Result<Response, Problem> {
    let items = body.holds.into_iter().map(BasketHoldForm::validate).collect::<Result<Vec<_>, _>>()?;
    let mut input = input_with_payment(&context, &storefront, body.payment)?;
    input.contact = Contact::new(body.email, body.name);
    input.marketing_consent = body.marketing_consent;
    input.checkout = validate_checkout(body.expected_total, body.answers, body.billing_address.as_deref())?;
    input.gift_cards = body.gift_cards;
    input.expected_rest = body.expected_rest;
    input.campaign = validate_campaign(body.campaign.as_ref())?;
    let placed = basket_use_cases::book_basket(&context, idempotency.key(), items, input).await?;
    let id = placed.first_order;
    app.selling.await_payment(id, payment_wait(&app, prefer)).await?;
    let mut bookings = Vec::new();
    for stored in app.selling.orders_with_receipts(&placed.orders)? {
        bookings.push(render_new_order(&app, &stored, &context)?);
    }
    let total = MoneyBody::new(placed.total.amount, placed.total.currency);
    created_response(format!("/v1/bookings/{id}"), &BookedBasketBody { id, total, bookings })
}
