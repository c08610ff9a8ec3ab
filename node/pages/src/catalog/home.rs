//! `/` and `/s/{slug}`: the list of events of the marketplace or of a storefront.

use askama::Template;
use axum::http::{HeaderMap, HeaderValue, Uri, header};
use axum::response::Response;
use marquee_formats::datetime::parse_date;
use marquee_http::credentials::cookies;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_ledger::{EventId, PerformanceId};
use marquee_search::places::{CityName, PlaceResolver};
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::EventKind;
use marquee_state::catalog::query::{CursorPosition, EventCursor, EventFilter, LocationFilter, TimeBound};
use marquee_views::search::locations::location_parser;
use serde::{Deserialize, Serialize};

use crate::catalog::billboard::HomeHighlights;
use crate::catalog::event_card::EventCard;
use crate::catalog::storefront_card::StorefrontCard;
use crate::catalog::visitor_location::VisitorLocation;
use crate::operations::setup::landing_page;
use crate::packages::overview::PackageCard;
use crate::site::error_pages::{
    INVALID_DATE_MESSAGE, INVALID_KIND_MESSAGE, ProblemView, UNKNOWN_LOCATION_MESSAGE,
};
use crate::site::page_context::{NavItem, PageContext, PageLayout};

/// Events per page. The smaller size applies when recommendations are shown above the list.
const PAGE_SIZE: usize = 24;
const PAGE_SIZE_WITH_SHELVES: usize = 12;
/// Search radius around a location.
const SEARCH_RADIUS_KM: f64 = 80.0;

#[derive(Template)]
#[template(path = "catalog/events.html")]
struct EventsPage {
    frame: PageLayout,
    /// The path of this list without filters.
    home: String,
    is_marketplace: bool,
    timetable: Option<String>,
    filter: EventListQuery,
    kinds: Vec<KindFilterLink>,
    /// URL of this list without the kind filter.
    any_kind: String,
    problem: Option<ProblemView>,
    /// Name of the location that the page is centered on.
    location: Option<String>,
    /// Whether the list covers all locations, because the visitor's has no events.
    is_nothing_near: bool,
    is_form_open: bool,
    /// Empty when a kind or date filter is active.
    billboard: HomeHighlights,
    cards: Vec<EventCard>,
    packages: Vec<PackageCard>,
    storefronts: Vec<StorefrontCard>,
    /// Whether a storefront's list would only repeat its featured event.
    has_single_event: bool,
    /// The path of the checklist, for the operator of a new installation.
    setup: Option<&'static str>,
    next: Option<String>,
    feed: String,
    calendar: String,
}

/// The filter as entered by the visitor.
#[derive(Debug, Clone, Default, Deserialize)]
pub(crate) struct EventListQuery {
    #[serde(default)]
    kind: String,
    #[serde(default)]
    place: String,
    #[serde(default)]
    date: String,
}

struct KindFilterLink {
    key: &'static str,
    name: String,
    /// URL of this list filtered by this kind.
    href: String,
}

/// Lists upcoming events. A `place` parameter replaces the remembered location, and an empty one clears it.
pub(crate) async fn list_events(
    page_context: PageContext,
    shop: Shop,
    uri: Uri,
    headers: HeaderMap,
    Query(filter): Query<EventListQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let now_ms = page_context.app.now_ms();
    let texts = page_context.texts();
    let cursor = page
        .decode_cursor::<(u64, EventListPosition)>()?
        .map(|(from_ms, after)| EventCursor { from_ms, after: after.into() });
    let query = uri.query().unwrap_or_default();
    let has_param = |name: &str| form_urlencoded::parse(query.as_bytes()).any(|(key, _value)| key == name);
    let home = shop.path("/");
    let is_marketplace = shop.seller().is_none();
    let has_place = is_marketplace && has_param("place");
    let location = match has_place {
        true => VisitorLocation::resolve(&page_context, &filter.place),
        false => VisitorLocation::remembered(&page_context, &headers).filter(|_location| is_marketplace),
    };
    let cookie = match &location {
        Some(location) if has_place => location.to_cookie(&page_context.app),
        None if has_place && filter.place.trim().is_empty() => {
            cookies::set_cookie_header(&page_context.app, cookies::LOCATION, "", 0)
        }
        Some(_) | None => None,
    };
    // Links to other lists are built from `filter`, because a URL without `place` can be served from the cache.
    let mut applied = filter.clone();
    if !has_place && let Some(location) = &location {
        applied.place.clone_from(&location.label);
    }
    let (wanted, problem) = match applied.to_event_filter(&page_context.app, Some(location_parser(texts))) {
        Ok(wanted) => (wanted, None),
        Err(problem) => (EventFilter::default(), Some(ProblemView::new(&problem))),
    };
    let point = location.as_ref().map(|location| location.point);
    let is_unfiltered = filter.kind.is_empty()
        && filter.date.is_empty()
        && (point.is_some() || filter.place.trim().is_empty());
    let billboard = match is_unfiltered && cursor.is_none() {
        true if is_marketplace => HomeHighlights::load(&page_context, point, now_ms).await,
        true => HomeHighlights::for_storefront(&page_context.app, &shop, texts, now_ms),
        false => HomeHighlights::default(),
    };
    let venues = if is_unfiltered && cursor.is_none() {
        super::venue::storefront_venues(&page_context, &shop)
    } else {
        Vec::new()
    };
    let packages = PackageCard::list(&page_context, &shop, &venues, None).await;
    let limit = if billboard.shelves.is_empty() { PAGE_SIZE } else { PAGE_SIZE_WITH_SHELVES };
    let (cards, found, is_nothing_near) = {
        let catalog = page_context.app.replica.catalog_cache().read();
        let is_nothing_near =
            is_unfiltered && point.is_some() && catalog.events(&wanted, None, now_ms, 1).items.is_empty();
        let wanted = if is_nothing_near { EventFilter::default() } else { wanted };
        let found = catalog.events_of(shop.seller(), &wanted, cursor, now_ms, limit);
        let cards: Vec<_> = found
            .items
            .iter()
            .map(|listed| EventCard::in_shop(&page_context.app, &catalog, &shop, texts, listed, now_ms))
            .collect();
        (cards, found, is_nothing_near)
    };
    let has_storefronts = is_marketplace && is_unfiltered && cursor.is_none();
    let storefronts =
        if has_storefronts { StorefrontCard::list(&page_context.app, &found.items) } else { Vec::new() };
    let next = found.next.and_then(|next| encode_cursor((next.from_ms, EventListPosition::from(next.after))));
    let page = EventsPage {
        frame: page_context.shop_layout(NavItem::Events, &shop, &home),
        is_marketplace,
        timetable: shop.timetable_path(),
        kinds: kind_links(&page_context, &shop, &filter),
        any_kind: EventListQuery { kind: String::new(), ..filter.clone() }.build_url(&home, None),
        location: location.map(|location| location.name),
        is_nothing_near,
        is_form_open: problem.is_some() || has_param("locate"),
        problem,
        has_single_event: !is_marketplace && billboard.feature.is_some() && cards.len() == 1,
        billboard,
        cards,
        packages,
        storefronts,
        setup: page_context.caller.claims().and_then(|claims| landing_page(&page_context.app, claims.roles)),
        next: next.map(|cursor| filter.build_url(&home, Some(&cursor))),
        feed: applied.build_url(&shop.path("/feed.atom"), None),
        calendar: applied.build_url(&shop.path("/calendar.ics"), None),
        filter: applied,
        home,
    };
    let mut response = page_context.render(&page)?;
    if let Some(cookie) = cookie {
        response.headers_mut().append(header::SET_COOKIE, cookie);
        response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
    }
    Ok(response)
}

