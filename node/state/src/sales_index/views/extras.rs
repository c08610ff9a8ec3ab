//! Add-ons and answered questions. An order without them contributes nothing.
//!
//! Each key starts with a *subject*: a byte for its kind, and a performance, an event or a period of sale.

use std::collections::BTreeSet;

use marquee_ledger::store::read::Reader;
use marquee_ledger::{EventId, FatalError, Order, OrderId, OrganizationId, PerformanceId};

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, IndexRows, KeyRange, SalesIndex, Scope, View, id_at};

const SUBJECT_BYTES: usize = 17;
const PERIOD_MS: u64 = 28 * 86_400_000;
/// Stands between an add-on's key and its name. UTF-8 never has this byte.
const SEPARATOR: u8 = 0xff;

/// The orders that a query covers.
#[derive(Debug, Clone, Copy)]
pub enum Subject {
    /// The orders of a performance.
    Performance(PerformanceId),
    /// The orders of an event.
    Event(EventId),
    /// The orders placed between two times, in Unix milliseconds, and up to four weeks around them. Add-ons are not
    /// counted by period.
    Period(u64, u64),
}

impl Subject {
    fn prefix(self) -> Vec<u8> {
        let (kind, number): (u8, u128) = match self {
            Self::Performance(id) => (0, id.0),
            Self::Event(id) => (1, id.0),
            Self::Period(from_ms, _until_ms) => (2, (from_ms / PERIOD_MS).into()),
        };
        [&[kind][..], &number.to_be_bytes()[..]].concat()
    }

    fn keys(self) -> KeyRange {
        let Self::Period(_from_ms, until_ms) = self else { return KeyRange::prefixed(&self.prefix()) };
        let mut end = Self::Period(until_ms, until_ms).prefix();
        end.push(SEPARATOR);
        KeyRange::default().starting_at(&self.prefix()).below(&end)
    }
}

impl SalesIndex {
    /// Returns the key, the name at the time of sale and the sold units of add-ons. One add-on can have several rows.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn sold_add_ons(
        &self,
        ledger: &Reader<'_>,
        venues: &[u32],
        subject: Subject,
    ) -> Result<Vec<(String, String, u64)>, FatalError> {
        let mut sold = Vec::new();
        for row in self.scan_subject(View::AddOns, venues, None, subject)? {
            let row = row?;
            let mut texts = row.key()[SUBJECT_BYTES..].split(|byte| *byte == SEPARATOR);
            let mut next_text = || String::from_utf8_lossy(texts.next().unwrap_or_default()).into_owned();
            sold.push((next_text(), next_text(), row.sums::<1>()?[0].unsigned_abs()));
        }
        for row in self.scan_subject(View::EndedAddOnOrders, venues, None, subject)? {
            let id = OrderId(id_at(row?.key(), SUBJECT_BYTES)?);
            let Some(state) = ledger.purchase_state(id)? else { continue };
            let order = state.orders.iter().find(|order| order.id == id);
            let Some((order, account)) = order.zip(state.purchase.account(id)) else { continue };
            for (line, current) in order.lines().iter().zip(&account.lines) {
                if let Some((key, units)) = line.add_on().filter(|_add_on| current.is_sold) {
                    sold.push((key.to_owned(), line.name.clone(), u64::from(units)));
                }
            }
        }
        Ok(sold)
    }

    /// Returns the keys of the questions that have an answer in any order.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn answered_questions(
        &self,
        venues: &[u32],
        seller: Option<OrganizationId>,
        subject: Subject,
    ) -> Result<BTreeSet<String>, FatalError> {
        let mut keys = BTreeSet::new();
        for row in self.scan_subject(View::Answers, venues, seller, subject)? {
            keys.insert(String::from_utf8_lossy(&row?.key()[SUBJECT_BYTES..]).into_owned());
        }
        Ok(keys)
    }

    fn scan_subject(
        &self,
        view: View,
        venues: &[u32],
        seller: Option<OrganizationId>,
        subject: Subject,
    ) -> Result<IndexRows, FatalError> {
        self.scan(view, &self.scopes(view, venues, seller)?, &subject.keys(), Direction::Ascending)
    }
}

pub(super) fn add_order(entries: &mut Entries, order: &Order, scope: Scope) {
    let performance = Subject::Performance(order.performance);
    let event = Subject::Event(order.event);
    for answer in order.answers() {
        for subject in [performance, event, Subject::Period(order.placed_at_ms, order.placed_at_ms)] {
            entries.add(View::Answers, scope, &[subject.prefix().as_slice(), answer.key.as_bytes()], &[1]);
        }
    }
    if order.lines().iter().all(|line| line.add_on().is_none()) {
        return;
    }
    // After an exchange or the refund of a line, only the purchase knows which add-ons are sold.
    let needs_purchase =
        order.has_detached_extras() || (order.valid_tickets().next().is_none() && order.has_other_orders());
    for prefix in [performance, event].map(Subject::prefix) {
        for line in order.live_lines().filter(|_line| !needs_purchase) {
            if let Some((key, units)) = line.add_on() {
                let key: [&[u8]; 4] = [&prefix, key.as_bytes(), &[SEPARATOR], line.name.as_bytes()];
                entries.add(View::AddOns, scope, &key, &[i64::from(units)]);
            }
        }
        if needs_purchase {
            let key: [&[u8]; 2] = [&prefix, &order.id.0.to_be_bytes()];
            entries.post(View::EndedAddOnOrders, scope, &key, Vec::new());
        }
    }
}
