//! Recovers the payments and refunds that a rollback lost, from the gateway's records.
//!
//! Reconciliation books lost refunds by itself. A lost payment is only listed, because rebooking or refunding it is
//! the operator's decision. It comes second, because a lost refund may have freed its seats.
//!
//! A lost refund without metadata cancels tickets only if the buyer has the whole payment back. The tickets of one that
//! failed or never reached the gateway stay valid, unless a later refund of the order was paid; they are then canceled,
//! and the unpaid refund becomes a debt.

use marquee_cluster::recovery::paused_sales::has_pause;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::recovery::lost_payments::{
    GatewayRefund, LostPurchase, PaymentRecovery, PurchaseHistory, RecoveryCommand,
};
use marquee_ledger::{Command, Money, Order, OrderId, Outcome, PerformanceId, Refusal, Request};
use marquee_payments::{
    self as payments, DisputeId, GatewayError, IntentId, IntentStatus, PaymentGateway, PaymentRecord,
    RefundRequest, RefundStatus,
};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{self, DirectEmail, DirectSubject};
use marquee_state::partition::Partition;

use crate::outbox::Outbox;
use crate::payments::charges::to_gateway_money;
use crate::payments::gateway_metadata;
use crate::payments::merchants::{Merchant, is_unknown_to_gateway};
use crate::payments::paid_order_check::unless_refused;
use crate::payments::reconciliation::LookupError;
use crate::recovery::queries::IsDiscardedOrderQuery;
use crate::refunds::gateway_refunds;

/// A captured payment whose order the ledger does not have, and that is not fully refunded. Also a payment with a lost
/// refund whose exchange cannot be booked yet.
#[derive(Debug, Clone)]
pub struct LostPayment {
    /// The id of the lost order.
    pub order: OrderId,
    /// The payment at the gateway.
    pub intent: IntentId,
    /// The captured amount.
    pub paid: Money,
    /// The sum of its paid and pending refunds, in minor units.
    pub refunded: i64,
    /// The buyer and the seats; `None` if a group below feature level 9 made the charge.
    pub purchase: Option<LostPurchase>,
    refunds: Vec<GatewayRefund>,
    /// The ids of the refunds that followed an exchange.
    later_refunds: Vec<String>,
    /// The purchase's history, if the payment is the difference of an exchange.
    history: Option<PurchaseHistory>,
    /// Whether the account may have sold the performance. Otherwise the payment can only be refunded at the gateway.
    is_bookable: bool,
}

impl LostPayment {
    pub(crate) const fn holds_money(&self) -> bool {
        self.refunded < self.paid.amount
    }

    /// Returns the connected account that has the payment, with the operator's fee.
    #[must_use]
    pub fn connected(&self) -> Option<&ConnectedCharge> {
        self.purchase.as_ref()?.connected.as_deref()
    }
}

/// The result of rebooking or refunding a lost payment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecoveryOutcome {
    /// The order exists again, and its tickets that were not refunded are valid.
    Rebooked,
    /// The order exists again as a canceled one. The outbox refunds its remaining tickets.
    Refunded,
    /// The ledger cannot store the order, so the payment was refunded directly. The buyer was not e-mailed; see
    /// [`Outbox::announce_direct_refund`].
    RefundedAtGateway,
    /// The ledger has the order, the gateway holds no money for it, or the payment is another cluster's.
    NotLost,
    /// The payment does not name its seats, so it cannot be rebooked.
    SeatsUnknown,
    /// The ledger rejected the rebooking. Nothing changed.
    Rejected(Refusal),
}

/// A failure to recover a payment or refund. The operation is safe to repeat.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// The gateway did not respond, or rejected a request.
    #[error(transparent)]
    Gateway(#[from] GatewayError),
    /// The leader of a group did not respond.
    #[error(transparent)]
    Ledger(#[from] Failure),
}

/// The result of booking an order's lost refunds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RefundRecovery {
    /// The ledger has every refund that Marquee sent for the payment.
    Complete,
    /// The refunds are booked, but one does not name its tickets, and tickets remain valid.
    TicketsUnknown,
    /// The gateway does not list refunds. A retry would not help.
    Unsupported,
    /// The refunds are not booked, because the ledger rejected an exchange that preceded them.
    ExchangeRejected(Refusal),
    /// The ledger rejected the refunds. A retry would not help.
    Rejected,
    /// The ledger may still lack a refund.
    Failed,
}

