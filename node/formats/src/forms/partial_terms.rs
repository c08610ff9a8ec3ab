//! The input form for terms in which every field is optional. Responses use the same type.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use jiff::tz::TimeZone;
use marquee_ledger::Currency;
use marquee_ledger::pricing::{QuantityLimits, TierEnd};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::rules::{INSTRUCTIONS_CHARS_MAX, RuleChange};
use marquee_state::catalog::terms::{PartialTerms, TermsField, TermsPrice};
use marquee_state::catalog::validation::{CONCESSIONS_MAX, FieldFaults, PRICES_MAX, REFUND_PERCENT_MAX};
use marquee_state::sanitize::normalize_text;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::limited_rules::{LimitedAddOnForm, LimitedTierForm};
use super::rules::{
    AddOnRuleForm, DonationRuleForm, FeeForm, GroupDiscountForm, PayLaterRuleForm, QuestionRuleForm,
    RulesForm, TaxForm, TierForm, nullable,
};
use super::terms::{REFUND_HOURS_MAX, TIMEOUT_MINUTES_MAX, TermsForm};

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;

/// Terms of sale. An omitted field is inherited.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PartialTermsForm {
    /// ISO 4217 code of the amounts. Required with any amount, except in the overrides of a performance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// Keys of the ticket types; the first is the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concessions: Option<Vec<String>>,
    /// Single prices. All others are inherited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prices: Option<Vec<TermsPriceForm>>,
    /// Whether a ticket type needs a promo code online, by its key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hidden_concessions: Option<BTreeMap<String, bool>>,
    /// The buyer's cancellation deadline, in hours before the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_until_hours_before: Option<u32>,
    /// Percentage of the price that is refunded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_share_percent: Option<u16>,
    /// Maximum number of tickets per customer; 0 for no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ticket_limit: Option<u16>,
    /// Minutes until a hold expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_minutes: Option<u32>,
    /// Minutes added when a hold is extended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extension_minutes: Option<u32>,
    /// Minimum time allowed for payment after an order is placed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_minutes: Option<u32>,
    /// The tax, or `null` for the venue's.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<TaxForm>)]
    pub tax: Option<Option<TaxForm>>,
    /// Booking fees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fees: Option<Vec<FeeForm>>,
    /// Early-bird tiers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<TierForm>>)]
    pub tiers: Option<Vec<LimitedTierForm>>,
    /// Discounts for larger orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group_discounts: Option<Vec<GroupDiscountForm>>,
    /// Products that can be bought with tickets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<AddOnRuleForm>>)]
    pub add_ons: Option<Vec<LimitedAddOnForm>>,
    /// The appeal for a donation at checkout, or `null` for none.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<DonationRuleForm>)]
    pub donation: Option<Option<DonationRuleForm>>,
    /// The text beside a donation on documents and confirmations, such as a statement for tax purposes. It requires
    /// `donation`, and is inherited with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub donation_note: Option<String>,
    /// Questions at checkout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub questions: Option<Vec<QuestionRuleForm>>,
    /// Whether buyers may exchange their tickets themselves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allows_exchange: Option<bool>,
    /// The conditions for paying by bank transfer, or `null` to not offer it.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<PayLaterRuleForm>)]
    pub pay_later: Option<Option<PayLaterRuleForm>>,
}

/// The price of a ticket, for one price category or all.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TermsPriceForm {
    /// Key of a price category. Omit it for every category that these terms do not name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub category: Option<String>,
    /// Key of a ticket type. Omit it for the default one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concession: Option<String>,
    /// Amount in minor units, or `null` if this ticket is not sold.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required = true)]
    pub amount: Option<i64>,
}

impl From<TermsPrice> for TermsPriceForm {
    fn from(price: TermsPrice) -> Self {
        Self { category: price.category, concession: price.concession, amount: price.amount }
    }
}

