//! Streams seat changes to open seat maps.
//!
//! A performance has a *channel* while it is watched and for a minute afterwards. The channel buffers recent
//! events, so a briefly disconnected browser can resume. All watchers share each event, which is encoded
//! once. An isolated change is sent immediately. Under load, the changes within [`MIN_EVENT_INTERVAL`] are merged into one
//! event, because only a seat's latest status matters.
//!
//! A watcher that would miss a change gets [`SeatStreamItem::Reset`], and its stream ends. This happens to a watcher
//! that is too slow, and to all watchers when the change queue overflows, a performance's terms change or its
//! venue moves to another group. Clients' streams are paced and merged further ([`viewers`]), so they are never too slow.

mod viewers;

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::change::{SeatChange, SeatStatus};
use marquee_ledger::store::read::Availability;
use marquee_ledger::{Change, PerformanceId};
use parking_lot::Mutex;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, oneshot};
use tokio::time::Instant;
use viewers::Viewers;

use super::change_queue::ChangeQueue;

/// The minimum interval between two events of a performance.
pub(super) const MIN_EVENT_INTERVAL: Duration = Duration::from_millis(50);
/// How long a channel is kept without watchers.
const IDLE_CHANNEL_TTL: Duration = Duration::from_secs(60);
/// The maximum number of seat changes queued for the dispatcher. On overflow, all watchers are reset.
const MAX_QUEUED_CHANGES: usize = 1_000_000;
/// The maximum number of events that a channel buffers for reconnecting watchers.
const MAX_BUFFERED_EVENTS: usize = 256;
const MAX_BUFFERED_SEATS: usize = 100_000;
/// The maximum number of events that a watcher may lag behind.
pub(super) const MAX_WATCHER_LAG: usize = 64;
/// The number of channel counters, shared among performances by hash. A collision only costs an unneeded copy
/// of a change.
const CHANNEL_COUNTER_BUCKETS: usize = 1_024;

/// The registry of seat channels.
pub(super) struct SeatWatchRegistry {
    door: ChangeQueue<QueuedSeatChange>,
    // The number of channels per performance hash. This is all that the commit thread reads.
    channels_by_hash: Box<[AtomicU32]>,
    channels: Mutex<HashMap<PerformanceId, Arc<SeatChannel>>>,
    watches: AtomicUsize,
}

enum QueuedSeatChange {
    /// A seat change, with the first sequence number that it covers.
    Changed(u64, SeatChange),
    OtherTerms(PerformanceId),
    /// The venue is no longer sold by this group.
    Departed(u32),
}

struct SeatChannel {
    performance: PerformanceId,
    state: Mutex<ChannelState>,
    sender: broadcast::Sender<Arc<SeatEvent>>,
    /// Ensures that only one snapshot is built at a time.
    building: tokio::sync::Mutex<()>,
}

struct ChannelState {
    /// Every change after this sequence number is buffered or still to come. `None` until the first snapshot
    /// establishes where the channel began.
    complete_after: Option<u64>,
    kept: VecDeque<Arc<SeatEvent>>,
    reserved_seats: usize,
    base: Option<Arc<SeatSnapshot>>,
    watches: usize,
    unwatched_since: Instant,
    /// The time of the last event, for rate limiting.
    sent_at: Option<Instant>,
    viewers: Viewers,
}

/// A snapshot of all seats, from which new watchers start.
pub struct SeatSnapshot {
    /// The status of every seat and area.
    pub availability: Availability,
    encoded: OnceLock<Bytes>,
    packed: OnceLock<Bytes>,
}

/// A batch of seat and area changes.
#[derive(Debug, Default)]
pub struct SeatEvent {
    /// The sequence number of the first change in the batch.
    pub first_seq: u64,
    /// The sequence number of the last change in the batch.
    pub seq: u64,
    /// The new status of each changed seat.
    pub seats: Vec<(SeatIndex, SeatStatus)>,
    /// The new available count of each changed area.
    pub areas: Vec<(u16, u32)>,
    is_reset: bool,
    encoded: OnceLock<Bytes>,
}

