//! `/venues/{id}` and `/s/{slug}/timetable`: a venue, its timetable and the events of other days.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_ledger::VenueId;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_state::accounts::FollowTarget;
use marquee_state::catalog::entity::Venue;
use marquee_state::catalog::query::{EventCursor, EventFilter, ListedEvent};
use marquee_views::catalog::display_text::directions_url;
use marquee_views::checkout::links::card_shop_path;
use serde::Deserialize;

use crate::accounts::follows::{FollowButton, load_follows};
use crate::catalog::event_card::EventCard;
use crate::catalog::home::EventListPosition;
use crate::catalog::images::ImageView;
use crate::catalog::timetable::{Timetable, TimetableScope};
use crate::packages::overview::PackageCard;
use crate::site::formatting::type_label;
use crate::site::page_context::{NavItem, PageContext, PageLayout, redirect_to};

/// Events per page.
const PAGE_SIZE: usize = 24;

#[derive(Template)]
#[template(path = "catalog/venue.html")]
struct VenuePage {
    frame: PageLayout,
    kind: String,
    house: VenueSummary,
    /// All of a storefront's venues. Empty in the marketplace.
    venues: Vec<VenueSummary>,
    gallery: Vec<ImageView>,
    follow: Option<FollowButton>,
    card_shop: Option<String>,
    timetable: Timetable,
    /// The events that the timetable does not show.
    cards: Vec<EventCard>,
    packages: Vec<PackageCard>,
    next: Option<String>,
}

/// A venue with its location.
pub(crate) struct VenueSummary {
    pub(crate) href: String,
    pub(crate) name: String,
    pub(crate) place: String,
    pub(crate) image: ImageView,
    /// Link to OpenStreetMap, which receives no visitor data unless the link is followed.
    pub(crate) map: String,
}

impl VenueSummary {
    pub(crate) fn new(shop: &Shop, venue: &Venue) -> Self {
        let facts = &venue.facts;
        let parts = [&facts.address, &facts.city, &facts.region, &facts.zip];
        let place = parts
            .into_iter()
            .map(String::as_str)
            .filter(|part| !part.is_empty())
            .collect::<Vec<_>>()
            .join(", ");
        Self {
            href: shop.venue_path(venue.id),
            name: facts.name.clone(),
            place,
            image: ImageView::venue_backdrop(venue),
            map: directions_url(facts),
        }
    }
}

#[derive(Deserialize)]
pub(crate) struct VenuePageQuery {
    day: Option<String>,
    /// The id of the venue whose timetable a storefront shows.
    at: Option<String>,
}

/// Shows a storefront's timetable at the requested venue, or else at its first one.
pub(crate) async fn show_timetable(
    page_context: PageContext,
    shop: Shop,
    Query(query): Query<VenuePageQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let venues = storefront_venues(&page_context, &shop);
    let requested: Option<VenueId> = query.at.as_deref().and_then(|id| id.parse().ok());
    let Some(id) = requested.filter(|id| venues.contains(id)).or(venues.first().copied()) else {
        return Ok(redirect_to(&shop.path("/")));
    };
    show_venue(page_context, shop, Id(id), Query(query), page).await
}

pub(super) fn storefront_venues(page_context: &PageContext, shop: &Shop) -> Vec<VenueId> {
    let Some(seller) = shop.seller() else { return Vec::new() };
    page_context.app.replica.catalog_cache().read().storefront_venues(seller, page_context.app.now_ms())
}

/// Shows a venue. A day without performances redirects, so that only the days of the program are rendered and cached.
pub(crate) async fn show_venue(
    page_context: PageContext,
    shop: Shop,
    Id(id): Id<VenueId>,
    Query(VenuePageQuery { day, .. }): Query<VenuePageQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let venues = storefront_venues(&page_context, &shop);
    if shop.seller().is_some() && !venues.contains(&id) {
        return Err(Problem::not_found("venue"));
    }
    let now_ms = page_context.app.now_ms();
    let texts = page_context.texts();
    let cursor = page
        .decode_cursor::<(u64, EventListPosition)>()?
        .map(|(from_ms, after)| EventCursor { from_ms, after: after.into() });
    let filter = EventFilter { venue: Some(id), ..EventFilter::default() };
    let followed = load_follows(&page_context).await;
    let packages = PackageCard::list(&page_context, &shop, &[id], None).await;
    let path = shop.venue_path(id);
    let requested = day.as_deref().and_then(|day| day.parse().ok());
    let scope = TimetableScope { venue: id, shop: &shop, now_ms };
    let timetable = Timetable::build(&page_context, &scope, requested);
    if day.is_some() && day != timetable.day.map(|shown| shown.to_string()) {
        return Ok(redirect_to(&timetable.day.map_or(path, |shown| scope.href(&format!("day={shown}")))));
    }
    let day_query = day.map(|day| format!("&day={day}")).unwrap_or_default();
    let page = {
        let catalog = page_context.app.replica.catalog_cache().read();
        let venue = catalog.venue(id).ok_or_else(|| Problem::not_found("venue"))?;
        let found =
            catalog.events_of(shop.seller(), &filter, cursor, now_ms, PAGE_SIZE + timetable.events.len());
        let card = |listed: &ListedEvent| EventCard {
            href: format!("{}?at={id}", shop.event_path(&catalog, &listed.event)),
            place: String::new(),
            // The usual note counts the performances at all venues.
            note: String::new(),
            ..EventCard::new(&page_context.app, &catalog, texts, listed, now_ms)
        };
        let next = found.next.map(|next| (next.from_ms, EventListPosition::from(next.after)));
        let next = next.and_then(encode_cursor);
        let sells_cards = shop.seller().is_none_or(|seller| seller.owner() == venue.stamp.owner)
            && catalog.card_products(id).any(|(_id, product)| product.is_on_sale);
        VenuePage {
            frame: page_context.shop_layout(NavItem::Elsewhere, &shop, &path),
            kind: type_label(texts, "venue", venue.facts.kind.word()),
            house: VenueSummary::new(&shop, venue),
            venues: venues
                .iter()
                .filter_map(|id| Some(VenueSummary::new(&shop, catalog.venue(*id)?)))
                .collect(),
            gallery: ImageView::gallery(&venue.images),
            follow: followed
                .map(|followed| FollowButton::new(&FollowTarget::Venue(id), &venue.facts.name, &followed)),
            cards: found
                .items
                .iter()
                .filter(|listed| timetable.events.iter().all(|shown| shown.id != listed.event.id))
                .map(card)
                .collect(),
            card_shop: sells_cards.then(|| card_shop_path(id)),
            timetable,
            packages,
            next: next.map(|cursor| scope.href(&format!("cursor={cursor}{day_query}"))),
        }
    };
    page_context.render(&page)
}
