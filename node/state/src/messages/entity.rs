//! The message record and its types.

use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use marquee_ledger::change::{OrderNotice, TicketNotice};
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::recovery::discarded::DISMISSAL_NOTICE;
use marquee_ledger::{AccountId, ConversationId, OrderId, OrganizationId, PerformanceId};
use marquee_schema::{Level, Stored};
use serde::Deserialize;

use super::command::{AGENT_ALERTS_PER_DAY_MAX, PER_RECIPIENT_DAILY_MAX};
use super::opt_outs::Topic;
use super::refund_alerts::RefundAlert;
use super::waitlist_notice::WaitlistNotice;
use crate::accounts::second_factor::SecondFactorNotice;
use crate::accounts::{EmailAddress, UserAgent};
use crate::levels;
use crate::organizations::OrganizationStatus;

/// A message id. The upper half is a hash of the recipient's e-mail address, and the lower half a hash of the
/// event that triggered the message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 4)]
pub struct MessageId(pub u128);

impl MessageId {
    /// Derives the id from the recipient and from `cause`, which identifies the triggering event. The same
    /// event always yields the same id, so duplicates are detected.
    #[must_use]
    pub fn from_cause(to: &EmailAddress, cause: &[&[u8]]) -> Self {
        let mut hasher = blake3::Hasher::new();
        for part in cause {
            hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
        }
        Self(*Self::range_for_recipient(to).start() | u128::from(finalize_u64(&hasher)))
    }

    /// Returns the id range of all messages to an e-mail address.
    pub(super) fn range_for_recipient(to: &EmailAddress) -> RangeInclusive<u128> {
        let mut hasher = blake3::Hasher::new();
        hasher.update(to.folded().as_bytes());
        let first = u128::from(finalize_u64(&hasher)) << 64;
        first..=first | u128::from(u64::MAX)
    }
}

fn finalize_u64(hasher: &blake3::Hasher) -> u64 {
    let mut half = [0; 8];
    hasher.finalize_xof().fill(&mut half);
    u64::from_be_bytes(half)
}

impl fmt::Display for MessageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "msg_{:032x}", self.0)
    }
}

/// The error for an invalid message id.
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

