//! The sales rules of a performance beyond its ticket prices.
//!
//! Amounts are in minor units of the performance's currency. Like ticket prices, they include tax unless
//! [`Tax::is_included`] is `false`.

use std::collections::BTreeSet;

use marquee_schema::Stored;
use serde::Deserialize;

use super::percent::Percent;
use crate::catalog::terms::PRICE_MAX;
use crate::refusal::Refusal;

/// Maximum length of each list in [`SalesRules`].
pub const MAX_RULES: usize = 20;

/// Maximum number of characters in a name, key, question or choice.
pub const MAX_TEXT_CHARS: usize = 200;

/// Tax, fees, discounts and checkout options. The default changes no price.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 10)]
pub struct SalesRules {
    /// The tax on tickets, and on fees and add-ons that have no rate of their own.
    pub tax: Option<Tax>,
    /// Booking fees.
    pub fees: Vec<Fee>,
    /// Early-bird prices. Of the tiers that have not ended, the one that ends first applies. A tier
    /// without an end time comes before the tiers that are listed after it.
    pub tiers: Vec<Tier>,
    /// Discounts for larger orders. Those that save the most apply.
    pub group_discounts: Vec<GroupDiscount>,
    /// Products that can be bought with tickets.
    pub add_ons: Vec<AddOn>,
    /// The appeal for a donation at checkout.
    pub donation: Option<Donation>,
    /// Questions at checkout, answered once per order.
    pub questions: Vec<Question>,
    /// Indices of the concessions that need a promo code online. Tills sell them without one.
    pub hidden_concessions: Vec<u8>,
    /// Whether buyers may exchange their tickets themselves, until their cancellation deadline.
    pub allows_exchange: bool,
    /// Payment by bank transfer, if it is offered.
    pub pay_later: Option<PayLater>,
}

/// A sales tax or VAT.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct Tax {
    /// The share of the net amount.
    pub rate: Percent,
    /// Whether configured amounts include the tax. Displayed prices always do.
    pub is_included: bool,
    /// How amounts are split into net and tax.
    pub rounding: TaxRounding,
}

/// Where the tax is rounded. The choice never changes what the buyer pays.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
pub enum TaxRounding {
    /// On each line.
    #[default]
    #[stored(since = 12)]
    Line,
    /// Once per rate and order. The net amount is spread over the lines by largest remainder.
    #[stored(since = 12)]
    Total,
}

/// A booking fee: a fixed amount plus a percentage of the discounted ticket prices.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 8)]
pub struct Fee {
    /// The name that buyers see.
    pub name: String,
    /// Whether each ticket or each order pays the fee.
    pub scope: FeeScope,
    /// The fixed part.
    pub fixed: i64,
    /// The variable part.
    pub percent: Percent,
    /// Whether the percentage applies to the price including this fee, as a gateway's commission does.
    pub is_grossed_up: bool,
    /// The fee's own tax rate, or `None` for the tickets' rate.
    pub tax_rate: Option<Percent>,
    /// When the fee is refunded.
    pub refund: LineRefund,
    /// Whether sales at a till are exempt.
    pub is_online_only: bool,
}

/// The unit that a fee is charged for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum FeeScope {
    /// Each ticket. The fee is part of the ticket's displayed price.
    #[stored(since = 12)]
    Ticket,
    /// Each order.
    #[stored(since = 12)]
    Order,
}

/// How much of a line the buyer gets back when they cancel. A cancellation by the seller refunds every line in full.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum LineRefund {
    /// The share that the refund policy grants.
    #[stored(since = 12)]
    ByPolicy,
    /// The whole amount.
    #[stored(since = 12)]
    Refunded,
    /// Nothing.
    #[stored(since = 12)]
    Retained,
}

/// A way to lower a price. The result is never negative and never above the original price.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Reduction {
    /// Takes this share off.
    #[stored(since = 12)]
    Percent(Percent),
    /// Takes this amount off.
    #[stored(since = 12)]
    Amount(i64),
    /// Replaces the price with this amount.
    #[stored(since = 12)]
    SetPrice(i64),
}

/// An early-bird price.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct Tier {
    /// The name that buyers see.
    pub name: String,
    /// Holds placed from this time on no longer get the tier.
    pub ends: TierEnd,
    /// The change to every ticket price.
    pub reduction: Reduction,
}

/// The end of an early-bird tier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum TierEnd {
    /// A time in Unix milliseconds.
    #[stored(since = 12)]
    At(u64),
    /// Milliseconds before the performance starts.
    #[stored(since = 12)]
    BeforeStart(u64),
}

/// A discount for buying several tickets in one order. Free tickets do not count.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 5)]
pub struct GroupDiscount {
    /// The name that buyers see.
    pub name: String,
    /// Number of tickets that earns the discount; at least 1.
    pub min_tickets: u16,
    /// The share taken off each discounted ticket.
    pub percent: Percent,
    /// Number of tickets discounted for every `min_tickets`, cheapest first. 0 discounts all tickets.
    pub cheapest: u16,
    /// Whether the buyer may cancel some tickets and keep the discount on the others.
    pub allows_partial_returns: bool,
}

/// A product that is sold with tickets, such as a program or parking.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 5)]
pub struct AddOn {
    /// Identifies the add-on in requests.
    pub key: String,
    /// The name that buyers see.
    pub name: String,
    /// Price of one unit.
    pub amount: i64,
    /// The add-on's own tax rate, or `None` for the tickets' rate.
    pub tax_rate: Option<Percent>,
    /// Maximum quantity per order; at least 1.
    pub max_per_order: u16,
}

/// An appeal for a donation of any amount. Donations are not taxed.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 2)]
pub struct Donation {
    /// The cause, as buyers see it.
    pub name: String,
    /// Amounts that the checkout offers.
    pub suggested: Vec<i64>,
}

