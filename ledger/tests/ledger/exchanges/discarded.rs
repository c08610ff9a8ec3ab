//! Adopting the changes that a restore discarded.

use marquee_ledger::checkout::order_input::{NewOrder, OrderSeats};
use marquee_ledger::command::{CancellingParty, PaymentChoice};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::contact_records::{ContactCorrection, CustomerRecord};
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer, GatewayRefundState, RefundId};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement, UNCONFIRMED_REFUND};
use marquee_ledger::pricing::{PayLater, SalesRules};
use marquee_ledger::recovery::discarded::{Difference, DiscardedChange, DiscardedCommand, DiscardedRefusal};
use marquee_ledger::recovery::lost_payments::GatewayRefund;
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, levels};

use super::{LATER, Theater, exchange_rules, request, terms_with};
use crate::fixture::{self, PERFORMANCE};

/// Returns the discarded and the restored ledger, and an order for seats 0 and 1 that both have.
pub(super) fn histories() -> (Theater, Theater, OrderId) {
    let pay_later = Some(PayLater { days: 7, max_tickets: 5, instructions: "IBAN DE00".to_owned() });
    let terms = terms_with(SalesRules { pay_later, ..exchange_rules() });
    let mut lost = Theater::with_terms(terms.clone());
    let mut restored = Theater::with_terms(terms);
    lost.0.level = levels::TRANSACTIONS;
    restored.0.level = levels::TRANSACTIONS;
    let known = lost.buy(&[0, 1]);
    assert_eq!(restored.buy(&[0, 1]), known);
    restored.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: 1 }).unwrap();
    restored.apply(Command::ReopenSales).unwrap();
    (lost, restored, known)
}

impl Theater {
    pub(super) fn record_changes_of(&mut self, lost: &Self) {
        let changes =
            lost.0.read(|last| self.0.read(|restored| last.changes_missing_from(restored, PERFORMANCE)));
        for change in changes.unwrap() {
            let command = Command::Discarded(DiscardedCommand::Record(Box::new(change)));
            self.0.submit(None, &command).unwrap();
        }
    }

    pub(super) fn adopt_change(&mut self, first_order: OrderId) -> Result<(), Refusal> {
        let command = Command::Discarded(DiscardedCommand::Adopt(first_order.into()));
        let result = self.0.submit(None, &command);
        self.0.audit();
        result.map(drop)
    }

    fn open_differences(&self) -> Vec<Difference> {
        let changes = self.0.read(|reader| reader.discarded_changes(None, 9)).unwrap();
        changes.into_iter().flat_map(|change| change.differences).collect()
    }
}

#[test]
fn an_exchange_is_adopted_once_its_seats_are_free() {
    let (mut lost, mut restored, known) = histories();
    let new = lost.exchange(request(known, PERFORMANCE, &[10, 11]));
    restored.record_changes_of(&lost);
    let rival = restored.buy(&[10]);
    assert_eq!(restored.adopt_change(known), Err(Refusal::Discarded(DiscardedRefusal::SeatUnavailable)));
    assert_eq!(restored.open_differences(), [Difference::Order, Difference::Payment]);
    restored.cancel(rival, &[], CancellingParty::Seller);
    restored.adopt_change(known).unwrap();
    assert_eq!(restored.valid([known, new]), [0, 2]);
    assert!(restored.open_differences().is_empty());
    restored.cancel(new, &[], CancellingParty::Seller);
    assert_eq!(restored.sent([known, new]), [2_000, 2_000]);
}

#[test]
fn a_purchase_that_was_refunded_since_the_restore_is_not_adopted() {
    let (mut lost, mut restored, known) = histories();
    lost.exchange(request(known, LATER, &[0, 1]));
    restored.record_changes_of(&lost);
    restored.cancel(known, &[0], CancellingParty::Seller);
    assert_eq!(restored.adopt_change(known), Err(Refusal::Discarded(DiscardedRefusal::ChangedSinceRestore)));
}

#[test]
fn a_refund_in_flight_keeps_its_key_and_replaces_the_one_from_the_gateway() {
    let (mut lost, mut restored, known) = histories();
    lost.cancel(known, &[0], CancellingParty::Seller);
    lost.cancel(known, &[1], CancellingParty::Seller);
    restored.record_changes_of(&lost);
    let name = "re_1".to_owned();
    let void_tickets = Some(vec![0]);
    let refunds = vec![GatewayRefund {
        name,
        key: Some((RefundId(0), 0)),
        amount: 1_000,
        has_failed: false,
        fees: 0,
        void_tickets,
    }];
    restored.apply(Command::RecoverRefunds { order: known, intent: format!("pi-{known}"), refunds }).unwrap();
    restored.adopt_change(known).unwrap();
    let refunds = restored.order(known).refunds;
    assert_eq!(Vec::from_iter(refunds.iter().map(|refund| (refund.amount, refund.epoch))), [(1_000, 0); 2]);
}

