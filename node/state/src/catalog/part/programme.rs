//! Drafts and promotion; see [`programme`](crate::catalog::programme).

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::EventId;

use super::{Step, Stop};
use crate::catalog::command::{Change, EVENTS_MAX, Outcome, Refusal};
use crate::catalog::entity::Event;
use crate::catalog::programme::{Act, Draft, PROMOTED_MAX};

impl Step<'_, '_> {
    pub(super) fn programme(&mut self, act: &Act) -> Result<Outcome, Stop> {
        match *act {
            Act::Draft { ref events, ref seed } => self.create_events(events, Some(seed)),
            Act::Publish(ref events) => self.change_drafts(events, |_draft| None),
            Act::Schedule(ref events, publish_at_ms) => {
                self.change_drafts(events, |draft| Some(Draft { publish_at_ms, ..draft }))
            }
            Act::PublishDue(ref events) => self.publish_due(events),
            Act::RenewPreview(event, preview) => {
                self.change_drafts(&[event].into(), |draft| Some(Draft { preview, ..draft }))
            }
            Act::Promote(event, is_promoted) => self.promote(event, is_promoted),
        }
    }

    fn publish_due(&mut self, ids: &BTreeSet<EventId>) -> Result<Outcome, Stop> {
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
        change: impl Fn(Draft) -> Option<Draft>,
    ) -> Result<Outcome, Stop> {
        if ids.len() > EVENTS_MAX {
            return Err(Refusal::Invalid(format!("at most {EVENTS_MAX} events at once")).into());
        }
        let events = ids.iter().map(|id| self.event(*id)).collect::<Result<Vec<_>, _>>()?;
        events.iter().try_for_each(|event| self.is_own(event.stamp.owner))?;
        // No refusals past this point.
        let mut version = 0;
        for mut event in events {
            let draft = event.showcase.draft.and_then(&change);
            if draft != event.showcase.draft {
                event.showcase.draft = draft;
                event.showcase.published_ms = draft.is_none().then_some(self.now_ms);
                self.rewrite_event(&mut event)?;
            }
            version = event.stamp.version.max(version);
        }
        Ok(Outcome::Updated { version })
    }

    fn promote(&mut self, id: EventId, is_promoted: bool) -> Result<Outcome, Stop> {
        let mut event = self.event(id)?;
        let owner = event.stamp.owner;
        self.is_own(owner)?;
        if event.showcase.is_promoted != is_promoted {
            if is_promoted && self.tables.promoted_count(owner)? >= PROMOTED_MAX {
                return Err(Refusal::TooManyPromoted.into());
            }
            // No refusals past this point.
            self.tables.put_promoted(owner, id, is_promoted)?;
            event.showcase.is_promoted = is_promoted;
            self.rewrite_event(&mut event)?;
        }
        Ok(Outcome::Updated { version: event.stamp.version })
    }

    fn rewrite_event(&mut self, event: &mut Event) -> Result<(), Stop> {
        self.touch(&mut event.stamp);
        self.tables.events.put(event.id.0, &*event)?;
        self.changes.push(Change::Event(Arc::new(event.clone())));
        Ok(())
    }
}
