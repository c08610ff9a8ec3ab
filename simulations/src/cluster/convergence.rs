//! The final phase of a run: all faults end, and the cluster must then converge step by step.

use std::collections::{BTreeMap, HashSet};
use std::sync::atomic::Ordering;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::audit::audit;
use marquee_ledger::change::{OrderNotice, OutboxTask};
use marquee_ledger::money::{Tender, TransactionCause};
use marquee_ledger::orders::eligibility::DisputeState;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order, PerformanceId};
use marquee_replication::{DivergenceStatus, GroupId, Machine as _, MachineError, NodeId, TableVisitor};
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::catalog::CatalogCache;
use marquee_state::directory::DirectoryView;
use marquee_state::levels;
use marquee_state::machine::{GroupStateMachine, Subscribers};
use marquee_state::messages::{Message, MessageSubject};
use redb::{Key, ReadTransaction, ReadableTable, TableDefinition, TableError, TableHandle as _, Value};

use super::admin::OperatorAction;
use super::journal::VenueJournal;
use super::trace::note;
use super::world::{CONVERGENCE_TIMEOUT_MS, World};

/// How long a node looks for a refund with an unknown outcome after its payment is disputed; see `docs/payments.md`.
const DISPUTED_REFUND_SEARCH_MS: u64 = 5 * 60 * 1_000;

/// Ends all faults, waits for the cluster to converge, and runs the final checks.
pub(super) fn converge_and_check(world: &mut World) {
    if !world.auditor.violations().is_empty() {
        return;
    }
    note!(world.trace, "all faults end");
    world.heal();
    world.public.stage.is_closing.store(true, Ordering::Relaxed);
    let rests = [
        ("all groups reach the latest feature level", is_at_latest_level as fn(&World) -> bool),
        ("the cluster settles", is_settled),
        ("nodes with outdated disks are rejected", World::are_rollbacks_rejected),
        ("all clients have a response", are_clients_idle),
        ("the outboxes have only refunds of disputed payments", have_only_disputed_refunds),
    ];
    for (what, is_so) in rests {
        if !wait_for(world, what, is_so) {
            return;
        }
    }
    let is_searching = |world: &World| !are_outboxes_empty(world) && have_only_disputed_refunds(world);
    let _ended = world.run_while(DISPUTED_REFUND_SEARCH_MS, is_searching);
    if !wait_for(world, "the outboxes are empty", are_outboxes_empty) {
        return;
    }
    // Undetected corruption stays on disk, so replace the affected nodes.
    for node in world.corrupted_nodes() {
        world.spawn_operator_action(OperatorAction::Replace { node });
    }
    let groups: Vec<GroupId> = world.leaders().into_keys().collect();
    world.spawn_operator_action(OperatorAction::Touch { groups });
    // The spawned operator task starts only in the next simulation step, so wait until it is busy.
    let _began = world.run_while(10, are_clients_idle);
    let rests = [
        ("every group commits a command", are_clients_idle as fn(&World) -> bool),
        ("the cluster settles again", is_settled),
        ("all replicas have applied the same entries", have_same_index),
        ("all nodes have the same catalog", have_same_catalog),
        // A group may commit more entries during the previous wait, and rows are comparable only at the same entry.
        ("all replicas have applied the same entries again", have_same_index),
    ];
    for (what, is_so) in rests {
        if !wait_for(world, what, is_so) {
            return;
        }
    }
    compare_states(world);
    run_final_audit(world);
    check_sales_indexes(world);
}

fn wait_for(world: &mut World, what: &str, is_so: fn(&World) -> bool) -> bool {
    let is_fine = |world: &World| world.auditor.violations().is_empty();
    let came = world.run_while(CONVERGENCE_TIMEOUT_MS, |world| !is_so(world) && is_fine(world));
    note!(world.trace, "waited until {what}: {}", if came { "done" } else { "timed out" });
    if !came {
        world.public.stage.is_over.store(true, Ordering::Relaxed);
        let waiting = world.public.stage.busy_clients();
        world.auditor.record_violation(format!(
            "timed out after {CONVERGENCE_TIMEOUT_MS} ms waiting until {what}; busy clients: {waiting:?}; \
             unsettled: {:?}; catalog difference: {:?}; replicas: {}",
            world.why_unsettled(),
            catalog_difference(world),
            describe_progress(world)
        ));
    }
    is_fine(world)
}

pub(super) fn is_at_latest_level(world: &World) -> bool {
    let homes = world.leaders();
    !homes.is_empty() && homes.values().all(|at| at.replica.group().level() == levels::LATEST)
}

fn is_settled(world: &World) -> bool {
    world.board.is_settled()
}

