//! Routes for door scanners: rules, manifests, scans and attendance.

pub(crate) mod attendance;
mod barcodes;
pub(crate) mod checkins;
mod groups;
pub(crate) mod manifest;
pub(crate) mod names;
pub(crate) mod rules;
pub(crate) mod sync;
