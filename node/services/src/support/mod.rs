//! Support conversations, and authorization for requesters and agents.
//!
//! Requesters access their conversations through their account or, as guests, through the token in their
//! link. Support staff can handle all conversations, and organizers those about orders for their own events.
//! Conversations are sharded, so listing the queue queries every group and reports how many did not respond.

pub mod booking_reference;
pub mod emails;
pub mod identity;
pub mod open_count;
pub mod queries;
pub mod use_cases;

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, ConversationId, OrderId, OrganizationId, RequestKey};
use marquee_replication::GroupId;
use marquee_state::accounts::{Claims, EmailAddress, Role};
use marquee_state::directory::SHARD_COUNT;
use marquee_state::organizations::{Permission, Resource};
use marquee_state::partition::Partition;
use marquee_state::support::command::{Command, OpenConversation, Outcome, Refusal};
use marquee_state::support::{
    Author, Conversation, ConversationStatus, QueueCursor, Requester, SupportMessage,
};
use queries::{
    AccountConversationsQuery, ConversationById, ConversationSearchPage, ConversationSearchQuery,
    ConversationThread,
};

use crate::context::access;
use crate::orders::permissions::CallerCredentials;

/// The timeout per group when querying all groups.
const GROUP_QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// The reason a support operation failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The conversation does not exist, or the caller may not see it.
    #[error("there is no such conversation")]
    Unknown,
    /// No order has this id. Unlike a booking number, an id contains the millisecond of the order and is hard to guess.
    #[error("there is no such order")]
    UnknownOrder,
    /// The caller lacks the required role.
    #[error("this requires the support role or an event of your own")]
    Forbidden,
    /// The state machine rejected the command.
    #[error(transparent)]
    Refused(Refusal),
    /// The group failed or did not respond.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Unknown => Self::Unknown,
            other @ (Refusal::Invalid
            | Refusal::Full
            | Refusal::TooMany
            | Refusal::Asked
            | Refusal::WrittenEnough) => Self::Refused(other),
        }
    }
}

/// The conversations that an agent may handle.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AgentScope {
    /// All conversations.
    All,
    /// The conversations about this organization's events.
    Own(AccountId),
}

impl AgentScope {
    /// Returns the caller's scope. For a member, it is the first organization whose conversations they may answer.
    /// Conversations are not stored by venue, so members who are limited to venues have none.
    #[must_use]
    pub fn from_claims(replica: &Replica, by: &Claims) -> Option<Self> {
        Self::for_selection(replica, by, None)
    }

    /// Like [`from_claims`](Self::from_claims), but prefers the organization that the caller has selected.
    #[must_use]
    pub fn for_selection(replica: &Replica, by: &Claims, selected: Option<OrganizationId>) -> Option<Self> {
        if by.roles.may_act_as(Role::Support) {
            return Some(Self::All);
        }
        let own = by.roles.contains(Role::Organizer).then_some(OrganizationId::from_owner(by.account));
        let mut candidates = Vec::from_iter(selected.into_iter().chain(own));
        candidates.extend(
            replica.catalog_cache().read().organizations().of_member(by.account).map(|record| record.id),
        );
        candidates.into_iter().find(|id| may_answer_for(replica, by, *id)).map(|id| Self::Own(id.owner()))
    }

    /// Returns whether the agent may read a message. Organizers see only their own internal notes, because
    /// others may be about them.
    fn may_read(self, line: &SupportMessage) -> bool {
        match (self, line.by) {
            (Self::Own(account), Author::Note(by)) => by == account,
            (Self::All, _) | (Self::Own(_), Author::Requester | Author::Agent(_)) => true,
        }
    }
}

fn may_answer_for(replica: &Replica, by: &Claims, organization: OrganizationId) -> bool {
    access::is_allowed(replica, by, Permission::ContactCustomers, Resource::Organization(organization))
}

