use marquee_ledger::accounting::{
    Channel, JournalAccount, JournalEntry, JournalLine, PaymentMethod, TaxClass,
};
use marquee_ledger::money::{Initiator, Movement, Seller, Tender, Transaction, TransactionCause};
use marquee_ledger::{EventId, OrderId};
use redb::{Database, ReadableDatabase, TableDefinition};

use super::*;
use crate::sales_index::entries::Batch;
use crate::sales_index::{Bytes, table_name};

const PERFORMANCE: PerformanceId = PerformanceId(256);
const HOST: Scope = Scope::new(0, OrganizationId(1));
const GUEST: Scope = Scope::new(0, OrganizationId(2));

type Totals = BTreeMap<(Currency, Figure), [i64; 2]>;

/// Returns a row and its seller. The kinds alternate, and the times jump back and forth across eight slots.
fn journal_row(number: u64) -> (JournalRow, Scope) {
    let at_ms = number * 7 % 16 * SLOT_MS / 2;
    let amount = number as i64 * 10 - 155;
    let currency: Currency = if number < 40 { "EUR" } else { "USD" }.parse().unwrap();
    let line = |account, amount| JournalLine { account, tax: TaxClass::None, amount };
    let entry = JournalRow::Entry(JournalEntry {
        at_ms,
        sold_at_ms: at_ms,
        order: OrderId(number.into()),
        performance: PERFORMANCE,
        event: EventId(1),
        channel: Channel::Online,
        method: PaymentMethod::Gateway,
        gateway_reference: String::new(),
        currency,
        lines: vec![line(JournalAccount::Gateway, amount), line(JournalAccount::Tickets, -amount)],
        earlier_postings: 0,
    });
    let (scope, tender, order) = match number % 5 {
        0 => return (entry, GUEST),
        1 => (GUEST, Tender::Cash, entry.order()),
        2 => (GUEST, Tender::Host, None),
        3 => (HOST, Tender::Gateway, entry.order()),
        _ => (HOST, Tender::Operator, None),
    };
    let mut transaction =
        Transaction::new(at_ms, Seller::default(), TransactionCause::Payment, Initiator::System, currency);
    transaction.order = order;
    transaction.movements = vec![Movement::new(tender, amount)];
    let mut row = JournalRow::Transaction(transaction);
    row.assume_seller(scope.seller, Some(HOST.seller));
    (row, scope)
}

/// Indexes 50 journal rows, and three performances that close at 1, 2 and 3 ms.
fn with_index(check: impl FnOnce(&SalesIndex)) {
    let mut entries = Entries::default();
    let mut batch = Batch::default();
    for number in 0..50 {
        let (row, scope) = journal_row(number);
        add_row(&mut entries, 0, number, &row, Some(Sale { scope, event: EventId(1) }));
    }
    for closes_at_ms in 1..=3_u64 {
        schedule::post(&mut entries, PerformanceId(256 * u128::from(closes_at_ms)), closes_at_ms);
    }
    batch.replace(Entries::default(), entries);
    let database = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
    let state = database.begin_write().unwrap();
    let name = table_name("test");
    batch.write(&mut state.open_table(TableDefinition::<Bytes, Bytes>::new(&name)).unwrap()).unwrap();
    state.commit().unwrap();
    check(&SalesIndex::open(&database.begin_read().unwrap(), "test").unwrap());
}

fn add_to(totals: &mut Totals, currency: Currency, figures: &[(Figure, [i64; 2])]) {
    for (figure, [first, second]) in figures {
        let total = totals.entry((currency, *figure)).or_default();
        *total = [total[0] + first, total[1] + second];
    }
}

fn scan(scope: Scope, time: &Range<u64>) -> (Totals, i64) {
    let mut totals = Totals::new();
    let mut revenue = 0;
    for (row, seller) in (0..50).map(journal_row) {
        if time.contains(&row.at_ms()) && (seller == scope || scope == HOST) {
            add_to(&mut totals, row.currency(), &row.figures(seller == scope));
            revenue += if seller == scope { row.performance_revenue() } else { 0 };
        }
    }
    (totals, revenue)
}

#[test]
fn sums_and_balances_equal_a_scan_at_every_slot() {
    with_index(|index| {
        for scope in [HOST, GUEST] {
            for until_ms in (0..9_u64).map(|slots| slots * SLOT_MS).chain([u64::MAX]) {
                let time = SLOT_MS..until_ms;
                let mut sums = Totals::new();
                let mut balances = Totals::new();
                let mut visit =
                    |_start_ms: u64, found: FigureSums| add_to(&mut sums, found.currency, &found.figures);
                index.for_each_book_slot(scope, &time, &mut visit).unwrap();
                assert_eq!(sums, scan(scope, &time).0);

                let (mut expected, revenue) = scan(scope, &(0..until_ms));
                expected.retain(|(_currency, figure), _sums| figure.is_balance());
                for found in index.book_balances(scope, until_ms).unwrap() {
                    add_to(&mut balances, found.currency, &found.figures);
                }
                assert_eq!(balances, expected);
                assert_eq!(balances.is_empty(), until_ms == 0);
                let changes = index.revenue_changes(scope, PERFORMANCE, until_ms).unwrap();
                assert_eq!(changes.map(|change| change.unwrap().1).sum::<i64>(), revenue);
            }
        }
    });
}

#[test]
fn a_guest_finds_its_rows_and_performances_without_the_hosts() {
    with_index(|index| {
        let rows = index.guest_journal_rows(&[GUEST], &(2..=10), 9).unwrap();
        assert_eq!(rows, [2, 5, 6, 7, 10].map(|number| (number, journal_row(number).0.at_ms())));
        assert_eq!(index.deferral_candidates(GUEST, 0).unwrap(), [PERFORMANCE]);
        assert!(index.deferral_candidates(GUEST, 4).unwrap().is_empty());
    });
}
