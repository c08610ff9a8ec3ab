//! Verifies that every seat has at most one owner and that all counts agree.
//!
//! Holds, orders and kills each *claim* seats. A claim is valid if the seat's block names the claimant as its
//! owner. A seat has only one owner field, so two claims on it cannot both be valid. The claims are then
//! counted. If a performance's blocks and header show as many held, booked and killed seats as were claimed,
//! no seat is taken without an owner either.
//!
//! A venue whose data is incomplete, because it is being received or deleted, makes no claims. Its rows are
//! only decoded.

use std::collections::BTreeMap;

use redb::{ReadOnlyTable, ReadableTableMetadata, TableError};

use super::promo_codes::CodeAudit;
use super::{Findings, Scope, migrations, money, purchases, sales_totals};
use crate::box_office::rules::RESERVATION_HOLDER;
use crate::catalog::layout::{Layout, SeatIndex};
use crate::catalog::terms::PerformanceStatus;
use crate::change::{OutboxTask, SeatStatus};
use crate::command::SeatOrArea;
use crate::holds::hold::{CustomerKey, Hold};
use crate::ids::{EventId, HallId, OrderId, PerformanceId};
use crate::operations::migration::{ClaimRecord, MigrationState};
use crate::orders::order::{Order, OrderStatus, RefundStatus};
use crate::payments::bank_transfer::OpenTransfer;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, OpenBalance};
use crate::store::tables;
use crate::store::tables::{
    IdKey, InventoryCounts, KillRecord, PairKey, PerformanceRecord, SEATS_PER_BLOCK, SeatBlock, SeatsKey,
    block_key,
};

type RecordTable = ReadOnlyTable<&'static IdKey, &'static [u8]>;

/// The open tables and the totals derived from them so far.
struct SeatAuditor<'s> {
    scope: Scope<'s>,
    seats: ReadOnlyTable<&'static SeatsKey, &'static [u8]>,
    holds: RecordTable,
    orders: RecordTable,
    /// `None` if the database predates the record table.
    offices: Option<ReadOnlyTable<&'static PairKey, &'static [u8]>>,
    standings: BTreeMap<u32, MigrationState>,
    tallies: BTreeMap<PerformanceId, SeatTally>,
    /// Live ticket counts by customer, derived from holds and orders.
    customers: BTreeMap<(PerformanceId, CustomerKey), u32>,
    turnovers: sales_totals::SalesTotalsAudit,
    codes: CodeAudit,
    /// The most recently read block, cached because adjacent seats share it.
    last_block: Option<(SeatsKey, SeatBlock)>,
}

/// A performance's seat counts from three sources: its stored counts, its seat blocks, and its holds, orders
/// and kills.
struct SeatTally {
    event: EventId,
    status: PerformanceStatus,
    /// The number of the task that cancels its orders.
    cancel_task: Option<u64>,
    seat_count: usize,
    area_capacities: Vec<u32>,
    header: InventoryCounts,
    /// Seat counts by status, according to the blocks.
    stored: [u32; 4],
    /// Seat counts by status, according to holds, orders and kills.
    claimed: [u32; 4],
    /// Held and booked admissions per area, according to holds and orders.
    areas: Vec<(u32, u32)>,
}

pub(super) fn check(scope: Scope<'_>, findings: &mut Findings<'_>) -> Result<(), FatalError> {
    let Scope { state, names, arriving } = scope;
    // A venue without a migration state counts as complete.
    let standings = match arriving {
        Some(_venue) => BTreeMap::new(),
        None => migrations::read_migration_states(state, names, findings)?,
    };
    let mut books = SeatAuditor {
        scope,
        seats: state.open_table(names.seats())?,
        holds: state.open_table(names.holds())?,
        orders: state.open_table(names.orders())?,
        offices: match state.open_table(names.offices()) {
            Err(TableError::TableDoesNotExist(_)) => None,
            table => Some(table?),
        },
        tallies: load_tallies(scope, &standings, findings)?,
        turnovers: sales_totals::SalesTotalsAudit::read(scope, &standings, findings)?,
        standings,
        customers: BTreeMap::new(),
        codes: CodeAudit::default(),
        last_block: None,
    };
    books.tally_seat_blocks(findings)?;
    books.check_kills(findings)?;
    books.check_holds(findings)?;
    books.check_claimed_admissions(findings)?;
    if arriving.is_some() {
        books.check_listed_orders(findings)?;
        books.check_cancel_tasks(findings)?;
    } else {
        books.check_orders(&state.open_table(names.performance_orders())?, findings)?;
    }
    books.check_tasks(findings)?;
    books.check_customers(findings)?;
    if arriving.is_none() {
        books.check_staged_tasks(&state.open_table(names.staged_tasks())?, findings)?;
        let tracked = state.open_table(names.tracked_changes())?;
        migrations::check_tracked_changes(&tracked, &books.standings, findings)?;
        migrations::check_conflicts(&state.open_table(names.conflicts())?, &books.standings, findings)?;
    }
    books.check_counts(findings);
    books.codes.check(scope, &books.standings, findings)?;
    let tallies = &books.tallies;
    books.turnovers.check(findings, |performance| tallies.contains_key(&performance));
    Ok(())
}

