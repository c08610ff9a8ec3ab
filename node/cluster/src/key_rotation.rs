//! Carries out the rotation of signing keys.
//!
//! 1. The node that receives the operator's request stages a random secret and records its public key in the
//!    directory. From then on, every node accepts the key, and door scanners download it.
//! 2. Every full node fetches the secret from a peer, checks it against the public key and stages it.
//! 3. The directory's leader activates the key once it is due and every running node reports that it is ready.
//! 4. Every full node installs the key and signs with it. A node that was down does steps 2 and 4 when it returns.
//!
//! **Architecture invariant**: a secret travels only on streams of [`TrafficKind::Keys`] between full nodes. It is
//! never in the log, the feed or gossip. The keys of shared HTTPS certificates use the same streams, and so do
//! [box offices' certificate orders](crate::box_office::certificates), which contain no secret.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_replication::NodeId;
use marquee_replication::transport::{TrafficKind, call, serve_call};
use marquee_state::directory::{Command, DIRECTORY_GROUP, KeyKind, SharedDirectoryView, SigningKeyRecord};
use marquee_state::key_ring::{KeyRing, public_key_of};
use marquee_state::keys::{KeyError, SecretKey};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use zeroize::Zeroizing;

use crate::box_office::certificates::{OrderReply, OrderRequest, handle_order};
use crate::membership::net::ClusterNetwork;
use crate::replica::Replica;
use crate::rpc;

/// Interval between attempts while a rotation is incomplete.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// The interval doubles up to this value while a secret is missing, because each attempt asks every peer.
const RETRY_INTERVAL_MAX: Duration = Duration::from_secs(10);
const PEER_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum concurrent requests, counted separately for full and confined nodes. Further ones are dropped.
const MAX_CONCURRENT_REQUESTS: usize = 64;
/// How long a confined box office can delay an activation. A stolen one must not be able to prevent it.
const OFFICE_WAIT_MS: u64 = 30_000;
/// Time for all nodes to switch to an activated token key. It extends the validity of the earlier keys.
const SWITCH_MARGIN: Duration = Duration::from_secs(60);

/// The HTTPS certificates that other full nodes may fetch, by name. Each is a PEM chain with its key.
pub(crate) type OfferedCertificates = Mutex<BTreeMap<String, Zeroizing<Vec<u8>>>>;

#[derive(Serialize, Deserialize)]
pub(crate) enum KeyRequest {
    /// Asks whether the node accepts the key and, if it is a full node, has stored its secret.
    IsReady(KeyKind, u32),
    Secret(KeyKind, u32),
    HttpsCertificate(String),
    /// The only request that a confined box office may send.
    OfficeOrder(OrderRequest),
}

#[derive(Serialize, Deserialize)]
pub(crate) enum KeyReply {
    Ready,
    Secret([u8; 32]),
    Declined,
    HttpsCertificate(Vec<u8>),
    OfficeOrder(OrderReply),
}

/// Why a node cannot sign with a key yet.
#[derive(Debug, thiserror::Error)]
enum SyncError {
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error(transparent)]
    Task(#[from] tokio::task::JoinError),
    #[error("no reachable node has its secret; if none returns, see \"A lost secret\" in docs/security.md")]
    Unavailable,
    #[error("this node has a different key file with that number; remove it and restart the node")]
    NumberTaken,
}

/// A node's part in key rotations.
pub struct KeyRotation {
    tokens: KeyRing,
    tickets: KeyRing,
    views: Arc<SharedDirectoryView>,
    net: Option<Arc<ClusterNetwork>>,
    token_lifetime: Duration,
}

impl KeyRotation {
    /// Starts answering the requests of peers, for as long as the result is alive.
    #[must_use]
    pub fn start(
        tokens: KeyRing,
        tickets: KeyRing,
        views: Arc<SharedDirectoryView>,
        net: Option<Arc<ClusterNetwork>>,
        token_lifetime: Duration,
    ) -> Arc<Self> {
        let rotation = Arc::new(Self { tokens, tickets, views, net, token_lifetime });
        rotation.serve_peers();
        rotation
    }

