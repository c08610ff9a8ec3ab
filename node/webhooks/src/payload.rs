//! The JSON payload of a webhook.

use jiff::Timestamp;
use serde::Serialize;

/// A webhook event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct WebhookPayload {
    /// The event's id, which stays the same across retries.
    #[serde(skip)]
    pub id: String,
    /// The event type, a stable identifier.
    pub r#type: &'static str,
    /// The time of the event.
    pub timestamp: Timestamp,
    /// The objects that the event concerns.
    pub data: PayloadData,
}

/// The objects that a webhook event concerns, as ids to look up in the API.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct PayloadData {
    /// The id of the catalog event.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event_id: Option<String>,
    /// The id of the performance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub performance_id: Option<String>,
    /// The id of the booking.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub booking_id: Option<String>,
    /// The human-readable booking number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub booking_number: Option<String>,
    /// The id of the ticket.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ticket_id: Option<String>,
    /// The amount paid or refunded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub amount: Option<Amount>,
}

/// An amount of money.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Amount {
    /// The amount in minor units, such as cents.
    pub amount: i64,
    /// ISO 4217 code.
    pub currency: String,
}
