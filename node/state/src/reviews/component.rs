//! The reviews component of the state machine. All writes to its tables happen here.

use marquee_ledger::{AccountId, EventId, FatalError, TableVisitor};
use redb::{ReadTransaction, WriteTransaction};

use super::command::{Change, Command, Outcome, Refusal};
use super::entity::{ModerationRecord, OrganizerReply, REVIEW_CHARS_MAX, Review, Stars};
use super::tables::{Snapshot, TableNames, Tables};
use crate::catalog;
use crate::component::{Component, EntryContext};
use crate::machine::PublicChange;
use crate::partition::Partition;

/// The reviews of one group.
pub struct Reviews {
    names: TableNames,
    /// Set when a command deletes or replaces a name or text. The state machine resets it.
    pub(crate) has_erased: bool,
}

impl Reviews {
    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: TableNames::new(namespace), has_erased: false }
    }
}

impl Component for Reviews {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    fn open(&mut self, state: &WriteTransaction, all: &mut Vec<Change>) -> Result<(), FatalError> {
        all.extend(Tables::open(state, &self.names)?.all_summaries()?);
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
        let mut step = ApplyContext {
            tables: Tables::open(entry.state, &self.names)?,
            now_ms: entry.at.now_ms,
            changes,
            has_erased: &mut self.has_erased,
        };
        match command {
            Command::Write { event, account, author, stars, text } => {
                step.write_review(*event, *account, author, *stars, text)
            }
            Command::Remove { event, account } => step.remove_review(*event, *account),
            Command::Answer { event, number, text } => step.set_reply(*event, *number, text.as_deref()),
            Command::Hide { event, number, by, because } => {
                step.set_hidden(*event, *number, *by, because.as_deref())
            }
        }
    }

    /// Returns the events' partition, since reviews are stored with the events.
    fn partition(_command: &Command) -> Partition {
        Partition::Venue(0)
    }

    /// Publishes a review summary to all nodes as a catalog change.
    fn publish(&mut self, change: Change, _now_ms: u64) -> Option<PublicChange> {
        Some(PublicChange::Catalog(catalog::Change::Rating(change.event, change.summary)))
    }

    fn news(state: &ReadTransaction, namespace: &str) -> Result<Vec<PublicChange>, FatalError> {
        let all = Snapshot::new(state, namespace).all_summaries()?.into_iter();
        Ok(all
            .map(|Change { event, summary }| PublicChange::Catalog(catalog::Change::Rating(event, summary)))
            .collect())
    }

    fn may_repeat(_command: &Command) -> bool {
        true
    }
}

type ApplyResult = Result<Result<Outcome, Refusal>, FatalError>;

/// The context for applying one command.
struct ApplyContext<'t, 's> {
    tables: Tables<'t>,
    now_ms: u64,
    changes: &'s mut Vec<Change>,
    has_erased: &'s mut bool,
}

impl ApplyContext<'_, '_> {
    fn write_review(
        &mut self,
        event: EventId,
        account: AccountId,
        author: &str,
        stars: Stars,
        text: &str,
    ) -> ApplyResult {
        if is_too_long(text) {
            return Ok(Err(Refusal::TooLong));
        }
        let before = self.tables.review_by(event, account)?;
        let mut kept = self.tables.summary_record(event)?;
        let review = match &before {
            Some(before) => Review {
                author: author.to_owned(),
                stars,
                text: text.to_owned(),
                updated_ms: self.now_ms,
                ..before.clone()
            },
            None => {
                kept.last_number += 1;
                Review {
                    event,
                    number: kept.last_number,
                    account,
                    author: author.to_owned(),
                    stars,
                    text: text.to_owned(),
                    created_ms: self.now_ms,
                    updated_ms: self.now_ms,
                    answer: None,
                    hidden: None,
                }
            }
        };
        self.tables.put_summary_record(event, kept)?;
        self.replace_review(event, before.as_ref(), Some(&review))?;
        Ok(Ok(Outcome::Written { number: review.number }))
    }

    fn remove_review(&mut self, event: EventId, account: AccountId) -> ApplyResult {
        if let Some(review) = self.tables.review_by(event, account)? {
            self.replace_review(event, Some(&review), None)?;
        }
        Ok(Ok(Outcome::Removed))
    }

    fn set_reply(&mut self, event: EventId, number: u64, text: Option<&str>) -> ApplyResult {
        if text.is_some_and(is_too_long) {
            return Ok(Err(Refusal::TooLong));
        }
        let Some(mut review) = self.tables.review(event, number)? else {
            return Ok(Err(Refusal::UnknownReview));
        };
        *self.has_erased |= review.answer.as_ref().is_some_and(|reply| Some(reply.text.as_str()) != text);
        review.answer = text.map(|text| OrganizerReply { text: text.to_owned(), at_ms: self.now_ms });
        self.tables.put(&review)?;
        Ok(Ok(Outcome::Written { number }))
    }

    fn set_hidden(
        &mut self,
        event: EventId,
        number: u64,
        by: AccountId,
        because: Option<&str>,
    ) -> ApplyResult {
        if because.is_some_and(is_too_long) {
            return Ok(Err(Refusal::TooLong));
        }
        let Some(before) = self.tables.review(event, number)? else {
            return Ok(Err(Refusal::UnknownReview));
        };
        *self.has_erased |= before.hidden.is_some();
        let hidden =
            because.map(|because| ModerationRecord { by, because: because.to_owned(), at_ms: self.now_ms });
        let review = Review { hidden, ..before.clone() };
        self.replace_review(event, Some(&before), Some(&review))?;
        Ok(Ok(Outcome::Written { number }))
    }

    /// Adds, replaces or deletes a review, and updates the event's summary.
    fn replace_review(
        &mut self,
        event: EventId,
        before: Option<&Review>,
        after: Option<&Review>,
    ) -> Result<(), FatalError> {
        let mut kept = self.tables.summary_record(event)?;
        let was = kept.summary;
        *self.has_erased |= before
            .is_some_and(|old| after.is_none_or(|new| old.author != new.author || old.text != new.text));
        if let Some(before) = before.filter(|review| review.hidden.is_none()) {
            kept.summary.remove(before.stars);
        }
        if let Some(after) = after.filter(|review| review.hidden.is_none()) {
            kept.summary.add(after.stars);
        }
        match (before, after) {
            (_, Some(review)) => self.tables.put(review)?,
            (Some(review), None) => self.tables.remove(review)?,
            (None, None) => {}
        }
        if kept.summary != was {
            self.tables.put_summary_record(event, kept)?;
            self.changes.push(Change { event, summary: kept.summary });
        }
        Ok(())
    }
}

fn is_too_long(text: &str) -> bool {
    text.chars().count() > REVIEW_CHARS_MAX
}
