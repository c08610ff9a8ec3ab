//! Tests that apply commands to the webhooks component in isolation.

use marquee_ledger::{AccountId, LogPosition};
use redb::{Database, ReadableDatabase as _};

use super::command::{DELIVERY_BATCH_MAX, ENDPOINTS_MAX, RETAINED_ATTEMPTS_MAX, URL_BYTES_MAX};
use super::*;
use crate::component::{Component, EntryContext, NoDependencies};
use crate::levels;

const ANN: AccountId = AccountId::from_parts(1, 5, 1);
const BOB: AccountId = AccountId::from_parts(1, 5, 2);
const DAY_MS: u64 = 24 * 3_600_000;

struct Fixture {
    state: Database,
    part: Webhooks,
    now_ms: u64,
}

fn webhook_event(kind: WebhookEventType) -> WebhookEvent {
    WebhookEvent { kind, at_ms: 7, event: None, performance: None, order: None, ticket: None, amount: None }
}

fn booking_paid_event(id: u128) -> (DeliveryId, WebhookEvent) {
    (DeliveryId(id), webhook_event(WebhookEventType::BookingPaid))
}

impl Fixture {
    fn new() -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        Self { state, part: Webhooks::new("g1"), now_ms: 100 * DAY_MS }
    }

    fn apply_command(&mut self, command: &Command) -> Result<Outcome, Refusal> {
        let write = self.state.begin_write().unwrap();
        let at = LogPosition { index: self.now_ms, now_ms: self.now_ms };
        let level = levels::LATEST;
        let mut entry =
            EntryContext { state: &write, at, level, sales: &mut NoDependencies, residents: &NoDependencies };
        let answer = self.part.apply(&mut entry, command, &mut Vec::new()).unwrap();
        write.commit().unwrap();
        answer
    }

    fn add_endpoint(
        &mut self,
        account: AccountId,
        id: u128,
        kinds: &[WebhookEventType],
    ) -> Result<Outcome, Refusal> {
        let url = format!("https://example.com/{id}");
        let kinds = kinds.iter().copied().collect();
        self.apply_command(&Command::Add { account, id: EndpointId(id), url, kinds, secret: Secret([1; 32]) })
    }

    fn queue_deliveries(&mut self, account: AccountId, deliveries: Vec<(DeliveryId, WebhookEvent)>) {
        assert_eq!(self.apply_command(&Command::Notify { account, deliveries }), Ok(Outcome::Noted));
    }

    fn with_snapshot<T>(&self, read: impl FnOnce(Snapshot<'_>) -> T) -> T {
        read(Snapshot::new(&self.state.begin_read().unwrap(), "g1"))
    }

    fn endpoint(&self, id: u128) -> Endpoint {
        self.with_snapshot(|state| state.endpoint(ANN, EndpointId(id)).unwrap().unwrap())
    }

    fn delivery(&self, endpoint: u128, id: u128) -> Delivery {
        self.with_snapshot(|state| state.delivery(EndpointId(endpoint), DeliveryId(id)).unwrap().unwrap())
    }

    /// Returns an endpoint's deliveries that are due now, and the due time of the next one.
    fn due_deliveries(&self, endpoint: u128) -> (Vec<u128>, Option<u64>) {
        let (due, next_ms) =
            self.with_snapshot(|state| state.due_deliveries(EndpointId(endpoint), self.now_ms, 10).unwrap());
        (due.into_iter().map(|delivery| delivery.id.0).collect(), next_ms)
    }

    /// Returns the endpoints that have pending deliveries.
    fn endpoints_with_pending(&self) -> Vec<u128> {
        self.with_snapshot(|state| {
            state.endpoints_with_pending().unwrap().into_iter().map(|(endpoint, _ms)| endpoint.id.0).collect()
        })
    }

    fn delivery_log(&self, endpoint: u128) -> Vec<u128> {
        let log = self.with_snapshot(|state| state.delivery_log(EndpointId(endpoint), None, 10).unwrap());
        log.into_iter().map(|delivery| delivery.id.0).collect()
    }

    /// Records an attempt at the current time.
    fn record_attempt(
        &mut self,
        endpoint: u128,
        id: u128,
        status: u16,
        state: DeliveryStatus,
    ) -> AttemptResult {
        let said = "é".repeat(400);
        let settled = AttemptResult {
            account: ANN,
            endpoint: EndpointId(endpoint),
            delivery: DeliveryId(id),
            tried_ms: self.delivery(endpoint, id).tried_ms,
            attempt: Attempt { at_ms: self.now_ms, took_ms: 3, status: Some(status), said },
            state,
            is_gone: status == 410,
        };
        let command = Command::Settle { shard: ANN.partition(), results: vec![settled.clone()] };
        assert_eq!(self.apply_command(&command), Ok(Outcome::Noted));
        settled
    }
}

