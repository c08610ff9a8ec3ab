//! Order lines at a box office: quotes, the lines on receipts, and the validation of a branch's lines.

use marquee_schema::Level;

use super::allotment::{Consignment, CounterSale};
use super::payments::{MAX_CASH_INCREMENT, SPLIT_METHOD};
use super::till::{ReceiptLines, Tender};
use crate::catalog::terms::{PRICE_MAX, Terms};
use crate::checkout::input::HoldOptions;
use crate::command::PricedSeat;
use crate::holds::hold::Hold;
use crate::ids::{HoldId, OfficeId, OrderId, PerformanceId};
use crate::money::quote::quote;
use crate::orders::order::Order;
use crate::orders::purchase::{TillMethod, TillPayment};
use crate::pricing::promo_codes::{PromoCode, PromoRefusal, normalize_unicode_code};
use crate::pricing::stock::Replaced;
use crate::pricing::{
    Basket, CodeAllowance, CodeDiscount, LineKind, MAX_RULES, MAX_TEXT_CHARS, OrderLine, Percent, Pricing,
    PricingRefusal, QuantityLimits, SaleKind,
};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// Seats with their all-in prices, and their order lines.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PricedSale {
    /// The seats, which the ticket lines refer to by index.
    pub places: Vec<PricedSeat>,
    /// `None` below feature level 12, and for a reservation from before it.
    pub pricing: Option<Box<Pricing>>,
}

/// A sale to price without making it.
#[derive(Debug, Clone, Copy)]
pub struct SaleQuery<'q> {
    /// The performance that the seats belong to.
    pub performance: PerformanceId,
    /// The tickets to price. Only their categories and concessions matter.
    pub seats: &'q [PricedSeat],
    /// The reservation that is collected. Its own seats are priced if `seats` is empty.
    pub reservation: Option<HoldId>,
    /// The payment method, which decides whether the tickets are comps.
    pub tender: &'q Tender,
    /// The promo code, add-ons and donation.
    pub options: Option<&'q HoldOptions>,
    /// The current time, in Unix milliseconds.
    pub now_ms: u64,
}

impl PricedSale {
    /// Returns the amount that the customer pays, before cash rounding.
    #[must_use]
    pub fn total(&self) -> i64 {
        quote(&self.places).total + self.pricing.as_ref().map_or(0, |pricing| pricing.extras())
    }

    /// Returns the order lines.
    #[must_use]
    pub fn lines(&self) -> &[OrderLine] {
        self.pricing.as_ref().map_or(&[], |pricing| &pricing.lines)
    }
}

impl Tender {
    /// Returns the kind of sale to price.
    ///
    /// # Errors
    /// If comps come with a donation, which nothing would pay for.
    pub(crate) fn sale_kind(&self, options: Option<&HoldOptions>) -> Result<SaleKind, PricingRefusal> {
        match (matches!(self, Self::Free { .. }), options.is_some_and(|options| options.donation != 0)) {
            (true, true) => Err(PricingRefusal::InvalidDonation),
            (true, false) => Ok(SaleKind::Comp),
            (false, _) => Ok(SaleKind::Counter),
        }
    }
}

/// Returns the seats of a reservation with their configured prices if its sale must be priced again, or `None` if it
/// is sold as reserved.
pub(crate) fn seats_to_reprice(
    hold: &Hold,
    terms: &Terms,
    kind: SaleKind,
    options: Option<&HoldOptions>,
) -> Result<Option<Vec<PricedSeat>>, Refusal> {
    let has_same_tax = hold.pricing.as_ref().and_then(|pricing| pricing.tax) == terms.rules().tax;
    if kind == SaleKind::Counter && options.is_none() && has_same_tax {
        return Ok(None);
    }
    // A comp does not depend on a ticket type that is still for sale.
    let reprice = |seat: &PricedSeat| {
        at_configured_price(terms, seat)
            .or_else(|refusal| (kind == SaleKind::Comp).then_some(*seat).ok_or(refusal))
    };
    hold.places.iter().map(reprice).collect::<Result<_, _>>().map(Some)
}

