//! `/bookings/{order}`: a booking with its tickets, payment and refunds.

use std::borrow::Cow;

use askama::Template;
use axum::http::header;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_cluster::replica::Failure;
use marquee_http::Problem;
use marquee_http::api::display_text::{
    directions_url, format_line_item, format_order_refund_terms, seat_label_parts,
};
use marquee_http::api::display_text::{
    distinct_hall_name, format_door_time, format_venue, title_with_formats,
};
use marquee_http::api::start_text::format_start;
use marquee_http::extract::{Id, Query};
use marquee_http::selling::card_text::with_card_part;
use marquee_http::selling::purchase_summary::{PurchaseSummary, till_payment_key};
use marquee_http::selling::sold_cards::wording;
use marquee_http::{hashed_text, selling::guest_tokens};
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::order::{OrderStatus, PaymentStatus, Refund, RefundStatus, TicketStatus};
use marquee_ledger::rules::{Action, Party};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{BookingNumber, Order, OrderId, TicketId};
use marquee_print::qr_code::QrMatrix;
use marquee_services::office::read_ledger;
use marquee_services::selling::PerformanceDetails;
use marquee_services::selling::door_status::DoorStatus;
use marquee_services::selling::hall::HallMap;
use marquee_services::selling::order_view::OrderView;
use marquee_services::selling::orders::OrderWithReceipt;
use marquee_services::selling::permissions::OrderRole;
use marquee_services::selling::use_cases::{self, CANCELLED_BY_BUYER, CANCELLED_BY_ORGANIZER};
use marquee_state::levels;
use marquee_texts::{FormattedTime, Texts};
use serde::Deserialize;

use crate::catalog::event::details::LabeledValue;
use crate::selling::bank_transfer::BankTransferSection;
use crate::selling::basket::{checkout_path, format_holds};
use crate::selling::basket_cookie::BasketCookie;
use crate::selling::booking_cards::BookingCards;
use crate::selling::cancellation::{cancellable_tickets, describe_restriction};
use crate::selling::checkout_cards::cards_cookie;
use crate::selling::confirmation::Confirmation;
use crate::selling::consent::{self, ConsentNotice};
use crate::selling::documents::DocumentsSection;
use crate::selling::exchange::exchangeable_tickets;
use crate::selling::exchange_review::{ExchangeLink, show_completion};
use crate::selling::order_summary::OrderSummary;
use crate::selling::payment_notices::{
    PaymentNotice, RefundView, build_balance_notices, build_credit_notices, build_extras_notice,
    build_payment_notice, refund_view,
};
use crate::selling::purchase_dates::{PurchaseDate, booking_path, checkout_orders, has_own_page};
use crate::selling::remembered_bookings;
use crate::selling::transfers::{self, TransferControls, TransferForm, describe_recipient};
use crate::selling::wallets;
use crate::web::error_pages::ProblemView;
use crate::web::visit::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "booking.html")]
struct BookingPage {
    wallets: Vec<wallets::WalletButton>,
    frame: PageLayout,
    id: String,
    number: String,
    here: String,
    headline: Cow<'static, str>,
    status: StatusBadge,
    title: String,
    when: FormattedTime,
    /// Set if the performance was rescheduled after the purchase.
    moved: Option<RescheduleNotice>,
    venue: String,
    street: String,
    map_link: String,
    /// Door opening time.
    doors: Option<String>,
    /// The organizer's reason, which may be empty, if the performance is canceled.
    cancellation_reason: Option<String>,
    /// The CSS class and text of the message about the form that the visitor has just submitted.
    result: Option<(&'static str, Cow<'static, str>)>,
    confirmation: Option<Confirmation>,
    problem: Option<ProblemView>,
    notices: Vec<PaymentNotice>,
    bank_transfer: Option<BankTransferSection>,
    /// Whether to redirect to the next payment step immediately.
    goes_on: bool,
    seller: String,
    is_pending: bool,
    dates: Vec<PurchaseDate>,
    /// Ids of the holds that were ordered together. If `hold_is_open` is set, the buyer can retry the payment.
    hold: String,
    hold_is_open: bool,
    payment: &'static str,
    /// Link with which a guest can open the booking on another device.
    guest_link: Option<String>,
    tickets: Vec<TicketView>,
    sold_cards: BookingCards,
    sent_to_key: &'static str,
    /// Whether at least one ticket has a QR code.
    has_valid: bool,
    /// Expiry of the offline copy of this page, in Unix milliseconds.
    keep_until_ms: u64,
    /// Whether there is a transfer link to share.
    has_offer: bool,
    cancel_href: Option<String>,
    can_exchange: bool,
    /// Set for a season ticket, whose terms do not state it.
    exchange_deadline: Option<String>,
    exchanges: Vec<ExchangeLink>,
    consent: Option<ConsentNotice>,
    documents: Option<DocumentsSection>,
    placed: FormattedTime,
    payment_words: String,
    refunds: Vec<RefundView>,
    purchase: PurchaseSummary,
    /// Whether `purchase` adds anything to the booking's own payment.
    shows_purchase: bool,
    /// The order as it was placed.
    summary: OrderSummary,
    is_tax_recorded: bool,
    /// The refund policy. `None` if no tickets are left to cancel.
    policy: Option<String>,
}

