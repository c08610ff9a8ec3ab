//! Reading customers.

use std::ops::RangeInclusive;

use super::identity::{CustomerRows, Match, is_same_text};
use super::rows::{CustomerLink, CustomerOfEmail, FormerCustomer};
use super::{Customer, CustomerChange, MAX_SHARING, RecordPerson};
use crate::box_office::till::Reservation;
use crate::customers::contact_records::CustomerRecord;
use crate::ids::{CustomerId, EventId, HoldId, OfficeId, OrderId, OrganizationId, PackageId, PerformanceId};
use crate::orders::order::{Buyer, Order};
use crate::orders::rows::OrderRows;
use crate::packages::{Renewal, Subscriber};
use crate::recovery::unmerged::UnmergedRecord;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRecord, OfficeRows};
use crate::store::tables;

/// Each query fails on a storage error or a corrupt record. The caller must check the customer's seller.
impl Reader<'_> {
    /// Returns a customer, or the one that it was merged into.
    pub fn customer(&self, id: CustomerId) -> Result<Option<Customer>, FatalError> {
        self.find_customer(id)
    }

    /// Returns up to `limit` customers of all sellers at a venue, oldest first.
    pub fn customers(
        &self,
        venue: u32,
        after: Option<CustomerId>,
        limit: usize,
    ) -> Result<Vec<Customer>, FatalError> {
        let first = after.map_or(0, |id| id.0.saturating_add(1));
        let rows =
            self.with_office_table(|rows| rows.some::<Customer>(OfficeId::for_venue(venue).0, first, limit))?;
        Ok(rows.into_iter().map(|(_id, customer)| customer).collect())
    }

    /// Returns the person whom a record names, or `None` if it does not exist or names nobody.
    pub fn record_person(&self, record: CustomerRecord) -> Result<Option<RecordPerson>, FatalError> {
        self.person_in(record)
    }

    /// Like [`record_person`](Self::record_person), for an order that has been read.
    pub fn order_person(&self, order: &Order) -> Result<Option<RecordPerson>, FatalError> {
        self.person_in_order(order)
    }

    /// Returns whether an order has a [copy](RecordPerson::copy) of details or its [payer's](Self::payer_details), without
    /// decoding the order.
    pub fn has_copy_of_details(&self, order: OrderId) -> Result<bool, FatalError> {
        let supplement = self.stored_supplement(order)?;
        Ok(supplement.contact.last_entered_ms().or(supplement.payer_contact.last_entered_ms()).is_some())
    }

    /// Returns one record that stores the customer's id. Every customer has one.
    pub fn any_customer_record(&self, id: CustomerId) -> Result<Option<CustomerRecord>, FatalError> {
        let items = CustomerLink::items_of(id);
        let first =
            self.with_office_table(|rows| rows.some::<CustomerLink>(id.scope(), *items.start(), 1))?;
        Ok(first.into_iter().find(|(_item, link)| link.customer == id).map(|(_item, link)| link.record))
    }

    /// Returns the customer that a record belongs to: the one whose id it stores, or else the seller's customer with its
    /// e-mail address. If several share that, an equal name wins, and then the oldest. A record never belongs to
    /// a customer of another name if it has a [copy](RecordPerson::copy) of details, or if the customers with its e-mail
    /// address have more than [`MAX_SHARING`] names.
    ///
    /// Anybody can order under another person's e-mail address, so only staff may see the result.
    pub fn customer_of(&self, person: &RecordPerson) -> Result<Option<Customer>, FatalError> {
        self.identify(person, Match::Email)
    }

    /// Returns the seller's customer who would get the details that are entered or imported for a buyer.
    pub fn customer_for_details(
        &self,
        venue: u32,
        seller: OrganizationId,
        buyer: &Buyer,
    ) -> Result<Option<Customer>, FatalError> {
        self.oldest_customer(venue, Some(seller), &buyer.email, Some(&buyer.name))
    }

    /// Returns whether an import would skip the subscriber, who already has a renewal for these seats.
    pub fn is_subscriber_imported(
        &self,
        package: PackageId,
        subscriber: &Subscriber,
    ) -> Result<bool, FatalError> {
        let renewal = self.office_row::<Renewal>(package.0, subscriber.renewal_id(package).0)?;
        Ok(renewal.is_some() || self.is_imported_under_other_id(package, subscriber)?)
    }

    /// Returns the records that store the customer's id, in ascending order. Only the sales index finds the others.
    pub fn customer_records(&self, id: CustomerId) -> Result<Vec<RecordPerson>, FatalError> {
        self.links_of(id)?.into_iter().filter_map(|record| self.person_in(record).transpose()).collect()
    }

    /// Returns the customers of all sellers at a venue who have this as any of their e-mail addresses, oldest first.
    /// Returns `None` if they have more than [`MAX_SHARING`] names.
    pub fn customers_sharing(&self, venue: u32, email: &str) -> Result<Option<Vec<Customer>>, FatalError> {
        if email.trim().is_empty() { Ok(Some(Vec::new())) } else { self.customers_at(venue, email, None) }
    }

    /// Returns the customers of all sellers at a venue who have this e-mail address and name, oldest first.
    pub fn customers_named(&self, venue: u32, email: &str, name: &str) -> Result<Vec<Customer>, FatalError> {
        Ok(self.customers_at(venue, email, Some(name))?.unwrap_or_default())
    }

    /// Like [`customers_sharing`](Self::customers_sharing), but without a limit. Use it only if every customer is part of
    /// the result, as in the erasure of an e-mail address.
    pub fn customers_with_email(&self, venue: u32, email: &str) -> Result<Vec<Customer>, FatalError> {
        if email.trim().is_empty() {
            return Ok(Vec::new());
        }
        let scope = OfficeId::for_venue(venue).0;
        let items = self.office_items::<CustomerOfEmail>(scope, CustomerOfEmail::items_for(email, None))?;
        self.customers_in(scope, items, email, None)
    }

    /// Returns the customers whose details an account may export. Each has the account's name, and is its seller's only
    /// one with the account's confirmed e-mail address as the current one.
    pub fn customers_of_account(
        &self,
        venue: u32,
        email: &str,
        name: &str,
    ) -> Result<Vec<Customer>, FatalError> {
        let mut found = sole_users_of(email, self.customers_sharing(venue, email)?.unwrap_or_default());
        found.retain(|customer| customer.has_name(name));
        Ok(found)
    }

    /// Returns the customer as another history adopts it.
    pub(crate) fn customer_to_adopt(&self, order: OrderId) -> Result<Option<Box<Customer>>, FatalError> {
        let customer = self.linked_customer(CustomerRecord::Order(order))?;
        Ok(customer.map(|customer| Box::new(Customer { pending_email: None, ..customer })))
    }

    /// Returns whether another history has newer details for the buyer of an order.
    pub(crate) fn lacks_details(&self, order: OrderId, rows: &OrderRows) -> Result<bool, FatalError> {
        let own = self.contact_of(CustomerRecord::Order(order))?;
        let Some(other) = &rows.customer else { return Ok(own.updated_by(&rows.contact).is_some()) };
        let known = self.find_customer(other.id)?.map_or(own, |customer| customer.contact);
        Ok(known.updated_by(&other.contact).is_some() && !self.has_erased(other)?)
    }

    pub(crate) fn with_customers_details(&self, mut renewal: Renewal) -> Result<Renewal, FatalError> {
        if let Some(id) = renewal.customer {
            renewal.contact = self.find_customer(id)?.map(|customer| customer.contact).unwrap_or_default();
        }
        Ok(renewal)
    }

    pub(crate) fn with_customers_phone(
        &self,
        performance: PerformanceId,
        id: HoldId,
        mut reservation: Reservation,
    ) -> Result<Reservation, FatalError> {
        if let Some(customer) = self.linked_customer(CustomerRecord::Reservation(performance, id))? {
            reservation.phone = customer.contact.phone.text;
        }
        Ok(reservation)
    }

    /// Returns the subscriber of a set whose latest order has `payer`.
    pub(crate) fn subscriber_of(&self, order: OrderId, payer: Buyer) -> Result<Buyer, FatalError> {
        Ok(match self.linked_customer(CustomerRecord::Order(order))? {
            Some(customer) => customer.as_buyer(payer),
            None => payer,
        })
    }

    /// Returns the changes at or after `since_ms` that no other history adopts. Reads all customers of the venue.
    pub(crate) fn unmerged_customers(
        &self,
        venue: u32,
        since_ms: u64,
    ) -> Result<Vec<UnmergedRecord>, FatalError> {
        let mut records = Vec::new();
        for customer in self.customers(venue, None, usize::MAX)? {
            let mut changes = vec![
                (CustomerChange::Name, customer.renamed_at_ms),
                (CustomerChange::Email, customer.email_changed_at_ms),
            ];
            changes.retain(|(_change, at_ms)| *at_ms >= since_ms.max(1));
            if !changes.is_empty() {
                records.push(UnmergedRecord::Customer(customer.id, changes));
            }
        }
        let scope = OfficeId::for_venue(venue).0;
        for (id, former) in self.with_office_table(|rows| rows.all::<FormerCustomer>(scope))? {
            if former.at_ms >= since_ms {
                let change = former.survivor.map_or(CustomerChange::Erased, CustomerChange::Merged);
                records.push(UnmergedRecord::Customer(CustomerId(id), vec![(change, former.at_ms)]));
            }
        }
        Ok(records)
    }

    /// Returns those of another history's changes to a customer that staff have not repeated.
    pub(crate) fn missing_customer_changes(
        &self,
        id: CustomerId,
        changes: &[(CustomerChange, u64)],
    ) -> Result<Vec<(CustomerChange, u64)>, FatalError> {
        let Some(customer) = self.find_customer(id)? else { return Ok(Vec::new()) };
        let mut missing = changes.to_vec();
        missing.retain(|(change, at_ms)| match change {
            CustomerChange::Name => customer.renamed_at_ms < *at_ms,
            CustomerChange::Email => customer.email_changed_at_ms < *at_ms,
            CustomerChange::Merged(other) => customer.id != *other && !customer.merged.contains(other),
            CustomerChange::Erased => true,
        });
        Ok(missing)
    }
}

