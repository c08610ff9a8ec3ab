//! An offline box office that has lost `feed.redb`.

use std::fs;

use marquee_cluster::public_cache::offline_copy;
use marquee_cluster::queries::indexed::Selection;
use marquee_http::App;
use marquee_ledger::{OfficeId, OrganizationId};
use marquee_replication::GroupId;
use marquee_services::box_office::read_ledger;
use marquee_services::orders::queries::lookup::{LookupQuery, look_up};
use marquee_services::orders::queries::order_list::OrderFilter;
use marquee_state::organizations::MemberRole;
use serde_json::{Value, json};

use super::baskets::{printed_code, printout};
use super::branches::operator_client;
use super::credentials::{join, new_clerk};
use super::{OfficeClient, best_seats_sale, expect_str, till_path};
use crate::fixtures::three_nodes::{PerformanceOnSale, ThreeNodeCluster};

/// Stops all nodes, overwrites or deletes the box office's feed, and starts only the box office.
async fn restart_offline(trio: &mut ThreeNodeCluster, feed_content: Option<&str>) {
    let running: Vec<u64> = trio.town.members().map(|(node, _member)| node).collect();
    for node in running.into_iter().rev() {
        trio.town.stop(node).await;
    }
    let feed = trio.town.settings(3).storage.data_dir.join("feed.redb");
    match feed_content {
        Some(content) => fs::write(feed, content.repeat(4_096)).unwrap(),
        None => fs::remove_file(feed).unwrap(),
    }
    trio.town.start(3).await;
    trio.town.wait_for_leader(3, 3).await;
}

/// Lists the program, sells a ticket, takes it back and prints a receipt.
async fn work_at_till(clerk: &OfficeClient, office: OfficeId, on_sale: &PerformanceOnSale) {
    let program = clerk.get(&format!("offices/{office}/performances")).await;
    assert_eq!(program["items"][0]["id"], json!(on_sale.performance));
    let booking = clerk.sell(office, on_sale.performance, 1).await;
    let refund = json!({"return": {"booking_id": booking["id"], "reason": "Ill"}, "tender": "cash"});
    clerk.post(&till_path(office, "/trades"), refund).await;
    let receipt = clerk.send("GET", &till_path(office, "/receipts/2/print.pdf"), Value::Null).await;
    assert_eq!(receipt.status, 200, "{receipt:?}");
}

/// Refunds a ticket to credit, and buys another with the printed code.
async fn spend_credit(clerk: &OfficeClient, office: OfficeId, on_sale: &PerformanceOnSale) {
    let till_transactions = till_path(office, "/trades");
    let booking = clerk.sell(office, on_sale.performance, 1).await;
    let credit = json!({"credit": {"booking_id": booking["id"], "reason": "Ill"}});
    let receipt = clerk.post(&till_transactions, json!({"basket": credit, "tender": "cash"})).await;
    let paper = printout(clerk, office, receipt["number"].as_u64().unwrap()).await;
    let sale =
        json!({"tickets": [best_seats_sale(on_sale.performance, 1)], "gift_cards": [printed_code(&paper)]});
    clerk.post(&till_transactions, json!({"basket": {"sale": sale}, "tender": "cash", "expected": 0})).await;
}

/// Offers a series of two performances and a pass, and returns the till's request for one of each.
async fn offer_series_and_pass(trio: &ThreeNodeCluster, on_sale: &PerformanceOnSale) -> Value {
    let organizer = operator_client(trio, 2);
    let first = trio.town.app(2).selling.performance(on_sale.performance).unwrap();
    let second = json!({
        "event_id": first.event, "hall_id": first.hall, "starts_at": "2098-01-01T19:30", "currency": "USD",
        "prices": [{"category": "best", "amount": 4_000}],
    });
    let dates = json!([on_sale.performance, organizer.post("performances", second).await["id"]]);
    let prices = json!([{"category": "best", "concession": "adult", "amount": 6_000}]);
    let series = json!({"name": "Fridays", "performance_ids": dates, "prices": prices});
    let series = organizer.post("packages", series).await;
    let terms = json!({"visits": 10, "visit_value": 800, "visits_per_performance": 1});
    let pass = json!({"name": "Ten visits", "currency": "USD", "pass": terms});
    let pass = organizer.post(&format!("venues/{}/card-products", on_sale.venue), pass).await;
    let sale = json!({
        "packages": [{"package_id": series["id"], "dates": [best_seats_sale(on_sale.performance, 1)]}],
        "cards": [{"product_id": pass["id"], "code": "TEN-1"}],
    });
    json!({"basket": {"sale": sale}, "tender": "cash"})
}

