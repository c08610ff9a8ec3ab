//! Reads the ledger for `marquee export seller`. It checks no permission, so no route may call it.
//!
//! An erasure retains a buyer while their order is unsettled. It may have been settled since the backup, so such a buyer
//! is removed here.
//!
//! Each `next_` method returns a batch and advances its cursor, or returns `None` at the end. A batch can be empty.

use std::collections::BTreeMap;

use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::accounting::documents::{Document, DocumentDetails, DocumentNumber};
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, fold_text};
use marquee_ledger::gift_cards::{Card, CardState};
use marquee_ledger::ids::CardId;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{ActiveSubscription, Package, PackageOffer, Renewal, RenewalStatus};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{
    CustomerId, Order, OrderId, OrganizationId, PackageId, PerformanceId, RenewalId, TicketId,
};
use marquee_state::organizations::Resource;
use marquee_state::partition::Partition;
use marquee_state::sales_index::views::customers::is_purchase;

use crate::accounting::queries::journal_items::DonationEntry;
use crate::customers::queries::people::PersonQuery;

/// The number of records in memory at a time.
pub const BATCH_SIZE: usize = 128;

/// One seller's records at one venue, in one snapshot.
pub struct VenueRecords {
    replica: Replica,
    snapshot: Snapshot,
    venue: u32,
    seller: OrganizationId,
}

/// A hash that stands for one person, so that a large audience fits in memory.
pub type PersonKey = [u8; 16];

/// A customer record, or the buyer of an order or renewal.
pub struct Person {
    /// Set only for a customer record.
    pub customer: Option<CustomerId>,
    /// The name, main e-mail address and language.
    pub buyer: Buyer,
    /// The further e-mail addresses of a customer record.
    pub other_emails: Vec<String>,
    /// The phone number, street address and note that the record itself stores.
    pub contact: ContactDetails,
}

type DocumentWithDetails = (Document, Option<DocumentDetails>);

/// Lists the performances that can have the seller's orders, group by group. Unlike the catalog's lists, the ledger's
/// includes card products, and the deleted performances of undone imports.
pub fn list_performances(venues: &[VenueRecords]) -> Result<Vec<PerformanceId>, Failure> {
    let mut groups = BTreeMap::new();
    for records in venues {
        groups.entry(records.replica.id()).or_insert_with(|| (records, Vec::new())).1.push(records.venue);
    }
    let mut found = Vec::new();
    for (records, venues) in groups.into_values() {
        let all = records.snapshot.ledger()?.performances(None, usize::MAX)?;
        let catalog = records.replica.catalog_cache().read();
        found.extend(all.into_iter().filter(|id| {
            venues.contains(&id.partition())
                && Resource::Performance(*id).organization(&catalog) == Some(records.seller)
        }));
    }
    Ok(found)
}

impl VenueRecords {
    /// Opens the group that sells a venue, because others may still have old copies of its records. Returns `None` if
    /// this process has no replica of it.
    pub fn open(replica: &Replica, venue: u32, seller: OrganizationId) -> Result<Option<Self>, Failure> {
        let Some(replica) = replica.replica_for(Partition::Venue(venue)) else { return Ok(None) };
        Ok(Some(Self { snapshot: replica.snapshot()?, replica, venue, seller }))
    }

    /// Returns the replica of the venue's group.
    #[must_use]
    pub const fn replica(&self) -> &Replica {
        &self.replica
    }

    /// Returns a batch of a performance's orders. It is never empty.
    pub fn next_orders(
        &self,
        performance: PerformanceId,
        after: &mut Option<OrderId>,
    ) -> Result<Option<Vec<Order>>, Failure> {
        let ledger = self.snapshot.ledger()?;
        let mut orders = ledger.performance_orders(performance, *after, BATCH_SIZE)?;
        *after = orders.last().map(|last| last.id);
        for order in &mut orders {
            if ledger.is_erasure_requested(order)? {
                order.buyer = Buyer::default();
                order.details = None;
            }
        }
        Ok(after.map(|_last| orders))
    }

    /// Returns the barcodes that a performance's imported tickets had in the other system.
    pub fn old_barcodes(&self, id: PerformanceId) -> Result<BTreeMap<TicketId, String>, Failure> {
        Ok(self
            .snapshot
            .ledger()?
            .old_barcodes(id)?
            .into_iter()
            .map(|old| (old.ticket, old.barcode))
            .collect())
    }

