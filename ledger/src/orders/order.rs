//! Orders with their tickets, payment, refunds and accounting postings.
//!
//! Orders, payments, tickets and refunds have separate statuses. A cancelled ticket does not imply a refund,
//! and a refund does not imply that a seat was released.

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use crate::box_office::till::COUNTER_GATEWAY;
use crate::catalog::terms::RefundPolicy;
use crate::checkout::input::OrderDetails;
use crate::command::{PaymentChoice, PricedSeat, Secret};
use crate::holds::hold::CustomerKey;
use crate::ids::{AccountId, EventId, HoldId, OrderId, PerformanceId};
use crate::imports::{IMPORT_GATEWAY, UNDONE_GATEWAY};
use crate::levels;
use crate::money::currency::{Currency, PostingAccount};
use crate::orders::eligibility::DisputeState;
use crate::orders::history::{Actor, AuditRemark};
use crate::orders::purchase::PurchasePart;
use crate::packages::SEAT_MOVE_GATEWAY;
use crate::pricing::Pricing;
use crate::recovery::rollback::sequence_start;

/// The [gateway](PaymentChoice::gateway) of an online order that is paid by bank transfer.
pub const BANK_TRANSFER_GATEWAY: &str = "bank_transfer";

/// Maximum number of refunds per order, beyond which manual refunds and retries are rejected.
pub(crate) const REFUNDS_MAX: usize = 1_000;

/// A buyer or ticket holder.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Buyer {
    /// The person's account, or `None` for a guest.
    pub account: Option<AccountId>,
    /// E-mail address for ticket delivery. Empty after anonymization.
    pub email: String,
    /// Name printed on the ticket. May be empty.
    pub name: String,
    /// Language for notifications, as a BCP 47 tag. If it is empty, the person gets no notifications.
    /// Requires feature level 4.
    #[stored(since = 4)]
    #[serde(default)]
    pub language: String,
}

/// A purchase of tickets for one performance.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 21)]
pub struct Order {
    /// Unique id of the order.
    pub id: OrderId,
    /// The performance that the tickets are for.
    pub performance: PerformanceId,
    /// The performance's event, copied here for listings.
    pub event: EventId,
    /// The hold that the order was placed from.
    pub hold: HoldId,
    /// The buyer's account and contact details.
    pub buyer: Buyer,
    /// Secret that gives a guest access to the order.
    pub secret: Secret,
    /// Time the order was placed, in Unix milliseconds.
    pub placed_at_ms: u64,
    /// Current status of the order.
    pub status: OrderStatus,
    /// The gateway and payment method.
    #[stored(level = level_of_payment)]
    pub choice: PaymentChoice,
    /// Current status of the payment.
    pub payment: PaymentStatus,
    /// The gateway's id for the payment, once known.
    pub intent: Option<String>,
    /// Currency of all amounts in the order.
    pub currency: Currency,
    /// The price when the order was placed, in minor units: the tickets plus the [extras](Self::extras).
    pub total: i64,
    /// The order's tickets. The ticket at index `i` has the id `id.ticket(i)`.
    pub tickets: Vec<Ticket>,
    /// The refund policy in effect at the time of purchase.
    pub refund_policy: RefundPolicy,
    /// The buyer's cancellation deadline, in Unix milliseconds. It moves later if the performance is
    /// postponed.
    pub cancel_until_ms: u64,
    /// The order's refunds. The refund at index `i` has the id `i`.
    pub refunds: Vec<Refund>,
    /// Double-entry postings for all money movements. Each posting sums to zero. From feature level 15 on, they are a
    /// view of the order's [transactions](crate::money).
    pub postings: Vec<Posting>,
    /// The customer identities whose per-customer ticket limit this order counts toward. Empty if there was
    /// no limit, and once an erasure has removed them.
    pub customers: Vec<CustomerKey>,
    /// Number of the pending outbox task that charges the order.
    pub charge_task: Option<u64>,
    /// Log index of the entry that last changed the order. The journal's hash at that index proves that the
    /// change was recorded.
    pub changed_at_index: u64,
    /// Deadline for a full refund after the performance was rescheduled, or 0 if it was not. Queries compute
    /// it from the performance's terms. The stored value is 0, unless an exchange has inherited the deadline.
    #[stored(since = 2)]
    #[serde(default)]
    pub whole_until_ms: u64,
    /// The order lines. `None` below feature level 12, where tax is not recorded.
    #[stored(since = 12)]
    #[serde(default)]
    pub pricing: Option<Box<Pricing>>,
    /// The buyer's answers and billing address, if any.
    #[stored(since = 12)]
    #[serde(default)]
    pub details: Option<Box<OrderDetails>>,
    /// The order's part of a purchase with several orders or payments.
    #[stored(since = 12)]
    #[serde(default)]
    pub purchase: Option<Box<PurchasePart>>,
}

