//! A node's cluster membership and identity, as stored in its data directory.
//!
//! The `cluster/` subdirectory has three files, readable only by the node's user:
//!
//! - `cluster.json`: the node id and the last known peer addresses.
//! - `node.pem`: the node's certificate and key.
//! - `authority.pem`: the cluster's certificate authority (CA), including its key.
//!
//! With a storage key, [`SecretFiles`] encrypts the two PEM files.
//!
//! Every full node has the CA key, so it can renew its own certificate while disconnected. Full nodes are
//! equally trusted, and each also holds the ticket signing keys. A [confined](crate::box_office::confinement) box
//! office has no `authority.pem`, and stores the cluster's public keys in `cluster.json`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder};
use std::net::SocketAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fmt, io};

use marquee_config::PeerName;
use marquee_replication::trust::{ClusterAuthority, NodeIdentity, TrustError, Validity};
use marquee_replication::{NodeId, NodeStart};
use marquee_state::secret_files::SecretFiles;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::box_office::confinement::ClusterPublicKeys;

/// A node's cluster membership, loaded from its data directory.
pub struct ClusterMembership {
    folder: PathBuf,
    files: SecretFiles,
    kept: Mutex<MembershipFile>,
    /// Serializes writes to the file, which several tasks update.
    writing: Mutex<()>,
    authority: Option<ClusterAuthority>,
    identity: NodeIdentity,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct MembershipFile {
    cluster: String,
    node: u64,
    peers: BTreeMap<u64, SocketAddr>,
    /// The `host:port` of each node that advertises a host name, including this one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    names: BTreeMap<u64, String>,
    /// Round-trip times to peers, in microseconds.
    #[serde(default)]
    round_trips_us: BTreeMap<u64, u64>,
    /// Number of times the node has started, so that peers can tell the current run from earlier ones.
    #[serde(default)]
    starts: u64,
    /// Id of the storage files that hold the node's Raft votes and log.
    #[serde(default)]
    files: Option<u64>,
    /// Nodes that were removed or declared lost. Their connections are always rejected.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    lost: BTreeSet<u64>,
    /// The id of the node's latest run, as recorded in its certificate.
    #[serde(default)]
    start: Option<StartRecord>,
    /// The id of each peer's latest known run.
    #[serde(default)]
    met: BTreeMap<u64, NodeStart>,
    /// The reason peers reject this node, if they do.
    #[serde(default)]
    barred: Option<BanReason>,
    /// The cluster's public keys, which a confined box office has instead of the secrets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    confined: Option<ClusterPublicKeys>,
    /// Ids of the confined box offices. Stored here because groups are opened before the directory is read.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    offices: BTreeSet<u64>,
}

/// The stored id of a node's latest run. Peers compare these ids to detect a node that was started from a
/// stale copy of its data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartRecord {
    /// The run's sequence number and random nonce.
    pub start: NodeStart,
    /// Whether a peer has seen this id. If not, the next run reuses the id, so that restarting a stale copy
    /// repeatedly cannot make it look like the newest.
    pub is_known: bool,
}

impl StartRecord {
    /// Returns the id for the run after `last`, using a unique `nonce`. A node's first run gets the sequence
    /// number `first`.
    #[must_use]
    pub const fn next_after(last: Option<Self>, first: u64, nonce: u64) -> Self {
        let start = match last {
            Some(last) if !last.is_known => last.start,
            Some(last) => NodeStart { number: last.start.number + 1, nonce },
            None => NodeStart { number: first, nonce },
        };
        Self { start, is_known: false }
    }
}

/// The reason peers permanently reject a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum BanReason {
    /// The node was removed, or the cluster was recovered without it.
    Removed,
    /// Its data directory is a stale or duplicate copy.
    Outdated,
}

impl fmt::Display for BanReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Removed => "this node is no longer in the cluster: it was removed or declared lost",
            Self::Outdated => {
                "this data directory is stale: the node has since been started from another copy, so \
                 votes and log entries that it acknowledged may be missing here"
            }
        })
    }
}

