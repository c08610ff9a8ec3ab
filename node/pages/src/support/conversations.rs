//! `/conversations`: a customer's support conversations, accessed with an account or a guest link.

use askama::Template;
use axum::http::header;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{BookingNumber, ConversationId, OrderId};
use marquee_services::orders::account_lists::OrderFilter;
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::{Problem, kinds};
use marquee_services::support;
use marquee_services::support::booking_reference::booking_number;
use marquee_services::support::use_cases::{self, Side, SupportRequest};
use marquee_state::support::{Author, Conversation, ConversationStatus};
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::start_text::format_start;
use marquee_views::payments::failure_text::is_failed_attempt;
use serde::Deserialize;

use crate::orders::booking::{GuestTokenQuery, StatusBadge, load_visible_order, order_status_badge};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};

/// Conversations per page.
const PAGE_SIZE: usize = 30;
/// Maximum number of bookings offered in the form. With more, it asks for a booking number.
const BOOKING_OPTIONS_MAX: usize = 100;
const HOUR_MS: u64 = 3_600_000;

#[derive(Template)]
#[template(path = "support/own.html")]
struct ConversationListPage {
    frame: PageLayout,
    rows: Vec<ConversationRow>,
    next: Option<String>,
}

struct ConversationRow {
    id: String,
    subject: String,
    status: StatusBadge,
    at: FormattedTime,
}

#[derive(Template)]
#[template(path = "support/question.html")]
struct NewConversationPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    form: NewConversationForm,
    /// Id and label of each of the signed-in account's bookings.
    bookings: Vec<(String, String)>,
    /// Whether some bookings could not be read.
    is_partial: bool,
    sends_mail: bool,
    request: String,
}

#[derive(Template)]
#[template(path = "support/conversation.html")]
struct ConversationPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    id: String,
    subject: String,
    status: StatusBadge,
    lines: Vec<CustomerMessageView>,
    /// Number of the related booking.
    order: Option<String>,
    /// The e-mail address that receives replies, if any.
    email: Option<String>,
    /// Link with which a guest can return to the conversation.
    guest_link: Option<String>,
    is_closed: bool,
    message: String,
    seen: u16,
    request: String,
}

struct CustomerMessageView {
    is_own: bool,
    text: String,
    at: FormattedTime,
}

/// Form that opens a conversation.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct NewConversationForm {
    #[serde(default)]
    subject: String,
    #[serde(default)]
    message: String,
    #[serde(default)]
    order: String,
    /// The id behind a prefilled booking number. Unlike a number, it identifies the order while its venue is offline.
    #[serde(default)]
    order_id: String,
    #[serde(default)]
    email: String,
    #[serde(default)]
    name: String,
    /// Selects the brand of a rejected form. A guest's booking cannot, because its cookie is not sent with the form.
    #[serde(default)]
    performance: String,
}

impl NewConversationForm {
    /// Returns the order's id, unless the customer has changed the prefilled booking number.
    fn order_reference(&self) -> &str {
        let is_unchanged = |id: OrderId| BookingNumber::from(id).to_string() == self.order;
        if self.order_id.parse().is_ok_and(is_unchanged) { &self.order_id } else { &self.order }
    }
}

/// Form that replies to or closes a conversation.
#[derive(Deserialize)]
pub(crate) struct ReplyForm {
    #[serde(default)]
    message: String,
    #[serde(default)]
    closes: bool,
    #[serde(default)]
    seen: u16,
}

/// Returns the status badge of a conversation.
pub(crate) fn conversation_badge(texts: Texts, state: ConversationStatus) -> StatusBadge {
    let (name, kind) = match state {
        ConversationStatus::Open => ("conv-open", "warn"),
        ConversationStatus::Answered => ("conv-answered", "good"),
        ConversationStatus::Closed => ("conv-closed", ""),
    };
    StatusBadge { key: state.as_str(), name: texts.t(name), kind }
}

/// Formats a time in UTC, for staff pages that cover many venues.
pub(crate) fn format_utc_time(page_context: &PageContext, at_ms: u64) -> FormattedTime {
    page_context.texts().format_time(at_ms, &jiff::tz::TimeZone::UTC, page_context.app.now_ms())
}

/// Formats a time in the zone of the booking's venue, like the booking itself. Without a booking, it is in UTC.
fn format_local_time(page_context: &PageContext, conversation: &Conversation, at_ms: u64) -> FormattedTime {
    let zone = booking_number(conversation).and_then(|number| {
        let catalog = page_context.app.replica.catalog_cache().read();
        catalog.venue_by_number(number.venue).map(|venue| catalog.time_zone(venue.id))
    });
    page_context.texts().format_time(
        at_ms,
        &zone.unwrap_or(jiff::tz::TimeZone::UTC),
        page_context.app.now_ms(),
    )
}

