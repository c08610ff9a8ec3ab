//! Gift card and pass products in the in-memory catalog. Their undated performances are in no other index, so no
//! list returns them. Only the `_or_draft` lookups by id do, for the sake of their holds and orders.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::gift_cards::products::CardProduct;
use marquee_ledger::{AccountId, EventId, OrganizationId, PerformanceId, VenueId};

use super::CatalogIndex;
use super::event_scopes::{adjust_count, set_membership};
use crate::catalog::command::Change;
use crate::catalog::entity::{Event, EventDetails, Hall, Performance, PriceCategory};
use crate::catalog::presentation::EventPresentation;
use crate::catalog::seat_map::{SeatColumns, SeatMap, Section, StandingArea};
use crate::catalog::terms::RecordSupplement;

#[derive(Default)]
pub(super) struct CardProducts {
    by_event: BTreeMap<EventId, IndexedProduct>,
    by_seller: BTreeSet<(AccountId, VenueId, PerformanceId)>,
}

struct IndexedProduct {
    product: Arc<CardProduct>,
    performance: Arc<Performance>,
    /// Gives orders their title and seller. It is not stored.
    event: Arc<Event>,
}

impl CardProducts {
    pub(super) fn performance(&self, id: PerformanceId) -> Option<&Arc<Performance>> {
        self.get(id).map(|known| &known.performance)
    }

    pub(super) fn event(&self, id: EventId) -> Option<&Arc<Event>> {
        self.by_event.get(&id).map(|known| &known.event)
    }

    fn get(&self, id: PerformanceId) -> Option<&IndexedProduct> {
        self.by_event.get(&EventId::for_card_product(id)).filter(|known| known.performance.id == id)
    }

    fn of_seller(&self, seller: AccountId) -> impl Iterator<Item = &IndexedProduct> {
        let keys = self.by_seller.range((seller, VenueId(0), PerformanceId(0))..);
        keys.take_while(move |key| key.0 == seller).filter_map(|key| self.get(key.2))
    }
}

impl CatalogIndex {
    /// Looks up a product by id, even if it is not on sale.
    #[must_use]
    pub fn card_product(&self, id: PerformanceId) -> Option<&Arc<CardProduct>> {
        self.card_products.get(id).map(|known| &known.product)
    }

    /// Iterates over a venue's products in creation order, including those that are not on sale.
    pub fn card_products(&self, venue: VenueId) -> impl Iterator<Item = (PerformanceId, &Arc<CardProduct>)> {
        let seller = self.venue(venue).map(|venue| venue.stamp.owner);
        let all = seller.into_iter().flat_map(|seller| self.card_products.of_seller(seller));
        all.filter(move |known| known.performance.venue == venue)
            .map(|known| (known.performance.id, &known.product))
    }

    /// Returns the venues at which a seller has a product. One that is off sale counts, because its cards stay valid.
    #[must_use]
    pub fn card_venues(&self, seller: OrganizationId) -> BTreeSet<VenueId> {
        self.card_products.of_seller(seller.owner()).map(|known| known.performance.venue).collect()
    }

    /// Returns a performance's hall. That of an undated performance has no name.
    #[must_use]
    pub fn performance_hall(&self, performance: &Performance) -> Option<Arc<Hall>> {
        let Some(map) = self.undated_seat_map(performance) else {
            return self.hall(performance.hall).cloned();
        };
        Some(Arc::new(Hall {
            id: performance.hall,
            stamp: performance.stamp.clone(),
            venue: performance.venue,
            name: String::new(),
            maps: vec![map.summary()],
        }))
    }

    /// Returns the map of an undated performance. Its only area has the product's name, which labels order lines.
    #[must_use]
    pub fn undated_seat_map(&self, performance: &Performance) -> Option<SeatMap> {
        let name = self.card_product(performance.id)?.name.clone();
        let area = StandingArea {
            key: String::new(),
            name,
            section: 0,
            category: 0,
            capacity: 0,
            outline: Vec::new(),
        };
        Some(SeatMap {
            width: 0,
            height: 0,
            stage: None,
            categories: vec![PriceCategory { key: String::new(), name: String::new(), color: String::new() }],
            sections: vec![Section { key: String::new(), name: String::new(), rank: 0, color: None }],
            rows: Vec::new(),
            seats: SeatColumns::default(),
            areas: vec![area],
            drawing: None,
            best: None,
        })
    }

    /// Applies a change if it concerns a product, and returns whether it does.
    pub(super) fn apply_product_change(
        &mut self,
        change: &Change,
        supplement: Option<&RecordSupplement>,
    ) -> bool {
        if let Change::PerformanceGone(id) = change {
            return self.remove_product(*id);
        }
        let Change::Performance(performance) = change else { return false };
        let Some(product) = supplement.and_then(|supplement| supplement.card_product.clone()) else {
            return performance.is_undated();
        };
        let event = Arc::new(Event {
            id: performance.event,
            stamp: performance.stamp.clone(),
            facts: EventDetails { title: product.name.clone(), ..EventDetails::default() },
            showcase: EventPresentation::default(),
        });
        self.remove_product(performance.id);
        self.set_product_indexed(performance, true);
        let indexed = IndexedProduct { product, performance: Arc::clone(performance), event };
        self.card_products.by_event.insert(EventId::for_card_product(performance.id), indexed);
        true
    }

    fn remove_product(&mut self, id: PerformanceId) -> bool {
        let Some(performance) = self.card_products.performance(id).cloned() else { return false };
        self.card_products.by_event.remove(&EventId::for_card_product(id));
        self.set_product_indexed(&performance, false);
        true
    }

    fn set_product_indexed(&mut self, performance: &Performance, is_present: bool) {
        let Performance { id, venue, .. } = *performance;
        let seller = performance.stamp.owner;
        self.generation += 1;
        set_membership(&mut self.card_products.by_seller, (seller, venue, id), is_present);
        // Order searches must cover a venue that has sold nothing but cards.
        adjust_count(&mut self.scopes.seller_venues, (OrganizationId::from_owner(seller), venue), is_present);
    }
}
