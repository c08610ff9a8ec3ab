//! Events in a hall that is one standing area. Each of its default capacities is a seat map version.

use std::sync::Arc;

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::capacity::{AreaChange, CAPACITY_MAX};
use marquee_ledger::{EventId, HallId, RequestKey, VenueId};
use marquee_state::catalog::cache::{CatalogIndex, CatalogUsage};
use marquee_state::catalog::command::{Action, Outcome, PerformanceOffer, PerformanceSetup};
use marquee_state::catalog::entity::{EventDetails, Hall, PriceCategory, VenueDetails};
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::catalog::seat_map::{SeatColumns, SeatMap, Section, StandingArea};
use marquee_state::catalog::terms::RecordSupplement;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::Capability;

use super::{CatalogWriter, WriteError, derive_idempotency_key};
use crate::{Problem, kinds};

/// The place of a standing event. A new hall has the given price category, and takes its name.
#[derive(Debug, Clone)]
pub enum StandingPlace {
    /// A new venue with a new hall.
    NewVenue(Box<VenueDetails>, PriceCategory),
    /// A new hall in an existing venue.
    NewHall(VenueId, PriceCategory),
    /// A hall that has a [`standing_capacity`].
    Hall(Arc<Hall>),
}

/// A new event with one performance.
#[derive(Debug, Clone)]
pub struct StandingEvent {
    details: EventDetails,
    place: StandingPlace,
    capacity: u32,
    offer: PerformanceOffer,
    supplement: RecordSupplement,
}

impl StandingEvent {
    /// Describes an event whose performance has the resolved `offer` and `supplement`.
    #[must_use]
    pub const fn new(
        details: EventDetails,
        place: StandingPlace,
        capacity: u32,
        offer: PerformanceOffer,
        supplement: RecordSupplement,
    ) -> Self {
        Self { details, place, capacity, offer, supplement }
    }
}

/// Checks the range of a capacity.
///
/// # Errors
/// With the message for its field.
pub fn check_capacity(capacity: u32) -> Result<(), String> {
    if (1..=CAPACITY_MAX).contains(&capacity) {
        Ok(())
    } else {
        Err(format!("must be between 1 and {CAPACITY_MAX}"))
    }
}

/// Returns the capacity of a seat map version that has one standing area, one price category and no seats.
#[must_use]
pub fn standing_capacity(replica: &Replica, hall: &Hall, version: u32) -> Option<u32> {
    standing_map(replica, hall, version).map(|map| map.areas[0].capacity)
}

/// Creates the place, the event and its performance, and publishes them. The event is a draft until the last step, and
/// a retry with the same key resumes. If a step is refused, the draft and a new place are deleted.
///
/// # Errors
/// If the caller may not publish there, the input is invalid, the hall is in use, or a quota is reached.
#[compile_once]
pub async fn publish_standing_event(
    writer: &CatalogWriter,
    key: Option<RequestKey>,
    standing: Box<StandingEvent>,
) -> Result<EventId, Problem> {
    check_event(writer, &standing)?;
    let created =
        writer.create(key, Action::create_events(vec![(None, standing.details.clone())], true)).await?;
    let event = created.event().ok_or_else(|| Problem::unexpected(&created))?;
    let mut undo = vec![Action::DeleteEvent { event, version: None }];
    let result = schedule_and_publish(writer, key, event, standing, &mut undo).await;
    if result.as_ref().is_err_and(|problem| !problem.status().is_server_error()) {
        for action in undo {
            if let Err(error) = writer.write(None, action).await {
                tracing::warn!(%event, %error, "failed to clean up after a refused standing event; the organizer can delete the rest");
            }
        }
    }
    result.map(|()| event)
}

/// Sets the capacity of a standing hall's new performances. Existing ones keep theirs.
///
/// # Errors
/// If the capacity is out of range, the hall has seats, or the caller may not change it.
#[compile_once]
pub async fn set_default_capacity(writer: &CatalogWriter, hall: &Hall, capacity: u32) -> Result<(), Problem> {
    check_capacity(capacity).map_err(|detail| Problem::invalid("/capacity", &detail))?;
    let latest = hall.latest_map_version();
    if standing_capacity(&writer.replica, hall, latest) != Some(capacity) {
        add_version(writer, hall, map_with_capacity(&writer.replica, hall, latest, capacity)?).await?;
    }
    Ok(())
}

fn standing_map(replica: &Replica, hall: &Hall, version: u32) -> Option<SeatMap> {
    hall.map_summary(version).filter(|summary| summary.seats == 0 && summary.categories.len() == 1)?;
    replica.seat_map(hall.id, version).ok()?.filter(|map| map.areas.len() == 1)
}

