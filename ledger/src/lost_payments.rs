//! Payments and refunds that the gateway has and that a [rollback](crate::rollback) removed from the ledger.
//!
//! Each charge sends its [`Purchase`] to the gateway, and each refund the indices of the order's canceled tickets.
//! Reconciliation reads both back and submits them as [`RecoverPayment`](crate::Command::RecoverPayment) and
//! [`RecoverRefunds`](crate::Command::RecoverRefunds).

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::{PricedSeat, Secret};
use crate::connected_charge::ConnectedCharge;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::money::Money;
use crate::order::{Buyer, Order, Refund, RefundId};
use crate::pricing::Pricing;

/// The data needed to create an order again.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 7)]
pub struct Purchase {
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
    /// The order whose tickets these replace. The payment is then only the difference, and can only be refunded.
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
    /// feature level 9 sent it.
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
    pub purchase: Purchase,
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

impl Order {
    /// Returns the refund that the ledger requested with this number and epoch.
    #[must_use]
    pub fn requested_refund(&self, number: RefundId, epoch: u64) -> Option<&Refund> {
        let refund = self.refunds.get(usize::from(number.0))?;
        (refund.epoch == epoch && refund.status.gateway_state().is_none()).then_some(refund)
    }

    /// Returns whether the order has an entry with this id of the gateway.
    #[must_use]
    pub fn has_gateway_entry(&self, id: &str) -> bool {
        use crate::order::RefundStatus::AtGateway;
        self.refunds.iter().any(|entry| matches!(&entry.status, AtGateway { name, .. } if name == id))
    }

    /// Returns whether none of the order's entries stands for this refund.
    #[must_use]
    pub fn lacks_refund(&self, refund: &GatewayRefund) -> bool {
        !self.has_gateway_entry(&refund.name)
            && refund.key.is_none_or(|(number, epoch)| self.requested_refund(number, epoch).is_none())
    }
}
