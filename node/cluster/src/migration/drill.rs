//! Simulates the loss of a box office on a copy of its data.
//!
//! The drill creates two in-memory groups with no network, feed or outbox, so it has no external effects. One
//! stands in for the box office and gets the venue from a real replica. The other takes the venue over, using
//! the real takeover code. Both then sell to fake buyers, including one seat twice. Finally, the box office
//! yields the venue and its conflicts are resolved.

use std::sync::Arc;

use marquee_ledger::audit::{Report, audit, find_ownership_conflicts};
use marquee_ledger::command::{
    AreaRequest, BestAvailable, HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection,
};
use marquee_ledger::operations::migration::{
    Conflict, ConflictVerdict, GatewayResult, MigrationAction, MigrationStep,
};
use marquee_ledger::orders::order::{Buyer, RefundId};
use marquee_ledger::waiting_room::RoomCommand;
use marquee_ledger::{Command, Order, Outcome, PerformanceId};
use marquee_replication::{GroupId, GroupNetwork, GroupOptions, NodeId, Store, StoreOptions};
use marquee_state::catalog::migration::RecordKind;
use marquee_state::directory::{Change, Placement};
use redb::backends::InMemoryBackend;
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::batch::SnapshotSource;
use super::{MoveError, conflicts, takeover};
use crate::context::NodeContext;
use crate::queries::venues::{ConflictsQuery, SeatOwnersQuery, order_seats};
use crate::replica::{Clock, Replica, ReplicaOptions};
use crate::rpc::handlers;

const OFFICE_GROUP: GroupId = GroupId(2);
const SUCCESSOR_GROUP: GroupId = GroupId(3);
/// The epoch of the takeover. The simulated box office receives the venue one epoch earlier.
const TAKEOVER_EPOCH: u64 = 2;

/// Limits a node to one drill at a time, because a drill holds several copies of the venue in memory.
static DRILL_PERMIT: Semaphore = Semaphore::const_new(1);

/// An error that aborts a drill.
type DrillError = Box<dyn std::error::Error + Send + Sync>;

/// The result of a drill.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct DrillReport {
    /// Number of real orders taken over.
    pub orders: u64,
    /// Number of valid tickets in those orders.
    pub tickets: u64,
    /// Duration of the takeover in milliseconds, excluding network and disk.
    pub takeover_ms: u64,
    /// The fake orders as they were before conflict resolution, each with its resolved conflict. Empty if
    /// nothing is on sale.
    pub conflicts: Vec<(Conflict, Order)>,
    /// For each conflict, who had the order's seats in the new owner's ledger before conflict resolution; see
    /// [`SeatOwnersQuery`].
    pub owners: Vec<Option<Vec<(u8, u128)>>>,
    /// Audit violations found in the two ledgers at the end.
    pub violations: Vec<String>,
}

/// Runs the drill for a venue, using one snapshot of a replica of its solo group.
///
/// # Errors
/// The reason, if the drill could not be completed.
pub(crate) async fn run_drill(copy: Replica, venue: u32) -> Result<DrillReport, String> {
    // Use a separate task so that cleanup runs even if the caller is cancelled.
    let played =
        tokio::spawn(async move { run_in_memory(&copy, venue).await.map_err(|stop| stop.to_string()) });
    played.await.unwrap_or_else(|error| Err(error.to_string()))
}

async fn run_in_memory(copy: &Replica, venue: u32) -> Result<DrillReport, DrillError> {
    let _alone = DRILL_PERMIT.acquire().await?;
    let now_ms = copy.now_ms();
    let clock: Clock = Arc::new(move || now_ms);
    let store = Store::open_with(InMemoryBackend::new(), InMemoryBackend::new(), StoreOptions::new("drill"))?;
    let context = NodeContext::standalone(Arc::clone(&clock));
    handlers::serve_own_replicas(&context);
    let options = |group| ReplicaOptions {
        group: GroupOptions::new(group, NodeId(1), Arc::clone(&clock)),
        network: GroupNetwork::standalone(),
        founds: true,
        ledger: marquee_ledger::Options::default(),
        level_max: copy.max_feature_level(),
        clock: Arc::clone(&clock),
        context: Arc::clone(&context),
    };
    let played = Box::pin(async {
        let office = Replica::open(&store, options(OFFICE_GROUP), Vec::new()).await?;
        let heir = Replica::open(&store, options(SUCCESSOR_GROUP), Vec::new()).await?;
        FailoverDrill { office, heir, venue }.run(copy).await
    });
    let played = played.await;
    for replica in context.replicas() {
        replica.close().await;
    }
    store.close().await?;
    played
}

