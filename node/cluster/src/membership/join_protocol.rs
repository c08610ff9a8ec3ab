//! The protocol for joining a cluster.
//!
//! The joining node connects to a member and verifies its certificate against the fingerprint in the token.
//! It sends the token's secret and a description of itself. The member registers it in the directory, and
//! responds with a node id, the cluster's CA and the shared secrets. The new node then issues its own
//! certificate. With a box office token, it instead receives the credentials described in
//! [`confinement`](crate::box_office::confinement).
//!
//! If the cluster's settings are replicated, the node also receives its first copy of them. Otherwise, a node without
//! a configuration asks for the settings in the member's file. The member sends either only
//! after the directory has accepted the token.
//!
//! A token is single-use. If the response is lost, the node can retry with the same key (see
//! [`join_key`](super::join_key)) for one minute, as long as it has not started yet.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_config::{ClusterSettingsExport, FailoverMode, Settings, SettingsSource};
use marquee_ledger::RequestKey;
use marquee_replication::NodeId;
use marquee_replication::transport::{TrafficKind, TransportError, send_join_request, serve_call};
use marquee_replication::trust::{JoinSecret, JoinToken};
use marquee_state::directory::{Command, GroupKind, NodeDescription, Outcome, Refusal, TokenHash};
use marquee_state::keys::{KeyError, KeyFolder};
use marquee_state::secret_files::SecretFiles;
use serde::{Deserialize, Serialize};

use super::edge_protocol::CertificateRequest;
use super::identity::{ClusterMembership, MembershipFileError};
use super::join_key::{JoinKey, JoinProof};
use super::net::ClusterNetwork;
use crate::box_office::confinement::{CredentialIssuer, OfficeCredentials, RenewalRequest};
use crate::box_office::reenrollment::{BranchSalesRequest, ReenrollmentRequest};
use crate::payments::payment_mode::forget_sandbox_mode;
use crate::replica::{Failure, Replica};
use crate::rpc;
use crate::settings::{Revision, SettingsError, SettingsFile};

/// Timeout for a join request.
pub(crate) const JOIN_TIMEOUT: Duration = Duration::from_secs(15);
/// Ends a rejection that the member sends if the directory did not respond. The node may have joined nevertheless.
const RETRY_ADVICE: &str = "try again in a moment";

#[derive(Serialize, Deserialize)]
struct JoinRequest {
    secret: JoinSecret,
    facts: NodeDescription,
    /// Failover mode of the group that the node founds.
    #[serde(default)]
    group: GroupKind,
    /// Identifies the node when it retries. Versions that use data format 1 neither send nor require it.
    #[serde(default)]
    proof: Option<JoinProof>,
    /// Whether the node can decode [`JoinResponse::WithReplicatedSettings`].
    #[serde(default)]
    replicates_settings: bool,
}

/// A join request that also asks for the cluster settings. It is a separate message, so that a member with an
/// earlier version rejects it without spending the token.
#[derive(Serialize, Deserialize)]
struct SetupRequest {
    join: JoinRequest,
    /// The directory in which the node stores the files that the settings refer to.
    files_directory: PathBuf,
}

#[derive(Serialize, Deserialize)]
enum JoinResponse {
    Welcome(Box<MemberCredentials>),
    Refused(String),
    Confined(Box<OfficeCredentials>),
    /// The response to an accepted [`SetupRequest`].
    WithSettings(Box<Self>, Box<ClusterSettingsExport>),
    /// The response to any accepted request if the settings are replicated.
    WithReplicatedSettings(Box<Self>, Box<Revision>),
}

#[derive(Serialize, Deserialize)]
struct MemberCredentials {
    node: NodeId,
    authority: String,
    keys: Vec<(String, Bytes)>,
    peers: Vec<(NodeId, SocketAddr)>,
    #[serde(default)]
    names: Vec<(NodeId, String)>,
}

