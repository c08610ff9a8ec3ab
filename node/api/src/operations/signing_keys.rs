//! Operator routes that list, rotate and retire signing keys.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::LazyLock;

use axum::extract::State;
use data_encoding::BASE64URL_NOPAD;
use marquee_cluster::replica::Failure;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Caller, IdempotencyKey, Json};
use marquee_http::{App, routes};
use marquee_services::problem::Problem;
use marquee_state::accounts::Role;
use marquee_state::directory::{Command, KeyKind, SigningKeyRecord};
use marquee_state::key_ring::{KeyRing, public_key_of};
use marquee_state::keys::{SecretKey, random_bytes};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

/// Allowed delay before a new key signs.
const KEY_DELAY_SECONDS: RangeInclusive<u64> = 0..=90 * 24 * 3_600;
/// Default delay for a ticket key, during which door scanners download it.
const TICKET_KEY_DELAY_SECONDS: u64 = 24 * 3_600;
/// Mixed into each new key. A retry then yields the same key, but a thief of the stored keys cannot derive it.
static PROCESS_SEED: LazyLock<SecretKey> = LazyLock::new(|| SecretKey::new(random_bytes()));

/// Options for a key rotation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct KeyRotationForm {
    /// The kind of key: `token` or `ticket`.
    #[schema(example = "ticket")]
    kind: String,
    /// Minimum time before the new key signs, in seconds. Defaults to 0 for a token key and to one day for a
    /// ticket key, so that door scanners can download it first.
    #[schema(example = 86400)]
    delay_seconds: Option<u64>,
}

constraints!(KeyRotationForm {
    kind: one_of(KeyKind::ALL.map(KeyKind::name)),
    delay_seconds: number_range(KEY_DELAY_SECONDS)
});

/// The key to retire.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct KeyRetirementForm {
    /// The kind of key: `token` or `ticket`.
    #[schema(example = "ticket")]
    kind: String,
    /// The key's number.
    #[schema(format = Int64, example = 3)]
    number: u32,
}

constraints!(KeyRetirementForm { kind: one_of(KeyKind::ALL.map(KeyKind::name)), number: at_most(u32::MAX) });

/// A rotation that has started.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct KeyRotationBody {
    /// The new Ed25519 public key in base64url, which identifies it in the list of keys.
    pub public_key: String,
    /// Minimum time before the key signs, in seconds.
    pub delay_seconds: u64,
}

/// A retired key.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct KeyRetirementBody {
    /// The kind of key: `token` or `ticket`.
    pub kind: String,
    /// The key's number.
    #[schema(format = Int64)]
    pub number: u32,
}

/// A signing key, without its secret.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct SigningKeyBody {
    /// The kind of key: `token` or `ticket`.
    pub kind: String,
    /// The number by which tokens and ticket codes refer to the key.
    #[schema(format = Int64)]
    pub number: u32,
    /// The Ed25519 public key in base64url.
    pub public_key: String,
    /// The key's state on the responding node: `pending` (accepted, but not yet activated), `signing`,
    /// `accepted` or `retired`.
    pub state: String,
    /// When a rotation activated the key, or the earliest time for a pending key, in RFC 3339 format.
    pub signs_from: Option<String>,
    /// When a replaced token key stops being accepted, in RFC 3339 format.
    pub expires_at: Option<String>,
}

/// The token keys and ticket keys.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct SigningKeysBody {
    /// The keys, ordered by kind and number.
    pub keys: Vec<SigningKeyBody>,
}

