//! An independent auditor that records every response and checks all replicas against that record.
//!
//! The checks are:
//!
//! * At each commit on each replica: the change to a performance at a given sequence number is the same on
//!   all replicas.
//! * After each step in which a replica advanced: replicas at the same entry have the same hash chains,
//!   except on the node that deliberately misapplies an entry. The entry's time is not ahead of real time,
//!   because it decides when sales end.
//! * Every few steps and at the end, on each group's latest leader: everything acknowledged exists, each seat
//!   has one owner whose record lists it, nobody has more than they requested, and the seat counts add up to
//!   the hall's capacity.
//! * At each response: the same idempotency key gets the same response.
//! * At the end: each seat's history is linearizable, the gateway's records match the orders, and every
//!   paying buyer who set a language got exactly one confirmation e-mail.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::pricing::LineRefund;
use marquee_ledger::store::command_log;
use marquee_ledger::store::read::{AreaCounts, Reader};
use marquee_ledger::{Change, HoldId, Order, OrderId, PerformanceId, command};
use marquee_replication::{GroupId, LeaderView, NodeId};
use marquee_state::machine::CommitListener;
use parking_lot::Mutex;

use super::frontend::ClientResponse;
use super::gateway::PaymentTotals;
use super::history::{Operation, Reply, SeatAction, is_linearizable};
use super::situation::Situation;
use super::trace::{Trace, note};

/// Maximum number of violations recorded. One is enough to fail the run.
const VIOLATIONS_MAX: usize = 20;
/// How far a group's time may be ahead of real time, in milliseconds. Injected clock skew is a few seconds.
const CLOCK_AHEAD_MS_MAX: u64 = 60_000;

/// A performance as its seller configured it.
#[derive(Clone, Debug)]
pub(crate) struct PerformanceSpec {
    /// Id of the performance.
    pub performance: PerformanceId,
    /// Number of numbered seats.
    pub seats: u32,
    /// Capacity of the standing area.
    pub area: u32,
    /// Price of every ticket, in minor units.
    pub price: i64,
}

/// The auditor. Clones share the same records.
#[derive(Clone)]
pub(crate) struct Auditor {
    books: Arc<Mutex<AuditRecords>>,
    trace: Trace,
}

/// The auditor's record of a sale.
#[derive(Clone, Debug)]
struct SaleRecord {
    hold: HoldId,
    performance: PerformanceId,
    seats: Vec<SeatIndex>,
    standing: AcknowledgedStatus,
}

/// The last acknowledged status of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AcknowledgedStatus {
    /// The order was placed.
    Placed,
    /// The order was observed as booked.
    Booked,
    /// A cancellation was requested and its outcome is not known yet.
    Cancelling,
    /// The order was cancelled.
    Cancelled,
}

#[derive(Default)]
struct AuditRecords {
    /// The node that deliberately misapplies a log entry. Its replicas may diverge, as long as no request is
    /// served from the diverged state.
    mutant: Option<NodeId>,
    violations: Vec<String>,
    shows: BTreeMap<PerformanceId, PerformanceSpec>,
    /// The first response to each idempotency key.
    answers: BTreeMap<u128, ClientResponse>,
    /// Number of tickets requested, keyed by the hold request's secret, which identifies the buyer.
    claims: BTreeMap<u128, u32>,
    /// Total number of standing tickets ever requested, by performance.
    area_asked: BTreeMap<PerformanceId, u32>,
    sales: BTreeMap<OrderId, SaleRecord>,
    holds: BTreeMap<HoldId, (PerformanceId, Vec<SeatIndex>)>,
    histories: BTreeMap<(PerformanceId, SeatIndex), Vec<Operation>>,
    moments: u64,
    /// Hash of the change at each sequence number of a performance. The flag is true for changes made by a
    /// venue's old group in a forced takeover, whose history diverges from the new group's.
    changes: BTreeMap<((PerformanceId, u64), bool), [u8; 32]>,
    /// A venue being taken over, and its old group, which may keep selling.
    forked: Option<(u32, GroupId)>,
    /// Hash chain heads of a group at each entry.
    chains: BTreeMap<(GroupId, u64), [u8; 64]>,
    /// The highest term in which each group elected a leader.
    terms: BTreeMap<GroupId, u64>,
    /// The last applied index observed on each replica.
    seen: BTreeMap<(NodeId, GroupId), u64>,
    counts: AuditCounts,
}

