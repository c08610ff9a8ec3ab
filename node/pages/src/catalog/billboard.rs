//! The top of the home page: one featured event, and themed shelves (rows of event cards, such as "Tonight").

use std::borrow::Cow;
use std::collections::BTreeSet;

use marquee_http::App;
use marquee_search::places::Point;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::search::feed::{DEFAULT_RADIUS_KM, FeedOptions, recommend};
use marquee_services::search::recommendations::{Recommendation, RecommendationReason};
use marquee_services::search::themed_lists::MAX_EVENTS_PER_LIST;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Event;
use marquee_state::catalog::query::ListedEvent;
use marquee_texts::Texts;

use crate::catalog::event::details::summarize_event;
use crate::catalog::event_card::EventCard;
use crate::catalog::images::ImageView;
use crate::catalog::sale_state::SaleState;
use crate::site::page_context::PageContext;

/// Number of recommended events to request. It is several shelves' worth, because events that the visitor
/// follows come first and would otherwise crowd out nearby ones.
const FEED_EVENT_COUNT: usize = 4 * MAX_EVENTS_PER_LIST;
/// A shelf with fewer events would look empty.
const SHELF_EVENTS_MIN: usize = 4;
/// Maximum distance at which an event is labeled as nearby.
const NEARBY_RADIUS_KM: f64 = 100.0;

#[derive(Default)]
pub(crate) struct HomeHighlights {
    pub(crate) feature: Option<FeaturedEvent>,
    pub(crate) shelves: Vec<EventShelf>,
}

pub(crate) struct FeaturedEvent {
    pub(crate) card: EventCard,
    pub(crate) backdrop: ImageView,
    pub(crate) summary: String,
}

pub(crate) struct EventShelf {
    /// Message key of the heading.
    pub(crate) key: &'static str,
    pub(crate) heading: Cow<'static, str>,
    pub(crate) cards: Vec<EventCard>,
}

impl HomeHighlights {
    /// Features a storefront's next promoted event, or else its next one. Shelves would only repeat its program.
    pub(crate) fn for_storefront(app: &App, shop: &Shop, texts: Texts, now_ms: u64) -> Self {
        let catalog = app.replica.catalog_cache().read();
        let events = catalog.current_listed_events_of(shop.seller(), now_ms);
        let upcoming = events.filter_map(|event| Some((event, catalog.next_performance(event.id, now_ms)?)));
        let featured =
            upcoming.min_by_key(|(event, next)| (!event.showcase.is_promoted, next.schedule.starts_at_ms));
        let feature = featured.map(|(event, next)| {
            let listed = ListedEvent { event: event.clone(), next: Some(next.clone()) };
            FeaturedEvent {
                card: EventCard::in_shop(app, &catalog, shop, texts, &listed, now_ms),
                backdrop: ImageView::backdrop(event),
                summary: teaser(texts, event),
            }
        });
        Self { feature, shelves: Vec::new() }
    }

