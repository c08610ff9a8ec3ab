//! The steps that cards add to an online checkout.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::Terms;
use crate::checkout::basket::{BasketOrder, BasketRefusal, PlacedBasket};
use crate::checkout::input::OrderDetails;
use crate::command::{Outcome, PaymentChoice};
use crate::gift_cards::CardSplit;
use crate::holds::hold::{CustomerKey, Hold};
use crate::ids::HoldId;
use crate::levels;
use crate::money::currency::Money;
use crate::orders::order::Buyer;
use crate::pricing::PricingRefusal;
use crate::store::error::FatalError;

/// The cards that pay for a single hold.
pub(crate) struct HoldCards {
    pub(crate) split: CardSplit,
    /// The hold at the prices that passes give it. The stored hold keeps its own for another attempt.
    priced: Hold,
}

impl LedgerEntry<'_> {
    /// Divides `holds` among the request's cards, and checks the rest against the amount that the buyer saw.
    pub(crate) fn split_checkout(
        &self,
        request: &BasketOrder,
        holds: &mut [Hold],
        terms: &[Terms],
    ) -> Result<CardSplit, ApplyError> {
        let minimum = request.payment.checkout.as_ref().map_or(0, |checkout| checkout.minimum_charge);
        let split = self
            .card_rows()
            .split_holds(&request.cards, holds, terms, minimum, self.steps)?
            .map_err(ApplyError::Refused)?;
        if request.expected_rest.is_some_and(|expected| expected != split.rest) {
            let rest = Money { amount: split.rest, currency: terms[0].currency };
            return Err(PricingRefusal::TotalChanged(rest).into());
        }
        Ok(split)
    }

    /// Orders the hold of an exchange or payment link, which is never part of a basket.
    pub(crate) fn order_alone_with_cards(
        &mut self,
        request: &BasketOrder,
        id: HoldId,
        mut priced: Hold,
    ) -> CommandResult {
        let terms = [self.inventory(priced.performance)?.offer.terms.clone()];
        let shown_total = priced.total();
        let secret = priced.secret;
        let split = self.split_checkout(request, std::slice::from_mut(&mut priced), &terms)?;
        let mut placement = request.clone().into_placement().ok_or(BasketRefusal::HoldCount)?;
        if self.level < levels::WHOLE_PURCHASES {
            placement.campaign = None;
        }
        if let Some(checkout) = &mut placement.payment.checkout {
            checkout.check_amounts(shown_total, split.rest, terms[0].currency)?;
            checkout.minimum_charge = 0;
        }
        let outcome = self.order_hold(&placement, id, secret, Some(&HoldCards { split, priced }))?;
        let Outcome::Ordered { order, status, total } = outcome else {
            return Ok(outcome);
        };
        Ok(Outcome::BasketOrdered(PlacedBasket::single(order, status, total)))
    }

    /// Like [`make_order`](Self::make_order), but the payment is only for the amount that `cards` leave.
    pub(crate) fn make_order_with(
        &mut self,
        cards: Option<&HoldCards>,
        stored: (HoldId, Hold),
        more_customers: &[CustomerKey],
        buyer: &Buyer,
        payment: &PaymentChoice,
        details: Option<Box<OrderDetails>>,
    ) -> Result<Outcome, FatalError> {
        let Some(HoldCards { split, priced }) = cards.filter(|cards| !cards.split.parts.is_empty()) else {
            return self.make_order(stored.0, stored.1, more_customers, buyer, payment, details);
        };
        let (mut order, metadata) =
            self.draft_order(stored.0, priced, more_customers, buyer, payment, details)?;
        if order.replacement().is_none() {
            let payments = vec![order.payment_of(split.rest)];
            self.open_purchase(std::slice::from_mut(&mut order), payments)?;
        }
        let id = order.id;
        let total = Money { amount: order.total, currency: order.currency };
        self.reserve_cards(&mut order, split, 0, (id, priced.performance))?;
        let status = self.start_payment(vec![order], &mut [stored], split.rest, Some(metadata))?;
        Ok(Outcome::Ordered { order: id, status, total })
    }
}
