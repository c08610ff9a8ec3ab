//! Choosing the best group discounts, and spreading each over the tickets that earned it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::calculation::{PriceList, SaleKind, TicketPrice};
use super::sales_rules::{FeeScope, GroupDiscount, Reduction};
use crate::money::spread;

/// Amounts with tax, by the ticket's index and the position of its fee. The ticket's own line has no position.
pub(super) type SpreadAmounts = BTreeMap<(usize, Option<usize>), i64>;

/// The rule to apply to the cheapest of some tickets.
#[derive(Clone, Copy)]
struct Choice<'r> {
    rule: &'r GroupDiscount,
    /// Number of tickets that earn the discount.
    earning: usize,
    /// Number of tickets whose prices determine its amount.
    discounted: usize,
    /// The discount of this rule and of the best rules for the tickets that are left over.
    saving: i64,
}

impl<'r> PriceList<'r> {
    /// Applies group discounts to the tickets that have no discount yet, in the order that saves the most.
    pub(super) fn apply_group_discounts(&self, tickets: &mut [TicketPrice<'r>]) {
        if self.rules.group_discounts.is_empty() {
            return;
        }
        let mut unused: Vec<_> = tickets.iter_mut().filter(|ticket| !ticket.is_used).collect();
        unused.sort_by_key(|ticket| ticket.list);
        let prices: Vec<i64> = unused.iter().map(|ticket| ticket.list).collect();
        let mut first = 0;
        let mut known = BTreeMap::new();
        while let Some(Choice { rule, earning, discounted, .. }) =
            self.best_rule(&prices[first..], &mut known)
        {
            for (rank, ticket) in unused[first..first + earning].iter_mut().enumerate() {
                ticket.is_used = true;
                ticket.name = &rule.name;
                ticket.forbids_partial_returns = !rule.allows_partial_returns;
                ticket.group = (discounted < earning).then_some(first);
                if rank < discounted {
                    ticket.paid = self.reduce(ticket.list, Reduction::Percent(rule.percent));
                }
            }
            first += earning;
        }
    }

    /// Spreads each group's discount, and the percentage fees that it saves, over the group's tickets. It moves
    /// amounts that are already taxed and rounded, so three for two costs exactly as much as two tickets.
    pub(super) fn spread_discounts(&self, tickets: &[TicketPrice<'_>], kind: SaleKind) -> SpreadAmounts {
        let mut amounts = SpreadAmounts::new();
        if self.rules.group_discounts.is_empty() {
            return amounts;
        }
        let groups: BTreeSet<usize> = tickets.iter().filter_map(|ticket| ticket.group).collect();
        for group in groups {
            let mut members: Vec<_> =
                tickets.iter().enumerate().filter(|(_index, ticket)| ticket.group == Some(group)).collect();
            let prices = self.spread_line(&members, |price| self.with_tax(price, None));
            amounts.extend(members.iter().map(|(index, _ticket)| (*index, None)).zip(prices));
            members.retain(|(_index, ticket)| ticket.pays_fees);
            for (position, fee) in self.fees(FeeScope::Ticket, kind).enumerate() {
                let fees = self
                    .spread_line(&members, |price| self.with_tax(self.fee_amount(fee, price), fee.tax_rate));
                amounts.extend(members.iter().map(|(index, _ticket)| (*index, Some(position))).zip(fees));
            }
        }
        amounts
    }

    /// Returns each member's amount for a line that costs `charge(ticket price)`. A fixed part stays with its ticket.
    fn spread_line(&self, members: &[(usize, &TicketPrice<'_>)], charge: impl Fn(i64) -> i64) -> Vec<i64> {
        let full: Vec<i64> = members.iter().map(|(_index, ticket)| charge(ticket.list)).collect();
        let promised: i64 = members.iter().map(|(_index, ticket)| charge(ticket.paid)).sum();
        let discount = full.iter().sum::<i64>() - promised;
        // Only the catalog requires prices to be multiples of the step.
        let step = self.currency.price_step();
        let step = if full.iter().all(|amount| amount % step == 0) { step } else { 1 };
        let fixed = charge(0);
        let limits: Vec<i64> = full.iter().map(|amount| (amount - fixed) / step).collect();
        full.iter()
            .zip(spread(discount / step, &limits))
            .map(|(amount, share)| amount - share * step)
            .collect()
    }

    /// `prices` are the highest list prices of an order, ascending. `known` caches the result by their number.
    fn best_rule(
        &self,
        prices: &[i64],
        known: &mut BTreeMap<usize, Option<Choice<'r>>>,
    ) -> Option<Choice<'r>> {
        if let Some(choice) = known.get(&prices.len()) {
            return *choice;
        }
        let choices = self.rules.group_discounts.iter().filter_map(|rule| {
            let size = usize::from(rule.min_tickets.max(1));
            let (earning, discounted) = match (prices.len() / size, usize::from(rule.cheapest)) {
                (0, _) => return None,
                (_, 0) => (prices.len(), prices.len()),
                (groups, cheapest) => (groups * size, groups * cheapest),
            };
            let discount = |price: &i64| price - self.reduce(*price, Reduction::Percent(rule.percent));
            let own: i64 = prices.iter().take(discounted).map(discount).sum();
            let rest = self.best_rule(&prices[earning..], known).map_or(0, |choice| choice.saving);
            (own > 0).then_some(Choice { rule, earning, discounted, saving: own + rest })
        });
        // On a tie, the rule that binds the buyer least wins. The configured order never decides.
        let best = choices.max_by_key(|choice| {
            let rule: &'r GroupDiscount = choice.rule;
            (
                choice.saving,
                rule.allows_partial_returns,
                Reverse((rule.min_tickets, rule.cheapest, &rule.name)),
            )
        });
        known.insert(prices.len(), best);
        best
    }
}
