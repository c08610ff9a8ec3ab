//! The three-node demo: one process per region, and one for the cinema's box office, all on this machine.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Duration;

use marquee_config::Settings;
use marquee_launcher::{Process, ReservedPort};
use marquee_pages::operations::demo::enable_cluster_tour;

use super::edge::{self, EdgeUrl};
use super::ports::Listeners;
use super::{
    DemoArguments, DemoNodeOutput, DemoOutput, MAIL_FROM, box_office, quoted_program, setup,
    start_mail_catcher, status_command,
};
use crate::cli::cluster::ConnectionArgs;
use crate::cli::cluster::client::OperatorClient;
use crate::cli::cluster::printed_commands::shell_quote;
use crate::cli::setup::files::generate_storage_key;
use crate::cli::{CliError, build_runtime, gateway, load_settings, logging, output, signals};

/// The regions: name, latitude, longitude, and the one-way delay to each region in milliseconds with `--wan`.
const REGIONS: [(&str, f64, f64, [u64; 3]); 3] = [
    ("us-east", 40.71, -74.01, [0, 38, 95]),
    ("eu-west", 51.51, -0.13, [38, 0, 60]),
    ("ap-south", 19.08, 72.88, [95, 60, 0]),
];
/// In every list of nodes, the box office follows these.
pub(super) const FULL_NODES: usize = REGIONS.len();
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// After this time, the demo opens even if its status has a finding about a group.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(30);

/// The configuration of one demo node.
pub(super) struct DemoNodeConfig {
    name: &'static str,
    pub(super) region: &'static str,
    pub(super) http: SocketAddr,
    pub(super) cluster: SocketAddr,
    pub(super) file: PathBuf,
}

pub(super) fn run(arguments: &DemoArguments) -> Result<ExitCode, CliError> {
    logging::start(&super::settings()?.logging)?;
    build_runtime()?.block_on(async {
        // The stored ports come first, so that no new reservation takes one of them.
        let ip = arguments.listen.map_or(Ipv4Addr::LOCALHOST.into(), |listen| listen.ip());
        let files = config_files(&arguments.data);
        let cluster_ports = files.each_ref().map(|file| reserve_cluster_port(file, ip));
        let office_file = box_office::config_file(&arguments.data);
        let office_port = setup::has_box_office(arguments).then(|| reserve_cluster_port(&office_file, ip));
        let listeners = Listeners::<FULL_NODES>::bind(arguments.listen)?;
        let first = listeners.nodes[0].local_addr()?;
        let catcher = start_mail_catcher(first.ip()).await?;
        let gateway_url = format!("http://{}", listeners.gateway.local_addr()?);
        let sandbox = gateway::start(listeners.gateway, Some(format!("http://{first}")))?;
        let mut configs = Vec::new();
        for (nth, (file, cluster)) in files.into_iter().zip(cluster_ports).enumerate() {
            let http = listeners.nodes[nth].local_addr()?;
            let cluster = cluster?.keep();
            let region = REGIONS[nth].0;
            configs.push(DemoNodeConfig { name: region, region, http, cluster, file });
        }
        if let Some(port) = office_port {
            let cluster = port?.keep();
            let http = box_office::choose_http_address(cluster)?;
            let region = REGIONS[0].0;
            configs.push(DemoNodeConfig { name: box_office::NAME, region, http, cluster, file: office_file });
            // Every start ends an outage. Usually there is no such file.
            _ = std::fs::remove_file(box_office::outage_file(&arguments.data));
        }
        for config in &configs {
            write_settings(config, (&gateway_url, &catcher.smtp_url()), arguments)?;
        }
        setup::set_up(arguments).await?;
        drop(listeners.nodes);
        let status = run_nodes(&configs, (sandbox.base_url(), catcher.url()), arguments).await;
        sandbox.stop().await;
        status
    })
}

pub(super) fn config_files(data: &Path) -> [PathBuf; FULL_NODES] {
    REGIONS.map(|(name, ..)| data.join(name).join("node.toml"))
}

/// Serves `/demo` from this process, which is the demo's node with this configuration file.
pub(in crate::cli) fn enable_tour(config: &Path, mail: String) -> Result<(), CliError> {
    let restart = restart_command(config, &mail);
    let data = config.with_file_name("..");
    // The page also offers to kill this node, so the command calls another one.
    let own_name = config.parent().and_then(Path::file_name);
    let other =
        config_files(&data).into_iter().rfind(|file| file.parent().and_then(Path::file_name) != own_name);
    let status =
        status_command(&format!("http://{}", load_settings(other.as_deref().unwrap_or(config))?.http.listen));
    let outage_file = box_office::outage_file(&data);
    enable_cluster_tour(mail, restart, status, outage_file);
    Ok(())
}

/// Returns the shell command that starts a node again, from the demo's working directory.
fn restart_command(config: &Path, mail: &str) -> String {
    let config = shell_quote(&config.to_string_lossy());
    format!("{} serve --demo-mail {mail} --config {config}", quoted_program())
}

/// A node keeps the cluster port of its first start, because its peers have stored it.
fn reserve_cluster_port(file: &Path, ip: IpAddr) -> Result<ReservedPort, CliError> {
    let Some(network) = Settings::load(file).ok().and_then(|earlier| earlier.network) else {
        return Ok(ReservedPort::find_at(ip)?);
    };
    let address = SocketAddr::new(ip, network.listen.socket_addr().port());
    ReservedPort::reclaim_udp(address).map_err(|error| {
        CliError::new(format!(
            "cannot use {address} (UDP), the cluster port in {}: {error}; if this demo is already running, \
             stop it or choose another --data",
            file.display()
        ))
    })
}

