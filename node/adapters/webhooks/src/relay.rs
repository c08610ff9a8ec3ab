//! Client for the operator's relay, which forwards messages to an SMS or push provider.

use std::time::Duration;

use http::Uri;
use jiff::Timestamp;
use marquee_outbound::{Secret, StandardWebhook};
use serde::Serialize;
use serde_json::json;

use crate::sender::{NoResponseError, ReceiverResponse, WebhookClient};
use crate::ssrf::{DestinationPolicy, ForbiddenUrl, check_url};

/// A client for the relay. The operator configures its URL, so it may be in a private network.
pub struct SmsPushRelay {
    sender: WebhookClient,
    uri: Uri,
    key: StandardWebhook,
}

/// The reason the relay's settings are invalid.
#[derive(Debug, thiserror::Error)]
pub enum RelayConfigError {
    /// The URL is invalid.
    #[error("url {0}")]
    Url(ForbiddenUrl),
    /// The signing secret is invalid.
    #[error(
        "secret must be whsec_ followed by at least 24 bytes in base64; generate one with: echo \
         whsec_$(openssl rand -base64 32)"
    )]
    Secret,
}

/// An SMS or push message, as sent to the relay.
#[derive(Clone, PartialEq, Eq, Serialize)]
pub struct RelayMessage {
    /// The recipient's account id.
    pub account_id: String,
    /// The phone number, for SMS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// `code`, or the kind of the notification.
    pub kind: &'static str,
    /// A BCP 47 tag.
    pub language: &'static str,
    /// A one-line title.
    pub title: String,
    /// The whole message for SMS; the body below the title for push.
    pub text: String,
    /// The URL of a page with details. It carries no access token, so the page requires signing in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

impl SmsPushRelay {
    /// Creates the client. `deadline` limits each request, including connecting.
    pub fn new(url: &str, secret: &Secret, deadline: Duration) -> Result<Self, RelayConfigError> {
        Ok(Self {
            uri: check_url(url, DestinationPolicy::Any).map_err(RelayConfigError::Url)?,
            key: StandardWebhook::new(secret).map_err(|_invalid| RelayConfigError::Secret)?,
            sender: WebhookClient::new(DestinationPolicy::Any, deadline),
        })
    }

    /// Sends a message for `channel`. `id` must stay the same across retries. Returns `Ok` for any HTTP
    /// status.
    pub async fn send(
        &self,
        id: &str,
        channel: &str,
        dispatch: &RelayMessage,
        now: Timestamp,
    ) -> Result<ReceiverResponse, NoResponseError> {
        let body = json!({"type": channel, "timestamp": now, "data": dispatch}).to_string().into_bytes();
        self.sender.post(self.uri.clone(), self.key.sign(id, &body, now), body).await
    }
}
