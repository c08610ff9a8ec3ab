//! Pays refunds through the gateway.
//!
//! A refund can be pending for days, longer than the gateway keeps its idempotency key. If the outcome of an
//! earlier call is unknown, the task therefore searches for the refund before requesting it again.
//!
//! A dispute can open after a refund was requested. The task then reports the refund as
//! failed instead of sending it, and the ledger holds it under a new id or drops it. A new id means a new
//! idempotency key, so the task first makes sure that the gateway has no refund under the old one.
//!
//! If the gateway rejects a refund because of a dispute that the ledger does not know, the task retries as rarely
//! as it polls. The same applies to the other rejections that `rejections` does not consider final.

use std::time::Duration;

use marquee_cluster::replica::Failure;
use marquee_cluster::trace::BOOKING_TARGET;
use marquee_cluster::workers::BusyGuard;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::operations::migration::GatewayResult;
use marquee_ledger::orders::eligibility::DisputeState;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::{GatewayRefundState, RefundId};
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::payments::debts::UNCONFIRMED_REFUND;
use marquee_ledger::{Money, Order, OrderId};
use marquee_payments::{
    FailureOutcome, GatewayError, IntentId, PaymentGateway, PollSubject, Refund, RefundRequest, RefundStatus,
};
use tokio::time::Instant;

use super::rejections::Rejections;
use crate::outbox::{Outbox, PriorAttempt, RetryBackoff};
use crate::payments::call_log::{CallAttempts, format_refund_status};
use crate::payments::charges::{is_key_reused, to_gateway_money};
use crate::payments::merchants::{Merchant, unknown_gateway};

/// The separator between the order id and the refund number in an idempotency key.
const IDEMPOTENCY_KEY_INFIX: &str = "-refund-";
/// How long a request that timed out, or that a former leader sent, may still create a refund.
const IN_FLIGHT_MAX: Duration = Duration::from_secs(5 * 60);
/// The failure message of a refund that was not sent because of a dispute.
const DISPUTED_MESSAGE: &str = "Not sent, because the payment is disputed.";
/// The error code for the refund of a payment that belongs to another venue.
const OTHER_VENUE_CODE: &str = "other_venue";
/// The gateway history's entry for a refund that may repeat a lost one.
const UNCLEARED_MESSAGE: &str = "Not sent yet: after a data loss, the payment must be reconciled first.";

/// The parameters of a refund task.
pub(crate) struct RefundTask {
    pub(crate) order: OrderId,
    pub(crate) refund: RefundId,
    pub(crate) amount: Money,
    pub(crate) gateway: String,
    pub(crate) connected: Option<Box<ConnectedCharge>>,
    pub(crate) intent: String,
    pub(crate) epoch: u64,
    pub(crate) metadata: String,
}

/// The effect of an order's disputes on a refund that does not exist at the gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum DisputeEffect {
    /// The ledger has no open or lost dispute, or its feature level cannot hold a refund.
    Unaffected,
    /// A dispute is open, or a chargeback has returned the money. The refund must not be sent.
    Withhold,
    /// A chargeback has not covered the refund. It is sent, and becomes a debt if the gateway rejects it.
    TryOnce,
}

impl Outbox {
    /// Requests a refund, retrying until it succeeds or fails permanently.
    pub(crate) async fn refund(&self, task: RefundTask, asked: PriorAttempt) {
        let order = task.order;
        let refund = task.refund;
        let mut calls = self.start_call_log(Some(refund));
        let mut busy = None;
        if !self.await_clearance(&task, &mut calls).await {
            return;
        }
        if let Some(result) = self.refund_until_final(task, asked, &mut calls, &mut busy).await {
            tokio::join!(self.settle_refund(order, refund, result), self.finish_call_log(order, &calls));
        }
    }

    /// Waits until the refund cannot [repeat a lost one](crate::recovery::refund_clearance). Returns `false` if the
    /// ledger has settled or dropped it meanwhile.
    async fn await_clearance(&self, task: &RefundTask, calls: &mut CallAttempts) -> bool {
        let mut pause = RetryBackoff::new();
        let mut is_compared = false;
        loop {
            match Box::pin(self.clear_refund(task, &mut is_compared)).await {
                Ok(true) => return true,
                Ok(false) => calls.add(UNCLEARED_MESSAGE.to_owned()),
                Err(error) => calls.add(error.to_string()),
            }
            if self.is_refunded(task.order, task.refund) {
                return false;
            }
            self.log_interim_calls(task.order, calls, &pause).await;
            self.back_off_in_task(&mut pause).await;
        }
    }

