//! Branches: resellers, and counters that go offline.

use marquee_config::Settings;
use marquee_ledger::OfficeId;
use serde_json::{Value, json};

use super::{Person, best, counter, text, till};
use crate::house::{self, ask};
use crate::pages;
use crate::trio::Trio;

#[tokio::test]
async fn a_reseller_sells_its_share_and_gives_back_the_rest() {
    let (show, office, organizer, clerk) = counter(Settings::default()).await;
    let venue = clerk.reads(&format!("offices/{office}")).await["venue"]["id"].take();
    let (branches, allotments) = (
        format!("venues/{}/branches", text(&venue)),
        format!("performances/{}/allotments", show.performance),
    );
    let named =
        json!({"name": "Tourist office", "limit": 4, "rule": {"share": {"percent": 100, "rows": "b – B"}}});
    let branch = organizer.posts(&branches, named.clone()).await;
    assert_eq!(organizer.posts(&branches, named).await, branch);
    let branch: OfficeId = text(&branch["id"]).parse().unwrap();
    let reseller = organizer.sets_up(branch, json!({"name": "Shop", "duty": "reseller"})).await;
    let (stock, sales) = (
        format!("offices/{branch}/stock?performance_id={}", show.performance),
        format!("offices/{branch}/sales"),
    );
    reseller.awaits(&stock, "/items/0/free", json!(4)).await;
    let more = json!({"branch_id": branch, "seats": [show.seat(0).await]});
    organizer.tries("POST", &allotments, more).await.problem(409, "allotment-limit");

    let sold = reseller.posts(&sales, best(show.performance, 2)).await;
    let voided = reseller.posts(&sales, best(show.performance, 1)).await;
    reseller.posts(&format!("offices/{branch}/voids"), json!({"booking_id": voided["id"]})).await;
    reseller.tries("GET", &format!("offices/{office}/bookings"), Value::Null).await.problem(403, "forbidden");
    let id = organizer.reads(&allotments).await["items"][0]["id"].take();
    organizer.posts(&format!("allotments/{}/recall", text(&id)), json!({})).await;
    organizer.awaits(&allotments, "/items/0/status", json!("reclaimed")).await;
    reseller.awaits(&stock, "/items", json!([])).await;
    assert_eq!(show.statuses().await.0, "fffffbbfff");
    assert_eq!(clerk.scans(json!({"code": sold["tickets"][1]["code"]})).await, "admitted");
    assert_eq!(clerk.scans(json!({"code": voided["tickets"][0]["code"]})).await, "cancelled");

    // The performance is in two days, so this allotment is due back immediately.
    let due = json!({"branch_id": branch, "seats": [show.seat(0).await], "back_minutes_before": 3 * 24 * 60});
    organizer.posts(&allotments, due).await;
    organizer.awaits(&allotments, "/items/1/status", json!("reclaimed")).await;
    show.close().await;
}

#[tokio::test]
async fn recalled_branch_stops_selling_but_can_void_a_declined_card_sale() {
    let (show, office, organizer, clerk) = counter(Settings::default()).await;
    let venue = clerk.reads(&format!("offices/{office}")).await["venue"]["id"].take();
    let named = json!({"name": "Foyer", "rule": {"share": {"percent": 100, "rows": "B"}}});
    let branch = organizer.posts(&format!("venues/{}/branches", text(&venue)), named).await;
    let branch: OfficeId = text(&branch["id"]).parse().unwrap();
    organizer.hires(branch).await;
    let clerk = organizer.begins_shift(branch).await;
    let (stock, trades) = (format!("offices/{branch}/stock"), till(branch, "/trades"));
    clerk.awaits(&stock, "/items/0/free", json!(5)).await;
    let sold = clerk.posts(&trades, json!({"sale": best(show.performance, 1), "tender": "card"})).await;

    let allotments = format!("performances/{}/allotments", show.performance);
    let id = organizer.reads(&allotments).await["items"][0]["id"].take();
    organizer.posts(&format!("allotments/{}/recall", text(&id)), json!({})).await;
    clerk.awaits(&stock, "/items/0/free", json!(0)).await;
    let back = json!({"booking_id": sold["booking"]["id"], "reason": "Declined"});
    clerk.posts(&trades, json!({"return": back, "tender": "card"})).await;
    organizer.awaits(&allotments, "/items/0/status", json!("reclaimed")).await;
    assert_eq!(show.statuses().await.0, "ffffffffff");
    show.close().await;
}

