//! Undoes the scans of a performance that was postponed after its doors had opened.
//!
//! This never happens by itself: after a corrected date, it would make used tickets refundable. The scans are undone
//! instead of deleted, because scanners merge counts that only grow.

use futures_util::{StreamExt, TryStreamExt, stream};
use marquee_cluster::audit_notes::note_change;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::door::{ScanUndo, TicketAttendance};
use marquee_ledger::{PerformanceId, TicketId};
use marquee_state::organizations::{Permission, Resource};

use super::scanning::undo_scan;
use crate::box_office::{read_ledger, staff};
use crate::sales::SalesError;
use crate::{Problem, RequestContext};

/// The number of tickets whose scans are undone at the same time.
const CONCURRENT_TICKETS: usize = 128;
const HALF_DAY_MS: u64 = 12 * 3_600_000;

/// The result of [`undo_scans_before`].
#[derive(Debug, Clone, Copy)]
pub struct ScanReset {
    /// The number of tickets whose earlier scans no longer count.
    pub undone: usize,
    /// The number of tickets that keep such a scan, because they were scanned out later or have too many undone scans.
    pub kept: usize,
}

/// Returns the time before which scans belong to an earlier date, or `None` unless the performance was rescheduled and
/// is still to end. Doors may have gone on scanning after the rescheduling, so the time is at least half a day before the
/// new start.
pub fn earlier_date_end_ms(replica: &Replica, performance: PerformanceId) -> Result<Option<u64>, Failure> {
    let known = read_ledger(replica, |ledger| ledger.performance(performance))?;
    Ok(known.filter(|known| known.status == PerformanceStatus::Scheduled).and_then(|known| {
        let rescheduled_at_ms = known.terms.last_rescheduling()?.bought_before_ms;
        let end_ms = rescheduled_at_ms.max(known.terms.starts_at_ms.saturating_sub(HALF_DAY_MS));
        (replica.now_ms() < known.terms.occupancy?.until_ms).then_some(end_ms)
    }))
}

/// Returns the tickets that have a scan from before `before_ms`, in Unix milliseconds.
#[compile_once]
pub async fn scanned_before(
    replica: &Replica,
    performance: PerformanceId,
    before_ms: u64,
) -> Result<Vec<(TicketId, TicketAttendance)>, Failure> {
    let replica = replica.clone();
    let read = move || read_ledger(&replica, |ledger| ledger.attendances(performance));
    let mut used = tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)??;
    used.retain(|(_ticket, scans)| scans.passages.iter().any(|passage| passage.at_ms < before_ms));
    Ok(used)
}

/// Undoes all entries and exits from before `before_ms`, for a member of the venue's organization. It is safe to repeat.
/// The default is [`earlier_date_end_ms`].
#[compile_once]
pub async fn undo_scans_before(
    context: &RequestContext,
    performance: PerformanceId,
    before_ms: Option<u64>,
) -> Result<ScanReset, Problem> {
    let replica = context.replica();
    let venue = staff::office_venue(replica, performance.office())
        .ok_or_else(|| Problem::not_found("performance"))?;
    let grant = context.authorize(Permission::EditOrders, Resource::Venue(venue.id))?;
    context.selling().performance_or_draft(performance).ok_or_else(|| Problem::not_found("performance"))?;
    let before_ms = before_ms.or(earlier_date_end_ms(replica, performance)?);
    let before_ms = before_ms.ok_or_else(|| {
        Problem::invalid("/before", "is required unless the performance was rescheduled and has not ended")
    })?;
    let mut pending = Vec::new();
    for (ticket, scans) in scanned_before(replica, performance, before_ms).await? {
        let earlier = scans.passages.iter().rev().filter(|passage| passage.at_ms < before_ms);
        let undos = earlier.map(|passage| ScanUndo {
            ticket,
            performance,
            key: Some(passage.key),
            by: grant.account.to_string(),
        });
        pending.push(undo_in_order(replica, undos.collect()));
    }
    let results: Vec<bool> = stream::iter(pending).buffer_unordered(CONCURRENT_TICKETS).try_collect().await?;
    let undone = results.iter().filter(|is_undone| **is_undone).count();
    note_change(Some(grant.organization), format!("undid scans tickets={undone}"));
    Ok(ScanReset { undone, kept: results.len() - undone })
}

/// Returns `false` if the ledger refuses to undo one of a ticket's scans.
async fn undo_in_order(replica: &Replica, undos: Vec<ScanUndo>) -> Result<bool, SalesError> {
    for undo in undos {
        match undo_scan(replica, None, undo).await {
            Err(SalesError::Refused(_refusal)) => return Ok(false),
            result => result?,
        };
    }
    Ok(true)
}
