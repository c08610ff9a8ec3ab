//! Edge nodes in front of real clusters.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::Full;
use marquee_cluster::membership::edge_protocol::EdgeCredential;
use marquee_cluster::membership::join_protocol::JoinError;
use marquee_config::{Network, Settings};
use marquee_http::App;
use marquee_http::edge::Edge;
use marquee_replication::transport::TrafficKind;
use marquee_state::levels;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use crate::fixtures::sales_fixture::{ORGANIZER, SeatStream};
use crate::fixtures::test_cluster::{TestCluster, prepare_data_dir, with_timeout};
use crate::fixtures::test_node::{TestResponse, build_request, send, with_json_body};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::organizations::seller_hosts::{OTHER_HOST, give_hosts_in_cluster, seller_url};
use crate::web::pages::{Browser, body_text};
use crate::web::proxy_protocol::{exchange, proxy_header};

const CREDENTIALS_PATH: &str = "/v1/cluster/edge-credentials";
const CLIENT: &str = "203.0.113.9";

struct TestEdge {
    edge: Arc<Edge>,
    address: SocketAddr,
    serving: JoinHandle<()>,
}

impl TestEdge {
    /// Starts an edge node that trusts the test as a proxy, and waits until it is connected to all `nodes`.
    async fn start(town: &TestCluster, credential: &str, nodes: &[u64]) -> Self {
        let mut settings = Settings::default();
        settings.http.trusted_proxies = vec!["127.0.0.1".parse().unwrap()];
        Self::start_with(town, credential, nodes, &settings, Vec::new()).await
    }

    async fn start_with(
        town: &TestCluster,
        credential: &str,
        nodes: &[u64],
        settings: &Settings,
        balancers: Vec<Network>,
    ) -> Self {
        let names = nodes.iter().map(|node| quic_address(town, *node).to_string()).collect();
        let edge = Edge::new(settings, credential.parse().unwrap(), names, 1 << 20);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let serving = tokio::spawn(Arc::clone(&edge).serve_with_proxy_protocol(listener, None, balancers));
        let started = Self { edge, address, serving };
        started.wait_for_connections(nodes.len()).await;
        started
    }

    fn metric(&self, name: &str) -> usize {
        let metrics = self.edge.render_metrics();
        let prefix = format!("marquee_edge_{name} ");
        metrics.lines().find_map(|line| line.strip_prefix(prefix.as_str())).unwrap().parse().unwrap()
    }

