//! `/organizer/events/new` and `/organizer/events/{id}/edit`: create, edit, duplicate and delete events.

use askama::Template;
use axum::response::Response;
use marquee_formats::forms::EventForm;
use marquee_http::extract::Id;
use marquee_http::routes;
use marquee_ledger::EventId;
use marquee_services::catalog::duplication;
use marquee_services::problem::Problem;
use marquee_state::catalog::cache::EventScope;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::entity::{Event, EventDetails};
use marquee_state::catalog::validation::{
    DESCRIPTION_CHARS_MAX, FieldFaults, TRAILER_CHARS_MAX, VISITOR_NOTE_CHARS_MAX,
};
use marquee_state::catalog::{EventKind, VenueKind};

use super::ticket_policy::{parse_policy, policy_group, push_policy};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_json;
use crate::back_office::forms::form_json::JsonValueKind;
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

/// The kinds of event that have a spoken language.
const SPOKEN_KINDS: [&str; 8] = ["movie", "theatre", "musical", "opera", "comedy", "family", "talk", "other"];

/// The field of the note for visitors, which `EventForm` lacks.
const NOTE_FIELD: &str = "visitor_note";

#[derive(Template)]
#[template(path = "catalog/staff/event_form.html")]
struct EventFormPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    form: FormView,
    /// Whether the form creates a draft. If so, pressing Enter must save a draft rather than publish the
    /// event.
    is_draft: bool,
    /// Action URL and description of the delete form. `None` for a new event.
    deletion: Option<(String, String)>,
}

/// Shows the form for a new event.
pub(crate) async fn show_new_event(organizer: OrganizerContext) -> Result<Response, Problem> {
    let form_state =
        FormState::from_fields(FormValues::from_pairs([("kind", default_kind(&organizer).word())]));
    organizer.render(&build_new_page(&organizer, &form_state))
}

/// Returns the kind of the seller's newest event, or else the kind that suits its first venue.
pub(super) fn default_kind(organizer: &OrganizerContext) -> EventKind {
    let seller = organizer.grant.organization;
    let catalog = organizer.app.replica.catalog_cache().read();
    if let Some(newest) = catalog.events_in(EventScope::Organization(seller), None).next_back() {
        return newest.facts.kind;
    }
    let venue_kind = catalog.organization_venues(seller).next().map(|venue| venue.facts.kind);
    match venue_kind {
        Some(VenueKind::Cinema) => EventKind::Movie,
        Some(VenueKind::Theater) => EventKind::Theatre,
        Some(VenueKind::OperaHouse) => EventKind::Opera,
        Some(VenueKind::Stadium) => EventKind::Sport,
        Some(_) | None => EventKind::Concert,
    }
}

/// Creates an event, or a draft if the form was posted to the drafts route.
pub(crate) async fn create_event(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut form_state = FormState::from_submission(&posted);
    let key = form_state.fields.get_non_empty("key");
    let as_draft = organizer.is_route(&routes::ORGANIZER_DRAFTS_POST);
    let action = parse_event_form(&organizer.localizer, &mut form_state)
        .map(|facts| Action::create_events(vec![(key, facts)], as_draft));
    let note = parse_note(&mut form_state);
    let policy = parse_policy(&mut form_state);
    if let Some(action) = action.filter(|_action| form_state.errors.is_empty()) {
        let result = organizer
            .writer
            .create_event_with_policy(posted.idempotency_key(), action, Some(note), Some(policy))
            .await;
        if let Some(id) = form_state.record_result(result, field_for_pointer)? {
            return Ok(redirect_to(&format!("/organizer/events/{id}")));
        }
    }
    organizer.show_rejected_form(&form_state, &build_new_page(&organizer, &form_state))
}

fn build_new_page(organizer: &OrganizerContext, form_state: &FormState) -> EventFormPage {
    let localizer = &organizer.localizer;
    let form = FormView::new(
        localizer,
        "/organizer/events/new".to_owned(),
        visible_groups(localizer, true, &form_state.fields),
        form_state,
    );
    EventFormPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("org-event-new"),
        problem: form_state.problem_view(),
        form: form.with_submit_label(localizer.t("org-event-make")).with_cancel_link("/organizer/events"),
        is_draft: organizer.is_route(&routes::ORGANIZER_DRAFTS)
            || organizer.is_route(&routes::ORGANIZER_DRAFTS_POST),
        deletion: None,
    }
}

/// Shows the form for editing an event.
pub(crate) async fn show_edit_event(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    organizer.render(&build_edit_page(
        &organizer,
        &event,
        &FormState::from_fields(event_to_fields(&organizer, &event)),
    ))
}

