//! `marquee go-live`, and the checks that keep live keys and sandbox data apart.

use std::fs;
use std::path::Path;

use hyper::Method;
use serde_json::{Value, json};

use super::{NewNode, OPERATOR, PASSWORD, expect_failure, expect_success};
use crate::client::Client;
use crate::process::{
    DemoProcess, create_temp_dir, poll_until, reserve_address, run_with_input, serve, start_gateway,
};
use crate::venue::{SEAT_COUNT, TestVenue, order_body, resource_id};

pub(super) const ORGANIZER: &str = "events@example.org";

/// Initializes a node with an organizer, and returns its configuration.
pub(super) async fn initialize(node: &NewNode) -> String {
    expect_success(&node.set_up(&["init", "--operator", OPERATOR]).await);
    let config = node.config();
    let mut create: Vec<_> =
        "account create --name Events --role organizer --password-stdin".split(' ').collect();
    create.extend(["--email", ORGANIZER, "--config", config.to_str().unwrap()]);
    expect_success(&run_with_input(&create, PASSWORD).await);
    fs::read_to_string(&config).unwrap()
}

/// Returns settings for Stripe with a reserved local port as its URL.
fn stripe_settings(key: &str) -> String {
    format!(
        "[cluster.payments]\ngateway = 'stripe'\nurl = 'http://{}'\napi_key = {{ text = '{key}' }}\n\
         webhook_secret = {{ text = 'whsec_a' }}\n",
        reserve_address()
    )
}

#[tokio::test]
async fn going_live_keeps_the_catalog_and_deletes_sandbox_sales() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let (_gateway, gateway_url) = start_gateway(folder.path());
    let written = initialize(&node).await;
    fs::write(node.config(), format!("{written}[cluster.payments]\nurl = '{gateway_url}'\n")).unwrap();
    let running = serve(&node.config(), &node.url).await;
    node.wait_for_settings(1).await;
    let guest = Client::new(&node.url);
    let organizer = guest.sign_in(ORGANIZER, PASSWORD).await;
    let venue = TestVenue::open(&organizer).await;
    let order = guest
        .post("/v1/bookings", &order_body(&venue.hold(&guest, 2).await, "card_ok"))
        .await
        .expect_status(201);
    assert_eq!(order["status"], "booked");
    venue.hold(&guest, 3).await;
    let organizations = organizer.get("/v1/organizations").await.expect_status(200);
    let payouts = format!("/v1/organizations/{}/payouts", resource_id(&organizations["items"][0]));
    organizer.post(&format!("{payouts}/onboarding"), &json!({})).await.expect_status(200);

    let live = stripe_settings("rk_live_a");
    let live_file = node.root.join("live.toml");
    fs::write(&live_file, &live).unwrap();
    let set = ["cluster", "settings", "set", "--force", "--from-file", live_file.to_str().unwrap()];
    expect_failure(&node.run(&set).await, "marquee go-live");
    assert!(!node.run(&["go-live"]).await.status.success(), "the node is running");
    // The latest changes may then be only in the log.
    running.kill();

    let confirm = ["go-live", "--delete-orders", "1"];
    expect_failure(&node.run(&confirm).await, "live keys");
    fs::write(node.config(), format!("{written}{live}")).unwrap();
    expect_failure(&node.run(&["serve"]).await, "marquee go-live");
    let preview = expect_success(&node.run(&["go-live"]).await);
    for line in ["test gateway: 1", "payout accounts: 1", "--delete-orders 1"] {
        assert!(preview.contains(line), "{preview}");
    }
    expect_failure(&node.run(&["go-live", "--delete-orders", "0"]).await, "the number of orders is 1");
    expect_failure(&node.run(&["go-live", "--keep-sales"]).await, "cannot be kept");
    expect_failure(&node.run(&confirm).await, "--without-archive");
    let key = node.root.join("etc/archive.key");
    let blocked = live_file.join("archive");
    fs::copy(node.root.join("etc/storage.key"), &key).unwrap();
    fs::write(&key, "ab".repeat(32)).unwrap();
    let configure_archive = |location: &Path| {
        let archive = format!("[cluster.archive]\nlocation = {location:?}\nkey_file = {key:?}\n");
        fs::write(node.config(), format!("{written}{live}{archive}")).unwrap();
    };
    configure_archive(&blocked);
    expect_failure(&node.run(&confirm).await, "the archive does not work");
    configure_archive(&node.root.join("archive"));
    expect_success(&node.run(&confirm).await);
    expect_success(&node.run(&["ledger", "verify"]).await);
    expect_failure(&node.run(&["go-live", "--delete-orders", "0"]).await, "already live");

    let _running = serve(&node.config(), &node.url).await;
    assert!(node.wait_for_settings(2).await.contains("stripe"));
    fs::write(&live_file, stripe_settings("rk_test_a")).unwrap();
    expect_failure(&node.run(&set).await, "this installation is live");
    let guest = Client::new(&node.url);
    let organizer = guest.sign_in(ORGANIZER, PASSWORD).await;
    assert_eq!(venue.count_seats(&guest, "free").await, SEAT_COUNT);
    assert_eq!(organizer.get(&payouts).await.expect_status(200)["account"], Value::Null);
    let link = format!("/v1/bookings/{}", resource_id(&order));
    let token = order["token"].as_str().unwrap();
    assert_eq!(guest.send(Method::GET, &link, &[("x-order-token", token)], None).await.status, 404);
    let scan = json!({"code": order["tickets"][0]["code"], "performance_ids": [venue.performance]});
    assert_eq!(organizer.post("/v1/checkins", &scan).await.expect_status(200)["reason"], "unknown");
    let door =
        organizer.get(&format!("/v1/performances/{}/door", venue.performance)).await.expect_status(200);
    assert!(door["lost"][0]["from"] == 0 && door["lost"][0]["to"].as_u64() > Some(1), "{door}");
    venue.hold(&guest, 2).await;
}

