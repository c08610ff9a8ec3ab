//! The audit detects both corrupt records and edited records that have a valid checksum.

use marquee_ledger::audit::{IncrementalCheck, Report, audit};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::{CancellingParty, SeatOrArea};
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{Command, FatalError, Hold, LogPosition, Order, Outcome, Request, SalesTotals};
use redb::{ReadableTable, TableDefinition, WriteTransaction};

use crate::fixture::{self, HALL, NAMESPACE, PERFORMANCE, TestLedger};

type RecordTable = TableDefinition<'static, &'static [u8; 16], &'static [u8]>;

const HOLDS_TABLE: RecordTable = TableDefinition::new("g1/ledger_holds");
const ORDERS_TABLE: RecordTable = TableDefinition::new("g1/ledger_orders");
const SALES_TOTALS_TABLE: RecordTable = TableDefinition::new("g1/ledger_turnovers");
const COUNTS_TABLE: RecordTable = TableDefinition::new("g1/ledger_inventories");
const SEATS_TABLE: TableDefinition<'static, &'static [u8; 20], &'static [u8]> =
    TableDefinition::new("g1/ledger_seats");

/// Sets up a performance with a kill, a hold, an unpaid order and a partly cancelled booked order, so that
/// every table under test has a record.
fn ledger_with_sales() -> TestLedger {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout("........ area:5");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = Terms { ticket_limit: 9, ..fixture::default_terms() };
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    let seats = vec![7];
    let reason = "broken".to_owned();
    stage.apply_command(Command::Kill { performance: PERFORMANCE, seats, reason }).unwrap();
    let count = Command::CountTurnover { performance: PERFORMANCE, clock: UtcOffsets::default(), limit: 9 };
    stage.apply_command(count).unwrap();
    stage.apply_command(Command::Hold(fixture::hold_seats("ann", &[0, 1]))).unwrap();
    for (who, seats, paid) in [("bob", [2, 3], false), ("cid", [4, 5], true)] {
        let hold = fixture::hold_seats(who, &seats);
        let buyer = fixture::guest_buyer(who);
        let bought = stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
        let Ok(Outcome::Ordered { order, total, .. }) = bought else { panic!("{bought:?}") };
        if paid {
            stage.apply_command(fixture::capture_command(order, total.amount)).unwrap();
            let tickets = vec![order.ticket(0)];
            let ground = CancellingParty::Seller;
            let reason = "wish".to_owned();
            stage.apply_command(Command::CancelTickets { order, tickets, ground, reason, by: None }).unwrap();
        }
    }
    stage
}

fn run_audit(stage: &TestLedger) -> Report {
    audit(&stage.snapshot(), NAMESPACE, &mut |_progress| {}).unwrap()
}

/// Flips a bit in each record of a table in turn and asserts that the audit fails each time.
macro_rules! rot_every_record {
    ($name:literal, $key:ty, $lend:expr, $own:expr) => {
        let table: TableDefinition<'static, $key, &'static [u8]> =
            TableDefinition::new(concat!("g1/ledger_", $name));
        let mut nth = 0;
        loop {
            let stage = ledger_with_sales();
            assert!(run_audit(&stage).is_clean());
            let state = stage.state.begin_write().unwrap();
            {
                let mut rows = state.open_table(table).unwrap();
                let record = rows.iter().unwrap().nth(nth).map(|row| {
                    let (key, bytes) = row.unwrap();
                    ($own(key.value()), bytes.value().to_vec())
                });
                let Some((key, mut bytes)) = record else { break };
                let middle = bytes.len() / 2;
                bytes[middle] ^= 4;
                rows.insert($lend(&key), bytes.as_slice()).unwrap();
            }
            state.commit().unwrap();
            assert!(
                !run_audit(&stage).is_clean(),
                "corruption of record {nth} in {} was not detected",
                $name
            );
            nth += 1;
        }
        assert!(nth > 0, "table {} has no records", $name);
    };
}

