//! Access to a checkout, and to the order that it has placed.
//!
//! The response to the order form carries a guest's access token, and it can get lost. The browser then gets the token
//! by resubmitting the form, whose idempotency key is bound to its sender, or by reopening the checkout with the cookie
//! of [`checkout_proof_cookie`]. The response replaces that cookie with [`attempt_proof`], which opens no booking, so a
//! forgotten booking stays forgotten.

use axum::http::{HeaderValue, header};
use axum::response::Response;
use marquee_http::credentials::{cookies, guest_tokens};
use marquee_ledger::command::{Holder, Secret};
use marquee_ledger::orders::order::PaymentStatus;
use marquee_ledger::{Hold, HoldId, Order, OrderId, PerformanceId};
use marquee_services::holds::seat_holds::HoldTrace;
use marquee_services::problem::{Problem, kinds};

use super::basket::Basket;
use crate::exchanges::review::may_check_out;
use crate::orders::confirmation::mark_buying_browser;
use crate::site::page_context::{
    CHECKOUT_COOKIE, HELD_COOKIE_SECONDS, PageContext, hash_parts, redirect_to, truncate_hash,
};

/// The state of a hold at checkout.
pub(super) enum HoldLookup {
    /// The seats are still held.
    Open(Hold),
    /// An order was placed. Going back, reloading or resubmitting shows the booking.
    Ordered(OrderId),
    /// The hold expired and the seats are on sale again.
    Expired(PerformanceId),
}

/// Looks up a hold that belongs to this account or browser.
pub(super) fn find_own_hold(page_context: &PageContext, id: HoldId) -> Result<HoldLookup, Problem> {
    let may_open = |hold: &Hold| may_check_out(page_context, hold);
    match page_context.app.selling.trace_hold(id, &may_open, page_context.paid)? {
        HoldTrace::Held(hold) => Ok(match hold.order {
            Some(order) => HoldLookup::Ordered(order),
            None if hold.expires_at_ms > page_context.app.now_ms() => HoldLookup::Open(*hold),
            None => HoldLookup::Expired(hold.performance),
        }),
        HoldTrace::Expected(order) => Ok(HoldLookup::Ordered(order)),
        HoldTrace::Ordered { order, .. }
            if is_signed_in_buyer(page_context, &order) || has_missed_order(page_context, &order) =>
        {
            Ok(HoldLookup::Ordered(order.id))
        }
        // A used payment link must not look expired, or its customer might buy again. The order has a new secret, so
        // any token passes, and this must grant no access.
        HoldTrace::Ordered { is_from_clerk: true, .. } if page_context.credentials().token.is_some() => {
            Err(Problem::new(kinds::HOLD_ORDERED))
        }
        HoldTrace::Ordered { .. } | HoldTrace::Unknown => {
            page_context.held.map(HoldLookup::Expired).ok_or_else(Problem::hold_expired)
        }
    }
}

/// Builds the cookie that proves that this browser placed a guest's hold, for use after the ledger has deleted it.
/// A waiting list offer gets none, because several browsers can open it.
pub(super) fn checkout_proof_cookie(
    page_context: &PageContext,
    id: HoldId,
    hold: &Hold,
) -> Option<HeaderValue> {
    page_context.visitor.filter(|visitor| hold.holder == Holder::Guest(visitor.0))?;
    checkout_cookie(page_context, id, &guest_tokens::encode(checkout_proofs(page_context, id).next()?))
}

/// Returns the order with which this visitor last tried to pay for one of the basket's open holds.
///
/// The cookie that names the order is not authenticated. Several people may have the link to an offer or a phone order,
/// so access to the hold is not enough either. An account's order is never shown after signing out.
pub(super) fn previous_attempt(
    page_context: &PageContext,
    basket: &Basket,
) -> Result<Option<Order>, Problem> {
    let Some(order) = page_context.paid else { return Ok(None) };
    Ok(page_context.app.selling.find_order(order)?.filter(|order| {
        let Some(line) = basket.line(order.hold) else { return false };
        if order.buyer.account.is_some() {
            return is_signed_in_buyer(page_context, order);
        }
        page_context.visitor.is_some_and(|visitor| line.hold.holder == Holder::Guest(visitor.0))
            || page_context.checkout_proof == Some(attempt_proof(order))
    }))
}

