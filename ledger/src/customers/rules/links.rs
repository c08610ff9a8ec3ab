//! Writing customers and their links.
//!
//! **Invariant**: between commands, a record stores a customer's id exactly if the customer has a link to it, and every
//! customer has a link. Each write of such an id therefore calls [`update_links`](LedgerEntry::update_links).

use std::ops::RangeInclusive;

use crate::apply::LedgerEntry;
use crate::box_office::till::Reservation;
use crate::change::Change;
use crate::customers::contact::ContactDetails;
use crate::customers::contact_records::{CustomerRecord, LinkedRecords};
use crate::customers::identity::{CustomerRows, Match, is_same_text};
use crate::customers::rows::{
    CustomerLink, CustomerOfEmail, FormerCustomer, ImportedNamesake, ReservationCustomer,
};
use crate::customers::{Customer, MAX_SHARING, RecordPerson};
use crate::ids::{CustomerId, EventId, OrderId, OrganizationId, PerformanceId};
use crate::levels;
use crate::orders::order::{Buyer, Order};
use crate::packages::Renewal;
use crate::privacy::rules::erased_tables::Erased;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRecord, OfficeRows};
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(crate) fn has_customers(&self) -> bool {
        self.level >= levels::CUSTOMERS
    }

    /// Follows a change of the id that a record stores, and deletes a customer that has lost its last link.
    pub(crate) fn update_links(
        &mut self,
        record: CustomerRecord,
        before: Option<CustomerId>,
        after: Option<CustomerId>,
    ) -> Result<(), FatalError> {
        if before == after {
            return Ok(());
        }
        if let Some(customer) = after {
            let link = CustomerLink { customer, record };
            self.tables.offices.put_record(customer.scope(), link.item(), &link)?;
        }
        let Some(customer) = before else { return Ok(()) };
        let rows = &mut self.tables.offices;
        rows.delete_record::<CustomerLink>(customer.scope(), CustomerLink { customer, record }.item())?;
        let items = CustomerLink::items_of(customer);
        let last = rows.items_down_from::<CustomerLink>(customer.scope(), *items.end(), 1)?;
        if last.iter().any(|item| items.contains(item)) {
            Ok(())
        } else {
            self.write_customer(customer, None)
        }
    }

    /// Stores a customer's id in a record, or removes it. The customer takes over the record's copy of details.
    pub(crate) fn set_link(
        &mut self,
        record: CustomerRecord,
        customer: Option<CustomerId>,
    ) -> Result<(), FatalError> {
        let before = self.linked_id(record)?;
        if before == customer {
            return Ok(());
        }
        let copy = self.copy_in(record)?;
        if let Some(id) = customer.filter(|_id| copy != ContactDetails::default()) {
            self.merge_details(id, &copy)?;
            self.note_erased(Erased::OfficeRow);
        }
        match record {
            CustomerRecord::Order(id) => {
                let mut supplement = self.load_supplement(id)?;
                supplement.customer = customer;
                supplement.contact = ContactDetails::default();
                if let Some(order) = self.stored_order(id)? {
                    self.changes.push(Change::Order { order: id, status: order.status });
                }
                self.save_supplement(id, &supplement)
            }
            CustomerRecord::Renewal(package, id) => {
                let Some(renewal) = self.office_row::<Renewal>(package.0, id.0)? else { return Ok(()) };
                self.put_renewal(&Renewal { customer, contact: ContactDetails::default(), ..renewal })
            }
            CustomerRecord::Reservation(performance, id) => {
                let rows = &mut self.tables.offices;
                let scope = performance.0;
                if let Some(reservation) = rows.one::<Reservation>(scope, id.0)? {
                    rows.put_record(scope, id.0, &Reservation { phone: String::new(), ..reservation })?;
                }
                rows.delete_record::<ContactDetails>(scope, id.0)?;
                match customer {
                    Some(customer) => rows.put_record(scope, id.0, &ReservationCustomer(customer))?,
                    None => rows.delete_record::<ReservationCustomer>(scope, id.0)?,
                }
                self.update_links(record, before, customer)
            }
        }
    }

    /// Writes a renewal's row, without updating its seats.
    pub(crate) fn put_renewal(&mut self, renewal: &Renewal) -> Result<(), FatalError> {
        if self.has_customers() {
            let record = CustomerRecord::Renewal(renewal.package, renewal.id);
            self.update_links(record, self.linked_id(record)?, renewal.customer)?;
        }
        self.tables.offices.put_record(renewal.package.0, renewal.id.0, renewal)
    }

    /// Returns `None` if the record names nobody, or if its buyer asked for erasure.
    pub(super) fn linkable_person(&self, record: CustomerRecord) -> Result<Option<RecordPerson>, FatalError> {
        if let Some(id) = record.order()
            && let Some(order) = self.stored_order(id)?
            && self.is_erasure_requested(&order)?
        {
            return Ok(None);
        }
        self.person_in(record)
    }

    /// Links a record, and the records of its purchase and subscription that have the same person and customer.
    pub(super) fn claim_records(&mut self, person: &RecordPerson, id: CustomerId) -> Result<(), FatalError> {
        let related = self.related_records(vec![person.record], &person.buyer.email)?;
        self.set_link(person.record, Some(id))?;
        for record in related {
            if self.linkable_person(record)?.is_some_and(|other| {
                (other.customer, other.seller) == (person.customer, person.seller)
                    && is_same_text(&other.buyer.name, &person.buyer.name)
            }) {
                self.set_link(record, Some(id))?;
            }
        }
        Ok(())
    }

    /// Returns the records with this e-mail address that purchases and subscriptions connect to `records`.
    pub(super) fn related_records(
        &self,
        records: Vec<CustomerRecord>,
        email: &str,
    ) -> Result<Vec<CustomerRecord>, FatalError> {
        let linked = LinkedRecords::read(&*self.tables.offices, &|id| self.stored_order(id), records, email)?;
        let orders = linked.orders.iter().map(|order| CustomerRecord::Order(order.id));
        let renewals = linked.renewals.iter().map(|row| CustomerRecord::Renewal(row.package, row.id));
        Ok(orders.chain(renewals).collect())
    }

    /// Returns the customer of a stored record, after finding or creating and linking it if necessary.
    pub(super) fn claim_for_own_customer(
        &mut self,
        person: &RecordPerson,
        seller: OrganizationId,
    ) -> Result<CustomerId, FatalError> {
        if let Some(id) = person.customer {
            return Ok(id);
        }
        let id = self.find_or_create_customer(person, seller)?;
        self.claim_records(person, id)?;
        Ok(id)
    }

    /// The caller must link the customer.
    pub(super) fn find_or_create_customer(
        &mut self,
        person: &RecordPerson,
        seller: OrganizationId,
    ) -> Result<CustomerId, FatalError> {
        if let Some(customer) = self.identify(person, Match::Person)? {
            return Ok(customer.id);
        }
        let customer = self.new_customer(person.record.partition(), seller, &person.buyer);
        self.save_customer(&customer)?;
        Ok(customer.id)
    }

    pub(super) fn new_customer(&mut self, venue: u32, seller: OrganizationId, buyer: &Buyer) -> Customer {
        Customer::new(CustomerId(self.next_id(PerformanceId::from_parts(0, venue, 0))), seller, buyer)
    }

    /// Loads a customer that a link or the current command has shown to exist.
    pub(super) fn load_linked_customer(&self, id: CustomerId) -> Result<Customer, FatalError> {
        self.find_customer(id)?.ok_or_else(|| FatalError::contradiction(format!("customer {id} is missing")))
    }

    /// Gives a customer the newer entries of `details`.
    pub(super) fn merge_details(
        &mut self,
        id: CustomerId,
        details: &ContactDetails,
    ) -> Result<(), FatalError> {
        let customer = self.load_linked_customer(id)?;
        let Some(contact) = customer.contact.updated_by(details) else { return Ok(()) };
        self.save_customer(&Customer { contact, ..customer })
    }

    pub(super) fn save_customer(&mut self, customer: &Customer) -> Result<(), FatalError> {
        let pending_email = customer.pending_email(self.at.now_ms).cloned();
        self.write_customer(customer.id, Some(&Customer { pending_email, ..customer.clone() }))
    }

    pub(super) fn mark_former(
        &mut self,
        id: CustomerId,
        survivor: Option<CustomerId>,
    ) -> Result<(), FatalError> {
        self.tables.offices.put_record(id.scope(), id.0, &FormerCustomer { survivor, at_ms: self.at.now_ms })
    }

    /// Replaces or deletes a customer's row and its index entries.
    fn write_customer(&mut self, id: CustomerId, new: Option<&Customer>) -> Result<(), FatalError> {
        let old = self.office_row::<Customer>(id.scope(), id.0)?;
        if old.as_ref() == new {
            return Ok(());
        }
        let before = old.as_ref().map(CustomerOfEmail::items_of).unwrap_or_default();
        let after = new.map(CustomerOfEmail::items_of).unwrap_or_default();
        if let Some(old) = &old {
            let phone = &old.contact.phone.text;
            let keeps_phone = phone.is_empty() || new.is_some_and(|new| new.contact.phone.text == *phone);
            // Names, e-mail addresses and phone numbers are also in the sales index, which is rewritten with the orders.
            self.note_erased(if keeps_phone && before.is_subset(&after) {
                Erased::OfficeRow
            } else {
                Erased::Buyer
            });
        }
        let rows = &mut self.tables.offices;
        if self.level >= levels::BOUNDED_SHARING {
            if let Some(item) = old.as_ref().and_then(ImportedNamesake::item_of) {
                rows.delete_record::<ImportedNamesake>(id.scope(), item)?;
            }
            if let Some(item) = new.and_then(ImportedNamesake::item_of) {
                rows.put_record(id.scope(), item, &ImportedNamesake(id))?;
            }
        }
        before
            .difference(&after)
            .try_for_each(|item| rows.delete_record::<CustomerOfEmail>(id.scope(), *item))?;
        after
            .difference(&before)
            .try_for_each(|item| rows.put_record(id.scope(), *item, &CustomerOfEmail(id)))?;
        match new {
            Some(customer) => rows.put_record(id.scope(), id.0, customer),
            None => rows.delete_record::<Customer>(id.scope(), id.0),
        }
    }
}

