//! `/organizer/calendar`: plans one venue's week. The query selects the week, and a form's `act` the change.

mod actions;
mod forms;
mod preferences;
mod preview;
mod timeline;

use askama::Template;
use axum::http::{HeaderMap, Uri, header};
use axum::response::Response;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_formats::datetime;
use marquee_http::routes;
use marquee_ledger::{HallId, PerformanceId, VenueId};
use marquee_services::catalog::planner::{DAY_MINUTES, Entry, Planner, WEEK_DAYS, add_days, fingerprint};
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::validation::parse_instant;
use marquee_state::organizations::{Permission, Resource};
use marquee_texts::FormattedTime;

pub(crate) use self::actions::submit_change;
use self::forms::Selection;
use self::preferences::Preferences;
use self::preview::Preview;
pub(super) use self::preview::describe_terms;
use self::timeline::Timeline;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::overview::setup;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, random_token};

const DEFAULT_TURNAROUND_MINUTES: i64 = 15;
const TURNAROUND_MINUTES_MAX: i64 = 240;

/// The week that a request refers to.
struct Calendar<'o> {
    organizer: &'o OrganizerContext,
    planner: Planner,
    first: Date,
    turnaround_minutes: i64,
    /// Whether the event list also has those that have not played recently.
    lists_all_events: bool,
    can_edit: bool,
}

#[derive(Template)]
#[template(path = "catalog/staff/calendar.html")]
struct CalendarPage {
    frame: PageLayout,
    /// `None` if the caller has no venue.
    week: Option<WeekView>,
    needs_payouts: bool,
}

struct WeekView {
    href: String,
    previous_href: String,
    next_href: String,
    venue: String,
    venues: Vec<FieldOption>,
    first: Date,
    next: Date,
    turnaround_minutes: i64,
    title: String,
    request: String,
    can_edit: bool,
    can_repeat: bool,
    done: Option<String>,
    problem: Option<ProblemView>,
    /// The `act` of the form that is open.
    open: String,
    add: Option<FormView>,
    preview: Option<Preview>,
    has_more_events: bool,
    copy: Option<FormView>,
    /// The performances that prevented a copy.
    obstacles: Vec<String>,
    selection: Option<Selection>,
    unpublished: usize,
    fingerprint: String,
    draft_events: Vec<FieldOption>,
    timeline: Timeline,
}

/// Shows the week, or only the preview of new performances.
pub(crate) async fn show_calendar(
    organizer: OrganizerContext,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let mut state = FormState::from_fields(FormValues::from_query(&uri));
    let page_context = &organizer.page_context;
    match Calendar::open(&organizer, &state.fields, Preferences::from_headers(&headers))? {
        None => page_context.render(&CalendarPage {
            frame: page_context.layout(NavItem::Organize),
            week: None,
            needs_payouts: false,
        }),
        Some(calendar) if state.fields.contains("fragment") => {
            page_context.render(&calendar.preview(&state.fields))
        }
        Some(calendar) => {
            calendar.confirm_hall_change(&mut state).await?;
            let mut response = page_context.render(&calendar.build_page(&state, Vec::new()).await?)?;
            if state.fields.contains("remember")
                && let Some(cookie) = calendar.preferences_cookie()
            {
                response.headers_mut().append(header::SET_COOKIE, cookie);
            }
            Ok(response)
        }
    }
}

impl<'o> Calendar<'o> {
    fn open(
        organizer: &'o OrganizerContext,
        query: &FormValues,
        saved: Option<Preferences>,
    ) -> Result<Option<Self>, Problem> {
        let venue = query
            .get_non_empty("venue")
            .map(|id| id.parse::<VenueId>())
            .transpose()
            .map_err(|_invalid| Problem::not_found("venue"))?;
        let Some(planner) = Planner::open(organizer.context(), organizer.grant.organization, venue)? else {
            return Ok(None);
        };
        let today = planner.clock.day(organizer.localizer.now_ms());
        let saved =
            saved.unwrap_or(Preferences { first: today, turnaround_minutes: DEFAULT_TURNAROUND_MINUTES });
        let first = match query.get_non_empty("from") {
            Some(text) => parse_day(&text).map_err(|detail| Problem::invalid("/from", &detail))?,
            None => week_start(saved.first, today),
        };
        let turnaround_minutes = query
            .get_non_empty("turnaround")
            .map_or(Some(saved.turnaround_minutes), |text| parse_turnaround(&text))
            .ok_or_else(|| {
                Problem::invalid(
                    "/turnaround",
                    &format!("must be between 0 and {TURNAROUND_MINUTES_MAX} minutes"),
                )
            })?;
        let can_edit = organizer.is_allowed(Permission::EditCatalog, Resource::AnyVenueOf(planner.seller()));
        Ok(Some(Self {
            organizer,
            planner,
            first,
            turnaround_minutes,
            lists_all_events: query.contains("all"),
            can_edit,
        }))
    }

    fn days(&self) -> Vec<Date> {
        (0..WEEK_DAYS).map(|offset| add_days(self.first, offset)).collect()
    }

    /// Returns the URL of the week that contains a day, and that starts on the same weekday as this one.
    fn href(&self, day: Date) -> String {
        self.week_href(week_start(self.first, day))
    }

    fn week_href(&self, first: Date) -> String {
        format!(
            "{}?venue={}&from={first}&turnaround={}{}",
            routes::ORGANIZER_CALENDAR.path,
            self.planner.venue.id,
            self.turnaround_minutes,
            if self.lists_all_events { "&all" } else { "" },
        )
    }

    fn format_day(&self, day: Date) -> FormattedTime {
        let clock = &self.planner.clock;
        self.organizer.localizer.format_time(clock.instant_ms(day, DAY_MINUTES.start), &clock.zone)
    }

