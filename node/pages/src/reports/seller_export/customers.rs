//! The customer records, and the buyers and subscribers who have none.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;
use marquee_ledger::PerformanceId;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_services::customers::queries::customers::customer_totals;
use marquee_services::reports::seller_records::{Person, PersonKey};

use super::folder::CsvFile;
use super::{ExportError, SellerExport, require_complete, yes_or_no};
use crate::back_office::spreadsheet::Cell;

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
        let records = export.open_venue(venue)?;
        let mut after = None;
        while let Some(people) = records.next_customers(&mut after)? {
            on_batch(people).await?;
        }
    }
    for &performance in performances {
        let records = export.open_venue(performance.partition())?;
        let mut after = None;
        while let Some(orders) = records.next_orders(performance, &mut after)? {
            on_batch(records.buyers(&orders)?).await?;
        }
    }
    for &venue in &venues {
        let records = export.open_venue(venue)?;
        for package in records.packages()? {
            on_batch(records.renewal_holders(package.id)?).await?;
        }
    }
    Ok(())
}

async fn write_rows(
    export: &SellerExport<'_>,
    table: &mut CsvFile<'_>,
    people: Vec<Person>,
) -> Result<(), ExportError> {
    let emails =
        people.iter().map(|person| person.buyer.email.to_lowercase()).filter(|email| !email.is_empty());
    let (totals, gaps) =
        customer_totals(export.selling.replica(), &export.selection(), emails.collect(), u64::MAX).await;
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
