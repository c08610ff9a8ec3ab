//! Applies a query's dates and times in each venue's own time zone, so that "Monday" is Monday at the venue.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::constraints::TimeRange;
use crate::schema::tag;
use crate::time_of_day::TimeOfDay;

/// Maximum length, in days, of a date range that is prefiltered with one index term per day. Longer ranges
/// use only the exact per-document check.
const DAY_TAGS_MAX: i64 = 62;

/// The time zones of venues. Collect it from pairs of a venue id and its zone.
#[derive(Debug, Default)]
pub struct VenueZones {
    distinct: Vec<TimeZone>,
    /// The position of each venue's zone in `distinct`.
    positions: HashMap<u128, usize>,
}

impl FromIterator<(u128, TimeZone)> for VenueZones {
    fn from_iter<I: IntoIterator<Item = (u128, TimeZone)>>(venues: I) -> Self {
        let mut zones = Self::default();
        for (venue, zone) in venues {
            let known = zones.distinct.iter().position(|known| *known == zone);
            zones.positions.insert(venue, known.unwrap_or(zones.distinct.len()));
            if known.is_none() {
                zones.distinct.push(zone);
            }
        }
        zones
    }
}

impl VenueZones {
    fn get(&self, venue: u128) -> Option<&TimeZone> {
        self.distinct.get(*self.positions.get(&venue)?)
    }
}

/// A query's time of day, on the clock of each venue.
#[derive(Debug, Clone)]
pub(crate) struct ClockFilter {
    pub(crate) times: TimeOfDay,
    pub(crate) zones: Arc<VenueZones>,
    /// For venues whose zone is unknown.
    pub(crate) default_zone: TimeZone,
}

impl ClockFilter {
    pub(crate) fn zone_at(&self, venue: u128) -> &TimeZone {
        self.zones.get(venue).unwrap_or(&self.default_zone)
    }
}

/// The start times that match, in Unix seconds. The end is exclusive.
#[derive(Debug, Clone, Copy)]
pub(crate) struct StartWindow {
    pub(crate) from: i64,
    pub(crate) to: i64,
    /// Whether `from` is the current time. Earlier starts then match while they are on sale.
    pub(crate) is_from_now: bool,
}

impl StartWindow {
    /// Returns the window of explicit filters. Without `from`, it starts now.
    pub(crate) fn between(from: Option<Timestamp>, to: Option<Timestamp>, now: Timestamp) -> Self {
        Self {
            from: from.unwrap_or(now).as_second(),
            to: to.map_or(i64::MAX, Timestamp::as_second),
            is_from_now: from.is_none() && to.is_none_or(|to| now < to),
        }
    }

    /// Returns the window of dates in the query text.
    pub(crate) fn of_dates(dates: TimeRange, now: Timestamp) -> Self {
        Self::between(Some(dates.from).filter(|from| *from != now), Some(dates.to), now)
    }
}

/// A query's [`StartWindow`] at each venue.
#[derive(Debug, Clone)]
pub(crate) struct StartFilter {
    /// For venues whose zone is unknown.
    default: StartWindow,
    /// `None` if the window is the same everywhere.
    zones: Option<Arc<VenueZones>>,
    /// In the order of the distinct zones.
    by_zone: Vec<StartWindow>,
}

impl StartFilter {
    pub(crate) const fn everywhere(window: StartWindow) -> Self {
        Self { default: window, zones: None, by_zone: Vec::new() }
    }

    pub(crate) fn per_zone(
        default: StartWindow,
        zones: &Arc<VenueZones>,
        window_in: impl Fn(&TimeZone) -> StartWindow,
    ) -> Self {
        Self {
            default,
            zones: Some(Arc::clone(zones)),
            by_zone: zones.distinct.iter().map(window_in).collect(),
        }
    }

    /// Calls `venue` only if the window depends on it, because reading a document's venue has a cost.
    pub(crate) fn window_at(&self, venue: impl FnOnce() -> u128) -> StartWindow {
        let position = self.zones.as_ref().and_then(|zones| zones.positions.get(&venue()));
        position.map_or(self.default, |position| self.by_zone[*position])
    }

    /// Returns the zone in which the dates were applied to a venue, unless that is the query's default.
    pub(crate) fn zone_at(&self, venue: u128) -> Option<&TimeZone> {
        self.zones.as_ref()?.get(venue)
    }

    /// Returns tags of which every match has one, or `None` if there would be too many.
    pub(crate) fn day_tags(&self) -> Option<Vec<String>> {
        let mut days = BTreeSet::new();
        let mut has_late_sales = false;
        for window in self.by_zone.iter().chain([&self.default]) {
            let range = tag::day_number(window.from)..=tag::day_number(window.to);
            if range.end() - range.start() >= DAY_TAGS_MAX {
                return None;
            }
            days.extend(range);
            has_late_sales |= window.is_from_now;
        }
        Some(
            days.into_iter().map(tag::day).chain(has_late_sales.then(|| tag::LATE_SALE.to_owned())).collect(),
        )
    }
}
