//! Holds, and the seats that a request selects.

pub mod body;
pub mod geometry_version;
pub mod selection;
