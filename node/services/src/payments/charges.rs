//! Drives an order's payment from the first gateway call until it is captured or declined.
//!
//! The charge is retried with the order's id as the idempotency key, so the customer is charged once even if
//! requests or responses are lost. Each result goes to the ledger, which decides what happens to the seats. A
//! webhook often reports the result first; the order's state then shows that the task is done.
//!
//! If the hold expires before the customer approves the payment, the intent is canceled, because the seats
//! may have been sold. The charge is not retried after that, because the gateway may have expired the key and
//! would take the money. Instead, the task searches for an earlier charge until the gateway's search lag has
//! passed. If money arrives anyway, the ledger books or refunds it.

use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::payments::card_testing::PaymentOutcome;
use marquee_cluster::trace::BOOKING_TARGET;
use marquee_cluster::workers::BusyGuard;
use marquee_ledger::command::{PaymentChoice, PaymentResult};
use marquee_ledger::operations::migration::GatewayResult;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{BookingNumber, Money, Order, OrderId};
use marquee_payments::{
    ChargeRequest, FailureOutcome, GatewayError, HOSTED_PAGE_METHOD, Intent, IntentId, IntentStatus,
    PaymentGateway, PollSubject, PurchaseDetails,
};
use marquee_state::partition::Partition;
use tokio::time::Instant;

use super::call_log::{CallAttempts, format_intent_status};
use super::in_flight::{InFlightGuard, SkippedWebhook};
use super::polling::PollListener;
use crate::outbox::{FinalPaymentStatus, Outbox, PriorAttempt, RetryBackoff};

/// How long a gateway is assumed to keep an idempotency key. Stripe guarantees 24 hours:
/// <https://docs.stripe.com/api/idempotent_requests>.
const IDEMPOTENCY_KEY_TTL_MS: u64 = 20 * 60 * 60 * 1_000;
/// How often a task checks between polls whether its hold has expired or a webhook has settled the payment.
const STATE_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The parameters of a charge task.
pub(crate) struct ChargeTask<'t> {
    pub(crate) order: OrderId,
    pub(crate) total: Money,
    pub(crate) choice: &'t PaymentChoice,
    pub(crate) email: &'t str,
    pub(crate) metadata: String,
}

/// The state of an order during its charge task.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ChargeState {
    /// The order should still be charged.
    Wanted,
    /// The hold has expired or is past its expiry time, or the idempotency key may have expired.
    Expired,
    /// The payment is settled, or the order no longer exists.
    Decided,
}

impl Outbox {
    /// Charges an order, retrying until the payment is captured or declined.
    pub(crate) async fn charge(&self, task: &ChargeTask<'_>, asked: PriorAttempt) {
        let mut calls = self.start_call_log(None);
        let mut busy = None;
        let mut capture = None;
        if let Some(result) =
            self.charge_until_final(task, asked, &mut calls, (&mut busy, &mut capture)).await
        {
            tokio::join!(self.settle_payment(task.order, result), self.finish_call_log(task.order, &calls));
        }
    }

