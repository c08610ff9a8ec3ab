//! Deleting an account while the box office that has its guest orders is offline.

use http_body_util::Full;
use marquee_http::App;
use marquee_ledger::{AccountId, OrderId};
use marquee_services::accounts::{NewAccount, create_account};
use marquee_state::accounts::{Command, Password, Roles, SessionId};
use marquee_state::directory::PENDING_ERASURES_RECORD;
use serde_json::{Value, json};

use crate::box_office::emails::enable_email;
use crate::fixtures::test_node::{build_request, send};
use crate::messaging::transactional_email::wait_for_email;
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
