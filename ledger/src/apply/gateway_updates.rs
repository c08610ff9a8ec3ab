//! Refunds and disputes that originate at the payment gateway. Each is stored as an entry in the order's
//! refunds.
//!
//! The node fetches the current state from the gateway before it submits the command, but two updates can
//! still arrive out of order. Every combination of stored and reported state is therefore handled.
//! Combinations not listed here are ignored, so a final state never changes:
//!
//! | stored | reported | effect |
//! |---|---|---|
//! | none | refunded | the amount leaves the gateway balance |
//! | refunded | refund failed | the amount returns to the gateway balance |
//! | none | refund failed | the failure is recorded; no money moves |
//! | none | disputed | the tickets are blocked |
//! | none, disputed | won | the tickets are unblocked |
//! | none, disputed | lost | the amount leaves the gateway balance; the tickets stay blocked |

use super::{CommandResult, LedgerEntry};
use crate::change::{OrderNotice, SellerEvent};
use crate::command::Outcome;
use crate::ids::OrderId;
use crate::money::PostingAccount;
use crate::order::{GatewayRefundState, PaymentStatus, Refund, RefundId, RefundStatus};
use crate::refusal::Refusal;

/// Maximum number of gateway refunds and disputes per order. More would indicate a gateway fault.
const ENTRIES_MAX: usize = 100;

/// A refund or dispute as reported by the gateway.
#[derive(Clone, Copy)]
pub(super) struct GatewayUpdate<'t> {
    /// The gateway's id for the payment. It must match the payment id stored in the order, because a diverged
    /// replica may have used the same order id for a different purchase.
    pub(super) intent: &'t str,
    /// The gateway's id for the refund or dispute.
    pub(super) name: &'t str,
    /// Amount in minor units.
    pub(super) amount: i64,
    pub(super) act: GatewayRefundState,
}

impl LedgerEntry<'_> {
    pub(super) fn record_gateway_update(&mut self, id: OrderId, told: GatewayUpdate<'_>) -> CommandResult {
        use GatewayRefundState::{DisputeLost, DisputeWon, Disputed, RefundFailed, Refunded};
        let mut order = self.load_order(id)?;
        let is_paid = matches!(order.payment, PaymentStatus::Captured { .. });
        if !is_paid || order.intent.as_deref() != Some(told.intent) || told.amount <= 0 {
            return Err(Refusal::AmountMismatch.into());
        }
        let entries = order.refunds.iter().enumerate().filter_map(|(place, refund)| match &refund.status {
            RefundStatus::AtGateway { name, act } => Some((place, name, *act)),
            RefundStatus::Requested | RefundStatus::Settled | RefundStatus::Failed { .. } => None,
        });
        let entries: Vec<_> = entries.collect();
        let known = entries.iter().find(|(_place, name, _act)| *name == told.name);
        let known = known.map(|(place, _name, act)| (*place, *act));
        if known.is_none() && entries.len() >= ENTRIES_MAX {
            return Err(Refusal::Invalid(format!("an order has at most {ENTRIES_MAX} such entries")).into());
        }
        // All checks passed; no rejection past this point. Cap the amount at the order's balance: banks add
        // fees and exchange rate differences, which do not belong to the order.
        let there = order.balance(PostingAccount::Gateway).max(0);
        let (amount, moved) = match (known.map(|(_place, act)| act), told.act) {
            (None, Refunded) | (None | Some(Disputed), DisputeLost) => {
                let amount = told.amount.min(there);
                (amount, -amount)
            }
            (Some(Refunded), RefundFailed) => {
                let back = known.map_or(0, |(place, _act)| order.refunds[place].amount);
                (back, back)
            }
            (None, RefundFailed | Disputed | DisputeWon) | (Some(Disputed), DisputeWon) => (told.amount, 0),
            (Some(Refunded | RefundFailed | Disputed | DisputeWon | DisputeLost), _) => {
                return Ok(Outcome::Done);
            }
        };
        self.add_posting(&mut order, &[(PostingAccount::Gateway, moved), (PostingAccount::Goodwill, -moved)]);
        let status = RefundStatus::AtGateway { name: told.name.to_owned(), act: told.act };
        let place = match known {
            Some((place, _act)) => {
                (order.refunds[place].amount, order.refunds[place].status) = (amount, status);
                if told.act == DisputeLost {
                    // Date the chargeback now, not when the dispute was opened.
                    order.refunds[place].requested_at_ms = self.at.now_ms;
                }
                place
            }
            None => {
                order.refunds.push(Refund {
                    amount,
                    reason: String::new(),
                    requested_at_ms: self.at.now_ms,
                    status,
                    task: None,
                    by: None,
                });
                order.refunds.len() - 1
            }
        };
        // The cast is safe: an order has at most 1,000 manual refunds, one per ticket, and `ENTRIES_MAX`
        // gateway entries.
        let refund = RefundId(place as u16);
        match told.act {
            Refunded => self.notify_buyer(&order, OrderNotice::Refunded { refund })?,
            Disputed | DisputeWon | DisputeLost => {
                self.enqueue_webhook_event(SellerEvent::Disputed { order: id, refund })?
            }
            RefundFailed => {}
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }
}
