//! Revenue and order totals.

use std::collections::BTreeMap;

use marquee_cluster::replica::Failure;
use marquee_ledger::reports::sales_totals::{CurrencySales, UtcOffsets};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Currency, FatalError, Order, OrderId, PerformanceId, SalesTotals};
use serde::{Deserialize, Serialize};

use crate::orders::search::order_search::SCAN_BATCH_SIZE;

/// Revenue and order totals of one or more performances.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RevenueTotals {
    /// Number of paid orders with valid tickets.
    pub booked: u64,
    /// Number of valid tickets.
    pub tickets: u64,
    /// Number of orders with a pending payment.
    pub waiting: u64,
    /// Number of orders whose tickets were all cancelled.
    pub cancelled: u64,
    /// Number of refunds that are pending or wait for a dispute.
    pub refunds_under_way: u64,
    /// Number of refunds that the gateway rejected.
    pub refunds_failed: u64,
    /// Amounts by currency. A performance may have been sold in several currencies.
    pub money: BTreeMap<Currency, RevenueAmounts>,
    /// Valid tickets by price category index. Meaningful only for a single performance.
    pub categories: BTreeMap<u8, CategoryRevenue>,
}

/// Amounts of one currency, in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RevenueAmounts {
    /// Net revenue: captured or invoiced amounts minus `refunded`.
    pub net: i64,
    /// Paid and owed refunds, chargebacks, and reductions of unpaid invoices.
    pub refunded: i64,
    /// The amount to refund if the seller cancels every valid ticket.
    pub at_stake: i64,
}

/// Totals of the valid tickets in one price category.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CategoryRevenue {
    /// Number of tickets.
    pub tickets: u64,
    /// Sum of their prices, in minor units of the order's currency.
    pub amount: i64,
}

impl RevenueTotals {
    /// Adds an order.
    pub fn add(&mut self, order: &Order) {
        let mut totals = SalesTotals::new(UtcOffsets::default(), 0);
        totals.add(order);
        self.add_sales_totals(&totals);
    }

    /// Adds the ledger's counters for a performance.
    pub(crate) fn add_sales_totals(&mut self, turnover: &SalesTotals) {
        // Counts are never negative once the ledger has counted all of the performance's orders.
        let number = |count: i64| u64::try_from(count).unwrap_or(0);
        self.booked += number(turnover.booked);
        self.waiting += number(turnover.waiting);
        self.cancelled += number(turnover.cancelled);
        self.refunds_under_way += number(turnover.refunds_under_way);
        self.refunds_failed += number(turnover.refunds_failed);
        for (currency, sales) in &turnover.sales {
            self.add_currency_sales(*currency, sales);
        }
    }

    pub(crate) fn add_currency_sales(&mut self, currency: Currency, sales: &CurrencySales) {
        let sums = self.money.entry(currency).or_default();
        sums.net += sales.sums.net;
        sums.refunded += sales.sums.refunded;
        sums.at_stake += sales.sums.at_stake;
        for ((category, _concession), sold) in &sales.types {
            let tickets = u64::try_from(sold.tickets).unwrap_or(0);
            let category = self.categories.entry(*category).or_default();
            category.tickets += tickets;
            category.amount += sold.amount;
            self.tickets += tickets;
        }
    }

    /// Replaces the amounts at stake, which assume that whole purchases are canceled, by a cancellation's `refunds`.
    pub fn set_refunds(&mut self, refunds: &BTreeMap<Currency, i64>) {
        self.money.values_mut().for_each(|sums| sums.at_stake = 0);
        for (currency, amount) in refunds {
            self.money.entry(*currency).or_default().at_stake = *amount;
        }
    }

    /// Adds the totals of `other`.
    pub fn merge(&mut self, other: &Self) {
        self.booked += other.booked;
        self.tickets += other.tickets;
        self.waiting += other.waiting;
        self.cancelled += other.cancelled;
        self.refunds_under_way += other.refunds_under_way;
        self.refunds_failed += other.refunds_failed;
        for (currency, sums) in &other.money {
            let known = self.money.entry(*currency).or_default();
            known.net += sums.net;
            known.refunded += sums.refunded;
            known.at_stake += sums.at_stake;
        }
        for (category, takings) in &other.categories {
            let known = self.categories.entry(*category).or_default();
            known.tickets += takings.tickets;
            known.amount += takings.amount;
        }
    }
}

/// Returns the totals of the performances. Uses the ledger's counters where they are complete, and scans the
/// orders otherwise.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn compute_revenue(
    ledger: &Reader<'_>,
    performances: &[PerformanceId],
) -> Result<RevenueTotals, Failure> {
    let mut takings = RevenueTotals::default();
    for performance in performances {
        if let Some(counted) = ledger.sales_totals(*performance)?.filter(SalesTotals::is_complete) {
            takings.add_sales_totals(&counted);
        } else {
            let mut scanned = SalesTotals::new(UtcOffsets::default(), 0);
            try_for_each_order(ledger, *performance, |order| {
                ledger.add_to_sales_totals(&mut scanned, order)
            })?;
            takings.add_sales_totals(&scanned);
        }
    }
    Ok(takings)
}

/// Calls `show` for every order of a performance.
///
/// # Errors
/// If reading the state fails.
pub fn for_each_order(
    ledger: &Reader<'_>,
    performance: PerformanceId,
    mut show: impl FnMut(&Order),
) -> Result<(), Failure> {
    try_for_each_order(ledger, performance, |order| {
        show(order);
        Ok(())
    })
}

