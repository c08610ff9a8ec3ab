//! Refunds that a [rollback](crate::recovery::lost_payments) lost, and the cancellations that they were for.

use super::draft::{Draft, LineId};
use super::lines::TicketIndex;
use super::refunds::take;
use super::{Effect, Plan};
use crate::change::OrderNotice;
use crate::command::CancellingParty;
use crate::money::currency::PostingAccount;
use crate::money::quote::Payout;
use crate::money::{Item, Movement, Tender, TransactionCause};
use crate::orders::history::OrderAction;
use crate::orders::order::{GatewayRefundState, Order, REFUNDS_MAX, Refund, RefundId, RefundStatus};
use crate::recovery::lost_payments::{GatewayRefund, PurchaseHistory, UNSENT_REFUND_MESSAGE, extra_marker};
use crate::refusal::Refusal;

const FAILURE_MESSAGE: &str = "The gateway lists the refund as failed.";

impl Draft<'_> {
    pub(super) fn recover_refunds(
        &mut self,
        payer: usize,
        refunds: &[GatewayRefund],
        history: Option<&PurchaseHistory>,
    ) -> Result<TransactionCause, Refusal> {
        let (paid, last) = self.store_lost_refunds(payer, refunds)?;
        let amount: i64 = paid.iter().map(|refund| refund.amount).sum();
        let (mut tickets, mut fee) = match history {
            Some(history) => self.canceled_in(history),
            None => self.canceled_by(payer, &paid),
        };
        let not_exchanged =
            history.map(|history| self.orders_missing_an_exchange(history)).unwrap_or_default();
        let is_unclear = !not_exchanged.is_empty() || paid.iter().any(|refund| refund.void_tickets.is_none());
        if is_unclear && self.state.purchase.payments.iter().all(|payment| payment.held <= 0) {
            tickets = self.valid_tickets_where(|_ticket| true);
            fee = 0;
        } else if last.is_some() {
            // The buyer holds the codes of the exchange, and needs the old tickets again.
            not_exchanged.into_iter().for_each(|order| self.notify(order, OrderNotice::Reissued));
        }

        let mut lines = if tickets.is_empty() { Vec::new() } else { self.state.lines_ended_by(&tickets) };
        self.context.steps.add_marked_extras(self, &mut lines, &paid, history);
        self.assign_gateway_refunds(&lines, amount.min(self.open_total(&lines)));
        let fee = self.context.steps.limit_lost_fee(self, payer, &paid, &lines, fee);
        let released = self.reverse(&lines, &self.spread_retained(&lines, fee.max(0)));
        for order in 0..self.changes.len() {
            let own: Vec<usize> =
                tickets.iter().filter(|ticket| ticket.0 == order).map(|ticket| ticket.1).collect();
            if !own.is_empty() {
                // The cast is safe: an order has at most 200 tickets.
                self.add_remark(
                    order,
                    OrderAction::Cancelled { tickets: own.len() as u16 },
                    self.context.reason,
                );
                self.add_effect(order, Effect::Cancel(own, CancellingParty::Buyer));
                self.notify(order, OrderNotice::Cancelled { refund: last.filter(|_id| order == payer) });
            }
        }
        if history.is_none() && tickets.is_empty() && self.returns_difference(payer, &paid) {
            // The new tickets are valid and their difference is unpaid, which staff collect or write off.
            let unpaid = self.context.steps.drop_queued_refunds(self, payer, refunds, &paid, amount);
            self.account(payer).charged_back += unpaid;
            self.offset_refunds(payer);
        } else if released > amount {
            self.credit(payer, released - amount, self.context.reason);
        } else {
            let is_void = |(order, ticket): TicketIndex| match history {
                Some(history) => {
                    history.order(self.order(order).id).is_some_and(|lost| names(&lost.void_tickets, ticket))
                }
                None => {
                    order == payer
                        && paid.iter().flat_map(|refund| &refund.void_tickets).any(|void| names(void, ticket))
                }
            };
            let expected = self.refund_after_late_win(is_void);
            let canceled = self.lines_where(|order, line| {
                !line.is_sold
                    && line.charged_back.is_none()
                    && line.ticket.is_some_and(|ticket| self.lineage((order, ticket.into())).any(is_void))
            });
            // The refund of a ticket that stays valid has not been requested again.
            let may_be_repeated =
                self.valid_tickets_where(is_void).iter().all(|ticket| tickets.contains(ticket));
            let mut rest =
                self.orders_from(payer).fold(amount - released, |rest, other| self.drop_refunds(other, rest));
            rest = self.context.steps.undo_later_write_offs(self, payer, rest);
            if may_be_repeated {
                rest = self.context.steps.drop_queued_refunds(self, payer, refunds, &paid, rest);
            }
            // The report of the win follows, and settles this balance instead of refunding the amount again.
            self.account(payer).charged_back += rest.min(expected);
            rest -= rest.min(expected);
            rest -= self.context.steps.return_later_fees(self, &canceled, lost_fees(&paid, history), rest);
            self.apply_gateway_refund(payer, rest);
        }
        Ok(if tickets.is_empty() { TransactionCause::Refund } else { TransactionCause::Cancellation })
    }

    /// Limits `fee` to what the lost history can have retained on `lines`. The fee for the tickets that a refund names is at
    /// most that refund's `fees`. Any excess was retained on extras, which stay sold because an exchange is missing.
    pub(crate) fn limit_lost_fee(
        &self,
        payer: usize,
        paid: &[&GatewayRefund],
        lines: &[LineId],
        fee: i64,
    ) -> i64 {
        let limits = paid.iter().filter_map(|refund| {
            let void = refund.void_tickets.as_deref()?;
            let is_named = |id: &LineId| {
                id.0 == payer && self.line(*id).ticket.is_some_and(|ticket| void.contains(&ticket))
            };
            let later: Vec<LineId> = lines.iter().copied().filter(|id| !is_named(id)).collect();
            Some(refund.fees.max(0).saturating_add(self.open_total(&later)))
        });
        limits.fold(fee, i64::min)
    }

    /// Reverses up to `amount` of the refunds that staff have written off since the rollback, because the lost refunds had
    /// already paid those debts. Returns the rest of `amount`.
    pub(crate) fn undo_later_write_offs(&mut self, payer: usize, mut amount: i64) -> i64 {
        if self.context.epoch == 0 {
            return amount;
        }
        for index in self.orders_from(payer) {
            let order = self.order(index);
            let mut earlier = 0;
            let mut later = 0;
            for (at_ms, remark) in order.remarks() {
                if let OrderAction::RefundWrittenOff(id) = remark.action {
                    let sum = if at_ms < self.context.epoch { &mut earlier } else { &mut later };
                    *sum += order.refunds.get(usize::from(id.0)).map_or(0, |refund| refund.amount);
                }
            }
            // Another lost refund may have reversed a part already.
            let undone = (self.account(index).forfeited - earlier).min(later).min(amount).max(0);
            self.add_forfeited(index, -undone);
            amount -= undone;
        }
        amount
    }

    /// Returns up to `amount` of the fees for tickets that the lost history `canceled` too, as far as they exceed its
    /// `lost_fees`. The result is the returned sum.
    pub(crate) fn return_later_fees(&mut self, canceled: &[LineId], lost_fees: i64, amount: i64) -> i64 {
        let amount = amount.min(self.open_total(canceled) - lost_fees.max(0));
        if amount <= 0 {
            return 0;
        }
        self.reduce_unassigned(canceled, amount)
    }

    /// Undoes the reductions for lost refunds that have already returned the `excess` of a chargeback's repayment. The
    /// result is the same as if staff had recorded the repayment first. Returns the sum.
    pub(crate) fn undo_recovered_reductions(&mut self, payer: usize, excess: i64) -> i64 {
        let amount = excess.min(self.state.orders.iter().map(Order::recovered_refunds).sum());
        if amount == 0 || self.order(payer).is_paid_without_gateway() {
            return 0;
        }
        let lines = self.lines_where(|_order, line| line.unassigned > 0);
        self.undo_reductions(&lines, amount, |line| line.unassigned)
    }

    /// Adds the sold lines that the lost refunds mark as canceled, and sorts `lines`.
    pub(crate) fn add_marked_extras(
        &self,
        lines: &mut Vec<LineId>,
        paid: &[&GatewayRefund],
        history: Option<&PurchaseHistory>,
    ) {
        let is_listed = |marker: u8| match history {
            Some(history) => history.orders.iter().any(|lost| lost.void_tickets.contains(&marker)),
            None => paid.iter().flat_map(|refund| &refund.void_tickets).any(|void| void.contains(&marker)),
        };
        lines.extend(
            self.lines_where(|_order, line| line.is_sold && extra_marker(line.item).is_some_and(is_listed)),
        );
        lines.sort_unstable();
        lines.dedup();
    }

    /// Drops up to `amount` of the refunds that wait in the outbox, because the lost refunds `paid` have returned that
    /// money. `listed` are the gateway's refunds for `payer`. Returns the rest of `amount`.
    ///
    /// The outbox sends no refund while its purchase lacks one that the lost history sent. In that case, no other payment's
    /// refund since the rollback has reached the gateway either.
    pub(crate) fn drop_queued_refunds(
        &mut self,
        payer: usize,
        listed: &[GatewayRefund],
        paid: &[&GatewayRefund],
        mut amount: i64,
    ) -> i64 {
        if self.context.epoch == 0 {
            return amount;
        }
        let was_blocked = paid.iter().any(|refund| refund.key.is_some());
        for order in self.orders_from(payer) {
            for index in 0..self.order(order).refunds.len() {
                // The cast is safe: every entry got a `RefundId` when it was added.
                let id = RefundId(index as u16);
                let refund = &self.order(order).refunds[index];
                let is_unsent = match order == payer {
                    true => listed.iter().all(|sent| sent.key != Some((id, refund.epoch))),
                    false => was_blocked && refund.epoch == self.context.epoch,
                };
                if amount <= 0
                    || refund.status != RefundStatus::Requested
                    || refund.task.is_none()
                    || !is_unsent
                {
                    continue;
                }
                let mut rest = refund.amount;
                let reason = refund.reason.clone();
                self.order_mut(order).refunds[index].status = RefundStatus::Dropped;
                take(&mut amount, &mut rest);
                if rest > 0 {
                    self.credit(order, rest, &reason);
                    self.announce_sent_refunds();
                    self.requeues_refund = true;
                }
            }
        }
        amount
    }

    /// Stores the refunds that the order lacks. Returns those that were paid, and the id of the last of them.
    fn store_lost_refunds<'r>(
        &mut self,
        payer: usize,
        refunds: &'r [GatewayRefund],
    ) -> Result<(Vec<&'r GatewayRefund>, Option<RefundId>), Refusal> {
        let mut paid = Vec::new();
        let mut last = None;
        for refund in refunds {
            let order = self.order(payer);
            if !order.lacks_refund(refund) {
                // A lost refund may be the retry of this one, and then pays the debt that the failure leaves.
                if refund.has_failed && order.has_gateway_entry(&refund.name) {
                    self.record_report(
                        payer,
                        &refund.name,
                        refund.amount,
                        GatewayRefundState::RefundFailed,
                        &[],
                    )?;
                } else if let Some((id, _epoch)) = refund.key.filter(|_key| refund.has_failed) {
                    self.finish_refund(payer, id, &Err(FAILURE_MESSAGE.to_owned()))?;
                } else if let Some((id, epoch)) = refund.key
                    && order
                        .requested_refund(id, epoch)
                        .is_some_and(|known| known.status == RefundStatus::Held)
                    && self.context.steps.accepts_late_result(order, id, &Ok(()))
                {
                    // The dispute ended in the lost history, so other lost refunds must not offset this one.
                    self.finish_refund(payer, id, &Ok(()))?;
                }
                continue;
            }
            if !(1..=order.total.max(self.state.purchase.amount_due(order))).contains(&refund.amount) {
                return Err(Refusal::AmountMismatch);
            }
            if order.refunds.len() >= 2 * REFUNDS_MAX {
                return Err(Refusal::HistoryFull);
            }
            let act = if refund.has_failed {
                GatewayRefundState::RefundFailed
            } else {
                GatewayRefundState::Refunded
            };
            let status = RefundStatus::AtGateway { name: refund.name.clone(), act };
            let id = self.push_refund(payer, refund.amount, status, self.context.reason);
            if !refund.has_failed {
                if refund.key.is_some() {
                    self.order_mut(payer).refunds[usize::from(id.0)].epoch = Refund::RECOVERED_EPOCH;
                }
                self.move_money(payer, Movement::new(Tender::Gateway, -refund.amount));
                paid.push(refund);
                last = Some(id);
            }
        }
        Ok((paid, last))
    }

    /// Returns the valid tickets that `history` has as canceled, and the fee for them.
    fn canceled_in(&self, history: &PurchaseHistory) -> (Vec<TicketIndex>, i64) {
        let orders = &self.state.orders;
        let is_named = |(order, ticket): TicketIndex| {
            history.order(orders[order].id).is_some_and(|lost| names(&lost.void_tickets, ticket))
        };
        let tickets = self.valid_tickets_where(|ticket| self.lineage(ticket).any(is_named));
        let fees = orders.iter().filter_map(|order| {
            Some(history.order(order.id)?.fees.saturating_sub(self.cancellation_fees(order)))
        });
        let booked: i64 = self.replacing_orders(is_named).map(|order| self.cancellation_fees(order)).sum();
        (tickets, fees.fold(-booked, i64::saturating_add))
    }

    /// Returns the valid tickets that the stored refunds `paid` name, and the fee for them.
    fn canceled_by(&self, payer: usize, paid: &[&GatewayRefund]) -> (Vec<TicketIndex>, i64) {
        let is_named = |(order, ticket): TicketIndex| {
            order == payer
                && paid
                    .iter()
                    .filter_map(|refund| refund.void_tickets.as_deref())
                    .any(|void| names(void, ticket))
        };
        let tickets = self.valid_tickets_where(|ticket| self.lineage(ticket).any(is_named));
        let order = self.order(payer);
        let booked: i64 = self.replacing_orders(is_named).map(|order| self.cancellation_fees(order)).sum();
        let fees = lost_fees(paid, None);
        let own =
            -order.balance(PostingAccount::Fees) - self.state.purchase.retained_by_chargebacks(order.id);
        let fee = fees.saturating_sub(own + booked).clamp(0, order.total);

        // Without a history, the refund of an exchange names the replaced tickets as if they were canceled. It returns
        // only a part of their price, and no other entry of the purchase can explain the rest.
        let amount: i64 = paid.iter().map(|refund| refund.amount).sum();
        let follows_rollback =
            |entry: &Refund| self.context.steps.follows_rollback(entry, self.context.epoch);
        let entries = order.refunds.iter().filter(|entry| !follows_rollback(entry)).count();
        let reported = order.refunds.iter().filter_map(|entry| entry.status.gateway_state()).count();
        let has_other_entry = reported > paid.len()
            || paid
                .iter()
                .filter_map(|refund| refund.key)
                .any(|(number, _epoch)| usize::from(number.0) >= entries);
        let upgrades: i64 =
            self.replacing_orders(is_named).map(|new| self.state.purchase.amount_due(new)).sum();
        let mut lines = self.state.lines_ended_by(&tickets);
        self.context.steps.remove_kept_extras(self, &mut lines, payer, is_named);
        let is_exchange = !has_other_entry && amount + fee + upgrades < self.open_total(&lines);
        (if is_exchange { Vec::new() } else { tickets }, fee)
    }

    /// Removes the order fees, add-ons and donation from `lines` if another ticket kept them in the lost history.
    pub(crate) fn remove_kept_extras(
        &self,
        lines: &mut Vec<LineId>,
        payer: usize,
        is_named: impl Fn(TicketIndex) -> bool,
    ) {
        if !(0..self.order(payer).tickets.len()).all(|ticket| is_named((payer, ticket))) {
            lines.retain(|id| self.line(*id).ticket.is_some());
        }
    }

    fn cancellation_fees(&self, order: &Order) -> i64 {
        order.cancellation_fees(&self.state.orders) - self.state.purchase.retained_by_chargebacks(order.id)
    }

    /// Returns `ticket` and the tickets that it has replaced since the rollback. A lost refund can name any of them.
    fn lineage(&self, ticket: TicketIndex) -> impl Iterator<Item = TicketIndex> {
        std::iter::successors(Some(ticket), |&(order, ticket)| {
            let new = self.order(order);
            let follows_rollback =
                (1..=self.context.steps.exchanged_at_ms(new)).contains(&self.context.epoch);
            let replacement = new.completed_replacement().filter(|_replacement| follows_rollback)?;
            let old = self.state.orders.iter().position(|old| old.id == replacement.order)?;
            Some((old, replacement.tickets.get(ticket)?.index.into()))
        })
    }

    /// Returns the orders that have replaced one of the named tickets since the rollback.
    fn replacing_orders(&self, is_named: impl Fn(TicketIndex) -> bool) -> impl Iterator<Item = &Order> {
        self.state.orders.iter().enumerate().filter_map(move |(index, order)| {
            let mut replaced =
                (0..order.tickets.len()).flat_map(|ticket| self.lineage((index, ticket)).skip(1));
            replaced.any(&is_named).then_some(order)
        })
    }

    /// Returns the refund for winning all lost disputes, if the tickets for which `is_void` holds are not reissued.
    fn refund_after_late_win(&self, is_void: impl Fn(TicketIndex) -> bool) -> i64 {
        let unpaid =
            self.state.purchase.accounts.iter().map(|account| account.charged_back + account.bad_debt);
        let lines = self.lines_where(|_order, line| line.charged_back.is_some());
        let is_refunded =
            lines.iter().any(|id| self.line(*id).ticket.is_some_and(|ticket| is_void((id.0, ticket.into()))));
        let for_tickets = match is_refunded {
            true => self.open_total(&lines),
            false => -lines.iter().filter_map(|id| self.line(*id).charged_back).sum::<i64>(),
        };
        (self.lost_in_disputes() - unpaid.sum::<i64>() + for_tickets).max(0)
    }

    /// Returns whether the lost history refunded the payment of an exchange that it rejected, and that this one booked.
    fn returns_difference(&self, payer: usize, paid: &[&GatewayRefund]) -> bool {
        let order = self.order(payer);
        let due = self.state.purchase.amount_due(order);
        let voids_all = |void: &Vec<u8>| (0..order.tickets.len()).all(|ticket| names(void, ticket));
        order.completed_replacement().is_some()
            && order.valid_tickets().next().is_some()
            && matches!(paid, [refund] if refund.amount == due && refund.void_tickets.as_ref().is_some_and(voids_all))
    }

    /// Returns the orders that keep tickets which `history` has exchanged.
    fn orders_missing_an_exchange(&self, history: &PurchaseHistory) -> Vec<usize> {
        let position = |id| self.state.orders.iter().position(|order| order.id == id);
        let missing = history.orders.iter().filter(|lost| position(lost.id).is_none());
        let mut orders: Vec<usize> =
            missing.filter_map(|lost| position(lost.exchange.as_ref()?.replacement.order)).collect();
        orders.retain(|order| self.order(*order).valid_tickets().next().is_some());
        orders.dedup();
        orders
    }

    fn valid_tickets_where(&self, filter: impl Fn(TicketIndex) -> bool) -> Vec<TicketIndex> {
        let orders = self.state.orders.iter().enumerate();
        let tickets = orders.flat_map(|(index, order)| {
            order.valid_ticket_indices().into_iter().map(move |ticket| (index, ticket))
        });
        tickets.filter(|ticket| filter(*ticket)).collect()
    }
}

