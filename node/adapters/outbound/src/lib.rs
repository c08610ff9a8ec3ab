//! Shared parts of Marquee's HTTP exchanges with outside services: the HTTPS connector, the trusted
//! CAs, API secrets and webhook signatures.

mod connector;
mod secret;
pub mod signature;
pub mod trust;

pub use connector::{connector, connector_with_resolver, format_error_chain};
pub use secret::Secret;
pub use signature::{InvalidWebhookSecret, StandardWebhook, WebhookError};