/// The subject matter of a message.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum MessageSubject {
    /// An update on an order.
    #[stored(since = 4, fields = 2)]
    Order {
        /// The affected order.
        order: OrderId,
        /// The kind of update.
        notice: OrderNotice,
    },
    /// A password reset link.
    #[stored(since = 4, fields = 2)]
    Password {
        /// The account to reset.
        account: AccountId,
        /// The version number of the account's current password.
        credential: u64,
    },
    /// The bookings made with the recipient's e-mail address, sent on request.
    #[stored(since = 4)]
    Bookings,
    /// A new message in a support conversation.
    #[stored(since = 5, fields = 2)]
    Conversation {
        /// The conversation's id.
        conversation: ConversationId,
        /// The message's number in the conversation. Number 1 is the original question, for which a
        /// confirmation is sent.
        line: u16,
    },
    /// A reminder of an upcoming performance. Requires feature level 5.
    #[stored(since = 5)]
    Reminder(HeldTickets),
    /// An organizer's announcement to ticket holders. Requires feature level 5.
    #[stored(since = 5, fields = 3)]
    Announcement {
        /// The tickets that make this person a recipient.
        held: HeldTickets,
        /// The organizer's text.
        text: String,
        /// The e-mail address for replies.
        reply_to: EmailAddress,
        /// Whether the announcement is addressed to the buyer, even if the tickets were transferred. Requires
        /// feature level 6.
        #[stored(since = 6)]
        #[serde(default)]
        to_buyer: bool,
    },
    /// New performances of something that the account follows. Requires feature level 5.
    #[stored(since = 5, fields = 1)]
    News {
        /// The performances by start time, at most [`FOLLOWER_PERFORMANCES_MAX`].
        performances: Vec<PerformanceId>,
    },
    /// Notifies the organizer that a buyer has disputed a payment, or that the bank has decided the dispute.
    /// Requires feature level 6.
    #[stored(since = 6, fields = 3)]
    Dispute {
        /// The disputed order.
        order: OrderId,
        /// The gateway's id for the dispute.
        name: String,
        /// The dispute's status.
        act: GatewayRefundState,
    },
    /// A link to verify an account's e-mail address. Requires feature level 6, as do all variants below.
    #[stored(since = 6, fields = 1)]
    Address {
        /// The account to verify.
        account: AccountId,
    },
    /// Warns an account's old e-mail address of a pending or recent change of address.
    #[stored(since = 6, fields = 1)]
    AddressChange {
        /// The affected account.
        account: AccountId,
    },
    /// A sign-in from an unrecognized device.
    #[stored(since = 6, fields = 1)]
    SignIn {
        /// The device's user agent.
        agent: UserAgent,
    },
    /// Tickets are available again for the message's sold-out performance.
    #[stored(since = 6)]
    Returned,
    /// Notifies a support agent of a customer's question.
    #[stored(since = 6, fields = 2)]
    Question {
        /// The conversation's id.
        conversation: ConversationId,
        /// The message's number in the conversation.
        line: u16,
    },
    /// The message's performance was canceled while the recipient was on its waitlist. Requires feature
    /// level 9.
    #[stored(since = 9)]
    WaitlistCancelled,
    /// An e-mail to a party that waits for an offer.
    #[stored(since = 12)]
    Waitlist(WaitlistNotice),
    /// Notifies the organizer of a refund that needs a decision. Requires feature level 9.
    #[stored(since = 9, fields = 2)]
    RefundAlert {
        /// The refunded order.
        order: OrderId,
        /// The problem with the refund.
        alert: RefundAlert,
    },
    /// An invitation to join an organization's team.
    #[stored(since = 11, fields = 2)]
    Invitation {
        /// The inviting organization.
        organization: OrganizationId,
        /// The invitation's id, from which the link's token is derived.
        invitation: u128,
    },
    /// Notifies an account's owner of a change to its second factor. Requires feature level 11.
    #[stored(since = 11)]
    SecondFactor(SecondFactorNotice),
    /// Notifies an owner that the operator approved, declined or suspended the organization. With the status
    /// `Pending`, notifies an operator of an application.
    #[stored(since = 11, fields = 2)]
    OrganizationDecision {
        /// The owner's organization.
        organization: OrganizationId,
        /// The status after the decision.
        status: OrganizationStatus,
    },
}

/// A category of messages with a daily limit per recipient. Each category is counted separately.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RateLimitCategory {
    /// Password resets, verification links and booking lookups. Anyone who knows the e-mail address can
    /// trigger them. From feature level 9, password resets are counted separately.
    WaysIn,
    /// Confirmations of support questions. Anyone can submit a question in another person's name.
    Questions,
    /// Warnings about a change of e-mail address.
    AddressChanges,
    /// Sign-in alerts.
    SignIns,
    /// Waitlist notifications.
    Returns,
    /// Ticket transfer offers, waitlist confirmations and invitations to organizations. Strangers can trigger them.
    Offers,
    /// Notifications of new questions, for support agents.
    Helping,
}

impl RateLimitCategory {
    /// Returns the maximum number of messages per recipient per day.
    pub(super) const fn daily_max(self) -> usize {
        if matches!(self, Self::Helping) { AGENT_ALERTS_PER_DAY_MAX } else { PER_RECIPIENT_DAILY_MAX }
    }
}

/// The maximum number of performances in one follower notification.
pub const FOLLOWER_PERFORMANCES_MAX: usize = 10;

/// A reference to the tickets that a recipient holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 2)]
pub struct HeldTickets {
    /// The order that contains the tickets.
    pub order: OrderId,
    /// If the recipient got a ticket by transfer, that ticket's index within the order; `None` for the buyer.
    #[serde(rename = "given")]
    pub transferred: Option<u8>,
}

impl MessageSubject {
    /// Returns the order if this subject stands for the dismissal of a discarded change.
    #[must_use]
    pub const fn dismissed_order(&self) -> Option<OrderId> {
        if let Self::Order { order, notice: DISMISSAL_NOTICE } = self { Some(*order) } else { None }
    }

