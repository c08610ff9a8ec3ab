//! Webhook endpoints and deliveries.

use std::fmt;
use std::str::FromStr;

use marquee_ledger::{AccountId, EventId, Money, OrderId, PerformanceId, TicketId};
use marquee_schema::{Level, Stored};
use serde::Deserialize;

/// The error for an invalid endpoint or delivery id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("is no such id")]
pub struct NotAnId;

macro_rules! id {
    ($(#[$doc:meta])* $name:ident $prefix:literal) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
        #[stored(since = 6)]
        pub struct $name(pub u128);

        impl $name {
            /// The prefix of the id's text form.
            pub const PREFIX: &'static str = $prefix;
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}{:032x}", Self::PREFIX, self.0)
            }
        }

        impl FromStr for $name {
            type Err = NotAnId;

            fn from_str(text: &str) -> Result<Self, NotAnId> {
                let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
                let digits = text.strip_prefix(Self::PREFIX).ok_or(NotAnId)?;
                let digits = Some(digits).filter(|digits| digits.len() == 32 && digits.bytes().all(is_digit));
                u128::from_str_radix(digits.ok_or(NotAnId)?, 16).map(Self).map_err(|_garbage| NotAnId)
            }
        }
    };
}

id! {
    /// An endpoint's id, chosen by the submitter of the command that adds it.
    EndpointId "whe_"
}
id! {
    /// A delivery's id: a hash of the change that triggered it. Deliveries of the same change to different
    /// endpoints share the id.
    DeliveryId "whd_"
}

impl DeliveryId {
    /// Derives the id from `cause`, which identifies the triggering change. The same change always yields the
    /// same id, so duplicates are detected.
    #[must_use]
    pub fn from_cause(cause: &[&[u8]]) -> Self {
        let mut hasher = blake3::Hasher::new();
        for part in cause {
            hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
        }
        let mut id = [0; 16];
        hasher.finalize_xof().fill(&mut id);
        Self(u128::from_be_bytes(id))
    }
}

/// A webhook event type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
pub enum WebhookEventType {
    /// A booking was paid or was free, so its tickets are valid.
    #[stored(since = 6)]
    BookingPaid,
    /// The payment arrived after the seats were gone, and is refunded.
    #[stored(since = 6)]
    BookingUnfulfilled,
    /// Tickets of a booking were cancelled.
    #[stored(since = 6)]
    BookingCancelled,
    /// A refund was issued, and the tickets stay valid.
    #[stored(since = 6)]
    BookingRefunded,
    /// The buyer disputes the payment, or a dispute has ended.
    #[stored(since = 6)]
    BookingDisputed,
    /// A ticket was transferred.
    #[stored(since = 6)]
    TicketPassed,
    /// A performance was announced.
    #[stored(since = 6)]
    PerformanceScheduled,
    /// A performance's time, location or terms of sale changed.
    #[stored(since = 6)]
    PerformanceChanged,
    /// A performance was canceled.
    #[stored(since = 6)]
    PerformanceCancelled,
    /// A test delivery, sent to a single endpoint.
    #[stored(since = 6)]
    Test,
    /// A refund failed at the gateway and is still owed.
    #[stored(since = 9)]
    BookingRefundFailed,
    /// A refund that had failed or waited for a dispute was sent, or an owed refund was paid another way.
    #[stored(since = 9)]
    BookingRefundSent,
    /// A chargeback was reversed, and its tickets are valid again with new codes.
    #[stored(since = 9)]
    BookingReissued,
    /// A booking's tickets replaced those of an earlier booking.
    #[stored(since = 12)]
    BookingExchanged,
    /// An order awaits a bank transfer, or its due date moved.
    #[stored(since = 15)]
    PaymentRequested,
    /// Staff recorded a payment of an invoice or bank transfer.
    #[stored(since = 15)]
    PaymentRecorded,
    /// An order that awaited a bank transfer expired or was withdrawn.
    #[stored(since = 15)]
    BookingExpired,
    /// Staff took back a recorded payment.
    #[stored(since = 20)]
    PaymentReversed,
}

