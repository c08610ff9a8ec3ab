//! Repeats an event in one hall, for the **Repeat** form and the API.

use std::sync::Arc;

use marquee_compile_once::compile_once;
use marquee_ledger::{PerformanceId, RequestKey};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Outcome, PerformanceSetup};
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::{Permission, Resource};

use super::CatalogWriter;
use super::scheduling::{NewPerformance, end_ms, find_existing};
use super::setup::{copy_capacity, created_performance};
use crate::door::admission_window::AdmissionWindow;
use crate::sales::has_seats;
use crate::{Problem, RequestContext};

/// Performances of one event in one hall, with the admission window that they get.
pub struct Repetition {
    performances: Vec<NewPerformance>,
    window: AdmissionWindow,
    /// The performance whose own capacity and withheld tickets the new ones get.
    model: Option<Arc<Performance>>,
}

/// A general admission area of each new performance.
pub struct RepeatedArea {
    /// The area's name in the seat map.
    pub name: String,
    /// The number of tickets, including the withheld ones.
    pub capacity: u32,
    /// The number of tickets that are not on sale.
    pub withheld: u32,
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
        Self { performances, window, model: None }
    }

    /// Gives the new performances the own capacity and the withheld tickets of `model`.
    #[must_use]
    pub fn with_model(self, model: Arc<Performance>) -> Self {
        Self { model: Some(model), ..self }
    }

    /// Takes the event's upcoming performance in the hall that was created first as the model, or else its last one.
    #[must_use]
    pub fn with_default_model(self, catalog: &CatalogIndex, now_ms: u64) -> Self {
        let model = self.performances.first().and_then(|new| {
            let is_in_hall = |known: &&Arc<Performance>| known.hall == new.hall;
            let upcoming = catalog.upcoming_for_event(new.event, now_ms).filter(is_in_hall);
            upcoming
                .min_by_key(|known| known.id)
                .or_else(|| catalog.performances_of(new.event).filter(is_in_hall).last())
        });
        let model = model.cloned();
        Self { model, ..self }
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

    /// Creates the performances that do not exist yet, each with its capacity and admission window, and adds the outcomes
    /// to `created`. Then gives the existing ones the window too. Returns the ids of all.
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
        let Some(first) = self.performances.first() else { return Ok(Vec::new()) };
        let mut setup = self.read_model_capacity(context).await?;
        setup.admission = self.window.rules_for_new(replica, first.hall.partition()).await?;
        let mut performances = self.performances.clone();
        for new in &mut performances {
            new.setup.clone_from(&setup);
        }
        writer.create_performances(key, &performances, created).await?;
        let ids = self.stored_ids(&replica.catalog_cache().read(), created);
        self.window.apply(replica, &ids).await?;
        Ok(ids)
    }

    /// Returns the numbers that the new performances get in each general admission area.
    ///
    /// # Errors
    /// If the venue's leader does not respond.
    #[compile_once]
    pub async fn capacities(&self, context: &RequestContext) -> Result<Vec<RepeatedArea>, Problem> {
        let Some(new) = self.performances.first() else { return Ok(Vec::new()) };
        let changes = self.read_model_capacity(context).await?.areas;
        let replica = context.replica();
        let hall = replica.catalog_cache().read().hall(new.hall).cloned();
        let Some(hall) = hall else { return Ok(Vec::new()) };
        let version = new.offer.seat_map_version.unwrap_or_else(|| hall.latest_map_version());
        let Some(map) = replica.seat_map(hall.id, version)? else { return Ok(Vec::new()) };
        let mut capacities = Vec::new();
        for (index, area) in (0..=u16::MAX).zip(&map.areas) {
            let own = changes.iter().find(|change| change.area == index);
            capacities.push(RepeatedArea {
                name: area.name.clone(),
                capacity: own.and_then(|change| change.capacity).unwrap_or(area.capacity),
                withheld: own.and_then(|change| change.withheld).unwrap_or(0),
            });
        }
        Ok(capacities)
    }

    async fn read_model_capacity(&self, context: &RequestContext) -> Result<PerformanceSetup, Problem> {
        let (Some(model), Some(new)) = (&self.model, self.performances.first()) else {
            return Ok(PerformanceSetup::default());
        };
        Ok(copy_capacity(context, model, new).await?)
    }

    /// Returns the ids by start time. Those that have not reached this node's catalog yet come last.
    fn stored_ids(&self, catalog: &CatalogIndex, created: &[Outcome]) -> Vec<PerformanceId> {
        let stored = self
            .performances
            .iter()
            .filter_map(|new| find_existing(catalog, new.event, new.hall, new.starts_at_ms()));
        let pending = created
            .iter()
            .filter_map(created_performance)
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
