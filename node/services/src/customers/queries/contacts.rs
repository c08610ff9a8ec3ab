//! The records and [contact details](marquee_ledger::customers::contact) of a customer, and their lookup by e-mail
//! address.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::queries::indexed::{Gaps, IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{
    Customer, CustomerAction, CustomerCommand, CustomerRef, MAX_LISTED_RECORDS, is_same_text,
};
use marquee_ledger::packages::Renewal;
use marquee_ledger::{CustomerId, Order, OrganizationId};
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::customers::is_purchase;
use serde::{Deserialize, Serialize};

use super::customers::{CustomerOrders, CustomerReader};
use super::people::PersonQuery;

/// Fetches the records of each e-mail address, in the same sequence. If people share one, it selects the buyer of the
/// newest record. To select a person, use [`PersonQuery`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ContactsQuery {
    emails: Vec<String>,
    has_history: bool,
}

/// The records of one person. A query without history fills only `entries`, `customers` and the `unlinked` records
/// that have copies of details.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct CustomerRecords {
    /// The stored details without repetitions, those of the newest orders first.
    pub entries: Vec<(CustomerRecord, ContactDetails)>,
    /// All orders, renewals and reservations.
    pub all: Vec<CustomerRecord>,
    /// The orders that have an open balance, and one order of each subscription.
    pub orders: Vec<Order>,
    /// The renewals that were not completed, each with the name of its package.
    pub renewals: Vec<(String, Renewal)>,
    /// The person's customer records. A venue has none until staff enter details or pick the person.
    #[serde(default)]
    pub customers: Vec<Customer>,
    /// The records with the person's name that store no customer's id, so that a command must list them.
    #[serde(default)]
    pub unlinked: Vec<CustomerRecord>,
    /// The records of `all` that another person has paid. Their buyers' data is not the customer's.
    #[serde(default)]
    pub paid_by_others: Vec<CustomerRecord>,
    /// The records of `all` that only share an e-mail address with the person, each with its name. They may be a relative's.
    #[serde(default)]
    pub other_names: Vec<(CustomerRecord, String)>,
    /// The orders of `all`, newest first, including unpaid ones. It has no cursor.
    #[serde(default)]
    pub history: CustomerOrders,
    /// The customer that each record of `all` belongs to at its venue, if any. It stays on the node that read it.
    #[serde(skip)]
    pub(super) shown_with: BTreeMap<CustomerRecord, CustomerId>,
}

impl ContactsQuery {
    /// Selects the contact details.
    #[must_use]
    pub const fn new(emails: Vec<String>) -> Self {
        Self { emails, has_history: false }
    }
}

impl CustomerRecords {
    /// Returns the newest entry of each field.
    #[must_use]
    pub fn contact(&self) -> ContactDetails {
        let mut newest = ContactDetails::default();
        self.entries.iter().rev().for_each(|(_record, contact)| newest.merge(contact));
        self.customers.iter().for_each(|customer| newest.merge(&customer.contact));
        newest
    }

    /// Returns the customer record at a venue.
    #[must_use]
    pub fn customer_at(&self, venue: u32) -> Option<&Customer> {
        self.customers.iter().find(|customer| customer.id.partition() == venue)
    }

    /// Returns the commands that link the person's records at a venue and then apply `action`. Submit them in this
    /// order. They create the customer if necessary. There are none if the venue has neither it nor an `unlinked` record.
    #[must_use]
    pub fn commands(
        &self,
        seller: OrganizationId,
        venue: u32,
        action: &CustomerAction,
    ) -> Vec<CustomerCommand> {
        let mut records = self.unlinked.clone();
        records.retain(|record| record.partition() == venue);
        let ids = self.customers.iter().map(|customer| customer.id).filter(|id| id.partition() == venue);
        let mut targets: Vec<CustomerRef> = ids.map(CustomerRef::Id).collect();
        if targets.is_empty() {
            targets.extend(records.first().copied().map(CustomerRef::Record));
        }
        let mut commands = Vec::new();
        for target in targets {
            let mut batches = records.chunks(MAX_LISTED_RECORDS);
            let last = batches.next_back().unwrap_or_default();
            let links = batches.map(|batch| (CustomerAction::Link, batch));
            for (action, batch) in links.chain([(action.clone(), last)]) {
                let mut command = CustomerCommand::new(seller, target, action);
                command.records = batch.to_vec();
                commands.push(command);
            }
        }
        commands
    }

