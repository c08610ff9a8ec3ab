//! Prices, price lists, sales rules and promo codes.

pub(crate) mod category_rows;
pub(crate) mod code_link;
pub(crate) mod list_conditions;
pub(crate) mod price_lists;
pub(crate) mod promo_codes;
pub(crate) mod rules_form;
pub(crate) mod sales_rules;
pub(crate) mod shared_terms;
pub(crate) mod terms_editor;
pub(crate) mod terms_report;
