//! The queries of this feature, which a group's leader answers.

pub mod lookup;
pub mod order_list;
mod order_listing;
pub mod order_records;
pub mod orders;
pub(crate) mod purchase_rows;
