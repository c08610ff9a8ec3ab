//! Webhooks that Marquee receives, and the endpoints to which it sends them.

pub mod endpoints;
pub(crate) mod incoming;
