//! The donor of an order that was handed over to another person. Any other order's donor is its buyer.
//!
//! The donor has a separate row, so that no view of the order shows them to its new buyer.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::customers::{Customer, is_same_text};
use crate::ids::{CustomerId, OfficeId, OrderId, OrganizationId};
use crate::orders::order::Buyer;
use crate::privacy::erasure::ErasureScope;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// The buyer that an order with a donation had before its first handover.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 23, fields = 5)]
pub struct Donor {
    /// The order that has the donation.
    pub order: OrderId,
    /// `None` if the event's seller is not recorded yet.
    pub seller: Option<OrganizationId>,
    /// Empty after an erasure. The row stays, so that the new buyer never counts as the donor.
    pub person: Buyer,
    /// The donor's customer at the handover. It may have been merged or deleted since.
    pub customer: Option<CustomerId>,
    /// The number of changes of the order's buyer before the handover.
    pub(crate) buyer_changes: u32,
}

impl Donor {
    /// Returns the scope that erases the donor. It is the one that they had as the buyer, so it also erases them from a
    /// backup that predates the handover.
    #[must_use]
    pub const fn erasure_scope(&self) -> ErasureScope {
        ErasureScope::Buyer { changes: self.buyer_changes }
    }

    pub(crate) fn belongs_to(&self, customer: &Customer) -> bool {
        self.belongs_to_named(customer, &customer.name)
    }

    /// `name` is the customer's current or rejected name. A customer who was created after the handover matches by that
    /// name and an e-mail address.
    pub(crate) fn belongs_to_named(&self, customer: &Customer, name: &str) -> bool {
        self.customer.is_some_and(|id| id == customer.id || customer.merged.contains(&id))
            || (self.seller == Some(customer.seller)
                && customer.has_email(&self.person.email)
                && is_same_text(&self.person.name, name))
    }

    /// Returns the data that was erased.
    pub(crate) fn erase(&mut self) -> Buyer {
        self.customer = None;
        std::mem::take(&mut self.person)
    }
}

pub(crate) fn read_donor(rows: &impl OfficeRows, order: OrderId) -> Result<Option<Donor>, FatalError> {
    rows.one(OfficeId::for_venue(order.partition()).0, order.0)
}

/// Each query fails on a storage error or a corrupt record.
impl Reader<'_> {
    /// Returns `None` unless the order has a donation and was handed over.
    pub fn donor(&self, order: OrderId) -> Result<Option<Donor>, FatalError> {
        self.with_office_table(|rows| read_donor(rows, order))
    }

    /// Returns the donors of all sellers at a venue. Few donations are handed over, so they have no index.
    pub fn donors(&self, venue: u32) -> Result<Vec<Donor>, FatalError> {
        let rows = self.with_office_table(|rows| rows.all::<Donor>(OfficeId::for_venue(venue).0))?;
        Ok(rows.into_iter().map(|(_order, donor)| donor).collect())
    }
}
