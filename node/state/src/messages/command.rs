//! What can be asked of the messages, and what they answer.

use marquee_ledger::{AccountId, PerformanceId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::announcements::{Announced, PER_DAY_MAX, PER_PERFORMANCE_MAX, PERFORMANCES_MAX, TEXT_CHARS_MAX};
use super::choices::{Chooser, Mailbox, Topic, Unwanted};
use super::entity::{Draft, MessageId};
use super::notifications::Note;
use super::phone::PhoneNumber;
use super::preferences::Preferences;
use super::short::CODES_PER_DAY_MAX;
use super::timed::{self, CATEGORIES_MAX, DAYS, Timed};
use super::wishes::{Calls, LINE_MAX, Wisher, shard_of_line};
use crate::accounts::EmailAddress;

/// The most messages that one command writes, or settles.
pub const AT_ONCE_MAX: usize = 1_000;
/// How many messages of a kind that is [counted](super::entity::Counted) somebody gets in a day.
pub const ASKED_PER_DAY_MAX: usize = 5;
/// How many messages somebody gets in a day who helps others, of questions that came.
pub const QUESTIONS_PER_DAY_MAX: usize = 50;
/// The longest reason that is kept.
pub const REASON_BYTES_MAX: usize = 500;

/// What is asked. All of it may be repeated.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Writes messages to people of one shard. One that was written before stays as it is.
    #[stored(since = 4, fields = 2)]
    Write {
        /// The shard of their addresses.
        shard: u32,
        /// At most [`AT_ONCE_MAX`].
        messages: Vec<Draft>,
    },
    /// Notes what became of messages. One that does not wait any more stays as it is.
    #[stored(since = 4, fields = 2)]
    Settle {
        /// Their shard.
        shard: u32,
        /// At most [`AT_ONCE_MAX`].
        results: Vec<(MessageId, Sending)>,
    },
    /// Forgets what an account was written at an address. What others booked with the same address stays.
    #[stored(since = 4, fields = 2)]
    Forget {
        /// Which address.
        to: EmailAddress,
        /// Which account.
        account: AccountId,
    },
    /// Tells accounts what they were written at addresses of other shards. Of level 5, as all below.
    #[stored(since = 5, fields = 2)]
    Tell {
        /// The accounts' shard.
        shard: u32,
        /// At most [`AT_ONCE_MAX`].
        notes: Vec<Note>,
    },
    /// Notes that an account has read what it was told.
    #[stored(since = 5, fields = 2)]
    Read {
        /// Which account.
        account: AccountId,
        /// Up to this instant, in milliseconds since 1970.
        until_ms: u64,
    },
    /// Notes what somebody does not want to be written about; all else they do.
    #[stored(since = 5, fields = 3)]
    Choose {
        /// Where they are written to.
        at: Mailbox,
        /// Whose choice it is.
        by: Chooser,
        /// What they do not want.
        unwanted: Unwanted,
    },
    /// Nobody at an address is written about a topic any more.
    #[stored(since = 5, fields = 2)]
    Refuse {
        /// Where they were written to.
        at: Mailbox,
        /// About what.
        topic: Topic,
    },
    /// Forgets what an account was told and has announced.
    #[stored(since = 5, fields = 1)]
    ForgetAccount {
        /// Which account.
        account: AccountId,
    },
    /// Takes in what an organizer has to say. One that is known stays as it is.
    #[stored(since = 5, fields = 3)]
    Announce {
        /// Whose account writes it.
        by: AccountId,
        /// Made by who writes it.
        id: u128,
        /// What is said, and to whom.
        announced: Announced,
    },
    /// Notes that an announcement was written to all.
    #[stored(since = 5, fields = 3)]
    FinishAnnouncement {
        /// Whose account wrote it.
        by: AccountId,
        /// Which.
        id: u128,
        /// How many they were.
        recipients: u32,
    },
    /// Notes what is known of a letter after it was sent. Of level 6.
    #[stored(since = 6, fields = 3)]
    Return {
        /// Its shard.
        shard: u32,
        /// Which message.
        id: MessageId,
        /// What is known.
        news: Return,
    },
    /// Takes in what an organizer wants to have said at a set time, or changes it. Of level 6, as all below.
    #[stored(since = 6, fields = 3)]
    PutTimed {
        /// Whose account writes it.
        by: AccountId,
        /// Made by who writes it.
        id: u128,
        /// What is said, to whom and when.
        timed: Timed,
    },
    /// Forgets a message with a set time.
    #[stored(since = 6, fields = 2)]
    RemoveTimed {
        /// Whose account wrote it.
        by: AccountId,
        /// Which.
        id: u128,
    },
    /// Notes that one was written to all for a date.
    #[stored(since = 6, fields = 4)]
    FinishTimed {
        /// Whose account wrote it.
        by: AccountId,
        /// Which.
        id: u128,
        /// For which date.
        performance: PerformanceId,
        /// How many they were.
        recipients: u32,
    },
    /// Somebody wants to hear when tickets come back to a performance.
    #[stored(since = 6, fields = 3)]
    Wish {
        /// Which.
        performance: PerformanceId,
        /// Who.
        who: Wisher,
        /// In which language they are written to.
        language: String,
    },
    /// These people do not want to hear of it any more.
    #[stored(since = 6, fields = 2)]
    Unwish {
        /// Of which performance.
        performance: PerformanceId,
        /// At most [`AT_ONCE_MAX`].
        who: Vec<Wisher>,
    },
    /// Nobody can hear of it any more.
    #[stored(since = 6, fields = 1)]
    EndWishes {
        /// Of which performance.
        performance: PerformanceId,
    },
    /// Notes who was written to of those who wait.
    #[stored(since = 6, fields = 2)]
    NoteCalls {
        /// For which performance.
        performance: PerformanceId,
        /// Who.
        calls: Calls,
    },
    /// Changes how an account is reached beside e-mail.
    #[stored(since = 6, fields = 2)]
    Profile {
        /// Which account.
        account: AccountId,
        /// What changes.
        change: ProfileChange,
    },
    /// Notes what became of a short message. One that does not wait any more stays as it is.
    #[stored(since = 6, fields = 3)]
    SettleShort {
        /// Whose it is.
        account: AccountId,
        /// Its running number.
        serial: u64,
        /// What became of it.
        result: Sending,
    },
}