/// Notice of a rescheduled performance, with the buyer's options.
struct RescheduleNotice {
    words: String,
    /// Action URL of the form that confirms attendance. `None` if the buyer has confirmed or cannot.
    come: Option<String>,
    has_said: bool,
    /// URL of the one-click full refund.
    refund: Option<String>,
}

/// A status badge.
pub(crate) struct StatusBadge {
    /// Stable machine-readable name.
    pub(crate) key: &'static str,
    /// Translated label.
    pub(crate) name: Cow<'static, str>,
    /// CSS class.
    pub(crate) kind: &'static str,
}

struct TicketView {
    id: String,
    status: &'static str,
    place: Vec<LabeledValue>,
    kind: String,
    price: String,
    qr: Option<String>,
    /// Whether `qr` is the seat's barcode for a whole series.
    is_series: bool,
    /// The holder or the recipient of a pending transfer, if that is not the buyer.
    whose: Option<String>,
    /// The reason why the ticket does not admit, or why the buyer cannot cancel it.
    restriction: Option<Cow<'static, str>>,
    /// Transfer actions, if the viewer holds the ticket.
    passing: Option<TransferControls>,
}

impl TicketView {
    fn has_pending_transfer(&self) -> bool {
        self.passing.as_ref().is_some_and(|passing| passing.offered.is_some())
    }
}

/// Query with the guest token of a booking or ticket link.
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

/// Shown if a banking app returns the buyer to a browser without access to the booking. It is the same for every order id.
#[derive(Template)]
#[template(path = "payment_return.html")]
struct PaymentReturnPage {
    frame: PageLayout,
}

/// How the visitor reached the booking page.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NavigationSource {
    /// Ordinary navigation.
    Usual,
    /// From the checkout, on the way to an external payment page.
    Onward,
    /// Back from the external payment page.
    Back,
}

/// Shows a booking. A token in the link is moved to a cookie, so that it does not stay in the URL.
pub(crate) async fn show_booking(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    Query(BookingPageQuery { key, go_on, back, notice, payment_intent_client_secret }): Query<
        BookingPageQuery,
    >,
) -> Result<Response, Problem> {
    if !payment_intent_client_secret.is_empty() {
        return Ok(redirect_to(&format!("/bookings/{id}?back=yes")));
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
                    page_context.render(&PaymentReturnPage { frame: page_context.layout(NavItem::Bookings) })
                }
                None => Err(problem),
            };
        }
    };
    let together = checkout_orders(&page_context, &stored.order)?;
    if !has_own_page(&stored.order)
        && let Some(path) = together.first().and_then(|first| booking_path(&page_context, first))
    {
        return Ok(redirect_to(&path));
    }
    if is_back {
        page_context.app.outbox.request_payment_poll(id);
    }
    let arrival = match (go_on.is_empty(), is_back) {
        (false, _) => NavigationSource::Onward,
        (true, true) => NavigationSource::Back,
        (true, false) => NavigationSource::Usual,
    };
    let mut page = build_page(&page_context, &stored, role, None, arrival)?;
    let has_cancelled = stored.order.tickets.iter().any(|ticket| ticket.status == TicketStatus::Cancelled);
    let texts = page_context.texts();
    page.result = match notice.as_str() {
        "canceled" if has_cancelled => {
            page.confirmation = None;
            Some(("good", texts.t("confirmation-tickets-canceled")))
        }
        "corrected" => Some(("good", texts.t("confirmation-corrected"))),
        "not-corrected" => Some(("warn", texts.t("confirmation-not-corrected"))),
        _other => None,
    };
    let mut response = page_context.render(&page)?;
    // A declined payment returns the holds to the basket.
    let may_retry = matches!(stored.order.status, OrderStatus::AwaitingPayment | OrderStatus::Declined)
        && !stored.order.is_paid_by_transfer();
    let holds: Vec<_> = together.iter().map(|order| order.hold).collect();
    let cookies = [
        remembered_bookings::remember(&page_context, &together),
        BasketCookie::remove(&page_context, &holds).filter(|_cookie| !may_retry),
        (stored.order.paid_by_cards() > 0).then(|| cards_cookie(&page_context, &holds, "")).flatten(),
    ];
    for cookie in cookies.into_iter().flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    Ok(response)
}

