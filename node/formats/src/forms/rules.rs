//! Input forms for tax, fees and the other sales rules. Responses use the same types.
//!
//! Conversion parses percentages and times. [`TermsForm::to_offer`](super::TermsForm::to_offer) checks the limits.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_ledger::pricing::{
    AddOn, Donation, Fee, FeeScope, GroupDiscount, LineRefund, MAX_RULES, NotAPercent, PayLater, Percent,
    PriceList, Question, Reduction, SalesRules, Tax, TaxRounding, Tier, TierEnd,
};
use marquee_state::catalog::entity::{Performance, TermsOfSale};
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::sanitize::{normalize_text, parse_percent};
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use super::amount::normalize_currency_code;
use crate::datetime;

const HOUR_MS: u64 = 60 * 60 * 1_000;

/// The sales rules of a performance. In an update, an omitted field keeps its value.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = SalesRules)]
pub struct RulesForm {
    /// The performance's own tax. `null` if it inherits the venue's.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<TaxForm>)]
    pub tax: Option<Option<TaxForm>>,
    /// Booking fees.
    #[serde(default)]
    pub fees: Option<Vec<FeeForm>>,
    /// Early-bird tiers.
    #[serde(default)]
    pub tiers: Option<Vec<TierForm>>,
    /// Group discounts, in the order in which they are tried.
    #[serde(default)]
    pub group_discounts: Option<Vec<GroupDiscountForm>>,
    /// Products that can be bought with tickets.
    #[serde(default)]
    pub add_ons: Option<Vec<AddOnRuleForm>>,
    /// The appeal for a donation at checkout.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<DonationRuleForm>)]
    pub donation: Option<Option<DonationRuleForm>>,
    /// Questions at checkout.
    #[serde(default)]
    pub questions: Option<Vec<QuestionRuleForm>>,
    /// Whether buyers may exchange their tickets themselves.
    #[serde(default)]
    pub allows_exchange: Option<bool>,
    /// The conditions for paying by bank transfer.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<PayLaterRuleForm>)]
    pub pay_later: Option<Option<PayLaterRuleForm>>,
}

/// A percentage from 0 to 100 with at most four decimals. Responses contain a string.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(untagged, expecting = "expected a percentage as a string or a number")]
pub enum PercentValue {
    /// A decimal number, such as `8.875`.
    Text(String),
    /// A JSON number.
    Number(f64),
}

/// A sales tax or VAT.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaxForm {
    /// The tax as a percentage of the net amount.
    pub rate_percent: PercentValue,
    /// Whether configured amounts include the tax. Defaults to `true`. Displayed prices always include it.
    #[serde(default = "yes")]
    pub included: bool,
    /// Where the tax is rounded. Defaults to `line`.
    #[serde(default)]
    pub rounding: TaxRoundingForm,
}

/// Whether tax is rounded on each line, or once per rate and order. The buyer pays the same either way.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TaxRoundingForm {
    /// On each line.
    #[default]
    Line,
    /// Once per rate and order.
    Total,
}

/// A booking fee: a fixed amount plus a percentage of the discounted ticket prices.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FeeForm {
    /// The name that buyers see.
    pub name: String,
    /// Whether each ticket or each order pays the fee.
    pub per: FeeScopeForm,
    /// The fixed part, in minor units. Defaults to 0.
    #[serde(default)]
    pub amount: i64,
    /// If given, it must be the performance's currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The variable part. Defaults to 0.
    #[serde(default)]
    pub percent: Option<PercentValue>,
    /// Whether the percentage applies to the price including this fee. It is then at most 50.
    #[serde(default)]
    pub grossed_up: bool,
    /// The fee's own tax rate. Defaults to the rate of the tickets.
    #[serde(default)]
    pub tax_rate_percent: Option<PercentValue>,
    /// How much is refunded when the buyer cancels. Defaults to `policy`.
    #[serde(default)]
    pub refund: FeeRefundForm,
    /// Whether sales at a till are exempt.
    #[serde(default)]
    pub online_only: bool,
}

/// The unit that a fee is charged for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FeeScopeForm {
    /// Each ticket.
    Ticket,
    /// Each order.
    Order,
}

/// Whether a fee is refunded by the refund policy, in full or not at all when the buyer cancels.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FeeRefundForm {
    /// The share that the refund policy grants.
    #[default]
    Policy,
    /// The whole fee.
    Always,
    /// Nothing.
    Never,
}

