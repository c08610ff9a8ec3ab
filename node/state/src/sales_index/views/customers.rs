//! The sums and marketing choices of each customer, who is identified by a lowercase e-mail address.
//!
//! The sums directly precede the newest posting of the e-mail address, so both are usually on the same page.
//!
//! | view | key |
//! |---|---|
//! | [`View::Terms`] | term, 0, 0, e-mail address, 0, venue, currency |
//! | [`View::Consents`] | 1 for a grant or 0 for a withdrawal, e-mail address, 0, inverted time of the choice, [`Recency`] |
//! | [`View::Consents`] | 2, time of a withdrawal or [ended consent](marquee_ledger::customers::marketing::EndedConsent), order |

use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::orders::supplement::OrderSupplement;
use marquee_ledger::{Currency, FatalError, Order, OrderId};
use marquee_search::fold::fold;

use super::orders::{Recency, recency, split_recency};
use super::terms::{ANY_VENUE, SUMS_MARKER, email_scopes, term};
use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, bytes_at, currency_at};

/// The length of a choice's key after its e-mail address.
const CHOICE_TAIL_BYTES: usize = 1 + size_of::<u64>() + size_of::<Recency>();
/// The first byte of the keys that sort withdrawals and ended consents by time.
const ENDS_MARKER: u8 = 2;

/// A customer's purchases in one currency.
#[derive(Debug)]
pub struct CustomerSums {
    /// The currency of `net_spend`.
    pub currency: Currency,
    /// Number of purchases, including exchanges and canceled ones.
    pub purchases: i64,
    /// Number of purchases that replace tickets of another.
    pub exchanges: i64,
    /// Number of valid tickets.
    pub tickets: i64,
    /// Revenue after refunds and chargebacks, in minor units.
    pub net_spend: i64,
}

impl CustomerSums {
    /// Sums the purchases among `orders`, in ascending order of currency.
    #[must_use]
    pub fn of_orders<'o>(orders: impl IntoIterator<Item = &'o Order>) -> Vec<Self> {
        let mut totals = Vec::new();
        for order in orders.into_iter().filter(|order| is_purchase(order, u64::MAX)) {
            Self::entry(&mut totals, order.currency).add_amounts(purchase_amounts(order));
        }
        totals
    }

    /// Leaves out an order, unless it is in another currency or no purchase.
    pub fn subtract(&mut self, order: &Order) {
        if order.currency == self.currency {
            self.add_amounts(purchase_amounts(order).map(i64::wrapping_neg));
        }
    }

    /// Returns the sums of a currency in a sorted list, after inserting them if necessary.
    fn entry(totals: &mut Vec<Self>, currency: Currency) -> &mut Self {
        let position = totals.partition_point(|sums| sums.currency < currency);
        if totals.get(position).is_none_or(|sums| sums.currency != currency) {
            totals.insert(position, Self { currency, purchases: 0, exchanges: 0, tickets: 0, net_spend: 0 });
        }
        &mut totals[position]
    }

    const fn add_amounts(&mut self, amounts: [i64; 4]) {
        let [purchases, tickets, net_spend, exchanges] = amounts;
        self.purchases += purchases;
        self.tickets += tickets;
        self.net_spend = self.net_spend.saturating_add(net_spend);
        self.exchanges += exchanges;
    }
}

