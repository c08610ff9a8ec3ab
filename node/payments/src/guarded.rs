//! A gateway wrapper that keeps the node and the gateway from overloading each other. It limits concurrent
//! and queued calls, adapts the call rate of each endpoint, and adds a circuit breaker.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::http::HeaderMap;
use jiff::Timestamp;
use marquee_outbound::WebhookError;
use marquee_retry::{Backoff, Breaker, BreakerPolicy, CallOutcome, Permit};
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::call_metrics::CallMetrics;
use super::rate_limiter::{AdaptiveRateLimiter, Demand};
use super::{
    AccountOptions, AccountPage, AccountRequest, AccountScope, BalancePage, ChargeRequest, ConnectedAccount,
    DatedEventPage, Dispute, DisputeId, DomainStatus, EventId, EventPage, GatewayError, GatewayEvent,
    GatewayFuture, HOSTED_PAGE_METHOD, Intent, IntentId, Money, OnboardingRequest, PaymentForm,
    PaymentGateway, PaymentRecord, PollSubject, PurchaseDetails, Refund, RefundId, RefundRequest,
    WebhookDelivery,
};

/// Consecutive failures are an outage once there are this many, and they span [`OUTAGE_DURATION_MIN`].
const OUTAGE_FAILURES_MIN: u32 = 3;
const OUTAGE_DURATION_MIN: Duration = Duration::from_secs(5);
/// The time without a call after which a gateway that failed last is probed.
const PROBE_INTERVAL: Duration = Duration::from_secs(15);
/// The id of a payment that does not exist. A gateway that rejects it is working.
const PROBE_INTENT: &str = "pi_marquee_probe";

/// Limits on a node's calls to one gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GuardOptions {
    /// The maximum number of concurrent calls.
    pub in_flight_max: usize,
    /// The maximum number of queued calls per endpoint. Further calls fail immediately with [`GatewayError::Busy`].
    pub waiting_max: usize,
    /// The number of consecutive failures that opens the circuit breaker.
    pub failures_to_open: u32,
    /// How long the breaker stays open before one call probes the gateway.
    pub open_for: Duration,
}

impl Default for GuardOptions {
    fn default() -> Self {
        Self {
            in_flight_max: 256,
            waiting_max: 8_192,
            failures_to_open: 16,
            open_for: Duration::from_secs(2),
        }
    }
}

/// A kind of call with its own queue and rate limit. Stripe limits each endpoint separately:
/// <https://docs.stripe.com/rate-limits>. Nodes exchange the variants' numbers, so the order is fixed.
#[derive(Clone, Copy)]
enum Endpoint {
    Charge,
    HostedCharge,
    ReadIntent,
    SearchIntents,
    CancelIntent,
    Refund,
    ListRefunds,
    ReadRefund,
    /// Disputes, events, domains and connected accounts, which are rarely called.
    Other,
}

impl Endpoint {
    const COUNT: usize = Self::Other as usize + 1;
    /// Values of the metric label `endpoint`, in the order of the variants.
    const LABELS: [&str; Self::COUNT] = [
        "charge",
        "hosted_charge",
        "read_intent",
        "search_intents",
        "cancel_intent",
        "refund",
        "list_refunds",
        "read_refund",
        "other",
    ];

    const fn is_charge(self) -> bool {
        matches!(self, Self::Charge | Self::HostedCharge)
    }

    fn for_charge(request: &ChargeRequest) -> Self {
        if request.method == HOSTED_PAGE_METHOD { Self::HostedCharge } else { Self::Charge }
    }
}

/// The limits of one endpoint.
struct EndpointLimits {
    /// Bounds the calls that are queued or in flight.
    places: Semaphore,
    /// Bounds the endpoint's share of the concurrent calls. Charges bypass it.
    share: Semaphore,
    pace: Mutex<AdaptiveRateLimiter>,
}

