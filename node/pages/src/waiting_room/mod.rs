//! The visitor's queue, and the seller's settings for it.

pub(crate) mod queue;
pub(crate) mod settings;
