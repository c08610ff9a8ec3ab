//! Builds and updates the index through a group's state machine.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use marquee_ledger::catalog::layout::{Area, Layout};
use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::command::{
    AreaRequest, CancellingParty, HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection,
};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::store::read::Reader;
use marquee_ledger::store::sources::SourceRow;
use marquee_ledger::{
    AccountId, Command, EventId, HallId, Options, Order, OrderId, OrganizationId, Outcome, PerformanceId,
    Request,
};
use marquee_replication::{EntryPosition, GroupId, Machine as _};
use redb::backends::InMemoryBackend;
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition, WriteTransaction};

use super::entries::{Batch, Entries};
use super::views::entries;
use super::{
    Bytes, Direction, KeyRange, SALE_PREFIX, STATUS_KEY, Sale, SalesIndex, Scope, View, WAITING_PREFIX,
    performance_key, table_name,
};
use crate::levels;
use crate::machine::{
    self, Answer, ChangePublisher, GroupStateMachine, PublicChange, PublicSnapshot, PublicSupplements,
    Subscribers,
};

const GROUP: GroupId = GroupId(1);
const VENUE: u32 = 7;
const SCOPE: Scope = Scope::new(VENUE, OrganizationId(9));
const PERFORMANCE: PerformanceId = PerformanceId::from_parts(2, VENUE, 2);
const START_MS: u64 = 1_800_000_000_000;
const HOUR_MS: u64 = 3_600_000;

struct TestCatalog {
    knows_seller: AtomicBool,
}

impl ChangePublisher for TestCatalog {
    fn opened(&self, _group: GroupId, _opened: PublicSnapshot, _supplements: &PublicSupplements) {}

    fn committed(
        &self,
        _group: GroupId,
        _changes: Vec<(u64, PublicChange)>,
        _supplements: &PublicSupplements,
    ) {
    }

    fn owner_of(&self, _event: EventId) -> Option<OrganizationId> {
        self.knows_seller.load(Ordering::Relaxed).then_some(SCOPE.seller)
    }
}

fn new_machine(catalog: &Arc<TestCatalog>) -> GroupStateMachine {
    let subscribers = Subscribers { publisher: Arc::<TestCatalog>::clone(catalog), ..Subscribers::empty() };
    GroupStateMachine::new(GROUP, Options::default(), subscribers)
}

fn terms() -> Terms {
    Terms {
        event: EventId::from_parts(3, VENUE, 3),
        hall: HallId::from_parts(1, VENUE, 1),
        layout_version: 1,
        starts_at_ms: START_MS + 100 * HOUR_MS,
        on_sale_from_ms: START_MS,
        on_sale_until_ms: START_MS + 100 * HOUR_MS,
        currency: "USD".parse().unwrap(),
        concessions: vec!["adult".to_owned()],
        prices: vec![Price { category: 0, concession: 0, amount: 1_000 }],
        refund: RefundPolicy { until_ms_before: HOUR_MS, share_basis_points: 10_000, halves_up: false },
        ticket_limit: 0,
        hold_ms: 600_000,
        extension_ms: 300_000,
        payment_ms: 300_000,
        occupancy: None,
        rules: None,
    }
}

struct TestGroup {
    database: Database,
    catalog: Arc<TestCatalog>,
    machine: GroupStateMachine,
    log_index: u64,
}

impl TestGroup {
    /// Opens a group with one performance on sale.
    fn new(knows_seller: bool) -> Self {
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let catalog = Arc::new(TestCatalog { knows_seller: AtomicBool::new(knows_seller) });
        let machine = new_machine(&catalog);
        let mut group = Self { database, catalog, machine, log_index: 0 };
        group.reopen();
        let layout = Layout {
            sections: vec!["Floor".to_owned()],
            categories: vec!["A".to_owned()],
            rows: Vec::new(),
            areas: vec![Area { section: 0, name: "Standing".to_owned(), category: 0, capacity: 1_000 }],
            sight: None,
        };
        group.apply(Command::DefineLayout { hall: terms().hall, version: 1, layout });
        group.apply(Command::OpenPerformance { performance: PERFORMANCE, terms: terms() });
        group
    }

