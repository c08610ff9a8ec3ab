//! Books the exchanges that a rollback lost, from the purchase's history in a charge's or refund's metadata.

use marquee_cluster::recovery::paused_sales::has_pause;
use marquee_cluster::replica::Failure;
use marquee_ledger::exchanges::ExchangeRefusal;
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::recovery::lost_payments::{
    ExchangeHistory, PaymentRecovery, PurchaseHistory, RecoveryCommand,
};
use marquee_ledger::{Command, Money, OrderId, Refusal};
use marquee_payments::IntentId;

use super::lost_payments::{LostPayment, RecoveryError};
use crate::outbox::{Outbox, RetryBackoff};
use crate::payments::gateway_metadata;
use crate::payments::merchants::Merchant;

/// The rejection of an exchange whose payment or seller does not match its history.
const UNVERIFIED: Refusal = Refusal::Exchange(ExchangeRefusal::NotImportable);

impl Outbox {
    /// Returns the encoded history that a refund, or with `None` the order's charge, sends to the gateway.
    pub(crate) async fn encoded_history(&self, order: OrderId, refund: Option<RefundId>) -> Option<String> {
        let mut pause = RetryBackoff::new();
        loop {
            let read = self
                .0
                .replica
                .snapshot()
                .and_then(|state| Ok(state.ledger()?.task_history(order, refund)?));
            match read {
                Ok(history) => {
                    return Some(gateway_metadata::encode_history(history?, self.0.metadata_key.get()));
                }
                Err(error) => {
                    tracing::error!(%order, %error, "failed to read a purchase's history; will retry")
                }
            }
            self.back_off_in_task(&mut pause).await;
        }
    }

    /// Books the exchanges of `history` that the ledger lacks, oldest first, until one is rejected. Adds their payments to
    /// `booked`, whose refunds are still to be recovered. `is_outbox_waiting` is whether a lost refund of a known payment
    /// holds the purchase's new refunds back.
    pub(super) async fn rebook_exchanges(
        &self,
        merchant: Merchant<'_>,
        history: &PurchaseHistory,
        is_outbox_waiting: bool,
        booked: &mut Vec<LostPayment>,
    ) -> Result<Result<(), Refusal>, RecoveryError> {
        for entry in &history.orders {
            let Some(exchange) = &entry.exchange else { continue };
            match self.fetch_order(entry.id).await? {
                Some(order) if order.completed_replacement().is_some() => continue,
                Some(_unpaid_or_refunded) => return Ok(Err(ExchangeRefusal::TicketsChanged.into())),
                None => {}
            }
            if Box::pin(self.is_exchange_given_up(history, entry.id)).await? {
                return Ok(Err(ExchangeRefusal::TicketsChanged.into()));
            }
            let payment = self.payment_of(merchant.gateway, exchange).await?;
            if payment.as_ref().is_some_and(|payment| payment.refunded > 0)
                && Box::pin(self.may_have_repeated_refund(history, entry.id, is_outbox_waiting)).await?
            {
                // Refunding the rest of this payment instead leaves the buyer with the right amount.
                return Ok(Err(ExchangeRefusal::TicketsChanged.into()));
            }
            match self.submit_exchange(merchant, history, entry.id, payment.as_ref(), true).await? {
                // Another event of the purchase may be reconciled at the same time.
                Ok(()) | Err(Refusal::AlreadyExists) => booked.extend(payment),
                Err(refusal) => return Ok(Err(refusal)),
            }
        }
        Ok(Ok(()))
    }

