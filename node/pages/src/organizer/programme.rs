//! `/organizer/programme`: publishes drafts in bulk, immediately or on a schedule, and lists promoted events.

use std::collections::BTreeSet;

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_formats::moments;
use marquee_http::programme::preview_path;
use marquee_http::{Problem, routes};
use marquee_ledger::EventId;
use marquee_state::catalog::Event;
use marquee_state::catalog::command::{Action, EVENTS_MAX};
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::programme::{Act, PROMOTED_MAX, PreviewKey};

use super::super::preview::publication_words;
use super::super::problems::ProblemView;
use super::super::visit::{Frame, Here, Posted, Visit, go_to, local};
use super::filled::Filled;
use super::form::{Choice, Field, Fields, FormView, Group, first_part};
use super::rights::Desk;
use super::shown::Crumb;

#[derive(Template)]
#[template(path = "organizer/programme.html")]
struct ProgrammePage {
    frame: Frame,
    trail: Vec<Crumb>,
    heading: String,
    problem: Option<ProblemView>,
    done: Option<String>,
    form: FormView,
    /// The listed drafts: selected ones first, then unscheduled ones. The list is limited to the number that
    /// one command can publish.
    drafts: Vec<DraftLine>,
    has_scheduled: bool,
    promotion_words: String,
    promoted: Vec<(EventId, String)>,
}

struct DraftLine {
    id: EventId,
    title: String,
    dates: String,
    publication: String,
    preview: String,
    is_chosen: bool,
}

/// The publication and promotion panel on the organizer's event page.
pub(super) struct EventPanel {
    pub(super) id: EventId,
    /// For a draft, its preview link and publication status.
    pub(super) draft: Option<(String, String)>,
    pub(super) is_promoted: bool,
    pub(super) promotion_words: String,
}

impl EventPanel {
    pub(super) fn new(desk: &Desk, event: &Event) -> Self {
        let (visit, catalog) = (&desk.visit, desk.visit.app.replica.catalog_copy().read());
        Self {
            id: event.id,
            draft: preview_path(event)
                .map(|path| (visit.absolute(&path), publication_words(visit, &catalog, event))),
            is_promoted: event.showcase.is_promoted,
            promotion_words: desk.say.count("promotion-words", PROMOTED_MAX as u64),
        }
    }
}

/// Shows the publishing page, with the drafts named in the query selected.
pub(super) async fn show(visit: Visit, uri: Uri) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    desk.visit.show(&page(&desk, &Filled::with(Fields::asked(&uri))))
}

/// Performs the action named by the `act` button, on this page or an event's page.
pub(super) async fn change(visit: Visit, posted: Posted<Fields>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let mut filled = Filled::sent(&posted);
    let act = read(&filled.fields, desk.say.now_ms());
    let action = act.map_err(|(field, detail)| filled.faulty.add(field, detail)).ok().map(Action::Programme);
    if desk.write(&posted, &mut filled, action, first_part).await?.is_none() {
        return desk.refuse(&filled, &page(&desk, &filled));
    }
    let here = || format!("{}?done={}", routes::ORGANIZER_PROGRAMME.path, filled.fields.get("act"));
    Ok(go_to(local(&filled.fields.some("back").unwrap_or_else(here))))
}

fn chosen(fields: &Fields) -> BTreeSet<EventId> {
    fields.all("events").iter().filter_map(|id| id.parse().ok()).collect()
}

/// Parses the requested action, or returns the invalid field and its error.
fn read(fields: &Fields, now_ms: u64) -> Result<Act, (&'static str, String)> {
    let events = chosen(fields);
    let first = *events.first().ok_or_else(|| ("events", "choose at least one event".to_owned()))?;
    Ok(match fields.get("act").as_str() {
        "publish" => Act::Publish(events),
        "unschedule" => Act::Schedule(events, None),
        "renew" => Act::RenewPreview(first, PreviewKey::random()),
        "promote" => Act::Promote(first, true),
        "demote" => Act::Promote(first, false),
        _schedule => {
            let zone =
                TimeZone::get(&fields.get("time_zone")).map_err(|error| ("time_zone", error.to_string()))?;
            let at_ms =
                moments::start(&fields.get("publish_at"), &zone).map_err(|detail| ("publish_at", detail))?;
            if at_ms <= now_ms {
                return Err(("publish_at", "must be in the future".to_owned()));
            }
            Act::Schedule(events, Some(at_ms))
        }
    })
}

fn page(desk: &Desk, filled: &Filled) -> ProgrammePage {
    let (say, frame) = (&desk.say, desk.visit.frame(Here::Organize));
    let catalog = desk.visit.app.replica.catalog_copy().read();
    let (chosen, is_all_chosen) = (chosen(&filled.fields), filled.fields.has("all"));
    let mut drafts: Vec<_> = catalog.drafts().filter(|draft| desk.is_shown(draft.stamp.owner)).collect();
    drafts.sort_by_key(|draft| (!chosen.contains(&draft.id), draft.publish_at_ms()));
    let lines = drafts.iter().take(EVENTS_MAX).map(|draft| DraftLine {
        id: draft.id,
        title: draft.facts.title.clone(),
        dates: say.count("org-dates", catalog.ahead_of(draft.id, say.now_ms()).count() as u64),
        publication: publication_words(&desk.visit, &catalog, draft),
        preview: preview_path(draft).unwrap_or_default(),
        is_chosen: is_all_chosen || chosen.contains(&draft.id),
    });
    let zones = zones(desk, &catalog, drafts.iter().map(|draft| draft.id));
    let fields = vec![
        Field::of("datetime-local", "publish_at", say.t("drafts-at")).required(),
        Field::select("time_zone", say.t("org-time-zone"), zones).required(),
    ];
    let groups = vec![Group::new(say.t("drafts-when"), fields).hint(say.t("drafts-when-hint"))];
    let promoted = catalog
        .events_and_drafts()
        .filter(|event| event.showcase.is_promoted && desk.is_shown(event.stamp.owner));
    ProgrammePage {
        frame,
        trail: vec![Crumb::desk(say)],
        heading: say.t("programme-title"),
        problem: filled.told(),
        done: match filled.fields.get("done").as_str() {
            "publish" => Some(say.t("drafts-published")),
            "schedule" => Some(say.t("drafts-scheduled")),
            _other => None,
        },
        form: FormView::new(say, routes::ORGANIZER_PROGRAMME.path.to_owned(), groups, filled),
        drafts: lines.collect(),
        has_scheduled: drafts.iter().any(|draft| draft.publish_at_ms().is_some()),
        promotion_words: say.count("promotion-words", PROMOTED_MAX as u64),
        promoted: promoted.take(EVENTS_MAX).map(|event| (event.id, event.facts.title.clone())).collect(),
    }
}

/// Returns the time zones of the organizer's venues, and UTC. The zone of the first draft with a performance
/// comes first and is preselected.
fn zones(desk: &Desk, catalog: &CatalogIndex, mut drafts: impl Iterator<Item = EventId>) -> Vec<Choice> {
    let first = drafts.find_map(|draft| catalog.venue(catalog.performances_of(draft).next()?.venue));
    let own = catalog.venues_all().filter(|venue| desk.is_shown(venue.stamp.owner));
    let zones = first.into_iter().chain(own).map(|venue| venue.facts.time_zone.as_str()).chain(["UTC"]);
    let mut seen = BTreeSet::new();
    zones.filter(|zone| seen.insert(*zone)).map(|zone| Choice::new(zone, zone.replace('_', " "))).collect()
}