/// Checks everything that can be known before the first write.
fn check_event(writer: &CatalogWriter, standing: &StandingEvent) -> Result<(), WriteError> {
    writer.require(Capability::Publish)?;
    let mut faults = FieldFaults::default();
    faults.ok_or_record("/capacity", check_capacity(standing.capacity));
    writer.check_prices(&standing.offer, &mut faults);
    faults.finish().map_err(WriteError::Invalid)?;
    let mut added = CatalogUsage { events: 1, performances: 1, ..CatalogUsage::default() };
    match &standing.place {
        StandingPlace::NewVenue(details, _category) => {
            writer.authorize(&create_venue(details))?;
            added.venues = 1;
            added.halls = 1;
        }
        StandingPlace::NewHall(..) => added.halls = 1,
        StandingPlace::Hall(hall) => {
            let catalog = writer.replica.catalog_cache().read();
            let schedule = standing.offer.schedule;
            let until_ms = schedule.starts_at_ms.saturating_add(standing.details.length_ms());
            if let Some(other) = catalog.find_hall_conflict(hall, None, schedule.starts_at_ms, until_ms) {
                // The same night may come from an earlier attempt. The idempotency key then decides.
                let is_same = other.schedule.starts_at_ms == schedule.starts_at_ms
                    && catalog
                        .event_or_draft(other.event)
                        .is_some_and(|event| event.facts == standing.details);
                if !is_same && !schedule.shares_hall() {
                    return Err(WriteError::HallTaken {
                        by: other.id,
                        detail: writer.describe_hall_conflict(other.id),
                    });
                }
            }
        }
    }
    writer.check_quotas(added)
}

/// Runs the steps after the draft's creation, and adds the deletion of a new venue or hall to `undo`.
async fn schedule_and_publish(
    writer: &CatalogWriter,
    key: Option<RequestKey>,
    event: EventId,
    standing: Box<StandingEvent>,
    undo: &mut Vec<Action>,
) -> Result<(), Problem> {
    let StandingEvent { place, capacity, mut offer, supplement, .. } = *standing;
    let step = |nth: u64| key.map(|key| derive_idempotency_key(key, nth));
    let mut setup = PerformanceSetup::default();
    let hall = match place {
        StandingPlace::NewVenue(details, category) => {
            let created = writer.create(step(0), create_venue(&details)).await?;
            let venue = created.venue().ok_or_else(|| Problem::unexpected(&created))?;
            undo.push(Action::DeleteVenue { venue, version: None });
            create_hall(writer, step(1), venue, category, capacity).await?
        }
        StandingPlace::NewHall(venue, category) => {
            let hall = create_hall(writer, step(1), venue, category, capacity).await?;
            undo.push(Action::DeleteHall { hall, version: None });
            hall
        }
        StandingPlace::Hall(hall) => {
            let version = hall.latest_map_version();
            if standing_capacity(&writer.replica, &hall, version) != Some(capacity) {
                setup = PerformanceSetup::for_areas(version, vec![AreaChange::new(0, Some(capacity), None)]);
            }
            offer.seat_map_version = Some(version);
            hall.id
        }
    };
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    writer.create_with_setup(step(2), action, supplement, setup).await?;
    // The draft is complete, and can also be published from its page.
    undo.clear();
    writer.write(step(3), Action::Publication(PublicationAction::Publish([event].into()))).await?;
    Ok(())
}

fn create_venue(details: &VenueDetails) -> Action {
    Action::CreateVenue { number: None, key: None, facts: details.clone() }
}

async fn create_hall(
    writer: &CatalogWriter,
    key: Option<RequestKey>,
    venue: VenueId,
    category: PriceCategory,
    capacity: u32,
) -> Result<HallId, Problem> {
    let name = category.name.clone();
    let outline = vec![(0, 0), (2_000, 0), (2_000, 1_200), (0, 1_200)];
    let seat_map = Box::new(SeatMap {
        width: 2_000,
        height: 1_200,
        stage: None,
        categories: vec![category],
        sections: vec![Section { key: "main".to_owned(), name: name.clone(), rank: 0, color: None }],
        rows: Vec::new(),
        seats: SeatColumns::default(),
        areas: vec![StandingArea {
            key: "floor".to_owned(),
            name: name.clone(),
            section: 0,
            category: 0,
            capacity,
            outline,
        }],
        drawing: None,
        best: None,
    });
    let created = writer.create(key, Action::CreateHall { venue, key: None, name, seat_map }).await?;
    created.hall().ok_or_else(|| Problem::unexpected(&created))
}

fn map_with_capacity(replica: &Replica, hall: &Hall, base: u32, capacity: u32) -> Result<SeatMap, Problem> {
    let mut map = standing_map(replica, hall, base).ok_or_else(|| {
        Problem::new(kinds::INVALID).detail("this hall's capacity is set in the seat map editor")
    })?;
    map.areas[0].capacity = capacity;
    // The editor would show the stored drawing's old capacity. Without one, it traces the map.
    map.drawing = None;
    Ok(map)
}

async fn add_version(writer: &CatalogWriter, hall: &Hall, map: SeatMap) -> Result<u32, Problem> {
    let action =
        Action::PutSeatMap { hall: hall.id, version: Some(hall.stamp.version), seat_map: Box::new(map) };
    let outcome = writer.write(None, action).await?;
    let Outcome::Updated { version } = outcome else { return Err(Problem::unexpected(&outcome)) };
    let has_arrived =
        |catalog: &CatalogIndex| catalog.hall(hall.id).is_none_or(|known| known.stamp.version >= version);
    writer.replica.context().await_catalog(&has_arrived).await;
    Ok(hall.latest_map_version() + 1)
}
