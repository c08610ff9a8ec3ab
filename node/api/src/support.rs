//! Support conversations. Any node handles these requests, and reads or writes each conversation on the
//! leader of its shard.

use axum::Extension;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Caller, Id, IdempotencyKey, Json, PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{ConversationId, OrderId};
use marquee_services::orders::search::keywords::Keywords;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::input::NAME_CHARS_MAX;
use marquee_services::support::open_count::OpenCountCache;
use marquee_services::support::queries::ConversationSearchQuery;
use marquee_services::support::use_cases::{self, Side, SupportRequest};
use marquee_services::{RequestContext, support as service};
use marquee_state::support::entity::{SUBJECT_CHARS_MAX, TEXT_CHARS_MAX as MESSAGE_CHARS_MAX};
use marquee_state::support::{ConversationStatus, QueueCursor};
use marquee_views::support::bodies::ConversationBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::SUPPORT, api_handler!(list_conversations))
        .api_route(&routes::SUPPORT_POST, api_handler!(open_conversation))
        .api_route(&routes::SUPPORT_WAITING, api_handler!(count_open_conversations))
        .api_route(&routes::CONVERSATION, api_handler!(read_conversation))
        .api_route(&routes::CONVERSATION_PATCH, api_handler!(update_conversation))
        .api_route(&routes::CONVERSATION_MESSAGES, api_handler!(add_message))
        .with_extension(OpenCountCache::default())
}

/// A new support request.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = QuestionForm)]
struct NewConversationForm {
    /// Subject, at most 150 characters.
    #[schema(example = "My ticket did not come")]
    subject: String,
    /// The question, at most 4,000 characters.
    message: String,
    /// The related booking.
    #[schema(value_type = Option<String>)]
    order_id: Option<OrderId>,
    /// E-mail address for replies. Required for guests. Replies to an account always go to its own address.
    email: Option<String>,
    /// Your name.
    name: Option<String>,
}

constraints!(NewConversationForm {
    subject: non_blank_line(SUBJECT_CHARS_MAX),
    message: non_blank_text(MESSAGE_CHARS_MAX),
    order_id: prefixed_id(OrderId::PREFIX),
    email: email_constraint(),
    name: optional_line(NAME_CHARS_MAX)
});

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

constraints!(MessageForm { message: non_blank_text(MESSAGE_CHARS_MAX), seen: at_most(u16::MAX) });

/// Conversation fields to update.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ChangeForm)]
struct ConversationPatch {
    /// `open`, `answered` or `closed`. The requester can only set `closed`.
    state: Option<String>,
    /// Number of the last message that you read. Closing fails if there is a newer one.
    seen: Option<u16>,
    /// For agents: assign the conversation to `me` or `nobody`.
    assignee: Option<String>,
}

constraints!(ConversationPatch {
    state: one_of(ConversationStatus::ALL.iter().map(|state| state.as_str())),
    seen: at_most(u16::MAX),
    assignee: one_of(["me", "nobody"])
});

/// Filters for the conversation list.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ConversationListQuery {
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

/// Open a support conversation
///
/// Replies are sent to your e-mail address and are available from `GET /v1/support/{id}`. If the conversation
/// is about a booking, the event's organizer can reply too. You can open ten conversations a day.
#[utoipa::path(
    post, operation_id = "open_conversation", path = routes::SUPPORT_POST.path, tag = "support", request_body = NewConversationForm,
    responses((status = 201, description = "The conversation", body = ConversationBody)),
)]
async fn open_conversation(
    mut context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<NewConversationForm>,
) -> Result<Response, Problem> {
    let NewConversationForm { subject, message, order_id, email, name } = form;
    let question = SupportRequest {
        subject,
        message,
        order: order_id.map(|order| order.to_string()).unwrap_or_default(),
        email,
        name,
    };
    let secret = guest_tokens::new_secret(&idempotency);
    let id = use_cases::start_conversation(&context, idempotency.key(), secret, question).await?;
    context.token = Some(secret);
    let token = context.account_id().is_none().then(|| guest_tokens::encode(secret));
    let body = ConversationBody { token, ..ConversationBody::load(&context, id).await? };
    let location = format!("/v1/support/{id}");
    Ok((StatusCode::CREATED, [(header::LOCATION, location)], axum::Json(body)).into_response())
}

