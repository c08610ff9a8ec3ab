//! Running totals of the catalog data that each account owns, for quota checks.

use std::sync::Arc;

use marquee_ledger::store::record::encode_without_checksum;
use marquee_ledger::{AccountId, EventId, HallId, OrganizationId, PerformanceId, VenueId};
use serde::Serialize;

use super::{CatalogIndex, DAY_MS};
use crate::catalog::command::Change;
use crate::catalog::entity::Event;
use crate::catalog::presentation::CatalogImage;
use crate::catalog::terms::RecordSupplement;

/// An amount of catalog data.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CatalogUsage {
    /// Number of venues.
    pub venues: u64,
    /// Number of halls.
    pub halls: u64,
    /// Number of seats in all versions of the halls' seat maps.
    pub seats: u64,
    /// Number of events, including drafts.
    pub events: u64,
    /// Number of performances, including past and canceled ones.
    pub performances: u64,
    /// Total size of the master images. A file counts once for each event, venue or logo that uses it.
    pub image_bytes: u64,
}

/// The part of an account's catalog data that belongs to past seasons.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PastUsage {
    /// Number of events. An event without performances is never past.
    pub events: u64,
    /// Number of performances.
    pub performances: u64,
    /// Their share of [`CatalogIndex::stored_bytes`].
    pub bytes: u64,
}

impl PastUsage {
    fn combined(self, other: Self, combine: fn(u64, u64) -> u64) -> Self {
        Self {
            events: combine(self.events, other.events),
            performances: combine(self.performances, other.performances),
            bytes: combine(self.bytes, other.bytes),
        }
    }
}

/// Returns the number of bytes that a value counts toward [`CatalogIndex::stored_bytes`].
#[must_use]
pub fn stored_size<T: Serialize + ?Sized>(value: &T) -> u64 {
    encode_without_checksum(value).len() as u64
}

/// An entity that counts toward its owner's usage.
#[derive(Clone, Copy)]
enum CountedEntity {
    Venue(VenueId),
    Hall(HallId),
    Event(EventId),
    Performance(PerformanceId),
    Organization(OrganizationId),
}

impl CatalogIndex {
    /// Returns the amount of catalog data that an account owns.
    #[must_use]
    pub fn usage(&self, owner: AccountId) -> CatalogUsage {
        self.usage.get(&owner).copied().unwrap_or_default()
    }

    /// Returns the encoded size of an account's venues, halls, events and performances, which every node keeps in
    /// memory. Seat maps and image files are not included.
    #[must_use]
    pub fn stored_bytes(&self, owner: AccountId) -> u64 {
        self.stored_bytes.get(&owner).copied().unwrap_or_default()
    }

    /// Returns an account's events and performances that last took place, and were last changed, before the UTC day
    /// of `before_ms`.
    #[must_use]
    pub fn past_usage(&self, owner: AccountId, before_ms: u64) -> PastUsage {
        let days = self.usage_by_day.range((owner, 0)..(owner, before_ms / DAY_MS));
        days.fold(PastUsage::default(), |total, (_day, usage)| total.combined(*usage, u64::saturating_add))
    }

    /// Iterates over the owners of everything in the catalog.
    pub fn owners(&self) -> impl Iterator<Item = AccountId> {
        self.usage
            .iter()
            .filter(|(_owner, usage)| **usage != CatalogUsage::default())
            .map(|(owner, _usage)| *owner)
    }

    /// Applies a change, and updates the usage of the changed entity's owner.
    pub(in crate::catalog) fn apply_change(&mut self, change: Change) {
        let entity = CountedEntity::changed_by(&change);
        self.update_usage(entity, u64::saturating_sub);
        self.update_entities(change);
        self.update_usage(entity, u64::saturating_add);
    }

    /// Replaces the supplement of the event or performance that `change` is about to store or delete.
    pub(super) fn set_supplement(&mut self, change: &Change, supplement: Option<Arc<RecordSupplement>>) {
        let entity = CountedEntity::changed_by(change);
        let (id, event) = match entity {
            Some(CountedEntity::Event(id)) => (id.0, Some(id)),
            Some(CountedEntity::Performance(id)) => {
                self.decompress_performance(id);
                (id.0, None)
            }
            Some(_) | None => return,
        };
        if self.supplements.get(&id) == supplement.as_ref() {
            return;
        }
        self.update_usage(entity, u64::saturating_sub);
        if let Some(event) = event {
            self.set_event_indexed(event, false);
        }
        self.store_supplement(id, supplement);
        if let Some(event) = event {
            self.set_event_indexed(event, true);
        }
        self.update_usage(entity, u64::saturating_add);
    }

    fn supplement_size(&self, id: u128) -> u64 {
        self.supplements.get(&id).map_or(0, |supplement| stored_size(&**supplement))
    }