impl Outbox {
    /// Rebooks a lost payment, or refunds it if `rebooks` is not set.
    ///
    /// # Errors
    /// If the gateway or a group does not respond.
    pub async fn recover_payment(
        &self,
        gateway: &str,
        intent: IntentId,
        rebooks: bool,
    ) -> Result<RecoveryOutcome, RecoveryError> {
        self.recover_account_payment(gateway, None, intent, rebooks).await
    }

    /// Like [`recover_payment`](Self::recover_payment), on a connected account if `account` is set.
    ///
    /// # Errors
    /// If the gateway or a group does not respond.
    #[compile_once]
    pub async fn recover_account_payment(
        &self,
        gateway: &str,
        account: Option<&str>,
        intent: IntentId,
        rebooks: bool,
    ) -> Result<RecoveryOutcome, RecoveryError> {
        let merchant = Merchant { gateway, account };
        let Some(known) = self.client(merchant) else { return Ok(RecoveryOutcome::NotLost) };
        let record = known.payment_record(intent).await?;
        let Some(mut lost) = self.describe_payment(merchant, &record).await? else {
            return Ok(RecoveryOutcome::NotLost);
        };
        if let Some(order) = self.fetch_order(lost.order).await? {
            let is_waiting = |refund: &GatewayRefund| {
                lost.later_refunds.contains(&refund.name) && order.lacks_refund(refund)
            };
            if order.choice.account() != account || !lost.refunds.iter().any(is_waiting) {
                return Ok(RecoveryOutcome::NotLost);
            }
            return Box::pin(self.resolve_rejected_exchange(merchant, &lost, rebooks)).await;
        }
        if !lost.holds_money() {
            return Ok(RecoveryOutcome::NotLost);
        }
        self.remove_erased_buyer(&mut lost).await?;
        let obstacle = match Box::pin(self.submit_recovery(merchant, &lost, rebooks)).await? {
            Some(Ok(true)) => return Ok(RecoveryOutcome::Rebooked),
            Some(Ok(false)) => return Ok(RecoveryOutcome::Refunded),
            Some(Err(Refusal::AlreadyExists)) => return Ok(RecoveryOutcome::NotLost),
            Some(Err(refusal)) => RecoveryOutcome::Rejected(refusal),
            None => RecoveryOutcome::SeatsUnknown,
        };
        if rebooks {
            return Ok(obstacle);
        }
        let client = self.order_client(gateway, lost.connected()).unwrap_or(known);
        refund_directly(&*client, &lost).await?;
        Ok(RecoveryOutcome::RefundedAtGateway)
    }

    /// Queues one e-mail to the buyer of a payment that was [refunded directly](RecoveryOutcome::RefundedAtGateway).
    /// Returns `false` if e-mail is off, or if the payment is not fully refunded or names no buyer who gets e-mails.
    ///
    /// # Errors
    /// If the gateway or a group does not respond.
    pub async fn announce_direct_refund(
        &self,
        gateway: &str,
        account: Option<&str>,
        intent: IntentId,
    ) -> Result<bool, RecoveryError> {
        let merchant = Merchant { gateway, account };
        let Some(client) = self.client(merchant) else { return Ok(false) };
        let record = client.payment_record(intent).await?;
        let Some(mut lost) = self.describe_payment(merchant, &record).await? else { return Ok(false) };
        self.remove_erased_buyer(&mut lost).await?;
        let Some(LostPurchase { buyer, performance, .. }) = &lost.purchase else { return Ok(false) };
        let Ok(to) = buyer.email.parse::<EmailAddress>() else { return Ok(false) };
        if lost.holds_money() || buyer.language.is_empty() || !self.providers().sends_email {
            return Ok(false);
        }
        let about = DirectSubject::LostPaymentRefunded(lost.order, *performance, lost.paid);
        let draft =
            DirectEmail::new(to, &buyer.language, about, &[b"lost payment", &lost.order.0.to_be_bytes()]);
        Ok(self.0.replica.submit(None, messages::Command::Queue(Box::new(draft))).await?.is_ok())
    }

