//! `/bookings/{order}`: a booking with its tickets, payment and refunds.

use std::borrow::Cow;

use askama::Template;
use axum::http::header;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_cluster::replica::Failure;
use marquee_http::Problem;
use marquee_http::extract::{Id, Query};
use marquee_http::wording::{doors_words, hall_words, title_words, venue_words};
use marquee_http::wording::{line, map_link, refund_words_of, seat_parts};
use marquee_http::{hashed_text, tokens};
use marquee_ledger::command::Place;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::money::Account;
use marquee_ledger::order::{GatewayAct, OrderStatus, PaymentStatus, Refund, RefundStatus, TicketStatus};
use marquee_ledger::{BookingNumber, Order, OrderId, TicketId};
use marquee_services::selling::Showing;
use marquee_services::selling::codes::admits_until_ms;
use marquee_services::selling::hall::HallMap;
use marquee_services::selling::orders::Proved;
use marquee_services::selling::rights::Standing;
use marquee_state::levels;
use marquee_texts::{Texts, When};
use serde::Deserialize;

use super::event::about::Fact;
use super::passing::{self, Passing, TransferForm, whose};
use super::problems::ProblemView;
use super::visit::{Frame, Here, NoFields, Posted, Visit, go_to};
use super::wallets;

#[derive(Template)]
#[template(path = "booking.html")]
struct BookingPage {
    wallets: Vec<wallets::Button>,
    frame: Frame,
    id: String,
    number: String,
    here: String,
    headline: Cow<'static, str>,
    status: Status,
    title: String,
    when: When,
    /// Set if the performance was rescheduled after the purchase.
    moved: Option<Moved>,
    venue: String,
    street: String,
    map_link: String,
    /// Door opening time.
    doors: Option<String>,
    problem: Option<ProblemView>,
    explained: Option<Explained>,
    /// Whether to redirect to the next payment step immediately.
    goes_on: bool,
    seller: String,
    is_pending: bool,
    /// Id of the order's seat hold. If `hold_is_open` is set, the buyer can retry the payment with this hold.
    hold: String,
    hold_is_open: bool,
    payment: &'static str,
    /// Link with which a guest can open the booking on another device.
    guest_link: Option<String>,
    tickets: Vec<TicketView>,
    /// Whether at least one ticket has a QR code.
    has_valid: bool,
    /// Expiry of the offline copy of this page, in Unix milliseconds.
    keep_until_ms: u64,
    /// Whether there is a transfer link to share.
    has_offer: bool,
    cancel_href: Option<String>,
    placed: When,
    payment_words: String,
    refunds: Vec<RefundView>,
    /// The original order total.
    total: String,
    /// The total after refunds, if there were any.
    remains: Option<String>,
    /// The refund policy. `None` if no tickets are left to cancel.
    policy: Option<String>,
}

/// Notice of a rescheduled performance, with the buyer's options.
struct Moved {
    words: String,
    /// Action URL of the form that confirms attendance. `None` if the buyer has confirmed or cannot.
    come: Option<String>,
    has_said: bool,
    /// URL of the one-click full refund.
    refund: Option<String>,
}

/// A status badge.
pub(super) struct Status {
    /// Stable machine-readable name.
    pub(super) key: &'static str,
    /// Translated label.
    pub(super) name: Cow<'static, str>,
    /// CSS class.
    pub(super) kind: &'static str,
}

/// An explanation shown in addition to the booking's status.
struct Explained {
    kind: &'static str,
    title: Cow<'static, str>,
    words: String,
    link: Option<NextStep>,
}

struct NextStep {
    href: String,
    name: Cow<'static, str>,
}

struct TicketView {
    id: String,
    status: &'static str,
    place: Vec<Fact>,
    kind: String,
    price: String,
    qr: Option<String>,
    /// The holder or the recipient of a pending transfer, if that is not the buyer.
    whose: Option<String>,
    /// Transfer actions, if the viewer holds the ticket.
    passing: Option<Passing>,
}

impl TicketView {
    fn is_offered(&self) -> bool {
        self.passing.as_ref().is_some_and(|passing| passing.offered.is_some())
    }
}

struct RefundView {
    amount: String,
    reason: String,
    status: Status,
}

/// Query with the guest token of a booking or ticket link.
#[derive(Debug, Deserialize)]
pub(super) struct Key {
    #[serde(default)]
    pub(super) key: String,
}

