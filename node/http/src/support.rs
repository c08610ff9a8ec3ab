//! Support conversations. Any node handles these requests, and reads or writes each conversation on the
//! leader of its shard.

use axum::Extension;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_cluster::books::finding::Words;
use marquee_cluster::queries::support::{ConversationWish, Said};
use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, BookingNumber, ConversationId, Key, OrderId};
use marquee_services::selling::rights::Asker;
use marquee_services::support::waiting::Waiting;
use marquee_services::support::{self as service, Reach, Saying};
use marquee_state::accounts::EmailAddress;
use marquee_state::support::command::{Opening, Refusal};
use marquee_state::support::entity::{SUBJECT_CHARS_MAX, TEXT_CHARS_MAX};
use marquee_state::support::{Author, Conversation, Line, Place, Requester, State as Standing};
use marquee_state::visible::visible;
use marquee_texts::Language;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::bookings;
use super::extract::{Caller, Client, Id, Idempotency, Json, List, Page, Query};
use super::instant::instant;
use super::problem::Problem;
use super::routing::Routes;
use super::{App, kinds, routes, tokens};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::SUPPORT, routes!(list))
        .api(&routes::SUPPORT_POST, routes!(open))
        .api(&routes::SUPPORT_WAITING, routes!(waiting))
        .api(&routes::CONVERSATION, routes!(read))
        .api(&routes::CONVERSATION_PATCH, routes!(change))
        .api(&routes::CONVERSATION_MESSAGES, routes!(say))
        .with(Waiting::default())
}

/// A conversation with support.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Conversation)]
struct ConversationBody {
    /// The conversation's id.
    #[schema(example = "cnv_01kc0000000000000000000000")]
    id: String,
    /// Subject of the conversation.
    subject: String,
    /// `open` while the requester waits for a reply, `answered` or `closed`.
    state: &'static str,
    /// Time of the last state change.
    since: String,
    /// Time at which the conversation was opened.
    opened_at: String,
    /// The related booking.
    order_id: Option<String>,
    /// The requester. Visible only to support agents.
    #[serde(skip_serializing_if = "Option::is_none")]
    requester: Option<RequesterBody>,
    /// Account of the assigned agent. Visible only to support agents.
    #[serde(skip_serializing_if = "Option::is_none")]
    assignee: Option<String>,
    /// The messages, oldest first. Omitted in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    messages: Option<Vec<MessageBody>>,
    /// A guest's token for `X-Conversation-Token`. Returned only when the conversation is created.
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<String>,
}

/// The person who opened a conversation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Requester)]
struct RequesterBody {
    /// The requester's account; null for guests.
    account_id: Option<String>,
    /// The requester's e-mail address.
    email: String,
    /// The requester's name; may be empty.
    name: String,
}

/// A message in a conversation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ConversationMessage)]
struct MessageBody {
    /// Number of the message within its conversation.
    number: u16,
    /// `requester`, `support`, or `note` for an internal note that only support and its author see.
    by: &'static str,
    /// Account of the agent who wrote it. Visible only to support agents.
    #[serde(skip_serializing_if = "Option::is_none")]
    account_id: Option<String>,
    /// The text.
    text: String,
    /// Time at which the message was sent.
    at: String,
}

impl ConversationBody {
    fn new(known: &Conversation, is_for_helpers: bool) -> Self {
        let requester = is_for_helpers.then(|| RequesterBody {
            account_id: known.requester.account.map(|account| account.to_string()),
            email: known.requester.email.to_string(),
            name: known.requester.name.clone(),
        });
        Self {
            id: known.id.to_string(),
            subject: known.subject.clone(),
            state: known.state.word(),
            since: instant(known.since_ms),
            opened_at: instant(known.id.millis()),
            order_id: known.order.map(|order| order.to_string()),
            requester,
            assignee: known.assignee.filter(|_who| is_for_helpers).map(|who| who.to_string()),
            messages: None,
            token: None,
        }
    }

