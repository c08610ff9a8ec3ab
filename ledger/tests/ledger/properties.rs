//! Property tests that run random commands and compare the ledger with the [`reference_model`](crate::reference_model)
//! after every step.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::catalog::capacity::{AreaChange, CapacityChange};
use marquee_ledger::catalog::terms::{RefundPolicy, Terms};
use marquee_ledger::change::{Change, SeatStatus};
use marquee_ledger::command::{
    AreaRequest, BestAvailable, CancellingParty, OrderRequest, PaymentResult, SeatOrArea, Selection,
};
use marquee_ledger::orders::order::{OrderStatus, RefundId, RefundStatus, TicketStatus};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, HoldId, Order, OrderId, Outcome, Refusal, Request, RequestKey, SalesTotals};
use proptest::prelude::*;
use proptest::test_runner::TestCaseError;

use crate::fixture::{self, HALL, PERFORMANCE, START_MS, TestLedger, VENUE};
use crate::operations::migration_coordinator;
use crate::operations::migration_coordinator::TestCoordinator;
use crate::reference_model::{
    EXTENSION_MS, ExpectedResponse, HOLD_MS, ModelHall, ModelRefundStatus, ModelSeat, PAYMENT_MS,
    REFUND_PERCENT, ReferenceModel, TICKET_LIMIT, TestAction, TransferState,
};

const HALL_LAYOUT: &str = "....|... .@c...@ ...,,,, ..... area:7";
const SEATS: u32 = 26;
const BUYER_NAMES: [&str; 4] = ["ann", "bob", "cid", "dan"];
/// The cancellation deadline, chosen to fall in the middle of a long run.
const CANCEL_UNTIL_MS: u64 = START_MS + 4_000_000;

/// The ledger, the reference model, and a live view built from change events.
struct ModelHarness {
    stage: TestLedger,
    auditor: ReferenceModel,
    holds: Vec<HoldId>,
    orders: Vec<OrderId>,
    view: Vec<SeatStatus>,
    view_area: u32,
    view_seq: u64,
    next_expiry_ms: u64,
    /// Every command with its timestamp, for replay.
    story: Vec<(u64, Request)>,
    /// Each keyed request with its response.
    answers: Vec<(Request, Result<Outcome, Refusal>)>,
}

impl ModelHarness {
    fn new() -> Self {
        let mut pair = Self {
            stage: TestLedger::new(),
            auditor: ReferenceModel::new(ModelHall::new(HALL_LAYOUT), START_MS, CANCEL_UNTIL_MS),
            holds: Vec::new(),
            orders: Vec::new(),
            view: vec![SeatStatus::Free; SEATS as usize],
            view_area: 7,
            view_seq: 0,
            next_expiry_ms: u64::MAX,
            story: Vec::new(),
            answers: Vec::new(),
        };
        let layout = fixture::parse_layout(HALL_LAYOUT);
        let terms = Terms {
            starts_at_ms: CANCEL_UNTIL_MS + 1_000,
            refund: RefundPolicy {
                until_ms_before: 1_000,
                share_basis_points: REFUND_PERCENT as u16 * 100,
                halves_up: false,
            },
            ticket_limit: TICKET_LIMIT as u16,
            hold_ms: HOLD_MS,
            extension_ms: EXTENSION_MS,
            payment_ms: PAYMENT_MS,
            ..fixture::default_terms()
        };
        pair.submit_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        pair.submit_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
        pair
    }

    fn submit_command(&mut self, command: Command) -> Result<Outcome, Refusal> {
        self.stage.now_ms = self.auditor.now_ms;
        let id = self.story.len() as u128;
        let request = Request { key: Some(RequestKey { id, body: id }), command };
        self.story.push((self.stage.now_ms, request.clone()));
        let answer = self.stage.apply_entry(std::slice::from_ref(&request)).remove(0);
        self.answers.push((request, answer.result.clone()));
        self.update_live_view();
        answer.result
    }

