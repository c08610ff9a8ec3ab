//! The input of a checkout, and placing a single order.

use marquee_compile_once::compile_once;
use marquee_ledger::checkout::basket::{BasketHold, BasketOrder};
use marquee_ledger::checkout::input::Checkout;
use marquee_ledger::checkout::order_input::{NewOrder, OrderSeats};
use marquee_ledger::command::{HoldRequest, PaymentChoice, Secret, Selection};
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::gift_cards::CardCredential;
use marquee_ledger::orders::order::{Buyer, PaymentStatus};
use marquee_ledger::orders::supplement::OrderSupplement;
use marquee_ledger::reports::campaigns::Campaign;
use marquee_ledger::{HoldId, OrderId, PerformanceId, RequestKey};

use super::basket_use_cases::{BasketItem, book_basket};
use super::held_checkout::{HeldCheckout, OrderedHolds};
use crate::context::quotas::Quotas;
use crate::gift_cards::enter_cards;
use crate::holds::unpaid_limit::ClientNetwork;
use crate::holds::use_cases::{hold_secret, place_hold, seat_problem};
use crate::sales::SalesError;
use crate::sales::input::Contact;
use crate::tickets::attendee_use_cases::validate_names;
use crate::waiting_room::queue::admit_hold;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Maximum length of a payment method token.
pub const PAYMENT_METHOD_BYTES_MAX: usize = 200;

/// The buyer's input at checkout.
#[derive(Default)]
pub struct OrderInput {
    /// The buyer. An exchange keeps its buyer and needs none.
    pub contact: Contact,
    /// The gateway's payment method token. An exchange for which nothing is due needs none.
    pub method: Option<String>,
    /// The gateway that the client expects.
    pub gateway: Option<String>,
    /// Whether the buyer agreed to marketing e-mail.
    pub marketing_consent: bool,
    /// The expected total, the answers and the billing address.
    pub checkout: Option<Box<Checkout>>,
    /// The campaign that the buyer came from. An exchange keeps that of the old order.
    pub campaign: Option<Box<Campaign>>,
    /// Further data to store with the order.
    pub supplement: OrderSupplement,
    /// The attendees of a single order, in the order of its tickets. A basket has them in its items.
    pub names: Vec<String>,
    /// The gift cards and passes that pay first, each as `CODE` or `CODE:PIN`.
    pub gift_cards: Vec<String>,
    /// The amount that the buyer agreed to pay besides the cards, in minor units.
    pub expected_rest: Option<i64>,
    return_url: String,
}

impl OrderInput {
    /// Creates an empty input. A gateway's page sends the buyer back to `return_url`, followed by the order's id.
    #[must_use]
    pub fn new(return_url: String) -> Self {
        Self { return_url, ..Self::default() }
    }

    /// Validates the input for a checkout that starts with the hold `first`.
    pub(super) async fn validate_for_hold(
        mut self,
        context: &RequestContext,
        first: HoldId,
    ) -> Result<ValidatedInput, Problem> {
        let cards = enter_cards(context, first.partition(), &self.gift_cards)?;
        if self.method.is_none() && !cards.is_empty() {
            // Nothing reaches the gateway, because the cards must pay for everything.
            self.method = Some("hosted".to_owned());
            self.expected_rest = Some(0);
        }
        let skips_buyer = self.skips_buyer(context, first)?;
        if self.method.is_none() && !skips_buyer {
            return Err(missing_payment());
        }
        self.validate(context, cards, skips_buyer).await
    }

    /// An exchange needs no buyer. If the hold is gone, the ledger replays a retry and rejects anything else.
    fn skips_buyer(&self, context: &RequestContext, hold: HoldId) -> Result<bool, Problem> {
        let is_incomplete =
            self.method.is_none() || (self.contact.email.is_none() && context.claims.is_none());
        Ok(is_incomplete && context.selling().find_hold(hold)?.is_none_or(|hold| hold.exchange.is_some()))
    }

