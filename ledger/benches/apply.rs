//! Single-threaded command throughput, with 1,000 commands per log entry and in-memory tables.
//!
//! Run with `cargo bench -p marquee-ledger`. The sales benchmarks start with an empty 50,000-seat stadium, so
//! their results are averages over a hall that is filling up.

use divan::Bencher;
use divan::counter::ItemsCount;
use marquee_ledger::audit::audit;
use marquee_ledger::catalog::layout::{Layout, Row, Seat, SeatKind};
use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
use marquee_ledger::checkout::basket::{BasketHold, BasketOrder};
use marquee_ledger::command::{
    BestAvailable, HoldRequest, Holder, OrderRequest, PaymentChoice, PaymentResult, Secret, Selection,
};
use marquee_ledger::gift_cards::{
    CardAction, CardCode, CardCommand, CardTerms, ImportedCard, MAX_CARDS_PER_IMPORT,
};
use marquee_ledger::operations::migration;
use marquee_ledger::operations::migration::{Blob, Cutover, MigrationAction, MigrationStep, RowBatch};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::reports::sales_totals::{DaySales, TicketTypeSales, UtcOffsets};
use marquee_ledger::store::read::Reader;
use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{
    AccountId, Command, EventId, FatalError, HallId, Ledger, LogPosition, Options, OrderId, OrganizationId,
    Outcome, PerformanceId, Request, RequestKey, SalesTotals, levels,
};
use marquee_schema::Level;
use redb::backends::InMemoryBackend;
use redb::{Database, Durability, ReadableDatabase, ReadableTable, TableDefinition};

const ROWS: u32 = 1_000;
const SEATS_PER_ROW: u32 = 50;
const SEATS: u32 = ROWS * SEATS_PER_ROW;
const COMMANDS_PER_ENTRY: u32 = 1_000;
const VENUE: u32 = 1;
const HALL: HallId = HallId::from_parts(1, VENUE, 1);
const PERFORMANCE: PerformanceId = PerformanceId::from_parts(2, 1, 2);

fn main() {
    divan::main();
}

/// A ledger with an empty stadium on sale.
struct StadiumFixture {
    commands_per_entry: u32,
    state: Database,
    ledger: Ledger,
    index: u64,
    keys: u128,
    level: Level,
}

impl StadiumFixture {
    fn new() -> Self {
        Self::with_batch_size(COMMANDS_PER_ENTRY)
    }

    fn with_batch_size(commands_per_entry: u32) -> Self {
        let mut stadium = Self { commands_per_entry, ..Self::empty() };
        let setting = vec![
            Command::DefineLayout { hall: HALL, version: 1, layout: stadium_layout() },
            Command::OpenPerformance { performance: PERFORMANCE, terms: default_terms() },
        ];
        stadium.apply(setting);
        stadium
    }

    /// Creates a ledger with no venue.
    fn empty() -> Self {
        let state = Database::builder()
            .create_with_backend(InMemoryBackend::new())
            .expect("the in-memory database opens");
        let mut ledger = Ledger::new("g1", Options::default());
        let transaction = state.begin_write().expect("a write transaction starts");
        ledger.open(&transaction).expect("an empty database opens");
        transaction.commit().expect("the transaction commits");
        Self { commands_per_entry: COMMANDS_PER_ENTRY, state, ledger, index: 0, keys: 0, level: Level::FIRST }
    }

