//! Refunds and disputes that originate at the gateway.
//!
//! Two reports can arrive out of order. Combinations that are not listed here are stale or repeated:
//!
//! | stored | reported | effect |
//! |---|---|---|
//! | none | refunded | pays refunds that are owed, then lowers prices; the tickets stay valid |
//! | refunded | refund failed | the amount is owed to the buyer |
//! | none | refund failed | no money moves |
//! | none | disputed | the purchase's tickets are blocked, and new refunds wait |
//! | none, disputed | won | the tickets are unblocked, and waiting refunds are sent |
//! | none, disputed | lost | pays refunds that are owed, then cancels unused tickets; the rest is a balance for staff |
//! | lost | won | the tickets are reissued or refunded |

use std::collections::BTreeMap;

use super::Effect;
use super::draft::Draft;
use super::lines::TicketIndex;
use super::refunds::take;
use crate::change::OrderNotice;
use crate::ids::OrderId;
use crate::money::{Amount, Movement, Tender, TransactionCause};
use crate::orders::history::Actor;
use crate::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed, RefundFailed, Refunded};
use crate::orders::order::{GatewayRefundState, Refund, RefundId, RefundStatus};
use crate::refusal::Refusal;

const FAILED_REFUND_MESSAGE: &str = "A refund issued at the gateway failed.";
const WON_REASON: &str = "Owed after the bank's decision on a dispute.";