pub(super) fn are_clients_idle(world: &World) -> bool {
    world.public.stage.busy_clients().is_empty()
}

/// Returns whether every group's outbox is empty. A group without a leader counts as not empty.
fn are_outboxes_empty(world: &World) -> bool {
    holds_at_every_leader(world, |ledger| Ok(ledger.tasks(0, 1)?.is_empty()))
}

fn have_only_disputed_refunds(world: &World) -> bool {
    holds_at_every_leader(world, |ledger| {
        for (_number, task) in ledger.tasks(0, usize::MAX)? {
            let OutboxTask::Refund { order, .. } = task else { return Ok(false) };
            if ledger.order(order)?.is_none_or(|order| order.dispute_state() == DisputeState::Undisputed) {
                return Ok(false);
            }
        }
        Ok(true)
    })
}

/// Returns false if a group has no leader.
fn holds_at_every_leader(world: &World, condition: fn(&Reader<'_>) -> Result<bool, FatalError>) -> bool {
    let leaders = world.leaders();
    let holds = |group: &GroupId| {
        leaders.get(group).is_some_and(|leader| {
            leader.replica.snapshot().and_then(|state| Ok(condition(&state.ledger()?)?)).unwrap_or(false)
        })
    };
    world.directory_view().is_some_and(|view| view.groups().keys().all(holds))
}

/// Returns the voters of every group with their replicas.
fn voters_by_group(world: &World) -> BTreeMap<GroupId, Vec<(NodeId, Replica)>> {
    let homes = world.leaders();
    let mut members: BTreeMap<GroupId, Vec<(NodeId, Replica)>> = BTreeMap::new();
    for (node, replica) in world.replicas() {
        let group = homes.get(&replica.id()).map(|at| at.replica.group().members());
        if group.is_some_and(|group| group.voters.contains(&node)) {
            members.entry(replica.id()).or_default().push((node, replica));
        }
    }
    members
}

/// Returns whether all replicas have applied every entry and confirmed that their states agree. Returns false
/// if a group has no leader.
pub(super) fn have_same_index(world: &World) -> bool {
    let members = voters_by_group(world);
    let have_homes = world
        .directory_view()
        .is_some_and(|view| view.groups().keys().all(|group| members.contains_key(group)));
    have_homes
        && members.values().all(|replicas| {
            let metrics: Vec<_> = replicas.iter().map(|(_, replica)| replica.group().metrics()).collect();
            let last = metrics.iter().map(|metrics| metrics.last_index).max();
            metrics.iter().all(|metrics| {
                let agrees =
                    matches!(metrics.standing, DivergenceStatus::Agrees { upto } if upto >= metrics.applied_index);
                Some(metrics.applied_index) == last && agrees
            })
        })
}

/// Describes each replica's progress.
fn describe_progress(world: &World) -> String {
    let reported = voters_by_group(world).into_iter().flat_map(|(group, replicas)| {
        replicas.into_iter().map(move |(node, replica)| {
            let metrics = replica.group().metrics();
            let lags = replica.group().replica_lags();
            let applied = metrics.applied_index;
            let last = metrics.last_index;
            let term = metrics.term;
            format!("group {group} on node {node}: applied {applied} of {last}, term {term}, lags {lags:?}")
        })
    });
    reported.collect::<Vec<_>>().join("; ")
}

fn have_same_catalog(world: &World) -> bool {
    catalog_difference(world).is_none()
}

/// Describes the first difference between the nodes' catalogs or directories, or an acknowledged event that
/// is missing.
fn catalog_difference(world: &World) -> Option<String> {
    let lives =
        world.sites.iter().filter_map(|(node, site)| Some((node, site.life.as_ref()?.seen.context()?)));
    let reported: Vec<_> = lives
        .map(|(node, context)| (node, describe_catalog(world, &context.copy, &context.views.current())))
        .collect();
    let Some((first, expected)) = reported.first() else { return Some("no node is running".to_owned()) };
    if let Some(unknown) = expected.iter().find(|line| line.ends_with(" None")) {
        return Some(format!("{first} lacks {unknown}"));
    }
    let (node, differing) = reported.iter().find(|(_node, here)| here != expected)?;
    let other = differing.iter().find(|line| !expected.contains(line));
    let lost = expected.iter().find(|line| !differing.contains(line));
    Some(format!("{node} has {other:?} where {first} has {lost:?}"))
}

/// Lists a node's catalog and directory, one line per item.
fn describe_catalog(world: &World, copy: &CatalogCache, view: &DirectoryView) -> Vec<String> {
    let index = copy.read();
    let mut lines: Vec<_> = index.venues_all().map(|venue| format!("{venue:?}")).collect();
    lines.extend(world.board.events().iter().map(|event| format!("{event} {:?}", index.event(*event))));
    lines.extend(view.nodes().values().map(|node| format!("{node:?}")));
    lines.extend(view.groups().values().map(|group| format!("{group:?}")));
    lines.extend(view.placements().values().map(|placement| format!("{placement:?}")));
    lines
}

/// Checks that every table of every group has the same rows on all of the group's replicas.
fn compare_states(world: &World) {
    for (group, replicas) in voters_by_group(world) {
        let mut first: Option<(NodeId, Vec<TableRow>)> = None;
        for (node, replica) in replicas {
            let rows = match read_all_rows(&replica) {
                Ok(rows) => rows,
                Err(why) => {
                    world
                        .auditor
                        .record_violation(format!("group {group} cannot be read on node {node}: {why}"));
                    continue;
                }
            };
            match &first {
                None => first = Some((node, rows)),
                Some((other, known)) => {
                    if let Some(difference) = describe_difference(known, &rows) {
                        world.auditor.record_violation(format!(
                            "the rows of group {group} differ between nodes {node} and {other} at the same entry: {difference}"
                        ));
                    }
                }
            }
            audit_replica(world, node, &replica);
        }
    }
}

pub(super) fn audit_replica(world: &World, node: NodeId, replica: &Replica) {
    let group = replica.id();
    let namespace = replica.id().table_prefix();
    let report = replica
        .group()
        .snapshot()
        .map_err(Failure::from)
        .and_then(|state| Ok(audit(&state, &namespace, &mut |_progress| {})?));
    match report {
        Ok(report) if report.is_clean() => {}
        Ok(report) => {
            let found = report.violations.join("; ");
            world
                .auditor
                .record_violation(format!("the audit of group {group} failed on node {node}: {found}"));
        }
        Err(failure) => world.auditor.record_violation(format!("group {group} cannot be audited: {failure}")),
    }
}

fn run_final_audit(world: &mut World) {
    let mut orders: Vec<Order> = Vec::new();
    for at in world.leaders().values() {
        if let Err(failure) = world.auditor.check_leader(at.node, &at.replica, at.term) {
            let group = at.replica.id();
            let node = at.node;
            world
                .auditor
                .record_violation(format!("group {group} cannot be checked on node {node}: {failure}"));
        }
        let view = at.replica.context().views.current();
        let ours =
            |performance: PerformanceId| view.group_of_venue(performance.partition()) == at.replica.id();
        for show in world.auditor.performance_specs().into_iter().filter(|show| ours(show.performance)) {
            let found = at.replica.snapshot().and_then(|state| {
                let ledger = state.ledger()?;
                let found = ledger.performance_orders(show.performance, None, usize::MAX)?;
                check_journal(world, &VenueJournal::read(&ledger, show.performance.partition())?, &found);
                Ok(found)
            });
            orders.extend(found.unwrap_or_default());
        }
    }
    for order in
        orders.iter().filter(|order| matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled))
    {
        check_confirmation_emails(world, order, 1);
    }
    world.auditor.check_money(&world.gateway.totals_by_order(), &orders);
    world.auditor.check_histories();
    note!(world.trace, "{:?}", world.auditor.counts());
}

