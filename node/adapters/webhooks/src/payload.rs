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
    /// The breakdown of a paid booking's amount.
    #[serde(flatten)]
    pub prices: Option<BookingPrices>,
}

/// The breakdown of a booking's total, in the same form as in the API.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct BookingPrices {
    /// The total without tax.
    pub net: Amount,
    /// The tax in the total.
    pub tax: Amount,
    /// The sums by tax rate.
    pub tax_totals: Vec<PayloadTaxTotal>,
    /// The promo code that was used.
    pub promo_code: Option<String>,
    /// The order lines.
    pub lines: Vec<PayloadLine>,
}

/// One item of a booking.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PayloadLine {
    /// `ticket`, `ticket_fee`, `order_fee`, `add_on` or `donation`.
    pub kind: &'static str,
    /// The name of the fee, add-on or cause, or of a ticket's discount.
    pub name: Option<String>,
    /// The position of the line's ticket in the booking.
    pub ticket_index: Option<usize>,
    /// The add-on's key.
    pub key: Option<String>,
    /// The number of units that the amounts cover.
    pub quantity: u16,
    /// The amount before the discount, including tax.
    pub list_price: Amount,
    /// The discount, including tax.
    pub discount: Amount,
    /// The amount paid, without tax.
    pub net: Amount,
    /// The tax paid.
    pub tax: Amount,
    /// The amount paid.
    pub total: Amount,
    /// The tax rate as a decimal number, or `None` if no tax applies.
    pub tax_rate_percent: Option<String>,
}

/// The sum of the lines that have one tax rate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PayloadTaxTotal {
    /// The tax rate as a decimal number, or `None` if no tax applies.
    pub rate_percent: Option<String>,
    /// The sum without tax.
    pub net: Amount,
    /// The sum of the tax.
    pub tax: Amount,
}

/// An amount of money.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Amount {
    /// The amount in minor units, such as cents.
    pub amount: i64,
    /// ISO 4217 code.
    pub currency: String,
}