/// An early-bird price. It needs one of `until` and `hours_before`, and one of `percent_off`, `amount_off` and `price`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TierForm {
    /// The name that buyers see.
    pub name: String,
    /// The end of the tier: a timestamp, a local time at the venue, or its last day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
    /// The end of the tier, in hours before the performance starts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hours_before: Option<u32>,
    /// The percentage taken off each ticket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub percent_off: Option<PercentValue>,
    /// The amount taken off each ticket, in minor units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount_off: Option<i64>,
    /// The price of each ticket that would cost more, in minor units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<i64>,
    /// If given, it must be the performance's currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
}

/// A discount for buying several tickets in one order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupDiscountForm {
    /// The name that buyers see.
    pub name: String,
    /// Number of tickets that earns the discount. Free tickets do not count.
    pub min_tickets: u16,
    /// The percentage taken off each discounted ticket.
    pub percent_off: PercentValue,
    /// Number of tickets discounted for every `min_tickets`, cheapest first. The default, 0, discounts all tickets.
    #[serde(default)]
    pub cheapest: u16,
    /// Whether the buyer may cancel some tickets and keep the discount on the others. Defaults to `false`.
    #[serde(default)]
    pub allows_partial_returns: bool,
}

/// A product that is sold with tickets, such as a program or parking.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddOnRuleForm {
    /// Identifies the add-on in requests.
    pub key: String,
    /// The name that buyers see.
    pub name: String,
    /// The configured price of one unit, in minor units.
    pub amount: i64,
    /// If given, it must be the performance's currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The add-on's own tax rate. Defaults to the rate of the tickets.
    #[serde(default)]
    pub tax_rate_percent: Option<PercentValue>,
    /// Maximum quantity per order. Defaults to 10.
    #[serde(default = "default_max_per_order")]
    pub max_per_order: u16,
    /// The price of one unit including tax. Ignored in requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub all_in_amount: Option<i64>,
}

/// An appeal for a donation of any amount. Donations are not taxed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DonationRuleForm {
    /// The cause, as buyers see it.
    pub name: String,
    /// Amounts that the checkout offers, in minor units.
    #[serde(default)]
    pub suggested_amounts: Vec<i64>,
    /// If given, it must be the performance's currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
}

/// A question at checkout, answered once per order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuestionRuleForm {
    /// Identifies the question in requests and exports.
    pub key: String,
    /// The text that buyers see.
    pub label: String,
    /// The allowed answers. Omit them for free text.
    #[serde(default)]
    pub choices: Vec<String>,
    /// Whether an online order needs an answer.
    #[serde(default)]
    pub required: bool,
    /// Whether door staff see the answer when they scan a ticket.
    #[serde(default)]
    pub shown_at_door: bool,
}

/// The conditions for ordering now and paying by bank transfer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PayLaterRuleForm {
    /// Number of days that the buyer has to pay.
    pub days: u16,
    /// Maximum number of the performance's tickets that may await a transfer at once.
    pub max_tickets: u32,
    /// Bank details for the buyer. They are public.
    pub instructions: String,
}

/// A concession (ticket type): its key, or its key and visibility. A plain key keeps the current visibility.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(untagged, expecting = "expected a ticket type's key, or an object with `key` and `hidden`")]
pub enum ConcessionForm {
    /// The key, such as `adult`.
    Key(String),
    /// The key and the visibility.
    WithVisibility(ConcessionVisibilityForm),
}

/// A concession (ticket type) with its visibility.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConcessionVisibilityForm {
    /// Key of the concession.
    pub key: String,
    /// Whether the ticket type is hidden from the public. Online buyers then need a promo code that unlocks it.
    pub hidden: bool,
}

/// Deserializes a field in which `null` (`Some(None)`) differs from omission (`None`, with `#[serde(default)]`).
///
/// # Errors
/// If the value is neither `null` nor a `T`.
pub fn nullable<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Option<Option<T>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

impl RulesForm {
    /// Builds the form with every rule of a performance. An inherited tax is `null`.
    #[must_use]
    pub fn from_performance(performance: &Performance) -> Self {
        Self::from_rules(performance.rules(), performance.sale.own_tax(), Some(&performance.price_list()))
    }

