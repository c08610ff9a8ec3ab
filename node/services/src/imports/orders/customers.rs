//! Joins the details of all records that the ledger gives to one customer.
//!
//! The ledger stores the details that it gets last. Each record therefore carries its customer's complete details, so
//! that no record overwrites another's, or those that staff have entered.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use marquee_cluster::replica::Replica;
use marquee_ledger::OrganizationId;
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::orders::order::Buyer;
use marquee_state::partition::Partition;

use super::{FileOrder, ImportReport, PREVIEW_ROWS, People, join_details};
use crate::Problem;
use crate::imports::queries::KnownDetailsQuery;

/// An order or a subscriber of a file.
pub(super) struct ImportedPerson<'a> {
    pub(super) line: usize,
    pub(super) buyer: &'a Buyer,
    pub(super) contact: &'a mut ContactInput,
}

/// Completes the details of previewed orders. Of two postal addresses, the newer order's is kept.
pub(super) async fn join_order_details(
    replica: &Replica,
    seller: OrganizationId,
    orders: &mut [FileOrder],
    report: &mut ImportReport,
) -> Result<(), Problem> {
    let by_venue: Vec<&mut [FileOrder]> =
        orders.chunk_by_mut(|one, other| one.venue() == other.venue()).collect();
    for orders in by_venue {
        let venue = orders[0].venue();
        let mut newest_first: Vec<&mut FileOrder> = orders.iter_mut().collect();
        newest_first.sort_by_key(|entry| {
            (Reverse(entry.expect_order().placed_at_ms), entry.rows.first().map(|row| row.line))
        });
        let records = newest_first.into_iter().filter_map(FileOrder::person_with_details).collect();
        join_customer_details(replica, venue, seller, records, report).await?;
    }
    Ok(())
}

/// Completes the details of one venue's records, and notes what is left out. A stored postal address is kept, or else
/// the first record's.
pub(super) async fn join_customer_details(
    replica: &Replica,
    venue: u32,
    seller: OrganizationId,
    records: Vec<ImportedPerson<'_>>,
    report: &mut ImportReport,
) -> Result<(), Problem> {
    let mut people = People::default();
    let mut customers = BTreeMap::new();
    let mut persons = Vec::new();
    let nothing = ContactInput::default();
    for chunk in records.chunks(PREVIEW_ROWS) {
        let buyers = chunk.iter().map(|record| record.buyer.clone()).collect();
        let query = KnownDetailsQuery::new(venue, seller, buyers);
        let mut known = replica.context().query_owner(replica.id(), Partition::Venue(venue), query).await?;
        known.resize(chunk.len(), None);
        for (record, known) in chunk.iter().zip(known) {
            // The ledger has one customer for a name and an e-mail address, whatever their details are.
            let distinctive = if record.buyer.email.is_empty() { &*record.contact } else { &nothing };
            let mut person = people.find(record.buyer, "", distinctive);
            if let Some((id, stored)) = known {
                person = *customers.entry(id).or_insert_with(|| {
                    let [phone, address, note] = stored.texts();
                    *people.details(person) = ContactInput::filled(phone, address, note);
                    person
                });
            }
            for (field, detail) in join_details(people.details(person), record.contact) {
                report.add_note(record.line, field, detail);
            }
            persons.push(person);
        }
    }
    for (record, person) in records.into_iter().zip(persons) {
        record.contact.clone_from(people.details(person));
    }
    Ok(())
}
