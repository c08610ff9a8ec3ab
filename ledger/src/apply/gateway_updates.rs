//! Refunds and disputes that originate at the payment gateway. Each is stored as an entry in the order's
//! refunds.
//!
//! The node fetches the current state from the gateway before it submits the command, but two updates can
//! still arrive out of order. Every combination of stored and reported state is therefore handled.
//! Combinations not listed here are stale or repeated, and are ignored:
//!
//! | stored | reported | effect |
//! |---|---|---|
//! | none | refunded | the amount leaves the gateway balance; the tickets stay valid |
//! | refunded | refund failed | the amount returns to the gateway balance and is owed to the buyer |
//! | none | refund failed | the failure is recorded; no money moves |
//! | none | disputed | the tickets are blocked, and new refunds wait |
//! | none, disputed | won | the tickets are unblocked, and waiting refunds are sent |
//! | none, disputed | lost | the amount leaves the gateway balance, and the tickets are canceled |
//! | lost | won | the amount returns; the tickets are reissued or the amount is owed |
//!
//! Below feature level 9, amounts are capped at the gateway balance, a lost dispute is final and only blocks the
//! tickets, and a failed refund is not owed. Reporting such a lost dispute again at level 9 corrects it.

use super::history::Cause;
use super::{CommandResult, LedgerEntry};
use crate::change::{OrderNotice, SellerEvent, TicketNotice};
use crate::command::Outcome;
use crate::error::FatalError;
use crate::history::Actor;
use crate::ids::OrderId;
use crate::money::PostingAccount::{Chargebacks, Gateway, Goodwill, Owed};
use crate::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed, RefundFailed, Refunded};
use crate::order::{GatewayRefundState, Order, PaymentStatus, Refund, RefundId, RefundStatus};
use crate::refusal::Refusal;

/// Maximum number of gateway refunds and disputes per order. More would indicate a gateway fault.
const ENTRIES_MAX: usize = 100;
/// Maximum amount of one entry in minor units, so that the sum of an order's entries cannot overflow.
const AMOUNT_MAX: i64 = 1_000_000_000_000_000;

