//! Derives the lines that an order's documents must sum to.

use std::collections::BTreeMap;

use super::{DocumentItem, DocumentLine, TicketLabel};
use crate::money::{Amount, OrderAccount};
use crate::orders::order::Order;
use crate::pricing::{LineKind, TaxTotal};

/// Positions of the lines that follow the sold items.
pub(crate) const RETAINED_POSITION: u32 = u32::MAX - 1;
pub(crate) const GOODWILL_POSITION: u32 = u32::MAX;

/// A sold item, with the ticket that decides whether it is still billed.
pub(crate) struct SoldLine {
    pub(crate) line: DocumentLine,
    pub(crate) ticket: Option<usize>,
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

/// Returns the sold items of the order's account, and its retained amounts and reductions by tax rate.
pub(crate) fn charged_lines(
    order: &Order,
    account: &OrderAccount,
    labels: &[TicketLabel],
) -> Vec<DocumentLine> {
    let ordered = original_lines(order, labels);
    // A transfer that was ordered below feature level 15 is invoiced, but has no charges yet.
    if order.awaits_transfer() {
        return ordered;
    }
    let mut lines = Vec::new();
    let mut retained = Vec::new();
    let mut reduced = Vec::new();
    for (line, charged) in ordered.iter().zip(&account.lines) {
        let with_amount = |amount: Amount| DocumentLine { net: amount.net, tax: amount.tax, ..line.clone() };
        lines.extend(charged.is_sold.then(|| with_amount(charged.price)));
        retained.push(with_amount(charged.retained));
        reduced.push(with_amount(-charged.reduced));
    }
    lines.extend(
        nonzero_by_rate(&retained)
            .iter()
            .map(|part| line_of(part, RETAINED_POSITION, DocumentItem::Retained)),
    );
    lines.extend(
        nonzero_by_rate(&reduced).iter().map(|part| line_of(part, GOODWILL_POSITION, DocumentItem::Goodwill)),
    );
    lines
}

pub(crate) fn nonzero_by_rate(lines: &[DocumentLine]) -> Vec<TaxTotal> {
    by_rate(lines).into_iter().filter(|total| (total.net, total.tax) != (0, 0)).collect()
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

pub(crate) fn negate(line: DocumentLine) -> DocumentLine {
    DocumentLine { net: -line.net, tax: -line.tax, ..line }
}

pub(crate) fn sold_lines(order: &Order, labels: &[TicketLabel]) -> Vec<SoldLine> {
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

pub(crate) const fn line_of(part: &TaxTotal, position: u32, item: DocumentItem) -> DocumentLine {
    DocumentLine { position, item, tax_rate: part.rate, net: part.net, tax: part.tax }
}
