//! The prices that the public sees: after the current tier, with tax and per-ticket fees, and without hidden
//! ticket types.

use std::borrow::Cow;
use std::sync::Arc;

use marquee_ledger::Currency;
use marquee_ledger::catalog::terms::{Price, Terms};
use marquee_ledger::pricing::{PriceList, SaleKind, SalesRules, Tier};

use super::cache::CatalogIndex;
use super::entity::Performance;

/// The ticket types and all-in prices that an online buyer can choose from at one time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PriceTable {
    /// The currency of all prices.
    pub currency: Currency,
    /// Keys of the visible concessions; the first is the default.
    pub concessions: Vec<String>,
    /// All-in prices. Their concession indices refer to this table's `concessions`, not to the performance's.
    pub prices: Vec<Price>,
}

impl PriceTable {
    /// Builds the table from the ledger's terms. See [`Performance::price_table`].
    #[must_use]
    pub fn from_terms(terms: &Terms, at_ms: u64, unlocked: &[u8]) -> Self {
        Self::new(terms.price_list(), &terms.concessions, &terms.prices, at_ms, unlocked)
    }

    fn new(list: PriceList<'_>, keys: &[String], prices: &[Price], at_ms: u64, unlocked: &[u8]) -> Self {
        let is_visible =
            |index: &u8| !list.rules.hidden_concessions.contains(index) || unlocked.contains(index);
        let (indices, concessions): (Vec<u8>, Vec<String>) = (0..=u8::MAX)
            .zip(keys)
            .filter(|(index, _key)| is_visible(index))
            .map(|(index, key)| (index, key.clone()))
            .unzip();
        let all_in = |price: &Price| {
            let position = indices.iter().position(|index| *index == price.concession)?;
            Some(Price {
                category: price.category,
                concession: u8::try_from(position).ok()?,
                amount: list.ticket_price(price.amount, at_ms, SaleKind::Online),
            })
        };
        Self { currency: list.currency, concessions, prices: prices.iter().filter_map(all_in).collect() }
    }
}

impl CatalogIndex {
    /// Returns the performance without its sold-out tiers. Use it to display prices, and never to edit terms.
    #[must_use]
    pub fn with_open_tiers<'p>(&self, performance: &'p Performance) -> Cow<'p, Performance> {
        performance.without_tiers(&|tier| {
            self.performance_supplement(performance.id).sold_out_tiers.contains(&tier.name)
        })
    }
}

impl Performance {
    /// Returns the performance without the `excluded` tiers.
    #[must_use]
    pub fn without_tiers(&self, excluded: &dyn Fn(&Tier) -> bool) -> Cow<'_, Self> {
        let mut performance = Cow::Borrowed(self);
        if self.rules().tiers.iter().any(excluded)
            && let Some(rules) = &mut Arc::make_mut(&mut performance.to_mut().sale).rules
        {
            Arc::make_mut(rules).tiers.retain(|tier| !excluded(tier));
        }
        performance
    }

    /// Returns the sales rules with the effective tax. They are empty if none are set.
    #[must_use]
    pub fn rules(&self) -> &SalesRules {
        self.sale.rules()
    }

    /// Returns the input of the price calculation.
    #[must_use]
    pub fn price_list(&self) -> PriceList<'_> {
        PriceList {
            rules: self.rules(),
            currency: self.sale.currency,
            starts_at_ms: self.schedule.starts_at_ms,
        }
    }

    /// Returns the online prices at `at_ms`. `unlocked` lists the indices of the hidden concessions that the buyer's
    /// promo code gives access to.
    #[must_use]
    pub fn price_table(&self, at_ms: u64, unlocked: &[u8]) -> PriceTable {
        PriceTable::new(self.price_list(), &self.sale.concessions, &self.sale.prices, at_ms, unlocked)
    }

    /// Returns the lowest all-in price of the default ticket type, even if its seats are sold out. If that type has no
    /// price, the other public types count.
    #[must_use]
    pub fn starting_price(&self, at_ms: u64) -> Option<i64> {
        self.price_range(at_ms).map(|(lowest, _highest)| lowest)
    }

    /// Returns the [starting price](Self::starting_price) and the highest public all-in price.
    #[must_use]
    pub fn price_range(&self, at_ms: u64) -> Option<(i64, i64)> {
        self.price_range_in(&|_category| true, at_ms)
    }

    /// Like [`price_range`](Self::price_range), but only for the categories whose index is `included`.
    #[must_use]
    pub fn price_range_in(&self, included: &dyn Fn(u8) -> bool, at_ms: u64) -> Option<(i64, i64)> {
        let prices = || self.public_prices().filter(|price| included(price.category));
        let of_default = prices().filter(|price| price.concession == 0).map(|price| price.amount).min();
        let lowest = of_default.or_else(|| prices().map(|price| price.amount).min())?;
        let highest = prices().map(|price| price.amount).max()?;
        // The calculation is monotonic, so the highest configured price gives the highest all-in price.
        let all_in = |amount| self.price_list().ticket_price(amount, at_ms, SaleKind::Online);
        Some((all_in(lowest), all_in(highest)))
    }

    /// Returns the early-bird tier that applies at `at_ms`, and its end in Unix milliseconds. Prices change at that
    /// time without a write to the catalog. The end is `u64::MAX` for a tier that ends only by quantity; see
    /// [`CatalogIndex::with_open_tiers`].
    #[must_use]
    pub fn current_tier(&self, at_ms: u64) -> Option<(&Tier, u64)> {
        let tier = self.price_list().tier_at(at_ms)?;
        Some((tier, tier.ends.at_ms(self.schedule.starts_at_ms)))
    }

    fn public_prices(&self) -> impl Iterator<Item = &Price> {
        self.sale.prices.iter().filter(|price| !self.sale.is_hidden(price.concession))
    }
}