fn visit_by_pass(on_sale: &PerformanceOnSale) -> Value {
    let sale = json!({"tickets": [best_seats_sale(on_sale.performance, 1)], "gift_cards": ["TEN-1"]});
    json!({"basket": {"sale": sale}, "tender": "cash"})
}

#[tokio::test(flavor = "multi_thread")]
async fn venue_that_has_just_arrived_sells_offline_without_the_feed() {
    let mut trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(2).await;
    let office = on_sale.performance.office();
    let venue = on_sale.venue.partition();
    operator_client(&trio, 1).add_clerk(office).await;
    let basket = offer_series_and_pass(&trio, &on_sale).await;
    let reservation = json!({"selection": {"best_available": {"quantity": 1}}, "name": "John Smith"});
    operator_client(&trio, 2)
        .post(&format!("performances/{}/reservations", on_sale.performance), reservation)
        .await;
    trio.move_venue(&on_sale, 3).await;
    let query =
        LookupQuery::new(Selection::new(None, [venue]), OrderFilter::matching("Jon Smyth"), Some(Vec::new()));
    assert_eq!(look_up(&trio.town.app(1).replica, vec![query]).await.reservations.len(), 1);

    restart_offline(&mut trio, None).await;
    let is_routed = |app: &App| app.replica.context().views.current().group_of_venue(venue) == GroupId(3);
    trio.wait_until("the box office routes its venue to itself", is_routed).await;
    let clerk = operator_client(&trio, 3).begin_shift(office).await;
    work_at_till(&clerk, office, &on_sale).await;
    spend_credit(&clerk, office, &on_sale).await;
    let sold = clerk.post(&till_path(office, "/trades"), basket).await;
    assert!(printout(&clerk, office, sold["number"].as_u64().unwrap()).await.contains("Fridays"));
    let visit = clerk.post(&till_path(office, "/trades"), visit_by_pass(&on_sale)).await;
    assert_eq!(visit["balances"][0]["visits"], 9);
    let order = expect_str(&sold["basket"]["parts"][0]["booking_id"]).parse().unwrap();
    let barcode = read_ledger(&trio.town.app(3).replica, |ledger| {
        ledger.subscription_barcode(&ledger.order(order)?.unwrap(), 0)
    });
    let scan = json!({"code": barcode.unwrap(), "performance_ids": [on_sale.performance]});
    for result in ["admitted", "used"] {
        assert_eq!(clerk.scan(scan.clone()).await, result);
    }
    let mut sale = best_seats_sale(on_sale.performance, 1);
    sale["name"] = json!("Jörg Müller");
    sale["contact"] = json!({"phone": "0171 5550123"});
    let till_transaction =
        clerk.post(&till_path(office, "/trades"), json!({"sale": sale, "tender": "cash"})).await;
    let booking = &till_transaction["booking"];

    restart_offline(&mut trio, Some("corrupt")).await;
    trio.wait_until("the box office routes its venue to itself", is_routed).await;
    let clerk = OfficeClient { at: trio.town.address(3), ..clerk };
    work_at_till(&clerk, office, &on_sale).await;
    assert_eq!(clerk.scan(json!({"code": booking["tickets"][0]["code"]})).await, "admitted");
    // The till searches the venue, and the door one performance.
    for scope in ["all_performances=true".to_owned(), format!("performance_id={}", on_sale.performance)] {
        let found = clerk.get(&format!("offices/{office}/bookings?{scope}&q=mueller+joerg")).await;
        assert_eq!((&found["items"][0]["id"], &found["items"][1]), (&booking["id"], &Value::Null), "{scope}");
    }
    let found = clerk.get(&format!("offices/{office}/bookings?all_performances=true&q=Jorg+Miller")).await;
    assert_eq!(found["similar"][0]["id"], booking["id"]);
    let known = clerk.get(&format!("offices/{office}/customers?q=Jorg+Miller")).await;
    assert_eq!(known["items"][0]["contact"]["phone"], "0171 5550123");
    let mut sale = best_seats_sale(on_sale.performance, 1);
    sale["name"] = Value::Null;
    sale["customer"] = known["items"][0]["customer"].clone();
    for _visit in 0..2 {
        clerk.post(&till_path(office, "/trades"), json!({"sale": sale, "tender": "cash"})).await;
    }
    let found = clerk.get(&format!("offices/{office}/bookings?all_performances=true&q=01715550123")).await;
    assert_eq!(found["items"][2]["name"], "Jörg Müller");
    assert_eq!(clerk.get(&format!("offices/{office}/customers?q=Jorg+Miller")).await, known);
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn branch_sells_its_allotment_offline_without_the_feed() {
    let mut trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(2).await;
    let branch = json!({"name": "Foyer", "node": "node-3", "rule": {"share": {"percent": 50}}});
    let branch = operator_client(&trio, 2).post(&format!("venues/{}/branches", on_sale.venue), branch).await;
    let branch: OfficeId = expect_str(&branch["id"]).parse().unwrap();
    operator_client(&trio, 2).add_clerk(branch).await;
    operator_client(&trio, 3)
        .poll_until(&format!("offices/{branch}/stock"), "/items/0/free", json!(10))
        .await;

    restart_offline(&mut trio, None).await;
    let clerk = operator_client(&trio, 3).begin_shift(branch).await;
    work_at_till(&clerk, branch, &on_sale).await;
    let refused = clerk.send("POST", &till_path(branch, "/trades"), visit_by_pass(&on_sale)).await;
    assert_eq!(refused.json()["code"], "other-office");
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn revoked_clerk_and_session_stay_revoked_without_the_feed() {
    let mut trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale_in(3, 2).await;
    let office = on_sale.performance.office();
    let leaver = operator_client(&trio, 1);
    let path = format!("offices/{office}");
    let clerk = OfficeClient { at: trio.town.address(3), ..new_clerk(&leaver, office, "Kim").await };
    let creator = trio.town.app(1).tokens.unverified_account(trio.town.operator_token()).unwrap();
    let owner = trio.town.app(1).replica.catalog_cache().read().venue(on_sale.venue).unwrap().stamp.owner;
    join(trio.town.app(1), owner, creator, MemberRole::Manager).await;
    let membership = format!("organizations/{}/members/me", OrganizationId::from_owner(owner));
    leaver.send_ok("DELETE", &membership, Value::Null).await;
    leaver.send_ok("DELETE", "sessions/current", Value::Null).await;
    clerk.poll_until(&path, "/code", json!("key-ended")).await;
    let token = trio.town.operator_token().to_owned();
    let is_signed_out = |app: &App| app.tokens.check(&token, app.now_ms()).is_err();
    trio.town.wait_until("the box office knows of the sign-out", 3, is_signed_out).await;
    assert!(offline_copy::save(&trio.town.app(3).replica).await);

    restart_offline(&mut trio, None).await;
    let clerk = OfficeClient { at: trio.town.address(3), ..clerk };
    assert_eq!(clerk.send("GET", &path, Value::Null).await.json()["code"], "key-ended");
    assert!(is_signed_out(trio.town.app(3)));
    trio.close().await;
}
