//! Adopting and dismissing the changes that follow the restore point.

use hyper::Method;
use marquee_mail::mock_smtp::MockSmtpServer;
use serde_json::{Value, json};

use super::ArchiveFixture;
use crate::backup::run_json;
use crate::client::Client;
use crate::process::{create_temp_dir, decode_utf8, poll_until, run};
use crate::venue::{TestVenue, order_body, resource_id};

/// A performance whose first ten seats cost 45.00 and whose other ten cost 30.00.
struct Show {
    guest: Client,
    performance: String,
    seats: Vec<String>,
}

/// The results of the changes that the restore discards.
struct LostWindow {
    point: String,
    /// The codes of the unused tickets that were issued after the restore point.
    new_codes: Vec<Value>,
    /// The codes that were replaced or used after the restore point.
    spent_codes: Vec<Value>,
    paid_invoice: String,
    canceled_performance: String,
    refunded_order: String,
}

/// Sends a request with the token of `order`, if it has one, and requires success.
async fn post(client: &Client, path: &str, order: &Value, body: &Value) -> Value {
    let headers = Vec::from_iter(order["token"].as_str().map(|token| ("x-order-token", token)));
    let response = client.send(Method::POST, path, &headers, Some(body)).await;
    assert!((200..300).contains(&response.status), "{path}: {response:?}");
    response.body
}

fn first_code(order: &Value) -> Value {
    order["tickets"][0]["code"].clone()
}

/// Scans a code at a door for its performance. That is days away, so the first scan only reveals its id.
async fn admits(organizer: &Client, code: &Value) -> bool {
    let mut scan = json!({"code": code, "gate": "Main"});
    let verdict = organizer.post("/v1/checkins", &scan).await.expect_status(200);
    if verdict["reason"] != "other_date" {
        return verdict["result"] == "admitted";
    }
    scan["performance_ids"] = json!([verdict["ticket"]["performance_id"]]);
    organizer.post("/v1/checkins", &scan).await.expect_status(200)["result"] == "admitted"
}

impl Show {
    async fn open(organizer: &Client, url: &str, venue: &str) -> Self {
        let create = async |path: &str, body: Value| {
            resource_id(&organizer.post(path, &body).await.expect_status(201))
        };
        let categories = ["front", "rear"].map(|key| json!({"key": key, "name": key, "color": "#2f6fed"}));
        let sections = [("front", "1-2", 4), ("rear", "3-4", 30)].map(|(key, rows, y)| {
            json!({"key": key, "name": key, "price_category": key, "blocks": [{"rows": rows, "seats": 5, "at": [0, y]}]})
        });
        let hall =
            json!({"name": "Studio", "seat_map": {"price_categories": categories, "sections": sections}});
        let hall = create(&format!("/v1/venues/{venue}/halls"), hall).await;
        let event = create("/v1/events", json!({"kind": "theatre", "title": "The Revival"})).await;
        let performance = json!({
            "event_id": event, "hall_id": hall, "starts_at": "2099-05-01T19:30", "currency": "USD", "allows_exchange": true,
            "prices": [{"category": "front", "amount": 4_500}, {"category": "rear", "amount": 3_000}]
        });
        let performance = create("/v1/performances", performance).await;
        let map = organizer.get(&format!("/v1/performances/{performance}/seats")).await.expect_status(200);
        let seats = map["seats"].as_array().unwrap().iter().map(resource_id).collect();
        Self { guest: Client::new(url), performance, seats }
    }

    async fn buy(&self, seat: usize) -> Value {
        let path = format!("/v1/performances/{}/holds", self.performance);
        let hold = self.guest.post(&path, &json!({"seats": [self.seats[seat]]})).await.expect_status(201);
        let mut order = order_body(&hold, "card_ok");
        order["email"] = format!("buyer-{seat}@example.org").into();
        self.guest.post("/v1/bookings", &order).await.expect_status(201)
    }