    /// Calls the gateway until the refund's final result is known. Returns `None` if there is nothing left to
    /// report to the ledger.
    ///
    /// `busy` stays set after the last gateway call, so that a shutdown also waits until the result is
    /// reported to the ledger.
    async fn refund_until_final<'o>(
        &'o self,
        task: RefundTask,
        asked: PriorAttempt,
        calls: &mut CallAttempts,
        busy: &mut Option<BusyGuard<'o>>,
    ) -> Option<Result<(), String>> {
        let client = || self.task_client(task.order, &task.gateway, task.connected.as_deref());
        let account = task.connected.as_deref().map(|charge| charge.account.as_str());
        let merchant = Merchant { gateway: &task.gateway, account };
        let may_exist =
            asked == PriorAttempt::Perhaps || self.predates_rollback(&task) || self.is_resumed(&task);
        let mut rejections = Rejections::new(task.order, task.refund);
        let mut gateway = loop {
            if let Some(gateway) = client() {
                break gateway;
            }
            let error = unknown_gateway(&task.gateway);
            if let Some(failure) = rejections.record(&error, may_exist, self.0.replica.now_ms())
                && self.may_report(task.order, task.refund, &failure)
            {
                return Some(Err(failure));
            }
            tokio::time::sleep(RetryBackoff::MAX_DELAY).await;
            if self.is_refunded(task.order, task.refund) {
                return None;
            }
        };
        let request = RefundRequest {
            key: idempotency_key(task.order, task.refund, task.epoch),
            order: task.order.to_string(),
            intent: IntentId::new(task.intent),
            amount: to_gateway_money(task.amount),
            reason: "refund".to_owned(),
        };
        let mut pause = RetryBackoff::new();
        let mut polls = RetryBackoff::for_polls(&*gateway, PollSubject::Refund);
        let mut known: Option<Refund> = None;
        // The time of the last request that may have created the refund without a response.
        let mut doubt_since = may_exist.then(Instant::now);
        loop {
            *busy = Some(self.0.worker.begin_work().await);
            // The API key may have been replaced since the last attempt.
            gateway = client().unwrap_or(gateway);
            let effect = self.dispute_effect(task.order, task.refund);
            let may_be_in_flight = doubt_since.is_some_and(|since| since.elapsed() < IN_FLIGHT_MAX);
            let answer = async {
                if known.is_none() {
                    self.check_payment_venue(&*gateway, task.order, &request.intent).await?;
                }
                let request = (&request, task.metadata.as_str());
                request_or_poll_refund(&*gateway, request, known.as_ref(), doubt_since.is_some(), effect)
                    .await
            }
            .await;
            let result = match &answer {
                Ok(refund) => refund.as_ref().map(|refund| format_refund_status(&refund.status)),
                Err(error) => Some(error.to_string()),
            };
            if let Some(result) = result {
                tracing::debug!(target: BOOKING_TARGET, order = %task.order, %result, "called the gateway for a refund");
                calls.add(result);
            }
            let is_disputed = answer.as_ref().is_err_and(GatewayError::is_payment_disputed);
            let mut is_rejected = false;
            match answer {
                Ok(Some(refund)) => {
                    if let Some(result) = to_refund_result(&refund.status)
                        && (result.is_ok()
                            || self
                                .record_earlier_refunds(
                                    merchant,
                                    &*gateway,
                                    &request.intent,
                                    Some(&refund.id),
                                )
                                .await)
                    {
                        return Some(result);
                    }
                    known = Some(refund);
                    rejections = Rejections::new(task.order, task.refund);
                }
                Ok(None) if may_be_in_flight => {}
                Ok(None) => return Some(Err(DISPUTED_MESSAGE.to_owned())),
                Err(GatewayError::Refused { code, message }) if code == OTHER_VENUE_CODE => {
                    tracing::error!(order = %task.order, "did not send a refund, because {message}; it becomes a debt");
                    return Some(Err(format!("Not sent, because {message}.")));
                }
                // The rejection is the gateway's response for this idempotency key, so no refund has the key.
                Err(error) if is_disputed && effect != DisputeEffect::Unaffected => {
                    self.record_earlier_refunds(merchant, &*gateway, &request.intent, None).await;
                    return Some(Err(error.to_string()));
                }
                // An earlier request had this key and other metadata. Look it up.
                Err(error) if is_key_reused(&error) && doubt_since.is_none() => {
                    doubt_since = Some(Instant::now())
                }
                Err(error) if known.is_some() && error.outcome() == FailureOutcome::Refused => {
                    known = None;
                    doubt_since = Some(Instant::now());
                }
                Err(error) => {
                    if let Some(failure) =
                        rejections.record(&error, doubt_since.is_some(), self.0.replica.now_ms())
                        && self.may_report(task.order, task.refund, &failure)
                    {
                        // One attempt only: the cause of the rejection may also prevent listing the refunds.
                        self.record_earlier_refunds(merchant, &*gateway, &request.intent, None).await;
                        return Some(Err(failure));
                    }
                    if error.outcome() == FailureOutcome::Unknown {
                        doubt_since = Some(Instant::now());
                    }
                    is_rejected = matches!(error, GatewayError::Refused { .. });
                    tracing::debug!(order = %task.order, %error, "refund request failed; will retry");
                }
            }
            *busy = None;
            let delays = if known.is_some() || is_rejected { &mut polls } else { &mut pause };
            self.log_interim_calls(task.order, calls, delays).await;
            let has_changed = || {
                self.is_refunded(task.order, task.refund)
                    || self.dispute_effect(task.order, task.refund) != effect
            };
            delays.sleep_unless(RetryBackoff::MAX_DELAY, has_changed).await;
            if self.is_refunded(task.order, task.refund) {
                return None;
            }
        }
    }

    /// Rejects the refund of another venue's payment. An order that a confined box office has handed over can name any
    /// payment, and only the gateway knows whose it is. A box office's own calls are [relayed](crate::payments::relay).
    async fn check_payment_venue(
        &self,
        gateway: &dyn PaymentGateway,
        order: OrderId,
        intent: &IntentId,
    ) -> Result<(), GatewayError> {
        let venue = order.partition();
        let view = self.0.replica.context().views.current();
        if view.is_run_by_office(self.0.replica.id())
            || !view.offices().values().any(|office| office.covers_partition(venue))
        {
            return Ok(());
        }
        let paid_order = gateway.intent(intent.clone()).await?.order;
        if paid_order.parse::<OrderId>().is_ok_and(|paid| paid.partition() == venue) {
            return Ok(());
        }
        let message = "the payment was not made for this venue".to_owned();
        Err(GatewayError::Refused { code: OTHER_VENUE_CODE.to_owned(), message })
    }

    /// Returns whether the refund is older than its venue's latest rollback, or if that is unknown. Even if its task
    /// is new, as for a refund that a dispute held, the lost history may have sent it.
    fn predates_rollback(&self, task: &RefundTask) -> bool {
        let venue = task.order.partition();
        let read = self.0.replica.snapshot().and_then(|state| Ok(state.ledger()?.rollbacks(venue)?));
        read.ok().is_none_or(|rollbacks| rollbacks.iter().any(|rollback| rollback.epoch > task.epoch))
    }

    /// Returns whether the refund has failed before under the same idempotency key, or if that is unknown.
    fn is_resumed(&self, task: &RefundTask) -> bool {
        self.read_order_of_refund(task.order).ok().flatten().is_none_or(|order| {
            order.remarks().any(
                |(_at_ms, remark)| matches!(remark.action, OrderAction::RefundFailed(id) if id == task.refund),
            )
        })
    }

    /// Returns `false` if the gateway may have paid the refund, and the ledger would give it a new idempotency key.
    fn may_report(&self, order: OrderId, refund: RefundId, failure: &str) -> bool {
        !failure.starts_with(UNCONFIRMED_REFUND)
            || self.dispute_effect(order, refund) == DisputeEffect::Unaffected
    }

    /// Returns whether a webhook has already settled the refund.
    fn is_refunded(&self, order: OrderId, refund: RefundId) -> bool {
        match self.read_order_of_refund(order) {
            Ok(Some(order)) => {
                order.refunds.get(usize::from(refund.0)).is_none_or(|refund| refund.task.is_none())
            }
            Ok(None) => true,
            Err(_logged) => false,
        }
    }

    fn dispute_effect(&self, order: OrderId, refund: RefundId) -> DisputeEffect {
        let order = self.read_order_of_refund(order).ok().flatten();
        order.map_or(DisputeEffect::Unaffected, |order| DisputeEffect::new(&order, refund))
    }

    /// Reads an order from this replica, and logs a failure.
    fn read_order_of_refund(&self, order: OrderId) -> Result<Option<Order>, Failure> {
        let read = self.0.replica.snapshot().and_then(|state| Ok(state.ledger()?.order(order)?));
        read.inspect_err(|error| tracing::error!(%order, %error, "failed to read an order"))
    }

    /// Reports a refund's result to the ledger.
    pub(crate) async fn settle_refund(&self, order: OrderId, refund: RefundId, result: Result<(), String>) {
        if let Err(refusal) =
            self.report_gateway_result(order, GatewayResult::Refund { refund, result }).await
        {
            tracing::error!(%order, %refusal, "the ledger rejected a refund result from the gateway");
        }
    }
}

