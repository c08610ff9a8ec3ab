//! The dashboard, the setup checklist and the search across the back office.

mod attention;
pub(crate) mod dashboard;
pub(crate) mod lookup_hits;
pub(crate) mod search;
pub(crate) mod setup;
mod today;
