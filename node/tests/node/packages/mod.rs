//! Tests of packages and subscriptions.

pub(crate) mod pages;
mod passes;
pub(crate) mod till;