/// Returns the feature level that a payment method requires. An order paid at a till requires the level that
/// introduced box offices, although it uses no field added at that level. The same goes for an imported order.
fn level_of_payment(choice: &PaymentChoice) -> Level {
    if choice.gateway == COUNTER_GATEWAY {
        levels::OFFICES
    } else if [IMPORT_GATEWAY, UNDONE_GATEWAY].contains(&choice.gateway.as_str()) {
        levels::IMPORTED_ORDERS
    } else if choice.gateway == SEAT_MOVE_GATEWAY {
        levels::SUBSCRIBER_MOVES
    } else {
        Level::FIRST
    }
}

/// Lifecycle status of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum OrderStatus {
    /// The seats are held and the payment is pending.
    #[stored(since = 0)]
    AwaitingPayment,
    /// The hold expired while the payment was pending. A late payment books the same seats or is refunded.
    #[stored(since = 0)]
    #[serde(rename = "Lapsed")]
    Expired,
    /// Paid; the tickets are valid.
    #[stored(since = 0)]
    Booked,
    /// The payment was declined. The buyer can place a new order for the same hold until it expires.
    #[stored(since = 0)]
    Declined,
    /// The payment arrived but the seats could not be booked, so it is refunded.
    #[stored(since = 0)]
    Unfulfilled,
    /// Every ticket was cancelled.
    #[stored(since = 0)]
    Cancelled,
}

/// Status of an order's payment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PaymentStatus {
    /// No payment is needed: the total is zero, or exchanged tickets pay for it.
    #[stored(since = 0)]
    Free,
    /// The gateway has not reported a final result.
    #[stored(since = 0)]
    Pending,
    /// The customer must complete an extra step, such as authentication.
    #[stored(since = 0, fields = 1)]
    ActionRequired {
        /// URL at which the customer completes the step.
        url: String,
    },
    /// The payment succeeded.
    #[stored(since = 0, fields = 1)]
    Captured {
        /// Time of capture, in Unix milliseconds.
        at_ms: u64,
    },
    /// The payment failed.
    #[stored(since = 0, fields = 2)]
    Declined {
        /// Stable, machine-readable decline code.
        code: String,
        /// Explanation for the customer.
        message: String,
    },
    /// The order was sold on invoice, and its full payment has not been recorded. The tickets are valid.
    #[stored(since = 9)]
    Invoiced,
}

/// A ticket for one admission.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Ticket {
    /// The seat or area, with its price.
    pub place: PricedSeat,
    /// Current status of the ticket.
    pub status: TicketStatus,
    /// Version of the ticket's code. It increments when a transfer is offered, accepted or cancelled, and
    /// when the buyer changes. A code with any other serial is invalid.
    pub serial: u32,
    /// Recipient of a pending transfer. Nobody has a valid code until the transfer is accepted or cancelled.
    pub offered: Option<Buyer>,
    /// The completed transfer, if the current holder is not the buyer.
    #[serde(default)]
    #[serde(rename = "gift")]
    pub transferred: Option<TicketTransfer>,
    /// Records that the buyer will attend although the performance was rescheduled. Holds the time of that
    /// rescheduling (its `bought_before_ms`), or 0 if the buyer has not confirmed. Requires feature level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub comes_ms: u64,
    /// Whether a lost dispute canceled the ticket. It may be reissued if the dispute is won after all. A win that
    /// refunds the ticket clears this, even while another chargeback stands.
    #[stored(since = 9)]
    #[serde(default)]
    pub is_charged_back: bool,
    /// Whether the ticket was valid until its performance was canceled. Its holder still receives the
    /// organizer's announcements.
    #[stored(since = 9)]
    #[serde(default)]
    pub cancelled_with_performance: bool,
    /// Number of serials that were skipped after [rollbacks](crate::recovery::rollback), because lost codes may have
    /// them.
    #[stored(since = 9)]
    #[serde(default)]
    pub skipped_serials: u32,
}