/// Error returned when the membership files cannot be read, created or used.
#[derive(Debug, thiserror::Error)]
pub enum MembershipFileError {
    /// A file operation failed.
    #[error("cannot use {}: {source}", path.display())]
    Io {
        /// The affected file or directory.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// A file is malformed.
    #[error("{} is damaged: {reason}; join the cluster again with an empty data directory", path.display())]
    Damaged {
        /// The malformed file.
        path: PathBuf,
        /// Description of the problem.
        reason: String,
    },
    /// The data directory already belongs to a cluster.
    #[error("{} already belongs to node {node} of cluster {cluster:?}; use another data directory for a new \
     node", path.display())]
    Taken {
        /// The directory.
        path: PathBuf,
        /// The cluster's name.
        cluster: String,
        /// The node's id in that cluster.
        node: NodeId,
    },
    /// The storage files are not the ones that this node had before.
    #[error(
        "{} does not contain the storage files of {node}: they were lost or replaced. Without its votes \
         and log, the node must not rejoin under the same id. Restore its own files, or run `marquee \
         cluster remove {node}` on another node and join with an empty data directory",
        path.display()
    )]
    ForeignFiles {
        /// The data directory.
        path: PathBuf,
        /// The node that it belonged to.
        node: NodeId,
    },
    /// Peers permanently reject this node.
    #[error(
        "{}: {why}. Its data is still readable with `marquee ledger` and `marquee export`. To replace \
         the node, run `marquee cluster remove {node}` on another node, then join with an empty data \
         directory",
        path.display()
    )]
    Barred {
        /// The data directory.
        path: PathBuf,
        /// The node that it belonged to.
        node: NodeId,
        /// The reason for the rejection.
        why: BanReason,
    },
    /// A certificate cannot be issued or parsed.
    #[error(transparent)]
    Trust(#[from] TrustError),
}

impl ClusterMembership {
    /// Loads the membership from a data directory. Returns `None` if it belongs to no cluster.
    ///
    /// # Errors
    /// If files are missing or corrupt.
    pub fn read(data_dir: &Path) -> Result<Option<Self>, MembershipFileError> {
        Self::read_with(data_dir, &SecretFiles::default())
    }

    /// Like [`read`](Self::read), for a data directory that may be encrypted.
    ///
    /// # Errors
    /// If files are missing or corrupt, or the storage key does not match.
    pub fn read_with(data_dir: &Path, files: &SecretFiles) -> Result<Option<Self>, MembershipFileError> {
        let folder = data_dir.join("cluster");
        let Some(kept) = read_membership_file(&folder)? else { return Ok(None) };
        let authority = match kept.confined {
            None => Some(ClusterAuthority::from_pem(&read_pem(files, &folder.join(AUTHORITY_FILE))?)?),
            Some(_) => None,
        };
        let identity = NodeIdentity::from_pem(&read_pem(files, &folder.join(NODE_CERT_FILE))?)?;
        let files = files.clone();
        let kept = Mutex::new(kept);
        Ok(Some(Self { folder, files, kept, writing: Mutex::default(), authority, identity }))
    }

    /// Returns whether a data directory belongs to a confined box office. Needs no storage key.
    ///
    /// # Errors
    /// If `cluster.json` is unreadable or corrupt.
    pub fn is_confined_directory(data_dir: &Path) -> Result<bool, MembershipFileError> {
        Ok(read_membership_file(&data_dir.join("cluster"))?.is_some_and(|kept| kept.confined.is_some()))
    }

    /// Creates a cluster with this node as its first member.
    ///
    /// # Errors
    /// If the directory already belongs to a cluster or cannot be written.
    pub fn create_cluster(
        data_dir: &Path,
        cluster: &str,
        lifetime: Duration,
    ) -> Result<Self, MembershipFileError> {
        Self::create_cluster_with(data_dir, &SecretFiles::default(), cluster, lifetime)
    }

