//! Reads what is going on at a venue and its box office, from the groups that know it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::OfficeId;
use marquee_ledger::operations::migration::{MigrationPhase, MigrationState};
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::DirectoryView;
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use crate::context::NodeContext;
use crate::placement::self_repair::busy_venues;
use crate::queries::ReadQuery;
use crate::queries::venues::VenueStateQuery;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};

const QUERY_TIMEOUT: Duration = Duration::from_secs(3);

/// Fetches the activity of the venues with these numbers. The result omits those that the group does not sell.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct VenueActivityQuery(Vec<u32>);

/// The facts about a venue that start or hold back a switch, or keep a box office in use.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct VenueActivity {
    pub(super) has_open_till: bool,
    pub(super) has_waiting_room: bool,
    /// The groups that host the venue's branches.
    branch_groups: BTreeSet<GroupId>,
}

remote_query!(VenueActivity(VenueActivityQuery));

impl ReadQuery for VenueActivityQuery {
    type Answer = BTreeMap<u32, VenueActivity>;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let busy = busy_venues(replica, state)?;
        let mut venues = BTreeMap::new();
        for venue in self.0 {
            if ledger.migration_state(venue)?.is_selling() {
                let tills = ledger.tills(OfficeId::for_venue(venue))?;
                let branches = ledger.branches(venue)?;
                let activity = VenueActivity {
                    has_open_till: tills.iter().any(|(_id, till)| till.session.is_some()),
                    has_waiting_room: busy.contains(&venue),
                    branch_groups: branches
                        .iter()
                        .filter_map(|(id, _branch)| Some(GroupId(id.group()?.into())))
                        .collect(),
                };
                venues.insert(venue, activity);
            }
        }
        Ok(venues)
    }
}

/// Returns whether a box office is closed and is known to run no branch, so that it sells nothing even if it is offline.
#[compile_once]
pub async fn is_unused(context: &NodeContext, office: NodeId) -> bool {
    let view = context.views.current();
    let assignments = context.assignments();
    if !assignments.closed_offices(&view).contains(&office) {
        return false;
    }
    let mut venues: BTreeSet<u32> =
        assignments.venues().filter(|venue| assignments.office_of(*venue) == Some(office)).collect();
    venues.extend(view.offices().get(&office).iter().flat_map(|confined| &confined.venues));
    let activities = fetch_activities(context, &view, venues.clone()).await;
    let has_no_branch = |activity: &VenueActivity| !activity.branch_groups.contains(&GroupId(office.0));
    venues.iter().all(|venue| activities.get(venue).is_some_and(has_no_branch))
}

/// Returns whether a standby's copy of `group`, whose venues have these `states`, lacks no sale although its box office does
/// not respond. That is so while a closed box office is switched off. Only a confined one's branches are all known.
#[compile_once]
pub async fn is_copy_of_closed_office(
    context: &NodeContext,
    group: GroupId,
    states: &BTreeMap<u32, MigrationState>,
) -> bool {
    let has_left =
        |state: &MigrationState| matches!(state.stage, MigrationPhase::Leaving | MigrationPhase::Gone);
    let is_confined = context.views.current().is_run_by_office(group);
    is_confined && states.values().all(has_left) && is_unused(context, NodeId(group.0)).await
}

/// Returns whether a box office's group responds, and has never had the venue or has deleted its copy.
#[compile_once]
pub async fn has_no_copy(context: &NodeContext, office: GroupId, venue: u32) -> bool {
    let state = timeout(QUERY_TIMEOUT, context.query(office, VenueStateQuery(venue))).await;
    matches!(state, Ok(Ok(state)) if state.stage == MigrationPhase::Gone || state.epoch == 0)
}

/// Sends one query to each group that `view` names as an owner. The result omits the venues of those that do not respond.
pub(super) async fn fetch_activities(
    context: &NodeContext,
    view: &DirectoryView,
    venues: BTreeSet<u32>,
) -> BTreeMap<u32, VenueActivity> {
    let mut by_group = BTreeMap::<GroupId, Vec<u32>>::new();
    for venue in venues {
        by_group.entry(view.group_of_venue(venue)).or_default().push(venue);
    }
    let mut requests = Vec::new();
    for (group, venues) in by_group {
        requests.push(async move {
            let request = context.query_owner(group, Partition::Here, VenueActivityQuery(venues.clone()));
            let mut activities =
                timeout(QUERY_TIMEOUT, request).await.ok().and_then(Result::ok).unwrap_or_default();
            // A confined box office could name any venue.
            activities.retain(|venue, _activity| venues.contains(venue));
            activities
        });
    }
    join_all(requests).await.into_iter().flatten().collect()
}
