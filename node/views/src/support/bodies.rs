//! The JSON forms of support conversations.

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::ConversationId;
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_services::support::identity::RequesterIdentity;
use marquee_services::support::queries::ConversationThread;
use marquee_services::support::use_cases;
use marquee_services::support::use_cases::Side;
use marquee_state::support::{Author, Conversation, SupportMessage};
use serde::Serialize;
use utoipa::ToSchema;

/// A conversation with support.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Conversation)]
pub struct ConversationBody {
    /// The conversation's id.
    #[schema(example = "cnv_01kc0000000000000000000000")]
    pub id: String,
    /// Subject of the conversation.
    pub subject: String,
    /// `open` while the requester waits for a reply, `answered` or `closed`.
    pub state: &'static str,
    /// Time of the last state change.
    pub since: String,
    /// Time at which the conversation was opened.
    pub opened_at: String,
    /// The related booking.
    pub order_id: Option<String>,
    /// The requester. Visible only to support agents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub requester: Option<RequesterBody>,
    /// Account of the assigned agent. Visible only to support agents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assignee: Option<String>,
    /// The messages, oldest first. Omitted in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub messages: Option<Vec<MessageBody>>,
    /// A guest's token for `X-Conversation-Token`. Returned only when the conversation is created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
}

/// The person who opened a conversation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Requester)]
pub struct RequesterBody {
    /// The requester's account; null for guests.
    pub account_id: Option<String>,
    /// The requester's e-mail address. It proves nothing unless `is_email_verified` is true.
    email: String,
    /// Whether `email` is the confirmed e-mail address of the requester's account. Omitted in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    is_email_verified: Option<bool>,
    /// The requester's name, which is never verified; may be empty.
    name: String,
}

/// A message in a conversation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ConversationMessage)]
pub struct MessageBody {
    /// Number of the message within its conversation.
    number: u16,
    /// `requester`, `support`, or `note` for an internal note that only support and its author see.
    by: &'static str,
    /// Account of the agent who wrote it. Visible only to support agents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account_id: Option<String>,
    /// The text.
    text: String,
    /// Time at which the message was sent.
    at: String,
}

impl ConversationBody {
    /// Describes a conversation without its messages. Only agents (`is_for_helpers`) get its requester and assignee.
    pub fn new(known: &Conversation, is_for_helpers: bool) -> Self {
        let requester = is_for_helpers.then(|| RequesterBody {
            account_id: known.requester.account.map(|account| account.to_string()),
            email: known.requester.email.to_string(),
            is_email_verified: None,
            name: known.requester.name.clone(),
        });
        Self {
            id: known.id.to_string(),
            subject: known.subject.clone(),
            state: known.state.as_str(),
            since: format_timestamp(known.since_ms),
            opened_at: format_timestamp(known.id.millis()),
            order_id: known.order.map(|order| order.to_string()),
            requester,
            assignee: known.assignee.filter(|_who| is_for_helpers).map(|who| who.to_string()),
            messages: None,
            token: None,
        }
    }

    /// Like `with_messages`. For agents, also looks up the requester's current identity.
    pub async fn load(context: &RequestContext, id: ConversationId) -> Result<Self, Problem> {
        let (thread, agent) = use_cases::read(context, id, Side::Either).await?;
        let mut body = Self::with_messages(&thread, agent.is_some());
        if let Some(requester) = &mut body.requester {
            let identity = RequesterIdentity::load(context.replica(), &thread.conversation.requester).await;
            requester.email = identity.email.to_string();
            requester.is_email_verified = Some(identity.is_email_verified);
        }
        Ok(body)
    }

    fn with_messages(thread: &ConversationThread, is_for_helpers: bool) -> Self {
        let message = |line: &SupportMessage| {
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
                at: format_timestamp(line.at_ms),
            }
        };
        let messages = thread.lines.iter().map(message).collect();
        Self { messages: Some(messages), ..Self::new(&thread.conversation, is_for_helpers) }
    }
}

/// A conversation as its requester sees it, for the personal data export.
#[derive(Serialize, ToSchema)]
#[schema(as = OwnConversation)]
pub struct ExportedConversation(ConversationBody);

impl ExportedConversation {
    /// Describes a conversation with its messages, as its requester sees them.
    pub(crate) fn new(thread: &ConversationThread) -> Self {
        let requester = ConversationBody::new(&thread.conversation, true).requester;
        Self(ConversationBody { requester, ..ConversationBody::with_messages(thread, false) })
    }
}
