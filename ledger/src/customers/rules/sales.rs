//! The customers of new sales, reservations and imports.

use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::till_basket::{BasketItem, BasketSale};
use crate::customers::contact::{ContactDetails, ContactInput};
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::{CustomerRows, Match};
use crate::customers::rows::ImportedNamesake;
use crate::customers::{Customer, CustomerRefusal, RecordPerson};
use crate::ids::{CustomerId, OfficeId, OrderId, OrganizationId, PerformanceId};
use crate::imports::{ImportKey, ImportedOrder};
use crate::orders::order::Buyer;
use crate::packages::Renewal;
use crate::store::error::FatalError;

/// The customer as a clerk has entered them for the new records of one sale.
pub(crate) struct CustomerEntry<'e> {
    /// The orders need not be stored yet.
    pub(crate) records: Vec<CustomerRecord>,
    /// Any performance of the sale.
    pub(crate) performance: PerformanceId,
    pub(crate) buyer: &'e Buyer,
    /// Must have passed [`check_pick`](LedgerEntry::check_pick).
    pub(crate) pick: Option<CustomerId>,
    pub(crate) contact: &'e ContactInput,
}

impl LedgerEntry<'_> {
    /// Returns the customer that a clerk has picked for a sale of this performance.
    pub(super) fn check_pick(
        &self,
        id: CustomerId,
        performance: PerformanceId,
    ) -> Result<Customer, ApplyError> {
        if id.partition() != performance.partition() {
            return Err(CustomerRefusal::OtherVenue.into());
        }
        self.load_customer(self.seller_at(performance)?.ok_or(CustomerRefusal::OtherSeller)?, id)
    }

    /// Returns the sale with the name, e-mail address and current id of its picked customer.
    pub(crate) fn complete_basket_sale(&self, sale: &BasketSale) -> Result<BasketSale, ApplyError> {
        let mut completed = sale.clone();
        if let Some(id) = sale.customer {
            for performance in sale.items.iter().flat_map(BasketItem::performances) {
                let customer = self.check_pick(id, performance)?;
                customer.complete(&mut completed.buyer);
                completed.customer = Some(customer.id);
            }
        }
        Ok(completed)
    }

    /// Links new records to their customer, and stores the typed details there. Returns `false` if they can have no
    /// customer, so that the caller must store copies.
    pub(super) fn enter_customer(&mut self, entry: &CustomerEntry<'_>) -> Result<bool, FatalError> {
        let CustomerEntry { records, performance, buyer, pick, contact } = entry;
        let Some(first) = records.first().filter(|_record| self.has_customers()) else { return Ok(false) };
        let mut inherited = None;
        let mut of_subscribers = Vec::new();
        for record in records {
            let Some(customer) = self.linked_customer(*record)? else { continue };
            of_subscribers.extend(self.is_subscribers(*record)?.then_some(*record));
            if buyer.name.is_empty() || customer.has_name(&buyer.name) {
                inherited = inherited.or(Some(customer.id));
            }
        }
        let id = if let Some(id) = pick.or(inherited) {
            id
        } else if contact.is_empty() {
            return Ok(true);
        } else {
            let seller = self.seller_at(*performance)?.filter(|_seller| buyer.is_identified());
            let Some(seller) = seller else { return Ok(false) };
            let person = new_person(*first, seller, buyer);
            // A customer needs a record, and the payer of another person's subscription may have none.
            if of_subscribers.len() == records.len() && self.identify(&person, Match::Person)?.is_none() {
                let mut details = ContactDetails::default();
                details.enter(contact, self.at.now_ms);
                for order in records.iter().filter_map(|record| record.order()) {
                    self.store_payer_details(order, &details)?;
                }
                return Ok(true);
            }
            self.find_or_create_customer(&person, seller)?
        };
        for record in records {
            let keeps_customer = of_subscribers.contains(record)
                || (pick.is_none() && inherited.is_some() && self.linked_id(*record)?.is_some());
            if !keeps_customer {
                self.set_link(*record, Some(id))?;
            }
        }
        self.enter_details(id, contact)?;
        Ok(true)
    }

    /// Stores details with the customer of an existing record, unless that has another payer. Returns `false` if the record
    /// can have no customer.
    pub(super) fn correct_customer_of(
        &mut self,
        record: CustomerRecord,
        contact: &ContactInput,
    ) -> Result<bool, FatalError> {
        if !self.has_customers() {
            return Ok(false);
        }
        let Some(person) = self.person_in(record)? else { return Ok(false) };
        let id = match (person.customer, person.seller) {
            (Some(id), _) => id,
            (None, Some(seller)) => self.claim_for_own_customer(&person, seller)?,
            (None, None) => return Ok(false),
        };
        if self.load_linked_customer(id)?.owns(&person.buyer) {
            self.enter_details(id, contact)?;
        }
        Ok(true)
    }

    /// Returns the id that a record passes on to a new one. A record that has a copy of details gets a customer first.
    pub(crate) fn customer_to_inherit(
        &mut self,
        record: CustomerRecord,
    ) -> Result<Option<CustomerId>, FatalError> {
        if !self.has_customers() {
            return Ok(None);
        }
        if !self.copy_in(record)?.is_blank()
            && let Some(person) = self.linkable_person(record)?
            && let Some(seller) = person.seller
        {
            self.claim_for_own_customer(&person, seller)?;
        }
        self.linked_id(record)
    }

    /// Gives `heir` the customer of `record`, whoever pays. Returns whether there is one.
    pub(crate) fn pass_customer_on(
        &mut self,
        record: CustomerRecord,
        heir: CustomerRecord,
    ) -> Result<bool, FatalError> {
        let Some(id) = self.customer_to_inherit(record)? else { return Ok(false) };
        self.set_link(heir, Some(id))?;
        Ok(true)
    }

    /// Gives the buyer who collects a reservation its name, and the e-mail address of its customer.
    pub(crate) fn complete_collector(
        &self,
        order: OrderId,
        buyer: &mut Buyer,
        reserved_for: String,
    ) -> Result<(), FatalError> {
        if buyer.name.is_empty() {
            buyer.name = reserved_for;
        }
        if let Some(customer) = self.linked_customer(CustomerRecord::Order(order))? {
            customer.complete(buyer);
        }
        Ok(())
    }

    /// Makes the subscriber of a set, not its payer, the person whom next season's renewal is for. `latest` is the set's
    /// latest order, whose buyer the renewal must have.
    pub(crate) fn inherit_subscriber(
        &mut self,
        renewal: &mut Renewal,
        latest: OrderId,
    ) -> Result<(), FatalError> {
        renewal.customer = self.customer_to_inherit(CustomerRecord::Order(latest))?;
        renewal.contact = self.load_supplement(latest)?.contact;
        if let Some(id) = renewal.customer {
            renewal.buyer = self.load_linked_customer(id)?.as_buyer(std::mem::take(&mut renewal.buyer));
        }
        Ok(())
    }

    /// Links a new imported order that has details. Without an e-mail address, it joins a customer of the same import
    /// unless the name, phone number or postal address differs.
    pub(crate) fn import_customer(
        &mut self,
        import: ImportKey,
        order: OrderId,
        imported: &ImportedOrder,
    ) -> Result<(), FatalError> {
        let record = CustomerRecord::Order(order);
        let buyer = &imported.buyer;
        let contact = &imported.contact;
        let person = new_person(record, import.seller, buyer);
        let id = if buyer.email.is_empty() {
            match self.imported_namesake(import, &buyer.name, contact)? {
                Some(known) => known.id,
                None if contact.is_empty() => return Ok(()),
                None => {
                    let mut customer = self.new_customer(import.venue, import.seller, buyer);
                    customer.import = Some(import.id);
                    self.save_customer(&customer)?;
                    customer.id
                }
            }
        } else if contact.is_empty() && !self.belongs_to_other_name(&person)? {
            return Ok(());
        } else {
            self.find_or_create_customer(&person, import.seller)?
        };
        self.set_link(record, Some(id))?;
        self.enter_details(id, contact)
    }

    /// Returns the import's oldest customer without an e-mail address whom the details do not contradict. Among too many
    /// namesakes, the phone number and postal address must be equal.
    fn imported_namesake(
        &self,
        import: ImportKey,
        name: &str,
        contact: &ContactInput,
    ) -> Result<Option<Customer>, FatalError> {
        let Some(namesakes) = self.customers_at(import.venue, "", Some(name))? else {
            let [phone, address] =
                [&contact.phone, &contact.address].map(|text| text.as_deref().unwrap_or(""));
            let item = ImportedNamesake::item_for(import.id, name, phone, address);
            let entry = self.office_row::<ImportedNamesake>(OfficeId::for_venue(import.venue).0, item)?;
            let known = entry.map(|entry| self.load_linked_customer(entry.0)).transpose()?;
            return Ok(known.filter(|known| known.seller == import.seller));
        };
        let agrees = |known: &str, new: &Option<String>| {
            known.is_empty() || new.as_deref().is_none_or(|new| new == known)
        };
        Ok(namesakes.into_iter().find(|known| {
            (known.seller, known.import) == (import.seller, Some(import.id))
                && agrees(&known.contact.phone.text, &contact.phone)
                && agrees(&known.contact.address.text, &contact.address)
        }))
    }

    /// Links the stored renewal of an imported subscriber, even without details.
    pub(crate) fn import_subscribers_customer(
        &mut self,
        renewal: &Renewal,
        seller: OrganizationId,
    ) -> Result<(), FatalError> {
        let record = CustomerRecord::Renewal(renewal.package, renewal.id);
        let id = self.find_or_create_customer(&new_person(record, seller, &renewal.buyer), seller)?;
        self.set_link(record, Some(id))
    }

    /// Returns whether a record without an id would be shown under a person who only shares its e-mail address.
    fn belongs_to_other_name(&self, person: &RecordPerson) -> Result<bool, FatalError> {
        let name = &person.buyer.name;
        Ok(self
            .identify(person, Match::Email)?
            .is_some_and(|other| !name.is_empty() && !other.has_name(name)))
    }

    /// Returns whether the record is an order that continues a subscription, and so stays with the subscriber.
    fn is_subscribers(&self, record: CustomerRecord) -> Result<bool, FatalError> {
        let Some(order) = record.order() else { return Ok(false) };
        let sale = self.load_supplement(order)?.package;
        Ok(sale.is_some_and(|sale| sale.renewal.is_some() || sale.added_to.is_some()))
    }

    fn enter_details(&mut self, id: CustomerId, contact: &ContactInput) -> Result<(), FatalError> {
        let mut customer = self.load_linked_customer(id)?;
        customer.contact.enter(contact, self.at.now_ms);
        self.save_customer(&customer)
    }
}

fn new_person(record: CustomerRecord, seller: OrganizationId, buyer: &Buyer) -> RecordPerson {
    let copy = ContactDetails::default();
    RecordPerson { record, seller: Some(seller), buyer: buyer.clone(), customer: None, copy }
}
