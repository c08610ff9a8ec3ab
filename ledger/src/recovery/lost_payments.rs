//! Payments and refunds that the gateway has and that a [rollback](crate::recovery::rollback) removed from the ledger.
//!
//! Each charge sends its [`LostPurchase`] to the gateway, and each refund the indices of the order's canceled tickets.
//! Reconciliation reads both back and submits them as [`RecoverPayment`](crate::Command::RecoverPayment) and
//! [`RecoverRefunds`](crate::Command::RecoverRefunds).
//!
//! From feature level 15 on, the charges and refunds of a purchase with exchanges also send its [`PurchaseHistory`], from
//! which reconciliation derives [`RecoveryCommand`]s.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::{PricedSeat, Secret};
use crate::exchanges::Replacement;
use crate::ids::{HoldId, OfficeId, OrderId, PerformanceId};
use crate::money::Item;
use crate::money::currency::{Money, PostingAccount};
use crate::orders::order::{Buyer, Order, Refund, RefundId, RefundStatus};
use crate::payments::connected_charge::ConnectedCharge;
use crate::pricing::Pricing;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

pub(crate) const UNSENT_REFUND_MESSAGE: &str = "the refund was lost in a system failure before it was paid";

/// The data needed to create an order again.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 7)]
pub struct LostPurchase {
    /// The performance that the tickets are for.
    pub performance: PerformanceId,
    /// The layout version that the seat indices refer to.
    pub layout_version: u32,
    /// The hold that the order was placed from.
    pub hold: HoldId,
    /// The seats, in the order of their tickets.
    pub seats: Vec<PricedSeat>,
    /// The buyer at the time of purchase.
    pub buyer: Buyer,
    /// Secret that gives a guest access to the order.
    pub secret: Secret,
    /// The seller of record, as shown to the buyer.
    pub seller: String,
    /// The seller's own gateway account, or `None` for the operator's.
    #[stored(since = 11)]
    #[serde(default)]
    pub connected: Option<Box<ConnectedCharge>>,
    /// The order lines, unless they are [plain](Pricing::is_plain).
    #[stored(since = 12)]
    #[serde(default)]
    pub pricing: Option<Box<Pricing>>,
    /// The order whose tickets these replace. The payment is then only the difference.
    #[stored(since = 12)]
    #[serde(default)]
    pub replaces: Option<OrderId>,
}

/// A refund at the gateway that the ledger may lack.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 6)]
pub struct GatewayRefund {
    /// The gateway's id for the refund.
    pub name: String,
    /// The number and epoch in its idempotency key; `None` if the ledger did not request the refund.
    pub key: Option<(RefundId, u64)>,
    /// Amount in minor units.
    pub amount: i64,
    /// Whether the refund failed. A pending refund counts as paid.
    pub has_failed: bool,
    /// Indices of all of the order's tickets that were canceled when the refund was sent; `None` if a group below
    /// feature level 9 sent it. Values from 253 on stand for canceled order fees, add-ons and donations.
    pub void_tickets: Option<Vec<u8>>,
    /// The cancellation fees that the seller had kept for `void_tickets`, in minor units. The buyer is entitled to
    /// the rest of their price, even if another refund never reached the gateway.
    pub fees: i64,
}

/// Arguments of [`Command::RecoverPayment`](crate::Command::RecoverPayment).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 7)]
pub struct PaymentRecovery {
    /// The lost order's id. The recovered order keeps it, and with it the booking number and the ticket codes.
    pub order: OrderId,
    /// The seats and the buyer.
    pub purchase: LostPurchase,
    /// Name of the payment gateway.
    pub gateway: String,
    /// The gateway's id for the payment.
    pub intent: String,
    /// The captured amount.
    pub paid: Money,
    /// All refunds of the payment.
    pub refunds: Vec<GatewayRefund>,
    /// Whether the tickets that were not refunded become valid. Otherwise they are canceled and refunded.
    pub rebooks: bool,
}

