//! The audit detects both corrupt records and edited records that have a valid checksum.

use marquee_ledger::audit::{Patrol, Report, audit};
use marquee_ledger::command::{CancelGround, Place};
use marquee_ledger::order::{OrderStatus, TicketStatus};
use marquee_ledger::record::{decode, encode};
use marquee_ledger::turnover::Clock;
use marquee_ledger::{Broken, Command, Hold, Order, Outcome, Position, Request, Turnover};
use redb::{ReadableTable, TableDefinition, WriteTransaction};

use crate::stage::{self, HALL, NAMESPACE, PERFORMANCE, Stage};

type Records = TableDefinition<'static, &'static [u8; 16], &'static [u8]>;

const HOLDS: Records = TableDefinition::new("g1/ledger_holds");
const ORDERS: Records = TableDefinition::new("g1/ledger_orders");
const TURNOVERS: Records = TableDefinition::new("g1/ledger_turnovers");
const COUNTS: Records = TableDefinition::new("g1/ledger_inventories");
const SEATS: TableDefinition<'static, &'static [u8; 20], &'static [u8]> =
    TableDefinition::new("g1/ledger_seats");

/// Sets up a performance with a kill, a hold, an unpaid order and a partly cancelled booked order, so that
/// every table under test has a record.
fn sold_a_little() -> Stage {
    let mut stage = Stage::new();
    let layout = stage::hall("........ area:5");
    stage.command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = marquee_ledger::terms::Terms { ticket_limit: 9, ..stage::terms() };
    stage.command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    let (seats, reason) = (vec![7], "broken".to_owned());
    stage.command(Command::Kill { performance: PERFORMANCE, seats, reason }).unwrap();
    let count = Command::CountTurnover { performance: PERFORMANCE, clock: Clock::default(), limit: 9 };
    stage.command(count).unwrap();
    stage.command(Command::Hold(stage::hold_seats("ann", &[0, 1]))).unwrap();
    for (who, seats, paid) in [("bob", [2, 3], false), ("cid", [4, 5], true)] {
        let (hold, buyer) = (stage::hold_seats(who, &seats), stage::buyer(who));
        let bought = stage.command(Command::Buy { hold, buyer, payment: stage::choice() });
        let Ok(Outcome::Ordered { order, total, .. }) = bought else { panic!("{bought:?}") };
        if paid {
            stage.command(stage::captured(order, total.amount)).unwrap();
            let (tickets, ground, reason) = (vec![order.ticket(0)], CancelGround::Seller, "wish".to_owned());
            stage.command(Command::CancelTickets { order, tickets, ground, reason, by: None }).unwrap();
        }
    }
    stage
}

fn report(stage: &Stage) -> Report {
    audit(&stage.snapshot(), NAMESPACE, &mut |_progress| {}).unwrap()
}

