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

use crate::apply::{CommandResult, LedgerEntry};
use crate::change::{OrderNotice, SellerEvent, TicketNotice};
use crate::command::Outcome;
use crate::money::currency::PostingAccount::{Chargebacks, Gateway, Goodwill, Owed};
use crate::orders::history::Actor;
use crate::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed, RefundFailed, Refunded};
use crate::orders::order::{Order, Refund, RefundId, RefundStatus};
use crate::orders::rules::history::Cause;
use crate::payments::rules::gateway_updates::GatewayUpdate;
use crate::store::error::FatalError;

const FAILED_REFUND_MESSAGE: &str = "A refund issued at the gateway failed.";

impl LedgerEntry<'_> {
    pub(super) fn post_gateway_report(
        &mut self,
        mut order: Order,
        update: GatewayUpdate<'_>,
    ) -> CommandResult {
        let id = order.id;
        let known = order.gateway_entry(update.name);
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
        entry.amount = update.amount;
        entry.status = status;
        entry.actor = self.stored_actor(&Actor::Gateway);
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
