//! Scanners at the gates.

use futures_util::future::join_all;
use jiff::Timestamp;
use marquee_config::Settings;
use marquee_ledger::door::AdmissionRules;
use marquee_services::door::scanning::set_rules;
use marquee_state::catalog::{Change, Event, Performance};
use serde_json::{Value, json};

use crate::box_office::{expect_str, set_up_box_office, till_path};

#[tokio::test]
async fn concurrent_scans_admit_a_ticket_once() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let booking = clerk.sell(office, show.performance, 1).await;
    let code = expect_str(&booking["tickets"][0]["code"]);
    let mut forged = code.to_owned();
    forged.replace_range(120..121, if &code[120..121] == "A" { "B" } else { "A" });
    for wrong in ["", "https://example.org", "MQ1.", &code[..100], &forged, &format!("{code}AAAA"), "MQ1.ü"]
    {
        for who in [&clerk, &organizer] {
            assert_eq!(who.scan(json!({"code": wrong})).await, "forged", "{wrong}");
        }
    }
    assert_eq!(
        clerk.scan(json!({"code": code, "performance_ids": [show.other_performance]})).await,
        "other_date"
    );

    let scans = (0..12)
        .map(|gate| organizer.check_in(json!({"code": format!("{code}\r\n"), "gate": gate.to_string()})));
    let verdicts = join_all(scans).await;
    let gate = verdicts.iter().position(|verdict| verdict["result"] == "admitted").unwrap();
    let used = verdicts.iter().filter(|verdict| {
        verdict["result"] == "used" && expect_str(&verdict["first_gate"]).parse() == Ok(gate)
    });
    assert_eq!(used.count(), 11, "{verdicts:#?}");
    assert_eq!(verdicts[gate]["ticket"]["name"], "Zoë Müller");
    show.close().await;
}

#[tokio::test]
async fn scan_without_performances_admits_only_in_the_admission_period() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let booking = clerk.sell(office, show.performance, 2).await;
    let code = |index: usize| &booking["tickets"][index]["code"];
    let early = clerk.post("checkins", json!({"code": code(0)})).await;
    assert_eq!(early["reason"], "other_date", "the performance is in two days");

    let uploaded = json!({"code": code(1), "at": "2099-01-01T00:00:00Z"});
    assert_eq!(clerk.post("checkins", uploaded).await["result"], "admitted");
    assert_eq!(clerk.post("checkins", json!({"code": code(1), "is_exit": true})).await["result"], "left");

    let rules = format!("offices/{office}/rules");
    organizer.send_ok("PUT", &rules, json!({"opens_minutes_before": 3 * 24 * 60})).await;
    assert_eq!(clerk.post("checkins", json!({"code": code(0)})).await["result"], "admitted");
    let listed = clerk.get(&format!("offices/{office}/performances")).await["items"][0].take();
    let second = |field: &str| expect_str(&listed[field]).parse::<Timestamp>().unwrap().as_second();
    assert_eq!(second("starts_at") - second("admits_from"), 3 * 86_400);
    assert!(second("admits_until") > second("starts_at"), "{listed}");
    show.close().await;
}

