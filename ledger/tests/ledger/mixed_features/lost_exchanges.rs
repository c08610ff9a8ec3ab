//! Recovering exchanges from the histories at the gateway, in the steps of the node's reconciliation. It needs feature
//! level 15.

use marquee_ledger::recovery::lost_payments::{PaymentRecovery, PurchaseHistory, RecoveryCommand};
use marquee_ledger::{Command, Money, Order, OrderId};

use super::policy::Agreed;
use super::steps::gateway::{GatewayItem, ItemKind, Stage};
use super::world::{Method, World};
use crate::fixture::sandbox_payment;

impl World {
    /// Returns what the seller gave up and kept of a chain, in all histories and in the gateway's dashboard.
    pub(super) fn recovery_limits(&self, first: OrderId) -> Agreed {
        let mut agreed = self.agreed.get(&first).copied().unwrap_or_default();
        for item in self.gateway.iter().filter(|item| item.kind == ItemKind::DashboardRefund) {
            agreed.reductions +=
                if self.purchases[item.purchase].first_order == first { item.amount } else { 0 };
        }
        agreed
    }

    /// Returns whether a discarded history rejected the order's exchange and refunded its payment.
    pub(super) fn has_refunded_difference(&self, order: &Order) -> bool {
        let is_rejection =
            |item: &GatewayItem| item.kind == ItemKind::LostRefund && item.metadata.history.is_none();
        order.replacement().is_some() && self.sum_items(self.index_of(order.id), is_rejection) > 0
    }

    /// Books a payment's lost refunds after the exchanges that preceded them. Returns `None` if none has a history.
    pub(super) fn recover_refunds_with_history(&mut self, index: usize) -> Option<()> {
        let lost = self.gateway.iter().filter(|item| {
            (item.purchase, item.kind, item.stage, item.delivered)
                == (index, ItemKind::LostRefund, Stage::Paid, None)
        });
        let last = lost.clone().next_back()?.metadata.clone();
        let sent = lost
            .rev()
            .filter_map(|item| Some((item.metadata.history.clone()?, item.metadata.cancellations.clone())));
        let (mut history, mut cancellations) = sent.reduce(|later, earlier| {
            (later.0.with_cancellations_of(earlier.0), later.1.with_tickets_of(&earlier.1))
        })?;
        let order = self.purchases[index].id;
        if last.history.is_none() && history.orders[0].id == order {
            // The last refund followed a rollback that gave up the exchanges.
            let mut latest = history.clone();
            latest.orders.truncate(1);
            latest.orders[0].void_tickets = last.void_tickets;
            latest.orders[0].fees = last.fees;
            history = latest.with_cancellations_of(history);
            cancellations = last.cancellations.with_tickets_of(&cancellations);
        }
        self.recovery_histories.push((history.clone(), cancellations));
        let rebooked = self.rebook_exchanges(&history, true);
        let refunds = self.submit_lost_refunds(index);
        self.recover(RecoveryCommand::Refunds { order, intent: format!("pi-{order}"), refunds, history })
            .unwrap();
        rebooked.into_iter().for_each(|index| self.replay_events(index));
        Some(())
    }

    /// Rebooks a lost exchange, or else refunds its payment through the ledger or at the gateway.
    pub(super) fn recover_exchange_payment(&mut self, index: usize) {
        let history = self.charge_histories[&self.purchases[index].id].clone();
        let mut recovered = if self.chance(50) {
            self.rebook_exchanges(&history, self.recovery.are_sales_paused)
        } else {
            Vec::new()
        };
        if self.purchases[index].order.is_none() {
            let has_refund = self.sum_items(index, |item| item.kind != ItemKind::Dispute) > 0;
            if !has_refund && self.submit_exchange(&history, index, false).is_some() {
                recovered.push(index);
                self.reached.insert("LostExchangeRefunded");
            } else {
                self.refund_without_ledger(index);
            }
        }
        recovered.into_iter().for_each(|index| self.replay_events(index));
    }

    /// Books the missing exchanges until one is rejected, and returns their purchases.
    fn rebook_exchanges(&mut self, history: &PurchaseHistory, is_outbox_waiting: bool) -> Vec<usize> {
        let mut rebooked = Vec::new();
        for entry in history.orders.iter().filter(|entry| entry.exchange.is_some()) {
            let index = self.index_of(entry.id);
            if self.purchases[index].was_booked() {
                continue;
            }
            let is_repeated = self.unrefunded(index) < self.purchases[index].due()
                && self
                    .books
                    .chain(history.orders[0].id)
                    .any(|books| books.order.has_refunded_since(entry.id, is_outbox_waiting));
            if self.purchases[index].order.is_some()
                || self.is_exchange_given_up(entry.id)
                || is_repeated
                || self.submit_exchange(history, index, true).is_none()
            {
                break;
            }
            rebooked.push(index);
            self.reached.insert("LostExchangeRebooked");
        }
        rebooked
    }

    /// Returns whether the ledger has booked a lost refund without the missing `exchange` that preceded it.
    fn is_exchange_given_up(&self, exchange: OrderId) -> bool {
        self.gateway.iter().enumerate().any(|(name, item)| {
            let payer = self.purchases[item.purchase].order.as_ref();
            item.metadata.history.as_ref().is_some_and(|history| history.order(exchange).is_some())
                && payer
                    .is_some_and(|order| order.recovered_refund_ids().contains(&name.to_string().as_str()))
        })
    }

    fn submit_exchange(&mut self, history: &PurchaseHistory, index: usize, rebooks: bool) -> Option<()> {
        let purchase = &self.purchases[index];
        let order = purchase.id;
        let amount = if purchase.method == Method::Web { purchase.due() } else { 0 };
        let exchange = history.order(order)?.exchange.clone()?;
        let old = exchange.replacement.order;
        if rebooks && exchange.purchase.pricing.as_ref().is_some_and(|pricing| pricing.extras() > 0) {
            let mut history = history.clone();
            history.orders.retain(|entry| entry.id == old);
            self.recover(RecoveryCommand::Refunds {
                order: old,
                intent: String::new(),
                refunds: Vec::new(),
                history,
            })?;
        }
        let payment = PaymentRecovery {
            order,
            purchase: exchange.purchase,
            gateway: sandbox_payment().gateway,
            intent: format!("pi-{order}"),
            paid: Money { amount, currency: self.terms.currency },
            refunds: Vec::new(),
            rebooks,
        };
        self.recover(RecoveryCommand::for_exchange(payment, exchange.replacement, exchange.reductions))
    }

    fn recover(&mut self, command: RecoveryCommand) -> Option<()> {
        self.submit(Command::Recovery(Box::new(command))).ok().map(drop)
    }
}
