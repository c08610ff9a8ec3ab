//! A confined box office's entries for requests to its own URL. Each waits in a local record until a full node has
//! stored it, so it outlasts an outage and a restart.

use std::io;
use std::sync::atomic::Ordering;

use marquee_cluster::blocking::run_in_place;
use marquee_cluster::local_records::LocalRecords;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_ledger::store::record::{decode, encode};
use marquee_state::audit::{AuditEntry, Command};
use serde::{Deserialize, Serialize};

use super::delivery::{PENDING_MAX, RETRY_BACKOFF, drop_entry};
use crate::App;

const RECORD_PREFIX: &str = "audit-";
/// How long an entry is retried after its first rejection. The full node may not know a new seller or venue yet.
const REJECTED_RETRY_MS: u64 = 24 * 3_600_000;

#[derive(Serialize, Deserialize)]
struct SavedEntry {
    log: OrganizationId,
    entry: AuditEntry,
    /// The entry's own age does not limit the retries, because an outage can last for days.
    first_rejected_ms: Option<u64>,
}

impl SavedEntry {
    fn is_expired(&self, now_ms: u64) -> bool {
        self.first_rejected_ms.is_some_and(|first_ms| now_ms.saturating_sub(first_ms) > REJECTED_RETRY_MS)
    }

    fn write(&self, records: &LocalRecords, name: &str) -> io::Result<()> {
        run_in_place(|| records.write(name, &encode(self)))
    }
}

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
    let saved = SavedEntry { log, entry: entry.clone(), first_rejected_ms: None };
    if let Err(error) = saved.write(&records, &name) {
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
    let bytes = run_in_place(|| records.read::<Vec<u8>>(name));
    let Some(mut saved) = bytes.and_then(|bytes| decode::<SavedEntry>(&bytes).ok()) else {
        tracing::error!(name, "failed to read a saved audit log entry; deleting it");
        return Ok(());
    };
    let log = saved.log;
    // A box office that has enrolled again has a new id.
    let entry = AuditEntry { reported_by: Some(app.geo.local_node_id()), ..saved.entry.clone() };
    match app.replica.submit(None, Command::Append { log, entries: vec![entry] }).await {
        Ok(Ok(_)) => {}
        Ok(Err(_too_large)) => drop_entry(app, log, &saved.entry, "the entry is too large"),
        Err(Failure::Confined) if saved.is_expired(app.now_ms()) => {
            drop_entry(app, log, &saved.entry, "the cluster does not accept the entry from this box office");
        }
        Err(Failure::Confined) if saved.first_rejected_ms.is_none() => {
            saved.first_rejected_ms = Some(app.now_ms());
            if let Err(error) = saved.write(records, name) {
                tracing::warn!(name, %error, "failed to mark an audit log entry as rejected; will retry");
            }
            return Err(Failure::Confined);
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

#[cfg(test)]
mod tests {
    use marquee_ledger::AccountId;
    use marquee_state::audit::Capacity;

    use super::*;

    #[test]
    fn an_entry_from_a_long_outage_is_retried_for_a_day_after_its_first_rejection() {
        let log = OrganizationId(1);
        let entry = AuditEntry {
            id: 1,
            at_ms: 0,
            actor: AccountId(1),
            capacity: Capacity::Member,
            organization: Some(log),
            action: "venues.update".to_owned(),
            target: String::new(),
            request_id: String::new(),
            detail: String::new(),
            reported_by: None,
        };
        let reconnected_ms = 5 * REJECTED_RETRY_MS;
        let mut saved = SavedEntry { log, entry, first_rejected_ms: None };
        assert!(!saved.is_expired(reconnected_ms));
        saved.first_rejected_ms = Some(reconnected_ms);
        let restored: SavedEntry = decode(&encode(&saved)).unwrap();
        assert!(!restored.is_expired(reconnected_ms + REJECTED_RETRY_MS));
        assert!(restored.is_expired(reconnected_ms + REJECTED_RETRY_MS + 1));
    }
}
