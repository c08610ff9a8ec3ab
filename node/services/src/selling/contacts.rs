//! Reading and correcting a customer's [contact details](marquee_ledger::contact).
//!
//! A customer is named by one of their orders or renewals, and the functions run on a replica of its venue.

use futures_util::future::join_all;
use marquee_cluster::audit_notes;
use marquee_cluster::queries::contacts::{ContactsQuery, CustomerRecords};
use marquee_cluster::queries::indexed::{Gaps, IndexQuery, Selection};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::ExtendedCommand;
use marquee_ledger::contact::{
    ContactDetails, ContactInput, InvalidContact, MAX_ADDRESS_CHARS, MAX_NOTE_CHARS, MAX_PHONE_CHARS,
};
use marquee_ledger::contact_records::{ContactCorrection, CustomerRecord, MAX_CORRECTED_RECORDS};
use marquee_ledger::order::Buyer;
use marquee_ledger::packages::{PackageRefusal, RenewalStatus};
use marquee_state::organizations::{Grant, Permission, Resource};
use marquee_state::sanitize::normalize_text;

use super::packages::authorize_package;
use super::use_cases::{ActingAs, authorize_order};
use crate::office::read_ledger;
use crate::{Problem, RequestContext};

/// A customer as one member of the seller's staff may see them.
#[non_exhaustive]
pub struct CustomerProfile {
    /// The buyer or subscriber of the record that names the customer.
    pub buyer: Buyer,
    /// The caller's permission at that record's seller.
    pub grant: Grant,
    /// For a customer without an e-mail address, it has all orders.
    pub records: CustomerRecords,
    /// The sales that `records` lacks.
    pub gaps: Gaps,
}

/// Normalizes and validates details that staff have typed.
///
/// # Errors
/// `invalid` at the field.
pub fn parse_contact(
    phone: Option<&str>,
    address: Option<&str>,
    note: Option<&str>,
) -> Result<ContactInput, Problem> {
    let [phone, address, note] = [phone, address, note].map(|text| text.map(normalize_text));
    let input = ContactInput::new(phone.as_deref(), address.as_deref(), note.as_deref());
    input.check()?;
    Ok(input)
}

/// Returns a customer with their records at all venues that the caller's `permission` covers.
///
/// # Errors
/// If the caller is not authorized, or the record does not exist or names nobody.
#[compile_once]
pub async fn load_customer(
    context: &RequestContext,
    record: CustomerRecord,
    permission: Permission,
) -> Result<CustomerProfile, Problem> {
    let replica = context.replica();
    let (buyer, resource) = if let CustomerRecord::Renewal(package, id) = record {
        let seller = authorize_package(context, permission, package).await?.package.seller;
        let renewal = read_ledger(replica, |ledger| ledger.renewal(package, id))?;
        (renewal.ok_or(PackageRefusal::UnknownRenewal)?.buyer, Resource::AnyVenueOf(seller))
    } else if let CustomerRecord::Order(id) = record {
        let (order, _role) = authorize_order(context, id, ActingAs::Seller, &[permission])?;
        let resource = Resource::sale(&order);
        (order.buyer, resource)
    } else {
        return Err(Problem::not_found("order"));
    };
    let grant = context.authorize(permission, resource)?;
    if buyer.name.is_empty() && buyer.email.is_empty() {
        return Err(Problem::not_found("order"));
    }
    let (records, gaps) = if buyer.email.is_empty() {
        (read_linked_records(replica, record)?, Gaps::default())
    } else {
        let selection = context.selling().customer_selection(&grant);
        let query = ContactsQuery::new(vec![buyer.email.clone()]).with_history();
        let (mut found, gaps) = replica.customer_records(&selection, query).await;
        (found.pop().unwrap_or_default(), gaps)
    };
    Ok(CustomerProfile { buyer, grant, records, gaps })
}

