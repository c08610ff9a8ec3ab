//! Tests that apply commands to the webhooks part in isolation.

use marquee_ledger::{AccountId, Position};
use redb::{Database, ReadableDatabase as _};

use super::command::{AT_ONCE_MAX, ATTEMPTS_KEPT, ENDPOINTS_MAX, URL_BYTES_MAX};
use super::*;
use crate::levels;
use crate::part::{Entry, Nobody, Part};

const ANN: AccountId = AccountId::from_parts(1, 5, 1);
const BOB: AccountId = AccountId::from_parts(1, 5, 2);
const DAY_MS: u64 = 24 * 3_600_000;

struct Bench {
    state: Database,
    part: Webhooks,
    now_ms: u64,
}

fn happening(kind: Kind) -> Happening {
    Happening { kind, at_ms: 7, event: None, performance: None, order: None, ticket: None, amount: None }
}

fn paid(id: u128) -> (DeliveryId, Happening) {
    (DeliveryId(id), happening(Kind::BookingPaid))
}

impl Bench {
    fn new() -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        Self { state, part: Webhooks::new("g1"), now_ms: 100 * DAY_MS }
    }

    fn ask(&mut self, command: &Command) -> Result<Outcome, Refusal> {
        let write = self.state.begin_write().unwrap();
        let at = Position { index: self.now_ms, now_ms: self.now_ms };
        let level = levels::LATEST;
        let mut entry = Entry { state: &write, at, level, sales: &mut Nobody, residents: &Nobody };
        let answer = self.part.apply(&mut entry, command, &mut Vec::new()).unwrap();
        write.commit().unwrap();
        answer
    }

    fn add(&mut self, account: AccountId, id: u128, kinds: &[Kind]) -> Result<Outcome, Refusal> {
        let (url, kinds) = (format!("https://example.com/{id}"), kinds.iter().copied().collect());
        self.ask(&Command::Add { account, id: EndpointId(id), url, kinds, secret: Secret([1; 32]) })
    }

    fn tell(&mut self, account: AccountId, told: Vec<(DeliveryId, Happening)>) {
        assert_eq!(self.ask(&Command::Tell { account, told }), Ok(Outcome::Noted));
    }

    fn read<T>(&self, read: impl FnOnce(Snapshot<'_>) -> T) -> T {
        read(Snapshot::new(&self.state.begin_read().unwrap(), "g1"))
    }

    fn endpoint(&self, id: u128) -> Endpoint {
        self.read(|state| state.endpoint(ANN, EndpointId(id)).unwrap().unwrap())
    }

    fn delivery(&self, endpoint: u128, id: u128) -> Delivery {
        self.read(|state| state.delivery(EndpointId(endpoint), DeliveryId(id)).unwrap().unwrap())
    }

    /// Returns an endpoint's deliveries that are due now, and the due time of the next one.
    fn due(&self, endpoint: u128) -> (Vec<u128>, Option<u64>) {
        let (due, next_ms) = self.read(|state| state.due(EndpointId(endpoint), self.now_ms, 10).unwrap());
        (due.into_iter().map(|delivery| delivery.id.0).collect(), next_ms)
    }

    /// Returns the endpoints that have pending deliveries.
    fn waiting(&self) -> Vec<u128> {
        self.read(|state| state.waiting().unwrap().into_iter().map(|(endpoint, _ms)| endpoint.id.0).collect())
    }

    fn log(&self, endpoint: u128) -> Vec<u128> {
        let log = self.read(|state| state.log(EndpointId(endpoint), None, 10).unwrap());
        log.into_iter().map(|delivery| delivery.id.0).collect()
    }

    /// Records an attempt at the current time.
    fn settle(&mut self, endpoint: u128, id: u128, status: u16, state: State) -> Settled {
        let said = "é".repeat(400);
        let settled = Settled {
            account: ANN,
            endpoint: EndpointId(endpoint),
            delivery: DeliveryId(id),
            tried_ms: self.delivery(endpoint, id).tried_ms,
            attempt: Attempt { at_ms: self.now_ms, took_ms: 3, status: Some(status), said },
            state,
            is_gone: status == 410,
        };
        let command = Command::Settle { shard: ANN.partition(), results: vec![settled.clone()] };
        assert_eq!(self.ask(&command), Ok(Outcome::Noted));
        settled
    }
}

