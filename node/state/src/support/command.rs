//! What can be asked of conversations, and what they answer.

use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, ConversationId, EventId, OrderId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{
    ASKED_MAX, ASKED_PER_DAY_MAX, Author, LINES_MAX, OPENED_PER_DAY_MAX, Requester, SUBJECT_CHARS_MAX, State,
    TEXT_CHARS_MAX,
};

/// How many letters one command takes off.
pub const LETTERS_MAX: usize = 200;

/// What is asked.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Begins a conversation.
    #[stored(since = 5)]
    Open(Box<Opening>),
    /// Says something in one.
    #[stored(since = 5, fields = 5)]
    Say {
        /// Which.
        conversation: ConversationId,
        /// Who says it.
        by: Author,
        /// What.
        text: String,
        /// Up to which line they have read: what was asked later is not answered by it.
        seen: u16,
        /// Whether the others are written to: the requester, or from level 6 on who helps.
        is_mailed: bool,
    },
    /// Has somebody see to a conversation, or nobody.
    #[stored(since = 5, fields = 2)]
    Assign {
        /// Which.
        conversation: ConversationId,
        /// Who.
        to: Option<AccountId>,
    },
    /// Says where a conversation stands.
    #[stored(since = 5, fields = 3)]
    Mark {
        /// Which.
        conversation: ConversationId,
        /// Where.
        state: State,
        /// Up to which line that was read.
        seen: u16,
    },
    /// Takes off letters that were written.
    #[stored(since = 5, fields = 2)]
    Post {
        /// The shard of their conversations.
        shard: u32,
        /// At most [`LETTERS_MAX`]: each its conversation, and the line that it tells of.
        letters: Vec<(ConversationId, u16)>,
    },
    /// Removes all conversations of an account.
    #[stored(since = 5, fields = 1)]
    Forget {
        /// Whose.
        account: AccountId,
    },
    /// Removes one conversation.
    #[stored(since = 5, fields = 1)]
    Remove {
        /// Which.
        conversation: ConversationId,
    },
}

/// What a conversation begins with.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 7)]
pub struct Opening {
    /// Who needs help.
    pub requester: Requester,
    /// Proves a guest's right to it.
    pub secret: Secret,
    /// What it is about.
    pub subject: String,
    /// The order that it is about.
    pub order: Option<OrderId>,
    /// That order's event.
    pub event: Option<EventId>,
    /// The question.
    pub text: String,
    /// Whether the requester is written to.
    pub is_mailed: bool,
}

impl Command {
    /// The shard that it is for.
    #[must_use]
    pub fn shard(&self) -> u32 {
        match self {
            Self::Open(opening) => opening.requester.shard(),
            Self::Say { conversation, .. }
            | Self::Assign { conversation, .. }
            | Self::Mark { conversation, .. }
            | Self::Remove { conversation } => conversation.partition(),
            Self::Post { shard, .. } => *shard,
            Self::Forget { account } => account.partition(),
        }
    }
}

/// What came of a command that was not refused.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// A conversation began.
    #[stored(since = 5)]
    Opened(ConversationId),
    /// It is written; the number of the line.
    #[stored(since = 5)]
    Said(u16),
    /// It is noted.
    #[stored(since = 5)]
    Noted,
}

/// Why a command was not carried out. Nothing was changed.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// There is none with this id.
    #[error("there is no such conversation")]
    #[stored(since = 5)]
    Unknown,
    /// The subject or the text is empty, or longer than they may be.
    #[error(
        "a subject has 1 to {SUBJECT_CHARS_MAX} characters on one line, and a message 1 to {TEXT_CHARS_MAX}"
    )]
    #[stored(since = 5)]
    Unfit,
    /// The conversation has as many lines as it may.
    #[error("a conversation has at most {LINES_MAX} messages, {ASKED_MAX} before the last answers")]
    #[stored(since = 5)]
    Full,
    /// The same person began too many.
    #[error("at most {OPENED_PER_DAY_MAX} conversations begin in a day")]
    #[stored(since = 5)]
    TooMany,
    /// The requester, or somebody else who helps, wrote something meanwhile.
    #[error("somebody has written something since")]
    #[stored(since = 5)]
    Asked,
    /// The requester wrote too much.
    #[error("at most {ASKED_PER_DAY_MAX} messages are written in a day")]
    #[stored(since = 5)]
    WrittenEnough,
}

/// What changed, for who brings letters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// A letter is due that was not.
    Due,
}
