//! `/organizer/events/{id}/series`: the **Repeat** form, which creates many performances at once after a preview.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_formats::datetime;
use marquee_formats::forms::RecurrenceForm;
use marquee_formats::forms::recurrence::WEEKDAYS;
use marquee_formats::forms::warnings::lost_charge_warnings;
use marquee_http::extract::{Id, Query};
use marquee_ledger::{EventId, HallId};
use marquee_services::catalog::repetition::Repetition;
use marquee_services::catalog::scheduling::{NewPerformance, SlotStatus};
use marquee_services::door::admission_window::AdmissionWindow;
use marquee_services::pricing::terms::move_first_terms_to_event;
use marquee_services::problem::Problem;
use marquee_state::catalog::command::PerformanceOffer;
use marquee_state::catalog::entity::{Event, Schedule};
use marquee_state::catalog::terms::{ResolvedTerms, Resolver};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::{Permission, Resource};
use marquee_views::catalog::start_text::format_start;

use super::hall_selection::{HallQuery, SelectedHall, initial_hall};
use super::performance_form::{time_field, time_zone_hint};
use super::recurrence_preview::RecurrencePreview;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::pricing::terms_editor::performance_groups::describe_list;
use crate::pricing::terms_editor::performance_input;
use crate::pricing::terms_editor::performance_input::{EnteredTerms, INHERITED_CODES, INHERITED_TYPES};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

/// The number of overlapping performances that the error names.
const LISTED_OVERLAPS_MAX: usize = 5;
/// The intervals that the form offers, in minutes.
const INTERVALS: [&str; 8] = ["10", "15", "20", "30", "45", "60", "90", "120"];
const MINUTE_MS: u64 = 60_000;
/// Maximum offset of the door opening and the end of sales from the start, in minutes.
const START_OFFSET_MINUTES_MAX: u64 = 24 * 60;

#[derive(Template)]
#[template(path = "catalog/staff/recurrence.html")]
struct RecurrencePage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    problem: Option<ProblemView>,
    form: Option<FormView>,
    preview: Option<RecurrencePreview>,
    overlaps: Option<Overlaps>,
    /// The number of performances that were created before a concurrent change stopped the series.
    interrupted: usize,
}

/// The performances that do not fit into the hall.
struct Overlaps {
    count: usize,
    /// The first start times, each with the published event that has the hall then.
    dates: Vec<String>,
    /// The remedies, with the event's duration.
    advice: String,
    edit_href: String,
}

/// A validated series.
#[derive(Default)]
pub(super) struct Series {
    /// The terms under each price list that applies.
    pub(super) variants: Vec<(ResolvedTerms, PerformanceOffer)>,
    /// Each performance's schedule, and the index of its variant.
    performances: Vec<(Schedule, usize)>,
}

/// Shows the series form.
pub(crate) async fn show_recurrence_form(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    Query(query): Query<HallQuery>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let Some(hall) = initial_hall(&organizer, id, &query) else {
        return organizer.render(&build_page(&organizer, &event, None, &FormState::default()));
    };
    let mut state = hall.blank_form();
    state.fields.push("sale_ends_before", "0");
    let terms = EnteredTerms::read(
        &organizer,
        hall.new_request(&organizer, id)?,
        None,
        &hall.venue.facts.country,
        &mut state,
    );
    organizer.render(&build_page(&organizer, &event, Some(&*terms), &state.without_errors()))
}

