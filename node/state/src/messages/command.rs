//! Message commands and their results.

use marquee_ledger::{AccountId, OrderId, PerformanceId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::announcements::{
    AnnouncementContent, PER_ORGANIZER_DAILY_MAX, PER_PERFORMANCE_DAILY_MAX, PERFORMANCES_MAX, TEXT_CHARS_MAX,
};
use super::direct::DirectEmail;
use super::entity::{MessageDraft, MessageId};
use super::notifications::NewNotification;
use super::opt_outs::{MailboxId, OptOutScope, OptOuts, Topic};
use super::phone::PhoneNumber;
use super::preferences::Preferences;
use super::quotas::{QUOTA_SHARD, QuotaCharge};
use super::scheduled::{self, DAY_OFFSET_RANGE, PRICE_CATEGORIES_MAX, ScheduledMessageSpec};
use super::sms_push::CODES_PER_DAY_MAX;
use super::waitlist::{WAITLIST_LENGTH_MAX, WaitlistMember, WaitlistProgress, waitlist_shard};
use crate::accounts::EmailAddress;

/// The maximum number of messages in one command.
pub const MESSAGE_BATCH_MAX: usize = 1_000;
/// The maximum number of messages per recipient per day in each [rate-limited](super::entity::RateLimitCategory)
/// category.
pub(crate) const PER_RECIPIENT_DAILY_MAX: usize = 5;
/// The maximum number of new-question notifications per support agent per day.
pub(crate) const AGENT_ALERTS_PER_DAY_MAX: usize = 50;
/// The maximum stored length of a failure reason, in bytes.
pub(crate) const FAILURE_REASON_BYTES_MAX: usize = 500;

/// A message command. All are idempotent.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Queues messages for recipients in one shard. Existing messages are left unchanged.
    #[stored(since = 4, fields = 2)]
    Write {
        /// The shard of the recipients' e-mail addresses.
        shard: u32,
        /// The messages, at most [`MESSAGE_BATCH_MAX`].
        messages: Vec<MessageDraft>,
    },
    /// Records the results of delivery attempts. Ignores messages that are no longer pending.
    #[stored(since = 4, fields = 2)]
    Settle {
        /// The messages' shard.
        shard: u32,
        /// The results, at most [`MESSAGE_BATCH_MAX`].
        results: Vec<(MessageId, SendResult)>,
    },
    /// Deletes an account's messages to an e-mail address. Messages for guests and other accounts at the same
    /// address are kept.
    #[stored(since = 4, fields = 2)]
    Forget {
        /// The recipient's e-mail address.
        to: EmailAddress,
        /// The account whose messages are deleted.
        account: AccountId,
    },
    /// Adds in-app notifications for messages that were sent to e-mail addresses in other shards. Requires
    /// feature level 5.
    #[stored(since = 5, fields = 2)]
    #[serde(rename = "Tell")]
    Notify {
        /// The accounts' shard.
        shard: u32,
        /// The notifications, at most [`MESSAGE_BATCH_MAX`].
        notes: Vec<NewNotification>,
    },
    /// Marks an account's notifications as read. Requires feature level 5.
    #[stored(since = 5, fields = 2)]
    Read {
        /// The reader's account.
        account: AccountId,
        /// Notifications up to this time are marked, in Unix milliseconds.
        until_ms: u64,
    },
    /// Replaces a recipient's opt-outs. Requires feature level 5.
    #[stored(since = 5, fields = 3)]
    Choose {
        /// The recipient's mailbox.
        at: MailboxId,
        /// The scope of the choice.
        by: OptOutScope,
        /// The topics to opt out of. All others are enabled.
        unwanted: OptOuts,
    },
    /// Opts all recipients at an e-mail address out of a topic. Requires feature level 5.
    #[stored(since = 5, fields = 2)]
    Refuse {
        /// The recipients' mailbox.
        at: MailboxId,
        /// The topic to opt out of.
        topic: Topic,
    },
    /// Deletes an account's notifications, announcements, scheduled messages and phone data. Requires feature
    /// level 5.
    #[stored(since = 5, fields = 1)]
    ForgetAccount {
        /// The account whose data is deleted.
        account: AccountId,
    },
    /// Stores an organizer's announcement, unless it already exists. Requires feature level 5.
    #[stored(since = 5, fields = 3)]
    Announce {
        /// The author's account.
        by: AccountId,
        /// The announcement's id, chosen by the submitter.
        id: u128,
        /// The content and audience.
        announced: AnnouncementContent,
    },
    /// Records that an announcement was queued for all recipients. Requires feature level 5.
    #[stored(since = 5, fields = 3)]
    FinishAnnouncement {
        /// The author's account.
        by: AccountId,
        /// The announcement's id.
        id: u128,
        /// The number of recipients.
        recipients: u32,
    },
    /// Records feedback on a sent e-mail, such as a bounce or complaint. Requires feature level 6.
    #[stored(since = 6, fields = 3)]
    Return {
        /// The message's shard.
        shard: u32,
        /// The message's id.
        id: MessageId,
        /// The feedback.
        news: DeliveryFeedback,
    },
    /// Creates or updates an organizer's scheduled message. Requires feature level 6, as do all variants
    /// below.
    #[stored(since = 6, fields = 3)]
    PutTimed {
        /// The author's account.
        by: AccountId,
        /// The scheduled message's id, chosen by the submitter.
        id: u128,
        /// The content, audience and schedule.
        timed: ScheduledMessageSpec,
    },
    /// Deletes a scheduled message. From feature level 16 on, it deletes one batch of the message's send records, and
    /// returns [`Outcome::Written`] if it must be repeated for the rest.
    #[stored(since = 6, fields = 2)]
    RemoveTimed {
        /// The author's account.
        by: AccountId,
        /// The scheduled message's id.
        id: u128,
    },
    /// Records that a scheduled message was queued for all recipients of one performance.
    #[stored(since = 6, fields = 4)]
    FinishTimed {
        /// The author's account.
        by: AccountId,
        /// The scheduled message's id.
        id: u128,
        /// The performance that it was sent for.
        performance: PerformanceId,
        /// The number of recipients.
        recipients: u32,
    },
    /// Adds a person to a performance's waitlist.
    #[stored(since = 6, fields = 3)]
    Wish {
        /// The sold-out performance.
        performance: PerformanceId,
        /// The account or guest to add.
        who: WaitlistMember,
        /// The language for notifications.
        language: String,
    },
    /// Removes people from a performance's waitlist.
    #[stored(since = 6, fields = 2)]
    Unwish {
        /// The waitlist's performance.
        performance: PerformanceId,
        /// The people to remove, at most [`MESSAGE_BATCH_MAX`].
        who: Vec<WaitlistMember>,
    },
    /// Deletes a performance's waitlist.
    #[stored(since = 6, fields = 1)]
    EndWishes {
        /// The waitlist's performance.
        performance: PerformanceId,
    },
    /// Records the position up to which the people on a waitlist have been notified.
    #[stored(since = 6, fields = 2)]
    NoteCalls {
        /// The waitlist's performance.
        performance: PerformanceId,
        /// The notification progress.
        calls: WaitlistProgress,
    },
    /// Changes an account's SMS and push settings.
    #[stored(since = 6, fields = 2)]
    Profile {
        /// The account to update.
        account: AccountId,
        /// The change to apply.
        change: ProfileChange,
    },
    /// Records the result of an SMS or push delivery attempt. Ignores a message that is no longer pending.
    #[stored(since = 6, fields = 3)]
    SettleShort {
        /// The recipient's account.
        account: AccountId,
        /// The message's sequence number.
        serial: u64,
        /// The result of the attempt.
        result: SendResult,
    },
    /// Adds an action's charges to their quota counters, or refuses if one exceeds its limit. Requires feature
    /// level 9.
    #[stored(since = 9, fields = 2)]
    Count {
        /// The action's id, chosen by the submitter. A counter includes each action once.
        action: u128,
        /// The charges, at most [`MESSAGE_BATCH_MAX`], each for a different counter.
        charges: Vec<QuotaCharge>,
    },
    /// Reverts [`Command::Count`] for an action that did not happen. Requires feature level 9.
    #[stored(since = 9, fields = 2)]
    Uncount {
        /// The id under which the action was counted.
        action: u128,
        /// The charges that were counted.
        charges: Vec<QuotaCharge>,
    },
    /// Deletes the messages about an order to one e-mail address. With the last guest order of that e-mail address, its
    /// other finished guest messages go too. Requires feature level 10; see [`Command::forget_recipient`].
    #[stored(since = 10, fields = 3)]
    ForgetRecipient {
        /// The shard of the e-mail address.
        shard: u32,
        /// The lowest possible message id for the e-mail address, which itself must stay out of the log.
        first: MessageId,
        /// The order from which the recipient was erased, or `None` for all guest messages that concern no order.
        order: Option<OrderId>,
    },
    /// Like [`Unwish`](Self::Unwish) for one guest, but without writing the e-mail address to the log. Requires feature
    /// level 10.
    #[stored(since = 10, fields = 2)]
    ForgetWaitingGuest {
        /// The waitlist's performance.
        performance: PerformanceId,
        /// The guest's mailbox.
        at: MailboxId,
    },
    /// Like [`ForgetAccount`](Self::ForgetAccount), but keeps the announcements and scheduled messages, which belong to
    /// the organization with the same id. Requires feature level 11.
    #[stored(since = 11, fields = 1)]
    ForgetPerson {
        /// The account whose data is deleted.
        account: AccountId,
    },
    /// Queues an e-mail, unless one with its id exists.
    #[stored(since = 20, prefixed)]
    Queue(Box<DirectEmail>),
    /// Lists an order under an e-mail address that it got after its confirmation was sent, so that booking recovery,
    /// account linking and erasure find it. Sends nothing. Idempotent.
    #[stored(since = 22, fields = 3, prefixed)]
    RegisterOrder {
        /// The buyer's new e-mail address.
        to: EmailAddress,
        /// The order.
        order: OrderId,
        /// The buyer's account.
        account: Option<AccountId>,
    },
}

