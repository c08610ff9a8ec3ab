//! An order: what a customer buys, how it is paid, and every movement of its money.
//!
//! Order, payment, ticket and refund each have their own status: "cancelled" says nothing of the money, and "refunded"
//! says nothing of the seat.

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use crate::command::{PaymentChoice, PricedPlace, Secret};
use crate::hold::CustomerKey;
use crate::ids::{AccountId, EventId, HoldId, OrderId, PerformanceId};
use crate::levels;
use crate::money::{Account, Currency};
use crate::office::till::COUNTER;
use crate::terms::RefundPolicy;

/// Who buys, or has a ticket.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Buyer {
    /// The account, if they have one.
    pub account: Option<AccountId>,
    /// Where they get their tickets. Empty once anonymised.
    pub email: String,
    /// Their name, as it stands on the ticket. May be empty.
    pub name: String,
    /// The language in which they are written to, as a BCP 47 tag; nobody writes to them if it is empty. Of level 4.
    #[stored(since = 4)]
    #[serde(default)]
    pub language: String,
}

/// An order.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 21)]
pub struct Order {
    /// Its id.
    pub id: OrderId,
    /// The performance.
    pub performance: PerformanceId,
    /// The event, for lists.
    pub event: EventId,
    /// The hold it was made from.
    pub hold: HoldId,
    /// Who buys.
    pub buyer: Buyer,
    /// Proves a guest's right to the order.
    pub secret: Secret,
    /// When it was placed, in milliseconds since 1970.
    pub placed_at_ms: u64,
    /// Where it stands.
    pub status: OrderStatus,
    /// How it is paid.
    #[stored(level = level_of_counter_payment)]
    pub choice: PaymentChoice,
    /// Where its payment stands.
    pub payment: PaymentStatus,
    /// The gateway's name for the payment, once known.
    pub intent: Option<String>,
    /// The currency of all its amounts.
    pub currency: Currency,
    /// What it costs: the sum of its tickets' prices when it was placed.
    pub total: i64,
    /// Its tickets; the ticket at index i has the id `id.ticket(i)`.
    pub tickets: Vec<Ticket>,
    /// What was agreed about cancelling, with the start at the time of purchase.
    pub refund_policy: RefundPolicy,
    /// The instant until which the buyer can cancel; moves when the performance is rescheduled to a later time.
    pub cancel_until_ms: u64,
    /// Its refunds; the refund at index i has the id i.
    pub refunds: Vec<Refund>,
    /// Every movement of its money; each sums to zero.
    pub postings: Vec<Posting>,
    /// Under which customers its live tickets count towards the ticket limit. Empty if there was none, or once anonymised.
    pub customers: Vec<CustomerKey>,
    /// The outbox's task that asks for the payment, while it does.
    pub charge_task: Option<u64>,
    /// The log index of the entry that changed it last: with the journal's chain it proves what was so.
    pub changed_at_index: u64,
    /// Until when the whole price comes back because the start was moved. Told by the reader from the performance's terms, not
    /// kept; 0 if it was not moved.
    #[stored(since = 2)]
    #[serde(default)]
    pub whole_until_ms: u64,
}

/// An order that was paid at a till follows the rules of box offices, although it has no field of their level.
fn level_of_counter_payment(choice: &PaymentChoice) -> Level {
    if choice.gateway == COUNTER { levels::OFFICES } else { Level::FIRST }
}

/// Where an order stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum OrderStatus {
    /// The seats are held and the payment is under way.
    #[stored(since = 0)]
    AwaitingPayment,
    /// The hold lapsed while the payment was under way. A payment that still comes books the same seats or is refunded.
    #[stored(since = 0)]
    Lapsed,
    /// Paid; the tickets are valid.
    #[stored(since = 0)]
    Booked,
    /// The payment was declined. The hold can be ordered again while it lasts.
    #[stored(since = 0)]
    Declined,
    /// Paid too late, and the seats were gone: the money goes back.
    #[stored(since = 0)]
    Unfulfilled,
    /// Every ticket was cancelled.
    #[stored(since = 0)]
    Cancelled,
}