/// Replaces the details that `input` changes, in all records of a customer, and returns the customer with them. A venue
/// that does not respond keeps its older entries, which the new ones hide.
///
/// # Errors
/// As for [`load_customer`], or if the customer asked for erasure.
#[compile_once]
pub async fn correct_contact(
    context: &RequestContext,
    record: CustomerRecord,
    mut input: ContactInput,
) -> Result<CustomerProfile, Problem> {
    let customer = load_customer(context, record, Permission::EditOrders).await?;
    let known = customer.records.contact();
    // A form submits all fields, but its author may not see the newer entry of another venue.
    for (field, known) in
        [&mut input.phone, &mut input.address, &mut input.note].into_iter().zip(known.texts())
    {
        field.take_if(|text| text == known);
    }
    if input.is_empty() {
        return Ok(customer);
    }
    let mut records = customer.records.all;
    records.retain(|other| *other != record);
    records.insert(0, record);
    records.sort_by_key(|other| (other.partition() != record.partition(), other.partition()));
    let mut submissions = Vec::new();
    for venue in records.chunk_by(|one, other| one.partition() == other.partition()) {
        for batch in venue.chunks(MAX_CORRECTED_RECORDS) {
            let correction = ContactCorrection::new(
                batch[0].partition(),
                batch.to_vec(),
                customer.buyer.email.clone(),
                input.clone(),
            );
            submissions.push(
                context
                    .replica()
                    .submit_extended(None, ExtendedCommand::CorrectContact(Box::new(correction))),
            );
        }
    }
    let mut submissions = submissions.into_iter();
    if let Some(own) = submissions.next() {
        own.await?.result?;
    }
    audit_notes::note_organization(Some(customer.grant.organization));
    for failure in join_all(submissions).await.into_iter().filter_map(Result::err) {
        tracing::warn!(?record, %failure, "failed to correct a customer's contact details at another venue; the new ones still override them");
    }
    load_customer(context, record, Permission::EditOrders).await
}

/// Returns a customer's newest details in this replica's part of a selection. It asks no other node, and it blocks.
///
/// # Errors
/// If storage fails.
pub fn read_local_contact(
    replica: &Replica,
    selection: &Selection,
    record: CustomerRecord,
    buyer: &Buyer,
) -> Result<ContactDetails, Failure> {
    let state = replica.snapshot()?;
    if buyer.email.is_empty() {
        return Ok(state.ledger()?.linked_records(record, "")?.contact);
    }
    let found =
        ContactsQuery::new(vec![buyer.email.clone()]).read(selection, &state.sales_index()?, &state)?;
    Ok(found.first().map(CustomerRecords::contact).unwrap_or_default())
}

fn read_linked_records(replica: &Replica, record: CustomerRecord) -> Result<CustomerRecords, Failure> {
    read_ledger(replica, |ledger| {
        let linked = ledger.linked_records(record, "")?;
        let mut records = CustomerRecords::default();
        records.entries.push((record, linked.contact));
        records.orders = linked.orders;
        records.orders.sort_by_key(|order| std::cmp::Reverse(order.id));
        for renewal in linked.renewals {
            if !matches!(renewal.status, RenewalStatus::Renewed(_))
                && let Some(package) = ledger.package(renewal.package)?
            {
                records.renewals.push((package.definition.name, renewal));
            }
        }
        Ok(records)
    })
}

impl From<InvalidContact> for Problem {
    fn from(invalid: InvalidContact) -> Self {
        let too_long = |pointer: &str, most: usize| {
            Self::invalid(pointer, &format!("must have at most {most} characters"))
        };
        #[allow(clippy::wildcard_enum_match_arm, reason = "the other reasons concern no field")]
        match invalid {
            InvalidContact::Phone => {
                Self::invalid("/phone", &format!("must be one line of at most {MAX_PHONE_CHARS} characters"))
            }
            InvalidContact::Address => too_long("/address", MAX_ADDRESS_CHARS),
            InvalidContact::Note => too_long("/note", MAX_NOTE_CHARS),
            _ => Self::invalid("", &invalid.to_string()),
        }
    }
}
