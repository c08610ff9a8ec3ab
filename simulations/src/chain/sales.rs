//! Plans each day's orders, and places the online ones with their payments, invoices, refunds and disputes.

use std::collections::BTreeMap;
use std::ops::Range;

use anyhow::{Context as _, bail, ensure};
use marquee_ledger::accounting::documents::{DocumentCommand, DocumentHeading, DocumentRequest, TicketLabel};
use marquee_ledger::command::{
    CancellingParty, HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection,
};
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer, GatewayRefundState, OrderStatus};
use marquee_ledger::payments::bank_transfer::BankPayment;
use marquee_ledger::{BookingNumber, Command, OrderId, OrganizationId, Outcome, TicketId};
use marquee_state::accounts::Role;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::program::{FREE_CONCESSION, GUEST_WEEKDAY, Screening, venue_name};
use super::{DayOffset, Generator, SampleOrder, people, run_batched};

/// The longest time between an order and its performance. The program always reaches that far.
const ADVANCE_DAYS_MAX: i64 = 6;
/// The number of days during which a customer buys.
const CUSTOMER_LIFETIME_DAYS: u64 = 60;
const ORDERS_PER_CUSTOMER: u64 = 3;
/// Customers whose number is a multiple of this have an account.
const ACCOUNT_EVERY: u64 = 8;
const DISPUTE_DAYS: i64 = 7;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OrderKind {
    Card,
    Invoiced,
    /// Invoiced, and listed in the truth.
    Sample,
    Free,
    /// Canceled by the seller on the next day.
    Refunded,
    /// Disputed at once. The seller wins after [`DISPUTE_DAYS`].
    Disputed,
    /// Paid on the next day.
    BankTransfer,
    Till,
}

pub(super) struct OrderPlan {
    pub(super) kind: OrderKind,
    pub(super) screening: Screening,
    pub(super) secret: Secret,
    seats: Range<u32>,
    buyer: Buyer,
    has_account: bool,
    has_consent: bool,
}

pub(super) struct PlacedOrder {
    pub(super) plan: OrderPlan,
    pub(super) id: OrderId,
    pub(super) total: i64,
}

impl Generator {
    pub(super) fn plan_orders(&mut self, day: DayOffset) -> anyhow::Result<Vec<OrderPlan>> {
        let age = day.unsigned_abs();
        let guest_screen = self.screens.len() - 1;
        let mut random = StdRng::seed_from_u64(self.options.seed.rotate_left(32) ^ age);
        let count = guest_screen as u64 * u64::from(self.options.orders_per_performance);
        let new_customers = count.div_ceil(ORDERS_PER_CUSTOMER);
        let mut plans = Vec::new();
        // The extra order is the guest's.
        for index in 0..=count {
            let is_guest = index == count;
            let kind =
                if index == 0 || is_guest { OrderKind::Sample } else { order_kind(age * count + index) };
            let is_last_sample = day == 0 && index == 0;
            let (advance, customer_step): (i64, u64) = match kind {
                OrderKind::Sample if is_guest => {
                    (GUEST_WEEKDAY - day.rem_euclid(7), people::HYPHENATED_EVERY)
                }
                OrderKind::Sample => (ADVANCE_DAYS_MAX, people::HYPHENATED_EVERY),
                OrderKind::BankTransfer => (ADVANCE_DAYS_MAX, ACCOUNT_EVERY),
                OrderKind::Till => (0, 1),
                OrderKind::Refunded => (random.random_range(1..=ADVANCE_DAYS_MAX), 1),
                OrderKind::Card | OrderKind::Invoiced | OrderKind::Free | OrderKind::Disputed => {
                    (random.random_range(0..=ADVANCE_DAYS_MAX), 1)
                }
            };
            let drawn: u64 =
                random.random_range(age * new_customers..(age + CUSTOMER_LIFETIME_DAYS) * new_customers);
            let customer = drawn - drawn % customer_step;
            let mut buyer = people::customer(customer);
            let mut screen = if is_guest { guest_screen } else { random.random_range(0..guest_screen) };
            let mut tickets: u32 = random.random_range(1..=3);
            if is_last_sample {
                screen = 0;
                tickets = 2;
                buyer.email.clone_from(&self.truth.customer.email);
                people::SAMPLE_CUSTOMER_NAME.clone_into(&mut buyer.name);
                self.accounts.insert(buyer.email.clone(), self.truth.customer.account);
            }
            let screening =
                &mut self.program.get_mut(&(day + advance)).context("the day has no program")?[screen];
            let seats = screening.next_seat..screening.next_seat + tickets;
            screening.next_seat = seats.end;
            plans.push(OrderPlan {
                kind,
                screening: screening.clone(),
                secret: Secret(random.random()),
                seats,
                buyer,
                has_account: customer.is_multiple_of(ACCOUNT_EVERY),
                has_consent: customer.is_multiple_of(3),
            });
        }
        Ok(plans)
    }

