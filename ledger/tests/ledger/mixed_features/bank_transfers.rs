//! Web orders that are paid later, by bank transfer.

use marquee_ledger::command::{CancellingParty, HoldRequest, PaymentChoice};
use marquee_ledger::debts::DebtAction;
use marquee_ledger::order::{BANK_TRANSFER_GATEWAY, OrderStatus};
use marquee_ledger::{Command, Outcome};

use super::world::{Method, Purchase, World};
use crate::fixture::{guest_buyer, hold_seats, sandbox_payment};

impl World {
    pub(super) fn order_by_transfer(&mut self) -> Option<()> {
        let (seats, name) = (self.pick_seats(false)?, format!("b{}", self.purchases.len()));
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

    /// Withdraws an unpaid order, or records its payment, which may arrive after the withdrawal.
    pub(super) fn settle_transfer(&mut self) -> Option<()> {
        let is_unpaid =
            |purchase: &Purchase| purchase.method == Method::Transfer && purchase.transferred_in == 0;
        let index = self.pick_purchase(is_unpaid)?;
        let (order, total) = (self.purchases[index].id, self.purchases[index].total());
        let is_awaited = self.purchases[index].order.as_ref()?.status == OrderStatus::AwaitingPayment;
        if is_awaited && self.chance(35) {
            let (tickets, ground, reason) = (Vec::new(), CancellingParty::Buyer, String::new());
            return self.apply(Command::CancelTickets { order, tickets, ground, reason, by: None }).map(drop);
        }
        let amount = if is_awaited && self.chance(25) { total + 100 } else { total };
        self.settle(index, DebtAction::InvoicePaid(Some(amount)))?;
        self.purchases[index].transferred_in += amount;
        self.reached.insert(if is_awaited { "TransferPaid" } else { "TransferPaidLate" });
        Some(())
    }
}
