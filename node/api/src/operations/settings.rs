//! Reading, changing and adopting the replicated cluster settings.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::HeaderMap;
use marquee_cluster::audit_notes::note_change;
use marquee_cluster::settings::SettingsStore;
use marquee_config::SharedSettings;
use marquee_http::extract::{Caller, Json, Query, headers};
use marquee_http::{App, routes};
use marquee_replication::NodeId;
use marquee_services::RequestContext;
use marquee_services::problem::{Problem, kinds};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use utoipa::ToSchema;

use super::{OperatorContext, PlanOnlyQuery};

/// How long a change waits for the running nodes to confirm it.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(4);
const CONFIRMATION_INTERVAL: Duration = Duration::from_millis(50);

/// The cluster settings, as the responding node has them.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[schema(as = ClusterSettings)]
pub struct ClusterSettingsBody {
    /// The version of the replicated settings, or 0 while each node uses its own file.
    pub version: u64,
    /// The id of the responding node.
    pub node: String,
    /// The TOML value of each key that is set, with placeholders for secrets and files. Other keys have their defaults.
    pub values: BTreeMap<String, String>,
    /// The state of each node.
    pub nodes: Vec<NodeSettingsBody>,
    /// The keys that the request changed, or would change.
    pub changed: Vec<String>,
}

/// The state of one node's cluster settings.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[schema(as = NodeSettings)]
pub struct NodeSettingsBody {
    /// The node's id.
    pub id: String,
    /// The node's name.
    pub name: String,
    /// The version in effect. Null if the node is down or runs an older release.
    pub version: Option<u64>,
    /// With version 0, the keys that differ from the responding node. Otherwise, the ignored edits in the node's file.
    pub differing_keys: Vec<String>,
}

/// A change of cluster settings.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ClusterSettingsForm {
    /// New values by key, such as `{"cluster.selling.hold": "7m"}`. A secret is `{"text": "…"}`.
    #[serde(default)]
    #[schema(value_type = Object)]
    set: SharedSettings,
    /// The keys or sections to reset to their defaults first.
    #[serde(default)]
    unset: Vec<String>,
    /// Change `cluster.payments.gateway` even though refunds of earlier orders will fail.
    #[serde(default)]
    force: bool,
}

/// Options for adopting replicated settings.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SettingsAdoptionForm {
    /// Adopt even if another full node has different settings.
    #[serde(default)]
    force: bool,
}

/// Get the cluster settings
///
/// Returns the values in effect, without secrets, and the differences between nodes.
#[utoipa::path(
    get, operation_id = "read_cluster_settings", path = routes::CLUSTER_SETTINGS.path, tag = "cluster",
    responses((status = 200, description = "The settings", body = ClusterSettingsBody)),
)]
pub(super) async fn read_cluster_settings(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<ClusterSettingsBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let store = require_store(&operator)?;
    Ok(axum::Json(describe(&operator, &store)))
}

/// Change cluster settings
///
/// Validates the result for every node, and applies it without a restart. Keys that are not named keep their values.
#[utoipa::path(
    put, operation_id = "change_cluster_settings", path = routes::CLUSTER_SETTINGS_PUT.path, tag = "cluster",
    params(PlanOnlyQuery, ("Marquee-OTP" = Option<String>, Header, description = "A one-time code, if you use two-factor authentication")),
    request_body = ClusterSettingsForm,
    responses((status = 200, description = "The settings after the change", body = ClusterSettingsBody)),
)]
pub(super) async fn change_cluster_settings(
    State(app): State<App>,
    caller: Caller,
    headers: HeaderMap,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<ClusterSettingsForm>,
) -> Result<axum::Json<ClusterSettingsBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let store = require_store(&operator)?;
    if !form.force {
        // Validation also brings this node's values up to date.
        store.change(&app.replica, &form.set, &form.unset, true).await?;
        let current = store.values();
        if current.has_other_gateway(&current.merged(&form.set, &form.unset)) {
            return Err(refusal(
                "Nothing was changed: after a change of cluster.payments.gateway, the former gateway's webhooks are \
                 rejected, and refunds of its orders fail once a node restarts. Add --force to change it anyway.",
            ));
        }
    }
    if !query.plan {
        // A new gateway or SMTP URL would receive the cluster's secrets.
        RequestContext::new(app.clone(), Some(operator.by))
            .with_code(headers::code_from(&headers))
            .confirm(None)
            .await?;
    }
    let changed = store.change(&app.replica, &form.set, &form.unset, query.plan).await?;
    if !query.plan {
        note_keys(&operator, &store, &changed);
        wait_for_nodes(&operator, &store).await;
    }
    Ok(axum::Json(ClusterSettingsBody { changed, ..describe(&operator, &store) }))
}

