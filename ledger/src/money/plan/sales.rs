//! Sales, exchanges, cancellations and reductions.

use std::collections::BTreeMap;

use super::Effect;
use super::draft::{Draft, LineId};
use crate::change::OrderNotice;
use crate::command::CancellingParty;
use crate::exchanges::{Replacement, Successor};
use crate::money::amount::round_to_steps;
use crate::money::{Item, Line, Movement, Payment, Tender, TransactionCause};
use crate::orders::eligibility::Prohibition;
use crate::orders::history::{MAX_REMARKS, OrderAction};
use crate::orders::order::{REFUNDS_MAX, RefundStatus};
use crate::pricing::LineRefund;
use crate::refusal::Refusal;

/// The stored reason of a refund that an exchange for cheaper tickets grants.
pub const EXCHANGE_REFUND_REASON: &str = "Price difference of an exchange.";

impl Draft<'_> {
    pub(super) fn sell(&mut self, order: usize) -> Result<TransactionCause, Refusal> {
        if self.account(order).lines.iter().any(|line| line.is_sold) {
            return Ok(TransactionCause::Sale);
        }
        (0..self.account(order).lines.len()).for_each(|line| self.set_sold((order, line), true));
        for member in self.members_of(order) {
            (0..self.account(member).lines.len()).for_each(|line| self.set_sold((member, line), true));
            let own = self.state.purchase.payments_of(self.order(member)).next().copied();
            if let Some(invoice) = own.filter(|payment| payment.due > 0) {
                self.collect(member, invoice)?;
                continue;
            }
            let total = self.order(member).total;
            self.changes[member].exchange_credit = total;
            self.changes[order].exchange_credit -= total;
        }
        self.debit_cards(order);
        for payment in self.state.purchase.payments_due(self.order(order)) {
            self.collect(order, payment)?;
        }
        let Some(replacement) = self.order(order).replacement().cloned() else {
            return Ok(TransactionCause::Sale);
        };
        self.replace(order, &replacement).and(Ok(TransactionCause::Exchange))
    }

    /// If `order` is the first order of a basket, returns the members that it pays for. Before the sale, those are all.
    pub(super) fn members_of(&self, order: usize) -> Vec<usize> {
        (1..self.changes.len())
            .filter(|other| order == 0 && self.order(*other).other_payer().is_some())
            .collect()
    }

    /// Books the amount that is due from one payment of a sale. Money through the bank arrives later.
    fn collect(&mut self, order: usize, payment: Payment) -> Result<(), Refusal> {
        let listed: Vec<Movement> = self.order(order).till_payments().iter().map(Movement::from).collect();
        if payment.tender == Tender::Bank {
            self.account(order).receivable += payment.due;
            self.offset_refunds(order);
        } else if listed.is_empty() || payment.tender != self.order(order).tender() {
            self.move_money(order, Movement::new(payment.tender, payment.due));
        } else if listed.iter().map(|movement| movement.amount).sum::<i64>() == payment.due {
            listed.into_iter().for_each(|movement| self.move_money(order, movement));
        } else {
            return Err(Refusal::AmountMismatch);
        }
        Ok(())
    }

    /// Reverses the lines that the order `new` replaces. They pay its credit and the fee, and the rest is refunded.
    fn replace(&mut self, new: usize, replacement: &Replacement) -> Result<(), Refusal> {
        let old = self.state.orders.iter().position(|order| order.id == replacement.order);
        let old = old.ok_or(Refusal::UnknownOrder)?;
        let tickets = replacement.indices();
        let steps = self.context.steps;
        let mut lines = steps.exchanged_lines(&self.state, old, &tickets, self.order(new).performance);
        steps.leave_donation(&self.state, &mut lines, self.order(new).lines());
        lines.extend(steps.extras_of_lost_exchange(self, old, new, &lines, replacement.price));
        let Replacement { credit, fee, .. } = *replacement;
        let surplus = self.open_total(&lines) - credit;
        self.inherit_reductions(old, new, replacement);
        self.inherit_shared_fees(new, &lines);
        let retained = steps.spread_exchange_fee(self, old, new, &lines, fee.min(surplus));
        self.assign_credit(old, new, &lines, &retained, credit);
        self.move_visits(new, replacement);
        let released = self.reverse(&lines, &retained);
        // An exchange that was priced below feature level 15 ignored reductions. They stay with the tickets.
        self.reduce_lines(&self.lines_where(|order, _line| order == new), -surplus);

        let first_order = self.order(0).id;
        let order = self.order(new).id;
        let part = self.order_mut(old).purchase_part();
        part.first_order = first_order;
        let indices = replacement.tickets.iter().map(|ticket| ticket.index).collect();
        part.successors.push(Successor { order, tickets: indices, credit });
        self.share_dispute_states();
        self.add_remark(old, OrderAction::ExchangedFor(order), "");
        self.add_remark(new, OrderAction::ExchangedFrom(replacement.order), "");
        self.add_effect(old, Effect::Replace(tickets));
        self.credit(old, (released - credit).max(0), EXCHANGE_REFUND_REASON);
        // The buyer must learn that the seller pays this part by hand.
        if self.order(0).is_imported()
            && let Some(refund) = self.refunds.iter().find(|refund| refund.order == first_order)
        {
            self.notify(0, OrderNotice::Refunded { refund: refund.id });
        }
        Ok(())
    }

    /// Moves `credit` to the order `new`. The add-ons of other orders give their part, and the order `old` the rest.
    fn assign_credit(&mut self, old: usize, new: usize, lines: &[LineId], retained: &[i64], mut credit: i64) {
        self.changes[new].exchange_credit = credit;
        for (id, retained) in lines.iter().zip(retained).filter(|(id, _retained)| id.0 != old) {
            let part = credit.min(self.line(*id).open().gross() - retained);
            self.changes[id.0].exchange_credit -= part;
            credit -= part;
        }
        self.changes[old].exchange_credit = -credit;
    }

    /// Divides the `fee` of an exchange among the replaced `lines`. Add-ons that end bear their own share. The rest is
    /// for cheaper tickets, because the other extras and the nonrefundable fees move to the order `new`.
    pub(crate) fn spread_exchange_fee(&self, old: usize, new: usize, lines: &[LineId], fee: i64) -> Vec<i64> {
        let (ended, replaced): (Vec<LineId>, Vec<LineId>) = lines
            .iter()
            .copied()
            .partition(|id| self.state.missing_add_on(*id, self.order(new).lines()).is_some());
        let of_ended = self.spread(fee, &self.retained_by_policy(old, &ended));
        let rest = fee - of_ended.iter().sum::<i64>();
        let of_replaced =
            self.spread_by_rank(rest, &replaced, |id| u8::from(self.line(id).item != Item::Ticket));
        let shares: BTreeMap<LineId, i64> =
            ended.into_iter().zip(of_ended).chain(replaced.into_iter().zip(of_replaced)).collect();
        lines.iter().map(|id| shares[id]).collect()
    }

    /// Returns the extras of the order `old` if an exchange's `price` covers them besides `lines`. A lost exchange took
    /// them along if a chargeback, which is replayed later, had canceled the other tickets.
    pub(crate) fn extras_of_lost_exchange(
        &self,
        old: usize,
        new: usize,
        lines: &[LineId],
        price: i64,
    ) -> Vec<LineId> {
        let mut extras =
            self.lines_where(|order, line| order == old && line.is_sold && line.ticket.is_none());
        extras.retain(|id| !lines.contains(id));
        self.context.steps.leave_donation(&self.state, &mut extras, self.order(new).lines());
        let sum = |lines: &[LineId]| lines.iter().map(|id| self.line(*id).price.gross()).sum::<i64>();
        if sum(&extras) > 0 && sum(lines) + sum(&extras) == price { extras } else { Vec::new() }
    }

    /// Records for each new ticket the reductions that its price includes, so that the next exchange keeps them too.
    fn inherit_reductions(&mut self, old: usize, new: usize, replacement: &Replacement) {
        let account = &self.state.purchase.accounts[old];
        let by_ticket = |amount: fn(&Line) -> i64| -> Vec<i64> {
            replacement.tickets.iter().map(|ticket| account.sum_for_ticket(ticket.index, amount)).collect()
        };
        let priced = replacement.price - replacement.credit - replacement.refund - replacement.fee;
        let added = self.spread(priced, &by_ticket(|line| line.reduced.gross()));
        let earlier = by_ticket(|line| line.inherited);
        let tickets = self.account(new).lines.iter_mut().filter(|line| line.item == Item::Ticket);
        for ((line, earlier), added) in tickets.zip(earlier).zip(added) {
            line.inherited = earlier + added;
        }
    }

    pub(super) fn cancel(
        &mut self,
        order: usize,
        tickets: &[usize],
        party: CancellingParty,
        refund: Option<i64>,
    ) -> Result<(), Refusal> {
        self.check_tickets(order, tickets)?;
        let lines = if self.order(order).is_unpaid_transfer() && self.order(order).is_in_basket() {
            // One transfer books the whole basket or nothing.
            self.lines_where(|_order, line| line.is_sold)
        } else {
            self.state.lines_ended_by(&tickets.iter().map(|ticket| (order, *ticket)).collect::<Vec<_>>())
        };
        if let Some(amount) = refund.filter(|amount| *amount != 0) {
            self.check_refund(amount, self.open_total(&lines))?;
        }
        self.assign_gateway_refunds(&lines, refund.unwrap_or(0));
        // Add-ons that an exchange has stranded end under the terms of the replaced tickets.
        let replaced = self.order(order).replacement().filter(|_replacement| tickets.is_empty());
        let terms = replaced.and_then(|old| self.state.orders.iter().position(|other| other.id == old.order));
        let mut retained = match (refund, party) {
            (Some(amount), _) => self.spread_retained(&lines, self.open_total(&lines) - amount),
            // After a rescheduling, even fees that are never refunded go back.
            (None, CancellingParty::Buyer) if self.context.now_ms >= self.order(order).whole_until_ms => {
                self.retained_by_policy(terms.unwrap_or(order), &lines)
            }
            (None, CancellingParty::Buyer | CancellingParty::Seller) => vec![0; lines.len()],
        };
        if refund.is_none() && party == CancellingParty::Buyer {
            self.withhold_group_discount(order, &lines, &mut retained);
        } else if refund.is_none() {
            self.withhold_for_free_tickets(order, &lines, &mut retained);
        }
        let mut released = self.reverse(&lines, &retained);
        if refund.is_none() {
            released += self.release_group_discount(order);
        }
        self.add_effect(order, Effect::Cancel(tickets.to_vec(), party));
        self.credit(order, released, self.context.reason);
        self.announce_refunds(Some(order));
        Ok(())
    }

    pub(super) fn cancel_elsewhere(&mut self, order: usize, tickets: &[usize]) -> Result<(), Refusal> {
        if !self.order(order).is_imported() || self.order(order).has_exchanges() {
            return Err(Prohibition::WrongParty.into());
        }
        self.cancel(order, tickets, CancellingParty::Seller, None)?;
        if let Some(refund) = self.refunds.first().copied() {
            self.order_mut(order).refunds[usize::from(refund.id.0)].status = RefundStatus::Settled;
            self.move_money(order, Movement::new(Tender::Elsewhere, -refund.amount));
        }
        Ok(())
    }

    /// Counts refunds that were issued at the gateway against the tickets that are now canceled, so that none is
    /// refunded twice. `reserved` of the lines' open amount stays.
    pub(super) fn assign_gateway_refunds(&mut self, lines: &[LineId], reserved: i64) {
        let mut others = self.lines_where(|_order, line| line.is_sold && line.unassigned > 0);
        others.retain(|id| lines.binary_search(id).is_err());
        if others.is_empty() {
            return;
        }
        let moved = self.undo_reductions(&others, self.open_total(lines) - reserved, |line| line.unassigned);
        self.reduce_lines(lines, moved);
    }

    /// Returns what the refund policy of `order` keeps of each line. The refund is rounded up to the currency's step.
    fn retained_by_policy(&self, order: usize, lines: &[LineId]) -> Vec<i64> {
        let order = self.order(order);
        let keep = |(id, open): (&LineId, i64)| match self.refund_rule(*id) {
            LineRefund::ByPolicy => open - order.refund_for_price(open, self.context.now_ms),
            LineRefund::Refunded => 0,
            LineRefund::Retained => open,
        };
        let retained: Vec<i64> = lines.iter().map(|id| (id, self.open_money(*id))).map(keep).collect();
        let granted = self.open_total(lines) - retained.iter().sum::<i64>();
        let rounding = self.spread((-granted).rem_euclid(order.currency.price_step()), &retained);
        let mut retained: Vec<i64> =
            retained.into_iter().zip(rounding).map(|(retained, rounding)| retained - rounding).collect();
        round_to_steps(&mut retained, &self.open_amounts(lines), order.currency.price_step());
        retained
    }

    pub(super) fn reduce(
        &mut self,
        order: usize,
        amount: Option<i64>,
        tickets: &[usize],
    ) -> Result<(), Refusal> {
        self.check_tickets(order, tickets)?;
        let is_chosen = |line: &Line| {
            tickets.is_empty() || line.ticket.is_some_and(|index| tickets.contains(&index.into()))
        };
        let lines = self.lines_where(|other, line| other == order && is_chosen(line));
        let forfeited = if tickets.is_empty() { self.account(order).forfeited } else { 0 };
        let funds: i64 = self.state.orders.iter().map(|payer| self.state.funds(payer)).sum();
        let open: i64 = lines.iter().map(|id| self.open_money(*id)).sum();
        let mut max = (funds + self.gift_card_funds()).min(open + forfeited);
        if self.state.has_separate_invoices() {
            // The payments of other invoices do not refund a part that was written off.
            max = max.min(self.account(order).paid() + forfeited);
        }
        let amount = amount.unwrap_or(max);
        self.check_refund(amount, max)?;
        self.check_refund_count()?;
        let reduced: i64 = self.reduce_lines(&lines, amount).iter().sum();
        self.add_forfeited(order, reduced - amount);
        self.quote.price = amount;
        self.refund(order, amount, self.context.reason);
        self.announce_refunds(None);
        Ok(())
    }

    pub(super) fn refund_lines(
        &mut self,
        order: usize,
        amount: Option<i64>,
        indices: &[u16],
    ) -> Result<(), Refusal> {
        let mut lines: Vec<LineId> = indices.iter().map(|index| (order, usize::from(*index))).collect();
        lines.sort_unstable();
        lines.dedup();
        if lines.last().ok_or(Refusal::EmptySelection)?.1 >= self.account(order).lines.len() {
            return Err(Refusal::UnknownTicket);
        }
        let max: i64 = lines.iter().map(|id| self.open_money(*id)).sum();
        let amount = amount.unwrap_or(max);
        self.check_refund(amount, max)?;
        self.check_refund_count()?;
        // Lowering an unpaid invoice adds a posting, but no refund.
        if self.order(order).postings.len() >= MAX_REMARKS {
            return Err(Refusal::HistoryFull);
        }
        let is_optional = |line: &Line| matches!(line.item, Item::AddOn | Item::Donation);
        let mut payers = self.payers_of(order);
        if lines.iter().all(|id| is_optional(self.line(*id))) {
            // An exchange only carries these along, so its own payment was for the tickets.
            payers.reverse();
        }
        let (ended, lowered): (Vec<LineId>, Vec<LineId>) = lines.into_iter().partition(|id| {
            let line = self.line(*id);
            amount == max && is_optional(line) && line.is_sold && line.open().gross() > 0
        });
        let reduction = amount - self.reverse(&ended, &vec![0; ended.len()]);
        self.reduce_lines(&lowered, reduction);
        self.quote.price += reduction;
        let rest = self.settle_own(order, amount);
        self.refund_from(&payers, order, rest, self.context.reason);
        // If a write-off or chargeback absorbs it all, the buyer gains nothing, and a restore would not detect the change.
        if self.quote.amount + self.quote.credited == 0 {
            return Err(Refusal::RefundTooHigh { max: 0 });
        }
        self.announce_refunds(None);
        Ok(())
    }

    fn check_refund_count(&self) -> Result<(), Refusal> {
        if self.state.orders.iter().any(|payer| payer.refunds.len() >= REFUNDS_MAX) {
            return Err(Refusal::Invalid(format!("an order has at most {REFUNDS_MAX} refunds")));
        }
        Ok(())
    }

    fn check_tickets(&self, order: usize, tickets: &[usize]) -> Result<(), Refusal> {
        let are_known = tickets.iter().all(|index| *index < self.order(order).tickets.len());
        if are_known { Ok(()) } else { Err(Refusal::UnknownTicket) }
    }

    fn check_refund(&self, amount: i64, max: i64) -> Result<(), Refusal> {
        let step = self.order(0).currency.price_step();
        if amount > max || max <= 0 {
            Err(Refusal::RefundTooHigh { max: max.max(0) })
        } else if amount <= 0 {
            Err(Refusal::Invalid("the amount of a refund is positive".to_owned()))
        } else if amount < max && amount % step != 0 {
            Err(Refusal::Invalid(format!(
                "a refund in this currency must be a multiple of {step} minor units"
            )))
        } else {
            Ok(())
        }
    }
}
