//! Plans and applies the import of venues, events and performances.

pub mod images;
pub mod importer;
pub mod plan;