#[test]
fn endpoint_gets_each_subscribed_event_of_its_account_once() {
    let mut bench = Fixture::new();
    bench.queue_deliveries(ANN, vec![booking_paid_event(1)]);
    bench.add_endpoint(ANN, 1, &[WebhookEventType::BookingPaid]).unwrap();
    bench.add_endpoint(ANN, 2, &[WebhookEventType::BookingRefunded]).unwrap();
    bench.add_endpoint(BOB, 3, &WebhookEventType::ALL).unwrap();
    assert_eq!(
        bench.endpoints_with_pending(),
        Vec::<u128>::new(),
        "events are not queued while there is no endpoint"
    );
    let refunded = (DeliveryId(3), webhook_event(WebhookEventType::BookingRefunded));
    bench.queue_deliveries(ANN, vec![booking_paid_event(1), booking_paid_event(2), refunded]);
    bench.queue_deliveries(ANN, vec![booking_paid_event(2)]);
    assert_eq!(
        (bench.due_deliveries(1).0, bench.due_deliveries(2).0, bench.due_deliveries(3).0),
        (vec![1, 2], vec![3], vec![])
    );
    assert_eq!((bench.endpoints_with_pending(), bench.endpoint(1).kept), (vec![1, 2], 2));
    let write = bench.state.begin_write().unwrap();
    assert_eq!(bench.part.shards(&write).unwrap().into_iter().collect::<Vec<_>>(), [5]);
}

#[test]
fn attempt_is_recorded_once_and_schedules_the_retry() {
    let mut bench = Fixture::new();
    bench.add_endpoint(ANN, 1, &WebhookEventType::ALL).unwrap();
    bench.queue_deliveries(ANN, vec![booking_paid_event(1), booking_paid_event(2)]);
    let next_ms = bench.now_ms + 5_000;
    let settled = bench.record_attempt(1, 1, 500, DeliveryStatus::Waiting(next_ms));
    assert_eq!(bench.due_deliveries(1), (vec![2], Some(next_ms)));
    bench.apply_command(&Command::Settle { shard: 5, results: vec![settled.clone()] }).unwrap();
    let delivery = bench.delivery(1, 1);
    assert_eq!((delivery.failures, delivery.attempts.len(), delivery.attempts[0].said.len()), (1, 1, 300));
    for _again in 0..RETAINED_ATTEMPTS_MAX {
        bench.now_ms += 1;
        bench.record_attempt(1, 1, 500, DeliveryStatus::Waiting(next_ms));
    }
    bench.record_attempt(1, 2, 204, DeliveryStatus::Delivered);
    assert_eq!(
        (bench.delivery(1, 1).attempts.len(), bench.delivery(1, 2).failures),
        (RETAINED_ATTEMPTS_MAX, 0)
    );
    assert_eq!(bench.due_deliveries(1), (vec![], Some(next_ms)));

    // The result of an attempt that was in flight during a replay is ignored.
    bench.now_ms = next_ms;
    bench
        .apply_command(&Command::Replay { account: ANN, id: EndpointId(1), delivery: DeliveryId(1) })
        .unwrap();
    bench
        .apply_command(&Command::Settle {
            shard: 5,
            results: vec![AttemptResult { state: DeliveryStatus::GivenUp, ..settled }],
        })
        .unwrap();
    assert_eq!((bench.due_deliveries(1), bench.delivery(1, 1).failures), ((vec![1], None), 0));
}