/// List signing keys
///
/// Returns the token keys and ticket keys that the responding node knows, without their secrets.
#[utoipa::path(
    get, operation_id = "list_signing_keys", path = routes::SIGNING_KEYS.path, tag = "cluster",
    responses((status = 200, description = "The keys", body = SigningKeysBody)),
)]
pub(super) async fn list_signing_keys(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<SigningKeysBody>, Problem> {
    caller.require(Role::Operator)?;
    let keys = KeyKind::ALL.into_iter().flat_map(|kind| describe_keys(&app, kind)).collect();
    Ok(axum::Json(SigningKeysBody { keys }))
}

fn describe_keys(app: &App, kind: KeyKind) -> Vec<SigningKeyBody> {
    let ring = key_ring(app, kind);
    let view = app.replica.context().views.current();
    let now_ms = app.now_ms();
    let mut keys = BTreeMap::new();
    for (number, public_key) in ring.public_keys(now_ms) {
        let activated_ms = Some(0);
        let expires_ms = None;
        keys.insert(
            number,
            SigningKeyRecord { kind, number, public_key, due_ms: 0, activated_ms, expires_ms },
        );
    }
    keys.extend(view.signing_keys(kind).map(|key| (key.number, *key)));
    let signer = ring.signer(u64::MAX).0;
    let time = |ms: Option<u64>| ms.filter(|ms| *ms > 0).map(format_timestamp);
    let describe = |key: SigningKeyRecord| {
        let state = if !key.is_accepted(now_ms) {
            "retired"
        } else if key.is_pending() {
            "pending"
        } else if key.number == signer {
            "signing"
        } else {
            "accepted"
        };
        SigningKeyBody {
            kind: kind.name().to_owned(),
            number: key.number,
            public_key: BASE64URL_NOPAD.encode(&key.public_key),
            state: state.to_owned(),
            signs_from: time(if key.is_pending() { Some(key.due_ms) } else { key.activated_ms }),
            expires_at: time(key.expires_ms),
        }
    };
    keys.into_values().map(describe).collect()
}

/// Rotate a signing key
///
/// Generates a key, which all nodes accept at once. It signs after the delay, once every running node has it.
/// Issued tokens and tickets stay valid. Another request generates another key, which replaces a pending one.
/// Only the same node recognizes a retry with an `Idempotency-Key`, and only until it restarts.
#[utoipa::path(
    post, operation_id = "rotate_signing_key", path = routes::KEY_ROTATIONS.path, tag = "cluster",
    request_body = KeyRotationForm,
    responses((status = 200, description = "The rotation has started", body = KeyRotationBody)),
)]
pub(super) async fn rotate_signing_key(
    State(app): State<App>,
    caller: Caller,
    key: IdempotencyKey,
    Json(form): Json<KeyRotationForm>,
) -> Result<axum::Json<KeyRotationBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    let kind = parse_kind(&form.kind)?;
    let delay_seconds = form.delay_seconds.unwrap_or(match kind {
        KeyKind::Token => 0,
        KeyKind::Ticket => TICKET_KEY_DELAY_SECONDS,
    });
    if !KEY_DELAY_SECONDS.contains(&delay_seconds) {
        let detail = format!("must be at most {}", KEY_DELAY_SECONDS.end());
        return Err(Problem::invalid("/delay_seconds", &detail));
    }
    if app.is_confined_box_office() {
        return Err(Failure::Confined.into());
    }
    let ring = key_ring(&app, kind).clone();
    let existing = ring.signers().iter().map(|signer| (signer.0, public_key_of(&signer.1))).collect();
    let secret = SecretKey::new(blake3::keyed_hash(&PROCESS_SEED, &key.derive_secret("signing key")).into());
    let staged = tokio::task::spawn_blocking(move || ring.stage(&secret)).await;
    let public_key =
        staged.map_err(|error| Problem::internal(&error))?.map_err(|error| Problem::internal(&error))?;
    let command = Command::AddSigningKey { kind, public_key, existing, delay_ms: delay_seconds * 1_000 };
    app.replica.submit_directory(None, command).await??;
    tracing::info!(account = %by.account, kind = kind.name(), delay_seconds, "operator started a key rotation");
    Ok(axum::Json(KeyRotationBody { public_key: BASE64URL_NOPAD.encode(&public_key), delay_seconds }))
}

/// Retire a signing key
///
/// Every node rejects the key's tokens or ticket codes from now on. This cannot be undone. The newest active key
/// cannot be retired; retiring a pending key cancels its rotation. The request is safe to repeat.
#[utoipa::path(
    post, operation_id = "retire_signing_key", path = routes::KEY_RETIREMENTS.path, tag = "cluster",
    request_body = KeyRetirementForm,
    responses((status = 200, description = "The key is retired", body = KeyRetirementBody)),
)]
pub(super) async fn retire_signing_key(
    State(app): State<App>,
    caller: Caller,
    _harmless_twice: IdempotencyKey,
    Json(form): Json<KeyRetirementForm>,
) -> Result<axum::Json<KeyRetirementBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    let kind = parse_kind(&form.kind)?;
    let number = form.number;
    app.replica.submit_directory(None, Command::RetireSigningKey { kind, number }).await??;
    tracing::info!(account = %by.account, kind = kind.name(), number, "operator retired a signing key");
    Ok(axum::Json(KeyRetirementBody { kind: form.kind, number }))
}

fn parse_kind(name: &str) -> Result<KeyKind, Problem> {
    let kind = KeyKind::ALL.into_iter().find(|kind| kind.name() == name);
    kind.ok_or_else(|| Problem::invalid("/kind", "must be token or ticket"))
}

fn key_ring(app: &App, kind: KeyKind) -> &KeyRing {
    match kind {
        KeyKind::Token => app.tokens.key_ring(),
        KeyKind::Ticket => app.selling.ticket_keys().key_ring(),
    }
}