    /// The capacity rules test no feature level, so they apply at the level of this model too.
    fn set_capacity(&mut self, capacity: Option<u32>, withheld: Option<u32>) -> ExpectedResponse {
        self.stage.now_ms = self.auditor.now_ms;
        let change = CapacityChange::new(PERFORMANCE, 1, vec![AreaChange::new(0, capacity, withheld)]);
        let command = Command::SetCapacity(Box::new(change));
        let result = self.stage.submit(None, &command);
        self.story.push((self.stage.now_ms, Request { key: None, command }));
        self.update_live_view();
        match result {
            Ok(_done) => ExpectedResponse::Done,
            Err(Refusal::Capacity(refusal)) => ExpectedResponse::CapacityRefused(refusal),
            Err(refusal) => ExpectedResponse::Refused(refusal.code()),
        }
    }

    /// Applies the last entry's change events to the live view.
    fn update_live_view(&mut self) {
        for change in &self.stage.changes {
            match change {
                Change::Seats(seats) => {
                    self.view_seq += 1;
                    assert_eq!(seats.seq, self.view_seq, "sequence numbers have no gaps");
                    seats.seats.iter().for_each(|(seat, status)| self.view[*seat as usize] = *status);
                    seats.areas.iter().for_each(|(_area, free)| self.view_area = *free);
                }
                Change::NextExpiry(at_ms) => self.next_expiry_ms = *at_ms,
                Change::Performance(_)
                | Change::Order { .. }
                | Change::Task { .. }
                | Change::Venue { .. } => {}
            }
        }
    }

    /// Periodically adds a batch of orders to the sales totals, which the audit then checks against the
    /// orders. The reference model is not affected.
    fn advance_sales_backfill(&mut self) -> Result<(), TestCaseError> {
        if self.story.len() % 5 == 4 {
            let clock = UtcOffsets(vec![(0, 3_600), (START_MS + 200_000, 7_200)]);
            let counted =
                self.submit_command(Command::CountTurnover { performance: PERFORMANCE, clock, limit: 2 });
            prop_assert!(matches!(counted, Ok(Outcome::Treated { .. })), "{:?}", counted);
            prop_assert!(self.stage.changes.is_empty());
        }
        Ok(())
    }

    fn run_action(&mut self, act: &TestAction) -> Result<(), TestCaseError> {
        self.advance_sales_backfill()?;
        let verdict = match self.command_for(act) {
            None => {
                if matches!(act, TestAction::Restart) {
                    self.stage.reopen();
                }
                if let TestAction::Capacity { capacity, withheld } = act {
                    self.set_capacity(*capacity, *withheld)
                } else {
                    ExpectedResponse::Done
                }
            }
            Some(command) => {
                let again = command.clone();
                let result = self.submit_command(command);
                // A retry gets the same response and changes nothing.
                let request = self.answers.last().unwrap().0.clone();
                assert_eq!(request.command, again);
                let repeated = self.stage.apply_entry(&[request]).remove(0);
                assert_eq!(repeated.result, result);
                assert!(self.stage.changes.is_empty());
                self.model_response(result)
            }
        };
        prop_assert_eq!(verdict, self.auditor.predict_response(act), "{:?}", act);
        self.compare_with_model()
    }

    /// Retries every earlier request for the venue and checks that each gets its original response from the
    /// current owner.
    fn retry_all_requests(&mut self) -> Result<(), TestCaseError> {
        let reported =
            self.answers.iter().filter(|(request, _answer)| request.command.partition() == Some(VENUE));
        let (story, first): (Vec<Request>, Vec<_>) =
            reported.map(|(request, answer)| (request.clone(), answer)).unzip();
        let answers = self.stage.apply_entry(&story);
        prop_assert!(self.stage.changes.is_empty());
        for (answer, first) in answers.iter().zip(first) {
            prop_assert_eq!(&answer.result, first);
        }
        Ok(())
    }

