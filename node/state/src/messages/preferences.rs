//! An account's notification preferences beyond e-mail: which notifications go to its phone, and additional
//! reminders.

use std::collections::BTreeSet;

use marquee_ledger::change::{OrderNotice, TicketNotice};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::MessageSubject;
use super::waitlist_notice::WaitlistNotice;

/// An account's notification preferences. Everything is opt-in.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct Preferences {
    /// The enabled combinations of channel and notification kind.
    pub wanted: BTreeSet<(Channel, NotificationKind)>,
    /// Reminders in addition to the one that the organizer configured.
    pub reminders: BTreeSet<ReminderLeadTime>,
    /// The language of SMS and push messages, as a BCP 47 tag.
    pub language: String,
}

/// A delivery channel to a phone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum Channel {
    /// SMS to the account's verified number.
    #[stored(since = 6)]
    Sms,
    /// Push notifications to the devices on which the account uses the operator's app.
    #[stored(since = 6)]
    Push,
}

impl Channel {
    /// All channels, in display order.
    pub const ALL: [Self; 2] = [Self::Sms, Self::Push];

    /// Returns the name used in forms and the API.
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
pub enum NotificationKind {
    /// A performance was rescheduled or canceled, tickets were canceled, blocked or reissued, or a payment
    /// arrived too late.
    #[stored(since = 6)]
    Changes,
    /// Tickets were bought or accepted, or a refund was issued or failed.
    #[stored(since = 6)]
    Bookings,
    /// A performance is coming up.
    #[stored(since = 6)]
    Reminders,
    /// An organizer sent an announcement to ticket holders.
    #[stored(since = 6)]
    Announcements,
    /// Tickets became available for a sold-out performance.
    #[stored(since = 6)]
    Returns,
    /// New performances of something that the account follows.
    #[stored(since = 6)]
    News,
    /// Support has answered.
    #[stored(since = 6)]
    Support,
}

impl NotificationKind {
    /// All kinds, in display order.
    pub const ALL: [Self; 7] = [
        Self::Changes,
        Self::Bookings,
        Self::Reminders,
        Self::Announcements,
        Self::Returns,
        Self::News,
        Self::Support,
    ];

    /// Returns the name used in forms and the API.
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

    /// Returns a message's kind. Returns `None` for messages that never go to a phone: those that anyone can
    /// trigger, that depend on a link in the e-mail, or that are for staff.
    #[must_use]
    pub const fn from_subject(about: &MessageSubject) -> Option<Self> {
        match about {
            MessageSubject::Order { .. } if about.dismissed_order().is_some() => None,
            MessageSubject::Order { notice, .. } => match notice {
                OrderNotice::Booked
                | OrderNotice::Refunded { .. }
                | OrderNotice::RefundFailed { .. }
                | OrderNotice::RefundSent { .. }
                | OrderNotice::PaymentDue
                | OrderNotice::Expired
                | OrderNotice::Ticket { what: TicketNotice::Accepted, .. } => Some(Self::Bookings),
                OrderNotice::Unfulfilled
                | OrderNotice::Cancelled { .. }
                | OrderNotice::Moved { .. }
                | OrderNotice::VenueChanged(_)
                | OrderNotice::ChargedBack
                | OrderNotice::Reissued
                | OrderNotice::Exchanged
                | OrderNotice::Ticket {
                    what:
                        TicketNotice::Cancelled
                        | TicketNotice::Moved { .. }
                        | TicketNotice::VenueChanged(_)
                        | TicketNotice::Blocked
                        | TicketNotice::ValidAgain,
                    ..
                } => Some(Self::Changes),
                OrderNotice::Declined | OrderNotice::Ticket { what: TicketNotice::Offered, .. } => None,
            },
            MessageSubject::Reminder(_) => Some(Self::Reminders),
            MessageSubject::Announcement { .. } => Some(Self::Announcements),
            MessageSubject::Returned | MessageSubject::WaitlistCancelled => Some(Self::Returns),
            MessageSubject::Waitlist(WaitlistNotice::Offer(_)) => Some(Self::Returns),
            MessageSubject::Waitlist(WaitlistNotice::Confirm { .. } | WaitlistNotice::Joined(_)) => None,
            MessageSubject::News { .. } => Some(Self::News),
            MessageSubject::Conversation { line: 2.., .. } => Some(Self::Support),
            MessageSubject::Conversation { .. }
            | MessageSubject::Password { .. }
            | MessageSubject::Bookings
            | MessageSubject::Dispute { .. }
            | MessageSubject::OrganizationDecision { .. }
            | MessageSubject::RefundAlert { .. }
            | MessageSubject::Address { .. }
            | MessageSubject::AddressChange { .. }
            | MessageSubject::SecondFactor(_)
            | MessageSubject::SignIn { .. }
            | MessageSubject::Invitation { .. }
            | MessageSubject::Question { .. } => None,
        }
    }
}

/// The lead time of an additional reminder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum ReminderLeadTime {
    /// Seven days.
    #[stored(since = 6)]
    Week,
    /// Three hours.
    #[stored(since = 6)]
    Hours,
}

impl ReminderLeadTime {
    /// All lead times, longest first.
    pub const ALL: [Self; 2] = [Self::Week, Self::Hours];

    /// Returns the name used in forms, the API and message ids.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Week => "week",
            Self::Hours => "three_hours",
        }
    }

    /// Returns the number of hours before the start.
    #[must_use]
    pub const fn hours(self) -> u16 {
        match self {
            Self::Week => 7 * 24,
            Self::Hours => 3,
        }
    }
}
