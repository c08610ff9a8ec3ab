//! Reads the cluster's state for a backup.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use marquee_cluster::images::ImageStore;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::replica::Replica;
use marquee_ledger::audit;
use marquee_replication::{GroupId, MachineError, NodeId};
use marquee_state::backup::{BackupCoverage, BackupPreamble, BackupRecord, FORMAT_VERSION, GroupAudit};
use marquee_state::catalog::presentation::ImageHash;
use marquee_state::keys::KeyFolder;
use redb::ReadTransaction;
use tokio::runtime::Handle;
use tokio::sync::mpsc;

use super::group_copy::NodeOpener;
use super::selection::{Selection, Selector};

/// The lowest scheduling priority (nice value), so that sales come first.
const THREAD_NICE_VALUE: i32 = 19;
/// Number of backup records that the channel buffers before the backup thread waits for the receiver.
const CHANNEL_CAPACITY: usize = 4;
/// How long the receiver may take to accept one backup record before the backup is aborted.
const SEND_TIMEOUT: Duration = Duration::from_secs(120);
/// Timeout for fetching one image from peers.
const IMAGE_FETCH_TIMEOUT: Duration = Duration::from_secs(60);
/// The fastest zstd level that still compresses usefully.
const ZSTD_LEVEL: i32 = 1;

/// The data to back up.
pub struct BackupSource {
    /// The node's id.
    pub node: NodeId,
    /// The cluster's name, members and groups. `None` for a standalone node.
    pub cluster: Option<(String, Vec<NodeId>, Vec<GroupId>)>,
    /// The node's replicas.
    pub replicas: Vec<Replica>,
    /// The network to the nodes that hold the other groups. `None` for a standalone node.
    pub net: Option<Arc<ClusterNetwork>>,
    /// The node's image files.
    pub images: Arc<ImageStore>,
    /// The node's key directory.
    pub keys: KeyFolder,
    /// The current time, in Unix milliseconds.
    pub now_ms: u64,
}

/// Starts a backup and returns a stream of its records, each compressed and prefixed with its length.
/// Dropping the receiver cancels the backup.
///
/// # Errors
/// If the backup thread cannot be spawned.
pub fn start_backup(source: BackupSource) -> io::Result<mpsc::Receiver<Bytes>> {
    spawn_copy_thread(move |out| copy_all(&source, out))
}

/// Runs `copy` on a low-priority thread, and returns the records that it sends.
pub(super) fn spawn_copy_thread(
    copy: impl FnOnce(&RecordSender) -> Result<(), CopyError> + Send + 'static,
) -> io::Result<mpsc::Receiver<Bytes>> {
    let (pieces, taken) = mpsc::channel(CHANNEL_CAPACITY);
    let runtime = Handle::current();
    std::thread::Builder::new().name("marquee-backup".to_owned()).spawn(move || {
        // This lowers only this thread's priority. If it fails, the backup competes equally with sales.
        if let Err(error) = rustix::process::setpriority_process(None, THREAD_NICE_VALUE) {
            tracing::debug!(%error, "failed to lower the backup's priority; continuing at normal priority");
        }
        let out = RecordSender { pieces, runtime };
        if let Err(stopped) = copy(&out)
            && let CopyError::Failed(why) = stopped
        {
            tracing::error!(why, "backup failed");
            // The receiver may be gone by now.
            let _ = out.send(&BackupRecord::Failed(why));
        }
    })?;
    Ok(taken)
}

pub(super) enum CopyError {
    /// The receiver was dropped or timed out.
    Gone,
    Failed(String),
}

impl From<MachineError> for CopyError {
    fn from(error: MachineError) -> Self {
        Self::Failed(error.format_chain())
    }
}

pub(super) struct RecordSender {
    pieces: mpsc::Sender<Bytes>,
    pub(super) runtime: Handle,
}

impl RecordSender {
    fn send(&self, piece: &BackupRecord) -> Result<(), CopyError> {
        let failed = |error: &dyn std::error::Error| CopyError::Failed(error.to_string());
        let plain = rmp_serde::to_vec(piece).map_err(|error| failed(&error))?;
        let packed = zstd::bulk::compress(&plain, ZSTD_LEVEL).map_err(|error| failed(&error))?;
        let mut framed = BytesMut::with_capacity(4 + packed.len());
        framed.put_u32_le(u32::try_from(packed.len()).map_err(|error| failed(&error))?);
        framed.put_slice(&packed);
        self.send_encoded(framed.freeze())
    }

    /// Sends a record that is already compressed and prefixed with its length.
    pub(super) fn send_encoded(&self, record: Bytes) -> Result<(), CopyError> {
        // Time out, because the database retains all replaced pages while the snapshot is open.
        let send = async { tokio::time::timeout(SEND_TIMEOUT, self.pieces.send(record)).await };
        match self.runtime.block_on(send) {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(CopyError::Gone),
        }
    }
}

