//! Webhook delivery. The leader of each account's shard sends the queued events to the organizer's endpoints.
//!
//! Each endpoint has its own concurrency limit, so a slow or failing endpoint delays only itself. While it is
//! failing, the limit is one. Each attempt is recorded in the same group. If the leader fails before
//! recording it, the delivery stays queued and the next leader sends it again with the same id.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use http::StatusCode;
use jiff::Timestamp;
use marquee_cluster::placement::shard_moves::DeliveryGuard;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::trace::{self, BOOKING_TARGET};
use marquee_cluster::workers::{PanicError, Worker};
use marquee_ledger::BookingNumber;
use marquee_retry::{Backoff, jitter};
use marquee_state::keys::random_bytes;
use marquee_state::machine::CommitListener;
use marquee_state::sanitize::strip_invisible;
use marquee_state::webhooks::command::{DELIVERY_BATCH_MAX, RESPONSE_BYTES_MAX};
use marquee_state::webhooks::{
    Attempt, AttemptResult, Command, Delivery, DeliveryId, DeliveryStatus, Endpoint, EndpointId,
    WebhookEvent, WebhookEventType,
};
use marquee_webhooks::{
    Amount, NoResponseError, PayloadData, ReceiverResponse, WebhookClient, WebhookPayload, WebhookTarget,
};
use tokio::sync::Notify;
use tokio::task::JoinSet;

/// The maximum number of concurrent deliveries per endpoint.
const MAX_CONCURRENT_PER_ENDPOINT: usize = 8;
/// The maximum number of concurrent deliveries in total.
const MAX_CONCURRENT_DELIVERIES: usize = 512;
/// The maximum sleep, which bounds how late a forward clock jump is noticed.
const MAX_IDLE_SLEEP: Duration = Duration::from_secs(30);
/// The retry delays, about three days in total.
const RETRY_DELAYS: [Duration; 10] = [
    Duration::from_secs(5),
    Duration::from_mins(1),
    Duration::from_mins(5),
    Duration::from_mins(30),
    Duration::from_hours(2),
    Duration::from_hours(5),
    Duration::from_hours(10),
    Duration::from_hours(14),
    Duration::from_hours(18),
    Duration::from_hours(22),
];

/// Wakes the delivery loop when new deliveries are queued.
#[derive(Default)]
pub struct WebhookSignal(Notify);

impl CommitListener for WebhookSignal {
    fn ledger_changed(&self, _changes: &[marquee_ledger::Change]) {}

    fn webhooks_waiting(&self) {
        self.0.notify_one();
    }
}

/// The deliveries in flight to one endpoint.
#[derive(Default)]
struct EndpointSlots {
    under_way: BTreeSet<DeliveryId>,
    /// Whether the endpoint's last delivery failed.
    is_failing: bool,
}

impl EndpointSlots {
    fn available(&self) -> usize {
        let all = if self.is_failing { 1 } else { MAX_CONCURRENT_PER_ENDPOINT };
        all.saturating_sub(self.under_way.len())
    }
}

/// Sends a group's queued webhooks whenever this node is its leader. Runs until the replica closes.
pub async fn run_webhook_worker(replica: Replica, sender: Arc<WebhookClient>, slot: Arc<WebhookSignal>) {
    let worker = replica.register_worker("webhooks");
    let start =
        || run_delivery_loop(&worker, WebhookDispatcher::new(replica.clone(), Arc::clone(&sender)), &slot);
    worker.run_on_leader(start).await;
}

