//! The catalog actions of a plan, for both the check of its quotas and its execution.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::{EventId, HallId, VenueId};
use marquee_state::catalog::SeatMap;
use marquee_state::catalog::command::{Action, EVENT_BATCH_MAX};

use super::{CatalogComparison, ImportError, Plan, PlannedAction};
use crate::catalog::{CatalogWriter, WriteError};

impl Plan<'_> {
    /// Returns the updates of existing performances, including those that await the user's confirmation.
    #[must_use]
    pub fn performance_updates(&self) -> Vec<Action> {
        let updated = self
            .performances
            .iter()
            .filter(|planned| self.action_for(planned.standing) == PlannedAction::Update);
        let updates = updated.filter_map(|planned| {
            let offer = planned.offer.as_ref().ok()?.clone();
            Some(Action::UpdatePerformance { performance: planned.standing.id()?, version: None, offer })
        });
        updates.collect()
    }

    /// Checks that all valid writes together fit the owner's quotas, and returns the writer for them.
    pub(crate) fn check_quotas(&self, writer: &CatalogWriter) -> Result<CatalogWriter, WriteError> {
        let replica = writer.replica();
        let mut records: Vec<Action> =
            (0..self.venues.len()).filter_map(|nth| self.venue_action(replica, nth)).collect();
        // A new object's size does not depend on the ids of its parents, which may not exist yet.
        for nth in 0..self.halls.len() {
            records.extend(self.hall_actions(replica, nth, VenueId(0))?);
        }
        records.extend((0..self.events.len()).filter_map(|nth| self.event_update(replica, nth)));
        records.extend(self.missing_events().chunks(EVENT_BATCH_MAX).map(|batch| self.event_creation(batch)));
        let performances = self.performances.iter().enumerate().filter_map(|(nth, planned)| {
            let action = self.performance_action(nth, HallId(0), EventId(0)).ok()??;
            Some((action, planned.supplement.as_deref()))
        });
        writer.check_total_quotas(records.into_iter().map(|action| (action, None)).chain(performances))
    }

    pub(super) fn venue_action(&self, replica: &Replica, nth: usize) -> Option<Action> {
        let venue = &self.checked.venues[nth];
        match self.venues[nth] {
            CatalogComparison::Missing => Some(Action::CreateVenue {
                number: None,
                key: Some(venue.key.clone()),
                facts: venue.facts.clone(),
            }),
            CatalogComparison::Differs(id) if self.update => {
                let stored = replica.catalog_cache().read().venue(id).cloned();
                let facts = stored.map_or_else(|| venue.facts.clone(), |stored| venue.patch(&stored));
                Some(Action::UpdateVenue { venue: id, version: None, facts })
            }
            CatalogComparison::Same(_) | CatalogComparison::Differs(_) => None,
        }
    }

    pub(super) fn hall_actions(
        &self,
        replica: &Replica,
        nth: usize,
        venue: VenueId,
    ) -> Result<Vec<Action>, Failure> {
        let hall = &self.checked.halls[nth];
        let name = hall.name.clone();
        let seat_map = || Box::new((*hall.map).clone());
        let mut actions = Vec::new();
        match self.halls[nth] {
            CatalogComparison::Missing => {
                actions.push(Action::CreateHall {
                    venue,
                    key: Some(hall.key.clone()),
                    name,
                    seat_map: seat_map(),
                });
            }
            CatalogComparison::Differs(id) if self.update => {
                if replica.catalog_cache().read().hall(id).is_none_or(|known| known.name != name) {
                    actions.push(Action::RenameHall { hall: id, version: None, name });
                }
                if !has_same_seat_map(replica, id, &hall.map)? {
                    actions.push(Action::PutSeatMap { hall: id, version: None, seat_map: seat_map() });
                }
            }
            CatalogComparison::Same(_) | CatalogComparison::Differs(_) => {}
        }
        Ok(actions)
    }

    pub(super) fn event_update(&self, replica: &Replica, nth: usize) -> Option<Action> {
        let id =
            self.events[nth].id().filter(|_id| self.action_for(self.events[nth]) == PlannedAction::Update)?;
        let event = &self.checked.events[nth];
        let known = replica.catalog_cache().read().event_or_draft(id).cloned();
        let facts = known.map_or_else(|| event.facts.clone(), |known| event.patch(&known));
        Some(Action::UpdateEvent { event: id, version: None, facts })
    }

    /// Returns the indices of the events to create.
    pub(super) fn missing_events(&self) -> Vec<usize> {
        (0..self.events.len()).filter(|nth| self.events[*nth] == CatalogComparison::Missing).collect()
    }

    pub(super) fn event_creation(&self, indices: &[usize]) -> Action {
        let events = indices.iter().map(|nth| &self.checked.events[*nth]);
        let events = events.map(|event| (Some(event.key.clone()), event.facts.clone()));
        Action::create_events(events.collect(), self.as_drafts)
    }

    pub(super) fn performance_action(
        &self,
        nth: usize,
        hall: HallId,
        event: EventId,
    ) -> Result<Option<Action>, ImportError> {
        let planned = &self.performances[nth];
        let checked = &self.checked.performances[nth];
        let Some(offer) = self.offer_to_write(planned)?.cloned() else { return Ok(None) };
        let Some(performance) = planned.standing.id() else {
            let key = Some(planned.key.clone());
            return Ok(Some(Action::CreatePerformance { key, event, event_owner: None, hall, offer }));
        };
        // The offer repeats the stored values, and must not undo a concurrent edit. However, this import's own update of
        // the venue or event may have raised the version.
        let venue = self.venues[self.checked.halls[checked.hall].venue];
        let parents = [self.action_for(venue), self.action_for(self.events[checked.event])];
        let version = planned.stored_version.filter(|_version| !parents.contains(&PlannedAction::Update));
        Ok(Some(Action::UpdatePerformance { performance, version, offer }))
    }
}

fn has_same_seat_map(replica: &Replica, id: HallId, map: &SeatMap) -> Result<bool, Failure> {
    let latest = replica.catalog_cache().read().hall(id).map(|hall| hall.latest_map_version());
    let known = replica.seat_map(id, latest.unwrap_or_default())?;
    Ok(known.as_ref() == Some(map))
}
