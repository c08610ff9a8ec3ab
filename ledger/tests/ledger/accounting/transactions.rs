//! Worked examples of refunds and chargebacks. The ledger is audited after every change, and every cancellation is
//! compared with its preview.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::command::CancellingParty::{self, Buyer, Seller};
use marquee_ledger::command::{Cancellation, OrderRequest, Selection};
use marquee_ledger::door::{DoorCommand, Scan};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::money::quote::Payout;
use marquee_ledger::money::{ChangeContext, Item, OrderAccount, PurchaseChange, PurchaseView, Tender, plan};
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::history::Actor;
use marquee_ledger::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed, Refunded};
use marquee_ledger::orders::order::{GatewayRefundState, RefundId};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::pricing::{FeeScope, LineRefund};
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::{AccountId, Command, Order, OrderId, Outcome, Refusal, levels};
use marquee_schema::Level;

use crate::fixture::{self, PERFORMANCE, SHOW_START_MS, TestLedger, VENUE};
use crate::pricing::order_lines::sale::{Sale, cancel, sale};

const STAFF: AccountId = AccountId(5);

/// A ledger, and the order that the methods act on.
struct Booking {
    ledger: TestLedger,
    id: OrderId,
}

/// Tickets for 50.00 each, including 7 % tax.
fn tickets(count: usize) -> Sale {
    sale("EUR", &vec![5_000; count]).tax_included("7")
}

impl Booking {
    fn new(offer: &Sale, refund_percent: u16) -> Self {
        Self::buy(offer.open(refund_percent), offer, levels::TRANSACTIONS)
    }

    fn buy(mut ledger: TestLedger, offer: &Sale, level: Level) -> Self {
        ledger.level = level;
        let id = offer.buy(&mut ledger);
        Self { ledger, id }
    }

    fn apply(&mut self, command: Command) -> Result<Outcome, Refusal> {
        let result = self.ledger.apply_command(command);
        self.ledger.audit();
        result
    }

    fn submit(&mut self, command: RefundCommand) -> Result<(), Refusal> {
        let result = self.ledger.submit(None, &Command::Refund(Box::new(command)));
        self.ledger.audit();
        result.map(drop)
    }

    /// Returns the refund.
    fn cancel(&mut self, tickets: &[u8], party: CancellingParty) -> i64 {
        let order = self.order();
        let now_ms = self.ledger.now_ms;
        let read = || self.ledger.read(|reader| reader.purchase_state(order.id));
        let view = PurchaseView::new(&order, self.ledger.level, read).unwrap();
        let indices: Vec<usize> = tickets.iter().copied().map(usize::from).collect();
        let refund = cancel(&mut self.ledger, self.id, tickets, party).unwrap();
        assert_eq!(view.cancellation_refund(&indices, party, now_ms), refund);
        assert_eq!(view.preview_cancellation(&indices, party, None, now_ms).unwrap().quote.amount, refund);
        self.ledger.audit();
        refund
    }

    fn cancel_for(&mut self, ticket: u8, ground: CancellingParty, refund: i64) -> Result<(), Refusal> {
        let order = self.id;
        let tickets = vec![self.id.ticket(ticket)];
        let reason = String::new();
        let cancellation =
            Cancellation { order, tickets, ground, reason, by: Some(STAFF), frees_used_seats: false };
        self.submit(RefundCommand::Cancel { cancellation, refund })
    }

    fn refund_ticket(&mut self, ticket: u8, amount: Option<i64>) -> Result<(), Refusal> {
        let order = self.id;
        let tickets = vec![self.id.ticket(ticket)];
        self.submit(RefundCommand::Reduce { order, tickets, amount, reason: String::new(), by: Some(STAFF) })
    }

    fn refund(&mut self, amount: i64) {
        self.apply(Command::RefundOrder {
            order: self.id,
            amount: Some(amount),
            reason: String::new(),
            by: None,
        })
        .unwrap();
    }

    fn report(&mut self, act: GatewayRefundState, amount: i64) {
        let order = self.id;
        let name = if act == Refunded { "re_1" } else { "dp_1" }.to_owned();
        self.apply(Command::NoteAtGateway { order, intent: format!("pi-{order}"), name, amount, act })
            .unwrap();
    }

    fn settle(&mut self, action: DebtAction) -> Result<Outcome, Refusal> {
        self.apply(Command::SettleDebt(DebtSettlement {
            order: self.id,
            action,
            reason: String::new(),
            by: STAFF,
        }))
    }

