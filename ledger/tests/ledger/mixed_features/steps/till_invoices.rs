//! Sequences in which staff record, reverse and write off the payments of a basket that a till sold on invoice, while
//! its tickets are exchanged or canceled.
//!
//! The model predicts each invoice's receivable and revenue, and the payment and ticket of every unpaid refund.

use std::collections::BTreeSet;

use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{Operation, RequestedSeats, Sale, Tender, TillTransaction};
use marquee_ledger::command::{CancellingParty, Secret};
use marquee_ledger::money::{PaymentReversal, TillSettlement, owed_refunds};
use marquee_ledger::orders::order::{Buyer, PaymentStatus};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::{AccountId, Command, Order, OrderId, Refusal};

use crate::box_office::basket_till::{BasketTill, CASH, seat, tickets, till_id, whole};
use crate::checkout::baskets::performance;
use crate::gift_cards::cancellation;
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::{SEARCH_SEQUENCES_MAX, selected_seeds};

const STEPS: usize = 20;
const STAFF: AccountId = AccountId(9);
/// The price of a ticket for each performance, with its percentage fee.
const PRICES: [i64; 3] = [1_000, 2_200, 3_000];
/// The first performance has the basket's fixed fee.
const FIXED_FEE: i64 = 100;

/// A step on the invoice at an index.
type Action = fn(&mut Model, usize) -> Option<()>;

const ACTIONS: &[(usize, Action)] = &[
    (6, Model::pay),
    (6, Model::reverse),
    (1, Model::pay_at_till),
    (1, Model::write_off),
    (2, Model::cancel),
    (2, Model::pay_refund),
    (1, Model::exchange),
];

struct Model {
    till: BasketTill,
    rng: fastrand::Rng,
    invoices: Vec<Invoice>,
    refunds: Vec<Refund>,
    reached: BTreeSet<&'static str>,
}

#[derive(Debug, Default)]
struct Invoice {
    performance: usize,
    /// The invoiced order, followed by the one that has replaced its ticket.
    orders: Vec<OrderId>,
    /// The price of the ticket until it is canceled.
    ticket: i64,
    fee: i64,
    receivable: i64,
    written_off: i64,
    /// The payments that staff recorded and have not reversed.
    recorded: i64,
    /// The money that arrived for the invoice and has not left.
    held: i64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Refund {
    payer: OrderId,
    order: OrderId,
    amount: i64,
}

#[test]
fn random_sequences_keep_each_invoice_its_own_money() {
    let goals = [
        "ExcessReversed",
        "RefundDropped",
        "ExchangedMoneyStays",
        "RefundedMoneyStays",
        "RefundBesideUnpaidInvoice",
        "RefundFromOtherInvoice",
        "UnpaidFeeEnded",
        "PaidAtTill",
    ];
    let actions: Vec<Action> =
        ACTIONS.iter().flat_map(|(weight, action)| std::iter::repeat_n(*action, *weight)).collect();
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut model = Model::new(seed);
        for _step in 0..STEPS {
            model.till.0.0.now_ms += 1;
            let action = actions[model.rng.usize(..actions.len())];
            let index = model.rng.usize(..model.invoices.len());
            action(&mut model, index);
            model.check();
        }
        model.reached
    });
}

impl Invoice {
    fn paid(&self) -> i64 {
        self.ticket + self.fee - self.receivable - self.written_off
    }

    /// Returns the paid amount, unless an exchange has spent it.
    fn reversible(&self) -> i64 {
        if self.orders.len() > 1 { 0 } else { self.paid() }
    }

    /// Lowers the unpaid amounts, and returns the rest of `amount`.
    fn settle(&mut self, mut amount: i64) -> i64 {
        for unpaid in [&mut self.receivable, &mut self.written_off] {
            let part = amount.min(*unpaid);
            *unpaid -= part;
            amount -= part;
        }
        amount
    }
}

