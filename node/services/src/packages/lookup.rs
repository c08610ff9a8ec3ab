//! Reads packages, subscriptions and renewals from the local ledger. The caller checks permissions.

use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::replica::Failure;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{MovableSubscription, Package, PackageDefinition, PackageOffer, Renewal};
use marquee_ledger::{Hold, HoldId, OfficeId, Order, OrderId, PackageId};

use crate::box_office::office_level;
use crate::packages::queries::SubscriptionBarcodesQuery;
use crate::sales::SalesService;

impl SalesService {
    /// Returns a package as it is stored, without its prices and remaining dates.
    pub fn stored_package(&self, id: PackageId) -> Result<Option<Package>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.package(id)?)
    }

    /// Returns the offer that a package would have with another definition.
    pub fn changed_package_offer(
        &self,
        package: Package,
        definition: PackageDefinition,
        now_ms: u64,
    ) -> Result<Option<PackageOffer>, Failure> {
        let level = office_level(&self.0.replica, OfficeId::for_venue(package.id.partition()));
        Ok(self.0.replica.snapshot()?.ledger()?.changed_package_offer(level, package, definition, now_ms)?)
    }

    /// Returns the amount that a package would save compared with these holds, in minor units.
    pub fn package_saving(&self, package: &Package, holds: &[&Hold]) -> Result<Option<i64>, Failure> {
        let replica = &self.0.replica;
        let level = office_level(replica, OfficeId::for_venue(package.id.partition()));
        Ok(replica.snapshot()?.ledger()?.package_saving(level, package, holds, replica.clock_ms())?)
    }

    /// Returns the package whose set includes a hold.
    pub fn package_of_hold(&self, id: HoldId, hold: &Hold) -> Result<Option<PackageId>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.package_hold(hold.performance, id)?.map(|set| set.package))
    }

    /// Returns the subscriber whose renewal a hold belongs to.
    pub fn renewing_subscriber(&self, id: HoldId, hold: &Hold) -> Result<Option<Buyer>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let Some(set) = ledger.package_hold(hold.performance, id)? else { return Ok(None) };
        let Some(renewal) = set.renewal else { return Ok(None) };
        Ok(ledger.renewal(set.package, renewal)?.map(|renewal| renewal.buyer))
    }

    /// Returns the renewals that follow from an order's subscription, each with its series.
    pub fn next_renewals(&self, order: OrderId) -> Result<Vec<(Package, Renewal)>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.next_renewals(order)?)
    }

    /// Returns the separate orders that the subscription of `order` has for added dates.
    pub fn added_date_orders(&self, order: &Order) -> Result<Vec<Order>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.added_date_orders(order)?)
    }

    /// Returns the seats and remaining dates of an order's subscription, if it can move to other seats at `now_ms`.
    pub fn movable_subscription(
        &self,
        order: OrderId,
        now_ms: u64,
    ) -> Result<Option<MovableSubscription>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.movable_subscription(order, now_ms)?)
    }

    /// Returns the series barcode that admits the ticket at `index`.
    pub fn subscription_barcode(&self, order: &Order, index: u8) -> Result<Option<String>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.subscription_barcode(order, index)?)
    }

    /// Returns the order, ticket index and series barcode of each selected ticket that has one.
    pub fn subscription_barcodes(
        &self,
        query: SubscriptionBarcodesQuery,
    ) -> Result<Vec<(OrderId, u8, String)>, Failure> {
        query.read(&self.0.replica, &self.0.replica.snapshot()?)
    }
}