/// Prices seats that have their configured prices.
pub(crate) fn price_by_terms(
    level: Level,
    terms: &Terms,
    mut places: Vec<PricedSeat>,
    (kind, at_ms): (SaleKind, u64),
    options: Option<&HoldOptions>,
    code: Option<(&CodeDiscount, CodeAllowance<'_>)>,
    available: &QuantityLimits,
) -> Result<PricedSale, Refusal> {
    let basket = Basket {
        at_ms,
        kind,
        code: code.map(|(discount, _allowance)| discount),
        add_ons: options.map_or(&[], |options| &options.add_ons),
        donation: options.map_or(0, |options| options.donation),
    };
    let allowance = code.map_or(CodeAllowance::UNLIMITED, |(_discount, allowance)| allowance);
    let pricing = terms.price_sale(level, &mut places, &basket, allowance, available)?;
    Ok(PricedSale { places, pricing: Some(Box::new(pricing)) })
}

pub(crate) fn at_configured_price(terms: &Terms, seat: &PricedSeat) -> Result<PricedSeat, Refusal> {
    let mut prices = terms.prices.iter();
    let price = prices.find(|price| (price.category, price.concession) == (seat.category, seat.concession));
    Ok(PricedSeat { price: price.ok_or(Refusal::UnknownPrice)?.amount, ..*seat })
}

impl Reader<'_> {
    /// Prices a sale as `office` would at its group's feature level, from this ledger alone. It does not check that the
    /// seats are free.
    pub fn quote_counter_sale_at_level(
        &self,
        level: Level,
        office: OfficeId,
        query: &SaleQuery<'_>,
    ) -> Result<Result<PricedSale, Refusal>, FatalError> {
        let SaleQuery { performance, seats, reservation, tender, options, now_ms } = *query;
        let consignment = self.latest_consignment(office, performance)?;
        let terms = match (&consignment, office == performance.office()) {
            (Some(consignment), _) => Some(consignment.terms.clone()),
            (None, true) => self.performance(performance)?.map(|sold| sold.terms),
            (None, false) => None,
        };
        let Some(terms) = terms else { return Ok(Err(Refusal::UnknownPerformance)) };
        let mut hold = None;
        if let Some(id) = reservation {
            let open = if office.is_venue_office() { self.reservations(performance)? } else { Vec::new() };
            let Some(found) = open.into_iter().find(|open| open.0 == id) else {
                return Ok(Err(Refusal::UnknownHold));
            };
            hold = Some(found.2);
        }
        let entered = options.map_or("", |options| options.promo_code.trim());
        let code = match &consignment {
            Some(consignment) => {
                let text = normalize_unicode_code(entered);
                let is_entered =
                    |code: &&PromoCode| Some(&code.code) == text.as_ref() && code.is_in_period(now_ms);
                consignment.codes.iter().find(is_entered).cloned()
            }
            None => self.valid_code(performance, entered, now_ms)?,
        };
        if code.is_none() && !entered.is_empty() {
            return Ok(Err(PromoRefusal::Unknown.into()));
        }
        let usage = self.code_usage(
            performance.partition(),
            terms.event,
            code.as_ref().map_or("", |code| &code.code),
        )?;
        let rows = self.open_office_table()?.filter(|_rows| consignment.is_none());
        let available = Replaced::Hold(reservation).available(rows, performance)?;
        let price = || {
            let kind = tender.sale_kind(options)?;
            let at_ms =
                hold.as_ref().and_then(|hold| hold.pricing.as_ref()).map_or(now_ms, |old| old.priced_at_ms);
            let places = match hold.filter(|_hold| seats.is_empty()) {
                Some(hold) => match seats_to_reprice(&hold, &terms, kind, options)? {
                    Some(places) => places,
                    None => return Ok(PricedSale { places: hold.places, pricing: hold.pricing }),
                },
                None => {
                    seats.iter().map(|seat| at_configured_price(&terms, seat)).collect::<Result<_, _>>()?
                }
            };
            let discount = code.as_ref().map(|code| code.discount(&terms)).transpose()?;
            let allowance = code.as_ref().map(|code| code.allowance(usage, None));
            price_by_terms(
                level,
                &terms,
                places,
                (kind, at_ms),
                options,
                discount.as_ref().zip(allowance),
                &available,
            )
        };
        Ok(price())
    }

    /// Returns a branch's allotment of a performance that has the newest terms.
    fn latest_consignment(
        &self,
        office: OfficeId,
        performance: PerformanceId,
    ) -> Result<Option<Consignment>, FatalError> {
        if office.is_venue_office() {
            return Ok(None);
        }
        let mut found = Vec::new();
        for (id, _performance) in
            self.open_allotments(office)?.into_iter().filter(|open| open.1 == performance)
        {
            found.extend(self.consignment(office, id)?);
        }
        Ok(found.into_iter().max_by_key(|consignment| consignment.seq))
    }
}

impl ReceiptLines {
    pub(crate) fn for_sale(
        order: OrderId,
        performance: PerformanceId,
        sale: &PricedSale,
        payments: &[TillPayment],
    ) -> Self {
        Self {
            order,
            performance,
            places: sale.places.clone(),
            amount: sale.total(),
            used: 0,
            lines: sale.lines().to_vec(),
            payments: payments.to_vec(),
        }
    }

