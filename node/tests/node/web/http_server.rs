//! The HTTP server and its front layer: protocols, limits, deadlines and shutdown.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::Request;
use axum::response::sse::{Event, Sse};
use axum::routing::{get, post};
use futures_util::{StreamExt, stream};
use http_body_util::{BodyExt, Full};
use hyper_util::rt::{TokioExecutor, TokioIo};
use marquee_cluster::load::WorkClass;
use marquee_config::{Limits, RateLimit, Settings};
use marquee_http::listener::tls;
use marquee_http::{App, monitor};
use marquee_services::Problem;
use marquee_state::catalog::{Action, ActionRequest, Actor};
use rustls::pki_types::ServerName;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::Notify;
use tokio_rustls::TlsConnector;
use tower::ServiceExt;

use crate::fixtures::sales_fixture::{ORGANIZER, venue_facts};
use crate::fixtures::test_node::{TestNode, build_request, wait_until_ready};

fn settings_with_limits(limits: Limits) -> Settings {
    Settings { limits, ..Settings::default() }
}

fn no_extra_routes(_app: &App, router: Router) -> Router {
    router
}

#[tokio::test]
async fn unknown_routes_and_methods_get_problem_documents() {
    let house = TestNode::start().await;
    house.get("/v1/nothing").await.assert_problem(404, "not-found");
    let wrong = house.send(build_request("PUT", "/health").body(Full::default()).unwrap()).await;
    wrong.assert_problem(405, "method-not-allowed");
    assert!(wrong.header("allow").contains("GET"), "{wrong:?}");
    assert_eq!(house.get("/health").await.status, 204);
    house.close().await;
}

#[tokio::test]
async fn monitoring_endpoints_report_health_and_metrics() {
    let house = TestNode::start().await;
    house.get("/v1/nothing").await.assert_problem(404, "not-found");
    let read = async |path: &str| {
        let request = Request::get(path).body(Body::empty()).unwrap();
        let answer = monitor::router(house.app.clone()).oneshot(request).await.unwrap();
        let status = answer.status().as_u16();
        (status, String::from_utf8(answer.into_body().collect().await.unwrap().to_bytes().into()).unwrap())
    };
    assert_eq!(read("/healthz").await, (200, "ok\n".to_owned()));
    wait_until_ready(&house.app).await;
    assert_eq!(read("/readyz").await, (200, "ok\n".to_owned()));
    let (status, text) = read("/metrics").await;
    for line in [
        "# TYPE marquee_group_has_home gauge",
        "marquee_group_is_leader{group=\"g1\"} 1",
        "marquee_group_is_home{group=\"g1\"} 1",
        "marquee_group_state_differs{group=\"g1\"} 0",
        "marquee_group_holds{group=\"g1\"} 0",
        "marquee_group_task_oldest_seconds{group=\"g1\"} 0",
        "marquee_group_time_ahead_seconds{group=\"g1\"} 0",
        "marquee_refusals_total{code=\"not-found\"} 1",
        "marquee_answers_total{status=\"4xx\"} 1",
    ] {
        assert!(text.lines().any(|reported| reported == line), "{line}: {text}");
    }
    let free = text.lines().find_map(|line| line.strip_prefix("marquee_disk_free_bytes ")).unwrap();
    assert!(status == 200 && free.parse::<u64>().unwrap() > 0);
    house.app.stopping.cancel();
    assert_eq!(read("/readyz").await, (503, "the node is shutting down\n".to_owned()));
    house.close().await;
}

#[tokio::test]
async fn http2_is_served_on_the_same_port() {
    let house = TestNode::start().await;
    let request =
        build_request("GET", &format!("http://{}/health", house.address)).body(Full::default()).unwrap();
    assert_eq!(house.send_http2(request).await.status, 204);
    house.close().await;
}

#[tokio::test]
async fn responses_have_a_request_id_and_keep_a_valid_client_one() {
    let house = TestNode::start().await;
    let one = house.get("/health").await;
    let two = house.get("/health").await;
    assert_eq!(one.header("x-request-id").len(), 16);
    assert_ne!(one.header("x-request-id"), two.header("x-request-id"));
    for (sent, kept) in [("abc-1", true), ("a b", false), ("<script>", false), (&*"x".repeat(65), false)] {
        let request =
            build_request("GET", "/health").header("x-request-id", sent).body(Full::default()).unwrap();
        assert_eq!(house.send(request).await.header("x-request-id") == sent, kept, "{sent}");
    }
    house.close().await;
}