/// Shows a booking with the reason why one of its forms was rejected.
pub(crate) fn show_booking_with_problem(
    page_context: &PageContext,
    id: OrderId,
    problem: &Problem,
) -> Result<Response, Problem> {
    let (stored, role) = load_visible_order(page_context, id)?;
    let page = build_page(page_context, &stored, role, Some(problem), NavigationSource::Usual)?;
    page_context.render_with_status(problem.status(), &page)
}

/// Loads an order and the caller's relationship to it. Fails as not found if the caller may not see it.
pub(crate) fn load_visible_order(
    page_context: &PageContext,
    id: OrderId,
) -> Result<(OrderWithReceipt, OrderRole), Problem> {
    use_cases::load_authorized_order(&page_context.app, id, &page_context.credentials())
}

fn build_page(
    page_context: &PageContext,
    stored: &OrderWithReceipt,
    role: OrderRole,
    problem: Option<&Problem>,
    arrival: NavigationSource,
) -> Result<BookingPage, Problem> {
    let (order, view) = (&stored.order, OrderView::new(&stored.order));
    let (now_ms, texts) = (page_context.app.now_ms(), page_context.texts());
    let selling = &page_context.app.selling;
    let details =
        selling.performance_details_or_draft(order.performance).ok_or_else(|| Problem::not_found("order"))?;
    let hall = selling.seat_map(&details.performance)?;
    let is_guest = order.buyer.account.is_none() && role == OrderRole::Buyer;
    let hall_name = distinct_hall_name(&details);
    let venue = format_venue(&details);
    let when = |at_ms| texts.format_time(at_ms, &details.zone, now_ms);
    // Tell buyers who ordered before the performance was rescheduled.
    let moved_from_ms = details.performance.moved_from_ms.filter(|_from| order.whole_until_ms > 0);
    let is_off = details.performance.status == PerformanceStatus::Cancelled;
    let door = selling.door_status(order)?;
    let can_cancel = cancellable_tickets(order, role, &door, now_ms).is_ok();
    let here = format!("/bookings/{}", order.id);
    let tickets = if order.is_card_sale() {
        Vec::new()
    } else {
        ticket_views(page_context, order, &door, &details, &hall)
    };
    let together = checkout_orders(page_context, order)?;
    let mut open_holds = Vec::new();
    for other in &together {
        open_holds.extend(can_retry_payment(page_context, other)?.then_some(other.hold));
    }
    let hold_is_open = !open_holds.is_empty();
    let retry_path = hold_is_open.then(|| checkout_path(&open_holds));
    let payment_notice =
        build_payment_notice(texts, order, &details, retry_path, arrival == NavigationSource::Back);
    let purchase = selling.purchase_view(order)?;
    let taxes = selling.tax_descriptions(&details);
    let summary = if together.len() > 1 {
        OrderSummary::for_orders(texts, &together, order.currency, &taxes)
    } else {
        OrderSummary::for_purchase(texts, &purchase, &taxes)
    };
    // Staff may have given another order of the purchase to somebody else.
    let own: Vec<Order> =
        purchase.orders().iter().filter(|other| other.buyer.email == order.buyer.email).cloned().collect();
    let credits = build_credit_notices(page_context, &purchase, &details.venue.facts.name)?;
    let mut purchase = PurchaseSummary::new(&page_context.app, texts, order, &own)?;
    let dates = PurchaseDate::list(page_context, order, &own);
    if !dates.is_empty() {
        purchase.bookings.clear();
    }
    for booking in &mut purchase.bookings {
        let is_open = |other: &Order| {
            other.id == booking.id && selling.order_role(other, &page_context.credentials()).is_some()
        };
        if booking.id != order.id && own.iter().any(is_open) {
            booking.href = Some(format!("/bookings/{}", booking.id));
        }
    }
    Ok(BookingPage {
        wallets: wallets::wallet_buttons(page_context),
        frame: page_context.event_layout(NavItem::Bookings, &details.event),
        id: order.id.to_string(),
        number: BookingNumber::from(order.id).to_string(),
        headline: texts.t(headline_key(order)),
        status: order_status_badge(texts, order),
        title: title_with_formats(texts, &details),
        when: format_start(texts, details.performance.schedule.starts_at_ms, &details.zone, now_ms),
        moved: moved_from_ms
            .filter(|_from| !is_off)
            .map(|from_ms| build_reschedule_notice(page_context, order, role, can_cancel, when(from_ms).text))
            .transpose()?,
        venue: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
        street: details.venue.facts.address.clone(),
        map_link: directions_url(&details.venue.facts),
        doors: format_door_time(texts, &details).filter(|_doors| !is_off),
        cancellation_reason: is_off.then(|| details.performance.cancelled_because.clone()),
        result: None,
        confirmation: Confirmation::new(page_context, order, role).filter(|_thanks| !is_off),
        problem: problem.map(ProblemView::new),
        dates,
        hold: format_holds(&together.iter().map(|order| order.hold).collect::<Vec<_>>()),
        hold_is_open,
        notices: payment_notice
            .into_iter()
            .chain(credits)
            .chain(build_balance_notices(texts, order))
            .chain(build_extras_notice(texts, &page_context.app.selling.inherited_extras(order)?))
            .collect(),
        bank_transfer: BankTransferSection::for_order(page_context, order, role, &details),
        goes_on: arrival == NavigationSource::Onward,
        seller: selling.legal_seller(&details, Some(order)).name,
        is_pending: needs_auto_refresh(order),
        payment: view.payment_status,
        // The caller may have a team member's link, which must not reveal the buyer's.
        guest_link: page_context
            .credentials()
            .token
            .filter(|_token| is_guest)
            .map(|token| format!("{here}?key={}", guest_tokens::encode(token))),
        has_valid: tickets.iter().any(|ticket| ticket.qr.is_some()),
        keep_until_ms: if tickets.iter().any(|ticket| ticket.is_series) {
            let season = own.iter().filter_map(|other| selling.performance_or_draft(other.performance));
            season.map(|date| date.schedule.ticket_expiry_ms()).max().unwrap_or(0)
        } else if tickets.iter().any(|ticket| ticket.qr.is_some()) {
            details.performance.schedule.ticket_expiry_ms()
        } else {
            0
        },
        sold_cards: BookingCards::load(page_context, order)?,
        sent_to_key: wording("confirmation-sent-to", order.is_card_sale()),
        has_offer: tickets.iter().any(TicketView::has_pending_transfer),
        tickets,
        // A subscriber would give up the seat for nothing, unless the performance was rescheduled.
        cancel_href: (can_cancel && (!order.is_package() || now_ms < order.whole_until_ms))
            .then(|| format!("{here}/cancel")),
        exchange_deadline: order.is_package().then(|| when(order.cancel_until_ms).text),
        can_exchange: role == OrderRole::Buyer
            && page_context.credentials().token.is_none_or(|token| !selling.is_member_link(order, token))
            && !exchangeable_tickets(page_context, order, Party::Buyer)?.is_empty(),
        exchanges: ExchangeLink::for_booking(page_context, order),
        consent: consent::build_notice(page_context, order, role, &details),
        documents: DocumentsSection::load(page_context, order, here.clone())?,
        placed: when(order.placed_at_ms),
        payment_words: describe_payment(texts, together.first().unwrap_or(order)),
        refunds: purchase_refunds(&own)
            .into_iter()
            .filter_map(|(payer, refund)| refund_view(texts, payer, refund))
            .collect(),
        shows_purchase: own.len() > together.len()
            || purchase.payments.len() > 1
            || order.paid_by_cards() > 0
            || !order.refunds.is_empty(),
        purchase,
        summary,
        is_tax_recorded: order.pricing.is_some(),
        policy: has_tickets(order).then(|| format_order_refund_terms(texts, order, when, now_ms)),
        here,
    })
}

