//! The forms that add, copy and move performances.

use std::collections::BTreeMap;

use marquee_services::catalog::planner::{WEEK_DAYS, add_days};
use marquee_services::pricing::terms::price_lists;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::cache::EventScope;
use marquee_state::catalog::entity::Format;

use super::preview::Preview;
use super::{Calendar, input_time};
use crate::back_office::forms::form::{Field, FieldGroup, FieldOption, FormView};
use crate::back_office::forms::form_state::FormState;

/// The number of newest events that are offered even without a recent performance.
const NEWEST_EVENTS: usize = 30;
/// How long an event is offered after its last performance.
const RECENT_MS: u64 = 7 * 24 * 3_600_000;

/// The performance that is being moved or removed.
pub(super) struct Selection {
    pub(super) title: String,
    pub(super) summary: String,
    pub(super) href: String,
    pub(super) form: FormView,
}

impl Calendar<'_> {
    /// Returns the events to offer by title, and whether the seller has others.
    pub(super) fn event_options(&self) -> (Vec<FieldOption>, bool) {
        let localizer = &self.organizer.localizer;
        let scope = EventScope::Organization(self.planner.seller());
        let catalog = self.organizer.app.replica.catalog_cache().read();
        let newest = catalog.events_in(scope, None).rev().take(if self.lists_all_events {
            usize::MAX
        } else {
            NEWEST_EVENTS
        });
        let mut options = BTreeMap::new();
        for event in newest.chain(catalog.current_events(scope, localizer.now_ms().saturating_sub(RECENT_MS)))
        {
            let label = format!(
                "{} · {}",
                event.facts.title,
                localizer.count("planner-minutes", event.facts.length_ms() / 60_000)
            );
            options.insert((label.to_lowercase(), event.id), FieldOption::new(event.id.to_string(), label));
        }
        let has_more = catalog.events_in(scope, None).nth(options.len()).is_some();
        (options.into_values().collect(), has_more)
    }

    pub(super) fn add_form(&self, submitted: &FormState, events: Vec<FieldOption>) -> (FormView, Preview) {
        let localizer = &self.organizer.localizer;
        let halls = self.hall_options();
        let first_value =
            |options: &[FieldOption]| options.first().map(|first| first.value.clone()).unwrap_or_default();
        let state = with_defaults(
            submitted,
            "add",
            &[("event", first_value(&events)), ("hall", first_value(&halls))],
        );
        let mut days = Field::with_kind("checks", "days", localizer.t("planner-days"));
        for day in self.days() {
            let name = self.format_day(day);
            days.options.push(FieldOption::new(day.to_string(), format!("{} {}", name.weekday, name.day)));
        }
        let mut lists = vec![FieldOption::new("", localizer.t("planner-list-automatic"))];
        for (id, list) in price_lists(&self.organizer.context(), self.planner.seller()).unwrap_or_default() {
            if list.conditions.allows_venue(Some(self.planner.venue.id)) {
                lists.push(FieldOption::new(id.to_string(), list.name.clone()));
            }
        }
        let formats = self.formats_field(&events);
        let mut fields = vec![
            Field::select("event", localizer.t("planner-event"), events).required(),
            Field::select("hall", localizer.t("org-hall"), halls).required(),
            days,
            Field::with_kind("time", "times", localizer.t("org-series-times"))
                .repeated()
                .with_hint(localizer.t("planner-night-hint"))
                .required(),
        ];
        fields.extend(formats);
        fields.push(Field::select("price_list", localizer.t("planner-list"), lists));
        (self.form("add", fields, &state), self.preview(&state.fields))
    }

    /// By default, the form fills an empty week from the previous one, and otherwise repeats this week.
    pub(super) fn copy_form(&self, submitted: &FormState, has_performances: bool) -> FormView {
        let localizer = &self.organizer.localizer;
        let (source, offset) = if has_performances { ("week", WEEK_DAYS) } else { ("previous", 0) };
        let state = with_defaults(
            submitted,
            "copy",
            &[("source", source.to_owned()), ("target", add_days(self.first, offset).to_string())],
        );
        let mut sources = vec![
            FieldOption::new("week", localizer.t("planner-this-week")),
            FieldOption::new("previous", localizer.t("planner-previous")),
        ];
        sources.extend(
            self.days().into_iter().map(|day| FieldOption::new(day.to_string(), self.format_day(day).date)),
        );
        let mut omit = Field::with_kind("checks", "omit", localizer.t("planner-omit"));
        // The source is this week or the previous one.
        for event in self.planner.scheduled_events(add_days(self.first, -WEEK_DAYS), 2 * WEEK_DAYS) {
            omit.options.push(FieldOption::new(event.id.to_string(), event.facts.title.as_str()));
        }
        let mut fields = vec![
            Field::select("source", localizer.t("planner-source"), sources).required(),
            Field::with_kind("date", "target", localizer.t("planner-target"))
                .with_hint(localizer.t("planner-target-hint"))
                .required(),
        ];
        if !omit.options.is_empty() {
            fields.push(omit);
        }
        if self.organizer.venue_has_seats(self.planner.venue.id) {
            fields.push(
                Field::checkbox("kills", localizer.t("bulk-kills"))
                    .with_hint(localizer.t("planner-kills-hint")),
            );
        }
        let form = self.form("copy", fields, &state);
        // The button that skips obstacles is not shown again with the warnings.
        if state.warnings.is_some() && state.fields.contains("skip") {
            form.with_hidden_field("skip", "yes")
        } else {
            form
        }
    }

    pub(super) fn selection(&self, submitted: &FormState) -> Option<Selection> {
        let localizer = &self.organizer.localizer;
        let clock = &self.planner.clock;
        let performance = self
            .planner
            .performance(submitted.fields.get("edit").parse().ok()?)
            .filter(|_own| self.can_edit)?;
        let details = self.organizer.app.selling.performance_details_or_draft(performance.id)?;
        let starts_at_ms = performance.schedule.starts_at_ms;
        let day = clock.day(starts_at_ms);
        let defaults = [
            ("hall", performance.hall.to_string()),
            ("day", day.to_string()),
            ("time", input_time(clock.minute(day, starts_at_ms))),
        ];
        let fields = vec![
            Field::with_kind("date", "day", localizer.t("planner-day")).required(),
            Field::with_kind("time", "time", localizer.t("org-starts-at"))
                .with_hint(localizer.t("planner-night-hint"))
                .required(),
            Field::select("hall", localizer.t("org-hall"), self.hall_options())
                .with_hint(localizer.t("planner-hall-hint"))
                .full_width()
                .required(),
        ];
        let prices = performance.price_table(localizer.now_ms(), &[]);
        let prices =
            localizer.format_price_range(prices.prices.iter().map(|price| price.amount), prices.currency);
        Some(Selection {
            title: details.event.facts.title.clone(),
            summary: format!(
                "{} · {} · {prices}",
                localizer.format_time(starts_at_ms, &clock.zone).text,
                details.hall.name
            ),
            href: format!("/organizer/performances/{}", performance.id),
            form: self
                .form("move", fields, &with_defaults(submitted, "move", &defaults))
                .with_hidden_field("edit", performance.id.to_string())
                .with_hidden_field("version", performance.stamp.version.to_string()),
        })
    }

    /// Offers formats only for the movies among the events.
    fn formats_field(&self, events: &[FieldOption]) -> Option<Field> {
        let localizer = &self.organizer.localizer;
        let catalog = self.organizer.app.replica.catalog_cache().read();
        let mut movies: Vec<&str> = events.iter().map(|option| option.value.as_str()).collect();
        movies.retain(|id| {
            id.parse()
                .ok()
                .and_then(|id| catalog.event_or_draft(id))
                .is_some_and(|event| event.facts.kind == EventKind::Movie)
        });
        let mut field = Field::with_kind("checks", "formats", localizer.t("org-formats"));
        for format in Format::ALL {
            field
                .options
                .push(FieldOption::new(format.word(), localizer.texts().word("format", format.word())));
        }
        (!movies.is_empty()).then(|| field.shown_when("event", &movies))
    }

    fn hall_options(&self) -> Vec<FieldOption> {
        self.planner
            .halls()
            .iter()
            .map(|hall| FieldOption::new(hall.id.to_string(), hall.name.clone()))
            .collect()
    }

    fn form(&self, act: &str, fields: Vec<Field>, state: &FormState) -> FormView {
        let groups = vec![FieldGroup::new(String::new(), fields)];
        FormView::new(&self.organizer.localizer, self.href(self.first), groups, state)
            .with_hidden_field("act", act)
    }
}

/// Returns the state of one of the page's forms. Only the submitted form has errors.
fn with_defaults(submitted: &FormState, act: &str, defaults: &[(&str, String)]) -> FormState {
    let mut state = FormState::from_fields(submitted.fields.clone());
    if submitted.fields.get("act") == act {
        state.errors = submitted.errors.clone();
    }
    if act == "move" || submitted.fields.get("act") == act {
        state.warnings.clone_from(&submitted.warnings);
    }
    // The first value of a name counts.
    for (name, value) in defaults {
        state.fields.push(*name, value.as_str());
    }
    state
}
