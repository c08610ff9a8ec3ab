//! The changes that a restore discarded, although the archive has them.
//!
//! The restore compares its ledger with the archive's final one, and stores the final version of each purchase and
//! each cancellation of a performance that it lacks. The record stays with its venue until an operator adopts or dismisses
//! it. Changed [cards and renewals](crate::recovery::unmerged) are only listed. A record's [differences](Difference)
//! are computed from the current state, so a rebooking from the gateway explains them.

mod comparison;
mod queries;

use marquee_schema::Stored;
use serde::Deserialize;

pub(crate) use self::comparison::{OrderDigest, merge_scans};
use crate::box_office::till::DoorNote;
use crate::change::{OrderNotice, TicketNotice};
use crate::door::TicketAttendance;
use crate::holds::hold::Hold;
use crate::ids::{AccountId, CardId, CustomerId, OrderId, PackageId, PerformanceId, TicketId};
use crate::money::Purchase;
use crate::money::currency::Money;
use crate::orders::order::{Buyer, Order};
use crate::orders::rows::OrderRows;
use crate::privacy::erasure::DeferredErasure;
use crate::recovery::unmerged::{RecordDifference, UnmergedRecord};

/// Maximum number of other changes that [`DiscardedCommand::AdoptWith`] considers.
pub const PARTNERS_MAX: usize = 200;

/// The subject of the e-mail about a dismissed change, whose order may not exist. [`OrderNotice`] cannot gain a variant,
/// so this names a ticket that no order has. An older node therefore sends no wrong e-mail.
pub const DISMISSAL_NOTICE: OrderNotice =
    OrderNotice::Ticket { ticket: u8::MAX - 1, what: TicketNotice::Cancelled };

/// Identifies a [`DiscardedChange`]. Ids sort by venue first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
#[stored(since = 15, fields = 2)]
pub struct ChangeId {
    pub(crate) venue: u32,
    /// The id of the purchase's first order, the performance, the card, the package or the customer.
    pub(crate) item: u128,
}

/// The final state of a purchase, a performance or an unmerged record in a discarded history.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct DiscardedChange {
    pub(crate) id: ChangeId,
    /// All orders of the purchase, oldest first. Empty for a performance.
    pub(crate) orders: Vec<DiscardedOrder>,
    pub(crate) purchase: Option<Purchase>,
    /// The reason for which the performance was canceled. `None` for a purchase.
    pub(crate) cancellation: Option<String>,
    #[stored(since = 21)]
    #[serde(default)]
    pub(crate) record: Option<UnmergedRecord>,
}

/// The final version of an order, with the records that belong to it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 8)]
pub(crate) struct DiscardedOrder {
    pub(crate) order: Order,
    /// Describes the restored version, from which both histories continue.
    pub(crate) base: OrderDigest,
    pub(crate) layout_version: u32,
    /// The hold of an unpaid bank transfer.
    pub(crate) hold: Option<Hold>,
    pub(crate) scans: Vec<(TicketId, TicketAttendance)>,
    /// `None` if the restored state has the same note.
    pub(crate) note: Option<DoorNote>,
    pub(crate) erasures: Vec<DeferredErasure>,
    pub(crate) rows: OrderRows,
}

/// A command about discarded changes.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DiscardedCommand {
    /// Stores a change. Only a restore submits this.
    #[stored(since = 15)]
    Record(Box<DiscardedChange>),
    /// Replaces a purchase with its final version, notifies the buyer, and deletes the change. It requests no new
    /// payment or refund.
    #[stored(since = 15)]
    Adopt(ChangeId),
    /// Deletes a change, if it exists.
    #[stored(since = 15)]
    Close(ChangeId),
    /// Like [`Adopt`](Self::Adopt), together with those of the listed changes that free its seats, directly or for each
    /// other. They are explained afterward.
    #[stored(since = 15, fields = 2)]
    AdoptWith(ChangeId, Vec<ChangeId>),
    /// Like [`Adopt`](Self::Adopt), but cancels and refunds each booked order whose seats are taken, unless it is an
    /// exchange.
    #[stored(since = 21)]
    AdoptAvailable(ChangeId),
}

/// The reason why a change cannot be adopted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum DiscardedRefusal {
    /// The adoption would undo a later change.
    #[error("the booking was paid, refunded, transferred or used in another way since the restore")]
    #[stored(since = 15)]
    ChangedSinceRestore,
    /// A seat is not free.
    #[error("a seat is sold, held or off sale")]
    #[stored(since = 15)]
    SeatUnavailable,
    /// The order's seats or ticket types do not exist.
    #[error("the restored performance has another seat map, currency or set of ticket types")]
    #[stored(since = 15)]
    OtherTerms,
}

/// A part of a discarded change that the current state lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum Difference {
    /// An order is missing.
    #[stored(since = 15)]
    Order,
    /// An order has other valid tickets, payments or refunds.
    #[stored(since = 15)]
    Payment,
    /// A ticket was transferred, or the buyer was changed.
    #[stored(since = 15)]
    Transfer,
    /// A ticket was scanned, or an order was blocked or unblocked at the door.
    #[stored(since = 15)]
    Scan,
    /// The performance was canceled.
    #[stored(since = 15)]
    CanceledPerformance,
    /// The archive's later log is unreadable or ends early, so the venue's changes are unknown.
    #[stored(since = 15)]
    UnreadableLog,
    /// The buyer's contact details or the names on the tickets were changed.
    #[stored(since = 21)]
    Contact,
    /// A card has another code, balance, block or expiry. This cannot be adopted.
    #[stored(since = 21)]
    Card,
    /// Staff corrected the contact details of imported subscribers. This cannot be adopted.
    #[stored(since = 21)]
    SubscriberContact,
    /// A customer was renamed, merged or erased, or got another e-mail address. This cannot be adopted.
    #[stored(since = 22)]
    Customer,
}