    fn whole(said: &Said, is_for_helpers: bool) -> Self {
        let message = |line: &Line| {
            let (by, account) = match line.by {
                Author::Requester => ("requester", None),
                Author::Agent(account) => ("support", Some(account)),
                Author::Note(account) => ("note", Some(account)),
            };
            let account_id = account.filter(|_who| is_for_helpers).map(|account| account.to_string());
            MessageBody {
                number: line.number,
                by,
                account_id,
                text: line.text.clone(),
                at: instant(line.at_ms),
            }
        };
        let messages = said.lines.iter().map(message).collect();
        Self { messages: Some(messages), ..Self::new(&said.conversation, is_for_helpers) }
    }
}

/// A new support request.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct QuestionForm {
    /// Subject, at most 150 characters.
    #[schema(example = "My ticket did not come")]
    subject: String,
    /// The question, at most 4,000 characters.
    message: String,
    /// The related booking.
    #[schema(value_type = Option<String>)]
    order_id: Option<OrderId>,
    /// E-mail address for replies. Required for guests; defaults to the account's.
    email: Option<String>,
    /// Your name.
    name: Option<String>,
}

/// A message to add to a conversation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MessageForm {
    /// The text, at most 4,000 characters.
    message: String,
    /// For agents: whether this is an internal note that the requester cannot see.
    #[serde(default)]
    note: bool,
    /// For agents: number of the last message read. A newer customer message keeps the conversation open.
    seen: Option<u16>,
}

/// Conversation fields to update.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ChangeForm {
    /// `open`, `answered` or `closed`. The requester can only set `closed`.
    state: Option<String>,
    /// Number of the last message that you read. Closing fails if there is a newer one.
    seen: Option<u16>,
    /// For agents: assign the conversation to `me` or `nobody`.
    assignee: Option<String>,
}

/// Filters for the conversation list.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListQuery {
    /// For agents: `true` lists all conversations that you can handle, instead of your own.
    #[serde(default)]
    all: bool,
    /// With `all`: `open` (the default, longest waiting first), `answered` or `closed`.
    state: Option<String>,
    /// With `all`: words to find in the name, e-mail address, subject or booking number.
    q: Option<String>,
    /// With `all`: only conversations assigned to you.
    #[serde(default)]
    mine: bool,
    /// Maximum number of items. Defaults to 50.
    #[serde(rename = "limit")]
    _limit: Option<usize>,
    /// The `next` value of the previous page.
    #[serde(rename = "cursor")]
    _cursor: Option<String>,
}

/// An unvalidated support request.
#[derive(Debug, Default)]
pub struct Question {
    /// Subject of the conversation.
    pub subject: String,
    /// The question.
    pub message: String,
    /// A booking or ticket number; may be empty.
    pub order: String,
    /// A guest's e-mail address.
    pub email: Option<String>,
    /// The requester's name.
    pub name: Option<String>,
}

/// Validates a support request and opens a conversation for the caller.
///
/// # Errors
/// `invalid` with a pointer to the field.
pub async fn begin(
    app: &App,
    (caller, Client(address)): (&Caller, Client),
    (key, secret): (Option<Key>, Secret),
    language: Language,
    question: Question,
) -> Result<ConversationId, Problem> {
    let subject = bookings::short(&question.subject, "/subject", SUBJECT_CHARS_MAX)?.trim().to_owned();
    if subject.is_empty() {
        return Err(Problem::invalid("/subject", "must contain a subject"));
    }
    let mut text = text_of(&question.message)?;
    if caller.account_id().is_none() {
        // The requester gets an e-mail, so rate-limit guests to protect other people's inboxes.
        app.limits.sign_up(address)?;
    }
    let (order, unanswered) = order_of(app, question.order.trim()).await?;
    if let Some(number) = unanswered {
        // The booking could not be looked up, so put its number in the message for the agent.
        text = text_of(&format!("{number}\n\n{text}"))?;
    }
    let buyer = bookings::buyer(app, caller, question.email.as_deref(), question.name).await?;
    let email: EmailAddress = buyer.email.parse().map_err(|error| Problem::internal(&error))?;
    let language = language.tag().to_owned();
    let requester = Requester { account: buyer.account, email, name: buyer.name, language };
    let is_mailed = app.settings.cluster.mail.is_sent();
    let opening = Opening { requester, secret, subject, order, event: None, text, is_mailed };
    Ok(service::open(&app.replica, key, opening).await?)
}

