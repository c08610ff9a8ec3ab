//! The accounting journal: tax on cancellations and goodwill, older orders, periods, time ranges and rollbacks.

use std::ops::ControlFlow;
use std::sync::Arc;

use marquee_ledger::accounting::{JournalSelection, PeriodClosing, sequence_start};
use marquee_ledger::command::CancellingParty;
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::orders::purchase::{PurchasePart, TillMethod, TillPayment};
use marquee_ledger::pricing::{Fee, FeeScope, LineRefund, Percent, SalesRules, Tax, TaxRounding};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{AccountId, Command, OrderId, OrganizationId, Outcome, Refusal, VenueId, levels};
use marquee_schema::Level;

use crate::fixture::{self, HALL, PERFORMANCE, START_MS, TestLedger, VENUE};

const DAY_MS: u64 = 86_400_000;

fn on_sale(level: Level, rules: Option<SalesRules>) -> TestLedger {
    let mut stage = TestLedger::new();
    stage.level = level;
    let layout = fixture::parse_layout("..........");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let mut terms = fixture::default_terms();
    terms.rules = rules.map(Arc::new);
    terms.refund.share_basis_points = 5_000;
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    stage
}

fn buy(stage: &mut TestLedger, seat: u32) -> OrderId {
    let hold = fixture::hold_seats("ann", &[seat]);
    let buyer = fixture::guest_buyer("ann");
    let bought = stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
    let Ok(Outcome::Ordered { order, total, .. }) = bought else { panic!("{bought:?}") };
    stage.apply_command(fixture::capture_command(order, total.amount)).unwrap();
    order
}

fn refund(stage: &mut TestLedger, order: OrderId, amount: i64) {
    let command = Command::RefundOrder { order, amount: Some(amount), reason: String::new(), by: None };
    stage.apply_command(command).unwrap();
}

fn close(stage: &mut TestLedger, last_entry: u64) -> Result<Outcome, Refusal> {
    let venue = VenueId::from_parts(0, VENUE, 0);
    let time_zone = "UTC".to_owned();
    let closing = PeriodClosing { venue, last_entry, until_ms: 0, time_zone, by: AccountId(1) };
    stage.apply_command(Command::ClosePeriod(Box::new(closing)))
}

/// Audits the ledger, and returns each selected entry as its number and lines.
fn entries(stage: &TestLedger, selection: &JournalSelection) -> Vec<(u64, String)> {
    stage.audit();
    let mut found = Vec::new();
    let next = stage.read(|ledger| {
        ledger.scan_journal(VENUE, selection, 0, |number, entry| {
            let lines = entry.lines.iter();
            let lines =
                lines.map(|line| format!("{} {} {}", line.account.name(), line.tax.name(), line.amount));
            found.push((number, lines.collect::<Vec<_>>().join(", ").replace(" none", "")));
            ControlFlow::Continue(())
        })
    });
    assert_eq!(next.unwrap(), None);
    found
}

fn all_lines(stage: &TestLedger) -> Vec<String> {
    entries(stage, &JournalSelection::Numbers(0..=u64::MAX)).into_iter().map(|entry| entry.1).collect()
}

fn numbers(stage: &TestLedger, from_ms: u64, until_ms: u64) -> Vec<u64> {
    entries(stage, &JournalSelection::Time(from_ms..until_ms)).into_iter().map(|entry| entry.0).collect()
}

#[test]
fn retained_amounts_keep_their_tax_and_goodwill_reduces_it() {
    let fee = Fee {
        name: "Service".to_owned(),
        scope: FeeScope::Order,
        fixed: 119,
        percent: Percent(0),
        is_grossed_up: false,
        tax_rate: Some(Percent(190_000)),
        refund: LineRefund::Retained,
        is_online_only: false,
    };
    let tax = Tax { rate: Percent(70_000), is_included: true, rounding: TaxRounding::Line };
    let rules = SalesRules { tax: Some(tax), fees: vec![fee], ..SalesRules::default() };
    let mut stage = on_sale(levels::ORDER_LINES, Some(rules));
    let order = buy(&mut stage, 0);
    let tickets = Vec::new();
    let ground = CancellingParty::Buyer;
    let reason = String::new();
    stage.apply_command(Command::CancelTickets { order, tickets, ground, reason, by: None }).unwrap();
    stage.apply_command(Command::SettleRefund { order, refund: RefundId(0), result: Ok(()) }).unwrap();
    let order = buy(&mut stage, 1);
    refund(&mut stage, order, 200);
    let sale = "gateway 1119, tickets 7 -935, booking_fees 19 -100, tax 7 -65, tax 19 -19";
    assert_eq!(
        all_lines(&stage),
        [
            sale,
            // The whole fee and half of the ticket are retained, so only the other half's tax is reversed.
            "tickets 7 935, booking_fees 19 100, cancellation_fees 7 -467, cancellation_fees 19 -100, tax 7 32, \
             refunds_owed -500",
            "gateway -500, refunds_owed 500",
            sale,
            // 200 divides into 179 for the ticket and 21 for the fee.
            "goodwill 7 167, goodwill 19 18, tax 7 12, tax 19 3, refunds_owed -200",
        ]
    );
}

#[test]
fn older_order_contributes_only_its_later_movements() {
    let mut stage = on_sale(levels::ORGANIZATIONS, None);
    let order = buy(&mut stage, 0);
    assert!(all_lines(&stage).is_empty());
    stage.level = levels::ORDER_LINES;
    refund(&mut stage, order, 300);
    assert_eq!(all_lines(&stage), ["goodwill not_recorded 300, refunds_owed -300"]);
}

