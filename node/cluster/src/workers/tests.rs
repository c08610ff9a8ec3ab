//! Supervision in virtual time.

use std::future::pending;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32};

use tokio_util::task::AbortOnDropHandle;

use super::*;

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_hours(1);

/// One worker on the leader of a group.
struct Fixture {
    workers: Workers,
    worker: Worker,
    views: watch::Sender<LeaderView>,
}

impl Fixture {
    fn new() -> Self {
        let views = watch::Sender::new(LeaderView { home: None, term: 1, is_home: true });
        let workers = Workers::default();
        let worker = workers.register(Some(GroupId(1)), "test").with_leadership(views.subscribe());
        Self { workers, worker, views }
    }

    fn spawn<F: Future<Output = ()> + Send>(
        &self,
        mut start: impl FnMut(Worker) -> F + Send + 'static,
    ) -> AbortOnDropHandle<()> {
        let worker = self.worker.clone();
        AbortOnDropHandle::new(tokio::spawn(
            async move { worker.run_on_leader(|| start(worker.clone())).await },
        ))
    }

    fn set_leader(&self, is_home: bool, term: u64) {
        self.views.send_replace(LeaderView { home: None, term, is_home });
    }

    fn status(&self) -> WorkerStatus {
        self.workers.statuses().remove(0)
    }
}

#[tokio::test(start_paused = true)]
async fn a_panicking_worker_is_restarted_with_backoff_and_recovers() {
    static IS_BROKEN: AtomicBool = AtomicBool::new(true);
    let fixture = Fixture::new();
    let _task = fixture.spawn(async |worker| {
        worker.run_round(async { assert!(!IS_BROKEN.load(Relaxed)) }).await;
        pending().await
    });
    sleep(Duration::from_millis(200)).await;
    assert_eq!((fixture.status().restarts, fixture.status().is_failing), (2, false));
    // It starts at 0, 0.1, 0.3, 0.7, 1.5, 3.1 and 6.3 seconds.
    sleep(10 * SECOND).await;
    let status = fixture.status();
    assert_eq!((status.restarts, status.panics, status.is_failing), (7, 7, true));
    assert_eq!(status.since_success.as_secs(), 10);

    IS_BROKEN.store(false, Relaxed);
    sleep(3 * SECOND).await;
    let status = fixture.status();
    assert_eq!((status.restarts, status.is_failing, status.since_success), (7, false, Duration::ZERO));
}

#[tokio::test(start_paused = true)]
async fn a_loop_that_exits_after_each_success_is_restarted_and_reported() {
    let fixture = Fixture::new();
    let _task = fixture.spawn(async |worker| worker.record_success());
    sleep(SECOND).await;
    let status = fixture.status();
    assert_eq!((status.restarts, status.panics, status.is_failing), (4, 0, true));

    fixture.set_leader(false, 2);
    sleep(SECOND).await;
    assert_eq!((fixture.status().restarts, fixture.status().is_failing), (4, false), "on a follower");
}

#[tokio::test(start_paused = true)]
async fn an_exit_after_the_stop_token_is_cancelled_is_expected() {
    let workers = Workers::default();
    let stopping = CancellationToken::new();
    let worker = workers.register(None, "test").with_stop_token(stopping.clone());
    worker.run(|| async { stopping.cancel() }).await;
    assert_eq!(workers.statuses()[0].restarts, 0);
}

#[tokio::test(start_paused = true)]
async fn an_idle_worker_is_fresh_and_a_stuck_one_is_stale() {
    let fixture = Fixture::new();
    let _task = fixture.spawn(async |worker| {
        sleep(2 * HOUR).await;
        worker.run_round(pending()).await
    });
    sleep(HOUR).await;
    assert_eq!(fixture.status().since_success, Duration::ZERO);
    sleep(2 * HOUR).await;
    assert_eq!(fixture.status().since_success, HOUR);
}

#[tokio::test(start_paused = true)]
async fn errors_are_reported_after_a_minute_and_cleared_by_a_success() {
    let fixture = Fixture::new();
    for second in 0..=60 {
        fixture.worker.try_round(async { Err::<(), _>("no quorum") }).await.unwrap_err();
        assert_eq!(fixture.status().is_failing, second == 60);
        sleep(SECOND).await;
    }
    fixture.worker.run_round(async {}).await;
    assert!(!fixture.status().is_failing);
}

