//! A node's part in continuous backup: the groups that it is responsible for, its images, and the header.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use marquee_cluster::images::MASTERS_DIRECTORY;
use marquee_cluster::replica::Replica;
use marquee_http::App;
use marquee_replication::{GroupId, NodeId, Store};
use marquee_state::backup::{BackupPreamble, FORMAT_VERSION};
use marquee_state::catalog::presentation::ImageHash;
use marquee_state::directory::{DIRECTORY_GROUP, KeyKind, SigningKeyRecord};
use marquee_state::keys::random_bytes;
use tokio::task::{AbortHandle, JoinHandle, JoinSet};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::group_archiver::GroupArchiver;
use super::layout::{HISTORY_ID_LENGTH, History};
use super::{ArchiveError, ArchiveStore, retention};
use crate::node::backup_source;

/// Interval at which new log entries and images are uploaded.
pub(super) const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum interval between two deletions of expired objects.
pub(super) const RETENTION_INTERVAL: Duration = Duration::from_secs(3_600);
/// Interval at which the node checks which groups it leads.
const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(200);
const HEADER_INTERVAL: Duration = Duration::from_secs(30);
/// How long a shutdown waits for the last entries to be archived.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// Minimum interval between two log lines about the same failing task.
const FAILURE_LOG_INTERVAL: Duration = Duration::from_secs(60);

/// The running archiver of a node.
pub(super) struct Archiver {
    stop: CancellationToken,
    task: JoinHandle<()>,
}

impl Archiver {
    /// Starts archiving to `store`.
    pub(super) fn start(app: &App, files: &Store, store: ArchiveStore) -> Result<Self, ArchiveError> {
        let membership = app.net.as_ref().map(|net| &net.belonging);
        let origin = match membership.and_then(|membership| membership.authority()) {
            Some(authority) => authority.fingerprint().to_string(),
            None => {
                let id = files.files_id(u64::from_be_bytes(random_bytes()));
                id.map_err(ArchiveError::from_source)?.to_string()
            }
        };
        let history = blake3::hash(origin.as_bytes()).to_hex().chars().take(HISTORY_ID_LENGTH).collect();
        let stop = CancellationToken::new();
        let context = Arc::new(ArchiveContext { app: app.clone(), store, history, stop: stop.clone() });
        let worker = app.replica.context().workers.register(None, "archive").with_stop_token(stop.clone());
        let task = tokio::spawn(async move { worker.run(move || Arc::clone(&context).run()).await });
        Ok(Self { stop, task })
    }

    /// Archives the last entries, unless the store is too slow, and stops.
    pub(super) async fn stop(mut self) {
        self.stop.cancel();
        if timeout(SHUTDOWN_TIMEOUT, &mut self.task).await.is_err() {
            tracing::warn!("timed out archiving the last log entries; archiving resumes at the next start");
        }
    }
}

impl Drop for Archiver {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A group's leader archives it. The connected replica with the lowest id does so for a confined box office.
pub(crate) fn is_archived_here(app: &App, replica: &Replica) -> bool {
    let metrics = replica.group().metrics();
    let (Some(net), Some(leader), false) = (&app.net, metrics.home, metrics.is_home) else {
        return metrics.is_home;
    };
    if !net.transport.is_confined(leader) {
        return false;
    }
    let own = net.belonging.node();
    let live = net.live_peers();
    let members = replica.group().members();
    let is_candidate = |node: &NodeId| *node == own || (*node != leader && live.contains(node));
    let lowest = members.voters.union(&members.learners).copied().filter(is_candidate).min();
    live.contains(&leader) && lowest == Some(own)
}

/// The state that a node's archiving tasks share.
pub(super) struct ArchiveContext {
    pub(super) app: App,
    pub(super) store: ArchiveStore,
    pub(super) history: String,
    pub(super) stop: CancellationToken,
}

impl ArchiveContext {
    /// Returns the earliest time that must remain restorable, in Unix milliseconds.
    pub(super) fn retention_cutoff_ms(&self) -> u64 {
        let retention = self.app.settings().cluster.archive.retention;
        self.app.replica.clock_ms().saturating_sub(u64::try_from(retention.as_millis()).unwrap_or(u64::MAX))
    }