    /// `cards` are the credentials of the entered gift cards.
    async fn validate(
        self,
        context: &RequestContext,
        cards: Vec<CardCredential>,
        skips_buyer: bool,
    ) -> Result<ValidatedInput, Problem> {
        let Self {
            contact,
            method,
            gateway: expected_gateway,
            marketing_consent,
            checkout,
            campaign,
            supplement,
            names,
            gift_cards: _,
            expected_rest,
            return_url,
        } = self;
        let gateway = context.selling().gateway_name();
        if expected_gateway.is_some_and(|expected| expected != gateway) {
            return Err(Problem::new(kinds::PAYMENT_METHOD_UNKNOWN)
                .with_field_error("/payment/gateway", format!("this node uses the payment gateway {gateway}"))
                .with_extension("gateways", vec![gateway]));
        }
        let max = PAYMENT_METHOD_BYTES_MAX;
        let is_token =
            |text: &str| (1..=max).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
        if !method.as_deref().is_none_or(is_token) {
            let detail =
                format!("must be the gateway's payment method token: up to {max} visible ASCII characters");
            return Err(Problem::invalid("/payment/method", &detail));
        }
        let payment = PaymentChoice {
            gateway: gateway.to_owned(),
            marketing: MarketingChoice::at_checkout(marketing_consent && method.is_some()),
            method: method.unwrap_or_default(),
            return_url,
            seller: context.selling().seller_name(),
            connected: None,
            checkout,
        };
        // The ledger's commands encode "no buyer" as an empty one.
        let buyer = if skips_buyer { Buyer::default() } else { contact.into_caller(context).await? };
        let names = validate_names(&names)?;
        Ok(ValidatedInput { buyer, payment, campaign, supplement, names, cards, expected_rest })
    }
}

/// An [`OrderInput`] in the ledger's types. It lacks only the seats.
pub(super) struct ValidatedInput {
    pub(crate) buyer: Buyer,
    pub(super) payment: PaymentChoice,
    campaign: Option<Box<Campaign>>,
    supplement: OrderSupplement,
    names: Vec<String>,
    cards: Vec<CardCredential>,
    expected_rest: Option<i64>,
}

impl ValidatedInput {
    /// Returns whether gift cards must pay for everything. The ledger enforces the expected rest.
    pub(super) fn is_prepaid(&self) -> bool {
        !self.cards.is_empty() && self.expected_rest == Some(0)
    }

    pub(super) fn into_basket(self, mut holds: Vec<BasketHold>) -> BasketOrder {
        let Self { buyer, payment, campaign, supplement, names, cards, expected_rest } = self;
        if let [only] = holds.as_mut_slice()
            && !names.is_empty()
        {
            only.names = names;
        }
        let mut basket = BasketOrder::new(holds, buyer, payment);
        basket.campaign = campaign;
        basket.supplement = supplement;
        basket.cards = cards;
        basket.expected_rest = expected_rest;
        basket
    }

    /// The input must have no cards, because only a basket can carry them.
    pub(super) fn into_placement(self, seats: OrderSeats) -> NewOrder {
        let Self { buyer, payment, campaign, supplement, names, cards: _, expected_rest: _ } = self;
        let mut placement = NewOrder::new(seats, buyer, payment);
        placement.campaign = campaign;
        placement.supplement = supplement;
        placement.names = names;
        placement
    }
}

pub(super) fn missing_payment() -> Problem {
    Problem::new(kinds::INVALID_BODY).with_field_error("", "missing field `payment`")
}

/// Places an order for a hold's seats. The payment is in progress when this returns.
///
/// # Errors
/// If the input is invalid, a quota for free bookings is used up, too many payments were declined, or the ledger
/// rejects the order.
#[compile_once]
pub async fn book_hold(
    context: &RequestContext,
    key: Option<RequestKey>,
    hold: HoldId,
    token: Option<Secret>,
    input: OrderInput,
) -> Result<OrderId, Problem> {
    if !input.gift_cards.is_empty() {
        return Ok(Box::pin(book_basket(context, key, vec![BasketItem::new(hold, token)], input))
            .await?
            .first_order);
    }
    // Invalid input is reported before a missing token.
    let input = input.validate_for_hold(context, hold).await?;
    let holds = OrderedHolds::Single(hold, hold_secret(context, hold, token)?);
    Ok(HeldCheckout { context, key, holds, input }.place().await?.first_order)
}

/// Holds seats and places the order in one step.
///
/// # Errors
/// See [`place_hold`] and [`book_hold`].
#[compile_once]
pub async fn buy(
    context: &RequestContext,
    key: Option<RequestKey>,
    hold: HoldRequest,
    pass: Option<&str>,
    input: OrderInput,
) -> Result<OrderId, Problem> {
    if !input.gift_cards.is_empty() {
        return Box::pin(buy_with_cards(context, key, hold, pass, input)).await;
    }
    let performance = hold.performance;
    context.check_website_sells(performance)?;
    let input = input.validate(context, Vec::new(), false).await?;
    let pass = admit_hold(context, pass, performance, key).await?;
    let mut placement = input.into_placement(OrderSeats::New { request: Box::new(hold), pass });
    let quotas = Quotas::for_payment(context.node(), &placement.payment, &placement.buyer);
    let permit = context.selling().admit_order_payment(context.buyer_network(), key, &mut placement).await?;
    let order = quotas.enforce(key, Box::pin(buy_within_quotas(context, key, performance, placement))).await;
    context.selling().finish_payment(permit, order.as_ref().copied())?;
    order.map_err(|problem| context.selling().explain_missing_gateway(problem))
}

