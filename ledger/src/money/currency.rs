//! Money as an integer number of minor units (such as cents) with an ISO 4217 currency. Floating point is
//! never used.

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// An ISO 4217 currency code of three uppercase ASCII characters. This type checks only the format; input
/// validation checks that the currency exists.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Currency([u8; 3]);

impl Currency {
    /// Returns the code, for example `USD`.
    #[must_use]
    pub fn code(&self) -> &str {
        // The bytes are always ASCII, because `from_str` is the only constructor.
        std::str::from_utf8(&self.0).unwrap_or("XXX")
    }

    /// Returns the number of minor units that every computed price is a multiple of. Card payments in these
    /// currencies cannot use the last digit, or for MGA the last two.
    #[must_use]
    pub const fn price_step(self) -> i64 {
        match &self.0 {
            b"BHD" | b"JOD" | b"KWD" | b"OMR" | b"TND" => 10,
            b"MGA" => 100,
            _ => 1,
        }
    }
}

/// Error for text that is not a currency code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a currency code: write three capital letters, such as USD")]
pub struct NotACurrency;

impl FromStr for Currency {
    type Err = NotACurrency;

    fn from_str(text: &str) -> Result<Self, NotACurrency> {
        let code: [u8; 3] = text.as_bytes().try_into().map_err(|_length| NotACurrency)?;
        if code.iter().all(u8::is_ascii_uppercase) { Ok(Self(code)) } else { Err(NotACurrency) }
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}

marquee_schema::scalar!(Currency);

impl Serialize for Currency {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.code())
    }
}

impl<'de> Deserialize<'de> for Currency {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Code;
        impl serde::de::Visitor<'_> for Code {
            type Value = Currency;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an ISO 4217 currency code such as USD")
            }
            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Currency, E> {
                text.parse().map_err(|_code| E::invalid_value(serde::de::Unexpected::Str(text), &self))
            }
        }
        deserializer.deserialize_str(Code)
    }
}

/// An amount of one currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Money {
    /// Amount in minor units: cents for USD, yen for JPY.
    pub amount: i64,
    /// Currency of the amount.
    pub currency: Currency,
}

/// The accounts of an order's double-entry bookkeeping. Debits are positive, and each posting sums to zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
pub enum PostingAccount {
    /// Funds that the payment gateway holds for the seller.
    #[stored(since = 0)]
    Gateway,
    /// Revenue including tax. Credits are negative, so the balance is minus the order's
    /// [live amount](crate::Order::live_amount).
    #[stored(since = 0)]
    Sales,
    /// The part of cancelled tickets' prices retained under the refund policy.
    #[stored(since = 0)]
    Fees,
    /// Refunds granted without cancelling tickets, and write-offs.
    #[stored(since = 0)]
    Goodwill,
    /// Money owed to the buyer: refunds that are granted but not yet paid.
    #[stored(since = 0)]
    Owed,
    /// The unpaid part of an invoice.
    #[stored(since = 9)]
    Receivable,
    /// Money that moved without the gateway or a till: invoice payments, gift cards, and refunds that were paid another way.
    #[stored(since = 9)]
    Bank,
    /// The amount that banks charged back, minus the tickets and refunds that it paid for.
    #[stored(since = 9)]
    Chargebacks,
    /// Credit that the order received from other orders of its purchase. It sums to zero over the purchase.
    #[stored(since = 12)]
    Exchange,
}