    /// Like [`create_cluster`](Self::create_cluster), and writes the keys through `files`.
    ///
    /// # Errors
    /// If the directory already belongs to a cluster or cannot be written.
    pub fn create_cluster_with(
        data_dir: &Path,
        files: &SecretFiles,
        cluster: &str,
        lifetime: Duration,
    ) -> Result<Self, MembershipFileError> {
        let authority = ClusterAuthority::create(cluster, SystemTime::now())?;
        Self::create_full_member(data_dir, files, authority, NodeId(1), (&[], &BTreeSet::new()), lifetime)
    }

    /// Creates a new cluster from a node of a lost one. The `lost` nodes are permanently rejected.
    ///
    /// # Errors
    /// If the directory already belongs to a cluster or cannot be written.
    pub fn recreate_cluster_with(
        data_dir: &Path,
        files: &SecretFiles,
        cluster: &str,
        node: NodeId,
        lost: &BTreeSet<NodeId>,
        lifetime: Duration,
    ) -> Result<Self, MembershipFileError> {
        let authority = ClusterAuthority::create(cluster, SystemTime::now())?;
        Self::create_full_member(data_dir, files, authority, node, (&[], lost), lifetime)
    }

    /// Stores this node's membership in an existing cluster.
    ///
    /// # Errors
    /// If the directory already belongs to a cluster or cannot be written.
    pub fn join_cluster(
        data_dir: &Path,
        authority_pem: &str,
        node: NodeId,
        peers: &[(NodeId, SocketAddr)],
        lifetime: Duration,
    ) -> Result<Self, MembershipFileError> {
        Self::join_cluster_with(data_dir, &SecretFiles::default(), authority_pem, node, peers, lifetime)
    }

    /// Like [`join_cluster`](Self::join_cluster), and writes the keys through `files`.
    ///
    /// # Errors
    /// If the directory already belongs to a cluster or cannot be written.
    pub(crate) fn join_cluster_with(
        data_dir: &Path,
        files: &SecretFiles,
        authority_pem: &str,
        node: NodeId,
        peers: &[(NodeId, SocketAddr)],
        lifetime: Duration,
    ) -> Result<Self, MembershipFileError> {
        let authority = ClusterAuthority::from_pem(authority_pem)?;
        Self::create_full_member(data_dir, files, authority, node, (peers, &BTreeSet::new()), lifetime)
    }

    /// Stores this node's membership in an existing cluster as a confined box office.
    pub(crate) fn join_as_confined(
        data_dir: &Path,
        files: &SecretFiles,
        identity: NodeIdentity,
        keys: ClusterPublicKeys,
        peers: &[(NodeId, SocketAddr)],
    ) -> Result<Self, MembershipFileError> {
        Self::create(
            data_dir,
            files,
            None,
            identity,
            peers,
            MembershipFile { confined: Some(keys), ..MembershipFile::default() },
        )
    }

    fn create_full_member(
        data_dir: &Path,
        files: &SecretFiles,
        authority: ClusterAuthority,
        node: NodeId,
        (peers, lost): (&[(NodeId, SocketAddr)], &BTreeSet<NodeId>),
        lifetime: Duration,
    ) -> Result<Self, MembershipFileError> {
        let identity = authority.issue(node, Validity::starting_at(SystemTime::now(), lifetime))?;
        let kept =
            MembershipFile { lost: lost.iter().map(|node| node.0).collect(), ..MembershipFile::default() };
        Self::create(data_dir, files, Some(authority), identity, peers, kept)
    }

