//! Changes to the tax of a venue and the sales rules of a performance.
//!
//! A command lists only the rules that it replaces. A client, form or import that does not know a rule therefore
//! leaves it unchanged.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::Currency;
use marquee_ledger::pricing::{
    AddOn, Donation, Fee, GroupDiscount, MAX_RULES, MAX_TEXT_CHARS, PayLater, Percent, Question, Reduction,
    SalesRules, Tax, Tier,
};
use marquee_schema::Stored;
use serde::Deserialize;

use super::command::PerformanceOffer;
use super::entity::{TermsOfSale, VenueDetails};
use super::validation::{FieldFaults, PRICE_MAX};

/// The highest limit on an add-on's quantity per order.
pub const ADD_ON_QUANTITY_MAX: u16 = 1_000;
/// The longest deadline for a bank transfer, in days.
pub const PAY_LATER_DAYS_MAX: u16 = 90;
/// The maximum length of the bank details for a transfer, in characters.
pub const INSTRUCTIONS_CHARS_MAX: usize = 1_000;

/// The tax of a venue, as a command states it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum TaxSetting {
    /// Removes the tax. A stored venue has `None` instead.
    #[stored(since = 12)]
    Cleared,
    /// Sets the tax.
    #[stored(since = 12)]
    Set(Tax),
}

/// A replacement for one of a performance's [`SalesRules`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RuleChange {
    /// The performance's own tax, or `None` to inherit the venue's.
    #[stored(since = 12)]
    Tax(Option<Tax>),
    /// All booking fees.
    #[stored(since = 12)]
    Fees(Vec<Fee>),
    /// All early-bird tiers.
    #[stored(since = 12)]
    Tiers(Vec<Tier>),
    /// All group discounts.
    #[stored(since = 12)]
    GroupDiscounts(Vec<GroupDiscount>),
    /// All add-ons.
    #[stored(since = 12)]
    AddOns(Vec<AddOn>),
    /// The appeal for a donation.
    #[stored(since = 12)]
    Donation(Option<Donation>),
    /// All checkout questions.
    #[stored(since = 12)]
    Questions(Vec<Question>),
    /// Whether buyers may exchange their tickets themselves.
    #[stored(since = 12)]
    AllowsExchange(bool),
    /// The conditions for paying by bank transfer.
    #[stored(since = 12)]
    PayLater(Option<PayLater>),
    /// Hides or shows one ticket type. Ignored if the offer does not have the type.
    #[stored(since = 12, fields = 2)]
    Visibility {
        /// Key of the concession.
        concession: String,
        /// Whether buying it online needs a promo code.
        is_hidden: bool,
    },
}

impl RuleChange {
    /// Returns whether the change sets its rule to the default, and so has no effect on a performance without rules.
    #[must_use]
    pub const fn is_removal(&self) -> bool {
        match self {
            Self::Tax(tax) => tax.is_none(),
            Self::Fees(fees) => fees.is_empty(),
            Self::Tiers(tiers) => tiers.is_empty(),
            Self::GroupDiscounts(groups) => groups.is_empty(),
            Self::AddOns(add_ons) => add_ons.is_empty(),
            Self::Donation(donation) => donation.is_none(),
            Self::Questions(questions) => questions.is_empty(),
            Self::PayLater(pay_later) => pay_later.is_none(),
            Self::AllowsExchange(is_set) | Self::Visibility { is_hidden: is_set, .. } => !*is_set,
        }
    }

    /// Returns the name of the rule's API field if the rule contains an amount of money.
    #[must_use]
    pub fn field_with_amounts(&self) -> Option<&'static str> {
        let is_amount = |tier: &Tier| !matches!(tier.reduction, Reduction::Percent(_));
        match self {
            Self::Fees(fees) => fees.iter().any(|fee| fee.fixed != 0).then_some("fees"),
            Self::Tiers(tiers) => tiers.iter().any(is_amount).then_some("tiers"),
            Self::AddOns(add_ons) => (!add_ons.is_empty()).then_some("add_ons"),
            Self::Donation(donation) => {
                donation.as_ref().is_some_and(|donation| !donation.suggested.is_empty()).then_some("donation")
            }
            Self::Tax(_)
            | Self::GroupDiscounts(_)
            | Self::Questions(_)
            | Self::AllowsExchange(_)
            | Self::PayLater(_)
            | Self::Visibility { .. } => None,
        }
    }

    pub(super) fn apply_to(&self, rules: &mut SalesRules, concessions: &[String]) {
        match self {
            Self::Tax(tax) => rules.tax = *tax,
            Self::Fees(fees) => rules.fees.clone_from(fees),
            Self::Tiers(tiers) => rules.tiers.clone_from(tiers),
            Self::GroupDiscounts(groups) => rules.group_discounts.clone_from(groups),
            Self::AddOns(add_ons) => rules.add_ons.clone_from(add_ons),
            Self::Donation(donation) => rules.donation.clone_from(donation),
            Self::Questions(questions) => rules.questions.clone_from(questions),
            Self::AllowsExchange(allows) => rules.allows_exchange = *allows,
            Self::PayLater(pay_later) => rules.pay_later.clone_from(pay_later),
            Self::Visibility { concession, is_hidden } => {
                let found = (0..=u8::MAX).zip(concessions).find(|(_index, key)| *key == concession);
                if let Some((index, _key)) = found {
                    rules.hidden_concessions.retain(|hidden| *hidden != index);
                    rules.hidden_concessions.extend(is_hidden.then_some(index));
                }
            }
        }
    }
}

