//! A seller's customers: their list, their details, and the changes that staff make to them.

pub mod actions;
pub mod audiences;
pub mod consent;
pub mod contacts;
mod detail_views;
pub mod list;
pub mod queries;
