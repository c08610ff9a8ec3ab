//! The effect of an account's new e-mail address, its deletion and a guest's erasure on sellers' customers.

use marquee_http::App;
use marquee_ledger::customers::Customer;
use marquee_ledger::{AccountId, OrderId};
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::box_office::read_ledger;
use marquee_state::accounts::command::UpdateAccount;
use marquee_state::accounts::{Command, EmailAddress, Password, Role, Roles, SessionId};
use marquee_state::directory::PENDING_EMAIL_CHANGES_RECORD;
use marquee_state::messages::Topic;
use serde_json::{Value, json};

use super::{OfficeClient, expect_str, open_till, till_path};
use crate::customers::audiences::{all_items, buy, sell};
use crate::customers::consent::{stop_announcements, stopped_topics};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::messaging::transactional_email::start_with_mail;
use crate::packages::pages::{IMPORTING, Season};
use crate::privacy::account_deletion::create_confirmed_account;
use crate::recovery::venue_takeover::BoxOfficeCluster;

const SUBSCRIBERS: &str =
    "Name;E-mail;Row;Seat\nAda;ada@example.com;A;1\nBo Lee;lee@example.com;B;1\nCy Lee;lee@example.com;B;2\n";

async fn change_email(app: &App, account: AccountId, email: &str) {
    let email: EmailAddress = email.parse().unwrap();
    let update = UpdateAccount {
        account,
        version: None,
        credential: None,
        email: None,
        name: None,
        zip: None,
        password: None,
        keep: None,
        next_email: Some(email.clone()),
    };
    app.replica.submit_accounts(None, Command::Update(update)).await.unwrap().unwrap();
    let now_ms = app.now_ms();
    let (_token, claims) = app.tokens.issue(account, SessionId::random(now_ms), Roles::default(), now_ms);
    let link = AccountLink::new(account, LinkAction::ProveAddress, &email, now_ms);
    app.accounts().verify_email(&claims, Some(link)).await.unwrap();
}

fn buyer_email(app: &App, order: &str) -> String {
    let id: OrderId = order.parse().unwrap();
    read_ledger(&app.replica, |ledger| ledger.order(id)).unwrap().unwrap().buyer.email
}

fn has_no_pending_change(app: &App) -> bool {
    let snapshot = app.replica.snapshot().unwrap();
    let record = snapshot.directory().named_record(PENDING_EMAIL_CHANGES_RECORD).unwrap();
    !record.value.contains(&b'@')
}

fn customers(show: &SalesFixture) -> Vec<Customer> {
    let venue = show.performance.partition();
    read_ledger(&show.house.app.replica, |ledger| ledger.customers(venue, None, usize::MAX)).unwrap()
}

