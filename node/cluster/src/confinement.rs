//! Credentials that a confined box office gets instead of the cluster's secrets.
//!
//! On joining, it receives a certificate for a key it generated itself, a ticket key valid only for its
//! venues, the form token key, and the public keys for access tokens and tickets. It stores them on disk so
//! that it can start offline.
//!
//! It then renews its certificate with a full node once a minute. Like a joining node, it authenticates with
//! a signature instead of a certificate, so renewal works even after the certificate has expired. The request
//! includes the box office's run id, which identifies the current run of its process. Full nodes put the
//! same kind of id in their own certificates. An outdated run id reveals a stale copy of the data
//! directory.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use marquee_replication::transport::{Barred, Refusal, Standing, Starts, join_call};
use marquee_replication::trust::{ClusterAuthority, Validity};
use marquee_replication::{NodeId, Start};
use marquee_state::directory::{NewcomerKey, NodeStatus, Office, OfficeKeys, TokenHash, View, Views};
use marquee_state::keys::{KeyError, KeyFolder, PublicKeys, SecretKey, form_key, office_ticket_key};
use serde::{Deserialize, Serialize};

use crate::identity::{Belonging, BelongingError};
use crate::joining::JoinError;
use crate::net::Net;
use crate::newcomer::{Newcomer, Proof};
use crate::rpc;

/// Name of the key that signs web form tokens, in a confined box office's key directory.
pub const FORM_KEY: &str = "forms";
/// Interval between certificate renewals.
const REPORT_EVERY: Duration = Duration::from_secs(60);
/// Retry delay after a failed renewal, and the timeout for each peer.
const REPORT_AGAIN: Duration = Duration::from_secs(3);

/// The cluster's public keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterKeys {
    /// Keys that verify access tokens.
    pub access: PublicKeys,
    /// Keys that verify ticket codes.
    pub ticket: PublicKeys,
}

/// The credentials that a box office receives when it joins.
#[derive(Serialize, Deserialize)]
pub(crate) struct Outfit {
    issued: Issued,
    secrets: Vec<(String, Bytes)>,
    peers: Vec<(NodeId, SocketAddr)>,
}

/// The certificates and public keys that a box office receives at each renewal. Contains no secrets.
#[derive(Serialize, Deserialize)]
pub(crate) struct Issued {
    certificates: String,
    keys: ClusterKeys,
}

/// A box office's certificate renewal request.
#[derive(Serialize, Deserialize)]
pub(crate) struct Renewal {
    office: NodeId,
    start: Option<Start>,
    proof: Proof,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Renewed {
    Issued(Issued),
    Removed,
    Outdated,
    Refused(String),
}

/// Issues credentials on a full node.
pub(crate) struct Issuer<'n> {
    pub(crate) authority: &'n ClusterAuthority,
    pub(crate) keys: &'n KeyFolder,
    /// Lifetime of issued certificates.
    pub(crate) lifetime: Duration,
}

impl Issuer<'_> {
    /// Derives the keys that identify a box office joining with `token`. A retry yields the same keys;
    /// another token never does.
    pub(crate) fn keys_for(&self, identity: NewcomerKey, token: &TokenHash) -> Result<OfficeKeys, KeyError> {
        let salt = blake3::derive_key("marquee 2026 salt of a box office", token);
        let ticket = SigningKey::from_bytes(&*self.ticket_key(&salt)?).verifying_key().to_bytes();
        Ok(OfficeKeys { identity, ticket, salt })
    }

    pub(crate) fn outfit(
        &self,
        node: NodeId,
        keys: &OfficeKeys,
        peers: Vec<(NodeId, SocketAddr)>,
    ) -> Result<Outfit, JoinError> {
        let secrets = [
            (format!("ticket-{}.key", Office::number_of(node)), self.ticket_key(&keys.salt)?),
            (format!("{FORM_KEY}.key"), form_key(&self.keys.secret("requests")?)),
        ];
        let secrets = secrets.map(|(name, secret)| (name, Bytes::copy_from_slice(&*secret))).into();
        Ok(Outfit { issued: self.issue(node, keys.identity)?, secrets, peers })
    }

    pub(crate) fn renew(&self, view: &View, starts: &Starts, renewal: &Renewal) -> Renewed {
        let Renewal { office: node, start, ref proof } = *renewal;
        let key = proof.check(self.authority.fingerprint(), &report_hash(node, start));
        let Some(office) = view.offices().get(&node).filter(|office| Some(office.keys.identity) == key)
        else {
            return Renewed::Refused("this node knows no box office with this id and key".to_owned());
        };
        if view.nodes().get(&node).is_some_and(|known| known.status == NodeStatus::Removed) {
            tracing::warn!(%node, "rejected certificate renewal: the box office was removed");
            return Renewed::Removed;
        }
        if starts.compare(node, start) == Standing::Outdated {
            tracing::warn!(%node, "rejected certificate renewal: the box office runs from a stale copy of its data directory");
            return Renewed::Outdated;
        }
        starts.meet(node, start);
        self.issue(node, office.keys.identity)
            .map_or_else(|error| Renewed::Refused(error.to_string()), Renewed::Issued)
    }

    fn issue(&self, node: NodeId, key: NewcomerKey) -> Result<Issued, JoinError> {
        let validity = Validity::starting(SystemTime::now(), self.lifetime);
        let certificates =
            self.authority.issue_confined(node, key, validity).map_err(BelongingError::from)?;
        let keys = ClusterKeys { access: self.keys.public("access")?, ticket: self.keys.public("ticket")? };
        Ok(Issued { certificates, keys })
    }

    fn ticket_key(&self, salt: &[u8; 32]) -> Result<SecretKey, KeyError> {
        #[expect(clippy::expect_used, reason = "the key directory generates a key if it has none")]
        let (_number, latest) = self.keys.numbered("ticket")?.pop().expect("the key directory has a key");
        Ok(office_ticket_key(&latest, salt))
    }
}

