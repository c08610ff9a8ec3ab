//! Deleting an account whose guest data is left to a pending erasure, as when its box office is offline.

use http_body_util::Full;
use marquee_http::App;
use marquee_ledger::customers::MAX_SHARING;
use marquee_ledger::{AccountId, OrderId};
use marquee_services::accounts::{NewAccount, create_account};
use marquee_state::accounts::{Command, Password, Role, Roles, SessionId};
use marquee_state::directory::PENDING_ERASURES_RECORD;
use serde_json::{Value, json};

use crate::box_office::emails::enable_email;
use crate::box_office::open_till;
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{build_request, send};
use crate::messaging::transactional_email::wait_for_email;
use crate::packages::pages::{IMPORTING, Season};
use crate::recovery::venue_takeover::BoxOfficeCluster;

pub(crate) async fn create_confirmed_account(app: &App, email: &str) -> AccountId {
    let new = NewAccount {
        email: email.parse().unwrap(),
        name: "Guest".parse().unwrap(),
        zip: None,
        password: Password::new("correct horse"),
    };
    let account = create_account(&app.replica, &app.passwords, None, new, Roles::default()).await.unwrap();
    let confirm = Command::ProveAddress { account: account.id, email: account.email };
    app.replica.submit_accounts(None, confirm).await.unwrap().unwrap();
    account.id
}

fn is_erased(app: &App, order: &str) -> bool {
    let id: OrderId = order.parse().unwrap();
    let snapshot = app.replica.snapshot().unwrap();
    let ledger = snapshot.ledger().unwrap();
    ledger.order(id).unwrap().unwrap().buyer.email.is_empty()
}

fn has_no_pending_email(app: &App) -> bool {
    let snapshot = app.replica.snapshot().unwrap();
    let record = snapshot.directory().named_record(PENDING_ERASURES_RECORD).unwrap();
    record.version > 0 && !String::from_utf8_lossy(&record.value).contains("@example.com")
}

#[tokio::test(flavor = "multi_thread")]
async fn earlier_guest_orders_of_a_deleted_account_are_erased_when_their_office_returns() {
    let mut cluster = BoxOfficeCluster::open_confined().await;
    // The e-mail records lack this order, as they lack an imported one.
    let first = cluster.buy(1, 0).await;
    let catcher = enable_email(&mut cluster).await;
    let second = cluster.buy(1, 1).await;
    wait_for_email(&catcher, "guest-1@example.com", "Your tickets: Harbour Lights").await;
    let first_account = create_confirmed_account(cluster.trio.town.app(1), "guest-0@example.com").await;
    let second_account = create_confirmed_account(cluster.trio.town.app(1), "guest-1@example.com").await;
    cluster.trio.town.stop(3).await;

    // The second account's request lacks the password, so it must erase nothing.
    let app = cluster.trio.town.app(1);
    let now_ms = app.now_ms();
    let (token, _claims) =
        app.tokens.issue(second_account, SessionId::random(now_ms), Roles::default(), now_ms);
    let request =
        build_request("DELETE", "/v1/accounts/me").header("authorization", format!("Bearer {token}"));
    let rejected = send(cluster.trio.town.address(1), request.body(Full::default()).unwrap()).await;
    rejected.assert_problem(403, "password-wrong");
    let path = format!("/v1/accounts/{first_account}");
    let deleted = cluster.send_as_operator(1, "DELETE", &path, &Value::Null).await;
    assert_eq!(deleted.status, 204, "{deleted:?}");

    cluster.trio.town.start(3).await;
    let town = &cluster.trio.town;
    town.wait_until_formed().await;
    town.wait_for_leader(3, 3).await;
    town.wait_until("the first order is erased", 3, |app| is_erased(app, &first.id)).await;
    assert!(!is_erased(town.app(3), &second.id));

    // Completing the second deletion only now ensures that the retry sees an order from after the request.
    town.wait_until("the box office has its providers", 3, |app| app.outbox.providers().sends_email).await;
    let hold = cluster.hold(1, 2).await.json();
    let form = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "guest-1@example.com", "name": "Guest 1",
    });
    let later = cluster.post(1, "/v1/bookings", &form).await.json();
    let delete = Command::Delete { account: second_account, version: None, credential: None };
    town.app(1).replica.submit_accounts(None, delete).await.unwrap().unwrap();
    town.wait_until("no erasure is pending", 1, has_no_pending_email).await;
    assert!(is_erased(town.app(3), &second.id));
    assert!(!is_erased(town.app(3), later["id"].as_str().unwrap()));
    cluster.trio.close().await;
}

#[tokio::test]
async fn a_pending_erasure_leaves_the_other_names_of_an_agency() {
    let show = Box::pin(SalesFixture::without_webhooks()).await;
    let app = &show.house.app;
    let (_office, seller, _clerk) = open_till(&show).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&[IMPORTING[0], IMPORTING[1], ("price.floor.adult", "20")]).await;
    let import = async |email: &str, names: &[String]| {
        let rows: Vec<String> = names.iter().map(|name| format!("{name},{email},Floor")).collect();
        let result = season.import(&package, "", &format!("name,email,area\n{}", rows.join("\n"))).await;
        assert_eq!(result["counts"]["imported"], names.len(), "{result}");
    };
    // A rejected deletion leaves its pending erasure, and erases nothing.
    let request_deletion = async |email: &str| {
        let account = create_confirmed_account(app, email).await;
        let request =
            build_request("DELETE", "/v1/accounts/me").header("authorization", show.bearer(account, &[]));
        show.house.send(request.body(Full::default()).unwrap()).await.assert_problem(403, "password-wrong");
        account
    };
    let own_name = ["Guest".to_owned()];
    let clients: Vec<String> = (0..MAX_SHARING).map(|number| format!("Client {number}")).collect();

    // The first request finds too many names. Once the account's own is erased, a search finds only ten.
    import("agency@example.com", &own_name).await;
    import("agency@example.com", &clients).await;
    let agency = request_deletion("agency@example.com").await;
    let record = app.replica.snapshot().unwrap().directory().named_record(PENDING_ERASURES_RECORD).unwrap();
    assert!(String::from_utf8_lossy(&record.value).contains("agency@example.com"));

    // The second request finds one name, as if the others were at an offline venue.
    import("hotel@example.com", &own_name).await;
    let hotel = request_deletion("hotel@example.com").await;
    import("hotel@example.com", &clients).await;

    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let path = format!("/v1/accounts/{agency}");
    let deleted = show.send("DELETE", &path, &[("authorization", operator.as_str())], &Value::Null).await;
    assert_eq!(deleted.status, 204, "{deleted:?}");
    let delete = Command::Delete { account: hotel, version: None, credential: None };
    app.replica.submit_accounts(None, delete).await.unwrap().unwrap();
    let finished = async {
        while !has_no_pending_email(app) {
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    };
    with_timeout("no erasure is pending", finished).await;
    let renewals = seller.get(&format!("{}/renewals", &package[1..])).await;
    assert_eq!(renewals["items"].as_array().unwrap().len(), 2 * MAX_SHARING, "{renewals}");
    assert!(!renewals.to_string().contains("Guest"), "{renewals}");
    show.close().await;
}
