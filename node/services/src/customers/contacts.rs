//! Reading and correcting a customer's [contact details](marquee_ledger::customers::contact).
//!
//! A customer is named by one of their orders or renewals, and any full node can load them.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use marquee_cluster::audit_notes;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::Command;
use marquee_ledger::customers::contact::{
    ContactDetails, ContactInput, InvalidContact, MAX_ADDRESS_CHARS, MAX_NOTE_CHARS, MAX_PHONE_CHARS,
};
use marquee_ledger::customers::contact_records::{ContactCorrection, CustomerRecord, MAX_CORRECTED_RECORDS};
use marquee_ledger::customers::{Customer, CustomerAction, CustomerCommand, CustomerOutcome};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::PackageRefusal;
use marquee_state::organizations::{Grant, Permission, Resource};
use marquee_state::sanitize::normalize_text;

use super::actions::submit;
use crate::customers::queries::contacts::{CustomerRecords, person_records};
use crate::customers::queries::customer_lookup::{FindPersonQuery, FoundPerson, find_person};
use crate::customers::queries::people::PersonQuery;
use crate::packages::authorize_package;
use crate::{Problem, RequestContext, kinds};

/// A customer as one member of the seller's staff may see them.
pub struct CustomerProfile {
    /// The buyer or subscriber of the record that names the customer.
    pub buyer: Buyer,
    /// The caller's permission at that record's seller.
    pub grant: Grant,
    /// The person's customer records, orders, renewals and reservations.
    pub records: CustomerRecords,
    /// The sales that `records` lacks.
    pub gaps: Gaps,
    /// The record that names the customer.
    pub record: CustomerRecord,
    /// The customer's name, which `buyer` lacks if somebody else has paid. May be empty.
    pub name: String,
    /// The customer's current e-mail address. May be empty.
    pub email: String,
    /// Whether `record` stores the customer's id.
    pub(super) is_linked: bool,
}

/// An order or renewal that the caller is authorized for.
pub(super) struct NamedCustomer {
    pub(super) grant: Grant,
    record: CustomerRecord,
    /// `None` if the record names nobody, or if the renewal does not exist.
    person: Option<FoundPerson>,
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

/// Returns the customer that a record belongs to, with their records at all venues that the caller's `permission` covers.
///
/// # Errors
/// If the caller is not authorized, or the record does not exist or names nobody.
#[compile_once]
pub async fn load_customer(
    context: &RequestContext,
    record: CustomerRecord,
    permission: Permission,
) -> Result<CustomerProfile, Problem> {
    NamedCustomer::authorize(context, record, permission).await?.load(context).await
}

/// Replaces the details that `input` changes at all venues, and returns the customer with them. A venue that does not
/// respond keeps its older entries, which the new ones hide.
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
    let replica = context.replica();
    customer.correct_at(replica, record.partition(), &input).await?;
    let fields = [("phone", &input.phone), ("postal address", &input.address), ("note", &input.note)];
    let changed: Vec<&str> = fields.iter().filter(|field| field.1.is_some()).map(|field| field.0).collect();
    audit_notes::note_change(Some(customer.grant.organization), format!("changed {}", changed.join(", ")));
    let mut others: BTreeSet<u32> =
        customer.records.entries.iter().map(|entry| entry.0.partition()).collect();
    others.extend(customer.records.customers.iter().map(|known| known.id.partition()));
    others.remove(&record.partition());
    let corrections = others.into_iter().map(|venue| customer.correct_at(replica, venue, &input));
    for problem in join_all(corrections).await.into_iter().filter_map(Result::err) {
        tracing::warn!(
            ?record,
            code = problem.code(),
            "failed to correct a customer's contact details at another venue; the new ones still override them"
        );
    }
    load_customer(context, record, Permission::EditOrders).await
}

/// Returns the newest details of a record's buyer in this replica's part of a selection. It asks no other node, and it
/// blocks. The record itself names the buyer.
///
/// # Errors
/// If storage fails.
pub fn read_local_contact(
    replica: &Replica,
    selection: &Selection,
    record: CustomerRecord,
    _buyer: &Buyer,
) -> Result<ContactDetails, Failure> {
    let state = replica.snapshot()?;
    let ledger = state.ledger()?;
    let Some(person) = ledger.record_person(record)? else { return Ok(ContactDetails::default()) };
    let query = PersonQuery::of_buyer(&ledger, &person)?;
    Ok(query.read_details(selection, &state.sales_index()?, &state)?.contact())
}

