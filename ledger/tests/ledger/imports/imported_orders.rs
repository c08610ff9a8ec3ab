//! Orders that another system sold.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use marquee_ledger::accounting::JournalSelection;
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::command::SeatOrArea::{self, Area, Seat};
use marquee_ledger::door::{Denial, DoorCommand, Scan};
use marquee_ledger::ids::ImportId;
use marquee_ledger::imports::RowVerdict::{
    AlreadyImported, AreaFull, Canceled, CheckedIn, Differs, DuplicateBarcode, Imported, Invalid,
    PerformanceUnavailable, SeatTaken, Skipped, UnknownSeat,
};
use marquee_ledger::imports::{
    ImportBatch, ImportKey, ImportRecord, ImportRefusal, ImportStatus, ImportedOrder, ImportedTicket,
    MAX_BATCH_ORDERS, OLD_BARCODE_SERIAL, RowVerdict,
};
use marquee_ledger::operations::sandbox::SandboxSales;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::payments::debts::DebtKind;
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{
    AccountId, BookingNumber, Command, Order, OrganizationId, Outcome, PerformanceId, Refusal, TicketId,
    levels,
};
use redb::{ReadableTableMetadata, TableDefinition};

use crate::fixture::{self, HALL, NAMESPACE, PERFORMANCE, START_MS, TestLedger, VENUE};

const SELLER: OrganizationId = OrganizationId(1);
const BY: AccountId = AccountId(9);

#[test]
fn each_row_gets_its_verdict() {
    let mut ledger = open();
    let rows = vec![
        row(Seat(0), "a"),
        row(Seat(1), "a"),
        row(Seat(99), "b"),
        void(Seat(1), "c"),
        ImportedTicket::new(Seat(1), 0, -1, String::new()),
        ImportedTicket::new(Seat(1), 2, 0, String::new()),
        row(Area(0), "d"),
    ];
    let later = vec![row(Seat(0), "e"), row(Seat(2), "d"), row(Area(0), "f"), row(Area(0), "g")];
    let mut outdated = order("3", vec![row(Seat(3), "h")]);
    outdated.layout_version = 2;
    assert_eq!(
        import(&mut ledger, 1, vec![order("1", rows), order("2", later), outdated]),
        [
            Imported,
            DuplicateBarcode,
            UnknownSeat,
            Skipped,
            Invalid,
            Invalid,
            Imported,
            SeatTaken,
            DuplicateBarcode,
            Imported,
            AreaFull,
            PerformanceUnavailable
        ]
    );
    assert_eq!((ledger.audit().tickets_valid, ledger.audit().tasks, ticket(&ledger, "c")), (3, 0, None));
}

#[test]
fn another_export_of_the_same_data_creates_nothing() {
    let mut ledger = open();
    import(&mut ledger, 1, vec![order("007", vec![row(Seat(0), "a"), row(Area(1), "01"), row(Area(1), "")])]);
    cancel(&mut ledger, "a");
    let resaved = order("7", vec![row(Area(1), ""), row(Area(1), "1"), row(Seat(0), "a")]);
    assert_eq!(import(&mut ledger, 2, vec![resaved]), [AlreadyImported; 3]);
    let count = |seller| ledger.read(|reader| reader.imports(VENUE, seller, None, 9)).unwrap().len();
    assert_eq!((ledger.audit().tickets_valid, count(SELLER), count(OrganizationId(2))), (2, 1, 0));
}

#[test]
fn a_later_export_cancels_and_checks_in_and_an_older_one_restores_nothing() {
    let mut ledger = open();
    let older = order("1", vec![row(Seat(0), "a"), row(Seat(1), "b"), row(Area(0), ""), row(Area(0), "")]);
    import(&mut ledger, 1, vec![older.clone()]);
    let later = order("1", vec![void(Seat(0), "a"), used(Seat(1), "b"), void(Area(0), ""), row(Area(0), "")]);
    let resold = order("2", vec![row(Seat(0), "c")]);
    assert_eq!(
        import(&mut ledger, 2, vec![later.clone(), resold]),
        [Canceled, CheckedIn, Canceled, AlreadyImported, Imported]
    );
    assert_eq!(import(&mut ledger, 3, vec![later]), [Skipped, AlreadyImported, Skipped, AlreadyImported]);
    assert_eq!(import(&mut ledger, 4, vec![older]), [Differs, AlreadyImported, AlreadyImported, Differs]);
    assert_eq!(
        ["a", "b"].map(|barcode| scan(&mut ledger, barcode)),
        [Some(Denial::Cancelled), Some(Denial::Used)]
    );
    assert_eq!(
        (books(&ledger), ledger.audit().tasks),
        (vec![("imported_sales", -2_100), ("paid_elsewhere", 2_100)], 0)
    );
}

