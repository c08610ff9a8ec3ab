//! Reads, opens and closes a venue's box office node. The rules are in [`marquee_cluster::box_office::assignments`].

use marquee_cluster::box_office::assignments;
use marquee_cluster::box_office::assignments::{AssignmentError, BoxOfficeState, BoxOfficeStatus};
use marquee_cluster::context::NodeContext;
use marquee_cluster::queries::venues::MoveProgressQuery;
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::{OfficeId, VenueId};
use marquee_replication::{GroupId, NodeId};
use marquee_state::organizations::{Permission, Resource};
use serde::Serialize;
use utoipa::ToSchema;

use crate::operations::LEADER_TIMEOUT;
use crate::problem::kinds;
use crate::{NodeServices, Problem, RequestContext};

/// A venue's box office node.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BoxOfficeNode)]
pub struct BoxOfficeNodeBody {
    /// Name of the node that the venue is assigned to, or that owns it. Null if the venue has none.
    #[schema(example = "box-office-1")]
    node: Option<String>,
    /// Base URL of the tills and doors. Null if they work through the shop.
    #[schema(example = "https://door.example.com")]
    staff_url: Option<String>,
    /// `closed`, `waiting` for an opening that is due, `opening`, `open` or `closing`. Tills sell offline only while it is
    /// `open`.
    #[schema(example = "open")]
    state: &'static str,
    /// `none`, `active` or `suspended`. Only an active assignment opens and closes the box office.
    #[schema(example = "active")]
    assignment: &'static str,
    /// Whether the node is connected to the cluster.
    is_connected: bool,
    /// Whether the node runs no branch, and neither has nor awaits a venue.
    may_switch_off: bool,
    /// Number of records that the opening or closing in progress has copied, if known.
    rows_copied: Option<u64>,
    /// The latest opening or closing that has ended.
    last_switch: Option<SwitchBody>,
}

/// An opening or closing that has ended.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BoxOfficeSwitch)]
struct SwitchBody {
    /// False for a closing.
    is_opening: bool,
    /// False if it was interrupted, so that the venue stayed where it was.
    is_complete: bool,
    /// Its duration, rounded up.
    seconds: u64,
    /// The time at which it ended.
    ended_at: String,
}

/// Returns the state of a venue's box office node.
///
/// # Errors
/// Unless the caller may manage the venue's box office.
#[compile_once]
pub async fn read(context: &RequestContext, venue: VenueId) -> Result<BoxOfficeNodeBody, Problem> {
    context.authorize(Permission::ManageBoxOffice, Resource::Venue(venue))?;
    Ok(describe(context.node(), venue.partition()).await)
}

/// Opens or closes a venue's box office. The move continues after this returns.
///
/// # Errors
/// Unless the caller may manage the venue's box office, or if it cannot close now.
#[compile_once]
pub async fn switch(
    context: &RequestContext,
    venue: VenueId,
    should_open: bool,
) -> Result<BoxOfficeNodeBody, Problem> {
    context.authorize(Permission::ManageBoxOffice, Resource::Venue(venue))?;
    let replica = context.node().replica();
    if should_open {
        assignments::open(replica, venue.partition()).await?;
    } else {
        assignments::close(replica, venue.partition()).await?;
    }
    Ok(describe(context.node(), venue.partition()).await)
}

async fn describe(node: &dyn NodeServices, venue: u32) -> BoxOfficeNodeBody {
    let context = node.replica().context();
    let view = context.views.current();
    let assignments = context.assignments();
    let status = assignments.status(&view, venue);
    let office = status.map(|status| status.node);
    let is_connected =
        office.is_some_and(|office| office == node.geo().local_node_id() || node.is_peer_alive(office));
    let may_switch_off = match office {
        Some(office) => may_switch_off(context, office, is_connected).await,
        None => true,
    };
    BoxOfficeNodeBody {
        node: office
            .and_then(|office| view.founder(GroupId(office.0)))
            .map(|office| office.facts.name.clone()),
        staff_url: assignments.staff_url_of(&view, OfficeId::for_venue(venue)),
        state: status.map_or(BoxOfficeState::Closed, |status| status.state).name(),
        assignment: match status {
            Some(BoxOfficeStatus { is_suspended: true, .. }) => "suspended",
            Some(BoxOfficeStatus { is_assigned: true, .. }) => "active",
            Some(_) | None => "none",
        },
        is_connected,
        may_switch_off,
        rows_copied: count_copied_rows(node, venue).await,
        last_switch: status.and_then(|status| status.last_switch).map(|switch| SwitchBody {
            is_opening: switch.is_opening,
            is_complete: switch.is_complete,
            seconds: switch.duration_ms.div_ceil(1_000),
            ended_at: format_timestamp(switch.ended_ms),
        }),
    }
}

/// Waits for the deletion of the closed venues' copies too, because erasures cannot reach a computer that is off.
async fn may_switch_off(context: &NodeContext, office: NodeId, is_connected: bool) -> bool {
    let view = context.views.current();
    let assignments = context.assignments();
    for venue in
        assignments.venues().filter(|venue| assignments.office_of(*venue) == Some(office)).collect::<Vec<_>>()
    {
        let is_closed =
            assignments.status(&view, venue).is_none_or(|status| status.state == BoxOfficeState::Closed);
        if !is_closed || (is_connected && !assignments::has_no_copy(context, GroupId(office.0), venue).await)
        {
            return false;
        }
    }
    assignments::is_unused(context, office).await
}

async fn count_copied_rows(node: &dyn NodeServices, venue: u32) -> Option<u64> {
    let context = node.replica().context();
    let placement = *context.views.current().placements().get(&venue)?;
    placement.moving_to?;
    let query = context.query(placement.group, MoveProgressQuery(venue));
    let progress = tokio::time::timeout(LEADER_TIMEOUT, query).await.ok()?.ok()??;
    (progress.epoch > placement.epoch).then_some(progress.sent)
}

impl From<AssignmentError> for Problem {
    fn from(error: AssignmentError) -> Self {
        let detail = error.to_string();
        match error {
            AssignmentError::Failed(failure) => failure.into(),
            AssignmentError::Plan(error) => error.into(),
            AssignmentError::NotBoxOffice => Self::invalid("/to", &detail),
            AssignmentError::NoStaffUrl(_) | AssignmentError::UrlInUse(_) => {
                Self::invalid("/staff_url", &detail)
            }
            AssignmentError::NotAssigned => Self::new(kinds::VENUE_UNASSIGNED),
            AssignmentError::TillOpen => Self::new(kinds::TILLS_STILL_OPEN),
            AssignmentError::Offline => Self::new(kinds::BOX_OFFICE_OFFLINE),
            AssignmentError::StillOpening | AssignmentError::WaitingRoom => {
                Self::new(kinds::BOX_OFFICE_BUSY).detail(detail)
            }
            AssignmentError::AtOtherOffice(_) | AssignmentError::TooMany | AssignmentError::NoRegion => {
                Self::new(kinds::CLUSTER_REFUSES).detail(detail)
            }
        }
    }
}
