//! `/events/{id}` and `/s/{slug}/{event}`: an event with its images, showtimes, performers, venues and reviews.

pub(crate) mod details;
pub(crate) mod showtimes;

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_http::extract::{CanonicalUrl, Id, Pagination, Query};
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_services::catalog::review_queries::{LatestReviewsQuery, PublicReview};
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_state::accounts::FollowTarget;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::{Capability, Resource};
use marquee_state::partition::Partition;
use marquee_texts::Texts;
use serde::Deserialize;

use self::details::{LabeledValue, TextSpan};
use self::showtimes::{PerformanceBatch, Showtimes};
use crate::accounts::follows::{FollowButton, load_follows};
use crate::accounts::lists::ListMembership;
use crate::catalog::feeds::json_ld;
use crate::catalog::images::ImageView;
use crate::catalog::performer::PerformerView;
use crate::catalog::reviews::{self, ReviewFormView};
use crate::catalog::sale_state::event_sale_notice;
use crate::catalog::venue::VenueSummary;
use crate::packages::overview::PackageCard;
use crate::payments::options::payment_notice;
use crate::site::formatting::type_label;
use crate::site::page_context::{NavItem, PageContext, PageLayout, ok_within_timeout};

/// Maximum number of venues shown with directions and packages.
const VENUES_SHOWN_MAX: usize = 3;

#[derive(Template)]
#[template(path = "catalog/event.html")]
pub(crate) struct EventPage {
    frame: PageLayout,
    id: EventId,
    is_storefront: bool,
    kind: String,
    title: String,
    poster: ImageView,
    backdrop: ImageView,
    gallery: Vec<ImageView>,
    payment_notice: Option<String>,
    /// Replaces the main button if nothing is on sale.
    sale_notice: Option<String>,
    /// Age rating, running time and genres, shown below the title.
    brief: Vec<String>,
    trailer: String,
    cast: Vec<PerformerView>,
    description: Vec<TextSpan>,
    /// Short description for search results and link previews.
    summary: String,
    facts: Vec<LabeledValue>,
    showtimes: Showtimes,
    /// The secret key of a draft preview, added to links so that they stay in the preview. Empty for a
    /// published event.
    preview_key: String,
    houses: Vec<VenueSummary>,
    packages: Vec<PackageCard>,
    address: String,
    /// Image for link previews, if one was uploaded.
    shared_image: Option<String>,
    structured: String,
    rating: Option<RatingView>,
    reviews: Vec<ReviewView>,
    reviewing: ReviewFormView,
    follow: Option<FollowButton>,
    /// The page where visitors can ask to be notified when tickets are available.
    remind: Option<String>,
    /// Whether sold-out performances offer a waitlist.
    has_waitlist: bool,
    listing: Option<ListMembership>,
}

/// Selects which performances of an event the page shows.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ShowtimeFilter {
    pub(crate) after: Option<(u64, PerformanceId)>,
    pub(crate) venue: Option<VenueId>,
    /// The performance whose day is initially selected.
    pub(crate) date: Option<PerformanceId>,
    /// The day that the day picker opens. Takes precedence over `date`.
    pub(crate) day: Option<Date>,
}

#[derive(Deserialize)]
pub(crate) struct EventPageQuery {
    /// A venue id.
    #[serde(default)]
    at: String,
    /// A performance id.
    #[serde(default)]
    date: String,
    /// A day, such as `2027-03-20`.
    #[serde(default)]
    day: String,
    /// A promo code, which the links to the performances pass on.
    #[serde(default)]
    code: String,
}

