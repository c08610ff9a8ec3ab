//! Collects one person's [customers](marquee_ledger::customers) and records at all venues of a seller.
//!
//! [`Reader::customer_of`] decides within a venue. Venues are joined by e-mail address and name.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, CustomerRef, RecordPerson, is_same_text};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::RenewalStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{CustomerId, FatalError, Order, OrganizationId};
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

use super::contacts::CustomerRecords;
use super::customers::CustomerReader;

/// Fetches all records of the person that one record leads to.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PersonQuery {
    record: CustomerRecord,
    /// The customer at the record's venue.
    customer: Option<CustomerId>,
    seller: Option<OrganizationId>,
    /// The name, and the current e-mail address with its language.
    buyer: Buyer,
    emails: Vec<String>,
    /// Whether another customer at the record's venue has one of the e-mail addresses.
    is_shared: bool,
    /// Whether the person only paid for the record, which belongs to another customer.
    #[serde(skip)]
    is_others_record: bool,
}

/// Each function fails on a storage error or a corrupt record.
impl PersonQuery {
    /// Selects the customer that a record belongs to, whoever has paid.
    pub fn of_record(ledger: &Reader<'_>, person: &RecordPerson) -> Result<Self, FatalError> {
        Self::new(ledger, person, ledger.customer_of(person)?)
    }

    /// Like [`of_record`](Self::of_record). If too many names share the e-mail address, the record is not shown with a
    /// customer of another name, even while few of them have a customer record.
    pub(super) fn of_page(state: &Snapshot, person: &RecordPerson) -> Result<Self, Failure> {
        let ledger = state.ledger()?;
        let mut customer = ledger.customer_of(person)?;
        if person.customer.is_none()
            && customer.as_ref().is_some_and(|to| !is_same_text(&to.name, &person.buyer.name))
        {
            let selection = Selection::new(person.seller, [person.record.partition()]);
            let index = state.sales_index()?;
            if CustomerReader::new(&selection, &index, state)?
                .has_too_many_names(&selection, &person.buyer.email)?
            {
                customer = None;
            }
        }
        Ok(Self::new(&ledger, person, customer)?)
    }

    /// Like [`of_record`](Self::of_record), but selects the payer of somebody else's order.
    pub fn of_buyer(ledger: &Reader<'_>, person: &RecordPerson) -> Result<Self, FatalError> {
        Self::of_record(ledger, &as_buyer(ledger, person)?)
    }

    /// Selects the person whom a clerk picks, or returns `None` if they are unknown or asked for erasure. It is like
    /// [`of_buyer`](Self::of_buyer), but a shared e-mail address does not suffice, because a sale is stored with them.
    pub fn of_pick(ledger: &Reader<'_>, reference: CustomerRef) -> Result<Option<Self>, FatalError> {
        if let CustomerRef::Id(id) = reference {
            let Some(customer) = ledger.customer(id)? else { return Ok(None) };
            let record = ledger.any_customer_record(customer.id)?;
            return record.map(|record| Self::of_customer(ledger, customer, record)).transpose();
        }
        let CustomerRef::Record(record) = reference else { return Ok(None) };
        let order = read_order(ledger, record)?;
        if order.map_or(Ok(false), |order| ledger.is_erasure_requested(&order))? {
            return Ok(None);
        }
        let Some(stored) = ledger.record_person(record)? else { return Ok(None) };
        let person = as_buyer(ledger, &stored)?;
        let name = &person.buyer.name;
        let customer = ledger.customer_of(&person)?.filter(|customer| {
            person.customer.is_some() || name.is_empty() || is_same_text(&customer.name, name)
        });
        let mut query = Self::new(ledger, &person, customer)?;
        query.is_others_record = stored.customer.is_some() && person.customer.is_none();
        Ok(Some(query))
    }