impl Refund {
    /// Returns whether the ledger granted the refund after the rollback that began `epoch`.
    pub(crate) fn follows_rollback(&self, epoch: u64) -> bool {
        self.status.gateway_state().is_none() && (1..=self.epoch).contains(&epoch)
    }
}

impl Plan {
    /// Gives the tickets of a rebooked exchange the reductions that their prices include. The replaced tickets lack those
    /// that the rollback lost.
    pub(crate) fn with_inherited_reductions(mut self, reductions: &[i64]) -> Self {
        let lines =
            self.state.purchase.accounts.last_mut().into_iter().flat_map(|account| &mut account.lines);
        for (line, reduction) in lines.filter(|line| line.item == Item::Ticket).zip(reductions) {
            line.inherited = *reduction;
        }
        self
    }

    /// Turns the plan's gateway refunds into debts, because the lost history may have sent them, or an offline box
    /// office may still do so.
    pub(crate) fn without_sending_refunds(mut self) -> Self {
        if self.requeues_refund {
            return self;
        }
        self.effects.retain(|(order, effect)| {
            let Effect::SendRefund(id) = effect else { return true };
            self.state.orders[*order].refunds[usize::from(id.0)].status =
                RefundStatus::Unpaid { message: UNSENT_REFUND_MESSAGE.to_owned() };
            false
        });
        // Otherwise the end of a dispute would send them.
        for held in self.refunds.iter().filter(|refund| refund.payout == Payout::AfterDispute) {
            if let Some(order) = self.state.orders.iter_mut().find(|order| order.id == held.order) {
                order.refunds[usize::from(held.id.0)].status =
                    RefundStatus::Unpaid { message: UNSENT_REFUND_MESSAGE.to_owned() };
            }
        }
        self
    }
}

/// Returns the cancellation fees that the lost history kept.
fn lost_fees(paid: &[&GatewayRefund], history: Option<&PurchaseHistory>) -> i64 {
    match history {
        Some(history) => history.orders.iter().map(|lost| lost.fees).fold(0, i64::saturating_add),
        None => paid.iter().map(|refund| refund.fees).max().unwrap_or(0),
    }
}

fn names(void_tickets: &[u8], ticket: usize) -> bool {
    void_tickets.iter().any(|index| usize::from(*index) == ticket)
}
