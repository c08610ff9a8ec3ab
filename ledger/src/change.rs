//! Change events and outbox tasks. Live views and outbox workers receive an entry's changes after it commits.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::catalog::layout::SeatIndex;
use crate::command::PaymentChoice;
use crate::ids::{AccountId, OrderId, PerformanceId};
use crate::money::currency::Money;
use crate::operations::migration::MigrationState;
use crate::orders::order::{OrderStatus, RefundId};
use crate::payments::connected_charge::ConnectedCharge;
use crate::recovery::lost_payments::LostPurchase;

/// A change made by a log entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// Seats or areas of a performance changed.
    Seats(SeatChange),
    /// A performance's terms or status changed, so views must reload it.
    Performance(PerformanceId),
    /// An order's status, payment or refunds changed, or its erasure was deferred.
    Order {
        /// The changed order.
        order: OrderId,
        /// The order's current status.
        status: OrderStatus,
    },
    /// A task was added to the outbox.
    Task {
        /// The task's number in the outbox.
        number: u64,
        /// The work to perform.
        task: OutboxTask,
        /// Whether the task migrated here with its venue, so that another group's leader may already have
        /// started it.
        is_begun: bool,
    },
    /// A venue's migration state changed. This group may have started or stopped selling it.
    Venue {
        /// The venue's number.
        venue: u32,
        /// The new migration state.
        standing: MigrationState,
    },
    /// The earliest hold expiry changed. The value is in Unix milliseconds, or `u64::MAX` if no hold is open.
    NextExpiry(u64),
}

/// Seats or areas of a performance that changed in one entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeatChange {
    /// The affected performance.
    pub performance: PerformanceId,
    /// The performance's sequence number after the change. Each entry that touches the performance increments
    /// it by one.
    pub seq: u64,
    /// Changed seats with their new status, sorted by seat index.
    pub seats: Vec<(SeatIndex, SeatStatus)>,
    /// Changed areas with their remaining capacity, sorted by area index.
    pub areas: Vec<(u16, u32)>,
}

/// Sales status of a seat.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[repr(u8)]
pub enum SeatStatus {
    /// For sale.
    #[stored(since = 0)]
    Free = 0,
    /// Held for a customer.
    #[stored(since = 0)]
    Held = 1,
    /// Sold.
    #[stored(since = 0)]
    Booked = 2,
    /// Taken off sale.
    #[stored(since = 0)]
    Killed = 3,
}

impl SeatStatus {
    /// Decodes a status from its stored byte.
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

/// A customer notification about an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum OrderNotice {
    /// The order is booked and its tickets are valid.
    #[stored(since = 4)]
    Booked,
    /// The payment arrived but the seats could not be booked, so it is refunded.
    #[stored(since = 4)]
    Unfulfilled,
    /// Tickets were cancelled.
    #[stored(since = 4, fields = 1)]
    Cancelled {
        /// The resulting refund, if any.
        refund: Option<RefundId>,
    },
    /// A refund was issued and the tickets remain valid.
    #[stored(since = 4, fields = 1)]
    Refunded {
        /// The refund within the order.
        refund: RefundId,
    },
    /// The performance was rescheduled.
    #[stored(since = 4, fields = 1)]
    Moved {
        /// Previous start time, in Unix milliseconds.
        from_ms: u64,
    },
    /// The payment was declined after the buyer may have left the checkout page. Requires feature level 6.
    #[stored(since = 6)]
    Declined,
    /// The order awaits a bank transfer. It is sent again as a reminder, after a rescheduling, and after every
    /// [recorded payment](crate::payments::bank_transfer::PaymentEvent). The buyer gets it only while a transfer is
    /// awaited.
    #[stored(since = 12)]
    PaymentDue,
    /// The order no longer awaits a bank transfer, and its seats were released.
    #[stored(since = 12)]
    Expired,
    /// A notification for the recipient of a ticket transfer, not for the buyer. Requires feature level 6.
    #[stored(since = 6, fields = 2)]
    Ticket {
        /// Index of the ticket in the order.
        ticket: u8,
        /// The event being reported.
        what: TicketNotice,
    },
    /// A refund failed and is still owed. The organizer is notified too.
    #[stored(since = 9, fields = 1)]
    RefundFailed {
        /// The failed refund.
        refund: RefundId,
    },
    /// A refund that had failed or waited for a dispute was sent to the gateway, or was paid another way.
    #[stored(since = 9, fields = 1)]
    RefundSent {
        /// The refund within the order.
        refund: RefundId,
    },
    /// A lost dispute canceled the order's tickets.
    #[stored(since = 9)]
    ChargedBack,
    /// A chargeback was reversed, and its tickets are valid again with new codes.
    #[stored(since = 9)]
    Reissued,
    /// The order is booked, and its tickets replace those of an earlier order.
    #[stored(since = 12)]
    Exchanged,
    /// The venue's street address or time zone changed. Requires feature level 9.
    #[stored(since = 9)]
    VenueChanged(VenueChange),
}

