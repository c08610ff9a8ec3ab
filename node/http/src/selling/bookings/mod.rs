//! Booking routes: orders, payment, cancellation and refunds.

pub mod body;
pub mod buyer_change;
pub mod comps;
mod consent;
mod debts;
pub mod free;
mod history;

use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use body::OrderBody;
pub use body::{OrderRenderer, TicketBody, ticket_link};
use marquee_ledger::checkout::HoldOptions;
use marquee_ledger::command::{Cancellation, HoldRequest, OrderRequest, PaymentChoice};
use marquee_ledger::marketing::MarketingChoice;
use marquee_ledger::order::Buyer;
use marquee_ledger::{EventId, HoldId, OrderId, PerformanceId, TicketId};
use marquee_services::selling::order_lists::OrderFilter;
use marquee_services::selling::orders::OrderWithReceipt;
use marquee_services::selling::permissions::{CallerCredentials, OrderRole};
use marquee_state::accounts::EmailAddress;
use marquee_state::accounts::email::NotAnEmailAddress;
use marquee_state::organizations::Permission;
use marquee_state::sanitize::strip_invisible;
use marquee_texts::{Language, Texts};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::api::created::created_response;
use crate::extract::{
    Caller, ClientIp, Id, IdempotencyKey, Json, PagedList, Pagination, PreferHeader, Query, StorefrontUrl,
};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::checkout_input::{AddOnChoice, merge_options, validate_checkout};
use crate::selling::selection::{
    AreaTicketsRequest, BestAvailableRequest, SeatRequest, SeatRequestSchema, SeatResolver, SeatSelectionBody,
};
use crate::selling::ticket_pdf::{self, PaperSizeQuery};
use crate::{App, kinds, routes, selling::guest_tokens};

/// Default time that a response waits for the payment. The `PreferHeader` header overrides it.
const DEFAULT_PAYMENT_WAIT: Duration = Duration::from_secs(5);
const MAX_PAYMENT_WAIT: Duration = Duration::from_secs(30);
/// Maximum length of a payment method token.
pub const PAYMENT_METHOD_BYTES_MAX: usize = 200;
/// Maximum length of the name on a ticket.
pub(crate) const NAME_CHARS_MAX: usize = 200;
/// Maximum length of a reason shown to the buyer.
pub(crate) const REASON_CHARS_MAX: usize = 500;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKINGS, routes!(book_hold))
        .api_route(&routes::EVENT_BOOKINGS, routes!(hold_and_book))
        .merge(comps::router(app))
        .api_route(&routes::MY_BOOKINGS, routes!(list_my_bookings))
        .api_route(&routes::BOOKING, routes!(read_booking))
        .api_route(&routes::BOOKING_PATCH, routes!(buyer_change::patch_buyer))
        .api_route(&routes::BOOKING_TICKETS, routes!(download_tickets_pdf))
        .api_route(&routes::BOOKING_CANCELLATION, routes!(cancel_booking))
        .api_route(&routes::BOOKING_REFUNDS, routes!(refund_booking))
        .api_route(&routes::BOOKING_CONSENT_WITHDRAWAL, routes!(consent::withdraw_consent))
        .merge(super::customers::router(app))
        .merge(debts::router(app))
        .merge(super::exchanges::router(app))
        .merge(super::documents::router(app))
        .merge(super::erasure::router(app))
}

/// A hold to book, with payment details.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Booking)]
struct BookHoldForm {
    /// The hold.
    #[schema(value_type = String, example = "hld_01kc0000000000000000000000")]
    hold_id: HoldId,
    /// The hold's token. Omit it if you send `X-Hold-Token` or your account placed the hold.
    hold_token: Option<String>,
    /// The payment method. Required, except for an exchange for which nothing is due.
    payment: Option<PaymentMethodForm>,
    /// E-mail address for the tickets. Required for guests; defaults to the account's. An exchange keeps its buyer.
    #[schema(example = "ada@example.com")]
    email: Option<String>,
    /// The name on the tickets.
    name: Option<String>,
    /// Whether the buyer agreed to marketing e-mail from the event's organization. False does not withdraw earlier
    /// consent.
    #[serde(default)]
    marketing_consent: bool,
    /// The total that the buyer agreed to, in minor units. The order is rejected if its total differs.
    expected_total: Option<i64>,
    /// Answers to the performance's checkout questions, by the questions' keys.
    answers: Option<BTreeMap<String, String>>,
    /// The recipient of the invoice, as lines of text.
    billing_address: Option<String>,
}

