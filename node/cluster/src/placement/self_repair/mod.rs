//! Self-repair: replaces the replicas of dead nodes, and spreads data over new nodes.
//!
//! The directory's leader runs the controller, which only changes assignments in the directory. The
//! [rebalancer](crate::placement::rebalancer) and the move workers carry them out, exactly as they do for an operator.
//!
//! **Architecture invariant**: a decision and its change are one directory command. It is refused if the controller's
//! state, or a record that it depends on, has changed since the decision was planned.

mod controller;
mod report;
pub(crate) mod state;

pub(crate) use controller::GroupObservation;
pub(crate) use controller::busy_venues;
pub use controller::run_repair_controller;
pub use report::{RepairMessage, RepairReportQuery, fetch_report};
pub use state::{pin_manual_change, pin_manual_changes, set_paused};
