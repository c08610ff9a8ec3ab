//! A renewal that another person pays. Its orders belong to the subscriber, and their buyer is the payer.

use super::identity::{CustomerRows, is_same_text};
use crate::customers::contact::ContactDetails;
use crate::customers::contact_records::CustomerRecord;
use crate::ids::{OrderId, PackageId, RenewalId};
use crate::orders::order::{Buyer, Order};
use crate::packages::Renewal;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// Each query fails on a storage error or a corrupt record.
impl Reader<'_> {
    /// Returns the details that an order stores for a buyer who has paid another person's renewal.
    pub fn payer_details(&self, order: OrderId) -> Result<ContactDetails, FatalError> {
        Ok(self.stored_supplement(order)?.payer_contact)
    }

    /// Returns the subscriber whose renewal an order has paid, if they have another name and e-mail address than its
    /// buyer. They have no right to the order's tickets or money.
    pub fn subscriber_paid_for(&self, id: OrderId) -> Result<Option<Buyer>, FatalError> {
        let Some((package, renewal)) = paid_renewal(self, id)? else { return Ok(None) };
        let Some(order) = self.stored_order(id)? else { return Ok(None) };
        let renewal = self.office_row::<Renewal>(package.0, renewal.0)?;
        let has_customer = renewal.as_ref().is_none_or(|row| row.customer.is_some());
        let subscriber = match self.linked_customer(CustomerRecord::Order(id))? {
            Some(customer) if !customer.has_email(&order.buyer.email) => Buyer {
                name: customer.name,
                email: customer.email,
                language: customer.language,
                account: None,
            },
            Some(_buyer) if has_customer => return Ok(None),
            _ if is_subscriber_detached(self, &order)? => return Ok(None),
            // The subscriber never had a customer, or the payer's erasure has unlinked the order.
            _ => renewal.map(|row| row.buyer).unwrap_or_default(),
        };
        let is_buyer = is_same_text(&subscriber.email, &order.buyer.email)
            || (!subscriber.name.is_empty() && is_same_text(&subscriber.name, &order.buyer.name));
        Ok((!subscriber.email.is_empty() && !is_buyer).then_some(subscriber))
    }
}

/// Returns the renewal that an order pays. An added date counts toward the renewal of its subscription.
pub(super) fn paid_renewal(
    rows: &impl CustomerRows,
    order: OrderId,
) -> Result<Option<(PackageId, RenewalId)>, FatalError> {
    let Some(mut sale) = rows.stored_supplement(order)?.package else { return Ok(None) };
    if let Some(first) = sale.added_to {
        sale = rows.stored_supplement(first)?.package.unwrap_or(sale);
    }
    Ok(sale.renewal.map(|renewal| (sale.package, renewal)))
}

/// A change of buyer below [`RENEWAL_PAYERS`](crate::levels::RENEWAL_PAYERS) may have been a handover, so it counts as one.
pub(super) fn is_subscriber_detached(rows: &impl CustomerRows, order: &Order) -> Result<bool, FatalError> {
    let stored = rows.stored_supplement(order.id)?.is_subscriber_detached;
    Ok(stored.unwrap_or_else(|| order.former_secrets().next().is_some()))
}
