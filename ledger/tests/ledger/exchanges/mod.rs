//! Exchanges and the purchases that they create. The ledger is audited after every command.
//!
//! Seats 0 to 9 cost 10.00, and seats 10 to 19 cost 20.00. `LATER` is one week after `PERFORMANCE`, and costs three
//! times as much.

mod add_ons;
mod attendees;
mod comps;
mod discarded;
mod discounts;
mod donations;
mod donors;
mod free_orders;
mod imported;
mod merge;
pub(crate) mod prices;
mod purchases;
mod races;
mod recovery;
mod refunds;
mod repeated_refunds;
mod rights;
mod sales_totals;
mod sellers;
mod sequences;
mod stock;
mod tills;

use std::sync::Arc;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::{OrderNotice, OutboxTask};
use marquee_ledger::command::{
    Cancellation, CancellingParty, HoldRequest, OrderRequest, PaymentChoice, PlacedHold,
};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::order::{Buyer, GatewayRefundState, OrderStatus, RefundStatus};
use marquee_ledger::pricing::SalesRules;
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{AccountId, Command, Order, OrderId, Outcome, PerformanceId, Refusal, levels};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, VENUE};

const LATER: PerformanceId = PerformanceId::from_parts(2, VENUE, 9);
const WEEK_MS: u64 = 7 * 24 * 3_600_000;
const SUPPORT: Option<AccountId> = Some(AccountId(5));

struct Theater(TestLedger);

fn exchange_rules() -> SalesRules {
    SalesRules { allows_exchange: true, ..SalesRules::default() }
}

fn terms_with(rules: SalesRules) -> Terms {
    Terms { rules: Some(Arc::new(rules)), ..fixture::default_terms() }
}

/// Builds the buyer's request to exchange all tickets.
fn request(order: OrderId, performance: PerformanceId, seats: &[u32]) -> ExchangeRequest {
    let hold = HoldRequest { performance, ..fixture::hold_seats("swap", seats) };
    ExchangeRequest { order, tickets: Vec::new(), hold, pass: None, by: None, waives_difference: false }
}

/// Builds the buyer's request to exchange one ticket.
fn request_one(order: OrderId, ticket: u8, performance: PerformanceId, seat: u32) -> ExchangeRequest {
    ExchangeRequest { tickets: vec![order.ticket(ticket)], ..request(order, performance, &[seat]) }
}

/// Exchanges all tickets for `seats` without a payment, and returns the new order.
pub(crate) fn exchange_as_support(ledger: &mut TestLedger, order: OrderId, seats: &[u32]) -> OrderId {
    let mut theater = Theater(std::mem::replace(ledger, TestLedger::new()));
    let exchange =
        ExchangeRequest { by: SUPPORT, waives_difference: true, ..request(order, PERFORMANCE, seats) };
    let held = theater.hold(exchange).unwrap();
    let new = theater.place(&held, fixture::sandbox_payment()).unwrap();
    *ledger = theater.0;
    new
}

impl Theater {
    /// Like `with_terms`, which is at feature level 12.
    fn at_level_15(terms: Terms) -> Self {
        let mut theater = Self::with_terms(terms);
        theater.0.level = levels::TRANSACTIONS;
        theater
    }

    /// Opens a third performance.
    fn open_third(&mut self, terms: Terms) -> PerformanceId {
        let performance = PerformanceId::from_parts(2, VENUE, 20);
        self.apply(Command::OpenPerformance { performance, terms }).unwrap();
        performance
    }

