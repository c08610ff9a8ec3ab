//! Checks a workload's records against the ledger once all messages have arrived and the outboxes are empty.
//!
//! * The gateway, the drawer, the terminal, the bank account and the unpaid invoices equal the journal.
//! * For every amount paid, the buyer has a valid ticket, or a debt that is listed or written off. The seller
//!   retains only the rest of a ticket that a chargeback canceled.
//! * The buyer gains only what the seller granted or a bank took. A chargeback cancels no used ticket.
//! * No seat has two valid tickets, and every double admission is listed.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::accounting::Account;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::{Item, OrderAccount, Tender};
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::orders::order::GatewayRefundState::{DisputeLost, RefundFailed, Refunded};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order};

use super::{Method, Purchase, Records};
use crate::cluster::auditor::valid_amount;
use crate::cluster::gateway::PaymentTotals;
use crate::cluster::journal::VenueJournal;
use crate::cluster::office::PRICE;
use crate::cluster::office::staff::OPENING_FLOAT;

/// Describes each violation. `gateway` has the simulated gateway's totals by order id.
pub(in crate::cluster::office) fn check_ledger(
    ledger: &Reader<'_>,
    records: &Records,
    gateway: &BTreeMap<String, PaymentTotals>,
) -> Result<Vec<String>, FatalError> {
    let orders = ledger.performance_orders(records.performance, None, usize::MAX)?;
    let listed = ledger.open_balances(records.performance.partition(), None, usize::MAX)?;
    let journal = VenueJournal::read(ledger, records.performance.partition())?;
    let mut violations: Vec<String> = journal.check_float(records.till, OPENING_FLOAT).into_iter().collect();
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
            check_money(purchase, order, &ledger.order_account(order)?, &journal, totals, is_listed)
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

fn check_money(
    purchase: &Purchase,
    order: &Order,
    account: &OrderAccount,
    journal: &VenueJournal,
    totals: PaymentTotals,
    is_listed: bool,
) -> Option<String> {
    let sum = |states: &[GatewayRefundState]| -> i64 {
        purchase.at_gateway.iter().filter(|item| states.contains(&item.1)).map(|item| item.0).sum()
    };
    let valid = valid_amount(order);
    let unpaid =
        if purchase.method == Method::Invoice { (valid - purchase.transferred_in).max(0) } else { 0 };
    let (receivable, forgiven) = if purchase.is_written_off { (0, unpaid) } else { (unpaid, 0) };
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
    let tender = match purchase.method {
        Method::Web => Tender::Gateway,
        Method::Cash | Method::Comp => Tender::Cash,
        Method::Card => Tender::Terminal,
        Method::Invoice => Tender::Bank,
        Method::Reseller => Tender::Reseller,
    };
    if let Some(flaw) =
        journal.check_movements(Some(order.id), &[(tender, collected), (Tender::Bank, actual[1])])
    {
        return Some(format!("has wrong rows; {flaw}"));
    }
    let balance = |account| journal.balance(order.id, account);
    let open = (balance(Account::Receivable), -balance(Account::RefundsOwed));
    if open != (receivable, debts) {
        return Some(format!(
            "has {open:?} receivable and owed in the journal, instead of {receivable} and {debts}"
        ));
    }
    let lost = sum(&[DisputeLost]);
    let charged_back = balance(Account::Chargebacks);
    let retained = -balance(Account::CancellationFees);
    let canceled = account
        .lines
        .iter()
        .filter(|line| lost > 0 && line.item == Item::Ticket && line.charged_back.is_some())
        .count() as i64;
    if !(0..=lost).contains(&charged_back)
        || !(0..=(PRICE - 1) * canceled).contains(&retained)
        || (charged_back > 0 && !is_listed)
    {
        return Some(format!("has {charged_back} open and {retained} retained after chargebacks of {lost}"));
    }
    let net = actual.iter().sum::<i64>() + order.balance(PostingAccount::Exchange) + charged_back - debts;
    let earned = valid + retained + purchase.debts_written_off;
    let written_off = if purchase.is_written_off { forgiven + lost } else { 0 };
    let granted = purchase.goodwill + written_off + sum(&[Refunded, RefundFailed]);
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
    let mut seats = BTreeSet::new();
    let mut violations = Vec::new();
    for scan in &records.admissions {
        let id = scan.ticket.order();
        let ticket = scan.ticket;
        let order = orders.iter().find(|order| order.id == id);
        let stored = order.zip(ticket.index()).map(|(order, index)| &order.tickets[usize::from(index)]);
        // An offline scan can arrive after the chargeback.
        if scan.passed_at_ms.is_none() && stored.is_some_and(|stored| stored.is_charged_back) {
            violations.push(format!("a chargeback canceled {ticket}, which was used"));
        }
        let seat = stored.map(|stored| stored.place.place);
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