#[test]
fn attendees_follow_their_tickets_until_an_undo_or_an_erasure() {
    let mut ledger = open();
    ledger.level = levels::IMPORTED_ATTENDEES;
    let mut rows = vec![row(Seat(2), "c"), row(Seat(1), "b"), row(Seat(0), "a")];
    rows[0].attendee = "Cy".to_owned();
    rows[2].attendee = "Al".to_owned();
    let mut named = order("1", rows);
    named.buyer = fixture::guest_buyer("ada");
    let names = |ledger: &TestLedger, id| {
        let attendees = ledger.read(|reader| reader.attendees(id)).unwrap();
        Vec::from_iter(attendees.named().map(|(index, name)| format!("{index} {name}")))
    };
    import(&mut ledger, 1, vec![named.clone()]);
    let id = ticket(&ledger, "a").unwrap().order();
    assert_eq!(names(&ledger, id), ["0 Al", "2 Cy"]);
    ledger.apply_command(Command::Anonymise { orders: vec![id], account: None, erasure: None }).unwrap();
    let mut other = order("2", vec![row(Seat(3), "d")]);
    other.tickets[0].attendee = "Di".to_owned();
    import(&mut ledger, 1, vec![other]);
    let id = ticket(&ledger, "d").unwrap().order();
    assert_eq!(names(&ledger, id), ["0 Di"]);
    undo(&mut ledger);
    assert!(names(&ledger, id).is_empty());
    assert_eq!(import(&mut ledger, 2, vec![named]), [Imported; 3]);
    assert!(names(&ledger, ticket(&ledger, "a").unwrap().order()).is_empty());
}

#[test]
fn an_import_does_not_restore_an_erased_buyer() {
    let mut ledger = open();
    ledger.level = marquee_schema::Level(20);
    let other = PerformanceId(PERFORMANCE.0 + 256);
    ledger
        .apply_command(Command::OpenPerformance { performance: other, terms: fixture::default_terms() })
        .unwrap();
    let mut file = vec![order("1", vec![row(Seat(0), "a")]), order("2", vec![row(Seat(1), "b")])];
    for entry in &mut file {
        entry.buyer = fixture::guest_buyer("ada");
        entry.has_consent = true;
    }
    import(&mut ledger, 1, file.clone());
    let erased = ticket(&ledger, "a").unwrap().order();
    ledger.apply_command(Command::Anonymise { orders: vec![erased], account: None, erasure: None }).unwrap();
    undo(&mut ledger);
    let mut moved = file[0].clone();
    moved.performance = other;
    file.push(moved);
    assert_eq!(import(&mut ledger, 2, file), [Imported; 3]);
    for (performance, barcode, has_buyer) in
        [(PERFORMANCE, "a", false), (other, "a", false), (PERFORMANCE, "b", true)]
    {
        let id =
            ledger.read(|reader| reader.ticket_by_barcode(performance, barcode)).unwrap().unwrap().order();
        let stored = ledger.read(|reader| reader.order(id)).unwrap().unwrap();
        assert_eq!([stored.buyer != Buyer::default(), stored.choice.marketing.is_some()], [has_buyer; 2]);
    }
}

#[test]
fn an_old_barcode_admits_once_per_performance_until_its_ticket_is_transferred() {
    let mut ledger = open();
    let performance = PerformanceId(PERFORMANCE.0 + 256);
    ledger.apply_command(Command::OpenPerformance { performance, terms: fixture::default_terms() }).unwrap();
    let mut season = vec![order("1", vec![row(Seat(0), "a"), row(Seat(1), "b")]); 2];
    season[1].performance = performance;
    assert_eq!(import(&mut ledger, 1, season), [Imported; 4]);
    let transfer =
        Command::TransferTicket { ticket: ticket(&ledger, "b").unwrap(), to: fixture::guest_buyer("bob") };
    ledger.apply_command(transfer).unwrap();
    assert_eq!(
        ["a", "a", "b"].map(|barcode| scan(&mut ledger, barcode)),
        [None, Some(Denial::Used), Some(Denial::Transferred)]
    );
    assert_eq!(ledger.read(|reader| reader.old_barcodes(performance)).unwrap().len(), 2);
}

