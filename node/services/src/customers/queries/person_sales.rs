//! Reads the orders of the people in a batch of the [customer list](super::listed_people).
//!
//! [`PersonQuery`] selects them, so that a row has the totals of the customer's page.

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{CustomerRef, RecordPerson, fold_text, is_same_text};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{CustomerId, FatalError, Order};
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::customers::is_purchase;
use serde::{Deserialize, Serialize};

use super::audiences::{TicketFilter, TicketMatches};
use super::candidates::{CandidatesQuery, Search};
use super::contacts::CustomerRecords;
use super::customers::{Customer, CustomerReader};
use super::people::PersonQuery;

/// A person as one venue knows them.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PersonCandidate {
    pub(super) key: PersonKey,
    pub(super) query: PersonQuery,
    /// Whether they have paid for another customer.
    pub(super) is_payer: bool,
}

/// Candidates with equal keys are the same person. E-mail addresses are in lowercase, and names are folded.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum PersonKey {
    Customer(CustomerId),
    /// A buyer without a customer record. A copy of details sets them apart from the other names.
    Buyer {
        email: String,
        name: String,
        has_copy: bool,
    },
}

/// Fetches, for each buyer, a customer who has their e-mail address and name, in the same sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NamedCustomersQuery(pub(super) Vec<Buyer>);

/// Fetches one group's [`PersonSales`] of each person, in the same sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PersonSalesQuery {
    pub(super) people: Vec<PersonCandidate>,
    /// Has the search text, and the time after which orders are left out.
    pub(super) scan: CandidatesQuery,
    pub(super) filter: TicketFilter,
}

/// A person's booked orders and details.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct PersonSales {
    pub(super) sales: Vec<Sale>,
    /// The lowercase e-mail addresses of their customer records.
    pub(super) emails: Vec<String>,
    pub(super) contact: ContactDetails,
    /// Whether more than `MAX_SHARING` names use their e-mail address, so that each is another person. Unset for a customer.
    pub(super) has_placeholder: bool,
}

/// A booked order, as far as the list needs it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Sale {
    /// The order's amounts, position and buyer.
    pub(super) totals: Customer,
    pub(super) relation: Relation,
    /// Whether it stores no customer's id and only shares the person's e-mail address, so that it may be a relative's.
    pub(super) has_other_name: bool,
    pub(super) is_exchange: bool,
    pub(super) matches_search: bool,
    /// The conditions of the ticket filter that are set and met.
    pub(super) tickets: TicketMatches,
}

/// How an order relates to a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Relation {
    Own,
    PaidByOther,
    PaidForOther,
    /// It has the person's e-mail address and another name, and no customer at its venue.
    OtherName,
    /// It has the person's name, but belongs to the customer with whom they share the e-mail address at its venue.
    OtherCustomer,
}

impl PersonCandidate {
    /// Returns the person whom an order belongs to, and then its payer if that is somebody else. A buyer who has neither
    /// an e-mail address nor a customer record is left out.
    pub(super) fn of_order(
        reader: &CustomerReader<'_>,
        selection: &Selection,
        order: &Order,
    ) -> Result<Vec<Self>, FatalError> {
        let ledger = &reader.ledger;
        let Some(person) = ledger.order_person(order)? else { return Ok(Vec::new()) };
        let Buyer { name, email, .. } = &person.buyer;
        let query = match ledger.customer_of(&person)? {
            None => Some(PersonQuery::of_record(ledger, &person)?),
            Some(customer)
                if person.customer.is_none()
                    && !name.is_empty()
                    && !is_same_text(&customer.name, name)
                    && reader.has_too_many_names(selection, email)? =>
            {
                PersonQuery::of_pick(ledger, CustomerRef::Record(person.record))?
            }
            Some(customer) => PersonQuery::of_pick(ledger, CustomerRef::Id(customer.id))?,
        };
        let mut people = Vec::from_iter(query.and_then(|query| Self::new(query, &person, false)));
        if has_other_payer(ledger, &person)? {
            people.extend(Self::new(PersonQuery::of_buyer(ledger, &person)?, &person, true));
        }
        Ok(people)
    }

    pub(super) fn keys(people: &[Self]) -> Vec<PersonKey> {
        people.iter().map(|person| person.key.clone()).collect()
    }

    fn new(query: PersonQuery, person: &RecordPerson, is_payer: bool) -> Option<Self> {
        let email = person.buyer.email.to_lowercase();
        let key = match query.customer() {
            Some(id) => PersonKey::Customer(id),
            None if email.is_empty() => return None,
            None => PersonKey::Buyer {
                email,
                name: fold_text(&person.buyer.name),
                has_copy: !person.copy.is_blank(),
            },
        };
        Some(Self { key, query, is_payer })
    }

