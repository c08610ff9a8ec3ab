//! Injects every fault at every gateway call, with duplicated and reordered webhooks and leader changes.
//! Checks that nobody is charged or refunded twice and that the ledger matches the gateway.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use marquee_payments::EventKind;

use super::*;

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;
/// The adapter's call timeout.
const CALL_TIMEOUT: Duration = Duration::from_secs(30);
/// The real-time limit for one step.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);
/// An upper bound on the calls for a purchase and a refund when one call fails.
const CALLS_MAX: usize = 6;
/// The gateway's search lag.
const SEARCH_DELAY: Duration = Duration::from_secs(40);

/// The fault injected into one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    /// The response arrives just before the timeout.
    Late,
    /// The call is executed but returns a 500.
    FailsAfterwards,
    /// The call is not executed and returns a 500.
    FailsBefore,
    /// The call is executed but times out.
    SilentAfterwards,
    /// The call is not executed and times out.
    SilentBefore,
}

const FAULTS: [Fault; 5] =
    [Fault::Late, Fault::FailsAfterwards, Fault::FailsBefore, Fault::SilentAfterwards, Fault::SilentBefore];

/// The leader's behavior once the faulty call has started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LeaderBehavior {
    Stays,
    /// The leader stops, and a new one starts this many milliseconds later.
    Passes(u64),
}

/// A gateway that expires keys after a day, settles an object on its second read, and has a lagging search.
#[derive(Default)]
struct FailingGateway {
    clock: OnceLock<Arc<AtomicU64>>,
    accounts: Mutex<FailingGatewayState>,
}

#[derive(Default)]
struct FailingGatewayState {
    calls: usize,
    fault: Option<(usize, Fault)>,
    charges: Vec<GatewayRecord<Intent>>,
    refunds: Vec<GatewayRecord<Refund>>,
}

/// A charge or refund with its idempotency key.
struct GatewayRecord<T> {
    key: String,
    at_ms: u64,
    at: tokio::time::Instant,
    looks: u32,
    what: T,
}

impl<T> GatewayRecord<T> {
    fn new(key: String, at_ms: u64, what: T) -> Self {
        Self { key, at_ms, at: tokio::time::Instant::now(), looks: 0, what }
    }

    /// Counts a read and returns whether the object has settled.
    fn count_read(&mut self) -> bool {
        self.looks += 1;
        self.looks > 1
    }
}

impl GatewayRecord<Intent> {
    fn poll_intent(&mut self) -> Intent {
        if self.count_read() {
            self.what.status = IntentStatus::Succeeded;
        }
        self.what.clone()
    }
}

impl GatewayRecord<Refund> {
    fn poll_refund(&mut self) -> Refund {
        if self.count_read() {
            self.what.status = RefundStatus::Succeeded;
        }
        self.what.clone()
    }
}

impl FailingGateway {
    fn respond<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut FailingGatewayState, u64) -> Result<T, GatewayError>,
    ) -> GatewayFuture<'_, T> {
        let now_ms = self.clock.get().unwrap().load(Ordering::Relaxed);
        let mut accounts = self.accounts.lock();
        accounts.calls += 1;
        let fault = accounts.fault.and_then(|(at, fault)| (at == accounts.calls).then_some(fault));
        let is_done = !matches!(fault, Some(Fault::FailsBefore | Fault::SilentBefore));
        let answer =
            if is_done { work(&mut accounts, now_ms) } else { Err(refusal_error("nothing was done")) };
        let lost = |reason: &str| Err(GatewayError::Unknown { reason: reason.to_owned() });
        async move {
            match fault {
                None => answer,
                Some(Fault::Late) => {
                    tokio::time::sleep(CALL_TIMEOUT - Duration::from_secs(1)).await;
                    answer
                }
                Some(Fault::FailsAfterwards | Fault::FailsBefore) => lost("status 500"),
                Some(Fault::SilentAfterwards | Fault::SilentBefore) => {
                    tokio::time::sleep(CALL_TIMEOUT).await;
                    lost("no answer")
                }
            }
        }
        .boxed()
    }

    /// Returns all events, newest first.
    fn events(&self) -> Vec<GatewayEvent> {
        let accounts = self.accounts.lock();
        let event = |id: String, intent: &IntentId, order: &str, kind| GatewayEvent {
            id: marquee_payments::EventId::new(id),
            intent: intent.clone(),
            order: Some(order.to_owned()),
            kind,
        };
        let paid = accounts.charges.iter().flat_map(|made| {
            let Intent { id, order, status, .. } = &made.what;
            let as_it_began =
                event(format!("evt_{id}_0"), id, order, EventKind::Intent(IntentStatus::Processing));
            [as_it_began, event(format!("evt_{id}_1"), id, order, EventKind::Intent(status.clone()))]
        });
        let refunded = accounts.refunds.iter().map(|made| {
            let refund = &made.what;
            event(format!("evt_{}", refund.id), &refund.intent, "", EventKind::Refund(refund.clone()))
        });
        let mut events: Vec<_> = paid.chain(refunded).collect();
        events.reverse();
        events
    }
}

