//! A small scripting language for box office tests.
//!
//! Each line has the form `ACTION => EXPECTED RESULT`, and the result defaults to `ok`. Actions run at the
//! venue's own office, or at a branch in a second ledger if prefixed with `branch`. Orders and allotments are
//! numbered from 0 in creation order; `0.1` is the second ticket of the first order. Both ledgers are audited
//! and reopened after each line.

use marquee_ledger::box_office::allotment::{
    AllotmentCommand, AllotmentGrant, AllotmentSeats, AutoAllotmentRule, Branch, BranchCommand,
    BranchRequest, SeatShare,
};
use marquee_ledger::box_office::member::{ClerkPermission, ClerkPermissions};
use marquee_ledger::box_office::till::{
    DeskCommand, DeviceJob, DoorNote, Operation, ReceiptEvent, RequestedSeats, Reservation, Return, Sale,
    Tender, TillCommand, TillTransaction,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::terms::{HallOccupancy, Terms};
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::command::{AreaRequest, BestAvailable, CancellingParty, Selection};
use marquee_ledger::door::{AdmissionRules, DoorCommand, Scan, ScanUndo};
use marquee_ledger::orders::order::{Buyer, GatewayRefundState, RefundId};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{
    AccountId, AllotmentId, Command, HoldId, Limits, OfficeId, Options, OrderId, Outcome, Refusal, TicketId,
};

use crate::fixture::{
    HALL, PERFORMANCE, SHOW_START_MS, TestLedger, VENUE, capture_command, default_terms, guest_buyer,
    hold_seats, parse_layout, sandbox_payment, secret_for,
};
use crate::operations::migration_coordinator::TestCoordinator;

const VENUE_OFFICE: OfficeId = OfficeId::for_venue(VENUE);
const MINUTE_MS: i64 = 60_000;
const DAY_MS: u64 = 24 * 3_600_000;

pub(super) struct ScriptRunner {
    pub(super) venue: TestLedger,
    pub(super) away: TestLedger,
    pub(super) branch: OfficeId,
    pub(super) orders: Vec<OrderId>,
    pub(super) allotments: Vec<AllotmentId>,
    /// The original grant of each allotment, saved to simulate late delivery.
    grants: Vec<AllotmentGrant>,
    reservation: HoldId,
    scans: u128,
}

#[track_caller]
pub(super) fn run_script(layout: &str, table: &str) -> ScriptRunner {
    continue_script(ScriptRunner::new(layout), table)
}

#[track_caller]
pub(super) fn continue_script(mut house: ScriptRunner, table: &str) -> ScriptRunner {
    for line in table.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let (action, expected) = line.split_once("=>").unwrap_or((line, "ok"));
        assert_eq!(house.run_line(action), expected.trim(), "{line}");
        for stage in [&mut house.venue, &mut house.away] {
            stage.audit();
            stage.reopen();
        }
    }
    house
}

/// The words of an action. Each value follows its keyword.
struct ScriptLine<'w>(Vec<&'w str>);

