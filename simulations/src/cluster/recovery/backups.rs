//! Backups, restores and `recover`, in memory and on simulated disks.
//!
//! The production code selects the snapshots, reads and writes the rows, resolves venue moves and builds the
//! rollback entry. A peer's rows are read directly, without the network.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use anyhow::ensure;
use bytes::Bytes;
use marquee_cluster::context::NodeContext;
use marquee_cluster::placement::check::{ACCOUNT_SAMPLE_SIZE, GroupHoldings, check_placements};
use marquee_ledger::FatalError;
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::store::read::Reader;
use marquee_replication::testing::{PowerSupply, SimulatedDisk};
use marquee_replication::{BackupHeader, GroupId, NodeId, Restoration, StoreOptions, SurvivingNode};
use marquee_server::backup::group_copy::CopyInfo;
use marquee_server::backup::selection::{Selector, SnapshotOpener};
use marquee_server::backup::{restore, selection};
use marquee_state::rollback;
use parking_lot::Mutex;

use crate::cluster::sim_node::node_name;
use crate::cluster::trace::note;
use crate::cluster::world::{DiskContents, World};

/// Interval and number of checks whether a replica has caught up with its leader.
const CATCH_UP_INTERVAL: Duration = Duration::from_millis(20);
const CATCH_UP_CHECKS: u32 = 50;

/// The backups that reported no stale, missing or misplaced data, in the order in which they finished.
pub(super) type Backups = Arc<Mutex<Vec<Backup>>>;

/// A backup of the whole cluster.
#[derive(Clone)]
pub(super) struct Backup {
    /// The node that took the backup, which is also the one to restore.
    pub(super) node: NodeId,
    /// Simulated time of the start. The backup must contain everything that was acknowledged earlier.
    pub(super) began_ms: u64,
    groups: BTreeMap<GroupId, Arc<GroupRows>>,
}

struct GroupRows {
    info: CopyInfo,
    header: BackupHeader,
    chunks: Vec<Bytes>,
}

#[derive(Clone)]
struct SimulatedOpener {
    nodes: BTreeMap<NodeId, Weak<NodeContext>>,
    /// Injects a bug: the copies in this backup pass for current ones.
    stale: Option<Backup>,
}

/// Starts a backup on a node, unless that is down. `stale` injects a bug; see [`SimulatedOpener::stale`].
pub(super) fn start_backup(world: &World, node: NodeId, stale: Option<Backup>, done: &Backups) -> Option<()> {
    let life = world.sites.get(&node)?.life.as_ref().filter(|life| life.seen.is_open())?;
    let nodes = world
        .sites
        .iter()
        .filter_map(|(node, site)| Some((*node, Arc::downgrade(site.life.as_ref()?.seen.context()?))))
        .collect();
    let context = Arc::clone(life.seen.context()?);
    let selector = Selector { node, context, opener: SimulatedOpener { nodes, stale } };
    let began_ms = world.now_ms;
    let done = Arc::clone(done);
    let trace = world.trace.clone();
    life.spawn(async move {
        let selection::Selection { copies, stale, groups, problems } = selector.select().await;
        let indexes: Vec<_> = copies.iter().map(|(group, rows)| (group.0, rows.info.index)).collect();
        note!(trace, "backup from {began_ms} on {node}: {indexes:?}, stale {stale:?}, problems {problems:?}");
        if stale.is_empty() && problems.is_empty() && groups.iter().all(|group| copies.contains_key(group)) {
            done.lock().push(Backup { node, began_ms, groups: copies });
        }
    });
    Some(())
}

impl SnapshotOpener for SimulatedOpener {
    type Snapshot = Arc<GroupRows>;

    async fn open(&self, node: NodeId, group: GroupId, min_index: u64) -> Option<Arc<GroupRows>> {
        if let Some(stale) = &self.stale {
            return stale.groups.get(&group).cloned();
        }
        for _check in 0..CATCH_UP_CHECKS {
            if self.applied_index(node, group)? >= min_index {
                return self.read_rows(node, group).filter(|rows| rows.info.index >= min_index).map(Arc::new);
            }
            tokio::time::sleep(CATCH_UP_INTERVAL).await;
        }
        None
    }

    fn info(snapshot: &Arc<GroupRows>) -> &CopyInfo {
        &snapshot.info
    }
}

impl SimulatedOpener {
    fn applied_index(&self, node: NodeId, group: GroupId) -> Option<u64> {
        Some(self.nodes.get(&node)?.upgrade()?.replica(group)?.group().metrics().applied_index)
    }