    /// Calls the gateway until the payment's final result is known. Returns `None` if there is nothing left
    /// to report to the ledger.
    ///
    /// `busy` stays set after the last gateway call, so that a shutdown also waits until the result is
    /// reported to the ledger. `capture` keeps a call that captured the payment in flight for as long, so that
    /// its webhook is still skipped.
    async fn charge_until_final<'o>(
        &'o self,
        task: &ChargeTask<'_>,
        asked: PriorAttempt,
        calls: &mut CallAttempts,
        (busy, capture): (&mut Option<BusyGuard<'o>>, &mut Option<InFlightGuard<'o>>),
    ) -> Option<PaymentResult> {
        let client = || self.task_client(task.order, &task.choice.gateway, task.choice.connected.as_deref());
        let Some(mut gateway) = client() else {
            let gateway = &task.choice.gateway;
            tracing::error!(order = %task.order, gateway, "declining an order: its payment gateway is not configured");
            return Some(declined("gateway_unknown", "This way to pay is not offered any more."));
        };
        let request = self.charge_request(task);
        let details =
            if request.method == HOSTED_PAGE_METHOD { self.purchase_details(task.order) } else { None };
        let mut pause = RetryBackoff::new();
        // The polling schedule, if the last call returned an unfinished payment.
        let mut polls: Option<RetryBackoff> = None;
        let mut listener: Option<PollListener<'_>> = None;
        let mut known: Option<Intent> = None;
        // The time since which a charge with an unknown outcome may exist, made by this leader or a previous
        // one.
        let mut in_doubt = (asked == PriorAttempt::Perhaps).then(Instant::now);
        // A new task starts right after its order is placed, so the order need not be read.
        let mut standing = ChargeState::Wanted;
        let mut queued = Some(self.0.replica.context().rooms.gateway.enqueue());
        if in_doubt.is_some() {
            standing = self.read_state_with_retry(task.order, &mut pause).await?;
            // Fetch a previous leader's intent by id, because a search does not find an unpaid Checkout
            // session.
            known = self.recorded_intent(task.order, &request);
        }
        loop {
            *busy = Some(self.0.worker.begin_work().await);
            // The API key may have been replaced since the last attempt.
            gateway = client().unwrap_or(gateway);
            match (standing, &known, in_doubt) {
                (ChargeState::Wanted, _, _) | (ChargeState::Expired, None, Some(_)) => {}
                (ChargeState::Decided, _, _) => return None,
                (ChargeState::Expired, Some(intent), _) => {
                    self.cancel_pending_intent(&*gateway, intent).await
                }
                (ChargeState::Expired, None, None) => return Some(timeout_decline()),
            }
            // Once the search lag has passed, any earlier charge is visible to `find`.
            let is_seen = in_doubt.is_none_or(|since| since.elapsed() > gateway.search_lag());
            let call = self.0.asking.begin(task.order, task.choice.account());
            let answer = self
                .charge_or_poll(&*gateway, (task, &request, details.as_deref()), known.as_ref(), standing)
                .await;
            let skipped = if matches!(&answer, Ok(Some(intent)) if intent.status == IntentStatus::Succeeded) {
                *capture = Some(call);
                None
            } else {
                call.finish()
            };
            let is_outdated = skipped.is_some();
            let result = format_call_result(&answer);
            tracing::debug!(target: BOOKING_TARGET, order = %task.order, %result, "called the gateway for a payment");
            calls.add(result);
            if answer.is_err() {
                polls = None;
            } else {
                drop(queued.take());
            }
            // Even a decline or a rejection is outdated now. Fetch the captured payment by id, because a search
            // may not find it yet.
            if let Some(SkippedWebhook::Captured(id)) = skipped {
                let order = request.order.clone();
                let amount = request.amount.clone();
                known = Some(Intent { id, order, amount, status: IntentStatus::Succeeded });
                *busy = None;
                continue;
            }
            match answer {
                Ok(Some(intent)) => {
                    let is_news = known.as_ref().is_none_or(|before| before.status != intent.status);
                    let result = to_payment_result(&intent);
                    if final_status(&result).is_some() {
                        return Some(result);
                    }
                    listener.get_or_insert_with(|| self.0.poll_requests.listen(task.order));
                    if is_news || polls.is_none() {
                        polls = Some(RetryBackoff::for_polls(&*gateway, poll_subject(&intent)));
                    }
                    if is_news {
                        self.settle_payment(task.order, result).await;
                    }
                    known = Some(intent);
                }
                Ok(None) if is_seen && !is_outdated => return Some(timeout_decline()),
                Ok(None) => {}
                Err(error) => match error.outcome() {
                    // The gateway rejects even the search.
                    FailureOutcome::Refused
                        if known.is_none() && standing == ChargeState::Expired && is_seen =>
                    {
                        return Some(timeout_decline());
                    }
                    // The gateway no longer has the intent.
                    FailureOutcome::Refused if known.is_some() => {
                        (known, in_doubt) = (None, Some(Instant::now()))
                    }
                    // No earlier charge can exist, and the gateway would also reject a search for one.
                    FailureOutcome::Refused if in_doubt.is_none() && error.is_account_unavailable() => {
                        return Some(decline_from_error(&error));
                    }
                    // The buyer cannot wait for the operator to change the key.
                    FailureOutcome::NotDone
                        if known.is_none() && in_doubt.is_none() && error.is_permission_denied() =>
                    {
                        return Some(decline_from_error(&error));
                    }
                    // A previous leader may have charged with different parameters. If so, use the payment
                    // intent that it created.
                    FailureOutcome::Refused if standing == ChargeState::Wanted => {
                        match gateway.find(request.order.clone()).await {
                            Ok(Some(intent)) => {
                                self.settle_payment(task.order, to_payment_result(&intent)).await;
                                known = Some(intent);
                            }
                            Ok(None) if is_key_reused(&error) && !(is_seen && in_doubt.is_some()) => {
                                in_doubt.get_or_insert_with(Instant::now);
                            }
                            Ok(None) => return Some(decline_from_error(&error)),
                            Err(error) => {
                                tracing::debug!(order = %task.order, %error, "failed to search for a charge; will retry")
                            }
                        }
                    }
                    FailureOutcome::Unknown if standing == ChargeState::Wanted => {
                        in_doubt = Some(Instant::now())
                    }
                    FailureOutcome::Refused | FailureOutcome::Unknown | FailureOutcome::NotDone => {
                        tracing::debug!(order = %task.order, %error, "charge failed; will retry")
                    }
                },
            }
            *busy = None;
            if is_outdated {
                continue;
            }
            self.log_interim_calls(task.order, calls, polls.as_ref().unwrap_or(&pause)).await;
            if let (Some(polls), Some(listener)) = (&mut polls, &mut listener) {
                let has_changed = || self.charge_state(task.order) != Some(standing);
                tokio::select! {
                    biased;
                    () = polls.sleep_unless(STATE_CHECK_INTERVAL, has_changed) => {}
                    () = listener.next_request() => {}
                }
            } else {
                self.back_off(&mut pause).await?;
            }
            standing = self.read_state_with_retry(task.order, &mut pause).await?;
        }
    }

    async fn charge_or_poll(
        &self,
        gateway: &dyn PaymentGateway,
        (task, request, details): (&ChargeTask<'_>, &ChargeRequest, Option<&PurchaseDetails>),
        known: Option<&Intent>,
        standing: ChargeState,
    ) -> Result<Option<Intent>, GatewayError> {
        match known {
            Some(intent) => gateway.intent(IntentId::clone(&intent.id)).await.map(Some),
            None if standing == ChargeState::Wanted => {
                let described = self.with_booking_number(gateway, task.order);
                let gateway = described.as_deref().unwrap_or(gateway);
                let call =
                    gateway.charge_with_metadata(request.clone(), details.cloned(), task.metadata.clone());
                let result = self.call_with_hold_extension(task.order, call).await;
                self.note_charge_result(task.choice.account(), result.as_ref().err(), || {
                    Some(self.0.replica.snapshot().ok()?.ledger().ok()?.order(task.order).ok()??.performance)
                });
                result.map(Some)
            }
            None => gateway.find(request.order.clone()).await,
        }
    }

    /// Reads an order's state, retrying until that succeeds. Returns `None` if the outbox stops.
    async fn read_state_with_retry(&self, order: OrderId, pause: &mut RetryBackoff) -> Option<ChargeState> {
        loop {
            match self.charge_state(order) {
                Some(standing) => return Some(standing),
                None => self.back_off(pause).await?,
            }
        }
    }

    fn charge_request(&self, task: &ChargeTask<'_>) -> ChargeRequest {
        let order = task.order.to_string();
        ChargeRequest {
            return_url: [task.choice.return_url.as_str(), order.as_str()].concat(),
            key: order.clone(),
            order,
            amount: to_gateway_money(task.total),
            method: task.choice.method.clone(),
            email: task.email.to_owned(),
        }
    }

    /// Returns a client whose charges carry the order's booking number. Returns `None` during an upgrade, when a node of
    /// the previous release may have to repeat the charge with the same parameters.
    pub(super) fn with_booking_number(
        &self,
        gateway: &dyn PaymentGateway,
        order: OrderId,
    ) -> Option<Arc<dyn PaymentGateway>> {
        gateway.with_description(&BookingNumber::from(order).to_string())
    }

    /// Describes an order for the gateway's hosted page. Boxed, because most charge tasks have no details.
    fn purchase_details(&self, order: OrderId) -> Option<Box<PurchaseDetails>> {
        let state = self.0.replica.snapshot().ok()?;
        let ledger = state.ledger().ok()?;
        let order = ledger.order(order).ok()??;
        let orders = ledger.checkout_orders(&order).ok()?;
        let in_package = orders.iter().filter(|other| other.package_name() == order.package_name()).count();
        self.describe_purchase(&order, orders.len(), in_package)
    }

    /// The title of a basket ends with the number of its other orders, as in `Hamlet (+2)`. A season ticket's name stands
    /// for `in_package` of the orders.
    pub(super) fn describe_purchase(
        &self,
        order: &Order,
        order_count: usize,
        in_package: usize,
    ) -> Option<Box<PurchaseDetails>> {
        let catalog = self.0.replica.catalog_cache().read();
        let performance = catalog.performance_or_draft(order.performance)?;
        let (title, named) = match order.package_name() {
            Some(name) if order.replacement().is_none() => (name.to_owned(), in_package),
            Some(_) | None => (catalog.event_or_draft(performance.event)?.facts.title.clone(), 1),
        };
        Some(Box::new(PurchaseDetails {
            title: if order_count > named { format!("{title} (+{})", order_count - named) } else { title },
            starts_at_ms: performance.schedule.starts_at_ms,
            zone: catalog.time_zone(performance.venue),
            booking_number: BookingNumber::from(order.id).to_string(),
            language: order.buyer.language.clone(),
        }))
    }

    /// Returns the intent recorded on the order, without calling the gateway.
    fn recorded_intent(&self, order: OrderId, request: &ChargeRequest) -> Option<Intent> {
        let order = self.0.replica.snapshot().and_then(|state| Ok(state.ledger()?.order(order)?)).ok()??;
        Some(Intent {
            id: IntentId::new(order.intent?),
            order: request.order.clone(),
            amount: request.amount.clone(),
            status: IntentStatus::Processing,
        })
    }

    /// Cancels an intent that is waiting for the customer. The next poll reveals the result.
    async fn cancel_pending_intent(&self, gateway: &dyn PaymentGateway, intent: &Intent) {
        if (matches!(intent.status, IntentStatus::RequiresAction { .. }) || gateway.has_app_approvals())
            && let Err(error) = gateway.cancel_intent(intent.id.clone()).await
        {
            tracing::debug!(order = %intent.order, intent = %intent.id, %error, "failed to cancel a payment intent; will retry");
        }
    }

    /// Returns the order's state, or `None` if it cannot be read. The gateway must not be called in that
    /// case.
    fn charge_state(&self, order: OrderId) -> Option<ChargeState> {
        let read = self.0.replica.snapshot().and_then(|state| {
            let ledger = state.ledger()?;
            let Some(order) = ledger.order(order)? else { return Ok(None) };
            let hold = ledger.hold(order.hold)?;
            // Paying for a basket that has lost an order could only end in a refund.
            let basket = if order.is_in_basket() { ledger.checkout_orders(&order)? } else { Vec::new() };
            let has_expired = basket.iter().chain([&order]).any(|order| order.status == OrderStatus::Expired);
            Ok(Some((order, hold, has_expired)))
        });
        let (order, hold, has_expired) = match read {
            Ok(Some(read)) => read,
            Ok(None) => return Some(ChargeState::Decided),
            Err(error) => {
                tracing::error!(%order, %error, "failed to read an order");
                return None;
            }
        };
        let now_ms = self.0.replica.now_ms();
        // After long downtime, a hold may be past its expiry time but not yet released.
        let is_over = hold.is_some_and(|hold| hold.expires_at_ms <= now_ms);
        let is_old = now_ms > order.placed_at_ms.saturating_add(IDEMPOTENCY_KEY_TTL_MS);
        Some(if order.charge_task.is_none() {
            ChargeState::Decided
        } else if has_expired || is_over || is_old {
            ChargeState::Expired
        } else {
            ChargeState::Wanted
        })
    }

    /// Returns whether no charge task is polling the order's payment.
    pub(super) fn has_no_charge_task(&self, order: OrderId) -> bool {
        self.charge_state(order).is_none_or(|standing| standing == ChargeState::Decided)
    }

    /// Reports a payment's result to the ledger.
    pub(crate) async fn settle_payment(&self, order: OrderId, result: PaymentResult) {
        let end = final_status(&result);
        if end.is_some_and(|end| self.is_settled(order, end)) {
            return;
        }
        // Another group can lose the result in a rollback while this node keeps running, and needs it again then.
        let replica = &self.0.replica;
        let venue = Partition::Venue(order.partition());
        let is_own = replica.context().owning_group(venue, replica.id()) == replica.id();
        let outcome = card_outcome(&result);
        match self.report_gateway_result(order, GatewayResult::Payment(result)).await {
            Ok(_status) => {
                // A webhook and the charge task can report one result concurrently.
                if let Some(outcome) = outcome
                    && end.is_some_and(|end| !self.is_settled(order, end))
                {
                    replica.context().merchants.card_testing.record(
                        order.partition(),
                        outcome,
                        replica.clock_ms(),
                    );
                }
                if is_own && let Some(end) = end {
                    self.0.settled.insert(order, end);
                }
            }
            Err(refusal) => {
                tracing::error!(%order, %refusal, "the ledger rejected a payment result from the gateway")
            }
        }
    }

    /// Returns whether this result has already been reported or is superseded by a capture.
    pub(super) fn is_settled(&self, order: OrderId, end: FinalPaymentStatus) -> bool {
        self.0.settled.status(order).is_some_and(|known| known.supersedes(end))
    }
}

