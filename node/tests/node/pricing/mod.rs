//! Tests of prices and promo codes.

mod inherited_terms;
pub(crate) mod order_lines;
mod price_list_pages;
mod price_lists;
pub(crate) mod promo_codes;
pub(crate) mod sales_rule_pages;
mod sales_rules;
mod stock;
