//! Branches: resellers, and counters that go offline.

use marquee_config::Settings;
use marquee_ledger::accounting::statement::{StatementCommand, StatementItem, StatementItemKind};
use marquee_ledger::money::Initiator;
use marquee_ledger::{AllotmentId, Command, HoldId, Money, OfficeId, PackageId};
use marquee_services::tickets::codes::TicketClaims;
use serde_json::{Value, json};

use super::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::accounts::sessions::apply_ledger_command;
use crate::fixtures::test_node::{self, build_request};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::web::pages;

#[tokio::test]
async fn a_reseller_sells_its_share_and_gives_back_the_rest() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let venue = clerk.get(&format!("offices/{office}")).await["venue"]["id"].take();
    let branches = format!("venues/{}/branches", expect_str(&venue));
    let allotments = format!("performances/{}/allotments", show.performance);
    let named =
        json!({"name": "Tourist office", "limit": 4, "rule": {"share": {"percent": 100, "rows": "b – B"}}});
    let branch = organizer.post(&branches, named.clone()).await;
    assert_eq!(organizer.post(&branches, named).await, branch);
    let branch: OfficeId = expect_str(&branch["id"]).parse().unwrap();
    let reseller = organizer.set_up_device(branch, json!({"name": "Shop", "duty": "reseller"})).await;
    let stock = format!("offices/{branch}/stock?performance_id={}", show.performance);
    let sales = format!("offices/{branch}/sales");
    reseller.poll_until(&stock, "/items/0/free", json!(4)).await;
    let more = json!({"branch_id": branch, "seats": [show.seat_id(0).await]});
    organizer.send("POST", &allotments, more).await.assert_problem(409, "allotment-limit");

    let sold = reseller.post(&sales, best_seats_sale(show.performance, 2)).await;
    let voided = reseller.post(&sales, best_seats_sale(show.performance, 1)).await;
    reseller.post(&format!("offices/{branch}/voids"), json!({"booking_id": voided["id"]})).await;
    reseller
        .send("GET", &format!("offices/{office}/bookings"), Value::Null)
        .await
        .assert_problem(403, "forbidden");
    let id = organizer.get(&allotments).await["items"][0]["id"].take();
    organizer.post(&format!("allotments/{}/recall", expect_str(&id)), json!({})).await;
    organizer.poll_until(&allotments, "/items/0/status", json!("reclaimed")).await;
    reseller.poll_until(&stock, "/items", json!([])).await;
    assert_eq!(show.seat_statuses().await.0, "fffffbbfff");
    let report = organizer.get(&format!("venues/{}/reports?from=2020-01-01", expect_str(&venue))).await;
    let figures = ["name", "tickets", "sold", "voided", "owed"].map(|name| &report["resellers"][0][name]);
    assert_eq!(json!(figures), json!(["Tourist office", 3, 13_500, 4_500, 9_000]));
    assert_eq!(clerk.scan(json!({"code": sold["tickets"][1]["code"]})).await, "admitted");
    assert_eq!(clerk.scan(json!({"code": voided["tickets"][0]["code"]})).await, "cancelled");

    let back = json!({"booking_id": sold["id"], "ticket_ids": [sold["tickets"][0]["id"]], "reason": "Ill"});
    clerk.post(&till_path(office, "/trades"), json!({"return": back, "tender": "invoice"})).await;
    let closing = clerk.post(&till_path(office, "/closing"), json!({"counted": 0})).await;
    assert_eq!(closing["resellers"], -4_500);
    let replica = &show.house.app.replica;
    let name = "Tourist office".to_owned();
    let item = |kind, amount| StatementItem::new(kind, Money { amount, currency: "USD".parse().unwrap() });
    let items = vec![
        item(StatementItemKind::ResellerCommission(name.clone()), 400),
        item(StatementItemKind::ResellerPayment(name), 4_000),
    ];
    let seller = expect_str(&report["resellers"][0]["seller_id"]).parse().unwrap();
    let statement = StatementCommand::record(
        office.venue(),
        seller,
        Initiator::System,
        "May".to_owned(),
        replica.now_ms(),
        items,
    );
    replica.submit(None, Command::Statement(Box::new(statement))).await.unwrap();
    let report = organizer.get(&format!("venues/{}/reports?from=2020-01-01", expect_str(&venue))).await;
    let figures = ["voided", "commission", "remitted", "owed"].map(|name| &report["resellers"][0][name]);
    assert_eq!(json!(figures), json!([9_000, 400, 4_000, 100]));

    // The performance is in two days, so this allotment is due back immediately.
    let due =
        json!({"branch_id": branch, "seats": [show.seat_id(0).await], "back_minutes_before": 3 * 24 * 60});
    organizer.post(&allotments, due).await;
    organizer.poll_until(&allotments, "/items/1/status", json!("reclaimed")).await;
    show.close().await;
}

