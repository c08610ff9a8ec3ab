//! Plans the takeover of venues from a solo group.

use std::collections::BTreeMap;

use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{GroupKind, GroupRecord};

use super::{Objection, Plan, Situation, Step, Warning};

/// The log position of a node's replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CopyState {
    /// Index of the last ledger entry.
    pub index: u64,
    /// Time of that entry, in Unix milliseconds.
    pub at_ms: u64,
}

/// The positions of a group's reachable replicas, by node.
pub type Copies = BTreeMap<NodeId, CopyState>;

/// The group and node that take over a venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Succession {
    /// The new owner.
    pub to: GroupId,
    /// The node whose replica supplies the data.
    pub by: NodeId,
}

impl Situation<'_> {
    /// Plans taking a venue over from its solo group, using node `wanted` or else the most up-to-date
    /// replica. Returns no successor if the takeover is already in progress or complete.
    ///
    /// # Errors
    /// If a takeover is unnecessary or impossible.
    pub fn promote(
        &self,
        venue: u32,
        wanted: Option<NodeId>,
        copies: &Copies,
    ) -> Result<(Plan, Option<Succession>), Objection> {
        let placement = self.view.placements().get(&venue).ok_or(Objection::UnknownVenue)?;
        let group = self.view.groups().get(&placement.group).ok_or(Objection::UnknownGroup)?;
        let under_way = placement.under_seizure();
        let is_so = match (under_way, placement.seized()) {
            (Some(seizure), _) => wanted.is_none_or(|wanted| wanted == seizure.by),
            (None, Some(_)) => group.kind == GroupKind::Shared,
            (None, None) => false,
        };
        if is_so {
            return Ok((Plan { steps: Vec::new(), warnings: vec![Warning::AlreadySo] }, None));
        }
        if group.kind == GroupKind::Shared {
            return Err(Objection::NotSolo(group.id));
        }
        if placement.seized().is_some() {
            return Err(Objection::InConflict(venue));
        }
        if self.alive.contains(&group.preferred) {
            return Err(Objection::HomeAlive { group: group.id, home: group.preferred });
        }
        let (succession, copy) = self.successor(group, placement.moving_to, wanted, copies)?;
        let Succession { to, by } = succession;
        let steps = vec![Step::Seizes { venue, from: group.id, to, by }];
        let mut warnings = vec![Warning::Loss { group: group.id, copy }];
        let best = copies.iter().max_by_key(|(_node, copy)| copy.index);
        if let Some((best, state)) = best.filter(|(_node, best)| best.index > copy.index) {
            warnings.push(Warning::BetterCopy { on: *best, entries: state.index - copy.index });
        }
        if !self.homes.contains_key(&to) {
            warnings.push(Warning::NobodyHome { group: to });
        }
        Ok((Plan { steps, warnings }, Some(succession)))
    }

    /// Selects the successor, and returns it with its replica's position.
    fn successor(
        &self,
        group: &GroupRecord,
        moving_to: Option<GroupId>,
        wanted: Option<NodeId>,
        copies: &Copies,
    ) -> Result<(Succession, CopyState), Objection> {
        let is_copy = |node: &NodeId| group.replicas.contains(node) && *node != group.preferred;
        // Prefer the destination of an interrupted move, which may already have some or all of the data.
        let heir = |node: NodeId| moving_to.or_else(|| self.own_shared(node));
        let candidates = copies.iter().filter(|(node, _copy)| is_copy(node)).filter_map(|(node, copy)| {
            let to = heir(*node)?;
            wanted.is_none_or(|wanted| wanted == *node).then_some((Succession { to, by: *node }, *copy))
        });
        // Break ties by the order in the directory.
        let order = |node: &NodeId| group.replicas.iter().position(|replica| replica == node);
        let best = candidates
            .max_by_key(|(succession, copy)| (copy.index, std::cmp::Reverse(order(&succession.by))));
        best.ok_or(match wanted {
            Some(node) => Objection::UnfitSuccessor { group: group.id, node },
            None => Objection::NoCopy(group.id),
        })
    }

    /// Returns the group that a node founded, if it is a shared group.
    fn own_shared(&self, node: NodeId) -> Option<GroupId> {
        let own = self.view.groups().get(&GroupId(node.0))?;
        (own.kind == GroupKind::Shared).then_some(own.id)
    }
}
