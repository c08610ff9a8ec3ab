//! A till's exchange that waits for its card payment. Requires feature level 15.
//!
//! The exchange has a receipt and a hold, but no order and no transaction. The old tickets stay valid. The till cannot
//! close until the exchange is completed or voided.

use marquee_schema::Stored;
use serde::Deserialize;

use super::allotment::CounterSale;
use super::till::ReceiptLines;
use super::till_exchange::PricedReturn;
use super::till_tax::TaxShares;
use crate::exchanges::Replacement;
use crate::gift_cards::CardPayment;
use crate::ids::{HoldId, OfficeId, OrderId, PerformanceId};
use crate::legacy::Steps;
use crate::money::PurchaseState;
use crate::orders::order::Order;
use crate::orders::purchase::TillPayment;
use crate::pricing::Percent;
use crate::store::error::FatalError;
use crate::store::read::Reader;

#[derive(Stored, Deserialize)]
#[stored(since = 15, fields = 7)]
pub(crate) struct PendingExchange {
    /// The new tickets. In an exchange, the buyer is empty, because the order gets that of the old tickets.
    pub(crate) sale: CounterSale,
    pub(crate) performance: PerformanceId,
    pub(crate) hold: HoldId,
    pub(crate) replacement: Replacement,
    pub(crate) frees_used_seats: bool,
    /// The difference by tax rate.
    pub(crate) tax: TaxShares,
    /// Whether the card was charged when the exchange was no longer possible. The void then refunds the card.
    pub(crate) is_paid: bool,
    /// Whether this is a sale and a return that only share a receipt. The sale then has its own buyer and purchase, and
    /// the credit is the till's refund for the old tickets.
    #[stored(since = 16)]
    #[serde(default)]
    pub(crate) is_independent: bool,
    /// The parts that gift cards pay. They are not reserved, so the confirmation checks them again.
    #[stored(since = 20)]
    #[serde(default)]
    pub(crate) cards: Vec<CardPayment>,
}

impl PendingExchange {
    /// Returns [`tax`](Self::tax) for the purchase as it is now, or `None` if `new` cannot join it.
    pub(crate) fn current_tax(
        &self,
        mut state: PurchaseState,
        new: Order,
        imported_rate: Option<Percent>,
        steps: Steps,
    ) -> Option<TaxShares> {
        let mut tax = TaxShares::of_lines(new.lines());
        let credit = ReceiptLines { amount: self.replacement.credit, ..ReceiptLines::for_tickets(&new, &[]) };
        let mut back = PricedReturn::without_payout(credit);
        state.purchase.card_payments.extend_from_slice(&self.cards);
        back.plan_exchange(state, new, imported_rate, 0, steps).ok()?;
        tax.subtract(&back.tax?);
        Some(tax)
    }

    /// Prices the void, which reverses the difference and returns no ticket.
    pub(crate) fn price_void(&self) -> PricedReturn {
        let reverse =
            |paid: &TillPayment| TillPayment { amount: -paid.amount, rounding: -paid.rounding, ..*paid };
        let lines = ReceiptLines {
            order: self.sale.order,
            performance: self.performance,
            places: Vec::new(),
            amount: self.sale.total()
                - self.replacement.credit
                - self.cards.iter().map(|part| part.amount).sum::<i64>(),
            used: 0,
            lines: Vec::new(),
            payments: self.sale.payments.iter().map(reverse).collect(),
        };
        let method = Some(self.sale.method.clone());
        let tax = Some(self.tax.clone());
        let cards = self.cards.iter().map(|part| (part.card, -part.amount)).collect();
        PricedReturn { method, tax, cards, ..PricedReturn::without_payout(lines) }
    }
}

impl Reader<'_> {
    /// Previews the buyer and tickets that `order` gets once the card payment of its exchange is confirmed. Returns
    /// `None` if no such exchange is waiting.
    pub fn pending_exchange_order(
        &self,
        office: OfficeId,
        order: OrderId,
    ) -> Result<Option<Order>, FatalError> {
        let Some(pending) = self.read_office_record::<PendingExchange>(office.0, order.0)? else {
            return Ok(None);
        };
        let found = self.order(pending.replacement.order)?.zip(self.performance(pending.performance)?);
        Ok(found.map(|(old, new)| {
            let order = pending.sale.to_order(pending.performance, &new.terms);
            if pending.is_independent {
                order
            } else {
                Order { buyer: old.buyer, details: old.details, ..order }
            }
        }))
    }

    /// Prices the void of the exchange that creates `order` once its card payment is confirmed. Returns `None` if no
    /// such exchange is waiting.
    pub fn quote_exchange_void(
        &self,
        office: OfficeId,
        order: OrderId,
    ) -> Result<Option<PricedReturn>, FatalError> {
        let pending: Option<PendingExchange> = self.read_office_record(office.0, order.0)?;
        Ok(pending.as_ref().map(PendingExchange::price_void))
    }
}
