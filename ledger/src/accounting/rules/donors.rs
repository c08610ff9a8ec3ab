//! Storing and erasing the [donor](crate::accounting::donors) of an order that is handed over.

use crate::accounting::donors::{Donor, read_donor};
use crate::apply::{ApplyError, LedgerEntry};
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::{CustomerRows, Match};
use crate::customers::{Customer, is_same_text};
use crate::ids::AccountId;
use crate::orders::order::{Buyer, Order};
use crate::pricing::LineKind;
use crate::privacy::erasure::{DeferredErasure, Erasure, ErasureScope, must_keep_former_recipient};
use crate::privacy::rules::erased_tables::Erased;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    /// Call it before a handover to `buyer` changes the order.
    pub(crate) fn keep_donor(&mut self, order: &Order, buyer: &Buyer) -> Result<(), FatalError> {
        if !order.lines().iter().any(|line| line.kind == LineKind::Donation) {
            return Ok(());
        }
        let office = order.performance.office().0;
        if let Some(Donor { person, .. }) = read_donor(&*self.tables.offices, order.id)? {
            if is_same_text(&person.email, &buyer.email) && is_same_text(&person.name, &buyer.name) {
                // The order returns to its donor.
                self.note_erased(Erased::OfficeRow);
                self.tables.offices.delete_record::<Donor>(office, order.id.0)?;
            }
            return Ok(());
        }
        let mut donor = Donor {
            order: order.id,
            seller: self.seller_at(order.performance)?,
            person: Buyer::default(),
            customer: None,
            buyer_changes: order.buyer_changes(),
        };
        if !self.is_erasure_requested(order)?
            && let Some(person) = self.person_in(CustomerRecord::Order(order.id))?
        {
            let customer = self.identify(&person, Match::Person)?;
            donor.customer = customer.filter(|known| known.owns(&person.buyer)).map(|known| known.id);
            donor.person = person.buyer;
        }
        self.tables.offices.put_record(office, order.id.0, &donor)
    }

    /// Erases the order's donor if a request selects them, and returns their former data.
    pub(crate) fn erase_donor(
        &mut self,
        order: &Order,
        account: Option<AccountId>,
        scope: ErasureScope,
    ) -> Result<Option<Buyer>, FatalError> {
        let selects = |donor: &Donor| match scope {
            ErasureScope::Account => account.is_none() || donor.person.account == account,
            ErasureScope::Buyer { .. } => scope == donor.erasure_scope(),
            ErasureScope::Holder { .. } | ErasureScope::Recipient { .. } => false,
            ErasureScope::Expired => true,
        };
        let Some(mut donor) = read_donor(&*self.tables.offices, order.id)?.filter(selects) else {
            return Ok(None);
        };
        let person = std::mem::take(&mut donor.person);
        donor.customer = None;
        self.note_erased(Erased::OfficeRow);
        self.tables.offices.put_record(order.performance.office().0, order.id.0, &donor)?;
        // The retention worker decides when an invoice's legal period has ended.
        if order.is_invoice() || must_keep_former_recipient(&*self.tables.offices, order.id, 0)? {
            self.set_deferred(order, DeferredErasure::FORMER_BUYER, true)?;
        }
        Ok(Some(person))
    }

    /// Erases a customer as the donor of the orders that they handed over.
    pub(crate) fn erase_donations_of(
        &mut self,
        customer: &Customer,
        invoices_before_ms: u64,
    ) -> Result<(), ApplyError> {
        for (_order, donor) in self.tables.offices.all::<Donor>(customer.id.scope())? {
            if donor.customer.is_some_and(|id| id == customer.id || customer.merged.contains(&id)) {
                let erasure = Erasure { scope: donor.erasure_scope(), invoices_before_ms };
                self.anonymize_orders(&[donor.order], None, Some(erasure))?;
            }
        }
        Ok(())
    }
}
