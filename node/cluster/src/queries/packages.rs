//! Reads season ticket packages and their renewals.

use marquee_ledger::packages::{PackageOffer, Renewal};
use marquee_ledger::{OrderId, PackageId, RenewalId};
use serde::{Deserialize, Serialize};

use super::ReadQuery;
use crate::replica::{Failure, Replica, Snapshot};

/// Fetches packages with their current prices, whether or not they are public.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PackagesQuery {
    venue: u32,
    id: Option<PackageId>,
}

/// Fetches renewals in ascending order of id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RenewalsQuery {
    package: PackageId,
    id: Option<RenewalId>,
    after: Option<RenewalId>,
    limit: usize,
}

/// Fetches the order, ticket index and series barcode of each ticket to which such a barcode admits.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SeriesBarcodesQuery(Vec<OrderId>);

impl SeriesBarcodesQuery {
    /// Selects orders of one group.
    #[must_use]
    pub const fn new(orders: Vec<OrderId>) -> Self {
        Self(orders)
    }
}

impl PackagesQuery {
    /// Selects all packages of a venue.
    #[must_use]
    pub const fn venue(venue: u32) -> Self {
        Self { venue, id: None }
    }

    /// Selects one package.
    #[must_use]
    pub const fn one(id: PackageId) -> Self {
        Self { venue: id.partition(), id: Some(id) }
    }
}

impl RenewalsQuery {
    /// Maximum number of renewals in one response.
    pub const LIMIT: usize = 500;

    /// Selects one renewal.
    #[must_use]
    pub const fn one(package: PackageId, id: RenewalId) -> Self {
        Self { package, id: Some(id), after: None, limit: 1 }
    }

    /// Selects the renewals that follow the cursor `after`.
    #[must_use]
    pub const fn page(package: PackageId, after: Option<RenewalId>, limit: usize) -> Self {
        Self { package, id: None, after, limit }
    }
}

impl ReadQuery for PackagesQuery {
    type Answer = Vec<PackageOffer>;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let packages = match self.id {
            Some(id) => Vec::from_iter(ledger.package(id)?),
            None => ledger.packages(self.venue)?,
        };
        let offers = packages.into_iter().map(|package| ledger.package_offer(package, replica.now_ms()));
        Ok(offers.collect::<Result<Vec<_>, _>>()?)
    }
}

impl ReadQuery for RenewalsQuery {
    type Answer = Vec<Renewal>;

    fn sold(&self) -> Vec<u32> {
        vec![self.package.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        Ok(match self.id {
            Some(id) => Vec::from_iter(ledger.renewal(self.package, id)?),
            None => ledger.renewals(self.package, self.after, self.limit.min(Self::LIMIT))?,
        })
    }
}

impl ReadQuery for SeriesBarcodesQuery {
    type Answer = Vec<(OrderId, u8, String)>;

    fn sold(&self) -> Vec<u32> {
        super::distinct_venues(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut barcodes = Vec::new();
        for id in self.0 {
            let Some(order) = ledger.order(id)? else { continue };
            for index in (0..=u8::MAX).take(order.tickets.len()) {
                barcodes.extend(ledger.series_barcode(&order, index)?.map(|barcode| (id, index, barcode)));
            }
        }
        Ok(barcodes)
    }
}
