//! Query string parsing and cursor pagination.

use std::ops::RangeInclusive;

use axum::extract::FromRequestParts;
use axum::http::Uri;
use axum::http::request::Parts;
use data_encoding::BASE64URL_NOPAD;
use marquee_services::orders::account_lists::OrderPage;
use marquee_services::problem::{Problem, kinds};
use marquee_state::sanitize::strip_invisible;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use utoipa::openapi::path::{Parameter, ParameterIn};
use utoipa::{IntoParams, ToSchema};

use crate::App;

const DEFAULT_PAGE_SIZE: usize = 50;
/// Allowed page sizes.
pub const PAGE_SIZE_RANGE: RangeInclusive<usize> = 1..=200;

/// The query string, without control and direction characters, because responses repeat its values.
#[derive(Debug)]
pub struct Query<T>(pub T);

impl<T: DeserializeOwned> FromRequestParts<App> for Query<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _app: &App) -> Result<Self, Problem> {
        let sanitized =
            sanitize_query(&parts.uri).map(|query| format!("/?{query}").parse::<Uri>()).transpose();
        let sanitized =
            sanitized.map_err(|error| Problem::new(kinds::INVALID_QUERY).detail(error.to_string()))?;
        match axum::extract::Query::try_from_uri(sanitized.as_ref().unwrap_or(&parts.uri)) {
            Ok(axum::extract::Query(query)) => Ok(Self(query)),
            Err(rejection) => {
                // The error's source names the parameter and the reason.
                let source = std::error::Error::source(&rejection).map(ToString::to_string);
                Err(Problem::new(kinds::INVALID_QUERY).detail(source.unwrap_or_default()))
            }
        }
    }
}

/// Returns the query without invisible characters, or `None` if it has none.
fn sanitize_query(uri: &Uri) -> Option<String> {
    let query = uri.query().filter(|query| query.contains('%') || !query.is_ascii())?;
    let pairs = || form_urlencoded::parse(query.as_bytes());
    if pairs().all(|(name, value)| strip_invisible(&name) == name && strip_invisible(&value) == value) {
        return None;
    }
    let visible = pairs().map(|(name, value)| (strip_invisible(&name), strip_invisible(&value)));
    Some(form_urlencoded::Serializer::new(String::new()).extend_pairs(visible).finish())
}

/// Pagination parameters: `limit` (1 to 200, default 50) and `cursor`.
#[derive(Debug)]
pub struct Pagination {
    /// Maximum number of items.
    pub limit: usize,
    /// The encoded position that was passed to [`PagedList::new`] for the previous page.
    pub after: Option<Vec<u8>>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct PaginationQuery {
    /// Maximum number of items. Defaults to 50.
    limit: Option<usize>,
    /// The `next` value of the previous page.
    cursor: Option<String>,
}

impl IntoParams for Pagination {
    fn into_params(parameter_in: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        PaginationQuery::into_params(parameter_in)
    }
}

impl FromRequestParts<App> for Pagination {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Query(query) = Query::<PaginationQuery>::from_request_parts(parts, app).await?;
        let limit = query.limit.unwrap_or(DEFAULT_PAGE_SIZE);
        if !PAGE_SIZE_RANGE.contains(&limit) {
            let least = PAGE_SIZE_RANGE.start();
            let most = PAGE_SIZE_RANGE.end();
            return Err(Problem::new(kinds::INVALID_QUERY)
                .detail(format!("limit: {limit} is not a number from {least} to {most}")));
        }
        Self::from_cursor(limit, query.cursor)
    }
}

impl Pagination {
    /// Parses a cursor. The caller has checked `limit`.
    pub fn from_cursor(limit: usize, cursor: Option<String>) -> Result<Self, Problem> {
        let decode = |cursor: String| BASE64URL_NOPAD.decode(cursor.as_bytes());
        let after = cursor.map(decode).transpose().map_err(|_garbage| Self::invalid_cursor())?;
        Ok(Self { limit, after })
    }

    /// Decodes the cursor into a position.
    ///
    /// # Errors
    /// `invalid-cursor` if it is not a cursor of this list.
    pub fn decode_cursor<T: DeserializeOwned>(&self) -> Result<Option<T>, Problem> {
        let read = |bytes: &Vec<u8>| rmp_serde::from_slice(bytes).map_err(|_garbage| Self::invalid_cursor());
        self.after.as_ref().map(read).transpose()
    }

    /// Returns the `invalid-cursor` problem.
    pub(crate) fn invalid_cursor() -> Problem {
        Problem::new(kinds::INVALID_CURSOR)
    }
}

/// A page of a list.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = List)]
pub struct PagedList<T> {
    /// The items of this page.
    pub items: Vec<T>,
    /// The `cursor` of the next page; null on the last page.
    pub next: Option<String>,
    /// Ids of items that may belong on this page but cannot be read right now, for example because their
    /// box office is offline. Only an account's bookings, tickets and box offices have it, and only if there are any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unavailable: Vec<String>,
}

impl<T> PagedList<T> {
    /// Creates a page. `last` is the position of its last item, if more items follow.
    pub fn new(items: Vec<T>, last: Option<impl Serialize>) -> Self {
        Self { items, next: last.and_then(encode_cursor), unavailable: Vec::new() }
    }

    /// Creates a page from `items`, which were rendered from `orders`.
    pub fn of_orders(items: Vec<T>, orders: &OrderPage) -> Self {
        let unavailable = orders.unavailable.iter().map(ToString::to_string).collect();
        Self { unavailable, ..Self::new(items, orders.next) }
    }
}

/// Encodes a position as a URL-safe cursor.
pub fn encode_cursor(position: impl Serialize) -> Option<String> {
    // Positions are ids and timestamps, which always serialize.
    rmp_serde::to_vec(&position).ok().map(|bytes| BASE64URL_NOPAD.encode(&bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_and_direction_characters_are_removed_from_queries() {
        let sanitized = |uri: &str| sanitize_query(&uri.parse::<Uri>().unwrap());
        assert_eq!(sanitized("/search?q=a%1B%E2%80%AEb+%26&to=%00").as_deref(), Some("q=ab+%26&to="));
        assert_eq!(sanitized("/search?q=Zo%C3%AB"), None);
    }

    #[test]
    fn cursor_round_trips_its_position() {
        let list = PagedList::new(vec![1], Some((7u64, "b")));
        let after = BASE64URL_NOPAD.decode(list.next.unwrap().as_bytes()).unwrap();
        let page = Pagination { limit: 1, after: Some(after) };
        assert_eq!(page.decode_cursor::<(u64, String)>().unwrap(), Some((7, "b".to_owned())));
        assert_eq!(page.decode_cursor::<Vec<bool>>().unwrap_err().code(), "invalid-cursor");
        assert_eq!(PagedList::new(vec![1], None::<u8>).next, None);
    }
}
