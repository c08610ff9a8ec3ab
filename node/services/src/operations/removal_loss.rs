//! Finds the sales that the removal of a box office could lose.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::context::NodeContext;
use marquee_compile_once::compile_once;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::DirectoryView;
use marquee_state::partition::Partition;

use crate::box_office::queries::allotments::AllottingVenuesQuery;

const QUERY_TIMEOUT: Duration = Duration::from_secs(3);

/// The reason why a box office may have sales of a venue that no other node has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnreplicatedSales {
    /// It owns the venue, or is receiving it.
    Owner,
    /// The venue was taken over from it, and its sales are not merged yet.
    Takeover,
    /// It hosts a branch with an open allotment.
    Allotment,
    /// The venue's leader did not report its allotments.
    UnknownAllotments,
}

/// Returns the affected venues by number. The result is empty for a full node.
#[compile_once]
pub async fn find_unreplicated_sales(
    context: &NodeContext,
    node: NodeId,
) -> BTreeMap<u32, UnreplicatedSales> {
    let view = context.views.current();
    let group = GroupId(node.0);
    let mut found = BTreeMap::new();
    if !view.is_box_office(node) || view.is_adopted(group) || view.is_written_off(group) {
        return found;
    }
    let mut others = BTreeMap::<GroupId, Vec<u32>>::new();
    for placement in view.placements().values() {
        if placement.group == group || placement.moving_to == Some(group) {
            found.insert(placement.venue, UnreplicatedSales::Owner);
        } else if placement.seizure.is_some_and(|takeover| takeover.from == group) {
            found.insert(placement.venue, UnreplicatedSales::Takeover);
        } else if may_host_branch(&view, node, placement.venue) && !view.is_written_off(placement.group) {
            others.entry(placement.group).or_default().push(placement.venue);
        }
    }
    let mut requests = Vec::new();
    for (owner, venues) in others {
        requests.push(find_allotments(context, owner, AllottingVenuesQuery { venues, host: group }));
    }
    found.extend(join_all(requests).await.into_iter().flatten());
    found
}

/// The directory lists the venues for which a confined box office may sell.
fn may_host_branch(view: &DirectoryView, node: NodeId, venue: u32) -> bool {
    view.offices().get(&node).is_none_or(|office| office.venues.contains(&venue))
}

async fn find_allotments(
    context: &NodeContext,
    owner: GroupId,
    query: AllottingVenuesQuery,
) -> Vec<(u32, UnreplicatedSales)> {
    let mut venues = BTreeSet::from_iter(query.venues.clone());
    let response =
        tokio::time::timeout(QUERY_TIMEOUT, context.query_owner(owner, Partition::Here, query)).await;
    let reason = if let Ok(Ok(allotting)) = response {
        venues.retain(|venue| allotting.contains(venue));
        UnreplicatedSales::Allotment
    } else {
        UnreplicatedSales::UnknownAllotments
    };
    venues.into_iter().map(|venue| (venue, reason)).collect()
}