    /// Exchanges the first ticket for one of another type, and returns the new order.
    fn upgrade(&mut self, concession: u8, difference: i64) -> OrderId {
        let hold = fixture::hold_request("swap", Selection::Seats(vec![(9, concession)]));
        let order = self.id;
        let tickets = vec![self.id.ticket(0)];
        let secret = hold.secret;
        let request =
            ExchangeRequest { order, tickets, hold, pass: None, by: Some(STAFF), waives_difference: false };
        let outcome = self.apply(Command::Exchange(Box::new(request)));
        let Ok(Outcome::Held(placed)) = outcome else { panic!("{outcome:?}") };
        let buyer = fixture::guest_buyer("ann");
        let payment = fixture::sandbox_payment();
        let outcome =
            self.apply(Command::PlaceOrder(OrderRequest { hold: placed.hold, secret, buyer, payment }));
        let Ok(Outcome::Ordered { order, .. }) = outcome else { panic!("{outcome:?}") };
        self.apply(fixture::capture_command(order, difference)).unwrap();
        order
    }

    fn scan(&mut self, index: u8) {
        self.ledger.now_ms = SHOW_START_MS - 120_000;
        let ticket = self.id.ticket(index);
        let scan = Scan {
            key: ticket.0,
            ticket,
            performance: PERFORMANCE,
            serial: 0,
            gate: String::new(),
            is_exit: false,
            passed_at_ms: None,
            by: String::new(),
            day: None,
        };
        self.apply(Command::Office(
            PERFORMANCE.office(),
            Box::new(OfficeCommand::Door(DoorCommand::Scan(scan))),
        ))
        .unwrap();
    }

    fn order(&self) -> Order {
        self.ledger.read(|reader| reader.order(self.id)).unwrap().unwrap()
    }

    fn account(&self) -> OrderAccount {
        self.ledger.read(|reader| reader.order_account(&self.order())).unwrap()
    }

    fn open_amounts(&self) -> Vec<i64> {
        self.account().lines.iter().map(|line| line.open().gross()).collect()
    }

    /// Returns the number of valid tickets, and the sum of the refunds that the order's payment owes.
    fn tickets_and_refunds(&self) -> (usize, i64) {
        let order = self.order();
        let owed = order.refunds.iter().filter(|refund| refund.status.is_owed());
        (order.valid_tickets().count(), owed.map(|refund| refund.amount).sum())
    }

    fn is_listed(&self) -> bool {
        let listed = self.ledger.read(|reader| reader.open_balances(VENUE, None, 9)).unwrap();
        listed.iter().any(|order| order.id == self.id)
    }
}

#[test]
fn chargeback_of_an_upgrade_refunds_nothing_and_leaves_a_balance() {
    for (action, bad_debt) in [(DebtAction::InvoicePaid(None), 0), (DebtAction::WriteOffInvoice, 100)] {
        let ledger = sale("EUR", &[5_000, 5_000, 5_000, 5_000, 5_100]).tax_included("7").open(0);
        let mut booking = Booking::buy(ledger, &tickets(4), levels::TRANSACTIONS);
        let old = booking.id;
        let new = booking.upgrade(4, 100);
        (1..4).for_each(|ticket| booking.scan(ticket));
        booking.id = new;
        booking.scan(0);
        booking.report(DisputeLost, 100);
        assert_eq!((booking.tickets_and_refunds(), booking.account().charged_back), ((1, 0), 100));
        assert!(booking.is_listed() && booking.order().is_blocked());

        booking.settle(action).unwrap();
        assert!(!booking.is_listed() && !booking.order().is_blocked());
        assert_eq!((booking.open_amounts(), booking.account().bad_debt), (vec![5_100], bad_debt));
        booking.id = old;
        assert_eq!(booking.tickets_and_refunds(), (3, 0));
    }
}

#[test]
fn staff_refund_or_keep_the_remainder_of_a_partial_chargeback() {
    for refunded in [0, 4_000] {
        let mut booking = Booking::new(&tickets(3), 100);
        booking.report(DisputeLost, 6_000);
        assert_eq!((booking.tickets_and_refunds(), booking.account().remainder()), ((1, 0), 4_000));
        assert!(booking.is_listed() && !booking.order().is_blocked());
        if refunded > 0 {
            booking.refund(refunded);
        } else {
            booking.settle(DebtAction::WriteOffInvoice).unwrap();
        }
        assert_eq!((booking.tickets_and_refunds(), booking.open_amounts()[2]), ((1, refunded), 5_000));
        assert!(!booking.is_listed());
        assert_eq!(booking.settle(DebtAction::WriteOffInvoice), Err(Refusal::NoDebt));
    }
}