/// The command [`Command::Profile`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ProfileChange {
    /// Replaces the preferences.
    #[stored(since = 6)]
    Prefer(Preferences),
    /// Has a code sent to a number. The account keeps the one that it has until the code is typed in.
    #[stored(since = 6, fields = 3)]
    SendCode {
        /// Where it goes.
        number: PhoneNumber,
        /// Drawn by the node that asks.
        code: u32,
        /// The language of short messages from then on.
        language: String,
    },
    /// Somebody typed in this code.
    #[stored(since = 6)]
    Prove(u32),
    /// Forgets the number, and a code that waits.
    #[stored(since = 6)]
    RemovePhone,
}

impl Command {
    /// The shard that it is for.
    #[must_use]
    pub fn shard(&self) -> u32 {
        match self {
            Self::Write { shard, .. }
            | Self::Settle { shard, .. }
            | Self::Tell { shard, .. }
            | Self::Return { shard, .. } => *shard,
            Self::Forget { to, .. } => crate::accounts::shard_of(to),
            Self::Choose { at, .. } | Self::Refuse { at, .. } => at.shard,
            Self::Read { account, .. }
            | Self::ForgetAccount { account }
            | Self::Profile { account, .. }
            | Self::SettleShort { account, .. }
            | Self::Announce { by: account, .. }
            | Self::FinishAnnouncement { by: account, .. }
            | Self::PutTimed { by: account, .. }
            | Self::RemoveTimed { by: account, .. }
            | Self::FinishTimed { by: account, .. } => account.partition(),
            Self::Wish { performance, .. }
            | Self::Unwish { performance, .. }
            | Self::EndWishes { performance }
            | Self::NoteCalls { performance, .. } => shard_of_line(*performance),
        }
    }
}

/// What became of an attempt to send a message.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Sending {
    /// A mail server has taken it.
    #[stored(since = 4)]
    Sent,
    /// It is tried again.
    #[stored(since = 4, fields = 2)]
    Later {
        /// When, in milliseconds since 1970.
        next_ms: u64,
        /// Why.
        because: String,
    },
    /// It will not be sent.
    #[stored(since = 4, fields = 1)]
    GivenUp {
        /// Why.
        because: String,
    },
    /// Its reader chose not to be written about this. Of level 5.
    #[stored(since = 5)]
    Unwanted,
    /// There is no such mailbox. Of level 6.
    #[stored(since = 6, fields = 1)]
    NoMailbox {
        /// What the server says.
        because: String,
    },
}

/// What is known of a letter after it was sent.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Return {
    /// It came back.
    #[stored(since = 6, fields = 2)]
    Bounced {
        /// Why.
        because: String,
        /// Whether others would come back as well.
        is_lasting: bool,
    },
    /// Its reader complained, and is written to no more about what can be refused.
    #[stored(since = 6)]
    Complaint,
    /// Somebody says that its address is right, whatever came back from there.
    #[stored(since = 6)]
    AddressRight,
}

/// What came of a command that was not refused.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// So many messages were not there before.
    #[stored(since = 4, fields = 1)]
    Written {
        /// How many.
        count: u32,
    },
    /// It is noted.
    #[stored(since = 4)]
    Noted,
    /// The code is wrong or too old. No refusal, since the guess is counted.
    #[stored(since = 6)]
    WrongCode,
}

/// Why a command was not carried out.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// More messages than one command may name.
    #[error("at most {AT_ONCE_MAX} messages at once")]
    #[stored(since = 4)]
    TooMany,
    /// Longer than announcements may be, or about more performances.
    #[error("at most {TEXT_CHARS_MAX} characters, about {PERFORMANCES_MAX} performances")]
    #[stored(since = 5)]
    TooLong,
    /// The organizer has written enough today.
    #[error(
        "at most {PER_PERFORMANCE_MAX} announcements a day go to who has tickets of a performance, {PER_DAY_MAX} in all"
    )]
    #[stored(since = 5)]
    EnoughToday,
    /// Longer than messages with a set time may be, for too many price categories, or too far from the date.
    #[error(
        "at most {TEXT_CHARS_MAX} characters and {CATEGORIES_MAX} price categories, from {} days before to {} days after a date",
        -DAYS.start(), DAYS.end()
    )]
    #[stored(since = 6)]
    BeyondBounds,
    /// The organizer has more messages with a set time than one may have.
    #[error(
        "at most {} messages go out on the same day before or after a date, and an account has at most {}",
        timed::PER_DAY_MAX,
        timed::KEPT_MAX
    )]
    #[stored(since = 6)]
    EnoughTimed,
    /// More people wait for tickets of a performance than can be written to.
    #[error("{LINE_MAX} people wait for these tickets already")]
    #[stored(since = 6)]
    LongLine,
    /// The account has asked for enough codes today.
    #[error("at most {CODES_PER_DAY_MAX} codes are sent in a day")]
    #[stored(since = 6)]
    EnoughCodes,
}

/// What changed, for who sends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// A message waits that did not, or an announcement.
    Waiting,
}
