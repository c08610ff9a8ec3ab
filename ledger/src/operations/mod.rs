//! An operator's changes to whole venues: moving them to another group, and removing sandbox sales.

pub mod migration;
mod rules;
pub mod sandbox;