    pub(super) fn from_rules(rules: &SalesRules, tax: Option<Tax>, list: Option<&PriceList<'_>>) -> Self {
        let add_on = |add_on: &AddOn| AddOnRuleForm {
            key: add_on.key.clone(),
            name: add_on.name.clone(),
            amount: add_on.amount,
            currency: None,
            tax_rate_percent: add_on.tax_rate.map(PercentValue::from),
            max_per_order: add_on.max_per_order,
            all_in_amount: list.map(|list| list.add_on_price(add_on)),
        };
        let group = |group: &GroupDiscount| GroupDiscountForm {
            name: group.name.clone(),
            min_tickets: group.min_tickets,
            percent_off: group.percent.into(),
            cheapest: group.cheapest,
            allows_partial_returns: group.allows_partial_returns,
        };
        let question = |question: &Question| QuestionRuleForm {
            key: question.key.clone(),
            label: question.label.clone(),
            choices: question.choices.clone(),
            required: question.is_required,
            shown_at_door: question.is_shown_at_door,
        };
        Self {
            tax: Some(tax.map(TaxForm::from)),
            fees: Some(rules.fees.iter().map(FeeForm::from).collect()),
            tiers: Some(rules.tiers.iter().map(TierForm::from).collect()),
            group_discounts: Some(rules.group_discounts.iter().map(group).collect()),
            add_ons: Some(rules.add_ons.iter().map(add_on).collect()),
            donation: Some(rules.donation.as_ref().map(|donation| DonationRuleForm {
                name: donation.name.clone(),
                suggested_amounts: donation.suggested.clone(),
                currency: None,
            })),
            questions: Some(rules.questions.iter().map(question).collect()),
            allows_exchange: Some(rules.allows_exchange),
            pay_later: Some(rules.pay_later.as_ref().map(|later| PayLaterRuleForm {
                days: later.days,
                max_tickets: later.max_tickets,
                instructions: later.instructions.clone(),
            })),
        }
    }

    /// Converts the fields that are present, adding errors to `faults`. `currency` and `zone` are the performance's.
    pub(crate) fn to_changes(
        &self,
        currency: &str,
        zone: &TimeZone,
        faults: &mut FieldFaults,
    ) -> Vec<RuleChange> {
        let tax = self.tax.as_ref().map(|tax| tax.as_ref().map(|tax| tax.to_tax(faults)));
        let fees =
            convert_list(self.fees.as_deref(), "/fees", faults, |fee, faults| fee.to_fee(currency, faults));
        let tiers = convert_list(self.tiers.as_deref(), "/tiers", faults, |tier, faults| {
            tier.to_tier(currency, zone, faults)
        });
        let groups =
            convert_list(self.group_discounts.as_deref(), "/group_discounts", faults, |group, faults| {
                GroupDiscount {
                    name: normalize_text(&group.name),
                    min_tickets: group.min_tickets,
                    percent: group.percent_off.parse_field("/percent_off", faults),
                    cheapest: group.cheapest,
                    allows_partial_returns: group.allows_partial_returns,
                }
            });
        let add_ons = convert_list(self.add_ons.as_deref(), "/add_ons", faults, |add_on, faults| {
            check_currency("/currency", add_on.currency.as_deref(), currency, faults);
            AddOn {
                key: normalize_text(&add_on.key),
                name: normalize_text(&add_on.name),
                amount: add_on.amount,
                tax_rate: add_on
                    .tax_rate_percent
                    .as_ref()
                    .map(|rate| rate.parse_field("/tax_rate_percent", faults)),
                max_per_order: add_on.max_per_order,
            }
        });
        let donation = self.donation.as_ref().map(|donation| {
            donation.as_ref().map(|donation| {
                check_currency("/donation/currency", donation.currency.as_deref(), currency, faults);
                Donation {
                    name: normalize_text(&donation.name),
                    suggested: donation.suggested_amounts.clone(),
                }
            })
        });
        let questions =
            convert_list(self.questions.as_deref(), "/questions", faults, |question, _faults| Question {
                key: normalize_text(&question.key),
                label: normalize_text(&question.label),
                choices: question
                    .choices
                    .iter()
                    .take(MAX_RULES + 1)
                    .map(String::as_str)
                    .map(normalize_text)
                    .collect(),
                is_required: question.required,
                is_shown_at_door: question.shown_at_door,
            });
        let pay_later = self.pay_later.as_ref().map(|later| {
            later.as_ref().map(|later| PayLater {
                days: later.days,
                max_tickets: later.max_tickets,
                instructions: normalize_text(&later.instructions),
            })
        });
        let changes = [
            tax.map(RuleChange::Tax),
            fees.map(RuleChange::Fees),
            tiers.map(RuleChange::Tiers),
            groups.map(RuleChange::GroupDiscounts),
            add_ons.map(RuleChange::AddOns),
            donation.map(RuleChange::Donation),
            questions.map(RuleChange::Questions),
            self.allows_exchange.map(RuleChange::AllowsExchange),
            pay_later.map(RuleChange::PayLater),
        ];
        changes.into_iter().flatten().collect()
    }
}

