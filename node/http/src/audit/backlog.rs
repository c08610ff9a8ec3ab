//! A confined box office's entries for requests to its own URL. Each waits in a local record until a full node has
//! stored it, so it outlasts an outage and a restart.

use std::sync::atomic::Ordering;

use marquee_cluster::blocking::run_in_place;
use marquee_cluster::local_records::LocalRecords;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_ledger::store::record::{decode, encode};
use marquee_state::audit::{AuditEntry, Command};

use super::delivery::{PENDING_MAX, RETRY_BACKOFF, drop_entry};
use crate::App;

const RECORD_PREFIX: &str = "audit-";
/// The age up to which a rejected entry is retried. The full node may not know a new seller or venue yet.
const REJECTED_AGE_MAX_MS: u64 = 24 * 3_600_000;

/// Saves an entry for `log` durably. The error is the reason why it was not saved.
pub(super) fn push(app: &App, log: OrganizationId, entry: &AuditEntry) -> Result<(), &'static str> {
    if entry.organization.is_none() {
        return Err("a confined box office reports only entries about its sellers");
    }
    let records = LocalRecords::of_node(app.replica.context());
    let waiting = run_in_place(|| records.names(RECORD_PREFIX)).len() as u64;
    if waiting >= PENDING_MAX {
        return Err("the retry queue is full");
    }
    // The names sort by time.
    let name = format!("{RECORD_PREFIX}{:016x}-{:032x}", entry.at_ms, app.random());
    if let Err(error) = run_in_place(|| records.write(&name, &encode(&(log, entry)))) {
        tracing::error!(name, %error, "failed to save an audit log entry on disk");
        return Err("the entry cannot be saved on disk");
    }
    app.audit.pending.store(waiting + 1, Ordering::Relaxed);
    app.audit.backlog_grew.notify_one();
    Ok(())
}

/// Reports the saved entries, oldest first. Runs until dropped.
#[compile_once]
pub async fn run_backlog_worker(app: App) {
    let records = LocalRecords::of_node(app.replica.context());
    let mut delays = RETRY_BACKOFF.delays();
    loop {
        let mut names = run_in_place(|| records.names(RECORD_PREFIX));
        names.sort_unstable();
        app.audit.pending.store(names.len() as u64, Ordering::Relaxed);
        let mut is_complete = true;
        for name in &names {
            match report(&app, &records, name).await {
                Ok(()) => is_complete &= remove(&app, &records, name),
                Err(failure) => {
                    tracing::debug!(%failure, "failed to report an audit log entry; will retry");
                    is_complete = false;
                    // A rejection concerns only this entry.
                    if !matches!(failure, Failure::Confined) {
                        break;
                    }
                }
            }
        }
        if is_complete {
            delays = RETRY_BACKOFF.delays();
            app.audit.backlog_grew.notified().await;
        } else {
            tokio::time::sleep(delays.advance()).await;
        }
    }
}

/// Succeeds if the record is no longer needed.
async fn report(app: &App, records: &LocalRecords, name: &str) -> Result<(), Failure> {
    let saved = run_in_place(|| records.read::<Vec<u8>>(name));
    let Some(Ok((log, mut entry))) = saved.map(|bytes| decode::<(OrganizationId, AuditEntry)>(&bytes)) else {
        tracing::error!(name, "failed to read a saved audit log entry; deleting it");
        return Ok(());
    };
    // A box office that has enrolled again has a new id.
    entry.reported_by = Some(app.geo.local_node_id());
    let is_old = app.now_ms().saturating_sub(entry.at_ms) > REJECTED_AGE_MAX_MS;
    match app.replica.submit(None, Command::Append { log, entries: vec![entry.clone()] }).await {
        Ok(Ok(_)) => {}
        Ok(Err(_too_large)) => drop_entry(app, log, &entry, "the entry is too large"),
        Err(Failure::Confined) if is_old => {
            drop_entry(app, log, &entry, "the cluster does not accept the entry from this box office");
        }
        Err(failure) => return Err(failure),
    }
    Ok(())
}

/// Returns whether the record was deleted. If not, it is sent again, and the log ignores the replay.
fn remove(app: &App, records: &LocalRecords, name: &str) -> bool {
    if let Err(error) = run_in_place(|| records.remove(name)) {
        tracing::warn!(name, %error, "failed to delete a reported audit log entry; will retry");
        return false;
    }
    app.audit.pending.store(app.audit.pending().saturating_sub(1), Ordering::Relaxed);
    true
}
