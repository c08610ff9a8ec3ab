//! `/venues/{id}`: a venue and its upcoming events.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::api::display_text::directions_url;
use marquee_http::extract::{Id, Pagination, encode_cursor};
use marquee_ledger::VenueId;
use marquee_state::accounts::FollowTarget;
use marquee_state::catalog::entity::Venue;
use marquee_state::catalog::query::{EventCursor, EventFilter};

use crate::accounts::follows::{FollowButton, load_follows};
use crate::catalog::event_card::EventCard;
use crate::catalog::home::EventListPosition;
use crate::catalog::images::ImageView;
use crate::web::visit::{NavItem, PageContext, PageLayout};

/// Events per page.
const PAGE_SIZE: usize = 24;

#[derive(Template)]
#[template(path = "venue.html")]
struct VenuePage {
    frame: PageLayout,
    kind: String,
    house: VenueSummary,
    gallery: Vec<ImageView>,
    follow: Option<FollowButton>,
    cards: Vec<EventCard>,
    next: Option<String>,
}

/// A venue with its location.
pub(crate) struct VenueSummary {
    pub(crate) href: String,
    pub(crate) name: String,
    pub(crate) place: String,
    pub(crate) picture: ImageView,
    /// Link to OpenStreetMap, which receives no visitor data unless the link is followed.
    pub(crate) map: String,
}

impl VenueSummary {
    pub(crate) fn new(venue: &Venue) -> Self {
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
            picture: ImageView::venue_backdrop(venue),
            map: directions_url(facts),
        }
    }
}

/// Shows a venue.
pub(crate) async fn show_venue(
    page_context: PageContext,
    Id(id): Id<VenueId>,
    page: Pagination,
) -> Result<Response, Problem> {
    let now_ms = page_context.app.now_ms();
    let texts = page_context.texts();
    let cursor = page
        .decode_cursor::<(u64, EventListPosition)>()?
        .map(|(from_ms, after)| EventCursor { from_ms, after: after.into() });
    let filter = EventFilter { venue: Some(id), ..EventFilter::default() };
    let followed = load_follows(&page_context).await;
    let page = {
        let catalog = page_context.app.replica.catalog_cache().read();
        let venue = catalog.venue(id).ok_or_else(|| Problem::not_found("venue"))?;
        let found = catalog.events(&filter, cursor, now_ms, PAGE_SIZE);
        let card =
            |listed| EventCard { place: String::new(), ..EventCard::new(&catalog, texts, listed, now_ms) };
        let next = found.next.map(|next| (next.from_ms, EventListPosition::from(next.after)));
        let next = next.and_then(encode_cursor);
        VenuePage {
            frame: page_context.layout(NavItem::Elsewhere),
            kind: texts.word("venue", venue.facts.kind.word()),
            house: VenueSummary::new(venue),
            gallery: ImageView::gallery(&venue.pictures),
            follow: followed
                .map(|followed| FollowButton::new(&FollowTarget::Venue(id), &venue.facts.name, &followed)),
            cards: found.items.iter().map(card).collect(),
            next: next.map(|cursor| format!("/venues/{id}?cursor={cursor}")),
        }
    };
    page_context.render(&page)
}