/// Lists the signed-in account's conversations.
pub(crate) async fn list_conversations(
    page_context: PageContext,
    page: Pagination,
) -> Result<Response, Problem> {
    let Some(account) = page_context.caller.caller().account_id() else {
        return Ok(redirect_to("/conversations/new"));
    };
    let before = page.decode_cursor::<ConversationId>()?;
    let mut own =
        support::list_for_requester(&page_context.app.replica, account, before, PAGE_SIZE + 1).await?;
    let has_more = own.len() > PAGE_SIZE;
    own.truncate(PAGE_SIZE);
    let next = own.last().filter(|_last| has_more).and_then(|last| encode_cursor(last.id));
    let row = |one: &Conversation| ConversationRow {
        id: one.id.to_string(),
        subject: one.subject.clone(),
        status: conversation_badge(page_context.texts(), one.state),
        at: format_local_time(&page_context, one, one.since_ms),
    };
    let rows = own.iter().map(row).collect();
    let next = next.map(|cursor| format!("/conversations?cursor={cursor}"));
    page_context.render(&ConversationListPage { frame: page_context.layout(NavItem::Elsewhere), rows, next })
}

/// Shows the form for a new conversation. The query may preselect a booking.
pub(crate) async fn show_new_conversation(
    page_context: PageContext,
    Query(form): Query<NewConversationForm>,
) -> Result<Response, Problem> {
    let page = build_new_conversation_page(&page_context, form, None).await;
    page_context.render(&page)
}

/// Shows the form for a guest's question about a booking, filled in from the booking.
pub(crate) async fn ask_about_booking(
    page_context: PageContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let (found, OrderRole::Buyer) = load_visible_order(&page_context, id)? else {
        return Err(Problem::not_found("order"));
    };
    let frame = page_context.order_layout(&found.order);
    let form = NewConversationForm {
        subject: String::new(),
        message: String::new(),
        order: id.to_string(),
        order_id: String::new(),
        email: found.order.buyer.email,
        name: found.order.buyer.name,
        performance: found.order.performance.to_string(),
    };
    let page = build_new_conversation_page(&page_context, form, None).await;
    page_context.render(&NewConversationPage { frame, ..page })
}

async fn build_new_conversation_page(
    page_context: &PageContext,
    mut form: NewConversationForm,
    problem: Option<&Problem>,
) -> NewConversationPage {
    let mut bookings = Vec::new();
    let mut is_partial = false;
    if let Some(account) = page_context.caller.caller().account_id() {
        let listing = page_context.app.selling.list_account_orders(
            account,
            OrderFilter::Bought,
            None,
            BOOKING_OPTIONS_MAX,
        );
        // An incomplete list may lack the booking in question, so the form then asks for its number instead.
        let complete = listing.await.ok().filter(|page| !page.is_partial());
        is_partial = complete.is_none();
        let mut orders = complete.filter(|page| page.next.is_none()).unwrap_or_default().orders;
        // A failed attempt is listed only if its page has linked here.
        orders.retain(|booking| {
            !is_failed_attempt(&booking.order) || booking.order.id.to_string() == form.order
        });
        bookings.extend(orders.iter().filter_map(|booking| {
            let details = page_context.app.selling.performance_details_or_draft(booking.order.performance)?;
            let starts_at_ms = details.performance.schedule.starts_at_ms;
            let when =
                format_start(page_context.texts(), starts_at_ms, &details.zone, page_context.app.now_ms());
            let mut label = format!("{}, {}", details.event.facts.title, when.text);
            if booking.order.status != OrderStatus::Booked {
                label =
                    format!("{label} · {}", order_status_badge(page_context.texts(), &booking.order).name);
            }
            Some((booking.order.id.to_string(), label))
        }));
    }
    // Links carry the order's id, but without a list to choose from, the form asks for the number on the ticket.
    if bookings.is_empty()
        && let Ok(id) = form.order.parse::<OrderId>()
    {
        form.order = BookingNumber::from(id).to_string();
        form.order_id = id.to_string();
    }
    NewConversationPage {
        frame: page_context
            .layout_for_path(NavItem::Elsewhere, &format!("/performances/{}", form.performance)),
        problem: problem.map(ProblemView::new),
        form,
        bookings,
        is_partial,
        sends_mail: page_context.app.settings().cluster.mail.is_enabled(),
        // The idempotency key changes only once an hour, so reloading the form and resubmitting the same text
        // creates no duplicate. A rejected form gets a fresh key.
        request: match problem {
            None => format!("question-{}", page_context.app.now_ms() / HOUR_MS),
            Some(_refused) => random_token(),
        },
    }
}

