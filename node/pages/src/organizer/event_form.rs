//! `/organizer/events/new` and `/organizer/events/{id}/edit`: create, edit and delete events.

use askama::Template;
use axum::response::Response;
use marquee_formats::forms::EventForm;
use marquee_http::extract::Id;
use marquee_http::{Problem, routes};
use marquee_ledger::EventId;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::command::{Action, CreatedEntity};
use marquee_state::catalog::entity::{Event, EventDetails};
use marquee_state::catalog::validation::{DESCRIPTION_CHARS_MAX, FieldFaults, TRAILER_CHARS_MAX};

use super::super::web::error_pages::ProblemView;
use super::super::web::visit::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};
use super::access::OrganizerContext;
use super::form::{Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment};
use super::form_json::{self, JsonValueKind};
use super::form_state::FormState;
use super::localizer::Localizer;
use super::view_models::Breadcrumb;

#[derive(Template)]
#[template(path = "organizer/event_form.html")]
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
pub(super) async fn show_new_event(page_context: PageContext) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let filled = FormState::from_fields(FormValues::from_pairs([("kind", "concert")]));
    organizer.page_context.render(&build_new_page(&organizer, &filled))
}

/// Creates an event, or a draft if the form was posted to the drafts route.
pub(super) async fn create_event(
    page_context: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let mut filled = FormState::from_submission(&posted);
    let key = filled.fields.get_non_empty("key");
    let as_draft = organizer.page_context.is_route(&routes::ORGANIZER_DRAFTS_POST);
    let action = parse_event_form(&organizer.localizer, &mut filled)
        .map(|facts| Action::create_events(vec![(key, facts)], as_draft));
    match organizer
        .submit_create_action(&posted, &mut filled, action, field_for_pointer, CreatedEntity::event)
        .await?
    {
        Some(id) => Ok(redirect_to(&format!("/organizer/events/{id}"))),
        None => organizer.show_rejected_form(&filled, &build_new_page(&organizer, &filled)),
    }
}

fn build_new_page(organizer: &OrganizerContext, filled: &FormState) -> EventFormPage {
    let localizer = &organizer.localizer;
    let form =
        FormView::new(localizer, "/organizer/events/new".to_owned(), field_groups(localizer, true), filled);
    EventFormPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("org-event-new"),
        problem: filled.problem_view(),
        form: form.with_submit_label(localizer.t("org-event-make")).with_cancel_link("/organizer"),
        is_draft: organizer.page_context.is_route(&routes::ORGANIZER_DRAFTS)
            || organizer.page_context.is_route(&routes::ORGANIZER_DRAFTS_POST),
        deletion: None,
    }
}

/// Shows the form for editing an event.
pub(super) async fn show_edit_event(
    page_context: PageContext,
    Id(id): Id<EventId>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let event = organizer.load_event(id)?;
    organizer.page_context.render(&build_edit_page(
        &organizer,
        &event,
        &FormState::from_fields(event_to_fields(&organizer.localizer, &event)),
    ))
}

/// Updates an event.
pub(super) async fn update_event(
    page_context: PageContext,
    Id(id): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let event = organizer.load_event(id)?;
    let mut filled = FormState::from_submission(&posted);
    let version = filled.version();
    let action = parse_event_form(&organizer.localizer, &mut filled).map(|facts| Action::UpdateEvent {
        event: id,
        version,
        facts,
    });
    match organizer.submit_action(&posted, &mut filled, action, field_for_pointer).await? {
        Some(_written) => Ok(redirect_to(&format!("/organizer/events/{id}"))),
        None => {
            filled.refresh_after_conflict(event_to_fields(&organizer.localizer, &event));
            organizer.show_rejected_form(&filled, &build_edit_page(&organizer, &event, &filled))
        }
    }
}

/// Deletes an event and all its performances, provided they never had an order.
pub(super) async fn delete_event(
    page_context: PageContext,
    Id(id): Id<EventId>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let event = organizer.load_event(id)?;
    let result = organizer.writer.delete_event(posted.idempotency_key(), id, None, true).await;
    let mut filled = FormState::from_fields(event_to_fields(&organizer.localizer, &event));
    match filled.record_result(result, field_for_pointer)? {
        Some(()) => Ok(redirect_to("/organizer")),
        None => organizer.show_rejected_form(&filled, &build_edit_page(&organizer, &event, &filled)),
    }
}