const fn poll_subject(intent: &Intent) -> PollSubject {
    if matches!(intent.status, IntentStatus::RequiresAction { .. }) {
        PollSubject::CustomerAction
    } else {
        PollSubject::ProcessingPayment
    }
}

/// Summarizes a call's result for the call log.
fn format_call_result(answer: &Result<Option<Intent>, GatewayError>) -> String {
    match answer {
        Ok(Some(intent)) => format_intent_status(&intent.status),
        Ok(None) => "no payment is found".to_owned(),
        Err(error) => error.to_string(),
    }
}

/// Converts an intent's status to the ledger's payment result.
pub(super) fn to_payment_result(intent: &Intent) -> PaymentResult {
    let name = intent.id.to_string();
    match &intent.status {
        IntentStatus::Processing => PaymentResult::Processing { intent: name },
        IntentStatus::RequiresAction { url } => {
            PaymentResult::ActionRequired { intent: name, url: url.clone() }
        }
        IntentStatus::Succeeded => PaymentResult::Captured { intent: name, amount: intent.amount.minor },
        IntentStatus::Failed { code, message } => {
            PaymentResult::Declined { code: code.clone(), message: message.clone() }
        }
        IntentStatus::Canceled => declined("canceled", "The payment was called off."),
    }
}

/// Returns the payment's final result, if it has one.
pub(super) const fn final_status(result: &PaymentResult) -> Option<FinalPaymentStatus> {
    match result {
        PaymentResult::Captured { .. } => Some(FinalPaymentStatus::Captured),
        PaymentResult::Declined { .. } => Some(FinalPaymentStatus::Declined),
        PaymentResult::Processing { .. } | PaymentResult::ActionRequired { .. } => None,
    }
}

