//! `marquee export seller`: writes one seller's data from a backup.
//!
//! The backup is restored into a temporary directory, which also repeats the archive's erasures. The files are written
//! beside the target, and get its name only once they are complete.

mod coverage;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use marquee_ledger::OrganizationId;
use marquee_ledger::plural::counted;
use marquee_pages::reports::seller_export::{ExportFolder, ExportSummary, Progress, SellerExport};
use marquee_server::backup::{OfflineCluster, RestoreSummary, TemporaryDir, TemporaryRestore};

use super::backup::{SourceArgs, Tolerance};
use super::import::find_organizer;
use super::signals::shutdown_signal;
use super::{CliError, build_runtime, load_settings, output};

#[derive(Debug, Args)]
pub(super) struct SellerArgs {
    /// Organization id, or e-mail address of the organizer account, that owns the data.
    #[arg(long, value_name = "EMAIL")]
    owner: String,
    /// The directory to create for the files.
    #[arg(long, value_name = "DIR")]
    to: PathBuf,
    #[command(flatten)]
    source: SourceArgs,
    /// A node's configuration file. If it has an archive, the export repeats the erasures that followed the backup.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// A directory with room for the restored data. Default: the system's temporary directory.
    #[arg(long, value_name = "DIR")]
    temp_dir: Option<PathBuf>,
}

pub(super) fn run(arguments: SellerArgs) -> Result<ExitCode, CliError> {
    let SellerArgs { owner, to, source, config, temp_dir } = arguments;
    let settings = config.as_deref().map(load_settings).transpose()?.unwrap_or_default();
    let staging = create_staging_dir(&to)?;
    let has_archive = source.has_archive(&settings);
    let temp_dir = temp_dir.unwrap_or_else(std::env::temp_dir);
    output::notice("Reading the backup.");
    // A gap matters only in one of the seller's groups, which `coverage` checks.
    let tolerance = Tolerance { gaps: true, unreadable_decisions: false };
    let restored = source.read_with(&settings, tolerance, |source, excluded| {
        Ok(TemporaryRestore::new(source, &temp_dir, excluded)?)
    })?;
    let summary = build_runtime()?.block_on(async {
        let interrupted = shutdown_signal()?;
        let cluster = OfflineCluster::new(&restored)?;
        let result = tokio::select! {
            result = Box::pin(export(&cluster, &restored.summary, &owner, staging.path())) => result,
            () = interrupted => Err(CliError::new("the export was interrupted, and its files were deleted")),
        };
        let closed = cluster.close().await;
        result.and_then(|summary| Ok(closed.map(|()| summary)?))
    })?;
    fs::rename(staging.path(), &to).map_err(|error| cannot_create(&to, &error))?;
    print_summary(&summary, &to);
    if !has_archive {
        output::notice(
            "Without an archive in --config, the files still name the people who were erased after the backup.",
        );
    }
    Ok(ExitCode::SUCCESS)
}

fn create_staging_dir(to: &Path) -> Result<TemporaryDir, CliError> {
    let Some(name) = to.file_name().filter(|_name| to.symlink_metadata().is_err()) else {
        return Err(CliError::usage(format!(
            "{} already exists; name a new directory with --to",
            to.display()
        )));
    };
    let mut name = name.to_owned();
    name.push(".incomplete");
    TemporaryDir::create(&to.with_file_name(name)).map_err(|error| cannot_create(to, &error))
}

fn cannot_create(directory: &Path, error: &std::io::Error) -> CliError {
    CliError::new(format!("cannot create {}: {error}", directory.display()))
}

async fn export(
    cluster: &OfflineCluster<'_>,
    restored: &RestoreSummary,
    owner: &str,
    directory: &Path,
) -> Result<ExportSummary, CliError> {
    let selling = cluster.open_groups().await?;
    let replica = selling.replica();
    // The seller's account may be in a missing group.
    coverage::check_cluster(replica, restored)?;
    let seller = OrganizationId::from_owner(find_organizer(replica, owner).await?);
    let bar = output::counter();
    let report = |progress: Progress<'_>| {
        bar.set_message(progress.file.to_owned());
        bar.set_position(progress.rows);
        if progress.is_complete {
            let line = format!("Wrote {}: {}.", progress.file, counted(progress.rows, "row", "rows"));
            bar.suspend(|| output::notice(&line));
        }
    };
    let export = SellerExport::new(&selling, seller, ExportFolder::new(directory, &report));
    let groups = coverage::check_seller(replica, restored, seller, &export.venues())?;
    output::notice("Indexing the sales.");
    for replica in groups.into_iter().filter_map(|group| replica.context().replica(group)) {
        while replica.group().maintain().await? {}
    }
    let summary = export.write().await;
    bar.finish_and_clear();
    Ok(summary?)
}

fn print_summary(summary: &ExportSummary, directory: &Path) {
    output::line(&format!(
        "Exported {}, {} and {} to {}. Anyone with these files can use the tickets and cards.",
        counted(summary.orders, "order", "orders"),
        counted(summary.valid_tickets, "valid ticket", "valid tickets"),
        counted(summary.cards, "gift card or pass", "gift cards and passes"),
        directory.display()
    ));
    if summary.cards_without_code > 0 {
        output::line(&format!(
            "gift-cards/other.csv has only the last characters of {}, because Marquee does not store imported or \
             preprinted codes.",
            counted(summary.cards_without_code, "card", "cards")
        ));
    }
}