fn build_edit_page(organizer: &OrganizerContext, event: &Event, filled: &FormState) -> EventFormPage {
    let localizer = &organizer.localizer;
    let here = format!("/organizer/events/{}", event.id);
    let dates = organizer.page_context.app.replica.catalog_cache().read().performance_count(event.id);
    let form = FormView::new(localizer, format!("{here}/edit"), field_groups(localizer, false), filled);
    EventFormPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new(here.clone(), event.facts.title.clone()),
        ],
        heading: localizer.t("org-event-edit"),
        problem: filled.problem_view(),
        form: form.with_hidden_field("version", filled.fields.get("version")).with_cancel_link(here.clone()),
        is_draft: false,
        deletion: Some((format!("{here}/deletion"), localizer.count("org-event-delete-words", dates as u64))),
    }
}

fn event_to_fields(localizer: &Localizer, event: &Event) -> FormValues {
    let mut fields =
        form_json::document_to_fields(&field_groups(localizer, false), &EventForm::from_event(event));
    fields.push("version", event.stamp.version.to_string());
    fields
}

fn field_groups(localizer: &Localizer, is_new: bool) -> Vec<FieldGroup> {
    let kinds =
        EventKind::ALL.iter().map(|kind| FieldOption::new(kind.word(), localizer.event_kind_label(*kind)));
    let about = vec![
        Field::text("title", localizer.t("org-event-title")).required().full_width(),
        Field::select("kind", localizer.t("org-kind"), kinds.collect()).required(),
        Field::text("genres", localizer.t("org-genres"))
            .with_hint(localizer.t("org-genres-hint"))
            .with_json_kind(JsonValueKind::List),
        Field::with_kind("textarea", "description", localizer.t("org-description"))
            .with_max_chars(DESCRIPTION_CHARS_MAX)
            .full_width(),
        Field { inputmode: "url", ..Field::text("trailer", localizer.t("org-trailer")) }
            .with_hint(localizer.t("org-trailer-hint"))
            .with_max_chars(TRAILER_CHARS_MAX)
            .full_width(),
    ];
    let people = vec![
        Field::with_kind("textarea", "performers", localizer.t("org-performers"))
            .with_hint(localizer.t("org-performers-hint"))
            .with_json_kind(JsonValueKind::Lines)
            .with_max_chars(20_000)
            .full_width(),
        Field::text("host", localizer.t("org-host")).with_hint(localizer.t("org-host-hint")),
    ];
    let mut facts = vec![
        Field::number("duration_min", localizer.t("org-duration"))
            .with_hint(localizer.t("org-duration-hint")),
        Field::text("language", localizer.t("org-language"))
            .with_hint(localizer.t("org-language-hint"))
            .with_max_chars(35),
        Field::text("subtitle_languages", localizer.t("org-subtitles"))
            .with_hint(localizer.t("org-subtitles-hint"))
            .with_json_kind(JsonValueKind::List),
        Field::text("age_rating", localizer.t("org-age-rating"))
            .with_hint(localizer.t("org-age-rating-hint")),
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
        facts.push(
            Field::text("key", localizer.t("org-key"))
                .with_hint(localizer.t("org-key-hint"))
                .with_max_chars(200),
        );
    }
    vec![
        FieldGroup::new(localizer.t("org-event-about"), about),
        FieldGroup::new(localizer.t("org-event-people"), people),
        FieldGroup::new(localizer.t("org-event-facts"), facts),
    ]
}

fn field_for_pointer(pointer: &str) -> String {
    // Events are created in batches, so error pointers for a new event start with `events/0/`.
    first_pointer_segment(pointer.trim_start_matches("events/0/"))
}

fn parse_event_form(localizer: &Localizer, filled: &mut FormState) -> Option<EventDetails> {
    let FormState { fields, faulty, .. } = filled;
    let form: EventForm = form_json::fields_to_document(&field_groups(localizer, true), fields, faulty)?;
    let mut faults = FieldFaults::default();
    let facts = form.validate(None, &mut faults);
    faulty.add_faults(faults, field_for_pointer);
    facts
}
