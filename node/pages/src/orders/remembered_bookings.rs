//! The guest bookings that a browser has opened, for "My bookings" and for the other orders of their purchases.
//!
//! One cookie lists them with their access tokens, so any node can show the list without storing anything.

use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::Response;
use marquee_http::App;
use marquee_http::credentials::bookings_cookie::{BOOKINGS_COOKIE, BOOKINGS_MAX, BOOKINGS_PATH};
use marquee_http::credentials::{bookings_cookie, cookies, guest_tokens};
use marquee_ledger::command::Secret;
use marquee_ledger::{Order, OrderId};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_services::sales::SalesService;

use super::booking::access::find_token;
use crate::site::page_context::{EmptyForm, PageContext, PostedForm, redirect_to};
use crate::transfers::remembered_tickets::RememberedTickets;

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

    /// Returns whether a listed booking is at the venue of the order `id`.
    pub(crate) fn has_venue_of(&self, id: OrderId) -> bool {
        self.0.iter().any(|(listed, _token)| listed.partition() == id.partition())
    }

    /// Returns the token that opens `order`: `own`, or one to which a listed booking of its `purchase` entitles.
    pub(crate) fn token_for(
        &self,
        selling: &SalesService,
        own: Option<Secret>,
        purchase: &[Order],
        order: &Order,
    ) -> Option<Secret> {
        let listed = self.0.iter().filter(|(id, _token)| purchase.iter().any(|other| other.id == *id));
        let tokens: Vec<Secret> = own.into_iter().chain(listed.map(|(_id, token)| *token)).collect();
        find_token(selling, &tokens, purchase, order)
    }

    /// Returns the token for a request. `own` is from the cookie of the path, which a browser has only for the order
    /// whose link it opened, and only on one node.
    pub(crate) fn token_for_path(&self, app: &App, path: &str, own: Option<Secret>) -> Option<Secret> {
        let id = path.strip_prefix("/bookings/").and_then(|rest| rest.split('/').next()?.parse().ok());
        let Some(id) = id.filter(|id| self.has_venue_of(*id)) else { return own };
        // The handler reads the order again, and reports a failure.
        let found = app.selling.order_with_receipt(id).ok().flatten().and_then(|stored| {
            let purchase = app.selling.purchase_orders(&stored.order, RemoteRecords::none()).ok()?;
            self.token_for(&app.selling, own, &purchase, &stored.order)
        });
        found.or(own).or_else(|| self.listed_token(id))
    }

    fn listed_token(&self, id: OrderId) -> Option<Secret> {
        self.0.iter().find(|(order, _token)| *order == id).map(|(_order, token)| *token)
    }

    /// Returns the cookie's value with this booking first. The oldest one is dropped if the list is full.
    fn encode_with(&self, id: OrderId, token: Secret) -> String {
        let others = self.0.iter().copied().filter(|(order, _token)| *order != id);
        let entries = std::iter::once((id, token)).chain(others).take(BOOKINGS_MAX);
        let entries = entries.map(|(order, token)| format!("{order}:{}", guest_tokens::encode(token)));
        entries.collect::<Vec<_>>().join(".")
    }
}

/// Builds the cookie that adds an order to the list, if the visitor's token opens it and it is not listed yet. A team
/// member's link is listed too, for the other orders of its purchase, but "My bookings" does not show it.
pub(crate) fn remember(page_context: &PageContext, order: &Order) -> Option<HeaderValue> {
    let remembered = &page_context.remembered;
    let token = page_context.credentials().token?;
    if remembered.grants_access(order) || remembered.listed_token(order.id) == Some(token) {
        return None;
    }
    find_token(&page_context.app.selling, &[token], &[], order)?;
    bookings_cookie::set_cookie_header(&page_context.app, &remembered.encode_with(order.id, token))
}

/// Removes the listed bookings and received tickets, with their tokens, from this browser.
pub(crate) async fn forget_bookings(
    page_context: PageContext,
    headers: HeaderMap,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let list = cookies::set_path_cookie_header(&page_context.app, BOOKINGS_COOKIE, "", BOOKINGS_PATH, 0);
    let tokens = page_context
        .remembered
        .order_ids()
        .into_iter()
        .filter_map(|id| page_context.expired_order_cookie(id));
    let mut response = redirect_to("/bookings");
    let tickets = RememberedTickets::from_headers(&headers).expired_cookies(&page_context);
    for cookie in tokens.chain(list).chain(tickets) {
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
            value = parse(&value).encode_with(id(number), Secret(number.into()));
        }
        value = parse(&value).encode_with(id(25), Secret(0));
        assert!(value.len() < 1_200, "{value}");
        let list = parse(&value);
        assert_eq!(list.order_ids(), (11..=30).map(id).collect::<Vec<_>>());
        assert_eq!(list.listed_token(id(25)), Some(Secret(0)));
        assert_eq!(list.listed_token(id(10)), None);
    }
}
