//! Merging two customers, and moving a record to another customer. Neither sends anything.

use std::collections::BTreeSet;

use marquee_cluster::audit_notes;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::{ContactInput, MAX_NOTE_CHARS};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{
    CustomerAction, CustomerCommand, CustomerField, CustomerOutcome, CustomerRef, CustomerRefusal,
    MAX_MERGED, is_same_text,
};
use marquee_ledger::{CustomerId, RequestKey};

use super::search::{find_matches, keep_first_people};
use super::{load_managed_customer, require_complete, submit, succeed_if_repeated};
use crate::box_office::customer_picks::format_pick;
use crate::customers::contacts::{CustomerProfile, NamedCustomer};
use crate::customers::queries::customer_lookup::{CustomerMatch, FindPersonQuery, find_person};
use crate::imports::orders::join_details;
use crate::{Problem, RequestContext, kinds};

/// The fields that staff choose in a merge, with their names in forms and in the API.
pub const MERGE_FIELDS: [(&str, CustomerField); 5] = [
    ("name", CustomerField::Name),
    ("email", CustomerField::Email),
    ("phone", CustomerField::Phone),
    ("address", CustomerField::Address),
    ("note", CustomerField::Note),
];

/// Parses a customer's id, a booking's id, or the ids of a package and a renewal with a dot between them.
#[must_use]
pub fn parse_reference(text: &str) -> Option<CustomerRef> {
    if let Ok(id) = text.parse::<CustomerId>() {
        return Some(CustomerRef::Id(id));
    }
    Some(CustomerRef::Record(match text.split_once('.') {
        Some((package, id)) => CustomerRecord::Renewal(package.parse().ok()?, id.parse().ok()?),
        None => CustomerRecord::Order(text.parse().ok()?),
    }))
}

/// Searches the seller's other customers at the venues that the caller covers, or only at that of the customer's record.
#[compile_once]
pub async fn find_other_customers(
    context: &RequestContext,
    customer: &CustomerProfile,
    text: String,
    is_same_venue: bool,
) -> (Vec<CustomerMatch>, Gaps) {
    let own = customer.record.partition();
    let venues =
        if is_same_venue { vec![own] } else { context.selling().customer_selection(&customer.grant).venues };
    let selection = Selection::new(Some(customer.grant.organization), venues);
    let (mut matches, gaps) = find_matches(context, &selection, text).await;
    matches.sort_by_key(|found| (found.is_similar, found.venue() != own));
    matches.retain(|found| !customer.is_named_by(found.customer));
    keep_first_people(&mut matches);
    (matches, gaps)
}

/// Loads the second customer of a merge or move.
///
/// # Errors
/// `invalid` at `/customer` if the caller does not know it, `customer-conflict` if it is `customer`, or
/// `result-incomplete`.
#[compile_once]
pub async fn load_other_customer(
    context: &RequestContext,
    customer: &CustomerProfile,
    text: &str,
) -> Result<CustomerProfile, Problem> {
    let unknown = || Problem::invalid("/customer", "must be another of your customers");
    let grant = &customer.grant;
    let reference = parse_reference(text).ok_or_else(unknown)?;
    let query = FindPersonQuery::of_pick(reference);
    if !context.selling().customer_selection(grant).venues.contains(&query.venue()) {
        return Err(unknown());
    }
    let person = find_person(context.replica(), query).await?.person;
    let person = person.filter(|person| {
        person.query.seller() == Some(grant.organization) && person.record.partition() == query.venue()
    });
    let person = person.ok_or_else(unknown)?;
    if customer.is_named_by(person.query.customer().map_or(reference, CustomerRef::Id)) {
        return Err(CustomerRefusal::SameCustomer.into());
    }
    let other = NamedCustomer::of_person(grant.clone(), person).load(context).await?;
    require_complete(&other.gaps)?;
    Ok(other)
}

/// Merges `other` into the customer of `record`. Its values win in the fields `takes`, and fill the empty ones. Phone
/// numbers and notes are joined; see [`merged_values`].
///
/// # Errors
/// See [`load_other_customer`]. Also `customer-conflict` if nothing could join the two, too many were merged, or the
/// joined note would be too long.
#[compile_once]
pub async fn merge_customers(
    context: &RequestContext,
    key: Option<RequestKey>,
    record: CustomerRecord,
    other: &str,
    takes: &[CustomerField],
) -> Result<(), Problem> {
    let replica = context.replica();
    let customer = load_managed_customer(context, record).await?;
    let other = match load_other_customer(context, &customer, other).await {
        Ok(other) => other,
        Err(problem) => return succeed_if_repeated(replica, key, (&customer.grant, record), problem).await,
    };
    let merge = Merge::plan(&customer, &other, takes)?;
    let mut survivor = None;
    for venue in &merge.venues {
        survivor = Box::pin(merge.apply_at(replica, *venue)).await?;
    }
    let survivor = survivor.ok_or(CustomerRefusal::Unknown)?;
    audit_notes::note_change(None, format!("with {}", other.audit_name()));
    customer.submit(replica, key, survivor, CustomerAction::Link).await
}

