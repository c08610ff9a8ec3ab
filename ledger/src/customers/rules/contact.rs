//! Entering, inheriting and correcting [contact details](crate::customers::contact). They go to a
//! [customer](crate::customers) if the record can have one, and are otherwise copied to the record.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::phone_orders::PaymentLink;
use crate::box_office::till::{
    DeskCommand, Operation, Receipt, ReceiptEvent, RequestedSeats, Reservation, TillCommand,
};
use crate::box_office::{OfficeCommand, OfficeOutcome, OfficeRefusal};
use crate::change::Change;
use crate::command::{Command, Outcome};
use crate::customers::contact::{ContactDetails, ContactInput, InvalidContact};
use crate::customers::contact_records::{
    ContactCorrection, CustomerRecord, LinkedRecords, MAX_CORRECTED_RECORDS,
};
use crate::customers::identity::CustomerRows;
use crate::customers::rules::CustomerEntry;
use crate::ids::{CustomerId, HoldId, OrderId, PerformanceId};
use crate::levels;
use crate::orders::order::{Buyer, Order};
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

impl LedgerEntry<'_> {
    /// Reserves seats or sells at a till, and stores the details with the result.
    pub(crate) fn apply_with_contact(
        &mut self,
        command: &Command,
        pick: Option<CustomerId>,
        input: &ContactInput,
    ) -> CommandResult {
        input.check()?;
        let Command::Office(office, action) = command else { return Err(InvalidContact::NoCustomer.into()) };
        if !office.is_venue_office() {
            return Err(OfficeRefusal::OtherOffice.into());
        }
        let mut action = OfficeCommand::clone(action);
        if let OfficeCommand::Desk(DeskCommand::Reserve { performance, reservation, .. }) = &mut action {
            let performance = *performance;
            let customer = pick.map(|id| self.check_pick(id, performance)).transpose()?;
            let mut contact = input.clone();
            let mut buyer = Buyer { name: reservation.name.clone(), ..Buyer::default() };
            if let Some(customer) = &customer {
                customer.complete(&mut buyer);
                reservation.name.clone_from(&buyer.name);
                let phone = std::mem::take(&mut reservation.phone);
                contact.phone = contact.phone.or(ContactInput::filled(&phone, "", "").phone);
                contact.check()?;
            }
            let outcome = self.apply_office_command(*office, &action)?;
            if let Outcome::Office(made) = &outcome
                && let OfficeOutcome::Reserved(hold) = **made
            {
                self.enter_contact(&CustomerEntry {
                    records: vec![CustomerRecord::Reservation(performance, hold)],
                    performance,
                    buyer: &buyer,
                    pick: customer.map(|customer| customer.id),
                    contact: &contact,
                })?;
            }
            return Ok(outcome);
        }
        let OfficeCommand::Till(
            till,
            TillCommand::Ring { operation: Operation::Transact(till_transaction), .. },
        ) = &mut action
        else {
            return Err(InvalidContact::NoCustomer.into());
        };
        let till = office.till(*till);
        let sale = till_transaction.sale.as_mut().ok_or(InvalidContact::NoCustomer)?;
        let customer = pick.map(|id| self.check_pick(id, sale.performance)).transpose()?;
        if let Some(customer) = &customer {
            customer.complete(&mut sale.buyer);
        }
        if !sale.buyer.is_identified() && matches!(sale.places, RequestedSeats::Free(_)) {
            return Err(InvalidContact::NoCustomer.into());
        }
        let performance = sale.performance;
        let typed = sale.buyer.clone();
        let outcome = self.apply_office_command(*office, &action)?;
        if let Outcome::Office(made) = &outcome
            && let OfficeOutcome::Receipt(number) = **made
            && let Some(receipt) = self.tables.offices.one::<Receipt>(till.0, number.into())?
            && let ReceiptEvent::Transacted { sold: Some(sold), .. } = receipt.event
        {
            let buyer = self.stored_order(sold.order)?.map_or(typed, |order| order.buyer);
            self.enter_contact(&CustomerEntry {
                records: vec![CustomerRecord::Order(sold.order)],
                performance,
                buyer: &buyer,
                pick: customer.map(|customer| customer.id),
                contact: input,
            })?;
        }
        Ok(outcome)
    }

    /// Overwrites the older entries too, so that a cleared text is no longer stored.
    pub(crate) fn correct_contact(&mut self, correction: &ContactCorrection) -> CommandResult {
        let ContactCorrection { venue, records, email, contact } = correction;
        contact.check()?;
        if records.len() > MAX_CORRECTED_RECORDS || records.iter().any(|record| record.partition() != *venue)
        {
            return Err(Refusal::UnknownOrder.into());
        }
        let load = |id: OrderId| tables::read_order(&*self.tables.orders, id);
        let linked = LinkedRecords::read(&*self.tables.offices, &load, records.clone(), email)?;
        let mut count = 0;
        for order in linked.orders {
            if !self.is_erasure_requested(&order)? {
                if !self.correct_customer_of(CustomerRecord::Order(order.id), contact)? {
                    self.enter_copy(order.id, contact)?;
                }
                self.changes.push(Change::Order { order: order.id, status: order.status });
                count += 1;
            }
        }
        for mut renewal in linked.renewals {
            if !self.correct_customer_of(CustomerRecord::Renewal(renewal.package, renewal.id), contact)? {
                renewal.contact.enter(contact, self.at.now_ms);
                self.put_renewal(&renewal)?;
            }
            count += 1;
        }
        if count == 0 {
            return Err(InvalidContact::NoCustomer.into());
        }
        self.note_erased(Erased::OfficeRow);
        Ok(Outcome::Treated { count })
    }

    /// Stores the details that a clerk entered for new orders or reservations.
    pub(crate) fn enter_contact(&mut self, entry: &CustomerEntry<'_>) -> Result<(), FatalError> {
        if self.enter_customer(entry)? {
            return Ok(());
        }
        entry.records.iter().try_for_each(|record| match *record {
            CustomerRecord::Order(order) => self.enter_copy(order, entry.contact),
            CustomerRecord::Reservation(performance, hold) => {
                self.enter_hold_copy(performance, hold, entry.contact)
            }
            CustomerRecord::Renewal(..) => Ok(()),
        })
    }

    pub(crate) fn enter_copy(&mut self, order: OrderId, input: &ContactInput) -> Result<(), FatalError> {
        let now_ms = self.at.now_ms;
        if input.is_empty() {
            Ok(())
        } else {
            self.change_contact(order, &|known| known.enter(input, now_ms))
        }
    }

    fn enter_hold_copy(
        &mut self,
        performance: PerformanceId,
        hold: HoldId,
        input: &ContactInput,
    ) -> Result<(), FatalError> {
        let mut contact: ContactDetails = self.tables.offices.one(performance.0, hold.0)?.unwrap_or_default();
        contact.enter(input, self.at.now_ms);
        self.tables.offices.put_record(performance.0, hold.0, &contact)
    }

    /// Passes a reservation's customer or details to the order that buys its seats. Call it before the hold is removed.
    pub(crate) fn inherit_hold_contact(
        &mut self,
        performance: PerformanceId,
        hold: HoldId,
        order: OrderId,
    ) -> Result<(), FatalError> {
        let reservation = CustomerRecord::Reservation(performance, hold);
        if self.level < levels::CONTACT_DETAILS
            || self.pass_customer_on(reservation, CustomerRecord::Order(order))?
        {
            return Ok(());
        }
        let contact = self.copy_in(reservation)?;
        self.change_contact(order, &|known| known.merge(&contact))
    }

    /// Like [`inherit_hold_contact`](Self::inherit_hold_contact), for an online order. If the caller has passed the
    /// link on to somebody else, a copy keeps only the phone number, which finds the booking.
    pub(crate) fn inherit_link_contact(&mut self, hold: HoldId, order: &Order) -> Result<(), FatalError> {
        self.inherit_hold_contact(order.performance, hold, order.id)?;
        let link = self.tables.offices.one::<PaymentLink>(order.performance.0, hold.0)?;
        let reservation = self.tables.offices.one::<Reservation>(order.performance.0, hold.0)?;
        if link.is_some_and(|link| order.buyer.is_customer(&link.email))
            || reservation.is_none_or(|reservation| reservation.name == order.buyer.name)
        {
            return Ok(());
        }
        self.change_contact(order.id, &|known| {
            *known = ContactDetails { phone: known.phone.clone(), ..ContactDetails::default() };
        })
    }

    /// Takes the newer details of another history, in which the order has `buyer`. An erasure or a change of buyer in this
    /// history prevails.
    pub(crate) fn adopt_contact(
        &mut self,
        order: &Order,
        buyer: &Buyer,
        contact: &ContactDetails,
    ) -> Result<(), FatalError> {
        let record = CustomerRecord::Order(order.id);
        if let Some(updated) = self.contact_of(record)?.updated_by(contact)
            && order.buyer.is_customer(&buyer.email)
            && !self.is_erasure_requested(order)?
        {
            match self.linked_id(record)? {
                Some(customer) => self.merge_details(customer, &updated)?,
                None => self.change_contact(order.id, &|known| known.clone_from(&updated))?,
            }
            self.changes.push(Change::Order { order: order.id, status: order.status });
            self.note_erased(Erased::OfficeRow);
        }
        Ok(())
    }

    /// Unlinks an order and removes its copy. Unlike an empty entry, this hides no details of the buyer's other orders.
    pub(crate) fn clear_contact(&mut self, order: OrderId) -> Result<(), FatalError> {
        self.set_link(CustomerRecord::Order(order), None)?;
        self.clear_payer_details(order)?;
        self.change_contact(order, &|known| *known = ContactDetails::default())
    }

    fn change_contact(
        &mut self,
        order: OrderId,
        change: &dyn Fn(&mut ContactDetails),
    ) -> Result<(), FatalError> {
        let mut supplement = self.load_supplement(order)?;
        change(&mut supplement.contact);
        self.save_supplement(order, &supplement)
    }
}

impl From<InvalidContact> for ApplyError {
    fn from(invalid: InvalidContact) -> Self {
        Self::Refused(Refusal::Contact(invalid))
    }
}