/// List conversations
///
/// Lists your own conversations, newest first. With `all=true`, support gets all conversations, and
/// organizers get those about bookings for their events.
#[utoipa::path(
    operation_id = "list_conversations",
    get, path = routes::SUPPORT.path, tag = "support", params(ConversationListQuery),
    responses((status = 200, description = "A page of conversations", body = PagedList<ConversationBody>)),
)]
async fn list_conversations(
    State(app): State<App>,
    caller: Caller,
    headers: HeaderMap,
    page: Pagination,
    Query(query): Query<ConversationListQuery>,
) -> Result<axum::Json<PagedList<ConversationBody>>, Problem> {
    let by = caller.account()?;
    let state = query.state.as_deref().map_or(Ok(ConversationStatus::Open), parse_state)?;
    if !query.all {
        let before = page.decode_cursor::<ConversationId>()?;
        let mut own = service::list_for_requester(&app.replica, by.account, before, page.limit + 1).await?;
        let has_more = own.len() > page.limit;
        own.truncate(page.limit);
        let last = own.last().filter(|_last| has_more).map(|last| last.id);
        let items = own.iter().map(|one| ConversationBody::new(one, false)).collect();
        return Ok(axum::Json(PagedList::new(items, last)));
    }
    let wish = ConversationSearchQuery {
        state,
        seller: marquee_http::extract::selected_organization(&headers).map(|id| id.owner()),
        assignee: query.mine.then_some(by.account),
        words: Keywords::new(&query.q.unwrap_or_default()),
        after: page.decode_cursor::<QueueCursor>()?,
        limit: page.limit,
    };
    let listed = service::list_for_agent(&app.replica, by, wish).await?;
    if listed.silent > 0 {
        return Err(Problem::new(kinds::NOT_HOME).detail("some conversations are temporarily unavailable"));
    }
    let items = listed.conversations.iter().map(|one| ConversationBody::new(one, true)).collect();
    Ok(axum::Json(PagedList::new(items, listed.next)))
}

/// The number of conversations that await a reply.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WaitingConversations)]
struct OpenCountBody {
    /// Number of open conversations, capped at 100. It may be slightly out of date.
    open: usize,
}

/// Count conversations that await a reply
///
/// Support gets the total. Organizers get the number about bookings for their events. Everyone else gets 0.
#[utoipa::path(
    get, operation_id = "count_open_conversations", path = routes::SUPPORT_WAITING.path, tag = "support",
    responses((status = 200, description = "The count", body = OpenCountBody)),
)]
async fn count_open_conversations(
    State(app): State<App>,
    Extension(waiting): Extension<OpenCountCache>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<axum::Json<OpenCountBody>, Problem> {
    let selected = marquee_http::extract::selected_organization(&headers);
    let open = waiting.count_for(&app.replica, caller.account()?, selected).await?;
    Ok(axum::Json(OpenCountBody { open }))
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
async fn read_conversation(
    mut context: RequestContext,
    Id(id): Id<ConversationId>,
    headers: HeaderMap,
) -> Result<axum::Json<ConversationBody>, Problem> {
    context.token = guest_tokens::from_header(&headers, guest_tokens::X_CONVERSATION_TOKEN);
    Ok(axum::Json(ConversationBody::load(&context, id).await?))
}

/// Add a message to a conversation
///
/// The requester can follow up. Agents can reply or leave an internal note.
#[utoipa::path(
    post, operation_id = "add_conversation_message", path = routes::CONVERSATION_MESSAGES.path, tag = "support", request_body = MessageForm,
    params(
        ("id" = String, Path, description = "The conversation"),
        ("x-conversation-token" = Option<String>, Header, description = "A guest's conversation token"),
    ),
    responses((status = 201, description = "The updated conversation", body = ConversationBody)),
)]
async fn add_message(
    mut context: RequestContext,
    Id(id): Id<ConversationId>,
    headers: HeaderMap,
    idempotency: IdempotencyKey,
    Json(form): Json<MessageForm>,
) -> Result<Response, Problem> {
    context.token = guest_tokens::from_header(&headers, guest_tokens::X_CONVERSATION_TOKEN);
    let MessageForm { message, note, seen } = form;
    use_cases::add_message(&context, idempotency.key(), id, Side::Either, &message, note, seen).await?;
    Ok((StatusCode::CREATED, axum::Json(ConversationBody::load(&context, id).await?)).into_response())
}

/// Close, reopen or assign a conversation
#[utoipa::path(
    operation_id = "update_conversation",
    patch, path = routes::CONVERSATION_PATCH.path, tag = "support", request_body = ConversationPatch,
    params(
        ("id" = String, Path, description = "The conversation"),
        ("x-conversation-token" = Option<String>, Header, description = "A guest's conversation token"),
    ),
    responses((status = 200, description = "The updated conversation", body = ConversationBody)),
)]
async fn update_conversation(
    mut context: RequestContext,
    Id(id): Id<ConversationId>,
    headers: HeaderMap,
    Json(form): Json<ConversationPatch>,
) -> Result<axum::Json<ConversationBody>, Problem> {
    let state = form.state.as_deref().map(parse_state).transpose()?;
    context.token = guest_tokens::from_header(&headers, guest_tokens::X_CONVERSATION_TOKEN);
    let is_assigned = match form.assignee.as_deref() {
        None => None,
        Some("me") => Some(true),
        Some("nobody") => Some(false),
        Some(_other) => return Err(Problem::invalid("/assignee", "must be \"me\" or \"nobody\"")),
    };
    use_cases::update(&context, id, Side::Either, state, is_assigned, form.seen).await?;
    Ok(axum::Json(ConversationBody::load(&context, id).await?))
}

fn parse_state(word: &str) -> Result<ConversationStatus, Problem> {
    let known = ConversationStatus::ALL.into_iter().find(|state| state.as_str() == word);
    known.ok_or_else(|| Problem::invalid("/state", "must be \"open\", \"answered\" or \"closed\""))
}