/// Adopt replicated settings
///
/// The cluster settings in the responding node's configuration file become those of all nodes.
#[utoipa::path(
    post, operation_id = "adopt_cluster_settings", path = routes::SETTINGS_ADOPTION.path, tag = "cluster",
    params(PlanOnlyQuery), request_body = SettingsAdoptionForm,
    responses((status = 200, description = "The adopted settings", body = ClusterSettingsBody)),
)]
pub(super) async fn adopt_cluster_settings(
    State(app): State<App>,
    caller: Caller,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<SettingsAdoptionForm>,
) -> Result<axum::Json<ClusterSettingsBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let store = require_store(&operator)?;
    let net = operator.net;
    let view = &operator.view;
    let source = net.settings_source.get().ok_or_else(|| refusal("This node has no configuration file."))?;
    for node in view.members() {
        if let Some(state) = store.compare(net, view, node.id, net.belonging.node())
            && state.version == 0
            && !(form.force || state.differing_keys.is_empty() || view.offices().contains_key(&node.id))
        {
            let id = node.id;
            let keys = state.differing_keys.join(", ");
            return Err(refusal(&format!("{id} has other values for {keys}. Add --force to replace them.")));
        }
    }
    let changed = store.adopt(&app.replica, source, query.plan).await?;
    if !query.plan {
        note_keys(&operator, &store, &changed);
        wait_for_nodes(&operator, &store).await;
    }
    Ok(axum::Json(ClusterSettingsBody { changed, ..describe(&operator, &store) }))
}

/// A confined box office does not forward these requests, so that clients send it no secrets.
fn require_store(operator: &OperatorContext<'_>) -> Result<Arc<SettingsStore>, Problem> {
    let store = operator.app.replica.context().settings_store();
    let store = store.filter(|_store| !operator.net.belonging.is_confined());
    store.ok_or_else(|| refusal("Send this request to a running full node."))
}

fn describe(operator: &OperatorContext<'_>, store: &SettingsStore) -> ClusterSettingsBody {
    let own = operator.net.belonging.node();
    let nodes = operator.view.members().map(|node| {
        let state = store.compare(operator.net, &operator.view, node.id, own);
        NodeSettingsBody {
            id: node.id.to_string(),
            name: node.facts.name.clone(),
            version: state.as_ref().map(|state| state.version),
            differing_keys: state.map(|state| state.differing_keys).unwrap_or_default(),
        }
    });
    ClusterSettingsBody {
        version: store.version(),
        node: own.to_string(),
        values: store.values().redacted(),
        nodes: nodes.collect(),
        changed: Vec::new(),
    }
}

/// Logs and audits the keys of a change, but never its values.
fn note_keys(operator: &OperatorContext<'_>, store: &SettingsStore, changed: &[String]) {
    let version = store.version();
    let keys = changed.join(", ");
    note_change(None, format!("version {version}: {keys}"));
    tracing::info!(account = %operator.by.account, version, keys, "operator changed the cluster settings");
}

async fn wait_for_nodes(operator: &OperatorContext<'_>, store: &SettingsStore) {
    let net = operator.net;
    let version = store.version();
    let deadline = Instant::now() + CONFIRMATION_TIMEOUT;
    store.gossip(&net.gossip);
    let nodes: Vec<NodeId> = operator.view.members().map(|node| node.id).collect();
    for node in nodes {
        while net.is_alive(node)
            && Instant::now() < deadline
            && store.compare(net, &operator.view, node, node).is_none_or(|state| state.version < version)
        {
            tokio::time::sleep(CONFIRMATION_INTERVAL).await;
        }
    }
}

fn refusal(detail: &str) -> Problem {
    Problem::new(kinds::CLUSTER_REFUSES).detail(detail.to_owned())
}

#[cfg(test)]
mod tests {
    use marquee_cluster::settings::SettingsError;

    use super::*;

    #[test]
    fn invalid_setting_reports_its_reason_once() {
        let invalid = marquee_config::InvalidSetting::new("cluster.selling.hold", "is too short");
        let message = Problem::from(SettingsError::from(invalid)).message();
        assert!(message.starts_with("Nothing was changed: cluster.selling.hold"), "{message}");
        assert_eq!(message.matches("is too short").count(), 1, "{message}");
    }
}
