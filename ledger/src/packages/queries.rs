//! Reading packages, renewals and series barcodes. Every query fails on a storage error or a corrupt record.

use std::collections::BTreeSet;
use std::collections::btree_map::{BTreeMap, Entry};

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use super::pricing::check_one_seat_map;
use super::{Package, PackageDate, PackageDefinition, PackageHold, PackageKind, Renewal, SubscriptionTicket};
use crate::catalog::terms::Terms;
use crate::command::PricedSeat;
use crate::holds::hold::Hold;
use crate::ids::{HoldId, OrderId, PackageId, PerformanceId, RenewalId};
use crate::legacy::Steps;
use crate::levels;
use crate::orders::order::Order;
use crate::pricing::{Basket, SaleKind};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};

/// A package as a new subscriber can buy it at one time.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub struct PackageOffer {
    /// The stored package.
    pub package: Package,
    /// The remaining performances, earliest first.
    pub dates: Vec<PerformanceId>,
    /// The prices at which a complete set is still possible.
    pub prices: Vec<OfferPrice>,
}

/// The online price of one seat, in minor units with tax and ticket fees. For a choice, it is that of the cheapest events.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct OfferPrice {
    /// Key of the price category.
    pub category: String,
    /// Key of the concession.
    pub ticket_type: String,
    /// The price in the package.
    pub amount: i64,
    /// The current price of the same tickets without the package.
    pub singles: i64,
}

impl Package {
    /// Returns the [prices](PackageOffer::prices) that the package would have if these were its scheduled performances.
    /// Each comes with its terms and the keys of its price categories.
    #[must_use]
    pub fn prices_with(
        &self,
        level: Level,
        performances: Vec<(PerformanceId, Terms, Vec<String>)>,
        now_ms: u64,
    ) -> Vec<OfferPrice> {
        let dates = performances
            .into_iter()
            .map(|(id, terms, categories)| PackageDate::scheduled(id, terms, categories, now_ms));
        offer_prices(self, &PackageDate::remaining(dates.collect()), now_ms, level)
    }
}

