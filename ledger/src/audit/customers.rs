//! Verifies that [customers](crate::customers), their records and their index entries refer to each other.

use crate::customers::Customer;
use crate::customers::contact::ContactDetails;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::CustomerRows;
use crate::customers::rows::{CustomerLink, CustomerOfEmail};
use crate::ids::CustomerId;
use crate::store::error::FatalError;
use crate::store::read::Reader;

pub(super) fn check_customer(
    ledger: &Reader<'_>,
    item: u128,
    customer: &Customer,
) -> Result<Option<String>, FatalError> {
    let id = customer.id;
    if id.0 != item || ledger.links_of(id)?.is_empty() {
        return Ok(Some(format!("customer {id} has no record")));
    }
    for item in CustomerOfEmail::items_of(customer) {
        if ledger.office_row::<CustomerOfEmail>(id.scope(), item)?.is_none_or(|entry| entry.0 != id) {
            return Ok(Some(format!("customer {id} is missing from the index of e-mail addresses")));
        }
    }
    Ok(None)
}

pub(super) fn check_link(
    ledger: &Reader<'_>,
    item: u128,
    link: &CustomerLink,
) -> Result<Option<String>, FatalError> {
    let CustomerLink { customer, record } = link;
    let is_right = link.item() == item && ledger.linked_id(*record)? == Some(*customer);
    Ok((!is_right).then(|| format!("customer {customer} links to {record:?}, which does not store its id")))
}

pub(super) fn check_email_entry(
    ledger: &Reader<'_>,
    item: u128,
    &CustomerOfEmail(id): &CustomerOfEmail,
) -> Result<Option<String>, FatalError> {
    let customer = ledger.office_row::<Customer>(id.scope(), id.0)?;
    let is_right = customer.is_some_and(|customer| CustomerOfEmail::items_of(&customer).contains(&item));
    Ok((!is_right).then(|| format!("the index of e-mail addresses has an outdated entry for customer {id}")))
}

/// Checks a record that stores the id `customer`, if any.
pub(super) fn check_record(
    ledger: &Reader<'_>,
    record: CustomerRecord,
    customer: Option<CustomerId>,
) -> Result<Option<String>, FatalError> {
    let Some(id) = customer else { return Ok(None) };
    let link = CustomerLink { customer: id, record };
    let stored = ledger.office_row::<Customer>(id.scope(), id.0)?;
    let Some(stored) = stored.filter(|_customer| id.partition() == record.partition()) else {
        return Ok(Some(format!("{record:?} belongs to the missing customer {id}")));
    };
    if ledger.office_row::<CustomerLink>(id.scope(), link.item())?.is_none() {
        return Ok(Some(format!("customer {id} has no link to {record:?}")));
    }
    if ledger.copy_in(record)? != ContactDetails::default() {
        return Ok(Some(format!("{record:?} has a copy of the details of customer {id}")));
    }
    let seller = ledger.person_in(record)?.and_then(|person| person.seller);
    let is_foreign = seller.is_some_and(|seller| seller != stored.seller);
    Ok(is_foreign.then(|| format!("{record:?} belongs to customer {id} of another seller")))
}
