//! The pages on which staff list, read and correct orders.

pub(crate) mod answers;
pub(crate) mod change_buyer;
pub(crate) mod order;
pub(crate) mod order_emails;
pub(crate) mod order_filters;
pub(crate) mod order_history;
pub(crate) mod order_items;
pub(crate) mod order_lines;
pub(crate) mod order_list;
mod order_money;
pub(crate) mod purchase_rows;
