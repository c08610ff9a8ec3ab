//! Routes that place, read, list, cancel, refund and correct orders. Their URLs call an order a booking.

pub(crate) mod buyer_change;
pub(crate) mod seller_list;

use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{
    Caller, Id, IdempotencyKey, Json, PagedList, Pagination, PreferHeader, Query, StorefrontUrl,
};
use marquee_http::routing::Routes;
use marquee_http::waiting_room::passes::pass_from;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::checkout::input::{HoldOptions, MAX_ANSWER_CHARS};
use marquee_ledger::command::HoldRequest;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::orders::order::BANK_TRANSFER_GATEWAY;
use marquee_ledger::pricing::MAX_RULES;
use marquee_ledger::reports::campaigns::CAMPAIGN_CHARS_MAX;
use marquee_ledger::{EventId, HoldId, OrderId, PerformanceId, TicketId};
use marquee_services::RequestContext;
use marquee_services::checkout::use_cases::{OrderInput, buy};
use marquee_services::checkout::{return_urls, use_cases};
use marquee_services::orders::access::{ActingAs, load_authorized_order};
use marquee_services::orders::account_lists::OrderFilter;
use marquee_services::orders::after_sales;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_services::refunds::use_cases::{RefundInput, RefundScope, refund};
use marquee_services::sales::input::{Contact, NAME_CHARS_MAX, REASON_CHARS_MAX};
use marquee_views::checkout::input::{
    AddOnChoice, CampaignForm, ENTERED_CODE_CHARS_MAX, merge_options, validate_campaign, validate_checkout,
};
use marquee_views::holds::selection::{
    AreaTicketsRequest, BestAvailableRequest, SeatRequest, SeatRequestSchema, SeatResolver, SeatSelectionBody,
};
use marquee_views::orders::body::{OrderBody, OrderRenderer};
use marquee_views::tickets::pdf;
use marquee_views::tickets::pdf::PaperSizeQuery;
use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use crate::accounting::documents;
use crate::checkout::{baskets, comps, guest_list};
use crate::constraints::constraints;
use crate::created::created_response;
use crate::customers::{consent, contacts};
use crate::packages::seat_move;
use crate::payments::balances;
use crate::refunds;
use crate::tickets::attendees;

/// Default time that a response waits for the payment. The `PreferHeader` header overrides it.
const DEFAULT_PAYMENT_WAIT: Duration = Duration::from_secs(5);
const MAX_PAYMENT_WAIT: Duration = Duration::from_secs(30);

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKINGS, api_handler!(book_hold))
        .api_route(&routes::BASKETS, api_handler!(baskets::join_holds))
        .api_route(&routes::PURCHASES, api_handler!(baskets::book_basket))
        .api_route(&routes::EVENT_BOOKINGS, api_handler!(hold_and_book))
        .merge(comps::router(app))
        .merge(guest_list::router(app))
        .api_route(&routes::MY_BOOKINGS, api_handler!(list_my_bookings))
        .api_route(&routes::BOOKING, api_handler!(read_booking))
        .api_route(&routes::BOOKING_PATCH, api_handler!(buyer_change::patch_buyer))
        .api_route(&routes::BOOKING_ATTENDEES, api_handler!(attendees::name_tickets))
        .api_route(&routes::BOOKING_TICKETS, api_handler!(download_tickets_pdf))
        .api_route(&routes::BOOKING_CANCELLATION, api_handler!(cancel_booking))
        .api_route(&routes::BOOKING_PURCHASE_CANCELLATION, api_handler!(refunds::cancel_purchase))
        .api_route(&routes::BOOKING_REFUNDS, api_handler!(refund_booking))
        .api_route(&routes::BOOKING_CONSENT_WITHDRAWAL, api_handler!(consent::withdraw_consent))
        .merge(contacts::router(app))
        .merge(crate::customers::list::router(app))
        .merge(balances::router(app))
        .api_route(&routes::BOOKING_SEAT_MOVE, api_handler!(seat_move::move_subscriber))
        .merge(crate::exchanges::router(app))
        .merge(documents::router(app))
        .merge(crate::privacy::router(app))
}

