//! Promo codes: limits, late payments, presales, held-back seats and copies. The audit runs after every command.

mod benefits;

use std::sync::Arc;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::input::{HoldOptions, Repricing};
use marquee_ledger::command::{
    BestAvailable, CancellingParty, HoldRequest, PaymentChoice, PlacedHold, Selection,
};
use marquee_ledger::operations::migration::OrderImport;
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, OrderStatus};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::pricing::promo_codes::{
    CodeChange, CodeUsage, PromoAction, PromoCode, PromoCommand, PromoRefusal, UnlimitedCodes,
};
use marquee_ledger::pricing::{PayLater, Percent, Reduction, SalesRules};
use marquee_ledger::waiting_room::{RoomCommand, RoomSettings};
use marquee_ledger::{AccountId, Command, HoldId, OrderId, Outcome, Refusal, VenueId, levels};

use crate::fixture::{self, HALL, PERFORMANCE, START_MS, TestLedger, VENUE};

fn open(terms: Terms, code: PromoCode) -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::TRANSACTIONS;
    let layout = fixture::parse_layout("..... .....");
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    manage(&mut ledger, PromoAction::Create(Box::new(code), vec!["HALF".to_owned()])).unwrap();
    ledger
}

fn half_off() -> PromoCode {
    let reduction = Reduction::Percent(Percent(500_000));
    let venue = VenueId::from_parts(1, VENUE, 1);
    PromoCode { reduction: Some(reduction), venue: Some(venue), is_active: true, ..PromoCode::default() }
}

fn with_max_uses(max: u32) -> TestLedger {
    open(fixture::default_terms(), PromoCode { max_uses: Some(max), ..half_off() })
}

fn apply(ledger: &mut TestLedger, command: Command) -> Result<Outcome, Refusal> {
    let result = ledger.apply_command(command);
    ledger.audit();
    result
}

fn manage(ledger: &mut TestLedger, action: PromoAction) -> Result<Outcome, Refusal> {
    let event = fixture::default_terms().event;
    apply(ledger, Command::Promo(Box::new(PromoCommand { partition: VENUE, event, action })))
}

fn options(code: &str) -> HoldOptions {
    HoldOptions { promo_code: code.to_owned(), ..HoldOptions::default() }
}

fn request(code: &str, selection: Selection) -> HoldRequest {
    HoldRequest { options: options(code).boxed(), ..fixture::hold_request("ann", selection) }
}

fn adults(seats: &[u32]) -> Selection {
    Selection::Seats(seats.iter().map(|seat| (*seat, 0)).collect())
}

fn hold(ledger: &mut TestLedger, code: &str, selection: Selection) -> Result<PlacedHold, Refusal> {
    let Outcome::Held(held) = apply(ledger, Command::Hold(request(code, selection)))? else { panic!() };
    Ok(held)
}

fn reprice(ledger: &mut TestLedger, hold: HoldId, code: &str) -> Result<Outcome, Refusal> {
    let repricing =
        Repricing { hold, secret: fixture::secret_for("ann"), concessions: None, options: options(code) };
    apply(ledger, Command::Reprice(Box::new(repricing)))
}

