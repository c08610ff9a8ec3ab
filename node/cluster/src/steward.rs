//! Sees to it that groups have their replicas where they should be, and their homes.
//!
//! Each home looks after its own group: it makes the members those that the directory names, and hands over to the
//! preferred node when that is back and has caught up. It raises the group to later [rules](marquee_state::levels) once every
//! node that has or may get a replica knows them. The directory's home looks after all: it names more replicas while
//! there are too few, and others in place of nodes that were removed. Decisions are commands of the directory's log, so
//! two stewards that both think they are home do no harm.
//!
//! A change of members waits until the newcomers have caught up. It is given up when one of them is gone, or when the
//! directory names others: else a node that is lost on its way in would hold up who comes in its place.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use marquee_ledger::Limits;
use marquee_replication::NodeId;
use marquee_state::directory::{Command, DIRECTORY, GroupKind, GroupRecord, NodeStatus, View};
use tokio::sync::watch;
use tokio::time::Instant;

use super::net::Presence;
use crate::replica::{Failure, Replica};
use crate::workers::Worker;

/// How often everything is looked at, whatever happens in between.
const ROUND: Duration = Duration::from_millis(500);
/// How long the preferred node must have been there before it is handed its group back.
const BACK_FOR: Duration = Duration::from_secs(2);
/// How long a change of members may take.
const CHANGE_MAX: Duration = Duration::from_secs(60);
/// A replica that is no more entries behind is near enough to become home.
const LAG_MAX: u64 = 64;

/// Looks after a group whenever this node is its home. Runs until it is dropped.
pub async fn look_after(peers: Arc<dyn Presence>, replica: Replica, replicas_wanted: usize) {
    // Each at its own pace: the directory's own members may wait for a node in whose place another one is to be named.
    let naming = name_replicas(&*peers, &replica, replicas_wanted);
    let worker = replica.worker("membership");
    let own = worker.run(|| {
        Steward { peers: Arc::clone(&peers), replica: replica.clone(), back_since: None }
            .look_after_own(&worker)
    });
    tokio::join!(naming, own);
}

/// Waits until it is time to look at everything again; `false` when nobody tells of changes any more.
async fn next_look(changes: &mut watch::Receiver<u64>) -> bool {
    tokio::select! {
        changed = changes.changed() => changed.is_ok(),
        () = tokio::time::sleep(ROUND) => true,
    }
}

/// At the directory's home: names replicas for groups that have too few, or some on nodes that were removed.
async fn name_replicas(peers: &dyn Presence, replica: &Replica, wanted: usize) {
    if replica.id() != DIRECTORY {
        return;
    }
    let worker = replica.worker("replica-placement");
    let place = || async {
        let mut changes = replica.context().views.changes();
        loop {
            worker.leader_round(place_replicas(peers, replica, wanted)).await;
            if !next_look(&mut changes).await {
                return;
            }
        }
    };
    worker.run(place).await;
}

async fn place_replicas(peers: &dyn Presence, replica: &Replica, wanted: usize) {
    let view = replica.context().views.now();
    // A former leader's commands would be forwarded, and its view of the nodes may be outdated.
    for group in view.groups().values().filter(|_group| replica.is_home()) {
        let Some(replicas) = better_replicas(group, &view, wanted, &|node| keeps_up(peers, replica, node))
        else {
            continue;
        };
        let command = Command::SetReplicas { group: group.id, replicas: replicas.clone() };
        match replica.directory(None, command).await {
            Ok(Ok(_done)) => tracing::info!(group = %group.id, ?replicas, "a group gets other replicas"),
            Ok(Err(refusal)) => tracing::warn!(group = %group.id, %refusal, "replicas are not named"),
            Err(failure) => tracing::debug!(group = %group.id, %failure, "replicas are named later"),
        }
    }
}

/// Whether a node answers and can apply what this group's home writes.
fn keeps_up(peers: &dyn Presence, replica: &Replica, node: NodeId) -> bool {
    peers.is_alive(node) && peers.level_of(node).is_some_and(|known| known >= replica.group().level())
}

struct Steward {
    peers: Arc<dyn Presence>,
    replica: Replica,
    /// Since when who should be home has been there without a break.
    back_since: Option<(NodeId, Instant)>,
}

impl Steward {
    async fn look_after_own(mut self, worker: &Worker) {
        let mut changes = self.replica.context().views.changes();
        loop {
            worker.leader_round(self.round()).await;
            if !next_look(&mut changes).await {
                return;
            }
        }
    }

    async fn round(&mut self) {
        let view = self.replica.context().views.now();
        match self.raise(&view).await {
            Ok(()) => {
                if let Some(group) = view.groups().get(&self.replica.id()) {
                    self.set_members(group).await;
                    self.hand_over(group, &view).await;
                }
            }
            // Others join when the group goes by the rules that it will have.
            Err(failure) => {
                tracing::debug!(group = %self.replica.id(), %failure, "a group is raised later");
            }
        }
    }