/// Resolves a booking or ticket number to an order id. If the venue's leader is unavailable, returns the
/// parsed booking number instead.
async fn order_of(app: &App, named: &str) -> Result<(Option<OrderId>, Option<BookingNumber>), Problem> {
    if named.is_empty() {
        return Ok((None, None));
    }
    let found = match named.parse::<BookingNumber>() {
        Ok(number) => match app.selling.numbered(number).await {
            Ok(found) => found,
            Err(failure) => {
                tracing::warn!(%number, %failure, "failed to look up the booking of a support request; opening the conversation without it");
                return Ok((None, Some(number)));
            }
        },
        Err(_longer) => service::order_named(named),
    };
    let unknown = || Problem::invalid("/order_id", "is not a known booking number; omit it if you have none");
    Ok((Some(found.ok_or_else(unknown)?), None))
}

/// Normalizes a message for storage.
///
/// # Errors
/// `invalid` if it is empty or too long.
pub fn text_of(message: &str) -> Result<String, Problem> {
    let text = visible(message).trim().to_owned();
    match text.chars().count() {
        0 => Err(Problem::invalid("/message", "must contain a message")),
        1..=TEXT_CHARS_MAX => Ok(text),
        _more => Err(Problem::invalid("/message", &format!("at most {TEXT_CHARS_MAX} characters"))),
    }
}

/// Open a support conversation
///
/// Replies are sent to your e-mail address and are available from `GET /v1/support/{id}`. If the conversation
/// is about a booking, the event's organizer can reply too. You can open ten conversations a day.
#[utoipa::path(
    post, path = routes::SUPPORT_POST.path, tag = "support", request_body = QuestionForm,
    responses((status = 201, description = "The conversation", body = ConversationBody)),
)]
async fn open(
    State(app): State<App>,
    caller: Caller,
    client: Client,
    headers: HeaderMap,
    idempotency: Idempotency,
    Json(form): Json<QuestionForm>,
) -> Result<Response, Problem> {
    let QuestionForm { subject, message, order_id, email, name } = form;
    let question = Question {
        subject,
        message,
        order: order_id.map(|order| order.to_string()).unwrap_or_default(),
        email,
        name,
    };
    let secret = tokens::fresh(&idempotency);
    let language = Language::of_visit(&headers, None);
    let id = begin(&app, (&caller, client), (idempotency.key(), secret), language, question).await?;
    let asker = Asker { token: Some(secret), ..asker(&caller, &headers) };
    let said = service::read_own(&app.replica, id, &asker).await?;
    let token = caller.account_id().is_none().then(|| tokens::text(secret));
    let body = ConversationBody { token, ..ConversationBody::whole(&said, false) };
    let location = format!("/v1/support/{id}");
    Ok((StatusCode::CREATED, [(header::LOCATION, location)], axum::Json(body)).into_response())
}

/// List conversations
///
/// Lists your own conversations, newest first. With `all=true`, support gets all conversations, and
/// organizers get those about bookings for their events.
#[utoipa::path(
    operation_id = "list_conversations",
    get, path = routes::SUPPORT.path, tag = "support", params(ListQuery),
    responses((status = 200, description = "A page of conversations", body = List<ConversationBody>)),
)]
async fn list(
    State(app): State<App>,
    caller: Caller,
    page: Page,
    Query(query): Query<ListQuery>,
) -> Result<axum::Json<List<ConversationBody>>, Problem> {
    let by = caller.account()?;
    let state = query.state.as_deref().map_or(Ok(Standing::Open), standing)?;
    if !query.all {
        let before = page.position::<ConversationId>()?;
        let mut own = service::list_own(&app.replica, by.account, before, page.limit + 1).await?;
        let has_more = own.len() > page.limit;
        own.truncate(page.limit);
        let last = own.last().filter(|_last| has_more).map(|last| last.id);
        let items = own.iter().map(|one| ConversationBody::new(one, false)).collect();
        return Ok(axum::Json(List::new(items, last)));
    }
    let wish = ConversationWish {
        state,
        seller: None,
        assignee: query.mine.then_some(by.account),
        words: Words::new(&query.q.unwrap_or_default()),
        after: page.position::<Place>()?,
        limit: page.limit,
    };
    let listed = service::list_to_help(&app.replica, by, wish).await?;
    if listed.silent > 0 {
        return Err(Problem::new(kinds::NOT_HOME).detail("some conversations are temporarily unavailable"));
    }
    let items = listed.conversations.iter().map(|one| ConversationBody::new(one, true)).collect();
    Ok(axum::Json(List::new(items, listed.next)))
}

