//! Refunds, disputes, documents, personal data and recovery.

use std::ops::ControlFlow;

use marquee_ledger::accounting::documents::{DocumentCommand, DocumentPaymentMethod};
use marquee_ledger::accounting::{JournalSelection, Method};
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::command::{BuyerChange, HoldRequest, Secret};
use marquee_ledger::operations::migration::OrderImport;
use marquee_ledger::orders::order::OrderStatus::{Booked, Cancelled};
use marquee_ledger::orders::order::{GatewayRefundState, RefundId};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::pricing::promo_codes::{PromoAction, PromoCode, PromoCommand};
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::recovery::discarded::DiscardedCommand;
use marquee_ledger::recovery::lost_payments::{GatewayRefund, RecoveryCommand};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{AccountId, Command, Order, OrderId, VenueId};

use super::{DAY_MS, Shop, basket, by_transfer, performance, seat_request, terms};
use crate::accounting::documents::document_request;
use crate::fixture::{self, TestLedger, VENUE};
use crate::pricing::order_lines::sale::off;
use crate::recovery::takeover::take_over;

fn restore(shop: &mut Shop) {
    shop.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: 1 }).unwrap();
    shop.apply(Command::ReopenSales).unwrap();
}

#[test]
fn the_order_fee_is_refunded_with_the_last_ticket_and_revenue_keeps_its_payment_method() {
    let mut shop = Shop::new();
    let placed = shop.buy();
    assert_eq!(shop.cancel(placed.orders[0]), 1_000);
    assert_eq!(shop.cancel(placed.orders[1]), 2_000);
    assert_eq!(shop.statuses(&placed), [Cancelled, Cancelled, Booked]);
    assert_eq!(shop.cancel(placed.orders[2]), 3_600);
    assert_eq!(shop.returned(placed.first_order), 6_600);

    let mut methods = Vec::new();
    let scanned = shop.0.read(|reader| {
        reader.scan_journal_rows(VENUE, &JournalSelection::Numbers(1..=u64::MAX), 0, |_number, row| {
            methods.extend(row.revenue().into_iter().map(|part| part.0));
            ControlFlow::Continue(())
        })
    });
    assert_eq!(scanned.unwrap(), None);
    methods.dedup();
    assert_eq!(methods, [Method::Gateway]);
}

#[test]
fn an_exchange_keeps_the_promo_code_of_its_own_order() {
    let mut shop = Shop::new();
    let venue = Some(VenueId::from_parts(1, VENUE, 1));
    let code = PromoCode { reduction: Some(off("50")), venue, is_active: true, ..PromoCode::default() };
    let action = PromoAction::Create(Box::new(code), vec!["HALF".to_owned()]);
    let event = terms(2).event;
    shop.apply(Command::Promo(Box::new(PromoCommand { partition: VENUE, event, action }))).unwrap();
    let mut dearer = terms(2);
    dearer.starts_at_ms += 9 * DAY_MS;
    dearer.prices[0].amount = 5_000;
    shop.apply(Command::OpenPerformance { performance: performance(4), terms: dearer }).unwrap();
    let options = HoldOptions { promo_code: "HALF".to_owned(), ..HoldOptions::default() }.boxed();
    let holds = [seat_request(0, 0), HoldRequest { options, ..seat_request(2, 0) }]
        .map(|request| shop.hold(request).unwrap());
    let placed = shop.place(basket(&holds)).unwrap();
    shop.capture(&placed);

    let new = shop.exchange(placed.orders[1], seat_request(4, 0));
    assert_eq!(shop.charges(), [(new, 1_000)]);
    shop.apply(fixture::capture_command(new, 1_000)).unwrap();
    assert_eq!(shop.cancel(new), 2_500);
    assert_eq!([shop.returned(placed.first_order), shop.returned(new)], [1_500, 1_000]);
    assert_eq!(shop.statuses(&placed), [Booked, Cancelled]);
}

#[test]
fn a_dispute_covers_every_order() {
    let mut shop = Shop::new();
    let placed = shop.buy();
    shop.report(placed.first_order, 6_600, GatewayRefundState::Disputed);
    assert_eq!(shop.each(&placed, Order::is_blocked), [true; 3]);
    shop.report(placed.first_order, 6_600, GatewayRefundState::DisputeLost);
    assert_eq!(shop.statuses(&placed), [Cancelled; 3]);
    shop.report(placed.first_order, 6_600, GatewayRefundState::DisputeWon);
    assert_eq!(shop.statuses(&placed), [Booked; 3]);
    assert_eq!(shop.each(&placed, Order::is_blocked), [false; 3]);
}

#[test]
fn a_dashboard_refund_counts_toward_the_next_cancellation() {
    let mut shop = Shop::new();
    let placed = shop.buy();
    shop.report(placed.first_order, 3_000, GatewayRefundState::Refunded);
    assert_eq!(shop.cancel(placed.orders[2]), 0);
    assert_eq!(shop.each(&placed, Order::net_revenue), [1_000, 2_600, 0]);
}