#[tokio::test]
async fn pages_and_data_have_their_security_headers() {
    let house = TestNode::start().await;
    for (path, has_inline_styles) in [("/help", false), ("/docs", true)] {
        let page = house.get(path).await;
        let policy = page.header("content-security-policy");
        assert!(policy.starts_with("default-src 'self'"));
        assert_eq!(policy.contains("unsafe"), has_inline_styles, "{path}");
        assert_eq!(page.header("x-frame-options"), "DENY");
    }
    let data = house.get("/health").await;
    assert!(data.header("content-security-policy").starts_with("default-src 'none'"));
    assert_eq!(data.header("x-content-type-options"), "nosniff");
    assert_eq!(data.header("cache-control"), "no-store");
    house.close().await;
}

#[tokio::test]
async fn the_documentation_is_served_compressed_and_conditionally() {
    let house = TestNode::start().await;
    let document = house.get("/openapi.json").await;
    assert_eq!(document.json()["openapi"], "3.1.0");
    let problem = document.json().pointer("/components/schemas/Problem/properties/code").cloned();
    assert!(problem.is_some(), "{document:?}");
    let page = house.get("/docs").await;
    let text = std::str::from_utf8(&page.body).unwrap();
    assert!(text.contains("id=\"problem-seats-taken\""));
    assert_eq!(house.get("/docs/style.css").await.header("content-type"), "text/css; charset=utf-8");

    let request =
        build_request("GET", "/docs").header("accept-encoding", "gzip").body(Full::default()).unwrap();
    let compressed = house.send(request).await;
    assert_eq!(compressed.header("content-encoding"), "gzip");
    assert!(compressed.body.len() * 2 < page.body.len());

    let request = build_request("GET", "/docs")
        .header("if-none-match", page.header("etag"))
        .body(Full::default())
        .unwrap();
    let unchanged = house.send(request).await;
    assert_eq!((unchanged.status.as_u16(), unchanged.body.len()), (304, 0));
    house.close().await;
}

#[tokio::test]
async fn rate_limited_requests_get_retry_after() {
    let per_address = RateLimit { per_minute: 60, burst: 2 };
    let house = TestNode::start_with(
        settings_with_limits(Limits { per_address, ..Limits::default() }),
        None,
        no_extra_routes,
    )
    .await;
    let first = house.get("/health").await;
    assert_eq!(first.header("ratelimit-policy"), "\"address\";q=2;w=2");
    assert_eq!(first.header("ratelimit"), "\"address\";r=1;t=2");
    house.get("/health").await;
    let refused = house.get("/health").await;
    refused.assert_problem(429, "rate-limited");
    assert_eq!(refused.header("retry-after"), "1");
    house.close().await;
}

#[tokio::test]
async fn overloaded_node_rejects_browsing_and_then_sign_ups() {
    let house = TestNode::start().await;
    let load = &house.app.replica.context().load;
    load.shed_up_to(Some(WorkClass::Browsing));
    let search = house.get("/v1/search?q=jazz").await;
    search.assert_problem(503, "overloaded");
    let page = house.get("/search?q=jazz").await;
    assert_eq!((page.status.as_u16(), page.header("retry-after")), (503, "3"));
    assert!(page.header("content-type").starts_with("text/html"));
    assert!(house.post("/v1/accounts", "{}").await.status.is_client_error());

    load.shed_up_to(Some(WorkClass::NewHolds));
    house.post("/v1/accounts", "{}").await.assert_problem(503, "overloaded");
    assert!(house.post("/v1/bookings", "{}").await.status.is_client_error());
    assert_eq!(house.get("/health").await.status, 204);
    assert_eq!((load.rejections(WorkClass::Browsing), load.rejections(WorkClass::SignUps)), (2, 1));

    load.shed_up_to(None);
    assert_eq!(house.get("/v1/events").await.status, 200);
    house.close().await;
}

