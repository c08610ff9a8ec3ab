//! Webhook queries, answered by the leader of the account's shard.

use marquee_cluster::queries::{ConfinedAccess, ReadQuery};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::AccountId;
use marquee_state::webhooks::{Endpoint, EndpointSupplement, WebhookEventTypes};
use serde::{Deserialize, Serialize};

/// Fetches the event types that any of an account's webhook endpoints subscribes to.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SubscribedEventsQuery(pub AccountId);

remote_query!(KindsWanted(SubscribedEventsQuery) -> KindsWanted);

impl ReadQuery for SubscribedEventsQuery {
    type Answer = WebhookEventTypes;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|_query, _sender| true);

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let endpoints = state.webhooks().endpoints(self.0)?;
        Ok(WebhookEventTypes::from_iter(endpoints.iter().flat_map(|endpoint| endpoint.kinds.iter())))
    }
}

/// Lists an account's webhook endpoints, oldest first, each with the record of its creator.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EndpointCreatorsQuery(pub AccountId);

remote_query!(EndpointCreators(EndpointCreatorsQuery));

impl ReadQuery for EndpointCreatorsQuery {
    type Answer = Vec<(Endpoint, EndpointSupplement)>;

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let webhooks = state.webhooks();
        let endpoints = webhooks.endpoints(self.0)?.into_iter();
        endpoints
            .map(|endpoint| {
                let supplement = webhooks.supplement(self.0, endpoint.id)?;
                Ok((endpoint, supplement))
            })
            .collect()
    }
}
