//! `marquee cluster recover` without `--lost`. Works on the data directory of a stopped node.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;
use std::time::SystemTime;

use marquee_cluster::membership::identity::ClusterMembership;
use marquee_config::Settings;
use marquee_replication::{GroupId, NodeId, StrandedGroup, SurvivingNode, inspect_state};
use marquee_server::node::store_options;
use marquee_state::directory::{Change, DIRECTORY_GROUP, Snapshot as Directory};
use marquee_state::rollback;
use marquee_state::secret_files::SecretFiles;
use serde::Serialize;

use super::ConnectionArgs;
use super::printed_commands::{ConnectionOptions, shell_quote};
use super::recovery_steps::FIRST_STEP;
use crate::cli::{CliError, load_settings, output};

/// The advice that follows the steps for paused sales.
pub(super) const AFTER_RECOVERY: &str = "Afterward, run `marquee cluster token` for each replacement node. \
    `marquee cluster status` reports any venue that an interrupted move left in the wrong group.\n";

/// JSON output, for both a recovery and its preview.
#[derive(Serialize)]
struct RecoveryOutput {
    node: String,
    groups: Vec<String>,
    lost: Vec<String>,
    /// Groups of the cluster that this node does not hold.
    missing: Vec<String>,
    /// The confined box offices that stay in the cluster.
    box_offices: Vec<String>,
    recovered: bool,
}

pub(super) fn to_strings<T: ToString>(all: impl IntoIterator<Item = T>) -> Vec<String> {
    all.into_iter().map(|one| one.to_string()).collect()
}

pub(super) fn recover(config: &Path, accepts_loss: bool, json: bool) -> Result<ExitCode, CliError> {
    let settings = load_settings(config)?;
    let folder = &settings.storage.data_dir;
    let files = SecretFiles::from_settings(&settings.storage);
    let membership = ClusterMembership::read_with(folder, &files)?.ok_or_else(|| {
        CliError::usage(format!(
            "{} belongs to no cluster; a standalone node needs no recovery",
            folder.display()
        ))
    })?;
    membership.check_not_banned()?;
    let node = membership.node();
    if membership.is_confined() {
        return Err(CliError::usage(
            "a confined box office cannot recover a cluster; run this command on a full node".to_owned(),
        ));
    }
    // A confined box office votes only in its own group, so it cannot form a quorum with the lost nodes.
    let banned = membership.lost_nodes();
    let (offices, mut lost): (BTreeSet<NodeId>, BTreeSet<NodeId>) = membership
        .peers()
        .into_iter()
        .map(|(peer, _at)| peer)
        .partition(|peer| membership.is_confined_office(*peer) && !banned.contains(peer));
    let mut elsewhere = groups_without_replica(&settings, node)?;
    elsewhere.retain(|group| !offices.contains(&NodeId(group.0)));
    let survivor = SurvivingNode::open(&store_options(&settings)?, node)?;
    let stranded = survivor.stranded_groups()?;
    lost.extend(stranded.iter().flat_map(|stranded| &stranded.others));
    lost.extend(&banned);
    let summary = RecoveryOutput {
        node: node.to_string(),
        groups: to_strings(stranded.iter().map(|stranded| stranded.group)),
        lost: to_strings(&lost),
        box_offices: to_strings(&offices),
        recovered: accepts_loss,
        missing: to_strings(&elsewhere),
    };
    if stranded.is_empty() && lost == banned {
        let words = format!("{node} needs no other node for the groups that it holds; start it normally");
        return Err(CliError::new(words));
    }
    if accepts_loss {
        // Lock the other nodes out first, in case they are still running.
        membership.mark_lost(&lost)?;
        let since_1970 = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let now_ms = u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX);
        let last_node = lost.union(&offices).copied().fold(node, NodeId::max);
        for stranded in &stranded {
            let entry =
                |level| rollback::recovery_entry(stranded.group, level, now_ms, last_node, Vec::new());
            survivor.force_sole_voter_and_append(stranded, entry)?;
        }
    }
    if json {
        output::json(&summary);
    } else {
        output::text(&format_recovery(&summary, &stranded, config));
    }
    Ok(if accepts_loss { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the groups in the directory of which this node has no replica.
fn groups_without_replica(settings: &Settings, node: NodeId) -> Result<Vec<GroupId>, CliError> {
    let state = inspect_state(&store_options(settings)?)?;
    let state = state.begin_read()?;
    let all = Directory::new(&state, &DIRECTORY_GROUP.table_prefix()).all_as_changes()?;
    let groups = all.into_iter().filter_map(|change| match change {
        Change::Group(group) => {
            (!group.is_written_off() && !group.replicas.contains(&node)).then_some(group.id)
        }
        Change::Node(_)
        | Change::Placement(_)
        | Change::Shards(_)
        | Change::Office(_)
        | Change::SigningKey(_)
        | Change::Rules(_)
        | Change::Retired(_)
        | Change::EdgeCredential(_) => None,
    });
    Ok(groups.collect())
}

fn format_recovery(summary: &RecoveryOutput, stranded: &[StrandedGroup], config: &Path) -> String {
    let RecoveryOutput { node, groups, lost, recovered, missing, box_offices } = summary;
    let offices = match box_offices.is_empty() {
        true => String::new(),
        false => format!(" These box offices stay in the cluster: {}.", box_offices.join(", ")),
    };
    let groups = groups.join(", ");
    let lost = lost.join(", ");
    let missing = match missing.is_empty() {
        true => String::new(),
        false => format!(
            " It has no replica of {}, so the venues there cannot sell. If another surviving node has \
             them, start both nodes and use --lost instead.",
            missing.join(", ")
        ),
    };
    let entries: Vec<_> = stranded
        .iter()
        .map(|stranded| format!("{} up to entry {}", stranded.group, stranded.index))
        .collect();
    let entries = entries.join(", ");
    if *recovered {
        return ConnectionOptions::new(&ConnectionArgs::local(config)).complete(&format!(
            "{node} continues alone with {groups}. Permanently locked out: {lost}.{offices}{missing}\n\nNext steps:\n  \
             1. Start the node with its service, or with `marquee serve --config {}`.\n  2. {FIRST_STEP}\n{AFTER_RECOVERY}\
             If you recover a lost node's disk, `marquee cluster missing --config LOST_NODES_FILE --node URL --email EMAIL` lists the sales that only it has.\n",
            shell_quote(&config.display().to_string())
        ));
    }
    format!(
        "Nothing was changed. With --accept-loss, {node} continues alone with {entries}. Data held only \
         by {lost} is lost, and those nodes are permanently locked out.{offices}{missing} Do this only if none of \
         them will return, and only on the node with the most recent data.\n"
    )
}