    fn read_rows(&self, node: NodeId, group: GroupId) -> Option<GroupRows> {
        let replica = self.nodes.get(&node)?.upgrade()?.replica(group)?;
        let state = replica.group().snapshot().ok()?;
        let mut reader = replica.group().back_up(&state).ok()??;
        let mut chunks = Vec::new();
        while let Some(chunk) = reader.next_chunk(&state).ok()? {
            chunks.push(chunk);
        }
        let header = reader.header().clone();
        let holdings = GroupHoldings::read(&state, group, ACCOUNT_SAMPLE_SIZE).ok()?;
        let info = CopyInfo { index: header.index, last_entry_ms: header.now_ms, holdings };
        Some(GroupRows { info, header, chunks })
    }
}

impl Backup {
    /// Injects a bug: takes the groups that have gained a venue since the `earlier` backup from that backup.
    pub(super) fn mix_with(&mut self, earlier: &Self) {
        for (group, rows) in &mut self.groups {
            let Some(old) = earlier.groups.get(group) else { continue };
            if rows.info.holdings.venues.keys().any(|venue| !old.info.holdings.venues.contains_key(venue)) {
                *rows = Arc::clone(old);
            }
        }
    }

    /// Passes a group's ledger and the time of its last entry to `read`.
    pub(super) fn read_ledger(
        &self,
        group: GroupId,
        read: impl FnOnce(&Reader<'_>, u64) -> Result<(), FatalError>,
    ) -> anyhow::Result<()> {
        let rows = &self.groups[&group];
        edit_disks(&mut DiskContents::default(), self.node, |log, state, options| {
            let restoration = Restoration::begin_with(log, state, options)?;
            self.restore_rows(&restoration, group)?;
            let state = restoration.snapshot()?;
            Ok(read(&Reader::open(&state, &group.table_prefix())?, rows.info.last_entry_ms)?)
        })
    }

    fn restore_rows(&self, restoration: &Restoration, group: GroupId) -> anyhow::Result<()> {
        let rows = &self.groups[&group];
        let mut restored = restoration.restore_group(rows.header.clone(), restore::new_machine(group))?;
        for chunk in &rows.chunks {
            restored.write_chunk(chunk.clone())?;
        }
        restored.finish(self.node, 0)?;
        Ok(())
    }

    /// Restores the backup onto new disks, and returns them with the number of venue moves that were resolved.
    /// `skips_checks` injects a bug.
    pub(super) fn restore(&self, now_ms: u64, skips_checks: bool) -> anyhow::Result<(DiskContents, usize)> {
        let mut disks = DiskContents::default();
        let mut resolved = 0;
        edit_disks(&mut disks, self.node, |log, state, options| {
            let restoration = Restoration::begin_with(log, state, options)?;
            for group in self.groups.keys() {
                self.restore_rows(&restoration, *group)?;
            }
            if !skips_checks {
                resolved = restore::resolve_restored_moves(&restoration, &self.groups)?.len();
                let problems =
                    check_placements(&restore::read_holdings(&restoration, &self.groups, usize::MAX)?);
                ensure!(problems.is_empty(), "the groups do not fit together: {problems:?}");
            }
            for group in self.groups.keys() {
                let restored = restoration.open_group(*group, restore::new_machine(*group))?;
                let mut entry = rollback::log_entry(*group, RollbackCause::Restore, restored.level(), now_ms);
                restored.finish(self.node, now_ms)?;
                if *group == marquee_state::directory::DIRECTORY_GROUP {
                    let is_restored = |group| self.groups.contains_key(&group);
                    restore::adopt_box_offices(&restoration, &is_restored, self.node, &mut entry)?;
                }
                restoration.append_entry(*group, &entry)?;
            }
            Ok(())
        })?;
        Ok((disks, resolved))
    }
}

/// Makes a stopped node the only voter of its groups, like `marquee cluster recover`.
pub(super) fn recover(disks: &mut DiskContents, node: NodeId, now_ms: u64) -> anyhow::Result<()> {
    edit_disks(disks, node, |log, state, options| {
        let survivor = SurvivingNode::open_with(log, state, options, node)?;
        for group in &survivor.stranded_groups()? {
            let entry = |level| rollback::log_entry(group.group, RollbackCause::Recovery, level, now_ms);
            survivor.force_sole_voter_and_append(group, entry)?;
        }
        Ok(())
    })
}

/// Runs `edit` on the log and the state of a stopped node. It must close both before it returns.
fn edit_disks(
    disks: &mut DiskContents,
    node: NodeId,
    edit: impl FnOnce(SimulatedDisk, SimulatedDisk, &StoreOptions) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let power = PowerSupply::default();
    let log = SimulatedDisk::new(std::mem::take(&mut disks.log), &power);
    let state = SimulatedDisk::new(std::mem::take(&mut disks.state), &power);
    edit(log.clone(), state.clone(), &StoreOptions::new(node_name(node)))?;
    disks.log = log.content();
    disks.state = state.content();
    Ok(())
}
