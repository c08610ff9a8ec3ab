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
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use marquee_compile_once::compile_once;
use marquee_replication::transport::{
    BanNotice, PeerStarts, RejectionReason, StartComparison, send_join_request,
};
use marquee_replication::trust::{ClusterAuthority, Validity};
use marquee_replication::{GroupId, NodeId, NodeStart};
use marquee_state::directory::{
    ConfinedOffice, DirectoryView, JoiningNodeKey, NodeStatus, OfficeKeys, SharedDirectoryView, TokenHash,
};
use marquee_state::keys::{KeyError, KeyFolder, PublicKeys, SecretKey, form_key, office_ticket_key};
use marquee_state::secret_files::SecretFiles;
use serde::{Deserialize, Serialize};

use crate::membership::identity::{ClusterMembership, MembershipFileError};
use crate::membership::join_key::{JoinKey, JoinProof};
use crate::membership::join_protocol::JoinError;
use crate::membership::net::ClusterNetwork;
use crate::rpc;

/// Name of the key that signs web form tokens, in a confined box office's key directory.
pub const FORM_KEY_NAME: &str = "forms";
/// Interval between certificate renewals.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(60);
/// Retry delay after a failed renewal, and the timeout for each peer.
const RENEWAL_RETRY_DELAY: Duration = Duration::from_secs(3);

/// Returns whether `group` is run by a confined box office other than the node `own`, which then must not act on the
/// group's behalf. `membership` names the box offices before the directory is loaded.
#[must_use]
pub fn is_remote_box_office(
    view: &DirectoryView,
    membership: Option<&ClusterMembership>,
    own: NodeId,
    group: GroupId,
) -> bool {
    let founder = NodeId(group.0);
    founder != own
        && (view.office_of(group).is_some()
            || membership.is_some_and(|stored| stored.is_confined_office(founder)))
        && !view.is_adopted(group)
}

/// The cluster's public keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterPublicKeys {
    /// Keys that verify access tokens.
    pub access: PublicKeys,
    /// Keys that verify ticket codes.
    pub ticket: PublicKeys,
}

/// The credentials that a box office receives when it joins.
#[derive(Serialize, Deserialize)]
pub(crate) struct OfficeCredentials {
    issued: IssuedCertificate,
    secrets: Vec<(String, Bytes)>,
    peers: Vec<(NodeId, SocketAddr)>,
    #[serde(default)]
    names: Vec<(NodeId, String)>,
}

/// The certificates and public keys that a box office receives at each renewal. Contains no secrets.
#[derive(Serialize, Deserialize)]
pub(crate) struct IssuedCertificate {
    certificates: String,
    keys: ClusterPublicKeys,
}

/// A box office's certificate renewal request.
#[derive(Serialize, Deserialize)]
pub(crate) struct RenewalRequest {
    office: NodeId,
    start: Option<NodeStart>,
    proof: JoinProof,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum RenewalResponse {
    Issued(IssuedCertificate),
    Removed,
    Outdated,
    Refused(String),
}

/// Issues credentials on a full node.
pub(crate) struct CredentialIssuer<'n> {
    pub(crate) authority: &'n ClusterAuthority,
    pub(crate) keys: &'n KeyFolder,
    pub(crate) membership: &'n ClusterMembership,
    /// Lifetime of issued certificates.
    pub(crate) lifetime: Duration,
}

impl CredentialIssuer<'_> {
    /// Derives the keys that identify a box office joining with `token`. A retry yields the same keys;
    /// another token never does.
    pub(crate) fn derive_office_keys(
        &self,
        identity: JoiningNodeKey,
        token: &TokenHash,
    ) -> Result<OfficeKeys, KeyError> {
        let salt = blake3::derive_key("marquee 2026 salt of a box office", token);
        let ticket = SigningKey::from_bytes(&*self.ticket_key(&salt)?).verifying_key().to_bytes();
        Ok(OfficeKeys { identity, ticket, salt })
    }

    pub(crate) fn issue_credentials(
        &self,
        node: NodeId,
        keys: &OfficeKeys,
        peers: Vec<(NodeId, SocketAddr)>,
    ) -> Result<OfficeCredentials, JoinError> {
        let secrets = [
            (
                format!("ticket-{}.key", ConfinedOffice::partition_for_node(node)),
                self.recorded_ticket_key(keys)?,
            ),
            (format!("{FORM_KEY_NAME}.key"), form_key(&self.keys.secret("requests")?)),
        ];
        let secrets = secrets.map(|(name, secret)| (name, Bytes::copy_from_slice(&*secret))).into();
        Ok(OfficeCredentials {
            issued: self.issue_certificate(node, keys.identity)?,
            secrets,
            peers,
            names: self.membership.advertised_names(),
        })
    }

    pub(crate) fn renew(
        &self,
        view: &DirectoryView,
        starts: &PeerStarts,
        renewal: &RenewalRequest,
    ) -> RenewalResponse {
        let RenewalRequest { office: node, start, ref proof } = *renewal;
        let key = proof.verify(self.authority.fingerprint(), &renewal_hash(node, start));
        let Some(office) = view.offices().get(&node).filter(|office| Some(office.keys.identity) == key)
        else {
            return RenewalResponse::Refused("this node knows no box office with this id and key".to_owned());
        };
        if view.nodes().get(&node).is_some_and(|known| known.status == NodeStatus::Removed) {
            tracing::warn!(%node, "rejected certificate renewal: the box office was removed");
            return RenewalResponse::Removed;
        }
        if starts.compare(node, start) == StartComparison::Outdated {
            tracing::warn!(%node, "rejected certificate renewal: the box office runs from a stale copy of its data directory");
            return RenewalResponse::Outdated;
        }
        starts.record(node, start);
        self.issue_certificate(node, office.keys.identity)
            .map_or_else(|error| RenewalResponse::Refused(error.to_string()), RenewalResponse::Issued)
    }

    fn issue_certificate(&self, node: NodeId, key: JoiningNodeKey) -> Result<IssuedCertificate, JoinError> {
        let validity = Validity::starting_at(SystemTime::now(), self.lifetime);
        let certificates =
            self.authority.issue_confined(node, key, validity).map_err(MembershipFileError::from)?;
        let keys = ClusterPublicKeys {
            access: self.keys.public_keys("access")?,
            ticket: self.keys.public_keys("ticket")?,
        };
        Ok(IssuedCertificate { certificates, keys })
    }

    /// Returns the secret of a box office's public ticket key, even if a rotation has happened since it was derived.
    fn recorded_ticket_key(&self, keys: &OfficeKeys) -> Result<SecretKey, KeyError> {
        let secrets = self.keys.numbered_secrets("ticket")?;
        let mut derived = secrets.iter().map(|(_number, secret)| office_ticket_key(secret, &keys.salt));
        let found =
            derived.find(|secret| SigningKey::from_bytes(secret).verifying_key().to_bytes() == keys.ticket);
        found.map_or_else(|| self.ticket_key(&keys.salt), Ok)
    }

    fn ticket_key(&self, salt: &[u8; 32]) -> Result<SecretKey, KeyError> {
        #[expect(clippy::expect_used, reason = "the key directory generates a key if it has none")]
        let (_number, latest) =
            self.keys.numbered_secrets("ticket")?.pop().expect("the key directory has a key");
        Ok(office_ticket_key(&latest, salt))
    }
}