/// Seats to buy in one step, with payment details.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Purchase)]
struct DirectPurchaseForm {
    /// A performance of the event.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// Specific seats, all or none.
    #[schema(value_type = Option<Vec<SeatRequestSchema>>)]
    seats: Option<Vec<SeatRequest>>,
    /// Alternatively, the best available adjacent seats.
    best_available: Option<BestAvailableRequest>,
    /// Alternatively, general-admission tickets.
    areas: Option<Vec<AreaTicketsRequest>>,
    /// The payment method.
    payment: PaymentMethodForm,
    /// E-mail address for the tickets. Required for guests; defaults to the account's.
    email: Option<String>,
    /// The name on the tickets.
    name: Option<String>,
    /// Whether the buyer agreed to marketing e-mail from the event's organization. False does not withdraw earlier
    /// consent.
    #[serde(default)]
    marketing_consent: bool,
    /// A promo or presale code, in any letter case.
    promo_code: Option<String>,
    /// Add-ons that the performance offers.
    add_ons: Option<Vec<AddOnChoice>>,
    /// A donation in minor units, if the performance accepts donations.
    donation: Option<i64>,
    /// The total that the buyer agreed to, in minor units. The order is rejected if its total differs.
    expected_total: Option<i64>,
    /// Answers to the performance's checkout questions, by the questions' keys.
    answers: Option<BTreeMap<String, String>>,
    /// The recipient of the invoice, as lines of text.
    billing_address: Option<String>,
}

/// The payment method of an order.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PaymentWish)]
struct PaymentMethodForm {
    /// The gateway's payment method token, never card data.
    /// The sandbox accepts test tokens such as `card_ok`. With `hosted`, the buyer pays on the gateway's
    /// page, whose `url` is returned with the order.
    /// With `bank_transfer`, the order holds its seats until the due date in its `bank_transfer`. That needs a
    /// performance with `pay_later`, and an account with a verified e-mail address.
    #[schema(example = "card_ok")]
    method: String,
    /// Name of the gateway. If given, it must be the node's configured gateway.
    gateway: Option<String>,
}

/// Tickets to cancel.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Cancellation)]
struct CancelTicketsForm {
    /// Ticket ids. Defaults to all valid tickets, or for the buyer to those that were not transferred.
    #[schema(value_type = Option<Vec<String>>)]
    tickets: Option<Vec<TicketId>>,
    /// The reason shown to the buyer.
    reason: Option<String>,
    /// Whether the seats of tickets that were used for entry go back on sale. By default they are killed,
    /// because somebody may be sitting there. For the event's organizer and support.
    #[serde(default)]
    free_used_seats: bool,
}

/// A refund to issue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = RefundWish)]
struct RefundForm {
    /// Amount in minor units. Defaults to the whole refundable amount.
    amount: Option<i64>,
    /// The reason shown to the buyer.
    reason: String,
}

