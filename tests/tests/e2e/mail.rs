//! E-mail delivery survives node crashes and mail server failures.

use std::collections::{BTreeMap, BTreeSet};

use marquee_mail::mock_smtp::MockSmtpServer;

use crate::client::Client;
use crate::process::{DemoProcess, create_temp_dir, poll_until, reserve_address, serve};
use crate::venue::{TestVenue, order_body};

const BUYER_COUNT: usize = 15;

/// Returns the `Message-ID`s of the e-mails that the servers accepted, by buyer.
fn message_ids_by_buyer(servers: &[MockSmtpServer]) -> BTreeMap<String, BTreeSet<String>> {
    let mut emails: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (_sender, email) in servers.iter().flat_map(|server| server.taken.lock().clone()) {
        let email = String::from_utf8_lossy(&email).replace("\r\n ", " ");
        let header = |name: &str| email.lines().find_map(|line| line.strip_prefix(name)).unwrap().to_owned();
        emails.entry(header("To:")).or_default().insert(header("Message-ID:"));
    }
    emails.retain(|to, _names| to.contains("buyer-"));
    emails
}

#[tokio::test]
async fn every_buyer_gets_one_email_despite_a_server_failure_and_a_crash() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let file = folder.path().join("node.toml");
    let demo = DemoProcess::start(&data).await;
    let stage = TestVenue::open_with_price(&demo.signed_in("organizer").await, 0).await;
    demo.stop().await;
    // Together the servers accept fewer e-mails than there are buyers, so some are still queued when the node
    // is killed.
    let servers = [MockSmtpServer::start(5).await, MockSmtpServer::start(5).await];
    let address = reserve_address();
    let url = format!("http://{address}");
    let [first, second] = [&servers[0].url, &servers[1].url];
    let settings = format!(
        "http.listen = '{address}'\nstorage.data_dir = {data:?}\nlimits.loopback_exempt = true\n\
         [cluster.mail]\nfrom = 'tickets@example.com'\nservers = [{{ url = '{first}' }}, {{ url = '{second}' }}]"
    );
    std::fs::write(&file, settings).unwrap();
    let node = serve(&file, &url).await;
    let guest = Client::new(&url);
    for buyer in 0..BUYER_COUNT {
        let mut order = order_body(&stage.hold(&guest, 1).await, "card_ok");
        order["email"] = format!("buyer-{buyer}@example.org").into();
        assert_eq!(guest.post("/v1/bookings", &order).await.expect_status(201)["status"], "booked");
    }
    poll_until("an e-mail at the second server", async || {
        (!message_ids_by_buyer(&servers[1..]).is_empty()).then_some(())
    })
    .await;
    node.kill();

    servers[1].accept_next(usize::MAX);
    let _node = serve(&file, &url).await;
    poll_until("an e-mail for every buyer", async || {
        (message_ids_by_buyer(&servers).len() == BUYER_COUNT).then_some(())
    })
    .await;
    // A resent e-mail has the same `Message-ID`, so e-mail clients show it once.
    assert!(
        message_ids_by_buyer(&servers).values().all(|names| names.len() == 1),
        "{:?}",
        message_ids_by_buyer(&servers)
    );
}
