//! The price of an exchange below feature level 15. Recorded logs replay through it, so it must not change.
//!
//! 1. A new seat with the ticket type and list price of a replaced ticket keeps that ticket's lines.
//! 2. The other seats are priced as a basket of their own, so that a kept discount does not earn a second one.
//! 3. No order fee is added. If the old order loses its last ticket, its extras move to the new one.
//! 4. The replaced tickets pay for the new ones, up to the money that the old order still holds.
//! 5. Any surplus is refunded: in full for the seller, and as in a cancellation for the buyer.

use crate::catalog::terms::Terms;
use crate::command::PricedSeat;
use crate::exchanges::Replacement;
use crate::exchanges::lines::{renumber, set_amount, waive};
use crate::exchanges::source::{ExchangeSource, ExchangeTerms};
use crate::orders::history::Actor;
use crate::pricing::{Basket, LineKind, LineRefund, OrderLine, Pricing, PricingRefusal};

impl ExchangeSource {
    /// Returns the tickets' price, and the part of it that the order still holds.
    pub(crate) fn legacy_value(&self) -> (i64, i64) {
        let price = self.order.price_of(&self.indices());
        (price, price.min(self.order.refundable()).max(0))
    }

    pub(crate) fn legacy_price(
        &self,
        seats: &mut [PricedSeat],
        exchange: ExchangeTerms<'_>,
    ) -> Result<(Pricing, Replacement), PricingRefusal> {
        let ExchangeTerms { terms, kind, by, waives_difference, now_ms, .. } = exchange;
        let order = &self.order;
        let indices = self.indices();
        let basket = Basket { at_ms: now_ms, kind, ..Basket::default() };
        let listed = terms.price_list().price(&mut seats.to_vec(), &basket)?;
        let kept = self.kept_lines(seats, &listed, terms);
        let others = seats.iter().zip(&kept).filter(|(_seat, lines)| lines.is_none());
        let mut others: Vec<PricedSeat> = others.map(|(seat, _lines)| *seat).collect();
        let fresh = terms.price_list().price(&mut others, &basket)?;

        let mut lines = Vec::new();
        let mut next_fresh = 0;
        for (index, kept) in (0..=u8::MAX).zip(&kept) {
            let own = kept.clone().unwrap_or_else(|| {
                next_fresh += 1;
                lines_of(&fresh.lines, next_fresh - 1)
            });
            lines.extend(own.into_iter().map(|line| renumber(line, index)));
        }
        lines.extend(order.lines_reversed_by(&indices).filter(|line| line.ticket().is_none()).cloned());

        let (price, available) = self.legacy_value();
        if waives_difference {
            waive(&mut lines, available, |line| line.ticket().is_none_or(|index| kept[index].is_some()));
        }
        for (index, seat) in seats.iter_mut().enumerate() {
            let own = lines.iter().filter(|line| line.ticket() == Some(index));
            seat.price = own.map(OrderLine::amount).sum();
        }
        let was_group = order.pricing.as_ref().is_some_and(|old| old.forbids_partial_returns);
        let forbids_partial_returns =
            fresh.forbids_partial_returns || (was_group && kept.iter().any(Option::is_some));
        let pricing = Pricing { lines, forbids_partial_returns, ..fresh };
        // The lines add up by construction, but together they can exceed the size of an order.
        if !pricing.is_consistent_with(seats.iter().map(|seat| seat.price), pricing.total()) {
            return Err(PricingRefusal::OrderTooLarge);
        }

        let credit = available.min(pricing.total());
        let surplus = available - credit;
        let refund = if by == Actor::Buyer { self.buyer_refund(surplus, &pricing, now_ms) } else { surplus };
        let tickets = self.tickets.clone();
        let fee = surplus - refund;
        Ok((pricing, Replacement { order: order.id, tickets, by, price, credit, refund, fee }))
    }

    /// Returns, for each seat, the lines that it takes over from a replaced ticket. `listed` prices all `seats`.
    fn kept_lines(
        &self,
        seats: &[PricedSeat],
        listed: &Pricing,
        terms: &Terms,
    ) -> Vec<Option<Vec<OrderLine>>> {
        let mut unmatched = self.indices();
        let keep = |(seat, new): (&PricedSeat, &OrderLine)| {
            let concession = terms.concessions.get(usize::from(seat.concession));
            let position = unmatched.iter().position(|index| {
                self.concession(*index) == concession && self.list_price(*index) == new.list_price
            })?;
            let mut lines = lines_of(self.order.lines(), unmatched.remove(position));
            // A ticket without lines cost its list price and had no fees.
            if lines.is_empty() {
                lines.push(OrderLine { name: String::new(), ..new.clone() });
                set_amount(&mut lines[0], new.list_price);
            }
            // The ticket keeps its price, but is taxed like the new performance's other tickets.
            if lines[0].tax_rate != new.tax_rate {
                let amount = lines[0].amount();
                lines[0].tax_rate = new.tax_rate;
                set_amount(&mut lines[0], amount);
            }
            Some(lines)
        };
        let ticket_lines = listed.lines.iter().filter(|line| matches!(line.kind, LineKind::Ticket(_)));
        seats.iter().zip(ticket_lines).map(keep).collect()
    }

    fn list_price(&self, index: usize) -> i64 {
        let line = self.order.lines().iter().find(|line| line.ticket() == Some(index));
        line.map_or(self.order.tickets[index].place.price, |line| line.list_price)
    }

    /// Returns the part of `surplus` that the refund policy grants. Fees that a cancellation retains stay retained,
    /// even if the new tickets have lower ones.
    fn buyer_refund(&self, surplus: i64, new: &Pricing, now_ms: u64) -> i64 {
        if now_ms < self.order.whole_until_ms {
            return surplus;
        }
        let retained = |line: &OrderLine| if line.refund == LineRefund::Retained { line.amount() } else { 0 };
        let indices = self.indices();
        let before: i64 = self.order.lines_reversed_by(&indices).map(retained).sum();
        let after: i64 = new.lines.iter().map(retained).sum();
        let granted = self.order.refund_for_price(surplus - (before - after).clamp(0, surplus), now_ms);
        let step = self.order.currency.price_step();
        ((granted + step - 1) / step * step).min(surplus)
    }
}

/// Returns the line of the ticket at `index`, followed by its fees.
fn lines_of(lines: &[OrderLine], index: usize) -> Vec<OrderLine> {
    lines.iter().filter(|line| line.ticket() == Some(index)).cloned().collect()
}