impl CustomerRows for LedgerEntry<'_> {
    fn office_row<T: OfficeRecord>(&self, scope: u128, item: u128) -> Result<Option<T>, FatalError> {
        self.tables.offices.one(scope, item)
    }

    fn office_items<T: OfficeRecord>(
        &self,
        scope: u128,
        items: RangeInclusive<u128>,
    ) -> Result<Vec<u128>, FatalError> {
        self.tables.offices.items_between::<T>(scope, *items.start(), *items.end())
    }

    fn sharing_items(
        &self,
        scope: u128,
        items: RangeInclusive<u128>,
        suffix_bits: u32,
    ) -> Result<Option<Vec<u128>>, FatalError> {
        let limit = if self.level >= levels::BOUNDED_SHARING { MAX_SHARING } else { usize::MAX };
        self.tables.offices.items_up_to::<CustomerOfEmail>(scope, items, suffix_bits, limit)
    }

    fn stored_order(&self, id: OrderId) -> Result<Option<Order>, FatalError> {
        tables::read_order(&*self.tables.orders, id)
    }

    fn event_of(&self, performance: PerformanceId) -> Result<Option<EventId>, FatalError> {
        let record = tables::read_record::<tables::PerformanceRecord>(&*self.tables.offers, performance.0)?;
        Ok(record.map(|record| record.terms.event))
    }
}