fn copy_all(source: &BackupSource, out: &RecordSender) -> Result<(), CopyError> {
    let failed = |error: &dyn std::error::Error| CopyError::Failed(error.to_string());
    let Some(first) = source.replicas.first() else {
        return Err(CopyError::Failed("the node has no replicas".to_owned()));
    };
    let node = source.node;
    let context = Arc::clone(first.context());
    let opener = NodeOpener { node, context: Arc::clone(&context), net: source.net.clone() };
    let selector = Selector { node, context, opener };
    // Run this on the runtime's threads. A thread started from here would inherit the low priority.
    let selection = out.runtime.block_on(out.runtime.spawn(selector.select()));
    let Selection { copies, stale, groups, problems } = selection.map_err(|error| failed(&error))?;
    if copies.is_empty() {
        return Err(CopyError::Failed("no replica of any group could be read".to_owned()));
    }
    // A confined box office copies only the image files that it has.
    let is_confined = source.net.as_ref().is_some_and(|net| net.belonging.is_confined());
    let referenced = || if is_confined { BTreeSet::new() } else { source.images.referenced_hashes() };
    let mut images = referenced();
    let (cluster, members, groups) =
        source.cluster.clone().map_or_else(Default::default, |(cluster, members, _known)| {
            (Some(cluster), members, Vec::from_iter(groups))
        });
    out.send(&BackupRecord::Beginning(BackupPreamble {
        format: FORMAT_VERSION,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        made_ms: source.now_ms,
        node: source.node,
        cluster,
        members,
        groups,
        keys: source.keys.export_secrets().map_err(|error| failed(&error))?,
    }))?;
    let mut coverage = BackupCoverage {
        problems: problems.iter().map(ToString::to_string).collect(),
        ..BackupCoverage::default()
    };
    for (group, copy) in copies {
        if stale.contains(&group) {
            coverage.stale.insert(group, copy.info.last_entry_ms);
        }
        copy.copy_to(group, out)?;
    }
    // The cached catalog may have lagged behind the snapshots.
    images.extend(referenced());
    coverage.images_missing = copy_images(&source.images, images, out)?;
    out.send(&BackupRecord::Coverage(coverage))?;
    out.send(&BackupRecord::End)
}

/// Sends a local group's rows and the result of its audit.
pub(super) fn copy_group(
    replica: &Replica,
    state: &ReadTransaction,
    out: &RecordSender,
) -> Result<(), CopyError> {
    let Some(mut reader) = replica.group().back_up(state)? else { return Ok(()) };
    out.send(&BackupRecord::Group(reader.header().clone()))?;
    while let Some(rows) = reader.next_chunk(state)? {
        out.send(&BackupRecord::Rows(rows))?;
    }
    let report = audit::audit(state, &replica.id().table_prefix(), &mut |_progress| {});
    let report = report.map_err(|error| CopyError::Failed(error.to_string()))?;
    out.send(&BackupRecord::GroupEnd(GroupAudit::new(reader.rows_read(), report)))
}

/// Copies this node's image files, and those in `wanted` that only its peers have. Returns how many no node
/// could supply. A file is stored before any command references it and deleted days after the last reference,
/// so the current files cover the state just copied.
fn copy_images(
    store: &Arc<ImageStore>,
    mut wanted: BTreeSet<ImageHash>,
    out: &RecordSender,
) -> Result<u64, CopyError> {
    let failed = |error: io::Error| CopyError::Failed(format!("cannot read the image files: {error}"));
    for file in store.masters().list().map_err(failed)? {
        let Ok(hash) = file.name.parse::<ImageHash>() else { continue };
        match store.masters().read(&file.name) {
            Ok(Some(master)) => {
                out.send(&BackupRecord::Image(master.into()))?;
                wanted.remove(&hash);
            }
            Ok(None) => {}
            // Skip an unreadable image instead of aborting. If the disk is failing, backing up the sales data
            // is more urgent than ever.
            Err(error) => {
                tracing::error!(%hash, %error, "failed to read an image for the backup; will ask peers")
            }
        }
    }
    let mut missing = 0;
    for hash in wanted {
        let store = Arc::clone(store);
        let fetching = out
            .runtime
            .spawn(async move { tokio::time::timeout(IMAGE_FETCH_TIMEOUT, store.load_master(hash)).await });
        if let Ok(Ok(Some(master))) = out.runtime.block_on(fetching) {
            out.send(&BackupRecord::Image(master))?;
        } else {
            tracing::warn!(%hash, "the backup omits an image that no node could supply");
            missing += 1;
        }
    }
    Ok(missing)
}
