//! `marquee cluster recover`. Works on the data directory of a stopped node.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

use marquee_cluster::identity::Belonging;
use marquee_config::Settings;
use marquee_replication::{GroupId, NodeId, Survivor, Widowed, inspect};
use marquee_state::directory::{Change, DIRECTORY, Snapshot as Directory};
use serde::Serialize;

use crate::cli::{Failed, load, output};
use crate::node::store_options;

/// JSON output, for both a recovery and its preview.
#[derive(Serialize)]
struct Told {
    node: String,
    groups: Vec<String>,
    lost: Vec<String>,
    /// Groups of the cluster that this node does not hold.
    missing: Vec<String>,
    recovered: bool,
}

fn list<T: ToString>(all: impl IntoIterator<Item = T>) -> Vec<String> {
    all.into_iter().map(|one| one.to_string()).collect()
}

pub(super) fn recover(config: &Path, accepts_loss: bool, json: bool) -> Result<ExitCode, Failed> {
    let settings = load(config)?;
    let folder = &settings.storage.data_dir;
    let belonging = Belonging::read(folder)?.ok_or_else(|| {
        Failed::usage(format!(
            "{} belongs to no cluster; a standalone node needs no recovery",
            folder.display()
        ))
    })?;
    belonging.check_barred()?;
    let node = belonging.node();
    let elsewhere = elsewhere(&settings, node)?;
    let survivor = Survivor::open(&store_options(&settings)?, node)?;
    let widowed = survivor.widowed()?;
    let mut lost: BTreeSet<NodeId> = belonging.peers().into_iter().map(|(peer, _at)| peer).collect();
    lost.extend(widowed.iter().flat_map(|widowed| &widowed.others));
    lost.extend(belonging.lost());
    let told = Told {
        node: node.to_string(),
        groups: list(widowed.iter().map(|widowed| widowed.group)),
        lost: list(&lost),
        recovered: accepts_loss,
        missing: list(&elsewhere),
    };
    if widowed.is_empty() && lost.iter().all(|node| belonging.lost().contains(node)) {
        let words = format!("{node} needs no other node for the groups that it holds; start it normally");
        return Err(Failed::new(words));
    }
    if accepts_loss {
        // Lock the other nodes out first, in case they are still running.
        belonging.lose(&lost)?;
        for widowed in &widowed {
            survivor.go_on_alone(widowed)?;
        }
    }
    if json {
        output::json(&told);
    } else {
        output::text(&words(&told, &widowed, config));
    }
    Ok(if accepts_loss { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the groups in the directory of which this node has no replica.
fn elsewhere(settings: &Settings, node: NodeId) -> Result<Vec<GroupId>, Failed> {
    let state = inspect(&store_options(settings)?)?;
    let state = state.begin_read()?;
    let all = Directory::new(&state, &DIRECTORY.namespace()).all()?;
    let groups = all.into_iter().filter_map(|change| match change {
        Change::Group(group) => (!group.replicas.contains(&node)).then_some(group.id),
        Change::Node(_) | Change::Placement(_) | Change::Shards(_) | Change::Office(_) => None,
    });
    Ok(groups.collect())
}

fn words(told: &Told, widowed: &[Widowed], config: &Path) -> String {
    let Told { node, groups, lost, recovered, missing } = told;
    let (groups, lost) = (groups.join(", "), lost.join(", "));
    let missing = match missing.is_empty() {
        true => String::new(),
        false => format!(
            " It has no replica of {}, so the venues there cannot sell. If another surviving node has \
             them, back up both nodes instead, and restore one node from both backups.",
            missing.join(", ")
        ),
    };
    let entries: Vec<_> =
        widowed.iter().map(|widowed| format!("{} up to entry {}", widowed.group, widowed.index)).collect();
    let entries = entries.join(", ");
    let config = config.display();
    if *recovered {
        return format!(
            "{node} continues alone with {groups}. Permanently locked out: {lost}.{missing}\n\nNext steps:\n  \
             marquee serve --config {config}\n  marquee cluster token …   (for each replacement node)\n\n\
             If you recover a lost node's disk, `marquee cluster missing` lists the sales that only it has.\n"
        );
    }
    format!(
        "Nothing was changed. With --accept-loss, {node} continues alone with {entries}. Data held only \
         by {lost} is lost, and those nodes are permanently locked out.{missing} Do this only if none of \
         them will return, and only on the node with the most recent data.\n"
    )
}
