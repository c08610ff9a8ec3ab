//! Failure detection in a cluster with box offices.
//!
//! SWIM assumes that every member can reach every other. A box office is behind a venue's router: it can connect to
//! full nodes, but no node can connect to it. Both sides therefore use direct pings:
//!
//! * **A box office** pings every full node, which also keeps the connections open. It responds to foca's probes and
//!   stores foca's member list, but starts no probes. Its verdicts on full nodes change only the list that it
//!   publishes locally, so its own outage never affects another node.
//! * **A full node** suspects a box office that has fallen silent. A box office that any full node still reaches
//!   refutes the suspicion. If box offices are the majority, foca rarely probes or gossips with a full node, so the
//!   full nodes also ping each other, and send each other a copy of the gossip for box offices.
//!
//! A peer whose datagrams arrive is alive, whatever other nodes claim.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use foca::State;
use tokio::time::Instant;

use super::Liveness;
use super::identity::MemberIdentity;
use super::neighbors::{PING_INTERVAL, ROUND_TRIP_MAX, SILENCE_TIMEOUT};
use super::settings::suspicion_timeout;
use super::task::MembershipTask;
use crate::identity::NodeId;

/// The silence after which a distant peer is suspected, in a cluster that spans regions.
const DISTANT_SILENCE_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of ping rounds after which a box office announces itself again, for full nodes that have restarted.
const ANNOUNCE_ROUNDS: u64 = 10;

/// The peers that this node judges by direct pings.
#[derive(Default)]
pub(super) struct DirectPings {
    peers: BTreeMap<NodeId, Contact>,
    /// The liveness of these peers in the last ping round.
    verdicts: BTreeMap<NodeId, Liveness>,
}

struct Contact {
    last_seen_at: Instant,
    silence_timeout: Duration,
}

impl DirectPings {
    /// Does not count this time, in which this node could not run, as silence.
    pub(super) fn discount_stall(&mut self, stall: Duration) {
        for contact in self.peers.values_mut() {
            contact.last_seen_at = Instant::now().min(contact.last_seen_at + stall);
        }
    }

    fn is_responding(&self, peer: NodeId) -> bool {
        self.verdicts.get(&peer) == Some(&Liveness::Alive)
    }
}

impl MembershipTask {
    /// Records a datagram from a peer.
    pub(super) fn record_contact(&mut self, peer: NodeId) {
        if !self.is_pinged_directly(peer) {
            return;
        }
        let is_distant = self.wan && self.outside.round_trip(peer).is_some_and(|time| time > ROUND_TRIP_MAX);
        let silence_timeout = if is_distant { DISTANT_SILENCE_TIMEOUT } else { SILENCE_TIMEOUT };
        self.direct.peers.insert(peer, Contact { last_seen_at: Instant::now(), silence_timeout });
    }

    /// Runs a ping round on a box office.
    pub(super) fn run_box_office_round(&mut self, now: Instant) {
        let mut full_nodes: BTreeMap<NodeId, MemberIdentity> = BTreeMap::new();
        let seeds = self.seeds.iter().map(|(node, address)| MemberIdentity::from_address(*node, *address));
        for identity in seeds.chain(self.foca.iter_membership_state().map(|member| member.id().clone())) {
            if self.is_pinged_directly(identity.node) {
                full_nodes.insert(identity.node, identity);
            }
        }
        let responded_before = self.update_verdicts(now);
        let is_due =
            std::mem::take(&mut self.outside.must_announce) || self.pings.is_multiple_of(ANNOUNCE_ROUNDS);
        for (node, identity) in full_nodes {
            self.outside.ping(node);
            if is_due || !responded_before.contains(&node) || !self.direct.is_responding(node) {
                self.announce_to(identity);
            }
        }
    }

    /// Runs a ping round on a full node.
    pub(super) fn run_full_node_round(&mut self, now: Instant) {
        if self.outside.box_offices.is_empty() {
            return;
        }
        let full_nodes = self.foca.iter_members().map(|member| member.id().clone());
        self.outside.full_nodes = full_nodes.filter(|peer| !self.outside.is_box_office(peer.node)).collect();
        for peer in self.update_verdicts(now) {
            if !self.direct.is_responding(peer) && self.is_pinged_directly(peer) {
                self.mark_suspect(now, peer);
            }
        }
        for member in self.foca.iter_membership_state().cloned().collect::<Vec<_>>() {
            let peer = member.id().node;
            if !self.is_pinged_directly(peer) {
                continue;
            }
            // A box office pings by itself, so it needs a ping only after one of its own was lost.
            let is_overdue = |contact: &Contact| now > contact.last_seen_at + PING_INTERVAL * 3 / 2;
            let needs_ping =
                !self.outside.is_box_office(peer) || self.direct.peers.get(&peer).is_some_and(is_overdue);
            if needs_ping && member.state() != State::Down {
                self.outside.ping(peer);
            }
            if member.state() != State::Alive && self.direct.is_responding(peer) && !member.id().is_leaving {
                // The response to the announcement carries the refutation.
                self.outside.send_member(peer, &member);
                self.announce_to(member.id().clone());
            }
        }
    }

    /// Returns the liveness to publish for a peer that foca lists as `listed`.
    pub(super) fn own_verdict(&self, peer: NodeId, listed: Liveness) -> Liveness {
        let verdict = self.direct.verdicts.get(&peer).copied();
        match (listed, verdict) {
            (Liveness::Left, _) => Liveness::Left,
            (_, Some(Liveness::Alive)) => Liveness::Alive,
            _ if !self.is_box_office() => listed,
            (_, Some(silent)) => listed.max(silent),
            // The list is only as current as the best connection to a full node.
            (_, None) => listed.max(self.direct.verdicts.values().copied().min().unwrap_or(listed)),
        }
    }

    fn is_pinged_directly(&self, peer: NodeId) -> bool {
        if peer == self.foca.identity().node {
            return false;
        }
        match (self.is_box_office(), self.outside.is_box_office(peer)) {
            (true, true) => false,
            (true, false) | (false, true) => true,
            (false, false) => {
                !self.outside.box_offices.is_empty()
                    && self.foca.num_members() > 2 * self.outside.full_nodes.len()
            }
        }
    }

    /// Starts the clock for each member that has sent nothing yet, and stops it for those that are no longer pinged.
    fn update_contacts(&mut self) {
        let mut peers = std::mem::take(&mut self.direct.peers);
        peers.retain(|peer, _contact| self.is_pinged_directly(*peer));
        self.direct.peers = peers;
        for node in self.active_members().collect::<Vec<_>>() {
            if !self.direct.peers.contains_key(&node) {
                self.record_contact(node);
            }
        }
    }

    /// Judges each peer by its silence, and returns those that were responding in the previous round.
    fn update_verdicts(&mut self, now: Instant) -> BTreeSet<NodeId> {
        self.update_contacts();
        let patience = suspicion_timeout(self.wan, self.set_for);
        let mut verdicts = BTreeMap::new();
        for (peer, contact) in &self.direct.peers {
            let verdict = match now.checked_duration_since(contact.last_seen_at + contact.silence_timeout) {
                None => Liveness::Alive,
                Some(overdue) if overdue < patience => Liveness::Suspect,
                Some(_overdue) => Liveness::Down,
            };
            verdicts.insert(*peer, verdict);
        }
        if verdicts != self.direct.verdicts {
            self.republish();
        }
        let before = std::mem::replace(&mut self.direct.verdicts, verdicts);
        before
            .into_iter()
            .filter(|(_peer, verdict)| *verdict == Liveness::Alive)
            .map(|(peer, _verdict)| peer)
            .collect()
    }
}
