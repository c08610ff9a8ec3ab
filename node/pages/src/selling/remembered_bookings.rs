//! The guest bookings that a browser has opened, for "My bookings".
//!
//! One cookie lists them with their access tokens, so any node can show the list without storing anything.

use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::selling::guest_tokens;
use marquee_http::web::bookings_cookie::{self, BOOKINGS_COOKIE, BOOKINGS_MAX, BOOKINGS_PATH};
use marquee_http::web::cookies;
use marquee_ledger::command::Secret;
use marquee_ledger::{Order, OrderId};

use super::purchase_dates::has_own_page;
use crate::web::visit::{EmptyForm, PageContext, PostedForm, redirect_to};

/// Order ids with their unverified tokens, the most recently added first.
pub(crate) struct RememberedBookings(Vec<(OrderId, Secret)>);

impl RememberedBookings {
    /// Reads the cookie, and skips malformed entries.
    pub(crate) fn from_headers(headers: &HeaderMap) -> Self {
        let parse = |entry: &str| {
            let (order, token) = entry.split_once(':')?;
            Some((order.parse::<OrderId>().ok()?, guest_tokens::decode(token)?))
        };
        let entries = cookies::get(headers, BOOKINGS_COOKIE).unwrap_or_default().split('.');
        Self(entries.take(BOOKINGS_MAX).filter_map(parse).collect())
    }

    pub(crate) fn order_ids(&self) -> Vec<OrderId> {
        let mut ids: Vec<OrderId> = self.0.iter().map(|(order, _token)| *order).collect();
        ids.sort_unstable();
        ids.dedup();
        ids
    }

    /// Returns whether the browser has the order's current token.
    pub(crate) fn grants_access(&self, order: &Order) -> bool {
        self.0.contains(&(order.id, order.secret))
    }

    /// Returns the token for a booking's page. The booking's own cookie is not sent to other nodes.
    pub(crate) fn token_for_path(&self, path: &str) -> Option<Secret> {
        let id: OrderId = path.strip_prefix("/bookings/")?.split('/').next()?.parse().ok()?;
        self.0.iter().find(|(order, _token)| *order == id).map(|(_order, token)| *token)
    }

    /// Returns the cookie's value with these bookings first. The oldest ones are dropped if the list is full.
    fn encode_with(&self, ids: &[OrderId], token: Secret) -> String {
        let others = self.0.iter().copied().filter(|(order, _token)| !ids.contains(order));
        let entries = ids.iter().map(|id| (*id, token)).chain(others).take(BOOKINGS_MAX);
        let entries = entries.map(|(order, token)| format!("{order}:{}", guest_tokens::encode(token)));
        entries.collect::<Vec<_>>().join(".")
    }
}

/// Builds the cookie that adds those orders to the list that the visitor's token opens and that are not listed yet.
pub(crate) fn remember(page_context: &PageContext, orders: &[Order]) -> Option<HeaderValue> {
    let token = page_context.credentials().token?;
    let added = orders.iter().filter(|order| {
        order.secret == token && has_own_page(order) && !page_context.remembered.grants_access(order)
    });
    let ids: Vec<OrderId> = added.map(|order| order.id).collect();
    if ids.is_empty() {
        return None;
    }
    let value = page_context.remembered.encode_with(&ids, token);
    bookings_cookie::set_cookie_header(&page_context.app, &value)
}

/// Removes the listed bookings and their tokens from this browser.
pub(crate) async fn forget_bookings(
    page_context: PageContext,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let list = cookies::set_path_cookie_header(&page_context.app, BOOKINGS_COOKIE, "", BOOKINGS_PATH, 0);
    let tokens = page_context
        .remembered
        .order_ids()
        .into_iter()
        .filter_map(|id| page_context.expired_order_cookie(id));
    let mut response = redirect_to("/bookings");
    for cookie in tokens.chain(list) {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    Ok(response)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(value: &str) -> RememberedBookings {
        let mut headers = HeaderMap::new();
        headers.insert(header::COOKIE, format!("{BOOKINGS_COOKIE}={value}").parse().unwrap());
        RememberedBookings::from_headers(&headers)
    }

    #[test]
    fn the_list_is_bounded_and_keeps_the_latest_tokens() {
        let id = |counter: u64| OrderId::from_parts(1, 1, counter);
        let mut value = "junk.ord_1:x".to_owned();
        for number in 1..=30 {
            value = parse(&value).encode_with(&[id(number)], Secret(number.into()));
        }
        value = parse(&value).encode_with(&[id(25)], Secret(0));
        assert!(value.len() < 1_200, "{value}");
        let list = parse(&value);
        assert_eq!(list.order_ids(), (11..=30).map(id).collect::<Vec<_>>());
        assert_eq!(list.token_for_path(&format!("/bookings/{}/cancel", id(25))), Some(Secret(0)));
        assert_eq!(list.token_for_path(&format!("/bookings/{}", id(10))), None);
    }
}
