//! `marquee search …`: inspects or rebuilds a running node's search index, and imports place names.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Subcommand;
use marquee_ledger::plural::counted;
use marquee_search::places::geonames::{self, ImportCounts};
use serde::{Deserialize, Serialize};

use super::cluster::ConnectionArgs;
use super::cluster::client::OperatorClient;
use super::deadline::Deadline;
use super::{CliError, DataDirArgs, build_runtime, output};

/// Polling interval for a rebuild's progress.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const REBUILD_STALL_TIMEOUT: Duration = Duration::from_secs(600);

/// Search index commands.
#[derive(Debug, Subcommand)]
pub(super) enum SearchCommand {
    /// Show the size and status of a node's search index.
    #[command(after_help = "Example:\n  marquee search status --email ops@example.com")]
    Status {
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Rebuild a node's search index from its catalog. The old index keeps serving until the rebuild
    /// finishes.
    #[command(
        after_help = "Example:\n  marquee search rebuild --node https://london-1.example.com --email ops@example.com"
    )]
    Rebuild {
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Add postal codes and towns from geonames.org files to the built-in ones.
    ///
    /// The import replaces any earlier import and takes effect at the node's next start. Run it on each node.
    #[command(
        after_help = "Example:\n  marquee search import-places DE.zip cities500.zip --config node.toml"
    )]
    ImportPlaces {
        /// Postal code or gazetteer files, zipped or as plain text.
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        #[command(flatten)]
        folder: DataDirArgs,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
}

/// The index status that a node reports.
#[derive(Debug, Serialize, Deserialize)]
struct IndexStatus {
    node: String,
    documents: u64,
    bytes: Option<u64>,
    commits: u64,
    progress: Option<IndexProgress>,
}

#[derive(Debug, Serialize, Deserialize)]
struct IndexProgress {
    what: String,
    done: u64,
    total: u64,
}

pub(super) fn run(command: SearchCommand) -> Result<ExitCode, CliError> {
    let (asking, is_rebuild) = match command {
        SearchCommand::Status { asking } => (asking, false),
        SearchCommand::Rebuild { asking } => (asking, true),
        SearchCommand::ImportPlaces { files, folder, json } => return import_places(&files, &folder, json),
    };
    build_runtime()?.block_on(async {
        let mut client = OperatorClient::new(&asking)?;
        let index = match is_rebuild {
            false => client.request_json("GET", "/v1/search/index", None).await,
            true => rebuild(&mut client).await,
        };
        client.sign_out().await;
        let index: IndexStatus = index?;
        match asking.json {
            true => output::json(&index),
            false => output::text(&format_index_status(&index)),
        }
        Ok(ExitCode::SUCCESS)
    })
}

fn import_places(files: &[PathBuf], folder: &DataDirArgs, json: bool) -> Result<ExitCode, CliError> {
    let ImportCounts { codes, cities, skipped } =
        geonames::import(files, &folder.settings()?.storage.data_dir)?;
    match json {
        true => output::json(&serde_json::json!({"codes": codes, "cities": cities, "skipped": skipped})),
        false => output::line(&format!(
            "Postal codes: {codes}. Towns: {cities}. Skipped lines: {skipped}. Restart the node to use \
             them."
        )),
    }
    Ok(ExitCode::SUCCESS)
}

/// Starts a rebuild and waits for it to finish.
async fn rebuild(client: &mut OperatorClient) -> Result<IndexStatus, CliError> {
    let mut index: IndexStatus = client.request_json("POST", "/v1/search/index/rebuild", None).await?;
    let bar = output::progress(0, "indexing");
    let advice = "It continues on the node; check that node's load and log, then `marquee search status`";
    let mut deadline = Deadline::new("the rebuild", REBUILD_STALL_TIMEOUT, advice);
    while let Some(IndexProgress { done, total, .. }) = &index.progress {
        bar.suspend(|| deadline.check(*done, &format!("{done} of {total} indexed")))?;
        bar.set_length(*total);
        bar.set_position(*done);
        tokio::time::sleep(POLL_INTERVAL).await;
        index = client.request_json("GET", "/v1/search/index", None).await?;
    }
    bar.finish_and_clear();
    Ok(index)
}

fn format_index_status(index: &IndexStatus) -> String {
    let megabytes = index.bytes.map_or_else(String::new, |bytes| format!(" in {:.1} MB", bytes as f64 / 1e6));
    let progress = index.progress.as_ref().map_or_else(String::new, |progress| {
        format!("; {} in progress: {} of {}", progress.what, progress.done, progress.total)
    });
    format!(
        "The search index of {} has {}{megabytes}{progress}.\n",
        index.node,
        counted(index.documents, "document", "documents")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn index_status_is_one_line() {
        let progress = IndexProgress { what: "rebuild".to_owned(), done: 5, total: 9 };
        let index = IndexStatus {
            node: "london-1".to_owned(),
            documents: 1_234,
            bytes: Some(5_600_000),
            commits: 3,
            progress: Some(progress),
        };
        let output =
            "The search index of london-1 has 1234 documents in 5.6 MB; rebuild in progress: 5 of 9.\n";
        assert_eq!(format_index_status(&index), output);
    }
}