    /// Returns the series barcode that admits the ticket at `index`.
    pub fn subscription_barcode(&self, order: &Order, index: u8) -> Result<Option<String>, Failure> {
        Ok(self.snapshot.ledger()?.subscription_barcode(order, index)?)
    }

    /// Removes the donors whose erasure is deferred.
    pub fn erase_donors(&self, entries: &mut [DonationEntry]) -> Result<(), Failure> {
        let ledger = self.snapshot.ledger()?;
        for entry in entries {
            if ledger.donor(entry.order)?.is_none() && order_awaits_erasure(&ledger, entry.order)? {
                entry.donor.clear();
                entry.donor_email.clear();
            }
        }
        Ok(())
    }

    /// Returns a batch of the seller's receipts, invoices and credit notes.
    pub fn next_documents(
        &self,
        after: &mut Option<DocumentNumber>,
    ) -> Result<Option<Vec<DocumentWithDetails>>, Failure> {
        let ledger = self.snapshot.ledger()?;
        let documents = ledger.venue_documents(self.venue, self.seller, None, *after, BATCH_SIZE)?;
        *after = documents.last().map(|last| last.number);
        let mut batch = Vec::new();
        for document in documents {
            let details = ledger.document_details(document.number)?;
            batch.push((document, details));
        }
        Ok(after.map(|_last| batch))
    }

    /// Returns a batch of the seller's gift cards, credit and passes, newest first.
    pub fn next_gift_cards(&self, before: &mut Option<CardId>) -> Result<Option<Vec<CardState>>, Failure> {
        let ledger = self.snapshot.ledger()?;
        let cards = ledger.cards(self.venue, *before, BATCH_SIZE)?;
        *before = cards.last().map(|last| last.id);
        let mut batch = Vec::new();
        for card in cards {
            if self.seller_of(&ledger, &card)? == Some(self.seller) {
                batch.extend(ledger.card(card.id, self.replica.now_ms())?);
            }
        }
        Ok(before.map(|_last| batch))
    }

    /// Returns a batch of the seller's customer records.
    pub fn next_customers(
        &self,
        after: &mut Option<CustomerId>,
    ) -> Result<Option<Vec<(PersonKey, Person)>>, Failure> {
        let ledger = self.snapshot.ledger()?;
        let customers = ledger.customers(self.venue, *after, BATCH_SIZE)?;
        *after = customers.last().map(|last| last.id);
        let mut people = Vec::new();
        for customer in customers {
            if customer.seller == self.seller && !customer_awaits_erasure(&ledger, &customer)? {
                people.push(Person::of_customer(customer));
            }
        }
        Ok(after.map(|_last| people))
    }

    /// Returns the buyers of those `orders` that count as purchases.
    pub fn buyers(&self, orders: &[Order]) -> Result<Vec<(PersonKey, Person)>, Failure> {
        let ledger = self.snapshot.ledger()?;
        let mut people = Vec::new();
        for order in orders.iter().filter(|order| is_purchase(order, u64::MAX)) {
            if !ledger.is_erasure_requested(order)? {
                people.extend(Person::of_record(
                    &ledger,
                    CustomerRecord::Order(order.id),
                    order.purchase_id().0,
                )?);
            }
        }
        Ok(people)
    }

    /// Returns the subscribers of a package's renewals that have not become orders.
    pub fn renewal_holders(&self, package: PackageId) -> Result<Vec<(PersonKey, Person)>, Failure> {
        let ledger = self.snapshot.ledger()?;
        let mut people = Vec::new();
        for renewal in ledger.renewals(package, None, usize::MAX)?.into_iter().filter(is_outstanding) {
            people.extend(Person::of_record(
                &ledger,
                CustomerRecord::Renewal(package, renewal.id),
                renewal.id.0,
            )?);
        }
        Ok(people)
    }

    /// Returns the seller's packages, including those that are not on sale.
    pub fn packages(&self) -> Result<Vec<Package>, Failure> {
        let mut packages = self.snapshot.ledger()?.packages(self.venue)?;
        packages.retain(|package| package.seller == self.seller);
        Ok(packages)
    }

    /// Returns a package with its prices and remaining dates.
    pub fn package_offer(&self, package: Package) -> Result<PackageOffer, Failure> {
        let level = self.replica.feature_level();
        Ok(self.snapshot.ledger()?.package_offer_at_level(level, package, self.replica.now_ms())?)
    }

