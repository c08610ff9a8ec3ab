//! `/events/{id}`: an event with its images, showtimes, performers, venues and reviews.

pub(super) mod about;
mod showtimes;

use askama::Template;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_cluster::replica::Failure;
use marquee_http::Problem;
use marquee_http::extract::{Id, Page, Query, Storefront};
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_state::accounts::Followed;
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::partition::Partition;
use marquee_state::reviews::Review;
use marquee_texts::Texts;
use serde::Deserialize;

use self::about::{Fact, Passage};
use self::showtimes::{Dates, Showtimes};
use super::figure::Figure;
use super::following::{Followable, followed};
use super::lists::Listing;
use super::outlets::structured;
use super::person::Person;
use super::reviewing::{self, Reviewing};
use super::venue::House;
use super::visit::{Frame, Here, Visit};

/// Maximum number of reviews shown.
const REVIEWS: usize = 10;
/// Maximum number of performances in the structured data for search engines.
const STRUCTURED_DATES: usize = 60;
/// Maximum number of venues shown with directions.
const HOUSES: usize = 3;

#[derive(Template)]
#[template(path = "event.html")]
pub(super) struct EventPage {
    frame: Frame,
    id: EventId,
    kind: String,
    title: String,
    poster: Figure,
    backdrop: Figure,
    gallery: Vec<Figure>,
    /// Age rating, running time and genres, shown below the title.
    brief: Vec<String>,
    trailer: String,
    cast: Vec<Person>,
    description: Vec<Passage>,
    /// Short description for search results and link previews.
    summary: String,
    facts: Vec<Fact>,
    showtimes: Showtimes,
    /// The secret key of a draft preview, added to links so that they stay in the preview. Empty for a
    /// published event.
    preview_key: String,
    houses: Vec<House>,
    address: String,
    /// Image for link previews, if one was uploaded.
    shared_picture: Option<String>,
    structured: String,
    rating: Option<Rating>,
    reviews: Vec<ReviewView>,
    reviewing: Reviewing,
    follow: Option<Followable>,
    /// The page where visitors can ask to be notified when tickets are available.
    remind: Option<String>,
    listing: Option<Listing>,
}

/// Selects which performances of an event the page shows.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Excerpt {
    pub(super) after: Option<(u64, PerformanceId)>,
    pub(super) venue: Option<VenueId>,
    /// The performance whose day is initially selected.
    pub(super) date: Option<PerformanceId>,
}

#[derive(Deserialize)]
pub(super) struct At {
    /// A venue id.
    #[serde(default)]
    at: String,
    /// A performance id.
    #[serde(default)]
    date: String,
}

/// The aggregate rating of an event.
struct Rating {
    /// For example `4.3`.
    mean: String,
    /// For example `from 1 review` or `from 1,204 reviews`.
    count: String,
    /// Mean rating in tenths of a star: 0 to 50.
    tenths: u64,
}

struct ReviewView {
    author: String,
    stars: u8,
    date: String,
    text: String,
    answer: Option<String>,
}

/// Shows an event and its performances.
pub(super) async fn event(
    visit: Visit,
    front: Storefront,
    Id(id): Id<EventId>,
    Query(At { at, date }): Query<At>,
    page: Page,
) -> Result<Response, Problem> {
    let own = reviewing::own(&visit, id).await;
    let excerpt = Excerpt { after: page.position()?, venue: at.parse().ok(), date: date.parse().ok() };
    visit.show(&event_page(&visit, &front, id, excerpt, Reviewing::of(own)).await?)
}

/// Builds the event page with the given state of the review form.
pub(super) async fn event_page(
    visit: &Visit,
    front: &Storefront,
    id: EventId,
    excerpt: Excerpt,
    reviewing: Reviewing,
) -> Result<EventPage, Problem> {
    let now_ms = visit.app.now_ms();
    let texts = visit.texts();
    let reviews = reviews(visit, id, now_ms)?;
    let (followed, listing) = tokio::join!(followed(visit), Listing::of(visit, id));
    let copy = visit.app.replica.catalog_copy();
    let dates = Dates::of(&copy.read(), id, excerpt, now_ms);
    let ids: Vec<_> = dates.shown.iter().map(|shown| shown.id).collect();
    let free = visit.app.selling.free(&ids)?;
    let full = ids.iter().zip(&free).filter(|(_id, free)| free.is_some_and(|free| free.free == 0));
    let full = full.map(|(id, _free)| *id).collect();
    let described = &dates.shown[..dates.shown.len().min(STRUCTURED_DATES)];
    let frame = visit.frame(Here::Events);

    let catalog = copy.read();
    let event =
        catalog.event_or_preview(id, visit.preview_key()).ok_or_else(|| Problem::not_found("event"))?;
    let (poster, backdrop) = (Figure::poster(event), Figure::backdrop(event));
    let brought = [&backdrop, &poster].into_iter().find(|figure| !figure.srcset.is_empty());
    let houses = dates.venues.iter().filter(|venue| dates.only.is_none_or(|only| only == **venue));
    let showtimes = Showtimes::new(&catalog, texts, &dates, &free, now_ms);
    let can_remind = visit.app.settings.cluster.mail.is_sent() && !event.is_draft();
    Ok(EventPage {
        frame,
        id,
        kind: texts.word("kind", event.facts.kind.word()),
        title: event.facts.title.clone(),
        shared_picture: brought.map(|figure| visit.absolute(&figure.src)),
        poster,
        backdrop,
        gallery: Figure::gallery(&event.showcase.pictures),
        brief: about::brief(texts, &event.facts),
        trailer: event.facts.trailer.clone(),
        cast: event
            .facts
            .performers
            .iter()
            .map(|name| Person::new(name, Figure::portrait(event, name)))
            .collect(),
        description: about::passages(&event.facts.description),
        summary: about::summary(texts, event),
        facts: about::facts(texts, &event.facts),
        houses: houses.filter_map(|venue| Some(House::new(catalog.venue(*venue)?))).take(HOUSES).collect(),
        remind: showtimes.awaited().filter(|_href| can_remind),
        showtimes,
        preview_key: visit.preview_key().to_owned(),
        address: format!("{}/events/{id}", front.0),
        structured: structured::event(&catalog, event, described, &full, now_ms, &front.0),
        rating: rating(&catalog, texts, id),
        reviews,
        reviewing,
        follow: followed.map(|followed| Followable::new(&Followed::Event(id), &event.facts.title, &followed)),
        listing,
    })
}

fn rating(catalog: &CatalogIndex, texts: Texts, event: EventId) -> Option<Rating> {
    let rating = catalog.rating(event);
    let mean = rating.mean()?;
    Some(Rating {
        mean: texts.decimal(mean, 1),
        count: texts.count("from-reviews", rating.count()),
        tenths: (mean * 10.0).round() as u64,
    })
}

/// Returns the latest reviews if this node has a replica of them. Review texts are stored in the same group
/// as the events.
fn reviews(visit: &Visit, event: EventId, now_ms: u64) -> Result<Vec<ReviewView>, Problem> {
    let Some(replica) = visit.app.replica.replica_for(Partition::Venue(0)) else { return Ok(Vec::new()) };
    let texts = visit.texts();
    let found = replica.snapshot()?.reviews().list(event, None, REVIEWS, false).map_err(Failure::from)?;
    let shown = |review: Review| ReviewView {
        author: review.author,
        stars: review.stars.into(),
        date: texts.when(review.updated_ms, &TimeZone::UTC, now_ms).date,
        text: review.text,
        answer: review.answer.map(|answer| answer.text),
    };
    Ok(found.into_iter().map(shown).collect())
}