/// The number of conversations that await a reply.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WaitingConversations)]
struct WaitingBody {
    /// Number of open conversations, capped at 100. It may be slightly out of date.
    open: usize,
}

/// Count conversations that await a reply
///
/// Support gets the total. Organizers get the number about bookings for their events. Everyone else gets 0.
#[utoipa::path(
    get, path = routes::SUPPORT_WAITING.path, tag = "support",
    responses((status = 200, description = "The count", body = WaitingBody)),
)]
async fn waiting(
    State(app): State<App>,
    Extension(waiting): Extension<Waiting>,
    caller: Caller,
) -> Result<axum::Json<WaitingBody>, Problem> {
    let open = waiting.count(&app.replica, caller.account()?).await?;
    Ok(axum::Json(WaitingBody { open }))
}

/// Get a conversation
///
/// For the requester (signed in, or with a guest's `X-Conversation-Token`), support, and the organizer of the
/// related event.
#[utoipa::path(
    operation_id = "read_conversation",
    get, path = routes::CONVERSATION.path, tag = "support",
    params(
        ("id" = String, Path, description = "The conversation"),
        ("x-conversation-token" = Option<String>, Header, description = "A guest's conversation token"),
    ),
    responses((status = 200, description = "The conversation", body = ConversationBody)),
)]
async fn read(
    State(app): State<App>,
    Id(id): Id<ConversationId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<axum::Json<ConversationBody>, Problem> {
    let (said, helper) = find(&app, id, &caller, &headers).await?;
    Ok(axum::Json(ConversationBody::whole(&said, helper.is_some())))
}

/// Add a message to a conversation
///
/// The requester can follow up. Agents can reply or leave an internal note.
#[utoipa::path(
    post, path = routes::CONVERSATION_MESSAGES.path, tag = "support", request_body = MessageForm,
    params(
        ("id" = String, Path, description = "The conversation"),
        ("x-conversation-token" = Option<String>, Header, description = "A guest's conversation token"),
    ),
    responses((status = 201, description = "The updated conversation", body = ConversationBody)),
)]
async fn say(
    State(app): State<App>,
    Id(id): Id<ConversationId>,
    caller: Caller,
    headers: HeaderMap,
    idempotency: Idempotency,
    Json(form): Json<MessageForm>,
) -> Result<Response, Problem> {
    let text = text_of(&form.message)?;
    let (said, helper) = find(&app, id, &caller, &headers).await?;
    let by = match helper {
        None if form.note => return Err(Problem::forbidden("only support agents can add internal notes")),
        None => Author::Requester,
        Some(account) if form.note => Author::Note(account),
        Some(account) => Author::Agent(account),
    };
    let seen = form.seen.unwrap_or(said.conversation.lines);
    let line = Saying { by, text, seen, is_mailed: app.settings.cluster.mail.is_sent() };
    service::say(&app.replica, idempotency.key(), id, line).await?;
    let (said, helper) = find(&app, id, &caller, &headers).await?;
    let body = ConversationBody::whole(&said, helper.is_some());
    Ok((StatusCode::CREATED, axum::Json(body)).into_response())
}

