//! `marquee serve`.

mod systemd;

use std::convert::Infallible;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use marquee_cluster::geo::public_url;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_config::{
    ByteSize, Encryption, FailoverMode, GatewayKind, NodeNetwork, Settings, SettingsSource,
};
use marquee_http::listener::server::bind;
use marquee_replication::{QuarantinedFile, StoreOptions, quarantine_corrupt_state};
use marquee_server::node::{Node, is_replicated_elsewhere, store_options, with_replicated_settings};
use marquee_server::shutdown::leave_service;
use marquee_state::secret_files::SecretFiles;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::cluster::printed_commands::shell_quote;
use super::cluster::rollback_report;
use super::{
    CliError, allocator, build_runtime, load_file_settings, load_settings, logging, output, signals,
};

/// Replaces the default of `storage.cache` on a box office, which often has little memory.
const BOX_OFFICE_CACHE: ByteSize = ByteSize::mib(16);

pub(super) fn run(config: &Path, check: bool, stop_with_input: bool) -> Result<ExitCode, CliError> {
    let mut settings = if check { load_settings(config)? } else { load_file_settings(config)? };
    logging::start(&settings.logging)?;
    if check {
        super::doctor::warn_about_files(config, settings);
        output::line(&format!("{} is valid", config.display()));
        return Ok(ExitCode::SUCCESS);
    }
    super::languages::install(settings.node.languages.as_deref())?;
    let source = SettingsSource::load(config);
    // There is no source if the configuration is a pipe, which could not be read again after the restart either.
    if let Some(source) = &source
        && is_box_office(&settings)
    {
        allocator::restart_with_low_memory();
        if !source.sets_cache() {
            settings.storage.cache = BOX_OFFICE_CACHE;
        }
    }
    if settings.storage.encryption == Encryption::Off {
        tracing::warn!(
            "the data is not encrypted at rest; unless the disk is encrypted, set storage.encryption and run \
             `marquee storage encrypt` while the node is stopped"
        );
    }
    build_runtime()?.block_on(async {
        let asked = signals::shutdown_signal()?;
        let listener = bind_http(&settings)?;
        let options = store_options(&settings)?;
        let settings = with_replicated_settings(settings, source.as_ref(), &options)?;
        let payments = &settings.cluster.payments;
        if payments.gateway == GatewayKind::Sandbox
            && payments.url.is_none()
            && !ClusterMembership::is_confined_directory(&settings.storage.data_dir).unwrap_or(false)
        {
            tracing::warn!(
                "using the sandbox gateway, which accepts test cards and moves no money; configure a gateway \
             in [cluster.payments] for real sales"
            );
        }
        let served = serve(
            settings.clone(),
            source.map(|source| (config, source)),
            options.clone(),
            listener,
            asked,
            stop_with_input,
        )
        .await;
        if served.is_err() && options.rot.is_set() {
            move_corrupt_state_aside(&settings, &options);
        }
        served
    })
}

/// Returns whether the node is a box office. An unreadable data directory is reported later, when the node
/// opens.
pub(super) fn is_box_office(settings: &Settings) -> bool {
    settings.node.group == FailoverMode::Solo
        || ClusterMembership::is_confined_directory(&settings.storage.data_dir).unwrap_or(false)
}