/// Query parameters of the booking page.
#[derive(Debug, Deserialize)]
pub(super) struct Asked {
    #[serde(default)]
    key: String,
    /// Set right after checkout, if the buyer must complete the payment on an external page.
    #[serde(default, rename = "go-on")]
    go_on: String,
    /// Set when the buyer returns from the external payment page.
    #[serde(default)]
    back: String,
    /// Appended by Stripe when the bank redirects back. It grants no access here, but must stay out of the
    /// browser history.
    #[serde(default)]
    payment_intent_client_secret: String,
}

/// How the visitor reached the booking page.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Arrival {
    /// Ordinary navigation.
    Usual,
    /// From the checkout, on the way to an external payment page.
    Onward,
    /// Back from the external payment page.
    Back,
}

/// Shows a booking. A token in the link is moved to a cookie, so that it does not stay in the URL.
pub(super) async fn booking(
    visit: Visit,
    Id(id): Id<OrderId>,
    Query(Asked { key, go_on, back, payment_intent_client_secret }): Query<Asked>,
) -> Result<Response, Problem> {
    if !payment_intent_client_secret.is_empty() {
        return Ok(go_to(&format!("/bookings/{id}?back=yes")));
    }
    let is_back = !back.is_empty();
    if let Some(secret) = tokens::secret(&key) {
        let mut response = go_to(&format!("/bookings/{id}"));
        let cookie = visit.order_cookie(id, secret);
        response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
        return Ok(response);
    }
    let (proved, standing) = order_of(&visit, id)?;
    let arrival = match (go_on.is_empty(), is_back) {
        (false, _) => Arrival::Onward,
        (true, true) => Arrival::Back,
        (true, false) => Arrival::Usual,
    };
    let page = page(&visit, &proved, standing, None, arrival)?;
    visit.show(&page)
}

/// Loads an order and the caller's relationship to it. Fails as not found if the caller may not see it.
pub(super) fn order_of(visit: &Visit, id: OrderId) -> Result<(Proved, Standing), Problem> {
    let unknown = || Problem::not_found("order");
    let proved = visit.app.selling.proved(id)?.ok_or_else(unknown)?;
    let standing = visit.app.selling.standing(&proved.order, &visit.asker()).ok_or_else(unknown)?;
    Ok((proved, standing))
}

fn page(
    visit: &Visit,
    proved: &Proved,
    standing: Standing,
    problem: Option<&Problem>,
    arrival: Arrival,
) -> Result<BookingPage, Problem> {
    let order = &proved.order;
    let (now_ms, texts) = (visit.app.now_ms(), visit.texts());
    let selling = &visit.app.selling;
    let showing = selling.showing_or_draft(order.performance).ok_or_else(|| Problem::not_found("order"))?;
    let hall = selling.map_of(&showing.performance)?;
    let is_guest = order.buyer.account.is_none() && standing == Standing::Buyer;
    let hall_name = hall_words(&showing);
    let venue = venue_words(&showing);
    let when = |at_ms| texts.when(at_ms, &showing.zone, now_ms);
    // Tell buyers who ordered before the performance was rescheduled.
    let moved_from_ms = showing.performance.moved_from_ms.filter(|_from| order.whole_until_ms > 0);
    let can_cancel = order.valid_tickets().next().is_some()
        && (order.cancel_until_ms > now_ms || standing.may_act_for_seller());
    let here = format!("/bookings/{}", order.id);
    let tickets = tickets(visit, order, &showing, &hall);
    let hold_is_open = hold_is_open(visit, order)?;
    Ok(BookingPage {
        wallets: wallets::buttons(visit),
        frame: visit.frame(Here::Bookings),
        id: order.id.to_string(),
        number: BookingNumber::from(order.id).to_string(),
        headline: texts.t(headline(order)),
        status: status_of(texts, order.status),
        title: title_words(texts, &showing),
        when: when(showing.performance.schedule.starts_at_ms),
        moved: moved_from_ms.map(|from_ms| moved(visit, order, standing, when(from_ms).text)).transpose()?,
        venue: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
        street: showing.venue.facts.address.clone(),
        map_link: map_link(&showing.venue.facts),
        doors: doors_words(texts, &showing),
        problem: problem.map(ProblemView::new),
        hold: order.hold.to_string(),
        hold_is_open,
        explained: explained(texts, order, hold_is_open, arrival == Arrival::Back),
        goes_on: arrival == Arrival::Onward,
        seller: order.choice.seller.clone(),
        is_pending: is_pending(order),
        payment: payment_word(&order.payment),
        guest_link: is_guest.then(|| format!("{here}?key={}", tokens::text(order.secret))),
        has_valid: tickets.iter().any(|ticket| ticket.qr.is_some()),
        keep_until_ms: if tickets.iter().any(|ticket| ticket.qr.is_some()) {
            admits_until_ms(showing.performance.schedule.starts_at_ms)
        } else {
            0
        },
        has_offer: tickets.iter().any(TicketView::is_offered),
        tickets,
        cancel_href: can_cancel.then(|| format!("{here}/cancel")),
        placed: when(order.placed_at_ms),
        payment_words: payment_words(texts, order),
        refunds: order.refunds.iter().map(|refund| refund_view(texts, order, refund)).collect(),
        total: texts.money(order.total, order.currency),
        remains: Paid::of(order)
            .filter(|paid| paid.back > 0)
            .map(|paid| texts.money(paid.remains(), order.currency)),
        policy: has_tickets(order).then(|| refund_words_of(texts, order, when, now_ms)),
        here,
    })
}