#[test]
fn late_win_restores_the_tickets_or_refunds_them() {
    for (is_seat_taken, expected) in [(false, (2, 0)), (true, (1, 5_000))] {
        let mut booking = Booking::new(&tickets(2), 100);
        booking.report(DisputeLost, 1_000);
        if is_seat_taken {
            booking.apply(Command::Hold(fixture::hold_seats("bob", &[0]))).unwrap();
        }
        booking.report(DisputeWon, 1_000);
        assert_eq!(booking.tickets_and_refunds(), expected);
        assert!(!booking.is_listed());
    }
}

#[test]
fn owed_refund_stays_owed_less_the_chargeback() {
    for (chargeback, expected) in [(3_000, (1, 2_000)), (5_000, (1, 0)), (10_000, (0, 0))] {
        let mut booking = Booking::new(&tickets(2), 100);
        booking.report(Disputed, chargeback);
        assert_eq!(booking.cancel(&[0], Seller), 5_000);
        booking.report(DisputeLost, chargeback);
        assert_eq!(booking.tickets_and_refunds(), expected);
    }
}

#[test]
fn pending_refund_that_fails_stays_owed_less_the_chargeback() {
    for (chargeback, expected) in [(3_000, (1, 2_000)), (5_000, (1, 0)), (6_000, (0, 0))] {
        let mut booking = Booking::new(&tickets(2), 100);
        assert_eq!(booking.cancel(&[0], Seller), 5_000);
        booking.report(DisputeLost, chargeback);
        let refund = RefundId(0);
        let result = Err("disputed".to_owned());
        booking.apply(Command::SettleRefund { order: booking.id, refund, result }).unwrap();
        assert_eq!((booking.tickets_and_refunds(), booking.account().charged_back), (expected, 0));
    }
}

#[test]
fn ticket_that_the_gateway_refunded_is_not_refunded_again() {
    let mut booking = Booking::new(&tickets(2), 100);
    booking.report(Refunded, 5_000);
    assert_eq!(booking.cancel(&[0], Seller), 0);
    assert_eq!(booking.open_amounts(), [0, 5_000]);
}

#[test]
fn staff_choose_the_amount_and_the_tickets() {
    let mut booking = Booking::new(&tickets(3), 100);
    booking.cancel_for(0, Seller, 0).unwrap();
    booking.cancel_for(1, Seller, 1_200).unwrap();
    booking.refund_ticket(2, Some(500)).unwrap();
    assert_eq!(booking.open_amounts(), [5_000, 3_800, 4_500]);
    booking.refund_ticket(0, None).unwrap();
    assert_eq!(booking.tickets_and_refunds(), (1, 6_700));
    assert_eq!(booking.cancel(&[2], Buyer), 4_500);
}

#[test]
fn refund_lowers_the_ticket_and_its_tax_before_a_donation() {
    let mut booking = Booking::new(&tickets(1).donation(20_000), 100);
    booking.refund(5_000);
    assert_eq!((booking.open_amounts(), booking.account().open().tax), (vec![0, 20_000], 0));
}

#[test]
fn retained_amounts_keep_the_tax_of_their_lines() {
    let offer = tickets(4).fee(FeeScope::Ticket, 500, "0").fee_tax("19").refund(LineRefund::Retained);
    let mut booking = Booking::new(&offer, 50);
    assert_eq!((booking.cancel(&[0], Buyer), booking.cancel(&[1, 2, 3], Seller)), (2_500, 16_500));
    let lines = booking.account().lines;
    let tax =
        |item: Item| lines.iter().filter(|line| line.item == item).map(|line| line.open().tax).sum::<i64>();
    assert_eq!((tax(Item::Ticket), tax(Item::TicketFee)), (164, 80));
}

#[test]
fn chargeback_after_a_refund_leaves_no_negative_tax() {
    let mut booking = Booking::new(&tickets(1), 100);
    booking.report(Refunded, 2_000);
    booking.report(DisputeLost, 5_000);
    assert_eq!((booking.account().open().tax, booking.account().charged_back), (0, 2_000));
}

#[test]
fn unchanged_order_is_quoted_without_a_read() {
    for currency in ["EUR", "JPY", "KWD"] {
        let offer = sale(currency, &[5_010, 3_330]).tax_added("8.875").fee(FeeScope::Order, 150, "0");
        let mut booking = Booking::new(&offer.refund(LineRefund::Retained).add_on(810, 1).donation(500), 33);
        PurchaseView::new(&booking.order(), levels::TRANSACTIONS, || Err("read")).unwrap();
        assert!(booking.cancel(&[0, 1], Buyer) > 0);
    }
}