    /// Returns the message's rate limit category, if it has one.
    #[must_use]
    pub(crate) const fn rate_limit_category(&self) -> Option<RateLimitCategory> {
        match self {
            Self::Password { .. } | Self::Bookings | Self::Address { .. } => Some(RateLimitCategory::WaysIn),
            Self::Conversation { line: 1, .. } => Some(RateLimitCategory::Questions),
            Self::AddressChange { .. } | Self::SecondFactor(_) => Some(RateLimitCategory::AddressChanges),
            Self::SignIn { .. } => Some(RateLimitCategory::SignIns),
            Self::Order { notice: OrderNotice::Ticket { what: TicketNotice::Offered, .. }, .. } => {
                Some(RateLimitCategory::Offers)
            }
            Self::Conversation { .. }
            | Self::Order { .. }
            | Self::Reminder(_)
            | Self::Announcement { .. }
            | Self::News { .. }
            | Self::Dispute { .. }
            | Self::OrganizationDecision { .. }
            | Self::RefundAlert { .. } => None,
            Self::Returned | Self::WaitlistCancelled => Some(RateLimitCategory::Returns),
            Self::Waitlist(WaitlistNotice::Confirm { .. }) => Some(RateLimitCategory::Offers),
            Self::Waitlist(WaitlistNotice::Joined(_) | WaitlistNotice::Offer(_)) => None,
            Self::Invitation { .. } => Some(RateLimitCategory::Offers),
            Self::Question { .. } => Some(RateLimitCategory::Helping),
        }
    }

    /// Returns whether the message is sent even to an e-mail address that is suppressed after a hard bounce.
    #[must_use]
    pub(crate) const fn bypasses_suppression(&self, level: Level) -> bool {
        match self {
            // The recipient requested these.
            Self::Password { .. }
            | Self::Waitlist(_)
            | Self::Bookings
            | Self::Conversation { .. }
            | Self::Address { .. }
            | Self::Order {
                notice: OrderNotice::Booked | OrderNotice::Ticket { what: TicketNotice::Accepted, .. },
                ..
            } => true,
            // Without these, the recipient would arrive at the wrong time or venue or without a valid ticket, or
            // would not learn that money is still owed.
            Self::Order {
                notice:
                    OrderNotice::Unfulfilled
                    | OrderNotice::Cancelled { .. }
                    | OrderNotice::Moved { .. }
                    | OrderNotice::VenueChanged(_)
                    | OrderNotice::ChargedBack
                    | OrderNotice::PaymentDue
                    | OrderNotice::Expired
                    | OrderNotice::Reissued
                    | OrderNotice::Exchanged
                    | OrderNotice::RefundFailed { .. }
                    | OrderNotice::Ticket {
                        what:
                            TicketNotice::Cancelled
                            | TicketNotice::Moved { .. }
                            | TicketNotice::VenueChanged(_)
                            | TicketNotice::Blocked
                            | TicketNotice::ValidAgain,
                        ..
                    },
                ..
            }
            | Self::WaitlistCancelled => level.0 >= levels::ESSENTIAL_EMAILS.0,
            Self::Order {
                notice:
                    OrderNotice::Refunded { .. }
                    | OrderNotice::RefundSent { .. }
                    | OrderNotice::Declined
                    | OrderNotice::Ticket { what: TicketNotice::Offered, .. },
                ..
            }
            | Self::Reminder(_)
            | Self::Announcement { .. }
            | Self::News { .. }
            | Self::Dispute { .. }
            | Self::OrganizationDecision { .. }
            | Self::AddressChange { .. }
            | Self::SecondFactor(_)
            | Self::SignIn { .. }
            | Self::Returned
            | Self::RefundAlert { .. }
            | Self::Invitation { .. }
            | Self::Question { .. } => false,
        }
    }

