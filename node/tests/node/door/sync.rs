//! A scanner's requests for all its performances, and its tickets across venue moves and takeovers.

use std::process::ExitCode;
use std::time::Duration;

use marquee_config::Settings;
use marquee_http::App;
use marquee_ledger::{OfficeId, PerformanceId};
use marquee_replication::GroupId;
use marquee_services::door::scanning::encrypt_for_ticket;
use serde_json::{Value, json};

use crate::box_office::branches::operator_client;
use crate::box_office::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::fixtures::test_cluster::with_timeout;
use crate::packages::till::{season, subscribe};
use crate::recovery::venue_takeover::{BOX_OFFICE_NODE, BoxOfficeCluster};

/// A scanner for one performance, which remembers its versions.
struct Scanner {
    client: OfficeClient,
    performance: PerformanceId,
    sync_token: String,
    names_version: Value,
    batches: Vec<String>,
}

/// The result of a refresh.
struct Refresh {
    update: Value,
    /// The number of encrypted names that were downloaded.
    names: usize,
}

impl Scanner {
    const fn new(client: OfficeClient, performance: PerformanceId) -> Self {
        Self {
            client,
            performance,
            sync_token: String::new(),
            names_version: Value::Null,
            batches: Vec::new(),
        }
    }

    async fn refresh(&mut self) -> Refresh {
        let id = self.performance;
        let path = door_path(id.office(), "manifests", &format!("{id}.{}", self.sync_token));
        let update = self.client.get(&path).await["items"][0].take();
        self.sync_token = expect_str(&update["sync_token"]).to_owned();
        let mut names = 0;
        if update["names_version"].is_null() || update["names_version"] != self.names_version {
            self.names_version = update["names_version"].clone();
            let path = door_path(id.office(), "names", &format!("{id}.{}", self.batches.join(".")));
            let batches = all_items(&self.client, &path).await;
            self.batches = batches.iter().map(|batch| expect_str(&batch["version"]).to_owned()).collect();
            names = batches.iter().filter_map(|batch| batch["names"].as_array()).map(Vec::len).sum();
        }
        Refresh { update, names }
    }

    /// Returns the next changes, and asserts that they are sent only once.
    async fn changes(&mut self) -> Refresh {
        let refresh = self.refresh().await;
        let again = self.refresh().await;
        assert_eq!((again.update.get("lists"), again.names), (None, 0));
        refresh
    }
}

fn door_path(office: OfficeId, list: &str, performances: &str) -> String {
    format!("offices/{office}/door/{list}?performances={performances}")
}

/// Reads a list one item at a time.
async fn all_items(client: &OfficeClient, path: &str) -> Vec<Value> {
    let mut items = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = client.get(&format!("{path}&limit=1{cursor}")).await;
        items.extend_from_slice(page["items"].as_array().unwrap());
        let Some(next) = page["next"].as_str() else { return items };
        cursor = format!("&cursor={next}");
    }
}

fn revocation_reasons(refresh: &Refresh) -> Vec<&str> {
    let revoked = refresh.update["lists"]["revoked"].as_array().unwrap();
    revoked.iter().map(|ticket| expect_str(&ticket["reason"])).collect()
}

