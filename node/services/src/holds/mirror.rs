//! Mirrors the live seat status of performances in groups of which this node has no replica.
//!
//! This node subscribes once per performance, however many people are watching. The first watcher creates a
//! *relay*, which subscribes to the leader, tracks all seats and forwards every change. After a leader
//! change, the relay asks the new leader for the missed changes. If those are unavailable, it fetches a
//! snapshot and forwards the difference, so watchers notice nothing. While no leader is reachable, the seats
//! keep their last known status.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_cluster::context::NodeContext;
use marquee_cluster::replica::Failure;
use marquee_cluster::rpc::leader_client::RpcResponse;
use marquee_cluster::rpc::{self, Reply, RpcRequest, SeatUpdate};
use marquee_ledger::PerformanceId;
use marquee_ledger::change::{SeatChange, SeatStatus};
use marquee_ledger::store::read::Availability;
use marquee_replication::transport::FrameReceiver;
use marquee_replication::{GroupId, NodeId};
use marquee_retry::Backoff;
use marquee_state::partition::Partition;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::live::{LiveUpdates, SeatSnapshot, SeatWatch};

/// The timeout for starting a subscription.
const SUBSCRIBE_TIMEOUT: Duration = Duration::from_secs(5);
/// Delays between attempts to resubscribe.
const RETRY_BACKOFF: Backoff = Backoff::exponential(Duration::from_millis(20), Duration::from_secs(1));
/// The interval for checking whether there are still watchers.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(15);

/// Serves live seat updates for performances of which this node has no replica.
pub struct SeatMirror {
    context: Arc<NodeContext>,
    /// The node's own group.
    here: GroupId,
    live: LiveUpdates,
    relays: Mutex<HashMap<PerformanceId, Arc<SeatRelay>>>,
    stopping: CancellationToken,
}

/// One performance's seats, as last reported by its leader.
struct SeatRelay {
    performance: PerformanceId,
    known: watch::Sender<MirroredSeats>,
}

#[derive(Default)]
enum MirroredSeats {
    /// No report has arrived yet.
    #[default]
    NotYet,
    /// The last reported seats.
    Seats(Availability),
    /// The leader has no such performance.
    Nothing,
}

impl SeatMirror {
    /// Creates a mirror with no subscriptions.
    #[must_use]
    pub fn new(context: Arc<NodeContext>, here: GroupId, stopping: CancellationToken) -> Arc<Self> {
        let live = LiveUpdates::new(&context.workers, None);
        Arc::new(Self { context, here, live, relays: Mutex::default(), stopping })
    }

    /// Returns the number of performances to which this node is subscribed.
    #[must_use]
    pub fn subscription_count(&self) -> usize {
        self.relays.lock().len()
    }

    /// Watches a performance's seats. Returns `None` if there are already `max` seat watchers.
    pub fn watch_seats(self: &Arc<Self>, performance: PerformanceId, max: usize) -> Option<SeatWatch> {
        let watch = self.live.watch_seats(performance, max)?;
        let mut relays = self.relays.lock();
        relays.entry(performance).or_insert_with(|| {
            let relay = Arc::new(SeatRelay { performance, known: watch::Sender::default() });
            let following = Arc::clone(self).run_subscription(Arc::clone(&relay));
            tokio::spawn(self.stopping.clone().run_until_cancelled_owned(following));
            relay
        });
        Some(watch)
    }

    /// Returns the performance's last reported sequence number, or `None` if it does not exist.
    ///
    /// # Errors
    /// [`Failure::NotHome`] if its leader is unreachable.
    pub async fn current_seq(&self, performance: PerformanceId) -> Result<Option<u64>, Failure> {
        self.with_availability(performance, |seats| seats.seq).await
    }

    /// Returns the snapshot from which a watch starts, or `None` if the performance does not exist.
    ///
    /// # Errors
    /// See [`current_seq`](Self::current_seq).
    pub async fn begin_watch(
        &self,
        performance: PerformanceId,
        watch: &mut SeatWatch,
    ) -> Result<Option<Arc<SeatSnapshot>>, Failure> {
        watch.initial_snapshot(async || self.seat_statuses(performance).await).await
    }

