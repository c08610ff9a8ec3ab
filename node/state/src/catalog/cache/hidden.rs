//! Deleted performances that the orders of an undone import still refer to. No list returns them. Only
//! [`CatalogIndex::performance_or_draft`] does, so that those orders keep their title, start time and seats.

use std::sync::Arc;

use marquee_ledger::{EventId, OrganizationId, PerformanceId};

use super::CatalogIndex;
use super::event_scopes::adjust_count;
use crate::catalog::command::Change;
use crate::catalog::entity::Performance;
use crate::catalog::terms::RecordSupplement;

impl CatalogIndex {
    /// Iterates over an event's hidden performances. Their orders need the event, so it cannot be deleted before them.
    pub fn hidden_performances(&self, event: EventId) -> impl Iterator<Item = PerformanceId> {
        self.hidden.values().filter(move |known| known.event == event).map(|known| known.id)
    }

    /// Applies a change if it hides a performance, and returns whether it does.
    pub(super) fn apply_hiding(&mut self, change: &Change, supplement: Option<&RecordSupplement>) -> bool {
        if let Change::PerformanceGone(id) = change {
            self.remove_hidden(*id);
        }
        let Change::Performance(performance) = change else { return false };
        // A restore can make the performance visible again.
        self.remove_hidden(performance.id);
        let is_hidden = supplement.is_some_and(|supplement| supplement.is_hidden);
        if is_hidden {
            let removal = Change::PerformanceGone(performance.id);
            self.set_supplement(&removal, None);
            self.apply_change(removal);
            self.count_hidden(performance, true);
            self.hidden.insert(performance.id, Arc::clone(performance));
        }
        is_hidden
    }

    fn remove_hidden(&mut self, id: PerformanceId) {
        if let Some(performance) = self.hidden.remove(&id) {
            self.count_hidden(&performance, false);
        }
    }

    /// Keeps the venue in the seller's order searches and reports, even if the seller has nothing else there.
    fn count_hidden(&mut self, performance: &Performance, is_added: bool) {
        let seller = OrganizationId::from_owner(performance.stamp.owner);
        adjust_count(&mut self.scopes.seller_venues, (seller, performance.venue), is_added);
    }
}
