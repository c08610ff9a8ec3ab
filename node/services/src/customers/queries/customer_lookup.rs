//! The queries with which any full node serves a customer's page and its actions.

use std::time::Duration;

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::documents::{Document, DocumentDetails};
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, CustomerRef};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_ledger::{EventId, OrderId};
use marquee_state::partition::Partition;
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

use super::people::PersonQuery;
use crate::box_office::queries::known_customers::suggest_customers;

/// How long a lookup waits for the venue's leader before it reads this node's standby.
const LEADER_TIMEOUT: Duration = Duration::from_secs(2);

/// Finds the person whom a record or a customer's id leads to.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct FindPersonQuery {
    reference: CustomerRef,
    is_pick: bool,
}

/// The result of a [`FindPersonQuery`].
#[derive(Debug, Serialize, Deserialize)]
pub struct PersonLookup {
    /// The event of the order that the query names, even if its buyer was erased.
    pub event: Option<EventId>,
    /// `None` if the record does not exist or names nobody.
    pub person: Option<FoundPerson>,
}

/// A person at one venue.
#[derive(Debug, Serialize, Deserialize)]
pub struct FoundPerson {
    /// Selects their records at all venues.
    pub query: PersonQuery,
    /// The record that was named, or any of the customer's.
    pub record: CustomerRecord,
    /// That record's buyer.
    pub buyer: Buyer,
    /// Whether that record stores a customer's id.
    pub is_linked: bool,
    /// The customer, if one has been created.
    pub customer: Option<Customer>,
}

/// Searches a seller's customers by name, e-mail address or phone number. Each venue returns up to ten.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CustomerSearchQuery(String);

/// A person that matches a [`CustomerSearchQuery`].
#[derive(Debug, Serialize, Deserialize)]
pub struct CustomerMatch {
    /// The customer, or a record of a person who has no customer yet.
    pub customer: CustomerRef,
    /// May be empty.
    pub name: String,
    /// In lowercase. May be empty.
    pub email: String,
    /// The newest details at the venue.
    pub contact: ContactDetails,
    /// Whether the name only resembles the search.
    pub is_similar: bool,
}

/// Fetches the documents of orders, and the data that their erasure would retain.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BuyerDataQuery {
    orders: Vec<OrderId>,
    now_ms: u64,
}

/// The result of a [`BuyerDataQuery`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct BuyerData {
    /// The receipts, invoices and credit notes, without those that name a former buyer.
    pub documents: Vec<(Document, DocumentDetails)>,
    /// The data that an erasure leaves for now.
    pub retained: RetainedData,
    /// The notes for door staff, without empty ones.
    #[serde(default)]
    pub door_notes: Vec<(OrderId, String)>,
}

impl FindPersonQuery {
    /// Selects the customer that a record belongs to, whoever has paid.
    #[must_use]
    pub const fn of_record(record: CustomerRecord) -> Self {
        Self { reference: CustomerRef::Record(record), is_pick: false }
    }

    /// Selects a search result; see [`PersonQuery::of_pick`]. It finds nobody whom a command cannot name.
    #[must_use]
    pub const fn of_pick(reference: CustomerRef) -> Self {
        Self { reference, is_pick: true }
    }

    /// Returns the venue's number.
    #[must_use]
    pub const fn venue(self) -> u32 {
        match self.reference {
            CustomerRef::Id(id) => id.partition(),
            CustomerRef::Record(record) => record.partition(),
        }
    }
}

remote_query!(FindPerson(FindPersonQuery));

