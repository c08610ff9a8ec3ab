//! Rotating the token key and the ticket key, and encryption at rest.

use std::fs;
use std::path::Path;
use std::time::Duration;

use marquee_cluster::rpc;
use marquee_config::{Encryption, Settings};
use marquee_http::{App, routes};
use marquee_ledger::{AccountId, OrderId, PerformanceId};
use marquee_replication::NodeId;
use marquee_replication::transport::{TrafficKind, call};
use marquee_server::backup;
use marquee_server::node::store_options;
use marquee_services::tickets::codes::{CodeError, TicketClaims};
use marquee_state::accounts::tokens::{Claims, TokenError};
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::levels;
use marquee_state::sales_index::views::terms::Person;
use marquee_state::secret_files::SecretFiles;
use serde_json::{Value, json};

use crate::catalog::images::write_backup;
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture};
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::test_node::{TestNode, build_request, with_json_body};
use crate::operations::administration::{CERTIFICATE_LIFETIME, create_and_sign_in, send_with_token};

const OFFICE: u64 = 4;

/// Writes a storage key to `folder`. Different hexadecimal digits give different keys.
fn storage_key(folder: &Path, digit: &str) -> Encryption {
    let file = folder.join(format!("storage-{digit}"));
    fs::write(&file, digit.repeat(64) + &"f".repeat(64)).unwrap();
    Encryption::KeyFile(file)
}

async fn start_encrypted(encryption: Encryption) -> TestNode {
    let mut settings = Settings::default();
    settings.storage.encryption = encryption;
    TestNode::start_with(settings, None, |_app, router| router).await
}

/// Asserts that the node has the secrets of a rotation, and no plain key file.
fn assert_keys_are_encrypted(app: &App) {
    let folder = app.settings.storage.data_dir.join("keys");
    assert!(folder.join("access-2.key").exists() && folder.join("ticket-2.key").exists());
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "key") {
            assert!(SecretFiles::default().read(&path).is_err(), "{}", path.display());
        }
    }
}

fn ticket(sold_ms: u64) -> TicketClaims {
    TicketClaims {
        ticket: OrderId::from_parts(sold_ms, 7, 41).ticket(0),
        performance: PerformanceId::from_parts(sold_ms, 7, 3),
        serial: 1,
        starts_at_ms: sold_ms,
    }
}

/// Returns a token and a ticket code that the node issues now. The token expires only with its key.
fn issue(app: &App) -> (String, String) {
    let now_ms = app.now_ms();
    let account = AccountId(9);
    let session = SessionId::random(now_ms);
    let roles = Roles::default();
    let token = app.tokens.sign(&Claims { account, session, roles, expires_ms: u64::MAX });
    (token, app.selling.ticket_keys().sign_code(&ticket(now_ms + 60_000)))
}