impl Reader<'_> {
    /// Returns a package.
    pub fn package(&self, id: PackageId) -> Result<Option<Package>, FatalError> {
        self.read_office_record(group_scope(id.partition()), id.0)
    }

    /// Returns all packages of a venue.
    pub fn packages(&self, venue: u32) -> Result<Vec<Package>, FatalError> {
        let rows = self.with_office_table(|rows| rows.all::<Package>(group_scope(venue)))?;
        Ok(rows.into_iter().map(|(_id, package)| package).collect())
    }

    /// Returns a package's offer by the rules of feature level 20.
    pub fn package_offer(&self, package: Package, now_ms: u64) -> Result<PackageOffer, FatalError> {
        self.package_offer_at_level(levels::PACKAGES, package, now_ms)
    }

    /// Returns the remaining performances of a package, and its current prices at this feature level.
    pub fn package_offer_at_level(
        &self,
        level: Level,
        package: Package,
        now_ms: u64,
    ) -> Result<PackageOffer, FatalError> {
        let dates = self.remaining_dates(&package, now_ms)?;
        let prices = offer_prices(&package, &dates, now_ms, level);
        Ok(PackageOffer { package, dates: dates.iter().map(|date| date.performance).collect(), prices })
    }

    /// Returns the offer that a package would have with other dates or prices, or `None` if they are invalid.
    pub fn changed_package_offer(
        &self,
        level: Level,
        package: Package,
        definition: PackageDefinition,
        now_ms: u64,
    ) -> Result<Option<PackageOffer>, FatalError> {
        let dates = self.package_dates(&definition.performances, 0, now_ms)?;
        let Ok(shares) = definition.derive_shares(&dates) else { return Ok(None) };
        let currency = dates[0].terms.currency;
        self.package_offer_at_level(level, Package { definition, shares, currency, ..package }, now_ms)
            .map(Some)
    }

    /// Returns how much less the tickets of `holds` would cost online in a package, in minor units. Holds for other
    /// performances are ignored. Returns `None` unless the package covers several and is cheaper.
    pub fn package_saving(
        &self,
        level: Level,
        package: &Package,
        holds: &[&Hold],
        now_ms: u64,
    ) -> Result<Option<i64>, FatalError> {
        let remaining = self.remaining_dates(package, now_ms)?;
        let mut chosen = Vec::new();
        let mut price_lists = BTreeSet::new();
        for date in &remaining {
            let held = holds.iter().filter(|hold| hold.performance == date.performance);
            let seats: Vec<PricedSeat> = held.flat_map(|hold| hold.places.iter().copied()).collect();
            if !seats.is_empty() {
                let mut prices: Vec<_> = seats
                    .iter()
                    .map(|seat| package.price_index(date, seat.category, seat.concession))
                    .collect();
                prices.sort_unstable();
                price_lists.insert(prices);
                chosen.push((date.performance, seats));
            }
        }
        // A series has the same seats on every date.
        if chosen.len() < 2 || (package.is_fixed() && price_lists.len() > 1) {
            return Ok(None);
        }
        let singles: i64 = chosen.iter().flat_map(|(_date, seats)| seats).map(|seat| seat.price).sum();
        let chosen = if package.is_fixed() { &chosen[..1] } else { &chosen[..] };
        let Ok(set) = package.price_set(&remaining, chosen, SaleKind::Online, now_ms, Steps::at(level))
        else {
            return Ok(None);
        };
        let price: i64 = set.dates.iter().flat_map(|(_date, sale)| &sale.places).map(|seat| seat.price).sum();
        Ok((price < singles).then_some(singles - price))
    }

    /// Returns the set that an open hold belongs to.
    pub fn package_hold(
        &self,
        performance: PerformanceId,
        id: HoldId,
    ) -> Result<Option<PackageHold>, FatalError> {
        self.read_office_record(performance.0, id.0)
    }

    /// Returns whether a renewal was ordered, and its payment is outstanding.
    pub fn renewal_awaits_payment(&self, renewal: &Renewal) -> Result<bool, FatalError> {
        let Some(id) = renewal.holds.last() else { return Ok(false) };
        Ok(self.hold(*id)?.is_some_and(|hold| hold.order.is_some()))
    }

    /// Returns a renewal.
    pub fn renewal(&self, package: PackageId, id: RenewalId) -> Result<Option<Renewal>, FatalError> {
        self.read_office_record(package.0, id.0)?.map(|row| self.with_customers_details(row)).transpose()
    }

    /// Returns up to `limit` renewals in ascending order of id, starting after the cursor `after`.
    pub fn renewals(
        &self,
        package: PackageId,
        after: Option<RenewalId>,
        limit: usize,
    ) -> Result<Vec<Renewal>, FatalError> {
        let first = after.map_or(0, |id| id.0.saturating_add(1));
        let rows = self.with_office_table(|rows| rows.some::<Renewal>(package.0, first, limit))?;
        rows.into_iter().map(|(_id, renewal)| self.with_customers_details(renewal)).collect()
    }

    /// Returns the renewals that later series have for the subscription of an order, each with its series.
    pub fn next_renewals(&self, order: OrderId) -> Result<Vec<(Package, Renewal)>, FatalError> {
        let mut renewals = Vec::new();
        let Some(first) = self.order_supplement(order)?.package.and_then(|sale| sale.first_order()) else {
            return Ok(renewals);
        };
        for package in self.packages(order.partition())? {
            renewals.extend(self.renewal(package.id, RenewalId(first.0))?.map(|renewal| (package, renewal)));
        }
        Ok(renewals)
    }

    /// See [`PackageSale::barcode`](super::PackageSale::barcode).
    pub fn subscription_barcode(&self, order: &Order, index: u8) -> Result<Option<String>, FatalError> {
        if !order.is_package() {
            return Ok(None);
        }
        Ok(self.order_supplement(order.id)?.package.and_then(|sale| sale.barcode(order, index)))
    }

    /// Returns the series barcode of each of an order's tickets, including those that no longer admit.
    pub fn subscription_tickets(&self, order: &Order) -> Result<Vec<SubscriptionTicket>, FatalError> {
        if !order.is_package() || !order.was_booked() {
            return Ok(Vec::new());
        }
        let Some(sale) = self.order_supplement(order.id)?.package else { return Ok(Vec::new()) };
        Ok((0..=u8::MAX).map_while(|index| sale.subscription_ticket(order, index)).collect())
    }

    /// Verifies a series barcode, and returns its ticket for a performance.
    pub fn ticket_by_subscription_barcode(
        &self,
        performance: PerformanceId,
        barcode: &str,
    ) -> Result<Option<SubscriptionTicket>, FatalError> {
        let Some(first) = SubscriptionTicket::first_ticket(barcode) else { return Ok(None) };
        let orders =
            self.order_supplement(first.order())?.package.map(|sale| sale.orders).unwrap_or_default();
        let Some((_date, id)) = orders.into_iter().find(|(date, _order)| *date == performance) else {
            return Ok(None);
        };
        let Some(order) = self.order(id)? else { return Ok(None) };
        // Hashes are compared in constant time.
        let scanned = blake3::hash(barcode.as_bytes());
        Ok(self
            .subscription_tickets(&order)?
            .into_iter()
            .find(|ticket| blake3::hash(ticket.barcode.as_bytes()) == scanned))
    }

    fn remaining_dates(&self, package: &Package, now_ms: u64) -> Result<Vec<PackageDate>, FatalError> {
        Ok(PackageDate::remaining(self.package_dates(&package.definition.performances, now_ms, now_ms)?))
    }

    /// Returns those of the performances that start after `after_ms`.
    fn package_dates(
        &self,
        ids: &[PerformanceId],
        after_ms: u64,
        now_ms: u64,
    ) -> Result<Vec<PackageDate>, FatalError> {
        let mut categories: BTreeMap<_, Vec<String>> = BTreeMap::new();
        let mut dates = Vec::new();
        for id in ids {
            let Some(record) =
                self.performance_record(*id)?.filter(|record| after_ms < record.terms.starts_at_ms)
            else {
                continue;
            };
            let map = (record.terms.hall, record.terms.layout_version);
            if let Entry::Vacant(entry) = categories.entry(map) {
                entry.insert(self.layout(map.0, map.1)?.map(|layout| layout.categories).unwrap_or_default());
            }
            let date = PackageDate::new(*id, &record, categories[&map].clone(), now_ms);
            dates.push(date.with_stock(self.stock(*id)?));
        }
        Ok(dates)
    }
}

