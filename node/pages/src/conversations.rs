//! `/conversations`: a customer's support conversations, accessed with an account or a guest link.

use askama::Template;
use axum::http::header;
use axum::response::Response;
use marquee_http::extract::{Client, Id, Page, Query, cursor_of};
use marquee_http::support::{Question, begin as begin_conversation, text_of};
use marquee_http::{Problem, kinds, tokens};
use marquee_ledger::{BookingNumber, ConversationId};
use marquee_services::support::{self, Saying};
use marquee_state::support::{Author, Conversation, State};
use marquee_texts::{Texts, When};
use serde::Deserialize;

use super::booking::{Key, Status};
use super::problems::ProblemView;
use super::visit::{Frame, Here, Posted, Visit, go_to, random_text};

/// Conversations per page.
const CONVERSATIONS: usize = 30;
/// Maximum number of bookings offered in the form.
const BOOKINGS: usize = 20;
const HOUR_MS: u64 = 3_600_000;

#[derive(Template)]
#[template(path = "support/own.html")]
struct OwnPage {
    frame: Frame,
    rows: Vec<Row>,
    next: Option<String>,
}

struct Row {
    id: String,
    subject: String,
    status: Status,
    at: When,
}

#[derive(Template)]
#[template(path = "support/question.html")]
struct QuestionPage {
    frame: Frame,
    problem: Option<ProblemView>,
    form: Asked,
    /// Id and label of each of the signed-in account's bookings.
    bookings: Vec<(String, String)>,
    sends_mail: bool,
    request: String,
}

#[derive(Template)]
#[template(path = "support/conversation.html")]
struct ConversationPage {
    frame: Frame,
    problem: Option<ProblemView>,
    id: String,
    subject: String,
    status: Status,
    lines: Vec<LineView>,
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

struct LineView {
    is_own: bool,
    text: String,
    at: When,
}

/// Form that opens a conversation.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Asked {
    #[serde(default)]
    subject: String,
    #[serde(default)]
    message: String,
    #[serde(default)]
    order: String,
    #[serde(default)]
    email: String,
    #[serde(default)]
    name: String,
}

/// Form that replies to or closes a conversation.
#[derive(Deserialize)]
pub(super) struct Said {
    #[serde(default)]
    message: String,
    #[serde(default)]
    closes: bool,
    #[serde(default)]
    seen: u16,
}

/// Returns the status badge of a conversation.
pub(super) fn status(texts: Texts, state: State) -> Status {
    let (name, kind) = match state {
        State::Open => ("conv-open", "warn"),
        State::Answered => ("conv-answered", "good"),
        State::Closed => ("conv-closed", ""),
    };
    Status { key: state.word(), name: texts.t(name), kind }
}

/// Formats a time in UTC, because these pages have no venue time zone.
pub(super) fn when(visit: &Visit, at_ms: u64) -> When {
    visit.texts().when(at_ms, &jiff::tz::TimeZone::UTC, visit.app.now_ms())
}

/// Lists the signed-in account's conversations.
pub(super) async fn list(visit: Visit, page: Page) -> Result<Response, Problem> {
    let Some(account) = visit.caller.caller().account_id() else { return Ok(go_to("/conversations/new")) };
    let before = page.position::<ConversationId>()?;
    let mut own = support::list_own(&visit.app.replica, account, before, CONVERSATIONS + 1).await?;
    let has_more = own.len() > CONVERSATIONS;
    own.truncate(CONVERSATIONS);
    let next = own.last().filter(|_last| has_more).and_then(|last| cursor_of(last.id));
    let row = |one: &Conversation| Row {
        id: one.id.to_string(),
        subject: one.subject.clone(),
        status: status(visit.texts(), one.state),
        at: when(&visit, one.since_ms),
    };
    let rows = own.iter().map(row).collect();
    let next = next.map(|cursor| format!("/conversations?cursor={cursor}"));
    visit.show(&OwnPage { frame: visit.frame(Here::Elsewhere), rows, next })
}

/// Shows the form for a new conversation. The query may preselect a booking.
pub(super) async fn blank(visit: Visit, Query(form): Query<Asked>) -> Result<Response, Problem> {
    let page = question(&visit, form, None).await;
    visit.show(&page)
}

async fn question(visit: &Visit, form: Asked, problem: Option<&Problem>) -> QuestionPage {
    let mut bookings = Vec::new();
    if let Some(account) = visit.caller.caller().account_id() {
        // If the list is unavailable, the customer can type the booking number.
        let orders = visit.app.selling.bought_by(account, None, BOOKINGS).await.unwrap_or_default();
        bookings.extend(orders.iter().filter_map(|proved| {
            let showing = visit.app.selling.showing(proved.order.performance)?;
            let starts_at_ms = showing.performance.schedule.starts_at_ms;
            let when = visit.texts().when(starts_at_ms, &showing.zone, visit.app.now_ms());
            Some((proved.order.id.to_string(), format!("{}, {}", showing.event.facts.title, when.text)))
        }));
    }
    QuestionPage {
        frame: visit.frame(Here::Elsewhere),
        problem: problem.map(ProblemView::of_form),
        form,
        bookings,
        sends_mail: visit.app.settings.cluster.mail.is_sent(),
        // The idempotency key changes only once an hour, so reloading the form and resubmitting the same text
        // creates no duplicate. A rejected form gets a fresh key.
        request: match problem {
            None => format!("question-{}", visit.app.now_ms() / HOUR_MS),
            Some(_refused) => random_text(),
        },
    }
}

