//! The changes that operators and managers make to assignments. Each is safe to repeat, and runs on any full node.

use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{DirectoryView, Placement};

use super::activity::fetch_activities;
use super::status::box_office_running;
use super::{Assignment, Assignments, RECORD_NAME};
use crate::placement::planning::{PlanError, check_residency};
use crate::replica::{Failure, Replica};

/// Every switch rewrites the whole record, which this limit keeps below 1 MiB.
const ASSIGNMENTS_MAX: usize = 3_000;
const UPDATE_ATTEMPTS_MAX: usize = 10;
/// Gives this node's view of the directory time to catch up after a conflict.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// The reason why a change was rejected. Only [`Failed`](Self::Failed) may have changed anything.
#[derive(Debug, thiserror::Error)]
pub enum AssignmentError {
    /// A group did not respond.
    #[error(transparent)]
    Failed(#[from] Failure),
    /// The venue is unknown, or cannot move now.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// Only a box office can be assigned.
    #[error("the node is not a box office")]
    NotBoxOffice,
    /// Neither this request nor an earlier one has set the staff URL. The value is the
    /// [suggested one](suggested_staff_url).
    #[error("the box office has no staff URL yet; repeat the command with `--staff-url {0}`")]
    NoStaffUrl(String),
    /// The staff URL belongs to this other node.
    #[error("node {0} already uses this URL")]
    UrlInUse(NodeId),
    /// The venue must first leave this other box office.
    #[error("the box office {0} owns the venue; close it or move the venue first")]
    AtOtherOffice(NodeId),
    /// The cluster has the maximum number of assignments.
    #[error("a cluster can have at most {ASSIGNMENTS_MAX} assigned venues")]
    TooMany,
    /// The venue has no assignment, or a suspended one.
    #[error("the venue is not assigned to a box office, or its assignment is suspended")]
    NotAssigned,
    /// An open till would open the box office again at once.
    #[error("a till is still open")]
    TillOpen,
    /// The box office cannot hand the venue over.
    #[error("the box office is offline")]
    Offline,
    /// The venue is moving.
    #[error("the box office is still opening")]
    StillOpening,
    /// A move would pause an on-sale.
    #[error("the venue has an active waiting room")]
    WaitingRoom,
    /// No shared group can take the venue under the placement rules.
    #[error("no regional group can take the venue")]
    NoRegion,
}

/// Sets a box office's staff URL, assigns a venue to it, or both. Assigning a venue again ends its suspension.
///
/// # Errors
/// See [`AssignmentError`].
#[compile_once]
pub async fn assign(
    replica: &Replica,
    office: NodeId,
    staff_url: Option<&str>,
    venue: Option<u32>,
) -> Result<(), AssignmentError> {
    update(replica, |assignments, view| {
        box_office_running(view, GroupId(office.0)).ok_or(AssignmentError::NotBoxOffice)?;
        assignments.staff_urls.retain(|node, _url| box_office_running(view, GroupId(node.0)).is_some());
        if let Some(url) = staff_url {
            let mut others = view.members().filter(|node| node.id != office);
            if let Some(other) =
                others.find(|node| assignments.staff_url(node.id).unwrap_or(&node.facts.http) == url)
            {
                return Err(AssignmentError::UrlInUse(other.id));
            }
            assignments.staff_urls.insert(office, url.to_owned());
        }
        assignments
            .staff_url(office)
            .ok_or_else(|| AssignmentError::NoStaffUrl(suggested_staff_url(view, office)))?;
        if let Some(venue) = venue {
            add_venue(assignments, view, office, venue)?;
        }
        Ok(None)
    })
    .await
}

/// Returns the URL that a box office reports as its own, or the placeholder `URL`. An operator pastes the result into a
/// shell, and a box office is not trusted, so a URL with other characters than those of a host and port is left out.
#[must_use]
pub fn suggested_staff_url(view: &DirectoryView, office: NodeId) -> String {
    let is_plain = |url: &&str| {
        url.starts_with("http")
            && url.chars().all(|letter| letter.is_ascii_alphanumeric() || ":/.-".contains(letter))
    };
    view.nodes()
        .get(&office)
        .map(|node| node.facts.http.as_str())
        .filter(is_plain)
        .unwrap_or("URL")
        .to_owned()
}

fn add_venue(
    assignments: &mut Assignments,
    view: &DirectoryView,
    office: NodeId,
    venue: u32,
) -> Result<(), AssignmentError> {
    let placement = *view.placements().get(&venue).ok_or(PlanError::UnknownVenue)?;
    let earlier = assignments.venues.get(&venue).filter(|earlier| earlier.office == office).copied();
    if earlier.is_some_and(|earlier| earlier.is_active(view, placement)) {
        return Ok(());
    }
    if placement.seizure.is_some() {
        return Err(PlanError::InConflict(venue).into());
    }
    if let Some(to) = placement.moving_to {
        return Err(PlanError::AlreadyMoving(to).into());
    }
    if let Some(other) = box_office_running(view, placement.group).filter(|owner| *owner != office) {
        return Err(AssignmentError::AtOtherOffice(other));
    }
    check_residency(view, venue, placement.group, GroupId(office.0))?;
    let region = earlier.and_then(|earlier| earlier.region);
    assignments.venues.insert(venue, Assignment { region, ..Assignment::new(office) });
    if assignments.venues.len() > ASSIGNMENTS_MAX {
        return Err(AssignmentError::TooMany);
    }
    Ok(())
}

/// Deletes a venue's assignment. The venue stays where it is.
///
/// # Errors
/// If the directory's leader does not respond.
#[compile_once]
pub async fn unassign(replica: &Replica, venue: u32) -> Result<(), AssignmentError> {
    update(replica, |assignments, _view| {
        assignments.venues.remove(&venue);
        Ok(None)
    })
    .await
}

/// Stops a venue's switches, because an operator decides where it sells.
///
/// # Errors
/// If the venue is known to be assigned, and the directory's leader does not respond.
#[compile_once]
pub async fn suspend(replica: &Replica, venue: u32) -> Result<(), AssignmentError> {
    let result = update(replica, |assignments, _view| {
        assignments.venues.entry(venue).and_modify(|assignment| assignment.is_suspended = true);
        Ok(None)
    })
    .await;
    let is_assigned = replica.context().assignments().office_of(venue).is_some();
    // An operator can cancel the move of an unassigned venue even while the directory has no leader.
    if is_assigned { result } else { Ok(()) }
}

/// Asks for the venue's box office to open as soon as it can.
///
/// # Errors
/// See [`AssignmentError`].
#[compile_once]
pub async fn open(replica: &Replica, venue: u32) -> Result<(), AssignmentError> {
    update(replica, |assignments, view| {
        let (assignment, placement) = active_assignment(assignments, view, venue, replica.now_ms())?;
        if placement.group != assignment.office_group() || assignment.switch.is_some() {
            assignment.is_requested = true;
            assignment.due_since_ms.get_or_insert(replica.now_ms());
            assignment.failures = 0;
        }
        Ok(None)
    })
    .await
}

/// Begins to move the venue back to its region, or withdraws an opening that has not begun.
///
/// # Errors
/// See [`AssignmentError`].
#[compile_once]
pub async fn close(replica: &Replica, venue: u32) -> Result<(), AssignmentError> {
    let context = replica.context();
    let view = context.views.current();
    let owner = view.group_of_venue(venue);
    let activities = fetch_activities(context, &view, [venue].into()).await;
    let activity = activities.get(&venue);
    update(replica, |assignments, view| {
        let now_ms = replica.now_ms();
        let (assignment, placement) = active_assignment(assignments, view, venue, now_ms)?;
        let mut switch = None;
        match assignment.switch {
            Some(switch) if switch.to == assignment.office_group() => {
                return Err(AssignmentError::StillOpening);
            }
            Some(_closing) => {}
            None if activity.is_some_and(|activity| activity.has_open_till) => {
                return Err(AssignmentError::TillOpen);
            }
            None if placement.group != assignment.office_group() => {}
            None if placement.group != owner => return Err(AssignmentError::StillOpening),
            None => {
                if activity.ok_or(AssignmentError::Offline)?.has_waiting_room {
                    return Err(AssignmentError::WaitingRoom);
                }
                let region = choose_region(view, assignment).ok_or(AssignmentError::NoRegion)?;
                assignment.begin_switch(placement, region, now_ms);
                switch = Some((placement, region));
            }
        }
        assignment.closed_ms = now_ms;
        assignment.is_requested = false;
        assignment.due_since_ms = None;
        Ok(switch)
    })
    .await
}

/// Prefers the group that the venue came from, and then one in the box office's region.
fn choose_region(view: &DirectoryView, assignment: &Assignment) -> Option<GroupId> {
    let mut groups = view.groups_for_venue(assignment.office_group(), None);
    groups.retain(|group| !view.is_written_off(*group));
    let former = assignment.region.filter(|group| groups.contains(group) && !view.is_founder_gone(*group));
    former.or_else(|| groups.first().copied())
}

fn active_assignment<'a>(
    assignments: &'a mut Assignments,
    view: &DirectoryView,
    venue: u32,
    now_ms: u64,
) -> Result<(&'a mut Assignment, Placement), AssignmentError> {
    let placement = *view.placements().get(&venue).ok_or(AssignmentError::NotAssigned)?;
    let assignment =
        assignments.venues.get_mut(&venue).filter(|assignment| assignment.is_active(view, placement));
    let assignment = assignment.ok_or(AssignmentError::NotAssigned)?;
    assignment.finish_switch(placement, now_ms);
    Ok((assignment, placement))
}

/// Applies `change` to the current record, and again after a conflict. `change` returns the move to begin, if any.
async fn update(
    replica: &Replica,
    change: impl Fn(&mut Assignments, &DirectoryView) -> Result<Option<(Placement, GroupId)>, AssignmentError>,
) -> Result<(), AssignmentError> {
    let context = replica.context();
    for _attempt in 0..UPDATE_ATTEMPTS_MAX {
        let record = context.named_record(RECORD_NAME).await?;
        let before = Assignments::decode(&record)?;
        let mut after = before.clone();
        let switch = change(&mut after, &context.views.current())?;
        if after == before || after.store(replica, record.version, switch).await? {
            context.replace_assignments(after);
            return Ok(());
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
    Err(Failure::Overloaded.into())
}
