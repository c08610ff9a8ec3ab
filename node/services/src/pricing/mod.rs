//! Price lists, inherited terms, promo codes and limited stock.

pub(crate) mod code_guesses;
pub mod promo_codes;
pub mod promo_management;
pub mod queries;
mod repricing;
mod stock;
pub mod terms;
