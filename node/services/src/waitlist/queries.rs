//! Queries about parties on waitlists.

use marquee_cluster::queries::{ConfinedAccess, ReadQuery};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::PerformanceId;
use marquee_ledger::waitlist::{EntryStatus, EntryToken};
use marquee_state::messages::waitlist::waitlist_shard;
use marquee_state::messages::{Message, MessageId, WaitlistEntry};
use serde::{Deserialize, Serialize};

/// Fetches an entry with its offer, unless the entry has ended.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WaitlistEntryQuery {
    /// The performance that the party waits for.
    pub performance: PerformanceId,
    /// The entry's token.
    pub token: EntryToken,
}

remote_query!(WaitlistEntry(WaitlistEntryQuery) -> WaitlistEntry);

impl ReadQuery for WaitlistEntryQuery {
    type Answer = Option<Box<EntryStatus>>;

    fn sold(&self) -> Vec<u32> {
        vec![self.performance.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.entry_status(self.performance, self.token, replica.now_ms())?.map(Box::new))
    }
}

/// Lists the people who asked to be notified of a performance's free seats, with their positions.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NotificationListQuery {
    performance: PerformanceId,
    after: u64,
    limit: usize,
}

impl NotificationListQuery {
    /// Selects up to `limit` entries after the position `after`, which is 0 for the first page.
    #[must_use]
    pub const fn new(performance: PerformanceId, after: u64, limit: usize) -> Self {
        Self { performance, after, limit }
    }
}

remote_query!(NotificationList(NotificationListQuery));

impl ReadQuery for NotificationListQuery {
    type Answer = Vec<(u64, WaitlistEntry)>;

    fn shards(&self) -> Vec<u32> {
        vec![waitlist_shard(self.performance)]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().waitlist_entries(self.performance, self.after, self.limit)?)
    }
}

/// Lists the waitlist messages to an e-mail address.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WaitlistMessagesQuery {
    /// The shard of the e-mail address.
    pub shard: u32,
    /// Any message id that was derived from the e-mail address.
    pub recipient: MessageId,
    /// Restricts the result to one performance.
    pub performance: Option<PerformanceId>,
}

remote_query!(WaitlistMessages(WaitlistMessagesQuery) -> Messages);

impl ReadQuery for WaitlistMessagesQuery {
    type Answer = Vec<Message>;

    const CONFINED_ACCESS: ConfinedAccess<Self> =
        Some(|query, sender| sender.covers_performance(query.performance));

    fn shards(&self) -> Vec<u32> {
        vec![self.shard]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let mut messages = state.messages().waitlist_messages(self.shard, self.recipient)?;
        messages
            .retain(|message| self.performance.is_none() || message.draft.performance == self.performance);
        Ok(messages)
    }
}
