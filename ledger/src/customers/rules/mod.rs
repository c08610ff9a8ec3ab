//! Applies the commands for [customers](crate::customers).

mod adoption;
mod buyers;
mod contact;
mod corrections;
mod erasure;
mod links;
mod marketing;
mod merging;
mod payers;
mod sales;

pub(crate) use self::sales::CustomerEntry;
use crate::apply::{ApplyError, LedgerEntry};
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::{CustomerRows, Match};
use crate::customers::{
    Customer, CustomerAction, CustomerCommand, CustomerOutcome, CustomerRef, CustomerRefusal,
    EMAIL_CODE_ATTEMPTS, EMAIL_CODE_MS, MAX_LISTED_RECORDS, MAX_MERGED, PendingEmail, RecordPerson,
};
use crate::ids::{CustomerId, OrderId, OrganizationId};
use crate::imports::MAX_TEXT_BYTES;
use crate::refusal::Refusal;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(crate) fn apply_customer_command(
        &mut self,
        command: &CustomerCommand,
    ) -> Result<CustomerOutcome, ApplyError> {
        check_records(command.venue(), &command.records)?;
        let id = match (command.customer, &command.action) {
            (CustomerRef::Id(id), CustomerAction::Erase { merged, invoices_before_ms, reviewed }) => {
                return self.erase_customers(
                    command.seller,
                    id,
                    merged,
                    *invoices_before_ms,
                    reviewed.as_deref(),
                );
            }
            (CustomerRef::Record(record), CustomerAction::EraseReservation) => {
                return self.erase_single_reservation(command.seller, record);
            }
            (CustomerRef::Id(id), _) => {
                let customer = self.load_customer(command.seller, id)?;
                self.check_customer_action(command, Some(&customer))?;
                customer.id
            }
            (CustomerRef::Record(record), _) => {
                let person = self.load_person(command.seller, record)?;
                self.check_customer_action(command, self.identify(&person, Match::Person)?.as_ref())?;
                self.claim_for_own_customer(&person, command.seller)?
            }
        };
        // All checks passed; no rejection past this point.
        self.link_listed_records(id, command)?;
        let customer = self.load_linked_customer(id)?;
        Ok(self.change_customer(customer, command)?)
    }

    /// Returns a seller's customer, or the one that it was merged into.
    fn load_customer(&self, seller: OrganizationId, id: CustomerId) -> Result<Customer, ApplyError> {
        let customer = self.find_customer(id)?.ok_or(CustomerRefusal::Unknown)?;
        if customer.seller != seller {
            return Err(CustomerRefusal::OtherSeller.into());
        }
        Ok(customer)
    }

    fn load_person(
        &self,
        seller: OrganizationId,
        record: CustomerRecord,
    ) -> Result<RecordPerson, ApplyError> {
        let person = self.linkable_person(record)?.ok_or(CustomerRefusal::Unknown)?;
        if person.seller != Some(seller) {
            return Err(CustomerRefusal::OtherSeller.into());
        }
        Ok(person)
    }

    /// `customer` is `None` if the command is about to create it.
    fn check_customer_action(
        &self,
        command: &CustomerCommand,
        customer: Option<&Customer>,
    ) -> Result<(), ApplyError> {
        match &command.action {
            CustomerAction::Link | CustomerAction::CancelEmail => {}
            CustomerAction::Correct(input) => input.check()?,
            CustomerAction::Rename(text)
            | CustomerAction::ReplaceName(text)
            | CustomerAction::AddEmail(text) => check_text(text)?,
            CustomerAction::SetEmail { email, .. } => check_text(email)?,
            CustomerAction::RequestEmail(request) => {
                check_text(&request.email)?;
                check_text(&request.code)?;
            }
            CustomerAction::ConfirmEmail { link, .. } => {
                customer
                    .and_then(|customer| customer.pending_email_for(*link, self.at.now_ms))
                    .ok_or(CustomerRefusal::NoPendingEmail)?;
            }
            CustomerAction::Merge { other, .. } => {
                if other.partition() != command.venue() {
                    return Err(CustomerRefusal::OtherVenue.into());
                }
                let other = self.load_customer(command.seller, *other)?;
                if customer.is_some_and(|customer| customer.id == other.id) {
                    return Err(CustomerRefusal::SameCustomer.into());
                }
                if customer.map_or(0, |customer| customer.merged.len()) + other.merged.len() >= MAX_MERGED {
                    return Err(CustomerRefusal::TooMany.into());
                }
            }
            CustomerAction::Move(record) => {
                check_records(command.venue(), &[*record])?;
                self.load_person(command.seller, *record)?;
            }
            // A repeated erasure could find another person in the record.
            CustomerAction::Erase { .. } | CustomerAction::EraseReservation => {
                return Err(CustomerRefusal::Unknown.into());
            }
        }
        Ok(())
    }

    fn link_listed_records(&mut self, id: CustomerId, command: &CustomerCommand) -> Result<(), FatalError> {
        let are_chosen =
            matches!(command.action, CustomerAction::RequestEmail(_) | CustomerAction::SetEmail { .. });
        let rule = if are_chosen { Match::Email } else { Match::Person };
        for record in &command.records {
            if let Some(person) = self.linkable_person(*record)?.filter(|person| person.customer.is_none())
                && self.identify(&person, rule)?.is_some_and(|customer| customer.id == id)
            {
                self.claim_records(&person, id)?;
            }
        }
        Ok(())
    }

    fn change_customer(
        &mut self,
        mut customer: Customer,
        command: &CustomerCommand,
    ) -> Result<CustomerOutcome, FatalError> {
        let id = customer.id;
        let listed: Vec<OrderId> = command.records.iter().filter_map(|record| record.order()).collect();
        match &command.action {
            CustomerAction::Link | CustomerAction::Erase { .. } | CustomerAction::EraseReservation => {}
            CustomerAction::Correct(input) => customer.contact.enter(input, self.at.now_ms),
            CustomerAction::Rename(name) => {
                let old_name = customer.name.clone();
                self.rename_customer(&mut customer, name.trim())?;
                self.replace_name(&customer, &old_name)?;
            }
            CustomerAction::ReplaceName(rejected) => self.replace_name(&customer, rejected)?,
            CustomerAction::RequestEmail(request) => {
                customer.pending_email = Some(PendingEmail {
                    request: request.clone(),
                    expires_at_ms: self.at.now_ms.saturating_add(EMAIL_CODE_MS),
                    attempts_left: EMAIL_CODE_ATTEMPTS,
                    orders: listed,
                });
            }
            CustomerAction::CancelEmail => customer.pending_email = None,
            CustomerAction::ConfirmEmail { code, .. } => return self.confirm_email(customer, code),
            CustomerAction::SetEmail { email, language } => {
                return self.set_email(customer, email, language, &listed).map(CustomerOutcome::EmailChanged);
            }
            CustomerAction::AddEmail(email) => {
                let emails = customer.other_emails.iter().chain([email]).cloned().collect();
                customer.set_other_emails(emails);
            }
            CustomerAction::Merge { other, takes } => {
                if let Some(other) = self.find_customer(*other)? {
                    self.merge_customers(&mut customer, &other, takes)?;
                }
            }
            CustomerAction::Move(record) => {
                if let Some(person) = self.person_in(*record)? {
                    self.claim_records(&person, id)?;
                }
                return Ok(CustomerOutcome::Saved(id));
            }
        }
        self.save_customer(&customer)?;
        Ok(CustomerOutcome::Saved(id))
    }
}

fn check_records(venue: u32, records: &[CustomerRecord]) -> Result<(), CustomerRefusal> {
    if records.len() > MAX_LISTED_RECORDS {
        return Err(CustomerRefusal::TooMany);
    }
    if records.iter().any(|record| record.partition() != venue) {
        return Err(CustomerRefusal::OtherVenue);
    }
    Ok(())
}

fn check_text(text: &str) -> Result<(), CustomerRefusal> {
    if text.trim().is_empty() || text.len() > MAX_TEXT_BYTES || text.chars().any(char::is_control) {
        return Err(CustomerRefusal::InvalidText);
    }
    Ok(())
}

impl From<CustomerRefusal> for ApplyError {
    fn from(refusal: CustomerRefusal) -> Self {
        Self::Refused(Refusal::Customer(refusal))
    }
}