    async fn wait_for_connections(&self, count: usize) {
        let connected = async {
            while self.metric("connected_nodes") != count {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        with_timeout(&format!("the edge node has {count} connections"), connected).await;
    }

    /// Sends a GET request for `client`, or a POST request if there is a body.
    async fn send(&self, client: &str, path: &str, body: &Value) -> TestResponse {
        let request = build_request(if body.is_null() { "GET" } else { "POST" }, path);
        let request = request.header("x-forwarded-for", client).header("prefer", "wait=30");
        let request = match body.is_null() {
            true => request.body(Full::default()).unwrap(),
            false => with_json_body(request, &body.to_string()),
        };
        with_timeout("a response from the edge node", send(self.address, request)).await
    }

    async fn stop(self) {
        self.edge.stopping.cancel();
        with_timeout("the edge node stops", self.serving).await.unwrap();
    }
}

fn quic_address(town: &TestCluster, node: u64) -> SocketAddr {
    town.app(node).net.as_ref().unwrap().address
}

/// Creates a credential and waits until all nodes know it. Returns its id and its text.
async fn create_credential(town: &TestCluster) -> (String, String) {
    town.wait_until("edge nodes are supported", 1, |app| app.replica.group().level() >= levels::EDGE_NODES)
        .await;
    let created = town.send(1, "POST", CREDENTIALS_PATH, &json!({"name": "test"})).await.json();
    let is_known = |app: &App| !app.replica.context().views.current().edge_credentials().is_empty();
    for (node, _member) in town.members() {
        town.wait_until("the credential is known", node, is_known).await;
    }
    (created["id"].as_str().unwrap().to_owned(), created["credential"].as_str().unwrap().to_owned())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_edge_node_reads_the_proxy_protocol() {
    let trio = ThreeNodeCluster::open().await;
    let (_id, credential) = create_credential(&trio.town).await;
    let settings = Settings::parse("limits.connections_per_address = 1", "test").unwrap();
    let balancers = vec!["127.0.0.1".parse().unwrap()];
    let edge = TestEdge::start_with(&trio.town, &credential, &[1], &settings, balancers).await;

    let request = "GET /v1/events HTTP/1.1\r\nhost: localhost\r\n\r\n";
    let first = exchange(edge.address, &proxy_header(1), request).await;
    assert_eq!(first.0, Some(200));
    assert_eq!(exchange(edge.address, &proxy_header(2), request).await.0, Some(200));
    assert_eq!(exchange(edge.address, &proxy_header(1), "").await.0, Some(429));
    assert_eq!(exchange(edge.address, "", request).await.0, None);
    drop(first);
    edge.stop().await;
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_customer_buys_through_an_edge_node() {
    let mut trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(1).await;
    let (_id, credential) = create_credential(&trio.town).await;
    let edge = TestEdge::start(&trio.town, &credential, &[2, 3]).await;

    let path = format!("/v1/performances/{}/seats/stream", on_sale.performance);
    let mut stream = SeatStream::open(edge.address, &path, None).await;
    let selection = json!({"seats": [on_sale.seats[0]]});
    let hold =
        edge.send(CLIENT, &format!("/v1/performances/{}/holds", on_sale.performance), &selection).await;
    assert_eq!(hold.status, 201, "{hold:?}");
    with_timeout("the hold is streamed", stream.wait_for_status(0, "h")).await;
    let hold = hold.json();
    let order = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "ada@example.com", "name": "Ada",
    });
    let booked = edge.send(CLIENT, "/v1/bookings", &order).await;
    assert_eq!(booked.status, 201, "{booked:?}");

    // A slow machine may let the response expire once or twice.
    for _again in 0..4 {
        assert_eq!(
            edge.send(CLIENT, "/v1/venues", &Value::Null).await.json()["items"][0]["name"],
            "Move Theater"
        );
    }
    assert!(edge.metric("cache_hits_total") > 0);

    // The nodes exempt loopback clients, but not those that an edge node reports.
    let guess = json!({"email": "nobody@example.com", "password": "not the password"});
    for client in [CLIENT, "127.0.0.1"] {
        let mut statuses = Vec::new();
        while statuses.len() < 20 && !statuses.contains(&429) {
            statuses.push(edge.send(client, "/v1/sessions", &guess).await.status.as_u16());
        }
        assert_eq!((statuses[0], statuses.last()), (401, Some(&429)), "{client}");
    }

    // The leader learns of a visitor whom only the edge node has seen.
    let performance = format!("/v1/performances/{}", on_sale.performance);
    let room = format!("{performance}/waiting-room");
    let queue = format!("{performance}/queue");
    for (method, body) in [("PUT", json!({"require_account": false})), ("PATCH", json!({"paused": true}))] {
        let response = trio.send(1, method, &room, &body).await;
        assert_eq!(response.status, 200, "{response:?}");
    }
    let visit = async |form: &Value, is_expected: fn(&TestResponse) -> bool| loop {
        let response = edge.send("198.51.100.1", &queue, form).await;
        if is_expected(&response) {
            break response.json();
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    };
    // Only full nodes add a request id.
    let is_local =
        |response: &TestResponse| response.status == 200 && response.header("x-request-id").is_empty();
    let place = with_timeout("the edge node serves the queue", visit(&json!({}), is_local)).await;
    assert_eq!(place["status"], "waiting");
    trio.send(1, "PATCH", &room, &json!({"paused": false})).await;
    let is_admitted = |response: &TestResponse| response.json()["pass"].is_string();
    let place = with_timeout("admission", visit(&json!({"token": place["token"]}), is_admitted)).await;
    let hold = build_request("POST", &format!("{performance}/holds"))
        .header("x-queue-pass", place["pass"].as_str().unwrap());
    let hold =
        send(edge.address, with_json_body(hold, &json!({"seats": [on_sale.seats[1]]}).to_string())).await;
    assert_eq!(hold.status, 201, "{hold:?}");

    trio.town.stop(3).await;
    edge.wait_for_connections(1).await;
    for client in 1..=8 {
        let response = edge.send(&format!("192.0.2.{client}"), "/v1/accounts/me", &Value::Null).await;
        response.assert_problem(401, "unauthenticated");
    }
    edge.send(CLIENT, "/v1/cluster/settings", &Value::Null).await.assert_problem(409, "cluster-refuses");
    edge.stop().await;
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_credential_admits_only_edge_nodes_which_leave_no_trace() {
    // Node 2 has no replica of the directory.
    let town = TestCluster::open(2, 1).await;
    let (id, text) = create_credential(&town).await;
    let address = quic_address(&town, 2);
    let credential = text.parse::<EdgeCredential>().unwrap();

    let (_folder, settings) = prepare_data_dir(3, 1);
    let joined = town.request_join(&settings, &text.replacen("mqe1", "mqt1", 1).parse().unwrap()).await;
    assert!(matches!(joined, Err(JoinError::Refused(_))), "{joined:?}");
    let token = town.issue_join_token().await.to_string().replacen("mqt1", "mqe1", 1);
    assert!(token.parse::<EdgeCredential>().unwrap().connect(address).await.is_err());

    // Whatever an edge node sends reaches the HTTP server.
    let (uplink, admission) = credential.connect(address).await.unwrap();
    for kind in TrafficKind::ALL {
        let mut stream = uplink.open().await.unwrap();
        let mut response = String::new();
        stream.write_all(&[1, kind.number(), 0, 0, 0, 1, 0]).await.unwrap();
        with_timeout("a rejection", stream.read_to_string(&mut response)).await.unwrap();
        assert!(response.starts_with("HTTP/1.1 400"), "{kind:?}: {response}");
    }
    drop((uplink, admission));

    let sizes = |app: &App| {
        let view = app.replica.context().views.current();
        let net = app.net.as_ref().unwrap();
        let gossiping = net.gossip.watch_values().borrow().len();
        [
            view.nodes().len(),
            view.groups().len(),
            view.edge_credentials().len(),
            gossiping,
            net.quic.metrics().connections,
        ]
    };
    let is_pristine = |app: &App| sizes(app) == [2, 2, 1, 2, 1];
    town.wait_until("the cluster has settled", 2, is_pristine).await;
    for _batch in 0..10 {
        let visits = (0..10).map(|_edge| async { TestEdge::start(&town, &text, &[2]).await.stop().await });
        futures_util::future::join_all(visits).await;
    }
    town.wait_until("100 edge nodes have left nothing behind", 2, is_pristine).await;

    let edge = TestEdge::start(&town, &text, &[1, 2]).await;
    assert_eq!(edge.edge.not_ready_reason(), None);
    let revoked = town.send(1, "POST", &format!("{CREDENTIALS_PATH}/{id}/revocation"), &Value::Null).await;
    assert_eq!(revoked.status, 200, "{revoked:?}");
    edge.wait_for_connections(0).await;
    assert!(edge.edge.not_ready_reason().is_some() && credential.connect(address).await.is_err());
    edge.send(CLIENT, "/v1/venues", &Value::Null).await.assert_problem(503, "not-home");
    let listed = town.send(1, "GET", CREDENTIALS_PATH, &Value::Null).await.json();
    assert!(listed["credentials"][0]["revoked_at"].is_string(), "{listed}");
    let unknown = town.send(1, "POST", &format!("{CREDENTIALS_PATH}/1/revocation"), &Value::Null).await;
    unknown.assert_problem(404, "not-found");
    edge.stop().await;
    town.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn campaigns_share_cached_pages_but_not_their_cookies() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(1).await;
    let (_id, credential) = create_credential(&trio.town).await;
    let edge = TestEdge::start(&trio.town, &credential, &[1]).await;
    let mut cookies = Vec::new();
    for query in ["utm_source=a", "utm_source=b", "fbclid=c"] {
        let page = edge.send(CLIENT, &format!("/help?{query}"), &Value::Null).await;
        cookies.push(page.header("set-cookie").to_owned());
    }
    assert!(cookies[..2].iter().all(|cookie| cookie.starts_with("marquee_campaign=")), "{cookies:?}");
    assert!(cookies[0] != cookies[1] && cookies[2].is_empty(), "{cookies:?}");

    // Other pages stay fresh for only a second, which is too short to count hits reliably.
    let widget = format!("/embed/venues/{}", on_sale.venue);
    let hits = edge.metric("cache_hits_total");
    for query in ["utm_source=a", "utm_source=b", "fbclid=c"] {
        assert_eq!(edge.send(CLIENT, &format!("{widget}?{query}"), &Value::Null).await.status, 200);
    }
    assert_eq!(edge.metric("cache_hits_total"), hits + 2);
    edge.stop().await;
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_edge_node_keeps_hosts_apart_and_caches_few_unknown_ones() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(1).await;
    give_hosts_in_cluster(&trio).await;
    let (_id, credential) = create_credential(&trio.town).await;
    let edge = TestEdge::start(&trio.town, &credential, &[3]).await;
    let own_url = seller_url(trio.town.app(3), ORGANIZER);
    let own_host = own_url.strip_prefix("http://").unwrap();

    let geometry = format!("/v1/performances/{}/seats/geometry", on_sale.performance);
    for (host, status) in [(own_host, 200), ("localhost", 200), (OTHER_HOST, 404)] {
        let mut browser = Browser::on_host(&edge.address, host);
        assert_eq!(browser.get(&geometry).await.status, status, "{host}");
        let page = browser.get("/help").await;
        assert_eq!(body_text(&page).contains(&format!("{own_url}/help")), host == own_host, "{host}");
    }
    for number in 0..16 {
        Browser::on_host(&edge.address, &format!("host{number}.test")).get("/help").await;
    }
    for (host, is_cached) in [(own_host, true), ("localhost", true), ("another.test", false)] {
        let page = Browser::on_host(&edge.address, host).get("/help").await;
        assert_eq!((page.status.as_u16(), page.headers.contains_key("age")), (200, is_cached), "{host}");
    }
    edge.stop().await;
    trio.close().await;
}
