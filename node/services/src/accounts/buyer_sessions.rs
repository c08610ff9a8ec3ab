//! Buyer-only sessions on a seller's host.
//!
//! Such a session is not stored. It is an encrypted reference to the platform session in which the buyer confirmed
//! it, and is valid while that session, the account's password and the seller's claim to the host are unchanged.

use marquee_cluster::queries::accounts::SessionCredentialQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::rpc::{decode_message, encode_message};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_state::accounts::{Claims, Roles, SessionId};
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};

use crate::context::quotas::Quotas;
use crate::{HostCipher, NodeServices, Problem, RequestContext, SellerHost, kinds};

/// The lifetime of a session. It is not extended, because the seller may have a copy of the cookie.
pub const SESSION_SECONDS: u64 = 24 * 60 * 60;
const CODE_LIFETIME_MS: u64 = 60_000;
/// A session's claims stay the same for this long, so that nodes find its access token in their caches.
const CLAIMS_PERIOD_MS: u64 = 5 * 60_000;
const SESSION_PURPOSE: &str = "buyer session";

/// The content of a code and of a session.
#[derive(Serialize, Deserialize)]
struct BuyerGrant {
    account: AccountId,
    session: SessionId,
    /// Changes with the password.
    credential: u64,
    expires_ms: u64,
}

/// On the platform's host: returns the seller's host, and the code with which only `browser` can sign in there.
///
/// # Errors
/// `not-found` if the seller has no verified host; `unauthenticated` without a current session.
#[compile_once]
pub async fn issue_code(
    context: &RequestContext,
    seller: OrganizationId,
    browser: &str,
) -> Result<(SellerHost, String), Problem> {
    let Claims { account, session, .. } = *context.account()?;
    let (host, cipher) =
        SellerHost::find(context.node(), seller).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let credential = credential_on_leader(context.replica(), account, session).await?;
    let credential = credential.ok_or_else(|| Problem::new(kinds::UNAUTHENTICATED))?;
    let grant = BuyerGrant::for_code(account, session, credential, context.now_ms());
    let code = cipher.encrypt(&code_purpose(browser), &encode_message(&grant));
    Ok((host, code.ok_or_else(|| Problem::new(kinds::INTERNAL))?))
}

/// On a seller's host: exchanges a code for a session token. Returns `None` if the code has expired, was used,
/// or is for another host or browser.
#[compile_once]
pub async fn redeem_code(context: &RequestContext, code: &str, browser: &str) -> Option<String> {
    let (_host, cipher) = SellerHost::find(context.node(), context.seller_host.as_ref()?.organization)?;
    let grant = BuyerGrant::decrypt(&cipher, &code_purpose(browser), code, context.now_ms())?;
    // A use that could not be counted may not be the first.
    Quotas::for_sign_in_code(context.node(), code).count(None).await.ok().flatten()?;
    let grant = BuyerGrant { expires_ms: context.now_ms() + SESSION_SECONDS * 1_000, ..grant };
    cipher.encrypt(SESSION_PURPOSE, &encode_message(&grant))
}

/// Returns the claims of a session token, or `None` if the session has ended or cannot be checked.
#[compile_once]
pub async fn authenticate(
    node: &dyn NodeServices,
    host: &SellerHost,
    cipher: &HostCipher,
    token: &str,
) -> Option<Claims> {
    let replica = node.replica();
    let now_ms = node.replica().clock_ms();
    let BuyerGrant { account, session, credential, .. } =
        BuyerGrant::decrypt(cipher, SESSION_PURPOSE, token, now_ms)?;
    let query = SessionCredentialQuery::new(account, session);
    let mut current = replica.query_nearest(Partition::Shard(account.partition()), query).await;
    if current.as_ref().is_ok_and(|number| *number != Some(credential)) {
        // The local replica may not have applied the sign-in yet.
        current = credential_on_leader(replica, account, session).await;
    }
    if let Err(failure) = &current {
        tracing::warn!(%account, %failure, "failed to check a buyer's session; treating the visitor as a guest");
    }
    (current.ok()? == Some(credential)).then(|| Claims {
        account,
        session: session_id_on_host(node, host, session),
        roles: Roles::BUYER_ONLY,
        expires_ms: (now_ms / CLAIMS_PERIOD_MS + 2) * CLAIMS_PERIOD_MS,
    })
}

/// Converts a platform session's id to its id on a seller's host. The ids differ, so that the sessions share
/// neither CSRF tokens nor changes of roles.
fn session_id_on_host(node: &dyn NodeServices, host: &SellerHost, session: SessionId) -> SessionId {
    let hash = blake3::keyed_hash(
        node.request_secret(),
        format!("buyer session id\0{}", host.organization).as_bytes(),
    );
    let mask = u64::from_be_bytes(std::array::from_fn(|index| hash.as_bytes()[index]));
    SessionId(session.0 ^ u128::from(mask))
}

async fn credential_on_leader(
    replica: &Replica,
    account: AccountId,
    session: SessionId,
) -> Result<Option<u64>, Failure> {
    let query = SessionCredentialQuery::new(account, session);
    replica.context().query_owner(replica.id(), Partition::Shard(account.partition()), query).await
}

fn code_purpose(browser: &str) -> String {
    format!("sign-in code for {browser}")
}

impl BuyerGrant {
    const fn for_code(account: AccountId, session: SessionId, credential: u64, now_ms: u64) -> Self {
        Self { account, session, credential, expires_ms: now_ms + CODE_LIFETIME_MS }
    }

    fn decrypt(cipher: &HostCipher, purpose: &str, text: &str, now_ms: u64) -> Option<Self> {
        let bytes = bytes::Bytes::from(cipher.decrypt(purpose, text)?);
        decode_message::<Self>(&bytes).filter(|grant| now_ms < grant.expires_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_expires_after_a_minute_and_is_no_session() {
        let cipher = HostCipher([7; 32]);
        let purpose = code_purpose("browser");
        let grant = BuyerGrant::for_code(AccountId(1), SessionId(2), 1, 1_000);
        let code = cipher.encrypt(&purpose, &encode_message(&grant)).unwrap();
        assert!(BuyerGrant::decrypt(&cipher, &purpose, &code, 60_999).is_some());
        assert!(BuyerGrant::decrypt(&cipher, &purpose, &code, 61_000).is_none());
        assert!(BuyerGrant::decrypt(&cipher, SESSION_PURPOSE, &code, 1_000).is_none());
    }
}