#[tokio::test]
async fn each_change_reaches_a_scanner_once() {
    let (show, office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let mut scanner = Scanner::new(clerk.clone(), show.performance);
    assert!(revocation_reasons(&scanner.changes().await).is_empty());

    let booking = clerk.sell(office, show.performance, 2).await;
    let sold = scanner.changes().await;
    assert_eq!((sold.update.get("lists"), sold.names), (None, 2));

    assert_eq!(clerk.scan(json!({"code": booking["tickets"][0]["code"]})).await, "admitted");
    clerk.sell(office, show.other_performance, 1).await;
    let scanned = scanner.changes().await;
    assert_eq!(
        (scanned.update.get("lists"), &scanned.update["names_version"]),
        (None, &sold.update["names_version"])
    );
    assert_eq!(scanned.update["used"][0]["id"], booking["tickets"][0]["id"]);
    let later_ms = scanned.update["now_ms"].as_u64().unwrap() + 1;
    let later = clerk.get(&format!("performances/{}/door?since_ms={later_ms}", show.performance)).await;
    assert_eq!(later["used"], json!([]));

    let note = format!("bookings/{}/note", expect_str(&booking["id"]));
    for (is_blocked, reasons) in [(true, vec!["blocked"; 2]), (false, Vec::new())] {
        clerk.send_ok("PUT", &note, json!({"note": "See the manager", "is_blocked": is_blocked})).await;
        let noted = scanner.changes().await;
        assert_eq!((revocation_reasons(&noted), noted.names), (reasons, 2));
    }

    let back =
        json!({"booking_id": booking["id"], "ticket_ids": [booking["tickets"][1]["id"]], "reason": "Ill"});
    clerk.post(&till_path(office, "/trades"), json!({"return": back, "tender": "cash"})).await;
    let returned = scanner.changes().await;
    assert_eq!((revocation_reasons(&returned), returned.names), (vec!["cancelled"], 1));

    let by_card = json!({"sale": best_seats_sale(show.performance, 1), "tender": "card"});
    let receipt = clerk.post(&till_path(office, "/trades"), by_card).await;
    assert_eq!(revocation_reasons(&scanner.changes().await), ["cancelled", "blocked"]);
    let card = till_path(office, &format!("/receipts/{}/card", receipt["number"]));
    clerk.post(&card, json!({"is_confirmed": true})).await;
    assert_eq!(revocation_reasons(&scanner.changes().await), ["cancelled"]);

    organizer.send_ok("PUT", &format!("offices/{office}/rules"), json!({"entries": 2})).await;
    let ruled = scanner.changes().await;
    assert_eq!((&ruled.update["lists"]["bars"][0]["from"], ruled.names), (&json!(2), 0));
    show.close().await;
}

#[tokio::test]
async fn series_barcodes_are_sent_again_only_after_a_subscription() {
    let (show, office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let (dates, series) = season(&show, &organizer, 2098).await;
    let series = organizer.post("packages", series).await;
    let mut scanner = Scanner::new(clerk, dates[1]);
    for subscribers in 1..=2 {
        subscribe(&organizer.anonymous(), &series).await;
        let update = scanner.changes().await.update;
        assert_eq!(update["lists"]["series_barcodes"]["tickets"].as_object().unwrap().len(), subscribers);
    }
    organizer.send_ok("PUT", &format!("offices/{office}/rules"), json!({"entries": 2})).await;
    let update = scanner.changes().await.update;
    assert_eq!(
        update["lists"]["series_barcodes"].as_object().unwrap().keys().collect::<Vec<_>>(),
        ["version"]
    );
    show.close().await;
}

#[tokio::test]
async fn one_request_covers_several_performances_of_its_own_venue() {
    let (show, office, _organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let ids = [show.performance, show.other_performance];
    for id in ids {
        clerk.sell(office, id, 1).await;
    }
    let [deleted, foreign] = [0, 1].map(|offset| PerformanceId::from_parts(1, office.venue() + offset, 1));
    let listed = format!("{},{deleted},{foreign},{}", ids[0], ids[1]);
    let search = format!("offices/{office}/bookings?q=Zoe&performance_id={listed}");
    let lists = ["counts", "manifests", "names"].map(|list| door_path(office, list, &listed));
    for path in lists.iter().chain([&search]) {
        let items = all_items(&clerk, path).await;
        assert_eq!(
            items.iter().map(|item| item["performance_id"].clone()).collect::<Value>(),
            json!(ids),
            "{path}"
        );
    }

    let many = (0..=200).map(|counter| PerformanceId::from_parts(1, office.venue(), counter).to_string());
    for invalid in [String::new(), format!("{deleted},{deleted}"), many.collect::<Vec<_>>().join(",")] {
        let refused = clerk.send("GET", &door_path(office, "manifests", &invalid), Value::Null).await;
        assert_eq!(refused.json()["code"], "invalid-query");
    }
    show.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn both_codes_of_a_ticket_admit_once_across_moves() {
    let fair = BoxOfficeCluster::open_confined().await;
    let performance = fair.on_sale.performance;
    let office = fair.on_sale.performance.office();
    operator_client(&fair.trio, 1).add_clerk(office).await;
    let clerk = operator_client(&fair.trio, BOX_OFFICE_NODE).begin_shift(office).await;
    let mut scanner = Scanner::new(clerk.clone(), performance);
    let orders = [fair.buy(1, 0).await, fair.buy(1, 1).await];
    let read_code = async |index: usize| fair.get_order(1, &orders[index]).await["tickets"][0]["code"].take();
    let local = [read_code(0).await, read_code(1).await];
    let first = scanner.refresh().await;
    let keys = first.update["lists"]["keys"].as_object().unwrap();
    assert_eq!(keys.len(), 2, "an offline scanner accepts both signatures");

    fair.trio.move_venue(&fair.on_sale, 1).await;
    let regional = [read_code(0).await, read_code(1).await];
    assert_ne!(local, regional);
    let moved = scanner.refresh().await;
    assert_eq!((moved.update.get("lists"), moved.names), (None, 4), "the region names both codes");
    assert_eq!(clerk.scan(json!({"code": local[0]})).await, "admitted");
    assert_eq!(clerk.scan(json!({"code": regional[0]})).await, "used");

    fair.trio.move_venue(&fair.on_sale, BOX_OFFICE_NODE).await;
    assert_eq!(clerk.scan(json!({"code": regional[1]})).await, "admitted");
    for code in local.iter().chain(&regional) {
        assert_eq!(clerk.scan(json!({"code": code})).await, "used");
    }
    let names =
        clerk.get(&door_path(office, "names", &performance.to_string())).await["items"][0]["names"].take();
    let ticket = &fair.get_order(1, &orders[1]).await["tickets"][0]["id"];
    let (seat_tag, _entry) = encrypt_for_ticket(expect_str(ticket), Vec::new()).unwrap();
    assert!(
        names.as_array().unwrap().iter().any(|entry| entry["tag"] == seat_tag),
        "a regional code has a seat"
    );
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn offline_box_office_leaves_tickets_sold_after_a_promotion_to_the_scanner() {
    let mut fair = BoxOfficeCluster::open_confined().await;
    let performance = fair.on_sale.performance;
    let office = fair.on_sale.performance.office();
    operator_client(&fair.trio, 1).add_clerk(office).await;
    let clerk = operator_client(&fair.trio, BOX_OFFICE_NODE).begin_shift(office).await;
    let earlier = clerk.sell(office, performance, 1).await["tickets"][0]["code"].take();
    fair.wait_until_replicated().await;
    fair.trio.town.stop(BOX_OFFICE_NODE).await;
    let venue = office.venue().to_string();
    with_timeout("the promotion", async {
        while fair.run_cli(1, &["promote", &venue, "--accept-loss"]).await != ExitCode::SUCCESS {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    })
    .await;
    fair.reopen_sales().await;
    let mut ticket = fair.get_order(1, &fair.buy(1, 15).await).await["tickets"][0].take();
    let later = ticket["code"].take();
    for node in [2, 1] {
        fair.trio.town.stop(node).await;
    }
    fair.trio.town.start(BOX_OFFICE_NODE).await;
    fair.trio.town.wait_for_leader(BOX_OFFICE_NODE, BOX_OFFICE_NODE).await;

    let clerk = OfficeClient { at: fair.trio.town.address(BOX_OFFICE_NODE), ..clerk };
    let mut scanner = Scanner::new(clerk.clone(), performance);
    scanner.refresh().await;
    assert_eq!(clerk.check_in(json!({"code": earlier})).await.get("is_inconclusive"), None);
    let passed = json!({"code": later, "key": "1", "at": "2099-01-01T00:00:00Z"});
    let companion = json!({"code": later, "companion_id": ticket["id"]});
    for scan in [json!({"code": later}), companion, passed.clone()] {
        let verdict = clerk.check_in(scan).await;
        assert_eq!((&verdict["reason"], &verdict["is_inconclusive"]), (&json!("unknown"), &json!(true)));
    }

    for node in [1, 2] {
        fair.trio.town.start(node).await;
    }
    let has_yielded = |app: &App| {
        app.replica.context().views.current().group_of_venue(office.venue()) != GroupId(BOX_OFFICE_NODE)
    };
    fair.trio.town.wait_until("the box office learns of the promotion", BOX_OFFICE_NODE, has_yielded).await;
    clerk.poll_until(&door_path(office, "counts", &performance.to_string()), "/items/0/sold", json!(2)).await;
    assert!(scanner.refresh().await.update["lists"].is_object(), "the takeover adds lost bookings");
    let verdict = clerk.post("checkins", passed).await;
    assert_eq!((&verdict["result"], verdict.get("is_inconclusive")), (&json!("admitted"), None));
    assert_eq!(clerk.scan(json!({"code": later})).await, "used");
    fair.trio.close().await;
}