/// Where a payment stands.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PaymentStatus {
    /// The order costs nothing.
    #[stored(since = 0)]
    Free,
    /// The gateway has not said yet.
    #[stored(since = 0)]
    Pending,
    /// The customer must do something at this address.
    #[stored(since = 0, fields = 1)]
    ActionRequired {
        /// Where.
        url: String,
    },
    /// The money came.
    #[stored(since = 0, fields = 1)]
    Captured {
        /// When, in milliseconds since 1970.
        at_ms: u64,
    },
    /// It will not come.
    #[stored(since = 0, fields = 2)]
    Declined {
        /// A stable word for the cause.
        code: String,
        /// For the customer.
        message: String,
    },
}

/// One admission.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Ticket {
    /// What it admits to, and its price.
    pub place: PricedPlace,
    /// Where it stands.
    pub status: TicketStatus,
    /// Counts how often it was offered, accepted and called back; a code with another serial admits nobody.
    pub serial: u32,
    /// To whom it is offered. Until they accept, or it is called back, nobody has its code.
    pub offered: Option<Buyer>,
    /// How it came to who has it, if that is not the buyer.
    #[serde(default)]
    pub gift: Option<Gift>,
    /// After which move of the start its buyer said that they come all the same, by its `bought_before_ms`; 0 if they did not.
    /// Of level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub comes_ms: u64,
}

/// A ticket that somebody accepted from who had it before.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Gift {
    /// Who has it.
    pub holder: Buyer,
    /// Proves a guest's right to it.
    pub secret: Secret,
    /// Who gave it: account and name, no address.
    pub from: Buyer,
}

/// Where a ticket stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum TicketStatus {
    /// Not paid.
    #[stored(since = 0)]
    Pending,
    /// It admits.
    #[stored(since = 0)]
    Valid,
    /// It was given back, or its order was never fulfilled.
    #[stored(since = 0)]
    Cancelled,
}

/// A refund's number within its order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 0)]
pub struct RefundId(pub u16);

/// Money that goes back.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Refund {
    /// Minor units.
    pub amount: i64,
    /// Why.
    pub reason: String,
    /// When it was asked for, in milliseconds since 1970.
    pub requested_at_ms: u64,
    /// Where it stands.
    pub status: RefundStatus,
    /// The outbox's task that asks for it, while it does.
    pub task: Option<u64>,
    /// Who had it paid, if it was a person other than the buyer.
    #[stored(since = 2)]
    #[serde(default)]
    pub by: Option<AccountId>,
}

/// Where a refund stands.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RefundStatus {
    /// The gateway is to be asked, or has not said yet.
    #[stored(since = 0)]
    Requested,
    /// The money is back.
    #[stored(since = 0)]
    Settled,
    /// The gateway refused; a person must look at it.
    #[stored(since = 0, fields = 1)]
    Failed {
        /// The gateway's words.
        message: String,
    },
    /// Nobody here asked for it: a person paid money back at the gateway, or the buyer went to their bank. Of level 5.
    #[stored(since = 5, fields = 2)]
    AtGateway {
        /// The gateway's name for it.
        name: String,
        /// How it stands.
        act: GatewayAct,
    },
}

impl RefundStatus {
    /// Whether the money is with the buyer.
    #[must_use]
    pub const fn is_paid_back(&self) -> bool {
        match self {
            Self::Settled => true,
            Self::AtGateway { act, .. } => matches!(act, GatewayAct::Refunded | GatewayAct::DisputeLost),
            Self::Requested | Self::Failed { .. } => false,
        }
    }

    /// Whether it is a dispute that the buyer did not lose.
    #[must_use]
    pub const fn is_dispute(&self) -> bool {
        matches!(self, Self::AtGateway { act: GatewayAct::Disputed | GatewayAct::DisputeLost, .. })
    }
}

