//! A signed-in API client for setup and auditing, where speed does not matter.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, bail};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::connection::Connection;
use super::request::Request;
use crate::node::Login;
use crate::pipeline::KeySource;

const RETRIES_MAX: u32 = 20;
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// A signed-in account with its own connection.
#[derive(Debug)]
pub struct Session {
    address: SocketAddr,
    connection: Connection,
    bearer: Option<String>,
}

impl Session {
    /// Connects and signs in.
    ///
    /// # Errors
    /// Fails if the node is unreachable or rejects the login.
    pub async fn open(address: SocketAddr, login: &Login) -> anyhow::Result<Self> {
        let connection = Connection::open(address)
            .await
            .with_context(|| format!("cannot connect to a node at {address}"))?;
        let mut session = Self { address, connection, bearer: None };
        let body = serde_json::json!({"email": login.email, "password": login.password});
        let answer: Value = session.call("POST", "/v1/sessions", Some(&body)).await?;
        session.bearer = answer["access_token"].as_str().map(str::to_owned);
        if session.bearer.is_none() {
            bail!("the sign-in response has no access token");
        }
        Ok(session)
    }

    /// Opens another connection for the same account.
    ///
    /// # Errors
    /// Fails if the node is unreachable.
    pub(crate) async fn open_another(&self) -> anyhow::Result<Self> {
        let connection = Connection::open(self.address).await?;
        Ok(Self { address: self.address, connection, bearer: self.bearer.clone() })
    }

    /// Sends a request and parses the JSON response.
    ///
    /// # Errors
    /// Fails if the status is not 2xx or the body cannot be parsed.
    pub async fn call<T: DeserializeOwned>(
        &mut self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> anyhow::Result<T> {
        let body = body.map(Value::to_string).unwrap_or_default();
        parse_response(method, path, self.exchange(method, path, body.as_bytes()).await?)
    }

    /// Posts an entity, and retries under the same idempotency key while the node returns 503, as it does during an election.
    pub(crate) async fn create(&mut self, path: &str, entity: &Value) -> anyhow::Result<Value> {
        let key = format!("{:032x}", KeySource::new()?.next().id);
        let body = entity.to_string();
        for _retry in 0..RETRIES_MAX {
            match self.send("POST", path, Some(&key), body.as_bytes()).await? {
                (503, _problem) => tokio::time::sleep(RETRY_DELAY).await,
                response => return parse_response("POST", path, response),
            }
        }
        bail!("POST {path} returned 503 {RETRIES_MAX} times")
    }

    /// Sends a request and returns the status and the body.
    ///
    /// # Errors
    /// Fails if there is no response.
    pub async fn exchange(&mut self, method: &str, path: &str, body: &[u8]) -> anyhow::Result<(u16, &[u8])> {
        self.send(method, path, None, body).await
    }

    async fn send(
        &mut self,
        method: &str,
        path: &str,
        key: Option<&str>,
        body: &[u8],
    ) -> anyhow::Result<(u16, &[u8])> {
        if !self.connection.is_usable() {
            self.connection = Connection::open(self.address).await?;
        }
        let bearer = self.bearer.as_deref();
        let request = Request { method, path, bearer, key, body, ..Request::default() };
        let answer = self.connection.exchange(&request).await.with_context(|| format!("{method} {path}"))?;
        Ok((answer.status, answer.body))
    }
}

fn parse_response<T: DeserializeOwned>(
    method: &str,
    path: &str,
    (status, body): (u16, &[u8]),
) -> anyhow::Result<T> {
    let text = || String::from_utf8_lossy(body);
    if !(200..300).contains(&status) {
        bail!("{method} {path} returned {status}: {}", text());
    }
    serde_json::from_slice(body)
        .with_context(|| format!("{method} {path} returned an unexpected body: {}", text()))
}
