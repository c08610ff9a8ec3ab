//! Selects the performances whose sales a caller may see.

use std::sync::Arc;

use marquee_cluster::queries::indexed::Selection;
use marquee_ledger::{AccountId, EventId, OrganizationId, PerformanceId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::{Authority, Grant, Permission, Resource};

use crate::{Problem, RequestContext, kinds};

/// The scope of a revenue total.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RevenueScope {
    /// One performance.
    Performance(PerformanceId),
    /// All performances of an event.
    Event(EventId),
}

/// The organizers whose sales are included.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrganizerScope {
    /// All organizers.
    All,
    /// Only the events owned by this account.
    Of(AccountId),
}

impl OrganizerScope {
    /// Returns the part of the sales index that is in scope.
    #[must_use]
    pub fn selection(self, catalog: &CatalogIndex) -> Selection {
        match self {
            Self::All => Selection::new(None, catalog.venues_all().map(|venue| venue.id.partition())),
            Self::Of(owner) => {
                let seller = OrganizationId::from_owner(owner);
                Selection::new(Some(seller), catalog.seller_venues(seller).map(|venue| venue.id.partition()))
            }
        }
    }

    /// Returns the [`selection`](Self::selection) that the caller's venue limit allows.
    #[must_use]
    pub fn selection_for(self, grant: &Grant, catalog: &CatalogIndex) -> Selection {
        let mut selection = self.selection(catalog);
        if let Authority::Member(membership) = &grant.authority {
            selection.venues.retain(|venue| membership.covers(*venue));
        }
        selection
    }

    /// Returns the performances in scope, ordered by event, optionally for one event only.
    #[must_use]
    pub fn performances(self, catalog: &CatalogIndex, event: Option<EventId>) -> Vec<Arc<Performance>> {
        let is_theirs = |owner| self == Self::All || self == Self::Of(owner);
        if let Some(event) = event {
            let known = catalog.event_or_draft(event).is_some_and(|event| is_theirs(event.stamp.owner));
            return if known { catalog.performances_of(event).cloned().collect() } else { Vec::new() };
        }
        let events = catalog.events_all().filter(|event| is_theirs(event.stamp.owner));
        events.flat_map(|event| catalog.performances_of(event.id)).cloned().collect()
    }
}

/// Returns the seller and venues that a sales report covers: those of `event`, or else of the `named` or the `acting`
/// organization. An operator who names nothing gets all. A venue limit leaves out the other venues.
///
/// # Errors
/// `unknown-event`, or `forbidden` if the caller may not view these sales.
pub fn reported_selection(
    context: &RequestContext,
    acting: OrganizationId,
    named: Option<OrganizationId>,
    event: Option<EventId>,
) -> Result<Selection, Problem> {
    let catalog = context.replica().catalog_cache();
    let seller =
        event.map(|id| Resource::Event(id).organization(&catalog.read()).ok_or(kinds::UNKNOWN_EVENT));
    let chosen = seller.transpose().map_err(Problem::new)?.or(named);
    if named.is_some() && named != chosen {
        return Err(Problem::forbidden("this event belongs to another organizer"));
    }
    let grant = context.authorize(Permission::ViewSales, Resource::AnyVenueOf(chosen.unwrap_or(acting)))?;
    let is_all = chosen.is_none() && grant.is_operator();
    let scope = if is_all { OrganizerScope::All } else { OrganizerScope::Of(grant.organization.owner()) };
    let catalog = catalog.read();
    let mut selection = scope.selection_for(&grant, &catalog);
    if let Some(event) = event {
        let played: Vec<u32> = catalog.event_venues(event).map(|venue| venue.partition()).collect();
        selection.venues.retain(|venue| played.contains(venue));
    }
    Ok(selection)
}

/// Iterates over a selection's performances from the last to the first, optionally for one event only.
pub fn latest_performances<'c>(
    catalog: &'c CatalogIndex,
    selection: &'c Selection,
    event: Option<EventId>,
) -> impl Iterator<Item = &'c Arc<Performance>> {
    let ids: Box<dyn Iterator<Item = PerformanceId> + 'c> = match event {
        _ if selection.venues.is_empty() => Box::new(std::iter::empty()),
        Some(event) => Box::new(catalog.event_schedule(event, 0..u64::MAX).rev().map(|known| known.id)),
        None => Box::new(catalog.performance_ids(selection.seller).rev()),
    };
    ids.filter(move |id| selection.venues.binary_search(&id.partition()).is_ok())
        .filter_map(move |id| catalog.performance_or_draft(id))
}