    async fn exchange(&self, order: &Value, seat: usize) -> Value {
        let path = format!("/v1/bookings/{}/exchanges", resource_id(order));
        let hold =
            post(&self.guest, &path, order, &json!({"selection": {"seats": [self.seats[seat]]}})).await;
        let form =
            json!({"hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"}});
        self.guest.post("/v1/bookings", &form).await.expect_status(201)
    }

    /// Returns the recipient's ticket code.
    async fn transfer(&self, order: &Value) -> Value {
        let ticket = format!("/v1/tickets/{}", resource_id(&order["tickets"][0]));
        let recipient = json!({"email": "friend@example.org", "name": "Friend"});
        let offered = post(&self.guest, &format!("{ticket}/transfer"), order, &recipient).await;
        let form = json!({"token": offered["offer"]["token"], "email": "friend@example.org"});
        post(&self.guest, &format!("{ticket}/acceptance"), &Value::Null, &form).await["code"].clone()
    }

    async fn sell_at_till(&self, organizer: &Client, till: &str, seat: usize, tender: &str) -> Value {
        let sale = json!({"performance_id": self.performance, "selection": {"seats": [self.seats[seat]]}, "name": "Hill School"});
        let till_transaction =
            json!({"sale": sale, "tender": tender, "expected": 4_500, "note": "Hill School"});
        organizer.post(&format!("{till}/trades"), &till_transaction).await.expect_status(201)["booking"]
            .clone()
    }
}

impl ArchiveFixture {
    /// Makes one change of each kind after a restore point, and loses the node.
    async fn lose_changes(&self, venue: &TestVenue) -> LostWindow {
        let node = self.start("first").await;
        let organizer = self.sign_in("organizer").await;
        let show = Show::open(&organizer, &self.url, &venue.venue).await;
        let office = organizer.get(&format!("/v1/offices/{}", venue.venue)).await.expect_status(200);
        let till = format!("/v1/tills/{}", resource_id(office["tills"].as_array().unwrap().last().unwrap()));
        organizer
            .post(&format!("{till}/opening"), &json!({"currency": "USD", "float": 0}))
            .await
            .expect_status(201);
        let mut orders = Vec::new();
        for seat in [0, 10, 1, 2, 3] {
            orders.push(show.buy(seat).await);
        }
        let paid_invoice = resource_id(&show.sell_at_till(&organizer, &till, 4, "invoice").await);
        let order = order_body(&venue.hold(&show.guest, 1).await, "card_ok");
        let refunded_order = resource_id(&show.guest.post("/v1/bookings", &order).await.expect_status(201));
        self.wait_until_archived(7, &[]).await;
        let point = jiff::Timestamp::now().to_string();
        self.wait_until_archived(7, &[]).await;

        // The exchanges are for a dearer, a cheaper and an equal seat. The second needs the seat that the first frees.
        let mut new_codes = Vec::new();
        for (order, seat) in [(1, 5), (0, 10), (2, 6)] {
            new_codes.push(first_code(&show.exchange(&orders[order], seat).await));
        }
        new_codes.push(show.transfer(&orders[3]).await);
        assert!(admits(&organizer, &first_code(&orders[4])).await);
        let reason = json!({"reason": "See the file"});
        let canceled_performance = venue.performance.clone();
        post(&organizer, &format!("/v1/bookings/{paid_invoice}/invoice-payments"), &Value::Null, &reason)
            .await;
        post(
            &organizer,
            &format!("/v1/performances/{canceled_performance}/cancellation"),
            &Value::Null,
            &reason,
        )
        .await;
        self.wait_until_archived(6, &[]).await;
        new_codes.push(first_code(&show.sell_at_till(&organizer, &till, 7, "cash").await));
        new_codes.push(first_code(&show.buy(8).await));
        self.wait_until_archived(8, &[]).await;
        node.kill();
        let spent_codes = orders.iter().map(first_code).collect();
        LostWindow { point, new_codes, spent_codes, paid_invoice, canceled_performance, refunded_order }
    }

    async fn reconcile(&self, flags: &[&str], status: i32) -> Value {
        let config = self.config("restored");
        let command =
            ["payments", "reconcile", "--node", self.url.as_str(), "--config", config.to_str().unwrap()];
        let (actual, report) = run_json(&[&command[..], flags].concat()).await;
        assert_eq!(actual, Some(status), "{flags:?}: {report}");
        assert_eq!(report["paused"]["venues"][0]["restored"], true, "{flags:?} reopened sales: {report}");
        report
    }
}

async fn dismiss_and_refund_one(fixture: &ArchiveFixture, plan: &Value) {
    let lost_payments = plan["lost_payments"].as_array().unwrap();
    let is_new_purchase = |payment: &&Value| payment["buyer"].to_string().contains("buyer-8@example.org");
    let order = &lost_payments.iter().find(is_new_purchase).unwrap()["order_id"];
    let report = fixture.reconcile(&["--dismiss", "--refund", "--change", order.as_str().unwrap()], 1).await;
    let recovered: Vec<_> =
        report["recoveries"].as_array().unwrap().iter().map(|each| &each["order_id"]).collect();
    assert_eq!(recovered, [order], "--change limits --refund: {report}");
    assert_eq!(report["recoveries"][0]["outcome"], "refunded", "{report}");
}

