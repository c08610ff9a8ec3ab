//! Decides whether a backup has all of a seller's data.

use std::collections::BTreeSet;

use marquee_cluster::replica::Replica;
use marquee_ledger::{OrganizationId, VenueId};
use marquee_replication::GroupId;
use marquee_server::backup::RestoreSummary;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::quoted::QuotedText;

use crate::cli::CliError;

/// Rejects the gaps that can affect any seller. Only a venue's own group knows its name and its sellers, so the other
/// groups cannot tell whose data a missing one had.
pub(super) fn check_cluster(replica: &Replica, restored: &RestoreSummary) -> Result<(), CliError> {
    let view = replica.context().views.current();
    let catalog = replica.catalog_cache().read();
    let mut gaps = restored.problems.clone();
    let mut unnamed_groups = restored.missing.clone();
    for placement in view.placements().values() {
        if catalog.venue_by_number(placement.venue).is_none() {
            gaps.extend(describe_gap(restored, &format!("venue {}", placement.venue), placement.group));
            unnamed_groups.remove(&placement.group);
        }
    }
    gaps.extend(
        unnamed_groups.into_iter().filter_map(|group| describe_gap(restored, "a part of the cluster", group)),
    );
    reject(&gaps)
}

/// Rejects a backup that may lack the seller's latest changes. Returns the groups of its `venues`.
pub(super) fn check_seller(
    replica: &Replica,
    restored: &RestoreSummary,
    seller: OrganizationId,
    venues: &[(VenueId, &str)],
) -> Result<BTreeSet<GroupId>, CliError> {
    let view = replica.context().views.current();
    let mut gaps = Vec::new();
    let mut groups = BTreeSet::new();
    for (id, name) in venues {
        let number = id.partition();
        let venue = format!("venue {number} ({})", QuotedText(name));
        let group = view.group_of_venue(number);
        groups.insert(group);
        gaps.extend(describe_gap(restored, &venue, group));
        let state = replica.context().replica(group).map(|owner| owner.snapshot()).transpose()?;
        let ledger = state.as_ref().map(|state| state.ledger()).transpose()?;
        match ledger {
            Some(ledger) if ledger.migration_state(number)?.is_selling() => {
                // A branch reports its sales to the venue later.
                for (id, branch) in ledger.branches(number)? {
                    let subject = format!("the branch {} of {venue}", QuotedText(&branch.name));
                    gaps.extend(
                        id.group().and_then(|host| describe_gap(restored, &subject, GroupId(host.into()))),
                    );
                }
            }
            Some(_) | None => gaps.push(format!("no group in the backup sells {venue}")),
        }
    }
    let catalog = replica.catalog_cache().read();
    let events = catalog.organization_events(seller).map(|event| view.group_of_venue(event.id.partition()));
    let others: BTreeSet<GroupId> = events.chain([DIRECTORY_GROUP]).collect();
    for group in others.difference(&groups) {
        let subject =
            if *group == DIRECTORY_GROUP { "the cluster's directory" } else { "one of the seller's events" };
        gaps.extend(describe_gap(restored, subject, *group));
    }
    reject(&gaps).map(|()| groups)
}

/// Returns `None` if the backup has a current copy of the group.
fn describe_gap(restored: &RestoreSummary, subject: &str, group: GroupId) -> Option<String> {
    if restored.missing.contains(&group) {
        return Some(format!("{subject} is in {group}, which is missing"));
    }
    let last_change = &restored.stale.get(&group)?.last_entry_at;
    Some(format!("{subject} is in {group}, whose copy is stale (last change: {last_change})"))
}

fn reject(gaps: &[String]) -> Result<(), CliError> {
    if gaps.is_empty() {
        return Ok(());
    }
    Err(CliError::new(format!(
        "nothing was exported, because the backup may lack some of the seller's data: {}. Take a new backup once every \
         group has a leader",
        gaps.join("; ")
    )))
}
