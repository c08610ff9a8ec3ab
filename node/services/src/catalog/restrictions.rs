//! The capability that each catalog write needs.

use marquee_ledger::OrganizationId;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, Refusal};
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::organizations::{Capability, Resource, Restriction};

use super::{CatalogWriter, WriteError, affected_resources};

impl CatalogWriter {
    /// Checks a capability in advance, so that a series of writes is not refused halfway. Operators are exempt.
    ///
    /// # Errors
    /// If the organization lacks the capability.
    pub fn require(&self, capability: Capability) -> Result<(), WriteError> {
        self.require_for(capability, Resource::Organization(self.organization()))
    }

    /// Checks that the organization may create or edit venues and halls, which have no drafts.
    ///
    /// # Errors
    /// If they would be public, and the organization may not publish.
    pub fn require_venue_editing(&self) -> Result<(), WriteError> {
        self.require_editing(Resource::Organization(self.organization()))
    }

    pub(crate) fn require_editing(&self, resource: Resource) -> Result<(), WriteError> {
        let catalog = self.replica.catalog_cache().read();
        let is_public = self.require(Capability::BePublic).is_ok() && !is_draft(&catalog, resource);
        self.require(if is_public { Capability::Publish } else { Capability::Prepare })
    }

    /// Rejects an action that the organization's status or a takedown forbids.
    pub(super) fn check_restrictions(&self, action: &Action) -> Result<(), WriteError> {
        let catalog = self.replica.catalog_cache().read();
        affected_resources(action, self.organization()).into_iter().try_for_each(|resource| match action {
            Action::CreateEvents { .. }
            | Action::Publication(
                PublicationAction::Publish(_)
                | PublicationAction::PublishDue(_)
                | PublicationAction::Schedule(_, Some(_))
                | PublicationAction::Promote(_, true),
            ) => self.require_for(Capability::Publish, resource),
            Action::CancelPerformance { .. } if !is_draft(&catalog, resource) => {
                self.require(Capability::Refund)
            }
            Action::Publication(PublicationAction::Draft { .. })
                if self.require(Capability::BePublic).is_err() =>
            {
                self.require_editing(resource)
            }
            Action::Publication(
                PublicationAction::Draft { .. }
                | PublicationAction::Schedule(_, None)
                | PublicationAction::RenewPreview(..)
                | PublicationAction::Promote(_, false),
            )
            | Action::CancelPerformance { .. }
            | Action::DeleteVenue { .. }
            | Action::DeleteHall { .. }
            | Action::DeleteEvent { .. }
            | Action::DeletePerformance { .. } => self.require(Capability::Prepare),
            // The title is in the subject of every e-mail to ticket holders, also during a takedown.
            Action::UpdateEvent { event, facts, .. }
                if catalog.event(*event).is_some_and(|known| known.facts.title != facts.title) =>
            {
                self.require_for(Capability::Publish, resource)
            }
            Action::CreatePerformance { event, .. } => self.require_editing(Resource::Event(*event)),
            Action::CreateVenue { .. }
            | Action::UpdateVenue { .. }
            | Action::CreateHall { .. }
            | Action::RenameHall { .. }
            | Action::PutSeatMap { .. }
            | Action::UpdateEvent { .. }
            | Action::UpdatePerformance { .. }
            | Action::Reschedule { .. }
            | Action::EditImages { .. }
            | Action::Transfer(_) => self.require_editing(resource),
        })
    }

    /// Drops a cancellation's reason if the organization may not announce, because it is e-mailed to all buyers.
    pub(super) fn withhold_reason(&self, action: &mut Action) {
        if let Action::CancelPerformance { performance, reason, .. } = action
            && self.require_for(Capability::Announce, Resource::Performance(*performance)).is_err()
        {
            reason.clear();
        }
    }

    pub(crate) const fn organization(&self) -> OrganizationId {
        OrganizationId::from_owner(self.by.account)
    }

    fn require_for(&self, capability: Capability, resource: Resource) -> Result<(), WriteError> {
        let catalog = self.replica.catalog_cache().read();
        // The catalog copy may lack the resource so far.
        let restriction = catalog.restriction(capability, Resource::Organization(self.organization()));
        match restriction.or_else(|| catalog.restriction(capability, resource)) {
            Some(restriction) if !self.by.operator => Err(Refusal::Invalid(restriction.to_string()).into()),
            Some(_) | None => Ok(()),
        }
    }
}

/// The meaning of a [`WriteError`]. That enum carries a restriction as text.
pub(crate) enum DecodedWriteError {
    /// The variant has its literal meaning.
    Base(WriteError),
    Restricted(Restriction),
}

impl WriteError {
    pub(crate) fn decode(self) -> DecodedWriteError {
        if let Self::Refused(Refusal::Invalid(text)) = &self
            && let Some(restriction) = Restriction::ALL.iter().find(|known| known.to_string() == *text)
        {
            return DecodedWriteError::Restricted(*restriction);
        }
        DecodedWriteError::Base(self)
    }
}

fn is_draft(catalog: &CatalogIndex, resource: Resource) -> bool {
    resource.event(catalog).is_some_and(|event| catalog.draft(event).is_some())
}
