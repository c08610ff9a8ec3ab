//! Adds and removes the members of a box office, and issues their keys. The ledger stores only hashes of secrets.

use marquee_cluster::audit_notes::note_change;
use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::member::{ClerkPermissions, Member, MemberCommand, OfficeRole};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome, OfficeRefusal};
use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, Command, OfficeId, OrganizationId, Outcome, Refusal, RequestKey};
use marquee_state::accounts::passwords::Password;
use marquee_state::accounts::{EmailAddress, Role};
use marquee_state::organizations::{Permission, Resource};

use super::staff::{self, MemberKey, active_member, hash_secret, is_revoked};
use super::staff_access::{StaffPermission, authorize, require_manager, require_venue};
use super::{Parsed, member_notices, read_ledger, submit_action};
use crate::accounts::authentication::limit_guesses;
use crate::box_office::queries::branches::OfficeMembersQuery;
use crate::organizations::credentials::creator_for;
use crate::organizations::record_or_implicit;
use crate::sales::{SalesError, unexpected_outcome};
use crate::{Problem, RequestContext, accounts};

/// A person or device to add to a box office.
pub struct NewMember {
    /// The name that receipts record.
    pub name: String,
    /// The role, with the means of signing in.
    pub role: NewRole,
    /// Only a clerk's permissions have an effect.
    pub permissions: ClerkPermissions,
}

/// The role of a [`NewMember`].
pub enum NewRole {
    /// A clerk, who needs an account, a password or both.
    Clerk {
        /// The e-mail address of an account with the role `box_office`.
        email: Option<String>,
        /// A password for this box office.
        password: Option<Password>,
        /// The name as it was entered, which the password is checked against.
        username: String,
    },
    /// A scanner or reseller, with the secret of its setup code.
    Device(OfficeRole, Secret),
}

/// The result of [`enroll`].
pub struct EnrolledMember {
    /// The member's number at the box office.
    pub number: u64,
    /// The name that receipts record.
    pub name: String,
    /// The stored role.
    pub role: OfficeRole,
    /// Only a clerk's permissions have an effect.
    pub permissions: ClerkPermissions,
    /// The creator that the ledger has recorded.
    pub creator: Option<AccountId>,
    /// A device's setup code.
    pub invitation: Option<MemberKey>,
}

/// Lists the members that have access to an office, each with its creator if that is known.
pub fn list(context: &RequestContext, office: OfficeId) -> Result<Vec<(Member, Option<AccountId>)>, Problem> {
    let replica = context.replica();
    require_manager(context, office)?;
    let mut members = OfficeMembersQuery(office).read(replica, &replica.snapshot()?)?;
    members.retain(|(member, origin)| !is_revoked(replica, office, member, *origin));
    Ok(members
        .into_iter()
        .map(|(member, origin)| (member, origin.map(|(creator, _version)| creator)))
        .collect())
}

/// Adds a member on the caller's behalf. The owners are notified of a member that can sell.
#[compile_once]
pub async fn enroll(
    context: &RequestContext,
    key: Option<RequestKey>,
    office: OfficeId,
    member: Parsed<NewMember>,
) -> Result<EnrolledMember, Problem> {
    require_manager(context, office)?;
    let NewMember { name, role, permissions } = member?;
    let (role, secret) = match role {
        NewRole::Clerk { email, password, username } => {
            (clerk_role(context, email, password, &username).await?, None)
        }
        NewRole::Device(role, secret) => (role, Some(secret)),
    };
    let (number, creator) =
        store(context, key, office, name.clone(), role.clone(), permissions, secret).await?;
    let invitation = secret.map(|secret| MemberKey { office, member: number, secret });
    Ok(EnrolledMember { number, name, role, permissions, creator, invitation })
}

async fn clerk_role(
    context: &RequestContext,
    email: Option<String>,
    password: Option<Password>,
    username: &str,
) -> Result<OfficeRole, Problem> {
    let replica = context.replica();
    let mut account = None;
    if let Some(email) = email {
        let forms = EmailAddress::lookup_forms(&email)
            .map_err(|wrong| Problem::invalid("/email", &wrong.to_string()))?;
        let known = replica.context().account_by_any_email(replica.id(), &forms).await?;
        let known = known.filter(|known| known.roles.contains(Role::BoxOffice));
        let words = "no account with the role box_office has this e-mail address: ask an operator, or set a password \
         instead";
        account =
            Some(known.ok_or_else(|| Problem::not_found("account").with_field_error("/email", words))?.id);
    }
    let mut hash = None;
    if let Some(chosen) = password {
        chosen.validate_for_username(&username.to_lowercase()).map_err(accounts::Error::from)?;
        let passwords = context.accounts().passwords;
        hash = staff::encode_password_hash(&passwords.hash(chosen).await.map_err(accounts::Error::from)?);
    }
    if account.is_none() && hash.is_none() {
        return Err(Problem::invalid(
            "/password",
            "a clerk needs a password or the e-mail address of an account",
        ));
    }
    Ok(OfficeRole::Clerk { account, password: hash })
}