#[tokio::test]
async fn sales_without_the_gateway_can_be_kept() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let written = initialize(&node).await;
    fs::write(node.config(), format!("{written}{}", stripe_settings("rk_test_a"))).unwrap();
    let running = serve(&node.config(), &node.url).await;
    let guest = Client::new(&node.url);
    let venue = TestVenue::open_with_price(&guest.sign_in(ORGANIZER, PASSWORD).await, 0).await;
    guest.post("/v1/bookings", &order_body(&venue.hold(&guest, 2).await, "hosted")).await.expect_status(201);
    expect_success(&node.run(&["backup", "--to", node.root.join("backup").to_str().unwrap()]).await);
    assert!(node.root.join("data/last-backup").exists());
    running.terminate().unwrap();

    fs::write(node.config(), format!("{written}{}", stripe_settings("rk_live_a"))).unwrap();
    assert!(expect_success(&node.run(&["go-live"]).await).contains("Free orders: 1"));
    expect_success(&node.run(&["go-live", "--keep-sales", "--without-archive"]).await);
    assert!(!node.root.join("data/last-backup").exists(), "a backup from test mode still counts");
    expect_failure(&node.run(&["go-live", "--delete-orders", "1"]).await, "already live");
    let _running = serve(&node.config(), &node.url).await;
    assert_eq!(venue.count_seats(&Client::new(&node.url), "booked").await, 2);
}

#[tokio::test]
async fn venue_goes_live_without_a_gateway_and_adds_stripe_later() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let office = NewNode::new(folder.path(), "office");
    let written = initialize(&node).await;
    fs::write(node.config(), format!("{written}{}", stripe_settings("rk_test_a"))).unwrap();
    let running = serve(&node.config(), &node.url).await;
    let guest = Client::new(&node.url);
    let organizer = guest.sign_in(ORGANIZER, PASSWORD).await;
    let free = TestVenue::open_with_price(&organizer, 0).await;
    let paid = TestVenue::open(&organizer).await;
    guest.post("/v1/bookings", &order_body(&free.hold(&guest, 2).await, "hosted")).await.expect_status(201);
    let turn_off = ["cluster", "settings", "set", "cluster.payments.gateway=none"];
    expect_failure(&node.run(&turn_off).await, "marquee go-live");
    running.terminate().unwrap();

    fs::write(node.config(), format!("{written}[cluster.payments]\ngateway = 'none'\n")).unwrap();
    expect_failure(&node.run(&["serve"]).await, "marquee go-live");
    expect_success(&node.run(&["go-live", "--delete-orders", "1", "--without-archive"]).await);
    let _running = serve(&node.config(), &node.url).await;
    let guest = Client::new(&node.url);
    guest.post("/v1/bookings", &order_body(&free.hold(&guest, 1).await, "hosted")).await.expect_status(201);
    let order = order_body(&paid.hold(&guest, 1).await, "card_ok");
    guest.post("/v1/bookings", &order).await.expect_problem(409, "no-payment-gateway");
    let sandbox = ["cluster", "settings", "set", "--force", "cluster.payments.gateway=sandbox"];
    expect_failure(&node.run(&sandbox).await, "this installation is live");

    let token = poll_until("a join token", async || {
        let output = node.run(&["cluster", "token", "--box-office", "--json"]).await;
        serde_json::from_slice::<Value>(&output.stdout).ok()
    })
    .await;
    let join = ["join", token["address"].as_str().unwrap(), "--token", token["token"].as_str().unwrap()];
    expect_success(&office.set_up(&join).await);
    let _office = serve(&office.config(), &office.url).await;
    let at_office = Client::new(&office.url);
    let performance = format!("/v1/performances/{}", paid.performance);
    poll_until("the box office to inherit the setting", async || {
        (at_office.get(&performance).await.body["online_payment_blocked"] == true).then_some(())
    })
    .await;

    let live_file = node.root.join("live.toml");
    fs::write(&live_file, stripe_settings("rk_live_a")).unwrap();
    expect_success(
        &node.run(&["cluster", "settings", "set", "--from-file", live_file.to_str().unwrap()]).await,
    );
    assert_eq!(free.count_seats(&guest, "booked").await, 1);
    poll_until("an order that waits for Stripe", async || {
        let response = guest.send(Method::POST, "/v1/bookings", &[("prefer", "wait=0")], Some(&order)).await;
        response.body["id"].is_string().then_some(())
    })
    .await;
    expect_failure(&node.run(&turn_off).await, "has Stripe payments");
}

