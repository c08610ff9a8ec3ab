//! A script with thirty box offices, each behind its venue's router.
//!
//! While links lose packets and full nodes restart or lose a link, no full node may consider a connected box office down.
//! Every full node must notice a disconnected one in time, and so must that box office itself.

use std::time::Duration;

use marquee_replication::NodeId;
use marquee_replication::membership::Liveness;
use marquee_replication::transport::LinkConditions;

use super::REGIONAL_NODES;
use crate::cluster::trace::note;
use crate::cluster::world::World;

const BOX_OFFICES: u64 = 30;
/// The time within which both sides of a cut link consider each other down: a second of silence, the suspicion timeout
/// of 33 members, and a margin for a full node that learns of the suspicion from another.
const NOTICE_MS_MAX: u64 = 4_500;
const CHECK_INTERVAL_MS: u64 = 20;

/// Runs the script. The seed decides the delays, the packet loss and the nodes that fail.
pub(in crate::cluster) fn keep_chain_connected(world: &mut World) -> Option<()> {
    join_nodes(world)?;
    let link = LinkConditions {
        delay: Duration::from_millis(world.dice.between(2, 25)),
        jitter: Duration::from_millis(world.dice.between(1, 10)),
        loss_per_mille: world.dice.between(0, 30) as u16,
        ..LinkConditions::default()
    };
    world.network.change_conditions(|conditions| conditions.set_all(link));
    let full_node = *world.dice.pick(&REGIONAL_NODES)?;
    let offices: Vec<NodeId> = box_offices().collect();
    let office = *world.dice.pick(&offices)?;

    note!(world.trace, "{office} reaches only two of the full nodes");
    world.cut_links(vec![(office, full_node), (full_node, office)], 6_000);
    watch(world, 6_000, None)?;

    note!(world.trace, "{full_node} restarts");
    world.crash(full_node, "restart");
    world.sites.get_mut(&full_node)?.back_at_ms = Some(world.now_ms + world.dice.between(100, 4_000));
    watch(world, 8_000, None)?;

    note!(world.trace, "{office} is disconnected");
    let links = REGIONAL_NODES.into_iter().flat_map(|node| [(node, office), (office, node)]);
    world.cut_links(links.collect(), NOTICE_MS_MAX + CHECK_INTERVAL_MS);
    watch(world, NOTICE_MS_MAX, Some(office))?;
    for node in REGIONAL_NODES {
        let seen = [liveness(world, node, office), liveness(world, office, node)];
        if seen != [Some(Liveness::Down); 2] {
            world
                .auditor
                .record_violation(format!("{node} and the disconnected {office} see each other as {seen:?}"));
        }
    }
    watch(world, 2_000, Some(office))?;
    watch(world, 2_000, None)?;
    wait_until_connected(world)
}

fn box_offices() -> impl Iterator<Item = NodeId> {
    (1..=BOX_OFFICES).map(|number| NodeId(REGIONAL_NODES.len() as u64 + number))
}

fn liveness(world: &World, observer: NodeId, peer: NodeId) -> Option<Liveness> {
    world.sites.get(&observer)?.life.as_ref()?.seen.liveness_of(peer)
}

fn join_nodes(world: &mut World) -> Option<()> {
    world.has_offices = true;
    world.add_node(NodeId(1));
    let mut admin = world.new_admin_client();
    world.wait_for(async move {
        admin.grow_cluster(REGIONAL_NODES.len() as u64).await?;
        for _office in box_offices() {
            admin.join_confined_office().await?;
        }
        admin.visitor.public.stage.mark_idle(&admin.visitor.name);
        Some(())
    })?;
    wait_until_connected(world)
}

fn wait_until_connected(world: &mut World) -> Option<()> {
    world.wait_until("full nodes and box offices see each other", |world| {
        let is_connected = |node, office| {
            [liveness(world, node, office), liveness(world, office, node)] == [Some(Liveness::Alive); 2]
        };
        REGIONAL_NODES.into_iter().all(|node| box_offices().all(|office| is_connected(node, office)))
    })
}

/// Advances time, and fails if a full node considers a box office down that is not `disconnected`.
fn watch(world: &mut World, for_ms: u64, disconnected: Option<NodeId>) -> Option<()> {
    let until_ms = world.now_ms + for_ms;
    while world.now_ms < until_ms {
        world.run_until(until_ms.min(world.now_ms + CHECK_INTERVAL_MS));
        for node in REGIONAL_NODES {
            let is_down = |office: &NodeId| liveness(world, node, *office) == Some(Liveness::Down);
            if let Some(office) = box_offices().filter(is_down).find(|office| Some(*office) != disconnected) {
                world.auditor.record_violation(format!("{node} considers the connected {office} down"));
            }
        }
        if !world.auditor.violations().is_empty() {
            return None;
        }
    }
    Some(())
}
