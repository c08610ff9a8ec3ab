//! Direct e-mails, which belong to no account, topic or list of an order's messages.
//!
//! They share the tables, the delivery queue, retention and erasure with other messages. They are sent despite
//! opt-outs and earlier bounces, so a sender that lets a user choose the recipient must count a quota.

use marquee_ledger::change::OrderNotice;
use marquee_ledger::{
    AccountId, CustomerId, HoldId, Money, OrderId, OrganizationId, PackageId, PerformanceId, RenewalId,
    VenueId,
};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{MessageId, MessageStatus};
use crate::accounts::EmailAddress;

/// The subject matter of a [`DirectEmail`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DirectSubject {
    /// The payment link of this reservation.
    #[stored(since = 20)]
    PaymentLink(HoldId),
    /// A notice to an owner that the organization's payout account has finished its setup.
    #[stored(since = 20)]
    PayoutConnected(OrganizationId),
    /// A notice to an owner about a storefront's host name.
    #[stored(since = 20, fields = 3)]
    HostName(OrganizationId, String, HostNotice),
    /// A subscriber's link to renew their seats.
    #[stored(since = 20, fields = 2)]
    RenewalInvitation(PackageId, RenewalId),
    /// The same link, shortly before the deadline.
    #[stored(since = 20, fields = 2)]
    RenewalReminder(PackageId, RenewalId),
    /// A rollback lost this order, and its whole payment was refunded at the gateway.
    #[stored(since = 20, fields = 3)]
    LostPaymentRefunded(OrderId, PerformanceId, Money),
    /// A notice to an owner about the box office node that a venue is assigned to.
    #[stored(since = 22, fields = 2)]
    BoxOffice(VenueId, BoxOfficeNotice),
    /// The link to the page on which a customer enters the code for their pending e-mail address. The e-mail has no
    /// personal data, because the e-mail address may be mistyped.
    #[stored(since = 22)]
    CustomerEmailConfirmation(CustomerId),
    /// A notice to an account that its password was changed.
    #[stored(since = 22)]
    PasswordChanged(AccountId),
    /// The subscriber's copy of a notice about an order that another person has paid. The number is the time at which
    /// it was queued, in Unix milliseconds.
    #[stored(since = 23, fields = 3)]
    SubscriberNotice(OrderId, OrderNotice, u64),
    /// The link with which a guest downloads or erases their data. It expires at this time, in Unix milliseconds.
    #[stored(since = 23)]
    PersonalDataLink(u64),
    /// A notice to the recipient of a payment link that this performance was canceled.
    #[stored(since = 23)]
    ReservationCanceled(PerformanceId),
    /// A notice to an operator that this account downloaded the recovery file at this time, in Unix milliseconds.
    #[stored(since = 23, fields = 2)]
    RecoveryFileDownloaded(AccountId, u64),
}

/// The start or end of a problem with a venue's box office node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum BoxOfficeNotice {
    /// The box office is open and offline, so the venue does not sell online.
    #[stored(since = 22)]
    Offline,
    /// The venue is no longer cut off.
    #[stored(since = 22)]
    OfflineEnded,
    /// The box office should have opened by now, so the tills need the internet.
    #[stored(since = 22)]
    Overdue,
    /// The box office has opened, or no longer needs to.
    #[stored(since = 22)]
    OverdueEnded,
}

impl BoxOfficeNotice {
    /// Returns the notice's name in translation keys.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Offline => "office-offline",
            Self::OfflineEnded => "office-offline-ended",
            Self::Overdue => "office-overdue",
            Self::OverdueEnded => "office-overdue-ended",
        }
    }
}

/// A change to a storefront's host name that the organization's owners must know about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum HostNotice {
    /// The name was verified, and has replaced any earlier one.
    #[stored(since = 20)]
    Verified,
    /// A member removed the verified name.
    #[stored(since = 20)]
    Removed,
    /// Another organization proved ownership of the name.
    #[stored(since = 20)]
    TakenOver,
    /// The name has lost a DNS record or its certificate, and no longer serves the storefront.
    #[stored(since = 20)]
    Offline,
    /// The certificate should have been renewed by now.
    #[stored(since = 20)]
    RenewalOverdue,
}

impl HostNotice {
    /// Returns the notice's name in translation keys.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Verified => "host-verified",
            Self::Removed => "host-removed",
            Self::TakenOver => "host-taken-over",
            Self::Offline => "host-offline",
            Self::RenewalOverdue => "host-renewal",
        }
    }
}

impl DirectSubject {
    /// Returns the venue whose ledger has the e-mail's data. That venue's box office may queue the e-mail.
    #[must_use]
    pub const fn venue(&self) -> Option<u32> {
        match self {
            Self::PaymentLink(reservation) => Some(reservation.partition()),
            Self::CustomerEmailConfirmation(customer) => Some(customer.partition()),
            Self::ReservationCanceled(performance) => Some(performance.partition()),
            Self::SubscriberNotice(order, ..) => Some(order.partition()),
            Self::RenewalInvitation(package, _) | Self::RenewalReminder(package, _) => {
                Some(package.partition())
            }
            Self::PayoutConnected(_)
            | Self::HostName(..)
            | Self::LostPaymentRefunded(..)
            | Self::PasswordChanged(_)
            | Self::PersonalDataLink(_)
            | Self::RecoveryFileDownloaded(..)
            | Self::BoxOffice(..) => None,
        }
    }
}

/// An e-mail to be queued.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct DirectEmail {
    /// The id, derived from the recipient and the cause.
    pub id: MessageId,
    /// The recipient's e-mail address.
    pub to: EmailAddress,
    /// The language, as a BCP 47 tag.
    pub language: String,
    /// The subject matter.
    pub about: DirectSubject,
}

impl DirectEmail {
    /// Creates a draft. A recipient gets one e-mail for each `cause`.
    #[must_use]
    pub fn new(to: EmailAddress, language: &str, about: DirectSubject, cause: &[&[u8]]) -> Self {
        Self { id: MessageId::from_cause(&to, cause), to, language: language.to_owned(), about }
    }
}

/// A stored [`DirectEmail`] with its delivery status.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct QueuedEmail {
    /// The recipient and subject matter.
    pub draft: DirectEmail,
    pub(super) written_ms: u64,
    pub(super) failures: u16,
    pub(super) state: MessageStatus,
}