/// Builds the notice for a performance rescheduled from `before`. While a full refund is available, it asks
/// the buyer to confirm attendance.
fn moved(visit: &Visit, order: &Order, standing: Standing, before: String) -> Result<Moved, Problem> {
    let (now_ms, texts) = (visit.app.now_ms(), visit.texts());
    let moved = texts.with("moved-from", "before", before);
    let is_asked = order.valid_tickets().next().is_some() && now_ms < order.whole_until_ms;
    if !is_asked {
        return Ok(Moved { words: moved, come: None, has_said: false, refund: None });
    }
    let terms = visit.app.selling.sold(order.performance)?.map(|sold| sold.terms);
    let moved_ms = terms.and_then(|terms| terms.moved()).map_or(u64::MAX, |moved| moved.bought_before_ms);
    let has_own = order.valid_tickets().any(|(_index, ticket)| ticket.gift.is_none());
    let has_said = order.valid_tickets().any(|(_index, ticket)| ticket.comes_ms == moved_ms);
    let is_buyer = standing == Standing::Buyer;
    let can_say = is_buyer && !has_said && has_own;
    let is_noted = visit.app.replica.group().level() >= levels::HOLDERS;
    let zone = visit.app.selling.showing_or_draft(order.performance).map(|showing| showing.zone);
    let when = |at_ms| texts.when(at_ms, zone.as_ref().unwrap_or(&TimeZone::UTC), now_ms);
    Ok(Moved {
        words: format!("{moved} {}", refund_words_of(texts, order, when, now_ms)),
        come: (can_say && is_noted).then(|| format!("/bookings/{}/coming", order.id)),
        has_said,
        refund: is_buyer.then(|| format!("/bookings/{}/cancel?review=all", order.id)),
    })
}

/// Records that the buyer will attend the rescheduled performance.
pub(super) async fn come(
    visit: Visit,
    Id(id): Id<OrderId>,
    _posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    let (_proved, standing) = order_of(&visit, id)?;
    if standing != Standing::Buyer {
        return Err(Problem::forbidden("only the buyer can confirm attendance"));
    }
    visit.app.selling.note_coming(id).await?;
    Ok(go_to(&format!("/bookings/{id}#moved")))
}

fn hold_is_open(visit: &Visit, order: &Order) -> Result<bool, Problem> {
    if order.status != OrderStatus::Declined {
        return Ok(false);
    }
    let hold = visit.app.replica.snapshot()?.ledger()?.hold(order.hold).map_err(Failure::from)?;
    Ok(hold.is_some_and(|hold| {
        hold.expires_at_ms > visit.app.now_ms() && visit.is_holder(hold.holder) && hold.order.is_none()
    }))
}

/// The captured amount of an order and its settled or pending refunds, in minor units.
pub(super) struct Paid {
    pub(super) captured: i64,
    pub(super) back: i64,
}