/// An item in a seat watcher's stream.
#[derive(Debug, Clone)]
pub enum SeatStreamItem {
    /// Seats changed.
    Seats(Arc<SeatEvent>),
    /// Changes were missed, so the watcher must restart from a snapshot. This ends the stream.
    Reset,
}

/// Watches the seats of a performance.
pub struct SeatWatch {
    seats: Arc<SeatWatchRegistry>,
    channel: Arc<SeatChannel>,
    receiver: broadcast::Receiver<Arc<SeatEvent>>,
    backlog: VecDeque<Arc<SeatEvent>>,
    /// The turn that [`next_paced`](Self::next_paced) is waiting for.
    turn: Option<oneshot::Receiver<()>>,
    seen: u64,
    is_over: bool,
}

impl SeatSnapshot {
    /// Wraps a snapshot of a performance's seats.
    #[must_use]
    pub const fn new(availability: Availability) -> Self {
        Self { availability, encoded: OnceLock::new(), packed: OnceLock::new() }
    }

    /// Returns the encoded snapshot. Only the first caller runs `encode`.
    pub fn encoded(&self, encode: impl FnOnce(&Availability) -> Bytes) -> Bytes {
        self.encoded.get_or_init(|| encode(&self.availability)).clone()
    }

    /// Like [`encoded`](Self::encoded), for the encoding with two bits per seat.
    pub fn packed(&self, encode: impl FnOnce(&Availability) -> Bytes) -> Bytes {
        self.packed.get_or_init(|| encode(&self.availability)).clone()
    }
}

impl SeatEvent {
    /// Creates an event for the changes in the sequence number range `seqs`.
    #[must_use]
    pub fn new(
        seqs: std::ops::RangeInclusive<u64>,
        seats: Vec<(SeatIndex, SeatStatus)>,
        areas: Vec<(u16, u32)>,
    ) -> Self {
        let (first_seq, seq) = seqs.into_inner();
        Self { first_seq, seq, seats, areas, is_reset: false, encoded: OnceLock::new() }
    }

    /// Returns the encoded event. Only the first caller runs `encode`.
    pub fn encoded(&self, encode: impl FnOnce(&Self) -> Bytes) -> Bytes {
        self.encoded.get_or_init(|| encode(self)).clone()
    }

    fn weight(&self) -> usize {
        self.seats.len() + self.areas.len() + 1
    }
}

impl SeatWatchRegistry {
    pub(super) fn new() -> Self {
        Self {
            door: ChangeQueue::new(MAX_QUEUED_CHANGES),
            channels_by_hash: (0..CHANNEL_COUNTER_BUCKETS).map(|_counter| AtomicU32::new(0)).collect(),
            channels: Mutex::default(),
            watches: AtomicUsize::new(0),
        }
    }

    pub(super) fn publish(&self, changes: &[Change]) {
        self.door.push_all(changes.iter().filter_map(|change| match change {
            // A channel's counter is incremented before its snapshot is read. So either `is_watched` sees the
            // channel, or the snapshot includes the commit being published.
            Change::Seats(change) if self.is_watched(change.performance) => {
                Some((QueuedSeatChange::Changed(change.seq, change.clone()), change_weight(change)))
            }
            Change::Performance(performance) if self.is_watched(*performance) => {
                Some((QueuedSeatChange::OtherTerms(*performance), 1))
            }
            Change::Venue { venue, standing } if !standing.is_selling() && self.is_anything_watched() => {
                Some((QueuedSeatChange::Departed(*venue), 1))
            }
            Change::Seats(_)
            | Change::Performance(_)
            | Change::Venue { .. }
            | Change::Order { .. }
            | Change::Task { .. }
            | Change::NextExpiry(_) => None,
        }));
    }

    fn is_anything_watched(&self) -> bool {
        self.watches.load(Ordering::SeqCst) > 0
    }

