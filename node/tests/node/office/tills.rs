//! A till session from opening to export, and till permissions.

use marquee_config::Settings;
use marquee_ledger::{OfficeId, VenueId};
use marquee_node::accounts::Role;
use marquee_node::directory::{Command, DIRECTORY};
use serde_json::{Value, json};

use super::{Person, best, counter, text, till};
use crate::show::STRANGER;

#[tokio::test]
async fn till_session_sells_closes_and_exports() {
    let (show, office, organizer, clerk) = counter(Settings::default()).await;
    let (performance, trades) = (show.performance, till(office, "/trades"));
    let dates = clerk.reads(&format!("offices/{office}/performances?limit=1")).await;
    assert_eq!(dates["items"][0]["prices"][0]["amount"], 4_500);
    let sale = json!({"sale": best(performance, 2), "tender": "cash", "given": 10_000, "expected": 9_000});
    let first = clerk.keyed(Some("a"), "POST", &trades, sale.clone()).await.json();
    assert_eq!(
        (&first["number"], &first["change"], &first["clerk"]),
        (&json!(2), &json!(1_000), &json!("Kim"))
    );
    assert_eq!(
        clerk.keyed(Some("a"), "POST", &trades, sale).await.json(),
        first,
        "a retry does not sell twice"
    );
    let booking = &first["booking"];
    assert_eq!(organizer.reads(&format!("bookings/{}", text(&booking["id"]))).await["status"], "booked");
    clerk
        .tries("POST", &trades, json!({"sale": best(performance, 1), "tender": "free"}))
        .await
        .problem(422, "invalid");

    let wish = json!({"selection": {"best_available": {"quantity": 1}}, "name": "Jo Muller"});
    let kept = clerk.posts(&format!("performances/{performance}/reservations"), wish).await;
    let found =
        clerk.reads(&format!("offices/{office}/bookings?performance_id={performance}&q=muller")).await;
    assert_eq!((&found["items"][0]["id"], &found["reservations"][0]), (&booking["id"], &kept));
    assert!(!found.to_string().contains("MQ1."), "search results must not contain ticket codes");
    let numbered = clerk
        .reads(&format!("offices/{office}/bookings?q={}", text(&booking["number"]).to_lowercase()))
        .await;
    assert_eq!(numbered["items"], found["items"]);
    assert_eq!(
        clerk.posts(&till(office, "/handouts"), json!({"booking_id": booking["id"]})).await["booking"],
        *booking
    );
    let exchange = json!({
        "sale": {"performance_id": performance, "reservation_id": kept["id"]},
        "return": {"booking_id": booking["id"], "reason": "=1+1"}, "tender": "cash",
    });
    assert_eq!(clerk.posts(&trades, exchange).await["amount"], -4_500);

    assert_eq!(clerk.posts(&till(office, "/closing"), json!({"counted": 14_450})).await["difference"], -50);
    let table = clerk.tries("GET", &till(office, "/receipts/5/session.csv"), Value::Null).await;
    let lines: Vec<_> = str::from_utf8(&table.body).unwrap().lines().collect();
    assert!(lines[4].contains(",exchange,cash,USD,-45.00,") && lines[4].contains(",'=1+1,"), "{lines:#?}");
    assert!(lines[5].contains(",closing,,USD,144.50,-0.50,"), "{lines:#?}");
    for number in 1..=5 {
        let printed =
            clerk.tries("GET", &till(office, &format!("/receipts/{number}/print.pdf")), Value::Null).await;
        assert!(printed.body.starts_with(b"%PDF"), "{printed:?}");
    }
    show.close().await;
}

#[tokio::test]
async fn till_is_restricted_to_its_offices_staff() {
    let (show, office, organizer, clerk) = counter(Settings::default()).await;
    let rival = Person { bearer: show.bearer(STRANGER, &[Role::Organizer, Role::BoxOffice]), ..clerk };
    // The fixture used the first venue number without registering it in the directory, so allocate that
    // number now to prevent its reuse.
    show.house.app.replica.directory(None, Command::PlaceVenue { group: DIRECTORY }).await.unwrap().unwrap();
    let venue = json!({"name": "Rex", "kind": "theater", "city": "Chicago", "country": "US", "time_zone": "America/Chicago"});
    let venue: VenueId = text(&rival.posts("venues", venue).await["id"]).parse().unwrap();
    let other = OfficeId::own(venue.partition());
    rival.hires(other).await;
    let other_clerk = rival.begins_shift(other).await;
    let scanner = organizer.sets_up(office, json!({"name": "North", "duty": "scanner"})).await;
    let sale = json!({"sale": best(show.performance, 1), "tender": "cash"});
    for who in [&rival, &other_clerk, &scanner] {
        who.tries("POST", &till(office, "/trades"), sale.clone()).await.problem(403, "forbidden");
        who.tries("GET", &format!("offices/{office}/bookings"), Value::Null).await.problem(403, "forbidden");
    }
    rival.tries("GET", &format!("offices/{office}/members"), Value::Null).await.problem(403, "forbidden");

    let booking = clerk.sells(office, show.performance, 1).await;
    other_clerk.tries("POST", &till(other, "/trades"), sale).await.problem(404, "unknown-performance");
    other_clerk
        .tries("POST", &till(other, "/handouts"), json!({"booking_id": booking["id"]}))
        .await
        .problem(404, "unknown-order");
    let sought = format!(
        "offices/{other}/bookings?performance_id={}&q={}",
        show.performance,
        text(&booking["number"])
    );
    assert_eq!(other_clerk.reads(&sought).await["items"], json!([]));
    assert_eq!(other_clerk.scans(json!({"code": booking["tickets"][0]["code"]})).await, "not_here");
    assert_eq!(other_clerk.scans(json!({"ticket_id": booking["tickets"][0]["id"]})).await, "unknown");

    let token = crate::cluster::signed_in(&show.house, "lee@example.com", Some(Role::BoxOffice)).await;
    let account = Person { bearer: format!("Bearer {token}"), ..clerk };
    account.tries("GET", &till(office, ""), Value::Null).await.problem(403, "forbidden");
    organizer
        .posts(
            &format!("offices/{office}/members"),
            json!({"name": "Lee", "duty": "clerk", "email": "Lee@example.com"}),
        )
        .await;
    assert_eq!(account.reads("offices").await["items"][0]["id"], office.to_string());
    account.sells(office, show.performance, 1).await;

    let guess = json!({"name": "Lee", "password": ""});
    clerk
        .stranger()
        .tries("POST", &format!("offices/{office}/shifts"), guess)
        .await
        .problem(401, "credentials-wrong");
    clerk.does("DELETE", &format!("offices/{office}/keys/current"), Value::Null).await;
    clerk.tries("GET", &till(office, ""), Value::Null).await.problem(401, "key-ended");
    show.close().await;
}
