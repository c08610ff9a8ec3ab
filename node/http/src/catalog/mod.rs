//! The cache of hall layouts.

pub mod hall_body;
pub mod layout_cache;
