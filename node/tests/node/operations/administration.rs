//! The cluster administration API on a standalone node and on the first node of a cluster.

use axum::http::Request;
use bytes::Bytes;
use http_body_util::Full;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_config::{NodeNetwork, Settings};
use marquee_replication::trust::JoinToken;
use marquee_services::accounts::{NewAccount, create_account};
use marquee_state::accounts::{Password, Role, Roles};
use serde_json::{Value, json as value};

use crate::fixtures::test_node::{LOW_PASSWORD_COST, TestNode, TestResponse, build_request, with_json_body};

pub(crate) const PASSWORD: &str = "correct horse";
pub(crate) const CERTIFICATE_LIFETIME: std::time::Duration = std::time::Duration::from_secs(24 * 3_600);

pub(crate) fn node_settings(name: &str) -> Settings {
    let mut settings = Settings::default();
    settings.node.name = name.to_owned().try_into().unwrap();
    settings.limits.loopback_exempt = true;
    settings.cluster.accounts.password = LOW_PASSWORD_COST;
    settings
}

/// Returns the settings of a clustered node that listens on a free port.
pub(crate) fn clustered_settings(name: &str) -> Settings {
    let port = marquee_launcher::ReservedPort::find().unwrap().keep();
    Settings {
        network: Some(NodeNetwork { listen: port.into(), ..NodeNetwork::default() }),
        ..node_settings(name)
    }
}

/// Starts the first node of a cluster and waits until it appears in its own cluster view.
pub(crate) async fn start_first_node() -> TestNode {
    let folder = tempfile::tempdir().unwrap();
    ClusterMembership::create_cluster(folder.path(), "stage", CERTIFICATE_LIFETIME).unwrap();
    let house = TestNode::start_in(folder, clustered_settings("first"), None, |_app, router| router).await;
    wait_for_nodes(&house, 1).await;
    house
}

/// Waits until the node knows at least `count` nodes.
async fn wait_for_nodes(house: &TestNode, count: usize) {
    let views = &house.app.replica.context().views;
    let mut changes = views.subscribe();
    while views.current().nodes().len() < count {
        changes.changed().await.unwrap();
    }
}

/// Creates an account, signs in and returns the access token.
pub(crate) async fn create_and_sign_in(house: &TestNode, email: &str, role: Option<Role>) -> String {
    let account = NewAccount {
        email: email.parse().unwrap(),
        name: "Staff".parse().unwrap(),
        zip: None,
        password: Password::new(PASSWORD),
    };
    let roles = role.map_or_else(Roles::default, |role| Roles::default().with(role));
    create_account(&house.app.replica, &house.app.passwords, None, account, roles).await.unwrap();
    let body = value!({"email": email, "password": PASSWORD}).to_string();
    let session = house.post("/v1/sessions", &body).await;
    assert_eq!(session.status, 201, "{session:?}");
    session.json()["access_token"].as_str().unwrap().to_owned()
}

/// Sends a request with an access token. A null `body` sends no body.
pub(crate) async fn send_with_token(
    house: &TestNode,
    token: &str,
    method: &str,
    path: &str,
    body: &Value,
) -> TestResponse {
    let request = build_request(method, path).header("authorization", format!("Bearer {token}"));
    house.send(with_body(request, body)).await
}

fn with_body(request: axum::http::request::Builder, body: &Value) -> Request<Full<Bytes>> {
    if body.is_null() {
        return request.body(Full::default()).unwrap();
    }
    with_json_body(request, &body.to_string())
}

#[tokio::test]
async fn standalone_node_reports_status_and_rejects_cluster_operations() {
    let house = TestNode::start_with(node_settings("alone"), None, |_app, router| router).await;
    let operator = create_and_sign_in(&house, "ops@example.com", Some(Role::Operator)).await;
    let read = send_with_token(&house, &operator, "GET", "/v1/cluster", &Value::Null).await;
    assert_eq!((read.status.as_u16(), read.header("cache-control")), (200, "no-store"));
    let cluster = read.json();
    assert_eq!((&cluster["cluster"], &cluster["answered_by"]), (&Value::Null, &value!("n1")));
    assert_eq!((&cluster["healthy"], &cluster["findings"]), (&value!(true), &value!([])));
    let node = &cluster["nodes"][0];
    assert_eq!((&node["name"], &node["liveness"]), (&value!("alone"), &value!("alive")), "{node}");
    assert_eq!((&node["homes"], &node["replicas"]), (&value!(["g1"]), &value!(1)));
    let group = &cluster["groups"][0];
    assert_eq!((&group["home"], &group["told_by"]), (&value!("n1"), &value!("home")), "{group}");
    assert_eq!(group["replicas"], value!([{"node": "n1", "role": "voter", "lag": 0}]));
    assert_eq!(group["account_shards"].as_array().unwrap().len(), 64);
    assert!(group["applied_index"].as_u64().unwrap() > 0, "{group}");

    for (method, path) in [
        ("POST", "/v1/cluster/nodes/n1/drain?plan=true"),
        ("POST", "/v1/cluster/nodes/n1/rejoin"),
        ("POST", "/v1/cluster/nodes/n1/removal?force=true"),
    ] {
        send_with_token(&house, &operator, method, path, &Value::Null)
            .await
            .assert_problem(409, "no-cluster");
    }
    send_with_token(&house, &operator, "POST", "/v1/cluster/tokens", &value!({}))
        .await
        .assert_problem(409, "no-cluster");
    let strange = send_with_token(&house, &operator, "GET", "/v1/cluster?venues=many", &Value::Null).await;
    strange.assert_problem(400, "invalid-query");
    house.close().await;
}

