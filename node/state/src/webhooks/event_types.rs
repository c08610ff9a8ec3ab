//! The stored form of the event types about payments.
//!
//! Such an event is stored as a [`Test`](WebhookEventType::Test) that names an order. The last byte of its delivery id
//! is the position of its bit in [`WebhookEventTypes`](super::WebhookEventTypes). A new type is stored as itself.

use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use super::entity::{Delivery, DeliveryId, WebhookEvent, WebhookEventType};

impl WebhookEventType {
    const STORED_AS_TEST: [Self; 4] =
        [Self::PaymentRequested, Self::PaymentRecorded, Self::BookingExpired, Self::PaymentReversed];

    /// Returns the type of a stored event.
    #[must_use]
    pub fn of(id: DeliveryId, event: &WebhookEvent) -> Self {
        if event.kind != Self::Test || event.order.is_none() {
            return event.kind;
        }
        Self::STORED_AS_TEST.into_iter().find(|kind| kind.id_byte() == id.0 & 0xff).unwrap_or(Self::Test)
    }

    /// Returns the delivery id and the `kind` that store an event of this type about an order.
    #[must_use]
    pub fn to_stored(self, id: DeliveryId) -> (DeliveryId, Self) {
        if !Self::STORED_AS_TEST.contains(&self) {
            return (id, self);
        }
        (DeliveryId((id.0 & !0xff) | self.id_byte()), Self::Test)
    }

    /// Rejects the types that are never stored as themselves, because replicas of version 0.1.2 would stop at them.
    pub(super) fn deserialize_stored<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let kind = Self::deserialize(deserializer)?;
        if Self::STORED_AS_TEST.contains(&kind) {
            return Err(D::Error::custom("this event type is stored as a test"));
        }
        Ok(kind)
    }

    fn id_byte(self) -> u128 {
        self.bit().trailing_zeros().into()
    }
}

impl Delivery {
    /// Returns the decoded type of the delivery's event.
    #[must_use]
    pub fn event_type(&self) -> WebhookEventType {
        WebhookEventType::of(self.id, &self.happening)
    }
}