    /// Removes the records of `other_names` from the other lists, so that an erasure or a download leaves them out.
    pub fn exclude_other_names(&mut self) {
        let others: BTreeSet<CustomerRecord> = self.other_names.iter().map(|other| other.0).collect();
        self.all.retain(|record| !others.contains(record));
        for orders in [&mut self.orders, &mut self.history.orders] {
            orders.retain(|order| !others.contains(&CustomerRecord::Order(order.id)));
        }
        self.renewals.retain(|(_name, row)| !others.contains(&CustomerRecord::Renewal(row.package, row.id)));
    }

    /// Adds the result of another group.
    pub fn merge(&mut self, other: Self) {
        let Self {
            entries,
            all,
            orders,
            renewals,
            customers,
            unlinked,
            paid_by_others,
            other_names,
            history,
            shown_with: _,
        } = other;
        self.other_names.extend(other_names);
        self.entries.extend(entries);
        self.all.extend(all);
        self.orders.extend(orders);
        self.renewals.extend(renewals);
        self.customers.extend(customers);
        self.unlinked.extend(unlinked);
        self.paid_by_others.extend(paid_by_others);
        self.history.orders.extend(history.orders);
        self.history.used_tickets.extend(history.used_tickets);
        self.history.orders.sort_by_key(|order| Reverse((order.placed_at_ms, order.id)));
    }

    pub(crate) fn add_entry(&mut self, record: CustomerRecord, contact: ContactDetails) {
        if contact != ContactDetails::default() && self.entries.last().is_none_or(|last| last.1 != contact) {
            self.entries.push((record, contact));
        }
    }

    /// Sorts `history`, and selects `orders` from it.
    pub(super) fn sort_orders(&mut self) {
        self.history.orders.sort_by_key(|order| Reverse((order.placed_at_ms, order.id)));
        for order in &self.history.orders {
            let is_listed =
                |other: &Order| other.purchase_id() == order.purchase_id() && other.kind().is_in_package();
            let is_subscription = order.kind().is_in_package() && is_purchase(order, u64::MAX);
            if order.open_amount() > 0
                || order.has_open_balance()
                || (is_subscription && !self.orders.iter().any(is_listed))
            {
                self.orders.push(order.clone());
            }
        }
    }

    /// A box office is trusted only for its own venues.
    pub(crate) fn is_within(&self, venues: &[u32]) -> bool {
        let records = self.entries.iter().map(|entry| &entry.0).chain(&self.all).chain(&self.unlinked);
        let orders = self.orders.iter().chain(&self.history.orders);
        (records.map(|record| record.partition()))
            .chain(orders.flat_map(|order| [order.id.partition(), order.performance.partition()]))
            .chain(self.history.used_tickets.iter().map(|ticket| ticket.order().partition()))
            .chain(self.renewals.iter().map(|(_name, renewal)| renewal.package.partition()))
            .chain(self.customers.iter().map(|customer| customer.id.partition()))
            .all(|venue| venues.contains(&venue))
    }
}

remote_query!(Contacts(Indexed<ContactsQuery>));

impl IndexQuery for ContactsQuery {
    type Answer = Vec<CustomerRecords>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let read = |email: &String| -> Result<CustomerRecords, Failure> {
            for record in reader.records_with_email(selection, email)? {
                let person = reader.ledger.record_person(record)?;
                let Some(person) = person.filter(|person| is_same_text(&person.buyer.email, email)) else {
                    continue;
                };
                let query = PersonQuery::of_buyer(&reader.ledger, &person)?;
                if self.has_history {
                    return query.read(selection, index, state);
                }
                let mut found = query.read_details(selection, index, state)?;
                for customer in found.customers.clone() {
                    found.add_entry(record, customer.contact);
                }
                return Ok(found);
            }
            Ok(CustomerRecords::default())
        };
        self.emails.iter().map(read).collect()
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|found| found.is_within(venues))
    }
}

/// Returns the records of each e-mail address at all selected venues. They are empty below feature level 21.
#[compile_once]
pub async fn customer_records(
    replica: &Replica,
    selection: &Selection,
    query: ContactsQuery,
) -> (Vec<CustomerRecords>, Gaps) {
    let mut customers = vec![CustomerRecords::default(); query.emails.len()];
    if customers.is_empty() {
        return (customers, Gaps::default());
    }
    let (groups, gaps) = replica.query_index(selection, query).await;
    for group in groups {
        customers.iter_mut().zip(group).for_each(|(customer, part)| customer.merge(part));
    }
    (customers, gaps)
}

/// Returns the records of one person at all selected venues.
#[compile_once]
pub(crate) async fn person_records(
    replica: &Replica,
    selection: &Selection,
    query: PersonQuery,
) -> (CustomerRecords, Gaps) {
    let (groups, gaps) = replica.query_index(selection, query).await;
    let mut records = CustomerRecords::default();
    groups.into_iter().for_each(|part| records.merge(part));
    (records, gaps)
}
