//! Entering, inheriting and correcting [contact details](crate::contact).

use crate::apply::privacy::erased_tables::Erased;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::Change;
use crate::command::{Command, Outcome};
use crate::contact::{ContactDetails, ContactInput, InvalidContact};
use crate::contact_records::{ContactCorrection, LinkedRecords, MAX_CORRECTED_RECORDS, read_hold_contact};
use crate::error::FatalError;
use crate::extended::ExtendedRefusal;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::office::phone_orders::PaymentLink;
use crate::office::rows::OfficeRows;
use crate::office::till::{
    DeskCommand, Operation, Receipt, ReceiptEvent, RequestedSeats, Reservation, TillCommand,
};
use crate::office::{OfficeCommand, OfficeOutcome, OfficeRefusal};
use crate::order::{Buyer, Order};
use crate::refusal::Refusal;
use crate::{levels, tables};

impl LedgerEntry<'_> {
    /// Reserves seats or sells at a till, and stores the details with the result.
    pub(in crate::apply) fn apply_with_contact(
        &mut self,
        command: &Command,
        input: &ContactInput,
    ) -> CommandResult {
        input.check()?;
        let Command::Office(office, action) = command else { return Err(InvalidContact::NoCustomer.into()) };
        if !office.is_venue_office() {
            return Err(OfficeRefusal::OtherOffice.into());
        }
        if let OfficeCommand::Desk(DeskCommand::Reserve { performance, .. }) = &**action {
            let outcome = self.apply_office_command(*office, action)?;
            if let Outcome::Office(made) = &outcome
                && let OfficeOutcome::Reserved(hold) = **made
            {
                self.enter_hold_contact(*performance, hold, input)?;
            }
            return Ok(outcome);
        }
        let OfficeCommand::Till(till, TillCommand::Ring { operation: Operation::Trade(trade), .. }) =
            &**action
        else {
            return Err(InvalidContact::NoCustomer.into());
        };
        let sale = trade.sale.as_ref();
        if !sale.is_some_and(|sale| {
            sale.buyer.is_identified() || matches!(sale.places, RequestedSeats::Reserved(_))
        }) {
            return Err(InvalidContact::NoCustomer.into());
        }
        let outcome = self.apply_office_command(*office, action)?;
        if let Outcome::Office(made) = &outcome
            && let OfficeOutcome::Receipt(number) = **made
            && let Some(receipt) = self.tables.offices.one::<Receipt>(office.till(*till).0, number.into())?
            && let ReceiptEvent::Traded { sold: Some(sold), .. } = receipt.event
        {
            self.enter_contact(sold.order, input)?;
        }
        Ok(outcome)
    }

    /// Overwrites the older entries too, so that a cleared text is no longer stored.
    pub(in crate::apply) fn correct_contact(&mut self, correction: &ContactCorrection) -> CommandResult {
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
                self.enter_contact(order.id, contact)?;
                self.changes.push(Change::Order { order: order.id, status: order.status });
                count += 1;
            }
        }
        for mut renewal in linked.renewals {
            renewal.contact.enter(contact, self.at.now_ms);
            self.tables.offices.put_record(renewal.package.0, renewal.id.0, &renewal)?;
            count += 1;
        }
        if count == 0 {
            return Err(InvalidContact::NoCustomer.into());
        }
        self.note_erased(Erased::OfficeRow);
        Ok(Outcome::Treated { count })
    }

    pub(in crate::apply) fn enter_contact(
        &mut self,
        order: OrderId,
        input: &ContactInput,
    ) -> Result<(), FatalError> {
        let now_ms = self.at.now_ms;
        if input.is_empty() {
            Ok(())
        } else {
            self.change_contact(order, &|known| known.enter(input, now_ms))
        }
    }

    pub(in crate::apply) fn enter_hold_contact(
        &mut self,
        performance: PerformanceId,
        hold: HoldId,
        input: &ContactInput,
    ) -> Result<(), FatalError> {
        let mut contact: ContactDetails = self.tables.offices.one(performance.0, hold.0)?.unwrap_or_default();
        contact.enter(input, self.at.now_ms);
        self.tables.offices.put_record(performance.0, hold.0, &contact)
    }

    /// Copies a reservation's details to the order that buys its seats. Call it before the hold is removed.
    pub(in crate::apply) fn inherit_hold_contact(
        &mut self,
        performance: PerformanceId,
        hold: HoldId,
        order: OrderId,
    ) -> Result<(), FatalError> {
        if self.level < levels::CONTACT_DETAILS {
            return Ok(());
        }
        let contact = read_hold_contact(&*self.tables.offices, performance, hold)?;
        self.change_contact(order, &|known| known.merge(&contact))
    }

    /// Like [`inherit_hold_contact`](Self::inherit_hold_contact), for an online order. If the caller has passed the
    /// link on to somebody else, only the phone number is kept, which finds the booking.
    pub(in crate::apply) fn inherit_link_contact(
        &mut self,
        hold: HoldId,
        order: &Order,
    ) -> Result<(), FatalError> {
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
    pub(in crate::apply) fn adopt_contact(
        &mut self,
        order: &Order,
        buyer: &Buyer,
        contact: &ContactDetails,
    ) -> Result<(), FatalError> {
        if let Some(updated) = self.load_extension(order.id)?.contact.updated_by(contact)
            && order.buyer.is_customer(&buyer.email)
            && !self.is_erasure_requested(order)?
        {
            self.change_contact(order.id, &|known| known.clone_from(&updated))?;
            self.changes.push(Change::Order { order: order.id, status: order.status });
            self.note_erased(Erased::OfficeRow);
        }
        Ok(())
    }

    /// Unlike an empty entry, this hides no details of the buyer's other orders.
    pub(in crate::apply) fn clear_contact(&mut self, order: OrderId) -> Result<(), FatalError> {
        self.change_contact(order, &|known| *known = ContactDetails::default())
    }

    fn change_contact(
        &mut self,
        order: OrderId,
        change: &dyn Fn(&mut ContactDetails),
    ) -> Result<(), FatalError> {
        let mut extension = self.load_extension(order)?;
        change(&mut extension.contact);
        self.save_extension(order, &extension)
    }
}

impl From<InvalidContact> for ApplyError {
    fn from(invalid: InvalidContact) -> Self {
        Self::Extended(ExtendedRefusal::Contact(invalid))
    }
}
