//! Money: an integer of minor units (cents) with its ISO 4217 currency. Never a float.

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// An ISO 4217 code: three capital letters. Whether the code is in use is checked where it enters the system.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Currency([u8; 3]);

impl Currency {
    /// The code, for example `USD`.
    #[must_use]
    pub fn code(&self) -> &str {
        // The bytes are ASCII letters: `from_str` is the only way to make one.
        std::str::from_utf8(&self.0).unwrap_or("XXX")
    }
}

/// Text that is not a currency code.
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
    /// Minor units: cents for USD, yen for JPY.
    pub amount: i64,
    /// The currency.
    pub currency: Currency,
}

/// The accounts between which an order's money moves. A posting's amounts sum to zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
pub enum Account {
    /// What the payment gateway holds for us (debit positive).
    #[stored(since = 0)]
    Gateway,
    /// What tickets were sold for: minus the price of the live tickets of a paid order.
    #[stored(since = 0)]
    Sales,
    /// What was kept of a cancelled ticket's price under the refund policy.
    #[stored(since = 0)]
    Fees,
    /// What was given back while the ticket stays valid, less what could not be given back because a refund failed.
    #[stored(since = 0)]
    Goodwill,
    /// What is owed to the buyer: requested and not settled refunds.
    #[stored(since = 0)]
    Owed,
}
