//! The dashboard, the setup checklist and the search across the back office.

mod attention;
pub(super) mod dashboard;
pub(super) mod lookup_hits;
pub(super) mod search;
pub(super) mod setup;
mod today;