impl VenueDetails {
    /// Returns the tax that the venue's performances inherit.
    #[must_use]
    pub const fn tax(&self) -> Option<Tax> {
        match self.tax {
            Some(TaxSetting::Set(tax)) => Some(tax),
            Some(TaxSetting::Cleared) | None => None,
        }
    }

    /// Returns the details to store for a venue whose tax has been `current`.
    #[must_use]
    pub(crate) fn with_tax_resolved(&self, current: Option<Tax>) -> Self {
        let tax = if self.tax.is_some() { self.tax() } else { current };
        Self { tax: tax.map(TaxSetting::Set), ..self.clone() }
    }
}

impl TermsOfSale {
    /// Returns the sales rules with the effective tax. They are empty if none are set.
    #[must_use]
    pub fn rules(&self) -> &SalesRules {
        self.rules.as_deref().unwrap_or_else(|| SalesRules::none())
    }

    /// Returns the tax, unless it is inherited from the venue.
    #[must_use]
    pub fn own_tax(&self) -> Option<Tax> {
        self.rules().tax.filter(|_tax| self.has_own_tax)
    }

    /// Returns whether the concession at this index needs a promo code online.
    #[must_use]
    pub fn is_hidden(&self, concession: u8) -> bool {
        self.rules().hidden_concessions.contains(&concession)
    }

    /// Returns every rule except the hidden ticket types, whether it is set or not, in the order of [`RuleChange`].
    #[must_use]
    pub fn all_rules(&self) -> [RuleChange; 9] {
        let rules = self.rules().clone();
        [
            RuleChange::Tax(self.own_tax()),
            RuleChange::Fees(rules.fees),
            RuleChange::Tiers(rules.tiers),
            RuleChange::GroupDiscounts(rules.group_discounts),
            RuleChange::AddOns(rules.add_ons),
            RuleChange::Donation(rules.donation),
            RuleChange::Questions(rules.questions),
            RuleChange::AllowsExchange(rules.allows_exchange),
            RuleChange::PayLater(rules.pay_later),
        ]
    }

    /// Returns the changes that give a new performance the same rules.
    #[must_use]
    pub fn rule_changes(&self) -> Vec<RuleChange> {
        let hidden = self.rules().hidden_concessions.iter().filter_map(|index| {
            let concession = self.concessions.get(usize::from(*index))?.clone();
            Some(RuleChange::Visibility { concession, is_hidden: true })
        });
        self.all_rules().into_iter().chain(hidden).filter(|change| !change.is_removal()).collect()
    }

    /// Applies changes in order, and inherits `venue_tax` unless the performance has its own tax.
    pub fn change_rules<'c>(
        &mut self,
        changes: impl IntoIterator<Item = &'c RuleChange>,
        venue_tax: Option<Tax>,
    ) {
        let mut rules = self.rules().clone();
        for change in changes {
            change.apply_to(&mut rules, &self.concessions);
            if let RuleChange::Tax(tax) = change {
                self.has_own_tax = tax.is_some();
            }
        }
        rules.hidden_concessions.sort_unstable();
        if !self.has_own_tax {
            rules.tax = venue_tax;
        }
        self.rules = (rules != *SalesRules::none()).then(|| Arc::new(rules));
    }
}

/// Rejects an update that changes the currency and keeps a rule with amounts in the previous one.
pub fn validate_currency_change(before: &TermsOfSale, offer: &PerformanceOffer, faults: &mut FieldFaults) {
    if before.currency == offer.currency {
        return;
    }
    for kept in before.rule_changes() {
        let is_same_rule =
            |change: &RuleChange| std::mem::discriminant(change) == std::mem::discriminant(&kept);
        if let Some(field) = kept.field_with_amounts()
            && !offer.rules.iter().any(is_same_rule)
        {
            let currency = before.currency;
            faults.add(
                "/currency",
                format!("cannot change unless you also replace `{field}`, which is in {currency}"),
            );
        }
    }
}