impl SalesIndex {
    /// Returns a customer's sums in ascending order of currency, and their latest marketing choice. It reads no orders.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn customer_sums(
        &self,
        scopes: &[Scope],
        email: &str,
    ) -> Result<(Vec<CustomerSums>, Option<MarketingChoice>), FatalError> {
        let prefix = sums_prefix(email);
        let mut totals = Vec::<CustomerSums>::new();
        let mut marketing = None;
        let keys = KeyRange::prefixed(&prefix);
        for row in self.scan(View::Terms, &email_scopes(scopes), &keys, Direction::Ascending)? {
            let row = row?;
            let scope = Scope::new(u32::from_be_bytes(bytes_at(row.key(), prefix.len())?), row.scope.seller);
            if !scopes.contains(&scope) {
                continue;
            }
            let [amounts @ .., grants, withdrawals] = row.sums::<6>()?;
            let currency = currency_at(row.key(), prefix.len() + size_of::<u32>())?;
            CustomerSums::entry(&mut totals, currency).add_amounts(amounts);
            for (is_granted, count) in [(true, grants), (false, withdrawals)] {
                if count > 0 {
                    let latest = self.latest_choice(&[scope], email, is_granted)?;
                    marketing = MarketingChoice::latest(marketing, latest.map(|(choice, _order)| choice));
                }
            }
        }
        Ok((totals, marketing))
    }

    /// Returns up to `limit` purchases with marketing consent and their e-mail addresses: one for each customer and scope.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn customers_with_consent(
        &self,
        scopes: &[Scope],
        limit: usize,
    ) -> Result<Vec<(Recency, String)>, FatalError> {
        let mut customers = Vec::<(Recency, String)>::new();
        for &scope in scopes {
            let mut keys = KeyRange::prefixed(&[1]);
            while customers.len() < limit {
                let mut rows = self.scan(View::Consents, &[scope], &keys, Direction::Ascending)?;
                let Some(row) = rows.next().transpose()? else { break };
                let (head, tail) = row.key().split_at(row.key().len().saturating_sub(CHOICE_TAIL_BYTES));
                let email = String::from_utf8_lossy(head.get(1..).unwrap_or_default()).into_owned();
                customers.push((bytes_at(tail, 1 + size_of::<u64>())?, email));
                keys = keys.starting_at(&[head, &[1_u8][..]].concat());
            }
        }
        Ok(customers)
    }

    /// Returns the latest grant or the latest withdrawal of a lowercase e-mail address, with the order that stores it.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn latest_choice(
        &self,
        scopes: &[Scope],
        email: &str,
        is_granted: bool,
    ) -> Result<Option<(MarketingChoice, OrderId)>, FatalError> {
        let prefix = choice_prefix(email, is_granted);
        let mut rows =
            self.scan(View::Consents, scopes, &KeyRange::prefixed(&prefix), Direction::Ascending)?;
        let Some(row) = rows.next().transpose()? else { return Ok(None) };
        let at_ms = !u64::from_be_bytes(bytes_at(row.key(), prefix.len())?);
        let position: Recency = bytes_at(row.key(), prefix.len() + size_of::<u64>())?;
        Ok(Some((MarketingChoice { is_granted, at_ms }, split_recency(&position).1)))
    }

    /// Returns the times and orders of up to `limit` withdrawals and ended consents that follow `after`, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn consent_ends(
        &self,
        scopes: &[Scope],
        after: (u64, OrderId),
        limit: usize,
    ) -> Result<Vec<(u64, OrderId)>, FatalError> {
        let keys = KeyRange::prefixed(&[ENDS_MARKER]).above(&end_key(after.0, after.1));
        let mut ends = Vec::new();
        for row in self.scan(View::Consents, scopes, &keys, Direction::Ascending)?.take(limit) {
            let row = row?;
            let at_ms = u64::from_be_bytes(bytes_at(row.key(), 1)?);
            ends.push((at_ms, OrderId(u128::from_be_bytes(bytes_at(row.key(), 1 + size_of::<u64>())?))));
        }
        Ok(ends)
    }
}

/// Returns whether the order had been booked by `as_of_ms`. It may have been canceled since.
#[must_use]
pub fn is_purchase(order: &Order, as_of_ms: u64) -> bool {
    matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled)
        && !order.is_undone_import()
        && order.capture_posting().map_or(order.placed_at_ms, |posting| posting.at_ms) <= as_of_ms
}

pub(super) fn add_order(entries: &mut Entries, order: &Order, scope: Scope) {
    let [purchases, tickets, net_spend, exchanges] = purchase_amounts(order);
    // An abandoned payment grants no consent, but a withdrawal always counts.
    let choice = order.choice.marketing.filter(|choice| purchases > 0 || !choice.is_granted);
    if order.buyer.email.is_empty() || (purchases == 0 && choice.is_none()) {
        return;
    }
    let email = order.buyer.email.to_lowercase();
    let count = |is_granted: bool| i64::from(choice.is_some_and(|choice| choice.is_granted == is_granted));
    entries.add(
        View::Terms,
        Scope::new(ANY_VENUE, scope.seller),
        &[&sums_prefix(&email), &scope.venue.to_be_bytes(), order.currency.code().as_bytes()],
        &[purchases, tickets, net_spend, exchanges, count(true), count(false)],
    );
    if let Some(MarketingChoice { is_granted, at_ms }) = choice {
        let prefix = choice_prefix(&email, is_granted);
        let position = recency(order.placed_at_ms, order.id);
        entries.post(View::Consents, scope, &[&prefix, &(!at_ms).to_be_bytes(), &position], Vec::new());
        if !is_granted {
            add_end(entries, at_ms, order.id, scope);
        }
    }
}

pub(super) fn add_supplement(
    entries: &mut Entries,
    order: OrderId,
    supplement: &OrderSupplement,
    scope: Scope,
) {
    for ended in &supplement.ended_consents {
        add_end(entries, ended.at_ms, order, scope);
    }
}

/// The row is a count, because an order and its supplement can have the same key.
fn add_end(entries: &mut Entries, at_ms: u64, order: OrderId, scope: Scope) {
    entries.add(View::Consents, scope, &[&end_key(at_ms, order)], &[1]);
}

fn end_key(at_ms: u64, order: OrderId) -> Vec<u8> {
    [&[ENDS_MARKER][..], &at_ms.to_be_bytes()[..], &order.0.to_be_bytes()[..]].concat()
}

fn purchase_amounts(order: &Order) -> [i64; 4] {
    if !is_purchase(order, u64::MAX) {
        return [0; 4];
    }
    // The orders that a card pays for have the tickets and the revenue.
    if !order.kind().is_admission() {
        return [1, 0, 0, 0];
    }
    let tickets = order.valid_tickets().count() as u32;
    [1, i64::from(tickets), order.net_revenue(), i64::from(order.replacement().is_some())]
}

fn sums_prefix(email: &str) -> Vec<u8> {
    [term(&fold(email)).as_slice(), &[0, SUMS_MARKER][..], email.as_bytes(), &[0_u8][..]].concat()
}

fn choice_prefix(email: &str, is_granted: bool) -> Vec<u8> {
    [&[u8::from(is_granted)][..], email.as_bytes(), &[0_u8][..]].concat()
}
