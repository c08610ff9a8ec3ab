//! Tests of imports.

pub(crate) mod imported_orders;
