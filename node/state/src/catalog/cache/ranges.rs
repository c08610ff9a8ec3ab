//! Performances by a range of start times, and the entities of one organization.
//!
//! Ranges are in Unix milliseconds and may be empty or reversed. Performances are ordered by start time and id.
//! Everything here includes drafts and canceled performances, so public pages must filter the results.

use std::ops::Range;
use std::sync::Arc;

use marquee_ledger::store::rows_read;
use marquee_ledger::{AccountId, EventId, HallId, OrganizationId, PerformanceId, VenueId};

use super::{CatalogIndex, EventScope};
use crate::catalog::entity::{Event, Performance, Venue};
use crate::catalog::query::PerformanceFilter;

impl CatalogIndex {
    /// Iterates over all performances that start in the range, including those of drafts.
    pub fn schedule(&self, starts_ms: Range<u64>) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        self.by_start.between((), starts_ms).filter_map(|(_, id)| self.performances.get(&id))
    }

    /// Iterates over a venue's performances that start in the range, including those of drafts.
    pub fn venue_schedule(
        &self,
        venue: VenueId,
        starts_ms: Range<u64>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        self.by_venue.between(venue, starts_ms).filter_map(|(_, id)| self.performances.get(&id))
    }

    /// Iterates over the performances of an event or draft that start in the range.
    pub fn event_schedule(
        &self,
        event: EventId,
        starts_ms: Range<u64>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        self.by_event.between(event, starts_ms).filter_map(|(_, id)| self.performances.get(&id))
    }

    /// Iterates over the performances of an organization's events and drafts that start in the range, at any venue.
    pub fn organization_schedule(
        &self,
        organization: OrganizationId,
        starts_ms: Range<u64>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        self.by_seller
            .between(organization.owner(), starts_ms)
            .filter_map(|(_, id)| self.performances.get(&id))
    }

    /// Iterates from `first` to `last`, inclusive, over the narrowest index for the filter's event, venue and seller.
    /// The caller must check the seller.
    pub(in crate::catalog) fn schedule_span(
        &self,
        filter: PerformanceFilter,
        first: (u64, PerformanceId),
        last: (u64, PerformanceId),
    ) -> impl Iterator<Item = &Arc<Performance>> {
        let entries: Box<dyn Iterator<Item = (u64, PerformanceId)> + '_> =
            match (filter.event, filter.venue, filter.seller) {
                _ if first > last => Box::new(std::iter::empty()),
                (Some(event), Some(venue), _) => Box::new(self.by_run.span((event, venue), first, last)),
                (Some(event), None, _) => Box::new(self.by_event.span(event, first, last)),
                (None, Some(venue), _) => Box::new(self.by_venue.span(venue, first, last)),
                (None, None, Some(seller)) => Box::new(self.by_seller.span(seller.owner(), first, last)),
                (None, None, None) => Box::new(self.by_start.span((), first, last)),
            };
        entries.filter_map(|(_, id)| self.performances.get(&id))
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
        self.by_run.between((event, venue), starts_ms).filter_map(|(_, id)| self.performances.get(&id))
    }

    /// Iterates over the venues where an event has past or upcoming performances.
    pub fn event_venues(&self, event: EventId) -> impl Iterator<Item = VenueId> {
        self.by_run.parents((event, VenueId(0))..=(event, VenueId(u128::MAX))).map(|(_event, venue)| venue)
    }

    /// Iterates over the ids of one seller's performances, or of all, without decoding past ones.
    pub fn performance_ids(
        &self,
        seller: Option<OrganizationId>,
    ) -> impl DoubleEndedIterator<Item = PerformanceId> {
        let entries: Box<dyn DoubleEndedIterator<Item = (u64, PerformanceId)> + '_> = match seller {
            Some(seller) => Box::new(self.by_seller.between(seller.owner(), 0..u64::MAX)),
            None => Box::new(self.by_start.between((), 0..u64::MAX)),
        };
        entries.map(|(_, id)| id).inspect(|_id| rows_read::count(1))
    }

    /// Like [`performance_ids`](Self::performance_ids), for one venue and grouped by event.
    pub fn performance_ids_at(&self, venue: VenueId) -> impl Iterator<Item = (EventId, PerformanceId)> {
        let runs = self.event_ids_at(venue, 0).flat_map(move |event| {
            self.by_run.between((event, venue), 0..u64::MAX).map(move |(_, id)| (event, id))
        });
        runs.inspect(|_ids| rows_read::count(1))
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
        let count = self.by_event.between(event, from_ms..u64::MAX).count();
        rows_read::count(count as u64);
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
        for entry in self.by_event.between(event, 0..u64::MAX) {
            if let Some(previous) = previous {
                self.by_seller.set(previous, entry, false);
            }
            if let Some(seller) = seller {
                self.by_seller.set(seller, entry, true);
            }
        }
    }
}
