//! The messages component of the state machine. All writes to its tables happen here.

use std::collections::{BTreeMap, BTreeSet, btree_map};

use marquee_ledger::{AccountId, FatalError, TableVisitor};
use marquee_schema::Level;
use redb::WriteTransaction;

use super::announcements::{AnnouncementTables, PERFORMANCES_MAX, TEXT_CHARS_MAX};
use super::bounces;
use super::command::{
    Change, Command, FAILURE_REASON_BYTES_MAX, MESSAGE_BATCH_MAX, Outcome, ProfileChange, Refusal, SendResult,
};
use super::direct::QueuedEmail;
use super::entity::{Message, MessageDraft, MessageId, MessageStatus};
use super::notifications::NewNotification;
use super::opt_outs::MailboxId;
use super::phone::PhoneState;
use super::quotas::QuotaTables;
use super::scheduled::{REMOVAL_BATCH_MAX, ScheduledTables};
use super::sms_push::PhoneMessageTables;
use super::stored::StoredMessage;
use super::tables::{RecipientTables, TableNames, Tables};
use super::waitlist::{WaitlistEntry, WaitlistTables};
use crate::accounts::shard_of;
use crate::component::{Component, EntryContext};
use crate::levels;
use crate::machine::PublicChange;
use crate::partition::Partition;

/// The retention period of a message, in milliseconds: half a year.
const RETENTION_MS: u64 = 183 * DAY_MS;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// A write command deletes up to this many expired messages, plus one for each message that it carries, so
/// expired messages cannot accumulate.
const SWEEP_BATCH_MIN: usize = 8;

/// The messages of one group.
pub struct Messages {
    names: TableNames,
    /// Set when a command deletes expired messages. The state machine resets it.
    pub(crate) has_expired_rows: bool,
}

impl Messages {
    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: TableNames::new(namespace), has_expired_rows: false }
    }

    /// Returns the shards that contain messages, opt-outs or waitlists.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, FatalError> {
        let mut shards = self.names.choices.shards(state)?;
        shards.extend(self.names.wishes.shards(state)?);
        if self.names.email.messages.exists(state)? {
            shards.extend(Tables::open(state, &self.names.email)?.shards()?);
        }
        Ok(shards)
    }
}

