//! A box office and two regional nodes as real processes. [`partition`] tests selling during a network partition,
//! [`resources`] measures the box office's resource needs, and [`switching`] a venue's moves over a slow uplink.
//!
//! Operators and organizers use a regional node. Only clerks and scanners use the box office.

pub(super) mod client;
pub mod partition;
pub mod resources;
pub mod switching;
mod venue;

use std::path::Path;

use anyhow::ensure;
use clap::ValueEnum;
use serde::Serialize;
use serde_json::Value;

use super::{Executable, Fleet, poll_until};

const REGIONAL_NODE: u8 = 1;
const OTHER_REGIONAL_NODE: u8 = 2;
const BOX_OFFICE: u8 = 3;
const MEMBERS: [u8; 3] = [REGIONAL_NODE, OTHER_REGIONAL_NODE, BOX_OFFICE];

/// Where a venue is hosted. Its branch is on the other side of the partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum VenueLocation {
    /// At the box office. A till sells on each side.
    BoxOffice,
    /// In a region, where the venue sells to web buyers.
    Region,
}

/// Starts the cluster in an empty directory.
pub async fn start(program: Executable, folder: &Path) -> anyhow::Result<Fleet> {
    let mut fleet = Fleet::start(program, 1, folder).await?;
    fleet.join(OTHER_REGIONAL_NODE).await?;
    fleet.join_box_office(BOX_OFFICE).await?;
    wait_until_settled(&fleet).await?;
    Ok(fleet)
}

async fn wait_until_settled(fleet: &Fleet) -> anyhow::Result<()> {
    let mut operator = fleet.operator(REGIONAL_NODE).await?;
    // Groups are listed by number, and a group has the number of its founding node.
    let has_settled = async || {
        let cluster: Value = operator.call("GET", "/v1/cluster", None).await.ok()?;
        let group = |member: u8| &cluster["groups"][usize::from(member - 1)];
        let are_home = MEMBERS.iter().all(|member| group(*member)["home"] == format!("n{member}"));
        let replicas = group(BOX_OFFICE)["replicas"].as_array()?.iter();
        let copies = replicas.filter(|replica| replica["role"] != "voter" && replica["lag"] == 0);
        (are_home && copies.count() == 2).then_some(())
    };
    poll_until("every group's leader and two replicas of the box office", has_settled).await
}

/// Stops all nodes once the replicas have caught up, and fails unless `marquee ledger verify` passes on each.
pub async fn verify(mut fleet: Fleet) -> anyhow::Result<()> {
    wait_until_settled(&fleet).await?;
    fleet.stop_all().await?;
    for member in MEMBERS {
        let report = fleet.verify(member)?;
        ensure!(report["whole"] == true, "a ledger of member {member} failed verification: {report}");
    }
    Ok(())
}