/// The change made by [`Command::Profile`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ProfileChange {
    /// Replaces the preferences.
    #[stored(since = 6)]
    Prefer(Preferences),
    /// Sends a verification code to a phone number. The account keeps its current number until the code is
    /// entered.
    #[stored(since = 6, fields = 3)]
    SendCode {
        /// The number to verify.
        number: PhoneNumber,
        /// The code, generated by the submitting node.
        code: u32,
        /// The new language for SMS and push messages.
        language: String,
    },
    /// Checks a verification code that the user entered.
    #[stored(since = 6)]
    Prove(u32),
    /// Removes the phone number and any pending code.
    #[stored(since = 6)]
    RemovePhone,
}

impl Command {
    /// Returns the command that deletes the messages about an order to an e-mail address.
    #[must_use]
    pub fn forget_recipient(to: &EmailAddress, order: Option<OrderId>) -> Self {
        let first = MessageId(*MessageId::range_for_recipient(to).start());
        Self::ForgetRecipient { shard: crate::accounts::shard_of(to), first, order }
    }

    /// Returns the shard that the command targets.
    #[must_use]
    pub fn shard(&self) -> u32 {
        match self {
            Self::Write { shard, .. }
            | Self::Settle { shard, .. }
            | Self::Notify { shard, .. }
            | Self::ForgetRecipient { shard, .. }
            | Self::Return { shard, .. } => *shard,
            Self::Forget { to, .. } | Self::RegisterOrder { to, .. } => crate::accounts::shard_of(to),
            Self::Queue(draft) => crate::accounts::shard_of(&draft.to),
            Self::Choose { at, .. } | Self::Refuse { at, .. } => at.shard,
            Self::Read { account, .. }
            | Self::ForgetAccount { account }
            | Self::ForgetPerson { account }
            | Self::Profile { account, .. }
            | Self::SettleShort { account, .. }
            | Self::Announce { by: account, .. }
            | Self::FinishAnnouncement { by: account, .. }
            | Self::PutTimed { by: account, .. }
            | Self::RemoveTimed { by: account, .. }
            | Self::FinishTimed { by: account, .. } => account.partition(),
            Self::Wish { performance, .. }
            | Self::Unwish { performance, .. }
            | Self::ForgetWaitingGuest { performance, .. }
            | Self::EndWishes { performance }
            | Self::NoteCalls { performance, .. } => waitlist_shard(*performance),
            Self::Count { .. } | Self::Uncount { .. } => QUOTA_SHARD,
        }
    }
}

