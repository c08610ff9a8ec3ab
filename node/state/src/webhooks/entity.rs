//! Endpoints, and what is delivered to them.

use std::fmt;
use std::str::FromStr;

use marquee_ledger::{AccountId, EventId, Money, OrderId, PerformanceId, TicketId};
use marquee_schema::{Level, Stored};
use serde::Deserialize;

/// Text that is no id of this kind.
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
            /// What its text begins with.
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
    /// An endpoint's id, made by who adds it.
    EndpointId "whe_"
}
id! {
    /// What a delivery is known by: a hash of its cause. Two endpoints that hear of the same have the same.
    DeliveryId "whd_"
}

impl DeliveryId {
    /// The id of what is told for a cause.
    #[must_use]
    pub fn of(cause: &[&[u8]]) -> Self {
        let mut hasher = blake3::Hasher::new();
        for part in cause {
            hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
        }
        let mut id = [0; 16];
        hasher.finalize_xof().fill(&mut id);
        Self(u128::from_be_bytes(id))
    }
}

/// What programs hear of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
pub enum Kind {
    /// A booking is paid, or was free: its tickets are valid.
    #[stored(since = 6)]
    BookingPaid,
    /// The payment came when the places were gone: the money goes back.
    #[stored(since = 6)]
    BookingUnfulfilled,
    /// Tickets of a booking were cancelled.
    #[stored(since = 6)]
    BookingCancelled,
    /// Money goes back, and the tickets stay valid.
    #[stored(since = 6)]
    BookingRefunded,
    /// The buyer disputes the payment, or a dispute has ended.
    #[stored(since = 6)]
    BookingDisputed,
    /// A ticket has passed to somebody else.
    #[stored(since = 6)]
    TicketPassed,
    /// A performance was announced.
    #[stored(since = 6)]
    PerformanceScheduled,
    /// A performance is at another time or place, or sold on other terms.
    #[stored(since = 6)]
    PerformanceChanged,
    /// A performance was called off.
    #[stored(since = 6)]
    PerformanceCancelled,
    /// Somebody wants to see whether an endpoint answers. It is told to that one only.
    #[stored(since = 6)]
    Test,
}

impl Kind {
    /// Those that can be chosen.
    pub const ALL: [Self; 9] = [
        Self::BookingPaid,
        Self::BookingUnfulfilled,
        Self::BookingCancelled,
        Self::BookingRefunded,
        Self::BookingDisputed,
        Self::TicketPassed,
        Self::PerformanceScheduled,
        Self::PerformanceChanged,
        Self::PerformanceCancelled,
    ];

    /// The stable word that programs know it by.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::BookingPaid => "booking.paid",
            Self::BookingUnfulfilled => "booking.unfulfilled",
            Self::BookingCancelled => "booking.cancelled",
            Self::BookingRefunded => "booking.refunded",
            Self::BookingDisputed => "booking.disputed",
            Self::TicketPassed => "ticket.passed",
            Self::PerformanceScheduled => "performance.scheduled",
            Self::PerformanceChanged => "performance.changed",
            Self::PerformanceCancelled => "performance.cancelled",
            Self::Test => "test",
        }
    }

    /// The one with this word, of those that can be chosen.
    #[must_use]
    pub fn by_word(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.word() == word)
    }

    /// Its bit in [`Kinds`], which stays.
    const fn bit(self) -> u32 {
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
            Self::Test => 0,
        }
    }
}

/// Some kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 6)]
pub struct Kinds(#[stored(level = level_of_kinds)] u32);

/// The highest feature level among the event kinds in a bit set.
fn level_of_kinds(bits: &u32) -> Level {
    Kinds(*bits).iter().map(|kind| kind.required_level()).max().unwrap_or(Level::FIRST)
}

impl Kinds {
    /// Whether a kind is among them.
    #[must_use]
    pub const fn has(self, kind: Kind) -> bool {
        self.0 & kind.bit() != 0
    }

    /// Whether there are none.
    #[must_use]
    pub const fn are_none(self) -> bool {
        self.0 == 0
    }

    /// Each of them.
    pub fn iter(self) -> impl Iterator<Item = Kind> {
        Kind::ALL.into_iter().filter(move |kind| self.has(*kind))
    }
}

impl FromIterator<Kind> for Kinds {
    fn from_iter<I: IntoIterator<Item = Kind>>(kinds: I) -> Self {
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

/// A program of an organizer's.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 9)]
pub struct Endpoint {
    /// Its id.
    pub id: EndpointId,
    /// Whose it is.
    pub account: AccountId,
    /// Where it is: a URL.
    pub url: String,
    /// What it hears of.
    pub kinds: Kinds,
    /// What signs for it.
    pub secret: Secret,
    /// The secret of before, which signs as well until an instant in milliseconds since 1970.
    pub former: Option<(Secret, u64)>,
    /// When it was added, in milliseconds since 1970.
    pub added_ms: u64,
    /// Whether anything is sent there.
    pub standing: Standing,
    /// How many deliveries are kept for it.
    pub kept: u32,
}

/// Whether anything is sent to an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Standing {
    /// It is.
    #[stored(since = 6)]
    On,
    /// Its organizer switched it off.
    #[stored(since = 6)]
    Off,
    /// It answered at an instant (milliseconds since 1970) that it is gone.
    #[stored(since = 6)]
    Gone(u64),
}

/// Something that happened, as far as a program is told of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 7)]
pub struct Happening {
    /// What.
    pub kind: Kind,
    /// When, in milliseconds since 1970.
    pub at_ms: u64,
    /// Of which event.
    pub event: Option<EventId>,
    /// Of which performance.
    pub performance: Option<PerformanceId>,
    /// Which order.
    pub order: Option<OrderId>,
    /// Which ticket.
    pub ticket: Option<TicketId>,
    /// The money that came, or goes back.
    pub amount: Option<Money>,
}

/// An attempt to deliver something.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 4)]
pub struct Attempt {
    /// When, in milliseconds since 1970.
    pub at_ms: u64,
    /// How long it took, in milliseconds.
    pub took_ms: u32,
    /// The HTTP status of the answer; none if there was no answer.
    pub status: Option<u16>,
    /// What the answer says, or why there was none; some words of it.
    pub said: String,
}

/// Where a delivery stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum State {
    /// It is to be sent, not before this instant in milliseconds since 1970.
    #[stored(since = 6)]
    Waiting(u64),
    /// The program has it.
    #[stored(since = 6)]
    Delivered,
    /// It is not tried any more.
    #[stored(since = 6)]
    GivenUp,
}

/// Something that an endpoint is told.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 9)]
pub struct Delivery {
    /// Its id, the same for each attempt.
    pub id: DeliveryId,
    /// To which endpoint.
    pub endpoint: EndpointId,
    /// Whose that is.
    pub account: AccountId,
    /// What is told.
    pub happening: Happening,
    /// When it was taken in, in milliseconds since 1970.
    pub told_ms: u64,
    /// Since when it is tried, in milliseconds since 1970: later if it was asked for again.
    pub tried_ms: u64,
    /// How many times it was tried in vain since then.
    pub failures: u16,
    /// The last attempts, the first first.
    pub attempts: Vec<Attempt>,
    /// Where it stands.
    pub state: State,
}