fn offer_prices(package: &Package, dates: &[PackageDate], now_ms: u64, level: Level) -> Vec<OfferPrice> {
    if package.is_fixed() && check_one_seat_map(dates.iter()).is_err() {
        return Vec::new();
    }
    (0..package.shares.len())
        .filter_map(|index| offer_price(package, dates, index, now_ms, Steps::at(level)))
        .collect()
}

fn offer_price(
    package: &Package,
    dates: &[PackageDate],
    index: usize,
    now_ms: u64,
    steps: Steps,
) -> Option<OfferPrice> {
    let price = &package.definition.prices[index];
    let mut sold: Vec<(&PackageDate, PricedSeat)> =
        dates.iter().filter_map(|date| Some((date, date.single_ticket(price)?))).collect();
    let mut needed = dates.len().max(1);
    if let PackageKind::Choice { min_events } = package.definition.kind {
        let mut events = BTreeSet::new();
        sold.sort_by_key(|(_date, single)| single.price);
        sold.retain(|(date, _single)| events.insert(date.terms.event));
        needed = min_events.into();
    }
    let sold = sold.get(..needed)?;
    let seats: Vec<_> = sold.iter().map(|(date, single)| (*date, vec![(single.place, index)])).collect();
    let set = package.price_dates(&seats, &Basket::default(), steps).ok()?;
    let singles = sold
        .iter()
        .map(|(date, single)| date.terms.price_list().ticket_price(single.price, now_ms, SaleKind::Online));
    Some(OfferPrice {
        category: price.category.clone(),
        ticket_type: price.ticket_type.clone(),
        amount: set.dates.iter().map(|(_performance, sale)| sale.places[0].price).sum(),
        singles: singles.sum(),
    })
}