/// A notification for the recipient of a ticket that someone else bought.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum TicketNotice {
    /// The ticket was offered to the recipient.
    #[stored(since = 6)]
    Offered,
    /// The recipient accepted the ticket.
    #[stored(since = 6)]
    Accepted,
    /// The ticket was cancelled.
    #[stored(since = 6)]
    Cancelled,
    /// The ticket does not admit while its payment is disputed.
    #[stored(since = 9)]
    Blocked,
    /// The dispute ended, and the ticket admits again. Its code may have changed.
    #[stored(since = 9)]
    ValidAgain,
    /// The performance was rescheduled.
    #[stored(since = 6, fields = 1)]
    Moved {
        /// Previous start time, in Unix milliseconds.
        from_ms: u64,
    },
    /// The venue's street address or time zone changed.
    #[stored(since = 9)]
    VenueChanged(VenueChange),
}

/// A venue update that makes the tickets already issued show the wrong street address or local time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 3)]
pub struct VenueChange {
    /// The venue's version after the update. The notification waits until the sending node has this version.
    pub version: u64,
    /// Whether the street or city changed, or the region, postal code or country was replaced.
    pub street_address: bool,
    /// Whether the time zone changed.
    pub time_zone: bool,
}

impl OrderNotice {
    /// Returns the venue change that the notice reports to a buyer or ticket holder, if any.
    #[must_use]
    pub const fn venue_change(self) -> Option<VenueChange> {
        if let Self::VenueChanged(change) | Self::Ticket { what: TicketNotice::VenueChanged(change), .. } =
            self
        {
            Some(change)
        } else {
            None
        }
    }
}

/// An event that is delivered only to the seller's webhook endpoints. Customers are not notified.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum SellerEvent {
    /// A ticket was transferred to another person.
    #[stored(since = 6, fields = 2)]
    Passed {
        /// The order that contains the ticket.
        order: OrderId,
        /// Index of the ticket in the order.
        ticket: u8,
    },
    /// A payment dispute was opened or closed.
    #[stored(since = 6, fields = 2)]
    Disputed {
        /// The disputed order.
        order: OrderId,
        /// The entry in the order's refunds that records the dispute's state.
        refund: RefundId,
    },
    /// A performance was opened for sale.
    #[stored(since = 6)]
    Opened(PerformanceId),
    /// A performance's time, hall or terms changed.
    #[stored(since = 6)]
    Amended(PerformanceId),
    /// A performance was cancelled.
    #[stored(since = 6)]
    CalledOff(PerformanceId),
}

impl SellerEvent {
    /// Returns the order that the event concerns, if any.
    #[must_use]
    pub const fn order(&self) -> Option<OrderId> {
        match self {
            Self::Passed { order, .. } | Self::Disputed { order, .. } => Some(*order),
            Self::Opened(_) | Self::Amended(_) | Self::CalledOff(_) => None,
        }
    }

