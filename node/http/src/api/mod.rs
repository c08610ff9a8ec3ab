//! Parts that all API routes share: the router, the OpenAPI document and common types.

pub mod availability;
pub(crate) mod constraints;
pub(crate) mod created;
pub mod display_text;
pub(crate) mod docs;
pub(crate) mod openapi;
pub mod price_text;
pub(crate) mod references;
pub mod router;
pub mod start_text;

pub use marquee_services::timestamps;