impl WebhookEventType {
    /// The event types that endpoints can subscribe to.
    pub const ALL: [Self; 17] = [
        Self::BookingPaid,
        Self::BookingUnfulfilled,
        Self::BookingCancelled,
        Self::BookingRefunded,
        Self::BookingRefundFailed,
        Self::BookingRefundSent,
        Self::BookingDisputed,
        Self::BookingReissued,
        Self::BookingExchanged,
        Self::TicketPassed,
        Self::PerformanceScheduled,
        Self::PerformanceChanged,
        Self::PerformanceCancelled,
        Self::PaymentRequested,
        Self::PaymentRecorded,
        Self::BookingExpired,
        Self::PaymentReversed,
    ];

    /// Returns the stable name used in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::BookingPaid => "booking.paid",
            Self::BookingUnfulfilled => "booking.unfulfilled",
            Self::BookingCancelled => "booking.cancelled",
            Self::BookingRefunded => "booking.refunded",
            Self::BookingRefundFailed => "booking.refund_failed",
            Self::BookingRefundSent => "booking.refund_sent",
            Self::BookingDisputed => "booking.disputed",
            Self::BookingReissued => "booking.reissued",
            Self::BookingExchanged => "booking.exchanged",
            Self::TicketPassed => "ticket.passed",
            Self::PerformanceScheduled => "performance.scheduled",
            Self::PerformanceChanged => "performance.changed",
            Self::PerformanceCancelled => "performance.cancelled",
            Self::PaymentRequested => "booking.payment_requested",
            Self::PaymentRecorded => "booking.payment_recorded",
            Self::BookingExpired => "booking.expired",
            Self::PaymentReversed => "booking.payment_reversed",
            Self::Test => "test",
        }
    }

    /// Looks up a subscribable event type by name.
    #[must_use]
    pub fn from_name(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == word)
    }

    /// Returns the type's bit in [`WebhookEventTypes`]. The values are stored and must never change.
    pub(super) const fn bit(self) -> u32 {
        match self {
            Self::BookingPaid => 1,
            Self::BookingUnfulfilled => 1 << 1,
            Self::BookingCancelled => 1 << 2,
            Self::BookingRefunded => 1 << 3,
            Self::BookingDisputed => 1 << 4,
            Self::TicketPassed => 1 << 5,
            Self::PerformanceScheduled => 1 << 6,
            Self::PerformanceChanged => 1 << 7,
            Self::PerformanceCancelled => 1 << 8,
            Self::BookingRefundFailed => 1 << 9,
            Self::BookingRefundSent => 1 << 10,
            Self::BookingReissued => 1 << 11,
            Self::BookingExchanged => 1 << 12,
            Self::PaymentRequested => 1 << 13,
            Self::PaymentRecorded => 1 << 14,
            Self::BookingExpired => 1 << 15,
            Self::PaymentReversed => 1 << 16,
            Self::Test => 0,
        }
    }
}

/// A set of webhook event types.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 6)]
pub struct WebhookEventTypes(#[stored(level = level_of_kinds)] pub(super) u32);

/// The highest feature level among the event kinds in a bit set.
fn level_of_kinds(bits: &u32) -> Level {
    WebhookEventTypes(*bits).iter().map(|kind| kind.required_level()).max().unwrap_or(Level::FIRST)
}

impl WebhookEventTypes {
    /// Returns whether the set contains `kind`.
    #[must_use]
    pub const fn has(self, kind: WebhookEventType) -> bool {
        self.0 & kind.bit() != 0
    }

    /// Returns whether the set is empty.
    #[must_use]
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Iterates over the types in the set.
    pub fn iter(self) -> impl Iterator<Item = WebhookEventType> {
        WebhookEventType::ALL.into_iter().filter(move |kind| self.has(*kind))
    }
}

impl FromIterator<WebhookEventType> for WebhookEventTypes {
    fn from_iter<I: IntoIterator<Item = WebhookEventType>>(kinds: I) -> Self {
        Self(kinds.into_iter().fold(0, |kinds, kind| kinds | kind.bit()))
    }
}

/// The key that deliveries are signed with.
#[derive(Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6)]
pub struct Secret(pub [u8; 32]);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(…)")
    }
}