/// Statistics on what was audited.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AuditCounts {
    /// Responses checked.
    pub answers: u64,
    /// Sales observed as booked.
    pub booked: u64,
    /// Orders cancelled.
    pub cancelled: u64,
    /// Single-seat operations.
    pub operations: u64,
    /// Commits across all replicas.
    pub commits: u64,
    /// Full checks of a leader's state.
    pub examined: u64,
    /// Log entries at which the deliberately faulty node's state differed from the other replicas'.
    pub strayed: u64,
}

impl Auditor {
    /// Creates an auditor with no records.
    #[must_use]
    pub(crate) fn new(trace: Trace, mutant: Option<NodeId>) -> Self {
        Self { books: Arc::new(Mutex::new(AuditRecords { mutant, ..AuditRecords::default() })), trace }
    }

    /// Names the node that deliberately misapplies a log entry.
    pub(super) fn expect_divergence(&self, node: NodeId) {
        self.books.lock().mutant = Some(node);
    }

    /// Records a violation.
    pub(crate) fn record_violation(&self, what: String) {
        let mut books = self.books.lock();
        if books.violations.len() < VIOLATIONS_MAX {
            note!(self.trace, "VIOLATION {what}");
            books.violations.push(what);
        }
    }

    /// Returns the ids of the performances on sale.
    #[must_use]
    pub(crate) fn performances(&self) -> Vec<PerformanceId> {
        self.books.lock().shows.keys().copied().collect()
    }

    /// Returns the recorded violations.
    #[must_use]
    pub(crate) fn violations(&self) -> Vec<String> {
        self.books.lock().violations.clone()
    }

    /// Returns statistics on what was audited.
    #[must_use]
    pub(crate) fn counts(&self) -> AuditCounts {
        self.books.lock().counts
    }

    /// Records that a performance is on sale.
    pub(crate) fn record_on_sale(&self, show: PerformanceSpec) {
        self.books.lock().shows.insert(show.performance, show);
    }

    /// Records that a venue is about to be taken over from a replica of group `from`. From then on, the old
    /// and the new group number their changes independently.
    pub(crate) fn record_takeover(&self, venue: u32, from: GroupId) {
        let mut books = self.books.lock();
        books.forked = Some((venue, from));
        let changes = std::mem::take(&mut books.changes).into_iter();
        books.changes =
            changes.map(|((place, _), hash)| ((place, place.0.partition() == venue), hash)).collect();
    }

    /// Records that all groups continue from an earlier state, so log indexes, terms and sequence numbers recur.
    pub(crate) fn record_rollback(&self) {
        let mut books = self.books.lock();
        books.changes.clear();
        books.chains.clear();
        books.terms.clear();
    }

    /// Returns the performances on sale.
    #[must_use]
    pub(crate) fn performance_specs(&self) -> Vec<PerformanceSpec> {
        self.books.lock().shows.values().cloned().collect()
    }

    /// Records that the hold request with this `secret` asked for `places` tickets. `of_area` is true for
    /// standing tickets.
    pub(crate) fn record_request(
        &self,
        secret: u128,
        performance: PerformanceId,
        places: u32,
        of_area: bool,
    ) {
        let mut books = self.books.lock();
        *books.claims.entry(secret).or_default() += places;
        if of_area {
            *books.area_asked.entry(performance).or_default() += places;
        }
    }

    /// Records the response to an idempotency key and checks that it matches the first one.
    pub(crate) fn record_response(&self, key: u128, got: &ClientResponse) {
        let first = {
            let mut books = self.books.lock();
            books.counts.answers += 1;
            books.answers.entry(key).or_insert_with(|| got.clone()).clone()
        };
        if !is_same_response(&first, got) {
            self.record_violation(format!("idempotency key {key:x} first returned {first:?}, then {got:?}"));
        }
    }

