//! The amounts of a till's [exchange](crate::exchange), and of a return that draws on other orders of a
//! [purchase](crate::purchase). Tills and their quotes use the same pure functions.

use super::counter_pricing::{PricedSale, SaleQuery, at_configured_price};
use super::payments::SPLIT_METHOD;
use super::till::{ReceiptLines, Tender};
use crate::command::PricedSeat;
use crate::error::FatalError;
use crate::exchange::pricing::{ExchangeSource, ExchangeTerms};
use crate::exchange::{ExchangeRefusal, ReplacedTicket, Replacement};
use crate::history::Actor;
use crate::ids::OrderId;
use crate::order::Order;
use crate::pricing::SaleKind;
use crate::purchase::{MAX_ORDERS, TillMethod, TillPayment};
use crate::quote::{Payout, RefundQuote};
use crate::read::Reader;
use crate::refusal::Refusal;
use crate::rules::{Action, Party, Prohibition};
use crate::terms::{PerformanceStatus, Terms};

/// The money side of tickets that a till takes back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PricedReturn {
    /// The receipt's lines. In an exchange, their amount includes the credit for the new tickets.
    pub lines: ReceiptLines,
    /// The payment method that the till must refund with, or `None` if it refunds nothing.
    pub method: Option<String>,
    /// The orders whose newest refund the till pays out, with its amount.
    pub(crate) payers: Vec<(OrderId, i64)>,
}

/// The money side of an exchange at a till. The customer pays the sale's total minus the amount of the return.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PricedExchange {
    /// The new tickets.
    pub sale: PricedSale,
    /// How a higher price is paid. Empty if it is neither split nor rounded.
    pub payments: Vec<TillPayment>,
    /// The replaced tickets.
    pub back: PricedReturn,
    pub(crate) replacement: Replacement,
}

/// The circumstances of an exchange at a till that affect its amounts.
pub(crate) struct TillExchangeTerms<'t> {
    /// The terms of the new performance.
    pub(crate) terms: &'t Terms,
    pub(crate) tender: &'t Tender,
    pub(crate) cash_increment: i64,
    pub(crate) by: Actor,
    pub(crate) now_ms: u64,
}

impl PricedReturn {
    /// Prices the return of the tickets at the indices `tickets`. `others` are the [`Order::other_orders`].
    pub(crate) fn new(order: &Order, others: &[Order], tickets: &[usize], increment: i64) -> Self {
        let lines = ReceiptLines::for_return(order, tickets, increment);
        let (price, own) = (order.price_of(tickets), lines.amount);
        let method = (own > 0).then(|| order.choice.method.clone());
        let mut back = Self { lines, method, payers: Vec::new() };
        let mut shares = till_shares(order, others, RefundQuote::split(order, price, price).amount);
        shares.retain(|(payer, _amount)| payer.id != order.id);
        if !shares.is_empty() {
            back.lines.payments = listed_payouts(order, own, increment);
            back.add_payouts(&shares, increment);
        }
        back
    }

    fn add_payouts(&mut self, shares: &[(&Order, i64)], increment: i64) {
        for &(payer, amount) in shares {
            self.lines.amount += amount;
            self.lines.payments.extend(listed_payouts(payer, amount, increment));
            self.payers.push((payer.id, amount));
        }
        let uses = |method| self.lines.payments.iter().any(|payout| payout.method == method);
        let method = match (uses(TillMethod::Cash), uses(TillMethod::Card)) {
            (true, true) => Some(SPLIT_METHOD),
            (true, false) => Some("cash"),
            (false, true) => Some("card"),
            (false, false) => None,
        };
        self.method = method.map(str::to_owned);
    }
}

impl PricedExchange {
    /// Prices `seats`, which have their configured prices. `others` are the old order's [`Order::other_orders`].
    pub(crate) fn new(
        source: &ExchangeSource,
        others: &[Order],
        mut seats: Vec<PricedSeat>,
        exchange: TillExchangeTerms<'_>,
    ) -> Result<Self, Refusal> {
        let TillExchangeTerms { terms, tender, cash_increment, by, now_ms } = exchange;
        let (order, tickets) = (&source.order, source.indices());
        // A clerk may take back a reseller's or a transferred ticket, but its money is not the buyer's credit.
        for index in &tickets {
            order.permits(Action::Exchange, Party::Seller, *index, false)?;
        }
        if matches!(tender, Tender::Invoice { .. } | Tender::Free { .. }) {
            return Err(Refusal::Invalid(
                "the difference of an exchange is settled in cash or by card".to_owned(),
            ));
        }
        if seats.len() != tickets.len() || seats.is_empty() {
            return Err(ExchangeRefusal::TicketCount(tickets.len() as u32).into());
        }
        let exchange = ExchangeTerms { terms, kind: SaleKind::Counter, by, waives_difference: false, now_ms };
        let (pricing, replacement) = source.price(&mut seats, exchange)?;
        let sale = PricedSale { places: seats, pricing: Some(Box::new(pricing)) };
        let due = sale.total() - replacement.credit;
        let payments = if due > 0 { tender.sale_payments(due, cash_increment)? } else { Vec::new() };
        let lines = ReceiptLines {
            amount: replacement.credit,
            payments: Vec::new(),
            // The cast is safe: an order has at most 200 tickets.
            used: source.tickets.iter().filter(|ticket| ticket.is_used).count() as u16,
            ..ReceiptLines::for_return(order, &tickets, cash_increment)
        };
        let mut back = PricedReturn { lines, method: None, payers: Vec::new() };
        back.add_payouts(&till_shares(order, others, replacement.refund), cash_increment);
        Ok(Self { sale, payments, back, replacement })
    }
}