    /// Adds or removes the dated usage of an event whose last performance is on `last_day`.
    pub(super) fn date_event_usage(&mut self, event: &Event, last_day: u64, is_present: bool) {
        let day = last_day.max(event.stamp.updated_ms / DAY_MS);
        let part = PastUsage {
            events: 1,
            performances: 0,
            bytes: stored_size(event) + self.supplement_size(event.id.0),
        };
        let combine: fn(u64, u64) -> u64 = if is_present { u64::saturating_add } else { u64::saturating_sub };
        self.update_day(event.stamp.owner, day, part, combine);
    }

    fn update_day(&mut self, owner: AccountId, day: u64, part: PastUsage, combine: fn(u64, u64) -> u64) {
        let total = self.usage_by_day.entry((owner, day)).or_default();
        *total = total.combined(part, combine);
        if *total == PastUsage::default() {
            self.usage_by_day.remove(&(owner, day));
        }
    }

    fn update_usage(&mut self, entity: Option<CountedEntity>, combine: fn(u64, u64) -> u64) {
        let Some((owner, part)) = entity.and_then(|entity| self.usage_of_entity(entity)) else { return };
        let size = entity.and_then(|entity| self.size_of_entity(entity)).unwrap_or_default();
        if let Some(CountedEntity::Performance(id)) = entity
            && let Some(performance) = self.performance_or_draft(id)
        {
            let day = performance.schedule.starts_at_ms.max(performance.stamp.updated_ms) / DAY_MS;
            self.update_day(owner, day, PastUsage { events: 0, performances: 1, bytes: size }, combine);
        }
        let bytes = self.stored_bytes.entry(owner).or_default();
        *bytes = combine(*bytes, size);
        let total = self.usage.entry(owner).or_default();
        *total = CatalogUsage {
            venues: combine(total.venues, part.venues),
            halls: combine(total.halls, part.halls),
            seats: combine(total.seats, part.seats),
            events: combine(total.events, part.events),
            performances: combine(total.performances, part.performances),
            image_bytes: combine(total.image_bytes, part.image_bytes),
        };
    }

    fn size_of_entity(&self, entity: CountedEntity) -> Option<u64> {
        Some(match entity {
            CountedEntity::Venue(id) => stored_size(&**self.venue(id)?),
            CountedEntity::Hall(id) => stored_size(&**self.hall(id)?),
            CountedEntity::Event(id) => stored_size(&**self.event_or_draft(id)?) + self.supplement_size(id.0),
            CountedEntity::Performance(id) => {
                stored_size(&**self.performance_or_draft(id)?) + self.supplement_size(id.0)
            }
            CountedEntity::Organization(_) => 0,
        })
    }

    fn usage_of_entity(&self, entity: CountedEntity) -> Option<(AccountId, CatalogUsage)> {
        let none = CatalogUsage::default();
        let size = |images: &[CatalogImage]| images.iter().map(|image| u64::from(image.bytes)).sum::<u64>();
        Some(match entity {
            CountedEntity::Venue(id) => {
                let venue = self.venue(id)?;
                (venue.stamp.owner, CatalogUsage { venues: 1, image_bytes: size(&venue.images), ..none })
            }
            CountedEntity::Hall(id) => {
                let hall = self.hall(id)?;
                let seats = hall.maps.iter().map(|map| u64::from(map.seats)).sum();
                (hall.stamp.owner, CatalogUsage { halls: 1, seats, ..none })
            }
            CountedEntity::Event(id) => {
                let event = self.event_or_draft(id)?;
                let image_bytes = size(&event.showcase.images);
                (event.stamp.owner, CatalogUsage { events: 1, image_bytes, ..none })
            }
            CountedEntity::Organization(id) => {
                let image_bytes = size(self.organizations().get(id)?.profile.logo.as_slice());
                (id.owner(), CatalogUsage { image_bytes, ..none })
            }
            CountedEntity::Performance(id) => {
                (self.performance_or_draft(id)?.stamp.owner, CatalogUsage { performances: 1, ..none })
            }
        })
    }
}

impl CountedEntity {
    fn changed_by(change: &Change) -> Option<Self> {
        Some(match change {
            Change::Venue(venue) => Self::Venue(venue.id),
            Change::VenueGone(id) => Self::Venue(*id),
            Change::Hall(hall) => Self::Hall(hall.id),
            Change::HallGone(id) => Self::Hall(*id),
            Change::Event(event) => Self::Event(event.id),
            Change::EventGone(id) => Self::Event(*id),
            Change::Performance(performance) => Self::Performance(performance.id),
            Change::PerformanceGone(id) => Self::Performance(*id),
            Change::Organization(record) => Self::Organization(record.id),
            Change::OrganizationGone(id) => Self::Organization(*id),
            Change::SeatMap(..) | Change::SeatMapGone(..) | Change::Rating(..) => return None,
        })
    }
}