    /// Returns the last reported status of every seat and area, or `None` if the performance does not exist. The
    /// performance must be watched.
    ///
    /// # Errors
    /// See [`current_seq`](Self::current_seq).
    pub async fn seat_statuses(&self, performance: PerformanceId) -> Result<Option<Availability>, Failure> {
        self.with_availability(performance, Availability::clone).await
    }

    async fn with_availability<T>(
        &self,
        performance: PerformanceId,
        read: impl FnOnce(&Availability) -> T,
    ) -> Result<Option<T>, Failure> {
        let group = self.context.owning_group(Partition::Venue(performance.partition()), self.here);
        let silent = || Failure::NotHome { group, home: None };
        let relay = self.relays.lock().get(&performance).cloned().ok_or_else(silent)?;
        let mut known = relay.known.subscribe();
        let notified = known.wait_for(|known| !matches!(known, MirroredSeats::NotYet));
        let notified =
            tokio::time::timeout(SUBSCRIBE_TIMEOUT, notified).await.map_err(|_elapsed| silent())?;
        match &*notified.map_err(|_ended| silent())? {
            MirroredSeats::Seats(seats) => Ok(Some(read(seats))),
            MirroredSeats::Nothing | MirroredSeats::NotYet => Ok(None),
        }
    }

    /// Stays subscribed, reconnecting as needed, for as long as there are watchers.
    async fn run_subscription(self: Arc<Self>, relay: Arc<SeatRelay>) {
        let performance = relay.performance;
        let mut delays = RETRY_BACKOFF.delays();
        loop {
            if !self.retain_if_watched(&relay) {
                return;
            }
            let group = self.context.owning_group(Partition::Venue(performance.partition()), self.here);
            let request = RpcRequest::WatchSeats { performance, after: relay.seq() };
            let deadline = Instant::now() + SUBSCRIBE_TIMEOUT;
            match self.context.home_client.send(group, &request, deadline, true).await {
                Ok(RpcResponse { reply: Reply::Seats, rest: Some(news) }) => {
                    if self.consume_updates(&relay, group, news).await {
                        delays.reset();
                    }
                }
                Ok(RpcResponse { reply: Reply::Nothing, .. }) => {
                    relay.known.send_replace(MirroredSeats::Nothing);
                    self.live.reset_watchers(performance);
                    self.relays.lock().remove(&performance);
                    return;
                }
                Ok(RpcResponse { reply, .. }) => {
                    tracing::debug!(%performance, ?reply, "unexpected reply to a seat subscription; will retry");
                }
                Err(lost) => {
                    tracing::debug!(%performance, %lost, "failed to subscribe to a leader's seat changes; will retry")
                }
            }
            tokio::time::sleep(delays.advance()).await;
        }
    }

    /// Returns whether the relay has watchers, and removes it if not.
    fn retain_if_watched(&self, relay: &SeatRelay) -> bool {
        let mut relays = self.relays.lock();
        let is_wanted = self.live.is_watched(relay.performance);
        if !is_wanted {
            relays.remove(&relay.performance);
        }
        is_wanted
    }