/// Opens a conversation. If it is about an order, that order's organizer can handle it too.
///
/// # Errors
/// [`Error::UnknownOrder`]; [`Refusal::Invalid`], [`Refusal::TooMany`], [`Refusal::WrittenEnough`].
#[compile_once]
pub async fn open_conversation(
    replica: &Replica,
    key: Option<RequestKey>,
    mut opening: OpenConversation,
) -> Result<ConversationId, Error> {
    // Replies to an account go to its own e-mail address, so agents must not see another one.
    if let Some(email) = requester_email(replica, &opening.requester).await? {
        opening.requester.email = email;
    }
    if let Some(order) = opening.order {
        let group = replica.context().owning_group(Partition::Venue(order.partition()), replica.id());
        match replica.context().query(group, OrdersByIdQuery(vec![order])).await {
            Ok(found) => {
                let (order, _receipt) = found.first().ok_or(Error::UnknownOrder)?;
                opening.event = Some(order.event);
            }
            // Support must stay available while the venue's group is unreachable.
            Err(failure) => {
                tracing::warn!(%failure, "failed to look up an order's event; opening the conversation without it")
            }
        }
    }
    match replica.submit_support(key, Command::Open(Box::new(opening))).await?? {
        Outcome::Opened(id) => Ok(id),
        Outcome::Said(_) | Outcome::Noted => Err(Error::Unknown),
    }
}

async fn fetch_conversation(replica: &Replica, id: ConversationId) -> Result<ConversationThread, Error> {
    let group = replica.context().owning_group(Partition::Shard(id.partition()), replica.id());
    let said = replica.context().query(group, ConversationById(id)).await?;
    said.map(|said| *said).ok_or(Error::Unknown)
}

/// Returns a conversation for its requester, without internal notes.
///
/// # Errors
/// [`Error::Unknown`], also if the caller may not see it.
#[compile_once]
pub(crate) async fn read_as_requester(
    replica: &Replica,
    id: ConversationId,
    asker: &CallerCredentials,
) -> Result<ConversationThread, Error> {
    let mut said = fetch_conversation(replica, id).await?;
    let conversation = &said.conversation;
    let is_theirs = match conversation.requester.account {
        Some(account) => asker.account.is_some_and(|(asks, _roles)| asks == account),
        None => asker.token == Some(conversation.secret),
    };
    if !is_theirs {
        return Err(Error::Unknown);
    }
    booking_reference::hide_lookup(&mut said.conversation);
    said.lines.retain(|line| !matches!(line.by, Author::Note(_)));
    Ok(said)
}

/// Returns a conversation for an agent. Organizers do not see other people's internal notes.
///
/// # Errors
/// [`Error::Forbidden`]; [`Error::Unknown`], also if the conversation is outside the agent's scope.
#[compile_once]
pub(crate) async fn read_as_agent(
    replica: &Replica,
    id: ConversationId,
    by: &Claims,
) -> Result<ConversationThread, Error> {
    let reach = AgentScope::from_claims(replica, by).ok_or(Error::Forbidden)?;
    let mut said = fetch_conversation(replica, id).await?;
    if reach == AgentScope::All {
        return Ok(said);
    }
    let seller = said
        .conversation
        .event
        .and_then(|event| Resource::Event(event).organization(&replica.catalog_cache().read()));
    if !seller.is_some_and(|seller| may_answer_for(replica, by, seller)) {
        tracing::info!(account = %by.account, conversation = %id, "conversation access denied: it is about another organizer's event");
        return Err(Error::Unknown);
    }
    said.lines.retain(|line| AgentScope::Own(by.account).may_read(line));
    Ok(said)
}

/// Returns a requester's e-mail address, which for an account is its current one. Returns `None` if the
/// account was deleted.
///
/// # Errors
/// If the account's group does not respond.
pub async fn requester_email(
    replica: &Replica,
    requester: &Requester,
) -> Result<Option<EmailAddress>, Failure> {
    let Some(account) = requester.account else { return Ok(Some(requester.email.clone())) };
    Ok(replica.context().account(replica.id(), account).await?.map(|account| account.email))
}

/// Adds a message to a conversation and returns its number. The caller must have checked access.
///
/// # Errors
/// [`Refusal::Invalid`], [`Refusal::Full`], [`Refusal::WrittenEnough`]; [`Refusal::Asked`] if someone else has
/// already replied.
pub async fn add_message(
    replica: &Replica,
    key: Option<RequestKey>,
    id: ConversationId,
    line: NewSupportMessage,
) -> Result<u16, Error> {
    let NewSupportMessage { by, text, seen, is_mailed } = line;
    match replica.submit_support(key, Command::Say { conversation: id, by, text, seen, is_mailed }).await?? {
        Outcome::Said(number) => Ok(number),
        Outcome::Opened(_) | Outcome::Noted => Err(Error::Unknown),
    }
}