/// Opens a conversation.
pub(crate) async fn open_conversation(
    page_context: PageContext,
    posted: PostedForm<NewConversationForm>,
) -> Result<Response, Problem> {
    let key = posted.content_idempotency_key();
    let secret = posted.derive_token();
    let form = posted.form;
    let is_guest = page_context.caller.claims().is_none();
    let question = SupportRequest {
        subject: form.subject.clone(),
        message: form.message.clone(),
        order: form.order_reference().to_owned(),
        email: is_guest.then(|| form.email.clone()),
        name: is_guest.then(|| form.name.clone()),
    };
    match use_cases::start_conversation(&page_context.context(), key, secret, question).await {
        Ok(id) => {
            let mut response = redirect_to(&format!("/conversations/{id}"));
            let cookie = page_context.conversation_cookie(id, secret).filter(|_cookie| is_guest);
            response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
            Ok(response)
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = build_new_conversation_page(&page_context, form, Some(&problem)).await;
            page_context.render_with_status(problem.status(), &page)
        }
    }
}

/// Shows a conversation. A token in the link is moved to a cookie, so that it does not stay in the URL.
pub(crate) async fn show_conversation(
    page_context: PageContext,
    Id(id): Id<ConversationId>,
    Query(GuestTokenQuery { key }): Query<GuestTokenQuery>,
) -> Result<Response, Problem> {
    if let Some(secret) = guest_tokens::decode(&key) {
        let mut response = redirect_to(&format!("/conversations/{id}"));
        let cookie = page_context.conversation_cookie(id, secret);
        response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
        return Ok(response);
    }
    match build_page(&page_context, id, String::new(), None).await {
        Ok(page) => page_context.render(&page),
        // E-mailed links for account holders have no token, so ask them to sign in and come back.
        Err(problem)
            if problem.code() == kinds::UNKNOWN_CONVERSATION.code && !has_credentials(&page_context) =>
        {
            Err(Problem::new(kinds::UNAUTHENTICATED))
        }
        Err(problem) => Err(problem),
    }
}

/// Returns whether the visitor is signed in or has a guest token.
fn has_credentials(page_context: &PageContext) -> bool {
    page_context.caller.claims().is_some() || page_context.credentials().token.is_some()
}

async fn build_page(
    page_context: &PageContext,
    id: ConversationId,
    message: String,
    problem: Option<&Problem>,
) -> Result<ConversationPage, Problem> {
    let (thread, _agent) = use_cases::read(&page_context.context(), id, Side::Requester).await?;
    let known = &thread.conversation;
    let is_guest = known.requester.account.is_none();
    let line = |line: &marquee_state::support::SupportMessage| CustomerMessageView {
        is_own: line.by == Author::Requester,
        text: line.text.clone(),
        at: format_local_time(page_context, known, line.at_ms),
    };
    let email = match page_context.app.settings().cluster.mail.is_enabled() {
        true => support::requester_email(&page_context.app.replica, &known.requester).await?,
        false => None,
    };
    Ok(ConversationPage {
        frame: page_context.layout(NavItem::Elsewhere),
        problem: problem.map(ProblemView::new),
        id: id.to_string(),
        subject: known.subject.clone(),
        status: conversation_badge(page_context.texts(), known.state),
        lines: thread.lines.iter().map(line).collect(),
        order: booking_number(known).map(|number| number.to_string()),
        email: email.map(|email| email.to_string()),
        guest_link: is_guest
            .then(|| format!("/conversations/{id}?key={}", guest_tokens::encode(known.secret))),
        is_closed: known.state == ConversationStatus::Closed,
        message,
        seen: known.lines,
        request: random_token(),
    })
}

/// Adds a reply or closes the conversation.
pub(crate) async fn reply_or_close(
    page_context: PageContext,
    Id(id): Id<ConversationId>,
    posted: PostedForm<ReplyForm>,
) -> Result<Response, Problem> {
    let context = page_context.context();
    let key = posted.idempotency_key();
    let side = Side::Requester;
    let ReplyForm { message, closes, seen } = posted.form;
    // If the customer typed a message and then clicked "close", send the message first.
    let last_message = match closes && message.trim().is_empty() {
        true => Ok(seen),
        false => use_cases::add_message(&context, key, id, side, &message, false, Some(seen)).await,
    };
    let done = match last_message {
        Ok(seen) if closes => {
            use_cases::update(&context, id, side, Some(ConversationStatus::Closed), None, Some(seen)).await
        }
        last_message => last_message.map(drop),
    };
    match done {
        Ok(()) => Ok(redirect_to(&format!("/conversations/{id}#last"))),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = build_page(&page_context, id, message, Some(&problem)).await?;
            page_context.render_with_status(problem.status(), &page)
        }
    }
}
