//! Support commands and their results.

use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, ConversationId, EventId, OrderId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{
    Author, CONVERSATION_LENGTH_MAX, CONVERSATIONS_PER_DAY_MAX, ConversationStatus, MESSAGES_PER_DAY_MAX,
    REQUESTER_MESSAGES_MAX, Requester, SUBJECT_CHARS_MAX, TEXT_CHARS_MAX,
};
use crate::accounts::EmailAddress;

/// The maximum number of e-mails that one command dequeues.
pub(crate) const EMAIL_BATCH_MAX: usize = 200;

/// A support command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Starts a conversation.
    #[stored(since = 5)]
    Open(Box<OpenConversation>),
    /// Adds a message to a conversation.
    #[stored(since = 5, fields = 5)]
    Say {
        /// The conversation's id.
        conversation: ConversationId,
        /// The message's author.
        by: Author,
        /// The message text.
        text: String,
        /// The number of the last message that the author has read. If the requester has written since, an
        /// agent's reply leaves the conversation open.
        seen: u16,
        /// Whether to e-mail the other side: the requester or, from feature level 6, the agent.
        is_mailed: bool,
    },
    /// Assigns or unassigns a conversation.
    #[stored(since = 5, fields = 2)]
    Assign {
        /// The conversation's id.
        conversation: ConversationId,
        /// The new assignee; `None` unassigns it.
        to: Option<AccountId>,
    },
    /// Sets a conversation's status.
    #[stored(since = 5, fields = 3)]
    Mark {
        /// The conversation's id.
        conversation: ConversationId,
        /// The new status.
        state: ConversationStatus,
        /// The number of the last message that the caller has read.
        seen: u16,
    },
    /// Dequeues e-mails that were handed to the messages component.
    #[stored(since = 5, fields = 2)]
    Post {
        /// The shard that stores the e-mails' conversations.
        shard: u32,
        /// At most `EMAIL_BATCH_MAX` e-mails, each identified by conversation and message number.
        #[serde(rename = "letters")]
        emails: Vec<(ConversationId, u16)>,
    },
    /// Deletes all conversations of an account.
    #[stored(since = 5, fields = 1)]
    Forget {
        /// The requester's account.
        account: AccountId,
    },
    /// Deletes one conversation.
    #[stored(since = 5, fields = 1)]
    Remove {
        /// The conversation's id.
        conversation: ConversationId,
    },
    /// Deletes all conversations of a guest. Requires feature level 10; see [`Command::forget_guest`].
    #[stored(since = 10, fields = 2)]
    ForgetGuest {
        /// The shard of the guest's e-mail address.
        shard: u32,
        /// The hash of the e-mail address, which itself must stay out of the log.
        guest: u128,
    },
}

/// The data for starting a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 7)]
pub struct OpenConversation {
    /// The person asking for help.
    pub requester: Requester,
    /// The secret that gives a guest access to the conversation.
    pub secret: Secret,
    /// The subject line.
    pub subject: String,
    /// The related order, if any.
    pub order: Option<OrderId>,
    /// The event of the related order.
    pub event: Option<EventId>,
    /// The first message.
    pub text: String,
    /// Whether to e-mail a confirmation to the requester.
    pub is_mailed: bool,
}

impl Command {
    /// Returns the command that deletes the conversations of the guest with this e-mail address.
    #[must_use]
    pub fn forget_guest(email: EmailAddress) -> Self {
        let guest = Requester { account: None, email, name: String::new(), language: String::new() };
        Self::ForgetGuest { shard: guest.shard(), guest: guest.index_key() }
    }

    /// Returns the shard that the command targets.
    #[must_use]
    pub fn shard(&self) -> u32 {
        match self {
            Self::Open(opening) => opening.requester.shard(),
            Self::Say { conversation, .. }
            | Self::Assign { conversation, .. }
            | Self::Mark { conversation, .. }
            | Self::Remove { conversation } => conversation.partition(),
            Self::Post { shard, .. } | Self::ForgetGuest { shard, .. } => *shard,
            Self::Forget { account } => account.partition(),
        }
    }
}

/// The result of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// A conversation was started.
    #[stored(since = 5)]
    Opened(ConversationId),
    /// The message was added with this number.
    #[stored(since = 5)]
    Said(u16),
    /// The change was recorded.
    #[stored(since = 5)]
    Noted,
}

/// The reason why a command was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The conversation does not exist.
    #[error("there is no such conversation")]
    #[stored(since = 5)]
    Unknown,
    /// The subject or text is empty or too long, or the subject is not a single line.
    #[error(
        "a subject has 1 to {SUBJECT_CHARS_MAX} characters on one line, and a message 1 to {TEXT_CHARS_MAX}"
    )]
    #[stored(since = 5)]
    #[serde(rename = "Unfit")]
    Invalid,
    /// The conversation has reached its message limit.
    #[error(
        "a conversation has at most {CONVERSATION_LENGTH_MAX} messages, and a customer can no longer write once it has {REQUESTER_MESSAGES_MAX}"
    )]
    #[stored(since = 5)]
    Full,
    /// The requester has reached the daily limit of new conversations.
    #[error("at most {CONVERSATIONS_PER_DAY_MAX} conversations can be started per day")]
    #[stored(since = 5)]
    TooMany,
    /// The requester or another agent has written a message that the caller has not read.
    #[error("the conversation has a newer message")]
    #[stored(since = 5)]
    Asked,
    /// The requester has reached the daily limit of messages.
    #[error("at most {MESSAGES_PER_DAY_MAX} messages can be sent per day")]
    #[stored(since = 5)]
    WrittenEnough,
}

/// A change notification for the worker that forwards e-mails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// A new e-mail is queued.
    Due,
}