/// The exchanges and cancellations of a purchase when a charge or refund was requested. It does not name the buyer.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 1)]
pub struct PurchaseHistory {
    /// The orders, in the sequence in which they were booked.
    pub orders: Vec<OrderHistory>,
}

/// One order of a [`PurchaseHistory`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct OrderHistory {
    /// The order's id.
    pub id: OrderId,
    /// The exchange that created the order; `None` for the first one.
    pub exchange: Option<ExchangeHistory>,
    /// Indices of the tickets that were canceled, but neither exchanged nor charged back. The last order also lists
    /// the purchase's canceled extras, as in [`GatewayRefund::void_tickets`].
    pub void_tickets: Vec<u8>,
    /// The cancellation fees that the seller kept, in minor units, without those of exchanges.
    pub fees: i64,
}

/// The data needed to book an exchange again.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 3)]
pub struct ExchangeHistory {
    /// The new seats. The buyer is empty.
    pub purchase: LostPurchase,
    /// The old tickets and their money.
    pub replacement: Replacement,
    /// The gateway's id for the payment of the difference, if one was captured.
    pub intent: Option<String>,
    /// The [inherited reductions](crate::money::Line::inherited) of each new ticket. Empty if there are none.
    #[stored(since = 16)]
    #[serde(default)]
    pub reductions: Vec<i64>,
}

/// One step in recovering a purchase with exchanges. Money that it grants the buyer is a debt until the lost refund that
/// paid it is booked.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RecoveryCommand {
    /// Books an exchange for the old order's buyer, or refunds its payment. The payment is the difference, which may be
    /// zero, and must list no refunds.
    #[stored(since = 15, fields = 2)]
    Exchange(Box<PaymentRecovery>, Replacement),
    /// Like [`RecoverRefunds`](crate::Command::RecoverRefunds), and cancels tickets in any order of the purchase.
    #[stored(since = 15, fields = 4)]
    Refunds {
        /// The order whose payment was refunded.
        order: OrderId,
        /// The gateway's id for the payment. Ignored if there are no refunds.
        intent: String,
        /// The payment's refunds.
        refunds: Vec<GatewayRefund>,
        /// The history of the latest refund. If the ledger lacks one of its exchanges, the old tickets stay valid.
        history: PurchaseHistory,
    },
    /// Like [`Exchange`](Self::Exchange), with [`ExchangeHistory::reductions`].
    #[stored(since = 16, fields = 3)]
    ReducedExchange(Box<PaymentRecovery>, Replacement, Vec<i64>),
}

/// The histories that an order's charge (`None`) and refunds send. They are stored so that every retry sends the same.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct TaskHistories(pub(crate) Vec<(Option<RefundId>, PurchaseHistory)>);

const FIRST_EXTRA_MARKER: u8 = 253;

/// Returns the value that stands for all of a purchase's lines of this kind in a list of canceled tickets. No ticket has
/// such an index, so earlier releases ignore it.
pub(crate) const fn extra_marker(item: Item) -> Option<u8> {
    match item {
        Item::Ticket | Item::TicketFee | Item::StoredValue => None,
        Item::OrderFee => Some(FIRST_EXTRA_MARKER),
        Item::AddOn => Some(254),
        Item::Donation => Some(255),
    }
}

impl PurchaseHistory {
    /// Adds the tickets that the history of an `earlier` paid refund has as canceled. A rollback between the two refunds
    /// leaves them out of this one.
    #[must_use]
    pub fn with_cancellations_of(mut self, earlier: Self) -> Self {
        for mut old in earlier.orders {
            let Some(order) = self.orders.iter_mut().find(|order| order.id == old.id) else { continue };
            old.void_tickets
                .retain(|index| *index < FIRST_EXTRA_MARKER && !order.void_tickets.contains(index));
            if !old.void_tickets.is_empty() {
                order.void_tickets.extend(old.void_tickets);
                order.fees = order.fees.max(old.fees);
            }
        }
        self
    }

    /// Returns the entry of one order.
    #[must_use]
    pub fn order(&self, id: OrderId) -> Option<&OrderHistory> {
        self.orders.iter().find(|order| order.id == id)
    }
}

