//! Scheduling and advancing waiting rooms, and recording on-sales.

mod on_sales;
pub(crate) mod rooms;