/// What became of money at the gateway itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum GatewayAct {
    /// It was paid back.
    #[stored(since = 5)]
    Refunded,
    /// It was paid back, and the buyer's bank sent it here again.
    #[stored(since = 5)]
    RefundFailed,
    /// The buyer told their bank that the payment is not right. The tickets admit nobody meanwhile.
    #[stored(since = 5)]
    Disputed,
    /// The bank found that it is.
    #[stored(since = 5)]
    DisputeWon,
    /// The bank gave the money back to the buyer. The tickets admit nobody any more.
    #[stored(since = 5)]
    DisputeLost,
}

/// A movement of money between accounts, or something that was done and moved none.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Posting {
    /// When, in milliseconds since 1970.
    pub at_ms: u64,
    /// By how much each account changes, in minor units; the sum is zero.
    pub lines: Vec<(Account, i64)>,
    /// What was done that moved no money: then there are no lines. Of level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub remark: Option<Remark>,
}

/// What was done to an order, why, and who did it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct Remark {
    /// What.
    pub deed: Deed,
    /// Why, in words.
    pub reason: String,
    /// Who did it, if it was a person other than the buyer.
    pub by: Option<AccountId>,
}

/// Something that is done to an order and moves no money.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Deed {
    /// Tickets were cancelled for which nothing comes back.
    #[stored(since = 6, fields = 1)]
    Cancelled {
        /// How many.
        tickets: u16,
    },
    /// The order got another name or address.
    #[stored(since = 6, fields = 1)]
    BuyerChanged {
        /// What proved a guest's right to it until then.
        former: Secret,
    },
}

impl Order {
    /// Whether a box office took its money, so that only a till pays any back.
    #[must_use]
    pub fn is_paid_at_counter(&self) -> bool {
        self.choice.gateway == COUNTER
    }

    /// What a till pays out if it takes back tickets of this price, with what is owed already; in minor units.
    #[must_use]
    pub fn back_at_counter(&self, price: i64) -> i64 {
        if self.is_paid_at_counter() {
            price.min(self.refundable()).max(0) - self.balance(Account::Owed)
        } else {
            0
        }
    }

    /// Whether its tickets admit nobody because the buyer disputes the payment, or did so with success.
    #[must_use]
    pub fn is_blocked(&self) -> bool {
        self.refunds.iter().any(|refund| refund.status.is_dispute())
    }

    /// Whether the buyer's bank took the money back for good.
    #[must_use]
    pub fn is_charged_back(&self) -> bool {
        let is_lost = |refund: &Refund| {
            matches!(refund.status, RefundStatus::AtGateway { act: GatewayAct::DisputeLost, .. })
        };
        self.refunds.iter().any(is_lost)
    }

    /// What was done to it that moved no money, each with its instant.
    pub fn remarks(&self) -> impl Iterator<Item = (u64, &Remark)> {
        self.postings.iter().filter_map(|posting| Some((posting.at_ms, posting.remark.as_ref()?)))
    }

    /// The secret with which it was placed. It tells a purchase, whatever its number and whoever has it since.
    #[must_use]
    pub fn first_secret(&self) -> Secret {
        let former = self.remarks().find_map(|(_at_ms, remark)| match remark.deed {
            Deed::BuyerChanged { former } => Some(former),
            Deed::Cancelled { .. } => None,
        });
        former.unwrap_or(self.secret)
    }

    /// Whether two records are of the same purchase.
    #[must_use]
    pub fn is_same_purchase(&self, other: &Self) -> bool {
        self.secret == other.secret || self.first_secret() == other.first_secret()
    }

    /// Whether its hold is over by it: what is declined or lapses leaves the seats to whoever comes next.
    #[must_use]
    pub const fn has_its_hold(&self) -> bool {
        match self.status {
            OrderStatus::AwaitingPayment
            | OrderStatus::Booked
            | OrderStatus::Cancelled
            | OrderStatus::Unfulfilled => true,
            OrderStatus::Declined | OrderStatus::Lapsed => false,
        }
    }

