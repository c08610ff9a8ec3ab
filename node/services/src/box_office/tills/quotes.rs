//! The amounts of a sale, return or exchange before a till makes it. They come from the till's own ledger, so they work
//! offline.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::box_office::counter_pricing::{PricedSale, SaleQuery};
use marquee_ledger::box_office::payments::PaymentTotals;
use marquee_ledger::box_office::till::Tender;
use marquee_ledger::box_office::till_exchange::PricedReturn;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::command::{CancellingParty, PricedSeat};
use marquee_ledger::exchanges::ExchangeRefusal;
use marquee_ledger::money::quote::Payout;
use marquee_ledger::orders::purchase::TillPayment;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, HoldId, OfficeId, Order, OrderId, PerformanceId, Refusal, TicketId};

use crate::box_office::staff_access::TillClerk;
use crate::box_office::staff_orders::load_order;
use crate::box_office::{Parsed, office_level, read_ledger};
use crate::{NodeServices, Problem};

/// The tickets to price, or a reservation.
pub struct QuotedSale {
    /// The performance of the tickets.
    pub performance: PerformanceId,
    /// The reservation that is collected. Its own seats are priced if `items` has none.
    pub reservation: Option<HoldId>,
    /// The price category and concession of each ticket, and any promo code, add-ons and donation.
    pub items: Parsed<(Vec<PricedSeat>, Option<Box<HoldOptions>>)>,
}

/// The tickets whose return to price.
pub struct QuotedReturn {
    /// The order that has the tickets.
    pub order: OrderId,
    /// `None` stands for all valid tickets.
    pub tickets: Option<Vec<TicketId>>,
}

/// The amounts of a till transaction, in minor units.
pub struct TransactionQuote {
    /// The tickets and order lines of the sale. Empty for a return alone.
    pub sold: PricedSale,
    /// The sale's total minus `credit`, before cash rounding.
    pub amount: i64,
    /// The amount that the till refunds or credits for the return.
    pub credit: i64,
    /// The payment method by which the till refunds money, if it refunds any.
    pub refund_tender: Option<String>,
    /// The amount that the payment gateway refunds in addition to `credit`.
    pub online_refund: i64,
    /// The parts of `amount` by means of payment.
    pub totals: PaymentTotals,
    /// The sum that gift cards and passes pay for the return; negative for refunds to them.
    pub gift_cards: i64,
}

/// Prices a sale and a return that are independent of each other.
pub fn quote_transaction(
    clerk: &TillClerk,
    sale: Option<QuotedSale>,
    back: Option<&QuotedReturn>,
    tender: &Tender,
) -> Result<TransactionQuote, Problem> {
    let replica = clerk.context.replica();
    let office = clerk.till.office();
    let increment = cash_increment(clerk)?;
    let mut sold = PricedSale { places: Vec::new(), pricing: None };
    let mut payments = Vec::new();
    if let Some(sale) = sale {
        let level = office_level(replica, office);
        sold = sale.price(replica, tender, |ledger, query| {
            ledger.quote_counter_sale_at_level(level, office, query)
        })?;
        payments = tender.sale_payments(sold.total(), increment)?;
    }
    let returned = back.map(|back| price_return(replica, office, back, increment)).transpose()?;
    let mut quote = TransactionQuote::new(sold, payments, returned, tender);
    if let Some(back) = back.filter(|_back| office.is_venue_office()) {
        quote.online_refund = online_refund(clerk.context.node(), office, back)?;
    }
    Ok(quote)
}

/// Prices an exchange, in which the sale replaces the returned tickets.
pub fn quote_exchange(
    clerk: &TillClerk,
    sale: Option<QuotedSale>,
    back: Option<&QuotedReturn>,
    tender: &Tender,
) -> Result<TransactionQuote, Problem> {
    let replica = clerk.context.replica();
    let office = clerk.till.office();
    let increment = cash_increment(clerk)?;
    let (sale, back) = sale.zip(back).ok_or_else(incomplete_exchange)?;
    let order = exchanged_order(clerk.context.node(), office, Some(back.order), Some(sale.performance))?;
    let tickets = back.indices(&order);
    let level = office_level(replica, office);
    let priced = sale.price(replica, tender, |ledger, query| {
        ledger.quote_till_exchange_at_level(level, order, &tickets, query, increment)
    })?;
    Ok(TransactionQuote::new(priced.sale, priced.payments, Some(priced.back), tender))
}