    /// Processes a subscription until it ends or the leader changes. Returns whether any update arrived.
    async fn consume_updates(
        &self,
        relay: &SeatRelay,
        group: GroupId,
        mut news: Box<dyn FrameReceiver>,
    ) -> bool {
        let mut hints = self.context.home_client.watch_hints();
        let mut places = self.context.views.subscribe();
        let source_leader: Option<(NodeId, u64)> = self.context.home_client.leader_of(group);
        let mut look = tokio::time::interval_at(Instant::now() + IDLE_CHECK_INTERVAL, IDLE_CHECK_INTERVAL);
        let mut has_received_update = false;
        loop {
            tokio::select! {
                biased;
                frame = news.receive() => {
                    let Ok(Some(frame)) = frame else { return has_received_update };
                    let Some(received) = rpc::decode_message::<SeatUpdate>(&frame) else { return has_received_update };
                    if !self.apply_update(relay, received) {
                        return has_received_update;
                    }
                    has_received_update = true;
                }
                changed = hints.changed() => {
                    let is_another = self.context.home_client.leader_of(group) != source_leader;
                    if changed.is_err() || (is_another && source_leader.is_some()) {
                        return has_received_update;
                    }
                }
                changed = places.changed() => {
                    let owner = Partition::Venue(relay.performance.partition());
                    if changed.is_err() || self.context.owning_group(owner, self.here) != group {
                        return has_received_update;
                    }
                }
                _tick = look.tick() => if !self.live.is_watched(relay.performance) {
                    return has_received_update;
                },
            }
        }
    }

    /// Applies an update and forwards it to the watchers. Returns `false` if it is inconsistent with the
    /// known state.
    fn apply_update(&self, relay: &SeatRelay, news: SeatUpdate) -> bool {
        let change = match news {
            SeatUpdate::All { seq, statuses, areas } => {
                let Some(statuses) = decode_statuses(&statuses) else { return false };
                relay.apply_snapshot(Availability { seq, statuses, areas })
            }
            SeatUpdate::Changed { first_seq, seq, seats, areas } => {
                let Some(seats) = decode_seats(&seats) else { return false };
                let change = SeatChange { performance: relay.performance, seq, seats, areas };
                relay.apply_change(first_seq, change)
            }
        };
        match change {
            UpdateEffect::NoNews => {}
            UpdateEffect::Changed(first_seq, change) => self.live.publish_seats(first_seq, change),
            UpdateEffect::Other => self.live.reset_watchers(relay.performance),
            UpdateEffect::Gap => return false,
        }
        true
    }
}

/// The effect of applying an update.
#[derive(Debug, PartialEq, Eq)]
enum UpdateEffect {
    /// There is nothing to forward.
    NoNews,
    /// A change to forward, with the first sequence number that it covers.
    Changed(u64, SeatChange),
    /// The snapshot is of a different seat map or is older than the known state, so watchers must be reset.
    Other,
    /// The update was not applied, because an earlier one is missing or it refers to unknown seats.
    Gap,
}

impl SeatRelay {
    fn seq(&self) -> Option<u64> {
        match &*self.known.borrow() {
            MirroredSeats::Seats(seats) => Some(seats.seq),
            MirroredSeats::NotYet | MirroredSeats::Nothing => None,
        }
    }

    /// Replaces the state with a snapshot and returns the difference.
    fn apply_snapshot(&self, now: Availability) -> UpdateEffect {
        let mut taken = UpdateEffect::NoNews;
        self.known.send_modify(|known| {
            if let MirroredSeats::Seats(before) = known {
                taken = diff_snapshots(self.performance, before, &now);
            }
            *known = MirroredSeats::Seats(now);
        });
        taken
    }

    /// Applies a change that follows the known state without a gap.
    fn apply_change(&self, first_seq: u64, change: SeatChange) -> UpdateEffect {
        let mut taken = UpdateEffect::Gap;
        self.known.send_modify(|known| {
            let MirroredSeats::Seats(seats) = known else { return };
            let fits = first_seq <= seats.seq + 1
                && change.seats.iter().all(|(seat, _)| (*seat as usize) < seats.statuses.len())
                && change.areas.iter().all(|(area, _)| usize::from(*area) < seats.areas.len());
            if !fits {
                return;
            }
            if change.seq <= seats.seq {
                taken = UpdateEffect::NoNews;
                return;
            }
            seats.seq = change.seq;
            for (seat, status) in &change.seats {
                seats.statuses[*seat as usize] = *status;
            }
            for (area, free) in &change.areas {
                seats.areas[usize::from(*area)] = *free;
            }
            taken = UpdateEffect::Changed(first_seq, change);
        });
        taken
    }
}