impl Paid {
    /// Returns `None` if no payment has been captured.
    pub(super) fn of(order: &Order) -> Option<Self> {
        let PaymentStatus::Captured { .. } = order.payment else { return None };
        let settled = order.refunds.iter().filter(|refund| refund.status.is_paid_back());
        let captured = order.balance(Account::Gateway) + settled.map(|refund| refund.amount).sum::<i64>();
        Some(Self { captured, back: captured - order.refundable() })
    }

    pub(super) const fn remains(&self) -> i64 {
        self.captured - self.back
    }
}

/// Returns whether an order has tickets, or will have once it is paid.
fn has_tickets(order: &Order) -> bool {
    order.tickets.iter().any(|ticket| ticket.status != TicketStatus::Cancelled)
}

/// Counts the tickets that are not cancelled. For a fully cancelled order, returns the original count.
pub(super) fn live_tickets(order: &Order) -> usize {
    let live = order.tickets.iter().filter(|ticket| ticket.status != TicketStatus::Cancelled).count();
    if live == 0 { order.tickets.len() } else { live }
}

/// Returns the message key of the page heading.
fn headline(order: &Order) -> &'static str {
    match order.status {
        OrderStatus::Booked => "your-tickets",
        OrderStatus::AwaitingPayment => match order.payment {
            PaymentStatus::ActionRequired { .. } => "one-more-step",
            PaymentStatus::Pending
            | PaymentStatus::Free
            | PaymentStatus::Captured { .. }
            | PaymentStatus::Declined { .. } => "paying",
        },
        OrderStatus::Lapsed => "still-waiting",
        OrderStatus::Declined => "not-paid",
        OrderStatus::Unfulfilled => "seats-were-gone",
        OrderStatus::Cancelled => "cancelled-booking",
    }
}

/// Returns the status badge of an order.
pub(super) fn status_of(texts: Texts, status: OrderStatus) -> Status {
    let (key, name, kind) = match status {
        OrderStatus::AwaitingPayment => ("awaiting_payment", "order-awaiting-payment", "warn"),
        OrderStatus::Lapsed => ("lapsed", "order-lapsed", "warn"),
        OrderStatus::Booked => ("booked", "order-booked", "good"),
        OrderStatus::Declined => ("declined", "order-declined", "bad"),
        OrderStatus::Unfulfilled => ("unfulfilled", "order-unfulfilled", "bad"),
        OrderStatus::Cancelled => ("cancelled", "order-cancelled", "bad"),
    };
    Status { key, name: texts.t(name), kind }
}

/// Returns whether the page should refresh automatically.
fn is_pending(order: &Order) -> bool {
    let payment = match order.payment {
        // The buyer often returns from the bank's page before the bank's confirmation reaches this node.
        PaymentStatus::Pending | PaymentStatus::ActionRequired { .. } => true,
        PaymentStatus::Free | PaymentStatus::Captured { .. } | PaymentStatus::Declined { .. } => false,
    };
    let refunding = order.refunds.iter().any(|refund| refund.status == RefundStatus::Requested);
    let waits = matches!(order.status, OrderStatus::AwaitingPayment | OrderStatus::Lapsed);
    // A box office refund stays pending until the buyer collects the money, so refreshing would not help.
    (waits && payment) || (refunding && !order.is_paid_at_counter())
}

fn payment_word(payment: &PaymentStatus) -> &'static str {
    match payment {
        PaymentStatus::Free => "free",
        PaymentStatus::Pending => "pending",
        PaymentStatus::ActionRequired { .. } => "action_required",
        PaymentStatus::Captured { .. } => "captured",
        PaymentStatus::Declined { .. } => "declined",
    }
}

fn payment_words(texts: Texts, order: &Order) -> String {
    let key = match &order.payment {
        PaymentStatus::Free => "payment-free",
        PaymentStatus::Pending => "payment-pending",
        PaymentStatus::ActionRequired { .. } => "payment-action-required",
        PaymentStatus::Captured { .. } if order.is_paid_at_counter() => counter_payment(order),
        PaymentStatus::Captured { .. } => "payment-captured",
        PaymentStatus::Declined { message, .. } => return said(texts, message),
    };
    texts.t(key).into_owned()
}

/// Returns the message key for a box office payment method. Whether an invoice has been paid is not tracked
/// here.
pub(super) fn counter_payment(order: &Order) -> &'static str {
    match order.choice.method.as_str() {
        "cash" => "counter-cash",
        "card" => "counter-card",
        _invoice => "counter-invoice",
    }
}