impl Ticket {
    /// Creates a ticket that the buyer holds.
    #[must_use]
    pub const fn new(place: PricedSeat, status: TicketStatus) -> Self {
        Self {
            place,
            status,
            serial: 0,
            offered: None,
            transferred: None,
            comes_ms: 0,
            is_charged_back: false,
            cancelled_with_performance: false,
            skipped_serials: 0,
        }
    }

    /// Returns how often the ticket's code has changed.
    #[must_use]
    pub const fn code_changes(&self) -> u32 {
        self.serial.saturating_sub(self.skipped_serials)
    }

    /// Gives the ticket a code that it never had, not even in lost history. `epoch` is the venue's rollback epoch.
    pub(crate) fn replace_code(&mut self, epoch: u64) {
        let skipped = sequence_start(epoch).saturating_sub(self.serial);
        self.skipped_serials += skipped;
        self.serial += skipped + 1;
    }
}

/// A completed ticket transfer.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct TicketTransfer {
    /// The current ticket holder.
    pub holder: Buyer,
    /// Secret that gives a guest holder access to the ticket.
    pub secret: Secret,
    /// The sender's account and name, without the e-mail address.
    pub from: Buyer,
}

/// Status of a ticket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum TicketStatus {
    /// Not paid yet.
    #[stored(since = 0)]
    Pending,
    /// Valid for admission.
    #[stored(since = 0)]
    Valid,
    /// Cancelled, or part of an order that was never fulfilled.
    #[stored(since = 0)]
    Cancelled,
}

/// A refund's number within its order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 0)]
pub struct RefundId(pub u16);

/// A refund, or a dispute recorded by the gateway.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Refund {
    /// Amount in minor units.
    pub amount: i64,
    /// Free-text reason for the refund.
    pub reason: String,
    /// Time the refund was requested, in Unix milliseconds.
    pub requested_at_ms: u64,
    /// Current status of the refund.
    pub status: RefundStatus,
    /// Number of the pending outbox task that requests the refund.
    pub task: Option<u64>,
    /// The account that issued the refund, if it was a user other than the buyer.
    #[stored(since = 2)]
    #[serde(default)]
    pub by: Option<AccountId>,
    /// The actor who caused the entry. `None` below feature level 9.
    #[stored(since = 9)]
    #[serde(default)]
    pub actor: Option<Actor>,
    /// Epoch of the venue's latest [rollback](crate::recovery::rollback) when the entry was added, or 0 if it had none.
    /// A lost refund can have had the same [`RefundId`], but not the same epoch.
    #[stored(since = 9)]
    #[serde(default)]
    pub epoch: u64,
}

/// Status of a refund.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RefundStatus {
    /// The refund has not been sent to the gateway yet, or the gateway has not reported a result.
    #[stored(since = 0)]
    Requested,
    /// The buyer has been refunded.
    #[stored(since = 0)]
    Settled,
    /// The gateway rejected the refund below feature level 9, which did not keep it as owed. See
    /// [`Unpaid`](Self::Unpaid).
    #[stored(since = 0, fields = 1)]
    Failed {
        /// The gateway's error message.
        message: String,
    },
    /// A refund issued directly at the gateway, or a dispute that the buyer raised with their bank. Requires
    /// feature level 5.
    #[stored(since = 5, fields = 2)]
    AtGateway {
        /// The gateway's id for the refund or dispute.
        name: String,
        /// Current state of the refund or dispute.
        act: GatewayRefundState,
    },
    /// The refund is owed, and waits for the bank's decision on a dispute.
    #[stored(since = 9)]
    Held,
    /// The refund failed at the gateway and is still owed.
    #[stored(since = 9, fields = 1)]
    Unpaid {
        /// The gateway's error message.
        message: String,
    },
    /// The refund failed, and a later entry replaces it.
    #[stored(since = 9)]
    Retried,
    /// The refund was not sent, because a chargeback or a refund at the gateway returned the money. If a part is
    /// still owed, that part is a later entry.
    #[stored(since = 9)]
    Dropped,
    /// The buyer was paid without the gateway or a till.
    #[stored(since = 9)]
    PaidOtherwise,
    /// The refund will never be paid.
    #[stored(since = 9)]
    WrittenOff,
}

impl RefundStatus {
    /// Returns whether the buyer has received the money.
    #[must_use]
    pub const fn is_refunded(&self) -> bool {
        match self {
            Self::Settled | Self::PaidOtherwise => true,
            Self::AtGateway { act, .. } => {
                matches!(act, GatewayRefundState::Refunded | GatewayRefundState::DisputeLost)
            }
            Self::Requested
            | Self::Failed { .. }
            | Self::Held
            | Self::Unpaid { .. }
            | Self::Retried
            | Self::Dropped
            | Self::WrittenOff => false,
        }
    }

