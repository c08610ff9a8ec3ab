//! What is read of messages, at the home of their recipient's shard.

use marquee_ledger::{AccountId, OrderId, PerformanceId};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::preferences::Lead;
use marquee_state::messages::{Mailbox, Message, Topic, Unwanted};
use serde::{Deserialize, Serialize};

use super::Ask;
use crate::replica::{Failure, Replica, Snapshot};

/// What was written to an address about an order.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MessagesAbout {
    /// To whom.
    pub to: EmailAddress,
    /// About which order.
    pub order: OrderId,
}

impl Ask for MessagesAbout {
    type Answer = Vec<Message>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().about(&self.to, self.order)?)
    }
}

/// At most `limit` orders of guests who were written about them at an address, the latest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GuestOrders {
    /// The address.
    pub of: EmailAddress,
    /// How many.
    pub limit: usize,
}

impl Ask for GuestOrders {
    type Answer = Vec<OrderId>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().orders_of_guests(&self.of, self.limit)?)
    }
}

/// Of which orders an address was written, the latest first. Who was given a ticket was written about its order, too.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrdersAt {
    /// To whom.
    pub to: EmailAddress,
    /// How many at the most.
    pub limit: usize,
}

impl Ask for OrdersAt {
    type Answer = Vec<OrderId>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().orders(&self.to, self.limit)?)
    }
}

/// What an account does not want to be written at a mailbox, or a guest.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UnwantedAt {
    /// Where they are written to.
    pub at: Mailbox,
    /// Which account.
    pub account: Option<AccountId>,
}

impl Ask for UnwantedAt {
    type Answer = Unwanted;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().unwanted(self.at, self.account)?)
    }
}

/// In which language somebody was written to last at an address; none if nothing is known.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LanguageOf(pub EmailAddress);

impl Ask for LanguageOf {
    type Answer = Option<String>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.messages().language_of(&self.0)?)
    }
}

/// Whether somebody waits for tickets of a performance still, as far as a shard knows: they have not bought any since they asked, and
/// did not refuse to hear of it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WaitsStill {
    /// Where they are written to.
    pub to: EmailAddress,
    /// Which account.
    pub account: Option<AccountId>,
    /// Which performance.
    pub performance: PerformanceId,
    /// When they asked, in milliseconds since 1970.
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

/// Those of some accounts that want a further reminder.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WantReminder {
    /// All of the group that is asked.
    pub accounts: Vec<AccountId>,
    /// Which reminder.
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