    fn compare_with_model(&self) -> Result<(), TestCaseError> {
        let seats = self.auditor.seat_statuses();
        let now = self.stage.read(|reader| reader.availability(PERFORMANCE)).unwrap().unwrap();
        prop_assert_eq!(&now.statuses, &seats);
        prop_assert_eq!(now.areas[0], self.auditor.area_capacity_left());
        let area = self.stage.read(|reader| reader.area_counts(PERFORMANCE)).unwrap()[0];
        prop_assert_eq!([area.capacity, area.taken(), area.withheld], self.auditor.area_counts());
        prop_assert!(area.taken() + area.withheld <= area.capacity);
        prop_assert_eq!((&self.view, self.view_area, self.view_seq), (&seats, now.areas[0], now.seq));
        prop_assert_eq!(self.next_expiry_ms, self.auditor.next_expiry_ms());
        for (id, claim) in self.orders.iter().zip(&self.auditor.orders) {
            let order = self.stage.read(|reader| reader.order(*id)).unwrap().unwrap();
            prop_assert_eq!(order.status, claim.status);
            prop_assert_eq!(order.refundable(), claim.refundable());
            let valid: Vec<bool> =
                order.tickets.iter().map(|ticket| ticket.status == TicketStatus::Valid).collect();
            let claimed: Vec<bool> = claim.tickets.iter().map(|ticket| ticket.2).collect();
            prop_assert_eq!(valid, claimed);
            prop_assert_eq!(&transfer_states(&order), &claim.hands);
            let refunds: Vec<_> =
                order.refunds.iter().map(|refund| (refund.amount, to_model_status(&refund.status))).collect();
            prop_assert_eq!(&refunds, &claim.refunds);
        }
        self.stage.audit();
        Ok(())
    }

