//! Simulates the loss of a box office on a copy of its data.
//!
//! The drill creates two in-memory groups with no network, feed or outbox, so it has no external effects. One
//! stands in for the box office and gets the venue from a real replica. The other takes the venue over, using
//! the real takeover code. Both then sell to fake buyers, including one seat twice. Finally, the box office
//! yields the venue and its conflicts are resolved.

use std::sync::{Arc, Weak};

use futures_util::future::BoxFuture;
use marquee_ledger::audit::{Report, audit, contested};
use marquee_ledger::command::{
    AreaWish, BestAvailable, HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection,
};
use marquee_ledger::migration::{Act, Conflict, News, Step, Verdict};
use marquee_ledger::order::{Buyer, RefundId};
use marquee_ledger::{Command, Order, Outcome, PerformanceId};
use marquee_replication::{GroupId, GroupNetwork, GroupOptions, NodeId, Store, StoreOptions};
use marquee_state::catalog::migration::ItemKind;
use marquee_state::directory::{Change, Placement};
use redb::backends::InMemoryBackend;
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::batch::Origin;
use super::{Halt, reconciling, takeover};
use crate::answering;
use crate::context::NodeContext;
use crate::home_client::{Local, RpcResponse};
use crate::queries::venues::{Conflicts, SeatOwners, seats_of};
use crate::replica::{Clock, Replica, ReplicaOptions};
use crate::rpc::RpcRequest;

const OFFICE: GroupId = GroupId(2);
const HEIR: GroupId = GroupId(3);
/// The epoch of the takeover. The simulated box office receives the venue one epoch earlier.
const EPOCH: u64 = 2;

/// Limits a node to one drill at a time, because a drill holds several copies of the venue in memory.
static STAGE: Semaphore = Semaphore::const_new(1);

/// An error that aborts a drill.
type Stop = Box<dyn std::error::Error + Send + Sync>;

/// The result of a drill.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Played {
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
    /// [`SeatOwners`].
    pub owners: Vec<Option<Vec<(u8, u128)>>>,
    /// Audit violations found in the two ledgers at the end.
    pub violations: Vec<String>,
}

/// Runs the drill for a venue, using one snapshot of a replica of its solo group.
///
/// # Errors
/// The reason, if the drill could not be completed.
pub async fn play(copy: Replica, venue: u32) -> Result<Played, String> {
    // Use a separate task so that cleanup runs even if the caller is cancelled.
    let played = tokio::spawn(async move { on_stage(&copy, venue).await.map_err(|stop| stop.to_string()) });
    played.await.unwrap_or_else(|error| Err(error.to_string()))
}

async fn on_stage(copy: &Replica, venue: u32) -> Result<Played, Stop> {
    let _alone = STAGE.acquire().await?;
    let now_ms = copy.now_ms();
    let clock: Clock = Arc::new(move || now_ms);
    let store = Store::open_with(InMemoryBackend::new(), InMemoryBackend::new(), StoreOptions::new("drill"))?;
    let context = NodeContext::alone(Arc::clone(&clock));
    context.home_client.employ(Arc::new(StandIns(Arc::downgrade(&context))));
    let options = |group| ReplicaOptions {
        group: GroupOptions::new(group, NodeId(1), Arc::clone(&clock)),
        network: GroupNetwork::alone(),
        founds: true,
        ledger: marquee_ledger::Options::default(),
        level_max: copy.level_max(),
        clock: Arc::clone(&clock),
        context: Arc::clone(&context),
    };
    let played = Box::pin(async {
        let office = Replica::open(&store, options(OFFICE), Vec::new()).await?;
        let heir = Replica::open(&store, options(HEIR), Vec::new()).await?;
        Drill { office, heir, venue }.play(copy).await
    });
    let played = played.await;
    for replica in context.replicas() {
        replica.close().await;
    }
    store.close().await?;
    played
}

struct Drill {
    office: Replica,
    heir: Replica,
    venue: u32,
}

