//! Settling the balance of a purchase: payments, write-offs and the life of a refund.

use super::draft::Draft;
use super::{Effect, PlannedRefund};
use crate::change::OrderNotice;
use crate::money::amount::add_to;
use crate::money::quote::Payout;
use crate::money::{Initiator, Movement, Tender};
use crate::orders::eligibility::DisputeState;
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Order, REFUNDS_MAX, Refund, RefundId, RefundStatus};
use crate::orders::purchase::{TillMethod, TillPayment};
use crate::payments::debts::{DebtKind, OVERPAID_REASON, UNCONFIRMED_REFUND};
use crate::refusal::Refusal;

const REPAID_MESSAGE: &str =
    "The buyer repaid a chargeback by bank transfer, so the gateway cannot refund it.";

impl Draft<'_> {
    /// Gives `amount` to the buyer of `order`: it settles what they have not paid, and the rest is refunded.
    pub(super) fn credit(&mut self, order: usize, amount: i64, reason: &str) {
        let rest = self.settle_own(order, amount);
        self.refund(order, rest, reason);
    }

    /// Like [`settle_unpaid`](Self::settle_unpaid), but another [invoice](Order::has_own_invoice) falls only by what it
    /// no longer bills, such as a shared fee that ends with the tickets of `first`.
    pub(super) fn settle_own(&mut self, first: usize, mut amount: i64) -> i64 {
        let others = self.state.other_invoices(self.order(first));
        for &other in &others {
            let ended = amount.min(-self.account(other).paid()).max(0);
            amount -= ended - self.settle_account(other, ended);
        }
        let own = self.orders_from(first).filter(|order| !others.contains(order));
        own.fold(amount, |rest, order| self.settle_account(order, rest))
    }

    /// Settles invoices, chargebacks and bad debts with `amount`, and returns the rest.
    pub(super) fn settle_unpaid(&mut self, first: usize, amount: i64) -> i64 {
        self.orders_from(first).fold(amount, |rest, order| self.settle_account(order, rest))
    }

    fn settle_account(&mut self, order: usize, mut amount: i64) -> i64 {
        let account = self.account(order);
        let credited = take(&mut amount, &mut account.receivable);
        let returned = take(&mut amount, &mut account.charged_back);
        let recovered = amount.min(account.bad_debt);
        self.add_bad_debt(order, -recovered);
        self.quote.credited += credited;
        self.quote.already_returned += returned + recovered;
        amount - recovered
    }

    /// Returns the orders whose payments paid for `order`, newest first, and then the invoices that were overpaid.
    pub(crate) fn payers_of(&self, order: usize) -> Vec<usize> {
        let mut overpaid = self.state.other_invoices(self.order(order));
        overpaid.retain(|other| self.state.lent_by(self.order(*other)) > 0);
        (0..=order)
            .rev()
            .filter(|payer| self.orders_paid_by(*payer).contains(&order))
            .chain(overpaid)
            .collect()
    }

    /// Refunds `amount` for `order`, starting with the payments that paid for it.
    pub(super) fn refund(&mut self, order: usize, amount: i64, reason: &str) {
        let payers = self.context.steps.payers_of(self, order);
        self.refund_from(&payers, order, amount, reason);
    }

    /// Refunds `amount` for `order` from the payments of `payers`, and then from the purchase's others, newest first.
    pub(super) fn refund_from(&mut self, payers: &[usize], order: usize, mut amount: i64, reason: &str) {
        // No card has paid for a card.
        if self.order(order).kind().is_admission() {
            amount = self.refund_to_cards(payers, order, amount, reason);
        }
        self.refund_money(payers, order, amount, reason);
    }

    /// Like [`refund_from`](Self::refund_from), but gift cards get only what the other payments cannot refund.
    fn refund_money(&mut self, payers: &[usize], order: usize, mut amount: i64, reason: &str) {
        let mut parts = vec![0_i64; self.changes.len()];
        let others = (0..self.changes.len()).rev().filter(|other| !payers.contains(other));
        for payer in payers.iter().copied().chain(others) {
            if !self.state.surrendered.contains(&self.order(payer).id) {
                parts[payer] = amount.min(self.state.funds(self.order(payer))).max(0);
                amount -= parts[payer];
            }
        }
        for (payer, part) in parts.into_iter().enumerate().rev().filter(|(_payer, part)| *part > 0) {
            let id = self.order(payer).id;
            self.request_refund(payer, part, reason);
            if payer != order {
                self.add_remark(order, OrderAction::RefundedThrough { order: id, amount: part }, reason);
            }
        }
        if amount > 0 {
            let all: Vec<usize> = (0..self.changes.len()).collect();
            amount = self.refund_to_cards(&all, order, amount, reason);
        }
        // The rest pays for tickets at the venue's new owner.
        self.add_forfeited(order, amount);
        self.quote.already_returned += amount;
    }

    /// Returns the funds of `payer` without a chargeback that the buyer repaid by bank transfer.
    pub(super) fn gateway_funds(&self, payer: usize) -> i64 {
        let order = self.order(payer);
        let mut payments = self.state.purchase.payments.iter();
        let repaid = payments.find(|payment| (payment.order, payment.tender) == (order.id, Tender::Bank));
        self.state.funds(order) - repaid.map_or(0, |repaid| repaid.held.max(0))
    }

    /// Refunds `amount` from the payments of `payer`, whose funds must cover it. Tenders with the same payout share a refund.
    fn request_refund(&mut self, payer: usize, mut amount: i64, reason: &str) {
        if let Some(card) = self.context.credit {
            let id = self.push_refund(payer, amount, RefundStatus::PaidOtherwise, reason);
            self.pay_as_credit(payer, id, card, amount);
            return;
        }
        let order = self.order(payer);
        // The gateway may reject any refund of a payment that was charged back, so one transfer returns both parts.
        let needs_repayment = amount > self.gateway_funds(payer);
        let mut parts = Vec::new();
        for (tender, mut funds) in self.state.funds_by_tender(order) {
            let tender = if tender == Tender::Gateway && needs_repayment { Tender::Bank } else { tender };
            add_to(&mut parts, order.payout_for(tender), take(&mut amount, &mut funds));
        }
        for (payout, part) in parts {
            self.grant_refund(payer, payout, part, reason);
        }
    }

    fn grant_refund(&mut self, payer: usize, payout: Payout, amount: i64, reason: &str) {
        let status = match payout {
            Payout::BankTransfer if !self.order(payer).is_paid_without_gateway() => {
                RefundStatus::Unpaid { message: REPAID_MESSAGE.to_owned() }
            }
            Payout::AfterDispute => RefundStatus::Held,
            Payout::Gateway | Payout::BoxOffice | Payout::BankTransfer => RefundStatus::Requested,
        };
        let id = self.push_refund(payer, amount, status, reason);
        if payout == Payout::Gateway {
            self.add_effect(payer, Effect::SendRefund(id));
        }
        if self.refunds.iter().all(|other| other.amount < amount) {
            self.quote.payout = payout;
        }
        self.quote.amount += amount;
        self.refunds.push(PlannedRefund { order: self.order(payer).id, id, amount, payout });
    }

    pub(super) fn push_refund(
        &mut self,
        payer: usize,
        amount: i64,
        status: RefundStatus,
        reason: &str,
    ) -> RefundId {
        let context = self.context;
        let refunds = &mut self.order_mut(payer).refunds;
        refunds.push(Refund {
            amount,
            reason: reason.to_owned(),
            requested_at_ms: context.now_ms,
            status,
            task: None,
            by: context.actor.account(),
            actor: Some(context.actor.clone()),
            epoch: context.epoch,
        });
        // The cast is safe: manual refunds, tickets and gateway entries are limited, and each causes few entries.
        RefundId((refunds.len() - 1) as u16)
    }

    /// Notifies the buyer of the new refunds, except for the order whose own notice names its refund.
    pub(super) fn announce_refunds(&mut self, except: Option<usize>) {
        self.announce_card_refunds(except);
        for (payer, refund) in
            self.new_refunds().into_iter().filter(|(payer, _refund)| Some(*payer) != except)
        {
            self.notify(payer, OrderNotice::Refunded { refund: refund.id });
        }
    }

    /// Notifies the buyer of the new refunds, which return money that was already announced or disputed.
    pub(super) fn announce_sent_refunds(&mut self) {
        self.announce_card_refunds(None);
        for (payer, PlannedRefund { id: refund, payout, .. }) in self.new_refunds() {
            match payout {
                Payout::Gateway => self.notify(payer, OrderNotice::RefundSent { refund }),
                Payout::BoxOffice | Payout::BankTransfer => {
                    self.notify(payer, OrderNotice::Refunded { refund })
                }
                Payout::AfterDispute => {}
            }
        }
    }

    fn new_refunds(&self) -> Vec<(usize, PlannedRefund)> {
        let payer =
            |refund: &PlannedRefund| self.state.orders.iter().position(|order| order.id == refund.order);
        self.refunds.iter().filter_map(|refund| Some((payer(refund)?, *refund))).collect()
    }

    /// Drops up to `amount` of the refunds of `payer` that no gateway is working on, because the buyer already has the
    /// money. Returns the rest of `amount`.
    pub(super) fn drop_refunds(&mut self, payer: usize, mut amount: i64) -> i64 {
        let is_manual = self.order(payer).is_paid_without_gateway();
        for index in 0..self.order(payer).refunds.len() {
            let status = &self.order(payer).refunds[index].status;
            if amount > 0 && (status.is_unsent() || (is_manual && status.is_owed())) {
                let refund = &mut self.order_mut(payer).refunds[index];
                let mut rest = refund.amount;
                let reason = refund.reason.clone();
                let status = std::mem::replace(&mut refund.status, RefundStatus::Dropped);
                take(&mut amount, &mut rest);
                if rest > 0 {
                    self.push_refund(payer, rest, status, &reason);
                }
            }
        }
        amount
    }

    /// Lists up to `amount` of the dropped unconfirmed refunds as debts again, because the money that offset them has come
    /// back. A new refund could pay them twice. Returns the rest of `amount`.
    pub(crate) fn restore_unconfirmed_refunds(&mut self, first: usize, mut amount: i64) -> i64 {
        for payer in self.orders_from(first) {
            let order = self.order(payer);
            let part = amount.min(order.offset_unconfirmed_amount()).min(self.state.funds(order));
            if part > 0 && !self.state.surrendered.contains(&order.id) {
                amount -= part;
                self.push_refund(
                    payer,
                    part,
                    RefundStatus::Unpaid { message: UNCONFIRMED_REFUND.to_owned() },
                    "",
                );
            }
        }
        amount
    }

    /// Offsets refunds that are not sent against what the buyer has not paid.
    pub(super) fn offset_refunds(&mut self, first: usize) {
        let accounts = self.state.purchase.accounts.iter();
        let unpaid: i64 =
            accounts.map(|account| account.receivable + account.charged_back + account.bad_debt).sum();
        let rest = self.orders_from(first).fold(unpaid, |rest, payer| self.drop_refunds(payer, rest));
        self.settle_unpaid(first, unpaid - rest);
    }

    pub(super) fn receive(&mut self, order: usize, tender: Tender, amount: i64) -> Result<(), Refusal> {
        if amount <= 0 {
            return Err(Refusal::AmountMismatch);
        }
        // A restored till sale that gets no seats lists how it was paid.
        let payer = self.order(order);
        let listed = payer.till_payments().iter().skip(payer.posted_till_payments().len());
        let mut movements: Vec<Movement> = listed.map(Movement::from).collect();
        let unlisted = amount - movements.iter().map(|movement| movement.amount).sum::<i64>();
        movements.push(Movement::new(tender, unlisted));
        movements.into_iter().for_each(|movement| self.move_money(order, movement));
        let is_sold = self.account(order).lines.iter().any(|line| line.is_sold);
        if tender == Tender::Bank {
            self.add_remark(order, OrderAction::InvoicePaid(amount), self.context.reason);
        }
        // The buyer sees a refund's reason, but the note on a recorded payment is for staff.
        let reason = if tender == Tender::Bank { "" } else { self.context.reason };
        let mut excess = self.settle_unpaid(order, amount);
        if tender == Tender::Bank {
            excess -= self.context.steps.undo_recovered_reductions(self, order, excess);
        }
        let payers = self.context.steps.payers_of(self, order);
        self.refund_money(&payers, order, excess, if is_sold { OVERPAID_REASON } else { reason });
        Ok(())
    }

    pub(super) fn write_off(&mut self, order: usize) -> Result<(), Refusal> {
        let account = self.account(order);
        let amount = std::mem::take(&mut account.receivable) + std::mem::take(&mut account.charged_back);
        if amount == 0 && account.remainder() == 0 {
            return Err(Refusal::NoDebt);
        }
        account.keeps_remainder |= amount == 0;
        self.add_bad_debt(order, amount);
        self.add_remark(order, OrderAction::InvoiceWrittenOff(amount), self.context.reason);
        Ok(())
    }

    pub(super) fn finish_refund(
        &mut self,
        payer: usize,
        id: RefundId,
        result: &Result<(), String>,
    ) -> Result<(), Refusal> {
        let index = usize::from(id.0);
        let refund = self.order(payer).refunds.get(index).ok_or(Refusal::UnknownRefund)?;
        let was_dropped = refund.status == RefundStatus::Dropped;
        let is_accepted = self.context.steps.accepts_late_result(self.order(payer), id, result);
        let moved = match (&refund.status, result) {
            _ if self.order(payer).is_paid_without_gateway() => return Err(Refusal::UnknownRefund),
            (RefundStatus::Requested, Ok(())) => -refund.amount,
            (RefundStatus::Unpaid { .. }, Ok(())) if refund.is_unconfirmed() => -refund.amount,
            (RefundStatus::Held | RefundStatus::Dropped, Ok(())) if is_accepted => -refund.amount,
            (RefundStatus::Requested, Err(_)) => 0,
            // Once the failure is recorded, an earlier report of success that arrives late is stale.
            (RefundStatus::Unpaid { .. }, Err(_)) if is_accepted => 0,
            (RefundStatus::Dropped, Err(message)) if is_accepted => {
                self.add_remark(payer, OrderAction::RefundFailed(id), message);
                return Ok(());
            }
            (RefundStatus::Settled, Err(_)) => refund.amount,
            _stale => return Ok(()),
        };
        self.move_money(payer, Movement::new(Tender::Gateway, moved));
        match result {
            Ok(()) => self.order_mut(payer).refunds[index].status = RefundStatus::Settled,
            Err(message) => self.fail_refund(payer, id, message),
        }
        if was_dropped {
            self.offset_late_refund(payer, -moved);
        }
        Ok(())
    }

    /// Books the payment of a refund that was dropped. It pays the part that stayed owed. The buyer has received the other
    /// part twice: after a chargeback that is a balance for staff, and otherwise a refund at the gateway.
    fn offset_late_refund(&mut self, payer: usize, amount: i64) {
        let mut rest = self.orders_from(payer).fold(amount, |rest, other| self.drop_refunds(other, rest));
        let forfeited = rest.min(self.account(payer).forfeited);
        self.add_forfeited(payer, -forfeited);
        rest -= forfeited;
        let listed: i64 = self.state.purchase.accounts.iter().map(|account| account.charged_back).sum();
        let unpaid = rest.min((self.lost_in_disputes() - listed).max(0));
        self.account(payer).charged_back += unpaid;
        self.apply_gateway_refund(payer, rest - unpaid);
    }

    /// Keeps a failed refund as owed, as far as the buyer does not have the money already.
    pub(super) fn fail_refund(&mut self, payer: usize, id: RefundId, message: &str) {
        let index = usize::from(id.0);
        self.order_mut(payer).refunds[index].status = RefundStatus::Unpaid { message: message.to_owned() };
        self.add_remark(payer, OrderAction::RefundFailed(id), message);
        // Without a limit, every dispute could add an entry for every refund, until their numbers overflow.
        let has_room = self.order(payer).refunds.len() < 2 * REFUNDS_MAX;
        let may_be_paid = self.context.steps.forbids_successor(&self.order(payer).refunds[index]);
        if has_room && !may_be_paid && self.order(payer).dispute_state() == DisputeState::Open {
            // Gateways reject refunds of a disputed payment. Its idempotency key is spent, so a new refund waits.
            let refund = &mut self.order_mut(payer).refunds[index];
            let amount = refund.amount;
            let reason = refund.reason.clone();
            refund.status = RefundStatus::Retried;
            self.push_refund(payer, amount, RefundStatus::Held, &reason);
        }
        let entries = self.order(payer).refunds.len();
        self.offset_refunds(payer);
        // If only a part of the refund is still owed, that part is a new entry.
        for index in std::iter::once(index).chain(entries..self.order(payer).refunds.len()) {
            if matches!(self.order(payer).refunds[index].status, RefundStatus::Unpaid { .. }) {
                self.notify(payer, OrderNotice::RefundFailed { refund: RefundId(index as u16) });
            }
        }
    }

    pub(super) fn retry_refund(&mut self, payer: usize, id: RefundId) -> Result<(), Refusal> {
        if self.order(payer).refunds.get(usize::from(id.0)).is_some_and(Refund::is_unconfirmed) {
            // A new idempotency key could pay it twice.
            self.order_mut(payer).refunds[usize::from(id.0)].status = RefundStatus::Requested;
            self.add_effect(payer, Effect::SendRefund(id));
            return Ok(());
        }
        let (kind, amount) = self.close_debt(payer, id, RefundStatus::Retried)?;
        if kind != DebtKind::Failed {
            return Err(Refusal::NoDebt);
        }
        self.refund_again(payer, amount, self.context.reason);
        self.announce_sent_refunds();
        Ok(())
    }

    /// Requests the successor of a refund from the same payment, unless a bank or the gateway has emptied that.
    pub(super) fn refund_again(&mut self, payer: usize, amount: i64, reason: &str) {
        if self.state.funds(self.order(payer)) >= amount {
            self.request_refund(payer, amount, reason);
        } else {
            self.credit(payer, amount, reason);
        }
    }

    pub(super) fn pay_otherwise(&mut self, payer: usize, id: RefundId) -> Result<(), Refusal> {
        let amount = self.mark_paid_otherwise(payer, id)?;
        self.move_money(payer, Movement::new(Tender::Bank, -amount));
        Ok(())
    }

    /// Closes a debt and returns its amount. The caller must move the money.
    pub(super) fn mark_paid_otherwise(&mut self, payer: usize, id: RefundId) -> Result<i64, Refusal> {
        let (_kind, amount) = self.close_debt(payer, id, RefundStatus::PaidOtherwise)?;
        self.add_remark(payer, OrderAction::RefundPaidOtherwise(id), self.context.reason);
        self.notify(payer, OrderNotice::RefundSent { refund: id });
        Ok(amount)
    }

    pub(super) fn forfeit_refund(&mut self, payer: usize, id: RefundId) -> Result<(), Refusal> {
        let (_kind, amount) = self.close_debt(payer, id, RefundStatus::WrittenOff)?;
        self.add_forfeited(payer, amount);
        self.add_remark(payer, OrderAction::RefundWrittenOff(id), self.context.reason);
        Ok(())
    }

    /// Gives a debt its final status, and returns its kind and amount.
    fn close_debt(
        &mut self,
        payer: usize,
        id: RefundId,
        status: RefundStatus,
    ) -> Result<(DebtKind, i64), Refusal> {
        let debt =
            self.order(payer).debts().into_iter().find(|debt| debt.refund == id).ok_or(Refusal::NoDebt)?;
        let refund = &mut self.order_mut(payer).refunds[usize::from(id.0)];
        refund.amount = debt.amount;
        if let RefundStatus::Failed { .. } = std::mem::replace(&mut refund.status, status) {
            // Below feature level 9, a failed refund was no longer owed, so it is granted again.
            let forfeited = debt.amount.min(self.account(payer).forfeited);
            self.add_forfeited(payer, -forfeited);
            let lines = self.lines_where(|order, _line| order == payer);
            self.reduce_lines(&lines, debt.amount - forfeited);
        }
        Ok((debt.kind, debt.amount))
    }

    pub(super) fn pay_out(
        &mut self,
        payer: usize,
        only: Option<RefundId>,
        cash_increment: i64,
    ) -> Result<(), Refusal> {
        if self.order(payer).payout() != Payout::BoxOffice {
            return Err(Refusal::NoDebt);
        }
        let order = self.order_mut(payer);
        let mut amount = 0;
        for (index, refund) in (0..).zip(&mut order.refunds) {
            if refund.status == RefundStatus::Requested && only.is_none_or(|id| id.0 == index) {
                refund.status = RefundStatus::Settled;
                amount += refund.amount;
            }
        }
        if amount == 0 {
            return Err(Refusal::NoDebt);
        }
        let payouts = order.till_payouts(amount, cash_increment);
        let mut movements: Vec<Movement> = payouts.iter().map(Movement::from).collect();
        let unlisted = amount + movements.iter().map(|movement| movement.amount).sum::<i64>();
        movements.push(Movement::new(order.tender(), -unlisted));
        order.record_till_payouts(payouts);
        movements.into_iter().for_each(|movement| self.move_money(payer, movement));
        self.add_remark(payer, OrderAction::PaidOut(amount), "");
        Ok(())
    }

    pub(super) fn pay_out_rest(&mut self, payer: usize) {
        // A void that was adopted from another history has no clerk.
        let order = self.order(payer);
        let branch = [self.context.actor.into(), Initiator::System];
        let recorded = order.remarks().filter_map(|(_at_ms, remark)| {
            let OrderAction::PaidOut(amount) = remark.action else { return None };
            branch.contains(&remark.actor.as_ref()?.into()).then_some(amount)
        });
        let rest = order.total - recorded.sum::<i64>();
        if rest <= 0 || order.payout() != Payout::BoxOffice || *self.context.actor == Actor::System {
            return;
        }
        let mut unlisted = rest;
        let tender = order.tender();
        let mut payouts = order.till_payments().to_vec();
        payouts.retain(|payment| payment.amount > 0);
        // The branch reversed each payment. The latest payouts have booked a part of that.
        self.context.steps.deduct_latest_payouts(order, &mut payouts, order.total - rest);
        payouts.sort_by_key(|payment| payment.method != TillMethod::Card);
        for payout in &mut payouts {
            let amount = take(&mut unlisted, &mut payout.amount);
            (payout.amount, payout.rounding) =
                (-amount, if payout.amount == 0 { -payout.rounding } else { 0 });
            self.move_money(payer, Movement::from(&*payout));
        }
        payouts.retain(|payout| payout.amount != 0);
        self.order_mut(payer).add_till_payments(payouts);
        self.move_money(payer, Movement::new(tender, -unlisted));
        self.push_refund(payer, rest, RefundStatus::Settled, self.context.reason);
        self.add_remark(payer, OrderAction::PaidOut(rest), "");
        self.add_bad_debt(payer, rest);
        self.offset_refunds(payer);
    }
}