constraints!(CampaignForm {
    utm_campaign: optional_line(CAMPAIGN_CHARS_MAX),
    utm_content: optional_line(CAMPAIGN_CHARS_MAX),
    utm_medium: optional_line(CAMPAIGN_CHARS_MAX),
    utm_source: optional_line(CAMPAIGN_CHARS_MAX),
    utm_term: optional_line(CAMPAIGN_CHARS_MAX)
});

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
    /// Up to five codes of gift cards, credit or passes, as `CODE` or `CODE:PIN`. They pay first, and `payment` pays the
    /// rest. Omit `payment` if they must pay for everything.
    #[serde(default)]
    gift_cards: Vec<String>,
    /// The amount that the buyer agreed to pay besides `gift_cards`, in minor units. Another rest is rejected.
    expected_rest: Option<i64>,
    /// E-mail address for the tickets. Required for guests; defaults to the account's. An exchange keeps its buyer.
    #[schema(example = "ada@example.com")]
    email: Option<String>,
    /// The buyer's name. Tickets without an attendee show it.
    name: Option<String>,
    /// A name for each ticket, in the order of the booking's `tickets`. The list may be shorter, and a name may be empty.
    #[serde(default)]
    attendees: Vec<String>,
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
    /// The campaign that the sales report credits with the order.
    campaign: Option<CampaignForm>,
}

constraints!(BookHoldForm {
    expected_total: at_least(0),
    answers: max_properties(MAX_RULES),
    billing_address: optional_text(MAX_ANSWER_CHARS),
    attendees: array_of(0..=TICKETS_PER_ORDER_MAX, optional_line(NAME_CHARS_MAX)),
    hold_id: prefixed_id(HoldId::PREFIX),
    hold_token: token_constraint(),
    email: email_constraint(),
    name: optional_line(NAME_CHARS_MAX)
});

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
    /// Up to five codes of gift cards, credit or passes, as `CODE` or `CODE:PIN`. `payment` pays the rest.
    #[serde(default)]
    gift_cards: Vec<String>,
    /// E-mail address for the tickets. Required for guests; defaults to the account's.
    email: Option<String>,
    /// The buyer's name. Tickets without an attendee show it.
    name: Option<String>,
    /// A name for each ticket, in the order of the booking's `tickets`. The list may be shorter, and a name may be empty.
    #[serde(default)]
    attendees: Vec<String>,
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
    /// The campaign that the sales report credits with the order.
    campaign: Option<CampaignForm>,
}

constraints!(DirectPurchaseForm {
    promo_code: optional_line(ENTERED_CODE_CHARS_MAX),
    add_ons: max_items(MAX_RULES),
    donation: at_least(0),
    expected_total: at_least(0),
    answers: max_properties(MAX_RULES),
    billing_address: optional_text(MAX_ANSWER_CHARS),
    attendees: array_of(0..=TICKETS_PER_ORDER_MAX, optional_line(NAME_CHARS_MAX)),
    performance_id: prefixed_id(PerformanceId::PREFIX),
    seats: item_count(1..=TICKETS_PER_ORDER_MAX),
    areas: item_count(1..=TICKETS_PER_ORDER_MAX),
    email: email_constraint(),
    name: optional_line(NAME_CHARS_MAX)
});

/// The payment method of an order.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PaymentWish)]
pub(crate) struct PaymentMethodForm {
    /// The gateway's payment method token, never card data.
    /// The sandbox accepts test tokens such as `card_ok`. With `hosted`, the buyer pays on the gateway's
    /// page, whose `url` is returned with the order.
    /// With `bank_transfer`, the order holds its seats until the due date in its `bank_transfer`. That needs a
    /// performance with `pay_later`, and an account with a verified e-mail address.
    #[schema(example = "card_ok")]
    method: String,
    /// Name of the gateway. If given, it must be the node's configured gateway.
    gateway: Option<String>,
    /// With `hosted` and a Website key: the page to which the buyer returns after paying or canceling. Its origin must be
    /// among the key's `return_origins`. The booking's id is added as the query parameter `booking`.
    return_url: Option<String>,
}

