//! Canceling a group that forbids partial returns, after exchanges have spread it over several orders.
//!
//! The buyer cancels one order at a time. The tickets that remain lose their discount, which is withheld from the
//! refund. It comes back with the last of them, so the sum is that of canceling the whole group at once.

use super::draft::{Draft, LineId};
use crate::money::Item;

impl Draft<'_> {
    /// Withholds the discount of the group's other orders from the buyer's refund for `lines`, by raising
    /// `retained`. Ticket fees are withheld too, because percentage fees share the discount.
    pub(super) fn withhold_group_discount(&mut self, order: usize, lines: &[LineId], retained: &mut [i64]) {
        let group = self.group_lines(order);
        let remaining = group.iter().filter(|id| id.0 != order);
        let mut due: i64 = remaining.map(|id| self.group_discount(*id)).sum();
        if due == 0 {
            return;
        }
        due -= group.iter().map(|id| self.line(*id).withheld).sum::<i64>();
        let mut granted = Vec::with_capacity(lines.len());
        for (id, retained) in lines.iter().zip(&*retained) {
            let line = self.line(*id);
            let amount = if line.ticket.is_some() { line.open().gross() - retained } else { 0 };
            due += if line.item == Item::TicketFee { amount } else { 0 };
            granted.push(amount);
        }
        let step = self.order(order).currency.price_step();
        let due = (due + step - 1).min(granted.iter().sum()).max(0) / step * step;
        for ((id, retained), share) in lines.iter().zip(retained).zip(self.spread(due, &granted)) {
            *retained += share;
            self.line_mut(*id).withheld = share;
        }
    }

    /// Withholds the share of free tickets that remain when the seller takes back the tickets that earned them. Only
    /// orders from before feature level 15 have such tickets, because their discount was not spread.
    pub(super) fn withhold_for_free_tickets(&mut self, order: usize, lines: &[LineId], retained: &mut [i64]) {
        let sold = self.order(order);
        if !sold.forbids_partial_returns() || sold.replacement().is_some() {
            return;
        }
        let tickets = self.lines_where(|other, line| other == order && line.item == Item::Ticket);
        let remaining = tickets.iter().filter(|id| !lines.contains(id) && self.line(**id).price.gross() == 0);
        let free: i64 = remaining.map(|id| self.group_discount(*id)).sum();
        if free == 0 {
            return;
        }
        let total: i64 = tickets.iter().map(|id| sold.lines()[id.1].list_price).sum();
        let step = sold.currency.price_step();
        for (id, retained) in lines.iter().zip(retained).filter(|(id, _retained)| tickets.contains(id)) {
            let share = i128::from(self.line(*id).open().gross()) * i128::from(free) / i128::from(total);
            // The cast is safe: `free` is at most `total`.
            *retained = share as i64 / step * step;
            self.line_mut(*id).withheld = *retained;
        }
    }

    /// Gives up the withheld amounts once no ticket of the group has a discount, and returns their sum.
    pub(super) fn release_group_discount(&mut self, order: usize) -> i64 {
        let group = self.group_lines(order);
        if group.iter().any(|id| self.group_discount(*id) > 0) {
            return 0;
        }
        let mut released = 0;
        for id in group {
            let open = self.line(id).open();
            let amount = std::mem::take(&mut self.line_mut(id).withheld).min(open.gross());
            self.add_retained(id, -open.part(amount));
            released += amount;
        }
        self.quote.price += released;
        released
    }

    fn group_lines(&self, order: usize) -> Vec<LineId> {
        let group = self.state.group_of(self.order(order));
        self.lines_where(|other, _line| group.contains(&other))
    }

    /// Returns a valid ticket's share of its group's discount, or 0 for any other line.
    fn group_discount(&self, id: LineId) -> i64 {
        let Some(ordered) = self.order(id.0).lines().get(id.1) else { return 0 };
        let line = self.line(id);
        let is_share = line.is_sold
            && line.item == Item::Ticket
            && !ordered.name.is_empty()
            && self.state.code(self.order(id.0)).is_none_or(|taken| taken.code != ordered.name);
        if is_share { (ordered.discount - line.inherited).max(0) } else { 0 }
    }
}