#[test]
fn a_refund_becomes_a_debt_and_no_document_is_issued() {
    let mut ledger = open();
    import(&mut ledger, 1, vec![order("1", vec![row(Seat(0), "a")])]);
    cancel(&mut ledger, "a");
    let listed = ledger.read(|reader| reader.open_balances(VENUE, None, 9)).unwrap().remove(0);
    assert_eq!(
        (listed.debts()[0].kind, listed.refunds[0].task, listed.can_have_documents()),
        (DebtKind::Manual, None, false)
    );
    assert_eq!(books(&ledger), [("paid_elsewhere", 700), ("refunds_owed", -700)]);
}

#[test]
fn a_sale_counts_on_its_original_day_and_a_refund_today() {
    let mut ledger = open();
    import(&mut ledger, 1, vec![order("1", vec![row(Seat(0), "a")])]);
    cancel(&mut ledger, "a");
    let totals = ledger.read(|reader| reader.sales_totals(PERFORMANCE)).unwrap().unwrap();
    let days = totals.sales.values().flat_map(|sales| &sales.days);
    let today = totals.clock.day(START_MS);
    assert_eq!(
        Vec::from_iter(days.map(|(day, sales)| (*day, sales.sold, sales.refunded))),
        [(today - 1, 700, 0), (today, 0, 700)]
    );
}

#[test]
fn imported_rows_fill_their_pages() {
    let mut ledger = open();
    for part in 0..3 {
        let file =
            (0..MAX_BATCH_ORDERS).map(|number| order(&format!("R{part}-{number}"), vec![row(Area(1), "")]));
        assert_eq!(import(&mut ledger, 1, file.collect()), [Imported; MAX_BATCH_ORDERS]);
    }
    let state = ledger.snapshot();
    let name = format!("{NAMESPACE}/ledger_offices");
    let stats = state.open_table(TableDefinition::<&[u8; 32], &[u8]>::new(&name)).unwrap().stats().unwrap();
    // Plain insertions fill about half of each page.
    let percent = 100 * stats.stored_bytes() / (stats.leaf_pages() * 4_096);
    assert!(percent > 62, "the pages are {percent} % full");
}

#[test]
fn an_undo_takes_steps_and_leaves_no_money_buyer_or_barcode() {
    let mut ledger = open();
    let file = Vec::from_iter(
        (0..MAX_BATCH_ORDERS).map(|number| order(&format!("R{number}"), vec![row(Area(1), "")])),
    );
    let group = order("group", [vec![used(Seat(0), "a")], vec![row(Area(1), ""); 250]].concat());
    import(&mut ledger, 1, file);
    import(&mut ledger, 1, vec![group.clone()]);
    assert!(orders(&ledger).iter().all(|order| order.choice.marketing.is_some()));
    assert_eq!(undo(&mut ledger).status, ImportStatus::Undoing);
    assert_eq!(undo(&mut ledger).status, ImportStatus::Undone);

    assert_eq!((books(&ledger), ticket(&ledger, "a"), ledger.audit().tasks), (Vec::new(), None, 0));
    assert!(
        orders(&ledger)
            .iter()
            .all(|order| order.buyer == Buyer::default() && order.choice.marketing.is_none())
    );
    let totals = ledger.read(|reader| reader.sales_totals(PERFORMANCE)).unwrap().unwrap();
    assert_eq!(
        (totals.booked, totals.cancelled, totals.sales.len(), totals.online_holds()),
        (0, 0, 0, (0, 0))
    );
    let resumed = Command::ImportOrders(batch(1, vec![group.clone()]));
    assert_eq!(ledger.submit(None, &resumed), Err(Refusal::Import(ImportRefusal::Undone)));
    assert_eq!(import(&mut ledger, 2, vec![group]), [Imported; 251]);
}

#[test]
fn an_undo_keeps_touched_orders_and_withdrawals_of_consent() {
    let mut ledger = open();
    import(&mut ledger, 1, vec![order("1", vec![row(Seat(0), "a")]), order("2", vec![row(Seat(1), "b")])]);
    let [scanned, other] = ["a", "b"].map(|barcode| ticket(&ledger, barcode).unwrap().order());
    scan(&mut ledger, "a");
    ledger.apply_command(Command::WithdrawMarketingConsent { order: other, by: None }).unwrap();
    assert_eq!(ledger.read(|reader| reader.touched_orders(import_key(1), 9)).unwrap(), [scanned]);
    assert_eq!((undo(&mut ledger).kept_orders, ledger.audit().tickets_valid), (1, 1));
    let undone = orders(&ledger).remove(1);
    assert!(!undone.choice.marketing.unwrap().is_granted && !undone.buyer.email.is_empty());
}