    pub(super) fn publish_range(&self, first_seq: u64, change: SeatChange) {
        if self.is_watched(change.performance) {
            let weight = change_weight(&change);
            self.door.push_all(std::iter::once((QueuedSeatChange::Changed(first_seq, change), weight)));
        }
    }

    pub(super) fn reset_watchers(&self, performance: PerformanceId) {
        self.door.push_all(std::iter::once((QueuedSeatChange::OtherTerms(performance), 1)));
    }

    pub(super) fn has_channel(&self, performance: PerformanceId) -> bool {
        self.channels.lock().contains_key(&performance)
    }

    fn is_watched(&self, performance: PerformanceId) -> bool {
        self.channel_counter(performance).load(Ordering::SeqCst) > 0
    }

    fn channel_counter(&self, performance: PerformanceId) -> &AtomicU32 {
        // Hash the bits that differ between performances: the timestamp and the counter.
        let mixed = (performance.0 >> 8) as u64 ^ (performance.0 >> 80) as u64;
        &self.channels_by_hash[(mixed.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 54) as usize]
    }

    pub(super) fn watch(self: &Arc<Self>, performance: PerformanceId, max: usize) -> Option<SeatWatch> {
        if self.watches.fetch_add(1, Ordering::Relaxed) >= max {
            self.watches.fetch_sub(1, Ordering::Relaxed);
            return None;
        }
        let mut channels = self.channels.lock();
        let channel = channels.entry(performance).or_insert_with(|| {
            self.channel_counter(performance).fetch_add(1, Ordering::SeqCst);
            Arc::new(SeatChannel::new(performance))
        });
        channel.state.lock().watches += 1;
        Some(SeatWatch {
            receiver: channel.sender.subscribe(),
            channel: Arc::clone(channel),
            seats: Arc::clone(self),
            backlog: VecDeque::new(),
            turn: None,
            seen: 0,
            is_over: false,
        })
    }

    /// Sends changes to the watchers. Never returns.
    pub(super) async fn dispatch(&self, is_restart: bool) {
        if is_restart {
            // The crashed dispatcher may have dropped changes.
            self.door.mark_lost();
        }
        let mut pending: BTreeMap<PerformanceId, PendingEvent> = BTreeMap::new();
        let mut sweep = tokio::time::interval(IDLE_CHANNEL_TTL / 4);
        sweep.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            let due = pending.values().map(|pending| pending.due).min();
            let pause = async {
                match due {
                    Some(due) => tokio::time::sleep_until(due).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                taken = self.door.take() => {
                    if taken.lost {
                        pending.clear();
                        self.reset_all();
                    } else {
                        taken.news.into_iter().for_each(|left| self.merge_change(&mut pending, left));
                    }
                }
                () = pause => {}
                _tick = sweep.tick() => self.remove_idle_channels(&pending),
            }
            let now = Instant::now();
            pending.retain(|_performance, pending| {
                let is_due = pending.due <= now;
                if is_due {
                    pending.send(now);
                }
                !is_due
            });
        }
    }

    fn merge_change(&self, pending: &mut BTreeMap<PerformanceId, PendingEvent>, left: QueuedSeatChange) {
        match left {
            QueuedSeatChange::Changed(first_seq, change) => {
                if let Some(pending) = pending.get_mut(&change.performance) {
                    pending.merge(&change);
                    return;
                }
                let channel = self.channels.lock().get(&change.performance).cloned();
                if let Some(channel) = channel {
                    pending.insert(change.performance, PendingEvent::new(channel, first_seq, &change));
                }
            }
            QueuedSeatChange::OtherTerms(performance) => {
                pending.remove(&performance);
                let channel = self.channels.lock().remove(&performance);
                channel.into_iter().for_each(|channel| self.close_channel(&channel));
            }
            QueuedSeatChange::Departed(venue) => {
                pending.retain(|performance, _changes| performance.partition() != venue);
                let mut channels = self.channels.lock();
                let departed: Vec<_> =
                    channels.extract_if(|performance, _channel| performance.partition() == venue).collect();
                drop(channels);
                departed.iter().for_each(|(_performance, channel)| self.close_channel(channel));
            }
        }
    }