impl OfficeCredentials {
    /// Writes the credentials to the joining node's data directory.
    pub(crate) fn install(
        self,
        folder: &Path,
        files: &SecretFiles,
        newcomer: &JoinKey,
    ) -> Result<ClusterMembership, JoinError> {
        let identity = newcomer.identity(&self.issued.certificates).map_err(MembershipFileError::from)?;
        KeyFolder::open(folder)?.with_files(files).import_secrets(&self.secrets)?;
        let membership =
            ClusterMembership::join_as_confined(folder, files, identity, self.issued.keys, &self.peers)?;
        membership.save_peer_names(&self.names)?;
        Ok(membership)
    }
}

/// Renews a confined box office's certificate periodically. Runs until dropped.
#[compile_once]
pub async fn renew_certificate(net: &ClusterNetwork, views: &SharedDirectoryView, own: &JoinKey) {
    loop {
        let mut pause = RENEWAL_RETRY_DELAY;
        let mut peers = Vec::new();
        for (peer, stored) in net.belonging.peers() {
            let resolved = net.quic.resolved_addresses(peer);
            peers.extend(resolved.iter().map(|address| (peer, *address)));
            peers.extend((!resolved.contains(&stored)).then_some((peer, stored)));
        }
        peers.retain(|(peer, _address)| !views.current().offices().contains_key(peer));
        for (peer, address) in peers {
            match request_renewal(net, own, peer, address).await {
                Ok(()) => {
                    pause = RENEWAL_INTERVAL;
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

async fn request_renewal(
    net: &ClusterNetwork,
    own: &JoinKey,
    peer: NodeId,
    address: SocketAddr,
) -> Result<(), JoinError> {
    let office = net.belonging.node();
    let start = net.belonging.current_start();
    let cluster = net.identity.fingerprint();
    let question = rpc::encode_message(&RenewalRequest {
        office,
        start,
        proof: own.sign(cluster, &renewal_hash(office, start)),
    });
    let answer = send_join_request(address, cluster, question, RENEWAL_RETRY_DELAY).await;
    let answer = answer.map_err(|source| JoinError::Transport { address, source })?;
    match rpc::decode_message(&answer).ok_or(JoinError::Unreadable)? {
        RenewalResponse::Issued(issued) => install_certificate(net, own, issued)?,
        RenewalResponse::Removed => {
            net.quic.record_ban(BanNotice { by: peer, why: RejectionReason::Forgotten })
        }
        RenewalResponse::Outdated => {
            net.quic.record_ban(BanNotice { by: peer, why: RejectionReason::Outdated })
        }
        RenewalResponse::Refused(why) => return Err(JoinError::Refused(why)),
    }
    Ok(())
}

fn install_certificate(
    net: &ClusterNetwork,
    own: &JoinKey,
    issued: IssuedCertificate,
) -> Result<(), MembershipFileError> {
    // Always install the new certificate. Checking whether the old one is due would rely on the local clock.
    let identity = own.identity(&issued.certificates)?;
    net.identity.replace(identity.clone())?;
    net.belonging.save_certificate(&identity)?;
    net.belonging.save_cluster_keys(issued.keys)
}

fn renewal_hash(office: NodeId, start: Option<NodeStart>) -> [u8; 32] {
    let (number, nonce) = start.map_or((0, 0), |start| (start.number, start.nonce));
    blake3::derive_key(
        "marquee 2026 report of a box office",
        [office.0, number, nonce].map(u64::to_be_bytes).as_flattened(),
    )
}
