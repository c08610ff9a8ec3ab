//! The [`Seller`] of each event at a venue. Events and venues never change their owners, so a record is written once.

use std::collections::btree_map::Entry;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::ids::{EventId, OfficeId, OrganizationId, PerformanceId};
use crate::money::Seller;
use crate::orders::order::Order;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    pub(crate) fn record_sellers(
        &mut self,
        venue: u32,
        venue_owner: OrganizationId,
        events: &[(EventId, OrganizationId)],
    ) -> CommandResult {
        for &(event, owner) in events {
            if self.event_seller(venue, event)?.organization.is_none() {
                let host = (owner != venue_owner).then_some(venue_owner);
                let seller = Seller { organization: Some(owner), host };
                self.tables.offices.put_record(OfficeId::for_venue(venue).0, event.0, &seller)?;
                self.memory.sellers.insert((venue, event), seller);
            }
        }
        Ok(Outcome::Done)
    }

    /// Like [`OfficeRows::seller_of`], from the cache.
    pub(crate) fn seller_of(&mut self, order: &Order) -> Result<Seller, FatalError> {
        self.event_seller(order.performance.partition(), order.event)
    }

    /// Returns whether `performance` has another seller than `order`. Without both records, only the node can check that.
    pub(crate) fn has_other_seller(
        &mut self,
        order: &Order,
        performance: PerformanceId,
    ) -> Result<bool, ApplyError> {
        let event = self.inventory(performance)?.offer.terms.event;
        let old = self.seller_of(order)?;
        let new = self.event_seller(performance.partition(), event)?;
        Ok(old.organization.zip(new.organization).is_some_and(|(old, new)| old != new))
    }

    pub(crate) fn event_seller(&mut self, venue: u32, event: EventId) -> Result<Seller, FatalError> {
        Ok(match self.memory.sellers.entry((venue, event)) {
            Entry::Occupied(cached) => *cached.get(),
            Entry::Vacant(slot) => *slot.insert(self.tables.offices.event_seller(venue, event)?),
        })
    }
}
