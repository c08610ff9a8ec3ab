//! An event's performances, grouped by day and then by venue. Each is a button that shows its availability.
//!
//! Program days are in each venue's time zone. A run at a few venues gets the day picker; a tour or a handful of
//! performances is shown as a list.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::civil::Date;
use marquee_http::App;
use marquee_http::extract::encode_cursor;
use marquee_ledger::{EventId, VenueId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::program_day;
use marquee_state::sanitize::parse_promo_code;
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::start_text::{format_program_day, late_show_label};
use marquee_views::pricing::price_text::price_notice_with_limits;

use super::ShowtimeFilter;
use crate::catalog::day_picker::{DayPicker, PLAIN_LIST_MAX, Run};
use crate::catalog::event_card::format_venue_and_city;
use crate::catalog::sale_state::{SaleState, availability_note};
use crate::site::formatting::url_encode;

/// Maximum days per page of a list.
const DAYS_MAX: usize = 14;
/// Maximum performances per page.
const PERFORMANCES_MAX: usize = 200;
/// With at most this many performances per venue, the event is a tour and gets a list.
const TOUR_STOP_MAX: usize = 4;
/// Maximum number of performances in the structured data for search engines.
const DESCRIBED_MAX: usize = 60;

/// The performances shown on one page of an event's showtimes.
pub(super) struct PerformanceBatch {
    pub(super) shown: Vec<Arc<Performance>>,
    /// The performances for search engines, which begin with the shown ones and can go beyond their day.
    pub(super) described: Vec<Arc<Performance>>,
    /// Venues with upcoming performances, ordered by their first one.
    pub(super) venues: Vec<VenueId>,
    pub(super) only: Option<VenueId>,
    has_more: bool,
    picker: Option<DayPicker>,
    /// The day of the performance that the page's link names. `None` with a picker, which shows only that day.
    linked_day: Option<Date>,
}

pub(super) struct Showtimes {
    pub(super) days: Vec<DayShowtimes>,
    /// Tells a finished event from one without dates.
    pub(super) has_had_dates: bool,
    pub(super) picker: Option<DayPicker>,
    /// Options of the venue filter. Empty if there is only one venue.
    pub(super) venues: Vec<VenueOption>,
    /// Query string of the next page.
    pub(super) next: Option<String>,
    /// The promo code that the links pass on, or empty.
    pub(super) code: String,
    /// Whether the page's link had a text that cannot be a promo code.
    pub(super) has_malformed_code: bool,
}

pub(super) struct VenueOption {
    pub(super) id: VenueId,
    pub(super) name: String,
    pub(super) is_chosen: bool,
}

pub(super) struct DayShowtimes {
    pub(super) when: FormattedTime,
    pub(super) stages: Vec<VenueShowtimes>,
    /// Whether this day has the anchor `#linked-day`.
    pub(super) is_linked: bool,
}

pub(super) struct VenueShowtimes {
    venue: VenueId,
    pub(super) place: String,
    pub(super) zone: String,
    pub(super) showings: Vec<ShowtimeButton>,
}

pub(crate) struct ShowtimeButton {
    /// `None` if the performance is cancelled or its sales have ended.
    pub(crate) href: Option<String>,
    pub(crate) when: FormattedTime,
    /// The program day under which it is listed.
    pub(crate) day: FormattedTime,
    /// The night of a late show, or a note that the performance has started.
    pub(crate) time_note: Option<String>,
    /// Empty if the venue has only one hall.
    pub(crate) hall: String,
    pub(crate) from: Option<String>,
    /// The early-bird tier and the fees per order. Empty if there are none, or if no price is shown.
    pub(crate) price_notice: String,
    /// `open`, `few`, `full`, `soon`, `stopped` or `over`.
    pub(crate) state: &'static str,
    /// Label of the state. Empty for `open`, unless a promo code is required.
    pub(crate) note: String,
    /// Share of the public seats that are taken, from 0 to 10. `None` if unknown or not on sale.
    pub(crate) taken: Option<u64>,
    pub(crate) formats: Vec<String>,
    /// Accessibility features.
    pub(crate) aids: Vec<String>,
}

impl PerformanceBatch {
    pub(super) fn select(
        app: &App,
        catalog: &CatalogIndex,
        texts: Texts,
        event: EventId,
        excerpt: ShowtimeFilter,
        now_ms: u64,
    ) -> Self {
        let mut by_first_start = BTreeMap::new();
        for venue in catalog.event_venues(event) {
            if let Some(first) = catalog.listed_showtimes_at(event, venue, now_ms).next() {
                by_first_start.insert((first.schedule.starts_at_ms, first.id), venue);
            }
        }
        let venues: Vec<_> = by_first_start.into_values().collect();
        let only = excerpt.venue.filter(|venue| venues.contains(venue));
        let upcoming = |from_ms| -> Box<dyn Iterator<Item = &Arc<Performance>> + '_> {
            match only {
                Some(venue) => Box::new(catalog.listed_showtimes_at(event, venue, from_ms)),
                None => Box::new(catalog.listed_showtimes(event, from_ms)),
            }
        };
        let is_ahead =
            |shown: &&Arc<Performance>| Some((shown.schedule.starts_at_ms, shown.id)) > excerpt.after;
        let from_ms = excerpt.after.map_or(now_ms, |(start_ms, _id)| start_ms.max(now_ms));
        let run = Run {
            catalog,
            event,
            venue: only.or(if let [venue] = venues[..] { Some(venue) } else { None }),
            started: upcoming(now_ms).take_while(|shown| shown.schedule.starts_at_ms < now_ms).collect(),
            is_offered: &|performance| !performance.schedule.is_planned(),
            now_ms,
        };
        let named =
            excerpt.date.and_then(|id| catalog.performance_or_draft(id)).filter(|named| named.event == event);
        let wanted = named
            .or_else(|| upcoming(from_ms).find(is_ahead))
            .map(|shown| listed_day(catalog, shown, now_ms));
        let list_max = PLAIN_LIST_MAX.max(TOUR_STOP_MAX * only.map_or(venues.len(), |_venue| 1));
        let picker = DayPicker::new(app, texts, &run, excerpt.day.or(wanted), list_max);
        let (shown, has_more) = match &picker {
            Some(picker) => first_page(catalog, picker.performances.iter().filter(is_ahead), now_ms),
            None => first_page(catalog, upcoming(from_ms).filter(is_ahead), now_ms),
        };
        let first_ms = shown.first().map_or(now_ms, |first| first.schedule.starts_at_ms.max(now_ms));
        let described = upcoming(first_ms).take(DESCRIBED_MAX).cloned().collect();
        let linked_day = wanted.filter(|_day| named.is_some() && picker.is_none());
        Self { shown, described, venues, only, has_more, picker, linked_day }
    }
}