/// Returns the difference between two snapshots of a performance's seats.
fn diff_snapshots(performance: PerformanceId, before: &Availability, now: &Availability) -> UpdateEffect {
    let is_same_map = before.statuses.len() == now.statuses.len() && before.areas.len() == now.areas.len();
    if !is_same_map || now.seq < before.seq {
        return UpdateEffect::Other;
    }
    // The hall's size bounds both counters, so they cannot overflow.
    let seats = (0..).zip(&now.statuses).zip(&before.statuses);
    let seats = seats.filter(|((_, now), before)| now != before).map(|((seat, now), _)| (seat, *now));
    let areas = (0..).zip(&now.areas).zip(&before.areas);
    let areas = areas.filter(|((_, now), before)| now != before).map(|((area, now), _)| (area, *now));
    let change = SeatChange { performance, seq: now.seq, seats: seats.collect(), areas: areas.collect() };
    UpdateEffect::Changed(before.seq + 1, change)
}

fn decode_statuses(bytes: &Bytes) -> Option<Vec<SeatStatus>> {
    bytes.iter().map(|byte| SeatStatus::from_byte(*byte)).collect()
}

fn decode_seats(seats: &[(u32, u8)]) -> Option<Vec<(u32, SeatStatus)>> {
    seats.iter().map(|(seat, status)| Some((*seat, SeatStatus::from_byte(*status)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seats(seq: u64, statuses: &[SeatStatus], areas: &[u32]) -> Availability {
        Availability { seq, statuses: statuses.to_vec(), areas: areas.to_vec() }
    }

    fn change(seq: u64, seats: &[(u32, SeatStatus)], areas: &[(u16, u32)]) -> SeatChange {
        SeatChange { performance: PerformanceId(1), seq, seats: seats.to_vec(), areas: areas.to_vec() }
    }

    #[test]
    fn new_snapshot_is_forwarded_as_a_difference() {
        use crate::holds::mirror::SeatStatus::{Booked, Free, Held};
        let relay = SeatRelay { performance: PerformanceId(1), known: watch::Sender::default() };
        assert_eq!(relay.apply_snapshot(seats(7, &[Free, Free, Held], &[9])), UpdateEffect::NoNews);
        let changed = change(9, &[(0, Held)], &[]);
        assert_eq!(relay.apply_change(8, changed.clone()), UpdateEffect::Changed(8, changed));
        let different = change(14, &[(2, Booked)], &[(0, 8)]);
        assert_eq!(
            relay.apply_snapshot(seats(14, &[Held, Free, Booked], &[8])),
            UpdateEffect::Changed(10, different)
        );
        assert_eq!(relay.seq(), Some(14));
        assert_eq!(
            relay.apply_snapshot(seats(13, &[Free, Free, Free], &[9])),
            UpdateEffect::Other,
            "it is older"
        );
        assert_eq!(relay.apply_snapshot(seats(20, &[Free], &[9])), UpdateEffect::Other, "it is another map");
    }

    #[test]
    fn change_after_gap_or_for_unknown_seats_is_rejected() {
        use crate::holds::mirror::SeatStatus::{Free, Held};
        let relay = SeatRelay { performance: PerformanceId(1), known: watch::Sender::default() };
        assert_eq!(relay.apply_change(1, change(1, &[], &[])), UpdateEffect::Gap, "nothing is known yet");
        relay.apply_snapshot(seats(7, &[Free, Free], &[]));
        assert_eq!(relay.apply_change(9, change(9, &[(0, Held)], &[])), UpdateEffect::Gap);
        assert_eq!(relay.apply_change(8, change(8, &[(2, Held)], &[])), UpdateEffect::Gap);
        assert_eq!(relay.apply_change(8, change(8, &[], &[(0, 1)])), UpdateEffect::Gap);
        assert_eq!(relay.apply_change(5, change(6, &[(0, Held)], &[])), UpdateEffect::NoNews, "it is known");
        assert_eq!(relay.seq(), Some(7));
    }
}
