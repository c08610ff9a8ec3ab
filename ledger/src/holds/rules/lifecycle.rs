//! Placing, extending, releasing and expiring holds.

use super::seat_selection;
use crate::apply::state_updates::{FREE_SEAT, held_by, without_prices};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::rules::RESERVATION_HOLDER;
use crate::command::{HoldRequest, Outcome, PricedSeat, Secret};
use crate::holds::hold::{CustomerKey, Hold};
use crate::holds::inventory::Inventory;
use crate::holds::limits::Limits;
use crate::ids::{HoldId, OrderId};
use crate::money::currency::Currency;
use crate::orders::order::{Order, OrderStatus};
use crate::pricing::rules::declined_holds::PricedHold;
use crate::pricing::rules::hold_prices::PriceRequest;
use crate::pricing::{Pricing, SaleKind};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::tables;
use crate::waiting_room::RoomPass;
use crate::waitlist::rules::entries::check_no_offers_pending;

/// A validated hold request with its selected seats.
pub(crate) struct ValidatedHold {
    pub(crate) places: Vec<PricedSeat>,
    /// Customers whose ticket limit the seats will count toward. Empty if there is no limit.
    pub(crate) customers: Vec<CustomerKey>,
    pub(crate) ticket_limit: u16,
    pub(crate) currency: Currency,
    pub(crate) expires_at_ms: u64,
    pub(crate) pricing: Option<Box<Pricing>>,
}

