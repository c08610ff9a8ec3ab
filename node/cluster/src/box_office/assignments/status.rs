//! Derives where a venue sells, and where its staff work, from its assignment and its placement.

use std::collections::BTreeSet;

use marquee_ledger::OfficeId;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{DirectoryView, NodeStatus, Placement};

use super::{Assignment, Assignments, FinishedSwitch};
use crate::placement::planning::check_residency;

/// Whether a venue's box office has the venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BoxOfficeState {
    /// Another group sells the venue.
    Closed,
    /// An opening is due, but cannot start yet.
    Waiting,
    /// The venue is moving to the box office.
    Opening,
    /// The box office owns the venue.
    Open,
    /// The venue is moving away from the box office.
    Closing,
}

impl BoxOfficeState {
    /// Returns the state's name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Closed => "closed",
            Self::Waiting => "waiting",
            Self::Opening => "opening",
            Self::Open => "open",
            Self::Closing => "closing",
        }
    }
}

/// A venue's box office: the one that it is assigned to, or else the one that owns it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BoxOfficeStatus {
    /// The box office node.
    pub node: NodeId,
    /// Only an open box office is sure to sell the venue offline.
    pub state: BoxOfficeState,
    /// Whether an operator has assigned the venue.
    pub is_assigned: bool,
    /// Whether the venue stays where it is until an operator assigns it again.
    pub is_suspended: bool,
    /// Since when the box office should be open, in Unix milliseconds.
    pub due_since_ms: Option<u64>,
    /// The latest opening or closing that has ended.
    pub last_switch: Option<FinishedSwitch>,
}

impl Assignments {
    /// Returns the status of a venue's box office, or `None` if the venue has none.
    #[must_use]
    pub fn status(&self, view: &DirectoryView, venue: u32) -> Option<BoxOfficeStatus> {
        let placement = *view.placements().get(&venue)?;
        let assignment = self.venues.get(&venue);
        let active = assignment.filter(|assignment| assignment.is_active(view, placement));
        let node = active
            .map(|assignment| assignment.office)
            .or_else(|| box_office_running(view, placement.group))
            .or_else(|| assignment.map(|assignment| assignment.office))?;
        let due_since_ms = active.and_then(|assignment| assignment.due_since_ms);
        // The record can be ahead of this node's view of the directory.
        let switch =
            active.and_then(|assignment| assignment.switch).filter(|switch| switch.epoch > placement.epoch);
        let destination = switch.map(|switch| switch.to).or(placement.moving_to);
        let group = GroupId(node.0);
        let state = if placement.group == group && box_office_running(view, group).is_some() {
            if destination.is_some() { BoxOfficeState::Closing } else { BoxOfficeState::Open }
        } else if destination == Some(group) {
            BoxOfficeState::Opening
        } else if due_since_ms.is_some() {
            BoxOfficeState::Waiting
        } else {
            BoxOfficeState::Closed
        };
        Some(BoxOfficeStatus {
            node,
            state,
            is_assigned: assignment.is_some(),
            is_suspended: assignment.is_some() && active.is_none(),
            due_since_ms: due_since_ms.filter(|_since| state != BoxOfficeState::Open),
            last_switch: active.and_then(|assignment| assignment.last_switch),
        })
    }

    /// Returns the assigned box offices that own no venue, and may therefore be switched off.
    #[must_use]
    pub fn closed_offices(&self, view: &DirectoryView) -> BTreeSet<NodeId> {
        let mut offices: BTreeSet<NodeId> =
            self.venues.values().map(|assignment| assignment.office).collect();
        for placement in view.placements().values() {
            offices.remove(&NodeId(placement.group.0));
        }
        offices
    }

    /// Returns the box office node on which the tills and doors of an office should work.
    #[must_use]
    pub fn staff_node(&self, view: &DirectoryView, office: OfficeId) -> Option<NodeId> {
        if let Some(branch_group) = office.group() {
            return box_office_running(view, GroupId(branch_group.into()));
        }
        let status = self.status(view, office.venue())?;
        (!status.is_suspended || status.state != BoxOfficeState::Closed).then_some(status.node)
    }

