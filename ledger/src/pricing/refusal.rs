//! Reasons for rejecting a basket or a checkout.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::money::currency::Money;
use crate::refusal::Refusal;

/// The reason why a basket cannot be priced or ordered. An existing hold keeps its seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum PricingRefusal {
    /// The performance has no add-on with this key, or the add-on is listed twice.
    #[error("the add-on `{0}` does not exist or is listed twice")]
    #[stored(since = 12)]
    UnknownAddOn(String),
    /// The quantity exceeds the add-on's limit per order or its remaining stock.
    #[error("an order can have at most {max} of the add-on `{key}`")]
    #[stored(since = 12, fields = 2)]
    TooManyAddOns {
        /// Key of the add-on.
        key: String,
        /// Maximum quantity for this order; 0 if the add-on is sold out.
        max: u16,
    },
    /// The performance accepts no donations, or the amount is negative or too high.
    #[error("this donation is not accepted")]
    #[stored(since = 12)]
    InvalidDonation,
    /// The request does not name one ticket type for each seat of the hold.
    #[error("choose one ticket type for each seat, {0} in total")]
    #[stored(since = 12)]
    TicketTypeCount(u32),
    /// The tax changed after the hold was priced. [Reprice](crate::Command::Reprice) the hold and order again.
    #[error("the tax changed after the seats were held")]
    #[stored(since = 12)]
    TaxChanged,
    /// The total that the buyer saw differs from the hold's total, which this variant carries.
    #[error("the total differs from the expected one")]
    #[stored(since = 12)]
    TotalChanged(Money),
    /// The total is above zero but below the gateway's minimum charge, which this variant carries.
    #[error("the total is below the minimum that the gateway can charge")]
    #[stored(since = 12)]
    BelowMinimum(Money),
    /// The question with this key does not exist or needs an answer, or its answer is not allowed.
    #[error("the answer to the question `{0}` is missing or invalid")]
    #[stored(since = 12)]
    InvalidAnswer(String),
    /// The order has a group discount, so the buyer can only cancel all of its tickets.
    #[error("tickets with a group discount can only be canceled together")]
    #[stored(since = 12)]
    PartialGroupReturn,
    /// The order would have too many lines, or too high a total.
    #[error("the order has too many lines or too high a total")]
    #[stored(since = 12)]
    OrderTooLarge,
    /// The hold was repriced too often. The leader returns this without submitting a command.
    #[error("the hold was changed too often")]
    #[stored(since = 12)]
    TooManyChanges,
}

impl PricingRefusal {
    /// See [`Refusal::code`].
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::UnknownAddOn(_) => 110,
            Self::TooManyAddOns { .. } => 111,
            Self::InvalidDonation => 112,
            Self::TicketTypeCount(_) => 113,
            Self::TaxChanged => 114,
            Self::TotalChanged(_) => 115,
            Self::BelowMinimum(_) => 116,
            Self::InvalidAnswer(_) => 117,
            Self::PartialGroupReturn => 118,
            Self::OrderTooLarge => 119,
            Self::TooManyChanges => 109,
        }
    }
}

impl From<PricingRefusal> for Refusal {
    fn from(refusal: PricingRefusal) -> Self {
        Self::Pricing(refusal)
    }
}
