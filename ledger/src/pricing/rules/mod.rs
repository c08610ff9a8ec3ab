//! Pricing holds, managing and counting promo codes, and counting limited stock.

mod code_access;
mod code_returns;
pub(crate) mod declined_holds;
pub(crate) mod hold_prices;
pub(crate) mod promo_codes;
pub(crate) mod stock;
