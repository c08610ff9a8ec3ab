//! Tests of resuming, slow watchers and wake-ups, in virtual time.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use marquee_ledger::change::{SeatChange, SeatStatus};
use marquee_ledger::operations::migration::{MigrationPhase, MigrationState, SourceProgress};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::store::read::Availability;
use marquee_ledger::{Change, OrderId, PerformanceId};

use super::seats::{MAX_WATCHER_LAG, MIN_EVENT_INTERVAL};
use super::{LiveUpdates, SeatEvent, SeatStreamItem, SeatWatch, StreamPacer};

const PERFORMANCE: PerformanceId = PerformanceId::from_parts(1_764_000_000_000, 7, 1);
const OTHER_PERFORMANCE: PerformanceId = PerformanceId::from_parts(1_764_000_000_000, 7, 2);
const ORDER: OrderId = OrderId::from_parts(1_764_000_000_000, 7, 3);

fn seat_change(performance: PerformanceId, seq: u64, seat: u32, status: SeatStatus) -> Change {
    Change::Seats(SeatChange { performance, seq, seats: vec![(seat, status)], areas: vec![(0, seat)] })
}

fn availability(seq: u64) -> Availability {
    Availability { seq, statuses: vec![SeatStatus::Free; 10], areas: vec![5] }
}

/// Returns a watch that starts from a snapshot at sequence number `seq`.
async fn start_watch(live: &LiveUpdates, seq: u64) -> SeatWatch {
    let mut watch = live.watch_seats(PERFORMANCE, 1_000).unwrap();
    let read = async || Ok::<_, ()>(Some(availability(seq)));
    watch.initial_snapshot(read).await.unwrap().unwrap();
    watch
}

async fn next_event(watch: &mut SeatWatch) -> Arc<SeatEvent> {
    match watch.next().await {
        Some(SeatStreamItem::Seats(event)) => event,
        other => panic!("{other:?}"),
    }
}

async fn is_reset(watch: &mut SeatWatch) -> bool {
    loop {
        match watch.next().await {
            Some(SeatStreamItem::Seats(_)) => {}
            Some(SeatStreamItem::Reset) => return watch.next().await.is_none(),
            None => return false,
        }
    }
}

#[tokio::test(start_paused = true)]
async fn changes_arrive_in_order_and_bursts_are_merged() {
    let live = LiveUpdates::default();
    let mut watch = start_watch(&live, 4).await;
    live.publish(&[
        seat_change(OTHER_PERFORMANCE, 1, 1, SeatStatus::Held),
        seat_change(PERFORMANCE, 5, 1, SeatStatus::Held),
    ]);
    let first = next_event(&mut watch).await;
    assert_eq!((first.first_seq, first.seq, &first.seats[..]), (5, 5, &[(1, SeatStatus::Held)][..]));
    live.publish(&[seat_change(PERFORMANCE, 6, 2, SeatStatus::Held)]);
    live.publish(&[seat_change(PERFORMANCE, 7, 1, SeatStatus::Booked)]);
    live.publish(&[seat_change(PERFORMANCE, 8, 2, SeatStatus::Free)]);
    let rush = next_event(&mut watch).await;
    assert_eq!((rush.first_seq, rush.seq), (6, 8));
    assert_eq!(rush.seats, [(1, SeatStatus::Booked), (2, SeatStatus::Free)]);
    assert_eq!((&rush.areas[..], watch.last_seq()), (&[(0, 2)][..], 8));
}

#[tokio::test(start_paused = true)]
async fn event_older_than_snapshot_is_skipped() {
    let live = LiveUpdates::default();
    let mut watch = live.watch_seats(PERFORMANCE, 10).unwrap();
    live.publish(&[seat_change(PERFORMANCE, 5, 1, SeatStatus::Held)]);
    let read = async || Ok::<_, ()>(Some(availability(5)));
    watch.initial_snapshot(read).await.unwrap().unwrap();
    live.publish(&[seat_change(PERFORMANCE, 6, 2, SeatStatus::Held)]);
    assert_eq!(next_event(&mut watch).await.seq, 6);
}

