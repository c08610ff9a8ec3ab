//! Opening, reading, answering and closing a conversation.

use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, BookingNumber, ConversationId, OrderId, RequestKey};
use marquee_state::accounts::EmailAddress;
use marquee_state::sanitize::{normalize_text, normalize_to_ascii};
use marquee_state::support::command::OpenConversation;
use marquee_state::support::entity::{SUBJECT_CHARS_MAX, TEXT_CHARS_MAX};
use marquee_state::support::{Author, ConversationStatus, Requester};

use crate::context::quotas::Quotas;
use crate::sales::input::{Contact, validate_line};
use crate::support::queries::ConversationThread;
use crate::support::{AgentScope, NewSupportMessage};
use crate::{Problem, RequestContext};

/// An unvalidated support request.
#[derive(Debug, Default)]
pub struct SupportRequest {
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

/// The side of a conversation on which the caller acts. Nobody is an agent in their own conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// The person who opened the conversation.
    Requester,
    /// Support, or the organizer of the related event.
    Agent,
    /// Whichever of the two the caller is.
    Either,
}

/// Validates a support request and opens a conversation for the caller.
///
/// # Errors
/// `invalid` with a pointer to the field.
#[compile_once]
pub async fn start_conversation(
    context: &RequestContext,
    key: Option<RequestKey>,
    secret: Secret,
    question: SupportRequest,
) -> Result<ConversationId, Problem> {
    let mut subject = validate_line(&question.subject, "/subject", SUBJECT_CHARS_MAX)?;
    if subject.is_empty() {
        return Err(Problem::invalid("/subject", "must contain a subject"));
    }
    let text = validate_message(&question.message)?;
    if context.account_id().is_none() {
        // The requester gets an e-mail, so rate-limit guests to protect other people's inboxes.
        context.count_sign_up(context.ip)?;
    }
    let (order, number) = resolve_order_number(context, &normalize_to_ascii(&question.order)).await?;
    if let Some(number) = number {
        subject = super::booking_reference::append_number(&subject, number);
    }
    let buyer = Contact::new(question.email, question.name).into_caller(context).await?;
    let email: EmailAddress = buyer.email.parse().map_err(|error| Problem::internal(&error))?;
    let language = context.locale().tag().to_owned();
    let requester = Requester { account: buyer.account, email, name: buyer.name, language };
    let is_mailed = context.settings().cluster.mail.is_enabled();
    let opening = OpenConversation { requester, secret, subject, order, event: None, text, is_mailed };
    let open =
        async { super::open_conversation(context.replica(), key, opening).await.map_err(Problem::from) };
    Quotas::for_email(context.node(), context.buyer_network()).enforce(key, open).await
}

/// Returns a conversation, and the caller's account if they act as an agent.
///
/// # Errors
/// `unknown-conversation`, or `forbidden` if the caller cannot be an agent.
#[compile_once]
pub async fn read(
    context: &RequestContext,
    id: ConversationId,
    side: Side,
) -> Result<(ConversationThread, Option<AccountId>), Problem> {
    let replica = context.replica();
    if side != Side::Agent {
        let is_agent = || context.claims.is_some_and(|by| AgentScope::from_claims(replica, &by).is_some());
        match super::read_as_requester(replica, id, &context.credentials()).await {
            Err(super::Error::Unknown) if side == Side::Either && is_agent() => {}
            thread => return Ok((thread?, None)),
        }
    }
    let thread = super::read_as_agent(replica, id, context.account()?).await?;
    if thread.conversation.requester.account == context.account_id() {
        return Err(Problem::forbidden("you cannot be the agent in your own conversation"));
    }
    Ok((thread, context.account_id()))
}

/// Adds a message or an internal note, and returns its number. `seen` defaults to the latest message.
///
/// # Errors
/// `invalid`, `asked-meanwhile`, or the errors of [`read`].
#[compile_once]
pub async fn add_message(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: ConversationId,
    side: Side,
    message: &str,
    is_note: bool,
    seen: Option<u16>,
) -> Result<u16, Problem> {
    let (thread, agent) = read(context, id, side).await?;
    let by = match agent {
        None if is_note => return Err(Problem::forbidden("only support agents can add internal notes")),
        None => Author::Requester,
        Some(account) if is_note => Author::Note(account),
        Some(account) => Author::Agent(account),
    };
    let text = validate_message(message)?;
    let seen = seen.unwrap_or(thread.conversation.lines);
    let is_mailed = context.settings().cluster.mail.is_enabled();
    Ok(super::add_message(context.replica(), key, id, NewSupportMessage { by, text, seen, is_mailed })
        .await?)
}

/// Sets a conversation's state, and assigns it to the caller or to nobody. `None` changes nothing.
///
/// # Errors
/// `asked-meanwhile`, or the errors of [`read`].
#[compile_once]
pub async fn update(
    context: &RequestContext,
    id: ConversationId,
    side: Side,
    state: Option<ConversationStatus>,
    is_assigned: Option<bool>,
    seen: Option<u16>,
) -> Result<(), Problem> {
    let (thread, agent) = read(context, id, side).await?;
    let only_closes = is_assigned.is_none() && state.is_none_or(|state| state == ConversationStatus::Closed);
    if agent.is_none() && !only_closes {
        return Err(Problem::forbidden(
            "the requester can only close the conversation, or reopen it by adding a message",
        ));
    }
    if let Some(state) = state {
        super::set_state(context.replica(), id, state, seen.unwrap_or(thread.conversation.lines)).await?;
    }
    if let Some(is_assigned) = is_assigned {
        super::assign(context.replica(), id, agent.filter(|_agent| is_assigned)).await?;
    }
    Ok(())
}

/// Normalizes a message for storage.
///
/// # Errors
/// `invalid` if it is empty or too long.
pub(crate) fn validate_message(message: &str) -> Result<String, Problem> {
    let text = normalize_text(message);
    match text.chars().count() {
        0 => Err(Problem::invalid("/message", "must contain a message")),
        1..=TEXT_CHARS_MAX => Ok(text),
        _more => Err(Problem::invalid("/message", &format!("at most {TEXT_CHARS_MAX} characters"))),
    }
}

/// Returns the order that a booking number or an id refers to, and the booking number if the text is one. Only
/// malformed text is rejected, so the response does not reveal which booking numbers exist.
async fn resolve_order_number(
    context: &RequestContext,
    text: &str,
) -> Result<(Option<OrderId>, Option<BookingNumber>), Problem> {
    if text.is_empty() {
        return Ok((None, None));
    }
    let Ok(number) = text.parse::<BookingNumber>() else {
        let malformed = || Problem::invalid("/order_id", "is not a booking number; omit it if you have none");
        return Ok((Some(super::parse_order_reference(text).ok_or_else(malformed)?), None));
    };
    let order = context.selling().find_by_booking_number(number).await.unwrap_or_else(|failure| {
        tracing::warn!(%number, %failure, "failed to look up the booking of a support request; opening the conversation without it");
        None
    });
    Ok((order, Some(number)))
}