#[test]
fn extras_that_outlive_their_order_are_shown_with_the_remaining_ticket() {
    let ledger = sale("EUR", &[5_000, 5_000, 5_100]).add_on(800, 1).donation(10_000).open(100);
    let mut booking = Booking::buy(ledger, &tickets(2).add_on(800, 1).donation(10_000), levels::TRANSACTIONS);
    let new = booking.upgrade(2, 100);
    assert_eq!(booking.cancel(&[1], Buyer), 5_000);
    booking.id = new;
    let extras = booking.ledger.read(|reader| reader.inherited_extras(&booking.order())).unwrap();
    assert_eq!(extras.iter().map(|line| line.name.as_str()).collect::<Vec<_>>(), ["Program", "Roof"]);
    assert_eq!(booking.cancel(&[0], Seller), 15_900);
}

#[test]
fn impossible_refunds_change_nothing() {
    let mut booking = Booking::new(&sale("KWD", &[5_000, 5_000]), 100);
    let before = booking.order();
    for amount in [5_010, i64::MAX] {
        assert_eq!(booking.cancel_for(0, Seller, amount), Err(Refusal::RefundTooHigh { max: 5_000 }));
        assert_eq!(booking.refund_ticket(0, Some(amount)), Err(Refusal::RefundTooHigh { max: 5_000 }));
    }
    for amount in [i64::MIN, -10, 15] {
        assert!(matches!(booking.cancel_for(0, Seller, amount), Err(Refusal::Invalid(_))));
        assert!(matches!(booking.refund_ticket(0, Some(amount)), Err(Refusal::Invalid(_))));
    }
    assert_eq!(booking.refund_ticket(2, None), Err(Refusal::UnknownTicket));
    assert_eq!(booking.cancel_for(0, Buyer, 5_000), Err(Refusal::Prohibited(Prohibition::WrongParty)));
    assert_eq!(booking.order(), before);
}

#[test]
fn earlier_refund_follows_the_rules_of_the_feature_level() {
    for (level, refunds) in [(levels::ORDER_LINES, (5_000, 3_930)), (levels::TRANSACTIONS, (4_465, 4_465))] {
        let mut booking = Booking::buy(tickets(2).open(100), &tickets(2), levels::ORDER_LINES);
        // Its net amount and its tax are both even.
        booking.refund(1_070);
        booking.ledger.level = level;
        assert_eq!((booking.cancel(&[0], Seller), booking.cancel(&[1], Seller)), refunds);
    }
}

#[test]
fn late_win_for_a_converted_order_keeps_its_cancellation_fee() {
    let mut booking = Booking::buy(tickets(2).open(50), &tickets(2), levels::ORDER_LINES);
    assert_eq!(booking.cancel(&[0], Buyer), 2_500);
    booking.report(DisputeLost, 5_000);
    booking.ledger.level = levels::TRANSACTIONS;
    booking.report(DisputeWon, 5_000);
    assert_eq!((booking.tickets_and_refunds(), booking.open_amounts()), ((1, 2_500), vec![2_500, 5_000]));
}

#[test]
fn repaid_chargeback_is_not_refunded_through_the_gateway() {
    let mut booking = Booking::new(&tickets(1), 100);
    booking.scan(0);
    booking.report(DisputeLost, 5_000);
    booking.settle(DebtAction::InvoicePaid(None)).unwrap();
    booking.refund(2_000);
    let order = booking.order();
    assert!(order.refunds.iter().all(|refund| refund.task.is_none()));
    assert_eq!(order.debts().iter().map(|debt| debt.amount).collect::<Vec<_>>(), [2_000]);
}

#[test]
fn each_listed_payment_collects_and_refunds_its_own_part() {
    let booking = Booking::new(&tickets(2), 100);
    let mut state = booking.ledger.read(|reader| reader.purchase_state(booking.id)).unwrap().unwrap();
    // Without an account, the order is about to be sold.
    state.purchase.accounts.clear();
    let mut payment = state.purchase.payments.remove(0);
    payment.held = 0;
    for (tender, due) in [(Tender::Elsewhere, 3_000), (Tender::Gateway, 7_000)] {
        payment.tender = tender;
        payment.due = due;
        state.purchase.payments.push(payment);
    }
    let actor = Actor::System;
    let context = ChangeContext::new(&actor, 0);
    state = plan(state, booking.id, PurchaseChange::Sale, context).unwrap().state;
    assert!(state.purchase.payments.iter().all(|payment| payment.held == payment.due));

    let first = vec![(Payout::BankTransfer, 3_000), (Payout::Gateway, 2_000)];
    for (tickets, expected) in [([0], first), ([1], vec![(Payout::Gateway, 5_000)])] {
        let change = PurchaseChange::Cancel { tickets: &tickets, party: Seller, refund: None };
        let planned = plan(state, booking.id, change, context).unwrap();
        assert_eq!(
            Vec::from_iter(planned.refunds.iter().map(|refund| (refund.payout, refund.amount))),
            expected
        );
        state = planned.state;
    }
}
