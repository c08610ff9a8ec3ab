//! A message.

use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use marquee_ledger::change::{Notice, TicketNotice};
use marquee_ledger::order::GatewayAct;
use marquee_ledger::{AccountId, ConversationId, OrderId, PerformanceId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::choices::Topic;
use crate::accounts::{EmailAddress, UserAgent};

/// What a message is known by: the first half is a hash of its recipient's address, the second one of its cause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 4)]
pub struct MessageId(pub u128);

impl MessageId {
    /// The id of what somebody is written for a cause.
    #[must_use]
    pub fn of(to: &EmailAddress, cause: &[&[u8]]) -> Self {
        let mut hasher = blake3::Hasher::new();
        for part in cause {
            hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
        }
        Self(*Self::all_to(to).start() | u128::from(half(&hasher)))
    }

    /// The ids of all that somebody is written.
    pub(super) fn all_to(to: &EmailAddress) -> RangeInclusive<u128> {
        let mut hasher = blake3::Hasher::new();
        hasher.update(to.folded().as_bytes());
        let first = u128::from(half(&hasher)) << 64;
        first..=first | u128::from(u64::MAX)
    }
}

fn half(hasher: &blake3::Hasher) -> u64 {
    let mut half = [0; 8];
    hasher.finalize_xof().fill(&mut half);
    u64::from_be_bytes(half)
}

impl fmt::Display for MessageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "msg_{:032x}", self.0)
    }
}

/// Text that is no message's id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("is no message's id")]
pub struct NotAMessageId;

impl FromStr for MessageId {
    type Err = NotAMessageId;

    fn from_str(text: &str) -> Result<Self, NotAMessageId> {
        let digits = text.strip_prefix("msg_").filter(|digits| digits.len() == 32).ok_or(NotAMessageId)?;
        u128::from_str_radix(digits, 16).map(Self).map_err(|_garbage| NotAMessageId)
    }
}

/// What a message is about.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum About {
    /// Something happened to an order.
    #[stored(since = 4, fields = 2)]
    Order {
        /// Which.
        order: OrderId,
        /// What.
        notice: Notice,
    },
    /// Somebody forgot the password of their account.
    #[stored(since = 4, fields = 2)]
    Password {
        /// Which account.
        account: AccountId,
        /// The number of the password that it has.
        credential: u64,
    },
    /// Somebody looks for the bookings that were made with their address.
    #[stored(since = 4)]
    Bookings,
    /// Something was said in a conversation with support.
    #[stored(since = 5, fields = 2)]
    Conversation {
        /// Which.
        conversation: ConversationId,
        /// The number of what was said: the first is the question itself, which is confirmed.
        line: u16,
    },
    /// A performance is near. Of level 5, as all below.
    #[stored(since = 5)]
    Reminder(Held),
    /// An organizer has something to say to who has tickets.
    #[stored(since = 5, fields = 3)]
    Announcement {
        /// Why somebody is written to.
        held: Held,
        /// What the organizer says.
        text: String,
        /// Where answers go.
        reply_to: EmailAddress,
        /// Whether it is for who bought, also when others have the tickets. Of level 6.
        #[stored(since = 6)]
        #[serde(default)]
        to_buyer: bool,
    },
    /// Dates were announced of what an account follows.
    #[stored(since = 5, fields = 1)]
    News {
        /// Which, by their start; at most [`NEWS_MAX`].
        performances: Vec<PerformanceId>,
    },
    /// A buyer disputes a payment, or their bank has decided: for the organizer. Of level 6.
    #[stored(since = 6, fields = 3)]
    Dispute {
        /// Whose payment.
        order: OrderId,
        /// The gateway's name for the dispute.
        name: String,
        /// How it stands.
        act: GatewayAct,
    },
    /// An account is to prove the address. Of level 6, as all below.
    #[stored(since = 6, fields = 1)]
    Address {
        /// Which account.
        account: AccountId,
    },
    /// An account is to get another address than the one that is written to, or has got it lately.
    #[stored(since = 6, fields = 1)]
    AddressChange {
        /// Which account.
        account: AccountId,
    },
    /// Somebody signed in to an account with a device that is not known for theirs.
    #[stored(since = 6, fields = 1)]
    SignIn {
        /// What they signed in with.
        agent: UserAgent,
    },
    /// Tickets came back to the message's performance, which was sold out.
    #[stored(since = 6)]
    Returned,
    /// Somebody asks for help, and the reader can give it.
    #[stored(since = 6, fields = 2)]
    Question {
        /// In which conversation.
        conversation: ConversationId,
        /// The number of what was said.
        line: u16,
    },
}

/// What messages are counted by of which somebody gets a few a day: none of a kind uses up those of another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Counted {
    /// Ways into an account, and to bookings. Anybody can have them written who knows the address.
    WaysIn,
    /// Questions to support. Anybody can write them in somebody's name.
    Questions,
    /// That an account gets another address.
    AddressChanges,
    /// That somebody signed in.
    SignIns,
    /// That tickets came back.
    Returns,
    /// That tickets are offered. Anybody who has one can offer it.
    Offers,
    /// That somebody has a question, for who can help.
    Helping,
}

/// How many dates one message tells of.
pub const NEWS_MAX: usize = 10;

/// Tickets that somebody has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 2)]
pub struct Held {
    /// Of which order.
    pub order: OrderId,
    /// One that was given to them, by its place in the order; none for who bought.
    pub given: Option<u8>,
}

