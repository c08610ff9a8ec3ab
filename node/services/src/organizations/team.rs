//! Removing a member or changing a member's access, with the effects on the member's credentials.

use std::sync::Arc;

use futures_util::future::join_all;
use marquee_cluster::audit_notes::note_change;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OfficeId, OrganizationId, RequestKey};
use marquee_state::keys::random_bytes;
use marquee_state::organizations::{Edit, Membership, Organization, Permission};
use marquee_state::webhooks::{EndpointId, Secret};

use super::audit_detail::describe_edit;
use super::owner_notices::OwnerNotice;
use super::use_cases::{confirm, load};
use super::{credentials, record_or_implicit};
use crate::box_office::members;
use crate::webhooks::{self, EndpointPatch, WebhookEndpoints};
use crate::{NodeServices, Problem, RequestContext};

/// Changes a member's access, or removes the member for `None`. The passwords and setup codes that the member could no
/// longer create always end. API keys, devices and webhooks end only with `revokes_integrations`, which is for owners.
///
/// # Errors
/// If the caller lacks the permission or one-time code, or the change is invalid or refused.
#[compile_once]
pub async fn set_access(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    member: AccountId,
    mut access: Option<Membership>,
    revokes_integrations: bool,
) -> Result<Arc<Organization>, Problem> {
    let by = context.account()?;
    let service = context.organizations();
    let only_leaves = member == by.account && access.is_none() && !revokes_integrations;
    let before =
        load(context, id, if only_leaves { Permission::View } else { Permission::ManageTeam }).await?;
    let mut edit = Edit::for_access(member, access.clone());
    service.validate(id, &mut edit)?;
    confirm(context, key).await?;
    let record = if revokes_integrations {
        let detail = format!("{} revoke_credentials=true", describe_edit(&edit));
        if let Edit::SetMembership(_member, normalized) = edit {
            access = Some(normalized);
        }
        let edit = Edit::RevokeAccess(member, access);
        service.changed_record(&service.apply_validated(key, by, id, edit, detail).await?)?
    } else {
        service.change(key, Some(by), id, edit).await?
    };
    settle_credentials(context.node(), &before, member, revokes_integrations).await;
    Ok(record)
}

/// Returns the organizations to pass to [`after_account_deletion`].
pub(crate) fn teams_of(node: &dyn NodeServices, account: AccountId) -> Vec<Arc<Organization>> {
    let catalog = node.replica().catalog_cache().read();
    let own = OrganizationId::from_owner(account);
    let mut teams: Vec<_> = catalog.organizations().of_member(account).cloned().collect();
    if catalog.organizations().get(own).is_none() && catalog.owners().any(|owner| owner == account) {
        teams.push(record_or_implicit(&catalog, own));
    }
    teams
}

/// Treats the credentials of a deleted account like those of a member who has left.
#[compile_once]
pub(crate) async fn after_account_deletion(
    node: &dyn NodeServices,
    account: AccountId,
    teams: Vec<Arc<Organization>>,
) {
    for before in teams {
        if before.version > 0 {
            settle_credentials(node, &before, account, false).await;
            continue;
        }
        // An organization without a record publishes no revocation.
        let mut list = credentials::collect(node.replica(), &before).await;
        list.items.retain(|credential| credential.creator == Some(account));
        let created = list.items.iter().filter_map(|credential| credential.office_member).collect();
        delete_office_members(node, before.id, created).await;
    }
}

/// Runs after a member's access has changed from `before`. Deletes the revoked office members, disables the member's
/// webhooks if requested, and notifies the owners. A failure is logged, and the change stands.
#[compile_once]
async fn settle_credentials(
    node: &dyn NodeServices,
    before: &Organization,
    member: AccountId,
    revokes_webhooks: bool,
) {
    let replica = node.replica();
    let id = before.id;
    let record = record_or_implicit(&replica.catalog_cache().read(), id);
    if record.permits(member, Permission::ManageTeam, None) {
        return;
    }
    let list = credentials::collect(replica, &record).await;
    if revokes_webhooks && list.lacks_webhooks {
        tracing::warn!(organization = %id, %member, "failed to list webhook endpoints; the member's stay enabled and listed for review");
        note_change(Some(id), format!("failed to revoke the webhooks of member={member}"));
    }
    let mut is_affected =
        list.is_partial || !list.revoked.is_empty() || record.api_keys.len() < before.api_keys.len();
    for credential in &list.items {
        if !credential.concerns(before, member) || credential.is_managed_by(&record, member) {
            continue;
        }
        is_affected = true;
        if revokes_webhooks
            && credential.holders.contains(&member)
            && let Some(endpoint) = credential.endpoint
        {
            match disable_webhook(WebhookEndpoints::for_account(replica, id.owner()), endpoint).await {
                Ok(()) => note_change(Some(id), format!("disabled webhook={endpoint}")),
                Err(error) => {
                    tracing::warn!(organization = %id, %endpoint, %error, "failed to disable a webhook endpoint; it stays listed for review");
                    note_change(Some(id), format!("failed to revoke webhook={endpoint}"));
                }
            }
        }
    }
    if is_affected {
        OwnerNotice::AccessReduced.send(node, id, &record.version.to_be_bytes()).await;
    }
    delete_office_members(node, id, list.revoked).await;
}

async fn delete_office_members(node: &dyn NodeServices, id: OrganizationId, revoked: Vec<(OfficeId, u64)>) {
    let removals: Vec<_> =
        revoked.into_iter().map(|(office, number)| members::remove(node.replica(), office, number)).collect();
    for error in join_all(removals).await.into_iter().filter_map(Result::err) {
        tracing::warn!(organization = %id, %error, "failed to delete a revoked office member; will retry at the next team change");
    }
}

/// Keeps the endpoint's queue, so that an owner can enable it again without losing events.
async fn disable_webhook(endpoints: WebhookEndpoints<'_>, id: EndpointId) -> Result<(), webhooks::Error> {
    endpoints.change(id, EndpointPatch { is_on: Some(false), ..EndpointPatch::default() }).await?;
    endpoints.rotate_secret(id, Secret(random_bytes())).await.map(drop)
}
