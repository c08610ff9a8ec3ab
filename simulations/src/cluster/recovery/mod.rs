//! The recovery scenario: a cluster loses the end of its history, while customers and the payment gateway
//! remember it.
//!
//! 1. Buyers shop at two venues. Backups are taken during faults, venue moves and replica changes.
//! 2. The faults end, and a disaster destroys nodes. The operator restores the latest complete backup, runs
//!    `recover` on a surviving node, or promotes a replica of the box office.
//! 3. The operator reconciles with the gateway and reopens sales, and the buyers continue.
//!
//! One scripted buyer returns tickets of the same order just before and after each rollback, so two refunds have
//! the same number unless a reconciliation comes between them.
//!
//! A run with one restore also sells a season at a third venue, and adopts its lost purchases. The leader's
//! last state stands in for the archive.
//!
//! | Module | Contents |
//! |---|---|
//! | `plan` | Faults, moves, backups and the seed's disaster |
//! | `backups` | Backup, restore and `recover` on simulated disks |
//! | `buyers` | Buyers and the box office's clerk |
//! | `exchanges` | Exchanges in the lost history, if the run has the commerce audit |
//! | `operator` | Reconciliation and reopening sales |
//! | `scripts` | Fixed sequences instead of random buyers and faults |
//! | `audit` | Checks of identifiers, tickets and money |
//!
//! Snapshot selection, restoring rows, resolving moves, `recover`, takeovers and reconciliation are production code.
//! The scenario does not cover backup files, continuous archiving, allotments, wrong clocks, or `recover` during a
//! venue move.

mod audit;
mod backups;
mod buyers;
mod exchanges;
mod operator;
pub(super) mod plan;
pub(super) mod scripts;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use marquee_cluster::replica::Replica;
use marquee_ledger::recovery::discarded::DiscardedChange;
use marquee_ledger::{HallId, Order, OrderId, PerformanceId, Request};
use marquee_replication::{GroupId, NodeId};
use marquee_services::box_office::read_ledger;
use parking_lot::Mutex;

use self::audit::CustomerRecords;
use self::backups::{Backup, Backups};
use self::buyers::Shopper;
use self::exchanges::Exchanges;
use self::plan::{Disaster, Incident};
use super::admin::{OperatorAction, START_MS};
use super::auditor::{PerformanceSpec, sells_performance};
use super::convergence;
use super::frontend::ClientRequest;
use super::gateway::RefundRules;
use super::journal::VenueJournal;
use super::office::staff;
use super::season::{self, Season};
use super::trace::note;
use super::world::World;

const BOX_OFFICE: NodeId = NodeId(4);
const BOX_OFFICE_GROUP: GroupId = GroupId(BOX_OFFICE.0);
/// The group of the season's venue.
const SEASON_GROUP: GroupId = GroupId(3);
/// Price of every seat, in minor units.
const PRICE: i64 = 1_250;
/// The tickets that the scripted buyer returns in the first, second and third history. The amounts differ, so the
/// gateway can tell the refunds apart.
const SCRIPTED_RETURNS: [&[u8]; 3] = [&[0], &[1, 2], &[3, 4, 5]];
/// Minimum time for which buyers shop in each history after the fault phase, in milliseconds.
const SHOPPING_MS: u64 = 700;

/// Options for the scenario.
#[derive(Clone, Copy, Debug, Default)]
pub struct Scenario {
    /// Whether the fourth node is a box office, which owns the first venue and has a till.
    pub has_box_office: bool,
    /// A bug to inject, to test the audit.
    pub bug: Option<RecoveryBug>,
}

/// A bug in backup or restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecoveryBug {
    /// Backups copy replicas that stopped at the time of the first backup, and report them as current.
    StaleBackup,
    /// Refund keys lack the rollback epoch.
    RefundKeyReused,
    /// A restore takes a moved venue's new group from a backup from before the move, and checks nothing.
    BackupsMixed,
}

/// Counts of what happened during a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecoveryStats {
    backups: usize,
    rollbacks: usize,
    resolved_moves: usize,
    lost_bookings: usize,
    adopted_purchases: usize,
    season_refunds: usize,
}

impl fmt::Display for RecoveryStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { backups, rollbacks, resolved_moves, lost_bookings, adopted_purchases, season_refunds } =
            self;
        write!(
            f,
            "{backups} backups, {rollbacks} rollbacks, {resolved_moves} resolved moves, {lost_bookings} lost bookings, \
             {adopted_purchases} adopted purchases, {season_refunds} season refunds"
        )
    }
}

