//! The stored records for conversations and their messages.

use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, ConversationId, EventId, OrderId};
use marquee_schema::Stored;
use serde::Deserialize;

use crate::accounts::{EmailAddress, shard_of};

/// The maximum length of a subject, in characters.
pub const SUBJECT_CHARS_MAX: usize = 150;
/// The maximum length of a message, in characters.
pub const TEXT_CHARS_MAX: usize = 4_000;
/// The maximum number of messages per conversation.
pub(crate) const CONVERSATION_LENGTH_MAX: u16 = 200;
/// The conversation length at which the requester can no longer write. The remaining messages are reserved
/// for agents.
pub(crate) const REQUESTER_MESSAGES_MAX: u16 = 180;
/// The maximum number of new conversations per requester per day.
pub(crate) const CONVERSATIONS_PER_DAY_MAX: usize = 10;
/// The maximum number of messages per requester per day, across all their conversations.
pub(crate) const MESSAGES_PER_DAY_MAX: u16 = 50;

/// The person who asks for help.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct Requester {
    /// The requester's account; `None` for guests.
    pub account: Option<AccountId>,
    /// The e-mail address for replies.
    pub email: EmailAddress,
    /// The requester's name. May be empty.
    pub name: String,
    /// The language for e-mails, as a BCP 47 tag.
    pub language: String,
}

impl Requester {
    /// Returns the key that groups a requester's conversations: the account id, or a hash of the e-mail
    /// address.
    pub(super) fn index_key(&self) -> u128 {
        match self.account {
            Some(account) => account.0,
            None => {
                let mut person = [0; 16];
                let mut hasher = blake3::Hasher::new();
                hasher.update(self.email.folded().as_bytes()).finalize_xof().fill(&mut person);
                u128::from_be_bytes(person)
            }
        }
    }

    /// Returns the shard that stores the requester's conversations.
    #[must_use]
    pub fn shard(&self) -> u32 {
        self.account.map_or_else(|| shard_of(&self.email), AccountId::partition)
    }
}

/// The status of a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum ConversationStatus {
    /// The requester is waiting for a reply.
    #[stored(since = 5)]
    Open,
    /// An agent has replied.
    #[stored(since = 5)]
    Answered,
    /// The issue is resolved.
    #[stored(since = 5)]
    Closed,
}

impl ConversationStatus {
    /// All statuses.
    pub const ALL: [Self; 3] = [Self::Open, Self::Answered, Self::Closed];

    /// Returns the status's stable name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Answered => "answered",
            Self::Closed => "closed",
        }
    }

    /// Returns the byte that represents the status in table keys.
    pub(super) const fn key_byte(self) -> u8 {
        match self {
            Self::Open => 0,
            Self::Answered => 1,
            Self::Closed => 2,
        }
    }
}

/// A conversation's metadata, without its messages.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 12)]
pub struct Conversation {
    /// The unique id of the conversation.
    pub id: ConversationId,
    /// The person asking for help.
    pub requester: Requester,
    /// The secret that gives a guest access to the conversation.
    pub secret: Secret,
    /// The subject line, written by the requester.
    pub subject: String,
    /// The related order, if any.
    pub order: Option<OrderId>,
    /// The event of the related order. Its organizer can also act as an agent.
    pub event: Option<EventId>,
    /// The current status.
    pub state: ConversationStatus,
    /// The time the conversation entered its current status, in Unix milliseconds.
    pub since_ms: u64,
    /// The assigned agent.
    pub assignee: Option<AccountId>,
    /// The number of messages.
    pub lines: u16,
    /// The position of the requester's last message in the conversation, starting at 1.
    pub asked: u16,
    /// The day on which the requester last wrote, in days since 1970, and their message count on that day
    /// across all conversations. Only meaningful in the requester's latest conversation.
    #[serde(default)]
    pub written: (u64, u16),
}

/// The author and visibility of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Author {
    /// The person asking for help.
    #[stored(since = 5)]
    Requester,
    /// An agent, replying to the requester.
    #[stored(since = 5)]
    Agent(AccountId),
    /// An agent, writing an internal note that the requester never sees.
    #[stored(since = 5)]
    Note(AccountId),
}

/// A message in a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct SupportMessage {
    /// The message's number in the conversation, starting at 1.
    pub number: u16,
    /// The author.
    pub by: Author,
    /// The message text.
    pub text: String,
    /// The time it was written, in Unix milliseconds.
    pub at_ms: u64,
}
