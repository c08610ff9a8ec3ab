//! The cookie that lists a guest's bookings: entries of the form `order:token`, separated by dots, newest first.
//!
//! It has tokens from all venues. A box office machine can be stolen, so a request that is forwarded to one carries
//! only the entries of the request's venue.

use axum::http::{HeaderMap, HeaderValue, header};
use marquee_ledger::OrderId;

use super::cookies;
use crate::App;

/// Name of the cookie.
pub const BOOKINGS_COOKIE: &str = "marquee_bookings";
/// Followed by a ticket's id, names the cookie that lists a ticket that a guest has received.
pub const RECEIVED_TICKET_PREFIX: &str = "marquee_received_";
/// Keeps the cookie at about 1 kB, and the headers that forget all bookings at about 2 kB.
pub const BOOKINGS_MAX: usize = 20;
/// The path under which browsers send the cookie.
pub const BOOKINGS_PATH: &str = "/bookings";
/// How long a browser keeps a guest's order tokens.
pub const ORDER_COOKIE_SECONDS: u64 = 365 * 24 * 60 * 60;

/// Returns the `Set-Cookie` header that stores a list of entries.
#[must_use]
pub fn set_cookie_header(app: &App, list: &str) -> Option<HeaderValue> {
    cookies::set_path_cookie_header(app, BOOKINGS_COOKIE, list, BOOKINGS_PATH, ORDER_COOKIE_SECONDS)
}

/// The entries that were removed from a request.
#[derive(Default)]
pub(crate) struct WithheldBookings(Vec<String>);

impl WithheldBookings {
    /// Removes the bookings of all venues except `venue` from a request.
    pub(crate) fn take(request: &mut HeaderMap, venue: u32) -> Self {
        let Some(list) = cookies::get(request, BOOKINGS_COOKIE) else { return Self::default() };
        let (own, others): (Vec<_>, Vec<_>) =
            list.split('.').take(BOOKINGS_MAX).map(str::to_owned).partition(|entry| {
                let order = entry.split(':').next().and_then(|order| order.parse::<OrderId>().ok());
                order.is_some_and(|order| order.partition() == venue)
            });
        cookies::remove(request, BOOKINGS_COOKIE);
        if let Ok(cookie) = HeaderValue::try_from(format!("{BOOKINGS_COOKIE}={}", own.join("."))) {
            request.append(header::COOKIE, cookie);
        }
        Self(others)
    }

    /// Adds the entries to a response that rewrites the cookie, so that the browser does not lose them.
    ///
    /// `set_cookie` builds the new header from the merged list. The response's own attributes are discarded: a stolen
    /// box office could choose ones that expose the cookie.
    pub(crate) fn restore(&self, response: &mut HeaderMap, set_cookie: impl Fn(&str) -> Option<HeaderValue>) {
        let header::Entry::Occupied(mut set_cookies) = response.entry(header::SET_COOKIE) else { return };
        for cookie in set_cookies.iter_mut() {
            if let Some(merged) = self.merged_list(cookie).and_then(|list| set_cookie(&list)) {
                *cookie = merged;
            }
        }
    }

    fn merged_list(&self, set_cookie: &HeaderValue) -> Option<String> {
        let rest = set_cookie.to_str().ok()?.strip_prefix(BOOKINGS_COOKIE)?.strip_prefix('=')?;
        let (list, _attributes) = rest.split_once(';')?;
        let entries: Vec<_> =
            list.split('.').chain(self.0.iter().map(String::as_str)).take(BOOKINGS_MAX).collect();
        Some(entries.join("."))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_venues_are_withheld_from_the_request_and_restored_in_the_response() {
        let [own, other, new] = [(7, 1), (8, 2), (7, 3)]
            .map(|(venue, counter)| format!("{}:token", OrderId::from_parts(1, venue, counter)));
        let mut request = HeaderMap::new();
        request.insert(header::COOKIE, format!("a=1; {BOOKINGS_COOKIE}={other}.{own}").parse().unwrap());
        let withheld = WithheldBookings::take(&mut request, 7);
        assert!(request.get_all(header::COOKIE).iter().eq(["a=1", &format!("{BOOKINGS_COOKIE}={own}")]));

        let set_cookie = |list: &str| format!("{BOOKINGS_COOKIE}={list}; Path=/bookings; HttpOnly");
        let mut response = HeaderMap::new();
        response.append(header::SET_COOKIE, HeaderValue::from_static("b=2; Path=/"));
        response
            .append(header::SET_COOKIE, format!("{BOOKINGS_COOKIE}={new}.{own}; Path=/").parse().unwrap());
        withheld.restore(&mut response, |list| set_cookie(list).parse().ok());
        let expected = ["b=2; Path=/", &set_cookie(&format!("{new}.{own}.{other}"))];
        assert!(response.get_all(header::SET_COOKIE).iter().eq(expected));
    }
}
