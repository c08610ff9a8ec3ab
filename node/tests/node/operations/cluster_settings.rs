//! Replicated settings: differences between files, adoption, changes, and what a confined box office receives.

use std::fs;
use std::path::Path;

use http_body_util::Full;
use marquee_cluster::replica::Failure;
use marquee_cluster::settings::{SettingsQuery, standalone_brand};
use marquee_http::App;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::levels;
use marquee_state::partition::Partition;
use serde_json::{Value, json};

use crate::catalog::images::generate_gif;
use crate::fixtures::test_cluster::{TestCluster, prepare_data_dir, with_timeout};
use crate::fixtures::test_node::{build_request, send};
use crate::web::pages::body_text;

pub(super) const PATH: &str = "/v1/cluster/settings";
pub(super) const ADOPTION: &str = "/v1/cluster/settings/adoption";
const API_KEY: &str = "cluster.payments.api_key";
const LIMIT: &str = "cluster.selling.ticket_limit";
const SECRET: &str = "sk_only_for_full_nodes";

/// Restarts a node with a file that has the fixture's own cluster settings and `lines`.
pub(super) async fn restart_with_file(cluster: &mut TestCluster, node: u64, lines: &str) {
    cluster.stop(node).await;
    let text = format!(
        "[cluster]\nreplication = {{ replicas = 1, wan = true, election_timeout = '1s' }}\n\
         accounts.password = {{ memory = '64KiB', iterations = 1 }}\n{lines}"
    );
    fs::write(cluster.settings(node).storage.data_dir.join("node.toml"), text).unwrap();
    cluster.start(node).await;
    cluster.wait_for_leader(node, node).await;
}

pub(super) async fn wait_for_response(
    cluster: &TestCluster,
    path: &str,
    is_expected: impl Fn(&Value) -> bool,
) {
    let polling = async {
        while !is_expected(&cluster.send(1, "GET", path, &Value::Null).await.json()) {
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    };
    with_timeout(path, polling).await;
}

/// Waits until the three nodes report this version and these differing keys.
async fn wait_for_differences(cluster: &TestCluster, version: u64, expected: &Value) {
    wait_for_response(cluster, PATH, |body| {
        let nodes = &body["nodes"];
        (0..3_usize)
            .all(|node| nodes[node]["version"] == version && nodes[node]["differing_keys"] == expected[node])
    })
    .await;
}

async fn wait_for_finding(cluster: &TestCluster, list: &str, code: &str) {
    wait_for_response(cluster, "/v1/cluster", |status| {
        let mut findings = status[list].as_array().into_iter().flatten();
        findings.any(|finding| finding["code"] == code && finding.to_string().contains(LIMIT))
    })
    .await;
}

fn has_secret(path: &Path) -> bool {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().any(|entry| has_secret(&entry.path())),
        Err(_file) => fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(SECRET)),
    }
}

