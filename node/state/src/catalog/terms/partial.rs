//! Terms in which every field is optional.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_config::SalesDefaults;
use marquee_ledger::Currency;
use marquee_ledger::catalog::terms::Price;
use marquee_ledger::pricing::{PriceList, QuantityLimits, SaleKind, SalesRules, Tax};
use marquee_schema::Stored;
use serde::Deserialize;

use super::{RecordSupplement, TermsField};
use crate::catalog::command::{OfferedPrice, PerformanceOffer};
use crate::catalog::entity::{PriceCategory, TermsOfSale};
use crate::catalog::rules::RuleChange;
use crate::catalog::validation::PRICE_MAX;

/// Terms of sale in which an unset field is inherited.
///
/// *Complete* terms, such as those of a performance, set every field, name the category and ticket type of each price,
/// and omit the tickets that are not sold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 11)]
pub struct PartialTerms {
    /// The currency of the amounts in these terms.
    pub currency: Option<Currency>,
    /// Keys of the ticket types; the first is the default.
    pub concessions: Option<Vec<String>>,
    /// Single prices. All others are inherited.
    pub prices: Vec<TermsPrice>,
    /// The buyer's cancellation deadline, before the start.
    pub refund_until_ms_before: Option<u64>,
    /// The refunded share of the price; 10,000 is a full refund.
    pub refund_share_basis_points: Option<u16>,
    /// The maximum number of tickets per customer; 0 for no limit.
    pub ticket_limit: Option<u16>,
    /// How long a hold lasts.
    pub hold_ms: Option<u64>,
    /// The length of a hold's one extension.
    pub extension_ms: Option<u64>,
    /// The minimum time allowed for payment.
    pub payment_ms: Option<u64>,
    /// The rules that are set. An empty rule, such as no fees, replaces an inherited one.
    pub rules: Vec<RuleChange>,
    /// The quantities of the tiers and add-ons in `rules`.
    pub limits: QuantityLimits,
    /// The seller's text beside a donation on documents and confirmations. It is part of the donation in `rules`, and
    /// empty without one.
    #[stored(since = 22)]
    #[serde(default)]
    pub donation_note: String,
}

/// A price in [`PartialTerms`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 3)]
pub struct TermsPrice {
    /// Key of a price category, or `None` for every category that these terms do not name.
    pub category: Option<String>,
    /// Key of a ticket type, or `None` for the default one.
    pub concession: Option<String>,
    /// The price in minor units, or `None` if this ticket is not sold.
    pub amount: Option<i64>,
}

impl TermsPrice {
    /// Creates a price; the fields explain `None`.
    #[must_use]
    pub fn new(category: Option<&str>, concession: Option<&str>, amount: Option<i64>) -> Self {
        Self { category: category.map(str::to_owned), concession: concession.map(str::to_owned), amount }
    }

    pub(super) fn cell(&self) -> (Option<&str>, Option<&str>) {
        (self.category.as_deref(), self.concession.as_deref())
    }
}

/// Invokes a macro for each field that is a plain `Option`, except the currency.
macro_rules! for_plain_fields {
    ($apply:ident) => {
        $apply!(concessions, Concessions);
        $apply!(refund_until_ms_before, RefundDeadline);
        $apply!(refund_share_basis_points, RefundShare);
        $apply!(ticket_limit, TicketLimit);
        $apply!(hold_ms, Hold);
        $apply!(extension_ms, Extension);
        $apply!(payment_ms, Payment);
    };
}

