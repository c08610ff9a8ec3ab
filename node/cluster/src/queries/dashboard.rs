//! Queries for the organizer's dashboard. Send them only from feature level 11 on.

use marquee_ledger::debts::DebtKind;
use marquee_ledger::rules::DisputeState;
use marquee_ledger::{AccountId, PerformanceId};
use marquee_state::webhooks::{DeliveryStatus, EndpointStatus};
use serde::{Deserialize, Serialize};

use super::{ReadQuery, distinct_venues};
use crate::replica::{Failure, Replica, Snapshot};

/// The number of a venue's orders with an open balance that [`BalanceCausesQuery`] reads.
const ORDERS_MAX: usize = 200;

/// Counts the admitted ticket holders of each performance.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AdmissionsQuery(pub Vec<PerformanceId>);

impl ReadQuery for AdmissionsQuery {
    type Answer = Vec<u32>;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|performance| performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Vec<u32>, Failure> {
        let ledger = state.ledger()?;
        self.0.iter().map(|id| Ok(ledger.visitors(*id)?.admitted)).collect()
    }
}

/// Finds out why the venue with this number has open balances, from its oldest ones. Only older nodes send it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BalanceCausesQuery(pub u32);

/// The urgent causes of a venue's open balances.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct BalanceCauses {
    /// Whether the gateway rejected a refund that is still owed.
    pub has_failed_refund: bool,
    /// Whether an order with an open balance is disputed.
    pub has_dispute: bool,
}

impl ReadQuery for BalanceCausesQuery {
    type Answer = BalanceCauses;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<BalanceCauses, Failure> {
        let orders = state.ledger()?.open_balances(self.0, None, ORDERS_MAX)?;
        Ok(BalanceCauses {
            has_failed_refund: orders
                .iter()
                .any(|order| order.debts().iter().any(|debt| matches!(debt.kind, DebtKind::Failed))),
            has_dispute: orders.iter().any(|order| matches!(order.dispute_state(), DisputeState::Open)),
        })
    }
}

/// Checks whether one of an owner's webhook endpoints is gone, or is enabled and failed its latest delivery.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HasFailingWebhookQuery(pub AccountId);

impl ReadQuery for HasFailingWebhookQuery {
    type Answer = bool;

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<bool, Failure> {
        for endpoint in state.webhooks().endpoints(self.0)? {
            let is_failing = match endpoint.standing {
                EndpointStatus::Gone(_) => true,
                EndpointStatus::Off => false,
                EndpointStatus::On => {
                    state.webhooks().delivery_log(endpoint.id, None, 1)?.iter().any(|latest| {
                        latest.failures > 0 && !matches!(latest.state, DeliveryStatus::Delivered)
                    })
                }
            };
            if is_failing {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
