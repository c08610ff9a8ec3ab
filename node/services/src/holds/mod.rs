//! Placing, changing and expiring holds, their limits, taking seats off sale, and the live status of seats.

pub(crate) mod early_refusal;
mod expiry;
pub mod inventory;
pub mod kill_queries;
pub mod live;
pub mod mirror;
pub(crate) mod resizing;
pub mod seat_holds;
pub mod unpaid_limit;
pub mod use_cases;
