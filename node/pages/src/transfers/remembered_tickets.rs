//! The tickets that a browser has received as a guest, for "My bookings".
//!
//! A ticket's page does not receive the cookie that lists guest bookings, so it cannot add to that list. Each ticket has
//! its own cookie instead.

use axum::http::{HeaderMap, HeaderValue};
use marquee_http::credentials::bookings_cookie::{BOOKINGS_MAX, BOOKINGS_PATH, RECEIVED_TICKET_PREFIX};
use marquee_http::credentials::{cookies, guest_tokens};
use marquee_ledger::command::Secret;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::orders::permissions::{CallerCredentials, TicketRole};
use marquee_services::sales::SalesService;

use crate::site::page_context::PageContext;

/// How long a browser lists a ticket after it has expired. The limit keeps the cookies from accumulating.
const LISTED_AFTER_EXPIRY_SECONDS: u64 = 30 * 24 * 60 * 60;

/// Ticket ids with their unverified tokens, the most recently added first.
pub(crate) struct RememberedTickets(Vec<(TicketId, Secret)>);

impl RememberedTickets {
    /// Reads the cookies, and skips malformed ones.
    pub(crate) fn from_headers(headers: &HeaderMap) -> Self {
        let mut tickets: Vec<(TicketId, Secret)> = cookies::names(headers)
            .filter_map(|name| {
                let id = name.strip_prefix(RECEIVED_TICKET_PREFIX)?.parse::<TicketId>().ok()?;
                Some((id, guest_tokens::decode(cookies::get(headers, name)?)?))
            })
            .collect();
        tickets.reverse();
        tickets.truncate(BOOKINGS_MAX);
        Self(tickets)
    }

    pub(crate) fn order_ids(&self) -> Vec<OrderId> {
        let mut ids: Vec<OrderId> = self.0.iter().map(|(id, _token)| id.order()).collect();
        ids.sort_unstable();
        ids.dedup();
        ids
    }

    /// Returns the indices of the order's tickets whose current token the browser has.
    pub(crate) fn held_indices(&self, selling: &SalesService, order: &Order) -> Vec<u8> {
        let listed = self.0.iter().filter(|(id, _token)| id.order() == order.id);
        let held = listed.filter_map(|(id, token)| {
            let credentials = CallerCredentials { account: None, token: None, ticket_token: Some(*token) };
            id.index()
                .filter(|index| selling.ticket_role(order, *index, &credentials) == Some(TicketRole::Holder))
        });
        held.collect()
    }

    /// Builds the headers that remove the tickets and their tokens from the browser.
    pub(crate) fn expired_cookies(&self, page_context: &PageContext) -> Vec<HeaderValue> {
        let expired = self.0.iter().flat_map(|(id, _token)| {
            [list_cookie(page_context, *id, "", 0), page_context.expired_ticket_cookie(*id)]
        });
        expired.flatten().collect()
    }
}

/// Builds the cookie that lists a guest's ticket, which expires at `expiry_ms`.
pub(super) fn remember(
    page_context: &PageContext,
    id: TicketId,
    token: Secret,
    expiry_ms: u64,
) -> Option<HeaderValue> {
    let seconds = expiry_ms.saturating_sub(page_context.app.now_ms()) / 1_000 + LISTED_AFTER_EXPIRY_SECONDS;
    list_cookie(page_context, id, &guest_tokens::encode(token), seconds)
}

/// The cookie is limited to this host name, like the one that opens the ticket's page.
fn list_cookie(page_context: &PageContext, id: TicketId, value: &str, seconds: u64) -> Option<HeaderValue> {
    let name = format!("{RECEIVED_TICKET_PREFIX}{id}");
    cookies::set_host_cookie_header(&page_context.app, &name, value, BOOKINGS_PATH, seconds)
}
