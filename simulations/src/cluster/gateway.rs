//! A simulated payment gateway. It charges once per idempotency key, is sometimes slow, and loses responses.
//! It outlives the cluster, so it remembers the keys of a history that was rolled back.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderMap;
use futures_util::FutureExt as _;
use jiff::Timestamp;
use marquee_outbound::WebhookError;
use marquee_payments::{
    ChargeRequest, EventId, EventKind, EventPage, GatewayError, GatewayEvent, GatewayFuture, Intent,
    IntentId, IntentStatus, PaymentGateway, PaymentRecord, PurchaseDetails, Refund, RefundId, RefundRequest,
    RefundStatus,
};
use marquee_replication::testing::SeededRng;
use parking_lot::Mutex;

/// The payment method that succeeds.
pub(crate) const CARD_OK: &str = "card_ok";
/// The payment method that is declined.
pub(crate) const CARD_DECLINED: &str = "card_declined";
/// The payment method that succeeds after a delay.
pub(crate) const CARD_SLOW: &str = "card_slow";
/// The payment method that succeeds, but whose first refund fails.
pub(crate) const CARD_REFUND_FAILS: &str = "card_refund_fails";

/// Number of requests after which a slow payment succeeds.
const SLOW_PAYMENT_POLLS: u32 = 2;
/// Maximum response time, in milliseconds.
const RESPONSE_MS_MAX: u64 = 80;

/// The simulated gateway. Clones share its records.
#[derive(Clone)]
pub(crate) struct SimulatedGateway(Arc<Mutex<GatewayState>>);

struct GatewayState {
    dice: SeededRng,
    /// Calls lost per thousand. Half of them are lost after they took effect.
    lost_per_mille: u64,
    intents: BTreeMap<String, ChargeRecord>,
    refunds: BTreeMap<String, RefundRecord>,
    /// Idempotency keys that were sent again with another amount.
    reused_keys: BTreeSet<String>,
    rules: RefundRules,
}

/// Optional behavior of refunds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RefundRules {
    /// Whether to reject a refund of more than remains of its payment. Otherwise, the audit reports it.
    pub(super) rejects_excess: bool,
    /// Injects a bug: refund keys arrive without their rollback epoch.
    pub(super) drops_epochs: bool,
}

struct ChargeRecord {
    request: ChargeRequest,
    metadata: String,
    asks: u32,
    is_cancelled: bool,
}

struct RefundRecord {
    request: RefundRequest,
    metadata: String,
    /// Position among all refunds, oldest first.
    number: usize,
    is_failed: bool,
}

/// The amounts moved for an order, in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PaymentTotals {
    /// Amount charged.
    pub captured: i64,
    /// Amount refunded.
    pub refunded: i64,
}

impl SimulatedGateway {
    /// Creates a gateway that loses `lost_per_mille` calls per thousand.
    #[must_use]
    pub(crate) fn new(dice: SeededRng, lost_per_mille: u64) -> Self {
        let intents = BTreeMap::new();
        let refunds = BTreeMap::new();
        let reused_keys = BTreeSet::new();
        let rules = RefundRules::default();
        Self(Arc::new(Mutex::new(GatewayState {
            dice,
            lost_per_mille,
            intents,
            refunds,
            reused_keys,
            rules,
        })))
    }

    pub(super) fn set_refund_rules(&self, rules: RefundRules) {
        self.0.lock().rules = rules;
    }

    /// Returns the idempotency keys that were sent again with another amount.
    pub(super) fn reused_keys(&self) -> BTreeSet<String> {
        self.0.lock().reused_keys.clone()
    }

    /// Stops losing calls.
    pub(crate) fn heal(&self) {
        self.set_loss(0);
    }

    pub(super) fn set_loss(&self, lost_per_mille: u64) {
        self.0.lock().lost_per_mille = lost_per_mille;
    }

    /// Returns the amounts moved for each order, keyed by order id.
    #[must_use]
    pub(crate) fn totals_by_order(&self) -> BTreeMap<String, PaymentTotals> {
        let book = self.0.lock();
        let mut moved: BTreeMap<String, PaymentTotals> = BTreeMap::new();
        for charged in book.intents.values() {
            if charged.status() == IntentStatus::Succeeded {
                moved.entry(charged.request.order.clone()).or_default().captured +=
                    charged.request.amount.minor;
            }
        }
        for paid in book.refunds.values().filter(|refund| !refund.is_failed) {
            moved.entry(paid.request.order.clone()).or_default().refunded += paid.request.amount.minor;
        }
        moved
    }

