//! The resolver's input.

use std::collections::BTreeSet;

use jiff::tz::TimeZone;
use marquee_ledger::{EventId, HallId, OrganizationId, VenueId};

use super::{Inheritance, ListChoice, PartialTerms};
use crate::catalog::cache::CatalogIndex;
use crate::catalog::entity::{Aid, Format, Hall, Performance, PriceCategory};

/// A new or existing performance whose terms are to be resolved.
#[derive(Debug, Clone)]
pub struct TermsRequest {
    /// The seller.
    pub organization: OrganizationId,
    /// The event, unless it has yet to be created.
    pub event: Option<EventId>,
    /// The venue, unless it has yet to be created.
    pub venue: Option<VenueId>,
    /// The hall, unless it has yet to be created.
    pub hall: Option<HallId>,
    /// The seat map version that has the `categories`, or `None` for the latest.
    pub seat_map_version: Option<u32>,
    /// The price categories to resolve prices for.
    pub categories: Vec<PriceCategory>,
    /// The venue's time zone.
    pub zone: TimeZone,
    /// The start time, which selects a price list.
    pub starts_at_ms: u64,
    /// The formats, which select a price list.
    pub formats: BTreeSet<Format>,
    /// The accessibility services, which are only passed on to the offer.
    pub accessibility: BTreeSet<Aid>,
    /// The chosen list and the stored overrides. Remove an override to inherit its field again.
    pub inheritance: Inheritance,
    /// The country of a venue that has yet to be created.
    pub country: Option<String>,
    pub(super) inherits: bool,
    pub(super) is_choice_new: bool,
    pub(super) uses_last_performance: bool,
    pub(super) stated: PartialTerms,
    pub(super) overrides_only_differences: bool,
    /// The start and formats of the performance that is moved or copied.
    pub(super) origin: Option<(u64, BTreeSet<Format>)>,
}

impl TermsRequest {
    /// Describes a new performance. Returns `None` if the event or hall is unknown.
    #[must_use]
    pub fn new(catalog: &CatalogIndex, event: EventId, hall: HallId, starts_at_ms: u64) -> Option<Self> {
        let organization = OrganizationId::from_owner(catalog.event_or_draft(event)?.stamp.owner);
        let request = Self {
            event: Some(event),
            ..Self::unsaved(organization, Vec::new(), TimeZone::UTC, starts_at_ms)
        };
        Some(request.in_hall(catalog, catalog.hall(hall)?, None))
    }

    /// Describes a new performance whose event, venue or hall may not exist yet. Set the ids of those that do.
    #[must_use]
    pub fn unsaved(
        organization: OrganizationId,
        categories: Vec<PriceCategory>,
        zone: TimeZone,
        starts_at_ms: u64,
    ) -> Self {
        Self {
            organization,
            event: None,
            venue: None,
            country: None,
            hall: None,
            seat_map_version: None,
            categories,
            zone,
            starts_at_ms,
            formats: BTreeSet::new(),
            accessibility: BTreeSet::new(),
            inheritance: Inheritance::default(),
            inherits: true,
            is_choice_new: false,
            uses_last_performance: false,
            stated: PartialTerms::default(),
            overrides_only_differences: false,
            origin: None,
        }
    }

    /// Describes an existing performance, or a copy of it. Returns `None` if its event or hall is unknown.
    #[must_use]
    pub fn for_performance(catalog: &CatalogIndex, performance: &Performance) -> Option<Self> {
        let starts_at_ms = performance.schedule.starts_at_ms;
        let stored = catalog.performance_supplement(performance.id).inheritance.clone();
        let request = Self {
            formats: performance.formats.clone(),
            accessibility: performance.accessibility.clone(),
            inherits: stored.is_some(),
            inheritance: stored.unwrap_or_else(|| Inheritance {
                overrides: catalog.current_terms(performance),
                ..Inheritance::default()
            }),
            origin: Some((starts_at_ms, performance.formats.clone())),
            ..Self::new(catalog, performance.event, performance.hall, starts_at_ms)?
        };
        Some(request.in_hall(catalog, catalog.hall(performance.hall)?, Some(performance.seat_map_version)))
    }

    /// Sets the hall with its venue, and the seat map version, which defaults to the latest.
    #[must_use]
    pub fn in_hall(self, catalog: &CatalogIndex, hall: &Hall, version: Option<u32>) -> Self {
        let version = version.unwrap_or_else(|| hall.latest_map_version());
        Self {
            venue: Some(hall.venue),
            hall: Some(hall.id),
            seat_map_version: Some(version),
            categories: hall.categories(version).to_vec(),
            zone: catalog.time_zone(hall.venue),
            ..self
        }
    }

    /// Sets the start time.
    #[must_use]
    pub fn at(self, starts_at_ms: u64) -> Self {
        Self { starts_at_ms, ..self }
    }

    /// Chooses the price list. A performance that did not inherit now inherits every field.
    #[must_use]
    pub fn with_list(mut self, choice: ListChoice) -> Self {
        if !self.inherits {
            self = self.without_overrides();
        }
        self.is_choice_new |= self.inheritance.price_list != choice;
        self.inheritance.price_list = choice;
        self
    }

    /// Drops the stored overrides and copied fields, so that the performance inherits every field.
    #[must_use]
    pub fn without_overrides(self) -> Self {
        let inheritance = Inheritance { price_list: self.inheritance.price_list, ..Inheritance::default() };
        Self { inheritance, inherits: true, ..self }
    }

    /// Takes the event's last rules from any hall and its last prices in this hall, unless a price list or the event's
    /// terms apply. Abroad, it replaces the currency and tax of an event that uses no price lists.
    /// For new performances from forms and imports.
    #[must_use]
    pub fn or_last_performance(self) -> Self {
        Self { uses_last_performance: true, ..self }
    }

    /// Adds overrides. Amounts without a currency are in the inherited one.
    #[must_use]
    pub fn with_overrides(self, stated: PartialTerms) -> Self {
        Self { stated, overrides_only_differences: false, ..self }
    }

    /// Like [`with_overrides`](Self::with_overrides), for a filled-in form or file: a value that equals the inherited
    /// one is inherited.
    #[must_use]
    pub fn with_values(self, stated: PartialTerms) -> Self {
        Self { stated, overrides_only_differences: true, ..self }
    }
}
