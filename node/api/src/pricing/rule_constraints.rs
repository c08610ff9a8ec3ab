//! Constraints on fees and the other sales rules, whose forms are in [`marquee_formats::forms`].

use marquee_formats::forms::rules::{
    AddOnRuleForm, ConcessionForm, ConcessionVisibilityForm, DonationRuleForm, FeeForm, GroupDiscountForm,
    PayLaterRuleForm, PercentValue, QuestionRuleForm, TierForm,
};
use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS};
use marquee_state::catalog::rules::{ADD_ON_QUANTITY_MAX, INSTRUCTIONS_CHARS_MAX, PAY_LATER_DAYS_MAX};
use marquee_state::catalog::validation::{PRICE_MAX, TEXT_CHARS_MAX};

use crate::constraints::constraints;

constraints!(PercentValue = percentage("19"));
constraints!(ConcessionForm = non_blank_line(TEXT_CHARS_MAX));
constraints!(ConcessionVisibilityForm { key: non_blank_line(TEXT_CHARS_MAX) });
constraints!(FeeForm { name: non_blank_line(MAX_TEXT_CHARS), amount: number_range(0..=PRICE_MAX) });

constraints!(TierForm {
    name: non_blank_line(MAX_TEXT_CHARS),
    hours_before: at_most(u32::MAX),
    amount_off: number_range(0..=PRICE_MAX),
    price: number_range(0..=PRICE_MAX)
});

constraints!(GroupDiscountForm {
    name: non_blank_line(MAX_TEXT_CHARS),
    min_tickets: number_range(1..=u16::MAX),
    cheapest: at_most(u16::MAX)
});

constraints!(AddOnRuleForm {
    key: non_blank_line(MAX_TEXT_CHARS),
    name: non_blank_line(MAX_TEXT_CHARS),
    amount: number_range(0..=PRICE_MAX),
    max_per_order: number_range(1..=ADD_ON_QUANTITY_MAX)
});

constraints!(DonationRuleForm {
    name: non_blank_line(MAX_TEXT_CHARS),
    suggested_amounts: array_of(0..=MAX_RULES, number_range(0..=PRICE_MAX))
});

constraints!(QuestionRuleForm {
    key: non_blank_line(MAX_TEXT_CHARS),
    label: non_blank_line(MAX_TEXT_CHARS),
    choices: array_of(0..=MAX_RULES, non_blank_line(MAX_TEXT_CHARS))
});

constraints!(PayLaterRuleForm {
    days: number_range(1..=PAY_LATER_DAYS_MAX),
    max_tickets: number_range(1..=u32::MAX),
    instructions: non_blank_text(INSTRUCTIONS_CHARS_MAX)
});
