//! A row of the message table, which has a released or an extended subject.

use marquee_ledger::record::{decode, decode_extended_record, encode, encode_extended_record, is_extension};
use marquee_ledger::{FatalError, OrderId, PerformanceId};

use super::entity::{Message, MessageId, MessageStatus};
use super::extended::ExtendedMessage;
use crate::accounts::EmailAddress;

/// Any stored e-mail. New kinds are variants of [`ExtendedSubject`](super::ExtendedSubject).
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StoredMessage {
    /// An e-mail with a released subject.
    Base(Message),
    /// An e-mail with an extended subject.
    Extended(ExtendedMessage),
}

impl StoredMessage {
    /// Returns the id, which is derived from the recipient and the cause.
    #[must_use]
    pub const fn id(&self) -> MessageId {
        match self {
            Self::Base(message) => message.draft.id,
            Self::Extended(message) => message.draft.id,
        }
    }

    /// Returns the recipient's e-mail address.
    #[must_use]
    pub const fn recipient(&self) -> &EmailAddress {
        match self {
            Self::Base(message) => &message.draft.to,
            Self::Extended(message) => &message.draft.to,
        }
    }

    /// Returns the time at which it was queued, in Unix milliseconds.
    #[must_use]
    pub const fn written_ms(&self) -> u64 {
        match self {
            Self::Base(message) => message.written_ms,
            Self::Extended(message) => message.written_ms,
        }
    }

    /// Returns the number of failed delivery attempts.
    #[must_use]
    pub const fn failures(&self) -> u16 {
        match self {
            Self::Base(message) => message.failures,
            Self::Extended(message) => message.failures,
        }
    }

    /// Returns the delivery status.
    #[must_use]
    pub const fn status(&self) -> &MessageStatus {
        match self {
            Self::Base(message) => &message.state,
            Self::Extended(message) => &message.state,
        }
    }

    /// Returns the related order, if the e-mail concerns the recipient's tickets.
    #[must_use]
    pub fn order(&self) -> Option<OrderId> {
        self.base()?.draft.about.order()
    }

    /// Returns the venue whose home node has the data for rendering the e-mail.
    #[must_use]
    pub fn venue(&self) -> Option<u32> {
        match self {
            Self::Base(message) => message
                .draft
                .performance
                .map(PerformanceId::partition)
                .or(self.order().map(OrderId::partition)),
            Self::Extended(message) => message.draft.about.venue(),
        }
    }

    /// Returns the message if it has a released subject.
    #[must_use]
    pub const fn base(&self) -> Option<&Message> {
        if let Self::Base(message) = self { Some(message) } else { None }
    }

    /// Returns the message, unless its subject has the extended encoding.
    #[must_use]
    pub fn into_base(self) -> Option<Message> {
        if let Self::Base(message) = self { Some(message) } else { None }
    }

    pub(super) fn with_status(&self, state: MessageStatus, failures: u16) -> Self {
        match self.clone() {
            Self::Base(message) => Self::Base(Message { state, failures, ..message }),
            Self::Extended(message) => Self::Extended(ExtendedMessage { state, failures, ..message }),
        }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        match self {
            Self::Base(message) => encode(message),
            Self::Extended(message) => encode_extended_record(message),
        }
    }

    pub(super) fn decode(record: &[u8]) -> Result<Self, FatalError> {
        if is_extension(record) {
            decode_extended_record(record).map(Self::Extended)
        } else {
            decode(record).map(Self::Base)
        }
    }
}