/// Flips a bit in each record of a table in turn and asserts that the audit fails each time.
macro_rules! rot_every_record {
    ($name:literal, $key:ty, $lend:expr, $own:expr) => {
        let table: TableDefinition<'static, $key, &'static [u8]> =
            TableDefinition::new(concat!("g1/ledger_", $name));
        let mut nth = 0;
        loop {
            let stage = sold_a_little();
            assert!(report(&stage).is_whole());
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
            assert!(!report(&stage).is_whole(), "corruption of record {nth} in {} was not detected", $name);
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
fn rewrite<T: serde::Serialize + serde::de::DeserializeOwned>(
    table: Records,
    change: impl Fn(&mut T) -> bool,
) {
    let stage = sold_a_little();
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
    assert!(!report(&stage).is_whole());
}

fn booked(order: &Order) -> bool {
    order.status == OrderStatus::Booked
}

#[test]
fn audit_detects_a_reassigned_seat() {
    rewrite(ORDERS, |order: &mut Order| {
        let is_booked = booked(order);
        order.tickets[1].place.place = Place::Seat(2);
        is_booked
    });
    rewrite(HOLDS, |hold: &mut Hold| {
        hold.places[0].place = Place::Seat(6);
        true
    });
    rewrite(HOLDS, |hold: &mut Hold| {
        hold.places.pop();
        true
    });
}

#[test]
fn audit_detects_wrong_sales_totals() {
    rewrite(TURNOVERS, |turnover: &mut Turnover| {
        turnover.booked -= 1;
        true
    });
}

#[test]
fn audit_detects_a_cancelled_ticket_made_valid() {
    rewrite(ORDERS, |order: &mut Order| {
        let is_booked = booked(order);
        order.tickets[0].status = TicketStatus::Valid;
        is_booked
    });
}

#[test]
fn audit_detects_altered_amounts() {
    rewrite(ORDERS, |order: &mut Order| {
        order.postings.first_mut().is_some_and(|posting| {
            posting.lines[0].1 += 1;
            true
        })
    });
    rewrite(ORDERS, |order: &mut Order| order.postings.pop().is_some());
    rewrite(ORDERS, |order: &mut Order| {
        order.refunds.first_mut().is_some_and(|refund| {
            refund.amount += 1;
            true
        })
    });
}

#[test]
fn audit_detects_deleted_records() {
    for table in [HOLDS, ORDERS] {
        let stage = sold_a_little();
        let state = stage.state.begin_write().unwrap();
        state.open_table(table).unwrap().pop_last().unwrap().expect("there is a record");
        state.commit().unwrap();
        assert!(!report(&stage).is_whole());
    }
    let stage = sold_a_little();
    let state = stage.state.begin_write().unwrap();
    let journal: TableDefinition<'_, &[u8; 12], &[u8]> = TableDefinition::new("g1/ledger_journal");
    state.open_table(journal).unwrap().pop_first().unwrap().expect("there is an entry");
    state.commit().unwrap();
    let report = report(&stage);
    assert!(report.violations[0].contains("the hash chain is broken"), "{:?}", report.violations);
}

#[test]
fn missing_inventory_rows_stop_sales() {
    let lose: [fn(&WriteTransaction); 2] = [
        |state| drop(state.open_table(COUNTS).unwrap().pop_first().unwrap().expect("there are counts")),
        |state| drop(state.open_table(SEATS).unwrap().pop_first().unwrap().expect("there are seats")),
    ];
    for lose in lose {
        let mut stage = sold_a_little();
        let state = stage.state.begin_write().unwrap();
        lose(&state);
        state.commit().unwrap();
        stage.reopen();
        let state = stage.state.begin_write().unwrap();
        let at = Position { index: stage.index + 1, now_ms: stage.now_ms };
        let mut entry = stage.ledger.begin(&state, at).unwrap();
        let command = Command::Hold(stage::hold_seats("dan", &[0]));
        let broken = entry.apply(&Request { key: None, command }).expect_err("the seat is taken");
        assert!(matches!(broken, Broken::Contradiction { .. }), "{broken}");
    }
}

#[test]
fn consistency_check_detects_mismatched_orders_seats_and_index() {
    const LIST: TableDefinition<'static, &'static [u8; 32], ()> =
        TableDefinition::new("g1/ledger_performance_orders");
    let found = |tamper: fn(&WriteTransaction)| {
        let stage = sold_a_little();
        let state = stage.state.begin_write().unwrap();
        tamper(&state);
        state.commit().unwrap();
        let mut patrol = Patrol::of(PERFORMANCE);
        let steps = std::iter::from_fn(|| patrol.step(&stage.snapshot(), NAMESPACE, 1).unwrap());
        steps.flatten().collect::<Vec<_>>().join("; ")
    };
    assert_eq!(found(|_state| {}), "");
    let wrong = found(|state| drop(state.open_table(LIST).unwrap().pop_last()));
    assert!(wrong.contains("is missing in the list"), "{wrong}");
    let wrong = found(|state| drop(state.open_table(ORDERS).unwrap().pop_last()));
    assert!(wrong.contains("is none of its orders") && wrong.contains("has no ticket for it"), "{wrong}");
    let wrong = found(|state| drop(state.open_table(SEATS).unwrap().pop_last()));
    assert!(wrong.contains("has seat 5 of"), "{wrong}");
}