    /// Selects a customer. `record` is any of their records.
    pub fn of_customer(
        ledger: &Reader<'_>,
        customer: Customer,
        record: CustomerRecord,
    ) -> Result<Self, FatalError> {
        let emails: Vec<String> = customer.emails().map(str::to_owned).collect();
        let mut is_shared = false;
        for email in &emails {
            is_shared |= ledger.customers_sharing(record.partition(), email)?.is_none_or(|users| {
                users.iter().any(|other| other.seller == customer.seller && other.id != customer.id)
            });
        }
        let Customer { id, seller, name, email, language, .. } = customer;
        let buyer = Buyer { name, email, language, ..Buyer::default() };
        Ok(Self {
            record,
            customer: Some(id),
            seller: Some(seller),
            buyer,
            emails,
            is_shared,
            is_others_record: false,
        })
    }

    /// Returns the customer at the record's venue, if one has been created.
    #[must_use]
    pub const fn customer(&self) -> Option<CustomerId> {
        self.customer
    }

    /// Returns whether a command can name the person. A record that they paid for somebody else would name that customer.
    #[must_use]
    pub const fn is_linkable(&self) -> bool {
        self.seller.is_some() && (self.customer.is_some() || !self.is_others_record)
    }

    /// Returns the seller, unless the ledger has not recorded that of the record's event yet.
    #[must_use]
    pub const fn seller(&self) -> Option<OrganizationId> {
        self.seller
    }

    /// Returns the person's name and current e-mail address.
    #[must_use]
    pub const fn buyer(&self) -> &Buyer {
        &self.buyer
    }

    pub(super) const fn is_shared(&self) -> bool {
        self.is_shared
    }

    /// Returns whether other venues can know the person.
    #[must_use]
    pub const fn has_email(&self) -> bool {
        !self.emails.is_empty()
    }

    /// Returns only the customers, and the records that still have copies of details. It decodes no other order.
    pub fn read_details(
        &self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<CustomerRecords, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut found = self.read_customers(&reader.ledger, selection)?;
        for record in self.candidates(&reader, selection, &found)? {
            let Some(person) = person_with_copy(&reader.ledger, record)? else { continue };
            self.add_payer_details(&reader.ledger, &mut found, &person)?;
            if person.customer.is_none()
                && self.has_record(&found, &person, reader.ledger.customer_of(&person)?.as_ref())
            {
                let order = read_order(&reader.ledger, record)?;
                self.add_unlinked(&reader.ledger, &mut found, person, order.as_ref())?;
            }
        }
        Ok(found)
    }

    /// Returns the person's records, with an unsorted history. Of the reservations that store no customer's id, it
    /// examines only those in `reservations`.
    pub(super) fn read_records(
        &self,
        reader: &CustomerReader<'_>,
        selection: &Selection,
        reservations: Vec<CustomerRecord>,
    ) -> Result<CustomerRecords, FatalError> {
        let ledger = &reader.ledger;
        let mut found = self.read_customers(ledger, selection)?;
        for customer in found.customers.clone() {
            for person in ledger.customer_records(customer.id)? {
                found.add_entry(person.record, customer.contact.clone());
                if !customer.owns(&person.buyer) {
                    found.paid_by_others.push(person.record);
                }
                found.shown_with.insert(person.record, customer.id);
                add_history(ledger, &mut found, person.record, read_order(ledger, person.record)?)?;
            }
        }
        let mut candidates = self.candidates(reader, selection, &found)?;
        candidates.extend(reservations);
        for record in candidates {
            let order = read_order(ledger, record)?;
            let person = match &order {
                Some(order) => ledger.order_person(order)?,
                None => ledger.record_person(record)?,
            };
            let Some(person) = person else { continue };
            self.add_payer_details(ledger, &mut found, &person)?;
            let is_selected = order.is_some() || record == self.record || is_of_seller(selection, &person);
            if person.customer.is_some() || !is_selected {
                continue;
            }
            let customer = ledger.customer_of(&person)?;
            if self.has_record(&found, &person, customer.as_ref()) {
                found.shown_with.extend(customer.map(|customer| (record, customer.id)));
                self.add_unlinked(ledger, &mut found, person, order.as_ref())?;
                add_history(ledger, &mut found, record, order)?;
            }
        }
        Ok(found)
    }

