//! Adopting the customer that an order has in another history.

use crate::apply::LedgerEntry;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::{CustomerRows, Match};
use crate::customers::{Customer, MAX_MERGED, RecordPerson};
use crate::ids::{CustomerId, OrderId};
use crate::orders::order::{Buyer, Order};
use crate::privacy::erasure::DeferredErasure;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    /// Takes the newer details of `other`, and links the order if it has no customer. `buyer` is the order's buyer in the
    /// other history. Names, e-mail addresses and merges are only [listed](crate::recovery::unmerged). The order need
    /// not be stored yet.
    pub(crate) fn adopt_customer(
        &mut self,
        order: &Order,
        buyer: &Buyer,
        other: Option<&Customer>,
    ) -> Result<(), FatalError> {
        let Some(other) = other else { return Ok(()) };
        // The other history may be a confined box office's.
        let seller = self.seller_at(order.performance)?;
        let known = self.find_customer(other.id)?;
        if !other.is_valid()
            || other.id.partition() != order.id.partition()
            || seller != Some(other.seller)
            || known.as_ref().is_some_and(|known| known.seller != other.seller)
        {
            return Ok(());
        }
        let has_same_buyer = order.buyer.is_customer(&buyer.email) && !self.is_erasure_requested(order)?;
        if self.has_erased(other)? {
            if has_same_buyer && other.owns(&order.buyer) {
                let request = DeferredErasure { account: None, scope: order.buyer_erasure_scope() };
                self.set_deferred(order, request, true)?;
            }
            return Ok(());
        }
        let record = CustomerRecord::Order(order.id);
        let id = match known {
            Some(known) => Some(known.id),
            None if has_same_buyer => self.add_adopted_customer(record, other)?,
            None => None,
        };
        let Some(id) = id else { return Ok(()) };
        if has_same_buyer && self.linked_id(record)?.is_none() {
            self.set_link(record, Some(id))?;
        }
        self.merge_details(id, &other.contact)
    }

    /// Returns the stored orders of the customers who were created or got details at or after `since_ms`.
    pub(crate) fn orders_with_new_details(
        &self,
        venue: u32,
        since_ms: u64,
    ) -> Result<Vec<OrderId>, FatalError> {
        let scope = CustomerId::from_parts(0, venue, 0).scope();
        let mut orders = Vec::new();
        for id in self.office_items::<Customer>(scope, 0..=u128::MAX)?.into_iter().map(CustomerId) {
            if self.load_linked_customer(id)?.last_entered_ms() >= since_ms {
                for order in self.links_of(id)?.into_iter().filter_map(CustomerRecord::order) {
                    orders.extend(self.stored_order(order)?.map(|order| order.id));
                }
            }
        }
        Ok(orders)
    }

    /// Stores a customer that this history lacks, unless it has the same person under another id. Returns `None` if the
    /// record belongs to somebody else here.
    fn add_adopted_customer(
        &mut self,
        record: CustomerRecord,
        other: &Customer,
    ) -> Result<Option<CustomerId>, FatalError> {
        let person = RecordPerson {
            record,
            seller: Some(other.seller),
            buyer: Buyer { name: other.name.clone(), email: other.email.clone(), ..Buyer::default() },
            customer: self.linked_id(record)?,
            copy: other.contact.clone(),
        };
        let Some(mut same) = self.identify(&person, Match::Person)? else {
            self.save_customer(&Customer { merged: Vec::new(), pending_email: None, ..other.clone() })?;
            return Ok(Some(other.id));
        };
        if !same.has_name(&other.name) {
            return Ok(None);
        }
        if same.merged.len() < MAX_MERGED {
            same.merged.push(other.id);
            self.save_customer(&same)?;
            self.mark_former(other.id, Some(same.id))?;
        }
        Ok(Some(same.id))
    }
}
