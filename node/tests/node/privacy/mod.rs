//! Tests of erasure.

pub(crate) mod account_deletion;
mod bounded_deletion;
pub(crate) mod erasure;
pub(crate) mod guest_links;
mod markers;
