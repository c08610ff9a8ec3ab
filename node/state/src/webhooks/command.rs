//! Webhook commands and their results.

use marquee_ledger::AccountId;
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{
    Attempt, DeliveryId, DeliveryStatus, Endpoint, EndpointId, Secret, WebhookEvent, WebhookEventTypes,
};
use super::tables::DeliveryCursor;

/// The maximum number of endpoints per account.
pub(crate) const ENDPOINTS_MAX: usize = 10;
/// The maximum length of an endpoint URL, in bytes.
pub const URL_BYTES_MAX: usize = 500;
/// The maximum number of deliveries that one command queues, settles or replays.
pub const DELIVERY_BATCH_MAX: usize = 1_000;
/// The maximum number of deliveries that one step of an endpoint's removal deletes.
pub const REMOVAL_BATCH_MAX: u32 = 250;
/// The number of deliveries kept per endpoint. The oldest are deleted first.
pub(crate) const RETAINED_DELIVERIES_MAX: u32 = 50_000;
/// The number of attempts kept per delivery.
pub(crate) const RETAINED_ATTEMPTS_MAX: usize = 8;
/// The maximum stored length of a response, in bytes.
pub const RESPONSE_BYTES_MAX: usize = 300;

/// A webhook command. All are safe to retry.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Adds an endpoint, unless one with this id already exists.
    #[stored(since = 6, fields = 5)]
    Add {
        /// The account that owns the endpoint.
        account: AccountId,
        /// The endpoint's id, chosen by the submitter.
        id: EndpointId,
        /// The URL, at most [`URL_BYTES_MAX`] bytes.
        url: String,
        /// The event types to subscribe to.
        kinds: WebhookEventTypes,
        /// The signing secret.
        secret: Secret,
    },
    /// Updates an endpoint. Fields that are `None` stay unchanged.
    #[stored(since = 6, fields = 5)]
    Change {
        /// The account that owns the endpoint.
        account: AccountId,
        /// The endpoint to update.
        id: EndpointId,
        /// The new URL.
        url: Option<String>,
        /// The new event types.
        kinds: Option<WebhookEventTypes>,
        /// Enables or disables the endpoint.
        is_on: Option<bool>,
    },
    /// Rotates an endpoint's secret. For one day, deliveries are also signed with the previous one.
    #[stored(since = 6, fields = 3)]
    Roll {
        /// The account that owns the endpoint.
        account: AccountId,
        /// The endpoint to update.
        id: EndpointId,
        /// The new signing secret.
        secret: Secret,
    },
    /// Deletes an endpoint and its deliveries.
    #[stored(since = 6, fields = 2)]
    Remove {
        /// The account that owns the endpoint.
        account: AccountId,
        /// The endpoint to delete.
        id: EndpointId,
    },
    /// Deletes all endpoints of an account.
    #[stored(since = 6, fields = 1)]
    Forget {
        /// The account that owns the endpoints.
        account: AccountId,
    },
    /// Queues deliveries for an account's subscribed endpoints. Existing deliveries are left unchanged.
    #[stored(since = 6, fields = 2)]
    #[serde(rename = "Tell")]
    Notify {
        /// The account that owns the endpoints.
        account: AccountId,
        /// The delivery ids and payloads, at most [`DELIVERY_BATCH_MAX`].
        #[serde(rename = "told")]
        deliveries: Vec<(DeliveryId, WebhookEvent)>,
    },
    /// Queues a test delivery for a single endpoint.
    #[stored(since = 6, fields = 3)]
    Try {
        /// The account that owns the endpoint.
        account: AccountId,
        /// The endpoint to test.
        id: EndpointId,
        /// The delivery id and payload.
        #[serde(rename = "told")]
        deliveries: (DeliveryId, WebhookEvent),
    },
    /// Resends a delivery.
    #[stored(since = 6, fields = 3)]
    Replay {
        /// The account that owns the endpoint.
        account: AccountId,
        /// The target endpoint.
        id: EndpointId,
        /// The delivery to resend.
        delivery: DeliveryId,
    },
    /// Resends the next batch of deliveries after a cursor in the endpoint's delivery log.
    #[stored(since = 6, fields = 3)]
    ReplayAfter {
        /// The account that owns the endpoint.
        account: AccountId,
        /// The target endpoint.
        id: EndpointId,
        /// The cursor, exclusive.
        after: DeliveryCursor,
    },
    /// Records the results of delivery attempts.
    #[stored(since = 6, fields = 2)]
    Settle {
        /// The shard of the endpoints.
        shard: u32,
        /// The results, at most [`DELIVERY_BATCH_MAX`].
        results: Vec<AttemptResult>,
    },
    /// Records who adds an endpoint, changes its URL or rotates its secret.
    #[stored(since = 13, fields = 2, prefixed)]
    WithCreator {
        /// A [`Command::Add`], [`Command::Change`] or [`Command::Roll`].
        #[serde(deserialize_with = "marquee_schema::unnested")]
        command: Box<Self>,
        /// The acting account or API key.
        creator: AccountId,
    },
    /// Disables an endpoint and deletes its oldest deliveries, up to
    /// [`REMOVAL_BATCH_MAX`], so that removing it takes little work.
    #[stored(since = 16, fields = 2, prefixed)]
    PrepareRemoval {
        /// The endpoint's owner.
        account: AccountId,
        /// The endpoint that is about to be removed.
        id: EndpointId,
    },
}

