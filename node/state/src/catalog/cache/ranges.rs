//! Performances by a range of start times, and the entities of one organization.
//!
//! Ranges are in Unix milliseconds and may be empty or reversed. Performances are ordered by start time and id.
//! Everything here includes drafts and canceled performances, so public pages must filter the results.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use marquee_ledger::{EventId, OrganizationId, PerformanceId, VenueId};

use super::CatalogIndex;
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
        let owner = organization.owner();
        let keys = self.owner_events.range((owner, EventId(0))..=(owner, EventId(u128::MAX)));
        keys.filter_map(|(_, id)| self.event_or_draft(*id))
    }

    /// Iterates over the venues that an organization owns, in creation order.
    pub fn organization_venues(&self, organization: OrganizationId) -> impl Iterator<Item = &Arc<Venue>> {
        let owner = organization.owner();
        let keys = self.owner_venues.range((owner, VenueId(0))..=(owner, VenueId(u128::MAX)));
        keys.filter_map(|(_, id)| self.venue(*id))
    }

    /// Iterates over the venues at which an organization may have sold, as their owner or as a guest.
    pub fn seller_venues(&self, organization: OrganizationId) -> impl Iterator<Item = &Arc<Venue>> {
        let owner = organization.owner();
        let keys = self.seller_venues.range((owner, VenueId(0))..=(owner, VenueId(u128::MAX)));
        keys.filter_map(|(_, id)| self.venue(*id))
    }

    /// Indexes an event under its owner, with any performances that arrived before it.
    pub(super) fn index_owner(&mut self, event: &Event) {
        let owner = event.stamp.owner;
        if self.owner_events.contains(&(owner, event.id)) {
            return;
        }
        self.unindex_owner(event.id);
        self.owner_events.insert((owner, event.id));
        let keys = self.by_event.range(keys_in(event.id, 0..u64::MAX));
        let performances = keys.clone().filter_map(|(_, _, id)| self.performances.get(id));
        self.seller_venues.extend(performances.map(|performance| (owner, performance.venue)));
        self.by_seller.extend(keys.map(|(_, start, id)| (owner, *start, *id)));
    }

    /// Must run before the event is replaced or removed.
    pub(super) fn unindex_owner(&mut self, event: EventId) {
        let Some(owner) = self.event_or_draft(event).map(|event| event.stamp.owner) else { return };
        self.owner_events.remove(&(owner, event));
        for (_, start, id) in self.by_event.range(keys_in(event, 0..u64::MAX)) {
            self.by_seller.remove(&(owner, *start, *id));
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
