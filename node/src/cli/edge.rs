//! `marquee edge`.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use marquee_cluster::membership::edge_protocol::EdgeCredential;
use marquee_config::{ListenAddress, SecretSource};
use marquee_http::edge::Edge;
use marquee_http::listener::tls;
use tokio::net::TcpListener;

use super::{CliError, build_runtime, format_error_chain, load_file_settings, logging, serve, signals};

const CREDENTIAL_VARIABLE: &str = "MARQUEE_EDGE_CREDENTIAL";

#[derive(Debug, Args)]
pub(super) struct EdgeArgs {
    /// Host and cluster port of a full node. Repeat it, or separate several with commas, for failover.
    #[arg(long = "node", env = "MARQUEE_EDGE_NODES", value_name = "HOST:PORT", required = true, value_delimiter = ',', value_parser = parse_node)]
    nodes: Vec<String>,
    /// A file with the edge credential. Default: the environment variable `MARQUEE_EDGE_CREDENTIAL`.
    #[arg(long, value_name = "FILE")]
    credential_file: Option<PathBuf>,
    /// A configuration file. Only its `http`, `limits` and `logging` sections are used.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Size of the response cache, in MiB.
    #[arg(long, value_name = "MIB", default_value_t = 256)]
    cache_size: u32,
    /// Stop when standard input closes, which means that the parent process has exited.
    #[arg(long, hide = true)]
    stop_with_input: bool,
}

pub(super) fn run(arguments: EdgeArgs) -> Result<ExitCode, CliError> {
    let settings = arguments.config.as_deref().map(load_file_settings).transpose()?.unwrap_or_default();
    if settings.http.acme.is_some() {
        let words =
            "an edge node cannot use http.acme, because it has no data directory; use http.tls instead";
        return Err(CliError::usage(words.to_owned()));
    }
    logging::start(&settings.logging)?;
    super::languages::install(settings.node.languages.as_deref())?;
    let from_environment = || SecretSource::Env(CREDENTIAL_VARIABLE.to_owned());
    let source = arguments.credential_file.map_or_else(from_environment, SecretSource::File);
    let secret = source.read().map_err(|error| CliError::usage(format_error_chain(&error)))?;
    let credential =
        secret.expose().parse::<EdgeCredential>().map_err(|error| CliError::usage(error.to_string()))?;
    let tls =
        settings.http.tls.as_ref().map(|files| tls::server_config(&files.cert, &files.key)).transpose()?;
    let edge = Edge::new(&settings, credential, arguments.nodes, u64::from(arguments.cache_size) << 20);
    if arguments.stop_with_input {
        serve::stop_at_end_of_input(edge.stopping.clone());
    }
    build_runtime()?.block_on(async {
        let signal = signals::shutdown_signal()?;
        let stopping = edge.stopping.clone();
        tokio::spawn(async move {
            signal.await;
            tracing::info!("stopping: waiting for in-flight requests to finish");
            stopping.cancel();
        });
        let listener = serve::bind_http(&settings)?;
        if let Some(address) = settings.http.monitor.map(ListenAddress::socket_addr) {
            let monitor = TcpListener::bind(address).await.map_err(|error| {
                CliError::new(format!("cannot listen on {address}: {error}; choose another http.monitor"))
            })?;
            let serving = axum::serve(monitor, Arc::clone(&edge).monitor_router());
            tokio::spawn(async move { serving.await });
        }
        let address = listener.local_addr()?;
        tracing::info!(%address, "listening");
        Arc::clone(&edge).serve_with_proxy_protocol(listener, tls, settings.http.proxy_protocol_from).await;
        tracing::info!("stopped");
        Ok(ExitCode::SUCCESS)
    })
}

/// Checks only the form. The host is resolved at every connection attempt.
fn parse_node(text: &str) -> Result<String, &'static str> {
    let text = text.trim();
    let is_host = |host: &str| !host.is_empty() && !host.contains('/');
    match text.rsplit_once(':').is_some_and(|(host, port)| is_host(host) && port.parse::<u16>().is_ok()) {
        true => Ok(text.to_owned()),
        false => Err("write a host and its cluster port, such as london-1.example.com:7400"),
    }
}