fn buy(ledger: &mut TestLedger, seats: &[u32]) -> OrderId {
    let hold = request("half", adults(seats));
    let buyer = fixture::guest_buyer("ann");
    let bought = apply(ledger, Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    order
}

fn expire_holds(ledger: &mut TestLedger) {
    ledger.now_ms += 3_600_000;
    apply(ledger, Command::ExpireHolds { limit: 10 }).unwrap();
}

fn usage(ledger: &TestLedger) -> CodeUsage {
    ledger.read(|reader| reader.code_usage(VENUE, fixture::default_terms().event, "HALF")).unwrap()
}

#[test]
fn below_level_15_a_hold_needs_a_use_per_ticket_and_a_cancellation_returns_none() {
    let mut ledger = with_max_uses(3);
    ledger.level = levels::ORDER_LINES;
    let first = hold(&mut ledger, " Half ", adults(&[0, 1])).unwrap();
    assert_eq!(first.total.amount, 1_000);
    assert_eq!(hold(&mut ledger, "HALF", adults(&[2, 3])), Err(PromoRefusal::UsedUp(1).into()));
    reprice(&mut ledger, first.hold, "HALF").unwrap();
    reprice(&mut ledger, first.hold, "").unwrap();
    let order = buy(&mut ledger, &[2, 3]);
    assert_eq!(reprice(&mut ledger, first.hold, "HALF"), Err(PromoRefusal::UsedUp(1).into()));
    apply(&mut ledger, fixture::capture_command(order, 1_000)).unwrap();
    let ground = CancellingParty::Seller;
    let reason = String::new();
    apply(&mut ledger, Command::CancelTickets { order, tickets: Vec::new(), ground, reason, by: None })
        .unwrap();
    hold(&mut ledger, "HALF", adults(&[4])).unwrap();
    expire_holds(&mut ledger);
    assert_eq!(usage(&ledger), CodeUsage { used: 2, used_discount: 1_000, ..CodeUsage::default() });
}

#[test]
fn budget_period_and_currency_are_enforced() {
    let terms = fixture::default_terms();
    let currency = Some(terms.currency);
    let valid_until_ms = Some(START_MS + 1_000);
    let code = PromoCode { budget: Some(1_200), currency, valid_until_ms, ..half_off() };
    let mut ledger = open(terms.clone(), code.clone());
    let held = hold(&mut ledger, "HALF", adults(&[0, 1])).unwrap();
    assert_eq!(hold(&mut ledger, "HALF", adults(&[2])), Err(PromoRefusal::OverBudget.into()));
    ledger.now_ms += 1_000;
    assert_eq!(hold(&mut ledger, "HALF", adults(&[2])), Err(PromoRefusal::Unknown.into()));
    reprice(&mut ledger, held.hold, "HALF").unwrap();

    let euro = "EUR".parse().unwrap();
    let mut ledger = open(terms, PromoCode { currency: Some(euro), ..code });
    assert_eq!(hold(&mut ledger, "HALF", adults(&[0])), Err(PromoRefusal::OtherCurrency(euro).into()));
}

#[test]
fn late_payment_takes_the_uses_again_or_is_refunded_and_a_restored_order_overruns() {
    let mut ledger = with_max_uses(1);
    let first = buy(&mut ledger, &[0]);
    expire_holds(&mut ledger);
    let second = buy(&mut ledger, &[1]);
    expire_holds(&mut ledger);
    for (order, status) in [(second, OrderStatus::Booked), (first, OrderStatus::Unfulfilled)] {
        assert_eq!(apply(&mut ledger, fixture::capture_command(order, 500)), Ok(Outcome::Settled { status }));
    }

    let mut diverged = with_max_uses(1);
    let lost = buy(&mut diverged, &[5]);
    let mut ledger = with_max_uses(1);
    hold(&mut ledger, "HALF", adults(&[0])).unwrap();
    apply(&mut diverged, fixture::capture_command(lost, 500)).unwrap();
    let order = diverged.read(|reader| reader.order(lost)).unwrap().unwrap();
    apply(&mut ledger, Command::Restore(Box::new(OrderImport { order, layout_version: 1, keeps_day: true })))
        .unwrap();
    assert_eq!(PromoCode { max_uses: Some(1), ..half_off() }.overrun(usage(&ledger)), (1, 0));
}

#[test]
fn presale_skips_the_waiting_room_and_keeps_its_code() {
    let presale_ms = START_MS + 1_000;
    let on_sale_from_ms = START_MS + 60_000;
    let rules = SalesRules { hidden_concessions: vec![1], ..SalesRules::default() };
    let terms = Terms { on_sale_from_ms, rules: Some(Arc::new(rules)), ..fixture::default_terms() };
    let concessions = vec!["child".to_owned()];
    let mut ledger = open(terms, PromoCode { presale_from_ms: Some(presale_ms), concessions, ..half_off() });
    let settings = RoomSettings { admissions_per_minute: None, require_account: false };
    let room = RoomCommand::Schedule { settings, shared_with: None, seed: fixture::secret_for("seed") };
    apply(&mut ledger, Command::Room(PERFORMANCE, Box::new(room))).unwrap();
    let child = |seat| Selection::Seats(vec![(seat, 1)]);
    assert_eq!(hold(&mut ledger, "HALF", child(0)), Err(Refusal::NotOnSaleYet { from_ms: presale_ms }));
    ledger.now_ms = presale_ms;
    assert_eq!(hold(&mut ledger, "", child(0)), Err(Refusal::NotOnSaleYet { from_ms: on_sale_from_ms }));
    let mixed = Selection::Seats(vec![(0, 1), (1, 0)]);
    assert_eq!(hold(&mut ledger, "HALF", mixed), Err(PromoRefusal::NotCovered.into()));
    assert_eq!(hold(&mut ledger, "HALF", child(0)).unwrap().total.amount, 250);
    ledger.now_ms = on_sale_from_ms;
    assert_eq!(hold(&mut ledger, "HALF", child(1)), Err(Refusal::PassRequired));
    assert_eq!(hold(&mut ledger, "", child(1)), Err(Refusal::UnknownPrice));
}

#[test]
fn held_back_seats_return_to_their_kill_unless_they_are_booked() {
    let mut ledger =
        open(fixture::default_terms(), PromoCode { kill_reason: Some("press".to_owned()), ..half_off() });
    for (seats, reason) in [(vec![6, 7], "Press"), (vec![8], "Camera")] {
        apply(&mut ledger, Command::Kill { performance: PERFORMANCE, seats, reason: reason.to_owned() })
            .unwrap();
    }
    let kills = |ledger: &TestLedger| ledger.read(|reader| reader.killed_seats(PERFORMANCE)).unwrap();
    let before = kills(&ledger);
    assert_eq!(hold(&mut ledger, "HALF", adults(&[7, 8])), Err(Refusal::SeatsTaken { seats: vec![8] }));
    let best = BestAvailable { concessions: vec![0, 0], section: None, category: None, accessible: false };
    let held = hold(&mut ledger, "HALF", Selection::BestAvailable(best)).unwrap();
    assert_eq!(kills(&ledger), before[1..]);
    assert_eq!(reprice(&mut ledger, held.hold, ""), Err(PromoRefusal::Required.into()));
    expire_holds(&mut ledger);
    assert_eq!(kills(&ledger), before);
    let order = buy(&mut ledger, &[5, 6]);
    apply(&mut ledger, fixture::capture_command(order, 1_000)).unwrap();
    assert_eq!(kills(&ledger)[0].seats, [7]);
}

#[test]
fn only_a_newer_copy_replaces_the_unlimited_codes() {
    let mut ledger = open(fixture::default_terms(), half_off());
    let again =
        PromoAction::Create(Box::new(PromoCode { max_uses: Some(1), ..half_off() }), vec!["HALF".to_owned()]);
    assert_eq!(manage(&mut ledger, again), Err(PromoRefusal::Duplicate("HALF".to_owned()).into()));
    let active = ledger.read(|reader| reader.unlimited_codes(VENUE, fixture::default_terms().event)).unwrap();
    let change = CodeChange::SetActive(false);
    manage(&mut ledger, PromoAction::Change { code: "HALF".to_owned(), is_limited: false, change }).unwrap();
    manage(&mut ledger, PromoAction::Copy(active.clone())).unwrap();
    assert_eq!(hold(&mut ledger, "HALF", adults(&[0])), Err(PromoRefusal::Unknown.into()));
    manage(&mut ledger, PromoAction::Copy(UnlimitedCodes { revision: active.revision + 2, ..active }))
        .unwrap();
    hold(&mut ledger, "HALF", adults(&[0])).unwrap();
}

#[test]
fn only_a_recorded_bank_transfer_keeps_its_uses() {
    let pay_later = Some(PayLater { days: 7, max_tickets: 5, instructions: "IBAN DE00".to_owned() });
    let rules = Some(Arc::new(SalesRules { pay_later, ..SalesRules::default() }));
    let mut ledger =
        open(Terms { rules, ..fixture::default_terms() }, PromoCode { max_uses: Some(3), ..half_off() });
    let [paid, withdrawn, _unpaid] = [0, 1, 2].map(|seat| {
        let hold = request("half", adults(&[seat]));
        let buyer = fixture::guest_buyer("ann");
        let payment =
            PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
        let bought = apply(&mut ledger, Command::Buy { hold, buyer, payment });
        let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
        order
    });
    let action = DebtAction::InvoicePaid(None);
    let settlement = DebtSettlement { order: paid, action, reason: String::new(), by: AccountId(9) };
    apply(&mut ledger, Command::SettleDebt(settlement)).unwrap();
    let tickets = Vec::new();
    let reason = String::new();
    let ground = CancellingParty::Buyer;
    apply(&mut ledger, Command::CancelTickets { order: withdrawn, tickets, ground, reason, by: None })
        .unwrap();
    assert_eq!(hold(&mut ledger, "HALF", adults(&[3, 4])).unwrap().total.amount, 1_500);
    // The audit compares the counters with the remaining holds and the booked orders.
    apply(&mut ledger, Command::CancelPerformance { performance: PERFORMANCE, reason: "Ill".to_owned() })
        .unwrap();
}

#[test]
fn a_code_beyond_ascii_needs_its_level_even_as_a_copy() {
    let mut ledger = with_max_uses(3);
    let create = || PromoAction::Create(Box::new(half_off()), vec!["25%OFF".to_owned()]);
    assert!(manage(&mut ledger, create()).is_err());
    let codes = vec![PromoCode { code: "FRÜHLING".to_owned(), ..half_off() }];
    manage(&mut ledger, PromoAction::Copy(UnlimitedCodes { revision: 1, codes })).unwrap();
    assert_eq!(hold(&mut ledger, "FRÜHLING", adults(&[0])), Err(PromoRefusal::Unknown.into()));

    ledger.level = levels::UNICODE_CODES;
    manage(&mut ledger, create()).unwrap();
    let held = hold(&mut ledger, "FRÜHLING", adults(&[0])).unwrap();
    assert_eq!(held.total.amount, 500);
    reprice(&mut ledger, held.hold, "25%off").unwrap();
}