    /// Commits one step of the state machine, and compares the index with the ledger.
    fn step<T>(&mut self, run: impl FnOnce(&mut GroupStateMachine, &WriteTransaction) -> T) -> T {
        let state = self.database.begin_write().unwrap();
        let result = run(&mut self.machine, &state);
        state.commit().unwrap();
        self.machine.committed();
        assert_eq!(self.difference(), None, "after entry {}", self.log_index);
        result
    }

    fn reopen(&mut self) {
        self.machine = new_machine(&self.catalog);
        self.step(|machine, state| machine.open(state).unwrap());
    }

    fn maintain(&mut self) -> bool {
        self.step(|machine, state| machine.maintain(state).unwrap())
    }

    fn finish_build(&mut self) {
        assert!(!self.is_complete());
        assert!((0..1_000).any(|_step| !self.maintain()));
        assert!(self.is_complete());
    }

    fn apply(&mut self, command: Command) -> Outcome {
        self.log_index += 1;
        let at = EntryPosition {
            index: self.log_index,
            now_ms: START_MS + self.log_index * 60_000,
            level: levels::LATEST,
        };
        let command = machine::Command::Ledger(Request { key: None, command });
        let mut answers = Vec::new();
        self.step(|machine, state| machine.apply(state, at, &[command.encode()], &mut answers).unwrap());
        let Some(Answer::Ledger(answer)) = answers.pop() else { panic!("no answer to {command:?}") };
        answer.result.unwrap()
    }

    fn sell(&mut self, name: &str) -> OrderId {
        let hold = HoldRequest {
            performance: PERFORMANCE,
            holder: Holder::Guest(self.log_index.into()),
            selection: Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 1 }]),
            secret: Secret(1),
            options: None,
        };
        let buyer =
            Buyer { name: name.to_owned(), email: format!("to.{name}@example.org"), ..Buyer::default() };
        let payment = PaymentChoice {
            gateway: "sandbox".to_owned(),
            method: "card_ok".to_owned(),
            return_url: String::new(),
            seller: String::new(),
            connected: None,
            marketing: None,
            checkout: None,
        };
        let outcome = self.apply(Command::Buy { hold, buyer, payment });
        let Outcome::Ordered { order, total, .. } = outcome else { panic!("{outcome:?}") };
        let result = PaymentResult::Captured { intent: format!("pi-{order}"), amount: total.amount };
        self.apply(Command::SettlePayment { order, result });
        order
    }

    fn cancel(&mut self, order: OrderId) {
        let ground = CancellingParty::Seller;
        let reason = "Ill".to_owned();
        self.apply(Command::CancelTickets { order, tickets: Vec::new(), ground, reason, by: None });
    }

    fn erase(&mut self, order: OrderId) {
        let outcome = self.apply(Command::Anonymise { orders: vec![order], account: None, erasure: None });
        assert_eq!(outcome, Outcome::Treated { count: 1 });
    }

    fn index(&self) -> SalesIndex {
        SalesIndex::open(&self.database.begin_read().unwrap(), &GROUP.table_prefix()).unwrap()
    }

    fn is_complete(&self) -> bool {
        self.index().is_complete().unwrap()
    }

    fn difference(&self) -> Option<Vec<u8>> {
        let state = self.database.begin_read().unwrap();
        let namespace = GROUP.table_prefix();
        self.index().first_difference(&Reader::open(&state, &namespace).unwrap()).unwrap()
    }

    fn count_orders(&self, name: &str) -> usize {
        self.index()
            .scan(View::Terms, &[SCOPE], &KeyRange::prefixed(name.as_bytes()), Direction::Ascending)
            .unwrap()
            .count()
    }

    /// Returns whether any key or value contains a lowercase text, in any case.
    fn mentions(&self, text: &str) -> bool {
        let table = self.index().0.unwrap();
        table.iter().unwrap().map(Result::unwrap).any(|(key, value)| {
            String::from_utf8_lossy(&[key.value(), value.value()].concat()).to_lowercase().contains(text)
        })
    }

    fn status(&self) -> Vec<u8> {
        self.index().0.unwrap().get(STATUS_KEY).unwrap().unwrap().value().to_vec()
    }

    /// Writes an index row without the state machine.
    fn overwrite(&self, key: &[u8], value: &[u8]) {
        let state = self.database.begin_write().unwrap();
        let name = table_name(&GROUP.table_prefix());
        state.open_table(TableDefinition::<Bytes, Bytes>::new(&name)).unwrap().insert(key, value).unwrap();
        state.commit().unwrap();
    }

    fn lose_index(&mut self) {
        self.overwrite(STATUS_KEY, &[]);
        self.reopen();
    }
}

