//! What a confined box office is given in place of the cluster's secrets.
//!
//! When it joins: a certificate for the key that it made itself, a ticket key that is good for its venues only, the key of form
//! tokens, and the public keys of access tokens and tickets. All of it is on its disk, so that it starts with the line cut.
//!
//! Afterwards it reports to a full node once a minute and gets its next certificate. It asks as newcomers do, without a
//! certificate and with a signature, so it comes back also when its last one has ended. The report names its start, which full
//! nodes write into their own certificates: an older copy of its folder is told so.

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

/// The name of the key of form tokens in a confined box office's folder of keys.
pub const FORM_KEY: &str = "forms";
/// How often a box office reports.
const REPORT_EVERY: Duration = Duration::from_secs(60);
/// How soon it tries again when nobody answered, and how long it waits for each.
const REPORT_AGAIN: Duration = Duration::from_secs(3);

/// The cluster's public keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterKeys {
    /// Of access tokens.
    pub access: PublicKeys,
    /// Of tickets.
    pub ticket: PublicKeys,
}

/// What a box office gets when it joins.
#[derive(Serialize, Deserialize)]
pub(crate) struct Outfit {
    issued: Issued,
    secrets: Vec<(String, Bytes)>,
    peers: Vec<(NodeId, SocketAddr)>,
}

/// What it gets whenever it reports. Nothing of it is secret.
#[derive(Serialize, Deserialize)]
pub(crate) struct Issued {
    certificates: String,
    keys: ClusterKeys,
}

/// A box office's report.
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

/// A full node, as far as it equips others.
pub(crate) struct Issuer<'n> {
    pub(crate) authority: &'n ClusterAuthority,
    pub(crate) keys: &'n KeyFolder,
    /// Of the certificates that it issues.
    pub(crate) lifetime: Duration,
}

impl Issuer<'_> {
    /// What a box office that joins with a token will be known by. The same when it asks again, and never with another token.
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
            return Renewed::Refused("no box office with this number and key is known here".to_owned());
        };
        if view.nodes().get(&node).is_some_and(|known| known.status == NodeStatus::Removed) {
            tracing::warn!(%node, "refused: a box office that was removed asks for a certificate");
            return Renewed::Removed;
        }
        if starts.compare(node, start) == Standing::Outdated {
            tracing::warn!(%node, "refused: an older copy of a box office asks for a certificate");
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
        #[expect(clippy::expect_used, reason = "a key folder makes a key when it has none")]
        let (_number, latest) = self.keys.numbered("ticket")?.pop().expect("a key folder has a key");
        Ok(office_ticket_key(&latest, salt))
    }
}

impl Outfit {
    /// Writes it into the newcomer's data folder.
    pub(crate) fn adopt(self, folder: &Path, newcomer: &Newcomer) -> Result<Belonging, JoinError> {
        let identity = newcomer.identity(&self.issued.certificates).map_err(BelongingError::from)?;
        KeyFolder::open(folder)?.adopt(&self.secrets)?;
        Ok(Belonging::adopt_confined(folder, identity, self.issued.keys, &self.peers)?)
    }
}

/// Keeps a confined box office in certificates. Runs until it is dropped.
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
                    tracing::debug!(%peer, %error, "a certificate is asked for later")
                }
                Err(error) => tracing::warn!(%peer, %error, "this box office gets no next certificate"),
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
    // Each is taken: whether the last one is due would depend on this machine's clock.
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