/// Checks that each replica's sales index has exactly the rows that its ledger yields.
fn check_sales_indexes(world: &World) {
    for (node, replica) in voters_by_group(world).into_values().flatten() {
        let difference = replica
            .snapshot()
            .and_then(|state| Ok(state.sales_index()?.first_difference(&state.ledger()?)?));
        let flaw = match difference {
            Ok(None) => continue,
            Ok(Some(key)) => format!("differs from the ledger at key {}", hex(&key)),
            Err(failure) => format!("cannot be read: {failure}"),
        };
        world
            .auditor
            .record_violation(format!("the sales index of group {} on node {node} {flaw}", replica.id()));
    }
}

/// Compares the gateway with the journal, for the orders that were sold at feature level 15 or later.
fn check_journal(world: &World, journal: &VenueJournal, orders: &[Order]) {
    let gateway = world.gateway.totals_by_order();
    for order in orders {
        let paid = gateway.get(&order.id.to_string()).copied().unwrap_or_default();
        if journal.transactions_of(order.id).any(|transaction| transaction.cause == TransactionCause::Sale)
            && let Some(flaw) =
                journal.check_movements(Some(order.id), &[(Tender::Gateway, paid.captured - paid.refunded)])
        {
            world.auditor.record_violation(flaw);
        }
    }
}

