//! Derives the lines that an order's documents must sum to.

use std::collections::BTreeMap;

use super::{DocumentItem, DocumentLine, TicketLabel};
use crate::money::PostingAccount;
use crate::order::{Order, RefundStatus, TicketStatus};
use crate::pricing::{LineKind, LineRefund, TaxTotal};

/// Positions of the lines that follow the sold items.
const RETAINED_POSITION: u32 = u32::MAX - 1;
const GOODWILL_POSITION: u32 = u32::MAX;

/// A sold item, with the facts that decide whether it is still billed.
struct SoldLine {
    line: DocumentLine,
    ticket: Option<usize>,
    refund: LineRefund,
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
    let (live, reversed): (Vec<_>, Vec<_>) =
        sold_lines(order, labels).into_iter().partition(|sold| sold.ticket.map_or(has_ticket, is_valid));
    let mut lines: Vec<DocumentLine> = live.into_iter().map(|sold| sold.line).collect();
    let retained = -order.balance(PostingAccount::Fees);
    lines.extend(spread(retained, &retainable(order, reversed), RETAINED_POSITION, &DocumentItem::Retained));
    let goodwill = granted_goodwill(order).min(total(&lines));
    let goodwill = spread(goodwill, &lines, GOODWILL_POSITION, &DocumentItem::Goodwill);
    lines.extend(goodwill.into_iter().map(negate));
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
            refund: LineRefund::ByPolicy,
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
            refund: line.refund,
        }
    });
    lines.collect()
}

/// Returns the parts of the reversed lines that their refund rules let the seller keep, or else the whole lines. The
/// postings record only the sum that was kept, so these parts determine its tax rates.
fn retainable(order: &Order, reversed: Vec<SoldLine>) -> Vec<DocumentLine> {
    let kept = reversed.iter().map(|SoldLine { line, refund, .. }| {
        let amount = line.net + line.tax;
        let kept = match refund {
            LineRefund::ByPolicy => amount - order.refund_policy.refunded_amount(amount),
            LineRefund::Refunded => 0,
            LineRefund::Retained => amount,
        };
        let tax = share(line.tax, kept, amount);
        DocumentLine { net: kept - tax, tax, ..line.clone() }
    });
    let kept: Vec<DocumentLine> = kept.collect();
    if total(&kept) > 0 { kept } else { reversed.into_iter().map(|sold| sold.line).collect() }
}

/// Returns the refunds that canceled no ticket. Write-offs share their account, but do not change the price.
fn granted_goodwill(order: &Order) -> i64 {
    let written_off = order.refunds.iter().filter(|refund| refund.status == RefundStatus::WrittenOff);
    order.balance(PostingAccount::Goodwill) - order.written_off_invoice()
        + written_off.map(|refund| refund.amount).sum::<i64>()
}

/// Divides `amount` among the tax rates of `basis`, in proportion to their amounts. Returns no line unless it is positive.
fn spread(mut amount: i64, basis: &[DocumentLine], position: u32, item: &DocumentItem) -> Vec<DocumentLine> {
    let (mut rest, mut lines) = (total(basis), Vec::new());
    for rate in by_rate(basis) {
        let gross = rate.net + rate.tax;
        let part = share(amount, gross, rest);
        let tax = share(rate.tax, part, gross);
        (amount, rest) = (amount - part, rest - gross);
        if part > 0 {
            lines.push(DocumentLine {
                position,
                item: item.clone(),
                tax_rate: rate.rate,
                net: part - tax,
                tax,
            });
        }
    }
    lines
}

/// Returns `amount * part / whole`, rounded half up, or 0 if `whole` is not positive.
fn share(amount: i64, part: i64, whole: i64) -> i64 {
    if whole <= 0 {
        return 0;
    }
    let rounded = (i128::from(amount) * i128::from(part) + i128::from(whole / 2)) / i128::from(whole);
    i64::try_from(rounded).unwrap_or(amount)
}