fn load_tallies(
    scope: Scope<'_>,
    standings: &BTreeMap<u32, MigrationState>,
    findings: &mut Findings<'_>,
) -> Result<BTreeMap<PerformanceId, SeatTally>, FatalError> {
    let Scope { state, names, .. } = scope;
    let mut halls: BTreeMap<(HallId, u32), (usize, Vec<u32>)> = BTreeMap::new();
    for row in scope.rows(names.layouts())? {
        let (key, bytes) = row?;
        let (hall, version) = tables::split_layout_key(key.value());
        let name = || format!("layout {hall} version {version}");
        migrations::check_venue_not_deleted(standings, hall.partition(), findings, name);
        let Some(layout) = findings.decode_or_report::<Layout>(bytes.value(), name) else { continue };
        let capacities = layout.areas.iter().map(|area| area.capacity).collect();
        halls.insert((hall, version), (layout.seat_count(), capacities));
    }
    let headers = state.open_table(names.inventory_counts())?;
    let offers = state.open_table(names.performances_table())?;
    let mut tallies = BTreeMap::new();
    let total = offers.len()?;
    for (done, row) in (1..).zip(scope.rows(names.performances_table())?) {
        findings.report_progress("performances", done, total);
        let (key, bytes) = row?;
        let id = PerformanceId(u128::from_be_bytes(*key.value()));
        findings.report.performances += 1;
        let Some(offer) = findings.decode_or_report::<PerformanceRecord>(bytes.value(), || id.to_string())
        else {
            continue;
        };
        migrations::check_venue_not_deleted(standings, id.partition(), findings, || id.to_string());
        if !migrations::is_venue_complete(standings, id.partition()) {
            continue;
        }
        if !standings.contains_key(&id.partition()) {
            findings.report.sold_here.insert(id.partition(), 0);
        }
        let Some(hall) = halls.get(&(offer.terms.hall, offer.terms.layout_version)) else {
            findings.add_violation(|| format!("the layout of {id} is missing"));
            continue;
        };
        let header: Option<InventoryCounts> = match headers.get(key.value())? {
            Some(bytes) => findings.decode_or_report(bytes.value(), || format!("inventory of {id}")),
            None => None,
        };
        let Some(header) = header else {
            findings.add_violation(|| format!("{id} has no inventory"));
            continue;
        };
        let (seat_count, mut area_capacities) = hall.clone();
        for (capacity, count) in area_capacities.iter_mut().zip(&header.areas) {
            if count.is_overridden {
                *capacity = count.capacity;
            }
        }
        let areas = vec![(0, 0); area_capacities.len()];
        let status = offer.status;
        let stored = [0; 4];
        let claimed = [0; 4];
        let event = offer.terms.event;
        let cancel_task = offer.called_off.and_then(|progress| progress.task);
        tallies.insert(
            id,
            SeatTally {
                event,
                status,
                cancel_task,
                seat_count,
                area_capacities,
                header,
                stored,
                claimed,
                areas,
            },
        );
    }
    Ok(tallies)
}

