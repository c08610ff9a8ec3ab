//! Routes for price lists, inherited terms and promo codes.

pub mod promo_codes;
pub(crate) mod terms;
