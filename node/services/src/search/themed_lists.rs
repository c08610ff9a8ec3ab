//! Themed lists ("shelves") of events near a location: tonight, this weekend, just announced, last seats.
//!
//! Apart from one pass over the venues, the work is bounded by [`VENUES_MAX`] × `MAX_PERFORMANCES_PER_VENUE`,
//! plus one performance for each event that is still to play at these venues.

use std::collections::BTreeSet;
use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::Weekday;
use jiff::tz::TimeZone;
use marquee_cluster::availability::PublicAvailability;
use marquee_cluster::public_cache::SeatAvailability;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{PerformanceId, VenueId};
use marquee_search::places::Point;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::program_day;
use marquee_state::catalog::query::ListedEvent;

/// The maximum number of events in one themed list.
pub const MAX_EVENTS_PER_LIST: usize = 6;
/// The number of nearest venues considered.
pub const VENUES_MAX: usize = 100;
/// The number of upcoming performances considered per venue, besides each event's next one.
pub(crate) const MAX_PERFORMANCES_PER_VENUE: usize = 500;
/// Venues beyond this distance are considered only if no nearer venue has upcoming performances.
const NEARBY_RADIUS_KM: f64 = 100.0;
const HOUR_MS: u64 = 3_600_000;
/// How long an event counts as just announced.
const JUST_ANNOUNCED_WINDOW_MS: u64 = 14 * 24 * HOUR_MS;
const EVENING_START_HOUR: i8 = 17;

/// Events grouped by theme, each with its first matching performance that is not sold out.
#[derive(Debug, Default)]
pub struct ThemedLists {
    /// Events promoted by their organizers, rotated hourly.
    pub promoted: Vec<ListedEvent>,
    /// Events from 17:00 today, in the venue's time zone.
    pub tonight: Vec<ListedEvent>,
    /// Events at any time tomorrow.
    pub tomorrow: Vec<ListedEvent>,
    /// Events from Friday evening to Sunday night, excluding tonight.
    pub weekend: Vec<ListedEvent>,
    /// Recently announced events, newest first.
    pub announced: Vec<ListedEvent>,
    /// Events that are nearly sold out; see [`PublicAvailability::is_nearly_sold_out`].
    pub last_seats: Vec<ListedEvent>,
}

impl ThemedLists {
    /// Builds the themed lists from seat totals, so that seats count even if the public cannot buy them.
    #[must_use]
    pub fn for_location(
        catalog: &CatalogIndex,
        near: Option<Point>,
        now_ms: u64,
        free: impl Fn(PerformanceId) -> Option<SeatAvailability>,
    ) -> Self {
        Self::build(catalog, near, now_ms, &|shown| {
            free(shown.id).map(PublicAvailability::from).unwrap_or_default()
        })
    }

    /// Builds the themed lists for a location. Without a location, uses the venues with the soonest
    /// performances.
    pub(super) fn build(
        catalog: &CatalogIndex,
        near: Option<Point>,
        now_ms: u64,
        availability: &dyn Fn(&Performance) -> PublicAvailability,
    ) -> Self {
        let mut dates = Vec::new();
        for venue in nearest_venues(catalog, near, now_ms) {
            let zone = catalog.time_zone(venue);
            let is_available = |shown: &&Arc<Performance>| {
                shown.status == PerformanceStatus::Scheduled
                    && now_ms < shown.schedule.sold_until_ms()
                    && !availability(shown).has_none_left()
            };
            // At a busy venue, a promoted or newly announced event can open after all the performances considered.
            let firsts = catalog
                .current_events_at(venue, now_ms)
                .filter_map(|event| catalog.listed_showtimes_at(event.id, venue, now_ms).find(is_available));
            let ahead = catalog
                .listed_at_venue(venue, now_ms)
                .filter(is_available)
                .take(MAX_PERFORMANCES_PER_VENUE)
                .chain(firsts);
            dates.extend(ahead.map(|shown| {
                let is_on_sale = shown.schedule.on_sale_from_ms <= now_ms;
                let occasion = TimeBuckets::classify(shown.schedule.starts_at_ms.max(now_ms), now_ms, &zone);
                (shown, occasion.filter(|_occasion| is_on_sale).unwrap_or_default())
            }));
        }
        dates.sort_unstable_by_key(|(shown, _occasion)| (shown.schedule.starts_at_ms, shown.id));
        let shelf = |limit, fits: &dyn Fn(&Performance, TimeBuckets) -> bool| -> Vec<ListedEvent> {
            let mut seen = BTreeSet::new();
            let first =
                dates.iter().filter(|(shown, occasion)| fits(shown, *occasion) && seen.insert(shown.event));
            let listed = first.filter_map(|(shown, _occasion)| {
                Some(ListedEvent {
                    event: Arc::clone(catalog.listed_event(shown.event)?),
                    next: Some(Arc::clone(shown)),
                })
            });
            listed.take(limit).collect()
        };
        let mut all = shelf(usize::MAX, &|_shown, _occasion| true);
        all.sort_by_key(|listed| (listed.event.announced_ms(), listed.event.id));
        let promoted: Vec<_> = all.iter().filter(|listed| listed.event.showcase.is_promoted).collect();
        let turn = (now_ms / HOUR_MS) as usize % promoted.len().max(1);
        let is_new = |listed: &&ListedEvent| listed.event.announced_ms() + JUST_ANNOUNCED_WINDOW_MS > now_ms;
        Self {
            promoted: promoted[turn..]
                .iter()
                .chain(&promoted[..turn])
                .take(MAX_EVENTS_PER_LIST)
                .copied()
                .cloned()
                .collect(),
            tonight: shelf(MAX_EVENTS_PER_LIST, &|_shown, occasion| occasion.is_tonight),
            tomorrow: shelf(MAX_EVENTS_PER_LIST, &|_shown, occasion| occasion.is_tomorrow),
            weekend: shelf(MAX_EVENTS_PER_LIST, &|_shown, occasion| occasion.is_weekend),
            announced: all.iter().rev().take_while(is_new).take(MAX_EVENTS_PER_LIST).cloned().collect(),
            last_seats: shelf(MAX_EVENTS_PER_LIST, &|shown, _occasion| {
                availability(shown).is_nearly_sold_out()
            }),
        }
    }
}

