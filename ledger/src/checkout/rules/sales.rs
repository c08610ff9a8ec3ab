//! Booking a sale: the step that every channel takes once an order has its seats.

use crate::apply::LedgerEntry;
use crate::change::OrderNotice;
use crate::levels;
use crate::money::commit::SeatRelease;
use crate::money::{PurchaseChange, PurchaseState, read_purchase};
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    /// Books the sale of an order that has its seats, and cancels the tickets that it replaces. Returns the notice for
    /// the buyer. The caller must save the order.
    pub(crate) fn book_sale(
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
        self.inherit_names(order)?;
        self.inherit_confirmations(&old, order)?;
        Ok(OrderNotice::Exchanged)
    }

    /// Books the sale of a [purchase](Self::open_purchase) whose orders all have their seats, and saves the `members`.
    /// The caller must save the `first` order.
    pub(crate) fn book_joint_sale(
        &mut self,
        first: &mut Order,
        members: Vec<Order>,
    ) -> Result<(), FatalError> {
        let cause = Cause::by(first.sold_by().cloned().unwrap_or(Actor::Buyer));
        let purchase = read_purchase(&*self.tables.offices, first)?
            .ok_or_else(|| FatalError::contradiction(format!("{} has no stored purchase", first.id)))?;
        let orders = std::iter::once(first.clone()).chain(members).collect();
        let state =
            PurchaseState { purchase, orders, used: Vec::new(), is_stored: true, surrendered: Vec::new() };
        let plan = self
            .plan_in(state, first, PurchaseChange::Sale, &cause)
            .map_err(|error| error.into_fatal(first.id))?;
        self.commit(first, plan, SeatRelease::All, &cause).map(drop)
    }

    /// Like [`book_online_sale`](Self::book_online_sale). Also books, announces and saves the `members` of a basket.
    pub(crate) fn book_checkout(
        &mut self,
        first: &mut Order,
        members: Vec<Order>,
    ) -> Result<OrderNotice, FatalError> {
        if members.is_empty() {
            return self.book_online_sale(first);
        }
        for member in &members {
            self.notify_buyer(member, OrderNotice::Booked)?;
        }
        self.book_joint_sale(first, members)?;
        Ok(OrderNotice::Booked)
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