#[tokio::test]
async fn scanner_is_set_up_once_uploads_offline_scans_and_is_revoked() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let keys = format!("offices/{office}/keys");
    let door = format!("performances/{}/door", show.performance);
    let member = organizer
        .post(
            &format!("offices/{office}/members"),
            json!({"name": "Phone", "duty": "scanner", "gate": "South"}),
        )
        .await;
    let setup = json!({"code": member["setup"]["code"]});
    clerk
        .with_key(&json!({"key": setup["code"]}))
        .send("GET", &door, Value::Null)
        .await
        .assert_problem(401, "key-ended");
    let phone = clerk.with_key(&clerk.anonymous().post(&keys, setup.clone()).await);
    clerk.anonymous().send("POST", &keys, setup).await.assert_problem(410, "invitation-spent");

    let booking = clerk.sell(office, show.performance, 3).await;
    let tickets = &booking["tickets"];
    let back = json!({"booking_id": booking["id"], "ticket_ids": [tickets[2]["id"]], "reason": "ill"});
    clerk.post(&till_path(office, "/trades"), json!({"return": back, "tender": "cash"})).await;
    assert_eq!(clerk.scan(json!({"ticket_id": tickets[0]["id"], "gate": "North"})).await, "admitted");
    phone
        .send("POST", "checkins", json!({"ticket_id": tickets[1]["id"]}))
        .await
        .assert_problem(403, "forbidden");
    let manifest = phone.get(&door).await;
    assert_eq!(
        manifest["revoked"],
        json!([{"id": tickets[2]["id"], "below_serial": null, "reason": "cancelled"}])
    );
    assert_eq!(manifest["used"][0]["first_gate"], "North");

    // The last scan comes from a device whose clock was set back.
    let scans =
        [(0, false, "2099"), (1, false, "2099"), (1, true, "2099"), (1, false, "2099"), (2, false, "1960")];
    let scans = scans.into_iter().enumerate().map(|(key, (ticket, is_exit, year))| {
        let code = &tickets[ticket]["code"];
        let at = format!("{year}-01-01T00:00:00Z");
        json!({"code": code, "is_exit": is_exit, "key": key.to_string(), "at": at, "gate": "North"})
    });
    let batch = json!({"scans": scans.collect::<Vec<_>>()});
    for _twice in 0..2 {
        let verdicts = phone.post("checkins/batch", batch.clone()).await;
        let results: Vec<_> = verdicts["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|verdict| expect_str(&verdict["result"]))
            .collect();
        assert_eq!(results, ["used", "admitted", "left", "admitted", "refused"]);
        assert_eq!(
            phone.get(&format!("{door}/count")).await,
            json!({"admitted": 3, "inside": 4, "objections": 2, "sold": 2})
        );
    }
    let twice = &clerk.get(&format!("{door}/objections")).await["items"][0]["passages"];
    assert_eq!([&twice[0]["gate"], &twice[1]["gate"], &twice[1]["objection"]], ["North", "South", "used"]);

    organizer.send_ok("DELETE", &format!("offices/{office}/members/{}", member["number"]), Value::Null).await;
    phone.send("POST", "checkins/batch", batch).await.assert_problem(401, "key-ended");
    show.close().await;
}

#[tokio::test]
async fn one_code_checks_in_only_the_tickets_that_its_buyer_holds() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let scanner = organizer.set_up_device(office, json!({"name": "Phone", "duty": "scanner"})).await;
    let order = show.book(&show.hold(&[0, 1, 2, 3]).await, "card_ok").await.json();
    let tickets = &order["tickets"];
    let transfer = format!("/v1/tickets/{}/transfer", expect_str(&tickets[2]["id"]));
    let buyer = [("x-order-token", expect_str(&order["token"]))];
    assert_eq!(
        show.post(&transfer, &buyer, &json!({"email": "gus@example.com", "name": "Gus"})).await.status,
        200
    );
    let verdict = scanner.check_in(json!({"code": tickets[0]["code"]})).await;
    let run = |from: u8, to: u8| json!({"from": from, "to": to, "category": 0, "serial": 0});
    assert_eq!(verdict["ticket"]["group"], json!([run(0, 1), run(3, 3)]));

    let stranger = clerk.sell(office, show.performance, 1).await["tickets"][0].take();
    for (shown, companion, result) in [
        (&tickets[2], &tickets[1], "given_away"),
        (&tickets[0], &tickets[2], "given_away"),
        (&tickets[0], &stranger, "unknown"),
        (&tickets[0], &tickets[1], "admitted"),
        (&tickets[0], &tickets[1], "used"),
    ] {
        assert_eq!(
            scanner.scan(json!({"code": shown["code"], "companion_id": companion["id"]})).await,
            result
        );
    }
    show.close().await;
}