impl LedgerEntry<'_> {
    pub(crate) fn place_hold(&mut self, request: &HoldRequest, pass: Option<&RoomPass>) -> CommandResult {
        let mut granted = self.validate_hold(request)?;
        let owner_holds = self.check_pass(request.performance, pass, &mut granted)?;
        // All checks passed; no rejection past this point.
        let currency = granted.currency;
        let (id, hold) = self.make_hold(request, granted)?;
        self.record_pass_hold(owner_holds, id)?;
        self.save_hold(id, &hold)?;
        Ok(hold.into_outcome(id, currency))
    }

    /// Validates a hold request and selects its seats.
    pub(crate) fn validate_hold(&mut self, request: &HoldRequest) -> Result<ValidatedHold, ApplyError> {
        let now_ms = self.at.now_ms;
        let limits = *self.limits;
        self.check_may_hold(request)?;
        self.upgrade_counts(request.performance)?;
        let with_code = if request.options.is_some() { self.select_with_code(request)? } else { None };
        let inventory = self.inventory(request.performance)?;
        let places = with_code.map_or_else(|| select_on_sale(inventory, limits, request, now_ms), Ok)?;
        check_no_offers_pending(inventory, now_ms)?;
        let terms = &inventory.offer.terms;
        let mut granted = ValidatedHold {
            places,
            customers: Vec::new(),
            ticket_limit: terms.ticket_limit,
            currency: terms.currency,
            expires_at_ms: now_ms.saturating_add(terms.hold_ms),
            pricing: None,
        };
        let performance = request.performance;
        let options = request.options.as_deref();
        let priced = PriceRequest { performance, kind: SaleKind::Online, options, previous: None };
        let hold = PricedHold { holder: request.holder, id: None };
        granted.pricing = self.price_seats_of(Some(hold), None, priced, &mut granted.places)?;
        if granted.ticket_limit > 0 {
            let customer = CustomerKey::from_holder(request.holder);
            self.check_ticket_limit(
                request.performance,
                granted.ticket_limit,
                customer,
                granted.places.len(),
            )?;
            granted.customers.push(customer);
        }
        Ok(granted)
    }

    /// The checks of a hold that come before its performance is looked up.
    pub(crate) fn check_may_hold(&self, request: &HoldRequest) -> Result<(), ApplyError> {
        self.check_sales_open(request.performance.partition())?;
        self.check_open_holds(request.holder)
    }

    /// Creates the hold and marks its seats as held. The caller must save the hold.
    pub(crate) fn make_hold(
        &mut self,
        request: &HoldRequest,
        granted: ValidatedHold,
    ) -> Result<(HoldId, Hold), FatalError> {
        let id = HoldId(self.next_id(request.performance));
        let hold = Hold {
            performance: request.performance,
            holder: request.holder,
            secret: request.secret,
            places: granted.places,
            expires_at_ms: granted.expires_at_ms,
            extended: false,
            order: None,
            customers: granted.customers,
            pricing: granted.pricing,
            exchange: None,
        };
        self.take_held_back(id, &hold)?;
        self.reserve_stock(id, &hold, None)?;
        self.reserve_code(hold.performance, hold.pricing.as_deref())?;
        self.inventory_mut(hold.performance)?.transition_seats(
            without_prices(&hold.places),
            FREE_SEAT,
            held_by(id),
        )?;
        self.memory.index_hold(id, &hold);
        if hold.holder != RESERVATION_HOLDER || !self.separates_counter_sales() {
            self.count_hold(hold.performance, id)?;
        }
        self.add_live_tickets(hold.performance, &hold.customers, hold.places.len())?;
        self.replace_declined(id, &hold)?;
        Ok((id, hold))
    }

    pub(crate) fn release_hold(&mut self, id: HoldId, secret: Secret) -> CommandResult {
        let hold = self.load_hold_with_secret(id, secret)?;
        self.release_with_link(id, &hold)
    }

    pub(crate) fn extend_hold(&mut self, id: HoldId, secret: Secret) -> CommandResult {
        let mut hold = self.load_unordered_hold(id, secret)?;
        let terms = &self.inventory(hold.performance)?.offer.terms;
        let extension_ms = terms.extension_ms.max(hold.link_extension_ms(terms.starts_at_ms, self.level));
        if hold.extended || extension_ms == 0 {
            return Err(Refusal::NotExtendable.into());
        }
        // All checks passed; no rejection past this point.
        let expires_at_ms = hold.expires_at_ms.saturating_add(extension_ms);
        self.set_expiry(id, &mut hold, expires_at_ms);
        hold.extended = true;
        self.save_hold(id, &hold)?;
        Ok(Outcome::Extended { expires_at_ms })
    }

    pub(crate) fn extend_hold_for_payment(&mut self, id: OrderId) -> CommandResult {
        /// Each call extends the hold to this long from now, but never beyond `WAITED_MS_MAX` after the order
        /// was placed.
        const TURN_MS: u64 = 2 * 60_000;
        const WAITED_MS_MAX: u64 = 30 * 60_000;

        let order = self.load_order(id)?;
        let now_ms = self.at.now_ms;
        let hold = tables::read_hold(&*self.tables.holds, order.hold.0)?;
        let until_ms = now_ms.saturating_add(TURN_MS).min(order.placed_at_ms.saturating_add(WAITED_MS_MAX));
        let gains = |hold: &Hold| {
            hold.order == Some(id) && now_ms < hold.expires_at_ms && hold.expires_at_ms < until_ms
        };
        hold.filter(gains).ok_or(Refusal::NotExtendable)?;
        // All checks passed; no rejection past this point.
        self.set_payment_expiry(&order, until_ms)?;
        Ok(Outcome::Extended { expires_at_ms: until_ms })
    }

    pub(crate) fn expire_holds(&mut self, limit: u32) -> CommandResult {
        let mut count = 0;
        while count < limit {
            let Some(&(at_ms, id)) = self.memory.expiries.first() else { break };
            if at_ms > self.at.now_ms {
                break;
            }
            let mut hold = tables::read_hold(&*self.tables.holds, id.0)?
                .ok_or_else(|| FatalError::contradiction(format!("expired {id} does not exist")))?;
            if !self.remind_of_transfer(&hold)? && !self.abandon_link_payment(id, &mut hold)? {
                self.free_hold(id, &hold)?;
            }
            count += 1;
        }
        Ok(Outcome::Treated { count })
    }

    /// Applies a new clock correction: log time is `ahead_ms` ahead of real time. Open holds are shifted so
    /// that they keep their remaining lifetime. Reservations are not shifted if `guards_counter_sales` is
    /// set, because they expire relative to the performance's start, which the wrong clock did not affect.
    /// Neither is the due date of a bank transfer, which the buyer knows.
    pub(crate) fn apply_clock_correction(&mut self, ahead_ms: u64) -> Result<(), FatalError> {
        let before_ms = self.next_limits.map_or(self.limits.ahead_ms, |next| next.ahead_ms);
        if before_ms == ahead_ms {
            return Ok(());
        }
        // Later commands in this entry must see the corrected time too.
        self.at.now_ms = self.at.now_ms.saturating_add(before_ms).saturating_sub(ahead_ms);
        let open: Vec<_> = self.memory.expiries.iter().copied().collect();
        for (at_ms, id) in open {
            let mut hold = tables::read_hold(&*self.tables.holds, id.0)?
                .ok_or_else(|| FatalError::contradiction(format!("expired {id} does not exist")))?;
            if (self.guards_counter_sales && hold.holder == RESERVATION_HOLDER)
                || self.is_held_for_transfer(&hold)?
            {
                continue;
            }
            self.set_expiry(id, &mut hold, at_ms.saturating_add(before_ms).saturating_sub(ahead_ms));
            self.save_hold(id, &hold)?;
        }
        Ok(())
    }

    /// Returns the hold if `secret` matches and the hold has not expired.
    pub(super) fn load_unexpired_hold(&self, id: HoldId, secret: Secret) -> Result<Hold, ApplyError> {
        let hold = self.load_hold_with_secret(id, secret)?;
        if hold.expires_at_ms <= self.at.now_ms { Err(Refusal::UnknownHold.into()) } else { Ok(hold) }
    }

    /// Like [`load_unexpired_hold`](Self::load_unexpired_hold), but rejects a hold whose payment is pending.
    pub(crate) fn load_unordered_hold(&self, id: HoldId, secret: Secret) -> Result<Hold, ApplyError> {
        let hold = self.load_unexpired_hold(id, secret)?;
        if let Some(order) = hold.order {
            return Err(Refusal::HoldOrdered { order }.into());
        }
        Ok(hold)
    }

    /// Frees a hold's seats and deletes it. If it has an order, marks that order as expired. A basket that awaits a
    /// bank transfer ends as a whole.
    pub(crate) fn free_hold(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        self.inventory_mut(hold.performance)?.transition_seats(
            without_prices(&hold.places),
            held_by(id),
            FREE_SEAT,
        )?;
        self.return_held_back(id, hold)?;
        self.return_withheld(hold)?;
        self.remove_hold(id, hold)?;
        let Some(order_id) = hold.order else {
            return self.subtract_live_tickets(hold.performance, &hold.customers, hold.places.len());
        };
        let mut order = tables::read_order(&*self.tables.orders, order_id)?.ok_or_else(|| {
            FatalError::contradiction(format!("{id} names {order_id}, which does not exist"))
        })?;
        order.status = OrderStatus::Expired;
        if order.is_paid_by_transfer() {
            self.end_transfer(&mut order)?;
        }
        self.subtract_live_tickets(order.performance, &order.customers, order.tickets.len())?;
        self.save_order(&mut order)?;
        if order.is_paid_by_transfer()
            && let Some(next) = self.basket_members(&order)?.into_iter().find(Order::awaits_transfer)
        {
            self.free_hold(next.hold, &self.pending_hold(&next)?)?;
        }
        Ok(())
    }

    /// Returns the hold if `secret` matches, even if it is past its expiry time.
    fn load_hold_with_secret(&self, id: HoldId, secret: Secret) -> Result<Hold, ApplyError> {
        let hold = tables::read_hold(&*self.tables.holds, id.0)?;
        hold.filter(|hold| hold.secret == secret).ok_or_else(|| Refusal::UnknownHold.into())
    }
}

/// Selects a hold's seats, if the performance is on sale at `now_ms`.
pub(super) fn select_on_sale(
    inventory: &Inventory,
    limits: Limits,
    request: &HoldRequest,
    now_ms: u64,
) -> Result<Vec<PricedSeat>, Refusal> {
    seat_selection::check_on_sale(&inventory.offer, now_ms)?;
    seat_selection::select_seats(inventory, &request.selection, limits.max_seats_per_hold())
}
