//! Measures round-trip times to peers and adapts each group's Raft timeouts to them.
//!
//! Each node uses its own measurements, sampled once a second, because everything it waits for
//! (acknowledgments, heartbeats, votes) travels between itself and another member. A group's *reach* is the
//! longest round trip that its timeouts allow for. It takes one of a few discrete steps, so that it rarely
//! changes. It grows when a member has been farther away for 30 consecutive seconds, and shrinks by one step
//! when all members have been within the next lower step for as long. An unresponsive peer causes neither.
//!
//! Replicas change their timeouts one at a time. The leader goes last and transfers leadership first. Until
//! then it keeps its old heartbeat interval, so a follower that is one step lower must not time out on it.
//!
//! The tuner also lengthens the timeouts of a replica whose elections or heartbeats keep failing, and reports a starved node to its peers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_replication::transport::Transport;
use marquee_replication::{GroupError, GroupId, NodeId, Timeouts};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::net::{ClusterNetwork, STARVED_GOSSIP_KEY};
use crate::replica::Replica;

/// Interval between samples.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// Number of consecutive samples needed for a change.
const SAMPLE_WINDOW: usize = 30;
/// The round-trip times, in milliseconds, that a group's Raft timeouts can be tuned for.
const ROUND_TRIP_STEPS_MS: [u64; 9] = [0, 25, 50, 100, 150, 250, 400, 550, 700];
/// Round trips up to this long fit within the base timeouts.
const LAN_ROUND_TRIP: Duration = Duration::from_millis(10);
/// Assumed round-trip time between regions before any measurement.
const WAN_ROUND_TRIP: Duration = Duration::from_millis(250);
/// Replicas change their Raft timeouts one after another, this far apart.
const CHANGE_STAGGER: Duration = Duration::from_secs(10);
/// How long a replica keeps the longer timeouts after repeated elections.
const BACKOFF_DURATION: Duration = Duration::from_secs(60);
/// Maximum lag, in log entries, of a replica that may receive leadership.
const MAX_SUCCESSOR_LAG: u64 = 64;

/// Recent round-trip times to peers.
pub struct RoundTripTracker {
    transport: Arc<dyn Transport>,
    /// Round-trip times saved by the previous run, used until new ones are measured.
    before: BTreeMap<NodeId, Duration>,
    /// Round-trip time assumed for a peer that was never measured.
    unknown: Mutex<Duration>,
    /// The election timeout, before the allowance for round trips.
    election_timeout: Mutex<Duration>,
    seen: Mutex<BTreeMap<NodeId, VecDeque<Duration>>>,
}

impl RoundTripTracker {
    /// Creates a tracker without samples. `before` has the times saved by the previous run. With `wan`,
    /// unmeasured peers are assumed to be far away.
    #[must_use]
    pub fn new(transport: Arc<dyn Transport>, before: BTreeMap<NodeId, Duration>, wan: bool) -> Self {
        let unknown = Mutex::new(assumed_round_trip(wan));
        let election_timeout = Mutex::new(Timeouts::DEFAULT_ELECTION_TIMEOUT);
        Self { transport, before, unknown, election_timeout, seen: Mutex::default() }
    }

    /// Replaces the default election timeout; see [`Timeouts::new`].
    #[must_use]
    pub(crate) fn with_election_timeout(self, election_timeout: Duration) -> Self {
        Self { election_timeout: Mutex::new(election_timeout), ..self }
    }

    /// Applies changed settings. The tuner then changes the replicas' timeouts one at a time.
    pub(crate) fn configure(&self, wan: bool, election_timeout: Duration) {
        *self.unknown.lock() = assumed_round_trip(wan);
        *self.election_timeout.lock() = election_timeout;
    }

    fn timeouts_for(&self, round_trip: Duration) -> Timeouts {
        Timeouts::new(*self.election_timeout.lock(), round_trip)
    }

    /// Samples the current round-trip time to each of `peers`.
    pub fn sample(&self, peers: impl IntoIterator<Item = NodeId>) {
        let mut seen = self.seen.lock();
        let mut before = std::mem::take(&mut *seen);
        for peer in peers {
            let mut looks = before.remove(&peer).unwrap_or_default();
            match self.transport.round_trip(peer) {
                Some(round_trip) => {
                    if looks.len() == SAMPLE_WINDOW {
                        looks.pop_front();
                    }
                    looks.push_back(round_trip);
                }
                // The route may be different after a disconnection.
                None => looks.clear(),
            }
            seen.insert(peer, looks);
        }
    }

