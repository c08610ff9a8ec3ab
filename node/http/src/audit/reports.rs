//! Carries the facts for an audit log entry from a confined box office to the node that forwarded the request.

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use marquee_ledger::OrganizationId;
use marquee_state::audit::AuditEntry;
use serde::{Deserialize, Serialize};

/// Asks for a report in a forwarded request, and contains it in the response. Clients never receive it.
const REPORT_HEADER: HeaderName = HeaderName::from_static("marquee-audit");

/// A request extension: the node that forwarded the request writes its entry.
#[derive(Clone, Copy)]
pub(super) struct ReportRequested;

/// The parts of an entry that only the node that handled the request knows. A preview or a failure has no report.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct AuditReport {
    /// Equal for all retries of a change.
    pub(super) id: u128,
    pub organization: Option<OrganizationId>,
    pub(super) detail: String,
}

impl AuditReport {
    /// Reads the report in a box office's response.
    pub(crate) fn read(headers: &HeaderMap) -> Option<Self> {
        serde_json::from_slice(headers.get(REPORT_HEADER)?.as_bytes()).ok()
    }

    pub(super) fn write(entry: &AuditEntry, headers: &mut HeaderMap) {
        // This is the only character that JSON does not escape and that a header cannot contain.
        let detail = entry.detail.replace('\x7f', "");
        let report = Self { id: entry.id, organization: entry.organization, detail };
        let json = serde_json::to_vec(&report).ok();
        headers.extend(json.and_then(|json| Some((REPORT_HEADER, HeaderValue::from_bytes(&json).ok()?))));
    }
}

pub(super) fn request_report(headers: &mut HeaderMap) {
    headers.insert(REPORT_HEADER, HeaderValue::from_static("report"));
}

/// Honors the request for a report. Call it only for a request from another node, because a client would use it to avoid
/// the box office's own record.
pub(crate) fn accept_report_request(request: &mut Request) {
    if request.headers().contains_key(REPORT_HEADER) {
        request.extensions_mut().insert(ReportRequested);
    }
}