impl About {
    /// What it is counted by, if somebody gets only a few a day.
    #[must_use]
    pub const fn counted(&self) -> Option<Counted> {
        match self {
            Self::Password { .. } | Self::Bookings | Self::Address { .. } => Some(Counted::WaysIn),
            Self::Conversation { line: 1, .. } => Some(Counted::Questions),
            Self::AddressChange { .. } => Some(Counted::AddressChanges),
            Self::SignIn { .. } => Some(Counted::SignIns),
            Self::Order { notice: Notice::Ticket { what: TicketNotice::Offered, .. }, .. } => {
                Some(Counted::Offers)
            }
            Self::Conversation { .. }
            | Self::Order { .. }
            | Self::Reminder(_)
            | Self::Announcement { .. }
            | Self::News { .. }
            | Self::Dispute { .. } => None,
            Self::Returned => Some(Counted::Returns),
            Self::Question { .. } => Some(Counted::Helping),
        }
    }

    /// Whether somebody waits for it who asked: it is sent also where others came back from.
    #[must_use]
    pub const fn is_awaited(&self) -> bool {
        match self {
            Self::Password { .. }
            | Self::Bookings
            | Self::Conversation { .. }
            | Self::Address { .. }
            | Self::Order {
                notice: Notice::Booked | Notice::Ticket { what: TicketNotice::Accepted, .. },
                ..
            } => true,
            Self::Order { .. }
            | Self::Reminder(_)
            | Self::Announcement { .. }
            | Self::News { .. }
            | Self::Dispute { .. }
            | Self::AddressChange { .. }
            | Self::SignIn { .. }
            | Self::Returned
            | Self::Question { .. } => false,
        }
    }

    /// The order that it is about, if it is about one that its reader has tickets of.
    #[must_use]
    pub const fn order(&self) -> Option<OrderId> {
        match self {
            Self::Order { order, .. } => Some(*order),
            Self::Reminder(held) | Self::Announcement { held, .. } => Some(held.order),
            Self::Password { .. }
            | Self::Bookings
            | Self::Conversation { .. }
            | Self::News { .. }
            | Self::Dispute { .. }
            | Self::Address { .. }
            | Self::AddressChange { .. }
            | Self::SignIn { .. }
            | Self::Returned
            | Self::Question { .. } => None,
        }
    }

    /// What it is about, if it is written only to who wants it.
    #[must_use]
    pub const fn topic(&self) -> Option<Topic> {
        match self {
            Self::Order { .. }
            | Self::Password { .. }
            | Self::Bookings
            | Self::Conversation { .. }
            | Self::Dispute { .. }
            | Self::Address { .. }
            | Self::AddressChange { .. }
            | Self::SignIn { .. }
            | Self::Question { .. } => None,
            Self::Reminder(_) => Some(Topic::Reminders),
            Self::Announcement { .. } => Some(Topic::Announcements),
            Self::News { .. } => Some(Topic::News),
            Self::Returned => Some(Topic::Returns),
        }
    }

    /// Whether groups can keep it that go by the rules of level 5, as far as orders are concerned.
    #[must_use]
    pub const fn is_for_buyers(&self) -> bool {
        !matches!(self, Self::Order { notice: Notice::Declined | Notice::Ticket { .. }, .. })
    }
}

/// A message to be written.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 4, fields = 5)]
pub struct Draft {
    /// Its id.
    pub id: MessageId,
    /// To whom.
    pub to: EmailAddress,
    /// The account that it concerns, if they have one: it goes with that.
    pub account: Option<AccountId>,
    /// In which language, as a BCP 47 tag.
    pub language: String,
    /// What it is about.
    pub about: About,
    /// The performance that it is about, for who lists messages. Of level 5.
    #[stored(since = 5)]
    #[serde(default)]
    pub performance: Option<PerformanceId>,
}

/// Where a message stands.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum State {
    /// It is to be sent.
    #[stored(since = 4, fields = 2)]
    Waiting {
        /// Not before this instant, in milliseconds since 1970.
        next_ms: u64,
        /// Why it was not sent the last time; empty before the first.
        because: String,
    },
    /// A mail server has taken it.
    #[stored(since = 4, fields = 1)]
    Sent {
        /// When, in milliseconds since 1970.
        at_ms: u64,
    },
    /// It will not be sent.
    #[stored(since = 4, fields = 2)]
    GivenUp {
        /// When that was known, in milliseconds since 1970.
        at_ms: u64,
        /// Why.
        because: String,
    },
    /// It is not sent: its reader chose not to be written about this. Of level 5.
    #[stored(since = 5, fields = 1)]
    Unwanted {
        /// When that was known, in milliseconds since 1970.
        at_ms: u64,
    },
    /// It came back: nobody has read it. Of level 6.
    #[stored(since = 6, fields = 3)]
    Bounced {
        /// When that was known, in milliseconds since 1970.
        at_ms: u64,
        /// Why.
        because: String,
        /// Whether others would come back as well.
        is_lasting: bool,
    },
}

/// A message with what became of it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 4, fields = 4)]
pub struct Message {
    /// What it is.
    pub draft: Draft,
    /// When it was written, in milliseconds since 1970.
    pub written_ms: u64,
    /// How many times it was tried in vain.
    pub failures: u16,
    /// Where it stands.
    pub state: State,
}
