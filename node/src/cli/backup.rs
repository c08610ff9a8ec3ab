//! `marquee backup` and `marquee backup verify`, and the sources and reports that `marquee restore` shares with them.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::Args;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_config::Settings;
use marquee_ledger::plural::counted;
use marquee_server::backup::{
    ArchiveSource, ArchiveStore, BackupFolders, BackupManifest, BackupWriter, DecisionList, DecisionReport,
    FolderError, KeyFile, RestorePoint, RestoreSource, RestoreSummary, RestoredPositions, StaleCopy,
    WithDecisions, read_manifest,
};
use marquee_server::generated_files::NodeUser;
use marquee_server::node::{Node, backup_source};
use marquee_server::{backup, control};
use marquee_state::backup::GroupAudits;
use serde::Serialize;

use super::cluster::table::Table;
use super::deadline::Deadline;
use super::{CliError, build_runtime, output};

/// Timeout and polling interval when waiting for a node to open its groups.
const GROUP_OPEN_TIMEOUT: Duration = Duration::from_secs(30);
/// No data arrives while the node audits a ledger, which may take an hour.
const STALL_TIMEOUT: Duration = Duration::from_secs(3_900);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Exit status if a ledger has violations, or a venue or account shard is misplaced.
const VIOLATIONS_EXIT_CODE: u8 = 3;
/// Exit status if a group is missing, or its copy may be outdated.
const INCOMPLETE_EXIT_CODE: u8 = 4;

#[derive(Serialize)]
struct BackupOutput<'t> {
    folder: String,
    key: String,
    key_made: bool,
    #[serde(flatten)]
    description: &'t BackupManifest,
}

pub(super) fn back_up(
    settings: Settings,
    folder: &Path,
    key: Option<PathBuf>,
    json: bool,
) -> Result<ExitCode, CliError> {
    // Check that the target directory is empty first, so that no key is generated needlessly.
    if std::fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(CliError::from_error(&FolderError::Taken(folder.to_owned())));
    }
    let is_confined = ClusterMembership::is_confined_directory(&settings.storage.data_dir)?;
    let (key, key_made) = KeyFile::read_or_generate(KeyFile::path_for(folder, key))?;
    let mut writer = BackupWriter::begin(folder, &key)?;
    let data_dir = settings.storage.data_dir.clone();
    if let Err(failed) = build_runtime()?.block_on(stream_backup(settings, &mut writer)) {
        writer.abort();
        return Err(failed);
    }
    let (description, found) = writer.finish(&key)?;
    if let Some(user) = NodeUser::of(&data_dir) {
        // That user's scheduled backups need the key. In any other directory, the files stay out of its reach.
        for path in [folder, key.path.as_path()].into_iter().filter(|path| user.owns_parent_of(path)) {
            user.take_over(path)?;
        }
    }
    if json {
        output::json(&BackupOutput {
            folder: folder.display().to_string(),
            key: key.path.display().to_string(),
            key_made,
            description: &description,
        });
    } else {
        output::text(&format!(
            "Backed up {groups} on {node} to {folder}: {orders}, {tickets}, {size:.1} MB. The \
             backup was read back and verified.\n",
            folder = folder.display(),
            groups = description.groups.keys().cloned().collect::<Vec<_>>().join(", "),
            node = description.node,
            orders = counted(found.values().map(|found| found.orders).sum::<u64>(), "order", "orders"),
            tickets = counted(
                found.values().map(|found| found.tickets).sum::<u64>(),
                "valid ticket",
                "valid tickets"
            ),
            size = description.bytes as f64 / 1e6
        ));
        if key_made {
            output::text(&format!(
                "Generated the encryption key {}. Store it separately: anyone with both key and backup \
                 can read all data, and the backup cannot be restored without the key.\n",
                key.path.display()
            ));
        }
    }
    if description.images_missing > 0 {
        output::notice(&format!(
            "The backup lacks {} that no node could supply.",
            counted(description.images_missing, "image", "images")
        ));
    }
    let is_complete = report_coverage(&description.stale, &description.missing);
    if is_confined {
        output::notice(
            "A confined box office backs up only its own group. Back up the cluster on a full node.",
        );
    }
    let is_complete = is_complete || (is_confined && description.stale.is_empty());
    // A confined box office's backup must not hide that the cluster has none.
    if is_complete
        && !is_confined
        && let Err(error) = marquee_http::monitor::record_backup(&data_dir)
    {
        output::notice(&format!(
            "Failed to record the backup's time, so monitoring does not see it: {error}"
        ));
    }
    Ok(exit_status(report_violations(&found, &description.problems), is_complete))
}

