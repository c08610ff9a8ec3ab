//! `/organizer/programme`: publishes drafts in bulk, immediately or on a schedule, and lists promoted events.

use std::collections::BTreeSet;

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_formats::datetime;
use marquee_http::routes;
use marquee_ledger::{EventId, OrganizationId};
use marquee_services::catalog::publishing::change_publication;
use marquee_services::problem::Problem;
use marquee_state::catalog::Event;
use marquee_state::catalog::cache::{CatalogIndex, EventScope};
use marquee_state::catalog::command::EVENT_BATCH_MAX;
use marquee_state::catalog::publication::{PROMOTED_EVENTS_MAX, PreviewKey, PublicationAction};
use marquee_views::catalog::preview::preview_path;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::catalog::preview::describe_publication;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to, safe_redirect_path};

#[derive(Template)]
#[template(path = "catalog/staff/schedule.html")]
struct PublishingPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    done: Option<String>,
    form: FormView,
    /// The listed drafts: selected ones first, then unscheduled ones. A page is limited to the number that
    /// one command can publish.
    drafts: Vec<DraftRow>,
    /// The number of drafts on earlier pages.
    skip: usize,
    next_skip: Option<usize>,
    has_scheduled: bool,
    promotion_words: String,
    promoted: Vec<(EventId, String)>,
}

struct DraftRow {
    id: EventId,
    title: String,
    dates: String,
    publication: String,
    preview: String,
    is_chosen: bool,
}

/// The publication and promotion panel on the organizer's event page.
pub(super) struct PublicationPanel {
    pub(crate) id: EventId,
    /// For a draft, its preview link and publication status.
    pub(crate) draft: Option<(String, String)>,
    pub(super) is_promoted: bool,
    pub(super) is_taken_down: bool,
    pub(super) may_take_down: bool,
    pub(super) promotion_words: String,
}

impl PublicationPanel {
    pub(crate) fn new(organizer: &OrganizerContext, event: &Event) -> Self {
        let page_context = &organizer.page_context;
        let catalog = organizer.app.replica.catalog_cache().read();
        Self {
            id: event.id,
            draft: preview_path(event).map(|path| {
                (page_context.absolute_url(&path), describe_publication(page_context, &catalog, event))
            }),
            is_promoted: event.showcase.is_promoted,
            is_taken_down: catalog
                .organizations()
                .supplement(OrganizationId::from_owner(event.stamp.owner))
                .taken_down
                .contains(&event.id),
            may_take_down: organizer.is_operator(),
            promotion_words: organizer.localizer.count("promotion-words", PROMOTED_EVENTS_MAX as u64),
        }
    }
}

/// Shows the publishing page, with the drafts named in the query selected.
pub(crate) async fn show_drafts(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    organizer.render(&build_page(&organizer, &FormState::from_fields(FormValues::from_query(&uri))))
}

/// Performs the action named by the `act` button, on this page or an event's page.
pub(crate) async fn submit_publishing_action(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut form_state = FormState::from_submission(&posted);
    let context = organizer.context();
    let key = posted.idempotency_key();
    let result = match parse_action(&form_state.fields) {
        Ok(action) => change_publication(&context, key, organizer.grant.organization, action).await,
        Err((field, detail)) => Err(Problem::invalid(&format!("/{field}"), &detail)),
    };
    let field_of =
        |pointer: &str| first_pointer_segment(if pointer == "at" { "publish_at" } else { pointer });
    if form_state.record_result(result, field_of)?.is_none() {
        return organizer.show_rejected_form(&form_state, &build_page(&organizer, &form_state));
    }
    let here = || format!("{}?done={}", routes::ORGANIZER_SCHEDULE.path, form_state.fields.get("act"));
    Ok(redirect_to(safe_redirect_path(&form_state.fields.get_non_empty("back").unwrap_or_else(here))))
}

fn selected_events(fields: &FormValues) -> BTreeSet<EventId> {
    fields.get_all("events").iter().filter_map(|id| id.parse().ok()).collect()
}

