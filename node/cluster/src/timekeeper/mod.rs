//! The clock that a node's leaders use to timestamp log entries.
//!
//! A timestamp in the future closes sales on all replicas until real time catches up, and a later entry
//! cannot undo it. Each node therefore polls the clocks of [some peers](crate::timekeeper::peers) every few seconds,
//! and uses the median if its own clock is off by more than two seconds. If the system clock jumps between
//! comparisons, time continues monotonically from the last comparison, including any time that the machine sleeps.
//!
//! In a group with several voters, a node timestamps nothing until it has
//! [checked the clocks](Timekeeper::watch_checked_clocks) of a quorum. This costs no availability, because the
//! group needs that quorum to commit. A group's only voter uses its own clock if no peer responds.
//!
//! A standalone node has no peers to compare with. If its clock is far ahead of its last entry, it is
//! read-only until an operator confirms the time: the venue may have been closed for the summer, or the
//! clock's battery may be dead.

pub mod peers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::transport::{Dispatcher, TrafficKind, Transport, call, serve_call};
use marquee_replication::{ClockStatus, NodeId};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::replica::Clock;

/// Interval between comparisons.
const SYNC_INTERVAL: Duration = Duration::from_secs(5);
/// Interval at which the wait between comparisons checks for new peers.
const PEER_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Retry delay when no peer responded, or a peer has never responded.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Timeout for a peer's response, in addition to the time that the network takes.
const PEER_TIMEOUT: Duration = Duration::from_secs(1);
/// Time without any response after which a node falls back to its own clock, for the groups in which it is the
/// only voter.
const LOCAL_CLOCK_FALLBACK_DELAY: Duration = Duration::from_secs(3);
/// An older comparison means that no peer has responded to the last two polls.
const COMPARISON_AGE_MS_MAX: u64 = 15_000;
/// Clocks within this tolerance count as equal.
const CLOCK_TOLERANCE_MS: i64 = 2_000;
/// If the clock is more than this far ahead of the last log entry and no peer is available, an operator must
/// confirm it.
pub const MAX_CLOCK_JUMP_MS: u64 = 30 * 24 * 3_600_000;

/// The request sent to peers. The response is the time in Unix milliseconds, little-endian.
const TIME_REQUEST: &[u8] = b"time";

/// A clock that is checked against those of peers. See the module documentation.
pub struct Timekeeper {
    system: Clock,
    /// Milliseconds since an arbitrary start. Setting the system clock does not affect it.
    monotonic: Clock,
    compared: Mutex<ClockCorrection>,
    /// Whether the time may be used for timestamps.
    timing: watch::Sender<ClockStatus>,
    /// See [`Self::watch_checked_clocks`].
    checked: watch::Sender<BTreeSet<NodeId>>,
    /// Time of the latest entry in any of this node's groups.
    last_entry_ms: AtomicU64,
}

/// The result of the last comparison.
#[derive(Default)]
struct ClockCorrection {
    /// Offset to add to the system clock.
    correction_ms: i64,
    /// The corrected time at the comparison. `None` before the first one.
    at: Option<ClockReading>,
}

/// A time paired with the monotonic clock's value at that moment.
#[derive(Clone, Copy)]
struct ClockReading {
    time_ms: u64,
    monotonic_ms: u64,
}

impl ClockReading {
    /// Returns the time according to the monotonic clock, if the system clock has jumped since `earlier`.
    fn time_without_jump(self, earlier: Self) -> Option<u64> {
        let expected_ms = earlier.time_ms.saturating_add(self.ms_since(earlier));
        (self.time_ms.abs_diff(expected_ms) > CLOCK_TOLERANCE_MS.unsigned_abs()).then_some(expected_ms)
    }

    const fn ms_since(self, earlier: Self) -> u64 {
        self.monotonic_ms.saturating_sub(earlier.monotonic_ms)
    }
}

impl Timekeeper {
    /// Creates a timekeeper over the `system` clock. With `has_peers`, nothing is timestamped before the
    /// first comparison.
    #[must_use]
    pub fn new(system: Clock, has_peers: bool) -> Arc<Self> {
        Self::with_monotonic_clock(system, tokio_clock(), has_peers)
    }

