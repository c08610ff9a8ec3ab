//! Selecting, reducing and reversing lines.

use std::collections::BTreeSet;

use super::draft::{Draft, LineId};
use crate::ids::PerformanceId;
use crate::money::amount::spread;
use crate::money::{Item, Line, PurchaseState};
use crate::orders::order::Order;
use crate::pricing::{LineKind, LineRefund, OrderLine};

/// The index of an order, and of one of its tickets.
pub(crate) type TicketIndex = (usize, usize);

impl PurchaseState {
    pub(crate) fn line(&self, (order, line): LineId) -> &Line {
        &self.purchase.accounts[order].lines[line]
    }

    /// Returns the lines that an exchange of `tickets` for seats of `target` reverses, in ascending order. Add-ons leave
    /// their performance only with the purchase's last ticket for it.
    pub(crate) fn exchanged_lines(
        &self,
        order: usize,
        tickets: &[usize],
        target: PerformanceId,
    ) -> Vec<LineId> {
        let mut lines = self.own_exchanged_lines(order, tickets);
        let performance = self.orders[order].performance;
        if target != performance {
            let is_add_on = |id: &LineId| {
                self.line(*id).item == Item::AddOn && self.orders[id.0].performance == performance
            };
            let tickets: Vec<TicketIndex> = tickets.iter().map(|ticket| (order, *ticket)).collect();
            lines.retain(|id| !is_add_on(id));
            lines.extend(self.lines_ended_by(&tickets).into_iter().filter(is_add_on));
            lines.sort_unstable();
        }
        lines
    }

    /// Returns the sold lines of `tickets`, and with the order's last ticket all of its others.
    pub(crate) fn own_exchanged_lines(&self, order: usize, tickets: &[usize]) -> Vec<LineId> {
        let is_chosen = |line: &Line| line.ticket.is_some_and(|index| tickets.contains(&index.into()));
        let own = &self.purchase.accounts[order].lines;
        let is_last = own.iter().all(|line| !line.is_sold || line.item != Item::Ticket || is_chosen(line));
        self.lines_where(|other, line| other == order && line.is_sold && (is_last || is_chosen(line)))
    }

    /// Removes the donation from the `lines` that an exchange reverses, so that it stays with its order. An exchange that
    /// was `quoted` below feature level 22 has a copy of the donation, and still moves it.
    pub(crate) fn leave_donation(&self, lines: &mut Vec<LineId>, quoted: &[OrderLine]) {
        if quoted.iter().all(|line| line.kind != LineKind::Donation) {
            lines.retain(|id| self.line(*id).item != Item::Donation);
        }
    }

    /// Returns the order line of `id` if it is an add-on that the `new` lines of an exchange lack.
    pub(crate) fn missing_add_on(&self, id: LineId, new: &[OrderLine]) -> Option<&OrderLine> {
        let old = self.orders[id.0].lines().get(id.1)?;
        (old.add_on().is_some() && new.iter().all(|line| line.kind != old.kind)).then_some(old)
    }

    /// Returns whether all order fees of each order also cover the tickets of the other.
    pub(crate) fn share_fees(&self, first: &Order, second: &Order) -> bool {
        !self.purchase.has_separate_fees || self.origin(first).id == self.origin(second).id
    }

    fn lines_where(&self, filter: impl Fn(usize, &Line) -> bool) -> Vec<LineId> {
        let accounts = self.purchase.accounts.iter().enumerate();
        let ids =
            accounts.flat_map(|(order, account)| (0..account.lines.len()).map(move |line| (order, line)));
        ids.filter(|id| filter(id.0, self.line(*id))).collect()
    }

    /// Returns the sold lines that end with `tickets`, in ascending order.
    pub(super) fn lines_ended_by(&self, tickets: &[TicketIndex]) -> Vec<LineId> {
        let tickets: BTreeSet<TicketIndex> = tickets.iter().copied().collect();
        let is_chosen =
            |order, line: &Line| line.ticket.is_some_and(|index| tickets.contains(&(order, index.into())));
        let kept = self
            .lines_where(|order, line| line.is_sold && line.item == Item::Ticket && !is_chosen(order, line));
        let has_ticket = |performance| kept.iter().any(|id| self.orders[id.0].performance == performance);
        self.lines_where(|order, line| {
            line.is_sold
                && match line.item {
                    Item::Ticket | Item::TicketFee | Item::StoredValue => is_chosen(order, line),
                    Item::AddOn => !has_ticket(self.orders[order].performance),
                    Item::OrderFee if !line.is_shared => {
                        !kept.iter().any(|id| self.share_fees(&self.orders[order], &self.orders[id.0]))
                    }
                    Item::OrderFee | Item::Donation => kept.is_empty(),
                }
        })
    }
}

