//! Price lists, inherited terms and the supplements of records. Only their organization may see lists and terms.

use std::sync::{Arc, LazyLock};

use marquee_ledger::pricing::QuantityLimits;
use marquee_ledger::{EventId, OrganizationId, PerformanceId, PriceListId};

use super::CatalogIndex;
use crate::catalog::entity::Performance;
use crate::catalog::terms::{PartialTerms, RecordSupplement, TermsLayer, TermsScope, TicketPolicy};

impl CatalogIndex {
    /// Looks up one of an organization's layers.
    #[must_use]
    pub fn terms_layer(&self, organization: OrganizationId, scope: TermsScope) -> Option<&Arc<TermsLayer>> {
        if let TermsScope::Event(id) = scope {
            let layer = self.supplements.get(&id.0)?.layer.as_ref()?;
            return (self.event_or_draft(id)?.stamp.owner == organization.owner()).then_some(layer);
        }
        self.organizations.supplement(organization).terms.get(&scope)
    }

    /// Iterates over an organization's price lists by id, which is an arbitrary order.
    pub fn price_lists(
        &self,
        organization: OrganizationId,
    ) -> impl Iterator<Item = (PriceListId, &Arc<TermsLayer>)> {
        let layers =
            self.organizations.supplement(organization).terms.range(TermsScope::List(PriceListId(0))..);
        layers.filter_map(
            |(scope, layer)| if let TermsScope::List(id) = scope { Some((*id, layer)) } else { None },
        )
    }

    /// Returns an event's note for visitors as the seller saved it.
    #[must_use]
    pub fn visitor_note(&self, id: EventId) -> Option<&str> {
        self.supplements.get(&id.0)?.visitor_note.as_deref()
    }

    /// Returns an event's rules for names and transfers, or the defaults for an unknown event.
    #[must_use]
    pub fn ticket_policy(&self, id: EventId) -> TicketPolicy {
        self.supplements.get(&id.0).map(|supplement| supplement.ticket_policy).unwrap_or_default()
    }

    /// Returns a performance's supplement, which is empty for an unknown performance.
    #[must_use]
    pub fn performance_supplement(&self, id: PerformanceId) -> &RecordSupplement {
        static EMPTY: LazyLock<RecordSupplement> = LazyLock::new(RecordSupplement::default);
        let compressed = || self.performances.get_compressed(id)?.1.as_ref();
        self.supplements.get(&id.0).or_else(compressed).map_or(&*EMPTY, Arc::as_ref)
    }

    /// Returns a performance's configured tier quantities and add-on stock.
    #[must_use]
    pub fn quantity_limits(&self, id: PerformanceId) -> &QuantityLimits {
        &self.performance_supplement(id).limits
    }

    /// Returns the complete terms on which a performance is sold now.
    #[must_use]
    pub fn current_terms(&self, performance: &Performance) -> PartialTerms {
        let categories =
            self.hall(performance.hall).map(|hall| hall.categories(performance.seat_map_version));
        PartialTerms::from_sale(
            &performance.sale,
            categories.unwrap_or_default(),
            self.performance_supplement(performance.id),
        )
    }

    /// Stores a supplement. Performances that were created in a row usually have equal ones, and then share it.
    pub(super) fn store_supplement(&mut self, id: u128, supplement: Option<Arc<RecordSupplement>>) {
        let Some(supplement) = supplement else {
            self.supplements.remove(&id);
            return;
        };
        let previous = self.supplements.range(..id).next_back().map(|(_id, previous)| Arc::clone(previous));
        let shared = previous.filter(|previous| *previous == supplement);
        self.supplements.insert(id, shared.unwrap_or(supplement));
    }
}