fn operator(trio: &Trio, node: u64) -> Person {
    Person { at: trio.town.address(node), bearer: format!("Bearer {}", trio.town.operator()) }
}

#[tokio::test(flavor = "multi_thread")]
async fn confined_counter_sells_offline_and_reports_to_the_venue() {
    let mut trio = Trio::with_confined().await;
    let on_sale = trio.sell(2).await;
    let allotments = format!("performances/{}/allotments", on_sale.performance);
    let named = json!({"name": "Foyer", "node": trio.town.settings(3).node.name.to_string(), "rule": {"share": {"percent": 50}}});
    let branch = operator(&trio, 2).posts(&format!("venues/{}/branches", on_sale.venue), named).await;
    let branch: OfficeId = text(&branch["id"]).parse().unwrap();
    operator(&trio, 2).hires(branch).await;
    operator(&trio, 3).awaits(&format!("offices/{branch}/stock"), "/items/0/free", json!(10)).await;

    for node in [1, 2, 3] {
        trio.town.stop(node).await;
    }
    trio.town.start(3).await;
    let clerk = operator(&trio, 3).begins_shift(branch).await;
    let sold = clerk.sells(branch, on_sale.performance, 3).await;

    trio.town.start(1).await;
    trio.town.start(2).await;
    operator(&trio, 1).awaits(&allotments, "/items/0/sold", json!(3)).await;
    assert_eq!(operator(&trio, 2).scans(json!({"code": sold["tickets"][0]["code"]})).await, "admitted");
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn venue_with_its_node_down_is_box_office_only_and_its_branch_keeps_selling() {
    let mut trio = Trio::with_confined().await;
    let on_sale = trio.sell_in(3, 2).await;
    let (region, performance) = (operator(&trio, 1), on_sale.performance);
    let named = json!({"name": "Town hall", "node": trio.town.settings(1).node.name.to_string(), "rule": {"share": {"percent": 50}}});
    let branch = region.posts(&format!("venues/{}/branches", on_sale.venue), named).await;
    let branch: OfficeId = text(&branch["id"]).parse().unwrap();
    region.awaits(&format!("offices/{branch}/stock"), "/items/0/free", json!(10)).await;
    let says_so = async || {
        let page =
            house::send(region.at, house::json(ask("GET", &format!("/performances/{performance}")), ""))
                .await;
        assert!(pages::text(&page).contains("seat-map-canvas"), "{page:?}");
        pages::text(&page).contains("Box office only")
    };
    assert!(!says_so().await);
    assert_eq!(
        operator(&trio, 3).reads("accounts/me/bookings").await["items"],
        json!([]),
        "the request is forwarded to a full node"
    );

    trio.town.stop(3).await;
    trio.town
        .until("the node is detected as down", 1, |app| app.is_box_office_only(performance.partition()))
        .await;
    assert!(says_so().await);
    assert_eq!(
        region.reads(&format!("performances/{performance}/seats")).await["seats"][19]["status"],
        "free"
    );
    let sold = region.posts(&format!("offices/{branch}/sales"), best(performance, 2)).await;

    trio.town.start(3).await;
    assert_eq!(operator(&trio, 3).scans(json!({"code": sold["tickets"][0]["code"]})).await, "admitted");
    region.awaits(&format!("performances/{performance}/allotments"), "/items/0/sold", json!(2)).await;
    trio.close().await;
}
