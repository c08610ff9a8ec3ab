//! A signed-in API client for setup and auditing, where speed does not matter.

use std::net::SocketAddr;

use anyhow::{Context as _, bail};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::connection::Connection;
use super::request::Request;
use crate::node::Login;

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
    pub async fn another(&self) -> anyhow::Result<Self> {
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
        let (status, answer) = self.exchange(method, path, body.as_bytes()).await?;
        if !(200..300).contains(&status) {
            bail!("{method} {path} returned {status}: {}", String::from_utf8_lossy(answer));
        }
        serde_json::from_slice(answer).with_context(|| {
            format!("{method} {path} returned an unexpected body: {}", String::from_utf8_lossy(answer))
        })
    }

    /// Sends a request and returns the status and the body.
    ///
    /// # Errors
    /// Fails if there is no response.
    pub async fn exchange(&mut self, method: &str, path: &str, body: &[u8]) -> anyhow::Result<(u16, &[u8])> {
        if !self.connection.is_usable() {
            self.connection = Connection::open(self.address).await?;
        }
        let bearer = self.bearer.as_deref();
        let request = Request { method, path, bearer, body, ..Request::default() };
        let answer = self.connection.exchange(&request).await.with_context(|| format!("{method} {path}"))?;
        Ok((answer.status, answer.body))
    }
}
