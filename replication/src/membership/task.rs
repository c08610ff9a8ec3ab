//! The task that owns foca.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use foca::{Codec, Foca, NoCustomBroadcast, PostcardCodec, State, Timer};
use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep_until};

use super::box_offices::DirectPings;
use super::identity::MemberIdentity;
use super::neighbors::{NeighborMonitor, PING_INTERVAL};
use super::runtime::{
    FOCA_MESSAGE_TAG, FocaRuntime, MEMBERS_MESSAGE_TAG, PING_MESSAGE_TAG, PONG_MESSAGE_TAG, PROTOCOL_VERSION,
    SUMMARY_MESSAGE_TAG,
};
use super::settings::{HEADER_BYTES, foca_config, suspicion_timeout};
use super::timers::TimerQueue;
use super::{Liveness, Members, MembershipCounters, MembershipOptions, anti_entropy};
use crate::identity::NodeId;
use crate::transport::Transport;

/// How long member list changes are batched before they are published.
const PUBLISH_DELAY: Duration = Duration::from_millis(50);
/// The interval at which the member list is republished if it changed, since foca's notifications can be
/// missed. The configuration is adjusted to the cluster size at the same time.
const REPUBLISH_INTERVAL: Duration = Duration::from_secs(2);
/// The interval at which the member list is compared with a peer's.
const ANTI_ENTROPY_INTERVAL: Duration = Duration::from_secs(5);
/// The interval at which a node without peers announces itself.
const ANNOUNCE_INTERVAL: Duration = Duration::from_millis(500);
/// The maximum number of seeds in one announcement, and of nodes that notify a suspected member at the same time.
/// Each needs a connection.
const CONTACTS_MAX: usize = 32;
/// The number of ping rounds after which neighbors are reselected.
const NEIGHBOR_RESELECT_ROUNDS: u64 = 5;
/// The number of gossip rounds that announce that this node is leaving.
const LEAVE_GOSSIP_ROUNDS: usize = 3;
/// A wakeup that is this late means that the node could not run.
const STALL_MIN: Duration = Duration::from_millis(200);

/// A message to the membership task.
pub(super) enum TaskInput {
    Datagram { from: NodeId, payload: Bytes },
    Announce { seeds: Vec<(NodeId, SocketAddr)> },
    SetWan(bool),
    SetAddress(SocketAddr),
    Leave { said: oneshot::Sender<()> },
}

type SwimProtocol = Foca<MemberIdentity, PostcardCodec, Xoshiro256PlusPlus, NoCustomBroadcast>;

pub(super) struct MembershipTask {
    pub(super) foca: SwimProtocol,
    pub(super) outside: FocaRuntime,
    pub(super) wan: bool,
    pub(super) tolerates_stalls: Arc<AtomicBool>,
    /// Picks the peer to compare member lists with.
    random: Xoshiro256PlusPlus,
    pub(super) seeds: Vec<(NodeId, SocketAddr)>,
    neighbours: NeighborMonitor,
    pub(super) direct: DirectPings,
    members: watch::Sender<Arc<Members>>,
    /// When pending member list changes will be published.
    publish_at: Option<Instant>,
    /// The cluster size that foca is configured for.
    pub(super) set_for: usize,
    /// Suspected members, with the deadline at which each is declared down unless it refutes the suspicion.
    /// foca only sets timers for suspicions that result from its own probes.
    suspicions: Vec<(Instant, foca::Member<MemberIdentity>)>,
    /// The number of ping rounds so far.
    pub(super) pings: u64,
    /// A checksum of the set of suspected members.
    suspects: u64,
    /// Whether foca has handled an input since `suspects` was computed. Most wakeups are for neighbor pings,
    /// which bypass foca.
    is_suspects_stale: bool,
    /// foca's members and this node at the last publication, in foca's order.
    published: Vec<foca::Member<MemberIdentity>>,
}

impl MembershipTask {
    pub(super) fn new(
        transport: Arc<dyn Transport>,
        identity: MemberIdentity,
        options: &MembershipOptions,
        members: watch::Sender<Arc<Members>>,
        counts: Arc<MembershipCounters>,
    ) -> Self {
        let mut random = Xoshiro256PlusPlus::seed_from_u64(options.seed ^ identity.node.0.rotate_left(32));
        let foca_random = Xoshiro256PlusPlus::seed_from_u64(random.random());
        Self {
            foca: Foca::new(identity, foca_config(options.wan, 1), foca_random, PostcardCodec),
            outside: FocaRuntime::new(transport, counts),
            wan: options.wan,
            tolerates_stalls: Arc::default(),
            random,
            seeds: Vec::new(),
            neighbours: NeighborMonitor::default(),
            direct: DirectPings::default(),
            members,
            publish_at: None,
            set_for: 1,
            suspicions: Vec::new(),
            pings: 0,
            suspects: 0,
            is_suspects_stale: false,
            published: Vec::new(),
        }
    }