    fn command_for(&self, act: &TestAction) -> Option<Command> {
        let name = |who: u8| BUYER_NAMES[usize::from(who)];
        let hold = |number: usize| self.holds.get(number).copied().unwrap_or(HoldId(7));
        let order = |number: usize| self.orders.get(number).copied().unwrap_or(OrderId(7 << 8));
        let concession = |children: bool| u8::from(children);
        let seats = |seats: &BTreeSet<u32>, children| {
            // Reverse the seats to check that the ledger sorts them.
            Selection::Seats(seats.iter().rev().map(|seat| (*seat, concession(children))).collect())
        };
        let list = |seats: &BTreeSet<u32>| seats.iter().copied().collect();
        let reason = String::new();
        Some(match act {
            TestAction::Hold { who, seats: wanted, children } => {
                Command::Hold(fixture::hold_request(name(*who), seats(wanted, *children)))
            }
            TestAction::Areas { who, quantity } => {
                let wish = AreaRequest { area: 0, concession: 0, quantity: *quantity };
                Command::Hold(fixture::hold_request(name(*who), Selection::Areas(vec![wish])))
            }
            TestAction::Best { who, quantity, accessible, category, children } => {
                let concessions = vec![concession(*children); *quantity];
                let section = None;
                let category = *category;
                let accessible = *accessible;
                let wish = BestAvailable { concessions, section, category, accessible };
                Command::Hold(fixture::hold_request(name(*who), Selection::BestAvailable(wish)))
            }
            TestAction::Buy { who, buyer, seats: wanted } => Command::Buy {
                hold: fixture::hold_request(name(*who), seats(wanted, false)),
                buyer: fixture::guest_buyer(name(*buyer)),
                payment: fixture::sandbox_payment(),
            },
            TestAction::Order { hold: number, who, buyer } => Command::PlaceOrder(OrderRequest {
                hold: hold(*number),
                secret: fixture::secret_for(name(*who)),
                buyer: fixture::guest_buyer(name(*buyer)),
                payment: fixture::sandbox_payment(),
            }),
            TestAction::Release { hold: number, who } => {
                Command::ReleaseHold { hold: hold(*number), secret: fixture::secret_for(name(*who)) }
            }
            TestAction::Extend { hold: number, who } => {
                Command::ExtendHold { hold: hold(*number), secret: fixture::secret_for(name(*who)) }
            }
            TestAction::Expire { limit } => Command::ExpireHolds { limit: *limit },
            TestAction::Captured { order: number, short_by } => {
                let total = self
                    .orders
                    .get(*number)
                    .map_or(0, |id| self.stage.read(|reader| reader.order(*id)).unwrap().unwrap().total);
                fixture::capture_command(order(*number), total - short_by)
            }
            TestAction::Declined { order: number } => {
                let code = "no-funds".to_owned();
                let message = String::new();
                Command::SettlePayment {
                    order: order(*number),
                    result: PaymentResult::Declined { code, message },
                }
            }
            TestAction::Processing { order: number } => {
                let result = PaymentResult::Processing { intent: "pi".to_owned() };
                Command::SettlePayment { order: order(*number), result }
            }
            TestAction::Cancel { order: number, tickets, by_buyer } => {
                let order = order(*number);
                let tickets = tickets.iter().map(|nth| order.ticket(*nth as u8)).collect();
                let ground = if *by_buyer { CancellingParty::Buyer } else { CancellingParty::Seller };
                Command::CancelTickets { order, tickets, ground, reason, by: None }
            }
            TestAction::Refund { order: number, amount } => {
                Command::RefundOrder { order: order(*number), amount: *amount, reason, by: None }
            }
            TestAction::RefundSettled { order: number, refund, paid } => {
                let result = if *paid { Ok(()) } else { Err("closed".to_owned()) };
                Command::SettleRefund { order: order(*number), refund: RefundId(*refund as u16), result }
            }
            TestAction::Offer { order: number, ticket, to } => {
                let ticket = order(*number).ticket(*ticket as u8);
                Command::TransferTicket { ticket, to: fixture::guest_buyer(name(*to)) }
            }
            TestAction::Accept { order: number, ticket: nth, who, late } => {
                let known = self.orders.get(*number).map(|id| self.stage.read(|reader| reader.order(*id)));
                let known = known.map(|order| order.unwrap().unwrap());
                let serial = known.and_then(|order| Some(order.tickets.get(*nth)?.serial)).unwrap_or(0);
                Command::AcceptTicket {
                    ticket: order(*number).ticket(*nth as u8),
                    serial: serial.wrapping_sub(*late),
                    holder: fixture::guest_buyer(name(*who)),
                    secret: fixture::secret_for(name(*who)),
                }
            }
            TestAction::CallBack { order: number, ticket } => {
                Command::CallBackTicket { ticket: order(*number).ticket(*ticket as u8) }
            }
            TestAction::Anonymise { order: number } => {
                Command::Anonymise { orders: vec![order(*number)], account: None, erasure: None }
            }
            TestAction::Kill { seats } => {
                Command::Kill { performance: PERFORMANCE, seats: list(seats), reason }
            }
            TestAction::Revive { seats } => Command::Revive { performance: PERFORMANCE, seats: list(seats) },
            TestAction::CallOff => Command::CancelPerformance { performance: PERFORMANCE, reason },
            TestAction::CancelOrders { limit } => {
                Command::CancelOrders { performance: PERFORMANCE, limit: *limit }
            }
            TestAction::Capacity { .. } | TestAction::Wait { .. } | TestAction::Restart => return None,
        })
    }

    fn model_response(&mut self, result: Result<Outcome, Refusal>) -> ExpectedResponse {
        match result {
            Err(refusal) => ExpectedResponse::Refused(refusal.code()),
            Ok(Outcome::Done) => ExpectedResponse::Done,
            Ok(Outcome::Held(held)) => {
                self.holds.push(held.hold);
                let places = held.places.iter().map(|priced| match priced.place {
                    SeatOrArea::Seat(seat) => ModelSeat::Seat(seat),
                    SeatOrArea::Area(_) => ModelSeat::Area,
                });
                let total = held.total.amount;
                let until_ms = held.expires_at_ms;
                ExpectedResponse::Held { places: places.collect(), total, until_ms }
            }
            Ok(Outcome::Extended { expires_at_ms }) => ExpectedResponse::Until(expires_at_ms),
            Ok(Outcome::Treated { count }) => ExpectedResponse::Treated(count),
            Ok(Outcome::Ordered { order, status, total }) => {
                let made = self.stage.read(|reader| reader.order(order)).unwrap().unwrap();
                if !self.holds.contains(&made.hold) {
                    self.holds.push(made.hold);
                }
                self.orders.push(order);
                ExpectedResponse::Ordered { status, total: total.amount }
            }
            Ok(Outcome::Settled { status }) => ExpectedResponse::Settled(status),
            Ok(Outcome::Refunding { amount, .. }) => ExpectedResponse::Refunding(amount.amount),
            Ok(Outcome::Transferred { serial }) => ExpectedResponse::Serial(serial),
            Ok(other @ (Outcome::Stands(_) | Outcome::Office(_))) => panic!("unexpected outcome {other:?}"),
            Ok(
                other @ (Outcome::OrdersImported(_)
                | Outcome::BasketOrdered(_)
                | Outcome::GuestsAdded(_)
                | Outcome::Card(_)
                | Outcome::CardsImported(_)
                | Outcome::MoveDecided(_)
                | Outcome::TillQuote(_)
                | Outcome::PackageSaved(_)
                | Outcome::PackageHeld(_)
                | Outcome::ImportUndone(_)
                | Outcome::CardsWrittenOff(_)
                | Outcome::Customer(_)),
            ) => panic!("the model has no command with {other:?}"),
        }
    }
}