impl Component for Messages {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    /// Does nothing, because the tables are created on first use; see `tables`.
    fn open(&mut self, _state: &WriteTransaction, _all: &mut Vec<Change>) -> Result<(), FatalError> {
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit_tables(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        changes: &mut Vec<Change>,
    ) -> Result<Result<Outcome, Refusal>, FatalError> {
        let mut tables = Tables::open(entry.state, &self.names.email)?;
        let state = entry.state;
        let now_ms = entry.at.now_ms;
        let people = || RecipientTables::open(state, &self.names, entry.level);
        let short = || PhoneMessageTables::open(state, &self.names.short);
        let announcements = || AnnouncementTables::open(state, &self.names.announcements);
        let timed = || ScheduledTables::open(state, &self.names.timed);
        let wishes = || WaitlistTables::open(state, &self.names.wishes);
        let quotas = || QuotaTables::open(state, &self.names.quotas);
        let has_people = entry.level >= levels::REMINDERS;
        match command {
            Command::Write { messages, .. } if messages.len() > MESSAGE_BATCH_MAX => {
                Ok(Err(Refusal::TooMany))
            }
            Command::Settle { results, .. } if results.len() > MESSAGE_BATCH_MAX => Ok(Err(Refusal::TooMany)),
            Command::Notify { notes, .. } if notes.len() > MESSAGE_BATCH_MAX => Ok(Err(Refusal::TooMany)),
            Command::Write { shard, messages } => {
                self.has_expired_rows |= tables
                    .sweep_expired(now_ms.saturating_sub(RETENTION_MS), messages.len() + SWEEP_BATCH_MIN)?;
                let mut people = has_people.then(people).transpose()?;
                let mut quotas = (entry.level >= levels::MESSAGE_QUOTAS).then(quotas).transpose()?;
                if let Some(quotas) = &mut quotas {
                    quotas.sweep_expired(messages.len(), now_ms)?;
                }
                let count = queue_messages(
                    &mut tables,
                    people.as_mut(),
                    quotas.as_mut(),
                    *shard,
                    messages,
                    now_ms,
                    entry.level,
                )?;
                if count > 0 {
                    changes.push(Change::Waiting);
                }
                Ok(Ok(Outcome::Written { count }))
            }
            Command::Settle { shard, results } => {
                for (id, result) in results {
                    record_send_result(&mut tables, (*shard, *id), result, now_ms, entry.level)?;
                }
                Ok(Ok(Outcome::Noted))
            }
            Command::Forget { to, account } => {
                tables.remove_account_messages(to, *account, entry.level)?;
                if has_people {
                    people()?.choices.remove_account(MailboxId::from_email(to), *account)?;
                }
                Ok(Ok(Outcome::Noted))
            }
            Command::ForgetRecipient { shard, first, order } => {
                tables.remove_order_messages(*shard, first.0, *order)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Notify { notes, .. } => {
                let mut people = people()?;
                let mut waits = false;
                for note in notes {
                    waits |= people.add_notification(note, now_ms)?;
                }
                changes.extend(waits.then_some(Change::Waiting));
                Ok(Ok(Outcome::Noted))
            }
            Command::Read { account, until_ms } => {
                people()?.notifications.mark_read(*account, (*until_ms).min(now_ms))?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Choose { at, by, unwanted } => {
                people()?.choices.set_opt_outs(*at, *by, *unwanted)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Refuse { at, topic } => {
                people()?.choices.unsubscribe_mailbox(*at, *topic)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::ForgetPerson { account } => {
                people()?.notifications.remove_account(*account)?;
                short()?.remove_account(*account)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::ForgetAccount { account } => {
                people()?.notifications.remove_account(*account)?;
                announcements()?.remove_by_author(*account)?;
                if entry.level >= levels::SCHEDULED_MESSAGES {
                    timed()?.remove_by_author(*account)?;
                }
                if entry.level >= levels::SMS_AND_PUSH {
                    short()?.remove_account(*account)?;
                }
                Ok(Ok(Outcome::Noted))
            }
            Command::Announce { announced, .. }
                if announced.text.chars().count() > TEXT_CHARS_MAX
                    || announced.performances.len() > PERFORMANCES_MAX =>
            {
                Ok(Err(Refusal::TooLong))
            }
            Command::Announce { by, id, announced } => {
                if !announcements()?.add(*by, *id, announced, now_ms)? {
                    return Ok(Err(Refusal::EnoughToday));
                }
                changes.push(Change::Waiting);
                Ok(Ok(Outcome::Noted))
            }
            Command::FinishAnnouncement { by, id, recipients } => {
                announcements()?.finish_fan_out(*by, *id, *recipients)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Return { shard, id, news } => {
                let choices = &mut people()?.choices;
                bounces::record_feedback(&mut tables, choices, (*shard, *id), news, now_ms, entry.level)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::PutTimed { by, id, timed: said } => {
                Ok(timed()?.put(*by, *id, said, now_ms)?.map(|()| Outcome::Noted))
            }
            Command::RemoveTimed { by, id } => {
                let count = if entry.level >= levels::BOUNDED_WORK { REMOVAL_BATCH_MAX } else { u32::MAX };
                let has_more = timed()?.remove(*by, *id, count)?;
                Ok(Ok(if has_more { Outcome::Written { count } } else { Outcome::Noted }))
            }
            Command::FinishTimed { by, id, performance, recipients } => {
                timed()?.mark_sent(*by, *id, *performance, *recipients)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Wish { performance, who, language } => {
                let wish = WaitlistEntry { who: who.clone(), language: language.clone(), since_ms: now_ms };
                let is_noted = wishes()?.add(*performance, &wish, entry.level)?;
                Ok(if is_noted { Ok(Outcome::Noted) } else { Err(Refusal::LongLine) })
            }
            Command::Unwish { who, .. } if who.len() > MESSAGE_BATCH_MAX => Ok(Err(Refusal::TooMany)),
            Command::Unwish { performance, who } => {
                let mut wishes = wishes()?;
                who.iter().try_for_each(|who| wishes.remove(*performance, who))?;
                Ok(Ok(Outcome::Noted))
            }
            Command::ForgetWaitingGuest { performance, at } => {
                wishes()?.remove_by_hash(*performance, at.hash)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::EndWishes { performance } => {
                wishes()?.delete_waitlist(*performance)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Profile { account, change } => {
                change_profile(&mut short()?, (*account, change), now_ms, changes)
            }
            Command::SettleShort { account, serial, result } => {
                short()?.record_send_result(*account, *serial, result, now_ms)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Count { charges, .. } | Command::Uncount { charges, .. }
                if charges.len() > MESSAGE_BATCH_MAX =>
            {
                Ok(Err(Refusal::TooMany))
            }
            Command::Count { action, charges } => quotas()?.count(*action, charges, now_ms),
            Command::Uncount { action, charges } => {
                quotas()?.uncount(*action, charges, now_ms)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Queue(draft) => {
                let is_new = tables.message(shard_of(&draft.to), draft.id)?.is_none();
                if is_new {
                    let state = MessageStatus::Waiting { next_ms: now_ms, because: String::new() };
                    let email =
                        QueuedEmail { draft: (**draft).clone(), written_ms: now_ms, failures: 0, state };
                    tables.put(&StoredMessage::Direct(email), None, entry.level)?;
                    changes.push(Change::Waiting);
                }
                Ok(Ok(Outcome::Written { count: is_new.into() }))
            }
            Command::RegisterOrder { to, order, account } => {
                tables.register_order(to, *order, *account)?;
                Ok(Ok(Outcome::Written { count: 0 }))
            }
            Command::NoteCalls { performance, calls } => {
                wishes()?.record_progress(*performance, calls)?;
                Ok(Ok(Outcome::Noted))
            }
        }
    }

    fn partition(command: &Command) -> Partition {
        Partition::Shard(command.shard())
    }

    fn publish(&mut self, _change: Change, _now_ms: u64) -> Option<PublicChange> {
        None
    }

    fn may_repeat(_command: &Command) -> bool {
        true
    }
}

/// Stores the messages that are new, and returns their count. Messages that the recipient opted out of are
/// stored but not sent.
fn queue_messages(
    tables: &mut Tables<'_>,
    mut people: Option<&mut RecipientTables<'_>>,
    mut quotas: Option<&mut QuotaTables<'_>>,
    shard: u32,
    drafts: &[MessageDraft],
    now_ms: u64,
    level: Level,
) -> Result<u32, FatalError> {
    let mut count = 0;
    // Cache the bounce check per e-mail address. It reads every message to the address, and a box office can
    // use one address for thousands of orders.
    let mut left_alone = BTreeMap::new();
    for draft in drafts {
        if tables.message(shard, draft.id)?.is_some()
            || is_rate_limited(tables, quotas.as_deref_mut(), draft, now_ms, level)?
        {
            continue;
        }
        let mut state = MessageStatus::Waiting { next_ms: now_ms, because: String::new() };
        let mut is_left_alone = || match left_alone.entry(MailboxId::from_email(&draft.to).hash) {
            btree_map::Entry::Occupied(known) => Ok(*known.get()),
            btree_map::Entry::Vacant(unknown) => {
                bounces::is_suppressed(tables, &draft.to, now_ms).map(|is| *unknown.insert(is))
            }
        };
        // No bounces are recorded below feature level 6, so this needs no level check.
        if !draft.about.bypasses_suppression(level) && is_left_alone()? {
            state = MessageStatus::GivenUp { at_ms: now_ms, because: bounces::SUPPRESSION_REASON.to_owned() };
        }
        if let Some(people) = &mut people {
            let unwanted = people.choices.opt_outs(MailboxId::from_email(&draft.to), draft.account)?;
            if draft.about.topic().is_some_and(|topic| unwanted.has(topic)) {
                state = MessageStatus::Unwanted { at_ms: now_ms };
            }
            if let Some(note) =
                NewNotification::from_draft(draft).filter(|note| note.account.partition() == shard)
            {
                people.add_notification(&note, now_ms)?;
            }
        }
        let message = Message { draft: draft.clone(), written_ms: now_ms, failures: 0, state };
        tables.put(&StoredMessage::Listed(message), None, level)?;
        count += 1;
    }
    Ok(count)
}

/// Returns whether the recipient has reached the daily limit for this message's category, and otherwise counts
/// the message. Below feature level 9 there are no `quotas`, and the stored messages are counted instead.
fn is_rate_limited(
    tables: &Tables<'_>,
    quotas: Option<&mut QuotaTables<'_>>,
    draft: &MessageDraft,
    now_ms: u64,
    level: Level,
) -> Result<bool, FatalError> {
    let Some(category) = draft.about.rate_limit_category() else { return Ok(false) };
    if let Some(quotas) = quotas {
        return Ok(!quotas.count_email(draft, category, now_ms, level)?);
    }
    let is_recent = |message: &&Message| {
        message.draft.about.rate_limit_category() == Some(category)
            && message.written_ms.saturating_add(DAY_MS) > now_ms
    };
    Ok(tables.messages_to(&draft.to)?.iter().filter_map(StoredMessage::listed).filter(is_recent).count()
        >= category.daily_max())
}

fn record_send_result(
    tables: &mut Tables<'_>,
    (shard, id): (u32, MessageId),
    result: &SendResult,
    now_ms: u64,
    level: Level,
) -> Result<(), FatalError> {
    let Some(before) = tables.message(shard, id)? else { return Ok(()) };
    if !matches!(before.status(), MessageStatus::Waiting { .. }) {
        return Ok(());
    }
    let (state, failures) = status_after_attempt(result, before.failures(), now_ms);
    tables.put(&before.with_status(state, failures), Some(&before), level)
}

/// Returns a message's status and failure count after a delivery attempt.
pub(super) fn status_after_attempt(result: &SendResult, failures: u16, at_ms: u64) -> (MessageStatus, u16) {
    let failed = |state| (state, failures.saturating_add(1));
    match result {
        SendResult::Sent => (MessageStatus::Sent { at_ms }, failures),
        SendResult::Unwanted => (MessageStatus::Unwanted { at_ms }, failures),
        SendResult::Later { next_ms, because } => {
            failed(MessageStatus::Waiting { next_ms: *next_ms, because: truncate_reason(because) })
        }
        SendResult::GivenUp { because } => {
            failed(MessageStatus::GivenUp { at_ms, because: truncate_reason(because) })
        }
        SendResult::NoMailbox { because } => {
            failed(MessageStatus::Bounced { at_ms, because: truncate_reason(because), is_lasting: true })
        }
    }
}

fn change_profile(
    short: &mut PhoneMessageTables<'_>,
    (account, change): (AccountId, &ProfileChange),
    now_ms: u64,
    changes: &mut Vec<Change>,
) -> Result<Result<Outcome, Refusal>, FatalError> {
    match change {
        ProfileChange::Prefer(chosen) => {
            short.update_profile(account, |profile| profile.preferences = chosen.clone())?
        }
        ProfileChange::RemovePhone => {
            short.update_profile(account, |profile| profile.phone = PhoneState::default())?
        }
        ProfileChange::SendCode { number, code, language } => {
            if !short.send_code(account, (number, *code), language, now_ms)? {
                return Ok(Err(Refusal::EnoughCodes));
            }
            changes.push(Change::Waiting);
        }
        ProfileChange::Prove(code) => {
            if !short.update_profile(account, |profile| profile.phone.verify_code(*code, now_ms))? {
                return Ok(Ok(Outcome::WrongCode));
            }
        }
    }
    Ok(Ok(Outcome::Noted))
}

pub(super) fn truncate_reason(reason: &str) -> String {
    reason[..reason.floor_char_boundary(FAILURE_REASON_BYTES_MAX)].to_owned()
}