impl ScriptLine<'_> {
    fn has(&self, name: &str) -> bool {
        self.0.contains(&name)
    }

    fn value_after<T: std::str::FromStr>(&self, name: &str) -> Option<T> {
        self.0.get(self.0.iter().position(|word| *word == name)? + 1)?.parse().ok()
    }

    fn first_argument<T: std::str::FromStr>(&self) -> T {
        self.value_after(self.0[0]).unwrap()
    }

    fn seats(&self, name: &str) -> Option<Vec<u32>> {
        self.value_after::<String>(name)?.split(',').map(|seat| seat.parse().ok()).collect()
    }

    fn selection(&self, name: &str) -> Selection {
        let concession = u8::from(self.has("child"));
        match self.value_after("best") {
            Some(count) => Selection::BestAvailable(BestAvailable {
                concessions: vec![concession; count],
                section: None,
                category: None,
                accessible: false,
            }),
            None if self.has("standing") => Selection::Areas(vec![AreaRequest {
                area: 0,
                concession,
                quantity: self.value_after("standing").unwrap(),
            }]),
            None => Selection::Seats(
                self.seats(name).unwrap().into_iter().map(|seat| (seat, concession)).collect(),
            ),
        }
    }

    /// Returns the default permissions, changed by `with NAME` and `without NAME`.
    fn permissions(&self) -> ClerkPermissions {
        let is_named = |word, permission: ClerkPermission| {
            self.value_after::<String>(word).is_some_and(|name| name == permission.name())
        };
        let is_granted = |one: &ClerkPermission| {
            (ClerkPermissions::default().contains(*one) || is_named("with", *one))
                && !is_named("without", *one)
        };
        ClerkPermission::ALL.into_iter().filter(is_granted).collect()
    }

    fn share(&self) -> Option<SeatShare> {
        Some(SeatShare {
            percent: self.value_after("percent")?,
            section: None,
            rows: self.value_after("from").zip(self.value_after("to")).into_iter().collect(),
        })
    }

    /// Parses a value in minutes after the performance's start and returns it as a timestamp.
    fn timestamp(&self, name: &str) -> Option<u64> {
        self.value_after(name).map(|minutes: i64| SHOW_START_MS.saturating_add_signed(minutes * MINUTE_MS))
    }
}