/// Close, reopen or assign a conversation
#[utoipa::path(
    operation_id = "update_conversation",
    patch, path = routes::CONVERSATION_PATCH.path, tag = "support", request_body = ChangeForm,
    params(
        ("id" = String, Path, description = "The conversation"),
        ("x-conversation-token" = Option<String>, Header, description = "A guest's conversation token"),
    ),
    responses((status = 200, description = "The updated conversation", body = ConversationBody)),
)]
async fn change(
    State(app): State<App>,
    Id(id): Id<ConversationId>,
    caller: Caller,
    headers: HeaderMap,
    Json(form): Json<ChangeForm>,
) -> Result<axum::Json<ConversationBody>, Problem> {
    let state = form.state.as_deref().map(standing).transpose()?;
    let (said, helper) = find(&app, id, &caller, &headers).await?;
    if helper.is_none() && (form.assignee.is_some() || state.is_some_and(|state| state != Standing::Closed)) {
        return Err(Problem::forbidden(
            "the requester can only close the conversation, or reopen it by adding a message",
        ));
    }
    let assignee = match form.assignee.as_deref() {
        None => None,
        Some("me") => Some(helper),
        Some("nobody") => Some(None),
        Some(_other) => return Err(Problem::invalid("/assignee", "must be \"me\" or \"nobody\"")),
    };
    if let Some(state) = state {
        service::mark(&app.replica, id, state, form.seen.unwrap_or(said.conversation.lines)).await?;
    }
    if let Some(to) = assignee {
        service::assign(&app.replica, id, to).await?;
    }
    let (said, helper) = find(&app, id, &caller, &headers).await?;
    Ok(axum::Json(ConversationBody::whole(&said, helper.is_some())))
}

/// Loads a conversation that the caller may read, plus the caller's account if they act as an agent. Nobody
/// is an agent in their own conversation.
async fn find(
    app: &App,
    id: ConversationId,
    caller: &Caller,
    headers: &HeaderMap,
) -> Result<(Said, Option<AccountId>), Problem> {
    match service::read_own(&app.replica, id, &asker(caller, headers)).await {
        Ok(said) => return Ok((said, None)),
        Err(service::Error::Unknown) => {}
        Err(failed) => return Err(failed.into()),
    }
    match caller.account() {
        Ok(by) if Reach::of(by.account, by.roles).is_some() => {
            Ok((service::read_to_help(&app.replica, id, by).await?, Some(by.account)))
        }
        _others => Err(Problem::new(kinds::UNKNOWN_CONVERSATION)),
    }
}

fn asker(caller: &Caller, headers: &HeaderMap) -> Asker {
    let account = caller.account().ok().map(|signed| (signed.account, signed.roles));
    Asker { account, token: tokens::in_header(headers, tokens::X_CONVERSATION_TOKEN), ticket_token: None }
}

fn standing(word: &str) -> Result<Standing, Problem> {
    let known = Standing::ALL.into_iter().find(|state| state.word() == word);
    known.ok_or_else(|| Problem::invalid("/state", "must be \"open\", \"answered\" or \"closed\""))
}

/// A conversation as its requester sees it, for the personal data export.
#[derive(Serialize, ToSchema)]
pub(crate) struct OwnConversation(ConversationBody);

impl OwnConversation {
    pub(crate) fn new(conversation: Conversation, lines: Vec<Line>) -> Self {
        let lines = lines.into_iter().filter(|line| !matches!(line.by, Author::Note(_))).collect();
        Self(ConversationBody::whole(&Said { conversation, lines }, false))
    }
}

impl From<service::Error> for Problem {
    fn from(error: service::Error) -> Self {
        use service::Error as Of;
        let detail = error.to_string();
        match error {
            Of::Unknown | Of::Refused(Refusal::Unknown) => Self::new(kinds::UNKNOWN_CONVERSATION),
            Of::UnknownOrder => Self::new(kinds::UNKNOWN_ORDER),
            Of::Forbidden => Self::forbidden("this requires the support role, or an event of your own"),
            Of::Refused(Refusal::Unfit) => Self::new(kinds::INVALID).detail(detail),
            Of::Refused(Refusal::Full) => Self::new(kinds::CONVERSATION_FULL).detail(detail),
            Of::Refused(Refusal::TooMany) => Self::new(kinds::TOO_MANY_CONVERSATIONS).detail(detail),
            Of::Refused(Refusal::Asked) => Self::new(kinds::ASKED_MEANWHILE),
            Of::Refused(Refusal::WrittenEnough) => Self::new(kinds::WRITTEN_ENOUGH).detail(detail),
            Of::Failed(failure) => failure.into(),
        }
    }
}
