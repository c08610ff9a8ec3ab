//! Applies changes of `[cluster.*]` to the components that keep state derived from them. All other code reads the
//! settings in effect each time that it needs them.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::context::{NodeContext, PriceValidator};
use marquee_cluster::payments::payment_mode::{admit_test_payments, forget_sandbox_mode};
use marquee_cluster::payments::provider_lookup;
use marquee_cluster::settings::SettingsFile;
use marquee_config::GatewayKind;
use marquee_http::{App, NodeState};
use marquee_pages::site::legal::missing_settings;
use marquee_payments::stripe;
use marquee_services::operations::{Condition, ConditionKind};
use marquee_services::webhooks::use_cases::allowed_destinations;
use marquee_services::{NodeServices, ProviderClients};
use marquee_webhooks::Downloader;
use tokio::sync::watch;

use super::providers::ProviderBuilder;
use crate::groups::GroupManager;

/// Interval between attempts to apply a section that failed, for example because a secret is unreadable.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Wakes a worker when it must apply the settings, and reports its failures in the cluster status.
pub(crate) struct SettingsWatcher {
    changes: watch::Receiver<()>,
    kind: ConditionKind,
    has_failed: bool,
}

impl SettingsWatcher {
    pub(crate) fn new(context: &NodeContext, kind: ConditionKind) -> Self {
        Self { changes: context.watch_settings(), kind, has_failed: false }
    }

    /// Waits for a change, or until a failure is due for a retry.
    pub(crate) async fn wait(&mut self) {
        tokio::select! {
            Ok(()) = self.changes.changed() => {}
            () = tokio::time::sleep(RETRY_INTERVAL), if self.has_failed => {}
            else => std::future::pending::<()>().await,
        }
    }

    /// Records the sections that the latest attempt failed to apply.
    pub(crate) fn report<E: Error + 'static>(&mut self, app: &App, failures: &[(&str, E)]) {
        self.has_failed = !failures.is_empty();
        let mut conditions = Vec::new();
        for (section, error) in failures {
            let error: &(dyn Error + 'static) = error;
            tracing::error!(%section, error, "failed to apply changed settings; keeping the previous ones, and will retry");
            conditions.push(Condition::new(self.kind, app.now_ms()).with_subject(section));
        }
        NodeServices::health(app).report(self.kind, conditions);
    }
}

/// Applies the settings whenever `watcher` wakes. Runs until dropped.
pub(super) async fn run_reconfiguration(
    app: App,
    groups: Arc<GroupManager>,
    builder: ProviderBuilder,
    watcher: SettingsWatcher,
) {
    let context = app.replica.context();
    let worker = context.workers.register(None, "reconfiguration");
    let state = tokio::sync::Mutex::new((builder, watcher));
    let start = || async {
        let mut state = state.lock().await;
        let (builder, watcher) = &mut *state;
        loop {
            watcher.wait().await;
            let settings = context.settings();
            let has_no_gateway = context.is_gateway_turned_off();
            // Only replicated settings are checked before they change.
            let is_unchecked = !SettingsFile::exists(&settings.storage.data_dir);
            if is_unchecked
                && !has_no_gateway
                && !context.has_test_payments()
                && settings.cluster.payments.is_test_mode()
                && let Err(error) = admit_test_payments(&app.replica).await
            {
                watcher.report(&app, &[("cluster.payments", error)]);
                continue;
            }
            builder.created_webhook_secrets = context.created_webhook_secrets();
            watcher.report(&app, &builder.update(&settings, has_no_gateway));
            if context.has_test_payments()
                && !builder.is_test_mode()
                && is_unchecked
                && !has_no_gateway
                && let Err(error) = forget_sandbox_mode(&app.replica).await
            {
                watcher.report(&app, &[("cluster.payments", error)]);
                continue;
            }
            context.set_test_payments(builder.is_test_mode());
            install_providers(context, &app.shared, &groups, &builder.clients);
            app.geo.geography().apply_settings(&settings);
            app.demand.apply_settings(&settings.cluster.planning);
            app.pages.clear();
            if let Some(net) = &app.net {
                net.apply_settings(&settings).await;
            }
            let result = app.passwords.set_cost(settings.cluster.accounts.password.clone()).await;
            if let Err(error) = worker.record_result(result) {
                tracing::warn!(%error, "failed to change the cost of password hashing; will retry");
                watcher.has_failed = true;
            }
        }
    };
    worker.run(start).await;
}

/// Puts the clients into effect on the node and in all its groups.
pub(super) fn install_providers(
    context: &NodeContext,
    node: &NodeState,
    groups: &GroupManager,
    clients: &ProviderClients,
) {
    let settings = context.settings();
    if let Some(gateway) = &clients.guarded_gateway {
        gateway.register_metrics(node.metrics.recorder());
        gateway.block_writes_while(context.unconfirmed_restore_flag());
    }
    if let Some(mailer) = &clients.mailer {
        mailer.register_metrics(node.metrics.recorder());
    }
    let webhooks = &settings.cluster.webhooks;
    let policy = allowed_destinations(webhooks.receivers);
    node.images.set_downloader(policy.map(|policy| Downloader::new(policy, webhooks.timeout)));
    let is_stripe = clients.gateway_kind == Some(GatewayKind::Stripe);
    context.replace_price_validator(is_stripe.then_some::<PriceValidator>(stripe::check_price));
    let mut clients = clients.clone();
    clients.sends_email |= provider_lookup::has_found_sender(context);
    let has_gateway = clients.gateway_kind.is_some();
    groups.reconfigure(clients);
    context.set_has_gateway(has_gateway);
    if is_stripe || !has_gateway {
        let missing = missing_settings(&settings.cluster.seller).join(", ");
        if !missing.is_empty() {
            tracing::warn!(
                missing,
                "seller details or legal pages are missing or have placeholders; `marquee doctor` explains how to change them"
            );
        }
    }
}