impl ScriptRunner {
    pub(super) fn new(layout: &str) -> Self {
        let mut venue = TestLedger::new();
        venue
            .apply_command(Command::DefineLayout { hall: HALL, version: 1, layout: parse_layout(layout) })
            .unwrap();
        venue
            .apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: default_terms() })
            .unwrap();
        let mut house = Self {
            venue,
            away: TestLedger::new(),
            branch: VENUE_OFFICE,
            orders: Vec::new(),
            allotments: Vec::new(),
            grants: Vec::new(),
            reservation: HoldId(0),
            scans: 100,
        };
        house.run_line("name");
        house.run_office_command(
            house.branch,
            OfficeCommand::Branch(BranchCommand::Found("Kiosk".to_owned())),
        );
        house
    }

    pub(super) fn run_line(&mut self, action: &str) -> String {
        let (office, action) =
            action.strip_prefix("branch ").map_or((VENUE_OFFICE, action), |action| (self.branch, action));
        let words = ScriptLine(action.split_whitespace().collect());
        let act = self
            .parse_counter_command(&words)
            .or_else(|| self.parse_door_command(&words))
            .or_else(|| self.parse_allotment_command(&words));
        match act {
            Some(act) => self.run_office_command(office, act),
            None => self.run_ledger_command(office, &words),
        }
    }

    fn parse_counter_command(&self, words: &ScriptLine<'_>) -> Option<OfficeCommand> {
        let till = words.value_after("till").unwrap_or(1);
        let operation = match words.0[0] {
            "open" if words.has("rounding") => Operation::OpenWithRounding(
                default_terms().currency,
                words.first_argument(),
                words.value_after("rounding").unwrap(),
            ),
            "open" => Operation::Open(
                words.value_after("in").unwrap_or(default_terms().currency),
                words.first_argument(),
            ),
            "move" => Operation::Move(words.first_argument(), "bank".to_owned()),
            "hand-out" => Operation::HandOut(self.parse_ticket_id(words.0[1]).order()),
            "close" => Operation::Close(words.first_argument()),
            "sell" | "return" => Operation::Transact(Box::new(self.parse_transaction(words))),
            "paid" => {
                return Some(OfficeCommand::Till(
                    till,
                    TillCommand::Paid(
                        words.first_argument(),
                        words.value_after("of").unwrap(),
                        "seen".to_owned(),
                    ),
                ));
            }
            "reserve" => {
                let reservation = Reservation {
                    name: "Ann".to_owned(),
                    phone: String::new(),
                    until_ms_before: 30 * 60_000,
                };
                return Some(OfficeCommand::Desk(DeskCommand::Reserve {
                    performance: PERFORMANCE,
                    selection: words.selection("reserve"),
                    reservation,
                    secret: secret_for("desk"),
                }));
            }
            _others => return None,
        };
        Some(OfficeCommand::Till(
            till,
            TillCommand::Ring {
                clerk: "Kim".to_owned(),
                operation,
                job: DeviceJob::default(),
                permissions: words.permissions(),
            },
        ))
    }

    fn parse_sale(&self, words: &ScriptLine<'_>, name: &str) -> Sale {
        let places = if words.has("reserved") {
            RequestedSeats::Reserved(self.reservation)
        } else if words.has("instead") {
            RequestedSeats::Changed(self.reservation, words.selection(name))
        } else {
            RequestedSeats::Free(words.selection(name))
        };
        Sale {
            performance: PERFORMANCE,
            places,
            buyer: Buyer::default(),
            secret: secret_for("till"),
            seller: String::new(),
            options: HoldOptions {
                promo_code: words.value_after("code").unwrap_or_default(),
                add_ons: words
                    .value_after("programs")
                    .map(|count| ("program".to_owned(), count))
                    .into_iter()
                    .collect(),
                donation: words.value_after("donation").unwrap_or(0),
            }
            .boxed(),
            has_marketing_consent: false,
        }
    }

    fn parse_transaction(&self, words: &ScriptLine<'_>) -> TillTransaction {
        let back = words.value_after("return").map(|named: String| {
            let ticket = self.parse_ticket_id(&named);
            Return {
                order: ticket.order(),
                tickets: named.contains('.').then(|| vec![ticket]),
                reason: "asked".to_owned(),
                frees_used_seats: words.has("freeing"),
            }
        });
        let mut others = [
            Tender::Card,
            Tender::Split {
                card: words.value_after("split").unwrap_or(0),
                given: words.value_after("given"),
            },
            Tender::Invoice { to: "School".to_owned() },
            Tender::Free { reason: "press".to_owned() },
        ]
        .into_iter();
        let tender = others
            .find(|tender| words.has(tender.method()))
            .unwrap_or(Tender::Cash { given: words.value_after("given") });
        TillTransaction {
            sale: words.has("sell").then(|| self.parse_sale(words, "sell")),
            back,
            tender,
            expected: words.value_after("expected"),
        }
    }

    fn parse_ticket_id(&self, named: &str) -> TicketId {
        let (order, index) = named.split_once('.').unwrap_or((named, "0"));
        let order = self.orders.get(order.parse::<usize>().unwrap()).copied();
        order.unwrap_or(OrderId::from_parts(5, VENUE, 5)).ticket(index.parse().unwrap())
    }

    fn parse_door_command(&mut self, words: &ScriptLine<'_>) -> Option<OfficeCommand> {
        self.scans += 1;
        Some(match words.0[0] {
            "enter" | "leave" => OfficeCommand::Door(DoorCommand::Scan(Scan {
                key: words.value_after("key").unwrap_or(self.scans),
                ticket: self.parse_ticket_id(words.0[1]),
                performance: PERFORMANCE,
                serial: words.value_after("serial").unwrap_or(0),
                gate: words.value_after("at").unwrap_or_else(|| "main".to_owned()),
                is_exit: words.has("leave"),
                passed_at_ms: words.timestamp("alone"),
                by: words.value_after("by").unwrap_or_default(),
                day: words.timestamp("day").map(|from_ms| (from_ms, from_ms + DAY_MS)),
            })),
            "undo" => OfficeCommand::Door(DoorCommand::Undo(ScanUndo {
                ticket: self.parse_ticket_id(words.0[1]),
                performance: PERFORMANCE,
                key: words.value_after("key"),
                by: "Kim".to_owned(),
            })),
            "rules" => {
                let rules = AdmissionRules {
                    opens_ms_before: words.timestamp("opens").map(|at_ms| SHOW_START_MS - at_ms),
                    closes_ms_after: words.timestamp("closes").map_or(0, |at_ms| at_ms - SHOW_START_MS),
                    entries: words.value_after("entries").unwrap_or(1),
                    has_reentry: words.has("reentry"),
                    gates: words
                        .value_after("gate")
                        .zip(words.value_after("only").map(|category| vec![category]))
                        .into_iter()
                        .collect(),
                    has_default_closing: words.has("default-closing"),
                    is_per_day: words.has("daily"),
                };
                OfficeCommand::Door(DoorCommand::SetRules(words.has("tonight").then_some(PERFORMANCE), rules))
            }
            "note" => OfficeCommand::Desk(DeskCommand::SetNote {
                order: self.parse_ticket_id(words.0[1]).order(),
                note: DoorNote { text: "late".to_owned(), is_blocked: words.has("blocked") },
                clerk: "Kim".to_owned(),
                permissions: words.permissions(),
            }),
            "block" => OfficeCommand::Desk(DeskCommand::Note(
                self.parse_ticket_id(words.0[1]).order(),
                DoorNote { text: String::new(), is_blocked: true },
            )),
            _others => return None,
        })
    }

    fn parse_allotment_command(&mut self, words: &ScriptLine<'_>) -> Option<OfficeCommand> {
        let branch = self.branch;
        let id = || self.allotments[words.first_argument::<usize>()];
        let claim = |claim| OfficeCommand::Venue(AllotmentCommand::Claim(branch, PERFORMANCE, claim));
        Some(match words.0[0] {
            "name" => {
                let rule = words.share().map(|share| AutoAllotmentRule {
                    share,
                    from_ms_before: 0,
                    back_ms_before: None,
                });
                OfficeCommand::Venue(AllotmentCommand::Name(
                    2,
                    Branch { name: "Kiosk".to_owned(), limit: words.value_after("limit"), rule },
                ))
            }
            "allot" => {
                let block = words.share().map_or_else(
                    || AllotmentSeats::Seats(words.seats("allot").unwrap()),
                    AllotmentSeats::Share,
                );
                OfficeCommand::Venue(AllotmentCommand::Allot {
                    branch,
                    performance: PERFORMANCE,
                    block,
                    back_ms_before: None,
                })
            }
            "by-rule" => claim(BranchRequest::ByRule),
            "recall" => OfficeCommand::Venue(AllotmentCommand::Recall(id())),
            "seize" => OfficeCommand::Venue(AllotmentCommand::Seize(id())),
            "write-off-allotment" => OfficeCommand::Venue(AllotmentCommand::WriteOff(id())),
            "report" => {
                let first = words.value_after("from").unwrap_or(0);
                let entries = self.away.read(|ledger| {
                    ledger.sales_log_entries(branch, id(), first, words.value_after("only").unwrap_or(99))
                });
                claim(BranchRequest::Report(id(), first, entries.unwrap()))
            }
            "reclaim" => {
                let held = self.away.read(|ledger| ledger.consignment(branch, id())).unwrap();
                // The branch sends this only after relinquishing. Otherwise, use a count that the venue
                // rejects.
                claim(BranchRequest::Reclaim(
                    id(),
                    held.filter(|held| held.is_relinquished).map_or(u32::MAX, |held| held.entries),
                ))
            }
            "accept" => {
                let fresh = self
                    .venue
                    .read(|ledger| ledger.allotment_grant(id()))
                    .unwrap()
                    .filter(|_grant| !words.has("late"));
                OfficeCommand::Branch(BranchCommand::Accept(Box::new(
                    fresh.unwrap_or_else(|| self.grants[words.first_argument::<usize>()].clone()),
                )))
            }
            "resell" => {
                OfficeCommand::Branch(BranchCommand::Resell(Box::new(self.parse_sale(words, "resell"))))
            }
            "void" => OfficeCommand::Branch(BranchCommand::Void(self.parse_ticket_id(words.0[1]).order())),
            "relinquish" => OfficeCommand::Branch(BranchCommand::Relinquish(id())),
            "give-back" => OfficeCommand::Branch(BranchCommand::GiveBack(id())),
            "settle" => OfficeCommand::Branch(BranchCommand::Settle(id())),
            _others => return None,
        })
    }

    /// Runs an action that is not a box office command.
    fn run_ledger_command(&mut self, office: OfficeId, words: &ScriptLine<'_>) -> String {
        let performance = PERFORMANCE;
        let reason = String::new();
        let command = match words.0[0] {
            "buy" => Command::Buy {
                hold: hold_seats("web", &words.seats("buy").unwrap()),
                buyer: guest_buyer("web"),
                payment: sandbox_payment(),
            },
            "cancel" => Command::CancelTickets {
                order: self.parse_ticket_id(words.0[1]).order(),
                tickets: Vec::from_iter(words.0[1].contains('.').then(|| self.parse_ticket_id(words.0[1]))),
                ground: if words.has("seller") { CancellingParty::Seller } else { CancellingParty::Buyer },
                reason,
                by: None,
            },
            "give" => {
                Command::TransferTicket { ticket: self.parse_ticket_id(words.0[1]), to: guest_buyer("bob") }
            }
            "call-back" => Command::CallBackTicket { ticket: self.parse_ticket_id(words.0[1]) },
            "revive" => Command::Revive { performance, seats: words.seats("revive").unwrap() },
            "withdraw" => Command::WithdrawPerformance { performance },
            "amend" => {
                let mut terms = Terms {
                    starts_at_ms: words.timestamp("start").unwrap_or(SHOW_START_MS),
                    occupancy: words.timestamp("end").map(|until_ms| HallOccupancy {
                        until_ms,
                        is_shared: false,
                        ends_sale: !words.has("estimated"),
                        moved: None,
                    }),
                    ..default_terms()
                };
                terms.prices[0].amount = words.value_after("price").unwrap_or(1_000);
                Command::AmendPerformance { performance, terms, keeps_kinds: true }
            }
            "replan" => {
                self.venue
                    .apply_command(Command::DefineLayout {
                        hall: HALL,
                        version: 2,
                        layout: parse_layout("...."),
                    })
                    .unwrap();
                let terms = Terms { layout_version: 2, ..default_terms() };
                Command::AmendPerformance { performance, terms, keeps_kinds: true }
            }
            "set-back" => {
                let ahead_ms = words.first_argument::<u64>() * MINUTE_MS.unsigned_abs();
                Command::SetLimits(Limits { ahead_ms, ..Options::default().into() })
            }
            "level" => {
                [self.venue.level, self.away.level] = [marquee_schema::Level(words.first_argument()); 2];
                return "ok".to_owned();
            }
            "earlier-rules" => {
                self.venue.guards_counter_sales = false;
                return "ok".to_owned();
            }
            "count" => Command::CountTurnover { performance, clock: UtcOffsets::default(), limit: 99 },
            "call-off" => {
                self.venue.apply_command(Command::CancelPerformance { performance, reason }).unwrap();
                Command::CancelOrders { performance, limit: 99 }
            }
            "time" => {
                [self.venue.now_ms, self.away.now_ms] = [words.timestamp("time").unwrap(); 2];
                Command::ExpireHolds { limit: 99 }
            }
            "dispute" | "gateway" | "debt" | "invoice" => self.parse_money_command(words),
            "migrate" => return self.migrate(),
            _questions => return self.run_query(office, words),
        };
        let result = self.venue.apply_command(command);
        if let Ok(Outcome::Ordered { order, total, .. }) = result {
            self.orders.push(order);
            self.venue.apply_command(capture_command(order, total.amount)).unwrap();
        }
        result.map_or_else(|refusal| refusal_name(&refusal), |_outcome| "ok".to_owned())
    }

    /// Parses a gateway event or a settlement. `gateway 0.1` and `debt 0.1` address the first order's second refund.
    fn parse_money_command(&self, words: &ScriptLine<'_>) -> Command {
        let target = self.parse_ticket_id(words.0[1]);
        let order = target.order();
        let refund = RefundId(target.index().unwrap().into());
        let settle = |action| {
            let by = AccountId::from_parts(1, 0, 1);
            Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by })
        };
        let dispute = |act| {
            let intent = format!("pi-{order}");
            let name = "dp".to_owned();
            let amount = words.0[3].parse().unwrap();
            Command::NoteAtGateway { order, intent, name, amount, act }
        };
        match (words.0[0], words.0[2]) {
            ("dispute", "opened") => dispute(GatewayRefundState::Disputed),
            ("dispute", "lost") => dispute(GatewayRefundState::DisputeLost),
            ("dispute", "won") => dispute(GatewayRefundState::DisputeWon),
            ("gateway", "paid") => Command::SettleRefund { order, refund, result: Ok(()) },
            ("gateway", "failed") => {
                Command::SettleRefund { order, refund, result: Err("closed".to_owned()) }
            }
            ("debt", "retried") => settle(DebtAction::Retry(refund)),
            ("debt", "transferred") => settle(DebtAction::PaidOtherwise(refund)),
            ("invoice", "paid") => settle(DebtAction::InvoicePaid(words.value_after("paid"))),
            ("invoice", "written-off") => settle(DebtAction::WriteOffInvoice),
            other => panic!("unknown action {other:?}"),
        }
    }

    fn migrate(&mut self) -> String {
        let mut next = TestLedger::new();
        let mut mover = TestCoordinator::start_attempt(&mut self.venue, 1, 3);
        next.level = self.venue.level;
        mover.send_missing_rows(&self.venue, &mut next).unwrap();
        let meanwhile = self.run_line("move 1");
        mover.finish_migration(&mut self.venue, &mut next);
        mover.delete_source_rows(&mut self.venue);
        assert_eq!(
            self.venue.read(|ledger| ledger.venue_digest(VENUE)).unwrap(),
            Default::default(),
            "the source has no rows of the venue left"
        );
        self.venue = next;
        meanwhile
    }

    fn run_query(&self, office: OfficeId, words: &ScriptLine<'_>) -> String {
        self.ledger_for(office).read(|ledger| match words.0[0] {
            "seats" => ledger
                .availability(PERFORMANCE)
                .unwrap()
                .unwrap()
                .statuses
                .iter()
                .map(|status| ['.', 'h', 'B', 'x'][*status as usize])
                .collect(),
            "unpaid" => format!(
                "{:?}",
                ledger
                    .till(office.till(1))
                    .unwrap()
                    .unpaid
                    .iter()
                    .map(|unpaid| unpaid.amount)
                    .collect::<Vec<_>>()
            ),
            "order" => {
                let order = ledger.order(self.parse_ticket_id(words.0[1]).order()).unwrap().unwrap();
                assert_eq!(ledger.order_by_number(order.id.into()).unwrap(), Some(order.id));
                format!("{:?} owed {} {}", order.status, order.counter_refund_amount(0), order.buyer.name)
                    .trim()
                    .to_owned()
            }
            "refunds" => {
                let order = ledger.order(self.parse_ticket_id(words.0[1]).order()).unwrap().unwrap();
                let refunds = order.refunds.iter().map(|refund| {
                    let state = refund.status.gateway_state();
                    let status =
                        state.map_or_else(|| format!("{:?}", refund.status), |state| format!("{state:?}"));
                    format!("{} {}", status.split(' ').next().unwrap(), refund.amount)
                });
                refunds.collect::<Vec<_>>().join(", ")
            }
            "open-balances" => ledger.open_balances(VENUE, None, 99).unwrap().len().to_string(),
            "funnel" => format!("{:?}", ledger.sales_totals(PERFORMANCE).unwrap().unwrap().online_holds()),
            "used-returns" => ledger.used_returns(VENUE, None, 99).unwrap().len().to_string(),
            "tasks" => ledger.counts().unwrap().tasks.to_string(),
            "reservations" => ledger.reservations(PERFORMANCE).unwrap().len().to_string(),
            "visitors" => format!("{:?}", ledger.visitors(PERFORMANCE).unwrap()),
            "conflicts" => {
                let listed = ledger.scan_conflicts(PERFORMANCE).unwrap();
                let passages = listed.iter().flat_map(|(_ticket, attendance)| &attendance.passages);
                let objections = Vec::from_iter(passages.filter_map(|passage| passage.objection));
                let count = ledger.visitors_with_conflicts(PERFORMANCE).unwrap();
                assert_eq!(count.objections as usize, objections.len());
                format!("{objections:?}")
            }
            "scans" => {
                let attendance = ledger.attendance(PERFORMANCE, self.parse_ticket_id(words.0[1])).unwrap();
                let scans = attendance.scans().into_iter().map(|(scan, undone)| match undone {
                    Some(undone) => format!("{} (undone by {})", scan.by, undone.by),
                    None => scan.by.clone(),
                });
                scans.collect::<Vec<_>>().join(", ")
            }
            "clashes" => ledger
                .allotments(PERFORMANCE)
                .unwrap()
                .iter()
                .map(|known| known.clashes.len())
                .sum::<usize>()
                .to_string(),
            other => panic!("unknown action {other}"),
        })
    }

    const fn ledger_for(&self, office: OfficeId) -> &TestLedger {
        if office.is_venue_office() { &self.venue } else { &self.away }
    }

    pub(super) fn run_office_command(&mut self, office: OfficeId, act: OfficeCommand) -> String {
        let till = office.till(if let OfficeCommand::Till(number, _) = act { number } else { 0 });
        let stage = if office.is_venue_office() { &mut self.venue } else { &mut self.away };
        let outcome = match stage.apply_command(Command::Office(office, Box::new(act))) {
            Ok(Outcome::Office(outcome)) => *outcome,
            other => return other.map_or_else(|refusal| refusal_name(&refusal), |_done| "ok".to_owned()),
        };
        match outcome {
            OfficeOutcome::Receipt(number) => {
                let (receipt, _said) =
                    stage.read(|ledger| ledger.till_receipt(till, number)).unwrap().unwrap();
                self.orders.extend(receipt.ticket_order_id());
                let ReceiptEvent::Closed { session } = receipt.event else {
                    return format!("#{number} {}", receipt.amount);
                };
                let difference = receipt.amount - session.drawer_balance();
                return format!(
                    "#{number} closing {}: cash {} card {} invoice {} difference {difference}",
                    receipt.session, session.cash, session.card, session.invoice
                );
            }
            OfficeOutcome::Scanned(verdict) => {
                let first =
                    verdict.first.map(|first| format!(", first at {}", first.gate)).unwrap_or_default();
                return verdict.denial.map_or_else(|| "ok".to_owned(), |denial| format!("{denial:?}{first}"));
            }
            OfficeOutcome::Reported(count) => return format!("has {count}"),
            OfficeOutcome::Allotted(id) => {
                self.allotments.push(id);
                self.grants.extend(stage.read(|ledger| ledger.allotment_grant(id)).unwrap());
            }
            OfficeOutcome::Reserved(id) => self.reservation = id,
            OfficeOutcome::Branch(id) => self.branch = id,
            OfficeOutcome::Resold(order) => self.orders.push(order),
            OfficeOutcome::Member(_) => {}
        }
        "ok".to_owned()
    }
}

/// Returns the name of a rejection's variant.
fn refusal_name(refusal: &Refusal) -> String {
    if let Refusal::Prohibited(rule) = refusal {
        return format!("{rule:?}");
    }
    format!("{refusal:?}")
        .trim_start_matches("Office(")
        .trim_start_matches("Pricing(")
        .trim_start_matches("Promo(")
        .chars()
        .take_while(char::is_ascii_alphabetic)
        .collect()
}