    /// Returns the initial timeouts for a group with these other members. Pass an empty slice if they are
    /// unknown.
    #[must_use]
    pub fn initial_timeouts(&self, others: &[NodeId]) -> Timeouts {
        let unknown = *self.unknown.lock();
        let seen = self.seen.lock();
        let of = |peer: &NodeId| {
            let measured = seen.get(peer).and_then(|looks| looks.iter().min().copied());
            measured.or_else(|| self.before.get(peer).copied()).unwrap_or(unknown)
        };
        let reach = match others {
            [] => self.before.values().copied().max(),
            others => others.iter().map(of).max(),
        };
        self.timeouts_for(round_up_to_step(reach.unwrap_or(unknown)))
    }

    /// Returns timeouts that fit the measurements better than `than`, if there are any.
    #[must_use]
    pub(crate) fn suggest_timeouts(&self, than: Timeouts, others: &[NodeId]) -> Option<Timeouts> {
        let seen = self.seen.lock();
        // The heartbeat identifies the step even after the election timeout has changed.
        let step = round_trip_steps().find(|step| self.timeouts_for(*step).heartbeat == than.heartbeat);
        let reach = step.unwrap_or_default();
        if step.is_some() && self.timeouts_for(reach) != than {
            return Some(self.timeouts_for(reach));
        }
        let whole = |peer: &NodeId| seen.get(peer).filter(|looks| looks.len() == SAMPLE_WINDOW);
        let at_least = others.iter().filter_map(whole).filter_map(|looks| looks.iter().min().copied()).max();
        if let Some(far) = at_least.map(round_up_to_step).filter(|far| *far > reach) {
            return Some(self.timeouts_for(far));
        }
        let all: Option<Vec<_>> = others.iter().map(whole).collect();
        let at_most = all?.into_iter().filter_map(|looks| looks.iter().max().copied()).max()?;
        let lower = round_trip_steps().take_while(|step| *step < reach).last()?;
        (round_up_to_step(at_most) <= lower).then(|| self.timeouts_for(lower))
    }

    /// Returns the times to save: the shortest recent round trip to each peer, or else the previously saved
    /// value.
    #[must_use]
    pub(crate) fn min_round_trips(&self) -> BTreeMap<NodeId, Duration> {
        let seen = self.seen.lock();
        let shortest = |(peer, looks): (&NodeId, &VecDeque<Duration>)| {
            let shortest = looks.iter().min().or_else(|| self.before.get(peer));
            shortest.map(|shortest| (*peer, *shortest))
        };
        seen.iter().filter_map(shortest).collect()
    }
}

const fn assumed_round_trip(wan: bool) -> Duration {
    if wan { WAN_ROUND_TRIP } else { Duration::ZERO }
}

fn round_trip_steps() -> impl Iterator<Item = Duration> {
    ROUND_TRIP_STEPS_MS.into_iter().map(Duration::from_millis)
}

/// Rounds `round_trip` up to one of `ROUND_TRIP_STEPS_MS`, capped at the largest.
fn round_up_to_step(round_trip: Duration) -> Duration {
    let last = Duration::from_millis(ROUND_TRIP_STEPS_MS[ROUND_TRIP_STEPS_MS.len() - 1]);
    round_trip_steps().find(|step| round_trip <= LAN_ROUND_TRIP.max(*step)).unwrap_or(last)
}

/// Keeps the timeouts of this node's replicas adapted to the measurements. Runs until dropped.
pub async fn run_timeout_tuner(net: Arc<ClusterNetwork>, homes: impl Fn() -> Vec<Replica>) {
    let own = net.belonging.node();
    let mut turns = ChangeScheduler::default();
    let mut is_starved = false;
    loop {
        tokio::time::sleep(SAMPLE_INTERVAL).await;
        is_starved = report_starvation(&net, is_starved);
        let homes = homes();
        let peers: BTreeSet<_> = homes.iter().flat_map(|replica| other_voters(replica, own)).collect();
        net.pace.sample(peers);
        turns.0.retain(|group, _turn| homes.iter().any(|replica| replica.id() == *group));
        let mut backoffs = Vec::new();
        for replica in &homes {
            let voters = replica.group().members().voters;
            let alive = voters.iter().filter(|voter| net.is_alive(**voter)).count();
            backoffs.push(back_off(replica.clone(), alive * 2 > voters.len()));
        }
        for group in join_all(backoffs).await.into_iter().flatten() {
            turns.record_backoff(group);
        }
        for replica in homes {
            // Changing the leader's timeouts takes another election, which could fail for the same reason.
            if replica.is_leader() && turns.0.get(&replica.id()).is_some_and(|turn| turn.has_backed_off) {
                continue;
            }
            let others = other_voters(&replica, own);
            let now = replica.group().timeouts();
            let better = if others.is_empty() { None } else { net.pace.suggest_timeouts(now, &others) };
            let wait = CHANGE_STAGGER * change_position(&replica, own);
            if let Some(better) = turns.poll_due(replica.id(), now, better, wait) {
                apply_timeouts(&net, &replica, better).await;
                if replica.group().timeouts() == better {
                    // Allow one turn for each other voter, and two for the leader, which transfers leadership
                    // first.
                    let voters = u32::try_from(others.len() + 1).unwrap_or(u32::MAX);
                    turns.start_cooldown(replica.id(), CHANGE_STAGGER * (voters + 1));
                }
            }
        }
    }
}

