//! `marquee cluster join` on the data directory of a confined box office, after its cluster was restored.
//!
//! The box office's group is copied under its new id into a staging directory. The report is written last and marks
//! the copy as complete. Only then are the old files moved aside; they are never deleted. Running the command again
//! repeats an incomplete copy, or finishes the swap. See [`marquee_cluster::box_office::reenrollment`] for the protocol.

use std::net::SocketAddr;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::{fs, io};

use bytes::Bytes;
use marquee_cluster::box_office::reenrollment::{
    EXPORT_COMMAND, FormerBranches, ReenrolledVenues, Reenrollment, ReenrollmentRequest,
};
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::membership::join_key::JoinKey;
use marquee_config::Settings;
use marquee_replication::trust::JoinToken;
use marquee_replication::{
    BackupReader, Group, GroupId, GroupNetwork, GroupOptions, MachineError, NodeId, Restoration, Store,
    StoreOptions,
};
use marquee_server::backup::restore::new_machine;
use marquee_server::node::store_options;
use marquee_state::directory::ConfinedOffice;
use marquee_state::keys::KeyFolder;
use marquee_state::machine::{Answer, GroupStateMachine};
use marquee_state::secret_files::SecretFiles;
use redb::ReadTransaction;
use serde::{Deserialize, Serialize};

use super::bootstrap::try_members;
use crate::cli::{CliError, build_runtime, output};

const STAGING_DIR: &str = "reenrolling";
const REPORT_FILE: &str = "report.json";
/// The entries of a data directory that belong to the former cluster. `cluster` leaves first and arrives last, so the
/// node cannot start on a mix of old and new files.
const REPLACED_ENTRIES: [&str; 8] =
    ["cluster", "keys", "log.redb", "log.witness", "state.redb", "state.parity", "feed.redb", "search"];
/// Added to the group's log index, so that its change stamps exceed those of the restored copy.
const LOG_INDEX_GAP: u64 = 1 << 36;

/// The command's JSON output.
#[derive(Serialize, Deserialize)]
struct Report {
    cluster: String,
    node: String,
    data_dir: String,
    confined: bool,
    /// The subdirectory that has the old files.
    former_data: String,
    venues: ReenrolledVenues,
    /// The branches that the box office hosted. Their ids contain its former group, so they end there.
    branches: Vec<String>,
    /// The branches with sales that the cluster has rejected.
    incomplete_branches: Vec<String>,
}

impl Report {
    const fn is_complete(&self) -> bool {
        self.venues.rejected.is_empty() && self.incomplete_branches.is_empty()
    }
}

/// Returns whether a data directory is a confined box office's, possibly in the middle of a re-enrollment.
pub(in crate::cli) fn is_box_office(data_dir: &Path) -> bool {
    data_dir.join(STAGING_DIR).join(REPORT_FILE).exists()
        || ClusterMembership::is_confined_directory(data_dir).unwrap_or(false)
}

pub(super) fn reenroll(
    settings: &Settings,
    members: &[SocketAddr],
    token: &JoinToken,
    json: bool,
) -> Result<ExitCode, CliError> {
    let data_dir = &settings.storage.data_dir;
    let report_file = data_dir.join(STAGING_DIR).join(REPORT_FILE);
    // While the old membership is in place, the box office may have sold more since an earlier copy.
    let is_swapping = report_file.try_exists()?
        && !(data_dir.join("cluster").try_exists()?
            && data_dir.join(STAGING_DIR).join("cluster").try_exists()?);
    if !is_swapping {
        let report = build_runtime()?.block_on(stage(settings, members, token))?;
        SecretFiles::default().write(&report_file, &serde_json::to_vec(&report)?)?;
    }
    let report: Report = serde_json::from_slice(&fs::read(&report_file)?)?;
    swap_files(data_dir, &data_dir.join(&report.former_data)).map_err(|error| {
        CliError::new(format!(
            "cannot replace the files in {}: {error}; run the command again",
            data_dir.display()
        ))
    })?;
    if json {
        output::json(&report);
    } else {
        print_report(&report);
    }
    Ok(if report.is_complete() { ExitCode::SUCCESS } else { ExitCode::from(3) })
}

