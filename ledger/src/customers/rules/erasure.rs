//! Erasing a customer, and the effect of an order's erasure and of going live on its customer.

use std::collections::BTreeSet;

use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::phone_orders::PaymentLink;
use crate::box_office::till::Reservation;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::CustomerRows;
use crate::customers::{Customer, CustomerOutcome, CustomerRefusal, MAX_MERGED};
use crate::ids::{CustomerId, HoldId, OrderId, OrganizationId};
use crate::money::Seller;
use crate::privacy::erasure::Erasure;
use crate::privacy::rules::anonymization::anonymize_discarded;
use crate::privacy::rules::erased_tables::Erased;
use crate::recovery::discarded::DiscardedChange;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(super) fn erase_customers(
        &mut self,
        seller: OrganizationId,
        id: CustomerId,
        merged: &[CustomerId],
        invoices_before_ms: u64,
        reviewed: Option<&[CustomerRecord]>,
    ) -> Result<CustomerOutcome, ApplyError> {
        if merged.len() > MAX_MERGED {
            return Err(CustomerRefusal::TooMany.into());
        }
        let ids = [&[id], merged].concat();
        for other in &ids {
            if other.partition() != id.partition() {
                return Err(CustomerRefusal::OtherVenue.into());
            }
            if self.find_customer(*other)?.is_some_and(|customer| customer.seller != seller) {
                return Err(CustomerRefusal::OtherSeller.into());
            }
        }
        if let Some(reviewed) = reviewed {
            self.check_review(&ids, reviewed)?;
        }
        // All checks passed; no rejection past this point.
        // A restore repeats the command in every group. Only the venue's own may store its rows.
        let has_venue = self.tables.offices.has_any::<Seller>(id.scope())?;
        // The erasure of their orders may have deleted the customer already.
        let mut donor_ids = ids.clone();
        for id in &ids {
            if let Some(customer) = self.find_customer(*id)? {
                donor_ids.push(customer.id);
                donor_ids.extend(customer.merged);
            }
        }
        self.erase_donations_of(id.partition(), seller, &donor_ids, invoices_before_ms)?;
        for id in ids {
            if let Some(customer) = self.find_customer(id)? {
                for record in self.links_of(customer.id)? {
                    self.erase_customers_record(&customer, record, invoices_before_ms)?;
                }
                customer
                    .merged
                    .iter()
                    .chain([&customer.id])
                    .try_for_each(|id| self.mark_former(*id, None))?;
            }
            if has_venue {
                self.mark_former(id, None)?;
            }
        }
        let scope = group_scope(id.partition());
        for (item, mut change) in self.tables.offices.all::<DiscardedChange>(scope)? {
            if self.remove_erased_customers(&mut change)? {
                self.tables.offices.put_record(scope, item, &change)?;
            }
        }
        self.note_erased(Erased::Buyer);
        Ok(CustomerOutcome::Erased)
    }

    /// Applies [`EraseReservation`](crate::customers::CustomerAction::EraseReservation).
    pub(super) fn erase_single_reservation(
        &mut self,
        seller: OrganizationId,
        record: CustomerRecord,
    ) -> Result<CustomerOutcome, ApplyError> {
        let CustomerRecord::Reservation(_performance, id) = record else {
            return Err(CustomerRefusal::Unknown.into());
        };
        let Some(person) = self.person_in(record)? else { return Ok(CustomerOutcome::Erased) };
        if person.seller.is_some_and(|known| known != seller) {
            return Err(CustomerRefusal::OtherSeller.into());
        }
        // All checks passed; no rejection past this point.
        self.erase_reservation(id)?;
        self.set_link(record, None)?;
        self.note_erased(Erased::Buyer);
        Ok(CustomerOutcome::Erased)
    }

    /// The customer may have lost records since the review, because a request erases their orders first.
    fn check_review(&self, ids: &[CustomerId], reviewed: &[CustomerRecord]) -> Result<(), ApplyError> {
        let reviewed: BTreeSet<&CustomerRecord> = reviewed.iter().collect();
        for id in ids {
            let Some(customer) = self.find_customer(*id)? else { continue };
            if customer.merged.iter().chain([&customer.id]).any(|id| !ids.contains(id)) {
                return Err(CustomerRefusal::ChangedSinceReview.into());
            }
            for record in self.links_of(customer.id)? {
                // A review lists no record that names nobody.
                if !reviewed.contains(&record) && self.person_in(record)?.is_some() {
                    return Err(CustomerRefusal::ChangedSinceReview.into());
                }
            }
        }
        Ok(())
    }

    /// Removes erased customers from a discarded change, and from their own orders in it. Returns whether it had any.
    pub(crate) fn remove_erased_customers(&self, change: &mut DiscardedChange) -> Result<bool, FatalError> {
        let mut has_erased = false;
        for discarded in &mut change.orders {
            if let Some(customer) = &discarded.rows.customer
                && self.has_erased(customer)?
            {
                let buyer = discarded.order.buyer.clone();
                if customer.owns(&buyer) {
                    anonymize_discarded(discarded, |who| *who == buyer);
                }
                discarded.rows.customer = None;
                has_erased = true;
            }
        }
        Ok(has_erased)
    }

    /// Lets `clear` empty the note of an order's customer, which may mention an erased ticket holder.
    pub(crate) fn clear_customer_note(
        &mut self,
        order: OrderId,
        clear: impl Fn(&mut String, bool) -> bool,
    ) -> Result<(), FatalError> {
        if let Some(mut customer) = self.linked_customer(CustomerRecord::Order(order))?
            && clear(&mut customer.contact.note.text, false)
        {
            customer.contact.note.entered_at_ms = self.at.now_ms;
            self.save_customer(&customer)?;
        }
        Ok(())
    }

    /// For going live: removes the links to deleted records, and with the last one the customer.
    pub(crate) fn remove_sandbox_links(&mut self, id: CustomerId) -> Result<(), FatalError> {
        for record in self.links_of(id)? {
            if self.linked_id(record)? != Some(id) {
                self.update_links(record, Some(id), None)?;
            }
        }
        Ok(())
    }

    fn erase_customers_record(
        &mut self,
        customer: &Customer,
        record: CustomerRecord,
        invoices_before_ms: u64,
    ) -> Result<(), ApplyError> {
        match record {
            CustomerRecord::Order(id) => {
                if let Some(order) = self.stored_order(id)?.filter(|order| order.buyer.is_identified()) {
                    if customer.owns(&order.buyer) {
                        let erasure = Erasure { scope: order.buyer_erasure_scope(), invoices_before_ms };
                        self.anonymize_orders(&[id], None, Some(erasure))?;
                    } else {
                        self.remove_names(&order, &|_index, name| customer.has_name(name))?;
                    }
                }
            }
            CustomerRecord::Renewal(package, id) => self.erase_renewal(package, id)?,
            CustomerRecord::Reservation(_performance, id) => self.erase_reservation(id)?,
        }
        Ok(self.set_link(record, None)?)
    }

    /// A reservation that is being paid keeps its seats, and loses only its name and e-mail address.
    fn erase_reservation(&mut self, id: HoldId) -> Result<(), FatalError> {
        let Some(hold) = tables::read_hold(&*self.tables.holds, id.0)? else { return Ok(()) };
        if hold.order.is_none() {
            return self.free_hold(id, &hold);
        }
        let rows = &mut self.tables.offices;
        let scope = hold.performance.0;
        if let Some(reservation) = rows.one::<Reservation>(scope, id.0)? {
            rows.put_record(scope, id.0, &Reservation { name: String::new(), ..reservation })?;
        }
        if let Some(link) = rows.one::<PaymentLink>(scope, id.0)? {
            rows.put_record(scope, id.0, &PaymentLink { email: String::new(), ..link })?;
        }
        Ok(())
    }
}
