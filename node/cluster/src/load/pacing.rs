//! Paces bulk work, so that a sale never shares its log entry or the state thread with much of it.
//!
//! The limit is a rate per node, because all groups share one state thread. A limit on commands in flight would slow
//! down a group whose replicas are far apart. Costs are estimates, in units of roughly 30 µs of CPU time.
//!
//! Pacing relies on small commands. One log entry covers at most 20 performances of a changed venue, 100 waiting list
//! entries, 200 expired or recounted orders, 250 webhook deliveries or send records, 500 events, and 1,000 promo codes,
//! expired holds, replayed webhooks or moved rows.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_ledger::Command as LedgerCommand;
use marquee_ledger::waitlist::WaitlistCommand;
use marquee_state::catalog;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::machine::Command;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// The work of one slice starts together, so that it can share a log entry.
const SLICE: Duration = Duration::from_millis(10);
/// The length of a slice while the node is selling.
const SELLING_SLICE: Duration = Duration::from_millis(20);
/// The cost that one slice admits while the node is selling.
pub const SLICE_COST: usize = 64;
/// The cost that one slice admits otherwise. It bounds the delay of the first sale after a pause.
const IDLE_SLICE_COST: usize = 8 * SLICE_COST;
/// The cost of an ordinary catalog command or outbox task.
pub const COMMAND_COST: usize = 8;
/// The number of killed or revived seats that cost one unit.
const SEATS_PER_UNIT: usize = 200;
/// The cost of an imported order, to which each ticket adds one unit.
const IMPORTED_ORDER_COST: usize = 3;
/// How long a node counts as selling after the pacer has noticed a sale.
const SELLING_PERIOD: Duration = Duration::from_secs(5);
/// During sales, the state is synced after bulk work of this cost. A sync blocks sales while it writes all pages that
/// changed since the previous one, and bulk work changes many.
const UNSYNCED_COST_MAX: usize = 12 * SLICE_COST;

/// A queue of bulk work. The lanes take turns, so a backlog in one does not block the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// Organizers' commands.
    Commands,
    /// Canceling orders and starting refunds.
    Outbox,
    /// Queueing messages for many recipients.
    Fanout,
    /// Rendering and sending those messages.
    Email,
}

/// Admits a node's bulk work at a limited rate.
#[derive(Debug, Default)]
pub struct Pacer {
    /// Whether a sale was proposed since the last check. A flag spares sales a lock and a clock read.
    has_sold: AtomicBool,
    selling_until: parking_lot::Mutex<Option<Instant>>,
    is_sync_requested: AtomicBool,
    lanes: [Mutex<()>; Lane::Email as usize + 1],
    slice: Mutex<Slice>,
}

#[derive(Debug, Default)]
struct Slice {
    started_at: Option<Instant>,
    spent: usize,
    /// The cost admitted during sales since the last request for a sync.
    unsynced_cost: usize,
}

impl Pacer {
    /// Waits until work of this cost may start. Each lane is served in order. Work that exceeds a slice is admitted
    /// like any other, and delays the next slice.
    #[compile_once]
    pub async fn admit(&self, lane: Lane, cost: usize) {
        let _turn = self.lanes[lane as usize].lock().await;
        let mut slice = self.slice.lock().await;
        let now = Instant::now();
        let is_selling = self.is_selling();
        let (budget, length) =
            if is_selling { (SLICE_COST, SELLING_SLICE) } else { (IDLE_SLICE_COST, SLICE) };
        // The cast is safe: `spent` stays below twice `IDLE_SLICE_COST`.
        let full_slices = (slice.spent / budget) as u32;
        let ends_at = slice.started_at.map_or(now, |at| at + length * full_slices.max(1));
        if full_slices > 0 && now < ends_at {
            tokio::time::sleep_until(ends_at).await;
        }
        if full_slices > 0 || now >= ends_at {
            slice.started_at = Some(Instant::now());
            slice.spent = 0;
        }
        slice.spent += cost.min(IDLE_SLICE_COST);
        if is_selling {
            slice.unsynced_cost += cost.min(IDLE_SLICE_COST);
        }
        if slice.unsynced_cost >= UNSYNCED_COST_MAX {
            slice.unsynced_cost = 0;
            self.is_sync_requested.store(true, Ordering::Relaxed);
        }
    }

    /// Returns whether bulk work must yield to sales: for a few seconds after a check has noticed a new sale.
    #[must_use]
    pub fn is_selling(&self) -> bool {
        let now = Instant::now();
        let mut selling_until = self.selling_until.lock();
        if self.has_sold.swap(false, Ordering::Relaxed) {
            *selling_until = Some(now + SELLING_PERIOD);
        }
        selling_until.is_some_and(|until| now < until)
    }

    /// Returns `true` once for each [`UNSYNCED_COST_MAX`] of work. The caller must then request an early sync.
    pub(crate) fn take_sync_request(&self) -> bool {
        // Every command calls this, so the usual case does not write.
        self.is_sync_requested.load(Ordering::Relaxed)
            && self.is_sync_requested.swap(false, Ordering::Relaxed)
    }