/// Validates rule changes. The pointers name the fields of the API.
pub(super) fn validate_rules(
    rules: &[RuleChange],
    concessions: &[String],
    currency: Option<Currency>,
    faults: &mut FieldFaults,
) {
    for change in rules {
        match change {
            RuleChange::Fees(fees) => {
                check_list(faults, "/fees", fees, |fee, faults| check_fee(fee, currency, faults));
            }
            RuleChange::Tiers(tiers) => {
                check_list(faults, "/tiers", tiers, |tier, faults| check_tier(tier, currency, faults));
            }
            RuleChange::GroupDiscounts(groups) => {
                check_list(faults, "/group_discounts", groups, check_group_discount);
            }
            RuleChange::AddOns(add_ons) => {
                let mut keys = BTreeSet::new();
                check_list(faults, "/add_ons", add_ons, |add_on, faults| {
                    check_key(&add_on.key, &mut keys, faults);
                    check_name("/name", &add_on.name, faults);
                    check_amount("/amount", add_on.amount, currency, faults);
                    check_count(
                        "/max_per_order",
                        add_on.max_per_order.into(),
                        ADD_ON_QUANTITY_MAX.into(),
                        faults,
                    );
                });
            }
            RuleChange::Donation(Some(donation)) => {
                check_name("/donation/name", &donation.name, faults);
                check_list(faults, "/donation/suggested_amounts", &donation.suggested, |amount, faults| {
                    check_amount("", *amount, currency, faults);
                });
            }
            RuleChange::Questions(questions) => {
                let mut keys = BTreeSet::new();
                check_list(faults, "/questions", questions, |question, faults| {
                    check_key(&question.key, &mut keys, faults);
                    check_name("/label", &question.label, faults);
                    check_list(faults, "/choices", &question.choices, |choice, faults| {
                        check_name("", choice, faults);
                    });
                });
            }
            RuleChange::PayLater(Some(pay_later)) => check_pay_later(pay_later, faults),
            RuleChange::Visibility { concession, is_hidden } => {
                if *is_hidden && concessions.first() == Some(concession) {
                    faults.add("/concessions/0", "the default ticket type cannot be hidden");
                }
            }
            // Percentages are range-checked when they are parsed.
            RuleChange::Tax(_)
            | RuleChange::AllowsExchange(_)
            | RuleChange::Donation(None)
            | RuleChange::PayLater(None) => {}
        }
    }
}

fn check_fee(fee: &Fee, currency: Option<Currency>, faults: &mut FieldFaults) {
    check_name("/name", &fee.name, faults);
    check_amount("/amount", fee.fixed, currency, faults);
    if fee.is_grossed_up && fee.percent.0 > Percent::WHOLE.0 / 2 {
        faults.add("/percent", "must be at most 50 for a grossed-up fee");
    }
}

fn check_tier(tier: &Tier, currency: Option<Currency>, faults: &mut FieldFaults) {
    check_name("/name", &tier.name, faults);
    match tier.reduction {
        Reduction::Percent(_) => {}
        Reduction::Amount(amount) => check_amount("/amount_off", amount, currency, faults),
        Reduction::SetPrice(amount) => check_amount("/price", amount, currency, faults),
    }
}

fn check_group_discount(group: &GroupDiscount, faults: &mut FieldFaults) {
    check_name("/name", &group.name, faults);
    check_count("/min_tickets", group.min_tickets.into(), u16::MAX.into(), faults);
    if group.cheapest > group.min_tickets {
        faults.add("/cheapest", format!("must be between 0 and {}", group.min_tickets));
    }
}

fn check_pay_later(pay_later: &PayLater, faults: &mut FieldFaults) {
    check_count("/pay_later/days", pay_later.days.into(), PAY_LATER_DAYS_MAX.into(), faults);
    check_count("/pay_later/max_tickets", pay_later.max_tickets, u32::MAX, faults);
    if pay_later.instructions.trim().is_empty() {
        faults.add("/pay_later/instructions", "must not be empty");
    }
    faults.check_text("/pay_later/instructions", &pay_later.instructions, INSTRUCTIONS_CHARS_MAX);
}

fn check_list<T>(
    faults: &mut FieldFaults,
    pointer: &str,
    items: &[T],
    mut check: impl FnMut(&T, &mut FieldFaults),
) {
    if items.len() > MAX_RULES {
        faults.add(pointer, format!("must have at most {MAX_RULES} entries"));
    }
    for (nth, item) in items.iter().take(MAX_RULES).enumerate() {
        faults.with_prefix(&format!("{pointer}/{nth}"), |faults| check(item, faults));
    }
}

fn check_name(pointer: &str, name: &str, faults: &mut FieldFaults) {
    if name.chars().count() > MAX_TEXT_CHARS {
        faults.add(pointer, format!("must have at most {MAX_TEXT_CHARS} characters"));
    } else {
        faults.check_line(pointer, name);
    }
}

fn check_key(key: &str, seen: &mut BTreeSet<String>, faults: &mut FieldFaults) {
    check_name("/key", key, faults);
    if !seen.insert(key.to_owned()) {
        faults.add("/key", "must not be named twice");
    }
}

fn check_count(pointer: &str, count: u32, max: u32, faults: &mut FieldFaults) {
    if !(1..=max).contains(&count) {
        faults.add(pointer, format!("must be between 1 and {max}"));
    }
}

fn check_amount(pointer: &str, amount: i64, currency: Option<Currency>, faults: &mut FieldFaults) {
    if !(0..=PRICE_MAX).contains(&amount) {
        faults.add(pointer, format!("must be between 0 and {PRICE_MAX} minor units"));
    } else if let Some(currency) = currency.filter(|currency| amount % currency.price_step() != 0) {
        let step = currency.price_step();
        faults.add(pointer, format!("must be a multiple of {step} minor units in {currency}"));
    }
}
