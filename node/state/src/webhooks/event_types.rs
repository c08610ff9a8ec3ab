//! The event types that the exhaustive [`WebhookEventType`] lacks.
//!
//! Such an event is stored as a [`Test`](WebhookEventType::Test) that names an order. The last byte of its delivery id
//! is the position of its bit in [`WebhookEventTypes`].

use marquee_schema::{Level, Stored as _};

use super::entity::{Delivery, DeliveryId, WebhookEvent, WebhookEventType, WebhookEventTypes};
use crate::levels;

/// Any webhook event type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExtendedEventType {
    /// A type from below feature level 15.
    Base(WebhookEventType),
    /// An order awaits a bank transfer, or its due date moved.
    PaymentRequested,
    /// Staff recorded a payment of an invoice or bank transfer.
    PaymentRecorded,
    /// An order that awaited a bank transfer expired or was withdrawn.
    BookingExpired,
    /// Staff took back a recorded payment.
    PaymentReversed,
}

impl ExtendedEventType {
    const ADDED: [Self; 4] =
        [Self::PaymentRequested, Self::PaymentRecorded, Self::BookingExpired, Self::PaymentReversed];

    /// Returns the types that endpoints can subscribe to.
    pub fn all() -> impl Iterator<Item = Self> {
        WebhookEventType::ALL.into_iter().map(Self::Base).chain(Self::ADDED)
    }

    /// See [`WebhookEventType::available_at`].
    pub fn available_at(level: Level) -> impl Iterator<Item = Self> {
        let added = Self::ADDED.into_iter().filter(move |kind| kind.level() <= level);
        WebhookEventType::available_at(level).map(Self::Base).chain(added)
    }

    /// Returns the type of a stored event.
    #[must_use]
    pub fn of(id: DeliveryId, event: &WebhookEvent) -> Self {
        let is_added = event.kind == WebhookEventType::Test && event.order.is_some();
        let added = Self::ADDED.into_iter().find(|kind| is_added && kind.id_byte() == id.0 & 0xff);
        added.unwrap_or(Self::Base(event.kind))
    }

    /// Returns the delivery id and the `kind` that store an event of this type about an order.
    #[must_use]
    pub fn to_stored(self, id: DeliveryId) -> (DeliveryId, WebhookEventType) {
        if let Self::Base(kind) = self {
            return (id, kind);
        }
        (DeliveryId((id.0 & !0xff) | self.id_byte()), WebhookEventType::Test)
    }

    /// Returns the stable name used in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Base(kind) => kind.as_str(),
            Self::PaymentRequested => "booking.payment_requested",
            Self::PaymentRecorded => "booking.payment_recorded",
            Self::BookingExpired => "booking.expired",
            Self::PaymentReversed => "booking.payment_reversed",
        }
    }

    pub(super) fn level(self) -> Level {
        match self {
            Self::Base(kind) => kind.required_level(),
            Self::PaymentRequested | Self::PaymentRecorded | Self::BookingExpired => levels::TRANSACTIONS,
            Self::PaymentReversed => marquee_ledger::levels::PURCHASE_CORRECTIONS,
        }
    }

    /// The values are stored and must never change.
    const fn bit(self) -> u32 {
        match self {
            Self::Base(kind) => kind.bit(),
            Self::PaymentRequested => 1 << 13,
            Self::PaymentRecorded => 1 << 14,
            Self::BookingExpired => 1 << 15,
            Self::PaymentReversed => 1 << 16,
        }
    }

    fn id_byte(self) -> u128 {
        self.bit().trailing_zeros().into()
    }
}

impl Delivery {
    /// Returns the decoded type of the delivery's event.
    #[must_use]
    pub fn event_type(&self) -> ExtendedEventType {
        ExtendedEventType::of(self.id, &self.happening)
    }
}

impl WebhookEventTypes {
    /// Returns the set of these types.
    #[must_use]
    pub fn from_extended(kinds: impl IntoIterator<Item = ExtendedEventType>) -> Self {
        Self(kinds.into_iter().fold(0, |bits, kind| bits | kind.bit()))
    }

    /// Like [`has`](Self::has), for any type.
    #[must_use]
    pub const fn contains(self, kind: ExtendedEventType) -> bool {
        self.0 & kind.bit() != 0
    }

    /// Like [`iter`](Self::iter), for all types.
    pub fn iter_extended(self) -> impl Iterator<Item = ExtendedEventType> {
        ExtendedEventType::all().filter(move |kind| self.contains(*kind))
    }
}
