//! A row of the message table, which has one of two shapes.

use marquee_ledger::store::codec::{decode_prefixed_record, encode_prefixed_record, has_prefix};
use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{FatalError, OrderId, PerformanceId};

use super::direct::QueuedEmail;
use super::entity::{Message, MessageId, MessageStatus};
use crate::accounts::EmailAddress;

/// Any stored e-mail.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StoredMessage {
    /// An e-mail that can belong to an account, a topic or an order's list of messages.
    Listed(Message),
    /// A [`DirectEmail`](super::DirectEmail).
    Direct(QueuedEmail),
}

impl StoredMessage {
    /// Returns the id, which is derived from the recipient and the cause.
    #[must_use]
    pub const fn id(&self) -> MessageId {
        match self {
            Self::Listed(message) => message.draft.id,
            Self::Direct(message) => message.draft.id,
        }
    }

    /// Returns the recipient's e-mail address.
    #[must_use]
    pub const fn recipient(&self) -> &EmailAddress {
        match self {
            Self::Listed(message) => &message.draft.to,
            Self::Direct(message) => &message.draft.to,
        }
    }

    /// Returns the time at which it was queued, in Unix milliseconds.
    #[must_use]
    pub const fn written_ms(&self) -> u64 {
        match self {
            Self::Listed(message) => message.written_ms,
            Self::Direct(message) => message.written_ms,
        }
    }

    /// Returns the number of failed delivery attempts.
    #[must_use]
    pub const fn failures(&self) -> u16 {
        match self {
            Self::Listed(message) => message.failures,
            Self::Direct(message) => message.failures,
        }
    }

    /// Returns the delivery status.
    #[must_use]
    pub const fn status(&self) -> &MessageStatus {
        match self {
            Self::Listed(message) => &message.state,
            Self::Direct(message) => &message.state,
        }
    }

    /// Returns the related order, if the e-mail concerns the recipient's tickets.
    #[must_use]
    pub fn order(&self) -> Option<OrderId> {
        self.listed()?.draft.about.order()
    }

    /// Returns the venue whose home node has the data for rendering the e-mail.
    #[must_use]
    pub fn venue(&self) -> Option<u32> {
        match self {
            Self::Listed(message) => message
                .draft
                .performance
                .map(PerformanceId::partition)
                .or(self.order().map(OrderId::partition)),
            Self::Direct(message) => message.draft.about.venue(),
        }
    }

    /// Returns the message unless it is a direct e-mail.
    #[must_use]
    pub const fn listed(&self) -> Option<&Message> {
        if let Self::Listed(message) = self { Some(message) } else { None }
    }

    /// Returns the message, unless it is a direct e-mail.
    #[must_use]
    pub fn into_listed(self) -> Option<Message> {
        if let Self::Listed(message) = self { Some(message) } else { None }
    }

    pub(super) fn with_status(&self, state: MessageStatus, failures: u16) -> Self {
        match self.clone() {
            Self::Listed(message) => Self::Listed(Message { state, failures, ..message }),
            Self::Direct(message) => Self::Direct(QueuedEmail { state, failures, ..message }),
        }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        match self {
            Self::Listed(message) => encode(message),
            Self::Direct(message) => encode_prefixed_record(message),
        }
    }

    pub(super) fn decode(record: &[u8]) -> Result<Self, FatalError> {
        if has_prefix(record) {
            decode_prefixed_record(record).map(Self::Direct)
        } else {
            decode(record).map(Self::Listed)
        }
    }
}
