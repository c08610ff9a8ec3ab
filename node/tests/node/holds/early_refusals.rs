//! Holds that the leader rejects without a log entry.

use std::sync::atomic::Ordering;

use futures_util::FutureExt as _;
use marquee_ledger::command::{HoldRequest, Holder, PlacedHold, Secret, Selection};
use marquee_ledger::{Command, Refusal, Request, RequestKey};
use marquee_services::sales::SalesError;

use crate::holds::unpaid_seat_limits::SellingFixture;

/// Returns a fixture in which only seat 0 is for sale.
async fn last_seat_on_sale() -> SellingFixture {
    let home = SellingFixture::open().await;
    let command = Command::Kill {
        performance: home.performance,
        seats: (1..600).collect(),
        reason: "stage".to_owned(),
    };
    home.replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap();
    home
}

fn last_seat_request(home: &SellingFixture, buyer: u128) -> (Option<RequestKey>, HoldRequest) {
    let holder = Holder::Guest(buyer);
    let selection = Selection::Seats(vec![(0, 0)]);
    let request = HoldRequest {
        performance: home.performance,
        holder,
        selection,
        secret: Secret(buyer),
        options: None,
    };
    (Some(RequestKey { id: buyer, body: 0 }), request)
}

async fn hold_last_seat(home: &SellingFixture, buyer: u128) -> Result<PlacedHold, SalesError> {
    let (key, request) = last_seat_request(home, buyer);
    home.selling.place_hold(None, key, request).await
}

#[tokio::test]
async fn sold_out_is_not_logged_and_expired_holds_do_not_count() {
    let home = last_seat_on_sale().await;
    let won = hold_last_seat(&home, 1).await.unwrap();
    let commands = home.replica.status().commands;
    let lost = hold_last_seat(&home, 2).await;
    assert!(matches!(lost, Err(SalesError::Refused(Refusal::SeatsTaken { .. }))), "{lost:?}");
    assert_eq!(home.replica.status().commands, commands);
    assert_eq!(hold_last_seat(&home, 1).await.unwrap().hold, won.hold);

    home.clock.store(won.expires_at_ms, Ordering::Relaxed);
    assert_ne!(hold_last_seat(&home, 2).await.unwrap().hold, won.hold);
}

#[tokio::test]
async fn retry_gets_the_answer_of_an_abandoned_attempt_that_is_still_queued() {
    let home = last_seat_on_sale().await;
    let first = hold_last_seat(&home, 1).await.unwrap();
    // This runtime has one thread, so the proposer cannot run before the retry sees the seat as taken.
    let (key, request) = last_seat_request(&home, 2);
    for (key, command) in
        [(None, Command::ReleaseHold { hold: first.hold, secret: Secret(1) }), (key, Command::Hold(request))]
    {
        assert!(home.replica.submit_ledger(Request { key, command }).now_or_never().is_none());
    }
    assert_ne!(hold_last_seat(&home, 2).await.unwrap().hold, first.hold);
}
