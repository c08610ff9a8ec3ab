//! The audit log of privileged actions.
//!
//! The route table declares which requests are recorded, and under which name, so a new route needs no
//! code of its own. `recording` wraps those routes, `delivery` stores the entries, and `search` reads them.

mod delivery;
mod recording;
mod reports;

pub use delivery::AuditQueue;
pub(crate) use recording::{record_forwarded, record_request};
pub(crate) use reports::{AuditReport, accept_report_request};
