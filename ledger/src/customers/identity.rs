//! Decides which customer a record belongs to. Commands and queries share these reads.

use std::ops::RangeInclusive;

use super::Customer;
use super::rows::{CustomerLink, CustomerOfEmail, FormerCustomer, ID_BIT_COUNT, ReservationCustomer};
use crate::box_office::phone_orders::PaymentLink;
use crate::box_office::till::Reservation;
use crate::customers::contact::{ContactDetails, ContactInput};
use crate::customers::contact_records::CustomerRecord;
use crate::ids::{CustomerId, EventId, OfficeId, OrderId, OrganizationId, PackageId, PerformanceId};
use crate::money::Seller;
use crate::orders::order::{Buyer, Order};
use crate::orders::supplement::OrderSupplement;
use crate::packages::{Package, Renewal, Subscriber};
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRecord, group_scope};

/// The person whom an order, renewal or reservation names.
#[derive(Debug, Clone)]
pub struct RecordPerson {
    /// The record.
    pub record: CustomerRecord,
    /// `None` if the event's seller is not recorded yet.
    pub seller: Option<OrganizationId>,
    /// For a reservation, its name and the e-mail address of its payment link.
    pub buyer: Buyer,
    /// The id that the record stores.
    pub customer: Option<CustomerId>,
    /// The details that a record without a customer stores itself.
    pub copy: ContactDetails,
}

/// How closely a record without an id must match a customer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Match {
    /// For storing details: the e-mail address and the name are equal.
    Person,
    /// For showing records together: the e-mail address suffices.
    Email,
}

pub(crate) trait CustomerRows {
    fn office_row<T: OfficeRecord>(&self, scope: u128, item: u128) -> Result<Option<T>, FatalError>;

    fn office_items<T: OfficeRecord>(
        &self,
        scope: u128,
        items: RangeInclusive<u128>,
    ) -> Result<Vec<u128>, FatalError>;

    /// Returns a range of the index of e-mail addresses, or `None` if it has more than
    /// [`MAX_SHARING`](super::MAX_SHARING) distinct keys apart from their last `suffix_bits`.
    fn sharing_items(
        &self,
        scope: u128,
        items: RangeInclusive<u128>,
        suffix_bits: u32,
    ) -> Result<Option<Vec<u128>>, FatalError>;

    fn stored_order(&self, id: OrderId) -> Result<Option<Order>, FatalError>;

    fn event_of(&self, performance: PerformanceId) -> Result<Option<EventId>, FatalError>;

    /// The only rule of identity. A stored id decides. Otherwise the seller's customer with the e-mail address and name
    /// wins, and then the oldest with the e-mail address, unless the record has details of its own or too many names share
    /// the e-mail address.
    fn identify(&self, person: &RecordPerson, rule: Match) -> Result<Option<Customer>, FatalError> {
        if let Some(id) = person.customer {
            return self.find_customer(id);
        }
        let Buyer { email, name, .. } = &person.buyer;
        let oldest = |name| self.oldest_customer(person.record.partition(), person.seller, email, name);
        match oldest(Some(name.as_str()))? {
            None if rule == Match::Email && person.copy.is_blank() => oldest(None),
            named => Ok(named),
        }
    }

    /// Returns the seller's oldest customer with an e-mail address, and with the name if one is given.
    fn oldest_customer(
        &self,
        venue: u32,
        seller: Option<OrganizationId>,
        email: &str,
        name: Option<&str>,
    ) -> Result<Option<Customer>, FatalError> {
        if email.is_empty() {
            return Ok(None);
        }
        let customers = self.customers_at(venue, email, name)?.unwrap_or_default();
        Ok(customers.into_iter().find(|customer| Some(customer.seller) == seller))
    }

    /// Returns a customer, or the one that it was merged into.
    fn find_customer(&self, id: CustomerId) -> Result<Option<Customer>, FatalError> {
        if let Some(customer) = self.office_row(id.scope(), id.0)? {
            return Ok(Some(customer));
        }
        let former = self.office_row::<FormerCustomer>(id.scope(), id.0)?;
        former.and_then(|former| former.survivor).map_or(Ok(None), |to| self.office_row(id.scope(), to.0))
    }

