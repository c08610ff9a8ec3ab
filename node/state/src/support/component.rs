//! The support component of the state machine. All writes to its tables happen here.

use std::collections::BTreeSet;

use marquee_ledger::{ConversationId, FatalError, TableVisitor};
use redb::WriteTransaction;

use super::command::{Change, Command, EMAIL_BATCH_MAX, OpenConversation, Outcome, Refusal};
use super::entity::{
    Author, CONVERSATION_LENGTH_MAX, CONVERSATIONS_PER_DAY_MAX, Conversation, ConversationStatus,
    MESSAGES_PER_DAY_MAX, REQUESTER_MESSAGES_MAX, Requester, SUBJECT_CHARS_MAX, SupportMessage,
    TEXT_CHARS_MAX,
};
use super::tables::{TableNames, Tables};
use crate::apply_error::{self, PartRefusal, split_refusal};
use crate::component::{Component, EntryContext};
use crate::levels;
use crate::machine::PublicChange;
use crate::partition::Partition;

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// The retention period of an inactive conversation, in milliseconds: one year.
const RETENTION_MS: u64 = 365 * DAY_MS;
/// The maximum number of expired conversations deleted whenever a new one starts.
const SWEEP_BATCH_MAX: usize = 2;

/// The conversations of one group.
pub struct Support {
    names: TableNames,
    /// Set when a command deletes expired conversations. The state machine resets it.
    pub(crate) has_expired_rows: bool,
}

impl Support {
    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: TableNames::new(namespace), has_expired_rows: false }
    }

    /// Returns the shards that contain conversations.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, FatalError> {
        if self.names.conversations.exists(state)? {
            Tables::open(state, &self.names)?.shards()
        } else {
            Ok(BTreeSet::new())
        }
    }
}

impl Component for Support {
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
        let tables = Tables::open(entry.state, &self.names)?;
        let notifies_agents = entry.level >= levels::AGENT_NOTIFICATIONS;
        let mut step = ApplyContext {
            tables,
            now_ms: entry.at.now_ms,
            index: entry.at.index,
            notifies_agents,
            changes,
            has_expired_rows: &mut self.has_expired_rows,
        };
        let answer = match command {
            Command::Open(opening) => step.open_conversation(opening),
            Command::Say { conversation, by, text, seen, is_mailed } => {
                step.add_message(*conversation, (*by, text), *seen, *is_mailed)
            }
            Command::Assign { conversation, to } => {
                step.update_conversation(*conversation, |known, _now_ms| {
                    known.assignee = *to;
                    Ok(())
                })
            }
            Command::Mark { conversation, state, seen } => {
                step.update_conversation(*conversation, |known, now_ms| {
                    if *state != ConversationStatus::Open && *seen < known.asked {
                        return Err(Refusal::Asked);
                    }
                    known.set_status(*state, now_ms);
                    Ok(())
                })
            }
            Command::Post { emails, .. } => {
                let emails = emails.iter().take(EMAIL_BATCH_MAX);
                emails.copied().try_for_each(|email| step.tables.dequeue_email(email))?;
                Ok(Outcome::Noted)
            }
            Command::Forget { account } => {
                let all = step.tables.requester_conversations(account.partition(), account.0, usize::MAX)?;
                all.into_iter().try_for_each(|id| step.tables.remove(id))?;
                Ok(Outcome::Noted)
            }
            Command::ForgetGuest { shard, guest } => {
                let all = step.tables.requester_conversations(*shard, *guest, usize::MAX)?;
                all.into_iter().try_for_each(|id| step.tables.remove(id))?;
                Ok(Outcome::Noted)
            }
            Command::Remove { conversation } => {
                step.tables.remove(*conversation)?;
                Ok(Outcome::Noted)
            }
        };
        split_refusal(answer)
    }

    fn partition(command: &Command) -> Partition {
        Partition::Shard(command.shard())
    }

    fn publish(&mut self, _change: Change, _now_ms: u64) -> Option<PublicChange> {
        None
    }

    /// Returns `false` for commands that add a message, which a retry would duplicate.
    fn may_repeat(command: &Command) -> bool {
        match command {
            Command::Assign { .. }
            | Command::Mark { .. }
            | Command::Post { .. }
            | Command::Forget { .. }
            | Command::ForgetGuest { .. }
            | Command::Remove { .. } => true,
            Command::Open(_) | Command::Say { .. } => false,
        }
    }
}