/// Checks that a buyer who set a language got exactly `expected` confirmation e-mails, despite crashes and venue moves.
pub(super) fn check_confirmation_emails(world: &World, order: &Order, expected: usize) {
    let (Ok(to), false) = (order.buyer.email.parse::<EmailAddress>(), order.buyer.language.is_empty()) else {
        return;
    };
    let group = world.directory_view().map(|view| view.group_of_shard(shard_of(&to)));
    let leaders = world.leaders();
    let written = group.and_then(|group| leaders.get(&group)).map(|at| {
        let state = at.replica.snapshot()?;
        Ok::<_, Failure>(state.messages().messages_about_order(&to, order.id)?)
    });
    let is_booked = |message: &&Message| {
        matches!(message.draft.about, MessageSubject::Order { notice: OrderNotice::Booked, .. })
    };
    match written {
        Some(Ok(written)) if written.iter().filter(is_booked).count() == expected => {}
        other => world.auditor.record_violation(format!(
            "expected {expected} confirmation e-mails for {}, found {other:?}",
            order.id
        )),
    }
}

/// A row's table, key and value.
type TableRow = (String, Vec<u8>, Vec<u8>);

/// Describes the rows that only one of two replicas has: their number and the first of them.
fn describe_difference(known: &[TableRow], rows: &[TableRow]) -> Option<String> {
    let only = |these: &[TableRow], others: &[TableRow]| {
        let others: HashSet<&TableRow> = others.iter().collect();
        let mut only = these.iter().filter(|row| !others.contains(row));
        let first = only.next().map(|(table, key, value)| format!("{table} {} {}", hex(key), hex(value)));
        first.map_or_else(|| "no row".to_owned(), |first| format!("{} rows, first {first}", 1 + only.count()))
    };
    (known != rows).then(|| format!("{}, instead of {}", only(rows, known), only(known, rows)))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Reads all rows of all tables of a replica.
fn read_all_rows(replica: &Replica) -> Result<Vec<TableRow>, String> {
    let state = replica.group().snapshot().map_err(|error| error.to_string())?;
    let context = replica.context();
    let audience = Subscribers {
        revocations: std::sync::Arc::clone(&context.revocations),
        listeners: Vec::new(),
        publisher: std::sync::Arc::clone(&context.spread) as _,
    };
    // This state machine is only used to list the tables.
    let machine = GroupStateMachine::new(replica.id(), marquee_ledger::Options::default(), audience);
    let mut rows = RowCollector { state: &state, found: Vec::new() };
    machine.visit_tables(&mut rows).map_err(|error| error.format_chain())?;
    Ok(rows.found)
}

struct RowCollector<'s> {
    state: &'s ReadTransaction,
    found: Vec<TableRow>,
}

impl TableVisitor for RowCollector<'_> {
    fn table<K: Key + 'static, V: Value + 'static>(
        &mut self,
        definition: TableDefinition<'_, K, V>,
    ) -> Result<(), MachineError> {
        let name = definition.name().to_owned();
        let table = match self.state.open_table(definition) {
            Err(TableError::TableDoesNotExist(_)) => return Ok(()),
            table => table?,
        };
        for row in table.iter()? {
            let (key, value) = row?;
            let key = key.value();
            let value = value.value();
            let key = K::as_bytes(&key).as_ref().to_vec();
            let value = V::as_bytes(&value).as_ref().to_vec();
            self.found.push((name.clone(), key, value));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::plan::{Plan, PlanConstraints};
    use crate::cluster::world::Options;

    #[test]
    fn the_final_checks_wait_while_a_group_has_no_leader() {
        let plan =
            Plan { begins_earlier: false, ..Plan::new(1, PlanConstraints { nodes: Some(3), calm: true }) };
        let mut world = World::new(1, plan, Options::default()).unwrap();
        world.add_node(NodeId(1));
        let mut director = world.new_admin_client();
        world.outside.spawn(async move { _ = director.grow_cluster(3).await });
        let is_ready =
            |world: &World| is_settled(world) && are_outboxes_empty(world) && have_same_index(world);
        assert!(
            world.run_while(CONVERGENCE_TIMEOUT_MS, |world| !is_ready(world)),
            "{}",
            describe_progress(&world)
        );

        // The directory keeps its leader, so the list of groups stays known.
        let leaders = world.leaders();
        let other = leaders.values().find(|leader| leader.node != leaders[&GroupId(1)].node).unwrap().node;
        drop(leaders);
        world.crash(other, "stopped by the test");
        assert!(!are_outboxes_empty(&world), "a group without a leader may still have a refund to send");
        assert!(!have_same_index(&world), "a group without a leader cannot be compared");
    }
}