/// Shows the preview, or creates the performances once it is confirmed.
pub(crate) async fn preview_or_create_recurrence(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let hall = SelectedHall::from_form(&organizer, &posted.form)?;
    let mut state = FormState::from_submission(&posted);
    let country = &hall.venue.facts.country;
    organizer.localizer.normalize_time_fields(country, &mut state.fields);
    let schedules = parse_schedules(&organizer, &hall, &mut state);
    let window = parse_window(&mut state);
    let terms = EnteredTerms::read(
        &organizer,
        hall.new_request(&organizer, id)?,
        schedules.first().copied(),
        country,
        &mut state,
    );
    let page = |state: &FormState| build_page(&organizer, &event, Some(&*terms), state);
    if performance_input::is_refresh(&state.fields) {
        return organizer.render(&page(&state.without_errors()));
    }
    let Some(series) = resolve_recurrence(&organizer, &terms, schedules, &mut state) else {
        return organizer.show_rejected_form(&state, &page(&state));
    };
    let performances = series.to_performances(id, hall.hall.id);
    let repetition = {
        let catalog = organizer.app.replica.catalog_cache().read();
        Repetition::new(&catalog, performances, window)
            .with_default_model(&catalog, organizer.localizer.now_ms())
    };
    let slots = organizer.writer.check_slots(repetition.performances());
    if slots.contains(&SlotStatus::HallInUse) {
        let overlaps = Some(build_overlaps(&organizer, &event, &hall, &repetition, &slots));
        return organizer.show_rejected_form(&state, &RecurrencePage { overlaps, ..page(&state) });
    }
    let Some(count) = confirmed_count(&state.fields) else {
        let checked = organizer.writer.check_performances(repetition.performances());
        if state.record_result(checked, field_for_pointer)?.is_none() {
            return organizer.show_rejected_form(&state, &page(&state));
        }
        let capacities = repetition.capacities(&organizer.context()).await?;
        let preview = RecurrencePreview::new(
            &organizer.localizer,
            &hall,
            &state.fields,
            &series,
            &repetition,
            &slots,
            &capacities,
        );
        return organizer.render(&RecurrencePage { preview: Some(preview), ..page(&state) });
    };
    let mut created = Vec::new();
    let result = repetition
        .create(&organizer.context(), &organizer.writer, posted.idempotency_key(), &mut created)
        .await;
    if state.record_result(result, field_for_pointer)?.is_none() {
        let interrupted = created.len();
        return organizer.show_rejected_form(&state, &RecurrencePage { interrupted, ..page(&state) });
    }
    move_first_terms_to_event(&organizer.context(), id, Some(hall.hall.id)).await;
    let made = if count > 0 { format!("?made={count}") } else { String::new() };
    Ok(redirect_to(&format!("/organizer/events/{id}{made}")))
}

impl Series {
    fn to_performances(&self, event: EventId, hall: HallId) -> Vec<NewPerformance> {
        let performances = self.performances.iter().map(|&(schedule, variant)| {
            let (resolved, offer) = &self.variants[variant];
            NewPerformance::new(
                event,
                hall,
                PerformanceOffer { schedule, ..offer.clone() },
                resolved.supplement(),
            )
        });
        performances.collect()
    }

    /// Returns the performances whose entry in `slots` is `status`.
    pub(super) fn with_status(&self, slots: &[SlotStatus], status: SlotStatus) -> Vec<(Schedule, usize)> {
        let matching = self.performances.iter().zip(slots).filter(|(_performance, slot)| **slot == status);
        matching.map(|(performance, _slot)| *performance).collect()
    }
}

/// Returns the previewed number of new performances if the user has confirmed exactly these fields. The button carries
/// both, so that a resubmission reports the same number although it creates nothing.
fn confirmed_count(fields: &FormValues) -> Option<usize> {
    fields.get("create").strip_prefix(&hash_recurrence_fields(fields))?.strip_prefix('-')?.parse().ok()
}

fn field_for_pointer(pointer: &str) -> String {
    if pointer == "starts_at" { "times".to_owned() } else { performance_input::field_for_pointer(pointer) }
}

