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

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use marquee_replication::transport::Transport;
use marquee_replication::{GroupError, GroupId, NodeId, Timeouts, timeouts};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::net::Net;
use crate::replica::Replica;

/// Interval between samples.
const LOOK: Duration = Duration::from_secs(1);
/// Number of consecutive samples needed for a change.
const LOOKS: usize = 30;
/// The round-trip times, in milliseconds, that a group's Raft timeouts can be tuned for.
const STEPS_MS: [u64; 9] = [0, 25, 50, 100, 150, 250, 400, 550, 700];
/// Round trips up to this long fit within the base timeouts.
const NEAR: Duration = Duration::from_millis(10);
/// Assumed round-trip time between regions before any measurement.
const WAN_ROUND_TRIP: Duration = Duration::from_millis(250);
/// Replicas change their Raft timeouts one after another, this far apart.
const TURN: Duration = Duration::from_secs(10);
/// Maximum lag, in log entries, of a replica that may receive leadership.
const LAG_MAX: u64 = 64;

/// Recent round-trip times to peers.
pub struct Pace {
    transport: Arc<dyn Transport>,
    /// Round-trip times saved by the previous run, used until new ones are measured.
    before: BTreeMap<NodeId, Duration>,
    /// Round-trip time assumed for a peer that was never measured.
    unknown: Duration,
    seen: Mutex<BTreeMap<NodeId, VecDeque<Duration>>>,
}

impl Pace {
    /// Creates a tracker without samples. `before` has the times saved by the previous run. With `wan`,
    /// unmeasured peers are assumed to be far away.
    #[must_use]
    pub fn new(transport: Arc<dyn Transport>, before: BTreeMap<NodeId, Duration>, wan: bool) -> Self {
        let unknown = if wan { WAN_ROUND_TRIP } else { Duration::ZERO };
        Self { transport, before, unknown, seen: Mutex::default() }
    }

