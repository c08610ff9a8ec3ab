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

use marquee_cluster::workers::Busy;
use marquee_ledger::command::{PaymentChoice, PaymentResult};
use marquee_ledger::migration::News;
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{Money, OrderId};
use marquee_payments::{ChargeRequest, Fate, GatewayError, Intent, IntentId, IntentStatus, PaymentGateway};
use tokio::time::Instant;

use super::calls::{Calls, intent_words};
use super::{Asked, End, Outbox, Pause};

/// How long a gateway is assumed to keep an idempotency key. Stripe guarantees 24 hours:
/// <https://docs.stripe.com/api/idempotent_requests>.
const KEY_KEPT_MS: u64 = 20 * 60 * 60 * 1_000;

/// The parameters of a charge task.
pub(super) struct Charge {
    pub(super) order: OrderId,
    pub(super) total: Money,
    pub(super) choice: PaymentChoice,
    pub(super) email: String,
}

/// The state of an order during its charge task.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    /// The order should still be charged.
    Wanted,
    /// The hold has expired or is past its expiry time, or the idempotency key may have expired.
    Lapsed,
    /// The payment is settled, or the order no longer exists.
    Decided,
}

impl Outbox {
    /// Charges an order, retrying until the payment is captured or declined.
    pub(super) async fn charge(&self, task: Charge, asked: Asked) {
        let (mut calls, mut busy) = (self.begin_calls(None), None);
        if let Some(result) = self.end_of_charge(&task, asked, &mut calls, &mut busy).await {
            tokio::join!(self.settle(task.order, result), self.end_calls(task.order, &calls));
        }
    }