    /// Returns the base URL for every link and QR code that leads to an office's tills or doors, without a trailing slash.
    /// It is `None` if the office has no box office node, so that its staff work through the shop.
    #[must_use]
    pub fn staff_url_of(&self, view: &DirectoryView, office: OfficeId) -> Option<String> {
        let node = self.staff_node(view, office)?;
        let url = self.staff_url(node).or_else(|| Some(&view.nodes().get(&node)?.facts.http))?;
        (url.starts_with("https://") || url.starts_with("http://")).then(|| url.to_owned())
    }

    /// Returns the box office node that sells for an office without the internet right now.
    #[must_use]
    pub fn offline_node(&self, view: &DirectoryView, office: OfficeId) -> Option<NodeId> {
        let is_open = office.group().is_some()
            || self.status(view, office.venue()).is_some_and(|status| status.state == BoxOfficeState::Open);
        self.staff_node(view, office).filter(|_node| is_open)
    }
}

impl Assignment {
    /// Returns whether the venue may switch. A removal or restore ends the box office's membership, and a takeover stays in
    /// the placement until its conflicts are settled.
    pub(super) fn is_active(&self, view: &DirectoryView, placement: Placement) -> bool {
        !self.is_suspended
            && placement.seizure.is_none()
            && box_office_running(view, self.office_group()).is_some()
            && check_residency(view, placement.venue, placement.group, self.office_group()).is_ok()
    }
}

/// Returns the node that runs `group`, if that is a box office and still a member of the cluster.
pub(super) fn box_office_running(view: &DirectoryView, group: GroupId) -> Option<NodeId> {
    let node = view.founder(group).filter(|node| node.status != NodeStatus::Removed)?.id;
    (view.is_box_office(node) && !view.is_adopted(group) && !view.is_written_off(group)).then_some(node)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use marquee_state::directory::{
        Change, ForcedTakeover, GroupKind, GroupRecord, NodeDescription, NodeRecord,
    };

    use super::*;

    const OFFICE: NodeId = NodeId(2);
    const VENUE: u32 = 7;

    fn office_node(status: NodeStatus) -> Change {
        let facts = NodeDescription {
            name: "box-office".to_owned(),
            region: String::new(),
            zone: String::new(),
            location: None,
            http: "https://claimed.example.com".to_owned(),
            quic: ([127, 0, 0, 1], 7400).into(),
        };
        Change::Node(Arc::new(NodeRecord { id: OFFICE, facts, status, joined_ms: 0, founds: None }))
    }

    fn office_group(preferred: NodeId) -> Change {
        Change::Group(Arc::new(GroupRecord {
            id: GroupId(2),
            kind: GroupKind::Solo,
            preferred,
            replicas: vec![preferred],
        }))
    }

    #[test]
    fn a_removal_restore_or_takeover_suspends_the_assignment_and_its_links() {
        let at_office = Placement::initial(VENUE, GroupId(2));
        let view = DirectoryView::default()
            .with_change(&office_node(NodeStatus::Active))
            .with_change(&office_group(OFFICE))
            .with_change(&Change::Placement(at_office));
        let assignments = Assignments {
            staff_urls: [(OFFICE, "https://door.example.com".to_owned())].into(),
            venues: [(VENUE, Assignment::new(OFFICE))].into(),
        };
        let describe = |assignments: &Assignments, view: &DirectoryView| {
            let status = assignments.status(view, VENUE).unwrap();
            (status.state, status.is_suspended, assignments.staff_url_of(view, OfficeId::for_venue(VENUE)))
        };
        let open_at = |url: &str| (BoxOfficeState::Open, false, Some(url.to_owned()));
        assert_eq!(describe(&assignments, &view), open_at("https://door.example.com"));
        assert_eq!(describe(&Assignments::default(), &view), open_at("https://claimed.example.com"));

        let takeover =
            ForcedTakeover { from: GroupId(2), by: NodeId(1), epoch: 1, base: None, is_overtaking: false };
        let promoted = Placement { group: GroupId(1), epoch: 1, seizure: Some(takeover), ..at_office };
        for change in [office_node(NodeStatus::Removed), office_group(NodeId(1)), Change::Placement(promoted)]
        {
            let expected = (BoxOfficeState::Closed, true, None);
            assert_eq!(describe(&assignments, &view.with_change(&change)), expected, "{change:?}");
        }
    }
}
