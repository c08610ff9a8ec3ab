//! Support conversation queries, answered by the leaders of the shards that store them.

use marquee_ledger::{AccountId, BookingNumber, ConversationId};
use marquee_search::fold::fold;
use marquee_state::support::{Conversation, Line, Place, State};
use serde::{Deserialize, Serialize};

use super::Ask;
use crate::books::finding::Words;
use crate::replica::{Failure, Replica, Snapshot};

/// Maximum number of conversations that one request scans.
const LOOKED_MAX: usize = 5_000;
/// Number of conversations read at a time.
const CHUNK: usize = 250;

/// A conversation with all of its messages.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Said {
    /// The conversation's metadata and status.
    pub conversation: Conversation,
    /// The messages, oldest first.
    pub lines: Vec<Line>,
}

/// Looks up a conversation by id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ConversationById(pub ConversationId);

impl Ask for ConversationById {
    type Answer = Option<Box<Said>>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let support = state.support();
        let Some(conversation) = support.conversation(self.0)? else { return Ok(None) };
        Ok(Some(Box::new(Said { lines: support.lines(self.0)?, conversation })))
    }
}

/// Lists an account's conversations, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ConversationsOf {
    /// The requester's account.
    pub account: AccountId,
    /// Pagination cursor: return only conversations before this one.
    pub before: Option<ConversationId>,
    /// Maximum number of results.
    pub limit: usize,
}

impl Ask for ConversationsOf {
    type Answer = ConversationsFound;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let conversations = state.support().of_account(self.account, self.before, self.limit)?;
        Ok(ConversationsFound { conversations, next: None })
    }
}

/// Searches the conversations in a support queue.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ConversationWish {
    /// The queue to search.
    pub state: State,
    /// Include only conversations about this organizer's events.
    pub seller: Option<AccountId>,
    /// Include only conversations assigned to this account.
    pub assignee: Option<AccountId>,
    /// Keywords that must all appear in an id, the subject, or the requester's name or e-mail address.
    pub words: Words,
    /// Pagination cursor: start after this queue position.
    pub after: Option<Place>,
    /// Maximum number of results.
    pub limit: usize,
}

/// One page of matching conversations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationsFound {
    /// The conversations, in queue order.
    pub conversations: Vec<Conversation>,
    /// Cursor for the next page, if the scan stopped early.
    pub next: Option<Place>,
}

impl Ask for ConversationWish {
    type Answer = ConversationsFound;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let support = state.support();
        let (mut conversations, mut after, mut looked) = (Vec::new(), self.after, 0);
        loop {
            let chunk = support.queue(self.state, after, CHUNK)?;
            let is_end = chunk.len() < CHUNK;
            for conversation in chunk {
                if conversations.len() == self.limit || looked == LOOKED_MAX {
                    return Ok(ConversationsFound { conversations, next: after });
                }
                looked += 1;
                after = Some((conversation.since_ms, conversation.id));
                if self.wants(replica, &conversation) {
                    conversations.push(conversation);
                }
            }
            if is_end {
                return Ok(ConversationsFound { conversations, next: None });
            }
        }
    }
}

impl ConversationWish {
    fn wants(&self, replica: &Replica, conversation: &Conversation) -> bool {
        if self.assignee.is_some() && self.assignee != conversation.assignee {
            return false;
        }
        let is_sellers = |seller| {
            let catalog = replica.catalog_copy().read();
            let event = conversation.event.and_then(|event| catalog.event(event));
            event.is_some_and(|event| event.stamp.owner == seller)
        };
        self.seller.is_none_or(is_sellers)
            && (self.words.are_none() || self.words.are_in(&text_of(conversation)))
    }
}

/// Returns the normalized, searchable text of a conversation.
fn text_of(conversation: &Conversation) -> String {
    let Conversation { id, requester, subject, order, .. } = conversation;
    let order = order.map(|order| format!("{order} {}", BookingNumber::from(order))).unwrap_or_default();
    fold(&format!("{id} {order} {} {} {subject}", requester.name, requester.email))
}
