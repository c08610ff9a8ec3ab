//! Searches and suggestions. They return only public data, so they need no permission.

use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::Date;
use marquee_cluster::geo::{IpPrefix, LocationSource};
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_search::index::Index;
use marquee_search::places::{PlaceResolver, Point, resolve_account_postal_code};
use marquee_search::query::{
    Audience, ExtractedPlace, Query, QueryLanguage, Refusal, Results, Scope, SearchError, SearchOutcome,
    TimeOfDay,
};
use marquee_search::suggest::Suggestion;
use marquee_search::{AvailabilityCheck, PriceLookup};
use marquee_state::accounts::Account;

use super::availability::PerformanceFilter;
use crate::reports::params::invalid_param;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Timeout for looking up the account's postal code.
const ACCOUNT_LOOKUP_TIMEOUT: Duration = Duration::from_millis(250);

/// The location of a caller who has not entered one.
#[derive(Debug, Clone, Copy)]
pub struct InferredLocation {
    /// `None` if even the node's own location is unknown.
    pub point: Option<Point>,
    /// Whether the location is specific to this caller, so that results must not be shared.
    pub is_own: bool,
}

/// The input of [`search`].
#[derive(Debug)]
pub struct Search {
    query: Query,
    place: Option<ExtractedPlace>,
    only_available: bool,
    seller: Option<OrganizationId>,
    first_day: Option<Date>,
    last_day: Option<Date>,
    audience: Option<Audience>,
    time_of_day: Option<TimeOfDay>,
    is_location_guessed: bool,
    uses_prices_left: bool,
    language: Option<QueryLanguage>,
}

impl Search {
    /// `place` names the query's location filter in the results.
    #[must_use]
    pub const fn new(query: Query, place: Option<ExtractedPlace>, only_available: bool) -> Self {
        Self {
            query,
            place,
            only_available,
            seller: None,
            first_day: None,
            last_day: None,
            audience: None,
            time_of_day: None,
            is_location_guessed: false,
            uses_prices_left: false,
            language: None,
        }
    }

    /// Restricts the search to these days at each venue. Both are inclusive.
    #[must_use]
    pub const fn on_days(mut self, first: Option<Date>, last: Option<Date>) -> Self {
        self.first_day = first;
        self.last_day = last;
        self
    }

    /// Restricts the search to these start times at each venue, whatever its text says.
    #[must_use]
    pub const fn at_times(mut self, time_of_day: Option<TimeOfDay>) -> Self {
        self.time_of_day = time_of_day;
        self
    }

    /// Restricts the search to events that suit an audience, whatever its text says.
    #[must_use]
    pub const fn for_audience(mut self, audience: Option<Audience>) -> Self {
        self.audience = audience;
        self
    }

    /// A guessed location, such as the node's own, affects the ranking but does not answer "near me".
    #[must_use]
    pub const fn with_guessed_location(mut self, is_guessed: bool) -> Self {
        self.is_location_guessed = is_guessed;
        self
    }

    /// Applies a maximum price and the order by price to the tickets that are left, as pages do, instead of all public prices.
    #[must_use]
    pub const fn with_prices_left(mut self, uses_prices_left: bool) -> Self {
        self.uses_prices_left = uses_prices_left;
        self
    }

    /// Sets the language of the text, which applies unless its words show another.
    #[must_use]
    pub const fn in_language(mut self, language: Option<QueryLanguage>) -> Self {
        self.language = language;
        self
    }

    /// Restricts the search to a seller's current events. `None` searches everything.
    #[must_use]
    pub const fn for_seller(mut self, seller: Option<OrganizationId>) -> Self {
        self.seller = seller;
        self
    }
}

/// Infers the location from the account's postal code, else from the IP address, else from the node's own
/// location. The account is ignored if its leader does not respond quickly, so that search never depends
/// on another node.
#[compile_once]
pub async fn locate_caller(context: &RequestContext) -> InferredLocation {
    if let Some(id) = context.account_id().filter(|_id| context.seller_host.is_none()) {
        let lookup = context.node().finder().accounts.location(context.node(), id);
        if let Ok(Some(point)) = tokio::time::timeout(ACCOUNT_LOOKUP_TIMEOUT, lookup).await {
            return InferredLocation { point: Some(point), is_own: true };
        }
    }
    let origin = context.geo().geography().locate_ip(IpPrefix::from_ip(context.ip));
    InferredLocation { point: origin.point, is_own: origin.kind == LocationSource::AddressRange }
}

/// Runs a search. The results always name the time zone in which dates were interpreted.
///
/// # Errors
/// `invalid-query`, `unknown-zip` or `invalid-cursor`.
#[compile_once]
pub async fn search(node: &dyn NodeServices, request: Search) -> Result<Results, Problem> {
    Ok(search_with_alternatives(node, request).await?.results)
}

/// Like [`search`]. If the words match nothing, also returns the other events that meet the conditions.
///
/// # Errors
/// See [`search`].
#[compile_once]
pub async fn search_with_alternatives(
    node: &dyn NodeServices,
    request: Search,
) -> Result<SearchOutcome, Problem> {
    Ok(search_with_filter(node, request).await?.0)
}