    /// Returns whether the ledger has booked a lost refund without the missing `exchange` that preceded it. The refund
    /// then lowered other prices, so rebooking the exchange would grant the buyer that money again.
    async fn is_exchange_given_up(
        &self,
        history: &PurchaseHistory,
        exchange: OrderId,
    ) -> Result<bool, RecoveryError> {
        let Some(first) = history.orders.first() else { return Ok(false) };
        for order in self.fetch_purchase(first.id).await? {
            let recovered = order.recovered_refund_ids();
            let Some(intent) = order.intent.as_deref().filter(|_intent| !recovered.is_empty()) else {
                continue;
            };
            let Some(record) = self.list_refunds(&order, IntentId::new(intent)).await? else { continue };
            for (refund, sent) in self.decode_refunds(&record) {
                if recovered.contains(&refund.name.as_str())
                    && sent.is_some_and(|sent| sent.order(exchange).is_some())
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns whether the purchase was refunded since the rollback that lost `exchange`.
    async fn may_have_repeated_refund(
        &self,
        history: &PurchaseHistory,
        exchange: OrderId,
        is_outbox_waiting: bool,
    ) -> Result<bool, Failure> {
        let Some(first) = history.orders.first() else { return Ok(false) };
        let orders = self.fetch_purchase(first.id).await?;
        let venue = exchange.partition();
        let has_refund =
            |is_waiting| orders.iter().any(|order| order.has_refunded_since(exchange, is_waiting));
        let is_paid = has_refund(true);
        let may_be_sent = has_refund(is_outbox_waiting);
        Ok(is_paid || (may_be_sent && !has_pause(&self.0.replica, |pause| pause.venue == venue).await?))
    }

    /// Books the exchange that created the order `id`, or refunds its `payment`. `merchant` is the account that stores
    /// `history`, and whose owner can edit it.
    pub(super) async fn submit_exchange(
        &self,
        merchant: Merchant<'_>,
        history: &PurchaseHistory,
        id: OrderId,
        payment: Option<&LostPayment>,
        rebooks: bool,
    ) -> Result<Result<(), Refusal>, RecoveryError> {
        let Some(exchange) = history.order(id).and_then(|entry| entry.exchange.clone()) else {
            return Ok(Err(UNVERIFIED));
        };
        let ExchangeHistory { mut purchase, replacement, reductions, .. } = exchange;
        let Some(old) = self.fetch_order(replacement.order).await? else {
            return Ok(Err(Refusal::UnknownOrder));
        };
        let is_own = |payment: &LostPayment| {
            payment.order == id
                && payment.purchase.as_ref().is_some_and(|paid| paid.performance == purchase.performance)
        };
        if !payment.is_none_or(is_own) {
            return Ok(Err(UNVERIFIED));
        }
        for performance in [old.performance, purchase.performance] {
            if !self.may_have_sold(merchant, performance).await? {
                return Ok(Err(UNVERIFIED));
            }
        }
        // Fees and add-ons move with an order's last ticket, so its other tickets were canceled before.
        if rebooks && purchase.pricing.as_ref().is_some_and(|pricing| pricing.extras() > 0) {
            let mut history = history.clone();
            history.orders.retain(|entry| entry.id == old.id);
            let command = RecoveryCommand::Refunds {
                order: old.id,
                intent: String::new(),
                refunds: Vec::new(),
                history,
            };
            if let Err(refusal) = self.submit_recovery_step(command).await? {
                return Ok(Err(refusal));
            }
        }
        purchase.connected = match payment {
            Some(payment) => payment.connected().cloned().map(Box::new),
            None => {
                purchase.connected.filter(|connected| Some(connected.account.as_str()) == merchant.account)
            }
        };
        let recovery = PaymentRecovery {
            order: id,
            purchase,
            gateway: merchant.gateway.to_owned(),
            intent: payment.map(|payment| payment.intent.to_string()).unwrap_or_default(),
            paid: payment.map_or(Money { amount: 0, currency: old.currency }, |payment| payment.paid),
            refunds: Vec::new(),
            rebooks,
        };
        Ok(self
            .submit_recovery_step(RecoveryCommand::for_exchange(recovery, replacement, reductions))
            .await?)
    }

    pub(super) async fn submit_recovery_step(
        &self,
        command: RecoveryCommand,
    ) -> Result<Result<(), Refusal>, Failure> {
        let answer = self.0.replica.submit(None, Command::Recovery(Box::new(command))).await?;
        Ok(answer.result.map(drop))
    }

    /// Looks up the payment of an exchange's difference. Without one, the ledger accepts only an exchange that was free.
    async fn payment_of(
        &self,
        gateway: &str,
        exchange: &ExchangeHistory,
    ) -> Result<Option<LostPayment>, RecoveryError> {
        let Some(intent) = &exchange.intent else { return Ok(None) };
        let account = exchange.purchase.connected.as_ref().map(|connected| connected.account.as_str());
        let merchant = Merchant { gateway, account };
        let client = self.require_client(merchant)?;
        match client.payment_record(IntentId::new(intent.as_str())).await {
            Ok(record) => self.describe_payment(merchant, &record).await,
            Err(error) if error.is_unknown_payment() => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}