impl Drill {
    async fn play(&self, copy: &Replica) -> Result<Played, Stop> {
        let Self { office, heir, venue } = self;
        if copy.snapshot()?.catalog().manifest(*venue)?.is_empty() {
            return Err(Halt::NoCopy.into());
        }
        for replica in [office, heir] {
            replica.raise(replica.first_limits()).await?;
        }
        takeover::send(office, &Origin::copy_of(copy)?, *venue, (EPOCH - 1, OFFICE), 1).await?;

        let (began, base) = (Instant::now(), office.snapshot()?.ledger()?.departure()?);
        takeover::send(office, &Origin::copy_of(office)?, *venue, (EPOCH, HEIR), 1).await?;
        let takeover_ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
        office
            .context()
            .views
            .take(&[Change::Placement(Placement { epoch: EPOCH, ..Placement::first(*venue, HEIR) })]);
        let taken = audited(heir).await?;

        self.sell_on_both_sides().await?;
        self.at_office(Act::Yield { base }).await?;
        let listed = self.conflicts().await?;
        let seats = listed.iter().map(|(_conflict, order)| (order.performance, seats_of(order))).collect();
        let owners = office.context().query(HEIR, SeatOwners(seats)).await?;
        self.settle().await?;
        let ended = self.conflicts().await?.into_iter().zip(listed);
        let conflicts: Vec<_> = ended.map(|((conflict, _ended), (_open, order))| (conflict, order)).collect();

        let (here, there) = (audited(office).await?, audited(heir).await?);
        let mut violations =
            contested(&[("the box office".to_owned(), &here), ("its successor".to_owned(), &there)]);
        violations.extend(here.violations.into_iter().chain(there.violations));
        let open = conflicts.iter().filter(|(conflict, _order)| conflict.is_open());
        violations.extend(
            open.map(|(_conflict, order)| format!("the conflict of {} is still unresolved", order.id)),
        );
        Ok(Played {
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
    async fn sell_on_both_sides(&self) -> Result<(), Stop> {
        for wish in self.wishes()? {
            if sell(&self.office, &wish, 1).await? {
                sell(&self.office, &wish, 2).await?;
                sell(&self.heir, &wish, 3).await?;
                break;
            }
        }
        Ok(())
    }

    /// Returns single-ticket selections for each performance whose sale has not ended.
    fn wishes(&self) -> Result<Vec<(PerformanceId, Selection)>, Stop> {
        let state = self.office.snapshot()?;
        let (ledger, items) = (state.ledger()?, state.catalog().manifest(self.venue)?);
        let mut wishes = Vec::new();
        for (name, _hash) in items.into_iter().filter(|(name, _hash)| name.kind == ItemKind::Performance) {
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
            wishes.push((id, Selection::Areas(vec![AreaWish { area: 0, concession, quantity: 1 }])));
        }
        Ok(wishes)
    }

    /// Resolves the conflicts as an operator would: keeps every order that can be kept, and refunds the rest.
    async fn settle(&self) -> Result<(), Stop> {
        for verdict in [Verdict::Keep, Verdict::Refund] {
            let mut open = self.conflicts().await?;
            open.retain(|(conflict, _order)| conflict.is_open());
            for (_conflict, order) in open {
                self.at_office(Act::Judge { order: order.id, verdict }).await?;
                if verdict == Verdict::Refund && order.total > 0 {
                    let news = News::Refund { refund: RefundId(0), result: Ok(()) };
                    self.at_office(Act::Late { order: order.id, news }).await?;
                }
            }
            reconciling::settle_orders(&self.office, self.venue, EPOCH).await?;
        }
        Ok(())
    }

    async fn conflicts(&self) -> Result<Vec<(Conflict, Order)>, Stop> {
        let all = Conflicts { venue: self.venue, after: None, limit: usize::MAX };
        Ok(self
            .office
            .context()
            .query(OFFICE, all)
            .await?
            .ok_or("the box office has not yielded the venue")?
            .conflicts)
    }

    async fn at_office(&self, act: Act) -> Result<(), Stop> {
        let step = Step { venue: self.venue, epoch: EPOCH, act };
        self.office.ledger_of(OFFICE, Command::Transfer(Box::new(step))).await?.result?;
        Ok(())
    }
}

/// Sells to the fake buyer `number` without calling a gateway. Returns whether a ticket was available.
async fn sell(
    at: &Replica,
    (performance, selection): &(PerformanceId, Selection),
    number: u128,
) -> Result<bool, Stop> {
    let (holder, secret) = (Holder::Guest(number), Secret(number));
    let hold = HoldRequest { performance: *performance, holder, selection: selection.clone(), secret };
    let (email, name) = (format!("drill-{number}@example.invalid"), format!("Drill {number}"));
    let buyer = Buyer { account: None, email, name, language: String::new() };
    let (gateway, method) = ("drill".to_owned(), "drill".to_owned());
    let payment = PaymentChoice { gateway, method, return_url: String::new(), seller: String::new() };
    let bought = at.ledger_of(at.id(), Command::Buy { hold, buyer, payment }).await?;
    let Ok(Outcome::Ordered { order, total, .. }) = bought.result else { return Ok(false) };
    if total.amount > 0 {
        let result = PaymentResult::Captured { intent: format!("drill-{number}"), amount: total.amount };
        at.ledger_of(at.id(), Command::SettlePayment { order, result }).await?.result?;
    }
    Ok(true)
}

async fn audited(replica: &Replica) -> Result<Report, Stop> {
    let (state, namespace) = (replica.snapshot()?, replica.id().namespace());
    let auditing = move || audit(state.parts_journal().0, &namespace, &mut |_progress| {});
    Ok(tokio::task::spawn_blocking(auditing).await??)
}

/// Handles requests between the drill's two groups.
struct StandIns(Weak<NodeContext>);

impl Local for StandIns {
    fn is_home(&self, group: GroupId) -> bool {
        [OFFICE, HEIR].contains(&group)
    }

    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let replica = self.0.upgrade().and_then(|context| context.replica(group));
        Box::pin(async move {
            RpcResponse::from(match request {
                RpcRequest::Command(command) => answering::command(replica.as_ref(), command).await,
                RpcRequest::Query(query) => answering::query(replica.as_ref(), query).await,
                RpcRequest::Http(_)
                | RpcRequest::WhoIsHome
                | RpcRequest::Reconcile { .. }
                | RpcRequest::Drill { .. }
                | RpcRequest::WatchSeats { .. } => answering::not_home(replica.as_ref()),
            })
        })
    }
}
