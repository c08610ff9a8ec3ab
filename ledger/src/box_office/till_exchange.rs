//! The amounts of a till's [exchange](crate::exchanges), and of a return that draws on other orders of a
//! [purchase](crate::orders::purchase). Tills and their quotes use the same pure functions.

use marquee_schema::Level;

use super::allotment::CounterSale;
use super::counter_pricing::{PricedSale, SaleQuery, at_configured_price};
use super::payments::SPLIT_METHOD;
use super::till::{ReceiptLines, Tender};
use super::till_plan::EarlierRefund;
use super::till_tax::TaxShares;
use crate::catalog::terms::{PerformanceStatus, Terms};
use crate::command::PricedSeat;
use crate::exchanges::source::{ExchangeSource, ExchangeTarget, ExchangeTerms};
use crate::exchanges::{ExchangeRefusal, ReplacedTicket, Replacement};
use crate::ids::{CardId, OfficeId, OrderId, PerformanceId};
use crate::legacy::Steps;
use crate::legacy::quotes::till_shares;
use crate::levels;
use crate::money::quote::RefundQuote;
use crate::money::{PurchaseState, read_other_orders};
use crate::orders::eligibility::{Action, Party};
use crate::orders::history::Actor;
use crate::orders::order::{Buyer, Order};
use crate::orders::purchase::{TillMethod, TillPayment};
use crate::pricing::{QuantityLimits, SaleKind};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// The money side of tickets that a till takes back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PricedReturn {
    /// The receipt's lines. In an exchange, their amount includes the credit for the new tickets.
    pub lines: ReceiptLines,
    /// The payment method that the till must refund with, or `None` if it refunds nothing.
    pub method: Option<String>,
    /// The orders whose refunds the till pays out, with the amounts. A return leaves out its own order.
    pub(crate) payers: Vec<(OrderId, i64)>,
    /// The amount by tax rate, without `earlier_refunds`. `None` if no plan decided it.
    pub(crate) tax: Option<TaxShares>,
    pub(crate) earlier_refunds: Vec<EarlierRefund>,
    /// The refunds to gift cards and passes, as negative amounts. The lines' amount leaves them out.
    pub(crate) cards: Vec<(CardId, i64)>,
}

/// The records that decide a till's refund.
pub(crate) enum RefundSource {
    /// Below feature level 15: the postings of the order and of its [`Order::other_orders`].
    Postings(Vec<Order>),
    Purchase(Box<PurchaseState>, Steps),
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
    pub(crate) performance: PerformanceId,
    /// The terms of the new performance.
    pub(crate) terms: &'t Terms,
    pub(crate) available: &'t QuantityLimits,
    pub(crate) tender: &'t Tender,
    pub(crate) cash_increment: i64,
    pub(crate) by: Actor,
    pub(crate) now_ms: u64,
}

impl PricedReturn {
    /// Returns the sum that goes back to gift cards and passes, as a negative amount in minor units.
    #[must_use]
    pub fn paid_by_cards(&self) -> i64 {
        self.cards.iter().map(|part| part.1).sum()
    }

    /// Prices the return of the tickets at the indices `tickets`.
    pub(crate) fn new(
        order: &Order,
        source: RefundSource,
        tickets: &[usize],
        increment: i64,
    ) -> Result<Self, Refusal> {
        match source {
            RefundSource::Postings(others) => Ok(Self::from_postings(order, &others, tickets, increment)),
            RefundSource::Purchase(state, steps) => {
                Self::plan_return(order, *state, tickets, increment, steps, None).map(|(back, _after)| back)
            }
        }
    }

    /// Prices a branch's void. A branch has no purchases, and reverses only its own unchanged sales.
    pub(crate) fn at_branch(order: &Order, tickets: &[usize], increment: i64) -> Self {
        Self::from_postings(order, &[], tickets, increment)
    }

    pub(super) const fn without_payout(lines: ReceiptLines) -> Self {
        Self {
            lines,
            method: None,
            payers: Vec::new(),
            tax: None,
            earlier_refunds: Vec::new(),
            cards: Vec::new(),
        }
    }

    fn from_postings(order: &Order, others: &[Order], tickets: &[usize], increment: i64) -> Self {
        let lines = ReceiptLines::for_return(order, tickets, increment);
        let price = order.price_of(tickets);
        let own = lines.amount;
        let method = (own > 0).then(|| order.choice.method.clone());
        let mut back = Self { method, ..Self::without_payout(lines) };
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
        self.method = self.payout_method().map(str::to_owned);
    }

    /// Returns the method of the listed payouts.
    pub(super) fn payout_method(&self) -> Option<&'static str> {
        let uses = |method| self.lines.payments.iter().any(|payout| payout.method == method);
        match (uses(TillMethod::Cash), uses(TillMethod::Card)) {
            (true, true) => Some(SPLIT_METHOD),
            (true, false) => Some("cash"),
            (false, true) => Some("card"),
            (false, false) => None,
        }
    }
}

