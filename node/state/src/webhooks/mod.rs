//! Webhooks, which notify organizers' systems of changes to their bookings and performances.
//!
//! An organizer registers [endpoints](Endpoint). Each has a URL, the event types it subscribes to, and a
//! signing secret that lets the receiver authenticate deliveries. Endpoints are stored in the shard of the
//! organizer's account.
//!
//! A change in a venue's group adds a task to that group's outbox in the same commit. The outbox forwards it
//! here, and each subscribed endpoint gets a [`Delivery`]. Its id is derived from the cause, so forwarding it
//! twice creates only one. The shard's leader sends pending deliveries and records the responses. Failed
//! deliveries are retried for three days, and interrupted ones are resent with the same id. Delivery is
//! therefore at least once, and receivers can deduplicate by id.
//!
//! An endpoint that responds with 410 Gone is disabled. New deliveries then wait until it is re-enabled or
//! they expire.
//!
//! A delivery identifies the affected objects but does not carry their state. Receivers fetch that from the
//! API, so late or reordered deliveries are harmless.
//!
//! Reading order: [`entity`], [`command`], `component` with its `tables`.
//!
//! **Architecture invariant**: this module does not deal with HTTP or the payload format.

pub mod command;
mod component;
pub mod entity;
mod event_types;
mod tables;
#[cfg(test)]
mod tests;

pub use command::{AttemptResult, Change, Command, Outcome, Refusal, ReplayProgress};
pub use component::Webhooks;
pub use entity::{
    Attempt, Delivery, DeliveryId, DeliveryStatus, Endpoint, EndpointId, EndpointStatus, EndpointSupplement,
    Secret, WebhookEvent, WebhookEventType, WebhookEventTypes,
};
pub use tables::{DeliveryCursor, Snapshot};
