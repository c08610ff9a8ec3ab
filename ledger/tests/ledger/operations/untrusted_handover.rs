//! The checks of a venue that arrives from an untrusted source.

use marquee_ledger::audit::audit_arriving_venue;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::operations::migration::{
    Blob, Cutover, MigrationAction, MigrationPhase, RowBatch, RowKey, RowUpdate, StoredAnswer, TableKind,
    check_untrusted_batch,
};
use marquee_ledger::store::record;
use marquee_ledger::{
    Command, FatalError, HoldId, OfficeId, Order, OrderId, PerformanceId, Refusal, RequestKey, levels,
};

use crate::fixture::{self, PERFORMANCE, TestLedger, VENUE};
use crate::operations::migration_coordinator::migration_command;
use crate::operations::venue_migration::{buy, ledger_on_sale};

const OTHER_VENUE: u32 = VENUE + 1;
const FOREIGN_ORDER: OrderId = OrderId::from_parts(1, OTHER_VENUE, 1);

/// Returns the rows of a venue with an open hold and an order that awaits its charge.
fn sound_rows() -> Vec<RowUpdate> {
    let mut source = ledger_on_sale(2);
    buy(&mut source, "ann", &[0]).unwrap();
    source.apply_command(Command::Hold(fixture::hold_seats("bob", &[1]))).unwrap();
    let mut rows = Vec::new();
    let visit = |name, value| {
        rows.push(RowUpdate { name, value: Some(Blob(value)) });
        Ok(())
    };
    source.read(|reader| reader.each_row::<FatalError>(VENUE, visit)).unwrap();
    rows
}

fn row(table: TableKind, key: &[u8], value: Vec<u8>) -> RowUpdate {
    RowUpdate { name: RowKey::new(table, key), value: Some(Blob(value)) }
}

fn task_row(task: &OutboxTask) -> RowUpdate {
    row(TableKind::Task, &99_u64.to_be_bytes(), record::encode(task))
}

fn changed_order(change: impl FnOnce(&mut Order)) -> RowUpdate {
    let stored = sound_rows().into_iter().find(|row| row.name.shelf == TableKind::Order).unwrap();
    let mut order: Order = record::decode(&stored.value.unwrap().0).unwrap();
    change(&mut order);
    RowUpdate { name: stored.name, value: Some(Blob(record::encode(&order))) }
}

fn check_rows(rows: Vec<RowUpdate>) -> Result<(), String> {
    check_untrusted_batch(VENUE, &RowBatch::new(1, 0, rows, Vec::new(), None))
}

/// Stores the batches at a destination, and returns the violations that its audit finds.
fn audit_batches(batches: Vec<Vec<RowUpdate>>) -> Vec<String> {
    let mut destination = TestLedger::new();
    destination.apply_command(migration_command(1, MigrationAction::Await { attempt: 1 })).unwrap();
    for (number, rows) in (0..).zip(batches) {
        let batch = RowBatch::new(1, number, rows, Vec::new(), None);
        check_untrusted_batch(VENUE, &batch).unwrap();
        destination.apply_command(migration_command(1, MigrationAction::Arrive(batch))).unwrap();
    }
    destination.read(|reader| audit_arriving_venue(reader, VENUE)).unwrap().violations
}

#[test]
fn a_malformed_row_of_any_table_is_rejected() {
    let id = PERFORMANCE.0.to_be_bytes();
    let office_key =
        |kind: u8| [(OfficeId::for_venue(VENUE).0 | u128::from(kind)).to_be_bytes(), id].concat();
    let mut names: Vec<RowKey> = sound_rows().into_iter().map(|row| row.name).collect();
    names.extend(
        [TableKind::Kill, TableKind::Turnover, TableKind::Calls].map(|table| RowKey::new(table, &id)),
    );
    names.extend([1, 255].map(|kind| RowKey::new(TableKind::Office, &office_key(kind))));
    for name in names {
        let malformed = RowUpdate { name, value: Some(Blob(record::encode("text"))) };
        assert!(check_rows(vec![malformed.clone()]).is_err(), "{malformed:?}");
    }
}

