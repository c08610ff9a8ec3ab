//! Scripts for power cuts, corruption and outdated disks.

use marquee_ledger::command::{AreaRequest, Selection};
use marquee_ledger::{Command, Request};

use super::steps::{Admission, FIRST_NODE, FOLLOWER, GROUP, LEADER};
use crate::cluster::customers::hold_request;
use crate::cluster::frontend::ClientRequest;
use crate::cluster::situation::Situation;
use crate::cluster::world::World;

/// All nodes lose power while a sale is only in their logs.
pub(super) fn cut_power_after_sale(world: &mut World) -> Option<()> {
    begin_without_bugs(world)?;
    // From the next start on, only the logs are synced.
    world.plan.sync_interval *= 60;
    world.cut_power(0);
    world.wait_until_ready()?;
    world.buy(Admission::Free, 0)?;
    world.cut_power(0);
    if world.options.sabotage.log_unsynced {
        // Otherwise, the auditor may stop at a reused log index before it looks for the sale.
        world.auditor.record_rollback();
    }
    world.wait_until_ready()?;
    world.end_script()
}

/// All nodes lose power after their feeds were synced, so the feeds have records but may lack later versions.
pub(super) fn cut_power_after_feed_sync(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let synced_pages = |world: &World| Some(world.node(FOLLOWER)?.disks.feed.last_synced_pages());
    let before = synced_pages(world);
    world.wait_until("the feed is synced", |world| synced_pages(world) != before)?;
    world.cut_power(0);
    world.reach(Situation::UnchangedRecordRepublished)?;
    world.end_script()
}

/// A follower applies a hold that has no idempotency key, syncs its state and restarts.
pub(super) fn replay_log(world: &mut World) -> Option<()> {
    begin_without_bugs(world)?;
    world.cut_power(0);
    world.wait_until_ready()?;
    world.wait_for_preferred_leader()?;
    // The bug `progress_unwritten` affects every third entry.
    while world.metrics(LEADER)?.last_index % 3 != 2 {
        world.send(&ClientRequest::Touch(GROUP))?;
    }
    let show = world.performance(Admission::Paid)?;
    let secret = world.dice.next_u128();
    world.auditor.record_request(secret, show.performance, 1, true);
    let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 1 }]);
    let command = Command::Hold(hold_request(&show, secret, selection));
    world.send_to(LEADER, ClientRequest::Ledger(Request { key: None, command }))?;
    let index = world.metrics(LEADER)?.applied_index;
    world.wait_until("the follower has synced the hold", |world| {
        world.metrics(FOLLOWER).is_some_and(|metrics| metrics.durable_index >= index)
    })?;
    world.restart(FOLLOWER)?;
    world.end_script()
}

/// Bits of database keys flip while a follower is down.
pub(super) fn flip_keys(world: &mut World) -> Option<()> {
    world.plan.keys_rot = true;
    world.begin_script()?;
    world.buy(Admission::Free, 0)?;
    world.wait_for_state_sync(FOLLOWER)?;
    world.restart(FOLLOWER)?;
    world.end_script()
}

/// A node starts with the disks of its previous run.
pub(super) fn restart_with_outdated_disks(world: &mut World) -> Option<()> {
    world.begin_script()?;
    world.restart(FOLLOWER)?;
    let peers_met = |world: &World| {
        world.node(FOLLOWER).map_or(0, |node| node.seen.known_nodes().len().saturating_sub(1))
    };
    world.wait_until("both peers know of the restart", |world| {
        peers_met(world) == 2 && world.sites[&FOLLOWER].outdated_disks().is_some()
    })?;
    let disks = world.sites[&FOLLOWER].outdated_disks()?.clone();
    world.restart_with_disks(FOLLOWER, disks, 0);
    world.wait_until("the outdated node contacts a peer", |world| {
        world.sites[&FOLLOWER].is_given_up || peers_met(world) > 0
    })?;
    if !Situation::OutdatedDisksRejected.is_reached() {
        world.auditor.record_violation("a node with outdated disks was not rejected".to_owned());
    }
    world.end_script()
}

/// Corruption destroys the first node. After its replacement, all nodes lose power and their copies of the directory.
pub(super) fn lose_first_node(world: &mut World) -> Option<()> {
    world.begin_script()?;
    world.buy(Admission::Free, 0)?;
    world.stop(FIRST_NODE)?;
    let host = world.sites.get_mut(&FIRST_NODE)?;
    host.is_rotten = true;
    host.content.log.get_mut(4_096..)?.fill(0x55);
    world.schedule_restart(FIRST_NODE, 0);
    world.reach(Situation::CorruptionStopsNode)?;
    world.wait_until_ready()?;
    world.cut_power(0);
    world.sites.values_mut().for_each(|host| host.content.feed.clear());
    world.end_script()
}

/// Begins a script whose injected bugs would stop the setup. They take effect when a node restarts.
fn begin_without_bugs(world: &mut World) -> Option<()> {
    let bugs = std::mem::take(&mut world.options.sabotage);
    world.begin_script()?;
    [FIRST_NODE, LEADER, FOLLOWER].into_iter().try_for_each(|node| world.wait_for_state_sync(node))?;
    world.options.sabotage = bugs;
    Some(())
}