impl Model {
    fn new(seed: u64) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut till = BasketTill::open_at_newest_level();
        let mut dates = vec![0, 1, 2];
        rng.shuffle(&mut dates);
        dates.truncate(rng.usize(2..=3));
        let sale = till.sell(tickets(&dates, 0), &[], Tender::Invoice { to: "School".to_owned() }).unwrap();
        let invoices = dates.into_iter().zip(sale.orders).map(|(performance, order)| {
            let ticket = PRICES[performance];
            let fee = if performance == 0 { FIXED_FEE } else { 0 };
            Invoice {
                performance,
                orders: vec![order],
                ticket,
                fee,
                receivable: ticket + fee,
                ..Invoice::default()
            }
        });
        Self { till, rng, invoices: invoices.collect(), refunds: Vec::new(), reached: BTreeSet::new() }
    }

    fn pay(&mut self, index: usize) -> Option<()> {
        let all: i64 = self.invoices.iter().map(|invoice| invoice.receivable).sum();
        let entered = self.rng.choice([None, None, Some(700), Some(all), Some(all + 50)])?;
        let amount = entered.unwrap_or(self.invoices[index].receivable);
        assert_eq!(self.settle_debt(index, DebtAction::InvoicePaid(entered)), amount > 0);
        self.invoices[index].recorded += amount;
        self.invoices[index].held += amount;
        let rest = self.invoices[index].settle(amount);
        let excess = self.invoices.iter_mut().rev().fold(rest, |rest, invoice| invoice.settle(rest));
        let order = self.invoices[index].orders[0];
        self.refunds.extend((excess > 0).then_some(Refund { payer: order, order, amount: excess }));
        Some(())
    }

    fn pay_at_till(&mut self, index: usize) -> Option<()> {
        let invoice = &mut self.invoices[index];
        let amount = invoice.receivable.min(1_500);
        let clerk = "Kim".to_owned();
        let settlement = TillSettlement::new(
            till_id(),
            invoice.orders[0],
            amount,
            Tender::Card,
            clerk,
            ClerkPermissions::ALL,
        );
        let result = self.till.0.submit(&Command::SettleAtTill(Box::new(settlement)));
        assert_eq!(result.is_ok(), amount > 0, "{result:?}");
        invoice.receivable -= amount;
        invoice.held += amount;
        self.reach("PaidAtTill", amount > 0)
    }

    fn reverse(&mut self, index: usize) -> Option<()> {
        let order = self.invoices[index].orders[0];
        let mut excess = self.surplus(index).max(0);
        let mut settled = Vec::new();
        for (other, invoice) in self.invoices.iter().enumerate() {
            let part = excess.min(-self.surplus(other)).min(invoice.reversible()).max(0);
            excess -= part;
            settled.push(part);
        }
        let invoice = &self.invoices[index];
        let covered = invoice.reversible() + settled.iter().sum::<i64>();
        let max = invoice.recorded.min(self.owed(index) + covered.min(self.funds(index)));
        let reason = if invoice.orders.len() > 1 { "ExchangedMoneyStays" } else { "RefundedMoneyStays" };
        self.reach(reason, max < invoice.recorded);

        let entered = self.rng.choice([None, None, Some(400), Some(max + 1)])?;
        let reversal = PaymentReversal::new(order, entered, String::new(), STAFF);
        let result = self.till.0.submit(&Command::ReversePayment(Box::new(reversal)));
        let mut amount = entered.unwrap_or(max);
        if !(1..=max).contains(&amount) {
            assert_eq!(result, Err(Refusal::InvalidReversal(max)), "{:?}", self.invoices);
            return None;
        }
        result.unwrap();
        self.invoices[index].recorded -= amount;
        self.invoices[index].held -= amount;
        while amount > 0
            && let Some(position) = self.refunds.iter().position(|refund| refund.payer == order)
        {
            let dropped = self.refunds.remove(position);
            let rest = dropped.amount - amount;
            self.refunds.extend((rest > 0).then_some(Refund { amount: rest, ..dropped }));
            amount = (-rest).max(0);
            self.reach("RefundDropped", true);
        }
        for (other, part) in settled.into_iter().enumerate() {
            let part = part.min(amount);
            self.invoices[other].receivable += part;
            amount -= part;
            self.reach("ExcessReversed", part > 0);
        }
        self.invoices[index].receivable += amount;
        Some(())
    }

    fn write_off(&mut self, index: usize) -> Option<()> {
        let amount = std::mem::take(&mut self.invoices[index].receivable);
        assert_eq!(self.settle_debt(index, DebtAction::WriteOffInvoice), amount > 0);
        self.invoices[index].written_off += amount;
        Some(())
    }

    fn cancel(&mut self, index: usize) -> Option<()> {
        let order = *self.invoices[index].orders.last().filter(|_order| self.invoices[index].ticket > 0)?;
        if self.rng.bool() {
            self.till.0.cancel_performance(self.invoices[index].performance);
        } else {
            self.till.0.apply(Command::Cancel(cancellation(order, CancellingParty::Seller))).unwrap();
        }
        let all = 0..self.invoices.len();
        let overpaid: Vec<usize> = all.clone().filter(|other| self.surplus(*other) > 0).collect();
        let mut amount = std::mem::take(&mut self.invoices[index].ticket);
        if self.invoices.iter().all(|invoice| invoice.ticket == 0)
            && let Some(other) = self.invoices.iter().position(|invoice| invoice.fee > 0)
        {
            let fee = std::mem::take(&mut self.invoices[other].fee);
            let paid = self.invoices[other].settle(fee);
            amount += paid;
            self.reach("UnpaidFeeEnded", other != index && paid < fee);
        }
        amount = self.invoices[index].settle(amount);
        self.reach(
            "RefundBesideUnpaidInvoice",
            amount > 0 && self.invoices.iter().any(|other| other.receivable > 0),
        );
        for payer in [index].into_iter().chain(overpaid).chain(all.rev()) {
            let part = amount.min(self.funds(payer));
            amount -= part;
            let refund = Refund { payer: self.invoices[payer].orders[0], order, amount: part };
            self.refunds.extend((part > 0).then_some(refund));
            self.reach("RefundFromOtherInvoice", part > 0 && payer != index);
        }
        assert_eq!(amount, 0);
        Some(())
    }

    fn pay_refund(&mut self, index: usize) -> Option<()> {
        let payer = self.invoices[index].orders[0];
        let position = self.refunds.iter().position(|refund| refund.payer == payer)?;
        let debt = self.till.0.order(payer).debts()[0];
        assert!(self.settle_debt(index, DebtAction::PaidOtherwise(debt.refund)));
        self.invoices[index].held -= self.refunds.remove(position).amount;
        Some(())
    }

    /// Changes the seat, which needs only the ticket's own invoice to be paid.
    fn exchange(&mut self, index: usize) -> Option<()> {
        let invoice = &mut self.invoices[index];
        if invoice.ticket == 0 || invoice.written_off > 0 || invoice.orders.len() > 1 {
            return None;
        }
        let sale = Sale {
            performance: performance(invoice.performance),
            places: RequestedSeats::Free(seat(1)),
            buyer: Buyer::default(),
            secret: Secret(8),
            seller: String::new(),
            options: None,
            has_marketing_consent: false,
        };
        let old = invoice.orders[0];
        let till_transaction =
            TillTransaction { sale: Some(sale), back: Some(whole(old)), tender: CASH, expected: None };
        let result = self.till.ring(Operation::Exchange(Box::new(till_transaction)));
        assert_eq!(result.is_ok(), invoice.receivable == 0, "{result:?}");
        invoice.orders.extend(self.till.0.order(old).exchanged_for(0));
        Some(())
    }

    fn check(&self) {
        let first = self.invoices[0].orders[0];
        let orders = self.till.0.0.read(|reader| reader.purchase(first)).unwrap().unwrap().orders;
        for invoice in &self.invoices {
            let own: Vec<&Order> = orders.iter().filter(|order| invoice.orders.contains(&order.id)).collect();
            let revenue: i64 = own.iter().map(|order| order.net_revenue()).sum();
            assert_eq!(
                (own[0].open_amount(), revenue),
                (invoice.receivable, invoice.ticket + invoice.fee - invoice.written_off),
                "{invoice:?} of {:?}",
                self.invoices
            );
            if invoice.receivable > 0 || invoice.paid() > 0 {
                assert_eq!(own[0].payment == PaymentStatus::Invoiced, invoice.receivable > 0, "{invoice:?}");
            }
        }
        let mut owed: Vec<Refund> = owed_refunds(&orders)
            .iter()
            .map(|refund| Refund { payer: refund.payer, order: refund.order, amount: refund.amount })
            .collect();
        let mut expected = self.refunds.clone();
        owed.sort_unstable();
        expected.sort_unstable();
        assert_eq!(owed, expected, "{:?}", self.invoices);
    }

    fn owed(&self, index: usize) -> i64 {
        let payer = self.invoices[index].orders[0];
        self.refunds.iter().filter(|refund| refund.payer == payer).map(|refund| refund.amount).sum()
    }

    fn funds(&self, index: usize) -> i64 {
        self.invoices[index].held - self.owed(index)
    }

    /// Returns how much of the invoice's money pays for others. It is negative if others pay for the invoice.
    fn surplus(&self, index: usize) -> i64 {
        self.funds(index) - self.invoices[index].paid()
    }

    fn settle_debt(&mut self, index: usize, action: DebtAction) -> bool {
        let order = self.invoices[index].orders[0];
        self.till
            .0
            .apply(Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by: STAFF }))
            .is_ok()
    }

    fn reach(&mut self, state: &'static str, is_reached: bool) -> Option<()> {
        self.reached.extend(is_reached.then_some(state));
        Some(())
    }
}