    fn relation_to(
        &self,
        reader: &CustomerReader<'_>,
        selection: &Selection,
        found: &CustomerRecords,
        order: &Order,
    ) -> Result<Relation, FatalError> {
        let record = CustomerRecord::Order(order.id);
        if found.paid_by_others.contains(&record) {
            return Ok(Relation::PaidByOther);
        }
        Ok(match found.shown_with.get(&record) {
            Some(id) if found.customers.iter().any(|own| own.id == *id) => Relation::Own,
            Some(_) if reader.has_too_many_names(selection, &order.buyer.email)? => Relation::Own,
            Some(_) => Relation::OtherCustomer,
            None if is_same_text(&order.buyer.name, &self.query.buyer().name) => Relation::Own,
            None => Relation::OtherName,
        })
    }

    fn orders_paid_for_others(&self, reader: &CustomerReader<'_>) -> Result<Vec<Order>, FatalError> {
        let Buyer { name, email, .. } = self.query.buyer();
        let mut orders = Vec::new();
        reader.for_each_order(&email.to_lowercase(), None, &mut |order| {
            if is_same_text(&order.buyer.name, name)
                && let Some(person) = reader.ledger.order_person(&order)?
                && has_other_payer(&reader.ledger, &person)?
            {
                orders.push(order);
            }
            Ok(true)
        })?;
        Ok(orders)
    }
}

impl PersonSales {
    /// Adds the result of another group.
    pub(super) fn merge(&mut self, other: Self) {
        let Self { sales, emails, contact, has_placeholder } = other;
        self.has_placeholder |= has_placeholder;
        self.sales.extend(sales);
        self.emails.extend(emails);
        self.contact.merge(&contact);
    }
}

remote_query!(NamedCustomers(Indexed<NamedCustomersQuery>));

impl IndexQuery for NamedCustomersQuery {
    type Answer = Vec<Option<PersonQuery>>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let Some(seller) = selection.seller else { return Ok(Vec::new()) };
        let find = |buyer: &Buyer| -> Result<Option<PersonQuery>, Failure> {
            for venue in &selection.venues {
                if let Some(customer) = ledger.customer_for_details(*venue, seller, buyer)? {
                    return Ok(PersonQuery::of_pick(&ledger, CustomerRef::Id(customer.id))?);
                }
            }
            Ok(None)
        };
        self.0.iter().map(find).collect()
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer
            .iter()
            .flatten()
            .all(|query| query.customer().is_some_and(|id| venues.contains(&id.partition())))
    }
}

remote_query!(PersonSales(Indexed<PersonSalesQuery>));

impl IndexQuery for PersonSalesQuery {
    type Answer = Vec<PersonSales>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let search = Search::new(&self.scan);
        let mut all = Vec::new();
        for person in &self.people {
            let found = person.query.read_records(&reader, selection, Vec::new())?;
            let paid = if person.is_payer { person.orders_paid_for_others(&reader)? } else { Vec::new() };
            let mut orders = Vec::from_iter(paid.iter().map(|order| (order, Relation::PaidForOther)));
            for order in &found.history.orders {
                orders.push((order, person.relation_to(&reader, selection, &found, order)?));
            }
            orders.retain(|(order, _relation)| is_purchase(order, self.scan.as_of_ms));
            let mut sales = Vec::new();
            for (order, relation) in orders {
                let totals = Customer::of_order(order);
                sales.push(Sale {
                    relation,
                    has_other_name: found.other_names.iter().any(|other| other.0.order() == Some(order.id)),
                    is_exchange: order.replacement().is_some(),
                    matches_search: search.matches(&totals.name, &totals.email),
                    tickets: self.filter.met_by(&reader.ledger, order)?,
                    totals,
                });
            }
            let emails = found.customers.iter().flat_map(|customer| customer.emails()).map(str::to_lowercase);
            let has_placeholder = person.query.customer().is_none()
                && reader.has_too_many_names(selection, &person.query.buyer().email)?;
            all.push(PersonSales {
                sales,
                emails: emails.collect(),
                contact: found.contact(),
                has_placeholder,
            });
        }
        Ok(all)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().flat_map(|person| &person.sales).all(|sale| sale.totals.is_within(venues))
    }
}

fn has_other_payer(ledger: &Reader<'_>, person: &RecordPerson) -> Result<bool, FatalError> {
    let customer = person.customer.map(|id| ledger.customer(id)).transpose()?.flatten();
    Ok(customer.is_some_and(|customer| !customer.owns(&person.buyer)))
}