    /// Records a granted hold and checks that its seats were not already sold.
    ///
    /// A client that retries for a long time may learn of a hold that has since expired and whose seats were
    /// legitimately sold through a later hold. Hold ids are ordered by creation, so only sales from earlier
    /// holds count.
    pub(crate) fn record_hold(
        &self,
        hold: HoldId,
        performance: PerformanceId,
        places: &[command::PricedSeat],
    ) {
        let seats = seat_indexes(places);
        let taken: Vec<_> = {
            let mut books = self.books.lock();
            let sales = books.sales.values().filter(|sale| {
                sale.performance == performance && sale.standing == AcknowledgedStatus::Booked
            });
            let is_resale =
                |sale: &SaleRecord| sale.hold > hold && sale.seats.iter().any(|seat| seats.contains(seat));
            Situation::ExpiredHoldReported.record_if(sales.clone().any(is_resale));
            let sales = sales.filter(|sale| sale.hold < hold);
            let sold: BTreeSet<SeatIndex> = sales.flat_map(|sale| sale.seats.iter().copied()).collect();
            let taken = seats.iter().copied().filter(|seat| sold.contains(seat)).collect();
            books.holds.insert(hold, (performance, seats));
            taken
        };
        if !taken.is_empty() {
            self.record_violation(format!(
                "{hold} was granted seats {taken:?} of {performance}, which are already sold"
            ));
        }
    }

    /// Records that an order was placed from a hold.
    pub(crate) fn record_order(&self, order: OrderId, hold: HoldId) {
        let mut books = self.books.lock();
        if let Some((performance, seats)) = books.holds.get(&hold).cloned() {
            books.sales.entry(order).or_insert(SaleRecord {
                hold,
                performance,
                seats,
                standing: AcknowledgedStatus::Placed,
            });
        }
    }

    /// Records that an order was observed as booked, and checks that no other booked order has its seats.
    pub(crate) fn record_booking(&self, order: OrderId) {
        let doubled = {
            let mut books = self.books.lock();
            let Some(sale) = books.sales.get(&order).cloned() else { return };
            if sale.standing == AcknowledgedStatus::Placed {
                books.counts.booked += 1;
                if let Some(sale) = books.sales.get_mut(&order) {
                    sale.standing = AcknowledgedStatus::Booked;
                }
            }
            let others = books.sales.iter().filter(|(id, other)| {
                **id != order
                    && other.performance == sale.performance
                    && other.standing == AcknowledgedStatus::Booked
            });
            let mut doubled =
                others.filter(|(_, other)| other.seats.iter().any(|seat| sale.seats.contains(seat)));
            doubled.next().map(|(id, other)| (*id, other.seats.clone(), sale.seats.clone()))
        };
        if let Some((other, theirs, ours)) = doubled {
            self.record_violation(format!("double sale: {other} has seats {theirs:?}, {order} has {ours:?}"));
        }
    }

    /// Records that a cancellation was requested. The order's status is unknown until the response arrives.
    pub(crate) fn record_cancel_request(&self, order: OrderId) {
        if let Some(sale) = self.books.lock().sales.get_mut(&order) {
            sale.standing = AcknowledgedStatus::Cancelling;
        }
    }

    /// Records whether a cancellation succeeded.
    pub(crate) fn record_cancel_result(&self, order: OrderId, is_done: bool) {
        let mut books = self.books.lock();
        if let Some(sale) = books.sales.get_mut(&order) {
            sale.standing = if is_done { AcknowledgedStatus::Cancelled } else { AcknowledgedStatus::Booked };
            books.counts.cancelled += u64::from(is_done);
        }
    }

    /// Records the start of an operation on a seat and returns its index in the seat's history.
    pub(crate) fn begin_operation(&self, place: (PerformanceId, SeatIndex), wish: SeatAction) -> usize {
        let mut books = self.books.lock();
        books.moments += 1;
        let begun = books.moments;
        books.counts.operations += 1;
        let history = books.histories.entry(place).or_default();
        history.push(Operation { begun, answered: None, wish });
        history.len() - 1
    }

    /// Records the response to an operation on a seat.
    pub(crate) fn end_operation(&self, place: (PerformanceId, SeatIndex), operation: usize, reply: Reply) {
        let mut books = self.books.lock();
        books.moments += 1;
        let moment = books.moments;
        if let Some(operation) =
            books.histories.get_mut(&place).and_then(|history| history.get_mut(operation))
        {
            operation.answered = Some((moment, reply));
        }
    }