/// The aggregate rating of an event.
struct RatingView {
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

/// Shows the event with this slug.
pub(crate) async fn show_storefront_event(
    page_context: PageContext,
    shop: Shop,
    front: CanonicalUrl,
    Path((_storefront, slug)): Path<(String, String)>,
    query: Query<EventPageQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let id = {
        let catalog = page_context.app.replica.catalog_cache().read();
        let id = shop.seller().and_then(|seller| catalog.event_by_slug(seller, &slug)).map(|event| event.id);
        id.filter(|id| catalog.allows(Capability::BePublic, Resource::Event(*id)))
    };
    let id = id.ok_or_else(|| Problem::not_found("event"))?;
    show_event(page_context, shop, front, Id(id), query, page).await
}

/// Shows an event and its performances.
pub(crate) async fn show_event(
    page_context: PageContext,
    shop: Shop,
    front: CanonicalUrl,
    Id(id): Id<EventId>,
    Query(EventPageQuery { at, date, day, code }): Query<EventPageQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let own = reviews::load_own_review(&page_context, id).await;
    let excerpt = ShowtimeFilter {
        after: page.decode_cursor()?,
        venue: at.parse().ok(),
        date: date.parse().ok(),
        day: day.parse().ok(),
    };
    let mut shown =
        build_event_page(&page_context, &shop, &front, id, excerpt, ReviewFormView::from_review(own)).await?;
    shown.showtimes.pass_on_code(&code);
    page_context.render(&shown)
}

/// Builds the event page with the given state of the review form.
pub(crate) async fn build_event_page(
    page_context: &PageContext,
    shop: &Shop,
    front: &CanonicalUrl,
    id: EventId,
    excerpt: ShowtimeFilter,
    reviewing: ReviewFormView,
) -> Result<EventPage, Problem> {
    let now_ms = page_context.app.now_ms();
    let texts = page_context.texts();
    let (reviews, followed, listing) = tokio::join!(
        Box::pin(load_latest_reviews(page_context, id, now_ms)),
        load_follows(page_context),
        ListMembership::load(page_context, id)
    );
    let copy = page_context.app.replica.catalog_cache();
    let mut dates = PerformanceBatch::select(&page_context.app, &copy.read(), texts, id, excerpt, now_ms);
    let mut venues = dates.venues.clone();
    venues.retain(|venue| dates.only.is_none_or(|only| only == *venue));
    venues.truncate(VENUES_SHOWN_MAX);
    let packages = PackageCard::list(page_context, shop, &venues, Some(id)).await;
    let ids: Vec<_> = dates.shown.iter().map(|shown| shown.id).collect();
    let described = std::mem::take(&mut dates.described);
    let mut frame = page_context.shop_layout(NavItem::Events, shop, "");

    let catalog = copy.read();
    let event = catalog
        .event_or_preview(id, page_context.preview_key())
        .filter(|event| shop.includes(event))
        .ok_or_else(|| Problem::not_found("event"))?;
    frame.address = page_context.event_url(event);
    let poster = ImageView::poster(event);
    let backdrop = ImageView::backdrop(event);
    let mut showtimes = Showtimes::new(&page_context.app, &catalog, texts, id, dates, now_ms);
    if event.is_draft() {
        showtimes.keep_on_other_days("key", page_context.preview_key().to_owned());
    } else if let Some(picker) = &mut showtimes.picker {
        // A rejected review shows this page under the URL of its form.
        picker.path = shop.event_path(&catalog, event);
    }
    let can_remind = page_context.app.settings().cluster.mail.is_enabled() && !event.is_draft();
    Ok(EventPage {
        frame,
        id,
        is_storefront: shop.seller().is_some(),
        kind: type_label(texts, "kind", event.facts.kind.word()),
        title: event.facts.title.clone(),
        shared_image: backdrop.is_upload().then(|| page_context.absolute_url(&backdrop.src)),
        poster,
        backdrop,
        gallery: ImageView::gallery(&event.showcase.images),
        payment_notice: payment_notice(page_context, &ids),
        sale_notice: event_sale_notice(&page_context.app, texts, id, now_ms),
        brief: details::key_facts(texts, &event.facts),
        trailer: event.facts.trailer.clone(),
        cast: event
            .facts
            .performers
            .iter()
            .map(|name| PerformerView::new(shop, name, ImageView::portrait(event, name)))
            .collect(),
        description: details::parse_description(&event.facts.description),
        summary: details::summarize_event(texts, event),
        facts: details::event_details(texts, &event.facts),
        packages,
        houses: venues
            .iter()
            .filter_map(|venue| Some(VenueSummary::new(shop, catalog.venue(*venue)?)))
            .collect(),
        remind: showtimes.waitlist_href().filter(|_href| can_remind),
        has_waitlist: can_remind,
        showtimes,
        preview_key: page_context.preview_key().to_owned(),
        address: format!("{}/events/{id}", front.0),
        structured: json_ld::event_json_ld(&page_context.app, event, &described, now_ms, &front.0),
        rating: rating_view(&catalog, texts, id),
        reviews,
        reviewing,
        follow: followed
            .map(|followed| FollowButton::new(&FollowTarget::Event(id), &event.facts.title, &followed)),
        listing,
    })
}

fn rating_view(catalog: &CatalogIndex, texts: Texts, event: EventId) -> Option<RatingView> {
    let rating = catalog.rating(event);
    let mean = rating.mean()?;
    Some(RatingView {
        mean: texts.decimal(mean, 1),
        count: texts.count("from-reviews", rating.count()),
        tenths: (mean * 10.0).round() as u64,
    })
}

/// Returns the latest reviews, or none if their group is unreachable, because the page must still sell tickets.
async fn load_latest_reviews(page_context: &PageContext, event: EventId, now_ms: u64) -> Vec<ReviewView> {
    let replica = &page_context.app.replica;
    let rating = replica.catalog_cache().read().rating(event);
    if rating.count() == 0 {
        return Vec::new();
    }
    let query = replica.query_nearest(Partition::Venue(0), LatestReviewsQuery::new(event));
    let reviews = ok_within_timeout(query).await.unwrap_or_default();
    let texts = page_context.texts();
    let view = |review: PublicReview| ReviewView {
        author: review.author,
        stars: review.stars,
        date: texts.format_time(review.updated_ms, &TimeZone::UTC, now_ms).date,
        text: review.text,
        answer: review.reply,
    };
    reviews.into_iter().map(view).collect()
}
