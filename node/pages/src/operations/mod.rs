//! The operator's pages for setup, the site and the cluster, and the demo's tour.

pub(crate) mod cluster;
pub mod demo;
pub(crate) mod recovery_file;
pub(crate) mod setup;
pub(crate) mod setup_forms;
pub(crate) mod site;
