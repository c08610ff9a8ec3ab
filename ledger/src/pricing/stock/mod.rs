//! Counting the tickets of each tier and the units of each add-on against [`QuantityLimits`].
//!
//! Only a performance with limits has counters, and they cover its unlimited tiers and add-ons too. Each hold and
//! order that counts has a claim, which later changes to the terms do not affect. The counters are the sum of the claims.

mod claim;

use marquee_schema::Stored;
use serde::Deserialize;

pub(crate) use self::claim::{ClaimedSale, StockClaim};
use crate::catalog::terms::Terms;
use crate::exchanges::ReplacedTicket;
use crate::holds::hold::Hold;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::pricing::{QuantityLimits, SalesRules, Tier};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// The limits and counters of a performance.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 3)]
pub struct Stock {
    pub(crate) limits: QuantityLimits,
    /// Claims refer to counters by index, so none is removed. After a renaming, several can have the same name.
    pub(crate) counters: Vec<StockCounter>,
    /// The first order that the count of earlier sales has yet to read. Later ones may already have claims.
    pub(crate) next_uncounted: Option<OrderId>,
}

/// The tickets of one tier, or the units of one add-on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct StockCount {
    /// In open holds, including reservations, waitlist offers and orders that await payment.
    pub held: u32,
    /// Sold and not canceled.
    pub sold: u32,
    /// Still for sale, or `None` if there is no limit.
    pub remaining: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 4)]
pub(crate) struct StockCounter {
    kind: StockKind,
    /// The tier's name or the add-on's key.
    name: String,
    pub(crate) held: u32,
    pub(crate) sold: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub(crate) enum StockKind {
    #[stored(since = 17)]
    Tier,
    #[stored(since = 17)]
    AddOn,
}

impl Stock {
    /// Returns whether orders from before the first limit are still being counted. No limited unit is for sale until
    /// [`Command::CountTurnover`](crate::Command::CountTurnover) has read them all.
    #[must_use]
    pub const fn is_counting(&self) -> bool {
        self.next_uncounted.is_some()
    }

    /// Returns the quantities that are still for sale.
    #[must_use]
    pub fn remaining(&self) -> QuantityLimits {
        self.available(None)
    }

    /// Counts the tickets of the tier with this name.
    #[must_use]
    pub fn tier(&self, name: &str) -> StockCount {
        self.count(StockKind::Tier, name, self.limits.tier(name))
    }

    /// Counts the units of the add-on with this key.
    #[must_use]
    pub fn add_on(&self, key: &str) -> StockCount {
        self.count(StockKind::AddOn, key, self.limits.add_on(key))
    }

    /// Returns the quantities that a sale may take if it gives up `own`. The units of `own` are available to it even
    /// if the limit has been lowered.
    pub(crate) fn available(&self, own: Option<&StockClaim>) -> QuantityLimits {
        self.subtract_from(if self.is_counting() { self.limits.sold_out() } else { self.limits.clone() }, own)
    }

    /// Subtracts the counted units, except for those of `own`.
    fn subtract_from(&self, mut available: QuantityLimits, own: Option<&StockClaim>) -> QuantityLimits {
        for counter in &self.counters {
            if let Some(left) = available.quantity_mut(counter.kind, &counter.name) {
                *left = left.saturating_sub(counter.held.saturating_add(counter.sold));
            }
        }
        for (index, units) in own.into_iter().flat_map(StockClaim::units) {
            if let Some(left) = self.quantity_of(index, &mut available) {
                *left = left.saturating_add(units);
            }
        }
        available
    }

    /// Returns whether `claim` is within the limits if it replaces `own`.
    pub(crate) fn has_room_for(&self, claim: &StockClaim, own: Option<&StockClaim>) -> bool {
        let mut available = self.available(own);
        for (index, units) in claim.units() {
            if let Some(left) = self.quantity_of(index, &mut available) {
                let Some(rest) = left.checked_sub(units) else { return false };
                *left = rest;
            }
        }
        true
    }

    /// Adds or subtracts a claim, depending on `operation`.
    pub(crate) fn tally(
        &mut self,
        claim: &StockClaim,
        operation: fn(u32, u32) -> Option<u32>,
    ) -> Result<(), FatalError> {
        let mismatch = || FatalError::contradiction("a claim does not match the stock's counters");
        for (index, units) in claim.units() {
            let counter = self.counters.get_mut(index as usize).ok_or_else(mismatch)?;
            let count = if claim.is_sold { &mut counter.sold } else { &mut counter.held };
            *count = operation(*count, units).ok_or_else(mismatch)?;
        }
        Ok(())
    }

