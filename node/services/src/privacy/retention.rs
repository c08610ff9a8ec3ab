//! The retention worker. A group's leader completes [deferred erasures](marquee_ledger::privacy::erasure) and, if a
//! retention period is set, erases the orders of past performances and redacts till receipts after their legal period.
//!
//! A leader's first round builds a [`RetentionSchedule`]. Later rounds read only the records that are due or have changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_compile_once::compile_once;
use marquee_config::Retention;
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::till::TillCommand;
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{Change, Command, OfficeId, OrderId, PerformanceId, Refusal, Request, TillId};
use marquee_state::machine::CommitListener;
use parking_lot::Mutex;

/// The interval between rounds.
const ROUND_INTERVAL: Duration = Duration::from_secs(600);
/// The number of orders or receipts per command, and of performances per snapshot.
const BATCH_SIZE: usize = 200;
/// The pause for each erased order, which leaves the group to its buyers and the outbox time to keep up.
const PAUSE_PER_ORDER: Duration = Duration::from_micros(2_500);
/// After more changes than this between two rounds, the schedule is rebuilt instead.
const TRACKED_CHANGES_MAX: usize = 250_000;

/// The first receipt of each till that has not been checked. A new leader starts over, but reads only receipts whose
/// legal period has ended.
pub type ReceiptCursors = BTreeMap<TillId, u64>;

/// Collects the records that change between two rounds. Holds `None` if the schedule must be rebuilt.
#[derive(Default)]
pub struct RetentionChanges(Mutex<Option<ChangedRecords>>);

#[derive(Default)]
struct ChangedRecords {
    orders: Vec<OrderId>,
    performances: Vec<PerformanceId>,
}

impl CommitListener for RetentionChanges {
    fn ledger_changed(&self, changes: &[Change]) {
        let mut tracked = self.0.lock();
        let Some(records) = tracked.as_mut() else { return };
        let mut has_venue_moved = false;
        for change in changes {
            match change {
                Change::Order { order, .. } => records.orders.push(*order),
                Change::Performance(performance) => records.performances.push(*performance),
                Change::Venue { standing, .. } => has_venue_moved |= standing.is_selling(),
                Change::Seats(_) | Change::Task { .. } | Change::NextExpiry(_) => {}
            }
        }
        if has_venue_moved || records.orders.len() + records.performances.len() > TRACKED_CHANGES_MAX {
            *tracked = None;
        }
    }
}

/// A leader's list of future erasures. A record with the time 0 is checked in the next round.
#[derive(Default)]
pub struct RetentionSchedule {
    /// Without them, every round rebuilds the schedule.
    changes: Option<Arc<RetentionChanges>>,
    /// The periods for which the schedule is complete.
    periods: Option<Retention>,
    /// Performances by their end, in Unix milliseconds.
    performances: BTreeSet<(u64, PerformanceId)>,
    /// Orders with deferred requests, by the earliest time of their invoices.
    deferred: BTreeSet<(u64, OrderId)>,
}

/// Applies the retention periods whenever this node is the group's leader. Runs until the replica closes.
#[compile_once]
pub async fn run_incremental_retention_worker(
    replica: Replica,
    periods: Retention,
    changes: Arc<RetentionChanges>,
) {
    let worker = replica.register_worker("retention");
    let start = || run_rounds(&worker, &replica, periods, RetentionSchedule::new(Arc::clone(&changes)));
    worker.run_on_leader(start).await;
}

async fn run_rounds(worker: &Worker, replica: &Replica, periods: Retention, mut schedule: RetentionSchedule) {
    let mut receipts = ReceiptCursors::new();
    loop {
        let periods = replica.context().setting_or(periods, |cluster| cluster.retention);
        let round = schedule.run_round(replica, periods, replica.now_ms(), &mut receipts);
        if let Err(failure) = worker.try_round(round).await {
            tracing::warn!(%failure, "failed to erase expired personal data; will retry");
        }
        tokio::time::sleep(ROUND_INTERVAL).await;
    }
}

/// Erases the personal data that is due at `now_ms`, with a new schedule.
///
/// # Errors
/// If the group fails or does not respond. The next call continues the work.
pub async fn apply_retention(
    replica: &Replica,
    periods: Retention,
    now_ms: u64,
    receipts: &mut ReceiptCursors,
) -> Result<(), Failure> {
    RetentionSchedule::default().run_round(replica, periods, now_ms, receipts).await
}

impl RetentionSchedule {
    /// `changes` must receive all of the replica's commits.
    #[must_use]
    pub fn new(changes: Arc<RetentionChanges>) -> Self {
        Self { changes: Some(changes), ..Self::default() }
    }

