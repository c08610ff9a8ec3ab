//! Constraints on tax, fees and the other sales rules.

use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS};
use marquee_state::catalog::rules::{ADD_ON_QUANTITY_MAX, INSTRUCTIONS_CHARS_MAX, PAY_LATER_DAYS_MAX};
use marquee_state::catalog::validation::{PRICE_MAX, TEXT_CHARS_MAX};
use serde_json::{Value, json};

use super::{array_of, at_most, matching_pattern, non_blank_line, non_blank_text, number_range};

const PERCENT_PATTERN: &str = r"(100(\.0{1,4})?|[0-9]{1,2}(\.[0-9]{1,4})?)";

/// Returns the field constraints of each schema, by schema name.
pub(super) fn sales_rule_constraints() -> Vec<(&'static str, Value)> {
    let name = || non_blank_line(MAX_TEXT_CHARS);
    let amount = || number_range(0..=PRICE_MAX);
    let list = || json!({"maxItems": MAX_RULES});
    vec![
        (
            "PerformanceForm",
            json!({
                "fees": list(), "tiers": list(), "group_discounts": list(), "add_ons": list(), "questions": list(),
                "donation_note": {"maxLength": INSTRUCTIONS_CHARS_MAX},
            }),
        ),
        ("PercentValue", json!({"": matching_pattern(PERCENT_PATTERN, "19")})),
        ("PromoPercent", json!({"": matching_pattern(PERCENT_PATTERN, "20")})),
        ("ConcessionForm", json!({"": non_blank_line(TEXT_CHARS_MAX)})),
        ("ConcessionVisibilityForm", json!({"key": non_blank_line(TEXT_CHARS_MAX)})),
        ("FeeForm", json!({"name": name(), "amount": amount()})),
        (
            "TierForm",
            json!({"name": name(), "hours_before": at_most(u32::MAX), "amount_off": amount(), "price": amount()}),
        ),
        (
            "GroupDiscountForm",
            json!({"name": name(), "min_tickets": number_range(1..=u16::MAX), "cheapest": at_most(u16::MAX)}),
        ),
        (
            "AddOnRuleForm",
            json!({
                "key": name(), "name": name(), "amount": amount(), "max_per_order": number_range(1..=ADD_ON_QUANTITY_MAX),
            }),
        ),
        ("DonationRuleForm", json!({"name": name(), "suggested_amounts": array_of(0..=MAX_RULES, amount())})),
        (
            "QuestionRuleForm",
            json!({"key": name(), "label": name(), "choices": array_of(0..=MAX_RULES, name())}),
        ),
        (
            "PayLaterRuleForm",
            json!({
                "days": number_range(1..=PAY_LATER_DAYS_MAX), "max_tickets": number_range(1..=u32::MAX),
                "instructions": non_blank_text(INSTRUCTIONS_CHARS_MAX),
            }),
        ),
    ]
}
