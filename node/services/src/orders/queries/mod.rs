//! Queries for orders and purchases, singly and as lists. A group's leader answers them.

pub mod lookup;
pub mod order_list;
mod order_listing;
pub mod order_records;
pub mod orders;
pub(crate) mod purchase_rows;
