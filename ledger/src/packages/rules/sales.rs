//! The steps of selling a set that all channels share.

use crate::apply::state_updates::FREE_SEAT;
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::counter_pricing::PricedSale;
use crate::catalog::rules::setup::killed_by;
use crate::change::SeatStatus;
use crate::checkout::basket::BasketRefusal;
use crate::command::{PricedSeat, SeatOrArea, Selection};
use crate::customers::contact_records::CustomerRecord;
use crate::holds::inventory::NO_OWNER;
use crate::holds::rules::seat_selection;
use crate::ids::{OrderId, PackageId, PerformanceId, RenewalId};
use crate::orders::order::{Buyer, Order};
use crate::packages::{
    MAX_FIXED_PACKAGE_DATES, Package, PackageDate, PackageRefusal, PackageSale, PricedSet, Renewal,
    RenewalStatus, SubscribedSeats, Subscription,
};
use crate::pricing::SaleKind;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

/// A complete set whose seats are free, or will be after [`take_reserved_seats`](LedgerEntry::take_reserved_seats).
pub(crate) struct CheckedPackage {
    pub(crate) package: Package,
    pub(crate) dates: Vec<(PerformanceId, PricedSale)>,
    pub(crate) renewal: Option<Renewal>,
    pub(super) shares: Vec<Vec<i64>>,
}

impl CheckedPackage {
    pub(crate) fn sale(&self, orders: Vec<(PerformanceId, OrderId)>) -> PackageSale {
        let renewal = self.renewal.as_ref().map(|renewal| renewal.id);
        PackageSale {
            package: self.package.id,
            is_fixed: self.package.is_fixed(),
            renewal,
            orders,
            added_to: None,
        }
    }
}

