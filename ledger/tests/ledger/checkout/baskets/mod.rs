//! Baskets. The ledger is audited after every command.
//!
//! | performance | ticket | order fee | days for a bank transfer |
//! |---|---|---|---|
//! | 0 | 10.00 | 1.00 | 7 |
//! | 1 | 20.00 | 10 % | 3 |
//! | 2 | 30.00 | none | 7 |
//! | 3 | free | none | 7 |

mod after_sales;
mod checkout;
mod own_money;

use std::sync::Arc;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::checkout::basket::{BasketHold, BasketOrder, PlacedBasket};
use marquee_ledger::command::{CancellingParty, HoldRequest, OrderRequest, PaymentChoice, PaymentResult};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer, GatewayRefundState, OrderStatus};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::pricing::{FeeScope, PayLater, SalesRules};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{
    AccountId, Command, EventId, HoldId, Options, Order, OrderId, Outcome, PerformanceId, Refusal, levels,
};

use crate::fixture::{self, HALL, TestLedger, VENUE};
use crate::pricing::order_lines::sale::{cancel, sale};

pub(crate) const PRICES: [i64; 4] = [1_000, 2_000, 3_000, 0];
pub(crate) const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 86_400_000;

/// A ledger with the four performances on sale. Each has its own event, ten seats and a standing area.
pub(crate) struct Shop(pub(crate) TestLedger);

pub(crate) fn performance(index: usize) -> PerformanceId {
    PerformanceId::from_parts(2, VENUE, 2 + index as u64)
}

pub(crate) fn terms(index: usize) -> Terms {
    let tickets = sale("USD", &[PRICES[index]]).tax_included("7");
    let mut tickets = match index {
        0 => tickets.fee(FeeScope::Order, 100, "0"),
        1 => tickets.fee(FeeScope::Order, 0, "10"),
        _ => tickets,
    };
    let days = if index == 1 { 3 } else { 7 };
    tickets.rules.pay_later = Some(PayLater { days, max_tickets: 10, instructions: "IBAN DE00".to_owned() });
    tickets.rules.allows_exchange = true;
    let starts_at_ms = fixture::START_MS + (30 + index as u64) * DAY_MS;
    let event = EventId::from_parts(3, VENUE, 3 + index as u64);
    Terms { event, starts_at_ms, on_sale_until_ms: starts_at_ms, ..tickets.terms(100) }
}

pub(crate) fn seat_request(index: usize, seat: u32) -> HoldRequest {
    HoldRequest { performance: performance(index), ..fixture::hold_seats("ann", &[seat]) }
}

/// Builds the request to pay for holds by card.
pub(crate) fn basket(holds: &[HoldId]) -> BasketOrder {
    let holds = holds.iter().map(|hold| BasketHold::new(*hold, fixture::secret_for("ann"))).collect();
    BasketOrder::new(holds, fixture::guest_buyer("ann"), fixture::sandbox_payment())
}

pub(crate) fn by_transfer(mut request: BasketOrder) -> BasketOrder {
    request.payment =
        PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
    request
}

impl Shop {
    pub(crate) fn new() -> Self {
        Self::with_options(Options::default())
    }

    fn with_options(options: Options) -> Self {
        let mut ledger = TestLedger::with_options(options);
        ledger.level = levels::BASKETS;
        ledger.emits_webhook_events = true;
        ledger.durability = redb::Durability::None;
        let layout = fixture::parse_layout(".......... area:100");
        ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        for index in 0..PRICES.len() {
            let performance = performance(index);
            ledger.apply_command(Command::OpenPerformance { performance, terms: terms(index) }).unwrap();
            ledger
                .apply_command(Command::CountTurnover { performance, clock: UtcOffsets::default(), limit: 9 })
                .unwrap();
        }
        Self(ledger)
    }

    #[track_caller]
    pub(crate) fn apply(&mut self, command: Command) -> Result<Outcome, Refusal> {
        let result = self.0.apply_command(command);
        self.0.audit();
        result
    }

    #[track_caller]
    pub(crate) fn submit(&mut self, command: &Command) -> Result<Outcome, Refusal> {
        let result = self.0.submit(None, command);
        self.0.audit();
        result
    }

    pub(crate) fn hold(&mut self, request: HoldRequest) -> Result<HoldId, Refusal> {
        let outcome = self.0.apply_command(Command::Hold(request))?;
        let Outcome::Held(held) = outcome else { panic!("{outcome:?}") };
        Ok(held.hold)
    }

    /// Returns the basket's expiry time.
    pub(crate) fn join(&mut self, holds: &[HoldId], extend: bool) -> Result<u64, Refusal> {
        let holds = holds.iter().map(|hold| (*hold, fixture::secret_for("ann"))).collect();
        let outcome = self.submit(&Command::JoinHolds { holds, extend })?;
        let Outcome::Extended { expires_at_ms } = outcome else { panic!("{outcome:?}") };
        Ok(expires_at_ms)
    }