    /// Raises the group to the rules that this node knows, if all others know them as well: those that have a replica, and
    /// those that may get one.
    async fn raise(&self, view: &View) -> Result<(), Failure> {
        let (replica, level) = (&self.replica, self.replica.level_max());
        if replica.group().level() >= level {
            return Ok(());
        }
        let members = replica.group().members();
        let named = view.groups().get(&replica.id()).map(|group| group.replicas.clone()).unwrap_or_default();
        let there = view.members().map(|node| node.id).filter(|node| self.peers.is_alive(*node));
        let mut concerned = members.voters.into_iter().chain(members.learners).chain(named).chain(there);
        if !concerned.all(|node| self.peers.level_of(node).is_some_and(|known| known >= level)) {
            return Ok(());
        }
        // A cluster's limits are those that its first group began with.
        let limits = match replica.id() {
            DIRECTORY => replica.first_limits(),
            _later => {
                let first = replica.status_of(DIRECTORY).await?;
                let limits = first.limits.ok_or(Failure::TooNew { group: DIRECTORY, level: first.level })?;
                Limits { ahead_ms: 0, ..limits }
            }
        };
        replica.raise(limits).await
    }

    /// Makes the group's members those that the directory names.
    async fn set_members(&self, record: &GroupRecord) {
        let id = self.replica.id();
        let group = self.replica.group();
        let wanted = members_of(record, self.peers.own());
        let members = group.members();
        let is_done = !members.is_changing && (&members.voters, &members.learners) == (&wanted.0, &wanted.1);
        if is_done || wanted.0.is_empty() {
            return;
        }
        // A node that is not there yet would hold up the others, and one of an earlier version cannot join them.
        if !self.are_there(&wanted) {
            return;
        }
        let (voters, learners) = wanted.clone();
        tracing::info!(group = %id, ?voters, ?learners, "a group gets other members");
        tokio::select! {
            biased;
            changed = tokio::time::timeout(CHANGE_MAX, group.set_members(voters, learners)) => match changed {
                Ok(Ok(())) => {}
                Ok(Err(error)) => tracing::warn!(group = %id, %error, "members are changed later"),
                Err(_elapsed) => tracing::warn!(group = %id, "a change of members takes too long"),
            },
            () = self.overtaken(&wanted) => {
                tracing::info!(group = %id, "a change of members is given up: a newcomer is gone, or others are named");
            }
        }
    }

    /// Whether all of these answer, or vote already.
    fn are_there(&self, (voters, learners): &(BTreeSet<NodeId>, BTreeSet<NodeId>)) -> bool {
        let members = self.replica.group().members();
        let is_there =
            |node: &NodeId| keeps_up(&*self.peers, &self.replica, *node) || members.voters.contains(node);
        voters.iter().chain(learners).all(is_there)
    }

    /// Waits until the directory names other members than these, or one of them is gone before it votes.
    async fn overtaken(&self, wanted: &(BTreeSet<NodeId>, BTreeSet<NodeId>)) {
        let views = &self.replica.context().views;
        let mut changes = views.changes();
        while next_look(&mut changes).await {
            let view = views.now();
            let record = view.groups().get(&self.replica.id());
            if record.is_none_or(|record| members_of(record, self.peers.own()) != *wanted)
                || !self.are_there(wanted)
            {
                return;
            }
        }
    }

    /// Hands the group over to who should be home.
    async fn hand_over(&mut self, record: &GroupRecord, view: &View) {
        let own = self.peers.own();
        let group = self.replica.group();
        let target = self.rightful(record, view).filter(|target| *target != own);
        let is_near = |target: &NodeId| group.lags().get(target).is_some_and(|lag| *lag <= LAG_MAX);
        let target = target.filter(|target| group.members().voters.contains(target)).filter(is_near);
        let Some(target) = target else {
            self.back_since = None;
            return;
        };
        match self.back_since {
            Some((node, since)) if node == target && since.elapsed() >= BACK_FOR => {}
            Some((node, _since)) if node == target => return,
            Some(_) | None => {
                self.back_since = Some((target, Instant::now()));
                return;
            }
        }
        self.back_since = None;
        let id = self.replica.id();
        match group.hand_over(target).await {
            Ok(()) => tracing::info!(group = %id, %target, "a group was handed over"),
            Err(error) => tracing::debug!(group = %id, %error, "a group is handed over later"),
        }
    }

