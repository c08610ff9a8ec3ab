//! Conversations with support. Any node answers: each conversation is read and written at the home of its shard.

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
    /// What it is about.
    subject: String,
    /// `open` while the requester waits for an answer, `answered` or `closed`.
    state: &'static str,
    /// Since when it is in that state.
    since: String,
    /// When it began.
    opened_at: String,
    /// The booking that it is about.
    order_id: Option<String>,
    /// Who asked; for those who help.
    #[serde(skip_serializing_if = "Option::is_none")]
    requester: Option<RequesterBody>,
    /// The account that sees to it; for those who help.
    #[serde(skip_serializing_if = "Option::is_none")]
    assignee: Option<String>,
    /// What was said, the first first; not in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    messages: Option<Vec<MessageBody>>,
    /// What a guest sends as `X-Conversation-Token` to read on; in the answer that begins the conversation only.
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<String>,
}

/// Who asked for help.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Requester)]
struct RequesterBody {
    /// Their account; none of guests.
    account_id: Option<String>,
    /// Their address.
    email: String,
    /// Their name; may be empty.
    name: String,
}

/// What somebody said.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ConversationMessage)]
struct MessageBody {
    /// Its number in the conversation.
    number: u16,
    /// `requester`, `support`, or `note`: that is for support only, and for who wrote it.
    by: &'static str,
    /// Who of those who help; for them only.
    #[serde(skip_serializing_if = "Option::is_none")]
    account_id: Option<String>,
    /// The text.
    text: String,
    /// When it was said.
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

/// A question.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct QuestionForm {
    /// What it is about, in at most 150 characters.
    #[schema(example = "My ticket did not come")]
    subject: String,
    /// The question, in at most 4,000 characters.
    message: String,
    /// The booking that it is about.
    #[schema(value_type = Option<String>)]
    order_id: Option<OrderId>,
    /// Where the answer goes. Guests need it; accounts have their own.
    email: Option<String>,
    /// How you want to be called.
    name: Option<String>,
}

/// Something to say.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MessageForm {
    /// The text, of at most 4,000 characters.
    message: String,
    /// For those who help: whether only they read it.
    #[serde(default)]
    note: bool,
    /// For those who help: the number of the last message that they have read. What was asked later stays open.
    seen: Option<u16>,
}

/// What changes of a conversation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ChangeForm {
    /// `open`, `answered` or `closed`. Who asked can close it.
    state: Option<String>,
    /// The number of the last message that you have read: nothing is closed over something newer.
    seen: Option<u16>,
    /// For those who help: `me` or `nobody` sees to it.
    assignee: Option<String>,
}

/// Which conversations are listed.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListQuery {
    /// For those who help: `true` lists all with which they can help, not their own.
    #[serde(default)]
    all: bool,
    /// With `all`: `open` (unless it is said; who waits longest comes first), `answered` or `closed`.
    state: Option<String>,
    /// With `all`: words in a name, an address, a subject or the number of a booking.
    q: Option<String>,
    /// With `all`: only those that you see to.
    #[serde(default)]
    mine: bool,
    /// At most so many: 50 unless it is said.
    #[serde(rename = "limit")]
    _limit: Option<usize>,
    /// The `next` of the page before.
    #[serde(rename = "cursor")]
    _cursor: Option<String>,
}

/// What somebody asks for help with.
#[derive(Debug, Default)]
pub struct Question {
    /// What it is about.
    pub subject: String,
    /// The question.
    pub message: String,
    /// The number of a booking or of a ticket; may be empty.
    pub order: String,
    /// A guest's address.
    pub email: Option<String>,
    /// How they want to be called.
    pub name: Option<String>,
}

