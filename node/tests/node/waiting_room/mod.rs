//! Tests of waiting rooms.

mod queue;
mod settings;