/// Error returned when a node fails to join.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// The member is unreachable or does not belong to the token's cluster.
    #[error("no response from the member at {address}: {source}")]
    Transport {
        /// The member's IP address and port.
        address: SocketAddr,
        /// The transport error.
        source: TransportError,
    },
    /// The cluster rejected the node, for the given reason.
    #[error("the cluster rejected the request: {0}")]
    Refused(String),
    /// The response cannot be decoded, probably because of a version mismatch.
    #[error("cannot decode the member's response; run the same version on both nodes")]
    Unreadable,
    /// The data directory already belongs to a cluster or cannot be written.
    #[error(transparent)]
    Belonging(#[from] MembershipFileError),
    /// The shared keys cannot be written.
    #[error(transparent)]
    Keys(#[from] KeyError),
}

impl JoinError {
    /// Returns whether the cluster may have admitted the node. A retry then needs the same [`JoinKey`].
    #[must_use]
    pub fn may_have_joined(&self) -> bool {
        match self {
            Self::Transport { source, .. } => source.may_have_arrived(),
            Self::Refused(why) => why.ends_with(RETRY_ADVICE),
            Self::Unreadable | Self::Belonging(_) | Self::Keys(_) => true,
        }
    }
}

/// Joins the token's cluster through the member at `address`, and stores the received credentials in the data
/// directory.
///
/// # Errors
/// If the node is rejected or gets no response. The data directory is then not a member's. If the response
/// was lost, the same token and data directory can be used again for one minute.
pub async fn join(
    settings: &Settings,
    facts: NodeDescription,
    address: SocketAddr,
    token: &JoinToken,
) -> Result<ClusterMembership, JoinError> {
    let (membership, _no_settings) = request_membership(settings, facts, address, token, None).await?;
    Ok(membership)
}

/// Like [`join`], and also returns the member's cluster settings. They refer to files in `files_directory`,
/// which the caller must write. They are empty if the settings are replicated, which the data directory then holds.
///
/// # Errors
/// Same as [`join`]. The token stays valid if the settings do not allow the node's region or public URL.
pub async fn join_with_settings(
    settings: &Settings,
    facts: NodeDescription,
    address: SocketAddr,
    token: &JoinToken,
    files_directory: &Path,
) -> Result<(ClusterMembership, ClusterSettingsExport), JoinError> {
    let (membership, export) =
        request_membership(settings, facts, address, token, Some(files_directory)).await?;
    Ok((membership, export.ok_or(JoinError::Unreadable)?))
}

async fn request_membership(
    settings: &Settings,
    facts: NodeDescription,
    address: SocketAddr,
    token: &JoinToken,
    files_directory: Option<&Path>,
) -> Result<(ClusterMembership, Option<ClusterSettingsExport>), JoinError> {
    let folder = &settings.storage.data_dir;
    let files = SecretFiles::from_settings(&settings.storage).or_plain();
    if let Some(known) = ClusterMembership::read_with(folder, &files)? {
        let cluster = known.cluster_name().to_owned();
        let node = known.node();
        return Err(MembershipFileError::Taken { path: folder.clone(), cluster, node }.into());
    }
    let group = match settings.node.group {
        FailoverMode::Shared => GroupKind::Shared,
        FailoverMode::Solo => GroupKind::Solo,
    };
    let newcomer = JoinKey::open_with(folder, &files)?;
    let proof = Some(newcomer.sign_token(token));
    let join = JoinRequest { secret: token.secret().clone(), facts, group, proof, replicates_settings: true };
    let question = match files_directory {
        Some(directory) => rpc::encode_message(&SetupRequest { join, files_directory: directory.to_owned() }),
        None => rpc::encode_message(&join),
    };
    let answer = send_join_request(address, token.fingerprint(), question, JOIN_TIMEOUT).await;
    let answer = answer.map_err(|source| JoinError::Transport { address, source })?;
    let (response, export) =
        match rpc::decode_message::<JoinResponse>(&answer).ok_or(JoinError::Unreadable)? {
            JoinResponse::WithSettings(response, export) => (*response, Some(*export)),
            JoinResponse::WithReplicatedSettings(response, revision) => {
                SettingsFile::new(folder, &files).create(*revision)?;
                (*response, Some(ClusterSettingsExport::default()))
            }
            response @ (JoinResponse::Welcome(_) | JoinResponse::Confined(_) | JoinResponse::Refused(_)) => {
                (response, None)
            }
        };
    let welcome = match response {
        JoinResponse::Welcome(welcome) => welcome,
        JoinResponse::Confined(outfit) => return Ok((outfit.install(folder, &files, &newcomer)?, export)),
        JoinResponse::Refused(why) => return Err(JoinError::Refused(why)),
        JoinResponse::WithSettings(..) | JoinResponse::WithReplicatedSettings(..) => {
            return Err(JoinError::Unreadable);
        }
    };
    KeyFolder::open(folder)?.with_files(&files).import_secrets(&welcome.keys)?;
    let lifetime = settings.cluster.trust.certificate_lifetime;
    let belonging = ClusterMembership::join_cluster_with(
        folder,
        &files,
        &welcome.authority,
        welcome.node,
        &welcome.peers,
        lifetime,
    )?;
    belonging.save_peer_names(&welcome.names)?;
    if let Err(error) = newcomer.delete() {
        tracing::warn!(%error, "failed to delete the temporary join key; it is no longer needed");
    }
    Ok((belonging, export))
}

/// Serves join requests, and certificate requests of confined box offices and edge nodes. Node certificates are
/// valid for the configured time, or for `lifetime` without settings. A confined node serves none of these.
pub fn serve_join_requests(net: &ClusterNetwork, replica: Replica, keys: KeyFolder, lifetime: Duration) {
    let belonging = Arc::clone(&net.belonging);
    let quic = Arc::clone(&net.quic);
    let source = Arc::clone(&net.settings_source);
    net.switch.on_stream(TrafficKind::Join, move |from, stream| {
        let replica = replica.clone();
        let belonging = Arc::clone(&belonging);
        let keys = keys.clone();
        let quic = Arc::clone(&quic);
        let source = Arc::clone(&source);
        tokio::spawn(async move {
            let Some(authority) = belonging.authority() else { return };
            let lifetime =
                replica.context().setting_or(lifetime, |cluster| cluster.trust.certificate_lifetime);
            let issuer = CredentialIssuer { authority, keys: &keys, lifetime, membership: &belonging };
            let answered = serve_call(stream, from, |question| async move {
                if let Some(renewal) = rpc::decode_message::<RenewalRequest>(&question) {
                    return rpc::encode_message(&issuer.renew(
                        &replica.context().views.current(),
                        quic.peer_starts(),
                        &renewal,
                    ));
                }
                if let Some(office) = rpc::decode_message::<ReenrollmentRequest>(&question) {
                    return rpc::encode_message(&office.answer(&replica, &issuer).await);
                }
                if let Some(sales) = rpc::decode_message::<BranchSalesRequest>(&question) {
                    return rpc::encode_message(&sales.answer(&replica, &issuer).await);
                }
                if let Some(edge) = rpc::decode_message::<CertificateRequest>(&question) {
                    return rpc::encode_message(&edge.answer(authority, &replica.context().views.current()));
                }
                let answer = handle_join_request(&replica, &issuer, source.get(), &question)
                    .await
                    .unwrap_or_else(|why| {
                        tracing::warn!(why, "rejected a join request");
                        JoinResponse::Refused(why)
                    });
                rpc::encode_message(&answer)
            });
            if let Err(error) = answered.await {
                tracing::debug!(%error, "joining node disconnected");
            }
        });
    });
}

/// Handles a join request. Returns the node's credentials or the reason for rejecting it.
async fn handle_join_request(
    replica: &Replica,
    issuer: &CredentialIssuer<'_>,
    source: Option<&SettingsSource>,
    question: &Bytes,
) -> Result<JoinResponse, String> {
    let (join, files_directory) = rpc::decode_message::<SetupRequest>(question)
        .map(|setup| (setup.join, Some(setup.files_directory)))
        .or_else(|| Some((rpc::decode_message::<JoinRequest>(question)?, None)))
        .ok_or("cannot decode the join request; run the same version on both nodes")?;
    if let Some(revision) = replicated_settings(replica).await? {
        if !join.replicates_settings {
            return Err("this cluster replicates its settings; upgrade the joining node".to_owned());
        }
        let violation = check_settings(&join, |group, region, url| {
            revision.values.check_node_as(group, region, url).map_err(|error| error.to_string())
        })?;
        let response = admit_node(replica, issuer, join, violation).await?;
        let revision =
            if matches!(response, JoinResponse::Welcome(_)) { revision } else { revision.for_box_office() };
        return Ok(JoinResponse::WithReplicatedSettings(Box::new(response), Box::new(revision)));
    }
    let Some(files_directory) = files_directory else { return admit_node(replica, issuer, join, None).await };
    let source = source.ok_or(
        "this member is still starting or has no configuration file to share; join through another member",
    )?;
    let violation = check_settings(&join, |group, region, url| source.check_node_as(group, region, url))?;
    let response = admit_node(replica, issuer, join, violation).await?;
    let export = source.export(&files_directory, matches!(response, JoinResponse::Welcome(_)));
    Ok(JoinResponse::WithSettings(Box::new(response), Box::new(export)))
}

/// Checks the cluster settings for a joining node, whose request does not state the token's type. Returns the rule that
/// it violates unless it has a box office token.
fn check_settings(
    join: &JoinRequest,
    check: impl Fn(FailoverMode, &str, &str) -> Result<(), String>,
) -> Result<Option<String>, String> {
    let NodeDescription { region, http, .. } = &join.facts;
    check(FailoverMode::Solo, region, http)?;
    if join.group == GroupKind::Solo {
        return Ok(None);
    }
    Ok(check(FailoverMode::Shared, region, http).err())
}

/// Without replicated settings, the new node's file can have a live key that no other node knows of.
async fn note_own_settings(replica: &Replica) -> Result<(), String> {
    if SettingsFile::exists(&replica.context().settings().storage.data_dir) {
        return Ok(());
    }
    forget_sandbox_mode(replica).await.map_err(|failure| format!("{failure}; {RETRY_ADVICE}"))
}

pub(crate) async fn replicated_settings(replica: &Replica) -> Result<Option<Revision>, String> {
    let Some(store) = replica.context().settings_store() else { return Ok(None) };
    store.for_joining_node(replica).await.map_err(|error| {
        if let SettingsError::Unavailable(failure) = error {
            return format!("{failure}; {RETRY_ADVICE}");
        }
        // The sender has not shown a valid token yet, so it does not learn the reason.
        "the member cannot use the cluster settings; see its log".to_owned()
    })
}

/// Registers the node in the directory, which spends its token, and returns its credentials. With a `violation` from
/// [`check_settings`], only a box office token is accepted.
async fn admit_node(
    replica: &Replica,
    issuer: &CredentialIssuer<'_>,
    request: JoinRequest,
    violation: Option<String>,
) -> Result<JoinResponse, String> {
    let JoinRequest { secret, facts, group, proof, .. } = request;
    let token = secret.hash();
    let name = facts.name.clone();
    let checked = |proof: JoinProof| {
        proof
            .verify(issuer.authority.fingerprint(), &token)
            .ok_or("the joining node's signature does not match its key")
    };
    let newcomer = proof.map(checked).transpose()?;
    let answered = match (newcomer, facts.clone()) {
        _any if violation.is_some() => Ok(Err(Refusal::UnknownToken)),
        (Some(key), facts) => {
            replica.submit_directory(None, Command::JoinWithKey { token, facts, group, key }).await
        }
        (None, facts) => {
            replica
                .submit_directory(Some(single_use_key(&token, &name)), Command::Join { token, facts, group })
                .await
        }
    };
    // The request does not state the token's type, so try an unknown token as a box office token.
    if let (Ok(Err(Refusal::UnknownToken)), Some(key)) = (&answered, newcomer) {
        let keys = issuer.derive_office_keys(key, &token).map_err(|error| error.to_string())?;
        let answered = replica.submit_directory(None, Command::JoinOffice { token, facts, keys }).await;
        if let (Ok(Err(Refusal::UnknownToken)), Some(violation)) = (&answered, violation) {
            return Err(violation);
        }
        let node = joined_node_id(answered, &name, GroupKind::Solo)?;
        note_own_settings(replica).await?;
        // A retried join keeps the keys of its first attempt, which may predate a rotation.
        let keys = replica.context().views.current().offices().get(&node).map_or(keys, |office| office.keys);
        let outfit = issuer
            .issue_credentials(node, &keys, peer_addresses(replica, node))
            .map_err(|error| error.to_string())?;
        return Ok(JoinResponse::Confined(Box::new(outfit)));
    }
    if let Some(violation) = violation {
        return Err(violation);
    }
    let node = joined_node_id(answered, &name, group)?;
    note_own_settings(replica).await?;
    Ok(JoinResponse::Welcome(Box::new(MemberCredentials {
        node,
        authority: issuer.authority.to_pem().to_string(),
        keys: issuer.keys.export_secrets().map_err(|error| error.to_string())?,
        peers: peer_addresses(replica, node),
        names: issuer.membership.advertised_names(),
    })))
}

/// Extracts the new node's id from the directory's response, or the reason for the rejection.
fn joined_node_id(
    answered: Result<Result<Outcome, Refusal>, Failure>,
    name: &str,
    group: GroupKind,
) -> Result<NodeId, String> {
    match answered {
        Ok(Ok(Outcome::Joined(node))) => {
            tracing::info!(%node, name, group = group.name(), "node joined");
            Ok(node)
        }
        Ok(Ok(Outcome::JoinedBefore(node))) => {
            tracing::warn!(%node, name, "node repeated its join request; resending the response");
            Ok(node)
        }
        Ok(Ok(
            Outcome::Done
            | Outcome::Placed(_)
            | Outcome::Moving(_)
            | Outcome::ShardMoving(_)
            | Outcome::OfficeReenrolled { .. },
        )) => Err("unexpected response from the directory".to_owned()),
        Ok(Err(refusal)) => Err(refusal.to_string()),
        Err(Failure::KeyReused) => Err(Refusal::TokenUsed.to_string()),
        Err(failure) => Err(format!("{failure}; {RETRY_ADVICE}")),
    }
}

pub(crate) fn peer_addresses(replica: &Replica, node: NodeId) -> Vec<(NodeId, SocketAddr)> {
    let view = replica.context().views.current();
    view.members().filter(|known| known.id != node).map(|known| (known.id, known.facts.quic)).collect()
}

/// Returns an idempotency key that only succeeds for the first request. Without it, feature level 1 would
/// admit any later caller with the same token and node name.
pub(crate) fn single_use_key(token: &TokenHash, name: &str) -> RequestKey {
    let mut id = [0; 16];
    blake3::Hasher::new().update(b"join").update(token).update(name.as_bytes()).finalize_xof().fill(&mut id);
    RequestKey { id: u128::from_le_bytes(id), body: u128::from_le_bytes(marquee_state::keys::random_bytes()) }
}