/// A message to add to a conversation.
#[derive(Debug, Clone)]
pub struct NewSupportMessage {
    /// The message's author.
    pub by: Author,
    /// The message's text.
    pub text: String,
    /// The number of the last message that the author has read.
    pub seen: u16,
    /// Whether to e-mail the other party: the requester or the agent.
    pub is_mailed: bool,
}

/// Assigns a conversation to an agent, or unassigns it.
///
/// # Errors
/// If the group does not respond.
pub async fn assign(replica: &Replica, id: ConversationId, to: Option<AccountId>) -> Result<(), Error> {
    replica.submit_support(None, Command::Assign { conversation: id, to }).await??;
    Ok(())
}

/// Sets a conversation's state. `seen` is the number of the last message that the caller has read.
///
/// # Errors
/// [`Refusal::Asked`].
pub(crate) async fn set_state(
    replica: &Replica,
    id: ConversationId,
    state: ConversationStatus,
    seen: u16,
) -> Result<(), Error> {
    replica.submit_support(None, Command::Mark { conversation: id, state, seen }).await??;
    Ok(())
}

/// Deletes a conversation, for example at the request of a guest, who has no account to delete.
///
/// # Errors
/// [`Error::Forbidden`] unless the caller is an operator.
pub async fn remove(replica: &Replica, id: ConversationId, by: &Claims) -> Result<(), Error> {
    if !by.roles.contains(Role::Operator) {
        return Err(Error::Forbidden);
    }
    replica.submit_support(None, Command::Remove { conversation: id }).await??;
    Ok(())
}

/// Returns up to `limit` of an account's conversations before the cursor `before`, newest first.
///
/// # Errors
/// If the group does not respond.
#[compile_once]
pub async fn list_for_requester(
    replica: &Replica,
    account: AccountId,
    before: Option<ConversationId>,
    limit: usize,
) -> Result<Vec<Conversation>, Failure> {
    let group = replica.context().owning_group(Partition::Shard(account.partition()), replica.id());
    let mut page =
        replica.context().query(group, AccountConversationsQuery { account, before, limit }).await?;
    page.conversations.iter_mut().for_each(booking_reference::hide_lookup);
    Ok(page.conversations)
}

/// A page of conversations from all groups.
#[derive(Debug, Default)]
pub struct SupportQueuePage {
    /// The conversations, in queue order.
    pub conversations: Vec<Conversation>,
    /// The cursor of the next page, if there may be more.
    pub next: Option<QueueCursor>,
    /// The number of groups that did not respond, whose conversations are missing.
    pub silent: usize,
}

/// Lists the conversations in one state across all groups, limited to those that `by` may handle.
///
/// # Errors
/// [`Error::Forbidden`].
#[compile_once]
pub async fn list_for_agent(
    replica: &Replica,
    by: &Claims,
    mut wish: ConversationSearchQuery,
) -> Result<SupportQueuePage, Error> {
    // The caller's `seller` selects one of their organizations.
    let selected = wish.seller.map(OrganizationId::from_owner);
    wish.seller = match AgentScope::for_selection(replica, by, selected).ok_or(Error::Forbidden)? {
        AgentScope::All => None,
        AgentScope::Own(account) => Some(account),
    };
    let context = replica.context();
    let group = |shard| context.owning_group(Partition::Shard(shard), replica.id());
    let groups: BTreeSet<GroupId> = (0..SHARD_COUNT).map(group).collect();
    let ask = |group| {
        let asked = context.query(group, wish.clone());
        async move {
            tokio::time::timeout(GROUP_QUERY_TIMEOUT, asked).await.unwrap_or(Err(Failure::OutcomeUnknown))
        }
    };
    let mut found = Vec::new();
    let mut silent = 0;
    for answer in join_all(groups.into_iter().map(ask)).await {
        match answer {
            Ok(some) => found.push(some),
            Err(failure) => {
                tracing::warn!(%failure, "the support queue is incomplete: a group did not respond");
                silent += 1;
            }
        }
    }
    Ok(SupportQueuePage { silent, ..merge_pages(wish.state, wish.limit, found) })
}