#[tokio::test]
async fn staff_undo_their_own_scans_and_the_organizer_any() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let booking = clerk.sell(office, show.performance, 1).await;
    let id = &booking["tickets"][0]["id"];
    let code = &booking["tickets"][0]["code"];
    let scan = json!({"code": code, "key": "1"});
    let last = json!({"ticket_id": id});
    assert_eq!(clerk.scan(scan.clone()).await, "admitted");
    clerk.send("POST", "checkins/undo", last.clone()).await.assert_problem(403, "forbidden");
    assert_eq!(clerk.post("checkins/undo", scan).await["admitted"], 0);
    let manifest = clerk.get(&format!("performances/{}/door", show.performance)).await;
    assert_eq!(manifest["used"], json!([]));
    assert_eq!(manifest["undone"], json!([{"id": id, "entries": 1, "exits": 0}]));
    assert_eq!(clerk.scan(json!({"code": code})).await, "admitted");
    assert_eq!(organizer.post("checkins/undo", last).await["admitted"], 0);

    let path = format!("offices/{office}/rules");
    organizer.send_ok("PUT", &path, json!({"is_per_day": true})).await;
    let mut rules = organizer.get(&path).await;
    for (minutes, follows_end) in [(1_440, true), (30, false)] {
        rules["closes_minutes_after"] = json!(minutes);
        organizer.send_ok("PUT", &path, rules.clone()).await;
        assert_eq!(organizer.get(&path).await["closes_after_end"], follows_end);
    }
    assert_eq!(clerk.scan(json!({"code": code})).await, "admitted");
    assert_eq!(clerk.scan(json!({"code": code})).await, "used");
    show.close().await;
}

#[tokio::test]
async fn sold_ticket_is_admitted_even_if_the_node_missed_the_publication() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let sold = clerk.sell(office, show.performance, 1).await;
    let copy = show.house.app.replica.catalog_cache();
    let mut event = Event::clone(copy.read().event(show.event).unwrap());
    event.showcase.draft =
        serde_json::from_value(json!({"preview": vec![7; 16], "publish_at_ms": null})).unwrap();
    copy.publish([Change::Event(event.into())]);
    assert!(show.house.app.selling.performance(show.performance).is_none());
    assert_eq!(clerk.scan(json!({"code": sold["tickets"][0]["code"]})).await, "admitted");
    clerk.get(&till_path(office, "/receipts")).await;
    show.close().await;
}

#[tokio::test]
async fn only_the_door_page_may_use_the_camera() {
    let (show, ..) = set_up_box_office(Settings::default()).await;
    for (page, camera) in [("/door", "camera=(self)"), ("/till", "camera=()"), ("/", "camera=()")] {
        assert!(show.house.get(page).await.header("permissions-policy").contains(camera), "{page}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_past_performance_is_listed_while_its_door_rules_admit() {
    const DAY_MS: u64 = 86_400_000;
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let replica = &show.house.app.replica;
    let mut past = Performance::clone(replica.catalog_cache().read().performance(show.performance).unwrap());
    past.schedule.starts_at_ms = replica.now_ms() - 3 * DAY_MS;
    past.schedule.on_sale_until_ms = past.schedule.starts_at_ms;
    past.schedule.occupancy = None;
    replica.catalog_cache().publish([Change::Performance(past.into())]);
    for (days, is_listed) in [(4, true), (2, false)] {
        let rules = AdmissionRules { closes_ms_after: days * DAY_MS, ..AdmissionRules::default() };
        set_rules(replica, office, Some(show.performance), rules).await.unwrap();
        let program = clerk.get(&format!("offices/{office}/performances")).await;
        assert_eq!(program["items"][0]["id"] == json!(show.performance), is_listed, "{days} days");
    }
    show.close().await;
}