/// Book a hold
///
/// Places an order for the held seats and waits for the payment: five seconds by default, or up to thirty
/// with `Prefer: wait=SECONDS`. Returns the order in its current state; poll it while the payment is pending.
/// If the payment is `action_required`, redirect the buyer to its `url`. After a declined payment the hold is
/// unchanged and can be booked again.
#[utoipa::path(
    post, operation_id = "order", path = routes::BOOKINGS.path, tag = "selling",
    params(
        ("x-hold-token" = Option<String>, Header, description = "The hold's token"),
        ("prefer" = Option<String>, Header, description = "`wait=SECONDS`: how long to wait for the payment"),
    ),
    request_body = BookHoldForm,
    responses((status = 201, description = "The order", body = OrderBody)),
)]
async fn book_hold(
    State(app): State<App>,
    (caller, ClientIp(address)): (Caller, ClientIp),
    prefer: PreferHeader,
    headers: HeaderMap,
    storefront: StorefrontUrl,
    idempotency: IdempotencyKey,
    Json(body): Json<BookHoldForm>,
) -> Result<Response, Problem> {
    let token = match &body.hold_token {
        // A malformed token is treated like a token that matches no hold.
        Some(text) => Some(guest_tokens::decode(text).ok_or_else(Problem::hold_expired)?),
        None => guest_tokens::from_header(&headers, guest_tokens::X_HOLD_TOKEN),
    };
    // An exchange needs no buyer. If the hold is gone, the ledger replays a retry and rejects anything else.
    let is_incomplete = body.payment.is_none() || (body.email.is_none() && caller.account_id().is_none());
    let skips_buyer =
        is_incomplete && app.selling.find_hold(body.hold_id)?.is_none_or(|hold| hold.exchange.is_some());
    let mut payment = match body.payment {
        Some(method) => validate_payment_method(&app, method, body.marketing_consent, &storefront)?,
        None if skips_buyer => payment_choice(&app, String::new(), false, &storefront),
        None => return Err(Problem::new(kinds::INVALID_BODY).with_field_error("", "missing field `payment`")),
    };
    payment.checkout = validate_checkout(body.expected_total, body.answers, body.billing_address.as_deref())?;
    let language = buyer_language(&app, &headers);
    let buyer = if skips_buyer {
        Buyer::default()
    } else {
        Buyer { language, ..resolve_buyer(&app, &caller, body.email.as_deref(), body.name).await? }
    };
    let secret = crate::selling::holds::resolve_hold_secret(&app, body.hold_id, &caller, token)?;
    let request = OrderRequest { hold: body.hold_id, secret, buyer, payment };
    let from = app.limits.buyer_network(&caller, address);
    let id = free::place_order(&app, from, idempotency.key(), request).await?;
    await_payment_and_respond(&app, id, &caller, prefer).await
}

/// Hold and book in one step
///
/// Equivalent to placing a hold and booking it. If either step is rejected, nothing changes.
#[utoipa::path(
    post, operation_id = "buy", path = routes::EVENT_BOOKINGS.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The event"),
        ("x-queue-pass" = Option<String>, Header, description = "The pass, if the performance has a waiting room"),
        ("prefer" = Option<String>, Header, description = "`wait=SECONDS`: how long to wait for the payment"),
    ),
    request_body = DirectPurchaseForm,
    responses((status = 201, description = "The order", body = OrderBody)),
)]
async fn hold_and_book(
    State(app): State<App>,
    Id(event): Id<EventId>,
    (caller, ClientIp(address), headers): (Caller, ClientIp, HeaderMap),
    prefer: PreferHeader,
    storefront: StorefrontUrl,
    idempotency: IdempotencyKey,
    Json(body): Json<DirectPurchaseForm>,
) -> Result<Response, Problem> {
    let shop = SeatResolver::for_published(&app, body.performance_id)?;
    if shop.performance.event != event {
        return Err(Problem::not_found("performance"));
    }
    let DirectPurchaseForm { seats, best_available, areas, payment, email, name, marketing_consent, .. } =
        body;
    let mut payment = validate_payment_method(&app, payment, marketing_consent, &storefront)?;
    payment.checkout = validate_checkout(body.expected_total, body.answers, body.billing_address.as_deref())?;
    let options =
        merge_options(HoldOptions::default(), body.promo_code.as_deref(), body.add_ons, body.donation)?;
    let language = buyer_language(&app, &headers);
    let buyer = Buyer { language, ..resolve_buyer(&app, &caller, email.as_deref(), name).await? };
    let secret = guest_tokens::new_secret(&idempotency);
    let hold = HoldRequest {
        performance: shop.performance.id,
        holder: caller.hold_owner(secret),
        selection: shop.resolve_selection(&SeatSelectionBody { seats, best_available, areas })?,
        secret,
        options: options.boxed(),
    };
    let from = app.limits.buyer_network(&caller, address);
    let client = (&caller, address, &headers);
    let pass = super::queue::admit_hold(&app, client, hold.performance, idempotency.key()).await?;
    let quotas = free::purchase_quotas(&app, from, &hold, &buyer).await?;
    let counted = match quotas.count(idempotency.key()).await {
        Ok(counted) => counted,
        Err(over_quota) => {
            let paid =
                Box::pin(free::buy_unless_free(&app, from, idempotency.key(), hold, (buyer, payment), pass))
                    .await;
            let id = paid.map_err(|error| shop.error_to_problem(error))?.ok_or(over_quota)?;
            return await_payment_and_respond(&app, id, &caller, prefer).await;
        }
    };
    let bought = app.selling.buy_with_pass(from, idempotency.key(), hold, buyer, payment, pass).await;
    let bought = bought.map_err(|not_done| shop.error_to_problem(not_done));
    if counted.is_some() && free::booked_no_free_seats(&app, &bought) {
        quotas.uncount(counted).await;
    }
    let id = bought?;
    await_payment_and_respond(&app, id, &caller, prefer).await
}