    /// Who should be home: the preferred node, or while that is away or drained the next replica that is neither; of a solo
    /// group the preferred node whatever it does.
    fn rightful(&self, record: &GroupRecord, view: &View) -> Option<NodeId> {
        let fit = |node: &NodeId| {
            self.peers.is_alive(*node)
                && view.nodes().get(node).is_some_and(|node| node.status == NodeStatus::Active)
        };
        let own = self.peers.own();
        if record.kind == GroupKind::Solo || fit(&record.preferred) {
            return Some(record.preferred);
        }
        // Who is home stays it, unless it is to be drained, or to hold the group no more.
        if fit(&own) && record.replicas.contains(&own) {
            return None;
        }
        tracing::trace!(target: "probe", removed_leader_without_preferred_node = fit(&own));
        record.replicas.iter().copied().find(|node| *node != own && fit(node))
    }
}

/// The voters and the learners that a group's home makes the members, for it to have the replicas that the directory names.
fn members_of(record: &GroupRecord, home: NodeId) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
    let mut wanted: BTreeSet<NodeId> = record.replicas.iter().copied().collect();
    match record.kind {
        GroupKind::Shared => {
            // A home that is to leave goes on until it has handed over, which it can to voters only.
            if !wanted.is_empty() {
                wanted.insert(home);
            }
            (wanted, BTreeSet::new())
        }
        GroupKind::Solo => {
            wanted.remove(&record.preferred);
            (BTreeSet::from([record.preferred]), wanted)
        }
    }
}

/// Better replicas for a group, if there are any: as many as wanted, none on removed nodes, in as many zones and regions
/// as there are, the preferred node first.
pub(super) fn better_replicas(
    group: &GroupRecord,
    view: &View,
    wanted: usize,
    is_alive: &dyn Fn(NodeId) -> bool,
) -> Option<Vec<NodeId>> {
    let status = |node: &NodeId| view.nodes().get(node).map(|node| node.status);
    let mut kept: Vec<NodeId> = group.replicas.clone();
    // Nobody else is ever home of a solo group: its replicas are copies of what that node had.
    let is_lasting = |node: &NodeId| group.kind == GroupKind::Solo && *node == group.preferred;
    kept.retain(|node| {
        is_lasting(node) || matches!(status(node), Some(NodeStatus::Active | NodeStatus::Draining))
    });
    // The news of a confined box office are told by its copies.
    let wanted = if view.office_of(group.id).is_some() { wanted.max(2) } else { wanted };
    let retained = kept.len();
    let place = |node: NodeId| {
        view.nodes().get(&node).map(|node| (node.facts.region.clone(), node.facts.zone.clone()))
    };
    while kept.len() < wanted {
        let regions: BTreeSet<_> =
            kept.iter().filter_map(|node| place(*node)).map(|(region, _)| region).collect();
        let places: BTreeSet<_> = kept.iter().filter_map(|node| place(*node)).collect();
        let load =
            |node: NodeId| view.groups().values().filter(|group| group.replicas.contains(&node)).count();
        let candidates = view.nodes().values().filter(|node| {
            node.status == NodeStatus::Active
                && !kept.contains(&node.id)
                && is_alive(node.id)
                && view.may_hold(node.id, group.id)
        });
        // A box office last, since its line may be cut; else another region first, then another zone, then whoever has the
        // fewest replicas.
        let best = candidates.min_by_key(|node| {
            let at = (node.facts.region.clone(), node.facts.zone.clone());
            (
                view.is_box_office(node.id),
                regions.contains(&at.0),
                places.contains(&at),
                load(node.id),
                node.id,
            )
        });
        match best {
            Some(node) => kept.push(node.id),
            None => break,
        }
    }
    // An even number of voters survives no more losses than one less: the last newcomer waits for another.
    let is_shared = group.kind == GroupKind::Shared;
    if is_shared && kept.len().is_multiple_of(2) && kept.len() > retained {
        kept.pop();
    }
    (kept != group.replicas && !kept.is_empty()).then_some(kept)
}

#[cfg(test)]
mod tests {
    use marquee_replication::GroupId;
    use marquee_state::directory::{NodeFacts, NodeRecord};
    use parking_lot::Mutex;

    use super::*;

    fn record(kind: GroupKind, replicas: &[u64]) -> GroupRecord {
        let replicas: Vec<NodeId> = replicas.iter().copied().map(NodeId).collect();
        GroupRecord { id: GroupId(8), kind, preferred: replicas[0], replicas }
    }

