//! The top of the home page: one featured event, and themed shelves (rows of event cards, such as "Tonight").

use std::borrow::Cow;
use std::net::IpAddr;

use marquee_cluster::geo::Sight;
use marquee_http::search::{FeedRequest, feed_of};
use marquee_services::finding::shelves::SHELF_EVENTS;
use marquee_services::finding::taste::{Because, Picked};
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::query::ListedEvent;
use marquee_texts::Texts;

use super::card::Card;
use super::event::about::summary;
use super::figure::Figure;
use super::visit::Visit;

/// Number of recommended events to request. It is several shelves' worth, because events that the visitor
/// follows come first and would otherwise crowd out nearby ones.
const PICKS: usize = 4 * SHELF_EVENTS;
/// Maximum distance at which an event is labeled as nearby.
const NEAR_KM: f64 = 100.0;

#[derive(Default)]
pub(super) struct Billboard {
    pub(super) feature: Option<Feature>,
    pub(super) shelves: Vec<Shelf>,
}

pub(super) struct Feature {
    pub(super) card: Card,
    pub(super) backdrop: Figure,
    pub(super) summary: String,
}

pub(super) struct Shelf {
    /// Message key of the heading.
    pub(super) key: &'static str,
    pub(super) heading: Cow<'static, str>,
    pub(super) cards: Vec<Card>,
}

impl Billboard {
    /// Builds the featured event and the shelves. Recommendations are omitted if the search index fails.
    pub(super) async fn of(visit: &Visit, address: IpAddr, now_ms: u64) -> Self {
        let (app, texts) = (&visit.app, visit.texts());
        let request = FeedRequest { limit: Some(PICKS.to_string()), ..FeedRequest::default() };
        let account = visit.caller.signed().map(|signed| signed.account);
        let made = feed_of(app, account, Sight::whole(address), &request).await;
        let (picked, near) = made.map(|made| (made.picked, made.near)).unwrap_or_default();
        let around = app.finder.shelves(near.map(|(point, _by)| point), now_ms).await;

        let catalog = app.replica.catalog_copy().read();
        let card = |listed: &ListedEvent| Card::new(&catalog, texts, listed, now_ms);
        let cards = |listed: &[ListedEvent]| listed.iter().map(card).collect::<Vec<_>>();
        let with_reasons = |picked: &[&Picked]| -> Vec<Card> {
            let with_reason =
                |picked: &&Picked| Card { note: reason(&catalog, texts, picked), ..card(&listed(picked)) };
            picked.iter().take(SHELF_EVENTS).map(with_reason).collect()
        };
        let with_places = |listed: &ListedEvent| {
            let free = app.replica.context().spread.free(listed.next.as_ref()?.id)?.free;
            (free > 0).then(|| Card { note: texts.count("places-left", free), ..card(listed) })
        };
        let (personal, mut others): (Vec<_>, Vec<_>) = picked
            .iter()
            .partition(|picked| matches!(picked.because, Because::Followed(_) | Because::LikeBooked(_)));
        let is_near = others.first().and_then(|first| first.distance_km).is_some_and(|km| km <= NEAR_KM);
        // If nothing is on tonight, show tomorrow instead, unless the weekend shelf starts with the same
        // performance.
        let first_date = |shelf: &[ListedEvent]| Some(shelf.first()?.next.as_ref()?.id);
        let stands_in =
            around.tonight.is_empty() && first_date(&around.tomorrow) != first_date(&around.weekend);
        // Move events that already appear on a shelf above to the end.
        let above =
            || around.weekend.iter().chain(if stands_in { &around.tomorrow } else { &around.tonight });
        others.sort_by_key(|picked| above().any(|listed| listed.event.id == picked.event.id));
        let shelves = [
            ("picks-personal", with_reasons(&personal)),
            if stands_in {
                ("shelf-tomorrow", cards(&around.tomorrow))
            } else {
                ("shelf-tonight", cards(&around.tonight))
            },
            ("shelf-weekend", cards(&around.weekend)),
            (if is_near { "picks-near" } else { "picks-popular" }, with_reasons(&others)),
            ("shelf-promoted", cards(around.promoted.get(1..).unwrap_or_default())),
            ("shelf-last-seats", around.last_seats.iter().filter_map(with_places).collect()),
            ("shelf-announced", cards(&around.announced)),
        ];
        let filled = shelves.into_iter().filter(|(_key, cards)| !cards.is_empty());
        let featured = around.promoted.first().cloned().or_else(|| picked.first().map(listed));
        Self {
            feature: featured.map(|listed| Feature {
                card: card(&listed),
                backdrop: Figure::backdrop(&listed.event),
                summary: summary(texts, &listed.event),
            }),
            shelves: filled.map(|(key, cards)| Shelf { key, heading: texts.t(key), cards }).collect(),
        }
    }
}

fn listed(picked: &Picked) -> ListedEvent {
    ListedEvent { event: picked.event.clone(), next: Some(picked.performance.clone()) }
}

fn reason(catalog: &CatalogIndex, texts: Texts, picked: &Picked) -> String {
    match (&picked.because, picked.distance_km) {
        (Because::Followed(name), _) => texts.with("because-followed", "name", name),
        (Because::LikeBooked(title), _) => texts.with("because-like", "name", title),
        (Because::Near, Some(km)) => {
            let country = catalog.venue(picked.performance.venue).map_or("", |venue| &venue.facts.country);
            texts.with("because-near", "distance", texts.distance(km, country))
        }
        (Because::Near | Because::Popular, _) => String::new(),
    }
}