#[tokio::test]
async fn imported_orders_stay_while_test_sales_are_deleted() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let written = initialize(&node).await;
    fs::write(node.config(), format!("{written}{}", stripe_settings("rk_test_a"))).unwrap();
    let running = serve(&node.config(), &node.url).await;
    let organizer = Client::new(&node.url).sign_in(ORGANIZER, PASSWORD).await;
    let venue = TestVenue::open_with_price(&organizer, 0).await;
    let path = format!("/v1/order-imports?performance={}", venue.performance);
    let file = "order,row,seat,price,status,barcode\n7,1,1,45,paid,001\n";
    let response = organizer
        .try_send_bytes(Method::POST, &path, &[("content-type", "text/csv")], file.into())
        .await
        .unwrap();
    assert_eq!(response.body["tickets"]["imported"], 1, "{response:?}");
    let guest = Client::new(&node.url);
    guest.post("/v1/bookings", &order_body(&venue.hold(&guest, 2).await, "hosted")).await.expect_status(201);
    running.terminate().unwrap();

    fs::write(node.config(), format!("{written}{}", stripe_settings("rk_live_a"))).unwrap();
    let preview = expect_success(&node.run(&["go-live"]).await);
    assert!(preview.contains("Imported orders that stay, with new accounting transactions: 1"), "{preview}");
    expect_success(&node.run(&["go-live", "--delete-orders", "1", "--without-archive"]).await);
    expect_success(&node.run(&["ledger", "verify"]).await);
    let _running = serve(&node.config(), &node.url).await;
    assert_eq!(venue.count_seats(&Client::new(&node.url), "booked").await, 1);
}

#[tokio::test]
async fn cluster_of_two_nodes_is_rejected() {
    let folder = create_temp_dir();
    let first = NewNode::new(folder.path(), "first");
    let second = NewNode::new(folder.path(), "second");
    let written = initialize(&first).await;
    fs::write(first.config(), format!("{written}{}", stripe_settings("rk_test_a"))).unwrap();
    let running = serve(&first.config(), &first.url).await;
    let token = poll_until("a join token", async || {
        serde_json::from_slice::<Value>(&first.run(&["cluster", "token", "--json"]).await.stdout).ok()
    })
    .await;
    let join = ["join", token["address"].as_str().unwrap(), "--token", token["token"].as_str().unwrap()];
    expect_success(&second.set_up(&join).await);
    let _second = serve(&second.config(), &second.url).await;
    second.wait_for_settings(1).await;
    running.terminate().unwrap();
    expect_failure(&first.run(&["go-live"]).await, "it also has second");
}

#[tokio::test]
async fn data_of_unknown_origin_is_rejected() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let data = node.root.join("data");
    fs::create_dir_all(node.root.join("etc")).unwrap();
    DemoProcess::start(&data).await.stop().await;
    fs::write(node.config(), format!("[storage]\ndata_dir = {data:?}\n{}", stripe_settings("rk_live_a")))
        .unwrap();
    expect_failure(&node.run(&["go-live", "--delete-orders", "0"]).await, "may be real");
}
