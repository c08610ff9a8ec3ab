//! The operator's commands to the controller, and the audit of its decisions.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::placement::self_repair::{
    RepairMessage, RepairReportQuery, pin_manual_changes, set_paused,
};
use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::replica::Failure;
use marquee_replication::GroupId;
use marquee_state::directory::{Command, DIRECTORY_GROUP, DirectoryView, NodeStatus, SHARD_COUNT};

use super::accounts::MOVABLE_SHARDS;
use super::{AUDIT_INTERVAL_MS, Scenario};
use crate::cluster::trace::note;
use crate::cluster::world::{REPLICAS_MIN, World};

/// The number of decisions that a violation lists.
const DECISIONS_SHOWN: usize = 8;

#[derive(Default)]
pub(super) struct ControllerAudit {
    /// The directory at `index`, the latest entry that was read at a leader.
    pub(super) view: DirectoryView,
    index: u64,
    /// Newest first.
    decisions: Vec<String>,
    pub(super) waits: Vec<String>,
    /// An index of the directory's log that includes the acknowledged pause, until the operator asks to resume.
    paused_from: Option<u64>,
    /// For each group, the first index at which it was seen with enough voters.
    redundant_from: BTreeMap<GroupId, u64>,
}

impl ControllerAudit {
    /// Describes the assignments and the latest decisions. Every move changes the result.
    pub(super) fn layout(&self) -> Vec<String> {
        let shards = self.view.shards();
        let mut lines = vec![format!("shard epoch {}, moving {:?}", shards.epoch, shards.moving)];
        lines.extend(self.view.groups().values().map(|group| format!("{group:?}")));
        lines.extend(self.view.placements().values().map(|placement| format!("{placement:?}")));
        lines.extend(self.decisions.iter().take(DECISIONS_SHOWN).cloned());
        lines
    }

    pub(super) fn describe(&self) -> Vec<String> {
        let Self { index, paused_from, waits, .. } = self;
        let mut lines =
            vec![format!("directory at entry {index}, paused from {paused_from:?}, waiting for {waits:?}")];
        lines.extend(self.layout());
        lines
    }
}

impl Scenario {
    /// Pins most shards, again after each join, because moving all of them would dominate a run's CPU time.
    pub(super) async fn keep_shards_pinned(self: Arc<Self>) {
        let mut pinned_for = 1;
        loop {
            tokio::time::sleep(Duration::from_millis(AUDIT_INTERVAL_MS)).await;
            let groups = self.controller.lock().view.groups().len();
            if groups <= pinned_for {
                continue;
            }
            let pinning = self.request(|node| async move {
                let view = node.context().views.current();
                let commands = pin_commands(&view);
                pin_manual_changes(&node.replica, &commands).await.map(|()| view.groups().len())
            });
            pinned_for = pinning.await;
        }
    }

    /// Pauses the controller. Pauses must not overlap.
    pub(super) async fn pause_controller(self: Arc<Self>) {
        self.submit_pause(true).await;
        let status = self.request(|node| async move {
            node.context().confirmed_group_status(DIRECTORY_GROUP).await.ok_or(Failure::OutcomeUnknown)
        });
        let index = status.await.log_index;
        self.controller.lock().paused_from = Some(index);
        self.reach("paused");
    }

    pub(super) async fn resume_controller(self: Arc<Self>) {
        self.controller.lock().paused_from = None;
        self.submit_pause(false).await;
    }

    pub(super) async fn submit_pause(&self, is_paused: bool) {
        self.request(move |node| async move { set_paused(&node.replica, is_paused).await }).await;
        note!(self.clients.trace, "operator: self-repair is paused: {is_paused}");
    }

    /// Checks Raft's own membership: a group that has had enough voters never has fewer. No node is banned.
    pub(super) fn audit_voters(&self, world: &World) {
        let mut audit = self.controller.lock();
        for (group, leader) in world.leaders() {
            let view = leader.replica.context().views.current();
            // The operator of this scenario removes no node.
            if let Some(node) = view.nodes().values().find(|node| node.status == NodeStatus::Removed) {
                self.fail(format!("{} was removed from the cluster without an operator", node.id));
            }
            let members = leader.replica.group().members();
            let index = *leader.replica.group().watch_applied_index().borrow();
            if members.voters.len() >= REPLICAS_MIN {
                audit.redundant_from.entry(group).or_insert(index);
            } else if audit.redundant_from.get(&group).is_some_and(|from| *from < index) {
                self.fail(format!(
                    "{group} lost a voter before it had a replacement: {members:?} at entry {index} on {}",
                    leader.node
                ));
            }
        }
    }

    /// Reads the directory and the controller's record from one snapshot, and checks the changes since the last one.
    pub(super) fn audit_directory(&self, world: &World) -> Result<(), Failure> {
        let Some(leader) = world.leaders().remove(&DIRECTORY_GROUP) else { return Ok(()) };
        let state = leader.replica.snapshot()?;
        let mut audit = self.controller.lock();
        let index = *leader.replica.group().watch_applied_index().borrow();
        if index < audit.index {
            return Ok(());
        }
        let records = state.directory().all_as_changes()?;
        let view = records.iter().fold(DirectoryView::default(), |view, record| view.with_change(record));
        let report = RepairReportQuery.read(&leader.replica, &state)?;
        let decisions = self.record_messages(&report.decisions(&view));
        let new: Vec<&String> =
            decisions.iter().take_while(|decision| Some(*decision) != audit.decisions.first()).collect();
        for decision in new.iter().rev() {
            note!(self.clients.trace, "controller: {decision}");
        }
        let has_acted = !new.is_empty() || view.shards().epoch != audit.view.shards().epoch;
        if has_acted && audit.paused_from.is_some_and(|from| from <= audit.index) {
            self.fail(format!(
                "the controller acted while it was paused, after entry {}: {new:?}",
                audit.index
            ));
        }
        let has_moved =
            |shard: u32| view.shards().arrivals.get(&shard) > audit.view.shards().arrivals.get(&shard);
        if self.accounts.lock().iter().any(|(_email, id)| has_moved(id.partition())) {
            self.reach("accounts-moved");
        }
        audit.waits = self.record_messages(&report.waits(&view));
        audit.view = view;
        audit.index = index;
        audit.decisions = decisions;
        Ok(())
    }

    /// Records each message's code as a situation, and returns the messages as text.
    fn record_messages(&self, messages: &[RepairMessage]) -> Vec<String> {
        let mut lines = Vec::new();
        for message in messages {
            let code = message.key.trim_start_matches("repair-");
            self.reach(code);
            let time = message.at_ms.map(|at_ms| format!(" at {at_ms}")).unwrap_or_default();
            lines.push(format!("{code} {:?}{time}", message.arguments));
        }
        lines
    }
}

fn pin_commands(view: &DirectoryView) -> Vec<Command> {
    let pinned = (0..SHARD_COUNT).filter(|shard| !MOVABLE_SHARDS.contains(shard));
    pinned.map(|shard| Command::BeginShardMove { shard, to: view.group_of_shard(shard) }).collect()
}