    async fn run(self: Arc<Self>) {
        if self.stop.run_until_cancelled(self.wait_for_access()).await.is_none() {
            return;
        }
        tokio::select! {
            () = Arc::clone(&self).archive_groups() => {}
            () = self.archive_header_and_images() => {}
            () = self.expire_histories() => {}
        }
    }

    /// Waits until the store is reachable, and holds nothing of another cluster or under another key.
    async fn wait_for_access(&self) {
        let lag = self.app.archive.track();
        let mut failures = FailureLog::default();
        lag.fall_behind();
        while let Err(error) = self.check_access().await {
            failures.report("this node's data", &error);
            sleep(ROUND_INTERVAL).await;
        }
    }

    async fn check_access(&self) -> Result<(), ArchiveError> {
        let histories = History::list(&self.store).await?;
        History::check_cluster(&histories, &self.header()?)
    }

    /// Runs a task for each group that this node is responsible for.
    async fn archive_groups(self: Arc<Self>) {
        let mut tasks = JoinSet::new();
        // Each task belongs to one Raft term, because another leader may have archived in between.
        let mut running: BTreeMap<(GroupId, u64), AbortHandle> = BTreeMap::new();
        while !self.stop.is_cancelled() {
            let mut wanted = BTreeSet::new();
            for replica in self.app.replica.context().replicas() {
                let key = (replica.id(), replica.group().metrics().term);
                if is_archived_here(&self.app, &replica) {
                    wanted.insert(key);
                    running
                        .entry(key)
                        .or_insert_with(|| tasks.spawn(GroupArchiver::run(Arc::clone(&self), replica)));
                }
            }
            running.retain(|key, task| {
                if !wanted.contains(key) {
                    task.abort();
                }
                wanted.contains(key) && !task.is_finished()
            });
            while tasks.try_join_next().is_some() {}
            self.stop.run_until_cancelled(sleep(LEADER_POLL_INTERVAL)).await;
        }
        while tasks.join_next().await.is_some() {}
    }

    fn leads_directory(&self) -> bool {
        self.app.replica.context().replica(DIRECTORY_GROUP).is_some_and(|replica| replica.is_leader())
    }

    fn header(&self) -> Result<BackupPreamble, ArchiveError> {
        let source = backup_source(&self.app).map_err(ArchiveError::from_source)?;
        let (cluster, members, groups) = match source.cluster {
            Some((cluster, members, groups)) => (Some(cluster), members, groups),
            None => (None, Vec::new(), vec![DIRECTORY_GROUP]),
        };
        Ok(BackupPreamble {
            format: FORMAT_VERSION,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            made_ms: source.now_ms,
            node: source.node,
            cluster,
            members,
            groups,
            keys: source.keys.export_secrets().map_err(ArchiveError::from_source)?,
        })
    }

    async fn archive_header_and_images(&self) {
        let lag = self.app.archive.track();
        let mut failures = FailureLog::default();
        let mut header_at = None;
        let mut images = None;
        let mut scans = ImageScans::default();
        loop {
            lag.fall_behind();
            let header = self.archive_header(&mut header_at).await;
            match header.and(self.archive_changed_images(&mut images, &mut scans).await) {
                Ok(()) => lag.catch_up(),
                Err(error) => failures.report("the keys and images", &error),
            }
            sleep(ROUND_INTERVAL).await;
        }
    }

    /// Rewrites the header periodically, and at each step of a key rotation, so that a restore has the new secret.
    async fn archive_header(
        &self,
        written: &mut Option<(Instant, Vec<SigningKeyRecord>)>,
    ) -> Result<(), ArchiveError> {
        let view = self.app.replica.context().views.current();
        let mut keys: Vec<SigningKeyRecord> = Vec::new();
        for kind in KeyKind::ALL {
            keys.extend(view.signing_keys(kind));
        }
        let is_due =
            written.as_ref().is_none_or(|(at, known)| at.elapsed() >= HEADER_INTERVAL || *known != keys);
        if self.leads_directory() && is_due {
            let header = self.header()?;
            self.store.put(History::header_name(&self.history), header).await?;
            *written = Some((Instant::now(), keys));
        }
        Ok(())
    }

