//! `/people/{name}`: a performer and their events. A performer is identified only by name.

use std::sync::Arc;

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_http::extract::{Pagination, encode_cursor};
use marquee_search::fold::fold;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_state::accounts::FollowTarget;
use marquee_state::catalog::cache::{CatalogIndex, EventScope};
use marquee_state::catalog::entity::Event;
use marquee_views::search::body::{performer_path, search_path};

use crate::accounts::follows::{FollowButton, load_follows};
use crate::catalog::event_card::EventCard;
use crate::catalog::images::ImageView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, redirect_to};

const PAGE_SIZE: usize = 60;

#[derive(Template)]
#[template(path = "catalog/person.html")]
struct PerformerPage {
    frame: PageLayout,
    person: PerformerView,
    backdrop: ImageView,
    follow: Option<FollowButton>,
    cards: Vec<EventCard>,
    next: Option<String>,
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
    pub(crate) fn new(shop: &Shop, name: &str, portrait: Option<ImageView>) -> Self {
        let mut letters = name.split_whitespace().filter_map(|word| word.chars().next());
        let initials = [letters.next(), letters.next_back()].into_iter().flatten().collect();
        // A performer's page lists the events of all sellers.
        let href = if shop.seller().is_some() { shop.path(&search_path(name)) } else { performer_path(name) };
        Self { name: name.to_owned(), href, portrait, initials }
    }
}

/// Returns the oldest listed event of a performer.
fn first_event<'c>(catalog: &'c CatalogIndex, name: &str) -> Option<&'c Arc<Event>> {
    catalog.events_in(EventScope::performer(name), None).find_map(|event| catalog.listed_event(event.id))
}

/// Finds a performer's newest portrait. Only the organizer who first listed the performer can supply it.
pub(crate) fn find_portrait(catalog: &CatalogIndex, name: &str) -> Option<ImageView> {
    let first = first_event(catalog, name)?.stamp.owner;
    catalog
        .events_in(EventScope::portrait(name), None)
        .rev()
        .filter_map(|event| catalog.listed_event(event.id))
        .filter(|event| event.stamp.owner == first)
        .find_map(|event| ImageView::portrait(event, name))
}

/// Shows a performer's events, ordered by next performance. Events without one come last.
pub(crate) async fn show_performer(
    page_context: PageContext,
    shop: Shop,
    Path(requested_name): Path<String>,
    pagination: Pagination,
) -> Result<Response, Problem> {
    if shop.seller().is_some() {
        return Ok(redirect_to(&shop.path(&search_path(&requested_name))));
    }
    let skip = pagination.decode_cursor::<usize>()?.unwrap_or(0);
    let now_ms = page_context.app.now_ms();
    let texts = page_context.texts();
    let frame = page_context.layout(NavItem::Elsewhere);
    let followed = load_follows(&page_context).await;
    let page = {
        let catalog = page_context.app.replica.catalog_cache().read();
        let not_found = || Problem::not_found("performer");
        // Take the name's spelling from the earliest event, so that later events cannot change it.
        let first = first_event(&catalog, &requested_name).ok_or_else(not_found)?;
        let name = first
            .facts
            .performers
            .iter()
            .find(|name| fold(name) == fold(&requested_name))
            .ok_or_else(not_found)?;
        let person = PerformerView::new(&shop, name, find_portrait(&catalog, name));
        let events: Vec<_> = catalog
            .events_by_next_performance(EventScope::performer(&requested_name), now_ms)
            .filter_map(|event| catalog.listed_event(event.id))
            .skip(skip)
            .take(PAGE_SIZE + 1)
            .collect();
        let next = events.get(PAGE_SIZE).and_then(|_more| encode_cursor(skip + PAGE_SIZE));
        let what = person.name.parse().ok().map(FollowTarget::Performer);
        PerformerPage {
            frame,
            backdrop: ImageView::backdrop(events.first().copied().unwrap_or(first)),
            follow: what
                .zip(followed)
                .map(|(what, followed)| FollowButton::new(&what, &person.name, &followed)),
            cards: events
                .iter()
                .take(PAGE_SIZE)
                .map(|event| EventCard::from_event(&page_context.app, &catalog, texts, event, now_ms))
                .collect(),
            next: next.map(|cursor| format!("{}?cursor={cursor}", person.href)),
            person,
        }
    };
    page_context.render(&page)
}