impl Reader<'_> {
    /// Prices a till's return of the valid tickets at the indices `tickets`. `increment` is the session's
    /// [cash rounding increment](super::till::Session::cash_increment).
    pub fn quote_till_return(
        &self,
        order: &Order,
        tickets: &[usize],
        increment: i64,
    ) -> Result<PricedReturn, FatalError> {
        Ok(PricedReturn::new(order, &self.other_orders(order)?, tickets, increment))
    }

    /// Prices a till's exchange of the valid tickets at the indices `tickets` for the seats of `query`. It does not
    /// check that the seats are free, that the seller is the same, or the clerk's permissions.
    pub fn quote_till_exchange(
        &self,
        order: Order,
        tickets: &[usize],
        query: &SaleQuery<'_>,
        cash_increment: i64,
    ) -> Result<Result<PricedExchange, Refusal>, FatalError> {
        let (Some(old), Some(new)) =
            (self.performance(order.performance)?, self.performance(query.performance)?)
        else {
            return Ok(Err(Refusal::UnknownPerformance));
        };
        let others = self.other_orders(&order)?;
        let price = || -> Result<PricedExchange, Refusal> {
            if query.reservation.is_some() || query.options.is_some() {
                return Err(ExchangeRefusal::FixedPrice.into());
            }
            if query.performance.partition() != order.performance.partition()
                || new.terms.currency != order.currency
            {
                return Err(ExchangeRefusal::OtherPerformance.into());
            }
            if order.has_unpaid_invoice() {
                return Err(Prohibition::InvoiceUnpaid.into());
            }
            if others.len() + 1 >= MAX_ORDERS {
                return Err(ExchangeRefusal::TooManyExchanges.into());
            }
            if old.status == PerformanceStatus::Cancelled {
                return Err(Refusal::PerformanceCancelled);
            }
            let seats = query.seats.iter().map(|seat| at_configured_price(&new.terms, seat));
            let seats = seats.collect::<Result<Vec<_>, _>>()?;
            // The cast is safe: an order has at most 200 tickets. Only the index affects the amounts.
            let describe = |index: &usize| ReplacedTicket { index: *index as u8, serial: 0, is_used: false };
            let tickets = tickets.iter().map(describe).collect();
            let source = ExchangeSource { order, tickets, concessions: old.terms.concessions.clone() };
            let (terms, tender, now_ms) = (&new.terms, query.tender, query.now_ms);
            let exchange = TillExchangeTerms { terms, tender, cash_increment, by: Actor::System, now_ms };
            PricedExchange::new(&source, &others, seats, exchange)
        };
        Ok(price())
    }

    fn other_orders(&self, order: &Order) -> Result<Vec<Order>, FatalError> {
        let missing =
            |id| FatalError::contradiction(format!("{} names {id}, which does not exist", order.id));
        order.other_orders(|id| self.order(id)?.ok_or_else(|| missing(id)))
    }
}

/// Divides a refund of `order` among the payments of its purchase, as the ledger does when it requests the refund.
/// Returns the parts that were paid at a till in cash or by card.
fn till_shares<'o>(order: &'o Order, others: &'o [Order], mut rest: i64) -> Vec<(&'o Order, i64)> {
    let mut shares = Vec::new();
    for payer in std::iter::once(order).chain(others) {
        let part = rest.min(payer.own_funds()).max(0);
        rest -= part;
        let is_in_till = matches!(payer.choice.method.as_str(), "cash" | "card" | SPLIT_METHOD);
        if part > 0 && is_in_till && payer.payout() == Payout::BoxOffice {
            shares.push((payer, part));
        }
    }
    shares
}

/// Like [`Order::till_payouts`], but also lists a payout that is neither split nor rounded.
fn listed_payouts(order: &Order, amount: i64, increment: i64) -> Vec<TillPayment> {
    let payouts = order.till_payouts(amount, increment);
    if !payouts.is_empty() || amount <= 0 {
        return payouts;
    }
    let is_card = order.choice.method == Tender::Card.method();
    let method = if is_card { TillMethod::Card } else { TillMethod::Cash };
    vec![TillPayment { method, amount: -amount, rounding: 0 }]
}
