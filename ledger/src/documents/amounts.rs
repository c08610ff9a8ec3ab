//! Derives the lines that an order's documents must sum to.

use std::collections::BTreeMap;

use super::{DocumentItem, DocumentLine, TicketLabel};
use crate::money::PostingAccount;
use crate::order::{Order, RefundStatus, TicketStatus};
use crate::pricing::{LineKind, TaxTotal};

/// Positions of the lines that follow the sold items.
const RETAINED_POSITION: u32 = u32::MAX - 1;
const GOODWILL_POSITION: u32 = u32::MAX;

/// A sold item, with the ticket that decides whether it is still billed.
struct SoldLine {
    line: DocumentLine,
    ticket: Option<usize>,
}

pub(crate) fn total(lines: &[DocumentLine]) -> i64 {
    lines.iter().map(|line| line.net + line.tax).sum()
}

pub(crate) fn by_rate(lines: &[DocumentLine]) -> Vec<TaxTotal> {
    let mut totals = BTreeMap::new();
    for line in lines {
        let total = totals.entry(line.tax_rate).or_insert(TaxTotal { rate: line.tax_rate, net: 0, tax: 0 });
        total.net += line.net;
        total.tax += line.tax;
    }
    totals.into_values().collect()
}

/// Returns the items of the order as it was placed.
pub(crate) fn original_lines(order: &Order, labels: &[TicketLabel]) -> Vec<DocumentLine> {
    sold_lines(order, labels).into_iter().map(|sold| sold.line).collect()
}

/// Returns the items that are not reversed, the amounts retained from the others, and goodwill refunds.
pub(crate) fn billable_lines(order: &Order, labels: &[TicketLabel]) -> Vec<DocumentLine> {
    if order.awaits_transfer() {
        return original_lines(order, labels);
    }
    let has_ticket = order.valid_tickets().next().is_some();
    let is_valid =
        |index: usize| order.tickets.get(index).is_some_and(|ticket| ticket.status == TicketStatus::Valid);
    let live = sold_lines(order, labels).into_iter().filter(|sold| sold.ticket.map_or(has_ticket, is_valid));
    let mut lines: Vec<DocumentLine> = live.map(|sold| sold.line).collect();
    let retained = order.retained_by_rate((-order.balance(PostingAccount::Fees)).max(0));
    lines.extend(retained.iter().map(|part| line_of(part, RETAINED_POSITION, DocumentItem::Retained)));
    let goodwill = order.goodwill_by_rate(granted_goodwill(order).min(total(&lines)).max(0), &retained);
    lines
        .extend(goodwill.iter().map(|part| negate(line_of(part, GOODWILL_POSITION, DocumentItem::Goodwill))));
    lines
}

/// Returns the lines that turn `billed` into `billable`.
pub(crate) fn difference(billed: &[DocumentLine], billable: &[DocumentLine]) -> Vec<DocumentLine> {
    let mut changes: BTreeMap<_, _> =
        billable.iter().map(|line| ((line.position, line.tax_rate), line.clone())).collect();
    for line in billed {
        let key = (line.position, line.tax_rate);
        let change = match changes.remove(&key) {
            Some(now) if (now.net, now.tax) == (line.net, line.tax) => continue,
            Some(now) => DocumentLine { net: now.net - line.net, tax: now.tax - line.tax, ..now },
            None => negate(line.clone()),
        };
        changes.insert(key, change);
    }
    changes.into_values().collect()
}

fn negate(line: DocumentLine) -> DocumentLine {
    DocumentLine { net: -line.net, tax: -line.tax, ..line }
}

fn sold_lines(order: &Order, labels: &[TicketLabel]) -> Vec<SoldLine> {
    let ticket = |index: usize| DocumentItem::Ticket(labels.get(index).cloned().unwrap_or_default());
    if order.pricing.is_none() {
        let tickets = (0..).zip(order.tickets.iter().enumerate());
        let lines = tickets.map(|(position, (index, known))| SoldLine {
            line: DocumentLine {
                position,
                item: ticket(index),
                tax_rate: None,
                net: known.place.price,
                tax: 0,
            },
            ticket: Some(index),
        });
        return lines.collect();
    }
    let lines = (0..).zip(order.lines()).map(|(position, line)| {
        let extra = |quantity| DocumentItem::Extra { name: line.name.clone(), quantity };
        let item = match line.kind {
            LineKind::Ticket(index) => ticket(index.into()),
            LineKind::AddOn { quantity, .. } => extra(quantity),
            LineKind::TicketFee(_) | LineKind::OrderFee | LineKind::Donation => extra(1),
        };
        SoldLine {
            line: DocumentLine { position, item, tax_rate: line.tax_rate, net: line.net, tax: line.tax },
            ticket: line.ticket(),
        }
    });
    lines.collect()
}

/// Returns the refunds that canceled no ticket. Write-offs share their account, but do not change the price.
fn granted_goodwill(order: &Order) -> i64 {
    let written_off = order.refunds.iter().filter(|refund| refund.status == RefundStatus::WrittenOff);
    order.balance(PostingAccount::Goodwill) - order.written_off_invoice()
        + written_off.map(|refund| refund.amount).sum::<i64>()
}

const fn line_of(part: &TaxTotal, position: u32, item: DocumentItem) -> DocumentLine {
    DocumentLine { position, item, tax_rate: part.rate, net: part.net, tax: part.tax }
}
