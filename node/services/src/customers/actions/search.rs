//! Searching for people with the till's lookup. It also finds those whom the customer list lacks, because they have no order.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_compile_once::compile_once;
use marquee_ledger::customers::CustomerRef;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_state::organizations::Grant;

use crate::RequestContext;
use crate::customers::contacts::NamedCustomer;
use crate::customers::queries::customer_lookup::{
    CustomerMatch, CustomerSearchQuery, FindPersonQuery, find_person,
};
use crate::customers::queries::customers::Customer;

/// The most results of a search. A longer search text finds the others.
const MATCHES_MAX: usize = 20;

/// Returns the people who match `text` but are not among the `listed` rows, each with the order or renewal that names
/// their page. A customer who has only reservations has no page. `grant` must permit viewing orders.
#[compile_once]
pub async fn find_unlisted_customers(
    context: &RequestContext,
    grant: &Grant,
    text: String,
    listed: &[Customer],
) -> (Vec<(CustomerMatch, Option<CustomerRecord>)>, Gaps) {
    let selection = context.selling().customer_selection(grant);
    let (mut matches, gaps) = find_matches(context, &selection, text).await;
    matches.retain(|found| !found.is_similar && !listed.iter().any(|row| row.is_match(found)));
    keep_first_people(&mut matches);
    let mut lookups = Vec::new();
    for found in &matches {
        lookups.push(find_page_record(context, grant, found.customer));
    }
    let records = join_all(lookups).await;
    (matches.into_iter().zip(records).collect(), gaps)
}

pub(super) async fn find_matches(
    context: &RequestContext,
    selection: &Selection,
    text: String,
) -> (Vec<CustomerMatch>, Gaps) {
    let (groups, gaps) = context.replica().query_index(selection, CustomerSearchQuery::new(text)).await;
    (groups.into_iter().flatten().collect(), gaps)
}

/// Keeps the first [`MATCHES_MAX`] people. Venues know the same person by e-mail address and name.
pub(super) fn keep_first_people(matches: &mut Vec<CustomerMatch>) {
    let mut seen = BTreeSet::new();
    matches.retain(|found| {
        found.email.is_empty() || seen.insert((found.email.clone(), found.name.to_lowercase()))
    });
    matches.truncate(MATCHES_MAX);
}

async fn find_page_record(
    context: &RequestContext,
    grant: &Grant,
    reference: CustomerRef,
) -> Option<CustomerRecord> {
    if let CustomerRef::Record(record) = reference {
        return Some(record);
    }
    let has_page = |record: &CustomerRecord| !matches!(record, CustomerRecord::Reservation(..));
    let person = find_person(context.replica(), FindPersonQuery::of_pick(reference)).await.ok()?.person?;
    if has_page(&person.record) {
        return Some(person.record);
    }
    let customer = Box::pin(NamedCustomer::of_person(grant.clone(), person).load(context)).await.ok()?;
    customer.records.all.into_iter().find(has_page)
}
