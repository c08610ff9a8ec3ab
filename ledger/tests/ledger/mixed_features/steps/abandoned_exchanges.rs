//! The seller's loss when the operator gives up a lost exchange.
//!
//! The buyer keeps the old tickets, and also what the discarded history refunded for replacing them or for canceling
//! their replacements. The ledger books that as a reduction, although nobody granted one. The model computes the amount
//! from the discarded history's books, so every other reduction of a recovery needs the seller's consent.

use std::collections::BTreeMap;

use marquee_ledger::OrderId;

use super::gateway::ItemKind;
use crate::mixed_features::books::{Books, LineBooks, OrderBooks};
use crate::mixed_features::world::World;

/// The money of a chain's exchanges when the ledger requested a refund.
#[derive(Clone, Debug, Default)]
pub(crate) struct ExchangeFunds {
    /// By the new order.
    exchanges: BTreeMap<OrderId, Funding>,
    /// The amount that each ended order fee, add-on and donation released, by order and line.
    extras: BTreeMap<(OrderId, usize), i64>,
}

#[derive(Clone, Copy, Debug)]
struct Funding {
    replaced: OrderId,
    /// The open amount of the replaced tickets, less the exchange's fee.
    released: i64,
    /// The part of the new order's charges that other orders' payments cover.
    borrowed: i64,
}

/// A chain's refunds for abandoned exchanges, since the last rollback.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct AbandonedRefunds {
    /// The recovered refunds that were requested with or after such an exchange.
    pub(crate) submitted: i64,
    /// The part that has lowered prices or become a bad debt. A refund may first pay a debt that another payment's lost
    /// refund has paid too. The loss then follows when that refund is booked.
    booked: i64,
}

impl ExchangeFunds {
    pub(crate) fn of(chain: &[OrderBooks]) -> Self {
        let mut funds = Self::default();
        let released = |line: &LineBooks| line.reversed - line.open.gross();
        for books @ OrderBooks { order, lines, .. } in chain {
            for (index, line) in lines.iter().enumerate().filter(|(_index, line)| !line.is_sold) {
                if line.ticket.is_none() {
                    funds.extras.insert((order.id, index), released(line));
                }
            }
            let Some(quote) = order.completed_replacement() else { continue };
            let old = chain.iter().filter(|old| old.order.id == quote.order).flat_map(|old| &old.lines);
            let replaced =
                old.filter(|line| line.ticket.is_some_and(|ticket| quote.indices().contains(&ticket)));
            let released = replaced.map(released).sum();
            let borrowed = books.unexplained();
            funds.exchanges.insert(order.id, Funding { replaced: quote.order, released, borrowed });
        }
        funds
    }

    pub(crate) fn has_missing_exchange(&self, books: &Books) -> bool {
        self.exchanges.keys().any(|order| !books.is_booked(*order))
    }

    /// Returns what the payments in `books` had to return only because of the exchanges that `books` lacks.
    fn refunded_for_missing(&self, books: &Books) -> i64 {
        let mut refunded = 0;
        for (_order, funding) in self.exchanges.iter().filter(|(order, _funding)| !books.is_booked(**order)) {
            refunded +=
                if books.is_booked(funding.replaced) { funding.released } else { 0 } - funding.borrowed;
        }
        // The old tickets keep the extras that moved to the new ones or ended with them.
        for ((order, index), released) in self.extras.iter().filter(|((order, _), _)| books.is_booked(*order))
        {
            let OrderBooks { order, lines, .. } = &books.orders[order];
            // The exchange of another discarded history may have taken them along.
            let has_moved = order.successors().iter().any(|new| !self.exchanges.contains_key(&new.order));
            let was_kept = lines[*index].is_sold || lines[*index].has_ended_since_rollback || has_moved;
            refunded += if was_kept { *released } else { 0 };
        }
        refunded
    }
}

impl World {
    /// Returns the part of a recovery's reductions and bad debt, `lost`, that abandoned exchanges have caused.
    pub(crate) fn book_abandoned_refunds(
        &self,
        first: OrderId,
        lost: i64,
        refunds: &mut AbandonedRefunds,
    ) -> i64 {
        // Each discarded history has its own rollback epoch, and its amounts are running totals.
        let mut by_history: BTreeMap<u64, i64> = BTreeMap::new();
        for item in self.gateway.iter().filter(|item| item.kind == ItemKind::LostRefund) {
            let funds = &item.metadata.cancellations.funds;
            if self.purchases[item.purchase].first_order == first && funds.has_missing_exchange(&self.books) {
                let refunded = by_history.entry(item.metadata.key.unwrap().1).or_default();
                *refunded = funds.refunded_for_missing(&self.books).max(*refunded);
            }
        }
        let unbooked = refunds.submitted.min(by_history.values().sum()) - refunds.booked;
        let part = lost.min(unbooked).max(0);
        refunds.booked += part;
        part
    }
}
