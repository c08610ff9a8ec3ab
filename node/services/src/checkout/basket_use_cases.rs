//! Joining holds into a basket, and ordering them with one payment.

use marquee_compile_once::compile_once;
use marquee_ledger::checkout::basket::{BasketHold, MAX_HOLDS, PlacedBasket};
use marquee_ledger::command::Secret;
use marquee_ledger::{Command, HoldId, RequestKey};

use super::held_checkout::{HeldCheckout, OrderedHolds};
use super::use_cases::{OrderInput, missing_payment};
use crate::checkout::baskets::{about_hold, basket_limit};
use crate::holds::use_cases::hold_secret;
use crate::tickets::attendee_use_cases::validate_names;
use crate::{Problem, RequestContext, kinds};

/// A hold to order with others.
pub struct BasketItem {
    /// Unique id of the hold.
    pub hold: HoldId,
    /// Not needed if the caller's account placed the hold.
    pub token: Option<Secret>,
    /// Answers for this hold only, by question key. They override those for the whole basket.
    pub answers: Vec<(String, String)>,
    /// The attendees, in the order of the hold's tickets. For a package, the names of one hold cover all.
    pub names: Vec<String>,
}

impl BasketItem {
    /// Creates an item without names or answers of its own.
    #[must_use]
    pub const fn new(hold: HoldId, token: Option<Secret>) -> Self {
        Self { hold, token, answers: Vec::new(), names: Vec::new() }
    }
}

/// Gives holds one expiry time, and counts them as one open hold. With `extend`, also gives them more time.
///
/// # Errors
/// `basket-limit`, or if a hold has ended or cannot be paid with the others.
#[compile_once]
pub async fn join_holds(
    context: &RequestContext,
    key: Option<RequestKey>,
    items: Vec<BasketItem>,
    extend: bool,
) -> Result<(), Problem> {
    let holds: Vec<_> = resolve_tokens(context, items)?.iter().map(|item| (item.hold, item.secret)).collect();
    let command = Command::JoinHolds { holds: holds.clone(), extend };
    context.replica().submit(key, command).await?.result?;
    for (id, _secret) in holds {
        if let Some(hold) = context.selling().find_hold(id)? {
            context.selling().0.unpaid.record_extension(id.0, hold.expires_at_ms);
        }
    }
    Ok(())
}

/// Places an order for every hold, or for none. The one payment is in progress when this returns.
///
/// # Errors
/// See [`book_hold`](super::use_cases::book_hold). If one hold is the cause, the extension `hold_id` names it.
#[compile_once]
pub async fn book_basket(
    context: &RequestContext,
    key: Option<RequestKey>,
    items: Vec<BasketItem>,
    input: OrderInput,
) -> Result<PlacedBasket, Problem> {
    let holds = resolve_tokens(context, items)?;
    if input.method.is_none() && input.gift_cards.is_empty() {
        return Err(missing_payment());
    }
    let input = input.validate_for_hold(context, holds[0].hold).await?;
    HeldCheckout { context, key, holds: OrderedHolds::Basket(holds), input }.place().await
}

/// Returns at least one hold, each with the secret for the ledger to check.
fn resolve_tokens(context: &RequestContext, items: Vec<BasketItem>) -> Result<Vec<BasketHold>, Problem> {
    let first = items.first().filter(|_first| items.len() <= MAX_HOLDS).ok_or_else(basket_limit)?.hold;
    let mut holds = Vec::with_capacity(items.len());
    for BasketItem { hold, token, answers, names } in items {
        // Another venue may belong to another group.
        if hold.partition() != first.partition() {
            return Err(about_hold(Problem::new(kinds::PAID_SEPARATELY), hold));
        }
        let secret = hold_secret(context, hold, token).map_err(|problem| about_hold(problem, hold))?;
        let mut item = BasketHold::new(hold, secret);
        item.answers = answers;
        item.names = validate_names(&names).map_err(|problem| about_hold(problem, hold))?;
        holds.push(item);
    }
    Ok(holds)
}
