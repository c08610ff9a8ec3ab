//! The old barcodes of imported tickets at the door.

use http_body_util::Full;
use marquee_config::Settings;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::{OrganizationId, PerformanceId};
use marquee_services::box_office::read_ledger;
use marquee_services::door::old_barcodes::barcode_digest;
use marquee_state::accounts::{Role, Roles, SessionId};
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::box_office::branches::operator_client;
use crate::box_office::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::{self, build_request};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::web::pages::body_text;

const BARCODES: [&str; 4] = ["004711000001", "7-4K2PQ", "tkt_Old", "https://example.org/t?id=ü"];

/// Imports one order for each of the [`BARCODES`] into a row of seats.
async fn import(organizer: &OfficeClient, performance: PerformanceId, row: &str) -> Value {
    let rows: Vec<String> = (1..)
        .zip(BARCODES)
        .map(|(seat, barcode)| {
            format!("{seat},{row},{seat},45,paid,yes,Olga Olsen,olga@example.org,{barcode}")
        })
        .collect();
    let file = format!("order,row,seat,price,status,consent,name,email,barcode\n{}", rows.join("\n"));
    let request = build_request("POST", &format!("/v1/order-imports?performance={performance}"))
        .header("authorization", organizer.bearer.as_str());
    let result = test_node::send(organizer.at, request.body(Full::from(file)).unwrap()).await.json();
    assert_eq!(result["tickets"]["imported"], 4, "{result}");
    result
}

/// Returns the booking of a barcode as its buyer sees it, and the buyer's token.
async fn booking_of(show: &SalesFixture, barcode: &str) -> (Value, String) {
    let order = read_ledger(&show.house.app.replica, |ledger| {
        ledger.order(ledger.ticket_by_barcode(show.performance, barcode)?.unwrap().order())
    });
    let order = order.unwrap().unwrap();
    let token = guest_tokens::encode(order.secret);
    let booking =
        show.get(&format!("/v1/bookings/{}", order.id), &[("x-order-token", token.as_str())]).await.json();
    (booking, token)
}