#[tokio::test]
async fn only_operators_see_the_cluster_and_change_it() {
    let house = start_first_node().await;
    let support = create_and_sign_in(&house, "support@example.com", Some(Role::Support)).await;
    for (method, path, body) in [
        ("GET", "/v1/cluster", Value::Null),
        ("POST", "/v1/cluster/tokens", value!({})),
        ("GET", "/v1/cluster/settings", Value::Null),
        ("PUT", "/v1/cluster/settings", value!({})),
        ("POST", "/v1/cluster/settings/adoption", value!({})),
        ("GET", "/v1/cluster/on-sales", Value::Null),
        ("POST", "/v1/cluster/sales/reopening", Value::Null),
        ("GET", "/v1/cluster/sales/pauses", Value::Null),
        ("POST", "/v1/cluster/venues/1/sales/reopening", Value::Null),
        ("GET", "/v1/cluster/rebalance", Value::Null),
        ("GET", "/v1/cluster/placement-rules", Value::Null),
        ("PUT", "/v1/cluster/placement-rules", value!({"region": "local", "rule": "local"})),
        ("POST", "/v1/cluster/groups/g1/retirement", Value::Null),
        ("POST", "/v1/cluster/nodes/n1/drain", Value::Null),
        ("POST", "/v1/cluster/nodes/n1/rejoin", Value::Null),
        ("POST", "/v1/cluster/nodes/n1/removal", Value::Null),
        ("PUT", "/v1/cluster/groups/g1/replicas", value!({"nodes": ["n1"]})),
    ] {
        send_with_token(&house, &support, method, path, &body).await.assert_problem(403, "forbidden");
        house
            .send(with_body(build_request(method, path), &body))
            .await
            .assert_problem(401, "unauthenticated");
    }
    house.close().await;
}

#[tokio::test]
async fn first_node_issues_join_tokens_and_cannot_be_removed() {
    let house = start_first_node().await;
    let operator = create_and_sign_in(&house, "ops@example.com", Some(Role::Operator)).await;
    let cluster = send_with_token(&house, &operator, "GET", "/v1/cluster", &Value::Null).await.json();
    assert_eq!((&cluster["cluster"], &cluster["nodes"][0]["name"]), (&value!("stage"), &value!("first")));
    assert!(cluster["nodes"][0]["certificate_until"].is_string(), "{cluster}");
    assert!(cluster["counters"]["refused"]["handshake"].is_u64(), "{cluster}");

    let tokens = "/v1/cluster/tokens";
    let plan =
        send_with_token(&house, &operator, "POST", &format!("{tokens}?plan=true"), &value!({})).await.json();
    assert_eq!(plan["token"], Value::Null);
    let made =
        send_with_token(&house, &operator, "POST", tokens, &value!({"lifetime_seconds": 60})).await.json();
    made["token"].as_str().unwrap().parse::<JoinToken>().unwrap();
    for strange in [0, 8 * 86_400] {
        let body = value!({"lifetime_seconds": strange});
        send_with_token(&house, &operator, "POST", tokens, &body).await.assert_problem(422, "invalid");
    }
    for path in ["drain?plan=true", "drain", "removal?force=true"] {
        let path = format!("/v1/cluster/nodes/first/{path}");
        send_with_token(&house, &operator, "POST", &path, &Value::Null)
            .await
            .assert_problem(409, "last-node");
    }
    for (method, path, body, status, code) in [
        ("POST", "/v1/cluster/nodes/n9/drain", Value::Null, 404, "unknown-node"),
        ("PUT", "/v1/cluster/groups/g9/replicas", value!({"nodes": ["n1"]}), 404, "unknown-group"),
        ("PUT", "/v1/cluster/groups/x/replicas", value!({"nodes": ["n1"]}), 404, "unknown-group"),
        ("PUT", "/v1/cluster/groups/g1/replicas", value!({"nodes": ["n1", "n9"]}), 404, "unknown-node"),
        ("PUT", "/v1/cluster/groups/g1/replicas", value!({"nodes": []}), 422, "unfit-replicas"),
        ("PUT", "/v1/cluster/groups/g1/replicas", value!({"nodes": "n1"}), 422, "invalid-body"),
        ("POST", "/v1/cluster/groups/g1/reconciliation", value!({"right": "n9"}), 404, "unknown-node"),
        ("POST", "/v1/cluster/groups/g9/reconciliation", value!({"right": "n1"}), 404, "unknown-group"),
        ("POST", "/v1/cluster/groups/g1/reconciliation", value!({"right": "n1"}), 409, "nothing-to-decide"),
        ("POST", "/v1/cluster/groups/g9/retirement", Value::Null, 404, "unknown-group"),
        ("POST", "/v1/cluster/groups/g1/retirement", Value::Null, 409, "cluster-refuses"),
        (
            "PUT",
            "/v1/cluster/placement-rules",
            value!({"region": "mars", "rule": "local"}),
            409,
            "cluster-refuses",
        ),
        ("POST", "/v1/cluster/groups/g9/write-off", value!({"accept_loss": true}), 404, "unknown-group"),
        ("POST", "/v1/cluster/groups/g1/write-off", value!({"accept_loss": true}), 409, "group-not-lost"),
    ] {
        send_with_token(&house, &operator, method, path, &body).await.assert_problem(status, code);
    }
    house.close().await;
}