const FAILED_REFUND_MESSAGE: &str = "A refund issued at the gateway failed.";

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
    pub(super) fn record_gateway_update(&mut self, id: OrderId, update: GatewayUpdate<'_>) -> CommandResult {
        let mut order = self.load_order(id)?;
        let is_paid = matches!(order.payment, PaymentStatus::Captured { .. });
        let is_absurd = update.amount <= 0 || (update.amount > AMOUNT_MAX && self.has_after_sales_rules());
        if !is_paid || order.intent.as_deref() != Some(update.intent) || is_absurd {
            return Err(Refusal::AmountMismatch.into());
        }
        let is_same = |refund: &Refund| matches!(&refund.status, RefundStatus::AtGateway { name, .. } if name == update.name);
        let known = order.refunds.iter().position(is_same);
        let entries = order.refunds.iter().filter_map(|refund| refund.status.gateway_state()).count();
        if known.is_none() && entries >= ENTRIES_MAX {
            return Err(Refusal::Invalid(format!("an order has at most {ENTRIES_MAX} such entries")).into());
        }
        // All checks passed; no rejection past this point.
        let before = known.map(|index| order.refunds[index].clone());
        let was_blocked = order.is_blocked();
        let Some(amount) = self.post_gateway_update(&mut order, before.as_ref(), update) else {
            return Ok(Outcome::Done);
        };
        let refund = self.store_gateway_entry(&mut order, known, GatewayUpdate { amount, ..update });
        match update.act {
            Refunded => self.notify_buyer(&order, OrderNotice::Refunded { refund })?,
            Disputed | DisputeWon | DisputeLost => {
                self.enqueue_webhook_event(SellerEvent::Disputed { order: id, refund })?
            }
            RefundFailed => {}
        }
        if order.has_exchanges() && matches!(update.act, Disputed | DisputeWon | DisputeLost) {
            self.apply_purchase_dispute(order, update.act, was_blocked)?;
            return Ok(Outcome::Done);
        }
        if self.has_after_sales_rules() {
            match update.act {
                Refunded => {
                    self.drop_covered_debts(&mut order);
                    self.reclaim_credit(&mut order)?;
                }
                RefundFailed if before.is_some() => self.owe_failed_gateway_refund(&mut order, amount)?,
                Disputed if !was_blocked => {
                    self.notify_holders(&order, &order.valid_ticket_indices(), TicketNotice::Blocked)?
                }
                RefundFailed | Disputed => {}
                DisputeWon => self.apply_won_dispute(&mut order, was_blocked)?,
                DisputeLost => self.apply_lost_dispute(&mut order)?,
            }
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    /// Posts the money that moved at the gateway. Returns the amount to store in the entry, or `None` if the
    /// update is stale or repeated.
    fn post_gateway_update(
        &self,
        order: &mut Order,
        before: Option<&Refund>,
        update: GatewayUpdate<'_>,
    ) -> Option<i64> {
        let is_current = self.has_after_sales_rules();
        let taken = if is_current { update.amount } else { update.amount.min(order.balance(Gateway).max(0)) };
        let stored = before.map_or(0, |entry| entry.amount);
        let is_legacy = before.is_some_and(Refund::is_legacy_chargeback);
        let (amount, lines) = match (before.and_then(|entry| entry.status.gateway_state()), update.act) {
            (None | Some(Disputed), DisputeLost) if is_current => {
                (taken, vec![(Gateway, -taken), (Chargebacks, taken)])
            }
            (None, Refunded) | (None | Some(Disputed), DisputeLost) => {
                (taken, vec![(Gateway, -taken), (Goodwill, taken)])
            }
            (Some(Refunded), RefundFailed) => (stored, vec![(Gateway, stored), (Goodwill, -stored)]),
            (None, RefundFailed | Disputed | DisputeWon) | (Some(Disputed), DisputeWon) => {
                (update.amount, Vec::new())
            }
            (Some(DisputeLost), DisputeWon) if is_current => {
                let account = if is_legacy { Goodwill } else { Chargebacks };
                (update.amount, vec![(Gateway, stored), (account, -stored)])
            }
            (Some(DisputeLost), DisputeLost) if is_current && is_legacy => {
                (taken, vec![(Gateway, stored - taken), (Goodwill, -stored), (Chargebacks, taken)])
            }
            (
                Some(Refunded | RefundFailed | Disputed | DisputeWon | DisputeLost),
                Refunded | RefundFailed | Disputed | DisputeWon | DisputeLost,
            ) => return None,
        };
        self.add_posting(order, &lines);
        Some(amount)
    }

    /// Updates the entry at the index `known`, or adds one.
    fn store_gateway_entry(
        &self,
        order: &mut Order,
        known: Option<usize>,
        update: GatewayUpdate<'_>,
    ) -> RefundId {
        let status = RefundStatus::AtGateway { name: update.name.to_owned(), act: update.act };
        let Some(index) = known else {
            return self.push_refund(order, update.amount, status, &Cause::by(Actor::Gateway));
        };
        let entry = &mut order.refunds[index];
        if update.act == DisputeLost && entry.status != status {
            // Date the chargeback now, not when the dispute was opened.
            entry.requested_at_ms = self.at.now_ms;
        }
        (entry.amount, entry.status, entry.actor) =
            (update.amount, status, self.stored_actor(&Actor::Gateway));
        // The cast is safe: every entry got a `RefundId` when it was added.
        RefundId(index as u16)
    }

    /// The buyer expects the refund, and later cancellations deducted it, so its amount is owed.
    fn owe_failed_gateway_refund(&mut self, order: &mut Order, amount: i64) -> Result<(), FatalError> {
        self.add_posting(order, &[(Goodwill, amount), (Owed, -amount)]);
        let status = RefundStatus::Unpaid { message: FAILED_REFUND_MESSAGE.to_owned() };
        let refund = self.push_refund(order, amount, status, &Cause::by(Actor::Gateway));
        self.handle_failed_refund(order, refund, FAILED_REFUND_MESSAGE)
    }
}
