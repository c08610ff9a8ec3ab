//! foca's access to the network and the clock, and the datagrams of the membership protocol.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::{BufMut, BytesMut};
use foca::{Codec, Header, Message, Notification, PostcardCodec, Timer};
use tokio::time::Instant;

use super::identity::MemberIdentity;
use super::settings::HEADER_BYTES;
use super::timers::TimerQueue;
use super::{MembershipCounters, anti_entropy};
use crate::identity::NodeId;
use crate::transport::{TrafficKind, Transport};

/// The wire format version.
pub(super) const PROTOCOL_VERSION: u8 = 1;
/// Message type: a foca packet.
pub(super) const FOCA_MESSAGE_TAG: u8 = 0;
/// Message type: a ping to a neighbor.
pub(super) const PING_MESSAGE_TAG: u8 = 1;
/// Message type: the reply to a ping.
pub(super) const PONG_MESSAGE_TAG: u8 = 2;
/// Message type: a summary of the sender's member list.
pub(super) const SUMMARY_MESSAGE_TAG: u8 = 3;
/// Message type: the members that differ from a summary.
pub(super) const MEMBERS_MESSAGE_TAG: u8 = 4;

/// The foca runtime: transport, timers and notifications.
pub(super) struct FocaRuntime {
    transport: Arc<dyn Transport>,
    pub(super) timers: TimerQueue,
    /// The socket address of each peer's highest known incarnation.
    addresses: BTreeMap<NodeId, (u64, SocketAddr)>,
    pub(super) counts: Arc<MembershipCounters>,
    pub(super) has_news: bool,
    /// Includes this node if it is one.
    pub(super) box_offices: BTreeSet<NodeId>,
    /// On a full node in a cluster with box offices, the other active full nodes as of the last ping round.
    pub(super) full_nodes: Vec<MemberIdentity>,
    /// The number of gossip messages that were copied to a full node.
    copies: usize,
    /// Set on a box office when its identity or incarnation has changed.
    pub(super) must_announce: bool,
}

impl FocaRuntime {
    pub(super) fn new(transport: Arc<dyn Transport>, counts: Arc<MembershipCounters>) -> Self {
        Self {
            transport,
            timers: TimerQueue::default(),
            addresses: BTreeMap::new(),
            counts,
            has_news: false,
            box_offices: BTreeSet::new(),
            full_nodes: Vec::new(),
            copies: 0,
            must_announce: false,
        }
    }

    pub(super) fn is_box_office(&self, node: NodeId) -> bool {
        self.box_offices.contains(&node)
    }

    pub(super) fn round_trip(&self, peer: NodeId) -> Option<Duration> {
        self.transport.round_trip(peer)
    }

    pub(super) fn update_address(&mut self, peer: &MemberIdentity) {
        let known = self.addresses.get(&peer.node);
        let is_news = known.is_none_or(|(incarnation, address)| {
            peer.incarnation >= *incarnation && peer.address != *address
        });
        // A peer that started without a route announces a wildcard until it notices its new IP address.
        if is_news && !peer.address.ip().is_unspecified() {
            self.transport.set_address(peer.node, peer.address);
        }
        if known.is_none_or(|(incarnation, _address)| peer.incarnation >= *incarnation) {
            self.addresses.insert(peer.node, (peer.incarnation, peer.address));
        }
    }

    pub(super) fn send(&self, to: NodeId, what: u8, data: &[u8]) {
        let mut payload = BytesMut::with_capacity(HEADER_BYTES + data.len());
        payload.put_u8(PROTOCOL_VERSION);
        payload.put_u8(what);
        payload.put_slice(data);
        self.transport.send_datagram(to, TrafficKind::Membership, payload.freeze());
    }

    pub(super) fn ping(&self, peer: NodeId) {
        self.send(peer, PING_MESSAGE_TAG, &[]);
    }

    /// Sends a member list that has only this member.
    pub(super) fn send_member(&self, to: NodeId, member: &foca::Member<MemberIdentity>) {
        for datagram in anti_entropy::encode_members(std::iter::once(member), u64::MAX) {
            self.send(to, MEMBERS_MESSAGE_TAG, &datagram);
        }
    }

    /// Sends a packet that is addressed to a box office to one of the full nodes, which take turns.
    fn copy_to_full_node(&mut self, header: Header<MemberIdentity>, updates: &[u8]) {
        self.copies += 1;
        let Some(turn) = self.copies.checked_rem(self.full_nodes.len()) else { return };
        let header = Header { dst: self.full_nodes[turn].clone(), ..header };
        let mut packet = BytesMut::new();
        // Encoding into a growable buffer cannot run out of space.
        if PostcardCodec.encode_header(&header, &mut packet).is_ok() {
            packet.put_slice(updates);
            self.send(header.dst.node, FOCA_MESSAGE_TAG, &packet);
        }
    }
}

impl foca::Runtime<MemberIdentity> for FocaRuntime {
    fn notify(&mut self, notification: Notification<'_, MemberIdentity>) {
        self.has_news = true;
        if let Notification::Rejoin(identity) = notification {
            self.counts.rejoined.fetch_add(1, Ordering::Relaxed);
            tracing::info!(
                incarnation = identity.incarnation,
                "this node rejoined the cluster after being declared down"
            );
        }
    }

    fn send_to(&mut self, to: MemberIdentity, data: &[u8]) {
        self.update_address(&to);
        let mut updates = data;
        if !self.box_offices.is_empty()
            && let Ok(header) = Codec::<MemberIdentity>::decode_header(&mut PostcardCodec, &mut updates)
        {
            match (self.is_box_office(header.src.node), &header.message, self.is_box_office(to.node)) {
                // Without its timers, foca gossips only about this node itself.
                (true, Message::Gossip, _) => {
                    self.must_announce = true;
                    return;
                }
                (true, Message::IndirectPing { .. }, true) => return,
                (false, Message::Gossip, true) => self.copy_to_full_node(header, updates),
                _ => {}
            }
        }
        self.send(to.node, FOCA_MESSAGE_TAG, data);
    }

    fn submit_after(&mut self, timer: Timer<MemberIdentity>, after: Duration) {
        self.timers.add(Instant::now() + after, timer);
    }
}
