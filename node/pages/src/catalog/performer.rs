//! `/people/{name}`: a performer and their events. A performer is identified only by name.

use std::sync::Arc;

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::search::performer_path;
use marquee_search::fold::fold;
use marquee_state::accounts::FollowTarget;
use marquee_state::catalog::entity::Event;

use crate::accounts::follows::{FollowButton, load_follows};
use crate::catalog::event_card::EventCard;
use crate::catalog::images::ImageView;
use crate::web::visit::{NavItem, PageContext, PageLayout};

/// Number of a performer's latest events scanned, and number shown.
const EVENT_SCAN_LIMIT: usize = 500;
const EVENTS_SHOWN_MAX: usize = 60;

#[derive(Template)]
#[template(path = "person.html")]
struct PerformerPage {
    frame: PageLayout,
    person: PerformerView,
    backdrop: ImageView,
    follow: Option<FollowButton>,
    cards: Vec<EventCard>,
}

/// View model of the `face` macro.
pub(crate) struct PerformerView {
    pub(crate) name: String,
    pub(crate) href: String,
    pub(crate) portrait: Option<ImageView>,
    /// Shown if there is no portrait.
    pub(crate) initials: String,
}

impl PerformerView {
    pub(crate) fn new(name: &str, portrait: Option<ImageView>) -> Self {
        let mut letters = name.split_whitespace().filter_map(|word| word.chars().next());
        let initials = [letters.next(), letters.next_back()].into_iter().flatten().collect();
        Self { name: name.to_owned(), href: performer_path(name), portrait, initials }
    }
}

/// Finds a performer's portrait among `events`, which are ordered newest first. Only the organizer who first
/// listed the performer can supply it.
pub(crate) fn find_portrait(events: &[&Arc<Event>], name: &str) -> Option<ImageView> {
    let first = events.last()?.stamp.owner;
    events
        .iter()
        .filter(|event| event.stamp.owner == first)
        .find_map(|event| ImageView::portrait(event, name))
}

/// Shows a performer's events, ordered by next performance. Events without one come last.
pub(crate) async fn show_performer(
    page_context: PageContext,
    Path(asked): Path<String>,
) -> Result<Response, Problem> {
    let (now_ms, texts, frame) =
        (page_context.app.now_ms(), page_context.texts(), page_context.layout(NavItem::Elsewhere));
    let followed = load_follows(&page_context).await;
    let page = {
        let catalog = page_context.app.replica.catalog_cache().read();
        let mut events: Vec<_> = catalog.events_by_performer(&asked).take(EVENT_SCAN_LIMIT).collect();
        // Take the name's spelling from the earliest event, so that later events cannot change it.
        let mut names = events.iter().rev().flat_map(|event| &event.facts.performers);
        let name =
            names.find(|name| fold(name) == fold(&asked)).ok_or_else(|| Problem::not_found("performer"))?;
        let person = PerformerView::new(name, find_portrait(&events, name));
        events.sort_by_cached_key(|event| {
            catalog.next_performance(event.id, now_ms).map_or(u64::MAX, |next| next.schedule.starts_at_ms)
        });
        let what = person.name.parse().ok().map(FollowTarget::Performer);
        PerformerPage {
            frame,
            backdrop: ImageView::backdrop(events[0]),
            follow: what
                .zip(followed)
                .map(|(what, followed)| FollowButton::new(&what, &person.name, &followed)),
            cards: events
                .iter()
                .take(EVENTS_SHOWN_MAX)
                .map(|event| EventCard::from_event(&catalog, texts, event, now_ms))
                .collect(),
            person,
        }
    };
    page_context.render(&page)
}