    /// Returns a listener that reports a replica's commits to the auditor.
    #[must_use]
    pub(crate) fn commit_listener(&self, node: NodeId, group: GroupId) -> AuditListener {
        AuditListener { auditor: self.clone(), node, group }
    }

    /// Records the leader and term that a replica has seen. A leader may respond and fail within
    /// milliseconds, and earlier leaders must not be expected to have what it acknowledged.
    pub(crate) fn record_leader(&self, group: GroupId, view: LeaderView) {
        if view.home.is_some() {
            let mut books = self.books.lock();
            let latest = books.terms.entry(group).or_default();
            *latest = view.term.max(*latest);
        }
    }

    /// Checks a replica's time against real time, and its hash chains against other replicas at the same
    /// entry.
    ///
    /// # Errors
    /// Fails if the replica's state cannot be read.
    pub(crate) fn check_replica(&self, node: NodeId, replica: &Replica, now_ms: u64) -> Result<(), Failure> {
        let group = replica.id();
        let applied = *replica.group().watch_applied_index().borrow();
        if self.books.lock().seen.insert((node, group), applied) == Some(applied) {
            return Ok(());
        }
        let ahead_ms = replica.last_command_ms().saturating_sub(now_ms);
        if ahead_ms > CLOCK_AHEAD_MS_MAX {
            self.record_violation(format!(
                "the time of entry {applied} in group {group} is {ahead_ms} ms ahead"
            ));
        }
        let Some((index, hashes)) = chain_heads(replica)? else { return Ok(()) };
        if self.books.lock().mutant == Some(node) {
            let mut books = self.books.lock();
            let has_strayed = books.chains.get(&(group, index)).is_some_and(|first| *first != hashes);
            books.counts.strayed += u64::from(has_strayed);
            return Ok(());
        }
        let first = *self.books.lock().chains.entry((group, index)).or_insert(hashes);
        if first != hashes {
            self.record_violation(format!(
                "the hashes of group {group} on node {node} differ from another replica's at entry {index}"
            ));
        }
        Ok(())
    }

    /// Forgets the applied indexes observed on a node, because it is restarting.
    pub(crate) fn forget_node(&self, node: NodeId) {
        self.books.lock().seen.retain(|(seen, _group), _| *seen != node);
    }

    /// Checks the state of a group's latest leader. A leader from an earlier term is skipped, even if its
    /// successor has already failed.
    ///
    /// # Errors
    /// Fails if the replica's state cannot be read.
    pub(crate) fn check_leader(&self, node: NodeId, replica: &Replica, term: u64) -> Result<(), Failure> {
        let group = replica.id();
        {
            let mut books = self.books.lock();
            Situation::DeposedLeaderWithoutSuccessor.record_if(!books.is_latest_term(group, term));
            if !books.is_latest_term(group, term) || !books.violations.is_empty() {
                return Ok(());
            }
            books.counts.examined += 1;
        }
        let snapshot = replica.snapshot()?;
        for what in self.check_ledger(replica, &snapshot.ledger()?)? {
            self.record_violation(format!("on node {node}, leader of group {group} in term {term}: {what}"));
        }
        Ok(())
    }

    /// Checks that no performance is sold by more than one group.
    pub(crate) fn check_single_owner(&self, homes: &BTreeMap<GroupId, (Replica, u64)>) {
        let mut wrong = Vec::new();
        {
            let books = self.books.lock();
            for performance in books.shows.keys() {
                let owners = homes.iter().filter(|(group, (home, term))| {
                    books.is_latest_term(**group, *term) && sells_performance(home, *performance)
                });
                let owners: Vec<GroupId> = owners.map(|(group, _)| *group).collect();
                if owners.len() > 1 {
                    wrong.push(format!("{performance} is on sale in several groups: {owners:?}"));
                }
            }
        }
        wrong.into_iter().for_each(|what| self.record_violation(what));
    }