impl RecoveryCommand {
    /// Returns the command for an [`ExchangeHistory`]. It needs feature level 16 only to rebook reduced tickets.
    #[must_use]
    pub fn for_exchange(payment: PaymentRecovery, replacement: Replacement, reductions: Vec<i64>) -> Self {
        if reductions.is_empty() || !payment.rebooks {
            Self::Exchange(Box::new(payment), replacement)
        } else {
            Self::ReducedExchange(Box::new(payment), replacement, reductions)
        }
    }

    pub(crate) fn venue(&self) -> u32 {
        match self {
            Self::Exchange(lost, ..) | Self::ReducedExchange(lost, ..) => lost.order.partition(),
            Self::Refunds { order, .. } => order.partition(),
        }
    }
}

impl Reader<'_> {
    /// Returns the history that a pending refund, or with `None` the order's charge, sends to the gateway. Only a purchase
    /// with exchanges has one.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn task_history(
        &self,
        order: OrderId,
        refund: Option<RefundId>,
    ) -> Result<Option<PurchaseHistory>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(None) };
        let row: TaskHistories =
            rows.one(OfficeId::for_venue(order.partition()).0, order.0)?.unwrap_or_default();
        Ok(row.0.into_iter().find(|(known, _history)| *known == refund).map(|(_refund, history)| history))
    }
}

impl Order {
    /// Returns [`OrderHistory::fees`] plus the remainders of chargebacks, given all orders of the purchase.
    pub(crate) fn cancellation_fees(&self, orders: &[Self]) -> i64 {
        let exchanges = orders
            .iter()
            .filter_map(Self::completed_replacement)
            .filter(|replacement| replacement.order == self.id);
        -self.balance(PostingAccount::Fees) - exchanges.map(|replacement| replacement.fee).sum::<i64>()
    }

    /// Returns the refund that the ledger requested with this number and epoch.
    #[must_use]
    pub fn requested_refund(&self, number: RefundId, epoch: u64) -> Option<&Refund> {
        let refund = self.refunds.get(usize::from(number.0))?;
        (refund.epoch == epoch && refund.status.gateway_state().is_none()).then_some(refund)
    }

    /// Returns whether the ledger may have paid a refund that it granted after the rollback that lost `exchange`. The lost
    /// refunds of that exchange's payment can no longer replace it. `is_outbox_waiting` is whether queued refunds are unsent.
    #[must_use]
    pub fn has_refunded_since(&self, exchange: OrderId, is_outbox_waiting: bool) -> bool {
        self.refunds.iter().any(|refund| {
            let may_be_paid = matches!(refund.status, RefundStatus::Settled | RefundStatus::PaidOtherwise)
                || refund.is_unconfirmed()
                || (refund.task.is_some() && !is_outbox_waiting);
            may_be_paid && refund.epoch > 0 && refund.epoch.max(refund.requested_at_ms) >= exchange.millis()
        })
    }

    /// Returns the gateway's ids of the lost refunds that a recovery booked as paid, including those that failed later.
    #[must_use]
    pub fn recovered_refund_ids(&self) -> Vec<&str> {
        let mut ids = Vec::new();
        for refund in self.refunds.iter().filter(|refund| refund.epoch == Refund::RECOVERED_EPOCH) {
            if let RefundStatus::AtGateway { name, .. } = &refund.status {
                ids.push(name.as_str());
            }
        }
        ids
    }

    /// Returns whether the order has an entry with this id of the gateway.
    #[must_use]
    pub fn has_gateway_entry(&self, id: &str) -> bool {
        use crate::orders::order::RefundStatus::AtGateway;
        self.refunds.iter().any(|entry| matches!(&entry.status, AtGateway { name, .. } if name == id))
    }

    /// Returns whether none of the order's entries stands for this refund.
    #[must_use]
    pub fn lacks_refund(&self, refund: &GatewayRefund) -> bool {
        !self.has_gateway_entry(&refund.name)
            && refund.key.is_none_or(|(number, epoch)| self.requested_refund(number, epoch).is_none())
    }
}