async fn eventually(condition: impl Fn() -> bool) {
    let wait = async {
        while !condition() {
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    };
    with_timeout("the condition holds", wait).await;
}

/// Adds a reservation and a sale without an e-mail address to the customer of an order.
async fn add_records(show: &SalesFixture, clerk: &OfficeClient, order: &str) -> String {
    let selection = json!({"best_available": {"quantity": 1}});
    let reservation = json!({"selection": selection, "name": "Mum", "customer": order});
    clerk.post(&format!("performances/{}/reservations", show.performance), reservation).await;
    let sale =
        json!({"performance_id": show.performance, "selection": selection, "name": "Mum", "customer": order});
    let till_transactions = till_path(show.performance.office(), "/trades");
    expect_str(
        &clerk.post(&till_transactions, json!({"sale": sale, "tender": "cash"})).await["booking"]["id"],
    )
    .to_owned()
}

#[tokio::test]
async fn bookings_renewals_and_consent_follow_an_account_and_its_revert() {
    let show = SalesFixture::without_webhooks().await;
    let app = &show.house.app;
    let (_office, seller, _clerk) = open_till(&show).await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    season.import(&package, "", SUBSCRIBERS).await;
    let buyer = json!({"email": "ada@example.com", "name": "Ada", "marketing_consent": true});
    let booking = buy(&show, show.performance, buyer).await;
    let ada = create_confirmed_account(app, "ada@example.com").await;
    let lee = create_confirmed_account(app, "lee@example.com").await;
    let renewal_emails = async || {
        let renewals = seller.get(&format!("{}/renewals", &package[1..])).await;
        let items = renewals["items"].as_array().unwrap();
        let mut emails: Vec<String> =
            items.iter().map(|item| expect_str(&item["email"]).to_owned()).collect();
        emails.sort();
        emails
    };

    change_email(app, ada, "eve@example.org").await;
    change_email(app, lee, "bo@example.org").await;
    eventually(|| has_no_pending_change(app)).await;
    assert_eq!(buyer_email(app, expect_str(&booking["id"])), "eve@example.org");
    // The renewals of a shared e-mail address stay.
    assert_eq!(renewal_emails().await, ["eve@example.org", "lee@example.com", "lee@example.com"]);
    assert_eq!(seller.get("customers?marketing_consent=true").await["items"][0]["email"], "eve@example.org");
    let ended = all_items(&seller, "consent-withdrawals?since=").await;
    assert_eq!(
        (&ended[0]["email"], &ended[0]["reason"]),
        (&json!("ada@example.com"), &json!("email_changed"))
    );

    let link =
        AccountLink::new(ada, LinkAction::KeepAddress, &"ada@example.com".parse().unwrap(), app.now_ms());
    app.accounts().revert_email_change(Some(link), Password::new("a staple of horses")).await.unwrap();
    eventually(|| has_no_pending_change(app)).await;
    assert_eq!(buyer_email(app, expect_str(&booking["id"])), "ada@example.com");
    assert_eq!(renewal_emails().await[0], "ada@example.com");
    let ended = all_items(&seller, "consent-withdrawals?since=").await;
    assert_eq!((ended.len(), &ended[0]["email"]), (1, &json!("eve@example.org")));

    // An erasure also removes the former e-mail addresses.
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let deleted = show
        .send("DELETE", &format!("/v1/accounts/{ada}"), &[("authorization", &operator)], &Value::Null)
        .await;
    assert_eq!(deleted.status, 204, "{deleted:?}");
    eventually(|| buyer_email(app, expect_str(&booking["id"])).is_empty()).await;
    let ended = all_items(&seller, "consent-withdrawals?since=").await;
    assert_eq!((ended.len(), &ended[0]["email"], &ended[0]["booking_id"]), (1, &Value::Null, &booking["id"]));
    show.close().await;
}

#[tokio::test]
async fn an_opt_out_from_one_seller_follows_an_account() {
    let (show, catcher) = Box::pin(start_with_mail()).await;
    let app = &show.house.app;
    let (_office, seller, _clerk) = open_till(&show).await;
    buy(&show, show.performance, json!({"email": "ada@example.com", "name": "Ada"})).await;
    stop_announcements(&show, &catcher, &seller, "ada@example.com").await;
    let ada = create_confirmed_account(app, "ada@example.com").await;

    change_email(app, ada, "eve@example.org").await;
    eventually(|| has_no_pending_change(app)).await;
    assert_eq!(stopped_topics(&show, "eve@example.org").await, [Topic::Announcements]);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_box_office_that_was_offline_gets_the_accounts_last_email_address() {
    let mut cluster = BoxOfficeCluster::open_confined().await;
    let order = cluster.buy(1, 0).await;
    let account = create_confirmed_account(cluster.trio.town.app(1), "guest-0@example.com").await;
    cluster.trio.town.stop(3).await;
    change_email(cluster.trio.town.app(1), account, "second@example.com").await;
    change_email(cluster.trio.town.app(1), account, "third@example.com").await;

    cluster.trio.town.start(3).await;
    let town = &cluster.trio.town;
    town.wait_until_formed().await;
    town.wait_for_leader(3, 3).await;
    town.wait_until("the order has followed", 3, |app| buyer_email(app, &order.id) == "third@example.com")
        .await;
    town.wait_until("no change is pending", 1, has_no_pending_change).await;
    cluster.trio.close().await;
}

#[tokio::test]
async fn erasing_a_guest_or_deleting_an_account_erases_their_customer_with_all_own_records() {
    let (show, _catcher) = Box::pin(start_with_mail()).await;
    let app = &show.house.app;
    let (_office, _seller, clerk) = open_till(&show).await;
    let mut linked = Vec::new();
    for (name, email) in [("Ann", "ann@example.com"), ("Bo", "bo@example.com")] {
        let order = sell(&show, &clerk, name, email).await;
        linked.push(add_records(&show, &clerk, &order).await);
    }
    sell(&show, &clerk, "Cy", "cy@example.com").await;
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let operator = [("authorization", operator.as_str())];

    let report =
        show.post("/v1/guest-erasures", &operator, &json!({"email": "ann@example.com"})).await.json();
    assert_eq!(report["has_more"], false, "{report}");
    assert!(report.to_string().contains(&linked[0]), "{report}");
    assert_eq!(customers(&show).iter().map(|customer| &customer.name).collect::<Vec<_>>(), ["Bo", "Cy"]);

    let bo = create_confirmed_account(app, "bo@example.com").await;
    assert_eq!(show.send("DELETE", &format!("/v1/accounts/{bo}"), &operator, &Value::Null).await.status, 204);
    eventually(|| customers(&show).len() == 1).await;
    assert_eq!(customers(&show)[0].contact.note.text, "About Cy");
    for order in linked {
        let id: OrderId = order.parse().unwrap();
        assert_eq!(read_ledger(&app.replica, |ledger| ledger.order(id)).unwrap().unwrap().buyer.name, "");
    }
    show.close().await;
}
