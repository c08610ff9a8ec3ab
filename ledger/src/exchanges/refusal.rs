//! Reasons for rejecting an exchange.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::refusal::Refusal;

/// The reason why an exchange is rejected. The old tickets stay valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum ExchangeRefusal {
    /// The performance's rules do not let buyers exchange tickets.
    #[error("the organizer does not let buyers exchange tickets")]
    #[stored(since = 12)]
    NotAllowed,
    /// The selection does not have this number of seats.
    #[error("select {}, one for each ticket that is exchanged", crate::plural::counted(.0, "seat", "seats"))]
    #[stored(since = 12)]
    TicketCount(u32),
    /// The new performance has another venue, seller or currency.
    #[error("an exchange must stay within one venue, seller and currency")]
    #[stored(since = 12)]
    OtherPerformance,
    /// A replaced ticket or its money changed after the hold was placed. Start the exchange again.
    #[error("the tickets changed after the exchange was started")]
    #[stored(since = 12)]
    TicketsChanged,
    /// The purchase has [`MAX_ORDERS`](crate::orders::purchase::MAX_ORDERS) orders.
    #[error("the tickets of this purchase have been exchanged too often")]
    #[stored(since = 12)]
    TooManyExchanges,
    /// The new tickets cost more, and the order names no payment method.
    #[error("a payment method is required for the difference")]
    #[stored(since = 12)]
    PaymentRequired,
    /// The hold of an exchange takes no promo code, add-on or donation, and cannot be repriced.
    #[error("an exchange cannot be repriced or take options; start a new exchange for other ticket types")]
    #[stored(since = 12)]
    FixedPrice,
    /// The order belongs to an exchange that this ledger did not see. Importing it could duplicate tickets or credit.
    #[error("the order belongs to an exchange, so it cannot be imported; refund it instead")]
    #[stored(since = 12)]
    NotImportable,
    /// A till has not confirmed the order's card payment yet.
    #[error("the order's card payment is still open at a till")]
    #[stored(since = 12)]
    CardPaymentOpen,
}

impl ExchangeRefusal {
    /// See [`Refusal::code`].
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::NotAllowed => 130,
            Self::TicketCount(_) => 131,
            Self::OtherPerformance => 132,
            Self::TicketsChanged => 133,
            Self::TooManyExchanges => 134,
            Self::PaymentRequired => 135,
            Self::FixedPrice => 136,
            Self::NotImportable => 137,
            Self::CardPaymentOpen => 138,
        }
    }
}

impl From<ExchangeRefusal> for Refusal {
    fn from(refusal: ExchangeRefusal) -> Self {
        Self::Exchange(refusal)
    }
}
