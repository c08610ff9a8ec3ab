//! Tests of support and help.

pub(crate) mod conversations;
mod help;