    /// Moves the count and the limit of each removed tier to an added tier with the same reduction.
    pub(crate) fn follow_renamed_tiers(&mut self, before: &SalesRules, after: &SalesRules) {
        let lacks = |rules: &SalesRules, tier: &Tier| rules.tiers.iter().all(|other| other.name != tier.name);
        let mut added: Vec<&Tier> = after.tiers.iter().filter(|tier| lacks(before, tier)).collect();
        for old in before.tiers.iter().filter(|tier| lacks(after, tier)) {
            let Some(position) = added.iter().position(|new| new.reduction == old.reduction) else {
                continue;
            };
            let name = &added.remove(position).name;
            let quantity = self.limits.tier(&old.name);
            self.limits.set_tier(&old.name, None);
            self.limits.set_tier(name, quantity);
            for counter in self.counters.iter_mut().filter(|counter| counter.is(StockKind::Tier, &old.name)) {
                counter.name.clone_from(name);
            }
        }
    }

    fn count(&self, kind: StockKind, name: &str, limit: Option<u32>) -> StockCount {
        let counters = self.counters.iter().filter(|counter| counter.is(kind, name));
        let (held, sold) =
            counters.fold((0, 0), |(held, sold), counter| (held + counter.held, sold + counter.sold));
        let taken = if self.is_counting() { u32::MAX } else { held + sold };
        StockCount { held, sold, remaining: limit.map(|limit| limit.saturating_sub(taken)) }
    }

    fn quantity_of<'q>(&self, index: u32, quantities: &'q mut QuantityLimits) -> Option<&'q mut u32> {
        let counter = self.counters.get(index as usize)?;
        quantities.quantity_mut(counter.kind, &counter.name)
    }

    /// Returns the index of a counter, which is added if it is missing.
    fn counter_index(&mut self, kind: StockKind, name: &str) -> u32 {
        let known = self.counters.iter().position(|counter| counter.is(kind, name));
        known.unwrap_or_else(|| {
            self.counters.push(StockCounter { kind, name: name.to_owned(), held: 0, sold: 0 });
            self.counters.len() - 1
        }) as u32
    }
}

impl StockCounter {
    fn is(&self, kind: StockKind, name: &str) -> bool {
        self.kind == kind && self.name == name
    }
}

/// The hold or the tickets that a sale replaces, and whose units it may therefore use.
#[derive(Clone, Copy)]
pub(crate) enum Replaced<'r> {
    Hold(Option<HoldId>),
    Tickets(OrderId, &'r [ReplacedTicket]),
}

impl Replaced<'_> {
    /// Returns the part of the claim at `performance` that is given up.
    pub(crate) fn claim(
        self,
        rows: &impl OfficeRows,
        performance: PerformanceId,
    ) -> Result<Option<StockClaim>, FatalError> {
        Ok(match self {
            Self::Hold(None) => None,
            Self::Hold(Some(hold)) => rows.one(performance.0, hold.0)?,
            Self::Tickets(order, tickets) => {
                let indices: Vec<usize> = tickets.iter().map(|ticket| ticket.index.into()).collect();
                rows.one::<StockClaim>(performance.0, order.0)?.map(|claim| claim.part(&indices))
            }
        })
    }

    /// See [`Stock::available`].
    pub(crate) fn available(
        self,
        rows: Option<&impl OfficeRows>,
        performance: PerformanceId,
    ) -> Result<QuantityLimits, FatalError> {
        if let Some(rows) = rows
            && let Some(stock) = rows.one::<Stock>(performance.0, 0)?
        {
            return Ok(stock.available(self.claim(rows, performance)?.as_ref()));
        }
        Ok(QuantityLimits::default())
    }
}

impl Reader<'_> {
    /// Returns a performance's limits and counts, or `None` if it has no limits.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn stock(&self, performance: PerformanceId) -> Result<Option<Stock>, FatalError> {
        self.open_office_table()?.map_or(Ok(None), |rows| rows.one(performance.0, 0))
    }

    /// Returns the performance's `terms` as a branch receives them; see [`QuantityLimits::branch_rules`].
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn branch_terms(&self, performance: PerformanceId, terms: &Terms) -> Result<Terms, FatalError> {
        let mut terms = terms.clone();
        if let Some(stock) = self.stock(performance)? {
            terms.rules = Some(stock.limits.branch_rules(terms.rules()).into());
        }
        Ok(terms)
    }

    /// For each ticket of a hold, returns the remaining quantities plus the ticket's own unit of a tier and the hold's
    /// add-ons. The result is empty if the performance has no limits.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn available_per_ticket(&self, id: HoldId, hold: &Hold) -> Result<Vec<QuantityLimits>, FatalError> {
        let Some((rows, stock)) = self.open_office_table()?.zip(self.stock(hold.performance)?) else {
            return Ok(Vec::new());
        };
        let claim = rows.one::<StockClaim>(hold.performance.0, id.0)?;
        let available =
            |index: usize| stock.available(claim.as_ref().map(|claim| claim.part(&[index])).as_ref());
        Ok((0..hold.places.len()).map(available).collect())
    }
}