#[tokio::test]
async fn old_numbers_and_barcodes_find_their_order() {
    let (show, office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    import(&organizer, show.performance, "A").await;
    let search = format!("offices/{office}/bookings?q=");
    for (text, barcode) in [("4711+000001", BARCODES[0]), ("TKT_old", BARCODES[2]), ("%230004", BARCODES[3])]
    {
        let (booking, _token) = booking_of(&show, barcode).await;
        let found = clerk.get(&format!("{search}{text}")).await;
        assert_eq!(found["items"][0]["id"], booking["id"], "{text}");
        assert_eq!(found["items"][1], Value::Null, "{text}");
    }
    assert_eq!(clerk.get(&format!("{search}4711")).await["items"], json!([]));
    let export = organizer_browser(&show.house).get("/organizer/orders.csv?q=tkt_Old").await;
    assert!(body_text(&export).ends_with(",3,0.00,0.00,,,Olga Olsen\r\n"), "{}", body_text(&export));
    show.close().await;
}

#[tokio::test]
async fn old_and_new_code_share_one_admission() {
    let (show, _office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    import(&organizer, show.performance, "A").await;
    let elsewhere = json!({"code": BARCODES[0], "performance_ids": [show.other_performance]});
    assert_eq!(clerk.scan(elsewhere.clone()).await, "other_date");
    assert_eq!(clerk.scan(json!({"code": "4711000001"})).await, "forged");
    for barcode in BARCODES {
        let (booking, _token) = booking_of(&show, barcode).await;
        let codes = [json!(format!("{barcode}\r\n")), booking["tickets"][0]["code"].clone(), json!(barcode)];
        let scans = codes.map(|code| json!({"code": code, "performance_ids": [show.performance]}));
        let scans = json!({"scans": scans});
        let verdicts = clerk.post("checkins/batch", scans).await;
        let results = [0_usize, 1, 2].map(|nth| expect_str(&verdicts["items"][nth]["result"]));
        assert_eq!(results, ["admitted", "used", "used"], "{barcode}");
    }

    let offline = json!({"code": BARCODES[0], "performance_ids": [show.performance], "key": "1", "at": "2099-01-01T00:00:00Z"});
    for _twice in 0..2 {
        let verdict = organizer.post("checkins", offline.clone()).await;
        assert_eq!(verdict["count"], json!({"admitted": 4, "inside": 5, "objections": 1}));
    }
    // A season pass has the same barcode for each performance.
    import(&organizer, show.other_performance, "A").await;
    assert_eq!(clerk.scan(elsewhere).await, "admitted");
    show.close().await;
}

#[tokio::test]
async fn cancellation_exchange_and_transfer_revoke_the_barcode() {
    let (show, office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    import(&organizer, show.performance, "A").await;
    let (canceled, _token) = booking_of(&show, BARCODES[0]).await;
    organizer.post(&format!("bookings/{}/cancellation", expect_str(&canceled["id"])), json!({})).await;

    let (exchanged, _token) = booking_of(&show, BARCODES[1]).await;
    let sale = best_seats_sale(show.performance, 1);
    let back = json!({"booking_id": exchanged["id"], "reason": "View"});
    let exchange = json!({"is_exchange": true, "sale": sale, "return": back, "tender": "cash"});
    clerk.post(&till_path(office, "/trades"), exchange).await;

    let (transferred, token) = booking_of(&show, BARCODES[2]).await;
    let path = format!("/v1/tickets/{}", expect_str(&transferred["tickets"][0]["id"]));
    let mut recipient = json!({"email": "gus@example.org", "name": "Gus"});
    let offered =
        show.post(&format!("{path}/transfer"), &[("x-order-token", token.as_str())], &recipient).await;
    recipient["token"] = offered.json()["offer"]["token"].take();
    assert_eq!(show.post(&format!("{path}/acceptance"), &[], &recipient).await.status, 200);

    let manifest = clerk.get(&format!("performances/{}/door", show.performance)).await;
    for (barcode, reason) in BARCODES.into_iter().zip(["cancelled", "cancelled", "given_away"]) {
        assert_eq!(clerk.scan(json!({"code": barcode})).await, reason);
        let listed = &manifest["old_barcodes"]["tickets"][barcode_digest(show.performance, barcode)];
        let revoked =
            manifest["revoked"].as_array().unwrap().iter().find(|ticket| ticket["id"] == listed["id"]);
        assert_eq!(revoked.unwrap()["reason"], reason);
    }
    show.close().await;
}

#[tokio::test]
async fn manifest_sends_barcodes_once_and_drops_them_after_an_undo() {
    let (show, _office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let door = format!("performances/{}/door", show.performance);
    assert_eq!(clerk.get(&door).await.get("old_barcodes"), None);
    let imported = import(&organizer, show.performance, "A").await;
    let listed = clerk.get(&door).await["old_barcodes"].take();
    assert_eq!(listed["tickets"].as_object().unwrap().len(), 4);
    let refresh = format!("{door}?barcodes_version={}", expect_str(&listed["version"]));
    assert_eq!(clerk.get(&refresh).await["old_barcodes"], json!({"version": listed["version"]}));

    organizer.post(&format!("order-imports/{}/undo", expect_str(&imported["id"])), Value::Null).await;
    assert_eq!(clerk.get(&refresh).await["old_barcodes"]["tickets"], json!({}));
    assert_eq!(clerk.scan(json!({"code": BARCODES[0]})).await, "forged");
    show.close().await;
}

#[tokio::test]
async fn barcode_unlocks_neither_personal_data_nor_the_new_code() {
    let (show, office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    import(&organizer, show.performance, "A").await;
    let phone = organizer.set_up_device(office, json!({"name": "Phone", "duty": "scanner"})).await;
    let barcode = BARCODES[0];
    let door = format!("performances/{}/door", show.performance);
    let verdict = phone.check_in(json!({"code": barcode})).await;
    assert_eq!(verdict["result"], "admitted");
    let manifest = phone.get(&door).await;
    let received = format!("{verdict}{manifest}");
    for secret in ["Olga Olsen", "olga@", "MQ1.", barcode] {
        assert!(!received.contains(secret), "{secret} in {received}");
    }
    assert_eq!(clerk.check_in(json!({"code": barcode})).await["ticket"]["name"], "Olga Olsen");

    let (booking, token) = booking_of(&show, barcode).await;
    let ticket = format!("/v1/tickets/{}", expect_str(&verdict["ticket"]["id"]));
    for path in [format!("/v1/bookings/{}", expect_str(&booking["id"])), format!("{ticket}/qr.svg"), ticket] {
        assert_eq!(show.get(&path, &[("x-order-token", token.as_str())]).await.status, 200, "{path}");
        let guessed = show.get(&path, &[("x-order-token", barcode), ("x-ticket-token", barcode)]).await;
        assert!(guessed.status.is_client_error(), "{path}: {guessed:?}");
    }
    show.close().await;
}

#[tokio::test]
async fn imported_orders_have_their_own_channel_and_undated_consent() {
    let (show, _office, organizer, _clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    import(&organizer, show.performance, "A").await;
    let orders = format!("organizations/{}/orders", OrganizationId::from_owner(ORGANIZER));
    for query in ["", "?channel=import"] {
        organizer.poll_until(&format!("{orders}{query}"), "/items/3/channel", json!("import")).await;
    }
    assert_eq!(organizer.get(&format!("{orders}?channel=online")).await["items"], json!([]));
    let customer = organizer.get("customers").await["items"][0].take();
    assert_eq!(
        (&customer["marketing_consent"], &customer["marketing_consent_at"]),
        (&json!(true), &Value::Null)
    );
    show.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn barcodes_work_through_any_node_and_at_an_offline_box_office() {
    let mut trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale_in(2, 2).await;
    let performance = on_sale.performance;
    let office = on_sale.performance.office();
    let app = trio.town.app(1);
    let roles = Roles::default().with(Role::Organizer);
    let (token, _claims) = app.tokens.issue(ORGANIZER, SessionId::random(app.now_ms()), roles, app.now_ms());
    let organizer = OfficeClient { at: trio.town.address(2), bearer: format!("Bearer {token}") };
    import(&organizer, performance, "1").await;
    let operator = operator_client(&trio, 1);
    assert_eq!(
        operator.scan(json!({"code": BARCODES[0], "performance_ids": [performance]})).await,
        "admitted"
    );
    operator.add_clerk(office).await;
    trio.move_venue(&on_sale, 3).await;
    let clerk = operator_client(&trio, 3).begin_shift(office).await;

    for node in [2, 1] {
        trio.town.stop(node).await;
    }
    for (barcode, result) in [(BARCODES[0], "used"), (BARCODES[1], "admitted"), (BARCODES[1], "used")] {
        assert_eq!(clerk.scan(json!({"code": barcode})).await, result);
    }
    trio.close().await;
}
