//! The tables of the support component.
//!
//! The tables are created with the first conversation. A group below feature level 5 therefore has none, so older
//! nodes can still install its snapshots.

use std::collections::BTreeSet;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, ConversationId, FatalError};
use redb::{ReadTransaction, ReadableTable};

use super::entity::{Author, Conversation, ConversationStatus, Requester, SupportMessage};
use crate::shards::ShardStates;
use crate::tables::{RecordBytes, tables};

/// The key of the message table: conversation id, message number.
type MessageKey = (u128, u16);
/// The key of the status index: status, time of entering it, conversation id.
type QueueKey = (u8, u64, u128);
/// The key of the requester index: shard, account id or e-mail address hash, conversation id.
type RequesterIndexKey = (u32, u128, u128);
/// The key of the e-mail queue: shard, conversation id, message number.
type PendingEmailKey = (u32, u128, u16);

/// A cursor in a status queue: the time the conversation entered the status, and its id.
pub type QueueCursor = (u64, ConversationId);

tables! {
    TableNames, Tables;

    /// Conversation id → [`Conversation`].
    conversations: "support_conversations", u128 => RecordBytes;
    /// Conversation id, message number → [`SupportMessage`].
    lines: "support_lines", MessageKey => RecordBytes;
    /// Status, time, conversation id. Indexes conversations by status and the time they entered it.
    queue: "support_queue", QueueKey => ();
    /// Shard, account id or e-mail address hash, conversation id. Indexes conversations by requester.
    people: "support_people", RequesterIndexKey => ();
    /// Shard, conversation id, message number. The messages that still need an e-mail.
    emails: "support_letters", PendingEmailKey => ();
}

