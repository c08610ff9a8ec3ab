//! A chitchat transport on top of the cluster transport.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use bytes::{BufMut, Bytes, BytesMut};
use chitchat::transport::{Socket, Transport as ChitchatTransport};
use chitchat::{ChitchatMessage, Deserializable, Serializable};
use tokio::sync::{Mutex, OwnedMutexGuard, Semaphore, mpsc};

use super::{GossipCounters, addresses};
use crate::identity::NodeId;
use crate::transport::{Dispatcher, TrafficKind, Transport};

/// The wire format version.
const PROTOCOL_VERSION: u8 = 1;
const UNCOMPRESSED_TAG: u8 = 0;
const COMPRESSED_TAG: u8 = 1;
/// Shorter messages do not benefit from compression.
const COMPRESSION_THRESHOLD_BYTES: usize = 512;
const COMPRESSION_LEVEL: i32 = 1;
/// The maximum size of a chitchat message.
const MESSAGE_BYTES_MAX: usize = 65_507;
/// The timeout for sending a message.
const SEND_TIMEOUT: Duration = Duration::from_secs(5);
/// The capacity of the queue of incoming messages.
const INCOMING_MESSAGES_MAX: usize = 256;
/// The maximum number of outgoing messages in flight.
const OUTGOING_MESSAGES_MAX: usize = 32;

/// The transport given to chitchat. It is reopened when chitchat restarts.
#[derive(Clone)]
pub(super) struct GossipTransport {
    transport: Arc<dyn Transport>,
    counts: Arc<GossipCounters>,
    incoming: Arc<Mutex<mpsc::Receiver<(NodeId, Bytes)>>>,
    outgoing: Arc<Semaphore>,
}

impl GossipTransport {
    pub(super) fn new(
        transport: Arc<dyn Transport>,
        switch: &Dispatcher,
        counts: Arc<GossipCounters>,
    ) -> Self {
        let (sender, incoming) = mpsc::channel(INCOMING_MESSAGES_MAX);
        switch.on_message(TrafficKind::Gossip, {
            let counts = Arc::clone(&counts);
            move |from, payload| {
                if sender.try_send((from, payload)).is_err() {
                    counts.dropped.fetch_add(1, Ordering::Relaxed);
                }
            }
        });
        let incoming = Arc::new(Mutex::new(incoming));
        Self { transport, counts, incoming, outgoing: Arc::new(Semaphore::new(OUTGOING_MESSAGES_MAX)) }
    }

    fn send(&self, to: NodeId, message: &ChitchatMessage) {
        let Ok(permit) = Arc::clone(&self.outgoing).try_acquire_owned() else {
            self.counts.dropped.fetch_add(1, Ordering::Relaxed);
            return;
        };
        let sent = self.transport.send_message(to, TrafficKind::Gossip, encode(message), SEND_TIMEOUT);
        let counts = Arc::clone(&self.counts);
        tokio::spawn(async move {
            if let Err(error) = sent.await {
                counts.unsent.fetch_add(1, Ordering::Relaxed);
                tracing::debug!(%to, %error, "failed to send a gossip message");
            }
            drop(permit);
        });
    }
}

#[async_trait]
impl ChitchatTransport for GossipTransport {
    async fn open(&self, _listen: SocketAddr) -> anyhow::Result<Box<dyn Socket>> {
        let incoming = Arc::clone(&self.incoming).lock_owned().await;
        Ok(Box::new(GossipSocket { post: self.clone(), incoming }))
    }
}

/// The socket given to chitchat. Any socket error stops chitchat permanently, so problems with a single peer
/// are only counted and never returned as errors.
struct GossipSocket {
    post: GossipTransport,
    incoming: OwnedMutexGuard<mpsc::Receiver<(NodeId, Bytes)>>,
}

#[async_trait]
impl Socket for GossipSocket {
    async fn send(&mut self, to: SocketAddr, message: ChitchatMessage) -> anyhow::Result<()> {
        let (to, is_chosen) = addresses::decode_address(to);
        let is_first = match message {
            ChitchatMessage::Syn { .. } => true,
            ChitchatMessage::SynAck { .. } | ChitchatMessage::Ack { .. } | ChitchatMessage::BadCluster => {
                false
            }
        };
        if is_chosen || !is_first {
            self.post.send(to, &message);
        }
        Ok(())
    }

    async fn recv(&mut self) -> anyhow::Result<(SocketAddr, ChitchatMessage)> {
        loop {
            let Some((from, payload)) = self.incoming.recv().await else {
                // The switch was dropped, so no further messages will arrive.
                return std::future::pending().await;
            };
            match decode(&payload) {
                Some(message) => return Ok((addresses::advertised_address(from), message)),
                None => {
                    self.post.counts.refused.fetch_add(1, Ordering::Relaxed);
                    tracing::debug!(%from, "rejected a malformed gossip message");
                }
            }
        }
    }
}

fn encode(message: &ChitchatMessage) -> Bytes {
    let plain = message.serialize_to_vec();
    let compressed = if plain.len() >= COMPRESSION_THRESHOLD_BYTES {
        zstd::bulk::compress(&plain, COMPRESSION_LEVEL).ok()
    } else {
        None
    };
    let (sort, body) = match &compressed {
        Some(compressed) if compressed.len() < plain.len() => (COMPRESSED_TAG, compressed),
        Some(_) | None => (UNCOMPRESSED_TAG, &plain),
    };
    let mut payload = BytesMut::with_capacity(2 + body.len());
    payload.put_u8(PROTOCOL_VERSION);
    payload.put_u8(sort);
    payload.put_slice(body);
    payload.freeze()
}

fn decode(payload: &[u8]) -> Option<ChitchatMessage> {
    let plain = match payload.split_first_chunk::<2>()? {
        ([PROTOCOL_VERSION, UNCOMPRESSED_TAG], body) if body.len() <= MESSAGE_BYTES_MAX => body.to_vec(),
        // Do not trust the declared length: limit the decompressed size.
        ([PROTOCOL_VERSION, COMPRESSED_TAG], body) => zstd::bulk::decompress(body, MESSAGE_BYTES_MAX).ok()?,
        (_, _) => return None,
    };
    let mut rest = plain.as_slice();
    let message = ChitchatMessage::deserialize(&mut rest).ok()?;
    rest.is_empty().then_some(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_payloads_are_rejected() {
        let good = encode(&ChitchatMessage::BadCluster);
        assert_eq!(decode(&good), Some(ChitchatMessage::BadCluster));
        let mut other_version = good.to_vec();
        other_version[0] = 2;
        assert_eq!(decode(&other_version), None);
        for length in 0..good.len() {
            assert_eq!(decode(&good[..length]), None);
        }
        assert_eq!(decode(&[PROTOCOL_VERSION, COMPRESSED_TAG, 1, 2, 3]), None);
        let bomb = zstd::bulk::compress(&vec![0; 16 << 20], 1).unwrap();
        assert_eq!(decode(&[&[PROTOCOL_VERSION, COMPRESSED_TAG], bomb.as_slice()].concat()), None);
    }
}
