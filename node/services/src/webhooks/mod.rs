//! The webhook endpoints at which organizers receive notifications about their events, and the delivery to them.
//!
//! Webhook events originate in the [outbox](crate::outbox) of each venue's group. [`delivery`] sends them
//! from the leader of the group that owns the organizer's account.

pub mod delivery;
mod forwarding;
mod prices;
pub mod queries;
pub mod use_cases;

use marquee_cluster::load::pacing::{Lane, SLICE_COST};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, FatalError};
use marquee_state::keys::random_bytes;
use marquee_state::partition::Partition;
use marquee_state::webhooks::command::REMOVAL_BATCH_MAX;
use marquee_state::webhooks::{
    Command, Delivery, DeliveryCursor, DeliveryId, Endpoint, EndpointId, Outcome, Refusal, ReplayProgress,
    Secret, WebhookEvent, WebhookEventType, WebhookEventTypes,
};
use queries::EndpointCreatorsQuery;

/// The reason a webhook operation failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The request was rejected.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The group failed or did not respond.
    #[error(transparent)]
    Replica(#[from] Failure),
}

/// Changes to an endpoint. A `None` field is left unchanged.
#[derive(Debug, Clone, Default)]
pub struct EndpointPatch {
    /// The endpoint's URL.
    pub url: Option<String>,
    /// The subscribed event types.
    pub kinds: Option<WebhookEventTypes>,
    /// Whether the endpoint is enabled.
    pub is_on: Option<bool>,
}

/// An account's webhook endpoints, accessed on the leader of its shard.
#[derive(Clone, Copy)]
pub struct WebhookEndpoints<'r> {
    replica: &'r Replica,
    account: AccountId,
}

impl<'r> WebhookEndpoints<'r> {
    /// Returns a handle to the endpoints of `account`.
    #[must_use]
    pub const fn for_account(replica: &'r Replica, account: AccountId) -> Self {
        Self { replica, account }
    }

    /// Returns all endpoints, oldest first.
    ///
    /// # Errors
    /// If storage fails.
    pub fn list(self) -> Result<Vec<Endpoint>, Error> {
        let state = self.replica.snapshot()?;
        Ok(state.webhooks().endpoints(self.account).map_err(Failure::from)?)
    }

    /// Returns one endpoint.
    ///
    /// # Errors
    /// [`Refusal::UnknownEndpoint`].
    pub fn find(self, id: EndpointId) -> Result<Endpoint, Error> {
        let state = self.replica.snapshot()?;
        let found = state.webhooks().endpoint(self.account, id).map_err(Failure::from)?;
        found.ok_or_else(|| Refusal::UnknownEndpoint.into())
    }

    /// Returns up to `limit` of an endpoint's deliveries before the cursor `before`, newest first.
    ///
    /// # Errors
    /// [`Refusal::UnknownEndpoint`].
    pub fn delivery_log(
        self,
        id: EndpointId,
        before: Option<DeliveryCursor>,
        limit: usize,
    ) -> Result<Vec<Delivery>, Error> {
        self.find(id)?;
        let state = self.replica.snapshot()?;
        Ok(state.webhooks().delivery_log(id, before, limit).map_err(Failure::from)?)
    }

    /// Adds an endpoint. A retry with the same id returns the existing endpoint with its original secret.
    ///
    /// # Errors
    /// [`Refusal::TooManyEndpoints`].
    pub async fn add(
        self,
        id: EndpointId,
        url: String,
        kinds: WebhookEventTypes,
        secret: Secret,
    ) -> Result<Endpoint, Error> {
        let added = self.submit(Command::Add { account: self.account, id, url, kinds, secret }).await?;
        let endpoint = extract_endpoint(added)?;
        tracing::info!(account = %self.account, endpoint = %id, "webhook endpoint added");
        Ok(endpoint)
    }

    /// Changes an endpoint.
    ///
    /// # Errors
    /// [`Refusal::UnknownEndpoint`].
    pub async fn change(self, id: EndpointId, changes: EndpointPatch) -> Result<Endpoint, Error> {
        let EndpointPatch { url, kinds, is_on } = changes;
        extract_endpoint(self.submit(Command::Change { account: self.account, id, url, kinds, is_on }).await?)
    }

    /// Rotates an endpoint's signing secret.
    ///
    /// # Errors
    /// [`Refusal::UnknownEndpoint`].
    pub async fn rotate_secret(self, id: EndpointId, secret: Secret) -> Result<Endpoint, Error> {
        extract_endpoint(self.submit(Command::Roll { account: self.account, id, secret }).await?)
    }