/// Restores the node, and checks the list of changes. Then runs `--rebook --refund` if `rebooks` is set, and adopts or
/// dismisses the rest.
async fn restore_and_resolve(rebooks: bool, adopts: bool) {
    let folder = create_temp_dir();
    let smtp = MockSmtpServer::start(1_000).await;
    let mail =
        format!("[cluster.mail]\nfrom = 'tickets@example.com'\nservers = [{{ url = '{}' }}]", smtp.url);
    let fixture = ArchiveFixture::with_directory(folder.path(), &mail);
    let lost = Box::pin(fixture.lose_changes(&fixture.create("first").await)).await;
    assert_eq!(
        fixture.count_tickets("restored", &["restore", "--replace-cluster", "--until", &lost.point]).await,
        Ok(7)
    );
    smtp.taken.lock().clear();
    let node = fixture.start("restored").await;
    let organizer = fixture.sign_in("organizer").await;

    let plan = fixture.reconcile(&["--plan"], 1).await;
    let open = plan["discarded"]["open"].as_array().unwrap();
    let count = |name: &str| open.iter().filter(|change| change["differences"][0] == name).count();
    assert_eq!(
        ["order", "payment", "transfer", "scan", "canceled_performance"].map(count),
        [5, 2, 1, 1, 1],
        "{plan}"
    );
    if rebooks {
        fixture.reconcile(&["--rebook", "--refund"], 1).await;
    }
    if !adopts {
        dismiss_and_refund_one(&fixture, &plan).await;
    }
    let one = fixture.reconcile(&["--adopt", "--change", &lost.paid_invoice], 1).await;
    assert_eq!(one["discarded"]["resolved"][0]["outcome"], "adopted", "{one}");
    let path = format!("/v1/bookings/{}/invoice-payments", lost.paid_invoice);
    let repeated = organizer.post(&path, &json!({"reason": "Again"})).await;
    assert!((400..500).contains(&repeated.status), "the invoice is paid: {repeated:?}");
    let config = fixture.config("restored");
    let config = config.to_str().unwrap();
    let listed =
        run(&["cluster", "conflicts", "--all", "--json", "--node", &fixture.url, "--config", config]).await;
    let unresolved: Value = serde_json::from_slice(&listed.stdout).unwrap();
    assert!(!listed.status.success() && unresolved["discarded"]["open"][0].is_object(), "{listed:?}");
    let early = run(&["cluster", "reopen-sales", "--node", &fixture.url, "--config", config]).await;
    assert!(String::from_utf8_lossy(&early.stderr).contains("discarded bookings"), "{early:?}");
    let flags: &[&str] = if adopts { &["--adopt"] } else { &["--dismiss", "--refund"] };
    assert_eq!(fixture.reconcile(flags, 0).await["discarded"]["open"], json!([]));
    let reopened = run(&["cluster", "reopen-sales", "--node", &fixture.url, "--config", config]).await;
    assert!(reopened.status.success(), "{reopened:?}");

    // After a dismissal, the gateway's records decide about the first two exchanges, which moved money.
    let skipped = if adopts { 0 } else { 2 };
    for (codes, is_valid) in [(&lost.new_codes, adopts), (&lost.spent_codes, !adopts)] {
        for (index, code) in codes.iter().enumerate().skip(skipped) {
            assert_eq!(admits(&organizer, code).await, is_valid, "code {index}");
        }
    }
    let performance =
        organizer.get(&format!("/v1/performances/{}", lost.canceled_performance)).await.expect_status(200);
    assert_eq!(performance["status"] == "cancelled", adopts, "{performance}");
    let refunded = organizer.get(&format!("/v1/bookings/{}", lost.refunded_order)).await.expect_status(200);
    assert_eq!(refunded["refunds"].as_array().unwrap().len(), 1, "{refunded}");
    for recipient in ["buyer-1@example.org", "friend@example.org"] {
        poll_until(recipient, async || {
            let emails = smtp.taken.lock().clone();
            let mut texts = emails.iter().map(|(_sender, email)| String::from_utf8_lossy(email));
            texts
                .any(|text| text.contains(recipient) && text.contains("Please check your booking") != adopts)
                .then_some(())
        })
        .await;
    }
    node.kill();
    let audit = run(&["ledger", "verify", "--config", config]).await;
    assert!(audit.status.success(), "{audit:?}");
}

#[tokio::test]
async fn discarded_changes_are_adopted() {
    Box::pin(restore_and_resolve(false, true)).await;
}

