//! One node and the sandbox gateway, in this process.

use std::process::ExitCode;

use marquee_config::{Mail, MailServer, PublicUrl};
use tokio::net::TcpListener;

use super::{
    DemoArguments, DemoNodeOutput, DemoOutput, MAIL_FROM, ORGANIZER_EMAIL, create_demo_accounts,
    gateway_address, settings, start_mail_catcher,
};
use crate::cli::serve::{bind_http, serve_until_shutdown};
use crate::cli::{CliError, build_runtime, gateway, import, logging, output, signals};
use crate::node::{Node, confirm_clock};

pub(super) fn run(arguments: &DemoArguments) -> Result<ExitCode, CliError> {
    let mut settings = settings()?;
    settings.http.listen = arguments.listen.into();
    settings.storage.data_dir.clone_from(&arguments.data);
    logging::start(&settings.logging)?;
    build_runtime()?.block_on(async {
        let asked = signals::shutdown_signal()?;
        let listener = bind_http(&settings)?;
        let address = listener.local_addr()?;
        let sandbox = TcpListener::bind(gateway_address(arguments.listen)).await.map_err(|error| {
            let address = gateway_address(arguments.listen);
            CliError::new(format!(
                "cannot listen on {address} for the gateway: {error}; choose another --listen"
            ))
        })?;
        let sandbox = gateway::start(sandbox, Some(format!("http://{address}")))?;
        settings.cluster.payments.url = Some(PublicUrl::try_from(sandbox.base_url())?);
        let catcher = start_mail_catcher(arguments.listen.ip()).await?;
        let server = MailServer { url: catcher.smtp_url(), ..MailServer::default() };
        settings.cluster.mail = Mail { from: MAIL_FROM.to_owned(), servers: vec![server], ..Mail::default() };
        let own = settings.node.clone();
        if !arguments.empty && !arguments.no_history {
            super::history::create(&settings, address).await?;
        }
        let node = Node::open(settings, address).await?;
        if node.timekeeper().needs_confirmation() {
            // A demo may be restarted after a long time, so confirm the clock automatically.
            confirm_clock(node.app(), node.timekeeper()).await?;
        }
        create_demo_accounts(&node).await?;
        if !arguments.empty {
            import::import_demo_catalog(&node, ORGANIZER_EMAIL).await?;
            // The organizer may have changed the event since the last start.
            if let Err(error) = Box::pin(super::sales_rules::apply(&node)).await {
                output::notice(&format!(
                    "Warning: the demo's fees and promo code are missing: {}",
                    error.words
                ));
            }
        }
        let told = DemoNodeOutput {
            name: own.name.to_string(),
            region: own.region.to_string(),
            http: format!("http://{address}"),
            pid: std::process::id(),
        };
        DemoOutput::new(vec![told], sandbox.base_url(), catcher.url()).announce(arguments);
        let status = serve_until_shutdown(node, listener, asked).await;
        sandbox.stop().await;
        status
    })
}