impl CustomerRows for Reader<'_> {
    fn office_row<T: OfficeRecord>(&self, scope: u128, item: u128) -> Result<Option<T>, FatalError> {
        self.read_office_record(scope, item)
    }

    fn office_items<T: OfficeRecord>(
        &self,
        scope: u128,
        items: RangeInclusive<u128>,
    ) -> Result<Vec<u128>, FatalError> {
        self.with_office_table(|rows| rows.items_between::<T>(scope, *items.start(), *items.end()))
    }

    fn sharing_items(
        &self,
        scope: u128,
        items: RangeInclusive<u128>,
        suffix_bits: u32,
    ) -> Result<Option<Vec<u128>>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Some(Vec::new())) };
        rows.items_up_to::<CustomerOfEmail>(scope, items, suffix_bits, MAX_SHARING)
    }

    fn stored_order(&self, id: OrderId) -> Result<Option<Order>, FatalError> {
        tables::read_order(self.orders_table()?, id)
    }

    fn event_of(&self, performance: PerformanceId) -> Result<Option<EventId>, FatalError> {
        Ok(self.performance_record(performance)?.map(|record| record.terms.event))
    }
}

/// Returns the customers who are their seller's only one with this current e-mail address.
pub(crate) fn sole_users_of(email: &str, mut customers: Vec<Customer>) -> Vec<Customer> {
    customers.retain(|customer| is_same_text(&customer.email, email));
    let sellers: Vec<_> = customers.iter().map(|customer| customer.seller).collect();
    customers.retain(|customer| sellers.iter().filter(|seller| **seller == customer.seller).count() == 1);
    customers
}
