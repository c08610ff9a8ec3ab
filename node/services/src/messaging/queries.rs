//! Message queries, answered by the leader of the recipient's shard.

use marquee_cluster::queries::{ConfinedAccess, ReadQuery};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::{AccountId, OrderId, PerformanceId};
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::preferences::ReminderLeadTime;
use marquee_state::messages::waitlist::waitlist_shard;
use marquee_state::messages::{MailboxId, Message, OptOuts, Topic, WaitlistMember};
use serde::{Deserialize, Serialize};

/// Lists the messages sent to an e-mail address about an order.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderMessagesQuery {
    /// The recipient.
    pub to: EmailAddress,
    /// The order.
    pub order: OrderId,
}

remote_query!(MessagesAbout(OrderMessagesQuery) -> Messages);

impl ReadQuery for OrderMessagesQuery {
    type Answer = Vec<Message>;

    const CONFINED_ACCESS: ConfinedAccess<Self> =
        Some(|query, sender| sender.covers_partition(query.order.partition()));

    fn shards(&self) -> Vec<u32> {
        vec![shard_of(&self.to)]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().messages_about_order(&self.to, self.order)?)
    }
}

/// Lists the guest orders about which an e-mail address received messages, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GuestOrdersQuery {
    /// The guest's e-mail address.
    pub of: EmailAddress,
    /// Maximum number of results.
    pub limit: usize,
}

remote_query!(GuestOrders(GuestOrdersQuery) -> OrderIds);

impl ReadQuery for GuestOrdersQuery {
    type Answer = Vec<OrderId>;

    fn shards(&self) -> Vec<u32> {
        vec![shard_of(&self.of)]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().orders_of_guests(&self.of, self.limit)?)
    }
}

/// Lists the orders about which an e-mail address received messages, newest first. This includes orders from
/// which it received a transferred ticket.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrdersByEmailQuery {
    /// The recipient.
    pub to: EmailAddress,
    /// Maximum number of results.
    pub limit: usize,
}

remote_query!(OrdersAt(OrdersByEmailQuery) -> OrderIds);

impl ReadQuery for OrdersByEmailQuery {
    type Answer = Vec<OrderId>;

    fn shards(&self) -> Vec<u32> {
        vec![shard_of(&self.to)]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().orders(&self.to, self.limit)?)
    }
}

/// Fetches the topics that an account or a guest has unsubscribed from.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OptOutsQuery {
    /// The recipient's mailbox.
    pub at: MailboxId,
    /// The account, or `None` for a guest.
    pub account: Option<AccountId>,
}

remote_query!(UnwantedAt(OptOutsQuery) -> Unwanted);

impl ReadQuery for OptOutsQuery {
    type Answer = OptOuts;

    fn shards(&self) -> Vec<u32> {
        vec![self.at.shard]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().opt_outs(self.at, self.account)?)
    }
}

/// Fetches the language of the last message sent to an e-mail address, if any.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RecipientLanguageQuery(pub EmailAddress);

remote_query!(LanguageOf(RecipientLanguageQuery) -> Language);

impl ReadQuery for RecipientLanguageQuery {
    type Answer = Option<String>;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|_query, _sender| true);

    fn shards(&self) -> Vec<u32> {
        vec![shard_of(&self.0)]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().recipient_language(&self.0)?)
    }
}

/// Checks whether an account is on a performance's notification list. The list's shard answers it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OnWaitlistQuery(pub PerformanceId, pub AccountId);

remote_query!(OnWaitlist(OnWaitlistQuery));

impl ReadQuery for OnWaitlistQuery {
    type Answer = bool;

    fn shards(&self) -> Vec<u32> {
        vec![waitlist_shard(self.0)]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().is_on_waitlist(self.0, &WaitlistMember::Account(self.1))?)
    }
}

/// Checks whether a waitlist entry is still active, according to the queried shard: the customer has not
/// bought tickets since joining and has not unsubscribed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StillWaitlistedQuery {
    /// The customer's e-mail address.
    pub to: EmailAddress,
    /// The account, or `None` for a guest.
    pub account: Option<AccountId>,
    /// The performance waited for.
    pub performance: PerformanceId,
    /// When the customer joined the waitlist, in Unix milliseconds.
    pub since_ms: u64,
}

remote_query!(WaitsStill(StillWaitlistedQuery) -> Holds);

impl ReadQuery for StillWaitlistedQuery {
    type Answer = bool;

    fn shards(&self) -> Vec<u32> {
        // After a change of e-mail address, the query goes to two shards and does not name the one that is meant.
        let shard = shard_of(&self.to);
        if self.account.is_none_or(|account| account.partition() == shard) { vec![shard] } else { Vec::new() }
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let messages = state.messages();
        let unwanted = messages.opt_outs(MailboxId::from_email(&self.to), self.account)?;
        let has_booked = messages.has_booked((&self.to, self.account), self.performance, self.since_ms)?;
        Ok(!unwanted.has(Topic::Returns) && !has_booked)
    }
}

/// Filters accounts to those that opted in to an additional reminder.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReminderOptInQuery {
    /// The accounts to check. All must belong to the queried group.
    pub accounts: Vec<AccountId>,
    /// The reminder's lead time.
    pub lead: ReminderLeadTime,
}

remote_query!(WantReminder(ReminderOptInQuery) -> AccountIds);

impl ReadQuery for ReminderOptInQuery {
    type Answer = Vec<AccountId>;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|_query, _sender| true);

    const READS_MANY: bool = true;

    fn shards(&self) -> Vec<u32> {
        self.accounts.iter().map(|account| account.partition()).collect()
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let messages = state.messages();
        let mut wanting = Vec::new();
        for account in self.accounts {
            if messages.phone_messages().profile(account)?.preferences.reminders.contains(&self.lead) {
                wanting.push(account);
            }
        }
        Ok(wanting)
    }
}

/// Lists the ids of an organizer's scheduled messages, including those whose deletion was interrupted.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ScheduledMessageIdsQuery(pub AccountId);

remote_query!(ScheduledMessageIds(ScheduledMessageIdsQuery));

impl ReadQuery for ScheduledMessageIdsQuery {
    type Answer = Vec<u128>;

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().scheduled_message_ids(self.0)?.into_iter().collect())
    }
}
