//! Queries for the organizer's dashboard.

use marquee_cluster::queries::{ReadQuery, distinct_venues};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::{AccountId, PerformanceId};
use marquee_state::webhooks::{DeliveryStatus, EndpointStatus};
use serde::{Deserialize, Serialize};

/// Counts the admitted ticket holders of each performance.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AdmissionsQuery(pub Vec<PerformanceId>);

remote_query!(Admissions(AdmissionsQuery) -> Admissions);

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

/// Checks whether one of an owner's webhook endpoints is gone, or is enabled and failed its latest delivery.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HasFailingWebhookQuery(pub AccountId);

remote_query!(HasFailingWebhook(HasFailingWebhookQuery) -> HasFailingWebhook);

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
