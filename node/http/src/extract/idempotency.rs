//! The `Idempotency-Key` header: a retry with the same key gets the first response. Results are stored in the
//! journal of the responsible group (`ledger/src/store/command_log/`), for the last 0.9 million keys of a group's sales
//! and the last 65,536 keys of other commands.

use std::sync::{Arc, OnceLock};

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use marquee_cluster::audit_notes;
use marquee_ledger::RequestKey;
use marquee_services::holds::unpaid_limit::ClientNetwork;
use marquee_services::problem::{Problem, kinds};

use super::caller::{Caller, ClientIp};
use crate::App;
use crate::pipeline::request_secrets;

const HEADER: &str = "idempotency-key";
/// Maximum length of a key.
pub const KEY_BYTES_MAX: usize = 255;
/// An idempotency key with at least this many characters is assumed to be random and unguessable. It is the
/// length of the shortest common format, which has 126 random bits.
const UNGUESSABLE_KEY_LEN: usize = 21;

/// The request's idempotency key, if it has one.
///
/// The key's id is a hash of the caller's identity and the header value. Guests without a cookie have no
/// identity and may choose the same short key, so a short key is scoped to the guest's network. A long key is
/// valid from any network, because retries often follow a change of network.
///
/// A second hash covers the method, URL and body. Both hashes are keyed with a
/// [secret](crate::pipeline::request_secrets), because they are stored and a body may contain a password. The body is
/// added to the hash by the extractor that reads it (such as [`Json`](super::Json)), which axum always runs after this
/// one.
#[derive(Debug, Clone)]
pub struct IdempotencyKey(Option<Arc<RequestFingerprint>>);

pub(super) struct RequestFingerprint {
    id: u128,
    /// Hash of the method and URL.
    address: [u8; 32],
    /// Hash of the method, URL and body, set once the body has been read.
    request: OnceLock<[u8; 32]>,
    secret: [u8; 32],
}

impl std::fmt::Debug for RequestFingerprint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RequestFingerprint").field("id", &self.id).finish_non_exhaustive()
    }
}

impl RequestFingerprint {
    pub(super) fn hash_body(&self, body: &[u8]) {
        // A request has only one body, so this is set once.
        self.request.get_or_init(|| keyed_hash(&self.secret, &[&self.address, body]));
    }

    fn request_hash(&self) -> &[u8; 32] {
        self.request.get().unwrap_or(&self.address)
    }
}

impl IdempotencyKey {
    /// Returns the key to attach to the request's command.
    pub fn key(&self) -> Option<RequestKey> {
        let key = self
            .0
            .as_ref()
            .map(|keyed| RequestKey { id: keyed.id, body: truncate_to_u128(keyed.request_hash()) });
        audit_notes::note_key(key);
        key
    }

    /// Returns an unpredictable secret for `purpose`. A retry with the same key gets the same secret as the
    /// first request.
    pub fn derive_secret(&self, purpose: &str) -> [u8; 32] {
        audit_notes::note_key(self.key());
        match &self.0 {
            None => marquee_state::keys::random_bytes(),
            Some(keyed) => keyed_hash(
                &keyed.secret,
                &[b"secret", purpose.as_bytes(), &keyed.id.to_be_bytes(), keyed.request_hash()],
            ),
        }
    }
}

impl FromRequestParts<App> for IdempotencyKey {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Some(header) = parts.headers.get(HEADER) else { return Ok(Self(None)) };
        let name = header.as_bytes();
        if !(1..=KEY_BYTES_MAX).contains(&name.len()) || !name.iter().all(u8::is_ascii_graphic) {
            return Err(Problem::new(kinds::INVALID_HEADER).detail(format!(
                "Idempotency-Key must have 1 to {KEY_BYTES_MAX} visible ASCII characters, such as a UUID"
            )));
        }
        let name = header.clone();
        let caller = Caller::from_request_parts(parts, app).await?;
        let principal = caller.idempotency_namespace().to_be_bytes();
        let Ok(ClientIp(address)) = ClientIp::from_request_parts(parts, app).await;
        let network = match caller {
            Caller::Guest(None) if name.len() < UNGUESSABLE_KEY_LEN => {
                ClientNetwork::from_ip(address).to_bytes().to_vec()
            }
            Caller::Guest(_) | Caller::Account(_) => Vec::new(),
        };
        let key_id = |secret: &[u8; 32]| {
            truncate_to_u128(&keyed_hash(secret, &[b"key", &principal, name.as_bytes(), &network]))
        };
        let secret =
            *request_secrets::for_idempotency(app, &parts.extensions, &|secret| vec![key_id(secret)]).await?;
        let target = parts.uri.path_and_query().map_or("/", |target| target.as_str());
        let keyed = Arc::new(RequestFingerprint {
            id: key_id(&secret),
            address: keyed_hash(&secret, &[b"request", parts.method.as_str().as_bytes(), target.as_bytes()]),
            request: OnceLock::new(),
            secret,
        });
        parts.extensions.insert(Arc::clone(&keyed));
        Ok(Self(Some(keyed)))
    }
}

/// Returns a keyed hash of the length-prefixed parts.
fn keyed_hash(secret: &[u8; 32], parts: &[&[u8]]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_keyed(secret);
    for part in parts {
        hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
    }
    *hasher.finalize().as_bytes()
}

fn truncate_to_u128(hash: &[u8; 32]) -> u128 {
    let mut half = [0; 16];
    half.copy_from_slice(&hash[..16]);
    u128::from_be_bytes(half)
}