impl PaymentGateway for FailingGateway {
    fn name(&self) -> &'static str {
        "faulty"
    }

    fn charge(&self, request: ChargeRequest) -> GatewayFuture<'_, Intent> {
        self.respond(|accounts, now_ms| {
            let is_it =
                |made: &&mut GatewayRecord<Intent>| made.key == request.key && now_ms < made.at_ms + DAY_MS;
            if let Some(known) = accounts.charges.iter_mut().find(is_it) {
                return Ok(known.poll_intent());
            }
            let id = IntentId::new(format!("pi_{}", accounts.charges.len()));
            let order = request.order;
            let amount = request.amount;
            let mut made = GatewayRecord::new(
                request.key,
                now_ms,
                Intent { id, order, amount, status: IntentStatus::Processing },
            );
            let seen = made.poll_intent();
            accounts.charges.push(made);
            Ok(seen)
        })
    }

    fn intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        self.respond(|accounts, _now_ms| {
            let known = accounts.charges.iter_mut().find(|made| made.what.id == intent);
            known.map(GatewayRecord::<Intent>::poll_intent).ok_or_else(|| refusal_error("no such intent"))
        })
    }

    fn find(&self, order: String) -> GatewayFuture<'_, Option<Intent>> {
        self.respond(|accounts, _now_ms| {
            let is_it = |made: &&mut GatewayRecord<Intent>| {
                made.what.order == order && made.at.elapsed() >= SEARCH_DELAY
            };
            Ok(accounts.charges.iter_mut().find(is_it).map(GatewayRecord::<Intent>::poll_intent))
        })
    }

    fn search_lag(&self) -> Duration {
        SEARCH_DELAY
    }

    fn refund(&self, request: RefundRequest) -> GatewayFuture<'_, Refund> {
        self.respond(|accounts, now_ms| {
            let is_it =
                |made: &&mut GatewayRecord<Refund>| made.key == request.key && now_ms < made.at_ms + DAY_MS;
            if let Some(known) = accounts.refunds.iter_mut().find(is_it) {
                return Ok(known.poll_refund());
            }
            let refund = Refund {
                id: RefundId::new(format!("re_{}", accounts.refunds.len())),
                intent: request.intent,
                key: Some(request.key.clone()),
                amount: request.amount,
                status: RefundStatus::Pending,
            };
            let mut made = GatewayRecord::new(request.key, now_ms, refund);
            let seen = made.poll_refund();
            accounts.refunds.push(made);
            Ok(seen)
        })
    }

    fn find_refund(&self, _intent: IntentId, key: String) -> GatewayFuture<'_, Option<Refund>> {
        self.respond(|accounts, _now_ms| {
            Ok(accounts
                .refunds
                .iter_mut()
                .find(|made| made.key == key)
                .map(GatewayRecord::<Refund>::poll_refund))
        })
    }

    fn refund_status(&self, refund: RefundId) -> GatewayFuture<'_, Refund> {
        self.respond(|accounts, _now_ms| {
            let known = accounts.refunds.iter_mut().find(|made| made.what.id == refund);
            known.map(GatewayRecord::<Refund>::poll_refund).ok_or_else(|| refusal_error("no such refund"))
        })
    }

    fn cancel_intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        self.intent(intent)
    }

    fn webhook(
        &self,
        _headers: &HeaderMap,
        _body: &[u8],
        _now: Timestamp,
    ) -> Result<Vec<GatewayEvent>, WebhookError> {
        Ok(Vec::new())
    }
}

/// One test scenario.
#[derive(Debug, Clone, Copy)]
struct FaultScenario {
    fault: Fault,
    /// The number of the faulty call, starting at 1.
    at: usize,
    home: LeaderBehavior,
    /// Whether webhooks arrive while the leader is polling, or only at the end.
    sends_webhooks: bool,
}