impl PartialTermsForm {
    /// Builds the form with the fields that are set.
    #[must_use]
    pub fn from_terms(terms: &PartialTerms) -> Self {
        let rules = terms.sales_rules(None);
        let fields = terms.fields();
        let all = Self::from_rules(RulesForm::from_rules(&rules, rules.tax, None), &terms.limits);
        let has = |field: TermsField| fields.contains(&field);
        let in_units =
            |ms: Option<u64>, unit_ms: u64| ms.map(|ms| u32::try_from(ms / unit_ms).unwrap_or(u32::MAX));
        let visibilities = terms.rules.iter().filter_map(|rule| {
            let RuleChange::Visibility { concession, is_hidden } = rule else { return None };
            Some((concession.clone(), *is_hidden))
        });
        Self {
            currency: terms.currency.map(|currency| currency.to_string()),
            concessions: terms.concessions.clone(),
            prices: has(TermsField::Prices)
                .then(|| terms.prices.iter().cloned().map(TermsPriceForm::from).collect()),
            hidden_concessions: has(TermsField::Hidden).then(|| visibilities.collect()),
            refund_until_hours_before: in_units(terms.refund_until_ms_before, HOUR_MS),
            refund_share_percent: terms.refund_share_basis_points.map(|share| share / 100),
            ticket_limit: terms.ticket_limit,
            hold_minutes: in_units(terms.hold_ms, MINUTE_MS),
            extension_minutes: in_units(terms.extension_ms, MINUTE_MS),
            payment_minutes: in_units(terms.payment_ms, MINUTE_MS),
            tax: all.tax.filter(|_rule| has(TermsField::Tax)),
            fees: all.fees.filter(|_rule| has(TermsField::Fees)),
            tiers: all.tiers.filter(|_rule| has(TermsField::Tiers)),
            group_discounts: all.group_discounts.filter(|_rule| has(TermsField::GroupDiscounts)),
            add_ons: all.add_ons.filter(|_rule| has(TermsField::AddOns)),
            donation: all.donation.filter(|_rule| has(TermsField::Donation)),
            donation_note: (!terms.donation_note.is_empty()).then(|| terms.donation_note.clone()),
            questions: all.questions.filter(|_rule| has(TermsField::Questions)),
            allows_exchange: all.allows_exchange.filter(|_rule| has(TermsField::AllowsExchange)),
            pay_later: all.pay_later.filter(|_rule| has(TermsField::PayLater)),
        }
    }

    /// Builds the form with every sales rule of a performance, and no other field.
    #[must_use]
    pub fn rules_of(performance: &Performance, limits: &QuantityLimits) -> Self {
        Self::from_rules(RulesForm::from_performance(performance), limits)
    }

    fn from_rules(rules: RulesForm, limits: &QuantityLimits) -> Self {
        Self {
            tiers: rules
                .tiers
                .map(|tiers| tiers.into_iter().map(|tier| LimitedTierForm::new(tier, limits)).collect()),
            add_ons: rules.add_ons.map(|add_ons| {
                add_ons.into_iter().map(|add_on| LimitedAddOnForm::new(add_on, limits)).collect()
            }),
            tax: rules.tax,
            fees: rules.fees,
            group_discounts: rules.group_discounts,
            donation: rules.donation,
            questions: rules.questions,
            allows_exchange: rules.allows_exchange,
            pay_later: rules.pay_later,
            ..Self::default()
        }
    }