#[test]
fn comps_are_listed_without_other_orders_and_after_a_rebuild() {
    let mut group = TestGroup::new(true);
    group.sell("Ada");
    let outcome = group.apply(Command::IssueComps(Box::new(CompRequest {
        performance: PERFORMANCE,
        selection: Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 1 }]),
        secret: Secret(1),
        recipient: Buyer { name: "Ben".to_owned(), email: "ben@example.org".to_owned(), ..Buyer::default() },
        reason: String::new(),
        by: AccountId(9),
    })));
    let Outcome::Ordered { order, .. } = outcome else { panic!("{outcome:?}") };
    group.sell("Cy");
    group.lose_index();
    assert_eq!(group.index().comps(PERFORMANCE).unwrap(), None);
    group.finish_build();
    assert_eq!(group.index().comps(PERFORMANCE).unwrap(), Some(vec![order]));
}

#[test]
fn a_build_keeps_up_with_sales_cancellations_and_erasures() {
    for seed in 0..8_u8 {
        let mut group = TestGroup::new(seed < 4);
        let mut orders = Vec::from_iter((0..8).map(|_sale| group.sell("Ada")));
        let mut named = orders.len();
        group.lose_index();
        assert!(!group.is_complete(), "seed {seed}");
        for (step, random) in blake3::hash(&[seed]).as_bytes().iter().enumerate() {
            group.catalog.knows_seller.fetch_or(step == 16, Ordering::Relaxed);
            match (random % 8, usize::from(random / 8).checked_rem(orders.len())) {
                (0, Some(position)) => group.cancel(orders.swap_remove(position)),
                (1, Some(position)) => {
                    group.erase(orders.swap_remove(position));
                    named -= 1;
                }
                (2 | 3, _) => {
                    orders.push(group.sell("Ada"));
                    named += 1;
                }
                (4, _) => group.reopen(),
                _ => _ = group.maintain(),
            }
        }
        if !group.is_complete() {
            group.finish_build();
        }
        assert_eq!(group.count_orders("ada"), named, "seed {seed}");
    }
}

#[test]
fn reopening_resumes_a_build_and_keeps_a_complete_index() {
    let mut group = TestGroup::new(true);
    for _sale in 0..5 {
        group.sell("Ada");
    }
    group.lose_index();
    group.maintain();
    assert_eq!(group.count_orders("ada"), 3);
    group.reopen();
    assert_eq!(group.count_orders("ada"), 4);
    group.finish_build();
    group.reopen();
    assert_eq!((group.is_complete(), group.count_orders("ada")), (true, 5));
}

#[test]
fn an_index_of_another_history_or_format_is_dropped() {
    let mut group = TestGroup::new(true);
    let other_history = group.status();
    group.sell("Ada");
    let mut other_format = group.status();
    other_format[0] += 1;
    let stale = SCOPE.key(View::Terms, &[b"stale"]);
    for status in [other_history, other_format] {
        group.overwrite(&stale, &[]);
        assert_eq!(group.difference().as_ref(), Some(&stale));
        group.overwrite(STATUS_KEY, &status);
        group.reopen();
        group.finish_build();
        assert_eq!((group.count_orders("stale"), group.count_orders("ada")), (0, 1));
    }
}

