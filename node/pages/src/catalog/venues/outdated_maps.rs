//! The upcoming performances that sell an older seat map than their hall's latest. The hall editor and the event's page
//! list them, with links to the bulk edit that changes their version.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::{EventId, HallId};
use marquee_services::catalog::capacity::editable_performances;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Hall, Performance};

use crate::back_office::access::OrganizerContext;

/// Number of start times that a group lists.
const STARTS_SHOWN_MAX: usize = 5;

/// The outdated performances of one event in one hall.
pub(crate) struct OutdatedGroup {
    /// The event, the hall and the number of performances.
    pub(crate) heading: String,
    pub(crate) starts: String,
    pub(crate) change_href: String,
}

/// The outdated performances that the caller may edit.
#[derive(Default)]
pub(crate) struct OutdatedMaps {
    pub(crate) summary: String,
    pub(crate) groups: Vec<OutdatedGroup>,
}

impl OutdatedMaps {
    pub(crate) fn of_hall(organizer: &OrganizerContext, hall: &Hall) -> Self {
        let outdated = {
            let catalog = organizer.app.replica.catalog_cache().read();
            let upcoming = catalog.venue_schedule(hall.venue, organizer.localizer.now_ms()..u64::MAX);
            upcoming.filter(|known| known.hall == hall.id && is_outdated(&catalog, known)).cloned().collect()
        };
        Self::new(organizer, outdated)
    }

    pub(crate) fn of_event(organizer: &OrganizerContext, event: EventId) -> Self {
        let outdated = {
            let catalog = organizer.app.replica.catalog_cache().read();
            // Most events have no older version, and then their performances are not read.
            let mut maps = catalog.event_seat_maps(event);
            if !maps.any(|(hall, version, _count)| is_older_version(&catalog, hall, version)) {
                return Self::default();
            }
            let upcoming = catalog.upcoming_for_event(event, organizer.localizer.now_ms());
            upcoming.filter(|known| is_outdated(&catalog, known)).cloned().collect()
        };
        Self::new(organizer, outdated)
    }

    fn new(organizer: &OrganizerContext, outdated: Vec<Arc<Performance>>) -> Self {
        let localizer = &organizer.localizer;
        let editable = editable_performances(&organizer.context(), outdated);
        let mut starts = BTreeMap::<(EventId, HallId), Vec<u64>>::new();
        for performance in &editable {
            let group = starts.entry((performance.event, performance.hall)).or_default();
            group.push(performance.schedule.starts_at_ms);
        }
        let catalog = organizer.app.replica.catalog_cache().read();
        let groups = starts.into_iter().filter_map(|((event, hall), starts)| {
            let title = &catalog.event_or_draft(event)?.facts.title;
            let hall = catalog.hall(hall)?;
            let zone = catalog.time_zone(hall.venue);
            let first = starts.iter().take(STARTS_SHOWN_MAX);
            let mut shown: Vec<String> =
                first.map(|at_ms| localizer.format_time(*at_ms, &zone).text).collect();
            if starts.len() > STARTS_SHOWN_MAX {
                shown.push("…".to_owned());
            }
            let count = localizer.format_number(starts.len() as u64);
            Some(OutdatedGroup {
                heading: format!("{title}, {} ({count})", hall.name),
                starts: shown.join(" · "),
                change_href: format!(
                    "/organizer/events/{event}/bulk-edit?change=seat-map&upcoming=yes&outdated_in={}",
                    hall.id
                ),
            })
        });
        Self {
            summary: localizer.count("bulk-seat-map-outdated", editable.len() as u64),
            groups: groups.collect(),
        }
    }
}

/// Returns whether a performance sells an older seat map than its hall's latest.
pub(crate) fn is_outdated(catalog: &CatalogIndex, performance: &Performance) -> bool {
    is_older_version(catalog, performance.hall, performance.seat_map_version)
}

/// A hall without seats also gets a version for a new default capacity. That does not count, because each performance
/// has its own capacity.
fn is_older_version(catalog: &CatalogIndex, hall: HallId, version: u32) -> bool {
    let Some(hall) = catalog.hall(hall).filter(|hall| version < hall.latest_map_version()) else {
        return false;
    };
    let maps = hall.map_summary(version).zip(hall.maps.last());
    maps.is_some_and(|(old, new)| old.seats > 0 || new.seats > 0 || old.categories != new.categories)
}
