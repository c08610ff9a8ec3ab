//! A till session from opening to export, and till permissions.

use marquee_config::Settings;
use marquee_ledger::{OfficeId, OrganizationId, VenueId};
use marquee_state::accounts::Role;
use marquee_state::directory::{Command, DIRECTORY_GROUP};
use serde_json::{Value, json};

use super::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER};
use crate::operations::administration::create_and_sign_in;

#[tokio::test]
async fn till_session_sells_closes_and_exports() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let performance = show.performance;
    let till_transactions = till_path(office, "/trades");
    let dates = clerk.get(&format!("offices/{office}/performances?limit=1")).await;
    assert_eq!(dates["items"][0]["prices"][0]["amount"], 4_500);
    let sale = json!({"sale": best_seats_sale(performance, 2), "tender": "cash", "given": 10_000, "expected": 9_000});
    let first = clerk.send_with_key(Some("a"), "POST", &till_transactions, sale.clone()).await.json();
    assert_eq!(
        (&first["number"], &first["change"], &first["clerk"]),
        (&json!(2), &json!(1_000), &json!("Kim"))
    );
    assert_eq!(
        clerk.send_with_key(Some("a"), "POST", &till_transactions, sale).await.json(),
        first,
        "a retry does not sell twice"
    );
    let booking = &first["booking"];
    assert_eq!(organizer.get(&format!("bookings/{}", expect_str(&booking["id"]))).await["status"], "booked");
    clerk
        .send("POST", &till_transactions, json!({"sale": best_seats_sale(performance, 1), "tender": "free"}))
        .await
        .assert_problem(422, "invalid");

    let wish = json!({"selection": {"best_available": {"quantity": 1}}, "name": "Jo Muller"});
    let kept = clerk.post(&format!("performances/{performance}/reservations"), wish).await;
    let found = clerk.get(&format!("offices/{office}/bookings?performance_id={performance}&q=muller")).await;
    assert_eq!((&found["items"][0]["id"], &found["reservations"][0]), (&booking["id"], &kept));
    assert!(!found.to_string().contains("MQ1."), "search results must not contain ticket codes");
    let numbered = clerk
        .get(&format!("offices/{office}/bookings?q={}", expect_str(&booking["number"]).to_lowercase()))
        .await;
    assert_eq!(numbered["items"], found["items"]);
    let code = expect_str(&booking["tickets"][1]["code"]);
    // The till leaves out the signature.
    for scanned in [code, &code[..68]] {
        let by_code = clerk.get(&format!("offices/{office}/bookings?q={scanned}")).await;
        assert_eq!(by_code["items"], found["items"]);
    }
    let tickets = vec![json!({"price_category": kept["places"][0]["price_category"]}); 2];
    for (is_changed, amount) in [(false, 4_500), (true, 9_000)] {
        let sale = json!({
            "performance_id": performance, "reservation_id": kept["id"],
            "tickets": tickets, "changes_reservation": is_changed,
        });
        let quote = clerk.post(&till_path(office, "/quotes"), json!({"sale": sale, "tender": "cash"})).await;
        assert_eq!(quote["amount"], amount);
    }
    assert_eq!(
        clerk.post(&till_path(office, "/handouts"), json!({"booking_id": booking["id"]})).await["booking"],
        *booking
    );
    let exchange = json!({
        "sale": {"performance_id": performance, "reservation_id": kept["id"]},
        "return": {"booking_id": booking["id"], "reason": "=1+1"}, "tender": "cash",
    });
    assert_eq!(clerk.post(&till_transactions, exchange).await["amount"], -4_500);

    assert_eq!(
        clerk.post(&till_path(office, "/closing"), json!({"counted": 14_450})).await["difference"],
        -50
    );
    let table = clerk.send("GET", &till_path(office, "/receipts/5/session.csv"), Value::Null).await;
    let lines: Vec<_> = str::from_utf8(&table.body).unwrap().lines().collect();
    assert!(lines[4].contains(",exchange,cash,USD,-45.00,") && lines[4].contains(",'=1+1,"), "{lines:#?}");
    assert!(lines[5].contains(",closing,,USD,144.50,-0.50,"), "{lines:#?}");
    let profile = format!("organizations/{}", OrganizationId::from_owner(ORGANIZER));
    let branded = organizer.send("PATCH", &profile, json!({"name": "Riverside", "color": "#ffff00"})).await;
    assert!(branded.status.is_success(), "{branded:?}");
    for number in 1..=5 {
        let printed = clerk
            .send("GET", &till_path(office, &format!("/receipts/{number}/print.pdf")), Value::Null)
            .await;
        assert!(printed.body.starts_with(b"%PDF"), "{printed:?}");
        assert_eq!(printed.header("content-disposition"), "inline; filename=\"tickets.pdf\"");
    }
    show.close().await;
}

