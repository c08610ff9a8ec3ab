//! Debts and legacy faults, as the operator's payment routes list them.

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::OrderId;
use marquee_ledger::payments::debts::{DebtKind, LegacyFault};
use marquee_services::payments::queries::debts::{OpenChargeback, OpenDebt};
use marquee_services::payments::reconciliation::LegacyFinding;
use marquee_views::references::MoneyBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A refund that is owed and that is not being paid automatically.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UnpaidRefundBody {
    /// The order that owes the refund.
    #[schema(value_type = String)]
    pub order_id: OrderId,
    /// The `id` of the entry in the order's `refunds`.
    pub refund_id: u16,
    /// `failed` at the gateway, `held` until a dispute is decided, or `manual` if the order was not paid online.
    #[schema(example = "failed")]
    pub kind: String,
    /// The amount that is owed.
    pub amount: MoneyBody,
    /// Time at which the refund was requested.
    pub since: String,
    /// The gateway's error message; null unless the refund failed.
    pub failure: Option<String>,
}

/// The amounts that a lost dispute left for the seller to decide about.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenChargebackBody {
    /// The order that has the balance.
    #[schema(value_type = String)]
    pub order_id: OrderId,
    /// The part of the chargeback that no canceled ticket covers.
    pub unpaid: MoneyBody,
    /// The part of the canceled tickets' price that the bank did not return.
    pub remainder: MoneyBody,
}

impl From<OpenChargeback> for OpenChargebackBody {
    fn from(open: OpenChargeback) -> Self {
        let [unpaid, remainder] =
            [open.unpaid, open.remainder].map(|money| MoneyBody::new(money.amount, money.currency));
        Self { order_id: open.order, unpaid, remainder }
    }
}

/// A fault that release `902931d` or an earlier one left in an order.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LegacyFaultBody {
    /// The affected order.
    #[schema(value_type = String)]
    pub order_id: OrderId,
    /// `failed_refund`, `chargeback_keeps_seats`, `refunded_and_charged_back`, `counter_cancellation` or
    /// `used_tickets_canceled`.
    #[schema(example = "failed_refund")]
    pub fault: String,
    /// Whether this request corrected the ledger.
    pub repaired: bool,
    /// Whether the order still needs a correction or a payment.
    pub needs_action: bool,
    /// The operator's next step, in English.
    pub advice: String,
}

impl From<OpenDebt> for UnpaidRefundBody {
    fn from(debt: OpenDebt) -> Self {
        let kind = match debt.kind {
            DebtKind::Failed => "failed",
            DebtKind::Held => "held",
            DebtKind::Manual => "manual",
        };
        Self {
            order_id: debt.order,
            refund_id: debt.refund.0,
            kind: kind.to_owned(),
            amount: MoneyBody::new(debt.amount.amount, debt.amount.currency),
            since: format_timestamp(debt.since_ms),
            failure: debt.failure,
        }
    }
}

impl From<LegacyFinding> for LegacyFaultBody {
    fn from(LegacyFinding { order, fault, is_repaired }: LegacyFinding) -> Self {
        let (name, advice) = match fault {
            LegacyFault::FailedRefundNotOwed => (
                "failed_refund",
                "Find the refund with `payments list --order`, then retry it, mark it as paid or write it off.",
            ),
            LegacyFault::ChargebackKeepsSeats => (
                "chargeback_keeps_seats",
                if is_repaired {
                    "None. The tickets now follow the bank's decision."
                } else {
                    "Reconcile without --plan. If the order is still listed, cancel its tickets."
                },
            ),
            LegacyFault::RefundedAndChargedBack => (
                "refunded_and_charged_back",
                if is_repaired {
                    "Check the order. If the buyer was repaid twice, ask them or their bank for the excess."
                } else {
                    "Reconcile without --plan to book the whole chargeback. The buyer may have been repaid twice."
                },
            ),
            LegacyFault::CounterCancellationNotRefunded => (
                "counter_cancellation",
                "The buyer canceled online and got no money. Refund the order, and pay it at a till or by transfer.",
            ),
            LegacyFault::UsedTicketsCancelled => (
                "used_tickets_canceled",
                "Check who canceled the tickets after entry, and compare the till's receipts with its cash.",
            ),
        };
        Self {
            order_id: order,
            fault: name.to_owned(),
            repaired: is_repaired,
            // No command removes the record of a used ticket.
            needs_action: !is_repaired && fault != LegacyFault::UsedTicketsCancelled,
            advice: advice.to_owned(),
        }
    }
}