/// The result of a delivery attempt.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum SendResult {
    /// The mail server or relay accepted the message.
    #[stored(since = 4)]
    Sent,
    /// The attempt failed and will be retried.
    #[stored(since = 4, fields = 2)]
    Later {
        /// The time of the next attempt, in Unix milliseconds.
        next_ms: u64,
        /// The failure reason.
        because: String,
    },
    /// The attempt failed and will not be retried.
    #[stored(since = 4, fields = 1)]
    GivenUp {
        /// The failure reason.
        because: String,
    },
    /// The recipient has opted out of this topic. Requires feature level 5.
    #[stored(since = 5)]
    Unwanted,
    /// The mailbox does not exist. Requires feature level 6.
    #[stored(since = 6, fields = 1)]
    NoMailbox {
        /// The mail server's response.
        because: String,
    },
}

/// Feedback on an e-mail after it was sent.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DeliveryFeedback {
    /// The e-mail bounced.
    #[stored(since = 6, fields = 2)]
    Bounced {
        /// The bounce reason.
        because: String,
        /// Whether it is a hard bounce, so that later e-mails would bounce too.
        is_lasting: bool,
    },
    /// The recipient reported the e-mail as spam, and is opted out of all optional topics.
    #[stored(since = 6)]
    Complaint,
    /// A user confirmed that the e-mail address is correct, which overrides earlier bounces.
    #[stored(since = 6)]
    AddressRight,
}