#[tokio::test]
async fn search_finds_customers_in_all_performances_and_by_seat() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let selected = show.performance;
    let other = show.other_performance;
    let mut bookings = Vec::new();
    let mut reservations = Vec::new();
    for (performance, phone) in [(selected, "030 111222"), (other, "0171 555 01 23")] {
        for _sale in 0..2 {
            bookings.push(clerk.sell(office, performance, 1).await);
        }
        let form =
            json!({"selection": {"best_available": {"quantity": 1}}, "name": "Jo Muller", "phone": phone});
        reservations.push(clerk.post(&format!("performances/{performance}/reservations"), form).await);
    }
    let mut sale = best_seats_sale(other, 1);
    sale["name"] = json!("Noor");
    sale["email"] = json!("noor@example.com");
    let noor = clerk.post(&till_path(office, "/trades"), json!({"sale": sale, "tender": "cash"})).await;

    let path = format!("offices/{office}/bookings?performance_id={selected}");
    let everywhere = format!("{path}&all_performances=true");
    assert_eq!(clerk.get(&format!("{path}&q=noor")).await["items"], json!([]));
    let found = clerk.get(&format!("{everywhere}&q=noor%40example.com")).await;
    assert_eq!(found["items"][0]["id"], noor["booking"]["id"]);
    assert_eq!(found["performances"][0]["hall"], "Studio");
    let found = clerk.get(&format!("{everywhere}&q=%2B491715550123")).await;
    assert_eq!(found["reservations"], json!([reservations[1]]));

    // Every page size returns each match once, the selected performance's first.
    for limit in 1..=3 {
        let mut ids = Vec::new();
        let mut reserved = Vec::new();
        let mut cursor = String::new();
        loop {
            let page = clerk.get(&format!("{everywhere}&q=muller&limit={limit}{cursor}")).await;
            ids.extend(page["items"].as_array().unwrap().iter().map(|item| item["id"].clone()));
            reserved.extend(page["reservations"].as_array().unwrap().iter().cloned());
            let Some(next) = page["next"].as_str() else { break };
            cursor = format!("&cursor={next}");
        }
        assert_eq!(ids, bookings.iter().map(|booking| booking["id"].clone()).collect::<Vec<_>>());
        assert_eq!(reserved, reservations);
    }

    let at_seat = |place: &Value| format!("{path}&seat_id={}", expect_str(&place["place_id"]));
    assert_eq!(clerk.get(&at_seat(&bookings[1]["tickets"][0])).await["items"][0]["id"], bookings[1]["id"]);
    let reserved_seat = at_seat(&reservations[0]["places"][0]);
    assert_eq!(clerk.get(&reserved_seat).await["reservations"], json!([reservations[0]]));
    clerk
        .send_ok("DELETE", &format!("reservations/{}", expect_str(&reservations[0]["id"])), Value::Null)
        .await;
    assert_eq!(clerk.get(&reserved_seat).await["reservations"], json!([]));
    clerk.send("GET", &format!("{path}&seat_id=none"), Value::Null).await.assert_problem(422, "unknown-seat");
    show.close().await;
}

#[tokio::test]
async fn till_is_restricted_to_its_offices_staff() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let rival = OfficeClient { bearer: show.bearer(STRANGER, &[Role::Organizer, Role::BoxOffice]), ..clerk };
    // The fixture used the first venue number without registering it in the directory, so allocate that
    // number now to prevent its reuse.
    show.house
        .app
        .replica
        .submit_directory(None, Command::PlaceVenue { group: DIRECTORY_GROUP })
        .await
        .unwrap()
        .unwrap();
    let venue = json!({"name": "Rex", "kind": "theater", "city": "Chicago", "country": "US", "time_zone": "America/Chicago"});
    let venue: VenueId = expect_str(&rival.post("venues", venue).await["id"]).parse().unwrap();
    let other = OfficeId::for_venue(venue.partition());
    rival.add_clerk(other).await;
    let other_clerk = rival.begin_shift(other).await;
    let scanner = organizer.set_up_device(office, json!({"name": "North", "duty": "scanner"})).await;
    let sale = json!({"sale": best_seats_sale(show.performance, 1), "tender": "cash"});
    for who in [&rival, &other_clerk, &scanner] {
        who.send("POST", &till_path(office, "/trades"), sale.clone()).await.assert_problem(403, "forbidden");
        who.send("GET", &format!("offices/{office}/bookings"), Value::Null)
            .await
            .assert_problem(403, "forbidden");
    }
    rival
        .send("GET", &format!("offices/{office}/members"), Value::Null)
        .await
        .assert_problem(403, "forbidden");

    let booking = clerk.sell(office, show.performance, 1).await;
    other_clerk
        .send("POST", &till_path(other, "/trades"), sale)
        .await
        .assert_problem(404, "unknown-performance");
    other_clerk
        .send("POST", &till_path(other, "/handouts"), json!({"booking_id": booking["id"]}))
        .await
        .assert_problem(404, "unknown-order");
    let sought = format!(
        "offices/{other}/bookings?performance_id={}&q={}",
        show.performance,
        expect_str(&booking["number"])
    );
    assert_eq!(other_clerk.get(&sought).await["items"], json!([]));
    assert_eq!(other_clerk.scan(json!({"code": booking["tickets"][0]["code"]})).await, "not_here");
    assert_eq!(other_clerk.scan(json!({"ticket_id": booking["tickets"][0]["id"]})).await, "unknown");

    let token = create_and_sign_in(&show.house, "lee@example.com", Some(Role::BoxOffice)).await;
    let account = OfficeClient { bearer: format!("Bearer {token}"), ..clerk };
    account.send("GET", &till_path(office, ""), Value::Null).await.assert_problem(403, "forbidden");
    organizer
        .post(
            &format!("offices/{office}/members"),
            json!({"name": "Lee", "duty": "clerk", "email": "Lee@example.com"}),
        )
        .await;
    assert_eq!(account.get("offices").await["items"][0]["id"], office.to_string());
    account.sell(office, show.performance, 1).await;

    let guess = json!({"name": "Lee", "password": ""});
    clerk
        .anonymous()
        .send("POST", &format!("offices/{office}/shifts"), guess)
        .await
        .assert_problem(401, "credentials-wrong");
    clerk.send_ok("DELETE", &format!("offices/{office}/keys/current"), Value::Null).await;
    clerk.send("GET", &till_path(office, ""), Value::Null).await.assert_problem(401, "key-ended");
    show.close().await;
}
