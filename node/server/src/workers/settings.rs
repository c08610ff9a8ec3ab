//! Keeps a node's cluster settings current, and reports their problems to the cluster status.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::settings::{NodeSettings, SettingsStore, standalone_brand};
use marquee_config::{InvalidSetting, Settings};
use marquee_http::App;
use marquee_mail::MailerConfigError;
use marquee_replication::NodeId;
use marquee_services::NodeServices as _;
use marquee_services::operations::{Condition, ConditionKind};

use crate::backup::ArchiveStore;
use crate::node::{OpenError, check_providers};

/// Interval at which the node publishes its report, and compares it with those of its peers.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum length of the list of keys in one finding. Further keys get another finding.
const KEY_LIST_BYTES_MAX: usize = 250;

/// Starts the worker, unless the node is standalone. It ends with the cluster network.
pub(crate) fn start(app: &App) {
    let (Some(net), context) = (&app.net, app.replica.context()) else { return };
    let store = Arc::new(SettingsStore::open(context, net, &app.request_secret, check_clients));
    context.set_settings_store(Arc::clone(&store));
    let worker = context.workers.register(None, "settings");
    let app = app.clone();
    let peers = Arc::clone(net);
    net.spawn(async move { worker.run(|| run(&app, &peers, &store)).await });
}

/// Loads the brand that the operator of a standalone node has saved, as soon as the directory responds.
pub(crate) async fn load_standalone_brand(app: App) {
    let loading = async {
        while let Err(error) = standalone_brand::load(app.replica.context()).await {
            tracing::debug!(%error, "failed to load the site's brand; will retry");
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    app.stopping.run_until_cancelled(loading).await;
}

async fn run(app: &App, net: &ClusterNetwork, store: &SettingsStore) {
    let report = |has_failed: bool| {
        let kind = ConditionKind::SettingsNotApplied;
        let condition = has_failed.then(|| Condition::new(kind, app.now_ms()).with_subject("cluster"));
        app.health().report(kind, Vec::from_iter(condition));
    };
    // The reports must continue while the directory does not respond.
    tokio::join!(
        store.follow_directory(&app.replica, &net.gossip, &report),
        report_differences(app, net, store)
    );
}

async fn report_differences(app: &App, net: &ClusterNetwork, store: &SettingsStore) {
    use marquee_services::operations::ConditionKind::{SettingsDiffer, SettingsFileIgnored};
    let mut reported: Option<(NodeId, NodeSettings)> = None;
    loop {
        store.gossip(&net.gossip);
        let view = app.replica.context().views.current();
        let reference = store.reference_node(net, &view);
        if let Some(state) = store.compare(net, &view, net.belonging.node(), reference)
            && reported != Some((reference, state.clone()))
        {
            let (kind, other) = if state.version == 0 {
                (SettingsDiffer, SettingsFileIgnored)
            } else {
                (SettingsFileIgnored, SettingsDiffer)
            };
            if kind == SettingsFileIgnored && !state.differing_keys.is_empty() {
                let keys = state.differing_keys.join(", ");
                tracing::warn!(
                    keys,
                    "ignoring edits in the configuration file, because the cluster settings are replicated; \
                     apply them with `marquee cluster settings set KEY=VALUE`"
                );
            }
            let condition = |keys: &String| {
                Condition::new(kind, app.now_ms()).with_amount(reference.0).with_subject(keys)
            };
            app.health().report(kind, key_lists(&state.differing_keys).iter().map(condition).collect());
            app.health().report(other, Vec::new());
            reported = Some((reference, state));
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

fn key_lists(keys: &[String]) -> Vec<String> {
    let mut lists: Vec<String> = Vec::new();
    for key in keys {
        match lists.last_mut().filter(|list| list.len() + key.len() <= KEY_LIST_BYTES_MAX) {
            Some(list) => list.extend([", ", key.as_str()]),
            None => lists.push(key.clone()),
        }
    }
    lists
}

fn check_clients(settings: &Settings) -> Result<(), InvalidSetting> {
    if settings.cluster.archive.location.is_some() {
        ArchiveStore::open(&settings.cluster.archive, settings.cluster.archive.session_token.as_ref())
            .map_err(|error| InvalidSetting::new("cluster.archive", error.to_string()))?;
    }
    check_providers(settings).map_err(|error| {
        let key = if matches!(error, OpenError::Mail(MailerConfigError::From { .. })) {
            "cluster.mail.from"
        } else if matches!(error, OpenError::Mail(MailerConfigError::Server { .. })) {
            "cluster.mail.servers"
        } else {
            "cluster"
        };
        match error.source().filter(|cause| !error.to_string().ends_with(&cause.to_string())) {
            Some(cause) => InvalidSetting::new(key, format!("{error}: {cause}")),
            None => InvalidSetting::new(key, error.to_string()),
        }
    })
}
