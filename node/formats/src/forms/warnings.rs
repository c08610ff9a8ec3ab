//! Warnings about valid terms that are probably a mistake. A form asks for confirmation, and the API returns them.
//!
//! ```text
//! let context = WarningContext::new(texts, now_ms).with_schedule(schedule).replacing(&current);
//! let warnings = terms_warnings(&resolved.terms, &context);
//! let may_save = form_state.confirm_warnings(warnings.into_iter().map(|warning| warning.message).collect());
//! ```

use marquee_ledger::pricing::{GroupDiscount, Percent, PriceList, Reduction, SalesRules, Tier, TierEnd};
use marquee_ledger::{Currency, EventId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::terms::{PartialTerms, ResolvedTerms, TermsField, TermsSource};
use marquee_texts::Texts;
use marquee_texts::currency::decimal_places;

use super::layer_start::DISTANT_START_MS;

/// The highest plausible price or suggested donation, in about a US dollar's worth of the currency.
const PRICE_DOLLARS_MAX: i64 = 1_000;
const FEE_DOLLARS_MAX: i64 = 50;
/// The highest plausible tax rate or percentage fee.
const RATE_MAX: Percent = Percent(Percent::WHOLE.0 / 100 * 35);
/// A lower tax rate is probably a fraction, such as 0.19 for 19%.
const TAX_RATE_MIN: Percent = Percent(Percent::WHOLE.0 / 200);
/// Orders of magnitude of a dollar's worth in whole units. They are not exchange rates.
const CURRENCY_SCALES: [(i64, &str); 4] = [
    (1, "AUD BHD CAD CHF EUR GBP JOD KWD NZD OMR SGD USD"),
    (10, "AED BRL CNY DKK HKD ILS MAD MYR NOK PEN PLN QAR RON SAR SEK"),
    (100, "CZK INR ISK JPY MXN PHP THB TRY TWD UAH ZAR"),
    (2_000, "ARS CLP HUF KRW NGN"),
];
const OTHER_CURRENCY_SCALE: i64 = 50_000;

/// A rule that can never apply, or an implausible value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TermsWarning {
    /// A stable identifier, such as `tier-ended`.
    pub code: &'static str,
    /// The API's name of the field, such as `tiers`.
    pub field: &'static str,
    /// A translated explanation that names the value.
    pub message: String,
}

/// The facts besides the terms that [`terms_warnings`] considers.
#[derive(Debug, Clone, Copy)]
pub struct WarningContext<'t> {
    texts: Texts,
    now_ms: u64,
    schedule: Option<Schedule>,
    before: Option<&'t PartialTerms>,
    is_shadowed_list: bool,
}

impl<'t> WarningContext<'t> {
    /// Creates the context for terms that belong to no single performance.
    #[must_use]
    pub const fn new(texts: Texts, now_ms: u64) -> Self {
        Self { texts, now_ms, schedule: None, before: None, is_shadowed_list: false }
    }

    /// Also compares the tiers with a performance's times.
    #[must_use]
    pub const fn with_schedule(self, schedule: Schedule) -> Self {
        Self { schedule: Some(schedule), ..self }
    }

    /// Omits the warnings that the stored or inherited terms already have, so that a form asks only once.
    #[must_use]
    pub const fn replacing(self, before: &'t PartialTerms) -> Self {
        Self { before: Some(before), ..self }
    }

    /// Sets whether the terms are those of an automatic price list that always loses to other lists.
    #[must_use]
    pub const fn with_shadowed_list(self, is_shadowed_list: bool) -> Self {
        Self { is_shadowed_list, ..self }
    }
}

/// Returns the warnings for validated terms. A check is skipped if a field that it needs is unset.
#[must_use]
pub fn terms_warnings(terms: &PartialTerms, context: &WarningContext<'_>) -> Vec<TermsWarning> {
    let known = context.before.map(|before| Checker::run(before, context)).unwrap_or_default();
    let mut warnings = Checker::run(terms, context);
    warnings.retain(|warning| !known.contains(warning));
    if context.is_shadowed_list {
        let message = context.texts.t("terms-warning-list-shadowed").into_owned();
        warnings.push(TermsWarning { code: "list-shadowed", field: "conditions", message });
    }
    warnings
}

