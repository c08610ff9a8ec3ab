//! Webhook signatures: HMAC-SHA256 over the body and a timestamp.
//!
//! [`StandardWebhook`] implements <https://www.standardwebhooks.com>. It signs `id.timestamp.body` and uses
//! the headers `webhook-id`, `webhook-timestamp` (Unix seconds) and `webhook-signature` (`v1,<base64>`;
//! several, separated by spaces, during secret rotation). Stripe's signature scheme shares the helper
//! functions.

use std::time::Duration;

use data_encoding::BASE64;
use hmac::{Hmac, KeyInit, Mac};
use http::{HeaderMap, HeaderValue};
use jiff::Timestamp;
use sha2::Sha256;
use zeroize::Zeroizing;

use crate::Secret;

/// The maximum difference between a signature's timestamp and our clock, in either direction. Both schemes
/// recommend five minutes.
const TIMESTAMP_TOLERANCE: Duration = Duration::from_secs(300);

const ID_HEADER: &str = "webhook-id";
const TIMESTAMP_HEADER: &str = "webhook-timestamp";
const SIGNATURE_HEADER: &str = "webhook-signature";

/// The key shared by a Standard Webhooks sender and its receivers.
pub struct StandardWebhook {
    key: Zeroizing<Vec<u8>>,
}

/// The secret is not `whsec_` followed by at least 24 bytes in base64.
#[derive(Debug, thiserror::Error)]
#[error("a webhook secret must be whsec_ followed by at least 24 bytes in base64")]
pub struct InvalidWebhookSecret;

/// The reason a webhook was rejected. No part of its body may be used.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// A signature header is missing or malformed.
    #[error("the header {0} is missing or malformed")]
    Unsigned(&'static str),
    /// The signature does not match: the webhook is forged or was altered in transit.
    #[error("the signature does not match")]
    Forged,
    /// The timestamp is too old or in the future, which may indicate a replay.
    #[error("the signature's timestamp is more than {tolerance_s} s from the current time", tolerance_s = TIMESTAMP_TOLERANCE.as_secs())]
    Stale,
    /// The signature is valid, but the body is not in the documented format.
    #[error("the body is not in the gateway's documented format")]
    Malformed(#[source] serde_json::Error),
}

impl StandardWebhook {
    /// Parses a secret of the form `whsec_<base64>`.
    pub fn new(secret: &Secret) -> Result<Self, InvalidWebhookSecret> {
        let encoded = secret.expose().strip_prefix("whsec_").ok_or(InvalidWebhookSecret)?;
        let key = BASE64.decode(encoded.as_bytes()).ok().filter(|key| key.len() >= 24);
        key.map(|key| Self { key: Zeroizing::new(key) }).ok_or(InvalidWebhookSecret)
    }

    /// Returns the signature headers for `body`, with the timestamp `now`.
    pub fn sign(&self, id: &str, body: &[u8], now: Timestamp) -> HeaderMap {
        let timestamp = now.as_second().to_string();
        let tag = hmac_sha256(&self.key, &[id.as_bytes(), b".", timestamp.as_bytes(), b".", body]).finalize();
        let signature = format!("v1,{}", BASE64.encode(&tag.into_bytes()));
        let mut headers = HeaderMap::with_capacity(4);
        for (name, value) in [(ID_HEADER, id), (TIMESTAMP_HEADER, &timestamp), (SIGNATURE_HEADER, &signature)]
        {
            // We generate the ids, and digits and base64 are ASCII, so all values are valid in a header.
            headers.insert(name, HeaderValue::from_str(value).expect("visible ASCII"));
        }
        headers
    }

    /// Verifies a webhook. The signature is checked before the timestamp, so a sender without the key learns
    /// nothing about the timestamp check.
    pub fn verify(&self, headers: &HeaderMap, body: &[u8], now: Timestamp) -> Result<(), WebhookError> {
        let id = header_text(headers, ID_HEADER)?;
        let timestamp = header_text(headers, TIMESTAMP_HEADER)?;
        let signed_at_s: i64 = timestamp.parse().ok().ok_or(WebhookError::Unsigned(TIMESTAMP_HEADER))?;
        let parts = [id.as_bytes(), b".", timestamp.as_bytes(), b".", body];
        let genuine = header_text(headers, SIGNATURE_HEADER)?
            .split(' ')
            .filter_map(|signature| BASE64.decode(signature.strip_prefix("v1,")?.as_bytes()).ok())
            .any(|tag| hmac_sha256(&self.key, &parts).verify_slice(&tag).is_ok());
        if !genuine {
            return Err(WebhookError::Forged);
        }
        check_timestamp(signed_at_s, now)
    }
}

impl std::fmt::Debug for StandardWebhook {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StandardWebhook").finish_non_exhaustive()
    }
}

