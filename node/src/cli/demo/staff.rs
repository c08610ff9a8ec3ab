//! The access of the demo's staff accounts.

use marquee_ledger::box_office::member::{ClerkPermissions, OfficeRole};
use marquee_ledger::{OfficeId, VenueId};
use marquee_server::node::Node;
use marquee_services::box_office::clerk_offices::find_clerk_venues;
use marquee_services::box_office::{members, staff};
use marquee_state::accounts::{Claims, EmailAddress, Password, SessionId};

use super::{CLERK_EMAIL, CLERK_NAME, PASSWORD};
use crate::cli::CliError;

/// Returns claims with which this process can call use cases as a demo account.
pub(super) async fn claims_for(node: &Node, email: &str) -> Result<Claims, CliError> {
    let replica = &node.app().replica;
    let forms = [email.parse::<EmailAddress>()?];
    let account = replica.context().account_by_any_email(replica.id(), &forms).await?;
    let account = account.ok_or_else(|| CliError::new(format!("there is no account {email}")))?;
    let session = SessionId::random(replica.now_ms());
    Ok(Claims { account: account.id, session, roles: account.roles, expires_ms: u64::MAX })
}

/// Makes the box office account a clerk at a venue, unless it is one already.
pub(super) async fn enroll_clerk(node: &Node, venue: VenueId) -> Result<(), CliError> {
    let replica = &node.app().replica;
    let claims = claims_for(node, CLERK_EMAIL).await?;
    if find_clerk_venues(replica, &claims, vec![venue.partition()]).await.found.is_empty() {
        let office = OfficeId::for_venue(venue.partition());
        // An account cannot sign in while the box office is offline.
        let hash = node.app().passwords.hash(Password::new(PASSWORD)).await?;
        let password = staff::encode_password_hash(&hash);
        let role = OfficeRole::Clerk { account: Some(claims.account), password };
        members::add(replica, None, office, CLERK_NAME.to_owned(), role, ClerkPermissions::ALL, None).await?;
    }
    Ok(())
}
