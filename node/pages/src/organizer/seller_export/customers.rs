//! The customer records, and the buyers and subscribers who have none.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;
use marquee_cluster::queries::people::PersonQuery;
use marquee_ledger::contact::ContactDetails;
use marquee_ledger::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, fold_text};
use marquee_ledger::order::Buyer;
use marquee_ledger::packages::RenewalStatus;
use marquee_ledger::read::Reader;
use marquee_ledger::{CustomerId, PerformanceId};
use marquee_state::sales_index::views::customers::is_purchase;

use super::folder::CsvFile;
use super::{BATCH_SIZE, ExportError, SellerExport, require_complete, yes_or_no};
use crate::organizer::reports::spreadsheet::Cell;

const COLUMNS: &[&str] = &[
    "customer_no",
    "name",
    "email",
    "other_emails",
    "language",
    "phone",
    "address",
    "note",
    "marketing_consent",
    "marketing_consent_at",
];

/// A hash that stands for one person, so that a large audience fits in memory.
type PersonKey = [u8; 16];

/// One row of the table.
struct Person {
    customer: Option<CustomerId>,
    buyer: Buyer,
    other_emails: Vec<String>,
    contact: ContactDetails,
}

pub(super) async fn write(
    export: &SellerExport<'_>,
    performances: &[PerformanceId],
) -> Result<(), ExportError> {
    let mut table = export.folder.table("customers.csv", COLUMNS)?;
    // Only the records from below feature level 22 have copies of details.
    let mut copies = BTreeMap::<PersonKey, ContactDetails>::new();
    for_each_batch(export, performances, async |people| {
        for (key, person) in people {
            if person.customer.is_none() && person.contact != ContactDetails::default() {
                copies.entry(key).or_default().merge(&person.contact);
            }
        }
        Ok(())
    })
    .await?;
    let mut listed = BTreeSet::<PersonKey>::new();
    for_each_batch(export, performances, async |people| {
        let mut batch = Vec::new();
        for (key, mut person) in people {
            // Each customer record is listed, because two venues may have different notes about one person.
            let is_new = listed.insert(key);
            if is_new || person.customer.is_some() {
                if let Some(copy) = copies.get(&key) {
                    person.contact.merge(copy);
                }
                batch.push(person);
            }
        }
        write_rows(export, &mut table, batch).await
    })
    .await?;
    table.finish()
}

/// Passes the customer records to `on_batch`, and then the person of each purchase and outstanding renewal.
async fn for_each_batch(
    export: &SellerExport<'_>,
    performances: &[PerformanceId],
    mut on_batch: impl AsyncFnMut(Vec<(PersonKey, Person)>) -> Result<(), ExportError>,
) -> Result<(), ExportError> {
    let venues = export.selection().venues;
    for &venue in &venues {
        let state = export.owner_of(venue)?.snapshot()?;
        let ledger = state.ledger()?;
        let mut customers = ledger.customers(venue, None, BATCH_SIZE)?;
        while let Some(last) = customers.last().map(|customer| customer.id) {
            customers.retain(|customer| customer.seller == export.seller);
            let mut people = Vec::new();
            for customer in customers {
                if !awaits_erasure(&ledger, &customer)? {
                    people.push(Person::of_customer(customer));
                }
            }
            on_batch(people).await?;
            customers = ledger.customers(venue, Some(last), BATCH_SIZE)?;
        }
    }
    for &performance in performances {
        let state = export.owner_of(performance.partition())?.snapshot()?;
        let ledger = state.ledger()?;
        let mut after = None;
        let mut orders = export.next_orders(performance, &mut after)?;
        while !orders.is_empty() {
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
            on_batch(people).await?;
            orders = export.next_orders(performance, &mut after)?;
        }
    }
    for &venue in &venues {
        let state = export.owner_of(venue)?.snapshot()?;
        let ledger = state.ledger()?;
        for package in ledger.packages(venue)?.into_iter().filter(|package| package.seller == export.seller) {
            let mut people = Vec::new();
            for renewal in ledger.renewals(package.id, None, usize::MAX)? {
                if !matches!(renewal.status, RenewalStatus::Renewed(_)) {
                    let record = CustomerRecord::Renewal(package.id, renewal.id);
                    people.extend(Person::of_record(&ledger, record, renewal.id.0)?);
                }
            }
            on_batch(people).await?;
        }
    }
    Ok(())
}

/// Returns whether only orders with a deferred erasure are linked to a customer, whom the last of them will delete.
fn awaits_erasure(ledger: &Reader<'_>, customer: &Customer) -> Result<bool, ExportError> {
    for person in ledger.customer_records(customer.id)? {
        let order = person.record.order().map(|id| ledger.order(id)).transpose()?.flatten();
        if !order.map_or(Ok(false), |order| ledger.is_erasure_requested(&order))? {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn write_rows(
    export: &SellerExport<'_>,
    table: &mut CsvFile<'_>,
    people: Vec<Person>,
) -> Result<(), ExportError> {
    let emails =
        people.iter().map(|person| person.buyer.email.to_lowercase()).filter(|email| !email.is_empty());
    let (totals, gaps) =
        export.selling.replica().customer_totals(&export.selection(), emails.collect(), u64::MAX).await;
    require_complete(&gaps)?;
    let choices: BTreeMap<_, _> = totals.into_iter().map(|totals| (totals.email, totals.marketing)).collect();
    let rows = people.into_iter().map(|Person { customer, buyer, other_emails, contact }| {
        let choice = choices.get(&buyer.email.to_lowercase()).copied().flatten();
        let chosen_at_ms = choice.and_then(|choice| choice.known_at_ms());
        vec![
            customer.map_or(Cell::Empty, |id| Cell::Text(id.to_string())),
            Cell::Text(buyer.name),
            Cell::Text(buyer.email),
            Cell::Text(other_emails.join(" ")),
            Cell::Text(buyer.language),
            Cell::Text(contact.phone.text),
            Cell::Text(contact.address.text),
            Cell::Text(contact.note.text),
            yes_or_no(choice.is_some_and(|choice| choice.is_granted)),
            chosen_at_ms.map_or(Cell::Empty, |at_ms| Cell::Timestamp(at_ms, TimeZone::UTC)),
        ]
    });
    table.write(&rows.collect::<Vec<_>>())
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
    ) -> Result<Option<(PersonKey, Self)>, ExportError> {
        let Some(person) = ledger.record_person(record)? else { return Ok(None) };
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