#[test]
fn the_invoices_of_a_bank_transfer_add_up_to_its_open_amount() {
    let mut shop = Shop::new();
    let holds = shop.fill(0);
    let placed = shop.place(by_transfer(basket(&holds))).unwrap();
    shop.record_transfer(placed.first_order, Some(500));
    let due_at_ms = shop.order(placed.first_order).transfer_due().map(|due| due.due_at_ms);
    for (order, due) in placed.orders.iter().zip([1_000, 2_600, 2_500]) {
        let mut request = document_request(1, *order, "");
        request.tickets.truncate(1);
        shop.apply(Command::Document(DocumentCommand::Issue(Box::new(request)))).unwrap();
        let payment = shop.0.read(|reader| reader.order_documents(*order)).unwrap().remove(0).payment;
        assert_eq!(
            (payment.method, payment.amount_due, payment.due_at_ms),
            (DocumentPaymentMethod::BankTransfer, due, due_at_ms)
        );
    }
}

#[test]
fn canceling_an_order_whose_share_of_a_transfer_was_written_off_refunds_nothing() {
    let mut shop = Shop::new();
    let holds = shop.fill(0);
    let placed = shop.place(by_transfer(basket(&holds))).unwrap();
    let order = placed.first_order;
    shop.record_transfer(order, Some(3_600));
    let action = DebtAction::WriteOffInvoice;
    shop.apply(Command::SettleDebt(DebtSettlement {
        order,
        action,
        reason: String::new(),
        by: AccountId(9),
    }))
    .unwrap();
    shop.cancel_performance(2);
    assert_eq!(shop.statuses(&placed), [Booked, Booked, Cancelled]);
    assert_eq!(shop.each(&placed, Order::net_revenue), [1_000, 2_600, 0]);
    assert_eq!(shop.returned(order), 0);
}

#[test]
fn correcting_or_erasing_the_buyer_covers_every_order() {
    let mut shop = Shop::new();
    let placed = shop.buy();
    let order = placed.orders[1];
    let change = BuyerChange {
        order,
        buyer: fixture::guest_buyer("bob"),
        secret: Secret(7),
        reason: String::new(),
        by: None,
        kind: None,
    };
    shop.apply(Command::CorrectBuyer(change)).unwrap();
    assert_eq!(shop.each(&placed, |order| (order.secret, order.tickets[0].serial)), [(Secret(7), 1); 3]);
    assert_eq!(shop.each(&placed, |order| order.buyer.name.clone()), ["bob"; 3]);

    shop.wait(60 * DAY_MS);
    let erasure = Some(Erasure { scope: ErasureScope::Buyer { changes: 1 }, invoices_before_ms: 0 });
    shop.apply(Command::Anonymise { orders: vec![order], account: None, erasure }).unwrap();
    assert_eq!(shop.each(&placed, |order| order.buyer.email.clone()), [""; 3]);
}

#[test]
fn only_a_whole_basket_is_adopted_after_a_takeover() {
    let mut source = Shop::new();
    let mut owner = Shop(TestLedger { level: source.0.level, ..TestLedger::new() });
    take_over(&source.0, &mut owner.0);
    let placed = source.buy();
    let record = source.0.read(|reader| reader.purchase_state(placed.first_order)).unwrap().unwrap().purchase;
    let adoption = |ids: &[OrderId]| Command::AdoptPurchase {
        venue: VENUE,
        orders: ids
            .iter()
            .map(|id| OrderImport { order: source.order(*id), layout_version: 1, keeps_day: false })
            .collect(),
        record: Some(Box::new(record.clone())),
        rows: Vec::new(),
    };
    for count in [1, 2] {
        owner.submit(&adoption(&placed.orders[..count])).unwrap_err();
    }
    owner.submit(&adoption(&placed.orders)).unwrap();
    assert_eq!(owner.cancel(placed.orders[2]), 3_000);
}

#[test]
fn a_basket_that_a_restore_discarded_is_adopted() {
    let mut lost = Shop::new();
    let placed = lost.buy();
    lost.cancel(placed.orders[1]);
    let mut restored = Shop::new();
    restore(&mut restored);
    let changes = lost.0.read(|last| restored.0.read(|now| last.changes_missing_from(now, performance(0))));
    let record = DiscardedCommand::Record(Box::new(changes.unwrap().remove(0)));
    for command in [record, DiscardedCommand::Adopt(placed.first_order.into())] {
        restored.submit(&Command::Discarded(command)).unwrap();
    }
    assert_eq!(restored.statuses(&placed), [Booked, Cancelled, Booked]);
    assert_eq!(restored.returned(placed.first_order), 2_000);
}

#[test]
fn a_lost_refund_cancels_the_member_that_it_was_for() {
    let mut lost = Shop::new();
    let placed = lost.buy();
    lost.cancel(placed.orders[2]);
    let order = placed.first_order;
    let history = lost.0.read(|reader| reader.task_history(order, Some(RefundId(0)))).unwrap().unwrap();
    let mut restored = Shop::new();
    assert_eq!(restored.buy(), placed);
    restore(&mut restored);
    let refund = GatewayRefund {
        name: "re".to_owned(),
        key: Some((RefundId(0), 0)),
        amount: 3_000,
        has_failed: false,
        fees: 0,
        void_tickets: Some(Vec::new()),
    };
    let recovery =
        RecoveryCommand::Refunds { order, intent: format!("pi-{order}"), refunds: vec![refund], history };
    restored.submit(&Command::Recovery(Box::new(recovery))).unwrap();
    assert_eq!(restored.statuses(&placed), [Booked, Booked, Cancelled]);
    assert_eq!(restored.returned(order), 3_000);
}