/// Gossips and returns whether this node keeps stalling for longer than the election timeout.
fn report_starvation(net: &ClusterNetwork, was_starved: bool) -> bool {
    let stall = net.network.recurring_stall();
    if stall < *net.pace.election_timeout.lock() {
        net.gossip.remove(STARVED_GOSSIP_KEY);
        return false;
    }
    if !was_starved {
        tracing::warn!(?stall, "this node keeps stalling, and postpones elections; check its CPU and memory");
        net.gossip_authenticated(STARVED_GOSSIP_KEY, "yes");
    }
    true
}

/// Returns the replica's group if its timeouts were lengthened.
async fn back_off(replica: Replica, is_majority_alive: bool) -> Option<GroupId> {
    let group = replica.id();
    let mut outcome = replica.group().back_off_elections().await;
    if is_majority_alive && matches!(outcome, Ok(false)) {
        outcome = replica.group().back_off_heartbeats().await;
    }
    match outcome {
        Ok(false) => None,
        Ok(true) => {
            tracing::warn!(%group, "lengthened the Raft timeouts after repeated elections or late heartbeats; check the voters' disks and CPU");
            Some(group)
        }
        Err(error) => {
            tracing::error!(%group, %error, "failed to change Raft timeouts; the replica has stopped");
            None
        }
    }
}

/// Schedules the timeout changes of this node's replicas.
#[derive(Default)]
struct ChangeScheduler(BTreeMap<GroupId, PendingChange>);

#[derive(Default)]
struct PendingChange {
    /// The timeouts to switch to, and since when the measurements have called for them.
    due: Option<(Timeouts, Instant)>,
    /// Timeouts are not shortened before this time, so that the other replicas can catch up.
    rests_until: Option<Instant>,
    /// Whether the current timeouts result from repeated elections.
    has_backed_off: bool,
}

impl ChangeScheduler {
    /// Returns the timeouts to switch to, once the measurements have called for them for at least `wait`.
    fn poll_due(
        &mut self,
        group: GroupId,
        now: Timeouts,
        better: Option<Timeouts>,
        wait: Duration,
    ) -> Option<Timeouts> {
        let turn = self.0.entry(group).or_default();
        let rests = turn.rests_until.is_some_and(|until| Instant::now() < until);
        let better = better.filter(|better| !rests || better.election_min > now.election_min);
        let since = turn.due.filter(|(wanted, _since)| Some(*wanted) == better).map(|(_wanted, since)| since);
        turn.due = better.map(|better| (better, since.unwrap_or_else(Instant::now)));
        turn.due.filter(|(_better, since)| since.elapsed() >= wait).map(|(better, _since)| better)
    }

    fn start_cooldown(&mut self, group: GroupId, pause: Duration) {
        self.0.insert(
            group,
            PendingChange { due: None, rests_until: Some(Instant::now() + pause), has_backed_off: false },
        );
    }

    fn record_backoff(&mut self, group: GroupId) {
        let rests_until = Some(Instant::now() + BACKOFF_DURATION);
        self.0.insert(group, PendingChange { due: None, rests_until, has_backed_off: true });
    }
}

/// Returns the group's other voters. Empty if this node does not vote, since timeouts then do not matter.
fn other_voters(replica: &Replica, own: NodeId) -> Vec<NodeId> {
    let members = replica.group().members();
    let votes = members.voters.contains(&own);
    members.voters.into_iter().filter(|member| votes && *member != own).collect()
}

/// Returns this replica's position in the order in which voters change their timeouts. The leader is last.
fn change_position(replica: &Replica, own: NodeId) -> u32 {
    let is_home = |node: &NodeId| replica.watch_leader().borrow().home == Some(*node);
    let voters = replica.group().members().voters;
    if is_home(&own) {
        return u32::try_from(voters.len()).unwrap_or(u32::MAX);
    }
    let before = voters.iter().take_while(|voter| **voter != own).filter(|voter| !is_home(voter));
    u32::try_from(before.count()).unwrap_or(u32::MAX)
}