/// Hashes the fields that define the series, regardless of their order and of empty inputs.
pub(super) fn hash_recurrence_fields(fields: &FormValues) -> String {
    let ignored =
        ["csrf", "request", "create", "preview", "confirmed_warnings", INHERITED_TYPES, INHERITED_CODES];
    let mut pairs: Vec<_> = fields.iter().map(|(name, value)| (name, value.trim())).collect();
    pairs.retain(|(name, value)| !value.is_empty() && !ignored.contains(name));
    pairs.sort_unstable();
    blake3::hash(format!("{pairs:?}").as_bytes()).to_hex()[..16].to_owned()
}

/// Returns the schedule of each performance, and records errors at their fields.
fn parse_schedules(
    organizer: &OrganizerContext,
    hall: &SelectedHall,
    state: &mut FormState,
) -> Vec<Schedule> {
    let FormState { fields, errors, .. } = state;
    let now_ms = organizer.localizer.now_ms();
    let mut weekdays = fields.get_all("weekdays");
    if weekdays.is_empty() {
        weekdays.extend(WEEKDAYS.map(|(word, _day)| word.to_owned()));
    }
    let form = RecurrenceForm {
        from: fields.get("from"),
        until: fields.get("until"),
        weekdays,
        times: fields.get_list("times").join(", "),
        except: fields.get_list("except").join(", "),
        except_ranges: fields.get("except_ranges"),
        uses_program_day: true,
    };
    let mut offset_ms = |name: &str| {
        let minutes = fields.parse_number::<u64>(name, errors).unwrap_or(0);
        if minutes > START_OFFSET_MINUTES_MAX {
            errors.add(name, format!("must be between 0 and {START_OFFSET_MINUTES_MAX} minutes"));
        }
        minutes.min(START_OFFSET_MINUTES_MAX) * MINUTE_MS
    };
    let doors_ms = offset_ms("doors_before");
    let ends_ms = offset_ms("sale_ends_before");
    let mut faults = FieldFaults::default();
    let starts = match fields.parse_number::<u32>("every_minutes", errors) {
        Some(minutes) => form
            .interval_times(&fields.get("first_time"), &fields.get("last_time"), minutes, &mut faults)
            .and_then(|times| form.start_times_every(&times, &hall.zone, now_ms, &mut faults)),
        None => form.start_times(&hall.zone, now_ms, &mut faults),
    };
    let starts = starts.unwrap_or_default();
    form.reject_exceptions_outside_period(&mut faults);
    let from = fields.get_non_empty("on_sale_from");
    let from = from.map(|text| datetime::parse_instant_ms(&text, &hall.zone)).transpose();
    let from_ms = faults.ok_or_record("/on_sale_from", from).flatten().unwrap_or(now_ms);
    let schedules: Vec<Schedule> = starts
        .iter()
        .map(|start| Schedule {
            starts_at_ms: start.at_ms,
            doors_at_ms: (doors_ms > 0).then(|| start.at_ms.saturating_sub(doors_ms)),
            on_sale_from_ms: from_ms,
            on_sale_until_ms: start.at_ms.saturating_sub(ends_ms),
            occupancy: None,
        })
        .collect();
    if schedules.first().is_some_and(|first| first.starts_at_ms > now_ms && first.on_sale_until_ms <= from_ms)
    {
        faults.add("/on_sale_from", "must be before the sale of the first performance ends");
    }
    errors.add_faults(faults, first_pointer_segment);
    schedules
}

fn parse_window(state: &mut FormState) -> AdmissionWindow {
    let FormState { fields, errors, .. } = state;
    let opens = fields.parse_number("opens_minutes_before", errors);
    let closes = fields.parse_number("closes_minutes_after", errors);
    let mut faults = FieldFaults::default();
    let window = AdmissionWindow::new(opens, closes, &mut faults);
    errors.add_faults(faults, first_pointer_segment);
    window
}

