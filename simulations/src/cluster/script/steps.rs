//! The steps that scripts share. A step returns `None` if it fails or the auditor has found a violation.

use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::command::Selection;
use marquee_ledger::{Command, HoldId, OrderId, Outcome, Request, RequestKey};
use marquee_replication::{GroupId, GroupMetrics, NodeId};
use marquee_services::box_office::read_ledger;
use marquee_state::partition::Partition;
use tokio::sync::oneshot;

use crate::cluster::admin::OperatorAction;
use crate::cluster::auditor::PerformanceSpec;
use crate::cluster::convergence;
use crate::cluster::customers::{hold_request, order_command};
use crate::cluster::frontend::{ClientRequest, ClientResponse};
use crate::cluster::gateway::CARD_OK;
use crate::cluster::history::{Reply, SeatAction};
use crate::cluster::sim_node::SimNode;
use crate::cluster::situation::Situation;
use crate::cluster::trace::note;
use crate::cluster::waits::STEP_TIMEOUT_MS;
use crate::cluster::world::World;

/// The group of the venue at which scripts buy.
pub(super) const GROUP: GroupId = GroupId(2);
/// The preferred leader of [`GROUP`].
pub(super) const LEADER: NodeId = NodeId(2);
/// The node that founds the cluster and leads the directory.
pub(super) const FIRST_NODE: NodeId = NodeId(1);
/// The remaining node of a cluster of three.
pub(super) const FOLLOWER: NodeId = NodeId(3);

/// A buyer's request for one seat.
pub(super) struct SeatRequest {
    show: PerformanceSpec,
    seat: SeatIndex,
    secret: u128,
}

/// Selects one of the venue's two performances.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Admission {
    Free,
    Paid,
}

impl SeatRequest {
    /// Returns the request for the hold, always with the same idempotency key.
    pub(super) fn to_hold(&self) -> ClientRequest {
        let hold = hold_request(&self.show, self.secret, Selection::Seats(vec![(self.seat, 0)]));
        with_key(self.secret, Command::Hold(hold))
    }
}

impl World {
    /// Builds the cluster and puts its performances on sale.
    pub(super) fn begin_script(&mut self) -> Option<()> {
        self.set_up_cluster()?;
        self.wait_until_ready()?;
        self.wait_for_preferred_leader()
    }

    /// Ends all faults, sells one more seat and runs the final audit.
    pub(super) fn end_script(&mut self) -> Option<()> {
        self.heal();
        self.buy(Admission::Free, 5)?;
        convergence::converge_and_check(self);
        Some(())
    }

    /// Records a violation unless the expectation is met.
    pub(super) fn require(&self, is_met: bool, expectation: &str) -> Option<()> {
        if !is_met {
            self.auditor.record_violation(format!("expected that {expectation}"));
        }
        is_met.then_some(())
    }

    pub(super) fn wait_for_preferred_leader(&mut self) -> Option<()> {
        self.wait_until("the preferred node leads", |world| world.leader() == Some(LEADER))
    }

    pub(super) fn reach(&mut self, situation: Situation) -> Option<()> {
        self.wait_until(&format!("the run reaches {situation}"), |_world| situation.is_reached())
    }

    /// Waits until a crash of the node would not undo any entry that it has applied.
    pub(super) fn wait_for_state_sync(&mut self, node: NodeId) -> Option<()> {
        self.wait_until("the state is synced", |world| {
            let replicas = world.replicas().into_iter().filter(|(at, _replica)| *at == node);
            replicas
                .map(|(_at, replica)| replica.group().metrics())
                .all(|of| of.durable_index == of.applied_index)
        })
    }

    pub(super) fn node(&self, node: NodeId) -> Option<&SimNode> {
        self.sites.get(&node)?.life.as_ref()
    }

    /// Returns a node's replica of [`GROUP`].
    pub(super) fn replica(&self, node: NodeId) -> Option<Replica> {
        self.node(node)?.seen.context()?.replica(GROUP)
    }

    pub(super) fn metrics(&self, node: NodeId) -> Option<GroupMetrics> {
        Some(self.replica(node)?.group().metrics())
    }

    /// Returns the latest leader of [`GROUP`].
    pub(super) fn leader(&self) -> Option<NodeId> {
        Some(self.leaders().get(&GROUP)?.node)
    }

    /// Crashes a node and keeps it down.
    pub(super) fn stop(&mut self, node: NodeId) -> Option<()> {
        self.crash(node, "scripted crash");
        self.sites.get_mut(&node)?.back_at_ms = None;
        Some(())
    }

    /// Crashes a node if it is running, and starts it.
    pub(super) fn restart(&mut self, node: NodeId) -> Option<()> {
        self.stop(node)?;
        self.schedule_restart(node, 0);
        self.wait_until("the restarted node opens its replica", |world| world.replica(node).is_some())
    }

    /// Cuts the power of all nodes, and waits until the cluster is ready again.
    pub(super) fn restart_all(&mut self) -> Option<()> {
        self.cut_power(100);
        self.wait_until("all replicas have caught up", |world| {
            world.sites.keys().all(|node| world.replica(*node).is_some())
                && convergence::have_same_index(world)
        })?;
        self.wait_until_ready()?;
        self.wait_for_preferred_leader()
    }