    /// Samples the current round-trip time to each of `peers`.
    pub fn look(&self, peers: impl IntoIterator<Item = NodeId>) {
        let mut seen = self.seen.lock();
        let mut before = std::mem::take(&mut *seen);
        for peer in peers {
            let mut looks = before.remove(&peer).unwrap_or_default();
            match self.transport.round_trip(peer) {
                Some(round_trip) => {
                    if looks.len() == LOOKS {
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
    pub fn at_first(&self, others: &[NodeId]) -> Timeouts {
        let seen = self.seen.lock();
        let of = |peer: &NodeId| {
            let measured = seen.get(peer).and_then(|looks| looks.iter().min().copied());
            measured.or_else(|| self.before.get(peer).copied()).unwrap_or(self.unknown)
        };
        let reach = match others {
            [] => self.before.values().copied().max(),
            others => others.iter().map(of).max(),
        };
        timeouts(step(reach.unwrap_or(self.unknown)))
    }

    /// Returns timeouts that fit the measurements better than `than`, if there are any.
    #[must_use]
    pub fn better(&self, than: Timeouts, others: &[NodeId]) -> Option<Timeouts> {
        let seen = self.seen.lock();
        let reach = steps().find(|step| timeouts(*step) == than).unwrap_or_default();
        let whole = |peer: &NodeId| seen.get(peer).filter(|looks| looks.len() == LOOKS);
        let at_least = others.iter().filter_map(whole).filter_map(|looks| looks.iter().min().copied()).max();
        if let Some(far) = at_least.map(step).filter(|far| *far > reach) {
            return Some(timeouts(far));
        }
        let all: Option<Vec<_>> = others.iter().map(whole).collect();
        let at_most = all?.into_iter().filter_map(|looks| looks.iter().max().copied()).max()?;
        let lower = steps().take_while(|step| *step < reach).last()?;
        (step(at_most) <= lower).then(|| timeouts(lower))
    }

    /// Returns the times to save: the shortest recent round trip to each peer, or else the previously saved
    /// value.
    #[must_use]
    pub fn remembered(&self) -> BTreeMap<NodeId, Duration> {
        let seen = self.seen.lock();
        let shortest = |(peer, looks): (&NodeId, &VecDeque<Duration>)| {
            let shortest = looks.iter().min().or_else(|| self.before.get(peer));
            shortest.map(|shortest| (*peer, *shortest))
        };
        seen.iter().filter_map(shortest).collect()
    }
}

fn steps() -> impl Iterator<Item = Duration> {
    STEPS_MS.into_iter().map(Duration::from_millis)
}

/// Rounds `round_trip` up to one of `STEPS_MS`, capped at the largest.
fn step(round_trip: Duration) -> Duration {
    let last = Duration::from_millis(STEPS_MS[STEPS_MS.len() - 1]);
    steps().find(|step| round_trip <= NEAR.max(*step)).unwrap_or(last)
}

/// Keeps the timeouts of this node's replicas adapted to the measurements. Runs until dropped.
pub async fn keep(net: Arc<Net>, homes: impl Fn() -> Vec<Replica>) {
    let own = net.belonging.node();
    let mut turns = Turns::default();
    loop {
        tokio::time::sleep(LOOK).await;
        let homes = homes();
        let peers: BTreeSet<_> = homes.iter().flat_map(|replica| others(replica, own)).collect();
        net.pace.look(peers);
        turns.0.retain(|group, _turn| homes.iter().any(|replica| replica.id() == *group));
        for replica in homes {
            let (others, now) = (others(&replica, own), replica.group().timeouts());
            let better = if others.is_empty() { None } else { net.pace.better(now, &others) };
            let wait = TURN * place(&replica, own);
            if let Some(better) = turns.look(replica.id(), now, better, wait) {
                change(&net, &replica, better).await;
                if replica.group().timeouts() == better {
                    // Allow one turn for each other voter, and two for the leader, which transfers leadership
                    // first.
                    let voters = u32::try_from(others.len() + 1).unwrap_or(u32::MAX);
                    turns.rest(replica.id(), TURN * (voters + 1));
                }
            }
        }
    }
}

/// Schedules the timeout changes of this node's replicas.
#[derive(Default)]
struct Turns(BTreeMap<GroupId, Turn>);

#[derive(Default)]
struct Turn {
    /// The timeouts to switch to, and since when the measurements have called for them.
    due: Option<(Timeouts, Instant)>,
    /// Timeouts are not shortened before this time, so that the other replicas can catch up.
    rests_until: Option<Instant>,
}

impl Turns {
    /// Returns the timeouts to switch to, once the measurements have called for them for at least `wait`.
    fn look(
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

    fn rest(&mut self, group: GroupId, pause: Duration) {
        self.0.insert(group, Turn { due: None, rests_until: Some(Instant::now() + pause) });
    }
}

/// Returns the group's other voters. Empty if this node does not vote, since timeouts then do not matter.
fn others(replica: &Replica, own: NodeId) -> Vec<NodeId> {
    let members = replica.group().members();
    let votes = members.voters.contains(&own);
    members.voters.into_iter().filter(|member| votes && *member != own).collect()
}

/// Returns this replica's position in the order in which voters change their timeouts. The leader is last.
fn place(replica: &Replica, own: NodeId) -> u32 {
    let is_home = |node: &NodeId| replica.watch().borrow().home == Some(*node);
    let voters = replica.group().members().voters;
    if is_home(&own) {
        return u32::try_from(voters.len()).unwrap_or(u32::MAX);
    }
    let before = voters.iter().take_while(|voter| **voter != own).filter(|voter| !is_home(voter));
    u32::try_from(before.count()).unwrap_or(u32::MAX)
}

async fn change(net: &Net, replica: &Replica, better: Timeouts) {
    let (id, group) = (replica.id(), replica.group());
    if replica.watch().borrow().home == Some(net.belonging.node()) {
        // The rebalancer transfers leadership back after this node has changed its timeouts.
        let lags = group.lags();
        let fit = |node: &NodeId| net.is_alive(*node) && lags.get(node).is_some_and(|lag| *lag <= LAG_MAX);
        let voters = group.members().voters.into_iter().filter(|node| *node != net.belonging.node());
        let Some(to) = voters.filter(fit).min_by_key(|node| lags.get(node).copied()) else { return };
        if let Err(error) = group.hand_over(to).await {
            tracing::debug!(group = %id, %error, "leadership transfer failed; will retry");
        }
        return;
    }
    match group.set_timeouts(better).await {
        Ok(()) => {
            tracing::info!(group = %id, ?better, "adjusted Raft timeouts to the measured round-trip times");
            if let Err(error) = net.belonging.remember_round_trips(&net.pace.remembered()) {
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
    use marquee_replication::transport::{MemoryNetwork, Switch};

    use super::*;

    const FAR: NodeId = NodeId(2);
    const GONE: NodeId = NodeId(3);

    fn milliseconds(count: u64) -> Duration {
        Duration::from_millis(count)
    }

    /// Builds a tracker from samples in milliseconds, oldest first.
    fn pace(seen: &[(NodeId, &[u64])], wan: bool) -> Pace {
        let transport = MemoryNetwork::new().join(NodeId(1), Switch::new());
        let pace = Pace::new(transport, BTreeMap::from([(GONE, milliseconds(40))]), wan);
        let looks = |looks: &&[u64]| looks.iter().copied().map(milliseconds).collect();
        *pace.seen.lock() = seen.iter().map(|(node, seen)| (*node, looks(seen))).collect();
        pace
    }

    #[test]
    fn round_trip_maps_to_the_lowest_covering_step() {
        for (round_trip, reach) in [(0, 0), (10, 0), (11, 25), (25, 25), (26, 50), (160, 250), (9_000, 700)] {
            assert_eq!(step(milliseconds(round_trip)), milliseconds(reach), "{round_trip} ms");
        }
    }

    #[test]
    fn initial_timeouts_use_known_round_trips() {
        let measured = pace(&[(FAR, &[90, 120])], false);
        for (others, reach) in [(vec![], 50), (vec![FAR], 100), (vec![GONE], 50), (vec![NodeId(9)], 0)] {
            assert_eq!(measured.at_first(&others), timeouts(milliseconds(reach)), "{others:?}");
        }
        assert_eq!(pace(&[], true).at_first(&[NodeId(9)]), timeouts(milliseconds(250)));
    }

    #[test]
    fn timeouts_change_only_after_30_consistent_samples() {
        let steady = |round_trip| vec![round_trip; LOOKS];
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
            ("too few samples", vec![80; LOOKS - 1], 0, None),
        ] {
            let better = pace(&[(FAR, &looks)], false).better(timeouts(milliseconds(reach)), &[FAR]);
            assert_eq!(better, wanted.map(milliseconds).map(timeouts), "{what}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn replica_waits_for_the_others_before_shortening_again() {
        let (group, mut turns) = (GroupId(1), Turns::default());
        let of = |reach| timeouts(milliseconds(reach));
        let look = |turns: &mut Turns, now, better| turns.look(group, of(now), Some(of(better)), TURN);
        assert_eq!(look(&mut turns, 250, 150), None, "another replica goes first");
        tokio::time::advance(TURN).await;
        assert_eq!(look(&mut turns, 250, 150), Some(of(150)));
        turns.rest(group, TURN * 4);
        tokio::time::advance(TURN * 3).await;
        assert_eq!(look(&mut turns, 150, 100), None, "the leader has not changed yet");
        assert_eq!(look(&mut turns, 150, 400), None);
        tokio::time::advance(TURN).await;
        assert_eq!(look(&mut turns, 150, 400), Some(of(400)), "longer timeouts do not wait for the others");
        assert_eq!(look(&mut turns, 150, 100), None);
        tokio::time::advance(TURN).await;
        assert_eq!(look(&mut turns, 150, 100), Some(of(100)));
    }

    #[test]
    fn follower_one_step_lower_tolerates_the_leaders_heartbeat() {
        for (lower, higher) in steps().zip(steps().skip(1)) {
            let (beat, doubt) = (timeouts(higher).heartbeat, timeouts(lower).election_min);
            assert!(
                beat * 9 / 8 < doubt,
                "{lower:?} after {higher:?}: heartbeat every {beat:?}, election timeout {doubt:?}"
            );
        }
    }

    #[test]
    fn absent_member_blocks_shorter_timeouts_but_not_longer_ones() {
        let far = vec![80; LOOKS];
        let pace = pace(&[(FAR, &far), (GONE, &[])], false);
        assert_eq!(pace.better(timeouts(milliseconds(250)), &[FAR, GONE]), None);
        assert_eq!(pace.better(timeouts(milliseconds(25)), &[FAR, GONE]), Some(timeouts(milliseconds(100))));
    }

    #[test]
    fn disconnection_clears_the_samples() {
        let far = vec![80; LOOKS];
        let pace = pace(&[(FAR, &far)], false);
        // The in-memory network has no such node.
        pace.look([FAR]);
        assert_eq!(pace.seen.lock()[&FAR].len(), 0);
        assert_eq!(pace.remembered(), BTreeMap::new());
    }
}
