//! Holding gift cards and passes. The hold is then ordered like one for seats.

use marquee_compile_once::compile_once;
use marquee_ledger::command::PlacedHold;
use marquee_ledger::gift_cards::products::{CARDS_PER_ORDER_MAX, CardHoldRequest, MESSAGE_CHARS_MAX};
use marquee_ledger::{Command, Outcome, Refusal, RequestKey};

use crate::gift_cards::products::find_product;
use crate::organizations::suspension::refuse_unless_retry;
use crate::sales::input::validate_line;
use crate::{Problem, RequestContext, kinds};

/// Holds cards of one product and value. Line breaks in the message become spaces.
///
/// # Errors
/// If there is no gateway, the product is unknown or not on sale, or the amount, quantity or message is invalid.
#[compile_once]
pub async fn hold_cards(
    context: &RequestContext,
    key: Option<RequestKey>,
    request: CardHoldRequest,
) -> Result<PlacedHold, Problem> {
    let request = validate(context, request)?;
    if !context.replica().context().has_gateway() {
        return Err(Problem::new(kinds::NO_PAYMENT_GATEWAY));
    }
    if context.selling().is_online_sale_stopped(request.product) {
        refuse_unless_retry(context.replica(), key, request.product.partition()).await?;
    }
    match context.replica().submit(key, Command::HoldCards(Box::new(request))).await?.result {
        Ok(Outcome::Held(held)) => Ok(held),
        Err(Refusal::UnknownPrice) => {
            Err(Problem::invalid("/amount", "must be an amount for which the product is sold"))
        }
        Err(refusal) => Err(refusal.into()),
        Ok(other) => Err(Problem::unexpected(&other)),
    }
}

fn validate(context: &RequestContext, mut request: CardHoldRequest) -> Result<CardHoldRequest, Problem> {
    let (_venue, product) = find_product(context, request.product)?;
    if !(1..=CARDS_PER_ORDER_MAX).contains(&request.quantity) {
        return Err(Problem::invalid("/quantity", &format!("must be between 1 and {CARDS_PER_ORDER_MAX}")));
    }
    if let Some(price) = product.price(request.amount) {
        let chargeable = context.replica().context().check_price(price, product.currency.code());
        chargeable.map_err(|detail| Problem::invalid("/amount", &detail))?;
    }
    let message = request.message.split_whitespace().collect::<Vec<_>>().join(" ");
    request.message = validate_line(&message, "/message", MESSAGE_CHARS_MAX)?;
    Ok(request)
}