/// Translates a gateway's decline message or a cancellation reason. These are stored verbatim, and only a few
/// have translations.
pub(super) fn said(texts: Texts, words: &str) -> String {
    let key = match words {
        "" => "gateway-refused",
        "The card was declined." => "card-was-declined",
        CANCELLED_BY_BUYER => "cancelled-by-buyer",
        CANCELLED_BY_ORGANIZER => "cancelled-by-organizer",
        _others => return hashed_text::display(words),
    };
    texts.t(key).into_owned()
}

/// Cancellation reasons as stored in the ledger.
pub(super) const CANCELLED_BY_BUYER: &str = "Cancelled by the buyer";
pub(super) const CANCELLED_BY_ORGANIZER: &str = "Cancelled by the organizer";

/// Explains the state of the payment. `is_back` is set if the buyer has just returned from the external
/// payment page, possibly before the gateway has confirmed the payment.
fn explained(texts: Texts, order: &Order, hold_is_open: bool, is_back: bool) -> Option<Explained> {
    let step = |href, name| NextStep { href, name: texts.t(name) };
    let again = step(format!("/performances/{}", order.performance), "choose-seats-again");
    let say = |kind, title, words: &str, link| {
        Some(Explained { kind, title: texts.t(title), words: texts.t(words).into_owned(), link })
    };
    match (&order.status, &order.payment) {
        (OrderStatus::Booked, _) if order.is_charged_back() => {
            say("bad", "payment-charged-back", "payment-charged-back-words", None)
        }
        (OrderStatus::Booked, _) if order.is_blocked() => {
            say("bad", "payment-disputed", "payment-disputed-words", None)
        }
        (OrderStatus::AwaitingPayment, PaymentStatus::ActionRequired { .. }) if is_back => {
            say("warn", "payment-under-way", "payment-under-way-words", None)
        }
        (OrderStatus::AwaitingPayment, PaymentStatus::ActionRequired { url }) => {
            let link = step(url.clone(), "go-to-your-bank");
            say("warn", "bank-asks", "bank-asks-words", Some(link))
        }
        (OrderStatus::AwaitingPayment, _) => {
            say("warn", "payment-under-way", "payment-under-way-words", None)
        }
        (OrderStatus::Lapsed, _) => say("warn", "payment-takes-long", "payment-takes-long-words", None),
        (OrderStatus::Declined, payment) => {
            let words = if let PaymentStatus::Declined { message, .. } = payment { message } else { "" };
            let link = if hold_is_open {
                step(format!("/checkout/{}", order.hold), "try-another-card")
            } else {
                again
            };
            Some(Explained {
                kind: "bad",
                title: texts.t("payment-declined"),
                words: texts.with("payment-declined-words", "said", said(texts, words)),
                link: Some(link),
            })
        }
        (OrderStatus::Unfulfilled, _) => say("bad", "paid-too-late", "paid-too-late-words", Some(again)),
        (OrderStatus::Booked | OrderStatus::Cancelled, _) => {
            let owed = order.back_at_counter(0);
            (owed > 0).then(|| Explained {
                kind: "warn",
                title: texts.t("counter-owed"),
                words: texts.with("counter-owed-words", "amount", texts.money(owed, order.currency)),
                link: None,
            })
        }
    }
}

fn tickets(visit: &Visit, order: &Order, showing: &Showing, hall: &HallMap) -> Vec<TicketView> {
    let (texts, selling, asker) = (visit.texts(), &visit.app.selling, visit.asker());
    let views = order.tickets.iter().zip(0u8..).map(|(ticket, index)| {
        let id = order.id.ticket(index);
        let code = selling.code(order, index, &showing.performance, &asker);
        let words = line(texts, hall, &showing.performance.sale, &ticket.place);
        let hand = selling.hand(order, index, &asker);
        let base = format!("/bookings/{}/tickets/{index}", order.id);
        let passing = Passing::new(visit, order, (index, ticket), &base);
        let is_told = passing.as_ref().is_some_and(|passing| passing.offered.is_some());
        TicketView {
            id: id.to_string(),
            status: match ticket.status {
                TicketStatus::Pending => "pending",
                TicketStatus::Valid => "valid",
                TicketStatus::Cancelled => "cancelled",
            },
            place: place_facts(texts, hall, ticket.place.place),
            kind: words.kind,
            price: texts.money(ticket.place.price, order.currency),
            qr: code.map(|code| qr(&code)),
            whose: whose(texts, ticket, hand).filter(|_whose| !is_told),
            passing,
        }
    });
    views.filter(|ticket| ticket.status != "pending").collect()
}

