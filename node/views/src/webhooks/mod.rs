//! Webhook endpoints.

pub mod bodies;