/// An organizer's webhook endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 9)]
pub struct Endpoint {
    /// The unique id of the endpoint.
    pub id: EndpointId,
    /// The account that owns the endpoint.
    pub account: AccountId,
    /// The URL that deliveries are sent to.
    pub url: String,
    /// The subscribed event types.
    pub kinds: WebhookEventTypes,
    /// The signing secret.
    pub secret: Secret,
    /// The previous secret, and the time until which it is also used for signing, in Unix milliseconds.
    pub former: Option<(Secret, u64)>,
    /// The creation time, in Unix milliseconds.
    pub added_ms: u64,
    /// Whether the endpoint is enabled.
    pub standing: EndpointStatus,
    /// The number of stored deliveries.
    pub kept: u32,
}

/// More fields of an [`Endpoint`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 1)]
pub struct EndpointSupplement {
    /// The account or API key that added the endpoint, or `None` if it is unknown.
    pub creator: Option<AccountId>,
    /// The account or API key that last changed the URL.
    #[stored(since = 13)]
    #[serde(default)]
    pub url_changed_by: Option<AccountId>,
    /// The account or API key that last rotated the secret, and so has seen it.
    #[stored(since = 13)]
    #[serde(default)]
    pub rotated_by: Option<AccountId>,
}

/// The status of an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum EndpointStatus {
    /// Enabled.
    #[stored(since = 6)]
    On,
    /// Disabled by the organizer.
    #[stored(since = 6)]
    Off,
    /// Disabled because the endpoint responded with 410 Gone. Holds the time of that response, in Unix
    /// milliseconds.
    #[stored(since = 6)]
    Gone(u64),
}

/// A webhook event: the payload of a delivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 7)]
pub struct WebhookEvent {
    /// The stored event type. Read it with [`WebhookEventType::of`].
    #[serde(deserialize_with = "WebhookEventType::deserialize_stored")]
    pub kind: WebhookEventType,
    /// The time the event occurred, in Unix milliseconds.
    pub at_ms: u64,
    /// The related catalog event.
    pub event: Option<EventId>,
    /// The related performance.
    pub performance: Option<PerformanceId>,
    /// The related order.
    pub order: Option<OrderId>,
    /// The related ticket.
    pub ticket: Option<TicketId>,
    /// The amount paid or refunded.
    pub amount: Option<Money>,
}

/// A delivery attempt.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 4)]
pub struct Attempt {
    /// The time of the attempt, in Unix milliseconds.
    pub at_ms: u64,
    /// The duration, in milliseconds.
    pub took_ms: u32,
    /// The HTTP status; `None` if there was no response.
    pub status: Option<u16>,
    /// The start of the response, or the reason why there was none.
    pub said: String,
}

/// The status of a delivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum DeliveryStatus {
    /// Pending, with the earliest time of the next attempt in Unix milliseconds.
    #[stored(since = 6)]
    Waiting(u64),
    /// The endpoint accepted the delivery.
    #[stored(since = 6)]
    Delivered,
    /// Retries have stopped.
    #[stored(since = 6)]
    GivenUp,
}

/// The delivery of one webhook event to one endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 9)]
pub struct Delivery {
    /// The delivery's id, the same for every attempt.
    pub id: DeliveryId,
    /// The target endpoint.
    pub endpoint: EndpointId,
    /// The account that owns the endpoint.
    pub account: AccountId,
    /// The payload.
    pub happening: WebhookEvent,
    /// The time the delivery was first queued, in Unix milliseconds.
    #[serde(rename = "told_ms")]
    pub queued_ms: u64,
    /// The start of the current series of attempts, in Unix milliseconds. A replay resets it.
    pub tried_ms: u64,
    /// The number of failed attempts in the current series.
    pub failures: u16,
    /// The most recent attempts, oldest first.
    pub attempts: Vec<Attempt>,
    /// The delivery status.
    pub state: DeliveryStatus,
}
