//! The ledger under test, and a model of everything outside it.
//!
//! The model moves money only as people and the gateway would: by what a receipt, an outbox task or a list of debts
//! tells them to do. It never copies a balance from the books.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::{Change, OutboxTask, SeatStatus};
use marquee_ledger::door::Scan;
use marquee_ledger::exchanges::Replacement;
use marquee_ledger::orders::order::{Order, OrderStatus, PaymentStatus, TicketStatus};
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::pricing::{LineKind, LineRefund, OrderLine};
use marquee_ledger::recovery::lost_payments;
use marquee_ledger::reports::campaigns::Campaign;
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{BookingNumber, Command, OrderId, Outcome, Refusal, levels};
use marquee_schema::Level;

use super::bookkeeping::Records;
use super::books::Books;
use super::oracle::{Identifier, Invariant, Violation};
use super::policy::{Agreed, Intent};
use super::prices::Quote;
use super::recovery::Recovery;
use super::reports::UTC_OFFSET_S;
use super::steps::cancellations::Cancellations;
use super::steps::checkout::{Shop, sales_rules};
use super::steps::codes::create_codes;
use super::steps::counter::{BRANCH_SEATS, Counters};
use super::steps::gateway::{GatewayItem, RefundMetadata, Stage};
use super::steps::performances::locate;
use super::steps::waiting_room::schedule_room;
use crate::fixture::{HALL, PERFORMANCE, TestLedger, capture_command, default_terms, parse_layout};
use crate::waitlist::seat_statuses;

pub(super) const LAYOUT: &str = "....... ,,,,,";
pub(super) const SEAT_COUNT: SeatIndex = 12;

pub(super) struct World {
    seed: u64,
    pub(super) rng: fastrand::Rng,
    pub(super) recovery: Recovery,
    /// Hosts both the venue and its branch.
    pub(super) ledger: TestLedger,
    pub(super) terms: Terms,
    /// The terms that the branch sells by.
    pub(super) allotted_terms: Terms,
    pub(super) later_terms: Option<Terms>,
    /// Rollbacks leave them in place.
    pub(super) quotes: BTreeMap<OrderId, Quote>,
    pub(super) is_cancelled: bool,
    pub(super) purchases: Vec<Purchase>,
    pub(super) gateway: Vec<GatewayItem>,
    /// The data that the gateway stores with each payment.
    pub(super) charges: BTreeMap<OrderId, lost_payments::LostPurchase>,
    /// The connected account and fee of each order that has them. Rollbacks leave them in place.
    pub(super) accounts: BTreeMap<OrderId, ConnectedCharge>,
    /// The identifiers that the ledger has issued, including those of discarded histories.
    pub(super) issued: BTreeSet<Identifier>,
    pub(super) counters: Counters,
    pub(super) shop: Shop,
    pub(super) records: Records,
    pub(super) admissions: Vec<Admission>,
    pub(super) in_transit: Vec<Message>,
    pub(super) violations: Vec<Violation>,
    /// Names of the rare states that the final orders do not show.
    pub(super) reached: BTreeSet<&'static str>,
    /// Each command with its result.
    pub(super) log: Vec<Box<dyn Debug>>,
    /// Whether the sequence starts at feature level 15, or is upgraded to it.
    pub(super) reaches_transactions: bool,
    /// Whether staff leave all exchanges to the buyers.
    pub(super) is_buyers_only: bool,
    /// 0 without an upgrade.
    pub(super) upgraded_at_ms: u64,
    pub(super) books: Books,
    /// Each history that the gateway has received, with the cancellations at that time.
    pub(super) recovery_histories: Vec<(lost_payments::PurchaseHistory, Cancellations)>,
    /// By the first order of each chain. Rollbacks leave the amounts in place.
    pub(super) agreed: BTreeMap<OrderId, Agreed>,
    /// The history that the gateway stores with the payment of each exchange.
    pub(super) charge_histories: BTreeMap<OrderId, lost_payments::PurchaseHistory>,
}

