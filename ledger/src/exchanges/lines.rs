//! Edits of order lines. The [frozen rules](crate::legacy) use them too, so their results must not change.

use crate::pricing::{LineKind, OrderLine};

pub(crate) fn renumber(mut line: OrderLine, index: u8) -> OrderLine {
    if let LineKind::Ticket(ticket) | LineKind::TicketFee(ticket) = &mut line.kind {
        *ticket = index;
    }
    line
}

/// Discounts `lines` until they sum to at most `limit`. Lines that were carried over come last.
pub(crate) fn waive(lines: &mut [OrderLine], limit: i64, is_carried_over: impl Fn(&OrderLine) -> bool) {
    let mut excess = lines.iter().map(OrderLine::amount).sum::<i64>() - limit;
    let mut lines: Vec<&mut OrderLine> = lines.iter_mut().collect();
    lines.sort_by_key(|line| is_carried_over(line));
    for line in lines {
        let amount = line.amount();
        let discount = excess.min(line.amount());
        if discount > 0 {
            set_amount(line, amount - discount);
            excess -= discount;
        }
    }
}

pub(crate) fn set_amount(line: &mut OrderLine, amount: i64) {
    line.net = line.tax_rate.map_or(amount, |rate| rate.net_of(amount));
    (line.tax, line.discount) = (amount - line.net, line.list_price - amount);
}