    fn create(
        data_dir: &Path,
        files: &SecretFiles,
        authority: Option<ClusterAuthority>,
        identity: NodeIdentity,
        peers: &[(NodeId, SocketAddr)],
        kept: MembershipFile,
    ) -> Result<Self, MembershipFileError> {
        let folder = data_dir.join("cluster");
        if let Some(known) = Self::read_with(data_dir, files)? {
            let cluster = known.cluster_name().to_owned();
            let node = known.node();
            return Err(MembershipFileError::Taken { path: folder, cluster, node });
        }
        let made = DirBuilder::new().recursive(true).mode(0o700).create(&folder);
        made.map_err(|source| MembershipFileError::Io { path: folder.clone(), source })?;
        let peers = peers.iter().map(|(node, address)| (node.0, *address)).collect();
        let kept =
            MembershipFile { cluster: identity.cluster().to_owned(), node: identity.node().0, peers, ..kept };
        if let Some(authority) = &authority {
            write_file(files, &folder.join(AUTHORITY_FILE), authority.to_pem().as_bytes())?;
        }
        write_file(files, &folder.join(NODE_CERT_FILE), identity.to_pem().as_bytes())?;
        // Write `cluster.json` last, because its presence marks the directory as a member's.
        let belonging = Self {
            folder,
            files: files.clone(),
            kept: Mutex::new(kept),
            writing: Mutex::default(),
            authority,
            identity,
        };
        belonging.save()?;
        Ok(belonging)
    }

    /// Returns the cluster's name.
    #[must_use]
    pub fn cluster_name(&self) -> &str {
        self.identity.cluster()
    }

    /// Returns the node's id.
    #[must_use]
    pub fn node(&self) -> NodeId {
        NodeId(self.kept.lock().node)
    }

    /// Returns the cluster's CA, or `None` on a confined box office.
    #[must_use]
    pub const fn authority(&self) -> Option<&ClusterAuthority> {
        self.authority.as_ref()
    }

    /// Returns whether the node is a confined box office, which lacks the cluster's secrets.
    #[must_use]
    pub const fn is_confined(&self) -> bool {
        self.authority.is_none()
    }

    /// Returns the cluster's public keys as last received by a confined box office, or `None` on a full node.
    #[must_use]
    pub fn cluster_keys(&self) -> Option<ClusterPublicKeys> {
        self.kept.lock().confined.clone()
    }

    /// Stores the cluster's public keys on a confined box office.
    pub(crate) fn save_cluster_keys(&self, keys: ClusterPublicKeys) -> Result<(), MembershipFileError> {
        if self.cluster_keys().as_ref() == Some(&keys) {
            return Ok(());
        }
        self.kept.lock().confined = Some(keys);
        self.save()
    }

    /// Returns whether `node` is recorded as a confined box office.
    #[must_use]
    pub fn is_confined_office(&self, node: NodeId) -> bool {
        self.kept.lock().offices.contains(&node.0)
    }

    /// Records a confined box office. If it was removed, it is rejected from the next start on.
    pub(crate) fn save_office(&self, node: NodeId, is_removed: bool) -> Result<(), MembershipFileError> {
        let is_news = {
            let mut kept = self.kept.lock();
            kept.offices.insert(node.0) | (is_removed && kept.lost.insert(node.0))
        };
        if is_news { self.save() } else { Ok(()) }
    }

    /// Stores the node's certificate and key, which are loaded when the node next starts.
    pub(crate) fn save_certificate(&self, identity: &NodeIdentity) -> Result<(), MembershipFileError> {
        write_file(&self.files, &self.folder.join(NODE_CERT_FILE), identity.to_pem().as_bytes())
    }

    /// Returns the id of the node's current run.
    pub(crate) fn current_start(&self) -> Option<NodeStart> {
        self.kept.lock().start.map(|kept| kept.start)
    }

    /// Returns the node's certificate and key, as loaded from disk.
    #[must_use]
    pub const fn identity(&self) -> &NodeIdentity {
        &self.identity
    }

    /// Returns the last known peer addresses.
    #[must_use]
    pub fn peers(&self) -> Vec<(NodeId, SocketAddr)> {
        self.kept.lock().peers.iter().map(|(node, address)| (NodeId(*node), *address)).collect()
    }

    /// Returns the `host:port` of a peer or of this node, if it advertises a host name.
    #[must_use]
    pub fn advertised_name(&self, node: NodeId) -> Option<String> {
        self.kept.lock().names.get(&node.0).cloned()
    }

    pub(crate) fn advertised_names(&self) -> Vec<(NodeId, String)> {
        self.kept.lock().names.iter().map(|(node, name)| (NodeId(*node), name.clone())).collect()
    }

