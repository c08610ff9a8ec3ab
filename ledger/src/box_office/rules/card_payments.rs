//! Confirming card payments. Until then, a sale gets no notification, document or entry, and an exchange does not happen.

use super::not_found_refusal;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::OfficeRefusal;
use crate::box_office::allotment::Allotment;
use crate::box_office::till::Till;
use crate::box_office::till_basket::ReceiptSupplement;
use crate::change::OrderNotice;
use crate::command::Outcome;
use crate::ids::{AllotmentId, OfficeId, OrderId, TillId};
use crate::levels;
use crate::orders::order::{Order, OrderStatus, RefundId, RefundStatus};
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, ReturnedUnpaidSale, UnconfirmedSale};
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(super) fn confirm_card_payment(
        &mut self,
        id: TillId,
        mut till: Till,
        receipt: u64,
        amount: i64,
    ) -> Result<(), FatalError> {
        if let Some(ReturnedUnpaidSale(late)) = self.tables.offices.one(id.0, receipt.into())? {
            self.tables.offices.delete_record::<ReturnedUnpaidSale>(id.0, receipt.into())?;
            till.unpaid.push(late);
        }
        let confirmed =
            till.unpaid.iter().find(|unpaid| (unpaid.receipt, unpaid.amount) == (receipt, amount));
        if let Some(order) = confirmed.map(|unpaid| unpaid.order)
            && self.complete_pending_exchange(id, receipt, order)?
        {
            till.unpaid.retain(|unpaid| (unpaid.receipt, unpaid.amount) != (receipt, amount));
            self.announce_confirmed_sale(id, &till, order)?;
            if self.level >= levels::CONFIRMATION_TIMES
                && let Some(mut basket) =
                    self.tables.offices.one::<ReceiptSupplement>(id.0, receipt.into())?
            {
                basket.confirmed_at_ms = Some(self.at.now_ms);
                self.tables.offices.put_record(id.0, receipt.into(), &basket)?;
            }
        }
        self.tables.offices.put_record(id.office().0, id.number().into(), &till)
    }

    /// Sends the notification that a card sale held back, once its card owes nothing. A voided sale gets none.
    pub(super) fn announce_confirmed_sale(
        &mut self,
        id: TillId,
        till: &Till,
        order: OrderId,
    ) -> Result<(), FatalError> {
        if till.unpaid.iter().any(|unpaid| unpaid.order == order && unpaid.amount > 0)
            || self.tables.offices.one::<UnconfirmedSale>(id.office().0, order.0)?.is_none()
        {
            return Ok(());
        }
        self.release_sale(id.office(), order)
    }

    pub(crate) fn record_open_cards(
        &mut self,
        branch: OfficeId,
        id: AllotmentId,
        open: &[OrderId],
        decided: u32,
    ) -> CommandResult {
        let office = OfficeId::for_venue(branch.venue());
        let stored = self.tables.offices.one::<Allotment>(office.0, id.0)?;
        let Some(allotment) = stored.filter(Allotment::is_open) else { return Ok(Outcome::Done) };
        if allotment.branch != branch
            || open.len() > allotment.seats as usize
            || !open.iter().all(|order| id.has_order(*order, allotment.seats))
        {
            return Err(not_found_refusal("allotment"));
        }
        // All checks passed; no rejection past this point.
        for order in open {
            if tables::read_order(&*self.tables.orders, *order)?.is_none() {
                self.tables.offices.put_record(office.0, order.0, &UnconfirmedSale)?;
            }
        }
        self.release_branch_sales(id, decided.min(allotment.seats), open)?;
        Ok(Outcome::Done)
    }

    /// Stops waiting for the cards of an allotment's first `count` sales, except for `open`.
    pub(super) fn release_branch_sales(
        &mut self,
        id: AllotmentId,
        count: u32,
        open: &[OrderId],
    ) -> Result<(), FatalError> {
        let office = OfficeId::for_venue(id.partition());
        for (order, UnconfirmedSale) in self.tables.offices.some(office.0, id.0, count as usize)? {
            if id.has_order(OrderId(order), count) && !open.contains(&OrderId(order)) {
                self.release_sale(office, OrderId(order))?;
            }
        }
        Ok(())
    }

    fn release_sale(&mut self, office: OfficeId, order: OrderId) -> Result<(), FatalError> {
        self.tables.offices.delete_record::<UnconfirmedSale>(office.0, order.0)?;
        // A branch may have yet to report the sale.
        let Some(order) = tables::read_order(&*self.tables.orders, order)? else { return Ok(()) };
        // The card payment of a basket names its last order.
        if order.is_basket_member() {
            for other in self.basket_members(&order)? {
                self.tables.offices.delete_record::<UnconfirmedSale>(office.0, other.id.0)?;
                self.announce_released_sale(&other)?;
            }
        }
        self.announce_released_sale(&order)
    }

    fn announce_released_sale(&mut self, order: &Order) -> Result<(), FatalError> {
        if order.status == OrderStatus::Booked {
            self.drop_party_of_buyer(order)?;
            return self.notify_buyer(order, OrderNotice::Booked);
        }
        let Some(owed) = order.refunds.iter().rposition(|refund| refund.status == RefundStatus::Requested)
        else {
            return Ok(());
        };
        // The seller canceled the order in the meantime. The cast is safe: the index is a refund's id.
        self.notify_buyer(order, OrderNotice::Cancelled { refund: Some(RefundId(owed as u16)) })
    }

    /// Returns whether a till sold the order, and still waits for the card.
    pub(crate) fn is_unconfirmed_sale(&self, order: &Order) -> Result<bool, FatalError> {
        Ok(order.is_paid_at_counter()
            && self
                .tables
                .offices
                .one::<UnconfirmedSale>(order.performance.office().0, order.id.0)?
                .is_some())
    }

    /// Returns whether the order's tickets admit nobody until its card payment is confirmed.
    pub(crate) fn is_blocked_by_card(&self, order: &Order) -> Result<bool, FatalError> {
        self.is_unconfirmed_sale(order)
    }

    /// Returns whether an order that the caller's tills do not list as unpaid waits for a card, as at a branch.
    pub(crate) fn awaits_card_elsewhere(&self, order: &Order) -> Result<bool, FatalError> {
        self.is_unconfirmed_sale(order)
    }

    /// Rejects a step that voiding an unconfirmed card sale could not undo.
    pub(crate) fn check_sale_confirmed(&self, order: &Order) -> Result<(), ApplyError> {
        if self.is_unconfirmed_sale(order)? { Err(OfficeRefusal::CardsOpen.into()) } else { Ok(()) }
    }
}