    /// Like [`new`](Self::new), whose monotonic clock is tokio's. That one stops while the machine sleeps, so waking
    /// would count as a jump of the system clock.
    #[must_use]
    pub fn with_monotonic_clock(system: Clock, monotonic: Clock, has_peers: bool) -> Arc<Self> {
        Arc::new(Self {
            system,
            monotonic,
            compared: Mutex::default(),
            timing: watch::Sender::new(if has_peers { ClockStatus::Comparing } else { ClockStatus::Sure }),
            checked: watch::Sender::default(),
            last_entry_ms: AtomicU64::new(0),
        })
    }

    /// Returns the corrected time in Unix milliseconds.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        let compared = self.compared.lock();
        let now = self.read(compared.correction_ms);
        compared.at.and_then(|at| now.time_without_jump(at)).unwrap_or(now.time_ms)
    }

    fn read(&self, correction_ms: i64) -> ClockReading {
        let time_ms = (self.system)().saturating_add_signed(correction_ms);
        ClockReading { time_ms, monotonic_ms: (self.monotonic)() }
    }

    /// Returns the corrected time as a [`Clock`].
    #[must_use]
    pub fn clock(self: &Arc<Self>) -> Clock {
        let keeper = Arc::clone(self);
        Arc::new(move || keeper.now_ms())
    }

    /// Returns how far the peers' clocks are ahead of this machine's, in milliseconds, or 0 if they agree. This
    /// includes a jump of the system clock since the last comparison.
    #[must_use]
    pub fn correction_ms(&self) -> i64 {
        let compared = self.compared.lock();
        let now = self.read(compared.correction_ms);
        let expected_ms = compared.at.and_then(|at| now.time_without_jump(at)).unwrap_or(now.time_ms);
        let jump_ms = now.time_ms.cast_signed().wrapping_sub(expected_ms.cast_signed());
        round_offset_ms(compared.correction_ms.saturating_sub(jump_ms))
    }

    /// Subscribes to whether the time may be used for timestamps.
    #[must_use]
    pub fn watch_status(&self) -> watch::Receiver<ClockStatus> {
        self.timing.subscribe()
    }

    /// Subscribes to the peers whose clocks were checked since this node started. Peers that cannot supply a
    /// time are included, because waiting for them would stop sales.
    #[must_use]
    pub fn watch_checked_clocks(&self) -> watch::Receiver<BTreeSet<NodeId>> {
        self.checked.subscribe()
    }

    fn has_checked(&self, peer: NodeId) -> bool {
        self.checked.borrow().contains(&peer)
    }

    /// Returns whether an operator must confirm the clock before the node writes.
    #[must_use]
    pub fn needs_confirmation(&self) -> bool {
        *self.timing.borrow() == ClockStatus::Doubted
    }

    /// Records the time of a group's latest entry.
    pub fn record_entry_time(&self, decided_ms: u64) {
        self.last_entry_ms.fetch_max(decided_ms, Ordering::AcqRel);
    }

    /// Checks the clock against the time of the last log entry, for use when no peer is available. If the
    /// clock is far ahead, writes are blocked until an operator confirms it.
    pub fn check_without_peers(&self) {
        let now_ms = self.now_ms();
        let last_ms = self.last_entry_ms.load(Ordering::Acquire);
        let is_far = last_ms > 0 && now_ms.saturating_sub(last_ms) > MAX_CLOCK_JUMP_MS;
        self.timing.send_replace(if is_far { ClockStatus::Doubted } else { ClockStatus::Sure });
        if is_far {
            tracing::error!(
                days = (now_ms - last_ms) / (24 * 3_600_000),
                "sales are paused: this machine's clock is far ahead of the last log entry. If the clock \
                 is correct, run `marquee clock confirm`; otherwise, fix it and restart the node"
            );
        }
    }

    /// Records an operator's confirmation that the clock is correct. The last comparison no longer applies, unless it
    /// is recent and the clock has not jumped since: peers that still respond outvote this clock.
    pub fn confirm(&self) {
        let mut compared = self.compared.lock();
        let now = self.read(compared.correction_ms);
        let is_outdated =
            |at| now.ms_since(at) > COMPARISON_AGE_MS_MAX || now.time_without_jump(at).is_some();
        if compared.at.is_some_and(is_outdated) {
            *compared = ClockCorrection::default();
        }
        drop(compared);
        self.timing.send_replace(ClockStatus::Sure);
    }

    /// Updates the correction from each peer's clock offset. It stays in effect until peers respond again.
    fn update_correction(&self, peers: &BTreeMap<NodeId, i64>) {
        let correction_ms = median_offset_ms(peers.values().copied().collect());
        let at = Some(self.read(correction_ms));
        let before = std::mem::replace(&mut *self.compared.lock(), ClockCorrection { correction_ms, at });
        if before.correction_ms != correction_ms {
            if correction_ms.abs() > CLOCK_TOLERANCE_MS {
                tracing::error!(
                    seconds = correction_ms / 1_000,
                    ?peers,
                    "this machine's clock differs from the other nodes' clocks; using their time until \
                     this clock is fixed"
                );
            } else {
                tracing::info!("this machine's clock agrees with the other nodes again");
            }
        }
        self.timing.send_replace(ClockStatus::Sure);
    }
}

