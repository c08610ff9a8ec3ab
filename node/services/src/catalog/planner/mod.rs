//! The week planner: one venue's performances by hall and day.
//!
//! New performances are [planned](marquee_state::catalog::entity::Schedule::is_planned), so buyers see nothing of a
//! week until it is published. Each change consists of the catalog's ordinary commands, and succeeds without
//! effect if its result already exists.

mod changes;
mod clock;
mod copies;
mod proposals;
mod week;

use std::collections::BTreeSet;
use std::sync::Arc;

pub use clock::{Clock, DAY_MINUTES, Slot, add_days, minute_of};
pub use copies::CopyLosses;
use marquee_ledger::{HallId, OrganizationId, PerformanceId, VenueId};
use marquee_state::catalog::cache::{CatalogGuard, CatalogIndex};
use marquee_state::catalog::entity::{Hall, Performance, Venue};
use marquee_state::organizations::{Grant, Permission, Resource};
pub use proposals::Proposal;
pub use week::{Entry, WEEK_DAYS, fingerprint};

use super::CatalogWriter;
use crate::organizations::shares;
use crate::{Problem, RequestContext, kinds};

/// A caller's access to the schedule of one venue.
pub struct Planner {
    /// The planned venue.
    pub venue: Arc<Venue>,
    /// All venues that the caller can choose from: own ones, then shared ones.
    pub venues: Vec<Arc<Venue>>,
    /// The venue's local time.
    pub clock: Clock,
    context: RequestContext,
    grant: Grant,
}

impl Planner {
    /// Opens a venue, by default the caller's first. Returns `None` if there is no default.
    ///
    /// # Errors
    /// If the caller is not a member, or `not-found` if the venue is not available to them.
    pub fn open(
        context: RequestContext,
        organization: OrganizationId,
        venue: Option<VenueId>,
    ) -> Result<Option<Self>, Problem> {
        let grant = context.authorize(Permission::View, Resource::AnyVenueOf(organization))?;
        let mut shared = BTreeSet::new();
        for (share, _terms) in shares::list(&context, organization)? {
            if share.guest == organization
                && !grant.is_operator()
                && grant.covers(organization.owner(), Some(share.venue.partition()))
            {
                shared.insert(share.venue);
            }
        }
        let catalog = context.replica().catalog_cache().read();
        let venues: Vec<Arc<Venue>> = grant
            .venues(&catalog)
            .chain(shared.iter().filter_map(|id| catalog.venue(*id)))
            .cloned()
            .collect();
        let Some(chosen) = venues.iter().find(|known| venue.is_none_or(|id| id == known.id)).cloned() else {
            return if venue.is_some() { Err(Problem::not_found("venue")) } else { Ok(None) };
        };
        let clock = Clock::new(catalog.time_zone(chosen.id));
        drop(catalog);
        Ok(Some(Self { venue: chosen, venues, clock, context, grant }))
    }

    /// Returns the organization whose performances are planned. An operator plans for the venue's owner.
    #[must_use]
    pub fn seller(&self) -> OrganizationId {
        if self.grant.is_operator() {
            OrganizationId::from_owner(self.venue.stamp.owner)
        } else {
            self.grant.organization
        }
    }

    /// Returns the venue's halls in creation order.
    #[must_use]
    pub fn halls(&self) -> Vec<Arc<Hall>> {
        self.catalog().halls_of(self.venue.id).cloned().collect()
    }

    /// Looks up one of the seller's performances at the venue.
    #[must_use]
    pub fn performance(&self, id: PerformanceId) -> Option<Arc<Performance>> {
        let catalog = self.catalog();
        catalog.performance_or_draft(id).filter(|known| self.is_own(&catalog, known)).cloned()
    }

    fn is_own(&self, catalog: &CatalogIndex, performance: &Performance) -> bool {
        performance.venue == self.venue.id
            && Resource::Event(performance.event).organization(catalog) == Some(self.seller())
    }

    /// Looks up a hall of the venue in which the caller may schedule.
    fn hall(&self, id: HallId) -> Result<Arc<Hall>, Problem> {
        let catalog = self.catalog();
        let hall = catalog
            .hall(id)
            .filter(|hall| hall.venue == self.venue.id && self.grant.may_schedule_in(&catalog, id));
        hall.cloned().ok_or_else(|| Problem::new(kinds::UNKNOWN_HALL))
    }

    fn catalog(&self) -> CatalogGuard<'_> {
        self.context.replica().catalog_cache().read()
    }

    fn writer(&self) -> Result<CatalogWriter, Problem> {
        let grant = self.context.authorize(Permission::EditCatalog, Resource::AnyVenueOf(self.seller()))?;
        Ok(CatalogWriter::for_grant(self.context.replica(), &grant))
    }
}
