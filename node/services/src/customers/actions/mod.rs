//! The changes that staff make to one customer at all venues that they cover.
//!
//! Each venue has its own customer record, and no transaction spans groups. An action therefore reads every venue
//! before its first write, and changes the venue of the request last, so that staff can repeat it after a failure.

mod email_change;
mod erasure;
mod export;
mod merging;
mod personal_data;
mod search;

use std::collections::BTreeSet;

use marquee_cluster::audit_notes;
use marquee_cluster::queries::indexed::Gaps;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{
    Customer, CustomerAction, CustomerCommand, CustomerOutcome, CustomerRef, CustomerRefusal, fold_text,
    is_same_text,
};
use marquee_ledger::{Command, CustomerId, HoldId, Order, OrderId, Outcome, PerformanceId, RequestKey};
use marquee_state::organizations::{Authority, Capability, Grant, Permission};

pub use self::email_change::{
    EmailConfirmation, EmailToken, NewEmail, confirm_email, pending_confirmation, pending_link,
};
pub use self::erasure::{ErasureReview, erase_customer, review_erasure};
pub use self::export::{CustomerExport, export_customer};
pub use self::merging::{
    MERGE_FIELDS, find_other_customers, load_other_customer, merge_customers, merged_values, move_record,
    parse_reference,
};
pub use self::personal_data::SharedRecords;
pub use self::search::find_unlisted_customers;
use super::contacts::{CustomerProfile, NamedCustomer, correct_contact, load_customer};
use crate::box_office::customer_picks::format_pick;
use crate::customers::queries::customer_lookup::{FindPersonQuery, find_person};
use crate::sales::input::{NAME_CHARS_MAX, validate_line};
use crate::{Problem, RequestContext, kinds};

/// The fields that staff correct. `None` keeps a field.
#[derive(Debug, Default)]
pub struct CustomerEdit {
    /// The corrected name.
    pub name: Option<String>,
    /// The details to replace.
    pub contact: ContactInput,
    /// An e-mail address to confirm.
    pub email: Option<NewEmail>,
    /// Whether to delete the pending e-mail address.
    pub cancels_email: bool,
    /// Whether the author means the record's buyer, and not a relative whom a shared e-mail address shows it with.
    pub is_for_buyer: bool,
}

/// Returns whether the caller is an owner, a manager or an operator, who may merge, erase and download customers.
#[must_use]
pub const fn can_manage_customers(grant: &Grant) -> bool {
    grant.has(Permission::ManageBoxOffice)
}

/// Returns the text by which URLs name the customer of an order or a renewal.
#[must_use]
pub fn format_reference(record: CustomerRecord) -> String {
    format_pick(CustomerRef::Record(record))
}