/// Get a booking
///
/// For the buyer (signed in, or with a guest's `X-Order-Token`), the event's organizer and support.
#[utoipa::path(
    operation_id = "read_booking",
    get, path = routes::BOOKING.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The order", body = OrderBody)),
)]
async fn read_booking(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<axum::Json<OrderBody>, Problem> {
    let asker = guest_tokens::caller_credentials(&caller, &headers);
    let (proved, _standing) = load_authorized_order(&app, id, &asker)?;
    Ok(axum::Json(
        OrderRenderer::for_performance(&app, proved.order.performance)?
            .render_order(&proved, &asker, false)?,
    ))
}

/// List your bookings
///
/// Returns the orders that your account placed, newest first. For tickets transferred to you, see
/// `GET /v1/accounts/me/tickets`.
#[utoipa::path(
    get, operation_id = "list_mine", path = routes::MY_BOOKINGS.path, tag = "selling",
    params(
        ("limit" = Option<usize>, Query, description = "Maximum number of items. Defaults to 50"),
        ("cursor" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, description = "A page of orders", body = PagedList<OrderBody>)),
)]
async fn list_my_bookings(
    State(app): State<App>,
    caller: Caller,
    page: Pagination,
) -> Result<axum::Json<PagedList<OrderBody>>, Problem> {
    let signed = caller.account()?;
    let asker = CallerCredentials::from_claims(signed);
    let before = page.decode_cursor::<OrderId>()?;
    let found =
        app.selling.list_account_orders(signed.account, OrderFilter::Bought, before, page.limit).await?;
    let show = |proved: &OrderWithReceipt| {
        OrderRenderer::for_performance(&app, proved.order.performance)?.render_order(proved, &asker, false)
    };
    let items = found.orders.iter().map(show).collect::<Result<_, Problem>>()?;
    Ok(axum::Json(PagedList::of_orders(items, &found)))
}

/// Cancel tickets
///
/// Cancels the listed tickets, or all valid ones. A buyer can cancel the order's `cancellable_tickets` and
/// is refunded under the policy agreed at purchase. The event's organizer and support can cancel at any time,
/// with a full refund. While the payment is disputed, the refund is `held` until the bank has decided.
/// Without `tickets`, this also withdraws an order that awaits a bank transfer.
#[utoipa::path(
    operation_id = "cancel_booking",
    post, path = routes::BOOKING_CANCELLATION.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    request_body = CancelTicketsForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
async fn cancel_booking(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    caller: Caller,
    headers: HeaderMap,
    idempotency: IdempotencyKey,
    Json(body): Json<CancelTicketsForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let asker = guest_tokens::caller_credentials(&caller, &headers);
    let (found, standing) = load_authorized_order(&app, id, &asker)?;
    app.authorize_seller(&caller, Permission::Refund, &found.order, standing)?;
    let tickets = match body.tickets {
        // The ledger treats an empty list as all tickets.
        Some(none) if none.is_empty() => {
            return Err(Problem::new(kinds::EMPTY_SELECTION)
                .with_field_error("/tickets", "select at least one ticket"));
        }
        named => named.unwrap_or_default(),
    };
    if body.free_used_seats && !standing.may_act_for_seller() {
        return Err(Problem::forbidden(
            "only the event's organizer and support can free the seats of used tickets",
        ));
    }
    let (ground, frees_used_seats) = (standing.cancelling_party(), body.free_used_seats);
    let reason = validate_line(&body.reason.unwrap_or_default(), "/reason", REASON_CHARS_MAX)?;
    let by = caller.account_id().filter(|_by| standing.may_act_for_seller());
    let cancellation = Cancellation { order: id, tickets, ground, reason, by, frees_used_seats };
    app.selling.submit_cancellation(idempotency.key(), cancellation).await?;
    order_response(&app, id, &asker)
}

