//! The links in a waitlist's e-mails, and their tokens.

use marquee_http::credentials::guest_tokens;
use marquee_ledger::PerformanceId;
use marquee_ledger::command::Secret;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waitlist::EntryToken;
use marquee_services::waitlist::offers::ConfirmationToken;
use marquee_state::directory::SHARD_COUNT;
use marquee_state::messages::MessageId;

/// Returns the path of an entry's page.
#[must_use]
pub fn entry_path(performance: PerformanceId, token: EntryToken) -> String {
    format!("/waitlist/{performance}?token={}", encode_token(token))
}

/// Returns the path that opens the checkout for an entry's offer.
#[must_use]
pub fn acceptance_path(performance: PerformanceId, token: EntryToken) -> String {
    format!("/waitlist/{performance}/acceptance?token={}", encode_token(token))
}

/// Returns the path of the page that confirms a request to join.
#[must_use]
pub fn confirmation_path(performance: PerformanceId, token: ConfirmationToken) -> String {
    let pair = encode_pair(token.message.0, token.secret);
    format!("/waitlist/{performance}/confirmation?token={}.{pair}", token.shard)
}

/// Decodes the token in a [`confirmation_path`].
#[must_use]
pub fn decode_confirmation_token(text: &str) -> Option<ConfirmationToken> {
    let (shard, pair) = text.split_once('.')?;
    let (message, secret) = decode_pair(pair)?;
    let shard = shard.parse().ok().filter(|shard| *shard < SHARD_COUNT)?;
    Some(ConfirmationToken { shard, message: MessageId(message), secret })
}

/// Encodes the token of an [`entry_path`], which grants access to the waitlist entry.
pub fn encode_token(token: EntryToken) -> String {
    encode_pair(token.key.0, token.secret)
}

/// Decodes the token in an [`entry_path`].
#[must_use]
pub fn decode_token(text: &str) -> Option<EntryToken> {
    decode_pair(text).map(|(key, secret)| EntryToken { key: CustomerKey(key), secret })
}

fn encode_pair(id: u128, secret: Secret) -> String {
    format!("{}.{}", guest_tokens::encode(Secret(id)), guest_tokens::encode(secret))
}

fn decode_pair(text: &str) -> Option<(u128, Secret)> {
    let (id, secret) = text.split_once('.')?;
    Some((guest_tokens::decode(id)?.0, guest_tokens::decode(secret)?))
}
