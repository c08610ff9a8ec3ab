//! Matches the names, numbers and references that staff type against orders.

pub mod keywords;
pub(crate) mod name_cost;
pub(crate) mod name_search;
pub mod order_search;
pub(crate) mod references;
pub(crate) mod similar_names;
