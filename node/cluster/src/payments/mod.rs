//! The facts about payments that all groups of a node share.

pub mod card_testing;
pub(crate) mod merchant_signals;
pub mod payment_mode;
pub mod provider_lookup;
pub mod webhook_secrets;