impl ReadQuery for FindPersonQuery {
    type Answer = PersonLookup;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<PersonLookup, Failure> {
        let ledger = state.ledger()?;
        let record = match self.reference {
            CustomerRef::Id(id) => match ledger.customer(id)? {
                Some(customer) => ledger.any_customer_record(customer.id)?,
                None => None,
            },
            CustomerRef::Record(record) => Some(record),
        };
        let mut lookup = PersonLookup { event: None, person: None };
        let Some(record) = record else { return Ok(lookup) };
        if let Some(id) = record.order() {
            lookup.event = ledger.order(id)?.map(|order| order.event);
        }
        let Some(person) = ledger.record_person(record)? else { return Ok(lookup) };
        let query = if self.is_pick {
            PersonQuery::of_pick(&ledger, self.reference)?.filter(PersonQuery::is_linkable)
        } else {
            Some(PersonQuery::of_page(state, &person)?)
        };
        let Some(query) = query else { return Ok(lookup) };
        let customer = query.customer().map(|id| ledger.customer(id)).transpose()?.flatten();
        let is_linked = person.customer.is_some();
        lookup.person = Some(FoundPerson { query, record, buyer: person.buyer, is_linked, customer });
        Ok(lookup)
    }
}

/// Asks the venue's leader. If that is offline or of an earlier release, reads this node's replica, which may lag.
///
/// # Errors
/// If the leader does not respond, and this node has no replica of the venue.
#[compile_once]
pub(crate) async fn find_person(replica: &Replica, query: FindPersonQuery) -> Result<PersonLookup, Failure> {
    let partition = Partition::Venue(query.venue());
    let request = replica.context().query_owner(replica.id(), partition, query);
    if replica.replica_for(partition).is_none() {
        return request.await;
    }
    match tokio::time::timeout(LEADER_TIMEOUT, request).await {
        Ok(Ok(lookup)) => Ok(lookup),
        Ok(Err(_)) | Err(_) => replica.query_nearest(partition, query).await,
    }
}

impl CustomerSearchQuery {
    /// Creates the query.
    #[must_use]
    pub const fn new(text: String) -> Self {
        Self(text)
    }
}

remote_query!(CustomerSearch(Indexed<CustomerSearchQuery>));

impl IndexQuery for CustomerSearchQuery {
    type Answer = Vec<CustomerMatch>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let mut matches = Vec::new();
        let Some(seller) = selection.seller else { return Ok(matches) };
        for venue in &selection.venues {
            for found in suggest_customers(state, seller, *venue, &self.0)? {
                matches.push(CustomerMatch {
                    customer: found.customer,
                    name: found.name,
                    email: found.email,
                    contact: found.contact,
                    is_similar: found.is_similar,
                });
            }
        }
        Ok(matches)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|found| venues.contains(&found.venue()))
    }
}

impl CustomerMatch {
    /// Returns the number of the venue that knows the person.
    #[must_use]
    pub const fn venue(&self) -> u32 {
        FindPersonQuery::of_pick(self.customer).venue()
    }
}

impl BuyerDataQuery {
    /// Creates the query. The caller must be authorized for the orders.
    #[must_use]
    pub const fn new(orders: Vec<OrderId>, now_ms: u64) -> Self {
        Self { orders, now_ms }
    }
}

remote_query!(BuyerData(Indexed<BuyerDataQuery>));

impl IndexQuery for BuyerDataQuery {
    type Answer = BuyerData;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<BuyerData, Failure> {
        let ledger = state.ledger()?;
        let mut data = BuyerData::default();
        for id in self.orders.into_iter().filter(|id| selection.venues.contains(&id.partition())) {
            let Some(order) = ledger.order(id)? else { continue };
            data.retained = data.retained.union(ledger.retained_data(&order, 0, self.now_ms)?);
            let note = ledger.door_note(&order)?.text;
            data.door_notes.extend((!note.is_empty()).then_some((id, note)));
            for document in ledger.order_documents(id)? {
                if !document.names_former_buyer {
                    let details = ledger.document_details(document.number)?.unwrap_or_default();
                    data.documents.push((document, details));
                }
            }
        }
        Ok(data)
    }

    fn is_trusted(answer: &BuyerData, venues: &[u32]) -> bool {
        answer.documents.iter().all(|(document, _details)| venues.contains(&document.order.partition()))
    }
}

impl BuyerData {
    /// Adds the result of another group.
    pub fn merge(&mut self, other: Self) {
        self.documents.extend(other.documents);
        self.door_notes.extend(other.door_notes);
        self.retained = self.retained.union(other.retained);
    }
}