impl LedgerEntry<'_> {
    /// Selects and prices a set. A series has one selection, for any remaining performance.
    pub(crate) fn check_package_sale(
        &mut self,
        id: PackageId,
        renewal: Option<RenewalId>,
        selections: &[(PerformanceId, Selection)],
        kind: SaleKind,
    ) -> Result<CheckedPackage, ApplyError> {
        let package =
            if renewal.is_some() { self.load_renewing_package(id)? } else { self.load_package(id)? };
        let renewal = renewal.map(|renewal| self.load_open_renewal(id, renewal)).transpose()?;
        if renewal.is_none() {
            package.check_on_sale(self.at.now_ms)?;
        }
        if selections.len() > MAX_FIXED_PACKAGE_DATES {
            return Err(Refusal::Basket(BasketRefusal::HoldCount).into());
        }
        if package.is_fixed() && selections.len() != 1 {
            return Err(PackageRefusal::Incomplete.into());
        }
        let mut needed = package.definition.performances.clone();
        needed.retain(|id| package.is_fixed() || selections.iter().any(|(chosen, _seats)| chosen == id));
        let remaining = PackageDate::remaining(self.package_dates(&needed)?);
        let mut chosen = Vec::new();
        for (performance, selection) in selections {
            let date = package.find_date(&remaining, *performance)?;
            let others = if package.is_fixed() { remaining.as_slice() } else { &[] };
            chosen.push((
                *performance,
                self.select_common_seats(&package, renewal.as_ref(), date, others, selection)?,
            ));
        }
        let PricedSet { dates, shares } =
            package.price_set(&remaining, &chosen, kind, self.at.now_ms, self.steps)?;
        Ok(CheckedPackage { package, dates, renewal, shares })
    }

    /// Links the orders of a set to their package. They inherit the customer of their renewal, or else its copy of details
    /// if it is the buyer's own.
    pub(crate) fn record_package_sale(
        &mut self,
        sale: &PackageSale,
        buyer: &Buyer,
    ) -> Result<(), FatalError> {
        if let Some(id) = sale.renewal {
            for (_performance, order) in &sale.orders {
                self.keep_payer_details(*order, buyer)?;
                self.pass_customer_on(
                    CustomerRecord::Renewal(sale.package, id),
                    CustomerRecord::Order(*order),
                )?;
            }
        }
        let renewal =
            sale.renewal.map(|id| self.tables.offices.one::<Renewal>(sale.package.0, id.0)).transpose()?;
        // A subscriber may renew with a new e-mail address, or pass the link on.
        let is_own = |Renewal { buyer: subscriber, .. }: &Renewal| {
            subscriber.email.is_empty()
                || buyer.is_customer(&subscriber.email)
                || (!buyer.name.is_empty() && buyer.name == subscriber.name)
        };
        let contact = renewal.flatten().filter(is_own).map(|renewal| renewal.contact).unwrap_or_default();
        for (_performance, order) in &sale.orders {
            let mut supplement = self.load_supplement(*order)?;
            supplement.package = Some(sale.clone());
            supplement.contact.merge(&contact);
            self.save_supplement(*order, &supplement)?;
        }
        Ok(())
    }

    /// Ends the subscription that an order belongs to, if any, and returns whether it is to a series. Its renewals follow
    /// when the command ends.
    pub(crate) fn end_subscription(&mut self, order: OrderId) -> Result<bool, FatalError> {
        let Some(sale) = self.load_supplement(order)?.package else { return Ok(false) };
        let Some(first) = sale.first_order() else { return Ok(false) };
        let mut supplement = self.load_supplement(first)?;
        supplement.is_subscription_ended = true;
        self.save_supplement(first, &supplement)?;
        self.package_changes.orders.insert(first);
        Ok(sale.is_fixed)
    }

    /// Updates the index and the renewals of a set after one of its orders has changed.
    pub(super) fn update_subscription(&mut self, changed: OrderId) -> Result<(), FatalError> {
        let Some(sale) = self.load_supplement(changed)?.package else {
            // An exchange's order counts for the set of the order that it replaces.
            let order = tables::read_order(&*self.tables.orders, changed)?;
            let replaced = order.as_ref().and_then(Order::completed_replacement);
            self.package_changes.orders.extend(replaced.map(|old| old.order));
            return Ok(());
        };
        if let Some(first) = sale.added_to {
            return self.update_added_order(&sale, first);
        }
        let Some(first) = sale.first_order() else { return Ok(()) };
        self.package_changes.subscriptions.insert((sale.package, first));
        let is_active = self.latest_active_order(&sale)?.is_some();
        let rows = &mut self.tables.offices;
        if is_active == rows.one::<Subscription>(sale.package.0, first.0)?.is_some() {
            return Ok(());
        }
        if is_active {
            rows.put_record(sale.package.0, first.0, &Subscription)?;
        } else {
            rows.delete_record::<Subscription>(sale.package.0, first.0)?;
        }
        let Some(mut package) = self.find_package(sale.package)? else { return Ok(()) };
        package.subscriptions = package.subscriptions.saturating_add_signed(if is_active { 1 } else { -1 });
        self.save_package(&package)?;
        self.update_next_renewals(changed)?;
        let Some(id) = sale.renewal else { return Ok(()) };
        let Some(mut renewal) = self.tables.offices.one::<Renewal>(sale.package.0, id.0)? else {
            return Ok(());
        };
        if is_active {
            renewal.status = RenewalStatus::Renewed(first);
        } else if renewal.status == RenewalStatus::Renewed(first) {
            // A void after a declined card at the till must not cost the subscriber their seats.
            let is_open = package.accepts_renewals(self.at.now_ms) && !self.is_subscription_ended(&sale)?;
            renewal.status = if is_open { RenewalStatus::Open } else { RenewalStatus::Released };
        }
        self.save_renewal(&renewal)
    }

    /// Returns the set's last order that has a valid ticket, or one whose replacement is valid. A subscription that staff
    /// ended has none.
    pub(super) fn latest_active_order(&self, sale: &PackageSale) -> Result<Option<Order>, FatalError> {
        if self.is_subscription_ended(sale)? {
            return Ok(None);
        }
        sale.latest_active_order(&*self.tables.orders)
    }

    pub(super) fn subscribed_seats(&self, first: OrderId) -> Result<Option<SubscribedSeats>, FatalError> {
        SubscribedSeats::read(&*self.tables.orders, &self.load_supplement(first)?)
    }

    fn is_subscription_ended(&self, sale: &PackageSale) -> Result<bool, FatalError> {
        let Some(first) = sale.first_order() else { return Ok(false) };
        Ok(self.load_supplement(first)?.is_subscription_ended)
    }

    /// Selects seats that are free at `date` and all `others`. The usual selection runs on a copy of the inventory that
    /// has only those seats and the package's categories.
    fn select_common_seats(
        &mut self,
        package: &Package,
        renewal: Option<&Renewal>,
        date: &PackageDate,
        others: &[PackageDate],
        selection: &Selection,
    ) -> Result<Vec<PricedSeat>, ApplyError> {
        let mut common = self.inventory_for_subscriber(date.performance, renewal)?;
        let mut offer = common.offer.clone();
        offer
            .terms
            .prices
            .retain(|price| package.price_index(date, price.category, price.concession).is_some());
        common.set_performance(offer);
        for other in others.iter().filter(|other| other.performance != date.performance) {
            if other.seat_map() != date.seat_map() {
                return Err(PackageRefusal::SeatMapsDiffer.into());
            }
            let other = self.inventory_for_subscriber(other.performance, renewal)?;
            let taken = other.taken_seats().map(|(seat, _status, _owner)| seat);
            let taken: Vec<SeatOrArea> =
                taken.filter(|seat| common.is_free(*seat)).map(SeatOrArea::Seat).collect();
            common.transition_seats(taken, FREE_SEAT, killed_by(NO_OWNER))?;
            if matches!(selection, Selection::Areas(_)) {
                for (area, count) in (0_u16..).zip(other.area_counts()) {
                    let excess = common.area_capacity_left(area).saturating_sub(count.free());
                    let admissions = std::iter::repeat_n(SeatOrArea::Area(area), excess as usize);
                    common.transition_seats(admissions, FREE_SEAT, (SeatStatus::Held, NO_OWNER))?;
                }
            }
        }
        Ok(seat_selection::select_seats(&common, selection, self.limits.max_seats_per_hold())?)
    }

    fn load_open_renewal(&self, package: PackageId, id: RenewalId) -> Result<Renewal, ApplyError> {
        let renewal = self.load_renewal(package, id)?;
        if renewal.status != RenewalStatus::Open {
            return Err(PackageRefusal::RenewalClosed.into());
        }
        let ordered = self.renewal_holds(&renewal)?.into_iter().find_map(|(_id, hold)| hold.order);
        ordered.map_or(Ok(renewal), |order| Err(Refusal::HoldOrdered { order }.into()))
    }
}