/// Merges the queues of several groups. Conversations beyond the earliest of the groups' cursors are left for
/// the next page.
fn merge_pages(
    state: ConversationStatus,
    limit: usize,
    found: Vec<ConversationSearchPage>,
) -> SupportQueuePage {
    let rank = |(since_ms, id): QueueCursor| match state {
        ConversationStatus::Open => (Some((since_ms, id)), None),
        ConversationStatus::Answered | ConversationStatus::Closed => (None, Some(Reverse((since_ms, id)))),
    };
    let place = |conversation: &Conversation| (conversation.since_ms, conversation.id);
    let mut next = found.iter().filter_map(|some| some.next).min_by_key(|next| rank(*next));
    let mut conversations: Vec<Conversation> =
        found.into_iter().flat_map(|some| some.conversations).collect();
    conversations.retain(|one| next.is_none_or(|next| rank(place(one)) <= rank(next)));
    conversations.sort_by_key(|one| rank(place(one)));
    if conversations.len() > limit {
        conversations.truncate(limit);
        next = conversations.last().map(place);
    }
    SupportQueuePage { conversations, next, silent: 0 }
}

/// Parses user input as an order id or a ticket id, and returns the order's id.
#[must_use]
pub fn parse_order_reference(text: &str) -> Option<OrderId> {
    let text = text.trim().to_ascii_lowercase();
    let ticket = || text.parse().ok().map(marquee_ledger::TicketId::order);
    text.parse().ok().or_else(ticket)
}

#[cfg(test)]
mod tests {
    use marquee_ledger::command::Secret;

    use super::*;

    fn conversation_at(since_ms: u64) -> Conversation {
        let account = None;
        let name = String::new();
        let language = "en".to_owned();
        let email = "ann@example.org".parse().unwrap();
        Conversation {
            id: ConversationId::from_parts(since_ms, 1, 1),
            requester: Requester { account, email, name, language },
            secret: Secret(1),
            subject: String::new(),
            order: None,
            event: None,
            state: ConversationStatus::Open,
            since_ms,
            assignee: None,
            lines: 1,
            asked: 1,
            written: (0, 0),
        }
    }

    fn group_page(times: &[u64], goes_on: bool) -> ConversationSearchPage {
        let conversations: Vec<_> = times.iter().copied().map(conversation_at).collect();
        let next = conversations.last().filter(|_last| goes_on).map(|last| (last.since_ms, last.id));
        ConversationSearchPage { conversations, next }
    }

    fn page_timestamps(listed: &SupportQueuePage) -> (Vec<u64>, Option<u64>) {
        let times = listed.conversations.iter().map(|one| one.since_ms).collect();
        (times, listed.next.map(|next| next.0))
    }

    #[test]
    fn organizers_cannot_read_other_agents_notes() {
        let [organizer, helper] = [AccountId(1), AccountId(2)];
        for (by, is_read) in [
            (Author::Requester, true),
            (Author::Agent(helper), true),
            (Author::Note(organizer), true),
            (Author::Note(helper), false),
        ] {
            let line = SupportMessage { number: 1, by, text: String::new(), at_ms: 0 };
            assert_eq!(AgentScope::Own(organizer).may_read(&line), is_read, "{by:?}");
            assert!(AgentScope::All.may_read(&line), "{by:?}");
        }
    }

    #[test]
    fn queues_of_several_groups_are_merged_in_order() {
        let open = |limit, found| page_timestamps(&merge_pages(ConversationStatus::Open, limit, found));
        assert_eq!(
            open(9, vec![group_page(&[1, 4], false), group_page(&[2, 3], false)]),
            (vec![1, 2, 3, 4], None)
        );
        assert_eq!(
            open(3, vec![group_page(&[1, 4], false), group_page(&[2, 3], false)]),
            (vec![1, 2, 3], Some(3))
        );
        // The first group may have more conversations before 4.
        assert_eq!(
            open(9, vec![group_page(&[1, 3], true), group_page(&[2, 4], false)]),
            (vec![1, 2, 3], Some(3))
        );
        let closed = merge_pages(
            ConversationStatus::Closed,
            9,
            vec![group_page(&[5, 3], true), group_page(&[4, 2], false)],
        );
        assert_eq!(page_timestamps(&closed), (vec![5, 4, 3], Some(3)));
    }
}
