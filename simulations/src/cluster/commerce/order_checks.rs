//! Checks a venue's orders against their lines, documents, promo codes and journal rows.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::accounting::documents::Document;
use marquee_ledger::accounting::{JournalRow, TaxClass};
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::{ChargeKind, Item, Line, OrderAccount, TransactionCause};
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::pricing::{LineKind, Percent};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order, OrderId};

use super::venue::{GUEST_EVENT, HOST_EVENT, LIMITED_PREFIX, USES_PER_CODE};
use crate::cluster::journal::{VenueJournal, nonzero_sums};

/// Tickets by order and index.
pub(super) type TicketSet = BTreeSet<(OrderId, usize)>;

/// Describes the first flaw in the lines of each purchase.
pub(super) fn check_purchases(
    ledger: &Reader<'_>,
    orders: &[Order],
    journal: &VenueJournal,
) -> Result<Vec<String>, FatalError> {
    let mut purchases = BTreeMap::<OrderId, Vec<(&Order, OrderAccount)>>::new();
    for order in orders {
        purchases.entry(order.purchase_id()).or_default().push((order, ledger.order_account(order)?));
    }
    let flaws = purchases.iter().filter_map(|(id, purchase)| {
        let flaw = purchase.iter().find_map(|(order, account)| check_lines(order, account, journal));
        Some(format!("{}: {purchase:?}", flaw.or_else(|| check_extras(*id, purchase, journal))?))
    });
    Ok(flaws.collect())
}

/// Compares an order's documents with its journal rows at each tax rate.
pub(super) fn check_billed(order: OrderId, documents: &[Document], journal: &VenueJournal) -> Option<String> {
    if documents.is_empty() {
        return None;
    }
    let parts = |rate: Option<Percent>, net: i64, tax: i64| [((rate, "net"), net), ((rate, "tax"), tax)];
    let lines = documents.iter().flat_map(|document| &document.lines);
    let billed = nonzero_sums(lines.flat_map(|line| parts(line.tax_rate, line.net, line.tax)));
    let revenue = journal.rows_of(Some(order)).flat_map(JournalRow::revenue);
    let charged = nonzero_sums(revenue.flat_map(|(_method, class, amount)| {
        parts(if let TaxClass::Rate(rate) = class { Some(rate) } else { None }, amount.net, amount.tax)
    }));
    (billed != charged).then(|| format!("{order} was charged {charged:?}, but its documents bill {billed:?}"))
}

/// Each discounted ticket takes one use of a limited code, until the seller cancels it or its replacement.
/// `seller_requests` has the tickets that the seller tried to cancel.
pub(super) fn check_codes(
    ledger: &Reader<'_>,
    venue: u32,
    orders: &[Order],
    journal: &VenueJournal,
    seller_requests: &TicketSet,
) -> Result<Vec<String>, FatalError> {
    let mut uses = BTreeMap::<&str, u32>::new();
    for order in orders.iter().filter(|order| was_booked(order) && order.replacement().is_none()) {
        let taken = order.pricing.as_ref().and_then(|pricing| pricing.code.as_ref());
        let Some(taken) = taken.filter(|taken| taken.code.starts_with(LIMITED_PREFIX)) else { continue };
        for line in order.lines().iter().filter(|line| line.name == taken.code && line.discount > 0) {
            let LineKind::Ticket(index) = line.kind else { continue };
            let (last, index) = last_replacement(orders, order, index.into());
            let is_returned =
                seller_requests.contains(&(last.id, index)) && has_cancellation(journal, last, index);
            *uses.entry(taken.code.as_str()).or_default() += u32::from(!is_returned);
        }
    }
    let mut flaws = Vec::new();
    for (code, tickets) in uses {
        let used = ledger.code_usage(venue, HOST_EVENT, code)?.used;
        if tickets > USES_PER_CODE || tickets != used {
            flaws.push(format!(
                "{code} counts {used} of {USES_PER_CODE} uses, but benefits {tickets} tickets"
            ));
        }
    }
    Ok(flaws)
}

pub(super) const fn was_booked(order: &Order) -> bool {
    matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled)
}

/// Follows a ticket through its exchanges. Buyers exchange one ticket at a time.
fn last_replacement<'o>(orders: &'o [Order], order: &'o Order, index: usize) -> (&'o Order, usize) {
    let next = order.exchanged_for(index).and_then(|id| orders.iter().find(|next| next.id == id));
    next.map_or((order, index), |next| last_replacement(orders, next, 0))
}