    /// Returns whether the amount is posted as owed to the buyer.
    #[must_use]
    pub const fn is_owed(&self) -> bool {
        matches!(self, Self::Requested) || self.is_unsent()
    }

    /// Returns whether the refund of an online payment is owed, but the gateway is not working on it.
    #[must_use]
    pub(crate) const fn is_unsent(&self) -> bool {
        matches!(self, Self::Held | Self::Unpaid { .. })
    }

    /// Returns the state of a refund or dispute that originated at the gateway, or `None` for any other refund.
    #[must_use]
    pub const fn gateway_state(&self) -> Option<GatewayRefundState> {
        if let Self::AtGateway { act, .. } = self { Some(*act) } else { None }
    }

    /// Returns whether this is an open dispute or one that the seller lost.
    #[must_use]
    pub const fn is_dispute(&self) -> bool {
        matches!(
            self,
            Self::AtGateway { act: GatewayRefundState::Disputed | GatewayRefundState::DisputeLost, .. }
        )
    }
}

/// State of a refund or dispute that originated at the gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum GatewayRefundState {
    /// The refund succeeded.
    #[stored(since = 5)]
    Refunded,
    /// The refund was issued, but the buyer's bank returned the money.
    #[stored(since = 5)]
    RefundFailed,
    /// The buyer disputes the payment. The tickets are blocked while the dispute is open.
    #[stored(since = 5)]
    Disputed,
    /// The bank decided the dispute in the seller's favor.
    #[stored(since = 5)]
    DisputeWon,
    /// The bank charged the payment back. From feature level 9 on, the tickets are canceled.
    #[stored(since = 5)]
    DisputeLost,
}

/// A double-entry posting, or an audit remark that moves no money.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Posting {
    /// Time of the posting, in Unix milliseconds.
    pub at_ms: u64,
    /// Change to each account, in minor units. The lines sum to zero.
    pub lines: Vec<(PostingAccount, i64)>,
    /// Audit remark for an action that moved no money. If it is set, `lines` is empty. Requires feature level
    /// 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub remark: Option<AuditRemark>,
}

impl Order {
    /// Returns whether the order was paid at a box office, so that only a till can refund it.
    #[must_use]
    pub fn is_paid_at_counter(&self) -> bool {
        self.choice.gateway == COUNTER_GATEWAY
    }

    /// Returns whether a dispute blocks the tickets; see [`dispute_state`](Self::dispute_state).
    #[must_use]
    pub fn is_blocked(&self) -> bool {
        self.dispute_state() != DisputeState::Undisputed
    }

    /// Returns whether a lost dispute resulted in a chargeback of any payment of the purchase.
    #[must_use]
    pub fn is_charged_back(&self) -> bool {
        self.has_gateway_state(GatewayRefundState::DisputeLost)
            || self.purchase.as_ref().is_some_and(|part| part.has_lost_dispute)
    }

    /// Returns whether the order's own payment has a refund or dispute in this state.
    pub(crate) fn has_gateway_state(&self, state: GatewayRefundState) -> bool {
        self.refunds.iter().any(|refund| refund.status.gateway_state() == Some(state))
    }

    /// Returns whether two records describe the same purchase.
    #[must_use]
    pub fn is_same_purchase(&self, other: &Self) -> bool {
        self.secret == other.secret || self.original_secret() == other.original_secret()
    }

    /// Returns whether this order claims or has consumed its hold. A declined or expired order gives up that
    /// claim.
    #[must_use]
    pub const fn claims_hold(&self) -> bool {
        match self.status {
            OrderStatus::AwaitingPayment
            | OrderStatus::Booked
            | OrderStatus::Cancelled
            | OrderStatus::Unfulfilled => true,
            OrderStatus::Declined | OrderStatus::Expired => false,
        }
    }

    /// Returns the ticket's current holder: the last recipient who accepted it, or else the buyer. A pending
    /// transfer does not change the holder.
    #[must_use]
    pub fn holder<'t>(&'t self, ticket: &'t Ticket) -> &'t Buyer {
        ticket.transferred.as_ref().map_or(&self.buyer, |transferred| &transferred.holder)
    }