/// The result of a delivery attempt.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 7)]
pub struct AttemptResult {
    /// The account that owns the endpoint.
    pub account: AccountId,
    /// The target endpoint.
    pub endpoint: EndpointId,
    /// The attempted delivery.
    pub delivery: DeliveryId,
    /// The delivery's `tried_ms` at the time of the attempt, to detect a replay in the meantime.
    pub tried_ms: u64,
    /// The details of the attempt.
    pub attempt: Attempt,
    /// The delivery's new status.
    pub state: DeliveryStatus,
    /// Whether the endpoint responded with 410 Gone.
    pub is_gone: bool,
}

impl Command {
    /// Returns the shard that the command targets.
    #[must_use]
    pub fn shard(&self) -> u32 {
        match self {
            Self::Add { account, .. }
            | Self::Change { account, .. }
            | Self::Roll { account, .. }
            | Self::Remove { account, .. }
            | Self::Forget { account }
            | Self::Notify { account, .. }
            | Self::Try { account, .. }
            | Self::Replay { account, .. }
            | Self::ReplayAfter { account, .. }
            | Self::PrepareRemoval { account, .. } => account.partition(),
            Self::WithCreator { command, .. } => command.shard(),
            Self::Settle { shard, .. } => *shard,
        }
    }
}

/// The result of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// The endpoint's current state.
    #[stored(since = 6)]
    Endpoint(Box<Endpoint>),
    /// Deliveries were queued for resending.
    #[stored(since = 6)]
    Replayed(ReplayProgress),
    /// The change was recorded.
    #[stored(since = 6)]
    Noted,
}

/// The result of replaying a batch of deliveries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 2)]
pub struct ReplayProgress {
    /// The number of deliveries queued.
    pub count: u32,
    /// The cursor for the next batch, if there may be more.
    pub next: Option<DeliveryCursor>,
}

/// The reason why a command was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The endpoint does not exist.
    #[error("there is no such endpoint")]
    #[stored(since = 6)]
    UnknownEndpoint,
    /// The delivery does not exist or has expired.
    #[error("there is no such delivery; they are kept for 30 days")]
    #[stored(since = 6)]
    UnknownDelivery,
    /// The account has reached its limit of endpoints.
    #[error("at most {ENDPOINTS_MAX} endpoints")]
    #[stored(since = 6)]
    TooManyEndpoints,
    /// The URL is too long, or the command has too many items.
    #[error("a URL can have at most {URL_BYTES_MAX} bytes, and a request at most {DELIVERY_BATCH_MAX} items")]
    #[stored(since = 6)]
    TooMuch,
    /// A creator was given for a command that creates nothing.
    #[error("only a new endpoint can have a creator")]
    #[stored(since = 13, prefixed)]
    UnexpectedCreator,
}

/// A change notification for the delivery worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// A delivery was queued, or may have become sendable.
    Waiting,
}