/// Reports ledger violations and placement problems. Returns whether there are none.
pub(super) fn report_violations(found: &GroupAudits, problems: &[String]) -> bool {
    for (group, found) in found.iter().filter(|(_, found)| found.violations > 0) {
        let first = found.first_violation.as_deref().unwrap_or_default();
        output::error(&format!(
            "the ledger of {group} had {} when it was backed up, such as: {first}",
            counted(found.violations, "violation", "violations")
        ));
    }
    for problem in problems {
        output::error(problem);
    }
    problems.is_empty() && found.values().all(|found| found.violations == 0)
}

/// Reports outdated and missing groups. Returns whether there are none.
pub(super) fn report_coverage(stale: &BTreeMap<String, StaleCopy>, missing: &[String]) -> bool {
    for (group, StaleCopy { last_entry_at, age_seconds }) in stale {
        let hours = age_seconds / 3_600;
        let minutes = age_seconds / 60 % 60;
        let seconds = age_seconds % 60;
        output::notice(&format!(
            "The copy of {group} may be outdated: its leader did not confirm it. Its last change is from \
             {last_entry_at}, {hours}h {minutes}m {seconds}s before the backup."
        ));
    }
    if !missing.is_empty() {
        output::notice(&format!("The backup has no copy of {}.", missing.join(", ")));
    }
    stale.is_empty() && missing.is_empty()
}

pub(super) fn print_decisions(report: &DecisionReport) {
    if report.decisions.is_empty() {
        return;
    }
    let mut table = Table::new(&["id", "time", "actor", "status", "decision"]);
    for decision in &report.decisions {
        let actors: Vec<String> = decision.actors.iter().map(ToString::to_string).collect();
        table.add_row([
            decision.id.clone(),
            decision.at.clone(),
            if actors.is_empty() { "unknown".to_owned() } else { actors.join(" or ") },
            decision.status.to_owned(),
            decision.description.clone(),
        ]);
    }
    output::text(&format!(
        "Irreversible decisions after the restored state:\n{}\nTo leave out an intruder's, restore with --exclude ID. \
         Only those with the status in_force are repeated: the earlier passwords and second factors are valid again.\n\n",
        table.render()
    ));
    for organization in &report.ownerless_organizations {
        output::notice(&format!(
            "The accounts of all owners of {organization} were erased. Appoint a new owner."
        ));
    }
}

pub(super) fn exit_status(is_consistent: bool, is_complete: bool) -> ExitCode {
    match (is_consistent, is_complete) {
        (false, _) => ExitCode::from(VIOLATIONS_EXIT_CODE),
        (true, false) => ExitCode::from(INCOMPLETE_EXIT_CODE),
        (true, true) => ExitCode::SUCCESS,
    }
}

/// Streams the backup from the running node, or from the data directory if the node is stopped.
async fn stream_backup(settings: Settings, writer: &mut BackupWriter) -> Result<(), CliError> {
    let received = Cell::new(0_u64);
    let advice = "Check the node with `marquee doctor`, or take the backup on another node";
    let progress = || (received.get(), format!("{} bytes received", received.get()));
    let copying = Box::pin(copy_backup(settings, writer, &received));
    Deadline::new("the backup", STALL_TIMEOUT, advice).run(copying, progress).await?
}

async fn copy_backup(
    settings: Settings,
    writer: &mut BackupWriter,
    received: &Cell<u64>,
) -> Result<(), CliError> {
    let mut write = |bytes: &[u8]| {
        received.set(received.get() + bytes.len() as u64);
        writer.write_chunk(bytes)
    };
    let data_dir = settings.storage.data_dir.clone();
    let asked = control::send_request(&data_dir, control::BACKUP_ROUTE, |bytes| {
        write(bytes).map_err(std::io::Error::other)
    });
    if asked.await?.is_some() {
        return Ok(());
    }
    let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
    let copied = async {
        wait_for_groups(&node).await?;
        let mut pieces = backup::start_backup(backup_source(node.app())?)?;
        while let Some(piece) = pieces.recv().await {
            write(&piece)?;
        }
        Ok::<(), CliError>(())
    };
    let copied = copied.await;
    node.close().await?;
    copied
}

