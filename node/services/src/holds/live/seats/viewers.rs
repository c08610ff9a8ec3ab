//! Paced delivery to *viewers*: the watchers that are clients, as opposed to other nodes.
//!
//! A viewer sleeps until the [`StreamPacer`] grants it a turn, and then gets all changes since its last turn as one
//! event. Viewers with neighboring turns are at the same sequence number, so they share that event and its
//! encoding. A viewer never misses a change, however long it waits: events that leave the channel's buffer are
//! compacted to the last change of each seat.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::change::SeatStatus;
use tokio::sync::oneshot;

use super::{ChannelState, SeatEvent, SeatStreamItem, SeatWatch};
use crate::holds::live::pacer::{StreamPacer, Turn};

/// The maximum number of merged events that a channel caches.
const MAX_MERGED_EVENTS: usize = 8;

/// The part of a channel's state that serves its viewers.
#[derive(Default)]
pub(super) struct Viewers {
    pacer: Option<Arc<StreamPacer>>,
    /// The viewers that have received every change. The next event moves them to the pacer's queue.
    up_to_date: Vec<Turn>,
    /// The sequence number of the channel's last event.
    seq: u64,
    /// The channel has seen every change after this sequence number.
    gapless_after: u64,
    /// The last evicted change of each seat, with the sequence number of its event.
    evicted_seats: BTreeMap<SeatIndex, (u64, SeatStatus)>,
    evicted_areas: BTreeMap<u16, (u64, u32)>,
    /// The sequence number of the last evicted event.
    evicted_seq: u64,
    /// Recently merged events that end at `seq`.
    merged: VecDeque<Arc<SeatEvent>>,
    is_closed: bool,
}

impl Viewers {
    pub(super) fn record_event(&mut self, event: &SeatEvent) {
        if event.first_seq > self.seq + 1 {
            self.gapless_after = event.first_seq - 1;
        }
        self.seq = event.seq;
        self.merged.clear();
        self.request_turns();
    }

    pub(super) fn record_eviction(&mut self, event: &SeatEvent) {
        self.evicted_seq = event.seq;
        self.evicted_seats.extend(event.seats.iter().map(|(seat, status)| (*seat, (event.seq, *status))));
        self.evicted_areas.extend(event.areas.iter().map(|(area, free)| (*area, (event.seq, *free))));
    }

    pub(super) fn close(&mut self) {
        self.is_closed = true;
        self.request_turns();
    }

    fn request_turns(&mut self) {
        if let Some(pacer) = &self.pacer {
            pacer.enqueue(self.up_to_date.drain(..));
        }
    }
}

impl ChannelState {
    /// Returns a receiver that completes when a viewer at `seen` may have an item and may write it.
    fn request_turn(&mut self, seen: u64, pacer: &Arc<StreamPacer>) -> oneshot::Receiver<()> {
        let (turn, granted) = oneshot::channel();
        let viewers = &mut self.viewers;
        if viewers.is_closed || viewers.seq > seen {
            pacer.enqueue([turn]);
            return granted;
        }
        viewers.pacer.get_or_insert_with(|| Arc::clone(pacer));
        // While no seat changes, nothing else removes the viewers that have disconnected.
        if viewers.up_to_date.len() > 2 * self.watches {
            viewers.up_to_date.retain(|turn| !turn.is_closed());
        }
        viewers.up_to_date.push(turn);
        granted
    }

    /// Returns all changes after `seen` as one item, or `None` if there are none.
    fn item_after(&mut self, seen: u64) -> Option<SeatStreamItem> {
        if self.viewers.is_closed || seen < self.viewers.gapless_after {
            return Some(SeatStreamItem::Reset);
        }
        (self.viewers.seq > seen).then(|| SeatStreamItem::Seats(self.merge_events_after(seen)))
    }

    fn merge_events_after(&mut self, seen: u64) -> Arc<SeatEvent> {
        let viewers = &mut self.viewers;
        let mut known = self.kept.back().into_iter().chain(&viewers.merged);
        if let Some(event) = known.find(|event| event.first_seq == seen + 1) {
            return Arc::clone(event);
        }
        let mut seats = BTreeMap::new();
        let mut areas = BTreeMap::new();
        if seen < viewers.evicted_seq {
            seats = changed_after(&viewers.evicted_seats, seen);
            areas = changed_after(&viewers.evicted_areas, seen);
        }
        for event in self.kept.iter().filter(|event| event.seq > seen) {
            seats.extend(event.seats.iter().copied());
            areas.extend(event.areas.iter().copied());
        }
        let seats = seats.into_iter().collect();
        let areas = areas.into_iter().collect();
        let event = Arc::new(SeatEvent::new(seen + 1..=viewers.seq, seats, areas));
        viewers.merged.truncate(MAX_MERGED_EVENTS - 1);
        viewers.merged.push_front(Arc::clone(&event));
        event
    }
}

fn changed_after<K: Copy + Ord, V: Copy>(changes: &BTreeMap<K, (u64, V)>, seen: u64) -> BTreeMap<K, V> {
    changes.iter().filter(|(_, (seq, _))| *seq > seen).map(|(key, (_, value))| (*key, *value)).collect()
}

impl SeatWatch {
    /// Like [`next`](Self::next), but waits for a turn from `pacer` and merges the changes made in the meantime.
    /// Use only one of the two methods on a watch. It is cancel safe.
    pub async fn next_paced(&mut self, pacer: &Arc<StreamPacer>) -> Option<SeatStreamItem> {
        while !self.is_over {
            let item = if let Some(event) = self.backlog.pop_front() {
                Some(SeatStreamItem::Seats(event))
            } else {
                let channel = &self.channel;
                let seen = self.seen;
                let turn = self.turn.get_or_insert_with(|| channel.state.lock().request_turn(seen, pacer));
                // The channel and the pacer outlive this call, so the sender is not dropped unused.
                _ = turn.await;
                self.turn = None;
                self.channel.state.lock().item_after(seen)
            };
            match item {
                None => {}
                Some(SeatStreamItem::Seats(event)) if event.first_seq <= self.seen + 1 => {
                    self.seen = event.seq;
                    return Some(SeatStreamItem::Seats(event));
                }
                Some(SeatStreamItem::Seats(_) | SeatStreamItem::Reset) => {
                    self.is_over = true;
                    return Some(SeatStreamItem::Reset);
                }
            }
        }
        None
    }
}
