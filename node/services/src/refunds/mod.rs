//! Refunding tickets and amounts, and paying refunds through the gateway.

mod alerts;
pub(crate) mod gateway_refunds;
pub(crate) mod matching;
mod rejections;
pub(crate) mod slots;
mod submission;
pub mod use_cases;
