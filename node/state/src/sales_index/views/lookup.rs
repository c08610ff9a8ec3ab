//! Imported orders by the numbers on their old tickets, and open reservations. The scopes have no seller.
//!
//! | view | key |
//! |---|---|
//! | [`View::OldNumbers`] | normalized order number or barcode, 0, order, the barcode as imported |
//! | [`View::Reservations`] | hold |

use marquee_ledger::imports::OldBarcode;
use marquee_ledger::{FatalError, HoldId, Order, OrderId, OrganizationId};
use marquee_search::fold::fold;

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, id_at};

/// The most orders that one number finds. A season ticket has an order for each of its performances.
pub(super) const ORDERS_PER_NUMBER_MAX: usize = 200;

impl SalesIndex {
    /// Returns the imported orders that had `text` as their number or as a barcode. Case, punctuation, spaces and
    /// leading zeros do not matter.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn orders_by_old_number(&self, venues: &[u32], text: &str) -> Result<Vec<OrderId>, FatalError> {
        let Some(prefix) = number_prefix(text) else { return Ok(Vec::new()) };
        let scopes: Vec<Scope> = venues.iter().copied().map(scope).collect();
        self.scan(View::OldNumbers, &scopes, &KeyRange::prefixed(&prefix), Direction::Descending)?
            .take(ORDERS_PER_NUMBER_MAX)
            .map(|row| id_at(row?.key(), prefix.len()).map(OrderId))
            .collect()
    }

    /// Returns the holds of the open reservations at these venues.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn reserved_holds(&self, venues: &[u32]) -> Result<Vec<HoldId>, FatalError> {
        let scopes: Vec<Scope> = venues.iter().copied().map(scope).collect();
        self.scan(View::Reservations, &scopes, &KeyRange::default(), Direction::Ascending)?
            .map(|row| id_at(row?.key(), 0).map(HoldId))
            .collect()
    }
}

pub(super) fn post_order(entries: &mut Entries, order: &Order) {
    if order.is_imported()
        && let Some(number) = &order.intent
    {
        post_number(entries, number, order.id, &[]);
    }
}

pub(super) fn post_barcode(entries: &mut Entries, old: &OldBarcode) {
    post_number(entries, &old.barcode, old.ticket.order(), old.barcode.as_bytes());
}

pub(super) fn post_reservation(entries: &mut Entries, hold: HoldId) {
    entries.post(View::Reservations, scope(hold.partition()), &[&hold.0.to_be_bytes()], Vec::new());
}

/// `suffix` keeps the postings of different source rows apart.
fn post_number(entries: &mut Entries, number: &str, order: OrderId, suffix: &[u8]) {
    if let Some(prefix) = number_prefix(number) {
        let key: [&[u8]; 3] = [&prefix, &order.0.to_be_bytes(), suffix];
        entries.post(View::OldNumbers, scope(order.partition()), &key, Vec::new());
    }
}

fn number_prefix(text: &str) -> Option<Vec<u8>> {
    let joined = fold(text).replace(' ', "");
    (!joined.is_empty()).then(|| joined.trim_start_matches('0').bytes().chain([0]).collect())
}

pub(super) const fn scope(venue: u32) -> Scope {
    Scope::new(venue, OrganizationId(0))
}