impl Outfit {
    /// Writes the credentials to the joining node's data directory.
    pub(crate) fn adopt(self, folder: &Path, newcomer: &Newcomer) -> Result<Belonging, JoinError> {
        let identity = newcomer.identity(&self.issued.certificates).map_err(BelongingError::from)?;
        KeyFolder::open(folder)?.adopt(&self.secrets)?;
        Ok(Belonging::adopt_confined(folder, identity, self.issued.keys, &self.peers)?)
    }
}

/// Renews a confined box office's certificate periodically. Runs until dropped.
pub async fn keep_reporting(net: Arc<Net>, views: Arc<Views>, own: Newcomer) {
    renew_certificate(&net, &views, &own).await;
}

/// The loop of [`keep_reporting`]. It borrows its arguments, so that a worker can restart it.
pub async fn renew_certificate(net: &Net, views: &Views, own: &Newcomer) {
    loop {
        let mut pause = REPORT_AGAIN;
        let mut peers = net.belonging.peers();
        peers.retain(|(peer, _address)| !views.now().offices().contains_key(peer));
        for (peer, address) in peers {
            match report(net, own, peer, address).await {
                Ok(()) => {
                    pause = REPORT_EVERY;
                    break;
                }
                Err(error @ JoinError::Transport { .. }) => {
                    tracing::debug!(%peer, %error, "certificate renewal could not reach the peer; will retry")
                }
                Err(error) => {
                    tracing::warn!(%peer, %error, "failed to renew this box office's certificate; will retry")
                }
            }
        }
        tokio::time::sleep(pause).await;
    }
}

async fn report(net: &Net, own: &Newcomer, peer: NodeId, address: SocketAddr) -> Result<(), JoinError> {
    let (office, start, cluster) = (net.belonging.node(), net.belonging.start(), net.identity.fingerprint());
    let question =
        rpc::write(&Renewal { office, start, proof: own.sign(cluster, &report_hash(office, start)) });
    let answer = join_call(address, cluster, question, REPORT_AGAIN).await;
    let answer = answer.map_err(|source| JoinError::Transport { address, source })?;
    match rpc::read(&answer).ok_or(JoinError::Unreadable)? {
        Renewed::Issued(issued) => take(net, own, issued)?,
        Renewed::Removed => net.quic.bar(Barred { by: peer, why: Refusal::Forgotten }),
        Renewed::Outdated => net.quic.bar(Barred { by: peer, why: Refusal::Outdated }),
        Renewed::Refused(why) => return Err(JoinError::Refused(why)),
    }
    Ok(())
}

fn take(net: &Net, own: &Newcomer, issued: Issued) -> Result<(), BelongingError> {
    // Always install the new certificate. Checking whether the old one is due would rely on the local clock.
    let identity = own.identity(&issued.certificates)?;
    net.identity.replace(identity.clone())?;
    net.belonging.keep(&identity)?;
    net.belonging.remember_cluster_keys(issued.keys)
}

fn report_hash(office: NodeId, start: Option<Start>) -> [u8; 32] {
    let (number, nonce) = start.map_or((0, 0), |start| (start.number, start.nonce));
    blake3::derive_key(
        "marquee 2026 report of a box office",
        [office.0, number, nonce].map(u64::to_be_bytes).as_flattened(),
    )
}