/// Updates an event.
pub(crate) async fn update_event(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let mut form_state = FormState::from_submission(&posted);
    let version = form_state.version();
    let action = parse_event_form(&organizer.localizer, &mut form_state)
        .filter(|facts| form_state.confirm_warnings(describe_overlaps(&organizer, &event, facts)))
        .map(|facts| Action::UpdateEvent { event: id, version, facts });
    let notes = vec![parse_note(&mut form_state)];
    let policies = vec![parse_policy(&mut form_state)];
    if let Some(action) = action.filter(|_action| form_state.errors.is_empty()) {
        let result = organizer.writer.write_events(posted.idempotency_key(), action, notes, policies).await;
        if form_state.record_result(result, field_for_pointer)?.is_some() {
            return Ok(redirect_to(&format!("/organizer/events/{id}")));
        }
    }
    form_state.refresh_after_conflict(event_to_fields(&organizer, &event));
    organizer.show_rejected_form(&form_state, &build_edit_page(&organizer, &event, &form_state))
}

/// Describes each performance that keeps its end, because the new duration would make it overlap.
fn describe_overlaps(organizer: &OrganizerContext, event: &Event, facts: &EventDetails) -> Vec<String> {
    if facts.duration_min == event.facts.duration_min {
        return Vec::new();
    }
    let localizer = &organizer.localizer;
    let mut messages = Vec::new();
    for overlap in organizer.writer.duration_overlaps(event.id, facts) {
        let zone = organizer.app.replica.catalog_cache().read().time_zone(overlap.performance.venue);
        let when = localizer.format_time(overlap.performance.schedule.starts_at_ms, &zone);
        messages.push(localizer.with2("org-duration-overlap", "when", &when.text, "hall", &overlap.location));
    }
    messages
}

/// Copies an event as a draft, and opens the copy's form.
pub(crate) async fn duplicate_event(
    page_context: PageContext,
    Id(id): Id<EventId>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let copy = duplication::duplicate_event(&page_context.context(), posted.idempotency_key(), id).await?;
    Ok(redirect_to(&format!("/organizer/events/{copy}/edit")))
}

/// Deletes an event and all its performances, provided they never had an order.
pub(crate) async fn delete_event(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let deletions: Vec<Action> = {
        let catalog = organizer.app.replica.catalog_cache().read();
        let upcoming = catalog.upcoming_for_event(id, organizer.localizer.now_ms());
        upcoming.map(|known| Action::DeletePerformance { performance: known.id, version: None }).collect()
    };
    let back = format!("/organizer/events/{id}");
    let result = match organizer.confirm_package_impact(&posted.form, deletions, &back).await? {
        // A deletion that would be rejected needs no confirmation.
        Some(page) => match organizer.writer.check_event_deletion(id).await {
            Ok(()) => return Ok(page),
            Err(problem) => Err(problem),
        },
        None => organizer.writer.delete_event(posted.idempotency_key(), id, None, true).await,
    };
    let mut form_state = FormState::from_fields(event_to_fields(&organizer, &event));
    match form_state.record_result(result, field_for_pointer)? {
        Some(()) => Ok(redirect_to("/organizer/events")),
        None => organizer.show_rejected_form(&form_state, &build_edit_page(&organizer, &event, &form_state)),
    }
}

fn build_edit_page(organizer: &OrganizerContext, event: &Event, form_state: &FormState) -> EventFormPage {
    let localizer = &organizer.localizer;
    let here = format!("/organizer/events/{}", event.id);
    let dates = organizer.app.replica.catalog_cache().read().performance_count(event.id);
    let form = FormView::new(
        localizer,
        format!("{here}/edit"),
        visible_groups(localizer, false, &form_state.fields),
        form_state,
    );
    EventFormPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new(here.clone(), event.facts.title.clone()),
        ],
        heading: localizer.t(if event.is_draft() { "form-draft-edit" } else { "org-event-edit" }),
        problem: form_state.problem_view(),
        form: form
            .with_hidden_field("version", form_state.fields.get("version"))
            .with_cancel_link(here.clone()),
        is_draft: false,
        deletion: Some((format!("{here}/deletion"), localizer.count("org-event-delete-words", dates as u64))),
    }
}

fn event_to_fields(organizer: &OrganizerContext, event: &Event) -> FormValues {
    let groups = field_groups(&organizer.localizer, false);
    let mut fields = form_json::document_to_fields(&groups, &EventForm::from_event(event));
    let catalog = organizer.app.replica.catalog_cache().read();
    fields.push(NOTE_FIELD, catalog.visitor_note(event.id).unwrap_or_default().to_owned());
    push_policy(&mut fields, catalog.ticket_policy(event.id));
    fields.push("version", event.stamp.version.to_string());
    fields
}

