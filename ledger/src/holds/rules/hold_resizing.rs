//! Changing the number of a hold's standing tickets, as part of a repricing.
//!
//! Added tickets need no waiting room pass, because the hold has already been admitted.

use super::seat_selection;
use crate::apply::state_updates::{FREE_SEAT, held_by, without_prices};
use crate::apply::{ApplyError, LedgerEntry};
use crate::catalog::terms::Terms;
use crate::command::{PricedSeat, SeatOrArea};
use crate::holds::hold::Hold;
use crate::ids::HoldId;
use crate::levels;
use crate::pricing::SaleKind;
use crate::pricing::rules::hold_prices::PriceRequest;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::waitlist::OpenOffer;
use crate::waitlist::rules::entries::check_no_offers_pending;

impl Hold {
    /// Returns whether a tier has ended since the hold was priced. The hold then keeps its prices, but cannot grow.
    #[must_use]
    pub fn has_outlasted_tier(&self, terms: &Terms, now_ms: u64) -> bool {
        let priced_at_ms = self.pricing.as_ref().map_or(now_ms, |pricing| pricing.priced_at_ms);
        let mut ends = terms.rules().tiers.iter().map(|tier| tier.ends.at_ms(terms.starts_at_ms));
        ends.any(|end_ms| priced_at_ms < end_ms && end_ms <= now_ms)
    }
}

impl LedgerEntry<'_> {
    /// Returns the tickets that the hold would have. Their types and prices are still to be set.
    pub(crate) fn check_resize(
        &mut self,
        id: HoldId,
        hold: &Hold,
        areas: &[u16],
    ) -> Result<Vec<PricedSeat>, ApplyError> {
        if areas.is_empty() || !areas.is_sorted() {
            return Err(Refusal::EmptySelection.into());
        }
        let max = self.limits.max_seats_per_hold();
        if areas.len() > hold.places.len().max(max as usize) {
            return Err(Refusal::TooManyPlaces { max }.into());
        }
        let ticket_in = |area: &u16| {
            let held = hold.places.iter().find(|held| held.place == SeatOrArea::Area(*area));
            held.copied().ok_or(Refusal::UnknownArea(*area))
        };
        let places = areas.iter().map(ticket_in).collect::<Result<Vec<_>, _>>()?;
        let added = surplus(&places, &hold.places);
        if added.is_empty() {
            return Ok(places);
        }
        self.check_may_add(id, hold)?;
        let now_ms = self.at.now_ms;
        let inventory = self.inventory(hold.performance)?;
        for same_area in added.chunk_by(|one, other| one.place == other.place) {
            if let SeatOrArea::Area(area) = same_area[0].place
                && !inventory.are_free(same_area)
            {
                return Err(Refusal::AreaFull { area, free: inventory.area_capacity_left(area) }.into());
            }
        }
        // A hold has one pricing time, so further tickets would get a tier that has ended.
        if places.len() > hold.places.len() && hold.has_outlasted_tier(&inventory.offer.terms, now_ms) {
            return Err(Refusal::TooManyPlaces { max: hold.places.len() as u32 }.into());
        }
        let limit = inventory.offer.terms.ticket_limit;
        // A hold that is older than the limit counts for nobody.
        if limit > 0 && places.len() > usize::from(limit) {
            return Err(Refusal::TicketLimit { limit }.into());
        }
        for customer in &hold.customers {
            self.check_ticket_limit(
                hold.performance,
                limit,
                *customer,
                places.len().saturating_sub(hold.places.len()),
            )?;
        }
        Ok(places)
    }

    /// Updates the inventory and the customers' counts. The caller must store `places` in the hold.
    pub(crate) fn apply_resize(
        &mut self,
        id: HoldId,
        hold: &Hold,
        places: &[PricedSeat],
    ) -> Result<(), FatalError> {
        let inventory = self.inventory_mut(hold.performance)?;
        inventory.transition_seats(without_prices(&hold.places), held_by(id), FREE_SEAT)?;
        inventory.transition_seats(without_prices(places), FREE_SEAT, held_by(id))?;
        self.subtract_live_tickets(hold.performance, &hold.customers, hold.places.len())?;
        self.add_live_tickets(hold.performance, &hold.customers, places.len())
    }

    /// Returns whether a hold has other standing tickets than an order that was placed for it.
    pub(crate) fn was_resized(&self, hold: &Hold, ordered: &[PricedSeat]) -> bool {
        self.level >= levels::HOLD_RESIZING
            && hold.order.is_none()
            && hold.places.iter().chain(ordered).all(|ticket| matches!(ticket.place, SeatOrArea::Area(_)))
            && (hold.places.len() != ordered.len() || !surplus(ordered, &hold.places).is_empty())
    }

    fn check_may_add(&mut self, id: HoldId, hold: &Hold) -> Result<(), ApplyError> {
        let performance = hold.performance;
        let now_ms = self.at.now_ms;
        // An offer lasts for hours, and its party waited for exactly this number.
        if self.tables.offices.one::<OpenOffer>(performance.0, id.0)?.is_some() {
            return Err(Refusal::TooManyPlaces { max: hold.places.len() as u32 }.into());
        }
        self.memory.check_sales_open(performance.partition())?;
        let inventory = self.inventory(performance)?;
        check_no_offers_pending(inventory, now_ms)?;
        let on_sale = seat_selection::check_on_sale(&inventory.offer, now_ms);
        if matches!(on_sale, Err(Refusal::NotOnSaleYet { .. })) {
            let options = hold.options();
            let request =
                PriceRequest { performance, kind: SaleKind::Online, options: Some(&options), previous: None };
            if self
                .entered_code(request)?
                .and_then(|code| code.presale_from_ms)
                .is_some_and(|from_ms| from_ms <= now_ms)
            {
                return Ok(());
            }
        }
        Ok(on_sale?)
    }
}

/// Returns the `tickets` that remain after removing one for each of `others` with the same seat or area.
pub(crate) fn surplus(tickets: &[PricedSeat], others: &[PricedSeat]) -> Vec<PricedSeat> {
    let mut remaining = tickets.to_vec();
    for other in others {
        if let Some(index) = remaining.iter().position(|ticket| ticket.place == other.place) {
            remaining.remove(index);
        }
    }
    remaining
}
