//! Refunding tickets and amounts, and paying refunds through the gateway.

mod alerts;
pub(crate) mod gateway_refunds;
pub(crate) mod matching;
mod rejections;
pub mod shared_extras;
pub(crate) mod slots;
mod submission;
pub mod use_cases;