fn signs_with_second_keys(app: &App) -> bool {
    [app.tokens.key_ring(), app.selling.ticket_keys().key_ring()]
        .iter()
        .all(|ring| ring.signer(u64::MAX).0 == 2)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tokens_and_tickets_verify_on_every_node_across_a_rotation() {
    let safe = tempfile::tempdir().unwrap();
    let mut cluster = TestCluster::with_encryption(3, 3, None, None, storage_key(safe.path(), "1")).await;
    cluster.join_confined(OFFICE, 3).await;
    cluster
        .wait_until("keys can be rotated", 1, |app| app.replica.group().level() >= levels::KEY_ROTATION)
        .await;
    let before = issue(cluster.app(1));
    let sold = ticket(cluster.app(1).now_ms() - 60_000);
    let code = cluster.app(1).selling.ticket_keys().sign_code(&sold);
    cluster.stop(3).await;
    for kind in ["token", "ticket"] {
        let form = json!({"kind": kind, "delay_seconds": 0});
        let started = cluster.send(2, "POST", routes::KEY_ROTATIONS.path, &form).await;
        assert_eq!(started.status.as_u16(), 200, "{started:?}");
    }
    cluster.wait_until("the new keys sign", 1, signs_with_second_keys).await;
    cluster.start(3).await;
    let mut issued = vec![before];
    for node in 1..=3 {
        cluster.wait_until("the new keys sign", node, signs_with_second_keys).await;
        assert_keys_are_encrypted(cluster.app(node));
        issued.push(issue(cluster.app(node)));
        assert_eq!(
            cluster.app(node).selling.ticket_keys().sign_code(&sold),
            code,
            "issued codes do not change"
        );
    }
    let knows_keys = |app: &App| {
        app.selling.ticket_keys().key_ring().public_key(2, 0).is_some()
            && app.tokens.key_ring().public_key(1, u64::MAX).is_none()
    };
    cluster.wait_until("the box office knows the new keys", OFFICE, knows_keys).await;
    for node in 1..=OFFICE {
        let app = cluster.app(node);
        for (token, code) in &issued {
            assert!(app.tokens.check(token, app.now_ms()).is_ok(), "node {node}");
            assert!(app.selling.ticket_keys().verify(code, 0).is_ok(), "node {node}");
        }
        let later_ms = app.now_ms() + 2 * 3_600_000;
        assert_eq!(app.tokens.check(&issued[0].0, later_ms), Err(TokenError::Expired), "node {node}");
        assert!(app.tokens.check(&issued[3].0, later_ms).is_ok(), "node {node}");
    }

    // Full nodes get the secret on request, and the box office does not.
    let request = rpc::encode_message(&json!({"Secret": ["Token", 2]}));
    for (node, is_served) in [(2, true), (OFFICE, false)] {
        let transport = &cluster.app(node).net.as_ref().unwrap().transport;
        let timeout = Duration::from_secs(10);
        let reply = call(&**transport, NodeId(1), TrafficKind::Keys, request.clone(), timeout).await.unwrap();
        assert_eq!(rpc::decode_message::<Value>(&reply).unwrap() != "Declined", is_served, "node {node}");
    }

    let retire = |number: u32| json!({"kind": "ticket", "number": number});
    let path = routes::KEY_RETIREMENTS.path;
    assert_eq!(cluster.send(1, "POST", path, &retire(2)).await.status.as_u16(), 409);
    assert_eq!(cluster.send(1, "POST", path, &retire(1)).await.status.as_u16(), 200);
    for node in 1..=OFFICE {
        let is_rejected =
            |app: &App| app.selling.ticket_keys().verify(&code, 0) == Err(CodeError::UnknownKey);
        cluster.wait_until("the retired key is rejected", node, is_rejected).await;
    }
    let keys = cluster.app(3).selling.ticket_keys();
    assert_eq!(keys.verify(&keys.sign_code(&sold), 0), Ok(sold));
    cluster.stop_all().await;
}

#[tokio::test]
async fn standalone_node_rotates_at_once_or_after_the_delay() {
    let safe = tempfile::tempdir().unwrap();
    let node = start_encrypted(storage_key(safe.path(), "1")).await;
    let operator = create_and_sign_in(&node, "ops@example.com", Some(Role::Operator)).await;
    for kind in ["ticket", "token"] {
        // The retry must not add a third key.
        for _attempt in 0..2 {
            let request = build_request("POST", routes::KEY_ROTATIONS.path)
                .header("authorization", format!("Bearer {operator}"))
                .header("idempotency-key", kind);
            let started = node.send(with_json_body(request, &json!({"kind": kind}).to_string())).await;
            assert_eq!(started.status.as_u16(), 200, "{started:?}");
        }
    }
    with_timeout("the new token key signs", async {
        while node.app.tokens.key_ring().signer(u64::MAX).0 != 2 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
    let listed =
        send_with_token(&node, &operator, "GET", routes::SIGNING_KEYS.path, &Value::Null).await.json();
    let states: Vec<_> =
        listed["keys"].as_array().unwrap().iter().map(|key| key["state"].as_str().unwrap()).collect();
    assert_eq!(states, ["accepted", "signing", "signing", "pending"]);
    assert_eq!(node.app.selling.ticket_keys().public_keys().count(), 2, "scanners get the pending key");
    node.close().await;
}

#[tokio::test]
async fn backup_after_a_rotation_restores_old_and_new_tickets() {
    let [safe, data] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let node = start_encrypted(storage_key(safe.path(), "1")).await;
    let operator = create_and_sign_in(&node, "ops@example.com", Some(Role::Operator)).await;
    let tickets = [ticket(node.app.now_ms() - 60_000), ticket(node.app.now_ms() + 3_600_000)];
    let sign = |app: &App| tickets.each_ref().map(|claims| app.selling.ticket_keys().sign_code(claims));
    let before = sign(&node.app);
    for kind in ["ticket", "token"] {
        let form = json!({"kind": kind, "delay_seconds": 0});
        let started = send_with_token(&node, &operator, "POST", routes::KEY_ROTATIONS.path, &form).await;
        assert_eq!(started.status.as_u16(), 200, "{started:?}");
    }
    with_timeout("the new keys sign", async {
        while !signs_with_second_keys(&node.app) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
    let codes = sign(&node.app);
    let (token, _code) = issue(&node.app);
    assert!(codes[0] == before[0] && codes[1] != before[1], "only the later ticket has the new key");
    let key = write_backup(&node.app, safe.path()).await;
    node.close().await;

    let mut settings = Settings::default();
    settings.storage.encryption = storage_key(safe.path(), "2");
    settings.storage.data_dir = data.path().to_owned();
    let options = store_options(&settings).unwrap();
    backup::restore(&[(safe.path().join("backup"), key)], &options, CERTIFICATE_LIFETIME).unwrap();
    backup::confirm_restore(&options.data_dir).unwrap();
    let node = TestNode::start_in(data, settings, None, |_app, router| router).await;
    assert_keys_are_encrypted(&node.app);
    assert_eq!(sign(&node.app), codes);
    for (code, claims) in codes.iter().zip(tickets) {
        assert_eq!(node.app.selling.ticket_keys().verify(code, 0), Ok(claims));
    }
    for token in [&operator, &token] {
        assert!(node.app.tokens.check(token, node.app.now_ms()).is_ok());
    }
    node.close().await;
}

/// Returns whether any file under `folder` contains `text`.
fn any_file_contains(folder: &Path, text: &str) -> bool {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).any(|path| {
        if path.is_dir() {
            any_file_contains(&path, text)
        } else {
            path.is_file() && String::from_utf8_lossy(&fs::read(&path).unwrap()).contains(text)
        }
    })
}

#[tokio::test]
async fn encrypted_files_contain_no_name_or_index_term() {
    let name = "Zéphyrine Quöxwald";
    let person = Person::new(name, "");
    let terms: Vec<_> = person.terms().into_iter().map(|term| String::from_utf8(term).unwrap()).collect();
    assert_eq!(terms, ["zephyrinequoxwald", "quoxwald"]);
    let root = tempfile::tempdir().unwrap();
    // The unencrypted node is the control: its files must contain every text.
    for (encryption, is_readable) in [(Encryption::Off, true), (storage_key(root.path(), "1"), false)] {
        // The files must outlive the node. Dropping `root` deletes them.
        let mut data = tempfile::tempdir_in(root.path()).unwrap();
        data.disable_cleanup(true);
        let folder = data.path().to_owned();
        let mut settings = Settings::default();
        settings.storage.encryption = encryption;
        let show =
            SalesFixture::open_in(data, HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
        let hold = show.hold(&[0]).await;
        let form = json!({
            "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
            "email": "buyer@example.com", "name": name,
        });
        let booking = show.post("/v1/bookings", &[("prefer", "wait=30")], &form).await.json();
        assert_eq!(booking["status"], "booked", "{booking}");
        assert_eq!(show.house.app.selling.search_orders(name, Some(ORGANIZER)).await.orders.len(), 1);
        show.close().await;

        for text in terms.iter().map(String::as_str).chain([name, person.name.as_str()]) {
            assert_eq!(any_file_contains(&folder, text), is_readable, "{text}");
        }
    }
}