    pub(super) async fn run(
        mut self,
        mut inputs: mpsc::Receiver<TaskInput>,
        mut box_offices: watch::Receiver<BTreeSet<NodeId>>,
    ) {
        let start = Instant::now();
        let mut announce_at = start;
        let mut compare_at = start + REPUBLISH_INTERVAL;
        let mut ping_at = start + PING_INTERVAL;
        let mut ask_at = start;
        loop {
            let mut due = announce_at.min(compare_at).min(ping_at).min(ask_at);
            for other in [self.outside.timers.next_deadline(), self.publish_at].into_iter().flatten() {
                due = due.min(other);
            }
            tokio::select! {
                biased;
                Ok(()) = box_offices.changed() => {
                    self.outside.box_offices.clone_from(&box_offices.borrow_and_update());
                    self.republish();
                }
                input = inputs.recv() => match input {
                    Some(TaskInput::Datagram { from, payload }) => self.receive(from, &payload),
                    Some(TaskInput::Announce { seeds }) => {
                        self.seeds = seeds;
                        announce_at = Instant::now();
                    }
                    Some(TaskInput::SetWan(wan)) => self.set_wan(wan),
                    Some(TaskInput::SetAddress(address)) => self.set_address(address),
                    Some(TaskInput::Leave { said }) => {
                        self.leave();
                        // The caller may have stopped waiting.
                        let _ = said.send(());
                        return;
                    }
                    None => return,
                },
                () = sleep_until(due) => {}
            }
            let now = Instant::now();
            self.discount_stall(now.saturating_duration_since(due));
            while let Some(timer) = self.outside.timers.pop_due(now) {
                self.fire_timer(timer);
            }
            if announce_at <= now {
                announce_at = now + ANNOUNCE_INTERVAL;
                self.announce();
            }
            if ask_at <= now {
                // Retry sooner while there are no peers.
                ask_at =
                    now + if self.foca.num_members() > 0 { ANTI_ENTROPY_INTERVAL } else { ANNOUNCE_INTERVAL };
                self.send_summary();
                self.contact_unmet_seed();
            }
            if ping_at <= now {
                ping_at = now + PING_INTERVAL;
                self.pings += 1;
                if self.is_box_office() {
                    self.run_box_office_round(now);
                } else {
                    self.probe_neighbors(now);
                    self.run_full_node_round(now);
                }
            }
            if compare_at <= now {
                compare_at = now + REPUBLISH_INTERVAL;
                self.rescale_config();
                self.notify_suspects(now);
                self.publish_members();
            }
            if std::mem::take(&mut self.outside.has_news) | self.suspects_changed() {
                self.publish_at.get_or_insert(now + PUBLISH_DELAY);
            }
            if self.publish_at.is_some_and(|at| at <= now) {
                self.publish_members();
            }
        }
    }

    pub(super) fn is_box_office(&self) -> bool {
        self.outside.is_box_office(self.foca.identity().node)
    }

    /// Returns the peers that foca considers alive or suspects.
    pub(super) fn active_members(&self) -> impl Iterator<Item = NodeId> {
        self.foca.iter_members().map(|member| member.id().node)
    }

    /// Postpones all deadlines by a stall, and by the time to read the responses that arrived during it.
    fn discount_stall(&mut self, lateness: Duration) {
        if lateness < STALL_MIN || !self.tolerates_stalls.load(Ordering::Relaxed) {
            return;
        }
        // Based on the earliest timer, so that repeated stalls cannot push the timers ever further away.
        let resume_at = Instant::now() + PING_INTERVAL;
        let delay = self
            .outside
            .timers
            .next_deadline()
            .map_or(lateness, |due| resume_at.saturating_duration_since(due));
        self.outside.timers.postpone(delay);
        self.neighbours.mark_all_seen(Instant::now());
        self.direct.discount_stall(lateness + PING_INTERVAL);
        for (down_at, _suspect) in &mut self.suspicions {
            *down_at = resume_at.max(*down_at + lateness);
        }
    }

    fn set_address(&mut self, address: SocketAddr) {
        let moved = self.foca.identity().with_address(address);
        let result = self.foca.change_identity(moved, &mut self.outside);
        self.log_error(result);
    }

