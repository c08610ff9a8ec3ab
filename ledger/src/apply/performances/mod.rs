//! Performances with their layouts, terms, stock, sellers and on-sales.

mod on_sales;
mod sellers;
pub(super) mod setup;
pub(super) mod stock;
pub(super) mod waiting_rooms;