    pub(crate) fn place(&mut self, request: BasketOrder) -> Result<PlacedBasket, Refusal> {
        let outcome = self.submit(&Command::OrderHolds(Box::new(request)))?;
        let Outcome::BasketOrdered(placed) = outcome else { panic!("{outcome:?}") };
        Ok(placed)
    }

    pub(crate) fn capture(&mut self, placed: &PlacedBasket) {
        self.apply(fixture::capture_command(placed.first_order, placed.total.amount)).unwrap();
    }

    pub(crate) fn decline(&mut self, order: OrderId) {
        let result = PaymentResult::Declined { code: "declined".to_owned(), message: String::new() };
        self.apply(Command::SettlePayment { order, result }).unwrap();
    }

    pub(crate) fn record_transfer(&mut self, order: OrderId, amount: Option<i64>) {
        let action = DebtAction::InvoicePaid(amount);
        self.apply(Command::SettleDebt(DebtSettlement {
            order,
            action,
            reason: String::new(),
            by: AccountId(9),
        }))
        .unwrap();
    }

    pub(crate) fn wait(&mut self, duration_ms: u64) {
        self.0.now_ms += duration_ms;
        self.apply(Command::ExpireHolds { limit: 1_000 }).unwrap();
    }

    /// Cancels an order as its buyer, and returns the refund.
    pub(crate) fn cancel(&mut self, order: OrderId) -> i64 {
        let refund = cancel(&mut self.0, order, &[], CancellingParty::Buyer).unwrap();
        self.0.audit();
        refund
    }

    pub(crate) fn cancel_performance(&mut self, index: usize) {
        let performance = performance(index);
        self.apply(Command::CancelPerformance { performance, reason: String::new() }).unwrap();
        self.apply(Command::CancelOrders { performance, limit: 1_000 }).unwrap();
    }

    /// Places the order of an exchange.
    pub(crate) fn exchange(&mut self, order: OrderId, hold: HoldRequest) -> OrderId {
        let secret = hold.secret;
        let request = ExchangeRequest {
            order,
            tickets: Vec::new(),
            hold,
            pass: None,
            by: None,
            waives_difference: false,
        };
        let outcome = self.apply(Command::Exchange(Box::new(request))).unwrap();
        let Outcome::Held(held) = outcome else { panic!("{outcome:?}") };
        let request = OrderRequest {
            hold: held.hold,
            secret,
            buyer: Buyer::default(),
            payment: fixture::sandbox_payment(),
        };
        let outcome = self.apply(Command::PlaceOrder(request)).unwrap();
        let Outcome::Ordered { order, .. } = outcome else { panic!("{outcome:?}") };
        order
    }

    /// Reports a dispute or a refund in the gateway's dashboard.
    pub(crate) fn report(&mut self, order: OrderId, amount: i64, act: GatewayRefundState) {
        let intent = format!("pi-{order}");
        self.apply(Command::NoteAtGateway { order, intent, name: "gw".to_owned(), amount, act }).unwrap();
    }

    pub(crate) fn order(&self, id: OrderId) -> Order {
        self.0.read(|reader| reader.order(id)).unwrap().unwrap()
    }

    /// Returns the sum of the refunds and chargebacks of the order's own payment.
    pub(crate) fn returned(&self, id: OrderId) -> i64 {
        let refunds = self.order(id).refunds.into_iter();
        refunds
            .filter(|refund| refund.status.is_owed() || refund.status.is_refunded())
            .map(|refund| refund.amount)
            .sum()
    }

    fn amend(&mut self, index: usize, terms: Terms) {
        self.apply(Command::AmendPerformance { performance: performance(index), terms, keeps_kinds: true })
            .unwrap();
    }

    fn amend_rules(&mut self, index: usize, change: impl FnOnce(&mut SalesRules)) {
        let mut rules = terms(index).rules().clone();
        change(&mut rules);
        self.amend(index, Terms { rules: Some(Arc::new(rules)), ..terms(index) });
    }

    /// Holds a seat in the first three performances. Together they cost 66.00.
    fn fill(&mut self, seat: u32) -> [HoldId; 3] {
        [0, 1, 2].map(|index| self.hold(seat_request(index, seat)).unwrap())
    }

    fn buy(&mut self) -> PlacedBasket {
        let holds = self.fill(0);
        let placed = self.place(basket(&holds)).unwrap();
        self.capture(&placed);
        placed
    }

    fn each<T>(&self, placed: &PlacedBasket, read: impl Fn(&Order) -> T) -> Vec<T> {
        placed.orders.iter().map(|id| read(&self.order(*id))).collect()
    }

    fn statuses(&self, placed: &PlacedBasket) -> Vec<OrderStatus> {
        self.each(placed, |order| order.status)
    }

    fn charges(&self) -> Vec<(OrderId, i64)> {
        let mut charges = Vec::new();
        for (_number, task) in self.0.read(|reader| reader.tasks(0, 1_000)).unwrap() {
            if let OutboxTask::Charge { order, total, .. } = task {
                charges.push((order, total.amount));
            }
        }
        charges
    }
}