/// Applies an edit, and returns the customer with it. Ticket codes and links stay valid.
///
/// # Errors
/// As for [`load_customer`], `invalid` at a field, or `result-incomplete` if a new name or e-mail address would miss a
/// venue.
#[compile_once]
pub async fn edit_customer(
    context: &RequestContext,
    key: Option<RequestKey>,
    record: CustomerRecord,
    edit: CustomerEdit,
) -> Result<CustomerProfile, Problem> {
    let CustomerEdit { name, contact, email, cancels_email, is_for_buyer } = edit;
    // The entry's target is only the package.
    if let CustomerRecord::Renewal(_package, id) = record {
        audit_notes::note_change(None, format!("renewal={id}"));
    }
    if name.is_none() && email.is_none() && !cancels_email {
        return correct_contact(context, record, contact).await;
    }
    let mut customer = load_customer(context, record, Permission::EditOrders).await?;
    let name = name.map(|name| validate_line(&name, "/name", NAME_CHARS_MAX)).transpose()?;
    let separates = is_for_buyer
        && customer.records.other_names.iter().any(|other| other.0 == record)
        && name.as_ref().map_or(email.is_some(), |name| !is_same_text(name, &customer.name));
    if separates {
        customer = Box::pin(load_buyer(context, customer)).await?;
    }
    let name = name.filter(|name| *name != customer.name);
    if name.as_ref().is_some_and(String::is_empty) {
        return Err(Problem::invalid("/name", "must not be empty"));
    }
    if name.is_some() || email.is_some() {
        context.require_capability(Capability::Operate, customer.grant.organization)?;
    }
    let request = email.map(|email| email.check(context, &customer)).transpose()?.flatten();
    if name.is_some() || request.is_some() {
        require_complete(&customer.gaps)?;
    }
    // A quota can still reject the e-mail address, so it comes first.
    if let Some(request) = request {
        Box::pin(request.submit(context, key, &customer)).await?;
        audit_notes::note_change(None, "entered an e-mail address to confirm".to_owned());
    } else if cancels_email {
        for known in &customer.records.customers {
            if known.pending_email(context.now_ms()).is_some() {
                customer.submit(context.replica(), None, known.id, CustomerAction::CancelEmail).await?;
            }
        }
        audit_notes::note_change(None, "discarded the pending e-mail address".to_owned());
    }
    if let Some(name) = name {
        for venue in customer.venues() {
            for id in customer.link_at(context.replica(), venue).await? {
                customer.submit(context.replica(), None, id, CustomerAction::Rename(name.clone())).await?;
            }
        }
        audit_notes::note_change(None, "changed name".to_owned());
    }
    if separates && !contact.is_empty() {
        customer.link_at(context.replica(), record.partition()).await?;
    }
    correct_contact(context, record, contact).await
}

/// Loads the person whom a record names, in place of the relative that it is `shown` with.
async fn load_buyer(context: &RequestContext, shown: CustomerProfile) -> Result<CustomerProfile, Problem> {
    let query = FindPersonQuery::of_pick(CustomerRef::Record(shown.record));
    let person = find_person(context.replica(), query).await?.person.ok_or(CustomerRefusal::Unknown)?;
    NamedCustomer::of_person(shown.grant, person).load(context).await
}

/// Loads a customer for an owner or manager, with all venues that they cover.
///
/// # Errors
/// As for [`load_customer`], `forbidden` for other roles, or `result-incomplete`.
#[compile_once]
pub async fn load_managed_customer(
    context: &RequestContext,
    record: CustomerRecord,
) -> Result<CustomerProfile, Problem> {
    let customer = authorize_manager(context, record, Capability::Operate).await?.load(context).await?;
    require_complete(&customer.gaps)?;
    Ok(customer)
}

async fn authorize_manager(
    context: &RequestContext,
    record: CustomerRecord,
    capability: Capability,
) -> Result<NamedCustomer, Problem> {
    let permission =
        if capability == Capability::Export { Permission::ViewOrders } else { Permission::EditOrders };
    let named = NamedCustomer::authorize(context, record, permission).await?;
    if !can_manage_customers(&named.grant) {
        return Err(Problem::forbidden("only owners and managers can merge, erase or download a customer"));
    }
    context.require_capability(capability, named.grant.organization)?;
    audit_notes::note_organization(Some(named.grant.organization));
    Ok(named)
}

/// Fails unless every venue has responded with a complete index. An action that misses a venue would split the customer.
fn require_complete(gaps: &Gaps) -> Result<(), Problem> {
    if gaps.is_empty() { Ok(()) } else { Err(Problem::new(kinds::RESULT_INCOMPLETE)) }
}

/// Returns `problem`, unless the request repeats one that has succeeded, which then caused the problem. The last command
/// of an action has the request's key, and the ledger answers a known key without looking at the command.
async fn succeed_if_repeated(
    replica: &Replica,
    key: Option<RequestKey>,
    named: (&Grant, CustomerRecord),
    problem: Problem,
) -> Result<(), Problem> {
    if key.is_none() || problem.status().is_server_error() {
        return Err(problem);
    }
    let (grant, record) = named;
    // The ledger always refuses an empty name.
    let action = CustomerAction::Rename(String::new());
    let probe = CustomerCommand::new(grant.organization, CustomerRef::Record(record), action);
    match replica.submit(key, Command::Customer(Box::new(probe))).await {
        Ok(answer) if answer.result.is_ok() => Ok(()),
        Ok(_) | Err(_) => Err(problem),
    }
}