    fn new(
        ledger: &Reader<'_>,
        person: &RecordPerson,
        customer: Option<Customer>,
    ) -> Result<Self, FatalError> {
        let RecordPerson { record, seller, buyer, .. } = person;
        if let Some(customer) = customer {
            return Self::of_customer(ledger, customer, *record);
        }
        let users = ledger.customers_sharing(record.partition(), &buyer.email)?;
        Ok(Self {
            record: *record,
            customer: None,
            seller: *seller,
            buyer: buyer.clone(),
            is_others_record: false,
            emails: Vec::from_iter(Some(buyer.email.clone()).filter(|email| !email.is_empty())),
            is_shared: users.is_none_or(|users| users.iter().any(|other| Some(other.seller) == *seller)),
        })
    }

    fn read_customers(
        &self,
        ledger: &Reader<'_>,
        selection: &Selection,
    ) -> Result<CustomerRecords, FatalError> {
        let mut customers = Vec::new();
        for venue in &selection.venues {
            if *venue == self.record.partition() {
                customers.extend(self.customer.map(|id| ledger.customer(id)).transpose()?.flatten());
                continue;
            }
            for email in &self.emails {
                for customer in ledger.customers_named(*venue, email, &self.buyer.name)? {
                    if !customers.contains(&customer) {
                        customers.push(customer);
                    }
                }
            }
        }
        customers.retain(|customer| selection.seller.is_none_or(|seller| seller == customer.seller));
        Ok(CustomerRecords { customers, ..CustomerRecords::default() })
    }

    /// Returns the records that may be the person's although they store no id. Newer orders come first.
    fn candidates(
        &self,
        reader: &CustomerReader<'_>,
        selection: &Selection,
        found: &CustomerRecords,
    ) -> Result<Vec<CustomerRecord>, FatalError> {
        let mut records = Vec::new();
        for email in self.all_emails(found) {
            records.extend(reader.records_of_person(selection, &email, &self.buyer.name)?);
        }
        if selection.venues.contains(&self.record.partition()) {
            if self.customer.is_none() && self.emails.is_empty() {
                let related = reader.ledger.linked_records(self.record, "")?;
                records.extend(related.orders.iter().map(|order| CustomerRecord::Order(order.id)));
                records
                    .extend(related.renewals.iter().map(|row| CustomerRecord::Renewal(row.package, row.id)));
            }
            records.push(self.record);
        }
        let mut seen = BTreeSet::new();
        records.retain(|record| seen.insert(*record));
        Ok(records)
    }

    fn all_emails(&self, found: &CustomerRecords) -> BTreeSet<String> {
        let known = found.customers.iter().flat_map(Customer::emails);
        self.emails.iter().map(String::as_str).chain(known).map(str::to_lowercase).collect()
    }

    /// Without a `customer`, the e-mail address suffices, unless it is known to be shared or the record has its own details.
    fn has_record(
        &self,
        found: &CustomerRecords,
        person: &RecordPerson,
        customer: Option<&Customer>,
    ) -> bool {
        let RecordPerson { buyer, copy, .. } = person;
        let has_name = is_same_text(&buyer.name, &self.buyer.name);
        if let Some(customer) = customer {
            if found.customers.iter().any(|own| own.id == customer.id) {
                return true;
            }
            // A record that is only shown with a relative is still that of the person whom it names.
            if !has_name || person.customer.is_some() || is_same_text(&customer.name, &buyer.name) {
                return false;
            }
        }
        // The index also finds e-mail addresses that differ in accents or punctuation.
        let has_email = if buyer.email.is_empty() {
            self.emails.is_empty()
        } else {
            self.all_emails(found).contains(&buyer.email.to_lowercase())
        };
        has_email && (has_name || (!self.is_shared && copy.is_blank()))
    }

    /// Adds the details that an order stores for the person, if they have paid it for a subscriber.
    fn add_payer_details(
        &self,
        ledger: &Reader<'_>,
        found: &mut CustomerRecords,
        person: &RecordPerson,
    ) -> Result<(), FatalError> {
        let Buyer { name, email, .. } = &person.buyer;
        if let Some(id) = person.record.order()
            && is_same_text(name, &self.buyer.name)
            && (email.is_empty() || self.all_emails(found).contains(&email.to_lowercase()))
        {
            found.add_entry(person.record, ledger.payer_details(id)?);
        }
        Ok(())
    }

