//! Pricing and repricing holds, and checking a checkout against them.

use super::declined_holds::PricedHold;
use super::promo_codes::code_use;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::checkout::input::{Checkout, HoldOptions, MAX_ANSWER_CHARS, OrderDetails, Repricing};
use crate::command::PricedSeat;
use crate::exchanges::ExchangeRefusal;
use crate::holds::rules::seat_selection;
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::pricing::promo_codes::PromoRefusal;
use crate::pricing::stock::Replaced;
use crate::pricing::{Basket, CodeAllowance, Pricing, PricingRefusal, SaleKind};
use crate::refusal::Refusal;

/// The input of a price calculation besides the seats.
#[derive(Clone, Copy)]
pub(crate) struct PriceRequest<'r> {
    pub(crate) performance: PerformanceId,
    pub(crate) kind: SaleKind,
    pub(crate) options: Option<&'r HoldOptions>,
    /// The hold's current pricing, if it is being repriced.
    pub(crate) previous: Option<&'r Pricing>,
}

impl LedgerEntry<'_> {
    /// Turns the configured prices of `seats` into all-in prices, and changes nothing else. Returns `None` below
    /// feature level 12.
    pub(crate) fn price_seats(
        &mut self,
        request: PriceRequest<'_>,
        seats: &mut [PricedSeat],
    ) -> Result<Option<Box<Pricing>>, ApplyError> {
        self.price_seats_of(None, None, request, seats)
    }

    /// Like [`price_seats`](Self::price_seats). For an online hold, a code can also unlock seats and take the uses of
    /// declined holds. The tiers and add-ons of the `repriced` hold are available to the sale.
    pub(crate) fn price_seats_of(
        &mut self,
        hold: Option<PricedHold>,
        repriced: Option<HoldId>,
        request: PriceRequest<'_>,
        seats: &mut [PricedSeat],
    ) -> Result<Option<Box<Pricing>>, ApplyError> {
        if self.level < levels::ORDER_LINES {
            return Ok(None);
        }
        let PriceRequest { performance, kind, options, previous } = request;
        let code = self.entered_code(request)?;
        let mut allowance = CodeAllowance::UNLIMITED;
        let mut unlocked = Vec::new();
        if let Some(code) = &code {
            allowance = code.allowance(self.usage_by_others(performance, code, hold)?, code_use(previous));
            if let Some(hold) = hold {
                unlocked = self.steps.unlocked_seats(self, hold.id, request, seats)?;
            }
        }
        let available = self.available_quantities(performance, Replaced::Hold(repriced))?;
        let now_ms = self.at.now_ms;
        let level = self.level;
        let terms = &self.inventory(performance)?.offer.terms;
        let code = code.map(|code| code.discount(terms)).transpose()?;
        let basket = Basket {
            at_ms: previous.map_or(now_ms, |pricing| pricing.priced_at_ms),
            kind,
            code: code.as_ref(),
            add_ons: options.map_or(&[], |options| &options.add_ons),
            donation: options.map_or(0, |options| options.donation),
        };
        let covered = code.as_ref().and_then(|code| code.concessions.as_deref()).unwrap_or_default();
        let is_hidden = |seat: &PricedSeat| {
            terms.rules().hidden_concessions.contains(&seat.concession) && !covered.contains(&seat.concession)
        };
        if kind == SaleKind::Online && seats.iter().any(is_hidden) {
            return Err(Refusal::UnknownPrice.into());
        }
        if unlocked.iter().any(|index| !covered.contains(&seats[*index].concession)) {
            return Err(PromoRefusal::NotCovered.into());
        }
        let allowance = CodeAllowance { uses: allowance.uses, budget: allowance.budget, unlocked: &unlocked };
        Ok(Some(Box::new(terms.price_sale(level, seats, &basket, allowance, &available)?)))
    }

    /// With `areas`, the hold is also [resized](crate::checkout::input::HoldResize).
    pub(crate) fn reprice_hold(&mut self, request: &Repricing, areas: Option<&[u16]>) -> CommandResult {
        let mut hold = self.load_unordered_hold(request.hold, request.secret)?;
        let kind = hold.sale_kind();
        if hold.is_reservation() {
            // The clerk made the choices. The customer of a payment link can only price them again, as a new tax requires.
            let held_types: Vec<u8> = hold.places.iter().map(|seat| seat.concession).collect();
            let is_unchanged = areas.is_none()
                && request.options == hold.options()
                && request.concessions.as_ref().is_none_or(|types| *types == held_types);
            if !is_unchanged || self.load_payment_link(request.hold, &hold)?.is_none() {
                return Err(Refusal::UnknownHold.into());
            }
        }
        if hold.exchange.is_some() {
            return Err(ExchangeRefusal::FixedPrice.into());
        }
        let resized = areas.map(|areas| self.check_resize(request.hold, &hold, areas)).transpose()?;
        let places = resized.as_ref().unwrap_or(&hold.places);
        let current = || places.iter().map(|seat| seat.concession).collect();
        let concessions: Vec<u8> = request.concessions.clone().unwrap_or_else(current);
        if concessions.len() != places.len() {
            return Err(PricingRefusal::TicketTypeCount(places.len() as u32).into());
        }
        let inventory = self.inventory(hold.performance)?;
        let currency = inventory.offer.terms.currency;
        let seats = places.iter().zip(concessions);
        let mut seats = seats
            .map(|(seat, concession)| {
                seat_selection::price_seat(inventory, seat.place, seat.category, concession)
            })
            .collect::<Result<Vec<_>, _>>()?;
        let options = Some(&request.options);
        let previous = hold.pricing.as_deref();
        let priced = PriceRequest { performance: hold.performance, kind, options, previous };
        let own = PricedHold { holder: hold.holder, id: Some(request.hold) };
        let pricing = if hold.is_package() {
            Some(self.reprice_package_hold(request.hold, &hold, &request.options, &mut seats)?)
        } else {
            self.price_seats_of(Some(own), Some(request.hold), priced, &mut seats)?
        };
        self.check_access_kept(request.hold, &hold, pricing.as_deref())?;

        // All checks passed; no rejection past this point.
        if resized.is_some() {
            self.apply_resize(request.hold, &hold, &seats)?;
        }
        self.release_code(hold.performance, hold.pricing.as_deref())?;
        self.reserve_code(hold.performance, pricing.as_deref())?;
        if code_use(pricing.as_deref()).is_none() {
            self.steps.unmark_declined(self, request.hold, &hold)?;
        }
        hold.places = seats;
        hold.pricing = pricing;
        self.reserve_stock(request.hold, &hold, None)?;
        self.replace_declined(request.hold, &hold)?;
        self.save_hold(request.hold, &hold)?;
        Ok(hold.into_outcome(request.hold, currency))
    }

    /// Checks an order for seats that cost `total`, and returns the details to store with it. Without a `total`, the
    /// caller checks the amounts.
    pub(crate) fn check_form(
        &mut self,
        performance: PerformanceId,
        pricing: Option<&Pricing>,
        total: Option<i64>,
        checkout: Option<&Checkout>,
    ) -> Result<Option<Box<OrderDetails>>, ApplyError> {
        if self.level < levels::ORDER_LINES {
            return Ok(None);
        }
        let terms = &self.inventory(performance)?.offer.terms;
        if pricing.and_then(|pricing| pricing.tax) != terms.rules().tax {
            return Err(PricingRefusal::TaxChanged.into());
        }
        let Some(checkout) = checkout else { return Ok(None) };
        if checkout.billing_address.chars().count() > MAX_ANSWER_CHARS {
            return Err(Refusal::Invalid("the billing address is too long".to_owned()).into());
        }
        if let Some(total) = total {
            checkout.check_amounts(total, total, terms.currency)?;
        }
        Ok(checkout.details(&terms.rules().questions)?)
    }
}