/// A purchase as the buyer and the seller experienced it. Amounts are in minor units.
#[derive(Clone)]
pub(super) struct Purchase {
    pub(super) id: OrderId,
    pub(super) method: Method,
    pub(super) seats: Vec<SeatIndex>,
    pub(super) placed_at_ms: u64,
    /// The lines that the buyer saw. Empty below feature level 12.
    pub(super) lines: Vec<OrderLine>,
    /// The exchange that the buyer agreed to, which may be pending or have failed.
    pub(super) replaces: Option<Replacement>,
    /// The first order in the chain of exchanges.
    pub(super) first_order: OrderId,
    /// The ledger's latest version. `None` until a branch reports its sale or a lost payment is recovered.
    pub(super) order: Option<Order>,
    /// Net amount that the gateway, the drawers, the terminals or the reseller hold.
    pub(super) collected: i64,
    /// Invoice payments received.
    pub(super) transferred_in: i64,
    /// Debts paid by bank transfer.
    pub(super) transferred_out: i64,
    /// Cancellation fees under the published policy.
    pub(super) fees: i64,
    /// Cancellation fees of discarded histories. The seller may keep them, because a lost refund can restore them.
    pub(super) lost_fees: i64,
    /// Refunds that the seller granted without canceling a ticket.
    pub(super) goodwill: i64,
    pub(super) debts_written_off: i64,
    /// The part of the chargebacks that no ticket or refund covers, below feature level 15 and without exchanges.
    pub(super) older_chargeback_balance: i64,
    pub(super) is_invoice_written_off: bool,
    pub(super) is_voided_at_branch: bool,
    /// Whether a rollback discarded the sale. It stays set after the payment is recovered.
    pub(super) is_lost: bool,
    pub(super) is_reported_after_write_off: bool,
    /// The imported tickets whose money the other system has returned.
    pub(super) refunded_elsewhere: Vec<usize>,
    pub(super) is_import_undone: bool,
    /// The buyer's latest choice about marketing, if any.
    pub(super) consent: Option<bool>,
    pub(super) incidents: BTreeSet<Incident>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Method {
    Web,
    /// A web order that is paid by bank transfer.
    Transfer,
    Cash,
    Card,
    Split,
    Invoice,
    Comp,
    Reseller,
    Imported,
}

/// An event in a purchase that feature level 8 handles wrongly. It attributes a violation to its fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Incident {
    Disputed,
    CounterBuyerCancelled,
    UsedTicketReturned,
    RefundFailed,
    SoldOnInvoice,
    CounterRefundOwed,
}

/// A person who passed the door and sits on the ticket's seat, unless the scan was a mistake and is undone.
#[derive(Clone)]
pub(super) struct Admission {
    pub(super) purchase: usize,
    pub(super) ticket: usize,
    pub(super) scan: Scan,
    pub(super) is_reported: bool,
    pub(super) is_undone: bool,
}

/// A message to the ledger that may arrive late, repeatedly and out of order. Each holds an index into its list.
#[derive(Clone, Copy)]
pub(super) enum Message {
    Captured(usize),
    Gateway(usize, Stage),
    OfflineScan(usize),
    CancelOrders,
}

pub(super) const fn seat_price(seat: SeatIndex) -> i64 {
    if seat < 7 { 1_000 } else { 2_000 }
}

impl Drop for World {
    #[expect(clippy::print_stderr, reason = "a panic inside the ledger needs the trace too")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}replay with MIXED_FIRST_SEED={} MIXED_SEQUENCES=1", self.trace(), self.seed);
        }
    }
}

impl Method {
    pub(super) const fn is_at_till(self) -> bool {
        matches!(self, Self::Cash | Self::Card | Self::Split)
    }
}

impl Purchase {
    pub(super) fn new(id: OrderId, method: Method, seats: Vec<SeatIndex>, placed_at_ms: u64) -> Self {
        Self {
            id,
            method,
            seats,
            placed_at_ms,
            lines: Vec::new(),
            replaces: None,
            first_order: id,
            order: None,
            collected: 0,
            transferred_in: 0,
            transferred_out: 0,
            fees: 0,
            lost_fees: 0,
            goodwill: 0,
            debts_written_off: 0,
            older_chargeback_balance: 0,
            is_invoice_written_off: false,
            is_voided_at_branch: false,
            is_lost: false,
            is_reported_after_write_off: false,
            refunded_elsewhere: Vec::new(),
            is_import_undone: false,
            consent: None,
            incidents: BTreeSet::new(),
        }
    }

    /// Returns the purchase as it was when the buyer had just paid.
    pub(super) fn as_sold(&self) -> Self {
        let mut purchase = Self {
            lines: self.lines.clone(),
            replaces: self.replaces.clone(),
            first_order: self.first_order,
            ..Self::new(self.id, self.method, self.seats.clone(), self.placed_at_ms)
        };
        if self.method == Method::Invoice {
            purchase.incidents.insert(Incident::SoldOnInvoice);
        } else if self.method != Method::Transfer {
            purchase.collected = purchase.due();
        }
        purchase
    }