#[test]
fn a_batch_is_bounded_and_notifies_once_if_asked() {
    let mut ledger = open();
    let mut batch = batch(1, vec![order("1", vec![row(Seat(0), "a")]); MAX_BATCH_ORDERS + 1]);
    batch.notifies = true;
    let refused = ledger.submit(None, &Command::ImportOrders(batch.clone()));
    assert_eq!((refused, ledger.audit().orders), (Err(Refusal::Import(ImportRefusal::TooLarge)), 0));
    batch.orders.pop();
    ledger.submit(None, &Command::ImportOrders(batch)).unwrap();
    assert_eq!(ledger.audit().tasks, 1);
}

#[test]
fn going_live_changes_no_barcode_and_the_import_can_be_repeated_and_undone() {
    let mut ledger = open();
    let untouched = order("1", vec![used(Seat(0), "a"), row(Area(0), "b"), row(Seat(1), "c")]);
    let touched = order("2", vec![row(Seat(2), "d"), row(Seat(3), "e"), row(Area(0), "f")]);
    import(&mut ledger, 1, vec![untouched, touched.clone()]);
    import(&mut ledger, 2, vec![order("1", vec![void(Seat(1), "c")]), order("3", vec![row(Seat(1), "g")])]);
    cancel(&mut ledger, "d");
    let offered = ticket(&ledger, "e").unwrap();
    ledger
        .apply_command(Command::TransferTicket { ticket: offered, to: fixture::guest_buyer("bob") })
        .unwrap();
    scan(&mut ledger, "f");
    let listed = ledger.read(|reader| reader.all_touched_orders().unwrap());
    assert_eq!(Vec::from_iter(listed.iter().map(|order| order.id)), [offered.order()]);

    // The second run stands for an interruption after the ledger's last step.
    for _run in 0..2 {
        assert_eq!(go_live(&mut ledger).kept_orders, 3);
        assert_eq!(
            books(&ledger),
            [("imported_sales", -3_500), ("paid_elsewhere", 4_200), ("refunds_owed", -700)]
        );
    }
    assert_eq!(ledger.read(|reader| reader.visitors(PERFORMANCE)).unwrap().admitted, 2);
    assert_eq!(
        ["a", "c", "d", "e", "f"].map(|barcode| scan(&mut ledger, barcode).unwrap()),
        [Denial::Used, Denial::Cancelled, Denial::Cancelled, Denial::Transferred, Denial::Used]
    );
    assert_eq!(scan(&mut ledger, "g"), None);
    let lost = ledger.read(|reader| reader.lost_counters(PERFORMANCE)).unwrap();
    let counter = BookingNumber::from(offered.order()).counter();
    assert!(!lost.is_empty() && !lost.iter().any(|range| range.contains(&counter)));
    assert_eq!(import(&mut ledger, 3, vec![touched]), [AlreadyImported; 3]);
    assert_eq!((undo(&mut ledger).kept_orders, ticket(&ledger, "b")), (1, None));
}

#[test]
fn going_live_keeps_an_undone_order_only_for_its_withdrawal_of_consent() {
    let mut ledger = open();
    import(&mut ledger, 1, vec![order("1", vec![row(Seat(0), "a")]), order("2", vec![row(Seat(1), "b")])]);
    let withdrawn = ticket(&ledger, "b").unwrap().order();
    ledger.apply_command(Command::WithdrawMarketingConsent { order: withdrawn, by: None }).unwrap();
    undo(&mut ledger);
    assert_eq!(go_live(&mut ledger).orders(), 1);
    let kept = Vec::from_iter(orders(&ledger).iter().map(|order| (order.id, order.is_undone_import())));
    assert_eq!((kept, books(&ledger)), (vec![(withdrawn, true)], Vec::new()));
}

pub(crate) const fn import_key(id: usize) -> ImportKey {
    ImportKey::new(VENUE, SELLER, ImportId(id as u128))
}

pub(crate) fn batch(id: usize, orders: Vec<ImportedOrder>) -> Box<ImportBatch> {
    let mut batch = ImportBatch::new(import_key(id), BY, "orders.csv".to_owned());
    batch.orders = orders;
    Box::new(batch)
}

pub(crate) fn order(reference: &str, tickets: Vec<ImportedTicket>) -> ImportedOrder {
    let currency = fixture::default_terms().currency;
    let secret = fixture::secret_for(reference);
    let mut order = ImportedOrder::new(PERFORMANCE, 1, currency, reference.to_owned(), secret);
    order.buyer = fixture::guest_buyer("ann");
    order.has_consent = true;
    order.tickets = tickets;
    order.placed_at_ms = Some(START_MS - 86_400_000);
    order
}