    fn read<T>(&self, question: impl FnOnce(&Reader<'_>) -> Result<T, FatalError>) -> T {
        let snapshot = self.state.begin_read().expect("a read transaction starts");
        question(&Reader::open(&snapshot, "g1").expect("the reader opens")).expect("the query succeeds")
    }

    fn apply_migration_step(&mut self, act: MigrationAction) {
        self.apply(vec![Command::Transfer(Box::new(MigrationStep { venue: VENUE, epoch: 1, act }))]);
    }

    /// Sends the rows changed after log index `after`, or all rows if it is 0. Returns the new total number
    /// of batches sent.
    fn send_rows(&self, to: &mut Self, mut pieces: u64, after: u64) -> u64 {
        let rows = self.read(|reader| {
            let mut rows = Vec::new();
            if after > 0 {
                return reader
                    .changed_row_keys(VENUE, after)?
                    .into_iter()
                    .map(|name| reader.row(name))
                    .collect();
            }
            reader.each_row(VENUE, |name, value| {
                rows.push(migration::RowUpdate { name, value: Some(Blob(value)) });
                Ok::<_, FatalError>(())
            })?;
            Ok(rows)
        });
        for rows in rows.chunks(200) {
            to.apply_migration_step(MigrationAction::Arrive(RowBatch::new(
                1,
                pieces,
                rows.to_vec(),
                Vec::new(),
                None,
            )));
            pieces += 1;
        }
        pieces
    }

    /// Sells all seats in pairs.
    fn sell_out(&mut self) {
        self.sell_pairs(SEATS / 2);
    }

    /// Sells `pairs` pairs of seats.
    fn sell_pairs(&mut self, pairs: u32) {
        for first in (0..pairs).step_by(COMMANDS_PER_ENTRY as usize) {
            let count = COMMANDS_PER_ENTRY.min(pairs - first);
            let holds = (0..count).map(|_nth| hold_best_pair()).collect();
            let orders = self.apply(holds).into_iter().map(order_command).collect();
            let payments = self.apply(orders).iter().map(capture_command).collect();
            self.apply(payments);
        }
    }

    /// Fills every performance's sales totals with sales on `days` different days.
    fn fill_daily_sales(&self, days: u32) {
        let table: TableDefinition<'_, &[u8; 16], &[u8]> = TableDefinition::new("g1/ledger_turnovers");
        let state = self.state.begin_write().expect("a write transaction starts");
        {
            let mut rows = state.open_table(table).expect("the turnover table opens");
            let keys: Vec<[u8; 16]> = rows
                .iter()
                .expect("the table is readable")
                .map(|row| *row.expect("the row is readable").0.value())
                .collect();
            for key in keys {
                let mut turnover: SalesTotals = {
                    let known = rows.get(&key).expect("the row is readable").expect("the turnover exists");
                    decode(known.value()).expect("the turnover decodes")
                };
                let sales =
                    turnover.sales.entry("USD".parse().expect("USD is a valid currency code")).or_default();
                let sold = DaySales { tickets: 20, cancelled: 1, sold: 123_400, refunded: 4_500 };
                sales.days.extend((20_000..20_000 + days).map(|day| (day, sold)));
                sales.types.insert((0, 0), TicketTypeSales { tickets: 1_900, amount: 11_000_000 });
                rows.insert(&key, encode(&turnover).as_slice()).expect("the row is written");
            }
        }
        state.commit().expect("the transaction commits");
    }

    /// Applies the commands in one entry. Panics if one is rejected.
    fn submit(&mut self, commands: &[Command]) {
        self.index += 1;
        let mut transaction = self.state.begin_write().expect("a write transaction starts");
        transaction.set_durability(Durability::None).expect("the transaction has no persistent savepoint");
        let at = LogPosition { index: self.index, now_ms: 1_000 + self.index };
        let mut entry = self.ledger.begin_at_level(&transaction, at, self.level).expect("the entry begins");
        for command in commands {
            let answer = entry
                .apply(&Request { key: None, command: command.clone() })
                .expect("the command is applied");
            answer.result.expect("the command is accepted");
        }
        entry.finish(&mut Vec::new()).expect("the entry is written");
        transaction.commit().expect("the transaction commits");
    }

    /// Applies the commands in entries of `commands_per_entry`. Panics if one is rejected.
    fn apply(&mut self, commands: Vec<Command>) -> Vec<Outcome> {
        let mut outcomes = Vec::with_capacity(commands.len());
        let mut commands = commands.into_iter().peekable();
        let mut changes = Vec::new();
        while commands.peek().is_some() {
            self.index += 1;
            let mut transaction = self.state.begin_write().expect("a write transaction starts");
            transaction
                .set_durability(Durability::None)
                .expect("the transaction has no persistent savepoint");
            let at = LogPosition { index: self.index, now_ms: 1_000 + self.index };
            let mut entry =
                self.ledger.begin_at_level(&transaction, at, self.level).expect("the entry begins");
            for command in commands.by_ref().take(self.commands_per_entry as usize) {
                self.keys += 1;
                // Scatter the keys like the hashes used in production.
                let id = self.keys.wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
                let request = Request { key: Some(RequestKey { id, body: id }), command };
                let answer = entry.apply(&request).expect("the command is applied");
                outcomes.push(answer.result.expect("the command is accepted"));
            }
            changes.clear();
            entry.finish(&mut changes).expect("the entry is written");
            transaction.commit().expect("the transaction commits");
        }
        outcomes
    }
}

/// Measures the sales pause when a venue with 50,000 seats and 10,000 orders migrates, with 200 more orders
/// placed after the bulk copy. Covers the freeze, the changed rows, the digest of all rows and the cutover.
#[divan::bench(sample_count = 10, sample_size = 1)]
fn the_frozen_part_of_a_move(bencher: Bencher<'_, '_>) {
    let copied = || {
        let mut from = StadiumFixture::new();
        let mut to = StadiumFixture::empty();
        from.sell_pairs(10_000);
        from.apply_migration_step(MigrationAction::Prepare);
        to.apply_migration_step(MigrationAction::Await { attempt: 1 });
        let pieces = from.send_rows(&mut to, 0, 0);
        let through = from.read(|reader| reader.last_index());
        from.sell_pairs(200);
        (from, to, pieces, through)
    };
    bencher.with_inputs(copied).bench_local_values(|(mut from, mut to, pieces, through)| {
        from.apply_migration_step(MigrationAction::Depart { attempt: 1 });
        let pieces = from.send_rows(&mut to, pieces, through);
        let digest = from.read(|reader| reader.venue_digest(VENUE));
        let departure = from.read(|reader| reader.handover_point());
        let last = RowBatch::new(1, pieces, Vec::new(), Vec::new(), None);
        to.apply_migration_step(MigrationAction::Settle(Cutover {
            last,
            digest,
            departure,
            lost_after: None,
        }));
        (from, to)
    });
}

/// Holds one specific seat per command, scattered across the hall.
#[divan::bench(sample_count = 10, sample_size = 1)]
fn hold_one_chosen_seat(bencher: Bencher<'_, '_>) {
    // 24,001 is coprime to the seat count, so every seat is picked exactly once.
    let holds =
        || (0..SEATS).map(|nth| hold_command(Selection::Seats(vec![(nth * 24_001 % SEATS, 0)]))).collect();
    bencher
        .counter(ItemsCount::new(SEATS))
        .with_inputs(|| (StadiumFixture::new(), holds()))
        .bench_local_values(|(mut stadium, holds)| {
            stadium.apply(holds);
            stadium
        });
}

/// Holds one specific seat per log entry, which measures the per-entry overhead.
#[divan::bench(sample_count = 10, sample_size = 1)]
fn hold_one_chosen_seat_per_entry(bencher: Bencher<'_, '_>) {
    const COUNT: u32 = 10_000;
    let holds =
        || (0..COUNT).map(|nth| hold_command(Selection::Seats(vec![(nth * 24_001 % SEATS, 0)]))).collect();
    bencher
        .counter(ItemsCount::new(COUNT))
        .with_inputs(|| (StadiumFixture::with_batch_size(1), holds()))
        .bench_local_values(|(mut stadium, holds)| {
            stadium.apply(holds);
            stadium
        });
}

/// Holds the best two seats until the hall is full.
#[divan::bench(sample_count = 10, sample_size = 1)]
fn hold_best_two(bencher: Bencher<'_, '_>) {
    let count = SEATS / 2;
    bencher
        .counter(ItemsCount::new(count))
        .with_inputs(|| (StadiumFixture::new(), (0..count).map(|_nth| hold_best_pair()).collect()))
        .bench_local_values(|(mut stadium, holds)| {
            stadium.apply(holds);
            stadium
        });
}

/// Holds, orders and pays for two seats, counted as one purchase of three commands. Runs with and without
/// sales totals.
#[divan::bench(sample_count = 5, sample_size = 1, args = [true, false])]
fn purchase_best_two(bencher: Bencher<'_, '_>, has_turnover: bool) {
    let open = || {
        let mut stadium = StadiumFixture::new();
        if has_turnover {
            stadium.apply(vec![count_sales_command()]);
        }
        stadium
    };
    bencher.counter(ItemsCount::new(SEATS / 2)).with_inputs(open).bench_local_values(|mut stadium| {
        stadium.sell_out();
        stadium
    });
}

/// Pays for two held seats with a gift card, among this number of cards. Each entry has ten orders.
#[divan::bench(sample_count = 10, sample_size = 1, args = [10_000, 100_000])]
fn redeem_a_card(bencher: Bencher<'_, '_>, cards: usize) {
    const ORDERS: usize = 1_000;
    let seller = OrganizationId(1);
    let code = |number: usize| {
        CardCode::parse(&format!("CARD{number:012}")).expect("the code is valid").credential("")
    };
    let mut stadium = StadiumFixture { level: levels::CARDS, ..StadiumFixture::new() };
    let events = vec![(default_terms().event, seller)];
    stadium.submit(&[Command::RecordSellers { venue: VENUE, venue_owner: seller, events }]);
    let terms = CardTerms::new(default_terms().currency, 100_000);
    let imported: Vec<_> = (0..cards).map(|number| ImportedCard::new(code(number), terms)).collect();
    for batch in imported.chunks(MAX_CARDS_PER_IMPORT) {
        let import = CardCommand::new(VENUE, seller, CardAction::Import(batch.to_vec()), AccountId(1));
        stadium.submit(&[Command::Card(Box::new(import))]);
    }
    let holds = stadium.apply((0..10 * ORDERS).map(|_nth| hold_best_pair()).collect());
    let mut orders = Vec::new();
    for (nth, held) in holds.into_iter().enumerate() {
        let Command::PlaceOrder(single) = order_command(held) else { unreachable!("expected an order") };
        let mut request =
            BasketOrder::new(vec![BasketHold::new(single.hold, single.secret)], single.buyer, single.payment);
        // 7,919 is prime, so the cards are scattered and none is used twice.
        request.cards = vec![code(nth * 7_919 % cards)];
        orders.push(Command::OrderHolds(Box::new(request)));
    }
    let mut samples = orders.chunks(ORDERS);
    bencher.counter(ItemsCount::new(ORDERS)).bench_local(|| {
        for entry in samples.next().expect("there are at most ten samples").chunks(10) {
            stadium.submit(entry);
        }
    });
}

/// Reads the sales totals of 5,000 performances, each with sales on 100 days.
#[divan::bench(sample_count = 10, sample_size = 1)]
fn read_5_000_turnovers(bencher: Bencher<'_, '_>) {
    let mut stadium = StadiumFixture::new();
    let ids: Vec<_> = (1..=5_000).map(|nth| PerformanceId::from_parts(2, VENUE, 2 + nth)).collect();
    // Use a one-row hall, because the seat count does not matter here.
    let row = Layout { rows: stadium_layout().rows.into_iter().take(1).collect(), ..stadium_layout() };
    stadium.apply(vec![Command::DefineLayout { hall: HALL, version: 2, layout: row }]);
    let terms = Terms { layout_version: 2, ..default_terms() };
    let open = |performance: &PerformanceId| Command::OpenPerformance {
        performance: *performance,
        terms: terms.clone(),
    };
    stadium.apply(ids.iter().map(open).collect());
    let count = |performance: &PerformanceId| {
        let clock = UtcOffsets(vec![(0, 3_600)]);
        Command::CountTurnover { performance: *performance, clock, limit: 1 }
    };
    stadium.apply(ids.iter().map(count).collect());
    stadium.fill_daily_sales(100);
    bencher.counter(ItemsCount::new(ids.len())).bench_local(|| {
        stadium.read(|reader| {
            let mut days = 0;
            for id in &ids {
                let turnover = reader.sales_totals(*id)?.expect("the performance has a turnover");
                days += turnover.sales.values().map(|sales| sales.days.len()).sum::<usize>();
            }
            assert_eq!(days, 500_000);
            Ok(days)
        })
    });
}

/// Measures the audit of the sold-out stadium, per order. A clean report also confirms that the benchmarked
/// sales were correct.
#[divan::bench(sample_count = 5, sample_size = 1)]
fn audit_sold_out(bencher: Bencher<'_, '_>) {
    let mut stadium = StadiumFixture::new();
    stadium.sell_out();
    bencher.counter(ItemsCount::new(SEATS / 2)).bench_local(|| {
        let snapshot = stadium.state.begin_read().expect("a read transaction starts");
        let report = audit(&snapshot, "g1", &mut |_progress| {}).expect("the audit completes");
        assert!(report.is_clean() && report.tickets_valid == u64::from(SEATS), "{report:?}");
        report
    });
}

fn count_sales_command() -> Command {
    Command::CountTurnover { performance: PERFORMANCE, clock: UtcOffsets(vec![(0, 3_600)]), limit: 1 }
}

/// Measures reopening a ledger with 200,000 idempotency keys.
#[divan::bench(sample_count = 10, sample_size = 1)]
fn open_with_200_000_keys(bencher: Bencher<'_, '_>) {
    let mut stadium = StadiumFixture::new();
    let commands = (0..200_000).map(|_nth| Command::FinishTasks { tasks: Vec::new() }).collect();
    stadium.apply(commands);
    bencher.counter(ItemsCount::new(200_000u32)).bench_local(|| {
        let transaction = stadium.state.begin_write().expect("a write transaction starts");
        let mut ledger = Ledger::new("g1", Options::default());
        ledger.open(&transaction).expect("the ledger opens");
        ledger
    });
}

fn hold_command(selection: Selection) -> Command {
    Command::Hold(HoldRequest {
        performance: PERFORMANCE,
        holder: Holder::Guest(7),
        selection,
        secret: Secret(42),
        options: None,
    })
}

fn hold_best_pair() -> Command {
    let concessions = vec![0, 0];
    let section = None;
    let category = None;
    let accessible = false;
    hold_command(Selection::BestAvailable(BestAvailable { concessions, section, category, accessible }))
}

fn order_command(outcome: Outcome) -> Command {
    let Outcome::Held(held) = outcome else { unreachable!("expected the outcome of a hold") };
    Command::PlaceOrder(OrderRequest {
        hold: held.hold,
        secret: Secret(42),
        buyer: Buyer {
            account: None,
            email: "ann.example@example.org".to_owned(),
            name: "Ann Example".to_owned(),
            language: String::new(),
        },
        payment: PaymentChoice {
            gateway: "sandbox".to_owned(),
            method: "card_ok".to_owned(),
            return_url: String::new(),
            seller: String::new(),
            connected: None,
            marketing: None,
            checkout: None,
        },
    })
}

fn capture_command(outcome: &Outcome) -> Command {
    let Outcome::Ordered { order, total, .. } = *outcome else {
        unreachable!("expected the outcome of an order")
    };
    let intent = payment_intent_id(order);
    Command::SettlePayment { order, result: PaymentResult::Captured { intent, amount: total.amount } }
}

fn payment_intent_id(order: OrderId) -> String {
    format!("pi_{order}")
}

fn stadium_layout() -> Layout {
    let seat = |number: u32| Seat {
        label: number.to_string(),
        category: 0,
        kind: SeatKind::Standard,
        // Put an even number of seats on each side of the aisle, so that pairs fill the hall.
        apart: number == SEATS_PER_ROW / 2,
    };
    let row = |rank: u32| Row {
        section: 0,
        label: rank.to_string(),
        rank,
        seats: (1..=SEATS_PER_ROW).map(seat).collect(),
    };
    Layout {
        sections: vec!["Stands".to_owned()],
        categories: vec!["A".to_owned()],
        rows: (0..ROWS).map(row).collect(),
        areas: Vec::new(),
        sight: None,
    }
}

fn default_terms() -> Terms {
    Terms {
        event: EventId::from_parts(3, 1, 3),
        hall: HALL,
        layout_version: 1,
        starts_at_ms: 1_000_000_000,
        on_sale_from_ms: 0,
        on_sale_until_ms: 1_000_000_000,
        currency: "USD".parse().expect("USD is a valid currency code"),
        concessions: vec!["adult".to_owned()],
        prices: vec![Price { category: 0, concession: 0, amount: 4_500 }],
        refund: RefundPolicy { until_ms_before: 86_400_000, share_basis_points: 10_000, halves_up: false },
        ticket_limit: 0,
        hold_ms: 600_000,
        extension_ms: 300_000,
        payment_ms: 600_000,
        occupancy: None,
        rules: None,
    }
}