    /// Tries a lost refund's exchange again. Without `rebooks`, a rejection no longer stops the refund from being booked.
    async fn resolve_rejected_exchange(
        &self,
        merchant: Merchant<'_>,
        lost: &LostPayment,
        rebooks: bool,
    ) -> Result<RecoveryOutcome, RecoveryError> {
        let mut booked = Vec::new();
        let recovery =
            self.submit_lost_refunds(merchant, lost.order, &lost.intent, !rebooks, &mut booked).await?;
        self.recover_refunds_of(merchant.gateway, booked).await?;
        Ok(match recovery {
            RefundRecovery::ExchangeRejected(refusal) => RecoveryOutcome::Rejected(refusal),
            RefundRecovery::Unsupported | RefundRecovery::Rejected | RefundRecovery::Failed => {
                RecoveryOutcome::Rejected(Refusal::AmountMismatch)
            }
            RefundRecovery::Complete | RefundRecovery::TicketsUnknown if rebooks => RecoveryOutcome::Rebooked,
            RefundRecovery::Complete | RefundRecovery::TicketsUnknown => RecoveryOutcome::Refunded,
        })
    }

    /// Returns whether the order is booked or why the ledger rejected it, or `None` if the payment does not name its seats.
    async fn submit_recovery(
        &self,
        merchant: Merchant<'_>,
        lost: &LostPayment,
        rebooks: bool,
    ) -> Result<Option<Result<bool, Refusal>>, RecoveryError> {
        let replica = &self.0.replica;
        let Some(mut purchase) = lost.purchase.clone().filter(|purchase| !purchase.seats.is_empty()) else {
            return Ok(None);
        };
        if !lost.is_bookable {
            return Ok(Some(Err(Refusal::UnknownPerformance)));
        }
        // The ledger can refund only a whole difference.
        if let Some(history) = lost.history.as_ref().filter(|_history| rebooks || lost.refunds.is_empty()) {
            let mut booked = Vec::new();
            let result = match rebooks {
                true => self.rebook_exchanges(merchant, history, false, &mut booked).await?,
                false => self.submit_exchange(merchant, history, lost.order, Some(lost), false).await?,
            };
            self.recover_refunds_of(merchant.gateway, booked).await?;
            return Ok(Some(result.and(Ok(rebooks))));
        }
        let mut refunds = lost.refunds.clone();
        refunds.retain(|refund| !rebooks || !lost.later_refunds.contains(&refund.name));
        // The rollback may have lost the account too. Its owner then gets a guest's link.
        if let Some(account) = purchase.buyer.account
            && replica.context().account(replica.id(), account).await?.is_none()
        {
            purchase.buyer.account = None;
        }
        let command = Command::RecoverPayment(Box::new(PaymentRecovery {
            order: lost.order,
            purchase,
            gateway: merchant.gateway.to_owned(),
            intent: lost.intent.to_string(),
            paid: lost.paid,
            refunds,
            rebooks,
        }));
        let result = replica.submit_ledger(Request { key: None, command }).await?.result;
        if rebooks && result.is_ok() && !lost.later_refunds.is_empty() {
            self.recover_refunds_of(merchant.gateway, vec![lost.clone()]).await?;
        }
        Ok(Some(
            result.map(|outcome| matches!(outcome, Outcome::Ordered { status: OrderStatus::Booked, .. })),
        ))
    }

    /// Records a dispute's current state after booking the order's lost refunds. A lost refund may have paid the rest
    /// of a partial chargeback, which the ledger would otherwise request again. If booking fails, the dispute is not
    /// recorded. Returns whether the caller must report
    /// [`TicketsUnknown`](crate::payments::reconciliation::DiscrepancyKind::TicketsUnknown).
    pub(crate) async fn replay_dispute(
        &self,
        merchant: Merchant<'_>,
        id: OrderId,
        intent: &IntentId,
        dispute: DisputeId,
    ) -> bool {
        let recovery = self.recover_refunds(merchant, id, intent).await;
        if matches!(
            recovery,
            RefundRecovery::Rejected | RefundRecovery::Failed | RefundRecovery::ExchangeRejected(_)
        ) {
            return false;
        }
        self.record_dispute(merchant, dispute).await;
        // A chargeback cancels all tickets. If the order cannot be read, report it.
        recovery == RefundRecovery::TicketsUnknown && self.is_booked(id).await.unwrap_or(true)
    }

    /// Books the lost refunds of an order that the ledger has, and logs a failure.
    pub(crate) async fn recover_refunds(
        &self,
        merchant: Merchant<'_>,
        id: OrderId,
        intent: &IntentId,
    ) -> RefundRecovery {
        let mut booked = Vec::new();
        let own = Box::pin(self.submit_lost_refunds(merchant, id, intent, false, &mut booked)).await;
        match self.recover_refunds_of(merchant.gateway, booked).await.and(own) {
            Ok(recovery) => recovery,
            Err(RecoveryError::Gateway(error)) if is_unknown_to_gateway(&error) => {
                tracing::warn!(order = %id, %error, "the gateway does not list the payment's refunds; lost refunds are not booked");
                RefundRecovery::Unsupported
            }
            Err(error) => {
                tracing::warn!(order = %id, %error, "failed to book lost refunds; reconcile again");
                RefundRecovery::Failed
            }
        }
    }

