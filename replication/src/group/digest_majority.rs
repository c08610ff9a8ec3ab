//! Decides from the other voters' digests whether a replica has diverged.

use std::collections::{BTreeMap, BTreeSet};

use crate::identity::NodeId;
use crate::machine::Digest;

/// A peer's reply to a request for its digest at a log index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DigestReply {
    Digest(Digest),
    /// The peer runs a version that does not support digest comparison.
    Mute,
}

/// The result of comparing a replica's digest with the voters' digests at one log index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DigestVerdict {
    /// A majority of the voters has this replica's digest.
    Agrees,
    /// A majority of the voters has a different digest.
    Alone { majority: Digest },
    /// The digests differ, and none of them has a majority.
    NoMajority { other: Digest },
    /// Too few voters replied, and none of those that did has a different digest.
    Unknown,
}

impl DigestVerdict {
    /// Applies an operator's choice of the authoritative node. The choice only matters if there is no
    /// majority.
    pub(super) fn with_operator_choice(
        self,
        chosen: Option<NodeId>,
        own: Digest,
        answers: &BTreeMap<NodeId, DigestReply>,
    ) -> Self {
        match (self, chosen.and_then(|chosen| answers.get(&chosen))) {
            (Self::NoMajority { .. }, Some(DigestReply::Digest(right))) if *right != own => {
                Self::Alone { majority: *right }
            }
            (verdict, _) => verdict,
        }
    }
}

/// Compares a replica's digest with the replies received so far. The replica counts itself if it is a voter.
/// Voters that do not support comparison count as agreeing while no digest differs, so that a group stays
/// available during a rolling upgrade.
pub(super) fn tally_digests(
    node: NodeId,
    own: Digest,
    answers: &BTreeMap<NodeId, DigestReply>,
    voters: &BTreeSet<NodeId>,
) -> DigestVerdict {
    let is_majority = |count: usize| 2 * count > voters.len();
    let mut counts = BTreeMap::<Digest, usize>::new();
    let mut mute = 0;
    for voter in voters {
        let reply = if *voter == node { Some(DigestReply::Digest(own)) } else { answers.get(voter).copied() };
        match reply {
            Some(DigestReply::Digest(digest)) => *counts.entry(digest).or_default() += 1,
            Some(DigestReply::Mute) => mute += 1,
            None => {}
        }
    }
    if let Some((majority, _)) = counts.iter().find(|(_, count)| is_majority(**count)) {
        return if *majority == own {
            DigestVerdict::Agrees
        } else {
            DigestVerdict::Alone { majority: *majority }
        };
    }
    match counts.keys().find(|digest| **digest != own) {
        Some(other) => DigestVerdict::NoMajority { other: *other },
        None if is_majority(counts.get(&own).copied().unwrap_or_default() + mute) => DigestVerdict::Agrees,
        None => DigestVerdict::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first column is this replica's digest, followed by `v` (voter) or `l` (learner). The second has
    /// the other voters' replies: a digest, `?` (comparison unsupported) or `-` (no reply). `.` means there
    /// are no other voters.
    const CASES: &str = "
        a v  .        agrees
        a v  a        agrees
        a v  b        no majority
        a v  -        unknown
        a v  ?        agrees
        a v  a a      agrees
        a v  a -      agrees
        a v  a b      agrees
        a v  b b      alone
        a v  b c      no majority
        a v  b -      no majority
        a v  b ?      no majority
        a v  - -      unknown
        a v  ? -      agrees
        a v  ? ?      agrees
        a v  a b -    no majority
        a v  a a b    agrees
        a v  b b b    alone
        a v  b b -    no majority
        a v  a - -    unknown
        a v  a ? -    agrees
        a v  a a b b  agrees
        a v  a b b -  no majority
        a v  b b b -  alone
        a v  a a - -  agrees
        a v  a b ? ?  no majority
        a l  a        agrees
        a l  b        alone
        a l  -        unknown
        a l  ?        agrees
        a l  a b      no majority
        a l  a -      unknown
        a l  b b -    alone
        a l  a a b    agrees
    ";

    #[test]
    fn verdict_requires_a_majority_of_voters() {
        let digest = |name: &str| Digest([name.as_bytes()[0]; 32]);
        for case in CASES.lines().map(str::trim).filter(|case| !case.is_empty()) {
            let (own, rest) = case.split_once("  ").unwrap();
            let (said, expected) = rest.trim().split_once("  ").unwrap();
            let (own, votes) = (digest(own), own.ends_with('v'));
            let said: Vec<_> = said.split(' ').filter(|said| *said != ".").collect();
            let peers = (2..).map(NodeId).take(said.len());
            let voters = votes.then_some(NodeId(1)).into_iter().chain(peers.clone()).collect();
            let answers = peers.zip(&said).filter_map(|(peer, said)| match *said {
                "-" => None,
                "?" => Some((peer, DigestReply::Mute)),
                name => Some((peer, DigestReply::Digest(digest(name)))),
            });
            let verdict = match tally_digests(NodeId(1), own, &answers.collect(), &voters) {
                DigestVerdict::Agrees => "agrees",
                DigestVerdict::Alone { majority } => {
                    assert_ne!(majority, own, "{case}");
                    "alone"
                }
                DigestVerdict::NoMajority { other } => {
                    assert_ne!(other, own, "{case}");
                    "no majority"
                }
                DigestVerdict::Unknown => "unknown",
            };
            assert_eq!(verdict, expected.trim(), "{case}");
        }
    }
}