#[test]
fn gone_endpoint_is_paused_until_reenabled() {
    let mut bench = Fixture::new();
    bench.add_endpoint(ANN, 1, &WebhookEventType::ALL).unwrap();
    bench.queue_deliveries(ANN, vec![booking_paid_event(1)]);
    let now_ms = bench.now_ms;
    bench.record_attempt(1, 1, 410, DeliveryStatus::Waiting(now_ms));
    bench.queue_deliveries(ANN, vec![booking_paid_event(2)]);
    assert_eq!(
        (bench.endpoint(1).standing, bench.endpoints_with_pending()),
        (EndpointStatus::Gone(now_ms), vec![])
    );
    let switch = |is_on| Command::Change {
        account: ANN,
        id: EndpointId(1),
        url: None,
        kinds: None,
        is_on: Some(is_on),
    };
    bench.apply_command(&switch(true)).unwrap();
    assert_eq!(
        (bench.endpoints_with_pending(), bench.due_deliveries(1).0),
        (vec![1], vec![1, 2]),
        "no delivery was lost in the meantime"
    );
    bench.apply_command(&switch(false)).unwrap();
    assert_eq!(bench.endpoints_with_pending(), Vec::<u128>::new());
}

#[test]
fn replay_after_a_cursor_works_in_batches() {
    let mut bench = Fixture::new();
    bench.add_endpoint(ANN, 1, &WebhookEventType::ALL).unwrap();
    bench.queue_deliveries(ANN, vec![booking_paid_event(9_999)]);
    bench.record_attempt(1, 9_999, 200, DeliveryStatus::Delivered);
    bench.now_ms += 1;
    let count = DELIVERY_BATCH_MAX as u128;
    bench.queue_deliveries(ANN, (0..count).map(booking_paid_event).collect());
    bench.queue_deliveries(ANN, vec![booking_paid_event(count)]);
    let mut after = (bench.now_ms, DeliveryId(0));
    // The cursor is exclusive, so the first delivery is skipped.
    let mut replay =
        |after| bench.apply_command(&Command::ReplayAfter { account: ANN, id: EndpointId(1), after });
    let Ok(Outcome::Replayed(first)) = replay(after) else { panic!() };
    after = first.next.unwrap();
    assert_eq!((first.count, after.1), (1_000, DeliveryId(count)));
    assert_eq!(replay(after), Ok(Outcome::Replayed(ReplayProgress { count: 0, next: None })));
    assert_eq!(
        bench.delivery(1, 9_999).state,
        DeliveryStatus::Delivered,
        "a delivery from before the range is not replayed"
    );
}

#[test]
fn old_deliveries_expire_by_log_time() {
    let mut bench = Fixture::new();
    bench.add_endpoint(ANN, 1, &WebhookEventType::ALL).unwrap();
    bench.queue_deliveries(ANN, vec![booking_paid_event(1)]);
    bench.now_ms += 30 * DAY_MS;
    bench.queue_deliveries(ANN, vec![booking_paid_event(2)]);
    assert_eq!(bench.delivery_log(1), [2, 1]);
    bench.now_ms += 1;
    bench.queue_deliveries(BOB, Vec::new());
    assert_eq!(
        (bench.delivery_log(1), bench.due_deliveries(1).0, bench.endpoint(1).kept),
        (vec![2], vec![2], 1)
    );
}