#[tokio::test]
async fn a_panic_and_a_hang_become_problems() {
    let limits = Limits { request_timeout: Duration::from_millis(200), ..Limits::default() };
    let house = TestNode::start_with(settings_with_limits(limits), None, |_app, router| {
        async fn panics() {
            panic!("on purpose");
        }
        router.route("/panics", get(panics)).route("/hangs", get(std::future::pending::<()>))
    })
    .await;
    let broken = house.get("/panics").await.assert_problem(500, "internal");
    assert!(!broken.to_string().contains("purpose"), "the panic message must not reach the client");
    house.get("/hangs").await.assert_problem(503, "timed-out");
    assert_eq!(house.get("/health").await.status, 204);
    house.close().await;
}

#[tokio::test]
async fn a_failure_after_a_write_does_not_say_that_nothing_was_processed() {
    let house = TestNode::start_with(Settings::default(), None, |app, router| {
        let replica = app.replica.clone();
        let write_and_fail = move || async move {
            let action =
                Action::CreateVenue { number: None, key: Some("fox".to_owned()), facts: venue_facts("Fox") };
            let request = ActionRequest { by: Actor { account: ORGANIZER, operator: false }, action };
            _ = replica.submit_catalog(None, request).await.unwrap();
            // A form that is shown again reads the kind in the handler.
            let problem = Problem::overloaded();
            let shown = problem.reported_kind().code;
            problem.detail(format!("shown as {shown}"))
        };
        router.route("/writes", post(write_and_fail))
    })
    .await;
    // The second command is rejected, because the venue's key is taken.
    for (code, says_not_processed) in [("outcome-unknown", false), ("overloaded", true)] {
        let problem = house.post("/writes", "{}").await.assert_problem(503, code);
        assert_eq!(problem.to_string().contains("not processed"), says_not_processed, "{problem}");
        assert!(problem.to_string().contains(&format!("Shown as {code}")), "{problem}");
    }
    house.close().await;
}

#[tokio::test]
async fn stalled_connection_is_closed() {
    let limits = Limits { header_timeout: Duration::from_millis(200), ..Limits::default() };
    let house = TestNode::start_with(settings_with_limits(limits), None, no_extra_routes).await;
    // Send nothing, a prefix of either protocol, or incomplete headers.
    for said in ["", "P", "PRI * HTTP/2.0\r\n", "GET /health HTTP/1.1\r\nhost: x\r\n"] {
        let mut stream = TcpStream::connect(house.address).await.unwrap();
        stream.write_all(said.as_bytes()).await.unwrap();
        let mut rest = Vec::new();
        let closed = tokio::time::timeout(Duration::from_secs(10), stream.read_to_end(&mut rest)).await;
        assert!(closed.is_ok(), "{said:?}");
    }
    house.close().await;
}