async fn apply_timeouts(net: &ClusterNetwork, replica: &Replica, better: Timeouts) {
    let id = replica.id();
    let group = replica.group();
    if replica.watch_leader().borrow().home == Some(net.belonging.node()) {
        // The rebalancer transfers leadership back after this node has changed its timeouts.
        let lags = group.replica_lags();
        let fit = |node: &NodeId| {
            net.is_alive(*node) && lags.get(node).is_some_and(|lag| *lag <= MAX_SUCCESSOR_LAG)
        };
        let voters = group.members().voters.into_iter().filter(|node| *node != net.belonging.node());
        let Some(to) = voters.filter(fit).min_by_key(|node| lags.get(node).copied()) else { return };
        let workers = &replica.context().workers;
        if let Err(error) = workers.pause_sending_during(id, group.transfer_leadership(to)).await {
            tracing::debug!(group = %id, %error, "leadership transfer failed; will retry");
        }
        return;
    }
    match group.set_timeouts(better).await {
        Ok(()) => {
            tracing::info!(group = %id, ?better, "adjusted Raft timeouts to the measured round-trip times");
            if let Err(error) = net.belonging.save_round_trips(&net.pace.min_round_trips()) {
                tracing::warn!(%error, "failed to save round-trip times");
            }
        }
        Err(GroupError::NotFollowing { .. }) => {}
        Err(error) => {
            tracing::error!(group = %id, %error, "failed to change Raft timeouts; the replica has stopped")
        }
    }
}

#[cfg(test)]
mod tests {
    use marquee_replication::timeouts_for_round_trip;
    use marquee_replication::transport::{Dispatcher, MemoryNetwork};

    use super::*;

    const FAR_NODE: NodeId = NodeId(2);
    const ABSENT_NODE: NodeId = NodeId(3);

    fn milliseconds(count: u64) -> Duration {
        Duration::from_millis(count)
    }

    /// Builds a tracker from samples in milliseconds, oldest first.
    fn tracker_with_samples(seen: &[(NodeId, &[u64])], wan: bool) -> RoundTripTracker {
        let transport = MemoryNetwork::new().join(NodeId(1), Dispatcher::new());
        let pace = RoundTripTracker::new(transport, BTreeMap::from([(ABSENT_NODE, milliseconds(40))]), wan);
        let looks = |looks: &&[u64]| looks.iter().copied().map(milliseconds).collect();
        *pace.seen.lock() = seen.iter().map(|(node, seen)| (*node, looks(seen))).collect();
        pace
    }

    #[test]
    fn round_trip_maps_to_the_lowest_covering_step() {
        for (round_trip, reach) in [(0, 0), (10, 0), (11, 25), (25, 25), (26, 50), (160, 250), (9_000, 700)] {
            assert_eq!(round_up_to_step(milliseconds(round_trip)), milliseconds(reach), "{round_trip} ms");
        }
    }

    #[test]
    fn initial_timeouts_use_known_round_trips() {
        let measured = tracker_with_samples(&[(FAR_NODE, &[90, 120])], false);
        for (others, reach) in
            [(vec![], 50), (vec![FAR_NODE], 100), (vec![ABSENT_NODE], 50), (vec![NodeId(9)], 0)]
        {
            assert_eq!(
                measured.initial_timeouts(&others),
                timeouts_for_round_trip(milliseconds(reach)),
                "{others:?}"
            );
        }
        assert_eq!(
            tracker_with_samples(&[], true).initial_timeouts(&[NodeId(9)]),
            timeouts_for_round_trip(milliseconds(250))
        );
    }

    #[test]
    fn configured_election_timeout_applies_at_every_step() {
        let far = vec![80; SAMPLE_WINDOW];
        let pace =
            tracker_with_samples(&[(FAR_NODE, &far)], false).with_election_timeout(milliseconds(1_000));
        let initial = pace.initial_timeouts(&[FAR_NODE]);
        assert_eq!((initial.election_min, initial.election_max), (milliseconds(700), milliseconds(1_250)));
        assert_eq!(initial.heartbeat, timeouts_for_round_trip(milliseconds(100)).heartbeat);
        assert_eq!(pace.suggest_timeouts(initial, &[FAR_NODE]), None);
        let near = pace.initial_timeouts(&[NodeId(9)]);
        assert_eq!(pace.suggest_timeouts(near, &[FAR_NODE]), Some(initial));
        pace.configure(false, milliseconds(2_000));
        let changed = Timeouts::new(milliseconds(2_000), milliseconds(100));
        assert_eq!(pace.suggest_timeouts(initial, &[FAR_NODE]), Some(changed));
        let default = marquee_config::Replication::default().election_timeout;
        assert_eq!(default, Timeouts::DEFAULT_ELECTION_TIMEOUT);
    }

