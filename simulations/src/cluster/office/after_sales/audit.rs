//! Checks a workload's records against the ledger once all messages have arrived and the outboxes are empty.
//!
//! * The gateway, the drawer, the terminal, the bank account and the unpaid invoices equal the books.
//! * For every amount paid, the buyer has a valid ticket, or a debt that is listed or written off.
//! * The buyer gains only what the seller granted or a bank took.
//! * No seat has two valid tickets, and every double admission is listed.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::money::PostingAccount;
use marquee_ledger::order::GatewayRefundState::{self, DisputeLost, RefundFailed, Refunded};
use marquee_ledger::read::Reader;
use marquee_ledger::{FatalError, Order};

use super::{Method, Purchase, Records};
use crate::cluster::auditor::valid_amount;
use crate::cluster::gateway::PaymentTotals;

/// Describes each violation. `gateway` has the simulated gateway's totals by order id.
pub(in crate::cluster::office) fn check_ledger(
    ledger: &Reader<'_>,
    records: &Records,
    gateway: &BTreeMap<String, PaymentTotals>,
) -> Result<Vec<String>, FatalError> {
    let orders = ledger.performance_orders(records.performance, None, usize::MAX)?;
    let listed = ledger.open_balances(records.performance.partition(), None, usize::MAX)?;
    let mut violations = Vec::new();
    if orders.len() != records.purchases.len() {
        violations.push(format!(
            "{} has {} orders for {} acknowledged sales",
            records.performance,
            orders.len(),
            records.purchases.len()
        ));
    }
    let credit: i64 = orders.iter().map(|order| order.balance(PostingAccount::Exchange)).sum();
    if credit != 0 {
        violations.push(format!("the exchange credit of {} sums to {credit}", records.performance));
    }
    let mut seats = BTreeSet::new();
    for purchase in &records.purchases {
        let Some(order) = orders.iter().find(|order| order.id == purchase.id) else {
            violations.push(format!("{} was acknowledged but is missing from the ledger", purchase.id));
            continue;
        };
        let totals = gateway.get(&order.id.to_string()).copied().unwrap_or_default();
        let is_listed = listed.iter().any(|other| other.id == order.id);
        violations.extend(
            check_money(purchase, order, totals, is_listed)
                .map(|flaw| format!("{} {flaw}: {order:?}", order.id)),
        );
        if !order.valid_tickets().all(|(_index, ticket)| seats.insert(ticket.place.place)) {
            violations.push(format!("{} has a valid ticket for another order's seat", order.id));
        }
    }
    let booked = ledger.till(records.till)?.session.map(|session| (session.drawer_balance(), session.card));
    let counted = (records.drawer, records.terminal);
    if booked != Some(counted) {
        violations.push(format!("{} holds {counted:?}, but the ledger records {booked:?}", records.till));
    }
    violations.extend(check_admissions(ledger, records, &orders)?);
    Ok(violations)
}

fn check_money(purchase: &Purchase, order: &Order, totals: PaymentTotals, is_listed: bool) -> Option<String> {
    let sum = |states: &[GatewayRefundState]| -> i64 {
        purchase.at_gateway.iter().filter(|item| states.contains(&item.1)).map(|item| item.0).sum()
    };
    let valid = valid_amount(order);
    let unpaid =
        if purchase.method == Method::Invoice { (valid - purchase.transferred_in).max(0) } else { 0 };
    let (receivable, forgiven) = if purchase.is_invoice_written_off { (0, unpaid) } else { (unpaid, 0) };
    let collected = purchase.collected + totals.captured - totals.refunded - sum(&[Refunded, DisputeLost]);
    let actual = [collected, purchase.transferred_in - purchase.transferred_out, receivable];
    let books = [PostingAccount::Gateway, PostingAccount::Bank, PostingAccount::Receivable]
        .map(|account| order.balance(account));
    if books != actual || (receivable > 0 && !is_listed) {
        return Some(format!(
            "records {books:?} as collected, transferred and receivable, instead of {actual:?}"
        ));
    }
    let debts: i64 = if is_listed { order.debts().iter().map(|debt| debt.amount).sum() } else { 0 };
    let credit = order.balance(PostingAccount::Exchange);
    let (net, earned) = (actual.iter().sum::<i64>() + credit - debts, valid + purchase.debts_written_off);
    let granted = purchase.goodwill + forgiven + sum(&[Refunded, RefundFailed, DisputeLost]);
    (!(earned - granted..=earned).contains(&net))
        .then(|| format!("leaves the seller {net}, who earned {earned} and gave up at most {granted}"))
}

/// Of the people who were admitted to one seat, all but one must appear in a list of conflicts.
fn check_admissions(
    ledger: &Reader<'_>,
    records: &Records,
    orders: &[Order],
) -> Result<Vec<String>, FatalError> {
    let returns = ledger.used_returns(records.performance.partition(), None, usize::MAX)?;
    let (mut seats, mut violations) = (BTreeSet::new(), Vec::new());
    for scan in &records.admissions {
        let (id, ticket) = (scan.ticket.order(), scan.ticket);
        let order = orders.iter().find(|order| order.id == id);
        let seat =
            order.zip(ticket.index()).map(|(order, index)| order.tickets[usize::from(index)].place.place);
        let passages = ledger.attendance(records.performance, ticket)?.passages;
        let Some(passage) = passages.iter().find(|passage| passage.key == scan.key) else {
            violations.push(format!("scan {} of {ticket} is lost", scan.key));
            continue;
        };
        let is_listed = passage.objection.is_some() || returns.iter().any(|order| order.id == id);
        if !is_listed && !seats.insert(seat) {
            violations.push(format!("{ticket} admitted a second person to {seat:?}, which is not listed"));
        }
    }
    Ok(violations)
}
