//! What an entry changed, told to live views and to the outbox's workers after its commit.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::PaymentChoice;
use crate::ids::{AccountId, OrderId, PerformanceId};
use crate::layout::SeatIndex;
use crate::migration::Standing;
use crate::money::Money;
use crate::order::{OrderStatus, RefundId};

/// Something that changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// Seats or areas of a performance.
    Seats(SeatChange),
    /// A performance's terms or status; views of it must be read again.
    Performance(PerformanceId),
    /// An order moved to this status, or its payment or refunds did.
    Order {
        /// Which.
        order: OrderId,
        /// Where it stands.
        status: OrderStatus,
    },
    /// A task was added to the outbox.
    Task {
        /// Its number.
        number: u64,
        /// What is to be done.
        task: Task,
        /// Whether another group's home may be in the middle of it: the task came with its venue.
        is_begun: bool,
    },
    /// A venue stands otherwise with this group: it may sell here from then on, or not any more.
    Venue {
        /// Which.
        venue: u32,
        /// How it stands.
        standing: Standing,
    },
    /// The earliest instant at which a hold lapses, when it became another (milliseconds since 1970; `u64::MAX` when
    /// there is no hold).
    NextExpiry(u64),
}

/// Seats or areas of a performance that changed in one entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeatChange {
    /// Which performance.
    pub performance: PerformanceId,
    /// Its sequence number after the change. It grows by one with every entry that touches the performance.
    pub seq: u64,
    /// Seats with their status, in order.
    pub seats: Vec<(SeatIndex, SeatStatus)>,
    /// Areas by index with their free places, in order.
    pub areas: Vec<(u16, u32)>,
}

/// Where a seat stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[repr(u8)]
pub enum SeatStatus {
    /// For sale.
    #[stored(since = 0)]
    Free = 0,
    /// Kept for somebody.
    #[stored(since = 0)]
    Held = 1,
    /// Sold.
    #[stored(since = 0)]
    Booked = 2,
    /// Taken out of sale.
    #[stored(since = 0)]
    Killed = 3,
}

impl SeatStatus {
    /// The status that is kept as this byte.
    #[must_use]
    pub const fn from_byte(byte: u8) -> Option<Self> {
        match byte {
            0 => Some(Self::Free),
            1 => Some(Self::Held),
            2 => Some(Self::Booked),
            3 => Some(Self::Killed),
            _ => None,
        }
    }
}

/// What people are written about an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Notice {
    /// The tickets are valid.
    #[stored(since = 4)]
    Booked,
    /// The payment came when the places were gone: the money goes back.
    #[stored(since = 4)]
    Unfulfilled,
    /// Tickets were cancelled.
    #[stored(since = 4, fields = 1)]
    Cancelled {
        /// The money that goes back for them.
        refund: Option<RefundId>,
    },
    /// Money goes back, and the tickets stay valid.
    #[stored(since = 4, fields = 1)]
    Refunded {
        /// The refund.
        refund: RefundId,
    },
    /// The performance begins at another time.
    #[stored(since = 4, fields = 1)]
    Moved {
        /// When it was to begin before, in milliseconds since 1970.
        from_ms: u64,
    },
    /// There will be no money, and the buyer may not look any more. Of level 6.
    #[stored(since = 6)]
    Declined,
    /// Something happened to a ticket: for who was given it, or is offered it, not for the buyer. Of level 6.
    #[stored(since = 6, fields = 2)]
    Ticket {
        /// Which, by its place in the order.
        ticket: u8,
        /// What.
        what: TicketNotice,
    },
}

/// What somebody is written about a ticket that another bought.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum TicketNotice {
    /// It is offered to them.
    #[stored(since = 6)]
    Offered,
    /// They have accepted it.
    #[stored(since = 6)]
    Accepted,
    /// It was cancelled.
    #[stored(since = 6)]
    Cancelled,
    /// The performance begins at another time.
    #[stored(since = 6, fields = 1)]
    Moved {
        /// When it was to begin before, in milliseconds since 1970.
        from_ms: u64,
    },
}