/// Returns the refunds of a purchase's orders, oldest first, each with the order whose payment it draws on.
pub(crate) fn purchase_refunds(orders: &[Order]) -> Vec<(&Order, &Refund)> {
    let mut refunds: Vec<_> =
        orders.iter().flat_map(|payer| payer.refunds.iter().map(move |refund| (payer, refund))).collect();
    refunds.sort_by_key(|(_payer, refund)| refund.requested_at_ms);
    refunds
}

/// Builds the notice for a performance rescheduled from `before`. While a full refund is available, it asks
/// the buyer to confirm attendance.
fn build_reschedule_notice(
    page_context: &PageContext,
    order: &Order,
    role: OrderRole,
    can_cancel: bool,
    before: String,
) -> Result<RescheduleNotice, Problem> {
    let (now_ms, texts) = (page_context.app.now_ms(), page_context.texts());
    let moved = texts.with("moved-from", "before", before);
    let needs_answer = order.valid_tickets().next().is_some() && now_ms < order.whole_until_ms;
    if !needs_answer {
        return Ok(RescheduleNotice { words: moved, come: None, has_said: false, refund: None });
    }
    let terms = page_context.app.selling.ledger_performance(order.performance)?.map(|sold| sold.terms);
    let moved_ms =
        terms.and_then(|terms| terms.last_rescheduling()).map_or(u64::MAX, |moved| moved.bought_before_ms);
    let has_own = order.valid_tickets().any(|(_index, ticket)| ticket.gift.is_none());
    let has_said = order.valid_tickets().any(|(_index, ticket)| ticket.comes_ms == moved_ms);
    let is_buyer = role == OrderRole::Buyer;
    let can_say = is_buyer && !has_said && has_own;
    let is_noted = page_context.app.replica.feature_level() >= levels::HOLDER_NOTIFICATIONS;
    let zone =
        page_context.app.selling.performance_details_or_draft(order.performance).map(|details| details.zone);
    let when = |at_ms| texts.format_time(at_ms, zone.as_ref().unwrap_or(&TimeZone::UTC), now_ms);
    Ok(RescheduleNotice {
        words: format!("{moved} {}", format_order_refund_terms(texts, order, when, now_ms)),
        come: (can_say && is_noted).then(|| format!("/bookings/{}/coming", order.id)),
        has_said,
        refund: (is_buyer && can_cancel).then(|| format!("/bookings/{}/cancel?review=all", order.id)),
    })
}