/// A gateway with a concurrency limit, an adaptive rate limit per endpoint and a circuit breaker.
///
/// A call first takes one of its endpoint's `in_flight_max + waiting_max` queue slots, then waits for the
/// concurrency and rate limits, then passes the breaker. The breaker counts a missing response or a rejected
/// API key as a failure, but not declines, other rejections or HTTP 429. Verifying a webhook needs no call and
/// is never limited.
///
/// Charges have priority, because buyers wait for them. Any other endpoint gets at most a quarter of the
/// concurrent calls, and all of them together three quarters. A rate-limited charge also slows the polling of
/// refunds, because the account's overall limit may be the cause.
pub struct GuardedGateway {
    inner: Arc<dyn PaymentGateway>,
    shared: Arc<SharedLimits>,
}

/// The state that the gateways of the operator's account and of all connected accounts share.
struct SharedLimits {
    failures: Mutex<Option<FailureStreak>>,
    endpoints: [EndpointLimits; Endpoint::COUNT],
    /// Bounds the concurrent calls other than charges.
    shared_by_others: Semaphore,
    turns: Semaphore,
    breaker: Mutex<Breaker>,
    metrics: OnceLock<CallMetrics>,
    /// See [`GuardedGateway::block_writes_while`].
    is_read_only: OnceLock<Arc<AtomicBool>>,
}

/// The failed calls since the gateway last responded.
#[derive(Clone, Copy)]
struct FailureStreak {
    count: u32,
    first: Instant,
    last: Instant,
}

impl GuardedGateway {
    /// Wraps `inner` with the given limits.
    pub fn new(inner: Arc<dyn PaymentGateway>, options: GuardOptions) -> Self {
        let quarter = options.in_flight_max.div_ceil(4);
        let shared = SharedLimits {
            failures: Mutex::new(None),
            endpoints: std::array::from_fn(|_index| EndpointLimits {
                places: Semaphore::new(options.in_flight_max + options.waiting_max),
                share: Semaphore::new(quarter),
                pace: Mutex::new(AdaptiveRateLimiter::new(Instant::now())),
            }),
            shared_by_others: Semaphore::new((options.in_flight_max - quarter).max(1)),
            turns: Semaphore::new(options.in_flight_max),
            breaker: Mutex::new(Breaker::new(BreakerPolicy {
                failures_to_open: options.failures_to_open,
                open_for: Backoff::exponential(options.open_for, options.open_for),
                probe_timeout: None,
            })),
            metrics: OnceLock::new(),
            is_read_only: OnceLock::new(),
        };
        Self { inner, shared: Arc::new(shared) }
    }

    /// Reports the duration and outcome of later calls to `recorder`. Only the first recorder takes effect.
    pub fn register_metrics(&self, recorder: &dyn metrics::Recorder) {
        self.shared.metrics.get_or_init(|| CallMetrics::register(recorder, &Endpoint::LABELS));
    }

    /// While `is_restore_unconfirmed` is set, every call that would change something fails as during an outage, so that
    /// its caller retries it later. Only the first flag is used.
    pub fn block_writes_while(&self, is_restore_unconfirmed: Arc<AtomicBool>) {
        self.shared.is_read_only.get_or_init(|| is_restore_unconfirmed);
    }

    /// Returns the circuit breaker's state.
    #[cfg(test)]
    pub(crate) fn breaker(&self) -> marquee_retry::BreakerState {
        self.shared.breaker.lock().state()
    }

    /// Returns how long the gateway has been down, if it is. Unlike the breaker, this needs only a few calls.
    pub fn outage(&self) -> Option<Duration> {
        let FailureStreak { count, first, last } = (*self.shared.failures.lock())?;
        (count >= OUTAGE_FAILURES_MIN && last - first >= OUTAGE_DURATION_MIN).then(|| first.elapsed())
    }

    /// Makes a read-only call if the last call failed and no other has followed, so that an [outage](Self::outage)
    /// is confirmed or ends without buyers. A working gateway is never probed.
    pub async fn probe_after_failure(&self) {
        let streak = *self.shared.failures.lock();
        if streak.is_some_and(|streak| streak.last.elapsed() >= PROBE_INTERVAL) {
            // `call` records the outcome.
            _ = self.intent(IntentId::new(PROBE_INTENT)).await;
        }
    }

