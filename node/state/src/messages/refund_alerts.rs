//! Refunds that need the organizer's attention.

use marquee_ledger::Order;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::orders::eligibility::DisputeState;
use marquee_ledger::orders::order::{GatewayRefundState, RefundId, RefundStatus};
use marquee_schema::Stored;
use serde::Deserialize;

/// A problem with a refund that only the organizer can resolve.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum RefundAlert {
    /// This refund failed at the gateway and is still owed.
    #[stored(since = 9)]
    Failed(RefundId),
    /// After a refund in the gateway's dashboard, the buyer has the whole payment back and still has valid
    /// tickets.
    #[stored(since = 9)]
    TicketsStillValid,
}

impl RefundAlert {
    /// Returns the alert that accompanies a notice to the buyer, if the order currently needs one.
    #[must_use]
    pub fn from_notice(order: &Order, notice: OrderNotice) -> Option<Self> {
        let alert = if let OrderNotice::RefundFailed { refund } = notice {
            Self::Failed(refund)
        } else if let OrderNotice::Refunded { refund } = notice
            && order.refunds.get(usize::from(refund.0))?.status.gateway_state()
                == Some(GatewayRefundState::Refunded)
        {
            Self::TicketsStillValid
        } else {
            return None;
        };
        alert.applies_to(order).then_some(alert)
    }

    /// Returns whether the order still has the problem.
    #[must_use]
    pub fn applies_to(self, order: &Order) -> bool {
        match self {
            Self::Failed(id) => order
                .refunds
                .get(usize::from(id.0))
                .is_some_and(|refund| matches!(refund.status, RefundStatus::Unpaid { .. })),
            Self::TicketsStillValid => {
                order.net_revenue() <= 0
                    && order.dispute_state() != DisputeState::Lost
                    && order.valid_tickets().next().is_some()
            }
        }
    }
}