    pub(super) fn move_venue_and_wait(&mut self, venue: u32, to: GroupId) -> Option<()> {
        self.spawn_operator_action(OperatorAction::Move { venue, to });
        self.wait_until("the new group sells the venue", |world| {
            world.replicas().into_iter().all(|(_node, replica)| {
                let state = read_ledger(&replica, |ledger| ledger.migration_state(venue));
                replica.context().owning_group(Partition::Venue(venue), replica.id()) == to
                    && (replica.id() != to || state.is_ok_and(|state| state.is_selling()))
            })
        })
    }

    /// Runs a request that must succeed.
    pub(super) fn run_on_first_node<T: Send + 'static>(
        &mut self,
        request: impl Future<Output = Option<T>> + Send + 'static,
    ) -> Option<T> {
        let (sender, receiver) = oneshot::channel();
        self.node(FIRST_NODE)?.spawn(async move { _ = sender.send(request.await) });
        let outcome = self.wait_for(async move { receiver.await.ok() })?;
        self.require(outcome.is_some(), "the request is accepted")?;
        outcome
    }

    pub(super) fn pause(&mut self, node: NodeId) -> Option<()> {
        self.sites.get_mut(&node)?.paused_until_ms = u64::MAX;
        Some(())
    }

    pub(super) fn resume(&mut self, node: NodeId) -> Option<()> {
        self.sites.get_mut(&node)?.paused_until_ms = 0;
        Some(())
    }

    /// Returns a performance of the first venue, which starts out in [`GROUP`].
    pub(super) fn performance(&self, admission: Admission) -> Option<PerformanceSpec> {
        let is_free = admission == Admission::Free;
        self.auditor.performance_specs().into_iter().find(|show| (show.price == 0) == is_free)
    }

    pub(super) fn choose_seat(&mut self, admission: Admission, seat: SeatIndex) -> Option<SeatRequest> {
        let show = self.performance(admission)?;
        let secret = self.dice.next_u128();
        self.auditor.record_request(secret, show.performance, 1, false);
        Some(SeatRequest { show, seat, secret })
    }

    pub(super) fn hold(&mut self, request: &SeatRequest) -> Option<HoldId> {
        let outcome = self.change_seat(request, SeatAction::Hold(request.secret), &request.to_hold())?;
        let Outcome::Held(held) = outcome else { return None };
        self.auditor.record_hold(held.hold, request.show.performance, &held.places);
        Some(held.hold)
    }

    /// Places an order, without waiting for its payment.
    pub(super) fn order(&mut self, request: &SeatRequest, hold: HoldId) -> Option<OrderId> {
        let command = with_key(self.dice.next_u128(), order_command(hold, request.secret, CARD_OK));
        let outcome = self.change_seat(request, SeatAction::Book(request.secret), &command)?;
        let Outcome::Ordered { order, .. } = outcome else { return None };
        self.auditor.record_order(order, hold);
        if request.show.price == 0 {
            self.auditor.record_booking(order);
        }
        Some(order)
    }

    pub(super) fn buy(&mut self, admission: Admission, seat: SeatIndex) -> Option<OrderId> {
        let request = self.choose_seat(admission, seat)?;
        let hold = self.hold(&request)?;
        self.order(&request, hold)
    }

    /// Sends an idempotent request through the leader of [`GROUP`] until it gets a response.
    pub(super) fn send(&mut self, request: &ClientRequest) -> Option<ClientResponse> {
        let until_ms = self.now_ms + STEP_TIMEOUT_MS;
        while self.now_ms < until_ms {
            self.wait_until("the group has a leader", |world| world.leader().is_some())?;
            if let Some(response) = self.send_to(self.leader()?, request.clone()) {
                return Some(response);
            }
        }
        None
    }

    /// Sends a request to one node, once.
    pub(super) fn send_to(&mut self, node: NodeId, request: ClientRequest) -> Option<ClientResponse> {
        note!(self.trace, "script: {request:?} to {node}");
        let endpoints = self.public.doors.clone();
        let response =
            self.wait_for(async move { endpoints.send(node, request, Duration::from_secs(1)).await.ok() });
        note!(self.trace, "script: {response:?}");
        response
    }

    /// Sends a command that must succeed. Only free seats have a history, because other holds expire.
    fn change_seat(
        &mut self,
        seat: &SeatRequest,
        action: SeatAction,
        command: &ClientRequest,
    ) -> Option<Outcome> {
        let key = (seat.show.performance, seat.seat);
        let operation = (seat.show.price == 0).then(|| self.auditor.begin_operation(key, action));
        let ClientResponse::Ledger(answer) = self.send(command)? else { return None };
        let outcome = answer.result.ok()?;
        if let Some(operation) = operation {
            self.auditor.end_operation(key, operation, Reply::Done);
        }
        Some(outcome)
    }
}

const fn with_key(id: u128, command: Command) -> ClientRequest {
    ClientRequest::Ledger(Request { key: Some(RequestKey { id, body: id }), command })
}