#[test]
fn an_erasure_after_the_restore_reaches_the_discarded_version() {
    let (mut lost, mut restored, known) = histories();
    let new = lost.exchange(request(known, LATER, &[0, 1]));
    restored.record_changes_of(&lost);
    restored.apply(Command::Anonymise { orders: vec![known], account: None, erasure: None }).unwrap();
    restored.adopt_change(known).unwrap();
    assert_eq!([known, new].map(|id| restored.order(id).buyer.email), ["", ""]);
}

#[test]
fn an_order_extension_is_adopted_and_erased() {
    let (mut lost, mut restored, _known) = histories();
    lost.0.level = levels::ORDER_SUPPLEMENTS;
    restored.0.level = levels::ORDER_SUPPLEMENTS;
    let seats = OrderSeats::New { request: Box::new(fixture::hold_seats("bob", &[5])), pass: None };
    let mut placement = NewOrder::new(seats, fixture::guest_buyer("bob"), fixture::sandbox_payment());
    let email = placement.buyer.email.clone();
    placement.supplement.taken_by = Some(email.clone());
    let placed = lost.0.submit(None, &Command::Order(Box::new(placement)));
    let Ok(Outcome::Ordered { order, .. }) = placed else { panic!("{placed:?}") };
    lost.capture(order);
    restored.record_changes_of(&lost);
    restored.adopt_change(order).unwrap();
    let taken_by =
        |theater: &Theater| theater.0.read(|reader| reader.order_supplement(order)).unwrap().taken_by;
    assert_eq!(taken_by(&restored), Some(email));
    restored.apply(Command::Anonymise { orders: vec![order], account: None, erasure: None }).unwrap();
    assert_eq!(taken_by(&restored).as_deref(), Some(""));
}

#[test]
fn contact_details_are_adopted_unless_their_buyer_was_erased() {
    for is_erased in [false, true] {
        let (mut lost, mut restored, known) = histories();
        lost.0.level = levels::CONTACT_DETAILS;
        restored.0.level = levels::CONTACT_DETAILS;
        let input = ContactInput::filled("555", "", "");
        let records = vec![CustomerRecord::Order(known)];
        let correction =
            ContactCorrection::new(known.partition(), records, lost.order(known).buyer.email, input);
        lost.0.submit(None, &Command::CorrectContact(Box::new(correction))).unwrap();
        let new = lost.exchange(request(known, LATER, &[0, 1]));
        restored.record_changes_of(&lost);
        if is_erased {
            restored.apply(Command::Anonymise { orders: vec![known], account: None, erasure: None }).unwrap();
        }
        restored.adopt_change(known).unwrap();
        let phone = |id| restored.0.read(|reader| reader.order_supplement(id)).unwrap().contact.phone.text;
        assert_eq!([known, new].map(phone), [if is_erased { "" } else { "555" }; 2]);
    }
}

#[test]
fn a_bank_transfer_is_adopted_with_its_hold_and_then_with_its_payment() {
    let (mut lost, mut restored, _known) = histories();
    let buyer = Buyer { account: Some(AccountId(7)), ..fixture::guest_buyer("bob") };
    let payment = PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
    let ordered = lost.apply(Command::Buy { hold: fixture::hold_seats("bob", &[5]), buyer, payment });
    let Ok(Outcome::Ordered { order, .. }) = ordered else { panic!("{ordered:?}") };
    restored.record_changes_of(&lost);
    restored.adopt_change(order).unwrap();
    assert!(restored.order(order).awaits_transfer());
    let rows = |theater: &Theater| theater.0.read(|reader| reader.order_rows(order)).unwrap();
    assert_eq!(rows(&restored), rows(&lost));

    let payment = DebtSettlement {
        order,
        action: DebtAction::InvoicePaid(None),
        reason: String::new(),
        by: AccountId(9),
    };
    lost.apply(Command::SettleDebt(payment)).unwrap();
    restored.record_changes_of(&lost);
    assert_eq!(restored.open_differences(), [Difference::Payment]);
    restored.adopt_change(order).unwrap();
    assert_eq!(restored.valid([order]), [1]);
}