    /// Returns whether this history has erased a customer of another history, under any of its ids.
    fn has_erased(&self, customer: &Customer) -> Result<bool, FatalError> {
        for id in customer.merged.iter().chain([&customer.id]) {
            if self.has_erased_id(customer.id.scope(), *id)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn has_erased_id(&self, scope: u128, id: CustomerId) -> Result<bool, FatalError> {
        Ok(self.office_row::<FormerCustomer>(scope, id.0)?.is_some_and(|former| former.survivor.is_none()))
    }

    /// Returns the customers of all sellers who have an e-mail address, or likewise none, oldest first. Returns `None` if
    /// more than [`MAX_SHARING`](super::MAX_SHARING) people match, which cannot happen with both an e-mail address and a
    /// name.
    fn customers_at(
        &self,
        venue: u32,
        email: &str,
        name: Option<&str>,
    ) -> Result<Option<Vec<Customer>>, FatalError> {
        // An e-mail address and a name are one person, however many sellers know them.
        let suffix_bits = if email.is_empty() { 0 } else { ID_BIT_COUNT };
        let scope = OfficeId::for_venue(venue).0;
        let items = self.sharing_items(scope, CustomerOfEmail::items_for(email, name), suffix_bits)?;
        items.map(|items| self.customers_in(scope, items, email, name)).transpose()
    }

    /// Decodes the customers of some index entries, oldest first, and skips those whose hashes only collide.
    fn customers_in(
        &self,
        scope: u128,
        items: Vec<u128>,
        email: &str,
        name: Option<&str>,
    ) -> Result<Vec<Customer>, FatalError> {
        let mut found = Vec::new();
        for item in items {
            if let Some(CustomerOfEmail(id)) = self.office_row(scope, item)?
                && let Some(customer) = self.office_row::<Customer>(scope, id.0)?
                && (customer.has_email(email) || (email.is_empty() && customer.email.is_empty()))
                && name.is_none_or(|name| customer.has_name(name))
            {
                found.push(customer);
            }
        }
        found.sort_by_key(|customer| customer.id);
        Ok(found)
    }

    /// Returns whether the subscriber has a renewal for these seats whose id derives from an earlier name or e-mail address.
    /// Among too many namesakes it returns `false`, and the import then finds the seats taken.
    fn is_imported_under_other_id(
        &self,
        package: PackageId,
        subscriber: &Subscriber,
    ) -> Result<bool, FatalError> {
        let Buyer { email, name, .. } = &subscriber.buyer;
        for customer in self.customers_at(package.partition(), email, Some(name))?.unwrap_or_default() {
            for record in self.links_of(customer.id)? {
                if let CustomerRecord::Renewal(of, id) = record
                    && of == package
                    && let Some(renewal) = self.office_row::<Renewal>(package.0, id.0)?
                    && Subscriber::new(subscriber.buyer.clone(), renewal.seats).renewal_id(package)
                        == subscriber.renewal_id(package)
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns the records that store a customer's id, in ascending order. An order may still wait for a till's terminal.
    fn links_of(&self, id: CustomerId) -> Result<Vec<CustomerRecord>, FatalError> {
        let mut records = Vec::new();
        for item in self.office_items::<CustomerLink>(id.scope(), CustomerLink::items_of(id))? {
            let link = self.office_row::<CustomerLink>(id.scope(), item)?;
            records.extend(link.filter(|link| link.customer == id).map(|link| link.record));
        }
        records.sort_unstable();
        Ok(records)
    }

    /// Returns the id that a record stores. The order itself need not be stored yet.
    fn linked_id(&self, record: CustomerRecord) -> Result<Option<CustomerId>, FatalError> {
        Ok(match record {
            CustomerRecord::Order(id) => self.stored_supplement(id)?.customer,
            CustomerRecord::Renewal(package, id) => {
                self.office_row::<Renewal>(package.0, id.0)?.and_then(|renewal| renewal.customer)
            }
            CustomerRecord::Reservation(performance, id) => {
                self.office_row::<ReservationCustomer>(performance.0, id.0)?.map(|row| row.0)
            }
        })
    }

    fn linked_customer(&self, record: CustomerRecord) -> Result<Option<Customer>, FatalError> {
        self.linked_id(record)?.map_or(Ok(None), |id| self.find_customer(id))
    }

    fn stored_supplement(&self, id: OrderId) -> Result<OrderSupplement, FatalError> {
        Ok(self.office_row(OfficeId::for_venue(id.partition()).0, id.0)?.unwrap_or_default())
    }

    fn seller_at(&self, performance: PerformanceId) -> Result<Option<OrganizationId>, FatalError> {
        let Some(event) = self.event_of(performance)? else { return Ok(None) };
        Ok(self.office_row::<Seller>(performance.office().0, event.0)?.and_then(|seller| seller.organization))
    }

    /// Returns the details that a record stores itself.
    fn copy_in(&self, record: CustomerRecord) -> Result<ContactDetails, FatalError> {
        let mut copy = ContactDetails::default();
        match record {
            CustomerRecord::Order(id) => copy = self.stored_supplement(id)?.contact,
            CustomerRecord::Renewal(package, id) => {
                copy = self.office_row::<Renewal>(package.0, id.0)?.map_or(copy, |renewal| renewal.contact);
            }
            CustomerRecord::Reservation(performance, id) => {
                if let Some(reservation) = self.office_row::<Reservation>(performance.0, id.0)? {
                    copy.enter(&ContactInput::filled(&reservation.phone, "", ""), id.millis());
                    copy.merge(&self.office_row(performance.0, id.0)?.unwrap_or_default());
                }
            }
        }
        Ok(copy)
    }

    /// Returns the details of a record's linked customer, or else its copy.
    fn contact_of(&self, record: CustomerRecord) -> Result<ContactDetails, FatalError> {
        self.linked_customer(record)?.map_or_else(|| self.copy_in(record), |customer| Ok(customer.contact))
    }

    /// Returns `None` if the record does not exist or names nobody.
    fn person_in_order(&self, order: &Order) -> Result<Option<RecordPerson>, FatalError> {
        if !order.buyer.is_identified() {
            return Ok(None);
        }
        let supplement = self.stored_supplement(order.id)?;
        Ok(Some(RecordPerson {
            record: CustomerRecord::Order(order.id),
            seller: self.seller_at(order.performance)?,
            buyer: order.buyer.clone(),
            customer: supplement.customer,
            copy: supplement.contact,
        }))
    }

    fn person_in(&self, record: CustomerRecord) -> Result<Option<RecordPerson>, FatalError> {
        let (seller, buyer) = match record {
            CustomerRecord::Order(id) => {
                return self.stored_order(id)?.map_or(Ok(None), |order| self.person_in_order(&order));
            }
            CustomerRecord::Renewal(package, id) => {
                let Some(renewal) = self.office_row::<Renewal>(package.0, id.0)? else { return Ok(None) };
                let package = self.office_row::<Package>(group_scope(package.partition()), package.0)?;
                (package.map(|package| package.seller), renewal.buyer)
            }
            CustomerRecord::Reservation(performance, id) => {
                let Some(row) = self.office_row::<Reservation>(performance.0, id.0)? else { return Ok(None) };
                let link = self.office_row::<PaymentLink>(performance.0, id.0)?;
                let email = link.map(|link| link.email).unwrap_or_default();
                (self.seller_at(performance)?, Buyer { name: row.name, email, ..Buyer::default() })
            }
        };
        if !buyer.is_identified() {
            return Ok(None);
        }
        Ok(Some(RecordPerson {
            record,
            seller,
            buyer,
            customer: self.linked_id(record)?,
            copy: self.copy_in(record)?,
        }))
    }
}

/// Compares names or e-mail addresses as the rule of identity does, ignoring case and the amount of white space.
#[must_use]
pub fn is_same_text(one: &str, other: &str) -> bool {
    fold_text(one) == fold_text(other)
}

/// Returns the form in which [`is_same_text`] compares. Stored keys depend on it, so a change needs a feature level.
#[must_use]
pub fn fold_text(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
}
