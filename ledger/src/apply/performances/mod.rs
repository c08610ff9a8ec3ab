//! Performances with their layouts, terms, capacity, stock, sellers and on-sales.

mod capacity;
mod on_sales;
mod sellers;
pub(super) mod setup;
pub(super) mod stock;
pub(super) mod waiting_rooms;