impl Tables<'_> {
    pub(super) fn conversation(&self, id: ConversationId) -> Result<Option<Conversation>, FatalError> {
        self.conversations.get(id.0)?.map(|record| decode(record.value())).transpose()
    }

    /// Stores a conversation. `before` is the currently stored version, if any.
    pub(super) fn put(
        &mut self,
        after: &Conversation,
        before: Option<&Conversation>,
    ) -> Result<(), FatalError> {
        match before {
            Some(before) => _ = self.queue.remove(queue_key(before))?,
            None => _ = self.people.insert(requester_index_key(after), ())?,
        }
        self.queue.insert(queue_key(after), ())?;
        self.conversations.insert(after.id.0, encode(after).as_slice())?;
        Ok(())
    }

    pub(super) fn put_message(
        &mut self,
        id: ConversationId,
        line: &SupportMessage,
    ) -> Result<(), FatalError> {
        self.lines.insert((id.0, line.number), encode(line).as_slice())?;
        Ok(())
    }

    /// Returns whether another agent has replied after message number `seen`.
    pub(super) fn is_answered_since(
        &self,
        id: ConversationId,
        seen: u16,
        agent: AccountId,
    ) -> Result<bool, FatalError> {
        for row in self.lines.range((id.0, seen.saturating_add(1))..=(id.0, u16::MAX))? {
            let line: SupportMessage = decode(row?.1.value())?;
            if matches!(line.by, Author::Agent(by) if by != agent) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(super) fn queue_email(&mut self, (id, line): (ConversationId, u16)) -> Result<(), FatalError> {
        self.emails.insert((id.partition(), id.0, line), ())?;
        Ok(())
    }

    pub(super) fn dequeue_email(&mut self, (id, line): (ConversationId, u16)) -> Result<(), FatalError> {
        self.emails.remove((id.partition(), id.0, line))?;
        Ok(())
    }

    pub(super) fn remove(&mut self, id: ConversationId) -> Result<(), FatalError> {
        let Some(known) = self.conversation(id)? else { return Ok(()) };
        self.queue.remove(queue_key(&known))?;
        self.people.remove(requester_index_key(&known))?;
        self.lines.retain_in((id.0, 0)..=(id.0, u16::MAX), |_line, _text| false)?;
        let shard = id.partition();
        self.emails.retain_in((shard, id.0, 0)..=(shard, id.0, u16::MAX), |_letter, ()| false)?;
        self.conversations.remove(id.0)?;
        Ok(())
    }

    /// Returns up to `limit` of a requester's conversations, newest first.
    pub(super) fn requester_conversations(
        &self,
        shard: u32,
        person: u128,
        limit: usize,
    ) -> Result<Vec<ConversationId>, FatalError> {
        let rows = self.people.range((shard, person, 0)..=(shard, person, u128::MAX))?;
        rows.rev().take(limit).map(|row| Ok(ConversationId(row?.0.value().2))).collect()
    }

    /// Deletes up to `max` conversations that have been inactive since before `before_ms`. Returns whether there were any.
    pub(super) fn sweep_inactive(&mut self, before_ms: u64, max: usize) -> Result<bool, FatalError> {
        let mut old = Vec::new();
        for state in ConversationStatus::ALL {
            let rank = state.key_byte();
            for row in self.queue.range((rank, 0, 0)..(rank, before_ms, 0))?.take(max - old.len()) {
                old.push(ConversationId(row?.0.value().2));
            }
        }
        old.iter().try_for_each(|id| self.remove(*id))?;
        Ok(!old.is_empty())
    }

    /// Returns the shards that contain a conversation.
    pub(super) fn shards(&self) -> Result<BTreeSet<u32>, FatalError> {
        let mut shards = BTreeSet::new();
        let mut next = Some(0);
        while let Some(from) = next {
            let found = self.people.range((from, 0, 0)..)?.next().transpose()?.map(|row| row.0.value().0);
            shards.extend(found);
            next = found.and_then(|shard| shard.checked_add(1));
        }
        Ok(shards)
    }
}

const fn queue_key(conversation: &Conversation) -> QueueKey {
    (conversation.state.key_byte(), conversation.since_ms, conversation.id.0)
}

fn requester_index_key(conversation: &Conversation) -> RequesterIndexKey {
    (conversation.id.partition(), conversation.requester.index_key(), conversation.id.0)
}

/// A read-only view of the tables as of one commit.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: TableNames,
    namespace: String,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the conversations in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace), namespace: namespace.to_owned() }
    }

    /// Looks up a conversation by id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn conversation(&self, id: ConversationId) -> Result<Option<Conversation>, FatalError> {
        let Some(all) = self.names.conversations.read(self.state)? else {
            return Ok(None);
        };
        all.get(id.0)?.map(|record| decode(record.value())).transpose()
    }

    /// Returns a conversation's messages, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn conversation_messages(&self, id: ConversationId) -> Result<Vec<SupportMessage>, FatalError> {
        let Some(lines) = self.names.lines.read(self.state)? else {
            return Ok(Vec::new());
        };
        lines.range((id.0, 0)..=(id.0, u16::MAX))?.map(|row| decode(row?.1.value())).collect()
    }

    /// Looks up one message of a conversation.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn conversation_message(
        &self,
        id: ConversationId,
        number: u16,
    ) -> Result<Option<SupportMessage>, FatalError> {
        let Some(lines) = self.names.lines.read(self.state)? else {
            return Ok(None);
        };
        lines.get((id.0, number))?.map(|record| decode(record.value())).transpose()
    }

    /// Returns the shard and the account id or e-mail address hash of every requester. Reads the whole index.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn requester_keys(&self) -> Result<BTreeSet<(u32, u128)>, FatalError> {
        let mut keys = BTreeSet::new();
        if let Some(people) = self.names.people.read(self.state)? {
            for row in people.iter()? {
                let (shard, person, _conversation) = row?.0.value();
                keys.insert((shard, person));
            }
        }
        Ok(keys)
    }

    /// Returns up to `limit` of an account's conversations started before `before`, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn account_conversations(
        &self,
        account: AccountId,
        before: Option<ConversationId>,
        limit: usize,
    ) -> Result<Vec<Conversation>, FatalError> {
        self.indexed_conversations(account.partition(), account.0, before, limit)
    }

    /// Returns all conversations of an account, or of a guest's e-mail address, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn requester_conversations(&self, requester: &Requester) -> Result<Vec<Conversation>, FatalError> {
        self.indexed_conversations(requester.shard(), requester.index_key(), None, usize::MAX)
    }

    fn indexed_conversations(
        &self,
        shard: u32,
        person: u128,
        before: Option<ConversationId>,
        limit: usize,
    ) -> Result<Vec<Conversation>, FatalError> {
        let Some(people) = self.names.people.read(self.state)? else {
            return Ok(Vec::new());
        };
        let end = before.map_or(u128::MAX, |before| before.0);
        let rows = people.range((shard, person, 0)..(shard, person, end))?.rev().take(limit);
        let ids = rows.map(|row| Ok(ConversationId(row?.0.value().2)));
        ids.filter_map(|id: Result<_, FatalError>| id.and_then(|id| self.conversation(id)).transpose())
            .collect()
    }

    /// Returns up to `limit` conversations with this status, after the cursor `after`. Open conversations are
    /// ordered longest-waiting first, and the others newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn conversations_by_status(
        &self,
        state: ConversationStatus,
        after: Option<QueueCursor>,
        limit: usize,
    ) -> Result<Vec<Conversation>, FatalError> {
        let Some(queue) = self.names.queue.read(self.state)? else {
            return Ok(Vec::new());
        };
        let rank = state.key_byte();
        let first = (rank, 0, 0);
        let last = (rank, u64::MAX, u128::MAX);
        let after = after.map(|(since_ms, id)| (rank, since_ms, id.0));
        let read = |row: Result<(redb::AccessGuard<'_, QueueKey>, _), redb::StorageError>| {
            let id = row.map_err(FatalError::from).map(|row: (_, redb::AccessGuard<'_, ()>)| row.0.value().2);
            id.and_then(|id| self.conversation(ConversationId(id))).transpose()
        };
        if state == ConversationStatus::Open {
            let rest = queue.range(after.unwrap_or(first)..=last)?;
            let rest =
                rest.filter(|row| !matches!((row, after), (Ok(row), Some(after)) if row.0.value() == after));
            rest.take(limit).filter_map(read).collect()
        } else {
            queue.range(first..after.unwrap_or(last))?.rev().take(limit).filter_map(read).collect()
        }
    }

    /// Returns up to `limit` queued e-mails, each as a conversation and a message number.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn pending_emails(&self, limit: usize) -> Result<Vec<(Conversation, u16)>, FatalError> {
        let Some(emails) = self.names.emails.read(self.state)? else {
            return Ok(Vec::new());
        };
        let mut due = Vec::new();
        let shards = ShardStates::read(self.state, &self.namespace)?;
        for row in emails.iter()? {
            let (shard, id, line) = row?.0.value();
            if due.len() == limit {
                break;
            }
            if shards.is_paused(shard) {
                continue;
            }
            due.extend(self.conversation(ConversationId(id))?.map(|conversation| (conversation, line)));
        }
        Ok(due)
    }
}
