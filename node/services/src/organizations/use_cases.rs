//! The use cases for an organization's profile, team, API keys and shares, and the operator's decisions.

use std::sync::Arc;

use bytes::Bytes;
use marquee_compile_once::compile_once;
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_state::accounts::{EmailAddress, Role};
use marquee_state::organizations::{
    ApiKey, Capability, Edit, Invitation, Membership, Organization, Permission, ProfileField, Resource,
};

use super::api_keys::NewApiKey;
use super::invitations::NewInvitation;
use super::owner_notices::OwnerNotice;
use super::team;
use crate::context::quotas::Quotas;
use crate::organizations::branding::single_seller;
use crate::{Problem, RequestContext};

/// Returns an organization for which the caller has `permission`. No API key manages the team or the payouts.
///
/// # Errors
/// `unknown-organization`, or the reason for the denial.
#[compile_once]
pub async fn load(
    context: &RequestContext,
    id: OrganizationId,
    permission: Permission,
) -> Result<Arc<Organization>, Problem> {
    authorize(context, id, permission)?;
    Ok(context.organizations().find(context.claims.as_ref(), id).await?)
}

/// Creates an organization that the caller owns.
///
/// # Errors
/// If the profile is invalid, or the caller has too many organizations or an unconfirmed e-mail address.
#[compile_once]
pub async fn create(
    context: &RequestContext,
    key: Option<RequestKey>,
    profile: Vec<ProfileField>,
) -> Result<Arc<Organization>, Problem> {
    if single_seller(context.replica()).is_some() && !context.account()?.roles.contains(Role::Operator) {
        return Err(Problem::forbidden(
            "This site has a single seller, so only an operator can create an organization.",
        ));
    }
    super::applications::require_confirmed_email(context).await?;
    let record = context.organizations().create(key, context.account()?, profile).await?;
    super::moderation::exempt_if_operator(context, record.id).await?;
    Ok(record)
}

/// Applies an edit, and returns the changed organization. Invitations, new API keys and new payout accounts have
/// their own use cases.
///
/// # Errors
/// If the caller lacks the edit's permission or one-time code, or the edit is invalid or refused.
#[compile_once]
pub async fn change(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    edit: Edit,
) -> Result<Arc<Organization>, Problem> {
    let by = context.account()?;
    let service = context.organizations();
    match (&edit, edit.permission()) {
        (Edit::PayoutAccount(_), _) | (_, None) => _ = context.require(Role::Operator)?,
        (Edit::RemoveMember(member), _) if *member == by.account => authorize(context, id, Permission::View)?,
        (_, Some(permission)) => authorize(context, id, permission)?,
    }
    match &edit {
        Edit::Profile(_) | Edit::RevokeInvitation(_) | Edit::Unshare(_) | Edit::Fee(_) => {}
        Edit::Share(_) => context.require_capability(Capability::Publish, id)?,
        Edit::Policy(_) | Edit::RevokeApiKey(_) => confirm(context, key).await?,
        Edit::SetMembership(member, access) => {
            return team::set_access(context, key, id, *member, Some(access.clone()), false).await;
        }
        Edit::RemoveMember(member) => return team::set_access(context, key, id, *member, None, false).await,
        Edit::PayoutAccount(None) => {
            confirm(context, key).await?;
            let record = service.change(key, Some(by), id, edit).await?;
            OwnerNotice::PayoutChanged.send(context.node(), id, &record.version.to_be_bytes()).await;
            return Ok(record);
        }
        Edit::Status(status) => {
            let sends_email = context.settings().cluster.mail.is_enabled();
            return Ok(service.set_status(by, id, *status, sends_email).await?);
        }
        // Every other edit has its own use case.
        Edit::Invite { .. }
        | Edit::CreateApiKey { .. }
        | Edit::RecordKeyUse(_)
        | Edit::PayoutAccount(Some(_))
        | Edit::WithCreator { .. }
        | Edit::Controls(_)
        | Edit::Invoicing(_)
        | Edit::AccountMapping(_)
        | Edit::Terms { .. }
        | Edit::Slug(_)
        | Edit::Takedown(..)
        | Edit::RevokeAccess(..)
        | Edit::ConfirmPayoutAccount
        | Edit::StartPayoutReplacement(..)
        | Edit::FinishPayoutReplacement(_)
        | Edit::PayoutVenue(_)
        | Edit::ImportOperatorAccount(_)
        | Edit::AllowOverlap(..)
        | Edit::TillConsent(..)
        | Edit::EndSignIns(_)
        | Edit::HostName(_)
        | Edit::HostCheck { .. }
        | Edit::PaymentBlock(_) => return Err(Problem::forbidden("this edit cannot be made directly")),
    }
    Ok(service.change(key, Some(by), id, edit).await?)
}

