//! Refunds and disputes that originate at the payment gateway. Each is stored as an entry in the order's refunds.

use std::collections::BTreeMap;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::command::{Outcome, PricedSeat, SeatOrArea};
use crate::ids::OrderId;
use crate::money::PurchaseChange;
use crate::orders::history::Actor;
use crate::orders::order::GatewayRefundState::DisputeWon;
use crate::orders::order::{GatewayRefundState, Order, PaymentStatus};
use crate::orders::rules::history::Cause;
use crate::refusal::Refusal;

/// Maximum number of gateway refunds and disputes per order. More would indicate a gateway fault.
const ENTRIES_MAX: usize = 100;
/// Maximum amount of one payment or entry in minor units, so that an order's sums cannot overflow.
pub(crate) const AMOUNT_MAX: i64 = 1_000_000_000_000_000;

/// A refund or dispute as reported by the gateway.
#[derive(Clone, Copy)]
pub(crate) struct GatewayUpdate<'t> {
    /// The gateway's id for the payment. It must match the payment id stored in the order, because a diverged
    /// replica may have used the same order id for a different purchase.
    pub(crate) intent: &'t str,
    /// The gateway's id for the refund or dispute.
    pub(crate) name: &'t str,
    /// Amount in minor units.
    pub(crate) amount: i64,
    pub(crate) act: GatewayRefundState,
}

impl LedgerEntry<'_> {
    pub(crate) fn record_gateway_update(&mut self, id: OrderId, update: GatewayUpdate<'_>) -> CommandResult {
        let order = self.load_order(id)?;
        let is_paid = matches!(order.payment, PaymentStatus::Captured { .. });
        let is_absurd = update.amount <= 0 || (update.amount > AMOUNT_MAX && self.has_after_sales_rules());
        if !is_paid || order.intent.as_deref() != Some(update.intent) || is_absurd {
            return Err(Refusal::AmountMismatch.into());
        }
        let entries = order.refunds.iter().filter_map(|refund| refund.status.gateway_state()).count();
        if order.gateway_entry(update.name).is_none() && entries >= ENTRIES_MAX {
            return Err(Refusal::Invalid(format!("an order has at most {ENTRIES_MAX} such entries")).into());
        }
        // All checks passed; no rejection past this point.
        self.book_gateway_update(order, update)
    }

    pub(crate) fn commit_gateway_report(
        &mut self,
        mut order: Order,
        update: GatewayUpdate<'_>,
    ) -> CommandResult {
        let GatewayUpdate { name, amount, act: state, .. } = update;
        let restorable = &if state == DisputeWon { self.restorable_orders(&order)? } else { Vec::new() };
        let change = PurchaseChange::GatewayReport { name, amount, state, restorable };
        self.change_purchase(&mut order, change, &Cause::by(Actor::Gateway))?;
        Ok(Outcome::Done)
    }

    /// Returns orders of the purchase whose charged-back tickets can all have their seats, tiers and add-ons again.
    fn restorable_orders(&mut self, order: &Order) -> Result<Vec<OrderId>, ApplyError> {
        let mut restorable = Vec::new();
        let mut claimed = BTreeMap::<_, Vec<PricedSeat>>::new();
        let mut stocks = BTreeMap::new();
        let state = self.load_purchase(order)?;
        for order in &state.orders {
            let claimed = claimed.entry(order.performance).or_default();
            let own: Vec<_> = order
                .tickets
                .iter()
                .filter(|ticket| ticket.is_charged_back)
                .map(|ticket| ticket.place)
                .collect();
            let is_claimed = |seat: &PricedSeat| {
                matches!(seat.place, SeatOrArea::Seat(_))
                    && claimed.iter().any(|other| other.place == seat.place)
            };
            if own.is_empty() || own.iter().any(is_claimed) {
                continue;
            }
            let inventory = self.inventory(order.performance)?;
            let all = [claimed.as_slice(), &own].concat();
            if inventory.offer.status == PerformanceStatus::Scheduled
                && inventory.are_free(&all)
                && self.has_stock_to_reissue(&state, order.id, restorable.is_empty(), &mut stocks)?
            {
                *claimed = all;
                restorable.push(order.id);
            }
        }
        Ok(restorable)
    }
}