async fn serve(
    settings: Settings,
    source: Option<(&Path, SettingsSource)>,
    options: StoreOptions,
    listener: TcpListener,
    asked: impl Future<Output = ()> + Send + 'static,
    stop_with_input: bool,
) -> Result<ExitCode, CliError> {
    let (config, source) = source.unzip();
    let address = listener.local_addr()?;
    let name = settings.network.as_ref().and_then(NodeNetwork::advertised_name);
    ClusterMembership::save_own_name(&settings.storage.data_dir, name)?;
    let node = Node::open_with_options(settings, address, options).await?;
    node.app().health.set_setup_checker(super::run_setup_check);
    if let Some(path) = config.and_then(|config| std::path::absolute(config).ok()) {
        node.app().replica.context().set_config_argument(shell_quote(&path.to_string_lossy()));
    }
    if let Some(source) = &source {
        node.app().replica.context().set_settings_source(source.clone());
    }
    if let Some((net, source)) = node.net().zip(source) {
        net.settings_source.get_or_init(|| source);
    }
    if let Some(net) = node.net() {
        super::demo::simulate_router(net);
    }
    let url = public_url(&node.app().settings, address);
    tracing::info!(%address, url, "ready");
    if stop_with_input {
        stop_at_end_of_input(node.app().stopping.clone());
    }
    let context = Arc::downgrade(node.app().replica.context());
    let stopping = node.app().stopping.clone();
    let notification = systemd::notify_when_ready(node.app().clone());
    let report = Box::pin(async {
        stopping.run_until_cancelled(notification).await;
        if let Some(config) = config {
            stopping.run_until_cancelled(rollback_report::log_after_start(config, context)).await;
        }
        std::future::pending::<Infallible>().await
    });
    tokio::select! {
        served = serve_until_shutdown(node, listener, asked) => served,
        never = report => match never {},
    }
}

/// Moves a corrupt state file aside, if other nodes can supply the state.
fn move_corrupt_state_aside(settings: &Settings, options: &StoreOptions) {
    let files = SecretFiles::new(options.key.as_ref());
    let belonging = ClusterMembership::read_with(&settings.storage.data_dir, &files).ok().flatten();
    if !is_replicated_elsewhere(settings, belonging.as_ref()) {
        tracing::error!(
            "state.redb has corrupt pages, and no other node has its data; replace the disk and restore \
             a backup with `marquee restore`"
        );
        return;
    }
    let earlier = settings.storage.data_dir.join("state.redb.damaged");
    if earlier.exists() {
        tracing::error!(
            file = %earlier.display(),
            "state.redb is corrupt, but an earlier corrupt copy is still present; if the cluster is \
             healthy, delete that file and restart this node"
        );
        return;
    }
    match quarantine_corrupt_state(options) {
        Ok(Some(QuarantinedFile { file, pages })) => tracing::error!(
            file = %file.display(),
            pages,
            "state.redb has corrupt pages and was moved aside; restart this node to fetch its state from \
             the other nodes"
        ),
        Ok(None) => {}
        Err(error) => tracing::error!(%error, "failed to check state.redb for corruption"),
    }
}

pub(super) fn bind_http(settings: &Settings) -> Result<TcpListener, CliError> {
    let address = settings.http.listen.socket_addr();
    bind(address).map_err(|error| {
        CliError::new(format!("cannot listen on {address}: {error}; choose another http.listen"))
    })
}

/// Serves until `asked` resolves or the storage fails, then shuts down gracefully.
pub(super) async fn serve_until_shutdown(
    node: Node,
    listener: TcpListener,
    asked: impl Future<Output = ()> + Send + 'static,
) -> Result<ExitCode, CliError> {
    let app = node.app().clone();
    let asked = tokio::spawn(async move {
        asked.await;
        leave_service(&app).await;
        tracing::info!("stopping: waiting for in-flight requests to finish");
        app.stopping.cancel();
    });
    let served = node.serve(listener).await;
    asked.abort();
    // Wait for the task to release the app, which keeps the storage open.
    let _ = asked.await;
    let closed = node.close().await;
    served?;
    closed?;
    tracing::info!("stopped");
    Ok(ExitCode::SUCCESS)
}

/// Cancels `stopping` when standard input closes. Uses its own thread, because the read cannot be cancelled.
pub(super) fn stop_at_end_of_input(stopping: CancellationToken) {
    std::thread::spawn(move || {
        let mut input = std::io::stdin().lock();
        // Discard the input, and treat an error as its end.
        let _ = std::io::copy(&mut input, &mut std::io::sink());
        stopping.cancel();
    });
}