    fn check_ledger(&self, replica: &Replica, ledger: &Reader<'_>) -> Result<Vec<String>, Failure> {
        let books = self.books.lock();
        let view = replica.context().views.current();
        let mut wrong = Vec::new();
        // During a move, a venue briefly belongs to no group.
        let is_ours = |performance: &PerformanceId| {
            view.group_of_venue(performance.partition()) == replica.id()
                && sells_performance(replica, *performance)
        };
        let ours: BTreeSet<PerformanceId> = books.shows.keys().copied().filter(is_ours).collect();
        for show in books.shows.values().filter(|show| ours.contains(&show.performance)) {
            let orders = ledger.performance_orders(show.performance, None, usize::MAX)?;
            books.check_ticket_counts(&orders, &mut wrong);
            books.check_seats(ledger, show, &orders, &mut wrong)?;
        }
        for (id, sale) in books.sales.iter().filter(|(_, sale)| ours.contains(&sale.performance)) {
            check_sale(*id, sale, ledger.order(*id)?.as_ref(), &mut wrong);
        }
        Ok(wrong)
    }

    /// Checks that every seat's history is linearizable.
    pub(crate) fn check_histories(&self) {
        let histories = self.books.lock().histories.clone();
        for ((performance, seat), history) in histories {
            if !is_linearizable(&history) {
                let reported: Vec<_> = history.iter().map(|operation| format!("{operation:?}")).collect();
                let reported = reported.join("\n    ");
                self.record_violation(format!(
                    "seat {seat} of {performance} is not linearizable:\n    {reported}"
                ));
            }
        }
    }

    /// Checks the gateway's records against the orders. Exchanges move credit between the orders of a purchase, so the
    /// remaining money is compared per purchase.
    pub(crate) fn check_money(&self, moved: &BTreeMap<String, PaymentTotals>, orders: &[Order]) {
        let mut purchases = BTreeMap::<OrderId, (i64, i64)>::new();
        let with_tickets = orders.iter().filter(|order| order.valid_tickets().next().is_some());
        let with_tickets: BTreeSet<OrderId> = with_tickets.map(Order::purchase_id).collect();
        for order in orders {
            let id = order.id;
            let due = order.total - order.replacement().map_or(0, |old| old.credit);
            let moved = moved.get(&id.to_string()).copied().unwrap_or_default();
            if (moved.captured != 0 && moved.captured != due) || moved.refunded > moved.captured {
                self.record_violation(format!("{id} costs {due}, but the gateway has {moved:?}"));
            }
            let lines = order.lines().iter().filter(|line| line.refund == LineRefund::Retained);
            let retainable: i64 = lines.map(|line| line.net + line.tax).sum();
            let (earned, held) = purchases.entry(order.purchase_id()).or_default();
            *earned += valid_amount(order) + retainable.min(-order.balance(PostingAccount::Fees));
            if order.valid_tickets().next().is_none() && with_tickets.contains(&order.purchase_id()) {
                // Order fees and add-ons outlive their own order. The commerce audit checks which ones do.
                *earned += (-order.balance(PostingAccount::Sales)).clamp(0, order.extras());
            }
            *held += moved.captured - moved.refunded;
        }
        for (id, (earned, held)) in purchases {
            if earned != held {
                self.record_violation(format!(
                    "the purchase of {id} has valid tickets and retained fees worth {earned}, but the gateway has {held}"
                ));
            }
        }
    }
}

impl AuditRecords {
    /// Returns whether no leader of the group was elected after `term`.
    fn is_latest_term(&self, group: GroupId, term: u64) -> bool {
        self.terms.get(&group).is_none_or(|latest| *latest <= term)
    }

    /// Checks that nobody has more tickets than they requested.
    fn check_ticket_counts(&self, orders: &[Order], wrong: &mut Vec<String>) {
        let mut live: BTreeMap<u128, u32> = BTreeMap::new();
        for order in orders.iter().filter(|order| order.occupies_seats()) {
            *live.entry(order.secret.0).or_default() += order.tickets.len() as u32;
        }
        for (secret, places) in live {
            let asked = self.claims.get(&secret).copied().unwrap_or_default();
            if places > asked {
                wrong.push(format!("{places} tickets were sold to a buyer who requested {asked}"));
            }
        }
    }