/// A discarded change, compared with the current state.
#[derive(Debug, Clone, Stored, Deserialize)]
#[stored(since = 15, fields = 11)]
pub struct ChangeSummary {
    /// The change's id.
    pub id: ChangeId,
    /// The canceled performance, or that of the purchase's latest order.
    pub performance: PerformanceId,
    /// The reason for which the performance was canceled. `None` for a purchase.
    pub cancellation: Option<String>,
    /// The purchase's orders, oldest first.
    pub orders: Vec<OrderId>,
    /// Empty if the current state explains the change.
    pub differences: Vec<Difference>,
    /// The number of valid tickets in the current state.
    pub tickets_now: u64,
    /// The number of valid tickets in the discarded history.
    pub tickets_discarded: u64,
    /// The money that the seller kept in the discarded history. `None` for a performance.
    pub paid: Option<Money>,
    /// The accounts that the orders name.
    pub accounts: Vec<AccountId>,
    /// The people whom a dismissal affects, each with their latest order.
    pub recipients: Vec<(OrderId, Buyer)>,
    /// The log index of the last change in the discarded history.
    pub last_index: u64,
    /// The card or the renewals, if the change is about those.
    #[stored(since = 21)]
    #[serde(default)]
    pub record: Option<UnmergedRecord>,
    /// The comparison of `record` with the current state, unless that explains it.
    #[stored(since = 21)]
    #[serde(default)]
    pub record_difference: Option<RecordDifference>,
}

impl ChangeId {
    /// Returns the venue's number.
    #[must_use]
    pub const fn venue(self) -> u32 {
        self.venue
    }
}

impl From<OrderId> for ChangeId {
    fn from(first_order: OrderId) -> Self {
        Self { venue: first_order.partition(), item: first_order.0 }
    }
}

impl From<PerformanceId> for ChangeId {
    fn from(performance: PerformanceId) -> Self {
        Self { venue: performance.partition(), item: performance.0 }
    }
}

impl From<CardId> for ChangeId {
    fn from(card: CardId) -> Self {
        Self { venue: card.partition(), item: card.0 }
    }
}

impl From<CustomerId> for ChangeId {
    fn from(customer: CustomerId) -> Self {
        Self { venue: customer.partition(), item: customer.0 }
    }
}

impl From<PackageId> for ChangeId {
    fn from(package: PackageId) -> Self {
        Self { venue: package.partition(), item: package.0 }
    }
}

impl From<UnmergedRecord> for DiscardedChange {
    fn from(record: UnmergedRecord) -> Self {
        let id = match &record {
            UnmergedRecord::Card(card, _since_ms) => ChangeId::from(card.id),
            UnmergedRecord::Subscribers(package, _renewals) => ChangeId::from(*package),
            UnmergedRecord::Customer(id, _changes) => ChangeId::from(*id),
        };
        Self { record: Some(record), ..Self::empty(id) }
    }
}

impl DiscardedChange {
    const fn empty(id: ChangeId) -> Self {
        Self { id, orders: Vec::new(), purchase: None, cancellation: None, record: None }
    }

    /// Returns the id under which the change is stored.
    #[must_use]
    pub const fn id(&self) -> ChangeId {
        self.id
    }

    /// Returns the record of [`Difference::UnreadableLog`]. It has the venue's lowest performance id, which is never issued.
    #[must_use]
    pub fn unreadable_log(venue: u32) -> Self {
        Self::empty(PerformanceId::from_parts(0, venue, 0).into())
    }

    /// Turns the buyers, donors and ticket holders whose accounts the restore has lost into guests. An account that a deferred
    /// erasure names stays linked, so that the erasure still applies.
    ///
    /// # Errors
    /// If `is_lost` fails.
    pub fn unlink_accounts<E>(&mut self, is_lost: impl Fn(AccountId) -> Result<bool, E>) -> Result<(), E> {
        for DiscardedOrder { order, erasures, rows, .. } in &mut self.orders {
            let transfers = order.tickets.iter_mut().filter_map(|ticket| ticket.transferred.as_mut());
            for person in transfers
                .flat_map(|transferred| [&mut transferred.holder, &mut transferred.from])
                .chain([&mut order.buyer])
                .chain(rows.donor.as_mut().map(|donor| &mut donor.person))
            {
                if let Some(account) = person.account
                    && erasures.iter().all(|request| request.account != Some(account))
                    && is_lost(account)?
                {
                    person.account = None;
                }
            }
        }
        Ok(())
    }
}

impl DiscardedCommand {
    pub(crate) fn venue(&self) -> u32 {
        match self {
            Self::Record(change) => change.id.venue,
            Self::Adopt(id) | Self::AdoptWith(id, _) | Self::AdoptAvailable(id) | Self::Close(id) => id.venue,
        }
    }
}

impl Difference {
    /// Returns the name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Order => "order",
            Self::Payment => "payment",
            Self::Transfer => "transfer",
            Self::Scan => "scan",
            Self::CanceledPerformance => "canceled_performance",
            Self::UnreadableLog => "unreadable_log",
            Self::Contact => "contact",
            Self::Card => "card",
            Self::SubscriberContact => "subscriber_contact",
            Self::Customer => "customer",
        }
    }
}
