//! Erasure of personal data.

pub mod erasure;
mod repeated_erasures;
pub(crate) mod rules;
