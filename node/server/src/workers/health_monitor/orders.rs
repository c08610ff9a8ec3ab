//! Finds a group's stuck payments, failed refunds and open disputes.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::OrderId;
use marquee_services::operations::{Condition, ConditionKind};
use marquee_services::payments::queries::debts::failed_refunds;
use marquee_services::payments::queries::payments::PendingPaymentsQuery;
use marquee_state::partition::Partition;

const STUCK_AFTER_MS: u64 = super::STUCK_AFTER_MINUTES * 60_000;
/// The number of venues that are named for each kind of condition. The others share one condition.
const NAMED_VENUES_MAX: usize = 10;

/// The orders of one group that need attention.
#[derive(Default)]
pub(super) struct OrderSurvey {
    /// One condition for each payment, refund or disputed order.
    pub(super) affected: Vec<Condition>,
    /// Whether disputes may be missing, because the sales index is still being built.
    pub(super) is_indexing: bool,
}

impl OrderSurvey {
    pub(super) fn refresh(&mut self, replica: &Replica, state: &Snapshot) -> Result<(), Failure> {
        let mut affected = Vec::new();
        let mut add = |kind: ConditionKind, order: OrderId, since_ms: u64| {
            if is_owned(replica, order.partition()) {
                let venue = Some(order.partition());
                affected.push(Condition {
                    venue,
                    order: Some(order),
                    ..Condition::new(kind, since_ms).with_amount(1)
                });
            }
        };
        let stuck = PendingPaymentsQuery {
            before_ms: replica.now_ms().saturating_sub(STUCK_AFTER_MS),
            limit: usize::MAX,
        };
        for payment in stuck.read(replica, state)? {
            add(ConditionKind::PaymentsStuck, payment.order, payment.since_ms);
        }
        for debt in failed_refunds(replica)? {
            add(ConditionKind::RefundsFailed, debt.order, debt.since_ms);
        }
        let mut venues: Vec<u32> =
            replica.catalog_cache().read().venues_all().map(|venue| venue.id.partition()).collect();
        venues.retain(|venue| is_owned(replica, *venue));
        let index = state.sales_index()?;
        for dispute in index.open_disputes(&venues, None)? {
            add(ConditionKind::DisputesOpen, dispute.order, dispute.since_ms);
        }
        self.is_indexing = !venues.is_empty() && !index.covers(&venues)?;
        self.affected = affected;
        Ok(())
    }
}

fn is_owned(replica: &Replica, venue: u32) -> bool {
    replica.context().owning_group(Partition::Venue(venue), replica.id()) == replica.id()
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
            ..Condition::new(ConditionKind::RefundsFailed, since_ms).with_amount(1)
        };
        let orders = (1..=13).map(|venue| order(venue, 100 + u64::from(venue))).chain([order(2, 50)]);
        let summaries = summarize_by_venue(orders.collect());
        assert_eq!(summaries.len(), NAMED_VENUES_MAX + 1);
        assert_eq!(summaries[0], Condition { amount: 2, ..order(2, 50) });
        assert_eq!(
            summaries[NAMED_VENUES_MAX],
            Condition::new(ConditionKind::RefundsFailed, 111).with_amount(3)
        );
    }
}
