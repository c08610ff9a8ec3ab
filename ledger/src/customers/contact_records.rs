//! The orders and renewals that store one customer's [contact details](crate::customers::contact), and their
//! correction.

use std::collections::BTreeSet;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::customers::contact::{ContactDetails, ContactInput};
use crate::customers::identity::CustomerRows;
use crate::ids::{HoldId, OrderId, PackageId, PerformanceId, RenewalId};
use crate::orders::order::{Buyer, Order};
use crate::orders::supplement::OrderSupplement;
use crate::packages::{Package, PackageSale, Renewal, RenewalStatus, ReservedDate};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};

/// Maximum number of [records](ContactCorrection::records) in one correction.
pub const MAX_CORRECTED_RECORDS: usize = 100;

/// A record that names a customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum CustomerRecord {
    /// An order, for its buyer.
    #[stored(since = 21)]
    Order(OrderId),
    /// A renewal, for its subscriber.
    #[stored(since = 21, fields = 2)]
    Renewal(PackageId, RenewalId),
    /// An open reservation.
    #[stored(since = 22, fields = 2)]
    Reservation(PerformanceId, HoldId),
}

/// Arguments of [`Command::CorrectContact`](crate::Command::CorrectContact).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 4)]
pub struct ContactCorrection {
    /// The venue's number.
    pub venue: u32,
    /// The records to change, each with the rest of its purchase and with its renewals.
    pub records: Vec<CustomerRecord>,
    /// The customer's e-mail address, which may be empty. Records that have another one by now stay unchanged.
    pub email: String,
    /// The fields to replace.
    pub contact: ContactInput,
}

/// Records of one customer that are linked by purchases and renewals.
#[derive(Debug, Default)]
pub struct LinkedRecords {
    /// In no particular order.
    pub orders: Vec<Order>,
    /// Includes completed and released renewals.
    pub renewals: Vec<Renewal>,
    /// The newest details in these records.
    pub contact: ContactDetails,
}

impl CustomerRecord {
    /// Returns the venue's number.
    #[must_use]
    pub const fn partition(self) -> u32 {
        match self {
            Self::Order(id) => id.partition(),
            Self::Renewal(package, _id) => package.partition(),
            Self::Reservation(performance, _id) => performance.partition(),
        }
    }

    /// Returns the id if the record is an order.
    #[must_use]
    pub const fn order(self) -> Option<OrderId> {
        if let Self::Order(id) = self { Some(id) } else { None }
    }
}

impl ContactCorrection {
    /// Creates the command.
    #[must_use]
    pub const fn new(venue: u32, records: Vec<CustomerRecord>, email: String, contact: ContactInput) -> Self {
        Self { venue, records, email, contact }
    }
}

impl Buyer {
    /// Returns whether the buyer is known, and has this e-mail address or likewise none. It shows that one record still
    /// has its buyer, and does not decide which [customer](crate::customers) that is.
    pub(crate) fn is_customer(&self, email: &str) -> bool {
        self.is_identified() && self.email.to_lowercase() == email.to_lowercase()
    }
}

impl LinkedRecords {
    /// Follows the links from `pending`. They end at a record of another buyer, or of an erased one.
    pub(crate) fn read(
        rows: &impl OfficeRows,
        load: &dyn Fn(OrderId) -> Result<Option<Order>, FatalError>,
        mut pending: Vec<CustomerRecord>,
        email: &str,
    ) -> Result<Self, FatalError> {
        let mut linked = Self::default();
        let mut seen = BTreeSet::new();
        let mut purchases = BTreeSet::new();
        let mut sets = BTreeSet::new();
        while let Some(record) = pending.pop() {
            if !seen.insert(record) {
                continue;
            }
            match record {
                CustomerRecord::Order(id) => {
                    let Some(order) = load(id)?.filter(|order| order.buyer.is_customer(email)) else {
                        continue;
                    };
                    let supplement: OrderSupplement =
                        rows.one(order.performance.office().0, id.0)?.unwrap_or_default();
                    if purchases.insert(order.first_order()) {
                        let copies = order.copies_of_buyer(Some(rows), load)?;
                        pending.extend(copies.iter().map(|copy| CustomerRecord::Order(copy.id)));
                    }
                    if let Some(sale) =
                        supplement.package.as_ref().filter(|sale| sets.insert(sale.first_order()))
                    {
                        pending.extend(links_of_set(rows, sale)?);
                    }
                    linked.contact.merge(&supplement.contact);
                    linked.orders.push(order);
                }
                CustomerRecord::Renewal(package, id) => {
                    let renewal = rows.one::<Renewal>(package.0, id.0)?;
                    let Some(renewal) = renewal.filter(|renewal| renewal.buyer.is_customer(email)) else {
                        continue;
                    };
                    pending.extend(renewal.previous_order.map(CustomerRecord::Order));
                    if let RenewalStatus::Renewed(order) = renewal.status {
                        pending.push(CustomerRecord::Order(order));
                    }
                    linked.contact.merge(&renewal.contact);
                    linked.renewals.push(renewal);
                }
                CustomerRecord::Reservation(..) => {}
            }
        }
        Ok(linked)
    }
}

/// Returns the renewals before and after a set, and the separate purchases of added dates. Some may not exist.
fn links_of_set(rows: &impl OfficeRows, sale: &PackageSale) -> Result<Vec<CustomerRecord>, FatalError> {
    let Some(first) = sale.first_order() else { return Ok(Vec::new()) };
    let venue = group_scope(first.partition());
    let mut links = Vec::from_iter(sale.renewal.map(|id| CustomerRecord::Renewal(sale.package, id)));
    for package in rows.items_between::<Package>(venue, 0, u128::MAX)? {
        links.push(CustomerRecord::Renewal(PackageId(package), RenewalId(first.0)));
    }
    links.extend(sale.added_to.map(CustomerRecord::Order));
    for date in rows.one::<Package>(venue, sale.package.0)?.into_iter().flat_map(|package| package.added) {
        let kept = rows.one::<ReservedDate>(date.performance.0, first.0)?;
        links.extend(kept.and_then(|kept| kept.order).map(CustomerRecord::Order));
    }
    Ok(links)
}

/// Each query fails on a storage error or a corrupt record.
impl Reader<'_> {
    /// Returns the orders and renewals that belong with `record` and have this e-mail address. A customer without an
    /// e-mail address has no others.
    pub fn linked_records(&self, record: CustomerRecord, email: &str) -> Result<LinkedRecords, FatalError> {
        let mut linked = self
            .with_office_table(|rows| LinkedRecords::read(rows, &|id| self.order(id), vec![record], email))?;
        for order in &linked.orders {
            linked.contact.merge(&self.order_supplement(order.id)?.contact);
        }
        for renewal in &mut linked.renewals {
            *renewal = self.with_customers_details(renewal.clone())?;
            linked.contact.merge(&renewal.contact);
        }
        Ok(linked)
    }

    /// Returns the details of a reservation.
    pub fn reservation_contact(
        &self,
        performance: PerformanceId,
        id: HoldId,
    ) -> Result<ContactDetails, FatalError> {
        self.contact_of(CustomerRecord::Reservation(performance, id))
    }
}
