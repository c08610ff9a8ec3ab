//! Handles bounces and spam complaints.
//!
//! Each e-mail has its own envelope sender, `bounces+TOKEN@example.com`. The token identifies the message and
//! is signed with the cluster's secret. Every bounce contains that address, and someone who has not seen the
//! e-mail cannot forge it.

use data_encoding::BASE32_NOPAD;
use marquee_cluster::replica::{Failure, Replica};
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::keys::SecretKey;
use marquee_state::messages::{Command, DeliveryFeedback, MessageDraft, MessageId};
use subtle::ConstantTimeEq;

use crate::messaging::queueing::submit_message_command;

/// The size of the token's payload: a shard number and a message id.
const PAYLOAD_BYTES: usize = 1 + 16;
const MAC_BYTES: usize = 8;
/// The length of the base32-encoded token.
const TOKEN_CHARS: usize = (PAYLOAD_BYTES + MAC_BYTES) * 8 / 5;
/// The maximum number of candidate tokens checked per message.
const MAX_TOKEN_CANDIDATES: usize = 100;

/// Identifies a sent e-mail by its shard and message id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BounceToken {
    shard: u8,
    id: MessageId,
}

impl BounceToken {
    /// Returns the identifier of the e-mail for a message.
    #[must_use]
    pub fn from_draft(draft: &MessageDraft) -> Self {
        Self::new(&draft.to, draft.id)
    }

    /// Returns the identifier of the e-mail with this recipient and id.
    #[must_use]
    pub fn new(to: &EmailAddress, id: MessageId) -> Self {
        // There are 64 shards.
        Self { shard: u8::try_from(shard_of(to)).unwrap_or_default(), id }
    }

    /// Returns the e-mail's bounce address. `returns` is the shared bounce mailbox, and `secret` is the
    /// cluster's secret.
    #[must_use]
    pub fn bounce_address(self, returns: &str, secret: &SecretKey) -> Option<String> {
        let (name, domain) = returns.split_once('@')?;
        let mut bytes = self.payload().to_vec();
        bytes.extend(mac(secret, &self.payload()));
        Some(format!("{name}+{}@{domain}", BASE32_NOPAD.encode(&bytes).to_ascii_lowercase()))
    }

    /// Finds a valid bounce token anywhere in `message`, and returns the e-mail that it identifies.
    #[must_use]
    pub(crate) fn find_in(message: &[u8], secret: &SecretKey) -> Option<Self> {
        let begins =
            message.iter().enumerate().filter(|(_at, byte)| **byte == b'+').map(|(at, _plus)| at + 1);
        let tokens = begins.filter_map(|at| {
            let (token, rest) = message[at..].split_at_checked(TOKEN_CHARS)?;
            let is_whole = !rest.first().is_some_and(u8::is_ascii_alphanumeric);
            // Relaying servers may convert the address to uppercase.
            BASE32_NOPAD.decode(&token.to_ascii_uppercase()).ok().filter(|_bytes| is_whole)
        });
        tokens.take(MAX_TOKEN_CANDIDATES).find_map(|bytes| {
            let (body, signed) = bytes.split_first_chunk::<PAYLOAD_BYTES>()?;
            let is_ours = bool::from(mac(secret, body).ct_eq(signed));
            let (shard, id) = body.split_first()?;
            is_ours.then_some(Self { shard: *shard, id: MessageId(u128::from_be_bytes(id.try_into().ok()?)) })
        })
    }

    fn payload(self) -> [u8; PAYLOAD_BYTES] {
        let mut body = [0; PAYLOAD_BYTES];
        body[0] = self.shard;
        body[1..].copy_from_slice(&self.id.0.to_be_bytes());
        body
    }
}

fn mac(secret: &SecretKey, body: &[u8; PAYLOAD_BYTES]) -> [u8; MAC_BYTES] {
    let key = blake3::derive_key("marquee 2026 address that a letter comes back to", &**secret);
    let mut mac = [0; MAC_BYTES];
    mac.copy_from_slice(&blake3::keyed_hash(&key, body).as_bytes()[..MAC_BYTES]);
    mac
}

/// Records a bounce or spam complaint. Ignores other messages, and those without a valid token.
///
/// # Errors
/// If the group does not respond. The message must then be delivered again.
pub async fn record_bounce(replica: &Replica, secret: &SecretKey, message: &[u8]) -> Result<(), Failure> {
    let Some(known) = marquee_mail::BounceReport::parse(message) else { return Ok(()) };
    let Some(bounced) = BounceToken::find_in(message, secret) else { return Ok(()) };
    let news = match known {
        marquee_mail::BounceReport::Bounced { because, is_lasting } => {
            DeliveryFeedback::Bounced { because, is_lasting }
        }
        marquee_mail::BounceReport::Complaint => DeliveryFeedback::Complaint,
    };
    tracing::info!(message = %bounced.id, "received a bounce or spam complaint");
    submit_message_command(replica, Command::Return { shard: bounced.shard.into(), id: bounced.id, news })
        .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounce_address_identifies_email_and_cannot_be_forged() {
        let ours = SecretKey::new([7; 32]);
        let others = SecretKey::new([8; 32]);
        let bounced = BounceToken { shard: 63, id: MessageId(u128::MAX / 3) };
        let address = bounced.bounce_address("bounces@example.com", &ours).unwrap();
        assert!(
            address.starts_with("bounces+") && address.split_once('@').unwrap().0.len() <= 64,
            "{address}"
        );
        let named = |text: &str| BounceToken::find_in(text.as_bytes(), &ours);
        assert_eq!(
            named(&format!("Date: Tue, 1 Dec 2026 10:00:00 +0000\nTo: <{address}>\n\nHello")),
            Some(bounced)
        );
        assert_eq!(named(&address.to_uppercase()), Some(bounced));
        assert_eq!(BounceToken::find_in(address.as_bytes(), &others), None);
        let end = address.find('@').unwrap() - 1;
        let last = if address.as_bytes()[end] == b'a' { "b@" } else { "a@" };
        let other = format!("{}{last}example.com", &address[..end]);
        for wrong in ["", "+", "bounces+@example.com", &address[..30], &address.replace('@', "a@"), &other] {
            assert_eq!(named(wrong), None, "{wrong}");
        }
    }
}
