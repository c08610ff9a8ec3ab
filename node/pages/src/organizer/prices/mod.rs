//! Prices, price lists, sales rules and promo codes.

pub(super) mod list_conditions;
pub(super) mod price_lists;
pub(super) mod promo_codes;
pub(super) mod rules_form;
pub(super) mod sales_rules;
pub(super) mod shared_terms;
pub(super) mod terms_editor;
pub(super) mod terms_report;