    /// Notes a command that this node is about to propose, and returns its cost if it must be [admitted](Self::admit).
    pub(crate) fn observe(&self, command: &Command) -> Option<usize> {
        if let Command::Catalog { command, .. } = command {
            if matches!(command, catalog::Command::ContinueVenueUpdate { .. }) {
                return Some(SLICE_COST);
            }
            return command.request().map_or(Some(COMMAND_COST), |request| catalog_cost(&request.action));
        }
        let Command::Ledger(request) = command else { return None };
        if matches!(
            request.command,
            LedgerCommand::Hold(_)
                | LedgerCommand::PlaceOrder(_)
                | LedgerCommand::Buy { .. }
                | LedgerCommand::WithPass { .. }
                | LedgerCommand::Order(_)
                | LedgerCommand::OrderHolds(_)
                | LedgerCommand::Office(..)
        ) {
            self.has_sold.store(true, Ordering::Relaxed);
        }
        import_cost(&request.command).or_else(|| ledger_cost(&request.command))
    }
}

fn catalog_cost(action: &Action) -> Option<usize> {
    if let Action::CreateEvents { events } | Action::Publication(PublicationAction::Draft { events, .. }) =
        action
    {
        return Some(COMMAND_COST + events.len());
    }
    // A venue move must not wait, because the venue's sales are frozen during its last steps.
    (!matches!(action, Action::Transfer(_))).then_some(COMMAND_COST)
}

fn import_cost(command: &LedgerCommand) -> Option<usize> {
    if let LedgerCommand::ImportOrders(batch) = command {
        return Some(batch.orders.iter().map(|order| IMPORTED_ORDER_COST + order.tickets.len()).sum());
    }
    matches!(command, LedgerCommand::UndoImport { .. }).then_some(IDLE_SLICE_COST)
}

fn ledger_cost(command: &LedgerCommand) -> Option<usize> {
    if let LedgerCommand::Kill { seats, .. } | LedgerCommand::Revive { seats, .. } = command {
        return Some(COMMAND_COST + seats.len() / SEATS_PER_UNIT);
    }
    let LedgerCommand::Waitlist(_, command) = command else { return None };
    matches!(**command, WaitlistCommand::Close).then_some(SLICE_COST)
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use marquee_ledger::command::{HoldRequest, Holder, Secret, Selection};
    use marquee_ledger::{PerformanceId, Request};

    use super::*;

    fn selling_pacer() -> Pacer {
        let command = LedgerCommand::Hold(HoldRequest {
            performance: PerformanceId(1),
            holder: Holder::Guest(1),
            selection: Selection::Seats(vec![(0, 0)]),
            secret: Secret(1),
            options: None,
        });
        let pacer = Pacer::default();
        assert_eq!(pacer.observe(&Command::Ledger(Request { key: None, command })), None);
        pacer
    }

    /// Submits `count` items at once, and returns the number of slices until the last one was admitted.
    async fn slices_for(pacer: &Pacer, lane: Lane, count: usize, cost: usize) -> u128 {
        let started = Instant::now();
        let length = if pacer.is_selling() { SELLING_SLICE } else { SLICE };
        join_all((0..count).map(|_item| pacer.admit(lane, cost))).await;
        started.elapsed().as_millis() / length.as_millis()
    }

    #[tokio::test(start_paused = true)]
    async fn bulk_work_slows_down_while_the_node_sells() {
        let pacer = selling_pacer();
        assert_eq!(slices_for(&pacer, Lane::Commands, 64, COMMAND_COST).await, 7);
        tokio::time::sleep(SELLING_PERIOD).await;
        assert_eq!(slices_for(&pacer, Lane::Commands, 64, COMMAND_COST).await, 0);
        assert_eq!(slices_for(&pacer, Lane::Commands, 1, COMMAND_COST).await, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn bulk_work_requests_syncs_only_during_sales() {
        for (pacer, expected) in [(selling_pacer(), 2), (Pacer::default(), 0)] {
            let mut requests = 0;
            for _slice in 0..2 * UNSYNCED_COST_MAX / SLICE_COST {
                pacer.admit(Lane::Commands, SLICE_COST).await;
                requests += usize::from(pacer.take_sync_request());
            }
            assert_eq!(requests, expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn large_item_delays_the_next_one() {
        assert_eq!(slices_for(&selling_pacer(), Lane::Commands, 2, 3 * SLICE_COST).await, 3);
    }

    #[tokio::test(start_paused = true)]
    async fn backlog_does_not_block_another_lane() {
        let pacer = selling_pacer();
        let (backlog, edit) = tokio::join!(
            slices_for(&pacer, Lane::Outbox, 400, COMMAND_COST),
            slices_for(&pacer, Lane::Commands, 1, COMMAND_COST),
        );
        assert!(backlog >= 49 && edit <= 1, "{backlog} and {edit} slices");
    }
}
