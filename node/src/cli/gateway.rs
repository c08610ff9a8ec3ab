//! `marquee gateway`: runs the sandbox payment gateway on its own.

use std::net::SocketAddr;
use std::process::ExitCode;

use marquee_payments::Secret;
use marquee_payments::sandbox::{SandboxOptions, Server, USUAL_API_KEY, USUAL_WEBHOOK_SECRET, Webhooks};
use tokio::net::TcpListener;

use super::{Failed, output, runtime, signals};

pub(super) fn run(
    listen: SocketAddr,
    node: Option<String>,
    public_url: Option<String>,
) -> Result<ExitCode, Failed> {
    runtime()?.block_on(async {
        let asked = signals::asked_to_stop()?;
        let listener = TcpListener::bind(listen).await?;
        let server = start_at(listener, node, public_url)?;
        output::line(&format!("the sandbox gateway is listening at {}", server.base_url()));
        asked.await;
        server.stop().await;
        Ok(ExitCode::SUCCESS)
    })
}

/// Starts a sandbox with the default secrets. It sends its webhooks to the URL `node`.
pub(super) fn start(listener: TcpListener, node: Option<String>) -> Result<Server, Failed> {
    start_at(listener, node, None)
}

fn start_at(
    listener: TcpListener,
    node: Option<String>,
    public_url: Option<String>,
) -> Result<Server, Failed> {
    let mut options = SandboxOptions::new(Secret::new(USUAL_API_KEY));
    options.public_url = public_url;
    options.webhooks = node.map(|node| Webhooks {
        url: format!("{}/v1/webhooks/sandbox", node.trim_end_matches('/')),
        secret: Secret::new(USUAL_WEBHOOK_SECRET),
    });
    Ok(Server::start(listener, options)?)
}
