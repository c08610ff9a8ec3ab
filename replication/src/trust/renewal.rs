//! Renews a running node's certificate before it expires.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::authority::Validity;
use super::credentials::NodeIdentity;
use super::error::TrustError;
use super::store::IdentityStore;

/// Settings for certificate renewal.
#[derive(Clone, Copy, Debug)]
pub struct RenewalOptions {
    /// The lifetime of each new certificate. It is renewed after two thirds of that time.
    pub lifetime: Duration,
    /// The maximum interval between checks of the clock, and the retry delay after a failure.
    pub interval: Duration,
}

impl Default for RenewalOptions {
    fn default() -> Self {
        Self { lifetime: Validity::NODE_LIFETIME, interval: Duration::from_secs(15 * 60) }
    }
}

/// Renews the current certificate whenever two thirds of its lifetime have passed. Runs until dropped.
///
/// `issue` must create and persist an identity for the node with the given validity; only an identity that it
/// returns is installed. A failure is logged and retried during the remaining third of the lifetime. `clock`
/// is the wall clock. It may jump, since it is read again at every interval.
pub async fn renew_when_due(
    store: Arc<IdentityStore>,
    options: RenewalOptions,
    clock: impl Fn() -> SystemTime + Send,
    mut issue: impl FnMut(Validity) -> Result<NodeIdentity, TrustError> + Send,
) -> Infallible {
    loop {
        let now = clock();
        // If the certificate expires later than a newly issued one would, it was issued while the clock was
        // set too far ahead. Replace it immediately.
        let is_of_future = store.expires_at() > now + options.lifetime + options.interval;
        let wait = match store.renewal_due_at().duration_since(now) {
            Ok(left) if !left.is_zero() && !is_of_future => left.min(options.interval),
            Ok(_) | Err(_) => {
                renew(&store, Validity::starting_at(now, options.lifetime), &mut issue);
                options.interval
            }
        };
        tokio::time::sleep(wait).await;
    }
}

fn renew(
    store: &IdentityStore,
    validity: Validity,
    issue: &mut impl FnMut(Validity) -> Result<NodeIdentity, TrustError>,
) {
    match issue(validity).and_then(|identity| store.replace(identity)) {
        Ok(()) => tracing::info!(node = %store.node(), "the node's certificate was renewed"),
        Err(error) => {
            let error: &dyn std::error::Error = &error;
            let ends_at = store.expires_at();
            tracing::error!(error, ?ends_at, "failed to renew the node's certificate; will retry");
        }
    }
}