    /// Erases the personal data that is due at `now_ms`.
    ///
    /// # Errors
    /// If the group fails or does not respond. The next call continues the work.
    #[compile_once]
    pub async fn run_round(
        &mut self,
        replica: &Replica,
        periods: Retention,
        now_ms: u64,
        receipts: &mut ReceiptCursors,
    ) -> Result<(), Failure> {
        let ago =
            |period: Duration| now_ms.saturating_sub(u64::try_from(period.as_millis()).unwrap_or(u64::MAX));
        let invoices_before_ms = ago(periods.invoices);
        let ended_before_ms = ago(periods.orders);
        let is_enabled = !periods.orders.is_zero();
        let is_complete = self.periods.take() == Some(periods);
        let changed =
            self.changes.as_ref().and_then(|changes| changes.0.lock().replace(ChangedRecords::default()));
        match changed.filter(|_records| is_complete) {
            Some(records) => self.add_changed(replica, records, is_enabled).await?,
            None => self.add_all(replica, is_enabled).await?,
        }
        self.periods = Some(periods);
        // Requests go first, because a backlog of expired orders can take hours.
        let due: Vec<_> = self.deferred.range(..=(invoices_before_ms, OrderId(u128::MAX))).copied().collect();
        for (at_ms, id) in due {
            let next_ms = complete_deferred(replica, id, invoices_before_ms, now_ms).await?;
            self.deferred.remove(&(at_ms, id));
            self.deferred.extend(next_ms.map(|next_ms| (next_ms, id)));
            tokio::task::yield_now().await;
        }
        if !is_enabled {
            return Ok(());
        }
        let due: Vec<_> = self.performances.range(..(ended_before_ms, PerformanceId(0))).copied().collect();
        for (at_ms, id) in due {
            let next_ms = erase_performance(replica, id, ended_before_ms, invoices_before_ms).await?;
            self.performances.remove(&(at_ms, id));
            self.performances.extend(next_ms.map(|next_ms| (next_ms, id)));
            tokio::task::yield_now().await;
        }
        let venues = replica.snapshot()?.ledger()?.venues_with_office_records()?;
        let branches = replica.snapshot()?.ledger()?.hosted_branches(replica.id().0 as u32)?;
        let mut offices: Vec<OfficeId> = venues.into_iter().map(OfficeId::for_venue).collect();
        offices.extend(branches.into_iter().map(|(branch, _name)| branch));
        for office in offices {
            let tills = replica.snapshot()?.ledger()?.tills(office)?;
            for (till, _state) in tills {
                redact_receipts(replica, till, invoices_before_ms, receipts.entry(till).or_default()).await?;
            }
        }
        Ok(())
    }

    async fn add_changed(
        &mut self,
        replica: &Replica,
        records: ChangedRecords,
        is_enabled: bool,
    ) -> Result<(), Failure> {
        if is_enabled {
            self.performances.extend(records.performances.into_iter().map(|id| (0, id)));
        }
        let orders = Vec::from_iter(BTreeSet::from_iter(records.orders));
        for batch in orders.chunks(BATCH_SIZE) {
            tokio::task::yield_now().await;
            let state = replica.snapshot()?;
            let ledger = state.ledger()?;
            for &id in batch {
                if !ledger.deferred_erasures_of(id)?.is_empty() {
                    self.deferred.insert((0, id));
                }
                // A new buyer or a branch's late report can add personal data to an expired performance.
                if is_enabled && let Some(order) = ledger.order(id)? {
                    self.performances.insert((0, order.performance));
                }
            }
        }
        Ok(())
    }