    /// Books the refunds of payments that were just rebooked. The next reconciliation reports any that the ledger rejects.
    async fn recover_refunds_of(
        &self,
        gateway: &str,
        mut booked: Vec<LostPayment>,
    ) -> Result<(), RecoveryError> {
        while let Some(payment) = booked.pop() {
            let merchant = Merchant {
                gateway,
                account: payment.connected().map(|connected| connected.account.as_str()),
            };
            Box::pin(self.submit_lost_refunds(merchant, payment.order, &payment.intent, false, &mut booked))
                .await?;
        }
        Ok(())
    }

    /// Books a payment's lost refunds after the exchanges that preceded them, whose payments it adds to `booked`.
    async fn submit_lost_refunds(
        &self,
        merchant: Merchant<'_>,
        id: OrderId,
        intent: &IntentId,
        skips_rejected_exchange: bool,
        booked: &mut Vec<LostPayment>,
    ) -> Result<RefundRecovery, RecoveryError> {
        let Some(client) = self.client(merchant) else { return Ok(RefundRecovery::Failed) };
        // A refund is committed before it is sent. Reading the order second ensures that it has every refund in flight.
        let mut record = client.payment_record(intent.clone()).await?;
        if !Box::pin(self.order_failures_for_recovery(merchant, &*client, id, &mut record)).await? {
            return Ok(RefundRecovery::Failed);
        }
        let mut lost = self.decode_refunds(&record);
        let Some(order) = self.fetch_order(id).await? else { return Ok(RefundRecovery::Failed) };
        // A refund from the dashboard has its own event. A known refund that failed explains its lost retry, and the
        // ledger must not drop a pending one.
        lost.retain(|(refund, _history)| {
            refund.key.is_some() || (refund.has_failed && !order.lacks_refund(refund))
        });
        if !lost.iter().any(|(refund, _history)| order.lacks_refund(refund)) {
            return Ok(RefundRecovery::Complete);
        }
        let refunds: Vec<GatewayRefund> = lost.iter().map(|(refund, _history)| refund.clone()).collect();
        lost.retain(|(refund, _history)| {
            !refund.has_failed && (order.lacks_refund(refund) || order.has_gateway_entry(&refund.name))
        });
        lost.sort_by_key(|(refund, _history)| refund.key.map(|(number, epoch)| (epoch, number.0)));
        // A refund without a history may have been booked together with its lost payment.
        let last_without_history = lost
            .last()
            .filter(|(_refund, history)| history.is_none())
            .map(|(refund, _history)| refund.clone());
        lost.retain(|(refund, _history)| order.lacks_refund(refund));
        let intent = intent.to_string();
        let result = if let Some(history) = latest_history(id, &lost, last_without_history) {
            if let Err(refusal) = self.rebook_exchanges(merchant, &history, true, booked).await?
                && !skips_rejected_exchange
            {
                return Ok(RefundRecovery::ExchangeRejected(refusal));
            }
            self.submit_recovery_step(RecoveryCommand::Refunds { order: id, intent, refunds, history })
                .await?
        } else {
            let command = Command::RecoverRefunds { order: id, intent, refunds };
            self.0.replica.submit_ledger(Request { key: None, command }).await?.result.map(drop)
        };
        if let Err(refusal) = result {
            tracing::error!(order = %id, %refusal, "the ledger rejected lost refunds; review them at the gateway");
            return Ok(RefundRecovery::Rejected);
        }
        let is_unclear =
            |order: &Order| lost.iter().any(|(refund, _history)| are_tickets_unclear(order, refund));
        let has_unknown_tickets =
            is_unclear(&order) && self.fetch_order(id).await.ok().flatten().as_ref().is_none_or(is_unclear);
        Ok(if has_unknown_tickets { RefundRecovery::TicketsUnknown } else { RefundRecovery::Complete })
    }

