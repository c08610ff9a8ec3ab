//! Orders from another system or history, and the removal of sandbox sales.

mod imported_orders;
mod kept_imports;
pub(super) mod purchase_import;
mod sandbox;