/// Like [`read_local_contact`], for the customers that records belong to, whoever has paid.
///
/// # Errors
/// If storage fails.
pub fn read_local_contacts(
    replica: &Replica,
    selection: &Selection,
    records: &[CustomerRecord],
) -> Result<(Vec<ContactDetails>, Gaps), Failure> {
    let state = replica.snapshot()?;
    let ledger = state.ledger()?;
    let index = state.sales_index()?;
    let mut contacts = Vec::new();
    for record in records {
        contacts.push(match ledger.record_person(*record)? {
            Some(person) => {
                PersonQuery::of_record(&ledger, &person)?.read_details(selection, &index, &state)?.contact()
            }
            None => ContactDetails::default(),
        });
    }
    let gaps = Gaps { is_indexing: !index.covers(&selection.venues)?, ..Gaps::default() };
    Ok((contacts, gaps))
}

impl NamedCustomer {
    pub(crate) async fn authorize(
        context: &RequestContext,
        record: CustomerRecord,
        permission: Permission,
    ) -> Result<Self, Problem> {
        let mut resource = None;
        if let CustomerRecord::Renewal(package, _id) = record {
            let seller = authorize_package(context, permission, package).await?.package.seller;
            resource = Some(Resource::AnyVenueOf(seller));
        }
        let lookup = find_person(context.replica(), FindPersonQuery::of_record(record)).await?;
        let sale = lookup.event.map(|event| Resource::Sale { event, venue: record.partition() });
        // An order of another seller does not exist for the caller.
        let sale = sale.filter(|sale| context.is_allowed(Permission::ViewOrders, *sale));
        let grant =
            context.authorize(permission, resource.or(sale).ok_or_else(|| Problem::not_found("order"))?)?;
        Ok(Self { grant, record, person: lookup.person })
    }

    /// The caller must have checked the person's seller and venue against `grant`.
    pub(super) const fn of_person(grant: Grant, person: FoundPerson) -> Self {
        Self { grant, record: person.record, person: Some(person) }
    }

    pub(crate) async fn load(self, context: &RequestContext) -> Result<CustomerProfile, Problem> {
        let Self { grant, record, person } = self;
        let Some(FoundPerson { query, buyer, is_linked, .. }) = person else {
            let is_order = record.order().is_some();
            return Err(if is_order {
                Problem::not_found("order")
            } else {
                PackageRefusal::UnknownRenewal.into()
            });
        };
        let others =
            if query.has_email() { context.selling().customer_selection(&grant).venues } else { Vec::new() };
        let selection =
            Selection::new(Some(grant.organization), others.into_iter().chain([record.partition()]));
        let Buyer { name, email, .. } = query.buyer().clone();
        let (records, gaps) = person_records(context.replica(), &selection, query).await;
        Ok(CustomerProfile { buyer, grant, records, gaps, record, name, email, is_linked })
    }
}

impl CustomerProfile {
    /// Returns the customer record at the venue of [`record`](Self::record), if one has been created.
    #[must_use]
    pub fn customer(&self) -> Option<&Customer> {
        self.records.customer_at(self.record.partition())
    }

    /// Applies an action at a venue, after linking the person's records there and creating the customer if necessary.
    /// Returns `None` if the venue has no [commands](CustomerRecords::commands). The caller checks the permission.
    ///
    /// # Errors
    /// If the venue does not respond, or refuses the action.
    pub(crate) async fn change_at(
        &self,
        replica: &Replica,
        venue: u32,
        action: &CustomerAction,
    ) -> Result<Option<CustomerOutcome>, Problem> {
        submit_commands(replica, self.records.commands(self.grant.organization, venue, action)).await
    }

    async fn correct_at(&self, replica: &Replica, venue: u32, input: &ContactInput) -> Result<(), Problem> {
        let result = self.change_at(replica, venue, &CustomerAction::Correct(input.clone())).await;
        // Records have copies below feature level 22, and while their event's seller is not recorded.
        let has_copies = self.records.customer_at(venue).is_none()
            && result.as_ref().is_err_and(|problem| {
                problem.code() == kinds::UPDATE_UNFINISHED.code || problem.status().as_u16() == 404
            });
        if !has_copies {
            return result?.map(drop).ok_or_else(|| InvalidContact::NoCustomer.into());
        }
        let mut records = self.records.unlinked.clone();
        records.retain(|record| record.partition() == venue);
        for batch in records.chunks(MAX_CORRECTED_RECORDS) {
            let correction = ContactCorrection::new(venue, batch.to_vec(), self.email.clone(), input.clone());
            replica.submit(None, Command::CorrectContact(Box::new(correction))).await?.result?;
        }
        Ok(())
    }
}

/// Submits commands one after the other, and returns the last outcome.
#[compile_once]
pub(crate) async fn submit_commands(
    replica: &Replica,
    commands: Vec<CustomerCommand>,
) -> Result<Option<CustomerOutcome>, Problem> {
    let mut last = None;
    for command in commands {
        last = Some(submit(replica, None, command).await?);
    }
    Ok(last)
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