#[tokio::test(start_paused = true)]
async fn reconnecting_watcher_resumes() {
    let live = LiveUpdates::default();
    let mut watch = start_watch(&live, 4).await;
    for seq in 5..=7 {
        live.publish(&[seat_change(PERFORMANCE, seq, seq as u32, SeatStatus::Held)]);
        assert_eq!(next_event(&mut watch).await.seq, seq);
    }
    drop(watch);
    // The channel keeps buffering for a while without watchers.
    live.publish(&[seat_change(PERFORMANCE, 8, 8, SeatStatus::Held)]);
    tokio::time::sleep(MIN_EVENT_INTERVAL * 2).await;
    let mut back = live.watch_seats(PERFORMANCE, 10).unwrap();
    assert!(back.resume(6, 8));
    assert_eq!((next_event(&mut back).await.seq, next_event(&mut back).await.seq), (7, 8));
    // A watcher cannot resume from before the channel began, or from the future.
    assert!(!back.resume(3, 8) && !back.resume(9, 8) && back.resume(4, 8) && back.resume(8, 8));
    // A new watcher gets the existing snapshot and the changes since.
    let mut fresh = live.watch_seats(PERFORMANCE, 10).unwrap();
    let read = async || panic!("the snapshot should be reused");
    let base = fresh.initial_snapshot::<()>(read).await.unwrap().unwrap();
    assert_eq!((base.availability.seq, next_event(&mut fresh).await.seq), (4, 5));
}

#[tokio::test(start_paused = true)]
async fn cannot_resume_from_evicted_events() {
    let live = LiveUpdates::default();
    let mut watch = start_watch(&live, 0).await;
    for seq in 1..=300 {
        live.publish(&[seat_change(PERFORMANCE, seq, 1, SeatStatus::Held)]);
        assert_eq!(next_event(&mut watch).await.seq, seq);
    }
    let mut back = live.watch_seats(PERFORMANCE, 10).unwrap();
    assert!(!back.resume(43, 300) && back.resume(44, 300));
    assert_eq!(next_event(&mut back).await.seq, 45);
    let read = async || Ok::<_, ()>(Some(availability(300)));
    let base = back.initial_snapshot(read).await.unwrap().unwrap();
    assert_eq!(base.availability.seq, 300, "the snapshot at 0 is too old to reuse");
}

#[tokio::test(start_paused = true)]
async fn only_the_slow_watcher_is_reset() {
    let live = LiveUpdates::default();
    let mut slow = start_watch(&live, 0).await;
    let mut quick = start_watch(&live, 0).await;
    for seq in 1..=MAX_WATCHER_LAG as u64 + 1 {
        live.publish(&[seat_change(PERFORMANCE, seq, 1, SeatStatus::Held)]);
        assert_eq!(next_event(&mut quick).await.seq, seq);
    }
    assert!(is_reset(&mut slow).await);
}

#[tokio::test(start_paused = true)]
async fn changed_terms_or_overflow_reset_all_watchers() {
    let live = LiveUpdates::default();
    let mut watch = start_watch(&live, 4).await;
    live.publish(&[seat_change(PERFORMANCE, 5, 1, SeatStatus::Held), Change::Performance(PERFORMANCE)]);
    assert!(is_reset(&mut watch).await);
    let mut back = live.watch_seats(PERFORMANCE, 10).unwrap();
    assert!(!back.resume(5, 5), "a reset discards the buffered events");
    drop(back);

    let mut watch = start_watch(&live, 5).await;
    let all: Vec<_> = (0..100_000).map(|index| (index, SeatStatus::Held)).collect();
    let changes: Vec<_> = (6..=16)
        .map(|seq| {
            Change::Seats(SeatChange { performance: PERFORMANCE, seq, seats: all.clone(), areas: Vec::new() })
        })
        .collect();
    live.publish(&changes);
    assert!(is_reset(&mut watch).await);
}