/// Returns the correction for the local clock: the median of the peers' offsets and its own.
fn median_offset_ms(mut differences: Vec<i64>) -> i64 {
    differences.push(0);
    differences.sort_unstable();
    // For an even count, take the earlier median. A timestamp that is too early does no lasting harm.
    round_offset_ms(differences[(differences.len() - 1) / 2])
}

/// Rounds to whole seconds, so that jitter does not count as a change.
const fn round_offset_ms(offset_ms: i64) -> i64 {
    if offset_ms.saturating_abs() <= CLOCK_TOLERANCE_MS { 0 } else { offset_ms / 1_000 * 1_000 }
}

fn tokio_clock() -> Clock {
    let start = Instant::now();
    Arc::new(move || u64::try_from(start.elapsed().as_millis()).unwrap_or(u64::MAX))
}

/// Serves this machine's system time to peers.
pub fn serve_time(switch: &Dispatcher, system: Clock) {
    switch.on_stream(TrafficKind::Admin, move |from, stream| {
        let system = Arc::clone(&system);
        tokio::spawn(async move {
            let answer = |_question: Bytes| async move { Bytes::copy_from_slice(&system().to_le_bytes()) };
            // The peer retries on failure.
            let _ = serve_call(stream, from, answer).await;
        });
    });
}

/// Periodically compares the clock with those of reachable peers. Runs until dropped.
pub async fn run_clock_sync(
    keeper: Arc<Timekeeper>,
    transport: Arc<dyn Transport>,
    peers: impl Fn() -> Vec<NodeId>,
) {
    let began = Instant::now();
    loop {
        let polled = peers();
        let before = keeper.read(0);
        let asked = polled.iter().map(|peer| measure_peer_offset(&*transport, *peer, &keeper.system));
        let differences: BTreeMap<_, _> =
            futures_util::future::join_all(asked).await.into_iter().flatten().collect();
        if keeper.read(0).time_without_jump(before).is_some() {
            // The clock jumped during the poll, so the offsets are meaningless.
            continue;
        }
        if !differences.is_empty() {
            keeper.update_correction(&differences);
        } else if began.elapsed() >= LOCAL_CLOCK_FALLBACK_DELAY
            && *keeper.timing.borrow() == ClockStatus::Comparing
        {
            keeper.check_without_peers();
        }
        // Waiting commands resume once their voters are checked, so the correction must be applied first.
        let checked: Vec<NodeId> = polled
            .iter()
            .copied()
            .filter(|peer| differences.contains_key(peer) || transport.is_confined(*peer))
            .collect();
        keeper.checked.send_modify(|known| known.extend(checked));

        let is_complete = !differences.is_empty() && polled.iter().all(|peer| keeper.has_checked(*peer));
        let pause = match (polled.is_empty(), is_complete) {
            (true, _) => PEER_POLL_INTERVAL,
            (false, false) => RETRY_DELAY,
            (false, true) => SYNC_INTERVAL,
        };
        // A new peer ends the pause, because a group may be waiting for its clock.
        let until = Instant::now() + pause;
        while Instant::now() < until
            && peers().iter().all(|peer| keeper.has_checked(*peer) || polled.contains(peer))
        {
            tokio::time::sleep(PEER_POLL_INTERVAL).await;
        }
    }
}