struct FailoverDrill {
    office: Replica,
    heir: Replica,
    venue: u32,
}

impl FailoverDrill {
    async fn run(&self, copy: &Replica) -> Result<DrillReport, DrillError> {
        let Self { office, heir, venue } = self;
        if copy.snapshot()?.catalog().manifest(*venue)?.is_empty() {
            return Err(MoveError::NoCopy.into());
        }
        for replica in [office, heir] {
            replica.raise_feature_level().await?;
        }
        takeover::transfer_venue(
            office,
            &SnapshotSource::from_fixed_snapshot(copy)?,
            *venue,
            (TAKEOVER_EPOCH - 1, OFFICE_GROUP),
            1,
        )
        .await?;

        let began = Instant::now();
        let base = office.snapshot()?.ledger()?.handover_point()?;
        takeover::transfer_venue(
            office,
            &SnapshotSource::from_fixed_snapshot(office)?,
            *venue,
            (TAKEOVER_EPOCH, SUCCESSOR_GROUP),
            1,
        )
        .await?;
        let takeover_ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
        office.context().views.apply_changes(&[Change::Placement(Placement {
            epoch: TAKEOVER_EPOCH,
            ..Placement::initial(*venue, SUCCESSOR_GROUP)
        })]);
        let taken = audit_ledger(heir).await?;

        self.sell_on_both_sides().await?;
        self.step_at_office(MigrationAction::Yield { base }).await?;
        let listed = self.conflicts().await?;
        let seats = listed.iter().map(|(_conflict, order)| (order.performance, order_seats(order))).collect();
        let owners = office.context().query(SUCCESSOR_GROUP, SeatOwnersQuery(seats)).await?;
        self.resolve_conflicts().await?;
        let ended = self.conflicts().await?.into_iter().zip(listed);
        let conflicts: Vec<_> = ended.map(|((conflict, _ended), (_open, order))| (conflict, order)).collect();

        let here = audit_ledger(office).await?;
        let there = audit_ledger(heir).await?;
        let mut violations = find_ownership_conflicts(&[
            ("the box office".to_owned(), &here),
            ("its successor".to_owned(), &there),
        ]);
        violations.extend(here.violations.into_iter().chain(there.violations));
        let open = conflicts.iter().filter(|(conflict, _order)| conflict.is_open());
        violations.extend(
            open.map(|(_conflict, order)| format!("the conflict of {} is still unresolved", order.id)),
        );
        Ok(DrillReport {
            orders: taken.orders,
            tickets: taken.tickets_valid,
            takeover_ms,
            conflicts,
            owners,
            violations,
        })
    }

    /// Sells two tickets at the box office, for the first performance with availability. The successor then
    /// sells the first of those seats again.
    async fn sell_on_both_sides(&self) -> Result<(), DrillError> {
        // Each copy arrived by a takeover, which paused its online sales.
        for replica in [&self.office, &self.heir] {
            if !replica.paused_venues()?.is_empty() {
                replica.submit_ledger_to_group(replica.id(), Command::ReopenSales).await?.result?;
            }
        }
        for wish in self.seat_selections()? {
            if sell_ticket(&self.office, &wish, 1).await? {
                sell_ticket(&self.office, &wish, 2).await?;
                sell_ticket(&self.heir, &wish, 3).await?;
                break;
            }
        }
        Ok(())
    }