/// Gives each performance the terms for its start. Returns `None` after recording errors or unconfirmed warnings.
fn resolve_recurrence(
    organizer: &OrganizerContext,
    terms: &EnteredTerms,
    schedules: Vec<Schedule>,
    state: &mut FormState,
) -> Option<Series> {
    terms.to_offer(&terms.editor.resolved, &mut state.errors)?;
    let localizer = &organizer.localizer;
    let app = &organizer.app;
    let catalog = app.replica.catalog_cache().read();
    let settings = app.settings();
    let resolver = Resolver::new(&catalog, &settings.cluster.selling);
    let mut request = terms.request.clone();
    let mut series = Series::default();
    let mut variants = BTreeMap::new();
    let mut warnings = Vec::new();
    for schedule in schedules {
        request.starts_at_ms = schedule.starts_at_ms;
        // The start affects the terms only through the price list.
        let variant = *variants.entry(resolver.price_list(&request)).or_insert(series.variants.len());
        if variant == series.variants.len() {
            let resolved = resolver.resolve(&request);
            let Some(offer) = terms.to_offer(&resolved, &mut state.errors) else {
                let start = localizer.format_time(schedule.starts_at_ms, &request.zone).text;
                state.errors.add(
                    "prices",
                    localizer.with2(
                        "form-series-fault",
                        "start",
                        &start,
                        "list",
                        &describe_list(localizer, &resolved),
                    ),
                );
                return None;
            };
            warnings.extend(performance_input::new_warnings(
                localizer,
                &resolved.terms,
                &terms.editor.inherited.terms,
                schedule,
            ));
            if let Some(event) = request.event {
                warnings.extend(lost_charge_warnings(&catalog, event, &resolved, localizer.texts()));
            }
            series.variants.push((resolved, offer));
        }
        series.performances.push((Schedule { occupancy: terms.schedule.occupancy, ..schedule }, variant));
    }
    warnings.sort_unstable();
    warnings.dedup();
    state.confirm_warnings(warnings).then_some(series)
}

fn build_overlaps(
    organizer: &OrganizerContext,
    event: &Event,
    hall: &SelectedHall,
    repetition: &Repetition,
    slots: &[SlotStatus],
) -> Overlaps {
    let localizer = &organizer.localizer;
    let overlapping: Vec<&NewPerformance> = repetition
        .performances()
        .iter()
        .zip(slots)
        .filter_map(|(new, slot)| (*slot == SlotStatus::HallInUse).then_some(new))
        .collect();
    let catalog = organizer.app.replica.catalog_cache().read();
    let listed = overlapping.iter().take(LISTED_OVERLAPS_MAX).map(|new| {
        let date = format_start(localizer.texts(), new.starts_at_ms(), &hall.zone, localizer.now_ms()).text;
        // In a shared hall, the other performance can be another seller's unpublished one.
        let other_event =
            new.find_obstacle(&catalog).and_then(|other| catalog.event(catalog.performance(other)?.event));
        match other_event {
            Some(other_event) => format!("{date} · {}", other_event.facts.title),
            None => date,
        }
    });
    Overlaps {
        count: overlapping.len(),
        dates: listed.collect(),
        advice: localizer.count("org-series-overlap-advice", event.facts.length_ms() / MINUTE_MS),
        edit_href: format!("/organizer/events/{}/edit", event.id),
    }
}

