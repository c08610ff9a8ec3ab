//! The quantities that end a performance's tiers and limit its add-ons.

use marquee_schema::Stored;
use serde::Deserialize;

use super::lines::OrderLine;
use super::refusal::PricingRefusal;
use super::sales_rules::SalesRules;
use crate::pricing::stock::StockKind;

/// The number of tickets in each limited tier and the stock of each limited add-on, per performance. The default
/// limits nothing.
///
/// Tiers are identified by name, and add-ons by key. A quantity includes the units that are already sold, and 0 means
/// sold out. A tier that ends only by quantity has [`TierEnd::NEVER`](super::TierEnd::NEVER).
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 2)]
pub struct QuantityLimits {
    /// Sorted by name.
    tiers: Vec<(String, u32)>,
    /// Sorted by key.
    add_ons: Vec<(String, u32)>,
}

impl QuantityLimits {
    /// Returns whether nothing is limited.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.tiers.is_empty() && self.add_ons.is_empty()
    }

    /// Returns the number of tickets after which the tier ends.
    #[must_use]
    pub fn tier(&self, name: &str) -> Option<u32> {
        find(&self.tiers, name)
    }

    /// Returns the add-on's stock.
    #[must_use]
    pub fn add_on(&self, key: &str) -> Option<u32> {
        find(&self.add_ons, key)
    }

    /// Sets or removes a tier's quantity. Tiers with the same name share it.
    pub fn set_tier(&mut self, name: &str, quantity: Option<u32>) {
        set(&mut self.tiers, name, quantity);
    }

    /// Sets or removes an add-on's stock.
    pub fn set_add_on(&mut self, key: &str, stock: Option<u32>) {
        set(&mut self.add_ons, key, stock);
    }

    /// Returns the limits of the tiers and add-ons that `rules` has.
    #[must_use]
    pub(crate) fn for_rules(&self, rules: &SalesRules) -> Self {
        let mut limits = Self::default();
        for tier in &rules.tiers {
            limits.set_tier(&tier.name, self.tier(&tier.name));
        }
        for add_on in &rules.add_ons {
            limits.set_add_on(&add_on.key, self.add_on(&add_on.key));
        }
        limits
    }

    /// Returns `rules` without the tiers that have fewer than `tickets` tickets, or `None` if there is no such tier.
    pub(crate) fn rules_with_room(&self, rules: &SalesRules, tickets: usize) -> Option<SalesRules> {
        let has_room = |name: &str| self.tier(name).is_none_or(|quantity| quantity as usize >= tickets);
        rules.tiers.iter().any(|tier| !has_room(&tier.name)).then(|| {
            let mut rules = rules.clone();
            rules.tiers.retain(|tier| has_room(&tier.name));
            rules
        })
    }

    /// Returns `rules` without the limited tiers and add-ons, which a branch cannot count while it is offline.
    #[must_use]
    pub fn branch_rules(&self, rules: &SalesRules) -> SalesRules {
        let mut rules = rules.clone();
        rules.tiers.retain(|tier| self.tier(&tier.name).is_none());
        rules.add_ons.retain(|add_on| self.add_on(&add_on.key).is_none());
        rules
    }

    /// Returns the same tiers and add-ons with a quantity of 0.
    pub(crate) fn sold_out(&self) -> Self {
        let mut limits = self.clone();
        for (_name, quantity) in limits.tiers.iter_mut().chain(&mut limits.add_ons) {
            *quantity = 0;
        }
        limits
    }

    /// Returns the names of the tiers whose quantity is 0.
    pub(crate) fn sold_out_tiers(self) -> Vec<String> {
        self.tiers.into_iter().filter(|limit| limit.1 == 0).map(|limit| limit.0).collect()
    }

    pub(crate) fn quantity_mut(&mut self, kind: StockKind, name: &str) -> Option<&mut u32> {
        let limits = match kind {
            StockKind::Tier => &mut self.tiers,
            StockKind::AddOn => &mut self.add_ons,
        };
        limits.iter_mut().find(|limit| limit.0 == name).map(|limit| &mut limit.1)
    }

    /// Rejects lines with more units of an add-on than its quantity.
    pub(crate) fn check_add_ons(&self, lines: &[OrderLine]) -> Result<(), PricingRefusal> {
        for (key, quantity) in lines.iter().filter_map(OrderLine::add_on) {
            let available = self.add_on(key).and_then(|available| u16::try_from(available).ok());
            if let Some(max) = available.filter(|available| *available < quantity) {
                return Err(PricingRefusal::TooManyAddOns { key: key.to_owned(), max });
            }
        }
        Ok(())
    }
}

fn find(limits: &[(String, u32)], name: &str) -> Option<u32> {
    limits.iter().find(|limit| limit.0 == name).map(|limit| limit.1)
}

fn set(limits: &mut Vec<(String, u32)>, name: &str, quantity: Option<u32>) {
    limits.retain(|limit| limit.0 != name);
    if let Some(quantity) = quantity {
        let position = limits.partition_point(|limit| limit.0.as_str() < name);
        limits.insert(position, (name.to_owned(), quantity));
    }
}