impl PricedExchange {
    /// Prices `seats`, which have their configured prices.
    pub(crate) fn new(
        source: &ExchangeSource,
        refund_source: RefundSource,
        mut seats: Vec<PricedSeat>,
        exchange: TillExchangeTerms<'_>,
    ) -> Result<Self, Refusal> {
        let TillExchangeTerms { performance, terms, available, tender, cash_increment, by, now_ms } =
            exchange;
        let order = &source.order;
        let tickets = source.indices();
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
        let exchange = ExchangeTerms {
            performance,
            terms,
            available,
            kind: SaleKind::Counter,
            by,
            waives_difference: false,
            now_ms,
        };
        let (pricing, replacement) = source.price(&mut seats, exchange)?;
        let sale = PricedSale { places: seats, pricing: Some(Box::new(pricing)) };
        let due = sale.total() - replacement.credit;
        let payments = if due > 0 { tender.sale_payments(due, cash_increment)? } else { Vec::new() };
        let lines = ReceiptLines {
            amount: replacement.credit,
            // The cast is safe: an order has at most 200 tickets.
            used: source.tickets.iter().filter(|ticket| ticket.is_used).count() as u16,
            ..ReceiptLines::for_tickets(order, &tickets)
        };
        let mut back = PricedReturn::without_payout(lines);
        match refund_source {
            RefundSource::Postings(others) => {
                back.add_payouts(&till_shares(order, &others, replacement.refund), cash_increment);
            }
            RefundSource::Purchase(state, steps) => {
                // The order has no id yet, and only its amounts matter.
                let draft = CounterSale {
                    order: OrderId(0),
                    at_ms: now_ms,
                    places: sale.places.clone(),
                    buyer: Buyer::default(),
                    secret: order.secret,
                    method: tender.method().to_owned(),
                    seller: String::new(),
                    reference: String::new(),
                    sold_by: None,
                    pricing: sale.pricing.clone(),
                    payments: payments.clone(),
                    has_marketing_consent: false,
                };
                let mut new = draft.to_order(performance, terms);
                new.purchase_part().replaces = Some(replacement.clone());
                let old_rate = source.terms.rules().tax.map(|tax| tax.rate);
                back.plan_exchange(*state, new, old_rate, cash_increment, steps)?;
            }
        }
        Ok(Self { sale, payments, back, replacement })
    }
}

impl Reader<'_> {
    /// Prices the return of the valid tickets at the indices `tickets`, as `office` would at its group's feature level.
    /// `increment` is the session's [cash rounding increment](super::till::Session::cash_increment).
    pub fn quote_till_return_at_level(
        &self,
        level: Level,
        office: OfficeId,
        order: &Order,
        tickets: &[usize],
        increment: i64,
    ) -> Result<Result<PricedReturn, Refusal>, FatalError> {
        if !office.is_venue_office() {
            return Ok(Ok(PricedReturn::at_branch(order, tickets, increment)));
        }
        Ok(PricedReturn::new(order, self.refund_source(level, order)?, tickets, increment))
    }

    /// Prices a till's exchange of the valid tickets at the indices `tickets` for the seats of `query`. It does not
    /// check that the seats are free, that the seller is the same, or the clerk's permissions.
    pub fn quote_till_exchange_at_level(
        &self,
        level: Level,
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
        let others = read_other_orders(self.open_office_table()?, &order, |id| self.linked_order(id))?;
        let refund_source = self.refund_source(level, &order)?;
        let check = |index: &usize| order.permits(Action::Exchange, Party::Seller, *index, false);
        if let Err(prohibition) = tickets.iter().try_for_each(check) {
            return Ok(Err(prohibition.into()));
        }
        // The cast is safe: an order has at most 200 tickets. Only the index affects the amounts.
        let describe = |index: &usize| ReplacedTicket { index: *index as u8, serial: 0, is_used: false };
        let tickets = tickets.iter().map(describe).collect();
        let rows = self.open_office_table()?;
        let target = ExchangeTarget { performance: query.performance, terms: &new.terms, quoted: &[] };
        let source =
            ExchangeSource::read(level, order, tickets, old.terms, target, rows, |id| self.linked_order(id))?;
        let available = &source.replaced().available(rows, query.performance)?;
        let order = &source.order;
        let price = || -> Result<PricedExchange, Refusal> {
            order.check_exchange_event(new.terms.event, Party::Seller, level)?;
            if query.reservation.is_some() || query.options.is_some() {
                return Err(ExchangeRefusal::FixedPrice.into());
            }
            if query.performance.partition() != order.performance.partition()
                || new.terms.currency != order.currency
            {
                return Err(ExchangeRefusal::OtherPerformance.into());
            }
            order.check_paid_for_exchange(&others, Steps::at(level))?;
            if order.room_for_exchanges(&others) == 0 {
                return Err(ExchangeRefusal::TooManyExchanges.into());
            }
            if old.status == PerformanceStatus::Cancelled {
                return Err(Refusal::PerformanceCancelled);
            }
            let seats = query.seats.iter().map(|seat| at_configured_price(&new.terms, seat));
            let seats = seats.collect::<Result<Vec<_>, _>>()?;
            let terms = &new.terms;
            let tender = query.tender;
            let now_ms = query.now_ms;
            let exchange = TillExchangeTerms {
                performance: query.performance,
                terms,
                available,
                tender,
                cash_increment,
                by: Actor::System,
                now_ms,
            };
            PricedExchange::new(&source, refund_source, seats, exchange)
        };
        Ok(price())
    }

    fn refund_source(&self, level: Level, order: &Order) -> Result<RefundSource, FatalError> {
        let state = if level < levels::TRANSACTIONS { None } else { self.purchase_state(order.id)? };
        Ok(match state {
            Some(state) => RefundSource::Purchase(Box::new(state), Steps::at(level)),
            None => RefundSource::Postings(self.other_orders(order)?),
        })
    }

    fn other_orders(&self, order: &Order) -> Result<Vec<Order>, FatalError> {
        order.other_orders(|id| self.linked_order(id))
    }

    pub(crate) fn linked_order(&self, id: OrderId) -> Result<Order, FatalError> {
        self.order(id)?.ok_or_else(|| {
            FatalError::contradiction(format!("{id} is part of a purchase, but does not exist"))
        })
    }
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
