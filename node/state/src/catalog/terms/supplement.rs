//! The fields that venues, events and performances have gained since their types were released.

use std::sync::Arc;

use marquee_ledger::gift_cards::products::CardProduct;
use marquee_ledger::pricing::QuantityLimits;
use marquee_schema::Stored;
use serde::Deserialize;

use super::{ListChoice, PartialTerms, TermsLayer, TicketPolicy};
use crate::catalog::VenueUpdate;
use crate::catalog::command::PerformanceOffer;
use crate::catalog::entity::{Hall, Performance, PriceCategory};
use crate::catalog::validation::CONCESSIONS_MAX;

/// More fields of a catalog record. They follow the record in its row and in its feed object, so both are
/// written, moved and published together.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 5)]
pub struct RecordSupplement {
    /// An event's terms.
    pub layer: Option<Arc<TermsLayer>>,
    /// How a performance inherits. With `None`, all its terms are its own.
    pub inheritance: Option<Inheritance>,
    /// A performance's resolved tier quantities and add-on stock.
    pub limits: QuantityLimits,
    /// Names of a performance's tiers that have no tickets left. The ledger sets them; a command's value is ignored.
    pub sold_out_tiers: Vec<String>,
    /// A venue's unfinished update. It is not published.
    pub venue_update: Option<Box<VenueUpdate>>,
    /// The gift card or pass that an undated performance sells.
    #[stored(since = 20)]
    #[serde(default)]
    pub card_product: Option<Arc<CardProduct>>,
    /// Whether the performance was deleted, and is kept only for the orders of an undone import.
    #[stored(since = 20)]
    #[serde(default)]
    pub is_hidden: bool,
    /// An event's note for visitors, which is never empty.
    #[stored(since = 21)]
    #[serde(default)]
    pub visitor_note: Option<String>,
    /// An event's rules for names and transfers.
    #[stored(since = 22)]
    #[serde(default)]
    pub ticket_policy: TicketPolicy,
    /// A performance's resolved [note for donations](PartialTerms::donation_note).
    #[stored(since = 22)]
    #[serde(default)]
    pub donation_note: String,
    /// The causes that a performance no longer collects for, oldest first, each with its last note. An update sets them; a
    /// command's value is ignored.
    #[stored(since = 23)]
    #[serde(default)]
    pub former_causes: Vec<(String, String)>,
}

/// A performance's own input to the resolver.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 3)]
pub struct Inheritance {
    /// The chosen price list.
    pub price_list: ListChoice,
    /// The fields that no layer changes.
    pub overrides: PartialTerms,
    /// The fields that were taken from the event's last performance when this one was created.
    pub copied: PartialTerms,
}

impl RecordSupplement {
    /// Returns whether there is nothing to store.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.layer.is_none()
            && self.inheritance.is_none()
            && self.card_product.is_none()
            && !self.is_hidden
            && self.visitor_note.is_none()
            && self.ticket_policy.is_default()
            && self.limits.is_empty()
            && self.donation_note.is_empty()
            && self.former_causes.is_empty()
            && self.venue_update.is_none()
    }

    /// Returns the supplement after an update that states values instead of overrides: each field that the update
    /// changes becomes an override. `limits` applies to the tiers and add-ons that the offer replaces.
    #[must_use]
    pub(crate) fn after_update(
        &self,
        performance: &Performance,
        hall: &Hall,
        offer: &PerformanceOffer,
        limits: &QuantityLimits,
    ) -> Self {
        let stated = PartialTerms {
            limits: limits.clone(),
            donation_note: self.donation_note.clone(),
            ..PartialTerms::default()
        };
        self.after_stated_update(performance, hall, offer, &stated)
    }

    /// Like `after_update`. `stated` has the limits and the donation's note for the rules that
    /// the offer replaces.
    #[must_use]
    pub fn after_stated_update(
        &self,
        performance: &Performance,
        hall: &Hall,
        offer: &PerformanceOffer,
        stated: &PartialTerms,
    ) -> Self {
        let version = performance.seat_map_version;
        let before = PartialTerms::from_sale(&performance.sale, hall.categories(version), self);
        let mut after = PartialTerms { prices: Vec::new(), ..before.clone() };
        after.overlay(&PartialTerms {
            limits: stated.limits.clone(),
            donation_note: stated.donation_note.clone(),
            ..PartialTerms::from_offer(offer)
        });
        let mut inheritance = self.inheritance.clone();
        if let Some(Inheritance { overrides, .. }) = &mut inheritance {
            overrides.overlay(&after.changes_from(&before));
            overrides.prune(&offer.concessions, hall.categories(offer.seat_map_version.unwrap_or(version)));
        }
        Self {
            inheritance,
            limits: after.limits,
            donation_note: after.donation_note,
            sold_out_tiers: self.sold_out_tiers.clone(),
            ..Self::default()
        }
    }
}

impl Hall {
    /// Returns the price categories of a seat map version, or none if there is no such version.
    #[must_use]
    pub fn categories(&self, version: u32) -> &[PriceCategory] {
        self.map_summary(version).map_or(&[], |map| &map.categories)
    }
}

impl PerformanceOffer {
    /// Returns the offer for a performance with sales, whose tickets refer to the `current` ticket types by position.
    /// New types are appended, and removed ones stay without a price. Returns `None` if the default type is removed, or
    /// if there would be too many.
    #[must_use]
    pub fn keeping_concessions(&self, current: &[String]) -> Option<Self> {
        let added = self.concessions.iter().filter(|key| !current.contains(key));
        let concessions: Vec<String> = current.iter().chain(added).cloned().collect();
        let is_possible = self.concessions.contains(current.first()?) && concessions.len() <= CONCESSIONS_MAX;
        is_possible.then(|| Self { concessions, ..self.clone() })
    }
}