fn transfer_states(order: &Order) -> Vec<TransferState> {
    let hands = order.tickets.iter().map(|ticket| {
        let holder = ticket.transferred.as_ref().map(|transferred| transferred.holder.name.as_str());
        let holder =
            holder.map(|known| BUYER_NAMES.iter().position(|name| *name == known).map(|who| who as u8));
        TransferState { serial: ticket.serial, is_offered: ticket.offered.is_some(), holder }
    });
    hands.collect()
}

fn to_model_status(status: &RefundStatus) -> ModelRefundStatus {
    match status {
        RefundStatus::Requested => ModelRefundStatus::Asked,
        RefundStatus::Settled => ModelRefundStatus::Paid,
        RefundStatus::Failed { .. } => ModelRefundStatus::Failed,
        RefundStatus::Unpaid { .. } => ModelRefundStatus::Owed,
        RefundStatus::AtGateway { .. } => {
            unreachable!("no generated action creates a gateway refund or dispute")
        }
        RefundStatus::Held
        | RefundStatus::Retried
        | RefundStatus::Dropped
        | RefundStatus::PaidOtherwise
        | RefundStatus::WrittenOff => unreachable!("no generated action opens a dispute or settles a debt"),
    }
}

fn arbitrary_actions() -> impl Strategy<Value = Vec<TestAction>> {
    prop::collection::vec(arbitrary_action(), 1..70)
}

