//! Performances as the ledger knows them: layouts, sales terms, capacity and the schedule of halls.

pub mod capacity;
pub(crate) mod compiled_layout;
pub mod hall_schedule;
pub mod layout;
pub(crate) mod rules;
pub mod terms;