    #[test]
    fn timeouts_change_only_after_30_consistent_samples() {
        let steady = |round_trip| vec![round_trip; SAMPLE_WINDOW];
        let mut spike = steady(2);
        spike[7] = 180;
        let mut lull = steady(80);
        lull[7] = 2;
        for (what, looks, reach, wanted) in [
            ("timeouts already fit", steady(80), 100, None),
            ("peer is farther", steady(80), 0, Some(100)),
            ("peer is nearer", steady(80), 250, Some(150)),
            ("peer is still nearer after one step", steady(80), 150, Some(100)),
            ("one slow sample", spike.clone(), 0, None),
            ("not near in every sample", spike, 250, None),
            ("not far in every sample", lull, 0, None),
            ("too few samples", vec![80; SAMPLE_WINDOW - 1], 0, None),
        ] {
            let better = tracker_with_samples(&[(FAR_NODE, &looks)], false)
                .suggest_timeouts(timeouts_for_round_trip(milliseconds(reach)), &[FAR_NODE]);
            assert_eq!(better, wanted.map(milliseconds).map(timeouts_for_round_trip), "{what}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn replica_waits_for_the_others_before_shortening_again() {
        let group = GroupId(1);
        let mut turns = ChangeScheduler::default();
        let of = |reach| timeouts_for_round_trip(milliseconds(reach));
        let look = |turns: &mut ChangeScheduler, now, better| {
            turns.poll_due(group, of(now), Some(of(better)), CHANGE_STAGGER)
        };
        assert_eq!(look(&mut turns, 250, 150), None, "another replica goes first");
        tokio::time::advance(CHANGE_STAGGER).await;
        assert_eq!(look(&mut turns, 250, 150), Some(of(150)));
        turns.start_cooldown(group, CHANGE_STAGGER * 4);
        tokio::time::advance(CHANGE_STAGGER * 3).await;
        assert_eq!(look(&mut turns, 150, 100), None, "the leader has not changed yet");
        assert_eq!(look(&mut turns, 150, 400), None);
        tokio::time::advance(CHANGE_STAGGER).await;
        assert_eq!(look(&mut turns, 150, 400), Some(of(400)), "longer timeouts do not wait for the others");
        assert_eq!(look(&mut turns, 150, 100), None);
        tokio::time::advance(CHANGE_STAGGER).await;
        assert_eq!(look(&mut turns, 150, 100), Some(of(100)));
    }

    #[test]
    fn follower_one_step_lower_tolerates_the_leaders_heartbeat() {
        for (lower, higher) in round_trip_steps().zip(round_trip_steps().skip(1)) {
            let beat = timeouts_for_round_trip(higher).heartbeat;
            let doubt = timeouts_for_round_trip(lower).election_min;
            assert!(
                beat * 9 / 8 < doubt,
                "{lower:?} after {higher:?}: heartbeat every {beat:?}, election timeout {doubt:?}"
            );
        }
    }

    #[test]
    fn absent_member_blocks_shorter_timeouts_but_not_longer_ones() {
        let far = vec![80; SAMPLE_WINDOW];
        let pace = tracker_with_samples(&[(FAR_NODE, &far), (ABSENT_NODE, &[])], false);
        assert_eq!(
            pace.suggest_timeouts(timeouts_for_round_trip(milliseconds(250)), &[FAR_NODE, ABSENT_NODE]),
            None
        );
        assert_eq!(
            pace.suggest_timeouts(timeouts_for_round_trip(milliseconds(25)), &[FAR_NODE, ABSENT_NODE]),
            Some(timeouts_for_round_trip(milliseconds(100)))
        );
    }

    #[test]
    fn disconnection_clears_the_samples() {
        let far = vec![80; SAMPLE_WINDOW];
        let pace = tracker_with_samples(&[(FAR_NODE, &far)], false);
        // The in-memory network has no such node.
        pace.sample([FAR_NODE]);
        assert_eq!(pace.seen.lock()[&FAR_NODE].len(), 0);
        assert_eq!(pace.min_round_trips(), BTreeMap::new());
    }
}
