//! Chooses the secret that keys the hashes of a request: the
//! [secret of its venue](marquee_cluster::box_office::venue_secrets), or else the node's request secret.

use axum::http::Extensions;
use marquee_compile_once::compile_once;
use marquee_services::problem::Problem;
use marquee_state::keys::SecretKey;

use crate::App;

/// A request extension with the number of the venue whose leader handles the request, or 0 for none.
#[derive(Clone, Copy)]
pub struct RoutedVenue(pub(crate) u32);

/// Returns the secret for a request's idempotency keys. `key_ids` computes their ids under a given secret.
///
/// # Errors
/// `overloaded` if it is unknown whether the request is a retry from before its venue had a secret.
#[compile_once]
pub async fn for_idempotency(
    app: &App,
    request: &Extensions,
    key_ids: &(dyn Fn(&SecretKey) -> Vec<u128> + Sync),
) -> Result<SecretKey, Problem> {
    if let Some(&RoutedVenue(venue)) = request.get()
        && let Some(secret) = app.replica.venue_secret(venue)
        && !app.replica.predates_venue_secret(venue, key_ids(&app.request_secret)).await?
    {
        return Ok(secret);
    }
    Ok(app.request_secret.clone())
}

/// Returns the secret for values that only need to be equal in all attempts to forward one request.
pub(crate) fn for_forwarding(app: &App, venue: Option<RoutedVenue>) -> SecretKey {
    venue.and_then(|venue| app.replica.venue_secret(venue.0)).unwrap_or_else(|| app.request_secret.clone())
}