/// Returns the fees and tax that were set for the event's last performance, and that no layer sets for a new one. A
/// price list or event terms prevent them from being copied.
pub(crate) fn lost_charges(catalog: &CatalogIndex, event: EventId, resolved: &ResolvedTerms) -> PartialTerms {
    let Some(last) = catalog.event_schedule(event, 0..u64::MAX).next_back() else {
        return PartialTerms::default();
    };
    let mut current = catalog.current_terms(last);
    if current.currency != resolved.terms.currency {
        return PartialTerms::default();
    }
    // Price lists differ on purpose, so a value that the last performance inherits does not count.
    let own = match &catalog.performance_supplement(last.id).inheritance {
        Some(inheritance) => &inheritance.overrides.fields() | &inheritance.copied.fields(),
        None => current.fields(),
    };
    let before = current.sales_rules(None);
    let after = resolved.terms.sales_rules(resolved.venue_tax);
    current.retain(&|field| {
        let is_missing = (field == TermsField::Fees && !before.fees.is_empty() && after.fees.is_empty())
            || (field == TermsField::Tax && before.tax.is_some() && after.tax.is_none());
        is_missing && own.contains(&field) && resolved.source(field) == TermsSource::Default
    });
    current
}

/// Returns a translated warning for each fee and tax of the event's last performance that a new one would lose.
#[must_use]
pub fn lost_charge_warnings(
    catalog: &CatalogIndex,
    event: EventId,
    resolved: &ResolvedTerms,
    texts: Texts,
) -> Vec<String> {
    let lost = lost_charges(catalog, event, resolved).sales_rules(None);
    let mut warnings = Vec::new();
    for fee in &lost.fees {
        warnings.push(texts.with("terms-lost-fee", "name", fee.name.as_str()));
    }
    if lost.tax.is_some() {
        warnings.push(texts.t("terms-lost-tax").into_owned());
    }
    warnings
}

struct Checker<'c> {
    terms: &'c PartialTerms,
    context: &'c WarningContext<'c>,
    /// The prices above zero, ascending.
    prices: Vec<i64>,
    warnings: Vec<TermsWarning>,
}

impl<'c> Checker<'c> {
    fn run(terms: &'c PartialTerms, context: &'c WarningContext<'c>) -> Vec<TermsWarning> {
        let mut prices: Vec<i64> = terms.prices.iter().filter_map(|price| price.amount).collect();
        prices.retain(|amount| *amount > 0);
        prices.sort_unstable();
        let mut checker = Self { terms, context, prices, warnings: Vec::new() };
        let rules = terms.sales_rules(None);
        checker.check_amounts(&rules);
        checker.check_tax_rates(&rules);
        for (index, tier) in rules.tiers.iter().enumerate() {
            checker.check_tier_end(&rules.tiers, index);
            checker.check_reduction(tier);
        }
        checker.check_groups(&rules.group_discounts);
        for question in &rules.questions {
            if let [only] = question.choices.as_slice()
                && only.contains([',', ';', '，', '、'])
            {
                checker.add("terms-warning-choice-list", TermsField::Questions, &question.label, only);
            }
        }
        checker.warnings
    }

