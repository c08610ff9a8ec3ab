//! Routes for a seller's customers and their consent.

pub mod actions;
pub(crate) mod consent;
pub(crate) mod contacts;
pub mod export;
pub mod list;
mod people;