    pub(super) async fn sell_online(
        &mut self,
        day: DayOffset,
        mut plans: Vec<OrderPlan>,
    ) -> anyhow::Result<()> {
        self.assign_accounts(&mut plans).await?;
        let outcomes = self
            .submit(plans.iter().map(OrderPlan::purchase).collect())
            .await
            .context("failed to place an order")?;
        let mut orders = Vec::new();
        let mut payments = Vec::new();
        let mut after_sales = Vec::new();
        for (plan, outcome) in plans.into_iter().zip(outcomes) {
            let Outcome::Ordered { order: id, total, .. } = outcome else {
                bail!("a purchase returned {outcome:?}")
            };
            let kind = plan.kind;
            let organization = self.truth.seller(plan.screening.is_guest).organization;
            let order = PlacedOrder { plan, id, total: total.amount };
            if !matches!(kind, OrderKind::Free | OrderKind::BankTransfer) {
                let result = PaymentResult::Captured { intent: order.intent(), amount: order.total };
                payments.push(Command::SettlePayment { order: id, result });
            }
            if matches!(kind, OrderKind::Invoiced | OrderKind::Sample | OrderKind::BankTransfer) {
                after_sales.push(order.invoice(organization));
            } else if kind == OrderKind::Disputed {
                after_sales.push(order.dispute(GatewayRefundState::Disputed));
            }
            orders.push(order);
        }
        for outcome in self.submit(payments).await.context("failed to settle a payment")? {
            ensure!(
                outcome == Outcome::Settled { status: OrderStatus::Booked },
                "a payment returned {outcome:?}"
            );
        }
        self.submit(after_sales).await.context("failed to issue an invoice or open a dispute")?;
        orders.into_iter().try_for_each(|order| self.record_sale(day, order))
    }

    /// Adds an order to the truth, and schedules its scans or its follow-up.
    pub(super) fn record_sale(&mut self, day: DayOffset, order: PlacedOrder) -> anyhow::Result<()> {
        let date = self.date(day)?;
        let kind = order.plan.kind;
        if !matches!(kind, OrderKind::Till | OrderKind::BankTransfer) {
            self.record_customer(&order);
        }
        let seller = self.truth.seller(order.plan.screening.is_guest);
        if kind == OrderKind::Sample {
            let invoice = self.replica.snapshot()?.ledger()?.current_document(order.id)?;
            seller.samples.push(SampleOrder {
                id: order.id,
                date: date.clone(),
                name: order.plan.buyer.name.clone(),
                email: order.plan.buyer.email.clone(),
                booking_number: BookingNumber::from(order.id).to_string(),
                invoice_number: invoice.context("a sample order has no invoice")?.number.to_string(),
                ticket: order.id.ticket(0),
                performance: order.plan.screening.id,
                event: order.plan.screening.event,
            });
        }
        let totals = seller.days.entry(date).or_default();
        totals.orders += 1;
        totals.tickets += order.ticket_count();
        totals.sold += order.total;
        let queue = match kind {
            OrderKind::Refunded => self.follow_ups.entry(day + 1),
            OrderKind::BankTransfer => {
                seller.open_transfers.push(order.id);
                self.follow_ups.entry(day + 1)
            }
            OrderKind::Disputed => {
                seller.open_disputes.push(order.id);
                self.follow_ups.entry(day + DISPUTE_DAYS)
            }
            OrderKind::Card | OrderKind::Invoiced | OrderKind::Sample | OrderKind::Free | OrderKind::Till => {
                self.admissions.entry(order.plan.screening.day)
            }
        };
        queue.or_default().push(order);
        Ok(())
    }

    /// Books the day's bank transfers, dispute decisions and refunds. The guest has none.
    pub(super) async fn follow_up(&mut self, day: DayOffset) -> anyhow::Result<()> {
        let by = self.truth.chain.owner.account;
        let mut canceled = Vec::new();
        let mut settlements = Vec::new();
        for order in self.follow_ups.remove(&day).unwrap_or_default() {
            if order.plan.kind == OrderKind::BankTransfer {
                let payment =
                    BankPayment::new(order.id, None, self.time_ms(day, 0), "Bank statement".to_owned(), by);
                let command = Command::RecordPayment(Box::new(payment));
                self.replica
                    .submit(None, command)
                    .await?
                    .result
                    .context("failed to record a bank transfer")?;
                self.truth.chain.open_transfers.retain(|id| *id != order.id);
                self.record_customer(&order);
            } else if order.plan.kind == OrderKind::Disputed {
                settlements.push(order.dispute(GatewayRefundState::DisputeWon));
                self.truth.chain.open_disputes.retain(|id| *id != order.id);
            } else {
                canceled.push(order);
            }
        }
        let cancellations = canceled.iter().map(|order| Command::CancelTickets {
            order: order.id,
            tickets: order.tickets(),
            ground: CancellingParty::Seller,
            reason: "The customer is ill".to_owned(),
            by: Some(by),
        });
        let outcomes = self.submit(cancellations.collect()).await.context("failed to cancel an order")?;
        let date = self.date(day)?;
        let totals = self.truth.chain.days.entry(date).or_default();
        for (order, outcome) in canceled.iter().zip(outcomes) {
            let Outcome::Refunding { refund: Some(refund), amount } = outcome else {
                bail!("a cancellation returned {outcome:?}");
            };
            settlements.push(Command::SettleRefund { order: order.id, refund, result: Ok(()) });
            totals.canceled += order.ticket_count();
            totals.refunded += amount.amount;
            let customer = self.truth.chain.customers.entry(order.plan.buyer.email.clone()).or_default();
            customer.tickets -= order.ticket_count();
            customer.net_spend -= amount.amount;
        }
        self.submit(settlements).await.map(drop).context("failed to settle a refund or a dispute")
    }

