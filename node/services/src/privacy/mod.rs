//! Erasure of personal data, on request and after the retention period.

pub mod erasure;
pub(crate) mod pending_erasures;
pub(crate) mod platform_erasure;
pub mod queries;
pub mod retention;
pub mod use_cases;