/// Records that the buyer will attend the rescheduled performance.
pub(crate) async fn confirm_attendance(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    use_cases::confirm_attendance(&page_context.context(), id).await?;
    Ok(redirect_to(&format!("/bookings/{id}#moved")))
}

fn can_retry_payment(page_context: &PageContext, order: &Order) -> Result<bool, Problem> {
    if order.status != OrderStatus::Declined {
        return Ok(false);
    }
    let hold = page_context.app.replica.snapshot()?.ledger()?.hold(order.hold).map_err(Failure::from)?;
    Ok(hold.is_some_and(|hold| {
        let is_own = hold.exchange.is_some() || hold.is_reservation() || page_context.owns_hold(hold.holder);
        hold.expires_at_ms > page_context.app.now_ms() && is_own && hold.order.is_none()
    }))
}

/// Returns whether an order has tickets, or will have once it is paid.
fn has_tickets(order: &Order) -> bool {
    order.tickets.iter().any(|ticket| ticket.status != TicketStatus::Cancelled)
}

/// Returns the message key of the page heading.
fn headline_key(order: &Order) -> &'static str {
    match order.status {
        OrderStatus::Booked => wording("your-tickets", order.is_card_sale()),
        OrderStatus::AwaitingPayment if order.awaits_transfer() => "bank-transfer-headline",
        OrderStatus::AwaitingPayment => match order.payment {
            PaymentStatus::ActionRequired { .. } => "one-more-step",
            PaymentStatus::Pending
            | PaymentStatus::Free
            | PaymentStatus::Captured { .. }
            | PaymentStatus::Invoiced
            | PaymentStatus::Declined { .. } => "paying",
        },
        OrderStatus::Lapsed => "still-waiting",
        OrderStatus::Declined => "not-paid",
        OrderStatus::Unfulfilled => "seats-were-gone",
        OrderStatus::Cancelled if OrderView::new(order).is_exchanged => "exchange-headline",
        OrderStatus::Cancelled => "cancelled-booking",
    }
}