    fn nodes(of: &[u64]) -> BTreeSet<NodeId> {
        of.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn a_home_that_is_to_leave_lets_the_others_vote_before_it_goes() {
        let shared = record(GroupKind::Shared, &[9, 3, 10]);
        assert_eq!(members_of(&shared, NodeId(8)), (nodes(&[3, 8, 9, 10]), nodes(&[])));
        assert_eq!(members_of(&shared, NodeId(9)), (nodes(&[3, 9, 10]), nodes(&[])));
    }

    /// The nodes that answer; node 1 asks.
    struct Answering(Mutex<BTreeSet<NodeId>>);

    impl Presence for Answering {
        fn own(&self) -> NodeId {
            NodeId(1)
        }

        fn is_alive(&self, node: NodeId) -> bool {
            self.0.lock().contains(&node)
        }

        fn level_of(&self, _node: NodeId) -> Option<marquee_replication::Level> {
            Some(marquee_state::levels::LATEST)
        }
    }

    #[tokio::test]
    async fn who_is_home_stays_it_while_the_preferred_node_cannot_be_and_it_is_to_hold_the_group() {
        let (replica, _store) = Replica::in_memory().await;
        let peers = Arc::new(Answering(Mutex::new(nodes(&[1, 2, 3]))));
        let steward = Steward { peers, replica: replica.clone(), back_since: None };
        for (id, status) in [(1, NodeStatus::Active), (2, NodeStatus::Draining), (3, NodeStatus::Active)] {
            let node = node_record(NodeId(id), status);
            replica.context().views.take(&[marquee_state::directory::Change::Node(Arc::new(node))]);
        }
        let view = replica.context().views.now();
        let rightful = |replicas: &[u64]| steward.rightful(&record(GroupKind::Shared, replicas), &view);
        assert_eq!(rightful(&[2, 1, 3]), None, "node 1 stays");
        assert_eq!(rightful(&[2, 3]), Some(NodeId(3)), "node 1 has no place in the group any more");
        assert_eq!(rightful(&[3, 2]), Some(NodeId(3)), "the preferred node is there");
    }

    fn node_record(id: NodeId, status: NodeStatus) -> NodeRecord {
        let facts = NodeFacts {
            name: id.to_string(),
            region: id.to_string(),
            zone: "a".to_owned(),
            location: None,
            http: String::new(),
            quic: ([127, 0, 0, 1], 1).into(),
        };
        NodeRecord { id, facts, status, joined_ms: 0, founds: None }
    }

    #[tokio::test]
    async fn a_newcomer_that_is_lost_on_its_way_in_holds_up_nobody() {
        let (replica, _store) = Replica::in_memory().await;
        let group = GroupRecord { id: DIRECTORY, ..record(GroupKind::Shared, &[1, 2, 3]) };
        replica.context().views.take(&[marquee_state::directory::Change::Group(Arc::new(group.clone()))]);
        let peers = Arc::new(Answering(Mutex::new(nodes(&[1, 2, 3]))));
        let steward = Steward { peers: Arc::clone(&peers) as _, replica: replica.clone(), back_since: None };
        let leaving = async {
            // Nobody copies anything here: it would wait for both.
            while replica.group().members().learners != nodes(&[2, 3]) {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            peers.0.lock().remove(&NodeId(3));
        };
        let changing = async { tokio::join!(steward.set_members(&group), leaving) };
        tokio::time::timeout(CHANGE_MAX / 2, changing).await.unwrap();
    }

    #[test]
    fn only_the_preferred_node_of_a_solo_group_votes() {
        let solo = record(GroupKind::Solo, &[2, 3]);
        assert_eq!(members_of(&solo, NodeId(2)), (nodes(&[2]), nodes(&[3])));
    }

    #[test]
    fn a_solo_group_keeps_its_home_and_gets_copies() {
        let mut view = View::default();
        for (id, status) in [(1, NodeStatus::Active), (2, NodeStatus::Active), (3, NodeStatus::Removed)] {
            let node = node_record(NodeId(id), status);
            view = view.with(&marquee_state::directory::Change::Node(Arc::new(node)));
        }
        let better = |kind, replicas: &[u64], wanted| {
            better_replicas(&record(kind, replicas), &view, wanted, &|node| node != NodeId(3))
        };
        let named = |replicas: &[u64]| Some(replicas.iter().copied().map(NodeId).collect::<Vec<_>>());
        assert_eq!(better(GroupKind::Solo, &[3], 3), named(&[3, 1, 2]), "its home is lost, not replaced");
        assert_eq!(better(GroupKind::Solo, &[3, 1, 2], 3), None);
        assert_eq!(
            better(GroupKind::Solo, &[3], 2),
            named(&[3, 1]),
            "copies do not vote: two are no less than one"
        );
        assert_eq!(better(GroupKind::Shared, &[3, 1], 3), named(&[1]));

        // Node 1 is a box office: it gets a replica when nobody else can.
        let solo = GroupRecord { id: GroupId(1), ..record(GroupKind::Solo, &[1]) };
        let view = view.with(&marquee_state::directory::Change::Group(Arc::new(solo)));
        let group = GroupRecord { id: GroupId(9), ..record(GroupKind::Solo, &[9]) };
        let first = |wanted| better_replicas(&group, &view, wanted, &|_node| true);
        assert_eq!((first(2), first(3)), (named(&[9, 2]), named(&[9, 2, 1])));
    }
}
