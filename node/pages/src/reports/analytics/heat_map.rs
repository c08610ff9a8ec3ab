//! Seat heat map: each seat is shaded by how often it was sold, with a table by section.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::Arc;

use marquee_cluster::queries::indexed::Selection;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, HallId, PerformanceId};
use marquee_services::catalog::capacity::fetch_inventories;
use marquee_services::catalog::hall::HallMap;
use marquee_services::problem::Problem;
use marquee_services::reports::queries::sales_statistics::SeatSalesCounts;
use marquee_services::sales::has_seats;
use marquee_state::catalog::entity::Performance;

use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;

/// Maximum number of performances included, most recent first.
const PERFORMANCES_MAX: usize = 50;
/// Maximum number of halls checked for sales.
const HALLS_MAX: usize = 4;
/// Maximum number of seats read per page, across all performances.
const SEATS_READ_MAX: usize = 500_000;
/// Maximum number of seats drawn. Larger halls get only the table.
const SEATS_DRAWN_MAX: usize = 12_000;
/// Number of shades, not counting the one for seats that were never sold.
const SHADE_COUNT: u32 = 4;

/// View model of the heat map.
pub(super) struct HeatMap {
    pub(super) hall: String,
    pub(super) dates: String,
    /// Whether the map leaves out some of the event's performances.
    pub(super) is_sample: bool,
    pub(super) image: Option<FloorPlan>,
    pub(super) sections: Vec<SectionOccupancy>,
}

/// The floor plan of the hall.
pub(super) struct FloorPlan {
    pub(super) width: u32,
    pub(super) height: u32,
    pub(super) stage: String,
    /// One SVG path per shade, with a dot per seat. Index 0 holds the seats that were never sold.
    pub(super) shades: Vec<String>,
    /// Outlines of areas, with their shades.
    pub(super) areas: Vec<(String, u32)>,
}

/// A section and its share of seats sold.
pub(super) struct SectionOccupancy {
    pub(super) name: String,
    pub(super) share: String,
    pub(super) permille: u32,
}

/// Builds the heat map for the most recently used hall that has sales. Returns `None` if nothing was sold.
pub(super) async fn build_heat_map(
    organizer: &OrganizerContext,
    selection: &Selection,
    event: EventId,
    hall: Option<HallId>,
) -> Result<Option<HeatMap>, Problem> {
    let app = &organizer.app;
    let mut tried: Vec<(HallId, u32)> = Vec::new();
    while tried.len() < HALLS_MAX {
        let performances = sample_performances(organizer, event, &|performance| {
            hall.is_none_or(|hall| hall == performance.hall)
                && selection.venues.contains(&performance.id.partition())
                && !tried.contains(&(performance.hall, performance.seat_map_version))
        });
        let Some(first) = performances.first() else { break };
        tried.push((first.hall, first.seat_map_version));
        let map = app.selling.seat_map(first)?;
        let read_max = (SEATS_READ_MAX / map.map.seats.len().max(1)).max(1);
        let is_sample =
            performances.len().min(read_max) < app.replica.catalog_cache().read().performance_count(event);
        let ids: Vec<_> = performances.iter().take(read_max).map(|performance| performance.id).collect();
        let sold = app.selling.seat_sales_counts(ids.clone()).await?;
        if sold.performances > 0 {
            let capacities = area_capacities(organizer, &map, &ids).await?;
            let name = app.replica.catalog_cache().read().hall(first.hall).map(|hall| hall.name.clone());
            return Ok(Some(HeatMap::new(
                &organizer.localizer,
                name.unwrap_or_default(),
                &map,
                &sold,
                &capacities,
                is_sample,
            )));
        }
    }
    Ok(None)
}

/// Sums each area's capacity over those of the performances that have sales.
async fn area_capacities(
    organizer: &OrganizerContext,
    map: &HallMap,
    ids: &[PerformanceId],
) -> Result<Vec<u64>, Problem> {
    let mut sums = vec![0; map.map.areas.len()];
    if sums.is_empty() {
        return Ok(sums);
    }
    for inventory in fetch_inventories(&organizer.app.replica, ids).await?.values() {
        if inventory.seats().booked == 0 && inventory.areas().iter().all(|area| area.booked == 0) {
            continue;
        }
        for (index, (sum, area)) in sums.iter_mut().zip(&map.map.areas).enumerate() {
            *sum +=
                u64::from(inventory.area_counts().get(index).map_or(area.capacity, |count| count.capacity));
        }
    }
    Ok(sums)
}