/// Cards pay only for holds, so this takes two commands. A rejected order releases the hold.
async fn buy_with_cards(
    context: &RequestContext,
    key: Option<RequestKey>,
    request: HoldRequest,
    pass: Option<&str>,
    input: OrderInput,
) -> Result<OrderId, Problem> {
    let secret = request.secret;
    // The order uses the request's idempotency key, so the hold needs another one.
    let hold =
        place_hold(context, key.map(|key| RequestKey { id: !key.id, ..key }), request, pass).await?.hold;
    let order = book_hold(context, key, hold, Some(secret), input).await;
    if order.as_ref().is_err_and(|problem| problem.status().is_client_error())
        && let Err(error) = context.selling().release_hold(None, hold, secret).await
    {
        tracing::debug!(%hold, ?error, "failed to release an unused hold; it will expire");
    }
    order
}

async fn buy_within_quotas(
    context: &RequestContext,
    key: Option<RequestKey>,
    performance: PerformanceId,
    placement: NewOrder,
) -> Result<OrderId, Problem> {
    let node = context.node();
    let network = context.seat_limit_network(performance);
    let to_problem = |error| seat_problem(node.selling(), performance, error);
    let quotas = purchase_quotas(context, &placement).await?;
    let counted = match quotas.count(key).await {
        Ok(counted) => counted,
        Err(over_quota) => {
            let paid = Box::pin(buy_unless_free(node, network, key, placement)).await;
            return paid.map_err(to_problem)?.ok_or(over_quota);
        }
    };
    let bought = node.selling().submit_order(network, key, placement).await.map_err(to_problem);
    if counted.is_some() && booked_no_free_seats(node, &bought) {
        quotas.uncount(counted).await;
    }
    bought
}

/// Returns the quotas for holding and booking in one step. They are empty if the request cannot be free.
async fn purchase_quotas<'a>(
    context: &'a RequestContext,
    placement: &NewOrder,
) -> Result<Quotas<'a>, Problem> {
    let node = context.node();
    let (Some(network), Some(hold)) = (context.buyer_network(), placement.seats.request()) else {
        return Ok(Quotas::none(node));
    };
    let Some(seats) = node.selling().seat_count_if_free(hold)? else { return Ok(Quotas::none(node)) };
    let quotas = Quotas::for_free_booking(node, network, hold.performance, seats, &placement.buyer).await;
    Ok(quotas.exempt_team(context.claims.as_ref(), hold.performance))
}

/// Completes a purchase that exceeds a quota for free bookings, if its seats cost money after all. Returns `None`
/// if they are free. With options, discounts or best-available seats in any category, the total is known only once the
/// seats are held.
async fn buy_unless_free(
    node: &dyn NodeServices,
    network: Option<ClientNetwork>,
    key: Option<RequestKey>,
    mut placement: NewOrder,
) -> Result<Option<OrderId>, SalesError> {
    let OrderSeats::New { request: hold, pass } = placement.seats else { return Ok(None) };
    let may_cost_money = hold.options.is_some()
        || node.selling().may_be_discounted_to_zero(&hold)
        || matches!(&hold.selection, Selection::BestAvailable(best) if best.category.is_none());
    if !may_cost_money {
        return Ok(None);
    }
    // The order uses the request's idempotency key, so the hold needs another one.
    let secret = hold.secret;
    let hold_key = key.map(|key| RequestKey { id: !key.id, ..key });
    let held = node.selling().hold_seats(network, hold_key, *hold, pass).await?;
    let result = if held.total.amount > 0 {
        placement.seats = OrderSeats::Held { hold: held.hold, secret };
        node.selling().submit_order(None, key, placement).await.map(Some)
    } else {
        Ok(None)
    };
    if matches!(result, Ok(None) | Err(SalesError::Refused(_) | SalesError::Suspended))
        && let Err(error) = node.selling().release_hold(None, held.hold, secret).await
    {
        tracing::debug!(hold = %held.hold, ?error, "failed to release an unused hold; it will expire");
    }
    result
}

/// Returns whether a purchase certainly booked no free seats: it was rejected, or the ledger chose seats that
/// cost money.
fn booked_no_free_seats(node: &dyn NodeServices, result: &Result<OrderId, Problem>) -> bool {
    match result {
        Ok(id) => matches!(
            node.selling().order_with_receipt(*id),
            Ok(Some(found)) if !matches!(found.order.payment, PaymentStatus::Free)
        ),
        Err(problem) => problem.status().is_client_error(),
    }
}
