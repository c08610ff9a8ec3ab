//! The background workers that belong to a whole node.

pub(crate) mod catalog;
pub mod forecast;
pub mod health_monitor;
pub(crate) mod host_names;
pub(crate) mod overwrite;
pub mod replica_deletion;
pub(crate) mod sales_index;
pub(crate) mod settings;
pub mod stripe_endpoints;