impl DisputeEffect {
    fn new(order: &Order, refund: RefundId) -> Self {
        let mut chargebacks = order
            .refunds
            .iter()
            .filter(|entry| entry.status.gateway_state() == Some(GatewayRefundState::DisputeLost))
            .peekable();
        let has_chargeback = chargebacks.peek().is_some();
        match order.dispute_state() {
            // Tickets can outlive a partial chargeback, but the gateway may never refund that payment again.
            DisputeState::Undisputed if has_chargeback => Self::TryOnce,
            DisputeState::Undisputed => Self::Unaffected,
            DisputeState::Open => Self::Withhold,
            DisputeState::Lost => {
                let requested_at_ms =
                    order.refunds.get(usize::from(refund.0)).map_or(0, |refund| refund.requested_at_ms);
                let predates_chargeback = chargebacks.any(|entry| requested_at_ms <= entry.requested_at_ms);
                let is_covered = predates_chargeback && order.balance(PostingAccount::Chargebacks) > 0;
                if is_covered || order.net_revenue() < 0 { Self::Withhold } else { Self::TryOnce }
            }
        }
    }
}

/// Returns the refund's state at the gateway, or `None` if it does not exist there and must be withheld.
async fn request_or_poll_refund(
    gateway: &dyn PaymentGateway,
    (request, metadata): (&RefundRequest, &str),
    known: Option<&Refund>,
    in_doubt: bool,
    effect: DisputeEffect,
) -> Result<Option<Refund>, GatewayError> {
    if let Some(refund) = known {
        return gateway.refund_status(refund.id.clone()).await.map(Some);
    }
    if in_doubt {
        match gateway.find_refund(request.intent.clone(), request.key.clone()).await {
            Ok(Some(found)) => return Ok(Some(found)),
            Ok(None) => {}
            // An older sandbox does not support this lookup, but never expires its keys. Repeating the request is
            // the only way to learn its outcome.
            Err(GatewayError::Refused { code, .. }) if code == "not_found" || code == "not_offered" => {
                return gateway.refund_with_metadata(request.clone(), metadata.to_owned()).await.map(Some);
            }
            Err(error) => return Err(error),
        }
    }
    match effect {
        DisputeEffect::Withhold => Ok(None),
        DisputeEffect::Unaffected | DisputeEffect::TryOnce => {
            gateway.refund_with_metadata(request.clone(), metadata.to_owned()).await.map(Some)
        }
    }
}

