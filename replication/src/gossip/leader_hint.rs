//! Leader hints spread by gossip.

use crate::gossip::GossipValues;
use crate::identity::{GroupId, NodeId};

/// A node's claim, possibly stale, to be the leader of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LeaderHint {
    /// The Raft term of the claim.
    pub term: u64,
    /// The log index that the node had reached.
    pub index: u64,
    /// The node that claims to be the leader.
    pub home: NodeId,
}

/// Returns the gossip key of a group's leader hint, such as `home/g3`.
#[must_use]
pub fn leader_hint_key(group: GroupId) -> String {
    format!("home/{group}")
}

/// Returns the gossip value of a leader hint: `term.index`.
#[must_use]
pub fn leader_hint_value(term: u64, index: u64) -> String {
    format!("{term}.{index}")
}

/// Returns the group's leader hint with the highest term. It is only a hint: that node may know of a newer
/// leader.
#[must_use]
pub fn find_leader_hint(gossiped: &GossipValues, group: GroupId) -> Option<LeaderHint> {
    let key = leader_hint_key(group);
    gossiped
        .iter()
        .filter_map(|(home, values)| {
            let (term, index) = values.get(&key)?.split_once('.')?;
            Some(LeaderHint { term: term.parse().ok()?, index: index.parse().ok()?, home: *home })
        })
        .max()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn highest_term_wins_and_malformed_hints_are_ignored() {
        let group = GroupId(3);
        let says = |node: u64, value: &str| {
            (NodeId(node), BTreeMap::from([(leader_hint_key(group), value.to_owned())]))
        };
        let gossiped = GossipValues::from([
            says(1, &leader_hint_value(9, 1)),
            says(2, &leader_hint_value(10, 0)),
            says(3, "nonsense"),
        ]);
        let hint = LeaderHint { term: 10, index: 0, home: NodeId(2) };
        assert_eq!(find_leader_hint(&gossiped, group), Some(hint));
        assert_eq!(find_leader_hint(&gossiped, GroupId(4)), None);
    }
}
