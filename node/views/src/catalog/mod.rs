//! Events, performances, seats and reviews in words.

pub mod availability;
pub mod display_text;
pub mod preview;
pub mod reviews;
pub mod start_text;
