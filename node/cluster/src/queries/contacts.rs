//! Collects the [contact details](marquee_ledger::contact) that are stored with the orders and renewals of e-mail addresses.

use marquee_compile_once::compile_once;
use marquee_ledger::contact::ContactDetails;
use marquee_ledger::contact_records::CustomerRecord;
use marquee_ledger::packages::Renewal;
use marquee_ledger::{FatalError, Order, PackageId, RenewalId, levels};
use marquee_search::fold::fold;
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::customers::is_purchase;
use marquee_state::sales_index::views::names::NameList;
use marquee_state::sales_index::views::orders::split_recency;
use marquee_state::sales_index::views::terms::term;
use serde::{Deserialize, Serialize};

use super::customers::{CustomerReader, cursor_position};
use super::indexed::{Gaps, IndexQuery, Indexed, Selection};
use crate::replica::{Failure, Replica, Snapshot};

/// Fetches the records of each e-mail address, in the same sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ContactsQuery {
    emails: Vec<String>,
    has_history: bool,
}

/// A [`ContactsQuery`] for one group.
pub type IndexedContacts = Indexed<ContactsQuery>;

/// The records of one customer. Only a query [with history](ContactsQuery::with_history) fills more than `entries`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CustomerRecords {
    /// The stored details without repetitions, those of the newest orders first.
    pub entries: Vec<(CustomerRecord, ContactDetails)>,
    /// All orders, and the `renewals`.
    pub all: Vec<CustomerRecord>,
    /// The orders that have an open balance, and one order of each subscription.
    pub orders: Vec<Order>,
    /// The renewals that were not completed, each with the name of its package.
    pub renewals: Vec<(String, Renewal)>,
}

impl ContactsQuery {
    /// Selects the contact details. It decodes only the orders that have any.
    #[must_use]
    pub const fn new(emails: Vec<String>) -> Self {
        Self { emails, has_history: false }
    }

    /// Also selects subscriptions, renewals and open balances.
    #[must_use]
    pub fn with_history(self) -> Self {
        Self { has_history: true, ..self }
    }

    fn read_orders(&self, reader: &CustomerReader<'_>, email: &str) -> Result<CustomerRecords, FatalError> {
        let mut found = CustomerRecords::default();
        reader.index.for_each_order_of_buyer(
            &reader.scopes,
            email,
            &cursor_position(None),
            &mut |position| {
                let id = split_recency(&position).1;
                let contact = reader.ledger.order_extension(id)?.contact;
                if (self.has_history || found.is_new(&contact))
                    && let Some(order) = reader.ledger.order(id)?
                    && order.buyer.email.to_lowercase() == email
                {
                    if !order.is_undone_import() {
                        found.add_entry(CustomerRecord::Order(id), contact);
                    }
                    if self.has_history {
                        found.add_order(order);
                    }
                }
                Ok(true)
            },
        )?;
        Ok(found)
    }
}

impl CustomerRecords {
    /// Returns the newest entry of each field.
    #[must_use]
    pub fn contact(&self) -> ContactDetails {
        let mut newest = ContactDetails::default();
        self.entries.iter().rev().for_each(|(_record, contact)| newest.merge(contact));
        newest
    }

    fn is_new(&self, contact: &ContactDetails) -> bool {
        *contact != ContactDetails::default() && self.entries.last().is_none_or(|last| last.1 != *contact)
    }

    fn add_entry(&mut self, record: CustomerRecord, contact: ContactDetails) {
        if self.is_new(&contact) {
            self.entries.push((record, contact));
        }
    }

    fn add_order(&mut self, order: Order) {
        self.all.push(CustomerRecord::Order(order.id));
        let is_listed =
            |other: &Order| other.purchase_id() == order.purchase_id() && other.kind().is_in_package();
        let is_subscription = order.kind().is_in_package() && is_purchase(&order, u64::MAX);
        if order.open_amount() > 0
            || order.has_open_balance()
            || (is_subscription && !self.orders.iter().any(is_listed))
        {
            self.orders.push(order);
        }
    }
}

impl IndexQuery for ContactsQuery {
    type Answer = Vec<CustomerRecords>;

    const NEEDS_NEW_DATA: bool = true;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut customers = Vec::new();
        for email in self.emails.iter().map(|email| email.to_lowercase()) {
            let mut found = self.read_orders(&reader, &email)?;
            let prefix = [term(&fold(&email)), vec![0]].concat();
            for venue in &selection.venues {
                for posting in index.names(NameList::Subscribers(*venue), &prefix, usize::MAX)? {
                    if let Some(package) = reader.ledger.package(PackageId(posting.parent))?
                        && selection.seller.is_none_or(|seller| seller == package.seller)
                        && let Some(renewal) = reader.ledger.renewal(package.id, RenewalId(posting.id))?
                        && renewal.buyer.email.to_lowercase() == email
                    {
                        let record = CustomerRecord::Renewal(package.id, renewal.id);
                        found.add_entry(record, renewal.contact.clone());
                        if self.has_history {
                            found.all.push(record);
                            found.renewals.push((package.definition.name, renewal));
                        }
                    }
                }
            }
            customers.push(found);
        }
        Ok(customers)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|found| {
            let records = found.entries.iter().map(|entry| entry.0).chain(found.all.iter().copied());
            let orders =
                found.orders.iter().flat_map(|order| [order.id.partition(), order.performance.partition()]);
            records.map(CustomerRecord::partition).chain(orders).all(|venue| venues.contains(&venue))
        })
    }
}

impl Replica {
    /// Returns the records of each e-mail address at all selected venues. They are empty below feature level 21.
    #[compile_once]
    pub async fn customer_records(
        &self,
        selection: &Selection,
        query: ContactsQuery,
    ) -> (Vec<CustomerRecords>, Gaps) {
        let mut customers = vec![CustomerRecords::default(); query.emails.len()];
        if self.feature_level() < levels::CONTACT_DETAILS || customers.is_empty() {
            return (customers, Gaps::default());
        }
        let (groups, gaps) = self.query_index(selection, query).await;
        for group in groups {
            for (customer, part) in customers.iter_mut().zip(group) {
                customer.entries.extend(part.entries);
                customer.all.extend(part.all);
                customer.orders.extend(part.orders);
                customer.renewals.extend(part.renewals);
            }
        }
        (customers, gaps)
    }
}
