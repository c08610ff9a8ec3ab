//! Support conversation queries, answered by the leaders of the shards that store them.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::{AccountId, BookingNumber, ConversationId};
use marquee_search::fold::fold;
use marquee_state::support::{Conversation, ConversationStatus, QueueCursor, SupportMessage};
use serde::{Deserialize, Serialize};

use crate::orders::search::keywords::Keywords;

/// Maximum number of conversations that one request scans. Open ones have no limit, because alerts count them.
const MAX_SCANNED_CONVERSATIONS: usize = 5_000;
/// Number of conversations read at a time.
const SCAN_BATCH_SIZE: usize = 250;

/// A conversation with all of its messages.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationThread {
    /// The conversation's metadata and status.
    pub conversation: Conversation,
    /// The messages, oldest first.
    pub lines: Vec<SupportMessage>,
}

/// Looks up a conversation by id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ConversationById(pub ConversationId);

remote_query!(ConversationById(ConversationById) -> Conversation);

impl ReadQuery for ConversationById {
    type Answer = Option<Box<ConversationThread>>;

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let support = state.support();
        let Some(conversation) = support.conversation(self.0)? else { return Ok(None) };
        Ok(Some(Box::new(ConversationThread { lines: support.conversation_messages(self.0)?, conversation })))
    }
}

/// Lists an account's conversations, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountConversationsQuery {
    /// The requester's account.
    pub account: AccountId,
    /// Pagination cursor: return only conversations before this one.
    pub before: Option<ConversationId>,
    /// Maximum number of results.
    pub limit: usize,
}

remote_query!(ConversationsOf(AccountConversationsQuery) -> Conversations);

impl ReadQuery for AccountConversationsQuery {
    type Answer = ConversationSearchPage;

    fn shards(&self) -> Vec<u32> {
        vec![self.account.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let conversations = state.support().account_conversations(self.account, self.before, self.limit)?;
        Ok(ConversationSearchPage { conversations, next: None })
    }
}

/// Searches the conversations in a support queue.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ConversationSearchQuery {
    /// The queue to search.
    pub state: ConversationStatus,
    /// Include only conversations about this organizer's events.
    pub seller: Option<AccountId>,
    /// Include only conversations assigned to this account.
    pub assignee: Option<AccountId>,
    /// Keywords that must all appear in an id, the subject, or the requester's name or e-mail address.
    pub words: Keywords,
    /// Pagination cursor: start after this queue position.
    pub after: Option<QueueCursor>,
    /// Maximum number of results.
    pub limit: usize,
}

/// One page of matching conversations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationSearchPage {
    /// The conversations, in queue order.
    pub conversations: Vec<Conversation>,
    /// Cursor for the next page, if the scan stopped early.
    pub next: Option<QueueCursor>,
}

remote_query!(ConversationWish(ConversationSearchQuery) -> Conversations);

impl ReadQuery for ConversationSearchQuery {
    type Answer = ConversationSearchPage;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let support = state.support();
        let shards = state.shards()?;
        let mut conversations = Vec::new();
        let mut after = self.after;
        let mut looked = 0;
        loop {
            let chunk = support.conversations_by_status(self.state, after, SCAN_BATCH_SIZE)?;
            let is_end = chunk.len() < SCAN_BATCH_SIZE;
            for conversation in chunk {
                let is_exhausted =
                    looked == MAX_SCANNED_CONVERSATIONS && self.state != ConversationStatus::Open;
                if conversations.len() == self.limit || is_exhausted {
                    return Ok(ConversationSearchPage { conversations, next: after });
                }
                looked += 1;
                after = Some((conversation.since_ms, conversation.id));
                if shards.is_readable(conversation.id.partition()) && self.matches(replica, &conversation) {
                    conversations.push(conversation);
                }
            }
            if is_end {
                return Ok(ConversationSearchPage { conversations, next: None });
            }
        }
    }
}

impl ConversationSearchQuery {
    fn matches(&self, replica: &Replica, conversation: &Conversation) -> bool {
        if self.assignee.is_some() && self.assignee != conversation.assignee {
            return false;
        }
        let is_sellers = |seller| {
            let catalog = replica.catalog_cache().read();
            let event = conversation.event.and_then(|event| catalog.event(event));
            event.is_some_and(|event| event.stamp.owner == seller)
        };
        self.seller.is_none_or(is_sellers)
            && (self.words.is_empty()
                || self.words.matches_with_names(
                    &searchable_text(conversation),
                    &[fold(&conversation.requester.name)],
                ))
    }
}

/// Returns the normalized, searchable text of a conversation.
fn searchable_text(conversation: &Conversation) -> String {
    let Conversation { id, requester, subject, order, .. } = conversation;
    let order = order.map(|order| format!("{order} {}", BookingNumber::from(order))).unwrap_or_default();
    fold(&format!("{id} {order} {} {} {subject}", requester.name, requester.email))
}