async fn run_delivery_loop(worker: &Worker, mut round: WebhookDispatcher, slot: &WebhookSignal) {
    let mut busy = None;
    loop {
        busy.get_or_insert_with(|| worker.mark_busy());
        let begun = if worker.is_draining() {
            Ok(None)
        } else {
            worker.record_result(round.start_due_deliveries(worker))
        };
        let next_ms = begun.unwrap_or_else(|failure| {
            tracing::error!(%failure, "failed to read the webhook queue; will retry");
            None
        });
        if round.attempts.is_empty() {
            busy = None;
        }
        let now_ms = round.replica.now_ms();
        let wait =
            next_ms.map_or(MAX_IDLE_SLEEP, |next_ms| Duration::from_millis(next_ms.saturating_sub(now_ms)));
        tokio::select! {
            () = slot.0.notified() => {}
            () = tokio::time::sleep(wait.min(MAX_IDLE_SLEEP)) => {}
            Some(first) = round.attempts.join_next() => {
                let more = std::iter::from_fn(|| round.attempts.try_join_next());
                let results = std::iter::once(first).chain(more).take(DELIVERY_BATCH_MAX);
                // A lost attempt would stay marked as in flight. Exiting restarts the worker, which sends it
                // again.
                let Ok(results) = results.collect::<Result<Vec<_>, _>>() else { return };
                // Record the results before sending more, because an unrecorded delivery would be sent again.
                while let Err(failure) = worker.record_result(round.record_results(&results).await) {
                    tracing::warn!(%failure, "failed to commit webhook delivery results; will retry");
                    tokio::time::sleep(Duration::from_secs(1)).await;
                }
            }
        }
    }
}

struct WebhookDispatcher {
    replica: Replica,
    sender: Arc<WebhookClient>,
    lines: BTreeMap<EndpointId, EndpointSlots>,
    /// Makes a shard move wait for the attempts whose results are not recorded yet.
    in_flight: BTreeMap<(EndpointId, DeliveryId), DeliveryGuard>,
    attempts: JoinSet<AttemptResult>,
}

impl WebhookDispatcher {
    fn new(replica: Replica, sender: Arc<WebhookClient>) -> Self {
        Self { replica, sender, lines: BTreeMap::new(), in_flight: BTreeMap::new(), attempts: JoinSet::new() }
    }

    /// Starts the due deliveries that fit the concurrency limits. Returns when the next one is due.
    fn start_due_deliveries(&mut self, worker: &Worker) -> Result<Option<u64>, Failure> {
        let guard = self.replica.context().deliveries.begin();
        let state = self.replica.snapshot()?;
        let now_ms = self.replica.now_ms();
        let waiting = state.webhooks().endpoints_with_pending()?;
        let has_more: BTreeSet<EndpointId> =
            waiting.iter().map(|(endpoint, _first_ms)| endpoint.id).collect();
        self.lines.retain(|id, line| !line.under_way.is_empty() || has_more.contains(id));
        let mut next_ms = None;
        let mut note = |at_ms: u64| next_ms = Some(next_ms.map_or(at_ms, |known: u64| known.min(at_ms)));
        for (endpoint, first_ms) in waiting {
            if first_ms > now_ms {
                note(first_ms);
                continue;
            }
            let line = self.lines.entry(endpoint.id).or_default();
            let places = line.available().min(MAX_CONCURRENT_DELIVERIES.saturating_sub(self.attempts.len()));
            // Deliveries in flight are still listed as due, so read that many more.
            let (due, later_ms) =
                state.webhooks().due_deliveries(endpoint.id, now_ms, line.under_way.len() + places)?;
            if let Some(later_ms) = later_ms.filter(|later_ms| *later_ms > now_ms) {
                note(later_ms);
            }
            let mut begun = due.into_iter().filter(|delivery| !line.under_way.contains(&delivery.id));
            for delivery in begun.by_ref().take(places).collect::<Vec<_>>() {
                line.under_way.insert(delivery.id);
                self.in_flight.insert((endpoint.id, delivery.id), guard.clone());
                let sender = Arc::clone(&self.sender);
                let endpoint = endpoint.clone();
                let replica = self.replica.clone();
                let clock_ms = self.replica.clock_ms();
                let worker = worker.clone();
                let trace =
                    delivery.happening.order.and_then(|order| self.replica.context().traces.get(order));
                self.attempts.spawn(trace::scope(trace, async move {
                    let attempted = worker
                        .catch_panic(attempt_delivery(
                            &replica, sender, endpoint, &delivery, now_ms, clock_ms,
                        ))
                        .await;
                    attempted.unwrap_or_else(|panicked| result_after_panic(&delivery, now_ms, &panicked))
                }));
            }
        }
        Ok(next_ms)
    }