    fn reset_all(&self) {
        let channels = std::mem::take(&mut *self.channels.lock());
        channels.into_values().for_each(|channel| self.close_channel(&channel));
    }

    /// Ends a channel that was removed from the registry. The next watcher creates a new one.
    fn close_channel(&self, channel: &SeatChannel) {
        self.channel_counter(channel.performance).fetch_sub(1, Ordering::SeqCst);
        channel.state.lock().viewers.close();
        // Sending fails if there are no watchers, which is fine.
        _ = channel.sender.send(Arc::new(SeatEvent { is_reset: true, ..SeatEvent::default() }));
    }

    /// Removes idle channels. A channel with pending changes is kept, because later changes are merged into
    /// them.
    fn remove_idle_channels(&self, pending: &BTreeMap<PerformanceId, PendingEvent>) {
        let now = Instant::now();
        self.channels.lock().retain(|performance, channel| {
            let state = channel.state.lock();
            let stays = state.watches > 0
                || now.duration_since(state.unwatched_since) < IDLE_CHANNEL_TTL
                || pending.contains_key(performance);
            if !stays {
                self.channel_counter(*performance).fetch_sub(1, Ordering::SeqCst);
            }
            stays
        });
    }

    #[cfg(test)]
    pub(super) fn debug_counts(&self) -> (usize, usize, u32) {
        let counters = self.channels_by_hash.iter().map(|counter| counter.load(Ordering::SeqCst)).sum();
        (self.watches.load(Ordering::SeqCst), self.channels.lock().len(), counters)
    }
}

fn change_weight(change: &SeatChange) -> usize {
    change.seats.len() + change.areas.len() + 1
}

/// A performance's merged changes that have not been sent yet.
struct PendingEvent {
    channel: Arc<SeatChannel>,
    due: Instant,
    first_seq: u64,
    seq: u64,
    seats: BTreeMap<SeatIndex, SeatStatus>,
    areas: BTreeMap<u16, u32>,
}

impl PendingEvent {
    fn new(channel: Arc<SeatChannel>, first_seq: u64, change: &SeatChange) -> Self {
        let due =
            channel.state.lock().sent_at.map_or_else(Instant::now, |sent_at| sent_at + MIN_EVENT_INTERVAL);
        Self {
            channel,
            due,
            first_seq,
            seq: change.seq,
            seats: change.seats.iter().copied().collect(),
            areas: change.areas.iter().copied().collect(),
        }
    }

    fn merge(&mut self, change: &SeatChange) {
        self.seq = change.seq;
        self.seats.extend(change.seats.iter().copied());
        self.areas.extend(change.areas.iter().copied());
    }

    fn send(&mut self, now: Instant) {
        let seats = std::mem::take(&mut self.seats).into_iter().collect();
        let areas = std::mem::take(&mut self.areas).into_iter().collect();
        let event = Arc::new(SeatEvent::new(self.first_seq..=self.seq, seats, areas));
        let mut state = self.channel.state.lock();
        state.sent_at = Some(now);
        state.buffer_event(Arc::clone(&event));
        // Send under the lock, so that a new watcher finds every event either in the buffer or in its
        // receiver. Sending fails if there are no watchers, which is fine.
        _ = self.channel.sender.send(event);
    }
}

impl SeatChannel {
    fn new(performance: PerformanceId) -> Self {
        Self {
            performance,
            state: Mutex::new(ChannelState {
                complete_after: None,
                kept: VecDeque::new(),
                reserved_seats: 0,
                base: None,
                watches: 0,
                unwatched_since: Instant::now(),
                sent_at: None,
                viewers: Viewers::default(),
            }),
            sender: broadcast::Sender::new(MAX_WATCHER_LAG),
            building: tokio::sync::Mutex::new(()),
        }
    }
}