/// Runs the scenario for a seed.
pub(super) fn run_scenario(world: &mut World, seed: u64, scenario: Scenario) -> Option<()> {
    let is_calm = world.options.wishes.calm;
    run_steps(world, scenario, |run| run.run(seed, is_calm))
}

/// Sets up the cluster and runs `steps`.
fn run_steps(
    world: &mut World,
    scenario: Scenario,
    steps: impl FnOnce(&mut RecoveryRun<'_>) -> Option<()>,
) -> Option<()> {
    // This starts the takeover workers, and turns off the checks that assume that no sale is ever lost.
    world.has_offices = true;
    let drops_epochs = scenario.bug == Some(RecoveryBug::RefundKeyReused);
    world.gateway.set_refund_rules(RefundRules { rejects_excess: true, drops_epochs });
    let mut stats = RecoveryStats::default();
    let finished = set_up_cluster(world, scenario).and_then(|shows| {
        let records = Arc::new(Mutex::new(CustomerRecords::new(world.auditor.clone())));
        let backups = Backups::default();
        if let Some(audit) = &world.commerce {
            audit.watch(shows.iter().map(|show| show.performance), false);
        }
        steps(&mut RecoveryRun {
            world: &mut *world,
            scenario,
            shows,
            records,
            backups,
            exchanges: Exchanges::default(),
            season: None,
            rebooks_per_mille: 700,
            stats: &mut stats,
        })
    });
    world.recovery_stats = Some(stats);
    finished
}

/// Sets up the cluster and returns one performance for each of two venues.
fn set_up_cluster(world: &mut World, scenario: Scenario) -> Option<[PerformanceSpec; 2]> {
    world.add_node(NodeId(1));
    let mut admin = world.new_admin_client();
    let nodes = world.plan.nodes;
    world.wait_for(async move {
        admin.grow_cluster(nodes - u64::from(scenario.has_box_office)).await?;
        if scenario.has_box_office {
            admin.join_confined_office().await?;
        }
        admin.visitor.public.stage.mark_idle(&admin.visitor.name);
        Some(())
    })?;
    world.wait_until_ready()?;
    let spec = |performance| PerformanceSpec { performance, seats: 240, area: 0, price: PRICE };
    let mut open_venue = |group: GroupId| {
        let mut admin = world.new_admin_client();
        world.wait_for(async move {
            let venue = admin.place_venue(group).await?;
            let performance = PerformanceId::from_parts(START_MS, venue, 2);
            admin.open_performance(HallId::from_parts(START_MS, venue, 1), 1, &spec(performance)).await?;
            if group == BOX_OFFICE_GROUP {
                staff::open_till(&mut admin.visitor, performance.office().till(1)).await?;
            }
            admin.visitor.public.stage.mark_idle(&admin.visitor.name);
            Some(performance)
        })
    };
    let first = open_venue(if scenario.has_box_office { BOX_OFFICE_GROUP } else { GroupId(2) })?;
    Some([first, open_venue(GroupId(3))?].map(spec))
}

/// The state of a run after its venues have gone on sale. Each step returns `None` if the run cannot continue.
struct RecoveryRun<'r> {
    world: &'r mut World,
    scenario: Scenario,
    shows: [PerformanceSpec; 2],
    records: Arc<Mutex<CustomerRecords>>,
    backups: Backups,
    exchanges: Exchanges,
    season: Option<Season>,
    /// The share of lost payments that the operator tries to rebook instead of refunding them.
    rebooks_per_mille: u64,
    stats: &'r mut RecoveryStats,
}

