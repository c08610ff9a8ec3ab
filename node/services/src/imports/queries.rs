//! Queries for imports of orders that another system sold.

use std::collections::BTreeMap;

use marquee_cluster::queries::{ReadQuery, distinct_venues};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::ids::ImportId;
use marquee_ledger::imports::{EarlierOrder, ImportKey, ImportRecord, ImportedOrder, RowVerdict};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::Subscriber;
use marquee_ledger::{CustomerId, OrderId, OrganizationId, PackageId, PerformanceId};
use serde::{Deserialize, Serialize};

/// The number of orders that a [`TouchedOrdersQuery`] returns as examples.
const TOUCHED_EXAMPLES: usize = 10;
/// The number of tickets after which the result of an [`EarlierOrdersQuery`] ends.
const PAGE_TICKETS: usize = 2_000;

/// Previews the import of orders at one venue.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ImportPreviewQuery(Vec<ImportedOrder>);

/// The result of an [`ImportPreviewQuery`].
#[derive(Debug, Serialize, Deserialize)]
pub struct ImportPreview {
    /// The verdict for each row of each order.
    pub verdicts: Vec<Vec<RowVerdict>>,
    /// The free capacity of each performance's areas before the import.
    pub areas: BTreeMap<PerformanceId, Vec<u32>>,
}

/// Lists a seller's imports at a venue, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ImportsQuery {
    venue: u32,
    seller: OrganizationId,
    before: Option<ImportId>,
    limit: usize,
}

/// Finds some of the orders that prevent the undo of an import.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TouchedOrdersQuery(ImportKey);

/// Reads a page of the orders that were imported for some performances of one venue.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EarlierOrdersQuery {
    performances: Vec<PerformanceId>,
    after: Option<(PerformanceId, u128)>,
}

/// Finds for each buyer the customer whom an import would give their details.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct KnownDetailsQuery {
    venue: u32,
    seller: OrganizationId,
    buyers: Vec<Buyer>,
}

/// Returns for each subscriber whether they are already imported.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ImportedSubscribersQuery(PackageId, Vec<Subscriber>);

impl KnownDetailsQuery {
    /// Selects a seller's customers at a venue.
    #[must_use]
    pub const fn new(venue: u32, seller: OrganizationId, buyers: Vec<Buyer>) -> Self {
        Self { venue, seller, buyers }
    }
}

impl ImportedSubscribersQuery {
    /// Compares subscribers with the renewals of a series.
    #[must_use]
    pub const fn new(package: PackageId, subscribers: Vec<Subscriber>) -> Self {
        Self(package, subscribers)
    }
}

impl EarlierOrdersQuery {
    /// The performances must be sorted. `after` is the [cursor](EarlierOrder::cursor) of the previous page's last
    /// order.
    #[must_use]
    pub const fn new(performances: Vec<PerformanceId>, after: Option<(PerformanceId, u128)>) -> Self {
        Self { performances, after }
    }
}

impl ImportPreviewQuery {
    /// The orders must be grouped by performance.
    #[must_use]
    pub const fn new(orders: Vec<ImportedOrder>) -> Self {
        Self(orders)
    }
}

impl ImportsQuery {
    /// Selects up to `limit` imports below the cursor `before`.
    #[must_use]
    pub const fn new(venue: u32, seller: OrganizationId, before: Option<ImportId>, limit: usize) -> Self {
        Self { venue, seller, before, limit }
    }
}

impl TouchedOrdersQuery {
    /// Selects one venue's part of an import.
    #[must_use]
    pub const fn new(import: ImportKey) -> Self {
        Self(import)
    }
}

remote_query!(ImportPreview(ImportPreviewQuery));

impl ReadQuery for ImportPreviewQuery {
    type Answer = ImportPreview;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|order| order.performance.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<ImportPreview, Failure> {
        let ledger = state.ledger()?;
        let mut areas = BTreeMap::new();
        for orders in self.0.chunk_by(|a, b| a.performance == b.performance) {
            let id = orders[0].performance;
            areas.extend(ledger.availability(id)?.map(|availability| (id, availability.areas)));
        }
        Ok(ImportPreview { verdicts: ledger.preview_import(&self.0)?, areas })
    }
}

remote_query!(EarlierOrders(EarlierOrdersQuery));

impl ReadQuery for EarlierOrdersQuery {
    type Answer = Vec<EarlierOrder>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.performances.iter().map(|id| id.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.earlier_orders(&self.performances, self.after, PAGE_TICKETS)?)
    }
}

remote_query!(Imports(ImportsQuery));

impl ReadQuery for ImportsQuery {
    type Answer = Vec<ImportRecord>;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.imports(self.venue, self.seller, self.before, self.limit)?)
    }
}

remote_query!(TouchedOrders(TouchedOrdersQuery));

impl ReadQuery for TouchedOrdersQuery {
    type Answer = Vec<OrderId>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.touched_orders(self.0, TOUCHED_EXAMPLES)?)
    }
}

remote_query!(KnownDetails(KnownDetailsQuery));

impl ReadQuery for KnownDetailsQuery {
    type Answer = Vec<Option<(CustomerId, ContactDetails)>>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut known = Vec::new();
        for buyer in &self.buyers {
            let customer = ledger.customer_for_details(self.venue, self.seller, buyer)?;
            known.push(customer.map(|customer| (customer.id, customer.contact)));
        }
        Ok(known)
    }
}

remote_query!(ImportedSubscribers(ImportedSubscribersQuery));

impl ReadQuery for ImportedSubscribersQuery {
    type Answer = Vec<bool>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let imported = self.1.iter().map(|subscriber| ledger.is_subscriber_imported(self.0, subscriber));
        Ok(imported.collect::<Result<Vec<bool>, _>>()?)
    }
}
