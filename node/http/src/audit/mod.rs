//! The audit log of privileged actions.
//!
//! `rules` derives from the route table which requests are recorded and under which name, so a new route needs no
//! code of its own. `recording` wraps those routes, `delivery` stores the entries, and [`search`] reads them.

mod delivery;
mod recording;
mod rules;
pub mod search;

pub use delivery::AuditQueue;
pub(crate) use recording::record_request;
pub(crate) use rules::is_audited;
