//! E-mail delivery survives node crashes and mail server failures.

use std::collections::{BTreeMap, BTreeSet};

use marquee_mail::scripted::Scripted;

use crate::client::Client;
use crate::marquee::{Demo, folder, serve, until};
use crate::stage::{Stage, order};

const BUYERS: usize = 15;

/// Returns the `Message-ID`s of the e-mails that the servers accepted, by buyer.
fn letters(servers: &[Scripted]) -> BTreeMap<String, BTreeSet<String>> {
    let mut letters: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (_sender, letter) in servers.iter().flat_map(|server| server.taken.lock().clone()) {
        let letter = String::from_utf8_lossy(&letter).replace("\r\n ", " ");
        let header = |name: &str| letter.lines().find_map(|line| line.strip_prefix(name)).unwrap().to_owned();
        letters.entry(header("To:")).or_default().insert(header("Message-ID:"));
    }
    letters.retain(|to, _names| to.contains("buyer-"));
    letters
}

#[tokio::test]
async fn every_buyer_gets_one_email_despite_a_server_failure_and_a_crash() {
    let folder = folder();
    let (data, file) = (folder.path().join("data"), folder.path().join("node.toml"));
    let demo = Demo::start(&data).await;
    let stage = Stage::priced(&demo.signed_in("organizer").await, 0).await;
    demo.stop().await;
    // Together the servers accept fewer e-mails than there are buyers, so some are still queued when the node
    // is killed.
    let servers = [Scripted::start(5).await, Scripted::start(5).await];
    let address = std::net::TcpListener::bind("127.0.0.2:0").unwrap().local_addr().unwrap();
    let (url, [first, second]) = (format!("http://{address}"), [&servers[0].url, &servers[1].url]);
    let settings = format!(
        "http.listen = '{address}'\nstorage.data_dir = {data:?}\nlimits.loopback_exempt = true\n\
         [cluster.mail]\nfrom = 'tickets@example.com'\nservers = [{{ url = '{first}' }}, {{ url = '{second}' }}]"
    );
    std::fs::write(&file, settings).unwrap();
    let (mut node, guest) = (serve(&file, &url).await, Client::new(&url));
    for buyer in 0..BUYERS {
        let mut order = order(&stage.hold(&guest, 1).await, "card_ok");
        order["email"] = format!("buyer-{buyer}@example.org").into();
        assert_eq!(guest.post("/v1/bookings", &order).await.expect(201)["status"], "booked");
    }
    until("an e-mail at the second server", async || (!letters(&servers[1..]).is_empty()).then_some(()))
        .await;
    node.kill().await.unwrap();

    servers[1].mend(usize::MAX);
    let _node = serve(&file, &url).await;
    until("an e-mail for every buyer", async || (letters(&servers).len() == BUYERS).then_some(())).await;
    // A resent e-mail has the same `Message-ID`, so e-mail clients show it once.
    assert!(letters(&servers).values().all(|names| names.len() == 1), "{:?}", letters(&servers));
}