#[test]
fn purchases_that_took_each_others_seats_are_adopted_together() {
    let (mut lost, mut restored, first) = histories();
    let second = lost.buy(&[2, 3]);
    restored.record_changes_of(&lost);
    restored.adopt_change(second).unwrap();
    let interim = lost.exchange(request(first, PERFORMANCE, &[4, 5]));
    let new_second = lost.exchange(request(second, PERFORMANCE, &[0, 1]));
    let new_first = lost.exchange(request(interim, PERFORMANCE, &[2, 3]));
    restored.record_changes_of(&lost);
    for order in [first, second] {
        assert_eq!(restored.adopt_change(order), Err(Refusal::Discarded(DiscardedRefusal::SeatUnavailable)));
    }
    let command = DiscardedCommand::AdoptWith(first.into(), vec![first.into(), second.into()]);
    restored.0.submit(None, &Command::Discarded(command)).unwrap();
    restored.0.audit();
    assert_eq!(restored.valid([first, second, new_first, new_second]), [0, 0, 2, 2]);
    assert!(restored.open_differences().is_empty());
}

#[test]
fn an_unreadable_log_is_an_open_difference() {
    let (_lost, mut restored, known) = histories();
    let command = DiscardedCommand::Record(Box::new(DiscardedChange::unreadable_log(known.partition())));
    restored.0.submit(None, &Command::Discarded(command)).unwrap();
    assert_eq!(restored.open_differences(), [Difference::UnreadableLog]);
}

#[test]
fn the_late_failure_of_a_paid_refund_is_adopted() {
    let mut lost = Theater::at_level_15(fixture::default_terms());
    let mut restored = Theater::at_level_15(fixture::default_terms());
    let settle = |order, result| Command::SettleRefund { order, refund: RefundId(0), result };
    let [order, _same] = [&mut lost, &mut restored].map(|theater| {
        let order = theater.buy(&[0]);
        theater.cancel(order, &[], CancellingParty::Seller);
        theater.apply(settle(order, Ok(()))).unwrap();
        order
    });
    lost.apply(settle(order, Err("account closed".to_owned()))).unwrap();
    restored.record_changes_of(&lost);
    restored.adopt_change(order).unwrap();
    assert_eq!(restored.order(order).debts()[0].amount, 1_000);
}

#[test]
fn a_refund_that_was_written_off_is_listed() {
    let (mut lost, mut restored, order) = histories();
    lost.apply(Command::RefundOrder { order, amount: Some(300), reason: String::new(), by: None }).unwrap();
    lost.apply(Command::SettleRefund { order, refund: RefundId(0), result: Err("declined".to_owned()) })
        .unwrap();
    let action = DebtAction::WriteOff(RefundId(0));
    let by = AccountId(9);
    lost.apply(Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by })).unwrap();
    restored.record_changes_of(&lost);
    assert_eq!(restored.open_differences(), [Difference::Payment]);
}

#[test]
fn a_partner_gives_up_the_seats_of_its_restored_hold() {
    let [mut lost, mut restored] = [(); 2].map(|()| Theater::new());
    let [(partner, pending), _same] = [&mut lost, &mut restored].map(|theater| {
        theater.0.level = levels::BOUNDED_WORK;
        let partner = theater.buy(&[0]);
        (partner, theater.start(request(partner, PERFORMANCE, &[10])))
    });
    restored.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: 1 }).unwrap();
    lost.capture(pending);
    lost.cancel(pending, &[], CancellingParty::Seller);
    let order = lost.buy(&[10]);
    restored.record_changes_of(&lost);
    let command = DiscardedCommand::AdoptWith(order.into(), vec![partner.into()]);
    restored.0.submit(None, &Command::Discarded(command)).unwrap();
    restored.0.audit();
    assert_eq!(restored.valid([partner, pending, order]), [0, 0, 1]);
}

#[test]
fn the_late_success_of_a_dropped_refund_is_adopted() {
    let [mut lost, mut restored] = [(); 2].map(|()| Theater::new());
    let settle = |order, result| Command::SettleRefund { order, refund: RefundId(0), result };
    let [order, _same] = [&mut lost, &mut restored].map(|theater| {
        theater.0.level = levels::REFUND_RECOVERY;
        let order = theater.buy(&[0, 1]);
        theater.cancel(order, &[0], CancellingParty::Seller);
        theater.apply(settle(order, Err(UNCONFIRMED_REFUND.to_owned()))).unwrap();
        theater.report(order, 300, GatewayRefundState::Refunded);
        order
    });
    restored.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: 1 }).unwrap();
    lost.apply(settle(order, Ok(()))).unwrap();
    restored.record_changes_of(&lost);
    restored.adopt_change(order).unwrap();
    assert_eq!(restored.order(order).debts(), []);
}
