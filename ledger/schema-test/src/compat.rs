//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::read_rust_sources as sources;
