//! The shared test fixture: an in-memory ledger and builders for test data.

use std::cell::Cell;

use marquee_ledger::audit::{Report, audit};
use marquee_ledger::catalog::layout::{Area, Layout, Row, Seat, SeatIndex, SeatKind, Sightlines};
use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
use marquee_ledger::change::Change;
use marquee_ledger::command::{HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection};
use marquee_ledger::holds::category_counts::SeatCounter;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{
    Answer, Command, EventId, HallId, Ledger, LedgerEntry, LogPosition, Options, OrderId, Outcome,
    PerformanceId, Refusal, Request, RequestKey, levels,
};
use marquee_schema::Level;
use redb::backends::InMemoryBackend;
use redb::{Database, Durability, ReadTransaction, ReadableDatabase};

pub(crate) const NAMESPACE: &str = "g1";
pub(crate) const VENUE: u32 = 7;
pub(crate) const HALL: HallId = HallId::from_parts(1, VENUE, 1);
pub(crate) const PERFORMANCE: PerformanceId = PerformanceId::from_parts(2, VENUE, 2);
/// Initial time of the test clock, in Unix milliseconds.
pub(crate) const START_MS: u64 = 1_800_000_000_000;
/// Default start time of a performance: 100 hours after `START_MS`.
pub(crate) const SHOW_START_MS: u64 = START_MS + 100 * 3_600_000;

pub(crate) const NEWEST_LEVEL: Level = levels::COMPLETE_MERGES;

/// Returns the feature level of a test that names none. `tests/run` repeats the core tests with `LEDGER_LEVEL=0`, because old logs
/// replay by the rules of that level.
pub(crate) fn default_level() -> Level {
    if IS_FIRST_LEVEL.get() {
        return Level::FIRST;
    }
    std::env::var("LEDGER_LEVEL").map_or(NEWEST_LEVEL, |level| Level(level.parse().unwrap()))
}

thread_local! {
    static IS_FIRST_LEVEL: Cell<bool> = const { Cell::new(false) };
}

/// While it exists, new ledgers start at feature level 0. For tests of rules that have changed since, or of an upgrade.
pub(crate) struct FirstLevel;

impl FirstLevel {
    pub(crate) fn enter() -> Self {
        IS_FIRST_LEVEL.set(true);
        Self
    }
}

impl Drop for FirstLevel {
    fn drop(&mut self) {
        IS_FIRST_LEVEL.set(false);
    }
}

/// A ledger, its storage and its clock.
pub(crate) struct TestLedger {
    pub(crate) state: Database,
    pub(crate) ledger: Ledger,
    pub(crate) options: Options,
    pub(crate) index: u64,
    pub(crate) now_ms: u64,
    pub(crate) changes: Vec<Change>,
    /// Whether entries emit events for sellers' webhook endpoints.
    pub(crate) emits_webhook_events: bool,
    /// Whether entries notify transfer recipients and buyers whose payment failed late.
    pub(crate) writes_to_all: bool,
    /// See [`LedgerEntry::guard_counter_sales`](marquee_ledger::LedgerEntry::guard_counter_sales).
    pub(crate) guards_counter_sales: bool,
    /// The feature level at which entries are applied.
    pub(crate) level: Level,
    /// `None` makes commits cheaper.
    pub(crate) durability: Durability,
}

impl TestLedger {
    pub(crate) fn new() -> Self {
        Self::with_options(Options::default())
    }

    pub(crate) fn with_options(options: Options) -> Self {
        let state = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let ledger = Ledger::new(NAMESPACE, options);
        let now_ms = START_MS;
        let changes = Vec::new();
        let emits_webhook_events = false;
        let writes_to_all = false;
        let mut stage = Self {
            state,
            ledger,
            options,
            index: 0,
            now_ms,
            changes,
            emits_webhook_events,
            writes_to_all,
            guards_counter_sales: true,
            level: default_level(),
            durability: Durability::Immediate,
        };
        stage.reopen();
        stage
    }

    /// Discards the in-memory state and reloads it, as a restart does.
    pub(crate) fn reopen(&mut self) {
        self.ledger = Ledger::new(NAMESPACE, self.options);
        let transaction = self.state.begin_write().unwrap();
        self.ledger.open(&transaction).unwrap();
        transaction.commit().unwrap();
    }