    /// Runs `work` with a random delay, and may lose the request or the response.
    fn simulate_call<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut GatewayState) -> Result<T, GatewayError> + Send + 'static,
    ) -> GatewayFuture<'_, T> {
        async move {
            let (there_ms, back_ms, is_lost, is_done) = {
                let mut book = self.0.lock();
                let lost_per_mille = book.lost_per_mille;
                let is_lost = book.dice.chance(lost_per_mille);
                let mut way = || book.dice.next_below(RESPONSE_MS_MAX / 2 + 1);
                (way(), way(), is_lost, book.dice.chance(500))
            };
            tokio::time::sleep(Duration::from_millis(there_ms)).await;
            if is_lost && !is_done {
                return Err(GatewayError::Unreachable { reason: "no route".to_owned() });
            }
            let answer = work(&mut self.0.lock());
            tokio::time::sleep(Duration::from_millis(back_ms)).await;
            if is_lost {
                return Err(GatewayError::Unknown { reason: "the answer was lost".to_owned() });
            }
            answer
        }
        .boxed()
    }
}

impl GatewayState {
    /// Rejects a refund whose key belongs to another one, or whose payment does not cover it.
    fn check_refund(&mut self, request: &RefundRequest) -> Result<(), GatewayError> {
        if let Some(earlier) = self.refunds.get(&request.key) {
            if earlier.request.amount.minor == request.amount.minor {
                return Ok(());
            }
            self.reused_keys.insert(request.key.clone());
            return Err(refusal("idempotency_key_reused", "the key was used with other parameters"));
        }
        let paid = self.intents.get(request.intent.as_str()).map_or(0, |charge| charge.request.amount.minor);
        let earlier =
            self.refunds.values().filter(|one| !one.is_failed && one.request.intent == request.intent);
        let refunded: i64 = earlier.map(|one| one.request.amount.minor).sum();
        if self.rules.rejects_excess && refunded + request.amount.minor > paid {
            return Err(refusal("amount_too_large", "the refund exceeds the rest of the payment"));
        }
        Ok(())
    }
}

impl ChargeRecord {
    fn status(&self) -> IntentStatus {
        match self.request.method.as_str() {
            CARD_DECLINED => IntentStatus::Failed {
                code: "card_declined".to_owned(),
                message: "The card was declined.".to_owned(),
            },
            _ if self.is_cancelled => IntentStatus::Canceled,
            CARD_SLOW if self.asks < SLOW_PAYMENT_POLLS => IntentStatus::Processing,
            _ => IntentStatus::Succeeded,
        }
    }

    fn intent(&self) -> Intent {
        Intent {
            id: IntentId::new(self.request.key.clone()),
            order: self.request.order.clone(),
            amount: self.request.amount.clone(),
            status: self.status(),
        }
    }
}

impl RefundRecord {
    fn to_refund(&self) -> Refund {
        Refund {
            id: RefundId::new(self.request.key.clone()),
            intent: self.request.intent.clone(),
            key: Some(self.request.key.clone()),
            amount: self.request.amount.clone(),
            status: match self.is_failed {
                true => RefundStatus::Failed { code: "expired_or_canceled_card".to_owned() },
                false => RefundStatus::Succeeded,
            },
        }
    }
}

/// Turns the key `ORDER-refund-N-EPOCH` into `ORDER-refund-N`.
fn without_epoch(key: &str) -> String {
    match key.rsplit_once('-') {
        Some((rest, _epoch)) if rest.contains("-refund-") => rest.to_owned(),
        Some(_) | None => key.to_owned(),
    }
}

fn not_found_error(what: &str) -> GatewayError {
    refusal("unknown", what)
}

fn refusal(code: &str, message: &str) -> GatewayError {
    GatewayError::Refused { code: code.to_owned(), message: message.to_owned() }
}

