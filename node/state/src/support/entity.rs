//! A conversation, and what is said in it.

use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, ConversationId, EventId, OrderId};
use marquee_schema::Stored;
use serde::Deserialize;

use crate::accounts::{EmailAddress, shard_of};

/// The longest subject, in characters.
pub const SUBJECT_CHARS_MAX: usize = 150;
/// The longest text of a line, in characters.
pub const TEXT_CHARS_MAX: usize = 4_000;
/// How many lines a conversation has at the most.
pub const LINES_MAX: u16 = 200;
/// The last of them are kept for who answers.
pub const ASKED_MAX: u16 = 180;
/// How many conversations somebody opens in a day.
pub const OPENED_PER_DAY_MAX: usize = 10;
/// How many messages a requester writes in a day, in all of their conversations.
pub const ASKED_PER_DAY_MAX: u16 = 50;

/// Who needs help.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct Requester {
    /// Their account; none for guests.
    pub account: Option<AccountId>,
    /// Where they are answered.
    pub email: EmailAddress,
    /// How they want to be called; may be empty.
    pub name: String,
    /// In which language they are written to, as a BCP 47 tag.
    pub language: String,
}

impl Requester {
    /// Whose conversations stand together.
    pub(super) fn person(&self) -> u128 {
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

    /// The shard that keeps their conversations.
    #[must_use]
    pub fn shard(&self) -> u32 {
        self.account.map_or_else(|| shard_of(&self.email), AccountId::partition)
    }
}

/// Where a conversation stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum State {
    /// The requester waits for an answer.
    #[stored(since = 5)]
    Open,
    /// The requester has one.
    #[stored(since = 5)]
    Answered,
    /// It is settled.
    #[stored(since = 5)]
    Closed,
}

impl State {
    /// All of them.
    pub const ALL: [Self; 3] = [Self::Open, Self::Answered, Self::Closed];

    /// A stable word.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Answered => "answered",
            Self::Closed => "closed",
        }
    }

    /// Its place in keys of tables.
    pub(super) const fn rank(self) -> u8 {
        match self {
            Self::Open => 0,
            Self::Answered => 1,
            Self::Closed => 2,
        }
    }
}

/// A conversation, without what is said in it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 12)]
pub struct Conversation {
    /// Its id.
    pub id: ConversationId,
    /// Who needs help.
    pub requester: Requester,
    /// Proves a guest's right to it.
    pub secret: Secret,
    /// What it is about, in the requester's words.
    pub subject: String,
    /// The order that it is about.
    pub order: Option<OrderId>,
    /// That order's event: its organizer helps as well.
    pub event: Option<EventId>,
    /// Where it stands.
    pub state: State,
    /// Since when, in milliseconds since 1970.
    pub since_ms: u64,
    /// Who sees to it.
    pub assignee: Option<AccountId>,
    /// How many lines it has.
    pub lines: u16,
    /// The number of the requester's last one.
    pub asked: u16,
    /// The day on which the requester wrote last, counted from 1970, and how much then in all of their conversations. Their latest
    /// conversation counts it; that of others means nothing.
    #[serde(default)]
    pub written: (u64, u16),
}

/// Who says something.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Author {
    /// Who needs help.
    #[stored(since = 5)]
    Requester,
    /// Who helps, to the requester.
    #[stored(since = 5)]
    Agent(AccountId),
    /// Who helps, to others who do. The requester never sees it.
    #[stored(since = 5)]
    Note(AccountId),
}

/// What somebody says.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct Line {
    /// Its number in the conversation, from 1 on.
    pub number: u16,
    /// Who says it.
    pub by: Author,
    /// The text.
    pub text: String,
    /// When, in milliseconds since 1970.
    pub at_ms: u64,
}