/// Begins a conversation for who asks.
///
/// # Errors
/// When something of it cannot be, each at its pointer.
pub async fn begin(
    app: &App,
    (caller, Client(address)): (&Caller, Client),
    (key, secret): (Option<Key>, Secret),
    language: Language,
    question: Question,
) -> Result<ConversationId, Problem> {
    let subject = bookings::short(&question.subject, "/subject", SUBJECT_CHARS_MAX)?.trim().to_owned();
    if subject.is_empty() {
        return Err(Problem::invalid("/subject", "must say what it is about"));
    }
    let mut text = text_of(&question.message)?;
    if caller.account_id().is_none() {
        // Whoever asks gets a letter: nobody fills the mailboxes of others.
        app.limits.sign_up(address)?;
    }
    let (order, unanswered) = order_of(app, question.order.trim()).await?;
    if let Some(number) = unanswered {
        // Whoever helps reads the number at least.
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

/// The order that a question names; or its number alone while the venue's home gives no answer.
async fn order_of(app: &App, named: &str) -> Result<(Option<OrderId>, Option<BookingNumber>), Problem> {
    if named.is_empty() {
        return Ok((None, None));
    }
    let found = match named.parse::<BookingNumber>() {
        Ok(number) => match app.selling.numbered(number).await {
            Ok(found) => found,
            Err(failure) => {
                tracing::warn!(%number, %failure, "a question comes without its booking");
                return Ok((None, Some(number)));
            }
        },
        Err(_longer) => service::order_named(named),
    };
    let unknown = || Problem::invalid("/order_id", "is no booking's number; leave it out if you have none");
    Ok((Some(found.ok_or_else(unknown)?), None))
}

/// What somebody says, as it is kept.
///
/// # Errors
/// When it is empty or too long.
pub fn text_of(message: &str) -> Result<String, Problem> {
    let text = visible(message).trim().to_owned();
    match text.chars().count() {
        0 => Err(Problem::invalid("/message", "must say something")),
        1..=TEXT_CHARS_MAX => Ok(text),
        _more => Err(Problem::invalid("/message", &format!("at most {TEXT_CHARS_MAX} characters"))),
    }
}

/// Ask for help
///
/// Begins a conversation. The answer comes to your address, and is read with `GET /v1/support/{id}`. If it is about a booking, that
/// event's organizer can help as well. At most ten a day.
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
/// Your own, the latest first. Support lists everybody's with `all=true`, organizers those about bookings of their events.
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
        return Err(
            Problem::new(kinds::NOT_HOME).detail("a part of the conversations cannot be read just now")
        );
    }
    let items = listed.conversations.iter().map(|one| ConversationBody::new(one, true)).collect();
    Ok(axum::Json(List::new(items, listed.next)))
}

/// How many wait for an answer.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WaitingConversations)]
struct WaitingBody {
    /// The number, as of a moment ago; at most 100.
    open: usize,
}

/// Count who waits for an answer
///
/// For those who help: all who wait, or for organizers those with a question about a booking of their events. For all others it is 0.
#[utoipa::path(
    get, path = routes::SUPPORT_WAITING.path, tag = "support",
    responses((status = 200, description = "The number", body = WaitingBody)),
)]
async fn waiting(
    State(app): State<App>,
    Extension(waiting): Extension<Waiting>,
    caller: Caller,
) -> Result<axum::Json<WaitingBody>, Problem> {
    let open = waiting.count(&app.replica, caller.account()?).await?;
    Ok(axum::Json(WaitingBody { open }))
}

/// Read a conversation
///
/// For who began it (signed in, or with a guest's `X-Conversation-Token`), for support, and for the organizer of the event that it is
/// about.
#[utoipa::path(
    operation_id = "read_conversation",
    get, path = routes::CONVERSATION.path, tag = "support",
    params(
        ("id" = String, Path, description = "The conversation"),
        ("x-conversation-token" = Option<String>, Header, description = "A guest's token"),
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

/// Say something in a conversation
///
/// Who began it asks on; those who help answer, or leave a note for each other.
#[utoipa::path(
    post, path = routes::CONVERSATION_MESSAGES.path, tag = "support", request_body = MessageForm,
    params(
        ("id" = String, Path, description = "The conversation"),
        ("x-conversation-token" = Option<String>, Header, description = "A guest's token"),
    ),
    responses((status = 201, description = "The conversation after it", body = ConversationBody)),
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
        None if form.note => return Err(Problem::forbidden("only those who help leave notes")),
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

/// Close a conversation, or see to it
#[utoipa::path(
    operation_id = "update_conversation",
    patch, path = routes::CONVERSATION_PATCH.path, tag = "support", request_body = ChangeForm,
    params(
        ("id" = String, Path, description = "The conversation"),
        ("x-conversation-token" = Option<String>, Header, description = "A guest's token"),
    ),
    responses((status = 200, description = "The conversation after it", body = ConversationBody)),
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
        return Err(Problem::forbidden("who asked can close the conversation, and write into it again"));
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

/// A conversation for who may read it, and their account if they help. Who asked does not help themselves.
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

/// A conversation with what was said, for who asked: a part of what is kept about a person.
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
            Of::Forbidden => Self::forbidden("this takes the role support, or an event of your own"),
            Of::Refused(Refusal::Unfit) => Self::new(kinds::INVALID).detail(detail),
            Of::Refused(Refusal::Full) => Self::new(kinds::CONVERSATION_FULL).detail(detail),
            Of::Refused(Refusal::TooMany) => Self::new(kinds::TOO_MANY_CONVERSATIONS).detail(detail),
            Of::Refused(Refusal::Asked) => Self::new(kinds::ASKED_MEANWHILE),
            Of::Refused(Refusal::WrittenEnough) => Self::new(kinds::WRITTEN_ENOUGH).detail(detail),
            Of::Failed(failure) => failure.into(),
        }
    }
}
