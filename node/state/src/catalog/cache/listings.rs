//! The events and venues that listings, search and feeds may include.

use std::sync::Arc;

use marquee_ledger::{EventId, VenueId};

use super::{CatalogIndex, CatalogUsage};
use crate::catalog::entity::{Event, Venue};
use crate::organizations::{Capability, Organization, OrganizationSupplement, Resource};

impl CatalogIndex {
    /// Looks up a published event, unless it is taken down or its organization is not listed.
    #[must_use]
    pub fn listed_event(&self, id: EventId) -> Option<&Arc<Event>> {
        self.event(id).filter(|_event| self.allows(Capability::BeListed, Resource::Event(id)))
    }

    /// Looks up a venue, unless its organization is not listed.
    #[must_use]
    pub fn listed_venue(&self, id: VenueId) -> Option<&Arc<Venue>> {
        self.venue(id).filter(|_venue| self.allows(Capability::BeListed, Resource::Venue(id)))
    }

    /// Marks what enters or leaves the search index. Must run before the new record is inserted.
    pub(super) fn mark_listings_dirty(
        &mut self,
        record: &Organization,
        supplement: Option<&OrganizationSupplement>,
    ) {
        let id = record.id;
        let owner = record.id.owner();
        self.dirty.events.extend(&self.organizations.supplement(id).taken_down);
        self.dirty.events.extend(supplement.into_iter().flat_map(|supplement| &supplement.taken_down));
        if self.organizations.status(id) != record.status && self.usage(owner) != CatalogUsage::default() {
            self.dirty_organizations.insert(id);
        }
    }
}
