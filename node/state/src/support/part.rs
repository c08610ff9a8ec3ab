//! The support part of the state machine. All writes to its tables happen here.

use std::collections::BTreeSet;

use marquee_ledger::{Broken, ConversationId, TableVisitor};
use marquee_schema::{Level, Stored as _};
use redb::WriteTransaction;

use super::command::{Change, Command, LETTERS_MAX, Opening, Outcome, Refusal};
use super::entity::{
    ASKED_MAX, ASKED_PER_DAY_MAX, Author, Conversation, LINES_MAX, Line, OPENED_PER_DAY_MAX, Requester,
    SUBJECT_CHARS_MAX, State, TEXT_CHARS_MAX,
};
use super::tables::{Names, Tables};
use crate::levels;
use crate::machine::Public;
use crate::part::{Entry, Part};
use crate::partition::Partition;

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// The retention period of an inactive conversation, in milliseconds: one year.
const KEPT_MS: u64 = 365 * DAY_MS;
/// The maximum number of expired conversations deleted whenever a new one starts.
const SWEPT: usize = 2;

/// The conversations of one group.
pub struct Support {
    names: Names,
}

impl Support {
    /// Creates the part with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: Names::new(namespace) }
    }

    /// Returns the shards that contain conversations.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, Broken> {
        if self.names.are_in(state)? {
            Tables::open(state, &self.names)?.shards()
        } else {
            Ok(BTreeSet::new())
        }
    }
}

impl Part for Support {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    /// Does nothing, because the tables are created on first use; see `tables`.
    fn open(&mut self, _state: &WriteTransaction, _all: &mut Vec<Change>) -> Result<(), Broken> {
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut Entry<'_>,
        command: &Command,
        changes: &mut Vec<Change>,
    ) -> Result<Result<Outcome, Refusal>, Broken> {
        let tables = Tables::open(entry.state, &self.names)?;
        let tells_helpers = entry.level >= levels::QUESTIONS;
        let mut step =
            Step { tables, now_ms: entry.at.now_ms, index: entry.at.index, tells_helpers, changes };
        let answer = match command {
            Command::Open(opening) => step.begin(opening),
            Command::Say { conversation, by, text, seen, is_mailed } => {
                step.say(*conversation, (*by, text), *seen, *is_mailed)
            }
            Command::Assign { conversation, to } => step.change(*conversation, |known, _now_ms| {
                known.assignee = *to;
                Ok(())
            }),
            Command::Mark { conversation, state, seen } => step.change(*conversation, |known, now_ms| {
                if *state != State::Open && *seen < known.asked {
                    return Err(Refusal::Asked);
                }
                known.stand(*state, now_ms);
                Ok(())
            }),
            Command::Post { letters, .. } => {
                let letters = letters.iter().take(LETTERS_MAX);
                letters.copied().try_for_each(|letter| step.tables.take_letter(letter))?;
                Ok(Outcome::Noted)
            }
            Command::Forget { account } => {
                let all = step.tables.of_person(account.partition(), account.0, usize::MAX)?;
                all.into_iter().try_for_each(|id| step.tables.remove(id))?;
                Ok(Outcome::Noted)
            }
            Command::Remove { conversation } => {
                step.tables.remove(*conversation)?;
                Ok(Outcome::Noted)
            }
        };
        settled(answer)
    }

    fn partition(command: &Command) -> Partition {
        Partition::Shard(command.shard())
    }

    fn level(command: &Command) -> Level {
        command.required_level()
    }

    fn tell(&mut self, _change: Change, _now_ms: u64) -> Option<Public> {
        None
    }

    /// Returns `false` for commands that add a message, which a retry would duplicate.
    fn may_repeat(command: &Command) -> bool {
        match command {
            Command::Assign { .. }
            | Command::Mark { .. }
            | Command::Post { .. }
            | Command::Forget { .. }
            | Command::Remove { .. } => true,
            Command::Open(_) | Command::Say { .. } => false,
        }
    }
}

/// The reason why a command was aborted.
enum Stop {
    Refused(Refusal),
    Broken(Broken),
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl<E: Into<Broken>> From<E> for Stop {
    fn from(error: E) -> Self {
        Self::Broken(error.into())
    }
}

fn settled(answer: Result<Outcome, Stop>) -> Result<Result<Outcome, Refusal>, Broken> {
    match answer {
        Ok(outcome) => Ok(Ok(outcome)),
        Err(Stop::Refused(refusal)) => Ok(Err(refusal)),
        Err(Stop::Broken(broken)) => Err(broken),
    }
}

struct Step<'s> {
    tables: Tables<'s>,
    now_ms: u64,
    /// The index of the log entry.
    index: u64,
    /// Whether the feature level notifies agents of new questions.
    tells_helpers: bool,
    changes: &'s mut Vec<Change>,
}