impl TransactionQuote {
    fn new(
        sold: PricedSale,
        mut payments: Vec<TillPayment>,
        returned: Option<PricedReturn>,
        tender: &Tender,
    ) -> Self {
        let gift_cards = returned.as_ref().map_or(0, PricedReturn::paid_by_cards);
        let mut credit = 0;
        let mut refund_tender = None;
        if let Some(returned) = returned {
            credit = returned.lines.amount;
            refund_tender = returned.method;
            payments.extend(returned.lines.payments);
        }
        let amount = sold.total() - credit;
        Self {
            sold,
            amount,
            credit,
            refund_tender,
            online_refund: 0,
            totals: tender.totals(amount, &payments),
            gift_cards,
        }
    }
}

impl QuotedSale {
    /// Runs one of the ledger's quotes on the sale.
    fn price<T>(
        self,
        replica: &Replica,
        tender: &Tender,
        quote: impl FnOnce(&Reader<'_>, &SaleQuery<'_>) -> Result<Result<T, Refusal>, FatalError>,
    ) -> Result<T, Problem> {
        let (seats, options) = self.items?;
        let query = SaleQuery {
            performance: self.performance,
            seats: &seats,
            reservation: self.reservation,
            tender,
            options: options.as_deref(),
            now_ms: replica.now_ms(),
        };
        Ok(read_ledger(replica, |ledger| quote(ledger, &query))??)
    }
}

impl QuotedReturn {
    /// Returns the indices of the selected tickets that are valid.
    fn indices(&self, order: &Order) -> Vec<usize> {
        let mut tickets = order.valid_ticket_indices();
        if let Some(ids) = &self.tickets {
            // The cast is safe, because an order has at most 200 tickets.
            tickets.retain(|index| ids.contains(&order.id.ticket(*index as u8)));
        }
        tickets
    }
}

/// Loads the order whose tickets are exchanged for seats of `performance`, and checks the conditions that the ledger
/// cannot check.
pub(super) fn exchanged_order(
    node: &dyn NodeServices,
    office: OfficeId,
    order: Option<OrderId>,
    performance: Option<PerformanceId>,
) -> Result<Order, Problem> {
    let (id, performance) = order.zip(performance).ok_or_else(incomplete_exchange)?;
    if !office.is_venue_office() {
        return Err(Problem::invalid(
            "/is_exchange",
            "needs the venue's own box office and feature level 12",
        ));
    }
    let order = load_order(node.replica(), office, id)?;
    if !node.selling().have_same_seller(order.performance, performance) {
        return Err(Refusal::from(ExchangeRefusal::OtherPerformance).into());
    }
    Ok(order)
}

/// Prices the return of the valid tickets at the indices `tickets`.
pub(crate) fn quote_return(
    replica: &Replica,
    office: OfficeId,
    order: &Order,
    tickets: &[usize],
    increment: i64,
) -> Result<PricedReturn, Problem> {
    let level = office_level(replica, office);
    Ok(read_ledger(replica, |ledger| {
        ledger.quote_till_return_at_level(level, office, order, tickets, increment)
    })??)
}

fn incomplete_exchange() -> Problem {
    Problem::invalid("/is_exchange", "needs both a sale and a return")
}

fn cash_increment(clerk: &TillClerk) -> Result<i64, Failure> {
    let session = read_ledger(clerk.context.replica(), |ledger| ledger.till(clerk.till))?.session;
    Ok(session.map_or(0, |session| session.cash_increment))
}

fn price_return(
    replica: &Replica,
    office: OfficeId,
    back: &QuotedReturn,
    increment: i64,
) -> Result<PricedReturn, Problem> {
    if let Some(void) = read_ledger(replica, |ledger| ledger.quote_exchange_void(office, back.order))? {
        return Ok(void);
    }
    let order = load_order(replica, office, back.order)?;
    quote_return(replica, office, &order, &back.indices(&order), increment)
}

fn online_refund(node: &dyn NodeServices, office: OfficeId, back: &QuotedReturn) -> Result<i64, Problem> {
    // An exchange that waits for its card payment has no order yet.
    let order = read_ledger(node.replica(), |ledger| ledger.office_order(office, back.order))?;
    let Some(order) = order else { return Ok(0) };
    let tickets = back.indices(&order);
    if tickets.is_empty() {
        return Ok(0);
    }
    let purchase = node.selling().purchase_view(&order)?;
    let preview =
        purchase.preview_cancellation(&tickets, CancellingParty::Seller, None, node.replica().clock_ms())?;
    Ok(preview
        .payouts
        .iter()
        .filter(|(payout, _amount)| *payout == Payout::Gateway)
        .map(|(_payout, amount)| amount)
        .sum())
}
