//! The details of a person who pays another's renewal. A customer needs a record, and the orders belong to the
//! subscriber, so they store the details of a payer who has no other record.

use crate::apply::LedgerEntry;
use crate::customers::contact::ContactDetails;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::CustomerRows;
use crate::ids::OrderId;
use crate::levels;
use crate::orders::order::{Buyer, Order};
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    /// Call it before an order passes to the subscriber. A payer's customer that only has reservations left will end with
    /// them.
    pub(crate) fn keep_payer_details(&mut self, order: OrderId, buyer: &Buyer) -> Result<(), FatalError> {
        let own = CustomerRecord::Order(order);
        let is_temporary =
            |record: &CustomerRecord| *record == own || matches!(record, CustomerRecord::Reservation(..));
        if let Some(payer) = self.linked_customer(own)?.filter(|payer| payer.has_name(&buyer.name))
            && self.links_of(payer.id)?.iter().all(is_temporary)
        {
            self.store_payer_details(order, &payer.contact)?;
        }
        Ok(())
    }

    /// Like [`adopt_contact`](Self::adopt_contact), for the payer's details.
    pub(crate) fn adopt_payer_details(
        &mut self,
        order: &Order,
        buyer: &Buyer,
        details: &ContactDetails,
    ) -> Result<(), FatalError> {
        if !details.is_blank()
            && order.buyer.is_customer(&buyer.email)
            && !self.is_erasure_requested(order)?
        {
            self.store_payer_details(order.id, details)?;
        }
        Ok(())
    }

    /// Keeps the newer entry of each field.
    pub(super) fn store_payer_details(
        &mut self,
        order: OrderId,
        details: &ContactDetails,
    ) -> Result<(), FatalError> {
        if self.level < levels::RENEWAL_PAYERS {
            return Ok(());
        }
        let mut supplement = self.load_supplement(order)?;
        supplement.payer_contact.merge(details);
        self.save_supplement(order, &supplement)
    }

    pub(super) fn clear_payer_details(&mut self, order: OrderId) -> Result<(), FatalError> {
        let mut supplement = self.load_supplement(order)?;
        if std::mem::take(&mut supplement.payer_contact) == ContactDetails::default() {
            return Ok(());
        }
        self.save_supplement(order, &supplement)
    }
}
