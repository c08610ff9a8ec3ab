//! Tests of imports.

pub(crate) mod demo_import;
mod erased_people;
mod files;
mod imported_details;
mod limits;
mod notations;
pub(crate) mod orders;
mod patches;