impl PartialTerms {
    /// Returns the lowest layer, which sets everything except the currency and prices.
    #[must_use]
    pub fn defaults(settings: &SalesDefaults) -> Self {
        let millis = |duration: Duration| Some(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX));
        Self {
            concessions: Some(vec!["adult".to_owned()]),
            refund_until_ms_before: Some(24 * 3_600_000),
            refund_share_basis_points: Some(10_000),
            ticket_limit: Some(settings.ticket_limit),
            hold_ms: millis(settings.hold),
            extension_ms: millis(settings.extension),
            payment_ms: millis(settings.payment),
            rules: vec![
                RuleChange::Tax(None),
                RuleChange::Fees(Vec::new()),
                RuleChange::Tiers(Vec::new()),
                RuleChange::GroupDiscounts(Vec::new()),
                RuleChange::AddOns(Vec::new()),
                RuleChange::Donation(None),
                RuleChange::Questions(Vec::new()),
                RuleChange::AllowsExchange(false),
                RuleChange::PayLater(None),
            ],
            ..Self::default()
        }
    }

    /// Returns terms that set only the tax.
    #[must_use]
    pub fn from_tax(tax: Option<Tax>) -> Self {
        Self { rules: vec![RuleChange::Tax(tax)], ..Self::default() }
    }

    /// Returns everything that an offer states.
    #[must_use]
    pub(crate) fn from_offer(offer: &PerformanceOffer) -> Self {
        let price = |price: &OfferedPrice| {
            TermsPrice::new(Some(&price.category), Some(&price.concession), Some(price.amount))
        };
        Self {
            currency: Some(offer.currency),
            concessions: Some(offer.concessions.clone()),
            prices: offer.prices.iter().map(price).collect(),
            refund_until_ms_before: Some(offer.refund.until_ms_before),
            refund_share_basis_points: Some(offer.refund.share_basis_points),
            ticket_limit: Some(offer.ticket_limit),
            hold_ms: Some(offer.pace.hold_ms),
            extension_ms: Some(offer.pace.extension_ms),
            payment_ms: Some(offer.pace.payment_ms),
            rules: offer.rules.clone(),
            limits: QuantityLimits::default(),
            donation_note: String::new(),
        }
    }

    pub(crate) fn from_sale(
        sale: &TermsOfSale,
        categories: &[PriceCategory],
        supplement: &RecordSupplement,
    ) -> Self {
        let price = |price: &Price| {
            let category = categories.get(usize::from(price.category))?;
            let concession = sale.concessions.get(usize::from(price.concession))?;
            Some(TermsPrice::new(Some(&category.key), Some(concession), Some(price.amount)))
        };
        let hidden = sale.rule_changes().into_iter().filter(|rule| visibility_key(rule).is_some());
        Self {
            currency: Some(sale.currency),
            concessions: Some(sale.concessions.clone()),
            prices: sale.prices.iter().filter_map(price).collect(),
            refund_until_ms_before: Some(sale.refund.until_ms_before),
            refund_share_basis_points: Some(sale.refund.share_basis_points),
            ticket_limit: Some(sale.ticket_limit),
            hold_ms: Some(sale.pace.hold_ms),
            extension_ms: Some(sale.pace.extension_ms),
            payment_ms: Some(sale.pace.payment_ms),
            rules: sale.all_rules().into_iter().chain(hidden).collect(),
            limits: supplement.limits.clone(),
            donation_note: supplement.donation_note.clone(),
        }
    }

    /// Returns whether no field is set.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the fields that are set.
    #[must_use]
    pub fn fields(&self) -> BTreeSet<TermsField> {
        let mut fields: BTreeSet<_> = self.rules.iter().map(TermsField::of_rule).collect();
        macro_rules! add {
            ($name:ident, $field:ident) => {
                fields.extend(self.$name.is_some().then_some(TermsField::$field));
            };
        }
        for_plain_fields!(add);
        add!(currency, Currency);
        fields.extend((!self.prices.is_empty()).then_some(TermsField::Prices));
        fields
    }

    /// Unsets the fields that `keeps` rejects. The currency stays while an amount needs it.
    pub fn retain(&mut self, keeps: &dyn Fn(TermsField) -> bool) {
        macro_rules! unset {
            ($name:ident, $field:ident) => {
                self.$name.take_if(|_value| !keeps(TermsField::$field));
            };
        }
        for_plain_fields!(unset);
        self.prices.retain(|_price| keeps(TermsField::Prices));
        self.rules.retain(|rule| keeps(TermsField::of_rule(rule)));
        self.drop_unused_parts();
        if !self.has_amounts() {
            unset!(currency, Currency);
        }
    }

    /// Replaces the fields that `upper` sets. If it changes the currency, the previous amounts are dropped.
    pub fn overlay(&mut self, upper: &Self) {
        self.keep_amounts_in(upper.currency);
        macro_rules! replace {
            ($name:ident, $field:ident) => {
                if upper.$name.is_some() {
                    self.$name.clone_from(&upper.$name);
                }
            };
        }
        for_plain_fields!(replace);
        replace!(currency, Currency);
        let cells: BTreeSet<_> = upper.prices.iter().map(TermsPrice::cell).collect();
        self.prices
            .retain(|price| !cells.contains(&price.cell()) && !cells.contains(&(None, price.cell().1)));
        self.prices.extend_from_slice(&upper.prices);
        for rule in &upper.rules {
            match self.rules.iter().position(|own| is_same_rule(own, rule)) {
                Some(index) => self.rules[index].clone_from(rule),
                None => self.rules.push(rule.clone()),
            }
            copy_limits(rule, &upper.limits, &mut self.limits);
            if TermsField::of_rule(rule) == TermsField::Donation {
                self.donation_note.clone_from(&upper.donation_note);
            }
        }
        self.drop_unused_parts();
    }

    /// Returns the smallest overrides that turn `before` into these terms. Both must be complete.
    #[must_use]
    pub fn changes_from(&self, before: &Self) -> Self {
        let mut changes = self.clone();
        let is_same_currency = self.currency == before.currency;
        macro_rules! unset_if_equal {
            ($name:ident, $field:ident) => {
                changes.$name.take_if(|_value| self.$name == before.$name);
            };
        }
        for_plain_fields!(unset_if_equal);
        let old_prices = before.amounts();
        let new_prices = self.amounts();
        changes
            .prices
            .retain(|price| !is_same_currency || old_prices.get(&price.cell()) != Some(&price.amount));
        let removed = before.prices.iter().filter(|price| !new_prices.contains_key(&price.cell()));
        changes.prices.extend(removed.map(|price| TermsPrice { amount: None, ..price.clone() }));
        changes.rules.retain(|rule| {
            let alone = std::slice::from_ref(rule);
            let is_same = before.rules.contains(rule)
                && limits_of(alone, &self.limits) == limits_of(alone, &before.limits)
                && (TermsField::of_rule(rule) != TermsField::Donation
                    || self.donation_note == before.donation_note)
                && (is_same_currency || rule.field_with_amounts().is_none());
            !is_same && visibility_key(rule).is_none()
        });
        let toggled =
            self.concession_keys().iter().filter(|key| self.is_hidden(key) != before.is_hidden(key));
        changes.rules.extend(toggled.map(|key| self.visibility(key)));
        changes.retain(&|field| field != TermsField::Currency || !is_same_currency);
        changes
    }

    /// Returns the ticket types, or none if they are unset.
    #[must_use]
    pub fn concession_keys(&self) -> &[String] {
        self.concessions.as_deref().unwrap_or_default()
    }

    /// Returns whether these terms hide a ticket type.
    #[must_use]
    pub fn is_hidden(&self, concession: &str) -> bool {
        self.rules.iter().any(|rule| visibility_key(rule) == Some(concession) && !rule.is_removal())
    }

    /// Returns the price that names exactly this category and ticket type.
    #[must_use]
    pub fn price(&self, category: &str, concession: &str) -> Option<i64> {
        self.prices.iter().find(|price| price.cell() == (Some(category), Some(concession)))?.amount
    }

    /// Returns the rules that are set as the ledger's type, with the effective tax.
    #[must_use]
    pub fn sales_rules(&self, venue_tax: Option<Tax>) -> SalesRules {
        let mut rules = SalesRules::default();
        for change in &self.rules {
            change.apply_to(&mut rules, self.concession_keys());
        }
        SalesRules { tax: rules.tax.or(venue_tax), ..rules }
    }

    /// Returns the amount that an online buyer pays at `at_ms` for a ticket whose configured price is `amount`. It
    /// includes the tier, tax and per-ticket fees, and assumes that no tier is sold out.
    #[must_use]
    pub fn buyer_price(&self, amount: i64, venue_tax: Option<Tax>, starts_at_ms: u64, at_ms: u64) -> i64 {
        let Some(currency) = self.currency else { return amount };
        let rules = self.sales_rules(venue_tax);
        // A form can ask before it is valid, and the calculation relies on the ranges.
        if rules.check(self.concession_keys().len().max(1)).is_err() || !(0..=PRICE_MAX).contains(&amount) {
            return amount;
        }
        PriceList { rules: &rules, currency, starts_at_ms }.ticket_price(amount, at_ms, SaleKind::Online)
    }

    pub(super) fn visibility(&self, concession: &str) -> RuleChange {
        RuleChange::Visibility { concession: concession.to_owned(), is_hidden: self.is_hidden(concession) }
    }

    pub(super) fn has_prices(&self) -> bool {
        self.prices.iter().any(|price| price.amount.is_some())
    }

    pub(super) fn has_amounts(&self) -> bool {
        self.has_prices() || self.rules.iter().any(|rule| rule.field_with_amounts().is_some())
    }

    /// Drops the currency and all amounts if they are in another currency.
    pub(super) fn keep_amounts_in(&mut self, currency: Option<Currency>) {
        if self.currency.take_if(|own| currency.is_some_and(|currency| currency != *own)).is_some() {
            self.prices.clear();
            self.rules.retain(|rule| rule.field_with_amounts().is_none());
        }
    }

    /// Drops the entries for other ticket types and categories, so that repeated edits cannot grow a record.
    pub(super) fn prune(&mut self, concessions: &[String], categories: &[PriceCategory]) {
        let is_listed =
            |key: Option<&str>| key.is_none_or(|key| concessions.iter().any(|listed| listed == key));
        self.rules.retain(|rule| is_listed(visibility_key(rule)));
        self.prices.retain(|price| {
            let (category, concession) = price.cell();
            is_listed(concession)
                && category.is_none_or(|key| categories.iter().any(|listed| listed.key == key))
        });
    }

    /// Drops the quantities and the note whose rule is not set.
    fn drop_unused_parts(&mut self) {
        self.limits = limits_of(&self.rules, &self.limits);
        if !self.rules.iter().any(|rule| matches!(rule, RuleChange::Donation(Some(_)))) {
            self.donation_note.clear();
        }
    }

    fn amounts(&self) -> BTreeMap<Cell<'_>, Option<i64>> {
        self.prices.iter().map(|price| (price.cell(), price.amount)).collect()
    }
}

/// The category and ticket type of a price.
type Cell<'t> = (Option<&'t str>, Option<&'t str>);

fn visibility_key(rule: &RuleChange) -> Option<&str> {
    if let RuleChange::Visibility { concession, .. } = rule { Some(concession) } else { None }
}

fn is_same_rule(first: &RuleChange, second: &RuleChange) -> bool {
    TermsField::of_rule(first) == TermsField::of_rule(second)
        && visibility_key(first) == visibility_key(second)
}

fn limits_of(rules: &[RuleChange], all: &QuantityLimits) -> QuantityLimits {
    let mut limits = QuantityLimits::default();
    for rule in rules {
        copy_limits(rule, all, &mut limits);
    }
    limits
}

fn copy_limits(rule: &RuleChange, from: &QuantityLimits, to: &mut QuantityLimits) {
    if let RuleChange::Tiers(tiers) = rule {
        tiers.iter().for_each(|tier| to.set_tier(&tier.name, from.tier(&tier.name)));
    } else if let RuleChange::AddOns(add_ons) = rule {
        add_ons.iter().for_each(|add_on| to.set_add_on(&add_on.key, from.add_on(&add_on.key)));
    }
}
