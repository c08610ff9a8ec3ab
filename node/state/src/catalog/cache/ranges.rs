//! Performances by a range of start times, and the entities of one organization.
//!
//! Ranges are in Unix milliseconds and may be empty or reversed. Performances are ordered by start time and id.
//! Everything here includes drafts and canceled performances, so public pages must filter the results.

use std::collections::BTreeSet;
use std::ops::{Bound, Range};
use std::sync::Arc;

use marquee_ledger::{AccountId, EventId, HallId, OrganizationId, PerformanceId, VenueId};

use super::{CatalogIndex, EventScope};
use crate::catalog::entity::{Event, Performance, Venue};

impl CatalogIndex {
    /// Iterates over all performances that start in the range, including those of drafts.
    pub fn schedule(&self, starts_ms: Range<u64>) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        let Range { start, end } = starts_ms;
        let keys = self.by_start.range((start, PerformanceId(0))..(end.max(start), PerformanceId(0)));
        keys.filter_map(|(_, id)| self.performances.get(id))
    }

    /// Iterates over a venue's performances that start in the range, including those of drafts.
    pub fn venue_schedule(
        &self,
        venue: VenueId,
        starts_ms: Range<u64>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        ids_in(&self.by_venue, venue, starts_ms).filter_map(|id| self.performances.get(id))
    }

    /// Iterates over the performances of an event or draft that start in the range.
    pub fn event_schedule(
        &self,
        event: EventId,
        starts_ms: Range<u64>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        ids_in(&self.by_event, event, starts_ms).filter_map(|id| self.performances.get(id))
    }

    /// Iterates over the performances of an organization's events and drafts that start in the range, at any venue.
    pub fn organization_schedule(
        &self,
        organization: OrganizationId,
        starts_ms: Range<u64>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        ids_in(&self.by_seller, organization.owner(), starts_ms).filter_map(|id| self.performances.get(id))
    }

    /// Iterates over an organization's events and drafts in creation order.
    pub fn organization_events(
        &self,
        organization: OrganizationId,
    ) -> impl DoubleEndedIterator<Item = &Arc<Event>> {
        self.events_in(EventScope::Organization(organization), None)
    }

    /// Iterates over the venues that an organization owns, in creation order.
    pub fn organization_venues(&self, organization: OrganizationId) -> impl Iterator<Item = &Arc<Venue>> {
        let owner = organization.owner();
        let keys = self.owner_venues.range((owner, VenueId(0))..=(owner, VenueId(u128::MAX)));
        keys.filter_map(|(_, id)| self.venue(*id))
    }

    /// Iterates over the performances of an event or draft at one venue that start in the range.
    pub fn run_schedule(
        &self,
        event: EventId,
        venue: VenueId,
        starts_ms: Range<u64>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        ids_in(&self.by_run, (event, venue), starts_ms).filter_map(|id| self.performances.get(id))
    }

    /// Iterates over the venues where an event has past or upcoming performances, with one lookup for each.
    pub fn event_venues(&self, event: EventId) -> impl Iterator<Item = VenueId> {
        let mut begin = Bound::Included(((event, VenueId(0)), 0_u64, PerformanceId(0)));
        std::iter::from_fn(move || {
            let (run, _, _) =
                *self.by_run.range((begin, Bound::Unbounded)).next().filter(|key| key.0.0 == event)?;
            begin = Bound::Excluded((run, u64::MAX, PerformanceId(u128::MAX)));
            Some(run.1)
        })
    }

    /// Iterates over the halls and seat map versions of an event, each with its number of performances.
    pub fn event_seat_maps(&self, event: EventId) -> impl Iterator<Item = (HallId, u32, usize)> {
        let uses = self.seat_map_uses.range((event, HallId(0), 0)..=(event, HallId(u128::MAX), u32::MAX));
        uses.map(|((_, hall, version), count)| (*hall, *version, *count))
    }

    /// Returns the number of an event's performances, including past ones.
    #[must_use]
    pub fn performance_count(&self, event: EventId) -> usize {
        self.event_seat_maps(event).map(|(_hall, _version, count)| count).sum()
    }

    /// Returns the number of an event's performances that start at or after `from_ms`.
    #[must_use]
    pub fn upcoming_count(&self, event: EventId, from_ms: u64) -> usize {
        let count = ids_in(&self.by_event, event, from_ms..u64::MAX).count();
        marquee_ledger::rows_read::count(count as u64);
        count
    }

    /// Iterates over the venues at which an organization may have sold, as their owner or as a guest.
    pub fn seller_venues(&self, organization: OrganizationId) -> impl Iterator<Item = &Arc<Venue>> {
        self.venues_played_by(organization).filter_map(|id| self.venue(id))
    }

    /// Indexes an event's performances, which may have arrived first, under its owner. Must run before the event is
    /// stored or removed.
    pub(super) fn set_seller(&mut self, event: EventId, seller: Option<AccountId>) {
        let previous = self.event_or_draft(event).map(|event| event.stamp.owner);
        if previous == seller {
            return;
        }
        for &(_, start, id) in self.by_event.range(keys_in(event, 0..u64::MAX)) {
            if let Some(previous) = previous {
                self.by_seller.remove(&(previous, start, id));
            }
            self.by_seller.extend(seller.map(|seller| (seller, start, id)));
        }
    }
}

fn keys_in<K: Copy>(parent: K, starts_ms: Range<u64>) -> Range<(K, u64, PerformanceId)> {
    let Range { start, end } = starts_ms;
    (parent, start, PerformanceId(0))..(parent, end.max(start), PerformanceId(0))
}

fn ids_in<K: Copy + Ord>(
    index: &BTreeSet<(K, u64, PerformanceId)>,
    parent: K,
    starts_ms: Range<u64>,
) -> impl DoubleEndedIterator<Item = &PerformanceId> {
    index.range(keys_in(parent, starts_ms)).map(|(_, _, id)| id)
}