    /// Returns the tickets that `account` holds, with their indices: those it bought and has not transferred,
    /// and those it received. A ticket with a pending transfer still belongs to the sender.
    pub fn tickets_held_by(&self, account: AccountId) -> impl Iterator<Item = (usize, &Ticket)> {
        let tickets = self.tickets.iter().enumerate();
        tickets.filter(move |(_index, ticket)| self.holder(ticket).account == Some(account))
    }

    /// Returns the capture posting, which is the first one that moves money. In a restored order, remarks may
    /// precede it.
    #[must_use]
    pub fn capture_posting(&self) -> Option<&Posting> {
        self.postings.iter().find(|posting| posting.remark.is_none())
    }

    /// Appends a posting, omitting lines of zero.
    pub(crate) fn add_posting(&mut self, at_ms: u64, lines: &[(PostingAccount, i64)]) {
        debug_assert_eq!(lines.iter().map(|line| line.1).sum::<i64>(), 0);
        let lines: Vec<_> = lines.iter().copied().filter(|line| line.1 != 0).collect();
        if !lines.is_empty() {
            self.postings.push(Posting { at_ms, lines, remark: None });
        }
    }

    /// Returns the index of the refund or dispute that has this id at the gateway.
    pub(crate) fn gateway_entry(&self, id: &str) -> Option<usize> {
        self.refunds
            .iter()
            .position(|refund| matches!(&refund.status, RefundStatus::AtGateway { name, .. } if name == id))
    }

    /// Returns the balance of `account` over all postings, in minor units.
    #[must_use]
    pub fn balance(&self, account: PostingAccount) -> i64 {
        self.postings
            .iter()
            .flat_map(|posting| &posting.lines)
            .filter(|line| line.0 == account)
            .map(|line| line.1)
            .sum()
    }

    /// Returns the buyer's refund share at `now_ms`, in basis points. The order needs its
    /// [current deadlines](Self::with_current_deadlines).
    #[must_use]
    pub(crate) const fn refund_share_at(&self, now_ms: u64) -> u16 {
        if now_ms < self.whole_until_ms { 10_000 } else { self.refund_policy.share_basis_points }
    }

    /// Returns the part of `price` that the refund policy grants at `now_ms`.
    /// [`PurchaseView`](crate::money::PurchaseView) returns the amount that is paid.
    #[must_use]
    pub fn refund_for_price(&self, price: i64, now_ms: u64) -> i64 {
        RefundPolicy { share_basis_points: self.refund_share_at(now_ms), ..self.refund_policy }
            .refunded_amount(price)
    }

    /// Returns the valid tickets with their indices.
    pub fn valid_tickets(&self) -> impl Iterator<Item = (usize, &Ticket)> {
        self.tickets.iter().enumerate().filter(|(_index, ticket)| ticket.status == TicketStatus::Valid)
    }

    /// Returns the indices of the valid tickets.
    #[must_use]
    pub fn valid_ticket_indices(&self) -> Vec<usize> {
        self.valid_tickets().map(|(index, _ticket)| index).collect()
    }

    /// Returns whether the order occupies its seats, so that its tickets count toward the ticket limit.
    #[must_use]
    pub const fn occupies_seats(&self) -> bool {
        match self.status {
            OrderStatus::AwaitingPayment | OrderStatus::Booked => true,
            OrderStatus::Expired
            | OrderStatus::Declined
            | OrderStatus::Unfulfilled
            | OrderStatus::Cancelled => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::SeatOrArea;
    use crate::store::record;

    /// The old ticket encoding, from when transfers needed no acceptance.
    #[derive(serde::Serialize)]
    struct LegacyTicket {
        place: PricedSeat,
        status: TicketStatus,
        serial: u32,
        holder: Option<Buyer>,
    }

    #[test]
    fn legacy_transferred_ticket_decodes_as_a_pending_offer() {
        let place = PricedSeat { place: SeatOrArea::Area(0), category: 0, concession: 0, price: 100 };
        let bob = Buyer {
            account: None,
            email: "bob@example.org".to_owned(),
            name: "Bob".to_owned(),
            language: String::new(),
        };
        let kept = LegacyTicket { place, status: TicketStatus::Valid, serial: 1, holder: Some(bob.clone()) };
        let read: Ticket = record::decode(&record::encode(&kept)).unwrap();
        let offered = Ticket { serial: 1, offered: Some(bob), ..Ticket::new(place, TicketStatus::Valid) };
        assert_eq!(read, offered);
    }
}