    fn amend(&mut self, terms: Terms) {
        self.apply(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true }).unwrap();
    }

    /// Returns the payments of the order's purchase, less its refunds.
    fn cost(&self, order: OrderId) -> i64 {
        let purchase = self.0.read(|reader| reader.purchase(order)).unwrap().unwrap();
        purchase.orders.iter().map(|order| order.amount_due() - self.sent([order.id])[0]).sum()
    }

    fn new() -> Self {
        Self::with_terms(terms_with(exchange_rules()))
    }

    /// `terms` apply to `PERFORMANCE` only.
    fn with_terms(terms: Terms) -> Self {
        let mut theater = Self(TestLedger::new());
        theater.0.level = levels::ORDER_LINES;
        theater.0.emits_webhook_events = true;
        let layout = fixture::parse_layout(".......... ,,,,,,,,,,");
        theater.apply(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        let mut later = terms_with(exchange_rules());
        later.starts_at_ms += WEEK_MS;
        later.on_sale_until_ms += WEEK_MS;
        later.prices.iter_mut().for_each(|price| price.amount *= 3);
        for (performance, terms) in [(PERFORMANCE, terms), (LATER, later)] {
            theater.apply(Command::OpenPerformance { performance, terms }).unwrap();
            theater
                .apply(Command::CountTurnover { performance, clock: UtcOffsets::default(), limit: 9 })
                .unwrap();
        }
        theater
    }

    #[track_caller]
    fn apply(&mut self, command: Command) -> Result<Outcome, Refusal> {
        let result = self.0.apply_command(command);
        self.0.audit();
        result
    }

    fn order(&self, id: OrderId) -> Order {
        self.0.read(|reader| reader.order(id)).unwrap().unwrap()
    }

    fn buy(&mut self, seats: &[u32]) -> OrderId {
        let hold = fixture::hold_seats("ann", seats);
        let buyer = fixture::guest_buyer("ann");
        let bought = self.apply(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
        let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
        self.capture(order);
        order
    }

    fn capture(&mut self, order: OrderId) -> OrderStatus {
        self.apply(fixture::capture_command(order, self.order(order).amount_due())).unwrap();
        self.order(order).status
    }

    fn hold(&mut self, request: ExchangeRequest) -> Result<PlacedHold, Refusal> {
        let outcome = self.apply(Command::Exchange(Box::new(request)))?;
        let Outcome::Held(held) = outcome else { panic!("{outcome:?}") };
        Ok(held)
    }

    fn place(&mut self, held: &PlacedHold, payment: PaymentChoice) -> Result<OrderId, Refusal> {
        let hold = held.hold;
        let secret = fixture::secret_for("swap");
        let buyer = Buyer::default();
        let outcome = self.apply(Command::PlaceOrder(OrderRequest { hold, secret, buyer, payment }))?;
        let Outcome::Ordered { order, .. } = outcome else { panic!("{outcome:?}") };
        Ok(order)
    }

    /// Holds and orders an exchange, without capturing its payment.
    fn start(&mut self, request: ExchangeRequest) -> OrderId {
        let held = self.hold(request).unwrap();
        self.place(&held, fixture::sandbox_payment()).unwrap()
    }

    fn exchange(&mut self, request: ExchangeRequest) -> OrderId {
        let order = self.start(request);
        if self.order(order).amount_due() > 0 {
            self.capture(order);
        }
        assert_eq!(self.order(order).status, OrderStatus::Booked);
        order
    }

    /// Cancels the tickets at these indices, or all.
    fn cancel(&mut self, order: OrderId, tickets: &[u8], ground: CancellingParty) {
        let tickets = tickets.iter().map(|index| order.ticket(*index)).collect();
        let reason = String::new();
        let request = Cancellation { order, tickets, ground, reason, by: None, frees_used_seats: false };
        self.apply(Command::Cancel(request)).unwrap();
    }

    /// Reports a dispute or a refund in the gateway's dashboard.
    fn report(&mut self, order: OrderId, amount: i64, act: GatewayRefundState) {
        let intent = format!("pi-{order}");
        let name = format!("gw-{order}");
        self.apply(Command::NoteAtGateway { order, intent, name, amount, act }).unwrap();
    }

    /// Returns the amount that Marquee has asked the gateway to refund from each order's payment.
    fn sent<const N: usize>(&self, orders: [OrderId; N]) -> [i64; N] {
        orders.map(|id| {
            let refunds = self.order(id).refunds.into_iter();
            refunds
                .filter(|refund| refund.status == RefundStatus::Requested)
                .map(|refund| refund.amount)
                .sum()
        })
    }

    fn valid<const N: usize>(&self, orders: [OrderId; N]) -> [usize; N] {
        orders.map(|id| self.order(id).valid_tickets().count())
    }

    fn tasks(&self) -> Vec<OutboxTask> {
        let tasks = self.0.read(|reader| reader.tasks(0, 1_000)).unwrap();
        tasks.into_iter().map(|(_number, task)| task).collect()
    }

    fn notices(&self) -> Vec<(OrderId, OrderNotice)> {
        let notice = |task| {
            if let OutboxTask::Notify { order, notice, .. } = task { Some((order, notice)) } else { None }
        };
        self.tasks().into_iter().filter_map(notice).collect()
    }
}