/// Returns the performances that fit on one page, and whether more follow.
fn first_page<'p>(
    catalog: &CatalogIndex,
    ahead: impl Iterator<Item = &'p Arc<Performance>>,
    now_ms: u64,
) -> (Vec<Arc<Performance>>, bool) {
    let mut ahead = ahead.peekable();
    let mut days = BTreeSet::new();
    let mut has_room = |shown: &&Arc<Performance>| {
        days.insert(listed_day(catalog, shown, now_ms));
        days.len() <= DAYS_MAX
    };
    let mut shown: Vec<_> =
        std::iter::from_fn(|| ahead.next_if(&mut has_room)).take(PERFORMANCES_MAX).cloned().collect();
    // Move a partial day to the next page, unless it is the only day.
    if let Some(cut) = ahead.peek().map(|next| listed_day(catalog, next, now_ms))
        && let Some(begin @ 1..) = shown.iter().position(|shown| listed_day(catalog, shown, now_ms) == cut)
    {
        shown.truncate(begin);
    }
    (shown, ahead.peek().is_some())
}

impl Showtimes {
    /// Adds a promo code to the links. Only a venue can check a code, so the seat page does that.
    pub(super) fn pass_on_code(&mut self, entered: &str) {
        let Some(code) = parse_promo_code(entered) else {
            self.has_malformed_code = !entered.trim().is_empty();
            return;
        };
        let buttons =
            self.days.iter_mut().flat_map(|day| &mut day.stages).flat_map(|stage| &mut stage.showings);
        for href in buttons.filter_map(|button| button.href.as_mut()).chain(&mut self.next) {
            let separator = if href.contains('?') { '&' } else { '?' };
            *href = format!("{href}{separator}code={}", url_encode(&code));
        }
        self.keep_on_other_days("code", code.clone());
        self.code = code;
    }