/// What only a seller's programs hear of: nobody is written to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Report {
    /// A ticket has passed to somebody else.
    #[stored(since = 6, fields = 2)]
    Passed {
        /// Of which order.
        order: OrderId,
        /// Which, by its place in the order.
        ticket: u8,
    },
    /// The buyer disputes the payment, or a dispute has ended.
    #[stored(since = 6, fields = 2)]
    Disputed {
        /// Which order.
        order: OrderId,
        /// The entry among its refunds that says how it stands.
        refund: RefundId,
    },
    /// A performance can be sold.
    #[stored(since = 6)]
    Opened(PerformanceId),
    /// A performance is at another time or place, or sold on other terms.
    #[stored(since = 6)]
    Amended(PerformanceId),
    /// A performance was called off.
    #[stored(since = 6)]
    CalledOff(PerformanceId),
}

impl Report {
    /// The order that it is about, if it is about one.
    #[must_use]
    pub const fn order(&self) -> Option<OrderId> {
        match self {
            Self::Passed { order, .. } | Self::Disputed { order, .. } => Some(*order),
            Self::Opened(_) | Self::Amended(_) | Self::CalledOff(_) => None,
        }
    }

    /// The number of the venue that it is about.
    #[must_use]
    pub const fn partition(&self) -> u32 {
        match self {
            Self::Passed { order, .. } | Self::Disputed { order, .. } => order.partition(),
            Self::Opened(performance) | Self::Amended(performance) | Self::CalledOff(performance) => {
                performance.partition()
            }
        }
    }
}

/// What the home must do outside of the ledger: at least once, with the order's id as the key.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Task {
    /// Ask the gateway for an order's money, and ask again until it is captured or declined. Ends with
    /// [`SettlePayment`](crate::Command::SettlePayment).
    #[stored(since = 0, fields = 4)]
    Charge {
        /// Which order.
        order: OrderId,
        /// How much.
        total: Money,
        /// How it is paid.
        choice: PaymentChoice,
        /// For the gateway's receipt.
        email: String,
    },
    /// Ask the gateway to pay money back. Ends with [`SettleRefund`](crate::Command::SettleRefund).
    #[stored(since = 0, fields = 5)]
    Refund {
        /// Which order.
        order: OrderId,
        /// Which of its refunds.
        refund: RefundId,
        /// How much.
        amount: Money,
        /// The gateway.
        gateway: String,
        /// The gateway's name for the payment.
        intent: String,
    },
    /// Tell an account's home that the account has an order, or a ticket of one. Ends with [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 0, fields = 2)]
    IndexOrder {
        /// The account.
        account: AccountId,
        /// The order.
        order: OrderId,
    },
    /// Write to an order's buyer, or to who has a ticket of it, if they said in which language, and tell the seller's programs. Ends with
    /// [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 4, fields = 3)]
    Notify {
        /// Which order.
        order: OrderId,
        /// What about.
        notice: Notice,
        /// The log index of the entry that is the cause, which tells two notices of a kind apart.
        index: u64,
    },
    /// Write to everybody who has valid tickets of a performance that was moved. Ends with
    /// [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 4, fields = 3)]
    Announce {
        /// Which performance.
        performance: PerformanceId,
        /// When it was to begin before, in milliseconds since 1970.
        from_ms: u64,
        /// The log index of the entry that moved it.
        index: u64,
    },
    /// Cancel the orders of a performance that was called off, some at a time. Ends by itself when
    /// [`CancelOrders`](crate::Command::CancelOrders) has none left.
    #[stored(since = 0, fields = 1)]
    CancelOrders {
        /// Which performance.
        performance: PerformanceId,
    },
    /// Tell the seller's programs. Ends with [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 6, fields = 3)]
    Report {
        /// What.
        report: Report,
        /// When it happened, in milliseconds since 1970.
        at_ms: u64,
        /// The log index of the entry that is the cause.
        index: u64,
    },
}

impl Task {
    /// The number of the venue that it is about.
    #[must_use]
    pub const fn partition(&self) -> u32 {
        match self {
            Self::Charge { order, .. }
            | Self::Refund { order, .. }
            | Self::IndexOrder { order, .. }
            | Self::Notify { order, .. } => order.partition(),
            Self::CancelOrders { performance } | Self::Announce { performance, .. } => {
                performance.partition()
            }
            Self::Report { report, .. } => report.partition(),
        }
    }
}