    /// Stores the host names of these peers. An empty one deletes the stored name.
    pub(crate) fn save_peer_names(&self, names: &[(NodeId, String)]) -> Result<(), MembershipFileError> {
        if names.is_empty() {
            return Ok(());
        }
        {
            let mut kept = self.kept.lock();
            kept.names.extend(names.iter().map(|(node, name)| (node.0, name.clone())));
            kept.names.retain(|_node, name| !name.is_empty());
        }
        self.save()
    }

    /// Stores the host name that a stopped node advertises from its next start on. Does nothing outside a cluster.
    ///
    /// # Errors
    /// If `cluster.json` cannot be read or written.
    pub fn save_own_name(data_dir: &Path, name: Option<&PeerName>) -> Result<(), MembershipFileError> {
        let folder = data_dir.join("cluster");
        let name = name.map(ToString::to_string);
        let Some(mut kept) = read_membership_file(&folder)? else { return Ok(()) };
        let own = kept.node;
        if kept.names.remove(&own) == name {
            return Ok(());
        }
        kept.names.extend(name.map(|name| (own, name)));
        kept.write(&folder)
    }

    /// Increments the start counter and returns its new value.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn increment_start_count(&self) -> Result<u64, MembershipFileError> {
        self.kept.lock().starts += 1;
        self.save()?;
        Ok(self.kept.lock().starts)
    }

    /// Issues the certificate for this run of the node, using a unique `nonce`. The previous certificate is
    /// not reused, because the clock may have changed since the last run.
    ///
    /// # Errors
    /// If the certificate cannot be issued or written.
    pub(crate) fn issue_startup_certificate(
        &self,
        nonce: u64,
        lifetime: Duration,
    ) -> Result<NodeIdentity, MembershipFileError> {
        {
            let mut kept = self.kept.lock();
            kept.start = Some(StartRecord::next_after(kept.start, kept.starts, nonce));
        }
        self.save()?;
        self.renew_certificate(Validity::starting_at(SystemTime::now(), lifetime))
    }

    /// Increments the sequence number in the current run's id, and returns the id to announce to peers. Any
    /// earlier copy of the data directory then counts as stale.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn advance_start_number(&self) -> Result<Option<NodeStart>, MembershipFileError> {
        let counted = self.kept.lock().start.as_mut().map(|last| {
            last.start.number += 1;
            last.start
        });
        self.save()?;
        Ok(counted)
    }

    /// Records that a peer has seen the id of the current run.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn mark_start_seen(&self) -> Result<(), MembershipFileError> {
        if let Some(start) = &mut self.kept.lock().start {
            start.is_known = true;
        }
        self.save()
    }

    /// Returns the id of each peer's latest known run.
    #[must_use]
    pub fn peer_starts(&self) -> BTreeMap<NodeId, NodeStart> {
        self.kept.lock().met.iter().map(|(node, start)| (NodeId(*node), *start)).collect()
    }

    /// Stores the id of each peer's latest known run.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn save_peer_starts(
        &self,
        met: &BTreeMap<NodeId, NodeStart>,
    ) -> Result<(), MembershipFileError> {
        self.kept.lock().met = met.iter().map(|(node, start)| (node.0, *start)).collect();
        self.save()
    }

    /// Checks that peers have not permanently rejected this node.
    ///
    /// # Errors
    /// [`MembershipFileError::Barred`] if they have.
    pub fn check_not_banned(&self) -> Result<(), MembershipFileError> {
        let barred = self.kept.lock().barred;
        barred.map_or(Ok(()), |why| Err(self.ban_error(why)))
    }

    /// Records that peers permanently reject this node.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn record_ban(&self, why: BanReason) -> Result<(), MembershipFileError> {
        self.kept.lock().barred = Some(why);
        self.save()
    }

    /// Returns the error to report when peers permanently reject this node.
    #[must_use]
    pub fn ban_error(&self, why: BanReason) -> MembershipFileError {
        let path = self.folder.parent().unwrap_or(&self.folder).to_owned();
        MembershipFileError::Barred { path, node: self.node(), why }
    }

    /// Checks that the storage id `files` is the one that the node has had since its first start.
    ///
    /// # Errors
    /// [`MembershipFileError::ForeignFiles`] if it differs, or an I/O error if the file cannot be written.
    pub fn check_storage_id(&self, files: u64) -> Result<(), MembershipFileError> {
        let known = *self.kept.lock().files.get_or_insert(files);
        if known != files {
            let path = self.folder.parent().unwrap_or(&self.folder).to_owned();
            return Err(MembershipFileError::ForeignFiles { path, node: self.node() });
        }
        self.save()
    }

    /// Returns the nodes that were removed or declared lost.
    #[must_use]
    pub fn lost_nodes(&self) -> BTreeSet<NodeId> {
        self.kept.lock().lost.iter().copied().map(NodeId).collect()
    }

    /// Records `nodes` as lost, so that their connections are rejected from the next start on.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn mark_lost(&self, nodes: &BTreeSet<NodeId>) -> Result<(), MembershipFileError> {
        self.kept.lock().lost.extend(nodes.iter().map(|node| node.0));
        self.save()
    }

    /// Stores the peer addresses.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn save_peers(&self, peers: &[(NodeId, SocketAddr)]) -> Result<(), MembershipFileError> {
        let peers: BTreeMap<_, _> = peers.iter().map(|(node, address)| (node.0, *address)).collect();
        {
            let mut kept = self.kept.lock();
            if kept.peers == peers {
                return Ok(());
            }
            kept.peers = peers;
        }
        self.save()
    }

    /// Returns the stored round-trip times to peers.
    #[must_use]
    pub(crate) fn round_trips(&self) -> BTreeMap<NodeId, Duration> {
        let kept = self.kept.lock();
        kept.round_trips_us.iter().map(|(node, took)| (NodeId(*node), Duration::from_micros(*took))).collect()
    }

    /// Stores the round-trip times to peers.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn save_round_trips(
        &self,
        took: &BTreeMap<NodeId, Duration>,
    ) -> Result<(), MembershipFileError> {
        let microseconds = |took: &Duration| u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        self.kept.lock().round_trips_us =
            took.iter().map(|(node, took)| (node.0, microseconds(took))).collect();
        self.save()
    }

    /// Issues and stores the node's next certificate. A confined box office cannot issue one, and keeps its
    /// existing certificate.
    ///
    /// # Errors
    /// If the certificate cannot be issued or written.
    pub fn renew_certificate(&self, validity: Validity) -> Result<NodeIdentity, MembershipFileError> {
        let Some(authority) = &self.authority else { return Ok(self.identity.clone()) };
        let start = self.kept.lock().start;
        let identity = match start {
            Some(StartRecord { start, .. }) => authority.issue_for_start(&self.identity, start, validity)?,
            None => authority.issue(self.node(), validity)?,
        };
        self.save_certificate(&identity)?;
        Ok(identity)
    }

    fn save(&self) -> Result<(), MembershipFileError> {
        let _writing = self.writing.lock();
        let kept = self.kept.lock().clone();
        kept.write(&self.folder)
    }
}