constraints!(PaymentMethodForm {
    method: combine_constraints(
        length_range(1..=use_cases::PAYMENT_METHOD_BYTES_MAX),
        matching_pattern("[!-~]+", "card_ok")
    ),
    return_url: max_length(return_urls::URL_BYTES_MAX)
});

/// Creates the input of an order that has only its payment method.
pub(crate) fn input_with_payment(
    context: &RequestContext,
    storefront: &StorefrontUrl,
    payment: Option<PaymentMethodForm>,
) -> Result<OrderInput, Problem> {
    let Some(PaymentMethodForm { method, gateway, return_url }) = payment else {
        return Ok(OrderInput::new(storefront.bookings_url()));
    };
    let mut input = OrderInput::new(match return_url {
        Some(url) => return_urls::prefix_for(context, &method, &url)?,
        // The booking page has the instructions for the transfer.
        None if method == BANK_TRANSFER_GATEWAY => storefront.bookings_url(),
        None => storefront.payment_return_url(),
    });
    input.method = Some(method);
    input.gateway = gateway;
    Ok(input)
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
    /// The amount to return, in minor units, from 0 to the tickets' open amount. The seller retains the rest. Defaults
    /// to a full refund. For the event's organizer and support.
    refund_amount: Option<i64>,
    /// Whether the seats of tickets that were used for entry go back on sale. By default they are killed,
    /// because somebody may be sitting there. For the event's organizer and support.
    #[serde(default)]
    free_used_seats: bool,
    /// Whether the buyer gets credit instead of money, with its code by e-mail. For the event's organizer and support.
    #[serde(default)]
    as_credit: bool,
    /// Whether a member acts for the seller on an order that they bought. By default, they act as its buyer.
    #[serde(default)]
    as_seller: bool,
    /// Whether to withdraw all orders that await the same bank transfer. An unpaid basket cannot be canceled in part.
    whole_basket: Option<bool>,
}

constraints!(CancelTicketsForm {
    tickets: array_of(1..=TICKETS_PER_ORDER_MAX, prefixed_id(TicketId::PREFIX)),
    reason: optional_line(REASON_CHARS_MAX)
});

/// A refund to issue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = RefundWish)]
struct RefundForm {
    /// Amount in minor units. Defaults to the whole refundable amount.
    amount: Option<i64>,
    /// Ids of the tickets whose price the refund lowers, or whose retained amount it returns. Defaults to the whole order.
    #[schema(value_type = Option<Vec<String>>)]
    tickets: Option<Vec<TicketId>>,
    /// Instead of `tickets`: indices into the booking's `lines`, starting at 0. An add-on or donation that is refunded in
    /// full ends. An unpaid invoice is lowered instead of refunded.
    lines: Option<Vec<u16>>,
    /// Whether the buyer gets credit instead of money, with its code by e-mail. For the event's organizer and support.
    #[serde(default)]
    as_credit: bool,
    /// The reason shown to the buyer.
    reason: String,
}

constraints!(RefundForm {
    lines: json!({"minItems": 1, "items": at_most(u16::MAX)}),
    amount: at_least(1),
    tickets: each_item(prefixed_id(TicketId::PREFIX)),
    reason: optional_line(REASON_CHARS_MAX)
});

/// Book a hold
///
/// Places an order for the held seats and waits for the payment: five seconds by default, or up to thirty
/// with `Prefer: wait=SECONDS`. Returns the order in its current state; poll it while the payment is pending.
/// If the payment is `action_required`, redirect the buyer to its `url`. After a declined payment the hold is
/// unchanged and can be booked again.
#[utoipa::path(
    post, operation_id = "book_hold", path = routes::BOOKINGS.path, tag = "selling",
    params(
        ("x-hold-token" = Option<String>, Header, description = "The hold's token"),
        ("prefer" = Option<String>, Header, description = "`wait=SECONDS`: how long to wait for the payment"),
    ),
    request_body = BookHoldForm,
    responses((status = 201, description = "The order", body = OrderBody)),
)]
async fn book_hold(
    State(app): State<App>,
    context: RequestContext,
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
    // The headers would keep the request's read buffer allocated until the payment ends.
    drop(headers);
    let mut input = input_with_payment(&context, &storefront, body.payment)?;
    input.contact = Contact::new(body.email, body.name);
    input.marketing_consent = body.marketing_consent;
    input.checkout = validate_checkout(body.expected_total, body.answers, body.billing_address.as_deref())?;
    input.names = body.attendees;
    input.gift_cards = body.gift_cards;
    input.expected_rest = body.expected_rest;
    input.campaign = validate_campaign(body.campaign.as_ref())?;
    let id = use_cases::book_hold(&context, idempotency.key(), body.hold_id, token, input).await?;
    await_payment_and_respond(&app, id, &context, prefer).await
}

