//! `/organizer/events/new` and `/organizer/events/{id}/edit`: create, edit and delete events.

use askama::Template;
use axum::response::Response;
use marquee_formats::forms::EventForm;
use marquee_http::extract::Id;
use marquee_http::{Problem, kinds, routes};
use marquee_ledger::{EventId, PerformanceId};
use marquee_state::catalog::EventKind;
use marquee_state::catalog::checks::{DESCRIPTION_CHARS_MAX, Faults, TRAILER_CHARS_MAX};
use marquee_state::catalog::command::{Action, Created};
use marquee_state::catalog::entity::{Event, EventFacts};

use super::super::problems::ProblemView;
use super::super::visit::{Frame, Here, NoFields, Posted, Visit, go_to};
use super::document::{self, Holds};
use super::filled::Filled;
use super::form::{Choice, Field, Fields, FormView, Group, first_part};
use super::many::carry_out;
use super::rights::Desk;
use super::say::Say;
use super::shown::Crumb;

/// Maximum number of performances deleted along with their event.
const REMOVED_MAX: usize = 5_000;

#[derive(Template)]
#[template(path = "organizer/event_form.html")]
struct EventFormPage {
    frame: Frame,
    trail: Vec<Crumb>,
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
pub(super) async fn blank(visit: Visit) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let filled = Filled::with(Fields::of([("kind", "concert")]));
    desk.visit.show(&new_page(&desk, &filled))
}

/// Creates an event, or a draft if the form was posted to the drafts route.
pub(super) async fn create(visit: Visit, posted: Posted<Fields>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let mut filled = Filled::sent(&posted);
    let key = filled.fields.some("key");
    let as_draft = desk.visit.is_below(routes::ORGANIZER_DRAFTS_POST.path);
    let action =
        read(&desk.say, &mut filled).map(|facts| Action::create_events(vec![(key, facts)], as_draft));
    match desk.create(&posted, &mut filled, action, field_of, Created::event).await? {
        Some(id) => Ok(go_to(&format!("/organizer/events/{id}"))),
        None => desk.refuse(&filled, &new_page(&desk, &filled)),
    }
}

fn new_page(desk: &Desk, filled: &Filled) -> EventFormPage {
    let say = &desk.say;
    let form = FormView::new(say, "/organizer/events/new".to_owned(), groups(say, true), filled);
    EventFormPage {
        frame: desk.visit.frame(Here::Organize),
        trail: vec![Crumb::desk(say)],
        heading: say.t("org-event-new"),
        problem: filled.told(),
        form: form.submit(say.t("org-event-make")).back("/organizer"),
        is_draft: desk.visit.is_below(routes::ORGANIZER_DRAFTS_POST.path),
        deletion: None,
    }
}

/// Shows the form for editing an event.
pub(super) async fn edit(visit: Visit, Id(id): Id<EventId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let event = desk.event(id)?;
    desk.visit.show(&edit_page(&desk, &event, &Filled::with(written(&desk.say, &event))))
}

/// Updates an event.
pub(super) async fn save(
    visit: Visit,
    Id(id): Id<EventId>,
    posted: Posted<Fields>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let event = desk.event(id)?;
    let mut filled = Filled::sent(&posted);
    let version = filled.version();
    let action = read(&desk.say, &mut filled).map(|facts| Action::UpdateEvent { event: id, version, facts });
    match desk.write(&posted, &mut filled, action, field_of).await? {
        Some(_written) => Ok(go_to(&format!("/organizer/events/{id}"))),
        None => {
            filled.catch_up(written(&desk.say, &event));
            desk.refuse(&filled, &edit_page(&desk, &event, &filled))
        }
    }
}

/// Deletes an event and all its performances, provided they never had an order.
pub(super) async fn delete(
    visit: Visit,
    Id(id): Id<EventId>,
    posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let event = desk.event(id)?;
    let removed = async {
        for performance in removable(&desk, id)?.chunks(500) {
            let actions = performance
                .iter()
                .map(|performance| Action::DeletePerformance { performance: *performance, version: None });
            if let (_done, Some(problem)) = carry_out(&desk.writer, None, actions.collect()).await {
                return Err(problem);
            }
        }
        desk.writer.write(posted.key(), Action::DeleteEvent { event: id, version: None }).await?;
        Ok::<(), Problem>(())
    };
    let mut filled = Filled::with(written(&desk.say, &event));
    match filled.settle(removed.await, field_of)? {
        Some(()) => Ok(go_to("/organizer")),
        None => desk.refuse(&filled, &edit_page(&desk, &event, &filled)),
    }
}