fn arbitrary_action() -> impl Strategy<Value = TestAction> {
    let who = || 0u8..4;
    // Use small index ranges, so that actions often hit the same hold or order.
    let hold = || 0usize..12;
    let order = || 0usize..10;
    let seats = || {
        (0..SEATS, prop::collection::btree_set(0u32..5, 0..4)).prop_map(|(first, more)| {
            more.into_iter().map(|seat| (first + seat) % SEATS).collect::<BTreeSet<_>>()
        })
    };
    let some_seats = seats;
    prop_oneof![
        6 => (who(), seats(), any::<bool>()).prop_map(|(who, seats, children)| TestAction::Hold { who, seats, children }),
        3 => (prop::option::of(0u32..12), prop::option::of(0u32..6))
            .prop_map(|(capacity, withheld)| TestAction::Capacity { capacity, withheld }),
        5 => (who(), 0u16..5).prop_map(|(who, quantity)| TestAction::Areas { who, quantity }),
        8 => (who(), 0usize..5, prop::bool::weighted(0.25), prop::option::weighted(0.3, 0u8..2), prop::bool::weighted(0.2))
            .prop_map(|(who, quantity, accessible, category, children)| {
                TestAction::Best { who, quantity, accessible, category, children }
            }),
        5 => (who(), who(), some_seats()).prop_map(|(who, buyer, seats)| TestAction::Buy { who, buyer, seats }),
        12 => (hold(), who(), who()).prop_map(|(hold, who, buyer)| TestAction::Order { hold, who, buyer }),
        2 => (hold(), who()).prop_map(|(hold, who)| TestAction::Release { hold, who }),
        2 => (hold(), who()).prop_map(|(hold, who)| TestAction::Extend { hold, who }),
        4 => (1u32..6).prop_map(|limit| TestAction::Expire { limit }),
        12 => (order(), prop_oneof![9 => Just(0i64), 1 => Just(1), 1 => Just(-500), 1 => Just(100_000)])
            .prop_map(|(order, short_by)| TestAction::Captured { order, short_by }),
        4 => order().prop_map(|order| TestAction::Declined { order }),
        2 => order().prop_map(|order| TestAction::Processing { order }),
        5 => (order(), prop::collection::btree_set(0usize..3, 0..3), any::<bool>())
            .prop_map(|(order, tickets, by_buyer)| TestAction::Cancel { order, tickets, by_buyer }),
        3 => (order(), prop::option::of(-10i64..2_500)).prop_map(|(order, amount)| TestAction::Refund { order, amount }),
        5 => (order(), 0usize..3, any::<bool>())
            .prop_map(|(order, refund, paid)| TestAction::RefundSettled { order, refund, paid }),
        4 => (order(), 0usize..3, who()).prop_map(|(order, ticket, to)| TestAction::Offer { order, ticket, to }),
        4 => (order(), 0usize..3, who(), prop_oneof![4 => Just(0u32), 1 => 1u32..3])
            .prop_map(|(order, ticket, who, late)| TestAction::Accept { order, ticket, who, late }),
        1 => (order(), 0usize..3).prop_map(|(order, ticket)| TestAction::CallBack { order, ticket }),
        1 => order().prop_map(|order| TestAction::Anonymise { order }),
        1 => seats().prop_map(|seats| TestAction::Kill { seats }),
        1 => seats().prop_map(|seats| TestAction::Revive { seats }),
        4 => (0u64..500_000).prop_map(|ms| TestAction::Wait { ms }),
        1 => Just(TestAction::Restart),
    ]
}

/// Generates a sequence that cancels the performance near the end, so that most actions run before the
/// cancellation.
fn actions_with_cancellation() -> impl Strategy<Value = Vec<TestAction>> {
    let end = prop_oneof![6 => arbitrary_action(), 2 => (1u32..4).prop_map(|limit| TestAction::CancelOrders { limit })];
    (arbitrary_actions(), prop::collection::vec(end, 1..20)).prop_map(|(mut acts, end)| {
        acts.push(TestAction::CallOff);
        acts.extend(end);
        acts
    })
}

fn run_actions(acts: &[TestAction]) -> Result<ModelHarness, TestCaseError> {
    let mut pair = ModelHarness::new();
    acts.iter().try_for_each(|act| pair.run_action(act))?;
    Ok(pair)
}

/// Replays the requests on a new ledger, `per_entry` per log entry, optionally with restarts between entries.
fn replay_requests(story: &[(u64, Request)], per_entry: usize, restarts: bool) -> TestLedger {
    let mut stage = TestLedger::new();
    for (nth, requests) in story.chunks(per_entry).enumerate() {
        stage.now_ms = requests[0].0;
        stage.with_entry(|entry| {
            for (_at, request) in requests {
                drop(entry.apply(request).unwrap());
            }
        });
        if restarts && nth % 3 == 0 {
            stage.reopen();
        }
    }
    stage
}