    /// Returns the lines of `tickets`, and those of the whole order if there are any tickets.
    pub(super) fn lines_of<'p>(&'p self, tickets: &'p [usize]) -> impl Iterator<Item = &'p OrderLine> {
        self.lines
            .iter()
            .filter(|line| line.ticket().map_or(!tickets.is_empty(), |own| tickets.contains(&own)))
    }

    /// Returns the price of the order if it has only these tickets.
    pub(super) fn value_of(&self, tickets: &[usize]) -> i64 {
        if self.lines.is_empty() && self.method != Method::Comp {
            return tickets.iter().map(|ticket| seat_price(self.seats[*ticket])).sum();
        }
        self.lines_of(tickets).map(|line| line.net + line.tax).sum()
    }

    /// Returns the lines that a branch's sale gets at a performance without sales rules.
    pub(super) fn untaxed_lines(&self) -> Vec<OrderLine> {
        let line = |ticket: usize| OrderLine {
            kind: LineKind::Ticket(ticket as u8),
            name: String::new(),
            list_price: self.value_of(&[ticket]),
            discount: 0,
            net: self.value_of(&[ticket]),
            tax: 0,
            tax_rate: None,
            refund: LineRefund::ByPolicy,
        };
        (0..self.seats.len()).map(line).collect()
    }

    pub(super) fn total(&self) -> i64 {
        self.value_of(&Vec::from_iter(0..self.seats.len()))
    }

    /// Returns the amount of the order's own payment. Exchanged tickets pay for the rest of the total.
    pub(super) fn due(&self) -> i64 {
        self.total() - self.replaces.as_ref().map_or(0, |replacement| replacement.credit)
    }

    /// Returns whether the tickets are valid or once were.
    pub(super) fn was_booked(&self) -> bool {
        self.order
            .as_ref()
            .is_some_and(|order| matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled))
    }

    pub(super) fn valid_tickets(&self) -> impl Iterator<Item = usize> {
        let tickets = self.order.iter().flat_map(|order| order.tickets.iter().enumerate());
        tickets.filter(|(_index, ticket)| ticket.status == TicketStatus::Valid).map(|(index, _ticket)| index)
    }

    pub(super) fn is_captured(&self) -> bool {
        self.order.as_ref().is_some_and(|order| matches!(order.payment, PaymentStatus::Captured { .. }))
    }

    pub(super) fn has_valid_ticket(&self) -> bool {
        self.valid_tickets().next().is_some()
    }
}