/// Converts a refund's status to the ledger's result. Returns `None` while the refund is pending.
pub(crate) fn to_refund_result(status: &RefundStatus) -> Option<Result<(), String>> {
    match status {
        RefundStatus::Pending => None,
        RefundStatus::Succeeded => Some(Ok(())),
        RefundStatus::Failed { code } => Some(Err(code.clone())),
    }
}

/// Returns a refund's idempotency key. `epoch` is the refund's rollback epoch.
pub(crate) fn idempotency_key(order: OrderId, refund: RefundId, epoch: u64) -> String {
    match epoch {
        0 => format!("{order}{IDEMPOTENCY_KEY_INFIX}{}", refund.0),
        _ => format!("{order}{IDEMPOTENCY_KEY_INFIX}{}-{epoch}", refund.0),
    }
}

/// Parses the order and refund number from an idempotency key that Marquee created. After a rollback, another
/// refund can have that number; see [`find_by_key`](super::matching::find_by_key).
pub(crate) fn parse_idempotency_key(key: &str) -> Option<(OrderId, RefundId)> {
    let (order, rest) = key.rsplit_once(IDEMPOTENCY_KEY_INFIX)?;
    let number = rest.split_once('-').map_or(rest, |(number, _epoch)| number);
    Some((order.parse().ok()?, RefundId(number.parse().ok()?)))
}

/// Parses the refund number and the epoch from an idempotency key that Marquee created.
pub(crate) fn parse_number_and_epoch(key: &str) -> Option<(RefundId, u64)> {
    let (order, number) = parse_idempotency_key(key)?;
    let epoch = match key.strip_prefix(&idempotency_key(order, number, 0))? {
        "" => 0,
        suffix => suffix.strip_prefix('-')?.parse().ok()?,
    };
    Some((number, epoch))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refund_key_round_trips() {
        let order = OrderId::from_parts(1_764_000_000_000, 7, 41);
        for (epoch, suffix) in [(0, ""), (1_800, "-1800")] {
            let key = idempotency_key(order, RefundId(3), epoch);
            assert_eq!(key, format!("{order}-refund-3{suffix}"));
            assert_eq!(parse_idempotency_key(&key), Some((order, RefundId(3))));
            assert_eq!(parse_number_and_epoch(&key), Some((RefundId(3), epoch)));
        }
        assert_eq!(parse_idempotency_key("re_of_somebody_else"), None);
    }
}
