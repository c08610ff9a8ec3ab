//! Storing, updating and erasing the [donor](crate::accounting::donors) of an order that is handed over.

use crate::accounting::donors::{Donor, read_donor};
use crate::apply::{ApplyError, LedgerEntry};
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::{CustomerRows, Match};
use crate::customers::is_same_text;
use crate::ids::{AccountId, CustomerId, OfficeId, OrganizationId};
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
        let person = donor.erase();
        self.note_erased(Erased::OfficeRow);
        self.tables.offices.put_record(order.performance.office().0, order.id.0, &donor)?;
        // The retention worker decides when an invoice's legal period has ended.
        if order.is_invoice() || must_keep_former_recipient(&*self.tables.offices, order.id, 0)? {
            self.set_deferred(order, DeferredErasure::FORMER_BUYER, true)?;
        }
        Ok(Some(person))
    }

    /// Erases a seller's customers as the donors of the orders that they handed over. The customers need not exist any more.
    pub(crate) fn erase_donations_of(
        &mut self,
        venue: u32,
        seller: OrganizationId,
        customers: &[CustomerId],
        invoices_before_ms: u64,
    ) -> Result<(), ApplyError> {
        for (_order, donor) in self.tables.offices.all::<Donor>(OfficeId::for_venue(venue).0)? {
            if donor.seller == Some(seller) && donor.customer.is_some_and(|id| customers.contains(&id)) {
                let erasure = Erasure { scope: donor.erasure_scope(), invoices_before_ms };
                self.anonymize_orders(&[donor.order], None, Some(erasure))?;
            }
        }
        Ok(())
    }

    /// Changes the name or e-mail address of the selected donors of a venue.
    pub(crate) fn rewrite_donors(
        &mut self,
        venue: u32,
        selects: &dyn Fn(&Donor) -> bool,
        rewrite: &dyn Fn(&mut Buyer),
    ) -> Result<(), FatalError> {
        let office = OfficeId::for_venue(venue).0;
        for (order, mut donor) in self.tables.offices.all::<Donor>(office)? {
            if selects(&donor) {
                rewrite(&mut donor.person);
                self.note_erased(Erased::OfficeRow);
                self.tables.offices.put_record(office, order, &donor)?;
            }
        }
        Ok(())
    }

    /// Stores the donor that an order has in another history, unless it has one here or lacks the handover.
    pub(crate) fn adopt_donor(&mut self, order: &Order, other: Option<&Donor>) -> Result<(), FatalError> {
        let Some(other) = other.filter(|donor| donor.buyer_changes < order.buyer_changes()) else {
            return Ok(());
        };
        if read_donor(&*self.tables.offices, order.id)?.is_some() {
            return Ok(());
        }
        let office = order.performance.office().0;
        // The other history may be a confined box office's.
        let mut donor =
            Donor { order: order.id, seller: self.seller_at(order.performance)?, ..other.clone() };
        if let Some(customer) = donor.customer
            && self.has_erased_id(office, customer)?
        {
            donor.erase();
        }
        self.tables.offices.put_record(office, order.id.0, &donor)
    }
}