/// Opens a conversation.
pub(super) async fn begin(visit: Visit, client: Client, posted: Posted<Asked>) -> Result<Response, Problem> {
    let (key, secret, form) = (posted.key_of_content(), posted.token(), posted.form);
    let is_guest = visit.caller.signed().is_none();
    let asked = Question {
        subject: form.subject.clone(),
        message: form.message.clone(),
        order: form.order.clone(),
        email: is_guest.then(|| form.email.clone()),
        name: is_guest.then(|| form.name.clone()),
    };
    let language = visit.texts().language();
    let caller = *visit.caller.caller();
    match begin_conversation(&visit.app, (&caller, client), (key, secret), language, asked).await {
        Ok(id) => {
            let mut response = go_to(&format!("/conversations/{id}"));
            let cookie = visit.conversation_cookie(id, secret).filter(|_cookie| is_guest);
            response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
            Ok(response)
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = question(&visit, form, Some(&problem)).await;
            visit.show_refused(problem.status(), &page)
        }
    }
}

/// Shows a conversation. A token in the link is moved to a cookie, so that it does not stay in the URL.
pub(super) async fn conversation(
    visit: Visit,
    Id(id): Id<ConversationId>,
    Query(Key { key }): Query<Key>,
) -> Result<Response, Problem> {
    if let Some(secret) = tokens::secret(&key) {
        let mut response = go_to(&format!("/conversations/{id}"));
        let cookie = visit.conversation_cookie(id, secret);
        response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
        return Ok(response);
    }
    match page(&visit, id, String::new(), None).await {
        Ok(page) => visit.show(&page),
        // E-mailed links for account holders have no token, so ask them to sign in and come back.
        Err(problem) if problem.code() == kinds::UNKNOWN_CONVERSATION.code && !is_known(&visit) => {
            Err(Problem::new(kinds::UNAUTHENTICATED))
        }
        Err(problem) => Err(problem),
    }
}

/// Returns whether the visitor is signed in or has a guest token.
fn is_known(visit: &Visit) -> bool {
    visit.caller.signed().is_some() || visit.asker().token.is_some()
}

async fn page(
    visit: &Visit,
    id: ConversationId,
    message: String,
    problem: Option<&Problem>,
) -> Result<ConversationPage, Problem> {
    let said = support::read_own(&visit.app.replica, id, &visit.asker()).await?;
    let known = &said.conversation;
    let is_guest = known.requester.account.is_none();
    let line = |line: &marquee_state::support::Line| LineView {
        is_own: line.by == Author::Requester,
        text: line.text.clone(),
        at: when(visit, line.at_ms),
    };
    let email = match visit.app.settings.cluster.mail.is_sent() {
        true => support::address_of(&visit.app.replica, &known.requester).await?,
        false => None,
    };
    Ok(ConversationPage {
        frame: visit.frame(Here::Elsewhere),
        problem: problem.map(ProblemView::of_form),
        id: id.to_string(),
        subject: known.subject.clone(),
        status: status(visit.texts(), known.state),
        lines: said.lines.iter().map(line).collect(),
        order: known.order.map(|order| BookingNumber::from(order).to_string()),
        email: email.map(|email| email.to_string()),
        guest_link: is_guest.then(|| format!("/conversations/{id}?key={}", tokens::text(known.secret))),
        is_closed: known.state == State::Closed,
        message,
        seen: known.lines,
        request: random_text(),
    })
}

/// Adds a reply or closes the conversation.
pub(super) async fn say(
    visit: Visit,
    Id(id): Id<ConversationId>,
    posted: Posted<Said>,
) -> Result<Response, Problem> {
    support::read_own(&visit.app.replica, id, &visit.asker()).await?;
    let key = posted.key();
    let Said { message, closes, seen } = posted.form;
    // If the customer typed a message and then clicked "close", send the message first.
    let said = match closes && message.trim().is_empty() {
        true => Ok(seen),
        false => ask_on(&visit, (id, key), &message, seen).await,
    };
    let done = match said {
        Ok(seen) if closes => {
            support::mark(&visit.app.replica, id, State::Closed, seen).await.map_err(Problem::from)
        }
        said => said.map(drop),
    };
    match done {
        Ok(()) => Ok(go_to(&format!("/conversations/{id}#last"))),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = page(&visit, id, message, Some(&problem)).await?;
            visit.show_refused(problem.status(), &page)
        }
    }
}

/// Adds a message from the customer and returns its number.
async fn ask_on(
    visit: &Visit,
    (id, key): (ConversationId, Option<marquee_ledger::Key>),
    message: &str,
    seen: u16,
) -> Result<u16, Problem> {
    let is_mailed = visit.app.settings.cluster.mail.is_sent();
    let line = Saying { by: Author::Requester, text: text_of(message)?, seen, is_mailed };
    Ok(support::say(&visit.app.replica, key, id, line).await?)
}
