//! Raising the feature level to the newest one in the middle of a sequence.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::money::OrderAccount;
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{Command, Order, levels};
use marquee_schema::Level;

use super::books::{OpenBalances, OrderBooks, journal_rows};
use super::oracle::Invariant;
use super::policy::Intent;
use super::steps::checkout::sales_rules;
use super::steps::codes::create_codes;
use super::steps::counter::{BRANCH_TILL, OPENING_FLOAT};
use super::world::World;
use crate::fixture::PERFORMANCE;

impl World {
    /// Opens the books with the [model's amounts](super::opening_books), which the conversion must produce too.
    pub(super) fn upgrade(&mut self, level: Level) {
        let orders = self.all_orders();
        let tasks = self.all_tasks();
        let earlier = std::mem::replace(&mut self.ledger.level, level);
        self.upgraded_at_ms = self.ledger.now_ms;
        for till in &mut self.counters.tills {
            till.before_upgrade = [till.drawer - OPENING_FLOAT, till.terminal];
        }
        let branch = self.counters.tills[BRANCH_TILL].id;
        for number in self.ledger.read(|reader| reader.receipt_numbers(branch, u64::MAX, 999)).unwrap() {
            let receipt = self.receipt(BRANCH_TILL, number);
            if orders.iter().any(|order| Some(order.id) == receipt.ticket_order_id()) {
                self.counters.older_branch_sales.push(receipt);
            }
        }
        self.books.days = self.daily_sales();
        self.books.last_row = journal_rows(&self.ledger, 0).into_keys().next_back().unwrap_or(0);
        orders.iter().for_each(|order| self.open_books(order));
        for order in &orders {
            self.check_opening_money(self.index_of(order.id));
            self.check_chain(order.purchase_id());
        }
        // The older rules count a payment that got no seats on no day.
        let sales = self.books.orders.values().filter(|books| books.was_booked());
        let revenue: i64 = sales.map(OrderBooks::net_revenue).sum();
        self.require(self.books.days.values().sum::<i64>() == revenue, Invariant::SalesTotalsMatch, &revenue);
        self.check_code_usage(Intent::Ordinary);
        let is_disputed = |order: &Order| {
            order
                .refunds
                .iter()
                .any(|entry| entry.status.gateway_state() == Some(GatewayRefundState::Disputed))
        };
        let states = [
            (!self.shop.holds.is_empty(), "UpgradedWithHold"),
            (tasks.iter().any(|task| matches!(task.1, OutboxTask::Refund { .. })), "UpgradedWithRefundTask"),
            (orders.iter().any(is_disputed), "UpgradedWithDispute"),
            (orders.iter().any(Order::has_exchanges), "UpgradedWithExchange"),
            (orders.iter().any(Order::awaits_transfer), "UpgradedWithTransfer"),
            (orders.iter().any(|order| order.pricing.is_none()), "UpgradedWithoutLines"),
            (self.purchases.iter().any(|purchase| purchase.order.is_none()), "UpgradedWithBranchReport"),
        ];
        self.reached.extend(states.into_iter().filter_map(|(is_reached, name)| is_reached.then_some(name)));
        if earlier < levels::ORDER_LINES {
            create_codes(&mut self.ledger, self.terms.currency);
            let terms = Terms { rules: Some(sales_rules(&mut self.rng, true)), ..self.terms.clone() };
            let amend = Command::AmendPerformance {
                performance: PERFORMANCE,
                terms: terms.clone(),
                keeps_kinds: true,
            };
            if self.apply(amend).is_some() {
                self.terms = terms;
            }
        }
    }

    /// Converts an older purchase with a report that moves no money: a refund that failed in the gateway's dashboard.
    pub(super) fn convert_purchase(&mut self) -> Option<()> {
        let index = self.pick_captured_purchase()?;
        let order = self.purchases[index].id;
        let is_stored = |world: &Self| {
            world.ledger.read(|reader| reader.purchase_state(order)).unwrap().unwrap().is_stored
        };
        (self.purchases[index].placed_at_ms < self.upgraded_at_ms && !is_stored(self)).then_some(())?;
        let orders = self.all_orders();
        let tasks = self.all_tasks();
        let days = self.daily_sales();
        let intent = format!("pi-{order}");
        let name = "failed".to_owned();
        let act = GatewayRefundState::RefundFailed;
        self.apply(Command::NoteAtGateway { order, intent, name, amount: 10, act }).unwrap();
        let is_same = orders.into_iter().zip(self.all_orders()).all(|(before, mut after)| {
            after.refunds.truncate(after.refunds.len() - usize::from(after.id == order));
            Order { changed_at_index: after.changed_at_index, ..before } == after
        });
        let holds = is_same && is_stored(self) && tasks == self.all_tasks() && days == self.daily_sales();
        self.require(holds, Invariant::ConversionChangesNothing, &order);
        self.reached.insert("Converted");
        Some(())
    }

    fn open_books(&mut self, order: &Order) {
        let purchase = self.ledger.read(|reader| reader.purchase_state(order.id)).unwrap().unwrap().purchase;
        let account = purchase.account(order.id).unwrap();
        let mut books = self.opening_books(self.index_of(order.id));
        books.tickets = self.check_prices(order);
        let sold = books.lines.iter().filter(|line| line.is_sold);
        self.books.chains.entry(order.purchase_id()).or_default().reduced +=
            sold.map(|line| (line.price - line.open).gross()).sum::<i64>();
        let payments = purchase.payments.iter().filter(|payment| payment.order == order.id);
        books.money = payments.map(|payment| (payment.tender, payment.held)).collect();
        books.unjournaled = if order.pricing.is_none() { books.open() } else { 0 };
        let billed = self.billed_amounts(order.id);
        self.books.older_bills.extend(billed.map(|billed| (order.id, billed)));

        let owed = order.refunds.iter().filter(|refund| refund.status.is_owed()).map(|refund| refund.amount);
        let OrderAccount { receivable, charged_back, bad_debt, forfeited, .. } = *account;
        let converted = (
            Vec::from_iter(account.lines.iter().map(|line| (line.is_sold, line.open(), line.charged_back))),
            OpenBalances { receivable, charged_back, owed: owed.sum(), bad_debt, forfeited },
        );
        let lines = books
            .lines
            .iter()
            .map(|line| (line.is_sold, line.open, line.is_charged_back.then_some(line.taken)));
        let expected = (Vec::from_iter(lines), books.balances);
        let is_same = converted == expected && account.charged() - charged_back == order.net_revenue();
        self.require(is_same, Invariant::ConversionChangesNothing, &(order.id, converted, expected));
        self.books.orders.insert(order.id, books);
    }

    pub(super) fn all_orders(&self) -> Vec<Order> {
        self.ledger.read(|reader| {
            self.performances()
                .flat_map(|id| reader.performance_orders(id, None, usize::MAX).unwrap())
                .collect()
        })
    }

    pub(super) fn all_tasks(&self) -> Vec<(u64, OutboxTask)> {
        self.ledger.read(|reader| reader.tasks(0, usize::MAX)).unwrap()
    }
}