/// Returns the proof that a browser received the response to the form that placed `order`.
fn attempt_proof(order: &Order) -> Secret {
    let secret = order.original_secret().0.to_be_bytes();
    Secret(truncate_hash(&blake3::derive_key("marquee checkout attempt", &secret)))
}

/// Responds to a request for a checkout that is complete.
pub(super) fn redirect_to_booking(page_context: &PageContext, id: OrderId) -> Result<Response, Problem> {
    // The proofs of a basket's holds are not all deleted, so they count only until its booking has been shown.
    let is_unseen =
        |order: &Order| !order.is_basket_member() || page_context.basket.find(order.hold).is_some();
    Ok(match page_context.app.selling.order_with_receipt(id)? {
        Some(found) if has_missed_order(page_context, &found.order) && is_unseen(&found.order) => {
            grant_booking(page_context, &found.order)
        }
        Some(_) | None => redirect_to(&format!("/bookings/{id}")),
    })
}

/// Redirects the browser that placed the order to its booking, with the cookies that open it.
pub(super) fn grant_booking(page_context: &PageContext, order: &Order) -> Response {
    // If the gateway or bank requires a further step, the booking page forwards the buyer there. The buyer
    // returns to the booking page afterward.
    let query = if matches!(order.payment, PaymentStatus::ActionRequired { .. }) { "?go-on=yes" } else { "" };
    let mut response = redirect_to(&format!("/bookings/{}{query}", order.id));
    // The current secret may belong to somebody else, after a change of the buyer.
    let secret = order.original_secret();
    let is_exchange = order.replacement().is_some();
    let is_guest = order.buyer.account.is_none();
    // The payer of an exchange's payment link may not be signed in.
    let needs_token = is_guest || (is_exchange && !is_signed_in_buyer(page_context, order));
    let proof = guest_tokens::encode(attempt_proof(order));
    let cookies = [
        page_context.paid_checkout_cookie(order.hold, order.id),
        page_context.order_cookie(order.id, secret).filter(|_cookie| needs_token),
        checkout_cookie(page_context, order.hold, &proof),
    ];
    for cookie in cookies.into_iter().flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    if is_guest && !is_exchange {
        mark_buying_browser(page_context, order.id, secret, &mut response);
    }
    response
}

fn is_signed_in_buyer(page_context: &PageContext, order: &Order) -> bool {
    order.buyer.account.is_some_and(|buyer| page_context.owns_hold(Holder::Account(buyer)))
}

/// Returns whether the order's hold belonged to this browser, which has not received the response to the order form.
fn has_missed_order(page_context: &PageContext, order: &Order) -> bool {
    let owned_hold = match order.replacement() {
        Some(_) => page_context.credentials().token == Some(order.original_secret()),
        None => {
            checkout_proofs(page_context, order.hold).any(|proof| page_context.checkout_proof == Some(proof))
        }
    };
    owned_hold && page_context.paid != Some(order.id)
}

/// Returns the visitor's valid proofs for a hold. The first is the one to issue.
fn checkout_proofs(page_context: &PageContext, hold: HoldId) -> impl Iterator<Item = Secret> {
    let app = &page_context.app;
    let secrets = app.replica.venue_secret(hold.partition()).into_iter().chain([app.request_secret.clone()]);
    secrets.filter_map(move |secret| {
        let hash = hash_parts(
            &secret,
            &[b"checkout", &hold.0.to_be_bytes(), &page_context.visitor?.0.to_be_bytes()],
        );
        Some(Secret(truncate_hash(&hash)))
    })
}

/// The cookie reaches all nodes, because a browser reopens the checkout at another one when its own fails.
fn checkout_cookie(page_context: &PageContext, hold: HoldId, value: &str) -> Option<HeaderValue> {
    let path = format!("/checkout/{hold}");
    cookies::set_path_cookie_header(&page_context.app, CHECKOUT_COOKIE, value, &path, HELD_COOKIE_SECONDS)
}
