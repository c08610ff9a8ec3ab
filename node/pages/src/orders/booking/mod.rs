//! `/bookings/{order}`: the buyer's page for the whole purchase of an order.

pub(crate) mod access;
pub(crate) mod forms;
mod gift_cards;
mod items;
mod money;
mod page;
mod status;
mod tickets;

use askama::Template;
use axum::http::header;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, Query, StorefrontUrl};
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::orders::access::load_authorized_order;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::Problem;
use serde::Deserialize;

pub(crate) use self::money::purchase_refunds;
use self::page::BookingPage;
pub(crate) use self::status::{StatusBadge, order_status_badge, translate_reason};
pub(crate) use self::tickets::{render_qr_svg, seat_details};
use crate::checkout::basket_cookie::BasketCookie;
use crate::checkout::gift_cards::cards_cookie;
use crate::exchanges::review::show_completion;
use crate::orders::remembered_bookings;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, redirect_to};
use crate::transfers::buyer_transfer::confirms_cancellation;

/// Query with the guest token of a link.
#[derive(Debug, Deserialize)]
pub(crate) struct GuestTokenQuery {
    #[serde(default)]
    pub(crate) key: String,
}

/// Query parameters of the booking page.
#[derive(Debug, Deserialize)]
pub(crate) struct BookingPageQuery {
    #[serde(default)]
    key: String,
    /// Set right after checkout, if the buyer must complete the payment on an external page.
    #[serde(default, rename = "go-on")]
    go_on: String,
    /// Set when the buyer returns from the external payment page.
    #[serde(default)]
    back: String,
    /// Names the result of the form that redirected here.
    #[serde(default)]
    notice: String,
    /// Appended by Stripe when the bank redirects back. It grants no access here, but must stay out of the
    /// browser history.
    #[serde(default)]
    payment_intent_client_secret: String,
}

/// Shown if the buyer returns to a browser without access to the booking: from a banking app, or after ordering through
/// the API. Of the order, it reveals only the [`UnpaidState`].
#[derive(Template)]
#[template(path = "orders/payment_return.html")]
struct PaymentReturnPage {
    frame: PageLayout,
    id: OrderId,
    number: BookingNumber,
    sends_mail: bool,
    state: Option<UnpaidState>,
    /// Whether the page reloads, because the gateway's result often arrives just after the buyer. It does so only once.
    reloads: bool,
}

impl PaymentReturnPage {
    fn is_declined(&self) -> bool {
        self.state == Some(UnpaidState::Declined)
    }

    fn is_pending(&self) -> bool {
        self.state == Some(UnpaidState::Pending)
    }
}

/// Why an order is not paid.
#[derive(Clone, Copy, PartialEq, Eq)]
enum UnpaidState {
    Pending,
    Declined,
}

/// How the visitor reached the booking page.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NavigationSource {
    /// Ordinary navigation.
    Default,
    /// From the checkout, on the way to an external payment page.
    Onward,
    /// Back from the external payment page.
    Back,
}