    fn add(&mut self, key: &'static str, field: TermsField, name: &str, value: &str) {
        let message = self.context.texts.with2(key, "name", name, "value", value);
        let warning =
            TermsWarning { code: key.trim_start_matches("terms-warning-"), field: field.name(), message };
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    fn add_amount(&mut self, key: &'static str, field: TermsField, name: &str, amount: i64) {
        if let Some(currency) = self.terms.currency {
            let amount = self.context.texts.money(amount, currency);
            self.add(key, field, name, &amount);
        }
    }

    fn check_amounts(&mut self, rules: &SalesRules) {
        let dollar = self.terms.currency.map_or(0, dollar_in_minor_units);
        let price_max = PRICE_DOLLARS_MAX * dollar;
        let highest = self.prices.last().copied();
        if let Some(highest) = highest.filter(|highest| *highest > price_max) {
            self.add_amount("terms-warning-price-high", TermsField::Prices, "", highest);
        }
        for fee in &rules.fees {
            if fee.fixed > highest.unwrap_or(i64::MAX).min(FEE_DOLLARS_MAX * dollar) {
                self.add_amount("terms-warning-fee-high", TermsField::Fees, &fee.name, fee.fixed);
            }
            if fee.percent > RATE_MAX {
                self.add("terms-warning-fee-high", TermsField::Fees, &fee.name, &format!("{}%", fee.percent));
            }
        }
        for add_on in rules.add_ons.iter().filter(|add_on| add_on.amount > price_max) {
            self.add_amount("terms-warning-price-high", TermsField::AddOns, "", add_on.amount);
        }
        let suggested = rules.donation.iter().flat_map(|donation| &donation.suggested);
        for amount in suggested.filter(|amount| **amount > price_max) {
            self.add_amount("terms-warning-donation-high", TermsField::Donation, "", *amount);
        }
    }

    fn check_tax_rates(&mut self, rules: &SalesRules) {
        let mut rates = vec![(TermsField::Tax, rules.tax.map(|tax| tax.rate))];
        rates.extend(rules.fees.iter().map(|fee| (TermsField::Fees, fee.tax_rate)));
        rates.extend(rules.add_ons.iter().map(|add_on| (TermsField::AddOns, add_on.tax_rate)));
        for (field, rate) in rates {
            if let Some(rate) = rate.filter(|rate| rate.0 > 0 && !(TAX_RATE_MIN..=RATE_MAX).contains(rate)) {
                self.add("terms-warning-tax-unusual", field, "", &rate.to_string());
            }
        }
    }

    fn check_tier_end(&mut self, tiers: &[Tier], index: usize) {
        let tier = &tiers[index];
        let schedule = self.context.schedule;
        let terms = self.terms;
        let starts_at_ms = schedule.map_or(DISTANT_START_MS, |schedule| schedule.starts_at_ms);
        let opens_ms =
            schedule.filter(|schedule| !schedule.is_planned()).map(|schedule| schedule.on_sale_from_ms);
        let ends_ms = tier.ends.at_ms(starts_at_ms);
        if ends_ms <= self.context.now_ms.max(opens_ms.unwrap_or(0)) {
            self.add("terms-warning-tier-ended", TermsField::Tiers, &tier.name, "");
            return;
        }
        if ends_ms > starts_at_ms && tier.ends != TierEnd::NEVER {
            self.add("terms-warning-tier-late", TermsField::Tiers, &tier.name, "");
        }
        // The tier's best chance is its last moment, with every other limited tier sold out.
        let mut rules = SalesRules { tiers: tiers.to_vec(), ..SalesRules::default() };
        rules.tiers.retain(|other| other == tier || terms.limits.tier(&other.name).is_none());
        // The currency does not affect which tier applies.
        let Some(currency) = terms.currency.or_else(|| "USD".parse().ok()) else { return };
        let list = PriceList { rules: &rules, currency, starts_at_ms };
        let winner = list.tier_at(ends_ms.min(starts_at_ms).saturating_sub(1));
        if let Some(winner) = winner.filter(|winner| *winner != tier) {
            self.add("terms-warning-tier-shadowed", TermsField::Tiers, &tier.name, &winner.name);
        }
    }

    fn check_reduction(&mut self, tier: &Tier) {
        match tier.reduction {
            Reduction::Amount(amount) if self.prices.first().is_some_and(|lowest| amount > *lowest) => {
                self.add_amount("terms-warning-reduction-above-price", TermsField::Tiers, &tier.name, amount);
            }
            Reduction::SetPrice(amount) if self.prices.last().is_some_and(|highest| amount >= *highest) => {
                self.add("terms-warning-no-reduction", TermsField::Tiers, &tier.name, "");
            }
            Reduction::Amount(0) | Reduction::Percent(Percent(0)) => {
                self.add("terms-warning-no-reduction", TermsField::Tiers, &tier.name, "");
            }
            Reduction::Percent(_) | Reduction::Amount(_) | Reduction::SetPrice(_) => {}
        }
    }

    fn check_groups(&mut self, groups: &[GroupDiscount]) {
        let field = TermsField::GroupDiscounts;
        for (index, group) in groups.iter().enumerate() {
            let limit = self.terms.ticket_limit.filter(|limit| (1..group.min_tickets).contains(limit));
            // Of two equal discounts, only the later one is reported.
            let better = groups.iter().enumerate().find(|(other_index, other)| {
                saves_as_much(other, group) && (*other_index < index || !saves_as_much(group, other))
            });
            if group.percent.0 == 0 {
                self.add("terms-warning-no-reduction", field, &group.name, "");
            } else if let Some(limit) = limit {
                self.add("terms-warning-group-above-limit", field, &group.name, &limit.to_string());
            } else if let Some((_index, better)) = better {
                self.add("terms-warning-group-dominated", field, &group.name, &better.name);
            }
        }
    }
}

/// Returns whether `first` saves at least as much as `second` on every order.
fn saves_as_much(first: &GroupDiscount, second: &GroupDiscount) -> bool {
    let share = |group: &GroupDiscount, tickets: u16| u64::from(group.percent.0) * u64::from(tickets);
    match (first.cheapest, second.cheapest) {
        _ if first.min_tickets > second.min_tickets => false,
        (0, 0) => first.percent >= second.percent,
        (0, cheapest) => share(first, second.min_tickets) >= share(second, cheapest),
        (_, 0) => false,
        (own, cheapest) => own >= cheapest && first.percent >= second.percent,
    }
}

fn dollar_in_minor_units(currency: Currency) -> i64 {
    let known = CURRENCY_SCALES.iter().find(|(_scale, codes)| codes.contains(currency.code()));
    known.map_or(OTHER_CURRENCY_SCALE, |entry| entry.0) * 10_i64.pow(decimal_places(currency.code()))
}