#[test]
fn endpoint_gets_each_subscribed_event_of_its_account_once() {
    let mut bench = Bench::new();
    bench.tell(ANN, vec![paid(1)]);
    bench.add(ANN, 1, &[Kind::BookingPaid]).unwrap();
    bench.add(ANN, 2, &[Kind::BookingRefunded]).unwrap();
    bench.add(BOB, 3, &Kind::ALL).unwrap();
    assert_eq!(bench.waiting(), Vec::<u128>::new(), "events are not queued while there is no endpoint");
    let refunded = (DeliveryId(3), happening(Kind::BookingRefunded));
    bench.tell(ANN, vec![paid(1), paid(2), refunded]);
    bench.tell(ANN, vec![paid(2)]);
    assert_eq!((bench.due(1).0, bench.due(2).0, bench.due(3).0), (vec![1, 2], vec![3], vec![]));
    assert_eq!((bench.waiting(), bench.endpoint(1).kept), (vec![1, 2], 2));
    let write = bench.state.begin_write().unwrap();
    assert_eq!(bench.part.shards(&write).unwrap().into_iter().collect::<Vec<_>>(), [5]);
}

#[test]
fn attempt_is_recorded_once_and_schedules_the_retry() {
    let mut bench = Bench::new();
    bench.add(ANN, 1, &Kind::ALL).unwrap();
    bench.tell(ANN, vec![paid(1), paid(2)]);
    let next_ms = bench.now_ms + 5_000;
    let settled = bench.settle(1, 1, 500, State::Waiting(next_ms));
    assert_eq!(bench.due(1), (vec![2], Some(next_ms)));
    bench.ask(&Command::Settle { shard: 5, results: vec![settled.clone()] }).unwrap();
    let delivery = bench.delivery(1, 1);
    assert_eq!((delivery.failures, delivery.attempts.len(), delivery.attempts[0].said.len()), (1, 1, 300));
    for _again in 0..ATTEMPTS_KEPT {
        bench.now_ms += 1;
        bench.settle(1, 1, 500, State::Waiting(next_ms));
    }
    bench.settle(1, 2, 204, State::Delivered);
    assert_eq!((bench.delivery(1, 1).attempts.len(), bench.delivery(1, 2).failures), (ATTEMPTS_KEPT, 0));
    assert_eq!(bench.due(1), (vec![], Some(next_ms)));

    // The result of an attempt that was in flight during a replay is ignored.
    bench.now_ms = next_ms;
    bench.ask(&Command::Replay { account: ANN, id: EndpointId(1), delivery: DeliveryId(1) }).unwrap();
    bench
        .ask(&Command::Settle { shard: 5, results: vec![Settled { state: State::GivenUp, ..settled }] })
        .unwrap();
    assert_eq!((bench.due(1), bench.delivery(1, 1).failures), ((vec![1], None), 0));
}

#[test]
fn gone_endpoint_is_paused_until_reenabled() {
    let mut bench = Bench::new();
    bench.add(ANN, 1, &Kind::ALL).unwrap();
    bench.tell(ANN, vec![paid(1)]);
    let now_ms = bench.now_ms;
    bench.settle(1, 1, 410, State::Waiting(now_ms));
    bench.tell(ANN, vec![paid(2)]);
    assert_eq!((bench.endpoint(1).standing, bench.waiting()), (Standing::Gone(now_ms), vec![]));
    let switch = |is_on| Command::Change {
        account: ANN,
        id: EndpointId(1),
        url: None,
        kinds: None,
        is_on: Some(is_on),
    };
    bench.ask(&switch(true)).unwrap();
    assert_eq!(
        (bench.waiting(), bench.due(1).0),
        (vec![1], vec![1, 2]),
        "no delivery was lost in the meantime"
    );
    bench.ask(&switch(false)).unwrap();
    assert_eq!(bench.waiting(), Vec::<u128>::new());
}

