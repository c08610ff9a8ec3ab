//! Parts that all API routes share: the router, the OpenAPI document, common types and error mapping.

pub(crate) mod constraints;
pub(crate) mod created;
pub mod display_text;
pub(crate) mod docs;
pub(crate) mod error_mapping;
pub(crate) mod openapi;
pub mod price_text;
pub(crate) mod references;
pub mod router;
pub mod timestamps;