#[tokio::test]
async fn report_counts_a_resellers_free_tickets_which_have_no_transaction() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let performance = show.performance;
    let mut terms = show.house.app.selling.ledger_performance(performance).unwrap().unwrap().terms;
    terms.prices.iter_mut().for_each(|price| price.amount = 0);
    apply_ledger_command(&show.house, Command::AmendPerformance { performance, terms, keeps_kinds: true })
        .await;
    let venue = clerk.get(&format!("offices/{office}")).await["venue"]["id"].take();
    let named = json!({"name": "Library", "rule": {"share": {"percent": 100, "rows": "B"}}});
    let branch = organizer.post(&format!("venues/{}/branches", expect_str(&venue)), named).await;
    let branch: OfficeId = expect_str(&branch["id"]).parse().unwrap();
    let reseller = organizer.set_up_device(branch, json!({"name": "Shop", "duty": "reseller"})).await;
    let stock = format!("offices/{branch}/stock?performance_id={performance}");
    reseller.poll_until(&stock, "/items/0/free", json!(5)).await;
    reseller.post(&format!("offices/{branch}/sales"), best_seats_sale(performance, 2)).await;

    let report = format!("venues/{}/reports?from=2020-01-01", expect_str(&venue));
    organizer.poll_until(&report, "/resellers/0/tickets", json!(2)).await;
    assert_eq!(organizer.get(&report).await["resellers"][0]["sold"], 0);
    show.close().await;
}

#[tokio::test]
async fn recalled_branch_stops_selling_but_can_void_a_declined_card_sale() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let venue = clerk.get(&format!("offices/{office}")).await["venue"]["id"].take();
    let named = json!({"name": "Foyer", "rule": {"share": {"percent": 100, "rows": "B"}}});
    let branch = organizer.post(&format!("venues/{}/branches", expect_str(&venue)), named).await;
    let branch: OfficeId = expect_str(&branch["id"]).parse().unwrap();
    organizer.add_clerk(branch).await;
    let clerk = organizer.begin_shift(branch).await;
    let stock = format!("offices/{branch}/stock");
    let till_transactions = till_path(branch, "/trades");
    clerk.poll_until(&stock, "/items/0/free", json!(5)).await;
    let sold = clerk
        .post(&till_transactions, json!({"sale": best_seats_sale(show.performance, 1), "tender": "card"}))
        .await;

    let allotments = format!("performances/{}/allotments", show.performance);
    let id = organizer.get(&allotments).await["items"][0]["id"].take();
    organizer.post(&format!("allotments/{}/recall", expect_str(&id)), json!({})).await;
    clerk.poll_until(&stock, "/items/0/free", json!(0)).await;
    let back = json!({"booking_id": sold["booking"]["id"], "reason": "Declined"});
    clerk.post(&till_transactions, json!({"return": back, "tender": "card"})).await;
    organizer.poll_until(&allotments, "/items/0/status", json!("reclaimed")).await;
    assert_eq!(show.seat_statuses().await.0, "ffffffffff");
    show.close().await;
}

#[tokio::test]
async fn guest_who_entered_on_a_lost_branch_sale_is_listed_after_the_seizure() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let venue = clerk.get(&format!("offices/{office}")).await["venue"]["id"].take();
    let named = json!({"name": "Foyer", "rule": {"share": {"percent": 100, "rows": "B"}}});
    organizer.post(&format!("venues/{}/branches", expect_str(&venue)), named).await;
    let performance = show.performance;
    let allotments = format!("performances/{performance}/allotments");
    let door = format!("performances/{performance}/door");
    organizer.poll_until(&allotments, "/items/0/status", json!("allotted")).await;
    let allotment: AllotmentId =
        expect_str(&organizer.get(&allotments).await["items"][0]["id"]).parse().unwrap();

    // The code has a valid signature and the allotment's first id, but neither office has the sale.
    let claims =
        TicketClaims { ticket: allotment.order(0).ticket(0), performance, serial: 0, starts_at_ms: 0 };
    let scan = json!({"code": show.house.app.selling.ticket_keys().sign_code(&claims), "key": "1"});
    assert_eq!(clerk.scan(scan.clone()).await, "admitted");
    let count = format!("{door}/count");
    let conflicts = format!("{door}/objections");
    assert_eq!(organizer.get(&count).await["objections"], 0);
    assert_eq!(organizer.get(&conflicts).await["items"], json!([]));

    organizer.post(&format!("allotments/{allotment}/recall"), json!({"accept_loss": true})).await;
    assert_eq!(organizer.get(&count).await["objections"], 1);
    let listed = organizer.get(&conflicts).await["items"][0].take();
    assert_eq!(listed["ticket"]["id"], json!(claims.ticket));
    assert_eq!(listed["passages"][0]["objection"], "unknown");

    clerk.post("checkins/undo", scan).await;
    assert_eq!(organizer.get(&count).await["objections"], 0);
    assert_eq!(organizer.get(&conflicts).await["items"], json!([]));
    show.close().await;
}

