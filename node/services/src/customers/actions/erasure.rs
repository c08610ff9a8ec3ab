//! Erasing one customer of one seller. Accounts, and the records of other sellers, stay unchanged.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{CustomerRefusal, is_same_text};
use marquee_ledger::packages::{Renewal, RenewalStatus};
use marquee_ledger::plural::counted;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_ledger::{Order, OrderId, RequestKey};
use marquee_state::organizations::Capability;

use super::personal_data::{SharedRecords, find_customer_data};
use super::{
    authorize_manager, find_other_customers, load_managed_customer, require_complete, succeed_if_repeated,
};
use crate::customers::contacts::CustomerProfile;
use crate::customers::queries::customer_lookup::CustomerMatch;
use crate::privacy::download::read_retained;
use crate::privacy::erased_people::has_same_details;
use crate::privacy::erasure::ErasureOptions;
use crate::privacy::inventory::PersonalData;
use crate::{Problem, RequestContext};

/// The effects of an erasure.
pub struct ErasureReview {
    /// The customer with their orders, renewals and reservations.
    pub customer: CustomerProfile,
    /// The records to erase.
    pub data: PersonalData,
    /// The records that stay, because they may be a relative's.
    pub shared: SharedRecords,
    /// The other customers with the same name, and the same phone number or postal address. They stay.
    pub duplicates: Vec<CustomerMatch>,
    /// Changes whenever the customer gains or loses a record.
    pub version: String,
    /// The number of valid tickets of each order whose performance has not started. They stay valid.
    pub upcoming: BTreeMap<OrderId, usize>,
    /// The data that is erased later.
    pub retained: RetainedData,
}

impl ErasureReview {
    /// Returns the number of seats that go on sale with a renewal's erasure.
    #[must_use]
    pub fn reserved_seats(renewal: &Renewal) -> usize {
        if renewal.status == RenewalStatus::Open { renewal.seats.len() } else { 0 }
    }
}

/// Returns the effects of [`erase_customer`].
///
/// # Errors
/// See [`load_managed_customer`].
#[compile_once]
pub async fn review_erasure(
    context: &RequestContext,
    record: CustomerRecord,
) -> Result<ErasureReview, Problem> {
    review(context, load_managed_customer(context, record).await?).await
}

#[compile_once]
async fn review(context: &RequestContext, mut customer: CustomerProfile) -> Result<ErasureReview, Problem> {
    require_complete(&customer.gaps)?;
    customer.records.exclude_other_names();
    let (data, shared) = find_customer_data(context, &customer).await?;
    let (retained, gaps) = read_retained(context.replica(), &data).await;
    require_complete(&gaps)?;
    let duplicates = find_duplicates(context, &customer).await?;
    let is_upcoming = |order: &&Order| {
        let performance = context.selling().performance_or_draft(order.performance);
        order.kind().is_admission()
            && performance.is_some_and(|date| date.schedule.starts_at_ms > context.now_ms())
    };
    let orders = customer.records.history.orders.iter().filter(is_upcoming);
    let counts = orders.map(|order| (order.id, order.valid_tickets().count()));
    let upcoming = counts.filter(|(_id, count)| *count > 0).collect();
    let version = version_of(&customer, &data);
    Ok(ErasureReview { customer, data, shared, duplicates, version, upcoming, retained })
}

#[compile_once]
async fn find_duplicates(
    context: &RequestContext,
    customer: &CustomerProfile,
) -> Result<Vec<CustomerMatch>, Problem> {
    let contact = customer.records.contact();
    let mut searches: Vec<String> = Vec::new();
    if !contact.phone.text.is_empty() {
        searches.push(contact.phone.text.clone());
    }
    // Postal addresses have no index.
    if !contact.address.text.is_empty() {
        searches.push(customer.name.clone());
    }
    let mut duplicates: Vec<CustomerMatch> = Vec::new();
    for text in searches {
        let (matches, gaps) = find_other_customers(context, customer, text, false).await;
        require_complete(&gaps)?;
        for found in matches {
            let is_listed = duplicates.iter().any(|known| known.customer == found.customer);
            let own = (customer.name.as_str(), &contact);
            if !is_listed && has_same_details(own, (found.name.as_str(), &found.contact)) {
                duplicates.push(found);
            }
        }
    }
    Ok(duplicates)
}

/// Erases the records of the review, and returns that. It returns `None` for the repetition of a finished request.
///
/// `version` comes from the [review](ErasureReview::version). It is required if `record` has another payer or another
/// name, because the caller may mean that person, and the record can lead to them afterward.
///
/// # Errors
/// As for [`load_managed_customer`], or `precondition-failed` if the records have changed since the review.
#[compile_once]
pub async fn erase_customer(
    context: &RequestContext,
    key: Option<RequestKey>,
    record: CustomerRecord,
    version: Option<&str>,
) -> Result<Option<ErasureReview>, Problem> {
    let named = authorize_manager(context, record, Capability::Operate).await?;
    let grant = named.grant.clone();
    let checked = async { check(review(context, named.load(context).await?).await?, version) };
    let review = match checked.await {
        Ok(review) => review,
        Err(problem) => {
            return succeed_if_repeated(context.replica(), key, (&grant, record), problem)
                .await
                .map(|()| None);
        }
    };
    let options = ErasureOptions { key, named: Some(record), ..ErasureOptions::default() };
    context.selling().erase_data(&review.data, options).await?;
    audit_notes::note_change(None, counted(review.customer.records.all.len(), "record", "records"));
    Ok(Some(review))
}

fn check(review: ErasureReview, version: Option<&str>) -> Result<ErasureReview, Problem> {
    let customer = &review.customer;
    let names_other = customer.records.paid_by_others.contains(&customer.record)
        || !(customer.buyer.name.is_empty() || is_same_text(&customer.buyer.name, &customer.name));
    match version {
        Some(version) if version != review.version => Err(CustomerRefusal::ChangedSinceReview.into()),
        None if names_other => {
            Err(Problem::invalid("/version", "is required for a booking of another buyer"))
        }
        Some(_) | None => Ok(review),
    }
}

fn version_of(customer: &CustomerProfile, data: &PersonalData) -> String {
    let records = [&customer.records.all, &customer.records.paid_by_others].map(BTreeSet::from_iter);
    let tickets = data.received_tickets.iter().map(|ticket| ticket.order.id.ticket(ticket.index).0);
    let mut ids: BTreeSet<u128> = data.orders.iter().map(|order| order.id.0).chain(tickets).collect();
    ids.extend(data.donations.iter().map(|donor| donor.order.0));
    ids.extend(data.conversations.iter().map(|thread| thread.conversation.id.0));
    ids.extend(data.waitlist_entries.iter().map(|(performance, _entry)| performance.0));
    blake3::hash(format!("{records:?} {ids:?}").as_bytes()).to_hex()[..32].to_owned()
}
