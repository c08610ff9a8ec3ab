//! A client for tills, scanners and browsers. It uses one node and retries with the same idempotency key
//! until the response is definite.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::fleet::poll_until;
use crate::load::connection::Connection;
use crate::load::request::Request;

/// Timeout for one response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

/// An HTTP client. Cancelling a request closes its connection, so the next request can start immediately.
#[derive(Debug)]
pub(crate) struct Client {
    address: SocketAddr,
    connection: Option<Connection>,
    /// The bearer token of a clerk or scanner.
    pub(super) bearer: Option<String>,
    /// The header that carries a guest's hold or order token.
    pub(super) token: Option<(&'static str, String)>,
}

impl Client {
    pub(crate) const fn new(address: SocketAddr) -> Self {
        Self { address, connection: None, bearer: None, token: None }
    }

    /// Returns a client with the same bearer token for the node at `address`.
    pub(super) fn for_node(&self, address: SocketAddr) -> Self {
        Self { bearer: self.bearer.clone(), ..Self::new(address) }
    }

    /// Returns an anonymous client for the same node.
    pub(super) const fn guest(&self) -> Self {
        Self::new(self.address)
    }

    pub(crate) async fn get(&mut self, path: &str) -> anyhow::Result<Value> {
        self.send_with_retries("GET", path, "").await
    }

    pub(super) async fn post(&mut self, path: &str, form: &Value) -> anyhow::Result<Value> {
        self.send_with_retries("POST", path, &form.to_string()).await
    }

    /// Sends a request with retries. Fails if the node rejects it or stays unavailable for too long.
    async fn send_with_retries(&mut self, method: &str, path: &str, body: &str) -> anyhow::Result<Value> {
        let key = format!("{:032x}", u128::from_be_bytes(marquee_state::keys::random_bytes()));
        let request = Request {
            method,
            path,
            bearer: self.bearer.as_deref(),
            key: (!body.is_empty()).then_some(key.as_str()),
            header: self.token.as_ref().map(|(name, token)| (*name, token.as_str())),
            body: body.as_bytes(),
        };
        let mut said = String::new();
        let answered = poll_until(path, async || {
            let mut connection = match self.connection.take().filter(Connection::is_usable) {
                Some(connection) => connection,
                None => Connection::open(self.address).await.ok()?,
            };
            let answer =
                tokio::time::timeout(RESPONSE_TIMEOUT, connection.exchange(&request)).await.ok()?.ok()?;
            let status = answer.status;
            said = String::from_utf8_lossy(answer.body).into_owned();
            self.connection = Some(connection);
            (!matches!(status, 202 | 429 | 502..=504)).then_some(status)
        });
        let status = answered.await.with_context(|| format!("the last response was {said:?}"))?;
        ensure!(status < 300, "{method} {path} returned {status}: {said}");
        Ok(serde_json::from_str(&said)?)
    }
}

/// Returns the string at a JSON pointer in a response.
pub(super) fn string_at(answer: &Value, pointer: &str) -> anyhow::Result<String> {
    let found = answer.pointer(pointer).and_then(Value::as_str);
    Ok(found.with_context(|| format!("{pointer} is missing in {answer}"))?.to_owned())
}
