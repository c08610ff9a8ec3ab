//! Tests of orders that another system sold.

pub(crate) mod imported_orders;