#[test]
fn split_payment_goes_to_cash_terminal_and_rounding() {
    let mut stage = on_sale(levels::ORDER_LINES, None);
    let id = buy(&mut stage, 0);
    let mut order = stage.read(|ledger| ledger.order(id)).unwrap().unwrap();
    let till_payments = vec![
        TillPayment { method: TillMethod::Card, amount: 602, rounding: 0 },
        TillPayment { method: TillMethod::Cash, amount: 398, rounding: 2 },
    ];
    order.purchase = Some(Box::new(PurchasePart { till_payments, ..PurchasePart::new(id) }));
    let position: Vec<_> = order.position().iter().map(|line| (line.account.name(), line.amount)).collect();
    assert_eq!(position, [("cash", 400), ("terminal", 602), ("tickets", -1_000), ("cash_rounding", -2)]);
}

#[test]
fn periods_and_time_ranges_select_entries() {
    let mut stage = on_sale(levels::ORDER_LINES, None);
    for (seat, offset_ms) in [(0, 0), (1, 10), (2, DAY_MS), (3, 3 * DAY_MS)] {
        stage.now_ms = START_MS + offset_ms;
        buy(&mut stage, seat);
        stage.reopen();
    }
    assert_eq!(numbers(&stage, START_MS + 1, START_MS + 3 * DAY_MS), [2, 3]);
    assert_eq!(numbers(&stage, START_MS + 2 * DAY_MS, u64::MAX), [4]);
    let before = |until_ms| stage.read(|ledger| ledger.last_journal_entry_before(VENUE, until_ms)).unwrap();
    assert_eq!([START_MS, START_MS + 10, u64::MAX].map(before), [None, Some(1), Some(4)]);

    close(&mut stage, 2).unwrap();
    for closed_or_missing in [0, 1, 2, 5] {
        assert!(matches!(close(&mut stage, closed_or_missing), Err(Refusal::NothingToClose)));
    }
    close(&mut stage, 4).unwrap();
    let periods = stage.read(|ledger| ledger.accounting_periods(VENUE, u64::MAX, 10)).unwrap();
    let bounds: Vec<_> = periods.iter().map(|period| (period.first_entry, period.last_entry)).collect();
    assert_eq!(bounds, [(3, 4), (1, 2)]);
    assert_eq!(periods[0].from_ms, periods[1].until_ms);
}

#[test]
fn numbers_start_a_new_series_after_a_rollback() {
    let mut stage = on_sale(levels::ORDER_LINES, None);
    buy(&mut stage, 0);
    let clock_ms = START_MS + 1_000;
    stage.apply_command(Command::RecordRollback { cause: RollbackCause::Recovery, clock_ms }).unwrap();
    buy(&mut stage, 1);
    buy(&mut stage, 2);
    assert_eq!(numbers(&stage, 0, u64::MAX), [1, sequence_start(clock_ms), sequence_start(clock_ms) + 1]);
}

#[test]
fn each_seller_closes_its_own_periods_after_the_shared_ones() {
    let mut stage = on_sale(levels::ORDER_LINES, None);
    buy(&mut stage, 0);
    close(&mut stage, 1).unwrap();
    buy(&mut stage, 1);
    stage.level = levels::TRANSACTIONS;
    buy(&mut stage, 2);
    buy(&mut stage, 3);
    let [first, second, third] = [7, 8, 9].map(|id| Some(OrganizationId(id)));
    for (guest, last_entry, is_open) in [
        (first, 1, false),
        (None, 4, true),
        (first, 3, true),
        (second, 2, true),
        (first, 3, false),
        (first, 4, true),
    ] {
        let venue = VenueId::from_parts(0, VENUE, 0);
        let time_zone = "UTC".to_owned();
        let period = PeriodClosing { venue, last_entry, until_ms: 0, time_zone, by: AccountId(1) };
        let closing = stage.read(|ledger| ledger.prepare_closing(period, guest)).unwrap();
        let result = stage.submit(None, &Command::CloseSellerPeriod(Box::new(closing)));
        assert_eq!(result.is_ok(), is_open, "{guest:?} through {last_entry}: {result:?}");
    }
    let ranges = |guest| -> Vec<(u64, u64)> {
        let periods = stage.read(|ledger| ledger.seller_periods(VENUE, guest, u64::MAX, 10)).unwrap();
        periods.iter().map(|period| (period.first_entry, period.last_entry)).collect()
    };
    assert_eq!(ranges(None), [(2, 4), (1, 1)]);
    assert_eq!(ranges(first), [(4, 4), (2, 3), (1, 1)]);
    assert_eq!(ranges(second), [(2, 2), (1, 1)]);
    assert_eq!(ranges(third), [(1, 1)]);
    for (performances, refusal) in [(20_001, Some(Refusal::PeriodTooLong)), (20_000, None)] {
        let venue = VenueId::from_parts(0, VENUE, 0);
        let time_zone = "UTC".to_owned();
        let period = PeriodClosing { venue, last_entry: 4, until_ms: 0, time_zone, by: AccountId(1) };
        let mut closing = stage.read(|ledger| ledger.prepare_closing(period, third)).unwrap();
        closing.starts = vec![(PERFORMANCE, START_MS); performances];
        let result = stage.submit(None, &Command::CloseSellerPeriod(Box::new(closing)));
        assert_eq!(result.err(), refusal);
    }
    assert_eq!(numbers(&stage, 0, u64::MAX), [1, 2, 3, 4]);
}