impl MembershipFile {
    fn write(&self, folder: &Path) -> Result<(), MembershipFileError> {
        let path = folder.join(CLUSTER_FILE);
        let text = serde_json::to_vec_pretty(self).map_err(|error| MembershipFileError::Damaged {
            path: path.clone(),
            reason: error.to_string(),
        })?;
        // This file has no secrets, and commands read it without the storage key.
        write_file(&SecretFiles::default(), &path, &text)
    }
}

const CLUSTER_FILE: &str = "cluster.json";
const AUTHORITY_FILE: &str = "authority.pem";
const NODE_CERT_FILE: &str = "node.pem";

fn read_membership_file(folder: &Path) -> Result<Option<MembershipFile>, MembershipFileError> {
    let path = folder.join(CLUSTER_FILE);
    match fs::read_to_string(&path) {
        Ok(text) => serde_json::from_str(&text)
            .map(Some)
            .map_err(|error| MembershipFileError::Damaged { path, reason: error.to_string() }),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(MembershipFileError::Io { path, source }),
    }
}

fn read_pem(files: &SecretFiles, path: &Path) -> Result<Zeroizing<String>, MembershipFileError> {
    let read = files.read(path).and_then(|bytes| io::read_to_string(bytes.as_slice())).map(Zeroizing::new);
    read.map_err(|source| MembershipFileError::Io { path: path.to_owned(), source })
}