    /// Fetches, installs and activates keys until it is dropped.
    #[compile_once]
    pub async fn run(self: Arc<Self>, replica: Replica) {
        if self.is_confined() {
            return std::future::pending().await;
        }
        let mut changes = self.views.subscribe();
        let mut reported = Vec::new();
        let mut interval = RETRY_INTERVAL;
        loop {
            let view = self.views.current();
            let mut is_complete = true;
            let mut has_failed = false;
            let mut keys: Vec<SigningKeyRecord> = Vec::new();
            for kind in KeyKind::ALL {
                keys.extend(view.signing_keys(kind).filter(|key| key.expires_ms.is_none()));
            }
            // The newest keys are the most urgent.
            for key in keys.into_iter().rev() {
                let result = self.sync(key).await;
                is_complete &= result.is_ok() && !key.is_pending();
                has_failed |= result.is_err();
                match result {
                    Ok(()) if key.is_pending() => self.activate_if_ready(&replica, key).await,
                    Err(error) if !reported.contains(&key) => {
                        reported.push(key);
                        let kind = key.kind.name();
                        let number = key.number;
                        tracing::warn!(kind, number, %error, "failed to store a signing key; will retry");
                    }
                    Ok(()) | Err(_) => {}
                }
            }
            if !has_failed {
                interval = RETRY_INTERVAL;
            }
            if is_complete {
                // This cannot fail, because `self` keeps the sender alive.
                let _ = changes.changed().await;
            } else {
                let has_changed = tokio::time::timeout(interval, changes.changed()).await.is_ok();
                interval = if has_changed { RETRY_INTERVAL } else { RETRY_INTERVAL_MAX.min(interval * 2) };
            }
        }
    }

    const fn ring(&self, kind: KeyKind) -> &KeyRing {
        match kind {
            KeyKind::Token => &self.tokens,
            KeyKind::Ticket => &self.tickets,
        }
    }

    fn is_confined(&self) -> bool {
        self.net.as_ref().is_some_and(|net| net.belonging.is_confined())
    }

    /// Stores a key's secret on this node, and installs it if the key is active.
    async fn sync(&self, key: SigningKeyRecord) -> Result<(), SyncError> {
        let ring = self.ring(key.kind).clone();
        if let Some(installed) = ring.installed_key(key.number) {
            return if installed == key.public_key { Ok(()) } else { Err(SyncError::NumberTaken) };
        }
        let (secret, is_stored) = match self.stored_secret(key).await? {
            Some(secret) => (secret, true),
            None => (self.fetch(key).await.ok_or(SyncError::Unavailable)?, false),
        };
        let store = move || match (key.is_active(), is_stored) {
            (true, _) => ring.install(&key, &secret),
            (false, false) => ring.stage(&secret).map(drop),
            (false, true) => Ok(()),
        };
        Ok(tokio::task::spawn_blocking(store).await??)
    }

    async fn stored_secret(&self, key: SigningKeyRecord) -> Result<Option<SecretKey>, SyncError> {
        let ring = self.ring(key.kind).clone();
        Ok(tokio::task::spawn_blocking(move || ring.secret(&key.public_key)).await??)
    }

    async fn fetch(&self, key: SigningKeyRecord) -> Option<SecretKey> {
        let net = self.net.as_ref()?;
        let view = self.views.current();
        let mut peers = net.live_peers();
        peers.retain(|peer| !view.offices().contains_key(peer));
        for peer in peers {
            if let Some(KeyReply::Secret(secret)) =
                ask(net, peer, KeyRequest::Secret(key.kind, key.number)).await
            {
                let secret = SecretKey::new(secret);
                if public_key_of(&SigningKey::from_bytes(&secret)) == key.public_key {
                    return Some(secret);
                }
                tracing::warn!(%peer, "rejected a signing key from a peer: it does not match the public key");
            }
        }
        None
    }

    async fn activate_if_ready(&self, replica: &Replica, key: SigningKeyRecord) {
        let Some(directory) = replica.context().replica(DIRECTORY_GROUP) else { return };
        let Some(overdue_ms) = directory.now_ms().checked_sub(key.due_ms) else { return };
        if !directory.is_leader() || !self.are_peers_ready(key, overdue_ms < OFFICE_WAIT_MS).await {
            return;
        }
        let configured = replica
            .context()
            .setting_or(self.token_lifetime, |cluster| cluster.accounts.access_token_lifetime);
        // Tokens from before a change of the setting may still be valid.
        let lifetime = configured.max(self.token_lifetime);
        let overlap_ms = match key.kind {
            KeyKind::Token => u64::try_from((lifetime + SWITCH_MARGIN).as_millis()).ok(),
            KeyKind::Ticket => None,
        };
        let kind = key.kind.name();
        let number = key.number;
        let command = Command::ActivateSigningKey { kind: key.kind, number, overlap_ms };
        match directory.submit_directory(None, command).await {
            Ok(Ok(_done)) => tracing::info!(kind, number, "activated a signing key"),
            result => tracing::debug!(kind, number, ?result, "failed to activate a signing key; will retry"),
        }
    }