    /// Removes an endpoint and its delivery log.
    ///
    /// # Errors
    /// If the group does not respond.
    pub async fn remove(self, id: EndpointId) -> Result<(), Error> {
        prepare_removal(self.replica, self.account, Some(id)).await?;
        self.submit(Command::Remove { account: self.account, id }).await.map(drop)
    }

    /// Queues a test event for an endpoint and returns the delivery's id.
    ///
    /// # Errors
    /// [`Refusal::UnknownEndpoint`].
    #[compile_once]
    pub async fn send_test_event(self, id: EndpointId) -> Result<DeliveryId, Error> {
        let delivery = DeliveryId(u128::from_be_bytes(random_bytes()));
        let at_ms = self.replica.now_ms();
        let happening = WebhookEvent {
            kind: WebhookEventType::Test,
            at_ms,
            event: None,
            performance: None,
            order: None,
            ticket: None,
            amount: None,
        };
        self.submit(Command::Try { account: self.account, id, deliveries: (delivery, happening) }).await?;
        Ok(delivery)
    }

    /// Queues a delivery again.
    ///
    /// # Errors
    /// [`Refusal::UnknownEndpoint`] and [`Refusal::UnknownDelivery`].
    pub async fn replay(self, id: EndpointId, delivery: DeliveryId) -> Result<(), Error> {
        self.submit(Command::Replay { account: self.account, id, delivery }).await.map(drop)
    }

    /// Queues again all deliveries created since `since_ms` (Unix milliseconds), and returns their number.
    ///
    /// # Errors
    /// [`Refusal::UnknownEndpoint`].
    #[compile_once]
    pub async fn replay_since(self, id: EndpointId, since_ms: u64) -> Result<u32, Error> {
        let mut count = 0;
        let mut after = (since_ms.saturating_sub(1), DeliveryId(u128::MAX));
        loop {
            self.replica.context().pacer.admit(Lane::Commands, 4 * SLICE_COST).await;
            let command = Command::ReplayAfter { account: self.account, id, after };
            let Outcome::Replayed(ReplayProgress { count: some, next }) = self.submit(command).await? else {
                return Err(unexpected_outcome());
            };
            count += some;
            match next {
                Some(next) => after = next,
                None => return Ok(count),
            }
        }
    }

    async fn submit(self, command: Command) -> Result<Outcome, Error> {
        Ok(self.replica.submit_webhooks(command).await??)
    }
}

/// Deletes the long delivery logs of an account's endpoints, or `only` of one, in steps. If it is interrupted, the
/// endpoint stays disabled.
#[compile_once]
async fn prepare_removal(
    replica: &Replica,
    account: AccountId,
    only: Option<EndpointId>,
) -> Result<(), Failure> {
    let shard = Partition::Shard(account.partition());
    let mut endpoints = replica.query_nearest(shard, EndpointCreatorsQuery(account)).await?;
    endpoints.retain(|(endpoint, _creator)| only.is_none_or(|id| id == endpoint.id));
    for (endpoint, _creator) in endpoints {
        for _step in 0..endpoint.kept / REMOVAL_BATCH_MAX {
            replica.context().pacer.admit(Lane::Commands, SLICE_COST).await;
            let step = Command::PrepareRemoval { account, id: endpoint.id };
            match replica.submit(None, step).await {
                Ok(Ok(_outcome)) => {}
                // The endpoint is gone already.
                Ok(Err(_)) => break,
                Err(failure) => return Err(failure),
            }
        }
    }
    Ok(())
}

fn extract_endpoint(outcome: Outcome) -> Result<Endpoint, Error> {
    if let Outcome::Endpoint(endpoint) = outcome { Ok(*endpoint) } else { Err(unexpected_outcome()) }
}

fn unexpected_outcome() -> Error {
    let what = "a webhook command returned an unexpected outcome".to_owned();
    Error::Replica(Failure::Broken(FatalError::Contradiction { what }))
}

/// Deletes all of an account's endpoints.
///
/// # Errors
/// If the group does not respond.
pub async fn delete_account_endpoints(replica: &Replica, account: AccountId) -> Result<(), Failure> {
    prepare_removal(replica, account, None).await?;
    match replica.submit_webhooks(Command::Forget { account }).await {
        Ok(Ok(_forgotten)) => Ok(()),
        Ok(Err(refusal)) => Err(Failure::Broken(FatalError::Contradiction { what: refusal.to_string() })),
        Err(failure) => Err(failure),
    }
}