impl Step<'_> {
    fn begin(&mut self, opening: &Opening) -> Result<Outcome, Stop> {
        let (shard, person) = (opening.requester.shard(), opening.requester.person());
        let is_one_line = !opening.subject.chars().any(char::is_control);
        if !fits(&opening.subject, SUBJECT_CHARS_MAX) || !is_one_line || !fits(&opening.text, TEXT_CHARS_MAX)
        {
            return Err(Refusal::Unfit.into());
        }
        let latest = self.tables.of_person(shard, person, OPENED_PER_DAY_MAX)?;
        let is_recent = |id: &ConversationId| id.millis().saturating_add(DAY_MS) > self.now_ms;
        if latest.len() == OPENED_PER_DAY_MAX && latest.iter().all(is_recent) {
            return Err(Refusal::TooMany.into());
        }
        let written = self.written_after(self.latest_of(&opening.requester)?.as_ref())?;
        // No refusals past this point.
        self.tables.sweep(self.now_ms.saturating_sub(KEPT_MS), SWEPT)?;
        let conversation = Conversation {
            id: self.free_id(shard)?,
            requester: opening.requester.clone(),
            secret: opening.secret,
            subject: opening.subject.clone(),
            order: opening.order,
            event: opening.event,
            state: State::Open,
            since_ms: self.now_ms,
            assignee: None,
            lines: 1,
            asked: 1,
            written,
        };
        self.tables.put(&conversation, None)?;
        self.tables.put_line(
            conversation.id,
            &Line { number: 1, by: Author::Requester, text: opening.text.clone(), at_ms: self.now_ms },
        )?;
        if opening.is_mailed {
            self.post((conversation.id, 1))?;
        }
        Ok(Outcome::Opened(conversation.id))
    }

    /// Returns a requester's latest conversation. It holds the daily message count for all their
    /// conversations, so one read is enough.
    fn latest_of(&self, requester: &Requester) -> Result<Option<Conversation>, Broken> {
        let latest = self.tables.of_person(requester.shard(), requester.person(), 1)?;
        latest.first().map_or(Ok(None), |id| self.tables.conversation(*id))
    }

    /// Returns the requester's daily counter (day number and message count) after one more message. Refuses
    /// if the daily limit is reached.
    fn written_after(&self, latest: Option<&Conversation>) -> Result<(u64, u16), Refusal> {
        let today = self.now_ms / DAY_MS;
        match latest.map_or((today, 0), |latest| latest.written) {
            (day, count) if day != today || count == 0 => Ok((today, 1)),
            (_today, count) if count >= ASKED_PER_DAY_MAX => Err(Refusal::WrittenEnough),
            (_today, count) => Ok((today, count + 1)),
        }
    }

    /// Returns an unused id. Several conversations can start in one log entry or in the same millisecond.
    fn free_id(&self, shard: u32) -> Result<ConversationId, Broken> {
        let mut counter = self.index;
        loop {
            let id = ConversationId::from_parts(self.now_ms, shard, counter);
            if self.tables.conversation(id)?.is_none() {
                return Ok(id);
            }
            counter += 1;
        }
    }

    fn say(
        &mut self,
        id: ConversationId,
        (by, text): (Author, &str),
        seen: u16,
        is_mailed: bool,
    ) -> Result<Outcome, Stop> {
        let before = self.tables.conversation(id)?.ok_or(Refusal::Unknown)?;
        if !fits(text, TEXT_CHARS_MAX) {
            return Err(Refusal::Unfit.into());
        }
        let lines_max = if by == Author::Requester { ASKED_MAX } else { LINES_MAX };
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
            Author::Requester => self.latest_of(&before.requester)?,
            Author::Agent(_) | Author::Note(_) => None,
        };
        let written = latest.as_ref().map(|latest| self.written_after(Some(latest))).transpose()?;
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
                after.stand(State::Open, self.now_ms);
            }
            // If the requester wrote again in the meantime, the conversation stays open.
            Author::Agent(_) if seen >= before.asked => after.stand(State::Answered, self.now_ms),
            Author::Agent(_) | Author::Note(_) => {}
        }
        if let (Author::Agent(agent), None) = (by, after.assignee) {
            after.assignee = Some(agent);
        }
        self.tables.put(&after, Some(&before))?;
        self.tables
            .put_line(id, &Line { number: after.lines, by, text: text.to_owned(), at_ms: self.now_ms })?;
        let is_told = match by {
            Author::Agent(_) => true,
            // Notify the assignee, or else the event's organizer.
            Author::Requester => self.tells_helpers && (after.assignee.is_some() || after.event.is_some()),
            Author::Note(_) => false,
        };
        if is_mailed && is_told {
            self.post((id, after.lines))?;
        }
        Ok(Outcome::Said(after.lines))
    }

    fn change(
        &mut self,
        id: ConversationId,
        change: impl FnOnce(&mut Conversation, u64) -> Result<(), Refusal>,
    ) -> Result<Outcome, Stop> {
        let before = self.tables.conversation(id)?.ok_or(Refusal::Unknown)?;
        let mut after = before.clone();
        change(&mut after, self.now_ms)?;
        self.tables.put(&after, Some(&before))?;
        Ok(Outcome::Noted)
    }

    fn post(&mut self, letter: (ConversationId, u16)) -> Result<(), Broken> {
        self.changes.push(Change::Due);
        self.tables.put_letter(letter)
    }
}

impl Conversation {
    /// Sets the status. A conversation that is already open keeps its original waiting time.
    fn stand(&mut self, state: State, now_ms: u64) {
        if state != State::Open || self.state != State::Open {
            self.since_ms = now_ms;
        }
        self.state = state;
    }
}

fn fits(text: &str, chars_max: usize) -> bool {
    !text.trim().is_empty() && text.chars().count() <= chars_max
}
