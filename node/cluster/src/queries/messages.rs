//! Message queries, answered by the leader of the recipient's shard.

use marquee_ledger::{AccountId, OrderId, PerformanceId};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::preferences::Lead;
use marquee_state::messages::{Mailbox, Message, Topic, Unwanted};
use serde::{Deserialize, Serialize};

use super::Ask;
use crate::replica::{Failure, Replica, Snapshot};

/// Lists the messages sent to an e-mail address about an order.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MessagesAbout {
    /// The recipient.
    pub to: EmailAddress,
    /// The order.
    pub order: OrderId,
}

impl Ask for MessagesAbout {
    type Answer = Vec<Message>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().about(&self.to, self.order)?)
    }
}

/// Lists the guest orders about which an e-mail address received messages, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GuestOrders {
    /// The guest's e-mail address.
    pub of: EmailAddress,
    /// Maximum number of results.
    pub limit: usize,
}

impl Ask for GuestOrders {
    type Answer = Vec<OrderId>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().orders_of_guests(&self.of, self.limit)?)
    }
}

/// Lists the orders about which an e-mail address received messages, newest first. This includes orders from
/// which it received a transferred ticket.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrdersAt {
    /// The recipient.
    pub to: EmailAddress,
    /// Maximum number of results.
    pub limit: usize,
}

impl Ask for OrdersAt {
    type Answer = Vec<OrderId>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().orders(&self.to, self.limit)?)
    }
}

/// Fetches the topics that an account or a guest has unsubscribed from.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UnwantedAt {
    /// The recipient's mailbox.
    pub at: Mailbox,
    /// The account, or `None` for a guest.
    pub account: Option<AccountId>,
}

impl Ask for UnwantedAt {
    type Answer = Unwanted;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().unwanted(self.at, self.account)?)
    }
}

/// Fetches the language of the last message sent to an e-mail address, if any.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LanguageOf(pub EmailAddress);

impl Ask for LanguageOf {
    type Answer = Option<String>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().language_of(&self.0)?)
    }
}

/// Checks whether a waitlist entry is still active, according to the queried shard: the customer has not
/// bought tickets since joining and has not unsubscribed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WaitsStill {
    /// The customer's e-mail address.
    pub to: EmailAddress,
    /// The account, or `None` for a guest.
    pub account: Option<AccountId>,
    /// The performance waited for.
    pub performance: PerformanceId,
    /// When the customer joined the waitlist, in Unix milliseconds.
    pub since_ms: u64,
}

impl Ask for WaitsStill {
    type Answer = bool;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let messages = state.messages();
        let unwanted = messages.unwanted(Mailbox::of(&self.to), self.account)?;
        let has_booked = messages.has_booked((&self.to, self.account), self.performance, self.since_ms)?;
        Ok(!unwanted.has(Topic::Returns) && !has_booked)
    }
}

/// Filters accounts to those that opted in to an additional reminder.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WantReminder {
    /// The accounts to check. All must belong to the queried group.
    pub accounts: Vec<AccountId>,
    /// The reminder's lead time.
    pub lead: Lead,
}

impl Ask for WantReminder {
    type Answer = Vec<AccountId>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let (messages, mut wanting) = (state.messages(), Vec::new());
        for account in self.accounts {
            if messages.short().profile(account)?.preferences.reminders.contains(&self.lead) {
                wanting.push(account);
            }
        }
        Ok(wanting)
    }
}
