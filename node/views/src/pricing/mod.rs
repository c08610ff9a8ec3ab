//! The notes beside prices, and reductions.

pub mod price_text;
pub mod reductions;
