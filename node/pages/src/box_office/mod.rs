//! The till, and a venue's box office settings and reports.

pub(crate) mod distributor_report;
pub(crate) mod reports;
pub(crate) mod reservations;
pub(crate) mod settings;
pub(crate) mod till;