    fn record_outcome(&self, outcome: CallOutcome) {
        let now = Instant::now();
        let mut failures = self.shared.failures.lock();
        let (count, first) = (*failures).map_or((0, now), |streak| (streak.count, streak.first));
        let streak = FailureStreak { count: count.saturating_add(1), first, last: now };
        *failures = (outcome == CallOutcome::Failed).then_some(streak);
    }

    /// Divides the gateway's rate limits between the nodes. Takes the reports that this method returned on the other
    /// nodes, and returns this node's. Call it at the same interval on all nodes. An idle node's report stays the same.
    pub fn exchange_demand(&self, peers: &[String]) -> String {
        let peers: Vec<BTreeMap<usize, Demand>> =
            peers.iter().filter_map(|report| serde_json::from_str(report).ok()).collect();
        let mut report = BTreeMap::new();
        for (index, limits) in self.shared.endpoints.iter().enumerate() {
            let others: Vec<Demand> = peers.iter().filter_map(|peer| peer.get(&index).copied()).collect();
            let own = limits.pace.lock().exchange_demand(Instant::now(), &others);
            if own.calls > 0 {
                report.insert(index, own);
            }
        }
        // Encoding numbers cannot fail.
        serde_json::to_string(&report).unwrap_or_default()
    }

    /// Like [`Self::call`], for a call that changes something at the gateway.
    async fn write<T>(&self, endpoint: Endpoint, call: GatewayFuture<'_, T>) -> Result<T, GatewayError> {
        if self.shared.is_read_only.get().is_some_and(|flag| flag.load(Ordering::Relaxed)) {
            let reason =
                "this node was restored, and only reads until an operator runs `marquee restore confirm`";
            return Err(GatewayError::Unreachable { reason: reason.to_owned() });
        }
        self.call(endpoint, call).await
    }

    /// Makes the call once the limits and the breaker allow it, and records its outcome.
    async fn call<T>(&self, endpoint: Endpoint, call: GatewayFuture<'_, T>) -> Result<T, GatewayError> {
        let limits = &self.shared.endpoints[endpoint as usize];
        let Ok(_place) = limits.places.try_acquire() else {
            return Err(GatewayError::Busy { retry_after: None });
        };
        // The waits are bounded because earlier calls have deadlines.
        let _shares = if endpoint.is_charge() {
            None
        } else {
            let own = limits.share.acquire().await.expect("the semaphore is never closed");
            Some((own, self.shared.shared_by_others.acquire().await.expect("the semaphore is never closed")))
        };
        let _turn = self.shared.turns.acquire().await.expect("the semaphore is never closed");
        let now = Instant::now();
        let turn = limits.pace.lock().reserve_slot(now);
        let begin = turn.map_err(|wait| GatewayError::Busy { retry_after: Some(wait) })?;
        if begin > now {
            tokio::time::sleep_until(begin).await;
        }
        let attempt = BreakerAttempt::begin(&self.shared.breaker)?;
        let started = Instant::now();
        let result = call.await;
        if let Some(metrics) = self.shared.metrics.get() {
            metrics.record(endpoint as usize, started.elapsed(), result.as_ref().err());
        }
        match &result {
            Err(GatewayError::Busy { retry_after }) => {
                limits.pace.lock().record_rejection(Instant::now(), *retry_after);
                if endpoint.is_charge() {
                    let polls = &self.shared.endpoints[Endpoint::ReadRefund as usize];
                    polls.pace.lock().record_rejection(Instant::now(), *retry_after);
                }
            }
            Ok(_) | Err(GatewayError::Refused { .. }) => limits.pace.lock().record_success(),
            Err(_) => {}
        }
        let outcome = result.as_ref().err().map_or(CallOutcome::Answered, breaker_outcome);
        self.record_outcome(outcome);
        attempt.end(outcome);
        result
    }
}

