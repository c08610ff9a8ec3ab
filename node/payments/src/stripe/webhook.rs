//! Verification and parsing of Stripe's webhooks.

use axum::http::HeaderMap;
use data_encoding::HEXLOWER_PERMISSIVE;
use hmac::Mac;
use jiff::Timestamp;
use marquee_outbound::signature::{check_timestamp, header_text, hmac_sha256};
use marquee_outbound::{Secret, WebhookError};
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::wire::{DisputeObject, IntentObject, RefundObject};
use crate::{Dispute, EventId, EventKind, GatewayError, GatewayEvent, Intent, Refund};

const SIGNATURE_HEADER: &str = "stripe-signature";

/// Checks `Stripe-Signature: t=<Unix seconds>,v1=<hex>[,v1=…]`, an HMAC-SHA256 over `t.body`. Other schemes are ignored.
pub(super) fn verify(
    secret: &Secret,
    headers: &HeaderMap,
    body: &[u8],
    now: Timestamp,
) -> Result<(), WebhookError> {
    let parts = || {
        header_text(headers, SIGNATURE_HEADER)
            .map(|header| header.split(',').filter_map(|part| part.split_once('=')))
    };
    let timestamp = parts()?.find_map(|(name, value)| (name == "t").then_some(value));
    let timestamp = timestamp.ok_or(WebhookError::Unsigned(SIGNATURE_HEADER))?;
    let signed_at_s = timestamp.parse().ok().ok_or(WebhookError::Unsigned(SIGNATURE_HEADER))?;
    let genuine = parts()?
        .filter(|(name, _)| *name == "v1")
        .filter_map(|(_, tag)| HEXLOWER_PERMISSIVE.decode(tag.as_bytes()).ok())
        .any(|tag| {
            let mac = hmac_sha256(secret.expose().as_bytes(), &[timestamp.as_bytes(), b".", body]);
            mac.verify_slice(&tag).is_ok()
        });
    // A node that relays its gateway calls has no secret, and anyone can sign with an empty one.
    if !genuine || secret.expose().is_empty() {
        return Err(WebhookError::Forged);
    }
    check_timestamp(signed_at_s, now)
}

#[derive(Deserialize)]
pub(super) struct Event<T> {
    id: String,
    #[serde(rename = "type")]
    kind: String,
    pub(super) data: EventData<T>,
}

#[derive(Deserialize)]
pub(super) struct EventData<T> {
    pub(super) object: T,
}

/// The reason an event cannot be used.
#[derive(Debug, thiserror::Error)]
pub(super) enum EventError {
    #[error(transparent)]
    Malformed(#[from] serde_json::Error),
    #[error("{0}")]
    UnknownStatus(String),
}

/// Parses an event. Returns `None` if its type is not handled or it concerns an object that Marquee did not
/// create.
pub(super) fn parse_event(body: &[u8]) -> Result<Option<GatewayEvent>, EventError> {
    let Event { id, kind, .. } = serde_json::from_slice::<Event<IgnoredAny>>(body)?;
    let id = EventId::new(id);
    Ok(match kind.as_str() {
        "payment_intent.succeeded"
        | "payment_intent.processing"
        | "payment_intent.payment_failed"
        | "payment_intent.canceled"
        | "payment_intent.requires_action" => {
            let object = serde_json::from_slice::<Event<IntentObject>>(body)?.data.object;
            // A failed attempt on Checkout is not final. Until the intent succeeds or is canceled, the
            // session determines the status.
            if object.is_from_checkout() && !matches!(object.status.as_str(), "succeeded" | "canceled") {
                return Ok(None);
            }
            skip_foreign(Intent::try_from(object))?.map(|intent| GatewayEvent {
                id,
                intent: intent.id,
                order: Some(intent.order),
                kind: EventKind::Intent(intent.status),
            })
        }
        "refund.created" | "refund.updated" | "refund.failed" => {
            let object = serde_json::from_slice::<Event<RefundObject>>(body)?.data.object;
            let order = object.metadata.order.clone();
            skip_foreign(Refund::try_from(object))?.map(|refund| GatewayEvent {
                id,
                intent: refund.intent.clone(),
                order,
                kind: EventKind::Refund(refund),
            })
        }
        "charge.dispute.created"
        | "charge.dispute.updated"
        | "charge.dispute.funds_withdrawn"
        | "charge.dispute.funds_reinstated"
        | "charge.dispute.closed" => {
            let object = serde_json::from_slice::<Event<DisputeObject>>(body)?.data.object;
            skip_foreign(Dispute::try_from(object))?.map(|dispute| GatewayEvent {
                id,
                intent: dispute.intent.clone(),
                order: None,
                kind: EventKind::Dispute(dispute),
            })
        }
        _ => None,
    })
}

/// Returns `None` for an object that does not belong to Marquee.
fn skip_foreign<T>(object: Result<T, GatewayError>) -> Result<Option<T>, EventError> {
    match object {
        Ok(object) => Ok(Some(object)),
        Err(GatewayError::Unknown { reason }) => Err(EventError::UnknownStatus(reason)),
        Err(error) => {
            tracing::debug!(%error, "ignoring a Stripe event");
            Ok(None)
        }
    }
}