    /// Returns the related order, if the message concerns the recipient's tickets.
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
            | Self::OrganizationDecision { .. }
            | Self::Address { .. }
            | Self::AddressChange { .. }
            | Self::SecondFactor(_)
            | Self::SignIn { .. }
            | Self::Returned
            | Self::WaitlistCancelled
            | Self::Waitlist(_)
            | Self::RefundAlert { .. }
            | Self::Invitation { .. }
            | Self::Question { .. } => None,
        }
    }

    /// Returns the topic, if recipients can opt out of this message.
    #[must_use]
    pub const fn topic(&self) -> Option<Topic> {
        match self {
            Self::Order { .. }
            | Self::Password { .. }
            | Self::Bookings
            | Self::Conversation { .. }
            | Self::Dispute { .. }
            | Self::OrganizationDecision { .. }
            | Self::Address { .. }
            | Self::AddressChange { .. }
            | Self::SecondFactor(_)
            | Self::SignIn { .. }
            | Self::RefundAlert { .. }
            | Self::Invitation { .. }
            | Self::Waitlist(_)
            | Self::Question { .. } => None,
            Self::Reminder(_) => Some(Topic::Reminders),
            Self::Announcement { .. } => Some(Topic::Announcements),
            Self::News { .. } => Some(Topic::News),
            Self::Returned | Self::WaitlistCancelled => Some(Topic::Returns),
        }
    }

    /// Returns whether this is a notice that one change to a performance or venue can send to all ticket holders.
    #[must_use]
    pub const fn is_audience_notice(&self) -> bool {
        let Self::Order { notice, .. } = self else { return false };
        if let OrderNotice::Ticket { what, .. } = notice {
            return matches!(
                what,
                TicketNotice::Cancelled | TicketNotice::Moved { .. } | TicketNotice::VenueChanged(_)
            );
        }
        matches!(
            notice,
            OrderNotice::Cancelled { .. } | OrderNotice::Moved { .. } | OrderNotice::VenueChanged(_)
        )
    }

    /// Returns whether the e-mail is about access to an account. Its recipient is usually waiting for its link.
    pub(super) const fn is_account_email(&self) -> bool {
        matches!(
            self,
            Self::Password { .. }
                | Self::Address { .. }
                | Self::AddressChange { .. }
                | Self::SecondFactor(_)
                | Self::SignIn { .. }
        )
    }
}

/// A message to be queued.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 4, fields = 5)]
pub struct MessageDraft {
    /// The id, derived from the recipient and the cause.
    pub id: MessageId,
    /// The recipient's e-mail address.
    pub to: EmailAddress,
    /// The recipient's account, if any. The message is deleted along with it.
    pub account: Option<AccountId>,
    /// The language, as a BCP 47 tag.
    pub language: String,
    /// The subject matter.
    pub about: MessageSubject,
    /// The related performance, for message listings. Added in feature level 5.
    #[stored(since = 5)]
    #[serde(default)]
    pub performance: Option<PerformanceId>,
}

/// The delivery status of a message.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum MessageStatus {
    /// The message is pending.
    #[stored(since = 4, fields = 2)]
    Waiting {
        /// The earliest time of the next attempt, in Unix milliseconds.
        next_ms: u64,
        /// The reason why the last attempt failed; empty before the first attempt.
        because: String,
    },
    /// The mail server or relay accepted the message.
    #[stored(since = 4, fields = 1)]
    Sent {
        /// The time it was sent, in Unix milliseconds.
        at_ms: u64,
    },
    /// Delivery was abandoned.
    #[stored(since = 4, fields = 2)]
    GivenUp {
        /// The time this was recorded, in Unix milliseconds.
        at_ms: u64,
        /// The failure reason.
        because: String,
    },
    /// The message was not sent because the recipient opted out. Added in feature level 5.
    #[stored(since = 5, fields = 1)]
    Unwanted {
        /// The time this was recorded, in Unix milliseconds.
        at_ms: u64,
    },
    /// The e-mail bounced. Added in feature level 6.
    #[stored(since = 6, fields = 3)]
    Bounced {
        /// The time this was recorded, in Unix milliseconds.
        at_ms: u64,
        /// The bounce reason.
        because: String,
        /// Whether it is a hard bounce, so that later e-mails would bounce too.
        is_lasting: bool,
    },
}

/// A stored message with its delivery status.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 4, fields = 4)]
pub struct Message {
    /// The recipient and subject matter.
    pub draft: MessageDraft,
    /// The time it was queued, in Unix milliseconds.
    pub written_ms: u64,
    /// The number of failed delivery attempts.
    pub failures: u16,
    /// The delivery status.
    pub state: MessageStatus,
}
