//! The settings of a waiting room, and its queue.

pub mod queue;
pub mod settings;