    /// Records the results of attempts.
    async fn record_results(&mut self, results: &[AttemptResult]) -> Result<(), Failure> {
        let mut by_shard: BTreeMap<u32, Vec<AttemptResult>> = BTreeMap::new();
        for result in results {
            by_shard.entry(result.account.partition()).or_default().push(result.clone());
        }
        for (shard, results) in by_shard {
            if let Err(refusal) = self.replica.submit_webhooks(Command::Settle { shard, results }).await? {
                tracing::error!(%refusal, "recording webhook delivery results was rejected");
            }
        }
        for result in results {
            self.in_flight.remove(&(result.endpoint, result.delivery));
            if let Some(line) = self.lines.get_mut(&result.endpoint) {
                line.under_way.remove(&result.delivery);
                line.is_failing = result.state != DeliveryStatus::Delivered;
            }
        }
        Ok(())
    }
}

async fn attempt_delivery(
    replica: &Replica,
    sender: Arc<WebhookClient>,
    endpoint: Endpoint,
    delivery: &Delivery,
    now_ms: u64,
    clock_ms: u64,
) -> AttemptResult {
    let former = endpoint.former.filter(|(_secret, until_ms)| *until_ms > now_ms);
    let secrets = std::iter::once(endpoint.secret).chain(former.map(|(secret, _until_ms)| secret));
    let receiver = WebhookTarget { url: endpoint.url, secrets: secrets.map(|secret| secret.0).collect() };
    let mut payload = build_payload(delivery.id, &delivery.happening);
    payload.data.prices = Box::pin(super::prices::fetch_prices(replica, &delivery.happening)).await;
    let begun = Instant::now();
    let answer = sender.send(&receiver, &payload, timestamp_from_ms(clock_ms)).await;
    let took_ms = u32::try_from(begun.elapsed().as_millis()).unwrap_or(u32::MAX);
    let is_gone = matches!(&answer, Ok(answer) if answer.status == StatusCode::GONE);
    let state = match &answer {
        Ok(answer) if answer.status.is_success() => DeliveryStatus::Delivered,
        // The delivery resumes when the endpoint is enabled again.
        Ok(_gone) if is_gone => DeliveryStatus::Waiting(now_ms),
        Ok(_) | Err(_) => retry_or_give_up(delivery, now_ms + u64::from(took_ms)),
    };
    let order = delivery.happening.order.map(tracing::field::display);
    if state == DeliveryStatus::GivenUp {
        tracing::warn!(endpoint = %endpoint.id, delivery = %delivery.id, order, "giving up on a webhook delivery after the last retry");
    }
    let (status, said) = summarize_response(answer);
    if order.is_some() {
        tracing::debug!(target: BOOKING_TARGET, order, delivery = %delivery.id, status, ?state, "attempted to deliver a webhook");
    }
    AttemptResult {
        account: delivery.account,
        endpoint: delivery.endpoint,
        delivery: delivery.id,
        tried_ms: delivery.tried_ms,
        attempt: Attempt { at_ms: now_ms, took_ms, status, said },
        state,
        is_gone,
    }
}

/// Counts a panic as a failed attempt, so that the delivery follows the usual retry schedule.
fn result_after_panic(delivery: &Delivery, now_ms: u64, panicked: &PanicError) -> AttemptResult {
    AttemptResult {
        account: delivery.account,
        endpoint: delivery.endpoint,
        delivery: delivery.id,
        tried_ms: delivery.tried_ms,
        attempt: Attempt { at_ms: now_ms, took_ms: 0, status: None, said: panicked.to_string() },
        state: retry_or_give_up(delivery, now_ms),
        is_gone: false,
    }
}

/// Returns the next state of a failed delivery. Jitter keeps deliveries that failed together from being
/// retried together.
fn retry_or_give_up(delivery: &Delivery, now_ms: u64) -> DeliveryStatus {
    if usize::from(delivery.failures) >= RETRY_DELAYS.len() {
        return DeliveryStatus::GivenUp;
    }
    let pause = jitter(Backoff::Steps(&RETRY_DELAYS).delay(delivery.failures.into()), 0.1, random_bytes());
    DeliveryStatus::Waiting(now_ms + u64::try_from(pause.as_millis()).unwrap_or(u64::MAX))
}