/// Refund a booking
///
/// For the event's organizer and support. The tickets stay valid.
#[utoipa::path(
    post, operation_id = "refund", path = routes::BOOKING_REFUNDS.path, tag = "organizing",
    params(("id" = String, Path, description = "The order")),
    request_body = RefundForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
async fn refund_booking(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    caller: Caller,
    headers: HeaderMap,
    idempotency: IdempotencyKey,
    Json(body): Json<RefundForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let asker = guest_tokens::caller_credentials(&caller, &headers);
    let (found, standing) = load_authorized_order(&app, id, &asker)?;
    app.authorize_seller(&caller, Permission::Refund, &found.order, standing)?;
    if !standing.may_act_for_seller() {
        tracing::info!(order = %id, account = ?caller.account_id(), "refund rejected: the caller is not the organizer or support");
        return Err(Problem::forbidden("only the event's organizer and support can issue refunds"));
    }
    let reason = validate_line(&body.reason, "/reason", REASON_CHARS_MAX)?;
    app.selling.refund(idempotency.key(), id, body.amount, reason, caller.account_id()).await?;
    order_response(&app, id, &asker)
}

/// Download a booking's tickets as PDF
///
/// Available to everyone who can read the booking. The PDF contains only valid tickets that the caller holds,
/// so transferred tickets and pending transfers are left out. It uses the first supported language in
/// `Accept-Language`.
#[utoipa::path(
    get, operation_id = "tickets_pdf", path = routes::BOOKING_TICKETS.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        PaperSizeQuery,
    ),
    responses((status = 200, description = "The tickets", content_type = "application/pdf")),
)]
async fn download_tickets_pdf(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    caller: Caller,
    headers: HeaderMap,
    Query(query): Query<PaperSizeQuery>,
) -> Result<Response, Problem> {
    let asker = guest_tokens::caller_credentials(&caller, &headers);
    let (proved, _standing) = load_authorized_order(&app, id, &asker)?;
    let texts = Texts::for_language(Language::negotiate(&headers, None));
    ticket_pdf::tickets_pdf_response(&app, &proved.order, None, &asker, &query, texts).await
}

/// Loads an order and the caller's role in it, such as buyer or seller. An order that the caller may not read
/// is reported as not found.
pub(crate) fn load_authorized_order(
    app: &App,
    id: OrderId,
    asker: &CallerCredentials,
) -> Result<(OrderWithReceipt, OrderRole), Problem> {
    let unknown = || Problem::not_found("order");
    let proved = app.selling.order_with_receipt(id)?.ok_or_else(unknown)?;
    let Some(standing) = app.selling.order_role(&proved.order, asker) else {
        tracing::info!(order = %id, account = ?asker.account.map(|known| known.0), "order access denied: the order does not belong to the caller");
        return Err(unknown());
    };
    Ok((proved, standing))
}

/// Validates a single-line text, such as a name or a reason, and removes invisible characters.
pub(crate) fn validate_line(text: &str, pointer: &str, chars_max: usize) -> Result<String, Problem> {
    let text = strip_invisible(text);
    let is_fit = text.chars().take(chars_max + 1).count() <= chars_max && !text.contains('\n');
    let words = || format!("at most {chars_max} characters, in one line");
    if is_fit { Ok(text) } else { Err(Problem::invalid(pointer, &words())) }
}

/// Validates the `reason` of an action that staff must justify.
fn validate_required_reason(reason: &str) -> Result<String, Problem> {
    let reason = validate_line(reason, "/reason", REASON_CHARS_MAX)?.trim().to_owned();
    if reason.is_empty() { Err(Problem::invalid("/reason", "must not be empty")) } else { Ok(reason) }
}

/// Validates the e-mail address and name of a ticket holder.
pub(crate) fn validate_contact(email: &str, name: Option<String>) -> Result<Buyer, Problem> {
    let email: EmailAddress =
        email.parse().map_err(|wrong: NotAnEmailAddress| Problem::invalid("/email", &wrong.to_string()))?;
    let name = validate_line(&name.unwrap_or_default(), "/name", NAME_CHARS_MAX)?;
    Ok(Buyer {
        account: None,
        email: email.as_str().to_owned(),
        name: name.trim().to_owned(),
        language: String::new(),
    })
}

