//! Adds and removes the members of a box office, and issues their keys. The ledger stores only hashes of secrets.

use marquee_cluster::replica::Replica;
use marquee_ledger::command::Secret;
use marquee_ledger::office::member::{ClerkPermissions, MemberCommand, OfficeRole};
use marquee_ledger::office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::{OfficeId, RequestKey};

use super::staff::{MemberKey, hash_secret};
use super::submit_action;
use crate::selling::{SalesError, unexpected_outcome};

/// Adds a member and returns its number. `invitation` is the secret of a device's setup code.
pub async fn add(
    replica: &Replica,
    key: Option<RequestKey>,
    office: OfficeId,
    name: String,
    duty: OfficeRole,
    permissions: ClerkPermissions,
    invitation: Option<Secret>,
) -> Result<u64, SalesError> {
    let enrol = MemberCommand::Enrol { name, duty, invitation: invitation.map(hash_secret), permissions };
    let outcome = submit_action(replica, key, office, OfficeCommand::Member(enrol)).await?;
    let Some(OfficeOutcome::Member(number)) = outcome else { return Err(unexpected_outcome(&outcome)) };
    Ok(number)
}

/// Replaces a clerk's permissions.
pub async fn set_permissions(
    replica: &Replica,
    office: OfficeId,
    member: u64,
    permissions: ClerkPermissions,
) -> Result<(), SalesError> {
    let change = MemberCommand::SetPermissions(member, permissions);
    submit_action(replica, None, office, OfficeCommand::Member(change)).await.map(drop)
}

/// Removes a member and revokes its keys.
pub async fn remove(replica: &Replica, office: OfficeId, member: u64) -> Result<(), SalesError> {
    submit_action(replica, None, office, OfficeCommand::Member(MemberCommand::Dismiss(member)))
        .await
        .map(drop)
}

/// Makes `issued` a valid key. A device redeems the secret of its setup code as `invitation`; for a clerk, the
/// caller has checked the password.
pub async fn issue_key(
    replica: &Replica,
    key: Option<RequestKey>,
    issued: MemberKey,
    invitation: Option<Secret>,
) -> Result<(), SalesError> {
    let MemberKey { office, member, secret } = issued;
    let sign_in =
        MemberCommand::SignIn { member, invitation: invitation.map(hash_secret), key: hash_secret(secret) };
    submit_action(replica, key, office, OfficeCommand::Member(sign_in)).await.map(drop)
}

/// Revokes one key. The member's other keys stay valid.
pub async fn revoke_key(replica: &Replica, key: MemberKey) -> Result<(), SalesError> {
    let sign_out = MemberCommand::SignOut { member: key.member, key: hash_secret(key.secret) };
    submit_action(replica, None, key.office, OfficeCommand::Member(sign_out)).await.map(drop)
}