fn api_key(app: &App) -> Option<String> {
    Some(app.settings().cluster.payments.api_key.as_ref()?.read().unwrap().expose().to_owned())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn differences_are_named_until_adoption_and_later_edits_are_reported() {
    let mut cluster = TestCluster::open(2, 1).await;
    cluster.join_confined(3, 1).await;
    cluster.wait_until_formed().await;
    assert!(
        !cluster.app(3).is_test_mode(),
        "a default sandbox does not show that the cluster is in test mode"
    );
    let key_file = cluster.settings(2).storage.data_dir.join("gateway-key");
    fs::write(&key_file, "same\n").unwrap();
    let second = |limit: u16| {
        format!("payments.api_key.file = {key_file:?}\nselling = {{ hold = '600s', ticket_limit = {limit} }}")
    };
    restart_with_file(&mut cluster, 1, "payments.api_key.text = 'same'\nmail.webhook_secret.text = 'a'")
        .await;
    restart_with_file(&mut cluster, 2, &second(4)).await;
    restart_with_file(&mut cluster, 3, "").await;
    wait_for_differences(&cluster, 0, &json!([[], ["cluster.mail.webhook_secret", LIMIT], []])).await;
    wait_for_finding(&cluster, "notices", "settings-differ").await;

    let change = json!({"set": {LIMIT: 5}});
    cluster.send(1, "PUT", PATH, &change).await.assert_problem(409, "cluster-refuses");
    cluster.send(1, "POST", ADOPTION, &json!({})).await.assert_problem(409, "cluster-refuses");
    assert_eq!(cluster.send(1, "POST", ADOPTION, &json!({"force": true})).await.json()["version"], 1);
    wait_for_differences(&cluster, 1, &json!([[], [], []])).await;

    restart_with_file(&mut cluster, 2, &second(5)).await;
    wait_for_finding(&cluster, "findings", "settings-file-ignored").await;
    assert_eq!(cluster.app(2).settings().cluster.selling.ticket_limit, 10);
    assert_eq!(cluster.send(1, "PUT", PATH, &change).await.status, 200);
    wait_for_differences(&cluster, 2, &json!([[], [], []])).await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn valid_changes_reach_every_node_and_secrets_only_full_nodes() {
    let mut cluster = TestCluster::open(2, 1).await;
    restart_with_file(&mut cluster, 1, "").await;
    assert_eq!(cluster.send(1, "POST", ADOPTION, &json!({})).await.json()["version"], 1);
    cluster.join_confined(3, 1).await;
    assert!(cluster.app(3).settings().cluster.payments.via_full_node, "the join delivers the settings");
    cluster.wait_until_formed().await;
    assert!(cluster.app(3).is_test_mode());

    for mut set in [
        json!({"cluster.selling.hold": "1s"}),
        json!({"cluster.selling.unknown": 1}),
        json!({"http.listen": "127.0.0.1:1"}),
        json!({"cluster.accounts.cookie_domain": "example.com"}),
        json!({"cluster.regions.mars.location": {"lat": 1, "lon": 1}}),
        json!({API_KEY: {"env": "PATH"}}),
        json!({"cluster.wallets.google": {"issuer": "1", "service_account": {"text": "no JSON"}}}),
    ] {
        set[LIMIT] = json!(3);
        cluster.send(1, "PUT", PATH, &json!({"set": set})).await.assert_problem(422, "invalid");
    }
    let mock = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let mut stripe = json!({"set": {"cluster.payments": {
        "gateway": "stripe", "api_key": {"text": "sk_test_a"}, "webhook_secret": {"text": "whsec_a"},
        "publishable_key": "pk_test_a", "url": format!("http://{}", mock.local_addr().unwrap()),
    }}});
    let plan = format!("{PATH}?plan=true");
    cluster.send(1, "PUT", &plan, &stripe).await.assert_problem(409, "cluster-refuses");
    stripe["force"] = json!(true);
    assert_eq!(cluster.send(1, "PUT", &plan, &stripe).await.status, 200);
    let change =
        json!({"set": {LIMIT: 4, API_KEY: {"text": SECRET}, "cluster.seller.pages": {"terms.md": "Terms"}}});
    let planned = cluster.send(1, "PUT", &plan, &change).await.json();
    assert_eq!((&planned["version"], &planned["changed"][0]), (&json!(1), &json!(API_KEY)));
    assert_eq!(cluster.app(1).settings().cluster.selling.ticket_limit, 10);

    cluster.stop(2).await;
    let changed = cluster.send(1, "PUT", PATH, &change).await.json();
    assert!(changed["version"] == 2 && !changed.to_string().contains(SECRET), "{changed}");
    cluster.start(2).await;
    for node in 1..=3 {
        cluster
            .wait_until("the change arrives", node, |app| app.settings().cluster.selling.ticket_limit == 4)
            .await;
        assert_eq!(api_key(cluster.app(node)).as_deref(), (node != 3).then_some(SECRET));
        let pages = cluster.app(node).settings().cluster.seller.pages.clone().unwrap();
        assert_eq!(fs::read_to_string(pages.join("terms.md")).unwrap(), "Terms");
    }
    let query: SettingsQuery = serde_json::from_value(json!({"with_secrets": true})).unwrap();
    let office = cluster.app(3).replica.context();
    let fetched = office.query_owner(DIRECTORY_GROUP, Partition::Directory, query).await;
    assert!(matches!(fetched, Err(Failure::Confined)), "{fetched:?}");

    for node in [3, 2, 1] {
        cluster.stop(node).await;
    }
    let first = cluster.settings(1).storage.data_dir;
    assert!(has_secret(&first.join("cluster")), "this node has no storage key");
    assert!(!["log.redb", "state.redb", "feed.redb"].iter().any(|file| has_secret(&first.join(file))));
    assert!(!has_secret(&cluster.settings(3).storage.data_dir));
    cluster.start(2).await;
    assert_eq!(api_key(cluster.app(2)).as_deref(), Some(SECRET), "the local copy needs no peer");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_box_office_may_be_outside_the_cookie_domain_and_its_cookies_are_host_only() {
    let mut cluster = TestCluster::open(1, 1).await;
    cluster.settings_mut(1).http.public_url = Some("https://a.shop.test".to_owned().try_into().unwrap());
    restart_with_file(&mut cluster, 1, "").await;
    assert_eq!(cluster.send(1, "POST", ADOPTION, &json!({})).await.status, 200);
    let set_domain = |domain: &str| json!({"set": {"cluster.accounts.cookie_domain": domain}});
    assert_eq!(cluster.send(1, "PUT", PATH, &set_domain("a.shop.test")).await.status, 200);

    let (_folder, outsider) = prepare_data_dir(2, 1);
    let rejection = cluster.request_join(&outsider, &cluster.issue_join_token().await).await.unwrap_err();
    assert!(rejection.to_string().contains("cookie_domain"), "{rejection}");
    cluster.join_confined(2, 1).await;
    cluster.wait_until_formed().await;
    assert_eq!(cluster.send(1, "PUT", PATH, &set_domain("shop.test")).await.status, 200);
    let has_changed =
        |app: &App| app.settings().cluster.accounts.cookie_domain.as_ref().unwrap().as_str() == "shop.test";
    cluster.wait_until("the change arrives", 2, has_changed).await;

    for (node, is_shared) in [(1, true), (2, false)] {
        let page =
            send(cluster.address(node), build_request("GET", "/sign-in").body(Full::default()).unwrap())
                .await;
        let cookie = page.header("set-cookie");
        assert!(cookie.starts_with("marquee_guest=") && cookie.contains("Domain=") == is_shared, "{cookie}");
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hold_limits_survive_adoption_and_reach_a_group_that_was_down() {
    let mut cluster = TestCluster::open(2, 1).await;
    restart_with_file(&mut cluster, 1, "").await;
    let unlimited = json!({"holds_per_buyer": 0});
    assert_eq!(cluster.send(1, "PUT", "/v1/cluster/limits", &unlimited).await.status, 200);
    let adopted = cluster.send(1, "POST", ADOPTION, &json!({})).await.json();
    assert_eq!(adopted["values"]["cluster.selling.holds_per_buyer"], "0");

    cluster.stop(2).await;
    let change = json!({"set": {"cluster.selling.places_per_hold": 7}});
    assert_eq!(cluster.send(1, "PUT", PATH, &change).await.status, 200);
    cluster.start(2).await;
    for node in 1..=2 {
        cluster
            .wait_until("the limits are in the log", node, |app| {
                let limits = app.replica.current_limits();
                (limits.places_per_hold_max, limits.holds_per_holder_max) == (7, 0)
            })
            .await;
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn site_logo_is_served_by_every_node_until_it_is_removed() {
    const LOGO: &str = "/v1/cluster/settings/logo";
    let mut cluster = TestCluster::open(2, 1).await;
    restart_with_file(&mut cluster, 1, "").await;
    assert_eq!(cluster.send(1, "POST", ADOPTION, &json!({})).await.json()["version"], 1);
    cluster.wait_until_formed().await;
    let upload =
        build_request("PUT", LOGO).header("authorization", format!("Bearer {}", cluster.operator_token()));
    let uploaded = send(cluster.address(1), upload.body(Full::from(generate_gif(200, 100))).unwrap()).await;
    assert_eq!(uploaded.status, 204, "{uploaded:?}");
    wait_for_response(&cluster, PATH, |body| body["nodes"][1]["version"] == 2).await;

    let store = &cluster.app(2).images.store;
    let hash = store.site_logo().unwrap();
    assert!(store.referenced_hashes().contains(&hash), "backups must include the file");
    let image = format!("/pictures/{hash}/320.jpg");
    assert!(body_text(&cluster.send(2, "GET", "/terms", &Value::Null).await).contains(&image));
    assert_eq!(cluster.send(2, "GET", &image, &Value::Null).await.status, 200);
    assert_eq!(cluster.send(2, "DELETE", LOGO, &Value::Null).await.status, 204);
    assert_eq!(cluster.send(2, "GET", &image, &Value::Null).await.status, 404);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_standalone_nodes_brand_applies_in_its_cluster_and_is_adopted() {
    const NAME: &str = "cluster.site.name";
    let site_name = |app: &App| app.replica.context().settings().cluster.site.name.clone();
    let mut cluster = TestCluster::open(2, 1).await;
    cluster
        .wait_until("records are supported", 1, |app| app.replica.feature_level() >= levels::CLUSTER_CONTROL)
        .await;
    let saved = json!({NAME: "Quay"}).to_string();
    assert!(
        cluster
            .app(1)
            .replica
            .put_named_record(standalone_brand::RECORD_NAME, 0, saved.into())
            .await
            .unwrap()
    );
    restart_with_file(&mut cluster, 1, "site.name = 'Outdated'").await;
    cluster.join_confined(3, 1).await;
    cluster.wait_until_formed().await;
    for node in [1, 3] {
        cluster.wait_until("the saved brand applies", node, |app| site_name(app) == "Quay").await;
    }
    assert_eq!(cluster.send(1, "POST", ADOPTION, &json!({})).await.json()["version"], 1);
    assert_eq!(site_name(cluster.app(1)), "Quay");

    assert_eq!(cluster.send(1, "PUT", PATH, &json!({"set": {NAME: "Pier"}})).await.status, 200);
    standalone_brand::load(cluster.app(1).replica.context()).await.unwrap();
    assert_eq!(site_name(cluster.app(1)), "Pier");
    cluster.stop_all().await;
}