    /// Returns single-ticket selections for each performance whose sale has not ended.
    fn seat_selections(&self) -> Result<Vec<(PerformanceId, Selection)>, DrillError> {
        let state = self.office.snapshot()?;
        let ledger = state.ledger()?;
        let items = state.catalog().manifest(self.venue)?;
        let mut wishes = Vec::new();
        for (name, _hash) in items.into_iter().filter(|(name, _hash)| name.kind == RecordKind::Performance) {
            let id = PerformanceId(name.id);
            let sold =
                ledger.performance(id)?.filter(|sold| sold.terms.on_sale_until_ms > self.office.now_ms());
            let Some(concession) = sold.and_then(|sold| Some(sold.terms.prices.first()?.concession)) else {
                continue;
            };
            let best = BestAvailable {
                concessions: vec![concession],
                section: None,
                category: None,
                accessible: false,
            };
            wishes.push((id, Selection::BestAvailable(best)));
            wishes.push((id, Selection::Areas(vec![AreaRequest { area: 0, concession, quantity: 1 }])));
        }
        Ok(wishes)
    }

    /// Resolves the conflicts as an operator would: keeps every order that can be kept, and refunds the rest.
    async fn resolve_conflicts(&self) -> Result<(), DrillError> {
        for verdict in [ConflictVerdict::Keep, ConflictVerdict::Refund] {
            let mut open = self.conflicts().await?;
            open.retain(|(conflict, _order)| conflict.is_open());
            for (_conflict, order) in open {
                self.step_at_office(MigrationAction::Judge { order: order.id, verdict }).await?;
                if verdict == ConflictVerdict::Refund && order.total > 0 {
                    let news = GatewayResult::Refund { refund: RefundId(0), result: Ok(()) };
                    self.step_at_office(MigrationAction::Late { order: order.id, news }).await?;
                }
            }
            conflicts::resolve_order_conflicts(&self.office, self.venue, TAKEOVER_EPOCH).await?;
        }
        Ok(())
    }

    async fn conflicts(&self) -> Result<Vec<(Conflict, Order)>, DrillError> {
        let all = ConflictsQuery { venue: self.venue, after: None, limit: usize::MAX };
        Ok(self
            .office
            .context()
            .query(OFFICE_GROUP, all)
            .await?
            .ok_or("the box office has not yielded the venue")?
            .conflicts)
    }

    async fn step_at_office(&self, act: MigrationAction) -> Result<(), DrillError> {
        let step = MigrationStep { venue: self.venue, epoch: TAKEOVER_EPOCH, act };
        self.office.submit_ledger_to_group(OFFICE_GROUP, Command::Transfer(Box::new(step))).await?.result?;
        Ok(())
    }
}

/// Sells to the fake buyer `number` without calling a gateway. Returns whether a ticket was available.
async fn sell_ticket(
    at: &Replica,
    (performance, selection): &(PerformanceId, Selection),
    number: u128,
) -> Result<bool, DrillError> {
    let holder = Holder::Guest(number);
    let secret = Secret(number);
    let hold = HoldRequest {
        performance: *performance,
        holder,
        selection: selection.clone(),
        secret,
        options: None,
    };
    let email = format!("drill-{number}@example.invalid");
    let name = format!("Drill {number}");
    let buyer = Buyer { account: None, email, name, language: String::new() };
    let gateway = "drill".to_owned();
    let method = "drill".to_owned();
    let payment = PaymentChoice {
        gateway,
        method,
        return_url: String::new(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    };
    let room = at.snapshot()?.ledger()?.waiting_room(*performance)?;
    if room.is_some() {
        // The fake buyer has no pass. The drill works on a copy, so the real room is unaffected.
        let close = Command::Room(*performance, Box::new(RoomCommand::Close));
        at.submit_ledger_to_group(at.id(), close).await?.result?;
    }
    let bought = at.submit_ledger_to_group(at.id(), Command::Buy { hold, buyer, payment }).await?;
    let Ok(Outcome::Ordered { order, total, .. }) = bought.result else { return Ok(false) };
    if total.amount > 0 {
        let result = PaymentResult::Captured { intent: format!("drill-{number}"), amount: total.amount };
        at.submit_ledger_to_group(at.id(), Command::SettlePayment { order, result }).await?.result?;
    }
    Ok(true)
}

async fn audit_ledger(replica: &Replica) -> Result<Report, DrillError> {
    let state = replica.snapshot()?;
    let namespace = replica.id().table_prefix();
    let auditing = move || audit(state.parts_journal().0, &namespace, &mut |_progress| {});
    Ok(tokio::task::spawn_blocking(auditing).await??)
}
