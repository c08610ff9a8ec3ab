//! One node and the sandbox gateway, in this process.

use std::process::ExitCode;

use marquee_config::{Mail, MailServer, PublicUrl};
use marquee_pages::operations::demo::enable_tour;
use marquee_server::node::{Node, confirm_clock};

use super::edge::EdgeUrl;
use super::ports::Listeners;
use super::{
    DemoArguments, DemoNodeOutput, DemoOutput, MAIL_FROM, add_sample_data, create_demo_accounts, settings,
    start_mail_catcher, warn_if_incomplete,
};
use crate::cli::languages::install;
use crate::cli::serve::serve_until_shutdown;
use crate::cli::{CliError, build_runtime, gateway, logging, signals};

pub(super) fn run(arguments: &DemoArguments) -> Result<ExitCode, CliError> {
    let mut settings = settings()?;
    settings.storage.data_dir.clone_from(&arguments.data);
    logging::start(&settings.logging)?;
    install(arguments.languages.as_deref())?;
    build_runtime()?.block_on(async {
        let asked = signals::shutdown_signal()?;
        let Listeners { gateway: sandbox, nodes: [listener] } = Listeners::bind(arguments.listen)?;
        let address = listener.local_addr()?;
        settings.http.listen = address.into();
        let sandbox = gateway::start(sandbox, Some(format!("http://{address}")))?;
        settings.cluster.payments.url = Some(PublicUrl::try_from(sandbox.base_url())?);
        let catcher = start_mail_catcher(address.ip()).await?;
        let server = MailServer { url: catcher.smtp_url(), ..MailServer::default() };
        settings.cluster.mail = Mail { from: MAIL_FROM.to_owned(), servers: vec![server], ..Mail::default() };
        let own = settings.node.clone();
        if !arguments.empty && !arguments.no_history {
            super::history::create(&settings, address).await?;
        }
        let node = Node::open(settings, address).await?;
        let context = node.app().replica.context();
        context.change_settings(|settings| settings.node.dns_resolver = Some(arguments.dns_resolver));
        if node.timekeeper().needs_confirmation() {
            // A demo may be restarted after a long time, so confirm the clock automatically.
            confirm_clock(node.app(), node.timekeeper()).await?;
        }
        create_demo_accounts(&node).await?;
        warn_if_incomplete(add_sample_data(&node, arguments).await);
        enable_tour(catcher.url(), None);
        let output = DemoNodeOutput {
            name: own.name.to_string(),
            region: own.region.to_string(),
            http: format!("http://{address}"),
            pid: std::process::id(),
        };
        DemoOutput::new(vec![output], sandbox.base_url(), catcher.url())
            .announce(arguments, EdgeUrl::default());
        let status = serve_until_shutdown(node, listener, asked).await;
        sandbox.stop().await;
        status
    })
}