    /// Returns the ids to pass to [`subscriptions`](Self::subscriptions).
    pub fn subscription_ids(&self, package: &Package) -> Result<Vec<OrderId>, Failure> {
        Ok(self.snapshot.ledger()?.subscription_ids(package)?)
    }

    /// Returns the active subscriptions among `ids`.
    pub fn subscriptions(
        &self,
        package: &Package,
        ids: &[OrderId],
    ) -> Result<Vec<ActiveSubscription>, Failure> {
        let ledger = self.snapshot.ledger()?;
        let mut found = Vec::new();
        for subscription in ledger.subscriptions(package, ids, self.replica.now_ms())? {
            if !order_awaits_erasure(&ledger, subscription.first_order)? {
                found.push(subscription);
            }
        }
        Ok(found)
    }

    /// Returns a batch of a package's renewals that have not become orders.
    pub fn next_outstanding_renewals(
        &self,
        package: PackageId,
        after: &mut Option<RenewalId>,
    ) -> Result<Option<Vec<Renewal>>, Failure> {
        let mut renewals = self.snapshot.ledger()?.renewals(package, *after, BATCH_SIZE)?;
        *after = renewals.last().map(|last| last.id);
        renewals.retain(is_outstanding);
        Ok(after.map(|_last| renewals))
    }

    /// The catalog decides only for a card that stores no seller.
    fn seller_of(&self, ledger: &Reader<'_>, card: &Card) -> Result<Option<OrganizationId>, Failure> {
        let (None, Some(id)) = (card.seller, card.order) else { return Ok(card.seller) };
        let catalog = self.replica.catalog_cache().read();
        Ok(ledger.order(id)?.and_then(|order| Resource::sale(&order).organization(&catalog)))
    }
}

const fn is_outstanding(renewal: &Renewal) -> bool {
    !matches!(renewal.status, RenewalStatus::Renewed(_))
}

fn order_awaits_erasure(ledger: &Reader<'_>, id: OrderId) -> Result<bool, Failure> {
    Ok(ledger.order(id)?.map_or(Ok(false), |order| ledger.is_erasure_requested(&order))?)
}

/// Returns whether only orders with a deferred erasure are linked to a customer, whom the last of them will delete.
fn customer_awaits_erasure(ledger: &Reader<'_>, customer: &Customer) -> Result<bool, Failure> {
    for person in ledger.customer_records(customer.id)? {
        if !person.record.order().map_or(Ok(false), |id| order_awaits_erasure(ledger, id))? {
            return Ok(false);
        }
    }
    Ok(true)
}

impl Person {
    fn of_customer(customer: Customer) -> (PersonKey, Self) {
        let Customer { id, name, email, other_emails, language, contact, .. } = customer;
        let buyer = Buyer { name, email, language, account: None };
        (person_key(&buyer, id.0), Self { customer: Some(id), buyer, other_emails, contact })
    }

    /// Returns the buyer of a record. If they have a customer record, the result has that record's key.
    fn of_record(
        ledger: &Reader<'_>,
        record: CustomerRecord,
        purchase: u128,
    ) -> Result<Option<(PersonKey, Self)>, Failure> {
        let Some(mut person) = ledger.record_person(record)? else { return Ok(None) };
        if let Some(order) = record.order() {
            person.copy.merge(&ledger.payer_details(order)?);
        }
        let id = PersonQuery::of_buyer(ledger, &person)?.customer();
        let key = match id.map(|id| ledger.customer(id)).transpose()?.flatten() {
            Some(customer) => Self::of_customer(customer).0,
            None => person_key(&person.buyer, purchase),
        };
        Ok(Some((
            key,
            Self { customer: None, buyer: person.buyer, other_emails: Vec::new(), contact: person.copy },
        )))
    }
}

/// An equal name and e-mail address make one person. Without an e-mail address, only `id` does.
fn person_key(buyer: &Buyer, id: u128) -> PersonKey {
    let identity = if buyer.email.is_empty() {
        id.to_string()
    } else {
        format!("{}\n{}", fold_text(&buyer.email), fold_text(&buyer.name))
    };
    let mut key = PersonKey::default();
    blake3::Hasher::new().update(identity.as_bytes()).finalize_xof().fill(&mut key);
    key
}