    /// Lists the image files only after their directory has changed, so an idle round costs one `stat`.
    async fn archive_changed_images(
        &self,
        archived: &mut Option<BTreeSet<String>>,
        scans: &mut ImageScans,
    ) -> Result<(), ArchiveError> {
        let directory = self.app.settings.storage.data_dir.join(MASTERS_DIRECTORY);
        let modified = tokio::task::spawn_blocking(move || std::fs::metadata(directory)?.modified()).await;
        if scans.is_due(modified.map_err(ArchiveError::from_source)?.ok()) {
            self.archive_images(archived).await?;
            scans.record_success();
        }
        Ok(())
    }

    /// Uploads this node's image files. `archived` caches the names that the archive has.
    async fn archive_images(&self, archived: &mut Option<BTreeSet<String>>) -> Result<(), ArchiveError> {
        let directory = format!("{}/images", self.history);
        if archived.is_none() {
            *archived = Some(BTreeSet::from_iter(self.store.list(&directory, "").await?));
        }
        let archived = archived.get_or_insert_default();
        let images = Arc::clone(&self.app.images.store);
        let files = tokio::task::spawn_blocking(move || images.masters().list()).await;
        let mut result = Ok(());
        for file in files.map_err(ArchiveError::from_source)?.map_err(ArchiveError::from_source)? {
            if archived.contains(&file.name) || file.name.parse::<ImageHash>().is_err() {
                continue;
            }
            let images = Arc::clone(&self.app.images.store);
            let name = file.name.clone();
            let master = tokio::task::spawn_blocking(move || images.masters().read(&name)).await;
            match master.map_err(ArchiveError::from_source)? {
                Ok(Some(master)) => {
                    self.store.put(format!("{directory}/{}", file.name), Bytes::from(master)).await?;
                    archived.insert(file.name);
                }
                Ok(None) => {}
                // One unreadable file must not keep the others out of the archive.
                Err(error) => result = Err(ArchiveError::Source(format!("image {}: {error}", file.name))),
            }
        }
        result
    }

    async fn expire_histories(&self) {
        loop {
            sleep(RETENTION_INTERVAL).await;
            if self.leads_directory()
                && let Err(error) = self.expire_histories_and_groups().await
            {
                tracing::warn!(%error, "failed to delete an expired history or group from the archive; will retry");
            }
        }
    }

    async fn expire_histories_and_groups(&self) -> Result<(), ArchiveError> {
        let cutoff_ms = self.retention_cutoff_ms();
        retention::expire_histories(&self.store, &self.history, cutoff_ms).await?;
        let active: Vec<GroupId> = {
            let view = self.app.replica.context().views.current();
            view.groups().keys().copied().filter(|group| !view.replicas(*group).is_empty()).collect()
        };
        // A standalone node's directory lists no groups.
        if !active.contains(&DIRECTORY_GROUP) {
            return Ok(());
        }
        let now_ms = self.app.replica.clock_ms();
        retention::expire_retired_groups(&self.store, &self.history, &active, now_ms, cutoff_ms).await
    }
}

/// Counts the successful scans of the image directory since its modification time changed.
#[derive(Default)]
struct ImageScans {
    modified: Option<SystemTime>,
    count: u8,
}

impl ImageScans {
    /// Each change needs two scans, a round apart. File times are coarse, so a file that arrives just after the
    /// first scan may leave the time as it is. `modified` is `None` if the directory is missing or unreadable.
    fn is_due(&mut self, modified: Option<SystemTime>) -> bool {
        if modified.is_none() || modified != self.modified {
            *self = Self { modified, count: 0 };
        }
        self.count < 2
    }

    const fn record_success(&mut self) {
        self.count += 1;
    }
}

/// Limits how often a retrying task logs its failures.
#[derive(Default)]
pub(super) struct FailureLog(Option<Instant>);

impl FailureLog {
    pub(super) fn report(&mut self, subject: &str, error: &ArchiveError) {
        if self.0.is_none_or(|at| at.elapsed() >= FAILURE_LOG_INTERVAL) {
            tracing::warn!(%error, "failed to archive {subject}; will retry");
            self.0 = Some(Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn images_are_scanned_until_two_scans_succeed_after_each_change() {
        let mut scans = ImageScans::default();
        for seconds in [1, 2] {
            let modified = Some(SystemTime::UNIX_EPOCH + Duration::from_secs(seconds));
            for is_success in [true, false, false, true] {
                assert!(scans.is_due(modified));
                if is_success {
                    scans.record_success();
                }
            }
            assert!(!scans.is_due(modified));
        }
        assert!(scans.is_due(None));
    }
}