#[test]
fn only_a_deleted_index_is_marked_for_overwriting() {
    let mut group = TestGroup::new(true);
    assert!(group.machine.take_erased_tables().is_empty());
    let other_history = group.status();
    group.sell("Ada");
    group.reopen();
    assert!(group.machine.take_erased_tables().is_empty());
    group.overwrite(STATUS_KEY, &other_history);
    group.reopen();
    assert_eq!(group.machine.take_erased_tables(), group.machine.local_tables());
    assert!(group.machine.take_erased_tables().is_empty());
}

#[test]
fn rows_wait_for_an_unknown_seller() {
    let mut group = TestGroup::new(false);
    let [cancelled, erased, _unchanged] = ["Ada"; 3].map(|name| group.sell(name));
    group.cancel(cancelled);
    group.reopen();
    assert!(!group.maintain());
    assert_eq!(group.count_orders("ada"), 0);
    assert_eq!([VENUE, VENUE + 1].map(|venue| group.index().covers(&[venue]).unwrap()), [false, true]);
    group.catalog.knows_seller.store(true, Ordering::Relaxed);
    group.erase(erased);
    group.finish_build();
    assert_eq!(group.count_orders("ada"), 2);
}

#[test]
fn a_withdrawn_performance_leaves_no_row_waiting() {
    let mut group = TestGroup::new(true);
    group.apply(Command::CountViews { performance: PERFORMANCE, views: 1 });
    group.apply(Command::WithdrawPerformance { performance: PERFORMANCE });
    group.lose_index();
    while group.maintain() {}
    assert!(group.is_complete());
}

#[test]
fn an_erased_name_is_in_no_row() {
    let mut group = TestGroup::new(true);
    let [order, _other] = ["Lovelace", "Hopper"].map(|name| group.sell(name));
    assert!(group.mentions("lovelace"));
    group.erase(order);
    assert!(!group.mentions("lovelace") && group.mentions("hopper"));
}

#[test]
fn a_corrupt_row_starts_a_rebuild_instead_of_stopping_the_node() {
    let mut group = TestGroup::new(true);
    for _sale in 0..3 {
        group.sell("Ada");
    }
    group.overwrite(&performance_key(SALE_PREFIX, PERFORMANCE, &[]), b"short");
    group.sell("Ada");
    group.finish_build();
    group.overwrite(&[WAITING_PREFIX, u8::MAX], &[]);
    group.reopen();
    group.finish_build();
    assert_eq!(group.count_orders("ada"), 4);
}

#[test]
fn a_change_leaves_out_only_the_entries_that_both_versions_of_an_order_have() {
    let mut group = TestGroup::new(true);
    let id = group.sell("Ada");
    let state = group.database.begin_read().unwrap();
    let order = Reader::open(&state, &GROUP.table_prefix()).unwrap().order(id).unwrap().unwrap();
    let sale = Some(Sale { scope: SCOPE, event: order.event });
    let rows = |removed: Entries, added: Entries| {
        let mut batch = Batch::default();
        batch.replace(removed, added);
        batch.into_rows()
    };
    let edits: [fn(&mut Order); 5] = [
        |order| order.status = OrderStatus::AwaitingPayment,
        |order| order.buyer.name.push('m'),
        |order| order.buyer.email.push('x'),
        |order| order.placed_at_ms += 1,
        |order| order.hold.0 += 1 << 100,
    ];
    let original = SourceRow::Order(Box::new(order.clone()));
    for (number, edit) in edits.into_iter().enumerate() {
        let mut edited = order.clone();
        edit(&mut edited);
        let edited = SourceRow::Order(Box::new(edited));
        for (old, new) in [(&original, &edited), (&edited, &original)] {
            let expected = rows(entries(old, None, sale), entries(new, None, sale));
            let actual = rows(entries(old, Some(new), sale), entries(new, Some(old), sale));
            assert_eq!(actual, expected, "edit {number}");
        }
    }
    // The customer's sums, the count of orders and the door list's checksum remain.
    assert_eq!(rows(Entries::default(), entries(&original, Some(&original), sale)).len(), 3);
}
