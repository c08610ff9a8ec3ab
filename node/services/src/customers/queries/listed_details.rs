//! The contact details for the rows of the customer list.
//!
//! A person's row already has them. An e-mail address, which several people can share, has the name of the last purchase,
//! so it gets that buyer's details: the purchase's venue identifies the person, and then all venues return their details.

use marquee_cluster::queries::indexed::{Gaps, IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::customers::CustomerRef;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, OrderId};
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

use super::customers::{Customer, CustomerReader};
use super::people::PersonQuery;

/// The data of a listed customer beside their totals.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ListedDetails {
    /// The newest details of the row's person, or of the last purchase's buyer.
    pub contact: ContactDetails,
    /// The time, order and buyer's name of the latest grant of consent that is still stored. `None` below feature level 22.
    grant: Option<(u64, OrderId, String)>,
}

/// Identifies the buyers of those orders that a group has, in the same sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BuyersQuery(Vec<Option<OrderId>>);

/// Fetches the details of lowercase e-mail addresses, each with the person to select, in the same sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListedDetailsQuery(Vec<(String, Option<PersonQuery>)>);

impl ListedDetails {
    /// Returns the order with which a customer who has consent last gave it. A withdrawal names it after an erasure.
    #[must_use]
    pub fn consent_order(&self, customer: &Customer) -> Option<OrderId> {
        self.grant.as_ref().filter(|_grant| customer.has_consent()).map(|grant| grant.1)
    }

    /// Returns the buyer's name on that order. It differs from the row's if people share the e-mail address.
    #[must_use]
    pub fn consent_name(&self, customer: &Customer) -> Option<String> {
        self.grant.as_ref().filter(|_grant| customer.has_consent()).map(|grant| grant.2.clone())
    }
}

remote_query!(Buyers(Indexed<BuyersQuery>));

impl IndexQuery for BuyersQuery {
    type Answer = Vec<Option<PersonQuery>>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut buyers = Vec::new();
        for order in self.0 {
            let own = order.filter(|id| selection.venues.contains(&id.partition()));
            buyers.push(own.map(|id| identify_buyer(&ledger, id)).transpose()?.flatten());
        }
        Ok(buyers)
    }
}

remote_query!(ListedDetails(Indexed<ListedDetailsQuery>));

impl IndexQuery for ListedDetailsQuery {
    type Answer = Vec<ListedDetails>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut all = Vec::new();
        for (email, person) in self.0 {
            let records = person.map(|person| person.read_details(selection, index, state)).transpose()?;
            let mut grant = None;
            if let Some((choice, id)) = index.latest_choice(&reader.scopes, &email, true)? {
                grant = Some((choice.at_ms, id, buyer_name(&reader.ledger, id)?));
            }
            all.push(ListedDetails { contact: records.unwrap_or_default().contact(), grant });
        }
        Ok(all)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        let mut grants = answer.iter().filter_map(|details| details.grant.as_ref());
        grants.all(|(_at_ms, order, _name)| venues.contains(&order.partition()))
    }
}

/// Returns the details of each customer, in the same sequence.
#[compile_once]
pub(crate) async fn listed_details(
    replica: &Replica,
    selection: &Selection,
    customers: &[Customer],
) -> (Vec<ListedDetails>, Gaps) {
    let emails: Vec<String> = customers.iter().map(|customer| customer.email.clone()).collect();
    if emails.is_empty() {
        return (Vec::new(), Gaps::default());
    }
    let to_identify = |row: &Customer| row.last_purchase.filter(|_last| row.person.is_none());
    let orders: Vec<Option<OrderId>> = customers.iter().map(|row| Some(to_identify(row)?.1)).collect();
    let (groups, mut gaps) = replica.query_index(selection, BuyersQuery(orders)).await;
    let mut rows: Vec<(String, Option<PersonQuery>)> =
        emails.into_iter().map(|email| (email, None)).collect();
    for group in groups {
        for ((_email, person), found) in rows.iter_mut().zip(group) {
            *person = person.take().or(found);
        }
    }
    let mut reachable = selection.clone();
    reachable.venues.retain(|venue| !gaps.unreachable.contains(venue));
    let (groups, more_gaps) = replica.query_index(&reachable, ListedDetailsQuery(rows)).await;
    gaps.merge(more_gaps);
    let contacts = customers.iter().map(|row| row.person.as_ref().map(|person| person.contact.clone()));
    let mut all: Vec<ListedDetails> =
        contacts.map(|contact| ListedDetails { contact: contact.unwrap_or_default(), grant: None }).collect();
    for group in groups {
        for (details, part) in all.iter_mut().zip(group) {
            details.contact.merge(&part.contact);
            details.grant = details.grant.take().max(part.grant);
        }
    }
    (all, gaps)
}

/// Returns the name of an order's buyer, as their customer record has it. An order can still have a name that a merge
/// below feature level 23 has rejected.
fn buyer_name(ledger: &Reader<'_>, order: OrderId) -> Result<String, FatalError> {
    let Some(person) = ledger.record_person(CustomerRecord::Order(order))? else { return Ok(String::new()) };
    let customer = person.customer.map(|id| ledger.customer(id)).transpose()?.flatten();
    let own = customer.filter(|customer| customer.owns(&person.buyer) && !customer.name.is_empty());
    Ok(own.map_or(person.buyer.name, |customer| customer.name))
}

/// If several customers share the e-mail address, a buyer with another name is none of them.
fn identify_buyer(ledger: &Reader<'_>, order: OrderId) -> Result<Option<PersonQuery>, FatalError> {
    let record = CustomerRecord::Order(order);
    let Some(person) = ledger.record_person(record)? else { return Ok(None) };
    let buyer = PersonQuery::of_buyer(ledger, &person)?;
    if buyer.is_shared() {
        PersonQuery::of_pick(ledger, CustomerRef::Record(record))
    } else {
        Ok(Some(buyer))
    }
}