fn write_settings(
    config: &DemoNodeConfig,
    (gateway, mail): (&str, &str),
    arguments: &DemoArguments,
) -> Result<(), CliError> {
    let DemoNodeConfig { name, region, http, cluster, file } = config;
    let folder = arguments.data.join(name);
    let key = arguments.data.join(format!("{name}.key"));
    std::fs::create_dir_all(&folder)?;
    // The data of a demo that began without a key stays unencrypted.
    if !file.exists() && !folder.join("state.redb").exists() && !key.exists() {
        generate_storage_key(&key, &folder)?;
    }
    let resolver = arguments.dns_resolver;
    let mut text = format!(
        "# Generated by `marquee demo` and overwritten at every start.\n\n[node]\nname = \"{name}\"\nregion = \"{region}\"\n\
         dns_resolver = \"{resolver}\"\n\n[http]\nlisten = \"{http}\"\n\n[network]\nlisten = \"{cluster}\"\n"
    );
    if arguments.wan {
        let delays = REGIONS.iter().filter(|(own, ..)| own == region).flat_map(|(.., delays)| *delays);
        let delays = REGIONS.iter().zip(delays).filter(|(_, delay)| *delay > 0);
        let delays: Vec<_> =
            delays.map(|((region, ..), delay)| format!("{region} = \"{delay}ms\"")).collect();
        text.push_str(&format!("delay = {{ {} }}\n", delays.join(", ")));
    }
    text.push_str(&format!("\n[storage]\ndata_dir = {:?}\n", folder.display().to_string()));
    if key.exists() {
        text.push_str(&format!("encryption = {{ key_file = {:?} }}\n", key.display().to_string()));
    }
    text.push_str("\n[limits]\nloopback_exempt = true\n\n[logging]\nfilter = \"warn\"\n");
    text.push_str(&format!("\n[cluster.payments]\ngateway = \"sandbox\"\nurl = \"{gateway}\"\n"));
    text.push_str(&format!("\n[cluster.mail]\nfrom = \"{MAIL_FROM}\"\nservers = [{{ url = \"{mail}\" }}]\n"));
    text.push_str("\n[cluster.seller]\nname = \"Marquee Demo\"\naddress = \"On this machine: nothing is really sold\"\n");
    if arguments.wan {
        text.push_str("\n[cluster.replication]\nwan = true\n");
    }
    if arguments.rush {
        text.push_str(edge::PLANNING_TOML);
    }
    for (region, lat, lon, _) in REGIONS {
        text.push_str(&format!("\n[cluster.regions.{region}]\nlocation = {{ lat = {lat}, lon = {lon} }}\n"));
    }
    Ok(std::fs::write(file, text)?)
}

/// Waits until no node reports a problem with a group. A node responds before the groups have elected their leaders.
async fn wait_until_settled(configs: &[DemoNodeConfig]) -> Result<(), CliError> {
    for config in configs {
        let mut client = OperatorClient::new(&ConnectionArgs::local(&config.file))?;
        while !client
            .fetch_status(0)
            .await
            .is_ok_and(|status| status.findings.iter().all(|finding| finding.group.is_none()))
        {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    Ok(())
}

async fn run_nodes(
    configs: &[DemoNodeConfig],
    (gateway, mail): (String, String),
    arguments: &DemoArguments,
) -> Result<ExitCode, CliError> {
    let program = std::env::current_exe()?;
    let mut running = Vec::new();
    for config in configs {
        let mut command = Command::new(&program);
        command.args(["serve", "--stop-with-input", "--demo-mail", &mail, "--config"]).arg(&config.file);
        running.push((config, Process::spawn(config.name, &mut command, None)?));
    }
    let mut nodes = Vec::new();
    for (config, process) in &mut running {
        process.wait_until_healthy(config.http).await?;
        nodes.push(DemoNodeOutput {
            name: config.name.to_owned(),
            region: config.region.to_owned(),
            http: format!("http://{}", config.http),
            pid: process.pid(),
        });
    }
    let box_offices = nodes.split_off(FULL_NODES);
    let full_nodes = &configs[..FULL_NODES];
    tokio::time::timeout(SETTLE_TIMEOUT, wait_until_settled(full_nodes)).await.unwrap_or(Ok(()))?;
    let mut shutdown = std::pin::pin!(signals::shutdown_signal()?);
    let edge_url = EdgeUrl::default();
    let scaling = if arguments.rush {
        Some(edge::start_scaling(full_nodes, &arguments.data, EdgeUrl::clone(&edge_url)).await?)
    } else {
        None
    };
    DemoOutput { box_offices, ..DemoOutput::new(nodes, gateway, mail.clone()) }.announce(arguments, edge_url);

    while tokio::time::timeout(POLL_INTERVAL, shutdown.as_mut()).await.is_err() {
        running.retain_mut(|(DemoNodeConfig { name, file, .. }, process)| {
            let Ok(Some(status)) = process.exit_status() else { return true };
            let effect = if *name == box_office::NAME {
                "its cinema cannot sell without it"
            } else {
                "the other nodes keep selling its venues"
            };
            output::notice(&format!(
                "{name} exited ({status}); {effect}. Restart it with:\n  {}",
                restart_command(file, &mail)
            ));
            false
        });
        if running.is_empty() {
            return Err(CliError::new("all nodes have exited"));
        }
    }
    drop(scaling);
    running.iter_mut().for_each(|(_config, process)| process.close_input());
    for (_config, process) in &mut running {
        process.wait_for_exit().await?;
    }
    Ok(ExitCode::SUCCESS)
}