pub(crate) fn operator_client(trio: &ThreeNodeCluster, node: u64) -> OfficeClient {
    OfficeClient { at: trio.town.address(node), bearer: format!("Bearer {}", trio.town.operator_token()) }
}

#[tokio::test(flavor = "multi_thread")]
async fn confined_counter_sells_offline_and_reports_to_the_venue() {
    let mut trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(2).await;
    let allotments = format!("performances/{}/allotments", on_sale.performance);
    let named = json!({"name": "Foyer", "node": trio.town.settings(3).node.name.to_string(), "rule": {"share": {"percent": 50}}});
    let branch = operator_client(&trio, 2).post(&format!("venues/{}/branches", on_sale.venue), named).await;
    let branch: OfficeId = expect_str(&branch["id"]).parse().unwrap();
    operator_client(&trio, 2).add_clerk(branch).await;
    operator_client(&trio, 3)
        .poll_until(&format!("offices/{branch}/stock"), "/items/0/free", json!(10))
        .await;

    for node in [1, 2, 3] {
        trio.town.stop(node).await;
    }
    trio.town.start(3).await;
    let clerk = operator_client(&trio, 3).begin_shift(branch).await;
    let sold = clerk.sell(branch, on_sale.performance, 3).await;

    trio.town.start(1).await;
    trio.town.start(2).await;
    operator_client(&trio, 1).poll_until(&allotments, "/items/0/sold", json!(3)).await;
    assert_eq!(operator_client(&trio, 2).scan(json!({"code": sold["tickets"][0]["code"]})).await, "admitted");
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn venue_with_its_node_down_is_box_office_only_and_its_branch_keeps_selling() {
    let mut trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale_in(3, 2).await;
    let region = operator_client(&trio, 1);
    let performance = on_sale.performance;
    let named = json!({"name": "Town hall", "node": trio.town.settings(1).node.name.to_string(), "rule": {"share": {"percent": 50}}});
    let branch = region.post(&format!("venues/{}/branches", on_sale.venue), named).await;
    let branch: OfficeId = expect_str(&branch["id"]).parse().unwrap();
    region.poll_until(&format!("offices/{branch}/stock"), "/items/0/free", json!(10)).await;
    let says_so = async || {
        let page = test_node::send(
            region.at,
            test_node::with_json_body(build_request("GET", &format!("/performances/{performance}")), ""),
        )
        .await;
        assert!(pages::body_text(&page).contains("seat-map-canvas"), "{page:?}");
        pages::body_text(&page).contains("Box office only")
    };
    assert!(!says_so().await);
    assert_eq!(
        operator_client(&trio, 3).get("accounts/me/bookings").await["items"],
        json!([]),
        "the request is forwarded to a full node"
    );

    trio.town.stop(3).await;
    trio.town
        .wait_until("the node is detected as down", 1, |app| app.is_box_office_only(performance.partition()))
        .await;
    assert!(says_so().await);
    let package = PackageId(performance.0);
    for path in [format!("/packages/{package}"), format!("/packages/{package}/renewal?key=1.1")] {
        let request = build_request("GET", &path).header("accept", "text/html");
        let page = test_node::send(region.at, test_node::with_json_body(request, "")).await;
        assert!(
            page.status == 503 && pages::body_text(&page).contains("<h1>The venue is offline"),
            "{page:?}"
        );
    }
    let checkout = format!("/checkout/{}", HoldId(performance.0));
    for (step, is_payment) in [("", true), ("/changes", false)] {
        let request = build_request("POST", &format!("{checkout}{step}")).header("accept", "text/html");
        let page = test_node::send(region.at, test_node::with_json_body(request, "")).await;
        let text = pages::body_text(&page);
        assert_eq!(text.contains("Nothing was charged"), is_payment, "{page:?}");
        assert!(
            text.contains(&format!("href=\"{checkout}\"")) && text.contains("checkout-outage.js"),
            "{page:?}"
        );
    }
    assert_eq!(region.get(&format!("performances/{performance}/seats")).await["seats"][19]["status"], "free");
    let sold = region.post(&format!("offices/{branch}/sales"), best_seats_sale(performance, 2)).await;

    trio.town.start(3).await;
    assert_eq!(operator_client(&trio, 3).scan(json!({"code": sold["tickets"][0]["code"]})).await, "admitted");
    region.poll_until(&format!("performances/{performance}/allotments"), "/items/0/sold", json!(2)).await;
    trio.close().await;
}
