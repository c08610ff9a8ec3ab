//! Web orders that are paid later, by bank transfer.

use marquee_ledger::command::{CancellingParty, HoldRequest, PaymentChoice};
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, OrderStatus};
use marquee_ledger::payments::debts::DebtAction;
use marquee_ledger::{Command, Order, OrderId, Outcome};

use super::staff::bank_payment;
use crate::fixture::{guest_buyer, hold_seats, sandbox_payment};
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::world::{Method, Purchase, World};

impl World {
    pub(crate) fn order_by_transfer(&mut self) -> Option<()> {
        let seats = self.pick_seats(false)?;
        let name = format!("b{}", self.purchases.len());
        let hold = HoldRequest { options: self.pick_options(), ..hold_seats(&name, &seats) };
        let payment = PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..sandbox_payment() };
        let buy = Command::Buy { hold, buyer: guest_buyer(&name), payment };
        let pass = self.wait_for_pass(&buy);
        let Outcome::Ordered { order, .. } = self.apply(buy.with_pass(pass))? else {
            panic!("the purchase has no order")
        };
        self.add_purchase(order, Method::Transfer, seats);
        Some(())
    }

    /// Pays a part of a transfer or its rest, writes the rest off, or withdraws the order.
    pub(crate) fn pay_transfer_in_parts(&mut self) -> Option<()> {
        let index = self.pick_purchase(|purchase| {
            purchase.method == Method::Transfer && purchase.order.is_some() && !purchase.was_booked()
        })?;
        let purchase = &self.purchases[index];
        let order = purchase.id;
        let was_awaited = purchase.order.as_ref()?.awaits_transfer();
        let rest = purchase.total() - purchase.transferred_in + purchase.transferred_out;
        match self.rng.u8(..6) {
            0 => {
                self.settle(index, DebtAction::WriteOffInvoice)?;
                self.check(self.purchases[index].has_valid_ticket(), Invariant::BuyerLosesNothing, index);
                self.reached.insert("TransferWrittenOff");
            }
            1 => self.withdraw_transfer(order)?,
            choice => {
                let amount = if choice == 2 { rest } else { 400 };
                self.submit(bank_payment(order, amount)).ok()?;
                self.purchases[index].transferred_in += amount;
                let has_tickets = self.purchases[index].has_valid_ticket();
                self.check(!has_tickets || amount >= rest, Invariant::SellerLosesNothing, index);
                self.check(has_tickets || amount < rest || !was_awaited, Invariant::BuyerLosesNothing, index);
                self.reached.extend((amount < rest).then_some("TransferPartlyPaid"));
            }
        }
        Some(())
    }

    /// Lets the deadline of every transfer pass. The money that arrived for it is then owed back.
    pub(crate) fn expire_transfers(&mut self) {
        let awaited: Vec<_> = self.all_orders().into_iter().filter(Order::awaits_transfer).collect();
        self.shop.waiting.clear();
        self.ledger.now_ms = self.terms.starts_at_ms;
        self.apply(Command::ExpireHolds { limit: 99 });
        for order in awaited {
            let index = self.index_of(order.id);
            let books = &self.books.orders[&order.id];
            let received = self.purchases[index].transferred_in;
            let is_owed = !books.order.awaits_transfer() && books.balances.owed == received;
            self.check(is_owed, Invariant::BuyerLosesNothing, index);
            self.reached.extend((received > 0).then_some("PartlyPaidTransferExpired"));
        }
    }

    fn withdraw_transfer(&mut self, order: OrderId) -> Option<()> {
        let tickets = Vec::new();
        let ground = CancellingParty::Buyer;
        let reason = String::new();
        self.apply(Command::CancelTickets { order, tickets, ground, reason, by: None }).map(drop)
    }

    /// Withdraws an unpaid order, or records its payment, which may arrive after the withdrawal.
    pub(crate) fn settle_transfer(&mut self) -> Option<()> {
        let is_unpaid =
            |purchase: &Purchase| purchase.method == Method::Transfer && purchase.transferred_in == 0;
        let index = self.pick_purchase(is_unpaid)?;
        let order = self.purchases[index].id;
        let total = self.purchases[index].total();
        let is_awaited = self.purchases[index].order.as_ref()?.status == OrderStatus::AwaitingPayment;
        if is_awaited && self.chance(35) {
            return self.withdraw_transfer(order);
        }
        let amount = if is_awaited && self.chance(25) { total + 100 } else { total };
        self.settle(index, DebtAction::InvoicePaid(Some(amount)))?;
        self.purchases[index].transferred_in += amount;
        self.reached.insert(if is_awaited { "TransferPaid" } else { "TransferPaidLate" });
        Some(())
    }
}