impl PaymentGateway for GuardedGateway {
    fn name(&self) -> &'static str {
        self.inner.name()
    }

    fn charge(&self, request: ChargeRequest) -> GatewayFuture<'_, Intent> {
        Box::pin(self.write(Endpoint::for_charge(&request), self.inner.charge(request)))
    }

    fn charge_with_details(
        &self,
        request: ChargeRequest,
        details: PurchaseDetails,
    ) -> GatewayFuture<'_, Intent> {
        Box::pin(self.write(Endpoint::for_charge(&request), self.inner.charge_with_details(request, details)))
    }

    fn charge_with_metadata(
        &self,
        request: ChargeRequest,
        details: Option<PurchaseDetails>,
        metadata: String,
    ) -> GatewayFuture<'_, Intent> {
        let endpoint = Endpoint::for_charge(&request);
        Box::pin(self.write(endpoint, self.inner.charge_with_metadata(request, details, metadata)))
    }

    fn poll_schedule(&self, subject: PollSubject) -> Backoff {
        self.inner.poll_schedule(subject)
    }

    fn has_app_approvals(&self) -> bool {
        self.inner.has_app_approvals()
    }

    fn intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        Box::pin(self.call(Endpoint::ReadIntent, self.inner.intent(intent)))
    }

    fn find(&self, order: String) -> GatewayFuture<'_, Option<Intent>> {
        Box::pin(self.call(Endpoint::SearchIntents, self.inner.find(order)))
    }

    fn refund(&self, request: RefundRequest) -> GatewayFuture<'_, Refund> {
        Box::pin(self.write(Endpoint::Refund, self.inner.refund(request)))
    }

    fn refund_with_metadata(&self, request: RefundRequest, metadata: String) -> GatewayFuture<'_, Refund> {
        Box::pin(self.write(Endpoint::Refund, self.inner.refund_with_metadata(request, metadata)))
    }

    fn payment_record(&self, intent: IntentId) -> GatewayFuture<'_, PaymentRecord> {
        Box::pin(self.call(Endpoint::ListRefunds, self.inner.payment_record(intent)))
    }

    fn refund_history(&self, intent: IntentId) -> GatewayFuture<'_, Vec<Refund>> {
        Box::pin(self.call(Endpoint::ListRefunds, self.inner.refund_history(intent)))
    }

    fn search_lag(&self) -> Duration {
        self.inner.search_lag()
    }

    fn find_refund(&self, intent: IntentId, key: String) -> GatewayFuture<'_, Option<Refund>> {
        Box::pin(self.call(Endpoint::ListRefunds, self.inner.find_refund(intent, key)))
    }

    fn refund_status(&self, refund: RefundId) -> GatewayFuture<'_, Refund> {
        Box::pin(self.call(Endpoint::ReadRefund, self.inner.refund_status(refund)))
    }

    fn cancel_intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        Box::pin(self.write(Endpoint::CancelIntent, self.inner.cancel_intent(intent)))
    }

    fn dispute(&self, dispute: DisputeId) -> GatewayFuture<'_, Dispute> {
        Box::pin(self.call(Endpoint::Other, self.inner.dispute(dispute)))
    }

    fn events(&self, since: Timestamp, after: Option<EventId>) -> GatewayFuture<'_, EventPage> {
        Box::pin(self.call(Endpoint::Other, self.inner.events(since, after)))
    }

    fn reversal_events(&self, since: Timestamp, after: Option<EventId>) -> GatewayFuture<'_, EventPage> {
        Box::pin(self.call(Endpoint::Other, self.inner.reversal_events(since, after)))
    }

    fn balance_transactions(
        &self,
        time: Range<Timestamp>,
        after: Option<String>,
    ) -> GatewayFuture<'_, BalancePage> {
        Box::pin(self.call(Endpoint::Other, self.inner.balance_transactions(time, after)))
    }

    fn balance_lag(&self) -> Duration {
        self.inner.balance_lag()
    }

    fn dated_events(
        &self,
        time: Range<Timestamp>,
        after: Option<EventId>,
    ) -> GatewayFuture<'_, DatedEventPage> {
        Box::pin(self.call(Endpoint::Other, self.inner.dated_events(time, after)))
    }

    fn register_domain(&self, domain: String) -> GatewayFuture<'_, DomainStatus> {
        Box::pin(self.write(Endpoint::Other, self.inner.register_domain(domain)))
    }

    fn with_description(&self, description: &str) -> Option<Arc<dyn PaymentGateway>> {
        let inner = self.inner.with_description(description)?;
        Some(Arc::new(Self { inner, shared: Arc::clone(&self.shared) }))
    }

    fn for_account(&self, scope: AccountScope) -> Option<Arc<dyn PaymentGateway>> {
        Some(Arc::new(Self { inner: self.inner.for_account(scope)?, shared: Arc::clone(&self.shared) }))
    }

    fn create_account(&self, request: AccountRequest) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(self.write(Endpoint::Other, self.inner.create_account(request)))
    }

    fn create_account_with(
        &self,
        request: AccountRequest,
        options: AccountOptions,
    ) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(self.write(Endpoint::Other, self.inner.create_account_with(request, options)))
    }

    fn onboarding_link(&self, request: OnboardingRequest) -> GatewayFuture<'_, String> {
        Box::pin(self.write(Endpoint::Other, self.inner.onboarding_link(request)))
    }

    fn account(&self, account: String) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(self.call(Endpoint::Other, self.inner.account(account)))
    }

    fn connected_accounts(&self, after: Option<String>) -> GatewayFuture<'_, AccountPage> {
        Box::pin(self.call(Endpoint::Other, self.inner.connected_accounts(after)))
    }

    fn probe_charge(&self, amount: Money, is_suspect: bool) -> GatewayFuture<'_, ()> {
        Box::pin(self.write(Endpoint::Other, self.inner.probe_charge(amount, is_suspect)))
    }

    fn webhook_delivery(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<WebhookDelivery, WebhookError> {
        self.inner.webhook_delivery(headers, body, now)
    }

    fn form(&self, amount: &Money) -> Option<PaymentForm> {
        self.inner.form(amount)
    }

    fn webhook(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<Vec<GatewayEvent>, WebhookError> {
        self.inner.webhook(headers, body, now)
    }
}

/// A gateway call that the circuit breaker has admitted. Dropping it without calling `end` reports the call
/// as abandoned.
struct BreakerAttempt<'a> {
    breaker: &'a Mutex<Breaker>,
    permit: Option<Permit>,
}