    /// Who has a ticket, or offers it: who accepted it last, or else the buyer.
    #[must_use]
    pub fn holder<'t>(&'t self, ticket: &'t Ticket) -> &'t Buyer {
        ticket.gift.as_ref().map_or(&self.buyer, |gift| &gift.holder)
    }

    /// The tickets that an account has, with their indices: those that it bought and did not give away, and those that it
    /// was given. One that is on offer is still had by who offers it.
    pub fn tickets_of(&self, account: AccountId) -> impl Iterator<Item = (usize, &Ticket)> {
        let tickets = self.tickets.iter().enumerate();
        tickets.filter(move |(_index, ticket)| self.holder(ticket).account == Some(account))
    }

    /// The first movement of money, which is the capture. A restored order may have remarks before it.
    #[must_use]
    pub fn capture(&self) -> Option<&Posting> {
        self.postings.iter().find(|posting| posting.remark.is_none())
    }

    /// The balance of an account over all postings, in minor units.
    #[must_use]
    pub fn balance(&self, account: Account) -> i64 {
        self.postings
            .iter()
            .flat_map(|posting| &posting.lines)
            .filter(|line| line.0 == account)
            .map(|line| line.1)
            .sum()
    }

    /// What can still be paid back: what came, less what went back or is on its way. In minor units.
    #[must_use]
    pub fn refundable(&self) -> i64 {
        self.balance(Account::Gateway) + self.balance(Account::Owed)
    }

    /// The share of the price that a buyer is shown to get back at that instant, in hundredths of a percent. What is paid back is
    /// decided where refunds are applied.
    #[must_use]
    pub const fn share_at(&self, now_ms: u64) -> u16 {
        if now_ms < self.whole_until_ms { 10_000 } else { self.refund_policy.share_basis_points }
    }

    /// What the buyer gets back of a price at that instant.
    #[must_use]
    pub fn back_of(&self, price: i64, now_ms: u64) -> i64 {
        RefundPolicy { share_basis_points: self.share_at(now_ms), ..self.refund_policy }.share_of(price)
    }

    /// Its tickets that admit, with their indices.
    pub fn valid_tickets(&self) -> impl Iterator<Item = (usize, &Ticket)> {
        self.tickets.iter().enumerate().filter(|(_index, ticket)| ticket.status == TicketStatus::Valid)
    }

    /// Whether its places are taken, so that its tickets count towards the ticket limit.
    #[must_use]
    pub const fn is_live(&self) -> bool {
        match self.status {
            OrderStatus::AwaitingPayment | OrderStatus::Booked => true,
            OrderStatus::Lapsed
            | OrderStatus::Declined
            | OrderStatus::Unfulfilled
            | OrderStatus::Cancelled => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Place;
    use crate::record;

    /// A ticket as it was kept when giving it away took no acceptance.
    #[derive(serde::Serialize)]
    struct Before {
        place: PricedPlace,
        status: TicketStatus,
        serial: u32,
        holder: Option<Buyer>,
    }

    #[test]
    fn a_ticket_that_was_given_away_before_there_were_offers_waits_to_be_accepted() {
        let place = PricedPlace { place: Place::Area(0), category: 0, concession: 0, price: 100 };
        let bob = Buyer {
            account: None,
            email: "bob@example.org".to_owned(),
            name: "Bob".to_owned(),
            language: String::new(),
        };
        let kept = Before { place, status: TicketStatus::Valid, serial: 1, holder: Some(bob.clone()) };
        let read: Ticket = record::decode(&record::encode(&kept)).unwrap();
        let offered = Ticket {
            place,
            status: TicketStatus::Valid,
            serial: 1,
            offered: Some(bob),
            gift: None,
            comes_ms: 0,
        };
        assert_eq!(read, offered);
    }
}