/// Parses the requested action, or returns the invalid field and its error.
fn parse_action(fields: &FormValues) -> Result<PublicationAction, (&'static str, String)> {
    let events = selected_events(fields);
    let first = *events.first().ok_or_else(|| ("events", "choose at least one event".to_owned()))?;
    Ok(match fields.get("act").as_str() {
        "publish" => PublicationAction::Publish(events),
        "unschedule" => PublicationAction::Schedule(events, None),
        "renew" => PublicationAction::RenewPreview(first, PreviewKey::random()),
        "promote" => PublicationAction::Promote(first, true),
        "demote" => PublicationAction::Promote(first, false),
        _schedule => {
            let zone =
                TimeZone::get(&fields.get("time_zone")).map_err(|error| ("time_zone", error.to_string()))?;
            let at_ms = datetime::parse_start_time_ms(&fields.get("publish_at"), &zone)
                .map_err(|detail| ("publish_at", detail))?;
            PublicationAction::Schedule(events, Some(at_ms))
        }
    })
}

fn build_page(organizer: &OrganizerContext, form_state: &FormState) -> PublishingPage {
    let localizer = &organizer.localizer;
    let frame = organizer.layout(NavItem::Organize);
    let catalog = organizer.app.replica.catalog_cache().read();
    let chosen = selected_events(&form_state.fields);
    let is_all_chosen = form_state.fields.contains("all");
    let mut drafts: Vec<_> =
        catalog.drafts().filter(|draft| organizer.can_access(draft.stamp.owner)).collect();
    drafts.sort_by_key(|draft| (!chosen.contains(&draft.id), draft.publish_at_ms()));
    let skip =
        form_state.fields.get("skip").parse::<usize>().ok().filter(|skip| *skip < drafts.len()).unwrap_or(0);
    let lines = drafts.iter().skip(skip).take(EVENT_BATCH_MAX).map(|draft| DraftRow {
        id: draft.id,
        title: draft.facts.title.clone(),
        dates: localizer.count("org-dates", catalog.upcoming_count(draft.id, localizer.now_ms()) as u64),
        publication: describe_publication(&organizer.page_context, &catalog, draft),
        preview: preview_path(draft).unwrap_or_default(),
        is_chosen: is_all_chosen || chosen.contains(&draft.id),
    });
    let zones = time_zone_options(organizer, &catalog, drafts.iter().map(|draft| draft.id));
    let fields = vec![
        Field::with_kind("datetime-local", "publish_at", localizer.t("drafts-at")).required(),
        Field::select("time_zone", localizer.t("org-time-zone"), zones).required(),
    ];
    let groups =
        vec![FieldGroup::new(localizer.t("drafts-when"), fields).with_hint(localizer.t("drafts-when-hint"))];
    let promoted =
        catalog.events_in(EventScope::Promoted, None).filter(|event| organizer.can_access(event.stamp.owner));
    PublishingPage {
        frame,
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("programme-title"),
        problem: form_state.problem_view(),
        done: match form_state.fields.get("done").as_str() {
            "publish" => Some(localizer.t("drafts-published")),
            "schedule" => Some(localizer.t("drafts-scheduled")),
            _other => None,
        },
        form: FormView::new(localizer, routes::ORGANIZER_SCHEDULE.path.to_owned(), groups, form_state),
        drafts: lines.collect(),
        skip,
        next_skip: Some(skip + EVENT_BATCH_MAX).filter(|next| *next < drafts.len()),
        has_scheduled: drafts.iter().any(|draft| draft.publish_at_ms().is_some()),
        promotion_words: localizer.count("promotion-words", PROMOTED_EVENTS_MAX as u64),
        promoted: promoted.map(|event| (event.id, event.facts.title.clone())).collect(),
    }
}

/// Returns the time zones of the organizer's venues, and UTC. The zone of the first draft with a performance
/// comes first and is preselected.
fn time_zone_options(
    organizer: &OrganizerContext,
    catalog: &CatalogIndex,
    mut drafts: impl Iterator<Item = EventId>,
) -> Vec<FieldOption> {
    let first = drafts.find_map(|draft| catalog.venue(catalog.performances_of(draft).next()?.venue));
    let own = organizer.grant.venues(catalog);
    let zones = first.into_iter().chain(own).map(|venue| venue.facts.time_zone.as_str()).chain(["UTC"]);
    let mut seen = BTreeSet::new();
    zones
        .filter(|zone| seen.insert(*zone))
        .map(|zone| FieldOption::new(zone, zone.replace('_', " ")))
        .collect()
}