    /// Converts the form, adding errors to `faults`. Rules are in the `inherited` currency unless the form has one, and
    /// local times are in `zone`. Saving or resolving the result checks the remaining limits.
    pub fn to_terms(
        &self,
        inherited: Option<Currency>,
        zone: &TimeZone,
        faults: &mut FieldFaults,
    ) -> PartialTerms {
        let currency = self.currency.clone().and_then(|currency| {
            faults.ok_or_record("/currency", TermsForm { currency, ..TermsForm::default() }.parse_currency())
        });
        let code = currency.or(inherited).map(|currency| currency.to_string()).unwrap_or_default();
        let mut terms = self.to_rules(&code, zone, faults);
        terms.currency = currency;
        terms.concessions.clone_from(&self.concessions);
        let prices = self.prices.iter().flatten().take(PRICES_MAX + 1);
        terms.prices = prices
            .map(|price| {
                TermsPrice::new(price.category.as_deref(), price.concession.as_deref(), price.amount)
            })
            .collect();
        for (nth, (concession, is_hidden)) in self.hidden_concessions.iter().flatten().enumerate() {
            if nth == CONCESSIONS_MAX
                || self.concessions.as_ref().is_some_and(|listed| !listed.contains(concession))
            {
                faults.add(
                    "/hidden_concessions",
                    format!("must name at most {CONCESSIONS_MAX} of the ticket types"),
                );
                break;
            }
            terms
                .rules
                .push(RuleChange::Visibility { concession: concession.clone(), is_hidden: *is_hidden });
        }
        let mut scaled = |pointer: &str, value: Option<u32>, range: RangeInclusive<u32>, unit: u64| {
            if value.is_some_and(|value| !range.contains(&value)) {
                faults.add(pointer, format!("must be between {} and {}", range.start(), range.end()));
            }
            value.map(|value| u64::from(value) * unit)
        };
        terms.refund_until_ms_before = scaled(
            "/refund_until_hours_before",
            self.refund_until_hours_before,
            0..=REFUND_HOURS_MAX,
            HOUR_MS,
        );
        let share = scaled(
            "/refund_share_percent",
            self.refund_share_percent.map(u32::from),
            0..=u32::from(REFUND_PERCENT_MAX),
            100,
        );
        terms.refund_share_basis_points = share.and_then(|share| u16::try_from(share).ok());
        terms.hold_ms = scaled("/hold_minutes", self.hold_minutes, 1..=TIMEOUT_MINUTES_MAX, MINUTE_MS);
        terms.extension_ms =
            scaled("/extension_minutes", self.extension_minutes, 0..=TIMEOUT_MINUTES_MAX, MINUTE_MS);
        terms.payment_ms =
            scaled("/payment_minutes", self.payment_minutes, 1..=TIMEOUT_MINUTES_MAX, MINUTE_MS);
        terms.ticket_limit = self.ticket_limit;
        terms
    }

    /// Converts only the sales rules and their quantities; see `RulesForm::to_changes`.
    pub fn to_rules(&self, currency: &str, zone: &TimeZone, faults: &mut FieldFaults) -> PartialTerms {
        let form = RulesForm {
            tiers: self
                .tiers
                .as_ref()
                .map(|tiers| tiers.iter().map(LimitedTierForm::without_quantity).collect()),
            add_ons: self
                .add_ons
                .as_ref()
                .map(|add_ons| add_ons.iter().map(LimitedAddOnForm::without_stock).collect()),
            tax: self.tax.clone(),
            fees: self.fees.clone(),
            group_discounts: self.group_discounts.clone(),
            donation: self.donation.clone(),
            questions: self.questions.clone(),
            allows_exchange: self.allows_exchange,
            pay_later: self.pay_later.clone(),
        };
        let mut terms = PartialTerms {
            rules: form.to_changes(currency, zone, faults),
            donation_note: normalize_text(self.donation_note.as_deref().unwrap_or_default()),
            ..PartialTerms::default()
        };
        faults.check_text("/donation_note", &terms.donation_note, INSTRUCTIONS_CHARS_MAX);
        if !terms.donation_note.is_empty() && !matches!(self.donation, Some(Some(_))) {
            faults.add("/donation_note", "must be sent together with `donation`");
        }
        for rule in &mut terms.rules {
            if let RuleChange::Tiers(tiers) = rule {
                let mut quantities = BTreeMap::new();
                for (nth, (tier, form)) in tiers.iter_mut().zip(self.tiers.iter().flatten()).enumerate() {
                    if quantities
                        .insert(tier.name.clone(), form.quantity)
                        .is_some_and(|other| other.or(form.quantity).is_some())
                    {
                        faults.add(format!("/tiers/{nth}/name"), "must not be named twice");
                    }
                    if form.ends_only_by_quantity() {
                        tier.ends = TierEnd::NEVER;
                    }
                    terms.limits.set_tier(&tier.name, form.quantity);
                }
            } else if let RuleChange::AddOns(add_ons) = rule {
                for (add_on, form) in add_ons.iter().zip(self.add_ons.iter().flatten()) {
                    terms.limits.set_add_on(&add_on.key, form.stock);
                }
            }
        }
        terms
    }
}
