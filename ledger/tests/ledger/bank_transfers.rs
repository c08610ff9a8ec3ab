//! Online orders that are paid by bank transfer.

use std::sync::Arc;

use marquee_ledger::bank_transfer::BankTransferRefusal::{
    CapReached, NotOffered, TooManyOpenOrders, Underpaid,
};
use marquee_ledger::command::{CancellingParty, PaymentChoice};
use marquee_ledger::debts::{DebtAction, DebtKind, DebtSettlement};
use marquee_ledger::money::{Money, PostingAccount};
use marquee_ledger::order::{BANK_TRANSFER_GATEWAY, Buyer, OrderStatus, RefundId};
use marquee_ledger::pricing::{PayLater, SalesRules};
use marquee_ledger::terms::Terms;
use marquee_ledger::{AccountId, Command, Order, OrderId, Outcome, Refusal, levels};

use crate::fixture::{self, HALL, PERFORMANCE, SHOW_START_MS, START_MS, TestLedger, VENUE};

const HOUR_MS: u64 = 3_600_000;

/// Tickets cost 10.00, and five of them may await a transfer.
fn terms() -> Terms {
    let pay_later = Some(PayLater { days: 7, max_tickets: 5, instructions: "IBAN DE00".to_owned() });
    Terms {
        rules: Some(Arc::new(SalesRules { pay_later, ..SalesRules::default() })),
        ..fixture::default_terms()
    }
}

fn open_ledger() -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::ORDER_LINES;
    let layout = fixture::parse_layout("........");
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: terms() }).unwrap();
    ledger
}

fn place(ledger: &mut TestLedger, account: u128, seats: &[u32]) -> Result<OrderId, Refusal> {
    let buyer = Buyer { account: Some(AccountId(account)), ..fixture::guest_buyer("ann") };
    let payment = PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
    let outcome =
        ledger.apply_command(Command::Buy { hold: fixture::hold_seats("ann", seats), buyer, payment })?;
    let Outcome::Ordered { order, .. } = outcome else { panic!("{outcome:?}") };
    Ok(order)
}

fn settle(ledger: &mut TestLedger, order: OrderId, action: DebtAction) -> Result<Outcome, Refusal> {
    ledger.apply_command(Command::SettleDebt(DebtSettlement {
        order,
        action,
        reason: String::new(),
        by: AccountId(9),
    }))
}

fn cancel(ledger: &mut TestLedger, order: OrderId) {
    let (tickets, reason, ground) = (Vec::new(), String::new(), CancellingParty::Buyer);
    ledger.apply_command(Command::CancelTickets { order, tickets, ground, reason, by: None }).unwrap();
}

fn audited(ledger: &TestLedger, order: OrderId) -> Order {
    ledger.audit();
    ledger.read(|reader| reader.order(order)).unwrap().unwrap()
}

fn debts(order: &Order) -> Vec<(DebtKind, i64)> {
    order.debts().iter().map(|debt| (debt.kind, debt.amount)).collect()
}

#[test]
fn recording_the_payment_books_the_seats_and_refunds_are_debts() {
    let mut ledger = open_ledger();
    let id = place(&mut ledger, 1, &[0, 1]).unwrap();
    let order = audited(&ledger, id);
    let due = order.transfer_due().unwrap();
    assert_eq!((due.due_at_ms, due.instructions), (SHOW_START_MS - 48 * HOUR_MS, "IBAN DE00"));
    assert_eq!(order.charge_task, None);
    assert_eq!(ledger.read(|reader| reader.open_balances(VENUE, None, 9)).unwrap().len(), 1);
    assert_eq!(ledger.apply_command(fixture::capture_command(id, 2_000)), Err(Refusal::UnknownOrder));

    let underpaid = Underpaid(Money { amount: 2_000, currency: order.currency });
    assert_eq!(settle(&mut ledger, id, DebtAction::InvoicePaid(Some(1_999))), Err(underpaid.into()));
    settle(&mut ledger, id, DebtAction::InvoicePaid(Some(2_050))).unwrap();
    assert_eq!(settle(&mut ledger, id, DebtAction::InvoicePaid(None)), Err(Refusal::NoDebt));
    let order = audited(&ledger, id);
    assert_eq!((order.status, order.balance(PostingAccount::Bank)), (OrderStatus::Booked, 2_050));

    cancel(&mut ledger, id);
    assert_eq!(debts(&audited(&ledger, id)), [(DebtKind::Manual, 50), (DebtKind::Manual, 2_000)]);
    for refund in [0, 1] {
        settle(&mut ledger, id, DebtAction::PaidOtherwise(RefundId(refund))).unwrap();
    }
    assert_eq!(audited(&ledger, id).balance(PostingAccount::Bank), 0);
    assert!(ledger.read(|reader| reader.open_balances(VENUE, None, 9)).unwrap().is_empty());
}

#[test]
fn open_transfers_are_limited_per_account_and_performance() {
    let mut ledger = open_ledger();
    let orders = [0, 1, 2].map(|seat| place(&mut ledger, 1, &[seat]).unwrap());
    assert_eq!(place(&mut ledger, 1, &[3]), Err(TooManyOpenOrders.into()));
    assert_eq!(place(&mut ledger, 2, &[3, 4, 5]), Err(CapReached.into()));
    cancel(&mut ledger, orders[0]);
    assert!(audited(&ledger, orders[0]).has_missed_transfer());
    place(&mut ledger, 1, &[0, 3, 4]).unwrap();
    ledger.now_ms = SHOW_START_MS - 71 * HOUR_MS;
    assert_eq!(place(&mut ledger, 2, &[7]), Err(NotOffered.into()));
}

#[test]
fn a_payment_after_expiry_books_free_seats_and_is_otherwise_owed() {
    let mut ledger = open_ledger();
    let [first, second] = [0, 1].map(|seat| place(&mut ledger, 1, &[seat]).unwrap());
    ledger.now_ms = SHOW_START_MS - 48 * HOUR_MS;
    ledger.apply_command(Command::ExpireHolds { limit: 10 }).unwrap();
    assert!(audited(&ledger, first).has_missed_transfer());
    ledger.apply_command(Command::Hold(fixture::hold_seats("bob", &[1]))).unwrap();
    for order in [first, second] {
        settle(&mut ledger, order, DebtAction::InvoicePaid(None)).unwrap();
    }
    assert_eq!(audited(&ledger, first).status, OrderStatus::Booked);
    let second = audited(&ledger, second);
    assert_eq!((second.status, debts(&second)), (OrderStatus::Unfulfilled, vec![(DebtKind::Manual, 1_000)]));
}

#[test]
fn an_earlier_start_moves_the_due_date_and_a_cancellation_ends_the_order() {
    let mut ledger = open_ledger();
    let id = place(&mut ledger, 1, &[0]).unwrap();
    let starts_at_ms = START_MS + 80 * HOUR_MS;
    let terms = Terms { starts_at_ms, on_sale_until_ms: starts_at_ms, ..terms() };
    ledger
        .apply_command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: false })
        .unwrap();
    let order = audited(&ledger, id);
    let hold = ledger.read(|reader| reader.hold(order.hold)).unwrap().unwrap();
    assert_eq!([hold.expires_at_ms, order.transfer_due().unwrap().due_at_ms], [START_MS + 32 * HOUR_MS; 2]);
    ledger
        .apply_command(Command::CancelPerformance { performance: PERFORMANCE, reason: "Ill".to_owned() })
        .unwrap();
    assert!(audited(&ledger, id).has_missed_transfer());
}
