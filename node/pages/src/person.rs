//! `/people/{name}`: a performer and their events. A performer is identified only by name.

use std::sync::Arc;

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::search::person_path;
use marquee_search::fold::fold;
use marquee_state::accounts::Followed;
use marquee_state::catalog::entity::Event;

use super::card::Card;
use super::figure::Figure;
use super::following::{Followable, followed};
use super::visit::{Frame, Here, Visit};

/// Number of a performer's latest events scanned, and number shown.
const LOOKED_AT_MAX: usize = 500;
const EVENTS: usize = 60;

#[derive(Template)]
#[template(path = "person.html")]
struct PersonPage {
    frame: Frame,
    person: Person,
    backdrop: Figure,
    follow: Option<Followable>,
    cards: Vec<Card>,
}

/// View model of the `face` macro.
pub(super) struct Person {
    pub(super) name: String,
    pub(super) href: String,
    pub(super) portrait: Option<Figure>,
    /// Shown if there is no portrait.
    pub(super) initials: String,
}

impl Person {
    pub(super) fn new(name: &str, portrait: Option<Figure>) -> Self {
        let mut letters = name.split_whitespace().filter_map(|word| word.chars().next());
        let initials = [letters.next(), letters.next_back()].into_iter().flatten().collect();
        Self { name: name.to_owned(), href: person_path(name), portrait, initials }
    }
}

/// Finds a performer's portrait among `events`, which are ordered newest first. Only the organizer who first
/// listed the performer can supply it.
pub(super) fn portrait(events: &[&Arc<Event>], name: &str) -> Option<Figure> {
    let first = events.last()?.stamp.owner;
    events.iter().filter(|event| event.stamp.owner == first).find_map(|event| Figure::portrait(event, name))
}

/// Shows a performer's events, ordered by next performance. Events without one come last.
pub(super) async fn person(visit: Visit, Path(asked): Path<String>) -> Result<Response, Problem> {
    let (now_ms, texts, frame) = (visit.app.now_ms(), visit.texts(), visit.frame(Here::Elsewhere));
    let followed = followed(&visit).await;
    let page = {
        let catalog = visit.app.replica.catalog_copy().read();
        let mut events: Vec<_> = catalog.featuring(&asked).take(LOOKED_AT_MAX).collect();
        // Take the name's spelling from the earliest event, so that later events cannot change it.
        let mut names = events.iter().rev().flat_map(|event| &event.facts.performers);
        let name =
            names.find(|name| fold(name) == fold(&asked)).ok_or_else(|| Problem::not_found("performer"))?;
        let person = Person::new(name, portrait(&events, name));
        events.sort_by_cached_key(|event| {
            catalog.next_of(event.id, now_ms).map_or(u64::MAX, |next| next.schedule.starts_at_ms)
        });
        let what = person.name.parse().ok().map(Followed::Performer);
        PersonPage {
            frame,
            backdrop: Figure::backdrop(events[0]),
            follow: what
                .zip(followed)
                .map(|(what, followed)| Followable::new(&what, &person.name, &followed)),
            cards: events.iter().take(EVENTS).map(|event| Card::of(&catalog, texts, event, now_ms)).collect(),
            person,
        }
    };
    visit.show(&page)
}
