//! Bearer tokens that give a guest access to a hold, an order, a ticket or a support conversation.

use axum::http::HeaderMap;
use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::command::Secret;

use crate::extract::IdempotencyKey;

/// The header with a hold's token.
pub const X_HOLD_TOKEN: &str = "x-hold-token";
/// The header with an order's token.
pub(crate) const X_ORDER_TOKEN: &str = "x-order-token";
/// The header with a ticket's token.
pub(crate) const X_TICKET_TOKEN: &str = "x-ticket-token";
/// The header with the token of a conversation with support.
pub const X_CONVERSATION_TOKEN: &str = "x-conversation-token";

/// Encodes a secret as a token.
pub fn encode(secret: Secret) -> String {
    BASE64URL_NOPAD.encode(&secret.0.to_be_bytes())
}

/// Decodes a token. Returns `None` for malformed text, which callers treat like a wrong token.
pub fn decode(text: &str) -> Option<Secret> {
    let mut bytes = [0; 16];
    let is_token = text.len() == 22
        && BASE64URL_NOPAD.decode_mut(text.as_bytes(), &mut bytes).is_ok_and(|length| length == 16);
    is_token.then(|| Secret(u128::from_be_bytes(bytes)))
}

/// Decodes the token in the header `name`.
pub fn from_header(headers: &HeaderMap, name: &str) -> Option<Secret> {
    decode(headers.get(name)?.to_str().ok()?.trim())
}

/// Returns a secret for a resource that the request creates. A retry with the same idempotency key gets the
/// same secret.
pub fn new_secret(idempotency: &IdempotencyKey) -> Secret {
    let mut half = [0; 16];
    half.copy_from_slice(&idempotency.derive_secret("hold")[..16]);
    Secret(u128::from_be_bytes(half))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_round_trips_and_malformed_tokens_are_rejected() {
        let token = encode(Secret(u128::MAX - 7));
        assert_eq!(decode(&token), Some(Secret(u128::MAX - 7)));
        for wrong in [
            "",
            "x",
            &token[1..],
            &format!("{token}A"),
            &format!("{}=", &token[1..]),
            "é".repeat(11).as_str(),
        ] {
            assert_eq!(decode(wrong), None, "{wrong}");
        }
    }
}