#[test]
fn replay_after_a_cursor_works_in_batches() {
    let mut bench = Bench::new();
    bench.add(ANN, 1, &Kind::ALL).unwrap();
    bench.tell(ANN, vec![paid(9_999)]);
    bench.settle(1, 9_999, 200, State::Delivered);
    bench.now_ms += 1;
    let count = AT_ONCE_MAX as u128;
    bench.tell(ANN, (0..count).map(paid).collect());
    bench.tell(ANN, vec![paid(count)]);
    let mut after = (bench.now_ms, DeliveryId(0));
    // The cursor is exclusive, so the first delivery is skipped.
    let mut replay = |after| bench.ask(&Command::ReplayAfter { account: ANN, id: EndpointId(1), after });
    let Ok(Outcome::Replayed(first)) = replay(after) else { panic!() };
    after = first.next.unwrap();
    assert_eq!((first.count, after.1), (1_000, DeliveryId(count)));
    assert_eq!(replay(after), Ok(Outcome::Replayed(Replayed { count: 0, next: None })));
    assert_eq!(
        bench.delivery(1, 9_999).state,
        State::Delivered,
        "a delivery from before the range is not replayed"
    );
}

#[test]
fn old_deliveries_expire_by_log_time() {
    let mut bench = Bench::new();
    bench.add(ANN, 1, &Kind::ALL).unwrap();
    bench.tell(ANN, vec![paid(1)]);
    bench.now_ms += 30 * DAY_MS;
    bench.tell(ANN, vec![paid(2)]);
    assert_eq!(bench.log(1), [2, 1]);
    bench.now_ms += 1;
    bench.tell(BOB, Vec::new());
    assert_eq!((bench.log(1), bench.due(1).0, bench.endpoint(1).kept), (vec![2], vec![2], 1));
}

#[test]
fn replaced_secret_stays_valid_for_a_day() {
    let mut bench = Bench::new();
    bench.add(ANN, 1, &Kind::ALL).unwrap();
    let roll = Command::Roll { account: ANN, id: EndpointId(1), secret: Secret([2; 32]) };
    bench.ask(&roll).unwrap();
    let until_ms = bench.now_ms + DAY_MS;
    bench.now_ms += 1;
    bench.ask(&roll).unwrap();
    let endpoint = bench.endpoint(1);
    assert_eq!((endpoint.secret, endpoint.former), (Secret([2; 32]), Some((Secret([1; 32]), until_ms))));
}

#[test]
fn endpoints_are_limited_and_scoped_to_their_account() {
    let mut bench = Bench::new();
    let count = ENDPOINTS_MAX as u128;
    for id in 0..count {
        bench.add(ANN, id, &Kind::ALL).unwrap();
    }
    assert_eq!(bench.add(ANN, count, &Kind::ALL), Err(Refusal::TooManyEndpoints));
    assert!(bench.add(ANN, 0, &[]).is_ok(), "a retry does not count as another endpoint");
    let url = Some("x".repeat(URL_BYTES_MAX + 1));
    let change = Command::Change { account: ANN, id: EndpointId(0), url, kinds: None, is_on: None };
    assert_eq!(bench.ask(&change), Err(Refusal::TooMuch));
    let test = (DeliveryId(1), happening(Kind::Test));
    let of_other = Command::Try { account: BOB, id: EndpointId(0), told: test };
    assert_eq!(bench.ask(&of_other), Err(Refusal::UnknownEndpoint));
    bench.ask(&Command::Remove { account: BOB, id: EndpointId(0) }).unwrap();
    bench.ask(&Command::Try { account: ANN, id: EndpointId(0), told: test }).unwrap();
    assert_eq!((bench.due(0).0, bench.due(1).0), (vec![1], vec![]));
    bench.ask(&Command::Forget { account: ANN }).unwrap();
    assert_eq!((bench.due(0), bench.log(0)), ((vec![], None), vec![]));
    let write = bench.state.begin_write().unwrap();
    assert!(bench.part.shards(&write).unwrap().is_empty());
}

#[test]
fn ids_round_trip_through_text() {
    let (endpoint, delivery) = (EndpointId(u128::MAX - 1), DeliveryId::of(&[b"a", b"b"]));
    assert_eq!(endpoint.to_string().parse(), Ok(endpoint));
    assert_eq!(delivery.to_string().parse(), Ok(delivery));
    for wrong in ["", "whe_", "whe_+0000000000000000000000000000001", &delivery.to_string()] {
        assert!(wrong.parse::<EndpointId>().is_err(), "{wrong}");
    }
}