#[tokio::test(start_paused = true)]
async fn watchers_are_limited_and_idle_channels_removed() {
    let live = LiveUpdates::default();
    let watches: Vec<_> = (0..3).map(|_watch| live.watch_seats(PERFORMANCE, 3).unwrap()).collect();
    assert!(live.watch_seats(OTHER_PERFORMANCE, 3).is_none());
    assert_eq!(live.seats.debug_counts(), (3, 1, 1));
    drop(watches);
    assert_eq!(live.seats.debug_counts(), (0, 1, 1));
    tokio::time::sleep(Duration::from_secs(90)).await;
    assert_eq!(live.seats.debug_counts(), (0, 0, 0));
}

#[tokio::test(start_paused = true)]
async fn an_event_is_encoded_once() {
    let live = LiveUpdates::default();
    let mut one = start_watch(&live, 0).await;
    let mut two = start_watch(&live, 0).await;
    live.publish(&[seat_change(PERFORMANCE, 1, 1, SeatStatus::Held)]);
    let bytes = next_event(&mut one).await.encoded(|event| event.seq.to_string().into());
    let same = next_event(&mut two).await.encoded(|_event| panic!("the event should already be encoded"));
    assert_eq!((&bytes[..], bytes.as_ptr()), (&b"1"[..], same.as_ptr()));
}

async fn next_paced_event(watch: &mut SeatWatch, pacer: &Arc<StreamPacer>) -> Arc<SeatEvent> {
    match watch.next_paced(pacer).await {
        Some(SeatStreamItem::Seats(event)) => event,
        other => panic!("{other:?}"),
    }
}

/// Changes seats 1 to 25, one every 40 ms, while 800 viewers watch. Returns the virtual time in milliseconds and
/// the event of every write.
async fn paced_writes(is_shedding: bool) -> Vec<(u128, Arc<SeatEvent>)> {
    let live = LiveUpdates::default();
    let pacer = StreamPacer::new(move || is_shedding);
    let start = tokio::time::Instant::now();
    let mut viewers = Vec::new();
    for _viewer in 0..800 {
        let mut watch = start_watch(&live, 0).await;
        let pacer = Arc::clone(&pacer);
        viewers.push(tokio::spawn(async move {
            let mut writes = Vec::new();
            while watch.last_seq() < 25 {
                let event = next_paced_event(&mut watch, &pacer).await;
                writes.push((start.elapsed().as_millis(), event));
            }
            writes
        }));
    }
    for seat in 1..=25 {
        live.publish(&[seat_change(PERFORMANCE, u64::from(seat), seat, SeatStatus::Held)]);
        tokio::time::sleep(Duration::from_millis(40)).await;
    }
    let mut all = Vec::new();
    for viewer in viewers {
        let writes = viewer.await.unwrap();
        let seats = writes.iter().flat_map(|(_, event)| &event.seats).map(|(seat, _)| *seat);
        assert!(seats.eq(1..=25), "a viewer missed a change");
        all.extend(writes);
    }
    all.sort_by_key(|(at_ms, _)| *at_ms);
    all
}

#[tokio::test(start_paused = true)]
async fn viewers_get_every_change_in_slices_within_the_budget() {
    for (is_shedding, slice) in [(false, 20), (true, 8)] {
        let writes = paced_writes(is_shedding).await;
        assert!(writes.windows(slice + 1).all(|writes| writes[slice].0 - writes[0].0 >= 8));
        assert!(writes.windows(slice).any(|writes| writes[slice - 1].0 == writes[0].0));
        let events: BTreeSet<_> = writes.iter().map(|(_, event)| Arc::as_ptr(event)).collect();
        assert!(events.len() * 10 < writes.len(), "{} events for {} writes", events.len(), writes.len());
    }
}