pub(super) fn field_groups(localizer: &Localizer, is_new: bool) -> Vec<FieldGroup> {
    let kinds =
        EventKind::ALL.iter().map(|kind| FieldOption::new(kind.word(), localizer.event_kind_label(*kind)));
    let about = vec![
        Field::text("title", localizer.t("org-event-title")).required().full_width(),
        Field::select("kind", localizer.t("org-kind"), kinds.collect()).required(),
        Field::number("duration_min", localizer.t("org-duration"))
            .with_hint(localizer.t("org-duration-hint")),
        Field::with_kind("textarea", "description", localizer.t("org-description"))
            .with_max_chars(DESCRIPTION_CHARS_MAX)
            .full_width(),
    ];
    let people = vec![
        Field::text("performers", localizer.t("org-performers"))
            .with_json_kind(JsonValueKind::Lines)
            .repeated(),
        Field::text("host", localizer.t("org-host")).with_hint(localizer.t("org-host-hint")),
    ];
    let details = vec![
        Field::text("genres", localizer.t("org-genres")).repeated(),
        Field::text("age_rating", localizer.t("org-age-rating"))
            .with_hint(localizer.t("org-age-rating-hint")),
        Field { inputmode: "url", ..Field::text("trailer", localizer.t("org-trailer")) }
            .with_hint(localizer.t("org-trailer-hint"))
            .with_max_chars(TRAILER_CHARS_MAX),
    ];
    let languages = vec![
        Field::text("language", localizer.t("org-language"))
            .with_hint(localizer.t("org-language-hint"))
            .with_max_chars(35),
        Field::text("subtitle_languages", localizer.t("org-subtitles"))
            .with_hint(localizer.t("org-language-hint"))
            .repeated(),
    ];
    let mut options = vec![
        Field::number("reminder_hours", localizer.t("org-reminder"))
            .with_hint(localizer.t("org-reminder-hint")),
        Field::select(
            "waitlist_offers",
            localizer.t("org-waitlist"),
            vec![
                FieldOption::new("", localizer.t("org-waitlist-notify")),
                FieldOption::new("true", localizer.t("org-waitlist-offers")),
            ],
        )
        .with_hint(localizer.t("org-waitlist-hint"))
        .with_json_kind(JsonValueKind::Flag),
    ];
    if is_new {
        options.push(
            Field::text("key", localizer.t("org-key"))
                .with_hint(localizer.t("org-key-hint"))
                .with_max_chars(200),
        );
    }
    vec![
        FieldGroup::new(localizer.t("org-event-about"), about),
        FieldGroup::new(localizer.t("org-event-people"), people).collapsed(),
        FieldGroup::new(localizer.t("form-event-details"), details).collapsed(),
        FieldGroup::new(localizer.t("form-event-languages"), languages)
            .collapsed()
            .shown_when("kind", &SPOKEN_KINDS),
        FieldGroup::new(localizer.t("form-event-options"), options).collapsed(),
    ]
}

/// A group that does not suit the kind of event stays visible while it has a value.
fn visible_groups(localizer: &Localizer, is_new: bool, values: &FormValues) -> Vec<FieldGroup> {
    let mut groups = field_groups(localizer, is_new);
    let note = Field::with_kind("textarea", NOTE_FIELD, localizer.t("visitor-note"))
        .with_hint(localizer.count("org-visitor-note-hint", VISITOR_NOTE_CHARS_MAX as u64))
        .with_max_chars(VISITOR_NOTE_CHARS_MAX)
        .full_width();
    if let Some(about) = groups.first_mut() {
        about.fields.push(note);
    }
    groups.push(policy_group(localizer));
    for group in &mut groups {
        if group.fields.iter().any(|field| !values.get_list(&field.name).is_empty()) {
            group.condition = None;
        }
    }
    groups
}

fn field_for_pointer(pointer: &str) -> String {
    // Events are created in batches, so error pointers for a new event start with `events/0/`.
    first_pointer_segment(pointer.trim_start_matches("events/0/").trim_start_matches("ticket_policy/"))
}

fn parse_note(form_state: &mut FormState) -> String {
    let submitted = form_state.fields.get(NOTE_FIELD);
    let mut faults = FieldFaults::default();
    let note = faults.check_visitor_note(&submitted);
    form_state.errors.add_faults(faults, field_for_pointer);
    note
}

pub(super) fn parse_event_form(localizer: &Localizer, form_state: &mut FormState) -> Option<EventDetails> {
    let FormState { fields, errors, .. } = form_state;
    let form: EventForm = form_json::fields_to_document(&field_groups(localizer, true), fields, errors)?;
    let mut faults = FieldFaults::default();
    let facts = form.validate(None, &mut faults);
    errors.add_faults(faults, field_for_pointer);
    facts
}