    fn record_customer(&mut self, order: &PlacedOrder) {
        let seller = self.truth.seller(order.plan.screening.is_guest);
        let customer = seller.customers.entry(order.plan.buyer.email.clone()).or_default();
        customer.orders += 1;
        customer.tickets += order.ticket_count();
        customer.net_spend += order.total;
        customer.has_consent |= order.plan.has_consent;
    }

    /// Signs the buyers in, after creating the accounts that they lack.
    async fn assign_accounts(&mut self, plans: &mut [OrderPlan]) -> anyhow::Result<()> {
        let missing =
            plans.iter().filter(|plan| plan.has_account && !self.accounts.contains_key(&plan.buyer.email));
        let names: BTreeMap<String, String> =
            missing.map(|plan| (plan.buyer.email.clone(), plan.buyer.name.clone())).collect();
        let mut creations = Vec::new();
        for (email, name) in &names {
            creations.push(people::create_account(
                &self.replica,
                &self.password,
                email,
                name,
                Role::Customer,
            ));
        }
        let logins = run_batched(creations.into_iter()).await?;
        self.accounts.extend(logins.into_iter().map(|login| (login.email, login.account)));
        for plan in plans {
            plan.buyer.account = self.accounts.get(&plan.buyer.email).copied();
        }
        Ok(())
    }
}

/// Orders are numbered from today backward. The remainders are small, so that even a tiny chain has every kind.
fn order_kind(number: u64) -> OrderKind {
    let shares: [(u64, u64, OrderKind); 6] = [
        (307, 1, OrderKind::BankTransfer),
        (997, 2, OrderKind::Disputed),
        (7, 3, OrderKind::Till),
        (31, 4, OrderKind::Refunded),
        (37, 5, OrderKind::Free),
        (19, 6, OrderKind::Invoiced),
    ];
    let found = shares.into_iter().find(|&(period, remainder, _kind)| number % period == remainder);
    found.map_or(OrderKind::Card, |(_period, _remainder, kind)| kind)
}

impl OrderPlan {
    pub(super) fn selection(&self) -> Selection {
        let concession = if self.kind == OrderKind::Free { FREE_CONCESSION } else { 0 };
        Selection::Seats(self.seats.clone().map(|seat| (seat, concession)).collect())
    }

    fn purchase(&self) -> Command {
        let (gateway, method) = if self.kind == OrderKind::BankTransfer {
            (BANK_TRANSFER_GATEWAY, BANK_TRANSFER_GATEWAY)
        } else {
            ("sandbox", "card_ok")
        };
        Command::Buy {
            hold: HoldRequest {
                performance: self.screening.id,
                holder: self.buyer.account.map_or(Holder::Guest(self.secret.0), Holder::Account),
                selection: self.selection(),
                secret: self.secret,
                options: None,
            },
            buyer: self.buyer.clone(),
            payment: PaymentChoice {
                gateway: gateway.to_owned(),
                method: method.to_owned(),
                return_url: "https://chain.example/bookings/".to_owned(),
                seller: people::seller_name(self.screening.is_guest).to_owned(),
                connected: None,
                marketing: MarketingChoice::at_checkout(self.has_consent),
                checkout: None,
            },
        }
    }
}

impl PlacedOrder {
    pub(super) fn tickets(&self) -> Vec<TicketId> {
        (0..self.plan.seats.len() as u8).map(|index| self.id.ticket(index)).collect()
    }

    fn ticket_count(&self) -> i64 {
        self.plan.seats.len() as i64
    }

    fn intent(&self) -> String {
        format!("pi_{}", self.id)
    }

    fn dispute(&self, act: GatewayRefundState) -> Command {
        let name = format!("dp_{}", self.id);
        Command::NoteAtGateway { order: self.id, intent: self.intent(), name, amount: self.total, act }
    }

    fn invoice(&self, organization: OrganizationId) -> Command {
        let OrderPlan { screening, buyer, seats, .. } = &self.plan;
        let heading = DocumentHeading {
            organization,
            seller: people::seller_name(screening.is_guest).to_owned(),
            street_address: people::STREET_ADDRESS.to_owned(),
            tax_number: people::TAX_NUMBER.to_owned(),
            event: screening.title.clone(),
            venue: venue_name(screening.venue),
            language: "en".to_owned(),
            utc_offset_s: 0,
            supply_utc_offset_s: 0,
        };
        let billing_address = format!("{}\n12 Elm Street\nDenver, CO 80204", buyer.name);
        let tickets = vec![TicketLabel::default(); seats.len()];
        let request = DocumentRequest { order: self.id, billing_address, heading, tickets };
        Command::Document(DocumentCommand::Issue(Box::new(request)))
    }
}