impl Draft<'_> {
    /// Returns the lines that `filter` accepts, given their order.
    pub(super) fn lines_where(&self, filter: impl Fn(usize, &Line) -> bool) -> Vec<LineId> {
        self.state.lines_where(filter)
    }

    /// Keeps a fee shared when an exchange moves it. The order `new` lists the fees among `replaced` after its own.
    pub(super) fn inherit_shared_fees(&mut self, new: usize, replaced: &[LineId]) {
        let moved = replaced.iter().map(|id| self.line(*id)).filter(|line| line.item == Item::OrderFee);
        let marks: Vec<bool> = moved.map(|line| line.is_shared).collect();
        let fees = self.account(new).lines.iter_mut().filter(|line| line.item == Item::OrderFee);
        for (line, is_shared) in fees.rev().zip(marks.into_iter().rev()) {
            line.is_shared = is_shared;
        }
    }

    pub(super) fn open_amounts(&self, lines: &[LineId]) -> Vec<i64> {
        lines.iter().map(|id| self.line(*id).open().gross()).collect()
    }

    pub(super) fn open_total(&self, lines: &[LineId]) -> i64 {
        lines.iter().map(|id| self.line(*id).open().gross()).sum()
    }

    pub(super) fn refund_rule(&self, (order, line): LineId) -> LineRefund {
        self.order(order).lines().get(line).map_or(LineRefund::ByPolicy, |line| line.refund)
    }

    /// Like [`spread`], but in whole steps of the currency where possible, because gateways refund no others.
    pub(super) fn spread(&self, amount: i64, limits: &[i64]) -> Vec<i64> {
        if amount == 0 {
            return vec![0; limits.len()];
        }
        let step = self.order(0).currency.price_step();
        let steps = spread(amount / step, &limits.iter().map(|limit| limit / step).collect::<Vec<_>>());
        let room: Vec<i64> = limits.iter().zip(&steps).map(|(limit, steps)| limit - steps * step).collect();
        let rest = spread(amount - steps.iter().sum::<i64>() * step, &room);
        steps.into_iter().zip(rest).map(|(steps, rest)| steps * step + rest).collect()
    }

    /// Spreads `amount` over the open amounts of `lines`. A line gets a share only once all lower ranks are exhausted.
    pub(super) fn spread_by_rank(
        &self,
        amount: i64,
        lines: &[LineId],
        rank: impl Fn(LineId) -> u8,
    ) -> Vec<i64> {
        let mut shares = vec![0; lines.len()];
        for current in 0..=lines.iter().copied().map(&rank).max().unwrap_or(0) {
            let limit = |id: &LineId| if rank(*id) == current { self.open_money(*id) } else { 0 };
            let added = self
                .spread(amount - shares.iter().sum::<i64>(), &lines.iter().map(limit).collect::<Vec<_>>());
            shares.iter_mut().zip(added).for_each(|(share, added)| *share += added);
        }
        shares
    }

    /// Lowers `lines` by up to `amount`, and returns each one's share. The remainder of a chargeback comes first, then
    /// tickets. A donation is touched only when nothing else is left.
    pub(super) fn reduce_lines(&mut self, lines: &[LineId], amount: i64) -> Vec<i64> {
        let shares =
            self.spread_by_rank(amount, lines, |id| match (self.line(id).item, self.line(id).is_sold) {
                _ if self.line(id).remainder() > 0 && !self.state.purchase.accounts[id.0].keeps_remainder => {
                    0
                }
                (Item::Ticket, true) => 1,
                (Item::TicketFee | Item::OrderFee | Item::AddOn, true) => 2,
                (Item::Ticket | Item::TicketFee | Item::OrderFee | Item::AddOn, false) => 3,
                (Item::Donation, _) => 4,
                (Item::StoredValue, _) => 5,
            });
        for (id, share) in lines.iter().zip(&shares) {
            self.add_reduction(*id, self.line(*id).open().part(*share));
        }
        shares
    }

    /// Reduces `lines` by up to `amount` of a gateway refund that canceled no ticket. Returns the sum.
    pub(super) fn reduce_unassigned(&mut self, lines: &[LineId], amount: i64) -> i64 {
        let shares = self.reduce_lines(lines, amount);
        for (id, share) in lines.iter().zip(&shares) {
            self.line_mut(*id).unassigned += share;
        }
        shares.iter().sum()
    }

    /// Undoes up to `amount` of the reductions of `lines`, within each one's `limit`. Returns the sum.
    pub(super) fn undo_reductions(&mut self, lines: &[LineId], amount: i64, limit: fn(&Line) -> i64) -> i64 {
        let shares = self.spread(amount, &lines.iter().map(|id| limit(self.line(*id))).collect::<Vec<_>>());
        for (id, share) in lines.iter().zip(&shares) {
            let line = self.line_mut(*id);
            line.unassigned = (line.unassigned - share).max(0);
            self.add_reduction(*id, -self.line(*id).reduced.part(*share));
        }
        shares.iter().sum()
    }

    /// Divides an amount that the seller keeps among `lines`, starting with those that buyers never get back.
    pub(crate) fn spread_retained(&self, lines: &[LineId], amount: i64) -> Vec<i64> {
        self.spread_by_rank(amount, lines, |id| match self.refund_rule(id) {
            LineRefund::Retained => 0,
            LineRefund::ByPolicy => 1,
            LineRefund::Refunded => 2,
        })
    }

    /// Reverses `lines`, of which the seller keeps `retained`. Visits return to their passes under any refund policy.
    /// Returns the amount by which the charges fall, without the value of those visits.
    pub(super) fn reverse(&mut self, lines: &[LineId], retained: &[i64]) -> i64 {
        let mut released = -self.return_visits(lines);
        let steps = self.context.steps;
        let has_tickets =
            lines.iter().any(|id| matches!(self.line(*id).item, Item::Ticket | Item::StoredValue));
        for (id, retained) in lines.iter().zip(retained) {
            let line = *self.line(*id);
            let retained = if self.pass_payment(*id).is_some() {
                self.open_money(*id).min(*retained)
            } else {
                *retained
            };
            steps.record_separate_refund(self.line_mut(*id), has_tickets);
            self.set_sold(*id, false);
            self.add_reduction(*id, -line.reduced);
            self.add_retained(*id, line.open().part(retained));
            self.quote.price += line.price.gross();
            self.quote.already_returned += line.reduced.gross();
            self.quote.fee += retained;
            released += line.open().gross() - retained;
        }
        released
    }
}