/// Returns `None` for a payment that is unfinished, was abandoned or never reached the gateway.
fn card_outcome(result: &PaymentResult) -> Option<PaymentOutcome> {
    match result {
        PaymentResult::Captured { .. } => Some(PaymentOutcome::Paid),
        PaymentResult::Declined { code, .. } => is_card_decline(code).then_some(PaymentOutcome::Declined),
        PaymentResult::Processing { .. } | PaymentResult::ActionRequired { .. } => None,
    }
}

/// Returns false for the code of a payment that was abandoned or never reached the gateway.
pub(crate) fn is_card_decline(code: &str) -> bool {
    !matches!(code, "canceled" | "gateway_unreachable" | "gateway_unknown")
}

/// Returns whether the order's idempotency key was already used for a different request.
pub(crate) fn is_key_reused(error: &GatewayError) -> bool {
    matches!(error, GatewayError::Refused { code, .. } if code == "idempotency_key_reused")
}

fn timeout_decline() -> PaymentResult {
    declined("gateway_unreachable", "The payment could not be made in time.")
}

fn decline_from_error(error: &GatewayError) -> PaymentResult {
    match error {
        GatewayError::Refused { code, message } => declined(code, message),
        other @ (GatewayError::Unknown { .. }
        | GatewayError::Unreachable { .. }
        | GatewayError::Busy { .. }
        | GatewayError::Unauthorized { .. }) => declined("refused", &other.to_string()),
    }
}

fn declined(code: &str, message: &str) -> PaymentResult {
    PaymentResult::Declined { code: code.to_owned(), message: message.to_owned() }
}

pub(crate) fn to_gateway_money(money: Money) -> marquee_payments::Money {
    marquee_payments::Money { minor: money.amount, currency: money.currency.to_string() }
}