    async fn add_all(&mut self, replica: &Replica, is_enabled: bool) -> Result<(), Failure> {
        self.deferred.clear();
        self.performances.clear();
        let venues = replica.snapshot()?.ledger()?.venues_with_office_records()?;
        for venue in venues {
            let mut after = None;
            loop {
                let batch = replica.snapshot()?.ledger()?.deferred_erasures(venue, after, BATCH_SIZE)?;
                let Some(&(last, _)) = batch.last() else { break };
                after = Some(last);
                self.deferred.extend(batch.into_iter().map(|(id, _requests)| (0, id)));
                tokio::task::yield_now().await;
            }
        }
        let mut has_more = is_enabled;
        while has_more {
            let after = self.performances.last().map(|(_at_ms, id)| *id);
            let batch = replica.snapshot()?.ledger()?.performances(after, BATCH_SIZE)?;
            has_more = batch.len() == BATCH_SIZE;
            self.performances.extend(batch.into_iter().map(|id| (0, id)));
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}

/// Erases a performance's orders if it ended before `ended_before_ms`. Returns its time in the schedule, or `None` if
/// nothing is left to erase.
async fn erase_performance(
    replica: &Replica,
    performance: PerformanceId,
    ended_before_ms: u64,
    invoices_before_ms: u64,
) -> Result<Option<u64>, Failure> {
    loop {
        let orders: Vec<OrderId> = {
            let state = replica.snapshot()?;
            let ledger = state.ledger()?;
            let Some(terms) = ledger.performance(performance)?.map(|known| known.terms) else {
                return Ok(None);
            };
            if !terms.is_undated() && terms.occupancy_end_ms() >= ended_before_ms {
                return Ok(Some(terms.occupancy_end_ms()));
            }
            // Gift cards have no performance that ends, so the period starts with each order.
            let is_due = |id: &OrderId| !terms.is_undated() || id.millis() < ended_before_ms;
            let retained = ledger.retained_orders(performance, BATCH_SIZE)?;
            if let Some(next) = retained.first().filter(|order| !is_due(&order.id)) {
                return Ok(Some(next.id.millis()));
            }
            retained.iter().map(|order| order.id).take_while(is_due).collect()
        };
        let count = orders.len();
        if count == 0 {
            return Ok(None);
        }
        let erasure = Some(Erasure { scope: ErasureScope::Expired, invoices_before_ms });
        if !submit(replica, Command::Anonymise { orders, account: None, erasure }).await? {
            return Ok(Some(0));
        }
        tokio::time::sleep(PAUSE_PER_ORDER * u32::try_from(count).unwrap_or(u32::MAX)).await;
        if count < BATCH_SIZE {
            return Ok(Some(0));
        }
    }
}

/// Resubmits an order's deferred requests if they can now erase more. Returns its time in the schedule, or `None` if it
/// has no requests.
async fn complete_deferred(
    replica: &Replica,
    id: OrderId,
    invoices_before_ms: u64,
    now_ms: u64,
) -> Result<Option<u64>, Failure> {
    let requests = {
        let state = replica.snapshot()?;
        let ledger = state.ledger()?;
        let requests = ledger.deferred_erasures_of(id)?;
        let Some(order) = ledger.order(id)?.filter(|_order| !requests.is_empty()) else { return Ok(None) };
        let is_due = ledger.is_erasure_due(&order, invoices_before_ms, now_ms)?;
        if !is_due {
            // A ticket count ends with the sale. Anything else waits for a change of the order or for the legal period.
            let can_wait = order.customers.is_empty();
            return Ok(Some(if can_wait { order.placed_at_ms.min(id.millis()) } else { 0 }));
        }
        // A venue that is moving is left to its next owner.
        if !ledger.migration_state(id.partition())?.is_selling() {
            return Ok(Some(0));
        }
        requests
    };
    for request in requests {
        let erasure = Some(Erasure { scope: request.scope, invoices_before_ms });
        if !submit(replica, Command::Anonymise { orders: vec![id], account: request.account, erasure })
            .await?
        {
            break;
        }
    }
    Ok(Some(0))
}

/// Redacts a till's receipts that were issued before `before_ms`, starting at number `next`.
async fn redact_receipts(
    replica: &Replica,
    till: TillId,
    before_ms: u64,
    next: &mut u64,
) -> Result<(), Failure> {
    loop {
        let mut receipts = replica.snapshot()?.ledger()?.receipts_from(till, *next, BATCH_SIZE)?;
        receipts.truncate(receipts.iter().take_while(|receipt| receipt.at_ms < before_ms).count());
        let Some(last) = receipts.last().map(|receipt| receipt.number) else { return Ok(()) };
        receipts.retain(|receipt| receipt.redacted().is_some());
        if !receipts.is_empty() {
            let redact = TillCommand::Redact(receipts.iter().map(|receipt| receipt.number).collect());
            let command =
                Command::Office(till.office(), Box::new(OfficeCommand::Till(till.number(), redact)));
            if !submit(replica, command).await? {
                return Ok(());
            }
        }
        *next = last + 1;
        tokio::task::yield_now().await;
    }
}

/// Returns whether the ledger applied the command. A venue that is moving is left to its next owner.
async fn submit(replica: &Replica, command: Command) -> Result<bool, Failure> {
    match replica.submit_ledger(Request { key: None, command }).await.map(|answer| answer.result) {
        Ok(Ok(_done)) => Ok(true),
        Ok(Err(Refusal::Moved)) | Err(Failure::Moved { .. }) => Ok(false),
        Ok(Err(refusal)) => {
            tracing::error!(%refusal, "the ledger rejected erasing expired personal data; will retry");
            Ok(false)
        }
        Err(failure) => Err(failure),
    }
}