/// Returns a ticket's section, row and seat number, or its general admission area, as labeled values.
pub(super) fn place_facts(texts: Texts, hall: &HallMap, place: Place) -> Vec<Fact> {
    let fact = |name, value: &str| Fact { name: texts.t(name), value: value.to_owned() };
    match place {
        Place::Seat(seat) => hall
            .seat(seat)
            .map_or_else(Vec::new, |seat| seat_parts(seat).map(|(key, value)| fact(key, value)).into()),
        Place::Area(area) => {
            hall.area(area).map_or_else(Vec::new, |(area, _section)| vec![fact("area", &area.name)])
        }
    }
}

/// Renders a ticket code as an SVG QR code, dark on light regardless of the page theme.
pub(super) fn qr(code: &str) -> String {
    use qrcode::render::svg;
    let Ok(made) = qrcode::QrCode::with_error_correction_level(code, qrcode::EcLevel::M) else {
        return String::new();
    };
    let picture =
        made.render::<svg::Color<'_>>().min_dimensions(208, 208).dark_color(svg::Color("#000")).build();
    // Inline SVG must not have an XML declaration.
    picture.find("<svg").map_or_else(String::new, |start| picture[start..].to_owned())
}

fn refund_view(texts: Texts, order: &Order, refund: &Refund) -> RefundView {
    let (key, name, kind) = match refund.status {
        RefundStatus::Requested if order.is_paid_at_counter() => ("requested", "counter-owed", "warn"),
        RefundStatus::Requested => ("requested", "refund-requested", "warn"),
        RefundStatus::Settled => ("settled", "refund-settled", "good"),
        RefundStatus::Failed { .. } => ("failed", "refund-failed", "bad"),
        RefundStatus::AtGateway { act, .. } => match act {
            GatewayAct::Refunded => ("settled", "refund-settled", "good"),
            GatewayAct::RefundFailed => ("failed", "refund-failed", "bad"),
            GatewayAct::Disputed => ("disputed", "dispute-open", "warn"),
            GatewayAct::DisputeWon => ("dispute_won", "dispute-won", "bad"),
            GatewayAct::DisputeLost => ("dispute_lost", "dispute-lost", "good"),
        },
    };
    RefundView {
        amount: texts.money(refund.amount, order.currency),
        // API clients may cancel without a reason.
        reason: if refund.reason.is_empty() { String::new() } else { said(texts, &refund.reason) },
        status: Status { key, name: texts.t(name), kind },
    }
}

/// Starts the transfer of one of the booking's tickets.
pub(super) async fn transfer(
    visit: Visit,
    axum::extract::Path((order, index)): axum::extract::Path<(String, u8)>,
    posted: Posted<TransferForm>,
) -> Result<Response, Problem> {
    let id = ticket_at(&order, index)?;
    let offered = passing::offer(&visit, id, posted).await;
    after(&visit, id, offered)
}

/// Cancels a pending transfer.
pub(super) async fn call_back(
    visit: Visit,
    axum::extract::Path((order, index)): axum::extract::Path<(String, u8)>,
    posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    let id = ticket_at(&order, index)?;
    let called_back = passing::call_back(&visit, id, posted).await;
    after(&visit, id, called_back)
}

fn ticket_at(order: &str, index: u8) -> Result<TicketId, Problem> {
    let order: OrderId = order.parse().map_err(|_no_id| Problem::not_found("order"))?;
    let is_ticket = usize::from(index) < TICKETS_PER_ORDER_MAX;
    is_ticket.then(|| order.ticket(index)).ok_or_else(|| Problem::not_found("ticket"))
}

/// Redirects to the ticket on the booking page, or shows the page with the error.
fn after(visit: &Visit, id: TicketId, done: Result<(), Problem>) -> Result<Response, Problem> {
    match done {
        Ok(()) => Ok(go_to(&format!("/bookings/{}#{id}", id.order()))),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let (proved, standing) = order_of(visit, id.order())?;
            let page = page(visit, &proved, standing, Some(&problem), Arrival::Usual)?;
            visit.show_refused(problem.status(), &page)
        }
    }
}
