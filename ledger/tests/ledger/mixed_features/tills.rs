//! Exchanges that wait for a card, and closing a till. They need feature level 15.

use marquee_ledger::Command;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    Operation, Receipt, ReceiptEvent, Return, TillCommand, TillTransaction,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::command::CancellingParty;

use super::oracle::Invariant;
use super::steps::counter::{BRANCH_TILL, OPENING_FLOAT, ring};
use super::world::{Method, World};

/// An exchange whose cash part is in the drawer, and whose card part is at the terminal.
#[derive(Clone)]
pub(crate) struct CardExchange {
    pub(super) till: usize,
    pub(super) method: Method,
    pub(super) seats: Vec<SeatIndex>,
    pub(super) receipt: Receipt,
}

impl World {
    /// Confirms a card payment, and voids the exchange if the card is declined or the old tickets have changed.
    pub(super) fn finish_card_exchange(&mut self) -> Option<()> {
        let CardExchange { till, method, seats, receipt } = self.counters.card_exchanges.pop()?;
        let order = receipt.ticket_order_id()?;
        let is_approved = self.chance(70);
        self.require(!self.books.orders.contains_key(&order), Invariant::ExchangeWaitsForPayment, &order);
        if let ReceiptEvent::Transacted { returned: Some(old), .. } = &receipt.event
            && self.chance(35)
        {
            let tickets = Vec::new();
            let ground = CancellingParty::Seller;
            let reason = String::new();
            self.apply(Command::CancelTickets { order: old.order, tickets, ground, reason, by: None });
        }
        if is_approved {
            self.charge_card(till, &receipt);
        }
        if self.books.orders.contains_key(&order) {
            // A discarded history may have confirmed the payment too.
            let known = self.purchases.iter().position(|purchase| purchase.id == order);
            let index = known.unwrap_or_else(|| self.add_purchase(order, method, seats));
            let mut due = self.purchases[index].due();
            if let ReceiptEvent::Transacted { returned: Some(old), .. } = &receipt.event
                && self.purchases[index].replaces.is_none()
            {
                self.record_till_refund(till, self.index_of(old.order), old.amount);
                due -= old.amount;
            }
            self.check(due == receipt.amount, Invariant::QuoteIsBooked, index);
            self.check_receipt(self.counters.tills[till].id, &receipt);
            self.reached.insert("CardExchangeConfirmed");
            return Some(());
        }
        let ReceiptEvent::Transacted { tender, .. } = receipt.event else {
            panic!("the receipt is not a trade")
        };
        let back = Some(Return { order, tickets: None, reason: String::new(), frees_used_seats: false });
        let void = TillTransaction { sale: None, back, tender, expected: Some(-receipt.amount) };
        let before = self.all_orders();
        let void = self.operate(till, Operation::Transact(Box::new(void))).unwrap();
        self.counters.tills[till].drawer += void.payment_totals().cash + void.payment_totals().rounding;
        if is_approved {
            self.charge_card(till, &void);
        }
        self.require(before == self.all_orders(), Invariant::ExchangeWaitsForPayment, &order);
        self.reached.insert(if is_approved { "CardExchangeRefunded" } else { "CardExchangeDeclined" });
        Some(())
    }

    /// Takes cash out, counts the drawer, which may be short, and opens a new session.
    pub(super) fn close_till(&mut self) -> Option<()> {
        let till = self.rng.usize(..=BRANCH_TILL);
        self.operate(till, Operation::Move(-500, "Safe".to_owned()))?;
        self.counters.tills[till].drawer -= 500;
        let shortage = if self.chance(30) { 20 } else { 0 };
        self.count_drawer(till, self.counters.tills[till].drawer - shortage)
    }

    pub(super) fn count_drawer(&mut self, till: usize, counted: i64) -> Option<()> {
        let ReceiptEvent::Closed { session } = self.operate(till, Operation::Close(counted))?.event else {
            panic!("the receipt is not a closing")
        };
        let contents = self.counters.tills[till].clone();
        let is_right = (session.drawer_balance(), session.card) == (contents.drawer, contents.terminal);
        self.require(is_right, Invariant::BooksMatchMoney, &session);
        if till == BRANCH_TILL {
            self.counters.branch_closings.push(session);
            self.reached.insert("BranchTillClosed");
        } else {
            self.check_closing(&contents, &session);
        }
        self.check_session_tax(contents.id, &session);
        self.counters.tills[till].before_upgrade = [0; 2];
        self.reached.insert("TillClosed");
        self.operate(
            till,
            Operation::OpenWithRounding(session.currency, OPENING_FLOAT, session.cash_increment),
        )
        .unwrap();
        self.counters.tills[till].drawer = OPENING_FLOAT;
        self.counters.tills[till].terminal = 0;
        Some(())
    }

    /// Runs a receipt's card payment or refund through the terminal, and confirms it.
    pub(super) fn charge_card(&mut self, till: usize, receipt: &Receipt) {
        let id = self.counters.tills[till].id;
        let amount = receipt.payment_totals().card;
        self.counters.tills[till].terminal += amount;
        let paid = TillCommand::Paid(receipt.number, amount, "approved".to_owned());
        self.apply(Command::Office(id.office(), Box::new(OfficeCommand::Till(id.number(), paid)))).unwrap();
    }

    pub(super) fn receipt(&self, till: usize, number: u64) -> Receipt {
        self.ledger
            .read(|reader| reader.till_receipt(self.counters.tills[till].id, number))
            .unwrap()
            .unwrap()
            .0
    }

    fn operate(&mut self, till: usize, operation: Operation) -> Option<Receipt> {
        let id = self.counters.tills[till].id;
        let outcome = self.apply_at(id.office(), ring(id, operation, ClerkPermissions::ALL))?;
        let OfficeOutcome::Receipt(number) = outcome else { panic!("unexpected outcome {outcome:?}") };
        Some(self.receipt(till, number))
    }
}