/// Returns whether a transaction canceled the ticket. Below feature level 15, a cancellation returns no use.
fn has_cancellation(journal: &VenueJournal, order: &Order, ticket: usize) -> bool {
    journal
        .transactions_of(order.id)
        .filter(|transaction| transaction.cause == TransactionCause::Cancellation)
        .flat_map(|transaction| &transaction.charges)
        .filter(|charge| charge.kind == ChargeKind::Reversal)
        .filter_map(|charge| order.lines().get(usize::from(charge.line?.0)))
        .any(|line| line.ticket() == Some(ticket))
}

fn check_lines(order: &Order, account: &OrderAccount, journal: &VenueJournal) -> Option<String> {
    let sum = |ticket: Option<usize>| -> i64 {
        // An imported order records no tax, so only its account has lines.
        if order.is_imported() {
            let lines = account
                .lines
                .iter()
                .filter(|line| ticket.is_none() || line.ticket.map(usize::from) == ticket);
            return lines.map(|line| line.price.gross()).sum();
        }
        let lines = order.lines().iter().filter(|line| ticket.is_none() || line.ticket() == ticket);
        lines.map(|line| line.net + line.tax).sum()
    };
    if sum(None) != order.total
        || order.lines().iter().any(|line| line.list_price - line.discount != line.net + line.tax)
        || order.tickets.iter().enumerate().any(|(index, ticket)| sum(Some(index)) != ticket.place.price)
    {
        return Some("the lines do not sum to the total".to_owned());
    }
    for line in &account.lines {
        let follows_tickets = match line.ticket {
            _ if order.awaits_transfer() => line.is_sold,
            Some(index) => line.is_sold == (order.tickets[usize::from(index)].status == TicketStatus::Valid),
            None => line.is_sold || order.valid_tickets().next().is_none(),
        };
        if !follows_tickets || line.open().net < 0 || line.open().tax < 0 {
            return Some(format!("{line:?} is negative or contradicts the tickets"));
        }
    }
    let revenue = journal.rows_of(Some(order.id)).flat_map(JournalRow::revenue);
    let charged: i64 = revenue.map(|(_method, _rate, amount)| amount.gross()).sum();
    if charged != account.open().gross() {
        return Some(format!("the journal charges {charged} for lines worth {:?}", account.open()));
    }
    let mut sold = 0;
    let mut reversed = 0;
    for &(posted_to, amount) in order.postings.iter().flat_map(|posting| &posting.lines) {
        if posted_to == PostingAccount::Sales {
            sold -= amount.min(0);
            reversed += amount.max(0);
        }
    }
    let live: i64 = account.lines.iter().filter(|line| line.is_sold).map(|line| line.price.gross()).sum();
    // Only the guest has won disputes and late transfers, which sell a line again.
    let is_sold_once = order.event == GUEST_EVENT || sold == if was_booked(order) { order.total } else { 0 };
    (!is_sold_once || sold - reversed != live)
        .then(|| format!("{sold} was sold and {reversed} reversed, but the sold lines cost {live}"))
}

/// A basket is booked as a whole. Order fees last as long as any ticket of the purchase, and an exchange
/// does not duplicate an add-on.
fn check_extras(id: OrderId, purchase: &[(&Order, OrderAccount)], journal: &VenueJournal) -> Option<String> {
    let Some((payer, first)) = purchase.iter().find(|(order, _account)| order.id == id) else {
        return Some("the first order is missing".to_owned());
    };
    if purchase
        .iter()
        .any(|(order, _account)| order.is_basket_member() && was_booked(order) != was_booked(payer))
    {
        return Some("only a part of the basket was booked".to_owned());
    }
    // Every package of the simulator is a series of two performances, and is never exchanged.
    if purchase.iter().filter(|(order, _account)| order.is_package()).count() == 1 {
        return Some("a package price was given for a part of a series".to_owned());
    }
    let lines = purchase.iter().flat_map(|(_order, account)| &account.lines);
    let sold: Vec<Line> = lines.filter(|line| line.is_sold).copied().collect();
    if !sold.iter().any(|line| line.item == Item::Ticket) {
        return (!sold.is_empty()).then(|| "a line outlives the last ticket".to_owned());
    }
    let price = |lines: &[Line], item: Item| -> i64 {
        lines.iter().filter(|line| line.item == item).map(|line| line.price.gross()).sum()
    };
    // Below feature level 15, a fee ends with the last ticket of its own order.
    let lacks_fee =
        !journal.has_entries(id) && price(&sold, Item::OrderFee) < price(&first.lines, Item::OrderFee);
    (lacks_fee || price(&sold, Item::AddOn) > price(&first.lines, Item::AddOn))
        .then(|| "an order fee ended early, or an add-on is sold twice".to_owned())
}
