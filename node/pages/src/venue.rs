//! `/venues/{id}`: a venue and its upcoming events.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::{Id, Page, cursor_of};
use marquee_http::wording::map_link;
use marquee_ledger::VenueId;
use marquee_state::accounts::Followed;
use marquee_state::catalog::entity::Venue;
use marquee_state::catalog::query::{EventCursor, EventFilter};

use super::card::Card;
use super::events::Position;
use super::figure::Figure;
use super::following::{Followable, followed};
use super::visit::{Frame, Here, Visit};

/// Events per page.
const EVENTS: usize = 24;

#[derive(Template)]
#[template(path = "venue.html")]
struct VenuePage {
    frame: Frame,
    kind: String,
    house: House,
    gallery: Vec<Figure>,
    follow: Option<Followable>,
    cards: Vec<Card>,
    next: Option<String>,
}

/// A venue with its location.
pub(super) struct House {
    pub(super) href: String,
    pub(super) name: String,
    pub(super) place: String,
    pub(super) picture: Figure,
    /// Link to OpenStreetMap, which receives no visitor data unless the link is followed.
    pub(super) map: String,
}

impl House {
    pub(super) fn new(venue: &Venue) -> Self {
        let facts = &venue.facts;
        let parts = [&facts.address, &facts.city, &facts.region, &facts.zip];
        let place = parts
            .into_iter()
            .map(String::as_str)
            .filter(|part| !part.is_empty())
            .collect::<Vec<_>>()
            .join(", ");
        Self {
            href: format!("/venues/{}", venue.id),
            name: facts.name.clone(),
            place,
            picture: Figure::of_venue(venue),
            map: map_link(facts),
        }
    }
}

/// Shows a venue.
pub(super) async fn venue(visit: Visit, Id(id): Id<VenueId>, page: Page) -> Result<Response, Problem> {
    let now_ms = visit.app.now_ms();
    let texts = visit.texts();
    let cursor = page
        .position::<(u64, Position)>()?
        .map(|(from_ms, after)| EventCursor { from_ms, after: after.into() });
    let filter = EventFilter { venue: Some(id), ..EventFilter::default() };
    let followed = followed(&visit).await;
    let page = {
        let catalog = visit.app.replica.catalog_copy().read();
        let venue = catalog.venue(id).ok_or_else(|| Problem::not_found("venue"))?;
        let found = catalog.events(&filter, cursor, now_ms, EVENTS);
        let card = |listed| Card { place: String::new(), ..Card::new(&catalog, texts, listed, now_ms) };
        let next = found.next.map(|next| (next.from_ms, Position::from(next.after)));
        let next = next.and_then(cursor_of);
        VenuePage {
            frame: visit.frame(Here::Elsewhere),
            kind: texts.word("venue", venue.facts.kind.word()),
            house: House::new(venue),
            gallery: Figure::gallery(&venue.pictures),
            follow: followed
                .map(|followed| Followable::new(&Followed::Venue(id), &venue.facts.name, &followed)),
            cards: found.items.iter().map(card).collect(),
            next: next.map(|cursor| format!("/venues/{id}?cursor={cursor}")),
        }
    };
    visit.show(&page)
}
