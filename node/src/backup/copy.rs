//! Reads a node's state, while it goes on.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use marquee_cluster::pictures::PictureStore;
use marquee_ledger::audit;
use marquee_replication::{GroupId, MachineError, NodeId};
use marquee_state::catalog::showcase::PictureHash;
use marquee_state::keys::KeyFolder;
use tokio::runtime::Handle;
use tokio::sync::mpsc;

use super::{Beginning, FORMAT, Found, Piece};
use crate::replica::Replica;

/// The least of the system's priorities: whoever sells comes first.
const PRIORITY: i32 = 19;
/// How many pieces wait for who takes them.
const PIECES_WAITING: usize = 4;
/// How long who takes the pieces may take for one.
const TAKEN_MAX: Duration = Duration::from_secs(120);
/// How long peers are asked for pictures that this node lacks.
const REPLENISH_MAX: Duration = Duration::from_secs(60);
/// The quickest of the compression's levels that are worth it.
const COMPRESSION: i32 = 1;

/// What is copied.
pub struct Source {
    /// Which node.
    pub node: NodeId,
    /// Of which cluster, with its members and groups.
    pub cluster: Option<(String, Vec<NodeId>, Vec<GroupId>)>,
    /// The replicas that it holds.
    pub replicas: Vec<Replica>,
    /// The files of their pictures.
    pub pictures: Arc<PictureStore>,
    /// Its secrets.
    pub keys: KeyFolder,
    /// The time, in milliseconds since 1970.
    pub now_ms: u64,
}

/// Begins to copy; gives the pieces, each compressed behind its length. Who drops the receiver calls it off.
///
/// # Errors
/// When there is no thread to be had.
pub fn copy(source: Source) -> io::Result<mpsc::Receiver<Bytes>> {
    let (pieces, taken) = mpsc::channel(PIECES_WAITING);
    let runtime = Handle::current();
    std::thread::Builder::new().name("marquee-backup".to_owned()).spawn(move || {
        // The priority of this thread alone. Without it, the copy is as quick as sales are.
        if let Err(error) = rustix::process::setpriority_process(None, PRIORITY) {
            tracing::debug!(%error, "a backup is made at the usual priority");
        }
        let mut out = Out { pieces, runtime };
        if let Err(stopped) = copy_all(&source, &mut out)
            && let Stopped::Failed(why) = stopped
        {
            tracing::error!(why, "a backup failed");
            // Who asked may have gone meanwhile.
            let _ = out.put(&Piece::Failed(why));
        }
    })?;
    Ok(taken)
}

enum Stopped {
    /// Nobody takes the pieces any more.
    Gone,
    Failed(String),
}

impl From<MachineError> for Stopped {
    fn from(error: MachineError) -> Self {
        Self::Failed(error.chain())
    }
}

struct Out {
    pieces: mpsc::Sender<Bytes>,
    runtime: Handle,
}

impl Out {
    fn put(&mut self, piece: &Piece) -> Result<(), Stopped> {
        let failed = |error: &dyn std::error::Error| Stopped::Failed(error.to_string());
        let plain = rmp_serde::to_vec(piece).map_err(|error| failed(&error))?;
        let packed = zstd::bulk::compress(&plain, COMPRESSION).map_err(|error| failed(&error))?;
        let mut framed = BytesMut::with_capacity(4 + packed.len());
        framed.put_u32_le(u32::try_from(packed.len()).map_err(|error| failed(&error))?);
        framed.put_slice(&packed);
        // The database keeps all that was replaced meanwhile.
        let send = async { tokio::time::timeout(TAKEN_MAX, self.pieces.send(framed.freeze())).await };
        match self.runtime.block_on(send) {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(Stopped::Gone),
        }
    }
}

fn copy_all(source: &Source, out: &mut Out) -> Result<(), Stopped> {
    let failed = |error: &dyn std::error::Error| Stopped::Failed(error.to_string());
    let (cluster, members, groups) = source
        .cluster
        .clone()
        .map_or_else(Default::default, |(cluster, members, groups)| (Some(cluster), members, groups));
    out.put(&Piece::Beginning(Beginning {
        format: FORMAT,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        made_ms: source.now_ms,
        node: source.node,
        cluster,
        members,
        groups,
        keys: source.keys.shared().map_err(|error| failed(&error))?,
    }))?;
    let Some(first) = source.replicas.first() else {
        return Err(Stopped::Failed("the node holds no group".to_owned()));
    };
    let open: BTreeSet<GroupId> = source.replicas.iter().map(Replica::id).collect();
    if let Some(closed) = first.group().votes()?.difference(&open).next() {
        return Err(Stopped::Failed(format!("group {closed} is not open; try again in a moment")));
    }
    // One moment for all groups: the transaction sees the whole file.
    let state = first.group().snapshot().map_err(|error| failed(&error))?;
    for replica in &source.replicas {
        let Some(mut reader) = replica.group().back_up(&state)? else { continue };
        out.put(&Piece::Group(reader.head().clone()))?;
        while let Some(rows) = reader.next(&state)? {
            out.put(&Piece::Rows(rows))?;
        }
        let report = audit::audit(&state, &replica.id().namespace(), &mut |_progress| {});
        let report = report.map_err(|error| failed(&error))?;
        out.put(&Piece::GroupEnd(Found {
            rows: reader.rows(),
            orders: report.orders,
            tickets: report.tickets_valid,
            violations: report.violations_count,
            first_violation: report.violations.into_iter().next(),
        }))?;
    }
    drop(state);
    copy_pictures(&source.pictures, out)?;
    out.put(&Piece::End)
}

/// Files come before the commands that name them and go days after, so those that are here after the state was read cover it.
fn copy_pictures(store: &Arc<PictureStore>, out: &mut Out) -> Result<(), Stopped> {
    let failed = |error: io::Error| Stopped::Failed(format!("the pictures cannot be read: {error}"));
    // On the runtime's threads: one that this thread started would inherit its priority.
    let fetching = Arc::clone(store);
    let fetching =
        out.runtime.spawn(async move { tokio::time::timeout(REPLENISH_MAX, fetching.replenish()).await });
    if !matches!(out.runtime.block_on(fetching), Ok(Ok(0))) {
        tracing::warn!("a backup lacks pictures whose files no node gave");
    }
    for file in store.kept().list().map_err(failed)? {
        let Ok(hash) = file.name.parse::<PictureHash>() else { continue };
        match store.kept().read(&file.name) {
            Ok(Some(master)) => out.put(&Piece::Picture(master.into()))?,
            Ok(None) => {}
            // A disk that begins to fail is when the sales need their backup most.
            Err(error) => tracing::error!(%hash, %error, "a backup lacks a picture that cannot be read"),
        }
    }
    Ok(())
}
