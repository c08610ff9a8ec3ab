//! Booking a sale: the step that every channel takes once an order has its seats.

use super::LedgerEntry;
use super::commit::SeatRelease;
use super::history::Cause;
use crate::change::OrderNotice;
use crate::commerce::PurchaseChange;
use crate::error::FatalError;
use crate::history::Actor;
use crate::levels;
use crate::order::Order;

impl LedgerEntry<'_> {
    /// Books the sale of an order that has its seats, and cancels the tickets that it replaces. Returns the notice for
    /// the buyer. The caller must save the order.
    pub(super) fn book_sale(
        &mut self,
        order: &mut Order,
        frees_used: bool,
    ) -> Result<OrderNotice, FatalError> {
        if self.level < levels::TRANSACTIONS {
            return self.post_sale(order, frees_used);
        }
        let replacement = order.replacement();
        let actor = replacement.map(|replacement| &replacement.by).or_else(|| order.sold_by());
        let cause = Cause::by(actor.cloned().unwrap_or(Actor::Buyer));
        let replaced = replacement.map(|old| old.order);
        let plan = self.plan_checked(order, PurchaseChange::Sale, &cause)?;
        self.commit(order, plan, SeatRelease::Checked { frees_used }, &cause)?;
        let Some(replaced) = replaced else { return Ok(OrderNotice::Booked) };
        let old = self.load_linked_order(replaced)?;
        self.inherit_door_note(&old, order)?;
        self.inherit_confirmations(&old, order)?;
        Ok(OrderNotice::Exchanged)
    }

    /// Like [`book_sale`](Self::book_sale), for an order that was placed from a hold.
    pub(super) fn book_online_sale(&mut self, order: &mut Order) -> Result<OrderNotice, FatalError> {
        if order.replacement().is_none() {
            return self.book_sale(order, false);
        }
        self.retire_staff_secret(order)?;
        let notice = self.book_sale(order, false)?;
        self.steps.end_stranded_add_ons(self, order)?;
        Ok(notice)
    }
}
