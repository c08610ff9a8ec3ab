//! Crosses each reason why a seat cannot be bought with each place that shows availability, on a node with the venue's
//! replica and on one without.
//!
//! Every row of the table is an event with one performance. It has two cheap tickets for $10, to which the row's reason
//! applies, and stalls for $90. The stalls are off sale at first, and then two of them go on sale.

mod places;
mod theater;

use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::Instant;

use self::places::Place;
use self::theater::{HOME, REMOTE, Show, Theater};
use crate::fixtures::test_cluster::TEST_TIMEOUT;

/// The state of a performance's two cheap tickets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reason {
    OnSale,
    Sold,
    Held,
    Killed,
    Unpriced,
    /// Their only ticket type is sold at tills, or with a promo code.
    HiddenType,
    Allotted,
    ReservedForRenewal,
    OfferedToParty,
    /// They are a wheelchair space and its companion seat.
    Wheelchair,
    /// One is held, and was the last at $5.
    TierSoldOut,
    StandingOnSale,
    StandingFull,
    StandingUnpriced,
}

/// The facts that a place can show about a performance.
#[derive(Debug, Clone, Copy)]
struct Expected {
    left: u32,
    from_dollars: Option<u32>,
    has_wheelchair_space: bool,
}

impl Reason {
    const ALL: [Self; 14] = [
        Self::OnSale,
        Self::Sold,
        Self::Held,
        Self::Killed,
        Self::Unpriced,
        Self::HiddenType,
        Self::Allotted,
        Self::ReservedForRenewal,
        Self::OfferedToParty,
        Self::Wheelchair,
        Self::TierSoldOut,
        Self::StandingOnSale,
        Self::StandingFull,
        Self::StandingUnpriced,
    ];

    const fn cheap_tickets_left(self) -> u32 {
        match self {
            Self::OnSale | Self::StandingOnSale => 2,
            Self::TierSoldOut => 1,
            Self::Sold
            | Self::Held
            | Self::Killed
            | Self::Unpriced
            | Self::HiddenType
            | Self::Allotted
            | Self::ReservedForRenewal
            | Self::OfferedToParty
            | Self::Wheelchair
            | Self::StandingFull
            | Self::StandingUnpriced => 0,
        }
    }

    fn expected(self, stalls_left: u32) -> Expected {
        let cheap = self.cheap_tickets_left();
        Expected {
            left: cheap + stalls_left,
            from_dollars: if cheap > 0 { Some(10) } else { (stalls_left > 0).then_some(90) },
            has_wheelchair_space: self == Self::Wheelchair,
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_place_counts_only_the_seats_that_the_public_can_buy() {
    let theater = Box::pin(Theater::open()).await;
    let mut shows = Vec::new();
    for reason in Reason::ALL {
        shows.push(Box::pin(theater.put_on_sale(reason)).await);
    }
    let rows =
        |stalls_left| shows.iter().map(|show| (show, show.reason.expected(stalls_left))).collect::<Vec<_>>();
    let show_of = |reason| shows.iter().find(|show| show.reason == reason).unwrap();
    Box::pin(check(&theater, &rows(0), &Place::SHOP)).await;

    for show in &shows {
        let seats = json!({"seats": theater.seats[..2]});
        theater.call("DELETE", &format!("performances/{}/kills", show.performance), seats).await;
    }
    Box::pin(check(&theater, &rows(2), &Place::SHOP)).await;

    // The released fields count every free seat, and the cheapest price even if it is sold out.
    let seats =
        theater.call("GET", &format!("events/{}/seats", show_of(Reason::Sold).event), Value::Null).await;
    let seats = &seats["items"][0];
    assert_eq!([&seats["free"], &seats["capacity"], &seats["from_price"]["amount"]], [6, 46, 1_000]);

    // New prices show without a sale. A package has its own.
    Box::pin(theater.set_terms(show_of(Reason::Unpriced), Reason::OnSale)).await;
    Box::pin(theater.set_terms(show_of(Reason::OnSale), Reason::Unpriced)).await;
    let repriced = [
        (show_of(Reason::Unpriced), Reason::OnSale.expected(2)),
        (show_of(Reason::OnSale), Reason::Unpriced.expected(2)),
    ];
    let without_package: Vec<Place> =
        Place::SHOP.into_iter().filter(|place| *place != Place::Package).collect();
    Box::pin(check(&theater, &repriced, &without_package)).await;

    // A room replaces the seat page, so it comes last.
    let mut queued = rows(2);
    queued.retain(|(show, _expected)| ![Reason::OnSale, Reason::Unpriced].contains(&show.reason));
    queued.extend(repriced);
    for (show, _expected) in &queued {
        theater.call("PUT", &format!("performances/{}/waiting-room", show.performance), json!({})).await;
    }
    Box::pin(check(&theater, &queued, &[Place::WaitingRoom])).await;
    Box::pin(check_room_without_tickets(&theater, show_of(Reason::Wheelchair), "room-restricted\">")).await;
    let sold_out = "data-state=\"sold_out\"";
    Box::pin(check_room_without_tickets(&theater, show_of(Reason::StandingUnpriced), sold_out)).await;
    let room =
        theater.page(REMOTE, &format!("/performances/{}/queue", show_of(Reason::Sold).performance)).await;
    assert!(room.contains("data-testid=\"room-categories\">Balcony<"), "{room}");
    theater.close().await;
}

/// Reports all wrong cells at once. A wrong cell is read again, because feeds and caches lag.
async fn check(theater: &Theater, rows: &[(&Show, Expected)], places: &[Place]) {
    for (show, _expected) in rows {
        theater.wait_for_feed(show).await;
    }
    let mut cells = Vec::new();
    for place in places {
        for node in [HOME, REMOTE] {
            cells.extend(rows.iter().map(|(show, expected)| (*place, node, *show, *expected)));
        }
    }
    let mut deadline = None;
    loop {
        let mut report = Vec::new();
        for (place, node, show, expected) in std::mem::take(&mut cells) {
            let shown = Box::pin(place.read(theater, node, show)).await;
            let wanted = place.describe(expected);
            if shown != wanted {
                report.push(format!(
                    "{:?} at {place:?} on node {node}: {shown:?}, not {wanted:?}",
                    show.reason
                ));
                cells.push((place, node, show, expected));
            }
        }
        if cells.is_empty() {
            return;
        }
        let deadline = *deadline.get_or_insert_with(|| Instant::now() + TEST_TIMEOUT);
        assert!(Instant::now() < deadline, "{}", report.join("\n"));
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
}

/// Takes the last stalls off sale, and waits until the room's page has `markup`.
async fn check_room_without_tickets(theater: &Theater, show: &Show, markup: &str) {
    theater.kill(show, &theater.seats[..2]).await;
    let path = format!("/performances/{}/queue", show.performance);
    let deadline = Instant::now() + TEST_TIMEOUT;
    loop {
        let page = theater.page(REMOTE, &path).await;
        if page.contains(markup) {
            return;
        }
        assert!(Instant::now() < deadline, "{markup} is missing: {page}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