/// Opens a performance that is not on sale yet, and allows one ticket per buyer.
fn open() -> TestLedger {
    let mut ledger = TestLedger { level: levels::IMPORTED_ORDERS, ..TestLedger::new() };
    let terms = Terms { on_sale_from_ms: START_MS + 1, ticket_limit: 1, ..fixture::default_terms() };
    for command in [
        Command::DefineLayout {
            hall: HALL,
            version: 1,
            layout: fixture::parse_layout(".... area:2 area:350"),
        },
        Command::OpenPerformance { performance: PERFORMANCE, terms },
        Command::CountTurnover { performance: PERFORMANCE, clock: UtcOffsets::default(), limit: 1 },
    ] {
        ledger.apply_command(command).unwrap();
    }
    TestLedger { emits_webhook_events: true, ..ledger }
}

fn row(place: SeatOrArea, barcode: &str) -> ImportedTicket {
    ImportedTicket::new(place, 0, 700, barcode.to_owned())
}

fn void(place: SeatOrArea, barcode: &str) -> ImportedTicket {
    let mut row = row(place, barcode);
    row.is_valid = false;
    row
}

fn used(place: SeatOrArea, barcode: &str) -> ImportedTicket {
    let mut row = row(place, barcode);
    row.checked_in_at_ms = Some(START_MS);
    row
}

/// Returns the verdicts, which must equal those of the preview.
pub(crate) fn import(ledger: &mut TestLedger, id: usize, orders: Vec<ImportedOrder>) -> Vec<RowVerdict> {
    let preview = ledger.read(|reader| reader.preview_import(&orders)).unwrap();
    let result = ledger.submit(None, &Command::ImportOrders(batch(id, orders)));
    assert_eq!(result, Ok(Outcome::OrdersImported(preview.clone())));
    ledger.audit();
    preview.concat()
}

fn undo(ledger: &mut TestLedger) -> ImportRecord {
    let result = ledger.submit(None, &Command::UndoImport { import: import_key(1), by: BY });
    let Ok(Outcome::ImportUndone(record)) = result else { panic!("{result:?}") };
    ledger.audit();
    *record
}

pub(crate) fn go_live(ledger: &mut TestLedger) -> SandboxSales {
    let mut sales = SandboxSales::default();
    for step in ledger.read(|reader| reader.plan_sandbox_removal(&mut sales)).unwrap() {
        ledger.submit(None, &Command::RemoveSandboxSales(step)).unwrap();
    }
    assert_eq!(ledger.audit().tasks, 0);
    sales
}

pub(crate) fn ticket(ledger: &TestLedger, barcode: &str) -> Option<TicketId> {
    ledger.read(|reader| reader.ticket_by_barcode(PERFORMANCE, barcode)).unwrap()
}

fn orders(ledger: &TestLedger) -> Vec<Order> {
    ledger.read(|reader| reader.performance_orders(PERFORMANCE, None, usize::MAX)).unwrap()
}

fn cancel(ledger: &mut TestLedger, barcode: &str) {
    let ticket = ticket(ledger, barcode).unwrap();
    let ground = CancellingParty::Buyer;
    ledger
        .apply_command(Command::CancelTickets {
            order: ticket.order(),
            tickets: vec![ticket],
            ground,
            reason: String::new(),
            by: None,
        })
        .unwrap();
}

fn scan(ledger: &mut TestLedger, barcode: &str) -> Option<Denial> {
    let scan = DoorCommand::Scan(Scan {
        key: ledger.index.into(),
        ticket: ticket(ledger, barcode).unwrap(),
        performance: PERFORMANCE,
        serial: OLD_BARCODE_SERIAL,
        gate: String::new(),
        is_exit: false,
        passed_at_ms: None,
        by: String::new(),
        day: None,
    });
    let result =
        ledger.apply_command(Command::Office(PERFORMANCE.office(), Box::new(OfficeCommand::Door(scan))));
    let Ok(Outcome::Office(outcome)) = result else { panic!("{result:?}") };
    let OfficeOutcome::Scanned(scanned) = *outcome else { panic!("{outcome:?}") };
    scanned.denial
}

/// Returns the journal's balances that are not zero, by account name.
pub(crate) fn books(ledger: &TestLedger) -> Vec<(&'static str, i64)> {
    let mut balances = BTreeMap::new();
    ledger.read(|reader| {
        reader
            .scan_journal_rows(VENUE, &JournalSelection::Numbers(0..=u64::MAX), 0, |_number, row| {
                for line in row.lines() {
                    *balances.entry(line.account.name()).or_default() += line.amount;
                }
                ControlFlow::Continue(())
            })
            .unwrap()
    });
    balances.into_iter().filter(|(_account, balance)| *balance != 0).collect()
}
