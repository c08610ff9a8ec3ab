//! `/`: the home page with the list of events.

use askama::Template;
use axum::response::Response;
use marquee_formats::moments::read_day;
use marquee_http::Problem;
use marquee_http::extract::{Client, Page, Query, cursor_of};
use marquee_ledger::{EventId, PerformanceId};
use marquee_search::places::Reader;
use marquee_state::catalog::entity::EventKind;
use marquee_state::catalog::query::{After, CityName, EventCursor, EventFilter, Moment, PlaceFilter};
use serde::{Deserialize, Serialize};

use super::billboard::Billboard;
use super::card::Card;
use super::problems::{ProblemView, UNKNOWN_PLACE, WRONG_DATE, WRONG_KIND};
use super::visit::{Frame, Here, Visit};

/// Events per page. The smaller size applies when recommendations are shown above the list.
const EVENTS: usize = 24;
const EVENTS_BELOW: usize = 12;
/// Search radius around a location.
const NEAR_KM: f64 = 80.0;

#[derive(Template)]
#[template(path = "events.html")]
struct EventsPage {
    frame: Frame,
    filter: Filter,
    kinds: Vec<Kind>,
    /// URL of this list without the kind filter.
    any_kind: String,
    problem: Option<ProblemView>,
    /// Empty when a filter is active.
    billboard: Billboard,
    cards: Vec<Card>,
    next: Option<String>,
    feed: String,
    calendar: String,
}

/// The filter as entered by the visitor.
#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Filter {
    #[serde(default)]
    kind: String,
    #[serde(default)]
    place: String,
    #[serde(default)]
    date: String,
}

struct Kind {
    key: &'static str,
    name: String,
    /// URL of this list filtered by this kind.
    href: String,
}

/// Lists upcoming events.
pub(super) async fn list(
    visit: Visit,
    Client(address): Client,
    Query(filter): Query<Filter>,
    page: Page,
) -> Result<Response, Problem> {
    let now_ms = visit.app.now_ms();
    let texts = visit.texts();
    let cursor = page
        .position::<(u64, Position)>()?
        .map(|(from_ms, after)| EventCursor { from_ms, after: after.into() });
    let (wanted, problem) = match filter.read(&visit.app, Some(marquee_http::places::reader(texts))) {
        Ok(wanted) => (wanted, None),
        Err(problem) => (EventFilter::default(), Some(ProblemView::new(&problem))),
    };
    let kind = filter.kind.clone();
    let billboard = match filter.is_empty() && cursor.is_none() {
        true => Billboard::of(&visit, address, now_ms).await,
        false => Billboard::default(),
    };
    let limit = if billboard.shelves.is_empty() { EVENTS } else { EVENTS_BELOW };
    let (cards, next) = {
        let catalog = visit.app.replica.catalog_copy().read();
        let found = catalog.events(&wanted, cursor, now_ms, limit);
        let cards: Vec<_> =
            found.items.iter().map(|listed| Card::new(&catalog, texts, listed, now_ms)).collect();
        (cards, found.next)
    };
    let next = next.and_then(|next| cursor_of((next.from_ms, Position::from(next.after))));
    let page = EventsPage {
        frame: visit.frame(Here::Events),
        kinds: EventKind::ALL
            .iter()
            .map(|kind| Kind {
                key: kind.word(),
                name: texts.word("kind", kind.word()),
                href: Filter { kind: kind.word().to_owned(), ..filter.clone() }.address("/", None),
            })
            .collect(),
        any_kind: Filter { kind: String::new(), ..filter.clone() }.address("/", None),
        problem,
        billboard,
        cards,
        next: next.map(|cursor| filter.address("/", Some(&cursor))),
        feed: filter.address("/feed.atom", None),
        calendar: filter.address("/calendar.ics", None),
        filter: Filter { kind, ..filter },
    };
    visit.show(&page)
}

/// List position as encoded in a pagination cursor.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) enum Position {
    Performance(u64, PerformanceId),
    Event(EventId),
}

impl From<After> for Position {
    fn from(after: After) -> Self {
        match after {
            After::Performance(start, id) => Self::Performance(start, id),
            After::Event(id) => Self::Event(id),
        }
    }
}

impl From<Position> for After {
    fn from(position: Position) -> Self {
        match position {
            Position::Performance(start, id) => Self::Performance(start, id),
            Position::Event(id) => Self::Event(id),
        }
    }
}

impl Filter {
    /// Parses the filter. Feeds and calendars pass no `reader`: a city name then matches only that city, even
    /// if it is unknown.
    pub(super) fn read(
        &self,
        app: &marquee_http::App,
        reader: Option<Reader>,
    ) -> Result<EventFilter, Problem> {
        let invalid = |pointer: &str, words: &str| Problem::invalid(pointer, words);
        let kind = match self.kind.as_str() {
            "" => None,
            word => Some(word.parse().map_err(|_unknown| invalid("/kind", WRONG_KIND))?),
        };
        let from = match self.date.as_str() {
            "" => None,
            text => {
                let date = read_day(text, None).map_err(|_no_date| invalid("/date", WRONG_DATE))?;
                Some(Moment::Day(date))
            }
        };
        let wanted = match self.place.trim() {
            "" => PlaceFilter::default(),
            city if reader.is_none() && !city.contains(char::is_numeric) => {
                PlaceFilter { city: Some(CityName::new(city)), zip: None }
            }
            place => {
                let around =
                    app.replica.catalog_copy().read().around(place, reader.unwrap_or_default(), NEAR_KM);
                around.map_err(|_unknown| invalid("/place", UNKNOWN_PLACE))?
            }
        };
        Ok(EventFilter { kind, place: wanted, from, ..EventFilter::default() })
    }

    fn is_empty(&self) -> bool {
        self.kind.is_empty() && self.place.trim().is_empty() && self.date.is_empty()
    }

    /// Builds the URL of a list with this filter and an optional cursor.
    pub(super) fn address(&self, path: &str, cursor: Option<&str>) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        for (name, value) in [("kind", &self.kind), ("place", &self.place), ("date", &self.date)] {
            if !value.is_empty() {
                query.append_pair(name, value);
            }
        }
        if let Some(cursor) = cursor {
            query.append_pair("cursor", cursor);
        }
        match query.finish() {
            none if none.is_empty() => path.to_owned(),
            query => format!("{path}?{query}"),
        }
    }
}