fn build_page(
    organizer: &OrganizerContext,
    event: &Event,
    terms: Option<&EnteredTerms>,
    state: &FormState,
) -> RecurrencePage {
    let localizer = &organizer.localizer;
    let here = format!("/organizer/events/{}", event.id);
    let form = terms.map(|terms| {
        let weekdays =
            WEEKDAYS.iter().map(|(word, day)| FieldOption::new(*word, localizer.format_weekday(*day)));
        let mut fields = vec![
            SelectedHall::dropdown_field(organizer),
            Field::with_kind("date", "from", localizer.t("org-series-from")).required(),
            Field::with_kind("date", "until", localizer.t("org-series-until")).required(),
            Field {
                options: weekdays.collect(),
                hint: localizer.t("form-weekdays-hint"),
                ..Field::with_kind("checks", "weekdays", localizer.t("org-weekdays"))
            },
        ];
        fields.extend(time_fields(localizer));
        fields.extend(terms.formats_field(localizer, event.facts.kind));
        let mut prices = terms.price_group(organizer, &state.fields, false);
        if let Some(list) = prices.fields.iter_mut().find(|field| field.name == "price_list") {
            list.hint = localizer.t("form-series-list-hint");
        }
        let mut groups = vec![
            FieldGroup::new(localizer.t("form-where-and-when"), fields)
                .with_hint(time_zone_hint(localizer, &terms.request.zone)),
            prices,
            exceptions_group(localizer),
            sale_group(localizer),
        ];
        let manages_door = |venue| organizer.is_allowed(Permission::ManageBoxOffice, Resource::Venue(venue));
        if terms.request.venue.is_some_and(manages_door) {
            groups.insert(1, admission_group(localizer));
        }
        groups.extend(terms.collapsed_groups(localizer));
        let form = terms.form_view(localizer, format!("{here}/series"), groups, state);
        form.with_submit_label(localizer.t("org-series-preview")).with_cancel_link(here.clone())
    });
    RecurrencePage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer), Breadcrumb::new(here, event.facts.title.clone())],
        heading: localizer.t("org-series-new"),
        lead: event.facts.title.clone(),
        problem: state.problem_view(),
        form,
        preview: None,
        overlaps: None,
        interrupted: 0,
    }
}

fn time_fields(localizer: &Localizer) -> [Field; 4] {
    let mut options = vec![FieldOption::new("", localizer.t("org-series-listed-times"))];
    options
        .extend(INTERVALS.map(|minutes| {
            FieldOption::new(minutes, localizer.with("org-series-every", "minutes", minutes))
        }));
    let bound = |name, label| {
        Field::with_kind("time", name, localizer.t(label)).required().shown_when("every_minutes", &INTERVALS)
    };
    [
        Field::select("every_minutes", localizer.t("org-series-each-day"), options)
            .with_hint(localizer.t("org-series-night-hint"))
            .required()
            .full_width(),
        Field::with_kind("time", "times", localizer.t("org-series-times"))
            .repeated()
            .required()
            .shown_when("every_minutes", &[""]),
        bound("first_time", "org-series-first-time"),
        bound("last_time", "org-series-last-time"),
    ]
}

fn admission_group(localizer: &Localizer) -> FieldGroup {
    let fields = vec![
        Field::number("opens_minutes_before", localizer.t("org-series-opens")),
        Field::number("closes_minutes_after", localizer.t("org-series-closes")),
    ];
    FieldGroup::new(localizer.t("org-series-window"), fields).with_hint(localizer.t("org-series-window-hint"))
}

fn exceptions_group(localizer: &Localizer) -> FieldGroup {
    let fields = vec![
        Field::with_kind("date", "except", localizer.t("org-series-except")).repeated(),
        Field::text("except_ranges", localizer.t("org-series-except-ranges"))
            .with_hint(localizer.t("org-series-except-ranges-hint"))
            .full_width(),
    ];
    FieldGroup { is_folded: true, ..FieldGroup::new(localizer.t("org-series-except"), fields) }
}

fn sale_group(localizer: &Localizer) -> FieldGroup {
    let fields = vec![
        time_field("on_sale_from", localizer.t("org-on-sale-from"))
            .with_hint(localizer.t("org-on-sale-from-hint")),
        Field::number("sale_ends_before", localizer.t("org-sale-ends-before"))
            .with_hint(localizer.t("org-minutes-before-hint")),
        Field::number("doors_before", localizer.t("org-doors-before"))
            .with_hint(localizer.t("org-minutes-before-hint")),
    ];
    FieldGroup::new(localizer.t("form-sale-and-doors"), fields).collapsed()
}