    /// Applies one log entry.
    pub(crate) fn apply_entry(&mut self, requests: &[Request]) -> Vec<Answer> {
        self.with_entry(|entry| requests.iter().map(|request| entry.apply(request).unwrap()).collect())
    }

    /// Applies one command in its own entry.
    pub(crate) fn submit(&mut self, key: Option<RequestKey>, command: &Command) -> Result<Outcome, Refusal> {
        self.with_entry(|entry| entry.apply(&Request { key, command: command.clone() }).unwrap().result)
    }

    pub(crate) fn with_entry<T>(&mut self, apply: impl FnOnce(&mut LedgerEntry<'_>) -> T) -> T {
        self.index += 1;
        let mut transaction = self.state.begin_write().unwrap();
        transaction.set_durability(self.durability).unwrap();
        let at = LogPosition { index: self.index, now_ms: self.now_ms };
        let mut entry = self.ledger.begin_at_level(&transaction, at, self.level).unwrap();
        entry.set_webhook_events(self.emits_webhook_events);
        entry.set_holder_notifications(self.writes_to_all);
        entry.guard_counter_sales(self.guards_counter_sales);
        let answers = apply(&mut entry);
        self.changes.clear();
        entry.finish(&mut self.changes).unwrap();
        transaction.commit().unwrap();
        answers
    }

    /// Applies one command without an idempotency key, in its own entry.
    pub(crate) fn apply_command(&mut self, command: Command) -> Result<Outcome, Refusal> {
        self.apply_entry(&[Request { key: None, command }]).remove(0).result
    }

    /// Applies one command with an idempotency key, in its own entry.
    pub(crate) fn apply_with_key(&mut self, id: u128, body: u128, command: Command) -> Answer {
        self.apply_entry(&[Request { key: Some(RequestKey { id, body }), command }]).remove(0)
    }

    /// Audits the tables and panics on any violation.
    #[track_caller]
    pub(crate) fn audit(&self) -> Report {
        let report = audit(&self.snapshot(), NAMESPACE, &mut |_progress| {}).unwrap();
        assert!(report.is_clean(), "{:#?}", report.violations);
        let running = self.ledger.seat_counter();
        let recount = SeatCounter::default();
        self.read(|reader| {
            for id in reader.performances(None, usize::MAX).unwrap() {
                assert_eq!(running.counts(reader, id).unwrap(), recount.counts(reader, id).unwrap(), "{id}");
            }
        });
        report
    }

    pub(crate) fn snapshot(&self) -> ReadTransaction {
        self.state.begin_read().unwrap()
    }

    /// Reads the ledger as of the last entry.
    pub(crate) fn read<T>(&self, question: impl FnOnce(&Reader<'_>) -> T) -> T {
        let snapshot = self.snapshot();
        let reader = Reader::open(&snapshot, NAMESPACE).unwrap();
        question(&reader)
    }
}

/// Parses a text layout. Rows are separated by spaces and listed from best to worst.
///
/// - `.` and `,` are seats of the first and second category.
/// - `@` is a wheelchair space and `c` a companion seat, both in the first category.
/// - `*` is the seat at the focal point and `x` a seat with a restricted view.
/// - `|` is an aisle, and `/` starts the next section.
/// - `area:N` is an area of the first category with capacity N.
pub(crate) fn parse_layout(text: &str) -> Layout {
    let mut layout = Layout {
        sections: vec!["S0".to_owned()],
        categories: vec!["A".to_owned(), "B".to_owned()],
        rows: Vec::new(),
        areas: Vec::new(),
        sight: None,
    };
    for word in text.split_whitespace() {
        let section = layout.sections.len() as u16 - 1;
        if word == "/" {
            layout.sections.push(format!("S{}", section + 1));
        } else if let Some(capacity) = word.strip_prefix("area:") {
            let name = format!("G{}", layout.areas.len());
            let capacity = capacity.parse().unwrap();
            layout.areas.push(Area { section, name, category: 0, capacity });
        } else {
            let rank = layout.rows.len() as u32;
            layout.rows.push(Row { section, label: format!("R{rank}"), rank, seats: parse_row(word) });
        }
    }
    Layout { sight: parse_sightlines(text), ..layout }
}

fn parse_sightlines(text: &str) -> Option<Sightlines> {
    let mut seats = Vec::new();
    for (row, y) in
        text.split_whitespace().filter(|word| *word != "/" && !word.starts_with("area:")).zip(0_u32..)
    {
        seats.extend(
            row.chars().zip(0_u32..).filter(|(letter, _x)| *letter != '|').map(|(letter, x)| (letter, x, y)),
        );
    }
    let (_focus, at_x, at_y) = *seats.iter().find(|(letter, ..)| *letter == '*')?;
    Some(Sightlines {
        remoteness: seats
            .iter()
            .map(|(_letter, x, y)| x.abs_diff(at_x).pow(2) + y.abs_diff(at_y).pow(2))
            .collect(),
        restricted: seats
            .iter()
            .zip(0..)
            .filter(|((letter, ..), _seat)| *letter == 'x')
            .map(|(_at, seat)| seat)
            .collect(),
    })
}

fn parse_row(word: &str) -> Vec<Seat> {
    let mut seats = Vec::new();
    let mut apart = false;
    for letter in word.chars() {
        let (category, kind) = match letter {
            '|' => {
                apart = true;
                continue;
            }
            '.' | '*' | 'x' => (0, SeatKind::Standard),
            ',' => (1, SeatKind::Standard),
            '@' => (0, SeatKind::Accessible),
            'c' => (0, SeatKind::Companion),
            other => panic!("unknown seat character {other:?}"),
        };
        let label = (seats.len() + 1).to_string();
        seats.push(Seat { label, category, kind, apart: std::mem::take(&mut apart) });
    }
    seats
}

/// Returns the default terms: 10.00 or 20.00 for adults by category, 5.00 for children in the first category,
/// and a full refund until one day before the start.
pub(crate) fn default_terms() -> Terms {
    let price = |category, concession, amount| Price { category, concession, amount };
    Terms {
        event: EventId::from_parts(3, VENUE, 3),
        hall: HALL,
        layout_version: 1,
        starts_at_ms: SHOW_START_MS,
        on_sale_from_ms: START_MS,
        on_sale_until_ms: SHOW_START_MS,
        currency: "USD".parse().unwrap(),
        concessions: vec!["adult".to_owned(), "child".to_owned()],
        prices: vec![price(0, 0, 1_000), price(0, 1, 500), price(1, 0, 2_000)],
        refund: RefundPolicy {
            until_ms_before: 24 * 3_600_000,
            share_basis_points: 10_000,
            halves_up: false,
        },
        ticket_limit: 0,
        hold_ms: 600_000,
        extension_ms: 300_000,
        payment_ms: 300_000,
        occupancy: None,
        rules: None,
    }
}

/// Derives a person's secret from their name.
pub(crate) fn secret_for(name: &str) -> Secret {
    Secret(name_to_number(name))
}

/// Derives a number from a name.
pub(crate) fn name_to_number(name: &str) -> u128 {
    name.bytes().fold(0, |number, byte| number * 256 + u128::from(byte))
}

/// Builds a guest's hold request for specific seats.
pub(crate) fn hold_seats(who: &str, seats: &[SeatIndex]) -> HoldRequest {
    hold_request(who, Selection::Seats(seats.iter().map(|seat| (*seat, 0)).collect()))
}

/// Builds a guest's hold request.
pub(crate) fn hold_request(who: &str, selection: Selection) -> HoldRequest {
    let holder = Holder::Guest(name_to_number(who));
    HoldRequest { performance: PERFORMANCE, holder, selection, secret: secret_for(who), options: None }
}

/// Builds a buyer without an account.
pub(crate) fn guest_buyer(who: &str) -> Buyer {
    Buyer {
        account: None,
        email: format!("{who}@example.org"),
        name: who.to_owned(),
        language: String::new(),
    }
}

/// Returns the default payment method.
pub(crate) fn sandbox_payment() -> PaymentChoice {
    PaymentChoice {
        gateway: "sandbox".to_owned(),
        method: "card_ok".to_owned(),
        return_url: String::new(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    }
}

/// Builds the command that reports an order's payment as captured.
pub(crate) fn capture_command(order: OrderId, amount: i64) -> Command {
    Command::SettlePayment {
        order,
        result: PaymentResult::Captured { intent: format!("pi-{order}"), amount },
    }
}
