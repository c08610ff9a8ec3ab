//! The PROXY protocol on a node's listener. `tests/nginx` covers it with TLS.

use std::net::SocketAddr;
use std::time::Duration;

use marquee_config::Settings;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestNode;

const LISTED: &str = "http.proxy_protocol_from = ['127.0.0.1']";
const HEALTH: &str = "GET /health HTTP/1.1\r\nhost: x\r\n\r\n";
/// Longer than any test.
const NEVER: Duration = Duration::from_secs(3_600);

async fn start_node(lines: &[&str], header_timeout: Duration) -> TestNode {
    let mut settings = Settings::parse(&lines.join("\n"), "test").unwrap();
    settings.limits.header_timeout = header_timeout;
    settings.limits.shutdown_timeout = NEVER;
    TestNode::start_with(settings, None, |_app, router| router).await
}

/// Returns a header of version 1 for the client `203.0.113.host`.
pub(crate) fn proxy_header(host: u8) -> String {
    format!("PROXY TCP4 203.0.113.{host} 192.0.2.1 50000 443\r\n")
}

/// Returns the response's status, or `None` if the server closes the connection instead. Also returns the connection.
pub(crate) async fn exchange(address: SocketAddr, header: &str, request: &str) -> (Option<u16>, TcpStream) {
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(format!("{header}{request}").as_bytes()).await.unwrap();
    let mut start = *b"HTTP/1.1 000";
    let has_response = with_timeout("a response", stream.read_exact(&mut start)).await.is_ok();
    (has_response.then(|| String::from_utf8_lossy(&start[9..]).parse().unwrap()), stream)
}

#[tokio::test]
async fn rate_limits_apply_to_the_client_in_the_header() {
    let node = start_node(&[LISTED, "limits.per_address = { per_minute = 1, burst = 1 }"], NEVER).await;
    let forwarded = "GET /health HTTP/1.1\r\nhost: x\r\nx-forwarded-for: 192.0.2.7\r\n\r\n";
    for (header, request, status) in [
        (proxy_header(1).as_str(), HEALTH, 204),
        (proxy_header(1).as_str(), forwarded, 429),
        ("PROXY TCP6 ::ffff:203.0.113.1 ::1 1 2\r\n", HEALTH, 429),
        (proxy_header(2).as_str(), HEALTH, 204),
        // Version 2, for the client 10.0.0.1.
        ("\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\x0a\0\0\x01\x0a\0\0\x02\0\x01\0\x02", HEALTH, 204),
        ("PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n", HEALTH, 429),
        // Health checks count for the load balancer.
        ("\r\n\r\n\0\r\nQUIT\n\x20\0\0\0", HEALTH, 204),
        ("PROXY UNKNOWN\r\n", HEALTH, 429),
    ] {
        assert_eq!(exchange(node.address, header, request).await.0, Some(status), "{header:?}");
    }
    node.close().await;
}

#[tokio::test]
async fn connection_limits_apply_to_the_client_in_the_header() {
    let node = start_node(&[LISTED, "limits.connections_per_address = 1"], NEVER).await;
    let first = exchange(node.address, &proxy_header(1), HEALTH).await;
    assert_eq!(first.0, Some(204));
    assert_eq!(exchange(node.address, &proxy_header(2), HEALTH).await.0, Some(204));
    assert_eq!(exchange(node.address, &proxy_header(1), "").await.0, Some(429));
    drop(first);
    node.close().await;
}

#[tokio::test]
async fn an_unlisted_peer_cannot_send_a_header() {
    let lines = ["http.proxy_protocol_from = ['192.0.2.0/24']", "http.trusted_proxies = ['127.0.0.1']"];
    let node = start_node(&lines, NEVER).await;
    assert_eq!(exchange(node.address, &proxy_header(1), HEALTH).await.0, Some(400));
    assert_eq!(exchange(node.address, "", HEALTH).await.0, Some(204));
    node.close().await;
}

#[tokio::test]
async fn a_missing_invalid_or_late_header_closes_the_connection() {
    let node = start_node(&[LISTED], Duration::from_millis(200)).await;
    for (header, request) in [("", HEALTH), ("PROXY TCP4 nonsense\r\n", HEALTH), ("PROXY TCP4 203.0", "")] {
        assert_eq!(exchange(node.address, header, request).await.0, None, "{header:?}");
    }
    node.close().await;
}

#[tokio::test]
async fn a_pending_header_delays_neither_other_connections_nor_shutdown() {
    let node = start_node(&[LISTED], NEVER).await;
    let _silent = TcpStream::connect(node.address).await.unwrap();
    assert_eq!(exchange(node.address, &proxy_header(1), HEALTH).await.0, Some(204));
    with_timeout("the node to stop", node.close()).await;
}