    /// Adds a query parameter to the day picker's links and form.
    pub(super) fn keep_on_other_days(&mut self, name: &'static str, value: String) {
        if let Some(picker) = &mut self.picker {
            picker.kept.push((name, value));
        }
    }

    /// Returns whether the event has no performance to show on any day.
    pub(super) const fn is_empty(&self) -> bool {
        self.days.is_empty() && self.picker.is_none()
    }

    pub(super) fn new(
        app: &App,
        catalog: &CatalogIndex,
        texts: Texts,
        event: EventId,
        dates: PerformanceBatch,
        now_ms: u64,
    ) -> Self {
        let place = |venue| catalog.venue(venue).map(|venue| format_venue_and_city(&venue.facts));
        let mut days: BTreeMap<Date, DayShowtimes> = BTreeMap::new();
        for performance in &dates.shown {
            let venue = performance.venue;
            let showing = ShowtimeButton::new(app, catalog, texts, performance, now_ms);
            let day = listed_day(catalog, performance, now_ms);
            let is_linked = dates.linked_day == Some(day);
            let stages = &mut days
                .entry(day)
                .or_insert_with(|| DayShowtimes { when: showing.day.clone(), stages: Vec::new(), is_linked })
                .stages;
            // When daylight saving time ends, an hour occurs twice, with two zone abbreviations.
            match stages.iter_mut().find(|stage| stage.venue == venue && stage.zone == showing.when.zone) {
                Some(stage) => stage.showings.push(showing),
                None => stages.push(VenueShowtimes {
                    venue,
                    place: place(venue).unwrap_or_default(),
                    zone: showing.when.zone.clone(),
                    showings: vec![showing],
                }),
            }
        }
        let choices = dates.venues.iter().filter(|_venue| dates.venues.len() > 1);
        let choices = choices.filter_map(|id| {
            Some(VenueOption { id: *id, name: place(*id)?, is_chosen: dates.only == Some(*id) })
        });
        let last = dates.shown.last().filter(|_last| dates.has_more);
        let cursor = last.and_then(|last| encode_cursor((last.schedule.starts_at_ms, last.id)));
        let at = dates.only.map(|venue| format!("&at={venue}")).unwrap_or_default();
        let mut venues: Vec<_> = choices.collect();
        venues.sort_by(|one, other| one.name.cmp(&other.name));
        let day =
            dates.picker.as_ref().map(|picker| format!("&day={}", picker.chosen.date)).unwrap_or_default();
        let kept = dates.only.map(|venue| ("at", venue.to_string())).into_iter().collect();
        Self {
            picker: dates.picker.map(|picker| DayPicker { kept, ..picker }),
            has_had_dates: catalog.showtimes(event, 0).next().is_some(),
            days: days.into_values().collect(),
            venues,
            next: cursor.map(|cursor| format!("?cursor={cursor}{at}{day}")),
            code: String::new(),
            has_malformed_code: false,
        }
    }

    /// Returns the performance if there is no other to choose from.
    pub(super) fn only(&self) -> Option<&ShowtimeButton> {
        let mut all = self.days.iter().flat_map(|day| &day.stages).flat_map(|stage| &stage.showings);
        let first = all.next()?;
        (all.next().is_none() && self.next.is_none() && self.venues.is_empty() && self.picker.is_none())
            .then_some(first)
    }

    /// Returns the target of the page's main button.
    pub(super) fn tickets_href(&self) -> &str {
        let anchor = if self.has_linked_day() { "#linked-day" } else { "#performances" };
        self.only().and_then(|only| only.href.as_deref()).unwrap_or(anchor)
    }

    pub(super) fn has_linked_day(&self) -> bool {
        self.days.iter().any(|day| day.is_linked)
    }

    /// Returns the URL of a performance whose waitlist the visitor can join: the first one that is not yet on
    /// sale or, if no tickets are available at all, the first sold-out one.
    pub(super) fn waitlist_href(&self) -> Option<String> {
        let first = |states: &[&str]| {
            let mut all = self.days.iter().flat_map(|day| &day.stages).flat_map(|stage| &stage.showings);
            all.find(|showing| states.contains(&showing.state))
        };
        let has_open_day = self.picker.iter().flat_map(|picker| &picker.tabs).any(|tab| tab.state == "open");
        let sold_out = first(&["full"]).filter(|_full| !has_open_day && first(&["open", "few"]).is_none());
        first(&["soon"]).or(sold_out)?.href.clone()
    }
}