impl PercentValue {
    /// Parses the percentage.
    ///
    /// # Errors
    /// If it is out of range or has more than four decimals.
    pub fn parse(&self) -> Result<Percent, NotAPercent> {
        match self {
            Self::Text(text) => parse_percent(text),
            // A float is formatted with the fewest digits that identify it, which are the digits that were sent.
            Self::Number(number) => number.to_string().parse(),
        }
    }

    /// Records an error and returns 0 if the value is invalid, so that the remaining fields can be checked.
    fn parse_field(&self, pointer: &str, faults: &mut FieldFaults) -> Percent {
        faults.ok_or_record(pointer, self.parse()).unwrap_or_default()
    }
}

impl From<Percent> for PercentValue {
    fn from(percent: Percent) -> Self {
        Self::Text(percent.to_string())
    }
}

impl TaxForm {
    /// Converts the form, adding an error at `/tax/rate_percent` to `faults` if the rate is invalid.
    pub(crate) fn to_tax(&self, faults: &mut FieldFaults) -> Tax {
        let rounding = match self.rounding {
            TaxRoundingForm::Line => TaxRounding::Line,
            TaxRoundingForm::Total => TaxRounding::Total,
        };
        Tax {
            rate: self.rate_percent.parse_field("/tax/rate_percent", faults),
            is_included: self.included,
            rounding,
        }
    }
}

impl From<Tax> for TaxForm {
    fn from(tax: Tax) -> Self {
        let rounding = match tax.rounding {
            TaxRounding::Line => TaxRoundingForm::Line,
            TaxRounding::Total => TaxRoundingForm::Total,
        };
        Self { rate_percent: tax.rate.into(), included: tax.is_included, rounding }
    }
}

impl FeeForm {
    fn to_fee(&self, currency: &str, faults: &mut FieldFaults) -> Fee {
        check_currency("/currency", self.currency.as_deref(), currency, faults);
        Fee {
            name: normalize_text(&self.name),
            scope: match self.per {
                FeeScopeForm::Ticket => FeeScope::Ticket,
                FeeScopeForm::Order => FeeScope::Order,
            },
            fixed: self.amount,
            percent: self
                .percent
                .as_ref()
                .map_or(Percent(0), |percent| percent.parse_field("/percent", faults)),
            is_grossed_up: self.grossed_up,
            tax_rate: self
                .tax_rate_percent
                .as_ref()
                .map(|rate| rate.parse_field("/tax_rate_percent", faults)),
            refund: match self.refund {
                FeeRefundForm::Policy => LineRefund::ByPolicy,
                FeeRefundForm::Always => LineRefund::Refunded,
                FeeRefundForm::Never => LineRefund::Retained,
            },
            is_online_only: self.online_only,
        }
    }
}

impl From<&Fee> for FeeForm {
    fn from(fee: &Fee) -> Self {
        Self {
            name: fee.name.clone(),
            per: match fee.scope {
                FeeScope::Ticket => FeeScopeForm::Ticket,
                FeeScope::Order => FeeScopeForm::Order,
            },
            amount: fee.fixed,
            currency: None,
            percent: Some(fee.percent.into()),
            grossed_up: fee.is_grossed_up,
            tax_rate_percent: fee.tax_rate.map(PercentValue::from),
            refund: match fee.refund {
                LineRefund::ByPolicy => FeeRefundForm::Policy,
                LineRefund::Refunded => FeeRefundForm::Always,
                LineRefund::Retained => FeeRefundForm::Never,
            },
            online_only: fee.is_online_only,
        }
    }
}

