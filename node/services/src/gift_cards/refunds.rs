//! Refunds that become credit, and refunds of a card's sale.

use marquee_cluster::audit_notes;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::gift_cards::{CardOrigin, CardState, CreditSource};
use marquee_ledger::{Command, OrderId, RequestKey};
use marquee_state::organizations::{Capability, Resource, Restriction};
use marquee_texts::{Language, Texts};

use crate::box_office::read_ledger;
use crate::context::access::require_capability_for;
use crate::holds::use_cases::random_secret;
use crate::problem::kinds::ProblemKind;
use crate::{Problem, RequestContext, kinds};

/// The ledger refuses a used card like a used ticket, and clients rely on that code.
const CARD_USED: &ProblemKind = &ProblemKind {
    title: "The sale of the gift card or pass cannot be refunded",
    advice: "To return what is left on the card, record a payout.",
    ..*kinds::TICKET_USED
};

/// Gives `ticket-used` the words for a card, if `order` sold one. With `is_void`, the cards of its whole purchase count.
#[must_use]
pub(crate) fn explain_used_card(
    replica: &Replica,
    order: Option<OrderId>,
    is_void: bool,
    problem: Problem,
) -> Problem {
    let Some(order) = order.filter(|_order| problem.code() == CARD_USED.code) else { return problem };
    let mut cards = purchase_cards(replica, order).unwrap_or_default();
    cards.retain(|state| {
        state.card.origin == CardOrigin::Sold && (is_void || state.card.order == Some(order))
    });
    if cards.is_empty() {
        return problem;
    }
    let (name, detail) = if cards.iter().any(|state| state.card.is_adjusted) {
        ("adjusted", "staff have corrected the card's balance or paid it out")
    } else {
        ("spent", "some of the card's value is spent, written off or reserved for a payment")
    };
    Problem::new(CARD_USED).detail(detail).with_extension("card_use", name)
}

/// Returns the reason why the seller of `order` cannot refund it as credit, which would buy nothing.
///
/// # Errors
/// If this node cannot read the ledger.
pub fn credit_restriction(replica: &Replica, order: OrderId) -> Result<Option<Restriction>, Failure> {
    let sale = read_ledger(replica, |ledger| ledger.order(order))?.as_ref().map(Resource::sale);
    Ok(sale.and_then(|sale| replica.catalog_cache().read().restriction(Capability::Operate, sale)))
}

/// Pays an authorized refund into a new card. The buyer's e-mail and booking page have its code.
pub(crate) async fn refund_to_credit(
    context: &RequestContext,
    key: Option<RequestKey>,
    source: CreditSource,
) -> Result<(), Problem> {
    let replica = context.replica();
    let id = source.order();
    if let Some(order) = read_ledger(replica, |ledger| ledger.order(id))? {
        require_capability_for(replica, context.account()?, Capability::Operate, Resource::sale(&order))?;
    }
    replica.context().traces.record(id);
    let earlier = purchase_cards(replica, id)?.len();
    let command = Command::RefundToCredit { source: Box::new(source), secret: random_secret() };
    replica.submit(key, command).await?.result?;
    // There is no new card if the whole refund returned to the cards that paid.
    let credit = purchase_cards(replica, id).unwrap_or_default().into_iter().nth(earlier).map(|state| {
        let amount = Texts::for_language(Language::English).money(state.card.balance, state.card.currency);
        format!(": {amount} on {}", state.card.id)
    });
    audit_notes::note_change(None, format!("refunded as credit{}", credit.unwrap_or_default()));
    Ok(())
}

fn purchase_cards(replica: &Replica, id: OrderId) -> Result<Vec<CardState>, Failure> {
    read_ledger(replica, |ledger| {
        ledger.order(id)?.map_or(Ok(Vec::new()), |order| ledger.cards_of_purchase(&order, replica.now_ms()))
    })
}