    fn fire_timer(&mut self, timer: Timer<MemberIdentity>) {
        // All other timers make foca probe, judge or contact random members.
        if self.is_box_office() && !matches!(timer, Timer::RemoveDown(_)) {
            return;
        }
        if let Timer::ChangeSuspectToDown { member_id, incarnation, .. } = &timer {
            // foca 2.0 notifies a member that it is down even if it refuted the suspicion in time, which
            // makes it rejoin under a new identity needlessly. Deliver this timer only if the suspicion is
            // still open.
            let is_open = self.foca.iter_members().any(|member| {
                member.id() == member_id
                    && member.state() == State::Suspect
                    && member.incarnation() == *incarnation
            });
            if !is_open {
                return;
            }
        }
        self.is_suspects_stale = true;
        let result = self.foca.handle_timer(timer, &mut self.outside);
        self.log_error(result);
    }

    /// Returns whether the set of suspected members changed since the last call. foca has no notification for
    /// this.
    fn suspects_changed(&mut self) -> bool {
        if !std::mem::take(&mut self.is_suspects_stale) {
            return false;
        }
        let suspects = self.foca.iter_members().filter(|member| member.state() == State::Suspect);
        let sum =
            suspects.fold(0_u64, |sum, member| sum.wrapping_add(member.id().node.0.wrapping_add(1 << 32)));
        std::mem::replace(&mut self.suspects, sum) != sum
    }

    fn receive(&mut self, from: NodeId, payload: &Bytes) {
        self.record_contact(from);
        match payload.split_first_chunk::<HEADER_BYTES>() {
            Some(([PROTOCOL_VERSION, FOCA_MESSAGE_TAG], packet)) => self.receive_packet(from, packet),
            Some(([PROTOCOL_VERSION, PING_MESSAGE_TAG], [])) => {
                self.neighbours.mark_seen(Instant::now(), from);
                self.outside.send(from, PONG_MESSAGE_TAG, &[]);
            }
            Some(([PROTOCOL_VERSION, SUMMARY_MESSAGE_TAG], summary)) => self.handle_summary(from, summary),
            Some(([PROTOCOL_VERSION, MEMBERS_MESSAGE_TAG], members)) => self.merge_members(from, members),
            Some(([PROTOCOL_VERSION, PONG_MESSAGE_TAG], [])) => {
                self.neighbours.mark_seen(Instant::now(), from)
            }
            Some(_) | None => self.reject_datagram(from, "unknown version or message type"),
        }
    }

    fn receive_packet(&mut self, from: NodeId, packet: &[u8]) {
        let header: Result<foca::Header<MemberIdentity>, _> = PostcardCodec.decode_header(packet);
        match header {
            Err(_damaged) => self.reject_datagram(from, "damaged"),
            Ok(header) if header.src.node != from => {
                self.reject_datagram(from, "claims to be from another node")
            }
            Ok(header) => {
                self.outside.update_address(&header.src);
                self.neighbours.mark_seen(Instant::now(), from);
                self.is_suspects_stale = true;
                let result = self.foca.handle_data(packet, &mut self.outside);
                if result.is_err() {
                    self.reject_datagram(from, "protocol violation");
                }
            }
        }
    }

    /// Sends a summary of the member list to a random full node, if there is one.
    fn send_summary(&mut self) {
        let peers: Vec<NodeId> =
            self.active_members().filter(|peer| !self.outside.is_box_office(*peer)).collect();
        if peers.is_empty() {
            return;
        }
        let peer = peers[self.random.random_range(0..peers.len())];
        let summary = anti_entropy::summarize_members(self.all_members().iter()).encode();
        self.outside.send(peer, SUMMARY_MESSAGE_TAG, &summary);
    }

    /// Returns all members, including this node, which foca's list omits.
    fn all_members(&self) -> Vec<foca::Member<MemberIdentity>> {
        let own = foca::Member::alive(self.foca.identity().clone());
        self.foca.iter_membership_state().cloned().chain([own]).collect()
    }

    fn handle_summary(&mut self, from: NodeId, summary: &[u8]) {
        let list = self.all_members();
        match anti_entropy::summarize_members(list.iter()).diff_mask(summary) {
            Some(differing) => {
                for datagram in anti_entropy::encode_members(list.iter(), differing) {
                    self.outside.send(from, MEMBERS_MESSAGE_TAG, &datagram);
                }
            }
            None => self.reject_datagram(from, "malformed summary"),
        }
    }

