//! The operator's relay, which hands short messages to a provider of SMS or push.

use std::time::Duration;

use http::Uri;
use jiff::Timestamp;
use marquee_payments::{Secret, StandardWebhook};
use serde::Serialize;
use serde_json::json;

use crate::address::{Reach, UnfitUrl, check};
use crate::sender::{Answer, Sender, Unanswered};

/// The way to the relay. The operator names it, so it may be in a private network.
pub struct Relay {
    sender: Sender,
    uri: Uri,
    key: StandardWebhook,
}

/// Why a relay cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum InvalidRelay {
    /// Its address.
    #[error("url {0}")]
    Url(UnfitUrl),
    /// Its secret.
    #[error(
        "secret must be whsec_ and base64 of at least 24 bytes; make one with: echo whsec_$(openssl rand -base64 32)"
    )]
    Secret,
}

/// A short message as the relay reads it.
#[derive(Clone, PartialEq, Eq, Serialize)]
pub struct Dispatch {
    /// Whose phone it is for.
    pub account_id: String,
    /// The number, for SMS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// `code`, or the kind of the notification.
    pub kind: &'static str,
    /// A BCP 47 tag.
    pub language: &'static str,
    /// One line.
    pub title: String,
    /// For SMS all of the message; for push what stands below the title.
    pub text: String,
    /// The page where there is more. It asks to sign in: no right travels in it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

impl Relay {
    /// An answer takes at most `deadline`, connecting included.
    pub fn new(url: &str, secret: &Secret, deadline: Duration) -> Result<Self, InvalidRelay> {
        Ok(Self {
            uri: check(url, Reach::Any).map_err(InvalidRelay::Url)?,
            key: StandardWebhook::new(secret).map_err(|_unfit| InvalidRelay::Secret)?,
            sender: Sender::new(Reach::Any, deadline),
        })
    }

    /// Hands over a message for a channel, under an id that is the same each time. Any status is an answer.
    pub async fn send(
        &self,
        id: &str,
        channel: &str,
        dispatch: &Dispatch,
        now: Timestamp,
    ) -> Result<Answer, Unanswered> {
        let body = json!({"type": channel, "timestamp": now, "data": dispatch}).to_string().into_bytes();
        self.sender.post(self.uri.clone(), self.key.sign(id, &body, now), body).await
    }
}
