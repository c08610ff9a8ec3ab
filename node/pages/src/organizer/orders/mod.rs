//! Orders and customers, and the actions that staff take on them.

pub(super) mod answers;
pub(super) mod attendees;
pub(super) mod change_buyer;
pub(super) mod customer;
pub(super) mod customer_email;
pub(super) mod customer_erasure;
mod customer_filters;
pub(super) mod customer_merge;
pub(super) mod customers;
pub(super) mod exchange;
pub(super) mod order;
pub(super) mod order_emails;
pub(super) mod order_filters;
pub(super) mod order_history;
pub(super) mod order_import;
pub(super) mod order_items;
pub(super) mod order_lines;
pub(super) mod order_list;
mod order_money;
pub(super) mod purchase_rows;
mod refund_review;
pub(super) mod refunds;
pub(super) mod seat_move;
pub(super) mod settlement;
pub(super) mod transfer;
pub(super) mod withdrawals;