/// Like [`search_with_alternatives`]. Also returns the filter that selects each result's performance.
///
/// # Errors
/// See [`search`].
#[compile_once]
pub async fn search_with_filter(
    node: &dyn NodeServices,
    request: Search,
) -> Result<(SearchOutcome, PerformanceFilter), Problem> {
    let scope = Scope {
        events: request.seller.map(|seller| current_event_ids(node, seller)),
        zones: Arc::clone(&node.finder().venue_places().zones),
        first_day: request.first_day,
        last_day: request.last_day,
        audience: request.audience,
        time_of_day: request.time_of_day,
        is_near_guessed: request.is_location_guessed,
        language: request.language,
    };
    let mut filter = PerformanceFilter::new(node);
    filter.only_available = request.only_available;
    filter.price_max = request.query.filters.price_max;
    filter.uses_prices_left = request.uses_prices_left;
    filter.accessibility = request.query.filters.accessibility;
    let Search { query, place, .. } = request;
    let zone = query.zone.clone();
    let search = move |index: &Index| {
        let is_for_events = scope.events.is_some()
            || scope.first_day.or(scope.last_day).is_some()
            || scope.audience.is_some()
            || scope.time_of_day.is_some();
        let mut search_index = |query: &Query| search_performances(index, &scope, query, &mut filter);
        let found = if is_for_events {
            search_index(&query)
        } else {
            super::help::search_with_articles(&query, search_index)
        };
        found.map(|found| (found, filter))
    };
    let found = node.finder().run_search(search).await;
    let (mut found, filter) =
        found.ok_or_else(|| Problem::new(kinds::STOPPING))?.map_err(search_error_problem)?;
    found.results.understood.place = place.or(found.results.understood.place);
    found.results.understood.zone.get_or_insert(zone);
    Ok((found, filter))
}

/// Searches again if the text adds conditions to `filter`. They are known only after a search, and the index has only an
/// event's lowest price on any day.
fn search_performances(
    index: &Index,
    scope: &Scope,
    query: &Query,
    filter: &mut PerformanceFilter,
) -> Result<SearchOutcome, SearchError> {
    let search = |filter: &PerformanceFilter| {
        let is_wanted = |key, start| filter.has_match_at(key, start);
        let shown_price = |result| filter.shown_price(result);
        index.search_with_prices(
            scope,
            query,
            filter.has_conditions().then_some(&is_wanted as AvailabilityCheck<'_>),
            filter.uses_prices_left.then_some(&shown_price as PriceLookup<'_>),
        )
    };
    let found = search(filter)?;
    let price_max = found.results.understood.price_max;
    let accessibility = found.conditions.accessibility;
    if price_max.is_none() && !found.conditions.only_available && filter.accessibility.has(accessibility) {
        return Ok(found);
    }
    filter.price_max = filter.price_max.or(price_max);
    filter.accessibility = filter.accessibility.with(accessibility);
    filter.only_available |= found.conditions.only_available;
    search(filter)
}

/// Returns names that start with the text, allowing for typos.
///
/// # Errors
/// `invalid-query` if the text is too long.
#[compile_once]
pub async fn suggest(
    node: &dyn NodeServices,
    text: String,
    near: Option<Point>,
) -> Result<Vec<Suggestion>, Problem> {
    suggest_for_seller(node, None, text, near).await
}

/// Like [`suggest`]. With a `seller`, returns only the titles of its current events.
///
/// # Errors
/// See [`suggest`].
#[compile_once]
pub async fn suggest_for_seller(
    node: &dyn NodeServices,
    seller: Option<OrganizationId>,
    text: String,
    near: Option<Point>,
) -> Result<Vec<Suggestion>, Problem> {
    let events = seller.map(|seller| current_event_ids(node, seller));
    let found = node
        .finder()
        .run_search(move |index| index.suggest_among(events.as_deref(), &text, near, Timestamp::now()))
        .await;
    found.ok_or_else(|| Problem::new(kinds::STOPPING))?.map_err(search_error_problem)
}

fn current_event_ids(node: &dyn NodeServices, seller: OrganizationId) -> Vec<u128> {
    let now_ms = node.replica().now_ms();
    let catalog = node.replica().catalog_cache().read();
    catalog.current_listed_events_of(Some(seller), now_ms).map(|event| event.id.0).collect()
}

/// Returns the center of the account's postal code.
pub(super) fn account_location(node: &dyn NodeServices, account: &Account) -> Option<Point> {
    let code = account.zip.as_ref()?.as_str();
    resolve_account_postal_code(code)
        .or_else(|| {
            Some(PlaceResolver::default().resolve_postal_code(code, node.finder().index()).ok()?.place)
        })?
        .point
}

/// Converts a search error into a problem.
fn search_error_problem(error: SearchError) -> Problem {
    let detail = error.to_string();
    let of = |parameter: &str| invalid_param(parameter, &detail);
    match error {
        SearchError::Index(failed) => Problem::internal(&failed),
        SearchError::Refused(refusal) => match refusal {
            Refusal::Text(_) => of("q"),
            Refusal::UnknownZip(unknown) => {
                let near: Vec<_> = unknown.near.iter().map(ToString::to_string).collect();
                Problem::new(kinds::UNKNOWN_ZIP).detail(detail).with_extension("near", near)
            }
            Refusal::NowhereZip(_) => of("zip"),
            Refusal::Radius => of("radius_km"),
            Refusal::Dates => of("to"),
            Refusal::Cursor => Problem::new(kinds::INVALID_CURSOR),
            Refusal::SortWithoutPlace => of("sort"),
        },
    }
}