/// Opens the box office's group, which applies the end of its log, and fills the staging directory.
async fn stage(settings: &Settings, members: &[SocketAddr], token: &JoinToken) -> Result<Report, CliError> {
    let options = store_options(settings)?;
    let former = ClusterMembership::read_with(&options.data_dir, &SecretFiles::new(options.key.as_ref()))?;
    let former = former.ok_or_else(|| CliError::new("the data directory belongs to no cluster"))?;
    let node = former.node();
    if former.identity().fingerprint() == token.fingerprint() {
        return Err(CliError::new(format!(
            "{} already belongs to node {node} of this cluster; start it, or use another data directory for a new node",
            options.data_dir.display()
        )));
    }
    let store = Store::open(options.clone())?;
    let network = GroupNetwork::standalone();
    let id = GroupId(node.0);
    // The group gets no command, so it needs no clock.
    let group =
        Group::open(&store, &network, GroupOptions::new(id, node, Arc::new(|| 0)), new_machine(id)).await?;
    let report = enroll_and_copy(settings, &options, &group, node, members, token).await;
    group.close().await;
    store.close().await?;
    report
}

async fn enroll_and_copy(
    settings: &Settings,
    options: &StoreOptions,
    group: &Group<GroupStateMachine>,
    former: NodeId,
    members: &[SocketAddr],
    token: &JoinToken,
) -> Result<Report, CliError> {
    let data_dir = &options.data_dir;
    let files = SecretFiles::new(options.key.as_ref());
    let state = group.snapshot()?;
    let id = GroupId(former.0);
    let rows = group.back_up(&state).map_err(|error| read_error(&error))?;
    let rows =
        rows.ok_or_else(|| CliError::new("the box office has no data; join with an empty data directory"))?;
    let mut branches = FormerBranches::read(&state, id)?;
    let staging = data_dir.join(STAGING_DIR);
    if staging.try_exists()? {
        // Without the report, a partly deleted copy cannot pass for a complete one.
        if staging.join(REPORT_FILE).try_exists()? {
            fs::remove_file(staging.join(REPORT_FILE))?;
        }
        fs::remove_dir_all(&staging)?;
    }
    fs::create_dir(&staging)?;
    // Links that the box office has signed stay valid. The directory gets the public part of its former ticket key.
    let keys = KeyFolder::open(data_dir)?.with_files(&files);
    let ticket_key = keys.public_keys("ticket")?.get(&ConfinedOffice::partition_for_node(former)).copied();
    let ticket_key = ticket_key
        .ok_or_else(|| CliError::new("the box office's ticket key is missing from its data directory"))?;
    let mut secrets = keys.export_secrets()?;
    secrets.retain(|(name, _secret)| !name.starts_with("ticket-"));

    let key = JoinKey::open_with(data_dir, &files)?;
    let (reenrollment, member) = try_members(settings, members, async |facts, member| {
        let request =
            ReenrollmentRequest::new(&state, id, rows.header().now_ms, facts, ticket_key, token, &key)?;
        Ok(request.send(member, token).await.map(|reenrollment| (reenrollment, member)))
    })
    .await?;
    let venues = copy_group(
        &state,
        rows,
        &reenrollment,
        &mut branches,
        &StoreOptions { data_dir: staging.clone(), ..options.clone() },
    )?;
    branches.send::<CliError>(reenrollment.node, &venues, member, token, &key).await?;
    KeyFolder::open(&staging)?.with_files(&files).import_secrets(&secrets)?;
    let membership = reenrollment.install(&staging, &files, &key)?;
    Ok(Report {
        cluster: membership.cluster_name().to_owned(),
        node: membership.node().to_string(),
        data_dir: data_dir.display().to_string(),
        confined: true,
        former_data: format!("former-{former}-{}", jiff::Timestamp::now().as_second()),
        venues,
        branches: branches.ids().iter().map(ToString::to_string).collect(),
        incomplete_branches: branches.incomplete.iter().map(ToString::to_string).collect(),
    })
}

fn copy_group(
    state: &ReadTransaction,
    mut rows: BackupReader,
    reenrollment: &Reenrollment,
    branches: &mut FormerBranches<'_>,
    staging: &StoreOptions,
) -> Result<ReenrolledVenues, CliError> {
    let group = GroupId(reenrollment.node.0);
    let mut header = rows.header().clone().for_group(group);
    header.index += LOG_INDEX_GAP;
    let restoration = Restoration::begin(staging)?;
    let mut copy = restoration.restore_group(header, new_machine(group))?;
    while let Some(chunk) = rows.next_chunk(state).map_err(|error| read_error(&error))? {
        copy.write_chunk(chunk)?;
    }
    copy.finish(reenrollment.node, 0)?;
    let mut copy = restoration.open_group(group, new_machine(group))?;
    let mut apply = |_group: GroupId, command: Bytes| -> Result<Answer, CliError> {
        Ok(copy.apply(&[command])?.pop().unwrap_or(Answer::Unreadable))
    };
    let venues = reenrollment.align_venues(&restoration.snapshot()?, &mut apply)?;
    branches.settle(group, &venues, &mut apply)?;
    copy.finish(reenrollment.node, 0)?;
    Ok(venues)
}