#[tokio::test(start_paused = true)]
async fn viewer_behind_the_buffer_misses_nothing() {
    let live = LiveUpdates::default();
    let pacer = StreamPacer::new(|| false);
    let mut slow = start_watch(&live, 0).await;
    let mut quick = start_watch(&live, 0).await;
    for seat in 1..=300 {
        live.publish(&[seat_change(PERFORMANCE, u64::from(seat), seat, SeatStatus::Held)]);
        next_event(&mut quick).await;
        if seat == 10 {
            assert_eq!(next_paced_event(&mut slow, &pacer).await.seq, 10);
        }
    }
    live.publish(&[seat_change(PERFORMANCE, 301, 11, SeatStatus::Free)]);
    next_event(&mut quick).await;
    let event = next_paced_event(&mut slow, &pacer).await;
    assert_eq!((event.first_seq, event.seq, event.seats.len()), (11, 301, 290));
    assert_eq!((event.seats[0], &event.areas[..]), ((11, SeatStatus::Free), &[(0, 11)][..]));
}

#[tokio::test(start_paused = true)]
async fn waiting_viewer_is_reset_after_a_gap_or_changed_terms() {
    for change in [seat_change(PERFORMANCE, 6, 1, SeatStatus::Held), Change::Performance(PERFORMANCE)] {
        let live = LiveUpdates::default();
        let pacer = StreamPacer::new(|| false);
        let mut watch = start_watch(&live, 4).await;
        assert!(tokio::time::timeout(Duration::from_secs(1), watch.next_paced(&pacer)).await.is_err());
        live.publish(&[change]);
        assert!(matches!(watch.next_paced(&pacer).await, Some(SeatStreamItem::Reset)));
        assert!(watch.next_paced(&pacer).await.is_none());
    }
}

fn order_change(order: OrderId) -> Change {
    Change::Order { order, status: OrderStatus::Booked }
}

#[tokio::test]
async fn every_order_watcher_is_woken_once() {
    let live = LiveUpdates::default();
    let one = live.watch_order(ORDER);
    let two = live.watch_order(ORDER);
    let other = live.watch_order(OrderId(1));
    live.publish(&[order_change(ORDER)]);
    one.changed().await;
    two.changed().await;
    assert_eq!(live.orders.watcher_count(), 1);
    drop(other);
    assert_eq!(live.orders.watcher_count(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_change_between_watching_and_waiting_is_lost() {
    let live = Arc::new(LiveUpdates::default());
    for number in 1..=2_000u128 {
        let id = OrderId(number << 8);
        let watch = live.watch_order(id);
        let publisher = {
            let live = Arc::clone(&live);
            tokio::task::spawn_blocking(move || live.publish(&[order_change(id)]))
        };
        watch.changed().await;
        publisher.await.unwrap();
    }
    assert_eq!(live.orders.watcher_count(), 0);
}

#[tokio::test]
async fn overflow_wakes_all_order_watchers() {
    let live = LiveUpdates::default();
    let watch = live.watch_order(ORDER);
    let changes: Vec<_> = (0..70_000).map(|number| order_change(OrderId(number << 8))).collect();
    live.publish(&changes);
    watch.changed().await;
    assert_eq!(live.orders.watcher_count(), 0);
}

fn venue_change(number: u32, stage: MigrationPhase) -> Change {
    Change::Venue { venue: number, standing: MigrationState { epoch: 1, stage } }
}

#[tokio::test(start_paused = true)]
async fn watchers_are_reset_when_venue_moves() {
    let live = LiveUpdates::default();
    let mut watch = start_watch(&live, 4).await;
    let order = live.watch_order(ORDER);
    let copying = SourceProgress { from: 0, attempt: 1, since: 9 };
    live.publish(&[
        venue_change(7, MigrationPhase::Copied(copying)),
        venue_change(8, MigrationPhase::Departed(copying)),
    ]);
    live.publish(&[seat_change(PERFORMANCE, 5, 1, SeatStatus::Held)]);
    assert_eq!(next_event(&mut watch).await.seq, 5, "the venue is still sold here");
    live.publish(&[venue_change(7, MigrationPhase::Departed(copying))]);
    assert!(is_reset(&mut watch).await);
    order.changed().await;
    let (watched, channels, counted) = live.seats.debug_counts();
    assert_eq!((watched, channels, counted), (1, 0, 0), "the watch is reset but not yet dropped");
    drop(watch);
    assert_eq!(live.orders.watcher_count(), 0);
}