    fn format_minute(&self, minute: i64) -> String {
        self.organizer.localizer.format_time(minute.unsigned_abs() * 60_000, &TimeZone::UTC).time
    }

    /// Warns about the settings that the form's move would discard. Returns whether the form may be saved.
    async fn confirm_hall_change(&self, state: &mut FormState) -> Result<bool, Problem> {
        let (Ok(id), Ok(hall), false) = (
            state.fields.get("edit").parse::<PerformanceId>(),
            state.fields.get("hall").parse::<HallId>(),
            state.fields.contains("remove"),
        ) else {
            return Ok(true);
        };
        let losses = self.planner.hall_change_losses(id, hall).await?;
        let localizer = &self.organizer.localizer;
        let messages = [
            losses.has_kills.then(|| localizer.t("planner-loses-kills")),
            losses.has_own_capacity.then(|| localizer.t("capacity-hall-change")),
            losses.has_waiting_room.then(|| localizer.t("planner-loses-room")),
            losses.import_key.map(|key| localizer.with("planner-loses-key", "key", &key)),
        ];
        Ok(state.confirm_warnings(messages.into_iter().flatten().collect()))
    }

    async fn build_page(&self, state: &FormState, obstacles: Vec<String>) -> Result<CalendarPage, Problem> {
        let localizer = &self.organizer.localizer;
        let planner = &self.planner;
        let entries = planner.week(self.first);
        let timeline = self.timeline(&entries).await?;
        let unpublished = planner.unpublished(self.first);
        let next = add_days(self.first, WEEK_DAYS);
        let can_repeat = self.can_edit && entries.iter().any(|entry| entry.event.is_some());
        let has_draft_events =
            entries.iter().filter_map(|entry| entry.event.as_ref()).any(|event| event.is_draft());
        let selection = self.selection(state);
        let (events, has_more_events) = self.event_options();
        let can_add = self.can_edit && selection.is_none() && !events.is_empty();
        let (add, preview) = can_add.then(|| self.add_form(state, events)).unzip();
        let venues = planner.venues.iter().map(|venue| FieldOption {
            is_chosen: venue.id == planner.venue.id,
            ..FieldOption::new(venue.id.to_string(), format!("{}, {}", venue.facts.name, venue.facts.city))
        });
        let week = WeekView {
            href: self.href(self.first),
            previous_href: self.href(add_days(self.first, -1)),
            next_href: self.href(next),
            venue: planner.venue.id.to_string(),
            venues: venues.collect(),
            first: self.first,
            next,
            turnaround_minutes: self.turnaround_minutes,
            title: format!(
                "{} – {}",
                self.format_day(self.first).date,
                self.format_day(add_days(next, -1)).date
            ),
            request: random_token(),
            can_edit: self.can_edit,
            can_repeat,
            done: match state.fields.get("done").as_str() {
                "add" | "copy" => Some(localizer.t("planner-done-add")),
                "move" => Some(localizer.t("planner-done-move")),
                "remove" => Some(localizer.t("planner-done-remove")),
                "publish" if has_draft_events => Some(localizer.t("planner-done-publish-drafts")),
                "publish" => Some(localizer.t("planner-done-publish")),
                _other => None,
            },
            problem: match &state.problem {
                Some(problem) if problem.code() == kinds::HAS_ORDERS.code => {
                    Some(ProblemView::with_words(problem, localizer.t("planner-has-orders")))
                }
                Some(_) | None => state.problem_view(),
            },
            open: state.fields.get("act"),
            add,
            preview,
            has_more_events,
            copy: (self.can_edit && selection.is_none()).then(|| self.copy_form(state, can_repeat)),
            obstacles,
            selection,
            unpublished: unpublished.len(),
            fingerprint: fingerprint(&unpublished),
            draft_events: self.draft_events(&entries),
            timeline,
        };
        Ok(CalendarPage {
            frame: self.organizer.layout(NavItem::Organize),
            week: Some(week),
            needs_payouts: setup::needs_payouts(self.organizer),
        })
    }

    /// Returns the week's unpublished events that the caller may edit.
    fn draft_events(&self, entries: &[Entry]) -> Vec<FieldOption> {
        let mut seen = Vec::new();
        let mut options = Vec::new();
        for event in entries.iter().filter_map(|entry| entry.event.as_ref()) {
            if event.is_draft() && !seen.contains(&event.id) {
                seen.push(event.id);
                if self.organizer.is_allowed(Permission::EditCatalog, Resource::Event(event.id)) {
                    let label =
                        self.organizer.localizer.with("planner-publish-event", "title", &event.facts.title);
                    options.push(FieldOption::new(event.id.to_string(), label));
                }
            }
        }
        options
    }
}

/// Returns the last day up to `day` that has the weekday of `first`.
fn week_start(first: Date, day: Date) -> Date {
    add_days(first, day.duration_since(first).as_hours().div_euclid(24 * WEEK_DAYS) * WEEK_DAYS)
}

fn parse_turnaround(text: &str) -> Option<i64> {
    text.parse::<i64>().ok().filter(|minutes| (0..=TURNAROUND_MINUTES_MAX).contains(minutes))
}

/// Parses a date within the years that the catalog accepts.
fn parse_day(text: &str) -> Result<Date, String> {
    let day =
        datetime::parse_date(text, None).map_err(|_invalid| "must be a day such as 2026-12-01".to_owned())?;
    parse_instant(&format!("{day}T12:00"), &TimeZone::UTC).and(Ok(day))
}

/// Formats a minute of a program day for a time input.
fn input_time(minute: i64) -> String {
    format!("{:02}:{:02}", minute / 60 % 24, minute % 60)
}
