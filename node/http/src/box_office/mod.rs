//! The state of tills that a node keeps, and the URLs at which they work.

pub mod devices;
mod staff_urls;