/// Returns the status badge of an order.
pub(crate) fn order_status_badge(texts: Texts, order: &Order) -> StatusBadge {
    let (name, kind) = match order.status {
        OrderStatus::AwaitingPayment => ("order-awaiting-payment", "warn"),
        OrderStatus::Lapsed => ("order-lapsed", "warn"),
        OrderStatus::Booked => ("order-booked", "good"),
        OrderStatus::Declined => ("order-declined", "bad"),
        OrderStatus::Unfulfilled => ("order-unfulfilled", "bad"),
        OrderStatus::Cancelled if OrderView::new(order).is_exchanged => ("exchange-status", ""),
        OrderStatus::Cancelled => ("order-cancelled", "bad"),
    };
    StatusBadge { key: OrderView::new(order).status, name: texts.t(name), kind }
}

/// Returns whether the page should refresh automatically.
fn needs_auto_refresh(order: &Order) -> bool {
    let payment = match order.payment {
        // The buyer often returns from the bank's page before the bank's confirmation reaches this node.
        PaymentStatus::Pending | PaymentStatus::ActionRequired { .. } => true,
        PaymentStatus::Free
        | PaymentStatus::Captured { .. }
        | PaymentStatus::Invoiced
        | PaymentStatus::Declined { .. } => false,
    };
    let refunding = order.refunds.iter().any(|refund| refund.status == RefundStatus::Requested);
    let waits = matches!(order.status, OrderStatus::AwaitingPayment | OrderStatus::Lapsed);
    // Without a gateway, payments and refunds wait for a person, so refreshing would not help.
    ((waits && payment) || refunding) && !order.is_paid_without_gateway()
}

/// Describes how an order was paid, or the state of its payment.
pub(crate) fn describe_payment(texts: Texts, order: &Order) -> String {
    let key = match &order.payment {
        PaymentStatus::Free if order.replacement().is_some() => "exchange-paid-by-credit",
        PaymentStatus::Free if order.total > 0 => "invoicing-tender-gift-card",
        PaymentStatus::Free => "payment-free",
        _ if order.awaits_transfer() => "bank-transfer-awaited",
        _ if order.has_missed_transfer() => "bank-transfer-ended",
        PaymentStatus::Pending => "payment-pending",
        PaymentStatus::ActionRequired { .. } => "payment-action-required",
        PaymentStatus::Captured { .. } if order.is_paid_at_counter() => till_payment_key(order),
        PaymentStatus::Captured { .. } if order.is_imported() => "payment-imported",
        PaymentStatus::Captured { .. } if order.is_paid_by_transfer() => "payment-transferred",
        PaymentStatus::Captured { .. } => "payment-captured",
        PaymentStatus::Invoiced => "payment-invoiced",
        PaymentStatus::Declined { message, .. } => return translate_reason(texts, message),
    };
    with_card_part(texts, order, texts.t(key).into_owned())
}

/// Translates a gateway's decline message or a cancellation reason. These are stored verbatim, and only a few
/// have translations.
pub(crate) fn translate_reason(texts: Texts, words: &str) -> String {
    let key = match words {
        "" => "gateway-refused",
        "The card was declined." => "card-was-declined",
        CANCELLED_BY_BUYER => "cancelled-by-buyer",
        CANCELLED_BY_ORGANIZER => "cancelled-by-organizer",
        _others => return hashed_text::display(words),
    };
    texts.t(key).into_owned()
}

