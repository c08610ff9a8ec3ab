//! The back office of a venue that a confined box office owns.

use http_body_util::Full;
use marquee_cluster::replica::Failure;
use marquee_ledger::{AccountId, OrderId, OrganizationId};
use marquee_replication::NodeId;
use marquee_services::box_office::read_ledger;
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::audit::{AuditEntry, Capacity, Command, PLATFORM_LOG};
use serde_json::{Value, json};

use super::branches::operator_client;
use super::{OfficeClient, expect_str};
use crate::checkout::page::assert_shows;
use crate::fixtures::test_node::{build_request, send};
use crate::packages::till::subscribe;
use crate::recovery::venue_takeover::{BOX_OFFICE_NODE, BoxOfficeCluster};
use crate::web::pages::{Browser, body_text};

/// The owner of the cluster's venues.
const HOST: AccountId = AccountId(1);
const GUEST: AccountId = AccountId(2);

/// Returns a seller's client for the first full node.
fn seller(fair: &BoxOfficeCluster, account: AccountId) -> OfficeClient {
    let app = fair.trio.town.app(1);
    let roles = Roles::default().with(Role::Organizer);
    let (token, _claims) = app.tokens.issue(account, SessionId::random(app.now_ms()), roles, app.now_ms());
    OfficeClient { at: fair.trio.town.address(1), bearer: format!("Bearer {token}") }
}

fn browser(seller: &OfficeClient) -> Browser<'_> {
    let mut browser = Browser::on_host(&seller.at, "localhost");
    browser.cookies.insert("marquee_access".to_owned(), seller.bearer["Bearer ".len()..].to_owned());
    browser
}