    /// Returns whether a booked refund has unknown tickets. Reopening sales accepts those that were booked until then.
    pub(crate) async fn has_unreviewed_refund(
        &self,
        client: &dyn PaymentGateway,
        order: &Order,
        intent: &IntentId,
    ) -> Result<bool, LookupError> {
        if order.status != OrderStatus::Booked && !order.has_other_orders() {
            return Ok(false);
        }
        let Some(record) = unless_refused(order.id, client.payment_record(intent.clone()).await)? else {
            return Ok(false);
        };
        let is_unclear = self.decode_refunds(&record).iter().any(|(refund, _history)| {
            !refund.has_failed && order.has_gateway_entry(&refund.name) && are_tickets_unclear(order, refund)
        });
        let venue = order.id.partition();
        Ok(is_unclear
            && (has_pause(&self.0.replica, |pause| pause.venue == venue)
                .await
                .map_err(|_failure| LookupError)?
                || self.awaits_ticket_review(order).await.map_err(|_failure| LookupError)?))
    }

    /// Returns whether a payment with another tag dates from the loss for which sales are paused. Only the operator can
    /// decide whether it is another cluster's, or was made under another `requests.key`.
    pub(crate) async fn may_have_former_tag(&self, record: &PaymentRecord) -> Result<bool, Failure> {
        let (text, has_other_tag) = gateway_metadata::strip_tag(self.cluster_tag(), &record.metadata);
        let lost = self.decode_payment(record, text).filter(|lost| has_other_tag && lost.holds_money());
        let Some(placed_ms) = lost.map(|lost| lost.order.millis()) else { return Ok(false) };
        Box::pin(has_pause(&self.0.replica, |pause| pause.lost_since_ms <= placed_ms)).await
    }

    /// Returns whether a payment's order belongs to a discarded change that the operator can still adopt.
    ///
    /// # Errors
    /// If the gateway or a group does not respond.
    pub async fn is_payment_adoptable(
        &self,
        gateway: &str,
        account: Option<&str>,
        intent: &IntentId,
    ) -> Result<bool, RecoveryError> {
        let Some(order) = self.order_for_intent(Merchant { gateway, account }, intent).await? else {
            return Ok(false);
        };
        let replica = &self.0.replica;
        let venue = Partition::Venue(order.partition());
        Ok(replica.context().query_owner(replica.id(), venue, IsDiscardedOrderQuery::from(order)).await?)
    }

    async fn is_booked(&self, id: OrderId) -> Result<bool, Failure> {
        Ok(self.fetch_order(id).await?.is_some_and(|order| order.status == OrderStatus::Booked))
    }

    /// Describes a payment whose order may be lost. Returns `None` if it is not the captured payment of a Marquee order, if
    /// another cluster made the charge, or if a connected account names another seller's performance.
    pub(crate) async fn describe_payment(
        &self,
        merchant: Merchant<'_>,
        record: &PaymentRecord,
    ) -> Result<Option<LostPayment>, RecoveryError> {
        let (text, has_other_tag) = gateway_metadata::strip_tag(self.cluster_tag(), &record.metadata);
        let Some(mut lost) = self.decode_payment(record, text) else { return Ok(None) };
        // A seller can edit the metadata in its account.
        if lost.connected().map(|connected| connected.account.as_str()) != merchant.account
            || lost.connected().is_some_and(|connected| !(0..=lost.paid.amount).contains(&connected.fee))
        {
            return Ok(None);
        }
        let Some(performance) = lost.purchase.as_ref().map(|purchase| purchase.performance) else {
            return Ok((!has_other_tag).then_some(lost));
        };
        lost.is_bookable = self.may_have_sold(merchant, performance).await?;
        // The tag changes with `requests.key`, so it decides only if the performance is unknown.
        let is_own = match lost.is_bookable {
            true => !has_other_tag || self.knows_performance(performance)?,
            // This node's catalog may still be loading after a restore.
            false => !has_other_tag && self.seller_id(performance).is_none(),
        };
        Ok(is_own.then_some(lost))
    }

    fn knows_performance(&self, id: PerformanceId) -> Result<bool, Failure> {
        let replica = &self.0.replica;
        let is_listed = replica.catalog_cache().read().performance_or_draft(id).is_some();
        Ok(is_listed || replica.snapshot()?.ledger()?.performance(id)?.is_some())
    }

