//! Runs a node's listeners until shutdown is requested, the storage fails or peers reject the node.

use std::sync::Arc;

use marquee_cluster::membership::identity::BanReason;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_compile_once::compile_once;
use marquee_config::ListenAddress;
use marquee_http::listener::server;
use marquee_http::{App, monitor};
use marquee_replication::transport::{BanNotice, RejectionReason};
use marquee_services::payments::gateway_jobs::run_gateway_jobs;
use marquee_services::payments::missed_events::run_event_polling;
use marquee_services::payments::wallet_domains::run_wallet_registration;
use tokio::net::TcpListener;
use tokio_util::task::TaskTracker;

use super::{Node, ServeError};
use crate::backup::ArchiveSupervisor;
use crate::workers::host_names;
use crate::workers::settings::{load_standalone_brand, start};
use crate::workers::stripe_endpoints::EndpointWorker;
use crate::{control, dns, https};

impl Node {
    /// Serves HTTP, and DNS if a zone is configured, until the app's `stopping` token is cancelled and
    /// in-flight requests have finished.
    ///
    /// # Errors
    /// If the certificate is unusable, a port cannot be bound, the storage fails, or peers reject the node.
    #[compile_once]
    pub async fn serve(&self, listener: TcpListener) -> Result<(), ServeError> {
        let app = self.app();
        start(app);
        let http = &app.settings.http;
        let tasks = TaskTracker::new();
        let tls = https::start(app, &tasks)?;
        let mut archive = ArchiveSupervisor::start(app, self.groups.store()).await?;
        spawn_name_workers(app, &tasks);
        spawn_gateway_jobs(app, &tasks);
        tasks.spawn(load_standalone_brand(app.clone()));
        if let Some(zone) = dns::Zone::new(&app.settings)? {
            let geoip = dns::run_geoip_worker(app.clone(), zone.locator.clone());
            let responder = dns::Responder::bind(&app.settings.dns, zone, Arc::clone(&app.geo)).await?;
            // The tasks need no cleanup and end with `stopping`.
            tokio::spawn(app.stopping.clone().run_until_cancelled_owned(geoip));
            tokio::spawn(responder.serve(app.stopping.clone()));
        }
        if let Some(address) = http.monitor.map(ListenAddress::socket_addr) {
            let listener = TcpListener::bind(address).await;
            let listener = listener.map_err(|source| ServeError::Monitor { address, source })?;
            let stopping = app.stopping.clone().cancelled_owned();
            let serving =
                axum::serve(listener, monitor::router(app.clone())).with_graceful_shutdown(stopping);
            tokio::spawn(async move { serving.await });
            let node = Arc::clone(&app.shared);
            tokio::spawn(async move { node.stopping.run_until_cancelled(node.metrics.run_upkeep()).await });
        }
        let api = server::local_router(self.front.clone(), Arc::clone(self.groups.servers()));
        let _listening = control::listen_with_api(app, &self.keeper, api).inspect_err(
            |error| tracing::warn!(%error, "failed to open the control socket; backups are unavailable while this node runs"),
        );
        let servers = Arc::clone(self.groups.servers());
        let edges = Box::pin(marquee_http::edge::serve_edges(self.front.clone(), Arc::clone(&servers)));
        let mut serving = std::pin::pin!(async {
            tokio::join!(server::serve(listener, tls, self.front.clone(), servers), edges);
        });
        let result = tokio::select! {
            () = serving.as_mut() => Ok(()),
            never = archive.follow_settings() => match never {},
            failure = self.groups.store().wait_for_failure() => {
                // Waiting requests get a "node is stopping" error.
                app.stopping.cancel();
                serving.await;
                Err(failure.into())
            }
            error = wait_for_rejection(self.net.as_deref()) => {
                app.stopping.cancel();
                serving.await;
                Err(error)
            }
        };
        archive.stop().await;
        // The tasks keep the storage open.
        app.stopping.cancel();
        tasks.close();
        tasks.wait().await;
        result
    }
}

/// Starts the workers for the shop's and the sellers' host names. They end when the node stops.
fn spawn_name_workers(app: &App, tasks: &TaskTracker) {
    let workers = &app.replica.context().workers;
    let worker = workers.register(None, "readiness");
    let node = app.clone();
    let reporting = async move { worker.run(|| monitor::report_readiness(&node)).await };
    tasks.spawn(app.stopping.clone().run_until_cancelled_owned(reporting));
    let worker = workers.register(None, "host-names");
    let node = app.clone();
    let checking = async move { worker.run(|| host_names::run(&node)).await };
    tasks.spawn(app.stopping.clone().run_until_cancelled_owned(checking));
    let worker = workers.register(None, "wallet-domains");
    let node = app.clone();
    let registering = async move { worker.run(|| run_wallet_registration(&node)).await };
    tasks.spawn(app.stopping.clone().run_until_cancelled_owned(registering));
}

fn spawn_gateway_jobs(app: &App, tasks: &TaskTracker) {
    let worker = app.replica.context().workers.register(None, "gateway-jobs");
    let node = app.clone();
    let running = async move { worker.run(|| run_gateway_jobs(&node)).await };
    tasks.spawn(app.stopping.clone().run_until_cancelled_owned(running));
    let worker = app.replica.context().workers.register(None, "gateway-events");
    let node = app.clone();
    let polling = async move { worker.run(|| run_event_polling(&node)).await };
    tasks.spawn(app.stopping.clone().run_until_cancelled_owned(polling));
    let worker = app.replica.context().workers.register(None, "stripe-endpoints");
    let node = app.clone();
    let maintaining = async move { worker.run(|| EndpointWorker::run(&node)).await };
    tasks.spawn(app.stopping.clone().run_until_cancelled_owned(maintaining));
}

/// Resolves when the other nodes reject this one.
async fn wait_for_rejection(net: Option<&ClusterNetwork>) -> ServeError {
    let Some(net) = net else { return std::future::pending().await };
    let mut barred = net.quic.watch_ban();
    let Ok(Some(BanNotice { by, why })) = barred.wait_for(Option::is_some).await.map(|barred| *barred) else {
        // The transport has closed, so the node is already shutting down.
        return std::future::pending().await;
    };
    if why == RejectionReason::Twin {
        return ServeError::Twin { by };
    }
    let why = if why == RejectionReason::Outdated { BanReason::Outdated } else { BanReason::Removed };
    if let Err(error) = net.belonging.record_ban(why) {
        tracing::error!(%error, "failed to record that the cluster rejects this node");
    }
    ServeError::Barred(net.belonging.ban_error(why))
}