/// Hold and book in one step
///
/// Equivalent to placing a hold and booking it. If either step is rejected, nothing changes.
#[utoipa::path(
    post, operation_id = "hold_and_book", path = routes::EVENT_BOOKINGS.path, tag = "selling",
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
    (context, headers): (RequestContext, HeaderMap),
    prefer: PreferHeader,
    storefront: StorefrontUrl,
    idempotency: IdempotencyKey,
    Json(body): Json<DirectPurchaseForm>,
) -> Result<Response, Problem> {
    let resolver = SeatResolver::for_published(&app, body.performance_id)?;
    if resolver.performance.event != event {
        return Err(Problem::not_found("performance"));
    }
    let mut input = input_with_payment(&context, &storefront, Some(body.payment))?;
    input.contact = Contact::new(body.email, body.name);
    input.marketing_consent = body.marketing_consent;
    input.checkout = validate_checkout(body.expected_total, body.answers, body.billing_address.as_deref())?;
    input.campaign = validate_campaign(body.campaign.as_ref())?;
    input.names = body.attendees;
    input.gift_cards = body.gift_cards;
    let options =
        merge_options(HoldOptions::default(), body.promo_code.as_deref(), body.add_ons, body.donation)?
            .boxed();
    let DirectPurchaseForm { performance_id: performance, seats, best_available, areas, .. } = body;
    let selection = resolver.resolve_selection(&SeatSelectionBody { seats, best_available, areas })?;
    let key = idempotency.key();
    let secret = guest_tokens::new_secret(&idempotency);
    let hold = HoldRequest { performance, holder: context.hold_owner(secret), selection, secret, options };
    let id = buy(&context, key, hold, pass_from(&app, &headers, performance), input).await?;
    await_payment_and_respond(&app, id, &context, prefer).await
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
    context: RequestContext,
) -> Result<axum::Json<OrderBody>, Problem> {
    order_response(&app, id, &context)
}

/// List your bookings
///
/// Returns the orders that your account placed, newest first. For tickets transferred to you, see
/// `GET /v1/accounts/me/tickets`. Orders for gift cards and passes are left out, so a page can be short.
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
    let credentials = CallerCredentials::from_claims(signed);
    let before = page.decode_cursor::<OrderId>()?;
    let mut found =
        app.selling.list_account_orders(signed.account, OrderFilter::Bought, before, page.limit).await?;
    found.orders.retain(|stored| stored.order.kind().is_admission());
    let records = RemoteRecords::for_page(&app.replica, &mut found).await;
    let show =
        |stored: &OrderWithReceipt| {
            OrderRenderer::for_performance(&app, stored.order.performance)?
                .with_records(&records)
                .render_order(stored, &credentials, false)
        };
    let items = found.orders.iter().map(show).collect::<Result<_, Problem>>()?;
    Ok(axum::Json(PagedList::of_orders(items, &found)))
}