fn ticket_views(
    page_context: &PageContext,
    order: &Order,
    door: &DoorStatus,
    details: &PerformanceDetails,
    hall: &HallMap,
) -> Vec<TicketView> {
    let (texts, selling, credentials) =
        (page_context.texts(), &page_context.app.selling, page_context.credentials());
    let view = OrderView::new(order);
    let views = order.tickets.iter().zip(0u8..).map(|(ticket, index)| {
        let id = order.id.ticket(index);
        let code = selling.ticket_code(order, index, &details.performance, &credentials);
        // If the read fails, the ticket's own code admits just as well.
        let series = code.as_ref().filter(|_code| order.is_package()).and_then(|_code| {
            read_ledger(&page_context.app.replica, |ledger| ledger.series_barcode(order, index)).ok()?
        });
        let words = format_line_item(texts, hall, &details.performance.sale, &ticket.place);
        let role = selling.ticket_role(order, index, &credentials);
        let base = format!("/bookings/{}/tickets/{index}", order.id);
        let passing = TransferControls::new(page_context, order, (index, ticket), door, &base);
        let position = usize::from(index);
        let is_blocked = door.is_blocked(order, position);
        let restriction = if is_blocked {
            // The page's payment notice explains a dispute.
            door.is_blocked_by_staff.then(|| texts.t("ticket-blocked-by-staff"))
        } else {
            let cancellation = order.permits(Action::Cancel, Party::Buyer, position, door.is_used(position));
            cancellation.err().and_then(|prohibition| describe_restriction(texts, prohibition))
        };
        let shows_offer = passing.as_ref().is_some_and(|passing| passing.offered.is_some());
        TicketView {
            id: id.to_string(),
            status: view.ticket(position, &details.performance, hall, Some(door)).status,
            place: seat_details(texts, hall, ticket.place.place),
            kind: words.kind,
            price: texts.money(ticket.place.price, order.currency),
            is_series: series.is_some(),
            qr: series.or(code).map(|code| render_qr_svg(&code)),
            whose: describe_recipient(texts, ticket, role).filter(|_whose| !shows_offer),
            restriction,
            passing,
        }
    });
    views.filter(|ticket| ticket.status != "pending").collect()
}

/// Returns a ticket's section, row and seat number, or its general admission area, as labeled values.
pub(crate) fn seat_details(texts: Texts, hall: &HallMap, place: SeatOrArea) -> Vec<LabeledValue> {
    let fact = |name, value: &str| LabeledValue { name: texts.t(name), value: value.to_owned() };
    match place {
        SeatOrArea::Seat(seat) => hall
            .seat(seat)
            .map_or_else(Vec::new, |seat| seat_label_parts(seat).map(|(key, value)| fact(key, value)).into()),
        SeatOrArea::Area(area) => {
            hall.area(area).map_or_else(Vec::new, |(area, _section)| vec![fact("area", &area.name)])
        }
    }
}

/// Renders a ticket code as an SVG QR code, dark on light regardless of the page theme.
pub(crate) fn render_qr_svg(code: &str) -> String {
    QrMatrix::encode(code).map(|code| code.to_svg_element(208)).unwrap_or_default()
}

/// Starts the transfer of one of the booking's tickets.
pub(crate) async fn start_transfer(
    page_context: PageContext,
    axum::extract::Path((order, index)): axum::extract::Path<(String, u8)>,
    posted: PostedForm<TransferForm>,
) -> Result<Response, Problem> {
    let id = parse_ticket_id(&order, index)?;
    let offered = transfers::offer_ticket(&page_context, id, posted).await;
    redirect_or_show_error(&page_context, id, offered)
}

/// Cancels a pending transfer.
pub(crate) async fn cancel_transfer(
    page_context: PageContext,
    axum::extract::Path((order, index)): axum::extract::Path<(String, u8)>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let id = parse_ticket_id(&order, index)?;
    let canceled = use_cases::cancel_transfer(&page_context.context(), posted.idempotency_key(), id).await;
    redirect_or_show_error(&page_context, id, canceled)
}

fn parse_ticket_id(order: &str, index: u8) -> Result<TicketId, Problem> {
    let order: OrderId = order.parse().map_err(|_no_id| Problem::not_found("order"))?;
    let is_ticket = usize::from(index) < TICKETS_PER_ORDER_MAX;
    is_ticket.then(|| order.ticket(index)).ok_or_else(|| Problem::not_found("ticket"))
}

/// Redirects to the ticket on the booking page, or shows the page with the error.
fn redirect_or_show_error(
    page_context: &PageContext,
    id: TicketId,
    done: Result<(), Problem>,
) -> Result<Response, Problem> {
    match done {
        Ok(()) => Ok(redirect_to(&format!("/bookings/{}#{id}", id.order()))),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => show_booking_with_problem(page_context, id.order(), &problem),
    }
}