    /// Checks that each seat has one owner whose record lists it, and that the counts add up.
    fn check_seats(
        &self,
        ledger: &Reader<'_>,
        show: &PerformanceSpec,
        orders: &[Order],
        wrong: &mut Vec<String>,
    ) -> Result<(), Failure> {
        let name = show.performance;
        let Some(performance) = ledger.performance(name)? else {
            wrong.push(format!("{name} was put on sale but is missing from the ledger"));
            return Ok(());
        };
        let seats = performance.seats;
        if seats.free + seats.held + seats.booked + seats.killed != show.seats {
            wrong.push(format!("{name} has the counts {seats:?}, but its hall has {} seats", show.seats));
        }
        let mut owned: BTreeMap<SeatIndex, Vec<OrderId>> = BTreeMap::new();
        for order in orders.iter().filter(|order| order.occupies_seats()) {
            let tickets = order.tickets.iter().filter(|ticket| ticket.status != TicketStatus::Cancelled);
            for ticket in tickets {
                if let command::SeatOrArea::Seat(seat) = ticket.place.place {
                    owned.entry(seat).or_default().push(order.id);
                }
            }
        }
        let mut held = 0;
        let mut booked = 0;
        for seat in 0..show.seats {
            let owners = owned.get(&seat).map(Vec::as_slice).unwrap_or_default();
            if owners.len() > 1 {
                wrong.push(format!("seat {seat} of {name} has several owners: {owners:?}"));
            }
            use marquee_ledger::change::SeatStatus as Of;
            match ledger.seat_owner(name, seat)? {
                None | Some((Of::Free | Of::Killed, _)) => {
                    if let [owner, ..] = owners {
                        wrong.push(format!("seat {seat} of {name} is free, but {owner} has a ticket for it"));
                    }
                }
                Some((Of::Held, hold)) => {
                    held += 1;
                    let places = ledger.hold(HoldId(hold))?.map(|hold| seat_indexes(&hold.places));
                    if places.is_none_or(|places| !places.contains(&seat)) {
                        wrong.push(format!("seat {seat} of {name} is held, but its hold does not list it"));
                    }
                }
                Some((Of::Booked, order)) => {
                    booked += 1;
                    if owners != [OrderId(order)] {
                        wrong.push(format!(
                            "seat {seat} of {name} is sold to {order:x}, but its tickets are in {owners:?}"
                        ));
                    }
                }
            }
        }
        if (held, booked) != (seats.held, seats.booked) {
            wrong.push(format!(
                "{name} has the counts {seats:?}, but {held} seats are held and {booked} booked"
            ));
        }
        self.check_area(show, performance.areas.first(), wrong);
        Ok(())
    }

    fn check_area(&self, show: &PerformanceSpec, area: Option<&AreaCounts>, wrong: &mut Vec<String>) {
        let name = show.performance;
        let area = area.copied().unwrap_or_default();
        if area.free + area.held + area.booked != show.area {
            wrong.push(format!("the area of {name} has {area:?}, but a capacity of {}", show.area));
        }
        let asked = self.area_asked.get(&name).copied().unwrap_or_default();
        if area.held + area.booked > asked {
            wrong.push(format!("the area of {name} has {area:?}, but only {asked} tickets were requested"));
        }
    }
}

/// Returns the price of an order's valid tickets. While there is one, it includes order fees, add-ons and the donation.
pub(super) fn valid_amount(order: &Order) -> i64 {
    let prices = order.valid_tickets().map(|(_index, ticket)| ticket.place.price);
    prices.reduce(|sum, price| sum + price).map_or(0, |tickets| tickets + order.extras())
}

/// Checks that an acknowledged order exists with its acknowledged status.
fn check_sale(id: OrderId, sale: &SaleRecord, order: Option<&Order>, wrong: &mut Vec<String>) {
    let Some(order) = order else {
        wrong.push(format!("{id} was acknowledged but is missing from the ledger"));
        return;
    };
    let is_whole = match sale.standing {
        AcknowledgedStatus::Placed | AcknowledgedStatus::Cancelling => true,
        AcknowledgedStatus::Booked => {
            order.status == OrderStatus::Booked
                && order.tickets.iter().all(|ticket| ticket.status == TicketStatus::Valid)
        }
        AcknowledgedStatus::Cancelled => order.status == OrderStatus::Cancelled,
    };
    if !is_whole {
        wrong.push(format!("{id} was acknowledged as {:?} but is {:?}", sale.standing, order.status));
    }
}

