//! Pricing the sales and reservations of a venue's own office and of its branches.

use super::invalid_refusal;
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::allotment::Consignment;
use crate::box_office::counter_pricing::{PricedSale, price_by_terms, seats_to_reprice};
use crate::checkout::input::HoldOptions;
use crate::command::PricedSeat;
use crate::holds::hold::Hold;
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::pricing::rules::hold_prices::PriceRequest;
use crate::pricing::{CodeAllowance, QuantityLimits, SaleKind};

impl LedgerEntry<'_> {
    /// Prices seats that have their configured prices at a venue's own office.
    pub(super) fn price_at_venue(
        &mut self,
        performance: PerformanceId,
        mut places: Vec<PricedSeat>,
        kind: SaleKind,
        options: Option<&HoldOptions>,
        reservation: Option<(HoldId, &Hold)>,
    ) -> Result<PricedSale, ApplyError> {
        if self.level < levels::ORDER_LINES {
            return Ok(without_lines(places, kind));
        }
        let previous = reservation.and_then(|(_id, hold)| hold.pricing.as_deref());
        let request = PriceRequest { performance, kind, options, previous };
        let pricing = self.price_seats_of(None, reservation.map(|(id, _hold)| id), request, &mut places)?;
        Ok(PricedSale { places, pricing })
    }

    /// Prices the sale of a reservation.
    pub(super) fn price_reserved(
        &mut self,
        id: HoldId,
        hold: &Hold,
        kind: SaleKind,
        options: Option<&HoldOptions>,
    ) -> Result<PricedSale, ApplyError> {
        match seats_to_reprice(hold, &self.inventory(hold.performance)?.offer.terms, kind, options)? {
            Some(_places) if hold.is_package() && kind == SaleKind::Comp => {
                Err(invalid_refusal("release a reserved season ticket before giving it away"))
            }
            Some(mut places) if hold.is_package() => {
                let options = options.cloned().unwrap_or_default();
                let pricing = Some(self.reprice_package_hold(id, hold, &options, &mut places)?);
                Ok(PricedSale { places, pricing })
            }
            Some(places) => self.price_at_venue(hold.performance, places, kind, options, Some((id, hold))),
            None => Ok(PricedSale { places: hold.places.clone(), pricing: hold.pricing.clone() }),
        }
    }

    /// Prices allotted seats by the terms that the branch last received.
    pub(super) fn price_at_branch(
        &self,
        consignment: &Consignment,
        places: Vec<PricedSeat>,
        kind: SaleKind,
        options: Option<&HoldOptions>,
    ) -> Result<PricedSale, ApplyError> {
        if self.level < levels::ORDER_LINES {
            return Ok(without_lines(places, kind));
        }
        let code = self.branch_code(consignment, options.map_or("", |options| &options.promo_code))?;
        let code = code.as_ref().map(|discount| (discount, CodeAllowance::UNLIMITED));
        let sale = price_by_terms(
            self.level,
            &consignment.terms,
            places,
            (kind, self.at.now_ms),
            options,
            code,
            &QuantityLimits::default(),
        )?;
        // The venue would reject the report, and with it every later sale of the allotment.
        if sale.pricing.as_ref().is_some_and(|pricing| !pricing.is_valid_for(&sale.places)) {
            return Err(invalid_refusal("an amount is too high for a branch"));
        }
        Ok(sale)
    }
}

fn without_lines(mut places: Vec<PricedSeat>, kind: SaleKind) -> PricedSale {
    if kind == SaleKind::Comp {
        places.iter_mut().for_each(|place| place.price = 0);
    }
    PricedSale { places, pricing: None }
}