    /// Calls the gateway until the payment's final result is known. Returns `None` if there is nothing left
    /// to report to the ledger.
    ///
    /// `busy` stays set after the last gateway call, so that a shutdown also waits until the result is
    /// reported to the ledger.
    async fn end_of_charge<'o>(
        &'o self,
        task: &Charge,
        asked: Asked,
        calls: &mut Calls,
        busy: &mut Option<Busy<'o>>,
    ) -> Option<PaymentResult> {
        let Some(gateway) = self.0.gateways.get(&task.choice.gateway).cloned() else {
            let gateway = &task.choice.gateway;
            tracing::error!(order = %task.order, gateway, "declining an order: its payment gateway is not configured");
            return Some(declined("gateway_unknown", "This way to pay is not offered any more."));
        };
        let request = self.charge_request(task);
        let mut pause = Pause::new();
        let mut known: Option<Intent> = None;
        // The time since which a charge with an unknown outcome may exist, made by this leader or a previous
        // one.
        let mut in_doubt = (asked == Asked::Perhaps).then(Instant::now);
        // A new task starts right after its order is placed, so the order need not be read.
        let mut standing = Standing::Wanted;
        if in_doubt.is_some() {
            standing = self.standing_read(task.order, &mut pause).await?;
            // Fetch a previous leader's intent by id, because a search does not find an unpaid Checkout
            // session.
            known = self.given(task.order, &request);
        }
        loop {
            *busy = Some(self.0.worker.admit().await);
            match (standing, &known, in_doubt) {
                (Standing::Wanted, _, _) | (Standing::Lapsed, None, Some(_)) => {}
                (Standing::Decided, _, _) => return None,
                (Standing::Lapsed, Some(intent), _) => self.call_off(&*gateway, intent).await,
                (Standing::Lapsed, None, None) => return Some(too_late()),
            }
            // Once the search lag has passed, any earlier charge is visible to `find`.
            let is_seen = in_doubt.is_none_or(|since| since.elapsed() > gateway.search_lag());
            let (answer, is_outdated) = {
                let call = self.0.asking.begin(task.order);
                (
                    self.ask(&*gateway, (task.order, &request), known.as_ref(), standing).await,
                    call.passed_over(),
                )
            };
            calls.add(words_of(&answer));
            match answer {
                Ok(Some(intent)) => {
                    let is_news = known.as_ref().is_none_or(|before| before.status != intent.status);
                    let result = result_of(&intent);
                    if end_of(&result).is_some() {
                        return Some(result);
                    }
                    if is_news {
                        self.settle(task.order, result).await;
                    }
                    known = Some(intent);
                }
                Ok(None) if is_seen && !is_outdated => return Some(too_late()),
                Ok(None) => {}
                Err(error) => match error.fate() {
                    // The gateway rejects even the search.
                    Fate::Refused if known.is_none() && standing == Standing::Lapsed && is_seen => {
                        return Some(too_late());
                    }
                    // The gateway no longer has the intent.
                    Fate::Refused if known.is_some() => (known, in_doubt) = (None, Some(Instant::now())),
                    // A previous leader may have charged with different parameters. If so, use the payment
                    // intent that it created.
                    Fate::Refused if standing == Standing::Wanted => {
                        match gateway.find(request.order.clone()).await {
                            Ok(Some(intent)) => {
                                self.settle(task.order, result_of(&intent)).await;
                                known = Some(intent);
                            }
                            Ok(None) if is_taken(&error) && !(is_seen && in_doubt.is_some()) => {
                                in_doubt.get_or_insert_with(Instant::now);
                            }
                            Ok(None) => return Some(refused(&error)),
                            Err(error) => {
                                tracing::debug!(order = %task.order, %error, "failed to search for a charge; will retry")
                            }
                        }
                    }
                    Fate::Unknown if standing == Standing::Wanted => in_doubt = Some(Instant::now()),
                    Fate::Refused | Fate::Unknown | Fate::NotDone => {
                        tracing::debug!(order = %task.order, %error, "charge failed; will retry")
                    }
                },
            }
            *busy = None;
            if is_outdated {
                continue;
            }
            self.go_on_with_calls(task.order, calls, &pause).await;
            self.pause(&mut pause).await?;
            standing = self.standing_read(task.order, &mut pause).await?;
        }
    }

    async fn ask(
        &self,
        gateway: &dyn PaymentGateway,
        (order, request): (OrderId, &ChargeRequest),
        known: Option<&Intent>,
        standing: Standing,
    ) -> Result<Option<Intent>, GatewayError> {
        match known {
            Some(intent) => gateway.intent(IntentId::clone(&intent.id)).await.map(Some),
            None if standing == Standing::Wanted => {
                self.in_turn(order, gateway.charge(request.clone())).await.map(Some)
            }
            None => gateway.find(request.order.clone()).await,
        }
    }

    /// Reads an order's state, retrying until that succeeds. Returns `None` if the outbox stops.
    async fn standing_read(&self, order: OrderId, pause: &mut Pause) -> Option<Standing> {
        loop {
            match self.standing(order) {
                Some(standing) => return Some(standing),
                None => self.pause(pause).await?,
            }
        }
    }

    fn charge_request(&self, task: &Charge) -> ChargeRequest {
        let order = task.order.to_string();
        ChargeRequest {
            return_url: format!("{}{order}", task.choice.return_url),
            key: order.clone(),
            order,
            amount: money_of(task.total),
            method: task.choice.method.clone(),
            email: task.email.clone(),
        }
    }

    /// Returns the intent recorded on the order, without calling the gateway.
    fn given(&self, order: OrderId, request: &ChargeRequest) -> Option<Intent> {
        let order = self.0.replica.snapshot().and_then(|state| Ok(state.ledger()?.order(order)?)).ok()??;
        Some(Intent {
            id: IntentId::new(order.intent?),
            order: request.order.clone(),
            amount: request.amount.clone(),
            status: IntentStatus::Processing,
        })
    }

    /// Cancels an intent that is waiting for the customer. The next poll reveals the result.
    async fn call_off(&self, gateway: &dyn PaymentGateway, intent: &Intent) {
        if matches!(intent.status, IntentStatus::RequiresAction { .. })
            && let Err(error) = gateway.cancel_intent(intent.id.clone()).await
        {
            tracing::debug!(intent = %intent.id, %error, "failed to cancel a payment intent; will retry");
        }
    }

    /// Returns the order's state, or `None` if it cannot be read. The gateway must not be called in that
    /// case.
    fn standing(&self, order: OrderId) -> Option<Standing> {
        let read = self.0.replica.snapshot().and_then(|state| {
            let ledger = state.ledger()?;
            let Some(order) = ledger.order(order)? else { return Ok(None) };
            let hold = ledger.hold(order.hold)?;
            Ok(Some((order, hold)))
        });
        let (order, hold) = match read {
            Ok(Some(read)) => read,
            Ok(None) => return Some(Standing::Decided),
            Err(error) => {
                tracing::error!(%order, %error, "failed to read an order");
                return None;
            }
        };
        let now_ms = self.0.replica.now_ms();
        // After long downtime, a hold may be past its expiry time but not yet released.
        let is_over = hold.is_some_and(|hold| hold.expires_at_ms <= now_ms);
        let is_old = now_ms > order.placed_at_ms.saturating_add(KEY_KEPT_MS);
        Some(if order.charge_task.is_none() {
            Standing::Decided
        } else if order.status == OrderStatus::Lapsed || is_over || is_old {
            Standing::Lapsed
        } else {
            Standing::Wanted
        })
    }

    /// Returns whether no charge task is polling the order's payment.
    pub(super) fn is_left_alone(&self, order: OrderId) -> bool {
        self.standing(order).is_none_or(|standing| standing == Standing::Decided)
    }

    /// Reports a payment's result to the ledger.
    pub(super) async fn settle(&self, order: OrderId, result: PaymentResult) {
        let end = end_of(&result);
        if end.is_some_and(|end| self.is_settled(order, end)) {
            return;
        }
        match self.tell_of(order, News::Payment(result)).await {
            Ok(_status) => {
                if let Some(end) = end {
                    self.0.settled.insert(order, end);
                }
            }
            Err(refusal) => {
                tracing::error!(%order, %refusal, "the ledger rejected a payment result from the gateway")
            }
        }
    }

    /// Returns whether this result has already been reported or is superseded by a capture.
    pub(super) fn is_settled(&self, order: OrderId, end: End) -> bool {
        self.0.settled.get(&order).is_some_and(|known| known == End::Captured || known == end)
    }
}

/// Summarizes a call's result for the call log.
fn words_of(answer: &Result<Option<Intent>, GatewayError>) -> String {
    match answer {
        Ok(Some(intent)) => intent_words(&intent.status),
        Ok(None) => "no payment is found".to_owned(),
        Err(error) => error.to_string(),
    }
}

/// Converts an intent's status to the ledger's payment result.
pub(super) fn result_of(intent: &Intent) -> PaymentResult {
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
pub(super) const fn end_of(result: &PaymentResult) -> Option<End> {
    match result {
        PaymentResult::Captured { .. } => Some(End::Captured),
        PaymentResult::Declined { .. } => Some(End::Declined),
        PaymentResult::Processing { .. } | PaymentResult::ActionRequired { .. } => None,
    }
}

/// Returns whether the order's idempotency key was already used for a different request.
fn is_taken(error: &GatewayError) -> bool {
    matches!(error, GatewayError::Refused { code, .. } if code == "idempotency_key_reused")
}

fn too_late() -> PaymentResult {
    declined("gateway_unreachable", "The payment could not be made in time.")
}

fn refused(error: &GatewayError) -> PaymentResult {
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

pub(super) fn money_of(money: Money) -> marquee_payments::Money {
    marquee_payments::Money { minor: money.amount, currency: money.currency.to_string() }
}
