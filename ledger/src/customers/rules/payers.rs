//! The details of a person who pays another's renewal. A customer needs a record, and the orders belong to the
//! subscriber, so they store the details of a payer who has no other record.

use crate::apply::LedgerEntry;
use crate::customers::contact::ContactDetails;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::{CustomerRows, is_same_text};
use crate::customers::payers::{is_subscriber_detached, paid_renewal};
use crate::ids::OrderId;
use crate::levels;
use crate::orders::order::{Buyer, Order};
use crate::packages::Renewal;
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

    /// Records whether the subscriber still gets copies of an order's notices. Call it before its buyer changes.
    pub(crate) fn record_payer_change(&mut self, order: &Order, is_handover: bool) -> Result<(), FatalError> {
        if self.level < levels::RENEWAL_PAYERS {
            return Ok(());
        }
        let Some((package, renewal)) = paid_renewal(&*self, order.id)? else { return Ok(()) };
        // The renewal keeps the subscriber's mistyped e-mail address, which may belong to a stranger.
        let is_subscriber = self.office_row::<Renewal>(package.0, renewal.0)?.is_some_and(|row| {
            if row.buyer.name.is_empty() || order.buyer.name.is_empty() {
                is_same_text(&row.buyer.email, &order.buyer.email)
            } else {
                is_same_text(&row.buyer.name, &order.buyer.name)
            }
        });
        let is_detached = is_handover || is_subscriber || is_subscriber_detached(&*self, order)?;
        let mut supplement = self.load_supplement(order.id)?;
        supplement.is_subscriber_detached = Some(is_detached);
        self.save_supplement(order.id, &supplement)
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
