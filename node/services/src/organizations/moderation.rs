//! The operator's measures for one organization: takedowns, freezes, its quota and its use of the operator's account.

use marquee_compile_once::compile_once;
use marquee_ledger::{EventId, OrganizationId};
use marquee_state::accounts::Role;
use marquee_state::organizations::{Edit, OperatorControls, Resource};

use crate::{Problem, RequestContext, kinds};

/// Hides an event and stops its sales and announcements, or restores it. Its tickets stay valid.
///
/// # Errors
/// `forbidden` unless the caller is an operator; `unknown-event`.
#[compile_once]
pub async fn set_takedown(
    context: &RequestContext,
    event: EventId,
    is_taken_down: bool,
) -> Result<(), Problem> {
    context.require(Role::Operator)?;
    let id = Resource::Event(event).organization(&context.replica().catalog_cache().read());
    let id = id.ok_or_else(|| Problem::new(kinds::UNKNOWN_EVENT))?;
    submit(
        context,
        id,
        Edit::Takedown(event, is_taken_down),
        format!("event={event} taken_down={is_taken_down}"),
    )
    .await
}

/// Replaces the operator's settings for an organization.
///
/// # Errors
/// `forbidden` unless the caller is an operator; `unknown-organization`.
#[compile_once]
pub async fn set_controls(
    context: &RequestContext,
    id: OrganizationId,
    controls: OperatorControls,
) -> Result<(), Problem> {
    context.require(Role::Operator)?;
    let detail = format!(
        "refunds_frozen={} exports_frozen={} may_use_operator_account={} catalog_bytes_max={} imported_emails_max={}",
        controls.refunds_frozen,
        controls.exports_frozen,
        controls.may_use_operator_account,
        controls.catalog_bytes_max.map_or_else(|| "default".to_owned(), |bytes| bytes.to_string()),
        controls.imported_emails_max.map_or_else(|| "default".to_owned(), |max| max.to_string())
    );
    submit(context, id, Edit::Controls(controls), detail).await
}

/// Lets an operator's own new organization sell on the operator's account.
pub(super) async fn exempt_if_operator(context: &RequestContext, id: OrganizationId) -> Result<(), Problem> {
    let is_required = context.replica().context().settings().cluster.organizations.require_connected_account;
    if !is_required || !context.account()?.roles.contains(Role::Operator) {
        return Ok(());
    }
    let mut controls = context.replica().catalog_cache().read().organizations().supplement(id).controls;
    controls.may_use_operator_account = true;
    let edit = Edit::Controls(controls);
    let detail = "may_use_operator_account=true".to_owned();
    context
        .organizations()
        .apply_validated(None, context.account()?, id, edit, detail)
        .await
        .map(drop)
        .map_err(Problem::from)
}

async fn submit(
    context: &RequestContext,
    id: OrganizationId,
    edit: Edit,
    detail: String,
) -> Result<(), Problem> {
    context.organizations().apply_validated(None, context.account()?, id, edit, detail).await?;
    Ok(())
}