/// Moves a record, with the rest of its purchase and subscription, to another customer at its venue. Without `other`,
/// its buyer becomes a customer of their own; see [`CustomerProfile::can_separate`].
///
/// # Errors
/// See [`load_other_customer`]. Also `customer-conflict` if the venue does not know the other customer.
#[compile_once]
pub async fn move_record(
    context: &RequestContext,
    key: Option<RequestKey>,
    record: CustomerRecord,
    other: Option<&str>,
) -> Result<(), Problem> {
    let replica = context.replica();
    let customer = load_managed_customer(context, record).await?;
    let named = (&customer.grant, record);
    let Some(other) = other else {
        if !customer.can_separate() {
            let problem = Problem::invalid("/customer", "is required");
            return succeed_if_repeated(replica, key, named, problem).await;
        }
        let link = |record| {
            CustomerCommand::new(
                customer.grant.organization,
                CustomerRef::Record(record),
                CustomerAction::Link,
            )
        };
        // Otherwise the new customer would be the only one with the e-mail address, and get the other orders too.
        if let Some(order) = customer.order_of_relative() {
            submit(replica, None, link(order)).await?;
        }
        audit_notes::note_change(None, "to a separate customer".to_owned());
        return submit(replica, key, link(record)).await.map(drop);
    };
    let other = match load_other_customer(context, &customer, other).await {
        Ok(other) => other,
        Err(problem) => return succeed_if_repeated(replica, key, named, problem).await,
    };
    let target = other.link_at(replica, record.partition()).await?.first().copied();
    audit_notes::note_change(None, format!("to {}", other.audit_name()));
    customer
        .submit(replica, key, target.ok_or(CustomerRefusal::OtherVenue)?, CustomerAction::Move(record))
        .await
}

/// Returns the values of [`MERGE_FIELDS`] after a merge, or `None` if the note would be too long. The phone numbers and
/// notes of both are kept, and `takes` only puts the other's first. Phone numbers that do not fit go to the note.
#[must_use]
pub fn merged_values(
    customer: &CustomerProfile,
    other: &CustomerProfile,
    takes: &[CustomerField],
) -> Option<[String; 5]> {
    let mut chosen = customer.field_values();
    let mut rejected = other.field_values();
    for ((own, theirs), (_name, field)) in chosen.iter_mut().zip(&mut rejected).zip(MERGE_FIELDS) {
        if !theirs.is_empty() && (own.is_empty() || takes.contains(&field)) {
            std::mem::swap(own, theirs);
        }
    }
    let [name, email, phone, address, note] = chosen;
    let [_name, _email, more_phones, _address, mut more_notes] = rejected;
    let mut joined = ContactInput::filled(&phone, "", &note);
    if !join_details(&mut joined, &ContactInput::filled(&more_phones, "", "")).is_empty() {
        more_notes = format!("{more_notes}\n{more_phones}");
    }
    let fits = join_details(&mut joined, &ContactInput::filled("", "", &more_notes)).is_empty();
    fits.then(|| [name, email, joined.phone.unwrap_or_default(), address, joined.note.unwrap_or_default()])
}

/// The two customers of a merge, and the values that result.
struct Merge<'m> {
    customer: &'m CustomerProfile,
    other: &'m CustomerProfile,
    takes: &'m [CustomerField],
    /// In the order of [`MERGE_FIELDS`].
    values: [String; 5],
    /// The one whose name is not chosen, or `other` if the names are equal.
    rejected: &'m CustomerProfile,
    /// The records that have the rejected name, but the e-mail address of the customer with the chosen one.
    strays: BTreeSet<CustomerRecord>,
    emails: BTreeSet<String>,
    venues: Vec<u32>,
}

impl<'m> Merge<'m> {
    fn plan(
        customer: &'m CustomerProfile,
        other: &'m CustomerProfile,
        takes: &'m [CustomerField],
    ) -> Result<Self, Problem> {
        let values = merged_values(customer, other, takes).ok_or_else(|| {
            let detail = format!("the joined notes exceed {MAX_NOTE_CHARS} characters; shorten one first");
            Problem::new(kinds::CUSTOMER_CONFLICT).detail(detail)
        })?;
        let rejected = if values[0] == customer.name { other } else { customer };
        let mut strays = BTreeSet::new();
        for (record, name) in customer.records.other_names.iter().chain(&other.records.other_names) {
            if is_same_text(name, &rejected.name) && !rejected.records.unlinked.contains(record) {
                strays.insert(*record);
            }
        }
        let mut emails = BTreeSet::from([customer.email.to_lowercase(), other.email.to_lowercase()]);
        emails.extend(customer.other_emails().into_iter().chain(other.other_emails()));
        emails.remove("");
        let venues = customer.venues().into_iter().chain(other.venues());
        let venues = customer.own_venue_last(venues.chain(strays.iter().map(|record| record.partition())));
        if venues.len() > 1 && emails.is_empty() {
            let detail = "customers at different venues can be merged only if one has an e-mail address";
            return Err(Problem::new(kinds::CUSTOMER_CONFLICT).detail(detail));
        }
        let merged_at = |venue: u32| -> usize {
            let known = customer.records.customers.iter().chain(&other.records.customers);
            known.filter(|known| known.id.partition() == venue).map(|known| known.merged.len()).sum()
        };
        if emails.len() > MAX_MERGED || venues.iter().any(|venue| merged_at(*venue) >= MAX_MERGED) {
            return Err(CustomerRefusal::TooMany.into());
        }
        Ok(Self { customer, other, takes, values, rejected, strays, emails, venues })
    }