/// Returns the nearest venues that have upcoming performances.
fn nearest_venues(catalog: &CatalogIndex, near: Option<Point>, now_ms: u64) -> Vec<VenueId> {
    let playing = catalog.venues_all().filter_map(|venue| {
        let next_ms = catalog.listed_at_venue(venue.id, now_ms).next()?.schedule.starts_at_ms;
        let km =
            near.zip(catalog.venue_point(venue.id)).map_or(f64::INFINITY, |(near, at)| near.distance_km(at));
        Some((km, next_ms, venue.id))
    });
    let mut playing: Vec<_> = playing.collect();
    if playing.iter().any(|(km, ..)| *km <= NEARBY_RADIUS_KM) {
        playing.retain(|(km, ..)| *km <= NEARBY_RADIUS_KM);
    }
    playing.sort_unstable_by(|a, b| a.0.total_cmp(&b.0).then((a.1, a.2).cmp(&(b.1, b.2))));
    playing.into_iter().take(VENUES_MAX).map(|(.., venue)| venue).collect()
}

#[derive(Debug, Clone, Copy, Default)]
struct TimeBuckets {
    is_tonight: bool,
    is_tomorrow: bool,
    is_weekend: bool,
}

impl TimeBuckets {
    fn classify(start_ms: u64, now_ms: u64, zone: &TimeZone) -> Option<Self> {
        let start = zone.to_datetime(Timestamp::from_millisecond(start_ms.try_into().ok()?).ok()?);
        let today = program_day::at(zone, now_ms);
        let days = program_day::of(start).duration_since(today).as_hours() / 24;
        let is_evening = !(program_day::START_HOUR..EVENING_START_HOUR).contains(&start.hour());
        let is_tonight = days == 0 && is_evening;
        let before_sunday = i64::from(today.weekday().until(Weekday::Sunday)) - days;
        let is_weekend = matches!((before_sunday, is_evening), (0 | 1, _) | (2, true)) && !is_tonight;
        Some(Self { is_tonight, is_tomorrow: days == 1, is_weekend })
    }
}

#[cfg(test)]
mod tests {
    use jiff::civil::DateTime;

    use super::*;

    #[test]
    fn occasions_use_the_venue_time_zone() {
        let zone = TimeZone::get("America/New_York").unwrap();
        let ms = |day_and_time: &str| {
            let local: DateTime = format!("2027-03-{day_and_time}").parse().unwrap();
            zone.to_timestamp(local).unwrap().as_millisecond() as u64
        };
        // The 12th is a Friday, and daylight saving time starts on the 14th.
        for (now, start, expected) in [
            ("10T09:00", "10T14:00", ""),
            ("10T09:00", "10T17:00", "tonight"),
            ("10T22:00", "11T01:00", "tonight"),
            ("11T00:30", "11T01:00", "tonight"),
            ("10T09:00", "11T11:00", "tomorrow"),
            ("10T09:00", "12T14:00", ""),
            ("10T09:00", "12T20:00", "weekend"),
            ("12T09:00", "12T20:00", "tonight"),
            ("13T09:00", "13T14:00", "weekend"),
            ("13T23:00", "14T05:59", "tonight"),
            ("13T23:00", "14T06:00", "tomorrow weekend"),
            ("14T09:00", "15T20:00", "tomorrow"),
            ("14T09:00", "20T20:00", ""),
        ] {
            let is = TimeBuckets::classify(ms(start), ms(now), &zone).unwrap();
            let words =
                [(is.is_tonight, "tonight"), (is.is_tomorrow, "tomorrow"), (is.is_weekend, "weekend")];
            let words: Vec<_> = words.into_iter().filter_map(|(is_so, word)| is_so.then_some(word)).collect();
            assert_eq!(words.join(" "), expected, "{start} seen at {now}");
        }
    }
}