    fn add_unlinked(
        &self,
        ledger: &Reader<'_>,
        found: &mut CustomerRecords,
        person: RecordPerson,
        order: Option<&Order>,
    ) -> Result<(), FatalError> {
        if !is_same_text(&person.buyer.name, &self.buyer.name) {
            if !person.buyer.name.is_empty() {
                found.other_names.push((person.record, person.buyer.name));
            }
            return Ok(());
        }
        if !order.is_some_and(Order::is_undone_import) {
            found.add_entry(person.record, person.copy);
        }
        if !order.map_or(Ok(false), |order| ledger.is_erasure_requested(order))? {
            found.unlinked.push(person.record);
        }
        Ok(())
    }
}

remote_query!(Person(Indexed<PersonQuery>));

impl IndexQuery for PersonQuery {
    type Answer = CustomerRecords;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<CustomerRecords, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut reservations = Vec::new();
        for hold in index.reserved_holds(&selection.venues)? {
            let record =
                reader.ledger.hold(hold)?.map(|held| CustomerRecord::Reservation(held.performance, hold));
            reservations.extend(record.filter(|record| *record != self.record));
        }
        let mut found = self.read_records(&reader, selection, reservations)?;
        found.sort_orders();
        Ok(found)
    }

    fn is_trusted(answer: &CustomerRecords, venues: &[u32]) -> bool {
        answer.is_within(venues)
    }
}

/// Returns the person of a record that stores its own details, without decoding any other order.
pub(crate) fn person_with_copy(
    ledger: &Reader<'_>,
    record: CustomerRecord,
) -> Result<Option<RecordPerson>, FatalError> {
    if let Some(id) = record.order()
        && !ledger.has_copy_of_details(id)?
    {
        return Ok(None);
    }
    let Some(mut person) = ledger.record_person(record)? else { return Ok(None) };
    if let Some(id) = record.order() {
        person.copy.merge(&ledger.payer_details(id)?);
    }
    Ok((person.copy != ContactDetails::default()).then_some(person))
}

/// Removes the link from an order that somebody paid for another customer.
fn as_buyer(ledger: &Reader<'_>, person: &RecordPerson) -> Result<RecordPerson, FatalError> {
    let mut person = person.clone();
    let Some(customer) = person.customer.map(|id| ledger.customer(id)).transpose()?.flatten() else {
        return Ok(person);
    };
    let details = person.record.order().map(|id| ledger.payer_details(id)).transpose()?.unwrap_or_default();
    // Only the details show that a buyer without an e-mail address is another person.
    if !customer.owns(&person.buyer)
        || (!details.is_blank() && !is_same_text(&customer.name, &person.buyer.name))
    {
        person.customer = None;
        person.copy = details;
    }
    Ok(person)
}

fn is_of_seller(selection: &Selection, person: &RecordPerson) -> bool {
    selection.seller.is_none() || selection.seller == person.seller
}

fn read_order(ledger: &Reader<'_>, record: CustomerRecord) -> Result<Option<Order>, FatalError> {
    record.order().map_or(Ok(None), |id| ledger.order(id))
}

/// `order` is the record itself, if it is an order.
fn add_history(
    ledger: &Reader<'_>,
    found: &mut CustomerRecords,
    record: CustomerRecord,
    order: Option<Order>,
) -> Result<(), FatalError> {
    found.all.push(record);
    if let Some(order) = order {
        // An order has at most 200 tickets, so the position fits in a `u8`.
        let used = ledger.used_tickets(&order)?.into_iter().map(|position| order.id.ticket(position as u8));
        found.history.used_tickets.extend(used);
        found.history.orders.push(order);
    } else if let CustomerRecord::Renewal(package, id) = record
        && let Some(renewal) = ledger.renewal(package, id)?
        && !matches!(renewal.status, RenewalStatus::Renewed(_))
        && let Some(package) = ledger.package(package)?
    {
        found.renewals.push((package.definition.name, renewal));
    }
    Ok(())
}
