//! The edge node of `marquee demo --rush`.
//!
//! `marquee cluster scale` decides when it runs. That command's program writes the number of edge nodes to a file, and
//! the demo acts as the orchestrator that starts and stops them.

use std::fs::OpenOptions;
use std::io::Write;
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::Arc;

use marquee_api::operations::edge_credentials::NewEdgeCredentialBody;
use marquee_launcher::{Process, ReservedPort};
use parking_lot::Mutex;
use serde_json::json;
use tokio_util::task::AbortOnDropHandle;

use super::three_nodes::{DemoNodeConfig, POLL_INTERVAL};
use crate::cli::cluster::ConnectionArgs;
use crate::cli::cluster::client::OperatorClient;
use crate::cli::{CliError, output};

/// With these figures, one node serves 108 visitors. That is more than the forecast for the rush, which lasts 15
/// minutes, and less than its queue.
pub(super) const PLANNING_TOML: &str =
    "\n[cluster.planning]\ncores_per_node = 1\nrequests_per_core = 60\npeak_hold = \"10s\"\n";

/// The URL of the edge node while it runs.
pub(super) type EdgeUrl = Arc<Mutex<Option<String>>>;

struct Orchestrator {
    count_file: PathBuf,
    edge_command: Command,
    address: SocketAddr,
    region: &'static str,
    url: EdgeUrl,
}

/// Asks the demo that runs on `data` for this number of edge nodes.
pub(super) fn request_count(data: &Path, count: u32) -> Result<ExitCode, CliError> {
    std::fs::write(count_file(data), count.to_string())?;
    Ok(ExitCode::SUCCESS)
}

/// Scales the region of the first of the full `nodes`, until the result is dropped.
pub(super) async fn start_scaling(
    nodes: &[DemoNodeConfig],
    data: &Path,
    url: EdgeUrl,
) -> Result<AbortOnDropHandle<()>, CliError> {
    let program = std::env::current_exe()?;
    let region = nodes[0].region;
    // The demo suggests killing the first node.
    let node_config = &nodes[nodes.len() - 1].file;
    let address = ReservedPort::find_at(nodes[0].http.ip())?.keep();
    let config = data.join("edge.toml");
    let settings = format!(
        "[http]\nlisten = \"{address}\"\n\n[limits]\nloopback_exempt = true\n\n[logging]\nfilter = \"warn\"\n"
    );
    std::fs::write(&config, settings)?;
    let mut edge_command = Command::new(&program);
    edge_command.args(["edge", "--stop-with-input", "--config"]).arg(config);
    edge_command.arg("--credential-file").arg(create_credential(data, node_config).await?);
    edge_command.args(nodes.iter().map(|node| format!("--node={}", node.cluster)));

    request_count(data, 0)?;
    let mut scale = Command::new(&program);
    scale.args(["cluster", "scale", region, "--max=1", "--interval=2", "--stop-with-input", "--config"]);
    scale.arg(node_config).arg("--").arg(&program).args(["demo", "--edge-nodes={count}", "--data"]).arg(data);
    // This variable would override the node of `--config`.
    let scaler = Process::spawn("marquee cluster scale", scale.env_remove("MARQUEE_NODE"), None)?;
    let orchestrator = Orchestrator { count_file: count_file(data), edge_command, address, region, url };
    Ok(AbortOnDropHandle::new(tokio::spawn(async move {
        if let Err(error) = orchestrator.run().await {
            output::notice(&format!("The demo no longer starts edge nodes: {error}"));
        }
        scaler.kill();
    })))
}

fn count_file(data: &Path) -> PathBuf {
    data.join("edge.count")
}

/// Returns the file with the edge credential, which later starts reuse.
async fn create_credential(data: &Path, node_config: &Path) -> Result<PathBuf, CliError> {
    let file = data.join("edge.credential");
    if !file.exists() {
        let mut client = OperatorClient::new(&ConnectionArgs::local(node_config))?;
        let form = json!({"name": "demo"});
        let created: NewEdgeCredentialBody =
            client.request_json("POST", "/v1/cluster/edge-credentials", Some(&form)).await?;
        let mut options = OpenOptions::new();
        options
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(&file)?
            .write_all(created.credential.as_bytes())?;
    }
    Ok(file)
}

impl Orchestrator {
    async fn run(mut self) -> std::io::Result<()> {
        let region = self.region;
        let url = format!("http://{}", self.address);
        loop {
            self.wait_for_count("1").await;
            let mut edge = Process::spawn("the edge node", &mut self.edge_command, None)?;
            edge.wait_until_healthy(self.address).await?;
            *self.url.lock() = Some(url.clone());
            output::notice(&format!(
                "The queue is long, so `marquee cluster scale` started an edge node in {region}: {url}/ (process {})",
                edge.pid()
            ));
            self.wait_for_count("0").await;
            *self.url.lock() = None;
            edge.close_input();
            edge.wait_for_exit().await?;
            output::notice("The queue is short again, so `marquee cluster scale` stopped the edge node.");
        }
    }

    async fn wait_for_count(&self, count: &str) {
        while !std::fs::read_to_string(&self.count_file).is_ok_and(|text| text == count) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