    /// Returns whether every peer is ready or down. Peers that seem down are asked too, because liveness is a hint.
    async fn are_peers_ready(&self, key: SigningKeyRecord, includes_offices: bool) -> bool {
        let (Some(net), view) = (&self.net, self.views.current()) else { return true };
        let mut peers: Vec<NodeId> = view.members().map(|node| node.id).collect();
        peers.retain(|peer| {
            *peer != net.belonging.node() && (includes_offices || !view.offices().contains_key(peer))
        });
        let mut requests = Vec::new();
        for peer in peers {
            requests.push(is_peer_ready(net, peer, key));
        }
        !join_all(requests).await.contains(&false)
    }

    fn serve_peers(self: &Arc<Self>) {
        let Some(net) = &self.net else { return };
        let rotation = Arc::downgrade(self);
        let [full, confined] = [MAX_CONCURRENT_REQUESTS; 2].map(|permits| Arc::new(Semaphore::new(permits)));
        net.switch.on_stream(TrafficKind::Keys, move |from, stream| {
            let Some(rotation) = rotation.upgrade() else { return };
            let Some(net) = rotation.net.clone() else { return };
            let is_full_node =
                !net.transport.is_confined(from) && !rotation.views.current().offices().contains_key(&from);
            let permits = Arc::clone(if is_full_node { &full } else { &confined });
            let Ok(permit) = permits.try_acquire_owned() else { return };
            net.spawn(async move {
                let served =
                    serve_call(stream, from, |frame| rotation.handle_request(from, frame, is_full_node));
                if !matches!(tokio::time::timeout(PEER_TIMEOUT, served).await, Ok(Ok(()))) {
                    tracing::debug!(%from, "key request from a peer failed or timed out");
                }
                drop(permit);
            });
        });
    }

    async fn handle_request(self: Arc<Self>, from: NodeId, frame: Bytes, is_full_node: bool) -> Bytes {
        let reply = match rpc::decode_message::<KeyRequest>(&frame) {
            Some(KeyRequest::OfficeOrder(request)) => {
                self.net.as_ref().and_then(|net| handle_order(net, from, request)).map(KeyReply::OfficeOrder)
            }
            Some(request) if is_full_node => self.answer(request).await,
            Some(_) | None => None,
        };
        rpc::encode_message(&reply.unwrap_or(KeyReply::Declined))
    }

    async fn answer(&self, request: KeyRequest) -> Option<KeyReply> {
        let (kind, number, wants_secret) = match request {
            KeyRequest::IsReady(kind, number) => (kind, number, false),
            KeyRequest::Secret(kind, number) => (kind, number, true),
            KeyRequest::HttpsCertificate(name) => {
                let pem = self.net.as_ref()?.https_certificates.lock().get(name.as_str())?.to_vec();
                return Some(KeyReply::HttpsCertificate(pem));
            }
            KeyRequest::OfficeOrder(_) => return None,
        };
        let key = *self.views.current().signing_key(kind, number)?;
        if self.is_confined() {
            return (!wants_secret).then_some(KeyReply::Ready);
        }
        let secret = self.stored_secret(key).await.ok()??;
        Some(if wants_secret { KeyReply::Secret(*secret) } else { KeyReply::Ready })
    }
}

/// Lets other full nodes fetch a certificate chain and its key under `name`. `None` withdraws the offer.
pub fn set_https_certificate_offer(net: &ClusterNetwork, name: &str, pem: Option<&[u8]>) {
    match pem {
        Some(pem) => net.https_certificates.lock().insert(name.to_owned(), Zeroizing::new(pem.to_vec())),
        None => net.https_certificates.lock().remove(name),
    };
}

/// Fetches the certificate that `peer` offers under `name`. Returns `None` if the peer declines or does not respond.
#[compile_once]
pub async fn fetch_https_certificate(
    net: &ClusterNetwork,
    peer: NodeId,
    name: &str,
) -> Option<Zeroizing<Vec<u8>>> {
    let reply = ask(net, peer, KeyRequest::HttpsCertificate(name.to_owned())).await?;
    if let KeyReply::HttpsCertificate(pem) = reply { Some(Zeroizing::new(pem)) } else { None }
}

async fn is_peer_ready(net: &ClusterNetwork, peer: NodeId, key: SigningKeyRecord) -> bool {
    match ask(net, peer, KeyRequest::IsReady(key.kind, key.number)).await {
        Some(reply) => matches!(reply, KeyReply::Ready),
        None => !net.is_alive(peer),
    }
}

pub(crate) async fn ask(net: &ClusterNetwork, peer: NodeId, request: KeyRequest) -> Option<KeyReply> {
    let reply =
        call(&*net.transport, peer, TrafficKind::Keys, rpc::encode_message(&request), PEER_TIMEOUT).await;
    rpc::decode_message(
        &reply.inspect_err(|error| tracing::debug!(%peer, %error, "key request to a peer failed")).ok()?,
    )
}