/// Like [`for_each_order`], with a callback that reads the ledger too.
///
/// # Errors
/// If a read fails.
pub(crate) fn try_for_each_order(
    ledger: &Reader<'_>,
    performance: PerformanceId,
    mut callback: impl FnMut(&Order) -> Result<(), FatalError>,
) -> Result<(), Failure> {
    let mut after = OrderId(0);
    loop {
        let orders = ledger.performance_orders(performance, Some(after), SCAN_BATCH_SIZE)?;
        orders.iter().try_for_each(&mut callback)?;
        let Some(last) = orders.last().filter(|_last| orders.len() == SCAN_BATCH_SIZE) else { return Ok(()) };
        after = last.id;
    }
}

#[cfg(test)]
mod tests {
    use marquee_cluster::replica::Replica;
    use marquee_ledger::catalog::layout::{Layout, Row, Seat, SeatKind};
    use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
    use marquee_ledger::command::{HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection};
    use marquee_ledger::orders::order::Buyer;
    use marquee_ledger::{Command, EventId, HallId, Outcome, Request};

    use super::*;

    const PERFORMANCE: PerformanceId = PerformanceId::from_parts(2, 1, 2);

    async fn submit_command(replica: &Replica, command: Command) -> Outcome {
        replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap()
    }

    async fn buy(replica: &Replica, seats: &[u32]) -> (OrderId, i64) {
        let secret = Secret(7);
        let selection = Selection::Seats(seats.iter().map(|seat| (*seat, 0)).collect());
        let hold = HoldRequest {
            performance: PERFORMANCE,
            holder: Holder::Guest(1),
            selection,
            secret,
            options: None,
        };
        let email = "ann@example.org".to_owned();
        let buyer = Buyer { account: None, email, name: String::new(), language: String::new() };
        let payment = PaymentChoice {
            gateway: "sandbox".to_owned(),
            method: String::new(),
            return_url: String::new(),
            seller: String::new(),
            connected: None,
            marketing: None,
            checkout: None,
        };
        let bought = submit_command(replica, Command::Buy { hold, buyer, payment }).await;
        let Outcome::Ordered { order, total, .. } = bought else { panic!("{bought:?}") };
        (order, total.amount)
    }

    async fn pay(replica: &Replica, (order, amount): (OrderId, i64)) {
        let result = PaymentResult::Captured { intent: "pi".to_owned(), amount };
        submit_command(replica, Command::SettlePayment { order, result }).await;
    }

    #[tokio::test]
    async fn ledger_counters_match_a_scan_of_the_orders() {
        let (replica, _store) = Replica::in_memory().await;
        let hall = HallId::from_parts(1, 1, 1);
        let seat = |label: u32| Seat {
            label: label.to_string(),
            category: u8::from(label > 4),
            kind: SeatKind::Standard,
            apart: false,
        };
        let layout = Layout {
            sections: vec!["S".to_owned()],
            categories: vec!["A".to_owned(), "B".to_owned()],
            rows: vec![Row { section: 0, label: "1".to_owned(), rank: 0, seats: (1..9).map(seat).collect() }],
            areas: Vec::new(),
            sight: None,
        };
        submit_command(&replica, Command::DefineLayout { hall, version: 1, layout }).await;
        let day_ms = 86_400_000;
        let starts_at_ms = replica.now_ms() + 9 * day_ms;
        let terms = Terms {
            event: EventId::from_parts(3, 1, 3),
            hall,
            layout_version: 1,
            starts_at_ms,
            on_sale_from_ms: 0,
            on_sale_until_ms: starts_at_ms,
            currency: "EUR".parse().unwrap(),
            concessions: vec!["adult".to_owned()],
            prices: (0..2).map(|category| Price { category, concession: 0, amount: 1_000 }).collect(),
            refund: RefundPolicy { until_ms_before: day_ms, share_basis_points: 5_000, halves_up: false },
            ticket_limit: 0,
            hold_ms: 60_000,
            extension_ms: 0,
            payment_ms: 60_000,
            occupancy: None,
            rules: None,
        };
        submit_command(&replica, Command::OpenPerformance { performance: PERFORMANCE, terms }).await;
        pay(&replica, buy(&replica, &[0, 5]).await).await;
        let given_back = buy(&replica, &[1, 2]).await;
        pay(&replica, given_back).await;
        let ground = marquee_ledger::command::CancellingParty::Buyer;
        let order = given_back.0;
        let tickets = vec![given_back.0.ticket(0)];
        let cancel = Command::CancelTickets { order, tickets, ground, reason: String::new(), by: None };
        submit_command(&replica, cancel).await;
        buy(&replica, &[3]).await;

        let state = replica.snapshot().unwrap();
        let by_orders = compute_revenue(&state.ledger().unwrap(), &[PERFORMANCE]).unwrap();
        assert_eq!((by_orders.booked, by_orders.tickets, by_orders.waiting), (2, 3, 1));
        let begin =
            Command::CountTurnover { performance: PERFORMANCE, clock: UtcOffsets::default(), limit: 9 };
        submit_command(&replica, begin).await;
        let state = replica.snapshot().unwrap();
        assert!(state.ledger().unwrap().sales_totals(PERFORMANCE).unwrap().unwrap().is_complete());
        assert_eq!(compute_revenue(&state.ledger().unwrap(), &[PERFORMANCE]).unwrap(), by_orders);
    }
}