fn read_error(error: &MachineError) -> CliError {
    CliError::new(format!("cannot read the box office's data: {}", error.format_chain()))
}

/// Moves the old files to `former`, and the staged ones into place. It resumes after an interruption at any point.
fn swap_files(data_dir: &Path, former: &Path) -> io::Result<()> {
    let staging = data_dir.join(STAGING_DIR);
    if !former.try_exists()? {
        let incomplete = former.with_extension("incomplete");
        fs::create_dir_all(&incomplete)?;
        move_entries(REPLACED_ENTRIES.into_iter(), data_dir, &incomplete)?;
        fs::rename(&incomplete, former)?;
        fs::File::open(data_dir)?.sync_all()?;
    }
    move_entries(REPLACED_ENTRIES.into_iter().rev(), &staging, data_dir)?;
    fs::remove_dir_all(staging)
}

fn move_entries(names: impl Iterator<Item = &'static str>, from: &Path, to: &Path) -> io::Result<()> {
    for name in names {
        if from.join(name).try_exists()? {
            fs::rename(from.join(name), to.join(name))?;
            fs::File::open(to)?.sync_all()?;
            fs::File::open(from)?.sync_all()?;
        }
    }
    Ok(())
}

fn print_report(report: &Report) {
    let Report { cluster, node, data_dir, former_data, venues, branches, .. } = report;
    output::line(&format!("Re-enrolled as {node} of the cluster {cluster:?}."));
    for (numbers, outcome) in [
        (&venues.returned, "returns to this box office with all its sales"),
        (&venues.yielded, "stays in its new group, which receives this box office's orders"),
        (
            &venues.rejected,
            "cannot be matched with the restored data, so its sales are only in the old files",
        ),
    ] {
        for venue in numbers {
            output::line(&format!("Venue {venue} {outcome}."));
        }
    }
    for branch in branches {
        let outcome = match report.incomplete_branches.contains(branch) {
            true => "has sales that the cluster cannot book, which are only in the old files",
            false => "has delivered its sales; its allotments list any clashes",
        };
        output::line(&format!("Branch {branch} {outcome}. Create a new branch to sell here again."));
    }
    let old_files = format!("{data_dir}/{former_data}");
    let last_step = match report.is_complete() {
        true => format!("Delete the old files in {old_files} once you have checked the sales."),
        false => format!(
            "Keep the old files, and export the orders that were left out:\n  {EXPORT_COMMAND} --data-dir {old_files}"
        ),
    };
    output::text(&format!(
        "\nNext steps:\n  1. Start the box office.\n  2. On a full node, run `marquee payments reconcile --plan --config \
         FILE` with that node's configuration file, and follow the steps that it prints.\n  3. {last_step}\n"
    ));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn swap_resumes_after_an_interruption_at_any_file() {
        let count = REPLACED_ENTRIES.len();
        for done in 0..=2 * count {
            let folder = tempfile::tempdir().unwrap();
            let data_dir = folder.path();
            let staging = data_dir.join(STAGING_DIR);
            let former = data_dir.join("former");
            let aside = if done > count { former.clone() } else { former.with_extension("incomplete") };
            fs::create_dir(&staging).unwrap();
            fs::create_dir(&aside).unwrap();
            for (nth, name) in REPLACED_ENTRIES.into_iter().enumerate() {
                fs::write(if nth < done { aside.join(name) } else { data_dir.join(name) }, "old").unwrap();
                fs::write(
                    if 2 * count - nth <= done { data_dir.join(name) } else { staging.join(name) },
                    "new",
                )
                .unwrap();
            }
            swap_files(data_dir, &former).unwrap();
            for name in REPLACED_ENTRIES {
                assert_eq!(fs::read_to_string(former.join(name)).unwrap(), "old");
                assert_eq!(fs::read_to_string(data_dir.join(name)).unwrap(), "new");
            }
        }
    }
}