    /// Describes the return of an order's tickets at the indices `tickets`, none of which counts as used.
    /// `increment` is the session's [cash rounding increment](super::till::Session::cash_increment).
    ///
    /// It ignores the rest of the purchase, which [`Reader::quote_till_return_at_level`] includes.
    #[must_use]
    pub(crate) fn for_return(order: &Order, tickets: &[usize], increment: i64) -> Self {
        let amount = order.counter_refund_amount(order.price_of(tickets));
        Self { amount, payments: order.till_payouts(amount, increment), ..Self::for_tickets(order, tickets) }
    }

    /// Lists returned tickets and their lines, without any money.
    pub(crate) fn for_tickets(order: &Order, tickets: &[usize]) -> Self {
        let renumber = |line: &OrderLine| {
            let position =
                (0..=u8::MAX).zip(tickets).find(|(_position, index)| Some(**index) == line.ticket());
            let kind = match position {
                Some((position, _index)) if matches!(line.kind, LineKind::Ticket(_)) => {
                    LineKind::Ticket(position)
                }
                Some((position, _index)) => LineKind::TicketFee(position),
                None => line.kind.clone(),
            };
            OrderLine { kind, ..line.clone() }
        };
        Self {
            order: order.id,
            performance: order.performance,
            places: tickets
                .iter()
                .filter_map(|index| order.tickets.get(*index).filter(|_ticket| order.kind().is_admission()))
                .map(|ticket| ticket.place)
                .collect(),
            amount: 0,
            used: 0,
            lines: order.lines_reversed_by(tickets).map(renumber).collect(),
            payments: Vec::new(),
        }
    }

    /// Returns the price of the tickets and of the order fees, add-ons and donation that go with them.
    #[must_use]
    pub fn price(&self) -> i64 {
        let extras = self
            .lines
            .iter()
            .filter(|line| line.ticket().is_none() || self.places.is_empty())
            .map(OrderLine::amount);
        quote(&self.places).total + extras.sum::<i64>()
    }
}

impl Pricing {
    /// Returns whether the lines are well-formed, within the limits, and sum to the prices of `seats`.
    pub(crate) fn is_valid_for(&self, seats: &[PricedSeat]) -> bool {
        let is_amount = |amount: i64| (0..=PRICE_MAX).contains(&amount);
        let is_text = |text: &str| text.chars().count() <= MAX_TEXT_CHARS;
        let is_line = |line: &OrderLine| {
            [line.list_price, line.discount, line.net, line.tax].into_iter().all(is_amount)
                && line.tax_rate.map_or(line.tax == 0, |rate| rate <= Percent::WHOLE)
                && is_text(&line.name)
                && !matches!(&line.kind, LineKind::AddOn { key, quantity } if *quantity == 0 || !is_text(key))
        };
        let has_line = |(index, seat): (u8, &PricedSeat)| {
            self.lines.iter().filter(|line| line.kind == LineKind::Ticket(index)).count() == 1
                && is_amount(seat.price)
        };
        // Each ticket has one line and its fees. The order has fees, add-ons and one donation.
        self.lines.len() <= (seats.len() + 2) * (MAX_RULES + 1)
            && self.lines.iter().all(is_line)
            && (0..=u8::MAX).zip(seats).all(has_line)
            && self.is_consistent_with(seats.iter().map(|seat| seat.price), self.total())
            && self.tax.is_none_or(|tax| tax.rate <= Percent::WHOLE)
            && self.code.as_ref().is_none_or(|code| is_text(&code.code))
    }
}

impl CounterSale {
    /// Returns whether the lines and payments of a reported sale add up. The seats must have been validated.
    pub(crate) fn has_valid_amounts(&self) -> bool {
        let is_payment = |payment: &TillPayment| {
            let max = if payment.method == TillMethod::Cash { MAX_CASH_INCREMENT } else { 0 };
            (1..=self.total()).contains(&payment.amount)
                && (-max.min(payment.amount)..=max).contains(&payment.rounding)
        };
        let methods = self.payments.iter().map(|payment| payment.method);
        let has_payments = || {
            let has_methods = match self.method.as_str() {
                SPLIT_METHOD => methods.eq([TillMethod::Card, TillMethod::Cash]),
                other => other == "cash" && methods.eq([TillMethod::Cash]),
            };
            has_methods
                && self.payments.iter().all(is_payment)
                && self.payments.iter().map(|payment| payment.amount).sum::<i64>() == self.total()
        };
        self.pricing.as_ref().is_none_or(|pricing| pricing.is_valid_for(&self.places))
            && (self.payments.is_empty() || has_payments())
    }
}