/// Shows the purchase of a booking. A token in the link is moved to a cookie, so that it does not stay in the URL.
pub(crate) async fn show_booking(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    Query(BookingPageQuery { key, go_on, back, notice, payment_intent_client_secret }): Query<
        BookingPageQuery,
    >,
) -> Result<Response, Problem> {
    if !payment_intent_client_secret.is_empty() {
        return Ok(redirect_after_payment(id));
    }
    let is_back = !back.is_empty();
    if let Some(secret) = guest_tokens::decode(&key) {
        let mut response = redirect_to(&format!("/bookings/{id}"));
        let cookie = page_context.order_cookie(id, secret);
        response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
        return Ok(response);
    }
    let (stored, role) = match load_visible_order(&page_context, id) {
        Ok(found) => found,
        Err(problem) => {
            return match show_completion(&page_context, id)? {
                Some(response) => Ok(response),
                None if is_back && problem.status().is_client_error() => {
                    show_payment_return(&page_context, id, back == "yes")
                }
                None => Err(problem),
            };
        }
    };
    let together = page_context.app.selling.checkout_orders(&stored.order)?;
    if !has_own_page(&stored.order)
        && let Some(path) = together.first().and_then(|first| access::booking_path(&page_context, first))
    {
        return Ok(redirect_to(&path));
    }
    if is_back {
        page_context.app.outbox.request_payment_poll(id);
    }
    let arrival = match (go_on.is_empty(), is_back) {
        (false, _) => NavigationSource::Onward,
        (true, true) => NavigationSource::Back,
        (true, false) => NavigationSource::Default,
    };
    let mut page = BookingPage::new(&page_context, &stored.order, role, arrival)?;
    let has_cancelled = stored.order.tickets.iter().any(|ticket| ticket.status == TicketStatus::Cancelled);
    let texts = page_context.texts();
    page.result = match notice.as_str() {
        "canceled" if has_cancelled => {
            page.confirmation = None;
            let is_free = stored.order.is_free_of_charge();
            Some((
                "good",
                texts.t(if is_free { "free-tickets-canceled" } else { "confirmation-tickets-canceled" }),
            ))
        }
        "corrected" => Some(("good", texts.t("confirmation-corrected"))),
        "not-corrected" => Some(("warn", texts.t("confirmation-not-corrected"))),
        _other => None,
    };
    if confirms_cancellation(&notice, &stored.order) {
        page.has_new_code = true;
        page.confirmation = None;
    }
    let mut response = page_context.render(&page)?;
    // A declined payment returns the holds to the basket.
    let may_retry = matches!(stored.order.status, OrderStatus::AwaitingPayment | OrderStatus::Declined)
        && !stored.order.is_paid_by_transfer();
    let holds: Vec<_> = together.iter().map(|order| order.hold).collect();
    let cookies = [
        remembered_bookings::remember(&page_context, &stored.order),
        BasketCookie::remove(&page_context, &holds).filter(|_cookie| !may_retry),
        (stored.order.paid_by_cards() > 0).then(|| cards_cookie(&page_context, &holds, "")).flatten(),
    ];
    for cookie in cookies.into_iter().flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    Ok(response)
}

/// Receives a buyer who ordered through the API, however the payment ended.
pub(crate) async fn return_from_payment(Id(id): Id<OrderId>) -> Response {
    redirect_after_payment(id)
}

fn show_payment_return(
    page_context: &PageContext,
    id: OrderId,
    is_first_visit: bool,
) -> Result<Response, Problem> {
    let state = find_unpaid_state(page_context, id);
    let is_pending = state == Some(UnpaidState::Pending);
    if is_pending {
        page_context.app.outbox.request_payment_poll(id);
    }
    page_context.render(&PaymentReturnPage {
        frame: page_context.layout(NavItem::Bookings),
        id,
        number: id.into(),
        sends_mail: page_context.app.settings().cluster.mail.is_enabled(),
        state,
        reloads: is_pending && is_first_visit,
    })
}

/// Returns the state only if the gateway sends the order's buyer to [`return_from_payment`]. Other buyers learn of a
/// decline in the browser or on the website where they ordered.
fn find_unpaid_state(page_context: &PageContext, id: OrderId) -> Option<UnpaidState> {
    let found = page_context.app.selling.order_with_receipt(id).ok()??;
    if !found.order.choice.return_url.ends_with(StorefrontUrl::PAYMENT_RETURN_PREFIX) {
        return None;
    }
    match found.order.status {
        OrderStatus::AwaitingPayment | OrderStatus::Expired => Some(UnpaidState::Pending),
        OrderStatus::Declined => Some(UnpaidState::Declined),
        OrderStatus::Booked | OrderStatus::Unfulfilled | OrderStatus::Cancelled => None,
    }
}

fn redirect_after_payment(id: OrderId) -> Response {
    redirect_to(&format!("/bookings/{id}?back=yes"))
}

/// Shows a booking with the reason why one of its forms was rejected.
pub(crate) fn show_booking_with_problem(
    page_context: &PageContext,
    id: OrderId,
    problem: Problem,
) -> Result<Response, Problem> {
    page_context.reject(problem, |problem| {
        let (stored, role) = load_visible_order(page_context, id)?;
        let mut page = BookingPage::new(page_context, &stored.order, role, NavigationSource::Default)?;
        page.problem = Some(ProblemView::new(&problem));
        Ok(page)
    })
}

/// Loads an order and the caller's relationship to it. Fails as not found if the caller may not see it.
pub(crate) fn load_visible_order(
    page_context: &PageContext,
    id: OrderId,
) -> Result<(OrderWithReceipt, OrderRole), Problem> {
    load_authorized_order(&page_context.app, id, &page_context.credentials())
}

/// Until a basket is booked, only the page of the order that carries the payment can explain its state.
fn has_own_page(order: &Order) -> bool {
    !order.is_basket_member() || matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled)
}