    /// Returns the customer that remains at the venue.
    async fn apply_at(&self, replica: &Replica, venue: u32) -> Result<Option<CustomerId>, Problem> {
        let [name, email, phone, address, note] = &self.values;
        let own = self.customer.link_at(replica, venue).await?;
        let theirs = self.other.link_at(replica, venue).await?;
        let mut ids = [own.as_slice(), theirs.as_slice()].concat();
        for record in self.strays.iter().filter(|record| record.partition() == venue) {
            let seller = self.customer.grant.organization;
            let link = CustomerCommand::new(seller, CustomerRef::Record(*record), CustomerAction::Link);
            if let CustomerOutcome::Saved(id) = submit(replica, None, link).await?
                && !ids.contains(&id)
            {
                ids.push(id);
            }
        }
        let Some(survivor) = ids.first().copied() else { return Ok(None) };
        // The joined details come first, so that a failure after the other customer has ended loses none.
        let mut actions = vec![CustomerAction::Correct(ContactInput::filled(phone, address, note))];
        let mut takes = self.takes.to_vec();
        takes.retain(|field| matches!(field, CustomerField::Name | CustomerField::Email));
        for id in ids.iter().filter(|id| **id != survivor) {
            let takes = if theirs.contains(id) { takes.clone() } else { Vec::new() };
            actions.push(CustomerAction::Merge { other: *id, takes });
        }
        // Venues are joined by name and e-mail address, so one that knows only one of the two must follow.
        if own.is_empty() || theirs.is_empty() {
            let known = match (own.is_empty(), theirs.is_empty()) {
                (false, _) => self.customer,
                (true, false) => self.other,
                (true, true) => self.rejected,
            };
            if known.name != *name {
                actions.push(CustomerAction::Rename(name.clone()));
            } else if self.rejected.name != *name && !self.rejected.name.is_empty() {
                actions.push(CustomerAction::ReplaceName(self.rejected.name.clone()));
            }
            // A renewal would get the e-mail address too, which takes a confirmation.
            let is_renewal = |record: &CustomerRecord| {
                matches!(record, CustomerRecord::Renewal(..)) && record.partition() == venue
            };
            if !is_same_text(&known.email, email) && !known.records.all.iter().any(is_renewal) {
                actions.push(CustomerAction::SetEmail { email: email.clone(), language: String::new() });
            }
        }
        if self.venues.len() > 1 {
            actions.extend(self.emails.iter().cloned().map(CustomerAction::AddEmail));
        }
        for action in actions {
            let is_new = matches!(action, CustomerAction::ReplaceName(_));
            match self.customer.submit(replica, None, survivor, action).await {
                // Below feature level 23, a merge leaves these names.
                Err(problem) if is_new && problem.code() == kinds::UPDATE_UNFINISHED.code => {}
                result => result?,
            }
        }
        Ok(Some(survivor))
    }
}

impl CustomerProfile {
    /// Returns the values of [`MERGE_FIELDS`], in that order.
    #[must_use]
    pub fn field_values(&self) -> [String; 5] {
        let contact = self.records.contact();
        [self.name.clone(), self.email.clone(), contact.phone.text, contact.address.text, contact.note.text]
    }

    /// Returns whether only a shared e-mail address lists [`record`](Self::record) together with another name.
    #[must_use]
    pub fn can_separate(&self) -> bool {
        !self.is_linked && (!is_same_text(&self.buyer.name, &self.name) || self.order_of_relative().is_some())
    }

    /// Returns an order under another name at the record's venue, unless that has a customer.
    fn order_of_relative(&self) -> Option<CustomerRecord> {
        let mut orders = self.own_orders().filter(|order| order.id.partition() == self.record.partition());
        let order = orders.find(|order| !is_same_text(&order.buyer.name, &self.buyer.name))?;
        self.customer().is_none().then_some(CustomerRecord::Order(order.id))
    }

    fn is_named_by(&self, reference: CustomerRef) -> bool {
        self.records.customers.iter().any(|known| reference == CustomerRef::Id(known.id))
            || self.records.unlinked.iter().any(|record| reference == CustomerRef::Record(*record))
    }

    /// Returns an id, because the audit log must have no personal data.
    fn audit_name(&self) -> String {
        format_pick(
            self.customer().map_or(CustomerRef::Record(self.record), |known| CustomerRef::Id(known.id)),
        )
    }
}