    fn merge_members(&mut self, from: NodeId, members: &[u8]) {
        let Some(members) = anti_entropy::decode_members(members) else {
            return self.reject_datagram(from, "malformed member list");
        };
        tracing::trace!(target: "probe", suspicion_from_member_list = {
            let mut alive = self.foca.iter_members().filter(|known| known.state() == State::Alive);
            alive.any(|known| members.contains(&foca::Member::new(known.id().clone(), known.incarnation(), State::Suspect)))
        });
        self.is_suspects_stale = true;
        // Do not rebroadcast: other nodes run their own comparisons.
        let result = self.foca.apply_many(members.into_iter(), false, &mut self.outside);
        self.log_error(result);
    }

    fn reject_datagram(&self, from: NodeId, what: &str) {
        self.outside.counts.refused.fetch_add(1, Ordering::Relaxed);
        tracing::debug!(%from, what, "rejected a membership datagram");
    }

    fn log_error(&self, result: Result<(), foca::Error>) {
        if let Err(error) = result {
            tracing::debug!(node = %self.foca.identity().node, %error, "membership");
        }
    }

    /// Announces this node to the seeds if it has no peers. Of many seeds, each attempt uses a random range.
    fn announce(&mut self) {
        if self.foca.num_members() > 0 || self.is_box_office() {
            return;
        }
        let mut seeds = self.seeds.clone();
        if seeds.len() > CONTACTS_MAX {
            let first = self.random.random_range(0..seeds.len());
            seeds.rotate_left(first);
            seeds.truncate(CONTACTS_MAX);
        }
        for (node, address) in seeds {
            self.announce_to(MemberIdentity::from_address(node, address));
        }
    }

    /// Announces this node to a peer, which responds with some of its members.
    pub(super) fn announce_to(&mut self, peer: MemberIdentity) {
        let result = self.foca.announce(peer, &mut self.outside);
        self.log_error(result);
    }

    /// Announces this node to one seed that it has neither met nor learned about since it started. Otherwise,
    /// nodes that started during a network partition would find peers on their own side and never look for
    /// the other side.
    fn contact_unmet_seed(&mut self) {
        let met: BTreeSet<NodeId> =
            self.foca.iter_membership_state().map(|member| member.id().node).collect();
        let unmet: Vec<_> = self.seeds.iter().filter(|(node, _address)| !met.contains(node)).collect();
        if met.is_empty() || unmet.is_empty() || self.is_box_office() {
            return;
        }
        let (node, address) = *unmet[self.random.random_range(0..unmet.len())];
        self.announce_to(MemberIdentity::from_address(node, address));
    }

    fn probe_neighbors(&mut self, now: Instant) {
        for silent in self.neighbours.take_silent_peers(now) {
            self.mark_suspect(now, silent);
        }
        self.expire_suspicions(now);
        if self.pings.is_multiple_of(NEIGHBOR_RESELECT_ROUNDS) {
            self.select_neighbors(now);
        }
        for peer in self.neighbours.monitored_peers() {
            self.outside.ping(peer);
        }
    }

    fn select_neighbors(&mut self, now: Instant) {
        let alive = self.foca.iter_members().filter(|member| member.state() == State::Alive);
        let mut peers: Vec<_> = alive.map(|member| member.id().node).collect();
        peers.retain(|peer| !self.outside.is_box_office(*peer));
        peers.sort_unstable();
        self.neighbours.select_nearest(
            now,
            self.foca.identity().node,
            peers.into_iter().map(|peer| (peer, self.outside.round_trip(peer))),
        );
    }

    pub(super) fn mark_suspect(&mut self, now: Instant, peer: NodeId) {
        let member = self.foca.iter_members().find(|member| member.id().node == peer);
        if let Some(member) = member.filter(|member| member.state() == State::Alive) {
            let suspect = foca::Member::new(member.id().clone(), member.incarnation(), State::Suspect);
            let down_at = now + suspicion_timeout(self.wan, self.set_for);
            self.suspicions.push((down_at, suspect.clone()));
            self.gossip_update(suspect);
        }
    }

    fn expire_suspicions(&mut self, now: Instant) {
        let (due, open) = std::mem::take(&mut self.suspicions).into_iter().partition(|(at, _)| *at <= now);
        self.suspicions = open;
        let due: Vec<(Instant, foca::Member<MemberIdentity>)> = due;
        for (_at, suspect) in due {
            if self.foca.iter_members().any(|member| *member == suspect) {
                let down = foca::Member::new(suspect.id().clone(), suspect.incarnation(), State::Down);
                self.gossip_update(down);
            }
        }
    }

