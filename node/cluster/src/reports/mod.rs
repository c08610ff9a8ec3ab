//! Reports for organizers, read from a group's ledger: order search, revenue and sales statistics.
//!
//! Reports scan the ledger's tables in key order, in chunks, and write nothing. A search stops after
//! [`MAX_SCANNED_ORDERS`] orders and returns a cursor.

pub mod book_sums;
pub mod customer_list;
mod keywords;
pub mod known_customers;
pub(crate) mod name_cost;
mod name_search;
pub(crate) mod order_listing;
pub mod order_search;
pub(crate) mod purchase_rows;
mod references;
pub mod revenue;
pub mod sales;
pub(crate) mod similar_names;