/// Returns the options of the kind filter. A storefront offers only the kinds in its program.
fn kind_links(page_context: &PageContext, shop: &Shop, filter: &EventListQuery) -> Vec<KindFilterLink> {
    let mut kinds = EventKind::ALL.to_vec();
    if shop.seller().is_some() {
        let now_ms = page_context.app.now_ms();
        let catalog = page_context.app.replica.catalog_cache().read();
        let offered: Vec<_> =
            catalog.current_listed_events_of(shop.seller(), now_ms).map(|event| event.facts.kind).collect();
        kinds.retain(|kind| offered.contains(kind));
    }
    let link = |kind: EventKind| KindFilterLink {
        key: kind.word(),
        name: page_context.texts().word("kind", kind.word()),
        href: EventListQuery { kind: kind.word().to_owned(), ..filter.clone() }
            .build_url(&shop.path("/"), None),
    };
    kinds.into_iter().map(link).collect()
}

/// List position as encoded in a pagination cursor.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) enum EventListPosition {
    Performance(u64, PerformanceId),
    Event(EventId),
}

impl From<CursorPosition> for EventListPosition {
    fn from(after: CursorPosition) -> Self {
        match after {
            CursorPosition::Performance(start, id) => Self::Performance(start, id),
            CursorPosition::Event(id) => Self::Event(id),
        }
    }
}

impl From<EventListPosition> for CursorPosition {
    fn from(position: EventListPosition) -> Self {
        match position {
            EventListPosition::Performance(start, id) => Self::Performance(start, id),
            EventListPosition::Event(id) => Self::Event(id),
        }
    }
}

impl EventListQuery {
    /// Parses the filter. Feeds and calendars pass no `reader`: a city name then matches only that city, even
    /// if it is unknown.
    pub(crate) fn to_event_filter(
        &self,
        app: &marquee_http::App,
        reader: Option<PlaceResolver>,
    ) -> Result<EventFilter, Problem> {
        let invalid = |pointer: &str, words: &str| Problem::invalid(pointer, words);
        let kind = match self.kind.as_str() {
            "" => None,
            word => Some(word.parse().map_err(|_unknown| invalid("/kind", INVALID_KIND_MESSAGE))?),
        };
        let from = match self.date.as_str() {
            "" => None,
            text => {
                let date =
                    parse_date(text, None).map_err(|_no_date| invalid("/date", INVALID_DATE_MESSAGE))?;
                Some(TimeBound::Day(date))
            }
        };
        let wanted = match self.place.trim() {
            "" => LocationFilter::default(),
            city if reader.is_none() && !city.contains(char::is_numeric) => {
                LocationFilter { city: Some(CityName::new(city)), zip: None }
            }
            place => {
                let around = app.replica.catalog_cache().read().location_filter(
                    place,
                    reader.unwrap_or_default(),
                    SEARCH_RADIUS_KM,
                );
                around.map_err(|_unknown| invalid("/place", UNKNOWN_LOCATION_MESSAGE))?
            }
        };
        Ok(EventFilter { kind, place: wanted, from, ..EventFilter::default() })
    }

    /// Builds the URL of a list with this filter and an optional cursor.
    pub(crate) fn build_url(&self, path: &str, cursor: Option<&str>) -> String {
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
