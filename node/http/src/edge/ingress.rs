//! A full node's side: serves the requests that edge nodes forward.

use std::convert::Infallible;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;
use std::time::SystemTime;

use axum::body::Body;
use axum::http::HeaderMap;
use axum::response::IntoResponse;
use futures_util::{FutureExt, TryFutureExt};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use marquee_replication::transport::{EdgeConnection, EdgeStream};
use marquee_services::problem::{Problem, kinds};
use tokio::task::JoinSet;

use super::unknown_hosts::{UNKNOWN_HOST_HEADER, unknown_host};
use super::{CLIENT_IP_HEADER, queue};
use crate::pipeline::group_servers::{GroupServer, GroupServers};
use crate::pipeline::request_pipeline;
use crate::pipeline::request_pipeline::{HttpService, PeerIp};
use crate::{App, routes};

/// Maximum number of edge connections per node. The rest of the transport's connections stay free for members.
const EDGE_CONNECTIONS_MAX: usize = 1_024;

/// Serves edge nodes until the app's `stopping` token is cancelled. Then returns when they have disconnected, or
/// after `limits.shutdown_timeout`. Standalone nodes and confined box offices serve no edge nodes.
pub async fn serve_edges(front: GroupServer, servers: Arc<GroupServers>) {
    let app = front.app.clone();
    let Some(net) = app.net.as_ref().filter(|net| !net.belonging.is_confined()) else { return };
    let mut incoming = net.quic.accept_edges();
    let service = request_pipeline::build_service(front, servers);
    let mut edges = JoinSet::new();
    loop {
        tokio::select! {
            Some(edge) = incoming.recv() => {
                if edges.len() < EDGE_CONNECTIONS_MAX {
                    edges.spawn(serve_edge(app.clone(), edge, service.clone()));
                } else {
                    edge.close("the node has too many edge connections");
                }
            }
            Some(_ended) = edges.join_next() => {}
            () = app.stopping.cancelled() => break,
        }
    }
    drop(incoming);
    let finished = async { while edges.join_next().await.is_some() {} };
    if tokio::time::timeout(app.settings.limits.shutdown_timeout, finished).await.is_err() {
        tracing::warn!(edges = edges.len(), "shutdown timeout reached; dropping the requests of edge nodes");
    }
}

/// Serves one connection until it closes, its certificate expires or its credential is revoked.
async fn serve_edge(app: App, mut edge: EdgeConnection, service: impl HttpService) {
    let views = &app.replica.context().views;
    let credential = edge.credential();
    let mut changes = views.subscribe();
    let lifetime = edge.expires_at().duration_since(SystemTime::now()).unwrap_or_default();
    let mut expiry = std::pin::pin!(tokio::time::sleep(lifetime));
    let is_valid = || views.current().valid_edge_credential(credential).is_some();
    let header_timeout = app.settings.limits.header_timeout;
    if is_valid() && !matches!(tokio::time::timeout(header_timeout, edge.admit()).await, Ok(Ok(()))) {
        return edge.close("the edge node did not accept the control stream");
    }
    let mut is_draining = false;
    while is_valid() {
        tokio::select! {
            stream = edge.accept() => match stream {
                Some(stream) => spawn_request(app.clone(), stream, service.clone(), credential),
                None => return,
            },
            Ok(()) = changes.changed() => {}
            () = expiry.as_mut() => return edge.close("the edge certificate has expired"),
            () = app.stopping.cancelled(), if !is_draining => {
                edge.drain();
                is_draining = true;
            }
        }
    }
    edge.close("the edge credential is unknown or was revoked");
}

fn spawn_request(app: App, stream: EdgeStream, service: impl HttpService, credential: u64) {
    let header_timeout = app.settings.limits.header_timeout;
    let handler = hyper::service::service_fn(move |request: hyper::Request<Incoming>| {
        let mut request = request.map(Body::new);
        if !request.headers().contains_key(CLIENT_IP_HEADER) {
            return queue::serve_report(app.clone(), request.into_body()).map(Ok::<_, Infallible>).boxed();
        }
        // Clients read the settings before they send secrets, which an edge node must not see.
        if request.uri().path() == routes::CLUSTER_SETTINGS.path {
            let problem =
                Problem::new(kinds::CLUSTER_REFUSES).detail("Send this request to a full node directly.");
            return std::future::ready(Ok(problem.into_response())).boxed();
        }
        let client = take_client_ip(request.headers_mut(), credential);
        request.extensions_mut().insert(PeerIp(client));
        let mark = unknown_host(&app, &request).map(|host| (UNKNOWN_HOST_HEADER, host));
        let responding = service.clone().call(request).map_ok(move |mut response| {
            response.headers_mut().extend(mark);
            response.map(Body::new)
        });
        responding.boxed()
    });
    let mut builder = http1::Builder::new();
    builder.keep_alive(false).timer(TokioTimer::new()).header_read_timeout(header_timeout);
    // An error means that the client or the edge node disconnected.
    tokio::spawn(builder.serve_connection(TokioIo::new(stream), handler));
}

/// Removes and returns the client IP address that an edge node reports. Loopback clients may be exempt from limits,
/// so they count as one private network (RFC 4193) per credential. `X-Forwarded-For` is removed too, because the
/// edge node could otherwise pose as a trusted proxy.
fn take_client_ip(headers: &mut HeaderMap, credential: u64) -> IpAddr {
    headers.remove("x-forwarded-for");
    let reported =
        headers.remove(CLIENT_IP_HEADER).and_then(|value| value.to_str().ok()?.parse::<IpAddr>().ok());
    reported
        .map(|address| address.to_canonical())
        .filter(|address| !address.is_loopback() && !address.is_unspecified())
        .unwrap_or_else(|| Ipv6Addr::from((0xfd65_u128 << 112) | (u128::from(credential) << 48)).into())
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn an_edge_node_cannot_report_a_local_client() {
        let client = |reported: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(CLIENT_IP_HEADER, HeaderValue::from_static(reported));
            headers.insert("x-forwarded-for", HeaderValue::from_static("127.0.0.1"));
            let client = take_client_ip(&mut headers, 0x0001_0002_0003_0004);
            assert!(headers.is_empty());
            client.to_string()
        };
        assert_eq!(client("203.0.113.9"), "203.0.113.9");
        for reported in ["127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1", "0.0.0.0", "localhost", ""] {
            assert_eq!(client(reported), "fd65:1:2:3:4::", "{reported}");
        }
    }
}