/// Waits for the payment to settle or the wait to time out, then returns the 201 response for the order.
async fn await_payment_and_respond(
    app: &App,
    id: OrderId,
    caller: &Caller,
    prefer: PreferHeader,
) -> Result<Response, Problem> {
    let longest = MAX_PAYMENT_WAIT.min(app.settings.limits.request_timeout / 2);
    let settled = app.selling.await_payment(id, prefer.wait_duration(DEFAULT_PAYMENT_WAIT, longest)).await?;
    let proved = settled.ok_or_else(|| Problem::not_found("order"))?;
    let signed_in = match caller {
        Caller::Account(signed) => Some(CallerCredentials::from_claims(signed)),
        Caller::Guest(_) => None,
    };
    // The exchange of a guest's order stays a guest's order, even if the caller is signed in.
    let signed_in = signed_in.filter(|asker| {
        proved.order.replacement().is_none() || app.selling.order_role(&proved.order, asker).is_some()
    });
    // Staff can book the hold of their exchange without signing in, so that reveals neither token nor ticket codes.
    let is_guest = signed_in.is_none() && proved.order.retired_secret().is_none();
    let asker = signed_in.unwrap_or(CallerCredentials {
        account: None,
        token: is_guest.then_some(proved.order.secret),
        ticket_token: None,
    });
    let body = OrderRenderer::for_performance(app, proved.order.performance)?
        .render_order(&proved, &asker, is_guest)?;
    created_response(format!("/v1/bookings/{id}"), &body)
}

fn order_response(
    app: &App,
    id: OrderId,
    asker: &CallerCredentials,
) -> Result<axum::Json<OrderBody>, Problem> {
    let proved = app.selling.order_with_receipt(id)?.ok_or_else(|| Problem::not_found("order"))?;
    Ok(axum::Json(
        OrderRenderer::for_performance(app, proved.order.performance)?.render_order(&proved, asker, false)?,
    ))
}

fn validate_payment_method(
    app: &App,
    wish: PaymentMethodForm,
    marketing_consent: bool,
    at: &StorefrontUrl,
) -> Result<PaymentChoice, Problem> {
    let gateway = app.selling.gateway_name();
    if wish.gateway.is_some_and(|wanted| wanted != gateway) {
        return Err(Problem::new(kinds::PAYMENT_METHOD_UNKNOWN)
            .with_field_error("/payment/gateway", format!("this node uses the payment gateway {gateway}"))
            .with_extension("gateways", vec![gateway]));
    }
    let is_plain = wish.method.bytes().all(|byte| byte.is_ascii_graphic());
    if wish.method.is_empty() || wish.method.len() > PAYMENT_METHOD_BYTES_MAX || !is_plain {
        return Err(Problem::invalid(
            "/payment/method",
            &format!(
                "must be the gateway's payment method token: up to {PAYMENT_METHOD_BYTES_MAX} visible ASCII characters"
            ),
        ));
    }
    Ok(payment_choice(app, wish.method, marketing_consent, at))
}

fn payment_choice(app: &App, method: String, marketing_consent: bool, at: &StorefrontUrl) -> PaymentChoice {
    let (gateway, seller) = (app.selling.gateway_name().to_owned(), app.selling.seller_name());
    let marketing = MarketingChoice::at_checkout(marketing_consent);
    PaymentChoice {
        gateway,
        method,
        return_url: at.bookings_url(),
        seller,
        connected: None,
        marketing,
        checkout: None,
    }
}

/// Returns the language for the buyer's e-mails.
pub(crate) fn buyer_language(app: &App, headers: &HeaderMap) -> String {
    app.selling.order_language(Language::negotiate(headers, None).tag())
}

/// Returns the name and e-mail address of the person who buys or accepts a ticket, from the request or else
/// from the caller's account.
pub(crate) async fn resolve_buyer(
    app: &App,
    caller: &Caller,
    email: Option<&str>,
    name: Option<String>,
) -> Result<Buyer, Problem> {
    let name = name.map(|name| validate_line(&name, "/name", NAME_CHARS_MAX)).transpose()?;
    match (email, caller.account_id()) {
        (Some(email), account) => Ok(Buyer { account, ..validate_contact(email, name)? }),
        (None, Some(account)) => Ok(Box::pin(app.selling.default_buyer(account, name)).await?),
        (None, None) => Err(Problem::invalid("/email", "guests need an e-mail address for their tickets")),
    }
}
