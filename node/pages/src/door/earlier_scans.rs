//! Offers to undo the scans that a rescheduled performance has from its earlier date.

use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::PerformanceId;
use marquee_services::door::{scan_reset, scanning};
use marquee_services::problem::Problem;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::site::page_context::{PostedForm, random_token, redirect_to};

/// The tickets that were scanned before some time.
pub(crate) struct EarlierScans {
    pub(crate) tickets: usize,
    /// Unix milliseconds. A form sends it back, so that a late submission cannot undo the scans of the new date.
    pub(crate) before_ms: u64,
    pub(crate) can_undo: bool,
    /// Idempotency key of the form.
    pub(crate) request: String,
}

/// The form that undoes scans.
#[derive(Debug, Deserialize)]
pub(crate) struct UndoForm {
    before_ms: u64,
}

impl EarlierScans {
    /// Returns `None` if there are none.
    pub(crate) async fn load(
        organizer: &OrganizerContext,
        id: PerformanceId,
        before_ms: u64,
    ) -> Result<Option<Self>, Problem> {
        let tickets = scan_reset::scanned_before(&organizer.app.replica, id, before_ms).await?.len();
        let can_undo = scanning::may_undo_any_scan(&organizer.context(), id.office());
        Ok((tickets > 0).then(|| Self { tickets, before_ms, can_undo, request: random_token() }))
    }

    /// Returns the scans of the earlier date, if the performance was rescheduled.
    pub(crate) async fn after_rescheduling(
        organizer: &OrganizerContext,
        id: PerformanceId,
    ) -> Result<Option<Self>, Problem> {
        let Some(before_ms) = scan_reset::earlier_date_end_ms(&organizer.app.replica, id)? else {
            return Ok(None);
        };
        Self::load(organizer, id, before_ms).await
    }
}

/// Undoes the scans, and returns to the performance's page.
pub(crate) async fn undo_earlier_scans(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<UndoForm>,
) -> Result<Response, Problem> {
    let reset = scan_reset::undo_scans_before(&organizer.context(), id, Some(posted.form.before_ms)).await?;
    let done = if reset.kept == 0 { "scans-undone" } else { "scans-kept" };
    Ok(redirect_to(&format!("/organizer/performances/{id}?done={done}")))
}