impl PaymentGateway for SimulatedGateway {
    fn name(&self) -> &'static str {
        "sandbox"
    }

    fn charge(&self, request: ChargeRequest) -> GatewayFuture<'_, Intent> {
        self.charge_with_metadata(request, None, String::new())
    }

    fn charge_with_metadata(
        &self,
        request: ChargeRequest,
        _details: Option<PurchaseDetails>,
        metadata: String,
    ) -> GatewayFuture<'_, Intent> {
        self.simulate_call(move |book| {
            let key = request.key.clone();
            let charged = book.intents.entry(key).or_insert_with(|| ChargeRecord {
                request,
                metadata,
                asks: 0,
                is_cancelled: false,
            });
            charged.asks += 1;
            tracing::debug!(order = charged.request.order, status = ?charged.status(), "payment requested");
            Ok(charged.intent())
        })
    }

    fn intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        self.simulate_call(move |book| {
            let charged = book.intents.get_mut(intent.as_str()).ok_or_else(|| not_found_error("no such intent"))?;
            charged.asks += 1;
            tracing::debug!(order = charged.request.order, status = ?charged.status(), "payment status requested");
            Ok(charged.intent())
        })
    }

    fn find(&self, order: String) -> GatewayFuture<'_, Option<Intent>> {
        self.simulate_call(move |book| {
            Ok(book.intents.values().find(|charged| charged.request.order == order).map(ChargeRecord::intent))
        })
    }

    fn refund(&self, request: RefundRequest) -> GatewayFuture<'_, Refund> {
        self.refund_with_metadata(request, String::new())
    }

    fn refund_with_metadata(
        &self,
        mut request: RefundRequest,
        metadata: String,
    ) -> GatewayFuture<'_, Refund> {
        self.simulate_call(move |book| {
            if book.rules.drops_epochs {
                request.key = without_epoch(&request.key);
            }
            book.check_refund(&request)?;
            let key = request.key.clone();
            let charge = book.intents.get(request.intent.as_str());
            let is_failed = charge.is_some_and(|charge| charge.request.method == CARD_REFUND_FAILS)
                && !book.refunds.values().any(|earlier| earlier.request.order == request.order);
            let record = RefundRecord { request, metadata, number: book.refunds.len(), is_failed };
            Ok(book.refunds.entry(key).or_insert(record).to_refund())
        })
    }

    fn payment_record(&self, intent: IntentId) -> GatewayFuture<'_, PaymentRecord> {
        self.simulate_call(move |book| {
            let charge =
                book.intents.get(intent.as_str()).ok_or_else(|| not_found_error("no such intent"))?;
            let mut refunds: Vec<_> =
                book.refunds.values().filter(|one| one.request.intent == intent).collect();
            refunds.sort_by_key(|one| one.number);
            let refunds = refunds.into_iter().map(|one| (one.to_refund(), one.metadata.clone())).collect();
            Ok(PaymentRecord { intent: charge.intent(), metadata: charge.metadata.clone(), refunds })
        })
    }

    fn search_lag(&self) -> Duration {
        // A request that is still in flight when its caller gives up never arrives.
        Duration::from_millis(RESPONSE_MS_MAX)
    }

    fn find_refund(&self, _intent: IntentId, key: String) -> GatewayFuture<'_, Option<Refund>> {
        self.simulate_call(move |book| Ok(book.refunds.get(&key).map(RefundRecord::to_refund)))
    }

    fn refund_status(&self, refund: RefundId) -> GatewayFuture<'_, Refund> {
        self.simulate_call(move |book| {
            let paid = book.refunds.get(refund.as_str()).ok_or_else(|| not_found_error("no such refund"))?;
            Ok(paid.to_refund())
        })
    }

    fn cancel_intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        self.simulate_call(move |book| {
            let charged = book.intents.get_mut(intent.as_str()).ok_or_else(|| not_found_error("no such intent"))?;
            if charged.status() != IntentStatus::Succeeded {
                charged.is_cancelled = true;
            }
            tracing::debug!(order = charged.request.order, status = ?charged.status(), "payment cancellation requested");
            Ok(charged.intent())
        })
    }

    /// Returns one page with the current status of every payment and refund.
    fn events(&self, _since: Timestamp, _after: Option<EventId>) -> GatewayFuture<'_, EventPage> {
        self.simulate_call(|book| {
            let charges = book.intents.iter().map(|(key, charge)| GatewayEvent {
                id: EventId::new(format!("event-{key}")),
                intent: IntentId::new(key.clone()),
                order: Some(charge.request.order.clone()),
                kind: EventKind::Intent(charge.status()),
            });
            let refunds = book.refunds.iter().map(|(key, refund)| GatewayEvent {
                id: EventId::new(format!("event-{key}")),
                intent: refund.request.intent.clone(),
                order: Some(refund.request.order.clone()),
                kind: EventKind::Refund(refund.to_refund()),
            });
            Ok(EventPage { events: charges.chain(refunds).collect(), unreadable: Vec::new(), next: None })
        })
    }

    fn webhook(
        &self,
        _headers: &HeaderMap,
        _body: &[u8],
        _now: Timestamp,
    ) -> Result<Vec<GatewayEvent>, WebhookError> {
        // Webhooks arrive over HTTP, which is not simulated.
        Err(WebhookError::Unsigned("signature"))
    }
}