    /// Returns the number of the venue that the event concerns.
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

/// An outbox task: a side effect that the leader performs at least once, using the order id as the
/// idempotency key.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum OutboxTask {
    /// Charges an order through the gateway, retrying until the payment is captured or declined. Completed by
    /// [`SettlePayment`](crate::Command::SettlePayment).
    #[stored(since = 0, fields = 4)]
    Charge {
        /// The order to charge.
        order: OrderId,
        /// The amount to charge.
        total: Money,
        /// The gateway and payment method.
        choice: PaymentChoice,
        /// E-mail address for the gateway's receipt.
        email: String,
        /// Data for the gateway to store with the payment. It is part of the task so that a retry sends the same
        /// request. `None` below feature level 9 and after anonymization.
        #[stored(since = 9)]
        #[serde(default)]
        purchase: Option<Box<LostPurchase>>,
    },
    /// Requests a refund from the gateway. Completed by [`SettleRefund`](crate::Command::SettleRefund).
    #[stored(since = 0, fields = 5)]
    Refund {
        /// The order to refund.
        order: OrderId,
        /// The refund within that order.
        refund: RefundId,
        /// The amount to refund.
        amount: Money,
        /// Name of the payment gateway.
        gateway: String,
        /// The gateway's id for the payment.
        intent: String,
        /// See [`Refund::epoch`](crate::orders::order::Refund::epoch).
        #[stored(since = 9)]
        #[serde(default)]
        epoch: u64,
        /// See [`GatewayRefund::void_tickets`](crate::recovery::lost_payments::GatewayRefund::void_tickets).
        #[stored(since = 9)]
        #[serde(default)]
        void_tickets: Option<Vec<u8>>,
        /// See [`GatewayRefund::fees`](crate::recovery::lost_payments::GatewayRefund::fees).
        #[stored(since = 9)]
        #[serde(default)]
        fees: i64,
        /// The account on which the order was charged, or `None` for the operator's.
        #[stored(since = 11)]
        #[serde(default)]
        connected: Option<Box<ConnectedCharge>>,
    },
    /// Adds an order to the index of an account that bought it or holds one of its tickets. That index may be
    /// in another group. Completed by [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 0, fields = 2)]
    IndexOrder {
        /// The account whose index is updated.
        account: AccountId,
        /// The order to add.
        order: OrderId,
    },
    /// Notifies the seller's webhook endpoints and an order's buyer or ticket holder. A person without a
    /// notification language is skipped. Completed by [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 4, fields = 3)]
    Notify {
        /// The order that the notification concerns.
        order: OrderId,
        /// The kind of notification.
        notice: OrderNotice,
        /// Log index of the entry that caused the notification. It distinguishes two notifications of the
        /// same kind. In this and the other tasks, the venue's [rollback](crate::recovery::rollback) epoch is added to
        /// it.
        index: u64,
    },
    /// Notifies all holders of valid tickets that a performance was rescheduled. Completed by
    /// [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 4, fields = 3)]
    Announce {
        /// The rescheduled performance.
        performance: PerformanceId,
        /// Previous start time, in Unix milliseconds.
        from_ms: u64,
        /// Log index of the entry that rescheduled the performance.
        index: u64,
    },
    /// Cancels the orders of a cancelled performance in batches. Completes automatically when
    /// [`CancelOrders`](crate::Command::CancelOrders) has processed all orders.
    #[stored(since = 0, fields = 1)]
    CancelOrders {
        /// The cancelled performance.
        performance: PerformanceId,
    },
    /// Sends an event to the seller's webhook endpoints. Completed by
    /// [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 6, fields = 3)]
    Report {
        /// The event to send.
        report: SellerEvent,
        /// Time of the event, in Unix milliseconds.
        at_ms: u64,
        /// Log index of the entry that caused the event.
        index: u64,
    },
    /// Notifies all holders of a performance's valid tickets that its venue changed. Completed by
    /// [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 9, fields = 3)]
    AnnounceVenueChange {
        /// The affected performance.
        performance: PerformanceId,
        /// The details that changed.
        change: VenueChange,
        /// Log index of the entry that updated the venue.
        index: u64,
    },
    /// Deletes the records of the e-mails that an erased person received about an order. They may be in another group.
    /// Completed by [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 10, fields = 3)]
    ForgetRecipient {
        /// The order from which the person was erased.
        order: OrderId,
        /// The erased e-mail address.
        email: String,
        /// Whether the e-mail address was the buyer's. Only a buyer leaves the performance's waitlist, because a
        /// ticket holder can offer a ticket to any e-mail address and then erase the offer.
        was_buyer: bool,
    },
    /// Notifies the recipients of a canceled performance's payment links. Completed by
    /// [`FinishTasks`](crate::Command::FinishTasks).
    #[stored(since = 23, fields = 1)]
    NotifyReservations {
        /// The canceled performance.
        performance: PerformanceId,
    },
}

impl OutboxTask {
    /// Returns the number of the venue that the task concerns.
    #[must_use]
    pub const fn partition(&self) -> u32 {
        match self {
            Self::Charge { order, .. }
            | Self::Refund { order, .. }
            | Self::IndexOrder { order, .. }
            | Self::ForgetRecipient { order, .. }
            | Self::Notify { order, .. } => order.partition(),
            Self::CancelOrders { performance }
            | Self::NotifyReservations { performance }
            | Self::Announce { performance, .. }
            | Self::AnnounceVenueChange { performance, .. } => performance.partition(),
            Self::Report { report, .. } => report.partition(),
        }
    }
}