impl Draft<'_> {
    pub(super) fn record_report(
        &mut self,
        payer: usize,
        name: &str,
        amount: i64,
        state: GatewayRefundState,
        restorable: &[OrderId],
    ) -> Result<TransactionCause, Refusal> {
        if amount <= 0 {
            return Err(Refusal::AmountMismatch);
        }
        let known = self.order(payer).gateway_entry(name);
        let before = known.map(|index| &self.order(payer).refunds[index]);
        let stored = before.map_or(0, |entry| entry.amount);
        let is_legacy = before.is_some_and(Refund::is_legacy_chargeback);
        let moved = match (before.and_then(|entry| entry.status.gateway_state()), state) {
            (None, Refunded) | (None | Some(Disputed), DisputeLost) => -amount,
            (Some(Refunded), RefundFailed) | (Some(DisputeLost), DisputeWon) => stored,
            (None, RefundFailed | Disputed | DisputeWon) | (Some(Disputed), DisputeWon) => 0,
            (Some(DisputeLost), DisputeLost) if is_legacy => stored - amount,
            _stale => return Ok(TransactionCause::Dispute),
        };
        let id = self.store_report(
            payer,
            known,
            name,
            if state == RefundFailed && moved > 0 { stored } else { amount },
            state,
        );
        self.move_money(payer, Movement::new(Tender::Gateway, moved));
        match state {
            Refunded => {
                self.notify(payer, OrderNotice::Refunded { refund: id });
                self.apply_gateway_refund(payer, amount);
                return Ok(TransactionCause::Reduction);
            }
            RefundFailed => {
                let rest = self.context.steps.restore_unconfirmed_refunds(self, payer, moved);
                if rest > 0 {
                    let owed = self.push_refund(payer, rest, RefundStatus::Requested, "");
                    self.fail_refund(payer, owed, FAILED_REFUND_MESSAGE);
                } else if moved > 0 {
                    self.offset_refunds(payer);
                }
                return Ok(TransactionCause::Refund);
            }
            Disputed | DisputeWon | DisputeLost => self.add_effect(payer, Effect::ReportDispute(id)),
        }
        self.share_dispute_states();
        // Below feature level 9, a chargeback was booked as a reduction.
        let lines = self.lines_where(|order, _line| is_legacy && order == payer);
        let moved = moved - self.undo_reductions(&lines, stored, |line| line.reduced.gross());
        if moved < 0 {
            self.charge_back(payer, -moved);
        } else if moved > 0 {
            self.undo_chargeback(payer, moved, restorable);
        }
        self.release_held_refunds(payer);
        self.announce_sent_refunds();
        Ok(TransactionCause::Dispute)
    }

    /// Updates the entry at the index `known`, or adds one.
    fn store_report(
        &mut self,
        payer: usize,
        known: Option<usize>,
        name: &str,
        amount: i64,
        state: GatewayRefundState,
    ) -> RefundId {
        let status = RefundStatus::AtGateway { name: name.to_owned(), act: state };
        let now_ms = self.context.now_ms;
        let Some(index) = known else { return self.push_refund(payer, amount, status, "") };
        let entry = &mut self.order_mut(payer).refunds[index];
        if state == DisputeLost && entry.status != status {
            // Date the chargeback now, not when the dispute was opened.
            entry.requested_at_ms = now_ms;
        }
        entry.amount = amount;
        entry.status = status;
        entry.actor = Some(Actor::Gateway);
        // The cast is safe: every entry got a `RefundId` when it was added.
        RefundId(index as u16)
    }

    pub(super) fn apply_gateway_refund(&mut self, payer: usize, amount: i64) {
        let mut rest = self.drop_refunds(payer, amount);
        let paid_for = self.orders_paid_by(payer);
        for is_own in [true, false] {
            let lines = self.lines_where(|order, _line| paid_for.contains(&order) == is_own);
            rest -= self.reduce_unassigned(&lines, rest);
        }
        let forfeited = rest.min(self.account(payer).forfeited);
        self.add_forfeited(payer, -forfeited);
        let excess =
            self.orders_from(payer).fold(rest - forfeited, |rest, other| self.drop_refunds(other, rest));
        self.add_bad_debt(payer, excess);
    }

    /// If the chargeback covers only a part of a canceled ticket, the seller retains the other part, and can refund it.
    fn charge_back(&mut self, payer: usize, amount: i64) {
        let mut rest = self.orders_from(payer).fold(amount, |rest, other| self.drop_refunds(other, rest));
        // Refunds that the gateway may be paying cannot be dropped. A balance offsets them if they fail.
        let mut pending = (self.order(payer).owed() - self.account(payer).charged_back).max(0);
        let reserved = take(&mut rest, &mut pending);
        let tickets = self.tickets_to_charge_back(payer, rest);
        if !tickets.is_empty() {
            let lines = self.state.lines_ended_by(&tickets);
            let retained = self.spread_retained(&lines, self.open_total(&lines) - rest);
            for ((id, open), retained) in lines.iter().zip(self.open_amounts(&lines)).zip(&retained) {
                self.line_mut(*id).charged_back = Some(open - retained);
                self.account(id.0).keeps_remainder &= *retained == 0;
            }
            rest -= self.reverse(&lines, &retained);
        }
        for order in 0..self.changes.len() {
            let mut own: Vec<usize> =
                tickets.iter().filter(|ticket| ticket.0 == order).map(|ticket| ticket.1).collect();
            own.sort_unstable();
            if !own.is_empty() {
                self.add_effect(order, Effect::ChargeBack(own));
            }
        }
        self.account(payer).charged_back += rest + reserved;
    }

    /// Selects unused tickets that the payment paid for, until they are worth `amount`. Transferred tickets come last,
    /// followed by cards, which may be spent.
    fn tickets_to_charge_back(&self, payer: usize, mut amount: i64) -> Vec<TicketIndex> {
        let paid_for = self.orders_paid_by(payer);
        let mut values = BTreeMap::<TicketIndex, i64>::new();
        for id in self.lines_where(|order, line| line.is_sold && paid_for.contains(&order)) {
            let is_unused = |ticket: &u8| {
                let ticket = self.order(id.0).id.ticket(*ticket);
                // The chargeback of a surcharge does not take back the visit.
                !self.state.used.contains(&ticket) && self.state.purchase.pass_payment(ticket).is_none()
            };
            if let Some(ticket) = self.line(id).ticket.filter(is_unused) {
                *values.entry((id.0, ticket.into())).or_default() += self.line(id).open().gross();
            }
        }
        if amount > 0 && amount >= values.values().sum() {
            return values.into_keys().collect();
        }
        let mut tickets = Vec::new();
        values.retain(|_ticket, value| *value > 0);
        while amount > 0 {
            let is_transferred =
                |(order, ticket): TicketIndex| self.order(order).tickets[ticket].transferred.is_some();
            let closest = values.iter().min_by_key(|(ticket, value)| {
                (
                    !self.order(ticket.0).kind().is_admission(),
                    is_transferred(**ticket),
                    value.abs_diff(amount),
                )
            });
            let Some((&ticket, &value)) = closest else { break };
            values.remove(&ticket);
            tickets.push(ticket);
            amount -= value;
        }
        tickets
    }

    /// Returns `payer`, the members that it pays for, and the orders that descend from them by exchanges.
    pub(super) fn orders_paid_by(&self, payer: usize) -> Vec<usize> {
        let mut orders = vec![payer];
        orders.extend(self.members_of(payer));
        for later in payer + 1..self.changes.len() {
            let replaced = self.order(later).replacement().map(|replacement| replacement.order);
            if orders.iter().any(|order| Some(self.order(*order).id) == replaced) {
                orders.push(later);
            }
        }
        orders
    }

    fn undo_chargeback(&mut self, payer: usize, mut amount: i64, restorable: &[OrderId]) {
        for order in self.orders_from(payer) {
            take(&mut amount, &mut self.account(order).charged_back);
        }
        let is_last = !self.state.orders.iter().any(|order| order.has_gateway_state(DisputeLost));
        let orders = if is_last { (0..self.changes.len()).collect() } else { self.orders_paid_by(payer) };
        let mut returned = 0;
        // Newest first, because an older order may have only a fee or donation that depends on the newer one's tickets.
        for order in orders.into_iter().rev() {
            let lines = self.lines_where(|other, line| other == order && line.charged_back.is_some());
            let needed: i64 = lines.iter().filter_map(|id| self.line(*id).charged_back).sum();
            let mut tickets: Vec<usize> =
                lines.iter().filter_map(|id| self.line(*id).ticket.map(usize::from)).collect();
            tickets.dedup();
            let has_seats = match tickets.is_empty() {
                true => !self.lines_where(|_order, line| line.is_sold).is_empty(),
                false => restorable.contains(&self.order(order).id),
            };
            let is_refunded = lines.iter().any(|id| self.line(*id).reduced != Amount::ZERO)
                || self.context.steps.has_final_cancellation(self, order);
            let is_restored = has_seats && !is_refunded && needed <= amount;
            if !is_restored && !is_last {
                continue;
            }
            for id in lines {
                let line = *self.line(id);
                self.line_mut(id).charged_back = None;
                self.add_reduction(id, -line.reduced);
                self.add_retained(id, -line.retained);
                if is_restored {
                    let open = line.open().gross() + line.charged_back.unwrap_or(0);
                    self.set_sold(id, true);
                    self.add_reduction(id, line.price.part((line.price.gross() - open).max(0)));
                    amount -= self.line(id).open().gross() - line.open().gross();
                } else {
                    returned += line.open().gross();
                }
            }
            for ticket in &tickets {
                self.order_mut(order).tickets[*ticket].is_charged_back = false;
            }
            if is_restored && !tickets.is_empty() {
                self.add_effect(order, Effect::Reissue(tickets));
            }
        }
        self.context.steps.finalize_uncovered_tickets(self, payer);
        let owed = self.settle_unpaid(payer, amount + returned);
        let rest = self.context.steps.restore_unconfirmed_refunds(self, payer, owed);
        self.refund(payer, rest, WON_REASON);
    }

    /// Cancels charged-back tickets for good if winning the remaining disputes could no longer pay for them. Refunds then
    /// name them, so that a recovery cancels them too. Their remainder still waits for staff or for the last win.
    pub(crate) fn finalize_uncovered_tickets(&mut self, payer: usize) {
        let paid_for = self.orders_paid_by(payer);
        let mut orders: Vec<usize> = (0..self.changes.len()).rev().collect();
        orders.sort_by_key(|order| paid_for.contains(order));
        let mut covered = self.lost_in_disputes();
        for order in orders {
            let needed: i64 = self.account(order).lines.iter().filter_map(|line| line.charged_back).sum();
            if needed <= covered && !self.has_final_cancellation(order) {
                covered -= needed;
            } else {
                self.order_mut(order).tickets.iter_mut().for_each(|ticket| ticket.is_charged_back = false);
            }
        }
    }

    pub(crate) fn has_final_cancellation(&self, order: usize) -> bool {
        self.state.purchase.accounts[order].is_final(self.order(order))
    }

    /// Returns the sum of the purchase's chargebacks that stand.
    pub(super) fn lost_in_disputes(&self) -> i64 {
        let entries = self.state.orders.iter().flat_map(|order| &order.refunds);
        entries
            .filter(|entry| entry.status.gateway_state() == Some(DisputeLost))
            .map(|entry| entry.amount)
            .sum()
    }

    /// Returns the part of the order's debts that a chargeback's repayment can pay, and that needs no money at the gateway.
    pub(crate) fn debts_covered_by_bank(&self, payer: usize) -> i64 {
        let order = self.order(payer);
        let debts = order.refunds.iter().filter(|refund| {
            matches!(refund.status, RefundStatus::Unpaid { .. }) && !refund.is_unconfirmed()
        });
        let repaid = self.state.funds(order) - self.gateway_funds(payer);
        repaid.min(debts.map(|refund| refund.amount).sum())
    }

    /// Sends the refunds that waited, unless another dispute is open.
    fn release_held_refunds(&mut self, first: usize) {
        if self.state.orders.iter().any(|order| order.has_gateway_state(Disputed)) {
            return;
        }
        for payer in self.orders_from(first) {
            for index in 0..self.order(payer).refunds.len() {
                if self.order(payer).refunds[index].status != RefundStatus::Held {
                    continue;
                }
                let is_covered =
                    self.gateway_funds(payer) + self.context.steps.debts_covered_by_bank(self, payer) >= 0;
                let id = RefundId(index as u16);
                let refund = &mut self.order_mut(payer).refunds[index];
                if is_covered {
                    refund.status = RefundStatus::Requested;
                    self.add_effect(payer, Effect::SendRefund(id));
                    self.notify(payer, OrderNotice::RefundSent { refund: id });
                } else {
                    refund.status = RefundStatus::Retried;
                    let amount = refund.amount;
                    let reason = refund.reason.clone();
                    self.refund_again(payer, amount, &reason);
                }
            }
        }
    }

    /// Stores in each order the state of the other orders' disputes, so that a door needs to read only one.
    pub(super) fn share_dispute_states(&mut self) {
        for order in 0..self.changes.len() {
            let has_other = |state| {
                self.orders_from(order).skip(1).any(|other| self.order(other).has_gateway_state(state))
            };
            let states = (has_other(Disputed), has_other(DisputeLost));
            if self
                .order(order)
                .purchase
                .as_ref()
                .is_some_and(|part| (part.has_open_dispute, part.has_lost_dispute) != states)
            {
                let part = self.order_mut(order).purchase_part();
                (part.has_open_dispute, part.has_lost_dispute) = states;
            }
        }
    }
}