/// Waits until a newly opened node has opened all of its groups.
async fn wait_for_groups(node: &Node) -> Result<(), CliError> {
    let replica = &node.app().replica;
    let votes = replica.group().voting_groups().map_err(|error| CliError::new(error.format_chain()))?;
    let begun = Instant::now();
    while votes.iter().any(|group| replica.context().replica(*group).is_none())
        && begun.elapsed() < GROUP_OPEN_TIMEOUT
    {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// The contents of a restored or verified backup.
#[derive(Serialize)]
pub(super) struct RestoredContents {
    pub(super) node: String,
    pub(super) cluster: Option<String>,
    pub(super) orders: u64,
    pub(super) tickets_valid: u64,
    pub(super) missing: Vec<String>,
    pub(super) stale: BTreeMap<String, StaleCopy>,
    /// The owning group, by venue number.
    pub(super) resolved_moves: BTreeMap<u32, String>,
    pub(super) problems: Vec<String>,
}

impl RestoredContents {
    pub(super) fn new(summary: &RestoreSummary) -> Self {
        Self {
            node: summary.node.to_string(),
            cluster: summary.cluster.clone(),
            orders: summary.found.values().map(|found| found.orders).sum(),
            tickets_valid: summary.found.values().map(|found| found.tickets).sum(),
            missing: summary.missing.iter().map(ToString::to_string).collect(),
            stale: summary.stale.iter().map(|(group, copy)| (group.to_string(), copy.clone())).collect(),
            resolved_moves: summary
                .resolved_moves
                .iter()
                .map(|(venue, group)| (*venue, group.to_string()))
                .collect(),
            problems: summary.problems.clone(),
        }
    }
}

/// The backups or the archive to read.
#[derive(Debug, Args)]
pub(super) struct SourceArgs {
    /// The backup directory. If repeated, the newest copy of each group is used. Default: the archive.
    #[arg(long, value_name = "FOLDER", conflicts_with_all = ["archive", "until", "history"])]
    from: Vec<PathBuf>,
    /// The key file. Default: FOLDER.key for a backup, and the configured key for the archive.
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// The archive's directory or `s3://BUCKET/PREFIX`. Default: the configured location.
    #[arg(long, value_name = "LOCATION")]
    archive: Option<String>,
    /// Restore each group to its last entry at or before this time, such as `2027-01-04T09:30:00Z`. Default:
    /// the end of the archive.
    #[arg(long, value_name = "TIME")]
    until: Option<jiff::Timestamp>,
    /// The archive's history to use, if several cover the time.
    #[arg(long, value_name = "ID")]
    history: Option<String>,
    /// Do not repeat the revocation or removal with this id, such as an intruder's. `marquee backup verify` lists the
    /// ids. Can be repeated.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    exclude: Vec<String>,
}

/// The problems of the archive that a command continues with.
#[derive(Clone, Copy)]
pub(super) struct Tolerance {
    /// A group's archive has a gap at the requested time. The group is then reported as stale or missing.
    pub(super) gaps: bool,
    /// The list of erasures and revocations is unreadable, while the data comes from backup files.
    pub(super) unreadable_decisions: bool,
}

impl SourceArgs {
    /// Returns whether the erasures that followed the data are known.
    pub(super) const fn has_archive(&self, settings: &Settings) -> bool {
        self.from.is_empty() || settings.cluster.archive.location.is_some()
    }

    /// Opens the source and passes it to `read`, with the ids of the excluded decisions.
    pub(super) fn read_with<T>(
        self,
        settings: &Settings,
        tolerance: Tolerance,
        read: impl FnOnce(&dyn RestoreSource, &[String]) -> Result<T, CliError>,
    ) -> Result<T, CliError> {
        let Self { from, key, archive, until, history, exclude } = self;
        let session_token = settings.cluster.archive.session_token.as_ref();
        if !from.is_empty() {
            let folders = open_backups(from, key.as_deref())?;
            if settings.cluster.archive.location.is_none() {
                return read(&BackupFolders(&folders), &exclude);
            }
            let runtime = Arc::new(build_runtime()?);
            let open_archive = || ArchiveStore::open(&settings.cluster.archive, session_token);
            let read_decisions = |restored: &RestoredPositions| match open_archive()
                .and_then(|store| runtime.block_on(store.read_decisions(restored)))
            {
                Err(error) if tolerance.unreadable_decisions => {
                    output::notice(&format!(
                        "Failed to read the archive's list of erasures and revocations, so those made after the \
                             backup are undone: {error}"
                    ));
                    Ok(DecisionList::default())
                }
                result => result,
            };
            return read(
                &WithDecisions {
                    source: &BackupFolders(&folders),
                    read: &read_decisions,
                    open_archive: &open_archive,
                    runtime: &runtime,
                },
                &exclude,
            );
        }
        let mut settings = settings.cluster.archive.clone();
        settings.location = archive.or(settings.location);
        settings.key_file = key.or(settings.key_file);
        if settings.location.is_none() || settings.key_file.is_none() {
            let advice = "specify a backup with --from, an archive with --archive and --key, or a --config \
                          that has cluster.archive";
            return Err(CliError::usage(advice.to_owned()));
        }
        let until_ms = until.map(|until| u64::try_from(until.as_millisecond()).unwrap_or(0));
        let point = RestorePoint { until_ms, history, accept_loss: tolerance.gaps };
        let source =
            ArchiveSource::open(build_runtime()?, ArchiveStore::open(&settings, session_token)?, point)?;
        for line in source.describe() {
            output::notice(&line);
        }
        read(&source, &exclude)
    }
}

/// Pairs each backup directory with its key.
fn open_backups(from: Vec<PathBuf>, key: Option<&Path>) -> Result<Vec<(PathBuf, KeyFile)>, CliError> {
    let mut folders = Vec::with_capacity(from.len());
    for folder in from {
        read_manifest(&folder)?;
        let path = KeyFile::path_for(&folder, key.map(Path::to_owned));
        if !path.exists() {
            let words = format!("{} does not exist; specify the backup's key with --key", path.display());
            return Err(CliError::usage(words));
        }
        folders.push((folder, KeyFile::read(path)?));
    }
    Ok(folders)
}

#[derive(Serialize)]
struct VerifyOutput<'c> {
    consistent: bool,
    complete: bool,
    violations_count: u64,
    #[serde(flatten)]
    contents: &'c RestoredContents,
    #[serde(flatten)]
    decisions: &'c DecisionReport,
}

pub(super) fn verify(
    settings: &Settings,
    source: SourceArgs,
    temp_dir: Option<PathBuf>,
    json: bool,
) -> Result<ExitCode, CliError> {
    let temp_dir = temp_dir.unwrap_or_else(std::env::temp_dir);
    let tolerance = Tolerance { gaps: false, unreadable_decisions: true };
    let (summary, decisions) = source.read_with(settings, tolerance, |source, excluded| {
        Ok(backup::verify(source, &temp_dir, excluded)?)
    })?;
    let contents = RestoredContents::new(&summary);
    let consistent = report_violations(&summary.found, &contents.problems);
    let complete = report_coverage(&contents.stale, &contents.missing);
    if json {
        let violations_count = summary.found.values().map(|found| found.violations).sum();
        output::json(&VerifyOutput {
            consistent,
            complete,
            violations_count,
            contents: &contents,
            decisions: &decisions,
        });
    } else {
        print_decisions(&decisions);
        let verdict = match (consistent, complete) {
            (false, _) => "The data is NOT consistent.",
            (true, false) => "The data is consistent, but does NOT cover the whole cluster.",
            (true, true) => "Every ledger is consistent, and every venue and account shard is in its group.",
        };
        let RestoredContents { orders, tickets_valid, .. } = contents;
        output::text(&format!(
            "The backup restores {} and {}. {verdict}\n",
            counted(orders, "order", "orders"),
            counted(tickets_valid, "valid ticket", "valid tickets")
        ));
    }
    Ok(exit_status(consistent, complete))
}
