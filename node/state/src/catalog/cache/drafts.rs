//! Draft events in the in-memory catalog. They are stored separately from published events, and only these
//! methods return them.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::{EventId, PerformanceId, VenueId};

use super::{CatalogIndex, EntityMap};
use crate::catalog::entity::{Event, Performance};

#[derive(Default)]
pub(super) struct Drafts {
    by_id: EntityMap<EventId, Arc<Event>>,
    by_publication: BTreeSet<(u64, EventId)>,
}

impl Drafts {
    pub(super) fn insert(&mut self, draft: Arc<Event>) {
        self.remove(draft.id);
        self.by_publication.extend(draft.publish_at_ms().map(|at_ms| (at_ms, draft.id)));
        self.by_id.insert(draft.id, draft);
    }

    pub(super) fn remove(&mut self, id: EventId) -> Option<Arc<Event>> {
        let draft = self.by_id.remove(&id)?;
        if let Some(at_ms) = draft.publish_at_ms() {
            self.by_publication.remove(&(at_ms, id));
        }
        Some(draft)
    }
}

impl CatalogIndex {
    /// Looks up an unpublished event by id.
    #[must_use]
    pub fn draft(&self, id: EventId) -> Option<&Arc<Event>> {
        self.drafts.by_id.get(&id)
    }

    /// Iterates over all organizers' drafts in creation order.
    pub fn drafts(&self) -> impl Iterator<Item = &Arc<Event>> {
        self.drafts.by_id.values()
    }

    /// Iterates over the drafts scheduled for publication, with their times, earliest first.
    pub fn scheduled_publications(&self) -> impl Iterator<Item = (u64, EventId)> {
        self.drafts.by_publication.iter().copied()
    }

    /// Returns a published event, or a draft whose preview key matches `key`.
    #[must_use]
    pub fn event_or_preview(&self, id: EventId, key: &str) -> Option<&Arc<Event>> {
        self.event(id)
            .or_else(|| self.draft(id))
            .filter(|event| event.showcase.draft.is_none_or(|draft| draft.preview.matches_text(key)))
    }

    /// Returns an event even if it is a draft or stands for a card product. Show the result only to its owner.
    #[must_use]
    pub fn event_or_draft(&self, id: EventId) -> Option<&Arc<Event>> {
        self.event(id).or_else(|| self.draft(id)).or_else(|| self.card_products.event(id))
    }

    /// Returns the performances whose event is neither published nor a draft. It reads one index entry per event.
    #[must_use]
    pub fn performances_without_event(&self) -> Vec<Arc<Performance>> {
        let missing = self.by_event.parents(..).filter(|event| self.event_or_draft(*event).is_none());
        missing.flat_map(|event| self.performances_of(event)).cloned().collect()
    }

    /// Returns a performance even if it is undated, hidden or part of a draft. Show the result only to its owner.
    #[must_use]
    pub fn performance_or_draft(&self, id: PerformanceId) -> Option<&Arc<Performance>> {
        self.performances
            .get(&id)
            .or_else(|| self.card_products.performance(id))
            .or_else(|| self.hidden.get(&id))
    }

    /// Returns whether a performance is dated, and not planned, hidden or part of a draft.
    #[must_use]
    pub fn is_published(&self, performance: &Performance) -> bool {
        !performance.is_undated()
            && !performance.schedule.is_planned()
            && self.draft(performance.event).is_none()
            && !self.hidden.contains_key(&performance.id)
    }

    /// Iterates over the performances of an event or draft that start at or after `from_ms`, except planned ones.
    pub fn showtimes(
        &self,
        event: EventId,
        from_ms: u64,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        self.event_schedule(event, from_ms..u64::MAX).filter(|performance| !performance.schedule.is_planned())
    }

    /// Like [`showtimes`](Self::showtimes), for one venue.
    pub fn showtimes_at(
        &self,
        event: EventId,
        venue: VenueId,
        from_ms: u64,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        self.run_schedule(event, venue, from_ms..u64::MAX)
            .filter(|performance| !performance.schedule.is_planned())
    }

    /// Iterates over all published events, then all drafts.
    pub fn events_and_drafts(&self) -> impl Iterator<Item = &Arc<Event>> {
        self.events_all().chain(self.drafts())
    }

    /// Returns whether a venue has any performance, published or not, or a card product.
    #[must_use]
    pub fn has_performances(&self, venue: VenueId) -> bool {
        self.by_venue.last(venue).is_some() || self.card_products(venue).next().is_some()
    }
}
