//! Holding, repricing and ordering a set online.

use super::sales::CheckedPackage;
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::counter_pricing::PricedSale;
use crate::catalog::terms::PerformanceStatus;
use crate::checkout::input::HoldOptions;
use crate::command::{HoldRequest, PlacedHold, PricedSeat, Selection};
use crate::holds::hold::{CustomerKey, Hold};
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::ids::{HoldId, PackageId, PerformanceId};
use crate::orders::order::Order;
use crate::packages::{PackageHold, PackageHoldRequest, PackageRefusal, PackageSale, Renewal};
use crate::pricing::promo_codes::PromoRefusal;
use crate::pricing::stock::Replaced;
use crate::pricing::{Basket, PriceList, Pricing, SaleKind};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::waiting_room::rules::rooms::OwnerHolds;
use crate::waitlist::rules::entries::check_no_offers_pending;

impl LedgerEntry<'_> {
    pub(super) fn hold_package(
        &mut self,
        id: PackageId,
        request: &PackageHoldRequest,
    ) -> Result<Vec<(PerformanceId, PlacedHold)>, ApplyError> {
        if let Some((renewal, secret)) = request.renewal
            && self.load_renewal(id, renewal)?.secret != secret
        {
            return Err(PackageRefusal::UnknownRenewal.into());
        }
        let renewal = request.renewal.map(|(renewal, _secret)| renewal);
        let checked = self.check_package_sale(id, renewal, &request.dates, SaleKind::Online)?;
        check_own_seats(&checked)?;
        let mut validated = Vec::new();
        for (performance, sale) in &checked.dates {
            validated.push(self.validate_package_hold(request, *performance, sale)?);
        }
        // All checks passed; no rejection past this point.
        self.take_reserved_seats(&checked)?;
        let expires_at_ms =
            validated.iter().map(|(granted, _owner)| granted.expires_at_ms).max().unwrap_or(0);
        let mut holds = Vec::new();
        for ((performance, _sale), (granted, owner_holds)) in checked.dates.iter().zip(validated) {
            let (hold_id, hold) = self.make_hold(
                &hold_request(request, *performance),
                ValidatedHold { expires_at_ms, ..granted },
            )?;
            self.record_pass_hold(owner_holds, hold_id)?;
            holds.push((hold_id, hold));
        }
        self.mark_basket(&mut holds)?;
        self.record_held_set(&checked, &holds)?;
        let CheckedPackage { package, renewal: stored, .. } = checked;
        if let Some(stored) = stored {
            self.save_renewal(&Renewal { holds: holds.iter().map(|(id, _hold)| *id).collect(), ..stored })?;
        }
        Ok(holds
            .into_iter()
            .map(|(id, hold)| (hold.performance, hold.into_placed(id, package.currency)))
            .collect())
    }

    /// Marks the holds of a set, which are in the order of its dates.
    pub(crate) fn record_held_set(
        &mut self,
        checked: &CheckedPackage,
        holds: &[(HoldId, Hold)],
    ) -> Result<(), FatalError> {
        let set: Vec<(PerformanceId, HoldId)> =
            holds.iter().map(|(id, hold)| (hold.performance, *id)).collect();
        for ((performance, hold), shares) in set.iter().zip(&checked.shares) {
            let row = PackageHold {
                package: checked.package.id,
                is_fixed: checked.package.is_fixed(),
                renewal: checked.renewal.as_ref().map(|renewal| renewal.id),
                holds: set.clone(),
                shares: shares.clone(),
                added_to: None,
            };
            self.tables.offices.put_record(performance.0, hold.0, &row)?;
        }
        Ok(())
    }

    /// Prices a package's hold with other extras or a new tax. `seats` have their configured prices.
    pub(crate) fn reprice_package_hold(
        &mut self,
        id: HoldId,
        hold: &Hold,
        options: &HoldOptions,
        seats: &mut [PricedSeat],
    ) -> Result<Box<Pricing>, ApplyError> {
        if !options.promo_code.trim().is_empty() {
            return Err(PromoRefusal::NotCovered.into());
        }
        let ticket = |seat: &PricedSeat| (seat.place, seat.concession);
        if !seats.iter().map(ticket).eq(hold.places.iter().map(ticket)) {
            return Err(Refusal::Invalid(
                "to change the tickets of a package, choose the package again".to_owned(),
            )
            .into());
        }
        let set = self.load_package_hold(id, hold)?.ok_or(Refusal::UnknownHold)?;
        let before = hold.pricing.as_deref().ok_or(Refusal::UnknownHold)?;
        let basket = Basket {
            at_ms: before.priced_at_ms,
            kind: hold.sale_kind(),
            add_ons: &options.add_ons,
            donation: options.donation,
            ..Basket::default()
        };
        let available = self.available_quantities(hold.performance, Replaced::Hold(Some(id)))?;
        let steps = self.steps;
        let list = self.inventory(hold.performance)?.offer.terms.price_list();
        let open_tiers = available.rules_with_room(list.rules, 1);
        let list = PriceList { rules: open_tiers.as_ref().unwrap_or(list.rules), ..list };
        steps.lower_to_tier(&list, seats, basket.at_ms);
        let pricing = list.price_shares(&before.lines[0].name, seats, &set.shares, &basket)?;
        available.check_add_ons(&pricing.lines)?;
        Ok(Box::new(pricing))
    }

    /// Returns the sets among a basket's holds. A set may lack only performances that the seller has canceled or withdrawn.
    pub(crate) fn check_complete_sets(
        &mut self,
        holds: &[(HoldId, Hold)],
    ) -> Result<Vec<PackageHold>, ApplyError> {
        let mut sets: Vec<PackageHold> = Vec::new();
        for (id, hold) in holds.iter().filter(|(_id, hold)| hold.is_package()) {
            if sets.iter().any(|set| set.holds.contains(&(hold.performance, *id))) {
                continue;
            }
            let set = self.load_package_hold(*id, hold)?.ok_or(PackageRefusal::Incomplete)?;
            for (performance, member) in &set.holds {
                let inventory = self.memory.inventory(&self.tables, *performance, self.at.index)?;
                let is_scheduled =
                    inventory.is_some_and(|known| known.offer.status == PerformanceStatus::Scheduled);
                if is_scheduled && holds.iter().all(|(id, _hold)| id != member) {
                    return Err(PackageRefusal::Incomplete.into());
                }
            }
            sets.push(set);
        }
        Ok(sets)
    }

    /// Links a basket's new orders to the packages of their sets.
    pub(crate) fn record_ordered_sets(
        &mut self,
        sets: Vec<PackageHold>,
        basket: &[Order],
    ) -> Result<(), FatalError> {
        for PackageHold { package, is_fixed, renewal, holds, added_to, .. } in sets {
            let orders = holds
                .iter()
                .filter_map(|(_performance, hold)| basket.iter().find(|order| order.hold == *hold));
            let orders = orders.map(|order| (order.performance, order.id)).collect();
            self.record_package_sale(
                &PackageSale { package, is_fixed, renewal, orders, added_to },
                &basket[0].buyer,
            )?;
        }
        Ok(())
    }

    /// Deletes the row of a hold that ends. Seats that it leaves free return to its renewal, if that is still open.
    pub(crate) fn end_package_hold(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        let Some(set) = self.load_package_hold(id, hold)? else { return Ok(()) };
        self.package_changes.subscriptions.extend(set.added_to.map(|first| (set.package, first)));
        self.package_changes.renewals.extend(set.renewal.map(|renewal| (set.package, renewal)));
        self.tables.offices.delete_record::<PackageHold>(hold.performance.0, id.0)
    }

    pub(crate) fn is_renewal_hold(&self, id: HoldId, hold: &Hold) -> Result<bool, FatalError> {
        Ok(hold.is_package() && self.load_package_hold(id, hold)?.is_some_and(|set| set.renewal.is_some()))
    }

    fn load_package_hold(&self, id: HoldId, hold: &Hold) -> Result<Option<PackageHold>, FatalError> {
        self.tables.offices.one(hold.performance.0, id.0)
    }

    fn validate_package_hold(
        &mut self,
        request: &PackageHoldRequest,
        performance: PerformanceId,
        sale: &PricedSale,
    ) -> Result<(ValidatedHold, Option<OwnerHolds>), ApplyError> {
        let now_ms = self.at.now_ms;
        self.memory.check_sales_open(performance.partition())?;
        self.upgrade_counts(performance)?;
        let inventory = &*self.inventory(performance)?;
        let terms = &inventory.offer.terms;
        let is_presale = now_ms < terms.on_sale_from_ms;
        let mut granted = ValidatedHold {
            places: sale.places.clone(),
            customers: Vec::new(),
            ticket_limit: terms.ticket_limit,
            currency: terms.currency,
            expires_at_ms: now_ms.saturating_add(terms.hold_ms),
            pricing: sale.pricing.clone(),
        };
        // A subscriber competes with nobody for their own seats.
        if request.renewal.is_some() {
            return Ok((granted, None));
        }
        check_no_offers_pending(inventory, now_ms)?;
        self.check_open_holds(request.holder)?;
        if granted.ticket_limit > 0 {
            let customer = CustomerKey::from_holder(request.holder);
            self.check_ticket_limit(performance, granted.ticket_limit, customer, granted.places.len())?;
            granted.customers.push(customer);
        }
        // A waiting room admits nobody before single tickets go on sale.
        let pass = request.passes.iter().find(|(id, _pass)| *id == performance).map(|(_id, pass)| pass);
        let owner_holds = if is_presale { None } else { self.check_pass(performance, pass, &mut granted)? };
        Ok((granted, owner_holds))
    }
}

/// Returns the request for one hold of a set, whose seats are already selected.
fn hold_request(request: &PackageHoldRequest, performance: PerformanceId) -> HoldRequest {
    HoldRequest {
        performance,
        holder: request.holder,
        selection: Selection::Seats(Vec::new()),
        secret: request.secret,
        options: None,
    }
}

fn check_own_seats(sale: &CheckedPackage) -> Result<(), PackageRefusal> {
    let (Some(renewal), Some((_performance, date))) = (&sale.renewal, sale.dates.first()) else {
        return Ok(());
    };
    let mut own = renewal.seats.clone();
    for seat in &date.places {
        let index = own.iter().position(|(place, _ticket_type)| *place == seat.place);
        own.swap_remove(index.ok_or(PackageRefusal::OtherSeats)?);
    }
    Ok(())
}