impl RecoveryRun<'_> {
    fn run(&mut self, seed: u64, is_calm: bool) -> Option<()> {
        let disaster = Disaster::from_seed(seed, self.scenario);
        let order = self.buy_scripted_order()?;
        self.prepare_exchanges()?;
        if disaster == Disaster::Restore && self.scenario.bug.is_none() {
            self.open_season()?;
        }
        self.take_backup()?;
        self.spawn_shoppers();
        self.run_fault_phase(seed, is_calm);
        note!(self.world.trace, "disaster: {disaster:?}");
        match disaster {
            Disaster::Restore => self.restore(order, 1)?,
            Disaster::RestoreTwice => self.restore(order, 2)?,
            Disaster::Recover => {
                let survivor = NodeId(self.world.dice.between(1, self.world.plan.nodes));
                self.recover(order, survivor)?;
            }
            Disaster::Promotion => self.promote(order)?,
        }
        self.run_final_audit()?;
        // Convergence requires every group to have its preferred node, and a box office's is lost.
        if !self.scenario.has_box_office && disaster != Disaster::RestoreTwice {
            self.world.spawn_operator_action(OperatorAction::Join);
            self.world.spawn_operator_action(OperatorAction::Join);
            convergence::converge_and_check(self.world);
        }
        Some(())
    }

    fn open_season(&mut self) -> Option<()> {
        let mut admin = self.world.new_admin_client();
        let season = self.world.wait_for(async move {
            let venue = admin.place_venue(SEASON_GROUP).await?;
            Season::open(admin, venue).await
        })?;
        for till in season.tills() {
            let mut clerk = self.world.new_admin_client().visitor;
            clerk.name = format!("clerk of {till}");
            self.world.outside.spawn(season.clone().run_clerk(clerk, till));
        }
        self.season = Some(season);
        Some(())
    }

    /// Returns the season's purchases that `backup` lacks, and lists its cards. Time must not advance before the disaster.
    fn read_archive(&mut self, backup: &Backup) -> Option<Vec<DiscardedChange>> {
        let Some(season) = self.season.clone() else { return Some(Vec::new()) };
        self.world.wait_until("the cluster settles", |world| world.why_unsettled().is_none())?;
        let state = season.leader(self.world)?.snapshot().ok()?;
        let archive = state.ledger().ok()?;
        let mut changes = Vec::new();
        let compared = backup.read_ledger(SEASON_GROUP, |restored, since_ms| {
            changes = season.discarded_changes(&archive, restored)?;
            season.review_cards(&archive, restored, since_ms)
        });
        self.require("reading the archive", compared)?;
        Some(changes)
    }

    fn buy_scripted_order(&mut self) -> Option<OrderId> {
        let mut shopper = self.new_shopper();
        let show = self.shows[0].clone();
        self.world.wait_for(async move {
            let order = shopper.buy(&show, 6).await;
            shopper.mark_idle();
            order
        })
    }

    fn take_backup(&mut self) -> Option<()> {
        self.stats.backups += 1;
        self.start_backup();
        self.world
            .wait_until("the backup is complete", |_world| self.backups.lock().len() == self.stats.backups)
    }

    fn new_shopper(&mut self) -> Shopper {
        let client = self.world.new_admin_client().visitor;
        let records = Arc::clone(&self.records);
        Shopper { client, records, requests_documents: self.world.commerce.is_some() }
    }

    fn spawn_shoppers(&mut self) {
        for number in 0..self.world.plan.customers {
            let mut shopper = self.new_shopper();
            shopper.client.name = format!("buyer {number}");
            self.world.outside.spawn(shopper.shop(self.shows.clone()));
        }
        if self.scenario.has_box_office {
            let mut clerk = self.new_shopper();
            let performance = self.shows[0].performance;
            "clerk".clone_into(&mut clerk.client.name);
            self.world.outside.spawn(clerk.run_till(performance, performance.office().till(1)));
        }
    }

    /// Starts a backup on a random node other than the box office.
    fn start_backup(&mut self) {
        let last = self.world.plan.nodes - u64::from(self.scenario.has_box_office);
        let node = NodeId(self.world.dice.between(1, last));
        let is_stale = self.scenario.bug == Some(RecoveryBug::StaleBackup);
        let stale = self.backups.lock().first().filter(|_first| is_stale).cloned();
        backups::start_backup(self.world, node, stale, &self.backups);
    }

    fn run_fault_phase(&mut self, seed: u64, is_calm: bool) {
        let begin_ms = self.world.now_ms;
        for (at_ms, incident) in plan::schedule_incidents(&self.world.plan, seed, self.scenario, is_calm) {
            self.world.run_until(begin_ms + at_ms);
            match incident {
                Incident::Fault(fault) => self.world.inject_fault(fault),
                Incident::Move(to) => {
                    let venue = self.shows[1].performance.partition();
                    self.world.spawn_operator_action(OperatorAction::Move { venue, to });
                }
                Incident::Backup => self.start_backup(),
            }
        }
        self.world.run_until(begin_ms + self.world.plan.storm_ms);
        self.world.heal();
        self.stats.backups = self.backups.lock().len();
    }

    /// Loses all nodes and restores the latest backup, `times` times.
    fn restore(&mut self, order: OrderId, times: usize) -> Option<()> {
        let mut backup: Backup = self.backups.lock().last()?.clone();
        let is_mixed = self.scenario.bug == Some(RecoveryBug::BackupsMixed);
        if is_mixed {
            backup.mix_with(self.backups.lock().first()?);
        }
        self.return_scripted_tickets(order)?;
        self.exchange_tickets()?;
        for _time in 0..times {
            self.shop_for_a_while();
            let discarded = self.read_archive(&backup)?;
            self.destroy_all_except(backup.node);
            let restored = backup.restore(START_MS + self.world.now_ms, is_mixed);
            let (disks, resolved_moves) = self.require("restore", restored)?;
            self.stats.resolved_moves += resolved_moves;
            self.world.sites.get_mut(&backup.node)?.content = disks;
            self.start_alone(backup.node)?;
            self.check_restored_venues()?;
            // A refund's number recurs only if the operator reopens sales before reconciling.
            if times > 1 || self.scenario.bug == Some(RecoveryBug::RefundKeyReused) {
                operator::reopen_sales(self.world, backup.node)?;
                self.audit_rollback(backup.began_ms)?;
                self.resume(order, backup.node)?;
            } else {
                self.audit_rollback(backup.began_ms)?;
                if !discarded.is_empty() {
                    // The tills sell some of the lost seats first.
                    self.shop_for_a_while();
                    self.stats.adopted_purchases = discarded.len();
                    let operator = self.world.new_admin_client().visitor;
                    self.world.wait_for(season::adopt(operator, discarded))?;
                }
                operator::reconcile(self.world, backup.node, self.rebooks_per_mille)?;
                operator::reopen_sales(self.world, backup.node)?;
                self.return_scripted_tickets(order)?;
            }
        }
        Some(())
    }

    /// Isolates one node, loses the others, and runs `recover` on it. Returns the number of entries that the
    /// node had logged but not applied.
    fn recover(&mut self, order: OrderId, survivor: NodeId) -> Option<u64> {
        let others: Vec<NodeId> = self.world.sites.keys().copied().filter(|node| *node != survivor).collect();
        let cutoff_ms = self.fall_behind(survivor, &others)?;
        // If the survivor is the leader, it logs this return but cannot commit it.
        let command = buyers::return_command(order, SCRIPTED_RETURNS[2]);
        self.world.send_in_background(survivor, ClientRequest::Ledger(Request { key: None, command }));
        self.return_scripted_tickets(order)?;
        self.exchange_tickets()?;
        self.shop_for_a_while();
        let replicas = self.world.sites.get(&survivor)?.life.iter().flat_map(|life| life.seen.replicas());
        let metrics = replicas.map(|replica| replica.group().metrics());
        let unapplied = metrics.map(|of| of.last_index.saturating_sub(of.applied_index)).sum();
        self.destroy_all_except(survivor);
        let now_ms = START_MS + self.world.now_ms;
        let recovered = backups::recover(&mut self.world.sites.get_mut(&survivor)?.content, survivor, now_ms);
        self.require("recover", recovered)?;
        self.start_alone(survivor)?;
        self.audit_rollback(cutoff_ms)?;
        self.reopen_sales(survivor, [true, true])?;
        self.resume(order, survivor)?;
        Some(unapplied)
    }

    /// Disconnects one replica from the box office, loses the box office, and promotes that replica.
    fn promote(&mut self, order: OrderId) -> Option<()> {
        self.world.wait_until("the directory has a leader", |world| world.directory_view().is_some())?;
        let view = self.world.directory_view()?;
        let heir = view.replicas(BOX_OFFICE_GROUP).iter().copied().find(|node| *node != BOX_OFFICE)?;
        let cutoff_ms = self.fall_behind(heir, &[BOX_OFFICE])?;
        self.return_scripted_tickets(order)?;
        self.exchange_tickets()?;
        self.shop_for_a_while();
        self.world.crash(BOX_OFFICE, "destroyed");
        self.world.sites.remove(&BOX_OFFICE);
        let venue = self.shows[0].performance.partition();
        self.world.auditor.record_takeover(venue, BOX_OFFICE_GROUP);
        self.world.spawn_operator_action(OperatorAction::Promote { venue, by: heir });
        self.audit_rollback(cutoff_ms)?;
        self.reopen_sales(heir, [true, false])?;
        self.resume(order, heir)
    }

    /// Checks which of the two venues have paused online sales, and that those have sold nothing online since.
    fn check_pauses(&mut self, expected: [bool; 2]) -> Option<()> {
        for (show, is_expected) in self.shows.iter().zip(expected) {
            let venue = show.performance.partition();
            let read_pause = |world: &World| {
                let rollbacks = read_ledger(&owner(world, show)?, |ledger| ledger.rollbacks(venue)).ok()?;
                Some(rollbacks.last().copied().filter(|latest| latest.are_sales_paused))
            };
            let what = format!("venue {venue} is {}", if is_expected { "paused" } else { "open" });
            self.world.wait_until(&what, |world| {
                read_pause(world).is_some_and(|pause| pause.is_some() == is_expected)
            })?;
            let Some(rollback) = read_pause(self.world)? else { continue };
            let replica = owner(self.world, show)?;
            let orders =
                read_ledger(&replica, |ledger| ledger.performance_orders(show.performance, None, usize::MAX));
            for order in orders.ok()? {
                let last_lost = OrderId::from_parts(order.id.millis(), venue, rollback.next_counter);
                if order.id > last_lost && !order.is_paid_at_counter() {
                    self.world
                        .auditor
                        .record_violation(format!("{} was sold online during a pause", order.id));
                }
            }
        }
        Some(())
    }

    /// Checks that the venues are still `paused`, and reopens them.
    fn reopen_sales(&mut self, node: NodeId, paused: [bool; 2]) -> Option<()> {
        self.shop_for_a_while();
        self.check_pauses(paused)?;
        operator::reopen_sales(self.world, node)?;
        self.check_pauses([false, false])
    }

    /// Lets `node` catch up and then disconnects it from `others`. Returns a time before which it has everything.
    fn fall_behind(&mut self, node: NodeId, others: &[NodeId]) -> Option<u64> {
        let cutoff_ms = self.world.now_ms;
        self.shop_for_a_while();
        self.world.wait_until("the cluster settles", |world| {
            operator::is_idle(world) && world.why_unsettled().is_none()
        })?;
        // Every replica must know that the last venue move is over, because `recover` does not resolve moves.
        self.shop_for_a_while();
        self.world.wait_until("the cluster settles again", |world| world.why_unsettled().is_none())?;
        let applied = |replica: &Replica| replica.group().metrics().applied_index;
        let leaders = self.world.leaders().into_iter();
        let held = leaders.filter(|(_group, leader)| {
            let members = leader.replica.group().members();
            members.voters.contains(&node) || members.learners.contains(&node)
        });
        let targets: Vec<_> = held.map(|(group, leader)| (group, applied(&leader.replica))).collect();
        self.world.wait_until("the surviving node catches up", |world| {
            let replicas = world.replicas();
            targets.iter().all(|(group, index)| {
                replicas
                    .iter()
                    .any(|(at, replica)| *at == node && replica.id() == *group && applied(replica) >= *index)
            })
        })?;
        self.world.partition(&[node], others);
        Some(cutoff_ms)
    }

    /// Stops all nodes and removes them from the world, except for `node`, which keeps its disks.
    fn destroy_all_except(&mut self, node: NodeId) {
        for lost in self.world.sites.keys().copied().collect::<Vec<_>>() {
            self.world.crash(lost, "disaster");
        }
        self.world.sites.retain(|id, _site| *id == node);
        self.world.auditor.record_rollback();
    }

    /// Starts the only remaining node, which removes the others from the directory.
    fn start_alone(&mut self, node: NodeId) -> Option<()> {
        self.world.heal();
        let lost: BTreeSet<NodeId> =
            (1..=self.world.plan.nodes).map(NodeId).filter(|lost| *lost != node).collect();
        operator::remove_lost_nodes(self.world, node, &lost)
    }

    /// Checks that each venue is in some restored group.
    fn check_restored_venues(&mut self) -> Option<()> {
        self.world.wait_until("the restored groups are open", |world| {
            world.replicas().len() as u64 >= world.plan.nodes
        })?;
        for PerformanceSpec { performance, .. } in &self.shows {
            let has_it = |(_node, replica): &(NodeId, Replica)| {
                matches!(read_ledger(replica, |ledger| ledger.performance(*performance)), Ok(Some(_)))
            };
            if !self.world.replicas().iter().any(has_it) {
                self.world
                    .auditor
                    .record_violation(format!("no restored group has venue {}", performance.partition()));
            }
        }
        Some(())
    }

    fn audit_rollback(&mut self, cutoff_ms: u64) -> Option<()> {
        self.stats.rollbacks += 1;
        let orders = self.read_orders()?;
        self.stats.lost_bookings += self.records.lock().check_survivors(&orders, cutoff_ms);
        self.forget_surviving_exchanges(&orders);
        Some(())
    }

    /// Reconciles on `node` after the operator has reopened sales too early.
    fn resume(&mut self, order: OrderId, node: NodeId) -> Option<()> {
        // The ledger still lacks the buyer's last refund, so this one gets the same number.
        self.return_scripted_tickets(order)?;
        operator::reconcile(self.world, node, self.rebooks_per_mille)
    }

    /// Returns the scripted buyer's next tickets, and waits until the gateway has paid for them.
    fn return_scripted_tickets(&mut self, order: OrderId) -> Option<()> {
        let refunded = |world: &World| {
            world.gateway.totals_by_order().get(&order.to_string()).map_or(0, |paid| paid.refunded)
        };
        let tickets = SCRIPTED_RETURNS.get(self.stats.rollbacks)?.to_vec();
        let mut shopper = self.new_shopper();
        let expected = refunded(self.world) + PRICE * tickets.len() as i64;
        self.world.wait_for(async move {
            let returned = shopper.return_tickets(order, tickets).await;
            shopper.mark_idle();
            returned
        })?;
        let records = Arc::clone(&self.records);
        self.world.wait_until("the scripted buyer is refunded", |world| {
            records.lock().check_refund_keys(&world.gateway);
            refunded(world) == expected
        })
    }

    fn shop_for_a_while(&mut self) {
        self.world.run_until(self.world.now_ms + SHOPPING_MS);
    }

    fn run_final_audit(&mut self) -> Option<()> {
        self.shop_for_a_while();
        self.world.public.stage.is_closing.store(true, Ordering::Relaxed);
        let shows = self.shows.clone();
        self.world.wait_until("all clients have a response and the outboxes are empty", |world| {
            let is_done = |owner: Replica| {
                read_ledger(&owner, |ledger| ledger.tasks(0, 1)).is_ok_and(|tasks| tasks.is_empty())
            };
            convergence::are_clients_idle(world)
                && shows.iter().all(|show| owner(world, show).is_some_and(is_done))
        })?;
        let orders = self.read_orders()?;
        let records = self.records.lock();
        records.check_refund_keys(&self.world.gateway);
        records.check_holdings(&orders, &self.world.gateway);
        self.check_exchanges(&orders);
        self.stats.season_refunds = self.season.as_ref().map_or(0, |season| season.audit(self.world));
        for show in &shows {
            let venue = show.performance.partition();
            let journal =
                read_ledger(&owner(self.world, show)?, |ledger| VenueJournal::read(ledger, venue)).ok()?;
            let own = orders.values().filter(|order| order.id.partition() == venue);
            records.check_journal(&journal, own, &self.world.gateway);
        }
        for leader in self.world.leaders().values() {
            convergence::audit_replica(self.world, leader.node, &leader.replica);
        }
        self.world.auditor.violations().is_empty().then_some(())
    }

    /// Waits until both venues are on sale, and returns all their orders.
    fn read_orders(&mut self) -> Option<BTreeMap<OrderId, Order>> {
        let mut orders = BTreeMap::new();
        for show in self.shows.iter().chain(&self.exchanges.shows) {
            let what = format!("a group has venue {}", show.performance.partition());
            self.world.wait_until(&what, |world| owner(world, show).is_some())?;
            let replica = owner(self.world, show)?;
            let found =
                read_ledger(&replica, |ledger| ledger.performance_orders(show.performance, None, usize::MAX));
            orders.extend(found.ok()?.into_iter().map(|order| (order.id, order)));
        }
        Some(orders)
    }

    /// Records the failure of an operator's command as a violation.
    fn require<T>(&self, command: &str, result: anyhow::Result<T>) -> Option<T> {
        result
            .map_err(|error| self.world.auditor.record_violation(format!("{command} failed: {error:#}")))
            .ok()
    }
}

/// Returns the leader of the group that the directory names for a performance, if that group sells it.
fn owner(world: &World, show: &PerformanceSpec) -> Option<Replica> {
    let group = world.directory_view()?.group_of_venue(show.performance.partition());
    let replica = world.leaders().remove(&group)?.replica;
    sells_performance(&replica, show.performance).then_some(replica)
}