impl FaultScenario {
    /// Runs the scenario until the order satisfies `is_wanted`.
    async fn run_until(
        &self,
        stage: &OutboxFixture<FailingGateway>,
        id: OrderId,
        is_wanted: impl Fn(&Order) -> bool,
    ) -> Order {
        // Virtual time runs ahead during a commit, so the timeout must use real time.
        let begun = std::time::Instant::now();
        while begun.elapsed() < STEP_TIMEOUT {
            let has_begun = stage.gateway.accounts.lock().calls >= self.at;
            if let (true, LeaderBehavior::Passes(after_ms)) = (has_begun, self.home)
                && stage.now_ms.load(Ordering::Relaxed) == START_MS
            {
                stage.restart_at(START_MS + after_ms).await;
            }
            if self.sends_webhooks {
                deliver_all_events(stage).await;
            }
            let order = stage.order(id);
            if is_wanted(&order) {
                return order;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        panic!("{self:?}: {:?}", stage.order(id))
    }
}

/// Delivers every event twice, newest first.
async fn deliver_all_events(stage: &OutboxFixture<FailingGateway>) {
    for event in stage.gateway.events().into_iter().flat_map(|event| [event.clone(), event]) {
        // An event that fails is delivered again in the next round.
        _ = stage.outbox.handle_gateway_event(OPERATOR, event).await;
    }
}

/// Buys two seats and cancels one. Returns whether the faulty call was reached.
async fn run_scenario(case: FaultScenario) -> bool {
    let stage = OutboxFixture::<FailingGateway>::new().await;
    stage.gateway.clock.set(Arc::clone(&stage.now_ms)).unwrap();
    stage.gateway.accounts.lock().fault = Some((case.at, case.fault));
    stage.outbox.launch();
    // Let the outbox finish scanning the empty task table.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let id = stage.buy_both_seats().await;
    stage.publish_stored_tasks();
    let order = case.run_until(&stage, id, |order| order.charge_task.is_none()).await;
    if order.status == OrderStatus::Booked {
        let tickets = vec![id.ticket(0)];
        let reason = "ill".to_owned();
        let ground = CancellingParty::Seller;
        stage.submit(Command::CancelTickets { order: id, tickets, ground, reason, by: None }).await;
        stage.publish_stored_tasks();
    }
    case.run_until(&stage, id, |order| order.refunds.iter().all(|refund| refund.task.is_none())).await;
    deliver_all_events(&stage).await;

    let order = stage.order(id);
    let gateway = Arc::clone(&stage.gateway);
    stage.close().await;
    let accounts = gateway.accounts.lock();
    assert!(accounts.charges.len() <= 1, "{case:?}: charged {} times", accounts.charges.len());
    let keys: BTreeSet<_> = accounts.refunds.iter().map(|made| &made.key).collect();
    assert_eq!(keys.len(), accounts.refunds.len(), "{case:?}: refunded twice");
    let sum = |amounts: &mut dyn Iterator<Item = i64>| amounts.sum::<i64>();
    let taken = sum(&mut accounts.charges.iter().map(|made| made.what.amount.minor));
    let returned = sum(&mut accounts.refunds.iter().map(|made| made.what.amount.minor));
    assert_eq!(order.refundable(), taken - returned, "{case:?}: {order:?}");
    assert!(order.refunds.iter().all(|refund| refund.status == Returned::Settled), "{case:?}: {order:?}");
    accounts.calls >= case.at
}

#[tokio::test(start_paused = true)]
async fn nobody_is_charged_or_refunded_twice_whatever_the_gateway_does() {
    let homes = [
        LeaderBehavior::Stays,
        LeaderBehavior::Passes(MINUTE_MS),
        LeaderBehavior::Passes(DAY_MS + MINUTE_MS),
    ];
    let mut happened = BTreeSet::new();
    for (fault, at) in FAULTS.into_iter().flat_map(|fault| (1..=CALLS_MAX).map(move |at| (fault, at))) {
        for home in homes {
            for sends_webhooks in [false, true] {
                if run_scenario(FaultScenario { fault, at, home, sends_webhooks }).await {
                    happened.insert(at);
                }
            }
        }
    }
    assert!(happened.len() >= 4, "a charge and a refund take two calls each: {happened:?}");
}