type ApplyError = apply_error::ApplyError<Refusal>;

impl PartRefusal for Refusal {}

struct ApplyContext<'s> {
    tables: Tables<'s>,
    now_ms: u64,
    /// The index of the log entry.
    index: u64,
    /// Whether the feature level notifies agents of new questions.
    notifies_agents: bool,
    changes: &'s mut Vec<Change>,
    has_expired_rows: &'s mut bool,
}

impl ApplyContext<'_> {
    fn open_conversation(&mut self, opening: &OpenConversation) -> Result<Outcome, ApplyError> {
        let shard = opening.requester.shard();
        let person = opening.requester.index_key();
        let is_one_line = !opening.subject.chars().any(char::is_control);
        if !is_valid_text(&opening.subject, SUBJECT_CHARS_MAX)
            || !is_one_line
            || !is_valid_text(&opening.text, TEXT_CHARS_MAX)
        {
            return Err(Refusal::Invalid.into());
        }
        let latest = self.tables.requester_conversations(shard, person, CONVERSATIONS_PER_DAY_MAX)?;
        let is_recent = |id: &ConversationId| id.millis().saturating_add(DAY_MS) > self.now_ms;
        if latest.len() == CONVERSATIONS_PER_DAY_MAX && latest.iter().all(is_recent) {
            return Err(Refusal::TooMany.into());
        }
        let written = self.next_daily_count(self.latest_conversation(&opening.requester)?.as_ref())?;
        // No refusals past this point.
        *self.has_expired_rows |=
            self.tables.sweep_inactive(self.now_ms.saturating_sub(RETENTION_MS), SWEEP_BATCH_MAX)?;
        let conversation = Conversation {
            id: self.unused_id(shard)?,
            requester: opening.requester.clone(),
            secret: opening.secret,
            subject: opening.subject.clone(),
            order: opening.order,
            event: opening.event,
            state: ConversationStatus::Open,
            since_ms: self.now_ms,
            assignee: None,
            lines: 1,
            asked: 1,
            written,
        };
        self.tables.put(&conversation, None)?;
        self.tables.put_message(
            conversation.id,
            &SupportMessage {
                number: 1,
                by: Author::Requester,
                text: opening.text.clone(),
                at_ms: self.now_ms,
            },
        )?;
        if opening.is_mailed {
            self.queue_email((conversation.id, 1))?;
        }
        Ok(Outcome::Opened(conversation.id))
    }

    /// Returns a requester's latest conversation. It holds the daily message count for all their
    /// conversations, so one read is enough.
    fn latest_conversation(&self, requester: &Requester) -> Result<Option<Conversation>, FatalError> {
        let latest = self.tables.requester_conversations(requester.shard(), requester.index_key(), 1)?;
        latest.first().map_or(Ok(None), |id| self.tables.conversation(*id))
    }

    /// Returns the requester's daily counter (day number and message count) after one more message. Refuses
    /// if the daily limit is reached.
    fn next_daily_count(&self, latest: Option<&Conversation>) -> Result<(u64, u16), Refusal> {
        let today = self.now_ms / DAY_MS;
        match latest.map_or((today, 0), |latest| latest.written) {
            (day, count) if day != today || count == 0 => Ok((today, 1)),
            (_today, count) if count >= MESSAGES_PER_DAY_MAX => Err(Refusal::WrittenEnough),
            (_today, count) => Ok((today, count + 1)),
        }
    }

    /// Returns an unused id. Several conversations can start in one log entry or in the same millisecond.
    fn unused_id(&self, shard: u32) -> Result<ConversationId, FatalError> {
        let mut counter = self.index;
        loop {
            let id = ConversationId::from_parts(self.now_ms, shard, counter);
            if self.tables.conversation(id)?.is_none() {
                return Ok(id);
            }
            counter += 1;
        }
    }

    fn add_message(
        &mut self,
        id: ConversationId,
        (by, text): (Author, &str),
        seen: u16,
        is_mailed: bool,
    ) -> Result<Outcome, ApplyError> {
        let before = self.tables.conversation(id)?.ok_or(Refusal::Unknown)?;
        if !is_valid_text(text, TEXT_CHARS_MAX) {
            return Err(Refusal::Invalid.into());
        }
        let lines_max =
            if by == Author::Requester { REQUESTER_MESSAGES_MAX } else { CONVERSATION_LENGTH_MAX };
        if before.lines >= lines_max {
            return Err(Refusal::Full.into());
        }
        // Prevent two agents from answering the same question concurrently.
        if let Author::Agent(agent) = by
            && self.tables.is_answered_since(id, seen, agent)?
        {
            return Err(Refusal::Asked.into());
        }
        let latest = match by {
            Author::Requester => self.latest_conversation(&before.requester)?,
            Author::Agent(_) | Author::Note(_) => None,
        };
        let written = latest.as_ref().map(|latest| self.next_daily_count(Some(latest))).transpose()?;
        // No refusals past this point.
        let mut after = before.clone();
        after.lines += 1;
        match (latest, written) {
            (Some(latest), Some(written)) if latest.id != id => {
                self.tables.put(&Conversation { written, ..latest.clone() }, Some(&latest))?;
            }
            (_latest, written) => after.written = written.unwrap_or(after.written),
        }
        match by {
            Author::Requester => {
                after.asked = after.lines;
                after.set_status(ConversationStatus::Open, self.now_ms);
            }
            // If the requester wrote again in the meantime, the conversation stays open.
            Author::Agent(_) if seen >= before.asked => {
                after.set_status(ConversationStatus::Answered, self.now_ms)
            }
            Author::Agent(_) | Author::Note(_) => {}
        }
        if let (Author::Agent(agent), None) = (by, after.assignee) {
            after.assignee = Some(agent);
        }
        self.tables.put(&after, Some(&before))?;
        self.tables.put_message(
            id,
            &SupportMessage { number: after.lines, by, text: text.to_owned(), at_ms: self.now_ms },
        )?;
        let should_notify = match by {
            Author::Agent(_) => true,
            // Notify the assignee, or else the event's organizer.
            Author::Requester => self.notifies_agents && (after.assignee.is_some() || after.event.is_some()),
            Author::Note(_) => false,
        };
        if is_mailed && should_notify {
            self.queue_email((id, after.lines))?;
        }
        Ok(Outcome::Said(after.lines))
    }

    fn update_conversation(
        &mut self,
        id: ConversationId,
        change: impl FnOnce(&mut Conversation, u64) -> Result<(), Refusal>,
    ) -> Result<Outcome, ApplyError> {
        let before = self.tables.conversation(id)?.ok_or(Refusal::Unknown)?;
        let mut after = before.clone();
        change(&mut after, self.now_ms)?;
        self.tables.put(&after, Some(&before))?;
        Ok(Outcome::Noted)
    }

    fn queue_email(&mut self, email: (ConversationId, u16)) -> Result<(), FatalError> {
        self.changes.push(Change::Due);
        self.tables.queue_email(email)
    }
}

impl Conversation {
    /// Sets the status. A conversation that is already open keeps its original waiting time.
    fn set_status(&mut self, state: ConversationStatus, now_ms: u64) {
        if state != ConversationStatus::Open || self.state != ConversationStatus::Open {
            self.since_ms = now_ms;
        }
        self.state = state;
    }
}

fn is_valid_text(text: &str, chars_max: usize) -> bool {
    !text.trim().is_empty() && text.chars().count() <= chars_max
}