/// Returns the event's performances after checking that all can be deleted, so that a failure does not leave
/// the event half deleted.
fn removable(desk: &Desk, event: EventId) -> Result<Vec<PerformanceId>, Problem> {
    let all: Vec<PerformanceId> = {
        let catalog = desk.visit.app.replica.catalog_copy().read();
        catalog.performances_of(event).map(|performance| performance.id).collect()
    };
    if all.len() > REMOVED_MAX {
        return Err(Problem::new(kinds::HAS_PERFORMANCES));
    }
    for performance in &all {
        // If this node has no replica of the performance, the node that owns it checks for orders on
        // deletion.
        let sold = desk.visit.app.selling.sold(*performance)?;
        if sold.is_some_and(|sold| sold.has_orders) {
            return Err(Problem::new(kinds::HAS_ORDERS));
        }
    }
    Ok(all)
}

fn edit_page(desk: &Desk, event: &Event, filled: &Filled) -> EventFormPage {
    let say = &desk.say;
    let here = format!("/organizer/events/{}", event.id);
    let dates = desk.visit.app.replica.catalog_copy().read().performances_of(event.id).count();
    let form = FormView::new(say, format!("{here}/edit"), groups(say, false), filled);
    EventFormPage {
        frame: desk.visit.frame(Here::Organize),
        trail: vec![Crumb::desk(say), Crumb::new(here.clone(), event.facts.title.clone())],
        heading: say.t("org-event-edit"),
        problem: filled.told(),
        form: form.hide("version", filled.fields.get("version")).back(here.clone()),
        is_draft: false,
        deletion: Some((format!("{here}/deletion"), say.count("org-event-delete-words", dates as u64))),
    }
}

fn written(say: &Say, event: &Event) -> Fields {
    let mut fields = document::written(&groups(say, false), &EventForm::of(event));
    fields.push("version", event.stamp.version.to_string());
    fields
}

fn groups(say: &Say, is_new: bool) -> Vec<Group> {
    let kinds = EventKind::ALL.iter().map(|kind| Choice::new(kind.word(), say.kind(*kind)));
    let about = vec![
        Field::text("title", say.t("org-event-title")).required().wide(),
        Field::select("kind", say.t("org-kind"), kinds.collect()).required(),
        Field::text("genres", say.t("org-genres")).hint(say.t("org-genres-hint")).holds(Holds::List),
        Field::of("textarea", "description", say.t("org-description")).chars(DESCRIPTION_CHARS_MAX).wide(),
        Field { inputmode: "url", ..Field::text("trailer", say.t("org-trailer")) }
            .hint(say.t("org-trailer-hint"))
            .chars(TRAILER_CHARS_MAX)
            .wide(),
    ];
    let people = vec![
        Field::of("textarea", "performers", say.t("org-performers"))
            .hint(say.t("org-performers-hint"))
            .holds(Holds::Lines)
            .chars(20_000)
            .wide(),
        Field::text("host", say.t("org-host")).hint(say.t("org-host-hint")),
    ];
    let mut facts = vec![
        Field::number("duration_min", say.t("org-duration")).hint(say.t("org-duration-hint")),
        Field::text("language", say.t("org-language")).hint(say.t("org-language-hint")).chars(35),
        Field::text("subtitle_languages", say.t("org-subtitles"))
            .hint(say.t("org-subtitles-hint"))
            .holds(Holds::List),
        Field::text("age_rating", say.t("org-age-rating")).hint(say.t("org-age-rating-hint")),
        Field::number("reminder_hours", say.t("org-reminder")).hint(say.t("org-reminder-hint")),
    ];
    if is_new {
        facts.push(Field::text("key", say.t("org-key")).hint(say.t("org-key-hint")).chars(200));
    }
    vec![
        Group::new(say.t("org-event-about"), about),
        Group::new(say.t("org-event-people"), people),
        Group::new(say.t("org-event-facts"), facts),
    ]
}

fn field_of(pointer: &str) -> String {
    // Events are created in batches, so error pointers for a new event start with `events/0/`.
    first_part(pointer.trim_start_matches("events/0/"))
}

fn read(say: &Say, filled: &mut Filled) -> Option<EventFacts> {
    let Filled { fields, faulty, .. } = filled;
    let form: EventForm = document::read(&groups(say, true), fields, faulty)?;
    let mut faults = Faults::default();
    let facts = form.facts(None, &mut faults);
    faulty.take(faults, field_of);
    facts
}
