//! The catalog: editing, importing, browsing and searching it.

mod accessibility;
mod browsing;
mod demo_import;
mod demo_search;
pub(crate) mod editing;
mod feed_cache;
pub(crate) mod import_files;
pub(crate) mod import_limits;
mod import_notations;
mod import_patches;
mod locations;
mod price_lists;
mod sales_rules;
pub(crate) mod search;
mod syndication;
mod timetable;
pub(crate) mod visitor_notes;