fn write_file(files: &SecretFiles, path: &Path, content: &[u8]) -> Result<(), MembershipFileError> {
    files.write(path, content).map_err(|source| MembershipFileError::Io { path: path.to_owned(), source })
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: Duration = Duration::from_secs(24 * 3600);

    #[test]
    fn membership_is_persisted_and_cannot_be_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        assert!(ClusterMembership::read(dir.path()).unwrap().is_none());
        let made = ClusterMembership::create_cluster(dir.path(), "stage", DAY).unwrap();
        assert_eq!((made.node(), made.increment_start_count().unwrap()), (NodeId(1), 1));
        let peer = (NodeId(2), "10.0.0.2:7400".parse().unwrap());
        made.save_peers(&[peer]).unwrap();
        let round_trips = BTreeMap::from([(NodeId(2), Duration::from_micros(76_250))]);
        made.save_round_trips(&round_trips).unwrap();
        let read = ClusterMembership::read(dir.path()).unwrap().unwrap();
        assert_eq!(
            (read.cluster_name(), read.peers(), read.increment_start_count().unwrap()),
            ("stage", vec![peer], 2)
        );
        assert_eq!(read.round_trips(), round_trips);
        assert!(matches!(
            ClusterMembership::create_cluster(dir.path(), "other", DAY),
            Err(MembershipFileError::Taken { node: NodeId(1), .. })
        ));
    }

    #[test]
    fn keys_stay_encrypted_when_the_certificate_is_renewed() {
        let dir = tempfile::tempdir().unwrap();
        let key = marquee_replication::StorageKey::new(std::array::from_fn(|index| index as u8)).unwrap();
        let files = SecretFiles::new(Some(&key));
        ClusterMembership::create_cluster_with(dir.path(), &files, "stage", DAY).unwrap();
        let read = ClusterMembership::read_with(dir.path(), &files).unwrap().unwrap();
        read.issue_startup_certificate(7, DAY).unwrap();
        for name in [AUTHORITY_FILE, NODE_CERT_FILE] {
            assert!(SecretFiles::default().read(&dir.path().join("cluster").join(name)).is_err(), "{name}");
        }
        assert!(ClusterMembership::create_cluster(dir.path(), "other", DAY).is_err());
        assert!(!ClusterMembership::is_confined_directory(dir.path()).unwrap());
    }

    #[test]
    fn replaced_storage_files_are_rejected() {
        let dir = tempfile::tempdir().unwrap();
        ClusterMembership::create_cluster(dir.path(), "stage", DAY).unwrap().check_storage_id(7).unwrap();
        let read = || ClusterMembership::read(dir.path()).unwrap().unwrap();
        read().check_storage_id(7).unwrap();
        for _try in 0..2 {
            let refused = read().check_storage_id(8).unwrap_err();
            assert!(
                matches!(refused, MembershipFileError::ForeignFiles { node: NodeId(1), .. }),
                "{refused}"
            );
        }
        read().check_storage_id(7).unwrap();
    }

    #[test]
    fn joining_node_gets_a_certificate_from_the_same_ca() {
        let first = tempfile::tempdir().unwrap();
        let second = tempfile::tempdir().unwrap();
        let founder = ClusterMembership::create_cluster(first.path(), "stage", DAY).unwrap();
        let pem = founder.authority().unwrap().to_pem();
        let joined = ClusterMembership::join_cluster(second.path(), &pem, NodeId(2), &[], DAY).unwrap();
        assert_eq!(joined.identity().fingerprint(), founder.identity().fingerprint());
        assert_eq!((joined.identity().node(), joined.identity().cluster()), (NodeId(2), "stage"));
    }
}