#[compile_once]
pub(crate) async fn submit(
    replica: &Replica,
    key: Option<RequestKey>,
    command: CustomerCommand,
) -> Result<CustomerOutcome, Problem> {
    let outcome = replica.submit(key, Command::Customer(Box::new(command))).await?.result?;
    let Outcome::Customer(outcome) = outcome else { return Err(Problem::unexpected(&outcome)) };
    Ok(outcome)
}

impl CustomerProfile {
    /// Returns the orders that no other person has paid, newest first.
    pub fn own_orders(&self) -> impl Iterator<Item = &Order> {
        self.records.history.orders.iter().filter(|order| !self.is_paid_by_other(order.id))
    }

    /// Returns whether an order belongs to the customer, but has another buyer.
    #[must_use]
    pub fn is_paid_by_other(&self, order: OrderId) -> bool {
        self.records.paid_by_others.contains(&CustomerRecord::Order(order))
    }

    /// Returns each other name that was used with the customer's e-mail address, with one of its records.
    pub fn other_names(&self) -> impl Iterator<Item = &(CustomerRecord, String)> {
        let mut seen = BTreeSet::new();
        self.records.other_names.iter().filter(move |other| seen.insert(fold_text(&other.1)))
    }

    /// Returns the open reservations.
    pub fn reservations(&self) -> impl Iterator<Item = (PerformanceId, HoldId)> {
        self.records.all.iter().filter_map(|record| {
            if let CustomerRecord::Reservation(performance, id) = *record {
                Some((performance, id))
            } else {
                None
            }
        })
    }

    /// Returns the earlier e-mail addresses and those of merged customers, in lowercase.
    #[must_use]
    pub fn other_emails(&self) -> Vec<String> {
        let known = self.records.customers.iter().flat_map(Customer::emails);
        let mut emails: BTreeSet<String> = known.map(str::to_lowercase).collect();
        emails.remove(&self.email.to_lowercase());
        emails.into_iter().collect()
    }

    /// Returns whether the caller is limited to some of the seller's venues, so that actions leave the others unchanged.
    #[must_use]
    pub fn is_limited_to_venues(&self) -> bool {
        matches!(&self.grant.authority, Authority::Member(membership) if !membership.venues.is_empty())
    }

    /// Returns the venues at which a command can name the person. That of [`record`](Self::record) comes last.
    fn venues(&self) -> Vec<u32> {
        let customers = self.records.customers.iter().map(|customer| customer.id.partition());
        self.own_venue_last(customers.chain(self.records.unlinked.iter().map(|record| record.partition())))
    }

    fn own_venue_last(&self, venues: impl IntoIterator<Item = u32>) -> Vec<u32> {
        let own = self.record.partition();
        BTreeSet::from_iter(venues).into_iter().filter(|venue| *venue != own).chain([own]).collect()
    }

    /// Links the person's records at a venue, and returns their customers there, of which there is usually one.
    async fn link_at(&self, replica: &Replica, venue: u32) -> Result<Vec<CustomerId>, Problem> {
        let seller = self.grant.organization;
        let mut commands = self.records.commands(seller, venue, &CustomerAction::Link);
        if commands.is_empty() && venue == self.record.partition() {
            commands.push(CustomerCommand::new(
                seller,
                CustomerRef::Record(self.record),
                CustomerAction::Link,
            ));
        }
        let mut ids = Vec::new();
        for command in commands {
            if let CustomerOutcome::Saved(id) = submit(replica, None, command).await?
                && !ids.contains(&id)
            {
                ids.push(id);
            }
        }
        Ok(ids)
    }

    async fn submit(
        &self,
        replica: &Replica,
        key: Option<RequestKey>,
        id: CustomerId,
        action: CustomerAction,
    ) -> Result<(), Problem> {
        audit_notes::note_organization(Some(self.grant.organization));
        submit(replica, key, CustomerCommand::new(self.grant.organization, CustomerRef::Id(id), action))
            .await?;
        Ok(())
    }
}
