//! What an account wants beside e-mail: which kinds of notifications reach its phone, and further reminders.

use std::collections::BTreeSet;

use marquee_ledger::change::{Notice, TicketNotice};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::About;

/// All of it is off until it is chosen.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct Preferences {
    /// What goes to the phone, and how.
    pub wanted: BTreeSet<(Channel, Kind)>,
    /// Reminders beside the one that the organizer chose.
    pub reminders: BTreeSet<Lead>,
    /// The language of short messages, as a BCP 47 tag.
    pub language: String,
}

/// How a short message reaches a phone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum Channel {
    /// To the number that the account has proved.
    #[stored(since = 6)]
    Sms,
    /// To the devices on which the account uses the operator's app.
    #[stored(since = 6)]
    Push,
}

impl Channel {
    /// In the order of the pages.
    pub const ALL: [Self; 2] = [Self::Sms, Self::Push];

    /// The word for it in forms and the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sms => "sms",
            Self::Push => "push",
        }
    }
}

/// A kind of notification that can go to a phone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum Kind {
    /// A date was moved or called off, tickets were cancelled, or a payment came too late.
    #[stored(since = 6)]
    Changes,
    /// Tickets were bought or accepted, or money goes back.
    #[stored(since = 6)]
    Bookings,
    /// A performance is near.
    #[stored(since = 6)]
    Reminders,
    /// An organizer writes to ticket holders.
    #[stored(since = 6)]
    Announcements,
    /// Tickets came back to a sold-out date.
    #[stored(since = 6)]
    Returns,
    /// Dates of what the account follows.
    #[stored(since = 6)]
    News,
    /// Support has answered.
    #[stored(since = 6)]
    Support,
}

impl Kind {
    /// In the order of the pages.
    pub const ALL: [Self; 7] = [
        Self::Changes,
        Self::Bookings,
        Self::Reminders,
        Self::Announcements,
        Self::Returns,
        Self::News,
        Self::Support,
    ];

    /// The word for it in forms and the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Changes => "changes",
            Self::Bookings => "bookings",
            Self::Reminders => "reminders",
            Self::Announcements => "announcements",
            Self::Returns => "returns",
            Self::News => "news",
            Self::Support => "support",
        }
    }

    /// None for what a stranger can cause, what needs the link in its letter, and what concerns staff.
    #[must_use]
    pub const fn of(about: &About) -> Option<Self> {
        match about {
            About::Order { notice, .. } => match notice {
                Notice::Booked
                | Notice::Refunded { .. }
                | Notice::Ticket { what: TicketNotice::Accepted, .. } => Some(Self::Bookings),
                Notice::Unfulfilled
                | Notice::Cancelled { .. }
                | Notice::Moved { .. }
                | Notice::Ticket { what: TicketNotice::Cancelled | TicketNotice::Moved { .. }, .. } => {
                    Some(Self::Changes)
                }
                Notice::Declined | Notice::Ticket { what: TicketNotice::Offered, .. } => None,
            },
            About::Reminder(_) => Some(Self::Reminders),
            About::Announcement { .. } => Some(Self::Announcements),
            About::Returned => Some(Self::Returns),
            About::News { .. } => Some(Self::News),
            About::Conversation { line: 2.., .. } => Some(Self::Support),
            About::Conversation { .. }
            | About::Password { .. }
            | About::Bookings
            | About::Dispute { .. }
            | About::Address { .. }
            | About::AddressChange { .. }
            | About::SignIn { .. }
            | About::Question { .. } => None,
        }
    }
}

/// How long before a performance somebody wants a further reminder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum Lead {
    /// Seven days.
    #[stored(since = 6)]
    Week,
    /// Three hours.
    #[stored(since = 6)]
    Hours,
}

impl Lead {
    /// The longest first.
    pub const ALL: [Self; 2] = [Self::Week, Self::Hours];

    /// The word for it in forms, the API and the ids of messages.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Week => "week",
            Self::Hours => "three_hours",
        }
    }

    /// Hours before the start.
    #[must_use]
    pub const fn hours(self) -> u16 {
        match self {
            Self::Week => 7 * 24,
            Self::Hours => 3,
        }
    }
}