#[test]
fn replaced_secret_stays_valid_for_a_day() {
    let mut bench = Fixture::new();
    bench.add_endpoint(ANN, 1, &WebhookEventType::ALL).unwrap();
    let roll = Command::Roll { account: ANN, id: EndpointId(1), secret: Secret([2; 32]) };
    bench.apply_command(&roll).unwrap();
    let until_ms = bench.now_ms + DAY_MS;
    bench.now_ms += 1;
    bench.apply_command(&roll).unwrap();
    let endpoint = bench.endpoint(1);
    assert_eq!((endpoint.secret, endpoint.former), (Secret([2; 32]), Some((Secret([1; 32]), until_ms))));
}

#[test]
fn endpoints_are_limited_and_scoped_to_their_account() {
    let mut bench = Fixture::new();
    let count = ENDPOINTS_MAX as u128;
    for id in 0..count {
        bench.add_endpoint(ANN, id, &WebhookEventType::ALL).unwrap();
    }
    assert_eq!(bench.add_endpoint(ANN, count, &WebhookEventType::ALL), Err(Refusal::TooManyEndpoints));
    assert!(bench.add_endpoint(ANN, 0, &[]).is_ok(), "a retry does not count as another endpoint");
    let url = Some("x".repeat(URL_BYTES_MAX + 1));
    let change = Command::Change { account: ANN, id: EndpointId(0), url, kinds: None, is_on: None };
    assert_eq!(bench.apply_command(&change), Err(Refusal::TooMuch));
    let test = (DeliveryId(1), webhook_event(WebhookEventType::Test));
    let of_other = Command::Try { account: BOB, id: EndpointId(0), deliveries: test };
    assert_eq!(bench.apply_command(&of_other), Err(Refusal::UnknownEndpoint));
    bench.apply_command(&Command::Remove { account: BOB, id: EndpointId(0) }).unwrap();
    bench.apply_command(&Command::Try { account: ANN, id: EndpointId(0), deliveries: test }).unwrap();
    assert_eq!((bench.due_deliveries(0).0, bench.due_deliveries(1).0), (vec![1], vec![]));
    bench.apply_command(&Command::Forget { account: ANN }).unwrap();
    assert_eq!((bench.due_deliveries(0), bench.delivery_log(0)), ((vec![], None), vec![]));
    let write = bench.state.begin_write().unwrap();
    assert!(bench.part.shards(&write).unwrap().is_empty());
}

#[test]
fn removal_step_disables_the_endpoint_and_deletes_one_batch() {
    let mut bench = Fixture::new();
    for id in [1, 2] {
        bench.add_endpoint(ANN, id, &WebhookEventType::ALL).unwrap();
    }
    bench.queue_deliveries(ANN, (1..=252).map(booking_paid_event).collect());
    for account in [BOB, ANN] {
        let write = bench.state.begin_write().unwrap();
        let at = LogPosition { index: 1, now_ms: bench.now_ms };
        let level = levels::LATEST;
        let mut entry =
            EntryContext { state: &write, at, level, sales: &mut NoDependencies, residents: &NoDependencies };
        let step = Command::PrepareRemoval { account, id: EndpointId(1) };
        assert_eq!(bench.part.apply(&mut entry, &step, &mut Vec::new()).unwrap().is_ok(), account == ANN);
        write.commit().unwrap();
    }
    assert_eq!((bench.delivery_log(1), bench.endpoints_with_pending()), (vec![252, 251], vec![2]));
    assert_eq!((bench.endpoint(1).kept, bench.endpoint(2).kept), (2, 252));
}

#[test]
fn ids_round_trip_through_text() {
    let endpoint = EndpointId(u128::MAX - 1);
    let delivery = DeliveryId::from_cause(&[b"a", b"b"]);
    assert_eq!(endpoint.to_string().parse(), Ok(endpoint));
    assert_eq!(delivery.to_string().parse(), Ok(delivery));
    for wrong in ["", "whe_", "whe_+0000000000000000000000000000001", &delivery.to_string()] {
        assert!(wrong.parse::<EndpointId>().is_err(), "{wrong}");
    }
}
