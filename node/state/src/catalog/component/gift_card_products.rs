//! Stores a [gift card or pass product](marquee_ledger::gift_cards::products) as an undated performance with a
//! supplement, so that moves, backups and the feed carry it like any other record of its venue.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::gift_cards::products::CardProduct;
use marquee_ledger::{OrganizationId, PerformanceId, VenueId};

use super::{ApplyContext, ApplyError};
use crate::catalog::command::{Change, CreatedEntity, Outcome, Refusal};
use crate::catalog::entity::{EntityMetadata, HoldTimeouts, Performance, Schedule, TermsOfSale, Venue};
use crate::catalog::terms::RecordSupplement;

impl ApplyContext<'_, '_> {
    pub(super) fn save_card_product(
        &mut self,
        venue: VenueId,
        id: Option<PerformanceId>,
        product: &Arc<CardProduct>,
    ) -> Result<Outcome, ApplyError> {
        let venue = self.venue(venue)?;
        self.check_owner(venue.stamp.owner)?;
        let (performance, outcome) = if let Some(id) = id {
            let known = self.tables.performances.get::<Performance>(id.0)?;
            let known = known.filter(|known| known.is_undated() && known.venue == venue.id);
            let mut known = known.ok_or(Refusal::UnknownPerformance)?;
            let outcome = self.bump_version(&mut known.stamp);
            (known, outcome)
        } else {
            let id =
                PerformanceId::from_parts(self.now_ms, venue.id.partition(), self.tables.next_counter()?);
            (
                self.undated_performance(id, &venue, product),
                Outcome::Created(vec![CreatedEntity::Performance(id)]),
            )
        };
        let id = performance.id;
        if !self.sales.offer_cards(id, product)? {
            return Err(Refusal::Sale(marquee_ledger::Refusal::UnknownPrice).into());
        }
        // No refusals past this point.
        self.sales.record_seller(&venue, performance.event, OrganizationId::from_owner(venue.stamp.owner))?;
        let supplement =
            RecordSupplement { card_product: Some(Arc::clone(product)), ..RecordSupplement::default() };
        self.tables.performances.put(id.0, &performance)?;
        self.tables.performances.put_supplement(id.0, &supplement)?;
        self.changes.push(Change::Performance(Arc::new(performance)));
        Ok(outcome)
    }

    fn undated_performance(&self, id: PerformanceId, venue: &Venue, product: &CardProduct) -> Performance {
        let terms = product.terms(id);
        Performance {
            id,
            stamp: EntityMetadata { owner: venue.stamp.owner, ..self.initial_metadata(None) },
            event: terms.event,
            venue: venue.id,
            hall: terms.hall,
            seat_map_version: terms.layout_version,
            schedule: Schedule {
                starts_at_ms: terms.starts_at_ms,
                on_sale_until_ms: terms.on_sale_until_ms,
                ..Schedule::PLACEHOLDER
            },
            sale: Arc::new(TermsOfSale {
                currency: terms.currency,
                concessions: terms.concessions,
                prices: terms.prices,
                refund: terms.refund,
                ticket_limit: terms.ticket_limit,
                pace: HoldTimeouts {
                    hold_ms: terms.hold_ms,
                    extension_ms: terms.extension_ms,
                    payment_ms: terms.payment_ms,
                },
                rules: None,
                has_own_tax: true,
            }),
            status: PerformanceStatus::Scheduled,
            cancelled_because: String::new(),
            moved_from_ms: None,
            earlier_starts_ms: Vec::new(),
            accessibility: BTreeSet::new(),
            formats: BTreeSet::new(),
        }
    }
}