/// Cancel tickets
///
/// Cancels the listed tickets, or all valid ones. A buyer can cancel the order's `cancellable_tickets` and
/// is refunded under the policy agreed at purchase. The event's organizer and support can cancel at any time,
/// with a full refund or `refund_amount`.
/// While the payment is disputed, the refund is `held` until the bank has decided.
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
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(body): Json<CancelTicketsForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let key = idempotency.key();
    let reason = body.reason.unwrap_or_default();
    let acting = ActingAs::seller_if(body.as_seller);
    if body.whole_basket != Some(true) {
        let scope = RefundScope::Tickets {
            acting,
            tickets: body.tickets,
            amount: body.refund_amount,
            frees_used_seats: body.free_used_seats,
        };
        refund(&context, key, id, RefundInput { scope, reason: Some(reason), is_credit: body.as_credit })
            .await?;
    } else if body.tickets.is_none()
        && body.refund_amount.is_none()
        && !body.free_used_seats
        && !body.as_credit
    {
        Box::pin(after_sales::withdraw_basket(&context, key, id, acting, &reason)).await?;
    } else {
        return Err(Problem::invalid("/whole_basket", "can be combined only with reason and as_seller"));
    }
    order_response(&app, id, &context)
}

/// Refund a booking
///
/// For the event's organizer and support. The tickets stay valid.
#[utoipa::path(
    post, operation_id = "refund_booking", path = routes::BOOKING_REFUNDS.path, tag = "organizing",
    params(("id" = String, Path, description = "The order")),
    request_body = RefundForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
async fn refund_booking(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(body): Json<RefundForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let scope = RefundScope::Amount { amount: body.amount, tickets: body.tickets, lines: body.lines };
    let input = RefundInput { scope, reason: Some(body.reason), is_credit: body.as_credit };
    refund(&context, idempotency.key(), id, input).await?;
    order_response(&app, id, &context)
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
    context: RequestContext,
    Query(query): Query<PaperSizeQuery>,
) -> Result<Response, Problem> {
    let credentials = context.credentials();
    let texts = context.texts();
    let (stored, _role) = load_authorized_order(&app, id, &credentials)?;
    pdf::tickets_pdf_response(&app, &stored.order, None, &credentials, &query, texts).await
}

/// Waits for the payment to settle or the wait to time out, then returns the 201 response for the order.
async fn await_payment_and_respond(
    app: &App,
    id: OrderId,
    context: &RequestContext,
    prefer: PreferHeader,
) -> Result<Response, Problem> {
    let settled = app.selling.await_payment(id, payment_wait(app, prefer)).await?;
    let stored = settled.ok_or_else(|| Problem::not_found("order"))?;
    created_response(format!("/v1/bookings/{id}"), &render_new_order(app, &stored, context)?)
}

pub(crate) fn payment_wait(app: &App, prefer: PreferHeader) -> Duration {
    prefer.wait_duration(DEFAULT_PAYMENT_WAIT, MAX_PAYMENT_WAIT.min(app.settings.limits.request_timeout / 2))
}

/// Renders an order for the caller who has just placed it. A guest gets its token.
pub(crate) fn render_new_order(
    app: &App,
    stored: &OrderWithReceipt,
    context: &RequestContext,
) -> Result<OrderBody, Problem> {
    let signed_in = context.claims.as_ref().map(CallerCredentials::from_claims);
    // The exchange of a guest's order stays a guest's order, even if the caller is signed in.
    let signed_in = signed_in.filter(|credentials| {
        stored.order.replacement().is_none() || app.selling.order_role(&stored.order, credentials).is_some()
    });
    // Staff can book the hold of their exchange without signing in, so that reveals neither token nor ticket codes.
    let is_guest = signed_in.is_none() && stored.order.retired_secret().is_none();
    let credentials = signed_in.unwrap_or(CallerCredentials {
        account: None,
        token: is_guest.then_some(stored.order.secret),
        ticket_token: None,
    });
    OrderRenderer::for_performance(app, stored.order.performance)?.render_order(
        stored,
        &credentials,
        is_guest,
    )
}

pub(crate) fn order_response(
    app: &App,
    id: OrderId,
    context: &RequestContext,
) -> Result<axum::Json<OrderBody>, Problem> {
    let (stored, _role) = load_authorized_order(app, id, &context.credentials())?;
    let renderer = OrderRenderer::for_performance(app, stored.order.performance)?;
    Ok(axum::Json(renderer.render_order(&stored, &context.credentials(), false)?))
}