    /// Notifies suspected members of the suspicion, and sets a deadline for every suspicion, whatever its
    /// origin. Without this, a member would stay suspected forever if the suspicion never reached it or its
    /// refutation never reached this node.
    ///
    /// A large cluster gives the refutation one round to spread, so that not every node connects to the suspect.
    /// The node whose probe failed does not wait, because its timeout can be shorter than two rounds.
    fn notify_suspects(&mut self, now: Instant) {
        if self.is_box_office() {
            return;
        }
        let suspects = self.foca.iter_members().filter(|member| member.state() == State::Suspect);
        for suspect in suspects.cloned().collect::<Vec<_>>() {
            let is_known = self.suspicions.iter().any(|(_at, known)| *known == suspect);
            let is_own = self.outside.timers.has_suspicion_of(suspect.id());
            if is_known || is_own || self.foca.num_members() <= CONTACTS_MAX {
                self.outside.send_member(suspect.id().node, &suspect);
            }
            if !is_known {
                self.suspicions.push((now + suspicion_timeout(self.wan, self.set_for), suspect));
            }
        }
    }

    fn gossip_update(&mut self, news: foca::Member<MemberIdentity>) {
        self.is_suspects_stale = true;
        let result = self.foca.apply_many(std::iter::once(news), true, &mut self.outside);
        self.log_error(result);
        let result = self.foca.gossip(&mut self.outside);
        self.log_error(result);
        self.outside.has_news = true;
    }

    /// Replaces foca, which cannot change its periods. The identity stays, so peers see no restart.
    fn set_wan(&mut self, wan: bool) {
        if std::mem::replace(&mut self.wan, wan) == wan {
            return;
        }
        let identity = self.foca.identity().clone();
        let members = self.all_members();
        let random = Xoshiro256PlusPlus::seed_from_u64(self.random.random());
        self.foca = Foca::new(identity, foca_config(wan, self.set_for), random, PostcardCodec);
        self.outside.timers = TimerQueue::default();
        let result = self.foca.apply_many(members.into_iter(), false, &mut self.outside);
        self.log_error(result);
    }

    fn rescale_config(&mut self) {
        let members = self.foca.num_members() + 1;
        if members.abs_diff(self.set_for) * 5 > self.set_for {
            self.set_for = members;
            // The periods stay the same, because foca rejects changes to them.
            let result = self.foca.set_config(foca_config(self.wan, members));
            self.log_error(result);
        }
    }

    /// Publishes the member list soon, even if foca's list is unchanged.
    pub(super) fn republish(&mut self) {
        self.published.clear();
        self.outside.has_news = true;
    }

    fn publish_members(&mut self) {
        self.publish_at = None;
        // Comparing the lists is much cheaper than building the map.
        let own = foca::Member::alive(self.foca.identity().clone());
        if self.foca.iter_membership_state().chain([&own]).eq(&self.published) {
            return;
        }
        self.published = self.all_members();
        let mut members = Vec::with_capacity(self.published.len());
        for member in self.foca.iter_membership_state() {
            let identity = member.id();
            let state = match member.state() {
                State::Alive => Liveness::Alive,
                State::Suspect => Liveness::Suspect,
                State::Down if identity.is_leaving => Liveness::Left,
                State::Down => Liveness::Down,
            };
            let state = self.own_verdict(identity.node, state);
            if state.is_active() {
                self.outside.update_address(identity);
            }
            members
                .push((identity.node, identity.to_member(state, self.outside.is_box_office(identity.node))));
        }
        let mut members: Members = members.into_iter().collect();
        members.insert(own.id().node, own.id().to_member(Liveness::Alive, self.is_box_office()));
        let is_news = self.members.send_if_modified(|reported| {
            let is_changed = **reported != members;
            if is_changed {
                *reported = Arc::new(members);
            }
            is_changed
        });
        if is_news {
            self.select_neighbors(Instant::now());
        }
    }

    fn leave(&mut self) {
        let leaving = self.foca.identity().to_leaving();
        if self.is_box_office() {
            let left = foca::Member::down(leaving);
            for peer in self.active_members().filter(|peer| !self.outside.is_box_office(*peer)) {
                self.outside.send_member(peer, &left);
            }
            return;
        }
        let result = self.foca.change_identity(leaving, &mut self.outside);
        self.log_error(result);
        let result = self.foca.leave_cluster(&mut self.outside);
        self.log_error(result);
        for _ in 0..LEAVE_GOSSIP_ROUNDS {
            let result = self.foca.gossip(&mut self.outside);
            self.log_error(result);
        }
    }
}
