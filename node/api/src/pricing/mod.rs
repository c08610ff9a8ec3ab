//! Routes for price lists, inherited terms and promo codes.

pub mod promo_codes;
mod rule_constraints;
pub(crate) mod terms;
