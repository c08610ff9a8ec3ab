//! The operator's changes to `[cluster.site]`. They involve no secret, so they need no one-time code.

use bytes::Bytes;
use marquee_cluster::audit_notes::note_change;
use marquee_cluster::images::SITE_LOGO_OWNER;
use marquee_cluster::replica::Replica;
use marquee_config::{SharedSettings, SiteLogo};
use marquee_ledger::OrganizationId;
use marquee_state::accounts::Role;
use marquee_state::catalog::presentation::ImageHash;
use marquee_state::organizations::{Edit, ProfileField};
use serde_json::{Value, json};

use super::standalone;
use crate::catalog::images::AddImageError;
use crate::operations::setup;
use crate::organizations::use_cases;
use crate::{Problem, RequestContext, kinds};

pub(super) const LOGO_KEY: &str = "cluster.site.logo";

/// Sets the site's name, color and single seller on all nodes. An empty text restores the default.
///
/// # Errors
/// If the caller is not an operator, a value is invalid, or the settings are not editable.
pub async fn update(
    context: &RequestContext,
    name: &str,
    color: &str,
    single_seller: &str,
) -> Result<(), Problem> {
    require_editable(context)?;
    let exists = |id: OrganizationId| context.replica().catalog_cache().read().has_seller(id);
    if !single_seller.is_empty() && !single_seller.parse().is_ok_and(exists) {
        return Err(Problem::invalid("/single_seller", "must be an existing organization"));
    }
    change(context, text_values(name.trim(), color.trim(), single_seller), &[]).await
}

/// Names the operator's own organization, and makes it the single seller. A site without a name gets the same one.
///
/// # Errors
/// If the caller is not an operator, the name is invalid, or the settings are not editable.
pub async fn sell_own_events(context: &RequestContext, name: &str) -> Result<(), Problem> {
    require_editable(context)?;
    if name.is_empty() {
        return Err(Problem::invalid("/name", "must not be empty"));
    }
    let own = OrganizationId::from_owner(context.account()?.account);
    use_cases::change(context, None, own, Edit::Profile(vec![ProfileField::Name(name.to_owned())])).await?;
    let mut values = json!({"cluster.site.single_seller": own.to_string()});
    if context.settings().cluster.site.name.is_empty() {
        values["cluster.site.name"] = json!(name);
    }
    change(context, values, &[]).await
}

/// Replicates an uploaded image, and makes it the site's logo.
///
/// # Errors
/// If the caller is not an operator, the file is not an accepted image, or the settings are not editable.
pub async fn set_logo(
    context: &RequestContext,
    upload: impl Future<Output = Result<Bytes, Problem>>,
) -> Result<(), Problem> {
    require_editable(context)?;
    let master = context.images().receive_logo(upload).await?;
    let logo = SiteLogo::new(ImageHash::from_content(&master.file).0, master.width, master.height);
    context
        .images()
        .store
        .replicate(SITE_LOGO_OWNER, master.file.into())
        .await
        .map_err(AddImageError::from)?;
    let values = json!({LOGO_KEY: logo.to_string()});
    change(context, values, &[]).await
}

/// Removes the site's logo. Its file is garbage-collected later.
///
/// # Errors
/// If the caller is not an operator, or the settings are not editable.
pub async fn remove_logo(context: &RequestContext) -> Result<(), Problem> {
    require_editable(context)?;
    change(context, json!({}), &[LOGO_KEY.to_owned()]).await
}

/// Returns whether the node is standalone or has replicated settings.
#[must_use]
pub fn is_editable(replica: &Replica) -> bool {
    let context = replica.context();
    context.settings().network.is_none() || setup::is_editable(context)
}

pub(super) fn text_values(name: &str, color: &str, single_seller: &str) -> Value {
    json!({"cluster.site.name": name, "cluster.site.color": color, "cluster.site.single_seller": single_seller})
}

fn require_editable(context: &RequestContext) -> Result<(), Problem> {
    context.require(Role::Operator)?;
    if context.is_confined_box_office() || !is_editable(context.replica()) {
        return Err(Problem::new(kinds::CLUSTER_REFUSES)
            .detail("Send this request to a full node, after `marquee cluster settings adopt`."));
    }
    Ok(())
}

async fn change(context: &RequestContext, set: Value, unset: &[String]) -> Result<(), Problem> {
    let set: SharedSettings = serde_json::from_value(set).map_err(|error| Problem::internal(&error))?;
    let replica = context.replica();
    let Some(store) = replica.context().settings_store() else {
        return standalone::change(replica, &set, unset).await;
    };
    let changed = store.change(replica, &set, unset, false).await?;
    note_change(None, format!("version {}: {}", store.version(), changed.join(", ")));
    Ok(())
}
