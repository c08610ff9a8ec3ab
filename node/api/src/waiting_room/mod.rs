//! Routes for waiting rooms.

pub mod queue;
pub mod settings;