/// Replaces the logo. `upload` is awaited only for an authorized caller.
///
/// # Errors
/// If the caller may not edit the profile, the image is invalid, or the image quota is used up.
pub async fn set_logo(
    context: &RequestContext,
    id: OrganizationId,
    upload: impl Future<Output = Result<Bytes, Problem>>,
) -> Result<Arc<Organization>, Problem> {
    let record = load(context, id, Permission::EditProfile).await?;
    let master = context.images().receive_logo(upload).await?;
    let logo = context.images().store_logo(context.replica(), &record, master).await?;
    change(context, None, id, Edit::Profile(vec![ProfileField::Logo(Some(logo))])).await
}

/// Returns the open invitations. The request must be served by the group that stores organizations.
///
/// # Errors
/// If the caller may not manage the team.
pub fn open_invitations(context: &RequestContext, id: OrganizationId) -> Result<Vec<Invitation>, Problem> {
    authorize(context, id, Permission::ManageTeam)?;
    Ok(context.organizations().open_invitations(id)?)
}

/// Invites someone. Returns the link if the cluster sends no e-mail. A retry must pass the same `invitation` id.
///
/// # Errors
/// If the caller lacks the permission, one-time code or quota, or the invitation is invalid or refused.
#[compile_once]
pub async fn invite(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    invitation: u128,
    email: EmailAddress,
    membership: Membership,
) -> Result<Option<String>, Problem> {
    authorize(context, id, Permission::ManageTeam)?;
    context.require_capability(Capability::Invite, id)?;
    confirm(context, key).await?;
    let by = context.account()?;
    let service = context.organizations();
    let language = context.email_language();
    let url = language.is_empty().then(|| {
        let shop_url = context.replica().context().shop_names().link_url(context.public_url());
        format!("{shop_url}/invitations/{}", service.invitation_token(id, invitation))
    });
    let new = NewInvitation { id: invitation, email, membership, language };
    let invite = async { Ok(service.invite(key, by, id, new).await?) };
    Quotas::for_invitation_to(context.node(), id, by.account).enforce(key, invite).await?;
    Ok(url)
}

/// Adds the caller to the team that sent `token`.
///
/// # Errors
/// If the invitation has ended or is for another e-mail address.
#[compile_once]
pub async fn accept_invitation(
    context: &RequestContext,
    key: Option<RequestKey>,
    token: &str,
) -> Result<Arc<Organization>, Problem> {
    Ok(context.organizations().accept_invitation(key, context.account()?, token.trim()).await?)
}

/// Creates an API key, and returns it with its text, which is not stored.
///
/// # Errors
/// If the caller lacks the permission or one-time code, or the key is invalid or refused.
#[compile_once]
pub async fn create_api_key(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    new: NewApiKey,
) -> Result<(ApiKey, String), Problem> {
    authorize(context, id, Permission::ManageTeam)?;
    context.require_capability(Capability::Invite, id)?;
    confirm(context, key).await?;
    let (created, text) = context.organizations().create_api_key(key, context.account()?, id, new).await?;
    OwnerNotice::ApiKeyCreated.send(context.node(), id, &created.id.0.to_be_bytes()).await;
    Ok((created, text))
}

/// Admits a sensitive change: the caller must be a person, with a fresh code if the account has a second factor.
///
/// # Errors
/// `forbidden` for an API key, or if the code is missing or wrong.
pub async fn confirm(context: &RequestContext, key: Option<RequestKey>) -> Result<(), Problem> {
    context.refuse_api_key()?;
    // The account and the organization may share a journal, so the two commands need different keys.
    context.confirm(key.map(|key| RequestKey { id: key.id.rotate_left(64), ..key })).await
}

fn authorize(context: &RequestContext, id: OrganizationId, permission: Permission) -> Result<(), Problem> {
    context.authorize(permission, Resource::Organization(id))?;
    if matches!(permission, Permission::ManageTeam | Permission::ManagePayouts) {
        context.refuse_api_key()?;
    }
    Ok(())
}
