//! Customer records, subscribers who have not renewed, and one way to read their names and those in orders.
//!
//! A renewal does not name its seller, so the scopes of [`View::Subscribers`] have none.
//!
//! | view | key | value |
//! |---|---|---|
//! | [`View::Subscribers`] | [term](super::terms), 0, package, renewal | package, folded name, line feed, folded e-mail address |
//! | [`View::CustomerNames`] | term, 0, customer | 0, folded name, line feed, folded e-mail address |

use marquee_ledger::FatalError;
use marquee_ledger::customers::Customer;
use marquee_ledger::packages::{Renewal, RenewalStatus};

use super::orders::split_recency;
use super::terms::{Person, Posting};
use super::{lookup, phones};
use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, IndexRows, KeyRange, SalesIndex, Scope, View, id_at};

/// People who are posted under their terms.
#[derive(Debug, Clone, Copy)]
pub enum NameList {
    /// The people in the orders of a seller at a venue, without the terms of their e-mail addresses.
    Orders(Scope),
    /// The subscribers of all sellers at the venue with this number.
    Subscribers(u32),
    /// The customer records of a seller at a venue, under their name and current e-mail address.
    Customers(Scope),
}

/// A posting of a [`NameList`].
#[derive(Debug)]
pub struct NameEntry {
    /// The id of the order, renewal or customer.
    pub id: u128,
    /// The id of the order's performance, or of the renewal's package. 0 for a customer.
    pub parent: u128,
    /// The person who has the term.
    pub person: Person,
}

impl SalesIndex {
    /// Returns whether a term of the list starts with `prefix`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn has_name(&self, list: NameList, prefix: &[u8]) -> Result<bool, FatalError> {
        Ok(self.scan_names(list, prefix)?.next().transpose()?.is_some())
    }

    /// Returns the first `limit` postings whose terms start with `prefix`. The newest orders of a term come first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn names(&self, list: NameList, prefix: &[u8], limit: usize) -> Result<Vec<NameEntry>, FatalError> {
        let mut entries = Vec::new();
        for row in self.scan_names(list, prefix)?.take(limit) {
            let row = row?;
            let id = match list {
                NameList::Orders(_) => split_recency(&Posting::order_of(&row)?).1.0,
                NameList::Subscribers(_) | NameList::Customers(_) => {
                    id_at(row.key(), row.key().len().saturating_sub(size_of::<u128>()))?
                }
            };
            let (parent, person) = Person::decode(row.value())?;
            entries.push(NameEntry { id, parent, person });
        }
        Ok(entries)
    }

    fn scan_names(&self, list: NameList, prefix: &[u8]) -> Result<IndexRows, FatalError> {
        let (view, scope) = match list {
            NameList::Orders(scope) => (View::Terms, scope),
            NameList::Customers(scope) => (View::CustomerNames, scope),
            NameList::Subscribers(venue) => (View::Subscribers, lookup::scope(venue)),
        };
        self.scan(view, &[scope], &KeyRange::prefixed(prefix), Direction::Ascending)
    }
}

pub(super) fn post_customer(entries: &mut Entries, customer: &Customer) {
    let Customer { id, seller, name, email, contact, .. } = customer;
    let scope = Scope::new(id.partition(), *seller);
    let person = Person::new(name, email);
    for term in person.terms() {
        let key: [&[u8]; 3] = [&term, &[0], &id.0.to_be_bytes()];
        entries.post(View::CustomerNames, scope, &key, person.encode(0));
    }
    phones::post(entries, View::CustomerPhones, scope.venue, [id.0, seller.0], &contact.phone.text);
}

pub(super) fn post_renewal(entries: &mut Entries, renewal: &Renewal) {
    if matches!(renewal.status, RenewalStatus::Renewed(_)) {
        return;
    }
    let Renewal { id, package, buyer, contact, .. } = renewal;
    let venue = package.partition();
    let person = Person::new(&buyer.name, &buyer.email);
    for term in person.terms() {
        let key: [&[u8]; 4] = [&term, &[0], &package.0.to_be_bytes(), &id.0.to_be_bytes()];
        entries.post(View::Subscribers, lookup::scope(venue), &key, person.encode(package.0));
    }
    phones::post(entries, View::SubscriberPhones, venue, [id.0, package.0], &contact.phone.text);
}