impl Order {
    /// Returns whether the gateway's result counts for a refund that is no longer requested.
    pub(crate) fn accepts_late_result(&self, id: RefundId, result: &Result<(), String>) -> bool {
        match result {
            // A held refund succeeds if a history that a rollback lost has sent it.
            Ok(()) => self.refunds[usize::from(id.0)].status == RefundStatus::Held || self.may_have_paid(id),
            Err(message) => !message.starts_with(UNCONFIRMED_REFUND) && self.may_have_paid(id),
        }
    }

    /// Deducts the order's latest till payouts from `payments`, until they cover `booked`.
    pub(crate) fn deduct_latest_payouts(&self, payments: &mut [TillPayment], mut booked: i64) {
        for latest in self.till_payments().iter().rev().filter(|payment| payment.amount < 0) {
            if booked > 0
                && let Some(payment) = payments.iter_mut().find(|payment| payment.method == latest.method)
            {
                booked += latest.amount;
                payment.amount = (payment.amount + latest.amount).max(0);
                payment.rounding += latest.rounding;
            }
        }
    }
}

impl Refund {
    /// Returns whether a new refund in place of this failed one could pay the amount twice.
    pub(crate) fn forbids_successor(&self) -> bool {
        self.is_unconfirmed()
    }
}

/// Lowers both amounts by the smaller one, and returns it.
pub(super) fn take(first: &mut i64, second: &mut i64) -> i64 {
    let amount = (*first).min(*second);
    *first -= amount;
    *second -= amount;
    amount
}
