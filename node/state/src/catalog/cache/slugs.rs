//! Lookups between storefronts or events and their [slugs](crate::slugs).
//!
//! If two have the same code, the older one keeps it, and the other one's slug is its id.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::{EventId, OrganizationId};

use super::{CatalogIndex, CatalogUsage, set_membership};
use crate::catalog::entity::Event;
use crate::organizations::Capability;
use crate::slugs::SlugCode;

#[derive(Default)]
pub(super) struct SlugCodes {
    sellers: BTreeSet<(SlugCode, OrganizationId)>,
    events: BTreeSet<(OrganizationId, SlugCode, EventId)>,
}

impl CatalogIndex {
    /// Returns whether an organization has a record or a catalog. It gets a record only with its first change.
    #[must_use]
    pub fn has_seller(&self, seller: OrganizationId) -> bool {
        self.organizations.get(seller).is_some() || self.usage(seller.owner()) != CatalogUsage::default()
    }

    /// Returns every organization for which [`Self::has_seller`] holds.
    #[must_use]
    pub fn sellers(&self) -> BTreeSet<OrganizationId> {
        let owners = self.usage.keys().map(|owner| OrganizationId::from_owner(*owner));
        let recorded = self.organizations.all().map(|record| record.id);
        owners.chain(recorded).filter(|seller| self.has_seller(*seller)).collect()
    }

    /// Returns whether an organization is approved, and has members or a catalog.
    #[must_use]
    pub fn has_storefront(&self, seller: OrganizationId) -> bool {
        let has_members = self.organizations.get(seller).is_some_and(|record| !record.members.is_empty());
        self.organizations.status(seller).allows(Capability::BePublic)
            && (has_members || self.usage(seller.owner()) != CatalogUsage::default())
    }

    /// Returns the current slug of a storefront, without percent-encoding.
    #[must_use]
    pub fn storefront_slug(&self, seller: OrganizationId) -> String {
        if let Some(stored) = self.organizations.supplement(seller).slugs.last() {
            return stored.clone();
        }
        let code = SlugCode::new(seller.0);
        if self.slug_codes.seller(code).is_some_and(|holder| holder < seller) {
            return seller.to_string();
        }
        code.slug(self.organizations.get(seller).and_then(|record| record.public_name()).unwrap_or("shop"))
    }

    /// Looks up a storefront by a current or former slug, ignoring case, or by its organization's id.
    #[must_use]
    pub fn seller_by_slug(&self, slug: &str) -> Option<OrganizationId> {
        let seller = match SlugCode::parse(slug) {
            Some(code) => self.slug_codes.seller(code),
            None => self.organizations.slug_owner(&slug.to_ascii_lowercase()).or_else(|| slug.parse().ok()),
        };
        seller.filter(|seller| self.has_storefront(*seller))
    }

    /// Returns the current slug of an event within its storefront, without percent-encoding.
    #[must_use]
    pub fn event_slug(&self, event: &Event) -> String {
        let code = SlugCode::new(event.id.0);
        if self.slug_codes.event(OrganizationId::from_owner(event.stamp.owner), code) == Some(event.id) {
            code.slug(&event.facts.title)
        } else {
            event.id.to_string()
        }
    }

    /// Looks up one of a seller's published events by a current or former slug, or by its id.
    #[must_use]
    pub fn event_by_slug(&self, seller: OrganizationId, slug: &str) -> Option<&Arc<Event>> {
        let id = match SlugCode::parse(slug) {
            Some(code) => self.slug_codes.event(seller, code)?,
            None => slug.parse().ok()?,
        };
        self.event(id).filter(|event| event.stamp.owner == seller.owner())
    }
}

impl SlugCodes {
    /// Also called for the owners of venues and events, because an organizer's own organization may have no record.
    pub(super) fn add_seller(&mut self, seller: OrganizationId) {
        self.sellers.insert((SlugCode::new(seller.0), seller));
    }

    pub(super) fn set_event(&mut self, seller: OrganizationId, event: EventId, is_present: bool) {
        self.add_seller(seller);
        set_membership(&mut self.events, (seller, SlugCode::new(event.0), event), is_present);
    }

    fn seller(&self, code: SlugCode) -> Option<OrganizationId> {
        let keys = (code, OrganizationId(0))..=(code, OrganizationId(u128::MAX));
        self.sellers.range(keys).next().map(|(_, seller)| *seller)
    }

    fn event(&self, seller: OrganizationId, code: SlugCode) -> Option<EventId> {
        let keys = (seller, code, EventId(0))..=(seller, code, EventId(u128::MAX));
        self.events.range(keys).next().map(|(_, _, event)| *event)
    }
}