/// Returns a ledger's seats, orders and sales totals, with log indices cleared.
fn sales_snapshot(
    stage: &TestLedger,
) -> (Vec<SeatStatus>, Vec<u32>, BTreeMap<OrderId, Order>, Option<SalesTotals>) {
    stage.read(|reader| {
        let now = reader.availability(PERFORMANCE).unwrap().unwrap();
        let orders = reader.performance_orders(PERFORMANCE, None, 1_000).unwrap();
        let orders = orders.into_iter().map(|order| (order.id, Order { changed_at_index: 0, ..order }));
        (now.statuses, now.areas, orders.collect(), reader.sales_totals(PERFORMANCE).unwrap())
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn ledger_matches_the_reference_model(acts in arbitrary_actions()) {
        run_actions(&acts)?;
    }

    #[test]
    fn ledger_matches_the_reference_model_after_a_cancellation(acts in actions_with_cancellation()) {
        run_actions(&acts)?;
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn replay_is_deterministic_across_restarts(acts in arbitrary_actions(), per_entry in 1usize..9) {
        let story = run_actions(&acts)?.story;
        let one = replay_requests(&story, per_entry, false);
        let other = replay_requests(&story, per_entry, true);
        prop_assert_eq!(one.ledger.chain_head(), other.ledger.chain_head());
        prop_assert_eq!(sales_snapshot(&one), sales_snapshot(&other));
        one.audit();
        other.audit();
    }

    #[test]
    fn batching_commands_does_not_change_the_result(acts in arbitrary_actions(), per_entry in 2usize..9) {
        let mut story = run_actions(&acts)?.story;
        // Commands in one entry share a timestamp, so give each group the time of its first command in both
        // replays.
        for group in story.chunks_mut(per_entry) {
            let at_ms = group[0].0;
            group.iter_mut().for_each(|(at, _request)| *at = at_ms);
        }
        prop_assert_eq!(sales_snapshot(&replay_requests(&story, 1, false)), sales_snapshot(&replay_requests(&story, per_entry, false)));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    /// Migrates the venue away and back in the middle of a run. The results must still match the reference
    /// model, which has no notion of migration.
    #[test]
    fn migration_does_not_change_the_result(
        acts in arbitrary_actions(),
        cuts in prop::collection::vec(0usize..70, 4),
        rows_max in 1usize..20,
        crash in any::<bool>(),
    ) {
        let mut pair = ModelHarness::new();
        let mut other = TestLedger::new();
        let mut cuts: Vec<usize> = cuts.into_iter().map(|cut| cut % acts.len()).collect();
        cuts.sort_unstable();
        let mut moves = cuts.chunks(2);
        let mut epoch = 0;
        let mut begun = None;
        let mut window = moves.next();
        for (nth, act) in acts.iter().enumerate() {
            if window.is_some_and(|window| window[0] == nth) {
                epoch += 1;
                let mut mover = TestCoordinator::start_attempt(&mut pair.stage, epoch, rows_max);
                mover.send_missing_rows(&pair.stage, &mut other).unwrap();
                if crash {
                    // A new coordinator takes over and resumes from the destination's state.
                    mover = TestCoordinator::start_attempt(&mut pair.stage, epoch, rows_max);
                    mover.send_missing_rows(&pair.stage, &mut other).unwrap();
                }
                begun = Some(mover);
            }
            if let Some(mover) = begun.as_mut().filter(|_mover| window.is_some_and(|window| window[1] == nth)) {
                mover.finish_migration(&mut pair.stage, &mut other);
                let was = mover.delete_source_rows(&mut pair.stage);
                prop_assert!(was > 0);
                std::mem::swap(&mut pair.stage, &mut other);
                pair.stage.now_ms = other.now_ms;
                begun = None;
                window = moves.next();
                pair.retry_all_requests()?;
                pair.next_expiry_ms = pair.stage.read(|reader| reader.next_expiry()).unwrap().unwrap_or(u64::MAX);
            }
            pair.run_action(act)?;
            other.audit();
            migration_coordinator::assert_one_owner(&pair.stage, &other);
        }
    }
}

/// Checks that the random sequences reach every order status, including the rare ones.
#[test]
fn random_sequences_reach_every_order_status() {
    use proptest::strategy::ValueTree;
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let mut reached = BTreeSet::new();
    for _story in 0..200 {
        let acts = arbitrary_actions().new_tree(&mut runner).unwrap().current();
        let pair = run_actions(&acts).unwrap();
        reached.extend(pair.auditor.orders.iter().map(|order| format!("{:?}", order.status)));
    }
    let every: Vec<String> = [
        OrderStatus::AwaitingPayment,
        OrderStatus::Booked,
        OrderStatus::Cancelled,
        OrderStatus::Declined,
        OrderStatus::Expired,
        OrderStatus::Unfulfilled,
    ]
    .map(|status| format!("{status:?}"))
    .to_vec();
    assert_eq!(reached.into_iter().collect::<Vec<_>>(), every);
}