impl<'a> BreakerAttempt<'a> {
    fn begin(breaker: &'a Mutex<Breaker>) -> Result<Self, GatewayError> {
        match breaker.lock().begin(Instant::now()) {
            Ok(permit) => Ok(Self { breaker, permit: Some(permit) }),
            Err(wait) => Err(GatewayError::Busy { retry_after: Some(wait) }),
        }
    }

    fn end(mut self, end: CallOutcome) {
        self.report(end);
    }

    fn report(&mut self, end: CallOutcome) {
        if let Some(permit) = self.permit.take() {
            self.breaker.lock().end(permit, end, Instant::now());
        }
    }
}

impl Drop for BreakerAttempt<'_> {
    fn drop(&mut self) {
        self.report(CallOutcome::Abandoned);
    }
}

fn breaker_outcome(error: &GatewayError) -> CallOutcome {
    match error {
        GatewayError::Busy { .. } | GatewayError::Refused { .. } => CallOutcome::Answered,
        GatewayError::Unknown { .. }
        | GatewayError::Unreachable { .. }
        | GatewayError::Unauthorized { .. } => CallOutcome::Failed,
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use marquee_retry::BreakerState;
    use tokio::sync::mpsc;

    use super::*;
    use crate::contract_tests::charge_request;
    use crate::{FailureOutcome, IntentStatus};

    /// A gateway whose `intent` returns the results that the test sends it, and whose `charge` succeeds.
    struct ScriptedGateway(tokio::sync::Mutex<mpsc::Receiver<Result<Intent, GatewayError>>>);

    impl PaymentGateway for ScriptedGateway {
        fn name(&self) -> &'static str {
            "scripted"
        }
        fn intent(&self, _: IntentId) -> GatewayFuture<'_, Intent> {
            Box::pin(async { self.0.lock().await.recv().await.expect("the test has answers left") })
        }
        fn charge(&self, _: ChargeRequest) -> GatewayFuture<'_, Intent> {
            Box::pin(async { paid_intent() })
        }
        fn find(&self, _: String) -> GatewayFuture<'_, Option<Intent>> {
            unreachable!()
        }
        fn refund(&self, _: RefundRequest) -> GatewayFuture<'_, Refund> {
            unreachable!()
        }
        fn search_lag(&self) -> Duration {
            unreachable!()
        }
        fn find_refund(&self, _: IntentId, _: String) -> GatewayFuture<'_, Option<Refund>> {
            unreachable!()
        }
        fn refund_status(&self, _: RefundId) -> GatewayFuture<'_, Refund> {
            unreachable!()
        }
        fn cancel_intent(&self, _: IntentId) -> GatewayFuture<'_, Intent> {
            unreachable!()
        }
        fn webhook(&self, _: &HeaderMap, _: &[u8], _: Timestamp) -> Result<Vec<GatewayEvent>, WebhookError> {
            unreachable!()
        }
    }

    const OPTIONS: GuardOptions = GuardOptions {
        in_flight_max: 1,
        waiting_max: 1,
        failures_to_open: 2,
        open_for: Duration::from_secs(2),
    };

    fn guarded_gateway() -> (Arc<GuardedGateway>, mpsc::Sender<Result<Intent, GatewayError>>) {
        let (answers, script) = mpsc::channel(8);
        (
            Arc::new(GuardedGateway::new(
                Arc::new(ScriptedGateway(tokio::sync::Mutex::new(script))),
                OPTIONS,
            )),
            answers,
        )
    }

    #[tokio::test]
    async fn an_unconfirmed_restore_blocks_writes_but_no_reads() {
        let (gateway, answers) = guarded_gateway();
        let is_unconfirmed = Arc::new(AtomicBool::new(true));
        gateway.block_writes_while(Arc::clone(&is_unconfirmed));
        for _attempt in 0..=OPTIONS.failures_to_open {
            let blocked = gateway.charge(charge_request("o1", "card_ok")).await;
            assert!(matches!(blocked, Err(GatewayError::Unreachable { .. })), "{blocked:?}");
        }
        answers.send(paid_intent()).await.unwrap();
        assert!(gateway.intent(IntentId::new("pi_1")).await.is_ok());

        is_unconfirmed.store(false, Ordering::Relaxed);
        assert!(gateway.charge(charge_request("o1", "card_ok")).await.is_ok());
    }

    fn paid_intent() -> Result<Intent, GatewayError> {
        Ok(Intent {
            id: IntentId::new("pi_1"),
            order: "o1".into(),
            amount: Money { minor: 1, currency: "EUR".into() },
            status: IntentStatus::Succeeded,
        })
    }

    fn get_intent(guarded: &GuardedGateway) -> GatewayFuture<'_, Intent> {
        guarded.intent(IntentId::new("pi_1"))
    }

    #[tokio::test(start_paused = true)]
    async fn open_breaker_rejects_calls_until_probe_succeeds() {
        let (guarded, answers) = guarded_gateway();
        for _ in 0..2 {
            answers.send(Err(GatewayError::unknown("503"))).await.unwrap();
            assert_eq!(get_intent(&guarded).await.unwrap_err().outcome(), FailureOutcome::Unknown);
        }
        assert_eq!(guarded.breaker(), BreakerState::Open);
        let refused = get_intent(&guarded).await.unwrap_err();
        assert_eq!(refused, GatewayError::Busy { retry_after: Some(OPTIONS.open_for) });

        tokio::time::advance(OPTIONS.open_for).await;
        answers.send(paid_intent()).await.unwrap();
        assert_eq!(get_intent(&guarded).await, paid_intent());
        assert_eq!(guarded.breaker(), BreakerState::Closed);
    }

    #[tokio::test(start_paused = true)]
    async fn probes_confirm_and_end_an_outage() {
        let (guarded, answers) = guarded_gateway();
        assert!(guarded.probe_after_failure().now_or_never().is_some(), "a working gateway is not called");
        answers.send(Err(GatewayError::unknown("503"))).await.unwrap();
        get_intent(&guarded).await.unwrap_err();
        for (answer, outage) in [
            (GatewayError::unknown("503"), None),
            (GatewayError::unknown("503"), Some(PROBE_INTERVAL * 2)),
            (GatewayError::refused("no", "no such payment"), None),
        ] {
            tokio::time::advance(PROBE_INTERVAL).await;
            answers.send(Err(answer)).await.unwrap();
            guarded.probe_after_failure().await;
            assert_eq!(guarded.outage(), outage);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn rejections_and_rate_limits_do_not_open_breaker() {
        let (guarded, answers) = guarded_gateway();
        for _ in 0..8 {
            // `Busy` errors also lower the call rate, which the rate limiter has its own tests for.
            answers.send(Err(GatewayError::Busy { retry_after: None })).await.unwrap();
            answers.send(Err(GatewayError::refused("no", "no"))).await.unwrap();
            assert_eq!(get_intent(&guarded).await.unwrap_err().outcome(), FailureOutcome::NotDone);
            assert_eq!(get_intent(&guarded).await.unwrap_err().outcome(), FailureOutcome::Refused);
        }
        assert_eq!(guarded.breaker(), BreakerState::Closed);
    }

    #[tokio::test(start_paused = true)]
    async fn rate_limited_poll_does_not_delay_a_charge() {
        let (guarded, answers) = guarded_gateway();
        answers.send(Err(GatewayError::Busy { retry_after: Some(Duration::from_secs(30)) })).await.unwrap();
        get_intent(&guarded).await.unwrap_err();
        assert!(matches!(get_intent(&guarded).await, Err(GatewayError::Busy { retry_after: Some(_) })));
        assert_eq!(guarded.charge(charge_request("o1", "card")).now_or_never(), Some(paid_intent()));
    }

    #[tokio::test(start_paused = true)]
    async fn charge_overtakes_a_full_queue_of_polls() {
        let (_answers, script) = mpsc::channel(1);
        let inner = Arc::new(ScriptedGateway(tokio::sync::Mutex::new(script)));
        let guarded = GuardedGateway::new(inner, GuardOptions { in_flight_max: 4, ..OPTIONS });
        let mut polls: Vec<_> = (0..5).map(|_number| get_intent(&guarded)).collect();
        for poll in &mut polls {
            assert!(poll.now_or_never().is_none());
        }
        assert_eq!(guarded.charge(charge_request("o1", "card")).now_or_never(), Some(paid_intent()));
    }

    #[tokio::test(start_paused = true)]
    async fn call_beyond_queue_limit_is_rejected_as_busy() {
        let (guarded, answers) = guarded_gateway();
        let mut first = get_intent(&guarded);
        let mut second = get_intent(&guarded);
        assert!((&mut first).now_or_never().is_none());
        assert!((&mut second).now_or_never().is_none());
        assert_eq!(get_intent(&guarded).await, Err(GatewayError::Busy { retry_after: None }));
        for _ in 0..2 {
            answers.send(paid_intent()).await.unwrap();
        }
        assert_eq!(first.await, paid_intent());
        assert_eq!(second.await, paid_intent());
    }

    #[tokio::test(start_paused = true)]
    async fn a_probe_that_is_dropped_lets_the_next_caller_probe() {
        let (guarded, answers) = guarded_gateway();
        for _ in 0..2 {
            answers.send(Err(GatewayError::unknown("503"))).await.unwrap();
            get_intent(&guarded).await.unwrap_err();
        }
        tokio::time::advance(OPTIONS.open_for).await;
        let mut probe = get_intent(&guarded);
        assert!((&mut probe).now_or_never().is_none());
        assert_eq!(guarded.breaker(), BreakerState::Probing);
        drop(probe);
        answers.send(paid_intent()).await.unwrap();
        assert_eq!(get_intent(&guarded).await, paid_intent());
    }
}
