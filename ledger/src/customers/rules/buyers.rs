//! A new name or e-mail address for the same person.
//!
//! Unlike a [change of buyer](crate::Command::ChangeBuyer), it keeps links, ticket codes, consent and deferred
//! erasures, and notifies nobody.

use std::collections::BTreeSet;

use super::{check_records, check_text};
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::till::Reservation;
use crate::change::OutboxTask;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::{CustomerRows, is_same_text};
use crate::customers::{AccountEmailChange, Customer, CustomerOutcome, RecordPerson, sole_users_of};
use crate::ids::OrderId;
use crate::orders::order::Buyer;
use crate::packages::Renewal;
use crate::privacy::rules::erased_tables::Erased;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(crate) fn change_account_email(
        &mut self,
        change: &AccountEmailChange,
    ) -> Result<CustomerOutcome, ApplyError> {
        let AccountEmailChange { venue, account, old_email, new_email, was_confirmed, records } = change;
        check_records(*venue, records)?;
        check_text(old_email)?;
        check_text(new_email)?;
        // All checks passed; no rejection past this point.
        let is_theirs = |who: &Buyer| who.account == Some(*account) && is_same_text(&who.email, old_email);
        let mut changed = BTreeSet::new();
        for record in self.related_records(records.clone(), old_email)? {
            let Some(person) = self.linkable_person(record)? else { continue };
            let is_unlinked_renewal =
                record.order().is_none() && person.customer.is_none() && person.buyer.account.is_none();
            if is_theirs(&person.buyer) || (*was_confirmed && is_unlinked_renewal) {
                self.rewrite_buyer(record, Buyer { email: new_email.clone(), ..person.buyer })?;
                changed.extend(record.order());
            }
        }
        for id in records.iter().filter_map(|record| record.order()) {
            let Some(mut order) = self.stored_order(id)? else { continue };
            let holders =
                order.tickets.iter_mut().filter_map(|ticket| Some(&mut ticket.transferred.as_mut()?.holder));
            let mut has_changed = false;
            for holder in holders.filter(|holder| is_theirs(holder)) {
                holder.email.clone_from(new_email);
                has_changed = true;
            }
            if has_changed {
                self.note_erased(Erased::TicketHolder);
                self.save_order(&mut order)?;
            }
        }
        self.rewrite_donors(*venue, &|donor| is_theirs(&donor.person), &|person| {
            person.email.clone_from(new_email)
        })?;
        if *was_confirmed {
            for customer in
                sole_users_of(old_email, self.customers_at(*venue, old_email, None)?.unwrap_or_default())
            {
                self.set_email(customer, new_email, "", &[])?;
            }
        }
        Ok(CustomerOutcome::EmailChanged(changed.into_iter().collect()))
    }

    /// The caller must save the customer.
    pub(super) fn rename_customer(&mut self, customer: &mut Customer, name: &str) -> Result<(), FatalError> {
        for RecordPerson { record, buyer, .. } in self.own_records(customer)? {
            if buyer.name.is_empty() || customer.has_name(&buyer.name) {
                self.rewrite_buyer(record, Buyer { name: name.to_owned(), ..buyer })?;
            }
        }
        self.rewrite_donors(
            customer.id.partition(),
            &|donor| {
                donor.belongs_to(customer)
                    && (donor.person.name.is_empty() || customer.has_name(&donor.person.name))
            },
            &|person| name.clone_into(&mut person.name),
        )?;
        name.clone_into(&mut customer.name);
        customer.renamed_at_ms = self.at.now_ms;
        Ok(())
    }

    /// The customer must have a pending e-mail address.
    pub(super) fn confirm_email(
        &mut self,
        mut customer: Customer,
        code: &str,
    ) -> Result<CustomerOutcome, FatalError> {
        let Some(mut pending) = customer.pending_email.take() else {
            return Ok(CustomerOutcome::WrongCode(0));
        };
        let request = &pending.request;
        if request.code == code {
            let changed = self.set_email(customer, &request.email, &request.language, &pending.orders)?;
            return Ok(CustomerOutcome::EmailChanged(changed));
        }
        let attempts_left = pending.attempts_left.saturating_sub(1);
        pending.attempts_left = attempts_left;
        customer.pending_email = (attempts_left > 0).then_some(pending);
        self.save_customer(&customer)?;
        Ok(CustomerOutcome::WrongCode(attempts_left))
    }

    /// Saves the customer with a new e-mail address, and returns the orders that got it.
    pub(super) fn set_email(
        &mut self,
        mut customer: Customer,
        email: &str,
        language: &str,
        orders: &[OrderId],
    ) -> Result<Vec<OrderId>, FatalError> {
        let mut purchases = BTreeSet::new();
        for id in orders {
            purchases.extend(self.stored_order(*id)?.map(|order| order.first_order()));
        }
        let mut changed = Vec::new();
        let mut is_old_email_used = false;
        for RecordPerson { record, mut buyer, .. } in self.own_records(&customer)? {
            let is_chosen = match record {
                CustomerRecord::Order(id) => {
                    self.stored_order(id)?.is_some_and(|order| purchases.contains(&order.first_order()))
                }
                CustomerRecord::Renewal(..) => true,
                CustomerRecord::Reservation(..) => false,
            };
            if !is_chosen || buyer.account.is_some() {
                is_old_email_used |= is_same_text(&buyer.email, &customer.email);
                continue;
            }
            email.clone_into(&mut buyer.email);
            if buyer.language.is_empty() {
                language.clone_into(&mut buyer.language);
            }
            self.rewrite_buyer(record, buyer)?;
            changed.extend(record.order());
        }
        self.rewrite_donors(
            customer.id.partition(),
            &|donor| donor.belongs_to(&customer) && donor.person.account.is_none(),
            &|person| email.clone_into(&mut person.email),
        )?;
        let old_email = std::mem::replace(&mut customer.email, email.to_owned());
        let mut others = std::mem::take(&mut customer.other_emails);
        others.extend(is_old_email_used.then_some(old_email));
        customer.set_other_emails(others);
        if customer.language.is_empty() {
            language.clone_into(&mut customer.language);
        }
        customer.email_changed_at_ms = self.at.now_ms;
        self.save_customer(&customer)?;
        Ok(changed)
    }

    pub(super) fn own_records(&self, customer: &Customer) -> Result<Vec<RecordPerson>, FatalError> {
        let mut own = Vec::new();
        for record in self.links_of(customer.id)? {
            own.extend(self.linkable_person(record)?.filter(|person| customer.owns(&person.buyer)));
        }
        Ok(own)
    }

    pub(super) fn rewrite_buyer(&mut self, record: CustomerRecord, buyer: Buyer) -> Result<(), FatalError> {
        self.note_erased(Erased::Buyer);
        match record {
            CustomerRecord::Order(id) => self.rewrite_order(id, buyer),
            CustomerRecord::Renewal(package, id) => {
                let Some(mut renewal) = self.office_row::<Renewal>(package.0, id.0)? else { return Ok(()) };
                if !is_same_text(&renewal.buyer.email, &buyer.email) {
                    // The invitation went to the old mailbox, or to none.
                    renewal.notices = 0;
                    self.recheck_renewal_notices(package)?;
                }
                self.put_renewal(&Renewal { buyer, ..renewal })
            }
            CustomerRecord::Reservation(performance, id) => {
                let Some(row) = self.office_row::<Reservation>(performance.0, id.0)? else { return Ok(()) };
                self.tables.offices.put_record(performance.0, id.0, &Reservation { name: buyer.name, ..row })
            }
        }
    }

    fn rewrite_order(&mut self, id: OrderId, buyer: Buyer) -> Result<(), FatalError> {
        let mut order = self.load_linked_order(id)?;
        if order.buyer == buyer {
            return Ok(());
        }
        let old = std::mem::replace(&mut order.buyer, buyer);
        if !old.email.is_empty() && !is_same_text(&old.email, &order.buyer.email) {
            self.record_ended_consent(&order, &old.email)?;
        }
        // An erasure recognizes the sender of a transfer by name.
        for transferred in order.tickets.iter_mut().filter_map(|ticket| ticket.transferred.as_mut()) {
            if transferred.from.name == old.name
                && transferred.from.account.is_none_or(|from| Some(from) == old.account)
            {
                transferred.from.name.clone_from(&order.buyer.name);
            }
        }
        // The tickets now count toward the limits of both e-mail addresses.
        self.count_for_buyer(&mut order)?;
        // A later erasure would not find the e-mails to the old mailbox.
        if !old.email.is_empty() && !order.people().any(|who| is_same_text(&who.email, &old.email)) {
            self.add_task(OutboxTask::ForgetRecipient { order: id, email: old.email, was_buyer: false })?;
        }
        self.save_order(&mut order)
    }
}
