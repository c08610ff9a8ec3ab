//! Adds and removes the members of a box office, and issues their keys. The ledger stores only hashes of secrets.

use marquee_cluster::audit_notes::note_change;
use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::queries::branches::OfficeMembersQuery;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::office::member::{ClerkPermissions, Member, MemberCommand, OfficeRole};
use marquee_ledger::office::{OfficeCommand, OfficeOutcome, OfficeRefusal};
use marquee_ledger::{AccountId, Command, OfficeId, OrganizationId, Outcome, Refusal, RequestKey};
use marquee_state::organizations::{Permission, Resource};

use super::staff::{MemberKey, active_member, hash_secret, is_revoked, office_venue};
use super::{member_notices, read_ledger, submit_action};
use crate::organizations::credentials::creator_for;
use crate::organizations::record_or_implicit;
use crate::selling::{SalesError, unexpected_outcome};
use crate::{Problem, RequestContext};

/// Lists the members that have access to an office, each with its creator if that is known.
pub fn list(context: &RequestContext, office: OfficeId) -> Result<Vec<(Member, Option<AccountId>)>, Problem> {
    let replica = context.replica();
    let venue = office_venue(replica, office).ok_or_else(|| Problem::not_found("office"))?;
    context.authorize(Permission::ManageBoxOffice, Resource::Venue(venue.id))?;
    let mut members = OfficeMembersQuery(office).read(replica, &replica.snapshot()?)?;
    members.retain(|(member, origin)| !is_revoked(replica, office, member, *origin));
    Ok(members
        .into_iter()
        .map(|(member, origin)| (member, origin.map(|(creator, _version)| creator)))
        .collect())
}

/// Adds a member on the caller's behalf, and returns its number and its recorded creator. `invitation` is the secret
/// of a device's setup code. The owners are notified of a member that can sell.
#[compile_once]
pub async fn enroll(
    context: &RequestContext,
    key: Option<RequestKey>,
    office: OfficeId,
    name: String,
    duty: OfficeRole,
    permissions: ClerkPermissions,
    invitation: Option<Secret>,
) -> Result<(u64, Option<AccountId>), Problem> {
    let (replica, caller) = (context.replica(), context.account()?.account);
    let venue = office_venue(replica, office).ok_or_else(|| Problem::not_found("office"))?;
    let host = OrganizationId::from_owner(venue.stamp.owner);
    // Read these before authorizing, so that a concurrent removal of the caller also revokes the new member.
    let (creator, team_version) = {
        let catalog = replica.catalog_cache().read();
        (creator_for(&catalog, caller), record_or_implicit(&catalog, host).version)
    };
    context.authorize(Permission::ManageBoxOffice, Resource::Venue(venue.id))?;
    // Members that were revoked while the office was offline still occupy their names.
    let stored = OfficeMembersQuery(office).read(replica, &replica.snapshot()?)?;
    for (member, origin) in stored {
        if is_revoked(replica, office, &member, origin) {
            remove(replica, office, member.number).await?;
        }
    }
    let detail = format!("added {} \"{name}\"", role_name(&duty));
    let can_sell = !matches!(duty, OfficeRole::Scanner { .. });
    let command = MemberCommand::Enrol { name, duty, invitation: invitation.map(hash_secret), permissions };
    let command = Command::WithCreator { office, command, creator, team_version };
    let result = replica.submit(key, command).await?.result?;
    let Outcome::Office(outcome) = result else {
        return Err(unexpected_outcome(&result).into());
    };
    let OfficeOutcome::Member(number) = *outcome else { return Err(unexpected_outcome(&outcome).into()) };
    note_change(Some(host), format!("{detail} number={number}"));
    if can_sell {
        member_notices::notify_owners(context.node(), host, office, number).await;
    }
    let origin = read_ledger(replica, |ledger| ledger.member_creator(office, number))?;
    Ok((number, origin.map(|(creator, _version)| creator)))
}

pub(crate) const fn role_name(duty: &OfficeRole) -> &'static str {
    match duty {
        OfficeRole::Clerk { .. } => "clerk",
        OfficeRole::Scanner { .. } => "scanner",
        OfficeRole::Reseller => "reseller",
    }
}

/// Like [`enroll`], but without a caller, so the member's creator is unknown.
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
    if invitation.is_some() && active_member(replica, office, member)?.is_none() {
        return Err(Refusal::Office(OfficeRefusal::InvitationSpent).into());
    }
    let sign_in =
        MemberCommand::SignIn { member, invitation: invitation.map(hash_secret), key: hash_secret(secret) };
    submit_action(replica, key, office, OfficeCommand::Member(sign_in)).await.map(drop)
}

/// Revokes one key. The member's other keys stay valid.
pub async fn revoke_key(replica: &Replica, key: MemberKey) -> Result<(), SalesError> {
    let sign_out = MemberCommand::SignOut { member: key.member, key: hash_secret(key.secret) };
    submit_action(replica, None, key.office, OfficeCommand::Member(sign_out)).await.map(drop)
}
