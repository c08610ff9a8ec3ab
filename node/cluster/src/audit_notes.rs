//! Facts that the code below a handler reports for the request's audit log entry. Outside [`collect`], the
//! functions do nothing.

use std::cell::RefCell;

use marquee_ledger::{OrganizationId, RequestKey};

tokio::task_local! {
    static NOTES: RefCell<AuditNotes>;
}

/// The facts about one request.
#[derive(Debug, Default)]
pub struct AuditNotes {
    /// Whether a command was proposed. This distinguishes a change from a preview.
    pub has_command: bool,
    /// The idempotency key, if the handler used it.
    pub key: Option<RequestKey>,
    /// The organization that was created or changed.
    pub organization: Option<OrganizationId>,
    /// A summary of each change.
    pub details: Vec<String>,
}

/// Runs `future`, and returns its output with the facts that it reported.
pub async fn collect<F: Future>(future: F) -> (F::Output, AuditNotes) {
    NOTES.scope(RefCell::default(), async { (future.await, NOTES.with(RefCell::take)) }).await
}

fn update(change: impl FnOnce(&mut AuditNotes)) {
    _ = NOTES.try_with(|notes| change(&mut notes.borrow_mut()));
}

pub(crate) fn note_command() {
    update(|notes| notes.has_command = true);
}

/// Reports the request's idempotency key, so that a replay adds no second entry.
pub fn note_key(key: Option<RequestKey>) {
    update(|notes| notes.key = notes.key.or(key));
}

/// Reports the organization whose log gets the entry, if a change needs no summary.
pub fn note_organization(organization: Option<OrganizationId>) {
    update(|notes| notes.organization = notes.organization.or(organization));
}

/// Reports a change. `detail` must contain no secrets and no personal data.
pub fn note_change(organization: Option<OrganizationId>, detail: String) {
    note_organization(organization);
    update(|notes| notes.details.push(detail));
}
