//! Drafts and promotion; see [`publication`](crate::catalog::publication).

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::EventId;

use super::{ApplyContext, ApplyError};
use crate::catalog::command::{Change, CreatedEntity, EVENT_BATCH_MAX, Outcome, Refusal};
use crate::catalog::entity::{Event, EventDetails};
use crate::catalog::presentation::EventPresentation;
use crate::catalog::publication::{DraftState, PROMOTED_EVENTS_MAX, PreviewKey, PublicationAction};

const PLACEHOLDER_TITLE: &str = "Untitled event";

impl ApplyContext<'_, '_> {
    pub(super) fn create_placeholder_event(
        &mut self,
        id: EventId,
        preview: PreviewKey,
    ) -> Result<Outcome, ApplyError> {
        // The id may come from a box office. That of an event has venue number 0.
        if id.partition() != 0 || self.tables.events.get::<Event>(id.0)?.is_some() {
            return Err(Refusal::Invalid("the id is not that of a lost event".to_owned()).into());
        }
        let draft = Some(DraftState { preview, publish_at_ms: None });
        let event = Event {
            id,
            stamp: self.initial_metadata(None),
            facts: EventDetails { title: PLACEHOLDER_TITLE.to_owned(), ..EventDetails::default() },
            showcase: EventPresentation { draft, ..EventPresentation::default() },
        };
        self.tables.events.put(id.0, &event)?;
        self.changes.push(Change::Event(Arc::new(event)));
        Ok(Outcome::Created(vec![CreatedEntity::Event(id)]))
    }

    pub(super) fn apply_publication_action(
        &mut self,
        act: &PublicationAction,
    ) -> Result<Outcome, ApplyError> {
        match *act {
            PublicationAction::Draft { ref events, ref seed } => self.create_events(events, Some(seed)),
            PublicationAction::Publish(ref events) => self.change_drafts(events, |_draft| None),
            PublicationAction::Schedule(ref events, publish_at_ms) => {
                self.change_drafts(events, |draft| Some(DraftState { publish_at_ms, ..draft }))
            }
            PublicationAction::PublishDue(ref events) => self.publish_due(events),
            PublicationAction::RenewPreview(event, preview) => {
                self.change_drafts(&[event].into(), |draft| Some(DraftState { preview, ..draft }))
            }
            PublicationAction::Promote(event, is_promoted) => self.set_promoted(event, is_promoted),
        }
    }

    fn publish_due(&mut self, ids: &BTreeSet<EventId>) -> Result<Outcome, ApplyError> {
        let mut due = BTreeSet::new();
        for id in ids {
            let at_ms = self.tables.events.get::<Event>(id.0)?.and_then(|event| event.publish_at_ms());
            if at_ms.is_some_and(|at_ms| at_ms <= self.now_ms) {
                due.insert(*id);
            }
        }
        self.change_drafts(&due, |_draft| None)
    }

    /// Applies `change` to each draft, and publishes the event if it returns `None`.
    fn change_drafts(
        &mut self,
        ids: &BTreeSet<EventId>,
        change: impl Fn(DraftState) -> Option<DraftState>,
    ) -> Result<Outcome, ApplyError> {
        if ids.len() > EVENT_BATCH_MAX {
            return Err(Refusal::Invalid(format!("at most {EVENT_BATCH_MAX} events at once")).into());
        }
        let events = ids.iter().map(|id| self.event(*id)).collect::<Result<Vec<_>, _>>()?;
        events.iter().try_for_each(|event| self.check_owner(event.stamp.owner))?;
        // No refusals past this point.
        let mut version = 0;
        for mut event in events {
            let draft = event.showcase.draft.and_then(&change);
            if draft != event.showcase.draft {
                event.showcase.draft = draft;
                event.showcase.published_ms = draft.is_none().then_some(self.now_ms);
                self.save_event(&mut event)?;
            }
            version = event.stamp.version.max(version);
        }
        Ok(Outcome::Updated { version })
    }

    fn set_promoted(&mut self, id: EventId, is_promoted: bool) -> Result<Outcome, ApplyError> {
        let mut event = self.event(id)?;
        let owner = event.stamp.owner;
        self.check_owner(owner)?;
        if event.showcase.is_promoted != is_promoted {
            if is_promoted && self.tables.promoted_count(owner)? >= PROMOTED_EVENTS_MAX {
                return Err(Refusal::TooManyPromoted.into());
            }
            // No refusals past this point.
            self.tables.put_promoted(owner, id, is_promoted)?;
            event.showcase.is_promoted = is_promoted;
            self.save_event(&mut event)?;
        }
        Ok(Outcome::Updated { version: event.stamp.version })
    }

    pub(super) fn save_event(&mut self, event: &mut Event) -> Result<(), ApplyError> {
        self.bump_version(&mut event.stamp);
        self.tables.events.put(event.id.0, &*event)?;
        self.changes.push(Change::Event(Arc::new(event.clone())));
        Ok(())
    }
}