impl SeatAuditor<'_> {
    fn tally_seat_blocks(&mut self, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        let total = self.seats.len()?;
        for (done, row) in (1..).zip(self.scope.rows(self.scope.names.seats())?) {
            findings.report_progress("seats", done, total);
            let (key, bytes) = row?;
            let (id, number) = tables::split_block_key(key.value());
            let name = || format!("seats of {id}, block {number}");
            let Some(block) = findings.ok_or_report(SeatBlock::decode(bytes.value()), name) else { continue };
            if !self.is_venue_complete(id.partition(), findings, name) {
                continue;
            }
            let Some(tally) = self.tallies.get_mut(&id) else {
                findings.add_violation(|| format!("{}: there is no such performance", name()));
                continue;
            };
            for (seat, (status, owner)) in (number as usize * SEATS_PER_BLOCK..).zip(block.seats) {
                findings.check((status == SeatStatus::Free) == (owner == 0), || {
                    format!("seat {seat} of {id} is {status:?} but its owner is {owner}")
                });
                if seat < tally.seat_count {
                    tally.stored[status as usize] += 1;
                } else {
                    findings.check(status == SeatStatus::Free, || format!("{id} has no seat {seat}"));
                }
            }
        }
        Ok(())
    }

    fn check_kills(&mut self, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        for row in self.scope.rows(self.scope.names.kills())? {
            let (key, bytes) = row?;
            let id = u128::from_be_bytes(*key.value());
            let Some(kill) = findings.decode_or_report::<KillRecord>(bytes.value(), || format!("kill {id}"))
            else {
                continue;
            };
            if !self.is_venue_complete(kill.performance.partition(), findings, || format!("kill {id}")) {
                continue;
            }
            for seat in &kill.seats {
                let place = SeatOrArea::Seat(*seat);
                self.claim_seat(kill.performance, place, (SeatStatus::Killed, id), findings, || {
                    format!("kill {id}")
                })?;
            }
        }
        Ok(())
    }

    /// Counts the admissions that are held for the conflicting orders of a takeover.
    fn check_claimed_admissions(&mut self, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        let Some(offices) = &self.offices else { return Ok(()) };
        let mut claims = BTreeMap::new();
        for performance in self.tallies.keys() {
            let read = ClaimRecord::read_all(offices, *performance);
            claims.extend(
                findings.ok_or_report(read, || format!("claims of {performance}")).unwrap_or_default(),
            );
        }
        for (order, claim) in claims {
            for place in claim.admissions() {
                let by = (SeatStatus::Held, order.0);
                self.claim_seat(claim.performance, place, by, findings, || format!("claim of {order}"))?;
            }
        }
        Ok(())
    }

    fn check_holds(&mut self, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        let total = self.holds.len()?;
        for (done, row) in (1..).zip(self.scope.rows(self.scope.names.holds())?) {
            findings.report_progress("holds", done, total);
            let (key, bytes) = row?;
            let id = crate::ids::HoldId(u128::from_be_bytes(*key.value()));
            findings.report.holds += 1;
            let Some(hold) = findings.decode_or_report::<Hold>(bytes.value(), || id.to_string()) else {
                continue;
            };
            if !self.is_venue_complete(id.partition(), findings, || id.to_string()) {
                continue;
            }
            for place in &hold.places {
                let by = (SeatStatus::Held, id.0);
                self.claim_seat(hold.performance, place.place, by, findings, || id.to_string())?;
            }
            let tally = self.tallies.get(&hold.performance);
            if let Some(tally) = tally {
                self.codes.add_hold(&hold, tally.event);
            }
            // A reservation outlasts its performance's cancellation.
            let is_allowed = |tally: &SeatTally| {
                tally.status == PerformanceStatus::Scheduled || hold.holder == RESERVATION_HOLDER
            };
            findings.check(tally.is_some_and(is_allowed), || {
                format!("{id} is a hold of {}, which is not for sale", hold.performance)
            });
            match hold.order {
                None => self.count_customer_tickets(hold.performance, &hold.customers, hold.places.len()),
                Some(order_id) => {
                    // The order counts these seats toward the ticket limit. `check_orders` reports corrupt
                    // orders.
                    let order = tables::read_order(&self.orders, order_id).unwrap_or_default();
                    let fits =
                        |order: Order| order.hold == id && order.status == OrderStatus::AwaitingPayment;
                    findings.check(order.is_some_and(fits), || {
                        format!("{id} and {order_id} contradict each other")
                    });
                }
            }
        }
        Ok(())
    }

    fn check_orders(
        &mut self,
        index: &ReadOnlyTable<&'static PairKey, ()>,
        findings: &mut Findings<'_>,
    ) -> Result<(), FatalError> {
        let total = self.orders.len()?;
        for (done, row) in (1..).zip(self.orders.range::<&IdKey>(..)?) {
            findings.report_progress("orders", done, total);
            let (key, bytes) = row?;
            let id = OrderId(u128::from_be_bytes(*key.value()));
            findings.report.orders += 1;
            let Some(order) = findings.decode_or_report::<Order>(bytes.value(), || id.to_string()) else {
                continue;
            };
            findings.check(order.id == id, || format!("{id} is kept as another order, {}", order.id));
            if !self.is_venue_complete(id.partition(), findings, || id.to_string()) {
                continue;
            }
            self.check_order(&order, findings)?;
            let listed = index.get(&tables::order_key(order.performance, id))?.is_some();
            findings.check(listed, || format!("{id} is missing in the list of {}", order.performance));
        }
        let listed = index.len()?;
        findings.check(listed == total, || format!("there are {total} orders, but {listed} are listed"));
        Ok(())
    }

    /// Like [`check_orders`](Self::check_orders), but skips other venues' orders. The destination of a migration builds
    /// the list itself, so it names every order.
    fn check_listed_orders(&mut self, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        for row in self.scope.rows(self.scope.names.performance_orders())? {
            let (performance, id) = tables::split_pair(row?.0.value());
            let performance = PerformanceId(performance);
            let id = OrderId(id);
            findings.report.orders += 1;
            let order = self.load_order(id).filter(|order| order.performance == performance);
            match order.filter(|_order| self.tallies.contains_key(&performance)) {
                Some(order) => self.check_order(&order, findings)?,
                None => {
                    findings.add_violation(|| format!("{id} does not match {performance}, which lists it"))
                }
            }
        }
        Ok(())
    }

    /// The cutover renumbers only the tasks that have arrived. Any other number would name another venue's task.
    fn check_cancel_tasks(&self, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        for (id, tally) in &self.tallies {
            let Some(number) = tally.cancel_task else { continue };
            let is_own = self.scope.task(number)? == Some(OutboxTask::CancelOrders { performance: *id });
            findings
                .check(is_own, || format!("{id} refers to task {number}, which does not cancel its orders"));
        }
        Ok(())
    }

    fn check_order(&mut self, order: &Order, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        let id = order.id;
        money::find_violations(order, self.offices.as_ref())
            .into_iter()
            .for_each(|fault| findings.add_violation(|| fault));
        for (_index, ticket) in order.valid_tickets() {
            let by = (SeatStatus::Booked, id.0);
            self.claim_seat(order.performance, ticket.place.place, by, findings, || id.to_string())?;
            findings.report.tickets_valid += 1;
        }
        for fault in purchases::find_violations(order, self.offices.as_ref(), |id| self.load_order(id)) {
            findings.add_violation(|| fault);
        }
        self.turnovers.add_order(order, self.offices.as_ref(), findings);
        self.codes.add_order(order, self.offices.as_ref());
        self.check_order_links(order, findings)
    }

    fn check_order_links(&mut self, order: &Order, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        let id = order.id;
        let taken = match order.status {
            OrderStatus::AwaitingPayment => {
                let hold = tables::read_hold(&self.holds, order.hold.0).unwrap_or_default();
                findings.check(hold.is_some_and(|hold| hold.order == Some(id)), || {
                    format!("{id} awaits payment, but its hold is gone or another order's")
                });
                order.tickets.len()
            }
            OrderStatus::Booked => order.valid_tickets().count(),
            OrderStatus::Expired
            | OrderStatus::Declined
            | OrderStatus::Unfulfilled
            | OrderStatus::Cancelled => 0,
        };
        self.count_customer_tickets(order.performance, &order.customers, taken);
        if let Some(number) = order.charge_task {
            let task = self.scope.task(number)?;
            let fits = matches!(&task, Some(OutboxTask::Charge { order, .. }) if *order == id);
            findings
                .check(fits, || format!("{id} is to be charged by task {number}, which is another or gone"));
        }
        findings.check(
            order.status != OrderStatus::AwaitingPayment
                || order.charge_task.is_some()
                || order.is_basket_member()
                || order.awaits_transfer(),
            || format!("{id} awaits payment, but nobody asks for it"),
        );
        if order.is_paid_by_transfer() {
            let row = self
                .offices
                .as_ref()
                .map(|rows| rows.one::<OpenTransfer>(order.performance.office().0, id.0));
            findings.check(matches!(row, Some(Ok(Some(_)))) == order.awaits_transfer(), || {
                format!("{id} and the list of open bank transfers disagree")
            });
        }
        // Debts from below feature level 9 are not in the index.
        if order.receivable() > 0 || order.refunds.iter().any(|refund| refund.status.is_unsent()) {
            let rows = self.offices.as_ref();
            let row = rows.map(|rows| rows.one::<OpenBalance>(order.performance.office().0, id.0));
            findings
                .check(matches!(row, Some(Ok(Some(_)))), || format!("{id} is missing in the list of debts"));
        }
        for (nth, refund) in (0u16..).zip(&order.refunds) {
            let open = refund.status == RefundStatus::Requested && !order.is_paid_without_gateway();
            findings.check(open == refund.task.is_some(), || {
                format!("{id}: refund {nth} is open without a task")
            });
            let Some(number) = refund.task else { continue };
            let task = self.scope.task(number)?;
            let fits = matches!(&task, Some(OutboxTask::Refund { order, refund, .. }) if *order == id && refund.0 == nth);
            findings.check(fits, || {
                format!("{id}: refund {nth} is carried out by task {number}, which is another")
            });
        }
        Ok(())
    }

    fn check_tasks(&mut self, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        for row in self.scope.tasks()? {
            let (number, bytes) = row?;
            findings.report.tasks += 1;
            let Some(task) =
                findings.decode_or_report::<OutboxTask>(bytes.value(), || format!("task {number}"))
            else {
                continue;
            };
            if !self.is_venue_complete(task.partition(), findings, || format!("task {number}")) {
                continue;
            }
            let wanted = match task {
                OutboxTask::Charge { order, .. } => {
                    self.load_order(order).is_some_and(|order| order.charge_task == Some(number))
                }
                OutboxTask::Refund { order, refund, amount, .. } => {
                    self.load_order(order).is_some_and(|order| {
                        let known = order.refunds.get(usize::from(refund.0));
                        known.is_some_and(|known| known.task == Some(number) && known.amount == amount.amount)
                    })
                }
                OutboxTask::IndexOrder { order, .. }
                | OutboxTask::ForgetRecipient { order, .. }
                | OutboxTask::Notify { order, .. } => self.load_order(order).is_some(),
                OutboxTask::Announce { performance, .. }
                | OutboxTask::NotifyReservations { performance }
                | OutboxTask::AnnounceVenueChange { performance, .. } => {
                    self.tallies.contains_key(&performance)
                }
                // Do not check the performance, which may have been withdrawn since.
                OutboxTask::Report { report, .. } => {
                    report.order().is_none_or(|order| self.load_order(order).is_some())
                }
                OutboxTask::CancelOrders { performance } => {
                    let tally = self.tallies.get(&performance);
                    tally.is_some_and(|tally| tally.status == PerformanceStatus::Cancelled)
                }
            };
            findings.check(wanted, || format!("task {number} of the outbox is nobody's"));
        }
        Ok(())
    }

    fn check_customers(&mut self, findings: &mut Findings<'_>) -> Result<(), FatalError> {
        for row in self.scope.rows(self.scope.names.customers())? {
            let (key, bytes) = row?;
            let (performance, customer) = tables::split_pair(key.value());
            let performance = PerformanceId(performance);
            let customer = CustomerKey(customer);
            let claimed = self.customers.remove(&(performance, customer)).unwrap_or(0);
            let name = || format!("a customer of {performance}");
            let Some(counted) = findings.decode_or_report::<u32>(bytes.value(), name) else { continue };
            if !self.is_venue_complete(performance.partition(), findings, name) {
                continue;
            }
            findings.check(counted == claimed, || {
                format!("a customer of {performance} has {claimed} live tickets, but {counted} are counted")
            });
        }
        for ((performance, _customer), claimed) in std::mem::take(&mut self.customers) {
            findings
                .check(claimed == 0, || format!("{claimed} live tickets of {performance} are not counted"));
        }
        Ok(())
    }

    /// Checks that outbox tasks received by a migration, but not yet enqueued, exist only for venues that are
    /// being received or deleted.
    fn check_staged_tasks(
        &self,
        table: &ReadOnlyTable<(u32, u64), &'static [u8]>,
        findings: &mut Findings<'_>,
    ) -> Result<(), FatalError> {
        for row in table.range::<(u32, u64)>(..)? {
            let (key, bytes) = row?;
            let (venue, number) = key.value();
            let name = || format!("task {number} of arriving venue {venue}");
            let Some(task) = findings.decode_or_report::<OutboxTask>(bytes.value(), name) else { continue };
            let is_wanted =
                task.partition() == venue && !migrations::is_venue_complete(&self.standings, venue);
            findings.check(is_wanted, || format!("{} is nobody's", name()));
        }
        Ok(())
    }

    /// Returns whether the venue's data is complete here and must be consistent. Reports a violation if the
    /// venue should have no rows at all.
    fn is_venue_complete(
        &self,
        venue: u32,
        findings: &mut Findings<'_>,
        name: impl FnOnce() -> String,
    ) -> bool {
        migrations::check_venue_not_deleted(&self.standings, venue, findings, name);
        migrations::is_venue_complete(&self.standings, venue)
    }

    fn check_counts(&self, findings: &mut Findings<'_>) {
        for (id, tally) in &self.tallies {
            // Seats without a block are free.
            let free = tally.seat_count as u32 - tally.stored[1..].iter().sum::<u32>();
            let mut stored = tally.stored;
            stored[SeatStatus::Free as usize] = free;
            let header = tally.header.seats;
            findings.check(header == stored, || {
                format!("{id} counts {header:?} seats free, held, booked, killed; its seats say {stored:?}")
            });
            let mut claimed = tally.claimed;
            claimed[SeatStatus::Free as usize] = free;
            findings.check(claimed == stored, || {
                format!(
                    "{id} has {stored:?} seats free, held, booked, killed; their owners claim {claimed:?}"
                )
            });
            let counted: Vec<_> =
                tally.header.areas.iter().map(|area| (area.capacity, area.held, area.booked)).collect();
            let owned = tally.area_capacities.iter().zip(&tally.areas);
            let owned: Vec<_> = owned.map(|(capacity, (held, booked))| (*capacity, *held, *booked)).collect();
            findings.check(counted == owned, || {
                format!(
                    "{id} counts areas as {counted:?} (capacity, held, booked); their owners say {owned:?}"
                )
            });
            let fits = owned.iter().all(|(capacity, held, booked)| held + booked <= *capacity);
            findings
                .check(fits, || format!("an area of {id} is oversold: {owned:?} (capacity, held, booked)"));
            let fits = tally.header.areas.iter().all(|area| area.withheld <= area.unsold());
            findings.check(fits, || format!("an area of {id} withholds more tickets than it has left"));
        }
    }

    /// Counts a seat or area admission that a hold, order or kill says it owns. For a seat, also checks that
    /// its stored owner matches.
    fn claim_seat(
        &mut self,
        performance: PerformanceId,
        place: SeatOrArea,
        by: (SeatStatus, u128),
        findings: &mut Findings<'_>,
        name: impl Fn() -> String,
    ) -> Result<(), FatalError> {
        let Some(tally) = self.tallies.get_mut(&performance) else {
            findings
                .add_violation(|| format!("{} has places of {performance}, which does not exist", name()));
            return Ok(());
        };
        match place {
            SeatOrArea::Seat(seat) => {
                tally.claimed[by.0 as usize] += 1;
                let stored = self.stored_seat_owner(performance, seat)?;
                findings.check(stored == Some(by), || {
                    format!("{} has seat {seat} of {performance}, but the seat says {stored:?}", name())
                });
            }
            SeatOrArea::Area(area) => match (tally.areas.get_mut(usize::from(area)), by.0) {
                (Some((held, _booked)), SeatStatus::Held) => *held += 1,
                (Some((_held, booked)), SeatStatus::Booked) => *booked += 1,
                (Some(_) | None, _) => {
                    findings
                        .add_violation(|| format!("{} has a place in area {area} of {performance}", name()));
                }
            },
        }
        Ok(())
    }

    fn stored_seat_owner(
        &mut self,
        performance: PerformanceId,
        seat: SeatIndex,
    ) -> Result<Option<(SeatStatus, u128)>, FatalError> {
        let key = block_key(performance, seat / SEATS_PER_BLOCK as u32);
        let slot = seat as usize % SEATS_PER_BLOCK;
        if let Some((last, block)) = &self.last_block
            && *last == key
        {
            return Ok(Some(block.seats[slot]));
        }
        let Some(bytes) = self.seats.get(&key)? else { return Ok(None) };
        // `tally_seat_blocks` reports corrupt blocks.
        let Ok(block) = SeatBlock::decode(bytes.value()) else { return Ok(None) };
        let seat = block.seats[slot];
        self.last_block = Some((key, block));
        Ok(Some(seat))
    }

    fn load_order(&self, id: OrderId) -> Option<Order> {
        tables::read_order(&self.orders, id).unwrap_or_default()
    }

    fn count_customer_tickets(
        &mut self,
        performance: PerformanceId,
        customers: &[CustomerKey],
        tickets: usize,
    ) {
        for customer in customers {
            *self.customers.entry((performance, *customer)).or_default() += tickets as u32;
        }
    }
}