#[test]
fn a_row_that_names_another_venue_is_rejected() {
    let foreign_performance = PerformanceId::from_parts(1, OTHER_VENUE, 1);
    // Kind 30 lists an order among the venue's debts.
    let debt_key = [OfficeId::for_venue(VENUE).0 | 30, FOREIGN_ORDER.0].map(u128::to_be_bytes).concat();
    for foreign in [
        task_row(&OutboxTask::CancelOrders { performance: foreign_performance }),
        changed_order(|order| order.performance = foreign_performance),
        changed_order(|order| order.hold = HoldId(FOREIGN_ORDER.0)),
        row(TableKind::Office, &debt_key, record::encode(&[(); 0])),
    ] {
        let fault = check_rows(vec![foreign]).unwrap_err();
        assert!(fault.ends_with("venue 8"), "{fault}");
    }
}

#[test]
fn a_stored_response_must_be_well_formed_and_the_venues_own() {
    let mut ledger = ledger_on_sale(1);
    ledger.apply_with_key(5, 5, Command::Hold(fixture::hold_seats("ann", &[0])));
    let held = ledger.read(|reader| reader.venue_answers(VENUE, 0, 0, 9)).unwrap();
    let check =
        |venue, answers| check_untrusted_batch(venue, &RowBatch::new(1, 0, Vec::new(), answers, None));
    assert_eq!(check(VENUE, held.clone()), Ok(()));
    assert!(check(OTHER_VENUE, held).is_err());
    let answer = Blob(record::encode_without_checksum(&Refusal::Moved));
    assert!(check(VENUE, vec![StoredAnswer { key: RequestKey { id: 1, body: 1 }, answer }]).is_err());
}

#[test]
fn the_audit_finds_rows_that_contradict_each_other() {
    assert_eq!(audit_batches(vec![sound_rows()]), Vec::<String>::new());
    for table in [TableKind::Layout, TableKind::Offer, TableKind::Header, TableKind::Seats, TableKind::Order]
    {
        let mut rows = sound_rows();
        rows.retain(|row| row.name.shelf != table);
        assert!(!audit_batches(vec![rows]).is_empty(), "without {table:?}");
    }
    let missing = OrderId::from_parts(1, VENUE, 999);
    let email = String::new();
    for forged in [
        task_row(&OutboxTask::ForgetRecipient { order: missing, email, was_buyer: false }),
        // The destination may have a task with this number for another venue.
        changed_order(|order| order.charge_task = Some(77)),
    ] {
        assert!(!audit_batches(vec![sound_rows(), vec![forged.clone()]]).is_empty(), "{forged:?}");
    }
}

#[test]
fn a_cutover_without_an_audit_drops_a_charge_whose_order_did_not_arrive() {
    let mut rows = sound_rows();
    let stored = rows.iter().find(|row| row.name.shelf == TableKind::Task).unwrap();
    let mut orphan: OutboxTask = record::decode(&stored.value.as_ref().unwrap().0).unwrap();
    let OutboxTask::Charge { order, .. } = &mut orphan else { panic!("{orphan:?}") };
    *order = OrderId::from_parts(1, VENUE, 999);
    rows.push(task_row(&orphan));

    let mut destination = TestLedger::new();
    destination.level = levels::ASSIGNED_VENUES;
    for action in [
        MigrationAction::Await { attempt: 1 },
        MigrationAction::Arrive(RowBatch::new(1, 0, rows, Vec::new(), None)),
    ] {
        destination.apply_command(migration_command(1, action)).unwrap();
    }
    let state = destination.read(|reader| reader.migration_state(VENUE)).unwrap();
    let MigrationPhase::Arriving(arrival) = state.stage else { panic!("{state:?}") };
    let departure = destination.read(|reader| reader.handover_point()).unwrap();
    let last = RowBatch::new(1, 1, Vec::new(), Vec::new(), None);
    let cutover = Cutover { last, digest: arrival.digest, departure, lost_after: Some(departure.counter) };
    destination.apply_command(migration_command(1, MigrationAction::Settle(cutover))).unwrap();
    let tasks = destination.read(|reader| reader.tasks(0, 9)).unwrap();
    let charges: Vec<_> =
        tasks.iter().filter(|(_number, task)| matches!(task, OutboxTask::Charge { .. })).collect();
    assert!(charges.len() == 1 && charges[0].1 != orphan, "{tasks:?}");
}