/// Compares two responses, ignoring the log position, which changes when a venue moves.
fn is_same_response(first: &ClientResponse, later: &ClientResponse) -> bool {
    match (first, later) {
        (ClientResponse::Ledger(first), ClientResponse::Ledger(later)) => first.result == later.result,
        (first, later) => first == later,
    }
}

/// Returns whether a group has a performance and currently sells it.
pub(super) fn sells_performance(replica: &Replica, performance: PerformanceId) -> bool {
    let found = replica.snapshot().and_then(|state| {
        let ledger = state.ledger()?;
        Ok(ledger.migration_state(performance.partition())?.is_selling()
            && ledger.performance(performance)?.is_some())
    });
    found.unwrap_or(false)
}

fn seat_indexes(places: &[command::PricedSeat]) -> Vec<SeatIndex> {
    let seat = |place: &command::PricedSeat| match place.place {
        command::SeatOrArea::Seat(seat) => Some(seat),
        command::SeatOrArea::Area(_) => None,
    };
    places.iter().filter_map(seat).collect()
}

/// Returns the highest log index in the replica's two hash chains (one for the ledger, one for all other
/// state), and the head hashes of both, concatenated.
fn chain_heads(replica: &Replica) -> Result<Option<(u64, [u8; 64])>, Failure> {
    let state = replica.group().snapshot()?;
    let namespace = replica.id().table_prefix();
    let ledger = Reader::open(&state, &namespace)?.chain_head()?;
    let parts = command_log::head(&state, &format!("{namespace}/parts_journal"))?;
    let Some(index) = ledger.iter().chain(&parts).map(|link| link.index).max() else { return Ok(None) };
    let mut hashes = [0; 64];
    hashes[..32].copy_from_slice(&ledger.map_or(command_log::GENESIS_HASH, |link| link.hash));
    hashes[32..].copy_from_slice(&parts.map_or(command_log::GENESIS_HASH, |link| link.hash));
    Ok(Some((index, hashes)))
}

/// A listener that reports every commit of one replica to the auditor.
pub(crate) struct AuditListener {
    auditor: Auditor,
    node: NodeId,
    group: GroupId,
}

impl CommitListener for AuditListener {
    fn ledger_changed(&self, changes: &[Change]) {
        if self.auditor.books.lock().mutant == Some(self.node) {
            return;
        }
        let mut differs = Vec::new();
        {
            let mut books = self.auditor.books.lock();
            books.counts.commits += 1;
            for change in changes {
                match change {
                    Change::Seats(seats) => {
                        let hash = *blake3::hash(format!("{seats:?}").as_bytes()).as_bytes();
                        let place = (seats.performance, seats.seq);
                        let is_fork = books.forked == Some((seats.performance.partition(), self.group));
                        if *books.changes.entry((place, is_fork)).or_insert(hash) != hash {
                            differs.push(place);
                        }
                    }
                    Change::Task { task: OutboxTask::Charge { .. }, is_begun, .. } => {
                        Situation::ChargeMovedWithVenue.record_if(*is_begun);
                    }
                    Change::Performance(_)
                    | Change::Order { .. }
                    | Change::Task { .. }
                    | Change::Venue { .. }
                    | Change::NextExpiry(_) => {}
                }
            }
        }
        for (performance, seq) in differs {
            let Self { node, group, .. } = self;
            self.auditor.record_violation(format!(
                "change {seq} of {performance} in group {group} on node {node} differs from another replica's"
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_lived_leader_supersedes_its_predecessor() {
        let auditor = Auditor::new(Trace::new(false), None);
        let group = GroupId(2);
        let hear = |home: Option<u64>, term| {
            auditor.record_leader(group, LeaderView { home: home.map(NodeId), term, is_home: false });
        };
        let is_latest = |term| auditor.books.lock().is_latest_term(group, term);
        hear(Some(2), 2);
        hear(None, 3);
        assert!(is_latest(2), "a candidate does not supersede the leader");
        hear(Some(3), 3);
        hear(Some(2), 2);
        assert!(!is_latest(2) && is_latest(3));
    }
}
