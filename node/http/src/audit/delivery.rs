//! Stores audit log entries, and retries in the background while their shard is unreachable.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_ledger::OrganizationId;
use marquee_retry::Backoff;
use marquee_state::audit::{AuditEntry, Command, PLATFORM_LOG};
use tokio::sync::Notify;

use super::backlog;
use crate::App;

/// The longest time that a response waits for its entry.
const RESPONSE_WAIT: Duration = Duration::from_millis(500);
/// The maximum number of entries that a node holds for retries.
pub(super) const PENDING_MAX: u64 = 10_000;
pub(super) const RETRY_BACKOFF: Backoff = Backoff::exponential(RESPONSE_WAIT, Duration::from_secs(60));

/// Counts a node's entries that are not stored.
#[derive(Debug, Default)]
pub struct AuditQueue {
    pub(super) pending: AtomicU64,
    dropped: AtomicU64,
    /// Wakes the worker of a confined box office's backlog.
    pub(super) backlog_grew: Notify,
}

impl AuditQueue {
    /// Returns the number of entries that wait for their shard.
    pub(crate) fn pending(&self) -> u64 {
        self.pending.load(Ordering::Relaxed)
    }

    /// Returns the number of entries that were dropped since startup.
    pub(crate) fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }
}

/// Adds an entry to the organization's log and, for platform staff, to the platform's.
pub(super) async fn store(app: &App, entry: AuditEntry) {
    let logs =
        entry.organization.into_iter().chain(entry.capacity.is_platform_staff().then_some(PLATFORM_LOG));
    if app.is_confined_box_office() {
        for log in logs {
            if let Err(reason) = backlog::push(app, log, &entry) {
                drop_entry(app, log, &entry, reason);
            }
        }
        return;
    }
    let tasks: Vec<_> = logs.map(|log| tokio::spawn(deliver(app.clone(), log, entry.clone()))).collect();
    // The tasks continue after the timeout.
    _ = tokio::time::timeout(RESPONSE_WAIT, join_all(tasks)).await;
}

async fn deliver(app: App, log: OrganizationId, entry: AuditEntry) {
    let result = if app.audit.pending.fetch_add(1, Ordering::Relaxed) >= PENDING_MAX {
        Err("the retry queue is full")
    } else {
        let append = Box::pin(append_with_retries(&app, log, &entry));
        let finished = if app.stopping.is_cancelled() {
            // Requests still complete while the node drains.
            tokio::time::timeout(RESPONSE_WAIT, append).await.ok()
        } else {
            app.stopping.run_until_cancelled(append).await
        };
        finished.unwrap_or(Err("the node is stopping"))
    };
    app.audit.pending.fetch_sub(1, Ordering::Relaxed);
    if let Err(reason) = result {
        drop_entry(&app, log, &entry, reason);
    }
}

/// Gives up an entry, and writes it to the node's own log instead.
pub(super) fn drop_entry(app: &App, log: OrganizationId, entry: &AuditEntry, reason: &str) {
    app.audit.dropped.fetch_add(1, Ordering::Relaxed);
    tracing::warn!(
        reason,
        %log,
        actor = %entry.actor,
        capacity = entry.capacity.name(),
        action = %entry.action,
        object = %entry.target,
        request = %entry.request_id,
        detail = %entry.detail,
        "failed to store an audit log entry; this line is its only record"
    );
}

async fn append_with_retries(app: &App, log: OrganizationId, entry: &AuditEntry) -> Result<(), &'static str> {
    let mut delays = RETRY_BACKOFF.delays();
    loop {
        match app.replica.submit(None, Command::Append { log, entries: vec![entry.clone()] }).await {
            Ok(Ok(_)) => return Ok(()),
            Ok(Err(_too_large)) => return Err("the entry is too large"),
            Err(failure) => tracing::debug!(%failure, %log, "failed to store an audit log entry; will retry"),
        }
        tokio::time::sleep(delays.advance()).await;
    }
}
