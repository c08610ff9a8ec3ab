//! Finds the customers and records of an e-mail address at all sellers, for an erasure or an account's new e-mail address.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, RecordPerson, is_same_text};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{AccountId, FatalError, Order, OrderId};
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

use super::customers::CustomerReader;

/// Fetches the customers who have an e-mail address as any of theirs.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EmailCustomersQuery(String);

/// A customer with the linked records that are their own.
#[derive(Debug, Serialize, Deserialize)]
pub struct EmailCustomer {
    /// The customer.
    pub customer: Customer,
    /// The orders.
    pub orders: Vec<Order>,
    /// The accounts of the orders and renewals.
    pub accounts: BTreeSet<AccountId>,
    /// The time at which the customer, or their newest order or reservation, was created, in Unix milliseconds.
    pub newest_ms: u64,
}

/// Fetches the records that follow an account from its old e-mail address.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountRecordsQuery {
    account: AccountId,
    old_email: String,
    confirmed_until_ms: Option<u64>,
}

/// The records of one venue. A venue that has only a customer to change has none.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct AccountRecords {
    /// The orders and renewals, including `guest_orders`.
    pub records: BTreeSet<CustomerRecord>,
    /// The orders that must be linked to the account first.
    pub guest_orders: Vec<OrderId>,
}

impl EmailCustomersQuery {
    /// Selects an e-mail address.
    #[must_use]
    pub const fn new(email: String) -> Self {
        Self(email)
    }
}

impl AccountRecordsQuery {
    /// `confirmed_until_ms` is the time of the change if the account had confirmed the old e-mail address. Its earlier
    /// guest orders and its renewals then follow too, unless their seller knows several people under it.
    #[must_use]
    pub const fn new(account: AccountId, old_email: String, confirmed_until_ms: Option<u64>) -> Self {
        Self { account, old_email, confirmed_until_ms }
    }

    fn add_venue(
        &self,
        ledger: &Reader<'_>,
        venue: u32,
        people: &[RecordPerson],
        found: &mut BTreeMap<u32, AccountRecords>,
    ) -> Result<(), FatalError> {
        let sharing = ledger.customers_sharing(venue, &self.old_email)?;
        let customers = sharing.as_deref().unwrap_or_default();
        if self.confirmed_until_ms.is_some() && !customers.is_empty() {
            found.entry(venue).or_default();
        }
        let subscribers =
            people.iter().filter(|person| person.record.order().is_none() && person.customer.is_none());
        let mut names: Vec<_> = subscribers.map(|person| (person.seller, &person.buyer.name)).collect();
        names.extend(customers.iter().map(|customer| (Some(customer.seller), &customer.name)));
        for person in people {
            let order = person.record.order().map(|id| ledger.order(id)).transpose()?.flatten();
            if order.as_ref().map_or(Ok(false), |order| ledger.is_erasure_requested(order))? {
                continue;
            }
            let mut known = names.iter().filter(|(seller, _name)| *seller == person.seller);
            let is_shared = sharing.is_none()
                || known.next().is_some_and(|first| known.any(|other| !is_same_text(first.1, other.1)));
            let created_ms = order.map_or(0, |order| created_ms(&order));
            let is_guest = person.buyer.account.is_none()
                && !is_shared
                && self.confirmed_until_ms.is_some_and(|until_ms| created_ms <= until_ms);
            if is_guest || person.buyer.account == Some(self.account) {
                let listed = found.entry(venue).or_default();
                listed.records.insert(person.record);
                listed.guest_orders.extend(person.record.order().filter(|_id| is_guest));
            }
        }
        Ok(())
    }
}

remote_query!(EmailCustomers(Indexed<EmailCustomersQuery>));

impl IndexQuery for EmailCustomersQuery {
    type Answer = Vec<EmailCustomer>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut found = Vec::new();
        for venue in &selection.venues {
            for customer in ledger.customers_with_email(*venue, &self.0)? {
                found.push(with_own_records(&ledger, customer)?);
            }
        }
        Ok(found)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|found| {
            venues.contains(&found.customer.id.partition())
                && found.orders.iter().all(|order| venues.contains(&order.id.partition()))
        })
    }
}

remote_query!(AccountRecords(Indexed<AccountRecordsQuery>));

impl IndexQuery for AccountRecordsQuery {
    /// By venue.
    type Answer = BTreeMap<u32, AccountRecords>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut people = BTreeMap::<u32, Vec<RecordPerson>>::new();
        for record in reader.records_with_email(selection, &self.old_email)? {
            let person = reader.ledger.record_person(record)?;
            let person = person.filter(|person| is_same_text(&person.buyer.email, &self.old_email));
            people.entry(record.partition()).or_default().extend(person);
        }
        let mut found = BTreeMap::new();
        for venue in &selection.venues {
            self.add_venue(&reader.ledger, *venue, &people.remove(venue).unwrap_or_default(), &mut found)?;
        }
        Ok(found)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|(venue, found)| {
            venues.contains(venue)
                && found.records.iter().all(|record| record.partition() == *venue)
                && found.guest_orders.iter().all(|order| order.partition() == *venue)
        })
    }
}

fn with_own_records(ledger: &Reader<'_>, customer: Customer) -> Result<EmailCustomer, FatalError> {
    let mut own = ledger.customer_records(customer.id)?;
    own.retain(|person| customer.owns(&person.buyer));
    let accounts = own.iter().filter_map(|person| person.buyer.account).collect();
    let mut orders = Vec::new();
    let mut newest_ms = customer.id.millis();
    for person in own {
        if let CustomerRecord::Reservation(_performance, hold) = person.record {
            newest_ms = newest_ms.max(hold.millis());
        }
        orders.extend(person.record.order().map(|id| ledger.order(id)).transpose()?.flatten());
    }
    newest_ms = orders.iter().map(created_ms).fold(newest_ms, u64::max);
    Ok(EmailCustomer { customer, orders, accounts, newest_ms })
}

/// An imported order has its original time of sale, and the id of a branch's order has the allotment's time.
fn created_ms(order: &Order) -> u64 {
    order.id.millis().max(order.placed_at_ms)
}