/// Returns the action and the detail of a seller's own entries, oldest first, once `last` is stored.
async fn audit_log(seller: &OfficeClient, account: AccountId, last: &str) -> Vec<String> {
    let path = format!("organizations/{}/audit-log", OrganizationId::from_owner(account));
    seller.poll_until(&path, "/items/0/action", json!(last)).await;
    let log = seller.get(&path).await;
    let line = |entry: &Value| format!("{} {}", expect_str(&entry["action"]), expect_str(&entry["detail"]));
    log["items"].as_array().unwrap().iter().rev().map(|entry| line(entry).trim().to_owned()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_sellers_audit_log_has_each_change_and_download_once() {
    let mut fair = BoxOfficeCluster::open_confined().await;
    let [host, guest] = [HOST, GUEST].map(|account| seller(&fair, account));
    let operator = operator_client(&fair.trio, 1);
    let hall = host.get(&format!("performances/{}", fair.on_sale.performance)).await["hall"]["id"].take();
    let event = guest.post("events", json!({"title": "Hamlet", "kind": "theatre"})).await;
    let mut dates = Vec::new();
    for month in ["01", "02"] {
        let performance = json!({
            "event_id": event["id"], "hall_id": hall, "starts_at": format!("2099-{month}-01T19:30"), "currency": "USD",
            "prices": [{"category": "best", "amount": 4_000}],
        });
        dates.push(operator.post("performances", performance).await["id"].take());
    }
    let mut series = json!({
        "name": "Fridays", "performance_ids": dates,
        "prices": [{"category": "best", "concession": "adult", "amount": 6_000}],
    });
    let booked = subscribe(&guest.anonymous(), &guest.post("packages", series.clone()).await).await;
    series["renewal"] = json!({"until": "2098-12-01T00:00:00Z"});
    let package = guest.post("packages", series).await;
    let package = format!("packages/{}", expect_str(&package["id"]));

    for query in ["dry_run=true", ""] {
        let request = build_request("POST", &format!("/v1/{package}/subscriber-imports?{query}"))
            .header("authorization", &guest.bearer);
        let file = Full::from("name,row,seat\nBo,2,9\n");
        let imported = send(guest.at, request.body(file).unwrap()).await;
        assert_eq!(imported.status, 200, "{imported:?}");
    }
    let refunds = format!("bookings/{}/refunds", expect_str(&booked[0]["id"]));
    for (amount, is_accepted) in [(1_000_000, false), (100, true), (100, true)] {
        let refund = json!({"amount": amount, "reason": "Poor view"});
        let response = guest.send_with_key(Some(&format!("refund-{amount}")), "POST", &refunds, refund).await;
        assert_eq!(response.status.is_success(), is_accepted, "{response:?}");
        assert!(!response.headers.contains_key("marquee-audit"));
    }
    assert_eq!(browser(&guest).get(&format!("/organizer/{package}/subscribers.csv")).await.status, 200);

    let log = audit_log(&guest, GUEST, "packages.subscribers.export").await;
    let expected = [
        "packages.subscribers.import subscribers added: 1",
        "bookings.refunds.create",
        "packages.subscribers.export",
    ];
    assert_eq!(log[log.len() - 3..], expected, "{log:?}");
    assert_eq!(log.iter().filter(|line| line.contains("import")).count(), 1, "{log:?}");

    host.add_clerk(fair.on_sale.performance.office()).await;
    let log = audit_log(&host, HOST, "offices.members.create").await;
    assert_eq!(log.len(), 1, "the host does not learn what its guest does: {log:?}");

    Box::pin(assert_offline_action_is_reported(&mut fair)).await;
    Box::pin(assert_only_own_sellers_are_reported(&fair)).await;
    fair.trio.close().await;
}

async fn assert_offline_action_is_reported(fair: &mut BoxOfficeCluster) {
    let on_site = OfficeClient { at: fair.trio.town.address(BOX_OFFICE_NODE), ..seller(fair, HOST) };
    for node in [1, 2] {
        fair.trio.town.stop(node).await;
    }
    let members = format!("offices/{}/members", fair.on_sale.performance.office());
    on_site.post(&members, json!({"name": "North", "duty": "scanner"})).await;
    fair.trio.town.stop(BOX_OFFICE_NODE).await;
    for node in [1, 2, BOX_OFFICE_NODE] {
        fair.trio.town.start(node).await;
    }
    let host = seller(fair, HOST);
    let name = fair.trio.town.settings(BOX_OFFICE_NODE).node.name.to_string();
    let path = format!("organizations/{}/audit-log", OrganizationId::from_owner(HOST));
    host.poll_until(&path, "/items/0/reported_by", json!(name)).await;
    let log = host.get(&path).await;
    assert_eq!(log["items"][0]["action"], "offices.members.create");
    assert_eq!(log["items"][1].get("reported_by"), Some(&Value::Null), "{log}");
    let page = browser(&host).get("/organizer/audit").await;
    assert_shows(&page, 200, &["Reported by the box office computer"]);
}

async fn assert_only_own_sellers_are_reported(fair: &BoxOfficeCluster) {
    let app = fair.trio.town.app(BOX_OFFICE_NODE);
    let [host, guest, stranger] = [HOST, GUEST, AccountId(99)].map(OrganizationId::from_owner);
    let own = Some(NodeId(BOX_OFFICE_NODE));
    for (log, seller, reported_by, is_accepted) in [
        (guest, guest, own, true),
        (stranger, stranger, own, false),
        (stranger, host, own, false),
        (PLATFORM_LOG, host, own, false),
        (host, host, None, false),
        (host, host, Some(NodeId(2)), false),
    ] {
        let entry = AuditEntry {
            id: 1,
            at_ms: app.now_ms(),
            actor: HOST,
            capacity: Capacity::Member,
            organization: Some(seller),
            action: "venues.update".to_owned(),
            target: String::new(),
            request_id: String::new(),
            detail: String::new(),
            reported_by,
        };
        let result = app.replica.submit(None, Command::Append { log, entries: vec![entry] }).await;
        let is_expected = if is_accepted { result.is_ok() } else { matches!(result, Err(Failure::Confined)) };
        assert!(is_expected, "{log}, {seller}, {reported_by:?}: {result:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_customer_of_a_box_offices_order_includes_the_sellers_other_venues() {
    let mut fair = BoxOfficeCluster::open_confined().await;
    let at_box_office = fair.buy(1, 0).await.id;
    fair.on_sale = fair.trio.put_on_sale(2).await;
    let elsewhere = fair.buy(1, 0).await.id;
    let host = seller(&fair, HOST);
    let [path, other_path] = [&at_box_office, &elsewhere].map(|id| format!("bookings/{id}/customer"));
    host.poll_until(&path, "/incomplete", json!(false)).await;
    host.send_ok("PATCH", &other_path, json!({"note": "Owes a coat"})).await;

    let page = browser(&host).get(&format!("/organizer/orders/{at_box_office}/customer")).await;
    assert_shows(&page, 200, &["Owes a coat", &elsewhere]);
    assert!(!body_text(&page).contains("could not be reached"));

    host.send_ok("PATCH", &path, json!({"note": ""})).await;
    let stored = read_ledger(&fair.trio.town.app(1).replica, |ledger| {
        ledger.order_supplement(elsewhere.parse().unwrap())
    });
    assert_eq!(stored.unwrap().contact.note.text, "");
    let log = audit_log(&host, HOST, "bookings.customer.update").await;
    assert_eq!(log.len(), 2, "{log:?}");

    let on_site = OfficeClient { at: fair.trio.town.address(BOX_OFFICE_NODE), ..host.clone() };
    let renamed = on_site.send_ok("PATCH", &path, json!({"name": "Gil Guest"})).await;
    assert_eq!(
        (&renamed["incomplete"], &host.get(&other_path).await["name"]),
        (&json!(false), &json!("Gil Guest"))
    );
    let [download, erasure] = ["export", "erasure"].map(|action| format!("customers/{elsewhere}/{action}"));
    assert_eq!(on_site.get(&download).await["bookings"].as_array().unwrap().len(), 2);
    fair.trio.town.stop(BOX_OFFICE_NODE).await;
    host.send("POST", &erasure, json!({})).await.assert_problem(503, "result-incomplete");
    assert_eq!(host.get(&other_path).await["name"], "Gil Guest");
    let venue = at_box_office.parse::<OrderId>().unwrap().partition();
    fair.trio.town.wait_until("the box office is offline", 1, |app| app.is_box_office_only(venue)).await;
    assert_shows(&browser(&host).get("/organizer/box-office").await, 200, &["Offline: no online sales"]);
    fair.trio.town.start(BOX_OFFICE_NODE).await;
    host.poll_until(&other_path, "/incomplete", json!(false)).await;
    host.post(&format!("customers/{at_box_office}/erasure"), json!({})).await;
    for path in [path, other_path] {
        host.send("GET", &path, Value::Null).await.assert_problem(404, "unknown-order");
    }
    let log = audit_log(&host, HOST, "customers.erasure.create").await;
    assert_eq!(log[3..], ["customers.data.export", "customers.erasure.create 2 records"]);
    fair.trio.close().await;
}