impl ChannelState {
    fn buffer_event(&mut self, event: Arc<SeatEvent>) {
        self.viewers.record_event(&event);
        self.reserved_seats += event.weight();
        self.kept.push_back(event);
        while self.kept.len() > MAX_BUFFERED_EVENTS || self.reserved_seats > MAX_BUFFERED_SEATS {
            let Some(oldest) = self.kept.pop_front() else { break };
            self.reserved_seats -= oldest.weight();
            self.viewers.record_eviction(&oldest);
            self.complete_after = self.complete_after.map(|after| after.max(oldest.seq));
        }
    }

    fn has_all_events_after(&self, seq: u64) -> bool {
        self.complete_after.is_some_and(|after| after <= seq)
    }

    fn events_after(&self, seq: u64) -> VecDeque<Arc<SeatEvent>> {
        self.kept.iter().filter(|event| event.seq > seq).cloned().collect()
    }
}

impl SeatWatch {
    /// Resumes after the sequence number `after`. Returns `false` unless all later changes are available.
    /// `current` is the performance's sequence number, read after the watch began.
    pub fn resume(&mut self, after: u64, current: u64) -> bool {
        let state = self.channel.state.lock();
        if after > current || !state.has_all_events_after(after) {
            return false;
        }
        self.backlog = state.events_after(after);
        self.seen = after;
        true
    }

    /// Returns the snapshot to start from, after which the watch streams the changes. Reuses another
    /// watcher's snapshot if all later changes are buffered, and otherwise calls `build`.
    ///
    /// # Errors
    /// If `build` fails.
    pub(crate) async fn initial_snapshot<E>(
        &mut self,
        build: impl AsyncFnOnce() -> Result<Option<Availability>, E>,
    ) -> Result<Option<Arc<SeatSnapshot>>, E> {
        let channel = Arc::clone(&self.channel);
        let _building = channel.building.lock().await;
        let known = channel.state.lock().base.clone();
        if let Some(base) = known
            && self.resume(base.availability.seq, u64::MAX)
        {
            return Ok(Some(base));
        }
        let Some(availability) = build().await? else { return Ok(None) };
        let base = Arc::new(SeatSnapshot::new(availability));
        let mut state = channel.state.lock();
        // The channel existed before the snapshot was read, so it receives all later changes.
        state.complete_after.get_or_insert(base.availability.seq);
        state.base = Some(Arc::clone(&base));
        self.seen = base.availability.seq;
        self.backlog = state.events_after(self.seen);
        Ok(Some(base))
    }

    /// Returns the sequence number up to which all changes have been delivered.
    #[must_use]
    pub const fn last_seq(&self) -> u64 {
        self.seen
    }

    /// Returns the next item, or `None` after a [`SeatStreamItem::Reset`].
    #[compile_once]
    pub async fn next(&mut self) -> Option<SeatStreamItem> {
        if self.is_over {
            return None;
        }
        loop {
            let event = match self.backlog.pop_front() {
                Some(event) => Ok(event),
                None => self.receiver.recv().await,
            };
            match event {
                Ok(event) if !event.is_reset && event.seq <= self.seen => {}
                Ok(event) if !event.is_reset && event.first_seq <= self.seen + 1 => {
                    self.seen = event.seq;
                    return Some(SeatStreamItem::Seats(event));
                }
                // There is a gap, the watcher lagged, or the channel ended.
                Ok(_) | Err(RecvError::Lagged(_) | RecvError::Closed) => {
                    self.is_over = true;
                    return Some(SeatStreamItem::Reset);
                }
            }
        }
    }
}

impl Drop for SeatWatch {
    fn drop(&mut self) {
        self.seats.watches.fetch_sub(1, Ordering::Relaxed);
        let mut state = self.channel.state.lock();
        state.watches -= 1;
        state.unwatched_since = Instant::now();
    }
}
