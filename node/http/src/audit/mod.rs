//! The audit log of privileged actions.
//!
//! The route table declares which requests are recorded, and under which name, so a new route needs no
//! code of its own. `recording` wraps those routes, and `delivery` stores the entries. `reports` carries an
//! entry's facts back from a confined box office, and `backlog` keeps the entries of requests to its own URL.

mod backlog;
mod delivery;
mod recording;
mod reports;

pub use backlog::run_backlog_worker;
pub use delivery::AuditQueue;
pub(crate) use recording::{record_forwarded, record_request};
pub(crate) use reports::{AuditReport, accept_report_request};
