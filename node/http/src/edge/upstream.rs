//! An edge node's connections to full nodes, and the forwarding of requests over them.

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, Uri, Version, header};
use axum::response::Response;
use hyper_util::rt::TokioIo;
use marquee_cluster::membership::edge_protocol::{CERTIFICATE_LIFETIME, EdgeCredential};
use marquee_cluster::trace;
use marquee_config::Limits;
use marquee_replication::transport::{EdgeAdmission, EdgeStream, EdgeUplink};
use marquee_services::holds::unpaid_limit::ClientNetwork;
use marquee_services::problem::{Problem, kinds};
use marquee_state::keys::random_bytes;
use parking_lot::RwLock;

use super::CLIENT_IP_HEADER;
use super::unknown_hosts::UnknownHosts;
use crate::limits::body_budget::BodyBudget;
use crate::pipeline::trace_headers;

/// Maximum size of a request body that is buffered so that it can be resent. Larger bodies are streamed once.
const RESEND_BYTES_MAX: usize = 64 << 10;
/// How long a request waits for a free stream before it tries the next node.
const OPEN_TIMEOUT: Duration = Duration::from_secs(2);
/// Minimum delay before reconnecting. A random delay of up to a second is added.
const RECONNECT_DELAY: Duration = Duration::from_millis(250);
/// Headers that apply to one connection only.
const HOP_BY_HOP_HEADERS: [&str; 7] =
    ["connection", "expect", "keep-alive", "proxy-connection", "te", "transfer-encoding", "upgrade"];

/// One connection for each configured full node.
pub(super) struct Upstream {
    credential: EdgeCredential,
    /// Each node's `host:port`, and its connection while the node takes requests.
    nodes: Vec<(String, RwLock<Option<EdgeUplink>>)>,
    bodies: Arc<BodyBudget>,
    hasher: RandomState,
    unknown_hosts: UnknownHosts,
}

impl Upstream {
    pub(super) fn new(credential: EdgeCredential, nodes: Vec<String>, limits: &Limits) -> Self {
        let nodes = nodes.into_iter().map(|name| (name, RwLock::new(None))).collect();
        Self {
            credential,
            nodes,
            bodies: BodyBudget::new(limits),
            hasher: RandomState::new(),
            unknown_hosts: UnknownHosts::default(),
        }
    }

    pub(super) fn connected_nodes(&self) -> usize {
        self.nodes.iter().filter(|(_name, uplink)| uplink.read().is_some()).count()
    }

    /// Keeps all nodes connected. Runs until dropped.
    pub(super) async fn maintain(&self) {
        let mut tasks = Vec::new();
        for (name, uplink) in &self.nodes {
            tasks.push(self.maintain_node(name, uplink));
        }
        futures_util::future::join_all(tasks).await;
    }

    /// Releases the connections, which close when their last request ends.
    pub(super) fn disconnect(&self) {
        self.nodes.iter().for_each(|(_name, uplink)| *uplink.write() = None);
    }

    async fn maintain_node(&self, name: &str, slot: &RwLock<Option<EdgeUplink>>) {
        let mut last_failure = String::new();
        loop {
            let failure = match self.connect(name).await {
                Ok((uplink, admission)) => {
                    *slot.write() = Some(uplink);
                    last_failure.clear();
                    tracing::info!(node = name, "connected to a full node");
                    match tokio::time::timeout(CERTIFICATE_LIFETIME / 2, admission.ended()).await {
                        Ok(reason) => reason,
                        // Renew the certificate. The old connection serves requests until it is replaced.
                        Err(_elapsed) => continue,
                    }
                }
                Err(error) => error.to_string(),
            };
            *slot.write() = None;
            if failure != last_failure {
                tracing::warn!(node = name, reason = %failure, "not connected to a full node; will retry");
                last_failure = failure;
            }
            let jitter_ms = u64::from_le_bytes(random_bytes()) % 1_000;
            tokio::time::sleep(RECONNECT_DELAY + Duration::from_millis(jitter_ms)).await;
        }
    }

    /// Connects to a random IP address of `name`, so that edge nodes spread over the nodes behind one DNS name.
    async fn connect(&self, name: &str) -> io::Result<(EdgeUplink, EdgeAdmission)> {
        let addresses: Vec<SocketAddr> = tokio::net::lookup_host(name.to_owned()).await?.collect();
        let index = usize::from(u16::from_le_bytes(random_bytes())) % addresses.len().max(1);
        let address = addresses.get(index).ok_or_else(|| io::Error::other("the name has no IP address"))?;
        self.credential.connect(*address).await
    }