    /// Builds the featured event and the shelves. Recommendations are omitted if the search index fails.
    /// Without an `entered` location, the account's postal code or the IP address is used.
    pub(crate) async fn load(page_context: &PageContext, entered: Option<Point>, now_ms: u64) -> Self {
        let app = &page_context.app;
        let texts = page_context.texts();
        let options =
            FeedOptions::new(entered.map(|point| (point, "point")), DEFAULT_RADIUS_KM, FEED_EVENT_COUNT);
        let feed = recommend(&page_context.context(), options).await;
        let (mut picked, near) = feed.map(|feed| (feed.picked, feed.near)).unwrap_or_default();
        let mut around = app.finder.themed_lists(entered.or(near.map(|(point, _by)| point)), now_ms).await;
        // The node's own location says too little about the visitor to justify a thin page, or to call an event near.
        let is_guessed = entered.is_none() && near.is_some_and(|(_point, by)| by == "region");
        if is_guessed {
            picked.iter_mut().for_each(|picked| picked.distance_km = None);
        }
        let promoted = around.promoted.clone();
        if is_guessed && around.tonight.len() < SHELF_EVENTS_MIN {
            around = app.finder.themed_lists(None, now_ms).await;
        }

        let catalog = app.replica.catalog_cache().read();
        let card = |listed: &ListedEvent| EventCard::new(app, &catalog, texts, listed, now_ms);
        // The lists are cached, and do not know whether a seller can take payments.
        let is_offered = |listed: &&ListedEvent| {
            let state = listed.next.as_ref().map(|next| SaleState::of(app, next, false, now_ms));
            matches!(state, Some(SaleState::OnSale | SaleState::NotYet | SaleState::BoxOffice))
        };
        let promoted: Vec<ListedEvent> = promoted.iter().filter(is_offered).cloned().collect();
        let cards = |listed: &[ListedEvent]| listed.iter().filter(is_offered).map(card).collect::<Vec<_>>();
        let with_reasons = |picked: &[&Recommendation]| -> Vec<EventCard> {
            let with_reason = |picked: &&Recommendation| EventCard {
                note: recommendation_reason(&catalog, texts, picked),
                ..card(&to_listed_event(picked))
            };
            picked.iter().take(MAX_EVENTS_PER_LIST).map(with_reason).collect()
        };
        let with_places = |listed: &ListedEvent| {
            let availability =
                app.replica.context().spread.public_availability(listed.next.as_ref()?, now_ms);
            let left = availability.left().filter(|_left| availability.is_nearly_sold_out())?;
            Some(EventCard { note: texts.count("places-left", left), ..card(listed) })
        };
        let (mut personal, mut others): (Vec<_>, Vec<_>) = picked.iter().partition(|picked| {
            matches!(picked.because, RecommendationReason::Followed(_) | RecommendationReason::LikeBooked(_))
        });
        let is_near =
            others.first().and_then(|first| first.distance_km).is_some_and(|km| km <= NEARBY_RADIUS_KM);
        // If little is on tonight, add tomorrow, unless the weekend shelf starts with the same performance.
        let first_date = |shelf: &[ListedEvent]| Some(shelf.first()?.next.as_ref()?.id);
        let stands_in = around.tonight.len() < SHELF_EVENTS_MIN
            && first_date(&around.tomorrow) != first_date(&around.weekend);
        // Move events that already appear on a shelf above to the end.
        let above =
            || around.weekend.iter().chain(if stands_in { &around.tomorrow } else { &around.tonight });
        others.sort_by_key(|picked| above().any(|listed| listed.event.id == picked.event.id));
        // A small site has no shelf that could give the reason for a personal recommendation.
        let personal_feature = with_reasons(&personal).into_iter().next();
        if !personal.is_empty() {
            let missing = MAX_EVENTS_PER_LIST.saturating_sub(personal.len());
            personal.extend(others.drain(..missing.min(others.len())));
        }
        let shelves = vec![
            ("picks-personal", with_reasons(&personal)),
            ("shelf-tonight", cards(&around.tonight)),
            ("shelf-tomorrow", if stands_in { cards(&around.tomorrow) } else { Vec::new() }),
            ("shelf-weekend", cards(&around.weekend)),
            (if is_near { "picks-near" } else { "picks-popular" }, with_reasons(&others)),
            ("shelf-promoted", cards(promoted.get(1..).unwrap_or_default())),
            (
                "shelf-last-seats",
                around.last_seats.iter().filter(is_offered).filter_map(with_places).collect(),
            ),
            ("shelf-announced", cards(&around.announced)),
        ];
        let filled = merge_short_shelves(shelves, picked.iter().map(|picked| card(&to_listed_event(picked))))
            .into_iter();
        let featured = promoted.first().cloned().or_else(|| picked.first().map(to_listed_event));
        Self {
            feature: featured.map(|listed| FeaturedEvent {
                card: personal_feature
                    .filter(|personal| personal.href == card(&listed).href)
                    .unwrap_or_else(|| card(&listed)),
                backdrop: ImageView::backdrop(&listed.event),
                summary: teaser(texts, &listed.event),
            }),
            shelves: filled.map(|(key, cards)| EventShelf { key, heading: texts.t(key), cards }).collect(),
        }
    }
}

/// Replaces the shelves that are too short with one mixed shelf, which `spare` fills up. If that is also too short, the
/// list of all events is enough.
fn merge_short_shelves(
    mut shelves: Vec<(&'static str, Vec<EventCard>)>,
    spare: impl Iterator<Item = EventCard>,
) -> Vec<(&'static str, Vec<EventCard>)> {
    shelves.retain(|(_key, cards)| !cards.is_empty());
    let is_short = |(_key, cards): &(&str, Vec<EventCard>)| cards.len() < SHELF_EVENTS_MIN;
    let Some(position) = shelves.iter().position(is_short) else { return shelves };
    let (short, mut full): (Vec<_>, Vec<_>) = shelves.into_iter().partition(is_short);
    let mut mixed: Vec<EventCard> = short.into_iter().flat_map(|(_key, cards)| cards).collect();
    mixed.sort_by_key(|card| !card.is_promoted);
    let mut spare: Vec<EventCard> = spare.collect();
    spare.sort_by_cached_key(|card| {
        full.iter().flat_map(|(_key, cards)| cards).any(|shown| shown.href == card.href)
    });
    mixed.extend(spare);
    let mut seen = BTreeSet::new();
    mixed.retain(|card| seen.insert(card.href.clone()));
    mixed.truncate(MAX_EVENTS_PER_LIST);
    if mixed.len() >= SHELF_EVENTS_MIN {
        full.insert(position, ("shelf-highlights", mixed));
    }
    full
}

/// Without a description, the summary would only repeat the title.
fn teaser(texts: Texts, event: &Event) -> String {
    if event.facts.description.is_empty() { String::new() } else { summarize_event(texts, event) }
}

fn to_listed_event(picked: &Recommendation) -> ListedEvent {
    ListedEvent { event: picked.event.clone(), next: Some(picked.performance.clone()) }
}

fn recommendation_reason(catalog: &CatalogIndex, texts: Texts, picked: &Recommendation) -> String {
    match (&picked.because, picked.distance_km) {
        (RecommendationReason::Followed(name), _) => texts.with("because-followed", "name", name),
        (RecommendationReason::LikeBooked(title), _) => texts.with("because-like", "name", title),
        (RecommendationReason::Near, Some(km)) => {
            let country = catalog.venue(picked.performance.venue).map_or("", |venue| &venue.facts.country);
            texts.with("because-near", "distance", texts.distance(km, country))
        }
        (RecommendationReason::Near | RecommendationReason::Popular, _) => String::new(),
    }
}
