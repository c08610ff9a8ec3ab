//! Finds a group's stuck payments, failed refunds and open disputes.
//!
//! The ledger has no index of disputes. Each survey therefore reads the next orders of the recent and upcoming
//! performances, and rereads the orders that are known to be disputed. An idle group is searched only once an hour.

use std::collections::BTreeSet;

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::queries::payments::PendingPaymentsQuery;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_http::cluster::conditions::{Condition, ConditionKind};
use marquee_ledger::order::GatewayRefundState;
use marquee_ledger::{Order, OrderId, PerformanceId};
use marquee_state::partition::Partition;

const STUCK_AFTER_MS: u64 = super::STUCK_AFTER_MINUTES * 60_000;
/// Orders of performances that started earlier than this are not searched for disputes.
const DISPUTE_WINDOW_MS: u64 = 180 * 24 * 3_600_000;
/// The number of orders and performances that one survey searches for disputes.
const SEARCHED_ORDERS_MAX: usize = 3_000;
/// Interval between searches while the group applies no commands. The catalog and the placements can still change.
const IDLE_SEARCH_INTERVAL_MS: u64 = 3_600_000;
/// Maximum number of disputed orders in a group.
const AFFECTED_ORDERS_MAX: usize = 1_000;
/// The number of venues that are named for each kind of condition. The others share one condition.
const NAMED_VENUES_MAX: usize = 10;

/// The orders of one group that need attention.
#[derive(Default)]
pub(super) struct OrderSurvey {
    /// One condition for each payment, refund or disputed order.
    pub(super) affected: Vec<Condition>,
    disputed: BTreeSet<OrderId>,
    /// The performances left in the current search. The last one is being read.
    unsearched: Vec<PerformanceId>,
    /// The last order read of that performance.
    after: Option<OrderId>,
    /// The group's applied log index and its time, when the last search began.
    search_start: Option<(u64, u64)>,
}

impl OrderSurvey {
    /// `applied` is the group's applied log index, read before `state` was opened.
    pub(super) fn refresh(
        &mut self,
        replica: &Replica,
        state: &Snapshot,
        applied: u64,
    ) -> Result<(), Failure> {
        let mut affected = Vec::new();
        let mut add = |kind: ConditionKind, order: OrderId, since_ms: u64| {
            if is_owned(replica, order.partition()) {
                let venue = Some(order.partition());
                affected.push(Condition { kind, since_ms, amount: 1, venue, order: Some(order) });
            }
        };
        let stuck = PendingPaymentsQuery {
            before_ms: replica.now_ms().saturating_sub(STUCK_AFTER_MS),
            limit: usize::MAX,
        };
        for payment in stuck.read(replica, state)? {
            add(ConditionKind::PaymentsStuck, payment.order, payment.since_ms);
        }
        for debt in replica.failed_refunds()? {
            add(ConditionKind::RefundsFailed, debt.order, debt.since_ms);
        }
        self.search_disputes(replica, state, applied)?;
        let known: Vec<OrderId> = self.disputed.iter().copied().collect();
        let orders = state.ledger()?.orders(&known)?;
        self.disputed.clear();
        for order in &orders {
            if let Some(since_ms) = disputed_since_ms(order) {
                self.disputed.insert(order.id);
                add(ConditionKind::DisputesOpen, order.id, since_ms);
            }
        }
        self.affected = affected;
        Ok(())
    }

    fn search_disputes(&mut self, replica: &Replica, state: &Snapshot, applied: u64) -> Result<(), Failure> {
        let now_ms = replica.now_ms();
        let is_due = self.search_start.is_none_or(|(applied_then, at_ms)| {
            applied != applied_then || now_ms.saturating_sub(at_ms) >= IDLE_SEARCH_INTERVAL_MS
        });
        if self.unsearched.is_empty() && is_due {
            self.search_start = Some((applied, now_ms));
            let from_ms = now_ms.saturating_sub(DISPUTE_WINDOW_MS);
            let catalog = replica.catalog_cache().read();
            self.unsearched.extend(catalog.performances_between(from_ms, u64::MAX).map(|found| found.id));
            drop(catalog);
            self.unsearched.retain(|id| is_owned(replica, id.partition()));
        }
        let (ledger, mut budget) = (state.ledger()?, SEARCHED_ORDERS_MAX);
        while budget > 0
            && let Some(performance) = self.unsearched.last().copied()
        {
            let orders = ledger.performance_orders(performance, self.after, budget)?;
            let disputed = orders.iter().filter(|order| disputed_since_ms(order).is_some());
            let room = AFFECTED_ORDERS_MAX.saturating_sub(self.disputed.len());
            self.disputed.extend(disputed.map(|order| order.id).take(room));
            self.after = orders.last().filter(|_last| orders.len() == budget).map(|last| last.id);
            if self.after.is_none() {
                self.unsearched.pop();
            }
            budget = budget.saturating_sub(orders.len() + 1);
        }
        Ok(())
    }
}

fn is_owned(replica: &Replica, venue: u32) -> bool {
    replica.context().owning_group(Partition::Venue(venue), replica.id()) == replica.id()
}

/// Returns the time at which the order's oldest open dispute was recorded.
fn disputed_since_ms(order: &Order) -> Option<u64> {
    let open = Some(GatewayRefundState::Disputed);
    let disputes = order.refunds.iter().filter(|entry| entry.status.gateway_state() == open);
    disputes.map(|entry| entry.requested_at_ms).min()
}

/// Merges conditions of one kind into one for each venue, oldest first. Each keeps its oldest order.
pub(super) fn summarize_by_venue(mut conditions: Vec<Condition>) -> Vec<Condition> {
    conditions.sort_by_key(|condition| (condition.since_ms, condition.order));
    let mut summaries = Vec::<Condition>::new();
    for condition in conditions {
        let position = summaries.iter().position(|summary| summary.venue == condition.venue);
        match position.or((summaries.len() > NAMED_VENUES_MAX).then_some(NAMED_VENUES_MAX)) {
            Some(position) => summaries[position].amount += condition.amount,
            None => {
                let venue = condition.venue.filter(|_venue| summaries.len() < NAMED_VENUES_MAX);
                summaries.push(Condition { venue, ..condition });
            }
        }
    }
    summaries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_are_counted_by_venue_and_further_venues_share_an_entry() {
        let order = |venue: u32, since_ms: u64| Condition {
            venue: Some(venue),
            ..Condition::new(ConditionKind::RefundsFailed, since_ms, 1)
        };
        let orders = (1..=13).map(|venue| order(venue, 100 + u64::from(venue))).chain([order(2, 50)]);
        let summaries = summarize_by_venue(orders.collect());
        assert_eq!(summaries.len(), NAMED_VENUES_MAX + 1);
        assert_eq!(summaries[0], Condition { amount: 2, ..order(2, 50) });
        assert_eq!(summaries[NAMED_VENUES_MAX], Condition::new(ConditionKind::RefundsFailed, 111, 3));
    }
}