/// The result of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// Messages were stored, or [`Command::RemoveTimed`] deleted this many send records and more remain.
    #[stored(since = 4, fields = 1)]
    Written {
        /// The number of messages that were new.
        count: u32,
    },
    /// The change was recorded.
    #[stored(since = 4)]
    Noted,
    /// The code is wrong or has expired. This is not a refusal, because the failed attempt is recorded.
    #[stored(since = 6)]
    WrongCode,
    /// An action is included in its quota counters.
    #[stored(since = 9, fields = 1)]
    Counted {
        /// Whether none of the counters included it before.
        is_new: bool,
    },
}

/// The reason why a command was refused.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The command has too many items.
    #[error("at most {MESSAGE_BATCH_MAX} messages at once")]
    #[stored(since = 4)]
    TooMany,
    /// The announcement is too long, or covers too many performances.
    #[error("at most {TEXT_CHARS_MAX} characters, about {PERFORMANCES_MAX} performances")]
    #[stored(since = 5)]
    TooLong,
    /// The organizer has reached a daily limit on announcements.
    #[error(
        "at most {PER_PERFORMANCE_DAILY_MAX} announcements per day can be sent for a performance, and {PER_ORGANIZER_DAILY_MAX} in total"
    )]
    #[stored(since = 5)]
    EnoughToday,
    /// The scheduled message is too long, lists too many price categories, or has a send time out of range.
    #[error(
        "at most {TEXT_CHARS_MAX} characters and {PRICE_CATEGORIES_MAX} price categories, from {} days before to {} days after a performance",
        -DAY_OFFSET_RANGE.start(), DAY_OFFSET_RANGE.end()
    )]
    #[stored(since = 6)]
    BeyondBounds,
    /// The organizer has reached a limit on scheduled messages.
    #[error(
        "at most {} messages can be scheduled for the same day relative to a performance, and an account can have at most {}",
        scheduled::SAME_DAY_MAX,
        scheduled::PER_ACCOUNT_MAX
    )]
    #[stored(since = 6)]
    EnoughTimed,
    /// The performance's waitlist is full.
    #[error("the waiting list is full: it has {WAITLIST_LENGTH_MAX} entries")]
    #[stored(since = 6)]
    LongLine,
    /// The account has reached its daily limit of verification codes.
    #[error("at most {CODES_PER_DAY_MAX} codes can be sent per day")]
    #[stored(since = 6)]
    EnoughCodes,
    /// A charge exceeds its quota.
    #[error("a quota is used up")]
    #[stored(since = 9, fields = 2)]
    OverQuota {
        /// The position of the charge in the command.
        index: u32,
        /// The time until its counter resets, in milliseconds.
        wait_ms: u64,
    },
}

/// A change notification for the delivery workers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    /// A new message or announcement is pending.
    Waiting,
}