impl VenueShowtimes {
    pub(super) fn shared_price_notice(&self) -> &str {
        shared_price_notice(&self.showings)
    }
}

/// Returns the price notice if it is the same for every button with a price, so that it is shown only once.
pub(crate) fn shared_price_notice(buttons: &[ShowtimeButton]) -> &str {
    let priced = buttons.iter().filter(|button| button.from.is_some());
    let mut notices = priced.map(|button| button.price_notice.as_str());
    let first = notices.next().unwrap_or_default();
    if notices.all(|notice| notice == first) { first } else { "" }
}

impl ShowtimeButton {
    pub(crate) fn new(
        app: &App,
        catalog: &CatalogIndex,
        texts: Texts,
        performance: &Performance,
        now_ms: u64,
    ) -> Self {
        let schedule = &performance.schedule;
        let zone = catalog.time_zone(performance.venue);
        let when = texts.format_time(schedule.starts_at_ms, &zone, now_ms);
        let day = format_program_day(texts, schedule.starts_at_ms.max(now_ms), &zone, now_ms);
        let availability = app.replica.public_availability(performance, now_ms);
        let sale = SaleState::of(app, performance, availability.is_sold_out(), now_ms);
        let last_seats = availability.left().filter(|_left| availability.is_nearly_sold_out());
        let state = match sale {
            SaleState::OnSale if last_seats.is_some() => "few",
            SaleState::OnSale => "open",
            SaleState::NotYet => "soon",
            // A sold-out performance keeps its link, because its page has the waitlist form.
            SaleState::SoldOut => "full",
            SaleState::Stopped | SaleState::BoxOffice => "stopped",
            SaleState::Ended | SaleState::Cancelled => "over",
        };
        let note = availability_note(texts, &availability)
            .filter(|_note| matches!(sale, SaleState::OnSale | SaleState::SoldOut))
            .or_else(|| sale.notice(app, texts, performance, now_ms))
            .or_else(|| last_seats.map(|left| texts.count("places-left", left)))
            .unwrap_or_default();
        let time_note = if now_ms <= schedule.starts_at_ms {
            late_show_label(texts, &day, &when)
        } else if when.date == day.date {
            Some(texts.t("started-today").into_owned())
        } else {
            Some(texts.with("already-started", "when", &when.text))
        };
        let has_halls = catalog.halls_of(performance.venue).nth(1).is_some();
        let hall = catalog.hall(performance.hall).filter(|_hall| has_halls);
        let is_sold = matches!(state, "open" | "few");
        let current = catalog.with_open_tiers(performance);
        let from = availability
            .starting_price()
            .map(|amount| texts.money(amount, performance.sale.currency))
            .filter(|_price| is_sold || matches!(sale, SaleState::NotYet | SaleState::BoxOffice));
        Self {
            href: (state != "over").then(|| format!("/performances/{}", performance.id)),
            when,
            day,
            time_note,
            hall: hall.map(|hall| hall.name.clone()).unwrap_or_default(),
            price_notice: if from.is_some() {
                price_notice_with_limits(
                    texts,
                    &current,
                    catalog.quantity_limits(performance.id),
                    &zone,
                    now_ms,
                )
            } else {
                String::new()
            },
            from,
            state,
            note,
            taken: availability.left().filter(|_left| is_sold).and_then(|left| {
                let capacity = availability.capacity();
                (u64::from(capacity.saturating_sub(left)) * 10).checked_div(capacity.into())
            }),
            formats: performance.formats.iter().map(|format| texts.word("format", format.word())).collect(),
            aids: performance.accessibility.iter().map(|aid| texts.word("aid", aid.word())).collect(),
        }
    }
}

/// Returns the program day under which a performance is listed: today, if it has started.
pub(crate) fn listed_day(catalog: &CatalogIndex, performance: &Performance, now_ms: u64) -> Date {
    program_day::at(&catalog.time_zone(performance.venue), performance.schedule.starts_at_ms.max(now_ms))
}
