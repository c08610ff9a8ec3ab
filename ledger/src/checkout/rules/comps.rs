//! Issuing [complimentary tickets](crate::checkout::comps).

use super::orders::check_buyer;
use crate::apply::{CommandResult, LedgerEntry};
use crate::checkout::comps::{COMP_GATEWAY, CompRequest};
use crate::command::{HoldRequest, Holder, Outcome, PaymentChoice, PricedSeat, SeatOrArea};
use crate::holds::hold::Hold;
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::holds::rules::seat_selection;
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Buyer, Order};
use crate::orders::rules::history::Cause;
use crate::pricing::SaleKind;
use crate::pricing::rules::hold_prices::PriceRequest;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(crate) fn issue_comps(&mut self, request: &CompRequest) -> CommandResult {
        check_buyer(&request.recipient)?;
        self.book_free_tickets(request)
    }

    /// Books free tickets. The sale period, the waiting room, the waitlist and the ticket limit do not apply.
    /// In an area, they take [withheld tickets](crate::catalog::capacity) before free ones.
    pub(super) fn book_free_tickets(&mut self, request: &CompRequest) -> CommandResult {
        let CompRequest { performance, selection, secret, recipient, reason, by } = request;
        let performance = *performance;
        let now_ms = self.at.now_ms;
        let max_seats = self.limits.max_seats_per_hold();
        self.check_sales_open(performance.partition())?;
        let inventory = self.scheduled_inventory(performance)?;
        if inventory.offer.terms.has_ended(now_ms) {
            return Err(Refusal::SaleOver.into());
        }
        let currency = inventory.offer.terms.currency;
        let mut places = seat_selection::select_comp_seats(inventory, selection, max_seats)?;
        let priced = PriceRequest { performance, kind: SaleKind::Comp, options: None, previous: None };
        let pricing = self.price_seats(priced, &mut places)?;
        // All checks passed; no rejection past this point.
        self.release_for_comps(performance, &places)?;
        let holder = Holder::Account(*by);
        let selection = selection.clone();
        let hold = HoldRequest { performance, holder, selection, secret: *secret, options: None };
        let customers = Vec::new();
        let granted =
            ValidatedHold { places, customers, ticket_limit: 0, currency, expires_at_ms: now_ms, pricing };
        let (id, hold) = self.make_hold(&hold, granted)?;
        self.book_comp(id, hold, recipient, &Cause { reason, actor: Actor::Account(*by) })
    }

    /// Frees a withheld ticket for each standing ticket, while there are any. The caller must hold the `places` next.
    pub(crate) fn release_for_comps(
        &mut self,
        performance: PerformanceId,
        places: &[PricedSeat],
    ) -> Result<(), FatalError> {
        for place in places {
            if let SeatOrArea::Area(area) = place.place {
                self.inventory_mut(performance)?.area_mut(area).release_for_comp();
            }
        }
        Ok(())
    }

    /// Returns whether new tickets that cost `total` are comps, because they replace those of `old`.
    pub(crate) fn continues_comp(&self, old: &Order, total: i64) -> bool {
        self.level >= levels::MOVED_GUESTS && old.is_comp() && total == 0
    }

    /// Returns whether such an exchange takes withheld tickets. Only the organizer's staff give those away.
    pub(crate) fn takes_withheld(&self, old: &Order, by: &Actor, total: i64) -> bool {
        matches!(by, Actor::Account(_)) && self.continues_comp(old, total)
    }

    /// Withholds the tickets of an abandoned exchange again. The caller must have freed them.
    pub(crate) fn return_withheld(&mut self, hold: &Hold) -> Result<(), FatalError> {
        let Some(replacement) = &hold.exchange else { return Ok(()) };
        let old = tables::read_order(&*self.tables.orders, replacement.order)?;
        if old.is_some_and(|old| self.takes_withheld(&old, &replacement.by, hold.total())) {
            for place in &hold.places {
                if let SeatOrArea::Area(area) = place.place {
                    self.inventory_mut(hold.performance)?.area_mut(area).return_comps(1);
                }
            }
        }
        Ok(())
    }

    /// Books a new hold whose tickets are free.
    pub(crate) fn book_comp(
        &mut self,
        id: HoldId,
        hold: Hold,
        recipient: &Buyer,
        cause: &Cause<'_>,
    ) -> CommandResult {
        let payment = PaymentChoice {
            gateway: COMP_GATEWAY.to_owned(),
            method: String::new(),
            return_url: String::new(),
            seller: String::new(),
            connected: None,
            marketing: None,
            checkout: None,
        };
        let outcome = self.make_order(id, hold, &[], recipient, &payment, None)?;
        if let Outcome::Ordered { order, .. } = outcome {
            let mut order = self.load_order(order)?;
            self.add_remark(&mut order, OrderAction::Comped, cause);
            self.save_order(&mut order)?;
        }
        Ok(outcome)
    }
}