/// Computes HMAC-SHA256 over the concatenated parts. Compare with `verify_slice`, which runs in constant
/// time.
pub fn hmac_sha256(key: &[u8], parts: &[&[u8]]) -> Hmac<Sha256> {
    // HMAC hashes keys that are too long and pads those that are too short.
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
    for part in parts {
        mac.update(part);
    }
    mac
}

/// Rejects a timestamp that is too far from `now`.
pub fn check_timestamp(signed_at_s: i64, now: Timestamp) -> Result<(), WebhookError> {
    let fresh = now.as_second().abs_diff(signed_at_s) <= TIMESTAMP_TOLERANCE.as_secs();
    if fresh { Ok(()) } else { Err(WebhookError::Stale) }
}

/// Returns a header's value as text.
pub fn header_text<'a>(headers: &'a HeaderMap, name: &'static str) -> Result<&'a str, WebhookError> {
    headers.get(name).and_then(|value| value.to_str().ok()).ok_or(WebhookError::Unsigned(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn test_signer() -> StandardWebhook {
        StandardWebhook::new(&Secret::new("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")).unwrap()
    }

    /// The published example of the Standard Webhooks libraries.
    #[test]
    fn the_published_test_vector_verifies() {
        let body = br#"{"test": 2432232314}"#;
        let now = Timestamp::from_second(1_614_265_330).unwrap();
        let headers = test_signer().sign("msg_p5jXN8AQM9LWM0D4loKWxJek", body, now);
        assert_eq!(headers[SIGNATURE_HEADER], "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
        test_signer().verify(&headers, body, now).unwrap();
    }

    #[test]
    fn one_good_signature_among_several_is_enough() {
        let now = Timestamp::UNIX_EPOCH;
        let mut headers = test_signer().sign("msg_1", b"{}", now);
        let both = format!("v1a,other v1,AAAA {}", headers[SIGNATURE_HEADER].to_str().unwrap());
        headers.insert(SIGNATURE_HEADER, both.parse().unwrap());
        test_signer().verify(&headers, b"{}", now).unwrap();
    }

    #[test]
    fn altered_or_stale_webhook_is_rejected() {
        let now = Timestamp::from_second(1_000_000).unwrap();
        let headers = test_signer().sign("msg_1", b"{}", now);
        assert!(matches!(test_signer().verify(&headers, b"{ }", now), Err(WebhookError::Forged)));
        for (offset_s, fresh) in [(-301, false), (-300, true), (300, true), (301, false)] {
            let then = Timestamp::from_second(1_000_000 + offset_s).unwrap();
            let verdict = test_signer().verify(&headers, b"{}", then);
            assert_eq!(verdict.is_ok(), fresh, "{offset_s}");
            assert!(fresh || matches!(verdict, Err(WebhookError::Stale)));
        }
        let mut other_id = headers.clone();
        other_id.insert(ID_HEADER, "msg_2".parse().unwrap());
        assert!(matches!(test_signer().verify(&other_id, b"{}", now), Err(WebhookError::Forged)));
        let mut unsigned = headers;
        unsigned.remove(SIGNATURE_HEADER);
        assert!(matches!(
            test_signer().verify(&unsigned, b"{}", now),
            Err(WebhookError::Unsigned(SIGNATURE_HEADER))
        ));
    }

    #[test]
    fn short_or_malformed_secret_is_rejected() {
        for secret in ["", "whsec_", "whsec_AAAA", "whsec_not base64!", "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"] {
            assert!(StandardWebhook::new(&Secret::new(secret)).is_err(), "{secret}");
        }
    }
}
