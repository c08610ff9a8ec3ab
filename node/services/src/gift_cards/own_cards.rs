//! The credit and passes with which a signed-in buyer pays without entering a code.
//!
//! A reference, `:ORDER:CARD`, takes the place of `CODE:PIN`. It is no secret, because it works only for the order's account.

use marquee_compile_once::compile_once;
use marquee_ledger::gift_cards::{CardCredential, CardRefusal, CardState, CardStatus};
use marquee_ledger::{AccountId, OrderId};

use crate::box_office::read_ledger;
use crate::{Problem, RequestContext};

/// The number of an account's latest orders in which its cards are looked for.
const ORDERS_MAX: usize = 500;

/// Returns the caller's active [cards](marquee_ledger::store::read::Reader::cards_of_account) at a venue, each with its
/// reference, latest first. Call it on the venue's leader. It returns none if the account's group does not respond.
///
/// # Errors
/// If reading the ledger fails.
#[compile_once]
pub async fn own_cards(context: &RequestContext, venue: u32) -> Result<Vec<(String, CardState)>, Problem> {
    let mut cards = Vec::<(String, CardState)>::new();
    let Some(account) = own_account(context) else { return Ok(cards) };
    let replica = context.replica();
    let orders = replica.context().account_order_ids(replica.id(), account, None, ORDERS_MAX).await;
    let now_ms = replica.now_ms();
    read_ledger(replica, |ledger| {
        let mut with_cards = Vec::new();
        for order in orders.iter().flatten().filter(|order| order.partition() == venue) {
            with_cards.extend(ledger.orders_with_cards(*order)?);
        }
        for order in with_cards {
            for (_credential, state) in ledger.cards_of_account(account, order, now_ms)? {
                let is_listed = cards.iter().any(|(_reference, listed)| listed.card.id == state.card.id);
                if state.status == CardStatus::Active && !is_listed {
                    cards.push((format!(":{order}:{}", state.card.id), state));
                }
            }
        }
        Ok(())
    })?;
    Ok(cards)
}

/// Finds the card of a reference, given without its first colon, whatever its status.
pub(super) fn find_own_card(
    context: &RequestContext,
    venue: u32,
    reference: &str,
) -> Result<(CardCredential, CardState), Problem> {
    let (order, card) = reference.split_once(':').ok_or(CardRefusal::Unknown)?;
    let order = order.parse::<OrderId>().ok().filter(|order| order.partition() == venue);
    let (account, order) = own_account(context).zip(order).ok_or(CardRefusal::Unknown)?;
    let replica = context.replica();
    let cards = read_ledger(replica, |ledger| ledger.cards_of_account(account, order, replica.now_ms()))?;
    let found = cards.into_iter().find(|(_credential, state)| state.card.id.to_string() == card);
    Ok(found.ok_or(CardRefusal::Unknown)?)
}

/// An API key acts for many buyers, so it has no cards.
fn own_account(context: &RequestContext) -> Option<AccountId> {
    context.claims.filter(|claims| !claims.is_api_key()).map(|claims| claims.account)
}
