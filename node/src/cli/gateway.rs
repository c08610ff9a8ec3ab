//! `marquee gateway`: runs the sandbox payment gateway on its own.

use std::net::SocketAddr;
use std::process::ExitCode;

use marquee_outbound::Secret;
use marquee_payments::sandbox::{
    DEFAULT_API_KEY, DEFAULT_WEBHOOK_SECRET, SandboxOptions, Server, WebhookTarget,
};
use tokio::net::TcpListener;

use super::{CliError, build_runtime, output, signals};

pub(super) fn run(
    listen: SocketAddr,
    node: Option<String>,
    public_url: Option<String>,
) -> Result<ExitCode, CliError> {
    build_runtime()?.block_on(async {
        let asked = signals::shutdown_signal()?;
        let listener = TcpListener::bind(listen).await?;
        let server = start_with_public_url(listener, node, public_url)?;
        output::line(&format!("the sandbox gateway is listening at {}", server.base_url()));
        asked.await;
        server.stop().await;
        Ok(ExitCode::SUCCESS)
    })
}

/// Starts a sandbox with the default secrets. It sends its webhooks to the URL `node`.
pub(super) fn start(listener: TcpListener, node: Option<String>) -> Result<Server, CliError> {
    start_with_public_url(listener, node, None)
}

fn start_with_public_url(
    listener: TcpListener,
    node: Option<String>,
    public_url: Option<String>,
) -> Result<Server, CliError> {
    let mut options = SandboxOptions::new(Secret::new(DEFAULT_API_KEY));
    options.public_url = public_url;
    options.webhooks = node.map(|node| WebhookTarget {
        url: format!("{}/v1/webhooks/sandbox", node.trim_end_matches('/')),
        secret: Secret::new(DEFAULT_WEBHOOK_SECRET),
    });
    Ok(Server::start(listener, options)?)
}