macro_rules! rot_every_record_by_bytes {
    ($len:literal: $($name:literal),*) => {$(
        rot_every_record!($name, &'static [u8; $len], std::convert::identity, |key: &[u8; $len]| *key);
    )*};
}

#[test]
fn audit_detects_a_flipped_bit_in_any_record() {
    rot_every_record_by_bytes!(12: "journal");
    rot_every_record_by_bytes!(16: "performances", "inventories", "kills", "holds", "orders", "turnovers");
    rot_every_record_by_bytes!(20: "layouts", "seats");
    rot_every_record_by_bytes!(32: "customers");
    rot_every_record!("outbox", u64, |key: &u64| *key, |key: u64| key);
}

/// Rewrites the first record for which `change` returns true, with a valid checksum, and asserts that the
/// audit fails.
fn assert_edit_detected<T: serde::Serialize + serde::de::DeserializeOwned>(
    table: RecordTable,
    change: impl Fn(&mut T) -> bool,
) {
    let stage = ledger_with_sales();
    let state = stage.state.begin_write().unwrap();
    {
        let mut rows = state.open_table(table).unwrap();
        let mut picked = None;
        for row in rows.iter().unwrap() {
            let (key, bytes) = row.unwrap();
            let mut record: T = decode(bytes.value()).unwrap();
            if change(&mut record) {
                picked = Some((*key.value(), encode(&record)));
                break;
            }
        }
        let (key, bytes) = picked.expect("a matching record exists");
        rows.insert(&key, bytes.as_slice()).unwrap();
    }
    state.commit().unwrap();
    assert!(!run_audit(&stage).is_clean());
}

fn is_booked_order(order: &Order) -> bool {
    order.status == OrderStatus::Booked
}

#[test]
fn audit_detects_a_reassigned_seat() {
    assert_edit_detected(ORDERS_TABLE, |order: &mut Order| {
        let is_booked = is_booked_order(order);
        order.tickets[1].place.place = SeatOrArea::Seat(2);
        is_booked
    });
    assert_edit_detected(HOLDS_TABLE, |hold: &mut Hold| {
        hold.places[0].place = SeatOrArea::Seat(6);
        true
    });
    assert_edit_detected(HOLDS_TABLE, |hold: &mut Hold| {
        hold.places.pop();
        true
    });
}

#[test]
fn audit_detects_wrong_sales_totals() {
    assert_edit_detected(SALES_TOTALS_TABLE, |turnover: &mut SalesTotals| {
        turnover.booked -= 1;
        true
    });
}

#[test]
fn audit_detects_a_cancelled_ticket_made_valid() {
    assert_edit_detected(ORDERS_TABLE, |order: &mut Order| {
        let is_booked = is_booked_order(order);
        order.tickets[0].status = TicketStatus::Valid;
        is_booked
    });
}

#[test]
fn audit_detects_altered_amounts() {
    assert_edit_detected(ORDERS_TABLE, |order: &mut Order| {
        order.postings.first_mut().is_some_and(|posting| {
            posting.lines[0].1 += 1;
            true
        })
    });
    assert_edit_detected(ORDERS_TABLE, |order: &mut Order| order.postings.pop().is_some());
    assert_edit_detected(ORDERS_TABLE, |order: &mut Order| {
        order.refunds.first_mut().is_some_and(|refund| {
            refund.amount += 1;
            true
        })
    });
}

#[test]
fn audit_detects_deleted_records() {
    for table in [HOLDS_TABLE, ORDERS_TABLE] {
        let stage = ledger_with_sales();
        let state = stage.state.begin_write().unwrap();
        state.open_table(table).unwrap().pop_last().unwrap().expect("there is a record");
        state.commit().unwrap();
        assert!(!run_audit(&stage).is_clean());
    }
    let stage = ledger_with_sales();
    let state = stage.state.begin_write().unwrap();
    let journal: TableDefinition<'_, &[u8; 12], &[u8]> = TableDefinition::new("g1/ledger_journal");
    state.open_table(journal).unwrap().pop_first().unwrap().expect("there is an entry");
    state.commit().unwrap();
    let report = run_audit(&stage);
    assert!(report.violations[0].contains("the hash chain is broken"), "{:?}", report.violations);
}

#[test]
fn missing_inventory_rows_stop_sales() {
    let lose: [fn(&WriteTransaction); 2] = [
        |state| drop(state.open_table(COUNTS_TABLE).unwrap().pop_first().unwrap().expect("there are counts")),
        |state| drop(state.open_table(SEATS_TABLE).unwrap().pop_first().unwrap().expect("there are seats")),
    ];
    for lose in lose {
        let mut stage = ledger_with_sales();
        let state = stage.state.begin_write().unwrap();
        lose(&state);
        state.commit().unwrap();
        stage.reopen();
        let state = stage.state.begin_write().unwrap();
        let at = LogPosition { index: stage.index + 1, now_ms: stage.now_ms };
        let mut entry = stage.ledger.begin(&state, at).unwrap();
        let command = Command::Hold(fixture::hold_seats("dan", &[0]));
        let broken = entry.apply(&Request { key: None, command }).expect_err("the seat is taken");
        assert!(matches!(broken, FatalError::Contradiction { .. }), "{broken}");
    }
}

#[test]
fn consistency_check_detects_mismatched_orders_seats_and_index() {
    const LIST: TableDefinition<'static, &'static [u8; 32], ()> =
        TableDefinition::new("g1/ledger_performance_orders");
    let found = |tamper: fn(&WriteTransaction)| {
        let stage = ledger_with_sales();
        let state = stage.state.begin_write().unwrap();
        tamper(&state);
        state.commit().unwrap();
        let mut patrol = IncrementalCheck::for_performance(PERFORMANCE);
        let steps = std::iter::from_fn(|| patrol.step(&stage.snapshot(), NAMESPACE, 1).unwrap());
        steps.flatten().collect::<Vec<_>>().join("; ")
    };
    assert_eq!(found(|_state| {}), "");
    let wrong = found(|state| drop(state.open_table(LIST).unwrap().pop_last()));
    assert!(wrong.contains("is missing in the list"), "{wrong}");
    let wrong = found(|state| drop(state.open_table(ORDERS_TABLE).unwrap().pop_last()));
    assert!(wrong.contains("is none of its orders") && wrong.contains("has no ticket for it"), "{wrong}");
    let wrong = found(|state| drop(state.open_table(SEATS_TABLE).unwrap().pop_last()));
    assert!(wrong.contains("has seat 5 of"), "{wrong}");
}