/// Returns the new member's number and its recorded creator. `invitation` is the secret of a device's setup code.
async fn store(
    context: &RequestContext,
    key: Option<RequestKey>,
    office: OfficeId,
    name: String,
    role: OfficeRole,
    permissions: ClerkPermissions,
    invitation: Option<Secret>,
) -> Result<(u64, Option<AccountId>), Problem> {
    let replica = context.replica();
    let caller = context.account()?.account;
    let venue = require_venue(replica, office)?;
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
    let detail = format!("added {} \"{name}\"", role_name(&role));
    let can_sell = !matches!(role, OfficeRole::Scanner { .. });
    let command = MemberCommand::Enrol { name, role, invitation: invitation.map(hash_secret), permissions };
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

pub(crate) const fn role_name(role: &OfficeRole) -> &'static str {
    match role {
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
    role: OfficeRole,
    permissions: ClerkPermissions,
    invitation: Option<Secret>,
) -> Result<u64, SalesError> {
    let enrol = MemberCommand::Enrol { name, role, invitation: invitation.map(hash_secret), permissions };
    let outcome = submit_action(replica, key, office, OfficeCommand::Member(enrol)).await?;
    let Some(OfficeOutcome::Member(number)) = outcome else { return Err(unexpected_outcome(&outcome)) };
    Ok(number)
}

/// Replaces a clerk's permissions.
pub async fn set_permissions(
    context: &RequestContext,
    office: OfficeId,
    member: u64,
    permissions: Parsed<ClerkPermissions>,
) -> Result<(), Problem> {
    require_manager(context, office)?;
    let change = MemberCommand::SetPermissions(member, permissions?);
    submit_action(context.replica(), None, office, OfficeCommand::Member(change)).await?;
    Ok(())
}

/// Removes a member on behalf of the venue's manager.
pub async fn dismiss(context: &RequestContext, office: OfficeId, member: u64) -> Result<(), Problem> {
    require_manager(context, office)?;
    Ok(remove(context.replica(), office, member).await?)
}

/// Removes a member and revokes its keys.
pub(crate) async fn remove(replica: &Replica, office: OfficeId, member: u64) -> Result<(), SalesError> {
    submit_action(replica, None, office, OfficeCommand::Member(MemberCommand::Dismiss(member)))
        .await
        .map(drop)
}

/// Checks a clerk's password within the sign-in limits, and returns a new key that has this `secret`.
#[compile_once]
pub async fn begin_shift(
    context: &RequestContext,
    key: Option<RequestKey>,
    office: OfficeId,
    name: &str,
    password: Password,
    secret: Secret,
) -> Result<MemberKey, Problem> {
    let subject = format!("{office} {}", name.to_lowercase());
    let passwords = context.accounts().passwords;
    let check = staff::clerk_by_password(context.replica(), passwords, office, name, password);
    let member = limit_guesses(context, &subject, false, check).await??;
    let issued = MemberKey { office, member: member.number, secret };
    issue_key(context.replica(), key, issued, None).await?;
    Ok(issued)
}

/// Exchanges a device's setup `code` for a new key that has this `secret`.
pub async fn set_up_device(
    replica: &Replica,
    key: Option<RequestKey>,
    office: OfficeId,
    code: &str,
    secret: Secret,
) -> Result<MemberKey, Problem> {
    let invitation = code.parse::<MemberKey>().ok().filter(|invitation| invitation.office == office);
    let invitation = invitation.ok_or(OfficeRefusal::InvitationSpent)?;
    let issued = MemberKey { office, member: invitation.member, secret };
    issue_key(replica, key, issued, Some(invitation.secret)).await?;
    Ok(issued)
}

/// Makes `issued` a valid key. A device redeems the secret of its setup code as `invitation`; for a clerk, the
/// caller has checked the password.
async fn issue_key(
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

/// Revokes the caller's key, if they used one. The member's other keys stay valid.
pub async fn revoke_key(context: &RequestContext, office: OfficeId) -> Result<(), Problem> {
    authorize(context, office, StaffPermission::Look)?;
    let Some(key) = context.member_key else { return Ok(()) };
    let sign_out = MemberCommand::SignOut { member: key.member, key: hash_secret(key.secret) };
    submit_action(context.replica(), None, office, OfficeCommand::Member(sign_out)).await?;
    Ok(())
}