    /// Sends a request to a full node, and to the next one if that fails and resending is safe. A client's
    /// requests go to the same node while it is connected, so the client reads its own writes. `client` is
    /// `None` for the edge node's own requests.
    pub(super) async fn forward(
        &self,
        request: Request,
        client: Option<IpAddr>,
    ) -> Result<Response, Problem> {
        let (mut parts, body) = request.into_parts();
        remove_hop_by_hop(&mut parts.headers);
        let trace = trace_headers::read(&parts.headers);
        trace_headers::write(&mut parts.headers, &trace);
        trace::scope(Some(trace), self.send(parts, body, client)).await
    }

    async fn send(&self, mut parts: Parts, body: Body, client: Option<IpAddr>) -> Result<Response, Problem> {
        if let Some(host) = parts.uri.authority().and_then(|host| HeaderValue::from_str(host.as_str()).ok()) {
            parts.headers.insert(header::HOST, host);
        }
        if let Some(client) = client {
            let reported =
                HeaderValue::try_from(client.to_string()).map_err(|error| Problem::internal(&error))?;
            parts.headers.insert(CLIENT_IP_HEADER, reported);
        }
        parts.uri = parts.uri.path_and_query().cloned().map_or_else(Uri::default, Uri::from);
        parts.version = Version::HTTP_11;

        // A body that does not fit in the memory budget is streamed too.
        let reservation = body
            .size_hint()
            .upper()
            .filter(|bytes| *bytes <= RESEND_BYTES_MAX as u64 && may_resend(&parts.method, &parts.headers))
            .and_then(|bytes| self.bodies.reserve(client.map(ClientNetwork::from_ip), bytes as usize));
        let (buffered, mut streamed) = if reservation.is_some() {
            let bytes = axum::body::to_bytes(body, RESEND_BYTES_MAX).await;
            (Some(bytes.map_err(|_interrupted| Problem::new(kinds::REQUEST_TIMEOUT))?), None)
        } else {
            (None, Some(body))
        };
        let first = usize::from(self.hasher.hash_one(client.map(ClientNetwork::from_ip)) as u16);
        let mut is_sent = false;
        for index in first..first + self.nodes.len() {
            let (name, slot) = &self.nodes[index % self.nodes.len()];
            let uplink = slot.read().clone();
            let Some(uplink) = uplink else { continue };
            let Ok(Ok(stream)) = tokio::time::timeout(OPEN_TIMEOUT, uplink.open()).await else { continue };
            let Some(body) = buffered.clone().map(Body::from).or_else(|| streamed.take()) else { break };
            is_sent = true;
            match exchange(stream, Request::from_parts(parts.clone(), body)).await {
                Ok(mut response) => {
                    self.unknown_hosts.restrict(response.headers_mut());
                    tracing::debug!(node = %name, status = response.status().as_u16(), "forwarded a request");
                    return Ok(response);
                }
                Err(error) => tracing::debug!(node = %name, %error, "a forwarded request got no response"),
            }
        }
        let problem = match is_sent && !parts.method.is_safe() {
            true => Problem::new(kinds::OUTCOME_UNKNOWN),
            false => Problem::new(kinds::NOT_HOME).detail("this edge node cannot reach a full node"),
        };
        Err(problem.retry_after(Duration::from_secs(1)))
    }
}

/// Returns whether a request takes effect only once, however often it is sent.
fn may_resend(method: &Method, headers: &HeaderMap) -> bool {
    method.is_safe()
        || (matches!(*method, Method::POST | Method::DELETE) && headers.contains_key("idempotency-key"))
}

/// Runs one HTTP/1.1 exchange on a stream. Both bodies are streamed.
async fn exchange(stream: EdgeStream, request: Request) -> Result<Response, hyper::Error> {
    let (mut sender, connection) =
        hyper::client::conn::http1::handshake::<_, Body>(TokioIo::new(stream)).await?;
    // The task ends with the response body, which also reports its errors.
    tokio::spawn(connection);
    let mut response = sender.send_request(request).await?.map(Body::new);
    remove_hop_by_hop(response.headers_mut());
    Ok(response)
}

fn remove_hop_by_hop(headers: &mut HeaderMap) {
    for name in HOP_BY_HOP_HEADERS {
        headers.remove(name);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_are_resent_only_with_an_idempotency_key() {
        let plain = HeaderMap::new();
        let mut keyed = HeaderMap::new();
        keyed.insert("idempotency-key", HeaderValue::from_static("1"));
        assert!(may_resend(&Method::GET, &plain) && may_resend(&Method::POST, &keyed));
        assert!(!may_resend(&Method::POST, &plain) && !may_resend(&Method::DELETE, &plain));
        assert!(!may_resend(&Method::PATCH, &keyed));
    }
}