impl World {
    pub(super) fn new(seed: u64, level: Level, reaches_transactions: bool) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut ledger = TestLedger::new();
        let mut terms = default_terms();
        ledger.level = level;
        ledger.emits_webhook_events = true;
        ledger.writes_to_all = true;
        ledger.durability = redb::Durability::None;
        terms.refund.share_basis_points = [10_000, 8_000, 5_000, 0][rng.usize(..4)];
        terms.rules = (level >= levels::ORDER_LINES).then(|| sales_rules(&mut rng, reaches_transactions));
        let mut clock = UtcOffsets::default();
        if reaches_transactions {
            terms.currency = ["USD", "JPY", "KWD"][rng.usize(..3)].parse().unwrap();
            clock.0.push((0, UTC_OFFSET_S));
        }
        for command in [
            Command::DefineLayout { hall: HALL, version: 1, layout: parse_layout(LAYOUT) },
            Command::OpenPerformance { performance: PERFORMANCE, terms: terms.clone() },
            Command::CountTurnover { performance: PERFORMANCE, clock, limit: 1 },
        ] {
            ledger.apply_command(command).unwrap();
        }
        if level >= levels::WAITING_ROOMS {
            schedule_room(&mut ledger);
        }
        if level >= levels::ORDER_LINES {
            create_codes(&mut ledger, terms.currency);
        }
        let counters = Counters::open(&mut ledger, terms.currency);
        let (purchases, gateway, admissions, in_transit, violations, reached, log) = Default::default();
        let mut world = Self {
            seed,
            rng,
            recovery: Recovery::default(),
            ledger,
            allotted_terms: terms.clone(),
            terms,
            later_terms: None,
            quotes: BTreeMap::new(),
            is_cancelled: false,
            purchases,
            gateway,
            charges: BTreeMap::new(),
            accounts: BTreeMap::new(),
            issued: BTreeSet::new(),
            counters,
            shop: Shop::default(),
            records: Records::default(),
            admissions,
            in_transit,
            violations,
            reached,
            log,
            reaches_transactions,
            is_buyers_only: false,
            upgraded_at_ms: 0,
            books: Books::default(),
            recovery_histories: Vec::new(),
            agreed: BTreeMap::new(),
            charge_histories: BTreeMap::new(),
        };
        if world.has_transactions() {
            world.update_books(&BTreeSet::new(), Intent::Ordinary);
        }
        world
    }

    /// Returns whether the commands and rules of feature level 15 apply.
    pub(super) fn has_transactions(&self) -> bool {
        self.ledger.level >= levels::TRANSACTIONS
    }

    /// Rounds an amount down to one that a gateway accepts in the currency.
    pub(super) const fn payable(&self, amount: i64) -> i64 {
        amount - amount % self.terms.currency.price_step()
    }

    /// Returns whether the commands and fields of feature level 9 are available.
    pub(super) fn has_after_sales(&self) -> bool {
        self.ledger.level >= levels::AFTER_SALES
    }

    /// Returns whether the commands and fields of feature level 12 are available.
    pub(super) fn has_order_lines(&self) -> bool {
        self.ledger.level >= levels::ORDER_LINES
    }

    /// Applies a command that the waiting room must not stop.
    pub(super) fn apply(&mut self, command: Command) -> Option<Outcome> {
        let result = self.try_apply(command);
        if result == Err(Refusal::PassRequired) {
            self.report(Invariant::RoomStopsNothingElse, format!("{:?}", self.log.last()));
        }
        result.ok()
    }

    /// Applies a command, reads the orders that it changed, and checks the invariants that hold at all times.
    pub(super) fn try_apply(&mut self, command: Command) -> Result<Outcome, Refusal> {
        self.count_tier_room(&[]);
        let result = self.apply_with_campaign(command.clone());
        if result.is_ok() {
            self.quote_command(&command);
        }
        let are_offers_due = !self.recovery.are_sales_paused
            && !self.is_cancelled
            && !matches!(command, Command::ReopenSales | Command::CancelPerformance { .. });
        self.recovery.submitted = self.lost_refunds_in(&command);
        let intent = if result.is_ok() { Intent::of(&command, &self.books) } else { Intent::Refused };
        self.log.push(Box::new((command, result.clone())));
        self.check_changes(are_offers_due, intent);
        result
    }

    /// Gives about half of the online orders a campaign. The audit compares its figures with the sales totals.
    fn apply_with_campaign(&mut self, command: Command) -> Result<Outcome, Refusal> {
        if self.ledger.level < levels::CAMPAIGNS
            || !command.is_online_order()
            || self.log.len().is_multiple_of(2)
        {
            return self.ledger.apply_command(command);
        }
        let campaign = Box::new(Campaign::new(["newsletter", "", "spring", "", "banner"]).unwrap());
        self.ledger.submit(None, &Command::WithCampaign { command: Box::new(command), campaign })
    }

    /// Like [`try_apply`](Self::try_apply), with the intent that the command implies.
    pub(super) fn submit(&mut self, command: Command) -> Result<Outcome, Refusal> {
        self.submit_as(Intent::of_refund_or_recovery(&command), command)
    }

    pub(super) fn submit_as(&mut self, intent: Intent, command: Command) -> Result<Outcome, Refusal> {
        let result = self.ledger.submit(None, &command);
        self.recovery.submitted = self.lost_refunds_in_recovery(&command);
        let intent = if result.is_ok() { intent } else { Intent::Refused };
        self.log.push(Box::new((command, result.clone())));
        self.check_changes(!self.recovery.are_sales_paused && !self.is_cancelled, intent);
        result
    }

    /// Reads the orders that the last entry changed, and checks the invariants that hold at all times.
    fn check_changes(&mut self, are_offers_due: bool, intent: Intent) {
        if self.has_transactions() {
            let order =
                |change: &Change| if let Change::Order { order, .. } = change { Some(*order) } else { None };
            let changed: BTreeSet<_> = self.ledger.changes.iter().filter_map(order).collect();
            self.update_books(&changed, intent);
            self.check_code_usage(intent);
        }
        if intent == Intent::Adopts {
            return;
        }
        if intent == Intent::Recovers {
            self.withdraw_dropped_requests();
        }
        for change in std::mem::take(&mut self.ledger.changes) {
            if let Change::Order { order, .. } = change {
                self.reload(order);
            } else if let Change::Task { task, .. } = change {
                self.start_task(task);
            }
        }
        self.check_seats();
        self.check_offers(are_offers_due);
    }

    /// Records a purchase that the ledger or the branch has just confirmed. Returns its index.
    pub(super) fn add_purchase(&mut self, id: OrderId, method: Method, seats: Vec<SeatIndex>) -> usize {
        self.check_unique(Identifier::Order(id));
        self.check_unique(Identifier::BookingNumber(BookingNumber::from(id).to_string()));
        let key = ((!self.counters.is_branch_order(id)).then(|| locate(&seats).0), seats[0] % SEAT_COUNT);
        self.quotes.entry(id).or_insert_with(|| self.shop.quotes[&key].1.clone());
        let mut purchase = Purchase::new(id, method, seats, self.ledger.now_ms);
        if self.counters.is_branch_order(id) {
            purchase.lines = self.branch_lines(id);
        } else if let Some(order) = self.ledger.read(|reader| reader.order(id)).unwrap() {
            purchase.lines = order.lines().to_vec();
            purchase.replaces = order.replacement().cloned();
        }
        if let Some(replacement) = &purchase.replaces {
            purchase.first_order = self.purchases[self.index_of(replacement.order)].first_order;
            self.agreed.entry(purchase.first_order).or_default().fees += replacement.fee;
        }
        self.purchases.push(purchase.as_sold());
        self.reload(id);
        self.check_seats();
        self.purchases.len() - 1
    }

    pub(super) fn index_of(&self, id: OrderId) -> usize {
        self.purchases.iter().position(|purchase| purchase.id == id).unwrap()
    }

    pub(super) fn chance(&mut self, percent: u32) -> bool {
        self.rng.u32(..100) < percent
    }

    pub(super) fn pick<T>(&mut self, mut items: Vec<T>) -> Option<T> {
        (!items.is_empty()).then(|| items.swap_remove(self.rng.usize(..items.len())))
    }

    pub(super) fn pick_purchase(&mut self, fits: impl Fn(&Purchase) -> bool) -> Option<usize> {
        self.pick((0..self.purchases.len()).filter(|index| fits(&self.purchases[*index])).collect())
    }

    /// Picks one or two seats that appear to be for sale at the venue or at the branch, in ascending order.
    pub(super) fn pick_seats(&mut self, is_branch: bool) -> Option<Vec<SeatIndex>> {
        let is_free = |seat: &SeatIndex| {
            let is_sold =
                |purchase: &Purchase| purchase.valid_tickets().any(|ticket| purchase.seats[ticket] == *seat);
            match is_branch {
                true => self.counters.unsold_at_branch.contains(seat),
                false => {
                    !self.purchases.iter().any(is_sold)
                        && (self.counters.is_seized || !BRANCH_SEATS.contains(seat))
                }
            }
        };
        let mut seats: Vec<_> = (0..SEAT_COUNT).filter(is_free).collect();
        if self.reaches_transactions && !is_branch && self.chance(90) {
            let statuses = seat_statuses(&self.ledger);
            seats.retain(|seat| statuses[*seat as usize] == SeatStatus::Free);
            if seats.is_empty() {
                self.apply(Command::ExpireHolds { limit: 9 });
            }
        }
        self.rng.shuffle(&mut seats);
        seats.truncate(self.rng.usize(1..=2 + usize::from(self.reaches_transactions)));
        seats.sort_unstable();
        (!seats.is_empty()).then_some(seats)
    }

    /// Delivers a message at once, or leaves it in transit.
    pub(super) fn send(&mut self, message: Message, percent_at_once: u32) {
        if self.chance(percent_at_once) { self.deliver(message) } else { self.in_transit.push(message) }
    }

    pub(super) fn deliver_message(&mut self) -> Option<()> {
        let index = self.pick((0..self.in_transit.len()).collect())?;
        self.deliver(self.in_transit[index]);
        if self.chance(75) {
            self.in_transit.swap_remove(index);
        }
        Some(())
    }

    /// Lets the operator finish the recovery, the branch report, the gateway answer every request and all messages
    /// arrive. Disputes may stay open.
    pub(super) fn deliver_everything(&mut self) {
        while self.continue_recovery().is_some() {}
        while self.finish_card_exchange().is_some() {}
        self.report_sales_log(0, u32::MAX);
        while self.deliver_message().or_else(|| self.answer_refund_request()).is_some() {}
        for index in 0..self.gateway.len() {
            if self.gateway[index].is_held {
                self.deliver_gateway_event(index, self.gateway[index].stage);
            }
        }
    }

    /// Returns the names of the refund statuses, history entries and other states that the sequence reached.
    pub(super) fn reached_states(&self) -> BTreeSet<String> {
        let mut states: Vec<String> = self.reached.iter().map(ToString::to_string).collect();
        for order in self.purchases.iter().filter_map(|purchase| purchase.order.as_ref()) {
            states.extend((order.status == OrderStatus::Unfulfilled).then(|| "Unfulfilled".to_owned()));
            states.extend(order.remarks().map(|(_at_ms, remark)| format!("{:?}", remark.action)));
            states.extend(order.refunds.iter().map(|refund| match refund.status.gateway_state() {
                Some(state) => format!("{state:?}"),
                None => format!("{:?}", refund.status),
            }));
        }
        states.push(self.terms.currency.to_string());
        let lines = self.purchases.iter().flat_map(|purchase| &purchase.lines);
        states.extend(lines.flat_map(|line| [line.kind.name().to_owned(), line.name.clone()]));
        let is_name = |letter: &char| letter.is_ascii_alphabetic() || *letter == '_';
        states.iter().map(|state| state.chars().take_while(is_name).collect()).collect()
    }

    /// Returns all commands with their results, one per line.
    pub(super) fn trace(&self) -> String {
        self.log.iter().zip(1..).map(|(entry, number)| format!("{number}: {entry:?}\n")).collect()
    }

    pub(super) fn deliver(&mut self, message: Message) {
        match message {
            Message::Captured(index) => {
                let purchase = &self.purchases[index];
                self.apply(capture_command(purchase.id, purchase.due())).unwrap();
            }
            Message::Gateway(item, stage) => self.deliver_gateway_event(item, stage),
            Message::OfflineScan(admission) => self.report_offline_scan(admission),
            Message::CancelOrders => {
                let outcome = self.apply(Command::CancelOrders { performance: PERFORMANCE, limit: 3 });
                if outcome == Some(Outcome::Treated { count: 3 }) {
                    self.in_transit.push(message);
                }
            }
        }
    }

    /// Passes a charge or a refund to the gateway.
    fn start_task(&mut self, task: OutboxTask) {
        if let OutboxTask::Charge { order, purchase: Some(purchase), .. } = task {
            self.charges.insert(order, *purchase);
            let history = self.ledger.read(|reader| reader.task_history(order, None)).unwrap();
            if let Some(history) = history {
                self.recovery_histories.push((history.clone(), self.cancellations(history.orders[0].id)));
                self.charge_histories.insert(order, history);
            }
        } else if let OutboxTask::Refund {
            order, refund, amount, epoch, void_tickets, fees, connected, ..
        } = task
        {
            self.check_account(order, connected.as_deref());
            let purchase = self.index_of(order);
            let key = Some((refund, epoch));
            let void_tickets = void_tickets.unwrap_or_default();
            let history = self.ledger.read(|reader| reader.task_history(order, Some(refund))).unwrap();
            let in_batch = self.books.batch_cancellations.remove(&(order, refund.0.into()));
            let cancellations = in_batch.unwrap_or_else(|| self.cancellations(order));
            self.recovery_histories.extend(history.clone().map(|history| (history, cancellations.clone())));
            let is_new = self.queue_refund(
                purchase,
                amount.amount,
                RefundMetadata { key, void_tickets, fees, history, cancellations },
            );
            let is_payable = self.payable(amount.amount) == amount.amount;
            self.require(is_payable, Invariant::RefundIsPayable, &(order, amount));
            self.check_refund_request(purchase, is_new);
        }
    }

    fn reload(&mut self, id: OrderId) {
        let Some(index) = self.purchases.iter().position(|purchase| purchase.id == id) else { return };
        let order = self.ledger.read(|reader| reader.order(id)).unwrap();
        if let Some(order) = &order {
            self.check_account(id, order.choice.connected.as_deref());
        }
        let before = std::mem::replace(&mut self.purchases[index].order, order);
        if before.is_none()
            && self.counters.is_branch_order(id)
            && self.has_order_lines()
            && self.terms.rules.is_none()
        {
            self.purchases[index].lines = self.purchases[index].untaxed_lines();
        }
        self.check_changed_order(index, before.as_ref());
        self.check_exchange(index, before.as_ref());
    }
}