#[tokio::test(start_paused = true)]
async fn item_panics_are_reported_until_they_expire_although_other_items_succeed() {
    let fixture = Fixture::new();
    let process = async |is_broken: bool| {
        let item = fixture.worker.catch_panic(async { assert!(!is_broken) });
        assert_eq!(fixture.worker.run_round(item).await.is_err(), is_broken);
        fixture.status().is_failing
    };
    for (is_broken, is_failing) in
        [(true, false), (false, false), (true, false), (false, false), (true, true), (false, true)]
    {
        assert_eq!(process(is_broken).await, is_failing);
    }
    sleep(HOUR).await;
    let status = fixture.status();
    assert_eq!((status.is_failing, status.since_success, status.panics), (false, Duration::ZERO, 3));
}

#[tokio::test(start_paused = true)]
async fn leader_work_starts_once_per_term_and_never_on_a_follower() {
    static STARTS: AtomicU32 = AtomicU32::new(0);
    let fixture = Fixture::new();
    fixture.set_leader(false, 0);
    let _task = fixture.spawn(async |worker| {
        worker.run_round(async { STARTS.fetch_add(1, Relaxed) }).await;
        pending().await
    });
    for (is_leader, term, starts) in [(false, 1, 0), (true, 2, 1), (true, 3, 2), (false, 4, 2), (true, 5, 3)]
    {
        fixture.set_leader(is_leader, term);
        sleep(SECOND).await;
        assert_eq!(STARTS.load(Relaxed), starts);
    }
}

#[tokio::test]
async fn a_follower_skips_leader_rounds() {
    let fixture = Fixture::new();
    assert_eq!(fixture.worker.run_round_if_leader(async { 1 }).await, Some(1));
    fixture.set_leader(false, 2);
    assert_eq!(fixture.worker.run_round_if_leader(async { 1 }).await, None);
}

#[tokio::test(start_paused = true)]
async fn a_drain_finishes_the_round_in_progress_and_starts_no_other() {
    for (is_shutdown, round) in [(true, SECOND), (false, 10 * DRAIN_TIMEOUT)] {
        let fixture = Fixture::new();
        let finished = Arc::new(AtomicU32::new(0));
        let counter = Arc::clone(&finished);
        let _task = fixture.spawn(move |worker| {
            let counter = Arc::clone(&counter);
            async move {
                loop {
                    worker.run_round(sleep(round)).await;
                    counter.fetch_add(1, Relaxed);
                }
            }
        });
        sleep(SECOND / 2).await;
        if is_shutdown {
            fixture.workers.drain_groups().await;
            assert_eq!(finished.load(Relaxed), 1);
        } else {
            fixture.set_leader(false, 2);
        }
        sleep(HOUR).await;
        assert_eq!(finished.load(Relaxed), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_stuck_round_does_not_block_a_shutdown() {
    let fixture = Fixture::new();
    let _busy = fixture.worker.mark_busy();
    timeout(HOUR, fixture.workers.drain_groups()).await.unwrap();
}

/// Starts a worker whose sends take longer than the ordinary drain timeout. Returns the number of sends started
/// and finished.
fn spawn_slow_sender(fixture: &Fixture) -> (Arc<[AtomicU32; 2]>, AbortOnDropHandle<()>) {
    let counts = Arc::<[AtomicU32; 2]>::default();
    let worker = fixture.worker.clone().sending_messages();
    let sends = Arc::clone(&counts);
    let task = tokio::spawn(async move {
        loop {
            let _busy = worker.begin_work().await;
            sends[0].fetch_add(1, Relaxed);
            sleep(3 * DRAIN_TIMEOUT).await;
            sends[1].fetch_add(1, Relaxed);
        }
    });
    (counts, AbortOnDropHandle::new(task))
}

#[tokio::test(start_paused = true)]
async fn leadership_transfer_and_shutdown_wait_for_a_slow_send() {
    let fixture = Fixture::new();
    let (counts, _task) = spawn_slow_sender(&fixture);
    let sends = || (counts[0].load(Relaxed), counts[1].load(Relaxed));
    sleep(SECOND).await;
    let transfer = async {
        assert_eq!(sends(), (1, 1));
        sleep(10 * SECOND).await;
        assert_eq!(sends(), (1, 1));
    };
    fixture.workers.pause_sending_during(GroupId(1), transfer).await;
    sleep(SECOND).await;
    assert_eq!(sends(), (2, 1), "the worker resumes if this node is still the leader");
    fixture.workers.drain_groups().await;
    assert_eq!(sends(), (2, 2));
}

#[test]
fn malformed_gossip_is_skipped() {
    let list = "g2/email,,search-index,gx/email,g2/,g2/\u{1b}[2J";
    let failing = failing_in_gossip(&BTreeMap::from([(FAILING_GOSSIP_KEY.to_owned(), list.to_owned())]));
    assert_eq!(failing.iter().map(ToString::to_string).collect::<Vec<_>>(), ["g2/email", "search-index"]);
    assert_eq!(failing_in_gossip(&BTreeMap::new()), []);
}
