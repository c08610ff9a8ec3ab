//! Protection against cross-site request forgery (CSRF).
//!
//! Every form carries a token: a hash of the session id or the guest cookie, keyed with the node's secret.
//! Another site can make a browser send its cookies, but cannot read the token. The token gets a new random
//! mask on every page, so that response compression does not leak it (BREACH).

use axum::http::HeaderMap;
use data_encoding::BASE64URL_NOPAD;
use subtle::ConstantTimeEq;

use crate::extract::{Caller, PageCaller};
use crate::problem::Problem;
use crate::{App, kinds};

/// The header in which page scripts send the token.
pub const HEADER: &str = "x-csrf-token";

const SECRET_BYTES: usize = 16;

/// Returns a newly masked token for this caller's forms.
pub fn token(app: &App, caller: &PageCaller) -> String {
    let mask: [u8; SECRET_BYTES] = marquee_state::keys::random_bytes();
    let mut bytes = mask.to_vec();
    bytes.extend(mask.iter().zip(unmasked_token(app, caller)).map(|(mask, byte)| mask ^ byte));
    BASE64URL_NOPAD.encode(&bytes)
}

/// Verifies the token submitted with a form.
///
/// # Errors
/// `csrf-token-wrong` if it was not issued to this caller.
pub fn check(app: &App, caller: &PageCaller, token: &str) -> Result<(), Problem> {
    let wrong = || Problem::new(kinds::CSRF_TOKEN_WRONG);
    let bytes = BASE64URL_NOPAD.decode(token.as_bytes()).map_err(|_garbage| wrong())?;
    let (mask, masked) = bytes.split_at_checked(SECRET_BYTES).ok_or_else(wrong)?;
    let unmasked: Vec<u8> = mask.iter().zip(masked).map(|(mask, byte)| mask ^ byte).collect();
    let is_by = |secret: &[u8; 32]| bool::from(unmasked.ct_eq(&derive_token(secret, caller)));
    let is_right = masked.len() == SECRET_BYTES && (is_by(&app.request_secret) || is_by(&app.form_secret));
    if is_right { Ok(()) } else { Err(wrong()) }
}

/// Verifies the token in the request's [`HEADER`].
///
/// # Errors
/// `csrf-token-wrong` if it is missing or was not issued to this caller.
pub fn check_header(app: &App, caller: &PageCaller, headers: &HeaderMap) -> Result<(), Problem> {
    let token = headers.get(HEADER).and_then(|token| token.to_str().ok());
    check(app, caller, token.unwrap_or_default())
}

/// Returns the unmasked token, a secret shared by the caller and this node.
pub fn unmasked_token(app: &App, caller: &PageCaller) -> [u8; SECRET_BYTES] {
    // Prefer `request_secret`, the only key that older nodes accept. A confined box office has a different
    // `request_secret`, so a cluster with one uses `form_secret`; such a cluster has no older nodes.
    let has_offices =
        app.is_confined_box_office() || !app.replica.context().views.current().offices().is_empty();
    let secret = if has_offices { &app.form_secret } else { &app.request_secret };
    derive_token(secret, caller)
}

fn derive_token(secret: &[u8; 32], caller: &PageCaller) -> [u8; SECRET_BYTES] {
    let mut hasher = blake3::Hasher::new_keyed(secret);
    match caller.caller() {
        // The session id does not change when its tokens are refreshed.
        Caller::Account(signed) => hasher.update(b"session's form\0").update(&signed.session.0.to_be_bytes()),
        Caller::Guest(Some(visitor)) => hasher.update(b"guest's form\0").update(&visitor.0.to_be_bytes()),
        // A guest on a page always has a cookie. Without one, use a random value that no token matches.
        Caller::Guest(None) => hasher.update(&marquee_state::keys::random_bytes::<32>()),
    };
    let mut half = [0; SECRET_BYTES];
    half.copy_from_slice(&hasher.finalize().as_bytes()[..SECRET_BYTES]);
    half
}