/// Returns the status and truncated text to store for an attempt.
fn summarize_response(answer: Result<ReceiverResponse, NoResponseError>) -> (Option<u16>, String) {
    let (status, said) = match answer {
        Ok(answer) if answer.status.is_redirection() => {
            (Some(answer.status.as_u16()), "redirects are not followed".to_owned())
        }
        Ok(answer) => (Some(answer.status.as_u16()), strip_invisible(&answer.text)),
        Err(unanswered) => (None, unanswered.to_string()),
    };
    let said = said.trim();
    (status, said[..said.floor_char_boundary(RESPONSE_BYTES_MAX)].to_owned())
}

/// Builds the webhook payload.
fn build_payload(id: DeliveryId, happening: &WebhookEvent) -> WebhookPayload {
    let WebhookEvent { at_ms, event, performance, order, ticket, amount, .. } = happening;
    WebhookPayload {
        id: id.to_string(),
        r#type: WebhookEventType::of(id, happening).as_str(),
        timestamp: timestamp_from_ms(*at_ms),
        data: PayloadData {
            event_id: event.map(|event| event.to_string()),
            performance_id: performance.map(|performance| performance.to_string()),
            booking_id: order.map(|order| order.to_string()),
            booking_number: order.map(|order| BookingNumber::from(order).to_string()),
            ticket_id: ticket.map(|ticket| ticket.to_string()),
            amount: amount.map(|money| Amount { amount: money.amount, currency: money.currency.to_string() }),
            prices: None,
        },
    }
}

pub(crate) fn timestamp_from_ms(ms: u64) -> Timestamp {
    let instant = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    instant.unwrap_or(Timestamp::MAX)
}

#[cfg(test)]
mod tests {
    use marquee_ledger::{AccountId, EventId, Money, OrderId, PerformanceId};
    use marquee_state::webhooks::WebhookEventType;

    use super::*;

    fn delivery() -> Delivery {
        let happening = WebhookEvent {
            kind: WebhookEventType::BookingPaid,
            at_ms: 1_800_000_000_250,
            event: Some(EventId(1)),
            performance: Some(PerformanceId(2)),
            order: Some(OrderId::from_parts(1, 7, 41)),
            ticket: None,
            amount: Some(Money { amount: 4_500, currency: "USD".parse().unwrap() }),
        };
        Delivery {
            id: DeliveryId(1),
            endpoint: EndpointId(1),
            account: AccountId(1),
            happening,
            queued_ms: 0,
            tried_ms: 0,
            failures: 0,
            attempts: Vec::new(),
            state: DeliveryStatus::Waiting(0),
        }
    }

    #[test]
    fn delivery_is_retried_for_three_days() {
        let mut delivery = delivery();
        let mut now_ms = 0;
        while let DeliveryStatus::Waiting(next_ms) = retry_or_give_up(&delivery, now_ms) {
            assert!(next_ms > now_ms);
            delivery.failures += 1;
            now_ms = next_ms;
        }
        let hours = now_ms / 3_600_000;
        assert!((64..=72).contains(&hours), "{hours}");
    }

    #[test]
    fn payload_contains_ids_and_amount() {
        let delivery = delivery();
        let WebhookPayload { id, r#type, timestamp, data } = build_payload(delivery.id, &delivery.happening);
        assert_eq!((id.as_str(), r#type), ("whd_00000000000000000000000000000001", "booking.paid"));
        assert_eq!(timestamp.to_string(), "2027-01-15T08:00:00.25Z");
        assert_eq!(data.amount, Some(Amount { amount: 4_500, currency: "USD".to_owned() }));
        assert!(data.booking_id.is_some_and(|id| id.starts_with("ord_")));
        assert!(data.booking_number.is_some_and(|number| number.starts_with("7-")));
    }
}
