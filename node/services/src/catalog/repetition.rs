//! Repeats an event in one hall, for the **Repeat** form and the API.

use marquee_compile_once::compile_once;
use marquee_ledger::{PerformanceId, RequestKey};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::Outcome;
use marquee_state::organizations::{Permission, Resource};

use super::CatalogWriter;
use super::scheduling::{NewPerformance, end_ms, find_existing};
use crate::office::admission_window::AdmissionWindow;
use crate::selling::has_seats;
use crate::{Problem, RequestContext};

/// Performances of one event in one hall, with the admission window that they get.
pub struct Repetition {
    performances: Vec<NewPerformance>,
    window: AdmissionWindow,
}

impl Repetition {
    /// Takes `performances` in the order of their starts.
    ///
    /// If they overlap each other in a hall without seats, they are slots of timed entry and share the hall. Numbered
    /// seats would be sold twice, so sharing those remains the seller's explicit choice.
    #[must_use]
    pub fn new(
        catalog: &CatalogIndex,
        mut performances: Vec<NewPerformance>,
        window: AdmissionWindow,
    ) -> Self {
        let overlaps = performances.windows(2).any(|pair| {
            has_no_seats(catalog, &pair[0])
                && end_ms(catalog, pair[0].event, pair[0].offer.schedule) > pair[1].starts_at_ms()
        });
        for new in performances.iter_mut().filter(|_new| overlaps) {
            if let Some(occupancy) = &mut new.offer.schedule.occupancy {
                new.is_timed_slot = !occupancy.is_shared;
                occupancy.is_shared = true;
            }
        }
        Self { performances, window }
    }

    /// Returns all performances, including those that already exist.
    #[must_use]
    pub fn performances(&self) -> &[NewPerformance] {
        &self.performances
    }

    /// Returns the admission window.
    #[must_use]
    pub const fn window(&self) -> AdmissionWindow {
        self.window
    }

    /// Returns whether the performances may overlap.
    #[must_use]
    pub fn shares_hall(&self) -> bool {
        self.performances.iter().any(|new| new.offer.schedule.shares_hall())
    }

    /// Creates the performances that do not exist yet, adding each outcome to `created`. Then gives all of them the
    /// admission window, so that a repeated call completes an interrupted one. Returns the ids of all.
    ///
    /// # Errors
    /// See [`CatalogWriter::create_performances`]. A window also needs the permission to manage the venue's box office.
    #[compile_once]
    pub async fn create(
        &self,
        context: &RequestContext,
        writer: &CatalogWriter,
        key: Option<RequestKey>,
        created: &mut Vec<Outcome>,
    ) -> Result<Vec<PerformanceId>, Problem> {
        let replica = writer.replica();
        let hall =
            self.performances.first().and_then(|new| replica.catalog_cache().read().hall(new.hall).cloned());
        if let Some(hall) = hall.filter(|_hall| !self.window.is_empty()) {
            context.authorize(Permission::ManageBoxOffice, Resource::Venue(hall.venue))?;
        }
        writer.create_performances(key, &self.performances, created).await?;
        let ids = self.stored_ids(&replica.catalog_cache().read(), created);
        self.window.apply(replica, &ids).await?;
        Ok(ids)
    }

    /// Returns the ids by start time. Those that have not reached this node's catalog yet come last.
    fn stored_ids(&self, catalog: &CatalogIndex, created: &[Outcome]) -> Vec<PerformanceId> {
        let stored = self
            .performances
            .iter()
            .filter_map(|new| find_existing(catalog, new.event, new.hall, new.starts_at_ms()));
        let pending = created
            .iter()
            .filter_map(|outcome| {
                if let Outcome::Created(entities) = outcome { entities.first()?.performance() } else { None }
            })
            .filter(|id| catalog.performance_or_draft(*id).is_none());
        stored.map(|performance| performance.id).chain(pending).collect()
    }
}

fn has_no_seats(catalog: &CatalogIndex, new: &NewPerformance) -> bool {
    catalog.hall(new.hall).is_some_and(|hall| {
        let version = new.offer.seat_map_version.unwrap_or_else(|| hall.latest_map_version());
        !has_seats(hall, version)
    })
}