#[tokio::test]
async fn discarded_changes_are_adopted_after_rebooking_and_refunding() {
    Box::pin(restore_and_resolve(true, true)).await;
}

#[tokio::test]
async fn buyers_are_notified_of_dismissed_changes() {
    Box::pin(restore_and_resolve(false, false)).await;
}

#[tokio::test]
async fn adoptable_payments_are_not_refunded_and_their_exchanges_are_rebooked() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    let lost = Box::pin(fixture.lose_changes(&fixture.create("first").await)).await;
    assert_eq!(
        fixture.count_tickets("restored", &["restore", "--replace-cluster", "--until", &lost.point]).await,
        Ok(7)
    );
    let _node = fixture.start("restored").await;
    let report = fixture.reconcile(&["--refund"], 1).await;
    let attempts = report["recoveries"].as_array().unwrap();
    assert!(
        !attempts.is_empty() && attempts.iter().all(|attempt| attempt["outcome"] == "not_refunded"),
        "{report}"
    );

    assert_eq!(fixture.reconcile(&["--rebook"], 1).await["lost_payments"], json!([]));
    let organizer = fixture.sign_in("organizer").await;
    // The upgrade and the downgrade moved money, so the gateway has them.
    for (new, old) in lost.new_codes.iter().zip(&lost.spent_codes).take(2) {
        assert_eq!((admits(&organizer, old).await, admits(&organizer, new).await), (false, true));
    }
}

#[tokio::test]
async fn a_restore_lists_the_documents_that_it_loses() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    let venue = fixture.create("first").await;
    let node = fixture.start("first").await;
    let show = Show::open(&fixture.sign_in("organizer").await, &fixture.url, &venue.venue).await;
    let issue_receipt = async |order: &Value| {
        let path = format!("/v1/bookings/{}/documents", resource_id(order));
        post(&show.guest, &path, order, &json!({})).await["items"][0]["number"].as_str().unwrap().to_owned()
    };
    let kept = issue_receipt(&show.buy(0).await).await;
    let unchanged_order = show.buy(1).await;
    fixture.wait_until_archived(2, &[]).await;
    let point = jiff::Timestamp::now().to_string();
    fixture.wait_until_archived(2, &[]).await;
    let first = issue_receipt(&unchanged_order).await;
    let last = issue_receipt(&show.buy(2).await).await;
    show.buy(3).await;
    fixture.wait_until_archived(4, &[]).await;
    node.kill();

    let config = fixture.config("restored");
    let restored =
        run(&["restore", "--replace-cluster", "--until", &point, "--config", config.to_str().unwrap()]).await;
    let notices = decode_utf8(&restored.stderr);
    assert!(restored.status.success(), "{notices}");
    assert!(notices.contains(&format!("  {first} to {last}\n")) && !notices.contains(&kept), "{notices}");
}

#[tokio::test]
async fn sale_on_an_account_that_was_connected_after_the_restore_point_is_rebooked() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    let venue = fixture.create("first").await;
    let node = fixture.start("first").await;
    let organizer = fixture.sign_in("organizer").await;
    let show = Show::open(&organizer, &fixture.url, &venue.venue).await;
    show.buy(0).await;
    fixture.wait_until_archived(1, &[]).await;
    let point = jiff::Timestamp::now().to_string();
    fixture.wait_until_archived(1, &[]).await;

    let organizations = organizer.get("/v1/organizations").await.expect_status(200);
    let payouts = format!("/v1/organizations/{}/payouts", resource_id(&organizations["items"][0]));
    let link = post(&organizer, &format!("{payouts}/onboarding"), &Value::Null, &json!({})).await;
    let parts: Vec<&str> = link["url"].as_str().unwrap().split('/').collect();
    let gateway = Client::new(&parts[..3].join("/")).with_bearer(&json!("sk_sandbox"));
    let account = format!("/control/accounts/{}", parts[parts.len() - 2]);
    post(&gateway, &account, &Value::Null, &json!({"status": "ready"})).await;
    poll_until("the link", async || (organizer.get(&payouts).await.body["status"] == "ready").then_some(()))
        .await;
    let order = show.buy(1).await;
    fixture.wait_until_archived(2, &[]).await;
    node.kill();

    assert_eq!(
        fixture.count_tickets("restored", &["restore", "--replace-cluster", "--until", &point]).await,
        Ok(1)
    );
    let _node = fixture.start("restored").await;
    assert_eq!(fixture.reconcile(&["--rebook"], 0).await["recoveries"][0]["outcome"], "rebooked");
    assert!(admits(&fixture.sign_in("organizer").await, &first_code(&order)).await);
}