/// Returns the first wanted performance and others with the same version of its seat map. Past performances are the
/// most informative, so they come first, most recent first.
fn sample_performances(
    organizer: &OrganizerContext,
    event: EventId,
    is_wanted: &dyn Fn(&Performance) -> bool,
) -> Vec<Arc<Performance>> {
    let catalog = organizer.app.replica.catalog_cache().read();
    let now_ms = organizer.localizer.now_ms();
    let has_data = |performance: &Performance| {
        performance.status == PerformanceStatus::Scheduled
            && performance.schedule.on_sale_from_ms <= now_ms
            && catalog
                .hall(performance.hall)
                .is_some_and(|hall| has_seats(hall, performance.seat_map_version))
    };
    let mut all =
        catalog.event_schedule(event, 0..now_ms).rev().chain(catalog.event_schedule(event, now_ms..u64::MAX));
    let Some(first) = all.find(|performance| has_data(performance) && is_wanted(performance)) else {
        return Vec::new();
    };
    let past = catalog.run_schedule(event, first.venue, 0..now_ms).rev();
    past.chain(catalog.run_schedule(event, first.venue, now_ms..u64::MAX))
        .filter(|other| {
            has_data(other) && (other.hall, other.seat_map_version) == (first.hall, first.seat_map_version)
        })
        .take(PERFORMANCES_MAX)
        .cloned()
        .collect()
}

impl HeatMap {
    fn new(
        localizer: &Localizer,
        hall: String,
        map: &HallMap,
        sold: &SeatSalesCounts,
        capacities: &[u64],
        is_sample: bool,
    ) -> Self {
        Self {
            hall,
            dates: localizer.count("sales-heat-dates", u64::from(sold.performances)),
            is_sample,
            image: (map.map.seats.len() <= SEATS_DRAWN_MAX).then(|| FloorPlan::new(map, sold, capacities)),
            sections: section_occupancy(localizer, map, sold, capacities),
        }
    }
}

/// Maps `sold`, out of a maximum of `of`, to a shade from 0 to `SHADE_COUNT`. Shade 0 means no sales at all.
fn shade_index(sold: u64, of: u64) -> u32 {
    if of == 0 {
        return 0;
    }
    // The value is at most `SHADE_COUNT`, so the cast is lossless.
    (sold * u64::from(SHADE_COUNT)).div_ceil(of).min(u64::from(SHADE_COUNT)) as u32
}

impl FloorPlan {
    fn new(map: &HallMap, sold: &SeatSalesCounts, capacities: &[u64]) -> Self {
        let map = &map.map;
        let most = u64::from(sold.seats.iter().copied().max().unwrap_or(0));
        let mut shades = vec![String::new(); SHADE_COUNT as usize + 1];
        for ((x, y), count) in map.seats.x.iter().zip(&map.seats.y).zip(&sold.seats) {
            // A zero-length line with round caps draws a dot.
            let shade = &mut shades[shade_index(u64::from(*count), most) as usize];
            _ = write!(shade, "M{x} {y}h0");
        }
        let areas = map
            .areas
            .iter()
            .zip(&sold.areas)
            .zip(capacities)
            .map(|((area, count), capacity)| (svg_points(&area.outline), shade_index(*count, *capacity)));
        Self {
            width: map.width,
            height: map.height,
            stage: map.stage.as_ref().map(|stage| svg_points(&stage.outline)).unwrap_or_default(),
            shades,
            areas: areas.collect(),
        }
    }
}

fn svg_points(points: &[(u32, u32)]) -> String {
    points.iter().map(|(x, y)| format!("{x},{y}")).collect::<Vec<_>>().join(" ")
}

/// Returns the share of seats sold per section, in hall order.
fn section_occupancy(
    localizer: &Localizer,
    map: &HallMap,
    sold: &SeatSalesCounts,
    capacities: &[u64],
) -> Vec<SectionOccupancy> {
    let map = &map.map;
    let performances = u64::from(sold.performances);
    let mut sums: BTreeMap<u16, (u64, u64)> = BTreeMap::new();
    let mut seats = sold.seats.iter();
    for row in &map.rows {
        let (sold, of) = sums.entry(row.section).or_default();
        *sold += seats.by_ref().take(row.seats as usize).map(|count| u64::from(*count)).sum::<u64>();
        *of += u64::from(row.seats) * performances;
    }
    for ((area, count), capacity) in map.areas.iter().zip(&sold.areas).zip(capacities) {
        let (sold, of) = sums.entry(area.section).or_default();
        *sold += count;
        *of += capacity;
    }
    let named = sums.into_iter().filter(|(_section, (_sold, of))| *of > 0);
    let named = named.map(|(section, (sold, of))| {
        // The value is at most 1,000, so the cast is lossless.
        let permille = (sold * 1_000 / of).min(1_000) as u32;
        SectionOccupancy {
            name: map
                .sections
                .get(usize::from(section))
                .map(|section| section.name.clone())
                .unwrap_or_default(),
            share: localizer.format_permille(permille),
            permille,
        }
    });
    named.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shades_scale_from_unsold_to_best_selling() {
        let shades = [(0, 12), (1, 12), (3, 12), (4, 12), (11, 12), (12, 12), (0, 0)];
        assert_eq!(shades.map(|(sold, of)| shade_index(sold, of)), [0, 1, 1, 2, 4, 4, 0]);
    }
}