/// Returns how far a peer's clock is ahead of this one, or `None` if there is no usable response.
async fn measure_peer_offset(
    transport: &dyn Transport,
    peer: NodeId,
    system: &Clock,
) -> Option<(NodeId, i64)> {
    let asked = Instant::now();
    // A fixed timeout would never be met on a slow link, and a leader behind it could never write.
    let timeout = PEER_TIMEOUT + transport.round_trip(peer).unwrap_or_default() * 2;
    let answer =
        call(transport, peer, TrafficKind::Admin, Bytes::from_static(TIME_REQUEST), timeout).await.ok()?;
    // Ignore confined box offices. With two clocks the earlier one wins, so a stolen machine could set a
    // small cluster's time.
    if transport.is_confined(peer) {
        return None;
    }
    let its_ms = u64::from_le_bytes(answer.as_ref().try_into().ok()?);
    // Assume that the peer read its clock halfway through the round trip.
    let then_ms = its_ms.saturating_add(u64::try_from(asked.elapsed().as_millis()).ok()? / 2);
    Some((peer, then_ms.cast_signed().wrapping_sub(system().cast_signed())))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use marquee_replication::transport::MemoryNetwork;

    use super::*;

    const HOUR: i64 = 3_600_000;

    /// Starts a node whose clock shows `hour`. The dispatcher must be kept alive.
    fn start_node(
        network: &MemoryNetwork,
        (node, peer): (u64, u64),
        hour: u64,
    ) -> (Arc<Timekeeper>, Arc<Dispatcher>) {
        let elapsed_ms = tokio_clock();
        let clock: Clock = Arc::new(move || hour * 3_600_000 + elapsed_ms());
        let keeper = Timekeeper::new(Arc::clone(&clock), true);
        let switch = Dispatcher::new();
        serve_time(&switch, clock);
        let transport: Arc<dyn Transport> = network.join(NodeId(node), Arc::clone(&switch));
        tokio::spawn(run_clock_sync(Arc::clone(&keeper), transport, move || vec![NodeId(peer)]));
        (keeper, switch)
    }

    #[tokio::test(start_paused = true)]
    async fn two_voters_whose_clocks_disagree_use_the_earlier_one() {
        let network = MemoryNetwork::new();
        let (fast, _fast_switch) = start_node(&network, (1, 2), 62);
        tokio::time::sleep(Duration::from_secs(10)).await;
        assert_eq!(*fast.watch_status().borrow(), ClockStatus::Sure, "a sole voter may stamp entries");
        assert!(!fast.has_checked(NodeId(2)), "a voter of two may not");

        let (right, _right_switch) = start_node(&network, (2, 1), 50);
        for keeper in [fast, right] {
            let mut checked = keeper.watch_checked_clocks();
            let compared = async { checked.wait_for(|peers| !peers.is_empty()).await.is_ok() };
            assert!(tokio::time::timeout(Duration::from_secs(60), compared).await.unwrap());
            assert!(keeper.now_ms().abs_diff(50 * 3_600_000) < 120_000, "{}", keeper.now_ms());
        }
    }

    #[test]
    fn correction_uses_the_median_clock() {
        for (peers, expected) in [
            (vec![], 0),
            (vec![900, -1_500], 0),
            (vec![HOUR, HOUR + 200], HOUR),
            (vec![-12 * HOUR, -12 * HOUR - 10], -12 * HOUR),
            (vec![0, 12 * HOUR], 0),
            (vec![12 * HOUR], 0),
            (vec![-12 * HOUR], -12 * HOUR),
            (vec![-HOUR, 0, 2 * HOUR], 0),
        ] {
            assert_eq!(median_offset_ms(peers.clone()), expected, "{peers:?}");
        }
    }

    #[test]
    fn standalone_node_needs_confirmation_when_its_clock_is_far_ahead() {
        let day_ms = 24 * 3_600_000;
        let keeper = |now_ms| Timekeeper::new(Arc::new(move || now_ms), false);
        for (days, is_sure) in [(0, true), (29, true), (31, false), (400, false)] {
            let keeper = keeper((500 + days) * day_ms);
            keeper.record_entry_time(500 * day_ms);
            keeper.check_without_peers();
            assert_eq!(!keeper.needs_confirmation(), is_sure, "{days} days");
            keeper.confirm();
            assert_eq!(*keeper.watch_status().borrow(), ClockStatus::Sure);
        }
        let fresh = keeper(500 * day_ms);
        fresh.check_without_peers();
        assert!(!fresh.needs_confirmation(), "a new node has no entry to compare with");
    }

    #[tokio::test(start_paused = true)]
    async fn clock_jump_between_comparisons_is_ignored() {
        let clock_ms = Arc::new(AtomicU64::new(50 * 3_600_000));
        let set = |to_ms: u64| clock_ms.store(to_ms, Ordering::Relaxed);
        let system = Arc::clone(&clock_ms);
        let keeper = Timekeeper::new(Arc::new(move || system.load(Ordering::Relaxed)), true);
        let peers = |differs_ms| BTreeMap::from([(NodeId(2), differs_ms), (NodeId(3), differs_ms)]);
        keeper.update_correction(&peers(12 * HOUR));
        tokio::time::advance(Duration::from_secs(3)).await;
        set(62 * 3_600_000 + 3_000);
        assert_eq!(keeper.now_ms(), 62 * 3_600_000 + 3_000, "fixing a slow clock must not shift the time");
        keeper.update_correction(&peers(0));
        for wrong_ms in [1, 900 * 3_600_000] {
            set(wrong_ms);
            assert_eq!(keeper.now_ms(), 62 * 3_600_000 + 3_000);
        }
        set(62 * 3_600_000 + 4_000);
        assert_eq!(keeper.now_ms(), 62 * 3_600_000 + 4_000, "small drift is accepted");
    }

    /// Returns a timekeeper that has just found its clock to be `offset_ms` behind its peers, and a function that
    /// advances its system and monotonic clocks.
    fn compared_keeper(offset_ms: i64) -> (Arc<Timekeeper>, impl Fn(u64, u64)) {
        let counters = [50 * 3_600_000, 0].map(|start_ms| Arc::new(AtomicU64::new(start_ms)));
        let [system, monotonic] =
            counters.clone().map(|counter| -> Clock { Arc::new(move || counter.load(Ordering::Relaxed)) });
        let keeper = Timekeeper::with_monotonic_clock(system, monotonic, true);
        keeper.update_correction(&BTreeMap::from([(NodeId(2), offset_ms), (NodeId(3), offset_ms)]));
        (keeper, move |system_ms, monotonic_ms| {
            counters[0].fetch_add(system_ms, Ordering::Relaxed);
            counters[1].fetch_add(monotonic_ms, Ordering::Relaxed);
        })
    }

    #[test]
    fn time_asleep_counts_and_keeps_the_correction() {
        let (keeper, advance) = compared_keeper(HOUR);
        advance(24 * 3_600_000, 24 * 3_600_000);
        assert_eq!((keeper.now_ms(), keeper.correction_ms()), (75 * 3_600_000, HOUR));
    }

    #[test]
    fn a_jump_is_reported_as_a_wrong_clock_until_it_is_confirmed() {
        let (keeper, advance) = compared_keeper(0);
        advance(24 * 3_600_000, 0);
        assert_eq!((keeper.now_ms(), keeper.correction_ms()), (50 * 3_600_000, -24 * HOUR));
        keeper.confirm();
        assert_eq!((keeper.now_ms(), keeper.correction_ms()), (74 * 3_600_000, 0));
    }

    #[test]
    fn a_confirmation_overrides_peers_only_once_they_are_silent() {
        let (keeper, advance) = compared_keeper(HOUR);
        keeper.confirm();
        assert_eq!(keeper.correction_ms(), HOUR);
        advance(60_000, 60_000);
        keeper.confirm();
        assert_eq!(keeper.now_ms(), 50 * 3_600_000 + 60_000);
    }

    #[test]
    fn nothing_is_stamped_before_the_clock_was_compared() {
        let keeper = Timekeeper::new(Arc::new(|| 50 * 3_600_000), true);
        assert_eq!(*keeper.watch_status().borrow(), ClockStatus::Comparing);
        keeper.update_correction(&BTreeMap::from([(NodeId(2), -12 * HOUR), (NodeId(3), -12 * HOUR)]));
        assert_eq!((*keeper.watch_status().borrow(), keeper.now_ms()), (ClockStatus::Sure, 38 * 3_600_000));
    }
}