#[tokio::test]
async fn idle_http2_connections_make_room_for_a_new_client() {
    let limits = Limits { connections: 8, streams: 8, loopback_exempt: true, ..Limits::default() };
    let house = TestNode::start_with(settings_with_limits(limits), None, no_extra_routes).await;
    let health = || {
        Request::get(format!("http://{}/health", house.address))
            .body(Full::<bytes::Bytes>::default())
            .unwrap()
    };
    let mut idle = Vec::new();
    for _nth in 0..8 {
        let stream = TokioIo::new(TcpStream::connect(house.address).await.unwrap());
        let (mut sender, connection) =
            hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await.unwrap();
        let connection = tokio::spawn(connection);
        assert_eq!(sender.send_request(health()).await.unwrap().status(), 204);
        idle.push((sender, connection));
        // Idle times are compared in milliseconds.
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    let ninth = tokio::time::timeout(Duration::from_secs(30), house.send_http2(health())).await;
    assert_eq!(ninth.unwrap().status, 204);
    let (_sender, oldest) = idle.remove(0);
    // After a GOAWAY, the connection ends without an error.
    oldest.await.unwrap().unwrap();
    assert_eq!(idle[6].0.send_request(health()).await.unwrap().status(), 204);
    drop(idle);
    house.close().await;
}

#[tokio::test]
async fn connections_per_ip_address_are_limited() {
    let limits = Limits { connections_per_address: 2, ..Limits::default() };
    let house = TestNode::start_with(settings_with_limits(limits), None, no_extra_routes).await;
    // These connections start a request and never finish it.
    let mut silent = Vec::new();
    for _nth in 0..2 {
        let mut stream = TcpStream::connect(house.address).await.unwrap();
        stream.write_all(b"GET /health HTTP/1.1\r\n").await.unwrap();
        silent.push(stream);
    }
    let mut answer = String::new();
    TcpStream::connect(house.address).await.unwrap().read_to_string(&mut answer).await.unwrap();
    assert!(answer.starts_with("HTTP/1.1 429 ") && answer.contains("too many connections"), "{answer}");
    // Once the node notices that they have closed, it accepts connections again.
    drop(silent);
    loop {
        let mut stream = TcpStream::connect(house.address).await.unwrap();
        let request = b"GET /health HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
        let mut answer = String::new();
        if stream.write_all(request).await.is_ok() && stream.read_to_string(&mut answer).await.is_ok() {
            if answer.starts_with("HTTP/1.1 204 ") {
                break;
            }
            assert!(answer.starts_with("HTTP/1.1 429 "), "{answer}");
        }
    }
    house.close().await;
}

#[tokio::test]
async fn shutdown_finishes_in_flight_requests() {
    let entered = Arc::new(Notify::new());
    let release = Arc::new(Notify::new());
    let inside = Arc::clone(&entered);
    let gate = Arc::clone(&release);
    let house = TestNode::start_with(Settings::default(), None, move |_app, router| {
        router.route(
            "/slow",
            get(move || async move {
                inside.notify_one();
                gate.notified().await;
                "done"
            }),
        )
    })
    .await;
    let address = house.address;
    let stopping = house.app.stopping.clone();
    let asking = async {
        let answer = house.get("/slow").await;
        assert_eq!(&answer.body[..], b"done");
    };
    let stop = async {
        entered.notified().await;
        stopping.cancel();
        // The listener closes before the in-flight request completes.
        while TcpStream::connect(address).await.is_ok() {
            tokio::task::yield_now().await;
        }
        release.notify_one();
    };
    tokio::join!(asking, stop);
    house.close().await;
}

#[tokio::test]
async fn shutdown_does_not_wait_for_endless_streams() {
    let entered = Arc::new(Notify::new());
    let inside = Arc::clone(&entered);
    let house = TestNode::start_with(Settings::default(), None, move |app, router| {
        let stopping = app.stopping.clone();
        let events = move || async move {
            inside.notify_one();
            let endless = stream::pending::<Result<Event, Infallible>>();
            Sse::new(endless.take_until(stopping.cancelled_owned()))
        };
        router.route("/stream", get(events))
    })
    .await;
    let stop = async {
        entered.notified().await;
        house.app.stopping.cancel();
    };
    let (answer, ()) = tokio::join!(house.get("/stream"), stop);
    assert_eq!(answer.header("content-type"), "text/event-stream");
    tokio::time::timeout(Duration::from_secs(10), house.close()).await.unwrap();
}

#[tokio::test]
async fn tls_offers_http2() {
    let folder = tempfile::tempdir().unwrap();
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let cert = folder.path().join("cert.pem");
    let key = folder.path().join("key.pem");
    std::fs::write(&cert, made.cert.pem()).unwrap();
    std::fs::write(&key, made.signing_key.serialize_pem()).unwrap();
    let config = tls::server_config(&cert, &key).unwrap();
    let house = TestNode::start_with(Settings::default(), Some(config), no_extra_routes).await;

    let mut roots = rustls::RootCertStore::empty();
    roots.add(made.cert.der().clone()).unwrap();
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let mut client = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    client.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let stream = TcpStream::connect(house.address).await.unwrap();
    let name = ServerName::try_from("localhost").unwrap();
    let stream = TlsConnector::from(Arc::new(client)).connect(name, stream).await.unwrap();
    assert_eq!(stream.get_ref().1.alpn_protocol(), Some(&b"h2"[..]));
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await.unwrap();
    let connection = tokio::spawn(connection);
    let request =
        build_request("GET", "https://localhost/health").body(Full::<bytes::Bytes>::default()).unwrap();
    assert_eq!(sender.send_request(request).await.unwrap().status(), 204);
    connection.abort();
    house.close().await;

    assert!(tls::server_config(&key, &key).unwrap_err().to_string().contains("a certificate"));
    assert!(tls::server_config(&cert, &cert).unwrap_err().to_string().contains("a private key"));
}
