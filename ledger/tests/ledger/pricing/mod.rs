//! Tests of prices and promo codes.

pub(crate) mod order_lines;
mod promo_codes;
