//! Changes of `[cluster.*]` take effect on a running node.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use marquee_config::{GatewayKind, Mail, MailServer, Secret, SecretSource, Settings};
use marquee_http::App;
use marquee_mail::MailCatcher;
use marquee_payments::sandbox::DEFAULT_API_KEY;
use marquee_server::node::Node;
use marquee_state::accounts::Role;
use serde_json::json;
use tokio::net::TcpListener;

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::messaging::transactional_email::wait_for_email;
use crate::web::pages::body_text;

pub(crate) async fn wait_until(what: &str, is_done: impl Fn() -> bool) {
    let poll = async {
        while !is_done() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    with_timeout(what, poll).await;
}

/// Changes the settings, and waits until the node has rebuilt its clients.
async fn change(app: &App, edit: impl FnOnce(&mut marquee_config::Cluster)) {
    let context = app.replica.context();
    let before = app.outbox.providers();
    let mut settings = Arc::unwrap_or_clone(context.settings());
    edit(&mut settings.cluster);
    context.replace_settings(settings);
    wait_until("the settings are applied", || !Arc::ptr_eq(&before, &app.outbox.providers())).await;
}

async fn buy(sale: &SalesFixture, seat: usize) {
    let booking = sale.book(&sale.hold(&[seat]).await, "card_ok").await;
    assert_eq!(booking.json()["status"], "booked", "{booking:?}");
}

async fn cluster_status(sale: &SalesFixture) -> String {
    let operator = sale.bearer(ORGANIZER, &[Role::Operator]);
    let status = sale.get("/v1/cluster", &[("authorization", operator.as_str())]).await;
    assert_eq!(status.status, 200, "{status:?}");
    status.json().to_string()
}

#[tokio::test]
async fn pending_charge_completes_with_a_corrected_gateway_key() {
    let sale = SalesFixture::open().await;
    let folder = tempfile::tempdir().unwrap();
    let app = &sale.house.app;
    let key_file = folder.path().join("gateway.key");
    buy(&sale, 0).await;

    // The file is missing, so the node keeps its client.
    change(app, |cluster| cluster.payments.api_key = Some(SecretSource::File(key_file.clone()))).await;
    assert!(cluster_status(&sale).await.contains("settings-unusable"));
    buy(&sale, 1).await;

    std::fs::write(&key_file, "revoked").unwrap();
    change(app, |_cluster| ()).await;
    assert!(!cluster_status(&sale).await.contains("settings-unusable"));
    let hold = sale.hold(&[2]).await;
    let order = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "ada@example.com", "name": "Ada",
    });
    let pending = sale.post("/v1/bookings", &[("prefer", "wait=1")], &order).await;
    assert_eq!(pending.status, 201, "{pending:?}");
    assert_eq!(pending.json()["status"], "awaiting_payment");

    std::fs::write(&key_file, DEFAULT_API_KEY).unwrap();
    change(app, |_cluster| ()).await;
    buy(&sale, 3).await;
    let is_paid = async || {
        let seats = sale.seat_statuses().await.0.into_bytes();
        seats[2] == seats[3]
    };
    let paid = async {
        while !is_paid().await {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    with_timeout("the pending order is paid", paid).await;
    sale.close().await;
}

#[tokio::test]
async fn former_gateway_refunds_its_orders_but_delivers_no_webhooks() {
    let sale = SalesFixture::open().await;
    let booking = sale.book(&sale.hold(&[0]).await, "card_ok").await.json();
    // This server never responds, so a refund that is sent to it stays pending.
    let stripe = TcpListener::bind("127.0.0.1:0").await.unwrap();
    change(&sale.house.app, |cluster| {
        let secret = |text: &str| Some(SecretSource::Text(Secret::new(text.to_owned())));
        cluster.payments.gateway = GatewayKind::Stripe;
        cluster.payments.url = Some(format!("http://{}", stripe.local_addr().unwrap()).try_into().unwrap());
        cluster.payments.api_key = secret("sk_test_example");
        cluster.payments.webhook_secret = secret("whsec_example");
    })
    .await;
    assert_eq!(sale.house.app.selling.gateway_name(), "stripe");
    assert_eq!(sale.post("/v1/webhooks/sandbox", &[], &json!({})).await.status, 404);

    let organizer = sale.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", organizer.as_str())];
    let path = format!("/v1/bookings/{}", booking["id"].as_str().unwrap());
    let cancellation = json!({"tickets": [booking["tickets"][0]["id"]], "reason": "Broken seat"});
    assert_eq!(sale.post(&format!("{path}/cancellation"), &headers, &cancellation).await.status, 200);
    let refunded = async {
        while sale.get(&path, &headers).await.json()["refunds"][0]["status"] != "settled" {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    with_timeout("the sandbox refunds the order", refunded).await;
    sale.close().await;
}

#[tokio::test]
async fn email_is_enabled_and_moves_to_another_server_without_duplicates() {
    let sale = SalesFixture::open().await;
    let app = &sale.house.app;
    let before = sale.house.app.outbox.providers();
    let catchers = [MailCatcher::start().await.unwrap(), MailCatcher::start().await.unwrap()];
    for (seat, catcher) in catchers.iter().enumerate() {
        let servers = vec![MailServer { url: catcher.smtp_url(), ..MailServer::default() }];
        let mail = Mail { from: "tickets@example.com".to_owned(), servers, ..Mail::default() };
        change(app, |cluster| cluster.mail = mail).await;
        buy(&sale, seat).await;
        wait_for_email(catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    }
    let is_sent = || app.replica.snapshot().unwrap().messages().pending_count().unwrap() == 0;
    wait_until("the queue is empty", is_sent).await;
    assert_eq!(catchers.each_ref().map(|catcher| catcher.messages().len()), [1, 1]);
    assert!(Arc::ptr_eq(&before.gateways["sandbox"], &app.outbox.providers().gateways["sandbox"]));

    // A confined box office receives this placeholder. It only queues e-mails.
    change(app, |cluster| cluster.mail.servers[0].url = Mail::WITHHELD_SERVER_URL.to_owned()).await;
    let providers = app.outbox.providers();
    assert!(providers.sends_email && providers.mailer.is_none());
    sale.close().await;
}

#[tokio::test]
async fn seller_name_changes() {
    let sale = SalesFixture::open().await;
    let app = &sale.house.app;
    assert!(!body_text(&sale.house.get("/").await).contains("Harbour Tickets Ltd"));
    change(app, |cluster| {
        cluster.seller.name = "Harbour Tickets Ltd".to_owned();
    })
    .await;
    assert!(body_text(&sale.house.get("/").await).contains("Harbour Tickets Ltd"));
    sale.close().await;
}

#[tokio::test]
async fn archive_starts_and_moves() {
    let data = tempfile::tempdir().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let key_file = folder.path().join("archive.key");
    std::fs::write(&key_file, "5a".repeat(32)).unwrap();
    let mut settings = Settings::default();
    settings.storage.data_dir = data.path().to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let node = Node::open(settings, listener.local_addr().unwrap()).await.unwrap();
    let has_header = |location: &Path| {
        location.read_dir().unwrap().any(|history| history.unwrap().path().join("header").exists())
    };
    let changes = async {
        for name in ["first", "second"] {
            let location = folder.path().join(name);
            std::fs::create_dir(&location).unwrap();
            change(node.app(), |cluster| {
                cluster.archive.location = Some(location.display().to_string());
                cluster.archive.key_file = Some(key_file.clone());
            })
            .await;
            wait_until("the archive has a header", || has_header(&location)).await;
        }
        node.app().stopping.cancel();
    };
    let (served, ()) = tokio::join!(node.serve(listener), changes);
    served.unwrap();
    node.close().await.unwrap();
}
