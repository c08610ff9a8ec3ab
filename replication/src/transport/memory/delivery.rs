//! Delayed delivery to a node, in order of arrival time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::mpsc;

use super::super::dispatcher::Dispatcher;
use super::super::kind::TrafficKind;
use super::connection::{Connection, NodeInstance};
use super::stream::RemoteHalves;
use super::{MemoryNetwork, NodeClock};
use crate::identity::NodeId;

/// A datagram, message or new stream in transit to a node.
pub(super) enum InFlightItem {
    Datagram { kind: TrafficKind, payload: Bytes },
    Message { kind: TrafficKind, payload: Bytes, connection: Arc<Connection> },
    Stream { kind: TrafficKind, ends: Box<RemoteHalves>, connection: Arc<Connection> },
}

impl InFlightItem {
    pub(super) fn dispatch(self, from: NodeId, switch: &Dispatcher) {
        match self {
            Self::Datagram { kind, payload } => switch.dispatch_datagram(from, kind, payload),
            Self::Message { kind, payload, .. } => switch.dispatch_message(from, kind, payload),
            Self::Stream { kind, ends, .. } => switch.dispatch_stream(from, kind, ends.into_duplex()),
        }
    }
}

/// The delivery queue of a node.
pub(super) struct DeliveryQueue(mpsc::UnboundedSender<(NodeInstance, InFlightItem, Duration)>);

impl DeliveryQueue {
    pub(super) fn start(
        network: MemoryNetwork,
        end: NodeInstance,
        switch: Arc<Dispatcher>,
        clock: NodeClock,
    ) -> Self {
        let (sender, parcels) = mpsc::unbounded_channel();
        tokio::spawn(run_delivery(DeliveryTask { network, end, switch, clock }, parcels));
        Self(sender)
    }

    pub(super) fn enqueue(&self, from: NodeInstance, parcel: InFlightItem, due: Duration) {
        // An error means that the node's runtime has shut down.
        let _ = self.0.send((from, parcel, due));
    }
}

struct DeliveryTask {
    network: MemoryNetwork,
    end: NodeInstance,
    switch: Arc<Dispatcher>,
    clock: NodeClock,
}

async fn run_delivery(
    carrier: DeliveryTask,
    mut parcels: mpsc::UnboundedReceiver<(NodeInstance, InFlightItem, Duration)>,
) {
    let mut under_way = BTreeMap::new();
    let mut number = 0u64;
    loop {
        let next = under_way.first_key_value().map(|((due, _number), _parcel)| *due);
        let due = async {
            match next {
                Some(due) => tokio::time::sleep_until(carrier.clock.to_instant(due)).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            taken = parcels.recv() => {
                let Some((from, parcel, due)) = taken else { return };
                number += 1;
                under_way.insert((due, number), (from, parcel));
            }
            () = due => {
                if let Some((_when, (from, parcel))) = under_way.pop_first() {
                    carrier.deliver(from, parcel);
                }
            }
        }
    }
}

impl DeliveryTask {
    fn deliver(&self, from: NodeInstance, parcel: InFlightItem) {
        let connection = match &parcel {
            InFlightItem::Datagram { .. } => None,
            InFlightItem::Message { connection, .. } | InFlightItem::Stream { connection, .. } => {
                Some(connection.clone())
            }
        };
        let Some(connection) = connection else {
            // A datagram in flight is lost if the link is cut. Its sender may have left by now.
            let links = self.network.0.links.lock();
            let passes =
                !links.cut.contains(&(from.node, self.end.node)) && links.exchange_starts(from, self.end);
            drop(links);
            if passes {
                parcel.dispatch(from.node, &self.switch);
            }
            return;
        };
        if !connection.is_broken() && self.network.0.links.lock().can_deliver(from, self.end) {
            parcel.dispatch(from.node, &self.switch);
            return;
        }
        // Simulate retransmission until the link is restored or the connection breaks.
        let network = self.network.clone();
        let clock = self.clock;
        let switch = Arc::clone(&self.switch);
        tokio::spawn(async move {
            if connection.wait_until_deliverable(&network, clock, from).await.is_ok() {
                parcel.dispatch(from.node, &switch);
            }
        });
    }
}