impl TierForm {
    fn to_tier(&self, currency: &str, zone: &TimeZone, faults: &mut FieldFaults) -> Tier {
        check_currency("/currency", self.currency.as_deref(), currency, faults);
        let ends = match (&self.until, self.hours_before) {
            (Some(until), None) => datetime::parse_end_ms(until, zone).map(TierEnd::At),
            (None, Some(hours)) => Ok(TierEnd::BeforeStart(u64::from(hours) * HOUR_MS)),
            (Some(_), Some(_)) | (None, None) => {
                Err("set exactly one of `until` and `hours_before`".to_owned())
            }
        };
        let reduction = match (&self.percent_off, self.amount_off, self.price) {
            (Some(percent), None, None) => {
                Ok(Reduction::Percent(percent.parse_field("/percent_off", faults)))
            }
            (None, Some(amount), None) => Ok(Reduction::Amount(amount)),
            (None, None, Some(price)) => Ok(Reduction::SetPrice(price)),
            _other => Err("set exactly one of `percent_off`, `amount_off` and `price`"),
        };
        Tier {
            name: normalize_text(&self.name),
            ends: faults.ok_or_record("/until", ends).unwrap_or(TierEnd::At(0)),
            reduction: faults.ok_or_record("/percent_off", reduction).unwrap_or(Reduction::Amount(0)),
        }
    }
}

impl From<&Tier> for TierForm {
    fn from(tier: &Tier) -> Self {
        let (until, hours_before) = match tier.ends {
            TierEnd::NEVER => (None, None),
            TierEnd::At(ms) => {
                let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
                (Some(at.unwrap_or(Timestamp::MAX).to_string()), None)
            }
            TierEnd::BeforeStart(ms) => (None, Some(u32::try_from(ms / HOUR_MS).unwrap_or(u32::MAX))),
        };
        let (percent_off, amount_off, price) = match tier.reduction {
            Reduction::Percent(percent) => (Some(PercentValue::from(percent)), None, None),
            Reduction::Amount(amount) => (None, Some(amount), None),
            Reduction::SetPrice(price) => (None, None, Some(price)),
        };
        Self { name: tier.name.clone(), until, hours_before, percent_off, amount_off, price, currency: None }
    }
}

impl ConcessionForm {
    /// Lists a performance's concessions. The hidden ones are marked if `with_hidden` is set, and omitted otherwise.
    #[must_use]
    pub fn from_sale(sale: &TermsOfSale, with_hidden: bool) -> Vec<Self> {
        let listed = (0..=u8::MAX).zip(&sale.concessions).filter_map(|(index, key)| {
            if !sale.is_hidden(index) {
                return Some(Self::Key(key.clone()));
            }
            with_hidden
                .then(|| Self::WithVisibility(ConcessionVisibilityForm { key: key.clone(), hidden: true }))
        });
        listed.collect()
    }

    /// Returns the concession's key.
    #[must_use]
    pub fn key(&self) -> &str {
        match self {
            Self::Key(key) | Self::WithVisibility(ConcessionVisibilityForm { key, .. }) => key,
        }
    }

    /// Returns the change of visibility, if the form states one.
    #[must_use]
    pub fn to_change(&self) -> Option<RuleChange> {
        let Self::WithVisibility(form) = self else { return None };
        Some(RuleChange::Visibility { concession: form.key.clone(), is_hidden: form.hidden })
    }
}

/// Converts at most one item more than a list may have, which is enough for validation to reject it.
fn convert_list<F, T>(
    forms: Option<&[F]>,
    pointer: &str,
    faults: &mut FieldFaults,
    convert: impl Fn(&F, &mut FieldFaults) -> T,
) -> Option<Vec<T>> {
    let forms = forms?.iter().take(MAX_RULES + 1).enumerate();
    Some(
        forms
            .map(|(nth, form)| {
                faults.with_prefix(&format!("{pointer}/{nth}"), |faults| convert(form, faults))
            })
            .collect(),
    )
}

fn check_currency(pointer: &str, stated: Option<&str>, currency: &str, faults: &mut FieldFaults) {
    let currency = normalize_currency_code(currency);
    // A missing currency is reported at its own field.
    if !currency.is_empty() && stated.is_some_and(|stated| normalize_currency_code(stated) != currency) {
        faults.add(pointer, format!("must be {currency}, the currency of the performance"));
    }
}

const fn yes() -> bool {
    true
}

pub(super) const fn default_max_per_order() -> u16 {
    10
}