/// A question at checkout.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 5)]
pub struct Question {
    /// Identifies the question in requests and exports.
    pub key: String,
    /// The text that buyers see.
    pub label: String,
    /// The allowed answers. Empty for free text.
    pub choices: Vec<String>,
    /// Whether an online order needs an answer.
    pub is_required: bool,
    /// Whether door staff see the answer when they scan a ticket.
    pub is_shown_at_door: bool,
}

/// The conditions for ordering now and paying by bank transfer.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct PayLater {
    /// Number of days that the buyer has to pay, from 1 to 90.
    pub days: u16,
    /// Maximum number of the performance's tickets that may await a transfer at once.
    pub max_tickets: u32,
    /// Bank details that the buyer sees; at most 1,000 characters.
    pub instructions: String,
}

impl Reduction {
    /// Returns whether the percentage or amount is in range.
    #[must_use]
    pub fn is_valid(self) -> bool {
        match self {
            Self::Percent(percent) => percent <= Percent::WHOLE,
            Self::Amount(amount) | Self::SetPrice(amount) => is_amount(amount),
        }
    }
}

impl TierEnd {
    /// The end of a tier that ends only by [quantity](super::QuantityLimits).
    pub const NEVER: Self = Self::At(u64::MAX);

    /// Returns the end in Unix milliseconds, for a performance that starts at `starts_at_ms`.
    #[must_use]
    pub const fn at_ms(self, starts_at_ms: u64) -> u64 {
        match self {
            Self::At(at_ms) => at_ms,
            Self::BeforeStart(ms) => starts_at_ms.saturating_sub(ms),
        }
    }
}

impl SalesRules {
    /// The rules of a performance that has none.
    #[must_use]
    pub fn none() -> &'static Self {
        static NONE: std::sync::LazyLock<SalesRules> = std::sync::LazyLock::new(SalesRules::default);
        &NONE
    }

    /// Validates the rules of a performance that has `concessions` ticket types.
    ///
    /// # Errors
    /// Returns [`Refusal::Invalid`] for the first rule that is out of range.
    pub fn check(&self, concessions: usize) -> Result<(), Refusal> {
        let is_rate = |rate: Option<Percent>| rate.is_none_or(|rate| rate <= Percent::WHOLE);
        let is_fee = |fee: &Fee| {
            let max = if fee.is_grossed_up { Percent(Percent::WHOLE.0 / 2) } else { Percent::WHOLE };
            is_text(&fee.name) && is_amount(fee.fixed) && fee.percent <= max && is_rate(fee.tax_rate)
        };
        let is_group = |group: &GroupDiscount| {
            is_text(&group.name)
                && group.min_tickets >= group.cheapest.max(1)
                && group.percent <= Percent::WHOLE
        };
        let is_add_on = |add_on: &AddOn| {
            is_text(&add_on.name)
                && is_amount(add_on.amount)
                && is_rate(add_on.tax_rate)
                && (1..=1_000).contains(&add_on.max_per_order)
        };
        let is_donation = |donation: &Donation| {
            is_text(&donation.name) && is_list(&donation.suggested, |amount| is_amount(*amount))
        };
        let is_question = |question: &Question| {
            is_text(&question.label) && is_list(&question.choices, |choice| is_text(choice))
        };
        let is_pay_later = |later: &PayLater| {
            (1..=90).contains(&later.days)
                && later.max_tickets > 0
                && later.instructions.chars().count() <= 1_000
        };
        let is_hidden = |index: &u8| (1..concessions).contains(&usize::from(*index));
        let checks = [
            (is_rate(self.tax.map(|tax| tax.rate)), "the tax rate is above 100 %"),
            (is_list(&self.fees, is_fee), "a fee is invalid, or there are too many"),
            (
                is_list(&self.tiers, |tier| is_text(&tier.name) && tier.reduction.is_valid()),
                "a tier is invalid, or there are too many",
            ),
            (is_list(&self.group_discounts, is_group), "a group discount is invalid, or there are too many"),
            (is_list(&self.add_ons, is_add_on), "an add-on is invalid, or there are too many"),
            (are_keys(self.add_ons.iter().map(|add_on| &add_on.key)), "each add-on needs a key of its own"),
            (self.donation.as_ref().is_none_or(is_donation), "the donation is invalid"),
            (is_list(&self.questions, is_question), "a question is invalid, or there are too many"),
            (
                are_keys(self.questions.iter().map(|question| &question.key)),
                "each question needs a key of its own",
            ),
            (
                self.hidden_concessions.len() < concessions && self.hidden_concessions.iter().all(is_hidden),
                "a hidden ticket type does not exist or is the default one",
            ),
            (self.pay_later.as_ref().is_none_or(is_pay_later), "the conditions for paying later are invalid"),
        ];
        let failed = checks.into_iter().find(|(is_met, _message)| !is_met);
        failed.map_or(Ok(()), |(_is_met, message)| Err(Refusal::Invalid(message.to_owned())))
    }
}

pub(super) fn is_amount(amount: i64) -> bool {
    (0..=PRICE_MAX).contains(&amount)
}

fn is_text(text: &str) -> bool {
    !text.trim().is_empty() && text.chars().count() <= MAX_TEXT_CHARS
}

fn is_list<T>(items: &[T], is_valid: impl Fn(&T) -> bool) -> bool {
    items.len() <= MAX_RULES && items.iter().all(is_valid)
}

fn are_keys<'k>(mut keys: impl Iterator<Item = &'k String>) -> bool {
    let mut seen = BTreeSet::new();
    keys.all(|key| is_text(key) && seen.insert(key))
}