    fn decode_payment(&self, record: &PaymentRecord, purchase: &str) -> Option<LostPayment> {
        let intent = &record.intent;
        let key = self.0.metadata_key.get();
        let order: OrderId = intent.order.parse().ok()?;
        let paid = Money { amount: intent.amount.minor, currency: intent.amount.currency.parse().ok()? };
        let mut refunds = Vec::new();
        let mut later_refunds = Vec::new();
        for (refund, history) in self.decode_refunds(record) {
            later_refunds.extend(history.map(|_history| refund.name.clone()));
            refunds.push(refund);
        }
        // A charge's history is older than its payment.
        let history = gateway_metadata::decode_history(&record.metadata, key).and_then(|mut history| {
            let own = history.orders.last_mut().filter(|entry| entry.id == order)?;
            own.exchange.as_mut()?.intent = Some(intent.id.to_string());
            Some(history)
        });
        (intent.status == IntentStatus::Succeeded).then(|| LostPayment {
            order,
            intent: intent.id.clone(),
            paid,
            refunded: refunds.iter().filter(|refund| !refund.has_failed).map(|refund| refund.amount).sum(),
            purchase: gateway_metadata::decode_purchase(order, purchase, key),
            refunds,
            later_refunds,
            history,
            is_bookable: false,
        })
    }

    pub(super) fn decode_refunds(
        &self,
        record: &PaymentRecord,
    ) -> Vec<(GatewayRefund, Option<PurchaseHistory>)> {
        let convert = |(refund, metadata): &(payments::Refund, String)| {
            let key = refund.key.as_deref().and_then(gateway_refunds::parse_number_and_epoch);
            let history =
                key.and_then(|_key| gateway_metadata::decode_history(metadata, self.0.metadata_key.get()));
            // A refund from the dashboard never cancels tickets, and a history names them itself.
            let cancellations = if key.is_some() && history.is_none() {
                gateway_metadata::decode_cancellations(metadata)
            } else {
                Some((Vec::new(), 0))
            };
            let refund = GatewayRefund {
                name: refund.id.to_string(),
                key,
                amount: refund.amount.minor,
                has_failed: matches!(refund.status, RefundStatus::Failed { .. }),
                fees: cancellations.as_ref().map_or(0, |(_tickets, fees)| *fees),
                void_tickets: cancellations.map(|(tickets, _fees)| tickets),
            };
            (refund, history)
        };
        record.refunds.iter().map(convert).collect()
    }
}

/// Returns the history to recover from the `lost` refunds of a payment, which are sorted oldest first. `None` if none
/// of them has a history.
fn latest_history(
    payer: OrderId,
    lost: &[(GatewayRefund, Option<PurchaseHistory>)],
    last_without_history: Option<GatewayRefund>,
) -> Option<PurchaseHistory> {
    let histories = lost.iter().rev().filter_map(|(_refund, history)| history.clone());
    let merged = histories.reduce(PurchaseHistory::with_cancellations_of)?;
    let Some(GatewayRefund { void_tickets: Some(tickets), fees, .. }) = last_without_history else {
        return Some(merged);
    };
    let Some(mut first) = merged.orders.first().filter(|first| first.id == payer).cloned() else {
        return Some(merged);
    };
    // The last refund names tickets instead of a history, so it followed a rollback that gave up the exchanges.
    first.void_tickets = tickets;
    first.fees = fees;
    let mut latest = merged.clone();
    latest.orders = vec![first];
    Some(latest.with_cancellations_of(merged))
}

/// Returns whether tickets that a recovered refund may have been for are still valid. The ledger keeps a named ticket
/// valid if the refund may be that of an exchange.
fn are_tickets_unclear(order: &Order, refund: &GatewayRefund) -> bool {
    match &refund.void_tickets {
        Some(named) => named
            .iter()
            .filter_map(|index| order.tickets.get(usize::from(*index)))
            .any(|ticket| ticket.status == TicketStatus::Valid),
        None => order.status == OrderStatus::Booked || order.has_other_orders(),
    }
}

/// Refunds the rest of a payment without the ledger. The key changes only once the gateway lists another refund.
async fn refund_directly(gateway: &dyn PaymentGateway, lost: &LostPayment) -> Result<(), GatewayError> {
    let request = RefundRequest {
        key: format!("{}-recovery-{}", lost.intent, lost.refunds.len()),
        order: lost.order.to_string(),
        intent: lost.intent.clone(),
        amount: to_gateway_money(Money { amount: lost.paid.amount - lost.refunded, ..lost.paid }),
        reason: "lost order".to_owned(),
    };
    match gateway.refund(request).await?.status {
        RefundStatus::Pending | RefundStatus::Succeeded => Ok(()),
        RefundStatus::Failed { code } => {
            Err(GatewayError::Refused { code, message: "the refund failed".to_owned() })
        }
    }
}
